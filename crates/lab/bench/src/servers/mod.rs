//! Packaged servers under the program `squall`: the cost of a seed beside the server's own work, and the gain of snapshots.

mod native;
mod squall;

use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;

use self::squall::{Campaign, Squall};
use crate::row::{Results, Row};
use crate::shell;
use crate::turns::{Effort, try_in_turns};

const NO_PREEMPTION: &str = "knobs.'sim.os.preemption_ppm' = 0\n";
/// The processes resume only at their first step after the warm-up, so a run must go on for a moment.
const ONLY_BOOT: &str = "duration = '1s'\nshare_boots = true\nfaults = { only = [], styles.storm = 1 }\n";
/// The seeds of a campaign that only boots. The more seeds a campaign has, the more of them share a boot.
const BOOTS: u64 = 16;

pub(crate) fn measure(before: Option<&str>, Effort { events, rounds }: Effort) -> Result<Results, String> {
    let (ours, seeds) = (Squall::current()?, (events / 50_000).max(2));
    let earlier = before.map(Squall::of_commit).transpose()?;
    let (etcd, postgres) = (example("etcd")?, example("postgres")?);
    ours.fill_cache(&etcd).and(ours.fill_cache(&postgres))?;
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
            let (warm, (cold, floor_ns)) = (ours.fuzz(file, seeds, 1)?, ours.fuzz_profiled(file, seeds)?);
            warm.check_digest(&cold).and(Ok([warm.cpu_ns, floor_ns, cold.cpu_ns]))
        })?);
        if let Some((commit, earlier)) = before.zip(earlier.as_ref()) {
            earlier.fill_cache(file)?;
            add(try_in_turns(format!("{seeds} seeds of {name}, CPU time"), &[commit], rounds, || {
                Ok([ours.fuzz(file, seeds, 1)?.cpu_ns, earlier.fuzz(file, seeds, 1)?.cpu_ns])
            })?);
        }
    }
    for name in ["ZooKeeper", "MariaDB"] {
        add(boot_row(name, &ours, rounds)?);
    }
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

/// Measures the gain of snapshots where it is largest: in seeds that do nothing but boot.
fn boot_row(name: &str, squall: &Squall, rounds: u32) -> Result<Row, String> {
    let text = shell::read(&shell::root().join(format!("examples/servers/{}.toml", name.to_lowercase())))?;
    let (_, nodes) = text.split_once("[nodes.").ok_or_else(|| format!("the scenario of {name} has no nodes"))?;
    let file = shell::empty_folder("boot")?.join("boot.toml");
    shell::write(&file, &format!("{NO_PREEMPTION}{ONLY_BOOT}[nodes.{nodes}"))?;
    squall.fill_cache(&file)?;
    try_in_turns(format!("{BOOTS} boots of {name}, CPU time"), &["cold starts"], rounds, || {
        let (warm, cold) = (squall.fuzz(&file, BOOTS, 1)?, squall.fuzz_cold(Command::new("env"), &file, BOOTS)?);
        warm.check_digest(&cold).and(Ok([warm.cpu_ns, cold.cpu_ns]))
    })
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
