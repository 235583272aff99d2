//! The search for the folders and the port of a server.

use std::collections::BTreeSet;
use std::net::SocketAddr;
use std::path::{Path, PathBuf};

use campaign::plain;
use programs::host::real_files::WITHOUT_DATA;

use super::draft::ScenarioDraft;
use super::survey::{BootObservations, EPHEMERAL};
use crate::error::{Error, InitError};

/// A server stops at the first folder or file that it misses, so each one costs a boot or two.
const BOOTS_MAX: usize = 12;

/// Boots the server, and gives the draft the folders and the files that it needs.
pub(super) fn boot(draft: &mut ScenarioDraft) -> Result<BootObservations, Error> {
    let survey = add_folders(draft)?;
    // The server has started without these files. A binary file, or one that the server writes, is left over from a manual run.
    let is_input =
        |name: &&String| draft.is_text(name) && !survey.written.iter().any(|path| Path::new(path).ends_with(name));
    let has_inputs =
        Vec::from_iter(survey.hidden.iter().filter(is_input)).into_iter().filter(|it| draft.provide(it)).count() > 0;
    // Its settings may name another port.
    let survey = if has_inputs { add_folders(draft)? } else { survey };
    hide(draft, &survey.real_data)?;
    Ok(survey)
}

fn add_folders(draft: &mut ScenarioDraft) -> Result<BootObservations, Error> {
    let mut survey = BootObservations::of(draft)?;
    let Some(first) = survey.failure.clone() else { return Ok(survey) };
    for _ in 1..BOOTS_MAX {
        if survey.hidden.iter().filter(|name| draft.provide(name)).count() == 0 {
            let missed = missed_folders(draft, &survey);
            if missed.is_subset(&draft.folders) {
                break;
            }
            draft.folders.extend(missed);
        }
        survey = BootObservations::of(draft)?;
        if survey.failure.is_none() {
            return Ok(survey);
        }
    }
    let warnings = draft.warnings.iter().map(|warning| format!("warning: {warning}")).collect();
    let clues = [draft.changes(), survey.clues(), warnings].concat();
    // The guess of a folder can be the cause of the last failure.
    let last = survey.failure.filter(|last| *last != first);
    let last = last.map(|last| format!("; with new directories [{}] the server {last}", draft.quoted(&draft.folders)));
    let failure = plain(&(first + &last.unwrap_or_default()));
    Err(Error::new(InitError::Boot { program: plain(&draft.words[0]), failure, clues }))
}

/// The parts of the arguments that can be paths, as in `--dir /data` and `--dir=/data`.
fn values(draft: &ScenarioDraft) -> impl Iterator<Item = &Path> {
    draft.words[1..].iter().filter_map(|word| word.rsplit('=').next()).filter(|value| !value.is_empty()).map(Path::new)
}

fn missed_folders(draft: &ScenarioDraft, survey: &BootObservations) -> BTreeSet<String> {
    let filled = |value: &Path| {
        let numbers = (1..=draft.count).map(|number| number.to_string());
        Vec::from_iter(numbers.map(|number| {
            let value = value.to_string_lossy().replace("{name}", &format!("{}{number}", draft.group));
            PathBuf::from(value.replace("{number}", &number).replace("{address}", &format!("10.0.0.{number}")))
        }))
    };
    // A node sees the real folders, but works in one of its own.
    let is_new = |folder: &&Path| {
        let is_added = draft.folders.iter().any(|added| Path::new(added).starts_with(folder));
        folder.file_name().is_some() && !is_added && !(folder.has_root() && folder.exists())
    };
    let is_missing = |value: &PathBuf| survey.missing.iter().any(|path| Path::new(path).starts_with(value));
    // `/logs/db` can be a file or a folder, so its parent comes first.
    let named = values(draft).filter(|value| filled(value).iter().any(is_missing)).filter_map(|value| {
        value.parent().into_iter().chain(value.extension().is_none().then_some(value)).find(is_new)
    });
    let is_unnamed = |folder: &&String| values(draft).flat_map(filled).all(|value| value != Path::new(folder));
    let others = survey.missing_folders.iter().filter(is_unnamed);
    named.map(|folder| folder.display().to_string()).chain(others.cloned()).collect()
}

/// Hides these real folders, if the server boots without their data.
fn hide(draft: &mut ScenarioDraft, real: &BTreeSet<String>) -> Result<(), Error> {
    for folder in outermost(real) {
        if draft.folders.insert(folder.clone()) && BootObservations::of(draft)?.failure.is_some() {
            draft.folders.remove(folder);
            draft.keys += &format!(
                "# The server reads the real data in {}. Add that to `folders`, and create it with `init = [...]`.\n",
                draft.quoted([folder])
            );
            draft
                .warnings
                .push(format!("the server needs the real data in {folder}; prepare a new directory with `init`"));
        }
    }
    Ok(())
}

/// Guesses the port for clients. Those for peers and for metrics are mostly higher.
pub(super) fn likely_port(draft: &ScenarioDraft, survey: &BootObservations) -> u16 {
    likeliest_port(&draft.words, &survey.sockets).expect("a survey without a port has failed")
}

/// The same for a command, and its addresses with whether each is one of TCP.
pub(super) fn likeliest_port(words: &[String], sockets: &[(SocketAddr, bool)]) -> Option<u16> {
    let numbers = || words.iter().flat_map(|word| word.split(|letter: char| !letter.is_ascii_digit()));
    let ranks = sockets.iter().map(|(address, is_tcp)| {
        let (port, is_named) = (address.port(), numbers().any(|number| number.parse() == Ok(address.port())));
        (!is_named, EPHEMERAL.contains(&port), address.ip().is_loopback(), !is_tcp, port)
    });
    Some(ranks.min()?.4)
}

/// Returns the first lines of the report.
pub(super) fn findings(draft: &ScenarioDraft, survey: &BootObservations, port: u16) -> Vec<String> {
    let joined = |texts: BTreeSet<String>| Vec::from_iter(texts).join(", ");
    let sockets =
        survey.sockets.iter().map(|(address, is_tcp)| format!("{address}{}", if *is_tcp { "" } else { " (UDP)" }));
    let is_data =
        |path: &&String| !WITHOUT_DATA.iter().chain(&["/dev", "/tmp"]).any(|tree| Path::new(path).starts_with(tree));
    let written =
        draft.folders.iter().chain(&survey.created).chain(&survey.real_data).filter(is_data).cloned().collect();
    let data = joined(outermost(&written).cloned().collect());
    let data = if data.is_empty() { "none outside of its working directory" } else { &data };
    let mut lines = vec![format!("ports:   {}", joined(sockets.collect())), format!("data:    {data}")];
    if survey.sockets.iter().all(|(address, _)| address.port() != port || address.ip().is_loopback()) {
        lines.push(format!(
            "warning: port {port} is on loopback, where no client reaches it; let the server listen on 0.0.0.0"
        ));
    }
    lines
}

fn outermost(paths: &BTreeSet<String>) -> impl Iterator<Item = &String> {
    paths.iter().filter(|path| !paths.iter().any(|outer| outer < *path && Path::new(path).starts_with(outer)))
}
