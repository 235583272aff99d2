//! Prints the schedules and the time until each bug shows, as a table of Markdown. It needs `cargo squall`.
#![expect(clippy::disallowed_methods, reason = "it measures real time")]

mod programs;

use std::path::Path;
use std::process::{self, Command, Stdio};
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::{Duration, Instant};
use std::{env, fs, panic};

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
    if let [_, name, depth, base] = &env::args().collect::<Vec<_>>()[..] {
        search(name, depth.parse().expect("a depth is a number"), base.parse().expect("a base is a number"));
    }
    let theirs =
        programs::ALL.map(|(name, _)| [0, 2, 3].map(|depth| cell((1..=BASES).map(|base| shuttle(name, depth, base)))));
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
    let folder = env::temp_dir().join(format!("races-{}", process::id()));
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

/// Searches in another process, because shuttle aborts while it unwinds some failures.
fn shuttle(name: &str, depth: usize, base: u64) -> Found {
    let mut search = Command::new(env::current_exe().expect("this program has a file"));
    let ended = search.args([name, &depth.to_string(), &base.to_string()]).output().expect("this program starts");
    assert!(ended.status.success(), "{}", String::from_utf8_lossy(&ended.stderr));
    serde_json::from_slice(&ended.stdout).expect("a search prints its result")
}

/// Prints the result at the first panic, and ends the process. The depth 0 is a random walk.
fn search(name: &str, depth: usize, base: u64) -> ! {
    static SCHEDULES: AtomicU64 = AtomicU64::new(0);
    let (_, program) = programs::ALL.into_iter().find(|(it, _)| *it == name).expect("the table names a program");
    let scheduler: Box<dyn Scheduler + Send> = match depth {
        0 => Box::new(RandomScheduler::new_from_seed(base, SCHEDULES_MAX)),
        _ => Box::new(PctScheduler::new_from_seed(base, depth, SCHEDULES_MAX)),
    };
    let mut config = Config::new();
    (config.failure_persistence, config.silence_warnings) = (FailurePersistence::None, true);
    let began = Instant::now();
    panic::set_hook(Box::new(move |_| report((SCHEDULES.load(Ordering::Relaxed), began.elapsed()))));
    Runner::new(scheduler, config).run(move || {
        SCHEDULES.fetch_add(1, Ordering::Relaxed);
        program();
    });
    report(MISSED)
}

fn report(found: Found) -> ! {
    println!("{}", serde_json::to_string(&found).expect("it is plain data"));
    process::exit(0)
}
