//! An [unpacked image](crate::image) in place of the real machine.

use std::cell::RefCell;
use std::collections::BTreeMap;

use super::encoding::{path_bytes, path_text};
use super::host::{RealFile, RealFiles};
use crate::image::{Content, Entry, Listing, walk};
use crate::linux::kernel::error::{ENOENT, Error};

const IS_CACHED: &str = "the cache keeps an image while it runs";

pub struct Image {
    host: &'static dyn RealFiles,
    folders: Vec<String>,
    /// The status of any real file. Only `unsafe` code can create a blank one.
    status: libc::stat64,
    /// A boot reads only the listings that it needs.
    listings: RefCell<BTreeMap<u32, Listing>>,
}

impl Image {
    pub fn new(host: &'static dyn RealFiles, folders: Vec<String>) -> Image {
        Image { host, status: host.status("/").expect("the host has a root"), folders, listings: RefCell::default() }
    }

    fn find(&self, path: &str) -> Option<Entry> {
        walk(&path_bytes(path), |number, name| self.with_listing(number, |listing| listing.get(name).cloned()))
    }

    fn with_listing<T>(&self, number: u32, read: impl FnOnce(&Listing) -> T) -> T {
        read(self.listings.borrow_mut().entry(number).or_insert_with(|| self.load(number).expect(IS_CACHED)))
    }

    fn load(&self, number: u32) -> Option<Listing> {
        let (file, mut bytes, mut buffer) = (self.open_number(number).ok()?, Vec::new(), vec![0; 16 << 10]);
        while let len @ 1.. = file.read_at(bytes.len() as u64, &mut buffer).ok()? {
            bytes.extend_from_slice(&buffer[..len]);
        }
        postcard::from_bytes(&bytes).ok()
    }

    fn open_number(&self, number: u32) -> Result<Box<dyn RealFile>, Error> {
        self.folders.iter().find_map(|folder| self.host.open(&format!("{folder}/{number}")).ok()).ok_or(ENOENT)
    }
}

impl RealFiles for Image {
    fn status(&self, path: &str) -> Option<libc::stat64> {
        let (Entry { content, permissions, owner, modified }, mut status) = (self.find(path)?, self.status);
        let (kind, len) = match content {
            Content::Folder(_) => (libc::S_IFDIR, 0),
            Content::File(_, len) => (libc::S_IFREG, len),
            Content::Link(_) => (libc::S_IFLNK, 0),
        };
        (status.st_mode, status.st_size, [status.st_uid, status.st_gid]) = (kind | permissions, len as i64, owner);
        (status.st_mtime, status.st_mtime_nsec) = (modified.into(), 0);
        Some(status)
    }

    fn read_link(&self, path: &str) -> Result<String, Error> {
        let Content::Link(target) = self.find(path).ok_or(ENOENT)?.content else { return Err(ENOENT) };
        Ok(path_text(&target))
    }

    fn list(&self, path: &str) -> Vec<String> {
        let Some(Entry { content: Content::Folder(number), .. }) = self.find(path) else { return Vec::new() };
        self.with_listing(number, |listing| listing.keys().map(|name| path_text(name)).collect())
    }

    fn open(&self, path: &str) -> Result<Box<dyn RealFile>, Error> {
        let Content::File(number, _) = self.find(&format!("{path}/")).ok_or(ENOENT)?.content else {
            return Err(ENOENT);
        };
        self.open_number(number)
    }
}
