//! The notes that the harness writes into a trace.
//!
//! `Event` cannot get a variant for them, so they travel as the text of `Event::Note`. This file has their only encoder and their only
//! decoder. Users keep snapshots of traces, so the texts must not change.

use std::fmt;
use std::time::Duration;

use crate::case::parts::{SWITCH_NOTE, THREAD_NOTE};
use crate::vocabulary::NodeId;

const CHILD: &str = "sim: the child process ";
const KILLED_BY: &str = " was killed by ";
const LAST_READ: &str = "sim: the last file that it read was `";
const STARVES_FOR: &str = " starves for ";
const UNSYNCED: &str = "unsynced writes ";

/// A note of the harness. `Display` encodes it, and [`Note::of`] decodes it.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Note<'a> {
    /// The effect of a death on one file, or the installation of a file. Its record has no process.
    Loss(Loss<'a>),
    /// A signal has killed a child process.
    KilledChild {
        /// The id of the child.
        id: u32,
        /// Its name, in quotes.
        name: &'a str,
        /// The name of the signal.
        signal: &'a str,
    },
    /// A node of a group has booted.
    HostName {
        /// The node.
        node: NodeId,
        /// The name of its host.
        name: &'a str,
    },
    /// One thread gives way to another one.
    Switch(&'a str),
    /// The scheduler holds a thread back.
    Starvation {
        /// The number and the name of the thread.
        name: &'a str,
        /// The length of the delay. The text keeps one decimal place.
        length: Duration,
        /// The place in the code, such as `before read()`.
        place: &'a str,
    },
    /// What one thread waits for at the end of a run.
    Wait(&'a str),
    /// The last file that a program has read before its end.
    LastRead {
        /// The name of the file.
        name: &'a str,
        /// Its length in bytes.
        len: u64,
    },
}

/// The effect of a death on one file, or its installation. The note follows the record of the death or of the call.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Loss<'a> {
    /// The number of the file.
    pub file: u16,
    /// The name after the death, or the last name of a file that is gone.
    pub name: &'a str,
    /// What has happened to the file.
    pub fate: FileFate<'a>,
}

/// What has happened to the name of a file, to its unsynced writes, or to both.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct FileFate<'a> {
    /// The change of the name, and the words that continue its sentence, such as ` with its folder`.
    pub name: Option<(NameFate, &'a str)>,
    /// The unsynced writes.
    pub writes: Option<Writes<'a>>,
}

/// What has happened to the name of a file.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum NameFate {
    /// The file has lost the name.
    Gone,
    /// The file has an earlier name in place of its only one.
    Renamed,
    /// A removed name is back.
    Back,
    /// A boot has installed the file.
    Installed,
}

/// The unsynced writes of a file at a crash.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Writes<'a> {
    /// The lists of the writes that are lost, lost in part, and kept. A list can be empty.
    pub lists: [&'a str; 3],
    /// The length of the file after the crash.
    pub len: u64,
}

impl<'a> Note<'a> {
    /// The note without the prefix that marks it in a trace.
    pub fn phrase(self) -> impl fmt::Display {
        fmt::from_fn(move |f| match self {
            Note::Loss(Loss { file, name, fate }) => write!(f, "{file} `{name}`: {fate}"),
            Note::KilledChild { id, name, signal } => write!(f, "{id} {name}{KILLED_BY}{signal}"),
            Note::HostName { node, name } => write!(f, "{node} is {name}"),
            Note::Switch(text) | Note::Wait(text) => f.write_str(text),
            Note::Starvation { name, length, place } => write!(f, "{name}{STARVES_FOR}{length:.1?} {place}"),
            Note::LastRead { name, len } => write!(f, "{name}`, of {len} bytes"),
        })
    }

    pub(super) fn decode(process: Option<NodeId>, text: &'a str) -> Option<Note<'a>> {
        let Some(node) = process else {
            let (file, rest) = text.strip_prefix("file ")?.split_once(" `")?;
            let (name, fate) = rest.split_once("`: ")?;
            return Some(Note::Loss(Loss { file: file.parse().ok()?, name, fate: FileFate::decode(fate) }));
        };
        if let Some(switch) = text.strip_prefix(SWITCH_NOTE) {
            Some(starvation(switch).unwrap_or(Note::Switch(switch)))
        } else if let Some(wait) = text.strip_prefix(THREAD_NOTE) {
            Some(Note::Wait(wait))
        } else if let Some(child) = text.strip_prefix(CHILD) {
            let (id, rest) = child.split_once(' ')?;
            let (name, signal) = rest.rsplit_once(KILLED_BY)?;
            Some(Note::KilledChild { id: id.parse().ok()?, name, signal })
        } else if let Some(file) = text.strip_prefix(LAST_READ) {
            let (name, len) = file.strip_suffix(" bytes")?.rsplit_once("`, of ")?;
            Some(Note::LastRead { name, len: len.parse().ok()? })
        } else {
            let (id, name) = text.strip_prefix("sim: ")?.split_once(" is ")?;
            (id.parse() == Ok(node)).then_some(Note::HostName { node, name })
        }
    }
}

impl fmt::Display for Note<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let prefix = match self {
            Note::Loss(_) => "file ",
            Note::KilledChild { .. } => CHILD,
            Note::HostName { .. } => "sim: ",
            Note::Switch(_) | Note::Starvation { .. } => SWITCH_NOTE,
            Note::Wait(_) => THREAD_NOTE,
            Note::LastRead { .. } => LAST_READ,
        };
        write!(f, "{prefix}{}", self.phrase())
    }
}

impl Loss<'_> {
    /// Whether the file has lost its name, or has got an earlier one back.
    pub(crate) fn is_of_name(self) -> bool {
        self.fate.of_name().is_some_and(|fate| fate != NameFate::Installed)
    }

    /// Whether the file differs from what its program has last seen.
    pub fn is_damage(self) -> bool {
        let has_lost = |Writes { lists: [lost, torn, _], .. }| !str::is_empty(lost) || !str::is_empty(torn);
        self.is_of_name() || self.fate.writes.is_some_and(has_lost)
    }
}

impl<'a> FileFate<'a> {
    pub(crate) fn of_name(self) -> Option<NameFate> {
        self.name.map(|(fate, _)| fate)
    }

    /// Describes the fate without the offsets of the writes: `unsynced writes lost`.
    pub fn summary(self) -> String {
        let worst = self.writes.and_then(|writes| writes.filled().next());
        let name = self.name.map(|(fate, rest)| format!("{}{rest}", fate.words()));
        Vec::from_iter(name.into_iter().chain(worst.map(|(verb, _)| format!("{UNSYNCED}{verb}")))).join("; ")
    }

    fn decode(text: &'a str) -> FileFate<'a> {
        let split = text.rsplit_once(UNSYNCED).and_then(|(name, writes)| Some((name, Writes::decode(writes)?)));
        let (name, writes) = split.map_or((text, None), |(name, it)| (name.trim_end_matches("; "), Some(it)));
        let name = NameFate::ALL.into_iter().find_map(|fate| Some((fate, name.strip_prefix(fate.words())?)));
        FileFate { name, writes }
    }
}

impl fmt::Display for FileFate<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        if let Some((fate, rest)) = self.name {
            write!(f, "{}{rest}{}", fate.words(), if self.writes.is_some() { "; " } else { "" })?;
        }
        let Some(writes) = self.writes else { return Ok(()) };
        f.write_str(UNSYNCED)?;
        for (verb, list) in writes.filled() {
            write!(f, "{verb}: {list}; ")?;
        }
        write!(f, "now {} bytes", writes.len)
    }
}

impl NameFate {
    const ALL: [NameFate; 4] = [NameFate::Gone, NameFate::Renamed, NameFate::Back, NameFate::Installed];

    fn words(self) -> &'static str {
        match self {
            NameFate::Gone => "gone",
            NameFate::Renamed => "has this name again",
            NameFate::Back => "is back",
            NameFate::Installed => "installed",
        }
    }
}

impl<'a> Writes<'a> {
    const VERBS: [&'static str; 3] = ["lost", "lost in part", "kept"];

    /// The lists that have writes, each after its verb.
    fn filled(self) -> impl Iterator<Item = (&'static str, &'a str)> {
        Writes::VERBS.into_iter().zip(self.lists).filter(|(_, list)| !list.is_empty())
    }

    fn decode(text: &'a str) -> Option<Writes<'a>> {
        let (parts, len) = text.strip_suffix(" bytes")?.rsplit_once("; now ")?;
        let list = |verb| parts.split("; ").find_map(|part| part.strip_prefix(verb)?.strip_prefix(": "));
        Some(Writes { lists: Writes::VERBS.map(|verb| list(verb).unwrap_or_default()), len: len.parse().ok()? })
    }
}

fn starvation(switch: &str) -> Option<Note<'_>> {
    let (name, rest) = switch.split_once(STARVES_FOR)?;
    let (length, place) = rest.split_once(' ')?;
    let units = [("ns", 1), ("µs", 1_000), ("ms", 1_000_000), ("s", 1_000_000_000)];
    let (number, unit_ns) = units.into_iter().find_map(|(unit, ns)| Some((length.strip_suffix(unit)?, ns)))?;
    let tenths: u64 = number.replace('.', "").parse().ok()?;
    Some(Note::Starvation { name, length: Duration::from_nanos(tenths.saturating_mul(unit_ns) / 10), place })
}

#[cfg(test)]
mod tests {
    use super::*;

    const N1: NodeId = NodeId::node(1);

    #[test]
    fn each_note_keeps_its_text_and_survives_the_round_trip() {
        let loss = |name, writes| Note::Loss(Loss { file: 3, name: "/n1.wal", fate: FileFate { name, writes } });
        let writes = |lists| Some(Writes { lists, len: 9 });
        let starved = |ns| Note::Starvation { name: "task 2", length: Duration::from_nanos(ns), place: "in a loop" };
        for (note, text) in [
            (loss(Some((NameFate::Gone, " with its folder")), None), "file 3 `/n1.wal`: gone with its folder"),
            (loss(Some((NameFate::Installed, "")), None), "file 3 `/n1.wal`: installed"),
            (
                loss(Some((NameFate::Renamed, ", after the rename to `unsynced writes `")), None),
                "file 3 `/n1.wal`: has this name again, after the rename to `unsynced writes `",
            ),
            (
                loss(None, writes(["", "4 bytes at 0", "1 bytes at 8, 2 more"])),
                "file 3 `/n1.wal`: unsynced writes lost in part: 4 bytes at 0; kept: 1 bytes at 8, 2 more; now 9 bytes",
            ),
            (
                loss(Some((NameFate::Back, " with its folder")), writes(["4 bytes at 0", "", ""])),
                "file 3 `/n1.wal`: is back with its folder; unsynced writes lost: 4 bytes at 0; now 9 bytes",
            ),
            (
                Note::KilledChild { id: 7, name: "\"a b\"", signal: "SIGSEGV" },
                "sim: the child process 7 \"a b\" was killed by SIGSEGV",
            ),
            (Note::HostName { node: N1, name: "db1" }, "sim: n1 is db1"),
            (Note::Switch("task 1 gives way to task 2"), "sim: switch: task 1 gives way to task 2"),
            (starved(1_200_000_000), "sim: switch: task 2 starves for 1.2s in a loop"),
            (starved(30_500_000), "sim: switch: task 2 starves for 30.5ms in a loop"),
            (starved(2_500), "sim: switch: task 2 starves for 2.5µs in a loop"),
            (Note::Wait("task 1 sleeps"), "sim: at the end: task 1 sleeps"),
            (Note::LastRead { name: "/conf", len: 5 }, "sim: the last file that it read was `/conf`, of 5 bytes"),
        ] {
            assert_eq!(note.to_string(), text);
            let process = Some(N1).filter(|_| !matches!(note, Note::Loss(_)));
            assert_eq!(Note::decode(process, text), Some(note));
        }
    }

    #[test]
    fn line_of_a_program_is_no_note() {
        for line in ["file 3 `/log`: gone", "sim: n2 is db2", "sim: the child process left", "n1 is db1"] {
            assert_eq!(Note::decode(Some(N1), line), None, "{line}");
        }
    }
}
