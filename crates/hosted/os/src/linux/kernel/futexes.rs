//! The queues of futexes. Each has its waiters of all processes, in the order of their arrival.

use std::iter::{once, successors};
use std::rc::Rc;

use super::Kernel;
use super::mm::{Backing, Region, Space};
use super::process::Process;
use super::process::threads::{Awaited, Ending, Futex, FutexKey, Wait};
use crate::choice::Choice;

/// The bits of a wait or a wake-up that names none.
pub const ALL_BITS: u32 = u32::MAX;

/// Whether a process can reach the futex with this key in a space.
fn reaches(process: &Process, key: FutexKey, space: &Rc<Space>) -> bool {
    !matches!(key, FutexKey::Private(_) | FutexKey::Unshared(_)) || Rc::ptr_eq(&process.space, space)
}

fn waiting_for(wait: &Wait, key: FutexKey, bits: u32) -> Option<u64> {
    let Awaited::Futex(futex) = wait.on else { return None };
    (futex.key == key && futex.bits & bits != 0).then_some(futex.arrival)
}

impl Kernel {
    /// Returns the key of a word of the running process. `is_shared` is false for a call with `FUTEX_PRIVATE_FLAG`.
    pub fn futex_key(&self, address: usize, is_shared: bool) -> FutexKey {
        if !is_shared {
            return FutexKey::Private(address);
        }
        let (space, files) = (&self.process.space, &self.machine.files);
        match space.regions().within(address..address.saturating_add(1)).next() {
            Some((_, Region { is_shared: false, .. })) => FutexKey::Unshared(address),
            Some((_, Region { view: Some(view), .. })) => {
                FutexKey::Mirrored(view.mirror.number(), address.wrapping_sub(view.origin))
            }
            Some((_, Region { backing: Backing::File { inode, origin, .. }, .. })) => {
                FutexKey::InFile(*inode, address.wrapping_sub(*origin))
            }
            Some(_) => FutexKey::Inherited(address),
            // A linked program has no regions.
            None => match space.maps().page(address).filter(|map| map.is_shared) {
                Some(map) => FutexKey::InFile(files.inode(map.file).attributes.inode, map.at as usize),
                None => FutexKey::Unshared(address),
            },
        }
    }

    /// Returns the last place in the queue of a word.
    pub fn queue_at_futex(&mut self, address: usize, is_shared: bool, bits: u32) -> Futex {
        self.futex_arrivals += 1;
        Futex { address, key: self.futex_key(address, is_shared), bits, arrival: self.futex_arrivals }
    }

    /// Ends up to `count` waits for a word, and returns their number. It allocates nothing: the caller can be an allocator.
    pub fn wake_futex(&mut self, address: usize, is_shared: bool, bits: u32, count: usize) -> usize {
        let key = self.futex_key(address, is_shared);
        let waiting = self.arrivals(key, bits).count();
        let chosen = match waiting.saturating_sub(count) {
            _ if waiting == 0 || count == 0 => return 0,
            0 => 0..=u64::MAX,
            others => {
                let random = self.machine.base.choices.strikes(Choice::WakeOrder);
                let skipped = random.map_or(0, |random| 1 + random.below(others));
                let mut queue = self.queue(key, bits).skip(skipped).take(count);
                let first = queue.next().expect("more threads wait than are skipped");
                first..=queue.last().unwrap_or(first)
            }
        };
        let space = Rc::clone(&self.process.space);
        for process in once(&mut self.process).chain(&mut self.others).filter(|it| reaches(it, key, &space)) {
            let is_chosen = |wait: &Wait| waiting_for(wait, key, bits).is_some_and(|it| chosen.contains(&it));
            process.threads.end_waits(Ending::Woken, |_, wait| is_chosen(wait));
        }
        waiting.min(count)
    }

    /// Moves up to `count` waiters of a word to the end of another queue. Returns their number.
    pub fn requeue_futex(&mut self, from: usize, to: usize, is_shared: bool, count: usize) -> usize {
        let (key, target) = (self.futex_key(from, is_shared), self.futex_key(to, is_shared));
        let moved = self.arrivals(key, ALL_BITS).count().min(count);
        for _ in (0..moved).filter(|_| key != target) {
            let (first, last) = (self.arrivals(key, ALL_BITS).min(), self.queue_at_futex(to, is_shared, ALL_BITS));
            for wait in once(&mut self.process).chain(&mut self.others).flat_map(|it| it.threads.waits_mut()) {
                if let Awaited::Futex(futex) = &mut wait.on
                    && Some(futex.arrival) == first
                {
                    *futex = Futex { bits: futex.bits, ..last };
                }
            }
        }
        moved
    }

    /// The arrivals in a queue, in any order.
    fn arrivals(&self, key: FutexKey, bits: u32) -> impl Iterator<Item = u64> {
        let processes = self.processes().filter(move |process| reaches(process, key, &self.process.space));
        processes.flat_map(|process| process.threads.waits()).filter_map(move |wait| waiting_for(wait, key, bits))
    }

    /// The same in their order.
    fn queue(&self, key: FutexKey, bits: u32) -> impl Iterator<Item = u64> {
        let after = move |last: &u64| self.arrivals(key, bits).filter(|arrival| arrival > last).min();
        successors(self.arrivals(key, bits).min(), after)
    }
}
