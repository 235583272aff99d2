//! Writes the files that each restart of a run has found, so that a bug can be seen without the simulation.
//!
//! | module | holds |
//! |---|---|
//! | here | a folder for each restart |
//! | `tree` | the files of one disk |
//! | `name` | names that are safe on the host |

mod name;
mod tree;

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::{fs, io};

use sim::file_system::{Kind, Stored};
use sim::{Case, NodeId, Record, RunOptions};

use crate::run::{RunError, Runs};
use crate::story::Restarts;

/// The folder of an export. It is empty, or does not exist yet.
pub(crate) struct Export(PathBuf);

/// The reason why an export is missing or incomplete.
#[derive(Debug, thiserror::Error)]
pub(crate) enum ExportError {
    #[error("{}: expected a new or an empty directory", .0.display())]
    Occupied(PathBuf),
    /// The program has chosen a part of the path.
    #[error("{}: {error}", .0.to_string_lossy().replace(char::is_control, "?"), error = .1)]
    Io(PathBuf, io::Error),
    #[error(transparent)]
    Run(RunError),
}

/// The files of one restart on the host.
struct Written {
    folder: PathBuf,
    notes: Vec<String>,
}

impl Export {
    /// Checks the folder, and changes nothing.
    pub(crate) fn to(folder: PathBuf) -> Result<Export, ExportError> {
        match fs::read_dir(&folder).map(|mut entries| entries.next()) {
            Ok(None) => Ok(Export(folder)),
            Ok(Some(_)) => Err(ExportError::Occupied(folder)),
            Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(Export(folder)),
            Err(error) if error.kind() == io::ErrorKind::NotADirectory => Err(ExportError::Occupied(folder)),
            Err(error) => Err(ExportError::Io(folder, error)),
        }
    }

    /// Runs a case. The last restart of `n1` gets the folder `n1`, and earlier ones get folders such as `n1-boot2`. Returns the lines
    /// for the user.
    pub(crate) fn write(&self, runs: &Runs<'_>, case: &Case) -> Result<Vec<String>, ExportError> {
        let (mut restarts, mut written, mut error) = (Restarts::default(), BTreeMap::new(), None);
        let mut write = |node: NodeId, boot: u32, files: &[Stored<'_>]| {
            // An empty disk of a node is news, but few clients have files.
            if error.is_some() || node.is_client() && files.iter().all(|file| *file.kind == Kind::Folder) {
                return;
            }
            match self.write_disk(&format!("{node}-boot{boot}"), files) {
                Ok(disk) => _ = written.insert((node, boot), disk),
                Err(cause) => error = Some(cause),
            }
        };
        let options =
            RunOptions { trace: Some(&mut |record: &Record| restarts.observe(record)), ..RunOptions::default() };
        runs.run_showing_disks(case, options, Some(&mut write)).map_err(ExportError::Run)?;
        error.map_or_else(|| self.finish(&written, &restarts), Err)
    }

    /// Runs a case as far as a moment, and gives each process a folder with the files that it sees then.
    #[cfg(feature = "cli")]
    pub(crate) fn write_at<E: From<ExportError> + From<crate::halt::HaltError>>(
        &self,
        at: sim::Time,
        runs: &Runs<'_>,
        case: &Case,
    ) -> Result<Vec<String>, E> {
        let (mut lines, mut error) = (Vec::new(), None);
        let mut write = |node: NodeId, _: u32, files: &[Stored<'_>]| match self.write_disk(&node.to_string(), files) {
            Ok(Written { folder, notes }) => {
                lines.push(format!("sim: {} has the files of {node} at {at}", folder.display()));
                lines.extend(notes.iter().map(|note| format!("  {note}")));
            }
            Err(cause) => error = Some(cause.into()),
        };
        runs.run_halted(case, (sim::Halt::new(at, None), None), RunOptions::default(), Some(&mut write))?;
        error.map_or(Ok(lines), Err)
    }

    fn write_disk(&self, name: &str, files: &[Stored<'_>]) -> Result<Written, ExportError> {
        fs::create_dir_all(&self.0).map_err(|error| ExportError::Io(self.0.clone(), error))?;
        let folder = self.0.join(name);
        let notes = tree::write(&folder, files).map_err(|(path, error)| ExportError::Io(path, error))?;
        Ok(Written { folder, notes })
    }

    /// Renames the last folder of each process, and describes all of them.
    fn finish(
        &self,
        written: &BTreeMap<(NodeId, u32), Written>,
        restarts: &Restarts,
    ) -> Result<Vec<String>, ExportError> {
        let mut lines = Vec::new();
        for (&(node, boot), Written { folder, notes }) in written {
            let is_last = written.range((node, boot + 1)..=(node, u32::MAX)).next().is_none();
            let last = self.0.join(node.to_string());
            if is_last {
                fs::rename(folder, &last).map_err(|error| ExportError::Io(last.clone(), error))?;
            }
            let folder: &Path = if is_last { &last } else { folder };
            let after = restarts.before(node, boot).map_or(String::new(), |ending| format!(" after {ending}"));
            lines.push(format!("sim: {} has the files that boot {boot} of {node} found{after}", folder.display()));
            lines.extend(notes.iter().map(|note| format!("  {note}")));
        }
        if lines.is_empty() {
            lines.push("sim: no node restarts in this run, so there are no files to export".to_owned());
        }
        Ok(lines)
    }
}
