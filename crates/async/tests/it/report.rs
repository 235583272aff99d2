//! Checks a program that must fail, and returns what a user sees.

use std::path::{Path, PathBuf};
use std::process::{Command, Output};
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
    let _ = fs::remove_dir_all(corpus(scenario));
    let output = check_again(scenario);
    let text = String::from_utf8_lossy(&output.stdout).into_owned();
    assert!(!output.status.success(), "{text}");
    Some((text, fs::read_dir(corpus(scenario).join(scenario.name())).map_or(0, Iterator::count)))
}

/// Runs the second process of [`of_check`], with the corpus as it is.
pub fn check_again(scenario: &Scenario) -> Output {
    second_process(scenario).output().unwrap()
}

/// Returns the command of that process.
pub fn second_process(scenario: &Scenario) -> Command {
    let mut test = Command::new(env::current_exe().unwrap());
    test.args([thread::current().name().unwrap(), "--exact"]).env(CHECKED, scenario.name());
    test.env("SIM_DIR", corpus(scenario)).env("SIM_PERSIST", "1").env("SIM_BASE", "1").env("SIM_VERBOSE", "1");
    test
}

pub fn corpus(scenario: &Scenario) -> PathBuf {
    Path::new(env!("CARGO_TARGET_TMPDIR")).join("reports").join(scenario.name())
}
