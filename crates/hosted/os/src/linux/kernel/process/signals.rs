//! The signals of a process: their actions, and those that wait for a thread.

use std::ffi::c_int;

use libc::{SIG_DFL, SIG_IGN};

use super::threads::{Awaited, Breaks, Ending, ThreadId, Threads};

pub const SIGNAL_MAX: c_int = 64;

/// Signals from this number on are queued, and do not merge.
pub const FIRST_REALTIME: c_int = 32;

/// The codes that tell a handler how its signal was sent.
pub const BY_KILL: c_int = 0;
pub const BY_TIMER: c_int = -2;
pub const BY_TGKILL: c_int = -6;
pub const BY_KERNEL: c_int = 0x80;

/// The set that contains one signal.
pub const fn bit(signal: c_int) -> u64 {
    1 << (signal - 1)
}

/// The signals that a thread can neither block nor handle.
pub const FIXED: u64 = bit(libc::SIGKILL) | bit(libc::SIGSTOP);

const IGNORED_BY_DEFAULT: u64 = bit(libc::SIGCHLD) | bit(libc::SIGCONT) | bit(libc::SIGURG) | bit(libc::SIGWINCH);

/// An action as `rt_sigaction` takes it.
#[derive(Clone, Copy, Default)]
pub struct Action {
    pub handler: usize,
    pub flags: usize,
    pub restorer: usize,
    pub mask: u64,
}

impl Action {
    pub fn has(&self, flag: c_int) -> bool {
        self.flags & flag as u32 as usize != 0
    }
}

/// A signal on its way. As in `siginfo_t`, a timer has its id in `sender` and its overruns in `user`, and I/O its events in `sender`.
#[derive(Clone, Copy)]
pub struct Signal {
    pub number: c_int,
    pub code: c_int,
    /// The id of the process that has sent it; 0 for one outside of the machine's namespace.
    pub sender: u32,
    /// None if any thread may take it.
    pub thread: Option<ThreadId>,
    /// The real user of the sender.
    pub user: u32,
    /// The status of a child, a descriptor, or the value of `sigqueue` or of a timer.
    pub value: u64,
    /// Whether it has no default action, as one that another process sends to process 1.
    pub needs_handler: bool,
}

impl Signal {
    /// Returns a signal of the kernel or from outside, for any thread.
    pub fn new(number: c_int, code: c_int) -> Signal {
        Signal { number, code, sender: 0, thread: None, user: 0, value: 0, needs_handler: false }
    }

    /// Returns its `siginfo_t`.
    pub fn info(&self) -> [u64; 16] {
        let mut info = [0; 16];
        info[..4].copy_from_slice(&[
            self.number as u64,
            u64::from(self.code as u32),
            u64::from(self.user) << 32 | u64::from(self.sender),
            self.value,
        ]);
        info
    }
}

pub struct Signals {
    actions: [Action; SIGNAL_MAX as usize],
    pending: Vec<Signal>,
}

impl Signals {
    pub fn new() -> Signals {
        Signals { actions: [Action::default(); SIGNAL_MAX as usize], pending: Vec::new() }
    }

    /// Returns those of a child.
    pub fn inherit(&self) -> Signals {
        Signals { actions: self.actions, pending: Vec::new() }
    }

    /// Keeps only which signals are ignored, for another program.
    pub fn forget_handlers(&mut self) {
        for action in &mut self.actions {
            *action =
                Action { handler: if action.handler == SIG_IGN { SIG_IGN } else { SIG_DFL }, ..Action::default() };
        }
        self.pending.retain(|signal| signal.code != BY_TIMER);
        self.pending.iter_mut().for_each(|signal| signal.thread = None);
    }

    pub fn action(&self, signal: c_int) -> Action {
        self.actions[signal as usize - 1]
    }

    pub fn set_action(&mut self, signal: c_int, action: Action) {
        self.actions[signal as usize - 1] = Action { mask: action.mask & !FIXED, ..action };
        if self.is_ignored(signal) {
            self.pending.retain(|pending| pending.number != signal);
        }
    }

    fn is_ignored(&self, signal: c_int) -> bool {
        let handler = self.action(signal).handler;
        handler == SIG_IGN || (handler == SIG_DFL && IGNORED_BY_DEFAULT & bit(signal) != 0)
    }

    fn ignores(&self, signal: &Signal) -> bool {
        self.is_ignored(signal.number) || (signal.needs_handler && self.action(signal.number).handler == SIG_DFL)
    }

    pub fn queued(&self) -> &[Signal] {
        &self.pending
    }

    /// The signal of a POSIX timer, while no thread has taken it.
    pub fn of_timer(&mut self, id: u32) -> Option<&mut Signal> {
        self.pending.iter_mut().find(|signal| (signal.code, signal.sender) == (BY_TIMER, id))
    }

    /// Whether a signal that ends a process by default would do so at once, even while all threads wait for the disk.
    pub fn ends_process(&self, signal: c_int, threads: &Threads) -> bool {
        self.action(signal).handler == SIG_DFL && threads.alive.values().any(|thread| thread.mask & bit(signal) == 0)
    }

    /// Whether no signal waits for any thread.
    #[inline]
    pub fn is_quiet(&self) -> bool {
        self.pending.is_empty()
    }

    /// The set of the signals that wait for a thread.
    pub fn pending(&self, thread: ThreadId) -> u64 {
        let own = self.pending.iter().filter(|signal| signal.thread.is_none_or(|meant| meant == thread));
        own.fold(0, |set, signal| set | bit(signal.number))
    }

    pub fn send(&mut self, signal: Signal, threads: &mut Threads) {
        // A program may install a handler before it unblocks the signal.
        let meant = threads.alive.iter().find(|(id, _)| signal.thread.is_none_or(|meant| meant == **id));
        let is_blocked = meant.is_some_and(|(_, thread)| thread.mask & bit(signal.number) != 0);
        let merges = |pending: &Signal| (pending.number, pending.thread) == (signal.number, signal.thread);
        if (is_blocked || !self.ignores(&signal))
            && (signal.number >= FIRST_REALTIME || signal.code == BY_TIMER || !self.pending.iter().any(merges))
        {
            self.pending.push(signal);
            threads.wake(Awaited::Signal);
            self.interrupt_receivers(threads);
        }
    }

    /// The thread that handles a signal, unless all block it. Linux prefers the main thread.
    fn receiver(signal: &Signal, threads: &Threads) -> Option<ThreadId> {
        let mut willing = threads.alive.iter().filter(|(_, thread)| thread.mask & bit(signal.number) == 0);
        willing.find(|(id, _)| signal.thread.is_none_or(|meant| meant == **id)).map(|(id, _)| *id)
    }

    /// Ends the waits of the threads that must handle a signal. A changed mask can pass one on to another thread.
    pub fn interrupt_receivers(&self, threads: &mut Threads) {
        for signal in &self.pending {
            let receiver = Signals::receiver(signal, threads);
            threads
                .end_waits(Ending::Interrupted, |thread, wait| Some(thread) == receiver && wait.breaks > Breaks::Never);
        }
    }

    /// The set of the signals that the running thread must handle. One that ends the process concerns each thread.
    pub fn due(&self, threads: &Threads) -> u64 {
        let is_fatal = |signal: &Signal| self.action(signal.number).handler == SIG_DFL && !self.ignores(signal);
        let own = self.pending.iter().filter(|signal| {
            Signals::receiver(signal, threads).is_some_and(|thread| thread == threads.running() || is_fatal(signal))
        });
        own.fold(0, |set, signal| set | bit(signal.number))
    }

    /// Drops the signals that were blocked until now, and that the running thread ignores.
    pub fn drop_ignored(&mut self, threads: &Threads) {
        let ignored =
            self.pending.iter().filter(|signal| self.ignores(signal)).fold(0, |set, signal| set | bit(signal.number));
        while self.take(ignored & self.due(threads), threads.running()).is_some() {}
    }

    /// Takes the next signal of a set: those for this thread alone first, and then by number.
    pub fn take(&mut self, set: u64, thread: ThreadId) -> Option<Signal> {
        let is_meant =
            |signal: &Signal| set & bit(signal.number) != 0 && signal.thread.is_none_or(|meant| meant == thread);
        let meant = self.pending.iter().enumerate().filter(|(_, signal)| is_meant(signal));
        let (index, _) = meant.min_by_key(|(_, signal)| (signal.thread.is_none(), signal.number))?;
        Some(self.pending.remove(index))
    }

    /// Takes the next signal that the running thread must act on, and blocks what its handler demands.
    pub fn deliver(&mut self, threads: &mut Threads) -> Option<(Signal, Action)> {
        loop {
            let due = self.due(threads);
            let of_another = self.pending.iter().find(|signal| due & bit(signal.number) != 0).copied();
            let signal = self.take(due, threads.running()).or(of_another)?;
            if self.ignores(&signal) {
                continue;
            }
            return Some((signal, self.begin_handler(signal.number, threads)));
        }
    }

    /// Returns the action for a fault of the running thread. Nothing can block or ignore it.
    pub fn force(&mut self, signal: c_int, threads: &mut Threads) -> Action {
        let is_refused = threads.own().mask & bit(signal) != 0 || self.is_ignored(signal);
        if is_refused { Action::default() } else { self.begin_handler(signal, threads) }
    }

    fn begin_handler(&mut self, signal: c_int, threads: &mut Threads) -> Action {
        let action = self.action(signal);
        threads.own().mask |= action.mask | if action.has(libc::SA_NODEFER) { 0 } else { bit(signal) };
        if action.has(libc::SA_RESETHAND) {
            self.actions[signal as usize - 1].handler = SIG_DFL;
        }
        action
    }
}
