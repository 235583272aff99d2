//! The shared memory of System V. Each segment is a `memfd`, which all processes of the node can map.
//!
//! Segments end with the node, as those of a container do. So the disk never sees them.

use std::cell::Cell;
use std::collections::BTreeMap;
use std::ffi::c_int;
use std::rc::{Rc, Weak};

use libc::{IPC_CREAT, IPC_EXCL, IPC_PRIVATE};

use super::maps::PAGE_LEN;
use crate::linux::kernel::credentials::{Credentials, READ};
use crate::linux::kernel::error::{EEXIST, EINVAL, ENOENT, ENOMEM, ENOSPC, Error};
use crate::linux::kernel::files::host::Mirror;
use crate::linux::kernel::identity::MEMORY_BYTES;
use crate::linux::kernel::ipc::Permissions;

/// `SHMMNI`.
const SEGMENTS_MAX: usize = 4_096;

/// The bit in the mode of a segment that ends with its last attachment.
const SHM_DEST: u32 = 0o1000;

/// Each reference outside of the table is one attachment.
pub struct Segment {
    pub memory: Rc<dyn Mirror>,
    len: usize,
    creator: u32,
    pub permissions: Cell<Permissions>,
}

impl Segment {
    pub fn mapped_len(&self) -> usize {
        self.len.next_multiple_of(PAGE_LEN)
    }
}

enum Slot {
    Listed(c_int, Rc<Segment>),
    Removed(Weak<Segment>),
}

/// All segments of a node, by their ids.
#[derive(Default)]
pub struct Segments {
    slots: BTreeMap<c_int, Slot>,
    next_id: c_int,
}

impl Segments {
    /// The memory of those that are not removed. The others exist only while they are attached.
    pub fn mirrors(&self) -> impl Iterator<Item = &dyn Mirror> {
        self.slots
            .values()
            .filter_map(|slot| if let Slot::Listed(_, segment) = slot { Some(&*segment.memory) } else { None })
    }

    /// Carries out `shmget` for a process. `memory` creates the content of a new segment.
    pub fn get(
        &mut self,
        (key, len, flags): (c_int, usize, c_int),
        (creator, who): (u32, &Credentials),
        memory: fn() -> Result<Rc<dyn Mirror>, Error>,
    ) -> Result<c_int, Error> {
        let (has, mode) = (|flag: c_int| flags & flag == flag, flags as u32 & 0o777);
        self.slots.retain(|_, slot| !matches!(slot, Slot::Removed(segment) if segment.strong_count() == 0));
        let known = self.slots.iter().find_map(|(id, slot)| match slot {
            Slot::Listed(own, segment) if *own == key && key != IPC_PRIVATE => Some((*id, segment)),
            _ => None,
        });
        match known {
            Some(_) if has(IPC_CREAT | IPC_EXCL) => return Err(EEXIST),
            Some((_, segment)) if len > segment.len => return Err(EINVAL),
            Some((id, segment)) => return segment.permissions.get().permit(who, mode).and(Ok(id)),
            None if key != IPC_PRIVATE && !has(IPC_CREAT) => return Err(ENOENT),
            None if len == 0 => return Err(EINVAL),
            None if len as u64 > MEMORY_BYTES || has(libc::SHM_HUGETLB) => return Err(ENOMEM),
            None if self.slots.len() == SEGMENTS_MAX => return Err(ENOSPC),
            None => {}
        }
        let (id, segment) = (
            self.next_id,
            Segment { memory: memory()?, len, creator, permissions: Permissions::new(who, flags).into() },
        );
        segment.memory.resize(segment.mapped_len() as u64);
        self.slots.insert(id, Slot::Listed(key, Rc::new(segment)));
        self.next_id += 1;
        Ok(id)
    }

    pub fn find(&self, id: c_int) -> Result<Rc<Segment>, Error> {
        match self.slots.get(&id).ok_or(EINVAL)? {
            Slot::Listed(_, segment) => Ok(Rc::clone(segment)),
            Slot::Removed(segment) => segment.upgrade().ok_or(EINVAL),
        }
    }

    /// Frees the key of a segment. Its memory stays until its last attachment ends.
    pub fn remove(&mut self, id: c_int, who: &Credentials) -> Result<(), Error> {
        self.find(id)?.permissions.get().check_owner(who)?;
        self.slots.insert(id, Slot::Removed(Rc::downgrade(&self.find(id)?)));
        Ok(())
    }

    /// Returns the `shmid_ds` of a segment, without its times and its last user.
    pub fn describe(&self, id: c_int, who: &Credentials) -> Result<[u32; 28], Error> {
        let segment = self.find(id)?;
        segment.permissions.get().permit(who, READ)?;
        let key = if let Slot::Listed(key, _) = self.slots[&id] { Some(key) } else { None };
        let attachments = Rc::strong_count(&segment) - 1 - usize::from(key.is_some());
        let mut status = [0; 28];
        status[..12].copy_from_slice(&segment.permissions.get().words(key.unwrap_or(IPC_PRIVATE)));
        status[5] |= if key.is_some() { 0 } else { SHM_DEST };
        (status[12], status[13]) = (segment.len as u32, (segment.len >> 32) as u32);
        (status[20], status[22]) = (segment.creator, attachments as u32);
        Ok(status)
    }
}
