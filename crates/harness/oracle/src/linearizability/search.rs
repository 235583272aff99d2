//! The search for an order of operations that explains all answers so far.

use std::collections::BTreeMap;

use super::model::Model;
use super::trail::Trail;

/// The end of an operation without an answer.
pub(super) const OPEN: u64 = u64::MAX;

/// A comparison of this many presents costs as much as a visit.
const COMPARED_PER_VISIT: u64 = 64;

/// An operation, as a search sees it.
#[derive(Clone, Debug)]
pub(super) struct Step<M: Model> {
    pub(super) operation: M::Operation,
    /// The number of the event with which the operation began.
    pub(super) began: u64,
    /// The number of the event with which it ended, or [`OPEN`]. An open operation takes effect at any time, or never.
    pub(super) ended: u64,
    pub(super) output: Expected<M::Output>,
    /// Whether the operation can wait until another one needs it. See [`Model::yields`].
    pub(super) is_lazy: bool,
    /// Whether a search must keep its output although it has ended. For all such steps, each present would copy thousands of outputs.
    pub(super) is_asked: bool,
}

/// The outputs that an operation may have.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(super) enum Expected<O> {
    Only(O),
    /// Any but these.
    Not(Vec<O>),
    /// The operation was rejected, and never takes effect.
    Nothing,
}

/// A possible present: some steps took effect, in an order that explains their outputs.
#[derive(Clone, Debug)]
pub(super) struct Present<M: Model> {
    state: M,
    /// Steps from here on have not taken effect.
    next: usize,
    /// Earlier steps that have ended and still must take effect.
    left: Vec<usize>,
    /// The open or [asked](Step::is_asked) steps that took effect, in their order, with their outputs.
    guessed: Vec<(usize, M::Output)>,
    /// The order of the steps. Only a search for [the order](super::History::order) keeps it.
    pub(super) trail: Option<Trail>,
}

/// A present that needs no further visit, and whether it is [moot](Search::is_moot).
type DeadEnd<M> = (Present<M>, bool);

/// The reason for the end of a search.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) enum Stop {
    /// No order explains the answers.
    Exhausted,
    /// There are too many orders.
    Budget,
}

/// A depth-first search that remembers dead ends (Wing and Gong 1993, Lowe 2017).
///
/// The search knows all answers from the beginning. So it lets an open step take effect only if a later answer may show it.
/// For example, `put a` was lost, and the next answers are `ok` for `append b` and "cb" for `get`. Then "a" explains nothing.
pub(super) struct Search<'a, M: Model> {
    steps: &'a [Step<M>],
    /// The open steps that can change the state.
    open: &'a [usize],
    todo: Vec<Todo<M>>,
    /// By the steps that have ended: `next` and `left` of a present.
    dead_ends: BTreeMap<(usize, Vec<usize>), Vec<DeadEnd<M>>>,
    visits: u64,
    scope: Scope,
}

/// The answers that matter to a search.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) enum Scope {
    /// The search knows them all.
    Known,
    /// Later ones may tell about each state.
    Future,
}

/// The next thing to do.
enum Todo<M: Model> {
    /// Visit a present.
    Visit(Present<M>),
    /// Let open steps take effect after a present. The first list begins with it, and goes on with all that follow from it so
    /// far. The second list has the indices of those that no further step has followed yet.
    Open(Vec<Present<M>>, Vec<usize>),
    /// Visit a present that follows from open steps. The other ones are on the list already.
    Follow(Present<M>),
    /// Remember a dead end.
    Refute(Present<M>),
}

/// Steps that may be the next to depend on the state.
struct Window<'a, M: Model> {
    /// They tell something about the state.
    told: Vec<usize>,
    /// They changed nothing, although they could have, or their outputs do not matter.
    failed: Vec<usize>,
    /// They have no answer, and their effect depends on the state.
    open: Vec<usize>,
    /// The operations that may take effect before.
    between: Vec<&'a M::Operation>,
}

impl<M: Model> Default for Present<M> {
    fn default() -> Present<M> {
        Present { state: M::default(), next: 0, left: Vec::new(), guessed: Vec::new(), trail: None }
    }
}

impl<'a, M: Model> Search<'a, M> {
    pub(super) fn new(steps: &'a [Step<M>], open: &'a [usize], starts: &[Present<M>]) -> Search<'a, M> {
        let todo = starts.iter().rev().cloned().map(Todo::Visit).collect();
        Search { steps, open, todo, dead_ends: BTreeMap::new(), visits: 0, scope: Scope::Known }
    }

    /// Sets the answers that matter.
    pub(super) fn with_scope(self, scope: Scope) -> Search<'a, M> {
        Search { scope, ..self }
    }

    /// Returns the number of presents that the search has visited.
    pub(super) fn visits(&self) -> u64 {
        self.visits
    }

    /// Returns the next present in which all steps took effect that ended before `end`.
    pub(super) fn find(&mut self, end: u64, visits_max: u64) -> Result<Present<M>, Stop> {
        while let Some(todo) = self.todo.pop() {
            self.visits += 1;
            if self.visits > visits_max {
                return Err(Stop::Budget);
            }
            let found = match todo {
                Todo::Visit(present) => self.visit(present, end, |present| Todo::Open(vec![present], vec![0])),
                Todo::Follow(present) => self.visit(present, end, Todo::Refute),
                Todo::Open(reached, untried) => {
                    self.try_open(reached, untried);
                    None
                }
                Todo::Refute(present) => {
                    self.add_dead_end(present);
                    None
                }
            };
            if let Some(found) = found {
                return Ok(found);
            }
        }
        Err(Stop::Exhausted)
    }

    /// Returns the present if it is the goal. Otherwise lets each step that has ended take effect next, and then goes on with
    /// `rest`.
    fn visit(&mut self, present: Present<M>, end: u64, rest: fn(Present<M>) -> Todo<M>) -> Option<Present<M>> {
        if self.is_dead_end(&present) {
            return None;
        }
        let (due, _) = self.due(&present);
        if due.iter().all(|at| self.steps[*at].ended >= end || self.steps[*at].is_lazy) {
            return Some(present);
        }
        let mut found = Vec::new();
        for at in due.iter().filter(|at| !self.steps[**at].is_lazy) {
            self.try_step(&present, &due, *at, &mut found);
        }
        self.todo.push(rest(present));
        self.todo.extend(found.into_iter().rev().map(Todo::Visit));
        None
    }

    /// Returns the steps that have ended and can take effect next, in the order of their ends, and the first end. Steps that
    /// began later cannot be next.
    fn due(&self, present: &Present<M>) -> (Vec<usize>, u64) {
        let mut due = present.left.clone();
        let limit = |at: &usize| if self.steps[*at].is_lazy { OPEN } else { self.steps[*at].ended };
        let mut first_end = due.iter().map(limit).min().unwrap_or(OPEN);
        for at in present.next..self.steps.len() {
            let step = &self.steps[at];
            if step.began > first_end {
                break;
            }
            if step.must_happen() {
                due.push(at);
                first_end = first_end.min(limit(&at));
            }
        }
        due.retain(|at| self.steps[*at].began < first_end);
        due.sort_by_key(|at| self.steps[*at].ended);
        (due, first_end)
    }

    /// Lets one more open step take effect after the last untried present, if a later answer may show it.
    fn try_open(&mut self, mut reached: Vec<Present<M>>, mut untried: Vec<usize>) {
        let Some(from) = untried.pop() else { return self.todo.push(Todo::Refute(reached.swap_remove(0))) };
        let window = self.window(&reached[0]);
        let (due, first_end) = self.due(&reached[from]);
        let may_follow = |at: &&usize| self.steps[**at].began < first_end && !self.steps[**at].is_lazy;
        let (known, mut found) = (reached.len(), Vec::new());
        let mut tried: Vec<&M::Operation> = Vec::new();
        for at in self.open.iter().filter(may_follow) {
            // Equal operations take effect in the order of their starts.
            let operation = &self.steps[*at].operation;
            if reached[from].has_guessed(*at) || tried.contains(&operation) {
                continue;
            }
            tried.push(operation);
            self.try_step(&reached[from], &due, *at, &mut found);
            for next in found.drain(..) {
                self.visits += 1 + reached.len() as u64 / COMPARED_PER_VISIT;
                let is_shown = self.is_shown(&window, &reached[from].state, &next.state);
                let goes_on =
                    || window.open.iter().any(|later| later != at && self.may_succeed(&window, *later, &next.state));
                if (is_shown || goes_on()) && !reached.iter().any(|known| known.is_as_good_as(&next)) {
                    reached.push(next);
                }
            }
        }
        let follow: Vec<Todo<M>> = reached[known..].iter().rev().cloned().map(Todo::Follow).collect();
        untried.extend((known..reached.len()).rev());
        self.todo.push(Todo::Open(reached, untried));
        self.todo.extend(follow);
    }

    /// Returns the steps whose answers may be the next to depend on the state.
    fn window(&self, present: &Present<M>) -> Window<'a, M> {
        let mut window = Window { told: Vec::new(), failed: Vec::new(), open: Vec::new(), between: Vec::new() };
        let mut first_end = OPEN;
        for at in present.left.iter().copied().chain(present.next..self.steps.len()) {
            let step = &self.steps[at];
            if at >= present.next && step.began > first_end {
                break;
            }
            if !step.must_happen() {
                continue;
            }
            window.between.push(&step.operation);
            if M::reads(&step.operation) {
                if step.has_failed() {
                    window.failed.push(at);
                } else {
                    window.told.push(at);
                    first_end = first_end.min(step.ended);
                }
            }
        }
        for steps in [&mut window.told, &mut window.failed] {
            steps.retain(|at| self.steps[*at].began < first_end);
        }
        for at in self.open.iter().copied().filter(|at| !present.has_guessed(*at)) {
            let operation = &self.steps[at].operation;
            window.between.push(operation);
            window.open.extend(M::reads(operation).then_some(at));
        }
        window
    }

    /// Whether a later answer may show that a step changed the state: it follows from the state `after`, or a failure needs that
    /// the state `before` is gone. For example, x is 1, and `write 2` was lost. Then `swap 1 for 3` fails.
    fn is_shown(&self, window: &Window<'_, M>, before: &M, after: &M) -> bool {
        self.scope == Scope::Future
            || window.told.iter().chain(&window.failed).any(|at| self.steps[*at].may_follow(after, &window.between))
            || window.failed.iter().any(|at| {
                self.may_succeed(window, *at, before)
                    || self.steps[*at].has_any_output() && self.may_succeed(window, *at, after)
            })
    }

    /// Whether no later answer depends on the state, unless an operation replaces it.
    fn is_moot(&self, present: &Present<M>) -> bool {
        let window = self.window(present);
        !self.is_shown(&window, &present.state, &present.state)
            && !window.open.iter().any(|at| self.may_succeed(&window, *at, &present.state))
    }

    /// Whether a step may change the state, at once or after other steps in the window.
    fn may_succeed(&self, window: &Window<'_, M>, at: usize, state: &M) -> bool {
        state.leads_to(&self.steps[at].operation, None, &window.between)
    }

    /// Adds the presents after a step takes effect, alone or after a lazy one that it needs.
    fn try_step(&self, present: &Present<M>, due: &[usize], at: usize, found: &mut Vec<Present<M>>) {
        let step = &self.steps[at];
        let mut alone = present.clone();
        let output = alone.state.apply(&step.operation);
        let lazy: Vec<usize> = due.iter().copied().filter(|at| self.steps[*at].is_lazy).collect();
        // Steps that ended before this one began, or before any that took effect.
        let floor = if lazy.is_empty() { 0 } else { step.began.max(present.floor(self.steps)) };
        let is_possible = |output: &M::Output, helper: Option<usize>| {
            let is_missing = |at: &usize| {
                let lazy = &self.steps[*at];
                Some(*at) != helper && lazy.ended < floor && !M::yields(&lazy.operation, Some(output))
            };
            step.output.allows(output) && !lazy.iter().any(is_missing)
        };
        if is_possible(&output, None) && (step.ended != OPEN || alone.state != present.state) {
            alone.take(at, &output, self.steps);
            found.push(alone);
        }
        let open = self.open.iter().copied().filter(|at| self.steps[*at].is_lazy && !present.has_guessed(*at));
        let open = open.filter(|_| step.ended != OPEN);
        for helper in lazy.iter().copied().chain(open) {
            let first = &self.steps[helper];
            if due.iter().any(|at| self.steps[*at].ended < first.began) {
                continue;
            }
            let mut both = present.clone();
            let outputs = (both.state.apply(&first.operation), both.state.apply(&step.operation));
            if outputs.1 != output && is_possible(&outputs.1, Some(helper)) {
                both.take(helper, &outputs.0, self.steps);
                both.take(at, &outputs.1, self.steps);
                found.push(both);
            }
        }
    }

    fn is_dead_end(&self, present: &Present<M>) -> bool {
        if self.dead_ends.is_empty() {
            return false;
        }
        let known = self.dead_ends.get(&(present.next, present.left.clone()));
        known.is_some_and(|known| {
            known.iter().any(|(known, _)| known.is_as_good_as(present))
                || known.iter().any(|(known, is_moot)| *is_moot && known.used_no_more(present)) && self.is_moot(present)
        })
    }

    /// Remembers a present that needs no further visit.
    pub(super) fn add_dead_end(&mut self, present: Present<M>) {
        let is_moot = self.is_moot(&present);
        let known = self.dead_ends.entry((present.next, present.left.clone())).or_default();
        known.retain(|(known, _)| !present.is_as_good_as(known));
        known.push((present, is_moot));
    }
}

impl<M: Model> Present<M> {
    /// Returns the latest beginning of a step that took effect.
    fn floor(&self, steps: &[Step<M>]) -> u64 {
        let guessed = self.guessed.iter().map(|(at, _)| *at);
        guessed.chain(self.next.checked_sub(1)).map(|at| steps[at].began).max().unwrap_or(0)
    }

    fn has_guessed(&self, at: usize) -> bool {
        self.guess(at).is_some()
    }

    /// Takes note of the effect of a step.
    fn take(&mut self, at: usize, output: &M::Output, steps: &[Step<M>]) {
        self.trail.iter_mut().for_each(|trail| trail.push(at));
        if steps[at].ended == OPEN || steps[at].is_asked {
            let place = self.guessed.partition_point(|(guessed, _)| *guessed < at);
            self.guessed.insert(place, (at, output.clone()));
        }
        if steps[at].must_happen() {
            self.pass(at, steps);
        }
    }

    /// Removes an ended step from the list of steps without an effect.
    fn pass(&mut self, at: usize, steps: &[Step<M>]) {
        if at >= self.next {
            self.left.extend((self.next..at).filter(|at| steps[*at].must_happen()));
            self.next = at + 1;
        } else {
            self.left.retain(|left| *left != at);
        }
    }

    /// Whether this present allows each future of another one: it has the same state, and used no other open steps.
    fn is_as_good_as(&self, other: &Present<M>) -> bool {
        let is_same = (self.next, &self.left, &self.state) == (other.next, &other.left, &other.state);
        is_same && self.used_no_more(other)
    }

    fn used_no_more(&self, other: &Present<M>) -> bool {
        self.guessed.len() <= other.guessed.len() && self.guessed.iter().all(|(at, _)| other.has_guessed(*at))
    }

    /// Takes note of the end of a step. Returns whether the present is still possible.
    pub(super) fn end(&mut self, at: usize, steps: &[Step<M>]) -> bool {
        if let Ok(guess) = self.guessed.binary_search_by_key(&at, |(guessed, _)| *guessed) {
            let (_, output) = self.guessed.remove(guess);
            self.pass(at, steps);
            return steps[at].output.allows(&output);
        }
        if at < self.next && steps[at].must_happen() {
            let place = self.left.partition_point(|left| *left < at);
            self.left.insert(place, at);
        }
        true
    }

    /// Whether a step took effect.
    pub(super) fn has_taken(&self, at: usize, steps: &[Step<M>]) -> bool {
        self.has_guessed(at) || steps[at].must_happen() && at < self.next && !self.left.contains(&at)
    }

    /// Forgets all steps but these.
    pub(super) fn keep(&mut self, kept: &[usize]) {
        let place = |at: usize| kept.partition_point(|kept| *kept < at);
        self.next = place(self.next);
        self.left.iter_mut().for_each(|at| *at = place(*at));
        self.guessed.retain(|(at, _)| kept.contains(at));
        self.guessed.iter_mut().for_each(|(at, _)| *at = place(*at));
    }

    /// Returns this present for a search whose open steps begin at `first`.
    pub(super) fn without_guesses_before(&self, first: usize) -> Present<M> {
        let mut present = self.clone();
        // `floor` still needs the guesses from `next` on.
        present.guessed.retain(|(at, _)| *at >= first.min(self.next));
        present
    }

    /// Returns the output of a step if it could have had several.
    pub(super) fn guess(&self, at: usize) -> Option<&M::Output> {
        let guess = self.guessed.binary_search_by_key(&at, |(guessed, _)| *guessed).ok()?;
        Some(&self.guessed[guess].1)
    }
}

impl<M: Model> Step<M> {
    /// Returns an open step.
    pub(super) fn new(operation: M::Operation, began: u64) -> Step<M> {
        let is_lazy = M::yields(&operation, None);
        Step { operation, began, ended: OPEN, output: Expected::Not(Vec::new()), is_lazy, is_asked: false }
    }

    pub(super) fn end(&mut self, now: u64, output: Expected<M::Output>) {
        // The output of a lazy operation is the same in each state. Another one is a contradiction.
        let is_constant = || output == Expected::Nothing || output.allows(&M::default().apply(&self.operation));
        self.is_lazy = self.is_lazy && is_constant();
        (self.ended, self.output) = (now, output);
    }

    /// Whether the step has ended and took effect before.
    pub(super) fn must_happen(&self) -> bool {
        self.ended != OPEN && self.output != Expected::Nothing
    }

    /// Whether the answer tells more than a possible failure.
    pub(super) fn tells(&self) -> bool {
        self.must_happen() && M::reads(&self.operation) && !self.has_failed()
    }

    /// Whether the step is open and can change the state.
    pub(super) fn may_strike(&self) -> bool {
        self.ended == OPEN && M::writes(&self.operation, None)
    }

    fn has_any_output(&self) -> bool {
        matches!(&self.output, Expected::Not(others) if others.is_empty())
    }

    /// Whether the output tells at most that the operation changed nothing.
    fn has_failed(&self) -> bool {
        match &self.output {
            Expected::Only(output) => M::writes(&self.operation, None) && !M::writes(&self.operation, Some(output)),
            _ => self.has_any_output(),
        }
    }

    /// Whether the answer may be due to this state.
    fn may_follow(&self, state: &M, between: &[&M::Operation]) -> bool {
        match &self.output {
            Expected::Only(output) => state.leads_to(&self.operation, Some(output), between),
            _ => !self.has_any_output(),
        }
    }
}

impl<O: PartialEq> Expected<O> {
    fn allows(&self, output: &O) -> bool {
        match self {
            Expected::Only(expected) => expected == output,
            Expected::Not(others) => !others.contains(output),
            Expected::Nothing => false,
        }
    }
}
