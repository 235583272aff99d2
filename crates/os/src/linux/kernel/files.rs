//! The files of a node, as its programs see them. The engine keeps what is durable.

use std::collections::{BTreeMap, BTreeSet};
use std::ffi::c_int;

use super::base::{Base, Buffer, Errno, Id};
use crate::message::{DiskError, DiskOutput, File, Output};

/// The start of the addresses at which files are mapped. A filter recognises them by their highest bits.
pub const MAPPED_FILES: usize = 0x2000_0000_0000;

/// The longest file on the disk of the engine.
pub const LEN_MAX: u64 = 1 << 30;

const PAGE_LEN: usize = 4_096;

/// The disk of the engine has only regular files, so the name of a socket ends with this. No path contains two slashes.
const SOCKET: &str = "//socket";

/// An open file or directory.
pub struct OpenFile {
    pub name: String,
    pub content: Content,
    pub position: u64,
}

pub enum Content {
    Inode(u64),
    /// The names and types of its entries at the beginning of a listing.
    Directory(Vec<(String, u8)>),
    /// A file of the invented machine.
    Text(Vec<u8>),
    Real(Box<dyn RealFile>),
}

/// An ordinary file of the real machine, open for reading.
pub trait RealFile {
    fn descriptor(&self) -> c_int;
    fn status(&self) -> libc::stat64;
    fn read_at(&self, at: u64, into: &mut [u8]) -> Result<usize, Errno>;
}

impl OpenFile {
    pub fn inode(&self) -> Option<u64> {
        if let Content::Inode(inode) = self.content { Some(inode) } else { None }
    }
}

/// The files of a node.
#[derive(Default)]
pub struct Files {
    names: BTreeMap<String, u64>,
    inodes: BTreeMap<u64, Inode>,
    directories: BTreeSet<String>,
    /// The directories that the disk has an entry for. The others are real, or follow from the names of files.
    stored: BTreeSet<String>,
    /// The number of files so far.
    created: u64,
    /// The results of syncs that their threads have not seen yet.
    synced: BTreeMap<u64, Option<DiskError>>,
    tickets: u64,
    /// The file of the last read.
    read: Option<u64>,
    locks: Vec<Lock>,
    /// The open files that wait for a lock.
    lockers: Vec<Id>,
    /// The memory that is mapped to files.
    pub maps: Vec<Map>,
    /// The bytes of addresses that were ever used for [`MAPPED_FILES`].
    mapped: usize,
    /// The real files that the program has removed. They exist for all others.
    pub removed: BTreeSet<String>,
}

struct Inode {
    bytes: Vec<u8>,
    /// The number of names and open descriptors.
    references: u32,
    /// The wall time of the last change.
    modified_ns: u64,
    is_socket: bool,
}

/// A lock of a whole file, as by `flock`.
struct Lock {
    inode: u64,
    owner: Id,
    is_exclusive: bool,
}

/// Memory that shows a part of a file.
#[derive(Clone, Copy)]
pub struct Map {
    pub inode: u64,
    /// The address and the length of the memory.
    pub start: usize,
    pub len: usize,
    /// The position in the file.
    pub at: u64,
}

/// The kind and the length of a file.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Status {
    pub inode: u64,
    pub mode: u32,
    pub len: u64,
    /// The wall time of the last change. That of a directory is unknown.
    pub modified_ns: u64,
}

pub const DIRECTORY: Status = Status { inode: u64::MAX, mode: libc::S_IFDIR | 0o755, len: 4_096, modified_ns: 0 };

impl Files {
    /// The files that have survived on the disk. They seem to have changed just now.
    pub fn surviving(files: Vec<File>, now_ns: u64) -> Files {
        let mut found = Files::default();
        for File { number, name, bytes } in files {
            found.created = found.created.max(number);
            let is_socket = name.ends_with(SOCKET);
            let name = name.trim_end_matches(SOCKET).to_owned();
            match name.strip_suffix('/') {
                Some(directory) => {
                    found.directories.insert(directory.to_owned());
                    found.stored.insert(directory.to_owned());
                }
                None => {
                    found.names.insert(name.clone(), number);
                    found.inodes.insert(number, Inode { bytes, references: 1, modified_ns: now_ns, is_socket });
                }
            }
            // The directory of a durable file exists, even if it was never synced itself.
            for (end, _) in name.match_indices('/').skip(1) {
                found.directories.insert(name[..end].to_owned());
            }
        }
        found
    }

    /// Returns the address for a new mapping of this length.
    pub fn reserve(&mut self, len: usize) -> Result<usize, Errno> {
        // The addresses end at twice their start.
        if len > MAPPED_FILES - self.mapped {
            return Err(libc::ENOMEM);
        }
        let start = MAPPED_FILES + self.mapped;
        self.mapped += len.next_multiple_of(PAGE_LEN);
        Ok(start)
    }

    pub fn is_directory(&self, name: &str) -> bool {
        name == "/" || self.directories.contains(name)
    }

    /// Adds a directory that exists on the real machine.
    pub fn adopt(&mut self, directory: &str) {
        self.directories.insert(directory.to_owned());
    }

    /// Whether a file or directory has this name.
    pub fn exists(&self, name: &str) -> bool {
        self.names.contains_key(name) || self.is_directory(name)
    }

    pub fn status(&self, name: &str) -> Result<Status, Errno> {
        match self.names.get(name) {
            Some(inode) => Ok(self.status_of(*inode)),
            None if self.is_directory(name) => Ok(DIRECTORY),
            None => Err(libc::ENOENT),
        }
    }

    pub fn status_of(&self, inode: u64) -> Status {
        let Inode { bytes, modified_ns, is_socket, .. } = self.inode(inode);
        let mode = if *is_socket { libc::S_IFSOCK | 0o755 } else { libc::S_IFREG | 0o644 };
        Status { inode, mode, len: bytes.len() as u64, modified_ns: *modified_ns }
    }

    /// The name and the length of the file of the last read, if it still has a name.
    pub fn last_read(&self) -> Option<(String, u64)> {
        let (name, inode) = self.names.iter().find(|(_, inode)| Some(**inode) == self.read)?;
        Some((name.clone(), self.status_of(*inode).len))
    }

    fn inode(&self, inode: u64) -> &Inode {
        self.inodes.get(&inode).expect("names and descriptors keep their file")
    }

    fn inode_mut(&mut self, inode: u64) -> &mut Inode {
        self.inodes.get_mut(&inode).expect("names and descriptors keep their file")
    }

    pub fn close(&mut self, id: Id, file: &OpenFile, base: &mut Base) {
        self.unlock(id, base);
        if let Some(inode) = file.inode() {
            self.release(inode);
        }
    }

    fn release(&mut self, inode: u64) {
        let found = self.inode_mut(inode);
        found.references -= 1;
        if found.references == 0 {
            self.inodes.remove(&inode);
        }
    }

    /// The names in a directory, each with its type.
    pub fn list(&self, directory: &str) -> Vec<(String, u8)> {
        let prefix = if directory == "/" { "/".to_owned() } else { format!("{directory}/") };
        let child = |name: &str| {
            let rest = name.strip_prefix(&prefix)?;
            (!rest.is_empty() && !rest.contains('/')).then(|| rest.to_owned())
        };
        let files =
            self.names.iter().filter_map(|(name, inode)| Some((child(name)?, entry_type(self.status_of(*inode).mode))));
        let directories = self.directories.iter().filter_map(|name| Some((child(name)?, libc::DT_DIR)));
        files.chain(directories).collect()
    }
}

/// The directory of a path.
pub fn parent(name: &str) -> &str {
    match name.rsplit_once('/') {
        Some(("", _)) | None => "/",
        Some((parent, _)) => parent,
    }
}

/// The type of a directory entry, by the mode of its file.
pub fn entry_type(mode: u32) -> u8 {
    (mode >> 12) as u8
}

fn disk(base: &mut Base, output: DiskOutput) {
    base.outputs.push(Output::Disk(output));
}

impl Files {
    /// Opens a file or a directory. `flags` are those of `open`.
    pub fn open(&mut self, name: &str, flags: c_int, base: &mut Base) -> Result<Content, Errno> {
        let has = |flag| flags & flag != 0;
        let writes = flags & libc::O_ACCMODE != libc::O_RDONLY;
        let inode = match self.names.get(name).copied() {
            Some(_) if has(libc::O_DIRECTORY) => return Err(libc::ENOTDIR),
            Some(_) if has(libc::O_EXCL) && has(libc::O_CREAT) => return Err(libc::EEXIST),
            Some(inode) if self.inode(inode).is_socket => return Err(libc::ENXIO),
            Some(inode) => {
                if has(libc::O_TRUNC) {
                    self.truncate(inode, 0, base);
                }
                inode
            }
            None if self.is_directory(name) => {
                return if writes { Err(libc::EISDIR) } else { Ok(Content::Directory(Vec::new())) };
            }
            None if !has(libc::O_CREAT) => return Err(libc::ENOENT),
            None => self.create(name, Vec::new(), base)?,
        };
        self.inode_mut(inode).references += 1;
        Ok(Content::Inode(inode))
    }

    /// Creates a file with this content.
    pub fn create(&mut self, name: &str, bytes: Vec<u8>, base: &mut Base) -> Result<u64, Errno> {
        let file = self.add(name, false, base)?;
        if !bytes.is_empty() {
            disk(base, DiskOutput::Write { file, at: 0, bytes: bytes.clone() });
        }
        self.inode_mut(file).bytes = bytes;
        Ok(file)
    }

    /// Creates the file of a Unix socket. It stays after the socket is closed, and after a restart.
    pub fn create_socket(&mut self, name: &str, base: &mut Base) -> Result<u64, Errno> {
        self.add(name, true, base)
    }

    fn add(&mut self, name: &str, is_socket: bool, base: &mut Base) -> Result<u64, Errno> {
        if !self.is_directory(parent(name)) {
            return Err(if self.names.contains_key(parent(name)) { libc::ENOTDIR } else { libc::ENOENT });
        }
        self.created += 1;
        let file = self.created;
        self.names.insert(name.to_owned(), file);
        self.inodes.insert(file, Inode { bytes: Vec::new(), references: 1, modified_ns: base.time.wall_ns, is_socket });
        disk(base, DiskOutput::Create { file, name: self.name_on_disk(name, file) });
        Ok(file)
    }

    fn name_on_disk(&self, name: &str, inode: u64) -> String {
        format!("{name}{}", if self.inode(inode).is_socket { SOCKET } else { "" })
    }

    /// The bytes of a file from a position on.
    pub fn bytes(&self, inode: u64, at: u64) -> &[u8] {
        self.inode(inode).bytes.get(at as usize..).unwrap_or_default()
    }

    pub fn len(&self, file: &OpenFile) -> u64 {
        match &file.content {
            Content::Inode(inode) => self.status_of(*inode).len,
            Content::Real(real) => real.status().st_size as u64,
            Content::Directory(_) | Content::Text(_) => 0,
        }
    }

    /// Reads at a position, or at that of the open file.
    pub fn read(&mut self, file: &mut OpenFile, at: Option<u64>, into: &mut dyn Buffer) -> Result<usize, Errno> {
        let (start, mut copy) = (at.unwrap_or(file.position), Vec::new());
        let rest = match &file.content {
            Content::Directory(_) => return Err(libc::EISDIR),
            Content::Text(bytes) => bytes.get(start as usize..).unwrap_or_default(),
            Content::Inode(inode) => {
                self.read = Some(*inode);
                self.bytes(*inode, start)
            }
            Content::Real(real) => {
                copy.resize(into.left().min((real.status().st_size as u64).saturating_sub(start) as usize), 0);
                let len = real.read_at(start, &mut copy)?;
                &copy[..len]
            }
        };
        let len = rest.len().min(into.left());
        into.put(&rest[..len])?;
        file.position += if at.is_none() { len as u64 } else { 0 };
        Ok(len)
    }

    /// Writes at a position, or at that of the open file. `flags` are those of the open file.
    pub fn write(
        &mut self,
        file: &mut OpenFile,
        flags: c_int,
        at: Option<u64>,
        from: &mut dyn Buffer,
        base: &mut Base,
    ) -> Result<usize, Errno> {
        let (inode, len) = (file.inode().ok_or(libc::EBADF)?, from.left());
        let bytes = from.take(len)?;
        let Inode { bytes: content, modified_ns, .. } = self.inode_mut(inode);
        let start = if flags & libc::O_APPEND != 0 { content.len() as u64 } else { at.unwrap_or(file.position) };
        let end = start as usize + len;
        if len > 0 {
            if end as u64 > LEN_MAX {
                return Err(libc::EFBIG);
            }
            content.resize(content.len().max(end), 0);
            content[start as usize..end].copy_from_slice(&bytes);
            *modified_ns = base.time.wall_ns;
            disk(base, DiskOutput::Write { file: inode, at: start, bytes });
        }
        if at.is_none() {
            file.position = end as u64;
        }
        Ok(len)
    }

    /// Takes the lock of a file for an open file, or returns it. `operation` is that of `flock`.
    pub fn lock(&mut self, owner: Id, inode: u64, operation: c_int, base: &mut Base) -> Result<(), Errno> {
        self.unlock(owner, base);
        if operation & libc::LOCK_UN != 0 {
            return Ok(());
        }
        let is_exclusive = operation & libc::LOCK_EX != 0;
        if self.locks.iter().any(|lock| lock.inode == inode && (lock.is_exclusive || is_exclusive)) {
            self.lockers.extend((operation & libc::LOCK_NB == 0).then_some(owner));
            return Err(libc::EAGAIN);
        }
        self.locks.push(Lock { inode, owner, is_exclusive });
        Ok(())
    }

    /// Returns the lock of an open file, if it has one.
    fn unlock(&mut self, owner: Id, base: &mut Base) {
        if let Some(index) = self.locks.iter().position(|lock| lock.owner == owner) {
            self.locks.swap_remove(index);
            self.lockers.drain(..).for_each(|locker| base.wake(locker, 0));
        }
    }

    pub fn truncate(&mut self, inode: u64, len: u64, base: &mut Base) {
        let file = self.inode_mut(inode);
        file.bytes.resize(len as usize, 0);
        file.modified_ns = base.time.wall_ns;
        disk(base, DiskOutput::Truncate { file: inode, len });
    }

    /// Moves the position of an open file, and returns the new one.
    pub fn seek(&self, file: &mut OpenFile, offset: i64, whence: c_int) -> Result<u64, Errno> {
        let start = match whence {
            libc::SEEK_SET => 0,
            libc::SEEK_CUR => file.position,
            libc::SEEK_END => self.len(file),
            _ => return Err(libc::EINVAL),
        };
        file.position = start.checked_add_signed(offset).filter(|at| *at <= i64::MAX as u64).ok_or(libc::EINVAL)?;
        Ok(file.position)
    }

    /// Starts to make a file durable, or the names of all files. Returns the ticket of the sync.
    pub fn start_sync(&mut self, file: Option<u64>, base: &mut Base) -> u64 {
        self.tickets += 1;
        disk(base, DiskOutput::Sync { file, ticket: self.tickets });
        self.tickets
    }

    pub fn synced(&mut self, ticket: u64, error: Option<DiskError>) {
        self.synced.insert(ticket, error);
    }

    /// The result of a sync, once it has ended.
    pub fn take_synced(&mut self, ticket: u64) -> Option<Result<(), Errno>> {
        Some(match self.synced.remove(&ticket)? {
            None => Ok(()),
            Some(DiskError::Io) => Err(libc::EIO),
            Some(DiskError::NoSpace) => Err(libc::ENOSPC),
        })
    }

    pub fn rename(&mut self, from: &str, to: &str, base: &mut Base) -> Result<(), Errno> {
        if self.is_directory(to) {
            return Err(libc::EISDIR);
        }
        if !self.is_directory(parent(to)) {
            return Err(libc::ENOENT);
        }
        let inode = self.names.remove(from).ok_or(libc::ENOENT)?;
        let (old, new) = (self.name_on_disk(from, inode), self.name_on_disk(to, inode));
        if let Some(replaced) = self.names.insert(to.to_owned(), inode) {
            let name = self.name_on_disk(to, replaced);
            if name != new {
                disk(base, DiskOutput::Remove { name });
            }
            self.release(replaced);
        }
        if from != to {
            disk(base, DiskOutput::Rename { from: old, to: new });
        }
        Ok(())
    }

    pub fn remove_file(&mut self, name: &str, base: &mut Base) -> Result<(), Errno> {
        if self.is_directory(name) {
            return Err(libc::EISDIR);
        }
        let inode = self.names.remove(name).ok_or(libc::ENOENT)?;
        disk(base, DiskOutput::Remove { name: self.name_on_disk(name, inode) });
        self.release(inode);
        Ok(())
    }

    pub fn create_directory(&mut self, name: &str, base: &mut Base) -> Result<(), Errno> {
        if self.exists(name) {
            return Err(libc::EEXIST);
        }
        if !self.is_directory(parent(name)) {
            return Err(libc::ENOENT);
        }
        self.directories.insert(name.to_owned());
        // The disk of the engine has no directories, so an empty file with this name represents it.
        self.created += 1;
        self.stored.insert(name.to_owned());
        disk(base, DiskOutput::Create { file: self.created, name: format!("{name}/") });
        Ok(())
    }

    /// Removes a directory, which must be empty.
    pub fn remove_directory(&mut self, name: &str, base: &mut Base) {
        self.directories.remove(name);
        if self.stored.remove(name) {
            disk(base, DiskOutput::Remove { name: format!("{name}/") });
        }
    }
}
