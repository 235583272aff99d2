//! The mounts of a container, as one more layer of its image.
//!
//! So a bind mount is a snapshot: a run cannot change the real folder, a case records its digest, and a bundle carries it. The layer is a
//! folder of the cache that has only the new files and the changed listings.

use std::collections::{BTreeMap, BTreeSet};
use std::fs::{self, File, Metadata};
use std::io;
use std::path::{Path, PathBuf};

use os::image::{Content, Entry, Listing};

use super::streams::{digest_of, digest_of_file};
use super::{Image, cache, folder_name};

/// The limits for the bind mounts of one container. Each start reads them all.
const BOUND_BYTES_MAX: u64 = 2 << 30;
const BOUND_FILES_MAX: usize = 200_000;
/// These differ between two checkouts, or change during a campaign.
const SKIPPED: [&str; 3] = [".git", "__pycache__", "sim-seeds"];
/// The time of each new file, because a checkout sets the real one. ZIP cannot store a time before 1980.
const MODIFIED: u32 = 1_000_000_000;
/// The folder of the cache with the files of all layers, by their digests. An edit of one file then costs only its own space.
const POOL: &str = "mounted";

/// The files of an image have lower numbers.
const FIRST_NUMBER: u32 = 1 << 31;

pub(crate) struct MountLayer<'a> {
    base: &'a Image,
    listings: BTreeMap<u32, Listing>,
    /// Each file after its digest.
    files: BTreeMap<u32, (String, FileContent)>,
    last_number: u32,
    bound_bytes: u64,
}

enum FileContent {
    Real(PathBuf),
    Text(String),
}

impl MountLayer<'_> {
    pub(crate) fn above(base: &Image) -> MountLayer<'_> {
        MountLayer {
            base,
            listings: BTreeMap::new(),
            files: BTreeMap::new(),
            last_number: FIRST_NUMBER,
            bound_bytes: 0,
        }
    }

    /// Returns an empty folder.
    pub(crate) fn folder(&mut self, permissions: u32, owner: [u32; 2]) -> Entry {
        Entry { content: self.add_listing(Listing::new()), permissions, owner, modified: MODIFIED }
    }

    pub(crate) fn text(&mut self, text: &str, permissions: u32) -> Entry {
        let content = self.add_file(digest_of(text.as_bytes()), FileContent::Text(text.to_owned()), text.len() as u64);
        Entry { content, permissions, owner: [0; 2], modified: MODIFIED }
    }

    /// Returns a copy of a real file or folder, without the paths in `hidden`.
    pub(crate) fn real(&mut self, path: &Path, owner: [u32; 2], hidden: &BTreeSet<PathBuf>) -> io::Result<Entry> {
        let with_path = |error| io::Error::other(format!("{path:?}: {error}"));
        let status = path.symlink_metadata().map_err(with_path)?;
        self.bound_bytes += if hidden.contains(path) { 0 } else { status.len() };
        if self.bound_bytes > BOUND_BYTES_MAX || self.files.len() + self.listings.len() > BOUND_FILES_MAX {
            return Err(io::Error::other(format!(
                "expected at most {BOUND_FILES_MAX} files, with {} GiB in all",
                BOUND_BYTES_MAX >> 30
            )));
        }
        let content = if status.is_symlink() {
            Content::Link(fs::read_link(path)?.into_os_string().into_encoded_bytes())
        } else if hidden.contains(path) {
            // This is the source of a mount, which must exist. SQLite takes an empty file for a new database.
            if status.is_dir() { self.add_listing(Listing::new()) } else { self.text("", 0).content }
        } else if status.is_file() {
            self.add_file(digest_of_file(path).map_err(with_path)?, FileContent::Real(path.to_owned()), status.len())
        } else if status.is_dir() {
            let mut entries =
                fs::read_dir(path).and_then(Iterator::collect::<io::Result<Vec<_>>>).map_err(with_path)?;
            entries.retain(|entry| {
                entry.file_type().is_ok_and(|kind| kind.is_file() || kind.is_dir() || kind.is_symlink())
            });
            entries.retain(|entry| {
                !hidden.contains(&entry.path()) && SKIPPED.iter().all(|name| entry.file_name() != *name)
            });
            entries.sort_by_key(fs::DirEntry::file_name);
            let copy = |entry: fs::DirEntry| {
                Ok((entry.file_name().into_encoded_bytes(), self.real(&entry.path(), owner, hidden)?))
            };
            let listing = entries.into_iter().map(copy).collect::<Result<BTreeMap<_, _>, io::Error>>()?;
            self.add_listing(listing)
        } else {
            return Err(io::Error::other("a run cannot use a socket or a device of this machine"));
        };
        Ok(Entry { content, permissions: permissions(&status), owner, modified: MODIFIED })
    }

    /// Returns a copy of a file or folder of an image without mounts.
    pub(crate) fn of_image(&mut self, image: &Image, entry: Entry) -> Entry {
        let content = match entry.content {
            Content::Folder(number) => {
                let listing = BTreeMap::from_iter(
                    image.listing(number).into_iter().map(|(name, entry)| (name, self.of_image(image, entry))),
                );
                self.add_listing(listing)
            }
            Content::File(number, len) if image.digest != self.base.digest => {
                let path = Path::new(&image.folders[0]).join(number.to_string());
                self.add_file(format!("{}-{number}", image.digest), FileContent::Real(path), len)
            }
            same => same,
        };
        Entry { content, ..entry }
    }

    /// Returns the entry at a path of this layer.
    pub(crate) fn find(&mut self, path: &str) -> Option<Entry> {
        os::image::walk(path.as_bytes(), |folder, name| self.listing(folder).get(name).cloned())
    }

    /// Returns an entry with the same files in folders of its own, so that a mount within one does not show in the other.
    pub(crate) fn copy(&mut self, entry: Entry) -> Entry {
        let Content::Folder(number) = entry.content else { return entry };
        let listing =
            BTreeMap::from_iter(self.listing(number).clone().into_iter().map(|(name, entry)| (name, self.copy(entry))));
        Entry { content: self.add_listing(listing), ..entry }
    }

    /// Puts an entry at a path without links, in place of any other.
    pub(crate) fn mount(&mut self, path: &str, entry: Entry) -> io::Result<()> {
        let (parent, name) = path.rsplit_once('/').expect("the path is absolute");
        let folder = self.make_folder(parent)?;
        self.listing(folder).insert(name.into(), entry);
        Ok(())
    }

    /// Creates the missing folders of a path, and returns the number of the last one.
    pub(crate) fn make_folder(&mut self, path: &str) -> io::Result<u32> {
        let found = os::image::walk(format!("{path}/").as_bytes(), |folder, name| {
            self.listing(folder).get(name).cloned().or_else(|| {
                let new = self.folder(0o755, [0; 2]);
                Some(self.listing(folder).entry(name.into()).or_insert(new).clone())
            })
        });
        match found {
            Some(Entry { content: Content::Folder(number), .. }) => Ok(number),
            _ => Err(io::Error::other(format!("expected a directory at {path:?}"))),
        }
    }

    /// Writes the layer to the cache, unless it is there.
    pub(crate) fn finish(self) -> io::Result<Image> {
        let digests = Vec::from_iter(self.files.values().map(|(digest, _)| digest));
        let digest =
            digest_of(&postcard::to_allocvec(&(&self.base.digest, &self.listings, digests)).expect("it is plain data"));
        let folder = cache::entry(&folder_name(&digest), |folder| self.write(folder))?;
        let folders = [folder.display().to_string()].into_iter().chain(self.base.folders.clone()).collect();
        Ok(Image { digest, folders, ..self.base.clone() })
    }

    fn write(&self, folder: &Path) -> io::Result<()> {
        let pool = folder.with_file_name(POOL);
        [folder, &pool].into_iter().try_for_each(fs::create_dir_all)?;
        for (number, listing) in &self.listings {
            fs::write(
                folder.join(number.to_string()),
                postcard::to_allocvec(listing).expect("a listing is plain data"),
            )?;
        }
        for (number, (digest, data)) in &self.files {
            let (path, pooled) = (folder.join(number.to_string()), pool.join(folder_name(digest)));
            // A damaged layer shares its files with the pool.
            if digest_of_file(&pooled).is_ok_and(|received| received != *digest) {
                fs::remove_file(&pooled)?;
            }
            match data {
                FileContent::Text(text) => fs::write(path, text)?,
                FileContent::Real(_) if fs::hard_link(&pooled, &path).is_ok() => {}
                FileContent::Real(real) => {
                    io::copy(&mut File::open(real)?, &mut File::create(&path)?)?;
                    // The real file may have changed meanwhile, and a file system may have no hard links.
                    drop(fs::hard_link(&path, pool.join(folder_name(&digest_of_file(&path)?))));
                }
            }
        }
        Ok(())
    }

    fn listing(&mut self, number: u32) -> &mut Listing {
        self.listings.entry(number).or_insert_with(|| self.base.listing(number))
    }

    fn add_listing(&mut self, listing: Listing) -> Content {
        self.last_number += 1;
        self.listings.insert(self.last_number, listing);
        Content::Folder(self.last_number)
    }

    fn add_file(&mut self, digest: String, data: FileContent, len: u64) -> Content {
        self.last_number += 1;
        self.files.insert(self.last_number, (digest, data));
        Content::File(self.last_number, len)
    }
}

/// Two checkouts must agree, although one has the umask 002 and the other 022.
fn permissions(status: &Metadata) -> u32 {
    #[cfg(unix)]
    let mode = std::os::unix::fs::MetadataExt::mode(status) & 0o1777;
    #[cfg(not(unix))]
    let mode = if status.permissions().readonly() { 0o555 } else { 0o755 };
    if mode & 0o002 == 0 { mode & !0o020 } else { mode }
}
