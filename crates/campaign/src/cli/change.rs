//! Changes to the plan of a case, in the words in which it is printed: `at 1.2s crash n2 for 50ms`.

use clap::Args;
use serde::Deserialize;
use serde::de::value::{Error, StrDeserializer};
use sim::internal::model::{self, Action, Onset};
use sim::{Case, Fault, FaultKind, Item, NodeId, Target, Time};

use crate::environment::shell_quoted;

/// Changes to the faults of a case.
#[derive(Args, Debug)]
pub(super) struct Changes {
    /// Add a fault, such as 'at 1.2s crash n2 for 50ms'; can be repeated
    #[arg(long, value_name = "ITEM", value_parser = added)]
    with: Vec<Added>,
    /// Leave out the fault with this item number; can be repeated
    #[arg(long = "without-item", value_name = "ID")]
    without_items: Vec<u32>,
    /// With --seed: leave out these fault kinds, such as crash,partition
    #[arg(long, value_name = "KIND", value_parser = fault_kind, value_delimiter = ',', requires = "seed")]
    pub(super) without: Vec<FaultKind>,
    /// Inject more faults than the system must survive, like `fuzz --unbounded`
    #[arg(long)]
    pub(super) unbounded: bool,
}

/// An item with its words. Its printed form would round the times.
#[derive(Clone, Debug)]
struct Added {
    item: Item,
    words: String,
}

impl Changes {
    /// Whether the plan changes, so that the recorded failure need not show.
    pub(super) fn concern_items(&self) -> bool {
        !self.without_items.is_empty() || !self.with.is_empty()
    }

    /// Changes a case.
    ///
    /// # Errors
    /// Returns one line if the case has no such item, or no id for a new one.
    pub(super) fn apply(&self, case: &mut Case) -> Result<(), String> {
        let items = &mut case.plan.items;
        for id in &self.without_items {
            let position = items.iter().position(|item| item.id == *id);
            let position = position.ok_or_else(|| {
                let known: Vec<String> = items.iter().map(|item| item.id.to_string()).collect();
                let known = if known.is_empty() { "none".into() } else { known.join(", ") };
                format!("--without-item {id}: the case has no such item; its items are: {known}")
            })?;
            items.remove(position);
        }
        for Added { item, .. } in &self.with {
            let last = case.plan.items.iter().map(|item| item.id).max().unwrap_or(0);
            case.plan.add(item.clone()).ok_or_else(|| format!("--with: no id is left after that of item {last}"))?;
        }
        Ok(())
    }

    /// Returns the changes as options.
    pub(super) fn options(&self) -> String {
        let without = self.without_items.iter().map(|id| format!(" --without-item {id}"));
        let with = self.with.iter().map(|added| format!(" --with {}", shell_quoted(added.words.as_ref())));
        without.chain(with).collect()
    }
}

/// Parses the name of a fault kind.
pub(super) fn fault_kind(text: &str) -> Result<FaultKind, String> {
    let kind = FaultKind::ALL.into_iter().find(|kind| kind.name() == text);
    kind.ok_or_else(|| format!("expected one of {}", FaultKind::ALL.map(FaultKind::name).join(", ")))
}

fn added(text: &str) -> Result<Added, String> {
    Ok(Added { item: item(text)?, words: text.trim().to_owned() })
}

/// Parses an item with a time.
fn item(text: &str) -> Result<Item, String> {
    parse(text).ok_or_else(|| {
        "expected an item as in the printed plan, such as `at 1.2s crash n2 for 50ms` or `at 3s cut off n1+n2 for 1s`"
            .to_owned()
    })
}

fn parse(text: &str) -> Option<Item> {
    let (time, rest) = text.trim().strip_prefix("at ")?.split_once(' ')?;
    let time = Time::from_nanos(nanos(time)?);
    let (words, lasts_ns) = match rest.rsplit_once(" for ") {
        Some((words, "an instant")) => (words, Some(1)),
        Some((words, duration)) => (words, Some(nanos(duration)?)),
        None => (rest, None),
    };
    let of_verb = |(action, verb)| Some((action, words.strip_prefix(verb)?.strip_prefix(' ')?));
    let of_kinds = FaultKind::ALL.into_iter().filter_map(|kind| fault(kind, words));
    Action::verbs().filter_map(of_verb).chain(of_kinds).find_map(|(action, object)| {
        let (command, object) = match action {
            Action::Run | Action::Hold => {
                object.rsplit_once(" on ").map(|(command, object)| (Some(command), object))?
            }
            _ => (None, object),
        };
        let role = object.strip_prefix("the ").filter(|role| !role.contains(' '));
        let target = if role.is_some() { Target::Subject } else { target(object)? };
        let (command, role) = (command.map(str::to_owned), role.map(str::to_owned));
        Some(model::Item { command, role, ..model::Item::new(action, Onset::at(time), target, lasts_ns) }.encode())
    })
}

/// Returns the fault and its target if these words describe a fault of this kind. Faults with a size are missing here.
fn fault(kind: FaultKind, words: &str) -> Option<(Action, &str)> {
    let action = Action::Inject(Fault::deserialize(StrDeserializer::<Error>::new(kind.name())).ok()?);
    // The words stand around the target. So a printed example shows them.
    let example = NodeId::node(NodeId::NUMBER_MAX);
    let printed = model::Item::new(action, Onset::at(Time::ZERO), Target::Node(example), None).to_string();
    let (before, after) = printed.split_once(&example.to_string())?;
    let (_, before) = before.strip_prefix("at ")?.split_once(' ')?;
    Some((action, words.strip_prefix(before)?.strip_suffix(after)?))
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
    let units = [("us", 1_000), ("ms", 1_000_000), ("s", 1_000_000_000)];
    let (number, unit) = units.into_iter().find_map(|(name, unit)| Some((text.strip_suffix(name)?, unit)))?;
    let (whole, fraction) = number.split_once('.').unwrap_or((number, "0"));
    let scale = 10u64.checked_pow(fraction.len() as u32)?;
    whole.parse::<u64>().ok()?.checked_mul(unit)?.checked_add(fraction.parse::<u64>().ok()?.checked_mul(unit)? / scale)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn printed_items_are_understood() {
        for text in [
            "at 1.250s crash n2 for 50ms",
            "at 0.500s crash n3 for an instant",
            "at 3.000s cut off n1+n2 for 1.500s",
            "at 3.000s cut off all but n1+c2",
            "at 3.000s part n1+n2 from n3 for 43ms",
            "at 2.000s upgrade n1 for 50ms",
            "at 2.000s roll back n1 for 50ms",
            "at 2.000s run compact on c1",
            "at 2.000s run step-down on the leader",
            "at 2.000s cut off the leader for 50ms",
            "at 2.000s replace n2",
            "at 2.000s hold a child process on n1 for 5.000s",
            "at 2.000s reset the session c1->n2",
            "at 0.000s clog n1->n2 for 10us",
            "at 2.000s let the syncs of n1 lie for 2.000s",
            "at 2.000s flip a bit on the disk of n1",
        ] {
            assert_eq!(item(text).map(|item| item.to_string()), Ok(text.to_owned()));
        }
    }

    #[test]
    fn other_texts_are_refused() {
        for wrong in ["", "crash n2", "at 1s", "at 1s crash", "at 1s crash x2", "at soon crash n2", "at 1s tickle n2"] {
            assert!(item(wrong).is_err(), "{wrong}");
        }
    }
}
