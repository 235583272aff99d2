//! Packaged servers under the program `squall`: the cost of a seed beside the server's own work, and the gain of snapshots.

mod native;
mod squall;

use std::fs;
use std::path::{Path, PathBuf};

use self::squall::{Campaign, Squall};
use crate::row::{Results, Row};
use crate::shell;
use crate::turns::{Effort, try_in_turns};

const NO_PREEMPTION: &str = "knobs.'sim.os.preemption_ppm' = 0\n";
/// The processes resume only at their first step after the warm-up, so a run must go on for a moment.
const ONLY_BOOT: &str = "duration = '1s'\nshare_boots = true\nfaults = { only = [], styles.storm = 1 }\n";
/// A seed in which Sentinel loses writes.
const LOSING_SEED: &str = "0x55d3c76782f965bd";

pub(crate) fn measure(before: Option<&str>, Effort { events, rounds }: Effort) -> Result<Results, String> {
    let (ours, seeds) = (Squall::current()?, (events / 50_000).max(2));
    let earlier = before.map(Squall::of_commit).transpose()?;
    let (etcd, postgres) = (example("etcd")?, example("postgres")?);
    let mut rows = Vec::new();
    let mut add = |row: Row| {
        eprint!("{}", crate::report::table(std::slice::from_ref(&row)));
        rows.push(row);
    };

    let mut campaigns = Vec::new();
    add(try_in_turns(format!("{seeds} seeds of etcd, wall time with two jobs"), &["one job"], rounds, || {
        let (two, one) = (ours.fuzz(&etcd, seeds, 2)?, ours.fuzz(&etcd, seeds, 1)?);
        two.check_digest(&one)?;
        Ok([two.wall_ns, campaigns.push_mut(one).wall_ns])
    })?);
    for (name, file) in [("etcd", &etcd), ("PostgreSQL", &postgres)] {
        add(try_in_turns(format!("{seeds} seeds of {name}, CPU time"), &["floor", "cold starts"], rounds, || {
            let (warm, (cold, floor_ns)) = (ours.fuzz(file, seeds, 1)?, ours.fuzz_cold(file, seeds)?);
            warm.check_digest(&cold).and(Ok([warm.cpu_ns, floor_ns, cold.cpu_ns]))
        })?);
    }
    for name in ["ZooKeeper", "MariaDB", "RabbitMQ"] {
        add(boot_row(name, &ours, rounds)?);
    }
    add(shrinking_row(&ours, before.zip(earlier.as_ref()), rounds)?);
    rows.extend(native_rows(&etcd, &campaigns)?);
    Ok(rows.into_iter().collect())
}

/// Copies an example, and returns its scenario file.
fn example(name: &str) -> Result<PathBuf, String> {
    let (from, to) = (shell::root().join("examples").join(name), shell::empty_folder(name)?);
    for entry in fs::read_dir(from).into_iter().flatten().flatten().filter(|entry| entry.path().is_file()) {
        shell::write(&to.join(entry.file_name()), &shell::read(&entry.path())?)?;
    }
    let file = to.join(name).with_extension("toml");
    shell::write(&file, &format!("{NO_PREEMPTION}{}", shell::read(&file)?)).and(Ok(file))
}

/// The first two seeds of a campaign boot, and the next two resume. The first one also analyses the executables.
fn boot_row(name: &str, squall: &Squall, rounds: u32) -> Result<Row, String> {
    let text = shell::read(&shell::root().join(format!("examples/servers/{}.toml", name.to_lowercase())))?;
    let (_, nodes) = text.split_once("[nodes.").ok_or_else(|| format!("the scenario of {name} has no nodes"))?;
    let file = shell::empty_folder("boot")?.join("boot.toml");
    shell::write(&file, &format!("{NO_PREEMPTION}{ONLY_BOOT}[nodes.{nodes}"))?;
    try_in_turns(format!("{name}, from a snapshot to the first fault"), &["cold start"], rounds, || {
        let [first, second, fourth] =
            squall.watch(&file, "fuzz --base 1 --seeds 4", [": 1 seeds", ": 2 seeds", ": 4 seeds"])?;
        Ok([(fourth - second) / 2.0, second - first])
    })
}

fn shrinking_row(ours: &Squall, earlier: Option<(&str, &Squall)>, rounds: u32) -> Result<Row, String> {
    let (name, file) = ("shrinking a failure of Sentinel to one fault".to_owned(), example("sentinel")?);
    let time_ns =
        |squall: &Squall| squall.watch(&file, &format!("shrink --seed {LOSING_SEED} --time 10m"), ["-> 1 faults"]);
    match earlier {
        Some((commit, earlier)) => {
            try_in_turns(name, &[commit], rounds, || Ok([time_ns(ours)?[0], time_ns(earlier)?[0]]))
        }
        None => try_in_turns(name, &[], rounds, || time_ns(ours)),
    }
}

/// Repeats the mean seed of each campaign on the real kernel.
fn native_rows(etcd: &Path, campaigns: &[Campaign]) -> Result<[Row; 2], String> {
    let (mut wall, mut cpu) = (Vec::new(), Vec::new());
    for Campaign { seeds, answered, virtual_ns, wall_ns, cpu_ns, .. } in campaigns {
        let cost = native::etcd(&etcd.with_file_name("client.py"), virtual_ns / seeds, answered / seeds)?;
        wall.push([wall_ns / *seeds as f64, cost.wall_ns]);
        cpu.push([cpu_ns / *seeds as f64, cost.cpu_ns]);
    }
    Ok([("wall", wall), ("CPU", cpu)].map(|(kind, rounds)| {
        crate::turns::row(format!("the mean seed of etcd, {kind} time"), &["real kernel"], &rounds)
    }))
}
