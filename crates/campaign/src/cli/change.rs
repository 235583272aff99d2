//! Changes to the plan of a case, in the words in which it is printed: `at 1.2s crash n2 for 50ms`.

use std::time::Duration;

use clap::Args;
use sim::internal::model::{self, NamedMessage};
use sim::internal::order_before_boot;
use sim::{Case, Event, FaultKind, Item, Record, RunOptions, Time};

use crate::environment::shell_quoted;
use crate::logs::plain;
use crate::run::Runs;

/// Changes to the faults of a case.
#[derive(Args, Debug)]
pub(super) struct Changes {
    /// Add an item of a printed plan, such as 'at 1.2s crash n2 for 50ms'; can be repeated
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
    what: What,
    words: String,
}

#[derive(Clone, Debug)]
enum What {
    Item(Item),
    Message(NamedMessage),
}

impl Changes {
    /// Whether the plan changes, so that the recorded failure need not show.
    pub(super) fn concern_items(&self) -> bool {
        !self.without_items.is_empty() || !self.with.is_empty()
    }

    /// Returns the number of items that it adds to the end of a plan.
    pub(super) fn added_count(&self) -> usize {
        self.with.len()
    }

    /// Changes a case. Each message that is named by its text takes a run.
    ///
    /// # Errors
    /// Returns one line if the case has no such item or message, or no id for a new item.
    pub(super) fn apply(&self, runs: &Runs<'_>, case: &mut Case) -> Result<(), String> {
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
        for Added { what, words } in &self.with {
            let item = &match what {
                What::Item(item) => item.clone(),
                What::Message(message) => find(runs, case, message).map_err(|it| format!("--with `{words}`: {it}"))?,
            };
            let last = case.plan.items.iter().map(|item| item.id).max().unwrap_or(0);
            case.plan.add(item.clone()).ok_or_else(|| format!("--with: no id is left after that of item {last}"))?;
            order_before_boot(item, &mut case.knobs);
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
    let what = NamedMessage::parse(text).map_or_else(|| item(text).map(What::Item), |it| Ok(What::Message(it)))?;
    Ok(Added { what, words: text.trim().to_owned() })
}

/// Returns the item for the message with this text that a run of the case sends closest to its time.
fn find(runs: &Runs<'_>, case: &Case, wanted: &NamedMessage) -> Result<Item, String> {
    // A report shows decoded messages, and a trace their bytes.
    find_in(runs, case, wanted, true).or_else(|_| find_in(runs, case, wanted, false))
}

fn find_in(runs: &Runs<'_>, case: &Case, wanted: &NamedMessage, is_decoded: bool) -> Result<Item, String> {
    let mut sent = Vec::new();
    let mut observe = |record: &Record| match &record.what {
        Event::Sent { to, tag, occurrence, message, .. }
            if (record.node, *to) == (Some(wanted.from), wanted.to) && plain(message) == wanted.text =>
        {
            sent.push((record.time, wanted.item(*tag, *occurrence)));
        }
        _ => {}
    };
    let options = RunOptions { trace: Some(&mut observe), ..RunOptions::default() };
    let ran = if is_decoded { runs.run_for_report(case, options) } else { runs.run_with_errors(case, options) };
    let (outcome, _) = ran.map_err(|error| error.to_string())?;
    // A printed time lacks the rest of its millisecond.
    let printed = |time: Time| Duration::from_millis(outcome.plan_time(time).as_duration().as_millis() as u64);
    let closest = sent.into_iter().min_by_key(|(time, _)| printed(*time).abs_diff(wanted.time.as_duration()));
    closest.map(|(_, item)| item.encode()).ok_or_else(|| "the run sends no such message".to_owned())
}

/// Parses a printed item.
fn item(text: &str) -> Result<Item, String> {
    model::Item::parse(text).map(model::Item::encode).ok_or_else(|| {
        "expected an item as in the printed plan, such as `at 1.2s crash n2 for 50ms` or `at 3s cut off n1+n2 for 1s`"
            .to_owned()
    })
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
            "at 2.000s slow n1 by 5ms a call for 2.000s",
            "at 2.000s stop the clock of c1",
            "at 2.000s run the clock of n1 +500 ppm wrong for 20ms",
            "at 2.000s run the clock of n1+n2 -500 ppm wrong",
            "at 2.000s set the wall clock of n1 by -30.000s",
            "at 2.000s set the wall clock of n1 by +7ms",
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
