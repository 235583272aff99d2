//! The report of a failure: its cause in a few lines, the story of its events, the log lines that matter, then a block with the main facts.
//!
//! A replay and the file beside a case have all of that. A campaign ends with the `short` form.

mod block;
mod caveats;
mod clues;
mod command;
mod crash;
mod excerpt;
mod obstacles;
mod opening;
mod output;
mod part;
mod restarts;
mod routine;
mod settings;
mod short;
mod states;
mod strike;
mod threads;
mod transcript;
mod work;

use std::collections::BTreeMap;
use std::fmt;
use std::sync::Arc;

use explain::{NodeNames, Story, StoryTeller, hear_state, wording};
use sim::sweep::is_swept;
use sim::{
    Class, Event, Item, Outcome, PlanEvent, Record, RunOptions, ScriptEvent, StateLog, Target, Time, Wording,
    is_disturbance, is_hosted,
};

#[cfg(feature = "cli")]
pub(crate) use self::block::replay_row;
use self::block::{Block, RunFacts};
pub use self::clues::Clues;
pub(crate) use self::command::ReplayCommand;
use self::opening::{Account, FAULT, FAULTS, Facts, Opening};
use self::output::LastLines;
pub(crate) use self::restarts::Restarts;
pub(crate) use self::short::ShortReport;
use self::states::States;
pub(crate) use self::strike::action;
use self::threads::Threads;
use crate::environment::{unless_interrupted, unless_slow, wants_backtraces};
use crate::errors::{RunErrors, first_fault};
use crate::logs::Kinds;
use crate::rows::{Row, Rows};
use crate::run::ext4::{NotOnExt4, may_lose, needs_loss};
use crate::run::failure::Rerun;
use crate::run::needs::Needs;
use crate::run::{Failure, Runs};
use crate::text::plain;

/// Log lines fill a report up to this length.
const REPORT_LINES: usize = 48;

/// The report of a failure.
pub(crate) struct FailureReport {
    /// Whether the failed service has an error of its own.
    has_own_error: bool,
    /// The names and the clock of the report.
    pub(crate) wording: Wording,
    /// What its property has promised, in plain words.
    pub(crate) broken_promise: String,
    /// The cause and the finding in a few lines. Only the failure of a server has them.
    pub(crate) opening: Account,
    /// The faults and the evidence in a few lines, without the finding.
    pub(crate) cause: Account,
    /// The sentence about the error of a server that best explains the failure.
    pub(crate) error: Option<String>,
    /// The events that led to the violation. `None` if the case does not fail again, because no run of it is reliable
    /// then.
    pub(crate) story: Option<Cause>,
    /// The backtrace of a panic in hosted code, if `RUST_BACKTRACE` asks for it.
    backtrace: Option<String>,
    /// What each thread waits for, after a deadlock or without progress.
    waits: Option<String>,
    /// The main facts. The last line is the replay command.
    pub(crate) block: Block,
}

/// The events and the log lines that led to a violation.
pub(crate) struct Cause {
    /// The event of the sweep's fault, or else of the first fault that the events show.
    pub(crate) fault: Option<u64>,
    pub(crate) events: Story,
    /// The threads that have starved, in the words of a plan.
    pub(crate) starvations: Vec<String>,
    /// The kinds of log line that a passing run does not print.
    pub(crate) unusual: Kinds,
    /// Some of these lines.
    excerpt: Option<String>,
}

impl fmt::Display for Cause {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.events.fmt(f)?;
        if self.events.left_out == 0 {
            f.write_str("\n  these are all steps of the run")?;
        }
        self.excerpt.iter().try_for_each(|excerpt| write!(f, "\n\n{excerpt}"))
    }
}

impl FailureReport {
    /// Creates the report. `found` is the origin of the failure, and `replay` is the command that replays it.
    ///
    /// The relevant events are known only after the violation, so this takes two more runs of the case, or one that keeps its trace. A further
    /// run tells whether its crash model matters, and another one which log lines of executables do. A signal can cut each run short, and the
    /// report then has the results of the earlier ones.
    pub(crate) fn of(
        runs: &Runs<'_>,
        failure: &Failure,
        found: Option<String>,
        replay: &ReplayCommand,
    ) -> FailureReport {
        FailureReport::after_shrinking(runs, failure, None, found, replay)
    }

    /// Creates the [report](Self::of), with what the shrinking has `tried` on ext4.
    pub(crate) fn after_shrinking(
        runs: &Runs<'_>,
        failure: &Failure,
        tried: Option<NotOnExt4>,
        found: Option<String>,
        replay: &ReplayCommand,
    ) -> FailureReport {
        let _phase = failure.phase(runs, "explaining");
        let Some(rerun) = unless_interrupted(|| Rerun::for_report(runs, &failure.stored.case).ok()) else {
            return FailureReport::brief(runs, failure, found, replay);
        };
        let model = || crash::model_line(failure, tried, || needs_loss(runs, failure));
        FailureReport::tell(runs, failure, rerun.as_ref(), model, found, replay)
    }

    /// Creates the [report](Self::of) with one run besides the one that has [confirmed](Failure::confirmed_for_report) the failure.
    pub(crate) fn after_confirming(
        runs: &Runs<'_>,
        failure: &Failure,
        rerun: &Rerun,
        found: Option<String>,
        replay: &ReplayCommand,
    ) -> FailureReport {
        let _phase = failure.phase(runs, "explaining");
        let model = || crash::model_line(failure, None, || may_lose(failure));
        FailureReport::tell(runs, failure, Some(rerun), model, found, replay)
    }

    /// Creates a report without a run, and so without a story.
    pub(crate) fn brief(
        runs: &Runs<'_>,
        failure: &Failure,
        found: Option<String>,
        replay: &ReplayCommand,
    ) -> FailureReport {
        let spec = runs.scenario.spec();
        let wording = Wording::clone(&runs.scenario.context().wording);
        let lines = opening::without_run(spec, failure, &wording);
        let with_finding = lines.iter().cloned().chain(opening::failure_line(&failure.finding, &wording));
        FailureReport {
            has_own_error: has_own_error(failure),
            broken_promise: failure.broken_promise(spec),
            opening: Account {
                lines: with_finding.filter(|_| is_hosted(spec)).collect(),
                details: failure.comparison.clone(),
            },
            cause: Account { lines, details: failure.comparison.clone() },
            error: failure.exit.as_deref().map(|exit| opening::sentence(exit, &wording)),
            story: None,
            backtrace: None,
            waits: None,
            block: Block::new(failure, &wording, found, replay),
            wording,
        }
    }

    /// Adds what the failure needs.
    pub(crate) fn with_needs(mut self, needs: Option<&Needs>) -> FailureReport {
        self.block.set_needs(needs);
        self
    }

    /// Returns the report with further lines above its commands. Each line has a label, such as `alike`, and a text.
    pub(crate) fn with_lines(&self, lines: &[(&str, String)]) -> Rows {
        self.paragraphs(true).followed_by(self.block.with_lines(lines))
    }

    /// Returns all that precedes the block. An empty line ends each paragraph.
    pub(crate) fn paragraphs(&self, has_backtrace: bool) -> Rows {
        let mut rows = Rows::default();
        if !self.opening.is_empty() {
            rows.add_paragraph(
                [Row::from("sim: what happened".to_owned())].into_iter().chain(self.opening.rows(Account::TITLE_WIDTH)),
            );
        }
        let all = [
            self.story.as_ref().map(Cause::to_string),
            self.backtrace.clone().filter(|_| has_backtrace),
            self.waits.clone(),
        ];
        all.into_iter().flatten().for_each(|text| rows.add_paragraph([text.into()]));
        rows
    }

    /// Says what has gone wrong, with the names of the hosts.
    pub(crate) fn sentence(&self) -> String {
        self.block.sentence.clone()
    }

    /// Returns the line that best tells it from other failures of its property. Each exit has the same sentence, but its own error.
    pub(crate) fn telling_line(&self) -> String {
        let error = self.error.as_deref().filter(|_| self.has_own_error);
        plain(error.or(self.block.sentence.lines().next()).unwrap_or_default())
    }

    fn tell(
        runs: &Runs<'_>,
        failure: &Failure,
        rerun: Option<&Rerun>,
        model: impl FnOnce() -> Option<String>,
        found: Option<String>,
        replay: &ReplayCommand,
    ) -> FailureReport {
        if let Some(rerun) = rerun.filter(|_| failure.part().is_some())
            && let Some(failed) = &rerun.errors.failed_parts
        {
            return FailureReport::brief(runs, failure, found, replay).of_part(failure, &failed.story, rerun, replay);
        }
        let mut strikes = Strikes::of(&failure.stored.case.plan.items);
        let mut seen = Seen::default();
        let outcome = rerun.map(|rerun| &rerun.outcome);
        let mut hear = || rerun.and_then(|rerun| story(runs, failure, rerun, &mut strikes, &mut seen));
        // A run that has kept its trace needs no further one.
        let has_trace = rerun.is_some_and(|rerun| rerun.records.is_some());
        let Some(heard) = (if has_trace { Some(hear()) } else { unless_interrupted(hear) }) else {
            return FailureReport::brief(runs, failure, found, replay);
        };
        let (story, output) = heard.unzip();
        let Seen { clues, restarts, threads, names, printed, states, backtrace, opening, errors } = seen;
        let (spec, case) = (runs.scenario.spec(), &failure.stored.case);
        let wording = wording(&names, outcome.map_or(Time::ZERO, |outcome| outcome.plan_origin));
        strikes.wording = wording.clone();
        let compare = || printed.unusual(runs, case, !errors.all().is_empty());
        let (unusual, usual) = story.as_ref().and_then(|_| unless_slow(compare)).unwrap_or_default();

        let incident = case.learned.incident;
        let violation = outcome.and_then(Outcome::violation);
        let explanation = violation.map(sim::Finding::message).unwrap_or_default();
        let mut states =
            violation.filter(|_| !is_hosted(spec)).map(|it| states.lines(&case.nodes, it)).unwrap_or_default();
        let is_abridged = story.as_ref().is_some_and(|story| story.left_out > 0);
        if states.is_empty() && is_abridged && !is_hosted(spec) && runs.scenario.context().describer.is_none() {
            states
                .push("add `.show_states()` to the scenario to see them, and the inputs that changed them".to_owned());
        }
        let mut obstacles = outcome.map(|outcome| obstacles::lines(case, outcome, &wording)).unwrap_or_default();
        obstacles.extend(outcome.iter().flat_map(|it| caveats::lines(spec, &failure.stored, it)));
        let starvations = threads.starvations.describe(&wording);
        let settings = outcome.map(|outcome| settings::lines(case, outcome)).unwrap_or_default();
        let by_chance = outcome
            .into_iter()
            .flat_map(|it| settings::random_faults(case, it))
            .map(|(title, text)| format!("{title}: {text}"));
        let starved = if starvations.len() > 1 { vec!["starved threads".to_owned()] } else { starvations.clone() };
        let other_faults = by_chance.chain(starved).chain(strikes.of_messages(&failure.struck)).collect();
        let has_faults = !failure.struck.is_empty() || !starvations.is_empty();
        let has_plan = strikes.scripted.is_empty() || !case.plan.items.is_empty();
        let mut block = Block::new(failure, &wording, found, replay);
        block.facts = Some(RunFacts {
            output: output.unwrap_or_default(),
            states,
            obstacles,
            clues: if is_hosted(spec) { clues.lines(case, &explanation) } else { Vec::new() },
            shrunk: failure.stored.shrunk.clone().map(|shrunk| (shrunk, failure.shrink_time)),
            settings,
            knobs: settings::knobs(spec, case),
            schedule: threads.schedule(case),
            nodes: names.labels(),
            versions: restarts.versions(&wording),
            warm_up: Some(wording.origin).filter(|origin| *origin > Time::ZERO && has_faults),
            scripted: strikes.scripted.clone(),
            starvations: starvations.clone(),
            plan: has_plan.then(|| block::plan(failure, &strikes, story.as_ref())),
            model: story.as_ref().and_then(|_| unless_slow(model)?),
            has_files: restarts.follow_a_crash_with_files(),
        });

        let (mut error, mut suspect, mut opening_lines, mut cause) =
            (None, None, Account::default(), Account::default());
        if let Some(((outcome, violation), story)) = outcome.zip(violation).zip(story.as_ref()) {
            let (first_fault, usual) = (first_fault(spec, case, outcome), usual.to_usual());
            let behind = errors.behind(violation, first_fault).and_then(|error| usual.news(error));
            let behind = errors.exit_behind(violation).or(behind);
            error = behind.map(|error| opening::sentence(error, &wording));
            suspect = behind.map(|error| error.node);
            let facts = Facts {
                incident,
                violation,
                wording: &wording,
                errors: &errors,
                unusual: errors.since(first_fault).filter_map(|error| usual.news(error)).collect(),
                behind,
                lines: &unusual.in_order(),
                other_faults,
            };
            let mut lines = opening.lines(&facts);
            if errors.are_watched() {
                let finding = opening::failure_line(&failure.finding, &wording);
                opening_lines = facts.account(lines.iter().cloned().chain(finding));
            }
            // A script has a line of its own.
            lines.retain(|(_, title, _)| strikes.scripted.is_empty() || ![FAULT, FAULTS].contains(title));
            // The line about an incident is the finding.
            lines.retain(|(_, title, _)| incident.is_none() || *title != "incident");
            // The columns of a race tell its order.
            if failure.stored.case.mode.overlap.is_none() {
                short::add_evidence(&mut lines, story, &block.sentence);
            }
            opening::sort(&mut lines);
            // The messages of hosted programs are bytes.
            if let Some(message) = opening.last_message(violation).filter(|_| !is_hosted(spec)) {
                short::add_message(&mut lines, violation.time, message);
            }
            cause =
                facts.account(lines.into_iter().map(|(time, title, text)| (time, title, wording.explanation(&text))));
        }
        let broken_promise = failure.broken_promise(spec);
        let backtrace = backtrace.map(|frames| format!("sim: backtrace of the panic\n{frames}"));
        let waits = threads.waits(&wording).as_deref().map(plain);
        let story = story.map(|events| {
            let block = block.to_string();
            let taken = format!("{events}\n\n{}\n{block}", waits.as_deref().unwrap_or_default()).lines().count();
            let excerpt = excerpt::paragraph(&unusual, suspect, &wording, &block, REPORT_LINES.saturating_sub(taken));
            let shown = |item: &&Item| events.lines.iter().any(|line| Some(line.event) == strikes.event(item));
            let faults = failure.struck.iter().filter(|item| is_disturbance(spec, item)).filter(shown);
            let fault = faults.min_by_key(|item| !is_swept(item)).and_then(|item| strikes.event(item));
            Cause { fault, events, starvations, unusual, excerpt }
        });
        FailureReport {
            has_own_error: has_own_error(failure),
            wording,
            broken_promise,
            opening: opening_lines,
            cause,
            error,
            story,
            backtrace,
            waits,
            block,
        }
    }
}

fn has_own_error(failure: &Failure) -> bool {
    failure.finding.causes.as_ref().is_some_and(|causes| causes.symptom.error.is_some())
}

/// The alternate form is for files. It has no backtrace, because this contains paths of the machine.
impl fmt::Display for FailureReport {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.paragraphs(!f.alternate()).followed_by(self.block.with_lines(&[])).fmt(f)
    }
}

/// What the run for a story shows besides.
#[derive(Default)]
struct Seen {
    clues: Clues,
    restarts: Restarts,
    threads: Threads,
    names: NodeNames,
    printed: Kinds,
    states: States,
    backtrace: Option<String>,
    opening: Opening,
    errors: RunErrors,
}

/// Returns the story, and the last lines of the process that has failed.
fn story(
    runs: &Runs<'_>,
    failure: &Failure,
    rerun: &Rerun,
    strikes: &mut Strikes<'_>,
    Seen { clues, restarts, threads, names, printed, states, backtrace, opening, errors }: &mut Seen,
) -> Option<(Story, Vec<String>)> {
    let outcome = &rerun.outcome;
    let violation = outcome.violation().filter(|violation| violation.signature == failure.finding.signature)?;
    let mut teller = explain::with_inputs(StoryTeller::about(violation), runs.scenario.spec());
    // The messages of hosted programs are segments of TCP.
    let has_callers = !is_hosted(runs.scenario.spec()) && !runs.scenario.spec().client_kinds.is_empty();
    if has_callers && runs.scenario.context().describer.is_none() {
        teller = explain::inferring_changes(teller);
    }
    if failure.struck.len() <= block::items_shown(failure) {
        teller = teller.with_each_fault();
    }
    let has_executables = runs.scenario.spec().has_executables;
    let mut output = LastLines::before(violation);
    threads.count(outcome);
    let log = Arc::new(StateLog::new(outcome.events));
    let mut observe = |record: &Record| {
        for state in log.take(record.event) {
            hear_state(&mut teller, &state);
            states.add(&state);
        }
        states.observe(record);
        clues.observe(record);
        opening.observe(runs.scenario.spec(), record);
        threads.observe(record);
        strikes.observe(record);
        restarts.observe(record);
        output.observe(record);
        names.follow(record);
        if has_executables {
            printed.observe(record);
        }
        teller.hear(record);
    };
    if let Some(records) = &rerun.records {
        records.iter().for_each(observe);
        *errors = rerun.errors.clone();
        *backtrace = rerun.backtrace.clone().filter(|_| violation.class == Class::Panic);
    } else {
        // Only this run keeps a backtrace, because a campaign can have thousands of panics.
        let backtrace = Some(backtrace).filter(|_| violation.class == Class::Panic && wants_backtraces());
        let options = RunOptions { trace: Some(&mut observe), backtrace, ..RunOptions::default() };
        *errors = runs.run_logging_states(&failure.stored.case, options, &log).ok()?.1;
    }
    let mut story = teller.tell();
    story.lines.iter_mut().for_each(|line| line.text.edit(plain));
    Some((story, output.into_lines()))
}

/// The strikes of the plan items in one run.
pub(crate) struct Strikes<'a> {
    wording: Wording,
    /// The events in which items struck, by item. Items on messages are in `messages`.
    events: BTreeMap<u32, u64>,
    /// The messages named by plan items. The plan names them by their tags, which are meaningless to readers.
    messages: BTreeMap<&'a Target, Option<Sent>>,
    /// The faults of a script, which are in no plan.
    scripted: Vec<String>,
    /// The positions of those faults that have no end yet, by their ids.
    open: BTreeMap<u32, usize>,
    planned: &'a [Item],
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
            wording: Wording::default(),
            events: BTreeMap::new(),
            messages: of_messages.map(|item| (&item.target, None)).collect(),
            scripted: Vec::new(),
            open: BTreeMap::new(),
            planned: items,
        }
    }

    fn observe(&mut self, record: &Record) {
        match (&record.what, record.node) {
            (Event::Plan(PlanEvent::Struck { item, withheld: None, .. }), _) => {
                self.events.insert(item.id, record.event);
                if self.planned.iter().all(|planned| planned.id != item.id) {
                    self.scripted.push(item.to_string());
                    self.open.extend(item.lasts_ns.is_none().then(|| (item.id, self.scripted.len() - 1)));
                }
            }
            (Event::Plan(PlanEvent::ItemEnded { id }), _) if let Some(position) = self.open.remove(id) => {
                self.scripted[position] += &format!(" until {}", record.time);
            }
            (Event::Plan(PlanEvent::Healed { .. }), _) => self.open.clear(),
            (Event::Script(ScriptEvent::ScriptHandles { handling, message }), _) => {
                self.scripted.push(format!("at {} {} {message}", record.time, handling.verb()));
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
        let wording = &self.wording;
        match self.message(item) {
            Some(sent) => wording.message(item, Time::from_duration(sent.time - wording.origin), &sent.message),
            None => wording.item(item),
        }
    }

    /// Describes the first fates of single messages among these items. They have no event of their own.
    fn of_messages(&self, struck: &[Item]) -> impl Iterator<Item = String> {
        struck.iter().filter(|item| self.message(item).is_some()).take(3).map(|item| self.describe(item))
    }

    fn message(&self, item: &Item) -> Option<&Sent> {
        self.messages.get(&item.target)?.as_ref()
    }
}
