//! After the heal, nodes learn all epochs, ranges reach their new owners, and clients get answers.

use std::collections::BTreeMap;

use sim::{Case, ClientLoad, Event, Liveness, NodeId, Observed, PlanEvent, ProcessEvent, Time};

use super::fact::{Partitioned, RingFact, ring_fact};
use crate::by_node::ByNode;
use crate::pending::{Pending, explain_stalls};

/// After the heal, each node of the core learns all epochs decided before, and the old owners release all ranges moved by these
/// epochs. Each client with operations left gets an answer.
#[derive(Clone, Debug, Default)]
pub struct Progress {
    clients: Vec<Client>,
    /// The last decided epoch.
    decided: u64,
    /// The unreleased ranges of each epoch.
    unreleased: BTreeMap<u64, Unreleased>,
    known: ByNode<Known>,
    healed: Option<Healed>,
}

/// The number of unreleased ranges, and the time at which the first range of their epoch was planned.
#[derive(Clone, Copy, Debug)]
struct Unreleased {
    ranges: u32,
    planned_at: Time,
}

/// The last epoch known to a node.
#[derive(Clone, Copy, Debug, Default)]
struct Known {
    epoch: u64,
    since: Time,
}

#[derive(Clone, Debug)]
struct Client {
    id: NodeId,
    operations: u32,
    answered_count: u32,
    /// The number of answers before the heal.
    answered_count_before: u32,
    pending: Pending,
}

#[derive(Clone, Debug)]
struct Healed {
    core: Vec<NodeId>,
    /// The last decided epoch.
    epoch: u64,
}

impl Client {
    fn new(load: &ClientLoad) -> Client {
        let pending = Pending::default();
        Client { id: load.id, operations: load.count(), answered_count: 0, answered_count_before: 0, pending }
    }
}

impl Progress {
    fn waiting(&self) -> impl Iterator<Item = &Client> {
        let is_owed = |client: &&Client| client.answered_count_before < client.operations;
        self.clients.iter().filter(is_owed).filter(|client| client.answered_count == client.answered_count_before)
    }

    fn client(&mut self, id: NodeId) -> &mut Client {
        self.clients.iter_mut().find(|client| client.id == id).expect("only clients of the case invoke operations")
    }

    fn behind<'a>(&'a self, healed: &'a Healed) -> impl Iterator<Item = (NodeId, Known)> + 'a {
        let known = |node: &NodeId| (*node, self.known.get(*node).copied().unwrap_or_default());
        healed.core.iter().map(known).filter(|(_, known)| known.epoch < healed.epoch)
    }

    /// The unreleased ranges of all epochs together, if there are any.
    fn all_unreleased(&self, healed: &Healed) -> Option<Unreleased> {
        let epochs = self.unreleased.range(..=healed.epoch).map(|(_, unreleased)| *unreleased);
        epochs.filter(|unreleased| unreleased.ranges > 0).reduce(|first, later| Unreleased {
            ranges: first.ranges + later.ranges,
            planned_at: first.planned_at.min(later.planned_at),
        })
    }

    fn update(&mut self, node: NodeId, fact: &RingFact, now: Time) {
        match fact {
            RingFact::Decided { epoch, .. } => {
                self.decided = *epoch;
                *self.known.get_mut(node) = Known { epoch: *epoch, since: now };
            }
            RingFact::Learned { epoch, .. } | RingFact::Recovered { epoch, .. } => {
                *self.known.get_mut(node) = Known { epoch: *epoch, since: now };
            }
            // A range without an old owner needs no release.
            RingFact::Planned(movement) if movement.from.is_some() => {
                let none = Unreleased { ranges: 0, planned_at: now };
                self.unreleased.entry(movement.epoch).or_insert(none).ranges += 1;
            }
            RingFact::Released(movement) => {
                if let Some(unreleased) = self.unreleased.get_mut(&movement.epoch) {
                    unreleased.ranges = unreleased.ranges.saturating_sub(1);
                }
            }
            _ => {}
        }
    }
}

impl<P: Partitioned> Liveness<P> for Progress {
    fn begin(&mut self, case: &Case) {
        self.clients = case.workload.clients.iter().map(Client::new).collect();
    }

    fn observe(&mut self, observed: &Observed<'_, P>) {
        match observed.what {
            Event::Process(ProcessEvent::Died(_)) => {
                *self.known.get_mut(observed.node) = Known { epoch: 0, since: observed.time }
            }
            Event::Invoked { id: operation, .. } => {
                self.client(operation.client).pending.invoke(operation.ordinal, observed.time)
            }
            Event::Responded { id: operation, .. } => {
                let client = self.client(operation.client);
                client.answered_count += 1;
                client.pending.answer(operation.ordinal, observed.time);
            }
            Event::Plan(PlanEvent::Healed { core }) => {
                self.clients.iter_mut().for_each(|client| client.answered_count_before = client.answered_count);
                self.healed = Some(Healed { core: core.to_vec(), epoch: self.decided });
            }
            _ => {}
        }
        if let Some(fact) = ring_fact(observed) {
            self.update(observed.node, fact, observed.time);
        }
    }

    fn met(&self) -> bool {
        let Some(healed) = &self.healed else { return false };
        self.waiting().next().is_none() && self.behind(healed).next().is_none() && self.all_unreleased(healed).is_none()
    }

    fn missing(&self) -> String {
        let Some(healed) = &self.healed else { return "there was no heal".into() };
        let mut missing = explain_stalls(self.waiting().map(|client| (client.id, client.pending.stall())));
        missing.extend(self.behind(healed).map(|(node, Known { epoch, since })| {
            format!("{node} (at epoch {epoch} since {since}) did not learn epoch {}", healed.epoch)
        }));
        missing.extend(self.all_unreleased(healed).map(|Unreleased { ranges, planned_at }| {
            format!("ranges not released: {ranges} (planned since {planned_at})")
        }));
        missing.join(", ")
    }
}

#[cfg(test)]
mod tests {
    use super::super::story::{History, missing};
    use super::*;
    use crate::story::case;

    fn of(client: ClientLoad) -> Progress {
        let mut progress = Progress::default();
        Liveness::<History>::begin(&mut progress, &case(3, vec![client]));
        progress
    }

    fn of_one_client() -> Progress {
        of(ClientLoad { omitted: vec![1], ..ClientLoad::new(NodeId::client(1), 2) })
    }

    const HEALED: &str = "n1 decides 1 a n2+4/4
        n1 plans 1 0..0 >n2
        n2 learns 1 a
        n1 decides 2 b n3+4/8
        n1 plans 2 10..20 n2>n3
        healed n1 n2 n3
        ";

    #[track_caller]
    fn assert_missing(history: &str, expected: Option<&str>) {
        assert_eq!(missing(&mut of_one_client(), &format!("{HEALED}{history}")).as_deref(), expected);
    }

    #[test]
    fn an_answer_all_epochs_and_all_releases_are_enough() {
        let done = "n2 n3 learns 2 b\nn3 accepts 2 10..20 n2>n3\nn2 releases 2 10..20 n2>n3\nc1 wrote 7 1";
        assert_missing(done, None);
        // Epochs decided after the heal do not count.
        assert_missing(&format!("{done}\nn1 decides 3 c n2-2/8\nn1 plans 3 20..30 n2>n3"), None);
    }

    #[test]
    fn each_missing_step_is_listed_with_its_time() {
        let [one, two] = ["n2 (at epoch 1 since 0.003s)", "n3 (at epoch 0 since 0.000s)"];
        let nothing = format!(
            "c1 invoked no operation, {one} did not learn epoch 2, {two} did not learn epoch 2, \
             ranges not released: 1 (planned since 0.005s)"
        );
        assert_missing("", Some(&nothing));
        let unreleased = "ranges not released: 1 (planned since 0.005s)";
        assert_missing("n2 n3 learns 2 b\nc1 read 7 0", Some(unreleased));
        let behind = "n3 (at epoch 0 since 0.000s) did not learn epoch 2";
        assert_missing("n2 learns 2 b\nn2 releases 2 10..20 n2>n3\nc1 read 7 0", Some(behind));
        let unanswered = "c1 got no answer to operation 1 (invoked at 0.007s)";
        assert_missing("c1 asks 7\nn2 n3 learns 2 b\nn2 releases 2 10..20 n2>n3", Some(unanswered));
    }

    /// Failures are grouped by their explanations without numbers.
    #[test]
    fn the_words_do_not_depend_on_the_number_of_ranges() {
        let history =
            "n1 decides 1 a n2+4/4\nn1 plans 1 10..20 n2>n1\nn1 plans 1 30..40 n2>n1\nhealed n1\nc1 wrote 7 1";
        let expected = "ranges not released: 2 (planned since 0.002s)";
        assert_eq!(missing(&mut of_one_client(), history).as_deref(), Some(expected));
    }

    /// The report must not blame the client for invoking no more, because the cluster still owes it an answer.
    #[test]
    fn an_unanswered_operation_is_reported_after_a_later_one_was_answered() {
        let client = ClientLoad::new(NodeId::client(1), 3);
        let history = "c1 asks 7\nc1 asks 8\nc1 wrote 8 1\nhealed n1";
        let open = Some("c1 got no answer to operation 1 (invoked at 0.001s)");
        assert_eq!(missing(&mut of(client), history).as_deref(), open);
    }

    #[test]
    fn a_crashed_node_knows_no_epoch_until_it_recovers() {
        let done = "n2 n3 learns 2 b\nn2 releases 2 10..20 n2>n3\nc1 wrote 7 1\nn1 crashes";
        assert_missing(done, Some("n1 (at epoch 0 since 0.010s) did not learn epoch 2"));
        assert_missing(&format!("{done}\nn1 boots\nn1 recovered 2 b"), None);
    }

    #[test]
    fn progress_before_the_heal_does_not_count() {
        assert_eq!(missing(&mut of_one_client(), "c1 wrote 7 1").as_deref(), Some("there was no heal"));
    }
}
