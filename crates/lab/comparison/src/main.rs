//! `cargo xtask compare`.

use std::fs;
use std::path::{Path, PathBuf};
use std::process::ExitCode;

use campaign::{Base, file};
use clap::Parser;
use comparison::{DEFAULT_BASE, Report};

/// Measure Raft, Multi-Paxos, Zab and omnipaxos side by side, and write the results with their charts.
#[derive(Parser, Debug)]
#[command(name = "cargo xtask compare", max_term_width = 100)]
struct Arguments {
    /// Source of the seeds: 0x…, decimal, or a commit hash
    #[arg(long, value_name = "S", default_value = DEFAULT_BASE, value_parser = Base::parse)]
    base: Base,
    /// Folder for the document and its charts [default: `crates/lab/comparison` of this repository]
    #[arg(long, value_name = "DIR")]
    out: Option<PathBuf>,
}

/// The exit code for bad input, as in the other commands.
const USAGE: u8 = 64;

fn main() -> ExitCode {
    let Arguments { base, out } = match Arguments::try_parse() {
        Ok(arguments) => arguments,
        Err(error) => {
            drop(error.print());
            return if error.use_stderr() { USAGE.into() } else { ExitCode::SUCCESS };
        }
    };
    let folder = out.clone().unwrap_or_else(comparison::directory);
    let images = folder.join("images");
    let written = fs::create_dir_all(&images).map_err(|error| described(&images, &error)).and_then(|()| {
        let report = Report::measure(base, |experiment| eprintln!("sim: measuring {experiment}"));
        let report = if out.is_some() { report.standalone() } else { report };
        write(&report, &folder).map(|()| report.doubts)
    });
    match written {
        Ok(doubts) if doubts.is_empty() => ExitCode::SUCCESS,
        Ok(doubts) => {
            doubts.iter().for_each(|claim| eprintln!("sim: the figures do not support the text: {claim}"));
            ExitCode::FAILURE
        }
        Err(line) => {
            eprintln!("sim: {line}");
            USAGE.into()
        }
    }
}

fn write(report: &Report, folder: &Path) -> Result<(), String> {
    report.files.iter().try_for_each(|(name, text)| {
        let path = folder.join(name);
        file::write(&path, text).map_err(|error| described(&path, &error))?;
        eprintln!("sim: wrote {}", path.display());
        Ok(())
    })
}

fn described(path: &Path, error: &std::io::Error) -> String {
    format!("{}: {error}", path.display())
}
