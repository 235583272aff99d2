//! The command line.

use std::ffi::OsString;
use std::num::{NonZeroU64, NonZeroUsize};
use std::path::PathBuf;

use clap::Parser;

/// The default number of events for each base. `docs/results/mutants.md` has the results with this number.
pub(super) const EVENTS: u64 = 20_000_000;

/// Plant known bugs in a copy of the sources, and measure how fast campaigns find each one.
#[derive(Parser, Debug)]
pub(crate) struct Arguments {
    /// Mutants as ID or SUITE/ID, with `*` as wildcard; `control` runs the sources without a mutant [default: all]
    #[arg(value_name = "NAME")]
    pub(super) names: Vec<String>,
    /// Number of events for each of the five bases, or for each change of a sample
    #[arg(long, value_name = "N", default_value_t = EVENTS.try_into().expect("it is more than 0"))]
    pub(super) events: NonZeroU64,
    /// Leave out the third of the mutants that tests changes to workloads and checkers
    #[arg(long)]
    pub(super) tuning: bool,
    /// Measure again, even if there are results for the same sources
    #[arg(long)]
    pub(super) fresh: bool,
    /// Number of threads [default: one for each core]
    #[arg(short, long, value_name = "J")]
    pub(super) jobs: Option<NonZeroUsize>,
    /// Write the results to this file as JSON
    #[arg(long, value_name = "FILE")]
    pub(super) json: Option<PathBuf>,
    /// Run random changes to the cores instead, from this output of `cargo mutants --list --json`
    #[arg(long, value_name = "FILE", conflicts_with_all = ["names", "tuning", "json"])]
    pub(super) sample: Option<PathBuf>,
    /// Number of changes in the sample
    #[arg(long, value_name = "N", default_value_t = 100, requires = "sample")]
    pub(super) changes: usize,
    /// Number of changes to leave out before the sample, such as those of earlier samples
    #[arg(long, value_name = "N", default_value_t = 0, requires = "sample")]
    pub(super) skip: usize,
    /// Run only this command with the mutant ID: `mutants --run P01 -- fuzz raft --seeds 100`
    #[arg(long, value_name = "ID", requires = "command", conflicts_with_all = ["names", "events", "tuning", "fresh", "jobs", "json", "sample"])]
    pub(super) run: Option<String>,
    /// The command for --run
    #[arg(last = true, value_name = "COMMAND", requires = "run")]
    pub(super) command: Vec<OsString>,
}

#[cfg(test)]
mod tests {
    use clap::CommandFactory;

    use super::*;

    #[test]
    fn command_line_is_consistent() {
        Arguments::command().debug_assert();
    }

    #[test]
    fn default_is_all_mutants_with_20_million_events_for_each_base() {
        let read = Arguments::try_parse_from(["mutants"]).expect("all arguments are optional");
        assert_eq!((read.names.len(), read.events.get(), read.jobs, read.json), (0, 20_000_000, None, None));
    }

    #[test]
    fn command_belongs_to_one_mutant() {
        let read = |line: &str| Arguments::try_parse_from(line.split(' '));
        assert_eq!(
            read("mutants --run P01 -- fuzz --seeds 9").expect("it is complete").command,
            ["fuzz", "--seeds", "9"]
        );
        for wrong in ["mutants --run P01", "mutants -- fuzz", "mutants --run P01 P02 -- fuzz"] {
            assert!(read(wrong).is_err(), "{wrong}");
        }
    }
}
