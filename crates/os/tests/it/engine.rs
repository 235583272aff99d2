//! The process of the engine: the code of the test goes on as always there, and a lost process of a node is noticed.
#![expect(clippy::undocumented_unsafe_blocks, reason = "each block is a plain call of libc")]

use std::ffi::{c_int, c_void};
use std::hint::black_box;
use std::process::Command;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;
use std::{env, fs, mem, ptr, thread};

use squall_async::{
    AllReturn, Expansion, Fault, FaultKind, Hex, Memo, PlannedFault, RunOptions, Target, Time, When, blocking_program,
};

use crate::node::{self, Node};

/// Calls a function on the engine's thread, right after a handover.
fn during_run(node: &Node, mut act: impl FnMut()) {
    let mut count = 0;
    let ended = node.run("", |_| {
        act();
        count += 1;
    });
    assert_eq!((ended, count), (Ok(()), 1));
}

#[test]
fn functions_of_libc_start_processes_during_a_run() {
    let node = Node::new("spawns", |_| println!("runs"));
    during_run(&node, || assert_eq!(unsafe { libc::system(c"true".as_ptr()) }, 0));
    during_run(&node, || assert_eq!(unsafe { libc::pclose(libc::popen(c"true".as_ptr(), c"r".as_ptr())) }, 0));
    during_run(&node, || unsafe {
        let (arguments, mut pid, mut status) = ([c"/bin/true".as_ptr().cast_mut(), ptr::null_mut()], 0, -1);
        let variables = arguments[1..].as_ptr();
        assert_eq!(
            libc::posix_spawn(&mut pid, arguments[0], ptr::null(), ptr::null(), arguments.as_ptr(), variables),
            0
        );
        assert_eq!((libc::waitpid(pid, &mut status, 0), status), (pid, 0));
    });
}

/// Runs the calling test again in a process of its own, and returns the text of its errors. Returns none there.
fn alone(must_pass: bool) -> Option<String> {
    if env::var_os("IS_ALONE").is_some() {
        return None;
    }
    let mut test = Command::new(env::current_exe().unwrap());
    let output =
        test.args([thread::current().name()?, "--exact", "--nocapture"]).env("IS_ALONE", "1").output().unwrap();
    let errors = String::from_utf8_lossy(&output.stderr).into_owned();
    assert_eq!(output.status.success(), must_pass, "{errors}");
    Some(errors)
}

#[test]
fn handler_of_the_test_gets_its_faults_with_its_own_mask() {
    static HAS_ITS_MASK: AtomicBool = AtomicBool::new(false);
    extern "C" fn allow(_: c_int, info: *mut libc::siginfo_t, _: *mut c_void) {
        unsafe {
            let mut blocked = mem::zeroed();
            libc::pthread_sigmask(libc::SIG_BLOCK, ptr::null(), &mut blocked);
            let mask = [libc::SIGSEGV, libc::SIGUSR1].map(|signal| libc::sigismember(&blocked, signal));
            HAS_ITS_MASK.store(mask == [0, 1], Ordering::Relaxed);
            libc::mprotect((*info).si_addr(), 1, libc::PROT_WRITE);
        }
    }
    if alone(true).is_some() {
        return;
    }
    let page = unsafe {
        let mut action: libc::sigaction = mem::zeroed();
        (action.sa_sigaction, action.sa_flags) = (allow as *const () as usize, libc::SA_SIGINFO | libc::SA_NODEFER);
        libc::sigaddset(&mut action.sa_mask, libc::SIGUSR1);
        libc::sigaction(libc::SIGSEGV, &action, ptr::null_mut());
        libc::mmap(ptr::null_mut(), 1, libc::PROT_NONE, libc::MAP_PRIVATE | libc::MAP_ANONYMOUS, -1, 0)
    };
    during_run(&Node::new("faults", |_| println!("runs")), || unsafe { page.cast::<u8>().write_volatile(1) });
    assert!(HAS_ITS_MASK.load(Ordering::Relaxed));
}

fn recurse(depth: u64) -> u64 {
    if black_box(true) { black_box(recurse(depth + 1)) + 1 } else { depth }
}

#[test]
fn overflow_of_the_stack_during_a_run_has_its_usual_message() {
    match alone(false) {
        Some(errors) => assert!(errors.contains("has overflowed its stack"), "{errors}"),
        None => {
            let node = Node::new("overflows", |_| println!("runs"));
            during_run(&node, || {
                fs::remove_dir_all(node.folder()).unwrap();
                recurse(0);
            });
        }
    }
}

#[test]
fn run_whose_replay_kills_the_process_is_made_again_without_the_memo() {
    let file = node::folder("replay");
    let path = file.clone();
    let main = move |_| {
        if fs::exists(&path).unwrap() {
            // Without a stack for the handler, Linux ends the real process.
            let none = libc::stack_t { ss_sp: ptr::null_mut(), ss_flags: libc::SS_DISABLE, ss_size: 0 };
            unsafe { libc::sigaltstack(&none, ptr::null_mut()) };
            recurse(0);
        }
        loop {
            thread::sleep(Duration::from_millis(100));
        }
    };
    let (scenario, memo) =
        (blocking_program::<()>("replay", main).nodes(1..=1).survival(AllReturn).build(), Memo::default());
    let mut case = scenario.spec().expand(Hex(1), &Expansion { without: FaultKind::ALL.to_vec() });
    let run = |case: &_| scenario.run(case, &mut RunOptions::default()).unwrap();
    case.plan.heal.at_ns = Time::from_duration(Duration::from_secs(1));
    assert_eq!(memo.run(|| run(&case)).violation(), None);

    fs::write(&file, "").unwrap();
    case.plan.items.push(PlannedFault {
        id: 0,
        when: When::At { at_ns: Time::from_duration(Duration::from_millis(450)) },
        target: Target::Node(case.nodes[0]),
        fault: Fault::Pause,
        lasts_ns: Some(200_000_000),
        outlasts_heal: false,
    });
    let (shared, alone) = (memo.run(|| run(&case)), run(&case));
    fs::remove_file(file).unwrap();
    assert!(alone.violation().is_some_and(|violation| violation.explanation.contains("SIGSEGV")), "{alone:?}");
    assert_eq!((shared.end, shared.digest), (alone.end, alone.digest));
}
