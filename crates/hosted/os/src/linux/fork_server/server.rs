//! The nursery itself: it forks, kills and reaps the processes of nodes, by order of the engine.

use std::fs::File;
use std::io::Read;
use std::os::fd::{AsRawFd, FromRawFd};
use std::os::unix::net::UnixStream;
use std::sync::atomic::Ordering;

use super::groups;
use crate::linux::calls;
use crate::linux::entry::traps;
use crate::linux::host::memory::{Memory, PLACES, Place};
use crate::linux::host::pinning::stay_on;
use crate::linux::host::{heap, limits, real, real_files, tuning};
use crate::linux::node;

/// The descriptor of the shared memory in the copy.
pub const MEMORY: i32 = 100;

/// A request to the nursery.
#[derive(Clone, Copy)]
pub enum Order {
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
    pub fn bytes(self) -> [u8; 5] {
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

/// The process of a place.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Child {
    None,
    Alive(i32),
    /// Its place is free once it has died. A wait for that would hold up the boots of other jobs.
    Killed(i32),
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
    let (own, mut children) = (std::process::id(), vec![Child::None; PLACES]);
    let signals = Signals::hold_back();
    heap::prepare();
    tuning::shorten_slice();

    loop {
        reap(memory, &mut children);
        if !signals.wait_for(&orders) {
            continue;
        }
        let mut order = [0; 5];
        if orders.read_exact(&mut order).is_err() {
            groups::end_all();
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
                    real::join_group(real::own_id());
                    stay_on(cpu.into());
                    // On a busy machine this process can ask its first question before the nursery has noted its id.
                    memory.place(place.into()).occupy(std::process::id());
                    return Some(memory.place(place.into()));
                }
                match u32::try_from(pid) {
                    Ok(pid) => memory.place(place.into()).occupy(pid),
                    Err(_) => memory.place(place.into()).end(libc::W_EXITCODE(limits::REFUSED.into(), 0)),
                }
                children[usize::from(place)] = if pid > 0 { Child::Alive(pid) } else { Child::None };
            }
            // The order can come late, when a stub already runs for the node.
            Order::Adopt { place } => match memory.place(place.into()).own_pid().load(Ordering::Acquire) as i32 {
                pid if groups::is_child(pid) => children[usize::from(place)] = Child::Alive(pid),
                // `reap` has already met it.
                _ => memory.place(place.into()).end(libc::SIGKILL),
            },
            Order::End { place } => match children[usize::from(place)] {
                Child::Alive(pid) => {
                    groups::kill(pid);
                    children[usize::from(place)] = Child::Killed(pid);
                }
                _ => memory.place(place.into()).free(),
            },
        }
    }
}

/// Reports the ended processes to the engine.
fn reap(memory: &Memory, children: &mut [Child]) {
    while let Some((pid, status)) = groups::reap() {
        let Some(place) = children.iter().position(|child| [Child::Alive(pid), Child::Killed(pid)].contains(child))
        else {
            continue;
        };
        match std::mem::replace(&mut children[place], Child::None) {
            Child::Killed(_) => memory.place(place).free(),
            _ => memory.place(place).end(status),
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
