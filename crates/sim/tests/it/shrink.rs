//! Tests of the shrinker with known causes of failure. The shrunk case must contain exactly these causes.

use std::collections::BTreeMap;
use std::time::Duration;

use shrink::{Candidate, Shrinker, Shrunk};
use sim::{
    Action, Case, Checker, ClientLoad, Cue, Event, Fate, Fault, FaultKind, Flaw, Io, Item, Judgement, NodeId, Observed,
    Outcome, Point, Process, ProcessEvent, Property, Recoverable, Refusal, RunOptions, Spec, System, Target, Time,
    Trigger, Types, When,
};

use super::rig::{
    Actor, Boots, Hosted, Lenient, MS, Number, Numbers, Refit, Report, Rig, at, calm, ms, n, rig, with_items,
};

/// More events than any of these searches needs.
const EVENTS_MAX: u64 = 50_000_000;

/// Shrinks a failing case with up to `at_once` pending candidates. Reports the last one first.
fn shrink(system: &System<impl Types>, case: &Case, at_once: usize) -> (Case, Outcome, Shrunk) {
    shrink_with(system, case, at_once, None)
}

fn shrink_with(
    system: &System<impl Types>,
    case: &Case,
    at_once: usize,
    patience: Option<u64>,
) -> (Case, Outcome, Shrunk) {
    let first = run(system, case);
    let violation = first.violation().expect("the case fails");
    let mut shrinker =
        Shrinker::new(&system.spec, case, &violation.signature, violation.identity().as_str(), EVENTS_MAX);
    if let Some(runs) = patience {
        shrinker = shrink::with_patience(shrinker, runs);
    }
    while !shrinker.is_finished() {
        let out: Vec<Candidate> = (0..at_once).map_while(|_| shrinker.next_candidate()).collect();
        for candidate in out.iter().rev() {
            shrinker.report(candidate, system.run(&candidate.case, &mut with_fates()));
        }
    }
    let (best, outcome) = shrinker.best().expect("the case failed again");
    assert_eq!(outcome.violation().map(|shown| &shown.signature), Some(&violation.signature));
    (best.clone(), outcome.clone(), shrinker.shrunk().expect("the case failed again"))
}

/// Shrinks a case twice, with one and with several pending candidates. Both results must be equal.
pub fn shrink_in_any_order(system: &System<impl Types>, case: &Case) -> (Case, Shrunk) {
    let (alone, _, shrunk) = shrink(system, case, 1);
    let (together, _, of_together) = shrink(system, case, 3);
    assert_eq!((&alone, &shrunk), (&together, &of_together));
    assert!(shrunk.minimal);
    (alone, shrunk)
}

fn with_fates() -> RunOptions<'static> {
    RunOptions { fates: true, ..RunOptions::default() }
}

fn run(system: &System<impl Types>, case: &Case) -> Outcome {
    system.run(case, &mut with_fates()).expect("the case is valid")
}

fn flaw(observed: &Observed<'_, Numbers>) -> Flaw {
    Flaw { explanation: "it happened".into(), witnesses: vec![observed.witness(0)] }
}

/// A process without behaviour.
struct Still;

impl Actor for Still {
    fn boot(_: &mut Io<'_, Numbers>) -> Result<Self, Refusal> {
        Ok(Still)
    }
}

/// Fails once each of these nodes has crashed this often.
#[derive(Clone)]
struct CrashCounts(BTreeMap<NodeId, u32>);

impl Checker<Numbers> for CrashCounts {
    fn observe(&mut self, observed: &Observed<'_, Numbers>) -> Judgement {
        if !matches!(observed.what, Event::Process(ProcessEvent::Died(_))) {
            return Judgement::Irrelevant;
        }
        if let Some(left) = self.0.get_mut(&observed.node) {
            *left = left.saturating_sub(1);
        }
        Judgement::holds_if(self.0.values().any(|left| *left > 0), || flaw(observed))
    }
}

/// Returns 200 items: crashes, pauses and partitions of twenty nodes.
fn two_hundred_items() -> Vec<Item> {
    let fault = |index: u64| match index % 4 {
        0 | 1 => Fault::Crash,
        2 => Fault::Pause,
        _ => Fault::Partition,
    };
    let item =
        |index: u64| at(index * 4 * MS + 1_234_567, Target::Node(n(index as u16 % 20 + 1)), fault(index), Some(MS));
    (0..200).map(item).collect()
}

fn crash_rig(needed: &[(u16, u32)]) -> Rig<Property<CrashCounts>, Lenient> {
    let needed = needed.iter().map(|(node, times)| (n(*node), *times)).collect();
    let rig = rig::<Still>().checks(Property::new("crashes", CrashCounts(needed)));
    let mut rig = rig.survival(Lenient(Recoverable::Yes));
    rig.spec.nodes = 1..=20;
    rig
}

/// Returns the nodes that the items of a case crash.
fn crashed(case: &Case) -> Vec<NodeId> {
    let target = |item: &Item| match (&item.target, item.fault()) {
        (Target::Node(id), Some(Fault::Crash)) => *id,
        _ => panic!("not a crash of a node: {item}"),
    };
    let mut crashed: Vec<NodeId> = case.plan.items.iter().map(target).collect();
    crashed.sort_unstable();
    crashed
}

#[test]
fn only_the_necessary_crashes_of_two_hundred_items_remain() {
    let case = with_items(calm(20), two_hundred_items());
    for needed in [&[(5, 1)][..], &[(5, 2)], &[(1, 1), (6, 1), (2, 1)], &[(5, 2), (1, 1), (10, 1)]] {
        let rig = crash_rig(needed);
        let (least, shrunk) = shrink_in_any_order(&rig, &case);
        let expected = needed.iter().flat_map(|(node, times)| std::iter::repeat_n(n(*node), *times as usize));
        let mut expected: Vec<NodeId> = expected.collect();
        expected.sort_unstable();
        assert_eq!(crashed(&least), expected);
        expected.dedup();
        assert_eq!(least.nodes, expected, "unneeded nodes are removed, and the others keep their names");
        assert_eq!(shrunk.from.faults, 200);
        assert_eq!((shrunk.to.faults as usize, shrunk.to.nodes as usize), (least.plan.items.len(), least.nodes.len()));
        assert!(shrunk.to.virtual_ns <= shrunk.from.virtual_ns);
    }
}

/// No removal leads from the six crashes of n2 to the crash of n1.
#[test]
fn variation_finds_a_simpler_way_to_the_same_failure() {
    #[derive(Clone)]
    struct Either([CrashCounts; 2]);

    impl Checker<Numbers> for Either {
        fn observe(&mut self, observed: &Observed<'_, Numbers>) -> Judgement {
            let [one, other] = self.0.each_mut().map(|counts| counts.observe(observed));
            if matches!(one, Judgement::Violated(_)) { one } else { other }
        }
    }

    let either = Either([(1, 1), (2, 6)].map(|(node, times)| CrashCounts([(n(node), times)].into())));
    let mut rig = rig::<Still>().checks(Property::new("crashes", either)).survival(Lenient(Recoverable::Yes));
    rig.spec.nodes = 3..=3;
    let crashes = (1..=6).map(|count| at(count * 10 * MS, Target::Node(n(2)), Fault::Crash, Some(MS)));
    let case = with_items(calm(3), crashes);
    assert_eq!(crashed(&shrink_in_any_order(&rig, &case).0), [n(1)]);

    let mut shrinker = shrink::without_variations(Shrinker::new(&rig.spec, &case, "rig::crashes", "", EVENTS_MAX));
    while let Some(candidate) = shrinker.next_candidate() {
        shrinker.report(&candidate, rig.run(&candidate.case, &mut with_fates()));
    }
    assert_eq!(crashed(shrinker.best().expect("the case fails").0), [n(2); 6]);
}

/// A slow program may have time for no more.
#[test]
fn few_faults_are_left_after_fifty_runs_in_a_cluster_of_twenty() {
    let (rig, case) = (crash_rig(&[(5, 2), (1, 1)]), with_items(calm(20), two_hundred_items()));
    let mut shrinker = Shrinker::new(&rig.spec, &case, "rig::crashes", "", EVENTS_MAX);
    for _ in 0..50 {
        let candidate = shrinker.next_candidate().expect("the search goes on");
        shrinker.report(&candidate, rig.run(&candidate.case, &mut candidate.options()));
    }
    assert_eq!(shrinker.shrunk().map(|shrunk| shrunk.to.faults), Some(3));
}

#[test]
fn numbers_become_short_and_round() {
    let case = with_items(calm(20), two_hundred_items());
    let (least, _) = shrink_in_any_order(&crash_rig(&[(5, 1)]), &case);
    let [item] = &least.plan.items[..] else { panic!("one item is enough") };
    assert_eq!(item.when, When::at(Time::ZERO));
    assert!(item.lasts_ns.is_some_and(|nanos| nanos < MS && nanos.to_string().trim_end_matches('0').len() == 1));
}

#[test]
fn needless_knob_of_the_harness_is_turned_off() {
    let mut rig = crash_rig(&[(1, 1)]);
    rig.spec.knobs.extend(["sim.later", "size"].map(|name| sim::Knob::linear(name, 1..=9)));
    let mut case = with_items(calm(2), [at(MS, Target::Node(n(1)), Fault::Crash, None)]);
    case.knobs.extend([("sim.later".into(), 7), ("size".into(), 7)]);
    let (least, _) = shrink_in_any_order(&rig, &case);
    assert_eq!((least.knobs["sim.later"], least.knobs["size"]), (0, 1));
}

#[test]
fn each_remaining_item_is_necessary() {
    let rig = crash_rig(&[(5, 2), (1, 1), (10, 1)]);
    let (least, _) = shrink_in_any_order(&rig, &with_items(calm(20), two_hundred_items()));
    for gone in 0..least.plan.items.len() {
        let mut less = least.clone();
        less.plan.items.remove(gone);
        assert!(run(&rig, &less).violation().is_none());
    }
}

/// Sends a number every ten milliseconds. The wall clock determines the first one, so a restart repeats none.
struct Counts {
    next: u64,
    deadline: Time,
}

/// The wall clock at the start of a run.
const EPOCH_NS: u64 = 1_700_000_000_000_000_000;

impl Actor for Counts {
    fn boot(io: &mut Io<'_, Numbers>) -> Result<Self, Refusal> {
        let next = (io.wall().as_nanos() - EPOCH_NS) / (10 * MS) + 1;
        Ok(Counts { next, deadline: Time::from_nanos(10 * MS) })
    }

    fn on_message(&mut self, _: NodeId, number: u64, io: &mut Io<'_, Numbers>) {
        io.fact(Report("received", number));
    }

    fn on_deadline(&mut self, io: &mut Io<'_, Numbers>) {
        if io.id() == n(1) {
            io.fact(Report("counted", self.next));
            io.send(n(2), Number(self.next));
        }
        self.next += 1;
        self.deadline = self.deadline + Duration::from_millis(10);
    }

    fn next_deadline(&self) -> Option<Time> {
        Some(self.deadline)
    }
}

/// Fails if a number arrives before its predecessor, although both were sent. With `only`, just this predecessor
/// counts.
#[derive(Clone, Default)]
struct Skipped {
    counted: Vec<u64>,
    received: Vec<u64>,
    only: Option<u64>,
}

impl Checker<Numbers> for Skipped {
    fn observe(&mut self, observed: &Observed<'_, Numbers>) -> Judgement {
        match observed.fact() {
            Some(Report("counted", number)) => self.counted.push(*number),
            Some(Report("received", number)) => {
                self.received.push(*number);
                let before = number.wrapping_sub(1);
                let matters = self.only.is_none_or(|only| only == before);
                let skipped = matters && self.counted.contains(&before) && !self.received.contains(&before);
                return Judgement::holds_if(!skipped, || flaw(observed));
            }
            _ => {}
        }
        Judgement::Irrelevant
    }
}

#[test]
fn crash_within_a_step_keeps_its_trigger() {
    let mut rig = rig::<Counts>().checks(Property::new("skips", Skipped::default()));
    rig.spec.nodes = 2..=20;
    let mut items: Vec<Item> = two_hundred_items();
    // Only the triggered crash hits n1. Between two steps, a crash cannot separate counting from sending.
    items.retain(|item| item.fault() != Some(Fault::Crash) || item.target != Target::Node(n(1)));
    items.retain(|item| item.fault() != Some(Fault::Partition));
    let when =
        When::on(Trigger { cue: Cue::labelled("counted"), node: None, nth: 1, point: Point::Effects(0) }, Time::ZERO);
    items.push(Item::new(when, Fault::Crash, Target::Subject).lasting_ns(3 * MS));
    let rig = rig.survival(Lenient(Recoverable::Yes));
    let (least, shrunk) = shrink_in_any_order(&rig, &with_items(calm(20), items));
    let [item] = &least.plan.items[..] else { panic!("expected one item; received {:?}", least.plan.items) };
    assert!(item.to_string().starts_with("on counted#1 crash it before effects"), "received {item}");
    assert_eq!(shrunk.to.nodes, 2);
}

#[test]
fn lost_message_is_the_only_remaining_fault() {
    let rig = rig::<Counts>().checks(Property::new("skips", Skipped { only: Some(7), ..Skipped::default() }));
    let mut case = calm(2);
    case.network.loss_ppm = 200_000;
    case.network.delay_ppm = 100_000;
    case.network.delay_mean_ns = 3 * MS;
    case.network.duplication_ppm = 100_000;
    case.network.duplication_gap_ns = MS;
    let fails = |seed: &u64| run(&rig, &case.clone().with_seed(sim::Hex(*seed))).violation().is_some();
    let seed = (1..100).find(fails).expect("a fifth of all seeds lose it");
    let (least, shrunk) = shrink_in_any_order(&rig, &case.with_seed(sim::Hex(seed)));
    assert!(shrunk.from.faults == 3 && shrunk.to.faults == 1);
    assert!(least.fault_kinds().iter().all(|kind| *kind == FaultKind::Loss));
    let [
        Item {
            target: Target::Message { from, to, tag, occurrence: 0 },
            action: Action::Inject(Fault::Message(Fate::Lose)),
            ..
        },
    ] = &least.plan.items[..]
    else {
        panic!("expected one lost message; received {:?}", least.plan.items)
    };
    assert_eq!((*from, *to, tag.0), (n(1), n(2), 7));
}

#[test]
fn damaged_message_is_the_only_remaining_fault() {
    let rig = rig::<Counts>().checks(Property::new("skips", Skipped { only: Some(7), ..Skipped::default() }));
    let mut case = calm(2);
    case.network.corruption_ppm = 200_000;
    let fails = |seed: &u64| run(&rig, &case.clone().with_seed(sim::Hex(*seed))).violation().is_some();
    let seed = (1..100).find(fails).expect("a fifth of all seeds damage it");
    let (least, shrunk) = shrink_in_any_order(&rig, &case.with_seed(sim::Hex(seed)));
    assert_eq!((shrunk.to.faults, least.fault_kinds()), (1, vec![FaultKind::Corruption]));
    let [Item { target: Target::Message { tag, occurrence: 0, .. }, action: Action::Inject(fault), .. }] =
        &least.plan.items[..]
    else {
        panic!("expected one damaged message; received {:?}", least.plan.items)
    };
    assert!(tag.0 == 7 && matches!(fault, Fault::Message(Fate::Corrupt { .. })), "{fault:?}");
}

/// The link carries half of its load. Once its queue is full, it drops every other number, including the seventh.
#[test]
fn message_dropped_by_a_full_queue_is_the_only_remaining_fault() {
    let rig = rig::<Counts>().checks(Property::new("skips", Skipped { only: Some(7), ..Skipped::default() }));
    let mut case = calm(2);
    (case.network.bandwidth_bytes_per_s, case.network.queue_max_bytes) = (50, 2);
    let (least, shrunk) = shrink_in_any_order(&rig, &case);
    assert_eq!((shrunk.from.faults, shrunk.to.faults), (2, 1));
    let [Item { target: Target::Message { tag, .. }, action: Action::Inject(Fault::Message(Fate::Lose)), .. }] =
        &least.plan.items[..]
    else {
        panic!("expected one lost message; received {:?}", least.plan.items)
    };
    assert_eq!((tag.0, least.network.bandwidth_bytes_per_s), (7, 0));
}

/// This failure needs no fault. Messages take up to 30 ms, so a later one can arrive first.
#[test]
fn latency_of_one_reordered_message_becomes_an_item() {
    let rig = rig::<Counts>().checks(Property::new("skips", Skipped { only: Some(7), ..Skipped::default() }));
    let mut case = calm(2);
    case.network.latency_max_ns = 30 * MS;
    let fails = |seed: &u64| run(&rig, &case.clone().with_seed(sim::Hex(*seed))).violation().is_some();
    let seed = (1..100).find(fails).expect("some seed reorders it");
    let (least, shrunk) = shrink_in_any_order(&rig, &case.with_seed(sim::Hex(seed)));
    assert_eq!((shrunk.from.faults, shrunk.to.faults), (0, 1));
    assert_eq!(least.network.latency_min_ns, least.network.latency_max_ns);
    let [
        Item {
            target: Target::Message { tag, .. },
            action: Action::Inject(Fault::Message(Fate::Deliver { latency_ns })),
            ..
        },
    ] = &least.plan.items[..]
    else {
        panic!("expected one message that is quick or slow; received {:?}", least.plan.items)
    };
    let is_slow = *latency_ns > least.network.latency_max_ns;
    assert_eq!(tag.0, if is_slow { 7 } else { 8 });
}

/// Fails after ten numbers that arrived before their predecessors.
#[derive(Clone, Default)]
struct TenReordered(Skipped, u32);

impl Checker<Numbers> for TenReordered {
    fn observe(&mut self, observed: &Observed<'_, Numbers>) -> Judgement {
        if matches!(self.0.observe(observed), Judgement::Violated(_)) {
            self.1 += 1;
        }
        Judgement::holds_if(self.1 < 10, || flaw(observed))
    }
}

#[test]
fn latencies_stay_random_if_many_of_them_matter() {
    let rig = rig::<Counts>().checks(Property::new("skips", TenReordered::default()));
    let mut case = calm(2);
    case.network.latency_max_ns = 30 * MS;
    let (least, shrunk) = shrink_in_any_order(&rig, &case);
    assert_eq!((shrunk.to.faults, &least.plan.items[..]), (0, &[][..]));
    assert!(least.network.latency_min_ns < least.network.latency_max_ns);
}

/// A process that may be fragile. Its first random number decides.
struct Fragile;

impl Actor for Fragile {
    fn boot(io: &mut Io<'_, Numbers>) -> Result<Self, Refusal> {
        if io.wall().as_nanos() == EPOCH_NS && io.seed().is_multiple_of(4) {
            io.fact(Report("fragile", 0));
        }
        Ok(Fragile)
    }
}

/// Fails at the first crash of a fragile process, or at the twentieth crash of another one.
#[derive(Clone)]
struct Endures(u32);

impl Checker<Numbers> for Endures {
    fn observe(&mut self, observed: &Observed<'_, Numbers>) -> Judgement {
        match observed.what {
            Event::Process(ProcessEvent::Died(_)) => self.0 = self.0.saturating_sub(1),
            _ if observed.fact().is_some() => self.0 = 1,
            _ => return Judgement::Irrelevant,
        }
        Judgement::holds_if(self.0 > 0, || flaw(observed))
    }
}

#[test]
fn another_search_finds_a_simpler_failure_than_twenty_crashes() {
    let mut rig = rig::<Fragile>().checks(Property::new("endures", Endures(20))).survival(Lenient(Recoverable::Yes));
    rig.spec.nodes = 1..=1;
    let crash = |index: u64| at((900 + index * 4) * MS, Target::Node(n(1)), Fault::Crash, Some(MS));
    let mut case = with_items(calm(1), (0..20).map(crash));
    case.plan.heal.at_ns = ms(1_000);
    let time = |seed: &u64| run(&rig, &case.clone().with_seed(sim::Hex(*seed))).time;
    let seed = (1..100).find(|seed| time(seed) > ms(970)).expect("most processes are not fragile");
    let (_, shrunk) = shrink_in_any_order(&rig, &case.with_seed(sim::Hex(seed)));
    assert_eq!((shrunk.from.faults, shrunk.to.faults), (20, 1));
}

/// Does not survive a crash between 500 and 520 ms. Each earlier crash delays this period by 50 ms.
struct Compacts;

impl Actor for Compacts {
    fn boot(io: &mut Io<'_, Numbers>) -> Result<Self, Refusal> {
        let crashes = u64::from(io.incarnation()) - 1;
        let worked_ns = (io.wall().as_nanos() - EPOCH_NS).saturating_sub(crashes * 50 * MS);
        assert!(!(450 * MS..470 * MS).contains(&worked_ns), "the crash struck a compaction");
        Ok(Compacts)
    }
}

#[test]
fn crash_finds_its_moment_without_the_crashes_that_delayed_it() {
    let mut rig = rig::<Compacts>().survival(Lenient(Recoverable::Yes));
    rig.spec.nodes = 1..=1;
    let crash = |at_ms: u64| at(at_ms * MS, Target::Node(n(1)), Fault::Crash, Some(MS));
    let (_, shrunk) = shrink_in_any_order(&rig, &with_items(calm(1), [30, 60, 90, 120, 150, 180, 210, 860].map(crash)));
    assert_eq!((shrunk.from.faults, shrunk.to.faults), (8, 1));
}

/// Panics if it boots after the start of the run. The message contains the delay.
struct StartsOnce;

impl Actor for StartsOnce {
    fn boot(io: &mut Io<'_, Numbers>) -> Result<Self, Refusal> {
        let late_ns = io.wall().as_nanos() - EPOCH_NS;
        assert!(late_ns == 0, "{} starts {late_ns} ns late", io.id());
        Ok(StartsOnce)
    }
}

#[test]
fn panics_with_different_numbers_count_as_the_same() {
    let rig = rig::<StartsOnce>().survival(Lenient(Recoverable::Yes));
    let (least, _) = shrink_in_any_order(&rig, &with_items(calm(20), two_hundred_items()));
    let [Item { when: When { time: Time::ZERO, trigger: None }, .. }] = &least.plan.items[..] else {
        panic!("expected one crash at the start; received {:?}", least.plan.items)
    };
}

/// A client that sends each of its operations to n1, one every millisecond.
struct Asks {
    next: Time,
}

impl Process for Asks {
    type Protocol = Numbers;

    fn boot(_: &mut Io<'_, Numbers>) -> Result<Self, Refusal> {
        Ok(Asks { next: Time::from_nanos(MS) })
    }

    fn on_message(&mut self, _: NodeId, _: Number, _: &mut Io<'_, Numbers>) {}

    fn on_deadline(&mut self, io: &mut Io<'_, Numbers>) {
        if let Some(id) = io.next_operation() {
            let number = u64::from(id.client.number()) * 100 + u64::from(id.ordinal);
            io.invoke(id, number);
            io.send(n(1), Number(number));
            // It waits for no answer, so it is idle until its next operation.
            io.respond(id, 0);
        }
        self.next = io.now() + Duration::from_millis(1);
    }

    fn next_deadline(&self) -> Option<Time> {
        Some(self.next)
    }
}

#[derive(Clone)]
struct NeverAsked(u64);

impl Checker<Numbers> for NeverAsked {
    fn observe(&mut self, observed: &Observed<'_, Numbers>) -> Judgement {
        let Some(Report("received", number)) = observed.fact() else { return Judgement::Irrelevant };
        Judgement::holds_if(*number != self.0, || flaw(observed))
    }
}

/// A system of counting nodes and clients. A single operation causes its failure.
fn asked() -> System<impl Types> {
    System::<(Hosted, Asks, _, _)> {
        spec: Spec { nodes: 1..=5, clients: 1..=3, ..Spec::new("rig") },
        checks: (Boots::actor::<Counts>(), Property::new("asked", NeverAsked(207))),
        survival: Lenient(Recoverable::Yes),
    }
}

#[test]
fn one_operation_of_sixty_is_the_only_cause() {
    let mut case =
        with_items(calm(5), two_hundred_items().into_iter().filter(|item| item.target == Target::Node(n(4))));
    let load = |number| ClientLoad::new(NodeId::client(number), 20);
    case.workload.clients = (1..=3).map(load).collect();
    let (least, shrunk) = shrink_in_any_order(&asked(), &case);
    assert!(least.plan.items.is_empty());
    assert_eq!((shrunk.from.operations, shrunk.to.operations, shrunk.to.nodes), (60, 1, 1));
    let [ClientLoad { id, operations: 8, omitted, .. }] = &least.workload.clients[..] else {
        panic!("expected c2 with its 8th operation; received {:?}", least.workload.clients)
    };
    assert_eq!((*id, &omitted[..]), (NodeId::client(2), &[0, 1, 2, 3, 4, 5, 6][..]));
}

/// Fails if an operation arrives after n1 has counted to two.
#[derive(Clone)]
struct NeverAskedLate {
    operation: u64,
    counted: u64,
}

impl Checker<Numbers> for NeverAskedLate {
    fn observe(&mut self, observed: &Observed<'_, Numbers>) -> Judgement {
        match observed.fact() {
            Some(Report("counted", number)) => self.counted = *number,
            Some(Report("received", number)) if *number == self.operation => {
                return Judgement::holds_if(self.counted < 2, || flaw(observed));
            }
            _ => {}
        }
        Judgement::Irrelevant
    }
}

/// n1 counts to two after 20 ms. The operation starts after 26 ms, because 25 others precede it.
#[test]
fn operation_starts_no_earlier_without_the_operations_before_it() {
    let system = System::<(Hosted, Asks, _, _)> {
        spec: Spec { nodes: 1..=2, clients: 1..=1, ..Spec::new("rig") },
        checks: (Boots::actor::<Counts>(), Property::new("late", NeverAskedLate { operation: 125, counted: 0 })),
        survival: Lenient(Recoverable::Yes),
    };
    let mut case = calm(2);
    case.workload.clients = vec![ClientLoad::new(NodeId::client(1), 40)];
    let (least, shrunk) = shrink_in_any_order(&system, &case);
    assert_eq!((shrunk.from.operations, shrunk.to.operations), (40, 1));
    assert_eq!(least.workload.clients[0].starts_ns, BTreeMap::from([(25, ms(20))]));
}

#[test]
fn planned_fates_reproduce_the_run_of_a_faulty_network() {
    let rig = rig::<Counts>();
    let mut case = calm(4);
    case.network.loss_ppm = 100_000;
    case.network.delay_ppm = 200_000;
    case.network.delay_mean_ns = 5 * MS;
    case.network.duplication_ppm = 100_000;
    case.network.duplication_gap_ns = MS;
    case.network.reordering_ppm = 100_000;
    case.network.reordering_hold_ns = MS;
    case.network.corruption_ppm = 100_000;
    case.network.latency_max_ns = 2 * MS;
    let outcome = run(&rig, &case);
    let fates = outcome.fates.expect("fates were requested");
    assert!(fates.complete && fates.met.len() > 20);
    let items = fates.met.iter().map(|(target, fate)| at(0, target.clone(), Fault::Message(*fate), None));
    let mut stated = with_items(case, items);
    let calm = sim::Network::calm(stated.network.latency_min_ns..=stated.network.latency_max_ns);
    stated.network = calm;
    let calmed = run(&rig, &stated);
    assert_eq!(calmed.digest, outcome.digest);

    let fates = calmed.fates.expect("fates were requested");
    assert!(fates.met.is_empty() && fates.carried.len() > 20);
    let items = fates.carried.iter().map(|(target, fate)| at(0, target.clone(), Fault::Message(*fate), None));
    let items = [stated.plan.items.clone(), items.collect()].concat();
    let mut stated = with_items(stated, items);
    stated.network = sim::Network::calm(9 * MS..=9 * MS);
    assert_eq!(run(&rig, &stated).digest, outcome.digest, "the run ends at the heal, so all messages have items");
}

/// Messages without an address only lack a latency item. All faults still have items.
#[test]
fn fates_are_complete_on_a_link_with_too_many_tags() {
    let mut case = calm(2);
    case.plan.heal.at_ns = ms(12_000);
    let fates = run(&rig::<Counts>(), &case).fates.expect("fates were requested");
    assert!((1_000..1_199).contains(&fates.carried.len()), "the rest has no address: {}", fates.carried.len());
    assert!(fates.complete && fates.met.is_empty());
}

#[test]
fn passing_case_has_no_shrunk_case() {
    let rig = crash_rig(&[(5, 1)]);
    let mut shrinker = Shrinker::new(&rig.spec, &calm(5), "rig::crashes", "", EVENTS_MAX);
    let candidate = shrinker.next_candidate().expect("the case itself is run first");
    assert!(shrinker.next_candidate().is_none(), "there is no other candidate before its report");
    shrinker.report(&candidate, rig.run(&candidate.case, &mut with_fates()));
    assert!(shrinker.is_finished() && shrinker.best().is_none() && shrinker.shrunk().is_none());
}

#[test]
fn limited_patience_saves_runs_and_leaves_only_necessary_faults_in_any_order() {
    let case = with_items(calm(20), two_hundred_items());
    let rig = crash_rig(&[(5, 2), (10, 1)]);
    let (_, _, thorough) = shrink(&rig, &case, 1);
    for patience in [1, 7, 30] {
        let (small, _, shrunk) = shrink_with(&rig, &case, 1, Some(patience));
        assert_eq!(crashed(&small), [n(5), n(5), n(10)]);
        assert!(shrunk.minimal && shrunk.runs < thorough.runs, "{patience}: {shrunk:?}, and without it {thorough:?}");
        let (together, _, of_together) = shrink_with(&rig, &case, 5, Some(patience));
        assert_eq!((together, of_together), (small, shrunk));
    }
    assert_eq!(shrink_with(&rig, &case, 1, Some(thorough.runs)).2, thorough);
}

#[test]
fn exhausted_budget_keeps_the_best_case_so_far() {
    let case = with_items(calm(20), two_hundred_items());
    let rig = crash_rig(&[(5, 2), (1, 1), (10, 1)]);
    let mut shrinker = Shrinker::new(&rig.spec, &case, "rig::crashes", "", 2_000);
    while let Some(candidate) = shrinker.next_candidate() {
        shrinker.report(&candidate, rig.run(&candidate.case, &mut with_fates()));
    }
    assert!(shrinker.is_finished());
    let (best, outcome) = shrinker.best().expect("it failed");
    assert_eq!(run(&rig, best).digest, outcome.digest);
    assert!(shrinker.shrunk().is_some_and(|shrunk| !shrunk.minimal && shrunk.to.faults < 200));
}
