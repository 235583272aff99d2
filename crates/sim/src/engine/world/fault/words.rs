//! Reads an item in the words in which it is printed: `at 1.2s crash n2 for 50ms`.

use serde::Deserialize;
use serde::de::value::{Error, StrDeserializer};

use crate::case::model::{Action, Item, Onset};
use crate::case::parts::{Fault, FaultKind, Target};
use crate::vocabulary::{NodeId, PPM, Time};

impl Item {
    /// Parses an item with a time.
    pub fn parse(text: &str) -> Option<Item> {
        let (time, rest) = text.trim().strip_prefix("at ")?.split_once(' ')?;
        item(Time::from_nanos(nanos(time)?), rest)
    }

    /// Parses an item that begins `now`, unless it has a time.
    pub(crate) fn parse_from(text: &str, now: Time) -> Option<Item> {
        Item::parse(text).or_else(|| item(now, text.trim()))
    }
}

fn item(time: Time, rest: &str) -> Option<Item> {
    let (words, lasts_ns) = match rest.rsplit_once(" for ") {
        Some((words, "an instant")) => (words, Some(1)),
        Some((words, duration)) => (words, Some(nanos(duration)?)),
        None => (rest, None),
    };
    let of_verb = |(action, verb)| Some((action, words.strip_prefix(verb)?.strip_prefix(' ')?));
    let of_kinds = FaultKind::ALL.into_iter().filter_map(|kind| fault(kind, words));
    let sized = sized_fault(words).map(|(fault, object)| (Action::Inject(fault), object));
    Action::verbs().filter_map(of_verb).chain(of_kinds).chain(sized).find_map(|(action, object)| {
        let (command, object) = match action {
            Action::Run | Action::Hold => {
                object.rsplit_once(" on ").map(|(command, object)| (Some(command), object))?
            }
            _ => (None, object),
        };
        let role = object.strip_prefix("the ").filter(|role| !role.contains(' '));
        let target = if role.is_some() { Target::Subject } else { target(object)? };
        let (command, role) = (command.map(str::to_owned), role.map(str::to_owned));
        Some(Item { command, role, ..Item::new(action, Onset::at(time), target, lasts_ns) })
    })
}

/// Returns the fault and its target if these words describe a fault of this kind. Faults with a size are missing here.
fn fault(kind: FaultKind, words: &str) -> Option<(Action, &str)> {
    let action = Action::Inject(Fault::deserialize(StrDeserializer::<Error>::new(kind.name())).ok()?);
    // The words stand around the target. So a printed example shows them.
    let example = NodeId::node(NodeId::NUMBER_MAX);
    let printed = Item::new(action, Onset::at(Time::ZERO), Target::Node(example), None).to_string();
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

fn target(text: &str) -> Option<Target> {
    let list = |text: &str| text.split('+').map(|id| id.parse().ok()).collect::<Option<Vec<NodeId>>>();
    if let Some((one, other)) = text.split_once(" from ") {
        return Some(Target::Between { one: list(one)?, other: list(other)? });
    }
    if let Some((from, to)) = text.split_once("->") {
        return Some(Target::Link { from: from.parse().ok()?, to: to.parse().ok()? });
    }
    if let Some(others) = text.strip_prefix("all but ") {
        return Some(Target::AllBut(list(others)?));
    }
    let ids = list(text)?;
    Some(if let [id] = ids[..] { Target::Node(id) } else { Target::Nodes(ids) })
}

/// Parses a time such as `1.25s`, `40ms` or `300us`.
fn nanos(text: &str) -> Option<u64> {
    let units = [("us", 1_000), ("µs", 1_000), ("ms", 1_000_000), ("s", 1_000_000_000)];
    let (number, unit) = units.into_iter().find_map(|(name, unit)| Some((text.strip_suffix(name)?, unit)))?;
    let (whole, fraction) = number.split_once('.').unwrap_or((number, "0"));
    let scale = 10u64.checked_pow(fraction.len() as u32)?;
    whole.parse::<u64>().ok()?.checked_mul(unit)?.checked_add(fraction.parse::<u64>().ok()?.checked_mul(unit)? / scale)
}
