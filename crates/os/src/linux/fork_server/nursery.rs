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
use std::io::{self, Read, Write};
use std::net::Shutdown;
use std::os::fd::{AsRawFd, FromRawFd, OwnedFd};
use std::os::unix::net::UnixStream;
use std::os::unix::process::CommandExt;
use std::process::{Child, Command, Stdio};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use super::patience::Patience;
use super::resident::MemoryLimit;
use super::watchdog::Watchdog;
use crate::code::{Inspector, Question};
use crate::linux::calls;
use crate::linux::entry::traps;
use crate::linux::host::memory::{Ended, Memory, PLACES, Place, Turn};
use crate::linux::host::pinning::{Pinned, stay_on};
use crate::linux::host::{heap, real, real_files, tuning};
use crate::linux::node::{self, forks, startup};
use crate::message::encode;

/// The time for a nursery to end its processes.
const END_MAX_MS: u32 = 1_000;

/// The descriptor of the shared memory in the copy.
const MEMORY: i32 = 100;

/// The end of the descriptors to close one by one. The limit of a process can be a billion.
const INHERITED_END: i32 = 1 << 16;

/// The engine's side of a nursery. The nursery ends with the engine's process.
pub struct Nursery {
    memory: Memory,
    orders: Mutex<UnixStream>,
    copy: Mutex<Child>,
    inspector: &'static dyn Inspector,
}

/// A request to the nursery.
#[derive(Clone, Copy)]
enum Order {
    Boot {
        place: u16,
        cpu: u16,
    },
    /// A node has forked, and the copy is a child of the nursery.
    Adopt {
        place: u16,
    },
    End {
        place: u16,
    },
}

impl Order {
    fn bytes(self) -> [u8; 5] {
        let (kind, place, cpu) = match self {
            Order::Boot { place, cpu } => (0, place, cpu),
            Order::Adopt { place } => (1, place, 0),
            Order::End { place } => (2, place, 0),
        };
        let ([a, b], [c, d]) = (place.to_le_bytes(), cpu.to_le_bytes());
        [kind, a, b, c, d]
    }

    fn read([kind, a, b, c, d]: [u8; 5]) -> Order {
        let (place, cpu) = (u16::from_le_bytes([a, b]), u16::from_le_bytes([c, d]));
        match kind {
            0 => Order::Boot { place, cpu },
            1 => Order::Adopt { place },
            _ => Order::End { place },
        }
    }
}

/// All nurseries of this process.
static NURSERIES: Mutex<Vec<&'static Nursery>> = Mutex::new(Vec::new());

impl Nursery {
    /// Starts a [copy of this program](crate::copy_of_program), which must call [`serve`].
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
    /// Returns the error of the connection to the nursery, which must have ended.
    pub fn boot(&'static self) -> io::Result<Process> {
        let (tenant, pinned) = (Tenant::new(self), Pinned::this_thread());
        self.order(Order::Boot { place: tenant.number, cpu: pinned.cpu() as u16 })?;
        Ok(Process { tenant, pinned, memory_limit: None })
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
    fn new(nursery: &'static Nursery) -> Tenant {
        let number = nursery.memory.take_place();
        Tenant { nursery, number: number as u16, place: nursery.memory.place(number) }
    }

    /// Returns a function that tells why the process will not answer.
    fn patience(&self) -> impl FnMut() -> Option<Ended> {
        let mut patience = Patience::default();
        move || self.lose(&mut patience)
    }

    fn lose(&self, patience: &mut Patience) -> Option<Ended> {
        match self.place.pid() {
            _ if self.nursery.has_ended() => Some(Ended::Lost),
            // The copy may wait for a lock of this test.
            0 => patience.lose(self.nursery.copy().id()).and(Some(Ended::Lost)),
            pid => patience.lose(pid),
        }
    }

    /// Replaces a question of the node by its answer.
    fn answer(&self, message: &mut Vec<u8>, watchdog: &mut Watchdog) -> Result<(), Ended> {
        let question = postcard::from_bytes(message).expect("the node has marked it as a question");
        message.clear();
        match question {
            Question::Sites(path, descriptor, wanted) => {
                let file = File::open(format!("/proc/{}/fd/{descriptor}", self.place.pid()))
                    .map_err(|error| Ended::Unreadable(format!("{path}: {error}")))?;
                encode(&self.nursery.inspector.sites(&path, file, &wanted), message);
            }
            Question::Entered(blocks) => self.nursery.inspector.entered(blocks),
            Question::Suspect(suspect) => watchdog.judge(suspect)?,
        }
        Ok(())
    }

    fn fork(&mut self, cpu: usize) -> Option<Tenant> {
        let fork = Tenant::new(self.nursery);
        let asked = self.place.ask_for_fork(fork.place, cpu, self.patience());
        let exists = fork.place.pid() != 0 && self.nursery.order(Order::Adopt { place: fork.number }).is_ok();
        (exists && asked.is_ok()).then_some(fork)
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
}

impl Process {
    /// Limits the resident memory of the process and its children together. An [exchange](Self::exchange) fails soon after they exceed it.
    pub fn with_memory_limit(self, bytes: Option<u64>) -> Process {
        Process { memory_limit: bytes.map(MemoryLimit::new), ..self }
    }

    /// Lets the process run with this input until it waits, and receives its output.
    ///
    /// # Errors
    /// Returns [`Ended`] if the process ends first.
    pub fn exchange(&mut self, input: &[u8], output: &mut Vec<u8>) -> Result<(), Ended> {
        let (place, mut patience) = (self.tenant.place, Patience::default());
        let mut excess = || self.memory_limit.as_mut()?.check(place);
        tuning::apply();
        place.announce();
        place.send(Turn::Engine, input, self.tenant.patience())?;
        let mut watchdog = Watchdog::default();
        loop {
            let received = place.receive(Turn::Engine, output, || {
                let ended = excess().or_else(|| self.tenant.lose(&mut patience));
                if ended.is_none() && place.is_watched() {
                    watchdog.poll(place.pid(), patience.used());
                    self.tenant.nursery.inspector.show_progress();
                }
                ended
            });
            received.map_err(|ended| watchdog.explain(ended))?;
            if !place.is_question() {
                break;
            }
            self.tenant.answer(output, &mut watchdog)?;
            place.send(Turn::Engine, output, self.tenant.patience())?;
        }
        // A leak over many short steps never lets the engine wait for long.
        excess().map_or(Ok(()), Err)
    }

    /// Copies the process after an [exchange](Self::exchange). Returns none if it has memory that a fork would share or lose.
    pub fn snapshot(&mut self) -> Option<Snapshot> {
        let bytes = forks::size(self.tenant.place.pid())?;
        Some(Snapshot { tenant: Mutex::new(self.tenant.fork(self.pinned.cpu())?), bytes })
    }
}

/// A copy of a process that never runs. It ends when this value is dropped.
pub struct Snapshot {
    tenant: Mutex<Tenant>,
    bytes: u64,
}

impl Snapshot {
    /// The most memory that it keeps.
    pub fn bytes(&self) -> u64 {
        self.bytes
    }

    /// Returns a process that goes on from here, unless the machine refuses one.
    pub fn resume(&self) -> Option<Process> {
        let pinned = Pinned::this_thread();
        let tenant = self.tenant.lock().unwrap_or_else(PoisonError::into_inner).fork(pinned.cpu())?;
        Some(Process { tenant, pinned, memory_limit: None })
    }
}

/// Turns this process, a copy, into a nursery, and ends it with the engine. In each process that it forks, `main` runs with the
/// argument of the boot. The program ends with the text that `main` returns, as part of a sentence.
// As a generic function it would be compiled with the probes of its caller, and run them outside of any turn.
pub fn serve(main: Box<dyn FnOnce(Vec<u8>) -> String + Send + '_>) {
    // SAFETY: the calls have valid arguments. `Nursery::start` has passed the descriptor.
    let memory = unsafe {
        let nursery = libc::fork();
        if nursery != 0 {
            // The test runner's threads stay behind in this process.
            libc::waitpid(nursery, std::ptr::null_mut(), 0);
            libc::_exit(0);
        }
        File::from_raw_fd(MEMORY)
    };
    let memory = Memory::map(memory).expect("the engine has passed the memory");
    real_files::note_heritage(MEMORY);
    let actions = traps::prepare();
    if let Some(place) = raise(&memory) {
        node::run(place, &actions, traps::install, |argument| {
            calls::check();
            main(argument)
        });
    }
    // SAFETY: nothing in this process waits for its end.
    unsafe { libc::_exit(0) }
}

/// Forks a process for each boot, until the engine ends. Returns in the forked processes, with their place.
fn raise(memory: &Memory) -> Option<&'static Place> {
    // SAFETY: the descriptor is open, and only used here.
    let mut orders = unsafe { UnixStream::from_raw_fd(0) };
    let (own, mut pids) = (std::process::id(), vec![0; PLACES]);
    let signals = Signals::hold_back();
    heap::prepare();
    tuning::shorten_slice();
    // The stubs of a node die after it, and the first process of a container may reap nobody.
    // SAFETY: the arguments are numbers.
    unsafe { libc::prctl(libc::PR_SET_CHILD_SUBREAPER, 1) };
    loop {
        reap(memory, &mut pids);
        if !signals.wait_for(&orders) {
            continue;
        }
        let mut order = [0; 5];
        if orders.read_exact(&mut order).is_err() {
            return None;
        }
        match Order::read(order) {
            Order::Boot { place, cpu } => {
                // SAFETY: this process has one thread.
                let pid = unsafe { libc::fork() };
                if pid == 0 {
                    signals.let_through();
                    // SAFETY: the arguments are numbers, and a path that ends with a zero.
                    unsafe {
                        libc::prctl(libc::PR_SET_PDEATHSIG, libc::SIGKILL);
                        // If the nursery has ended since the fork, that signal never comes.
                        if std::os::unix::process::parent_id() != own {
                            libc::_exit(0);
                        }
                        // The program must not read the orders.
                        let nothing = libc::open(c"/dev/null".as_ptr(), libc::O_RDONLY);
                        libc::dup2(nothing, 0);
                        libc::close(nothing);
                    }
                    stay_on(cpu.into());
                    // On a busy machine this process can ask its first question before the nursery has noted its id.
                    memory.place(place.into()).occupy(std::process::id());
                    return Some(memory.place(place.into()));
                }
                match u32::try_from(pid) {
                    Ok(pid) => memory.place(place.into()).occupy(pid),
                    Err(_) => memory.place(place.into()).end(0),
                }
                pids[usize::from(place)] = pid;
            }
            Order::Adopt { place } => {
                let (pid, mut status) = (memory.place(place.into()).pid() as i32, libc::SIGKILL);
                // SAFETY: the status lives during the call. It fails if `reap` has already met the process.
                match unsafe { libc::waitpid(pid, &mut status, libc::WNOHANG) } {
                    0 if pid > 0 => pids[usize::from(place)] = pid,
                    _ => memory.place(place.into()).end(status),
                }
            }
            Order::End { place } => {
                let pid = std::mem::take(&mut pids[usize::from(place)]);
                if pid > 0 {
                    // SAFETY: the process is this one's child, and was not reaped yet.
                    unsafe {
                        libc::kill(pid, libc::SIGKILL);
                        libc::waitpid(pid, std::ptr::null_mut(), 0);
                    }
                }
                memory.place(place.into()).free();
            }
        }
    }
}

/// Reports the ended processes to the engine.
fn reap(memory: &Memory, pids: &mut [i32]) {
    loop {
        let mut status = 0;
        // SAFETY: the status lives during the call.
        let pid = unsafe { libc::waitpid(-1, &mut status, libc::WNOHANG) };
        if pid <= 0 {
            return;
        }
        if let Some(place) = pids.iter().position(|known| *known == pid) {
            pids[place] = 0;
            memory.place(place).end(status);
        }
    }
}

/// The signal about ended children. It arrives only during [`wait_for`](Self::wait_for), so that none is missed.
struct Signals {
    before: libc::sigset_t,
}

impl Signals {
    fn hold_back() -> Signals {
        extern "C" fn wake_up(_: i32) {}
        // SAFETY: all arguments live during the calls, and the handler does nothing.
        unsafe {
            let (mut held, mut before) = (std::mem::zeroed(), std::mem::zeroed());
            libc::sigemptyset(&mut held);
            libc::sigaddset(&mut held, libc::SIGCHLD);
            libc::signal(libc::SIGCHLD, wake_up as extern "C" fn(i32) as libc::sighandler_t);
            // Slurm and systemd send it to each process of a job. The engine still needs its nodes then, and they end with it.
            libc::signal(libc::SIGTERM, libc::SIG_IGN);
            libc::sigprocmask(libc::SIG_BLOCK, &held, &mut before);
            Signals { before }
        }
    }

    /// Waits for an order. Returns false if a child has ended instead.
    fn wait_for(&self, orders: &UnixStream) -> bool {
        let mut descriptor = libc::pollfd { fd: orders.as_raw_fd(), events: libc::POLLIN, revents: 0 };
        // SAFETY: all arguments live during the call.
        unsafe { libc::ppoll(&mut descriptor, 1, std::ptr::null(), &self.before) > 0 }
    }

    fn let_through(&self) {
        // SAFETY: all arguments live during the calls.
        unsafe {
            libc::signal(libc::SIGCHLD, libc::SIG_DFL);
            libc::sigprocmask(libc::SIG_SETMASK, &self.before, std::ptr::null_mut());
        }
    }
}
