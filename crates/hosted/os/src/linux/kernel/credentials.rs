//! The users, groups and capabilities of a thread, as in credentials(7) and capabilities(7).

use std::ffi::c_int;

use libc::{SECBIT_KEEP_CAPS, SECBIT_NO_SETUID_FIXUP, SECBIT_NOROOT};

use super::error::{EACCES, EPERM, Error};
use crate::disk::Owner;

/// The capabilities that the model checks, by their numbers.
#[derive(Clone, Copy)]
pub enum Capability {
    Chown = 0,
    DacOverride = 1,
    DacReadSearch = 2,
    Fowner = 3,
    Fsetid = 4,
    Kill = 5,
    Setgid = 6,
    Setuid = 7,
    Setpcap = 8,
    NetAdmin = 12,
    IpcLock = 14,
    IpcOwner = 15,
    SysChroot = 18,
    SysNice = 23,
    SysResource = 24,
}

/// `CAP_LAST_CAP`.
pub const CAPABILITY_MAX: usize = 40;
/// The set of root: the default of Docker, and each other [`Capability`].
const OF_ROOT: u64 = 0xa804_25fb | 0x0180_c004;
/// `CAP_FS_MASK`: those that come and go with the user for files.
const FOR_FILES: u64 = 0x1_0800_021f;

/// The permissions that a call needs, as in the lowest bits of a mode.
pub const READ: u32 = 4;
pub const WRITE: u32 = 2;
pub const SEARCH: u32 = 1;

/// The four ids of a user or of a group.
#[derive(Clone, Copy, PartialEq, Eq)]
pub struct Ids {
    pub real: u32,
    pub effective: u32,
    pub saved: u32,
    pub files: u32,
}

impl Ids {
    pub fn all(id: u32) -> Ids {
        Ids { real: id, effective: id, saved: id, files: id }
    }

    /// Whether a process may take this id without a capability.
    pub fn contain(self, id: u32) -> bool {
        [self.real, self.effective, self.saved].contains(&id)
    }
}

#[derive(Clone, Copy, Default)]
pub struct Capabilities {
    pub effective: u64,
    pub permitted: u64,
    pub inheritable: u64,
    pub bounding: u64,
    pub ambient: u64,
}

#[derive(Clone)]
pub struct Credentials {
    pub user: Ids,
    pub group: Ids,
    /// The supplementary groups, sorted.
    pub groups: Vec<u32>,
    pub capabilities: Capabilities,
    pub secure_bits: c_int,
}

impl Credentials {
    /// Returns those of a first process. As in Docker, each user has the bounding set of root, for programs such as `sudo`.
    pub fn of(Owner { user, group }: Owner) -> Credentials {
        let set = if user == 0 { OF_ROOT } else { 0 };
        let capabilities =
            Capabilities { effective: set, permitted: set, bounding: OF_ROOT, ..Capabilities::default() };
        Credentials { user: Ids::all(user), group: Ids::all(group), groups: Vec::new(), capabilities, secure_bits: 0 }
    }

    pub fn can(&self, capability: Capability) -> bool {
        self.capabilities.effective >> capability as u32 & 1 != 0
    }

    pub fn require(&self, capability: Capability) -> Result<(), Error> {
        self.can(capability).then_some(()).ok_or(EPERM)
    }

    pub fn effective(&self) -> Owner {
        Owner { user: self.user.effective, group: self.group.effective }
    }

    pub fn for_files(&self) -> Owner {
        Owner { user: self.user.files, group: self.group.files }
    }

    pub fn is_in(&self, group: u32) -> bool {
        self.group.files == group || self.groups.contains(&group)
    }

    /// Whether it may do what only the owner of a file may.
    pub fn owns(&self, owner: Owner) -> bool {
        self.user.files == owner.user || self.can(Capability::Fowner)
    }

    /// Checks the permissions of a file.
    pub fn permit(&self, mode: u32, owner: Owner, needed: u32) -> Result<(), Error> {
        let granted = class_of(mode, self.user.files == owner.user, self.is_in(owner.group));
        let runs = needed & SEARCH != 0 && mode & libc::S_IFMT != libc::S_IFDIR;
        let is_allowed = needed & !granted == 0
            || (self.can(Capability::DacReadSearch) && needed & WRITE == 0 && !runs)
            || (self.can(Capability::DacOverride) && (!runs || mode & 0o111 != 0));
        is_allowed.then_some(()).ok_or(EACCES)
    }

    /// Returns those by which `access` decides.
    pub fn as_real(&self) -> Credentials {
        let mut real = self.clone();
        (real.user.files, real.group.files) = (self.user.real, self.group.real);
        if self.secure_bits & SECBIT_NO_SETUID_FIXUP == 0 {
            real.capabilities.effective = if self.user.real == 0 { self.capabilities.permitted } else { 0 };
        }
        real
    }

    pub fn may_signal(&self, other: &Credentials) -> bool {
        let is_same = |id: u32| id == other.user.real || id == other.user.saved;
        is_same(self.user.real) || is_same(self.user.effective) || self.can(Capability::Kill)
    }

    /// Changes the user. Capabilities come and go with the id of root.
    pub fn become_user(&mut self, new: Ids) {
        let (old, sets) = (std::mem::replace(&mut self.user, new), &mut self.capabilities);
        if self.secure_bits & SECBIT_NO_SETUID_FIXUP != 0 {
            return;
        }
        if old.contain(0) && !new.contain(0) {
            sets.ambient = 0;
            if self.secure_bits & SECBIT_KEEP_CAPS == 0 {
                (sets.permitted, sets.effective) = (0, 0);
            }
        }
        match ((old.effective, new.effective), (old.files, new.files)) {
            ((0, 1..), _) => sets.effective = 0,
            ((1.., 0), _) => sets.effective = sets.permitted,
            (_, (0, 1..)) => sets.effective &= !FOR_FILES,
            (_, (1.., 0)) => sets.effective |= sets.permitted & FOR_FILES,
            _ => {}
        }
    }

    /// Carries out `capset`.
    pub fn set_capabilities(&mut self, [effective, permitted, inheritable]: [u64; 3]) -> Result<(), Error> {
        let old = self.capabilities;
        let addable = old.bounding & if self.can(Capability::Setpcap) { u64::MAX } else { old.permitted };
        if inheritable & !(old.inheritable | addable) != 0
            || permitted & !old.permitted != 0
            || effective & !permitted != 0
        {
            return Err(EPERM);
        }
        let ambient = old.ambient & permitted & inheritable;
        self.capabilities = Capabilities { effective, permitted, inheritable, ambient, ..old };
        Ok(())
    }

    /// Applies the rules of `execve` for a file. No file has capabilities. `may_gain` is false after `PR_SET_NO_NEW_PRIVS`.
    pub fn exec(&mut self, mode: u32, owner: Owner, may_gain: bool) {
        let ids = [
            (&mut self.user, libc::S_ISUID, owner.user),
            (&mut self.group, libc::S_ISGID | libc::S_IXGRP, owner.group),
        ];
        for (ids, bits, of_file) in ids {
            *ids = Ids {
                real: ids.real,
                ..Ids::all(if may_gain && mode & bits == bits { of_file } else { ids.effective })
            };
        }
        let ambient = if self.is_set_id() { 0 } else { self.capabilities.ambient };
        let (is_root, sets) = (|id: u32| id == 0 && self.secure_bits & SECBIT_NOROOT == 0, &mut self.capabilities);
        let gained =
            if is_root(self.user.real) || is_root(self.user.effective) { sets.bounding | sets.inheritable } else { 0 };
        sets.permitted = ambient | if may_gain { gained } else { gained & sets.permitted };
        (sets.effective, sets.ambient) = (if is_root(self.user.effective) { sets.permitted } else { ambient }, ambient);
        self.secure_bits &= !SECBIT_KEEP_CAPS;
    }

    /// Whether it acts for another user or group than its real one.
    pub fn is_set_id(&self) -> bool {
        self.user.real != self.user.effective || self.group.real != self.group.effective
    }
}

/// The three bits of a mode that apply to a process.
pub fn class_of(mode: u32, is_owner: bool, is_in_group: bool) -> u32 {
    let shift = match (is_owner, is_in_group) {
        (true, _) => 6,
        (false, true) => 3,
        (false, false) => 0,
    };
    mode >> shift & 0o7
}
