//! The real processes that hold the memory of a guest's further processes.
//!
//! A *stub* is a real fork, so the real kernel copies pages on demand, and keeps shared maps shared. It has no model of its own. It runs
//! its guest until a trap, and copies and maps memory on request. All stubs share the real descriptors of the node's process.

use std::cell::UnsafeCell;
use std::ffi::{c_int, c_long};
use std::mem::MaybeUninit;
use std::ptr;
use std::sync::OnceLock;
use std::sync::atomic::{AtomicPtr, AtomicU32, Ordering};

use super::coroutines::{self, Guest};
use super::patches::{self, Patch};
use crate::linux::host::real::{self, Scope};
use crate::linux::kernel::error::Error;
use crate::linux::kernel::family::PROCESSES_MAX;

const BUFFER_LEN: usize = 64 << 10;
const PATCHES_MAX: usize = 2_048;

/// A stub ends only after its successor has begun.
const MAILBOXES: usize = PROCESSES_MAX + 2;

/// The values of [`Mailbox::turn`].
const KERNEL: u32 = 0;
const STUB: u32 = 1;

/// The memory that a stub shares with the kernel. All zeros is a free one.
struct Mailbox {
    turn: AtomicU32,
    /// The real id of the stub.
    pid: AtomicU32,
    letter: UnsafeCell<Letter>,
}

// SAFETY: the letter belongs to the side whose turn it is.
unsafe impl Sync for Mailbox {}

struct Letter {
    order: MaybeUninit<Order>,
    result: isize,
    /// It has no due handlers, and so no memory on the heap.
    guest: MaybeUninit<Guest>,
    /// The `siginfo_t` of its trap.
    info: [u64; 16],
    bytes: [u8; BUFFER_LEN],
    patches: [Patch; PATCHES_MAX],
}

#[derive(Clone, Copy)]
enum Order {
    Call(c_long, [usize; 6]),
    /// A mailbox has the same address on both sides.
    Copy {
        to: usize,
        from: usize,
        len: usize,
    },
    Fork(&'static Mailbox),
    /// The number of patches, and the protection of their memory.
    Patch(usize, c_int),
    Run,
}

/// The stub with the memory of the running process; null if that memory is here.
static SELECTED: AtomicPtr<Mailbox> = AtomicPtr::new(ptr::null_mut());

/// In a stub, its mailbox.
static OWN: AtomicPtr<Mailbox> = AtomicPtr::new(ptr::null_mut());

/// The real process ends when this value is dropped.
pub struct Stub(&'static Mailbox);

fn load(mailbox: &AtomicPtr<Mailbox>) -> Option<&'static Mailbox> {
    // SAFETY: mailboxes are never unmapped.
    unsafe { mailbox.load(Ordering::Relaxed).as_ref() }
}

/// All exist before the first stub, because a stub that another one forks must share its mailbox with the kernel.
fn mailboxes() -> &'static [Mailbox; MAILBOXES] {
    static ALL: OnceLock<&[Mailbox; MAILBOXES]> = OnceLock::new();
    ALL.get_or_init(|| {
        let (access, flags) = (libc::PROT_READ | libc::PROT_WRITE, libc::MAP_SHARED | libc::MAP_ANONYMOUS);
        let arguments = [0, size_of::<[Mailbox; MAILBOXES]>(), access as usize, flags as usize, usize::MAX, 0];
        // SAFETY: the kernel chooses a free range of addresses, and zeros are valid there.
        unsafe { &*(real::result(real::call(libc::SYS_mmap, arguments)).expect("the host has memory") as *const _) }
    })
}

impl Stub {
    /// Returns a copy of the selected memory.
    pub fn fork() -> Result<Stub, Error> {
        let free = mailboxes().iter().find(|mailbox| mailbox.pid.load(Ordering::Relaxed) == 0);
        let free = free.expect("the model limits the processes");
        free.turn.store(KERNEL, Ordering::Relaxed);
        let pid = load(&SELECTED).map_or_else(|| fork(free, 0), |parent| parent.ask(Order::Fork(free)));
        real::result(pid).map(|_| Stub(free))
    }
}

impl Drop for Stub {
    fn drop(&mut self) {
        let pid = self.0.pid.swap(0, Ordering::Relaxed) as usize;
        // SAFETY: the process is this one's child, and was not reaped yet.
        unsafe {
            real::call(libc::SYS_kill, [pid, libc::SIGKILL as usize, 0, 0, 0, 0]);
            real::call(libc::SYS_wait4, [pid, 0, 0, 0, 0, 0]);
        }
    }
}

/// Directs all following copies and calls to a stub, or to this process.
pub fn select(stub: Option<&Stub>) {
    SELECTED.store(stub.map_or(ptr::null_mut(), |stub| ptr::from_ref(stub.0).cast_mut()), Ordering::Relaxed);
}

/// The real id of the selected stub.
pub fn selected() -> Option<u32> {
    load(&SELECTED).map(|mailbox| mailbox.pid.load(Ordering::Relaxed))
}

/// Makes a real call for the selected memory.
///
/// # Safety
/// The arguments must be valid for this call.
pub unsafe fn call(number: c_long, arguments: [usize; 6]) -> Result<usize, Error> {
    real::result(match load(&SELECTED) {
        Some(mailbox) => mailbox.ask(Order::Call(number, arguments)),
        // SAFETY: the caller vouches for the arguments.
        None => unsafe { real::call(number, arguments) },
    })
}

/// Copies from the selected memory to this process, as [`real::copy`] does.
///
/// # Safety
/// The destination must be writable.
pub unsafe fn read(to: usize, from: usize, len: usize) -> bool {
    // SAFETY: the caller vouches for the destination, and each piece fits into the buffer.
    unsafe {
        let Some(mailbox) = load(&SELECTED) else { return real::copy(to, from, len) };
        mailbox.copy_directly(libc::SYS_process_vm_readv, to, from, len)
            || pieces(len).all(|(at, len)| {
                mailbox.ask(Order::Copy { to: mailbox.buffer(), from: from + at, len }) != 0
                    && real::copy(to + at, mailbox.buffer(), len)
            })
    }
}

/// The same in the other direction.
///
/// # Safety
/// If the destination is writable, the write must be allowed.
pub unsafe fn write(to: usize, from: usize, len: usize) -> bool {
    // SAFETY: the caller vouches for the destination, and each piece fits into the buffer.
    unsafe {
        let Some(mailbox) = load(&SELECTED) else { return real::copy(to, from, len) };
        mailbox.copy_directly(libc::SYS_process_vm_writev, from, to, len)
            || pieces(len).all(|(at, len)| {
                real::copy(mailbox.buffer(), from + at, len)
                    && mailbox.ask(Order::Copy { to: to + at, from: mailbox.buffer(), len }) != 0
            })
    }
}

/// Changes code in the selected memory, as [`patches::apply`] does.
///
/// # Safety
/// The memory must belong to the guest.
pub unsafe fn patch(all: &[Patch], access: c_int) -> Result<(), Error> {
    // SAFETY: the caller vouches for the memory, and it is the kernel's turn.
    unsafe {
        let Some(mailbox) = load(&SELECTED) else { return real::result(patches::apply(all, access)).map(drop) };
        all.chunks(PATCHES_MAX).try_for_each(|some| {
            (&mut (*mailbox.letter.get()).patches)[..some.len()].copy_from_slice(some);
            real::result(mailbox.ask(Order::Patch(some.len(), access))).map(drop)
        })
    }
}

fn pieces(len: usize) -> impl Iterator<Item = (usize, usize)> {
    (0..len).step_by(BUFFER_LEN).map(move |at| (at, BUFFER_LEN.min(len - at)))
}

/// Lets a guest run in the selected stub. Returns the `siginfo_t` of its next trap or fault.
pub fn run(guest: &mut Guest) -> [u64; 16] {
    assert!(guest.due.is_empty(), "the frames of handlers are on the stack before a guest goes on");
    let mailbox = load(&SELECTED).expect("the caller has asked");
    // SAFETY: it is the kernel's turn before and after `ask`, and the stub has changed only registers.
    unsafe {
        (*mailbox.letter.get()).guest.write(guest.clone());
        mailbox.ask(Order::Run);
        let letter = &*mailbox.letter.get();
        let Guest { registers, vectors, fs, .. } = letter.guest.assume_init_ref();
        (guest.registers, guest.vectors.0, guest.fs) = (*registers, vectors.0, *fs);
        letter.info
    }
}

/// Whether this real process is a stub.
pub fn is_stub() -> bool {
    load(&OWN).is_some()
}

/// In a stub, tells the kernel of a trap. `save` stores the registers.
pub fn report(info: [u64; 16], save: impl FnOnce(&mut Guest)) -> ! {
    let mailbox = load(&OWN).expect("the caller has asked");
    // SAFETY: it is the stub's turn, and `run` has written the guest.
    unsafe {
        let letter = &mut *mailbox.letter.get();
        save(letter.guest.assume_init_mut());
        letter.info = info;
    }
    mailbox.pass(KERNEL);
    serve(mailbox)
}

/// Starts a stub as a child of the node's process. Returns what the call does.
fn fork(mailbox: &'static Mailbox, flags: c_int) -> isize {
    let pid = real::fork(flags | libc::CLONE_FILES, &mailbox.pid);
    if pid != 0 {
        return pid;
    }
    OWN.store(ptr::from_ref(mailbox).cast_mut(), Ordering::Relaxed);
    serve(mailbox)
}

fn serve(mailbox: &'static Mailbox) -> ! {
    loop {
        while mailbox.turn.load(Ordering::Acquire) != STUB {
            real::wait_on(&mailbox.turn, KERNEL, None, Scope::Machine);
        }
        let letter = mailbox.letter.get();
        // SAFETY: it is the stub's turn, and the kernel has written an order for which it vouches.
        unsafe {
            (*letter).result = match (*letter).order.assume_init() {
                Order::Call(number, arguments) => real::call(number, arguments),
                Order::Copy { to, from, len } => real::copy(to, from, len).into(),
                Order::Patch(count, access) => patches::apply(&(&(*letter).patches)[..count], access),
                Order::Fork(other) => fork(other, libc::CLONE_PARENT),
                Order::Run => coroutines::jump_to((*letter).guest.as_mut_ptr()),
            };
        }
        mailbox.pass(KERNEL);
    }
}

impl Mailbox {
    fn buffer(&self) -> usize {
        self.letter.get() as usize + std::mem::offset_of!(Letter, bytes)
    }

    /// Tries a copy without the two context switches of an order. A container may forbid the call, so a failure decides nothing.
    ///
    /// # Safety
    /// The write must be allowed.
    unsafe fn copy_directly(&self, call: c_long, here: usize, there: usize, len: usize) -> bool {
        let (pid, here, there) = (self.pid.load(Ordering::Relaxed) as usize, [here, len], [there, len]);
        // SAFETY: each array is an `iovec`, and the caller vouches for the write.
        unsafe { real::call(call, [pid, here.as_ptr() as usize, 1, there.as_ptr() as usize, 1, 0]) as usize == len }
    }

    fn pass(&self, turn: u32) {
        self.turn.store(turn, Ordering::Release);
        real::wake(&self.turn, Scope::Machine);
    }

    fn ask(&self, order: Order) -> isize {
        // SAFETY: it is the kernel's turn.
        unsafe { (*self.letter.get()).order.write(order) };
        self.pass(STUB);
        for round in 0.. {
            if self.turn.load(Ordering::Acquire) == KERNEL {
                break;
            }
            if round > 0 {
                self.share_death();
            }
            real::wait_on(&self.turn, STUB, Some(1_000), Scope::Machine);
        }
        // SAFETY: it is the kernel's turn again.
        unsafe { (*self.letter.get()).result }
    }

    /// Ends the node if the real machine has killed the stub, as it does without memory.
    fn share_death(&self) {
        let pid = self.pid.load(Ordering::Relaxed) as usize;
        // SAFETY: the arguments are numbers.
        unsafe {
            if real::call(libc::SYS_wait4, [pid, 0, libc::WNOHANG as usize, 0, 0, 0]) > 0 {
                let own = real::call(libc::SYS_getpid, [0; 6]) as usize;
                real::call(libc::SYS_kill, [own, libc::SIGKILL as usize, 0, 0, 0, 0]);
            }
        }
    }
}
