//! Changes to the plan of a case, in the words in which it is printed: `at 1.2s crash n2 for 50ms`.

use std::time::Duration;

use clap::Args;
use explain::{NodeNames, wording};
use sim::{
    Case, Event, FaultKind, Item, NamedMessage, RUN_TIME, Record, RunOptions, Time, Trigger, When, Wording, is_hosted,
    order_before_boot,
};

use super::error::{ChangeError, Error};
use super::values::fault_kind;
use crate::environment::shell_quoted;
use crate::expected::Expected;
use crate::run::Runs;
use crate::text::plain;

const REPETITIONS_MAX: u32 = 1_000;

/// Changes to the faults of a case.
#[derive(Args, Debug)]
pub(super) struct Changes {
    /// Add a printed plan or one of its items, such as 'at 1.2s crash n2 for 50ms'; can be repeated
    #[arg(long, value_name = "ITEM")]
    with: Vec<String>,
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

/// The meaning of the words of `--with`.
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
        self.items().map(|words| repetitions(words).1 as usize).sum()
    }

    /// Returns the words of each item. A printed plan ends with the number of the items that have had no effect.
    fn items(&self) -> impl Iterator<Item = &str> {
        self.with.iter().flat_map(|plan| parts(plan)).filter(|words| !words.ends_with(" not injected"))
    }

    /// Changes a case. A message that is named by its text takes a run, and so do the names of hosts and run times.
    ///
    /// # Errors
    /// If the case has no such item or message, or no id for a new item.
    pub(super) fn apply(&self, runs: &Runs<'_>, case: &mut Case) -> Result<(), Error> {
        let items = &mut case.plan.items;
        for id in &self.without_items {
            let position = items.iter().position(|item| item.id == *id);
            let ids = || items.iter().map(|item| item.id.to_string()).collect();
            let position = position.ok_or_else(|| ChangeError::NoItem { id: *id, ids: ids() })?;
            items.remove(position);
        }
        let mut wording = None;
        for words in self.items() {
            let refuse = |error: Error| Error::about(format!("--with `{words}`"), error);
            if words.ends_with(" more injected") {
                return Err(refuse(ChangeError::Abridged.into()));
            }
            let (once, count) = repetitions(words);
            let items = resolve(runs, case, once, &mut wording).and_then(|item| repeated(item, count));
            for item in items.map_err(refuse)? {
                let last = case.plan.items.iter().map(|item| item.id).max().unwrap_or(0);
                order_before_boot(&item, &mut case.settings);
                case.plan.append(item).ok_or(ChangeError::NoId(last))?;
            }
        }
        Ok(())
    }

    /// Returns the changes as options.
    pub(super) fn options(&self) -> String {
        let without = self.without_items.iter().map(|id| format!(" --without-item {id}"));
        let with = self.with.iter().map(|words| format!(" --with {}", shell_quoted(words.trim().as_ref())));
        without.chain(with).collect()
    }
}

/// Splits a printed plan. The text of a message can have the same dots, within its quotes.
fn parts(plan: &str) -> Vec<&str> {
    let (mut parts, mut start) = (Vec::new(), 0);
    for (at, dot) in plan.match_indices(" · ") {
        let part = &plan[start..at];
        if (part.matches('"').count() - part.matches("\\\"").count()).is_multiple_of(2) {
            parts.push(part.trim());
            start = at + dot.len();
        }
    }
    parts.push(plan[start..].trim());
    parts
}

/// Removes an end such as `, 20 times`, and returns its number.
fn repetitions(words: &str) -> (&str, u32) {
    let split = words.strip_suffix(" times").and_then(|rest| rest.rsplit_once(", "));
    split.and_then(|(once, count)| Some((once, count.parse().ok()?))).unwrap_or((words, 1))
}

/// Returns an item for each of the next occurrences of its trigger.
fn repeated(item: Item, count: u32) -> Result<Vec<Item>, Error> {
    match &item.when.trigger {
        _ if count == 1 => Ok(vec![item]),
        _ if !(1..=REPETITIONS_MAX).contains(&count) => {
            Err(Expected::new(format!("1 to {REPETITIONS_MAX} times")).into())
        }
        None => Err(ChangeError::RepeatedTime.into()),
        Some(trigger) => {
            let when =
                |more| When::on(Trigger { nth: trigger.nth.saturating_add(more), ..trigger.clone() }, item.when.time);
            Ok((0..count).map(|more| item.clone().with_when(when(more))).collect())
        }
    }
}

/// Returns the item that these words describe. `known` keeps the wording of the last run for further items.
fn resolve(runs: &Runs<'_>, case: &Case, words: &str, known: &mut Option<Wording>) -> Result<Item, Error> {
    let what = match parse(words, known.as_ref().unwrap_or(&Wording::default())) {
        // Only a run tells when the warm-up ends.
        _ if known.is_none() && words.contains(RUN_TIME) => parse(words, known.insert(wording_of(runs, case)?)),
        // The name of a point can be any text, so it would swallow the words `on db1`.
        Some(what) if known.is_some() || !what.is_at_point() => Some(what),
        // A spare host gets its name only after an earlier item has started it.
        _ if is_hosted(runs.scenario.spec()) => parse(words, known.insert(wording_of(runs, case)?)),
        what => what,
    };
    match what {
        Some(What::Item(item)) => Ok(item),
        Some(What::Message(message)) => find(runs, case, &message),
        None => Err(expectation(known.as_ref().unwrap_or(&Wording::default())).into()),
    }
}

fn parse(words: &str, wording: &Wording) -> Option<What> {
    NamedMessage::parse(words, wording).map(What::Message).or_else(|| Some(What::Item(wording.parse_item(words)?)))
}

impl What {
    fn is_at_point(&self) -> bool {
        let What::Item(item) = self else { return false };
        item.point().is_some()
    }
}

/// Runs a case for the names of its hosts, and for the end of its warm-up.
fn wording_of(runs: &Runs<'_>, case: &Case) -> Result<Wording, Error> {
    let mut names = NodeNames::default();
    let options = RunOptions { trace: Some(&mut |record: &Record| names.follow(record)), ..RunOptions::default() };
    let (outcome, _) = runs.run_with_errors(case, options)?;
    Ok(wording(&names, outcome.plan_origin))
}

fn expectation(wording: &Wording) -> Expected {
    let mut text =
        "an item as in the printed plan, such as `at 1.2s crash n2 for 50ms` or `at 3s cut off n1+n2 for 1s`"
            .to_owned();
    let hosts = Vec::from_iter(wording.hosts().map(|(_, name)| name));
    if !hosts.is_empty() {
        text += &format!("; the hosts are {}", hosts.join(", "));
    }
    if wording.origin > Time::ZERO {
        text += &format!("; the faults begin at run time {}", wording.origin);
    }
    Expected::new(text)
}

/// Returns the item for the message with this text that a run of the case sends closest to its time.
fn find(runs: &Runs<'_>, case: &Case, wanted: &NamedMessage) -> Result<Item, Error> {
    // A report shows decoded messages, and a trace their bytes.
    find_in(runs, case, wanted, true).or_else(|_| find_in(runs, case, wanted, false))
}

fn find_in(runs: &Runs<'_>, case: &Case, wanted: &NamedMessage, is_decoded: bool) -> Result<Item, Error> {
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
    let (outcome, _) = ran?;
    // A printed time lacks the rest of its millisecond.
    let printed = |time: Time| Duration::from_millis(outcome.plan_time(time).as_duration().as_millis() as u64);
    let closest = sent.into_iter().min_by_key(|(time, _)| printed(*time).abs_diff(wanted.time.as_duration()));
    closest.map(|(_, item)| item).ok_or(ChangeError::NoMessage.into())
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
            "at 2.000s set the wall clock of all by -3600.000s",
            "before api's request to db:80 \"GET /\", respond with 503",
            "before db:80's answer to api's request (step 2 of \"GET /\") of up to 64 bytes, drop its connection silently",
            "at 2.000s flip a bit on the disk of n1",
        ] {
            assert_eq!(Item::parse(text).map(|item| item.to_string()).as_deref(), Some(text));
        }
    }

    /// The hosts `db1` and `web-api`, after a warm-up of 0.3 s.
    fn of_servers() -> Wording {
        let hosts = [(1, "db1"), (2, "web-api")].map(|(number, name)| (sim::NodeId::node(number), name.to_owned()));
        Wording::new(&hosts.into(), Time::from_nanos(300_000_000))
    }

    #[test]
    fn item_of_a_report_means_the_stored_item() {
        let wording = of_servers();
        for (stored, printed) in [
            ("at 0.020s crash n1 for 50ms", "at run time 0.320s crash db1 for 50ms"),
            ("at 0.000s part n1+c1 from n2", "at run time 0.300s part db1+c1 from web-api"),
            ("at 1.000s clog n2->n1 for 10us", "at run time 1.300s clog web-api->db1 for 10us"),
            ("in the 2nd sync of n1 from 1.000s crash it", "in the 2nd sync of db1 from run time 1.300s crash it"),
            ("on ready(n2)#1 stop n1 before effects", "on ready(web-api)#1 stop db1 before effects"),
            (
                "before db's sync of `n1.wal` on n1 the 2nd time from 2.000s, crash it",
                "before db's sync of `n1.wal` on db1 the 2nd time from run time 2.300s, crash it",
            ),
        ] {
            let item = Item::parse(stored).expect(stored);
            assert_eq!(wording.item(&item), printed);
            assert_eq!([stored, printed].map(|words| wording.parse_item(words)), [Some(item.clone()), Some(item)]);
        }
        let message = NamedMessage::parse("at run time 0.320s lose db1->c1 \"n1\"", &wording);
        assert_eq!(
            message.expect("a message"),
            NamedMessage::parse("at 20ms lose n1->c1 \"n1\"", &wording).expect("a message")
        );
        for wrong in ["at run time 0.299s crash db1", "at 1s crash db2"] {
            assert!(parse(wrong, &wording).is_none(), "{wrong}");
        }
    }

    #[test]
    fn trigger_from_within_the_warm_up_counts_from_its_end() {
        for words in [
            "before db's line \"tick\"@, crash it",
            "in the 2nd sync of db1@ crash it",
            "on ready(db1)#1@ stop db1 before effects",
        ] {
            let [early, plain] =
                [" from run time 0.204s", ""].map(|from| of_servers().parse_item(&words.replace('@', from)));
            assert_eq!(early.expect(words), plain.expect(words));
        }
    }

    #[test]
    fn plan_has_its_dots_outside_of_quotes() {
        let items = ["at 1s crash n1", r#"at 2s lose n1->n2 "a\" · b""#, "3 not injected"];
        assert_eq!(parts(&items.join(" · ")), items);
    }

    #[test]
    fn other_texts_are_refused() {
        for wrong in ["", "crash n2", "at 1s", "at 1s crash", "at 1s crash x2", "at soon crash n2", "at 1s tickle n2"] {
            assert!(parse(wrong, &Wording::default()).is_none(), "{wrong}");
        }
    }
}
