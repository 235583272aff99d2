//! The first lines of the report of a server's failure: the fault, what went wrong after it, and the broken promise.
//!
//! The lines are selected by heuristics. The faults of a sweep come first, and a service that keeps exiting comes before a neighbour
//! whose health check needs it.

use std::cmp::Reverse;
use std::collections::BTreeMap;
use std::time::Duration;

use sim::internal::is_disturbance;
use sim::internal::model::Item;
use sim::internal::sweep::is_swept;
use sim::{Death, Event, NodeId, NodeNames, PlanEvent, ProcessEvent, Record, Spec, Target, Time, Violation};

use super::excerpt::most_telling;
use super::transcript::{Printed, Transcript};
use crate::logs::{Kind, plain};
use crate::run::cause::Class;
use crate::run::errors::{Errors, INCIDENT_FAILURE, ServerError};
use crate::sorting::sort_by_key;

const FAULTS_MAX: usize = 3;
const ERRORS_MAX: usize = 3;
const MENTIONS_MAX: usize = 2;
const FILES_MAX: usize = 2;
const SENTENCE_CHARACTERS_MAX: usize = 400;

/// A program gets this long to notice that its peer has rebooted, or to finish what it has announced.
const PATIENCE: Duration = Duration::from_secs(1);

/// A line that comes later after the last fault is only new because the failing run is longer, as that of a periodic checkpoint is.
const NEWS_MAX: Duration = Duration::from_secs(60);

/// Follows the records of a failing run.
#[derive(Default)]
pub(super) struct Opening {
    strikes: Vec<Strike>,
    /// The last death of each process.
    deaths: BTreeMap<NodeId, Time>,
    /// The crashes of each machine, and its last boot.
    crashes: BTreeMap<NodeId, Vec<Time>>,
    boots: BTreeMap<NodeId, Time>,
    transcript: Transcript,
}

struct Strike {
    time: Time,
    event: u64,
    item: sim::Item,
    nodes: Vec<NodeId>,
    /// What it has done to each damaged file.
    losses: Vec<String>,
}

/// What else is known of the run.
pub(super) struct Facts<'a> {
    pub(super) violation: &'a Violation,
    pub(super) names: &'a NodeNames,
    /// The end of the warm-up.
    pub(super) origin: Time,
    pub(super) errors: &'a Errors,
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
type Line = (Option<Time>, &'static str, String);

impl Opening {
    pub(super) fn observe(&mut self, spec: &Spec, record: &Record) {
        let Record { time, event, .. } = *record;
        self.transcript.observe(record);
        match (&record.what, record.node) {
            (Event::Plan(PlanEvent::Struck { item, nodes, withheld: None }), _) if is_disturbance(spec, item) => {
                self.strikes.push(Strike { time, event, item: item.clone(), nodes: nodes.clone(), losses: Vec::new() });
            }
            (Event::Note { text }, None) if let Some(loss) = loss_in(text) => {
                let strike = self.strikes.last_mut().filter(|strike| strike.event == event);
                strike.into_iter().for_each(|strike| strike.losses.push(loss.to_owned()));
            }
            (Event::Process(ProcessEvent::Died(death)), Some(node)) => {
                self.deaths.insert(node, time);
                self.crashes.entry(node).or_default().extend((*death != Death::Process).then_some(time));
            }
            (Event::Process(ProcessEvent::Booted { .. }), Some(node)) => _ = self.boots.insert(node, time),
            _ => {}
        }
    }

    /// Returns the lines, in the order of their times.
    pub(super) fn lines(&self, facts: &Facts<'_>) -> Vec<String> {
        let mut lines = errors(facts);
        lines.extend(self.stale_connection(facts));
        let first_error = facts.behind.map(|error| error.time).or(lines.iter().filter_map(|line| line.0).min());
        let news = news(facts, self.strikes.last(), ERRORS_MAX.saturating_sub(lines.len()));
        let first_wrong = first_error.or(news.first().map(|kind| kind.time)).unwrap_or(facts.violation.time);
        lines.extend(news.iter().map(|kind| logged("then", kind.time, kind.node, &kind.text)));

        let mentions = self.transcript.about(&facts.violation.explanation);
        let (strikes, others) = self.faults(facts, first_wrong, &mentions);
        let before = strikes.first().and_then(|strike| strike.line_before(&self.transcript));
        // The last line of a start-up says nothing about the fault.
        let before = before.filter(|line| line.time > facts.origin);
        let first_strike = strikes.iter().map(|strike| strike.event).min().unwrap_or(u64::MAX);
        for line in before.into_iter().chain(mentions.into_iter().rev().take(MENTIONS_MAX)) {
            let title = if line.event <= first_strike { "before" } else { "then" };
            let line = logged(title, line.time, line.node, &line.text);
            if lines.iter().all(|other| (other.0, &other.2) != (line.0, &line.2)) {
                lines.insert(0, line);
            }
        }
        let mut strikes = strikes;
        sort_by_key(&mut strikes, |strike| strike.event);
        lines.splice(..0, strikes.iter().map(|strike| (Some(strike.time), "fault", strike.describe())));
        lines.extend(others.map(|text| (None, "faults", text)));
        sort_by_key(&mut lines, |(time, title, _)| (*time, *title != "before"));
        let Violation { time, explanation, signature, .. } = facts.violation;
        // The case of an incident ends with the line about it.
        if !signature.starts_with(INCIDENT_FAILURE) {
            lines.push((Some(*time), "failure", explanation.lines().next().unwrap_or_default().to_owned()));
        }
        let format = |(time, title, text): Line| {
            let time = time.map(|time| format!("at {time}, ")).unwrap_or_default();
            plain(&format!("{:9} {time}{}", format!("{title}:"), abridged(&with_names(&text, facts.names))))
        };
        lines.into_iter().map(format).collect()
    }

    /// Returns the strikes that matter most, in this order, and a line about the other faults.
    ///
    /// Those of the sweep matter, then the next restart of a server that has mentioned the thing in the failure, then the most
    /// destructive ones before something went wrong.
    fn faults(&self, facts: &Facts<'_>, first_wrong: Time, mentions: &[&Printed]) -> (Vec<&Strike>, Option<String>) {
        let interrupts = |line: &&Printed| self.strikes.iter().find(|strike| strike.interrupts(line));
        let suspect = mentions.iter().rev().find_map(interrupts).map(|strike| strike.event);
        let mut strikes: Vec<&Strike> = self.strikes.iter().rev().collect();
        sort_by_key(&mut strikes, |strike| {
            (!is_swept(&strike.item), Some(strike.event) != suspect, strike.time > first_wrong, strike.mildness())
        });
        let shown = FAULTS_MAX.max(strikes.iter().filter(|strike| is_swept(&strike.item)).count());
        let mut others = facts.other_faults.clone();
        others.extend((strikes.len() > shown).then(|| format!("{} faults, such as those below", strikes.len())));
        strikes.truncate(shown);
        let others = match &others[..] {
            [] if strikes.is_empty() => Some("none".to_owned()),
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
        let (peer, port) = (open.peer, open.port);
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

/// Selects the error behind the failure, the first one, and the most serious incidents. An outage counts only if it is all there is.
fn errors(facts: &Facts<'_>) -> Vec<Line> {
    let mut telling: Vec<&ServerError> = facts.unusual.iter().copied().filter(|error| error.is_telling()).collect();
    let first = telling.first().or(facts.unusual.first().filter(|_| facts.behind.is_none())).copied();
    telling.retain(|error| error.incident.is_some());
    sort_by_key(&mut telling, |error| error.incident);
    let mut chosen: Vec<&ServerError> = Vec::new();
    for error in facts.behind.into_iter().chain(first).chain(telling) {
        if chosen.len() < ERRORS_MAX && chosen.iter().all(|other| other.key != error.key) {
            chosen.push(error);
        }
    }
    let line = |error: &ServerError| {
        let title = if error.incident.is_some() { "incident" } else { "then" };
        (Some(error.time), title, format!("{} {}", error.node, error.sentence))
    };
    chosen.into_iter().map(line).collect()
}

/// Selects this many log lines of servers that need a fault, such as the one that announces a failover. Errors have lines of their own.
fn news<'a>(facts: &Facts<'a>, last: Option<&Strike>, count: usize) -> Vec<&'a Kind> {
    let is_error = |kind: &Kind| facts.errors.all().iter().any(|it| (it.node, it.time) == (kind.node, kind.time));
    let is_known = |kind: &Kind| is_error(kind) || facts.violation.explanation.contains(kind.text.trim());
    let is_late = |kind: &Kind| last.is_some_and(|strike| kind.time - strike.time > NEWS_MAX);
    let is_news = |kind: &&Kind| {
        !kind.node.is_client() && !kind.text.starts_with(char::is_whitespace) && !is_known(kind) && !is_late(kind)
    };
    most_telling(&Vec::from_iter(facts.lines.iter().copied().filter(is_news)), count)
}

fn logged(title: &'static str, time: Time, node: NodeId, text: &str) -> Line {
    (Some(time), title, format!("{node} logged \"{}\"", text.trim()))
}

/// Returns a note of the disk from the name of its file on, if it tells of damage.
fn loss_in(note: &str) -> Option<&str> {
    let (_number, loss) = note.strip_prefix("file ")?.split_once(' ')?;
    (!loss.contains("`: unsynced writes kept") && !loss.contains("`: installed")).then_some(loss)
}

impl Strike {
    /// Whether this fault has restarted the server of a line soon after that line.
    fn interrupts(&self, line: &Printed) -> bool {
        let is_soon = self.event >= line.event && self.time - line.time <= PATIENCE;
        is_soon && self.nodes.contains(&line.node) && Class::of(&self.item) == Some(Class::Restart)
    }

    fn line_before<'a>(&self, transcript: &'a Transcript) -> Option<&'a Printed> {
        let [node] = self.nodes[..] else { return None };
        transcript.before(node, self.event, self.time)
    }

    /// A storm has a hundred pauses and jumps of clocks, and one crash that loses data.
    fn mildness(&self) -> u8 {
        match Class::of(&self.item) {
            Some(Class::Restart) if !self.losses.is_empty() => 0,
            Some(Class::Restart | Class::DiskError | Class::Operator) => 1,
            Some(Class::Network) => 2,
            Some(Class::Delay) => 3,
            Some(Class::Clock) | None => 4,
        }
    }

    /// The line has the time of the run, so the item loses that of the plan.
    fn describe(&self) -> String {
        let mut item = Item::decode(&self.item);
        item.onset.time = Time::ZERO;
        if let (Target::Subject, [node], None) = (&item.target, &self.nodes[..], &item.role) {
            item.target = Target::Node(*node);
        }
        let text = item.to_string();
        let mut text = text.strip_prefix(&format!("at {} ", Time::ZERO)).unwrap_or(&text).to_owned();
        if item.target == Target::Subject {
            text += &format!(" ({})", Vec::from_iter(self.nodes.iter().map(NodeId::to_string)).join(" and "));
        }
        // The largest files have the data, and a small one is a lock file. The offsets of the lost writes follow in the events.
        let size = |loss: &str| loss.rsplit_once("; now ")?.1.strip_suffix(" bytes")?.parse::<u64>().ok();
        let mut losses = Vec::from_iter(&self.losses);
        sort_by_key(&mut losses, |loss| Reverse(size(loss)));
        let brief = |loss: &&String| format!("; {}", Vec::from_iter(loss.split(": ").take(2)).join(": "));
        text.extend(losses.iter().take(FILES_MAX).map(brief));
        text.extend((losses.len() > FILES_MAX).then(|| format!("; {} files are damaged in all", losses.len())));
        text
    }
}

/// Replaces each id by the name of its host. A quoted text stays as the program has printed it.
fn with_names(text: &str, names: &NodeNames) -> String {
    let (mut named, mut is_quoted) = (String::new(), false);
    for piece in text.split_inclusive(|it: char| !it.is_alphanumeric()) {
        let word = piece.trim_end_matches(|it: char| !it.is_alphanumeric());
        let name = word.parse().ok().and_then(|node| names.of(node)).filter(|_| !is_quoted);
        let is_escaped = word.is_empty() && named.ends_with('\\');
        named.extend([name.unwrap_or(word), &piece[word.len()..]]);
        is_quoted ^= piece.ends_with('"') && !is_escaped;
    }
    named
}

fn abridged(text: &str) -> String {
    let text = text.replace('\n', " ");
    text.char_indices().nth(SENTENCE_CHARACTERS_MAX).map_or(text.clone(), |(end, _)| format!("{}…", &text[..end]))
}
