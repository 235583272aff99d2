//! A closure that judges each fact beside the earlier ones.

use std::sync::Arc;

use super::{Denial, listed, minimal};
use crate::judge::check::{Checker, Flaw, Judgement, Observed, Witness};
use crate::vocabulary::{Fact, NodeId, Protocol, Time};

/// The number of earlier facts that a failure names at most.
const EVIDENCE_MAX: usize = 5;

/// A fact with the process that has stated it.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Statement<F> {
    /// The fact.
    pub fact: F,
    /// The process.
    pub node: NodeId,
    /// The incarnation of the process: 1 after the first boot.
    pub incarnation: u32,
    /// The time of the run. No clock of a process decides it.
    pub time: Time,
    event: u64,
}

impl<F: Fact> Statement<F> {
    fn witness(&self) -> Witness {
        Witness { node: self.node, event: self.event, time: self.time, subject: self.fact.subject() }
    }
}

/// The checker of a closure that gets each new fact and the earlier ones.
#[derive(Clone)]
pub struct EachFact<F> {
    holds: Arc<Holds<F>>,
    earlier: Vec<Statement<F>>,
    /// An ignored property goes on after its violation, and each search for evidence is expensive.
    has_failed: bool,
}

type Holds<F> = dyn Fn(&Statement<F>, &[Statement<F>]) -> bool + Send + Sync;

impl<F: Fact> EachFact<F> {
    /// Creates the checker.
    pub fn new(holds: impl Fn(&Statement<F>, &[Statement<F>]) -> bool + Send + Sync + 'static) -> EachFact<F> {
        EachFact { holds: Arc::new(holds), earlier: Vec::new(), has_failed: false }
    }

    /// Returns the earlier facts without which the closure would accept the new one.
    ///
    /// The search begins with the shortest end of the history that fails, because that end has really happened. A gap can make up a
    /// violation: without the release of any old holder of a lock, its acquisition contradicts the new one.
    fn evidence(&self, new: &Statement<F>, denial: &Denial) -> Vec<Statement<F>> {
        let fails = |earlier: &[Statement<F>]| denial.recurs(|| (self.holds)(new, earlier));
        let start = (0..=self.earlier.len()).rev().find(|start| fails(&self.earlier[*start..]));
        minimal(self.earlier[start.unwrap_or(0)..].to_vec(), fails)
    }

    #[cold]
    fn flaw(&self, new: &Statement<F>, denial: &Denial) -> Flaw {
        let evidence = self.evidence(new, denial);
        let (omitted, shown) = evidence.split_at(evidence.len().saturating_sub(EVIDENCE_MAX));
        let count = (!omitted.is_empty()).then(|| format!("{} older facts", omitted.len()));
        let texts = shown.iter().map(|it| format!("{:?} of {} at {}", it.fact, it.node, it.time));
        let earlier: Vec<String> = count.into_iter().chain(texts).collect();
        let after = if earlier.is_empty() { String::new() } else { format!(" after {}", listed(&earlier)) };
        Flaw {
            explanation: format!("the property refuses {:?} of {}{after}{}", new.fact, new.node, denial.detail()),
            witnesses: shown.iter().chain([new]).map(Statement::witness).collect(),
        }
    }
}

impl<P: Protocol<Fact: Sync>> Checker<P> for EachFact<P::Fact> {
    fn observe(&mut self, observed: &Observed<'_, P>) -> Judgement {
        let Some(fact) = observed.fact().filter(|_| !self.has_failed) else { return Judgement::Irrelevant };
        let Observed { node, incarnation, time, event, .. } = *observed;
        let new = Statement { fact: fact.clone(), node, incarnation, time, event };
        let Some(denial) = Denial::of(|| (self.holds)(&new, &self.earlier)) else {
            self.earlier.push(new);
            return Judgement::Holds;
        };
        self.has_failed = true;
        Judgement::Violated(Box::new(self.flaw(&new, &denial)))
    }
}
