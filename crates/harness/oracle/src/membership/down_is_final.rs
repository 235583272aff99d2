//! An identity that is down never becomes active again.

use sim::{Checker, Flaw, Judgement, Observed};

use super::fact::Gossiping;
use super::lists::{Change, Lists};

/// A member that lists an identity as down never lists it as active again, until it removes the identity from its list or
/// restarts. It also never replaces an identity by an earlier one of the same node.
///
/// SWIM, section 4.2: a confirmed failure overrides all other messages about a member.
#[derive(Clone, Debug, Default)]
pub struct DownIsFinal {
    lists: Lists,
}

impl<P: Gossiping> Checker<P> for DownIsFinal {
    fn observe(&mut self, observed: &Observed<'_, P>) -> Judgement {
        self.lists.observe(observed).map_or(Judgement::Irrelevant, judge)
    }
}

fn judge(Change { before, now }: Change) -> Judgement {
    let Some(before) = before else { return Judgement::Holds };
    let (node, time) = (now.since.node, before.since.time);
    let (known, identity) = (before.identity, now.identity);
    let explanation = if identity.generation < known.generation {
        format!("{node} listed {known} at {time}, but went back to the earlier {identity}")
    } else if identity == known && now.standing.is_active() && !before.standing.is_active() {
        format!("{node} listed {identity} as down at {time}, but lists it as active again")
    } else {
        return Judgement::Holds;
    };
    Judgement::Violated(Box::new(Flaw { explanation, witnesses: vec![before.since, now.since] }))
}

#[cfg(test)]
mod tests {
    use super::super::story::{accepts, refuses};
    use super::*;

    #[test]
    fn a_new_identity_a_removal_or_a_restart_allows_an_active_entry() {
        let history = "n1 holds n2.1 alive
            n1 holds n2.1 suspected
            n1 holds n2.1 alive 1
            n1 holds n2.1 down 1
            n1 holds n2.2 alive
            n1 holds n2.2 down
            n1 forgets n2.2
            n1 holds n2.2 alive
            n1 holds n2.2 down
            n1 crashes
            n1 boots
            n1 holds n2.1 alive";
        accepts(DownIsFinal::default(), history);
    }

    #[test]
    fn an_active_entry_after_down_is_refused() {
        let history = "n1 holds n2.1 down\nn2 holds n2.1 alive\nn1 holds n2.1 suspected";
        let explanation = "n1 listed n2.1 as down at 0.001s, but lists it as active again";
        refuses(DownIsFinal::default(), history, explanation);
    }

    #[test]
    fn an_active_entry_after_down_is_refused_at_any_incarnation() {
        let history = "n1 holds n2.1 down\nn2 refutes n2.1 1\nn1 holds n2.1 alive 1";
        let explanation = "n1 listed n2.1 as down at 0.001s, but lists it as active again";
        refuses(DownIsFinal::default(), history, explanation);
    }

    #[test]
    fn an_earlier_identity_is_refused() {
        let history = "n1 holds n2.2 down\nn1 holds n2.1 alive";
        refuses(DownIsFinal::default(), history, "n1 listed n2.2 at 0.001s, but went back to the earlier n2.1");
    }
}
