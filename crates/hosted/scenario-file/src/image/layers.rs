//! Applies layers to a tree of files, by the rules of the OCI image specification.

use std::cell::Cell;
use std::collections::{BTreeMap, BTreeSet};
use std::fs::{self, File};
use std::io::{self, Read, Take};
use std::path::{Path, PathBuf};

use os::image::{Content, Entry, Listing, walk};
use sha2::{Digest, Sha256};
use tar::EntryType;

use super::streams::{BYTES_MAX, decompressed, expect_digest, finish, too_large};

const FILES_MAX: u32 = 2_000_000;
/// The limit for all bytes between two files. `tar` would read a name of any length into memory.
const HEADER_BYTES_MAX: u64 = 1 << 20;
const PATH_BYTES_MAX: usize = 4_096;

const WHITEOUT: &[u8] = b".wh.";
/// After the prefix of a whiteout, this name hides all siblings.
const OPAQUE: &[u8] = b".wh..opq";

pub(super) struct UnpackedTree {
    folder: PathBuf,
    listings: BTreeMap<u32, Listing>,
    /// The entries that the present layer has added or passed through, each with its listing. Its whiteouts spare them.
    fresh: BTreeSet<(u32, Vec<u8>)>,
    last_number: u32,
    bytes: u64,
}

/// The stream of a layer without its compression.
struct VerifiedLayerStream<'a> {
    stream: Box<dyn Read>,
    hasher: Sha256,
    allowed: &'a Cell<u64>,
}

impl UnpackedTree {
    pub(super) fn create(folder: &Path) -> io::Result<UnpackedTree> {
        fs::create_dir(folder)?;
        Ok(UnpackedTree {
            folder: folder.into(),
            listings: BTreeMap::new(),
            fresh: BTreeSet::new(),
            last_number: 0,
            bytes: 0,
        })
    }

    pub(super) fn apply(&mut self, layer: Take<File>, digest: &str) -> io::Result<()> {
        let allowed = Cell::new(HEADER_BYTES_MAX);
        let mut archive = tar::Archive::new(VerifiedLayerStream {
            stream: decompressed(layer)?,
            hasher: Sha256::new(),
            allowed: &allowed,
        });
        self.fresh.clear();
        for member in archive.entries()? {
            // The message of `tar` would quote binary data.
            let mut member = member.map_err(|_| {
                io::Error::other(format!(
                    "it is damaged or cut off, or has a header of more than {} MiB",
                    HEADER_BYTES_MAX >> 20
                ))
            })?;
            self.bytes =
                self.bytes.checked_add(member.size()).filter(|bytes| *bytes <= BYTES_MAX).ok_or_else(too_large)?;
            allowed.set(member.size() + HEADER_BYTES_MAX);
            let path = member.path_bytes().into_owned();
            self.add(&path, &mut member)
                .map_err(|error| io::Error::other(format!("\"{:.200}\": {error}", String::from_utf8_lossy(&path))))?;
        }
        let mut rest = archive.into_inner();
        io::copy(&mut rest, &mut io::sink())?;
        expect_digest(digest, &finish(rest.hasher))
    }

    /// Adds the mount points of a container, writes the listings, and removes the files that a later layer has hidden.
    pub(super) fn finish(mut self) -> io::Result<()> {
        self.listing(0).retain(|name, _| !matches!(&name[..], b"dev" | b"proc" | b"sys"));
        self.make_folder(b"/etc/")?;
        let (devices, shared) =
            (self.make_folder(b"/dev/")?, Entry { permissions: 0o1777, ..Entry::folder(self.next_number()) });
        self.listing(devices).insert(b"shm".into(), shared);
        let (mut used, mut folders) = (BTreeSet::new(), vec![0]);
        while let Some(number) = folders.pop() {
            let listing = self.listings.remove(&number).unwrap_or_default();
            fs::write(self.path_of(number), postcard::to_allocvec(&listing).expect("a listing is plain data"))?;
            used.insert(number);
            for entry in listing.values() {
                match entry.content {
                    Content::Folder(number) => folders.push(number),
                    Content::File(number, _) => _ = used.insert(number),
                    Content::Link(_) => {}
                }
            }
        }
        // Links have a number and no file.
        (1..=self.last_number)
            .filter(|number| !used.contains(number))
            .for_each(|number| drop(fs::remove_file(self.path_of(number))));
        Ok(())
    }

    fn add(&mut self, path: &[u8], member: &mut tar::Entry<'_, VerifiedLayerStream<'_>>) -> io::Result<()> {
        let (number, kind) = (self.next_number(), member.header().entry_type());
        let target = member.link_name_bytes().unwrap_or_default().into_owned();
        if number > FILES_MAX || path.len().max(target.len()) > PATH_BYTES_MAX {
            return Err(io::Error::other(format!(
                "expected at most {FILES_MAX} files, and paths of at most {PATH_BYTES_MAX} bytes"
            )));
        }
        let path = path.strip_suffix(b"/").unwrap_or(path);
        let (parent, name) = path.split_at(path.iter().rposition(|byte| *byte == b'/').map_or(0, |slash| slash + 1));
        if kind == EntryType::XGlobalHeader || matches!(name, b"" | b"." | b"..") {
            return Ok(());
        }
        if let Some(hidden) = name.strip_prefix(WHITEOUT) {
            // If a file has replaced a folder, some builders still write a whiteout for each of its entries.
            self.make_folder(parent).into_iter().for_each(|folder| self.hide(folder, hidden));
            return Ok(());
        }
        let folder = self.make_folder(parent)?;
        let content = match (kind, self.listing(folder).get(name).map(|entry| entry.content.clone())) {
            (EntryType::Directory, Some(same @ Content::Folder(_))) => same,
            (EntryType::Directory, _) => Content::Folder(number),
            (EntryType::Symlink, _) => Content::Link(target),
            (EntryType::Link, _) => {
                let content =
                    self.find(&target).map(|entry| entry.content).filter(|it| !matches!(it, Content::Folder(_)));
                content.ok_or_else(|| io::Error::other("its hard link leads to no file of the image"))?
            }
            // A node sees no device or pipe among real files either.
            (EntryType::Char | EntryType::Block | EntryType::Fifo, _) => {
                self.listing(folder).remove(name);
                return Ok(());
            }
            _ => Content::File(number, io::copy(member, &mut File::create(self.path_of(number))?)?),
        };
        // Some builders leave a field empty.
        let header = member.header();
        let [user, group, modified] =
            [header.uid(), header.gid(), header.mtime()].map(|field| field.unwrap_or(0) as u32);
        let permissions = if matches!(content, Content::Link(_)) { 0o777 } else { header.mode()? & 0o7777 };
        self.listing(folder).insert(name.into(), Entry { content, permissions, owner: [user, group], modified });
        self.fresh.insert((folder, name.into()));
        Ok(())
    }

    /// Removes what lower layers have at a name. A whiteout can come after the files that replace it.
    fn hide(&mut self, folder: u32, name: &[u8]) {
        let mut hidden = if name == OPAQUE { self.entries(folder) } else { vec![(folder, name.into())] };
        while let Some(entry) = hidden.pop() {
            if !self.fresh.contains(&entry) {
                self.listing(entry.0).remove(&entry.1);
            } else if let Some(&Entry { content: Content::Folder(inner), .. }) = self.listing(entry.0).get(&entry.1) {
                hidden.extend(self.entries(inner));
            }
        }
    }

    /// Returns the listing at a path with a slash at its end. A layer need not have the folders of its files.
    fn make_folder(&mut self, path: &[u8]) -> io::Result<u32> {
        let found = walk(path, |folder, name| {
            self.fresh.insert((folder, name.into()));
            let known = self.listing(folder).get(name).cloned();
            known.or_else(|| {
                let new = Entry::folder(self.next_number());
                Some(self.listing(folder).entry(name.into()).or_insert(new).clone())
            })
        });
        let Some(Entry { content: Content::Folder(number), .. }) = found else {
            return Err(io::Error::other("its path leads through a file, or through too many links"));
        };
        Ok(number)
    }

    fn find(&self, path: &[u8]) -> Option<Entry> {
        walk(path, |folder, name| self.listings.get(&folder)?.get(name).cloned())
    }

    fn entries(&mut self, folder: u32) -> Vec<(u32, Vec<u8>)> {
        self.listing(folder).keys().map(|name| (folder, name.clone())).collect()
    }

    fn listing(&mut self, number: u32) -> &mut Listing {
        self.listings.entry(number).or_default()
    }

    fn next_number(&mut self) -> u32 {
        self.last_number += 1;
        self.last_number
    }

    fn path_of(&self, number: u32) -> PathBuf {
        self.folder.join(number.to_string())
    }
}

impl Read for VerifiedLayerStream<'_> {
    fn read(&mut self, into: &mut [u8]) -> io::Result<usize> {
        let len = self.stream.read(into)?;
        let left = self.allowed.get().checked_sub(len as u64);
        self.allowed.set(left.ok_or_else(|| {
            io::Error::other(format!("expected at most {} MiB between two files", HEADER_BYTES_MAX >> 20))
        })?);
        self.hasher.update(&into[..len]);
        Ok(len)
    }
}
