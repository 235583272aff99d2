//! The arguments of the command line.

use std::num::{NonZeroU32, NonZeroU64, NonZeroUsize};
use std::path::PathBuf;
use std::time::Duration;

use clap::{Args, FromArgMatches, Parser, Subcommand, ValueEnum};
use sim::{FaultKind, Seed, Time};

use super::change::{Changes, fault_kind};
use crate::environment::settings::count;
use crate::environment::{Base, parse_seed};
use crate::runner::Shard;
use crate::scenario::HealthCheck;

/// Deterministic simulation testing: run many seeds and replay failures
#[derive(Parser, Debug)]
#[command(disable_help_subcommand = true, max_term_width = 100)]
pub(super) struct CommandLine {
    #[command(subcommand)]
    pub(super) command: Command,
}

#[derive(Subcommand, Debug)]
pub(super) enum Command {
    /// Run the stored cases, then fresh seeds, of all or selected scenarios
    Fuzz(Fuzz),
    /// Combine the files of `fuzz --shard` into the report of the whole campaign
    Merge(Merge),
    /// Write jobs that run a campaign in shards, on Slurm, Kubernetes or GitHub Actions
    Campaign(Jobs),
    /// Run one stored case or seed
    Replay(Replay),
    /// Write a page that shows one run, and open it
    View(View),
    /// Find the moment at which a failure became likely
    Why(Why),
    /// Search for a smaller case with the same failure
    Shrink(Shrink),
    /// Print the case of a seed without running it
    Explain(Explain),
    /// Run each seed in two processes and print the first difference
    Twin(Twin),
    /// Print the scenarios with their properties, goals, knobs and fault classes
    List(List),
    /// Maintain the stored cases
    #[command(subcommand)]
    Corpus(Corpus),
    /// One of the two processes of `twin`
    #[command(hide = true)]
    TwinSide(TwinSeeds),
}

#[derive(Args, Debug)]
pub(super) struct Fuzz {
    #[command(flatten)]
    pub(super) definition: Definition,
    /// Run range K of the seeds of the base; two ranges share no seed
    #[arg(long, value_name = "K")]
    pub(super) night: Option<u32>,
    /// Number of events for each scenario; the last seed may exceed it [default: no limit]
    #[arg(long, value_name = "N", value_parser = count::<NonZeroU64>)]
    pub(super) events: Option<NonZeroU64>,
    /// Time for all scenarios together [default: 30s, or no limit with --seeds or --events]
    #[arg(long, value_name = "DURATION", value_parser = duration)]
    pub(super) time: Option<Duration>,
    /// Run only part I of N of the seeds, counted from 1, and no stored case; `merge` combines the files of --json
    #[arg(long, value_name = "I/N", value_parser = shard, conflicts_with_all = ["time", "events", "guided", "previous"])]
    pub(super) shard: Option<Shard>,
    /// Go on from runs that reached new combinations of states and events
    #[arg(long, conflicts_with = "previous")]
    pub(super) guided: bool,
    /// Continue after a failure; --shard and --previous always do
    #[arg(long)]
    pub(super) keep_going: bool,
    #[command(flatten)]
    pub(super) handling: Handling,
}

#[derive(Args, Debug)]
pub(super) struct Merge {
    /// Files of `fuzz --shard I/N --json FILE`, in any order
    #[arg(value_name = "FILE", required = true)]
    pub(super) files: Vec<PathBuf>,
    #[command(flatten)]
    pub(super) handling: Handling,
}

#[derive(Args, Debug)]
pub(super) struct Jobs {
    pub(super) engine: Engine,
    #[command(flatten)]
    pub(super) definition: Definition,
    /// Number of shards
    #[arg(long, value_name = "N", value_parser = count::<NonZeroU64>, requires = "seeds")]
    pub(super) shards: NonZeroU64,
    /// Folder for the program, the scripts and the results
    #[arg(long, value_name = "DIR", default_value = BUNDLE)]
    pub(super) dir: PathBuf,
    /// For Kubernetes: name of the container image, in a registry that the cluster can read
    #[arg(long, value_name = "NAME", required_if_eq("engine", "kubernetes"))]
    pub(super) image: Option<String>,
    /// For a scenario file: measure the code coverage of each night, and write it as LCOV to report.info
    #[arg(long)]
    pub(super) coverage: bool,
}

/// The default folder of the command `campaign`.
pub const BUNDLE: &str = "sim-campaign";

#[derive(Clone, Copy, PartialEq, Eq, Debug, ValueEnum)]
pub(super) enum Engine {
    /// A job array, and a merge that depends on it
    Slurm,
    /// An indexed Job, and a Job for the merge
    Kubernetes,
    /// A workflow with a matrix
    Github,
    /// Only the program with the scripts `shard` and `merge`, for any engine
    Scripts,
}

// The options that all shards of a campaign and their merge share. Clap would show a doc comment as the help of the command.
#[derive(Args, Clone, Debug)]
pub(super) struct Definition {
    /// Names of scenarios; `*` matches any text. Scenarios with an expected failure need their exact name
    #[arg(value_name = "GLOB")]
    pub(super) scenarios: Vec<String>,
    /// Number of seeds for each scenario [default: no limit]
    #[arg(long, value_name = "N", value_parser = count::<NonZeroU64>)]
    pub(super) seeds: Option<NonZeroU64>,
    /// Source of the seeds: 0x…, decimal, or a commit hash [default: random, or 0 for a night]
    #[arg(long, value_name = "S", value_parser = Base::parse)]
    pub(super) base: Option<Base>,
    /// Store failing cases without shrinking them
    #[arg(long)]
    pub(super) no_shrink: bool,
    /// Exclude these fault kinds
    #[arg(long, value_name = "KIND", value_parser = fault_kind, num_args = 1.., value_delimiter = ',')]
    pub(super) without: Vec<FaultKind>,
    /// Exit with 4 after a missed goal, an outdated exemption, or a failed health check
    #[arg(long)]
    pub(super) deny_miss: bool,
    /// Accept the findings of these health checks
    #[arg(long, value_name = "NAME", value_parser = health_check, num_args = 1.., value_delimiter = ',')]
    pub(super) allow: Vec<HealthCheck>,
    /// Ignore the survival budget, and check only safety
    #[arg(long)]
    pub(super) unbounded: bool,
    #[command(flatten)]
    pub(super) ignored: Ignored,
}

impl Definition {
    /// Reads the result of [`words`](Self::words).
    pub(super) fn parse(words: &[String]) -> Option<Definition> {
        let command = Definition::augment_args(clap::Command::new("fuzz").no_binary_name(true));
        Definition::from_arg_matches(&command.try_get_matches_from(words).ok()?).ok()
    }

    /// Returns the options as words of a command line.
    pub(super) fn words(&self) -> Vec<String> {
        let mut words = self.scenarios.clone();
        words.extend(self.seeds.map(|seeds| format!("--seeds={seeds}")));
        words.extend(self.base.map(|base| format!("--base={}", base.number())));
        words.extend(self.no_shrink.then(|| "--no-shrink".into()));
        words.extend(self.deny_miss.then(|| "--deny-miss".into()));
        words.extend(self.allow.iter().map(|check| format!("--allow={check}")));
        words.extend(self.run_words());
        words
    }

    /// Returns the words for the options that change the run of a seed.
    pub(super) fn run_words(&self) -> Vec<String> {
        let without = self.without.iter().map(|kind| format!("--without={kind}"));
        let ignored = self.ignored.properties.iter().map(|name| format!("--ignore-property={name}"));
        let mut words: Vec<String> =
            without.chain(ignored).chain(self.unbounded.then(|| "--unbounded".into())).collect();
        words.sort();
        words
    }
}

// The options of `fuzz` and `merge` for the handling of the results.
#[derive(Args, Debug)]
pub(super) struct Handling {
    /// Print the tables of faults, facts, recovery times and goals for each scenario
    #[arg(long)]
    pub(super) verbose: bool,
    /// Number of threads [default: one for each core]
    #[arg(long, value_name = "J", value_parser = count::<NonZeroUsize>)]
    pub(super) jobs: Option<NonZeroUsize>,
    /// Time for shrinking all failures together [default: 10s]
    #[arg(long, value_name = "DURATION", value_parser = duration)]
    pub(super) shrink_time: Option<Duration>,
    /// JSON file of the last campaign, to tell new, known and fixed failures apart
    #[arg(long, value_name = "FILE")]
    pub(super) previous: Option<PathBuf>,
    /// Write the results as JSON to this file
    #[arg(long, value_name = "FILE")]
    pub(super) json: Option<PathBuf>,
    /// Write the results as JUnit XML to this file
    #[arg(long, value_name = "FILE")]
    pub(super) junit: Option<PathBuf>,
    /// Write the results as Markdown to this file
    #[arg(long, value_name = "FILE")]
    pub(super) markdown: Option<PathBuf>,
    /// Write the lines that have run as LCOV to this file, and name functions that no seed has entered
    #[arg(long, value_name = "FILE")]
    pub(super) coverage: Option<PathBuf>,
    /// Write a report with a page for each failure to this folder
    #[arg(long, value_name = "DIR")]
    pub(super) html: Option<PathBuf>,
    /// Folder for new cases [default: sim-seeds, or target/sim/cases for a shard]
    #[arg(long, value_name = "DIR")]
    pub(super) out: Option<PathBuf>,
}

/// Properties whose violations do not end a run.
#[derive(Args, Clone, Debug)]
pub(super) struct Ignored {
    /// Ignore violations of this property, such as raft::log_matching; can be repeated
    #[arg(long = "ignore-property", value_name = "NAME", value_delimiter = ',')]
    pub(super) properties: Vec<String>,
}

/// A case, given by its file or its seed.
#[derive(Args, Debug)]
pub(super) struct WhichCase {
    /// File of a stored case
    #[arg(value_name = "CASE", conflicts_with_all = ["scenario", "seed"])]
    pub(super) case: Option<PathBuf>,
    /// Name of a scenario, if there are several; needs --seed
    #[arg(long, value_name = "S", requires = "seed")]
    pub(super) scenario: Option<String>,
    /// Seed: 0x… or decimal
    #[arg(long, value_name = "X", value_parser = parse_seed)]
    pub(super) seed: Option<Seed>,
    #[command(flatten)]
    pub(super) ignored: Ignored,
    #[command(flatten)]
    pub(super) changes: Changes,
}

#[derive(Args, Debug)]
pub(super) struct Replay {
    #[command(flatten)]
    pub(super) which: WhichCase,
    /// Print all events
    #[arg(long, value_name = "FORM")]
    pub(super) trace: Option<TraceForm>,
    /// Stop at this event in a debugger
    #[arg(long = "break", value_name = "EVENT", value_parser = count::<NonZeroU64>, conflicts_with = "trace")]
    pub(super) break_at: Option<NonZeroU64>,
    /// Write the case with the results of this run to this file
    #[arg(long, value_name = "FILE")]
    pub(super) save: Option<PathBuf>,
    /// Write the files that each restart has found to this new or empty folder
    #[arg(long, value_name = "DIR", conflicts_with = "break_at")]
    pub(super) export_disk: Option<PathBuf>,
    /// Export the files of this moment instead, and end the run there: 3.404s
    #[arg(long, value_name = "TIME", value_parser = moment, requires = "export_disk", conflicts_with_all = ["trace", "save", "logs"])]
    pub(super) at: Option<Time>,
    /// Write the output of each process, with virtual times, to a file in this folder
    #[arg(long, value_name = "DIR", conflicts_with_all = ["break_at", "bisect"])]
    pub(super) logs: Option<PathBuf>,
    /// For `git bisect run`: exit with 0 if the case passes, 1 if it fails as before, and 125 if this commit cannot tell
    #[arg(long, requires = "case", conflicts_with_all = ["trace", "break_at", "save", "export_disk"])]
    pub(super) bisect: bool,
    /// The signature to look for, in place of the recorded one
    #[arg(long, value_name = "SIGNATURE", hide = true, requires = "bisect")]
    pub(super) signature: Option<String>,
    /// The identity that belongs to --signature, as in the file of `fuzz --json`
    #[arg(long, value_name = "TEXT", hide = true, requires = "signature")]
    pub(super) identity: Option<String>,
}

#[derive(Args, Debug)]
pub(super) struct View {
    #[command(flatten)]
    pub(super) which: WhichCase,
    /// File for the page [default: in target/sim/pages]
    #[arg(long, value_name = "FILE")]
    pub(super) out: Option<PathBuf>,
    /// Show also the moment at which the failure became likely
    #[arg(long)]
    pub(super) why: bool,
    /// Do not start a browser
    #[arg(long)]
    pub(super) no_open: bool,
}

#[derive(Args, Debug)]
pub(super) struct Why {
    #[command(flatten)]
    pub(super) which: WhichCase,
    /// Number of runs for each moment
    #[arg(long, value_name = "N", value_parser = count::<NonZeroU32>, default_value_t = BRANCHES)]
    pub(super) branches: NonZeroU32,
    /// Number of threads [default: one for each core]
    #[arg(long, value_name = "J", value_parser = count::<NonZeroUsize>)]
    pub(super) jobs: Option<NonZeroUsize>,
}

#[derive(Args, Debug)]
pub(super) struct Shrink {
    #[command(flatten)]
    pub(super) which: WhichCase,
    /// Time limit for the search
    #[arg(long, value_name = "DURATION", value_parser = duration, default_value = "60s")]
    pub(super) time: Duration,
    /// Number of threads [default: one for each core]
    #[arg(long, value_name = "J", value_parser = count::<NonZeroUsize>)]
    pub(super) jobs: Option<NonZeroUsize>,
    /// File for the smaller case [default: in sim-seeds]
    #[arg(long, value_name = "FILE")]
    pub(super) save: Option<PathBuf>,
}

#[derive(Args, Debug)]
pub(super) struct Explain {
    /// Name of the scenario, if there are several
    #[arg(long, value_name = "S")]
    pub(super) scenario: Option<String>,
    /// Seed: 0x… or decimal
    #[arg(long, value_name = "X", value_parser = parse_seed)]
    pub(super) seed: Seed,
    /// Exclude these fault kinds from the case of the seed
    #[arg(long, value_name = "KIND", value_parser = fault_kind, value_delimiter = ',')]
    pub(super) without: Vec<FaultKind>,
    #[command(flatten)]
    pub(super) ignored: Ignored,
}

#[derive(Clone, Copy, Debug, ValueEnum)]
pub(super) enum TraceForm {
    /// Readable lines
    Text,
    /// The same with one column for each process
    Columns,
    /// One JSON object per line
    Jsonl,
}

#[derive(Args, Debug)]
pub(super) struct Twin {
    /// Names of scenarios, as for `fuzz`
    #[arg(value_name = "GLOB")]
    pub(super) scenarios: Vec<String>,
    #[command(flatten)]
    pub(super) which: WhichSeeds,
}

#[derive(Args, Clone, Copy, Debug)]
pub(super) struct WhichSeeds {
    /// Number of seeds for each scenario
    #[arg(long, value_name = "N", value_parser = count::<NonZeroU64>, default_value = "20")]
    pub(super) seeds: NonZeroU64,
    /// Source of the seeds: 0x…, decimal, or a commit hash [default: random]
    #[arg(long, value_name = "S", value_parser = Base::parse)]
    pub(super) base: Option<Base>,
    /// Run only this seed
    #[arg(long, value_name = "X", value_parser = parse_seed, conflicts_with_all = ["seeds", "base"])]
    pub(super) seed: Option<Seed>,
}

#[derive(Args, Debug)]
pub(super) struct TwinSeeds {
    pub(super) scenario: String,
    /// Take the knobs that the other process has learned
    #[arg(long)]
    pub(super) follows: bool,
    #[command(flatten)]
    pub(super) which: WhichSeeds,
}

#[derive(Args, Debug)]
pub(super) struct List {
    /// Print JSON
    #[arg(long)]
    pub(super) json: bool,
}

#[derive(Subcommand, Debug)]
pub(super) enum Corpus {
    /// Run all stored cases and compare them with their expected results
    Check(Ignored),
    /// Print the failure, size and origin of all stored cases
    List,
    /// Update stored cases to the current knobs, if they still test the same failure
    Migrate,
    /// Remove copies of better cases, and stale cases that cannot be migrated
    Prune,
    /// Print the stored cases of other scenarios than these
    #[command(hide = true)]
    Unclaimed { scenarios: Vec<String> },
}

/// The default number of runs for each moment of `why`.
pub(super) const BRANCHES: NonZeroU32 = NonZeroU32::new(200).expect("it is more than 0");

fn duration(text: &str) -> Result<Duration, String> {
    let seconds = text.parse().ok().map(Duration::from_secs);
    let parsed = seconds.or_else(|| humantime::parse_duration(text).ok()).filter(|time| !time.is_zero());
    parsed.ok_or_else(|| "expected a time such as 90s, 5m, 500ms".to_owned())
}

/// A bare number is one of seconds.
pub(super) fn moment(text: &str) -> Result<Time, &'static str> {
    let unit = if text.ends_with(|last: char| last.is_ascii_digit()) { "s" } else { "" };
    let nanos =
        humantime::parse_duration(&format!("{text}{unit}")).ok().and_then(|time| i64::try_from(time.as_nanos()).ok());
    nanos.map(|nanos| Time::from_nanos(nanos.cast_unsigned())).ok_or("expected a moment of the run, such as 3.404s")
}

pub(super) fn shard(text: &str) -> Result<Shard, String> {
    let parts = text.split_once('/').and_then(|(number, of)| Shard::new(number.parse().ok()?, of.parse().ok()?));
    parts.ok_or_else(|| "expected I/N with I from 1 to N, such as 2/4".to_owned())
}

fn health_check(text: &str) -> Result<HealthCheck, String> {
    let check = HealthCheck::ALL.into_iter().find(|check| check.name() == text);
    check.ok_or_else(|| format!("expected one of {}", HealthCheck::ALL.map(HealthCheck::name).join(", ")))
}

#[cfg(test)]
mod tests {
    use clap::CommandFactory;

    use super::*;

    #[test]
    fn clap_accepts_the_command_line() {
        CommandLine::command().debug_assert();
    }

    #[test]
    fn durations_have_units_or_are_seconds() {
        assert_eq!(duration("90"), Ok(Duration::from_secs(90)));
        assert_eq!(duration("500ms"), Ok(Duration::from_millis(500)));
        assert_eq!(duration("1m 30s"), Ok(Duration::from_secs(90)));
        for wrong in ["", "0", "soon", "-1s", "5 parsecs"] {
            assert!(duration(wrong).is_err(), "{wrong}");
        }
    }

    #[test]
    fn definition_survives_as_words() {
        let line = "raft kv/* --seeds 9 --base 7 --no-shrink --deny-miss --unbounded --without crash,loss --allow all_stuck \
                    --ignore-property a::b";
        let typed = Definition::parse(&line.split(' ').map(str::to_owned).collect::<Vec<_>>()).expect("valid options");
        let read = Definition::parse(&typed.words()).expect("valid words");
        assert_eq!(format!("{read:?}"), format!("{typed:?}"));
    }

    #[test]
    fn shards_start_at_1() {
        assert_eq!(shard("1/1"), Ok(Shard::WHOLE));
        for wrong in ["0/2", "3/2", "1", "a/b", "1/0"] {
            assert!(shard(wrong).is_err(), "{wrong}");
        }
    }
}
