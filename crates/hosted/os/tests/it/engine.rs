//! The process of the engine: the code of the test goes on as always there, and a lost process of a node is noticed.
#![expect(clippy::undocumented_unsafe_blocks, reason = "each block is a plain call of libc")]

use std::ffi::{c_int, c_void};
use std::hint::black_box;
use std::os::fd::AsRawFd;
use std::os::unix::fs::MetadataExt;
use std::process::Command;
use std::sync::atomic::{AtomicBool, AtomicPtr, Ordering};
use std::time::Duration;
use std::{env, fs, mem, ptr, thread};

use campaign::{Memo, run_with_memo};
use sim::{Expansion, Hex, RunOptions};
use squall_async::{AllReturn, Fault, FaultKind, Item, Outcome, Scenario, Target, Time, blocking_program};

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

/// Runs a program for a second without a fault, or with one pause.
fn run(scenario: &Scenario, is_paused: bool, memo: Option<&Memo>) -> Outcome {
    let mut case = scenario.spec().expand(Hex(1), &Expansion { without: FaultKind::ALL.to_vec() });
    case.plan.heal.at_ns = Time::from_duration(Duration::from_secs(1));
    case.plan.items.extend(
        is_paused.then_some(
            Item::at(Time::from_duration(Duration::from_millis(450)), Fault::Pause, Target::Node(case.nodes[0]))
                .lasting_ns(200_000_000),
        ),
    );
    run_with_memo(scenario, &case, memo, &mut RunOptions::default()).unwrap()
}

/// Returns a program that calls one function at its boot, and another one at each tick, with the number of that tick.
fn ticker(name: &str, boot: impl Fn() + Send + Sync + 'static, tick: fn(u32)) -> Scenario {
    let main = move |_| {
        boot();
        for number in 0.. {
            thread::sleep(Duration::from_millis(2));
            tick(number);
        }
    };
    blocking_program(name, main).nodes(1..=1).survival(AllReturn).build()
}

/// Records a run, and then makes each boot call `act`. Returns the outcome of a run that must replay the recording.
fn after_change(name: &str, act: fn()) -> Outcome {
    let (file, memo) = (node::folder(name), Memo::default());
    let path = file.clone();
    let scenario = ticker(name, move || fs::exists(&path).unwrap().then(act).unwrap_or_default(), |_| {});
    assert_eq!(memo.run(|memo| run(&scenario, false, memo)).violation(), None);

    fs::write(&file, "").unwrap();
    let (shared, alone) = (memo.run(|memo| run(&scenario, true, memo)), run(&scenario, true, None));
    fs::remove_file(file).unwrap();
    assert_eq!((&shared.end, shared.digest), (&alone.end, alone.digest));
    shared
}

#[test]
fn run_whose_replay_kills_the_process_is_made_again_without_the_memo() {
    let outcome = after_change("replay", || {
        // Without a stack for the handler, Linux ends the real process.
        let none = libc::stack_t { ss_sp: ptr::null_mut(), ss_flags: libc::SS_DISABLE, ss_size: 0 };
        unsafe { libc::sigaltstack(&none, ptr::null_mut()) };
        recurse(0);
    });
    assert!(outcome.violation().is_some_and(|violation| violation.message().contains("SIGSEGV")), "{outcome:?}");
}

#[test]
fn run_whose_replay_gets_another_answer_is_made_again_without_the_memo() {
    let outcome = after_change("answer", || fs::write("/new", "").unwrap());
    assert_eq!(outcome.violation(), None);
}

/// Returns the bytes in each mirror of a process and of its descendants.
fn mirrors(pid: &str) -> Vec<u64> {
    let list =
        |name: &str| fs::read_dir(format!("/proc/{pid}/{name}")).into_iter().flatten().flatten().map(|it| it.path());
    let own = list("fd")
        .filter(|path| fs::read_link(path).is_ok_and(|name| name.to_string_lossy().starts_with("/memfd:mirror")))
        .filter_map(|path| Some(512 * fs::metadata(path).ok()?.blocks()));
    let children: String = list("task").filter_map(|task| fs::read_to_string(task.join("children")).ok()).collect();
    own.chain(children.split_whitespace().flat_map(mirrors)).collect()
}

#[test]
fn snapshot_does_not_keep_the_pages_that_its_parent_maps_later() {
    const LEN: usize = 16 << 20;
    static MAP: AtomicPtr<u8> = AtomicPtr::new(ptr::null_mut());
    if !node::is_copy() && alone(true).is_some() {
        return;
    }
    let map = || {
        let file = fs::File::create_new("/sparse").unwrap();
        file.set_len(LEN as u64).unwrap();
        let start = unsafe { libc::mmap(ptr::null_mut(), LEN, libc::PROT_READ, libc::MAP_SHARED, file.as_raw_fd(), 0) };
        MAP.store(start.cast(), Ordering::Relaxed);
    };
    let scan = |tick| {
        for at in (0..LEN).step_by(4_096).filter(|_| tick == 300) {
            assert_eq!(unsafe { MAP.load(Ordering::Relaxed).add(at).read_volatile() }, 0);
        }
    };
    let (scenario, memo) = (ticker("sparse", map, scan), Memo::default());
    for is_paused in [false, true] {
        assert_eq!(memo.run(|memo| run(&scenario, is_paused, memo)).violation(), None);
    }
    // The nursery ends the processes of both runs a moment later.
    let is_left = (0..1_000).any(|_| {
        thread::sleep(Duration::from_millis(10));
        mirrors("self") == [0]
    });
    assert!(is_left, "expected the empty mirror of one snapshot: {:?}", mirrors("self"));
}
