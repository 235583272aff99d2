//! The threads of a process, of which one runs at a time.
//!
//! A thread runs until it waits, or gives way. Then the scheduler picks another one. If all wait, the process hands over to the
//! engine. So the interleaving depends on the seed, and not on the real scheduler.

use std::collections::{BTreeMap, BTreeSet};
use std::rc::Rc;

use crate::linux::kernel::base::{Base, Deadline, Id};
use crate::linux::kernel::credentials::Credentials;
use crate::message::Time;

/// The id of a thread, as `gettid` returns it. The main thread has that of the process.
pub type ThreadId = u32;

/// The threads of a process.
#[derive(Default)]
pub struct Threads {
    pub alive: BTreeMap<ThreadId, Thread>,
    runnable: Vec<ThreadId>,
    running: ThreadId,
    /// The longest wait comes first.
    waiters: Vec<(ThreadId, Wait)>,
    /// No wait times out before these times. Each call asks, and most end none.
    earliest: Time,
    /// The futexes that had the value [`CONTENDED`] at their last wake-up. A mutex is free then, so these are counters.
    counters: BTreeSet<usize>,
}

/// The value with which a thread waits for a mutex of Rust or glibc.
pub const CONTENDED: u32 = 2;

#[derive(Default)]
pub struct Thread {
    /// What `PR_SET_NAME` has set.
    pub name: [u8; 16],
    /// The name of its creator or of its program, which Linux shows until then.
    pub inherited_name: [u8; 16],
    /// The number of points at which it could have given way.
    pub points: u64,
    /// When it last got the lowest priority, in a count of such changes.
    pub demoted: u64,
    /// The time slices that it has used up since its last call.
    pub loops: u32,
    /// The value of the futex for which it last waited, or 0 if that only looks like a mutex.
    pub expected: u32,
    /// The signals that it blocks.
    pub mask: u64,
    /// Its processor time.
    pub busy_ns: u64,
    /// The monotonic time of its last call that counts as background work.
    pub worked_ns: Option<u64>,
    /// The reason why its last wait ended.
    pub ending: Ending,
    /// The objects of its last `poll` or `select`.
    pub polled: Vec<Id>,
    /// The objects that its call keeps open. Another thread can end it in the middle of the call.
    pub held: Vec<Id>,
    /// None while all threads of the process have the same.
    pub credentials: Option<Rc<Credentials>>,
    pub spin: Option<Spinning>,
    /// Whether it has left a spin loop since the heal. A worker that polls for jobs enters the next one at once.
    pub has_left_spin: bool,
    pub nice: i32,
    /// That of `sched_setscheduler`.
    pub policy: i32,
    /// The address of its list of robust mutexes, or 0.
    pub robust_list: usize,
    /// The settings of `prctl` and `personality` that concern one thread.
    pub has_no_new_privileges: bool,
    pub timer_slack_ns: i32,
    pub parent_death_signal: i32,
    pub personality: i32,
    pub polling: Polling,
}

#[derive(Clone, Copy)]
pub struct Wait {
    pub on: Awaited,
    pub until: Option<Deadline>,
    pub breaks: Breaks,
}

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Awaited {
    /// A wake-up of a futex.
    Futex(Futex),
    /// A change of an object.
    Object(Id),
    /// A change of any object that the thread polls.
    Objects,
    /// A sync with this ticket.
    Sync(u64),
    /// The end of any request of this context for asynchronous I/O.
    Completion(Id),
    /// The end of another thread.
    Thread(ThreadId),
    /// The end of any child.
    Child,
    /// The return of the memory that `vfork` has lent to this child.
    Memory(ThreadId),
    /// The end of its operations on a set of semaphores.
    Semaphores(ThreadId),
    /// A signal, which may be blocked.
    Signal,
    /// Any event from outside, for a thread that spins.
    Input,
    /// The next time slice of its spin loop.
    Slice,
    /// The end of its starvation, or of its hold.
    Turn,
    /// Nothing but the time.
    Time,
}

/// A place in the queue of a futex.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Futex {
    pub address: usize,
    pub key: FutexKey,
    /// Those of `FUTEX_WAIT_BITSET`.
    pub bits: u32,
    /// A sequence number: a later waiter has a higher one.
    pub arrival: u64,
}

/// The identity of a futex. Processes can see the same shared word at different addresses.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum FutexKey {
    /// An address, with `FUTEX_PRIVATE_FLAG`.
    Private(usize),
    /// An address of private memory, without that flag. As on Linux, it is another futex.
    Unshared(usize),
    /// The number of a mirror, and a position in it.
    Mirrored(u64, usize),
    /// The number of an inode, and a position in its file.
    InFile(u64, usize),
    /// An address of anonymous shared memory without a mirror. Only a fork can pass that on.
    Inherited(usize),
}

/// The signals that end a wait, as listed in signal(7).
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Breaks {
    Never,
    /// Those with a handler, and those that end the process.
    ForHandlers,
    /// Also `SIGSTOP` and `SIGCONT`, although no handler runs.
    ForStops,
}

#[derive(Clone, Copy, PartialEq, Eq, Default)]
pub enum Ending {
    #[default]
    Woken,
    TimedOut,
    Interrupted,
}

/// The rounds of a spin loop since the last call of its thread.
#[derive(Default)]
pub struct Spinning {
    /// The function and the file.
    pub place: String,
    pub slept_ns: u64,
    /// That time when its state last changed.
    pub changed_ns: u64,
    /// The part of that time without faults, and the part of this since its state last changed.
    pub calm_ns: u64,
    pub stuck_ns: u64,
    /// A hash of its registers and of the top of its stack, after the last time slice.
    pub state: u64,
    /// Its time slices while nothing could end it.
    pub lonely_slices: u32,
}

/// The calls of a thread since it last waited or achieved something.
#[derive(Default)]
pub struct Polling {
    pub calls: u32,
    /// The hashes of the different questions among them.
    pub questions: Vec<u64>,
    /// The calls that have repeated one, since the last new one.
    pub repeats: u64,
    /// Whether any of these calls has found a file or data.
    pub has_found: bool,
    /// The polls that [count towards a failure](crate::linux::kernel::Kernel::spin), in the whole life of the thread.
    pub spins: u32,
    /// Whether there is one among those calls.
    pub has_spun: bool,
}

impl Polling {
    pub fn end(&mut self) {
        (self.calls, self.repeats, self.has_spun, self.has_found) = (0, 0, false, false);
        self.questions.clear();
    }
}

/// Returns as much of a text as the name of a thread holds.
pub fn thread_name(text: impl Iterator<Item = u8>) -> [u8; 16] {
    let mut name = [0; 16];
    name[..15].iter_mut().zip(text.take_while(|byte| *byte != 0)).for_each(|(into, byte)| *into = byte);
    name
}

impl Thread {
    /// The answer to `PR_GET_NAME`.
    pub fn comm(&self) -> [u8; 16] {
        if self.name[0] == 0 { self.inherited_name } else { self.name }
    }

    /// Returns a new thread, with all that it inherits from this one.
    pub fn child(&self) -> Thread {
        Thread {
            mask: self.mask,
            inherited_name: self.comm(),
            credentials: self.credentials.clone(),
            nice: self.nice,
            has_no_new_privileges: self.has_no_new_privileges,
            timer_slack_ns: self.timer_slack_ns,
            personality: self.personality,
            policy: self.policy & !libc::SCHED_RESET_ON_FORK,
            ..Thread::default()
        }
    }
}

impl Threads {
    /// Adds a thread that cannot run yet.
    pub fn add(&mut self, id: ThreadId, thread: Thread) {
        self.alive.insert(id, thread);
        // A switch then needs no memory.
        self.runnable.reserve(self.alive.len());
    }

    /// Lets a thread run as soon as the others wait: a new one, or the running one after it switches.
    pub fn make_runnable(&mut self, thread: ThreadId) {
        self.runnable.push(thread);
    }

    pub fn running(&self) -> ThreadId {
        self.running
    }

    /// The running thread.
    pub fn own(&mut self) -> &mut Thread {
        self.alive.get_mut(&self.running).expect("a thread that has ended makes no calls")
    }

    /// Lets the running thread wait once it [switches](Self::next).
    pub fn wait(&mut self, wait: Wait) {
        lower(&mut self.earliest, wait.until);
        self.waiters.push((self.running, wait));
    }

    /// The number of threads that can run, beside the running one.
    pub fn runnable(&self) -> u64 {
        self.runnable.len() as u64
    }

    /// Those threads, in the order of [`next`](Self::next).
    pub fn candidates(&self) -> impl Iterator<Item = (ThreadId, &Thread)> {
        self.runnable.iter().map(|id| (*id, &self.alive[id]))
    }

    pub fn wait_of(&self, thread: ThreadId) -> Option<Wait> {
        self.waiters.iter().find(|(waiter, _)| *waiter == thread).map(|(_, wait)| *wait)
    }

    /// Notes the value that a futex has at a wake-up.
    pub fn note_wake(&mut self, address: usize, value: Option<u32>) {
        _ = if value == Some(CONTENDED) { self.counters.insert(address) } else { self.counters.remove(&address) };
    }

    /// Whether a thread that waits for this futex waits for a mutex.
    pub fn is_mutex(&self, thread: ThreadId, address: usize) -> bool {
        self.alive[&thread].expected == CONTENDED && !self.counters.contains(&address)
    }

    pub fn waits(&self) -> impl Iterator<Item = &Wait> {
        self.waiters.iter().map(|(_, wait)| wait)
    }

    /// The caller must keep their deadlines.
    pub fn waits_mut(&mut self) -> impl Iterator<Item = &mut Wait> {
        self.waiters.iter_mut().map(|(_, wait)| wait)
    }

    pub fn any_waits(&self, is_meant: impl Fn(&Wait) -> bool) -> bool {
        self.waiters.iter().any(|(_, wait)| is_meant(wait))
    }

    /// Ends the running thread.
    pub fn end(&mut self) {
        self.alive.remove(&self.running);
        self.wake(Awaited::Thread(self.running));
    }

    /// Ends all waits for something.
    pub fn wake(&mut self, on: Awaited) {
        self.end_waits(Ending::Woken, |_, wait| wait.on == on);
    }

    /// Ends the waits for a change of an object.
    pub fn wake_for(&mut self, object: Id) {
        for (thread, wait) in &mut self.waiters {
            if wait.on == Awaited::Objects && self.alive[thread].polled.contains(&object) {
                wait.on = Awaited::Object(object);
            }
        }
        self.wake(Awaited::Object(object));
    }

    /// Ends the waits whose time has come.
    pub fn wake_by_time(&mut self, base: &Base) {
        if base.time.monotonic_ns < self.earliest.monotonic_ns && base.time.wall_ns < self.earliest.wall_ns {
            return;
        }
        self.end_waits(Ending::TimedOut, |_, wait| wait.until.is_some_and(|until| base.until(until) == 0));
        self.earliest = Time { monotonic_ns: u64::MAX, wall_ns: u64::MAX };
        self.waiters.iter().for_each(|(_, wait)| lower(&mut self.earliest, wait.until));
    }

    pub fn end_waits(&mut self, ending: Ending, mut ends: impl FnMut(ThreadId, &Wait) -> bool) {
        for (thread, _) in self.waiters.extract_if(.., |(thread, wait)| ends(*thread, wait)) {
            self.alive.get_mut(&thread).expect("a thread ends only while it runs").ending = ending;
            self.runnable.push(thread);
        }
    }

    /// Lets one of the [`runnable`](Self::runnable) threads be the running one.
    pub fn next(&mut self, index: u64) -> ThreadId {
        self.running = self.runnable.swap_remove(index as usize);
        self.running
    }

    /// The monotonic time at which the next wait may end.
    pub fn deadline(&self, base: &Base) -> Option<u64> {
        self.waiters.iter().filter_map(|(_, wait)| wait.until).map(|until| base.look_at(until)).min()
    }
}

fn lower(time: &mut Time, to: Option<Deadline>) {
    match to {
        Some(Deadline::Monotonic(at)) => time.monotonic_ns = time.monotonic_ns.min(at),
        Some(Deadline::Wall(at)) => time.wall_ns = time.wall_ns.min(at),
        None => {}
    }
}
