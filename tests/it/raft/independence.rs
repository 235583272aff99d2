//! The effects of removing one plan item. Nothing changes outside of its causal future. Inside, each message that is
//! still sent with the same tag and occurrence has the same fate.

use std::collections::{BTreeMap, BTreeSet};

use sim::{
    Case, DiskEvent, Event, Expansion, FaultKind, FaultKinds, Hex, Item, NodeId, Outcome, PlanEvent, ProcessEvent,
    Record, RunOptions, Time, mix,
};

use crate::registered;

/// The identity of a message: its link, its tag, and the number of earlier messages with this tag on the link.
type Address = (NodeId, NodeId, u64, u32);

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
enum Weather {
    Stormy,
    Calm,
}

/// The fate of a message: its latency, its duplicate and its faults.
#[derive(PartialEq, Eq, Debug)]
struct Passage {
    weather: Weather,
    latency_ns: Option<u64>,
    again_after_ns: Option<u64>,
    struck: FaultKinds,
}

impl Passage {
    /// Whether a plan item affects its arrival.
    fn is_cut(&self) -> bool {
        self.struck.contains(FaultKind::Partition) || self.struck.contains(FaultKind::Clog)
    }
}

struct Run {
    outcome: Outcome,
    records: Vec<Record>,
    passages: BTreeMap<Address, Passage>,
    /// The effects of faults on processes, clocks and disks, with their times.
    lives: BTreeSet<(Time, NodeId, String)>,
}

fn run(case: &Case) -> Run {
    let mut records = Vec::new();
    let mut keep = |record: &Record| records.push(record.clone());
    let options = &mut RunOptions { trace: Some(&mut keep), ..RunOptions::default() };
    let outcome = registered("raft").run(case, options).expect("an expanded case fits");
    let passages = records.iter().filter_map(|record| {
        let Event::Sent { latency_ns, again_after_ns, struck, .. } = &record.what else { return None };
        let (latency_ns, again_after_ns) = (*latency_ns, *again_after_ns);
        // The network has no faults after the heal. So the same message can have another fate if one run sends it
        // later.
        let weather = if record.time < case.plan.heal.at_ns { Weather::Stormy } else { Weather::Calm };
        Some((address(record)?, Passage { weather, latency_ns, again_after_ns, struck: *struck }))
    });
    let lives = records.iter().filter_map(|record| match record.what {
        Event::Process(ProcessEvent::Booted { incarnation: 1 } | ProcessEvent::Supervised { .. }) => None,
        Event::Process(_) | Event::Clock(_) | Event::Disk(DiskEvent::Rotted { .. } | DiskEvent::Misread { .. }) => {
            Some((record.time, record.node?, record.what.to_string()))
        }
        Event::Plan(PlanEvent::Struck { ref item, withheld: None, .. }) => match item.kind()? {
            FaultKind::Slow | FaultKind::DiskStall | FaultKind::IoError | FaultKind::NoSpace => {
                Some((record.time, record.node?, record.what.to_string()))
            }
            _ => None,
        },
        _ => None,
    });
    let (passages, lives) = (passages.collect(), lives.collect());
    Run { outcome, records, passages, lives }
}

fn address(record: &Record) -> Option<Address> {
    let Event::Sent { to, tag, occurrence, .. } = &record.what else { return None };
    Some((record.node?, *to, tag.0, *occurrence))
}

/// Returns the earliest time at which the change could affect each process.
///
/// The change first affects a process if a fault strikes it in only one run, or if only one run cuts off a message to
/// it. From there it spreads with the messages of both runs. A message of one run can change the behaviour of its
/// receiver, and then the messages of this receiver differ in both runs.
fn future(runs: [&Run; 2]) -> BTreeMap<NodeId, Time> {
    let mut reached: BTreeMap<NodeId, Time> = BTreeMap::new();
    let mut reach = |node: NodeId, time: Time| {
        let since = reached.entry(node).or_insert(time);
        *since = time.min(*since);
        reached.clone()
    };
    let mut known = BTreeMap::new();
    for (time, node, _) in runs[0].lives.symmetric_difference(&runs[1].lives) {
        known = reach(*node, *time);
    }
    let mut records: Vec<(&Record, &Run)> = Vec::new();
    for (one, other) in [(runs[0], runs[1]), (runs[1], runs[0])] {
        records.extend(one.records.iter().map(|record| (record, other)));
    }
    records.sort_by_key(|(record, _)| record.time);
    for (record, other) in records {
        let Event::Sent { to, latency_ns: Some(latency_ns), .. } = &record.what else { continue };
        let address = address(record).expect("the record is a sent message");
        let spreads = known.get(&address.0).is_some_and(|since| *since <= record.time);
        if spreads || other.passages.get(&address).is_some_and(Passage::is_cut) {
            known = reach(*to, Time::from_nanos(record.time.as_nanos() + latency_ns));
        }
    }
    known
}

/// Returns the events outside of a causal future until `end` for each process, without plan events and without the
/// fates of messages.
fn outside(run: &Run, future: &BTreeMap<NodeId, Time>, end: Time) -> BTreeMap<NodeId, Vec<String>> {
    let mut lines: BTreeMap<NodeId, Vec<String>> = BTreeMap::new();
    for record in run.records.iter().filter(|record| record.time < end) {
        let Some(node) = record.node.filter(|node| future.get(node).is_none_or(|since| record.time < *since)) else {
            continue;
        };
        let what = match &record.what {
            Event::Plan(_) => continue,
            Event::Sent { to, message, .. } => format!("-> {to} {message}"),
            what => what.to_string(),
        };
        lines.entry(node).or_default().push(format!("{:?} {what}", record.time));
    }
    lines
}

struct Compared {
    /// The number of equal lines outside of the causal future.
    outside: usize,
    /// The number of messages inside of it with the same fate in both runs.
    inside: usize,
}

fn compare(with: &Run, without: &Run) -> Compared {
    let future = future([with, without]);
    let end = with.outcome.time.min(without.outcome.time);
    let (one, other) = (outside(with, &future, end), outside(without, &future, end));
    for (node, lines) in &one {
        let differs = lines.iter().zip(&other[node]).find(|(with, without)| with != without);
        assert_eq!(differs, None, "{node} differs, but the change affects it only from {:?}", future.get(node));
        assert_eq!(lines.len(), other[node].len(), "{node}");
    }
    let mut inside = 0;
    for (address, passage) in &with.passages {
        let Some(other) = without.passages.get(address) else { continue };
        if !passage.is_cut() && !other.is_cut() && passage.weather == other.weather {
            assert_eq!(passage, other, "{address:?}");
            inside += usize::from(future.contains_key(&address.0));
        }
    }
    Compared { outside: one.values().map(Vec::len).sum(), inside }
}

/// Returns the case of a seed with all message faults. It has few operations, so the numbers of tags are exact. It also
/// names the healed core, so both runs heal the same nodes.
fn case(seed: u64) -> Case {
    let mut case = registered("raft").spec().expand(Hex(mix(5, seed)), &Expansion::default());
    case.network.loss_ppm = 50_000;
    case.network.delay_ppm = 20_000;
    case.network.duplication_ppm = 20_000;
    case.network.reordering_ppm = 50_000;
    case.network.corruption_ppm = 20_000;
    // On a slow link, each message would depend on the messages before it.
    (case.network.bandwidth_bytes_per_s, case.network.queue_max_bytes) = (0, 0);
    case.workload.clients.iter_mut().for_each(|load| load.operations = 25);
    let outcome = registered("raft").run(&case, &mut RunOptions::default()).expect("an expanded case fits");
    case.plan.heal.core = outcome.core;
    case
}

#[test]
fn removing_a_plan_item_changes_only_its_causal_future() {
    let (mut outside, mut inside, mut items) = (0, 0, 0);
    for seed in 0..40 {
        let case = case(seed);
        let with = run(&case);
        let struck = |(item, outcome): (&Item, &sim::ItemOutcome)| {
            matches!(outcome, sim::ItemOutcome::Fired(_)).then_some(item.id)
        };
        let fired: Vec<u32> = case.plan.items.iter().zip(&with.outcome.items).filter_map(struck).collect();
        // Much happens before the last item, and much after the middle one.
        for id in [fired.last(), fired.get(fired.len() / 2)].into_iter().flatten() {
            let mut fewer = case.clone();
            fewer.plan.items.retain(|item| item.id != *id);
            let compared = compare(&with, &run(&fewer));
            outside += compared.outside;
            inside += compared.inside;
            items += 1;
        }
    }
    assert!(items > 30 && outside > 10_000 && inside > 10_000, "{items} items, {outside} lines, {inside} messages");
    println!("{items} items: {outside} equal lines outside, {inside} equal messages inside");
}
