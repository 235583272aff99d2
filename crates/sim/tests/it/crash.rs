//! Crashes: lost and surviving data, restarts, and refusals.

use sim::{Class, End, Fault, FaultClass, FaultKind, Hex, Io, ItemOutcome, NodeId, Refusal, Request, Target, World};

use crate::rig::{
    Actor, MS, Number, Numbers, Report, at, calm, event_lines, n, rig, run, transcript, with_items, with_knob,
};

/// In its first boot n1 writes 1, 2 and 3 to sectors of a file, with a sync after the 2. It sends the 2 to n2 once it
/// is durable. Each boot notes the surviving data.
struct Journal;

impl Actor for Journal {
    fn boot(io: &mut Io<'_, Numbers>) -> Result<Journal, Refusal> {
        let found = io.surviving("log").iter().step_by(512).fold(0, |number, byte| number * 10 + u64::from(*byte));
        io.note(format!("boot {} found {found}", io.incarnation()));
        if io.id() == n(1) && io.incarnation() == 1 {
            let log = io.open("log");
            io.sync_directory();
            io.write(log, 0, &[1; 512]);
            io.write(log, 512, &[2; 512]);
            let synced = io.sync(log);
            io.when_durable(synced, Report("durable", 2));
            io.send_after(synced, n(2), Number(2));
            let last = io.write(log, 1024, &[3; 512]);
            io.when_durable(last, Report("durable", 3));
        }
        Ok(Journal)
    }

    fn on_message(&mut self, from: NodeId, number: u64, io: &mut Io<'_, Numbers>) {
        io.note(format!("receives {number} from {from}"));
    }

    fn on_sync(&mut self, request: Request, io: &mut Io<'_, Numbers>) {
        io.note(format!("synced {request}"));
    }
}

/// Three nodes with syncs of 2.5 to 7.5 ms. n1 syncs twice in a row. Its crash lasts a millisecond.
fn crashed_at(at_ns: u64) -> sim::Case {
    let case = with_knob(calm(3), "sim.sync_ns", 5 * MS);
    with_items(case, [at(at_ns, Target::Node(n(1)), Fault::Crash, Some(MS))])
}

/// Returns the transcript after the first three boots, without times.
fn later_transcript(case: &sim::Case) -> Vec<String> {
    let lines = transcript(&rig::<Journal>(), case).into_iter().skip(3);
    lines.map(|line| line.split_once("us ").expect("a stamp").1.to_owned()).collect()
}

#[test]
fn a_power_loss_crashes_a_rack_at_one_moment_unless_no_majority_is_left() {
    let lives = |rack: &[u16]| -> Vec<String> {
        let loss =
            at(2 * MS, Target::Nodes(rack.iter().map(|node| n(*node)).collect()), Fault::PowerLoss, Some(3 * MS));
        let lines = event_lines(&rig::<Journal>(), &with_items(calm(5), [loss]));
        let is_life = |line: &&str| line.contains(" crashes") || line.contains(" boots again");
        let words = |line: &str| line.split(' ').take(3).collect::<Vec<_>>().join(" ");
        lines.iter().map(String::as_str).filter(is_life).map(|line| words(line).replace(';', "")).collect()
    };
    assert_eq!(lives(&[1, 3]), ["2000us n1 crashes", "2000us n3 crashes", "5000us n1 boots", "5000us n3 boots"]);
    assert!(lives(&[1, 2, 3]).is_empty());
}

#[test]
fn synced_data_is_reported_and_survives_and_unsynced_data_is_lost() {
    let expected =
        ["n1 synced 1.2", "n1 Report(\"durable\", 2)", "n1 synced 1.5", "n2 receives 2 from n1", "n1 boot 2 found 12"];
    assert_eq!(later_transcript(&crashed_at(20 * MS)), expected);
}

#[test]
fn crash_before_a_sync_drops_its_bytes_messages_facts_and_completion() {
    // The sync would have completed after the restart. The new process must not receive its completion or its bytes.
    let case = crashed_at(2 * MS);
    assert_eq!(later_transcript(&case), ["n1 boot 2 found 0"]);
    let again = with_items(case, [2, 40].map(|millis| at(millis * MS, Target::Node(n(1)), Fault::Crash, Some(MS))));
    assert_eq!(later_transcript(&again), ["n1 boot 2 found 0", "n1 boot 3 found 0"]);
}

#[test]
fn surviving_unsynced_bytes_make_their_facts_true_without_a_completion() {
    let case = with_knob(crashed_at(2 * MS), "sim.unsynced_kept_ppm", 1_000_000);
    let expected = ["n1 Report(\"durable\", 2)", "n1 Report(\"durable\", 3)", "n1 boot 2 found 123"];
    assert_eq!(later_transcript(&case), expected);
}

#[test]
fn unsynced_writes_survive_independently_and_a_fact_needs_all_earlier_ones() {
    let mut case = with_knob(crashed_at(2 * MS), "sim.unsynced_kept_ppm", 500_000);
    let mut found = std::collections::BTreeSet::new();
    for seed in 0..200 {
        case.seed = Hex(seed);
        let lines = later_transcript(&case);
        let last = lines.last().expect("a second boot").rsplit(' ').next().expect("the surviving data").to_owned();
        let facts = match last.as_str() {
            "123" => vec!["n1 Report(\"durable\", 2)", "n1 Report(\"durable\", 3)"],
            "12" => vec!["n1 Report(\"durable\", 2)"],
            _ => vec![],
        };
        assert_eq!(lines[..lines.len() - 1], facts, "found {last}");
        found.insert(last);
    }
    let every: Vec<&str> = found.iter().map(String::as_str).collect();
    assert_eq!(every, ["0", "1", "103", "12", "123", "2", "23", "3"]);
}

#[test]
fn durable_facts_are_emitted_even_if_the_process_misses_the_completion() {
    // n1 is busy with its boot for 30 ms. The sync completes, but its completion waits in the inbox until the crash at
    // 20 ms.
    let case = with_knob(crashed_at(20 * MS), "sim.service_ns", 30 * MS);
    assert_eq!(later_transcript(&case), ["n1 Report(\"durable\", 2)", "n1 boot 2 found 12", "n2 receives 2 from n1"]);
}

#[test]
fn crash_records_kept_and_dropped_writes() {
    let lines = event_lines(&rig::<Journal>(), &crashed_at(2 * MS));
    assert!(lines.contains(&"2000us n1 crashes; unsynced writes: 0 kept, 3 dropped".to_owned()), "{lines:#?}");
    let outcome = run(&rig::<Journal>(), &crashed_at(2 * MS));
    assert_eq!(outcome.faults[&sim::FaultKind::UnsyncedLoss].fired, 1);
    assert_eq!(outcome.faults[&sim::FaultKind::Crash].fired, 1);
}

/// Draws a number at boot, then counts every millisecond. A crash resets the count.
struct Counter(u64);

impl Actor for Counter {
    fn boot(io: &mut Io<'_, Numbers>) -> Result<Counter, Refusal> {
        let drawn = io.draw("any");
        io.note(format!("draws {drawn:016x}"));
        Ok(Counter(0))
    }

    fn on_deadline(&mut self, io: &mut Io<'_, Numbers>) {
        self.0 += 1;
        io.note(self.0);
    }

    fn next_deadline(&self) -> Option<sim::Time> {
        (self.0 < 3).then(|| crate::rig::ms(self.0 + 1))
    }
}

#[test]
fn restart_resets_the_state_and_draws_new_numbers() {
    let case = with_items(calm(3), [at(2 * MS + 1, Target::Node(n(1)), Fault::Crash, Some(MS))]);
    let lines = transcript(&rig::<Counter>(), &case);
    let of_n1 = lines.iter().filter_map(|line| line.split_once(" n1 "));
    let (draws, counts): (Vec<_>, Vec<_>) = of_n1.partition(|(_, text)| text.starts_with("draws"));
    assert_eq!(counts, [("1000us", "1"), ("2000us", "2"), ("4000us", "1"), ("5000us", "2"), ("6000us", "3")]);
    assert_eq!(draws.len(), 2);
    assert_ne!(draws[0].1, draws[1].1, "each boot has its own draws");
}

/// n1 refuses every boot but the first. n2 sends to it every millisecond.
struct Reluctant(u64);

impl Actor for Reluctant {
    fn boot(io: &mut Io<'_, Numbers>) -> Result<Reluctant, Refusal> {
        if io.id() == n(1) && io.incarnation() > 1 {
            return Err(Refusal("once is enough".into()));
        }
        Ok(Reluctant(0))
    }

    fn on_deadline(&mut self, io: &mut Io<'_, Numbers>) {
        self.0 += 1;
        if io.id() == n(2) {
            io.send(n(1), Number(self.0));
        }
    }

    fn next_deadline(&self) -> Option<sim::Time> {
        Some(crate::rig::ms(self.0 + 1))
    }

    fn on_message(&mut self, _: NodeId, number: u64, io: &mut Io<'_, Numbers>) {
        io.note(number);
    }
}

#[test]
fn refusing_process_is_down_without_a_panic() {
    let system = rig::<Reluctant>();
    let case = with_items(calm(3), [at(4 * MS + 1, Target::Node(n(1)), Fault::Crash, Some(MS))]);
    let outcome = run(&system, &case);
    let End::Failed(violation) = &outcome.end else { panic!("{:?}", outcome.end) };
    assert_eq!((violation.class, violation.signature.as_str()), (Class::Safety, "sim::refused"));
    assert_eq!((violation.node, violation.identity().as_str()), (Some(n(1)), "once is enough"));
    assert!(violation.message().ends_with("once is enough"), "{}", violation.message());
    assert!(matches!(outcome.items[..], [ItemOutcome::Fired(_)]));

    // The world can continue after the violation. n1 stays down.
    let mut world = World::new(&system, &case).expect("the case is valid").traced();
    while world.now() < crate::rig::ms(20) {
        let pending = world.earliest().expect("n2 never stops");
        world.fire(pending);
    }
    let records: Vec<String> = world.take_records().iter().map(|record| record.what.to_string()).collect();
    let after = records.iter().skip_while(|line| !line.starts_with("refuses to serve: once"));
    let arrivals: Vec<&String> = after.filter(|line| line.starts_with("from n2")).collect();
    assert!(arrivals.len() > 10 && arrivals.iter().all(|line| line.ends_with("nobody there")), "{arrivals:?}");
}

#[test]
fn refusal_is_allowed_only_after_a_detected_fault() {
    let mut system = rig::<Reluctant>();
    system.spec.faults = sim::Faults::swarm().classed(FaultKind::UnsyncedLoss, FaultClass::Detected);
    // n1 has written nothing and lost nothing, so its refusal has no excuse.
    let case = with_items(calm(3), [at(4 * MS + 1, Target::Node(n(1)), Fault::Crash, Some(MS))]);
    assert!(matches!(run(&system, &case).end, End::Failed(_)));

    let mut system = rig::<Forgetful>();
    let case = with_knob(case, "sim.sync_ns", 100 * MS);
    assert!(matches!(run(&system, &case).end, End::Failed(_)), "this fault must be survived");
    system.spec.faults = system.spec.faults.classed(FaultKind::UnsyncedLoss, FaultClass::Detected);
    assert_eq!(run(&system, &case).end, End::Passed);
}

/// Writes in its first boot. Refuses later boots if the data is gone.
struct Forgetful;

impl Actor for Forgetful {
    fn boot(io: &mut Io<'_, Numbers>) -> Result<Forgetful, Refusal> {
        if io.incarnation() > 1 && io.surviving("log").is_empty() {
            return Err(Refusal("the log is gone".into()));
        }
        let log = io.open("log");
        io.write(log, 0, &[1]);
        io.sync(log);
        Ok(Forgetful)
    }
}
