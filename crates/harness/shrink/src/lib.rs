//! Finds the smallest case with the same failure. The shrinker does no I/O: it returns candidates and receives their
//! outcomes. The caller decides how many threads run them, and for how long.
//!
//! The shrinker edits the case, never the seed. A candidate counts as failing only if it has the same signature. No
//! decision of a run depends on the number of earlier decisions. So an edit leaves unrelated events as they were, and a
//! smaller case probably fails in the same way. `DESIGN.md` in this package describes the steps.
//!
//! # Map
//!
//! | module | holds |
//! |---|---|
//! | here | the shrinker, which searches several times for difficult failures |
//! | `search` | one search |
//! | `cause` | the controls that keep a failure from turning into a trivial one |
//! | `premise` | the parts of a case that its scenario prescribes |
//! | `miniature` | small random copies of a case |
//! | `variation` | random changes of a case that keeps many faults |
//! | `patience` | the count of fruitless runs, after which a search concludes |
//! | `walk` | the position of the search in its passes |
//! | `round` | the order of the passes, and their effort |
//! | `pass` | the edits of each pass |
//! | `sweep` | the order of a pass's edits: large groups first, then each alone |
//! | `edit` | one change to a case, as data |
//! | `splice` | the removal of a period from a run |
//! | `number` | the order of numbers by simplicity |
//! | `size` | the size of a case |

mod cause;
mod edit;
mod miniature;
mod number;
mod pass;
mod patience;
mod premise;
mod round;
mod search;
mod size;
mod splice;
mod sweep;
mod variation;
mod walk;

use std::mem;
use std::sync::Arc;

use serde::{Deserialize, Serialize};

use self::cause::{Cause, lacks_progress};
use self::edit::{salted, switches};
use self::miniature::Miniatures;
use self::patience::Patience;
pub use self::premise::Premise;
use self::search::{CaseHash, Search};
use self::size::READABLE_FAULTS;
pub use self::size::Size;
use sim::{Case, CaseError, Outcome, RunOptions, Spec, is_hosted};

/// The search for the smallest case with the same failure.
///
/// | | |
/// |---|---|
/// | input | [`report`](Self::report) |
/// | output | [`next_candidate`](Self::next_candidate) |
/// | getters | [`is_finished`](Self::is_finished), [`best`](Self::best), [`shrunk`](Self::shrunk) |
///
/// A sketch comes first: it removes most faults within a few dozen runs. A cluster with few faults hardly ever loses a node, so
/// the thorough search of a cluster begins with the original case again.
///
/// Some failing runs need a coincidence that no smaller case repeats. If the first search gets stuck, others begin with
/// random variations of the original case, or with that case under other salts. Both often fail in a simpler way. The smallest result wins.
pub struct Shrinker {
    spec: Spec,
    case: Case,
    /// Whether miniatures and splices suit the case. They need thousands of cheap runs, and change the whole plan.
    may_condense: bool,
    /// Whether a search with variations is still to come. They suit the same cases as miniatures and splices.
    may_vary: bool,
    /// Whether the case has more nodes than its scenario needs.
    has_spare_nodes: bool,
    stage: Stage,
    events_max: u64,
    /// The searches whose first case failed, and the current one.
    searches: Vec<Search>,
    /// The position of the current search.
    current: usize,
    /// The number of searches so far.
    begun: u32,
    /// The number of those that began with the original case.
    restarts: u32,
    /// The events of the miniatures that did not fail. They have a budget of their own.
    sampled_events: u64,
    /// The number of runs and events in searches whose first case did not fail.
    vain: (u64, u64),
}

enum Stage {
    Sketching,
    /// Each further search begins with a miniature.
    Sampling(Box<Miniatures>),
    Searching,
    Finished,
}

/// The history of a shrunk case.
#[derive(Clone, PartialEq, Eq, Debug, Hash, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Shrunk {
    /// The size of the original case.
    pub from: Size,
    /// The size of the shrunk case.
    pub to: Size,
    /// The number of runs.
    pub runs: u64,
    /// The number of events in these runs.
    pub events: u64,
    /// Whether the search ended by itself: the removal of any single remaining fault makes the failure disappear.
    pub minimal: bool,
}

/// A case to run, with these [`options`](Candidate::options).
#[derive(Clone, Debug)]
pub struct Candidate {
    search: u32,
    /// The number of the candidate within its search.
    number: u64,
    /// The case to run.
    pub case: Arc<Case>,
    /// Whether the failure must come before the heal, as in the best case. Most events of a passing run come after it.
    until_heal: bool,
    key: CaseHash,
}

/// The number of attempts to fail under other salts.
const RESTARTS_MAX: u32 = 50;

/// The maximum number of searches.
const SEARCHES_MAX: usize = 3;

/// The number of events after which a search pauses, so that others can begin.
const PAUSE_EVENTS: u64 = 1_500_000;

/// A reader can follow this many operations.
const READABLE_OPERATIONS: u32 = 10;

/// The same for switches between threads.
const READABLE_SWITCHES: u64 = 2;

/// The same for events, of which a report selects some.
const READABLE_EVENTS: u64 = 300;

/// A call to a cluster is as hard to follow as this many faults.
const FAULTS_PER_CALL: u32 = 3;

/// Each fault beyond the readable ones counts this much more. One fault with 20 calls explains more than 13 faults with 14 calls.
const EXCESS_FAULT_SURCHARGE: u32 = 5;

impl Candidate {
    /// Returns the options for the run.
    pub fn options(&self) -> RunOptions<'static> {
        RunOptions { fates: true, until_heal: self.until_heal, ..RunOptions::default() }
    }
}

/// Lets each search of a new shrinker conclude after this many runs in a row without a gain that a report shows. The search then only
/// checks that each remaining fault is necessary, so its result is still [minimal](Shrunk::minimal).
pub fn with_patience(mut shrinker: Shrinker, runs: u64) -> Shrinker {
    shrinker.searches[0].patience = Some(Patience::new(runs));
    shrinker
}

/// Lets a new shrinker try no random variations. They can lead to an easier bug of the same property, which is wrong if that bug is accepted.
pub fn without_variations(shrinker: Shrinker) -> Shrinker {
    Shrinker { may_vary: false, ..shrinker }
}

impl Shrinker {
    /// Creates a search for smaller cases than `case`, which fails with this signature and identity. The search ends
    /// when no smaller case is found, or when its runs have fired `events_max` events.
    pub fn new(spec: &Spec, case: &Case, signature: &str, identity: &str, events_max: u64) -> Shrinker {
        let premise = Premise::of(spec, case);
        let is_free = premise.is_empty();
        let first =
            Search::new(spec, case.clone(), Cause::new(signature, identity, premise), events_max.min(PAUSE_EVENTS));
        let may_condense = is_free && !spec.has_own_arrangement() && !is_hosted(spec) && case.nodes.len() > 1;
        Shrinker {
            case: case.clone(),
            spec: spec.clone(),
            may_condense,
            may_vary: may_condense,
            has_spare_nodes: is_free && case.nodes.len() > usize::from(*spec.nodes.start()).max(1),
            stage: Stage::Sketching,
            events_max,
            searches: vec![first],
            current: 0,
            begun: 1,
            restarts: 1,
            sampled_events: 0,
            vain: (0, 0),
        }
    }

    /// Returns the next case to run. `None` means to wait for a report, or the end of the [search](Self::is_finished).
    pub fn next_candidate(&mut self) -> Option<Candidate> {
        while !self.is_finished() {
            let candidate = self.searches[self.current].next_candidate();
            if candidate.is_some() || !self.searches[self.current].is_finished() {
                return candidate;
            }
            self.go_on();
        }
        None
    }

    /// Takes the outcome of a candidate. Reports on discarded candidates are useful too.
    pub fn report(&mut self, candidate: &Candidate, run: Result<Outcome, CaseError>) {
        if let Some(search) = self.searches.iter_mut().find(|search| search.number == candidate.search) {
            search.report(candidate, run);
        }
        if !self.is_finished() && self.searches[self.current].is_finished() {
            self.go_on();
        }
    }

    /// Whether the search has ended.
    pub fn is_finished(&self) -> bool {
        matches!(self.stage, Stage::Finished)
    }

    /// Returns the smallest failing case so far and its outcome, or nothing before the original case has failed.
    pub fn best(&self) -> Option<(&Case, &Outcome)> {
        self.searches[self.smallest()].best()
    }

    /// Returns the result of the search so far, or nothing before the original case has failed.
    pub fn shrunk(&self) -> Option<Shrunk> {
        let from = self.searches[0].shrunk()?.from;
        let (runs, events) = self.spent();
        Some(Shrunk { from, runs, events, ..self.searches[self.smallest()].shrunk()? })
    }

    /// Continues after the end of the current search: with another one, or with the smallest result.
    fn go_on(&mut self) {
        if self.current > 0 && self.searches[self.current].best().is_none() {
            let (runs, events) = self.searches.remove(self.current).spent();
            self.vain = (self.vain.0 + runs, self.vain.1 + events);
            self.current = 0;
        }
        let smallest = self.smallest();
        let left = self.events_max.saturating_sub(self.spent().1);
        let Some(shrunk) = self.searches[smallest].shrunk().filter(|_| left > 0) else {
            self.stage = Stage::Finished;
            return;
        };
        if matches!(self.stage, Stage::Sketching) {
            self.plan_condensing();
        }
        if let Stage::Sampling(miniatures) = &mut self.stage {
            self.sampled_events = self.vain.1;
            let is_done = (smallest > 0 && shrunk.to.faults <= READABLE_FAULTS) || self.searches.len() > SEARCHES_MAX;
            if !is_done && let Some(case) = miniatures.next(self.sampled_events) {
                return self.begin(case, left.min(PAUSE_EVENTS));
            } else if smallest > 0 {
                self.stage = Stage::Searching;
            }
        }
        if !matches!(mem::replace(&mut self.stage, Stage::Searching), Stage::Searching) {
            self.current = 0;
            match self.has_spare_nodes {
                true => self.restart(0, left),
                false => _ = self.searches[0].resume(left.min(PAUSE_EVENTS)),
            }
            return;
        }
        let is_tangled = self.searches[smallest].best().is_some_and(|(_, run)| variation::is_tangled(run));
        if is_tangled && mem::take(&mut self.may_vary) {
            self.begin(self.case.clone(), left.min(variation::EVENTS_MAX + PAUSE_EVENTS));
            return self.searches[self.current].vary();
        }
        // Under other salts, a single node mostly needs the same operations.
        let has_few_operations = shrunk.to.operations <= READABLE_OPERATIONS || shrunk.from.nodes == 1;
        let has_few_switches = self.searches[smallest].best().is_none_or(|(_, run)| switches(run) <= READABLE_SWITCHES);
        // A further search takes hundreds of runs. With limited patience, only too many faults or switches are worth them.
        let is_impatient = self.searches[0].patience.is_some();
        let is_readable =
            shrunk.to.faults <= READABLE_FAULTS && has_few_switches && (is_impatient || has_few_operations);
        let may_restart = self.restarts <= RESTARTS_MAX && self.vain.1 - self.sampled_events < PAUSE_EVENTS / 2;
        if !is_readable && self.searches.len() < SEARCHES_MAX + usize::from(self.has_spare_nodes) && may_restart {
            self.restart(self.restarts, left);
        } else if self.searches[smallest].resume(left) {
            self.current = smallest;
        } else {
            self.stage = Stage::Finished;
        }
    }

    /// Turns on splices if the sketch has left a long run, and miniatures if it has left many calls.
    fn plan_condensing(&mut self) {
        let sketch = self.searches[0].best().filter(|(_, outcome)| self.may_condense && !lacks_progress(outcome));
        let Some((_, outcome)) = sketch else { return };
        if outcome.starts.len() > miniature::OPERATIONS as usize {
            self.stage = Stage::Sampling(Box::new(Miniatures::of(&self.spec, &self.case)));
        }
        if outcome.events > READABLE_EVENTS {
            self.searches[0].allow_splices();
        }
    }

    /// Begins another search with the original case, under these salts.
    fn restart(&mut self, salts: u32, events_left: u64) {
        self.begin(salted(self.case.clone(), salts), events_left.min(PAUSE_EVENTS));
        self.restarts += 1;
    }

    /// Begins another search with this case. It pauses after `events_max` events.
    fn begin(&mut self, case: Case, events_max: u64) {
        self.searches.push(self.searches[0].again(self.begun, case, events_max));
        self.current = self.searches.len() - 1;
        self.begun += 1;
    }

    /// Returns the position of the search with the smallest result.
    fn smallest(&self) -> usize {
        // Where miniatures were needed, a call takes many more lines of the report than a fault.
        let weight = if self.sampled_events > 0 { FAULTS_PER_CALL } else { 1 };
        let size = |search: &Search| {
            let Size { faults, nodes, operations, virtual_ns } = search.shrunk()?.to;
            let surcharge = EXCESS_FAULT_SURCHARGE * faults.saturating_sub(READABLE_FAULTS);
            Some((faults + surcharge + weight * operations, nodes, switches(search.best()?.1), virtual_ns))
        };
        let sizes = self.searches.iter().enumerate().filter_map(|(index, search)| Some((size(search)?, index)));
        sizes.min().map_or(0, |(_, index)| index)
    }

    /// Returns the number of runs and events so far.
    fn spent(&self) -> (u64, u64) {
        let all = self.searches.iter().map(Search::spent).chain([self.vain]);
        all.fold((0, 0), |sum, (runs, events)| (sum.0 + runs, sum.1 + events))
    }
}
