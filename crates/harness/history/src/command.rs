//! The files, the verdicts and the exit code.

use std::ffi::OsString;
use std::io::{self, Write};
use std::path::{Path, PathBuf};

use campaign::cli::{Exit, parse_or_refuse};
use campaign::outputs::{self, Form, Output};
use clap::Parser;

use crate::error::{Cause, Error};
use crate::judge::judge;
use crate::options::{Options, PAGE};
use crate::report::Conclusion;
use crate::{page, read};

/// The line of this command in a list of commands.
pub const PURPOSE: &str = "Judge recorded operations of clients for linearizability or isolation";

/// Judge recorded operations of clients for linearizability or isolation
///
/// A file is a history of Jepsen, Maelstrom or Porcupine in EDN, JSON or text, a whole jepsen.log,
/// or JSON lines of your own. The exit code is 0 if all histories are valid, 1 if one is not,
/// 4 if no read of one has a response, 5 if one cannot be decided, and 64 if one cannot be read.
#[derive(Parser, Debug)]
#[command(verbatim_doc_comment)]
pub struct Arguments {
    /// The files; `-` is standard input
    #[arg(value_name = "FILE", required = true)]
    files: Vec<PathBuf>,
    #[command(flatten)]
    options: Options,
    /// File for the page [default: FILE.html]
    #[arg(long, value_name = "FILE", requires = "view", help_heading = PAGE)]
    out: Option<PathBuf>,
    /// Only write the page
    #[arg(long, requires = "view", help_heading = PAGE)]
    no_open: bool,
}

/// Runs `history` with the arguments after its name. `program` is the command before it, such as `cargo squall`.
pub fn main(program: &str, arguments: impl Iterator<Item = OsString>) -> Exit {
    parse_or_refuse(&format!("{program} history"), arguments).map_or_else(|exit| exit, |it: Arguments| it.run())
}

impl Arguments {
    /// Judges the files, and prints the results.
    pub fn run(&self) -> Exit {
        if self.out.is_some() && self.files.len() > 1 {
            eprintln!("sim: --out: expected one history, received {}", self.files.len());
            return Exit::Usage;
        }
        self.files.iter().fold(Exit::Clean, |exit, file| {
            exit.and(report(file, self).unwrap_or_else(|error| {
                print(io::stderr(), &format!("sim: {}: {error}", file.display()));
                Exit::Usage
            }))
        })
    }
}

/// Judges a file, and prints the result.
fn report(file: &Path, arguments: &Arguments) -> Result<Exit, Error> {
    let text = read::load(file).map_err(Cause::Io)?;
    let (model, report) = judge(&text, &arguments.options)?;
    let guessed = if arguments.options.model.is_none() { format!("model {model}, ") } else { String::new() };
    let heading = format!("{}: {}", file.display(), report.verdict(&guessed));
    let Conclusion::Violated { explanation, html } = &report.conclusion else {
        print(io::stdout(), &heading);
        if !report.has_read {
            let line = format!("sim: UNTESTED {}: no read has a response; record the reads too", file.display());
            print(io::stderr(), &line);
        }
        if arguments.options.view {
            print(io::stderr(), "sim: there is no violation to draw");
        }
        return Ok(match report.conclusion {
            Conclusion::Holds(_) if report.has_read => Exit::Clean,
            Conclusion::Holds(_) => Exit::Missed,
            _ => Exit::Undecided,
        });
    };
    print(io::stdout(), &format!("{heading}:"));
    explanation.iter().for_each(|line| print(io::stdout(), &format!("  {line}")));
    if let Some(html) = html {
        show(&page::whole(&heading, html), file, arguments)?;
    }
    Ok(Exit::Safety)
}

/// Writes the page of a history, and opens it.
fn show(page: &str, file: &Path, arguments: &Arguments) -> Result<(), Cause> {
    let beside = || if file == Path::new("-") { "history.html".into() } else { file.with_added_extension("html") };
    let path = arguments.out.clone().unwrap_or_else(beside);
    arguments.files.iter().for_each(|file| outputs::note_input(file));
    let (option, is_named) = if arguments.out.is_some() { ("--out", true) } else { ("--view", false) };
    outputs::check(&[Output { option, path: path.clone(), form: Form::Page, is_named }])?;
    outputs::write(&path, page).map_err(|error| Cause::Page { path: path.clone(), error })?;
    print(io::stdout(), &format!("  view: {}", path.display()));
    if !arguments.no_open && open::that_detached(&path).is_err() {
        print(io::stderr(), "sim: no browser can be started here: open the file yourself");
    }
    Ok(())
}

/// Prints one line. A control character from a file must not reach the terminal, and a closed pipe must not change the exit code.
fn print(mut stream: impl Write, line: &str) {
    let escaped =
        |letter: char| if letter.is_control() { letter.escape_default().collect() } else { letter.to_string() };
    drop(writeln!(stream, "{}", campaign::inert(&line.chars().map(escaped).collect::<String>())));
}
