//! The expansion of seeds: sequences of faults, and ranges of latencies.

use sim::{Case, Channel, DurableMajority, Family, Fault, FaultKind, Io, Item, ItemOutcome, Refusal, Target};

use crate::rig::{Actor, MS, Numbers, Refit, at, calm, expanded, n, rig, run, with_items};

/// Does nothing. These tests only inspect cases.
struct Idle;

impl Actor for Idle {
    fn boot(_: &mut Io<'_, Numbers>) -> Result<Idle, Refusal> {
        Ok(Idle)
    }
}

/// Returns the start and end of each clog, if the case clogs several nodes at overlapping times.
fn swizzle(case: &Case) -> Option<Vec<(u64, u64)>> {
    let clogs = case.plan.items.iter().rev().skip_while(|item| is_blackout(case, item)).map_while(|item| {
        match (item.time(), item.fault()?, &item.target) {
            (Some(at_ns), Fault::Clog, Target::Node(_)) => Some((at_ns.as_nanos(), item.lasts_ns?)),
            _ => None,
        }
    });
    let mut clogs: Vec<(u64, u64)> = clogs.map(|(at, lasts)| (at, at + lasts)).collect();
    // Takes overlapping clogs back to front, and stops at the ordinary ones before them.
    let rising = clogs.windows(2).take_while(|pair| pair[1].0 < pair[0].0 && pair[0].0 < pair[1].1).count();
    clogs.truncate(rising + 1);
    (clogs.len() > 2).then_some(clogs)
}

#[test]
fn some_seeds_clog_nodes_in_turn_and_unclog_them_in_another_order() {
    let mut in_another_order = 0;
    for seed in 0..300 {
        let Some(clogs) = swizzle(&expanded(&rig::<Idle>(), seed)) else { continue };
        in_another_order += u32::from(clogs.windows(2).any(|pair| pair[1].1 > pair[0].1));
    }
    assert!(in_another_order > 10, "{in_another_order} of 300 seeds");
}

#[test]
fn some_seeds_crash_one_node_repeatedly() {
    let (mut loops, mut at_once) = (0, 0);
    for seed in 0..300 {
        let case = expanded(&rig::<Idle>(), seed);
        let row = case.plan.items.iter().filter(|item| (10_001..10_101).contains(&item.id));
        let row: Vec<(u64, u64, &Target)> = row
            .map(|item| match (item.time(), item.lasts_ns) {
                (Some(at_ns), Some(lasts)) => (at_ns.as_nanos(), at_ns.as_nanos() + lasts, &item.target),
                other => panic!("{other:?} is not part of a crash loop"),
            })
            .collect();
        loops += u32::from(!row.is_empty());
        let up: Vec<u64> = row.windows(2).map(|pair| pair[1].0.strict_sub(pair[0].1)).collect();
        assert!(
            row.windows(2).all(|pair| pair[0].2 == pair[1].2),
            "a crash loop hits one node, each time after its restart"
        );
        at_once += u32::from(up.iter().any(|nanos| *nanos < MS));
    }
    assert!((20..100).contains(&loops), "{loops} of 300 seeds");
    assert!(at_once > 10, "{at_once} of 300 seeds crash a node before it is up for a millisecond");
}

#[test]
fn latency_range_of_a_seed_is_part_of_the_scenarios_range() {
    let rig = rig::<Idle>();
    let (start, end) = (rig.spec.latency.start().as_nanos() as u64, rig.spec.latency.end().as_nanos() as u64);
    let ranges: Vec<(u64, u64)> = (0..300)
        .map(|seed| expanded(&rig, seed).network)
        .map(|network| (network.latency_min_ns, network.latency_max_ns))
        .collect();
    assert!(ranges.iter().all(|(min, max)| start <= *min && min <= max && *max <= end));
    let few = |is: fn(&(u64, u64), u64, u64) -> bool| ranges.iter().filter(|range| is(range, start, end)).count();
    assert!(few(|(min, _), start, _| *min == start) > 100, "some ranges start at the minimum");
    assert!(few(|(min, max), start, end| max - min < (end - start) / 10) > 20, "some ranges are narrow");
}

#[test]
fn some_seeds_reset_sessions_within_milliseconds() {
    let mut rig = rig::<Idle>();
    rig.spec.channels = &[Channel::Stream];
    let mut frequent = 0;
    for seed in 0..300 {
        let resets =
            expanded(&rig, seed).plan.items.into_iter().filter_map(|item| match (item.fault()?, item.time()) {
                (Fault::SessionReset, Some(at_ns)) => Some(at_ns.as_nanos()),
                _ => None,
            });
        let mut resets: Vec<u64> = resets.collect();
        resets.sort_unstable();
        frequent += u32::from(resets.windows(4).any(|row| row[3] - row[0] < 60 * MS));
    }
    assert!((20..150).contains(&frequent), "{frequent} of 300 seeds");
}

fn is_blackout(case: &Case, item: &Item) -> bool {
    item.fault() == Some(Fault::Crash) && item.target == Target::Nodes(case.nodes.clone())
}

#[test]
fn some_seeds_crash_all_nodes_at_once_unless_crashes_or_power_losses_are_excluded() {
    let count = |without: FaultKind| {
        let mut rig = rig::<Idle>();
        rig.spec.faults = rig.spec.faults.without(without);
        let has_one = |case: &Case| case.plan.items.iter().any(|item| is_blackout(case, item));
        (0..300).map(|seed| expanded(&rig, seed)).filter(has_one).count()
    };
    assert!((30..80).contains(&count(FaultKind::Wipe)), "{} of 300 seeds", count(FaultKind::Wipe));
    assert_eq!([FaultKind::Crash, FaultKind::PowerLoss].map(count), [0, 0]);
}

#[test]
fn only_a_durable_majority_allows_the_crash_of_all_nodes_and_not_that_of_most() {
    let crash = |nodes: &[u16]| {
        let target = Target::Nodes(nodes.iter().copied().map(n).collect());
        with_items(calm(3), [at(MS, target, Fault::Crash, Some(MS))])
    };
    let fires = |items: Vec<ItemOutcome>| matches!(items[0], ItemOutcome::Fired(_));
    let durable = rig::<Idle>().survival(DurableMajority);
    assert!(fires(run(&durable, &crash(&[1, 2, 3])).items));
    assert!(!fires(run(&durable, &crash(&[1, 2])).items));
    assert!(!fires(run(&rig::<Idle>(), &crash(&[1, 2, 3])).items));
}

#[test]
fn a_single_node_gets_mostly_faults_of_its_process_and_its_disk() {
    let local_percent = |nodes| {
        let mut rig = rig::<Idle>();
        rig.spec.nodes = nodes..=nodes;
        let items = (0..300).flat_map(|seed| expanded(&rig, seed).plan.items);
        let families: Vec<Family> = items.filter_map(|item| item.kind()).map(FaultKind::family).collect();
        families.iter().filter(|family| matches!(family, Family::Process | Family::Disk)).count() * 100 / families.len()
    };
    assert!((80..95).contains(&local_percent(1)), "{} %", local_percent(1));
    assert!(local_percent(3) < 60, "{} %", local_percent(3));
}

/// Returns the share of the safety phase in which any planned fault lasts, in percent.
fn troubled_percent(case: &Case) -> u64 {
    let heal_ns = case.plan.heal.at_ns.as_nanos();
    let lasts_at = |time_ns: u64, item: &Item| match (item.time(), item.lasts_ns) {
        (Some(at_ns), Some(lasts_ns)) => (at_ns.as_nanos()..at_ns.as_nanos() + lasts_ns).contains(&time_ns),
        _ => false,
    };
    let is_troubled = |step: &u64| case.plan.items.iter().any(|item| lasts_at(heal_ns * step / 1_000, item));
    (0..1_000).filter(is_troubled).count() as u64 / 10
}

#[test]
fn bursts_keep_all_faults_and_leave_most_seeds_calm_for_half_of_the_time() {
    let (plain, mut bursting) = (rig::<Idle>(), rig::<Idle>());
    bursting.spec.faults = bursting.spec.faults.with_bursts(true);
    let mut unchanged = 0;
    for seed in 0..200 {
        let (plain, gathered) = (expanded(&plain, seed), expanded(&bursting, seed));
        let faults = |case: &Case| case.plan.items.iter().map(|it| (it.fault(), it.target.clone())).collect::<Vec<_>>();
        assert_eq!(faults(&plain), faults(&gathered));
        unchanged += u32::from(plain == gathered);
        assert!(plain == gathered || troubled_percent(&gathered) < 50, "seed {seed}");
    }
    assert!((20..60).contains(&unchanged), "{unchanged} of 200 seeds");
}
