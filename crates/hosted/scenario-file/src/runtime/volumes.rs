//! Hands the changes of a one-shot service on to the later services that mount the same volume or folder, unless that is
//! [shared](programs::host::shared) by services that run at the same time.
//!
//! The images of both have the same initial content there. So only the files on the simulated disk move, with their whiteouts.

use std::collections::BTreeMap;
use std::path::Path;
use std::sync::Arc;

use os::disk::{Attributes, Owner, whiteout};
use programs::diagnostics::ending::give_up;
use programs::host::disk::{decode, encode, kind};
use programs::vocabulary::Vocabulary;
use sim::Io;
use sim::file_system::{ROOT, Stored};

use crate::model::nodes::SharedMount;

/// A file loses its holes.
const FILE_BYTES_MAX: u64 = 1 << 30;
const PAGE_BYTES: usize = 4_096;
/// The initial files of a disk have lower inode numbers.
const FIRST_INODE: u64 = 1 << 20;

/// The changed files, by the names from their source on. The name of a whiteout has a slash, so a path would not do.
#[derive(Clone, Default)]
pub(crate) struct ChangedVolumeFiles(BTreeMap<Vec<String>, (Attributes, Arc<[u8]>)>);

impl ChangedVolumeFiles {
    /// Reads the disk of a service that has completed.
    pub(crate) fn take(&mut self, volumes: &[SharedMount], io: &mut Io<'_, Vocabulary>) {
        let disk = io.file_system();
        let stored = BTreeMap::from_iter(disk.surviving().into_iter().map(|stored| (stored.file, stored)));
        self.0.retain(|key, _| volumes.iter().all(|volume| !key.starts_with(&names(&volume.source))));
        for SharedMount { source, target, inner, owner } in volumes {
            let top = target.split('/').skip(1).try_fold(ROOT, |folder, name| disk.find(folder, name));
            let mut left = Vec::from_iter(top.map(|top| (top, names(source), target.clone())));
            while let Some((file, key, path)) = left.pop() {
                let file = &stored[&file];
                let entries = file
                    .entries
                    .iter()
                    .map(|(name, file)| (*file, [&key[..], &[name.to_string()]].concat(), format!("{path}/{name}")));
                left.extend(entries.filter(|(.., path)| !inner.contains(path)));
                let mut attributes = moved(decode(file.attributes), target, source);
                attributes.owner.take_if(|own| Some(*own) == *owner);
                self.0.insert(key, (attributes, content(file, &path).into()));
            }
        }
    }

    /// Whether an initial file is gone, by itself or with a folder above it.
    fn has_removed(&self, key: &[String]) -> bool {
        let hides = |end: usize| {
            let whiteout = [&key[..end], &[whiteout(&key[end])]].concat();
            Some(self.0.get(&key[..end])?.0.real.is_none() || self.0.contains_key(&whiteout))
        };
        !self.0.contains_key(key) && (1..key.len()).rev().find_map(hides) == Some(true)
    }

    /// Writes the disk of a service that has not started yet.
    pub(crate) fn give(&self, volumes: &[SharedMount], io: &mut Io<'_, Vocabulary>) {
        let (wall_ns, mut inodes, mut disk) = (io.wall().as_nanos(), FIRST_INODE.., io.file_system());
        let mut next_inode = || inodes.next().expect("the range has no end");
        for SharedMount { source, target, inner, owner } in volumes {
            let top = names(source);
            // Docker creates a missing folder, for root.
            let folder =
                Attributes { owner: Some(Owner::default()), ..Attributes::new(0, Attributes::FOLDER, wall_ns) };
            let empty = self.has_removed(&top).then(|| (folder, Arc::default()));
            let files = self.0.iter().chain(empty.iter().map(|file| (&top, file)));
            for (below, (attributes, bytes)) in
                files.filter_map(|(key, file)| Some((key.strip_prefix(&top[..])?, file)))
            {
                let names = [&names(target), below].concat();
                let path = names.join("/");
                if inner.iter().any(|inner| Path::new(&path).starts_with(inner)) {
                    continue;
                }
                let mut folder = ROOT;
                for end in 1..names.len() - 1 {
                    folder = disk.find(folder, &names[end]).unwrap_or_else(|| {
                        let through = Attributes {
                            real: Some(names[..=end].join("/")),
                            ..Attributes::new(next_inode(), Attributes::FOLDER, wall_ns)
                        };
                        disk.install(folder, &names[end], kind(&through), encode(&through), &[])
                    });
                }
                let mut attributes = Attributes {
                    inode: next_inode(),
                    owner: attributes.owner.or(*owner),
                    ..moved(attributes.clone(), source, target)
                };
                // A new folder would hide the mounts within it.
                if attributes.is_folder() && inner.iter().any(|inner| Path::new(inner).starts_with(&path)) {
                    attributes.real = Some(path);
                }
                disk.install(folder, &names[names.len() - 1], kind(&attributes), encode(&attributes), bytes);
            }
        }
    }
}

fn names(path: &str) -> Vec<String> {
    path.split('/').map(String::from).collect()
}

/// Lets the same initial files show through a folder at another place.
fn moved(attributes: Attributes, from: &str, to: &str) -> Attributes {
    let real = attributes.real.filter(|real| Path::new(real).starts_with(from)).map(|real| real.replacen(from, to, 1));
    Attributes { real, ..attributes }
}

fn content(file: &Stored<'_>, path: &str) -> Vec<u8> {
    if file.len > FILE_BYTES_MAX {
        give_up(&format!("hands on {path:?} with {} bytes", file.len), "keep each file of a volume within 1 GiB", "");
    }
    let mut content = Vec::new();
    for (page, bytes) in &file.pages {
        content.resize(*page as usize * PAGE_BYTES, 0);
        content.extend_from_slice(bytes);
    }
    content.resize(file.len as usize, 0);
    content
}
