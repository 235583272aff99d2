//! A lease ends before the next leader is elected (dissertation §6.4.1).

use sim::{Checker, Flaw, Judgement, Observed, Witness};

use crate::consensus::fact::{LogFact, Replicated, log_fact};

/// No node holds a lease once a later term has a leader. So two leases never overlap.
///
/// The checker needs no stale read, and not even a write of the new leader.
#[derive(Clone, Debug, Default)]
pub struct LeaseExclusive {
    /// The latest term with a leader, and its election.
    latest: Option<(u64, Witness)>,
}

impl<P: Replicated> Checker<P> for LeaseExclusive {
    fn observe(&mut self, observed: &Observed<'_, P>) -> Judgement {
        match (log_fact(observed), self.latest) {
            (Some(LogFact::Elected { term }), latest) if latest.is_none_or(|(latest, _)| latest < *term) => {
                self.latest = Some((*term, observed.witness(*term)));
                Judgement::Irrelevant
            }
            (Some(LogFact::Leased { term }), Some((latest, election))) => {
                Judgement::holds_if(latest <= *term, || Flaw {
                    explanation: format!(
                        "{} holds a lease of term {term}, but {} was elected in term {latest} at {}",
                        observed.node, election.node, election.time
                    ),
                    witnesses: vec![election, observed.witness(*term)],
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
    fn lease_must_end_before_the_next_election() {
        accepts(LeaseExclusive::default(), "n1 elected 1\nn1 leased 1\nn2 elected 2\nn2 leased 2");
        let flaw = "n1 holds a lease of term 1, but n2 was elected in term 2 at 0.002s";
        refuses(LeaseExclusive::default(), "n1 elected 1\nn2 elected 2\nn1 leased 1", flaw);
    }

    #[test]
    fn late_winner_of_an_earlier_term_gets_no_lease() {
        let flaw = "n1 holds a lease of term 1, but n2 was elected in term 2 at 0.001s";
        refuses(LeaseExclusive::default(), "n2 elected 2\nn1 elected 1\nn1 leased 1", flaw);
    }
}
