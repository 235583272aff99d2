//! What a node and the engine tell each other about files.
//!
//! The node has the page cache, and answers all calls from it. The engine gets each change, and knows what a crash leaves of them.

use std::ops::{Deref, Range};
use std::sync::Arc;

use serde::{Deserialize, Deserializer, Serialize, Serializer};
use serde_bytes::{ByteBuf, Bytes};

/// The number by which both sides know a file during one boot.
pub type FileId = u64;

/// The folder `/`.
pub const ROOT: FileId = 0;

/// The disk as a process finds it.
#[derive(Clone, PartialEq, Eq, Debug, Default, Serialize, Deserialize)]
pub struct Mount<'a> {
    /// All files, by their ids.
    #[serde(borrow)]
    pub files: Vec<File<'a>>,
    /// The error of a disk that is failing or full.
    pub trouble: Option<DiskError>,
    /// Whether the disk must act as ext4 does. Otherwise it may do all that POSIX allows.
    pub is_ext4: bool,
}

/// A file, a folder or a link on the disk.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct File<'a> {
    /// Its kind and its status.
    pub attributes: Attributes,
    /// The names in a folder.
    pub entries: Vec<(String, FileId)>,
    /// The length of a regular file.
    pub len: u64,
    /// Its pages of 4096 bytes, each with its number. All other bytes are zeros.
    #[serde(borrow)]
    pub pages: Vec<(u64, &'a Bytes)>,
}

/// Seconds since 1970, and nanoseconds.
pub type Timestamp = (i64, u32);

/// The owner of a file. The default is root.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default, Serialize, Deserialize)]
pub struct Owner {
    /// The id of the user.
    pub user: u32,
    /// The id of the group.
    pub group: u32,
}

/// What an inode holds besides the content.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct Attributes {
    /// The number that `stat` shows.
    pub inode: u64,
    /// The kind and the permissions. 0 is a whiteout: its name hides a real file that the program has removed.
    pub mode: u32,
    /// None for an initial file. The node decides about its owner, as it does for a real file.
    pub owner: Option<Owner>,
    /// The time of the last read.
    pub accessed: Timestamp,
    /// The time of the last change of the content.
    pub modified: Timestamp,
    /// The time of the last change of any kind.
    pub changed: Timestamp,
    /// The time of the creation.
    pub born: Timestamp,
    /// The pages that `fallocate` has reserved, in order.
    pub reserved: Vec<Range<u64>>,
    /// The target of a symbolic link.
    pub target: Option<String>,
    /// The path on the real machine whose content shows through.
    pub real: Option<String>,
}

impl Attributes {
    /// The mode of a folder.
    pub const FOLDER: u32 = 0o040_755;
    /// The mode of a regular file.
    pub const REGULAR: u32 = 0o100_644;
    const KIND: u32 = 0o170_000;

    /// Describes a file that is created at this wall time.
    pub fn new(inode: u64, mode: u32, wall_ns: u64) -> Attributes {
        let now = timestamp(wall_ns);
        let (accessed, modified, changed, born) = (now, now, now, now);
        Attributes {
            inode,
            mode,
            owner: None,
            accessed,
            modified,
            changed,
            born,
            reserved: Vec::new(),
            target: None,
            real: None,
        }
    }

    /// Describes the root of a new disk. It has the number that ext4 gives it.
    pub fn root() -> Attributes {
        Attributes { real: Some(String::new()), ..Attributes::new(2, Attributes::FOLDER, 0) }
    }

    /// Whether this is a folder.
    pub fn is_folder(&self) -> bool {
        self.mode & Attributes::KIND == Attributes::FOLDER & Attributes::KIND
    }

    /// Whether this is a regular file.
    pub fn is_regular(&self) -> bool {
        self.mode & Attributes::KIND == Attributes::REGULAR & Attributes::KIND
    }
}

/// The name of the entry that hides the real file of a name. It stands apart, so that a rename stays one change.
pub fn whiteout(name: &str) -> String {
    format!("{name}/removed")
}

pub(crate) fn timestamp(wall_ns: u64) -> Timestamp {
    ((wall_ns / 1_000_000_000) as i64, (wall_ns % 1_000_000_000) as u32)
}

/// An error of a disk.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub enum DiskError {
    /// The device reported an error.
    Io,
    /// The disk is full.
    NoSpace,
}

/// What a sync makes durable.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub enum Scope {
    /// The content and the attributes, as `fsync`.
    All,
    /// The content, as `fdatasync`.
    Data,
    /// These bytes, as `msync`.
    Range(Range<u64>),
    /// The bytes of the last write, as `O_DSYNC`.
    Write(Range<u64>),
    /// All files, as `sync`.
    Disk,
}

/// A folder, and a name in it.
pub type Entry = (FileId, String);

/// Bytes for a file. All runs that replay an action share them.
#[derive(Clone, Debug)]
pub struct Data {
    /// The bytes.
    pub bytes: Arc<Vec<u8>>,
    /// The engine's note of their hash. No message has it.
    pub hash: Option<u64>,
}

impl<T: Into<Vec<u8>>> From<T> for Data {
    fn from(bytes: T) -> Data {
        Data { bytes: Arc::new(bytes.into()), hash: None }
    }
}

impl Deref for Data {
    type Target = [u8];

    fn deref(&self) -> &[u8] {
        &self.bytes
    }
}

impl PartialEq for Data {
    fn eq(&self, other: &Data) -> bool {
        self.bytes == other.bytes
    }
}

impl Eq for Data {}

impl Serialize for Data {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.serialize_bytes(self)
    }
}

impl<'de> Deserialize<'de> for Data {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Data, D::Error> {
        ByteBuf::deserialize(deserializer).map(|bytes| bytes.into_vec().into())
    }
}

/// An action on the disk.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub enum DiskOutput {
    /// Copies a file from the real machine. It has been there all along, so it is durable at once.
    Install(FileId, Box<Attributes>, Entry, Data),
    /// Creates a file without a name.
    Create(FileId, Box<Attributes>),
    /// Gives a file one more name, which another one may lose.
    Link(FileId, Entry),
    /// Moves a file from the first name to the second, which another one may lose.
    Rename(Entry, Entry),
    /// Swaps the files of two names.
    Exchange(Entry, Entry),
    /// Removes a name.
    Remove(Entry),
    /// Writes bytes at a position.
    Write(FileId, u64, Data),
    /// Sets the length.
    Resize(FileId, u64),
    /// Makes a hole.
    Punch(FileId, Range<u64>),
    /// Sets the attributes.
    Describe(FileId, Box<Attributes>),
    /// Moves the writes so far to the cache of the drive.
    WriteBack(FileId),
    /// The program has closed a file for the first time since it truncated it to zero.
    Close(FileId),
    /// Makes changes durable.
    Sync {
        /// The file or folder.
        file: FileId,
        /// The changes.
        scope: Scope,
        /// The error, if an earlier write has doomed this sync.
        fails: Option<DiskError>,
        /// The number for the answer.
        ticket: u64,
    },
    /// A file has no name and no user any more.
    Release(FileId),
    /// A call on a file has failed, or was short.
    Failed(FileId, DiskError),
    /// The disk works again, before its fault was due to end.
    Recovered,
}

/// Masks the numbers in the name of a file: `00000002-0000001f.snap` becomes `#-#.snap`.
pub fn file_template(name: &str) -> String {
    const LEN_MAX: usize = 40;
    let mut template = String::new();
    for part in name[..name.floor_char_boundary(LEN_MAX)].split_inclusive(|it: char| !it.is_alphanumeric()) {
        let word = part.trim_end_matches(|it: char| !it.is_alphanumeric());
        let stem = word.trim_end_matches(|it: char| it.is_ascii_digit());
        let is_hex = word.bytes().all(|byte| byte.is_ascii_hexdigit());
        match stem.contains(|it: char| it.is_ascii_digit()) || (is_hex && (stem != word || word.len() >= 8)) {
            true => template.push('#'),
            false => template.extend([stem, if stem == word { "" } else { "#" }]),
        }
        template.extend(part[word.len()..].chars().map(|it| if "._-".contains(it) { it } else { '?' }));
    }
    template
}
