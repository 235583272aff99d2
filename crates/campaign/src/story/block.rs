//! The block with the main facts of a failure. It ends the output and is stored beside the case.

use std::fmt;
use std::time::Duration;

use sim::internal::sweep::is_swept;
use sim::{Item, Shrunk, Story, Time};

use super::Strikes;
use crate::environment::with_subcommand;
use crate::quantity::Span;
use crate::run::{Failure, StoredCase};
use crate::sorting::sort_by_key;

/// The number of faults shown for a case that is not minimal. Most of its faults have nothing to do with the failure.
const ITEMS_SHOWN: usize = 10;

/// Begins a replay that is a call in a test. No file has its case, so no command can show or shrink it.
pub(crate) const TRY_CHECK: &str = "try_check";

/// Returns the number of faults that the report of a failure lists at most.
pub(super) fn items_shown(failure: &Failure) -> usize {
    if failure.stored.shrunk.as_ref().is_some_and(|shrunk| shrunk.minimal) { usize::MAX } else { ITEMS_SHOWN }
}

/// Formats the lines below the verdict of a failure.
pub(crate) struct Block<'a> {
    /// The failure.
    pub(crate) failure: &'a Failure,
    /// The last lines of the process that has failed.
    pub(crate) output: &'a [String],
    /// The states of the nodes.
    pub(crate) states: Vec<String>,
    /// The lines about absent calls and reached limits.
    pub(crate) obstacles: Vec<String>,
    /// Further possible causes, each with its title.
    pub(crate) clues: Vec<(&'static str, String)>,
    /// The origin, such as "seed 17 of base 0x…".
    pub(crate) found: Option<String>,
    /// Whether it happens on ext4.
    pub(crate) model: Option<String>,
    /// The settings that have had an effect, each with its title.
    pub(crate) settings: Vec<(&'static str, String)>,
    /// The threads that have starved. These faults are no items of the plan.
    pub(crate) starvations: &'a [String],
    /// The policy for threads, with its switches.
    pub(crate) schedule: Option<String>,
    /// The versions of the nodes.
    pub(crate) versions: Option<String>,
    /// The nodes that have names, such as `n2 db2`.
    pub(crate) nodes: Vec<String>,
    /// Whether a crash has left files to export.
    pub(crate) has_files: bool,
    /// The strikes of the plan items.
    pub(crate) strikes: &'a Strikes<'a>,
    pub(crate) story: Option<&'a Story>,
    /// The command that replays the failure.
    pub(crate) replay: &'a str,
}

impl fmt::Display for Block<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Failure { struck, shrink_time, stored, .. } = self.failure;
        let StoredCase { case, shrunk, .. } = &**stored;
        if !self.output.is_empty() {
            writeln!(f, "  output: {}", self.output.join("\n").replace('\n', "\n          "))?;
        }
        if !self.states.is_empty() {
            writeln!(f, "  states: {}", self.states.join("\n          "))?;
        }
        self.obstacles.iter().try_for_each(|line| writeln!(f, "  {line}"))?;
        self.clues.iter().try_for_each(|(title, text)| writeln!(f, "  {title:7} {text}"))?;
        if let Some(found) = &self.found {
            writeln!(f, "  found:  {found}")?;
        }
        if let Some(shrunk) = shrunk {
            writeln!(f, "  shrunk: {}", ShrinkSummary { shrunk, time: *shrink_time })?;
        }
        self.settings.iter().try_for_each(|(title, text)| writeln!(f, "  {title}: {text}"))?;
        if let Some(schedule) = &self.schedule {
            writeln!(f, "  threads: {schedule}")?;
        }
        if !self.nodes.is_empty() {
            writeln!(f, "  nodes:  {}", self.nodes.join(" · "))?;
        }
        if let Some(versions) = &self.versions {
            writeln!(f, "  versions: {versions}")?;
        }
        let is_minimal = shrunk.as_ref().is_some_and(|shrunk| shrunk.minimal);
        let shown = items_shown(self.failure);
        if self.strikes.origin > Time::ZERO && !(struck.is_empty() && self.starvations.is_empty()) {
            writeln!(f, "  warm-up: until {}; the times of the plan count from there", self.strikes.origin)?;
        }
        let scripted = &self.strikes.scripted;
        if !scripted.is_empty() {
            let (earlier, last) = scripted.split_at(scripted.len().saturating_sub(ITEMS_SHOWN));
            let earlier =
                if earlier.is_empty() { String::new() } else { format!("{} earlier faults · ", earlier.len()) };
            writeln!(f, "  script: {earlier}{}", last.join(" · "))?;
        }
        if !self.starvations.is_empty() {
            writeln!(f, "  starved: {}", self.starvations.join(" · "))?;
        }
        if scripted.is_empty() || !case.plan.items.is_empty() {
            writeln!(f, "  plan:   {}", self.plan(struck, case.plan.items.len(), shown))?;
        }
        if let Some(model) = &self.model {
            writeln!(f, "  crash:  {model}")?;
        }
        if self.replay.starts_with(TRY_CHECK) {
            return write!(f, "  replay: {}", self.replay);
        }
        if shrunk.is_some() && !is_minimal {
            writeln!(f, "  shrink: {}", shrink_command(self.replay))?;
        }
        writeln!(f, "  view:   {}", view_command(self.replay))?;
        let option = if self.replay.starts_with("SIM_") { "SIM_TRACE=1" } else { "--trace text" };
        writeln!(f, "  trace:  replay with {option} to print each event")?;
        if self.has_files {
            let option = if self.replay.starts_with("SIM_") { "SIM_EXPORT_DISK=DIR" } else { "--export-disk DIR" };
            writeln!(f, "  files:  replay with {option} to get them as the crash left them")?;
        }
        write!(f, "  replay: {}", self.replay)
    }
}

impl Block<'_> {
    /// Lists the `shown` most relevant items that struck, in order of time, and counts the others out of `all` items.
    fn plan(&self, struck: &[Item], all: usize, shown: usize) -> String {
        let mut relevant: Vec<(usize, &Item)> = struck.iter().enumerate().rev().collect();
        sort_by_key(&mut relevant, |(_, item)| (!is_swept(item), !self.is_in_story(item)));
        relevant.truncate(shown);
        sort_by_key(&mut relevant, |(order, _)| *order);
        let mut parts: Vec<String> = relevant.iter().map(|(_, item)| self.strikes.describe(item)).collect();
        let rest = [(struck.len() - relevant.len(), "more injected"), (all - struck.len(), "not injected")];
        parts.extend(rest.iter().filter(|(count, _)| *count > 0).map(|(count, what)| format!("{count} {what}")));
        match parts[..] {
            [] if self.starvations.is_empty() => "no faults".to_owned(),
            [] => "empty".to_owned(),
            _ => parts.join(" · "),
        }
    }

    /// Whether the story shows the event in which an item struck.
    fn is_in_story(&self, item: &Item) -> bool {
        let event = self.strikes.event(item);
        self.story.into_iter().flat_map(|story| &story.lines).any(|line| Some(line.event) == event)
    }
}

/// Returns the command that shows the run of a replay command in a browser.
fn view_command(replay: &str) -> String {
    match replay.strip_prefix("SIM_") {
        Some(_) => format!("SIM_VIEW=target/sim/run.html {replay}"),
        None => with_subcommand(replay, "view"),
    }
}

/// Returns the command that continues to shrink the case of a replay command. Both name the case in the same way.
fn shrink_command(replay: &str) -> String {
    match replay.strip_prefix("SIM_CASE=") {
        Some(_) => format!("SIM_SHRINK=300 {replay}"),
        None => format!("{} --time 5m", with_subcommand(replay, "shrink")),
    }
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
            (from.faults, to.faults, "faults"),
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
