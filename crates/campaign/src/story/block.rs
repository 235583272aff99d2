//! The block with the main facts of a failure. It ends the output and is stored beside the case.

use std::cmp::Reverse;
use std::fmt;
use std::time::Duration;

use sim::internal::model;
use sim::internal::sweep::is_swept;
use sim::{Item, Shrunk, Story, Time};

use super::{ReplayCommand, Strikes};
use crate::diagnosis::Diagnosis;
use crate::logs::plain;
use crate::quantity::Span;
use crate::run::Failure;
use crate::run::needs::Needs;
use crate::sorting::sort_by_key;

/// The number of faults shown for a case that is not minimal. Most of its faults have nothing to do with the failure.
const ITEMS_SHOWN: usize = 10;

/// Returns the number of faults that the report of a failure lists at most.
pub(super) fn items_shown(failure: &Failure) -> usize {
    if failure.stored.shrunk.as_ref().is_some_and(|shrunk| shrunk.minimal) { usize::MAX } else { ITEMS_SHOWN }
}

/// The verdict of a failure, and the lines below it. The last line is the replay command.
pub(crate) struct Block {
    /// The line `sim: FAILED`, and the explanation.
    verdict: String,
    /// The origin, such as "seed 17 of base 0x…".
    found: Option<String>,
    /// What the runs of the failure have shown.
    pub(super) facts: Option<RunFacts>,
    needs: Option<String>,
    replay: ReplayCommand,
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
    /// The policy for threads, with its switches.
    pub(super) schedule: Option<String>,
    /// The ids of the hosts, which traces and explanations use.
    pub(super) nodes: Vec<String>,
    /// The versions of the nodes.
    pub(super) versions: Option<String>,
    /// The end of the warm-up, if faults follow it.
    pub(super) warm_up: Option<Time>,
    /// The faults of a script.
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
    pub(super) fn new(
        failure: &Failure,
        diagnosis: &Diagnosis,
        found: Option<String>,
        replay: &ReplayCommand,
    ) -> Block {
        let mut block = Block { verdict: String::new(), found, facts: None, needs: None, replay: replay.clone() };
        block.set_verdict(failure, diagnosis);
        block
    }

    pub(super) fn set_verdict(&mut self, failure: &Failure, diagnosis: &Diagnosis) {
        self.verdict = format!("sim: {}", failure.verdict(diagnosis));
    }

    pub(super) fn set_needs(&mut self, needs: Option<&Needs>) {
        self.needs = needs.map(Needs::to_string);
    }

    /// Returns the text, with further lines above the commands. Each of them has a label and a text.
    pub(crate) fn with_lines(&self, further: &[(&str, String)]) -> String {
        let mut lines = Lines(self.verdict.clone());
        if let Some(facts) = &self.facts {
            facts.add_clues(&mut lines);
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
        lines.add("replay", [&self.replay]);
        plain(&lines.0)
    }
}

impl fmt::Display for Block {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.with_lines(&[]))
    }
}

impl RunFacts {
    fn add_clues(&self, lines: &mut Lines) {
        lines.add("output", joined(&self.output, "\n").map(|text| text.replace('\n', NEXT_LINE)));
        lines.add("states", joined(&self.states, NEXT_LINE));
        for line in &self.obstacles {
            lines.0 += &format!("\n  {line}");
        }
        for (title, text) in &self.clues {
            lines.0 += &format!("\n  {title:7} {text}");
        }
    }

    fn add_circumstances(&self, lines: &mut Lines) {
        lines.add("shrunk", self.shrunk.as_ref().map(|(shrunk, time)| ShrinkSummary { shrunk, time: *time }));
        for (title, text) in &self.settings {
            lines.0 += &format!("\n  {title}: {text}");
        }
        lines.add("threads", &self.schedule);
        lines.add("nodes", joined(&self.nodes, " · "));
        lines.add("versions", &self.versions);
        lines.add("warm-up", self.warm_up.map(|end| format!("until {end}")));
        let (earlier, last) = self.scripted.split_at(self.scripted.len().saturating_sub(ITEMS_SHOWN));
        let earlier = if earlier.is_empty() { String::new() } else { format!("{} earlier faults · ", earlier.len()) };
        lines.add("script", joined(last, " · ").map(|last| earlier + &last));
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

/// Begins a further line of a text, below its first one.
const NEXT_LINE: &str = "\n          ";

/// The text of a block so far.
struct Lines(String);

impl Lines {
    /// Adds a line with this label for each text.
    fn add(&mut self, label: &str, texts: impl IntoIterator<Item = impl fmt::Display>) {
        for text in texts {
            self.0 += &format!("\n  {:7} {text}", format!("{label}:"));
        }
    }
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
    sort_by_key(&mut relevant, |(order, same)| (!is_swept(&same[0]), !same.iter().any(is_in_story), Reverse(*order)));
    relevant.truncate(items_shown(failure));
    sort_by_key(&mut relevant, |(order, _)| *order);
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

/// Whether the next item is the same fault, at the next occurrence of the same point.
pub(super) fn is_repeated_by(item: &Item, next: &Item) -> bool {
    let mut expected = model::Item { id: next.id, ..model::Item::decode(item) };
    expected.onset.trigger.iter_mut().for_each(|trigger| trigger.nth += 1);
    expected.point().is_some() && expected == model::Item::decode(next)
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
            // The case of a flaky test counts no nodes.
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
