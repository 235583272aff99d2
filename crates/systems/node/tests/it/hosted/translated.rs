//! Lets the checks of the scenario `store` read the events of hosted programs.

use std::collections::BTreeMap;
use std::time::Duration;

use all_scenarios::store::Sharded;
use sim::{
    BrokenProperty, Case, Checks, Damage, Evaluated, Event, LiveEvent, NodeId, Observed, Permission, Recoverable,
    Recovery, Strike, Survival,
};
use squall_async::Vocabulary;

#[derive(Clone)]
pub struct Translated<T>(pub T);

fn translate(observed: &Observed<'_, Vocabulary>, observe: impl FnOnce(&Observed<'_, Sharded>)) {
    const TYPED: &str = "the programs record the types of the scenario";
    let Observed { time, event, node, incarnation, .. } = *observed;
    let pass = |what: LiveEvent<'_, Sharded>| observe(&Observed::new(time, event, node, incarnation, &what));
    match observed.what {
        Event::Fact(fact) => pass(Event::Fact(&fact.read().expect(TYPED))),
        Event::Invoked { id, operation } => {
            pass(Event::Invoked { id: *id, operation: &operation.read().expect(TYPED) })
        }
        Event::Responded { id, reply } => pass(Event::Responded { id: *id, reply: &reply.read().expect(TYPED) }),
        Event::Process(event) => pass(Event::Process(event.clone())),
        Event::Plan(event) => pass(Event::Plan(event.clone())),
        _ => {}
    }
}

impl<K: Checks<Sharded>> Checks<Vocabulary> for Translated<K> {
    fn begin(&mut self, case: &Case) {
        self.0.begin(case);
    }

    fn observe(&mut self, observed: &Observed<'_, Vocabulary>, found: &mut Vec<BrokenProperty>) {
        translate(observed, |observed| self.0.observe(observed, found));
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
}

impl<V: Survival<Sharded>> Survival<Vocabulary> for Translated<V> {
    fn begin(&mut self, case: &Case) {
        self.0.begin(case);
    }

    fn observe(&mut self, observed: &Observed<'_, Vocabulary>) {
        translate(observed, |observed| self.0.observe(observed));
    }

    fn allows(&self, damage: &Damage, strike: &Strike<'_>) -> Permission {
        self.0.allows(damage, strike)
    }

    fn core(&self, damage: &Damage, draw: u64) -> Vec<NodeId> {
        self.0.core(damage, draw)
    }

    fn recoverable(&self, damage: &Damage) -> Recoverable {
        self.0.recoverable(damage)
    }
}
