//! After the heal, clients get answers to enough new operations.

use sim::{Case, Event, Liveness, NodeId, Observed, PlanEvent};

use super::answer::Answer;
use super::checker::Modelled;
use crate::pending::{Pending, explain_stalls};

/// After the heal, each client gets answers to its first operations since the heal, up to this number. A client without enough
/// operations left gets answers to all of them.
///
/// If clients only read by then, this demand lets them see each object once more.
#[derive(Clone, Debug)]
pub struct FinalAnswers {
    count: u32,
    clients: Vec<Client>,
    is_healed: bool,
}

#[derive(Clone, Debug)]
struct Client {
    id: NodeId,
    /// The number of operations that it can still invoke.
    left: u32,
    /// The ordinals below this one were invoked before the heal.
    final_from: u32,
    /// The number of operations since the heal, and those of the demanded ones without an answer.
    final_count: u32,
    unanswered: Vec<u32>,
    pending: Pending,
}

impl FinalAnswers {
    /// Demands this number of answers for each client.
    pub fn new(count: u32) -> FinalAnswers {
        FinalAnswers { count, clients: Vec::new(), is_healed: false }
    }

    fn client(&mut self, id: NodeId) -> Option<&mut Client> {
        self.clients.iter_mut().find(|client| client.id == id)
    }

    fn is_done(&self, client: &Client) -> bool {
        client.final_count >= self.count && client.unanswered.is_empty()
            || client.left == 0 && client.pending.is_empty()
    }
}

impl<P: Modelled> Liveness<P> for FinalAnswers {
    fn begin(&mut self, case: &Case) {
        let clients = case.workload.clients.iter().map(|load| Client {
            id: load.id,
            left: load.count(),
            final_from: 0,
            final_count: 0,
            unanswered: Vec::new(),
            pending: Pending::default(),
        });
        self.clients = clients.collect();
    }

    #[inline(always)]
    fn observe(&mut self, observed: &Observed<'_, P>) {
        match observed.what {
            Event::Plan(PlanEvent::Healed { .. }) => self.is_healed = true,
            Event::Invoked { id, .. } => {
                let (is_healed, count) = (self.is_healed, self.count);
                let Some(client) = self.client(id.client) else { return };
                client.left = client.left.saturating_sub(1);
                client.pending.invoke(id.ordinal, observed.time);
                if !is_healed {
                    client.final_from = id.ordinal + 1;
                } else if client.final_count < count {
                    client.final_count += 1;
                    client.unanswered.push(id.ordinal);
                }
            }
            Event::Responded { id, reply } => {
                let Some(client) = self.client(id.client) else { return };
                if id.ordinal >= client.final_from && P::answer(reply) == Some(Answer::Unknown) {
                    return;
                }
                client.pending.answer(id.ordinal, observed.time);
                client.unanswered.retain(|ordinal| *ordinal != id.ordinal);
            }
            _ => {}
        }
    }

    fn met(&self) -> bool {
        self.clients.iter().all(|client| self.is_done(client))
    }

    fn missing(&self) -> String {
        let waiting = self.clients.iter().filter(|client| !self.is_done(client));
        explain_stalls(waiting.map(|client| (client.id, client.pending.stall()))).join(", ")
    }
}

#[cfg(test)]
mod tests {
    use sim::{ClientLoad, LiveEvent, OperationId, Time};

    use super::super::Output;
    use super::super::checker::tests::Clients;
    use super::super::model::register::Operation::Read;
    use super::*;
    use crate::story::{case, missing};

    #[test]
    fn giving_up_is_no_answer() {
        let load = ClientLoad::new(NodeId::client(1), 9);
        let mut answers = FinalAnswers::new(1);
        Liveness::<Clients>::begin(&mut answers, &case(1, vec![load]));
        let history = "healed n1\nc1 asks read\nc1 ";
        assert_eq!(missing::<Clients>(&mut answers.clone(), &format!("{history}got nothing")), None);
        assert!(missing::<Clients>(&mut answers, &format!("{history}gives up")).is_some());
    }

    /// The client reads three objects in turn. Two answers about one object say nothing about the others.
    #[test]
    fn answers_to_later_operations_do_not_replace_the_first_ones() {
        let mut answers = FinalAnswers::new(2);
        Liveness::<Clients>::begin(&mut answers, &case(1, vec![ClientLoad::new(NodeId::client(1), 9)]));
        let mut met_after = |event: LiveEvent<'_, Clients>| {
            Liveness::<Clients>::observe(&mut answers, &Observed::new(Time::ZERO, 1, NodeId::client(1), 1, &event));
            Liveness::<Clients>::met(&answers)
        };
        let id = |ordinal| OperationId { client: NodeId::client(1), ordinal };
        met_after(Event::Plan(PlanEvent::Healed { core: vec![NodeId::node(1)] }));
        (0..3).for_each(|ordinal| _ = met_after(Event::Invoked { id: id(ordinal), operation: &Read }));
        let reply = Answer::Returned(Output::Done);
        assert!(!met_after(Event::Responded { id: id(1), reply: &reply }));
        assert!(!met_after(Event::Responded { id: id(2), reply: &reply }));
        assert!(met_after(Event::Responded { id: id(0), reply: &reply }));
    }
}
