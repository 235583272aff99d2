//! Made-up projects that use `squall`. They share their compiled dependencies with the tutorial.

use std::path::Path;

use crate::tutorial::cargo::{PROFILE, lock_file, shell};
use crate::tutorial::root;
use tests::program::{Desk, Ended};

/// A scenario without a bug.
const COUNTER: &str = include_str!("counter.rs");

/// The line that makes the counter safe, and one with a bug: the number may not be on disk yet.
const SAFE: &str = "io.when_durable(saved, Counted(self.count));";
const FLAWED: &str = "let _ = saved;\n        io.fact(Counted(self.count));";

/// Returns a test with a scenario of this name.
pub fn counter(scenario: &str) -> String {
    COUNTER.replace("(\"counter\")", &format!("(\"{scenario}\")"))
}

/// Returns the same test with a bug.
pub fn flawed_counter(scenario: &str) -> String {
    let flawed = counter(scenario).replace(SAFE, FLAWED);
    assert!(flawed.contains(FLAWED), "the counter has changed");
    flawed
}

/// Returns the manifest of a package. `manifest` follows its dependency on `squall`.
pub fn package(name: &str, manifest: &str) -> String {
    let squall = root().join("crates/squall");
    format!(
        "[package]\nname = \"{name}\"\nversion = \"0.1.0\"\nedition = \"2024\"\n\n[lib]\ntest = false\n\n\
         [dev-dependencies]\nsquall = {{ path = \"{}\" }}\n{manifest}",
        squall.display()
    )
}

/// A project in a directory of its own.
pub struct Project(pub Desk);

impl Project {
    /// Creates a project with these files. Its packages need names of their own, because all projects share a target directory.
    pub fn new(name: &str, files: &[(&str, &str)]) -> Project {
        let desk = Desk::new(&format!("projects/{name}"));
        desk.write("Cargo.lock", lock_file());
        desk.write(".gitignore", "/target\n");
        for (file, text) in files {
            desk.write(file, text);
        }
        Project(desk)
    }

    /// Creates a project with one package and one test, `tests/counter.rs`.
    pub fn with_test(name: &str, test: &str) -> Project {
        Project::new(name, &[("Cargo.toml", &package(name, PROFILE)), ("src/lib.rs", ""), ("tests/counter.rs", test)])
    }

    /// Runs a line in a shell.
    pub fn run(&self, line: &str) -> Ended {
        self.run_in(".", &[("SIM_REPLAY", "cargo squall replay")], line)
    }

    /// Runs a line that must succeed.
    pub fn must_run(&self, line: &str) -> Ended {
        let ended = self.run(line);
        assert_eq!(ended.exit, Some(0), "{line}: {ended:?}");
        ended
    }

    /// Runs a line in one of the project's directories.
    pub fn run_in(&self, directory: &str, variables: &[(&str, &str)], line: &str) -> Ended {
        run(&self.0.path.join(directory), variables, line)
    }

    /// Commits all files.
    pub fn commit(&self, message: &str) {
        self.must_run(&format!("git add --all && git commit --quiet --allow-empty --message '{message}'"));
    }

    /// Starts the history of the project.
    pub fn init(&self) {
        // Cargo removes unused packages from the lock file. Otherwise each build would change a committed file.
        self.must_run("git init --quiet --initial-branch main && cargo tree > /dev/null");
    }
}

/// Runs a line in a shell.
pub fn run(directory: &Path, variables: &[(&str, &str)], line: &str) -> Ended {
    shell(directory, line).envs(variables.iter().copied()).output().expect("there is a shell").into()
}
