//! The lists of live members, judged by a property of `oracle::membership`.

use serde::{Deserialize, Serialize};
use sim::{Event, Fact, Liveness, NodeId, Observed, Protocol};
use squall_async::Vocabulary;
use squall_async::oracle::membership::{Accuracy, Gossiping, Identity, MembershipFact, Standing};

/// A change to the list of one node. It names a member by its node and generation.
#[derive(Clone, Debug, Hash, Serialize, Deserialize)]
pub(super) enum Change {
    Joined(NodeId, u64),
    Live(NodeId, u64),
    Dead(NodeId, u64),
}

impl Fact for Change {
    fn label(&self) -> &'static str {
        match self {
            Change::Joined(..) => "joined",
            Change::Live(..) => "member_live",
            Change::Dead(..) => "member_dead",
        }
    }
}

/// After the heal, each node lists all others as live.
#[derive(Clone, Default)]
pub(super) struct AllListed(Accuracy);

impl Liveness<Vocabulary> for AllListed {
    fn observe(&mut self, observed: &Observed<'_, Vocabulary>) {
        let fact = observed.fact().and_then(|stated| stated.read()).map(membership_fact);
        let what = match (observed.what, &fact) {
            (_, Some(fact)) => Event::Fact(fact),
            (Event::Process(event), _) => Event::Process(event.clone()),
            (Event::Plan(event), _) => Event::Plan(event.clone()),
            _ => return,
        };
        let Observed { time, event, node, incarnation, .. } = *observed;
        self.0.observe(&Observed::<Typed>::new(time, event, node, incarnation, &what));
    }

    fn met(&self) -> bool {
        Liveness::<Typed>::met(&self.0)
    }

    fn missing(&self) -> String {
        Liveness::<Typed>::missing(&self.0)
    }
}

/// The vocabulary of a program with the facts of membership.
struct Typed;

impl Protocol for Typed {
    type Message = <Vocabulary as Protocol>::Message;
    type Fact = MembershipFact;
    type Operation = ();
    type Reply = ();
}

impl Gossiping for Typed {
    fn membership_fact(fact: &MembershipFact) -> Option<&MembershipFact> {
        Some(fact)
    }
}

fn membership_fact(change: Change) -> MembershipFact {
    match change {
        Change::Joined(node, generation) => MembershipFact::Joined(Identity { node, generation }),
        Change::Live(node, generation) => {
            MembershipFact::Holds { identity: Identity { node, generation }, incarnation: 0, standing: Standing::Alive }
        }
        Change::Dead(node, generation) => MembershipFact::Forgot(Identity { node, generation }),
    }
}
