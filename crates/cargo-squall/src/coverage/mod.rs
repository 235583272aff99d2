//! The lines and functions of a project that a campaign has run.

mod blocks;

use std::collections::BTreeMap;
use std::fmt::Write;
use std::fs;
use std::path::Path;

use campaign::code_coverage::SourceFile;
use serde::{Deserialize, Serialize};

use crate::error::Error;

pub use self::blocks::Blocks;

/// The field of a report with its coverage.
pub const FIELD: &str = "coverage";

/// The summary lists so many functions, unless it is verbose.
const LISTED_MAX: usize = 20;

/// The source files, by their paths from the root of the workspace.
#[derive(Serialize, Deserialize, Default, PartialEq, Eq, Debug)]
pub struct Coverage(BTreeMap<String, SourceFile>);

impl Coverage {
    /// Reads the coverage in the report of a shard.
    pub fn of_shard(report: &Path) -> Result<Coverage, Error> {
        #[derive(Deserialize)]
        struct Report {
            coverage: Option<Coverage>,
        }
        let text = fs::read(report).map_err(|error| Error::file(report, error))?;
        let Report { coverage } = serde_json::from_slice(&text).map_err(|error| Error::file(report, error))?;
        coverage.ok_or_else(|| Error::expected(report.display(), "the report of a shard with --coverage"))
    }

    pub fn add(&mut self, other: Coverage) {
        other.0.into_iter().for_each(|(path, file)| self.0.entry(path).or_default().add(file));
    }

    /// Returns the tracefile of geninfo(1). Each count is 0 or 1.
    pub fn lcov(&self) -> String {
        self.0.iter().map(|(path, file)| file.lcov(path)).collect()
    }

    /// Returns the totals, and the functions that no seed has entered. `root` is the folder of the workspace.
    pub fn summary(&self, root: &Path, is_verbose: bool) -> String {
        let lines = || self.0.values().flat_map(|file| file.lines.values());
        let mut text = format!("coverage: {} of {} lines\n", lines().filter(|it| **it).count(), lines().count());
        let missed: Vec<String> = self.0.iter().flat_map(|(path, file)| missed(root, path, file)).collect();
        if !missed.is_empty() {
            _ = writeln!(text, "  functions that no seed has entered: {}", missed.len());
        }
        let listed = if is_verbose { missed.len() } else { LISTED_MAX.min(missed.len()) };
        missed[..listed].iter().for_each(|line| _ = writeln!(text, "    {line}"));
        if listed < missed.len() {
            _ = writeln!(text, "    and {} more; --verbose lists all", missed.len() - listed);
        }
        text
    }
}

/// Returns a line for each function of a file that nobody has entered. Closures, derived functions and other tests would bury the rest.
fn missed(root: &Path, path: &str, file: &SourceFile) -> Vec<String> {
    let source = fs::read_to_string(root.join(path)).unwrap_or_default();
    let source: Vec<&str> = source.lines().map(str::trim).collect();
    let is_written = |line: u32| {
        let [before, own] = [2, 1].map(|back| source.get((line as usize).wrapping_sub(back)).unwrap_or(&""));
        let is_test = before.starts_with("#[") && before.ends_with("test]");
        !is_test && !own.starts_with("#[")
    };
    let missed =
        file.functions.iter().filter(|(name, it)| !it.entered && !name.contains("{closure") && is_written(it.line));
    let mut missed: Vec<(u32, &String)> = missed.map(|(name, function)| (function.line, name)).collect();
    missed.sort();
    missed.into_iter().map(|(line, name)| format!("{path}:{line}  {name}")).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn coverage(lines: &[(u32, bool)]) -> Coverage {
        let mut file = SourceFile::default();
        for (line, entered) in lines.iter().copied() {
            file.add_line(line, entered);
            file.add_function(&format!("<Map<K,V>>::f{}", line / 10), line, entered);
        }
        Coverage([("src/lib.rs".to_owned(), file)].into())
    }

    #[test]
    fn a_line_has_run_if_any_shard_has_run_it() {
        let mut merged = coverage(&[(2, false), (3, true), (11, false)]);
        merged.add(coverage(&[(1, false), (2, true), (3, false)]));
        let expected = "TN:\nSF:src/lib.rs\nFN:1,<Map<K;V>>::f0\nFN:11,<Map<K;V>>::f1\nFNDA:1,<Map<K;V>>::f0\nFNDA:0,<Map<K;V>>::f1\n\
                        FNF:2\nFNH:1\nDA:1,0\nDA:2,1\nDA:3,1\nDA:11,0\nLF:4\nLH:2\nend_of_record\n";
        assert_eq!(merged.lcov(), expected);
        let summary =
            "coverage: 2 of 4 lines\n  functions that no seed has entered: 1\n    src/lib.rs:11  <Map<K,V>>::f1\n";
        assert_eq!(merged.summary(Path::new("nowhere"), false), summary);
    }
}
