//! The linearizability of the operations that clients record.

use std::collections::BTreeMap;
use std::marker::PhantomData;

use oracle::linearizability::{Answer, Linearizability, Model, Modelled};
use serde::Serialize;
use serde::de::DeserializeOwned;
use sim::{Caveats, Checker, Event, Extent, Gap, Judgement, Observed, OperationId, Protocol};

use crate::record::ProgramFact;
use crate::vocabulary::Vocabulary;
use crate::vocabulary::packet::Packet;

/// Judges the recorded operations by a model, such as [`Map`](oracle::linearizability::Map).
#[derive(Clone, Debug)]
pub struct Linearizable<M: Model> {
    checker: Linearizability<M>,
    answers: DataAnswerWatch<M>,
}

/// Looks for an answer with data.
#[derive(Clone, Debug)]
struct DataAnswerWatch<M: Model> {
    /// The outputs that an empty object would give to the open operations, until an answer has shown data.
    of_empty: BTreeMap<OperationId, M::Output>,
    /// Whether an answer has shown data. It is unknown before the first one.
    has_data: Option<bool>,
}

impl<M: Model> Default for Linearizable<M> {
    fn default() -> Linearizable<M> {
        let answers = DataAnswerWatch { of_empty: BTreeMap::new(), has_data: None };
        Linearizable { checker: Linearizability::default(), answers }
    }
}

/// The vocabulary of a program with the operations of a model.
struct TypedVocabulary<M>(PhantomData<M>);

impl<M: Model> Protocol for TypedVocabulary<M> {
    type Message = Packet;
    type Fact = ProgramFact;
    type Operation = M::Operation;
    type Reply = Answer<M::Output>;
}

impl<M: Model> Modelled for TypedVocabulary<M> {
    type Model = M;

    fn operation(operation: &M::Operation) -> Option<M::Operation> {
        Some(operation.clone())
    }

    fn answer(reply: &Answer<M::Output>) -> Option<Answer<M::Output>> {
        Some(reply.clone())
    }
}

impl<M> Checker<Vocabulary> for Linearizable<M>
where
    M: Model<Operation: Serialize + DeserializeOwned, Output: Serialize + DeserializeOwned>,
{
    fn observe(&mut self, observed: &Observed<'_, Vocabulary>) -> Judgement {
        match observed.what {
            Event::Invoked { id, operation } => {
                let operation: M::Operation = operation.expect();
                if self.answers.has_data != Some(true) {
                    self.answers.of_empty.insert(*id, M::default().apply(&operation));
                }
                self.judge(observed, &Event::Invoked { id: *id, operation: &operation })
            }
            Event::Responded { id, reply } => {
                let reply: Answer<M::Output> = reply.expect();
                if let (Some(of_empty), Answer::Returned(output)) = (self.answers.of_empty.remove(id), &reply) {
                    *self.answers.has_data.get_or_insert(false) |= *output != of_empty;
                }
                self.judge(observed, &Event::Responded { id: *id, reply: &reply })
            }
            Event::Process(event) => self.judge(observed, &Event::Process(event.clone())),
            Event::Plan(event) => self.judge(observed, &Event::Plan(event.clone())),
            _ => Judgement::Irrelevant,
        }
    }

    fn extent(&self) -> Extent {
        Checker::<TypedVocabulary<M>>::extent(&self.checker)
    }

    fn add_counts(&self, counts: &mut BTreeMap<&'static str, u64>) {
        Checker::<TypedVocabulary<M>>::add_counts(&self.checker, counts);
    }

    fn add_caveats(&self, caveats: &mut Caveats) {
        caveats.gaps.extend(self.answers.has_data.map(|has_data| (Gap::NoDataRead, !has_data)));
    }
}

impl<M: Model> Linearizable<M> {
    fn judge(
        &mut self,
        observed: &Observed<'_, Vocabulary>,
        event: &sim::LiveEvent<'_, TypedVocabulary<M>>,
    ) -> Judgement {
        let Observed { time, event: number, node, incarnation, .. } = *observed;
        Checker::<TypedVocabulary<M>>::observe(
            &mut self.checker,
            &Observed::new(time, number, node, incarnation, event),
        )
    }
}
