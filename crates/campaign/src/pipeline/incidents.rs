//! Lists the most serious incidents of a campaign, and gives each one a case outside of the corpus.

use std::collections::BTreeSet;
use std::fmt;
use std::path::PathBuf;

use super::Pipeline;
use crate::corpus;
use crate::environment::unless_interrupted;
use crate::logs::plain;
use crate::report::Report;
use crate::report::incidents::Seen;
use crate::run::errors::IncidentKind;
use crate::scenario::Scenario;

/// The number of incidents that a summary lists.
pub(crate) const LISTED_MAX: usize = 5;

/// The incidents of one scenario.
#[derive(Default)]
pub(crate) struct Listed {
    pub(crate) incidents: Vec<Incident>,
    /// The number of less serious ones.
    pub(crate) more: usize,
}

/// Damage that the system has survived.
pub(crate) struct Incident {
    pub(crate) kind: IncidentKind,
    pub(crate) seen: Seen,
    /// None if the file cannot be written.
    pub(crate) case: Option<PathBuf>,
    pub(crate) replay: Option<String>,
}

impl Pipeline<'_> {
    /// It takes at most one run without faults, so that it costs a campaign little. The latest incident needs the longest such run.
    pub(super) fn list_incidents(&self, scenario: &Scenario, report: &Report) -> Listed {
        let is_whole = |seen: &&Seen| report.incidents.all().iter().all(|other| !seen.error.is_head_of(&other.error));
        let mut all: Vec<&Seen> = report.incidents.all().iter().filter(is_whole).collect();
        // The report of an outage is not worth a run, and a healthy database has no other incident.
        let serious = all.iter().take(2 * LISTED_MAX).filter(|seen| seen.error.is_telling());
        let usual = serious.max_by_key(|seen| seen.plan_time).and_then(|latest| {
            let _phase = self.watchdog.progress().phase(format!("{}: running a seed without faults", scenario.name()));
            unless_interrupted(|| self.runs(scenario).usual_errors(&latest.case.case, latest.plan_time))?.ok()
        });
        let usual = usual.unwrap_or_default();
        all.retain(|seen| !usual.has(seen.error.key));
        // Such an incident has a report of its own.
        all.retain(|seen| report.failures.iter().all(|it| it.failure.incident_key() != Some(seen.error.key)));
        all.dedup_by(|later, first| later.error.repeats_outage(&first.error));
        let incidents = all.iter().take(LISTED_MAX).filter_map(|seen| self.store_incident(scenario, seen)).collect();
        Listed { incidents, more: all.len().saturating_sub(LISTED_MAX) }
    }

    fn store_incident(&self, scenario: &Scenario, seen: &Seen) -> Option<Incident> {
        let kind = seen.error.incident?;
        // A CI job uploads the folder of `--out`. A campaign looks for stored cases one level higher.
        let folder = if self.directory == self.place.corpus { &self.place.scratch } else { &self.directory };
        let name = format!("{}-{:08x}.json", kind.name(), seen.error.key);
        let path = folder.join(scenario.name()).join(corpus::INCIDENTS).join(name);
        let written = corpus::write(&path, &seen.case);
        if let Err(error) = &written {
            let path = self.place.shown(&path).display();
            self.watchdog.progress().print(&format!("cannot write the case of an incident to {path}: {error}"));
        }
        let case = written.ok().map(|()| path);
        let replay = case.as_ref().map(|path| self.printer.replay_case(path, &BTreeSet::new()).to_string());
        Some(Incident { kind, seen: seen.clone(), case, replay })
    }
}

impl Listed {
    /// Returns the lines for a test, and for `--verbose`.
    pub(crate) fn lines(&self) -> Vec<String> {
        let lines = |incident: &Incident| {
            let (kind, runs) = (incident.kind.name(), incident.seen.runs);
            let line = format!("incident ({kind}, in {runs} run{}): {incident}", if runs == 1 { "" } else { "s" });
            [plain(&line)].into_iter().chain(incident.replay.as_ref().map(|replay| format!("  to see it: {replay}")))
        };
        let more = (self.more > 0).then(|| format!("{} less serious incidents are not listed", self.more));
        self.incidents.iter().flat_map(lines).chain(more).collect()
    }
}

/// One sentence.
impl fmt::Display for Incident {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} {}", self.seen.error.host, self.seen.error.sentence)
    }
}
