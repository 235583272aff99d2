//! Memory shared by the engine and the processes of nodes. They take turns.

use std::fs::File;
use std::io;
use std::mem::MaybeUninit;
use std::os::fd::{AsRawFd, FromRawFd};
use std::sync::atomic::{AtomicBool, AtomicIsize, AtomicU32, AtomicUsize, Ordering};
use std::time::Duration;

use super::real::{self, Scope, wait_on, wake};
use super::{debugger, limits};
use crate::code::Suspect;

/// The number of places, each for one process.
pub const PLACES: usize = 1 << 10;

/// The real time after which a waiting engine looks at the process.
pub const POLL_MS: u64 = 250;

/// The real time for which a boot waits for a free place.
const PLACE_WAIT_MS: u32 = 10_000;

/// The bytes that can be handed over at once. Longer messages take several turns.
const BUFFER_LEN: usize = 64 * 1024 - size_of::<Head>();

/// The shared memory.
pub struct Memory {
    file: File,
    places: *mut Place,
}

// SAFETY: the pointer is valid in all threads.
unsafe impl Send for Memory {}
// SAFETY: as above, and places can be shared.
unsafe impl Sync for Memory {}

/// The memory of one process.
#[repr(C)]
pub struct Place {
    head: Head,
    buffer: std::cell::UnsafeCell<[u8; BUFFER_LEN]>,
}

// SAFETY: the head consists of atomic numbers, and the buffer belongs to the side whose turn it is.
unsafe impl Sync for Place {}

#[repr(C)]
struct Head {
    /// A [`Turn`].
    turn: AtomicU32,
    /// The sides that sleep. A node often preempts the engine at its wake-up, and then needs no call to hand back.
    sleepers: AtomicU32,
    /// The process.
    pid: AtomicU32,
    /// The stub that runs in its place, or 0.
    stub: AtomicU32,
    /// Its wait status, once it has ended.
    status: AtomicU32,
    /// The length of the bytes in the buffer.
    len: AtomicU32,
    /// The length of the rest of the message. Unless it is 0, the other side hands back the turn at once.
    rest: AtomicUsize,
    /// Whether the message of the node is a question, and not the end of its step.
    is_question: AtomicBool,
    /// Whether the node handles the signal of the watchdog.
    is_watched: AtomicBool,
    /// Unless it is 0, the engine sends no message, but asks for a fork at the place that is so far from this one.
    fork_distance: AtomicIsize,
    /// The processor for that fork.
    fork_cpu: AtomicUsize,
}

/// The side that may use a place.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
#[repr(u32)]
pub enum Turn {
    /// No process has this place.
    Nobody = 0,
    Engine = 1,
    Node = 2,
    /// The process has ended.
    Ended = 3,
}

impl Memory {
    /// Allocates the memory. Pages that nobody uses cost nothing.
    pub fn new() -> io::Result<Memory> {
        // SAFETY: the name ends with a zero, and nobody else has the new descriptor.
        let file = unsafe {
            let descriptor = libc::memfd_create(c"squall".as_ptr(), libc::MFD_CLOEXEC);
            if descriptor < 0 {
                return Err(io::Error::last_os_error());
            }
            File::from_raw_fd(descriptor)
        };
        let len = (PLACES * size_of::<Place>()) as u64;
        // The call would end this process by `SIGXFSZ`.
        if limits::soft(libc::RLIMIT_FSIZE) < len {
            return Err(io::ErrorKind::FileTooLarge.into());
        }
        file.set_len(len)?;
        Memory::map(file)
    }

    /// Maps the memory that another process has allocated.
    pub fn map(file: File) -> io::Result<Memory> {
        let (access, len) = (libc::PROT_READ | libc::PROT_WRITE, PLACES * size_of::<Place>());
        // SAFETY: the kernel chooses a free range of addresses.
        let places = unsafe { libc::mmap(std::ptr::null_mut(), len, access, libc::MAP_SHARED, file.as_raw_fd(), 0) };
        if places == libc::MAP_FAILED {
            return Err(io::Error::last_os_error());
        }
        Ok(Memory { file, places: places.cast() })
    }

    pub fn file(&self) -> &File {
        &self.file
    }

    /// Returns the place with this number.
    ///
    /// # Panics
    /// If there is no such place.
    pub fn place(&self, number: usize) -> &'static Place {
        assert!(number < PLACES, "place {number}: expected one below {PLACES}");
        // SAFETY: the range is mapped until the process ends, and each bit pattern is a valid place.
        unsafe { &*self.places.add(number) }
    }

    /// Takes a place that no process has. It waits a while, because the place of a killed process is free only after its death.
    pub fn take_place(&self) -> Option<usize> {
        let free = |number: &usize| {
            let turn = &self.place(*number).head.turn;
            turn.compare_exchange(Turn::Nobody as u32, Turn::Engine as u32, Ordering::AcqRel, Ordering::Relaxed).is_ok()
        };
        (0..PLACE_WAIT_MS).find_map(|_| {
            (0..PLACES).find(free).or_else(|| {
                wait_on(&AtomicU32::new(0), 0, Some(1), Scope::Process);
                None
            })
        })
    }
}

/// Whether a line of `/proc/PID/maps` shows this memory, or the coverage of an instrumented build. All nodes must share these.
pub fn is_own_map(line: &str) -> bool {
    line.contains("/memfd:squall") || line.ends_with(".squall-blocks")
}

/// The reason why a process cannot answer.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum Ended {
    /// It has ended with this wait status.
    Status(i32),
    /// It did not wait for too long.
    Busy(Duration),
    /// A thread of an executable does not leave this loop.
    Spins(Suspect),
    /// It waits in a call to the real kernel.
    Blocked(String),
    /// It and its children have more resident memory than this limit, in bytes.
    Memory(u64),
    /// The engine cannot read a file whose code it runs.
    Unreadable(String),
    /// The copy of this program has ended without running the hosted program.
    Lost,
}

impl Ended {
    /// Returns a sentence without its subject, and a way out, if the reason is a limit of the harness.
    pub fn limit(&self) -> Option<(String, &'static str)> {
        const MORE_PROCESSES: &str = "allow more processes, or use fewer jobs";
        const MORE_MEMORY: &str = "allow more memory, or use fewer jobs";
        const LAST_WORDS: &str = "read its message above; unless it lacks memory, report it as a bug of Squall";
        match self {
            Ended::Blocked(call) => Some((
                format!("waits in {call} of the real kernel, which is not simulated"),
                "the simulated kernel needs the allocator, so look for a call that the allocator makes with its lock held",
            )),
            Ended::Memory(limit) => Some((
                format!("uses more memory than its limit of {}", size(*limit)),
                "look for a leak, or raise `limits.memory` (in Rust, `Setup::memory_limit_bytes`)",
            )),
            Ended::Unreadable(file) => Some((
                format!("runs code that the engine cannot read: {file}"),
                "mount `/proc`, and allow more open files",
            )),
            Ended::Lost => Some((
                format!("cannot start, because {}", self.reason()),
                "let the code before `check()` be quick, and do the same each time",
            )),
            // The exit of a program is a simulated call, so only the harness ends the real process.
            Ended::Status(status) if libc::WIFEXITED(*status) => Some(match libc::WEXITSTATUS(*status) as u8 {
                limits::REFUSED => ("needs a process or a thread, which this machine refuses".into(), MORE_PROCESSES),
                code => (format!("has lost its simulated kernel, which has ended with exit code {code}"), LAST_WORDS),
            }),
            // The signals of a program are simulated too, apart from the faults of its instructions.
            Ended::Status(status) => match libc::WTERMSIG(*status) {
                libc::SIGKILL => Some(("was killed by this machine, perhaps for lack of memory".into(), MORE_MEMORY)),
                libc::SIGXCPU => {
                    Some(("needs more processor time than this machine allows".into(), "raise `ulimit -t`"))
                }
                libc::SIGXFSZ => Some(("maps a larger file than this machine allows".into(), "raise `ulimit -f`")),
                _ => None,
            },
            Ended::Busy(_) | Ended::Spins(_) => None,
        }
    }

    /// Whether a limit of the real machine can be the cause.
    pub fn may_be_of_host(&self) -> bool {
        matches!(self, Ended::Status(_) | Ended::Unreadable(_) | Ended::Lost)
    }

    /// The loop in which a thread spins.
    pub fn suspect(&self) -> Option<Suspect> {
        if let Ended::Spins(suspect) = self { Some(*suspect) } else { None }
    }

    /// Returns the reason as a sentence about the process.
    pub fn reason(&self) -> String {
        match self {
            Ended::Status(status) if libc::WIFSIGNALED(*status) => crate::message::killed_by(libc::WTERMSIG(*status)),
            Ended::Status(status) => format!("the process ended with exit code {}", libc::WEXITSTATUS(*status)),
            Ended::Spins(_) => "the program runs a loop without waiting for anything".into(),
            Ended::Unreadable(file) => format!("the engine cannot read {file}"),
            Ended::Busy(time) => format!("the program ran for {} s without waiting for anything", time.as_secs()),
            Ended::Blocked(call) => format!("the program waits in {call}, which is not simulated"),
            Ended::Memory(limit) => format!("the program uses more than {} of memory", size(*limit)),
            Ended::Lost => "the test did not reach this program when it ran a second time".into(),
        }
    }
}

/// Formats bytes in the largest unit that is exact, so that users recognise their setting.
fn size(bytes: u64) -> String {
    let units = [(1 << 30, "GiB"), (1_000_000_000, "GB"), (1 << 20, "MiB"), (1_000_000, "MB")];
    let (unit, name) = units.into_iter().find(|(unit, _)| bytes.is_multiple_of(*unit)).unwrap_or((1, "bytes"));
    format!("{} {name}", bytes / unit)
}

impl Place {
    /// The real process that runs for the node, or 0 before its start.
    pub fn pid(&self) -> u32 {
        Some(self.head.stub.load(Ordering::Relaxed))
            .filter(|stub| *stub != 0)
            .unwrap_or(self.head.pid.load(Ordering::Acquire))
    }

    /// The id of the node's own process, or 0 before its start.
    pub fn own_pid(&self) -> &AtomicU32 {
        &self.head.pid
    }

    /// Lets a debugger see which process runs next.
    pub fn announce(&self) {
        debugger::hand_over(&self.head.pid);
    }

    pub fn set_question(&self, is_question: bool) {
        self.head.is_question.store(is_question, Ordering::Relaxed);
    }

    pub fn is_question(&self) -> bool {
        self.head.is_question.load(Ordering::Relaxed)
    }

    pub fn set_watched(&self, is_watched: bool) {
        self.head.is_watched.store(is_watched, Ordering::Relaxed);
    }

    pub fn is_watched(&self) -> bool {
        self.head.is_watched.load(Ordering::Relaxed)
    }

    pub fn delegate(&self, stub: u32) {
        self.head.stub.store(stub, Ordering::Relaxed);
    }

    /// States that a process has this place.
    pub fn occupy(&self, pid: u32) {
        self.head.pid.store(pid, Ordering::Release);
    }

    /// Reports the end of the process to a waiting engine.
    pub fn end(&self, status: i32) {
        self.head.status.store(status as u32, Ordering::Release);
        self.head.turn.store(Turn::Ended as u32, Ordering::Release);
        wake(&self.head.turn, Scope::Machine);
    }

    /// Frees the place for the next process.
    pub fn free(&self) {
        self.delegate(0);
        self.set_question(false);
        self.set_watched(false);
        self.head.sleepers.store(0, Ordering::Relaxed);
        self.head.fork_distance.store(0, Ordering::Relaxed);
        self.head.pid.store(0, Ordering::Release);
        self.head.turn.store(Turn::Nobody as u32, Ordering::Release);
    }

    /// Sends a message. The engine calls `give_up` every [`POLL_MS`] while it waits.
    pub fn send(&self, own: Turn, mut message: &[u8], mut give_up: impl FnMut() -> Option<Ended>) -> Result<(), Ended> {
        let other = if own == Turn::Engine { Turn::Node } else { Turn::Engine };
        loop {
            let chunk;
            (chunk, message) = message.split_at(message.len().min(BUFFER_LEN));
            // SAFETY: it is this side's turn, so nobody else uses the buffer.
            unsafe { (&mut *self.buffer.get())[..chunk.len()].copy_from_slice(chunk) };
            self.head.len.store(chunk.len() as u32, Ordering::Relaxed);
            self.head.rest.store(message.len(), Ordering::Relaxed);
            self.pass(own, other);
            if message.is_empty() {
                return Ok(());
            }
            self.wait(own, &mut give_up)?;
        }
    }

    /// Waits for a message.
    pub fn receive(
        &self,
        own: Turn,
        message: &mut Vec<u8>,
        mut give_up: impl FnMut() -> Option<Ended>,
    ) -> Result<(), Ended> {
        let other = if own == Turn::Engine { Turn::Node } else { Turn::Engine };
        message.clear();
        loop {
            self.wait(own, &mut give_up)?;
            let (len, rest) = (self.head.len.load(Ordering::Relaxed) as usize, self.head.rest.load(Ordering::Relaxed));
            if rest > 0 && message.capacity() < message.len() + len + rest {
                message.reserve_exact(len + rest);
                populate(message.spare_capacity_mut());
            }
            // SAFETY: it is this side's turn, so nobody else uses the buffer.
            message.extend_from_slice(unsafe { &(&*self.buffer.get())[..len] });
            if rest == 0 {
                return Ok(());
            }
            self.pass(own, other);
        }
    }

    /// Asks the process for a fork at another place of the same memory. That place has a process afterwards, unless this one refuses.
    pub fn ask_for_fork(
        &self,
        other: &Place,
        cpu: usize,
        mut give_up: impl FnMut() -> Option<Ended>,
    ) -> Result<(), Ended> {
        let distance = std::ptr::from_ref(other).addr().wrapping_sub(std::ptr::from_ref(self).addr());
        self.head.fork_distance.store(distance as isize, Ordering::Relaxed);
        self.head.fork_cpu.store(cpu, Ordering::Relaxed);
        other.set_watched(self.is_watched());
        other.pass(Turn::Engine, Turn::Node);
        self.pass(Turn::Engine, Turn::Node);
        self.wait(Turn::Engine, &mut give_up)
    }

    /// Waits until a new fork shares nothing with its original.
    pub fn await_fork(&self, mut give_up: impl FnMut() -> Option<Ended>) -> Result<(), Ended> {
        self.wait(Turn::Engine, &mut give_up)
    }

    /// Waits for the turn of the node. Returns the place and the processor of a fork, if the engine asks for one.
    pub fn next_fork(&self) -> Option<(&'static Place, usize)> {
        self.wait(Turn::Node, &mut || None).expect("only the engine ends this process");
        let distance = self.head.fork_distance.load(Ordering::Relaxed);
        // SAFETY: all places lie in one map, which stays until the process ends.
        let other = || unsafe { &*std::ptr::from_ref(self).byte_offset(distance) };
        (distance != 0).then(|| (other(), self.head.fork_cpu.load(Ordering::Relaxed)))
    }

    /// Answers the request for a fork, in the original and in the copy.
    pub fn end_fork(&self) {
        self.head.fork_distance.store(0, Ordering::Relaxed);
        self.pass(Turn::Node, Turn::Engine);
    }

    fn pass(&self, from: Turn, to: Turn) {
        // The process may have ended meanwhile, and this must not be forgotten.
        let _ = self.head.turn.compare_exchange(from as u32, to as u32, Ordering::SeqCst, Ordering::Relaxed);
        if self.head.sleepers.load(Ordering::SeqCst) > 0 {
            wake(&self.head.turn, Scope::Machine);
        }
    }

    fn wait(&self, own: Turn, give_up: &mut impl FnMut() -> Option<Ended>) -> Result<(), Ended> {
        loop {
            let turn = self.head.turn.load(Ordering::Acquire);
            if turn == own as u32 {
                return Ok(());
            }
            if turn == Turn::Ended as u32 {
                return Err(Ended::Status(self.head.status.load(Ordering::Acquire) as i32));
            }
            self.head.sleepers.fetch_add(1, Ordering::SeqCst);
            // A node never gives up, and a timer makes each wait slower.
            wait_on(&self.head.turn, turn, (own == Turn::Engine).then_some(POLL_MS), Scope::Machine);
            self.head.sleepers.fetch_sub(1, Ordering::Relaxed);
            if self.head.turn.load(Ordering::Acquire) == turn
                && let Some(ended) = give_up()
            {
                return Err(ended);
            }
        }
    }
}

/// Maps the pages of new memory with one call. Otherwise a boot with a large disk has a page fault for each of them.
fn populate(memory: &mut [MaybeUninit<u8>]) {
    let start = memory.as_mut_ptr().addr().next_multiple_of(4_096);
    let len = memory.as_mut_ptr_range().end.addr().saturating_sub(start);
    // SAFETY: the call changes no content. Linux knows it since 5.14, and without it the pages come one by one.
    let advise = |advice: i32| unsafe { real::call(libc::SYS_madvise, [start, len, advice as usize, 0, 0, 0]) };
    // Huge pages shrink the page tables that each fork of the node copies.
    if len > 4 << 20 {
        advise(libc::MADV_HUGEPAGE);
    }
    advise(libc::MADV_POPULATE_WRITE);
}
