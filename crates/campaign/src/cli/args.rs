//! The commands that all programs have, and their arguments.
//!
//! Help shows each heading where its first option is, so the order of the fields matters.

use std::num::{NonZeroU32, NonZeroU64, NonZeroUsize};
use std::path::PathBuf;
use std::time::Duration;

use clap::{Args, FromArgMatches, Parser, Subcommand, ValueEnum};
use sim::{FaultKind, Seed, Time};

use super::change::Changes;
use super::values::{compact, duration, fault_kind, gap, health_check, moment, reason, shard};
use crate::environment::settings::count;
use crate::environment::{Base, parse_seed};
use crate::health_check::HealthCheck;
use crate::runner::Shard;

const LIMITS: &str = "Limits";
const SEEDS: &str = "Seeds";
const CHECKS: &str = "Faults and checks";
const FAILURES: &str = "Failures";
const REPORTS: &str = "Reports";
const JOBS: &str = "Jobs";
const SEED: &str = "A seed in place of a case";
const CHANGES: &str = "Changes to the case";

/// Deterministic simulation testing: run many seeds and replay failures
#[derive(Parser, Debug)]
pub enum Command {
    /// Search for failures: run the stored cases, then fresh seeds
    Fuzz(Fuzz),
    /// Run one stored case or seed, and print its result
    Replay(Replay),
    /// Show one run as a page in the browser
    View(View),
    /// Accept findings or gaps as known, so that only new ones fail a campaign
    Accept(Accept),
    /// Find the moment at which a failure became likely
    Why(Why),
    /// Search for a smaller case with the same failure
    Shrink(Shrink),
    /// Print the nodes, knobs and faults of a seed without running it
    Explain(Explain),
    /// Print the properties, goals, knobs and fault classes of each scenario
    List(List),
    /// Check determinism: run each seed in two processes, and print the first difference
    Twin(Twin),
    /// Check, list, update or prune the stored cases
    #[command(subcommand)]
    Corpus(Corpus),
    /// Write jobs that run `fuzz` in shards, on Slurm, Kubernetes or GitHub Actions
    Campaign(Jobs),
    /// Combine the files of `fuzz --shard` into one report
    Merge(Merge),
    /// One of the two processes of `twin`
    #[command(hide = true)]
    TwinSide(TwinSeeds),
}

impl Command {
    /// Returns the names and globs of scenarios on the line.
    pub fn scenarios(&self) -> &[String] {
        match self {
            Command::Fuzz(Fuzz { definition, .. }) | Command::Campaign(Jobs { definition, .. }) => {
                &definition.scenarios
            }
            Command::Twin(twin) => &twin.scenarios,
            Command::Explain(Explain { scenario, .. }) | Command::Accept(Accept { scenario, .. }) => {
                scenario.as_slice()
            }
            _ => self.which_case().map_or(&[], |which| which.scenario.as_slice()),
        }
    }

    /// Returns the stored case or the files of shards that the command runs.
    pub fn inputs(&self) -> &[PathBuf] {
        match self {
            Command::Merge(merge) => &merge.files,
            Command::Accept(accept) => &accept.cases,
            _ => self.which_case().map_or(&[], |which| which.case.as_slice()),
        }
    }

    /// Whether the command runs a part of a campaign, for a later merge.
    pub fn is_shard(&self) -> bool {
        matches!(self, Command::Fuzz(Fuzz { shard: Some(_), .. }))
    }

    /// Whether the command runs all stored cases, and no seed.
    pub fn takes_whole_corpus(&self) -> bool {
        match self {
            Command::Accept(accept) => accept.cases.is_empty() && accept.gaps.is_empty(),
            _ => matches!(self, Command::Corpus(_)),
        }
    }

    /// Returns the folder for new cases, if the line has one.
    pub fn out(&self) -> Option<&std::path::Path> {
        match self {
            Command::Fuzz(Fuzz { handling, .. }) | Command::Merge(Merge { handling, .. }) => handling.out.as_deref(),
            _ => None,
        }
    }

    /// Returns the folder for the programs of the bundle that the command writes. A workflow for GitHub has none.
    pub fn bundled_programs(&self) -> Option<PathBuf> {
        match self {
            Command::Campaign(jobs) if jobs.engine != Engine::Github => Some(jobs.dir.join("bin")),
            _ => None,
        }
    }

    pub(super) fn which_case(&self) -> Option<&WhichCase> {
        match self {
            Command::Replay(Replay { which, .. })
            | Command::View(View { which, .. })
            | Command::Why(Why { which, .. })
            | Command::Shrink(Shrink { which, .. }) => Some(which),
            _ => None,
        }
    }
}

/// The arguments of `fuzz`.
#[derive(Args, Debug)]
pub struct Fuzz {
    /// Time for the search, such as 5m; shrinking takes more [default: 30s, or none with --seeds or --events]
    #[arg(long, value_name = "DURATION", value_parser = duration, help_heading = LIMITS)]
    pub(super) time: Option<Duration>,
    #[command(flatten)]
    pub(super) definition: Definition,
    /// Number of events for each scenario; the last seed may exceed it
    #[arg(long, value_name = "N", value_parser = count::<NonZeroU64>, help_heading = LIMITS)]
    pub(super) events: Option<NonZeroU64>,
    /// Continue after a failure; --shard and --previous always do
    #[arg(long, help_heading = LIMITS)]
    pub(super) keep_going: bool,
    /// Number of this run in a nightly series; each number gives other seeds for the same --base
    #[arg(long, value_name = "K", help_heading = SEEDS)]
    pub(super) night: Option<u32>,
    /// Run one part of the seeds, such as 2/4, and no stored case; see `merge`
    #[arg(long, value_name = "I/N", value_parser = shard, help_heading = SEEDS)]
    #[arg(conflicts_with_all = ["time", "events"])]
    pub(super) shard: Option<Shard>,
    #[command(flatten)]
    pub(super) handling: Handling,
}

impl Fuzz {
    /// Removes the operands, for a command that gives them another meaning.
    pub fn take_operands(&mut self) -> Vec<String> {
        std::mem::take(&mut self.definition.scenarios)
    }
}

/// The arguments of `merge`.
#[derive(Args, Debug)]
pub struct Merge {
    /// Files of `fuzz --shard I/N --json FILE`, in any order
    #[arg(value_name = "FILE", required = true)]
    pub(super) files: Vec<PathBuf>,
    #[command(flatten)]
    pub(super) handling: Handling,
}

/// The arguments of `campaign`.
#[derive(Args, Debug)]
pub struct Jobs {
    /// slurm, kubernetes, github, or scripts for any other engine
    #[arg(hide_possible_values = true)]
    pub(super) engine: Engine,
    /// Number of shards; each one is a job
    #[arg(long, value_name = "N", value_parser = count::<NonZeroU64>, requires = "seeds", help_heading = JOBS)]
    pub(super) shards: NonZeroU64,
    /// Directory for the program, scripts and results
    #[arg(long, value_name = "DIR", default_value = BUNDLE, help_heading = JOBS)]
    pub(super) dir: PathBuf,
    /// For Kubernetes: the container image, in a registry that the cluster can read
    #[arg(long, value_name = "NAME", required_if_eq("engine", "kubernetes"), help_heading = JOBS)]
    pub(super) image: Option<String>,
    /// Write the code coverage of executables as LCOV to report.info, in each run of the jobs
    #[arg(long, help_heading = JOBS)]
    pub(super) coverage: bool,
    #[command(flatten)]
    pub(super) definition: Definition,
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

/// The options that all shards of a campaign and their merge share.
#[derive(Args, Clone, Debug)]
pub(super) struct Definition {
    /// Names of scenarios; `*` matches any text [default: all without an expected failure]
    #[arg(value_name = "GLOB")]
    pub(super) scenarios: Vec<String>,
    /// Number of seeds for each scenario
    #[arg(long, value_name = "N", value_parser = count::<NonZeroU64>, help_heading = LIMITS)]
    pub(super) seeds: Option<NonZeroU64>,
    /// Abandon any run after this real time; a seed is then undecided [default: 5m after the end of --time]
    #[arg(long, value_name = "DURATION", value_parser = duration, help_heading = LIMITS)]
    pub(super) seed_time: Option<Duration>,
    /// A number or a commit hash that selects the seeds [default: random; 0 in a nightly series]
    #[arg(long, value_name = "S", value_parser = Base::parse, help_heading = SEEDS)]
    pub(super) base: Option<Base>,
    /// Also aim faults at each distinct request, file operation and log line [default: for a file, unless it has no suite and --seeds or --events is given]
    #[arg(long, overrides_with = "no_sweep", help_heading = SEEDS)]
    pub(super) sweep: bool,
    /// Run one short round that ends by itself: each write of the suite gets its faults and its races once
    #[arg(long, conflicts_with = "no_sweep", help_heading = LIMITS)]
    pub(super) quick: bool,
    /// Run only fresh seeds
    #[arg(long, help_heading = SEEDS)]
    pub(super) no_sweep: bool,
    /// Leave out these fault kinds, such as crash,partition
    #[arg(long, value_name = "KIND", value_parser = fault_kind, num_args = 1.., value_delimiter = ',')]
    #[arg(help_heading = CHECKS)]
    pub(super) without: Vec<FaultKind>,
    /// Inject more faults than the system must survive, and check only safety
    #[arg(long, help_heading = CHECKS)]
    pub(super) unbounded: bool,
    #[command(flatten, next_help_heading = CHECKS)]
    pub(super) ignored: Ignored,
    /// Also exit with 4 if a goal was missed, a goal marked as unreachable was reached, or a health check failed
    #[arg(long, help_heading = CHECKS)]
    pub(super) deny_miss: bool,
    /// Accept these failed health checks, such as no_fault_fired
    #[arg(long, value_name = "NAME", value_parser = health_check, num_args = 1.., value_delimiter = ',')]
    #[arg(help_heading = CHECKS)]
    pub(super) allow: Vec<HealthCheck>,
    /// Store failing cases without shrinking them
    #[arg(long, help_heading = FAILURES)]
    pub(super) no_shrink: bool,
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
        words.extend(self.seed_time.map(|time| format!("--seed-time={}", compact(time))));
        words.extend(self.base.map(|base| format!("--base={}", base.number())));
        words.extend(self.sweep.then(|| "--sweep".into()));
        words.extend(self.quick.then(|| "--quick".into()));
        words.extend(self.no_sweep.then(|| "--no-sweep".into()));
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

/// The options of `fuzz` and `merge` for the handling of the results.
#[derive(Args, Debug)]
pub(super) struct Handling {
    /// Number of threads [default: one for each core]
    #[arg(short, long, value_name = "J", value_parser = count::<NonZeroUsize>, help_heading = LIMITS)]
    pub(super) jobs: Option<NonZeroUsize>,
    /// Time for shrinking all failures together [default: 10s to 60s; servers stop when runs gain nothing]
    #[arg(long, value_name = "DURATION", value_parser = duration, help_heading = FAILURES)]
    pub(super) shrink_time: Option<Duration>,
    /// Directory for new cases [default: sim-seeds, or target/sim/cases for a shard]
    #[arg(long, value_name = "DIR", help_heading = FAILURES)]
    pub(super) out: Option<PathBuf>,
    /// File of an earlier --json, to tell new, known and fixed failures apart, and to continue its sweep
    #[arg(long, value_name = "FILE", help_heading = FAILURES)]
    pub(super) previous: Option<PathBuf>,
    /// Print the tables of faults, facts, recovery times and goals, and the whole report of each failure
    #[arg(short, long, help_heading = REPORTS)]
    pub(super) verbose: bool,
    /// Write a report with a page for each failure
    #[arg(long, value_name = "DIR", help_heading = REPORTS)]
    pub(super) html: Option<PathBuf>,
    /// Write the results as JSON
    #[arg(long, value_name = "FILE", help_heading = REPORTS)]
    pub(super) json: Option<PathBuf>,
    /// Write the results as JUnit XML
    #[arg(long, value_name = "FILE", help_heading = REPORTS)]
    pub(super) junit: Option<PathBuf>,
    /// Write the results as Markdown
    #[arg(long, value_name = "FILE", help_heading = REPORTS)]
    pub(super) markdown: Option<PathBuf>,
    /// Write the lines that have run as LCOV, and name functions that never ran
    #[arg(long, value_name = "FILE", help_heading = REPORTS)]
    pub(super) coverage: Option<PathBuf>,
}

/// Properties whose violations do not end a run.
#[derive(Args, Clone, Debug)]
pub struct Ignored {
    /// Ignore violations of these properties; `list` has their names
    #[arg(long = "ignore-property", value_name = "NAME", value_delimiter = ',')]
    pub(super) properties: Vec<String>,
}

/// A case, given by its file or its seed.
#[derive(Args, Debug)]
pub(super) struct WhichCase {
    /// File of a stored case, such as one that `fuzz` has written to sim-seeds
    #[arg(value_name = "CASE", conflicts_with_all = ["scenario", "seed"])]
    pub(super) case: Option<PathBuf>,
    /// Run this seed: 0x… or decimal
    #[arg(long, value_name = "X", value_parser = parse_seed, help_heading = SEED)]
    pub(super) seed: Option<Seed>,
    /// Name of the seed's scenario
    #[arg(long, value_name = "S", requires = "seed", help_heading = SEED)]
    pub(super) scenario: Option<String>,
    #[command(flatten, next_help_heading = CHANGES)]
    pub(super) changes: Changes,
    #[command(flatten, next_help_heading = CHANGES)]
    pub(super) ignored: Ignored,
}

/// The arguments of `replay`.
#[derive(Args, Debug)]
pub struct Replay {
    /// Print all events as text, as columns with one for each process, or as jsonl
    #[arg(long, value_name = "FORM", hide_possible_values = true)]
    pub(super) trace: Option<TraceForm>,
    /// Write the output of each process, with virtual times
    #[arg(long, value_name = "DIR", conflicts_with_all = ["break_at", "bisect"])]
    pub(super) logs: Option<PathBuf>,
    /// Write the files found at each restart to this new or empty directory
    #[arg(long, value_name = "DIR", conflicts_with = "break_at")]
    pub(super) export_disk: Option<PathBuf>,
    /// With --export-disk: write the files of this moment instead, such as 3.404s
    #[arg(long, value_name = "TIME", value_parser = moment, requires = "export_disk")]
    #[arg(conflicts_with_all = ["trace", "save", "logs"])]
    pub(super) at: Option<Time>,
    /// Stop at this event in a debugger
    #[arg(long = "break", value_name = "EVENT", value_parser = count::<NonZeroU64>, conflicts_with = "trace")]
    pub(super) break_at: Option<NonZeroU64>,
    /// Write the case with the results of this run
    #[arg(long, value_name = "FILE")]
    pub(super) save: Option<PathBuf>,
    /// For `git bisect run`: exit with 0 (passes), 1 (fails as before) or 125
    #[arg(long, requires = "case", conflicts_with_all = ["trace", "break_at", "save", "export_disk"])]
    pub(super) bisect: bool,
    /// The signature to look for, in place of the recorded one
    #[arg(long, value_name = "SIGNATURE", hide = true, requires = "bisect")]
    pub(super) signature: Option<String>,
    /// The identity that belongs to --signature, as in the file of `fuzz --json`
    #[arg(long, value_name = "TEXT", hide = true, requires = "signature")]
    pub(super) identity: Option<String>,
    #[command(flatten)]
    pub(super) which: WhichCase,
}

/// The arguments of `view`.
#[derive(Args, Debug)]
pub struct View {
    /// File for the page [default: in target/sim/pages]
    #[arg(long, value_name = "FILE")]
    pub(super) out: Option<PathBuf>,
    /// Also show the moment at which the failure became likely
    #[arg(long)]
    pub(super) why: bool,
    /// Do not start a browser
    #[arg(long)]
    pub(super) no_open: bool,
    #[command(flatten)]
    pub(super) which: WhichCase,
}

/// The arguments of `accept`.
#[derive(Args, Debug)]
pub struct Accept {
    /// Files of failing cases [default without --gap: each stored case that fails]
    #[arg(value_name = "CASE")]
    pub(super) cases: Vec<PathBuf>,
    /// Why it may stay, such as a link to the bug
    #[arg(long, value_name = "WHY", value_parser = reason)]
    pub(super) reason: String,
    /// Accept what a campaign has left untested, such as no_traffic
    #[arg(long = "gap", value_name = "NAME", value_parser = gap)]
    pub(super) gaps: Vec<String>,
    /// Name of the scenario with the gap
    #[arg(long, value_name = "S", requires = "gaps")]
    pub(super) scenario: Option<String>,
}

/// The arguments of `why`.
#[derive(Args, Debug)]
pub struct Why {
    /// Number of runs for each moment
    #[arg(long, value_name = "N", value_parser = count::<NonZeroU32>, default_value_t = BRANCHES)]
    pub(super) branches: NonZeroU32,
    /// Stop after this time and print the results so far, as after Ctrl-C [default: none]
    #[arg(long, value_name = "DURATION", value_parser = duration)]
    pub(super) time: Option<Duration>,
    /// Number of threads [default: one for each core]
    #[arg(short, long, value_name = "J", value_parser = count::<NonZeroUsize>)]
    pub(super) jobs: Option<NonZeroUsize>,
    #[command(flatten)]
    pub(super) which: WhichCase,
}

/// The arguments of `shrink`.
#[derive(Args, Debug)]
pub struct Shrink {
    /// Time limit for the search
    #[arg(long, value_name = "DURATION", value_parser = duration, default_value = "60s")]
    pub(super) time: Duration,
    /// Number of threads [default: one for each core]
    #[arg(short, long, value_name = "J", value_parser = count::<NonZeroUsize>)]
    pub(super) jobs: Option<NonZeroUsize>,
    /// File for the smaller case [default: in sim-seeds]
    #[arg(long, value_name = "FILE")]
    pub(super) save: Option<PathBuf>,
    #[command(flatten)]
    pub(super) which: WhichCase,
}

/// The arguments of `explain`.
#[derive(Args, Debug)]
pub struct Explain {
    /// The seed: 0x… or decimal
    #[arg(long, value_name = "X", value_parser = parse_seed)]
    pub(super) seed: Seed,
    /// Name of the seed's scenario
    #[arg(long, value_name = "S")]
    pub(super) scenario: Option<String>,
    /// Leave out these fault kinds, such as crash,partition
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

/// The arguments of `twin`.
#[derive(Args, Debug)]
pub struct Twin {
    /// Names of scenarios; `*` matches any text [default: all without an expected failure]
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
    /// A number or a commit hash that selects the seeds [default: random]
    #[arg(long, value_name = "S", value_parser = Base::parse)]
    pub(super) base: Option<Base>,
    /// Run only this seed
    #[arg(long, value_name = "X", value_parser = parse_seed, conflicts_with_all = ["seeds", "base"])]
    pub(super) seed: Option<Seed>,
}

/// The arguments of one process of `twin`.
#[derive(Args, Debug)]
pub struct TwinSeeds {
    pub(super) scenario: String,
    /// Take what the other process has learned
    #[arg(long)]
    pub(super) follows: bool,
    #[command(flatten)]
    pub(super) which: WhichSeeds,
}

/// The arguments of `list`.
#[derive(Args, Debug)]
pub struct List {
    /// Print JSON
    #[arg(long)]
    pub(super) json: bool,
}

/// The commands for the stored cases.
#[derive(Subcommand, Debug)]
pub enum Corpus {
    /// Run all stored cases and compare them with their expected results
    Check(Ignored),
    /// Print the failure, size and origin of all stored cases
    List,
    /// Rewrite stored cases with the current knobs, and replace those whose bug has moved
    Migrate,
    /// Remove copies of better cases, and fixed cases that no longer inject their faults
    Prune,
    /// Print the stored cases of other scenarios than these
    #[command(hide = true)]
    Unclaimed {
        /// The scenarios that have a test
        scenarios: Vec<String>,
    },
}

/// The default number of runs for each moment of `why`.
pub(super) const BRANCHES: NonZeroU32 = NonZeroU32::new(200).expect("it is more than 0");

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn definition_survives_as_words() {
        let line = "raft kv/* --seeds 9 --base 7 --no-shrink --deny-miss --unbounded --without crash,loss --allow all_stuck \
                    --ignore-property a::b --seed-time 90000001us";
        let typed = Definition::parse(&line.split(' ').map(str::to_owned).collect::<Vec<_>>()).expect("valid options");
        let read = Definition::parse(&typed.words()).expect("valid words");
        assert_eq!(format!("{read:?}"), format!("{typed:?}"));
    }
}
