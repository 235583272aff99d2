//! The block with the main facts of a failure. It ends the output and is stored beside the case.

use std::cmp::Reverse;
use std::time::Duration;
use std::{fmt, mem};

use explain::Story;
use shrink::Shrunk;
use sim::sweep::is_swept;
use sim::{Item, Time, Wording};

use super::strike::is_repeated_by;
use super::{ReplayCommand, Strikes};
use crate::quantity::Span;
use crate::report::choices::CHOICES;
use crate::rows::{Row, Rows, Tone};
use crate::run::Failure;
use crate::run::needs::Needs;
use crate::triage::Acceptance;

/// The number of faults shown for a case that is not minimal. Most of its faults have nothing to do with the failure.
const ITEMS_SHOWN: usize = 10;

pub(super) const LABEL_WIDTH: usize = 7;

const SCRIPT_STEPS_SHOWN: usize = 40;

/// Returns the number of faults that the report of a failure lists at most.
pub(super) fn items_shown(failure: &Failure) -> usize {
    if failure.stored.shrunk.as_ref().is_some_and(|shrunk| shrunk.minimal) { usize::MAX } else { ITEMS_SHOWN }
}

/// The verdict of a failure, and the lines below it. The last line is the replay command.
pub(crate) struct Block {
    /// The line `sim: FAILED`.
    pub(super) head: Row,
    /// The finding, with the names of the hosts.
    pub(super) sentence: String,
    pub(super) known_as: Option<Acceptance>,
    /// The origin, such as "seed 17 of base 0x…".
    found: Option<String>,
    /// What the runs of the failure have shown.
    pub(super) facts: Option<RunFacts>,
    pub(super) needs: Option<Needs>,
    pub(super) replay: ReplayCommand,
}

/// The lines of a block that take a run.
#[derive(Default)]
pub(super) struct RunFacts {
    /// The last lines of the process that has failed.
    pub(super) output: Vec<String>,
    /// The states of the nodes.
    pub(super) states: Vec<String>,
    /// The lines about absent calls and reached limits.
    pub(super) obstacles: Vec<String>,
    /// Further possible causes, each with its title.
    pub(super) clues: Vec<(&'static str, String)>,
    /// The result of shrinking, and its duration.
    pub(super) shrunk: Option<(Shrunk, Option<Duration>)>,
    /// The settings that have had an effect, each with its title.
    pub(super) settings: Vec<(&'static str, String)>,
    /// The values of the scenario's own knobs.
    pub(super) knobs: Option<String>,
    /// The policy for threads, with its switches.
    pub(super) schedule: Option<String>,
    /// The ids of the hosts, which traces and explanations use.
    pub(super) nodes: Vec<String>,
    /// The versions of the nodes.
    pub(super) versions: Option<String>,
    /// The end of the warm-up, if faults follow it.
    pub(super) warm_up: Option<Time>,
    /// The faults of a script, and the messages that it has dropped, held or delivered.
    pub(super) scripted: Vec<String>,
    /// The threads that have starved. These faults are no items of the plan.
    pub(super) starvations: Vec<String>,
    /// The parts of the line about the plan. A script without a plan has no such line.
    pub(super) plan: Option<Vec<String>>,
    /// Whether the failure happens on ext4.
    pub(super) model: Option<String>,
    /// Whether a crash has left files to export.
    pub(super) has_files: bool,
}

impl Block {
    pub(super) fn new(failure: &Failure, wording: &Wording, found: Option<String>, replay: &ReplayCommand) -> Block {
        let (word, facts) = failure.first_line();
        let tone = if failure.is_incident() { Tone::Doubt } else { Tone::Bad };
        Block {
            head: Row::new(tone, &format!("sim: {word}"), facts),
            sentence: Vec::from_iter(failure.finding.message().lines().map(|line| wording.explanation(line)))
                .join("\n"),
            known_as: failure.accepted.clone(),
            found,
            facts: None,
            needs: None,
            replay: replay.clone(),
        }
    }

    pub(super) fn set_needs(&mut self, needs: Option<&Needs>) {
        self.needs = needs.cloned();
    }

    pub(super) fn sentence_rows(&self) -> impl Iterator<Item = Row> {
        self.sentence.lines().map(|line| format!("  {line}").into())
    }

    /// Returns the text, with further lines above the commands. Each of them has a label and a text.
    pub(crate) fn with_lines(&self, further: &[(&str, String)]) -> Rows {
        let mut lines = Lines(vec![self.head.clone()]);
        lines.0.extend(self.sentence_rows());
        lines.add("known", &self.known_as);
        if let Some(facts) = &self.facts {
            lines.0.extend([facts.output_lines(), facts.state_lines(), facts.clue_lines()].concat());
        }
        lines.add("found", &self.found);
        if let Some(facts) = &self.facts {
            facts.add_circumstances(&mut lines);
        }
        lines.add("needs", &self.needs);
        if let Some(facts) = &self.facts {
            facts.add_plan(&mut lines);
        }
        for (label, text) in further {
            lines.add(label, [text]);
        }
        if let Some(facts) = &self.facts {
            facts.add_commands(&mut lines, &self.replay);
        }
        lines.0.push(replay_row(&self.replay));
        Rows(lines.0)
    }
}

impl fmt::Display for Block {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.with_lines(&[]).fmt(f)
    }
}

impl RunFacts {
    pub(super) fn output_lines(&self) -> Vec<Row> {
        column("output", &self.output)
    }

    pub(super) fn state_lines(&self) -> Vec<Row> {
        column("states", &self.states)
    }

    pub(super) fn clue_lines(&self) -> Vec<Row> {
        let clues = self.clues.iter().map(|(title, text)| format!("{title:7} {text}"));
        let all = self.obstacles.iter().cloned().chain(clues).map(|text| format!("  {text}"));
        all.flat_map(|text| Vec::from_iter(text.lines().map(|line| Row::from(line.to_owned())))).collect()
    }

    /// A script does little, and each of its steps has a purpose. Only a loop makes more than a screen.
    pub(super) fn script_lines(&self) -> Vec<Row> {
        let (earlier, last) = self.scripted.split_at(self.scripted.len().saturating_sub(SCRIPT_STEPS_SHOWN));
        let earlier = if earlier.is_empty() { String::new() } else { format!("{} earlier steps · ", earlier.len()) };
        labelled("script", joined(last, " · ").map(|last| earlier + &last))
    }

    /// The shrinker has turned off all that the failure does not need, so the rest is a part of its cause.
    pub(super) fn needed_choices(&self) -> Vec<Row> {
        if !self.shrunk.as_ref().is_some_and(|(shrunk, _)| shrunk.minimal) {
            return Vec::new();
        }
        let choices = self.settings.iter().filter(|(title, _)| *title == CHOICES).map(|(_, text)| text);
        [labelled(CHOICES, choices), labelled("threads", &self.schedule)].concat()
    }

    fn add_circumstances(&self, lines: &mut Lines) {
        lines.add("shrunk", self.shrunk.as_ref().map(|(shrunk, time)| ShrinkSummary { shrunk, time: *time }));
        for (title, text) in &self.settings {
            lines.0.push(format!("  {title}: {text}").into());
        }
        lines.add("knobs", &self.knobs);
        lines.add("threads", &self.schedule);
        lines.add("nodes", joined(&self.nodes, " · "));
        lines.add("versions", &self.versions);
        lines.add("warm-up", self.warm_up.map(|end| format!("until {end}")));
        lines.0.extend(self.script_lines());
        lines.add("starved", joined(&self.starvations, " · "));
    }

    fn add_plan(&self, lines: &mut Lines) {
        let none = if self.starvations.is_empty() { "no faults" } else { "empty" };
        lines.add("plan", self.plan.as_ref().map(|parts| joined(parts, " · ").unwrap_or(none.to_owned())));
        lines.add("crash", &self.model);
    }

    fn add_commands(&self, lines: &mut Lines, replay: &ReplayCommand) {
        let is_cut_short = self.shrunk.as_ref().is_some_and(|(shrunk, _)| !shrunk.minimal);
        lines.add("shrink", replay.shrink().filter(|_| is_cut_short));
        lines.add("view", replay.view());
        let trace = replay.setting("--trace text", "SIM_TRACE=1");
        lines.add("trace", trace.map(|option| format!("replay with {option} to print each event")));
        let export = replay.setting("--export-disk DIR", "SIM_EXPORT_DISK=DIR").filter(|_| self.has_files);
        lines.add("files", export.map(|option| format!("replay with {option} to get them as the crash left them")));
    }
}

/// The lines of a block so far.
struct Lines(Vec<Row>);

impl Lines {
    fn add(&mut self, label: &str, texts: impl IntoIterator<Item = impl fmt::Display>) {
        self.0.extend(labelled(label, texts));
    }
}

/// Returns the last row of each report.
pub(crate) fn replay_row(command: impl fmt::Display) -> Row {
    Row::labelled(Some(Tone::Label), "replay:", LABEL_WIDTH, command)
}

/// Returns each text with the label.
pub(super) fn labelled(label: &str, texts: impl IntoIterator<Item = impl fmt::Display>) -> Vec<Row> {
    Vec::from_iter(texts.into_iter().map(|text| Row::labelled(None, &format!("{label}:"), LABEL_WIDTH, text)))
}

/// Returns the lines of the texts. The first one has the label, and the others stand below it.
fn column(label: &str, texts: &[String]) -> Vec<Row> {
    let mut label = format!("{label}:");
    texts
        .iter()
        .flat_map(|text| text.lines())
        .map(|line| Row::labelled(None, &mem::take(&mut label), LABEL_WIDTH, line))
        .collect()
}

fn joined(parts: &[String], separator: &str) -> Option<String> {
    (!parts.is_empty()).then(|| parts.join(separator))
}

/// Lists the most relevant items that struck, in order of time, and counts the others.
pub(super) fn plan(failure: &Failure, strikes: &Strikes<'_>, story: Option<&Story>) -> Vec<String> {
    let is_in_story = |item: &Item| {
        let event = strikes.event(item);
        story.into_iter().flat_map(|story| &story.lines).any(|line| Some(line.event) == event)
    };
    let (struck, all) = (&failure.struck, failure.stored.case.plan.items.len());
    let mut relevant: Vec<(usize, &[Item])> = struck.chunk_by(is_repeated_by).enumerate().collect();
    relevant.sort_by_key(|(order, same)| (!is_swept(&same[0]), !same.iter().any(is_in_story), Reverse(*order)));
    relevant.truncate(items_shown(failure));
    relevant.sort_by_key(|(order, _)| *order);
    let describe = |(_, same): &(usize, &[Item])| match same.len() {
        1 => strikes.describe(&same[0]),
        count => format!("{}, {count} times", strikes.describe(&same[0])),
    };
    let mut parts: Vec<String> = relevant.iter().map(describe).collect();
    let listed: usize = relevant.iter().map(|(_, same)| same.len()).sum();
    let rest = [(struck.len() - listed, "more injected"), (all - struck.len(), "not injected")];
    parts.extend(rest.iter().filter(|(count, _)| *count > 0).map(|(count, what)| format!("{count} {what}")));
    parts
}

/// For example `214 -> 2 faults, 5 -> 3 nodes, 40 -> 1 operations, 31.2s -> 0.8s   (412 runs, 1.9 s)`.
struct ShrinkSummary<'a> {
    shrunk: &'a Shrunk,
    time: Option<Duration>,
}

impl fmt::Display for ShrinkSummary<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Shrunk { from, to, runs, minimal, .. } = self.shrunk;
        let counts = [
            // The case of a failed part counts no nodes.
            (from.faults, to.faults, if from.nodes == 0 { "delays" } else { "faults" }),
            (from.nodes, to.nodes, "nodes"),
            (from.operations, to.operations, "operations"),
        ];
        // Skip parts that the case never had.
        let mut counts = counts.into_iter().filter(|(from, ..)| *from > 0);
        counts.try_for_each(|(from, to, what)| write!(f, "{from} -> {to} {what}, "))?;
        let [from, to] = [from, to].map(|size| Span(Duration::from_nanos(size.virtual_ns)));
        write!(f, "{from} -> {to}   ({runs} runs")?;
        if let Some(time) = self.time {
            write!(f, ", {}", Span(time))?;
        }
        f.write_str(if *minimal { ")" } else { ", cut short)" })
    }
}
