//! A file with the output of each process.

use std::collections::BTreeMap;
use std::fs::{self, File};
use std::io::{self, Write};
use std::mem;
use std::path::PathBuf;

use sim::{Event, NodeId, NodeNames, ProcessEvent, Record};

use super::text::plain;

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
        let lines = match (&record.what, record.printed_line()) {
            (_, Some(line)) => plain(line),
            (Event::Process(ProcessEvent::Supervised { .. }), _) => return,
            // A log alone does not show why it breaks off.
            (Event::Process(event), _) => plain(&format!("sim: {event}")),
            _ => return,
        };
        if self.result.is_ok() {
            let text: String = lines.split('\n').map(|line| format!("{:?}  {line}\n", record.time)).collect();
            self.result = self.append(node, &text);
        }
    }

    /// Removes the files of an attempt that the run has given up.
    pub(crate) fn start_again(&mut self) {
        if self.result.is_ok() {
            self.result = mem::take(&mut self.files).values().try_for_each(|it| fs::remove_file(self.folder.join(it)));
        }
    }

    /// Returns the names of the files.
    pub(crate) fn finish(self) -> io::Result<Vec<String>> {
        self.result.map(|()| self.files.into_values().collect())
    }

    fn append(&mut self, node: NodeId, text: &str) -> io::Result<()> {
        let name = format!("{}.log", self.names.of(node).unwrap_or(&node.to_string()));
        let path = self.folder.join(&name);
        match self.files.insert(node, name.clone()) {
            None => return fs::write(path, text),
            // A node tells its name after the line about its first boot.
            Some(before) if before != name => fs::rename(self.folder.join(before), &path)?,
            Some(_) => {}
        }
        File::options().append(true).open(path)?.write_all(text.as_bytes())
    }
}
