//! Judges whether the seeds of a scenario tested enough.

use sim::UNREAD;
use sim::labels::UNTESTED_SYNCS;

use crate::health_check::HealthCheck;
use crate::report::gaps::SEEDS_MIN;
use crate::report::{GoalState, GoalTotal, HEALTH_SEEDS, Report, Warning};
use crate::scenario::Scenario;

impl Warning {
    pub(super) fn all(scenario: &Scenario, report: &Report) -> Vec<Warning> {
        let of_search = report.summary().gaps.into_iter().map(Warning::from);
        // No fault strikes a run with parts, so the usual health checks say nothing.
        if scenario.search().parts().is_some() {
            return of_search.collect();
        }
        let seeds = report.seeds;
        let mut all: Vec<Warning> = report.misses().map(|goal| Warning::of_goal(goal, scenario, report)).collect();
        // It explains missing answers, and a test shows only the first reason.
        let seen = "no connection or datagram of a client got through to a node";
        all.extend(report.lacks_contact().then(|| Warning::new(HealthCheck::NoContact, seen)));
        all.extend(report.symptoms());
        // Clients that reach no node leave most gaps.
        if !report.lacks_contact() {
            all.extend(report.unanswered_so_far());
            all.extend(report.gaps());
        }
        all.extend(report.mostly_unjudged());
        if report.total(UNTESTED_SYNCS) > 0 {
            let seen = "a service syncs files on a volume that another service reads, and no crash loses a write there";
            all.push(Warning::new(HealthCheck::SyncsNotTested, seen));
        }
        all.extend(of_search);
        let ignored = &report.health_data.ignored;
        let never_used = ignored.never_used(&scenario.spec().triggers).filter(|_| seeds >= HEALTH_SEEDS);
        let ignored = scenario.ignored_settings().chain(ignored.certain()).chain(never_used);
        all.extend(ignored.map(|sentence| Warning::new(HealthCheck::Ignored, sentence)));
        if let Some(stuck) = report.unexpectedly_unrecoverable() {
            all.push(Warning::new(HealthCheck::Unrecoverable, format!("{} of {seeds} seeds", stuck.runs)));
        }
        if let Some(seed) = report.unrepeated {
            let seen = format!("seed {seed} failed beside other runs, and not in the same way alone");
            all.push(Warning::new(HealthCheck::UnrepeatedFailure, seen));
        }
        // A run that failed had no time for its final reads.
        let runs = report.counts.get(UNREAD).map_or(0, |count| count.seeds).saturating_sub(report.failed_seeds());
        if runs * 2 > seeds {
            let seen = format!("{runs} of {seeds} seeds ended with acknowledged writes that were never read again");
            all.push(Warning::new(HealthCheck::UnreadWrites, seen));
        }
        let runs: u64 = report.accepted().map(|(_, failed)| failed.hits).sum();
        let runs = runs.saturating_sub(report.swept.as_ref().map_or(0, |swept| swept.known));
        if runs * 2 > seeds {
            let known =
                Warning::new(HealthCheck::MostlyKnown, format!("{runs} of {seeds} seeds ended at a known failure"));
            all.push(Warning { is_gap: runs >= seeds && seeds >= SEEDS_MIN, ..known });
        }
        // A campaign that has found a bug has done its job.
        if seeds < HEALTH_SEEDS && report.failures.iter().all(|failed| failed.failure.is_known()) {
            all.push(Warning::new(HealthCheck::FewSeeds, ""));
        }
        all
    }

    /// The user takes a declared goal as tested. An undeclared one, such as an assertion of a library, may be out of the test's reach.
    fn of_goal(goal: &GoalTotal, scenario: &Scenario, report: &Report) -> Warning {
        let (label, is_missed) = (goal.sought.to_string(), goal.state == GoalState::Missed);
        let check = if is_missed { HealthCheck::MissedGoal } else { HealthCheck::OutdatedExemption };
        let is_declared = scenario.expected.goals.iter().any(|declared| declared.label == label);
        Warning {
            is_gap: is_missed && is_declared && !report.health_data.is_narrowed,
            subject: Some(label),
            goal: Some(goal.clone()),
            ..Warning::new(check, report.describe(goal))
        }
    }
}
