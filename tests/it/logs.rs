//! The log of hosted code in the trace of a run.

use serde_json::{Value, json};

use crate::program::{Desk, Ended};

fn replay(desk: &Desk, options: &[&str]) -> Ended {
    let ended = desk.run("loggers", &[&["replay", "--scenario", "loggers", "--seed", "1"], options].concat());
    assert_eq!(ended.exit, Some(0), "{ended:?}");
    ended
}

/// The lines of the second round, in the order of the calls.
const LINES: [&str; 3] = [
    "INFO sim_tests::loggers::core: log in round 2",
    "INFO sim_tests::loggers::core: tracing round=2",
    "INFO sim_tests::loggers::core: slog, round: 2",
];

#[test]
fn trace_contains_the_lines_of_each_logger_with_their_virtual_time() {
    let trace = replay(&Desk::new("logs_as_json"), &["--trace", "jsonl"]).stdout;
    let records = trace.lines().map(|line| serde_json::from_str::<Value>(line).expect("each line is JSON"));
    let second_round = records.filter(|record| record["what"] == "note" && record["time_ns"] == 20_000_000);
    let lines: Vec<Value> = second_round.map(|record| record["text"].clone()).collect();
    assert_eq!(lines, LINES.map(|line| json!(line)));
}

#[test]
fn trace_shows_the_lines_below_their_event() {
    let trace = replay(&Desk::new("logs_as_text"), &["--trace", "text"]).stdout;
    let event = trace.lines().skip_while(|line| !line.starts_with("0.020000000s ")).take(4);
    let shown: Vec<&str> = event.skip(1).map(|line| line.trim_start()).collect();
    assert_eq!(shown, LINES.map(|line| format!("n1    | {line}")));
}

#[test]
fn logs_do_not_change_the_digest() {
    let desk = Desk::new("logs_and_digest");
    let quiet = replay(&desk, &[]).stdout;
    assert!(quiet.starts_with("loggers  seed 0x0000000000000001  ") && !quiet.contains("INFO"), "{quiet}");
    assert!(replay(&desk, &["--trace", "text"]).stdout.ends_with(&quiet));
}
