//! The behaviour of planned faults: one module for each family.
//!
//! Each module defines the text of its faults, their size, their possible targets, their effect and their end.
//!
//! The survival budget applies during the run, because it depends on the nodes that are down at that moment. A limit on the plan would be too strict or wrong.

mod clock;
mod disk;
mod link;
mod process;
mod triggers;
mod words;

use std::fmt;

pub use self::words::NamedMessage;
use super::{Shell, Slot};
use crate::case::model::{Action, Cue, Item, Trigger, When, Wording};
use crate::case::operator::Membership;
use crate::case::parts::{Family, Fault, FaultKind, Point, Target};
use crate::judge::survival::Service;
use crate::vocabulary::{NodeId, Span, Time};

impl dyn Shell {
    /// Whether a fault can strike a process. It cannot if another item already causes the same fault: the first item to
    /// end would end both.
    pub(super) fn can_strike(&self, kind: FaultKind, slot: Slot) -> bool {
        match kind.family() {
            Family::Link if kind == FaultKind::SessionReset && self.has_connections() => {
                self.hosts[slot].service == Service::Up
            }
            Family::Link => true,
            _ if self.hosts[slot].state.is_spared || self.membership(slot) == Membership::Spare => false,
            Family::Process => self.can_strike_process(kind, slot),
            Family::Clock => self.can_strike_clock(kind, slot),
            Family::Disk => self.can_strike_disk(kind, slot),
        }
    }

    /// Carries out the fault of a plan item on these processes.
    pub(super) fn strike_all(&mut self, index: usize, item: &Item, fault: Fault, slots: &[Slot]) {
        match fault.kind().family() {
            Family::Process => slots.iter().for_each(|slot| self.strike_process(fault, *slot, index)),
            Family::Clock => slots.iter().for_each(|slot| self.strike_clock(fault, *slot)),
            Family::Link => self.strike_links(index, item, fault, slots),
            Family::Disk => slots.iter().for_each(|slot| self.strike_disk(fault, *slot, item.id)),
        }
    }

    /// Ends a fault of a process. `same_life` is true if the process has not restarted since the fault.
    pub(super) fn end_fault(&mut self, fault: Fault, slot: Slot, same_life: bool) {
        match fault.kind().family() {
            Family::Process => self.end_process_fault(fault, slot, same_life),
            Family::Clock => self.end_clock_fault(slot),
            Family::Disk => self.mend_disk(slot),
            Family::Link => {}
        }
    }
}

impl Fault {
    /// The size of the fault, if it has one. The shrinker simplifies this number.
    pub fn size(self) -> Option<u64> {
        match self.kind().family() {
            Family::Process => process::size(self),
            Family::Clock => clock::size(self),
            Family::Link => link::size(self),
            Family::Disk => None,
        }
    }

    /// The fault with another size.
    #[must_use]
    pub fn resized(self, size: u64) -> Fault {
        match self.kind().family() {
            Family::Process => process::resized(self, size),
            Family::Clock => clock::resized(self, size),
            Family::Link => link::resized(self, size),
            Family::Disk => self,
        }
    }

    fn write(self, f: &mut fmt::Formatter<'_>, target: &dyn fmt::Display) -> fmt::Result {
        match self.kind().family() {
            Family::Process => process::write(self, f, target),
            Family::Clock => clock::write(self, f, target),
            Family::Link => link::write(self, f, target),
            Family::Disk => disk::write(self, f, target),
        }
    }
}

/// Prints `at 1.250s crash n2 for 43ms`, `on elected(n3)#1 crash n2 before effects` or `in the 3rd sync of n1 crash it`. Plans and traces
/// use this form, and explanations use [`Wording::described`].
impl fmt::Display for Item {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.write(f, &Wording::default(), true)
    }
}

impl Wording {
    /// Prints an item, so that [`Wording::parse_item`] reads it.
    pub fn item(&self, item: &Item) -> String {
        fmt::from_fn(|f| item.write(f, self, true)).to_string()
    }

    /// Describes an item for a reader who does not know the notation of plans. `subject` is the process that has set it off.
    /// Without `is_timed`, the text is for a line that has a time of its own: `crash db1 for 43ms`.
    pub fn described(&self, item: &Item, subject: Option<NodeId>, is_timed: bool) -> String {
        let Some(Trigger { cue: Cue::Fact(fact), node, point, .. }) = &item.when.trigger else {
            return fmt::from_fn(|f| item.write(f, self, is_timed)).to_string();
        };
        let target = match item.target {
            Target::Subject => subject.map_or("a node".to_owned(), |subject| self.node(subject)),
            _ => self.target(&item.target),
        };
        let action = fmt::from_fn(|f| item.write_action(f, &target).and_then(|()| item.write_duration(f)));
        let point = match point {
            Point::Effects(0) => "before the messages and writes that come with".to_owned(),
            Point::Effects(count) => format!("after {count} of the messages and writes that come with"),
            Point::AfterNs(nanos) => format!("{} after", Span(*nanos)),
        };
        let of_node = node.map_or(String::new(), |node| format!(" of {}", self.node(node)));
        // The line has the time, so the number of the occurrence would add nothing.
        format!("{action}, {point} a fact `{fact}`{of_node}")
    }

    /// Prints the item of a message with the text of the message. `sent` is a time of the plan.
    pub fn message(&self, item: &Item, sent: Time, message: &str) -> String {
        let Target::Message { from, to, .. } = item.target else { return self.item(item) };
        let target = format!("{} \"{message}\"", self.nodes(&[from, to], "->"));
        format!("at {} {}", self.time(sent), fmt::from_fn(|f| item.write_action(f, &target)))
    }

    fn target(&self, target: &Target) -> String {
        let list = |ids| self.nodes(ids, "+");
        match target {
            Target::Node(id) => self.node(*id),
            Target::Nodes(ids) => list(ids),
            Target::Between { one, other } => format!("{} from {}", list(one), list(other)),
            Target::AllBut(ids) => format!("all but {}", list(ids)),
            Target::Subject => "it".to_owned(),
            Target::Role(role) => format!("the {role}"),
            Target::All => "all".to_owned(),
            Target::Link { from, to } => self.nodes(&[*from, *to], "->"),
            Target::Message { from, to, tag, occurrence } => {
                format!("{} {tag}#{occurrence}", self.nodes(&[*from, *to], "->"))
            }
        }
    }
}

impl Item {
    fn write(&self, f: &mut fmt::Formatter<'_>, wording: &Wording, is_timed: bool) -> fmt::Result {
        // The name of a point can be a long phrase.
        let comma = if self.point().is_some() { "," } else { "" };
        match &self.when {
            // A message gets its fate when it is sent, so the time of the item has no meaning.
            When { trigger: None, .. } if !is_timed || matches!(self.target, Target::Message { .. }) => {}
            When { trigger: None, time } => write!(f, "at {} ", wording.time(*time))?,
            When { trigger: Some(trigger), time } => {
                trigger.write(f, wording)?;
                if *time > Time::ZERO {
                    write!(f, " from {}", wording.time(*time))?;
                }
                write!(f, "{comma} ")?;
            }
        }
        self.write_action(f, &wording.target(&self.target))?;
        if let Some(Trigger { cue: Cue::Fact(_), point, .. }) = &self.when.trigger {
            match point {
                Point::Effects(0) => f.write_str(" before effects")?,
                Point::Effects(1) => f.write_str(" after 1 effect")?,
                Point::Effects(count) => write!(f, " after {count} effects")?,
                Point::AfterNs(nanos) => write!(f, " {} later", Span(*nanos))?,
            }
        }
        self.write_duration(f)
    }

    fn write_duration(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.lasts_ns {
            Some(..1_000) if self.lasts() => f.write_str(" for an instant"),
            Some(nanos) if self.lasts() => write!(f, " for {}", Span(nanos)),
            None if self.outlasts_heal => f.write_str(" for good"),
            _ => Ok(()),
        }
    }

    fn write_action(&self, f: &mut fmt::Formatter<'_>, target: &dyn fmt::Display) -> fmt::Result {
        let is_at_point = self.target == Target::Subject && self.point().is_some();
        match &self.action {
            Action::Inject(fault)
                if let Some((_, phrase)) = words::AT_POINTS.iter().find(|(own, _)| own == fault && is_at_point) =>
            {
                f.write_str(phrase)
            }
            Action::Inject(fault) => fault.write(f, target),
            Action::FailDependency(fault) => f.write_str(fault.phrase()),
            Action::Reseed { domain, .. } => write!(f, "reseed {domain}"),
            Action::Run(command) => write!(f, "run {command} on {target}"),
            Action::FailCreation(name) => write!(f, "fail the creation of {name} on {target}"),
            Action::Hold(work) => write!(f, "hold {work} on {target}"),
            action => {
                let verb = Action::VERBS.into_iter().find_map(|(own, verb)| (own == *action).then_some(verb));
                write!(f, "{} {target}", verb.expect("each other action has a verb"))
            }
        }
    }
}

impl fmt::Display for Target {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&Wording::default().target(self))
    }
}
