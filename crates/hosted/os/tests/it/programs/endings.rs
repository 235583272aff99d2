//! Signals and limits that end a program.

use std::ffi::c_int;
use std::fs::File;
use std::hint::black_box;
use std::os::fd::AsRawFd;
use std::os::unix::fs::FileExt;
use std::{ptr, thread};

use super::run::{Run, checked, handle};

/// Asserts the signal that ends a program, and that its text is kept. Returns the lines after the first one.
#[track_caller]
fn killed(name: &str, signal: &str, main: fn()) -> Vec<String> {
    let run = Run::new(name, move || {
        println!("last words");
        main();
    });
    let (explanation, mut lines) = run.to_failure();
    assert!(explanation.ends_with(&format!("({signal})")), "{explanation}");
    assert_eq!(lines.drain(..lines.len().min(1)).as_slice(), ["last words"]);
    lines
}

fn recurse(depth: u64) -> u64 {
    if black_box(depth) == u64::MAX { 0 } else { black_box([recurse(depth + 1); 64])[0] + 1 }
}

fn touch_nothing() {
    black_box(unsafe { libc::strlen(black_box(ptr::without_provenance(8))) });
}

#[test]
fn abort_keeps_the_text() {
    killed("abort", "SIGABRT", || std::process::abort());
}

#[test]
fn overflow_of_the_main_stack_is_named() {
    let lines = killed("overflow", "SIGABRT", || _ = recurse(0));
    assert!(lines.concat().contains("has overflowed its stack"), "{lines:?}");
}

#[test]
fn overflow_of_another_stack_is_named() {
    let lines = killed("thread_overflow", "SIGABRT", || _ = thread::spawn(|| recurse(0)).join());
    assert!(lines.concat().contains("has overflowed its stack"), "{lines:?}");
}

#[test]
fn bad_address_keeps_the_text() {
    killed("bad_address", "SIGSEGV", || _ = thread::spawn(touch_nothing).join());
}

#[test]
fn handler_for_one_fault_runs_once() {
    extern "C" fn report(_: c_int) {
        println!("a crash report");
    }
    let lines = killed("crash_handler", "SIGSEGV", || {
        handle(libc::SIGSEGV, report, libc::SA_RESETHAND);
        touch_nothing();
    });
    assert_eq!(lines, ["a crash report"]);
}

#[test]
fn too_much_data_in_one_file_is_a_limit() {
    let main = || {
        let file = File::create_new("/file").unwrap();
        let mapped =
            unsafe { libc::mmap(ptr::null_mut(), usize::MAX, libc::PROT_READ, libc::MAP_PRIVATE, file.as_raw_fd(), 0) };
        assert_eq!(checked(mapped as isize), Err(libc::ENOMEM));
        file.write_all_at(b"a hole does not count", 1 << 40).unwrap();
        let _ = file.write_at(&vec![0; 1 << 30], 0);
    };
    let (explanation, _) = Run::new("huge_write", main).to_failure();
    assert!(explanation.contains("more than 1 GiB of data in one file"), "{explanation}");
}

#[test]
fn cancellation_of_a_thread_is_a_limit() {
    let (explanation, _) =
        Run::new("cancel", || _ = unsafe { libc::pthread_cancel(libc::pthread_self()) }).to_failure();
    assert!(explanation.contains("called pthread_cancel(), which is not simulated"), "{explanation}");
}

#[test]
fn fatal_signal_of_a_worker_does_not_return() {
    let kill = || {
        unsafe { libc::kill(libc::getpid(), libc::SIGKILL) };
        println!("goes on");
    };
    let run = Run::new("worker_kills", move || thread::spawn(kill).join().unwrap());
    let (explanation, lines) = run.to_failure();
    assert!(explanation.ends_with("(SIGKILL)") && lines.is_empty(), "{explanation}: {lines:?}");
}

#[test]
fn poll_of_an_inherited_socket_is_refused() {
    let (socket, _other) = std::os::unix::net::UnixStream::pair().unwrap();
    let poll =
        move || _ = unsafe { libc::poll(&mut libc::pollfd { fd: socket.as_raw_fd(), events: 1, revents: 0 }, 1, 0) };
    let (explanation, _) = Run::new("inherited_poll", poll).to_failure();
    assert!(explanation.contains("that the test has opened"), "{explanation}");
}
