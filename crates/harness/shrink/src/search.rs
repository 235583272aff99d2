//! A search that begins with one failing case.

use std::collections::{BTreeMap, VecDeque};
use std::mem;
use std::sync::Arc;

use super::cause::{Cause, lacks_progress, without_faults, without_work};
use super::edit::Best;
use super::pass::{STATED_LATENCIES_MAX, stated_latencies};
use super::patience::Patience;
use super::premise::Premise;
use super::round::Round;
use super::size::Size;
use super::variation::{self, Variations};
use super::walk::{Next, Walk};
use super::{Candidate, Shrunk};
use sim::{Case, CaseError, Outcome, Spec, content_hash};

/// A search that begins with one failing case.
///
/// Candidates are judged in the order of their creation, no matter when their reports arrive. While one is running, the
/// next ones assume that it does not fail. If it fails, they are discarded. So the number of parallel runs changes only
/// the duration of the search, not its result.
pub(super) struct Search {
    /// The number of earlier searches.
    pub(super) number: u32,
    /// Whether the first case must fail before the heal.
    until_heal: bool,
    spec: Spec,
    cause: Cause,
    events_max: u64,
    /// Without it, the search goes on until no pass succeeds.
    pub(super) patience: Option<Patience>,
    from: Option<Size>,
    best: Best,
    walk: Walk,
    /// The best case and the position of the search before latencies became items.
    before_latencies: Option<(Best, Walk)>,
    /// Candidates without a judgement, in order.
    pending: VecDeque<Pending>,
    numbers: u64,
    /// Runs without the failure, by the hash of their case.
    passed: BTreeMap<CaseHash, Passed>,
    runs: u64,
    events: u64,
    state: State,
}

/// The key of all knowledge about a case. It is computed once.
pub(super) type CaseHash = u64;

struct Pending {
    number: u64,
    case: Arc<Case>,
    key: CaseHash,
    /// The position of the search at the creation of this candidate.
    walk: Walk,
    verdict: Option<Verdict>,
}

enum Verdict {
    Fails(Box<Outcome>),
    Passes,
}

/// A run without the same failure.
#[derive(Clone, Copy)]
struct Passed {
    events: u64,
    /// Whether its cost is counted. The cost of a discarded candidate counts only if its turn comes again.
    counted: bool,
}

enum State {
    /// All further candidates depend on one run.
    Asking(Question),
    Searching,
    /// No pass makes the case smaller any more.
    Minimal,
    /// The budget of events is used up, or the sketch has ended.
    CutShort,
    /// The original case did not fail.
    NotReproduced,
}

/// A single run. The last three are the controls of the [cause](super::cause).
enum Question {
    /// Does the original case fail? The passes need its outcome.
    Original,
    OriginalWithoutFaults,
    OriginalWithoutWork,
    /// Does this failing candidate fail without its faults too?
    WithoutFaults(Box<Best>),
}

impl Search {
    /// Creates the first search for smaller cases than `case`. It pauses when its runs have fired `events_max` events.
    pub(super) fn new(spec: &Spec, case: Case, cause: Cause, events_max: u64) -> Search {
        Search {
            number: 0,
            until_heal: false,
            spec: spec.clone(),
            cause,
            events_max,
            patience: None,
            from: None,
            walk: Walk::start(Round::sketch_of(&case)),
            best: Best { case, outcome: None },
            before_latencies: None,
            pending: VecDeque::new(),
            numbers: 0,
            passed: BTreeMap::new(),
            runs: 0,
            events: 0,
            state: State::Asking(Question::Original),
        }
    }

    /// Creates a search for the same failure that begins with another case.
    pub(super) fn again(&self, number: u32, case: Case, events_max: u64) -> Search {
        let until_heal = self.best.fails_before_heal().unwrap_or(false);
        let search = Search::new(&self.spec, case, self.cause.clone(), events_max);
        let patience = self.patience.map(Patience::renewed);
        Search { number, until_heal, patience, walk: self.walk.restarted(), ..search }
    }

    /// Lets this search, and those that [follow](Self::again) it, cut periods out of the run.
    pub(super) fn allow_splices(&mut self) {
        self.walk.splices = true;
    }

    /// Lets this search begin with random variations of its case.
    pub(super) fn vary(&mut self) {
        self.walk.variations = Some(Variations::of(&self.best.case));
        // The original case can fail after its heal, even if a smaller one fails before.
        self.until_heal = false;
    }

    /// Returns the next case to run. `None` means to wait for a report, or the end of the [search](Self::is_finished).
    pub(super) fn next_candidate(&mut self) -> Option<Candidate> {
        loop {
            let case = match &self.state {
                State::Asking(question) if self.pending.is_empty() => {
                    question.case(&self.best.case, &self.cause.premise)
                }
                State::Searching => self.next_edited()?,
                _ => return None,
            };
            let candidate = self.hand_out(Arc::new(case));
            if matches!(self.state, State::Searching) {
                self.walk.passed();
            }
            if !self.passed.contains_key(&candidate.key) {
                return Some(candidate);
            }
            if let Some(last) = self.pending.back_mut() {
                last.verdict = Some(Verdict::Passes);
            }
            self.judge();
        }
    }

    /// Takes the outcome of a candidate. Reports on discarded candidates are useful too.
    pub(super) fn report(&mut self, candidate: &Candidate, run: Result<Outcome, CaseError>) {
        let events = run.as_ref().map_or(0, |outcome| outcome.events);
        let verdict = run
            .ok()
            .filter(|outcome| self.cause.is_shown_by(outcome))
            .map_or(Verdict::Passes, |outcome| Verdict::Fails(Box::new(outcome)));
        if matches!(verdict, Verdict::Passes) {
            let fresh = Passed { events, counted: false };
            self.passed.entry(candidate.key).or_insert(fresh);
        }
        if let Some(pending) = self.pending.iter_mut().find(|pending| pending.number == candidate.number) {
            pending.verdict = Some(verdict);
        }
        self.judge();
    }

    /// Goes on with a search that was cut short, for this many events. Returns whether it was.
    pub(super) fn resume(&mut self, events: u64) -> bool {
        let is_cut_short = matches!(self.state, State::CutShort);
        if is_cut_short {
            self.events_max = self.events + events;
            self.state = State::Searching;
        }
        is_cut_short
    }

    /// Returns the number of runs and events so far.
    pub(super) fn spent(&self) -> (u64, u64) {
        (self.runs, self.events)
    }

    /// Whether the search has ended.
    pub(super) fn is_finished(&self) -> bool {
        matches!(self.state, State::Minimal | State::CutShort | State::NotReproduced)
    }

    /// Returns the smallest failing case so far and its outcome, or nothing before the original case has failed.
    pub(super) fn best(&self) -> Option<(&Case, &Outcome)> {
        let best = self.smallest();
        best.outcome.as_ref().map(|outcome| (&best.case, outcome))
    }

    /// Returns the result of the search so far, or nothing before the original case has failed.
    pub(super) fn shrunk(&self) -> Option<Shrunk> {
        Some(Shrunk {
            from: self.from?,
            to: self.smallest().size()?,
            runs: self.runs,
            events: self.events,
            minimal: matches!(self.state, State::Minimal),
        })
    }

    /// Returns the best case. While latencies are items, this is the case before them: most of these items are
    /// superfluous.
    fn smallest(&self) -> &Best {
        self.before_latencies.as_ref().map_or(&self.best, |(before, _)| before)
    }

    fn hand_out(&mut self, case: Arc<Case>) -> Candidate {
        self.numbers += 1;
        let number = self.numbers;
        let until_heal = self.best.fails_before_heal().unwrap_or(self.until_heal);
        let key = content_hash(&(&*case, until_heal));
        let walk = self.walk.clone();
        self.pending.push_back(Pending { number, case: Arc::clone(&case), key, walk, verdict: None });
        Candidate { search: self.number, number, case, until_heal, key }
    }

    /// Returns the next case of the passes.
    fn next_edited(&mut self) -> Option<Case> {
        loop {
            self.state = match self.walk.next(&self.best, &self.spec, &self.cause.premise) {
                Next::Try(case) => return Some(*case),
                // Pending candidates may still change the best case.
                _ if !self.pending.is_empty() => return None,
                Next::DecideLatencies => {
                    self.decide_latencies();
                    continue;
                }
                Next::Sketched => {
                    self.walk = Walk::start(Round::Thorough);
                    State::CutShort
                }
                Next::Finished => State::Minimal,
            };
            return None;
        }
    }

    /// Keeps the latencies as items if they are few. Otherwise returns to the case before them.
    fn decide_latencies(&mut self) {
        let few = stated_latencies(&self.best.case).count() <= STATED_LATENCIES_MAX;
        match self.before_latencies.take() {
            Some((best, walk)) if !few => {
                self.best = best;
                self.walk.go_back(walk);
            }
            _ => self.walk.keep(),
        }
    }

    /// Judges all candidates whose turn has come.
    fn judge(&mut self) {
        while let Some(Pending { verdict: Some(_), .. }) = self.pending.front() {
            let Some(Pending { case, key, walk, verdict: Some(verdict), .. }) = self.pending.pop_front() else {
                return;
            };
            // `self.walk` can be a round ahead, depending on the number of parallel runs.
            let (may_conclude, is_varying) = (walk.may_conclude(), walk.variations.is_some());
            let failed = match verdict {
                Verdict::Passes => {
                    self.count_passed(key);
                    None
                }
                Verdict::Fails(outcome) => {
                    self.count(outcome.events);
                    // Later candidates assumed that this one passes.
                    self.pending.clear();
                    self.walk = walk;
                    Some((Arc::unwrap_or_clone(case).with_learned(&outcome), *outcome))
                }
            };
            match (mem::replace(&mut self.state, State::Searching), failed) {
                (State::Asking(question), failed) => self.answer(question, failed),
                (_, Some((case, outcome))) => self.consider(case, outcome),
                (_, None) => {}
            }
            if matches!(self.state, State::Searching) && self.is_patience_used_up() && may_conclude {
                self.conclude();
            }
            if matches!(self.state, State::Searching) && is_varying && self.events >= variation::EVENTS_MAX {
                self.walk.begin(Round::Thorough);
                self.pending.clear();
            }
            if matches!(self.state, State::Searching) && self.events >= self.events_max {
                self.state = State::CutShort;
                if let Some(next) = self.pending.front() {
                    self.walk = next.walk.clone();
                }
                self.pending.clear();
            }
        }
    }

    /// Notes the gain of the last run, if it had one.
    fn is_patience_used_up(&mut self) -> bool {
        let best = self.before_latencies.as_ref().map_or(&self.best, |(before, _)| before);
        self.patience.as_mut().is_some_and(|patience| patience.is_used_up(best, self.runs))
    }

    /// Skips to the last round.
    fn conclude(&mut self) {
        self.walk.begin(Round::Last);
        self.pending.clear();
        if let Some((before, _)) = self.before_latencies.take() {
            self.best = before;
        }
    }

    /// Takes the run of a question, if it failed.
    fn answer(&mut self, question: Question, failed: Option<(Case, Outcome)>) {
        match (question, failed) {
            (Question::Original, Some((case, outcome))) if self.cause.is_kept_by(&case, &outcome) => {
                self.cause.demand_strikes(&case, &outcome);
                if lacks_progress(&outcome) {
                    self.state = State::Asking(Question::OriginalWithoutFaults);
                }
                self.best = Best { case, outcome: Some(outcome) };
                self.from = self.best.size();
            }
            (Question::Original, _) => self.state = State::NotReproduced,
            // Under other salts, the case lacks progress for another reason than in the first search.
            (Question::OriginalWithoutFaults, Some(_)) if self.cause.needs_faults => {
                (self.state, self.best.outcome, self.from) = (State::NotReproduced, None, None);
            }
            (Question::OriginalWithoutFaults, failed) => {
                self.cause.needs_faults = failed.is_none();
                self.state = State::Asking(Question::OriginalWithoutWork);
            }
            (Question::OriginalWithoutWork, failed) => {
                if let (Some(_), Some(outcome)) = (failed, &self.best.outcome) {
                    self.cause.demand_work(&self.best.case, outcome);
                }
            }
            (Question::WithoutFaults(_), Some(_)) => self.walk.passed(),
            (Question::WithoutFaults(candidate), None) => self.take(*candidate),
        }
    }

    /// Handles a candidate of the passes that failed.
    fn consider(&mut self, case: Case, outcome: Outcome) {
        if !self.walk.accepts(&self.best, &outcome) || !self.cause.is_kept_by(&case, &outcome) {
            return self.walk.passed();
        }
        let candidate = Best { case, outcome: Some(outcome) };
        match self.cause.needs_faults {
            true => self.state = State::Asking(Question::WithoutFaults(Box::new(candidate))),
            false => self.take(candidate),
        }
    }

    fn take(&mut self, best: Best) {
        let before = self.walk.states_latencies().then(|| self.walk.clone());
        self.walk.failed();
        let best_before = mem::replace(&mut self.best, best);
        self.before_latencies = before.map(|walk| (best_before, walk)).or(self.before_latencies.take());
    }

    fn count(&mut self, events: u64) {
        self.runs += 1;
        self.events += events;
    }

    fn count_passed(&mut self, key: CaseHash) {
        let passed = self.passed.get_mut(&key).expect("a verdict was kept when it was reported");
        let Passed { events, counted } = *passed;
        passed.counted = true;
        if !counted {
            self.count(events);
        }
    }
}

impl Question {
    fn case(&self, best: &Case, premise: &Premise) -> Case {
        match self {
            Question::Original => best.clone(),
            Question::OriginalWithoutFaults => without_faults(best, premise),
            Question::OriginalWithoutWork => without_work(best, premise),
            Question::WithoutFaults(candidate) => without_faults(&candidate.case, premise),
        }
    }
}
