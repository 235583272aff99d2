//! Recognises the calls that differ between file systems, or between versions of Linux since 5.15.

use std::ffi::CString;
use std::os::unix::ffi::OsStrExt;
use std::os::unix::fs::{FileExt, OpenOptionsExt};
use std::path::Path;
use std::{fs, mem};

use super::super::arguments::SECTOR;
use super::super::search::variable;
use super::super::versions::is_recent;

/// What holds the real files. The simulated side keeps to it too.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Volume {
    /// What the simulation models: ext4 with default options and sectors of 512 bytes, on a recent Linux.
    Ext4,
    Other,
}

/// The largest size of a file on ext4 with blocks of 4 KiB.
const LEN_MAX: u64 = (1 << 44) - 4_096;

const CALLS: [&str; 10] = [
    "copy_file_range",
    "fallocate",
    "fchmodat2",
    "inotify_add_watch",
    "inotify_rm_watch",
    "memfd_create",
    "readahead",
    "sendfile",
    "setrlimit",
    "splice",
];
const CONSTANTS: [&str; 6] = ["O_DIRECT", "O_TMPFILE", "RWF_NOAPPEND", "SEEK_DATA", "SEEK_HOLE", "FIONREAD"];

impl Volume {
    pub fn of(folder: &Path) -> Volume {
        let is_wanted = variable::<u8>("CALLS_EXT4") != Some(0) && is_recent();
        if is_wanted && is_usual_ext4(folder) { Volume::Ext4 } else { Volume::Other }
    }

    /// Whether a call acts here as it does in the simulation.
    pub fn agrees(self, name: &str, words: &[&str]) -> bool {
        let parts = || words.iter().flat_map(|word| word.split(['|', ':', ',']));
        let has = |constant| parts().any(|part| part == constant);
        let is_huge = |part: &str| part.parse().is_ok_and(|number: u64| number > 1 << 40);
        let differs = CALLS.contains(&name)
            || parts().any(|part| CONSTANTS.contains(&part) || sets_id(part))
            || (parts().any(is_huge) && name != "fcntl")
            || (has("NULL") && ["readv", "write", "writev"].contains(&name))
            || (name == "fadvise64" && words[1].starts_with('-'))
            || (name.starts_with("rename") && words.iter().any(|word| word.ends_with('/')))
            || (has("O_CREAT") && has("O_DIRECTORY"))
            || (has("AT_EMPTY_PATH") && (name == "linkat" || has("NULL")));
        self == Volume::Ext4 || !differs
    }

    /// Replaces an error by another that POSIX allows instead. XFS gives that one.
    pub fn blur(self, name: &str, error: i64) -> i64 {
        let is_open = self == Volume::Other && name.starts_with("rename") && error == i64::from(libc::ENOTEMPTY);
        if is_open { libc::EEXIST.into() } else { error }
    }
}

/// Whether a word is a mode with more than the permissions.
pub fn sets_id(word: &str) -> bool {
    word.starts_with("0o") && word.len() > 5
}

fn is_usual_ext4(folder: &Path) -> bool {
    let path = CString::new(folder.as_os_str().as_bytes()).unwrap();
    // SAFETY: the path and the structures live during the calls, and all zeros is a valid value of these.
    let (system, mount) = unsafe {
        let (mut system, mut mount): (libc::statfs, libc::statvfs) = mem::zeroed();
        assert_eq!(libc::statfs(path.as_ptr(), &mut system) | libc::statvfs(path.as_ptr(), &mut mount), 0);
        (system, mount)
    };
    let access_times = mount.f_flag & (libc::ST_RELATIME | libc::ST_NOATIME | libc::ST_NODIRATIME);
    if system.f_type != libc::EXT4_SUPER_MAGIC || system.f_bsize != 4_096 || access_times != libc::ST_RELATIME {
        return false;
    }
    #[repr(align(4096))]
    struct Sector([u8; SECTOR]);
    // ext2 and ext3 have the same number and smaller files, and some disks have larger sectors.
    let file = fs::File::options().write(true).custom_flags(libc::O_TMPFILE | libc::O_DIRECT).open(folder);
    file.is_ok_and(|file| file.write_all_at(&Sector([0; SECTOR]).0, LEN_MAX - SECTOR as u64).is_ok())
}
