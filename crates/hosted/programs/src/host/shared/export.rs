//! The changed files of the volumes that a node mounts, from the history of their changes.

use std::collections::BTreeMap;

use os::disk::{DiskOutput, Entry};
use os::shared::Act;
use sim::NodeId;
use sim::file_system::Kind;
use sim::sharing::SharedFile;

use super::SharedVolumes;
use crate::host::disk::kind;

/// A file loses its holes here, so it ends at this length.
const LEN_MAX: u64 = 1 << 30;

/// One volume, by the numbers of its inodes.
#[derive(Default)]
struct VolumeTree {
    /// The first name of a volume is in its root.
    root: Option<u64>,
    entries: BTreeMap<Entry, u64>,
    files: BTreeMap<u64, (Kind, Vec<u8>)>,
}

impl SharedVolumes {
    pub(crate) fn exported_files(&self, id: NodeId, at_boot: bool) -> Vec<SharedFile> {
        let mut files = Vec::new();
        let Some(member) = self.members.get(&id) else { return files };
        // A machine whose service has completed boots without its mounts.
        let history = if at_boot && member.is_running { &self.history[..member.found] } else { &self.history };
        for (target, source) in &member.mounts {
            let mut tree = VolumeTree::default();
            for report in history.iter().filter(|report| report.volume == source.volume) {
                if let Act::Change(change) = &report.act {
                    tree.apply(change);
                }
            }
            let mut left = Vec::from_iter(tree.find(&source.path).map(|top| (target.clone(), top)));
            while let Some((path, file)) = left.pop() {
                let entries = tree.entries.range((file, String::new())..(file + 1, String::new()));
                left.extend(entries.map(|((_, name), file)| (format!("{path}/{name}"), *file)));
                let (kind, bytes) = tree.files[&file].clone();
                files.push(SharedFile { path, kind, bytes });
            }
        }
        files
    }
}

impl VolumeTree {
    fn find(&self, path: &str) -> Option<u64> {
        path.split('/').try_fold(self.root?, |folder, name| self.entries.get(&(folder, name.to_owned())).copied())
    }

    fn name(&mut self, entry: &Entry, file: Option<u64>) {
        self.root.get_or_insert(entry.0);
        self.entries.extend(file.map(|file| (entry.clone(), file)));
    }

    fn bytes(&mut self, file: &u64) -> &mut Vec<u8> {
        &mut self.files.get_mut(file).expect("a file is stored before it changes").1
    }

    fn apply(&mut self, change: &DiskOutput) {
        let within = |at: u64| at.min(LEN_MAX) as usize;
        match change {
            DiskOutput::Install(file, attributes, entry, bytes) => {
                self.files.insert(*file, (kind(attributes), bytes.to_vec()));
                self.name(entry, Some(*file));
            }
            DiskOutput::Create(file, attributes) => _ = self.files.insert(*file, (kind(attributes), Vec::new())),
            DiskOutput::Link(file, entry) => self.name(entry, Some(*file)),
            DiskOutput::Rename(from, to) | DiskOutput::Exchange(from, to) => {
                let (moved, other) = (self.entries.remove(from), self.entries.remove(to));
                self.name(to, moved);
                self.name(from, other.filter(|_| matches!(change, DiskOutput::Exchange(..))));
            }
            DiskOutput::Remove(entry) => _ = self.entries.remove(entry),
            DiskOutput::Write(file, at, new) => {
                let (bytes, place) = (self.bytes(file), within(*at)..within(at + new.len() as u64));
                bytes.resize(bytes.len().max(place.end), 0);
                bytes[place.clone()].copy_from_slice(&new[..place.len()]);
            }
            DiskOutput::Resize(file, len) => self.bytes(file).resize(within(*len), 0),
            DiskOutput::Punch(file, hole) => {
                self.bytes(file).iter_mut().take(within(hole.end)).skip(within(hole.start)).for_each(|byte| *byte = 0);
            }
            _ => {}
        }
    }
}
