//! What the threads of a node wait for, and whether that is a deadlock.

use std::collections::BTreeSet;

use super::Kernel;
use super::identity::PROCESS_ID;
use super::machine::Kind;
use super::process::Process;
use super::process::threads::{Awaited, Futex, Thread, ThreadId, Wait};
use crate::message::Output;
use crate::schedule::ThreadName;

/// The value with which `std::thread::park` waits.
const PARKED: u32 = u32::MAX;

impl Kernel {
    /// Returns the verdict if all threads wait for each other, and the program has not just finished its work.
    ///
    /// A finished program parks its main thread, and the workers of its pools wait for ever too. So this takes a thread that waits for a
    /// mutex, or a main thread that waits for something else than the end of a parked one.
    pub fn deadlock(&self) -> Option<Output> {
        let can_end = |wait: &Wait| {
            wait.until.is_some() || !matches!(wait.on, Awaited::Futex(..) | Awaited::Thread(_) | Awaited::Time)
        };
        let threads = &self.process.threads;
        let goes_on = threads.any_waits(can_end)
            || self.process.alarms().next().is_some()
            || !self.machine.notices.is_empty()
            || self.aio.is_busy()
            || self.runnable() > 0;
        if goes_on || self.may_hang || self.scheduler.is_none() || self.delays.is_some() || !self.others.is_empty() {
            return None;
        }
        let needs_mutex = |id| matches!(threads.wait_of(id), Some(Wait { on: Awaited::Futex(it), .. }) if threads.is_mutex(id, it.address));
        let locking = threads.alive.iter().filter(|(id, _)| needs_mutex(**id));
        let names: BTreeSet<String> = locking.map(|(_, it)| ThreadName { id: 0, name: it.name }.to_string()).collect();
        (!names.is_empty() || self.main_is_stuck()).then(|| Output::Deadlocked {
            waits: self.waits().into_iter().map(|(.., wait)| wait).collect::<Vec<_>>().join("; "),
            identity: Vec::from_iter(names).join(", "),
        })
    }

    fn main_is_stuck(&self) -> bool {
        let Process { threads, signals, command, .. } = &self.process;
        let awaited = |thread: ThreadId| threads.wait_of(thread).map(|wait| wait.on);
        let joined = |id: &ThreadId| if let Awaited::Thread(other) = awaited(*id)? { Some(other) } else { None };
        let last = std::iter::successors(Some(PROCESS_ID), joined).take(threads.alive.len() + 1).last();
        let is_stuck = last.is_some_and(|last| match awaited(last) {
            Some(Awaited::Futex(..)) => threads.alive[&last].expected != PARKED,
            on => matches!(on, Some(Awaited::Thread(_))),
        });
        // A handler can post the semaphore on which the program waits for its shutdown.
        let awaits_signal = [libc::SIGTERM, libc::SIGINT].iter().any(|it| signals.action(*it).handler > libc::SIG_IGN);
        // In an executable, `join` is a futex like any other.
        is_stuck && !awaits_signal && command.is_none()
    }

    /// Returns a sentence about each thread, and whether it waits.
    pub fn waits(&self) -> Vec<(ThreadId, bool, String)> {
        let threads = self.processes().flat_map(|process| process.threads.alive.iter().map(move |it| (process, it)));
        let describe = |(process, (id, thread)): (&Process, (&ThreadId, &Thread))| {
            let (name, wait) = (ThreadName { id: *id, name: thread.name }, process.threads.wait_of(*id));
            let what = wait.map_or_else(|| "runs".to_owned(), |wait| self.describe_wait(process, *id, wait.on));
            let limit = wait.and_then(|wait| wait.until).map_or("", |_| ", with a timeout");
            (*id, wait.is_some(), format!("{name} {what}{limit}"))
        };
        let mut waits: Vec<_> = threads.map(describe).collect();
        waits.sort();
        waits
    }

    fn describe_wait(&self, process: &Process, id: ThreadId, on: Awaited) -> String {
        match on {
            Awaited::Futex(Futex { address: at, .. }) if process.threads.is_mutex(id, at) => {
                format!("waits for the mutex at {at:#x}")
            }
            Awaited::Futex(..) if process.threads.alive[&id].expected == PARKED => "is parked".into(),
            Awaited::Futex(Futex { address: at, .. }) if process.command.is_some() => {
                format!("waits for the futex at {at:#x}")
            }
            Awaited::Futex(Futex { address: at, .. }) => format!("waits for the condition variable or lock at {at:#x}"),
            Awaited::Object(object) => {
                let kind = match self.machine.object(object).kind {
                    Kind::Socket(_) => "a socket",
                    Kind::Pipe(..) => "a pipe",
                    Kind::Epoll(_) => "epoll",
                    _ => "a file",
                };
                let number = process.descriptors().find(|(_, descriptor)| descriptor.object == object);
                format!("waits for {kind}{}", number.map_or(String::new(), |(it, _)| format!(" (descriptor {it})")))
            }
            Awaited::Objects => "waits in `poll` or `select`".into(),
            Awaited::Sync(_) => "waits for a sync of the disk".into(),
            Awaited::Completion(_) => "waits for asynchronous I/O".into(),
            Awaited::Thread(other) => format!("waits for the end of thread {other}"),
            Awaited::Child | Awaited::Memory(_) => "waits for a child".into(),
            Awaited::Semaphores(_) => "waits for a semaphore".into(),
            Awaited::Slice => {
                format!("spins in {}", process.threads.alive[&id].spin.as_ref().map_or("a loop", |spin| &spin.place))
            }
            Awaited::Signal => "waits for a signal".into(),
            Awaited::Input | Awaited::Turn => "waits for its turn".into(),
            Awaited::Time => "sleeps".into(),
        }
    }
}
