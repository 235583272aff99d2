//! The benchmarks by name.

use campaign::Scenario;
use clap::ValueEnum;

use crate::row::Results;
use crate::turns::Effort;
use crate::{
    campaigns, cores, histories, hosted, ping_pong, rings, servers, steady, tokio_programs, transactions, waits,
};

/// A benchmark.
#[derive(Clone, Copy, PartialEq, Eq, Debug, ValueEnum)]
pub(crate) enum Bench {
    /// The commands of `squall`; needs GNU time, jq, curl, Redis, PostgreSQL and psycopg2
    Commands,
    /// Campaigns of a state machine and of a tokio program, in the profile of the tests
    Rust,
    /// Campaigns, and the layers of an event; needs valgrind
    Campaigns,
    /// Shrinking
    Shrinking,
    /// Our engine beside a bare heap and turmoil
    Engine,
    /// Our Raft core beside raft-rs, omnipaxos and a bare loop
    Raft,
    /// Our ring beside a bare array of sorted points
    Ring,
    /// More workers, more nodes and longer runs
    Scaling,
    /// Allocations in the steady state
    Allocations,
    /// The builds of a small project, beside one on turmoil
    Builds,
    /// Our search for linearizability beside a plain search
    History,
    /// Our analysis of isolation beside adya
    Transactions,
    /// Async programs under our simulation and under turmoil
    Async,
    /// The tests of SQLite, openraft, redb and squall-node
    Hosted,
    /// Three idle members of etcd; needs etcd
    Etcd,
    /// Packaged servers, only on request; needs them, and perf for a whole core
    Servers,
}

impl Bench {
    /// The benchmarks of a run without names.
    pub(crate) fn usual() -> Vec<Bench> {
        Bench::value_variants().iter().copied().filter(|bench| *bench != Bench::Servers).collect()
    }

    pub(crate) fn name(self) -> String {
        self.to_possible_value().expect("no benchmark is hidden").get_name().to_owned()
    }

    /// Whether its figures depend on the profile of this program.
    pub(crate) fn runs_in_this_process(self) -> bool {
        use Bench::*;
        !matches!(self, Commands | Rust | Builds | Campaigns | Shrinking | Hosted | Servers)
    }

    /// Runs the benchmark. Some also run the commit `before`, or only the rows whose names contain `only`.
    pub(crate) fn measure(
        self,
        scenarios: &[Scenario],
        before: Option<&str>,
        only: &str,
        effort: Effort,
    ) -> Result<Results, String> {
        Ok(match self {
            Bench::Commands => waits::of_squall(before, only, effort)?,
            Bench::Rust | Bench::Builds => waits::of_cargo(&self.name(), only, effort)?,
            Bench::Campaigns => campaigns::fuzz(scenarios, before, effort)?,
            Bench::Shrinking => campaigns::shrink(before, effort)?,
            Bench::Engine => ping_pong::measure(effort),
            Bench::Raft => cores::measure(effort),
            Bench::Ring => rings::measure(effort),
            Bench::Scaling => Results::from_iter([
                campaigns::workers_row(effort)?,
                ping_pong::nodes_row(effort),
                ping_pong::length_row(effort),
                steady::length_row(scenarios.iter().find(|it| it.name() == "raft").ok_or("`raft` is missing")?, effort),
            ]),
            Bench::Allocations => {
                let parts = [ping_pong::allocations_row(), cores::allocations_row()];
                parts.into_iter().chain(scenarios.iter().map(steady::allocations_row)).collect()
            }
            Bench::History => histories::measure(effort)?,
            Bench::Transactions => transactions::measure(effort)?,
            Bench::Async => tokio_programs::measure(effort),
            Bench::Hosted => hosted::measure(before, effort)?,
            Bench::Servers => servers::measure(before, effort)?,
            Bench::Etcd => hosted::measure_etcd(effort)?,
        })
    }
}
