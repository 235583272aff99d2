//! The plans of hosted programs.

use std::collections::BTreeSet;
use std::time::Duration;

use sim::{Case, Expansion, Fault, FaultKind, Faults, Hex, Item, PlanStyle, Plans, Spec, Target};

const SECOND_NS: u64 = 1_000_000_000;

fn spec(plans: Plans) -> Spec {
    Spec { faults: Faults::swarm().with_plans(plans), ..Spec::new("styles") }
}

fn long() -> Plans {
    Plans::weighted([(PlanStyle::Long, 1)])
}

fn cases(spec: &Spec) -> Vec<Case> {
    (0..300).map(|seed| spec.expand(Hex(seed), &Expansion::default())).collect()
}

fn items(plans: Plans) -> Vec<Item> {
    cases(&spec(plans)).into_iter().flat_map(|case| case.plan.items).collect()
}

#[test]
fn classic_and_cold_seeds_have_the_plans_of_a_state_machine() {
    let plain = cases(&Spec::new("styles"));
    let classic = Plans::classic().with_warm_up(Duration::from_secs(1)).with_open_end(true).with_client_pauses(true);
    assert_eq!(cases(&spec(classic)), plain);
    let mut cold = cases(&spec(Plans::weighted([(PlanStyle::Cold, 1)]).with_warm_up(Duration::from_secs(1))));
    // Only hosted programs have vanishing clients, graceful stops, resets and holds.
    cold.iter_mut().for_each(|case| case.plan.items.retain(|item| !matches!(item.id, 3_201..=3_212 | 11_821..=11_840)));
    assert!(cold.iter().zip(&plain).all(|(cold, plain)| cold.plan == plain.plan && cold.warm_up().is_none()));
}

#[test]
fn styles_follow_their_weights_and_each_storm_has_crashes() {
    let mut storms = cases(&spec(Plans::weighted([(PlanStyle::Long, 2), (PlanStyle::Storm, 1)])));
    storms.retain(|case| case.settings.style != Some(PlanStyle::Long));
    assert!((75..125).contains(&storms.len()), "{}", storms.len());
    assert!(storms.iter().all(|case| case.fault_kinds().contains(&FaultKind::Crash)));
}

#[test]
fn long_faults_are_few_and_most_leave_time_to_recover() {
    let (mut overlapping, mut close, mut apart) = (0, 0, 0);
    for case in cases(&spec(long().with_open_end(true).longest_timeout(Duration::from_secs(10)))) {
        let mut periods: Vec<_> = case.plan.outages().collect();
        periods.dedup_by_key(|period| period.end);
        assert!((1..=6).contains(&periods.len()), "{:?}", case.plan);
        for [first, second] in periods.array_windows() {
            match (second.start - first.end).as_millis() {
                0 => overlapping += 1,
                1..10_000 => close += 1,
                _ => apart += 1,
            }
        }
    }
    assert!(overlapping > 100 && close > 100 && apart > overlapping + close, "{overlapping} {close} {apart}");
}

#[test]
fn long_faults_last_up_to_a_minute_or_else_beyond_the_named_timeout() {
    let lengths = |plans: Plans, is_aimed: bool| {
        let is_chosen = |item: &Item| item.fault() == Some(Fault::Crash) && item.when.trigger.is_some() == is_aimed;
        let all = items(plans.with_open_end(true)).into_iter().filter(is_chosen).filter_map(|item| item.lasts_ns);
        Vec::from_iter(BTreeSet::from_iter(all))
    };
    for is_aimed in [false, true] {
        let guessed = lengths(long(), is_aimed);
        assert!(guessed[0] < SECOND_NS && (30..60).contains(&(guessed[guessed.len() - 1] / SECOND_NS)), "{guessed:?}");
        let named = lengths(long().longest_timeout(Duration::from_secs(100)), is_aimed);
        assert!(named[named.len() / 2] > 100 * SECOND_NS, "{named:?}");
    }
}

#[test]
fn any_fixed_duration_stays_and_gets_a_fault() {
    for duration in [1, 1_000, SECOND_NS, 86_400 * SECOND_NS].map(Duration::from_nanos) {
        for case in cases(&Spec { safety: duration..=duration, nodes: 1..=9, clients: 0..=2, ..spec(long()) }) {
            assert_eq!(case.plan.heal.at_ns.as_duration(), duration);
            assert!(case.plan.outages().next().is_some(), "{:?}", case.plan);
        }
    }
}

#[test]
fn long_plans_have_each_kind_and_a_disabled_one_changes_no_other_item() {
    let faults = FaultKind::ALL.into_iter().fold(Faults::none(), Faults::with).with_plans(long());
    let spec = Spec { faults, ..Spec::new("styles") };
    let seen: BTreeSet<FaultKind> = cases(&spec).iter().flat_map(Case::fault_kinds).collect();
    assert_eq!(Vec::from_iter(seen), spec.fault_kinds(&Expansion::default()));
    for mut case in cases(&spec) {
        case.plan.items.retain(|item| item.fault() != Some(Fault::Crash));
        assert_eq!(spec.expand(case.seed, &Expansion { without: vec![FaultKind::Crash] }).plan, case.plan);
    }
}

#[test]
fn clients_are_on_either_side_of_a_partition_and_suffer_only_pauses() {
    let struck = |plans| {
        let of_clients = items(plans).into_iter().filter(|it| matches!(it.target, Target::Node(id) if id.is_client()));
        of_clients.filter_map(|item| item.kind()).collect::<BTreeSet<_>>()
    };
    assert_eq!((struck(long()), struck(long().with_client_pauses(true))), ([].into(), [FaultKind::Pause].into()));
    let has_client = |item: Item| match (item.fault()?, item.target) {
        (Fault::Partition, Target::Nodes(side)) => Some(side.iter().any(|id| id.is_client())),
        _ => None,
    };
    assert_eq!(items(long()).into_iter().filter_map(has_client).collect::<BTreeSet<_>>().len(), 2);
}

#[test]
fn some_runs_have_a_fault_before_a_short_script_ends() {
    let is_early = |case: &&Case| case.plan.outages().any(|period| period.start.as_nanos() < SECOND_NS / 4);
    assert!((30..100).contains(&cases(&spec(long().with_open_end(true))).iter().filter(is_early).count()));
}

#[test]
fn the_nodes_take_turns() {
    let faults = Faults::none().with(FaultKind::DiskStall).with_plans(long().with_open_end(true));
    for case in cases(&Spec { faults, nodes: 4..=4, ..Spec::new("styles") }) {
        assert_eq!(case.plan.items.iter().map(|item| &item.target).collect::<BTreeSet<_>>().len(), 4);
    }
}

#[test]
fn no_seed_exceeds_the_limit_of_restarts() {
    let restarts = |item: &Item| match (item.fault(), &item.target) {
        (Some(Fault::Crash | Fault::PowerLoss), Target::Nodes(ids)) => ids.len(),
        (Some(Fault::Crash | Fault::Stop), _) => 1,
        _ => 0,
    };
    for most in [0, 4] {
        let cases = cases(&spec(Plans::default().max_restarts(most)));
        assert_eq!(cases.iter().map(|case| case.plan.items.iter().map(restarts).sum()).max(), Some(most as usize));
    }
}
