//! The name that the file of a request had at that moment.

use std::collections::BTreeMap;

use sim::explaining::request_of;
use sim::{FileNames, NodeId, Record};

/// The names of files along a run.
#[derive(Clone, Debug, Default)]
pub(super) struct Files {
    now: FileNames,
    /// The names of each file, each with the ordinal of the first request under it.
    history: BTreeMap<(NodeId, u16), Vec<(u64, String)>>,
}

impl Files {
    pub(super) fn observe(&mut self, ordinal: u64, record: &Record) {
        self.now.follow(record);
        let Some((node, request)) = record.node.zip(request_of(&record.what)) else { return };
        let (name, names) = (self.now.of(node, request), self.history.entry((node, request.file)).or_default());
        if names.last().is_none_or(|(_, last)| *last != name) {
            names.push((ordinal, name));
        }
    }

    /// Names the file of a record with a request, as part of a sentence.
    pub(super) fn of(&self, ordinal: u64, record: &Record) -> Option<&str> {
        let names = self.history.get(&(record.node?, request_of(&record.what)?.file))?;
        names.iter().rfind(|(since, _)| *since <= ordinal).map(|(_, name)| name.as_str())
    }
}
