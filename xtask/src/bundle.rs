//! The program in the bundle of `campaign`. It runs for nights, so it is worth a full optimisation.

use std::ffi::OsString;
use std::path::{Path, PathBuf};
use std::process::{Command, ExitCode};
use std::{env, fs, io};

use campaign::cli::BUNDLE;

/// Replaces this program in the bundle by a release build, if it has the profile `quick`. `arguments` are those of a successful
/// `campaign`.
pub fn optimise(arguments: &[OsString]) -> ExitCode {
    match replace(&directory(arguments).join("bin").join("sim")) {
        Ok(()) => ExitCode::SUCCESS,
        Err(error) => {
            eprintln!("sim: the bundle keeps its slower program: {error}");
            ExitCode::from(70)
        }
    }
}

fn replace(bundled: &Path) -> io::Result<()> {
    let own = env::current_exe()?;
    let Some(target) = own.parent().filter(|folder| folder.ends_with("quick")).and_then(Path::parent) else {
        return Ok(());
    };
    // `--help` and a workflow for GitHub bundle nothing.
    if fs::read(bundled).ok() != Some(fs::read(&own)?) {
        return Ok(());
    }
    eprintln!("sim: building the fully optimised program for the bundle");
    let mut cargo = Command::new("cargo");
    cargo.args(["build", "--profile=full", "--locked", "--package", "xtask", "--target-dir"]).arg(target);
    if !cargo.current_dir(env!("CARGO_MANIFEST_DIR")).status()?.success() {
        return Err(io::Error::other("the release build failed"));
    }
    fs::copy(target.join("full").join("xtask").with_extension(env::consts::EXE_EXTENSION), bundled).map(drop)
}

/// Returns the value of `--dir`, or its default.
fn directory(arguments: &[OsString]) -> PathBuf {
    let joined = arguments.iter().find_map(|argument| argument.to_str()?.strip_prefix("--dir=")).map(PathBuf::from);
    let separate = arguments.iter().skip_while(|argument| *argument != "--dir").nth(1).map(PathBuf::from);
    joined.or(separate).unwrap_or_else(|| BUNDLE.into())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn both_forms_of_the_option_name_the_directory() {
        let of = |line: &str| directory(&line.split(' ').map(OsString::from).collect::<Vec<_>>());
        assert_eq!(of("campaign slurm --dir a --shards 2"), Path::new("a"));
        assert_eq!(of("campaign slurm --dir=b"), Path::new("b"));
        assert_eq!(of("campaign slurm"), Path::new(BUNDLE));
    }
}
