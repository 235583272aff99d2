//! Searches for the failure of a stored case whose own run no longer shows it.
//!
//! One passing run is weak evidence of a fix, because any edit can move a bug away from the stored faults. So each command judges such a
//! case by this search, which has two stages.
//!
//! | module | holds |
//! |---|---|
//! | `plan` | the runs that each kind of case gets |
//! | `variations` | the first stage: copies of the case with another timing |
//! | here | the second stage: a short campaign with the same faults; and the verdict |
//! | `sought` | the rule for "the same failure" |
//! | `tried` | the words for a search that has found nothing |
//! | `record` | the progress of earlier searches, which campaigns do not repeat |

mod plan;
mod record;
mod sought;
#[cfg(test)]
mod tests;
mod tried;
mod variations;

use std::io;
use std::num::NonZeroUsize;
use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use sim::{Case, Outcome, RunOptions};

use self::plan::{NewRuns, Plan};
use self::record::Record;
#[cfg(feature = "cli")]
pub(crate) use self::record::accepted_digest;
use self::sought::SoughtFailure;
pub(super) use self::sought::records_failure;
pub(crate) use self::tried::Tried;
use self::variations::variation;
use super::known::is_known;
use super::{with_origin, write};
use crate::environment::wall::Stopwatch;
use crate::environment::{Abandoned, Base, GRACE, Place, within};
use crate::memo::Memo;
use crate::parts::PartId;
use crate::report::Report;
use crate::run::shrinking::ShrinkLimits;
use crate::run::{Failure, FailureClass, Runs};
use crate::runner::{Campaign, Control};
use crate::stored::{Expect, StoredCase};

/// The real time after which a stage starts no further run, in addition to [`SLOWDOWN_MAX`] times the time of the case. Only slow programs
/// reach it, because the events of a run say little about its cost.
const STAGE_TIME: Duration = Duration::from_secs(30);

/// Without another limit, one run gets the [`GRACE`], and this multiple of the real time of the case.
const SLOWDOWN_MAX: u32 = 10;

/// The words for [`Verdict::Accepted`], to follow the name of the case.
pub(crate) const ACCEPTED: &str = "the case passes, but a similar run has an accepted failure of the same kind";

/// A stored case that [no longer fails](super::CaseStatus::NoLongerFails), and its run.
pub(crate) struct PassedCase<'a> {
    pub(crate) runs: Runs<'a>,
    pub(crate) path: PathBuf,
    pub(crate) stored: StoredCase,
    pub(crate) outcome: Outcome,
    /// The real time of the run.
    pub(crate) took: Duration,
}

/// The settings of a search.
#[derive(Clone, Copy)]
pub(crate) struct Search<'a> {
    pub(crate) place: &'a Place,
    pub(crate) jobs: NonZeroUsize,
    pub(crate) shrinking: Option<ShrinkLimits>,
    /// The real time for each run.
    pub(crate) seed_time: Option<Duration>,
    /// The real time after which no further run starts. A later campaign continues the search.
    pub(crate) time: Option<Duration>,
    /// Like `time`, but in events. It limits only the variations.
    pub(crate) events: Option<u64>,
    pub(crate) stop: &'a AtomicBool,
}

/// The result of a search.
pub(crate) enum Verdict {
    /// No run has the failure.
    NotFound(Tried),
    Found(Box<FoundAgain>),
    /// Another run has a failure that the user has accepted, and that may be the one of this case.
    Accepted,
    /// A run of the search has no outcome, for this reason.
    Undecided(String),
}

/// The failure of a stored case, in another run.
pub(crate) struct FoundAgain {
    /// It is confirmed. Its case has the expectation and the note of the stored one, and so can replace it.
    pub(crate) failure: Failure,
    /// Whether the stored case expects the failure, or it is only an incident.
    pub(crate) is_expected: bool,
    /// The words for its run, such as `variation 7`.
    pub(crate) run: String,
    /// The file of the stored case, as messages name it.
    old: PathBuf,
}

impl Search<'_> {
    /// Runs the whole search.
    pub(crate) fn run(&self, case: &PassedCase<'_>) -> Verdict {
        Searcher::new(self, case).run(Record::new(self.place, case), None)
    }

    /// Runs the part of the search that neither an earlier command nor the campaign with this report has done. Returns `None` if there
    /// is nothing to tell, because an earlier search was complete, or because the campaign reports the failure itself.
    pub(crate) fn finish(&self, case: &PassedCase<'_>, campaign: Option<&Report>) -> Option<Verdict> {
        let (record, searcher) = (Record::read(self.place, case)?, Searcher::new(self, case));
        let mut failures = campaign.into_iter().flat_map(Report::unaccepted);
        failures.all(|failed| !searcher.sought.is(&failed.failure)).then(|| searcher.run(record, campaign))
    }
}

impl FoundAgain {
    /// Returns the line `found:` of its report.
    pub(crate) fn origin(&self) -> String {
        format!("{} passes, but {} fails in the same way", self.old.display(), self.run)
    }

    /// Whether the new case can replace the stored one. A case whose runs differ would lose the record of its own failure.
    #[cfg(feature = "cli")]
    pub(crate) fn is_repeatable(&self) -> bool {
        self.failure.class != FailureClass::Divergence
    }

    /// Returns the new case.
    pub(crate) fn case(&self) -> StoredCase {
        StoredCase { expect: self.failure.stored.expect.clone(), ..with_origin(&self.failure, "a search") }
    }

    /// Writes the new case below a directory, and returns its file. If new cases went into the corpus, it would grow with each edit.
    pub(crate) fn write(&self, directory: &Path) -> io::Result<PathBuf> {
        let path = outside_of_corpus(directory, &self.failure.stored.case, &self.old, "new.json");
        write(&path, &self.case()).map(|()| path)
    }
}

/// Returns the path below a directory for a file that belongs to the stored case in `file`.
fn outside_of_corpus(directory: &Path, case: &Case, file: &Path, extension: &str) -> PathBuf {
    directory.join(&case.scenario).join(file.file_name().unwrap_or_default()).with_extension(extension)
}

/// One search in progress.
struct Searcher<'a> {
    search: &'a Search<'a>,
    case: &'a PassedCase<'a>,
    sought: SoughtFailure<'a>,
    started: Stopwatch,
    tried: Tried,
}

impl<'a> Searcher<'a> {
    fn new(search: &'a Search<'a>, case: &'a PassedCase<'a>) -> Searcher<'a> {
        let sought = SoughtFailure::of(&case.stored, &search.place.corpus);
        Searcher { search, case, sought, started: Stopwatch::start(), tried: Tried::default() }
    }

    fn run(mut self, mut record: Record, campaign: Option<&Report>) -> Verdict {
        let PassedCase { runs, stored, outcome, .. } = self.case;
        let Plan { variations, new_runs } = Plan::of(runs.scenario, stored, outcome.events);
        let by_run = runs.scenario.search().tried_by_run(&stored.case);
        self.tried = Tried { by_run, variations: record.variations, ..Tried::default() };
        let verdict = self.run_variations(variations).or_else(|| {
            let new_runs = new_runs.filter(|_| !self.tried.is_cut_short)?;
            self.tried.is_done_by_campaign = campaign.is_some_and(|report| new_runs.are_done_by(report));
            if self.tried.is_done_by_campaign { None } else { self.run_campaign(&new_runs) }
        });
        (record.variations, record.is_complete) =
            (self.tried.variations, verdict.is_none() && !self.tried.is_cut_short);
        record.write();
        verdict.unwrap_or(Verdict::NotFound(self.tried))
    }

    fn run_variations(&mut self, count: u64) -> Option<Verdict> {
        let PassedCase { runs, stored, outcome, .. } = self.case;
        let shown = self.search.place.shown(&self.case.path).display();
        let text = |done| format!("{shown} passes; {done} of its {count} variations");
        let (phase, memo) = (runs.watchdog.progress().phase(text(self.tried.variations)), Memo::shared_by(1, false));
        let first = self.tried.variations + 1;
        for number in first..=count {
            let events = (number - first) * outcome.events;
            self.tried.is_cut_short = self.is_cut_short() || self.search.events.is_some_and(|most| events > most);
            if self.tried.is_cut_short || self.started.elapsed() >= self.stage_time() {
                break;
            }
            let case = stored.case.clone().with_learned(outcome);
            let case = match runs.scenario.search().parts().zip(PartId::of_case(&case)) {
                Some((parts, _)) => parts.vary(case, number),
                None => variation(runs.scenario.spec(), case, number),
            };
            let (run_time, run) =
                (self.run_time(), || runs.with_memo(&memo, |runs| runs.run_variant(&case, RunOptions::default())));
            let outcome = match within(move |age| age >= run_time, run) {
                Ok(outcome) => outcome.ok(),
                Err(Abandoned { is_interrupted: true, .. }) => {
                    self.tried.is_cut_short = true;
                    break;
                }
                // The next variation would probably take as long.
                Err(Abandoned { reason, .. }) => {
                    return Some(Verdict::Undecided(format!("it passes, but its variation {number} was {reason}")));
                }
            };
            let failure = |outcome| Failure::of(runs.scenario, &StoredCase { case, ..stored.clone() }, &outcome);
            match outcome.and_then(failure) {
                Some(failure) if self.sought.is(&failure) => {
                    return Some(self.found(failure.confirmed(runs), format!("variation {number}")));
                }
                other => self.tried.other_failures += u64::from(other.is_some_and(|it| it.accepted.is_none())),
            }
            self.tried.variations = number;
            phase.update(|| text(number));
        }
        None
    }

    fn run_campaign(&mut self, new_runs: &NewRuns) -> Option<Verdict> {
        let PassedCase { runs, stored, .. } = self.case;
        let report = self.report_of(new_runs);
        // An edit may have renamed the request. The round has then tried all requests.
        self.sought.request.take_if(|request| !report.summary().requests.contains(*request));
        let faults = new_runs.faults(self.sought.request);
        let failures = report.failures.iter().map(|failed| &failed.failure);
        let of_failures = failures.filter(|it| self.sought.may_become(it)).map(|it| (*it.stored).clone());
        // An incident fails no run of a campaign, so only a run of the incident's own case turns it into a failure.
        let incidents = report.incidents.all().iter().filter(|seen| self.sought.may_be_incident(&seen.error));
        let memo = Memo::default();
        let again = |StoredCase { case, swept_fault, request, .. }| {
            let case = self.sought.narrowed(case);
            let outcome = runs.with_memo(&memo, |runs| runs.run_variant(&case, RunOptions::default())).ok()?;
            let new = StoredCase { case, swept_fault, request, shrunk: None, ..stored.clone() };
            Failure::of(runs.scenario, &new, &outcome).filter(|failure| self.sought.is(failure))
        };
        if let Some(failure) = of_failures.chain(incidents.map(|seen| seen.case.clone())).find_map(again) {
            let failure = failure.confirmed(runs);
            let failure = match self.search.shrinking.filter(|_| !failure.is_proven_with_one_fault()) {
                Some(limits) => limits.shrink(runs, failure, self.search.stop).0,
                None => failure,
            };
            return Some(self.found(failure, format!("a new run with {faults}")));
        }
        if report.incidents.accepted.iter().any(|name| Some(name.as_ref()) == self.case.path.file_stem()) {
            return Some(Verdict::Accepted);
        }
        let abandoned = report.abandoned.as_ref().filter(|_| !self.is_cut_short()).map(|it| &it.reason);
        if let Some(reason) = report.error.as_ref().map(|error| &error.reason).or(abandoned) {
            return Some(Verdict::Undecided(format!("it passes, but a new run with {faults} has no result: {reason}")));
        }
        self.tried.new_runs = Some((report.runs(), faults));
        self.tried.other_failures += report.unaccepted().map(|failed| failed.hits).sum::<u64>();
        self.tried.is_cut_short = self.is_cut_short();
        None
    }

    fn report_of(&self, new_runs: &NewRuns) -> Report {
        let (PassedCase { runs, stored, .. }, Search { place, jobs, time, stop, .. }) = (self.case, *self.search);
        let Case { seed, unbounded, ignored_properties, .. } = &stored.case;
        let text = |done| format!("{} passes; {done} new runs", place.shown(&self.case.path).display());
        let phase = runs.watchdog.progress().phase(text(0));
        let left = time.map_or(Duration::MAX, |time| time.saturating_sub(self.started.elapsed()));
        let campaign = Campaign {
            jobs,
            time: Some(left.min(self.stage_time())),
            keep_going: true,
            unbounded: *unbounded,
            ignored_properties: ignored_properties.clone(),
            ..Campaign::new(Base::new(seed.0), 0)
        };
        let (sought, run_time) = (&self.sought, self.run_time());
        let control = Control {
            is_enough: &|report| report.failures.iter().any(|failed| sought.is(&failed.failure)),
            progress: &|report| phase.update(|| text(report.runs())),
            seed_time: &|_| run_time,
            ..Control::new(runs.watchdog, stop)
        };
        new_runs.run(runs.scenario, campaign, control)
    }

    fn found(&self, mut failure: Failure, run: String) -> Verdict {
        let PassedCase { runs, path, stored, .. } = self.case;
        // Only shrinking could tell the failure of a state machine from a known one with its signature and identity.
        let may_be_known =
            stored.expect == Expect::Pass && failure.finding.causes.is_none() && failure.part().is_none();
        if may_be_known && is_known(&failure, &self.search.place.corpus, runs) {
            return Verdict::Accepted;
        }
        failure.stored.accepted_digest = None;
        if stored.expect.finding().is_some() {
            failure = failure.keeping_message();
        }
        let is_expected =
            failure.class != FailureClass::Divergence && (stored.expect != Expect::Pass || failure.is_incident());
        let old = self.search.place.shown(path).to_owned();
        Verdict::Found(Box::new(FoundAgain { failure, is_expected, run, old }))
    }

    fn is_cut_short(&self) -> bool {
        self.search.stop.load(Ordering::Relaxed) || self.search.time.is_some_and(|time| self.started.elapsed() >= time)
    }

    fn stage_time(&self) -> Duration {
        STAGE_TIME + self.case.took * SLOWDOWN_MAX
    }

    fn run_time(&self) -> Duration {
        self.search.seed_time.unwrap_or(GRACE + self.case.took * SLOWDOWN_MAX)
    }
}
