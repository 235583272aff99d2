//! What all parts of the kernel use: events, the clock, chance, and the ways out of the node.

use std::collections::{BTreeSet, VecDeque};

use super::error::Error;
use crate::choice::Choice;
use crate::message::{Boot, Output, Quota, Time};
use crate::packet::Packet;

/// The number of an open object, such as a socket. No two objects of a machine have the same.
pub type Id = u64;

pub const SECOND_NS: u64 = 1_000_000_000;
pub const MILLISECOND_NS: u64 = 1_000_000;
/// A program that tries each number of a call would flood the report.
const ABSENT_MAX: usize = 256;

/// Linux takes the times of files from a coarse clock. This is its tick with the usual `CONFIG_HZ=250`.
const FILE_TICK_NS: u64 = 4 * MILLISECOND_NS;

/// A program can look up a new name for each request.
const OUTSIDE_NAMES_MAX: usize = 8;

/// The possible operations on an object, as flags of `poll` and `epoll`.
pub mod events {
    pub const READABLE: u32 = (libc::EPOLLIN | libc::EPOLLRDNORM) as u32;
    pub const WRITABLE: u32 = (libc::EPOLLOUT | libc::EPOLLWRNORM) as u32;
    /// Only TCP has no band of this kind.
    pub const BAND: u32 = libc::EPOLLWRBAND as u32;
    pub const FINISHED: u32 = libc::EPOLLRDHUP as u32;
    pub const CLOSED: u32 = libc::EPOLLHUP as u32;
    pub const BROKEN: u32 = libc::EPOLLERR as u32;
    /// A change that concerns each waiter.
    pub const ANY: u32 = u32::MAX;

    pub fn when(is_set: bool, events: u32) -> u32 {
        if is_set { events } else { 0 }
    }
}

/// The memory of the program from which a call takes bytes, or into which it puts them.
pub trait Buffer {
    /// The bytes that are not used yet.
    fn left(&self) -> usize;
    /// Takes the next bytes, at most [`left`](Self::left).
    fn take(&mut self, len: usize) -> Result<Vec<u8>, Error>;
    /// Appends bytes, at most [`left`](Self::left).
    fn put(&mut self, bytes: &[u8]) -> Result<(), Error>;
    /// Counts bytes as used, and leaves them as they are.
    fn skip(&mut self, len: usize);
}

/// Bytes of the kernel for a write.
impl Buffer for &[u8] {
    fn left(&self) -> usize {
        self.len()
    }

    fn take(&mut self, len: usize) -> Result<Vec<u8>, Error> {
        Ok(self.split_off(..len).expect("the kernel asks for the length first").into())
    }

    fn put(&mut self, _: &[u8]) -> Result<(), Error> {
        unreachable!("a write puts no bytes")
    }

    fn skip(&mut self, len: usize) {
        *self = &self[len..];
    }
}

/// Memory of the kernel for a read of up to `len` bytes.
pub struct Collected {
    pub bytes: Vec<u8>,
    pub len: usize,
}

impl Buffer for Collected {
    fn left(&self) -> usize {
        self.len - self.bytes.len()
    }

    fn take(&mut self, _: usize) -> Result<Vec<u8>, Error> {
        unreachable!("a read takes no bytes")
    }

    fn put(&mut self, bytes: &[u8]) -> Result<(), Error> {
        self.bytes.extend_from_slice(bytes);
        Ok(())
    }

    fn skip(&mut self, len: usize) {
        self.bytes.resize(self.bytes.len() + len, 0);
    }
}

/// A time on one of the two clocks. The wall clock can jump while a thread waits.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Deadline {
    Monotonic(u64),
    Wall(u64),
}

impl Deadline {
    #[inline]
    pub fn left_at(self, now: Time) -> u64 {
        match self {
            Deadline::Monotonic(at) => at.saturating_sub(now.monotonic_ns),
            Deadline::Wall(at) => at.saturating_sub(now.wall_ns),
        }
    }
}

/// A sequence of random numbers (SplitMix64).
pub struct Random(pub u64);

impl Random {
    pub fn draw(&mut self) -> u64 {
        self.0 = self.0.wrapping_add(0x9e37_79b9_7f4a_7c15);
        let mixed = (self.0 ^ self.0 >> 30).wrapping_mul(0xbf58_476d_1ce4_e5b9);
        let mixed = (mixed ^ mixed >> 27).wrapping_mul(0x94d0_49bb_1331_11eb);
        mixed ^ mixed >> 31
    }

    pub fn below(&mut self, end: usize) -> usize {
        (self.draw() % end as u64) as usize
    }

    pub fn bytes(&mut self, len: usize) -> Vec<u8> {
        std::iter::repeat_with(|| self.draw().to_le_bytes()).flatten().take(len).collect()
    }
}

/// A keyed hash that is the same in each run.
pub fn digest(key: u64, bytes: &[u8]) -> u64 {
    bytes.iter().fold(key, |hash, byte| Random(hash ^ u64::from(*byte)).draw())
}

/// The choices of the case. Each has its own random numbers, so the shrinker can turn one off and keep the others as they were.
pub struct Choices {
    values: [u64; Choice::ALL.len()],
    seed: u64,
    randoms: [Random; Choice::ALL.len()],
    pub struck: Option<[u32; Choice::ALL.len()]>,
}

impl Choices {
    pub fn new(values: [u64; Choice::ALL.len()], seed: u64) -> Choices {
        let mut seeds = Random(!seed);
        Choices { values, seed, randoms: Choice::ALL.map(|_| Random(seeds.draw())), struck: None }
    }

    /// Decides by the chance of a choice. If it strikes, returns random numbers for the details.
    pub fn strikes(&mut self, choice: Choice) -> Option<&mut Random> {
        let value = self.values[choice as usize];
        let strikes = value > 0 && self.randoms[choice as usize].draw() % 1_000_000 < value;
        self.count(choice, strikes);
        strikes.then_some(&mut self.randoms[choice as usize])
    }

    /// Decides as [`strikes`](Self::strikes) does, but always alike for one subject. Returns a key for the details.
    pub fn strikes_subject(&mut self, choice: Choice, subject: u64) -> Option<u64> {
        let mut random = Random(digest(self.seed, &[choice as u64, subject].map(u64::to_le_bytes).concat()));
        let strikes = random.draw() % 1_000_000 < self.values[choice as usize];
        self.count(choice, strikes);
        strikes.then(|| random.draw())
    }

    fn count(&mut self, choice: Choice, strikes: bool) {
        if strikes {
            self.struck.get_or_insert_default()[choice as usize] += 1;
        }
    }

    pub fn is_on(&self, choice: Choice) -> bool {
        self.values[choice as usize] > 0
    }

    /// Returns a number up to the value of a choice.
    pub fn up_to(&mut self, choice: Choice) -> u64 {
        let drawn = self.randoms[choice as usize].draw() % self.values[choice as usize].saturating_add(1);
        self.count(choice, drawn > 0);
        drawn
    }
}

/// The state that all parts of the kernel share.
pub struct Base {
    pub time: Time,
    pub choices: Choices,
    /// The random numbers of the program. The kernel draws from others, so that its work does not change these.
    pub entropy: Random,
    /// The actions since the last pause.
    pub outputs: Vec<Output>,
    /// The bytes of the writes to files among them.
    pub written_len: u64,
    /// The packets from this host to itself. They arrive before the call that sends them returns, as on Linux.
    pub looped: VecDeque<Packet>,
    /// Whether [`Choice::Split`] applies to them too.
    pub splits_loopback: bool,
    /// The times of files are multiples of this.
    file_tick_ns: u64,
    /// The objects that have changed, with the events that concern their waiters.
    pub woken: VecDeque<(Id, u32)>,
    pub last_id: Id,
    absent: BTreeSet<String>,
    outside_names: BTreeSet<String>,
    exhausted: BTreeSet<Quota>,
}

impl Base {
    pub fn new(boot: &Boot<'_>) -> Base {
        Base {
            time: boot.time,
            choices: Choices::new(boot.choices, boot.seed),
            entropy: Random(boot.seed),
            outputs: Vec::new(),
            written_len: 0,
            looped: VecDeque::new(),
            splits_loopback: false,
            file_tick_ns: if super::has_delays(boot) { FILE_TICK_NS } else { 1 },
            woken: VecDeque::new(),
            last_id: 0,
            absent: BTreeSet::new(),
            outside_names: BTreeSet::new(),
            exhausted: BTreeSet::new(),
        }
    }

    /// The wall time that a file gets for a change.
    pub fn file_time_ns(&self) -> u64 {
        self.time.wall_ns - self.time.wall_ns % self.file_tick_ns
    }

    /// The monotonic time.
    pub fn now(&self) -> u64 {
        self.time.monotonic_ns
    }

    /// The end of a duration that begins now.
    pub fn after(&self, duration_ns: u64) -> Deadline {
        Deadline::Monotonic(self.now().saturating_add(duration_ns))
    }

    /// The time until a deadline, unless a clock jumps.
    #[inline]
    pub fn until(&self, deadline: Deadline) -> u64 {
        deadline.left_at(self.time)
    }

    /// The monotonic time at which to look at a deadline again. Nobody tells a node of a jump of its wall clock.
    #[inline]
    pub fn look_at(&self, deadline: Deadline) -> u64 {
        match deadline {
            Deadline::Monotonic(at) => at,
            Deadline::Wall(_) => self.now() + self.until(deadline).min(SECOND_NS),
        }
    }

    pub fn new_id(&mut self) -> Id {
        self.last_id += 1;
        self.last_id
    }

    pub fn wake(&mut self, object: Id, events: u32) {
        self.woken.push_back((object, events));
    }

    /// Notes that the program has probed a feature which this kernel lacks. Returns the error.
    pub fn lack(&mut self, feature: &str, error: Error) -> Error {
        if self.absent.len() < ABSENT_MAX && self.absent.insert(feature.to_owned()) {
            self.outputs.push(Output::Absent(feature.to_owned()));
        }
        error
    }

    /// Lets the next test report its own absent features and hosts.
    pub fn forget_absent(&mut self) {
        self.absent.clear();
        self.outside_names.clear();
    }

    /// Notes that the program has looked up a host that is no part of the simulation.
    pub fn miss_host(&mut self, name: String) {
        if self.outside_names.len() < OUTSIDE_NAMES_MAX && self.outside_names.insert(name.clone()) {
            self.outputs.push(Output::OutsideName(name));
        }
    }

    /// Notes that a call fails at a limit. Returns the error.
    pub fn exhaust(&mut self, quota: Quota, error: Error) -> Error {
        if self.exhausted.insert(quota) {
            self.outputs.push(Output::Exhausted(quota));
        }
        error
    }
}
