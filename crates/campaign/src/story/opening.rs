//! The first lines of the report of a server's failure: the fault, what went wrong after it, and the broken promise.
//!
//! The lines are selected by heuristics. The faults of a sweep come first, and a service that keeps exiting comes before a neighbour
//! whose health check needs it.

use std::collections::BTreeMap;
use std::time::Duration;

use sim::sweep::is_swept;
use sim::{
    Class, Death, Event, Finding, Input, NodeId, PlanEvent, ProcessEvent, Record, SignalEvent, Spec, Taken, Time,
    Wording, is_disturbance,
};

use super::excerpt::{is_alarm, most_telling};
use super::routine::Routine;
use super::strike::{Kill, Strike, action, gloss};
use super::transcript::{Printed, Transcript};
use super::work::Work;
use crate::errors::{RunErrors, ServerError};
use crate::figure::Figures;
use crate::logs::Kind;
use crate::rows::{Row, Tone};
use crate::run::Failure;
use crate::text::plain;

/// The title of a log line that precedes the faults. It stands before one with the same time.
const BEFORE: &str = "before";

/// The titles of one fault, and of the line about all others.
pub(super) const FAULT: &str = "fault";
pub(super) const FAULTS: &str = "faults";

/// What that line says of a run without any.
pub(super) const NO_FAULT: &str = "none";

const FAULTS_MAX: usize = 3;
const ERRORS_MAX: usize = 3;
const MENTIONS_MAX: usize = 2;
const SENTENCE_CHARACTERS_MAX: usize = 500;

/// A program gets this long to notice that its peer has rebooted, or to finish what it has announced.
const PATIENCE: Duration = Duration::from_secs(1);

/// A line that comes later after the last fault is only new because the failing run is longer, as that of a periodic checkpoint is.
const NEWS_MAX: Duration = Duration::from_secs(60);

/// Follows the records of a failing run.
#[derive(Default)]
pub(super) struct Opening {
    strikes: Vec<Strike>,
    /// The last death of each process, and its last pause.
    deaths: BTreeMap<NodeId, Time>,
    pauses: BTreeMap<NodeId, Time>,
    /// The crashes of each machine, and its last boot.
    crashes: BTreeMap<NodeId, Vec<Time>>,
    boots: BTreeMap<NodeId, Time>,
    /// The last message to each node, with its sender.
    inputs: BTreeMap<NodeId, (NodeId, String)>,
    /// The last message that any process has handled: its event, its receiver, its sender and its text.
    last_handled: Option<(u64, NodeId, NodeId, String)>,
    transcript: Transcript,
    routine: Routine,
    work: Work,
}

/// What else is known of the run.
pub(super) struct Facts<'a> {
    /// The key of the incident at which the run was to end.
    pub(super) incident: Option<u64>,
    pub(super) violation: &'a Finding,
    pub(super) wording: &'a Wording,
    pub(super) errors: &'a RunErrors,
    /// The errors that need a fault, in the order of their times.
    pub(super) unusual: Vec<&'a ServerError>,
    /// The one that best explains the violation.
    pub(super) behind: Option<&'a ServerError>,
    /// The kinds of log line that need a fault.
    pub(super) lines: &'a [&'a Kind],
    /// The faults that are no strikes, such as the loss of messages.
    pub(super) other_faults: Vec<String>,
}

/// A time, a title and a text.
pub(super) type Line = (Option<Time>, &'static str, String);

/// What has happened, in a few lines.
#[derive(Default)]
pub(crate) struct Account {
    pub(super) lines: Vec<Line>,
    /// What stands below them: the two runs of an operation side by side, or the story of a failed part.
    pub(crate) details: Figures,
}

impl Account {
    /// Leaves room for the title `incident`.
    pub(super) const TITLE_WIDTH: usize = 9;

    pub(crate) fn is_empty(&self) -> bool {
        self.lines.is_empty() && self.details.is_empty()
    }

    /// Returns the time, the title and the text of each line, for a page.
    pub(crate) fn steps(&self) -> impl Iterator<Item = Line> {
        self.lines.iter().map(|(time, title, text)| (*time, *title, plain(&abridged(text))))
    }

    /// Returns its lines for a file.
    #[cfg(feature = "cli")]
    pub(crate) fn texts(&self) -> Vec<String> {
        let text = |line: &Line| format!("{:1$} {2}", format!("{}:", line.1), Account::TITLE_WIDTH, timed(line));
        self.lines.iter().map(text).chain(self.details.lines()).map(|text| plain(&text)).collect()
    }

    /// Returns its lines below a heading, with the titles in a column of this width.
    pub(super) fn rows(&self, width: usize) -> Vec<Row> {
        let row = |line @ (_, title, _): &Line| {
            Row::labelled(
                [FAULT, FAULTS].contains(title).then_some(Tone::Fault),
                &format!("{title}:"),
                width,
                timed(line),
            )
        };
        self.lines
            .iter()
            .map(row)
            .chain(self.details.lines().into_iter().map(|line| format!("  {line}").into()))
            .collect()
    }
}

impl Facts<'_> {
    /// If the failure is an incident of one operation, the comparison of its two runs follows the lines.
    pub(super) fn account(&self, lines: impl Iterator<Item = Line>) -> Account {
        let awaited = self.incident.and_then(|key| self.errors.awaited(key));
        Account { lines: lines.collect(), details: awaited.map(|it| it.comparison.clone()).unwrap_or_default() }
    }
}

pub(super) fn sort(lines: &mut [Line]) {
    lines.sort_by_key(|(time, title, _)| (*time, *title != BEFORE));
}

impl Opening {
    pub(super) fn observe(&mut self, spec: &Spec, record: &Record) {
        let Record { time, event, .. } = *record;
        self.transcript.observe(record);
        self.routine.observe(record);
        self.work.observe(record);
        if let Event::Arrived { from, message, taken: Taken::Handled, .. }
        | Event::Took(Input::Message { from, message }) = &record.what
        {
            self.last_handled = record.node.map(|node| (event, node, *from, message.clone()));
        }
        match (&record.what, record.node) {
            (Event::Plan(PlanEvent::Struck { item, withheld: None, .. }), _)
                if let Some(last) = self.strikes.last_mut().filter(|last| last.is_repeated_by(item)) =>
            {
                last.repetitions.push(item.clone());
            }
            (Event::Plan(PlanEvent::Struck { item, nodes, withheld: None }), _) if is_disturbance(spec, item) => {
                let strike = Strike::new(time, event, item, nodes, nodes.first().and_then(|it| self.inputs.get(it)));
                if strike.is_restart() {
                    self.routine.begin(nodes, time);
                }
                self.strikes.push(strike);
            }
            (Event::FileStruck(loss), _) => {
                if let Some(strike) = self.strikes.last_mut().filter(|strike| strike.event == event) {
                    strike.add_loss(loss);
                }
            }
            (Event::Arrived { from, message, .. }, Some(node)) => {
                _ = self.inputs.insert(node, (*from, message.clone()))
            }
            (
                Event::Signal(signal @ (SignalEvent::KillOverdue | SignalEvent::KillAtHeal | SignalEvent::KillParent)),
                Some(node),
            ) => {
                if let Some(stop) = last_restart(&mut self.strikes, node) {
                    let kill = match signal {
                        SignalEvent::KillParent => Kill::Parent(time),
                        SignalEvent::KillAtHeal => Kill::AtHeal(time),
                        _ if self.pauses.get(&node) >= Some(&stop.time) => Kill::Paused(time),
                        _ => Kill::Overdue(time),
                    };
                    stop.kills.insert(node, kill);
                    stop.add_death(node, self.work.recent(node, stop.time));
                }
            }
            (Event::Signal(SignalEvent::KillChild), Some(node)) => {
                if let Some(stop) = last_restart(&mut self.strikes, node) {
                    stop.kills.insert(node, Kill::Child);
                }
            }
            (Event::Process(ProcessEvent::Died(death)), Some(node)) => {
                if let Some(strike) = self.strikes.last_mut().filter(|it| it.event == event && it.nodes.contains(&node))
                {
                    strike.add_death(node, self.work.recent(node, time));
                }
                self.deaths.insert(node, time);
                self.crashes.entry(node).or_default().extend((*death != Death::Process).then_some(time));
            }
            (Event::Process(ProcessEvent::Paused), Some(node)) => _ = self.pauses.insert(node, time),
            (Event::Process(ProcessEvent::Booted { .. }), Some(node)) => _ = self.boots.insert(node, time),
            _ => {}
        }
    }

    /// Returns the lines, in the order of their times.
    pub(super) fn lines(&self, facts: &Facts<'_>) -> Vec<Line> {
        let wording = facts.wording;
        let mut lines = errors(facts);
        lines.extend(self.stale_connection(facts));
        let first_error = facts.behind.map(|error| error.time).or(lines.iter().filter_map(|line| line.0).min());
        let news = self.news(facts, ERRORS_MAX.saturating_sub(lines.len()));
        let first_wrong = first_error.or(news.first().map(|kind| kind.time)).unwrap_or(facts.violation.time);
        lines.extend(news.iter().map(|kind| match &kind.remark {
            Some(remark) => {
                (Some(kind.time), "then", format!("on {}, {}", wording.node(kind.node), plain(&remark.to_string())))
            }
            None => logged(wording, "then", kind.time, kind.node, &kind.text),
        }));

        let mentions = self.transcript.about(&facts.violation.message());
        let (strikes, others) = self.faults(facts, first_wrong, &lines, &mentions);
        let before = strikes.first().and_then(|strike| self.line_before(strike));
        // The last line of a start-up says nothing about the fault.
        let before =
            before.filter(|line| line.time > wording.origin && !self.is_routine(line.node, line.time, &line.text));
        let first_strike = strikes.iter().map(|strike| strike.event).min().unwrap_or(u64::MAX);
        for line in before.into_iter().chain(mentions.into_iter().rev().take(MENTIONS_MAX)) {
            let title = if line.event <= first_strike { BEFORE } else { "then" };
            let line = logged(wording, title, line.time, line.node, &line.text);
            if lines.iter().all(|other| (other.0, &other.2) != (line.0, &line.2)) {
                lines.insert(0, line);
            }
        }
        let mut strikes = strikes;
        strikes.sort_by_key(|strike| strike.event);
        lines.splice(..0, strikes.iter().map(|strike| (Some(strike.time), FAULT, strike.describe(wording))));
        lines.extend(others.map(|text| (None, FAULTS, text)));
        sort(&mut lines);
        lines
    }

    /// Returns the receiver, the sender and the text of the message between nodes whose step has caused the violation.
    pub(super) fn last_message(&self, violation: &Finding) -> Option<(NodeId, NodeId, &str)> {
        let (event, to, from, message) = self.last_handled.as_ref()?;
        // A liveness failure can follow any event, so the last message is not its cause.
        let is_cause = *event == violation.event && matches!(violation.class, Class::Safety | Class::Panic);
        (is_cause && !to.is_client() && !from.is_client()).then_some((*to, *from, message))
    }

    /// Selects this many log lines of servers that need a fault, such as the one that announces a failover. Errors have lines of their own.
    fn news<'a>(&self, facts: &Facts<'a>, count: usize) -> Vec<&'a Kind> {
        let is_error = |kind: &Kind| facts.errors.all().iter().any(|it| (it.node, it.time) == (kind.node, kind.time));
        let is_known = |kind: &Kind| is_error(kind) || facts.violation.message().contains(kind.text.trim());
        let is_late = |kind: &Kind| self.strikes.last().is_some_and(|strike| kind.time - strike.time > NEWS_MAX);
        let is_news = |kind: &&Kind| {
            let is_of_server = !kind.node.is_client() && !kind.text.starts_with(char::is_whitespace);
            is_of_server && !is_known(kind) && !is_late(kind) && !self.is_routine(kind.node, kind.time, &kind.text)
        };
        most_telling(
            &Vec::from_iter(facts.lines.iter().copied().filter(is_news)),
            facts.behind.map(|it| it.node),
            count,
        )
    }

    fn is_routine(&self, node: NodeId, time: Time, line: &str) -> bool {
        self.routine.covers(node, time) && !is_alarm(line)
    }

    fn line_before(&self, strike: &Strike) -> Option<&Printed> {
        let [node] = strike.nodes[..] else { return None };
        self.transcript.before(node, strike.event, strike.time)
    }

    /// Returns the strikes that matter most, in this order, and a line about the other faults.
    ///
    /// Those of the sweep matter, then the next restart of a server that has mentioned the thing in the failure, then the last one
    /// that has damaged files before each `wrong` line, then the most destructive ones before the first such line. Among equals, the one
    /// nearest to the evidence matters: the first of five crashes has lost a write from before it.
    fn faults(
        &self,
        facts: &Facts<'_>,
        first_wrong: Time,
        wrong: &[Line],
        mentions: &[&Printed],
    ) -> (Vec<&Strike>, Option<String>) {
        let interrupter = |line: &&Printed| self.strikes.iter().find(|strike| interrupts(strike, line));
        // The last witness has only noticed the damage.
        let mut evidence = Vec::from_iter(facts.violation.witnesses.iter().map(|witness| witness.time));
        evidence.retain(|time| *time < facts.violation.time);
        let after_evidence = self.strikes.iter().filter(|strike| evidence.iter().any(|time| *time <= strike.time));
        let nearest = after_evidence.filter(|strike| strike.has_damaged()).min_by_key(|strike| strike.time);
        let suspect = mentions.iter().rev().find_map(interrupter).or(nearest).map(|strike| strike.event);
        let distance =
            |strike: &Strike| evidence.iter().map(|time| time.as_nanos().abs_diff(strike.time.as_nanos())).min();
        // The first wrong line can be harmless, such as the exit code after a SIGTERM, and long before the decisive kill.
        let last_damage = |time: Time| self.strikes.iter().rfind(|strike| strike.time <= time && strike.has_damaged());
        let damaging = Vec::from_iter(wrong.iter().filter_map(|line| Some(last_damage(line.0?)?.event)));
        let mut strikes: Vec<&Strike> = self.strikes.iter().rev().collect();
        strikes.sort_by_key(|strike| {
            let is_damaging = strike.has_damaged() && damaging.contains(&strike.event);
            (
                !is_swept(&strike.item),
                Some(strike.event) != suspect,
                !is_damaging,
                strike.time > first_wrong,
                strike.mildness(),
                distance(strike),
            )
        });
        let shown = FAULTS_MAX.max(strikes.iter().filter(|strike| is_swept(&strike.item)).count());
        let mut others = facts.other_faults.clone();
        others.extend((strikes.len() > shown).then(|| count_of_faults(strikes.len())));
        strikes.truncate(shown);
        let others = match &others[..] {
            [] if strikes.is_empty() => Some(NO_FAULT.to_owned()),
            [] => None,
            _ => Some(others.join(" · ")),
        };
        (strikes, others)
    }

    /// A crashed machine closes no connection. Its peer learns of that only when it sends, so one that waits for data waits for ever.
    fn stale_connection(&self, facts: &Facts<'_>) -> Option<Line> {
        let stale = facts.errors.connections.iter().filter_map(|((node, ..), open)| {
            let boot = *self.boots.get(&open.peer)?;
            let has_rebooted = self.crashes.get(&open.peer)?.iter().any(|crash| (open.heard..=boot).contains(crash));
            let is_alive = self.deaths.get(node).is_none_or(|death| *death < open.heard);
            // Each pool has idle connections, so they explain only what nothing else does.
            let matters = open.request.is_some() || (facts.behind.is_none() && !node.is_client());
            (has_rebooted && is_alive && matters && facts.violation.time - boot >= PATIENCE)
                .then_some((node, open, boot))
        });
        let (node, open, boot) = stale.min_by_key(|(node, open, _)| (open.request.is_none(), node.is_client()))?;
        let (node, peer, port) = (facts.wording.node(*node), facts.wording.node(open.peer), open.port);
        let text = match &open.request {
            Some(request) => format!(
                "{peer} has rebooted, and {node} still waits on its old connection to {peer}:{port} for the response to {request}"
            ),
            None => format!(
                "{peer} has rebooted, and {node} has not noticed that its idle connection to {peer}:{port} is dead"
            ),
        };
        Some((Some(boot), "then", text))
    }
}

/// Returns the lines that a failure has without a further run: its last faults, and the exit of its server.
pub(super) fn without_run(spec: &Spec, failure: &Failure, wording: &Wording) -> Vec<Line> {
    let Failure { finding: Finding { time, .. }, struck, exit, .. } = failure;
    let all = Vec::from_iter(struck.iter().filter(|item| is_disturbance(spec, item)).enumerate());
    let mut shown = Vec::from_iter(all.iter().rev());
    shown.sort_by_key(|(_, item)| (!is_swept(item), Strike::new(*time, 0, item, &[], None).mildness()));
    shown.truncate(FAULTS_MAX);
    shown.sort_by_key(|(order, _)| *order);
    let others = (all.len() > shown.len()).then(|| (None, FAULTS, count_of_faults(all.len())));
    let faults = shown.iter().map(|(_, item)| (None, FAULT, action(item, &[], wording) + gloss(item)));
    let exit = exit.as_deref().map(|exit| (Some(exit.time), "then", sentence(exit, wording)));
    others.into_iter().chain(faults).chain(exit).collect()
}

/// Returns the sentence about an error, with its host.
pub(super) fn sentence(error: &ServerError, wording: &Wording) -> String {
    format!("{} {}", wording.node(error.node), error.sentence)
}

/// The case of an incident ends with the line about it, and needs no other.
pub(super) fn failure_line(finding: &Finding, wording: &Wording) -> Option<Line> {
    let headline = wording.explanation(finding.message().lines().next().unwrap_or_default());
    (!matches!(finding.claim, sim::Claim::Incident { .. })).then_some((Some(finding.time), "failure", headline))
}

fn count_of_faults(count: usize) -> String {
    format!("{count} faults, such as those below")
}

fn timed((time, _, text): &Line) -> String {
    time.map(|time| format!("at {time}, ")).unwrap_or_default() + &abridged(text)
}

/// Selects the error behind the failure, the first one, and the most serious incidents. An outage counts only if it is all there is.
fn errors(facts: &Facts<'_>) -> Vec<Line> {
    let mut telling: Vec<&ServerError> = facts.unusual.iter().copied().filter(|error| error.is_telling()).collect();
    let first = telling.first().or(facts.unusual.first().filter(|_| facts.behind.is_none())).copied();
    telling.retain(|error| error.incident.is_some());
    telling.sort_by_key(|error| error.incident);
    let mut chosen: Vec<&ServerError> = Vec::new();
    for error in facts.behind.into_iter().chain(first).chain(telling) {
        if chosen.len() < ERRORS_MAX && chosen.iter().all(|other| other.key.id != error.key.id) {
            chosen.push(error);
        }
    }
    let line = |error: &ServerError| {
        let title = if error.incident.is_some() { "incident" } else { "then" };
        (Some(error.time), title, sentence(error, facts.wording))
    };
    chosen.into_iter().map(line).collect()
}

fn logged(wording: &Wording, title: &'static str, time: Time, node: NodeId, text: &str) -> Line {
    (Some(time), title, format!("{} logged \"{}\"", wording.node(node), text.trim()))
}

fn last_restart(strikes: &mut [Strike], node: NodeId) -> Option<&mut Strike> {
    strikes.iter_mut().rfind(|strike| strike.is_restart() && strike.nodes.contains(&node))
}

/// Whether a fault has restarted the server of a line soon after that line.
fn interrupts(strike: &Strike, line: &Printed) -> bool {
    let is_soon = strike.event >= line.event && strike.time - line.time <= PATIENCE;
    is_soon && strike.nodes.contains(&line.node) && strike.is_restart()
}

fn abridged(text: &str) -> String {
    let text = text.replace('\n', " ");
    text.char_indices().nth(SENTENCE_CHARACTERS_MAX).map_or(text.clone(), |(end, _)| format!("{}…", &text[..end]))
}
