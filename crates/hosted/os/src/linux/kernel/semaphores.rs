//! The semaphores of System V. They end with the node, as those of a container do.
//!
//! Whoever changes a set also carries out the waiting operations. A waiter that tried again by itself could miss a short zero.

use std::collections::BTreeMap;
use std::ffi::c_int;

use libc::{IPC_CREAT, IPC_EXCL, IPC_PRIVATE};

use super::base::SECOND_NS;
use super::credentials::{Credentials, READ, WRITE};
use super::error::{EAGAIN, EEXIST, EFBIG, EIDRM, EINVAL, ENOENT, ENOSPC, ERANGE, Error};
use super::ipc::Permissions;
use crate::message::Time;

/// `SEMMNI`, `SEMMSL` and `SEMVMX`.
const SETS_MAX: usize = 32_000;
const SET_LEN_MAX: usize = 32_000;
pub const VALUE_MAX: i32 = 32_767;

/// A `sembuf`.
#[derive(Clone, Copy)]
pub struct Operation {
    pub index: usize,
    /// 0 waits for the value 0.
    pub change: i32,
    pub flags: c_int,
}

/// One call of `semop`.
#[derive(Clone)]
pub struct Request {
    pub process: u32,
    pub thread: u32,
    pub operations: Vec<Operation>,
}

#[derive(Clone, Default)]
pub struct Semaphore {
    pub value: i32,
    /// The last one that has used it.
    pub process: u32,
    /// What the end of each process adds, by `SEM_UNDO`.
    adjustments: BTreeMap<u32, i32>,
}

pub struct Set {
    pub key: c_int,
    pub permissions: Permissions,
    pub semaphores: Vec<Semaphore>,
    /// The seconds since 1970 of the last `semop`, and of the last change by another call.
    pub operated_s: u64,
    pub changed_s: u64,
    /// Each with the operation that blocks it. The longest wait comes first.
    waiting: Vec<(Request, Operation)>,
}

impl Set {
    /// Carries out all operations or none. Returns the one that must wait, if there is any.
    fn attempt(&mut self, request: &Request, now: Time) -> Result<Option<Operation>, Error> {
        let mut changed = BTreeMap::new();
        for operation @ &Operation { index, change, flags } in &request.operations {
            let semaphore = changed.entry(index).or_insert_with(|| self.semaphores[index].clone());
            (semaphore.value, semaphore.process) = (semaphore.value + change, request.process);
            if semaphore.value < 0 || (change == 0 && semaphore.value != 0) {
                return if flags & libc::IPC_NOWAIT == 0 { Ok(Some(*operation)) } else { Err(EAGAIN) };
            }
            if flags & libc::SEM_UNDO != 0 {
                let adjustment = semaphore.adjustments.entry(request.process).or_default();
                *adjustment = i16::try_from(*adjustment - change).or(Err(ERANGE))?.into();
            }
            if semaphore.value > VALUE_MAX {
                return Err(ERANGE);
            }
        }
        changed.into_iter().for_each(|(index, semaphore)| self.semaphores[index] = semaphore);
        self.operated_s = now.wall_ns / SECOND_NS;
        Ok(None)
    }

    fn serve(&mut self, results: &mut Results, now: Time) {
        let mut next = 0;
        while let Some((request, _)) = self.waiting.get(next).cloned() {
            match self.attempt(&request, now) {
                Ok(Some(blocking)) => (self.waiting[next].1, next) = (blocking, next + 1),
                result => {
                    results.insert((request.process, request.thread), result.map(drop));
                    self.waiting.remove(std::mem::take(&mut next));
                }
            }
        }
    }

    /// The number of threads that wait for a semaphore to become zero, or else to grow.
    pub fn waiters(&self, index: usize, for_zero: bool) -> usize {
        self.waiting.iter().filter(|(_, it)| it.index == index && (it.change == 0) == for_zero).count()
    }
}

/// The results that their threads have not taken yet, by process and thread.
type Results = BTreeMap<(u32, u32), Result<(), Error>>;

#[derive(Default)]
pub struct Semaphores {
    sets: BTreeMap<c_int, Set>,
    next_id: c_int,
    results: Results,
}

impl Semaphores {
    /// Carries out `semget`.
    pub fn get(&mut self, key: c_int, len: usize, flags: c_int, who: &Credentials, now: Time) -> Result<c_int, Error> {
        let has = |flag: c_int| flags & flag == flag;
        match self.sets.iter().find(|(_, set)| set.key == key && key != IPC_PRIVATE) {
            _ if len > SET_LEN_MAX => return Err(EINVAL),
            Some(_) if has(IPC_CREAT | IPC_EXCL) => return Err(EEXIST),
            Some((_, set)) if len > set.semaphores.len() => return Err(EINVAL),
            Some((id, set)) => return set.permissions.permit(who, flags as u32 & 0o777).and(Ok(*id)),
            None if key != IPC_PRIVATE && !has(IPC_CREAT) => return Err(ENOENT),
            None if len == 0 => return Err(EINVAL),
            None if self.sets.len() == SETS_MAX => return Err(ENOSPC),
            None => {}
        }
        let (permissions, semaphores) = (Permissions::new(who, flags), vec![Semaphore::default(); len]);
        let (id, changed_s) = (self.next_id, now.wall_ns / SECOND_NS);
        self.sets.insert(id, Set { key, permissions, semaphores, operated_s: 0, changed_s, waiting: Vec::new() });
        self.next_id += 1;
        Ok(id)
    }

    pub fn find(&mut self, id: c_int) -> Result<&mut Set, Error> {
        self.sets.get_mut(&id).ok_or(EINVAL)
    }

    /// Returns whether the thread must wait. It then ends its call with [`finish`](Self::finish).
    pub fn operate(&mut self, id: c_int, request: Request, who: &Credentials, now: Time) -> Result<bool, Error> {
        let set = self.sets.get_mut(&id).ok_or(EINVAL)?;
        if request.operations.iter().any(|it| it.index >= set.semaphores.len()) {
            return Err(EFBIG);
        }
        set.permissions.permit(who, if request.operations.iter().any(|it| it.change != 0) { WRITE } else { READ })?;
        let blocking = set.attempt(&request, now)?;
        match blocking {
            Some(blocking) => set.waiting.push((request, blocking)),
            None => set.serve(&mut self.results, now),
        }
        Ok(blocking.is_some())
    }

    /// Ends a wait. Returns none if its operations have not happened.
    pub fn finish(&mut self, id: c_int, process: u32, thread: u32) -> Option<Result<(), Error>> {
        self.sets.entry(id).and_modify(|set| set.waiting.retain(|(request, _)| request.thread != thread));
        self.results.remove(&(process, thread))
    }

    /// The threads that have a result.
    pub fn served(&self) -> Vec<u32> {
        self.results.keys().map(|(_, thread)| *thread).collect()
    }

    /// Sets the values from an index on.
    pub fn assign(&mut self, id: c_int, first: usize, values: &[i32], process: u32, now: Time) -> Result<(), Error> {
        let set = self.sets.get_mut(&id).ok_or(EINVAL)?;
        if values.iter().any(|value| !(0..=VALUE_MAX).contains(value)) {
            return Err(ERANGE);
        }
        for (semaphore, value) in set.semaphores[first..].iter_mut().zip(values) {
            *semaphore = Semaphore { value: *value, process, adjustments: BTreeMap::new() };
        }
        set.changed_s = now.wall_ns / SECOND_NS;
        set.serve(&mut self.results, now);
        Ok(())
    }

    pub fn remove(&mut self, id: c_int) {
        let waiting = self.sets.remove(&id).into_iter().flat_map(|set| set.waiting);
        self.results.extend(waiting.map(|(request, _)| ((request.process, request.thread), Err(EIDRM))));
    }

    /// Forgets the calls of a process whose threads have ended.
    pub fn forget_waiters(&mut self, process: u32) {
        self.sets.values_mut().for_each(|set| set.waiting.retain(|(request, _)| request.process != process));
        self.results.retain(|(known, _), _| *known != process);
    }

    /// Applies the adjustments of a process that has ended.
    pub fn undo(&mut self, process: u32, now: Time) {
        for set in self.sets.values_mut() {
            for semaphore in &mut set.semaphores {
                if let Some(adjustment) = semaphore.adjustments.remove(&process).filter(|it| *it != 0) {
                    (semaphore.value, semaphore.process) =
                        ((semaphore.value + adjustment).clamp(0, VALUE_MAX), process);
                }
            }
            set.serve(&mut self.results, now);
        }
    }
}
