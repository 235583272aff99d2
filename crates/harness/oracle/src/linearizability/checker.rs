//! The property `linearizability` of a run.

use std::collections::BTreeMap;
use std::{fmt, iter};

use sim::{
    Checker, Event, Extent, Flaw, Judgement, Observed, OperationId, PlanEvent, ProcessEvent, Protocol, UNANSWERED,
    UNREAD, Witness,
};

use super::answer::Answer;
use super::contradiction::{Call, Contradiction};
use super::history::{History, Verdict};
use super::model::Model;
use crate::unread::Unread;

/// A protocol whose clients use objects of a model.
pub trait Modelled: Protocol {
    /// The sequential specification.
    type Model: Model;

    /// Returns the operation in terms of the model, or `None` if it does not concern the model.
    fn operation(operation: &Self::Operation) -> Option<<Self::Model as Model>::Operation>;

    /// Returns the answer in terms of the model, or `None` if it does not concern the model.
    fn answer(reply: &Self::Reply) -> Option<Answer<<Self::Model as Model>::Output>>;

    /// Returns the [mark](Self::mark) of the operation that takes effect with this fact. A replicated log knows it when it
    /// applies an entry. Only the first fact about an operation counts.
    ///
    /// This is a hint, and needs no proof. It saves the search for an order in correct runs. A fact with the operation's
    /// [number](OperationId::number) as its subject also appears in explanations.
    fn effect(_: &Self::Fact) -> Option<u64> {
        None
    }

    /// Returns the mark of an operation in facts, such as the hash of its log entry.
    fn mark(id: OperationId, _: &Self::Operation) -> u64 {
        id.number()
    }
}

/// Each operation takes effect at one moment between its invocation and its answer.
///
/// An operation without an answer may take effect at any time after its invocation, or never.
#[derive(Clone, Debug)]
pub struct Linearizability<M: Model> {
    objects: BTreeMap<M::Key, usize>,
    histories: Vec<History<M, Moment>>,
    /// The operations without an answer.
    open: BTreeMap<OperationId, Open>,
    /// The operations that may still take effect, by their marks. Each has its number and the index of its history.
    ///
    /// A run can have thousands of abandoned operations, and each node reports each effect.
    marks: BTreeMap<u64, (u64, usize)>,
    extent: Extent,
    /// The number of rejected and unknown operations.
    unanswered: u64,
    unread: Unread,
}

#[derive(Clone, Copy, Debug)]
struct Open {
    mark: u64,
    /// The index of its history.
    history: usize,
    reads: bool,
    /// Whether it can write, with some answer.
    writes: bool,
}

/// The moment of an invocation or an answer.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
struct Moment {
    operation: OperationId,
    witness: Witness,
}

impl<M: Model> Default for Linearizability<M> {
    fn default() -> Linearizability<M> {
        Linearizability {
            objects: BTreeMap::new(),
            histories: Vec::new(),
            open: BTreeMap::new(),
            marks: BTreeMap::new(),
            extent: Extent::default(),
            unanswered: 0,
            unread: Unread::default(),
        }
    }
}

impl<P: Modelled> Checker<P> for Linearizability<P::Model> {
    #[inline(always)]
    fn observe(&mut self, observed: &Observed<'_, P>) -> Judgement {
        match observed.what {
            Event::Fact(fact) => {
                if let Some(mark) = P::effect(fact) {
                    self.take_effect(mark);
                }
            }
            Event::Invoked { id, operation } => {
                if let Some(modelled) = P::operation(operation) {
                    self.invoke(modelled, P::mark(*id, operation), Moment::new(*id, observed));
                }
            }
            Event::Responded { id, reply } => {
                if let Some(answer) = P::answer(reply) {
                    return self.answer(answer, Moment::new(*id, observed));
                }
            }
            Event::Process(ProcessEvent::Died(_)) if !observed.node.is_client() => self.unread.node_died(),
            Event::Plan(PlanEvent::Healed { .. }) => self.unread.healed(),
            _ => {}
        }
        Judgement::Irrelevant
    }

    fn extent(&self) -> Extent {
        self.extent
    }

    fn add_counts(&self, counts: &mut BTreeMap<&'static str, u64>) {
        counts.extend(
            [(UNANSWERED, self.unanswered), (UNREAD, self.unread.count())].into_iter().filter(|(_, count)| *count > 0),
        );
    }
}

impl<M: Model> Linearizability<M> {
    #[inline(never)]
    fn invoke(&mut self, operation: M::Operation, mark: u64, at: Moment) {
        let new = self.histories.len();
        let history = *self.objects.entry(M::key(&operation)).or_insert(new);
        if history == new {
            self.histories.push(History::default());
        }
        let id = at.operation.number();
        self.open.insert(
            at.operation,
            Open { mark, history, reads: M::reads(&operation), writes: M::writes(&operation, None) },
        );
        self.marks.insert(mark, (id, history));
        self.histories[history].invoke(id, operation, at);
    }

    fn take_effect(&mut self, mark: u64) {
        if let Some((id, history)) = self.marks.remove(&mark) {
            self.histories[history].take_effect(id);
        }
    }

    #[inline(never)]
    fn answer(&mut self, answer: Answer<M::Output>, at: Moment) -> Judgement {
        let Some(Open { mark, history, reads, writes }) = self.open.remove(&at.operation) else {
            return Judgement::Irrelevant;
        };
        match answer {
            Answer::Returned(_) => self.unread.answered(history, reads, writes),
            Answer::Unknown | Answer::Rejected => self.unanswered += 1,
        }
        if answer == Answer::Unknown {
            self.extent.timeouts = true;
            self.histories[history].answer(at.operation.number(), answer, at);
            // Nothing was checked. A run without answers must not look as if its answers were right.
            return Judgement::Irrelevant;
        }
        self.marks.remove(&mark);
        match self.histories[history].answer(at.operation.number(), answer, at) {
            Verdict::Linearizable => Judgement::Holds,
            Verdict::Contradiction(found) => Judgement::Violated(Box::new(flaw(found.as_deref(), at))),
            Verdict::Unjudged => {
                self.extent.unjudged = true;
                Judgement::Irrelevant
            }
        }
    }
}

impl Moment {
    fn new<P: Protocol>(operation: OperationId, observed: &Observed<'_, P>) -> Moment {
        Moment { operation, witness: observed.witness(operation.number()) }
    }
}

fn flaw<M: Model>(found: Option<&Contradiction<M, Moment>>, at: Moment) -> Flaw {
    let Some(Contradiction { last, possible, others }) = found else {
        let explanation = format!("no order of operations explains the answer to {}", at.operation);
        return Flaw { explanation, witnesses: vec![at.witness] };
    };
    let mut explanation = format!("{}, but no order of operations explains this answer", Sentence(last));
    if !possible.is_empty() {
        let hidden = possible.len().saturating_sub(SHOWN_MAX);
        let mut possible: Vec<String> = possible.iter().take(SHOWN_MAX).map(|output| format!("{output:?}")).collect();
        if hidden > 0 {
            possible.push(format!("{hidden} more"));
        }
        explanation = format!("{}, but only `{}` was possible", Sentence(last), possible.join(" or "));
    }
    // In a long history, the search for the few operations that matter can run out of its budget.
    let (earlier, others) = others.split_at(others.len().saturating_sub(CALLS_MAX));
    for (call, link) in others.iter().zip(iter::once(" after ").chain(iter::repeat(", "))) {
        explanation.push_str(&format!("{link}{}", Sentence(call)));
    }
    if !earlier.is_empty() {
        explanation.push_str(&format!(", and {} more before these", earlier.len()));
    }
    let calls = others.iter().chain([last]);
    let moments = calls.flat_map(|call| [call.invoked, call.answered]);
    Flaw { explanation, witnesses: moments.map(|moment| moment.witness).collect() }
}

/// The most earlier operations in an explanation.
const CALLS_MAX: usize = 6;

/// The most possible outputs in an explanation.
const SHOWN_MAX: usize = 3;

/// For example "c2 got `3` for `get x` between 1.200s and 1.220s".
struct Sentence<'a, M: Model>(&'a Call<M, Moment>);

impl<M: Model> fmt::Display for Sentence<'_, M> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Call { operation, output, invoked, answered } = self.0;
        write!(f, "{} got ", answered.operation.client)?;
        match output {
            Some(output) => write!(f, "`{output:?}`")?,
            None => write!(f, "a rejection")?,
        }
        write!(f, " for `{operation:?}` between {} and {}", invoked.witness.time, answered.witness.time)
    }
}

#[cfg(test)]
pub(super) mod tests {
    use super::super::model::register::Operation::{Read, Write};
    use super::super::{Output, Register};
    use super::*;
    use crate::story::{NoMessage, Vocabulary, accepts, number, refuses, run};

    pub(crate) struct Clients;

    impl Protocol for Clients {
        type Message = NoMessage;
        type Fact = Effect;
        type Operation = super::super::model::register::Operation<u64>;
        type Reply = Answer<Output<u64>>;
    }

    #[derive(Clone, Debug, Hash)]
    pub(crate) struct Effect(OperationId);

    impl sim::Fact for Effect {
        fn label(&self) -> &'static str {
            "effect"
        }

        fn subject(&self) -> u64 {
            self.0.number()
        }
    }

    impl Modelled for Clients {
        type Model = Register<u64>;

        fn operation(operation: &Self::Operation) -> Option<Self::Operation> {
            Some(operation.clone())
        }

        fn answer(reply: &Self::Reply) -> Option<Answer<Output<u64>>> {
            Some(reply.clone())
        }

        fn effect(Effect(id): &Effect) -> Option<u64> {
            Some(id.number())
        }
    }

    /// | line | event |
    /// |---|---|
    /// | `c1 asks write 4`, `c1 asks read` | an invocation |
    /// | `c1 got ok`, `c1 got 4`, `c1 got nothing` | its answer |
    /// | `c1 gives up`, `c1 is rejected` | its end without an answer |
    /// | `c1 takes effect` | the system reports its effect |
    impl Vocabulary for Clients {
        fn interpret(words: &[&str], id: OperationId, emit: &mut dyn FnMut(sim::LiveEvent<'_, Clients>)) {
            let reply = match words {
                ["asks", "read"] => return emit(Event::Invoked { id, operation: &Read }),
                ["asks", "write", value] => return emit(Event::Invoked { id, operation: &Write(number(value)) }),
                ["takes", "effect"] => return emit(Event::Fact(&Effect(id))),
                ["gives", "up"] => Answer::Unknown,
                ["is", "rejected"] => Answer::Rejected,
                ["got", "ok"] => Answer::Returned(Output::Done),
                ["got", "nothing"] => Answer::Returned(Output::Found(None)),
                ["got", value] => Answer::Returned(Output::Found(Some(number(value)))),
                _ => panic!("unknown line: {words:?}"),
            };
            emit(Event::Responded { id, reply: &reply });
        }
    }

    #[test]
    fn a_read_that_overlaps_a_write_may_return_either_value() {
        let history = "c1 asks write 1
            c1 got ok
            c1 asks write 2
            c2 asks read
            c2 got 2
            c2 asks read
            c2 got 2
            c3 asks read
            c3 got 2";
        accepts::<Clients>(Linearizability::default(), history);
        accepts::<Clients>(Linearizability::default(), &history.replacen("c2 got 2", "c2 got 1", 1));
    }

    #[test]
    fn a_stale_read_is_refused_with_the_write_before_it() {
        let history = "c1 asks write 9
            c1 got ok
            c1 asks write 3
            c1 got ok
            c1 asks write 4
            c1 got ok
            c2 asks read
            c2 got 3";
        let stale = "c2 got `3` for `read` between 0.007s and 0.008s, but only `4` was possible \
                     after c1 got `ok` for `write 4` between 0.005s and 0.006s";
        refuses::<Clients>(Linearizability::default(), history, stale);
        accepts::<Clients>(Linearizability::default(), &history.replace("got 3", "got 4"));
    }

    #[test]
    fn the_rejections_of_a_long_outage_do_not_flood_an_explanation() {
        let outage = "c1 asks write 3\nc1 is rejected\n".repeat(30);
        let history = format!("c1 asks write 4\nc1 got ok\n{outage}c2 asks read\nc2 got 3");
        let short = "c2 got `3` for `read` between 0.063s and 0.064s, but only `4` was possible \
                     after c1 got `ok` for `write 4` between 0.001s and 0.002s";
        refuses::<Clients>(Linearizability::default(), &history, short);
    }

    #[test]
    fn an_explanation_names_only_the_last_of_many_operations() {
        let history = "c1 asks write 3\nc1 is rejected\n".repeat(CALLS_MAX + 2) + "c2 asks read\nc2 got 3";
        let refusal = format!("{:?}", run::<Clients>(&mut Linearizability::default(), &history).err());
        assert_eq!(refusal.matches("a rejection").count(), CALLS_MAX, "{refusal}");
        assert!(refusal.contains("and 2 more before these"), "{refusal}");
    }

    #[test]
    fn an_explanation_does_not_deny_possible_outputs() {
        let history = "c1 asks write 1
            c2 asks write 2
            c3 asks write 3
            c4 asks write 4
            c5 asks read
            c5 got 9";
        let many =
            "c5 got `9` for `read` between 0.005s and 0.006s, but only `nothing or 1 or 2 or 2 more` was possible";
        refuses::<Clients>(Linearizability::default(), history, many);
    }

    #[test]
    fn a_run_without_answers_evaluates_nothing() {
        let history = "c1 asks write 1
            c1 gives up
            c2 asks read
            c2 gives up";
        assert_eq!(run::<Clients>(&mut Linearizability::default(), history).ok(), Some(0));
        accepts::<Clients>(Linearizability::default(), &format!("{history}\nc1 asks read\nc1 got 1"));
    }

    #[test]
    fn unanswered_operations_and_unread_writes_are_counted() {
        let counts = |history: &str| {
            let (mut checker, mut counts) = (Linearizability::default(), BTreeMap::new());
            assert!(run::<Clients>(&mut checker, history).is_ok());
            Checker::<Clients>::add_counts(&checker, &mut counts);
            [UNANSWERED, UNREAD].map(|label| counts.get(label).copied().unwrap_or_default())
        };
        let (write, read) = ("c1 asks write 1\nc1 got ok", "c1 asks read\nc1 got 1");
        assert_eq!(counts("c1 asks write 1\nc1 gives up"), [1, 0]);
        assert_eq!(counts(write), [0, 1]);
        assert_eq!(counts(&format!("{write}\nc1 asks read\nc1 gives up")), [1, 1]);
        assert_eq!(counts(&format!("{write}\n{read}")), [0, 0]);
        assert_eq!(counts(&format!("{write}\n{read}\n{write}")), [0, 1]);
    }

    #[test]
    fn an_abandoned_write_may_take_effect_late_but_only_once() {
        let history = "c1 asks write 1
            c1 gives up
            c1 asks write 2
            c1 got ok
            c2 asks read
            c2 got 2
            c2 asks read
            c2 got 1
            c2 asks read";
        accepts::<Clients>(Linearizability::default(), &format!("{history}\nc2 got 1"));
        let again = "c2 got `2` for `read` between 0.009s and 0.010s, but only `1` was possible \
                     after c1 got `ok` for `write 2` between 0.003s and 0.004s, \
                     c2 got `1` for `read` between 0.007s and 0.008s";
        refuses::<Clients>(Linearizability::default(), &format!("{history}\nc2 got 2"), again);
    }

    #[test]
    fn a_known_order_is_only_a_hint() {
        let history = "c1 asks write 1
            c2 asks write 2
            c2 takes effect
            c1 takes effect
            c1 got ok
            c2 got ok
            c1 asks read
            c1 takes effect
            c1 got 1";
        accepts::<Clients>(Linearizability::default(), history);
        accepts::<Clients>(Linearizability::default(), &history.replace("got 1", "got 2"));
        let never = history.replace("got 1", "got 3");
        let nobody = "c1 got `3` for `read` between 0.007s and 0.009s, but only `2 or 1` was possible \
                      after c2 got `ok` for `write 2` between 0.002s and 0.006s";
        refuses::<Clients>(Linearizability::default(), &never, nobody);
    }
}
