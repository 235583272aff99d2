//! The option `--coverage` for executables. `cargo squall` takes the option for itself, and measures an instrumented build.

use std::path::{Path, PathBuf};

use super::Error;
use crate::code_coverage::{CodeCoverage, Measure};
use crate::environment::{file, outputs};
use crate::scenario::Scenario;

pub(super) const OPTION: &str = "--coverage";

/// Returns the way to measure these scenarios.
pub(super) fn measure(selected: &[&Scenario]) -> Result<Measure, Error> {
    let what = "the executables of a scenario file; for Rust tests, use `cargo squall fuzz --coverage FILE`";
    let measure = selected.iter().find_map(|scenario| scenario.measure);
    measure.ok_or_else(|| Error::expected(OPTION, what))
}

/// Starts to measure. The returned function adds the runs of this process to those in the reports of the shards.
pub(super) fn start(
    selected: &[&Scenario],
    shards: &[PathBuf],
) -> Result<impl FnOnce() -> CodeCoverage + use<>, Error> {
    let (read, mut all) = (measure(selected)?(), CodeCoverage::default());
    for path in shards {
        all.add(of_shard(path)?);
    }
    Ok(move || {
        let mut coverage = read();
        coverage.add(all);
        coverage
    })
}

/// Prints the summary, and writes LCOV. An empty file replaces that of an earlier campaign.
pub(super) fn report(coverage: &CodeCoverage, path: &Path, is_verbose: bool) -> Result<(), Error> {
    let (lines, shown) = (|| coverage.sources.values().flat_map(|file| file.lines.values()), path.display());
    match lines().count() {
        0 if coverage.executables.is_empty() => print_line!("\ncoverage: no node has run, so {shown} is empty"),
        0 => print_line!(
            "\ncoverage: no executable has line tables, so {shown} is empty; build with -g, or install debug symbols"
        ),
        count => {
            print_line!("\ncoverage: {} of {count} lines, in {shown}", lines().filter(|has_run| **has_run).count())
        }
    }
    coverage.summary(is_verbose).iter().for_each(|line| print_line!("{line}"));
    let lcov: String = coverage.sources.iter().map(|(path, file)| file.lcov(path)).collect();
    outputs::write(path, &lcov).map_err(|error| Error::io(path, error).of(OPTION))
}

fn of_shard(path: &Path) -> Result<CodeCoverage, Error> {
    let text = file::read(path, file::REPORT_MAX_MIB).map_err(|error| Error::io(path, error))?;
    serde_json::from_slice(text.as_bytes())
        .map_err(|error| Error::expected(path.display(), format!("the report of a shard with {OPTION}: {error}")))
}
