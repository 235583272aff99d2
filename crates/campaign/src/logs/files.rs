//! A file with the output of each process.

use std::collections::BTreeMap;
use std::path::Path;
use std::{fs, io};

use sim::{Event, NodeId, NodeNames, ProcessEvent, Record};

use super::text::plain;

/// The output of each process, over all its boots.
#[derive(Default)]
pub(crate) struct LogFiles {
    names: NodeNames,
    texts: BTreeMap<NodeId, String>,
}

impl LogFiles {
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
        let text = self.texts.entry(node).or_default();
        text.extend(lines.split('\n').map(|line| format!("{:?}  {line}\n", record.time)));
    }

    /// Writes files such as `db2.log` and `c1.log`, and returns their names.
    pub(crate) fn write(&self, folder: &Path) -> io::Result<Vec<String>> {
        let write = |(node, text): (&NodeId, &String)| {
            let name = format!("{}.log", self.names.of(*node).unwrap_or(&node.to_string()));
            fs::write(folder.join(&name), text).map(|()| name)
        };
        self.texts.iter().map(write).collect()
    }
}
