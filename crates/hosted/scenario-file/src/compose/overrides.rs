//! Finds the files that Compose would merge into the one that the user has named.

use super::mounts::absolute;
use super::variables::Variables;
use crate::mistake::{KeyPosition, Mistake, Problem};

/// Without `--file`, Compose takes the first file of each list that exists.
const NAMES: [&str; 4] = ["compose.yaml", "compose.yml", "docker-compose.yml", "docker-compose.yaml"];
const OVERRIDES: [&str; 4] =
    ["compose.override.yml", "compose.override.yaml", "docker-compose.override.yml", "docker-compose.override.yaml"];

pub(super) struct ComposeFile {
    pub(super) top: KeyPosition,
    pub(super) text: String,
}

/// Returns the named file, and then those that override it.
///
/// A user must name a file, so that cannot mean `--file`. The others apply if it is the one with which `docker compose` in its folder begins.
pub(super) fn files(name: &str, text: &str, variables: &mut Variables<'_>) -> Result<Vec<ComposeFile>, Mistake> {
    let mut files = vec![ComposeFile { top: KeyPosition::default(), text: text.to_owned() }];
    let (listed, separator) = (variables.get("COMPOSE_FILE"), variables.get("COMPOSE_PATH_SEPARATOR"));
    let inputs = &mut *variables.inputs;
    let separator = separator.as_deref().filter(|it| !it.is_empty()).unwrap_or(":");
    let candidates = match listed.as_deref().map(|listed| listed.split(separator)) {
        Some(mut names) => {
            let is_first =
                names.next().is_some_and(|it| absolute(&inputs.origin, it) == absolute(&inputs.origin, name));
            if !is_first {
                inputs.warn(format!(
                    "COMPOSE_FILE does not apply: seen from the directory of {name}, the list begins with another file"
                ));
            }
            Vec::from_iter(names.filter(|_| is_first))
        }
        // A bundle has only the files that were read.
        None if NAMES.into_iter().find(|it| *it == name || inputs.has_file(it)) == Some(name) => OVERRIDES.into(),
        None => Vec::new(),
    };
    for other in candidates {
        let refuse = |problem: Problem| KeyPosition::in_file(other).refuse(problem);
        let Some(text) = inputs.settings(other).map_err(refuse)? else {
            KeyPosition::in_file(other).require(listed.is_none(), "this file, because COMPOSE_FILE lists it")?;
            continue;
        };
        inputs.warn(format!("merging {other} into {name}"));
        // So a case warns if the file has changed.
        inputs.copies.insert(format!("text of {other}"), text.clone().into());
        files[0].top = KeyPosition::in_file(name);
        files.push(ComposeFile { top: KeyPosition::in_file(other), text });
        if listed.is_none() {
            break;
        }
    }
    let stem = name.rsplit_once('.').map_or(name, |(stem, _)| stem);
    let similar = ["yaml", "yml"].map(|end| format!("{stem}.override.{end}"));
    if let Some(other) = similar.iter().find(|other| files.len() == 1 && listed.is_none() && inputs.has_file(other)) {
        inputs.warn(format!("{other} is not read, because Compose would not merge it; COMPOSE_FILE can list both"));
    }
    Ok(files)
}
