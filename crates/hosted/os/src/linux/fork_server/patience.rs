//! The end of the engine's patience with a process that does not answer.
//!
//! Wall time must not decide about a correct program on a busy machine. So only processor time counts, or that no thread can run.
//! A slow machine needs more processor time for the same work, so it gets more.

use std::ffi::c_long;
use std::fs;
use std::time::Duration;

use super::groups::stubs_of;
use crate::linux::calls::name;
use crate::linux::host::memory::{Ended, POLL_MS};

/// The processor time that a program may use between two waits, on an ordinary machine.
pub const BUSY_MAX: Duration = Duration::from_secs(10);

/// The number of observations after which a sleeping process counts as blocked: those of 5 s.
const SLEEPS_MAX: u64 = 5_000 / POLL_MS;

/// The observations of a process that does not answer, one every [`POLL_MS`].
#[derive(Default)]
pub struct Patience {
    pid: u32,
    busy_at_first: Option<Duration>,
    last_busy: Duration,
    sleeps: u64,
    has_run: bool,
}

impl Patience {
    /// The processor time of the process since the first observation.
    pub fn used(&self) -> Duration {
        self.last_busy.saturating_sub(self.busy_at_first.unwrap_or_default())
    }

    /// Whether the process has used processor time between the last two observations.
    pub fn has_run(&self) -> bool {
        self.has_run
    }

    /// Looks at the process once more. Returns the reason if it will not answer. `busy_max` is [`BUSY_MAX`] on this machine.
    pub fn lose(&mut self, pid: u32, busy_max: Duration) -> Option<Ended> {
        if pid != self.pid {
            *self = Patience { pid, ..Patience::default() };
        }
        let (is_asleep, busy) = status(pid)?;
        let is_asleep = is_asleep && stubs_of(pid).into_iter().filter_map(status).all(|(is_asleep, _)| is_asleep);
        let used = busy - *self.busy_at_first.get_or_insert(busy);
        self.has_run = busy != self.last_busy;
        self.sleeps = if is_asleep && !self.has_run { self.sleeps + 1 } else { 0 };
        self.last_busy = busy;
        if used >= busy_max {
            return Some(Ended::Busy(busy_max));
        }
        (self.sleeps >= SLEEPS_MAX).then(|| Ended::Blocked(blocking_call(pid)))
    }
}

/// Whether no thread of the process or of its descendants can run, and its own processor time. None if the process has ended.
fn status(pid: u32) -> Option<(bool, Duration)> {
    let (mut is_asleep, mut ticks) = (true, 0);
    for thread in fs::read_dir(format!("/proc/{pid}/task")).ok()? {
        let thread = thread.ok()?.path();
        // A test may wait for a compiler before its `check()`, and so does its copy.
        let children = fs::read_to_string(thread.join("children")).unwrap_or_default();
        is_asleep &= children.split_whitespace().filter_map(|child| status(child.parse().ok()?)).all(|(is, _)| is);
        let line = fs::read_to_string(thread.join("stat")).ok()?;
        // The name before the last parenthesis can contain anything.
        let fields: Vec<&str> = line.rsplit_once(')')?.1.split_whitespace().collect();
        is_asleep &= matches!(fields.first(), Some(&("S" | "Z")));
        ticks += fields.get(11)?.parse::<u64>().ok()? + fields.get(12)?.parse::<u64>().ok()?;
    }
    // Linux counts these times in hundredths of a second.
    Some((is_asleep, Duration::from_millis(ticks * 10)))
}

/// Names the system call in which the process waits. Threads that wait as they should are in `futex` or `pause`.
fn blocking_call(pid: u32) -> String {
    let threads = fs::read_dir(format!("/proc/{pid}/task")).into_iter().flatten().flatten();
    let calls = threads.filter_map(|thread| {
        let line = fs::read_to_string(thread.path().join("syscall")).ok()?;
        line.split(' ').next()?.parse::<c_long>().ok()
    });
    let unusual = calls.into_iter().find(|call| ![libc::SYS_futex, libc::SYS_pause].contains(call));
    unusual.map_or_else(|| "a lock of libc".into(), name)
}

#[cfg(test)]
mod tests {
    use std::io::{BufRead, BufReader};
    use std::process::{Command, Stdio};

    use super::*;

    #[test]
    fn process_that_waits_for_a_busy_child_is_not_blocked() {
        // The child ends with its parent.
        let script = "(echo; while kill -0 $$ 2> /dev/null; do :; done) & wait";
        let mut shell = Command::new("sh").args(["-c", script]).stdout(Stdio::piped()).spawn().unwrap();
        BufReader::new(shell.stdout.take().unwrap()).read_line(&mut String::new()).unwrap();
        let mut patience = Patience::default();
        let ended = (0..25 * SLEEPS_MAX).find_map(|_| patience.lose(shell.id(), BUSY_MAX));
        shell.kill().and_then(|()| shell.wait()).unwrap();
        assert_eq!(ended, None);
    }
}
