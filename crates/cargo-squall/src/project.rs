//! The packages of a project that use simulations, and their test programs.

use std::collections::BTreeMap;
use std::ffi::OsString;
use std::fs::OpenOptions;
use std::io::Write;
use std::path::{Path, PathBuf};
use std::process::{Command, ExitCode, Stdio};
use std::{env, fs, io, process};

use serde::Deserialize;

use crate::child;
use crate::error::Error;
use crate::instrument::{self, Build};
use crate::options::{CargoOptions, Variables, selects_targets};
use crate::users::{Package, Target, users};

/// A project with its test programs.
pub struct Project {
    /// The directory of the workspace. Paths of cases are relative to it.
    pub root: PathBuf,
    /// The directory for files of this tool.
    pub scratch: PathBuf,
    pub programs: Vec<Program>,
}

/// A test program of one package.
#[derive(Clone, Debug)]
pub struct Program {
    pub path: PathBuf,
    pub package: String,
    /// The directory of the package.
    pub directory: PathBuf,
    /// The variables that cargo gives to the program.
    pub variables: BTreeMap<String, String>,
}

/// The first argument if cargo starts this program in place of a test program.
pub const RECORDS: &str = "record-variables";

#[derive(Deserialize)]
struct Metadata {
    packages: Vec<Package>,
    target_directory: PathBuf,
    workspace_root: PathBuf,
}

/// A message of `cargo test --no-run`. Other kinds of message lack the fields.
#[derive(Deserialize)]
struct Artifact {
    target: Option<Target>,
    manifest_path: Option<PathBuf>,
    executable: Option<PathBuf>,
    profile: Option<Profile>,
}

#[derive(Deserialize)]
struct Profile {
    test: bool,
}

impl Project {
    /// Builds the tests of all packages that reach `squall`, or of the selected ones.
    pub fn build(directory: &Path, variables: &Variables, options: &CargoOptions) -> Result<Project, Error> {
        let cargo = || cargo_in(directory, variables);
        let Metadata { packages, target_directory, workspace_root } = metadata(cargo())?;
        let version = output(cargo().arg("-vV"))?.unwrap_or_default();
        let host = host_in(&version);
        let packages = users(packages, &options.packages, || all_packages(cargo(), host, options))?;

        let scratch = target_directory.join("squall");
        let build = options.instruments.then(|| Build::prepare(&scratch, directory, &version)).transpose()?;
        let cargo_test = || {
            let (mut test, lacks_target) = (cargo(), !options.has_target());
            test.arg("test").args(&options.others);
            build.iter().try_for_each(|build| build.apply(&mut test, lacks_target.then_some(host))).and(Ok(test))
        };
        let mut test = cargo_test()?;
        test.args(["--no-run", "--message-format=json-render-diagnostics"]);
        test.args(packages.iter().flat_map(|package| ["--package", &package.name]));
        let messages = output(&mut test)?.ok_or(Error::TestsDoNotBuild)?;
        let artifacts = messages.lines().filter_map(|line| serde_json::from_slice::<Artifact>(line.as_bytes()).ok());
        let artifacts: Vec<Artifact> = artifacts.collect();
        if !selects_targets(&options.others) {
            unbuilt(&packages, &artifacts).for_each(|line| eprintln!("sim: {line}"));
        }
        let mut programs: Vec<Program> =
            artifacts.into_iter().filter_map(|artifact| program(artifact, &packages)).collect();
        // Cargo reports them in the order of the compilation.
        programs.sort_by(|one, other| one.path.cmp(&other.path));
        let mut test = cargo_test()?;
        test.args(packages.iter().flat_map(|package| ["--package", &package.name]));
        let started = started(test, host, &options.others, &scratch)?;
        for program in &mut programs {
            program.variables = started.get(&program.path).cloned().unwrap_or_default();
            program.variables.retain(|name, _| build.is_none() || !instrument::VARIABLES.contains(&name.as_str()));
        }
        Ok(Project { root: workspace_root, scratch, programs })
    }
}

/// The variables of each test program, by its path.
type StartedPrograms = BTreeMap<PathBuf, BTreeMap<String, String>>;

/// Builds the test programs that `cargo test` would run with these options, whether or not they use simulations.
pub fn test_programs(options: &CargoOptions) -> Result<StartedPrograms, Error> {
    let variables = options.variables()?;
    let cargo = || cargo_in(options.directory(), &variables);
    let scratch = metadata(cargo())?.target_directory.join("squall");
    let test = || {
        let mut test = cargo();
        test.arg("test").args(&options.others).args(options.packages.iter().flat_map(|name| ["--package", name]));
        test
    };
    output(test().arg("--no-run"))?.ok_or(Error::TestsDoNotBuild)?;
    started(test(), host_in(&output(cargo().arg("-vV"))?.unwrap_or_default()), &options.others, &scratch)
}

fn cargo_in(directory: &Path, variables: &Variables) -> Command {
    let mut cargo = Command::new("cargo");
    cargo.current_dir(directory).envs(variables.iter().map(|(name, value)| (name, value)));
    cargo
}

fn metadata(mut cargo: Command) -> Result<Metadata, Error> {
    let text = output(cargo.args(["metadata", "--no-deps", "--format-version=1"]))?;
    let text = text.ok_or(Error::NoProject)?;
    serde_json::from_slice(text.as_bytes()).map_err(|error| Error::about("cargo metadata", error))
}

/// Finds the platform in the output of `cargo -vV`.
fn host_in(version: &str) -> &str {
    version.lines().find_map(|line| line.strip_prefix("host: ")).unwrap_or_default()
}

/// Returns the variables of each test program. Only cargo knows all of them, such as those in its configuration and the path of
/// dynamic libraries. So it starts this program in front of each test program.
fn started(mut test: Command, host: &str, options: &[String], scratch: &Path) -> Result<StartedPrograms, Error> {
    let describe = |error: io::Error| Error::about("the variables of the tests", error);
    fs::create_dir_all(scratch).map_err(describe)?;
    let file = scratch.join(format!("variables-{}.txt", process::id()));
    fs::write(&file, "").map_err(describe)?;
    let runner = [env::current_exe().map_err(describe)?, RECORDS.into(), file.clone()];
    let runner = serde_json::to_string(&runner).map_err(|error| describe(error.into()))?;
    for target in [host, "'cfg(all())'"] {
        test.args(["--config", &format!("target.{target}.runner={runner}")]);
    }
    // Without a selection, cargo would also compile the examples in the documentation.
    if !selects_targets(options) {
        test.arg("--tests");
    }
    child::run(test.stdout(Stdio::null()).stderr(Stdio::null())).map_err(describe)?;
    let text = fs::read_to_string(&file).map_err(describe)?;
    fs::remove_file(&file).map_err(describe)?;
    Ok(text.lines().filter_map(|line| serde_json::from_slice(line.as_bytes()).ok()).collect())
}

/// Writes the variables of this process to a file, if cargo started it in place of a test program.
pub fn record(arguments: &[OsString]) -> Option<ExitCode> {
    let [RECORDS, file, program, ..] = arguments.iter().map_while(|word| word.to_str()).collect::<Vec<_>>()[..] else {
        return None;
    };
    let variables =
        env::vars_os().filter_map(|(name, value)| Some((name.into_string().ok()?, value.into_string().ok()?)));
    let line = serde_json::to_string(&(program, variables.collect::<BTreeMap<String, String>>()));
    let line = line.expect("variables are plain data") + "\n";
    let written = OpenOptions::new().append(true).open(file).and_then(|mut file| file.write_all(line.as_bytes()));
    Some(if written.is_ok() { ExitCode::SUCCESS } else { ExitCode::FAILURE })
}

/// Returns the members with all their dependencies, if cargo can list them. The build reports a real mistake.
fn all_packages(mut metadata: Command, host: &str, options: &CargoOptions) -> Option<Vec<Package>> {
    metadata.args(["metadata", "--format-version=1", "--filter-platform", host]).args(&options.resolving);
    let printed = child::run(metadata.stdout(Stdio::piped()).stderr(Stdio::null())).ok()?.stdout;
    serde_json::from_slice::<Metadata>(&printed).ok().map(|metadata| metadata.packages)
}

/// Returns a line for each test that cargo has left out without a word, because a feature is off.
fn unbuilt(packages: &[Package], artifacts: &[Artifact]) -> impl Iterator<Item = String> {
    let is_built =
        |target: &Target| artifacts.iter().flat_map(|it| &it.target).any(|it| it.src_path == target.src_path);
    let targets = packages.iter().flat_map(|package| &package.targets);
    let unbuilt =
        targets.filter(move |target| target.test && !target.required_features.is_empty() && !is_built(target));
    unbuilt.map(|target| {
        format!("left out `{}`, which needs --features {}", target.name, target.required_features.join(","))
    })
}

fn program(artifact: Artifact, packages: &[Package]) -> Option<Program> {
    let Artifact { manifest_path, executable, profile, .. } = artifact;
    let package = packages.iter().find(|package| Some(&package.manifest_path) == manifest_path.as_ref())?;
    let directory = package.manifest_path.parent().map(Path::to_owned)?;
    let path = executable.filter(|_| profile.is_some_and(|profile| profile.test))?;
    Some(Program { path, package: package.name.clone(), directory, variables: BTreeMap::new() })
}

/// Returns the standard output of a command, or `None` if the command fails. Its errors go to the terminal.
fn output(command: &mut Command) -> Result<Option<String>, Error> {
    let ended = child::run(command.stdin(Stdio::null()).stdout(Stdio::piped()))
        .map_err(|error| Error::about("cargo", error))?;
    let text = String::from_utf8(ended.stdout).map_err(|error| Error::about("cargo", io::Error::other(error)))?;
    Ok(ended.status.success().then_some(text))
}
