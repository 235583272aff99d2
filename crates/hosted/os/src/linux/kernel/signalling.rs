//! The way of a signal to a process: from another process, or from an open file with `O_ASYNC`.

use std::ffi::c_int;

use libc::{SIGABRT, SIGBUS, SIGFPE, SIGILL, SIGSEGV, SIGSYS, SIGTRAP};

use super::Kernel;
use super::base::Id;
use super::base::events::{BAND, BROKEN, CLOSED, READABLE, WRITABLE};
use super::error::{EAGAIN, EINVAL, EPERM, ESRCH, Error};
use super::identity::PROCESS_ID;
use super::machine::Family;
use super::machine::notices::{Notice, Receiver};
use super::process::ProcessId;
use super::process::signals::{BY_KERNEL, BY_KILL, FIRST_REALTIME, Signal, bit};
use super::process::threads::{Awaited, Ending};
use super::unsupported::Limit;
use crate::message::Stream;

/// The signals by which a program reports its own crash.
const CRASHES: u64 = bit(SIGABRT) | bit(SIGBUS) | bit(SIGFPE) | bit(SIGILL) | bit(SIGSEGV) | bit(SIGSYS) | bit(SIGTRAP);
/// The signals that stop a process by default.
const STOPPING: u64 = bit(libc::SIGSTOP) | bit(libc::SIGTSTP) | bit(libc::SIGTTIN) | bit(libc::SIGTTOU);
/// The signals by which one process asks another to end. Redis uses `SIGUSR1`.
const ENDING: u64 = bit(libc::SIGINT) | bit(libc::SIGQUIT) | bit(libc::SIGTERM) | bit(libc::SIGUSR1);
/// Most programs reload on these. But uWSGI ends its workers with `SIGHUP`, and supervisord can use both.
const RELOADING: u64 = bit(libc::SIGHUP) | bit(libc::SIGUSR2);
/// The codes of `SIGIO`, each with its events (`band_table` in Linux).
const POLL_IN: (c_int, u32) = (1, READABLE);
const POLL_OUT: (c_int, u32) = (2, WRITABLE | BAND);
const POLL_ERR: (c_int, u32) = (4, BROKEN);
const POLL_HUP: (c_int, u32) = (6, CLOSED | BROKEN);

impl Kernel {
    /// Sends a signal to a process, unless it has ended.
    pub fn signal(&mut self, receiver: ProcessId, signal: Signal) {
        if let Some(process) = self.find_process(receiver) {
            process.signals.send(signal, &mut process.threads);
            // Nothing else ends the wait of `vfork`.
            let is_kill = signal.number == libc::SIGKILL && !signal.needs_handler;
            process.threads.end_waits(Ending::Interrupted, |_, wait| is_kill && matches!(wait.on, Awaited::Memory(_)));
            self.machine.announce_signal();
        }
    }

    /// Sends a signal of the running process. The number 0 only asks whether it may.
    pub fn send_signal(&mut self, receiver: ProcessId, mut signal: Signal) -> Result<(), Error> {
        let (own, other) = (&self.process, self.relatives().find(|it| it.ties.id == receiver).ok_or(ESRCH)?);
        let continues = signal.number == libc::SIGCONT && own.ties.session == other.ties.session;
        match signal.number {
            ..0 | 65.. => return Err(EINVAL),
            _ if !own.credentials.may_signal(&other.credentials) && !continues => return Err(EPERM),
            0 => return Ok(()),
            FIRST_REALTIME.. if other.signals.queued().len() as u64 >= other.limit(libc::RLIMIT_SIGPENDING) => {
                // `kill` cannot fail for this, so its signal merges with a pending one.
                match other.signals.queued().iter().any(|pending| pending.number == signal.number) {
                    _ if signal.code != BY_KILL => return Err(EAGAIN),
                    true => return Ok(()),
                    false => {}
                }
            }
            _ => {}
        }
        signal.needs_handler = receiver == PROCESS_ID && self.spares_first(signal.number);
        let acts_by_default = other.is_alive() && other.signals.action(signal.number).handler == libc::SIG_DFL;
        if STOPPING & bit(signal.number) != 0 && acts_by_default && !signal.needs_handler {
            return Err(Limit::StoppingItself.into());
        }
        if signal.needs_handler
            && matches!(signal.number, libc::SIGKILL | libc::SIGTERM)
            && other.signals.ends_process(signal.number, &other.threads)
        {
            let line = format!("sim: signal {} does not end process 1, as in a container\n", signal.number);
            self.print(Stream::Stderr.into(), line.into_bytes());
        }
        self.deliver_own_signal(receiver, signal);
        Ok(())
    }

    /// Sends a signal on behalf of the running process, and notes whether it can explain the receiver's exit.
    ///
    /// The sender need not be the parent: a supervisor signals a whole group, and a script runs `pkill`.
    pub(super) fn deliver_own_signal(&mut self, receiver: ProcessId, signal: Signal) {
        let (sender, now) = (self.process.ties.id, self.machine.base.now());
        if let Some(other) = self.find_process(receiver).filter(|_| receiver != sender) {
            match bit(signal.number) {
                own if own & ENDING != 0 => other.asked_to_end_ns = Some(now),
                own if own & RELOADING != 0 => other.asked_to_reload_ns = Some(now),
                _ => {}
            }
        }
        self.signal(receiver, signal);
    }

    /// Whether a signal from within the node lacks its default action for process 1, as in pid_namespaces(7).
    ///
    /// Linux makes no exception. But `abort` would then end in a misleading `SIGSEGV`, and a server that raises `SIGTERM` again
    /// after its shutdown would run on. A project's tests expect a shell, in which they are not process 1.
    fn spares_first(&self, number: c_int) -> bool {
        let ends_itself = CRASHES & bit(number) != 0 || self.stop_signal == Some(number);
        self.process.command.is_some() && self.delays.is_none() && !(self.process.ties.id == PROCESS_ID && ends_itself)
    }

    /// Signals the owner of an object that has changed.
    pub(super) fn signal_owner(&mut self, object: Id, events: u32) {
        let Some(notice) = self.machine.notices.get(&object).copied() else { return };
        if self.machine.object(object).flags & libc::O_ASYNC == 0 {
            return;
        }
        let (ready, family) = (self.machine.readiness(object) & events, self.machine.family(object));
        let is_socket = family.is_ok();
        let (code, band) = match ready {
            // A pipe without a reader reports room, and a Unix socket without its peer a hangup.
            _ if ready & BROKEN != 0 && !is_socket => POLL_OUT,
            _ if ready & BROKEN != 0 && (family != Ok(Family::Unix) || ready & CLOSED == 0) => POLL_ERR,
            _ if ready & CLOSED != 0 && is_socket => POLL_HUP,
            _ if ready & (READABLE | CLOSED) != 0 => POLL_IN,
            _ if ready & WRITABLE != 0 && (notice.awaits_room || !is_socket) => {
                self.machine.notices.insert(object, Notice { awaits_room: false, ..notice });
                POLL_OUT
            }
            _ => return,
        };
        let signal = match notice.signal {
            0 => Signal::new(libc::SIGIO, BY_KERNEL),
            number => Signal { sender: band, value: notice.descriptor as u64, ..Signal::new(number, code) },
        };
        let thread = if let Receiver::Thread(id) = notice.receiver { Some(id) } else { None };
        let receivers = self.processes().filter(|process| process.is(notice.receiver)).map(|process| {
            let is_full = process.signals.queued().len() as u64 >= process.limit(libc::RLIMIT_SIGPENDING);
            (process.ties.id, if is_full { Signal::new(libc::SIGIO, BY_KERNEL) } else { signal })
        });
        for (receiver, signal) in receivers.collect::<Vec<_>>() {
            self.signal(receiver, Signal { thread, ..signal });
        }
    }
}
