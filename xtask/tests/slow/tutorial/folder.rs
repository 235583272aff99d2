//! The directory of a reader who follows a tutorial.

use std::collections::BTreeMap;
use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::sync::{Mutex, MutexGuard, PoisonError};

use manual::followed::LOCK_SERVICE;
use manual::{Step, files_after, replaced, steps};

use super::cargo::{lock_file, shell};
use super::read;
use super::sample::compare;
use tests::program::{Block, Ended, temporary_directory};

/// The directory of the reader.
pub struct Folder {
    pub path: PathBuf,
    _alone: MutexGuard<'static, ()>,
}

/// Cargo takes packages with the same name for the same one, if they share a target directory. So only one folder exists at a time.
static ALONE: Mutex<()> = Mutex::new(());

impl Folder {
    /// Creates an empty directory among the files of tests.
    pub fn empty(name: &str) -> Folder {
        Folder::empty_at(temporary_directory().join("tutorial").join(name))
    }

    /// Creates an empty directory anywhere.
    pub fn empty_at(path: PathBuf) -> Folder {
        Folder::holding(path, &BTreeMap::new())
    }

    /// Creates the directory as it is before the first failing command.
    pub fn flawed() -> Folder {
        let steps = steps(LOCK_SERVICE);
        Folder::lock_service(&steps[..steps.iter().position(Step::fails).expect("a command fails")])
    }

    /// Creates the directory as it is after the fix of the first failure.
    pub fn repaired() -> Folder {
        let steps = steps(LOCK_SERVICE);
        let found = steps.iter().position(Step::fails).expect("a command fails");
        let repair = steps[found + 1..].iter().take_while(|step| !matches!(step, Step::Run { .. })).count();
        assert!(repair > 0, "expected a fix after the failure");
        Folder::lock_service(&steps[..=found + repair])
    }

    /// Creates the directory as it is after these steps. Of their commands, it runs only those that add a dependency.
    fn lock_service(steps: &[Step]) -> Folder {
        let folder = Folder::holding(temporary_directory().join("tutorial/lock-service"), &files_after(steps));
        steps.iter().filter(|step| step.adds_dependency()).for_each(|step| folder.follow(step));
        folder
    }

    /// Creates the directory with these files. It does not write unchanged files, because cargo would compile them again.
    fn holding(path: PathBuf, files: &BTreeMap<String, String>) -> Folder {
        let folder = Folder { path, _alone: ALONE.lock().unwrap_or_else(PoisonError::into_inner) };
        fs::create_dir_all(&folder.path).expect("a directory can be made");
        for entry in fs::read_dir(&folder.path).expect("a directory can be read") {
            let entry = entry.expect("an entry can be read");
            if !files.keys().any(|file| Path::new(file).starts_with(entry.file_name())) {
                remove(&entry.path());
            }
        }
        files.iter().filter(|(file, text)| !folder.has(file, text)).for_each(|(file, text)| folder.write(file, text));
        folder
    }

    /// Follows a step.
    pub fn follow(&self, step: &Step) {
        match step {
            Step::Write { path, text } => self.write(path, text),
            Step::Edit { path, before, after } => self.edit(path, before, after),
            Step::Run { command: line, sample } => {
                let ended = self.run(line);
                let text = format!("{}{}", ended.stdout, ended.stderr);
                println!("$ {line}\n{text}");
                // Cargo warns on stderr. The warnings of a campaign are a part of its report.
                assert!(!ended.stderr.contains("warning: "), "{line} prints a warning:\n{text}");
                assert_eq!(ended.exit != Some(0), step.fails(), "{line} ends with {:?}:\n{text}", ended.exit);
                sample.iter().for_each(|sample| compare(sample, &text));
            }
        }
    }

    /// Replaces a text that occurs once in a file.
    pub fn edit(&self, file: &str, before: &str, after: &str) {
        self.write(file, &replaced(file, &read(&self.path.join(file)), before, after));
    }

    fn has(&self, file: &str, text: &str) -> bool {
        fs::read_to_string(self.path.join(file)).is_ok_and(|present| present == text)
    }

    pub fn write(&self, file: &str, text: &str) {
        let path = self.path.join(file);
        fs::create_dir_all(path.parent().expect("a file is in a directory")).expect("a directory can be made");
        fs::write(&path, text).unwrap_or_else(|error| panic!("{}: {error}", path.display()));
    }

    pub fn cargo_test(&self, variables: &[(&str, &str)]) -> Ended {
        let mut shell = self.shell("cargo test --package=simulation --test=lock -- --show-output");
        shell.envs(variables.iter().copied()).output().expect("there is a shell").into()
    }

    /// Whether `cargo test` of a member builds a package.
    pub fn tree_has(&self, member: &str, package: &str) -> bool {
        let tree = self.run(&format!("cargo tree --package {member} --edges=all --prefix=none"));
        assert_eq!(tree.exit, Some(0), "{tree:?}");
        tree.stdout.lines().any(|line| line.starts_with(&format!("{package} v")))
    }

    /// Runs a printed command, which must fail, and returns the block of the failure.
    pub fn paste(&self, line: &str) -> Block {
        let pasted = self.run(line);
        assert_eq!(pasted.exit, Some(101), "{pasted:?}");
        Block::within(&pasted.stdout)
    }

    /// Runs a line in a shell.
    pub fn run(&self, line: &str) -> Ended {
        self.shell(line).output().expect("there is a shell").into()
    }

    fn shell(&self, line: &str) -> Command {
        // Cargo removes the unused packages from the lock file, so each command needs a new copy.
        self.write("Cargo.lock", lock_file());
        shell(&self.path, line)
    }
}

fn remove(path: &Path) {
    let removed = if path.is_dir() { fs::remove_dir_all(path) } else { fs::remove_file(path) };
    assert!(removed.is_ok() || !path.exists(), "{} can be removed", path.display());
}
