//! Decided entries: the node applies them, answers their clients, and serves reads.

use std::rc::Rc;

use omnipaxos::util::LogEntry;
use oracle::consensus::LogFact;
use sim::{Io, NodeId, content_hash};

use super::super::command::Command;
use super::super::message::{Answer, Message, Protocol, Stretch, Wanted};
use super::super::mirror;
use super::super::usage::Misuse;
use super::Node;

/// The most commands in one read.
const STRETCH_MAX: usize = 16;

impl<const S: bool> Node<S> {
    pub(super) fn append(&mut self, client: NodeId, command: Command<S>, io: &mut Io<'_, Protocol<S>>) {
        io.fact(LogFact::Proposed { payload: content_hash(&command.0) });
        self.waiting.insert(command.0, client);
        self.paxos.append(command).expect("the cluster is never reconfigured");
    }

    pub(super) fn state_decided(&mut self, io: &mut Io<'_, Protocol<S>>) {
        let decided = self.paxos.get_decided_idx() as u64;
        if decided != self.stated.decided {
            self.stated.decided = decided;
            self.state(LogFact::Committed { index: decided }, io);
        }
        let suffix = self.paxos.read_decided_suffix(self.stated.applied as usize);
        for read in suffix.unwrap_or_default() {
            match read {
                LogEntry::Decided(command) => self.apply(command.0, io),
                LogEntry::Snapshotted(snapshotted) => {
                    // The node has already applied all entries of its own snapshots. So this one is from before the
                    // start, or from another node.
                    let is_new = snapshotted.trimmed_idx > self.stated.compacted;
                    io.reached(if is_new { "installed" } else { "restored" });
                    let new = snapshotted.snapshot.0.into_iter().skip(self.stated.applied as usize);
                    new.for_each(|name| self.apply(name, io));
                    // The log continues after the index of the snapshot, regardless of its content.
                    self.stated.applied = snapshotted.trimmed_idx as u64;
                }
                LogEntry::Trimmed(through) => self.apply_trimmed(through, io),
                LogEntry::Undecided(command) => panic!("{command:?} is not decided"),
                LogEntry::StopSign(..) => panic!("the cluster is never reconfigured"),
            }
        }
    }

    /// Applies trimmed entries. The user had applied them before the trim, and had stored the result.
    fn apply_trimmed(&mut self, through: usize, io: &mut Io<'_, Protocol<S>>) {
        let shared = Rc::clone(&self.shared);
        let applied = self.stated.applied as usize;
        for entry in shared.borrow().mirror.entries().take(through).skip(applied) {
            self.stated.applied = entry.index;
            self.state(LogFact::Applied(entry), io);
        }
    }

    fn apply(&mut self, name: u64, io: &mut Io<'_, Protocol<S>>) {
        self.stated.applied += 1;
        let index = self.stated.applied;
        self.state(LogFact::Applied(mirror::applied(index, name)), io);
        if let Some(client) = self.waiting.remove(&name) {
            io.send_after(self.last, client, Message::Answer(Answer { name, index }));
        }
    }

    /// Sends decided entries to a client. Other nodes may have decided more.
    ///
    /// The crate has no linearizable read. A user would append a read as a command. This read is as old as the state of
    /// the node, but as durable as an answer to an append: a crash does not reduce the number of decided entries.
    pub(super) fn show(&self, client: NodeId, Wanted { name, first }: Wanted, io: &mut Io<'_, Protocol<S>>) {
        let through = match self.usage.misuse {
            Some(Misuse::UndecidedRead) => self.paxos.get_accepted_idx(),
            _ => self.paxos.get_decided_idx(),
        };
        let from = first as usize - 1;
        let to = through.min(from + STRETCH_MAX);
        let read = if from < to { self.paxos.read_entries(from..to) } else { None };
        let mut stretch = Stretch { name, through: through as u64, first, commands: Vec::new() };
        for read in read.unwrap_or_default() {
            match read {
                LogEntry::Decided(command) => stretch.commands.push(command.0),
                LogEntry::Undecided(command) if self.usage.misuse == Some(Misuse::UndecidedRead) => {
                    stretch.commands.push(command.0);
                }
                LogEntry::Undecided(command) => panic!("{command:?} is not decided"),
                LogEntry::Snapshotted(snapshotted) => {
                    io.reached("read_snapshot");
                    stretch.commands.extend(snapshotted.snapshot.0.into_iter().take(to).skip(from));
                }
                // The first requested entries are trimmed, so the answer starts after them.
                LogEntry::Trimmed(compacted) => {
                    io.reached("read_trimmed");
                    stretch.first = compacted as u64 + 1;
                }
                LogEntry::StopSign(..) => panic!("the cluster is never reconfigured"),
            }
        }
        if !stretch.commands.is_empty() {
            io.reached("read");
        }
        io.send_after(self.last, client, Message::Stretch(stretch));
    }
}
