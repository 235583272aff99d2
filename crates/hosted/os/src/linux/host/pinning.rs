//! Keeps a thread of the engine and its processes on one processor. A hand-over to another processor takes ten times as long.
//!
//! The thread is free again once it has no process. Otherwise it would count one core, and all threads that it starts for
//! shrinking would inherit this one.

use std::cell::RefCell;
use std::sync::{Arc, Mutex, PoisonError, Weak};

use super::{real, tuning};

/// The processors of all pinned threads.
static TAKEN: Mutex<Vec<usize>> = Mutex::new(Vec::new());

/// The restriction of a thread to one processor. It ends when this value is dropped.
pub struct Pinned {
    thread: libc::pid_t,
    cpu: usize,
    before: libc::cpu_set_t,
}

impl Pinned {
    /// Returns the restriction of this thread. A new one has the processor with the fewest pinned threads, and of those the
    /// current one: the kernel has chosen it with all programs in view.
    pub fn this_thread() -> Arc<Pinned> {
        thread_local! {
            static PINNED: RefCell<Weak<Pinned>> = const { RefCell::new(Weak::new()) };
        }
        PINNED.with_borrow_mut(|weak| {
            let pinned = weak.upgrade().unwrap_or_else(|| Arc::new(Pinned::new()));
            *weak = Arc::downgrade(&pinned);
            pinned
        })
    }

    pub fn cpu(&self) -> usize {
        self.cpu
    }

    fn new() -> Pinned {
        // SAFETY: all bits zero is an empty set, and the set lives during the call.
        let (thread, current, before) = unsafe {
            let mut set: libc::cpu_set_t = std::mem::zeroed();
            libc::sched_getaffinity(0, size_of_val(&set), &mut set);
            (libc::gettid(), libc::sched_getcpu(), set)
        };
        // SAFETY: the numbers are within the set.
        let allowed = (0..libc::CPU_SETSIZE as usize).filter(|cpu| unsafe { libc::CPU_ISSET(*cpu, &before) });
        let mut taken = TAKEN.lock().unwrap_or_else(PoisonError::into_inner);
        let load = |cpu: &usize| (taken.iter().filter(|taken| *taken == cpu).count(), *cpu as i32 != current);
        let cpu = allowed.min_by_key(load).unwrap_or(0);
        taken.push(cpu);
        drop(taken);
        stay_on(cpu);
        Pinned { thread, cpu, before }
    }
}

impl Drop for Pinned {
    fn drop(&mut self) {
        tuning::undo();
        let mut taken = TAKEN.lock().unwrap_or_else(PoisonError::into_inner);
        if let Some(index) = taken.iter().position(|cpu| *cpu == self.cpu) {
            taken.swap_remove(index);
        }
        // SAFETY: the set lives during the call.
        unsafe {
            // If a process was sent to another thread, the first one may have ended.
            if libc::gettid() == self.thread {
                libc::sched_setaffinity(0, size_of_val(&self.before), &self.before);
            }
        }
    }
}

/// Restricts this thread to one processor.
pub fn stay_on(cpu: usize) {
    // SAFETY: all bits zero is an empty set, and the set lives during the call. Without the restriction all is only slower.
    unsafe {
        let mut set: libc::cpu_set_t = std::mem::zeroed();
        libc::CPU_SET(cpu, &mut set);
        real::call(libc::SYS_sched_setaffinity, [0, size_of_val(&set), &raw const set as usize, 0, 0, 0]);
    }
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;
    use std::sync::Barrier;
    use std::thread;

    use super::*;

    #[test]
    fn each_thread_gets_another_processor_while_there_are_enough() {
        let count = thread::available_parallelism().unwrap().get();
        let all_pinned = Barrier::new(count);
        let pin = || {
            let pinned = Pinned::this_thread();
            all_pinned.wait();
            pinned.cpu()
        };
        let cpus: BTreeSet<usize> = thread::scope(|scope| {
            let threads: Vec<_> = (0..count).map(|_| scope.spawn(pin)).collect();
            threads.into_iter().map(|thread| thread.join().unwrap()).collect()
        });
        assert_eq!(cpus.len(), count);
    }
}
