//! `raft` with wrong survival budgets. Campaigns must detect budgets that are off by one.

use std::sync::atomic::AtomicBool;

use campaign::{Base, Campaign, FailureClass, HealthCheck, Report, STEP_LIMIT, Watchdog, boxed};
use effort::effort;
use raft_ring_scenarios::raft::{self, Log};
use sim::{Damage, NodeDamage, NodeId, Permission, Recoverable, Service, StaticMajority, Strike, Survival};

fn seeds() -> u64 {
    effort(100, 400)
}

/// Runs a campaign of `raft` with this budget.
fn campaign(survival: impl Survival<Log>) -> Report {
    let base = Base::parse("1").expect("a number");
    let campaign = Campaign { keep_going: true, ..Campaign::new(base, seeds()) };
    let raft = raft::build(boxed(raft::scenario().survival(survival)));
    let report = campaign.run(&raft, &Watchdog::new(STEP_LIMIT), &AtomicBool::new(false), &|_| {});
    assert_eq!((report.seeds, &report.undecided), (seeds(), &None));
    report
}

/// Returns the failures and the number of unrecoverable runs.
fn results(report: &Report) -> (Vec<(FailureClass, &str)>, u64) {
    let failures =
        report.failures.iter().map(|failed| (failed.failure.class, failed.failure.finding.signature.as_str()));
    let unrecoverable = report.unrecoverable.map_or(0, |unrecoverable| unrecoverable.runs);
    let failures = failures.collect();
    println!("{failures:?}, {unrecoverable} of {} runs were unrecoverable", report.seeds);
    (failures, unrecoverable)
}

/// Whether the health check for contradictory budgets failed.
fn is_contradictory(report: &Report) -> bool {
    report.symptoms().any(|symptom| symptom.check == HealthCheck::BeyondHelp)
}

/// Returns the damage with one damaged node counted as healthy, except for the nodes in `but`. So a majority needs one
/// healthy node less.
fn one_forgiven(damage: &Damage, but: &[NodeId]) -> Damage {
    let is_out = |node: &&mut NodeDamage| node.service != Service::Up || node.is_failing || node.is_damaged;
    let mut forgiven = damage.clone();
    if let Some(node) = forgiven.nodes.iter_mut().filter(|node| !but.contains(&node.id)).find(is_out) {
        *node = NodeDamage { service: Service::Up, is_failing: false, is_damaged: false, ..*node };
    }
    forgiven
}

/// All methods count a majority as one node too few.
#[derive(Clone)]
struct TooFew;

impl Survival<Log> for TooFew {
    fn allows(&self, damage: &Damage, strike: &Strike<'_>) -> Permission {
        Generous.allows(damage, strike)
    }

    fn core(&self, damage: &Damage, draw: u64) -> Vec<NodeId> {
        let mut core = Survival::<Log>::core(&StaticMajority, damage, draw);
        core.truncate(damage.nodes.len() / 2);
        core
    }

    fn recoverable(&self, damage: &Damage) -> Recoverable {
        Survival::<Log>::recoverable(&StaticMajority, &one_forgiven(damage, &[]))
    }
}

/// `allows` permits one fault too many. The other methods are right.
#[derive(Clone)]
struct Generous;

impl Survival<Log> for Generous {
    fn allows(&self, damage: &Damage, strike: &Strike<'_>) -> Permission {
        Survival::<Log>::allows(&StaticMajority, &one_forgiven(damage, strike.nodes), strike)
    }

    fn core(&self, damage: &Damage, draw: u64) -> Vec<NodeId> {
        Survival::<Log>::core(&StaticMajority, damage, draw)
    }

    fn recoverable(&self, damage: &Damage) -> Recoverable {
        Survival::<Log>::recoverable(&StaticMajority, damage)
    }
}

/// Permits all faults.
#[derive(Clone)]
struct Unguarded;

impl Survival<Log> for Unguarded {
    fn allows(&self, _: &Damage, _: &Strike<'_>) -> Permission {
        Permission::Fire
    }

    fn core(&self, damage: &Damage, draw: u64) -> Vec<NodeId> {
        Survival::<Log>::core(&StaticMajority, damage, draw)
    }

    fn recoverable(&self, damage: &Damage) -> Recoverable {
        Survival::<Log>::recoverable(&StaticMajority, damage)
    }
}

#[test]
fn every_run_recovers_with_the_right_budget() {
    let report = campaign(StaticMajority);
    assert_eq!((results(&report), is_contradictory(&report)), ((Vec::new(), 0), false));
    assert_eq!(report.recoveries["liveness"].runs, seeds());
}

/// The budget demands progress from too few nodes, and they make none. `recoverable` has the same mistake, so the runs
/// fail.
#[test]
fn too_small_majority_fails_liveness() {
    let report = campaign(TooFew);
    let (failures, _) = results(&report);
    let is_liveness = |failure: &(FailureClass, &str)| *failure == (FailureClass::Liveness, "raft::liveness");
    assert!(!failures.is_empty() && failures.iter().all(is_liveness), "{failures:?}");
    // The explanation has at most three forms: clients wait, nodes are behind, or both.
    assert!(failures.len() <= 3, "{failures:?}");
}

/// One crash too many is harmless, because healthy nodes restart at the heal. Only disk damage lasts. With a damaged
/// majority, `recoverable` rightly reports an unrecoverable run. So no run fails, and only a health check finds the
/// mistake.
#[test]
fn too_generous_budget_fails_only_the_health_check() {
    let report = campaign(Generous);
    let (failures, unrecoverable) = results(&report);
    assert!(failures.is_empty() && unrecoverable > 0, "{failures:?}, {unrecoverable}");
    assert!(is_contradictory(&report), "`allows` and `recoverable` contradict each other");
}

/// The health check needs withheld faults. Without them, the budget never claimed to keep runs recoverable.
#[test]
fn unrecoverable_runs_without_a_budget_are_no_failures() {
    let report = campaign(Unguarded);
    let (failures, unrecoverable) = results(&report);
    assert!(failures.is_empty() && unrecoverable > 0, "{failures:?}, {unrecoverable}");
    assert!(!is_contradictory(&report), "nothing was withheld");
}
