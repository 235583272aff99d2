//! A client to fill in, for a protocol without a built-in one.

use std::fs;
use std::path::{Path, PathBuf};

use super::draft::ScenarioDraft;
use super::{create, name_of, refuse_existing};
use crate::error::Error;

/// The first `python3` in `PATH` can be the shim of a version manager, which needs the variables of a shell.
const PYTHON: &str = "/usr/bin/python3";

/// The language of a client.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Language {
    /// It keeps its connection.
    Python,
    /// It runs a command for each operation.
    Shell,
}

/// Writes the scenario and its client, and returns the path of the client.
pub(super) fn write(draft: &mut ScenarioDraft, language: Language, port: u16) -> Result<PathBuf, Error> {
    let stem = name_of(&draft.path);
    let (name, text) = match language {
        Language::Python => (format!("{stem}-client.py"), include_str!("client.py")),
        Language::Shell => (format!("{stem}-client.sh"), include_str!("client.sh")),
    };
    let program = match language {
        Language::Python if Path::new(PYTHON).exists() => format!("\"{PYTHON}\", \"{name}\""),
        Language::Python => format!("\"python3\", \"{name}\""),
        Language::Shell => format!("\"./{name}\""),
    };
    let hosts = if draft.count > 1 { format!("{{{}.names}}", draft.group) } else { format!("{}1", draft.group) };
    draft.clients = format!(
        "[clients]\ncount = 2\ncommand = [{program}, \"{hosts}\", {port}]\nmodel = \"register\"\nskip = [\"swap\"]\n"
    );

    let path = draft.path.with_file_name(name);
    refuse_existing(&path)?;
    create(&draft.path, &draft.text())?;
    create(&path, text).inspect_err(|_| drop(fs::remove_file(&draft.path)))?;
    Ok(path)
}
