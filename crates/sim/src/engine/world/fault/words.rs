//! Reads an item in the words in which it is printed: `at 1.2s crash n2 for 50ms`.

use serde::Deserialize;
use serde::de::value::{Error, StrDeserializer};

use super::triggers::{leading_time, nanos, readings};
use crate::case::model::{Action, DependencyFault, Item, When, Wording};
use crate::case::parts::{Fate, Fault, FaultKind, Target};
use crate::vocabulary::{Domain, Hex, NodeId, PPM, Time};

/// A printed duplicate has no times, so both of its copies take this long.
const DUPLICATE_LATENCY_NS: u64 = 1_000_000;

/// The fate of a message that a report names by its text: `at 1.250s lose n1->n2 "Vote(3)"`. Only a run knows its address.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct NamedMessage {
    /// The time of the plan at which the message is sent.
    pub time: Time,
    /// The sender.
    pub from: NodeId,
    /// The receiver.
    pub to: NodeId,
    /// The message, as a trace shows it.
    pub text: String,
    fate: Fate,
}

impl NamedMessage {
    /// Parses the form of [`Wording::message`].
    pub fn parse(text: &str, wording: &Wording) -> Option<NamedMessage> {
        let (time, rest) = leading_time(text.trim().strip_prefix("at ")?, wording)?;
        let (fate, object) = fate(rest)?;
        let (link, quoted) = object.split_once(" \"")?;
        let Target::Link { from, to } = target(link, wording)? else { return None };
        Some(NamedMessage { time, from, to, text: quoted.strip_suffix('"')?.into(), fate })
    }

    /// Returns the item for the message with this address.
    pub fn item(&self, tag: Hex, occurrence: u32) -> Item {
        let target = Target::Message { from: self.from, to: self.to, tag, occurrence };
        Item::at(Time::ZERO, Fault::Message(self.fate), target)
    }
}

impl Wording {
    /// Parses a printed item. Ids and the times of the plan are valid in each wording.
    pub fn parse_item(&self, text: &str) -> Option<Item> {
        let text = text.trim();
        let (words, lasts_ns, outlasts_heal) = without_duration(text);
        let with_onset = || readings(words, self).into_iter().find_map(|(when, rest)| item(when, rest, self));
        Some(Item { lasts_ns, outlasts_heal, ..of_message(text, self).or_else(with_onset)? })
    }
}

impl Item {
    /// Parses a printed item.
    pub fn parse(text: &str) -> Option<Item> {
        Wording::default().parse_item(text)
    }

    /// Parses an item that begins `now`, unless it has a time. A script is its own trigger, and ends its own faults.
    pub(crate) fn parse_from(text: &str, now: Time, wording: &Wording) -> Option<Item> {
        let item = wording.parse_item(text).or_else(|| wording.parse_item(&format!("at {now:?} {}", text.trim())))?;
        let is_timed = item.when.trigger.is_none() && !matches!(item.target, Target::Message { .. });
        (is_timed && !item.outlasts_heal).then_some(item)
    }
}

/// Also returns the duration, and whether the fault outlasts the heal.
fn without_duration(text: &str) -> (&str, Option<u64>, bool) {
    match text.rsplit_once(" for ") {
        Some((words, "an instant")) => (words, Some(1), false),
        Some((words, "good")) => (words, None, true),
        Some((words, duration)) if let Some(lasts_ns) = nanos(duration) => (words, Some(lasts_ns), false),
        // The name of a point can contain this word.
        _ => (text, None, false),
    }
}

fn item(when: When, words: &str, wording: &Wording) -> Option<Item> {
    if let Some(name) = words.strip_prefix("reseed ") {
        let domain = Domain::ALL.into_iter().find(|domain| domain.name() == name)?;
        // The salt is not printed, and each one is as good as another.
        let salt = Hex(when.time.as_nanos());
        return Some(Item::new(when, Action::Reseed { domain, salt }, Target::All));
    }
    if let Some(fault) = DependencyFault::ALL.into_iter().find(|fault| fault.phrase() == words) {
        return Some(Item::new(when, Action::FailDependency(fault), Target::Subject));
    }
    let at_point = AT_POINTS.into_iter().filter(|(_, phrase)| *phrase == words).map(|(fault, _)| (fault, "it"));
    let injected = at_point.chain(sized_fault(words)).map(|(fault, object)| (Action::Inject(fault), object));
    let of_verb = |(action, verb)| Some((action, words.strip_prefix(verb)?.strip_prefix(' ')?));
    let of_kinds = FaultKind::ALL.into_iter().filter_map(|kind| fault(kind, words));
    let with_name = |verb: &str, action: fn(String) -> Action| {
        let (name, object) = words.strip_prefix(verb)?.rsplit_once(" on ")?;
        Some((action(name.to_owned()), object))
    };
    let named = with_name("run ", Action::Run)
        .or_else(|| with_name("hold ", Action::Hold))
        .or_else(|| with_name("fail the creation of ", Action::FailCreation));
    let mut readings = injected.chain(Action::VERBS.into_iter().filter_map(of_verb)).chain(named).chain(of_kinds);
    readings.find_map(|(action, object)| {
        let target = match object.strip_prefix("the ").filter(|role| !role.contains(' ')) {
            Some(role) => Target::Role(role.to_owned()),
            None if object == "it" && when.trigger.is_some() => Target::Subject,
            None if object == "all" && action.kind() == Some(FaultKind::WallJump) => Target::All,
            None => target(object, wording)?,
        };
        let item = Item::new(when.clone(), action, target);
        let has_name =
            item.role().is_some() || matches!(item.action, Action::Run(_) | Action::Hold(_) | Action::FailCreation(_));
        (!has_name || when.trigger.is_none() || item.point().is_some()).then_some(item)
    })
}

/// The words for a fault of the process that is at a point.
pub(super) const AT_POINTS: [(Fault, &str); 3] = [
    (Fault::SessionReset, "reset its connection"),
    (Fault::DiskStall, "stall its disk"),
    (Fault::IoError, "fail its syncs"),
];

/// Parses the fate of a message with an address: `lose n1->n2 0x07#1`.
fn of_message(text: &str, wording: &Wording) -> Option<Item> {
    let (fate, object) = fate(text)?;
    let (link, address) = object.split_once(" 0x")?;
    let (Target::Link { from, to }, (tag, occurrence)) = (target(link, wording)?, address.split_once('#')?) else {
        return None;
    };
    let message = NamedMessage { time: Time::ZERO, from, to, text: String::new(), fate };
    Some(message.item(Hex(u64::from_str_radix(tag, 16).ok()?), occurrence.parse().ok()?))
}

/// Returns a fate, and its message.
fn fate(words: &str) -> Option<(Fate, &str)> {
    if let Some(message) = words.strip_prefix("lose ") {
        return Some((Fate::Lose, message));
    }
    let rest = words.strip_prefix("deliver ")?;
    if let Some(message) = rest.strip_prefix("twice ") {
        return Some((Fate::Duplicate { latency_ns: DUPLICATE_LATENCY_NS, gap_ns: DUPLICATE_LATENCY_NS }, message));
    }
    let (rest, latency_ns) = match rest.strip_suffix(" at once") {
        Some(rest) => (rest, 0),
        None => rest.rsplit_once(" after ").and_then(|(rest, time)| Some((rest, nanos(time)?)))?,
    };
    Some(match rest.strip_prefix("damaged ") {
        Some(message) => (Fate::Corrupt { latency_ns }, message),
        None => (Fate::Deliver { latency_ns }, rest),
    })
}

/// Returns the fault and its target if these words describe a fault of this kind. Faults with a size are missing here.
fn fault(kind: FaultKind, words: &str) -> Option<(Action, &str)> {
    let action = Action::Inject(Fault::deserialize(StrDeserializer::<Error>::new(kind.name())).ok()?);
    // The words stand around the target. So a printed example shows them.
    let example = NodeId::node(NodeId::NUMBER_MAX);
    let printed = Item::at(Time::ZERO, action.clone(), example).to_string();
    let (before, after) = printed.split_once(&example.to_string())?;
    let (_, before) = before.strip_prefix("at ")?.split_once(' ')?;
    Some((action, words.strip_prefix(before)?.strip_suffix(after)?))
}

/// Returns a fault with a size, and its target.
fn sized_fault(words: &str) -> Option<(Fault, &str)> {
    if let Some(target) = words.strip_prefix("stop the clock of ") {
        return Some((Fault::ClockRate { error_ppm: -(PPM as i32) }, target));
    }
    if let Some(rest) = words.strip_prefix("run the clock of ") {
        let (target, error) = rest.strip_suffix(" ppm wrong")?.rsplit_once(' ')?;
        return Some((Fault::ClockRate { error_ppm: error.parse().ok()? }, target));
    }
    if let Some(rest) = words.strip_prefix("set the wall clock of ") {
        let (target, jump) = rest.rsplit_once(" by ")?;
        let (sign, size) = jump.strip_prefix('-').map_or((1, jump), |size| (-1, size));
        return Some((Fault::WallJump { by_ns: sign * i64::try_from(nanos(size)?).ok()? }, target));
    }
    let (target, time) = words.strip_prefix("slow ")?.strip_suffix(" a call")?.rsplit_once(" by ")?;
    Some((Fault::Slow { service_ns: nanos(time)? }, target))
}

fn target(text: &str, wording: &Wording) -> Option<Target> {
    let list = |text: &str| text.split('+').map(|id| wording.parse_node(id)).collect::<Option<Vec<NodeId>>>();
    if let Some((one, other)) = text.split_once(" from ") {
        return Some(Target::Between { one: list(one)?, other: list(other)? });
    }
    if let Some((from, to)) = text.split_once("->") {
        return Some(Target::Link { from: wording.parse_node(from)?, to: wording.parse_node(to)? });
    }
    if let Some(others) = text.strip_prefix("all but ") {
        return Some(Target::AllBut(list(others)?));
    }
    let ids = list(text)?;
    Some(if let [id] = ids[..] { Target::Node(id) } else { Target::Nodes(ids) })
}
