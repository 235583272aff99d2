//! What the harness tells the reader of a trace about a process.

use std::fmt;
use std::time::Duration;

use serde::Serialize;

use crate::vocabulary::NodeId;

/// A starvation of this length is a fault. A shorter one is as ordinary as a time slice.
pub const STARVATION_MIN: std::time::Duration = std::time::Duration::from_millis(1);

/// An observation of the harness about a process. Only a run with a trace has it, so it does not enter the digest.
#[derive(Clone, PartialEq, Eq, Debug, Serialize)]
#[serde(rename_all = "snake_case", tag = "what")]
#[non_exhaustive]
pub enum Remark {
    /// A node of a group has booted.
    HostName {
        /// The node.
        #[serde(skip)]
        node: NodeId,
        /// The name of its host.
        name: String,
    },
    /// A signal has killed a child process.
    ChildKilled {
        /// The id of the child.
        pid: u32,
        /// Its name.
        name: String,
        /// The signal, in words.
        by: String,
    },
    /// A thread that could have gone on gives way to another one.
    ThreadSwitch {
        /// The number and the name of the thread.
        thread: String,
        /// Those of the other one.
        successor: String,
        /// The place in the code, such as `before read()`.
        place: String,
    },
    /// The scheduler holds a thread back.
    Starvation {
        /// The number and the name of the thread.
        thread: String,
        /// The length of the delay.
        length_ns: u64,
        /// The place in the code.
        place: String,
    },
    /// A test departs from its usual order of threads.
    Delay {
        /// Which thread has waited, where, and for how long.
        text: String,
    },
    /// A thread waits at the end of a run that has made no progress.
    ThreadWaits {
        /// The thread, and what it waits for.
        text: String,
    },
    /// A program has ended, and this is the last file that it has read.
    LastRead {
        /// The name of the file.
        name: String,
        /// Its length in bytes.
        len: u64,
    },
    /// The scenario may have a mistake.
    Hint {
        /// The advice.
        text: String,
    },
    /// The faults have ended, and the heal waits for graceful stops.
    FaultsEnd,
}

impl Remark {
    /// Whether it belongs between the lines that the process has printed, as the `Killed` of a shell does.
    pub fn is_logged(&self) -> bool {
        matches!(self, Remark::ChildKilled { .. } | Remark::Delay { .. } | Remark::Hint { .. } | Remark::FaultsEnd)
    }

    /// Describes a decision of the scheduler, if it is one.
    pub fn switch(&self) -> Option<String> {
        match self {
            Remark::ThreadSwitch { thread, successor, place } => {
                Some(format!("{thread} gives way to {successor} {place}"))
            }
            Remark::Starvation { thread, length_ns, place } => {
                Some(format!("{thread} starves for {:.1?} {place}", Duration::from_nanos(*length_ns)))
            }
            _ => None,
        }
    }

    /// Returns its line in a log, which sets it apart from the output of the process.
    pub fn line(&self) -> String {
        format!("sim: {self}")
    }
}

impl fmt::Display for Remark {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Remark::HostName { node, name } => write!(f, "{node} is {name}"),
            Remark::ChildKilled { pid, name, by } => write!(f, "the child process {pid} {name:?} was killed by {by}"),
            Remark::ThreadSwitch { .. } | Remark::Starvation { .. } => {
                write!(f, "switch: {}", self.switch().expect("both are decisions of the scheduler"))
            }
            Remark::Delay { text } => write!(f, "delay: {text}"),
            Remark::ThreadWaits { text } => write!(f, "at the end: {text}"),
            Remark::LastRead { name, len } => write!(f, "the last file that it read was `{name}`, of {len} bytes"),
            Remark::Hint { text } => f.write_str(text),
            Remark::FaultsEnd => f.write_str("the faults end, and the heal waits for graceful stops"),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Users keep snapshots of traces.
    #[test]
    fn each_remark_keeps_its_line() {
        let starved = |length_ns| Remark::Starvation { thread: "task 2".into(), length_ns, place: "in a loop".into() };
        for (remark, line) in [
            (
                Remark::ChildKilled { pid: 7, name: "a b".into(), by: "SIGSEGV".into() },
                "sim: the child process 7 \"a b\" was killed by SIGSEGV",
            ),
            (Remark::HostName { node: NodeId::node(1), name: "db1".into() }, "sim: n1 is db1"),
            (
                Remark::ThreadSwitch { thread: "task 1".into(), successor: "task 2".into(), place: "in a loop".into() },
                "sim: switch: task 1 gives way to task 2 in a loop",
            ),
            (starved(1_200_000_000), "sim: switch: task 2 starves for 1.2s in a loop"),
            (starved(30_500_000), "sim: switch: task 2 starves for 30.5ms in a loop"),
            (starved(2_500), "sim: switch: task 2 starves for 2.5µs in a loop"),
            (Remark::ThreadWaits { text: "task 1 sleeps".into() }, "sim: at the end: task 1 sleeps"),
            (
                Remark::LastRead { name: "/conf".into(), len: 5 },
                "sim: the last file that it read was `/conf`, of 5 bytes",
            ),
        ] {
            assert_eq!(remark.line(), line);
        }
    }
}
