//! Runs a function many times in a simulated node, each time with another text.

use std::fs;
use std::os::unix::process::parent_id;
use std::path::{Path, PathBuf};
use std::{env, process, thread};

use sim::{Expansion, Hex, RunOptions};
use squall_async::{Case, End, Faults, Record, Scenario, Setup, blocking_program};

/// Whether this process is a fork server: a copy that runs a test as far as [`Node::new`].
pub fn is_copy() -> bool {
    env::var_os("SQUALL_PROGRAM").is_some()
}

/// The real folder of a node, which is the same in a test and in its copy. It is short enough for the name of a socket.
pub fn folder(name: &str) -> PathBuf {
    format!("/tmp/squall-{name}-{:07}", if is_copy() { parent_id() } else { process::id() }).into()
}

/// A node without faults, in which Linux always makes its most usual choice.
pub struct Node {
    scenario: Scenario,
    case: Case,
    folder: PathBuf,
}

impl Node {
    /// Creates the [`folder`] too, which lasts as long as the node. A test can have only one node.
    pub fn new(name: &str, main: impl Fn(&str) + Send + Sync + 'static) -> Node {
        Node::with_setup(name, Setup::new, main)
    }

    pub fn with_setup(name: &str, setup: fn() -> Setup, main: impl Fn(&str) + Send + Sync + 'static) -> Node {
        let folder = folder(name);
        let input = folder.join("input");
        let program = blocking_program(name, move |_| {
            let text = fs::read_to_string(&input).expect("the test has written the input");
            main(&text);
            loop {
                thread::park();
            }
        });
        let scenario =
            program.nodes(1..=1).setup(move |_| setup()).scenario(|builder| builder.faults(Faults::none())).build();
        let mut case = scenario.spec().expand(Hex(1), &Expansion::default());
        case.knobs.iter_mut().filter(|(name, _)| name.starts_with("sim.os.")).for_each(|(_, value)| *value = 0);
        fs::create_dir_all(&folder).unwrap();
        Node { scenario, case, folder }
    }

    pub fn folder(&self) -> &Path {
        &self.folder
    }

    /// Boots the node, and passes on each line that it prints. Fails with the first line of a violation.
    pub fn run(&self, input: &str, mut on_line: impl FnMut(&str)) -> Result<(), String> {
        fs::write(self.folder.join("input"), input).unwrap();
        let mut trace = |record: &Record| {
            if let Some(text) = record.printed_line() {
                on_line(text);
            }
        };
        let mut options = RunOptions { trace: Some(&mut trace), ..RunOptions::default() };
        match self.scenario.run(&self.case, &mut options).expect("the case belongs to the scenario").end {
            End::Passed => Ok(()),
            End::Failed(violation) => Err(violation.message().lines().next().unwrap_or_default().to_owned()),
            end => Err(format!("{end:?}")),
        }
    }
}

impl Drop for Node {
    fn drop(&mut self) {
        let _ = fs::remove_dir_all(&self.folder);
    }
}
