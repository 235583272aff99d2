//! Advisory locks: those of `flock`, and the two kinds of `fcntl` for ranges of bytes.

use std::ops::Range;

use super::pages::around;
use crate::disk::FileId;
use crate::linux::kernel::base::{Base, Id};
use crate::linux::kernel::error::{EAGAIN, Error};

/// All bytes that a file can ever have.
pub const WHOLE: Range<u64> = 0..1 << 63;

#[derive(Clone, Copy, PartialEq, Eq)]
pub enum Owner {
    /// An open file, by `flock`. These locks never meet those of the other kinds.
    Flock(Id),
    /// An open file, by `F_OFD_SETLK`.
    OpenFile(Id),
    /// The process with this id, by `F_SETLK`.
    Process(u32),
}

#[derive(Clone)]
pub struct Lock {
    pub file: FileId,
    pub owner: Owner,
    pub bytes: Range<u64>,
    pub is_exclusive: bool,
}

#[derive(Default)]
pub struct Locks {
    /// The locks of one owner are together, in the order of their bytes, as in Linux. `F_GETLK` shows the first one that is in the way.
    held: Vec<Lock>,
    /// The open files through which a thread waits for a lock.
    waiting: Vec<Id>,
}

impl Locks {
    /// Returns a lock that is in the way of this one.
    pub fn conflict(&self, lock: &Lock) -> Option<&Lock> {
        self.held.iter().find(|held| {
            held.file == lock.file
                && held.owner != lock.owner
                && matches!(held.owner, Owner::Flock(_)) == matches!(lock.owner, Owner::Flock(_))
                && (held.is_exclusive || lock.is_exclusive)
                && held.bytes.start < lock.bytes.end
                && lock.bytes.start < held.bytes.end
        })
    }

    /// Whether a file has a lock of this kind.
    pub fn has(&self, file: FileId, is_exclusive: bool) -> bool {
        self.held.iter().any(|held| (held.file, held.is_exclusive) == (file, is_exclusive))
    }

    /// Returns the first lock of an owner among some bytes.
    pub fn own(&self, file: FileId, owner: Owner, bytes: &Range<u64>) -> Option<&Lock> {
        let overlaps = |held: &Lock| held.bytes.start < bytes.end && bytes.start < held.bytes.end;
        self.held.iter().find(|held| (held.file, held.owner) == (file, owner) && overlaps(held))
    }

    /// Takes a lock in place of what its owner has there. `waiter` is woken when a refused one may have become free.
    pub fn take(&mut self, mut lock: Lock, waiter: Option<Id>, base: &mut Base) -> Result<(), Error> {
        let is_own = |held: &Lock, lock: &Lock| (held.file, held.owner) == (lock.file, lock.owner);
        // `flock` gives up the old lock before it asks for the new one.
        if matches!(lock.owner, Owner::Flock(_)) {
            self.release(lock.file, lock.owner, &WHOLE, base);
        }
        if self.conflict(&lock).is_some() {
            self.waiting.extend(waiter);
            return Err(EAGAIN);
        }
        let first = self.held.iter().position(|held| is_own(held, &lock));
        for held in self.held.iter().filter(|held| held.is_exclusive == lock.is_exclusive) {
            if is_own(held, &lock) && held.bytes.start <= lock.bytes.end && lock.bytes.start <= held.bytes.end {
                lock.bytes = lock.bytes.start.min(held.bytes.start)..lock.bytes.end.max(held.bytes.end);
            }
        }
        self.release(lock.file, lock.owner, &lock.bytes, base);
        let before = self.held.iter().filter(|held| is_own(held, &lock) && held.bytes.start < lock.bytes.start).count();
        self.held.insert(first.map_or(self.held.len(), |first| first + before), lock);
        Ok(())
    }

    /// Frees the bytes that an owner has locked among these.
    pub fn release(&mut self, file: FileId, owner: Owner, bytes: &Range<u64>, base: &mut Base) {
        let is_own = |held: &Lock| (held.file, held.owner) == (file, owner);
        let Some(first) = self.held.iter().position(is_own) else { return };
        let own = first..first + self.held[first..].iter().take_while(|held| is_own(held)).count();
        let rest = |held: &Lock| {
            let held = held.clone();
            around(&held.bytes, bytes).map(move |bytes| Lock { bytes, ..held.clone() })
        };
        let left: Vec<Lock> = self.held[own.clone()].iter().flat_map(rest).collect();
        self.held.splice(own, left);
        self.waiting.drain(..).for_each(|waiter| base.wake(waiter, 0));
    }

    /// Frees the locks of an open file.
    pub(super) fn close(&mut self, file: FileId, object: Id, base: &mut Base) {
        self.waiting.retain(|waiter| *waiter != object);
        self.release(file, Owner::Flock(object), &WHOLE, base);
        self.release(file, Owner::OpenFile(object), &WHOLE, base);
    }
}
