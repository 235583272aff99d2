//! The effect of a death on each file, in words. Only a run with a trace needs it.

use super::Disk;
use super::inode::{Change, Kept, Resolved};
use crate::event::Loss;
use crate::vocabulary::map_of;

/// The number of changes that a list spells out.
const CHANGES_SHOWN: usize = 3;

/// What a death did to a disk.
#[derive(Clone, Copy)]
pub(crate) enum Blow<'a> {
    /// It decided the fate of these unsynced changes, and of unsynced names.
    Unsynced(&'a [Resolved]),
    Wipe,
}

impl<F> Disk<F> {
    /// Returns a [`Loss`] as text for each file that the blow concerns, the worst first. `before` are the files with their earlier names.
    pub(crate) fn losses<'a>(&self, before: impl Iterator<Item = (u16, &'a str)>, blow: Blow<'_>) -> Vec<String> {
        let before = map_of(before);
        let after = map_of(self.names().filter_map(|name| Some((self.directory.file(name)?, name))));
        let (changes, gone) = match blow {
            Blow::Unsynced(changes) => (changes, "because the directory was not synced after the creation"),
            Blow::Wipe => (&[][..], "because the disk was wiped"),
        };
        let mut losses = Vec::new();
        for (file, name) in before.iter().filter(|(file, _)| !after.contains_key(file)) {
            losses.push((0, Loss { file: *file, name, fate: &format!("{}, {gone}", Loss::GONE) }.to_string()));
        }
        for (file, name) in after {
            let renamed = match before.get(&file) {
                Some(earlier) if *earlier == name => None,
                Some(earlier) => Some(format!(
                    "has this name again, because the directory was not synced after the rename to `{earlier}`"
                )),
                None => {
                    Some("is back, because the directory was not synced after it was removed or replaced".to_owned())
                }
            };
            let own: Vec<&Resolved> = changes.iter().filter(|change| change.request.file == file).collect();
            let is_whole = own.iter().all(|change| change.kept == Kept::Whole);
            let order = if renamed.is_some() { 1 } else { 2 + u8::from(is_whole) };
            let written = (!own.is_empty()).then(|| fate_of(&own, self.inodes[usize::from(file)].len()));
            let fate = renamed.into_iter().chain(written).collect::<Vec<_>>().join("; ");
            losses.extend((!fate.is_empty()).then(|| (order, Loss { file, name, fate: &fate }.to_string())));
        }
        losses.sort_unstable();
        losses.into_iter().map(|(_, loss)| loss).collect()
    }

    /// Returns the note about an installed file.
    pub(crate) fn installation(&self, name: &str) -> Option<String> {
        let (_, file) = self.directory.durable().find(|(known, _)| *known == name)?;
        let fate = format!("{} with {} bytes", Loss::INSTALLED, self.inodes[usize::from(file)].len());
        Some(Loss { file, name, fate: &fate }.to_string())
    }
}

/// Describes the unsynced changes of a file that has `len` bytes now.
fn fate_of(changes: &[&Resolved], len: u64) -> String {
    let mut lists = Vec::new();
    for (kept, verb) in [(Kept::Nothing, "lost"), (Kept::Part, "lost in part"), (Kept::Whole, "kept")] {
        // Lengths and low offsets come first: headers are there.
        let mut all: Vec<Change> = changes.iter().filter(|it| it.kept == kept).map(|it| it.change).collect();
        all.sort_unstable();
        let mut alike = all.chunk_by(Change::eq);
        let mut shown: Vec<String> = alike.by_ref().take(CHANGES_SHOWN).map(describe).collect();
        let rest = alike.flatten().count();
        shown.extend((rest > 0).then(|| format!("{rest} more")));
        lists.extend((!shown.is_empty()).then(|| format!("{verb}: {}", shown.join(", "))));
    }
    format!("{} writes {}; now {len} bytes", Loss::UNSYNCED, lists.join("; "))
}

/// Describes equal changes.
fn describe(alike: &[Change]) -> String {
    let times = if alike.len() > 1 { format!("{} × ", alike.len()) } else { String::new() };
    match alike[0] {
        Change::Truncate { len } => format!("{times}resize to {len} bytes"),
        Change::Write { at, len } => format!("{times}{len} bytes at {at}"),
    }
}
