//! The options before the command, which go to cargo.

use std::env;
use std::ffi::OsString;
use std::path::{Path, PathBuf};

use campaign::Expected;
use campaign::cli::shell_quoted;

use crate::error::Error;
use crate::instrument;

/// Environment variables for cargo.
pub type Variables = Vec<(&'static str, PathBuf)>;

/// The options before the command, such as `--package lock --release`.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct CargoOptions {
    /// The selected packages, or none for all.
    pub packages: Vec<String>,
    /// `--manifest-path FILE`.
    manifest: Option<PathBuf>,
    /// `--target-dir DIR`.
    target: Option<PathBuf>,
    /// Other options for `cargo test`.
    pub others: Vec<String>,
    /// Those of the others that decide about the dependencies.
    pub resolving: Vec<String>,
    /// Whether the tests get probes.
    pub instruments: bool,
    /// All of these options, as the user typed them.
    pub typed: Vec<String>,
}

/// The options of this program that may stand among those of cargo. `--bisect` is misplaced there, but must still not mark a commit as bad.
const OWN: [&str; 6] = [instrument::OPTION, "--bisect", "-h", "--help", "-V", "--version"];

/// The options of `cargo test` with a value after a space.
const WITH_VALUE: [&str; 19] = [
    "--package",
    "-p",
    "--exclude",
    "--bin",
    "--example",
    "--test",
    "--bench",
    "--features",
    "-F",
    "--jobs",
    "-j",
    "--profile",
    "--target",
    "--target-dir",
    "--manifest-path",
    "--color",
    "--message-format",
    "--config",
    "-Z",
];

/// The options of `cargo test` that `cargo metadata` needs too.
const RESOLVING: [&str; 8] =
    ["--features", "-F", "--all-features", "--locked", "--offline", "--frozen", "--config", "-Z"];

/// The options of `cargo test` that select some of the tests.
const SELECTING: [&str; 11] = [
    "--lib",
    "--bin",
    "--bins",
    "--test",
    "--tests",
    "--example",
    "--examples",
    "--bench",
    "--benches",
    "--all-targets",
    "--doc",
];

/// Whether the options select some of the tests.
pub fn selects_targets(options: &[String]) -> bool {
    options.iter().any(|option| SELECTING.contains(&parted(option).0))
}

impl CargoOptions {
    /// Takes these options from the start of the arguments, and returns the rest. Clap would refuse those of a newer cargo.
    pub fn split(arguments: Vec<OsString>) -> Result<(CargoOptions, Vec<OsString>), Error> {
        let text = |word: OsString| word.into_string().map_err(|_| Expected::new("arguments in UTF-8"));
        let (mut options, mut rest) = (CargoOptions::default(), Vec::new());
        let mut arguments = arguments.into_iter().peekable();
        while let Some(option) = arguments.next_if(|argument| argument.as_encoded_bytes().starts_with(b"-")) {
            let option = text(option)?;
            if OWN.contains(&option.as_str()) {
                rest.push(option.into());
                continue;
            }
            let mut words = vec![option.clone()];
            let (name, mut value) = parted(&option);
            if value.is_none() && WITH_VALUE.contains(&name) {
                value = Some(text(arguments.next().ok_or_else(|| Error::expected(name, "a value"))?)?);
                words.extend(value.clone());
            }
            options.typed.extend(words.iter().cloned());
            if RESOLVING.contains(&name) || name.starts_with("-F") {
                options.resolving.extend(words.iter().cloned());
            }
            match (name, value) {
                ("-p" | "--package", Some(package)) => options.packages.push(package),
                ("--manifest-path", Some(file)) => options.manifest = Some(file.into()),
                ("--target-dir", Some(directory)) => options.target = Some(directory.into()),
                _ => options.others.extend(words),
            }
        }
        rest.extend(arguments);
        Ok((options, rest))
    }

    /// Returns the directory of the project. Cargo starts there, because the merge base needs a manifest of its own.
    pub fn directory(&self) -> &Path {
        let directory = self.manifest.as_deref().and_then(Path::parent);
        directory.filter(|directory| !directory.as_os_str().is_empty()).unwrap_or(Path::new("."))
    }

    /// Returns the variables for cargo in this directory.
    pub fn variables(&self) -> Result<Variables, Error> {
        let Some(target) = &self.target else { return Ok(Vec::new()) };
        let here = env::current_dir().map_err(Error::current_directory)?;
        Ok(vec![("CARGO_TARGET_DIR", here.join(target))])
    }

    /// Whether the tests of all packages are built.
    pub fn select_everything(&self) -> bool {
        let leaves_out = |option: &String| ["--exclude", "--no-default-features"].contains(&parted(option).0);
        self.packages.is_empty() && !selects_targets(&self.others) && !self.others.iter().any(leaves_out)
    }

    /// Whether the options name the target platform.
    pub fn has_target(&self) -> bool {
        self.others.iter().any(|option| parted(option).0 == "--target")
    }

    /// Returns the command that starts this program with the same options, for printed hints.
    pub fn program(&self) -> String {
        let typed = self.typed.iter().map(|word| shell_quoted(Path::new(word)));
        let start = ["cargo squall"].into_iter().chain(self.instruments.then_some(instrument::OPTION));
        start.map(str::to_owned).chain(typed).collect::<Vec<_>>().join(" ")
    }
}

/// Splits `--name=value`.
fn parted(argument: &str) -> (&str, Option<String>) {
    // Cargo accepts `-plock` too.
    if let Some(package) =
        argument.strip_prefix("-p").filter(|package| !package.is_empty() && !package.starts_with('='))
    {
        return ("-p", Some(package.to_owned()));
    }
    argument.split_once('=').map_or((argument, None), |(name, value)| (name, Some(value.to_owned())))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn words(line: &str) -> Vec<OsString> {
        line.split(' ').map(OsString::from).collect()
    }

    #[test]
    fn options_before_the_command_go_to_cargo() {
        let line =
            words("-p lock --release --features fuzz,list -j 4 --color=never --package=queue -pset fuzz --seeds 5");
        let (options, command) = CargoOptions::split(line).expect("valid");
        assert_eq!(options.packages, ["lock", "queue", "set"]);
        assert_eq!(options.others, ["--release", "--features", "fuzz,list", "-j", "4", "--color=never"]);
        assert_eq!(options.resolving, ["--features", "fuzz,list"]);
        assert_eq!(command, ["fuzz", "--seeds", "5"]);
        let program = "cargo squall -p lock --release --features fuzz,list -j 4 --color=never --package=queue -pset";
        assert_eq!(options.program(), program);
        let selects_everything =
            |line: &str| CargoOptions::split(words(line)).is_ok_and(|(options, _)| options.select_everything());
        assert!(selects_everything("--locked --release fuzz") && !selects_everything("--test=lock fuzz"));
        assert_eq!(CargoOptions::split(words("-p")).expect_err("no value").to_string(), "-p: expected a value");
    }

    #[test]
    fn merge_base_uses_neither_the_manifest_nor_the_target_directory_of_the_project() {
        let line = ["--manifest-path", "my lock/Cargo.toml", "--target-dir=/built", "list"].map(OsString::from);
        let (options, _) = CargoOptions::split(line.into()).expect("valid");
        assert_eq!((options.directory(), options.others.len()), (Path::new("my lock"), 0));
        assert_eq!(options.variables().expect("a current directory"), vec![("CARGO_TARGET_DIR", "/built".into())]);
        assert_eq!(options.program(), "cargo squall --manifest-path 'my lock/Cargo.toml' --target-dir=/built");
        let (options, _) = CargoOptions::split(words("--manifest-path Cargo.toml list")).expect("valid");
        assert_eq!(options.directory(), Path::new("."));
    }

    #[test]
    fn own_options_may_stand_among_those_of_cargo() {
        let (mut options, rest) = CargoOptions::split(words("--timings --instrument -p list list")).expect("valid");
        assert_eq!(rest, ["--instrument", "list"]);
        options.instruments = true;
        assert_eq!(options.program(), "cargo squall --instrument --timings -p list");
    }
}
