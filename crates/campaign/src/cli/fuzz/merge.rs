//! The command `merge`, and the files that it reads.

use std::fs;
use std::path::{Path, PathBuf};

use serde::Deserialize;

use super::super::args::{Definition, Merge, shard};
use super::super::{CommandResult, Context, shell_line};
use crate::environment::Base;
use crate::pipeline::shards::Shards;
use crate::pipeline::{Error, Seeds};
use crate::report::ShardReport;
use crate::runner::Shard;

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
        let selected = self.select_for_campaign(&definition)?;
        // A test has only one of the scenarios.
        if self.program.host.is_none() {
            shards.parts.iter().try_for_each(|(name, ..)| self.scenario(name).map(drop))?;
        }
        let campaign = self.campaign(&definition, base, &arguments.handling, &selected)?;
        self.run_pipeline(&selected, campaign, Seeds::Merged(&shards), &definition, &arguments.handling)
    }

    /// Whether the campaign has a scenario of this program. With an unusable file, the merge must run to report it.
    pub(in crate::cli) fn merge_concerns(&self, arguments: &Merge) -> bool {
        self.shards(arguments).map_or(true, |(definition, ..)| self.select(&definition.scenarios).is_ok())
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
            let problem = format!("expected the campaign of {first}, {expected}; received {received}");
            return Err(Error::Content { path: path.clone(), problem });
        }
        let (count, File { arguments, night, .. }) = (files[0].0.count(), &files[0].1);
        let Some(definition @ Definition { base: Some(base), seeds: Some(_), .. }) = Definition::parse(arguments)
        else {
            let problem = format!("expected a campaign of this version; received {expected}");
            return Err(Error::Content { path: paths[0].clone(), problem });
        };
        let (base, mut parts) = (base.in_night(*night), Vec::new());
        for (shard, file) in files {
            parts.extend(file.scenarios.into_iter().map(|Scenario { name, part }| (name, shard, part)));
        }
        Ok((definition, base, Shards { count, parts }))
    }
}

fn read(path: &Path) -> Result<(Shard, File), Error> {
    let text = fs::read(path).map_err(|error| Error::io(path, error))?;
    let refuse = |problem: String| {
        let problem = format!("expected the file of `fuzz --shard I/N --json FILE`: {problem}");
        Error::Content { path: path.to_owned(), problem }
    };
    let file: File = serde_json::from_slice(&text).map_err(|error| refuse(error.to_string()))?;
    Ok((shard(&file.shard).map_err(refuse)?, file))
}
