//! Processes of nodes, forked from a copy of this program.
//!
//! ```text
//! engine ──starts──▶ copy of this program ──forks──▶ nursery ──forks──▶ process of a node, for each boot
//! ```
//!
//! A fork copies only the thread that calls it. A lock held by any other thread would stay locked for ever. So the copy runs
//! nothing but the code before the program under test, and the nursery has a single thread. It allocates nothing between two
//! forks, so all processes start with the same memory.

use std::fs::File;
use std::io::{self, Write};
use std::net::Shutdown;
use std::os::fd::{AsRawFd, OwnedFd};
use std::os::unix::net::UnixStream;
use std::os::unix::process::CommandExt;
use std::process::{Child, Command, Stdio};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use super::patience::{BUSY_MAX, Patience};
use super::resident::{MemoryLimit, bytes_of_stubs};
use super::server::{MEMORY, Order};
use super::watchdog::{Watchdog, is_traced};
use crate::code::{Inspector, Question};

use crate::linux::host::memory::{Ended, Memory, PLACES, Place, Turn};
use crate::linux::host::pinning::Pinned;
use crate::linux::host::{real, tuning};
use crate::linux::node::{self, forks, startup};
use crate::message::encode;

/// The time for a nursery to end its processes.
const END_MAX_MS: u32 = 1_000;

/// The end of the descriptors to close one by one. The limit of a process can be a billion.
const INHERITED_END: i32 = 1 << 16;

/// The engine's side of a nursery. The nursery ends with the engine's process.
pub struct Nursery {
    memory: Memory,
    orders: Mutex<UnixStream>,
    copy: Mutex<Child>,
    inspector: &'static dyn Inspector,
}

/// All nurseries of this process.
static NURSERIES: Mutex<Vec<&'static Nursery>> = Mutex::new(Vec::new());

impl Nursery {
    /// Starts a [copy of this program](crate::copy_of_program), which must call [`serve`](crate::serve).
    ///
    /// # Errors
    /// Returns the error of the operating system.
    pub fn start(mut copy: Command, inspector: &'static dyn Inspector) -> io::Result<&'static Nursery> {
        let memory = Memory::new()?;
        let (orders, other) = UnixStream::pair()?;
        // In a group of its own it does not receive Ctrl-C, which the engine handles.
        copy.stdin(OwnedFd::from(other)).stdout(Stdio::null()).process_group(0);
        let descriptor = memory.file().as_raw_fd();
        // SAFETY: these calls are allowed between fork and exec.
        unsafe {
            copy.pre_exec(move || {
                close_inherited_at_exec();
                startup::stack_limit();
                let is_ready = libc::dup2(descriptor, MEMORY) >= 0
                    // If both numbers are equal, `dup2` does nothing, and the descriptor would be closed by the exec.
                    && libc::fcntl(MEMORY, libc::F_SETFD, 0) >= 0;
                if is_ready { Ok(()) } else { Err(io::Error::last_os_error()) }
            });
        }
        let copy = Mutex::new(copy.spawn()?);
        let nursery: &'static Nursery =
            Box::leak(Box::new(Nursery { memory, orders: Mutex::new(orders), copy, inspector }));
        let mut nurseries = NURSERIES.lock().unwrap_or_else(PoisonError::into_inner);
        if nurseries.is_empty() {
            // SAFETY: the function does not unwind.
            unsafe { libc::atexit(end_all) };
        }
        nurseries.push(nursery);
        Ok(nursery)
    }

    /// Starts a process.
    ///
    /// # Errors
    /// Returns the error of the connection to the nursery, which must have ended, or that it has too many processes.
    pub fn boot(&'static self) -> io::Result<Process> {
        let full = || io::Error::other(format!("all jobs together have {PLACES} nodes and clients already"));
        let (tenant, pinned) = (Tenant::new(self).ok_or_else(full)?, Pinned::this_thread());
        self.order(Order::Boot { place: tenant.number, cpu: pinned.cpu() as u16 })?;
        Ok(Process { tenant, pinned, memory_limit: None, shared_bytes: 0 })
    }

    fn order(&self, order: Order) -> io::Result<()> {
        self.orders.lock().unwrap_or_else(PoisonError::into_inner).write_all(&order.bytes())
    }

    fn copy(&self) -> MutexGuard<'_, Child> {
        self.copy.lock().unwrap_or_else(PoisonError::into_inner)
    }

    fn has_ended(&self) -> bool {
        !matches!(self.copy().try_wait(), Ok(None))
    }
}

/// Marks all descriptors from 3 on as close-on-exec. One that leaks from a shell or from cargo would change the numbers in a node.
fn close_inherited_at_exec() {
    let all = [3, u32::MAX as usize, libc::CLOSE_RANGE_CLOEXEC as usize, 0, 0, 0];
    // SAFETY: the arguments are numbers, and no descriptor is closed before the exec.
    unsafe {
        // Linux has this flag since 5.11.
        if real::call(libc::SYS_close_range, all) != 0 {
            for descriptor in 3..INHERITED_END {
                libc::fcntl(descriptor, libc::F_SETFD, libc::FD_CLOEXEC);
            }
        }
    }
}

/// Ends all nurseries with this process, and waits for them. Otherwise their last processes would outlive it for a moment.
#[expect(clippy::disallowed_methods, reason = "no simulation runs at the end of the process")]
extern "C" fn end_all() {
    // A node inherits this handler if its test has run another scenario first.
    if node::is_inside() {
        return;
    }
    for nursery in NURSERIES.lock().unwrap_or_else(PoisonError::into_inner).drain(..) {
        // Errors mean that the nursery has already ended.
        let _ = nursery.orders.lock().unwrap_or_else(PoisonError::into_inner).shutdown(Shutdown::Both);
        // A copy that has not become a nursery yet does not notice.
        let has_ended = (0..END_MAX_MS).any(|_| {
            std::thread::sleep(Duration::from_millis(1));
            nursery.has_ended()
        });
        if !has_ended {
            let _ = nursery.copy().kill();
            let _ = nursery.copy().wait();
        }
    }
}

/// A place, and the process in it. Both end when this value is dropped.
struct Tenant {
    nursery: &'static Nursery,
    number: u16,
    place: &'static Place,
}

impl Tenant {
    fn new(nursery: &'static Nursery) -> Option<Tenant> {
        let number = nursery.memory.take_place()?;
        Some(Tenant { nursery, number: number as u16, place: nursery.memory.place(number) })
    }

    /// Returns a function that tells why the process will not answer.
    fn patience(&self) -> impl FnMut() -> Option<Ended> {
        let mut patience = Patience::default();
        move || self.lose(&mut patience)
    }

    fn lose(&self, patience: &mut Patience) -> Option<Ended> {
        let busy_max = self.nursery.inspector.on_this_machine(BUSY_MAX);
        let ended = match self.place.pid() {
            _ if self.nursery.has_ended() => Some(Ended::Lost),
            // The copy may wait for a lock of this test.
            0 => patience.lose(self.nursery.copy().id(), busy_max).and(Some(Ended::Lost)),
            pid => patience.lose(pid, busy_max),
        };
        // On a busy machine, that much processor time takes longer than the engine allows for a call.
        if patience.has_run() {
            self.nursery.inspector.show_progress();
        }
        ended
    }

    /// Replaces a question of the node by its answer.
    fn answer(&self, message: &mut Vec<u8>, watchdog: &mut Watchdog, limit: Option<&MemoryLimit>) -> Result<(), Ended> {
        let question = postcard::from_bytes(message).expect("the node has marked it as a question");
        message.clear();
        match question {
            Question::Sites(path, descriptor, wanted) => {
                let file = File::open(format!("/proc/{}/fd/{descriptor}", self.place.pid()))
                    .map_err(|error| Ended::Unreadable(format!("{path}: {error}")))?;
                encode(&self.nursery.inspector.sites(&path, file, &wanted), message);
            }
            Question::Switches(file, wanted) => encode(&self.nursery.inspector.switches(file, &wanted), message),
            Question::Entered(blocks) => self.nursery.inspector.entered(blocks),
            Question::Suspect(suspect) => watchdog.judge(suspect)?,
            Question::MayMove(bytes) => {
                // A debugger expects the first process in the node's own.
                let has_room = limit.is_none_or(|limit| limit.has_room(self.place, bytes));
                encode(&(has_room && !is_traced(std::process::id())), message);
            }
        }
        Ok(())
    }

    fn fork(&mut self, cpu: usize) -> Option<Tenant> {
        let fork = Tenant::new(self.nursery)?;
        let asked = self.place.ask_for_fork(fork.place, cpu, self.patience());
        let exists = fork.place.pid() != 0 && self.nursery.order(Order::Adopt { place: fork.number }).is_ok();
        (exists && asked.is_ok() && fork.place.await_fork(fork.patience()).is_ok()).then_some(fork)
    }
}

impl Drop for Tenant {
    fn drop(&mut self) {
        // Without a nursery there is no process either.
        let _ = self.nursery.order(Order::End { place: self.number });
    }
}

/// A process of a node. It ends when this value is dropped.
pub struct Process {
    tenant: Tenant,
    pinned: Arc<Pinned>,
    memory_limit: Option<MemoryLimit>,
    /// The most memory that it can share with snapshots.
    shared_bytes: u64,
}

impl Process {
    /// Limits the resident memory of the process and its children together. An [exchange](Self::exchange) fails soon after they exceed it.
    ///
    /// After a snapshot, the measurement is only an upper bound. So the caller must confirm such a failure by a run without snapshots.
    pub fn with_memory_limit(self, bytes: Option<u64>) -> Process {
        Process { memory_limit: bytes.map(MemoryLimit::new), ..self }
    }

    /// Lets the process run with this input until it waits, and receives its output.
    ///
    /// # Errors
    /// Returns [`Ended`] if the process ends first.
    pub fn exchange(&mut self, input: &[u8], output: &mut Vec<u8>) -> Result<(), Ended> {
        let (place, mut patience) = (self.tenant.place, Patience::default());
        let excess = |limit: &mut Option<MemoryLimit>| limit.as_mut()?.check(place, self.shared_bytes);
        tuning::apply();
        place.announce();
        place.send(Turn::Engine, input, self.tenant.patience())?;
        let mut watchdog = Watchdog::default();
        loop {
            let received = place.receive(Turn::Engine, output, || {
                self.tenant.nursery.inspector.keep_waiting();
                let ended = excess(&mut self.memory_limit).or_else(|| self.tenant.lose(&mut patience));
                if ended.is_none() && place.is_watched() {
                    watchdog.poll(place.pid(), patience.used(), self.tenant.nursery.inspector);
                    self.tenant.nursery.inspector.show_progress();
                }
                ended
            });
            received.map_err(|ended| watchdog.explain(ended))?;
            if !place.is_question() {
                break;
            }
            self.tenant.answer(output, &mut watchdog, self.memory_limit.as_ref())?;
            place.send(Turn::Engine, output, self.tenant.patience())?;
        }
        // A leak over many short steps never lets the engine wait for long.
        excess(&mut self.memory_limit).map_or(Ok(()), Err)
    }

    /// Copies the process after an [exchange](Self::exchange). Returns none if the copy would be larger than `bytes_max`, or not exact.
    pub fn snapshot(&mut self, bytes_max: u64) -> Option<Snapshot> {
        let pid = self.tenant.place.pid();
        let bytes = Some(forks::size(pid)? + bytes_of_stubs(pid)).filter(|bytes| *bytes <= bytes_max)?;
        let tenant = Mutex::new(self.tenant.fork(self.pinned.cpu())?);
        self.shared_bytes += bytes;
        Some(Snapshot { tenant, bytes, shared_bytes: self.shared_bytes })
    }
}

/// A copy of a process that never runs. It ends when this value is dropped.
pub struct Snapshot {
    tenant: Mutex<Tenant>,
    bytes: u64,
    /// The most memory that a process from it can share with all snapshots.
    shared_bytes: u64,
}

impl Snapshot {
    /// The memory that it keeps.
    pub fn bytes(&self) -> u64 {
        self.bytes
    }

    /// Returns a process that goes on from here, unless the machine refuses one.
    pub fn resume(&self) -> Option<Process> {
        let pinned = Pinned::this_thread();
        let tenant = self.tenant.lock().unwrap_or_else(PoisonError::into_inner).fork(pinned.cpu())?;
        Some(Process { tenant, pinned, memory_limit: None, shared_bytes: self.shared_bytes })
    }
}
