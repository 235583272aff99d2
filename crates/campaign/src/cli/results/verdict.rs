//! The last lines of a campaign: what has held or broken, what was tested, what is left, and how to repeat it.

use std::time::Duration;

use serde_json::Value;

use super::super::Exit;
use super::{Failure, Results, Scenario, Simulation};
use crate::inert::inert;
use crate::logs::plain;
use crate::pipeline::Warning;
use crate::quantity::{Span, counted, in_words};
use crate::report::extent::{Extent, row};

impl Results {
    /// Returns the last lines of the [summary](Self::summary).
    pub(in crate::cli) fn verdict(&self) -> String {
        let extent = self.extent();
        let mut text = match self.exit() {
            Exit::Clean => self.pass(&extent),
            _ => self.reasons().join("\n"),
        };
        let wall = Span(Duration::from_nanos(self.scenarios.iter().map(|scenario| scenario.wall_ns).sum()));
        text += &row("tested", format_args!("{}, in {wall}", self.tested(&extent)));
        // A test that dies leaves no command.
        let repeat = self.heading.get("repeat").and_then(Value::as_str);
        // After a find, the user needs a fix, and no more seeds.
        if matches!(self.exit(), Exit::Clean | Exit::Missed | Exit::Interrupted) {
            let is_given = |limit: &&str| repeat.is_some_and(|command| command.contains(&format!(" {limit}=")));
            let limits = Vec::from_iter(["--seeds", "--events", "--time"].into_iter().filter(is_given));
            let limits = if limits.is_empty() { "--time".to_owned() } else { in_words(&limits) };
            text += &row("left", format_args!("{}: raise {limits}", extent.left()));
        }
        text.extend(self.remarks().map(|remarks| row("note", remarks)));
        text.extend(repeat.map(|command| row("repeat", command)));
        inert(&plain(&text)) + "\n"
    }

    /// Returns the line of one scenario among several.
    pub(super) fn line_of(&self, scenario: &Scenario) -> String {
        let (name, extent) = (&scenario.name, scenario.extent());
        let is_own = |it: &Simulation<'_>| it.name == name && !it.reasons().is_empty();
        let runs = counted(extent.random_runs, "random run");
        match scenario.untested() {
            _ if self.simulations().iter().any(is_own) => format!("  failed {name}"),
            Some(untested) => format!("  empty  {name}: {untested}"),
            None => plain(&format!("  ok     {name}: {}, in {runs}", extent.held)),
        }
    }

    fn extent(&self) -> Extent {
        let mut sum = self.scenarios.iter().map(Scenario::extent).reduce(Extent::plus).unwrap_or_default();
        if self.scenarios.len() > 1 {
            let unfinished = self.scenarios.iter().filter(|it| !it.extent().untried.is_empty());
            let names = Vec::from_iter(unfinished.map(|it| it.name.as_str()));
            sum.untried = Vec::from_iter((!names.is_empty()).then(|| format!("some faults of {}", in_words(&names))));
            sum.held = format!("all {} properties held", sum.properties);
        }
        sum
    }

    fn tested(&self, extent: &Extent) -> String {
        // A stored case that fails ends the campaign before its first scenario.
        match self.stored_cases.len() as u64 {
            count if self.scenarios.is_empty() && count > 0 => counted(count, "stored case"),
            _ => extent.tested(),
        }
    }

    fn pass(&self, extent: &Extent) -> String {
        let untested = |it: &Scenario| Some(format!("{} {}", it.name, it.untested()?));
        let untested = Vec::from_iter(self.scenarios.iter().filter_map(untested));
        let held = if self.known_failures() > 0 { "there was no new failure" } else { &extent.held };
        match &self.scenarios[..] {
            _ if !untested.is_empty() => format!("PASS, but {}", in_words(&untested)),
            [only] => format!("PASS {}: {held}", only.name),
            all => format!("PASS {} scenarios: {held}", all.len()),
        }
    }

    /// Returns a line for each reason why the campaign has not passed.
    fn reasons(&self) -> Vec<String> {
        let of_scenario = |it: &Simulation<'_>| {
            Vec::from_iter(it.reasons().into_iter().map(|reason| format!("FAIL {}: {reason}", it.name)))
        };
        let mut lines = Vec::from_iter(self.simulations().iter().flat_map(of_scenario));
        lines.extend(lines.is_empty().then(|| match self.exit() {
            Exit::Interrupted => "INTERRUPTED: no run has failed so far".to_owned(),
            exit => format!("FAIL: no run has failed, but an error above gives the exit code {}", exit as u8),
        }));
        lines
    }

    fn known_failures(&self) -> u64 {
        self.scenarios.iter().flat_map(|scenario| &scenario.failures).filter(|it| !it.counts()).count() as u64
    }

    /// Counts what stands above the verdict, so that nobody takes a pass for a clean one.
    fn remarks(&self) -> Option<String> {
        let warnings = self.scenarios.iter().flat_map(Scenario::warnings);
        let counts = [
            (self.known_failures(), "known failure"),
            (self.scenarios.iter().map(|scenario| scenario.incidents.len() as u64).sum(), "incident"),
            (warnings.filter(|[kind, ..]| *kind != Warning::FewSeeds.kind()).count() as u64, "warning"),
        ];
        let parts = Vec::from_iter(
            counts.into_iter().filter(|(count, _)| *count > 0).map(|(count, noun)| counted(count, noun)),
        );
        (!parts.is_empty()).then(|| format!("see {} above", in_words(&parts)))
    }
}

impl Simulation<'_> {
    /// Returns the headline of each failure, and the message of each problem.
    fn reasons(&self) -> Vec<String> {
        let counting = self.failures.iter().filter(|failure| failure.counts());
        let headlines = counting.flat_map(|failure| {
            let others = failure.others().iter().filter_map(Failure::headline);
            [failure.headline().unwrap_or(&failure.signature)].into_iter().chain(others)
        });
        let problems = self.problems.iter().filter(|it| it.counts()).filter_map(|it| it.message.lines().next());
        let mut reasons = Vec::from_iter(headlines.chain(problems).map(str::to_owned));
        reasons.dedup();
        reasons
    }
}

impl Failure {
    /// A further trigger of one failure has none, and neither has the report of an older release.
    fn headline(&self) -> Option<&str> {
        self.rest.get("headline")?.as_str()
    }
}

impl Scenario {
    /// The tests of a project can have an older release than `cargo squall`.
    fn extent(&self) -> Extent {
        let mut extent = self.extent.clone().unwrap_or_default();
        if self.extent.is_none() {
            (extent.held, extent.random_runs) = ("each property held".to_owned(), self.seeds);
        }
        extent
    }
}
