//! Compiles a set of checks once for each frequent kind of fact.
//!
//! Most checkers ignore most facts, and each would find that out for itself. In a copy for one kind, the compiler drops these
//! checkers. This needs `#[inline(always)]` on their `observe`. A checker without it is only slower.

use std::collections::BTreeMap;
use std::mem::ManuallyDrop;
use std::time::Duration;

use sim::{BrokenProperty, Case, Caveats, Checks, Evaluated, Event, Observed, Recovery};

use super::fact::{LogFact, Replicated};

/// The same checks as `C`, in less time.
#[derive(Clone)]
pub(crate) struct ByKind<C>(pub(crate) C);

const APPENDED: u8 = 0;
const DURABLE: u8 = 1;
const MATCHED: u8 = 2;
const COMMITTED: u8 = 3;
const APPLIED: u8 = 4;
const RECOVERED: u8 = 5;

#[inline(always)]
fn kind<P: Replicated>(fact: &P::Fact) -> Option<u8> {
    match P::log_fact(fact)? {
        LogFact::Appended(_) => Some(APPENDED),
        LogFact::Durable(_) => Some(DURABLE),
        LogFact::Matched { .. } => Some(MATCHED),
        LogFact::Committed { .. } => Some(COMMITTED),
        LogFact::Applied(_) => Some(APPLIED),
        LogFact::Recovered(_) => Some(RECOVERED),
        _ => None,
    }
}

impl<C> ByKind<C> {
    /// `fact` is a separate argument. The compiler can then treat it as constant across all checkers.
    #[inline(never)]
    fn observe_kind<const KIND: u8, P: Replicated>(
        &mut self,
        fact: &P::Fact,
        &Observed { time, event, node, incarnation, .. }: &Observed<'_, P>,
        found: &mut Vec<BrokenProperty>,
    ) where
        C: Checks<P>,
    {
        assert!(kind::<P>(fact) == Some(KIND), "`observe` chooses the copy for the kind");
        // The event owns nothing, but its drop would be a call for each fact.
        self.0.observe(&Observed::new(time, event, node, incarnation, &ManuallyDrop::new(Event::Fact(fact))), found);
    }

    #[inline(never)]
    fn observe_any<P: Replicated>(&mut self, observed: &Observed<'_, P>, found: &mut Vec<BrokenProperty>)
    where
        C: Checks<P>,
    {
        self.0.observe(observed, found);
    }
}

impl<P: Replicated, C: Checks<P>> Checks<P> for ByKind<C> {
    fn begin(&mut self, case: &Case) {
        self.0.begin(case);
    }

    #[inline(always)]
    fn observe(&mut self, observed: &Observed<'_, P>, found: &mut Vec<BrokenProperty>) {
        let Some(fact) = observed.fact() else { return self.observe_any(observed, found) };
        match kind::<P>(fact) {
            Some(APPENDED) => self.observe_kind::<APPENDED, P>(fact, observed, found),
            Some(DURABLE) => self.observe_kind::<DURABLE, P>(fact, observed, found),
            Some(MATCHED) => self.observe_kind::<MATCHED, P>(fact, observed, found),
            Some(COMMITTED) => self.observe_kind::<COMMITTED, P>(fact, observed, found),
            Some(APPLIED) => self.observe_kind::<APPLIED, P>(fact, observed, found),
            Some(RECOVERED) => self.observe_kind::<RECOVERED, P>(fact, observed, found),
            _ => self.observe_any(observed, found),
        }
    }

    fn met(&self) -> bool {
        self.0.met()
    }

    fn bounds(&self, bounds: &mut Vec<Duration>) {
        self.0.bounds(bounds);
    }

    fn overdue(&self, since_heal: Duration, found: &mut Vec<BrokenProperty>) {
        self.0.overdue(since_heal, found);
    }

    fn recoveries(&self, recoveries: &mut Vec<Recovery>) {
        self.0.recoveries(recoveries);
    }

    fn properties(&self, properties: &mut Vec<Evaluated>) {
        self.0.properties(properties);
    }

    fn reached(&self, goals: &mut BTreeMap<&'static str, u64>) {
        self.0.reached(goals);
    }

    fn add_caveats(&self, caveats: &mut Caveats) {
        self.0.add_caveats(caveats);
    }
}
