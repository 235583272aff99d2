//! The runs of a search share their beginnings, and each has the result that it has alone.

use std::io::Write;
use std::net::UdpSocket;
use std::path::Path;
use std::sync::{Arc, Mutex};
use std::time::Duration;
use std::{fs, io, thread};

use campaign::Memo;
use effort::effort;
use sim::{Case, Expansion, Hex};
use squall_async::{
    AllReturn, Fault, Item, ProgramContext, Scenario, Setup, Target, Time, blocking_program, executable,
};

use crate::executables::{guest, scratch};
use crate::run::{self, Run};

#[track_caller]
fn assert_same(shared: &Run, alone: &Run, what: &str) {
    assert_eq!((shared.outcome.digest, &shared.lines), (alone.outcome.digest, &alone.lines), "{what}");
}

/// Returns a case whose only fault is a short pause.
fn paused(scenario: &Scenario, at_ms: u64) -> Case {
    let mut case = run::calm_case(scenario);
    case.plan.heal.at_ns = Time::from_duration(Duration::from_secs(1));
    case.plan.items = vec![
        Item::at(Time::from_duration(Duration::from_millis(at_ms)), Fault::Pause, Target::Node(case.nodes[0]))
            .lasting_ns(5_000_000),
    ];
    case
}

/// Checks some runs of a program that prints a real file first. Returns whether they go on from snapshots: a replay would print it anew.
fn resumes(scenario: &Scenario, file: &Path, memo: &Memo, what: &str) -> bool {
    let shared = |at_ms| memo.run(|memo| run::case_with_memo(scenario, &paused(scenario, at_ms), memo));
    let alone = |at_ms| run::case(scenario, &paused(scenario, at_ms));
    fs::write(file, "old").unwrap();
    for at_ms in [900, 400, 700, 410].into_iter().take(effort(2, 4)) {
        let run = shared(at_ms);
        run.assert_passed();
        assert!(run.lines.len() > 400, "{what}: {:?}", run.lines);
        assert_same(&run, &alone(at_ms), what);
    }
    let expected = alone(800);
    fs::write(file, "new").unwrap();
    let run = shared(800);
    let has_resumed = run.lines[0] == "n1 old";
    assert_same(&run, &if has_resumed { expected } else { alone(800) }, what);
    has_resumed
}

#[test]
fn executable_goes_on_from_a_snapshot_with_its_processes_and_each_kind_of_memory() {
    let (words, file) = (Arc::new(Mutex::new(["", ""])), scratch("text"));
    let (current, path) = (Arc::clone(&words), file.display().to_string());
    let setup = move |_: &ProgramContext| {
        let [kind, company] = *current.lock().unwrap();
        Setup::new().args([kind, &path, company])
    };
    let scenario =
        executable("counter", guest("counter", &["-pthread"])).nodes(1..=1).survival(AllReturn).setup(setup).build();
    let resumes = |next: [&'static str; 2], memo| {
        *words.lock().unwrap() = next;
        resumes(&scenario, &file, &memo, &next.join(" "))
    };
    for kind in ["shared_file", "private_file", "shared"] {
        assert!(resumes([kind, "alone"], Memo::default()), "{kind}");
    }
    for kind in ["shared_file", "private_file", "beyond_end", "shared", "segment", "memfd"] {
        assert!(resumes([kind, "family"], Memo::default()), "{kind}");
    }
    for kind in ["shared_file", "private_file", "segment", "memfd"] {
        assert!(resumes([kind, "busy"], Memo::default()), "{kind}");
    }
    for (kind, status) in [("wiped", "n1 child 0"), ("droppable", "n1 child 0"), ("unforked", "n1 child 0xb")] {
        assert!(resumes([kind, "family"], Memo::default()), "{kind}");
        assert!(run::case(&scenario, &paused(&scenario, 10)).lines.iter().any(|line| line == status), "{kind}");
    }
    assert!(!resumes(["sealed", "alone"], Memo::default()));
    assert!(!resumes(["many", "alone"], Memo::default()));
    assert!(!resumes(["shared", "alone"], Memo::with_budget(1 << 20)), "the recording fits, and no snapshot does");
}

#[test]
fn linked_program_goes_on_from_a_snapshot_with_its_threads_and_addresses() {
    let file = scratch("text");
    let path = file.clone();
    let count = || {
        loop {
            thread::sleep(Duration::from_millis(2));
            println!("{:p} {:?}", Vec::leak(vec![0_u8; 100]).as_ptr(), os::uptime());
        }
    };
    let main = move |_| -> io::Result<()> {
        println!("{}", fs::read_to_string(&path)?);
        thread::spawn(count);
        count()
    };
    assert!(resumes(
        &blocking_program("linked", main).nodes(1..=1).survival(AllReturn).build(),
        &file,
        &Memo::default(),
        "linked"
    ));
}

/// Stores each datagram, and passes its length on.
fn gossip(place: ProgramContext) -> io::Result<()> {
    let (socket, mut log) =
        (UdpSocket::bind(place.host().at(7))?, fs::File::options().create(true).append(true).open("/log")?);
    socket.set_read_timeout(Some(Duration::from_millis(10)))?;
    for peer in place.nodes().iter().cycle() {
        let mut number = [0; 8];
        if socket.recv(&mut number).is_ok() {
            _ = log.write_all(&number).and_then(|()| log.sync_data());
        }
        thread::sleep(Duration::from_millis(5));
        _ = socket.send_to(&log.metadata()?.len().to_le_bytes(), peer.at(7));
    }
    Ok(())
}

#[test]
fn cases_without_some_of_their_faults_have_their_own_digests_on_several_threads() {
    let scenario = blocking_program("gossip", gossip).nodes(3..=3).survival(AllReturn).build();
    for seed in 1..=effort(1, 3) {
        let (memo, case) = (Memo::default(), scenario.spec().expand(Hex(seed), &Expansion::default()));
        assert!(case.plan.items.len() >= 8, "seed {seed} has too few faults");
        let check = |first: usize| {
            for eighth in (first..8).step_by(2) {
                let (mut case, count) = (case.clone(), case.plan.items.len());
                case.plan.items.drain(count * eighth / 8..count * (eighth + 1) / 8);
                let shared = memo.run(|memo| run::case_with_memo(&scenario, &case, memo));
                assert_same(&shared, &run::case(&scenario, &case), &format!("seed {seed}, eighth {eighth}"));
            }
        };
        thread::scope(|scope| {
            scope.spawn(|| check(0));
            check(1);
        });
    }
}
