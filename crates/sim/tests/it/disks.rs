//! Disk faults: stalls, errors, full disks, lying syncs, bit rot and torn writes, with their effects on processes and
//! checkers.

use sim::{
    DiskError, Disks, End, Fault, FaultClass, FaultKind, Faults, Io, Item, ItemOutcome, Recoverable, Refusal, Request,
    Target, Time,
};

use crate::rig::{
    Actor, Lenient, MS, Number, Numbers, Refit, Report, at, calm, ms, n, rig, run, transcript, with_items, with_knob,
};

/// Every 10 ms n1 appends a number to a file, in a sector of its own, and syncs. It sends the number to n2 once it is
/// durable, and stops after a failed request. Each restart notes how many numbers survived.
struct Appends {
    log: sim::File,
    next: u64,
    deadline: Option<Time>,
}

impl Actor for Appends {
    fn boot(io: &mut Io<'_, Numbers>) -> Result<Appends, Refusal> {
        let found = io.surviving("log").iter().step_by(512).take_while(|byte| **byte > 0).count() as u64;
        if io.incarnation() > 1 {
            io.note(format!("found {found}"));
        }
        let log = io.open("log");
        io.sync_directory();
        let deadline = (io.id() == n(1)).then(|| ms(10));
        Ok(Appends { log, next: found + 1, deadline })
    }

    fn on_deadline(&mut self, io: &mut Io<'_, Numbers>) {
        let number = self.next;
        let written = io.write(self.log, (number - 1) * 512, &[number as u8; 512]);
        io.when_durable(written, Report("durable", number));
        let synced = io.sync(self.log);
        io.send_after(synced, n(2), Number(number));
        self.next += 1;
        self.deadline = self.deadline.map(|time| time + std::time::Duration::from_millis(10));
    }

    fn next_deadline(&self) -> Option<Time> {
        self.deadline.filter(|_| self.next <= 4)
    }

    fn on_message(&mut self, _: sim::NodeId, number: u64, io: &mut Io<'_, Numbers>) {
        io.note(format!("receives {number}"));
    }

    fn on_disk_error(&mut self, _: Request, error: DiskError, io: &mut Io<'_, Numbers>) {
        io.note(error);
        io.stop(format!("the disk: {error}"));
    }
}

/// Returns a case of three nodes with these faults on n1.
fn with_faults(items: impl IntoIterator<Item = (u64, Fault, Option<u64>)>) -> sim::Case {
    let items = items.into_iter().map(|(at_ns, fault, lasts_ns)| at(at_ns, Target::Node(n(1)), fault, lasts_ns));
    with_items(calm(3), items.collect::<Vec<Item>>())
}

fn transcript_of(case: &sim::Case) -> Vec<String> {
    transcript(&rig::<Appends>(), case)
}

#[test]
fn stalled_disk_completes_requests_after_the_stall() {
    let lines = transcript_of(&with_faults([(15 * MS, Fault::DiskStall, Some(20 * MS))]));
    let expected = [
        "10000us n1 Report(\"durable\", 1)",
        "11000us n2 receives 1",
        "35000us n1 Report(\"durable\", 2)",
        "35000us n1 Report(\"durable\", 3)",
        "36000us n2 receives 2",
        "36000us n2 receives 3",
        "40000us n1 Report(\"durable\", 4)",
        "41000us n2 receives 4",
    ];
    assert_eq!(lines, expected);
}

#[test]
fn failed_sync_restarts_the_process_and_drops_its_messages() {
    let lines = transcript_of(&with_faults([(15 * MS, Fault::IoError, Some(10 * MS))]));
    let expected = [
        "10000us n1 Report(\"durable\", 1)",
        "11000us n2 receives 1",
        "20000us n1 I/O error",
        "120000us n1 found 1",
        "130000us n1 Report(\"durable\", 2)",
    ];
    assert_eq!(lines[..5], expected);
}

/// The bytes may reach the platter although the sync fails. Then the next boot reads them, and the fact is true.
#[test]
fn bytes_that_survive_a_failed_sync_are_durable() {
    let case = with_knob(with_faults([(15 * MS, Fault::IoError, Some(10 * MS))]), "sim.unsynced_kept_ppm", 1_000_000);
    let lines = transcript_of(&case);
    let expected = ["20000us n1 Report(\"durable\", 2)", "20000us n1 I/O error", "120000us n1 found 2"];
    assert_eq!(lines[2..5], expected);
    assert!(!lines.contains(&"21000us n2 receives 2".to_owned()), "n1 must not send it: {lines:?}");
}

#[test]
fn full_disk_fails_a_write_at_once() {
    let lines = transcript_of(&with_faults([(15 * MS, Fault::NoSpace, Some(10 * MS))]));
    assert_eq!(lines[2..4], ["20000us n1 no space left", "120000us n1 found 1"]);
}

#[test]
fn lying_sync_deceives_the_process_but_not_the_checkers() {
    let lines =
        transcript_of(&with_faults([(15 * MS, Fault::LyingSync, Some(50 * MS)), (25 * MS, Fault::Crash, Some(MS))]));
    let expected =
        ["10000us n1 Report(\"durable\", 1)", "11000us n2 receives 1", "21000us n2 receives 2", "26000us n1 found 1"];
    assert_eq!(lines[..4], expected);
}

#[test]
fn lost_or_misdirected_write_shows_only_after_a_crash() {
    for fault in [Fault::LostWrite, Fault::MisdirectedWrite] {
        let lines = transcript_of(&with_faults([(15 * MS, fault, None), (35 * MS, Fault::Crash, Some(MS))]));
        assert!(lines.contains(&"21000us n2 receives 2".to_owned()), "{fault:?}: {lines:?}");
        assert!(!lines.contains(&"20000us n1 Report(\"durable\", 2)".to_owned()), "{fault:?}: {lines:?}");
        assert!(lines.contains(&"36000us n1 found 1".to_owned()), "{fault:?}: {lines:?}");
    }
}

#[test]
fn stop_keeps_written_data_and_wipe_removes_everything() {
    let slow = |fault| with_knob(with_faults([(11 * MS, fault, Some(MS))]), "sim.sync_ns", 4 * MS);
    let found = |fault| {
        let lines = transcript_of(&slow(fault));
        lines.into_iter().find(|line| line.contains("found")).expect("a second boot")
    };
    assert_eq!(found(Fault::Crash), "12000us n1 found 0");
    assert_eq!(found(Fault::Stop), "12000us n1 found 1");
    let wiped = transcript_of(&with_faults([(35 * MS, Fault::Wipe, Some(MS))]));
    assert!(wiped.contains(&"36000us n1 found 0".to_owned()), "{wiped:?}");
}

/// The first boot leaves an unsynced write and an unsynced name. Each boot reports its files. If `SYNCS`, later boots
/// make them durable, and then write more without a sync.
struct Reader<const SYNCS: bool>;

impl<const SYNCS: bool> Actor for Reader<SYNCS> {
    fn boot(io: &mut Io<'_, Numbers>) -> Result<Self, Refusal> {
        let (names, len) = (io.file_names().count() as u64, io.surviving("log").len() as u64);
        io.fact(Report("found", 10 * names + len));
        let log = io.open("log");
        if io.incarnation() == 1 {
            io.sync_directory();
            io.open("draft");
        } else if SYNCS {
            io.sync_surviving();
        } else {
            return Ok(Reader);
        }
        let written = io.write(log, len, &[7; 5]);
        io.when_durable(written, Report("durable", len + 5));
        Ok(Reader)
    }
}

/// Returns the facts of n1. Its process ends at 10 ms, and boots 1 ms later.
fn facts_of_reader<const SYNCS: bool>(later: (u64, Fault, Option<u64>)) -> Vec<String> {
    let case = with_faults([(10 * MS, Fault::Stop, Some(MS)), later]);
    let lines = transcript(&rig::<Reader<SYNCS>>(), &case).into_iter().filter(|line| line.contains("Report"));
    lines.filter_map(|line| line.split_once("us n1 Report").map(|(at, fact)| format!("{at} {fact}"))).collect()
}

const CRASH: (u64, Fault, Option<u64>) = (20 * MS, Fault::Crash, Some(MS));

#[test]
fn a_boot_reads_unsynced_data_that_a_later_crash_loses() {
    let expected = [r#"0 ("found", 0)"#, r#"10000 ("durable", 5)"#, r#"11000 ("found", 25)"#, r#"21000 ("found", 10)"#];
    assert_eq!(facts_of_reader::<false>(CRASH), expected);
}

/// The second boot also writes without a sync. That write is not durable.
#[test]
fn surviving_files_can_be_synced_at_boot() {
    let expected = [r#"0 ("found", 0)"#, r#"10000 ("durable", 5)"#, r#"11000 ("found", 25)"#, r#"21000 ("found", 25)"#];
    assert_eq!(facts_of_reader::<true>(CRASH), expected);
}

#[test]
fn a_process_boots_again_until_it_can_sync_its_files() {
    let stall = (10 * MS, Fault::DiskStall, Some(150 * MS));
    let expected = [r#"0 ("found", 0)"#, r#"10000 ("durable", 5)"#, r#"211000 ("found", 25)"#];
    assert_eq!(facts_of_reader::<true>(stall), expected);
    let error = (10 * MS, Fault::IoError, Some(150 * MS));
    assert_eq!(facts_of_reader::<true>(error), expected);
}

/// n1 stops without a reason.
struct Quitter;

impl Actor for Quitter {
    fn boot(io: &mut Io<'_, Numbers>) -> Result<Quitter, Refusal> {
        if io.id() == n(1) {
            io.stop("enough");
        }
        Ok(Quitter)
    }
}

#[test]
fn stop_without_a_failed_request_is_a_violation() {
    let outcome = run(&rig::<Quitter>(), &calm(3));
    let violation = outcome.violation().expect("a violation");
    assert_eq!((violation.signature.as_str(), violation.identity().as_str()), ("sim::stopped", "enough"));
    assert_eq!(violation.message(), "n1 stopped unexpectedly: enough");
}

/// n1 sends 1, 2 and 3 to n2, which notes them.
struct Talks;

impl Actor for Talks {
    fn boot(io: &mut Io<'_, Numbers>) -> Result<Talks, Refusal> {
        if io.id() == n(1) {
            [1, 2, 3].into_iter().for_each(|number| io.send(n(2), Number(number)));
        }
        Ok(Talks)
    }

    fn on_message(&mut self, _: sim::NodeId, number: u64, io: &mut Io<'_, Numbers>) {
        io.note(number);
    }
}

#[test]
fn slow_process_takes_longer_for_each_call() {
    let slow = Fault::Slow { service_ns: 5 * MS };
    let case = with_items(calm(3), [at(MS / 2, Target::Node(n(2)), slow, Some(100 * MS))]);
    assert_eq!(transcript(&rig::<Talks>(), &case), ["1000us n2 1", "6000us n2 2", "11000us n2 3"]);
}

/// Writes a new version of a file under another name, then renames it.
struct Replaces;

impl Actor for Replaces {
    fn boot(io: &mut Io<'_, Numbers>) -> Result<Replaces, Refusal> {
        let found = io.surviving("state").first().copied().unwrap_or(0);
        let names: Vec<&str> = io.file_names().collect();
        let names = names.join(" ");
        io.note(format!("found {found}, files: {names}"));
        let draft = io.open("draft");
        io.write(draft, 0, &[found + 1]);
        io.sync(draft);
        io.rename("draft", "state");
        if found == 0 {
            io.sync_directory();
        }
        Ok(Replaces)
    }
}

#[test]
fn unsynced_rename_may_be_lost_in_a_crash() {
    let crashes = [10, 20].map(|millis| at(millis * MS, Target::Node(n(1)), Fault::Crash, Some(MS)));
    let system = rig::<Replaces>().survival(Lenient(Recoverable::Yes));
    let lines = transcript(&system, &with_items(calm(1), crashes));
    let expected = ["0us n1 found 0, files: ", "11000us n1 found 1, files: state", "21000us n1 found 1, files: state"];
    assert_eq!(lines, expected);
}

/// Writes to a file and renames it in one step. Continues after errors.
struct Rotates {
    renamed: Option<Request>,
    deadline: Option<Time>,
}

impl Actor for Rotates {
    fn boot(io: &mut Io<'_, Numbers>) -> Result<Rotates, Refusal> {
        let names: Vec<&str> = io.file_names().collect();
        let names = names.join(" ");
        io.note(format!("files: {names}"));
        io.open("log");
        io.sync_directory();
        Ok(Rotates { renamed: None, deadline: (io.incarnation() == 1).then(|| ms(10)) })
    }

    fn on_deadline(&mut self, io: &mut Io<'_, Numbers>) {
        self.deadline = None;
        let log = io.open("log");
        io.write(log, 0, b"1");
        self.renamed = Some(io.rename("log", "old"));
    }

    fn next_deadline(&self) -> Option<Time> {
        self.deadline
    }

    fn on_disk_error(&mut self, request: Request, error: DiskError, io: &mut Io<'_, Numbers>) {
        let what = if self.renamed == Some(request) { "name" } else { "byte" };
        io.note(format!("{what}: {error}"));
    }
}

/// Otherwise the next boot would find the file under its new name, but without the earlier write.
#[test]
fn rename_after_a_failed_write_fails_too() {
    let faults = [(5 * MS, Fault::NoSpace, Some(10 * MS)), (20 * MS, Fault::Crash, Some(MS))];
    let items = faults.map(|(at_ns, fault, lasts_ns)| at(at_ns, Target::Node(n(1)), fault, lasts_ns));
    let case = with_knob(with_items(calm(1), items), "sim.unsynced_kept_ppm", 1_000_000);
    let lines = transcript(&rig::<Rotates>().survival(Lenient(Recoverable::Yes)), &case);
    let expected =
        ["0us n1 files: ", "10000us n1 byte: no space left", "10000us n1 name: no space left", "21000us n1 files: log"];
    assert_eq!(lines, expected);
}

/// Refuses to boot from damaged data. All bytes of its file are equal.
struct Careful;

impl Actor for Careful {
    fn boot(io: &mut Io<'_, Numbers>) -> Result<Careful, Refusal> {
        if io.surviving("state").iter().any(|byte| *byte != 7) {
            return Err(Refusal("the state is damaged".into()));
        }
        let state = io.open("state");
        io.sync_directory();
        io.write(state, 0, &[7; 100]);
        io.sync(state);
        Ok(Careful)
    }
}

/// Returns a case with bit rot on n1 and later on n2. Both crash afterwards.
fn rotten() -> sim::Case {
    let strikes = [(10, 1, Fault::BitRot), (20, 2, Fault::BitRot), (30, 1, Fault::Crash), (40, 2, Fault::Crash)];
    with_items(
        calm(3),
        strikes.map(|(millis, node, fault)| at(millis * MS, Target::Node(n(node)), fault, fault.lasts().then_some(MS))),
    )
}

#[test]
fn detected_damage_may_be_refused_and_never_hits_a_majority() {
    let mut system = rig::<Careful>();
    assert_eq!(run(&system, &rotten()).violation().expect("a violation").signature, "sim::refused");
    system.spec.faults = Faults::swarm().classed(FaultKind::BitRot, FaultClass::Detected);
    let outcome = run(&system, &rotten());
    assert_eq!(outcome.end, End::Passed);
    let fired: Vec<bool> = outcome.items.iter().map(|item| matches!(item, ItemOutcome::Fired(_))).collect();
    // The damaged n1 counts as lost from then on. With n2 damaged too, no majority would be left.
    assert_eq!(fired, [true, false, true, false]);
    assert_eq!(outcome.core, Some(vec![n(2), n(3)]), "a damaged node is not in the core");
}

#[test]
fn disk_delays_and_torn_writes_follow_the_case_and_are_counted() {
    let crash = at(12 * MS, Target::Node(n(1)), Fault::Crash, Some(MS));
    let mut case = with_knob(with_items(calm(3), [crash]), "sim.sync_ns", 4 * MS);
    let system = rig::<Appends>().survival(Lenient(Recoverable::Yes));
    case.disks = Disks { torn_ppm: 1_000_000, delay_ppm: 1_000_000, delay_mean_ns: MS };
    let outcome = run(&system, &case);
    assert_eq!(outcome.faults[&FaultKind::TornWrite].fired, 1);
    assert!(outcome.faults[&FaultKind::DiskDelay].fired >= 5);
    case.disks = Disks::default();
    let sound = run(&system, &case);
    assert_eq!((sound.faults[&FaultKind::TornWrite].fired, sound.faults[&FaultKind::DiskDelay].fired), (0, 0));
    case.disks.torn_ppm = 1_000_001;
    let refusal = system.run(&case, &mut sim::RunOptions::default()).unwrap_err().to_string();
    assert_eq!(refusal, "disks.torn_ppm is 1000001: expected at most 1000000");
}
