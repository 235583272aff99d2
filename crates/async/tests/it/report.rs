//! Checks a program that must fail, and returns what a user sees.

use std::path::Path;
use std::process::Command;
use std::{env, fs, thread};

use squall_async::Scenario;

/// The variable with the scenario that this process shall check.
const CHECKED: &str = "CHECKED_SCENARIO";

/// Runs this test again, with a corpus of its own, and checks the scenario there. Returns the output and the number of stored files.
/// In that second process it returns nothing.
pub fn of_check(scenario: &Scenario) -> Option<(String, usize)> {
    if let Ok(checked) = env::var(CHECKED) {
        if checked == scenario.name() {
            scenario.check();
        }
        return None;
    }
    let corpus = Path::new(env!("CARGO_TARGET_TMPDIR")).join("reports").join(scenario.name());
    let _ = fs::remove_dir_all(&corpus);
    let mut test = Command::new(env::current_exe().unwrap());
    test.args([thread::current().name().unwrap(), "--exact"]).env(CHECKED, scenario.name());
    let output = test.env("SIM_DIR", &corpus).env("SIM_PERSIST", "1").env("SIM_BASE", "1").output().unwrap();
    let text = String::from_utf8_lossy(&output.stdout).into_owned();
    assert!(!output.status.success(), "{text}");
    Some((text, fs::read_dir(corpus.join(scenario.name())).map_or(0, Iterator::count)))
}
