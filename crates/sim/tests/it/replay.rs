//! The same case always gives the same run, with or without an observer.

use std::sync::atomic::{AtomicU64, Ordering};

use sim::{Case, Digest, Domain, Expansion, Fault, FaultKind, Hex, Outcome, RunOptions, Target, World};

use crate::lively::{faulty, lively};
use crate::rig::{MS, at, n, run, traced};

const SEEDS: std::ops::Range<u64> = 0..20;

/// Returns the whole outcome as text, for comparisons.
fn all_of(outcome: &Outcome) -> String {
    format!("{outcome:?}")
}

#[test]
fn same_case_has_the_same_outcome() {
    for seed in SEEDS {
        let case = faulty(seed);
        let (first, second) = (run(&lively(), &case), run(&lively(), &case));
        assert_eq!(all_of(&first), all_of(&second), "seed {seed}");
        assert!(first.events > 100, "a run of {} events shows nothing", first.events);
    }
}

#[test]
fn another_seed_or_salt_has_another_digest() {
    let digest = |case: &Case| run(&lively(), case).digest;
    let mut seen: Vec<Digest> = SEEDS.map(|seed| digest(&faulty(seed))).collect();
    for domain in [Domain::Loss, Domain::Latency, Domain::Delay, Domain::Duplication, Domain::Disk, Domain::Draw] {
        let mut case = faulty(0);
        case.salts.insert(domain, Hex(1));
        seen.push(digest(&case));
    }
    let count = seen.len();
    seen.sort_unstable_by_key(|digest| digest.as_u64());
    seen.dedup();
    assert_eq!(seen.len(), count);
}

#[test]
fn observing_a_run_does_not_change_it() {
    for seed in SEEDS {
        let case = faulty(seed);
        let quiet = run(&lively(), &case);
        let (loud, records) = traced(&lively(), &case);
        assert_eq!(all_of(&quiet), all_of(&loud), "seed {seed}");
        assert_eq!(records.last().map(|record| record.event), Some(quiet.events));
        let pulse = AtomicU64::new(0);
        let mut options = RunOptions { pulse: Some(&pulse), ..RunOptions::default() };
        let counted = lively().run(&case, &mut options).expect("the case is valid");
        assert_eq!((counted.digest, pulse.load(Ordering::Relaxed)), (quiet.digest, quiet.events));
    }
}

fn run_on(world: &mut World<impl sim::Types>, events: u64) {
    let until = world.events() + events;
    while world.events() < until {
        let pending = world.earliest().expect("nodes wake for ever");
        world.fire(pending);
    }
}

#[test]
fn cloned_world_continues_like_the_original() {
    let system = lively();
    for seed in SEEDS {
        let case = faulty(seed);
        let mut world = World::new(&system, &case).expect("the case is valid");
        let total = run(&system, &case).events;
        run_on(&mut world, total / 2);
        let mut branch = world.clone();
        run_on(&mut branch, total - total / 2);
        run_on(&mut world, total - total / 2);
        assert_eq!(branch.digest(), world.digest(), "seed {seed}");
        assert_eq!(world.digest(), run(&system, &case).digest, "the driver does not change the digest");
    }
}

/// The digest covers the result of each item, even if the item strikes no node.
#[test]
fn withheld_item_changes_the_digest() {
    let mut case = faulty(3);
    case.plan.items = vec![at(5 * MS, Target::Node(n(1)), Fault::Crash, None).with_id(1)];
    let once = run(&lively(), &case).digest;
    case.plan.items.push(at(6 * MS, Target::Node(n(1)), Fault::Crash, None).with_id(2));
    assert_ne!(run(&lively(), &case).digest, once);
}

#[test]
fn expansion_without_a_fault_kind_keeps_the_others() {
    for seed in SEEDS {
        let with = lively().spec.expand(Hex(seed), &Expansion::default());
        let without = lively().spec.expand(Hex(seed), &Expansion { without: vec![FaultKind::Loss, FaultKind::Crash] });
        assert_eq!(without.network.loss_ppm, 0);
        let network = sim::Network { loss_ppm: with.network.loss_ppm, ..without.network };
        assert_eq!(network, with.network, "seed {seed}");
        let kept = |case: &Case| {
            let items = case.plan.items.iter().filter(|item| item.fault() != Some(Fault::Crash));
            items.map(|item| item.clone().with_id(0)).collect::<Vec<_>>()
        };
        assert_eq!(without.plan.items.len(), kept(&without).len());
        assert_eq!(kept(&without), kept(&with), "seed {seed}");
        assert_eq!((without.nodes, without.knobs), (with.nodes, with.knobs), "seed {seed}");
    }
}
