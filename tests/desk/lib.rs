//! Programs for tests to run, each in a directory of its own and without the settings of the caller.

use std::env;
use std::ffi::{OsStr, OsString};
use std::path::{Path, PathBuf};
use std::process::{self, Command, Output};
use std::sync::LazyLock;
use std::{fs, io};

/// The result of a program.
#[derive(Debug)]
pub struct Ended {
    /// The exit code, or nothing after a signal.
    pub exit: Option<i32>,
    /// The standard output.
    pub stdout: String,
    /// The standard error output.
    pub stderr: String,
}

impl From<Output> for Ended {
    fn from(output: Output) -> Ended {
        let text = |bytes| String::from_utf8(bytes).expect("a program writes text");
        Ended { exit: output.status.code(), stdout: text(output.stdout), stderr: text(output.stderr) }
    }
}

/// The search path of [`command`]: the programs in `src/bin/sim-tests`, the others that cargo has built, and those of the machine.
#[expect(clippy::disallowed_methods, reason = "the variable finds the programs of the machine")]
static SEARCH_PATH: LazyLock<OsString> = LazyLock::new(|| {
    let ours = link_programs().expect("the target directory can be written");
    let machine = env::var_os("PATH").unwrap_or_default();
    env::join_paths([ours, programs()].into_iter().chain(env::split_paths(&machine))).expect("no directory has a colon")
});

/// Gives `sim-tests` the name of each of its modules, and returns the directory with these names. The links are hard,
/// because a program that starts itself again would resolve a symbolic one.
fn link_programs() -> io::Result<PathBuf> {
    let (executable, directory) = (programs().join("sim-tests"), programs().join("test-programs"));
    // `cargo test -p xtask` neither builds nor needs these programs.
    if !executable.exists() {
        return Ok(directory);
    }
    // Another test process may be running a program, so its name must exist at each moment.
    let draft = directory.join(process::id().to_string());
    // A killed process with the same id may have left this directory.
    _ = fs::remove_dir_all(&draft);
    fs::create_dir_all(&draft)?;
    for module in fs::read_dir(root().join("tests/src/bin/sim-tests"))? {
        let name = Path::new(&module?.file_name()).with_extension("");
        fs::hard_link(&executable, draft.join(&name))?;
        fs::rename(draft.join(&name), directory.join(&name))?;
    }
    fs::remove_dir_all(draft)?;
    Ok(directory)
}

/// A command without the variables that configure simulations or cargo. It keeps `CARGO_HOME`, the directory of the
/// downloaded crates. The programs in `src/bin/sim-tests` start by their names.
pub fn command(program: impl AsRef<OsStr>) -> Command {
    let mut command = Command::new(program);
    for (name, _) in env::vars_os() {
        let text = name.to_string_lossy();
        let steers = text.starts_with("SIM_") || text.starts_with("CARGO_") && text != "CARGO_HOME";
        if steers || ["CI", "RUSTC_BOOTSTRAP", "RUSTFLAGS", "RUST_BACKTRACE"].contains(&&*text) {
            command.env_remove(name);
        }
    }
    command.env("PATH", &*SEARCH_PATH);
    // Otherwise the printed hints would depend on the installed programs.
    command.env("SIM_REPLAY", "");
    // Tests build other projects. These settings of our own workspace shorten their builds too.
    command.env("CARGO_PROFILE_DEV_LTO", "off").env("CARGO_PROFILE_DEV_DEBUG", "line-tables-only");
    command
}

/// The directory of one test. It is empty at first, and stays there after the test.
pub struct Desk {
    /// The path of the directory.
    pub path: PathBuf,
}

impl Desk {
    /// Creates the directory of the test `name`. An empty lock file makes it the root of a workspace, so the corpus
    /// goes there.
    pub fn new(name: &str) -> Desk {
        let path = temporary_directory().join(name);
        if path.exists() {
            fs::remove_dir_all(&path).expect("what an earlier run left can be removed");
        }
        fs::create_dir_all(&path).expect("the target directory can be written");
        let desk = Desk { path };
        desk.write("Cargo.lock", "");
        desk
    }

    /// Runs `sim-tests` here, the command line for the scenarios of this repository.
    pub fn sim(&self, arguments: &[&str]) -> Ended {
        self.sim_with(&[], arguments)
    }

    /// Runs another program here.
    pub fn run(&self, program: &str, arguments: &[&str]) -> Ended {
        command(program).current_dir(&self.path).args(arguments).output().expect("the program starts").into()
    }

    /// Runs `sim-tests` here with environment variables.
    pub fn sim_with(&self, variables: &[(&str, &str)], arguments: &[&str]) -> Ended {
        let variables = variables.iter().copied();
        let output =
            command(programs().join("sim-tests")).current_dir(&self.path).envs(variables).args(arguments).output();
        output.expect("the command line starts").into()
    }

    /// Runs a printed line as if it were pasted into a shell.
    pub fn paste(&self, line: &str) -> Ended {
        command("sh").current_dir(&self.path).args(["-c", line]).output().expect("there is a shell").into()
    }

    /// Writes a file and returns its path relative to this directory.
    pub fn write<'a>(&self, name: &'a str, text: &str) -> &'a str {
        let path = self.path.join(name);
        fs::create_dir_all(path.parent().expect("a file is in a directory")).expect("a directory can be made");
        fs::write(path, text).expect("a file can be written");
        name
    }

    /// Reads a file.
    pub fn read(&self, name: &str) -> String {
        fs::read_to_string(self.path.join(name)).unwrap_or_else(|error| panic!("{name}: {error}"))
    }

    /// Returns the relative paths of all files here, sorted.
    pub fn files(&self) -> Vec<String> {
        let mut files = Vec::new();
        collect(&self.path, &mut files);
        let mut files: Vec<String> = files
            .iter()
            .map(|path| path.strip_prefix(&self.path).expect("it was found below").display().to_string())
            .collect();
        files.sort_unstable();
        files
    }

    /// Returns the relative paths of all stored cases here, sorted.
    pub fn cases(&self) -> Vec<String> {
        let mut files = self.files();
        files.retain(|file| file.starts_with("sim-seeds/") && file.ends_with(".json"));
        files
    }
}

/// The directory of the programs that cargo built for this test: `target/debug`.
pub fn programs() -> PathBuf {
    let test = env::current_exe().expect("a test is a program");
    test.ancestors().nth(2).expect("a test is in target/debug/deps").to_owned()
}

/// The root of this repository.
pub fn root() -> &'static Path {
    Path::new(env!("CARGO_MANIFEST_DIR")).ancestors().nth(2).expect("this package is in the repository")
}

/// The directory for files of tests: `target/tmp`.
pub fn temporary_directory() -> PathBuf {
    programs().with_file_name("tmp")
}

fn collect(directory: &Path, files: &mut Vec<PathBuf>) {
    for entry in fs::read_dir(directory).expect("a directory can be read") {
        let path = entry.expect("an entry can be read").path();
        if path.is_dir() { collect(&path, files) } else { files.push(path) }
    }
}

/// The printed block of a failure.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Block {
    /// `sim: FAILED scenario  signature  seed …  at …  event …  digest …`.
    pub heading: String,
    /// The command that replays it.
    pub replay: String,
}

impl Block {
    /// Reads the last block of a text.
    pub fn within(text: &str) -> Block {
        let start = text.rfind("sim: FAILED ").unwrap_or_else(|| panic!("no block in: {text}"));
        let mut lines = text[start..].lines();
        let heading = lines.next().expect("the block has a heading").to_owned();
        let below = lines.take_while(|line| line.starts_with("  "));
        let replay = below.last().and_then(|line| line.strip_prefix("  replay: "));
        let replay = replay.unwrap_or_else(|| panic!("the block does not end with a replay line: {text}")).to_owned();
        Block { heading, replay }
    }

    /// Reads the last block of a text, which must not continue after it.
    pub fn at_the_end_of(text: &str) -> Block {
        let block = Block::within(text);
        assert!(text.trim_end().ends_with(&block.replay), "something follows the block: {text}");
        block
    }

    /// Returns the seed in the heading.
    pub fn seed(&self) -> &str {
        let seed = self.heading.split("  ").find_map(|part| part.strip_prefix("seed "));
        seed.unwrap_or_else(|| panic!("no seed in: {}", self.heading))
    }
}
