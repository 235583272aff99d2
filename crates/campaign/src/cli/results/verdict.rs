//! The last lines of a campaign: what has held or broken, what was tested, what is left, and how to repeat it.

use std::time::Duration;

use serde_json::Value;

use super::super::Exit;
use super::{Failure, Results, Scenario, Simulation};
use crate::quantity::{Span, counted, in_words};
use crate::report::extent::{Extent, despite, row};
use crate::rows::{Row, Rows, Tone};

/// A suite can have hundreds of tests that never pass.
const GAPS_MAX: usize = 10;

/// The first word of a headline. Among those of a campaign that has not passed, the one that decides the exit code comes first.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Word {
    Fail,
    Untested,
    Interrupted,
    Pass,
}

impl Word {
    fn before(self, rest: &str) -> Row {
        let (tone, word) = match self {
            Word::Fail => (Tone::Bad, "FAIL"),
            Word::Untested => (Tone::Bad, "UNTESTED"),
            Word::Interrupted => (Tone::Doubt, "INTERRUPTED"),
            Word::Pass => (Tone::Good, "PASS"),
        };
        Row::new(tone, word, rest)
    }
}

impl Results {
    /// Returns the last lines of the [summary](Self::summary).
    pub(in crate::cli) fn verdict(&self) -> Rows {
        self.verdict_with(self.remarks())
    }

    fn verdict_with(&self, remarks: Option<String>) -> Rows {
        let extent = self.extent();
        let mut lines = if self.exit() == Exit::Clean { vec![self.pass(&extent)] } else { self.reasons() };
        lines[0].1 += &despite(extent.accepted, self.scenarios.iter().map(Scenario::incident_count).sum());
        let mut rows = Vec::from_iter(lines.into_iter().map(|(word, rest)| word.before(&rest)));
        let mut remedies =
            Vec::from_iter(self.problems.iter().filter(|it| it.counts()).filter_map(|it| it.remedy.as_ref()));
        remedies.dedup();
        rows.extend(remedies.into_iter().map(|remedy| row("remedy", remedy)));
        let wall = Span(Duration::from_nanos(self.scenarios.iter().map(|scenario| scenario.wall_ns).sum()));
        rows.push(row("tested", format_args!("{}, in {wall}", self.tested(&extent))));
        // A test that dies leaves no command.
        let repeat = self.heading.get("repeat").and_then(Value::as_str);
        // After a failure or a gap, the user needs a fix, and no more seeds.
        if matches!(self.exit(), Exit::Clean | Exit::Interrupted) {
            let is_given = |limit: &&str| repeat.is_some_and(|command| command.contains(&format!(" {limit}=")));
            let limits = Vec::from_iter(["--seeds", "--events", "--time"].into_iter().filter(is_given));
            let limits = if limits.is_empty() { "--time".to_owned() } else { in_words(&limits) };
            let sweep = if extent.lacks_sweep { ", and add --sweep for targeted faults" } else { "" };
            let remedy = match repeat.is_some_and(|command| command.contains(" --quick")) {
                true => "use --time in place of --quick".to_owned(),
                false => format!("raise {limits}{sweep}"),
            };
            rows.push(row("left", format_args!("{}: {remedy}", extent.left())));
        }
        rows.extend(extent.races_untested.iter().map(|text| row("note", text)));
        rows.extend(remarks.map(|remarks| row("note", remarks)));
        let accept = self.accept.iter().filter(|_| self.exit() != Exit::Clean);
        rows.extend(accept.map(|command| row("accept", format_args!("{command} --reason WHY"))));
        rows.extend(repeat.map(|command| row("repeat", command)));
        Rows(rows)
    }

    /// Returns the verdict of one scenario, for its page. The exit code does not tell of a signal if another scenario has failed.
    pub(in crate::cli) fn verdict_of(&self, name: &str, is_interrupted: bool) -> Rows {
        let simulations = self.simulations();
        let Some(own) = simulations.iter().find(|it| it.name == name && simulations.len() > 1) else {
            return self.verdict_with(None);
        };
        let scenario = self.scenarios.iter().find(|it| it.name == name);
        let (mut lines, extent) = (own.reasons(), scenario.map(|it| it.extent.clone()).unwrap_or_default());
        lines.sort_by_key(|(word, _)| *word);
        lines.extend(lines.is_empty().then(|| match () {
            () if is_interrupted => (Word::Interrupted, "no run has failed so far".to_owned()),
            () if own.failures.is_empty() && own.accepted == 0 => (Word::Pass, extent.held.clone()),
            () => (Word::Pass, "there was no new failure".to_owned()),
        }));
        lines[0].1 += &despite(extent.accepted, scenario.map_or(0, Scenario::incident_count));
        let headlines = lines.into_iter().map(|(word, rest)| word.before(&format!(" {name}: {rest}")));
        Rows(headlines.chain([row("tested", extent.tested())]).collect())
    }

    /// Returns the line of one scenario among several.
    pub(super) fn line_of(&self, scenario: &Scenario) -> Row {
        let (name, extent) = (&scenario.name, &scenario.extent);
        let own = self.simulations().into_iter().find(|it| it.name == name);
        match own.and_then(|it| it.reasons().into_iter().map(|(word, _)| word).min()) {
            Some(Word::Untested) => Row::labelled(Some(Tone::Bad), "untested", 6, name),
            Some(_) => Row::labelled(Some(Tone::Bad), "failed", 6, name),
            None => {
                let text = format!("{name}: {}, in {}", extent.held, counted(extent.random_runs, "random run"));
                Row::labelled(Some(Tone::Good), "ok", 6, text)
            }
        }
    }

    fn extent(&self) -> Extent {
        let mut sum = self.scenarios.iter().map(|it| it.extent.clone()).reduce(Extent::plus).unwrap_or_default();
        if self.scenarios.len() > 1 {
            let unfinished = self.scenarios.iter().filter(|it| !it.extent.untried.is_empty());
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

    fn pass(&self, extent: &Extent) -> (Word, String) {
        let held = if self.known_failures() + extent.accepted > 0 { "there was no new failure" } else { &extent.held };
        match &self.scenarios[..] {
            [only] => (Word::Pass, format!(" {}: {held}", only.name)),
            all => (Word::Pass, format!(" {} scenarios: {held}", all.len())),
        }
    }

    /// Returns a line for each reason why the campaign has not passed.
    fn reasons(&self) -> Vec<(Word, String)> {
        let line = |name: &str, (word, reason)| (word, format!(" {name}: {reason}"));
        let simulations = self.simulations();
        let mut all =
            Vec::from_iter(simulations.iter().flat_map(|it| it.reasons().into_iter().map(|own| line(it.name, own))));
        all.sort_by_key(|(word, _)| *word);
        let shown = all.iter().filter(|(word, _)| *word == Word::Fail).count() + GAPS_MAX;
        let more =
            (all.len() > shown).then(|| (Word::Untested, format!(": {} more, which --json lists", all.len() - shown)));
        let mut lines = Vec::from_iter(all.into_iter().take(shown).chain(more));
        lines.extend(lines.is_empty().then(|| match self.exit() {
            Exit::Interrupted => (Word::Interrupted, ": no run has failed so far".to_owned()),
            exit => (Word::Fail, format!(": no run has failed, but an error above gives the exit code {}", exit as u8)),
        }));
        lines
    }

    fn known_failures(&self) -> u64 {
        self.scenarios.iter().flat_map(|scenario| &scenario.failures).filter(|it| !it.counts()).count() as u64
    }

    /// Counts what else stands above the verdict.
    fn remarks(&self) -> Option<String> {
        let warnings = self.scenarios.iter().flat_map(|scenario| self.warnings(scenario));
        let counts = [(self.known_failures(), "known failure"), (warnings.count() as u64, "warning")];
        let parts = Vec::from_iter(
            counts.into_iter().filter(|(count, _)| *count > 0).map(|(count, noun)| counted(count, noun)),
        );
        (!parts.is_empty()).then(|| format!("see {} above", in_words(&parts)))
    }
}

impl Simulation<'_> {
    /// Returns the headline of each failure, and the message of each problem.
    fn reasons(&self) -> Vec<(Word, String)> {
        let counting = self.failures.iter().filter(|failure| failure.counts());
        let headlines = counting.flat_map(|failure| {
            let others = failure.others().iter().filter_map(Failure::headline);
            [failure.headline().unwrap_or(&failure.signature)].into_iter().chain(others)
        });
        let problems = self.problems.iter().filter(|it| it.counts() && it.exit != Exit::Interrupted as u8);
        let problems = problems.map(|it| {
            let text = it.cause.as_ref().unwrap_or(&it.message).lines().next().unwrap_or_default();
            (if it.is_gap() { Word::Untested } else { Word::Fail }, text.to_owned())
        });
        let mut reasons = Vec::from_iter(headlines.map(|headline| (Word::Fail, headline.to_owned())).chain(problems));
        reasons.dedup();
        reasons
    }
}

impl Failure {
    /// A further trigger of one failure has none.
    fn headline(&self) -> Option<&str> {
        self.rest.get("headline")?.as_str()
    }
}
