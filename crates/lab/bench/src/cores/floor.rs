//! A minimal replicated log. It has no elections, disk or limits, and checks only the previous entry.

use std::sync::Arc;

use super::{Cluster, NODES, Network};

/// A term and a command.
type Entry = (u64, Arc<[u8]>);

const TERM: u64 = 1;

enum Message {
    Append { previous: usize, entries: Arc<[Entry]>, commit: usize },
    Accepted { from: u64, matched: usize },
}

#[derive(Default)]
pub(super) struct Nodes {
    logs: [Vec<Entry>; NODES as usize],
    /// The leader's view of each log.
    matched: [usize; NODES as usize],
    applied: [usize; NODES as usize],
    network: Network<Message>,
}

impl Cluster for Nodes {
    fn start() -> Nodes {
        Nodes::default()
    }

    fn propose(&mut self, commands: impl ExactSizeIterator<Item = [u8; 64]>) {
        self.logs[0].extend(commands.map(|command| (TERM, command.into())));
        self.send();
    }

    fn settle(&mut self) {
        while let Some((to, message)) = self.network.pop_front() {
            match message {
                Message::Append { previous, entries, commit } => {
                    let log = &mut self.logs[to as usize];
                    assert!(log[..previous].last().is_none_or(|(term, _)| *term == TERM), "the logs match");
                    log.truncate(previous);
                    log.extend_from_slice(&entries);
                    self.network.push_back((0, Message::Accepted { from: to, matched: log.len() }));
                    self.apply(to as usize, commit);
                }
                Message::Accepted { from, matched } => {
                    self.matched[from as usize] = matched;
                    let mut sorted = self.matched;
                    sorted.sort_unstable();
                    self.apply(0, sorted[sorted.len() / 2]);
                }
            }
        }
    }

    fn beat(&mut self) {
        self.send();
        self.settle();
    }

    fn applied(&self) -> u64 {
        self.applied.iter().sum::<usize>() as u64
    }
}

impl Nodes {
    /// Sends the new entries of the leader to all followers.
    fn send(&mut self) {
        let previous = std::mem::replace(&mut self.matched[0], self.logs[0].len());
        let (entries, commit) = (Arc::<[Entry]>::from(&self.logs[0][previous..]), self.applied[0]);
        let append = |to| (to, Message::Append { previous, entries: Arc::clone(&entries), commit });
        self.network.extend((1..NODES).map(append));
    }

    fn apply(&mut self, node: usize, commit: usize) {
        let due = &self.logs[node][self.applied[node]..commit];
        self.applied[node] += due.iter().filter(|(_, command)| !command.is_empty()).count();
    }
}
