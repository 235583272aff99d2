//! The files of a node, as its programs see them. The engine keeps what is durable.

use std::collections::{BTreeMap, BTreeSet};
use std::ffi::c_int;

use super::object::{Kind, OpenFile};
use super::threads::{ObjectId, Wait};
use super::{Errno, Kernel};
use crate::message::{DiskError, DiskOutput, File, Output};

/// The start of the addresses at which files are mapped. A filter recognises them by their highest bits.
pub const MAPPED_FILES: usize = 0x2000_0000_0000;

const PAGE_LEN: usize = 4_096;

/// The files of a node.
#[derive(Default)]
pub struct Files {
    names: BTreeMap<String, u64>,
    inodes: BTreeMap<u64, Inode>,
    directories: BTreeSet<String>,
    /// The number of files so far.
    created: u64,
    /// The results of syncs that their threads have not seen yet.
    synced: BTreeMap<u64, Option<DiskError>>,
    tickets: u64,
    /// The file of the last read.
    read: Option<u64>,
    locks: Vec<Lock>,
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
}

/// A lock of a whole file, as by `flock`.
struct Lock {
    inode: u64,
    owner: ObjectId,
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
    pub is_directory: bool,
    pub len: u64,
    /// The wall time of the last change. That of a directory is unknown.
    pub modified_ns: u64,
}

const DIRECTORY: Status = Status { inode: u64::MAX, is_directory: true, len: 4_096, modified_ns: 0 };

impl Files {
    /// The files that have survived on the disk. They seem to have changed just now.
    pub fn surviving(files: Vec<File>, now_ns: u64) -> Files {
        let mut found = Files::default();
        for File { number, name, bytes } in files {
            found.created = found.created.max(number);
            match name.strip_suffix('/') {
                Some(directory) => {
                    found.directories.insert(directory.to_owned());
                }
                None => {
                    found.names.insert(name.clone(), number);
                    found.inodes.insert(number, Inode { bytes, references: 1, modified_ns: now_ns });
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
    pub fn reserve(&mut self, len: usize) -> usize {
        let start = MAPPED_FILES + self.mapped;
        self.mapped += len.next_multiple_of(PAGE_LEN);
        start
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
        let Inode { bytes, modified_ns, .. } = self.inode(inode);
        Status { inode, is_directory: false, len: bytes.len() as u64, modified_ns: *modified_ns }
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

    pub fn close(&mut self, file: &OpenFile) {
        if let Some(inode) = file.inode {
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

    /// The names in a directory, each with whether it is a directory.
    pub fn list(&self, directory: &str) -> Vec<(String, bool)> {
        let prefix = if directory == "/" { "/".to_owned() } else { format!("{directory}/") };
        let child = |name: &str| {
            let rest = name.strip_prefix(&prefix)?;
            (!rest.is_empty() && !rest.contains('/')).then(|| rest.to_owned())
        };
        let files = self.names.keys().filter_map(|name| Some((child(name)?, false)));
        let directories = self.directories.iter().filter_map(|name| Some((child(name)?, true)));
        let mut all: Vec<(String, bool)> = files.chain(directories).collect();
        all.sort();
        all
    }
}

/// The directory of a path.
fn parent(name: &str) -> &str {
    match name.rsplit_once('/') {
        Some(("", _)) | None => "/",
        Some((parent, _)) => parent,
    }
}

impl Kernel {
    /// Opens a file or a directory. `flags` are those of `open`.
    pub fn open_file(&mut self, name: String, flags: c_int) -> Result<c_int, Errno> {
        let has = |flag| flags & flag != 0;
        let writes = flags & libc::O_ACCMODE != libc::O_RDONLY;
        let inode = match self.files.names.get(&name).copied() {
            Some(_) if has(libc::O_DIRECTORY) => return Err(libc::ENOTDIR),
            Some(_) if has(libc::O_EXCL) && has(libc::O_CREAT) => return Err(libc::EEXIST),
            Some(inode) => {
                if has(libc::O_TRUNC) && writes {
                    self.truncate(inode, 0);
                }
                Some(inode)
            }
            None if self.files.is_directory(&name) => {
                if writes {
                    return Err(libc::EISDIR);
                }
                None
            }
            None if !has(libc::O_CREAT) => return Err(libc::ENOENT),
            None => Some(self.create_file(&name, Vec::new())?),
        };
        if let Some(inode) = inode {
            self.files.inode_mut(inode).references += 1;
        }
        let file = OpenFile {
            inode,
            name,
            position: 0,
            appends: has(libc::O_APPEND),
            syncs: has(libc::O_DSYNC),
            entries: Vec::new(),
        };
        Ok(self.open(Kind::File(file), true))
    }

    /// Creates a file with this content.
    pub fn create_file(&mut self, name: &str, bytes: Vec<u8>) -> Result<u64, Errno> {
        if !self.files.is_directory(parent(name)) {
            return Err(libc::ENOENT);
        }
        self.files.created += 1;
        let file = self.files.created;
        self.files.names.insert(name.to_owned(), file);
        self.disk(DiskOutput::Create { file, name: name.to_owned() });
        if !bytes.is_empty() {
            self.disk(DiskOutput::Write { file, at: 0, bytes: bytes.clone() });
        }
        self.files.inodes.insert(file, Inode { bytes, references: 1, modified_ns: self.time.wall_ns });
        Ok(file)
    }

    fn disk(&mut self, output: DiskOutput) {
        self.outputs.push(Output::Disk(output));
    }

    /// The open file of a descriptor, with the kernel's files.
    pub fn file(&mut self, descriptor: c_int) -> Result<&mut OpenFile, Errno> {
        match self.kind(descriptor)? {
            Kind::File(file) => Ok(file),
            _ => Err(libc::EINVAL),
        }
    }

    /// The status of an open file.
    pub fn status(&mut self, descriptor: c_int) -> Result<Status, Errno> {
        match self.kind(descriptor)? {
            Kind::File(OpenFile { inode: Some(inode), .. }) => {
                let inode = *inode;
                Ok(self.files.status_of(inode))
            }
            Kind::File(_) => Ok(DIRECTORY),
            _ => Err(libc::EBADF),
        }
    }

    /// Returns the next entry of an open directory: its number, its name, and whether it is a directory.
    pub fn next_entry(&mut self, descriptor: c_int) -> Result<Option<(u64, String, bool)>, Errno> {
        let OpenFile { inode: None, name, position, .. } = self.file(descriptor)? else { return Err(libc::ENOTDIR) };
        if *position == 0 {
            let name = name.clone();
            self.file(descriptor)?.entries = self.files.list(&name);
        }
        let file = self.file(descriptor)?;
        let Some((name, is_directory)) = file.entries.get(file.position as usize).cloned() else { return Ok(None) };
        file.position += 1;
        Ok(Some((file.position, name, is_directory)))
    }

    /// Reads at a position, or at that of the descriptor.
    pub fn read_file(&mut self, descriptor: c_int, at: Option<u64>, into: &mut [u8]) -> Result<usize, Errno> {
        let file = self.file(descriptor)?;
        let (inode, start) = (file.inode.ok_or(libc::EISDIR)?, at.unwrap_or(file.position));
        self.files.read = Some(inode);
        let bytes = &self.files.inode(inode).bytes;
        let rest = usize::try_from(start).ok().and_then(|start| bytes.get(start..)).unwrap_or_default();
        let len = rest.len().min(into.len());
        into[..len].copy_from_slice(&rest[..len]);
        if at.is_none() {
            self.file(descriptor)?.position += len as u64;
        }
        Ok(len)
    }

    /// Writes at a position, or at that of the descriptor.
    pub fn write_file(&mut self, descriptor: c_int, at: Option<u64>, parts: &[&[u8]]) -> Result<usize, Errno> {
        let file = self.file(descriptor)?;
        let (inode, position, appends) = (file.inode.ok_or(libc::EBADF)?, file.position, file.appends);
        let bytes = parts.concat();
        let len = bytes.len();
        let now_ns = self.time.wall_ns;
        let Inode { bytes: content, modified_ns, .. } = self.files.inode_mut(inode);
        let start = at.unwrap_or(if appends { content.len() as u64 } else { position });
        let end = start as usize + len;
        if len > 0 {
            content.resize(content.len().max(end), 0);
            content[start as usize..end].copy_from_slice(&bytes);
            *modified_ns = now_ns;
            self.disk(DiskOutput::Write { file: inode, at: start, bytes });
        }
        if at.is_none() {
            self.file(descriptor)?.position = end as u64;
        }
        Ok(len)
    }

    /// Takes the lock of a file, or returns it. `operation` is that of `flock`.
    pub fn lock(&mut self, descriptor: c_int, operation: c_int) -> Result<(), Errno> {
        let owner = self.descriptor(descriptor)?.object;
        let Some(inode) = self.file(descriptor)?.inode else { return Ok(()) };
        self.unlock(owner);
        if operation & libc::LOCK_UN != 0 {
            return Ok(());
        }
        let is_exclusive = operation & libc::LOCK_EX != 0;
        if self.files.locks.iter().any(|lock| lock.inode == inode && (lock.is_exclusive || is_exclusive)) {
            return Err(libc::EAGAIN);
        }
        self.files.locks.push(Lock { inode, owner, is_exclusive });
        Ok(())
    }

    /// Returns the lock of an open file, if it has one.
    pub fn unlock(&mut self, owner: ObjectId) {
        if let Some(index) = self.files.locks.iter().position(|lock| lock.owner == owner) {
            let Lock { inode, .. } = self.files.locks.swap_remove(index);
            self.threads.wake(Wait::Lock(inode), usize::MAX);
        }
    }

    pub fn truncate(&mut self, inode: u64, len: u64) {
        let now_ns = self.time.wall_ns;
        let file = self.files.inode_mut(inode);
        file.bytes.resize(len as usize, 0);
        file.modified_ns = now_ns;
        self.disk(DiskOutput::Truncate { file: inode, len });
    }

    /// Moves the position of a descriptor, and returns the new one.
    pub fn seek(&mut self, descriptor: c_int, offset: i64, whence: c_int) -> Result<u64, Errno> {
        let file = self.file(descriptor)?;
        let (inode, position) = (file.inode, file.position);
        let start = match whence {
            libc::SEEK_SET => 0,
            libc::SEEK_CUR => position,
            libc::SEEK_END => inode.map_or(0, |inode| self.files.status_of(inode).len),
            _ => return Err(libc::EINVAL),
        };
        let position = start.checked_add_signed(offset).ok_or(libc::EINVAL)?;
        self.file(descriptor)?.position = position;
        Ok(position)
    }

    /// Starts to make a file or directory durable. Returns the reason for the thread to wait.
    pub fn start_sync(&mut self, descriptor: c_int) -> Result<u64, Errno> {
        let file = self.file(descriptor)?.inode;
        self.files.tickets += 1;
        let ticket = self.files.tickets;
        self.disk(DiskOutput::Sync { file, ticket });
        Ok(ticket)
    }

    pub fn synced(&mut self, ticket: u64, error: Option<DiskError>) {
        self.files.synced.insert(ticket, error);
        self.threads.wake(Wait::Sync(ticket), 1);
    }

    /// The result of a sync, once it has ended.
    pub fn take_synced(&mut self, ticket: u64) -> Option<Result<(), Errno>> {
        let error = self.files.synced.remove(&ticket)?;
        Some(match error {
            None => Ok(()),
            Some(DiskError::Io) => Err(libc::EIO),
            Some(DiskError::NoSpace) => Err(libc::ENOSPC),
        })
    }

    pub fn rename(&mut self, from: &str, to: &str) -> Result<(), Errno> {
        if self.files.is_directory(to) {
            return Err(libc::EISDIR);
        }
        if !self.files.is_directory(parent(to)) {
            return Err(libc::ENOENT);
        }
        let inode = self.files.names.remove(from).ok_or(libc::ENOENT)?;
        if let Some(replaced) = self.files.names.insert(to.to_owned(), inode).filter(|replaced| *replaced != inode) {
            self.files.release(replaced);
        }
        if from != to {
            self.disk(DiskOutput::Rename { from: from.to_owned(), to: to.to_owned() });
        }
        Ok(())
    }

    pub fn remove_file(&mut self, name: &str) -> Result<(), Errno> {
        if self.files.is_directory(name) {
            return Err(libc::EISDIR);
        }
        let inode = self.files.names.remove(name).ok_or(libc::ENOENT)?;
        self.files.release(inode);
        self.disk(DiskOutput::Remove { name: name.to_owned() });
        Ok(())
    }

    pub fn create_directory(&mut self, name: &str) -> Result<(), Errno> {
        if self.files.exists(name) {
            return Err(libc::EEXIST);
        }
        if !self.files.is_directory(parent(name)) {
            return Err(libc::ENOENT);
        }
        self.files.directories.insert(name.to_owned());
        // The disk of the engine has no directories, so an empty file with this name represents it.
        self.files.created += 1;
        self.disk(DiskOutput::Create { file: self.files.created, name: format!("{name}/") });
        Ok(())
    }

    pub fn remove_directory(&mut self, name: &str) -> Result<(), Errno> {
        if !self.files.list(name).is_empty() {
            return Err(libc::ENOTEMPTY);
        }
        if !self.files.directories.remove(name) {
            return Err(if self.files.names.contains_key(name) { libc::ENOTDIR } else { libc::ENOENT });
        }
        self.disk(DiskOutput::Remove { name: format!("{name}/") });
        Ok(())
    }
}
