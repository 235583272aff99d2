//! A folder with a scenario file, and the program `service` beside it.

use std::path::{Path, PathBuf};
use std::process::Command;
use std::{env, fs, process, thread};

pub const SQUALL: &str = super::PROGRAM;

/// `tests/smoke` compiles this file too, so the path leads through the root of the repository.
const GUESTS: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/../../crates/cargo-squall/tests/it/guests");

pub struct Folder(pub PathBuf);

/// The exit code and the output of a command.
#[derive(Debug)]
pub struct Ended {
    pub code: Option<i32>,
    pub text: String,
}

/// Returns a scenario with one server for a model, and its clients.
pub fn service(model: &str, quality: &str) -> String {
    format!(
        r#"duration = "2s"
        nodes.db = {{ command = ["./service", "serve", "{model}", "{quality}"], ready = "^listening$" }}
        [clients]
        count = 2
        command = ["./service", "forward", "{{db.addresses}}"]
        interval = "100ms"
        model = "{model}"
        "#
    )
}

impl Folder {
    /// It lies outside of each workspace, whose cases `squall` would use.
    pub fn with(scenario: impl AsRef<[u8]>) -> Folder {
        let test = thread::current().name().unwrap_or_default().replace("::", "-");
        let folder = Folder(env::temp_dir().join(format!("squall {} {test}", process::id())));
        fs::create_dir_all(&folder.0).expect("a folder for the test");
        let service = Path::new(SQUALL).with_file_name(super::SERVICE);
        fs::copy(service, folder.0.join("service"))
            .expect("cargo builds the example `service` if a filter follows `--`");
        folder.write("s.toml", scenario);
        folder
    }

    pub fn write(&self, name: &str, content: impl AsRef<[u8]>) {
        fs::write(self.0.join(name), content).expect("the folder is writable");
    }

    /// Compiles a guest in C into this folder.
    pub fn compile(&self, name: &str, flags: &[&str]) {
        let source = format!("{GUESTS}/{name}.c");
        assert!(
            self.command("cc").args(flags).arg(source).args(["-o", name]).status().expect("a C compiler").success()
        );
    }

    /// Replays one seed of a short scenario without faults.
    pub fn calmly(&self, scenario: &str) -> Ended {
        self.write("s.toml", format!("duration = '1s'\nfaults.only = []\n{scenario}"));
        self.run("squall replay s.toml --scenario s --seed 1")
    }

    pub fn command(&self, program: impl AsRef<Path>) -> Command {
        let mut command = Command::new(program.as_ref());
        command.current_dir(&self.0).env_clear().env("PATH", "/usr/bin:/bin");
        command.env("XDG_CACHE_HOME", concat!(env!("CARGO_TARGET_TMPDIR"), "/cache"));
        command
    }

    /// Runs a line of the shell, in which `squall` is the program.
    pub fn run(&self, line: &str) -> Ended {
        let mut shell = self.command("sh");
        shell.args(["-c", &format!("squall() {{ \"$0\" \"$@\"; }}; {line} 2>&1"), SQUALL]);
        let output = shell.output().expect("a shell");
        Ended { code: output.status.code(), text: String::from_utf8_lossy(&output.stdout).into_owned() }
    }

    /// Many tests need no client for their subject, so a campaign without traffic passes here.
    pub fn fuzz(&self, seeds: u32) -> Ended {
        let options = "--base 1 --jobs 1 --no-shrink --verbose --out found --allow nothing_happened";
        self.run(&format!("squall fuzz s.toml {options} --seeds {seeds}"))
    }
}

impl Drop for Folder {
    fn drop(&mut self) {
        drop(fs::remove_dir_all(&self.0));
    }
}

impl Ended {
    #[track_caller]
    pub fn shows(&self, code: i32, part: &str) -> &Ended {
        assert!(
            self.code == Some(code) && self.text.contains(part),
            "expected {code} and {part:?}: {:?}\n{}",
            self.code,
            self.text
        );
        self
    }

    /// Returns the rest of the last line that begins with these words.
    #[track_caller]
    pub fn after(&self, start: &str) -> &str {
        let rest = self.text.lines().rev().find_map(|line| line.trim_start().strip_prefix(start));
        rest.unwrap_or_else(|| panic!("no line begins with {start:?}:\n{}", self.text)).trim()
    }
}
