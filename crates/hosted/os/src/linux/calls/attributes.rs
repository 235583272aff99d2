//! The permissions, owners and times of files.

use std::ffi::c_int;

use libc::{AT_EMPTY_PATH, AT_SYMLINK_NOFOLLOW, UTIME_NOW, UTIME_OMIT};

use super::descriptors::{check, check_flags};
use super::memory::Pointer;
use super::status;
use crate::disk::{Owner, Timestamp, timestamp};
use crate::linux::kernel::base::events::when;
use crate::linux::kernel::credentials::{Capability, Credentials, WRITE};
use crate::linux::kernel::device::Device;
use crate::linux::kernel::error::{EINVAL, EOPNOTSUPP, EPERM, Error};
use crate::linux::kernel::files::inode::Inode;
use crate::linux::kernel::vfs::{Entry, Found, Path};
use crate::linux::node::with;

/// The seconds that ext4 can store.
const SECONDS: std::ops::RangeInclusive<i64> = -(1 << 31)..=(1 << 34) - (1 << 31) - 1;

/// A file to change, and the flags of [`Path::find`].
pub struct Target(Path, c_int);

impl Target {
    pub fn at(start: c_int, path: Pointer, flags: c_int) -> Result<Target, Error> {
        check_flags(flags, AT_SYMLINK_NOFOLLOW | AT_EMPTY_PATH)?;
        Ok(Target(path.path_at(start)?, flags))
    }

    pub fn open(descriptor: c_int) -> Result<Target, Error> {
        check(descriptor).and(Ok(Target(Path(descriptor, String::new()), AT_EMPTY_PATH)))
    }

    /// The same as [`at`](Self::at), but a null path names the descriptor.
    pub fn optional(start: c_int, path: Pointer, flags: c_int) -> Result<Target, Error> {
        match path.is_null() && start != libc::AT_FDCWD {
            true => check_flags(flags, 0).and_then(|_| Target::open(start)),
            false => Target::at(start, path, flags),
        }
    }

    /// Changes the file, if `allows` has no objection. `event` is that for inotify.
    fn change(
        self,
        event: u32,
        allows: impl FnOnce(&Inode, &Credentials) -> Result<(), Error>,
        change: impl FnOnce(&mut Inode, &Credentials),
    ) -> Result<(), Error> {
        with(|kernel| match self.0.find_named(kernel, self.1)? {
            // Servers restrict a socket before they bind it. That has no effect on anything that they can see here.
            (Found::Open(_), _) => Ok(()),
            // The SDK for C++ expects a file of its own.
            (Found::Pseudo(_, Entry::Device(Device::Assertions)), _) => Ok(()),
            (found, name) => {
                let file = found.own(EPERM)?;
                let who = &kernel.process.credentials;
                allows(kernel.machine.files.inode(file), who)?;
                kernel.machine.files.change(file, &mut kernel.machine.base, |inode| change(inode, who))?;
                kernel.machine.files.notify(file, name, event, &mut kernel.machine.base);
                Ok(())
            }
        })
    }
}

pub fn change_mode(target: Target, mode: u32) -> Result<(), Error> {
    let allows = |inode: &Inode, who: &Credentials| match inode.kind() {
        libc::S_IFLNK => Err(EOPNOTSUPP),
        _ if inode.has_seal(libc::F_SEAL_EXEC) && (inode.attributes.mode ^ mode) & 0o111 != 0 => Err(EPERM),
        _ => who.owns(inode.owner()).then_some(()).ok_or(EPERM),
    };
    target.change(libc::IN_ATTRIB, allows, |inode, who| {
        let withheld = if who.is_in(inode.owner().group) || who.can(Capability::Fsetid) { 0 } else { libc::S_ISGID };
        inode.attributes.mode = inode.kind() | mode & 0o7777 & !withheld;
    })
}

/// None leaves an id as it is.
pub fn change_owner(target: Target, user: Option<u32>, group: Option<u32>) -> Result<(), Error> {
    let allows = |inode: &Inode, who: &Credentials| {
        let (old, is_owner) = (inode.owner(), who.user.files == inode.owner().user);
        let is_own_affair = user.is_none_or(|user| is_owner && user == old.user)
            && group.is_none_or(|group| is_owner && (group == old.group || who.is_in(group)));
        if is_own_affair { Ok(()) } else { who.require(Capability::Chown) }
    };
    target.change(when(user.or(group).is_some(), libc::IN_ATTRIB), allows, |inode, _| {
        let old = inode.owner();
        inode.attributes.owner = Some(Owner { user: user.unwrap_or(old.user), group: group.unwrap_or(old.group) });
        inode.drop_privileges();
    })
}

/// Sets the times of the last access and modification. Each has seconds, and nanoseconds or one of the two special values.
pub fn change_times(target: Result<Target, Error>, times: Option<[[i64; 2]; 2]>) -> Result<(), Error> {
    let times = times.unwrap_or([[0, UTIME_NOW]; 2]);
    if times.iter().all(|[_, fraction]| *fraction == UTIME_OMIT) {
        return Ok(());
    }
    let is_valid = times.iter().all(|[_, fraction]| matches!(*fraction, 0..1_000_000_000 | UTIME_NOW | UTIME_OMIT));
    let now = with(|kernel| timestamp(kernel.machine.base.file_time_ns()));
    let set = |time: &mut Timestamp, [seconds, fraction]: [i64; 2]| match fraction {
        UTIME_OMIT => {}
        UTIME_NOW => *time = now,
        _ if seconds <= *SECONDS.start() || seconds >= *SECONDS.end() => {
            *time = (seconds.clamp(*SECONDS.start(), *SECONDS.end()), 0)
        }
        _ => *time = (seconds, fraction as u32),
    };
    let event = match times {
        [_, [_, UTIME_OMIT]] => libc::IN_ACCESS,
        [[_, UTIME_OMIT], _] => libc::IN_MODIFY,
        _ => libc::IN_ATTRIB,
    };
    target?.change(
        event,
        |inode, who| match times {
            _ if !is_valid => Err(EINVAL),
            _ if who.owns(inode.owner()) => Ok(()),
            [[_, UTIME_NOW], [_, UTIME_NOW]] => inode.permit(who, WRITE),
            _ => Err(EPERM),
        },
        |inode, _| {
            set(&mut inode.attributes.accessed, times[0]);
            set(&mut inode.attributes.modified, times[1]);
        },
    )
}

/// Reads the two `timeval` of `utimes`.
pub fn microseconds(times: Pointer) -> Result<Option<[[i64; 2]; 2]>, Error> {
    match times.read_optional::<[[i64; 2]; 2]>()? {
        Some(times) if times.iter().any(|[_, fraction]| !(0..1_000_000).contains(fraction)) => Err(EINVAL),
        times => Ok(times.map(|times| times.map(|[seconds, fraction]| [seconds, fraction * 1_000]))),
    }
}

/// Reads the two seconds of `utime`.
pub fn seconds(times: Pointer) -> Result<Option<[[i64; 2]; 2]>, Error> {
    Ok(times.read_optional::<[i64; 2]>()?.map(|times| times.map(|seconds| [seconds, 0])))
}

pub fn access(path: Result<Path, Error>, wanted: c_int, flags: c_int) -> Result<(), Error> {
    check_flags(wanted, 0o7).and(check_flags(flags, libc::AT_EACCESS | AT_SYMLINK_NOFOLLOW | AT_EMPTY_PATH))?;
    with(|kernel| {
        let own = kernel.process.credentials.clone();
        // The real user must also be able to search each folder on the way.
        if flags & libc::AT_EACCESS == 0 {
            kernel.process.credentials = own.as_real();
        }
        let status = path.and_then(|path| path.find(kernel, flags)).and_then(|found| {
            if let Found::Own(file) = found {
                kernel.machine.files.inode(file).check_mount(wanted as u32)?;
            }
            status::of(kernel, &found)
        });
        let (who, status) = (std::mem::replace(&mut kernel.process.credentials, own), status?);
        who.permit(status.st_mode, Owner { user: status.st_uid, group: status.st_gid }, wanted as u32)
    })
}
