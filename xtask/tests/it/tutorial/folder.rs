//! The directory of a reader who follows the tutorial. The clone of this repository is next to it.

use std::collections::BTreeMap;
use std::fs;
use std::os::unix::fs::symlink;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::sync::{LazyLock, Mutex, MutexGuard, PoisonError};

use super::steps::{Step, compare, steps};
use super::{LOCK_SERVICE, read, root};
use tests::program::{Block, Ended, command, temporary_directory};

/// The directory of the reader. Tests use it one after the other, so its dependencies are built only once.
pub struct Folder {
    pub path: PathBuf,
    /// The lock file of this repository with the versions of all dependencies.
    lock: &'static str,
    _alone: MutexGuard<'static, ()>,
}

static ALONE: Mutex<()> = Mutex::new(());

/// Returns the clone beside the reader's directory, a link to this repository.
pub fn clone() -> &'static Path {
    static CLONE: LazyLock<PathBuf> = LazyLock::new(|| {
        let clone = temporary_directory().join("tutorial/sim");
        fs::create_dir_all(clone.parent().expect("it has a parent")).expect("the target directory can be written");
        // In a copied target directory the link leads to another clone.
        if fs::read_link(&clone).ok().as_deref() != Some(root()) {
            remove_link(&clone);
            symlink(root(), &clone).expect("a link can be created");
        }
        clone
    });
    &CLONE
}

impl Folder {
    /// Creates the empty directory.
    pub fn empty() -> Folder {
        Folder::holding(&BTreeMap::new())
    }

    /// Creates the empty directory of the tutorial about a replicated log.
    pub fn empty_for_a_log() -> Folder {
        Folder::named("replicated-log", "crates/lab/Cargo.lock", &BTreeMap::new())
    }

    /// Creates the empty directory of the tutorial about an async service.
    pub fn empty_for_a_service() -> Folder {
        Folder::named("votes", "Cargo.lock", &BTreeMap::new())
    }

    /// Creates the directory as it is before the first failing command.
    pub fn flawed() -> Folder {
        Folder::holding(&files_after(steps(LOCK_SERVICE).iter().take_while(|step| !step.fails())))
    }

    /// Creates the directory as it is after the fix of the first failure.
    pub fn repaired() -> Folder {
        let steps = steps(LOCK_SERVICE);
        let found = steps.iter().position(Step::fails).expect("a command fails");
        let repair = steps[found + 1..].iter().take_while(|step| !matches!(step, Step::Run { .. })).count();
        assert!(repair > 0, "expected a fix after the failure");
        Folder::holding(&files_after(steps[..=found + repair].iter()))
    }

    fn holding(files: &BTreeMap<&str, String>) -> Folder {
        Folder::named("lock-service", "Cargo.lock", files)
    }

    /// Creates the directory with these files. It keeps the compiled dependencies. It does not write unchanged files,
    /// because cargo would compile them again.
    fn named(name: &str, lock: &'static str, files: &BTreeMap<&str, String>) -> Folder {
        let alone = ALONE.lock().unwrap_or_else(PoisonError::into_inner);
        let desk = temporary_directory().join("tutorial");
        let folder = Folder { path: desk.join(name), lock, _alone: alone };
        fs::create_dir_all(&folder.path).expect("the target directory can be written");
        clone();
        let is_kept =
            |name: &Path| name.ends_with("target") || files.keys().any(|file| Path::new(file).starts_with(name));
        for entry in fs::read_dir(&folder.path).expect("a directory can be read") {
            let entry = entry.expect("an entry can be read");
            if !is_kept(Path::new(&entry.file_name())) {
                remove(&entry.path());
            }
        }
        // Cases of an earlier test.
        ["target/broken", "target/sim"].map(|found| folder.path.join(found)).iter().for_each(|found| remove(found));
        folder.pin();
        files.iter().filter(|(file, text)| !folder.has(file, text)).for_each(|(file, text)| folder.write(file, text));
        folder
    }

    /// Follows a step.
    pub fn follow(&self, step: &Step) {
        match step {
            Step::Write { path, text } => self.write(path, text),
            Step::Edit { path, before, after } => self.edit(path, before, after),
            Step::Run { command: line, sample } => {
                self.pin();
                let ended = self.run(command("sh").args(["-c", line]));
                let text = format!("{}{}", ended.stdout, ended.stderr);
                println!("$ {line}\n{text}");
                assert!(!text.contains("warning: "), "{line} prints a warning:\n{text}");
                assert_eq!(ended.exit != Some(0), step.fails(), "{line} ends with {:?}:\n{text}", ended.exit);
                sample.iter().for_each(|sample| compare(sample, &text));
            }
        }
    }

    /// Copies the lock file, because tests must work without a registry. Cargo removes the unused packages
    /// from it, so each command needs a new copy.
    fn pin(&self) {
        self.write("Cargo.lock", &read(&root().join(self.lock)));
    }

    /// Replaces a text that occurs once in a file.
    pub fn edit(&self, file: &str, before: &str, after: &str) {
        self.write(file, &replaced(file, &read(&self.path.join(file)), before, after));
    }

    fn has(&self, file: &str, text: &str) -> bool {
        fs::read_to_string(self.path.join(file)).is_ok_and(|present| present == text)
    }

    fn write(&self, file: &str, text: &str) {
        let path = self.path.join(file);
        fs::create_dir_all(path.parent().expect("a file is in a directory")).expect("a directory can be made");
        fs::write(&path, text).unwrap_or_else(|error| panic!("{}: {error}", path.display()));
    }

    pub fn cargo_test(&self, variables: &[(&str, &str)]) -> Ended {
        let variables = variables.iter().copied();
        let arguments = ["test", "--package=simulation", "--test=lock", "--", "--show-output"];
        self.run(command("cargo").envs(variables).args(arguments))
    }

    /// Whether `cargo test` of a member builds a package.
    pub fn tree_has(&self, member: &str, package: &str) -> bool {
        let tree = self.run(command("cargo").args(["tree", "--package", member, "--edges=all", "--prefix=none"]));
        assert_eq!(tree.exit, Some(0), "{tree:?}");
        tree.stdout.lines().any(|line| line.starts_with(&format!("{package} v")))
    }

    /// Runs a printed command, which must fail, and returns the block of the failure.
    pub fn paste(&self, line: &str) -> Block {
        let pasted = self.run(command("sh").args(["-c", line]));
        assert_eq!(pasted.exit, Some(101), "{pasted:?}");
        Block::within(&pasted.stdout)
    }

    fn run(&self, command: &mut Command) -> Ended {
        let command = command.current_dir(&self.path).env("CARGO_NET_OFFLINE", "true");
        command.output().expect("cargo and a shell start").into()
    }
}

/// The files after these steps.
fn files_after<'a>(steps: impl Iterator<Item = &'a Step>) -> BTreeMap<&'a str, String> {
    let mut files: BTreeMap<&str, String> = BTreeMap::new();
    for step in steps {
        match step {
            Step::Write { path, text } => drop(files.insert(path, text.clone())),
            Step::Edit { path, before, after } => {
                let text = files.get_mut(path.as_str()).unwrap_or_else(|| panic!("{path} is edited before it exists"));
                *text = replaced(path, text, before, after);
            }
            Step::Run { .. } => {}
        }
    }
    files
}

fn replaced(file: &str, text: &str, before: &str, after: &str) -> String {
    assert_eq!(text.matches(before).count(), 1, "{file} must contain this once: {before}");
    text.replace(before, after)
}

fn remove_link(path: &Path) {
    let removed = fs::remove_file(path);
    assert!(removed.is_ok() || path.symlink_metadata().is_err(), "{} can be removed", path.display());
}

fn remove(path: &Path) {
    let removed = if path.is_dir() { fs::remove_dir_all(path) } else { fs::remove_file(path) };
    assert!(removed.is_ok() || !path.exists(), "{} can be removed", path.display());
}
