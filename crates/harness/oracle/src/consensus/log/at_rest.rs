//! A cluster without clients finishes all its work.

use sim::{Case, Event, Liveness, NodeId, Observed, PlanEvent};

use crate::by_node::ByNode;
use crate::consensus::fact::{LogFact, Replicated, Work, log_fact};

/// After the heal and the last answer to a client, no node of the core has unfinished [`Work`].
///
/// Runs whose clients still have operations demand nothing.
#[derive(Clone, Debug, Default)]
pub struct AtRest {
    unanswered: u64,
    core: Vec<NodeId>,
    unfinished: ByNode<Option<Work>>,
}

impl AtRest {
    fn busy(&self) -> impl Iterator<Item = (NodeId, Work)> {
        self.core.iter().filter_map(|node| Some((*node, (*self.unfinished.get(*node)?)?)))
    }
}

impl<P: Replicated> Liveness<P> for AtRest {
    fn begin(&mut self, case: &Case) {
        self.unanswered = case.workload.clients.iter().map(|client| u64::from(client.count())).sum();
    }

    fn observe(&mut self, observed: &Observed<'_, P>) {
        match (observed.what, log_fact(observed)) {
            (_, Some(LogFact::Unfinished(work))) => *self.unfinished.get_mut(observed.node) = *work,
            (Event::Responded { .. }, _) => self.unanswered = self.unanswered.saturating_sub(1),
            (Event::Plan(PlanEvent::Healed { core }), _) => self.core.clone_from(core),
            _ if observed.is_boot() => *self.unfinished.get_mut(observed.node) = None,
            _ => {}
        }
    }

    fn met(&self) -> bool {
        self.unanswered > 0 || self.busy().next().is_none()
    }

    fn missing(&self) -> String {
        let busy: Vec<String> = self.busy().map(|(node, work)| format!("{node} did not finish {work}")).collect();
        busy.join(", ")
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::consensus::story::missing;

    #[test]
    fn core_must_finish_its_work_after_the_last_answer() {
        let missing = |history: &str| missing(&mut AtRest { unanswered: 1, ..AtRest::default() }, history);
        let busy = "n1 n3 works\nhealed n1 n2\nc1 asks";
        assert_eq!(missing(busy), None);
        let answered = format!("{busy}\nc1 answered 1 a");
        assert_eq!(missing(&answered).as_deref(), Some("n1 did not finish a change of the voters"));
        assert_eq!(missing(&format!("{answered}\nn1 rests")), None);
    }
}
