//! The build with probes. Cargo starts this program in front of rustc, which lets it treat the crates of the harness differently.

#![expect(clippy::disallowed_methods, reason = "cargo passes variables to a wrapper, and no simulation runs here")]

use std::ffi::OsString;
use std::path::{Path, PathBuf};
use std::process::{Command, ExitCode};
use std::{env, fs, io};

use serde_json::Value;

use crate::error::Error;

/// The option that asks for this build.
pub const OPTION: &str = "--instrument";

/// The field of a report from this build.
pub const FIELD: &str = "instrumented";

/// The variable that makes this program the wrapper of rustc. It has the object file of the runtime.
const RUNTIME: &str = "SQUALL_RUNTIME";

/// The variables that only the build needs.
pub const VARIABLES: [&str; 3] = [RUNTIME, "RUSTC_WRAPPER", "CARGO_BUILD_BUILD_DIR"];

const SOURCE: &str = include_str!("../runtime/runtime.rs");

/// The packages without probes.
pub const HARNESS: [&str; 20] = [
    "squall",
    "squall-adapters",
    "squall-applications",
    "squall-async",
    "squall-binary",
    "squall-campaign",
    "squall-clients",
    "squall-databases",
    "squall-decoders",
    "squall-explain",
    "squall-fault-sweep",
    "squall-history",
    "squall-intercept",
    "squall-oracle",
    "squall-os",
    "squall-programs",
    "squall-scenario-file",
    "squall-shrink",
    "squall-sim",
    "squall-wire",
];

/// Both passes of LLVM run on stable Rust. In a function without its attribute, that of ThreadSanitizer replaces only atomic operations.
const PROBES: [&str; 2] = [
    "-Cpasses=sancov-module function(tsan)",
    "-Cllvm-args=-sanitizer-coverage-level=3 -sanitizer-coverage-trace-pc-guard -sanitizer-coverage-pc-table \
     -sanitizer-coverage-prune-blocks=0 -tsan-instrument-func-entry-exit=0",
];

/// The folder of an instrumented build.
pub struct Build(PathBuf);

impl Build {
    /// Compiles the runtime with the compiler of the project in `directory`, unless the folder has it. `cargo` is the version of cargo.
    pub fn prepare(scratch: &Path, directory: &Path, cargo: &str) -> Result<Build, Error> {
        if !cfg!(target_os = "linux") {
            return Err(Error::expected(OPTION, "Linux"));
        }
        let build = Build(scratch.join("instrumented"));
        let describe = |error: io::Error| Error::file(&build.0, error);
        // Cargo does not see what a wrapper adds, and would keep the programs of another version.
        let (stamp, version) = (build.0.join("version"), [cargo, include_str!("instrument.rs"), SOURCE].concat());
        if fs::read_to_string(&stamp).is_ok_and(|known| known == version) {
            return Ok(build);
        }
        if build.0.exists() {
            fs::remove_dir_all(&build.0).map_err(describe)?;
        }
        let source = build.runtime().with_extension("rs");
        fs::create_dir_all(&build.0).and_then(|()| fs::write(&source, SOURCE)).map_err(describe)?;
        let mut rustc = Command::new(env::var_os("RUSTC").unwrap_or("rustc".into()));
        rustc.args(["--edition=2024", "--crate-type=lib", "--emit=obj", "--cap-lints=allow", "-Ccodegen-units=1"]);
        rustc.args(["-Copt-level=3", "-Cpanic=abort", "-Cforce-frame-pointers", "-o"]).args([build.runtime(), source]);
        if !crate::child::run(rustc.current_dir(directory))
            .map_err(|error| Error::about("rustc", error))?
            .status
            .success()
        {
            return Err(Error::RuntimeDoesNotBuild);
        }
        fs::write(&stamp, version).map_err(describe)?;
        Ok(build)
    }

    /// Lets `cargo test` make this build. Only with a target does rustc tell the tests from build scripts and macros.
    pub fn apply(&self, test: &mut Command, target: Option<&str>) -> Result<(), Error> {
        let wrapper = env::current_exe().map_err(|error| Error::about(OPTION, error))?;
        // A build directory from the configuration has the files of the ordinary build, and cargo would take them.
        test.envs(VARIABLES.into_iter().zip([self.runtime(), wrapper, self.0.clone()]))
            .arg("--target-dir")
            .arg(&self.0);
        test.args(target.into_iter().flat_map(|target| ["--target", target]));
        Ok(())
    }

    fn runtime(&self) -> PathBuf {
        self.0.join("squall_runtime.o")
    }
}

/// Runs rustc with further flags, if cargo has started this program as its wrapper.
pub fn wrap() -> Option<ExitCode> {
    let (runtime, mut arguments) = (env::var_os(RUNTIME)?, env::args_os().skip(1));
    let mut rustc = Command::new(arguments.next()?);
    let arguments: Vec<OsString> = arguments.collect();
    rustc.args(&arguments);
    if arguments.iter().any(|argument| argument == "--target") {
        let package = env::var("CARGO_PKG_NAME").unwrap_or_default();
        let has_lines = arguments.iter().any(|argument| argument == "debuginfo=2" || argument == "debuginfo=full");
        rustc.args(flags(&package, has_lines)).arg([OsString::from("-Clink-arg="), runtime].join("".as_ref()));
    }
    let code = rustc.status().inspect_err(|error| eprintln!("sim: rustc: {error}")).ok().and_then(|it| it.code());
    Some(code.and_then(|code| u8::try_from(code).ok()).map_or(ExitCode::FAILURE, ExitCode::from))
}

fn flags(package: &str, has_lines: bool) -> Vec<&'static str> {
    let mut flags = vec!["-Cforce-frame-pointers", "-Cstrip=none"];
    if HARNESS.contains(&package) {
        // Below this level, crates share their copies of generic functions. A user's `Mutex::lock` would then call the harness's
        // `compare_exchange`, which has no probe, and the kernel would run probes outside of any turn.
        flags.extend(["-Copt-level=2", "-Cdebuginfo=0"]);
    } else {
        flags.extend(PROBES.into_iter().chain((!has_lines).then_some("-Cdebuginfo=1")));
    }
    flags
}

/// Whether a file is a case or a report from this build.
pub fn is_needed_by(file: &Path) -> bool {
    let is_json = file.extension().is_some_and(|extension| extension == "json") && file.is_file();
    let text = is_json.then(|| fs::read(file).ok()).flatten().unwrap_or_default();
    let json: Value = serde_json::from_slice(&text).unwrap_or_default();
    json[FIELD] == true || json["knobs"][sim::INSTRUMENTED] == 1
}
