//! A node keeps the limits of its configuration.

use sim::{Checker, Fact, Flaw, Judgement, Observed};

use crate::consensus::fact::{LogFact, Replicated, log_fact};

/// Nothing exceeds a declared limit, such as the number of entries in flight to one follower.
#[derive(Clone, Debug, Default)]
pub struct DeclaredLimits;

impl<P: Replicated> Checker<P> for DeclaredLimits {
    #[inline(always)]
    fn observe(&mut self, observed: &Observed<'_, P>) -> Judgement {
        let Some(fact @ LogFact::Used { limit, amount, max }) = log_fact(observed) else {
            return Judgement::Irrelevant;
        };
        Judgement::holds_if(amount <= max, || Flaw {
            explanation: format!("{} has {}, expected at most {max}", observed.node, limit.counted(*amount)),
            witnesses: vec![observed.witness(fact.subject())],
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::consensus::story::{accepts, refuses};

    #[test]
    fn only_a_use_beyond_the_limit_is_refused() {
        accepts(DeclaredLimits, "n1 uses 3 of 4\nn1 uses 4 of 4");
        let flaw = "n1 has 5 entries in flight to one follower, expected at most 4";
        refuses(DeclaredLimits, "n1 uses 4 of 4\nn1 uses 5 of 4", flaw);
    }
}
