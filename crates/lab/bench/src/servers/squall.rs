//! A release build of the program `squall`. One job stays on one core, with its nodes.

use std::path::{Path, PathBuf};
use std::process::Command;
use std::thread;

use serde::Deserialize;

use crate::turns::{Cost, cost_of_children};
use crate::{release, shell};

/// Executables have the addresses below this one, and Squall the others.
const GUEST_END: u64 = 0x5480_0000_0000;
const SAMPLE_NS: u64 = 2_000_000;

pub(super) struct Squall(PathBuf);

/// The part of `fuzz --json` about one scenario, and its CPU time.
#[derive(Deserialize)]
pub(super) struct Campaign {
    digest: String,
    pub(super) seeds: u64,
    pub(super) answered: u64,
    pub(super) virtual_ns: u64,
    pub(super) wall_ns: f64,
    #[serde(skip)]
    pub(super) cpu_ns: f64,
}

impl Campaign {
    pub(super) fn check_digest(&self, other: &Campaign) -> Result<(), String> {
        (self.digest == other.digest)
            .then_some(())
            .ok_or_else(|| format!("the same seeds have the digests {} and {}", self.digest, other.digest))
    }
}

impl Squall {
    pub(super) fn current() -> Result<Squall, String> {
        release::current().map(Squall)
    }

    pub(super) fn of_commit(commit: &str) -> Result<Squall, String> {
        release::of_commit(commit).map(Squall)
    }

    pub(super) fn fuzz(&self, file: &Path, seeds: u64, jobs: usize) -> Result<Campaign, String> {
        self.campaign(Command::new("env"), file, seeds, jobs)
    }

    /// Runs one seed. Otherwise the first timed campaign would also pay for the analysis of the executables.
    pub(super) fn fill_cache(&self, file: &Path) -> Result<(), String> {
        self.fuzz(file, 1, 1).map(drop)
    }

    /// Runs a campaign without snapshots, under a program such as `env` or `perf`.
    pub(super) fn fuzz_cold(&self, mut wrapper: Command, file: &Path, seeds: u64) -> Result<Campaign, String> {
        wrapper.env("SIM_SNAPSHOT_MIB", "0");
        self.campaign(wrapper, file, seeds, 1)
    }

    /// Runs a campaign without snapshots. Also returns the user time of its guests.
    pub(super) fn fuzz_profiled(&self, file: &Path, seeds: u64) -> Result<(Campaign, f64), String> {
        let (samples, mut perf) = (file.with_extension("perf"), Command::new("perf"));
        // A counter for each process would slow down each context switch.
        perf.args([
            "record",
            "--no-buildid",
            "--event",
            "cpu-clock:u",
            "--cpu",
            &last_cores(1),
            "--count",
            &SAMPLE_NS.to_string(),
        ]);
        perf.arg("--output").arg(&samples).arg("--");
        let campaign = self.fuzz_cold(perf, file, seeds)?;
        let addresses = Command::new("perf").args(["script", "--fields", "ip", "--input"]).arg(samples).output();
        let addresses = addresses.map_err(|error| format!("cannot run perf: {error}"))?.stdout;
        let is_of_guest = |word: &&str| u64::from_str_radix(word, 16).is_ok_and(|address| address < GUEST_END);
        let count = String::from_utf8_lossy(&addresses).split_whitespace().filter(is_of_guest).count();
        Ok((campaign, count as f64 * SAMPLE_NS as f64))
    }

    /// A shard repeats no seed, and shrinks no failure.
    fn campaign(&self, mut wrapper: Command, file: &Path, seeds: u64, jobs: usize) -> Result<Campaign, String> {
        #[derive(Deserialize)]
        struct Report {
            scenarios: [Campaign; 1],
        }
        let (out, path) = (shell::empty_folder("cases")?, file.with_extension("json"));
        wrapper.args(["taskset", "--cpu-list", &last_cores(jobs)]).arg(&self.0).arg("fuzz").arg(file);
        wrapper.args([
            "--base",
            "1",
            "--shard",
            "1/1",
            "--no-shrink",
            "--seeds",
            &seeds.to_string(),
            "--jobs",
            &jobs.to_string(),
        ]);
        let Cost { cpu_ns, .. } =
            cost_of_children(|| shell::run(wrapper.arg("--json").arg(&path).arg("--out").arg(out)))?;
        let Report { scenarios: [campaign] } =
            serde_json::from_str(&shell::read(&path)?).map_err(|error| format!("{}: {error}", path.display()))?;
        Ok(Campaign { cpu_ns, ..campaign })
    }
}

fn last_cores(count: usize) -> String {
    let all = thread::available_parallelism().map_or(1, usize::from);
    format!("{}-{}", all.saturating_sub(count), all - 1)
}
