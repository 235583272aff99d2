//! A round that only repeats the targeted fault of one stored case, at each point of its request.
//!
//! An edit can rename, add or reorder the statements of a handler. The stored point is then gone or harmless, while the bug remains.

use std::cmp::Reverse;
use std::collections::BTreeMap;

use sim::sweep::{Occurrence, PointKind, is_swept};
use sim::{Action, Hex, Seed, Spec, Time};

use super::order::{Sender, order};
use super::schedule::SuiteSchedule;
use super::variant::TargetedFault;
use super::{AMBIGUOUS_TRIES, Sweep, has_suite};
use crate::derivation::{Sequel, Tail};
use crate::mode::Examination;
use campaign::StoredCase;

/// The targeted fault of a stored case.
pub(crate) struct Focus {
    /// The route of the request that the fault has disturbed, if the case records it.
    request: Option<String>,
    pub(crate) action: Action,
    /// The point at which the case injects it.
    point: String,
    /// Whether its run ends early, as those of a first round do.
    pub(crate) is_brief: bool,
    pub(super) sequel: Sequel,
    pub(super) seeks_leak: bool,
}

impl Focus {
    /// Returns `None` unless the sweep has added a fault to the fault-free run of a suite.
    pub(crate) fn of(spec: &Spec, StoredCase { case, request, .. }: &StoredCase) -> Option<Focus> {
        let (items, mode) = (&case.plan.items, &case.mode);
        let is_of_round = has_suite(spec) && mode.is_calm && mode.awaited_request.is_none();
        let item = items.iter().find(|item| is_swept(item)).filter(|_| is_of_round)?;
        let is_repeated = items.iter().filter(|other| other.action == item.action).count() > 1;
        Some(Focus {
            request: request.clone(),
            action: item.action.clone(),
            point: item.point().unwrap_or_default().to_owned(),
            is_brief: mode.is_brief,
            sequel: if is_repeated { Sequel::Repeat } else { Sequel::None },
            seeks_leak: Examination::of(case) == Some(Examination::Leak),
        })
    }
}

impl Sweep<'_> {
    pub(crate) fn into_focused(self, focus: Focus) -> Self {
        Sweep { focus: Some(focus), overlaps: None, ..self.into_quick() }
    }

    /// Returns the faults within the request. If that is unknown or gone, returns those of all requests. Points with a name like the stored
    /// one come first, because a time limit may end the round.
    pub(super) fn focused_schedule(&self, focus: &Focus, base: Seed) -> SuiteSchedule<TargetedFault> {
        let is_within_request = self.within_request(focus.request.as_deref());
        let (mut within, mut anywhere) = (Vec::new(), Vec::new());
        for (position, strike) in self.strikes.iter().enumerate() {
            for candidate @ (key, point, place) in self.places_of_settings(position) {
                let (case, item) = place.base.variant(self.spec, &place.at, strike, Hex(0), Sequel::None, Tail::Short);
                if case.plan.items[item].action != focus.action
                    || (strike.is_repeated() && focus.sequel != Sequel::Repeat)
                {
                    continue;
                }
                let further = point.spread_of(place).iter().filter(|at| **at != place.at);
                let all = [&place.at].into_iter().chain(further.filter(|at| self.admits(position, place, at)));
                let all = all.filter(|at| self.sender(at) == Sender::Application && is_within_request(at));
                within.extend(all.take(AMBIGUOUS_TRIES).map(|at| TargetedFault::new(position, key, place, at)));
                anywhere.extend(self.tries(position, candidate, base));
            }
        }
        let mut faults = if within.is_empty() { order(anywhere) } else { within };
        let likeness = |key: &str| key.bytes().zip(focus.point.bytes()).take_while(|(one, other)| one == other).count();
        faults.sort_by_key(|aim| Reverse(likeness(aim.at.key())));
        faults.iter_mut().for_each(|aim| aim.is_brief = focus.is_brief);
        SuiteSchedule::new([faults, Vec::new()], Vec::new(), 0)
    }

    /// Returns a predicate for the occurrences that follow a request of the suite to this route, or precede its response. The sweep knows
    /// only some of the suite's messages, so the predicate may also accept the occurrences of a neighbouring request.
    fn within_request(&self, route: Option<&str>) -> impl Fn(&Occurrence) -> bool + use<> {
        let [requests, responses] = [PointKind::Request, PointKind::Answer].map(|kind| {
            let points = self.points.get(&kind).into_iter().flat_map(BTreeMap::values);
            let all = points.flat_map(|point| point.spread.iter().chain(point.further.iter().map(|place| &place.at)));
            let of_suite = all.filter(|at| self.sender(at) == Sender::Test);
            BTreeMap::<Time, bool>::from_iter(of_suite.map(|at| (at.time, Some(at.object()) == route)))
        });
        move |at| {
            let (before, after) = (requests.range(..=at.time).next_back(), responses.range(at.time..).next());
            before.into_iter().chain(after).any(|(_, is_of_route)| *is_of_route)
        }
    }
}
