//! Network faults besides loss, delay, duplication and reordering: corruption, clogs, limited bandwidth and full
//! queues.

use std::collections::BTreeSet;

use sim::{
    Case, Event, Expansion, Fate, Fault, FaultKind, Hex, Io, Item, ItemOutcome, NodeId, Recoverable, Refusal,
    RunOptions, Target, Time, When,
};

use crate::rig::{
    Actor, DAMAGE, Lenient, MS, Number, Numbers, Refit, at, calm, ms, n, rig, run, traced, transcript, with_items,
};

/// Every 10 ms, starting at 10 ms, n1 sends a number to n2.
struct Count(u64);

impl Actor for Count {
    fn boot(_: &mut Io<'_, Numbers>) -> Result<Count, Refusal> {
        Ok(Count(0))
    }

    fn on_deadline(&mut self, io: &mut Io<'_, Numbers>) {
        self.0 += 1;
        if io.id() == n(1) {
            io.send(n(2), Number(self.0));
        }
    }

    fn next_deadline(&self) -> Option<Time> {
        (self.0 < 6).then(|| ms(10 * (self.0 + 1)))
    }

    fn on_message(&mut self, _: NodeId, number: u64, io: &mut Io<'_, Numbers>) {
        io.note(number);
    }
}

/// n1 sends 1, 2 and 3 to n2 at 10 ms, and 4 at 20 ms.
struct Burst(u64);

impl Actor for Burst {
    fn boot(io: &mut Io<'_, Numbers>) -> Result<Burst, Refusal> {
        Ok(Burst(if io.id() == n(1) { 0 } else { 2 }))
    }

    fn on_deadline(&mut self, io: &mut Io<'_, Numbers>) {
        let numbers = if self.0 == 0 { 1..=3 } else { 4..=4 };
        numbers.for_each(|number| io.send(n(2), Number(number)));
        self.0 += 1;
    }

    fn next_deadline(&self) -> Option<Time> {
        (self.0 < 2).then(|| ms(10 * (self.0 + 1)))
    }

    fn on_message(&mut self, _: NodeId, number: u64, io: &mut Io<'_, Numbers>) {
        io.note(number);
    }
}

/// Returns the numbers that n2 received, with their times in microseconds.
fn received<A: Actor>(case: &Case) -> Vec<(u64, u64)> {
    let lenient = rig::<A>().survival(Lenient(Recoverable::Yes));
    let number = |text: &str| text.parse::<u64>().ok();
    let lines = transcript(&lenient, case);
    let received = lines.iter().filter_map(|line| Some((line.split_once("us ")?, number(line.rsplit(' ').next()?)?)));
    received.map(|((at, _), what)| (number(at).expect("a time"), what)).collect()
}

fn fired<A: Actor>(case: &Case, kind: FaultKind) -> u64 {
    run(&rig::<A>().survival(Lenient(Recoverable::Yes)), case).faults[&kind].fired
}

fn message(number: u64) -> Target {
    Target::Message { from: n(1), to: n(2), tag: Hex(number), occurrence: 0 }
}

#[test]
fn corrupted_message_is_damaged_or_undecodable() {
    let (mut undecodable, mut damaged) = (0, 0);
    for seed in 0..50 {
        let mut case = calm(2);
        case.seed = Hex(seed);
        case.network.corruption_ppm = 1_000_000;
        let received = received::<Count>(&case);
        let expected = |(at, what): &(u64, u64)| (1..=6).any(|i| (i * 10_000 + 1_000, i ^ DAMAGE) == (*at, *what));
        assert!(received.iter().all(expected), "{received:?}");
        assert_eq!(fired::<Count>(&case, FaultKind::Corruption), 6);
        assert_eq!(fired::<Count>(&case, FaultKind::Loss), 0, "undecodable messages do not count as lost");
        damaged += received.len();
        undecodable += 6 - received.len();
    }
    assert!(damaged > 100 && undecodable > 100, "{damaged} damaged, {undecodable} undecodable");
}

#[test]
fn plan_item_damages_one_message_and_sets_its_latency() {
    let corrupt = Fault::Message(Fate::Corrupt { latency_ns: 3 * MS });
    let mut became = BTreeSet::new();
    for seed in 0..20 {
        let mut case = with_items(calm(2), [at(0, message(2), corrupt, None)]);
        case.seed = Hex(seed);
        let received = received::<Count>(&case);
        let others = received.iter().filter(|(at, _)| *at != 23_000).copied();
        assert_eq!(others.collect::<Vec<_>>(), [1, 3, 4, 5, 6].map(|i| (i * 10_000 + 1_000, i)));
        became.insert(received.iter().find(|(at, _)| *at == 23_000).map(|(_, what)| *what));
        let outcome = run(&rig::<Count>(), &case);
        assert_eq!(outcome.items, [ItemOutcome::Fired(Time::from_nanos(20 * MS))]);
        assert_eq!(outcome.faults[&FaultKind::Corruption].fired, 1);
    }
    assert_eq!(became, BTreeSet::from([None, Some(2 ^ DAMAGE)]));
    let item = with_items(calm(2), [at(0, message(2), corrupt, None)]).plan.items.remove(0);
    assert_eq!(item.to_string(), "deliver damaged n1->n2 0x0000000000000002#0 after 3ms");
}

/// Otherwise a trace could not link an arrival to its sending.
#[test]
fn damaged_message_keeps_its_original_tag() {
    let mut case = calm(2);
    case.network.corruption_ppm = 1_000_000;
    let (_, records) = traced(&rig::<Count>(), &case);
    let arrivals = records.iter().filter_map(|record| match &record.what {
        Event::Arrived { tag, message, .. } => Some((tag.0, message.clone())),
        _ => None,
    });
    let arrivals: Vec<(u64, String)> = arrivals.collect();
    assert!(!arrivals.is_empty());
    for (tag, message) in arrivals {
        assert!(tag <= 6 && message == format!("Number({})", tag ^ DAMAGE), "{tag}: {message}");
    }
}

fn clog(from_ms: u64, target: Target, for_ms: u64) -> Item {
    at(from_ms * MS, target, Fault::Clog, Some(for_ms * MS))
}

#[test]
fn clogged_link_delivers_its_messages_in_order_after_the_clog() {
    let expected = [(11_000, 1), (46_000, 2), (46_000, 3), (46_000, 4), (51_000, 5), (61_000, 6)];
    let (sender, receiver) = (Target::Node(n(1)), Target::Node(n(2)));
    for target in [sender, receiver, Target::Link { from: n(1), to: n(2) }, Target::Link { from: n(2), to: n(1) }] {
        let case = with_items(calm(3), [clog(15, target, 30)]);
        assert_eq!(received::<Count>(&case), expected);
        assert_eq!(fired::<Count>(&case, FaultKind::Clog), 1);
    }
    for elsewhere in [Target::Node(n(3)), Target::Link { from: n(1), to: n(3) }] {
        let case = with_items(calm(3), [clog(15, elsewhere, 30)]);
        assert_eq!(received::<Count>(&case), [1, 2, 3, 4, 5, 6].map(|i| (i * 10_000 + 1_000, i)));
    }
}

#[test]
fn clog_does_not_delay_messages_in_flight_or_deliver_lost_ones() {
    let before = clog(10, Target::Node(n(1)), 5);
    let lose = at(0, message(3), Fault::Message(Fate::Lose), None);
    let later = at(0, message(2), Fault::Message(Fate::Deliver { latency_ns: 7 * MS }), None);
    let case = with_items(calm(2), [lose, later, clog(10, Target::Node(n(1)), 25)]);
    assert_eq!(received::<Count>(&case), [(36_000, 1), (41_000, 4), (42_000, 2), (51_000, 5), (61_000, 6)]);
    let early = before.with_when(When::at(Time::from_nanos(10 * MS + 1)));
    assert_eq!(received::<Count>(&with_items(calm(2), [early]))[0], (11_000, 1));
}

#[test]
fn link_with_two_clogs_is_clogged_until_both_end() {
    let both = [clog(15, Target::Node(n(1)), 20), clog(25, Target::Node(n(2)), 30)];
    let expected = [(11_000, 1), (56_000, 2), (56_000, 3), (56_000, 4), (56_000, 5), (61_000, 6)];
    assert_eq!(received::<Count>(&with_items(calm(2), both)), expected);
}

#[test]
fn heal_ends_clogs_in_the_core_and_partitions_clogged_nodes_outside() {
    let for_ever = at(15 * MS, Target::Node(n(2)), Fault::Clog, None);
    let mut case = with_items(calm(3), [for_ever]);
    case.plan.heal.at_ns = ms(35);
    let healed = |core: &[NodeId]| {
        let mut case = case.clone();
        case.plan.heal.core = Some(core.to_vec());
        let mut world = sim::World::new(&rig::<Count>(), &case).expect("the case is valid").traced();
        while let Some(next) = world.earliest() {
            world.fire(next);
        }
        let records = world.take_records();
        let notes = records.iter().filter_map(|record| match &record.what {
            Event::Note { text: line } => Some((record.time.as_nanos() / 1_000, line.parse::<u64>().unwrap())),
            _ => None,
        });
        notes.collect::<Vec<_>>()
    };
    let all = [(11_000, 1), (36_000, 2), (36_000, 3), (41_000, 4), (51_000, 5), (61_000, 6)];
    assert_eq!(healed(&[n(1), n(2)]), all);
    assert_eq!(healed(&[n(1), n(3)]), all[..1], "an endless clog acts like a partition");
}

/// Returns a case with links that carry one byte, and so one number, each millisecond.
fn limited() -> Case {
    let mut case = calm(2);
    case.network.bandwidth_bytes_per_s = 1_000;
    case
}

#[test]
fn limited_link_carries_one_message_at_a_time() {
    assert_eq!(received::<Burst>(&limited()), [(12_000, 1), (13_000, 2), (14_000, 3), (22_000, 4)]);
    assert_eq!(fired::<Burst>(&limited(), FaultKind::Bandwidth), 2, "the first and the last message do not wait");
}

#[test]
fn message_is_dropped_if_the_queue_is_full() {
    let mut case = limited();
    case.network.queue_max_bytes = 1;
    assert_eq!(received::<Burst>(&case), [(12_000, 1), (13_000, 2), (22_000, 4)]);
    let counts = [FaultKind::Bandwidth, FaultKind::QueueOverflow, FaultKind::Loss];
    assert_eq!(counts.map(|kind| fired::<Burst>(&case, kind)), [1, 1, 0]);
}

#[test]
fn lost_message_uses_no_bandwidth_but_a_planned_delivery_does() {
    let lose = at(0, message(2), Fault::Message(Fate::Lose), None);
    assert_eq!(received::<Burst>(&with_items(limited(), [lose])), [(12_000, 1), (13_000, 3), (22_000, 4)]);
    let at_once = at(0, message(2), Fault::Message(Fate::Deliver { latency_ns: MS }), None);
    assert_eq!(
        received::<Burst>(&with_items(limited(), [at_once])),
        [(11_000, 2), (12_000, 1), (14_000, 3), (22_000, 4)]
    );
}

#[test]
fn limited_link_carries_messages_one_at_a_time_after_a_clog() {
    let case = with_items(limited(), [clog(5, Target::Node(n(1)), 10)]);
    assert_eq!(received::<Burst>(&case), [(17_000, 1), (18_000, 2), (19_000, 3), (22_000, 4)]);
    assert_eq!(fired::<Burst>(&case, FaultKind::Bandwidth), 0, "they waited for the clog, not for bandwidth");
}

#[test]
fn bandwidth_is_unlimited_after_the_heal() {
    let mut case = limited();
    case.plan.heal = sim::Heal { at_ns: ms(15), core: None };
    let system = rig::<Burst>();
    let mut world = sim::World::new(&system, &case).expect("the case is valid").traced();
    while let Some(next) = world.earliest() {
        world.fire(next);
    }
    let arrived = world.take_records().into_iter().filter_map(|record| match record.what {
        Event::Arrived { tag, .. } => Some((record.time.as_nanos() / 1_000, tag.0)),
        _ => None,
    });
    assert_eq!(arrived.collect::<Vec<_>>(), [(12_000, 1), (13_000, 2), (14_000, 3), (21_000, 4)]);
}

/// A recording of fates or events must not change a run with these faults.
#[test]
fn observation_does_not_change_network_faults() {
    let mut case = with_items(limited(), [clog(5, Target::Node(n(1)), 10)]);
    (case.network.corruption_ppm, case.network.queue_max_bytes) = (500_000, 1);
    let system = rig::<Burst>();
    let kept = system.run(&case, &mut RunOptions { fates: true, ..RunOptions::default() }).expect("the case is valid");
    assert_eq!(kept.digest, run(&system, &case).digest);
    assert_eq!(traced(&system, &case).0.digest, kept.digest);
}

fn expanded_without(seed: u64, without: &[FaultKind]) -> Case {
    rig::<Count>().spec.expand(Hex(seed), &Expansion { without: without.to_vec() })
}

#[test]
fn seeds_have_each_network_fault_unless_it_is_excluded() {
    let kinds = [FaultKind::Corruption, FaultKind::Clog, FaultKind::Bandwidth, FaultKind::QueueOverflow];
    let seeds = 0..300;
    for kind in kinds {
        let has = |without: &[FaultKind]| {
            seeds.clone().filter(|seed| expanded_without(*seed, without).fault_kinds().contains(&kind)).count()
        };
        let usual = if matches!(kind, FaultKind::Bandwidth | FaultKind::QueueOverflow) { 10..60 } else { 150..270 };
        assert!(usual.contains(&has(&[])), "{kind} in {} of 300 seeds", has(&[]));
        assert_eq!(has(&[kind]), 0, "{kind}");
    }
    let others = |seed| {
        let Case { network, plan, .. } = expanded_without(seed, &kinds);
        (network.loss_ppm, network.delay_ppm, plan.items.iter().map(|item| item.when.clone()).collect::<Vec<_>>())
    };
    let with = |seed| {
        let Case { network, plan, .. } = expanded_without(seed, &[]);
        let items = plan.items.iter().filter(|item| item.fault() != Some(Fault::Clog));
        (network.loss_ppm, network.delay_ppm, items.map(|item| item.when.clone()).collect::<Vec<_>>())
    };
    assert!(seeds.clone().all(|seed| others(seed) == with(seed)), "the exclusion changed another kind");
}
