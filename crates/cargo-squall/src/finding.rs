//! Finds the tests with a `check()`.

use std::collections::BTreeMap;
use std::fs::{self, File};
use std::io;
use std::process::Stdio;
use std::time::SystemTime;

use campaign::cli::{Handover, MARKER};
use serde::{Deserialize, Serialize};

use crate::child;
use crate::error::Error;
use crate::project::{Program, Project};
use crate::sources::Definitions;
use crate::test::{Test, command};

/// The found tests of each program, by its path.
#[derive(Serialize, Deserialize, Default)]
struct Known(BTreeMap<String, Found>);

#[derive(Serialize, Deserialize, Clone, PartialEq, Eq, Default, Debug)]
struct Found {
    /// The time at which the program was built, or nothing if the search must be repeated.
    built: Option<SystemTime>,
    /// Pairs of a scenario and its test.
    tests: Vec<(String, String)>,
    /// Whether the program ended before all its tests had run.
    #[serde(skip)]
    has_died: bool,
    /// The tests that have failed before any `check()`, and are not ignored.
    #[serde(skip)]
    broken: Vec<String>,
}

/// The exit codes of a test runner: all tests pass, or some fail.
const RUNNER_ENDS: [Option<i32>; 2] = [Some(0), Some(101)];

/// Returns all tests that call `check()`, and the names of the scenarios and programs that are left out.
pub fn tests(project: &Project) -> Result<(Vec<Test>, Vec<String>), Error> {
    let file = project.scratch.join("tests.json");
    let mut known: Known = fs::read(&file).ok().and_then(|text| serde_json::from_slice(&text).ok()).unwrap_or_default();
    let (mut tests, mut left_out) = (Vec::new(), Vec::new());
    for program in &project.programs {
        let name = program.path.display().to_string();
        let built = fs::metadata(&program.path).and_then(|file| file.modified()).ok();
        let found = match known.0.get(&name) {
            Some(found) if found.built.is_some() && found.built == built => found.clone(),
            _ => search(program, built, project).map_err(|error| Error::about(&name, error))?,
        };
        if found.has_died {
            left_out.push(format!("tests of {}", program.package));
        }
        left_out.extend(found.broken.iter().map(|test| format!("test {test}")));
        for (scenario, test) in &found.tests {
            if test.is_empty() {
                eprintln!("sim: scenario `{scenario}` is left out: call its `check()` in the thread of the test");
                left_out.push(scenario.clone());
                continue;
            }
            tests.push(Test { scenario: scenario.clone(), name: test.clone(), program: program.clone() });
        }
        known.0.insert(name, found);
    }
    if tests.is_empty() {
        return Err(Error::NoTest);
    }
    // Another test can have the same scenario.
    left_out.retain(|name| tests.iter().all(|test| test.scenario != *name));
    // The list only saves time.
    let _ = serde_json::to_vec(&known).map(|text| fs::write(&file, text));
    Ok((tests, left_out))
}

/// Runs the tests of a program once, because only `check()` knows its scenario. Each `check()` adds a line to a file, and returns
/// at once. Other tests can take long, so programs without any `check()` do not run.
fn search(program: &Program, built: Option<SystemTime>, project: &Project) -> io::Result<Found> {
    if memchr::memmem::find(&fs::read(&program.path)?, MARKER.as_bytes()).is_none() {
        return Ok(Found { built, ..Found::default() });
    }
    let (name, scratch) = (program.path.display(), &project.scratch);
    eprintln!("   Searching {name} for simulations");
    fs::create_dir_all(scratch)?;
    let [list, log] = ["found", "searched"].map(|kind| scratch.join(format!("{kind}-{}.txt", std::process::id())));
    fs::write(&list, "")?;
    let mut command = command(program, None, &Handover::Find(list.clone()));
    let ignored = ignored(program)?;
    let definitions = (!ignored.is_empty()).then(|| Definitions::of_program(&program.path, &project.root));
    command.arg("--exact");
    for test in &ignored {
        match definitions.as_ref().and_then(|it| it.can_check(test)) {
            Some(true) => continue,
            Some(false) => {}
            None => eprintln!("sim: the ignored test `{test}` is not searched, because a macro generates it"),
        }
        command.args(["--skip", test]);
    }
    // A pipe would stay open as long as any process that a test has left behind.
    let status = child::run(command.stdin(Stdio::null()).stdout(File::create(&log)?).stderr(Stdio::null()))?.status;
    let (text, printed) = (fs::read_to_string(&list)?, fs::read(&log)?);
    [list, log].iter().try_for_each(fs::remove_file)?;
    let mut tests: Vec<(String, String)> = text
        .lines()
        .filter_map(|line| line.rsplit_once('\t'))
        .map(|(scenario, test)| (scenario.to_owned(), test.to_owned()))
        .collect();
    tests.sort();
    tests.dedup();
    let printed = String::from_utf8_lossy(&printed);
    // After `exit(0)` in one test, the others never run.
    let is_cut_short = printed.contains("\nrunning ") && !printed.contains("\ntest result: ");
    let has_died = is_cut_short || !RUNNER_ENDS.contains(&status.code());
    if has_died {
        eprintln!(
            "sim: {name} ended early with {status}, so simulations can be missing: run `cargo test` to find the reason"
        );
    }
    let failed: Vec<&str> = failed(&printed).filter(|failed| tests.iter().all(|(_, test)| test != failed)).collect();
    for test in &failed {
        eprintln!("sim: test `{test}` fails before any `check()`: any simulation in this test is left out");
    }
    // An ignored test may need a database, for example. Any other one fails `cargo test` too.
    let broken = failed.iter().map(|test| (*test).to_owned()).filter(|test| !ignored.contains(test)).collect();
    Ok(Found { built: built.filter(|_| !has_died && failed.is_empty()), tests, has_died, broken })
}

fn ignored(program: &Program) -> io::Result<Vec<String>> {
    let listed = child::run(program.command().args(["--list", "--ignored"]).stdout(Stdio::piped()))?.stdout;
    Ok(String::from_utf8_lossy(&listed)
        .lines()
        .filter_map(|line| line.strip_suffix(": test"))
        .map(str::to_owned)
        .collect())
}

/// Returns the failed tests in the output of the test runner.
fn failed(printed: &str) -> impl Iterator<Item = &str> {
    let list = printed.rsplit_once("\nfailures:\n").map_or("", |(_, list)| list);
    list.lines().map_while(|line| line.strip_prefix("    "))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::fake::Fake;

    #[test]
    fn search_that_dies_is_repeated() {
        let fake = Fake::new(
            "search",
            "[ $1 = --list ] && exit; printf 'lock\\tholds\\nqueue\\t\\n' >> \"$(order | cut -d '\"' -f 4)\"; kill -ABRT $$",
        );
        let found = search(&fake.program, Some(SystemTime::UNIX_EPOCH), &fake.project()).expect("the program starts");
        let [lock, queue] = [("lock", "holds"), ("queue", "")].map(|(one, other)| (one.to_owned(), other.to_owned()));
        assert_eq!(found, Found { built: None, tests: vec![lock, queue], has_died: true, broken: Vec::new() });
        let (tests, left_out) = tests(&fake.project()).expect("there is a test");
        let names: Vec<String> = tests.into_iter().map(|test| test.name).collect();
        assert_eq!(names, ["holds"], "a `check()` without a test cannot run");
        assert_eq!(left_out, ["tests of search", "queue"]);
    }

    #[test]
    fn search_is_repeated_after_a_test_has_failed_before_its_check() {
        let built = |name: &str, failed: &str| {
            let found = "printf 'lock\\tholds\\n' >> \"$(order | cut -d '\"' -f 4)\"";
            let fake = Fake::new(
                name,
                &format!("[ $1 = --list ] && exit; {found}; printf 'failures:\\n    {failed}\\n\\n'; exit 101"),
            );
            search(&fake.program, Some(SystemTime::UNIX_EPOCH), &fake.project()).expect("the program starts").built
        };
        assert_eq!((built("before", "other"), built("after", "holds")), (None, Some(SystemTime::UNIX_EPOCH)));
    }

    #[test]
    fn ignored_test_runs_only_if_it_can_call_check() {
        let fake = Fake::new(
            "ignored",
            "[ $1 = --list ] && printf '%s: test\\n' slow drops_tables generated && exit; echo \"$*\" > arguments",
        );
        fs::write(fake.directory.join("program.d"), "program: a b.rs\n\na\\ b.rs:\n").unwrap();
        fs::write(fake.directory.join("a b.rs"), "fn slow() { a().check() } fn drops_tables() {}").unwrap();
        search(&fake.program, None, &fake.project()).expect("the program starts");
        let arguments = fs::read_to_string(fake.directory.join("arguments")).unwrap();
        assert_eq!(arguments, "--include-ignored --exact --skip drops_tables --skip generated\n");
    }

    #[test]
    fn test_that_fails_before_its_check_is_left_out_unless_it_is_ignored() {
        let fake = Fake::new(
            "broken",
            "[ $1 = --list ] && echo 'needs_db: test' && exit
            printf 'lock\\tholds\\n' >> \"$(order | cut -d '\"' -f 4)\"
            printf 'failures:\\n    needs_db\\n    other\\n\\n'; exit 101",
        );
        assert_eq!(tests(&fake.project()).expect("there is a test").1, ["test other"]);
    }
}
