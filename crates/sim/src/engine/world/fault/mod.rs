//! The behaviour of planned faults: one module for each family.
//!
//! Each module defines the text of its faults, their size, their possible targets, their effect and their end.

mod clock;
mod disk;
mod link;
mod process;

use std::fmt;

use super::{Shell, Slot};
use crate::case::action::{Cue, Names};
use crate::case::fault::{Family, Fault, FaultKind};
use crate::case::moment::write_line;
use crate::case::operator::Membership;
use crate::case::plan::{Item, Point, Target, When};
use crate::vocabulary::{Span, Time};

impl dyn Shell {
    /// Whether a fault can strike a process. It cannot if another item already causes the same fault: the first item to
    /// end would end both.
    pub(super) fn can_strike(&self, kind: FaultKind, slot: Slot) -> bool {
        match kind.family() {
            Family::Link => true,
            _ if self.hosts[slot].state.is_spared || self.membership(slot) == Membership::Spare => false,
            Family::Process => self.can_strike_process(kind, slot),
            Family::Clock => self.can_strike_clock(kind, slot),
            Family::Disk => self.can_strike_disk(kind, slot),
        }
    }

    /// Carries out a plan item on these processes.
    pub(super) fn strike_all(&mut self, index: usize, item: &Item, slots: &[Slot]) {
        match item.fault.kind().map(FaultKind::family) {
            Some(Family::Process) => slots.iter().for_each(|slot| self.strike_process(item.fault, *slot, index)),
            Some(Family::Clock) => slots.iter().for_each(|slot| self.strike_clock(item.fault, *slot)),
            Some(Family::Link) => self.strike_links(index, item, slots),
            Some(Family::Disk) => slots.iter().for_each(|slot| self.strike_disk(item.fault, *slot, item.id)),
            None => unreachable!("a reseed has no target"),
        }
    }

    /// Ends a fault of a process. `same_life` is true if the process has not restarted since the fault.
    pub(super) fn end_fault(&mut self, fault: Fault, slot: Slot, same_life: bool) {
        match fault.kind().map(FaultKind::family) {
            Some(Family::Process) => self.end_process_fault(fault, slot, same_life),
            Some(Family::Clock) => self.end_clock_fault(slot),
            Some(Family::Disk) => self.mend_disk(slot),
            Some(Family::Link) | None => {}
        }
    }
}

impl Fault {
    /// The size of the fault, if it has one. The shrinker simplifies this number.
    pub(crate) fn size(self) -> Option<u64> {
        match self.kind()?.family() {
            Family::Process => process::size(self),
            Family::Clock => clock::size(self),
            Family::Link => link::size(self),
            Family::Disk => None,
        }
    }

    /// The fault with another size.
    #[must_use]
    pub(crate) fn resized(self, size: u64) -> Fault {
        match self.kind().map(FaultKind::family) {
            Some(Family::Process) => process::resized(self, size),
            Some(Family::Clock) => clock::resized(self, size),
            Some(Family::Link) => link::resized(self, size),
            Some(Family::Disk) | None => self,
        }
    }

    fn write(self, f: &mut fmt::Formatter<'_>, target: &dyn fmt::Display) -> fmt::Result {
        if let Fault::Reseed { domain, .. } = self {
            return write!(f, "reseed {domain}");
        }
        match self.kind().map(FaultKind::family) {
            Some(Family::Process) => process::write(self, f, target),
            Some(Family::Clock) => clock::write(self, f, target),
            Some(Family::Link) => link::write(self, f, target),
            Some(Family::Disk) | None => disk::write(self, f, target),
        }
    }
}

/// Prints `at 1.250s crash n2 for 43ms`, `on elected(n3)#1 crash n2 before effects` or `in the 3rd sync of n1 crash it`. All reports
/// use this form.
impl fmt::Display for Item {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match &self.when {
            // A message gets its fate when it is sent, so the time of the item has no meaning.
            When::At { .. } if matches!(self.target, Target::Message { .. }) => {}
            When::At { at_ns } => write!(f, "at {at_ns} ")?,
            When::On { from_ns, .. } if self.cue() == Cue::Time => write!(f, "at {from_ns} ")?,
            When::On { fact, node, from_ns, nth, point } => {
                match (self.cue(), node) {
                    (Cue::Request(moment), _) => moment.write(f, *nth, *node, *point)?,
                    (Cue::Line(template), _) => write_line(f, template, *nth, *node, *point)?,
                    (_, Some(node)) => write!(f, "on {fact}({node})#{nth}")?,
                    (_, None) => write!(f, "on {fact}#{nth}")?,
                }
                if *from_ns > Time::ZERO {
                    write!(f, " from {from_ns}")?;
                }
                f.write_str(" ")?;
            }
        }
        let Names { command, role } = self.names();
        let target = fmt::from_fn(|f| match role {
            Some(role) => write!(f, "the {role}"),
            None => self.target.fmt(f),
        });
        match (self.action().verb(), command) {
            (Some(verb), Some(command)) => write!(f, "{verb} {command} on {target}")?,
            (Some(verb), None) => write!(f, "{verb} {target}")?,
            (None, _) => self.fault.write(f, &target)?,
        }
        if let (When::On { point, .. }, Cue::Fact) = (&self.when, self.cue()) {
            match point {
                Point::Effects(0) => f.write_str(" before effects")?,
                Point::Effects(1) => f.write_str(" after 1 effect")?,
                Point::Effects(count) => write!(f, " after {count} effects")?,
                Point::AfterNs(nanos) => write!(f, " {} later", Span(*nanos))?,
            }
        }
        match self.lasts_ns {
            Some(..1_000) if self.fault.lasts() => f.write_str(" for an instant"),
            Some(nanos) if self.fault.lasts() => write!(f, " for {}", Span(nanos)),
            None if self.outlasts_heal => f.write_str(" for good"),
            _ => Ok(()),
        }
    }
}

impl Item {
    /// Prints an item with the text of its message: `at 1.250s lose n1->n2 "vote granted"`.
    pub fn with_message(&self, sent: Time, message: &str) -> String {
        let Target::Message { from, to, .. } = self.target else { return self.to_string() };
        let target = format!("{from}->{to} \"{message}\"");
        format!("at {sent} {}", Words(self.fault, &target))
    }
}

/// A fault and its target.
struct Words<'a>(Fault, &'a dyn fmt::Display);

impl fmt::Display for Words<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.0.write(f, self.1)
    }
}

impl fmt::Display for Target {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let list = |ids: &[crate::vocabulary::NodeId]| {
            let names: Vec<String> = ids.iter().map(ToString::to_string).collect();
            names.join("+")
        };
        match self {
            Target::Node(id) => write!(f, "{id}"),
            Target::Nodes(ids) => f.write_str(&list(ids)),
            Target::Between { one, other } => write!(f, "{} from {}", list(one), list(other)),
            Target::AllBut(ids) => write!(f, "all but {}", list(ids)),
            Target::Subject => f.write_str("it"),
            Target::All => f.write_str("all"),
            Target::Link { from, to } => write!(f, "{from}->{to}"),
            Target::Message { from, to, tag, occurrence } => write!(f, "{from}->{to} {tag}#{occurrence}"),
        }
    }
}
