//! Describes the status of files, and listings, with symbols for all that differs between two runs.

use std::collections::BTreeMap;
use std::ffi::CStr;
use std::fmt::Write;
use std::mem;

use super::super::call::call;
use super::super::constants::{self, FILE_TYPES};
use super::volume::Volume;

/// Seconds and nanoseconds.
type Time = (i64, i64);

/// The clocks of both sides are in this range. The times that sequences set are not.
const PRESENT: std::ops::Range<i64> = 100_000_000..4_000_000_000;

pub struct Status {
    pub inode: u64,
    pub mode: u32,
    links: u64,
    owner: [u32; 2],
    pub len: u64,
    blocks: u64,
    accessed: Time,
    modified: Time,
    changed: Time,
}

impl Status {
    pub fn of_descriptor(descriptor: i64) -> Option<Status> {
        let mut bytes = [0_u8; size_of::<libc::stat>()];
        call(libc::SYS_fstat, &[descriptor, bytes.as_mut_ptr().expose_provenance() as i64]).ok()?;
        Some(Status::of_stat(&bytes))
    }

    pub fn of_stat(bytes: &[u8]) -> Status {
        // SAFETY: the structure has only numbers.
        let stat: libc::stat = unsafe { mem::transmute::<[u8; 144], _>(bytes.try_into().unwrap()) };
        Status {
            inode: stat.st_ino,
            mode: stat.st_mode,
            links: stat.st_nlink,
            owner: [stat.st_uid, stat.st_gid],
            len: stat.st_size as u64,
            blocks: stat.st_blocks as u64,
            accessed: (stat.st_atime, stat.st_atime_nsec),
            modified: (stat.st_mtime, stat.st_mtime_nsec),
            changed: (stat.st_ctime, stat.st_ctime_nsec),
        }
    }

    pub fn of_statx(bytes: &[u8]) -> Status {
        // SAFETY: the structure has only numbers.
        let stat: libc::statx = unsafe { mem::transmute::<[u8; 256], _>(bytes.try_into().unwrap()) };
        assert_eq!(stat.stx_mask & libc::STATX_BASIC_STATS | libc::STATX_ATIME, libc::STATX_BASIC_STATS);
        let time = |time: libc::statx_timestamp| (time.tv_sec, time.tv_nsec.into());
        Status {
            inode: stat.stx_ino,
            mode: stat.stx_mode.into(),
            links: stat.stx_nlink.into(),
            owner: [stat.stx_uid, stat.stx_gid],
            len: stat.stx_size,
            blocks: stat.stx_blocks,
            accessed: time(stat.stx_atime),
            modified: time(stat.stx_mtime),
            changed: time(stat.stx_ctime),
        }
    }

    pub fn is_folder(&self) -> bool {
        self.mode & libc::S_IFMT == libc::S_IFDIR
    }
}

/// The inodes that a sequence has seen.
pub struct Inodes {
    volume: Volume,
    /// In the order in which they have appeared.
    numbers: Vec<u64>,
    /// The time of the last change that each has shown, and its number of links then.
    changes: BTreeMap<u64, (Time, u64)>,
    /// Linux sets the times at the page faults of a map, which depend on its cache.
    pub has_maps: bool,
    /// A write with `O_DIRECT` that fails can reserve blocks, or free reserved ones. That depends on the write-back so far.
    pub has_stray_blocks: bool,
}

impl Inodes {
    pub fn new(volume: Volume) -> Inodes {
        Inodes { volume, numbers: Vec::new(), changes: BTreeMap::new(), has_maps: false, has_stray_blocks: false }
    }

    /// Must follow each call that can create a file, because that can get the number of a removed one.
    pub fn forget(&mut self) {
        self.numbers.clear();
        self.changes.retain(|_, (_, links)| *links > 0);
    }

    fn symbol(&mut self, inode: u64) -> usize {
        self.numbers.iter().position(|known| *known == inode).unwrap_or_else(|| {
            self.numbers.push(inode);
            self.numbers.len() - 1
        })
    }

    pub fn describe(&mut self, status: &Status) -> String {
        let kind = constants::name(FILE_TYPES, (status.mode & libc::S_IFMT).into());
        let mut text = format!("{kind} {:o} inode {}", status.mode & 0o7777, self.symbol(status.inode));
        let own = [libc::SYS_geteuid, libc::SYS_getegid].map(|number| call(number, &[]).unwrap() as u32);
        if status.owner != own {
            text += " of another";
        }
        if self.volume == Volume::Ext4 || !status.is_folder() {
            write!(text, " links {} size {}", status.links, status.len).unwrap();
        }
        if self.volume == Volume::Ext4 && status.blocks >= 4_096 && !self.has_stray_blocks {
            text += " large";
        }
        if self.volume == Volume::Ext4 && !self.has_maps {
            let time = |(seconds, nanos): Time| match PRESENT.contains(&seconds) {
                true => "now".to_owned(),
                false => format!("{seconds}.{nanos:09}"),
            };
            write!(text, " accessed {} modified {}", time(status.accessed), time(status.modified)).unwrap();
            // Once a time has been read, Linux gives the next change a later one.
            let before = self.changes.insert(status.inode, (status.changed, status.links));
            if before.is_some_and(|(changed, _)| changed == status.changed) {
                text += " unchanged";
            }
        }
        text
    }

    /// Reads a folder to its end, with a buffer of this size. Describes the entries in the order of their names.
    pub fn list(&mut self, descriptor: i64, size: usize, is_old: bool) -> Result<String, i64> {
        let (number, start) = if is_old { (libc::SYS_getdents, 18) } else { (libc::SYS_getdents64, 19) };
        let (mut buffer, mut entries) = (vec![0_u8; size], Vec::new());
        loop {
            let address = buffer.as_mut_ptr().expose_provenance() as i64;
            let mut rest = &buffer[..call(number, &[descriptor, address, size as i64])? as usize];
            if rest.is_empty() {
                break;
            }
            while !rest.is_empty() {
                let name = CStr::from_bytes_until_nul(&rest[start..])
                    .expect("a name ends")
                    .to_bytes()
                    .escape_ascii()
                    .to_string();
                let len = usize::from(u16::from_ne_bytes([rest[16], rest[17]]));
                entries.push((
                    name,
                    rest[if is_old { len - 1 } else { 18 }],
                    u64::from_ne_bytes(rest[..8].try_into().unwrap()),
                ));
                rest = &rest[len..];
            }
        }
        entries.sort();
        let mut text = entries.len().to_string();
        for (name, kind, inode) in entries {
            write!(text, " {name:.16}").unwrap();
            if self.volume == Volume::Ext4 {
                write!(text, "={},{}", constants::name(FILE_TYPES, i64::from(kind) << 12), self.symbol(inode)).unwrap();
            }
        }
        Ok(text)
    }
}
