//! The child processes of a server. A wrapper script hides the crash loop of its worker, because the first process stays up.
//!
//! Children of correct servers fail all the time: `grep` finds nothing, or `timeout` expires. So an exit code counts only for a *worker*:
//! a command that the server started at its beginning, that stayed up for a second, and that has never exited with 0.

use std::collections::BTreeMap;

use os::message::{Child, signal_text};
use sim::Time;

use super::health::{Moment, UPTIME};

/// `SIGILL`, `SIGTRAP`, `SIGABRT`, `SIGBUS`, `SIGFPE`, `SIGSEGV` and `SIGSYS`. No parent ends a healthy child by one of these.
const CRASH_SIGNALS: [i32; 7] = [4, 5, 6, 7, 8, 11, 31];

/// A script can start other commands for ever, such as one for each key.
const WORKERS_MAX: usize = 64;

#[derive(Clone, Default)]
pub(super) struct Children {
    running: BTreeMap<u32, Running>,
    /// Tells for each worker whether its last try has lasted a second.
    workers: BTreeMap<Words, bool>,
}

type Words = Vec<String>;

#[derive(Clone)]
struct Running {
    words: Words,
    /// The time of the run.
    since: Time,
    is_early: bool,
}

impl Children {
    /// Returns a sentence without its subject if this event is a try of a crash loop. A worker may need a peer that stays down, so its
    /// exit codes count only if `are_peers_up`.
    pub(super) fn on(&mut self, child: Child, are_peers_up: bool, at: Moment) -> Option<String> {
        match child {
            Child::Started { id, words } => {
                let is_early = at.is_warming_up || at.now.as_duration() < UPTIME;
                self.running.insert(id, Running { words, since: at.run_time, is_early });
                None
            }
            Child::Exited { id, code } => {
                let words = self.end(id, at.run_time)?;
                if code == 0 {
                    self.workers.remove(&words);
                }
                let program =
                    words.first().filter(|program| code != 0 && are_peers_up && self.lacks_worker(program))?;
                Some(format!("lost its child {program:?}, which called exit({code})"))
            }
            Child::Killed { id, name, signal } => {
                self.end(id, at.run_time);
                CRASH_SIGNALS.contains(&signal).then(|| format!("lost its child {name:?} to {}", signal_text(signal)))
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

    fn end(&mut self, id: u32, time: Time) -> Option<Words> {
        let Running { words, since, is_early } = self.running.remove(&id)?;
        let has_lasted = time - since >= UPTIME;
        if self.workers.contains_key(&words) || (is_early && has_lasted && self.workers.len() < WORKERS_MAX) {
            self.workers.insert(words.clone(), has_lasted);
        }
        Some(words)
    }

    /// Whether a worker with this program is down. A wrapper may pass other arguments after a restart.
    fn lacks_worker(&self, program: &String) -> bool {
        let is_running = |words: &Words| self.running.values().any(|child| child.words == *words);
        self.workers
            .iter()
            .any(|(words, has_lasted)| words.first() == Some(program) && !has_lasted && !is_running(words))
    }
}
