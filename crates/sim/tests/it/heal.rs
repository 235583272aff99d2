//! The heal: the core, frozen nodes, and liveness properties.

use std::time::Duration;

use sim::{
    Case, Class, End, Event, Expansion, Fate, Fault, Hex, Io, Item, ItemOutcome, Knob, LASTING_STALLS, Liveness,
    LivenessProperty, NodeId, Observed, PlanEvent, Recoverable, Recovery, Refusal, Request, Target, Time,
};

use crate::rig::{
    Actor, Lenient, MS, Number, Numbers, Refit, Report, Rig, at, calm, ms, n, rig, run, traced, transcript, with_items,
};

/// Every 10 ms n1 sends its round to n2, which reports `progress`.
pub struct Pulse(u64);

impl Actor for Pulse {
    fn boot(io: &mut Io<'_, Numbers>) -> Result<Pulse, Refusal> {
        if io.incarnation() > 1 {
            io.note("restarted");
        }
        Ok(Pulse(0))
    }

    fn on_deadline(&mut self, io: &mut Io<'_, Numbers>) {
        self.0 += 1;
        if io.id() == n(1) {
            io.send(n(2), Number(self.0));
        }
    }

    fn next_deadline(&self) -> Option<Time> {
        Some(ms(10 * (self.0 + 1)))
    }

    fn on_message(&mut self, _: NodeId, round: u64, io: &mut Io<'_, Numbers>) {
        io.fact(Report("progress", round));
    }
}

/// Requires a fact after the heal.
#[derive(Clone, Default)]
pub struct Progress(u64);

impl Liveness<Numbers> for Progress {
    fn observe(&mut self, observed: &Observed<'_, Numbers>) {
        match observed.what {
            Event::Plan(PlanEvent::Healed { .. }) => self.0 = 0,
            Event::Fact(_) => self.0 += 1,
            _ => {}
        }
    }

    fn met(&self) -> bool {
        self.0 > 0
    }

    fn missing(&self) -> String {
        "n2 received nothing".into()
    }
}

type Demanding<V> = Rig<LivenessProperty<Progress>, V>;

/// Returns a system in which n2 must receive a message within 100 ms of the heal. The heal comes after a second.
fn demanding(recoverable: Recoverable) -> Demanding<Lenient> {
    let progress = LivenessProperty::new("progress", Duration::from_millis(100), Progress::default());
    rig::<Pulse>().checks(progress).survival(Lenient(recoverable))
}

const FOREVER: Option<u64> = None;

fn crash(number: u16) -> Item {
    at(5 * MS, Target::Node(n(number)), Fault::Crash, FOREVER)
}

#[test]
fn run_ends_with_the_first_progress_after_the_heal() {
    let outcome = run(&demanding(Recoverable::Yes), &calm(3));
    assert_eq!(outcome.end, End::Passed);
    // n1 sends at 1000 ms, like the heal. The heal was scheduled first, so it comes first.
    assert_eq!(outcome.time, ms(1_001));
    assert_eq!(outcome.core, Some(vec![n(1), n(2), n(3)]));
    let [took, bound] = [1, 100].map(Duration::from_millis);
    assert_eq!(outcome.recoveries, [Recovery { property: "progress", took, bound }]);
}

#[test]
fn progress_before_the_heal_does_not_count_even_if_the_heal_restarts_a_node() {
    // The heal restarts n3. The event of this boot must not meet the property because of earlier progress.
    let outcome = run(&demanding(Recoverable::Yes), &with_items(calm(3), [crash(3)]));
    assert_eq!((outcome.end, outcome.time), (End::Passed, ms(1_001)));
}

#[test]
fn heal_restarts_resumes_and_reconnects_the_core() {
    let system = demanding(Recoverable::Yes);
    for fault in [Fault::Crash, Fault::Pause, Fault::Partition] {
        let case = with_items(calm(3), [at(5 * MS, Target::Node(n(2)), fault, FOREVER)]);
        let outcome = run(&system, &case);
        assert_eq!(outcome.end, End::Passed, "{fault:?}");
        // A resumed process handles its waiting messages at once.
        let earliest = if fault == Fault::Pause { ms(1_000) } else { ms(1_001) };
        assert!(outcome.time >= earliest, "{fault:?} at {}", outcome.time);
        let early = transcript(&system, &case).iter().filter(|line| line.contains("progress")).count();
        assert!(early < 3, "n2 received nothing in the safety phase");
    }
}

#[test]
fn only_a_partition_that_outlasts_the_heal_remains_in_the_core() {
    let system = demanding(Recoverable::Yes);
    let partitioned = |outlasts_heal| {
        let between = Target::Between { one: vec![n(2)], other: vec![n(1), n(3)] };
        let mut item = at(5 * MS, between, Fault::PartialPartition, FOREVER);
        item.outlasts_heal = outlasts_heal;
        with_items(calm(3), [item, at(6 * MS, Target::Node(n(1)), Fault::Partition, FOREVER)])
    };
    assert_eq!(run(&system, &partitioned(false)).end, End::Passed);
    let End::Failed(violation) = run(&system, &partitioned(true)).end else { panic!("n2 cannot receive") };
    assert_eq!((violation.class, violation.signature.as_str()), (Class::Liveness, "rig::progress"));
    // n1 is not part of this partition and still reaches n2.
    let between = Target::Between { one: vec![n(2)], other: vec![n(3)] };
    let kept = at(5 * MS, between, Fault::PartialPartition, FOREVER).outlasting_heal();
    assert_eq!(run(&system, &with_items(calm(3), [kept])).end, End::Passed);
}

#[test]
fn nodes_outside_the_core_stay_as_they_are() {
    let system = demanding(Recoverable::Yes);
    let mut case = with_items(calm(3), [crash(2), at(6 * MS, Target::Node(n(3)), Fault::Crash, Some(1_010 * MS))]);
    case.plan.heal.core = Some(vec![n(1), n(3)]);
    let lines = transcript(&system, &case);
    // The heal restarts n3, and the end of its item does not restart it again. n2 stays down, so no message arrives.
    assert_eq!(lines, ["1000000us n3 restarted"]);
    let End::Failed(violation) = run(&system, &case).end else { panic!("n2 cannot receive") };
    assert_eq!((violation.class, violation.signature.as_str()), (Class::Liveness, "rig::progress"));
}

/// Syncs a file after the stall has begun, and notes the end of that sync.
struct Syncs(bool);

impl Actor for Syncs {
    fn boot(_: &mut Io<'_, Numbers>) -> Result<Syncs, Refusal> {
        Ok(Syncs(false))
    }

    fn on_deadline(&mut self, io: &mut Io<'_, Numbers>) {
        self.0 = true;
        let file = io.open("log");
        io.sync(file);
    }

    fn next_deadline(&self) -> Option<Time> {
        (!self.0).then(|| ms(10))
    }

    fn on_sync(&mut self, _: Request, io: &mut Io<'_, Numbers>) {
        io.note("synced");
    }
}

#[test]
fn stall_outside_of_the_core_ends_unless_the_scenario_lets_it_last() {
    let synced = |lasts: u64| {
        let never = LivenessProperty::new("progress", Duration::from_millis(100), Never);
        let mut system = rig::<Syncs>().checks(never).survival(Lenient(Recoverable::Unknown));
        system.spec.knobs.push(Knob::linear(LASTING_STALLS, 0..=1));
        let mut case = with_items(
            calm(2),
            [1, 2].map(|node| at(u64::from(node) * MS, Target::Node(n(node)), Fault::DiskStall, FOREVER)),
        );
        case.plan.heal.core = Some(vec![n(1)]);
        case.knobs.insert(LASTING_STALLS.into(), lasts);
        transcript(&system, &case)
    };
    assert_eq!(synced(0), ["1000000us n1 synced", "1000000us n2 synced"]);
    assert_eq!(synced(1), ["1000000us n1 synced"]);
}

#[test]
fn items_and_planned_fates_have_no_effect_after_the_heal() {
    let system = demanding(Recoverable::Yes);
    let late = at(1_000 * MS + MS / 2, Target::Node(n(2)), Fault::Crash, FOREVER);
    let address = Target::Message { from: n(1), to: n(2), tag: Hex(100), occurrence: 0 };
    let lost = at(0, address, Fault::Message(Fate::Lose), None);
    let outcome = run(&system, &with_items(calm(3), [late, lost]));
    assert_eq!((outcome.end, outcome.time), (End::Passed, ms(1_001)));
    assert_eq!(outcome.items, [ItemOutcome::Never, ItemOutcome::Never]);
}

#[test]
fn network_is_reliable_after_the_heal() {
    let mut case = calm(3);
    case.network.loss_ppm = 1_000_000;
    let (outcome, records) = traced(&demanding(Recoverable::Yes), &case);
    assert_eq!((outcome.end, outcome.time), (End::Passed, ms(1_001)));
    assert_eq!(outcome.faults[&sim::FaultKind::Loss].fired, 99, "one a round before the heal");
    assert!(records.iter().any(|record| record.what.to_string() == "healed: [n1, n2, n3]"));
}

/// Returns a case in which n1 is down and not in the core.
fn stuck() -> sim::Case {
    let mut case = with_items(calm(3), [crash(1)]);
    case.plan.heal.core = Some(vec![n(2), n(3)]);
    case
}

#[test]
fn missing_progress_is_a_failure_after_its_bound() {
    let outcome = run(&demanding(Recoverable::Yes), &stuck());
    let End::Failed(violation) = outcome.end else { panic!("{:?}", outcome.end) };
    assert_eq!((violation.class, violation.signature.as_str()), (Class::Liveness, "rig::progress"));
    assert_eq!(violation.time, ms(1_100));
    assert_eq!(violation.message(), "n2 received nothing within 100ms of the heal");
}

#[test]
fn impossible_progress_is_unrecoverable_and_unknown_progress_undecided() {
    assert_eq!(run(&demanding(Recoverable::No("n1 is gone")), &stuck()).end, End::Unrecoverable("n1 is gone"));
    let undecided = End::Undecided("n2 received nothing within 100ms of the heal".into());
    let outcome = run(&demanding(Recoverable::Unknown), &stuck());
    assert_eq!((outcome.end, outcome.recoveries), (undecided, Vec::new()));
}

#[test]
fn unbounded_run_demands_no_progress() {
    let case = unbounded(stuck());
    let outcome = run(&demanding(Recoverable::Yes), &case);
    assert_eq!((outcome.end, outcome.recoveries), (End::Passed, Vec::new()));
}

#[test]
fn budget_withholds_the_crash_of_a_majority_unless_unbounded() {
    let progress = LivenessProperty::new("progress", Duration::from_millis(100), Progress::default());
    let system = rig::<Pulse>().checks(progress);
    let case = with_items(calm(3), [crash(1), crash(2)]);
    let withheld = ItemOutcome::Withheld("it would leave no majority serving");
    assert_eq!(run(&system, &case).items, [ItemOutcome::Fired(ms(5)), withheld]);
    let outcome = run(&system, &unbounded(case));
    assert_eq!(outcome.items, [ItemOutcome::Fired(ms(5)); 2]);
}

#[test]
fn core_of_a_majority_system_is_a_majority() {
    let progress = LivenessProperty::new("progress", Duration::from_millis(100), Progress::default());
    let system = rig::<Pulse>().checks(progress);
    for seed in 0..20 {
        let mut case = calm(5);
        case.seed = Hex(seed);
        let outcome = run(&system, &case);
        assert_eq!(outcome.core.expect("a heal").len(), 3);
    }
    let expanded = system.spec.expand(Hex(3), &Expansion::default());
    assert_eq!(expanded.plan.heal.core, None, "chosen at run time");
}

/// Sends a message to all nodes every 10 ms.
struct Chatter(u64);

impl Actor for Chatter {
    fn boot(_: &mut Io<'_, Numbers>) -> Result<Chatter, Refusal> {
        Ok(Chatter(0))
    }

    fn on_deadline(&mut self, io: &mut Io<'_, Numbers>) {
        self.0 += 1;
        io.nodes().to_vec().into_iter().for_each(|peer| io.send(peer, Number(self.0)));
    }

    fn next_deadline(&self) -> Option<Time> {
        Some(ms(10 * (self.0 + 1)))
    }

    fn on_message(&mut self, from: NodeId, _: u64, io: &mut Io<'_, Numbers>) {
        io.note(format!("receives from {from}"));
    }
}

#[test]
fn node_partitioned_from_part_of_the_core_is_cut_off_from_all_of_it() {
    let never = LivenessProperty::new("progress", Duration::from_millis(100), Never);
    let system = rig::<Chatter>().checks(never).survival(Lenient(Recoverable::Unknown));
    // One side of the partition has n1 and n5. The other has n2, n3 and n4.
    let split = at(5 * MS, Target::Nodes(vec![n(1), n(5)]), Fault::Partition, FOREVER);
    let mut case = with_items(calm(5), [split]);
    case.plan.heal.core = Some(vec![n(1), n(2), n(3)]);
    let lines = transcript(&system, &case);
    let after: Vec<&str> = lines
        .iter()
        .filter(|line| line.len() >= "1010000us n1 receives from n2".len())
        .map(|line| &line[10..])
        .collect();
    let receives = |one: u16, other: u16| after.contains(&format!("n{one} receives from n{other}").as_str());
    assert!(receives(1, 2) && receives(3, 1) && receives(4, 4) && receives(5, 5));
    for outsider in [4, 5] {
        for core in [1, 2, 3] {
            assert!(!receives(outsider, core) && !receives(core, outsider), "n{outsider} and n{core}");
        }
    }
}

#[test]
fn partitioned_outsider_does_not_reach_the_core_through_another_one() {
    let never = LivenessProperty::new("progress", Duration::from_millis(100), Never);
    let system = rig::<Chatter>().checks(never).survival(Lenient(Recoverable::Unknown));
    let link = Target::Between { one: vec![n(1)], other: vec![n(5)] };
    let mut case = with_items(calm(5), [at(5 * MS, link, Fault::PartialPartition, FOREVER)]);
    case.plan.heal.core = Some(vec![n(1), n(2), n(3)]);
    let lines = transcript(&system, &case);
    let happens_after_heal = |text| lines.iter().any(|line| line.get("1010000us ".len()..) == Some(text));
    assert!(happens_after_heal("n4 receives from n1") && !happens_after_heal("n4 receives from n5"));
}

/// A liveness property that is never met.
#[derive(Clone)]
pub struct Never;

impl Liveness<Numbers> for Never {
    fn observe(&mut self, _: &Observed<'_, Numbers>) {}

    fn met(&self) -> bool {
        false
    }

    fn missing(&self) -> String {
        "this property is never met".into()
    }
}

fn unbounded(mut case: Case) -> Case {
    case.unbounded = true;
    case
}
