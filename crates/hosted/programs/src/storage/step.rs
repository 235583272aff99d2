//! What the node tells the judge, and what the next process learns from it.

use std::fmt::{self, Debug, Display};

use serde::{Deserialize, Serialize};
use sim::Fact;

pub(super) const OPENS: &str = "opens";
pub(super) const COMMITS: &str = "commits";
pub(super) const ACKNOWLEDGED: &str = "acknowledged";

/// The state that outlives a process. On the disk it would be subject to the faults, so the judge keeps it.
#[derive(Clone, Copy, Default)]
pub(super) struct WorkloadProgress {
    pub(super) seed: u64,
    /// The number of the last batch that has begun. The first one has 1.
    pub(super) batches: u64,
    /// Whether the next process has to create the durable store with which the seed begins.
    pub(super) needs_store: bool,
}

impl WorkloadProgress {
    pub(super) fn to_arguments(self) -> [String; 3] {
        [self.seed, self.batches, self.needs_store.into()].map(|number| number.to_string())
    }

    pub(super) fn from_arguments(mut arguments: impl Iterator<Item = String>) -> WorkloadProgress {
        let mut next = || arguments.next().and_then(|text| text.parse().ok()).expect("the set-up passes three numbers");
        WorkloadProgress { seed: next(), batches: next(), needs_store: next() == 1 }
    }
}

/// Stands for a value, so that no large value enters a fact.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub(super) struct Checksum {
    pub(super) len: usize,
    hash: u64,
}

impl Checksum {
    pub(super) fn of(value: &[u8]) -> Checksum {
        Checksum { len: value.len(), hash: sim::content_hash(value) }
    }
}

/// A key, and its value if it has one.
pub(super) type KeyChecksum = (String, Option<Checksum>);

/// Most keys end in hyphens. `key00007-{40}` stands for one with 40 of them.
pub(super) fn entry(key: &[u8], value: Option<&[u8]>) -> KeyChecksum {
    let name = match key.iter().rev().take_while(|byte| **byte == b'-').count() {
        0 => key.escape_ascii().to_string(),
        hyphens => format!("{}-{{{hyphens}}}", key[..key.len() - hyphens].escape_ascii()),
    };
    (name, value.map(Checksum::of))
}

/// A method of the engine.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub(super) enum Method {
    Open,
    Commit,
    Get,
    Scan,
    Close,
}

impl Display for Method {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Method::Open => "`open`",
            Method::Commit => "`commit`",
            Method::Get => "`get`",
            Method::Scan => "`scan`",
            Method::Close => "`close`",
        })
    }
}

/// A fact of the node. An error or a panic is excused if a disk call of the process has failed before.
#[derive(Clone, Hash, Serialize, Deserialize)]
pub(super) enum Step {
    Opens,
    Opened,
    Created,
    Commits {
        batch: u64,
        writes: Vec<KeyChecksum>,
    },
    Acknowledged {
        batch: u64,
    },
    Got(KeyChecksum),
    /// The values of all keys that any batch has written, right after `open`.
    GotAll(Vec<KeyChecksum>),
    Scanned(Vec<KeyChecksum>),
    Closes,
    Failed {
        method: Method,
        error: String,
        is_excused: bool,
    },
    Panicked {
        text: String,
        is_excused: bool,
    },
    Finished,
}

impl Fact for Step {
    fn label(&self) -> &'static str {
        match self {
            Step::Opens => OPENS,
            Step::Opened => "opened",
            Step::Created => "created",
            Step::Commits { .. } => COMMITS,
            Step::Acknowledged { .. } => ACKNOWLEDGED,
            Step::Got(_) | Step::GotAll(_) => "got",
            Step::Scanned(_) => "scanned",
            Step::Closes => "closes",
            Step::Failed { .. } => "failed",
            Step::Panicked { .. } => "panicked",
            Step::Finished => "finished",
        }
    }

    fn subject(&self) -> u64 {
        match self {
            Step::Commits { batch, .. } | Step::Acknowledged { batch } => *batch,
            // Otherwise the story of a failure would be full of reads.
            Step::Got((key, _)) => sim::content_hash(key),
            _ => 0,
        }
    }
}

/// The line of a trace.
impl Debug for Step {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        const SHOWN: usize = 3;
        let values = |entries: &[KeyChecksum]| entries.iter().filter(|(_, value)| value.is_some()).count();
        match self {
            Step::Opens => write!(f, "opens the store"),
            Step::Opened => write!(f, "has opened the store"),
            Step::Created => write!(f, "has closed the new store, and synced all its files and folders"),
            Step::Commits { batch, writes } => {
                let shown = writes.iter().take(SHOWN).map(|(key, value)| match value {
                    Some(value) => format!("put {key} ({} bytes)", value.len),
                    None => format!("delete {key}"),
                });
                let more = (writes.len() > SHOWN).then(|| format!("and {} more", writes.len() - SHOWN));
                write!(f, "commits batch {batch}: {}", shown.chain(more).collect::<Vec<_>>().join(", "))
            }
            Step::Acknowledged { batch } => write!(f, "acknowledges batch {batch}"),
            Step::Got((key, Some(value))) => write!(f, "gets {key}: {} bytes", value.len),
            Step::Got((key, None)) => write!(f, "gets {key}: nothing"),
            Step::GotAll(entries) => write!(f, "gets all keys: {} of {} have a value", values(entries), entries.len()),
            Step::Scanned(entries) => write!(f, "scans the store: {} found", entries.len()),
            Step::Closes => write!(f, "closes the store"),
            Step::Failed { method, error, .. } => write!(f, "{method} fails: {error}"),
            Step::Panicked { text, .. } => write!(f, "panics {text}"),
            Step::Finished => write!(f, "has passed the last check"),
        }
    }
}
