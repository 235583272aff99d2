//! Hosted programs as users test them, and an idle cluster of an executable.

use std::path::Path;
use std::process::Command;
use std::time::Duration;

use sim::{Expansion, Faults, Hex, RunOptions, Time};
use squall_async::{ProgramContext, Scenario, Setup, executable};

use crate::row::Results;
use crate::shell;
use crate::turns::{Effort, in_turns, timed, try_in_turns, unit_ns};

/// A test of this repository that checks one program.
struct Test {
    program: &'static str,
    workspace: &'static str,
    package: &'static str,
    name: &'static str,
}

const TESTS: [Test; 4] = [
    Test { program: "SQLite", workspace: "crates/lab", package: "foreign-async", name: "sqlite_forgets_no_answer" },
    Test { program: "openraft", workspace: "crates/lab", package: "foreign-async", name: "openraft_is_linearizable" },
    Test { program: "redb", workspace: "crates/lab", package: "engines", name: "redb" },
    Test {
        program: "`squall-node`",
        workspace: ".",
        package: "squall-node",
        name: "hosted::simulated_nodes_keep_the_properties_of_the_store",
    },
];

/// Measures the time for one seed of each program, alone or in turns with another commit. Each round has other seeds.
pub(crate) fn measure(before: Option<&str>, Effort { events, rounds }: Effort) -> Result<Results, String> {
    let seeds = (events / 25_000).max(1);
    let earlier = before.map(|commit| shell::sources_of(commit).map(|sources| (commit, sources))).transpose()?;
    let row = |test: &Test| {
        let (name, mut base) = (format!("a seed of {}", test.program), 0);
        let mut next_base = || {
            base += 1;
            base
        };
        match &earlier {
            Some((commit, sources)) => try_in_turns(name, &[commit], rounds, || {
                let base = next_base();
                Ok([test.seed_ns(shell::root(), base, seeds)?, test.seed_ns(sources, base, seeds)?])
            }),
            None => try_in_turns(name, &[], rounds, || Ok([test.seed_ns(shell::root(), next_base(), seeds)?])),
        }
    };
    TESTS.iter().map(row).collect()
}

impl Test {
    /// One job and its nodes share one core, so the wall time is their CPU time.
    fn seed_ns(&self, sources: &Path, base: u64, seeds: u64) -> Result<f64, String> {
        let cases = shell::empty_folder("hosted")?;
        let cargo = |rest: &[&str]| {
            let mut cargo = Command::new("cargo");
            cargo.current_dir(sources).args(["test", "--locked", "--target-dir", "target", "--test", "it"]);
            cargo.arg("--manifest-path").arg(Path::new(self.workspace).join("Cargo.toml"));
            cargo.args(["--package", self.package]).args(rest).env("SIM_DIR", &cases);
            shell::run(cargo.envs(
                [("SIM_JOBS", 1), ("SIM_BASE", base), ("SIM_SEEDS", seeds)].map(|(name, it)| (name, it.to_string())),
            ))
        };
        cargo(&["--no-run"])?;
        let (result, total_ns) = timed(|| cargo(&["--", "--exact", self.name]));
        result.map(|()| total_ns / seeds as f64)
    }
}

/// Returns three members of etcd without clients. In a copy of this process it does not return, but runs a node.
pub(crate) fn idle_etcd() -> Scenario {
    let setup = |place: &ProgramContext| {
        let url = |host: &squall_async::Host, port: u16| format!("http://{}", host.at(port));
        let members: Vec<_> = place.nodes().iter().map(|host| format!("{}={}", host.name, url(host, 2380))).collect();
        let (clients, peers) = (url(place.host(), 2379), url(place.host(), 2380));
        Setup::new()
            .args(["--name", &place.host().name, "--data-dir", "/data", "--initial-cluster", &members.join(",")])
            .args(["--listen-client-urls", &clients, "--advertise-client-urls", &clients])
            .args(["--listen-peer-urls", &peers, "--initial-advertise-peer-urls", &peers])
    };
    executable("bench/etcd", "etcd")
        .nodes(3..=3)
        .setup(setup)
        .scenario(|builder| builder.faults(Faults::none()))
        .build()
}

/// Measures the time of one virtual second, with the boots.
///
/// # Panics
/// If a member fails.
pub(crate) fn measure_etcd(Effort { events, rounds }: Effort) -> Result<Results, String> {
    shell::run(Command::new("etcd").arg("--version"))?;
    let (etcd, seconds, mut seed) = (idle_etcd(), (events / 10_000).max(5), 0);
    let row = in_turns("a virtual second of three idle members".into(), &[], rounds, || {
        seed += 1;
        let mut case = etcd.spec().expand(Hex(seed), &Expansion::default());
        case.plan.heal.at_ns = Time::from_duration(Duration::from_secs(seconds));
        [unit_ns(seconds, || {
            let outcome = etcd.run(&case, &mut RunOptions::default()).expect("the case belongs to the scenario");
            // A leader sends ten heartbeats a second to each follower.
            assert!(outcome.activity.messages >= 10 * seconds, "heartbeats are missing: {outcome:?}");
        })]
    });
    Ok([row].into_iter().collect())
}
