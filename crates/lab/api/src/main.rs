//! Refuses each change of the published libraries that breaks a program written against the release.
//!
//! ```text
//! api                     checks this repository against released.txt
//! api check FOLDER LIST   checks the workspace in a folder against a list
//! api list FOLDER         prints the list of the workspace in a folder
//! ```
//!
//! A list has one promise in each line. `released.txt` is the list of the latest release. That release has passed the
//! check itself, so its list includes the promises of the earlier ones. The exit code is 1 for a break,
//! and 2 if the check could not run. `crates/lab/api/README.md` says what the check refuses and what it cannot see.
//!
//! # Map
//!
//! | module | holds |
//! |---|---|
//! | `workspace` | the published packages, from cargo and rustdoc |
//! | `names` | the public paths of each item |
//! | `signature` | the text of types and bounds |
//! | `list` | the promises of a workspace |
//! | `promise` | one line of a list, and the comparison of two lists |

mod list;
mod names;
mod promise;
mod signature;
mod workspace;

use std::collections::BTreeSet;
use std::path::Path;
use std::process::ExitCode;
use std::{env, fs};

use crate::promise::Promise;
use crate::workspace::Workspace;

fn main() -> ExitCode {
    let here = Path::new(env!("CARGO_MANIFEST_DIR"));
    let arguments: Vec<String> = env::args().skip(1).collect();
    let ended = match arguments.iter().map(String::as_str).collect::<Vec<_>>()[..] {
        [] => check(&here.join("../../.."), &here.join("released.txt")),
        ["check", folder, list] => check(folder.as_ref(), list.as_ref()),
        ["list", folder] => print_list(folder.as_ref()),
        _ => Err(format!("expected `check FOLDER LIST`, `list FOLDER` or nothing, received `{}`", arguments.join(" "))),
    };
    ended.unwrap_or_else(|problem| {
        eprintln!("api: {problem}");
        ExitCode::from(2)
    })
}

fn print_list(folder: &Path) -> Result<ExitCode, String> {
    let promises = list::promises(&Workspace::read(folder)?, &BTreeSet::new());
    print!("{}", promises.iter().map(|promise| format!("{promise}\n")).collect::<String>());
    Ok(ExitCode::SUCCESS)
}

fn check(folder: &Path, list: &Path) -> Result<ExitCode, String> {
    let text = fs::read_to_string(list).map_err(|error| format!("{}: {error}", list.display()))?;
    let released: BTreeSet<Promise> = text.lines().map(Promise::parse).collect();
    if released.is_empty() {
        return Err(format!("{}: expected a list of promises, received an empty file", list.display()));
    }
    let released_types = released.iter().filter_map(Promise::declared_type).collect();
    let current = list::promises(&Workspace::read(folder)?, &released_types);
    let refusals = promise::refusals(&released, &released_types, &current);
    if refusals.is_empty() {
        println!("api: all {} promises of the release hold", released.len());
        return Ok(ExitCode::SUCCESS);
    }
    eprintln!("{}", refusals.join("\n"));
    eprintln!("api: {} refused; crates/lab/api/README.md has the rules", refusals.len());
    Ok(ExitCode::FAILURE)
}
