//! What the death of a machine has done to one file.

use std::fmt;

use serde::Serialize;

/// The effect of a death on one name of a file.
#[derive(Clone, PartialEq, Eq, Debug, Serialize)]
#[non_exhaustive]
pub struct Loss {
    /// The number of the file.
    pub file: u16,
    /// The name after the death, or the last name of a file that is gone.
    pub name: String,
    /// What has happened to the file.
    #[serde(flatten)]
    pub fate: FileFate,
}

/// What has happened to the name of a file, to its unsynced writes, or to both.
#[derive(Clone, PartialEq, Eq, Debug, Serialize)]
#[non_exhaustive]
pub struct FileFate {
    /// The change of the name.
    pub of_name: Option<NameFate>,
    /// The words that continue the sentence about that change, such as ` with its folder`.
    #[serde(skip)]
    pub(crate) reason: String,
    /// The unsynced writes.
    pub writes: Option<Writes>,
}

/// What has happened to the name of a file.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize)]
#[serde(rename_all = "snake_case")]
#[non_exhaustive]
pub enum NameFate {
    /// The file has lost the name.
    Gone,
    /// The file has an earlier name in place of its only one.
    Renamed,
    /// A removed name is back.
    Back,
}

/// The unsynced writes of a file at a crash, as lists in words. A list can be empty.
#[derive(Clone, PartialEq, Eq, Debug, Serialize)]
#[non_exhaustive]
pub struct Writes {
    /// Those that are lost.
    pub lost: String,
    /// Those that are lost in part.
    pub torn: String,
    /// Those that have survived.
    pub kept: String,
    /// The length of the file after the crash.
    pub len: u64,
}

impl FileFate {
    /// Whether the file differs from what its program has last seen.
    pub fn is_damage(&self) -> bool {
        self.of_name.is_some() || self.writes.as_ref().is_some_and(|it| !it.lost.is_empty() || !it.torn.is_empty())
    }

    /// Describes the fate without the offsets of the writes: `unsynced writes lost`.
    pub fn summary(&self) -> String {
        let worst = self.writes.as_ref().and_then(|writes| writes.filled().next());
        self.after_name("its rename was undone", worst.map(|(verb, _)| verb.to_owned()))
    }

    fn after_name(&self, renamed: &str, writes: Option<String>) -> String {
        let name = self.of_name.map(|fate| match fate {
            NameFate::Gone => "gone",
            NameFate::Renamed => renamed,
            NameFate::Back => "is back",
        });
        let name = name.map(|words| format!("{words}{}", self.reason));
        Vec::from_iter(name.into_iter().chain(writes.map(|writes| format!("unsynced writes {writes}")))).join("; ")
    }
}

impl Writes {
    /// The lists that have writes, each after its verb.
    fn filled(&self) -> impl Iterator<Item = (&'static str, &String)> {
        let all = [("lost", &self.lost), ("lost in part", &self.torn), ("kept", &self.kept)];
        all.into_iter().filter(|(_, list)| !list.is_empty())
    }
}

impl fmt::Display for Loss {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "file {} `{}`: {}", self.file, self.name, self.fate)
    }
}

impl fmt::Display for FileFate {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.after_name("has this name again", self.writes.as_ref().map(Writes::to_string)))
    }
}

impl fmt::Display for Writes {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.filled().try_for_each(|(verb, list)| write!(f, "{verb}: {list}; "))?;
        write!(f, "now {} bytes", self.len)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Users keep snapshots of traces.
    #[test]
    fn each_fate_keeps_its_text() {
        let writes = |[lost, torn, kept]: [&str; 3]| {
            Some(Writes { lost: lost.into(), torn: torn.into(), kept: kept.into(), len: 9 })
        };
        for (of_name, writes, text) in [
            (Some(NameFate::Gone), None, "gone with its folder"),
            (Some(NameFate::Renamed), None, "has this name again with its folder"),
            (
                None,
                writes(["", "4 bytes at 0", "1 bytes at 8, 2 more"]),
                "unsynced writes lost in part: 4 bytes at 0; kept: 1 bytes at 8, 2 more; now 9 bytes",
            ),
            (
                Some(NameFate::Back),
                writes(["4 bytes at 0", "", ""]),
                "is back with its folder; unsynced writes lost: 4 bytes at 0; now 9 bytes",
            ),
        ] {
            let fate = FileFate { of_name, reason: " with its folder".into(), writes };
            assert_eq!(Loss { file: 3, name: "/n1.wal".into(), fate }.to_string(), format!("file 3 `/n1.wal`: {text}"));
        }
    }
}
