//! Takes the accepted gaps out of a campaign's warnings, and tells which accepted findings and gaps are gone.

use super::{Cause, Findings, Pipeline, Problem, StoredResult};
use crate::corpus::{self, KnownGaps};
use crate::health_check::HealthCheck;
use crate::report::{HEALTH_SEEDS, Report, Warning};
use crate::scenario::Scenario;

impl Pipeline<'_> {
    /// Removes the warnings that the user has accepted, and adds one for each acceptance that this campaign has not needed. Returns the
    /// gaps that it has needed.
    pub(super) fn apply_acceptances(
        &self,
        scenario: &Scenario,
        report: &Report,
        warnings: &mut Vec<Warning>,
        findings: &mut Findings<'_>,
    ) -> KnownGaps {
        let path = corpus::gaps_path(&self.place.corpus, scenario.name());
        let all = corpus::read_gaps(&path).unwrap_or_else(|unreadable| {
            self.add(Problem::of(scenario, Cause::Unreadable(unreadable)), findings);
            KnownGaps::new()
        });
        let (needed, others): (KnownGaps, KnownGaps) =
            all.into_iter().partition(|(name, _)| warnings.iter().any(|it| it.has_name(name)));
        warnings.retain(|warning| !needed.keys().any(|name| warning.has_name(name)));
        let file = self.place.shown(&path).display();
        let gone = others.keys().filter(|name| would_show(report, name));
        warnings.extend(gone.map(|name| {
            Warning::new(
                HealthCheck::GapGone,
                format!("the campaign no longer has the accepted gap `{name}` in {file}"),
            )
        }));
        let gone = findings.cases_of(scenario).filter(|stored| is_gone(stored, report));
        warnings.extend(gone.map(|stored| {
            let file = self.place.shown(&stored.path).display();
            Warning::new(HealthCheck::FindingGone, format!("no run has shown the accepted finding of {file}"))
        }));
        warnings.retain(|warning| !report.allows(warning.check));
        needed
    }
}

/// An edit can shift the timing of one case, so the fresh runs must agree. A new failure may be the old one under another name.
fn is_gone(stored: &StoredResult, report: &Report) -> bool {
    let name = stored.path.file_stem().unwrap_or_default().to_string_lossy();
    stored.accepted.as_ref().is_some_and(|accepted| accepted.has_passed)
        && report.unaccepted().next().is_none()
        && !report.accepted().any(|(acceptance, _)| acceptance.name == name)
        && !report.incidents.accepted.iter().any(|own| *own == name)
}

/// Whether the campaign has run enough to show the gap with this name.
fn would_show(report: &Report, name: &str) -> bool {
    match Warning::parts_of(name) {
        _ if report.seeds == 0 || report.unaccepted().next().is_some() => false,
        (check, Some(label)) if check == HealthCheck::MissedGoal.name() => {
            report.goals().any(|goal| goal.hits > 0 && goal.sought.to_string() == label)
        }
        (check, subject @ Some(_)) => report.tally.would_show(check, subject),
        _ if name == HealthCheck::WritesNotJudged.name() => report.tally.would_show(name, None),
        _ => report.seeds >= HEALTH_SEEDS || HealthCheck::of_totals().all(|check| check.name() != name),
    }
}
