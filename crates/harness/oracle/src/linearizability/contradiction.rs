//! The few operations that contradict each other.

use super::answer::Interval;
use super::model::Model;
use super::search::{Expected, OPEN, Present, Search, Step, Stop};

/// The most presents visited for one explanation, in addition to ten for each operation. Beyond that, it may name more
/// operations than necessary.
const EXPLAIN_VISITS_MAX: u64 = 10_000;

/// The same for each attempt to leave out operations, in addition to four for each operation.
const ATTEMPT_MAX: u64 = 1_000;

/// The most outputs that an explanation lists.
const POSSIBLE_MAX: usize = 16;

/// A reader can follow this many operations.
const READABLE_MAX: usize = 8;

/// An answer that no order of operations explains.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Contradiction<M: Model, T> {
    /// The operation with this answer.
    pub last: Call<M, T>,
    /// The outputs that the other answers allow; none if they are too many.
    pub possible: Vec<M::Output>,
    /// The operations whose answers contradict the last one, and the last write before it. They are in the order of their
    /// answers.
    pub others: Vec<Call<M, T>>,
}

/// An operation with its answer.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Call<M: Model, T> {
    /// The operation.
    pub operation: M::Operation,
    /// Its output; `None` if it was rejected.
    pub output: Option<M::Output>,
    /// The moment of its invocation.
    pub invoked: T,
    /// The moment of its answer.
    pub answered: T,
}

/// Explains the contradiction in the end of the step `last`.
pub(super) fn explain<M: Model, T: Clone>(
    starts: &[Present<M>],
    steps: &[Step<M>],
    intervals: &[Interval<T>],
    last: usize,
) -> Option<Contradiction<M, T>> {
    let mut past = Past { starts, steps, last, doubts_rejections: true };
    let mut others = past.smallest();
    // An outage leaves many rejections. Each could explain the answer if it had taken effect after all, and doubles the search.
    if others.len() > READABLE_MAX && others.iter().any(|at| steps[*at].output == Expected::Nothing) {
        past.doubts_rejections = false;
        others = past.smallest();
    }
    others.extend(past.last_write().filter(|at| !others.contains(at)));
    sort_steps(&mut others, &|at| steps[at].ended);
    let possible = past.possible(&others);
    let call = |at: usize| {
        let output = if let Expected::Only(output) = &steps[at].output { Some(output.clone()) } else { None };
        let Interval { began, ended, .. } = intervals[at].clone();
        Some(Call { operation: steps[at].operation.clone(), output, invoked: began, answered: ended? })
    };
    Some(Contradiction { last: call(last)?, possible, others: others.into_iter().filter_map(call).collect() })
}

/// The operations of which the last one has an unexplained answer.
struct Past<'a, M: Model> {
    starts: &'a [Present<M>],
    steps: &'a [Step<M>],
    last: usize,
    /// Whether the explanation names each rejection that it relies on.
    doubts_rejections: bool,
}

impl<M: Model> Past<'_, M> {
    /// Returns steps whose answers contradict the last one. None of them can be left out.
    fn smallest(&self) -> Vec<usize> {
        let mut steps: Vec<usize> =
            (0..self.steps.len()).filter(|at| *at != self.last && self.steps[*at].ended != OPEN).collect();
        sort_steps(&mut steps, &|at| self.steps[at].ended);
        let mut visits = 0;
        // The reason is mostly recent.
        let mut recent = 4;
        while recent < steps.len() {
            let last = steps[steps.len() - recent..].to_vec();
            if self.judge(&self.weaker(&last), &mut visits).err() == Some(Stop::Exhausted) {
                steps = last;
            } else {
                recent *= 4;
            }
        }
        let visits_max = EXPLAIN_VISITS_MAX + 10 * self.steps.len() as u64;
        let mut size = steps.len();
        while size > 0 {
            let mut at = 0;
            while at < steps.len() && visits < visits_max {
                let end = steps.len().min(at + size);
                let fewer = [&steps[..at], &steps[end..]].concat();
                if self.judge(&self.weaker(&fewer), &mut visits).err() == Some(Stop::Exhausted) {
                    steps = fewer;
                } else {
                    at = end;
                }
            }
            size /= 2;
        }
        steps
    }

    /// Returns the steps without the answers of all but the last and the `kept` ones. The others take effect before they end,
    /// but their outputs do not matter.
    fn weaker(&self, kept: &[usize]) -> Vec<Step<M>> {
        let mut steps = self.steps.to_vec();
        for (at, step) in steps.iter_mut().enumerate() {
            let is_given = !self.doubts_rejections && step.output == Expected::Nothing;
            if at != self.last && step.ended != OPEN && !is_given && !kept.contains(&at) {
                step.ignore_answer();
            }
        }
        steps
    }

    fn judge(&self, steps: &[Step<M>], visits: &mut u64) -> Result<Present<M>, Stop> {
        let open: Vec<usize> = (0..steps.len()).filter(|at| steps[*at].may_strike()).collect();
        let mut search = Search::new(steps, &open, self.starts);
        let found = search.find(OPEN, ATTEMPT_MAX + 4 * steps.len() as u64);
        *visits += search.visits();
        found
    }

    /// Returns all outputs that the last step could have had after the `kept` ones. Returns none if they are too many, because
    /// an incomplete list would deny the others.
    fn possible(&self, kept: &[usize]) -> Vec<M::Output> {
        let mut steps = self.weaker(kept);
        let mut possible = Vec::new();
        if self.steps[self.last].output == Expected::Nothing {
            return possible;
        }
        steps[self.last].is_asked = true;
        while possible.len() <= POSSIBLE_MAX {
            steps[self.last].output = Expected::Not(possible.clone());
            let present = match self.judge(&steps, &mut 0) {
                Ok(present) => present,
                Err(Stop::Exhausted) => return possible,
                Err(Stop::Budget) => break,
            };
            let Some(output) = present.guess(self.last) else { break };
            possible.push(output.clone());
        }
        Vec::new()
    }

    /// Returns the last write that ended before the last operation began.
    fn last_write(&self) -> Option<usize> {
        let is_write = |step: &Step<M>| match &step.output {
            Expected::Only(output) => M::writes(&step.operation, Some(output)),
            _ => false,
        };
        let began = self.steps[self.last].began;
        let earlier = (0..self.steps.len()).filter(|at| self.steps[*at].ended < began && is_write(&self.steps[*at]));
        earlier.max_by_key(|at| self.steps[*at].ended)
    }
}

impl<M: Model> Step<M> {
    /// Lets the step end with any output. A rejected step may have taken effect.
    fn ignore_answer(&mut self) {
        if self.output == Expected::Nothing {
            self.ended = OPEN;
        }
        // Reads without an output say nothing.
        self.output = if M::writes(&self.operation, None) { Expected::Not(Vec::new()) } else { Expected::Nothing };
    }
}

/// A sort is much code, so it is compiled once, and not for each model.
fn sort_steps(steps: &mut [usize], key: &dyn Fn(usize) -> u64) {
    steps.sort_by_key(|at| key(*at));
}
