//! The permissions of a semaphore set or a shared segment of System V.

use std::ffi::c_int;

use super::credentials::{Capability, Credentials, class_of};
use super::error::{EACCES, EINVAL, EPERM, Error};
use crate::disk::Owner;

/// An `ipc64_perm`. The status of each kind of object begins with it.
pub type PermissionWords = [u32; 12];

#[derive(Clone, Copy)]
pub struct Permissions {
    owner: Owner,
    creator: Owner,
    mode: u32,
}

impl Permissions {
    /// `flags` are those of `semget` or `shmget`.
    pub fn new(who: &Credentials, flags: c_int) -> Permissions {
        Permissions { owner: who.effective(), creator: who.effective(), mode: flags as u32 & 0o777 }
    }

    fn is_owner(&self, who: &Credentials) -> bool {
        [self.owner.user, self.creator.user].contains(&who.user.effective)
    }

    /// `wanted` has the permissions of any class, as in a mode.
    pub fn permit(&self, who: &Credentials, wanted: u32) -> Result<(), Error> {
        let granted =
            class_of(self.mode, self.is_owner(who), who.is_in(self.owner.group) || who.is_in(self.creator.group));
        let is_allowed = (wanted >> 6 | wanted >> 3 | wanted) & !granted & 0o7 == 0 || who.can(Capability::IpcOwner);
        is_allowed.then_some(()).ok_or(EACCES)
    }

    /// Fails unless the process may change or remove the object.
    pub fn check_owner(&self, who: &Credentials) -> Result<(), Error> {
        self.is_owner(who).then_some(()).ok_or(EPERM)
    }

    /// Returns the result of `IPC_SET`.
    pub fn changed(
        self,
        who: &Credentials,
        [_, user, group, _, _, mode, ..]: PermissionWords,
    ) -> Result<Permissions, Error> {
        self.check_owner(who)?;
        if user == u32::MAX || group == u32::MAX {
            return Err(EINVAL);
        }
        Ok(Permissions { owner: Owner { user, group }, mode: mode & 0o777, ..self })
    }

    pub fn words(self, key: c_int) -> PermissionWords {
        let Permissions { owner, creator, mode } = self;
        [key as u32, owner.user, owner.group, creator.user, creator.group, mode, 0, 0, 0, 0, 0, 0]
    }
}
