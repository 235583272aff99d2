//! The report of a failure: the story of its cause, then a block with the main facts.

mod block;
mod crash;
mod obstacles;
mod output;
mod restarts;
mod threads;

use std::collections::BTreeMap;
use std::fmt;

use sim::{Class, Event, Item, Outcome, PlanEvent, Record, RunOptions, Story, StoryTeller, Target, Time};

use self::block::Block;
use self::output::LastLines;
pub(crate) use self::restarts::Restarts;
use self::threads::Threads;
use crate::environment::wants_backtraces;
use crate::run::ext4::NotOnExt4;
use crate::run::{Failure, Runs};

/// The report of a failure.
pub(crate) struct FailureReport {
    /// The events that led to the violation. `None` if the case does not fail again, because no run of it is reliable
    /// then.
    pub(crate) story: Option<Story>,
    /// The backtrace of a panic in hosted code, if `RUST_BACKTRACE` asks for it.
    pub(crate) backtrace: Option<String>,
    /// What each thread waits for, after a deadlock or without progress.
    pub(crate) waits: Option<String>,
    /// The main facts. The last line is the replay command.
    pub(crate) block: String,
}

impl FailureReport {
    /// Creates the report. `found` is the origin of the failure, and `replay` is the command that replays it.
    ///
    /// This takes two more runs of the case: the relevant events are known only after the violation. A third one
    /// tells whether its crash model matters.
    pub(crate) fn of(runs: &Runs<'_>, failure: &Failure, found: Option<String>, replay: &str) -> FailureReport {
        FailureReport::after_shrinking(runs, failure, None, found, replay)
    }

    /// Creates the [report](Self::of), with what the shrinking has `tried` on ext4.
    pub(crate) fn after_shrinking(
        runs: &Runs<'_>,
        failure: &Failure,
        tried: Option<NotOnExt4>,
        found: Option<String>,
        replay: &str,
    ) -> FailureReport {
        let mut strikes = Strikes::of(&failure.stored.case.plan.items);
        let (mut restarts, mut threads, mut backtrace) = (Restarts::default(), Threads::default(), None);
        let outcome = runs.run(&failure.stored.case).ok();
        let tell = |outcome| story(runs, failure, outcome, &mut strikes, &mut restarts, &mut threads, &mut backtrace);
        let (story, output) = outcome.as_ref().and_then(tell).unzip();
        let obstacles = outcome.map(|outcome| obstacles::lines(&failure.stored.case, &outcome)).unwrap_or_default();
        let output = &output.unwrap_or_default();
        let model = story.as_ref().and_then(|_| crash::model_line(runs, failure, tried));
        let has_files = restarts.follow_a_crash_with_files();
        let schedule = threads.schedule(&failure.stored.case);
        let block = Block {
            failure,
            output,
            obstacles,
            found,
            model,
            schedule,
            versions: restarts.versions(),
            has_files,
            strikes: &strikes,
            story: story.as_ref(),
            replay,
        }
        .to_string();
        let backtrace = backtrace.map(|frames| format!("sim: backtrace of the panic\n{frames}"));
        FailureReport { story, backtrace, waits: threads.waits(), block }
    }
}

/// The alternate form is for files. It has no backtrace, because this contains paths of the machine.
impl fmt::Display for FailureReport {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        if let Some(story) = &self.story {
            write!(f, "{story}\n\n")?;
        }
        if let Some(backtrace) = self.backtrace.as_ref().filter(|_| !f.alternate()) {
            write!(f, "{backtrace}\n\n")?;
        }
        if let Some(waits) = &self.waits {
            write!(f, "{waits}\n\n")?;
        }
        f.write_str(&self.block)
    }
}

/// Returns the story, and the last lines of the process that has failed.
fn story(
    runs: &Runs<'_>,
    failure: &Failure,
    outcome: &Outcome,
    strikes: &mut Strikes<'_>,
    restarts: &mut Restarts,
    threads: &mut Threads,
    backtrace: &mut Option<String>,
) -> Option<(Story, Vec<String>)> {
    let violation = outcome.violation().filter(|violation| violation.signature == failure.signature)?;
    let mut teller = StoryTeller::about(violation);
    let mut output = LastLines::before(violation);
    threads.count(outcome);
    strikes.origin = outcome.plan_origin();
    let mut observe = |record: &Record| {
        threads.observe(record);
        strikes.observe(record);
        restarts.observe(record);
        output.observe(record);
        teller.hear(record);
    };
    // Only this run keeps a backtrace, because a campaign can have thousands of panics.
    let backtrace = Some(backtrace).filter(|_| violation.class == Class::Panic && wants_backtraces());
    let options = RunOptions { trace: Some(&mut observe), backtrace, ..RunOptions::default() };
    runs.run_with(&failure.stored.case, options).ok()?;
    Some((teller.tell(), output.into_lines()))
}

/// The strikes of the plan items in one run.
pub(crate) struct Strikes<'a> {
    /// The moment from which the times of the plan count.
    origin: Time,
    /// The events in which items struck, by item. Items on messages are in `messages`.
    events: BTreeMap<u32, u64>,
    /// The messages named by plan items. The plan names them by their tags, which are meaningless to readers.
    messages: BTreeMap<&'a Target, Option<Sent>>,
}

/// A message named by a plan item.
struct Sent {
    event: u64,
    time: Time,
    message: String,
}

impl<'a> Strikes<'a> {
    fn of(items: &'a [Item]) -> Strikes<'a> {
        let of_messages = items.iter().filter(|item| matches!(item.target, Target::Message { .. }));
        Strikes {
            origin: Time::ZERO,
            events: BTreeMap::new(),
            messages: of_messages.map(|item| (&item.target, None)).collect(),
        }
    }

    fn observe(&mut self, record: &Record) {
        match (&record.what, record.node) {
            (Event::Plan(PlanEvent::Struck { item, withheld: None, .. }), _) => {
                self.events.insert(item.id, record.event);
            }
            (Event::Sent { to, tag, occurrence, message, .. }, Some(from)) => {
                let address = Target::Message { from, to: *to, tag: *tag, occurrence: *occurrence };
                if let Some(sent) = self.messages.get_mut(&address) {
                    *sent = Some(Sent { event: record.event, time: record.time, message: message.clone() });
                }
            }
            _ => {}
        }
    }

    /// Returns the event in which an item struck.
    pub(crate) fn event(&self, item: &Item) -> Option<u64> {
        self.message(item).map(|sent| sent.event).or_else(|| self.events.get(&item.id).copied())
    }

    /// Formats an item, with the content of its message if known.
    pub(crate) fn describe(&self, item: &Item) -> String {
        self.message(item).map_or_else(
            || item.to_string(),
            |sent| item.with_message(Time::from_duration(sent.time - self.origin), &sent.message),
        )
    }

    fn message(&self, item: &Item) -> Option<&Sent> {
        self.messages.get(&item.target)?.as_ref()
    }
}
