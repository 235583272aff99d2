//! The properties of a run: named checkers and liveness properties, composed into one value.

use std::collections::BTreeMap;
use std::time::Duration;

use crate::case::model::Case;
use crate::event::{Event, PlanEvent};
use crate::judge::caveats::Caveats;
use crate::judge::check::{Checker, Extent, Flaw, Judgement, Liveness, Observed, WarmUp, Witness};
use crate::judge::claim::Claim;
use crate::judge::shared::Shared;
use crate::vocabulary::{Protocol, Time};

/// All properties of a system: a [`Property`], a [`LivenessProperty`], or a tuple of [`Checks`]. The types are static,
/// so an observation reaches each checker without dynamic dispatch.
pub trait Checks<P: Protocol>: Clone + Send + Sync + 'static {
    /// Receives the case before the run.
    fn begin(&mut self, case: &Case) {
        let _ = case;
    }

    /// Receives an event, and adds its violations.
    fn observe(&mut self, observed: &Observed<'_, P>, found: &mut Vec<BrokenProperty>) {
        let _ = (observed, found);
    }

    /// Whether all demanded progress was made after the heal.
    fn met(&self) -> bool {
        true
    }

    /// Adds the times for calls of [`overdue`](Self::overdue), counted from the heal.
    fn bounds(&self, bounds: &mut Vec<Duration>) {
        let _ = bounds;
    }

    /// Adds the missing progress, if its bound has passed.
    fn overdue(&self, since_heal: Duration, found: &mut Vec<BrokenProperty>) {
        let _ = (since_heal, found);
    }

    /// Adds the recovery times of the properties that hold.
    fn recoveries(&self, recoveries: &mut Vec<Recovery>) {
        let _ = recoveries;
    }

    /// Adds all properties with the number of their evaluations.
    fn properties(&self, properties: &mut Vec<Evaluated>) {
        let _ = properties;
    }

    /// Adds the counts of coverage goals that no single process can see, such as "a crash during a move".
    fn reached(&self, goals: &mut BTreeMap<&'static str, u64>) {
        let _ = goals;
    }

    /// Adds what qualifies the verdict of the run, such as a gap.
    fn add_caveats(&self, caveats: &mut Caveats) {
        let _ = caveats;
    }

    /// Tells how far the [warm-up](Case::warm_up) has come.
    fn readiness(&self) -> WarmUp {
        WarmUp::Complete
    }

    /// Adds the state that processes may read and change. A world calls this once, after `begin`.
    fn share_state(&self, shared: &mut Shared) {
        let _ = shared;
    }
}

/// Checks nothing.
impl<P: Protocol> Checks<P> for () {}

/// Calls each part in turn. If an event violates several properties, the engine reports the first one.
macro_rules! checks_of_tuple {
    ($($part:ident $at:tt),+) => {
        impl<P: Protocol, $($part: Checks<P>),+> Checks<P> for ($($part,)+) {
            fn begin(&mut self, case: &Case) {
                $(self.$at.begin(case);)+
            }

            #[inline(always)]
            fn observe(&mut self, observed: &Observed<'_, P>, found: &mut Vec<BrokenProperty>) {
                $(self.$at.observe(observed, found);)+
            }

            fn met(&self) -> bool {
                $(self.$at.met())&&+
            }

            fn bounds(&self, bounds: &mut Vec<Duration>) {
                $(self.$at.bounds(bounds);)+
            }

            fn overdue(&self, since_heal: Duration, found: &mut Vec<BrokenProperty>) {
                $(self.$at.overdue(since_heal, found);)+
            }

            fn recoveries(&self, recoveries: &mut Vec<Recovery>) {
                $(self.$at.recoveries(recoveries);)+
            }

            fn properties(&self, properties: &mut Vec<Evaluated>) {
                $(self.$at.properties(properties);)+
            }

            fn reached(&self, goals: &mut BTreeMap<&'static str, u64>) {
                $(self.$at.reached(goals);)+
            }

            fn add_caveats(&self, caveats: &mut Caveats) {
                $(self.$at.add_caveats(caveats);)+
            }

            fn readiness(&self) -> WarmUp {
                WarmUp::Complete$(.min(self.$at.readiness()))+
            }

            fn share_state(&self, shared: &mut Shared) {
                $(self.$at.share_state(shared);)+
            }
        }
    };
}

checks_of_tuple!(A 0, B 1);
checks_of_tuple!(A 0, B 1, C 2);
checks_of_tuple!(A 0, B 1, C 2, D 3);
checks_of_tuple!(A 0, B 1, C 2, D 3, E 4);
checks_of_tuple!(A 0, B 1, C 2, D 3, E 4, F 5);

/// A violated property. The engine makes a [`Finding`](crate::Finding) of the first one.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct BrokenProperty {
    /// The property's name, without its family.
    pub property: &'static str,
    /// What has gone wrong.
    pub claim: Claim,
    /// The events that prove it.
    pub witnesses: Vec<Witness>,
}

impl BrokenProperty {
    /// Creates it from the flaw that a checker has found.
    pub fn new(property: &'static str, Flaw { explanation, witnesses }: Flaw) -> BrokenProperty {
        BrokenProperty { property, claim: Claim::Text(explanation), witnesses }
    }

    /// Creates it for missing progress, which no event proves.
    pub(crate) fn without_witness(property: &'static str, claim: Claim) -> BrokenProperty {
        BrokenProperty { property, claim, witnesses: Vec::new() }
    }
}

/// A property with the number of its evaluations.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Evaluated {
    /// The property's name, without its family.
    pub property: &'static str,
    /// Whether it is a liveness property.
    pub liveness: bool,
    /// The number of its evaluations in this run.
    pub times: u64,
    /// The extent of its judgement.
    pub extent: Extent,
}

/// The recovery time of a liveness property.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Recovery {
    /// The property's name, without its family.
    pub property: &'static str,
    /// The time from the heal until the property held for good, or at least until its bound passed. It is never above
    /// the bound.
    pub took: Duration,
    /// The longest allowed time.
    pub bound: Duration,
}

/// A checker with the name of its property.
#[derive(Clone, Debug)]
pub struct Property<C> {
    name: &'static str,
    checker: C,
    evaluated: u64,
}

impl<C> Property<C> {
    /// Creates the property `name` with this checker.
    pub fn new(name: &'static str, checker: C) -> Property<C> {
        Property { name, checker, evaluated: 0 }
    }

    #[cold]
    fn report(&self, flaw: Flaw, found: &mut Vec<BrokenProperty>) {
        found.push(BrokenProperty::new(self.name, flaw));
    }
}

impl<P: Protocol, C: Checker<P>> Checks<P> for Property<C> {
    fn begin(&mut self, case: &Case) {
        self.checker.begin(case);
    }

    #[inline(always)]
    fn observe(&mut self, observed: &Observed<'_, P>, found: &mut Vec<BrokenProperty>) {
        // With a copy, the compiler knows that the next checker sees the same fact.
        match self.checker.observe(&{ *observed }) {
            Judgement::Irrelevant => {}
            Judgement::Holds => self.evaluated += 1,
            Judgement::Violated(flaw) => {
                self.evaluated += 1;
                self.report(*flaw, found);
            }
        }
    }

    fn properties(&self, properties: &mut Vec<Evaluated>) {
        properties.push(Evaluated {
            property: self.name,
            liveness: false,
            times: self.evaluated,
            extent: self.checker.extent(),
        });
    }

    fn reached(&self, goals: &mut BTreeMap<&'static str, u64>) {
        self.checker.add_counts(goals);
    }

    fn add_caveats(&self, caveats: &mut Caveats) {
        self.checker.add_caveats(caveats);
    }
}

/// A [`Liveness`] with its name. It must be met within a bound of virtual time after the heal.
#[derive(Clone, Debug)]
pub struct LivenessProperty<L> {
    name: &'static str,
    /// The bound in this run, and its fixed part.
    bound: Duration,
    fixed: Duration,
    /// Computes the part of the bound that depends on the case.
    bound_of: Option<fn(&Case) -> Duration>,
    liveness: L,
    healed_at: Option<Time>,
    /// Whether the property holds at present, since the heal.
    is_met: bool,
    /// The time from the heal to the moment since when it holds. It does not change after the bound. Later the property
    /// can fail again, while the run waits for other properties.
    met_after: Option<Duration>,
    evaluated: u64,
}

impl<L> LivenessProperty<L> {
    /// Creates the property `name`. It must be met within `bound` after the heal.
    pub fn new(name: &'static str, bound: Duration, liveness: L) -> LivenessProperty<L> {
        let (healed_at, is_met, met_after) = (None, false, None);
        LivenessProperty {
            name,
            bound,
            fixed: bound,
            bound_of: None,
            liveness,
            healed_at,
            is_met,
            met_after,
            evaluated: 0,
        }
    }

    /// Creates a property with a bound computed from the case, for example from its knobs.
    pub fn bounded_by(name: &'static str, bound_of: fn(&Case) -> Duration, liveness: L) -> LivenessProperty<L> {
        LivenessProperty::new(name, Duration::ZERO, liveness).extended_by(bound_of)
    }

    /// Adds a time that depends on the case to a fixed bound.
    #[must_use]
    pub fn extended_by(self, bound_of: fn(&Case) -> Duration) -> LivenessProperty<L> {
        LivenessProperty { bound_of: Some(bound_of), ..self }
    }

    /// Records whether the property holds at this time after the heal. Until the bound, it also records since when.
    fn note(&mut self, is_met: bool, since_heal: Duration) {
        self.is_met = is_met;
        if since_heal <= self.bound {
            self.met_after = if is_met { self.met_after.or(Some(since_heal)) } else { None };
        }
    }
}

impl<P: Protocol, L: Liveness<P>> Checks<P> for LivenessProperty<L> {
    fn begin(&mut self, case: &Case) {
        let of_case = self.bound_of.map_or(Duration::ZERO, |bound_of| bound_of(case));
        let of_case = of_case.saturating_add(self.liveness.further_time(case));
        self.bound = self.fixed.saturating_add(of_case).saturating_add(case.backoff_allowance());
        self.liveness.begin(case);
    }

    #[inline(always)]
    fn observe(&mut self, observed: &Observed<'_, P>, _: &mut Vec<BrokenProperty>) {
        self.liveness.observe(observed);
        if matches!(observed.what, Event::Plan(PlanEvent::Healed { .. })) {
            self.evaluated += 1;
            self.healed_at = Some(observed.time);
        }
        if let Some(healed_at) = self.healed_at {
            self.note(self.liveness.met(), observed.time - healed_at);
        }
    }

    fn met(&self) -> bool {
        self.is_met
    }

    fn bounds(&self, bounds: &mut Vec<Duration>) {
        let interval = self.liveness.interval().filter(|interval| !interval.is_zero());
        assert!(
            interval.is_none_or(|interval| interval <= self.bound),
            "property `{}`: expected an interval within the bound {:?}; received {interval:?}",
            self.name,
            self.bound
        );
        let ends = interval.into_iter().flat_map(|interval| (1..).map(move |count| interval * count));
        bounds.extend(ends.take_while(|end| *end < self.bound));
        bounds.push(self.bound);
    }

    fn overdue(&self, since_heal: Duration, found: &mut Vec<BrokenProperty>) {
        if since_heal >= self.bound && !self.is_met {
            let bound = self.bound;
            let claim = match self.liveness.shortfall() {
                Some(shortfall) => Claim::NotRecovered { shortfall: Box::new(shortfall), bound },
                None => Claim::Overdue { missing: self.liveness.missing(), bound },
            };
            found.push(BrokenProperty::without_witness(self.name, claim));
        }
    }

    fn recoveries(&self, recoveries: &mut Vec<Recovery>) {
        if self.is_met {
            // `met_after` is empty if the property failed again before its bound and recovered after it. With a bound
            // of 10 s, for example, it held at 3 s, failed at 10 s and held at 11 s. The recovery then took the whole
            // bound.
            let took = self.met_after.unwrap_or(self.bound);
            recoveries.push(Recovery { property: self.name, took, bound: self.bound });
        }
    }

    fn properties(&self, properties: &mut Vec<Evaluated>) {
        properties.push(Evaluated {
            property: self.name,
            liveness: true,
            times: self.evaluated,
            extent: Extent::default(),
        });
    }

    fn readiness(&self) -> WarmUp {
        self.liveness.readiness()
    }

    fn share_state(&self, shared: &mut Shared) {
        self.liveness.share_state(shared);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const BOUND: Duration = Duration::from_secs(10);

    /// Returns the recovery time in seconds. Each pair is a time and whether the property held.
    fn took(seen: &[(u64, bool)]) -> Option<u64> {
        let mut progress = LivenessProperty::new("progress", BOUND, ());
        seen.iter().for_each(|(second, is_met)| progress.note(*is_met, Duration::from_secs(*second)));
        progress.is_met.then(|| progress.met_after.unwrap_or(BOUND).as_secs())
    }

    #[test]
    fn a_recovery_lasts_until_the_last_failure_within_the_bound() {
        assert_eq!(took(&[(0, true)]), Some(0));
        assert_eq!(took(&[(0, false), (3, true), (4, true)]), Some(3));
        assert_eq!(took(&[(0, true), (1, false), (7, true)]), Some(7));
        assert_eq!(took(&[(3, true), (7, false)]), None);
    }

    #[test]
    fn failures_after_the_bound_do_not_change_the_recovery_time() {
        assert_eq!(took(&[(3, true), (11, false), (12, true)]), Some(3));
        assert_eq!(took(&[(3, true), (10, false), (10, true)]), Some(10));
        assert_eq!(took(&[(3, true), (10, false), (11, true)]), Some(10));
    }
}
