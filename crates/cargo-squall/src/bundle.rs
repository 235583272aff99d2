//! The programs in the bundle of `campaign`: this one, and the tests. They run on machines without cargo and sources.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::{env, fs, io};

use campaign::cli::Exit;
use serde::{Deserialize, Serialize};

use crate::error::Error;
use crate::project::{Program, Project};
use crate::session::Session;
use crate::test::{Output, Test};

/// The file beside the programs that lists the tests.
const LIST: &str = "squall-tests.json";

/// The list has no variables of cargo, because they include all secrets of the environment.
#[derive(Serialize, Deserialize)]
struct List {
    /// The command that the user typed.
    program: String,
    tests: Vec<Listed>,
}

#[derive(Serialize, Deserialize)]
struct Listed {
    scenario: String,
    name: String,
    package: String,
    file: PathBuf,
}

/// Runs the command `campaign` in one test, and adds the programs to their folder in its bundle.
pub fn write(session: &Session, arguments: &[String], programs: Option<PathBuf>) -> Result<Exit, Error> {
    let exit = session.run(session.concerned(arguments)?[0], arguments, 1, Output::Shown)?;
    if let Some(programs) = programs.filter(|_| exit == Exit::Clean) {
        copy(session, &programs).map_err(|error| Error::file(&programs, error))?;
    }
    Ok(exit)
}

/// Returns the tests beside this program, if it is part of a bundle.
pub fn shipped() -> Result<Option<Session>, Error> {
    let Ok(path) = env::current_exe().map(|program| program.with_file_name(LIST)) else { return Ok(None) };
    let Ok(text) = fs::read(&path) else { return Ok(None) };
    let List { program, tests } = serde_json::from_slice(&text).map_err(|error| Error::file(&path, error))?;
    let directory = env::current_dir().map_err(Error::current_directory)?;
    let test = |Listed { scenario, name, package, file }| {
        let (path, directory) = (path.with_file_name(file), directory.clone());
        Test { scenario, name, program: Program { path, package, directory, variables: BTreeMap::new() } }
    };
    let tests = tests.into_iter().map(test).collect();
    // Nodes share the bundle, and two of their processes can have the same id.
    let project = Project { root: directory.clone(), scratch: env::temp_dir(), programs: Vec::new() };
    Ok(Some(Session { project, tests, left_out: Vec::new(), program, directory }))
}

fn copy(session: &Session, programs: &Path) -> io::Result<()> {
    fs::copy(env::current_exe()?, programs.join("sim"))?;
    let mut tests = Vec::new();
    for Test { scenario, name, program } in session.tests.iter().cloned() {
        let file = PathBuf::from(program.path.file_name().expect("a program is a file"));
        if !programs.join(&file).exists() {
            fs::copy(&program.path, programs.join(&file))?;
        }
        tests.push(Listed { scenario, name, package: program.package, file });
    }
    fs::write(programs.join(LIST), serde_json::to_vec(&List { program: session.program.clone(), tests })?)
}
