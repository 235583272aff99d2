//! Prints the schedules and the time until each bug shows, as a table of Markdown. It needs `cargo squall`.
//!
//! It does not work yet: the process dies under shuttle, after the first four programs.
#![expect(clippy::disallowed_methods, reason = "it measures real time")]

mod programs;

use std::panic::{self, AssertUnwindSafe};
use std::path::Path;
use std::process::{Command, Stdio};
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::{Duration, Instant};
use std::{env, fs};

use serde_json::Value;
use shuttle::future::block_on;
use shuttle::scheduler::{PctScheduler, RandomScheduler, Scheduler};
use shuttle::{Config, FailurePersistence, Runner, sync, thread};
use shuttle_tokio as tokio;

/// A cell is the median of so many searches.
const BASES: u64 = 3;

const SCHEDULES_MAX: usize = 2_000;

/// The schedules and the time until the failure. A search without one has the highest values.
type Found = (u64, Duration);

const MISSED: Found = (u64::MAX, Duration::MAX);

fn main() {
    let theirs = programs::ALL.map(|(_, program)| {
        [None, Some(2), Some(3)].map(|depth| {
            cell((1..=BASES).map(|base| match depth {
                Some(depth) => shuttle(PctScheduler::new_from_seed(base, depth, SCHEDULES_MAX), program),
                None => shuttle(RandomScheduler::new_from_seed(base, SCHEDULES_MAX), program),
            }))
        })
    });
    // The value 0 of the knob lets each seed draw its policy.
    let own = [0, 1, 2, 3, 4].map(|schedule| (1..=BASES).map(|base| squall(schedule, base)).collect::<Vec<_>>());
    println!(
        "| program | default | random walk | PCT 2 | PCT 3 | starvation | shuttle: random | shuttle: PCT 2 | shuttle: PCT 3 |"
    );
    println!("|---|{}", "--:|".repeat(8));
    for ((name, _), theirs) in programs::ALL.into_iter().zip(theirs) {
        let own = own.iter().map(|reports| cell(reports.iter().map(|report| found_in(report, name))));
        println!("| `{name}` | {} |", own.chain(theirs).collect::<Vec<_>>().join(" | "));
    }
}

fn cell(searches: impl Iterator<Item = Found>) -> String {
    let mut searches: Vec<Found> = searches.collect();
    searches.sort();
    let misses = match searches.iter().filter(|found| **found == MISSED).count() {
        0 => String::new(),
        misses => format!(" ({misses} missed)"),
    };
    match searches[searches.len() / 2] {
        MISSED => format!("–{misses}"),
        (schedules, time) if time.as_millis() == 0 => format!("{schedules}, <1 ms{misses}"),
        (schedules, time) => format!("{schedules}, {} ms{misses}", time.as_millis()),
    }
}

/// Returns the report of one campaign for all programs.
fn squall(schedule: u64, base: u64) -> Value {
    let folder = env::temp_dir().join(format!("races-{}", std::process::id()));
    fs::create_dir_all(&folder).expect("the folder for temporary files is writable");
    let mut fuzz = Command::new("cargo");
    fuzz.args(["squall", "--package", "races", "fuzz", "--instrument", "--no-shrink", "--jobs=1"]);
    fuzz.args([format!("--base={base}"), format!("--seeds={SCHEDULES_MAX}")]).arg("--json").arg(folder.join("report"));
    fuzz.env("RACES_SCHEDULE", schedule.to_string()).env("SIM_DIR", &folder).stdout(Stdio::null());
    let ended = fuzz.current_dir(Path::new(env!("CARGO_MANIFEST_DIR"))).output().expect("cargo starts");
    let report =
        fs::read(folder.join("report")).unwrap_or_else(|_| panic!("{}", String::from_utf8_lossy(&ended.stderr)));
    fs::remove_dir_all(&folder).expect("the folder is ours");
    serde_json::from_slice(&report).expect("a report is JSON")
}

fn found_in(report: &Value, name: &str) -> Found {
    let scenarios = report["scenarios"].as_array().into_iter().flatten();
    let scenario = scenarios.into_iter().find(|it| it["name"] == name).expect("each program is a scenario");
    let number = |field: &str| scenario[field].as_u64().expect("the schema demands it");
    if scenario["failures"][0].is_null() { MISSED } else { (number("seeds"), Duration::from_nanos(number("wall_ns"))) }
}

fn shuttle(scheduler: impl Scheduler + 'static, program: fn()) -> Found {
    let mut config = Config::new();
    (config.failure_persistence, config.silence_warnings) = (FailurePersistence::None, true);
    let (runner, schedules) = (Runner::new(scheduler, config), Arc::new(AtomicU64::new(0)));
    let counted = Arc::clone(&schedules);
    let run = move || {
        counted.fetch_add(1, Ordering::Relaxed);
        program();
    };
    // A backtrace would take longer than most searches.
    panic::set_hook(Box::new(|_| {}));
    let began = Instant::now();
    let has_failed = panic::catch_unwind(AssertUnwindSafe(|| runner.run(run))).is_err();
    drop(panic::take_hook());
    if has_failed { (schedules.load(Ordering::Relaxed), began.elapsed()) } else { MISSED }
}
