//! Misreads: boots that read wrong data, and the effects on later boots and other nodes.

use std::collections::BTreeSet;

use shrink::Shrinker;
use sim::{
    Case, Checker, DiskError, DiskEvent, End, Event, Expansion, Fault, FaultClass, FaultKind, Faults, Flaw, Hex, Io,
    Item, ItemOutcome, Judgement, Observed, ProcessEvent, Property, Recoverable, Refusal, Request, RunOptions, Target,
    Time, TracedEvent,
};

use crate::lively::{faulty, lively};
use crate::rig::{
    Actor, Lenient, MS, Numbers, Refit, Report, Rig, at, calm, ms, n, rig, run, traced, transcript, with_items,
};

/// In its first boot n1 writes 1, 2, 3 and 4 to sectors of a file, one every 10 ms. Each boot reports its data.
struct Writes {
    log: sim::File,
    next: u64,
    deadline: Option<Time>,
}

impl Actor for Writes {
    fn boot(io: &mut Io<'_, Numbers>) -> Result<Writes, Refusal> {
        let read = io.surviving("log").iter().step_by(512).fold(0, |read, byte| read * 10 + u64::from(*byte));
        assert_eq!(io.surviving("log"), io.surviving("log"), "a boot reads the same each time");
        if io.id() == n(1) {
            io.fact(Report("read", read));
        }
        let log = io.open("log");
        io.sync_directory();
        let deadline = (io.id() == n(1) && io.incarnation() == 1).then(|| ms(10));
        Ok(Writes { log, next: 1, deadline })
    }

    fn on_deadline(&mut self, io: &mut Io<'_, Numbers>) {
        let number = self.next;
        let written = io.write(self.log, (number - 1) * 512, &[number as u8; 512]);
        io.when_durable(written, Report("durable", number));
        io.sync(self.log);
        self.next += 1;
        self.deadline = self.deadline.map(|time| time + std::time::Duration::from_millis(10));
    }

    fn next_deadline(&self) -> Option<Time> {
        self.deadline.filter(|_| self.next <= 4)
    }

    fn on_disk_error(&mut self, _: Request, error: DiskError, _: &mut Io<'_, Numbers>) {
        unreachable!("no request fails here: {error}");
    }
}

/// Returns a case of three nodes with this fault on n1, between its first and second write. n1 crashes three times
/// after the fourth write.
fn with_fault(fault: Fault) -> Case {
    let crashes = [50, 60, 70].map(|millis| (millis, Fault::Crash, Some(MS)));
    let items = [(15, fault, None)].into_iter().chain(crashes);
    let of_n1 = |(millis, fault, lasts_ns)| at(millis * MS, Target::Node(n(1)), fault, lasts_ns);
    with_items(calm(3), items.map(of_n1).collect::<Vec<Item>>())
}

fn system() -> Rig<(), Lenient> {
    rig::<Writes>().survival(Lenient(Recoverable::Yes))
}

#[test]
fn stale_read_affects_the_next_synced_sector_in_one_boot() {
    let lines = transcript(&system(), &with_fault(Fault::StaleRead));
    let expected = [
        "0us n1 Report(\"read\", 0)",
        "10000us n1 Report(\"durable\", 1)",
        "20000us n1 Report(\"durable\", 2)",
        "30000us n1 Report(\"durable\", 3)",
        "40000us n1 Report(\"durable\", 4)",
        "51000us n1 Report(\"read\", 1034)",
        "61000us n1 Report(\"read\", 1234)",
        "71000us n1 Report(\"read\", 1234)",
    ];
    assert_eq!(lines, expected);
}

#[test]
fn misdirected_read_returns_another_sector_in_one_boot() {
    let mut seen = BTreeSet::new();
    for seed in 0..200 {
        let mut case = with_fault(Fault::MisdirectedRead);
        case.seed = Hex(seed);
        let lines = transcript(&system(), &case);
        assert_eq!(lines[6..], ["61000us n1 Report(\"read\", 1234)", "71000us n1 Report(\"read\", 1234)"]);
        seen.insert(lines[5].clone());
    }
    // Each of the four sectors can be replaced by each of the three others.
    assert_eq!(seen.len(), 12, "{seen:?}");
    assert!(seen.contains("51000us n1 Report(\"read\", 1214)") && !seen.contains("51000us n1 Report(\"read\", 1234)"));
}

#[test]
fn misread_is_recorded_and_counted_at_the_boot() {
    let reads = |fault| {
        let (outcome, records) = traced(&system(), &with_fault(fault));
        let of_boot = |what: &TracedEvent| matches!(what, Event::Disk(DiskEvent::Misread { .. }));
        let lines: Vec<String> =
            records.iter().map(|it| &it.what).filter(|it| of_boot(it)).map(<_>::to_string).collect();
        (outcome.faults[&fault.kind()].fired, lines)
    };
    let stale = "reads an earlier version of sector 1 of `log`".to_owned();
    assert_eq!(reads(Fault::StaleRead), (1, vec![stale]));
    let (fired, lines) = reads(Fault::MisdirectedRead);
    assert_eq!((fired, lines.len()), (1, 1));
    assert!(lines[0].contains(" of `log` instead of sector "), "{lines:?}");
}

#[test]
fn misread_needs_another_boot() {
    for fault in [Fault::StaleRead, Fault::MisdirectedRead] {
        let mut case = with_fault(fault);
        case.plan.items.truncate(1);
        let outcome = run(&system(), &case);
        assert!(matches!(outcome.items[0], ItemOutcome::Fired(_)));
        assert_eq!(outcome.faults[&fault.kind()].fired, 0);
    }
}

/// Reads another file than `log` in its second boot.
struct Blind(Writes);

impl Actor for Blind {
    fn boot(io: &mut Io<'_, Numbers>) -> Result<Blind, Refusal> {
        if io.incarnation() != 2 {
            return Writes::boot(io).map(Blind);
        }
        assert_eq!(io.surviving("another"), [0; 0]);
        Ok(Blind(Writes { log: io.open("log"), next: 1, deadline: None }))
    }

    fn on_deadline(&mut self, io: &mut Io<'_, Numbers>) {
        self.0.on_deadline(io);
    }

    fn next_deadline(&self) -> Option<Time> {
        self.0.next_deadline()
    }
}

#[test]
fn misread_waits_for_a_boot_that_reads_the_file() {
    let system = rig::<Blind>().survival(Lenient(Recoverable::Yes));
    for fault in [Fault::StaleRead, Fault::MisdirectedRead] {
        let mut case = with_fault(fault);
        let (outcome, records) = traced(&system, &case);
        let at =
            |is: fn(&TracedEvent) -> bool| records.iter().position(|record| is(&record.what)).expect("it is there");
        let misread = at(|what| matches!(what, Event::Disk(DiskEvent::Misread { .. })));
        assert_eq!(records[misread].time, ms(61), "{fault:?}");
        let read = records[misread..].iter().find(|record| matches!(record.what, Event::Fact(_)));
        assert_eq!(read.expect("a fact").event, records[misread].event, "the misread precedes the facts of the boot");
        assert!(!records[misread].is_first(), "its event is the boot");
        let kind = fault.kind();
        assert_eq!(outcome.faults[&kind].fired, 1);
        assert!(!transcript(&system, &case).contains(&"61000us n1 Report(\"read\", 1234)".to_owned()), "{fault:?}");
        // Without the later crashes, no boot reads `log` again.
        case.plan.items.truncate(2);
        let (outcome, records) = traced(&system, &case);
        assert!(matches!(outcome.items[0], ItemOutcome::Fired(_)));
        assert_eq!(outcome.faults[&kind].fired, 0, "{fault:?}");
        assert!(
            !records.iter().any(|record| matches!(record.what, Event::Disk(DiskEvent::Misread { .. }))),
            "{fault:?}"
        );
    }
}

/// The draws for a misread do not affect any others. So the run stays the same until the affected boot.
#[test]
fn misread_changes_nothing_before_the_affected_boot() {
    let mut compared = 0;
    for seed in 0..24 {
        for fault in [Fault::StaleRead, Fault::MisdirectedRead] {
            let without = faulty(seed);
            let mut with = without.clone();
            with.plan.items.push(at(50 * MS, Target::Node(with.nodes[0]), fault, None).with_id(999));
            let [one, other] = [&with, &without].map(|case| traced(&lively(), case).1);
            let misread = one.iter().find(|record| matches!(record.what, Event::Disk(DiskEvent::Misread { .. })));
            let until = misread.map_or(Time::MAX, |record| record.time);
            let earlier_events = |records: &[sim::Record]| -> Vec<String> {
                let of_item = |what: &TracedEvent| matches!(what, Event::Plan(_));
                let earlier = records.iter().filter(|record| record.time < until && !of_item(&record.what));
                earlier.map(|record| format!("{:?} {:?} {}", record.time, record.node, record.what)).collect()
            };
            let (one, other) = (earlier_events(&one), earlier_events(&other));
            assert_eq!(one.iter().zip(&other).find(|(with, without)| with != without), None, "seed {seed}, {fault:?}");
            compared += one.len();
        }
    }
    assert!(compared > 10_000, "{compared}");
}

/// Refuses to boot from wrong data.
struct Careful(Writes);

impl Actor for Careful {
    fn boot(io: &mut Io<'_, Numbers>) -> Result<Careful, Refusal> {
        let is_right = |(index, byte): (usize, &u8)| *byte as usize == index / 512 + 1;
        if !io.surviving("log").iter().enumerate().all(is_right) {
            return Err(Refusal("the log is damaged".into()));
        }
        Writes::boot(io).map(Careful)
    }

    fn on_deadline(&mut self, io: &mut Io<'_, Numbers>) {
        self.0.on_deadline(io);
    }

    fn next_deadline(&self) -> Option<Time> {
        self.0.next_deadline()
    }
}

#[test]
fn detected_misread_may_be_refused_and_the_next_boot_serves() {
    for fault in [Fault::StaleRead, Fault::MisdirectedRead] {
        let kind = fault.kind();
        let mut case = with_fault(fault);
        case.plan.items.push(at(45 * MS, Target::Node(n(2)), fault, None).with_id(99));
        let mut system = rig::<Careful>();
        assert_eq!(run(&system, &case).violation().expect("a violation").signature, "sim::refused");
        system.spec.faults = Faults::swarm().classed(kind, FaultClass::Detected);
        let (outcome, records) = traced(&system, &case);
        assert_eq!(outcome.end, End::Passed);
        let refused =
            records.iter().filter(|record| matches!(record.what, Event::Process(ProcessEvent::Refused { .. }))).count();
        assert_eq!((refused, outcome.faults[&kind].withheld), (1, 1), "n1 counts as lost from then on");
        assert_eq!(outcome.core, Some(vec![n(2), n(3)]), "a node with a misread is not in the core");
        let mut read = transcript(&system, &case).into_iter().filter(|line| line.contains("read"));
        assert_eq!(read.next_back().as_deref(), Some("71000us n1 Report(\"read\", 1234)"));
    }
}

/// Fails if a boot reads anything but a prefix of the written data.
#[derive(Clone)]
struct ReadsRight;

impl Checker<Numbers> for ReadsRight {
    fn observe(&mut self, observed: &Observed<'_, Numbers>) -> Judgement {
        match observed.fact() {
            Some(Report("read", number)) => Judgement::holds_if(matches!(number, 0 | 1 | 12 | 123 | 1234), || Flaw {
                explanation: format!("read {number}"),
                witnesses: vec![observed.witness(0)],
            }),
            _ => Judgement::Irrelevant,
        }
    }
}

#[test]
fn shrinking_keeps_only_the_misread_and_one_crash() {
    let system = system().checks(Property::new("reads", ReadsRight));
    for fault in [Fault::StaleRead, Fault::MisdirectedRead] {
        let mut case = with_fault(fault);
        let others = [Fault::Pause, Fault::Stop, Fault::DiskStall, Fault::Partition];
        let other = |index: u64| {
            let target = Target::Node(n(index as u16 % 3 + 1));
            at(72 * MS + index * MS, target, others[index as usize % 4], Some(MS)).with_id(100 + index as u32)
        };
        case.plan.items.extend((0..40).map(other));
        let first = run(&system, &case);
        let violation = first.violation().unwrap_or_else(|| panic!("{fault:?} caused no violation: {:?}", first.end));
        let mut shrinker =
            Shrinker::new(&system.spec, &case, &violation.signature, violation.identity().as_str(), 50_000_000);
        while !shrinker.is_finished() {
            let Some(candidate) = shrinker.next_candidate() else { continue };
            let options = &mut RunOptions { fates: true, ..RunOptions::default() };
            shrinker.report(&candidate, system.run(&candidate.case, options));
        }
        let (least, _) = shrinker.best().expect("the case failed again");
        let left: BTreeSet<FaultKind> = least.plan.items.iter().filter_map(|item| item.kind()).collect();
        assert_eq!(left, BTreeSet::from([fault.kind(), FaultKind::Crash]));
        assert_eq!(least.plan.items.len(), 2, "{:?}", least.plan.items);
    }
}

#[test]
fn seeds_have_misreads_only_if_enabled_and_with_restarts() {
    let mut system = system();
    let has = |system: &Rig<(), Lenient>, without: &[FaultKind]| {
        let expansion = Expansion { without: without.to_vec() };
        let expanded = |seed| system.spec.expand(Hex(seed), &expansion).fault_kinds();
        let seen: BTreeSet<FaultKind> = (0..100).flat_map(expanded).collect();
        [FaultKind::StaleRead, FaultKind::MisdirectedRead].map(|kind| seen.contains(&kind))
    };
    assert_eq!(has(&system, &[]), [false, false]);
    system.spec.faults = Faults::swarm().with(FaultKind::StaleRead).with(FaultKind::MisdirectedRead);
    assert_eq!(has(&system, &[]), [true, true]);
    assert_eq!(has(&system, &[FaultKind::Crash, FaultKind::PowerLoss, FaultKind::Stop]), [false, false]);
}
