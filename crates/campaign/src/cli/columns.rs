//! A trace with one column for each process.

use std::io::{self, Write};

use sim::{Case, Event, FileNames, NodeId, ProcessEvent, Record};

use crate::secrets::without_values;
use crate::text::plain;

/// Writes records as lines of a diagram.
pub(super) struct Columns {
    /// Each process with its mark in lines about others.
    lanes: Vec<(NodeId, char)>,
    names: FileNames,
}

const UP: char = '│';
const PAUSED: char = '┆';
const DOWN: char = ' ';

impl Columns {
    /// Starts with the names of the processes.
    pub(super) fn begin(case: &Case, out: &mut impl Write) -> io::Result<Columns> {
        let clients = case.workload.clients.iter().map(|client| client.id);
        let ids: Vec<NodeId> = case.nodes.iter().copied().chain(clients).collect();
        let names: String = ids.iter().map(|id| format!("{:<4}", id.to_string())).collect();
        writeln!(out, "{:>9}  {names}", "")?;
        Ok(Columns { lanes: ids.into_iter().map(|id| (id, DOWN)).collect(), names: FileNames::default() })
    }

    /// Writes a line for a record.
    pub(super) fn add(&mut self, record: &Record, out: &mut impl Write) -> io::Result<()> {
        let time = if record.is_first() { record.time.to_string() } else { String::new() };
        write!(out, "{time:>9}  ")?;
        let own = self.lanes.iter_mut().find(|(id, _)| Some(*id) == record.node);
        if let (Event::Process(event), Some((_, mark))) = (&record.what, own) {
            *mark = match event {
                ProcessEvent::Booted { .. } | ProcessEvent::Resumed => UP,
                ProcessEvent::Paused => PAUSED,
                ProcessEvent::Refused { .. } | ProcessEvent::Stopped { .. } | ProcessEvent::Died(_) => DOWN,
                _ => *mark,
            };
        }
        for (id, mark) in &self.lanes {
            write!(out, "{:<4}", if Some(*id) == record.node { '●' } else { *mark })?;
        }
        writeln!(out, " {}", without_values(&plain(&self.names.event(record))))
    }
}
