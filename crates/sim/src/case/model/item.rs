//! One item of a plan, and the combinations that the engine can carry out.

use std::slice;

use super::action::Action;
use super::onset::{Cue, Onset, Trigger};
use crate::case::parts::{Family, Fault, FaultKind, Point, Target, TargetShape};
use crate::vocabulary::{Hex, NodeId, Time};

/// A decoded [`Item`](crate::Item).
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Item {
    /// The id within the plan. It keys the random decisions about the item, and has no other meaning.
    pub id: u32,
    /// The time or the trigger. An item with a command or a role waits for nothing but a point.
    pub onset: Onset,
    /// What it does.
    pub action: Action,
    /// The command of [`Action::Run`], or the beginning of the name of the work of [`Action::Hold`].
    pub command: Option<String>,
    /// What it acts on.
    pub target: Target,
    /// The node with this role is the [subject](Target::Subject).
    pub role: Option<String>,
    /// The [duration](crate::Item::lasts_ns).
    pub lasts_ns: Option<u64>,
    /// Whether its links [stay cut](crate::Item::outlasts_heal) after the heal.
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
    /// Creates an item that has no id yet.
    pub fn new(action: Action, onset: Onset, target: Target, lasts_ns: Option<u64>) -> Item {
        Item { id: 0, onset, action, command: None, target, role: None, lasts_ns, outlasts_heal: false }
    }

    /// Creates an item that injects a fault, and has no id yet.
    pub fn inject(fault: Fault, onset: Onset, target: Target, lasts_ns: Option<u64>) -> Item {
        Item::new(Action::Inject(fault), onset, target, lasts_ns)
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

    /// Whether it is a valid fault that needs no role and no hosted program.
    pub(crate) fn is_plain_fault(&self) -> bool {
        matches!(self.action, Action::Inject(_)) && self.role.is_none() && self.refusal().is_none()
    }

    /// Whether it is due at time 0, and sets a condition in which the first boots run. Other faults need a process, a session or data.
    pub(crate) fn precedes_boot(&self) -> bool {
        let is_condition = self.lasts() && !self.strikes_process() || self.kind() == Some(FaultKind::WallJump);
        self.onset == Onset::at(Time::ZERO) && self.role.is_none() && is_condition
    }

    /// The key of the point for which it waits.
    pub fn point(&self) -> Option<&str> {
        if let Some(Cue::Point(key)) = self.onset.cue() { Some(key) } else { None }
    }

    pub(crate) fn aim(&self) -> Aim<'_> {
        match &self.target {
            Target::Node(id) => Aim::Processes(slice::from_ref(id)),
            Target::Nodes(ids) => Aim::Processes(ids),
            Target::AllBut(ids) => Aim::OtherNodes(ids),
            Target::All => Aim::OtherNodes(&[]),
            Target::Between { one, other } => Aim::Between(one, other),
            Target::Subject => Aim::Subject,
            &Target::Link { from, to } => Aim::Link(from, to),
            &Target::Message { from, to, tag, occurrence } => Aim::Message { from, to, tag, occurrence },
        }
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
            Action::Reseed(domain, salt) => Fault::Reseed { domain, salt },
            Action::Hold if self.onset.trigger.is_none() && self.command.is_some() => Fault::Pause,
            Action::Hold => return Some(format!("item {id}: expected a time, and the work to hold")),
            Action::FailDependency(_) if self.precedes_point() && self.lasts_ns.is_none() => return None,
            Action::FailDependency(_) => {
                return Some(format!("item {id}: expected `before` and a request or a response, and no duration"));
            }
            Action::Run | Action::ChangeMember(_) if self.fits_operator() => return None,
            Action::Run | Action::ChangeMember(_) => {
                return Some(format!("item {id}: expected a time, one process or role, and no duration"));
            }
        };
        (!self.fits(fault)).then(|| format!("item {id}: {fault:?} of {target:?} is not supported"))
    }

    fn fits(&self, fault: Fault) -> bool {
        let has_only_time = self.onset.trigger.is_none() && self.role.is_none();
        match (fault.target_shape(), &self.target) {
            (Some(TargetShape::Groups), Target::Between { one, other }) => !one.iter().any(|id| other.contains(id)),
            (Some(TargetShape::Session | TargetShape::Links), Target::Link { from, to }) => from != to,
            (Some(TargetShape::Session), Target::Subject) => self.point().is_some(),
            (Some(TargetShape::Groups | TargetShape::Session), _) => false,
            (Some(_), Target::Node(_) | Target::Nodes(_) | Target::AllBut(_)) => true,
            (Some(_), Target::Subject) => !has_only_time,
            (Some(_), Target::All) => matches!(fault, Fault::WallJump { .. }),
            (None, Target::All) => matches!(fault, Fault::Reseed { .. }),
            (None, Target::Message { .. }) => {
                matches!(fault, Fault::Message(_)) && has_only_time && self.command.is_none()
            }
            _ => false,
        }
    }

    /// Whether it strikes the process at a point, before that process acts.
    fn precedes_point(&self) -> bool {
        let is_before = matches!(self.onset.trigger, Some(Trigger { point: Point::Effects(0), .. }));
        is_before && self.point().is_some() && self.target == Target::Subject && self.role.is_none()
    }

    /// Whether it steps the wall clocks of all machines together, those of the clients too.
    pub fn steps_all_clocks(&self) -> bool {
        self.kind() == Some(FaultKind::WallJump) && self.target == Target::All
    }

    fn fits_operator(&self) -> bool {
        // A process cannot take a task between two of its effects.
        let follows_point = self.action == Action::Run
            && matches!(self.onset.trigger, Some(Trigger { cue: Cue::Point(_), point: Point::AfterNs(_), .. }));
        let has_target = match self.target {
            Target::Subject => self.role.is_some() || follows_point,
            Target::Node(_) => self.role.is_none(),
            _ => false,
        };
        (self.onset.trigger.is_none() || follows_point)
            && has_target
            && self.lasts_ns.is_none()
            && self.command.is_some() == (self.action == Action::Run)
    }
}
