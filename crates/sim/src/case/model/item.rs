//! One item of a plan, and the combinations that the engine can carry out.

use std::slice;
use std::time::Duration;

use serde::{Deserialize, Serialize};

use super::action::Action;
use super::is_default;
use super::when::{Cue, Trigger, When};
use crate::case::parts::{Family, Fault, FaultKind, Harm, Point, Target, TargetShape};
use crate::vocabulary::{Hex, NodeId, Time, nanos};

/// A planned fault with its time and target.
///
/// ```
/// # use std::time::Duration;
/// # use sim::{Case, Fault, Item, Time};
/// fn crash_first_node(case: &mut Case) {
///     let second = Duration::from_secs(1);
///     case.plan.add(Item::at(Time::from_duration(second), Fault::Crash, case.nodes[0]).lasting(second));
/// }
/// ```
#[derive(Clone, PartialEq, Eq, Debug, Hash, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
#[non_exhaustive]
pub struct Item {
    /// The id within the plan. It keys the random decisions about the item, and does not change if other items are removed.
    pub id: u32,
    /// The time or the trigger. An item with a command or a role waits for nothing but a point.
    pub when: When,
    /// What it does.
    pub action: Action,
    /// What it acts on.
    pub target: Target,
    /// The duration, for example until a restart or the end of a partition. Without it the fault lasts until the heal,
    /// or [even longer](Self::outlasts_heal). Only faults that [last](Fault::lasts) have a duration.
    #[serde(default, skip_serializing_if = "is_default")]
    pub lasts_ns: Option<u64>,
    /// Whether the links of an endless partition stay cut after the heal, even between healed nodes. Progress is
    /// demanded in the remaining topology, so the scenario must promise it there.
    #[serde(default, skip_serializing_if = "is_default")]
    pub outlasts_heal: bool,
}

/// What a plan item acts on.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum Aim<'a> {
    Processes(&'a [NodeId]),
    /// All nodes except these.
    OtherNodes(&'a [NodeId]),
    /// The links between two groups.
    Between(&'a [NodeId], &'a [NodeId]),
    /// The process that has set the item off, or that has its role.
    Subject,
    Link(NodeId, NodeId),
    Message {
        from: NodeId,
        to: NodeId,
        tag: Hex,
        occurrence: u32,
    },
}

impl Item {
    /// Creates an item that lasts until the heal. [`Plan::add`](crate::Plan::add) gives it an id.
    pub fn new(when: When, action: impl Into<Action>, target: impl Into<Target>) -> Item {
        Item { id: 0, when, action: action.into(), target: target.into(), lasts_ns: None, outlasts_heal: false }
    }

    /// Creates an item that is due at a time.
    pub fn at(time: Time, action: impl Into<Action>, target: impl Into<Target>) -> Item {
        Item::new(When::at(time), action, target)
    }

    /// Lets it end after this time.
    #[must_use]
    pub fn lasting(self, duration: Duration) -> Item {
        self.lasting_ns(nanos(duration))
    }

    /// Sets its [duration](Self::lasts_ns).
    #[must_use]
    pub fn lasting_ns(self, lasts_ns: impl Into<Option<u64>>) -> Item {
        Item { lasts_ns: lasts_ns.into(), ..self }
    }

    /// Lets a partition [outlast the heal](Self::outlasts_heal).
    #[must_use]
    pub fn outlasting_heal(self) -> Item {
        Item { outlasts_heal: true, ..self }
    }

    /// Sets its id.
    #[must_use]
    pub fn with_id(self, id: u32) -> Item {
        Item { id, ..self }
    }

    /// Sets its time or its trigger.
    #[must_use]
    pub fn with_when(self, when: When) -> Item {
        Item { when, ..self }
    }

    /// Sets its target.
    #[must_use]
    pub fn with_target(self, target: impl Into<Target>) -> Item {
        Item { target: target.into(), ..self }
    }

    /// The time at which it is due, unless it waits for a trigger.
    pub fn time(&self) -> Option<Time> {
        self.when.trigger.is_none().then_some(self.when.time)
    }

    /// The role whose node it acts on.
    pub fn role(&self) -> Option<&str> {
        if let Target::Role(role) = &self.target { Some(role) } else { None }
    }

    /// The fault that the cluster suffers from it.
    pub fn fault(&self) -> Option<Fault> {
        self.action.fault()
    }

    /// The kind of that fault.
    pub fn kind(&self) -> Option<FaultKind> {
        self.action.kind()
    }

    /// Whether its effect lasts until something ends it.
    pub(crate) fn lasts(&self) -> bool {
        self.fault().is_some_and(Fault::lasts)
    }

    /// Whether its fault acts on a process, and not on its links, clock or disk.
    pub(crate) fn strikes_process(&self) -> bool {
        self.kind().is_some_and(|kind| kind.family() == Family::Process)
    }

    /// Whether it takes a node or a link out of service.
    pub(super) fn is_outage(&self) -> bool {
        let spares_nodes = matches!(self.aim(), Aim::Processes(ids) if ids.iter().all(|id| id.is_client()));
        self.kind().is_some_and(|kind| kind.is_outage() && (kind.harm() == Harm::None || !spares_nodes))
    }

    /// Whether it is due at time 0, and sets a condition in which the first boots run. Other faults need a process, a session or data.
    pub(crate) fn precedes_boot(&self) -> bool {
        let is_condition = self.lasts() && !self.strikes_process() || self.kind() == Some(FaultKind::WallJump);
        self.when == When::at(Time::ZERO) && self.role().is_none() && is_condition
    }

    /// The key of the point for which it waits.
    pub fn point(&self) -> Option<&str> {
        if let Some(Cue::Point(key)) = self.when.cue() { Some(key) } else { None }
    }

    pub(crate) fn aim(&self) -> Aim<'_> {
        match &self.target {
            Target::Node(id) => Aim::Processes(slice::from_ref(id)),
            Target::Nodes(ids) => Aim::Processes(ids),
            Target::AllBut(ids) => Aim::OtherNodes(ids),
            Target::All => Aim::OtherNodes(&[]),
            Target::Between { one, other } => Aim::Between(one, other),
            Target::Subject | Target::Role(_) => Aim::Subject,
            &Target::Link { from, to } => Aim::Link(from, to),
            &Target::Message { from, to, tag, occurrence } => Aim::Message { from, to, tag, occurrence },
        }
    }

    /// Returns the reason if it does not fit a cluster of these processes.
    pub(super) fn misfit(&self, nodes: &[NodeId], clients: &[NodeId]) -> Option<String> {
        let known = |id: &NodeId| nodes.contains(id) || clients.contains(id);
        let absent = self.processes().find(|id| !known(id));
        if let Some(id) = absent {
            return Some(format!("item {} names {id}, which is not in the case", self.id));
        }
        matches!(self.when.trigger, Some(Trigger { nth: 0, .. }))
            .then(|| format!("item {}: nth is 0: expected at least 1", self.id))
    }

    pub(crate) fn processes(&self) -> Box<dyn Iterator<Item = NodeId> + '_> {
        let trigger = self.when.trigger.as_ref().and_then(|trigger| trigger.node);
        let (pair, many): ([Option<NodeId>; 2], &[NodeId]) = match &self.target {
            Target::Node(id) => ([Some(*id), None], &[]),
            Target::Nodes(ids) | Target::AllBut(ids) => ([None; 2], ids),
            Target::Between { one, other } => {
                return Box::new(trigger.into_iter().chain(one.iter().chain(other).copied()));
            }
            Target::Link { from, to } | Target::Message { from, to, .. } => ([Some(*from), Some(*to)], &[]),
            Target::Subject | Target::Role(_) | Target::All => ([None; 2], &[]),
        };
        Box::new(trigger.into_iter().chain(pair.into_iter().flatten()).chain(many.iter().copied()))
    }

    /// Returns the reason if no cluster can carry out the item.
    pub(crate) fn refusal(&self) -> Option<String> {
        let Item { id, target, .. } = self;
        if let Some(Fault::ClockRate { error_ppm: ..-1_000_000 }) = self.fault() {
            return Some(format!("item {id}: a clock cannot run backwards: expected error_ppm of at least -1000000"));
        }
        if self.outlasts_heal && (!self.fault().is_some_and(Fault::cuts_links) || self.lasts_ns.is_some()) {
            return Some(format!("item {id}: only a partition without an end outlasts the heal"));
        }
        let fault = match self.action {
            Action::Inject(fault) => fault,
            Action::ChangeVersion(_) | Action::StopGracefully => Fault::Stop,
            Action::Reseed { .. } if *target == Target::All => return None,
            Action::Reseed { .. } => return Some(format!("item {id}: expected a reseed of all")),
            Action::Hold(_) if self.when.trigger.is_none() => Fault::Pause,
            Action::Hold(_) => return Some(format!("item {id}: expected a time, and the work to hold")),
            Action::FailCreation(_) if self.when.trigger.is_none() => Fault::NoSpace,
            Action::FailCreation(_) => return Some(format!("item {id}: expected a time, and the name of a file")),
            Action::FailDependency(_) if self.precedes_point() && self.lasts_ns.is_none() => return None,
            Action::FailDependency(_) => {
                return Some(format!("item {id}: expected `before` and a request or a response, and no duration"));
            }
            Action::FailTransaction(_) if self.precedes_point() => return None,
            Action::FailTransaction(_) => return Some(format!("item {id}: expected `before` and a transaction")),
            Action::Run(_) | Action::ChangeMember(_) if self.fits_operator() => return None,
            Action::Run(_) | Action::ChangeMember(_) => {
                return Some(format!("item {id}: expected a time, one process or role, and no duration"));
            }
        };
        (!self.fits(fault)).then(|| format!("item {id}: {fault:?} of {target:?} is not supported"))
    }

    fn fits(&self, fault: Fault) -> bool {
        match (fault.target_shape(), &self.target) {
            (Some(TargetShape::Groups), Target::Between { one, other }) => !one.iter().any(|id| other.contains(id)),
            (Some(TargetShape::Session | TargetShape::Links), Target::Link { from, to }) => from != to,
            (_, Target::Link { from, to }) => fault == Fault::OneWayPartition && from != to,
            (Some(TargetShape::Session), Target::Subject | Target::Role(_)) => self.point().is_some(),
            (Some(TargetShape::Groups | TargetShape::Session), _) => false,
            (Some(_), Target::Node(_) | Target::Nodes(_) | Target::AllBut(_)) => true,
            (Some(_), Target::Subject) => self.when.trigger.is_some(),
            (Some(_), Target::Role(_)) => self.when.trigger.is_none() || self.point().is_some(),
            (Some(_), Target::All) => matches!(fault, Fault::WallJump { .. }),
            (None, Target::Message { .. }) => self.when.trigger.is_none(),
            _ => false,
        }
    }

    /// Whether it strikes the process at a point, before that process acts.
    fn precedes_point(&self) -> bool {
        let is_before = matches!(self.when.trigger, Some(Trigger { point: Point::Effects(0), .. }));
        is_before && self.point().is_some() && self.target == Target::Subject
    }

    /// Whether it steps the wall clocks of all machines together, those of the clients too.
    pub fn steps_all_clocks(&self) -> bool {
        self.kind() == Some(FaultKind::WallJump) && self.target == Target::All
    }

    fn fits_operator(&self) -> bool {
        // A process cannot take a task between two of its effects.
        let follows_point = matches!(self.action, Action::Run(_))
            && matches!(self.when.trigger, Some(Trigger { cue: Cue::Point(_), point: Point::AfterNs(_), .. }));
        let has_target = match self.target {
            Target::Node(_) | Target::Role(_) => true,
            Target::Subject => follows_point,
            _ => false,
        };
        (self.when.trigger.is_none() || follows_point) && has_target && self.lasts_ns.is_none()
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::case::model::Wording;
    use crate::case::parts::Fate;

    fn refusal(item: &Item, nodes: &[NodeId]) -> Option<String> {
        item.misfit(nodes, &[]).or_else(|| item.refusal())
    }

    fn item(when: When, target: Target, fault: Fault) -> Item {
        Item::new(when, fault, target).with_id(1)
    }

    fn at(millis: u64) -> When {
        When::at(Time::from_nanos(millis * 1_000_000))
    }

    #[test]
    fn items_are_printed_as_sentences() {
        let on = |from_ns| {
            let (fact, node) = ("elected", Some(NodeId::node(3)));
            let when = When::on(Trigger { cue: Cue::labelled(fact), node, nth: 1, point: Point::Effects(0) }, from_ns);
            item(when, Target::Node(NodeId::node(2)), Fault::Crash).to_string()
        };
        assert_eq!(on(Time::ZERO), "on elected(n3)#1 crash n2 before effects");
        assert_eq!(on(Time::from_nanos(1_250_000_000)), "on elected(n3)#1 from 1.250s crash n2 before effects");
        let mut timed = item(at(1250), Target::Nodes(vec![NodeId::node(1), NodeId::node(2)]), Fault::Partition);
        timed.lasts_ns = Some(43_000_000);
        assert_eq!(timed.to_string(), "at 1.250s cut off n1+n2 for 43ms");
        timed.lasts_ns = Some(1);
        assert_eq!(timed.to_string(), "at 1.250s cut off n1+n2 for an instant");
    }

    #[test]
    fn items_on_messages_are_printed_with_the_message() {
        let (from, to) = (NodeId::node(1), NodeId::node(2));
        let target = || Target::Message { from, to, tag: Hex(7), occurrence: 1 };
        let lost = item(at(0), target(), Fault::Message(Fate::Lose));
        assert_eq!(lost.to_string(), "lose n1->n2 0x0000000000000007#1");
        let sent = Time::from_nanos(1_250_000_000);
        assert_eq!(Wording::default().message(&lost, sent, "vote granted"), "at 1.250s lose n1->n2 \"vote granted\"");
        let late = item(at(0), target(), Fault::Message(Fate::Deliver { latency_ns: 3_000_000 }));
        assert_eq!(late.to_string(), "deliver n1->n2 0x0000000000000007#1 after 3ms");
        let late = Wording::default().message(&late, sent, "vote granted");
        assert_eq!(late, "at 1.250s deliver n1->n2 \"vote granted\" after 3ms");
        let crash = item(at(5), Target::Node(from), Fault::Crash);
        assert_eq!(Wording::default().message(&crash, sent, "vote granted"), crash.to_string());
    }

    #[test]
    fn partitions_are_printed_with_their_groups() {
        let one = || vec![NodeId::node(1), NodeId::node(2)];
        let partial = Target::Between { one: one(), other: vec![NodeId::node(3)] };
        assert_eq!(item(at(1250), partial, Fault::PartialPartition).to_string(), "at 1.250s part n1+n2 from n3");
        assert_eq!(item(at(1250), Target::Nodes(one()), Fault::OneWayPartition).to_string(), "at 1.250s silence n1+n2");
        let mut kept = item(at(1250), Target::Nodes(one()), Fault::Partition);
        kept.outlasts_heal = true;
        assert_eq!(kept.to_string(), "at 1.250s cut off n1+n2 for good");
        let overlapping = Target::Between { one: one(), other: vec![NodeId::node(2)] };
        let nodes = [1, 2].map(NodeId::node);
        assert!(refusal(&item(at(1), overlapping, Fault::PartialPartition), &nodes).is_some());
    }

    #[test]
    fn impossible_items_are_rejected() {
        let nodes = [NodeId::node(1)];
        let absent = item(at(1), Target::Node(NodeId::node(2)), Fault::Crash);
        assert_eq!(refusal(&absent, &nodes).unwrap(), "item 1 names n2, which is not in the case");
        assert!(
            refusal(&item(at(1), Target::Subject, Fault::Crash), &nodes).is_some(),
            "a timed item has no trigger fact"
        );
        let mut crash = item(at(1), Target::Node(nodes[0]), Fault::Crash);
        assert!(refusal(&crash, &nodes).is_none());
        crash.outlasts_heal = true;
        assert_eq!(refusal(&crash, &nodes).unwrap(), "item 1: only a partition without an end outlasts the heal");
    }
}
