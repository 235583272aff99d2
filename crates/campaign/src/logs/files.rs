//! A file with the output of each process.

use std::collections::BTreeMap;
use std::fs::{self, File};
use std::io::{self, Write};
use std::mem;
use std::path::PathBuf;

use explain::NodeNames;
use sim::{Event, NodeId, ProcessEvent, Record, Remark};

use crate::environment::outputs::Form;
use crate::secrets::without_values;
use crate::text::plain;

/// Writes the output of each process over all its boots, as the run goes.
pub(crate) struct LogFiles {
    folder: PathBuf,
    names: NodeNames,
    /// The files that exist, such as `db2.log` and `c1.log`. They are not kept open, because a case can have thousands of processes.
    files: BTreeMap<NodeId, String>,
    /// The first error.
    result: io::Result<()>,
}

impl LogFiles {
    pub(crate) fn new(folder: PathBuf) -> LogFiles {
        LogFiles { folder, names: NodeNames::default(), files: BTreeMap::new(), result: Ok(()) }
    }

    pub(crate) fn observe(&mut self, record: &Record) {
        self.names.follow(record);
        let Some(node) = record.node else { return };
        let lines = match (&record.what, record.log_line()) {
            (_, Some(line)) => plain(&line),
            (Event::Process(ProcessEvent::Supervised { .. }), _) => return,
            // A log alone does not show why it breaks off.
            (Event::Process(event), _) => plain(&format!("sim: {event}")),
            // The name of a node follows the line about its first boot.
            (Event::Remark(Remark::HostName { .. }), _) => return self.attempt(|logs| logs.rename(node)),
            _ => return,
        };
        let lines = without_values(&lines);
        let text: String = lines.split('\n').map(|line| format!("{:?}  {line}\n", record.time)).collect();
        self.attempt(|logs| logs.append(node, &text));
    }

    /// Removes the files of an attempt that the run has given up.
    pub(crate) fn start_again(&mut self) {
        self.attempt(|logs| {
            mem::take(&mut logs.files).values().try_for_each(|it| fs::remove_file(logs.folder.join(it)))
        });
    }

    /// Returns the names of the files.
    pub(crate) fn finish(self) -> io::Result<Vec<String>> {
        self.result.map(|()| self.files.into_values().collect())
    }

    /// Changes the files, unless an earlier change has failed.
    fn attempt(&mut self, change: impl FnOnce(&mut LogFiles) -> io::Result<()>) {
        if self.result.is_ok() {
            self.result = change(self);
        }
    }

    fn append(&mut self, node: NodeId, text: &str) -> io::Result<()> {
        self.rename(node)?;
        let name = self.name(node);
        let path = self.folder.join(&name);
        match self.files.insert(node, name) {
            None => fs::write(replaceable(path)?, text),
            Some(_) => File::options().append(true).open(path)?.write_all(text.as_bytes()),
        }
    }

    /// Gives the file of a process its present name.
    fn rename(&mut self, node: NodeId) -> io::Result<()> {
        let name = self.name(node);
        let Some(file) = self.files.get_mut(&node).filter(|file| **file != name) else { return Ok(()) };
        fs::rename(self.folder.join(mem::replace(file, name.clone())), replaceable(self.folder.join(name))?)
    }

    fn name(&self, node: NodeId) -> String {
        format!("{}.log", self.names.of(node).unwrap_or(&node.to_string()))
    }
}

/// Only the run tells the names of the files, so no earlier check can protect a log of the user.
fn replaceable(path: PathBuf) -> io::Result<PathBuf> {
    match path.file_name().filter(|_| Form::Log.would_destroy(&path)) {
        Some(name) => {
            Err(io::Error::other(format!("Squall has not written {name:?}; choose another place for --logs")))
        }
        None => Ok(path),
    }
}
