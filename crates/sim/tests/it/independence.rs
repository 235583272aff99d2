//! Changes to a case have local effects. Events outside the causal future of a change stay the same. So do the fates of
//! all messages that are still sent.

use std::collections::BTreeMap;

use sim::{Action, Case, Domain, Event, Fate, Fault, FaultKind, FaultKinds, Hex, Item, NodeId, Record, Target, Time};

use crate::lively::{faulty, lively};
use crate::rig::{MS, at, traced};

const SEEDS: std::ops::Range<u64> = 0..24;

fn records(case: &Case) -> Vec<Record> {
    traced(&lively(), case).1
}

/// The address of a message: its link, its tag, and the number of earlier messages with this tag on the link.
type Address = (NodeId, NodeId, u64, u32);

/// The fate of a message: its latency, the gap to its duplicate, its faults, and whether the plan decided it.
type MessageFate = (Option<u64>, Option<u64>, FaultKinds, bool);

/// Returns the fate of each message. Skips messages dropped by a partition, because they have no fate. Messages held by
/// a clog get one afterwards.
fn fates(records: &[Record]) -> BTreeMap<Address, MessageFate> {
    let sent = records.iter().filter_map(|record| match &record.what {
        Event::Sent { to, tag, occurrence, latency_ns, again_after_ns, struck, is_planned, .. }
            if !struck.contains(FaultKind::Partition) =>
        {
            let address = (record.node.expect("a sender"), *to, tag.0, *occurrence);
            Some((address, (*latency_ns, *again_after_ns, struck.without(FaultKind::Clog), *is_planned)))
        }
        _ => None,
    });
    sent.collect()
}

/// Returns the earliest time at which each node can depend on a change that `node` saw at `time`.
///
/// Uses the messages of both runs. For example, the change may prevent a message. Then its receiver depends on the
/// change, but only the other run has the message.
fn future(runs: [&[Record]; 2], node: NodeId, time: Time) -> BTreeMap<NodeId, Time> {
    let mut records: Vec<&Record> = runs.into_iter().flatten().collect();
    records.sort_by_key(|record| record.time);
    let mut reached = BTreeMap::from([(node, time)]);
    for record in records {
        let Event::Sent { to, latency_ns: Some(latency_ns), .. } = &record.what else { continue };
        let sender = record.node.expect("a sender");
        if reached.get(&sender).is_some_and(|since| *since <= record.time) {
            let arrives = Time::from_nanos(record.time.as_nanos() + latency_ns);
            let since = reached.entry(*to).or_insert(arrives);
            *since = arrives.min(*since);
        }
    }
    reached
}

/// Returns the events outside a causal future, by node. Omits the fates of messages, because a planned fate is the
/// change itself.
fn outside(records: &[Record], future: &BTreeMap<NodeId, Time>) -> BTreeMap<NodeId, Vec<String>> {
    let mut lines: BTreeMap<NodeId, Vec<String>> = BTreeMap::new();
    for record in records {
        let Some(node) = record.node else { continue };
        if future.get(&node).is_none_or(|since| record.time < *since) {
            let what = match &record.what {
                Event::Sent { to, message, .. } => format!("-> {to} {message}"),
                what => what.to_string(),
            };
            lines.entry(node).or_default().push(format!("{:?} {what}", record.time));
        }
    }
    lines
}

/// Runs a case with and without a change that `node` sees at `time`, and compares both runs. Returns the number of
/// events outside the causal future, and the number of messages in both runs.
fn compare(with: &Case, without: &Case, node: NodeId, time: Time) -> (usize, usize) {
    let (with, without) = (records(with), records(without));
    let future = future([&with, &without], node, time);
    let (one, other) = (outside(&with, &future), outside(&without, &future));
    for (node, lines) in &one {
        let differs = lines.iter().zip(&other[node]).find(|(with, without)| with != without);
        assert_eq!(differs, None, "{node}, which the change reaches at {:?}", future.get(node));
        assert_eq!(lines.len(), other[node].len(), "{node}");
    }
    let (one_sent, other_sent) = (fates(&with), fates(&without));
    let both = one_sent.iter().filter(|(address, fate)| {
        let kept = other_sent.get(address);
        assert!(kept.is_none_or(|kept| kept == *fate || planned(kept) || planned(fate)), "{address:?}");
        kept.is_some()
    });
    (one.values().map(Vec::len).sum(), both.count())
}

fn planned((.., is_planned): &MessageFate) -> bool {
    *is_planned
}

/// Returns the first message after this time that arrives at another node, with its receiver and the time of its
/// arrival.
fn one_that_arrives(records: &[Record], after: Time) -> (Target, NodeId, Time) {
    let mut sent = records.iter().filter(|record| record.time > after);
    let found = sent.find_map(|record| match &record.what {
        Event::Sent { to, tag, occurrence, latency_ns: Some(latency_ns), .. } if Some(*to) != record.node => {
            let from = record.node.expect("a sender");
            let target = Target::Message { from, to: *to, tag: *tag, occurrence: *occurrence };
            Some((target, *to, Time::from_nanos(record.time.as_nanos() + latency_ns)))
        }
        _ => None,
    });
    found.expect("messages are sent all the time")
}

#[test]
fn lost_message_changes_only_its_causal_future() {
    let (mut outside, mut inside) = (0, 0);
    for seed in SEEDS {
        let without = faulty(seed);
        let (target, to, arrives) = one_that_arrives(&records(&without), Time::from_nanos(100 * MS));
        let mut with = without.clone();
        let id = with.plan.items.len() as u32 + 1;
        with.plan.items.push(at(0, target, Fault::Message(Fate::Lose), None).with_id(id));
        assert_ne!(records(&with).last(), records(&without).last(), "the lost message changed nothing");
        let same = compare(&with, &without, to, arrives);
        outside += same.0;
        inside += same.1;
    }
    assert!(outside > 10_000 && inside > 5_000, "{outside} records, {inside} messages");
}

#[test]
fn crash_changes_only_its_causal_future() {
    let mut compared = 0;
    for seed in SEEDS {
        let mut with = faulty(seed);
        let node = with.nodes[0];
        let others = |item: &Item| !matches!(&item.target, Target::Node(id) if *id == node);
        with.plan.items.retain(others);
        let without = with.clone();
        with.plan.items.push(at(100 * MS, Target::Node(node), Fault::Crash, Some(20 * MS)).with_id(999));
        compared += compare(&with, &without, node, Time::from_nanos(100 * MS)).0;
    }
    assert!(compared > 5_000, "{compared} records");
}

/// Returns the number of messages in both runs without this fault, and how many of them have different fates.
fn moved(with: &Case, without: &Case, fault: FaultKind) -> (usize, usize) {
    let (with, without) = (fates(&records(with)), fates(&records(without)));
    let both = with.iter().filter_map(|(address, fate)| without.get(address).map(|other| (fate, other)));
    let untouched: Vec<_> =
        both.filter(|(with, without)| !with.2.contains(fault) && !without.2.contains(fault)).collect();
    (untouched.len(), untouched.iter().filter(|(with, without)| with != without).count())
}

#[test]
fn disabled_fault_kind_keeps_the_fates_of_other_messages() {
    type Switch = fn(&mut Case);
    let faults: [(FaultKind, Switch); 5] = [
        (FaultKind::Loss, |case| case.network.loss_ppm = 0),
        (FaultKind::Delay, |case| case.network.delay_ppm = 0),
        (FaultKind::Duplication, |case| case.network.duplication_ppm = 0),
        (FaultKind::Reordering, |case| case.network.reordering_ppm = 0),
        (FaultKind::Corruption, |case| case.network.corruption_ppm = 0),
    ];
    for (fault, switch_off) in faults {
        let mut compared = 0;
        for seed in SEEDS {
            let with = faulty(seed);
            let mut without = with.clone();
            switch_off(&mut without);
            assert!(fates(&records(&with)).values().any(|fate| fate.2.contains(fault)), "{fault}");
            assert!(!fates(&records(&without)).values().any(|fate| fate.2.contains(fault)), "{fault}");
            let (untouched, moved) = moved(&with, &without, fault);
            assert_eq!(moved, 0, "{fault}, seed {seed}");
            compared += untouched;
        }
        assert!(compared > 1_000, "{fault}: {compared} messages");
    }
}

#[test]
fn salt_changes_only_its_own_domain() {
    let salted = |seed, domain| {
        let mut case = faulty(seed);
        case.salts.insert(domain, Hex(7));
        case
    };
    for seed in SEEDS {
        let (_, by_loss) = moved(&faulty(seed), &salted(seed, Domain::Loss), FaultKind::Loss);
        assert_eq!(by_loss, 0, "seed {seed}");
        let (untouched, by_latency) = moved(&faulty(seed), &salted(seed, Domain::Latency), FaultKind::Loss);
        assert!(by_latency * 10 > untouched * 9, "{by_latency} of {untouched} have another latency, seed {seed}");
    }
}

/// A reseed is a salt with a start time.
#[test]
fn reseed_changes_only_later_decisions_of_its_own_domain() {
    let reseeded = |seed, domain| {
        let mut case = faulty(seed);
        let id = case.plan.items.len() as u32 + 1;
        case.plan.items.push(
            Item::at(Time::from_nanos(100 * MS), Action::Reseed { domain, salt: Hex(7) }, Target::All).with_id(id),
        );
        case
    };
    for seed in SEEDS {
        let early = |case: &Case| {
            let records = records(case);
            let lines = records.iter().take_while(|record| record.time < Time::from_nanos(100 * MS));
            lines.map(|record| (record.event, record.what.clone())).collect::<Vec<_>>()
        };
        assert_eq!(early(&faulty(seed)), early(&reseeded(seed, Domain::Latency)), "seed {seed}");
        let (_, by_loss) = moved(&faulty(seed), &reseeded(seed, Domain::Loss), FaultKind::Loss);
        assert_eq!(by_loss, 0, "seed {seed}");
        let (untouched, by_latency) = moved(&faulty(seed), &reseeded(seed, Domain::Latency), FaultKind::Loss);
        assert!(by_latency > 0 && by_latency < untouched, "{by_latency} of {untouched}, seed {seed}");
    }
}
