//! After the heal, clients get answers and all logs catch up.

use sim::{Case, ClientLoad, Event, Liveness, NodeId, Observed, PlanEvent, ProcessEvent, Time};

use crate::by_node::ByNode;
use crate::consensus::fact::{Acknowledged, LogFact, Replicated, log_fact};
use crate::pending::{Pending, Stall, explain_stalls};

/// After the heal, each client with operations left gets an acknowledgement for a new one. Each node of the core applies all
/// entries applied before the heal.
///
/// Two kinds of answers do not count while the client can invoke further operations:
///
/// - An answer without an acknowledged entry, such as a read: a single node can give it without the cluster.
/// - The answer to an operation invoked before the heal: it may have been on its way already.
#[derive(Clone, Debug, Default)]
pub struct Progress {
    clients: Vec<Client>,
    demanded: Demanded,
    applied: ByNode<Applied>,
    /// The highest index ever applied.
    furthest: u64,
    healed: Option<Healed>,
}

#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
enum Demanded {
    #[default]
    AnswersAndCatchingUp,
    Answers,
}

/// The last index applied by the current incarnation of a node.
#[derive(Clone, Copy, Debug, Default)]
struct Applied {
    index: u64,
    since: Time,
}

#[derive(Clone, Debug)]
struct Client {
    id: NodeId,
    operations: u32,
    invoked_count: u32,
    answered_count: u32,
    /// The last invoked operation.
    last: Option<u32>,
    pending: Pending,
    due: Due,
    /// The answers without an acknowledged entry to operations invoked since the heal: their number, and the time of the last.
    unacknowledged: (u32, Time),
}

/// The answer demanded for a client after the heal.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
enum Due {
    /// None, or the client already got it.
    Nothing,
    /// All answers. The client has no operations left to invoke.
    AllAnswers,
    /// An acknowledgement for an operation after this one, or all answers.
    AnswerAfter(Option<u32>),
}

#[derive(Clone, Debug)]
struct Healed {
    core: Vec<NodeId>,
    /// The last index to be applied by the core.
    through: u64,
}

impl Progress {
    /// Demands answers only. This is for protocols that need not update a node without any role in the quorum.
    pub fn of_clients() -> Progress {
        Progress { demanded: Demanded::Answers, ..Progress::default() }
    }

    fn client(&mut self, id: NodeId) -> &mut Client {
        self.clients.iter_mut().find(|client| client.id == id).expect("only clients of the case invoke operations")
    }

    fn waiting(&self) -> impl Iterator<Item = &Client> {
        self.clients.iter().filter(|client| client.due != Due::Nothing)
    }

    fn behind<'a>(&'a self, healed: &'a Healed) -> impl Iterator<Item = (NodeId, Applied)> + 'a {
        let applied = |node: &NodeId| (*node, self.applied.get(*node).copied().unwrap_or_default());
        healed.core.iter().map(applied).filter(|(_, applied)| applied.index < healed.through)
    }
}

impl Client {
    fn new(load: &ClientLoad) -> Client {
        Client {
            id: load.id,
            operations: load.count(),
            invoked_count: 0,
            answered_count: 0,
            last: None,
            pending: Pending::default(),
            due: Due::Nothing,
            unacknowledged: (0, Time::ZERO),
        }
    }

    fn invoke(&mut self, ordinal: u32, now: Time) {
        self.invoked_count += 1;
        self.last = Some(ordinal);
        self.pending.invoke(ordinal, now);
    }

    fn answer(&mut self, ordinal: u32, promise: Option<Acknowledged>, now: Time) {
        self.answered_count += 1;
        self.pending.answer(ordinal, now);
        let is_done = self.answered_count == self.operations;
        let is_met = match self.due {
            Due::Nothing => false,
            Due::AllAnswers => is_done,
            Due::AnswerAfter(last) if last.is_none_or(|last| ordinal > last) => {
                if promise.is_none() {
                    self.unacknowledged = (self.unacknowledged.0 + 1, now);
                }
                is_done || promise.is_some()
            }
            Due::AnswerAfter(_) => is_done,
        };
        if is_met {
            self.due = Due::Nothing;
        }
    }

    /// The reason for its missing progress. An open operation comes first: a client that got a read and now waits for a write
    /// needs the answer to the write.
    fn stall(&self) -> Stall {
        match (self.pending.stall(), self.due, self.unacknowledged) {
            (Stall::Idle { .. }, Due::AnswerAfter(_), (answers @ 1.., last_at)) => {
                Stall::NoAcknowledgement { answers, last_at }
            }
            (stall, ..) => stall,
        }
    }

    fn heal(&mut self) {
        self.due = if self.invoked_count < self.operations {
            Due::AnswerAfter(self.last)
        } else if self.answered_count < self.operations {
            Due::AllAnswers
        } else {
            Due::Nothing
        };
    }
}

impl<P: Replicated> Liveness<P> for Progress {
    fn begin(&mut self, case: &Case) {
        self.clients = case.workload.clients.iter().map(Client::new).collect();
    }

    #[inline(always)]
    fn observe(&mut self, observed: &Observed<'_, P>) {
        match observed.what {
            Event::Process(ProcessEvent::Died(_)) | Event::Process(ProcessEvent::Booted { .. }) => {
                *self.applied.get_mut(observed.node) = Applied { index: 0, since: observed.time };
            }
            Event::Invoked { id: operation, .. } => {
                self.client(operation.client).invoke(operation.ordinal, observed.time)
            }
            Event::Responded { id: operation, reply } => {
                self.client(operation.client).answer(operation.ordinal, P::acknowledged(reply), observed.time);
            }
            Event::Plan(PlanEvent::Healed { core }) => {
                self.clients.iter_mut().for_each(Client::heal);
                let through = match self.demanded {
                    Demanded::AnswersAndCatchingUp => self.furthest,
                    Demanded::Answers => 0,
                };
                self.healed = Some(Healed { core: core.to_vec(), through });
            }
            _ => {}
        }
        if let Some(LogFact::Applied(entry)) = log_fact(observed) {
            *self.applied.get_mut(observed.node) = Applied { index: entry.index, since: observed.time };
            self.furthest = self.furthest.max(entry.index);
        }
    }

    fn met(&self) -> bool {
        let Some(healed) = &self.healed else { return false };
        self.waiting().next().is_none() && self.behind(healed).next().is_none()
    }

    fn missing(&self) -> String {
        let Some(healed) = &self.healed else { return "there was no heal".into() };
        let mut missing = explain_stalls(self.waiting().map(|client| (client.id, client.stall())));
        missing.extend(self.behind(healed).map(|(node, Applied { index, since })| {
            format!("{node} (at entry {index} since {since}) did not apply entry {}", healed.through)
        }));
        missing.join(", ")
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::consensus::story::{History, missing};
    use crate::story::case;

    fn begun(mut progress: Progress, clients: Vec<ClientLoad>) -> Progress {
        Liveness::<History>::begin(&mut progress, &case(3, clients));
        progress
    }

    /// c1 has two operations, and c2 has none.
    fn of_two_clients() -> Progress {
        begun(Progress::default(), of_two())
    }

    fn of_two() -> Vec<ClientLoad> {
        vec![load(1, 3), load(2, 0)]
    }

    fn load(number: u16, operations: u32) -> ClientLoad {
        ClientLoad { omitted: vec![1], ..ClientLoad::new(NodeId::client(number), operations) }
    }

    #[test]
    fn an_acknowledgement_and_all_entries_applied_are_enough() {
        let history = "n1 applies 1/1 a\nhealed n1 n2\nn2 applies 1/1 a\nc1 asks\nc1 answered 1 a";
        assert_eq!(missing(&mut of_two_clients(), history), None);
    }

    #[test]
    fn operations_invoked_before_the_heal_do_not_count() {
        let idle = Some("c1 invoked no further operation (last answer at 0.003s)");
        let history = "n1 n2 applies 1/1 a\nc1 asks\nc1 answered 1 a\nhealed n1 n2";
        assert_eq!(missing(&mut of_two_clients(), history).as_deref(), idle);
        let history = "c1 asks\nhealed n1 n2\nc1 answered 1 a";
        assert_eq!(missing(&mut of_two_clients(), history).as_deref(), idle);
        assert_eq!(missing(&mut of_two_clients(), "healed n1 n2").as_deref(), Some("c1 invoked no operation"));
        assert!(missing(&mut of_two_clients(), "n1 applies 1/1 a").is_some());
    }

    #[test]
    fn each_missing_step_is_listed_with_its_time() {
        let history = "n1 applies 1/1 a\nn2 applies 1/1 a\nc1 asks\nn1 applies 1/2 b\nhealed n1 n2 n3\nc2 asks";
        let of_all = begun(Progress::default(), [1, 2].map(|number| load(number, 3)).to_vec());
        let expected = "c1 got no answer to operation 1 (invoked at 0.003s), \
                        c2 got no answer to operation 2 (invoked at 0.006s), \
                        n2 (at entry 1 since 0.002s) did not apply entry 2, \
                        n3 (at entry 0 since 0.000s) did not apply entry 2";
        assert_eq!(missing(&mut of_all.clone(), history).as_deref(), Some(expected));
    }

    /// A cluster that commits nothing can still answer reads from the memory of its nodes.
    #[test]
    fn a_read_is_not_enough_while_operations_are_left() {
        let history = "healed n1 n2\nc1 asks\nc1 shown n1 0 1";
        let unacknowledged = Some("c1 got no entry acknowledged (other answers: 1 until 0.003s)");
        assert_eq!(missing(&mut of_two_clients(), history).as_deref(), unacknowledged);
        let done = format!("{history}\nc1 asks\nc1 shown n1 0 1");
        assert_eq!(missing(&mut of_two_clients(), &done), None);
        let acknowledged = format!("{history}\nc1 asks\nc1 answered 1 a");
        assert_eq!(missing(&mut of_two_clients(), &acknowledged), None);
    }

    /// Failures are grouped by their explanations without numbers.
    #[test]
    fn the_words_do_not_depend_on_the_number_of_answers() {
        let mut of_many = begun(Progress::default(), vec![load(1, 5)]);
        let history = "healed n1\nc1 asks\nc1 shown n1 0 1\nc1 asks\nc1 shown n1 0 1";
        let expected = "c1 got no entry acknowledged (other answers: 2 until 0.005s)";
        assert_eq!(missing(&mut of_many, history).as_deref(), Some(expected));
    }

    /// The client got a read, and waits for its write.
    #[test]
    fn an_open_operation_is_reported_before_unacknowledged_answers() {
        let history = "healed n1 n2\nc1 asks\nc1 shown n1 0 1\nc1 asks";
        let open = Some("c1 got no answer to operation 2 (invoked at 0.004s)");
        assert_eq!(missing(&mut of_two_clients(), history).as_deref(), open);
    }

    /// The report must not blame the client for invoking no more, because the cluster still owes it an answer.
    #[test]
    fn an_unanswered_operation_is_reported_after_a_later_one_was_answered() {
        let of_many = begun(Progress::default(), vec![load(1, 5)]);
        let open = Some("c1 got no answer to operation 1 (invoked at 0.001s)");
        let history = "c1 asks\nc1 asks\nc1 answered 1 a\nhealed n1";
        assert_eq!(missing(&mut of_many.clone(), history).as_deref(), open);
        let read = format!("{history}\nc1 asks\nc1 shown n1 0 1");
        assert_eq!(missing(&mut of_many.clone(), &read).as_deref(), open);
    }

    #[test]
    fn a_client_without_operations_left_needs_only_its_open_answers() {
        let done = "c1 asks\nc1 answered 1 a\nc1 asks\nc1 answered 2 b\nhealed n1";
        assert_eq!(missing(&mut of_two_clients(), done), None);
        let last = "c1 asks\nc1 answered 1 a\nc1 asks\nhealed n1";
        assert!(missing(&mut of_two_clients(), last).is_some());
        assert_eq!(missing(&mut of_two_clients(), &format!("{last}\nc1 answered 2 b")), None);
    }

    #[test]
    fn a_restarted_node_must_apply_all_entries_again() {
        let history = "n1 n2 applies 1/1 a\nhealed n1 n2\nn2 boots\nc1 asks\nc1 answered 1 a";
        assert_eq!(
            missing(&mut of_two_clients(), history).as_deref(),
            Some("n2 (at entry 0 since 0.003s) did not apply entry 1")
        );
    }

    #[test]
    fn nodes_need_not_catch_up_if_only_answers_are_demanded() {
        let history = "n1 applies 1/1 a\nhealed n1 n2\nc1 asks";
        let unanswered = "c1 got no answer to operation 1 (invoked at 0.003s)";
        assert_eq!(missing(&mut begun(Progress::of_clients(), of_two()), history).as_deref(), Some(unanswered));
        let history = format!("{history}\nc1 answered 1 a");
        assert_eq!(missing(&mut begun(Progress::of_clients(), of_two()), &history), None);
        assert!(missing(&mut of_two_clients(), &history).is_some());
    }

    #[test]
    fn nodes_outside_the_core_need_not_catch_up() {
        let history = "n1 applies 1/1 a\nhealed n1\nc1 asks\nc1 answered 1 a";
        assert_eq!(missing(&mut of_two_clients(), history), None);
    }
}
