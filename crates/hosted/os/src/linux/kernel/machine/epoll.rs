//! Instances of epoll.

use std::collections::{BTreeMap, VecDeque};
use std::ffi::c_int;

use libc::{EPOLL_CTL_ADD, EPOLL_CTL_DEL, EPOLL_CTL_MOD};

use super::{Kind, Machine};
use crate::linux::kernel::base::Id;
use crate::linux::kernel::base::events::{BROKEN, CLOSED};
use crate::linux::kernel::device::Device;
use crate::linux::kernel::error::{EEXIST, EINVAL, ELOOP, ENOENT, EPERM, Error};

const ONCE: u32 = libc::EPOLLONESHOT as u32;
const EDGE: u32 = libc::EPOLLET as u32;
const EXCLUSIVE: u32 = libc::EPOLLEXCLUSIVE as u32;
const MODES: u32 = ONCE | EDGE | EXCLUSIVE | libc::EPOLLWAKEUP as u32;
const WITH_EXCLUSIVE: u32 = (libc::EPOLLIN | libc::EPOLLOUT) as u32 | BROKEN | CLOSED | MODES & !ONCE;

/// The most instances that may watch each other in a row.
const NESTING_MAX: usize = 5;

/// A descriptor that an instance watches, with its object. The same number can later mean another object.
pub type Key = (c_int, Id);

#[derive(Default)]
pub struct Epoll {
    interests: BTreeMap<Key, Interest>,
    /// The interests that may have events.
    ready: VecDeque<Key>,
}

struct Interest {
    event: Event,
    is_queued: bool,
}

/// Events, and the data that the program has given with them.
pub type Event = (u32, u64);

impl Machine {
    fn epoll(&mut self, id: Id) -> Result<&mut Epoll, Error> {
        if let Kind::Epoll(epoll) = &mut self.object_mut(id).kind { Ok(epoll) } else { Err(EINVAL) }
    }

    /// The instances that an object watches.
    fn nested(&self, id: Id) -> Option<impl Iterator<Item = Id>> {
        let Kind::Epoll(epoll) = &self.object(id).kind else { return None };
        Some(epoll.interests.keys().map(|(_, watched)| *watched))
    }

    /// The longest row of instances from this object down. A row that contains `above` would become a circle.
    fn depth(&self, id: Id, above: Id) -> usize {
        match self.nested(id) {
            _ if id == above => NESTING_MAX,
            Some(nested) => 1 + nested.map(|watched| self.depth(watched, above)).max().unwrap_or(0),
            None => 0,
        }
    }

    /// Carries out `epoll_ctl`.
    pub fn change_interest(&mut self, id: Id, operation: c_int, key: Key, (events, data): Event) -> Result<(), Error> {
        let watched = key.1;
        if matches!(self.object(watched).kind, Kind::File(_) | Kind::Device(Device::Null | Device::Zero | Device::Full))
        {
            return Err(EPERM);
        }
        self.epoll(id)?;
        let depth = self.depth(watched, id);
        let may_be_exclusive = match operation {
            EPOLL_CTL_ADD => depth == 0 && events & !WITH_EXCLUSIVE == 0,
            _ => operation != EPOLL_CTL_MOD,
        };
        if id == watched || (events & EXCLUSIVE != 0 && !may_be_exclusive) {
            return Err(EINVAL);
        }
        if operation == EPOLL_CTL_ADD && depth >= NESTING_MAX {
            return Err(ELOOP);
        }
        let (event, epoll) = ((events | BROKEN | CLOSED, data), self.epoll(id)?);
        match (operation, epoll.interests.get_mut(&key)) {
            (EPOLL_CTL_ADD, Some(_)) => return Err(EEXIST),
            (EPOLL_CTL_MOD | EPOLL_CTL_DEL, None) => return Err(ENOENT),
            (EPOLL_CTL_ADD, None) => {
                epoll.interests.insert(key, Interest { event, is_queued: false });
                let watchers = &mut self.object_mut(watched).watchers;
                watchers.insert(if events & EXCLUSIVE == 0 { watchers.len() } else { 0 }, (id, key));
            }
            (EPOLL_CTL_MOD, Some(interest)) if interest.event.0 & EXCLUSIVE == 0 => interest.event = event,
            (EPOLL_CTL_DEL, Some(_)) => {
                self.forget_interest(id, key);
                return Ok(());
            }
            _ => return Err(EINVAL),
        }
        let readiness = self.readiness(watched);
        if !self.epoll(id)?.interests[&key].is_queued {
            self.enqueue(id, key, readiness);
        }
        Ok(())
    }

    fn forget_interest(&mut self, id: Id, key: Key) {
        let epoll = self.epoll(id).expect("only an instance has interests");
        if epoll.interests.remove(&key).is_some_and(|interest| interest.is_queued) {
            epoll.ready.remove(epoll.ready.iter().position(|ready| *ready == key).expect("it is queued"));
        }
        self.object_mut(key.1).watchers.retain(|watcher| *watcher != (id, key));
    }

    /// Removes the interests in an object, and its own.
    pub(super) fn forget_interests(&mut self, id: Id) {
        let mut all = std::mem::take(&mut self.object_mut(id).watchers);
        all.extend(self.epoll(id).iter().flat_map(|epoll| epoll.interests.keys()).map(|key| (id, *key)));
        all.into_iter().for_each(|(epoll, key)| self.forget_interest(epoll, key));
    }

    /// Tells the instances that watch an object of its change: the ordinary ones from the newest, then the exclusive ones from the oldest.
    ///
    /// New data or room stops at the first exclusive instance in which a thread `sleeps`. A hangup or an error reaches all.
    pub fn notify_watchers(&mut self, id: Id, events: u32, sleeps: impl Fn(Id) -> bool) {
        // A socket can change after its last descriptor is closed.
        for index in (0..self.objects.get(&id).map_or(0, |object| object.watchers.len())).rev() {
            let (epoll, key) = self.object(id).watchers[index];
            if self.enqueue(epoll, key, events) && events & (BROKEN | CLOSED) == 0 && sleeps(epoll) {
                break;
            }
        }
    }

    /// Returns whether the interest is exclusive and its instance had no events. Otherwise its thread is about to wake for an earlier one.
    fn enqueue(&mut self, id: Id, key: Key, events: u32) -> bool {
        let epoll = self.epoll(id).expect("only an instance has interests");
        let Some(interest) = epoll.interests.get_mut(&key).filter(|it| it.event.0 & events & !MODES != 0) else {
            return false;
        };
        let claims = interest.event.0 & EXCLUSIVE != 0 && epoll.ready.is_empty();
        if !std::mem::replace(&mut interest.is_queued, true) {
            epoll.ready.push_back(key);
        }
        self.base.wake(id, libc::EPOLLIN as u32);
        claims
    }

    /// Returns the first queued interest that has events, with these. Drops those before it.
    fn first_event(&mut self, id: Id) -> Result<Option<(Key, Event)>, Error> {
        while let Some(key) = self.epoll(id)?.ready.front().copied() {
            let (readiness, epoll) = (self.readiness(key.1), self.epoll(id)?);
            let interest = epoll.interests.get_mut(&key).expect("a removed interest leaves the queue");
            let (wanted, data) = interest.event;
            if readiness & wanted != 0 {
                return Ok(Some((key, (readiness & wanted, data))));
            }
            interest.is_queued = false;
            epoll.ready.pop_front();
        }
        Ok(None)
    }

    pub(super) fn has_events(&mut self, id: Id) -> bool {
        matches!(self.first_event(id), Ok(Some(_)))
    }

    /// Gives up to `count` events to `deliver`, each with its index. Returns their number.
    pub fn take_events(
        &mut self,
        id: Id,
        count: usize,
        mut deliver: impl FnMut(usize, Event) -> Result<(), Error>,
    ) -> Result<usize, Error> {
        let (mut taken, mut again, mut result) = (0, Vec::new(), Ok(()));
        while taken < count
            && let Some((key, event)) = self.first_event(id)?
        {
            result = deliver(taken, event);
            if result.is_err() {
                break;
            }
            taken += 1;
            let epoll = self.epoll(id)?;
            epoll.ready.pop_front();
            let interest = epoll.interests.get_mut(&key).expect("a removed interest leaves the queue");
            interest.is_queued = interest.event.0 & (ONCE | EDGE) == 0;
            again.extend(interest.is_queued.then_some(key));
            if interest.event.0 & ONCE != 0 {
                interest.event.0 &= MODES;
            }
        }
        let epoll = self.epoll(id)?;
        epoll.ready.extend(again);
        if !epoll.ready.is_empty() {
            // Another thread may wait for the rest.
            self.base.wake(id, 0);
        }
        if taken == 0 { result.and(Ok(0)) } else { Ok(taken) }
    }
}
