//! The property `isolation` of a run.

use std::collections::BTreeMap;

use sim::{
    Checker, Event, Extent, Flaw, Judgement, Observed, OperationId, PlanEvent, ProcessEvent, Protocol, UNANSWERED,
    UNREAD, Witness,
};

use super::anomaly::{Anomaly, Misuse, Names};
use super::history::{History, Verdict};
use super::level::Level;
use super::transaction::{Access, Reads, Transaction};
use crate::linearizability::Answer;
use crate::unread::Unread;

/// A protocol whose clients run transactions.
pub trait Transactional: Protocol {
    /// Returns the transaction of an operation, or `None` if it is none.
    fn transaction(operation: &Self::Operation) -> Option<Transaction>;

    /// Returns the end of a transaction. It gets only the replies to transactions.
    fn answer(reply: &Self::Reply) -> Answer<Reads>;
}

/// The transactions of the clients have a [`Level`] of isolation.
///
/// A [`Misuse`] fails the run too. Otherwise a test with a wrong workload would pass without a judgement.
#[derive(Clone, Debug)]
pub struct Isolation {
    level: Level,
    history: History,
    /// All transactions. Their index is their id in the history.
    calls: Vec<Call>,
    open: BTreeMap<OperationId, (usize, Transaction)>,
    /// The index of each key for `unread`.
    keys: BTreeMap<u64, usize>,
    unread: Unread,
    /// The number of rejected and unknown transactions.
    unanswered: u64,
    extent: Extent,
}

#[derive(Clone, Debug)]
struct Call {
    id: OperationId,
    invoked: Witness,
    answered: Option<Witness>,
}

impl Isolation {
    /// Creates the checker for a level.
    pub fn new(level: Level) -> Isolation {
        Isolation {
            level,
            history: History::new(level),
            calls: Vec::new(),
            open: BTreeMap::new(),
            keys: BTreeMap::new(),
            unread: Unread::default(),
            unanswered: 0,
            extent: Extent::default(),
        }
    }
}

impl<P: Transactional> Checker<P> for Isolation {
    #[inline(always)]
    fn observe(&mut self, observed: &Observed<'_, P>) -> Judgement {
        match observed.what {
            Event::Invoked { id, operation } => {
                if let Some(transaction) = P::transaction(operation) {
                    return self.invoke(*id, transaction, observed.witness(id.number()));
                }
            }
            Event::Responded { id, reply } => {
                if let Some((index, transaction)) = self.open.remove(id) {
                    return self.answer(index, &transaction, P::answer(reply), observed.witness(id.number()));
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

impl Isolation {
    fn invoke(&mut self, id: OperationId, transaction: Transaction, invoked: Witness) -> Judgement {
        let index = self.calls.len();
        self.calls.push(Call { id, invoked, answered: None });
        let misuse = self.history.invoke(index as u64, &transaction).err();
        self.open.insert(id, (index, transaction));
        misuse.map_or(Judgement::Irrelevant, |misuse| self.misused(index, misuse))
    }

    fn answer(&mut self, index: usize, transaction: &Transaction, answer: Answer<Reads>, at: Witness) -> Judgement {
        self.calls[index].answered = Some(at);
        let has_returned = matches!(answer, Answer::Returned(_));
        self.unanswered += u64::from(!has_returned);
        self.extent.timeouts |= answer == Answer::Unknown;
        for access in transaction.accesses.iter().filter(|_| has_returned) {
            let (new, is_read) = (self.keys.len(), matches!(access, Access::Read { .. }));
            self.unread.answered(*self.keys.entry(access.key()).or_insert(new), is_read, !is_read);
        }
        match self.history.answer(index as u64, answer) {
            // A run without answers must not look as if its answers were right.
            Ok(Verdict::Holds) if !has_returned => Judgement::Irrelevant,
            Ok(Verdict::Holds) => Judgement::Holds,
            Ok(Verdict::Violated) => self.violated(&self.history.anomaly(self).expect("the verdict says so")),
            Ok(Verdict::Unjudged) => {
                self.extent.unjudged = true;
                Judgement::Irrelevant
            }
            Err(misuse) => self.misused(index, misuse),
        }
    }

    fn violated(&self, anomaly: &Anomaly) -> Judgement {
        let mut explanation =
            format!("{}, which the level `{}` forbids: {}", anomaly.name(), self.level, anomaly.summary);
        for (at, edge) in anomaly.cycle.iter().enumerate() {
            let [from, to] =
                [at, (at + 1) % anomaly.cycle.len()].map(|at| self.transaction(anomaly.transactions[at].id));
            explanation.push_str(&format!(". {from} comes before {to}: {}", edge.sentence));
        }
        let calls = anomaly.transactions.iter().map(|involved| &self.calls[involved.id as usize]);
        Judgement::Violated(Box::new(Flaw { explanation, witnesses: calls.flat_map(Call::witnesses).collect() }))
    }

    fn misused(&self, index: usize, misuse: Misuse) -> Judgement {
        let call = &self.calls[index];
        let explanation = format!("the test cannot judge {}: {misuse}", call.id);
        Judgement::Violated(Box::new(Flaw { explanation, witnesses: call.witnesses().collect() }))
    }
}

impl Call {
    fn witnesses(&self) -> impl Iterator<Item = Witness> {
        [self.invoked].into_iter().chain(self.answered)
    }
}

impl Names for Isolation {
    fn transaction(&self, id: u64) -> String {
        self.calls[id as usize].id.to_string()
    }
}
