//! Shell scripts in place of test programs.

use std::collections::BTreeMap;
use std::path::PathBuf;
use std::process::Command;
use std::{env, fs, process};

use campaign::cli::MARKER;

use crate::project::{Program, Project};

/// A script in a directory of its own.
pub struct Fake {
    pub directory: PathBuf,
    pub program: Program,
}

impl Fake {
    /// Creates a script that runs these commands for each order. `order` prints the order.
    pub fn new(name: &str, commands: &str) -> Fake {
        let directory = env::temp_dir().join(format!("cargo-squall-{name}-{}", process::id()));
        fs::create_dir_all(&directory).expect("a directory can be created");
        let path = directory.join("program");
        let script = format!("#!/bin/sh\norder() {{ printf %s \"$SQUALL_HANDOVER\"; }}\necho '{MARKER}'\n{commands}\n");
        // Another test may start a program while this one writes the script, and a program open for writing cannot start.
        let write = "printf %s \"$1\" > \"$0\" && chmod +x \"$0\"";
        let written = Command::new("sh").arg("-c").arg(write).arg(&path).arg(script).status();
        assert!(written.expect("there is a shell").success());
        let (package, variables) = (name.to_owned(), BTreeMap::new());
        Fake { program: Program { path, package, directory: directory.clone(), variables }, directory }
    }

    /// Returns a project with only this program.
    pub fn project(&self) -> Project {
        let (root, scratch) = (self.directory.clone(), self.directory.clone());
        Project { root, scratch, programs: vec![self.program.clone()] }
    }
}

impl Drop for Fake {
    fn drop(&mut self) {
        // A leftover in the temporary directory is harmless.
        let _ = fs::remove_dir_all(&self.directory);
    }
}
