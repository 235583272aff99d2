//! The command `merge`.

use std::collections::BTreeSet;

use super::super::args::Merge;
use super::super::{CommandResult, Context, Exit};
use super::Fuzzing;
use super::shards::{Remark, Shards};
use crate::report::Report;

impl Context<'_> {
    pub(in crate::cli) fn merge(&self, arguments: &Merge) -> CommandResult {
        let shards = self.shards(arguments)?;
        let selected = self.select_for_campaign(&shards.definition)?;
        // A test has only one of the scenarios.
        if self.program.host.is_none() {
            shards.scenarios().try_for_each(|name| self.scenario(name).map(drop))?;
        }
        let mut fuzzing = Fuzzing::new(self, &shards.definition, shards.base, None, &arguments.handling, &selected)?;
        selected.iter().for_each(|scenario| fuzzing.run_corpus(scenario));
        // A missing shard is missing in each scenario.
        let mut printed = BTreeSet::new();
        for scenario in &selected {
            let (parts, remarks) = shards.parts(scenario.name());
            let report = fuzzing.campaign_of(scenario).merge(scenario, &self.watchdog, &parts);
            for (exit, message) in remarks.into_iter().chain(divergence(&report)) {
                if printed.insert(message.clone()) {
                    eprintln!("sim: {message}");
                }
                if exit != Exit::Clean {
                    fuzzing.add_problem(scenario.name(), exit, message);
                }
            }
            fuzzing.add_report(report);
        }
        fuzzing.handle_failures(&selected);
        Ok(fuzzing.conclude(&selected))
    }

    /// Whether the campaign has a scenario of this program. With an unusable file, the merge must run to report it.
    pub(in crate::cli) fn merge_concerns(&self, arguments: &Merge) -> bool {
        self.shards(arguments).map_or(true, |shards| self.select(&shards.definition.scenarios).is_ok())
    }

    fn shards(&self, arguments: &Merge) -> Result<Shards, String> {
        Shards::read(&arguments.files.iter().map(|path| self.program.path(path)).collect::<Vec<_>>())
    }
}

fn divergence(Report { scenario, divergences, .. }: &Report) -> Option<Remark> {
    let (first, others) = divergences.split_first()?;
    let others = if others.is_empty() { String::new() } else { format!(", like {} more", others.len()) };
    Some((
        Exit::Divergence,
        format!(
            "{scenario}: {first}{others}: merge with the program of the shards, or look for a breach of determinism with `twin`"
        ),
    ))
}
