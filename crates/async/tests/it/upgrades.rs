//! Groups with versions.

use std::collections::{BTreeMap, BTreeSet};
use std::io::Write;
use std::{fs, thread};

use sim::{Case, Expansion, FaultKind, Faults, Hex, NodeId, Record, RunOptions};
use squall_async::{AllReturn, Group, ProgramContext, Rollback, Scenario, Version, cluster};

use crate::run;

/// Each version notes its name on the disk, and prints all names there.
fn noting(name: &'static str) -> Version {
    Version::blocking(name, move |node: ProgramContext| {
        assert_eq!(node.version(), Some(name));
        write!(fs::File::options().create(true).append(true).open("/notes").unwrap(), "{name}").unwrap();
        println!("{}", fs::read_to_string("/notes").unwrap());
        std::iter::repeat_with(thread::park).for_each(drop);
    })
}

fn three_versions(name: &str, rollback: Rollback, faults: Faults) -> Scenario {
    let db = Group::with_versions("db", 3..=3, ["0", "1", "2"].map(noting)).rollback(rollback).survival(AllReturn);
    let proxy = Group::blocking("proxy", 1..=1, |node| {
        assert_eq!(node.version(), None);
        std::iter::repeat_with(thread::park).for_each(drop);
    });
    cluster(name, [db, proxy]).scenario(|builder| builder.faults(faults)).build()
}

/// Returns the versions of the cluster after each change.
fn states(scenario: &Scenario, case: &Case) -> Vec<Vec<u8>> {
    let (mut versions, mut states) = (BTreeMap::<NodeId, u8>::new(), Vec::<Vec<u8>>::new());
    let mut keep = |record: &Record| {
        if let Some((node, version)) = record.node.zip(record.version()) {
            versions.insert(node, version.parse().unwrap());
            states.extend((versions.len() == 3).then(|| versions.values().copied().collect()));
        }
    };
    let outcome = scenario.run(case, &mut RunOptions { trace: Some(&mut keep), ..RunOptions::default() }).unwrap();
    assert_eq!(outcome.violation(), None);
    states.dedup();
    states
}

fn seeds(scenario: &Scenario) -> impl Iterator<Item = Case> {
    (0..40).map(|seed| scenario.spec().expand(Hex(seed), &Expansion::default()))
}

fn is_mixed(state: &[u8]) -> bool {
    state.iter().min() != state.iter().max()
}

#[test]
fn seeds_upgrade_one_node_after_another_and_roll_back_only_where_it_is_allowed() {
    let all = [Rollback::Never, Rollback::WhileMixed, Rollback::Always];
    let scenarios = all.map(|rollback| three_versions(&format!("{rollback:?}"), rollback, Faults::none()));
    for (scenario, expected) in scenarios.iter().zip([&[][..], &[true], &[false, true]]) {
        let (mut rollbacks, mut ends) = (BTreeSet::new(), BTreeSet::new());
        for states in seeds(scenario).map(|case| states(scenario, &case)) {
            let sum = |state: &[u8]| state.iter().sum::<u8>();
            assert!(states.windows(2).all(|pair| sum(&pair[0]).abs_diff(sum(&pair[1])) == 1), "{states:?}");
            rollbacks.extend(states.windows(2).filter(|pair| sum(&pair[1]) < sum(&pair[0])).map(|it| is_mixed(&it[0])));
            ends.insert((states[0][0], is_mixed(&states[states.len() - 1])));
        }
        assert_eq!(Vec::from_iter(rollbacks), expected, "{}", scenario.name());
        assert_eq!(Vec::from_iter(ends), [(0, false), (0, true), (1, false), (1, true), (2, false)]);
    }
}

#[test]
fn no_two_nodes_are_two_versions_apart_even_if_steps_are_missing() {
    let scenario = three_versions("apart", Rollback::Always, Faults::none());
    for mut case in seeds(&scenario) {
        case.plan.items.retain(|item| !sim::mix(case.seed.0, item.id.into()).is_multiple_of(4));
        for state in states(&scenario, &case) {
            assert!(state.iter().all(|one| state.iter().all(|other| one.abs_diff(*other) <= 1)), "{state:?}");
        }
    }
}

#[test]
fn the_disk_stays_and_a_seed_without_stops_has_no_upgrade() {
    let scenario = three_versions("disk", Rollback::Never, Faults::none());
    assert!(seeds(&scenario).any(|case| run::case(&scenario, &case).lines.contains(&"n2 012".to_owned())));
    let without = Expansion { without: vec![FaultKind::Stop] };
    assert!((0..40).all(|seed| scenario.spec().expand(Hex(seed), &without).plan.items.is_empty()));
}

#[test]
fn a_stop_with_the_id_of_an_upgrade_strikes_in_a_scenario_without_versions() {
    let versioned = three_versions("ids", Rollback::Never, Faults::none());
    let mut items = seeds(&versioned).map(|case| case.plan.items).find(|items| !items.is_empty()).unwrap();
    items.truncate(1);
    let plain = Group::blocking("db", 3..=3, |_| {
        println!("boots");
        std::iter::repeat_with(thread::park).for_each(drop);
    });
    let plain =
        cluster("plain", [plain.survival(AllReturn)]).scenario(|builder| builder.faults(Faults::none())).build();
    let mut case = seeds(&plain).next().unwrap();
    items[0].when = sim::When::at(sim::Time::from_nanos(1_000_000));
    case.plan.items = items;
    assert_eq!(run::case(&plain, &case).lines.iter().filter(|line| line.ends_with("boots")).count(), 4);
}

#[test]
fn a_lone_node_is_never_mixed_and_so_has_no_goal_for_rollbacks() {
    for (name, rollback, has_goal) in [("mixed", Rollback::WhileMixed, false), ("ever", Rollback::Always, true)] {
        let db = Group::with_versions("db", 1..=1, ["0", "1"].map(noting)).rollback(rollback);
        let goals = cluster(name, [db]).build().spec().upgrade_goals(&Expansion::default());
        assert_eq!(goals.contains(&"sim.rolled_back"), has_goal, "{goals:?}");
    }
}

#[test]
#[should_panic = "group \"db\": two versions are called \"1\""]
fn versions_need_distinct_names() {
    drop(Group::with_versions("db", 1..=1, ["1", "1"].map(noting)));
}

#[test]
fn a_lone_node_gets_upgrades_and_an_older_case_runs_the_newest_version() {
    let scenario = cluster("lone", [Group::with_versions("db", 1..=1, ["0", "1"].map(noting))]);
    let scenario = scenario.scenario(|builder| builder.faults(Faults::none())).build();
    let mut case = seeds(&scenario).find(|case| !case.plan.items.is_empty()).unwrap();
    assert_eq!(run::case(&scenario, &case).lines.last().unwrap(), "n1 01");
    case.plan.items.clear();
    case.knobs.remove(sim::VERSIONS_BEHIND);
    assert_eq!(run::case(&scenario, &case).lines.last().unwrap(), "n1 1");
}
