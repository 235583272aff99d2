//! The files of `memfd_create`. Their content is only in a mirror, so the disk never sees them, and a store to a map needs no fault.

use std::ffi::c_int;
use std::rc::Rc;

use libc::{F_SEAL_FUTURE_WRITE, F_SEAL_GROW, F_SEAL_SEAL, F_SEAL_SHRINK, F_SEAL_WRITE};

use super::host::{Mirror, RealFile};
use super::inode::Inode;
use super::{Files, OpenFile};
use crate::disk::{Attributes, FileId, Owner, ROOT};
use crate::linux::kernel::base::Base;
use crate::linux::kernel::error::{EINVAL, EPERM, Error};

/// The seals that the real kernel must know, because they concern maps.
const AGAINST_WRITES: c_int = F_SEAL_WRITE | F_SEAL_FUTURE_WRITE;
const ALL_SEALS: c_int = F_SEAL_SEAL | F_SEAL_SHRINK | F_SEAL_GROW | AGAINST_WRITES | libc::F_SEAL_EXEC;

impl Files {
    /// `flags` are those of `memfd_create`.
    pub fn open_memory(
        &mut self,
        name: &str,
        flags: u32,
        mirror: Rc<dyn Mirror>,
        owner: Owner,
        base: &Base,
    ) -> Result<OpenFile, Error> {
        let (mode, seals) = match flags {
            _ if flags & libc::MFD_NOEXEC_SEAL != 0 => (0o666, libc::F_SEAL_EXEC),
            _ if flags & libc::MFD_ALLOW_SEALING != 0 => (0o777, 0),
            _ => (0o777, F_SEAL_SEAL),
        };
        (self.last_inode, self.has_had_memfd) = (self.last_inode + 1, true);
        let attributes = Attributes::new(self.last_inode, libc::S_IFREG | mode, base.file_time_ns());
        let inode = Inode::new(Attributes { owner: Some(owner), ..attributes }, false);
        let file = self.add(Inode {
            name: (ROOT, format!("memfd:{name}")),
            mirror: Some(mirror),
            seals: Some(seals),
            ..inode
        });
        self.open(file, None)
    }

    /// Carries out `F_ADD_SEALS`.
    pub fn seal(&mut self, file: FileId, mut added: c_int) -> Result<(), Error> {
        let Inode { seals: Some(seals), mirror: Some(mirror), attributes, .. } = self.inode_mut(file) else {
            return Err(EINVAL);
        };
        if added & !ALL_SEALS != 0 {
            return Err(EINVAL);
        }
        if *seals & F_SEAL_SEAL != 0 {
            return Err(EPERM);
        }
        if added & libc::F_SEAL_EXEC != 0 && attributes.mode & 0o111 != 0 {
            added |= ALL_SEALS & !F_SEAL_SEAL;
        }
        mirror.seal(added & AGAINST_WRITES)?;
        *seals |= added;
        Ok(())
    }
}

impl Inode {
    pub fn has_seal(&self, any_of: c_int) -> bool {
        self.seals.is_some_and(|own| own & any_of != 0)
    }

    /// Fails if a seal forbids this new length, or a change of the bytes.
    pub(super) fn check_seals(&self, len: u64, writes: bool) -> Result<(), Error> {
        let is_sealed = (self.has_seal(AGAINST_WRITES) && writes)
            || (self.has_seal(F_SEAL_GROW) && len > self.len())
            || (self.has_seal(F_SEAL_SHRINK) && len < self.len());
        if is_sealed { Err(EPERM) } else { Ok(()) }
    }

    /// Where the content is, unless it is in the pages.
    pub(super) fn real_content(&self) -> Option<&dyn RealFile> {
        self.real.as_deref().or_else(|| Some(self.mirror.as_deref().filter(|_| self.seals.is_some())?))
    }
}
