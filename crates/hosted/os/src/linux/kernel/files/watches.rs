//! The instances of inotify, and the events that the file system gives them.

use std::collections::{BTreeMap, VecDeque};
use std::ffi::c_int;

use libc::{IN_ALL_EVENTS, IN_EXCL_UNLINK, IN_IGNORED, IN_ISDIR, IN_ONESHOT, IN_Q_OVERFLOW};

use super::encoding::path_bytes;
use super::openings::Opening;
use super::{Files, OpenFile};
use crate::disk::{FileId, ROOT};
use crate::linux::kernel::base::events::{READABLE, when};
use crate::linux::kernel::base::{Base, Buffer, Id};
use crate::linux::kernel::error::{EAGAIN, EEXIST, EINVAL, ENOSPC, Error};
use crate::message::Quota;
use crate::shared::Act;

/// `max_queued_events`.
pub const EVENTS_MAX: usize = 16_384;
/// The length of an `inotify_event` without its name, and the unit of the name's length.
const HEAD_LEN: usize = 16;

#[derive(PartialEq, Eq)]
struct Event {
    watch: c_int,
    mask: u32,
    name: String,
}

impl Event {
    fn len(&self) -> usize {
        HEAD_LEN + if self.name.is_empty() { 0 } else { (path_bytes(&self.name).len() + 1).next_multiple_of(HEAD_LEN) }
    }
}

#[derive(Default)]
struct Instance {
    /// The number and the mask of each watch, by the number of its inode.
    watches: BTreeMap<u64, (c_int, u32)>,
    last_watch: c_int,
    /// Each event with its cookie.
    queue: VecDeque<(Event, u32)>,
    has_overflowed: bool,
}

impl Instance {
    fn push(&mut self, event: Event, cookie: u32) {
        if self.queue.len() >= EVENTS_MAX {
            if !std::mem::replace(&mut self.has_overflowed, true) {
                self.queue.push_back((Event { watch: -1, mask: IN_Q_OVERFLOW, name: String::new() }, 0));
            }
        } else if self.queue.back().is_none_or(|(last, _)| *last != event) {
            self.queue.push_back((event, cookie));
        }
    }

    fn end_watch(&mut self, id: Id, inode: u64, base: &mut Base) {
        if let Some((watch, _)) = self.watches.remove(&inode) {
            self.push(Event { watch, mask: IN_IGNORED, name: String::new() }, 0);
            base.wake(id, READABLE);
        }
    }
}

/// An instance is here from its first watch on.
#[derive(Default)]
pub struct Watches {
    instances: BTreeMap<Id, Instance>,
    /// That of the last rename.
    cookie: u32,
}

impl Watches {
    pub fn close(&mut self, id: Id) {
        self.instances.remove(&id);
    }

    /// Adds or changes a watch, and returns its number. `most` is the limit for all instances together.
    pub fn add(&mut self, id: Id, inode: u64, mask: u32, most: u32, base: &mut Base) -> Result<c_int, Error> {
        let count: usize = self.instances.values().map(|instance| instance.watches.len()).sum();
        let instance = self.instances.entry(id).or_default();
        let watch = match instance.watches.get(&inode) {
            Some(_) if mask & libc::IN_MASK_CREATE != 0 => return Err(EEXIST),
            Some((number, old)) => (*number, mask | when(mask & libc::IN_MASK_ADD != 0, *old)),
            None if count >= most as usize => return Err(base.exhaust(Quota::Watches(most), ENOSPC)),
            None => {
                instance.last_watch += 1;
                (instance.last_watch, mask)
            }
        };
        instance.watches.insert(inode, watch);
        Ok(watch.0)
    }

    pub fn remove(&mut self, id: Id, watch: c_int, base: &mut Base) -> Result<(), Error> {
        let instance = self.instances.get_mut(&id).ok_or(EINVAL)?;
        let inode = *instance.watches.iter().find(|(_, (number, _))| *number == watch).ok_or(EINVAL)?.0;
        instance.end_watch(id, inode, base);
        Ok(())
    }

    pub fn has_events(&self, id: Id) -> bool {
        self.instances.get(&id).is_some_and(|instance| !instance.queue.is_empty())
    }

    /// The bytes of all events.
    pub fn waiting(&self, id: Id) -> usize {
        self.instances.get(&id).map_or(0, |instance| instance.queue.iter().map(|(event, _)| event.len()).sum())
    }

    pub fn read(&mut self, id: Id, into: &mut dyn Buffer) -> Result<usize, Error> {
        let (instance, room) =
            (self.instances.get_mut(&id).filter(|it| !it.queue.is_empty()).ok_or(EAGAIN)?, into.left());
        while let Some((event, cookie)) = instance.queue.pop_front_if(|(event, _)| event.len() <= into.left()) {
            let head = [event.watch as u32, event.mask, cookie, (event.len() - HEAD_LEN) as u32].map(u32::to_ne_bytes);
            let mut record = [head.as_flattened(), &path_bytes(&event.name)].concat();
            record.resize(event.len(), 0);
            instance.has_overflowed &= event.mask != IN_Q_OVERFLOW;
            into.put(&record)?;
        }
        Some(room - into.left()).filter(|len| *len > 0).ok_or(EINVAL)
    }

    /// Gives an event to the watches of an inode. With `IN_EXCL_UNLINK`, the mask tells that the file has lost its name.
    pub(super) fn send(&mut self, inode: u64, mask: u32, name: &str, base: &mut Base) {
        self.cookie += u32::from(mask & libc::IN_MOVED_FROM != 0);
        for (id, instance) in &mut self.instances {
            let Some((watch, wanted)) = instance.watches.get(&inode).copied() else { continue };
            let is_wanted = wanted & mask & IN_ALL_EVENTS != 0 && wanted & mask & IN_EXCL_UNLINK == 0;
            if is_wanted {
                instance.push(
                    Event { watch, mask: mask & !IN_EXCL_UNLINK, name: name.into() },
                    when(mask & libc::IN_MOVE != 0, self.cookie),
                );
                base.wake(*id, READABLE);
            }
            if (is_wanted && wanted & IN_ONESHOT != 0) || mask == libc::IN_DELETE_SELF {
                instance.end_watch(*id, inode, base);
            }
        }
    }
}

impl Files {
    /// Tells only the watches of this file. A folder can pass the name of an entry.
    pub(super) fn notify_inode(&mut self, (file, name): (FileId, &str), events: u32, base: &mut Base) {
        if self.replicas.is_following || events & IN_ALL_EVENTS == 0 {
            return;
        }
        self.announce(file, || Act::Event(events, name.to_owned()), base);
        if !self.watches.instances.is_empty() {
            self.watches.send(self.inode(file).attributes.inode, events, name, base);
        }
    }

    /// `IN_ISDIR` for a folder.
    pub(super) fn flag_of(&self, file: FileId) -> u32 {
        when(self.inode(file).is_folder(), IN_ISDIR)
    }

    /// Tells the watches of a file and those of its folder. `name` is the one that the call has used.
    pub fn notify(&mut self, file: FileId, name: Option<Opening>, events: u32, base: &mut Base) {
        let (inode, events) = (self.inode(file), events | self.flag_of(file));
        let entry =
            if inode.is_folder() { (file != ROOT).then(|| inode.name.clone()) } else { name.map(|it| it.entry) };
        entry.iter().for_each(|(folder, name)| self.notify_inode((*folder, name), events, base));
        self.notify_inode((file, ""), events, base);
    }

    /// The same for the use of an open file.
    pub fn notify_open(&mut self, open: &OpenFile, events: u32, base: &mut Base) {
        let Some(file) = open.id().filter(|file| !self.watches.instances.is_empty() || self.is_shared(*file)) else {
            return;
        };
        let name = self.opening(open).cloned();
        let is_removed = name.as_ref().map_or(self.inode(file).links == 0, |name| name.is_removed);
        self.notify(file, name, events | when(is_removed, IN_EXCL_UNLINK), base);
    }
}
