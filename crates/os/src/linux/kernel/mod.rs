//! The state of the simulated operating system of one node. It contains no `unsafe` code.
//!
//! | module | holds |
//! |---|---|
//! | here | clocks, random numbers, and the exchange with the engine |
//! | `object`, `readiness` | descriptors, and epoll |
//! | `sockets`, `stream` | the network |
//! | `files` | the file system |
//! | `threads` | the order in which threads run |

pub mod files;
pub mod object;
mod readiness;
pub mod sockets;
pub mod stream;
pub mod threads;

use std::ffi::c_int;
use std::net::Ipv4Addr;
use std::sync::Arc;
use std::sync::atomic::AtomicU32;

use self::files::Files;
use self::object::{Descriptor, Object};
use self::sockets::Ports;
use self::threads::Threads;
use crate::message::{Boot, Output, Pause, Step, Time};

/// An error number of libc.
pub type Errno = c_int;

/// Not an error of libc: the real kernel shall answer the call, because a descriptor or a path belongs to it.
pub const REAL: Errno = 0;

/// The operating system of one node.
pub struct Kernel {
    pub threads: Threads,
    pub files: Files,
    pub ports: Ports,
    objects: Vec<Option<Object>>,
    descriptors: Vec<Option<Descriptor>>,
    /// The actions since the last pause.
    pub outputs: Vec<Output>,
    /// A thread, and a copy of the text that it prints.
    pub copied: Option<(usize, Vec<u8>)>,
    pub address: Ipv4Addr,
    pub hosts: Vec<(String, Ipv4Addr)>,
    time: Time,
    /// The processor's counter.
    counter: u64,
    /// The reads of a clock, and the polls without a wait, since the last pause.
    impatience: u32,
    random: Random,
    /// The random numbers for the order of threads. Code that starts a thread does not change what the program draws.
    order: Random,
}

/// A sequence of random numbers (SplitMix64).
struct Random(u64);

impl Random {
    fn draw(&mut self) -> u64 {
        self.0 = self.0.wrapping_add(0x9e37_79b9_7f4a_7c15);
        let mixed = (self.0 ^ self.0 >> 30).wrapping_mul(0xbf58_476d_1ce4_e5b9);
        let mixed = (mixed ^ mixed >> 27).wrapping_mul(0x94d0_49bb_1331_11eb);
        mixed ^ mixed >> 31
    }
}

/// A thread gives way at one of this many calls, on average.
const CALLS_PER_TURN: u64 = 8;

/// The reads and polls after which each one takes a microsecond. Otherwise a program that spins until a deadline would never end.
const PATIENCE: u32 = 10_000;

/// The longest time for a read of the processor's counter.
const COUNT_MAX: u64 = 256;

/// The number of polls without a wait after which a program is a busy loop.
const IMPATIENCE_MAX: u32 = 1_000_000;

impl Kernel {
    pub fn boot(boot: &mut Boot) -> Kernel {
        let mut kernel = Kernel {
            threads: Threads::default(),
            files: Files::surviving(std::mem::take(&mut boot.files), boot.time.wall_ns),
            ports: Ports::default(),
            objects: Vec::new(),
            descriptors: Vec::new(),
            outputs: Vec::new(),
            copied: None,
            address: boot.hosts.first().map_or(Ipv4Addr::LOCALHOST, |(_, address)| *address),
            hosts: boot.hosts.clone(),
            time: boot.time,
            counter: 0,
            impatience: 0,
            random: Random(boot.seed),
            order: Random(!boot.seed),
        };
        let random = kernel.random.draw();
        kernel.ports.start_at(random);
        kernel
    }

    /// Reads the clocks.
    pub fn now(&mut self) -> Time {
        self.lose_patience();
        self.time
    }

    /// Reads the processor's counter, which counts nanoseconds. Each read takes a different time: libraries for cryptography draw
    /// random numbers from it, and give up if all times are equal.
    pub fn count(&mut self) -> u64 {
        self.counter = self.counter.max(self.now().monotonic_ns) + 1 + self.random.draw() % COUNT_MAX;
        self.counter
    }

    /// The monotonic time, for the kernel itself.
    pub fn monotonic_ns(&self) -> u64 {
        self.time.monotonic_ns
    }

    /// Counts a call that lets no time pass. Returns false if there were too many.
    pub fn lose_patience(&mut self) -> bool {
        self.impatience += 1;
        if self.impatience > PATIENCE {
            self.time.monotonic_ns += 1_000;
            self.time.wall_ns += 1_000;
        }
        self.is_patient()
    }

    /// Whether the program has waited recently.
    pub fn is_patient(&self) -> bool {
        self.impatience < IMPATIENCE_MAX
    }

    /// Lets the next thread run. Returns its number and its turn, or none if all wait.
    pub fn next_thread(&mut self) -> Option<(usize, Arc<AtomicU32>)> {
        let random = self.order.draw();
        self.threads.next(random)
    }

    /// Sometimes lets another thread run before a call. Returns whether there is one.
    pub fn interrupt(&mut self) -> bool {
        let interrupts = !self.threads.is_alone() && self.order.draw().is_multiple_of(CALLS_PER_TURN);
        if interrupts {
            self.threads.give_way();
        }
        interrupts
    }

    /// Fills a buffer with random bytes.
    pub fn randomise(&mut self, buffer: &mut [u8]) {
        buffer.chunks_mut(8).for_each(|chunk| chunk.copy_from_slice(&self.random.draw().to_le_bytes()[..chunk.len()]));
    }

    /// Writes to stdout or stderr.
    pub fn print(&mut self, text: Vec<u8>) {
        if let Some((_, copy)) = self.copied.as_mut().filter(|(thread, _)| *thread == self.threads.running()) {
            copy.extend_from_slice(&text);
        }
        self.outputs.push(Output::Print(text));
    }

    /// Takes the actions for the engine.
    pub fn pause(&mut self) -> Pause {
        let has_ended = matches!(self.outputs.last(), Some(Output::Panicked(_) | Output::Exited { .. }));
        let last_read = has_ended.then(|| self.files.last_read()).flatten();
        Pause { deadline_ns: self.threads.deadline(), outputs: std::mem::take(&mut self.outputs), last_read }
    }

    /// Continues at a later time.
    pub fn step(&mut self, step: Step) {
        // A thread can also wait without end for no time at all.
        if !step.inputs.is_empty() || step.time.monotonic_ns > self.time.monotonic_ns {
            self.impatience = 0;
        }
        // A program that spins is ahead of the engine.
        let monotonic_ns = step.time.monotonic_ns.max(self.time.monotonic_ns);
        self.time = Time { monotonic_ns, ..step.time };
        step.inputs.into_iter().for_each(|input| self.take_input(input));
        self.threads.wake_by_time(monotonic_ns);
    }
}
