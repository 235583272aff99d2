//! The options that no single test can handle.

use std::env;
use std::path::{Path, PathBuf};

use campaign::cli::{shell_quoted, writable};

use crate::instrument;

/// The help for options that only this program has.
pub const HELP: &str = "
Only for `cargo squall`:
  -p, --package NAME         Use only the tests of this package; can be repeated
  --release, --features F…   Options before the command go to `cargo test`
  --instrument               Build with probes, so that threads also switch between system calls
  fuzz --coverage FILE       Write the lines that have run as LCOV; implies --instrument
  fuzz --against REV         Report failures that the merge base with REV has too, but exit with 0";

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
    typed: Vec<String>,
}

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
    /// Splits the arguments into these options and the command with its own.
    pub fn split(arguments: Vec<String>) -> Result<(CargoOptions, Vec<String>), String> {
        let instruments = needs_probes(&arguments);
        let typed = instruments.then(|| instrument::OPTION.to_owned()).into_iter().collect();
        let mut options = CargoOptions { instruments, typed, ..CargoOptions::default() };
        let mut arguments = arguments.into_iter().filter(|argument| argument != instrument::OPTION).peekable();
        while let Some(option) = arguments.next_if(|argument| argument.starts_with('-')) {
            let mut words = vec![option.clone()];
            let (name, mut value) = parted(&option);
            if value.is_none() && WITH_VALUE.contains(&name) {
                value = Some(arguments.next().ok_or_else(|| format!("{name}: expected a value"))?);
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
        Ok((options, arguments.collect()))
    }

    /// Returns the directory of the project. Cargo starts there, because the merge base needs a manifest of its own.
    pub fn directory(&self) -> &Path {
        let directory = self.manifest.as_deref().and_then(Path::parent);
        directory.filter(|directory| !directory.as_os_str().is_empty()).unwrap_or(Path::new("."))
    }

    /// Returns the variables for cargo in this directory.
    pub fn variables(&self) -> Result<Variables, String> {
        let Some(target) = &self.target else { return Ok(Vec::new()) };
        let here = env::current_dir().map_err(|error| format!("the current directory: {error}"))?;
        Ok(vec![("CARGO_TARGET_DIR", here.join(target))])
    }

    /// Whether the tests of all packages are built.
    pub fn select_everything(&self) -> bool {
        let leaves_out = |option: &String| ["--exclude", "--no-default-features"].contains(&parted(option).0);
        self.packages.is_empty() && !selects_targets(&self.others) && !self.others.iter().any(leaves_out)
    }

    /// Returns the command that starts this program with the same options, for printed hints.
    pub fn program(&self) -> String {
        let typed = self.typed.iter().map(|word| shell_quoted(Path::new(word)));
        ["cargo".to_owned(), "squall".to_owned()].into_iter().chain(typed).collect::<Vec<_>>().join(" ")
    }
}

/// Whether an option or an input needs the instrumented build. A report that the command only writes or compares does not.
fn needs_probes(arguments: &[String]) -> bool {
    let is_input = |pair: &&[String]| !["--json", "--previous", "--save"].contains(&pair[0].as_str());
    arguments.iter().any(|argument| argument == instrument::OPTION || parted(argument).0 == "--coverage")
        || arguments.windows(2).filter(is_input).any(|pair| instrument::is_needed_by(pair[1].as_ref()))
}

/// Returns the value of an option, in either form.
pub fn value_of(arguments: &[String], option: &str) -> Option<String> {
    let position = arguments.iter().position(|argument| parted(argument).0 == option)?;
    parted(&arguments[position]).1.or_else(|| arguments.get(position + 1).cloned())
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

/// The options of `fuzz` and `merge` that concern all tests together.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct FuzzOptions {
    /// `--against REV`: failures that the merge base has too do not count.
    pub against: Option<String>,
    /// `--out DIR`: the folder for new cases. Those of the merge base go elsewhere.
    pub out: Option<String>,
    /// `--json FILE`.
    pub json: Option<PathBuf>,
    /// `--junit FILE`.
    pub junit: Option<PathBuf>,
    /// `--markdown FILE`.
    pub markdown: Option<PathBuf>,
    /// `--coverage FILE`.
    pub coverage: Option<PathBuf>,
}

impl FuzzOptions {
    /// Splits the arguments of `fuzz` into these options and all others.
    pub fn split(arguments: Vec<String>) -> Result<(FuzzOptions, Vec<String>), String> {
        let mut options = FuzzOptions::default();
        let mut others = Vec::new();
        let mut arguments = arguments.into_iter();
        while let Some(argument) = arguments.next() {
            let (name, value) = parted(&argument);
            if !["--against", "--out", "--json", "--junit", "--markdown", "--coverage"].contains(&name) {
                others.push(argument);
                continue;
            }
            let value = value.or_else(|| arguments.next()).ok_or_else(|| format!("{name}: expected a value"))?;
            match name {
                "--against" => options.against = Some(value),
                "--out" => options.out = Some(value),
                "--json" => options.json = Some(value.into()),
                "--junit" => options.junit = Some(value.into()),
                "--coverage" => options.coverage = Some(value.into()),
                _ => options.markdown = Some(value.into()),
            }
        }
        Ok((options, others))
    }

    /// Checks before the campaign whether its reports can be written.
    pub fn check_files(&self) -> Result<(), String> {
        let files = [
            ("--json", &self.json),
            ("--junit", &self.junit),
            ("--markdown", &self.markdown),
            ("--coverage", &self.coverage),
        ];
        files.into_iter().try_for_each(|(option, file)| file.as_ref().map_or(Ok(()), |file| writable(option, file)))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn words(line: &str) -> Vec<String> {
        line.split(' ').map(str::to_owned).collect()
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
        assert_eq!(CargoOptions::split(words("-p")).expect_err("no value"), "-p: expected a value");
    }

    #[test]
    fn merge_base_uses_neither_the_manifest_nor_the_target_directory_of_the_project() {
        let line = ["--manifest-path", "my lock/Cargo.toml", "--target-dir=/built", "list"].map(str::to_owned);
        let (options, _) = CargoOptions::split(line.into()).expect("valid");
        assert_eq!((options.directory(), options.others.len()), (Path::new("my lock"), 0));
        assert_eq!(options.variables(), Ok(vec![("CARGO_TARGET_DIR", "/built".into())]));
        assert_eq!(options.program(), "cargo squall --manifest-path 'my lock/Cargo.toml' --target-dir=/built");
        let (options, _) = CargoOptions::split(words("--manifest-path Cargo.toml list")).expect("valid");
        assert_eq!(options.directory(), Path::new("."));
    }

    #[test]
    fn options_for_all_tests_are_separated() {
        let line = words("fuzz --junit=a.xml raft --against main");
        let (options, others) = FuzzOptions::split(line).expect("valid");
        assert_eq!(others, ["fuzz", "raft"]);
        assert_eq!((options.against.as_deref(), options.junit), (Some("main"), Some("a.xml".into())));
        assert_eq!(FuzzOptions::split(words("fuzz --json")).expect_err("no value"), "--json: expected a value");
    }

    #[test]
    fn report_in_a_missing_folder_is_refused() {
        let (options, _) = FuzzOptions::split(words("fuzz --markdown no/such/folder/a.md")).expect("valid");
        let expected = "--markdown no/such/folder/a.md: expected a file in an existing directory";
        assert_eq!(options.check_files(), Err(expected.to_owned()));
    }
}
