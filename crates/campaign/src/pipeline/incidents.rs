//! Announces the incidents of a campaign while its seeds run, lists the most serious ones at its end, and gives each one a case outside
//! of the corpus.

use std::collections::BTreeSet;
use std::fmt;
use std::path::{Path, PathBuf};
use std::sync::{Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use super::Pipeline;
use crate::corpus;
use crate::environment::{Place, unless_interrupted, within};
use crate::errors::{BaselineErrors, IncidentKind, ServerError, Severity};
use crate::report::Report;
use crate::report::incidents::{Control, Incidents, Seen, within_quota};
use crate::run::Runs;
use crate::scenario::Scenario;
use crate::text::plain;

/// The number of incidents that a summary lists.
pub(crate) const LISTED_MAX: usize = 5;

/// The runs without faults for the announcements of one scenario. A server can have a new usual error in each seed.
const CONTROLS_MAX: usize = 16;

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

/// Stores and prints each new incident at once, so that a kill loses none.
///
/// Which run shows an incident first depends on the threads, so the final list ignores what happens here. The name of a file has the
/// key of its incident. So that list can replace an announced case only by one of the same incident.
pub(super) struct Announcer<'a> {
    runs: Runs<'a>,
    place: &'a Place,
    folder: &'a Path,
    state: Mutex<Announced>,
}

#[derive(Default)]
struct Announced {
    usual: BaselineErrors,
    /// The incidents that were announced, or that wait for their run without faults.
    errors: Vec<ServerError>,
    controls: usize,
    /// The calm run of the sweep, which spares its variants a control run.
    calm: Option<Control>,
}

impl Announcer<'_> {
    /// Takes the incidents of one run. A run without faults may take this real time.
    pub(super) fn hear(&self, incidents: &Incidents, time: Duration) {
        let Runs { scenario, watchdog, .. } = self.runs;
        // Such an incident gets the line of a failure.
        let new = self.state().claim(incidents, scenario.fail_on());
        let latest = new.iter().filter(|seen| seen.error.quota().is_none()).max_by_key(|seen| seen.control_until());
        let usual = latest.map_or(Some(BaselineErrors::default()), |latest| self.usual_errors(latest, time));
        let confirmed = self.state().confirm(new, usual.as_ref());
        for seen in confirmed {
            let (Some(kind), Some(path)) = (seen.error.incident, store(self.runs, self.place, self.folder, &seen))
            else {
                continue;
            };
            let (name, seed, path) = (scenario.name(), seen.case.case.seed, self.place.shown(&path).display());
            let sentence = plain(&format!("{} {}", seen.error.host, seen.error.sentence));
            watchdog.progress().print(&format!(
                "INCIDENT {name}  {}  seed {seed}  {path}\n  {sentence}",
                kind.signature(Severity::Listed)
            ));
        }
    }

    fn usual_errors(&self, seen: &Seen, time: Duration) -> Option<BaselineErrors> {
        let (case, until) = (&seen.case.case, seen.control_until());
        let covers = |calm: &Control| until <= calm.until && calm.is_brief == case.mode.is_brief;
        let calm = self.state().calm.clone().filter(|calm| calm.seed == case.seed && covers(calm));
        let run = || within(move |age| age >= time, || self.runs.usual_errors(case, until)).ok()?.ok();
        calm.map(|calm| calm.usual).or_else(run)
    }

    fn state(&self) -> MutexGuard<'_, Announced> {
        self.state.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl Announced {
    /// Returns the incidents of a run that deserve a run without faults.
    fn claim(&mut self, of_run: &Incidents, fail_on: &[IncidentKind]) -> Vec<Seen> {
        self.usual.merge(&of_run.usual);
        self.calm = self.calm.take().or_else(|| of_run.control.clone());
        let mut new = Incidents::beyond(of_run.all().iter().cloned(), self.usual.clone()).all().to_vec();
        new.retain(|seen| {
            let is_failure = seen.error.severity(fail_on) == Severity::Failure;
            (self.controls < CONTROLS_MAX || seen.error.quota().is_some()) && !is_failure && self.add(&seen.error)
        });
        self.controls += usize::from(new.iter().any(|seen| seen.error.quota().is_none()));
        new
    }

    /// Returns those of the claimed incidents that their run without faults lacks. If that run has no result, a later one can try.
    fn confirm(&mut self, claimed: Vec<Seen>, usual: Option<&BaselineErrors>) -> Vec<Seen> {
        self.errors.retain(|error| claimed.iter().all(|seen| seen.error.key.id != error.key.id));
        let Some(usual) = usual else { return Vec::new() };
        self.usual.merge(usual);
        claimed.into_iter().filter_map(|seen| seen.beyond(usual)).filter(|seen| self.add(&seen.error)).collect()
    }

    /// Takes an incident if it is new, and serious enough for the final list so far.
    fn add(&mut self, new: &ServerError) -> bool {
        let is_same =
            |it: &ServerError| it.key.id == new.key.id || it.key.is_head_of(&new.key) || new.key.is_head_of(&it.key);
        let before = self.errors.iter().filter(|it| it.quota() == new.quota() && it.incident <= new.incident).count();
        let is_news = new.is_telling() && before < LISTED_MAX && !self.errors.iter().any(is_same);
        self.errors.extend(is_news.then(|| new.clone()));
        is_news
    }
}

impl Pipeline<'_> {
    pub(super) fn announcer<'a>(&'a self, scenario: &'a Scenario) -> Announcer<'a> {
        let (runs, folder) = (self.runs(scenario), self.folder_outside_of_corpus());
        Announcer { runs, place: self.place, folder, state: Mutex::default() }
    }

    /// It takes at most one run without faults, so that it costs a campaign little. The latest incident needs the longest such run.
    pub(super) fn list_incidents(&self, scenario: &Scenario, report: &Report) -> Listed {
        let is_whole =
            |seen: &&Seen| report.incidents.all().iter().all(|other| !seen.error.key.is_head_of(&other.error.key));
        let all: Vec<&Seen> = report.incidents.all().iter().filter(is_whole).collect();
        // The report of an outage is not worth a run, and a healthy database has no other incident.
        let serious = all.iter().filter(|seen| seen.error.quota().is_none()).take(2 * LISTED_MAX);
        let serious = serious.filter(|seen| seen.error.is_telling());
        let usual = serious.max_by_key(|seen| seen.control_until()).and_then(|latest| {
            let _phase = self.watchdog.progress().phase(format!("{}: running a seed without faults", scenario.name()));
            unless_interrupted(|| self.runs(scenario).usual_errors(&latest.case.case, latest.control_until()))?.ok()
        });
        let unusual = Incidents::beyond(all.into_iter().cloned(), usual.unwrap_or_default());
        let mut all = Vec::from_iter(unusual.all());
        // Such an incident has a report of its own.
        all.retain(|seen| report.failures.iter().all(|it| it.failure.key().incident() != Some(seen.error.key.id)));
        all.dedup_by(|later, first| later.error.repeats_outage(&first.error));
        let (count, mut is_listed) = (all.len(), within_quota(LISTED_MAX));
        all.retain(|seen| is_listed(seen));
        let incidents = all.iter().filter_map(|seen| self.store_incident(scenario, seen)).collect();
        Listed { incidents, more: count - all.len() }
    }

    fn store_incident(&self, scenario: &Scenario, seen: &Seen) -> Option<Incident> {
        let kind = seen.error.incident?;
        let case = store(self.runs(scenario), self.place, self.folder_outside_of_corpus(), seen);
        let replay = case.as_ref().map(|path| self.printer.replay_case(path, &BTreeSet::new()).to_string());
        Some(Incident { kind, seen: seen.clone(), case, replay })
    }

    /// A CI job uploads the folder of `--out`. A campaign looks for stored cases one level higher.
    pub(super) fn folder_outside_of_corpus(&self) -> &Path {
        if self.directory == self.place.corpus { &self.place.scratch } else { &self.directory }
    }
}

/// Writes the case of an incident, and returns its file.
fn store(runs: Runs<'_>, place: &Place, folder: &Path, seen: &Seen) -> Option<PathBuf> {
    let name = format!("{}-{:08x}.json", seen.error.incident?.name(), seen.error.key.id);
    let path = folder.join(runs.scenario.name()).join(corpus::INCIDENTS).join(name);
    let written = corpus::write(&path, &seen.case);
    if let Err(error) = &written {
        let path = place.shown(&path).display();
        runs.watchdog.progress().print(&format!("cannot write the case of an incident to {path}: {error}"));
    }
    written.ok().map(|()| path)
}

impl Listed {
    pub(crate) fn count(&self) -> u64 {
        (self.incidents.len() + self.more) as u64
    }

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

#[cfg(test)]
mod tests {
    use sim::{NodeId, Time};

    use super::*;

    #[test]
    fn announcements_repeat_nothing_and_leave_room_for_a_more_serious_incident() {
        let error = |key, kind, heads: &[u64]| ServerError {
            incident: Some(kind),
            key: crate::errors::ErrorKey { heads: heads.to_vec(), ..crate::errors::ErrorKey::new(key) },
            ..ServerError::new(key, NodeId::node(1), String::new(), Time::ZERO, String::new())
        };
        let mut announced = Announced::default();
        assert!(!announced.add(&error(1, IncidentKind::Outage, &[])));
        assert_eq!((2..20).filter(|key| announced.add(&error(*key, IncidentKind::Fatal, &[]))).count(), LISTED_MAX);
        for (key, heads, is_announced) in [(30, &[31][..], true), (30, &[], false), (31, &[], false), (32, &[], true)] {
            assert_eq!(announced.add(&error(key, IncidentKind::Thread, heads)), is_announced, "{key}");
        }
    }
}
