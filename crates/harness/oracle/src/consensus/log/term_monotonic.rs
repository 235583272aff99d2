//! A node's term only grows, even if it crashes (Raft figure 2, `currentTerm`).

use sim::{Checker, Flaw, Judgement, Observed, Witness};

use crate::by_node::ByNode;
use crate::consensus::fact::{LogFact, Replicated, log_fact};

/// Each entered term is later than the one before. A restart may forget terms, except those already
/// announced to others.
#[derive(Clone, Debug, Default)]
pub struct TermMonotonic {
    nodes: ByNode<State>,
}

#[derive(Clone, Debug, Default)]
struct State {
    /// The last term entered by the current incarnation.
    entered: (u64, Option<Witness>),
    /// The highest term announced by any incarnation.
    shown: Option<(u64, Witness)>,
}

impl<P: Replicated> Checker<P> for TermMonotonic {
    #[inline(always)]
    fn observe(&mut self, observed: &Observed<'_, P>) -> Judgement {
        let Some(fact) = log_fact(observed) else { return Judgement::Irrelevant };
        let node = observed.node;
        match *fact {
            LogFact::Entered { term } => {
                let here = observed.witness(term);
                let entered = &mut self.nodes.get_mut(node).entered;
                let (before, there) = std::mem::replace(entered, (term, Some(here)));
                Judgement::holds_if(term > before, || Flaw {
                    explanation: format!("{node} entered term {term}, but was already in term {before}"),
                    witnesses: there.into_iter().chain([here]).collect(),
                })
            }
            LogFact::Shown { term } => {
                let state = self.nodes.get_mut(node);
                if state.shown.is_none_or(|(shown, _)| shown < term) {
                    state.shown = Some((term, observed.witness(term)));
                }
                Judgement::Irrelevant
            }
            LogFact::Restarted { term, .. } => {
                let state = self.nodes.get_mut(node);
                state.entered = (term, Some(observed.witness(term)));
                let Some((shown, witness)) = state.shown else { return Judgement::Holds };
                Judgement::holds_if(term >= shown, || Flaw {
                    explanation: format!(
                        "{node} restarted in term {term}, but had announced term {shown} at {}",
                        witness.time
                    ),
                    witnesses: vec![witness, observed.witness(shown)],
                })
            }
            _ => Judgement::Irrelevant,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::consensus::story::{accepts, refuses};

    #[test]
    fn a_restart_may_forget_unannounced_terms() {
        let history = "n1 enters 1
            n1 shows 1
            n1 enters 4
            n1 crashes
            n1 boots
            n1 restarted 1
            n1 enters 2";
        accepts(TermMonotonic::default(), history);
    }

    #[test]
    fn a_lower_term_is_refused() {
        refuses(TermMonotonic::default(), "n1 enters 4\nn1 enters 3", "n1 entered term 3, but was already in term 4");
        let history = "n1 enters 4\nn1 shows 4\nn1 crashes\nn1 boots\nn1 restarted 3";
        refuses(TermMonotonic::default(), history, "n1 restarted in term 3, but had announced term 4 at 0.002s");
    }
}
