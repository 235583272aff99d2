//! Only the suspected member itself can end a suspicion.

use sim::{Checker, Flaw, Judgement, Observed};

use super::fact::{Gossiping, Standing};
use super::lists::{Change, Lists};

/// A member lists a suspected identity as alive again only at a higher incarnation. It never lowers the incarnation of an active
/// identity.
///
/// SWIM, section 4.2, defines this order of messages. Without it, an old message could clear a crashed member again and again,
/// and its failure would be detected late or never.
#[derive(Clone, Debug, Default)]
pub struct SuspicionStands {
    lists: Lists,
}

impl<P: Gossiping> Checker<P> for SuspicionStands {
    fn observe(&mut self, observed: &Observed<'_, P>) -> Judgement {
        self.lists.observe(observed).map_or(Judgement::Irrelevant, judge)
    }
}

fn judge(Change { before, now }: Change) -> Judgement {
    // A new identity has no earlier entry. A member may be listed as down at any incarnation.
    let Some(before) = before.filter(|before| before.identity == now.identity && now.standing.is_active()) else {
        return Judgement::Holds;
    };
    let (node, identity, time) = (now.since.node, now.identity, before.since.time);
    let explanation = if before.standing.is_active() && now.incarnation < before.incarnation {
        let (known, incarnation) = (before.incarnation, now.incarnation);
        format!("{node} listed {identity} at incarnation {known} at {time}, but went back to {incarnation}")
    } else if before.standing == Standing::Suspected
        && now.standing == Standing::Alive
        && now.incarnation == before.incarnation
    {
        let incarnation = now.incarnation;
        format!(
            "{node} suspected {identity} at {time}, but lists it as alive again at the same incarnation {incarnation}"
        )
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
    fn a_higher_incarnation_a_new_identity_or_a_restart_ends_a_suspicion() {
        let history = "n1 holds n2.1 suspected
            n1 holds n2.1 alive 1
            n1 holds n2.1 suspected 1
            n1 holds n2.1 suspected 3
            n1 holds n2.1 down 1
            n1 holds n2.2 suspected
            n1 holds n2.3 alive
            n1 holds n2.3 suspected
            n3 holds n2.3 alive
            n1 crashes
            n1 boots
            n1 holds n2.3 alive";
        accepts(SuspicionStands::default(), history);
    }

    #[test]
    fn an_end_of_a_suspicion_at_the_same_incarnation_is_refused() {
        let history = "n1 holds n2.1 alive\nn1 holds n2.1 suspected\nn1 holds n2.1 alive";
        let explanation = "n1 suspected n2.1 at 0.002s, but lists it as alive again at the same incarnation 0";
        refuses(SuspicionStands::default(), history, explanation);
    }

    #[test]
    fn a_lower_incarnation_is_refused() {
        for standing in ["alive", "suspected"] {
            let history = format!("n1 holds n2.1 alive 2\nn1 holds n2.1 {standing} 1");
            let explanation = "n1 listed n2.1 at incarnation 2 at 0.001s, but went back to 1";
            refuses(SuspicionStands::default(), &history, explanation);
        }
    }
}
