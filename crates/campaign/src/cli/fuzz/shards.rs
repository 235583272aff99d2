//! The files of the shards of one campaign.

use std::cmp::Reverse;
use std::fs;
use std::path::{Path, PathBuf};

use serde::Deserialize;

use super::super::args::{Definition, shard};
use super::super::{Exit, shell_line};
use crate::environment::Base;
use crate::report::ShardReport;
use crate::runner::Shard;

/// The files of one campaign.
pub(super) struct Shards {
    pub(super) definition: Definition,
    pub(super) base: Base,
    seeds: u64,
    /// The number of shards that the campaign has.
    count: u64,
    files: Vec<(Shard, File)>,
}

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

/// A fault in the set of shards, with its effect on the exit code.
pub(super) type Remark = (Exit, String);

impl Shards {
    /// Reads at least one file.
    ///
    /// # Errors
    /// Returns one line if a file is not that of a shard, or belongs to another campaign than the first one.
    pub(super) fn read(paths: &[PathBuf]) -> Result<Shards, String> {
        let files: Vec<(Shard, File)> = paths.iter().map(|path| read(path)).collect::<Result<_, _>>()?;
        let campaign = |(shard, file): &(Shard, File)| {
            format!("`{} --night={}` in {} shards", shell_line(&file.arguments), file.night, shard.count())
        };
        let (first, expected) = (paths[0].display(), campaign(&files[0]));
        if let Some((path, received)) = paths.iter().zip(files.iter().map(campaign)).find(|(_, it)| *it != expected) {
            return Err(format!(
                "{}: expected the campaign of {first}, {expected}; received {received}",
                path.display()
            ));
        }
        let (count, File { arguments, night, .. }) = (files[0].0.count(), &files[0].1);
        let Some(definition @ Definition { base: Some(base), seeds: Some(seeds), .. }) = Definition::parse(arguments)
        else {
            return Err(format!("{first}: expected a campaign of this version; received {expected}"));
        };
        Ok(Shards { definition, base: base.in_night(*night), seeds: seeds.get(), count, files })
    }

    /// Returns the names of the scenarios in all files.
    pub(super) fn scenarios(&self) -> impl Iterator<Item = &str> {
        self.files.iter().flat_map(|(_, file)| &file.scenarios).map(|scenario| scenario.name.as_str())
    }

    /// Returns one part for each shard with results for this scenario, and remarks about the others.
    pub(super) fn parts(&self, scenario: &str) -> (Vec<&ShardReport>, Vec<Remark>) {
        let mut all: Vec<(Shard, &ShardReport)> = Vec::new();
        for (shard, file) in &self.files {
            all.extend(file.scenarios.iter().filter(|it| it.name == scenario).map(|it| (*shard, &it.part)));
        }
        // An interrupted shard may have run again, so the copy with most seeds counts.
        all.sort_by_key(|(shard, part)| (*shard, Reverse(part.seeds), part.digest));
        let (mut parts, mut remarks, mut numbers) = (Vec::new(), Vec::new(), Vec::new());
        for copies in all.chunk_by(|(one, _), (other, _)| one == other) {
            let (shard, part) = copies[0];
            let share = shard.share(self.seeds);
            if part.seeds < share {
                remarks.push((Exit::Incomplete, format!("shard {shard} has only {} of its {share} seeds", part.seeds)));
            }
            if copies.iter().any(|(_, copy)| copy.seeds == part.seeds && copy.digest != part.digest) {
                remarks.push((
                    Exit::Divergence,
                    format!("shard {shard} came {} times, with different digests", copies.len()),
                ));
            } else if copies.len() > 1 {
                remarks.push((Exit::Clean, format!("shard {shard} came {} times, and counts once", copies.len())));
            }
            parts.push(part);
            numbers.push(shard.number());
        }
        remarks.extend(missing(&numbers, self.count).map(|line| (Exit::Incomplete, line)));
        (parts, remarks)
    }
}

fn read(path: &Path) -> Result<(Shard, File), String> {
    let text = fs::read(path).map_err(|error| format!("{}: {error}", path.display()))?;
    let refuse =
        |problem: String| format!("{}: expected the file of `fuzz --shard I/N --json FILE`: {problem}", path.display());
    let file: File = serde_json::from_slice(&text).map_err(|error| refuse(error.to_string()))?;
    Ok((shard(&file.shard).map_err(refuse)?, file))
}

/// Names the shards that are not among these sorted numbers.
fn missing(present: &[u64], count: u64) -> Option<String> {
    let (starts, ends) =
        ([0].into_iter().chain(present.iter().copied()), present.iter().map(|number| number - 1).chain([count]));
    let gaps = starts.zip(ends).filter(|(before, last)| before < last);
    let names =
        gaps.map(|(before, last)| if before + 1 == last { last.to_string() } else { format!("{}-{last}", before + 1) });
    let names = names.collect::<Vec<_>>().join(", ");
    match count - present.len() as u64 {
        0 => None,
        1 => Some(format!("shard {names}/{count} is missing")),
        _ => Some(format!("shards {names} of {count} are missing")),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn missing_shards_are_named_in_ranges() {
        assert_eq!(missing(&[1, 2], 2), None);
        assert_eq!(missing(&[2], 2).as_deref(), Some("shard 1/2 is missing"));
        assert_eq!(missing(&[1, 3, 7], 64).as_deref(), Some("shards 2, 4-6, 8-64 of 64 are missing"));
    }
}
