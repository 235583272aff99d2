//! The child processes of a server. A wrapper script hides the crash loop of its worker, because the first process stays up.
//!
//! Children of correct servers fail all the time: `grep` finds nothing, or `timeout` expires. So an exit code counts only for a *worker*:
//! a command that ran when the faults began, that has lasted a second, and that has never ended without faults or exited with 0.

use std::collections::{BTreeMap, BTreeSet};

use os::message::{Child, is_crash_signal, signal_text};
use sim::Time;

use super::moment::{EventContext, UPTIME};

/// The limit of `short_lived`. A script can start ever new commands, such as one for each key.
const COMMANDS_MAX: usize = 256;

#[derive(Clone, Default)]
pub(super) struct ChildProcesses {
    running: BTreeMap<u32, RunningChild>,
    /// Tells for each worker whether its last try has lasted a second.
    workers: BTreeMap<ChildArguments, bool>,
    /// The commands that have ended during the warm-up. A partition can make such a poll last as long as a worker.
    short_lived: BTreeSet<ChildArguments>,
}

type ChildArguments = Vec<String>;

#[derive(Clone)]
struct RunningChild {
    words: ChildArguments,
    /// The time of the run at which the child started.
    since: Time,
    /// Whether the child started during the warm-up, before any child with the same command had ended.
    may_be_worker: bool,
}

impl ChildProcesses {
    /// Returns a sentence without its subject if this event is a try of a crash loop. A worker may need a peer that stays down, so its
    /// exit codes count only if `are_peers_up`.
    pub(super) fn on(&mut self, child: Child, are_peers_up: bool, at: EventContext) -> Option<String> {
        match child {
            Child::Started { id, words } => {
                let is_known = self.short_lived.contains(&words) || self.short_lived.len() >= COMMANDS_MAX;
                let may_be_worker = at.is_warming_up && !is_known;
                self.running.insert(id, RunningChild { words, since: at.run_time, may_be_worker });
                None
            }
            Child::Exited { id, code, .. } => {
                let words = self.end(id, at.run_time)?;
                if code == 0 || at.is_warming_up {
                    self.workers.remove(&words);
                }
                if at.is_warming_up && self.short_lived.len() < COMMANDS_MAX {
                    self.short_lived.insert(words.clone());
                }
                let counts = code != 0 && are_peers_up && self.lacks_worker(&words, at.run_time);
                words
                    .first()
                    .filter(|_| counts)
                    .map(|program| format!("lost its child {program:?}, which called exit({code})"))
            }
            Child::Killed { id, name, signal } => {
                self.end(id, at.run_time);
                is_crash_signal(signal).then(|| format!("lost its child {name:?} to {}", signal_text(signal)))
            }
        }
    }

    /// Takes the end of the server's first process, which ends all others.
    pub(super) fn end_all(&mut self, time: Time) {
        while let Some(id) = self.running.keys().next().copied() {
            self.end(id, time);
        }
        self.workers.values_mut().for_each(|has_lasted| *has_lasted = false);
    }

    fn end(&mut self, id: u32, time: Time) -> Option<ChildArguments> {
        let RunningChild { words, since, may_be_worker } = self.running.remove(&id)?;
        let has_lasted = time - since >= UPTIME;
        if self.workers.contains_key(&words) || (may_be_worker && has_lasted) {
            self.workers.insert(words.clone(), has_lasted);
        }
        Some(words)
    }

    /// Whether this command stands for a worker that is down. A wrapper may pass other arguments after a restart, so each command
    /// with the same program does, until one of them stays up.
    fn lacks_worker(&self, failed: &ChildArguments, time: Time) -> bool {
        let is_successor = |child: &RunningChild| child.words.first() == failed.first() && time - child.since >= UPTIME;
        let has_successor = self.running.values().any(is_successor);
        let is_running = |words: &ChildArguments| self.running.values().any(|child| child.words == *words);
        let mut down = self.workers.iter().filter(|(words, has_lasted)| !**has_lasted && !is_running(words));
        down.any(|(words, _)| words == failed || (words.first() == failed.first() && !has_successor))
    }
}
