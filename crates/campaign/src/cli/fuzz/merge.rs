//! The command `merge`, and the files that it reads.

use std::collections::BTreeSet;
use std::fmt;
use std::path::{Path, PathBuf};

use serde::Deserialize;

use super::super::args::{Definition, Merge};
use super::super::values::shard;
use super::super::{CommandResult, Context, shell_line};
use crate::cli::Error;
use crate::environment::{Base, file};
use crate::expected::Expected;
use crate::pipeline::Seeds;
use crate::pipeline::shards::Shards;
use crate::report::ShardReport;
use crate::runner::Shard;
use crate::secrets::restored_json;

/// The parts of `fuzz --json` that the merge needs.
#[derive(Deserialize)]
struct File {
    arguments: Vec<String>,
    night: u32,
    shard: String,
    scenarios: Vec<Scenario>,
}

#[derive(Deserialize)]
struct Scenario {
    name: String,
    part: ShardReport,
}

impl Context<'_> {
    pub(in crate::cli) fn merge(&self, arguments: &Merge) -> CommandResult {
        let (definition, base, shards) = self.shards(arguments)?;
        definition.seed_time.into_iter().for_each(crate::environment::limit_runs);
        let selected = self.select_for_campaign(&definition)?;
        // A test has only one of the scenarios. `cargo squall` has asked all tests for their complaints.
        if let (None, Some(complaint)) = (self.program.host, self.left_out(&definition, &shards).pop_first()) {
            return Err(Error::LeftOut(complaint));
        }
        let campaign = self.campaign(&definition, base, &arguments.handling, &selected)?;
        self.run_pipeline(
            &selected,
            campaign,
            Seeds::Merged(&shards),
            &definition,
            &arguments.handling,
            &arguments.files,
        )
    }

    /// Whether the campaign has a scenario of this program. With an unusable file, the merge must run to report it.
    pub(in crate::cli) fn merge_concerns(&self, arguments: &Merge) -> bool {
        self.shards(arguments).map_or(true, |(definition, ..)| self.select(&definition.scenarios).is_ok())
    }

    /// Returns a line for each scenario in the files that this program would not merge.
    pub(in crate::cli) fn merge_complaints(&self, arguments: &Merge) -> BTreeSet<String> {
        self.shards(arguments).map(|(definition, _, shards)| self.left_out(&definition, &shards)).unwrap_or_default()
    }

    fn left_out(&self, definition: &Definition, shards: &Shards) -> BTreeSet<String> {
        let selected = self.select(&definition.scenarios).unwrap_or_default();
        let names = shards.parts.iter().map(|(name, ..)| name);
        let left_out = names.filter(|name| selected.iter().all(|scenario| scenario.name() != *name));
        left_out.map(|name| format!("the merge would leave out scenario `{name}` of the shards")).collect()
    }

    /// Reads the files, which must all belong to the campaign of the first one.
    fn shards(&self, arguments: &Merge) -> Result<(Definition, Base, Shards), Error> {
        let paths: Vec<PathBuf> = arguments.files.iter().map(|path| self.program.path(path)).collect();
        let files: Vec<(Shard, File)> = paths.iter().map(|path| read(path)).collect::<Result<_, _>>()?;
        let campaign = |(shard, file): &(Shard, File)| {
            format!("`{} --night={}` in {} shards", shell_line(&file.arguments), file.night, shard.count())
        };
        let (first, expected) = (paths[0].display(), campaign(&files[0]));
        if let Some((path, received)) = paths.iter().zip(files.iter().map(campaign)).find(|(_, it)| *it != expected) {
            let expected = Expected::new(format!("the campaign of {first}, {expected}"));
            return Err(Error::about(path.display(), expected.received_value(received)));
        }
        let (count, File { arguments, night, .. }) = (files[0].0.count(), &files[0].1);
        let Some(definition @ Definition { base: Some(base), seeds: Some(_), .. }) = Definition::parse(arguments)
        else {
            return Err(Error::about(first, Expected::new("a campaign of this version").received_value(expected)));
        };
        let (base, mut parts) = (base.in_night(*night), Vec::new());
        for (shard, file) in files {
            parts.extend(file.scenarios.into_iter().map(|Scenario { name, part }| (name, shard, part)));
        }
        Ok((definition, base, Shards { count, parts }))
    }
}

fn read(path: &Path) -> Result<(Shard, File), Error> {
    let text = file::read(path, file::REPORT_MAX_MIB).map_err(|error| Error::io(path, error))?;
    let refuse = |error: &dyn fmt::Display| {
        Error::expected(path.display(), format!("the file of `fuzz --shard I/N --json FILE`: {error}"))
    };
    let file: File = serde_json::from_slice(restored_json(&text).as_bytes()).map_err(|error| refuse(&error))?;
    Ok((shard(&file.shard).map_err(|error| refuse(&error))?, file))
}
