//! The cases that a campaign stores while its seeds still run, so that a kill loses no failure.
//!
//! Which seed shows a failure first depends on the threads. So these files decide nothing: the final cases replace them. A file is only
//! ever replaced by a case of the same finding.

use std::io;
use std::path::{Path, PathBuf};
use std::sync::{Mutex, MutexGuard, PoisonError};

use super::parts::FirstPart;
use crate::corpus;
use crate::corpus::store::unused;
use crate::run::Failure;
use crate::triage::{ALIKE_MAX, FailedRun, FailureKey, RunNovelty, admit};

/// The most failures of one signature with such a case. A text with a random word makes each failure unlike all others.
const SIGNATURE_MAX: usize = 100;

/// The failures so far.
#[derive(Default)]
pub(super) struct Provisional {
    entries: Mutex<Vec<Entry>>,
    pub(super) first_part: FirstPart,
}

struct Entry {
    scenario: String,
    failed_run: FailedRun,
    /// The name under which it was announced.
    name: Option<u64>,
    /// The file, while it is provisional.
    path: Option<PathBuf>,
}

/// The file for the final case of a finding.
pub(super) struct FinalFile {
    pub(super) path: PathBuf,
    /// Whether the name of the finding names the file, in place of a seed.
    pub(super) is_named: bool,
    /// Whether the file has a provisional case of this finding.
    pub(super) is_provisional: bool,
}

impl Provisional {
    /// Stores the case of a failure, and returns its file. Returns `None` if earlier cases stand for it. The file gets the
    /// [name](FailedRun::name_after) of the finding if the campaign `goes_on`.
    pub(super) fn store(
        &self,
        failure: &Failure,
        directory: &Path,
        by: &str,
        goes_on: bool,
    ) -> Option<io::Result<PathBuf>> {
        let (scenario, failed_run) = (&failure.stored.case.scenario, failure.failed_run());
        // The lock is held during the write. So no seed counts as failed before its failure has a file.
        let mut entries = self.entries();
        let earlier = entries
            .iter()
            .filter(|it| it.scenario == *scenario && it.failed_run.key.signature() == failed_run.key.signature());
        let known = Vec::from_iter(earlier.clone().map(|it| it.failed_run.clone()));
        let name = failed_run.name_after(&known);
        let is_new = match failed_run.name() {
            Some(_) => name.is_some() && admit(&known, &failed_run) == RunNovelty::New,
            None => {
                let alike = earlier.clone().filter(|it| it.failed_run.key.is_alike(&failed_run.key)).count();
                known.len() < SIGNATURE_MAX && alike < ALIKE_MAX && !known.contains(&failed_run)
            }
        };
        if !is_new {
            return None;
        }
        let written = match name.filter(|_| goes_on) {
            Some(name) => {
                let path = unused(&corpus::named_path(directory, failure, name));
                corpus::write(&path, &corpus::with_origin(&failure.clone().keeping_message(), by))
                    .map(|()| (path, true))
            }
            None => write(failure, directory, by),
        };
        let path = written.as_ref().ok().filter(|(_, is_new)| *is_new).map(|(path, _)| path.clone());
        entries.push(Entry { scenario: scenario.clone(), failed_run, name, path });
        Some(written.map(|(path, _)| path))
    }

    /// Returns the file for the final case of a finding with these runs, and gives it up if it is provisional. An
    /// `earlier` campaign may have stored the finding.
    pub(super) fn final_file(
        &self,
        failure: &Failure,
        name: Option<u64>,
        runs: &[FailedRun],
        earlier: Option<&Path>,
        directory: &Path,
    ) -> Option<FinalFile> {
        let (path, failed_run) =
            (corpus::named_path(directory, failure, name.unwrap_or(failure.file_number())), failure.failed_run());
        let is_own = |entry: &Entry, file: &Path| match name {
            Some(_) => runs.contains(&entry.failed_run) && file.parent() == path.parent(),
            None => entry.failed_run == failed_run && file == path,
        };
        let mut entries = self.entries();
        let own = entries.iter_mut().find(|entry| entry.path.as_deref().is_some_and(|file| is_own(entry, file)));
        if let Some(path) = own.and_then(|entry| entry.path.take()) {
            return Some(FinalFile { path, is_named: name.is_some(), is_provisional: true });
        }
        name?;
        // With several jobs, a later seed with another trigger can have been first.
        let is_taken = entries
            .iter()
            .any(|it| it.scenario == failure.stored.case.scenario && it.name == name && !runs.contains(&it.failed_run));
        let path = earlier.map_or_else(|| if is_taken { unused(&path) } else { path }, Path::to_owned);
        Some(FinalFile { path, is_named: true, is_provisional: false })
    }

    /// Gives up the files of a scenario, with their failures.
    pub(super) fn take(&self, scenario: &str) -> Vec<(FailureKey, PathBuf)> {
        let mut entries = self.entries();
        let own = entries.iter_mut().filter(|entry| entry.scenario == scenario);
        own.filter_map(|entry| Some((entry.failed_run.key.clone(), entry.path.take()?))).collect()
    }

    fn entries(&self) -> MutexGuard<'_, Vec<Entry>> {
        self.entries.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

/// Returns the file with this run, and whether it is new. The name of the seed may belong to the case of an earlier campaign.
fn write(failure: &Failure, directory: &Path, by: &str) -> io::Result<(PathBuf, bool)> {
    let (stored, default) = (corpus::with_origin(failure, by), corpus::path(directory, failure));
    let has_this_run = corpus::read(&default).is_ok_and(|other| corpus::is_same_run(&other, &stored));
    let beside = default.with_extension(format!("{}.json", failure.digest));
    let path = if default.exists() && !has_this_run { beside } else { default };
    if path.exists() {
        return Ok((path, false));
    }
    corpus::write(&path, &stored).map(|()| (path, true))
}
