//! The faults that a server meets each day, although nothing is broken: a client vanishes, or an operator restarts it.

use super::{Draw, MILLISECOND, SECOND};
use crate::case::ids;
use crate::case::knobs::{FIXED_LOAD_MS, SIGTERM_PPM, WITHOUT_VANISHING_CLIENT};
use crate::case::model::{Action, Cue, DependencyFault, Item, Trigger, When};
use crate::case::parts::{Fault, FaultKind, Point, Target};
use crate::case::point::{FIRST_REQUEST, REQUEST_OF_CLIENT};
use crate::case::spec::{Expansion, Spec};
use crate::case::stream::Stream;
use crate::vocabulary::{NodeId, PPM, Time};

/// The share of seeds with each of the two faults.
const SEEDS_PPM: u32 = PPM / 4;

impl Spec {
    /// Whether clients can vanish. A fixed load checks each of its responses, so twenty lost requests would only fail twenty checks.
    pub fn has_vanishing_clients(&self, expansion: &Expansion) -> bool {
        self.allows(FaultKind::SessionReset, expansion)
            && self.may_be_zero(WITHOUT_VANISHING_CLIENT)
            && self.knob(FIXED_LOAD_MS).is_none()
    }

    /// Whether a process can get its stop signal.
    pub fn has_graceful_stops(&self, expansion: &Expansion) -> bool {
        self.allows(FaultKind::Stop, expansion) && self.knob(SIGTERM_PPM).is_some_and(|knob| *knob.values.end() > 0)
    }

    /// Whether a seed can draw 0 for a knob. A missing knob counts as 0.
    pub fn may_be_zero(&self, knob: &str) -> bool {
        self.knob(knob).is_none_or(|knob| *knob.values.start() == 0)
    }
}

/// Returns an item for each next connection of the clients. A client that has vanished connects again, and so meets the next item.
pub fn vanishings(fault: DependencyFault, from: Time) -> impl Iterator<Item = Item> {
    (1..).map(move |nth| Item::new(before(FIRST_REQUEST, nth, from), Action::FailDependency(fault), Target::Subject))
}

fn before(point: &str, nth: u32, from: Time) -> When {
    When::on(Trigger { cue: Cue::Point(point.into()), node: None, nth, point: Point::Effects(0) }, from)
}

impl Draw<'_> {
    /// A reset comes first, because a client may keep its connection for the whole run.
    pub(super) fn vanishing_clients(&self, clients: &[NodeId], heal: Time) -> Vec<Item> {
        let is_possible = !clients.is_empty() && self.spec.has_vanishing_clients(self.expansion);
        let Some(mut stream) = self.stream_of_everyday("vanishing").filter(|_| is_possible) else { return Vec::new() };
        let from = Time::from_nanos(stream.below(heal.as_nanos()));
        let fault = if stream.chance(PPM / 2) { DependencyFault::Vanishing } else { DependencyFault::LateVanishing };
        let count = stream.between(&(1..=ids::VANISHINGS.count() as u64 - 1)) as usize;
        let reset = Item::new(before(REQUEST_OF_CLIENT, 1, from), Fault::SessionReset, Target::Subject);
        let items = [reset].into_iter().chain(vanishings(fault, from).take(count));
        items.zip(ids::VANISHINGS).map(|(item, id)| Item { id, ..item }).collect()
    }

    pub(super) fn graceful_stops(&self, nodes: &[NodeId], heal: Time) -> Vec<Item> {
        let is_possible = self.spec.has_graceful_stops(self.expansion);
        let Some(mut stream) = self.stream_of_everyday("stop").filter(|_| is_possible) else { return Vec::new() };
        let count = stream.between(&(1..=ids::GRACEFUL_STOPS.count() as u64)) as usize;
        let item = |id| {
            // The heal would kill a process that still shuts down.
            let when = When::at(Time::from_nanos(stream.below(heal.as_nanos().div_ceil(2))));
            let (target, down_ns) = (Target::Node(stream.one_of(nodes)?), stream.octaves(&(10 * MILLISECOND..=SECOND)));
            Some(Item::new(when, Action::StopGracefully, target).lasting_ns(down_ns).with_id(id))
        };
        ids::GRACEFUL_STOPS.take(count).filter_map(item).collect()
    }

    /// Returns none unless this seed has the fault.
    fn stream_of_everyday(&self, fault: &str) -> Option<Stream> {
        let mut stream = self.stream("everyday", fault);
        (self.has_faults_within_machines() && stream.chance(SEEDS_PPM)).then_some(stream)
    }
}
