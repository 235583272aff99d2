//! The real processes that hold the memory of a guest's processes, apart from the one in the node's own.
//!
//! A *stub* is a real fork, so the real kernel copies pages on demand, and keeps shared maps shared. It has no model of its own. It runs
//! its guest until a trap, and copies and maps memory on request.

use std::ffi::{c_int, c_long};
use std::ptr;
use std::sync::OnceLock;
use std::sync::atomic::{AtomicPtr, AtomicUsize, Ordering};

use super::coroutines::Guest;
use super::mailbox::{BUFFER_LEN, Letter, Mailbox, Mapping, Order, PATCHES_MAX};
use super::mirrors::mirror;
use super::patches::{self, Patch};
use crate::linux::host::{limits, real};
use crate::linux::kernel::error::{ENOMEM, Error};
use crate::linux::kernel::family::PROCESSES_MAX;
use crate::linux::kernel::unsupported::Limit;

/// A stub ends only after its successor has begun.
type Mailboxes = [Mailbox; PROCESSES_MAX + 2];

const WRITABLE: usize = (libc::PROT_READ | libc::PROT_WRITE) as usize;

/// All exist before the first stub, because a stub that another one forks must share its mailbox with the kernel.
static MAILBOXES: OnceLock<&Mailboxes> = OnceLock::new();
/// The number of those that have had a stub. A look at any other one would cost a page.
static USED: AtomicUsize = AtomicUsize::new(0);
/// The stub with the memory of the running process; null if that memory is here.
static SELECTED: AtomicPtr<Mailbox> = AtomicPtr::new(ptr::null_mut());

/// The real process ends when this value is dropped.
pub struct Stub(&'static Mailbox);

fn mailbox() -> Option<&'static Mailbox> {
    // SAFETY: mailboxes are never unmapped.
    unsafe { SELECTED.load(Ordering::Relaxed).as_ref() }
}

fn map_mailboxes() -> &'static Mailboxes {
    let arguments =
        [0, size_of::<Mailboxes>(), WRITABLE, (libc::MAP_SHARED | libc::MAP_ANONYMOUS) as usize, usize::MAX, 0];
    // SAFETY: the kernel chooses a free range of addresses, and zeros are valid there.
    unsafe { &*(real::result(real::call(libc::SYS_mmap, arguments)).expect("the host has memory") as *const _) }
}

fn is_free(mailbox: &Mailbox) -> bool {
    mailbox.pid.load(Ordering::Relaxed) == 0
}

impl Stub {
    /// Returns a copy of the selected memory.
    pub fn fork() -> Result<Stub, Error> {
        let all = MAILBOXES.get_or_init(map_mailboxes);
        let index = all.iter().position(is_free).expect("the model limits the processes");
        USED.fetch_max(index + 1, Ordering::Relaxed);
        let free = &all[index];
        // SAFETY: the mailbox is free.
        let pid = mailbox().map_or_else(|| free.start(), |parent| unsafe { parent.ask(Order::Fork(free)) });
        real::result(pid).map(|_| Stub(free))
    }
}

impl Drop for Stub {
    fn drop(&mut self) {
        // SAFETY: nobody uses its memory any more.
        unsafe { self.0.ask(Order::Exit) };
        self.0.pid.store(0, Ordering::Relaxed);
    }
}

/// Gives a fork of the node's process a fork of each stub, on this processor. The original must wait meanwhile.
pub fn unshare(cpu: usize) -> Result<(), Error> {
    let Some(all) = MAILBOXES.get() else { return Ok(()) };
    let (memory, flags) = (mirror()?, (libc::MAP_SHARED | libc::MAP_FIXED) as usize);
    memory.resize(size_of::<Mailboxes>() as u64);
    let arguments = [all.as_ptr() as usize, size_of::<Mailboxes>(), WRITABLE, flags, memory.descriptor() as usize, 0];
    let order = Order::Follow { node: real::own_id(), cpu, mailboxes: Mapping::new(arguments) };
    let taken = all[..USED.load(Ordering::Relaxed)].iter().filter(|mailbox| !is_free(mailbox));
    // SAFETY: each stub waits for an order, so new mailboxes need nothing but its id.
    unsafe {
        let forks =
            taken.map(|mailbox| Ok((mailbox, real::result(mailbox.ask(order))?))).collect::<Result<Vec<_>, Error>>()?;
        real::result(real::call(libc::SYS_mmap, arguments))?;
        for (mailbox, pid) in forks {
            mailbox.pid.store(pid as u32, Ordering::Relaxed);
            // It must have mapped the memory before the descriptor closes.
            mailbox.ask(Order::Call(libc::SYS_getpid, [0; 6]));
        }
    }
    Ok(())
}

/// Directs all following copies and calls to a stub, or to this process.
pub fn select(stub: Option<&Stub>) {
    // Another process may share the stack.
    if let Some(left) = mailbox().filter(|old| stub.is_none_or(|new| !ptr::eq(*old, new.0))) {
        // SAFETY: it is the kernel's turn.
        unsafe { (*left.letter.get()).window.close() };
    }
    SELECTED.store(stub.map_or(ptr::null_mut(), |stub| ptr::from_ref(stub.0).cast_mut()), Ordering::Relaxed);
}

/// The real id of the selected stub.
pub fn selected() -> Option<u32> {
    mailbox().map(|mailbox| mailbox.pid.load(Ordering::Relaxed))
}

/// Makes a real call for the selected memory.
///
/// # Safety
/// The arguments must be valid for this call.
pub unsafe fn call(number: c_long, arguments: [usize; 6]) -> Result<usize, Error> {
    let maps_file = number == libc::SYS_mmap && arguments[3] as c_int & libc::MAP_ANONYMOUS == 0;
    // SAFETY: the caller vouches for the arguments.
    let result = real::result(unsafe {
        match mailbox() {
            Some(mailbox) if maps_file => match mailbox.ask(Order::Map(Mapping::new(arguments))) {
                Mapping::UNREACHABLE => return Err(Limit::HostDescriptors.into()),
                answer => answer,
            },
            Some(mailbox) => mailbox.ask(Order::Call(number, arguments)),
            None => real::call(number, arguments),
        }
    });
    let needs_memory = matches!(number, libc::SYS_mmap | libc::SYS_mremap | libc::SYS_mprotect);
    if result == Err(ENOMEM) && needs_memory && limits::limits_memory() {
        Err(Limit::HostMemory.into())
    } else {
        result
    }
}

/// Copies from the selected memory to this process, as [`real::copy`] does.
///
/// # Safety
/// The destination must be writable.
pub unsafe fn read(to: usize, from: usize, len: usize) -> bool {
    // SAFETY: the caller vouches for the destination, and each piece fits into the buffer.
    unsafe {
        let Some(mailbox) = mailbox() else { return real::copy(to, from, len) };
        let Letter { window, stores, .. } = &*mailbox.letter.get();
        if let Some(bytes) = window.get(from, len).filter(|_| !stores.touch(from..from + len)) {
            return real::copy(to, bytes.as_ptr() as usize, len);
        }
        copy_directly(mailbox, libc::SYS_process_vm_readv, to, from, len)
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
        let Some(mailbox) = mailbox() else { return real::copy(to, from, len) };
        (*mailbox.letter.get()).window.close();
        copy_directly(mailbox, libc::SYS_process_vm_writev, from, to, len)
            || pieces(len).all(|(at, len)| {
                real::copy(mailbox.buffer(), from + at, len)
                    && mailbox.ask(Order::Copy { to: to + at, from: mailbox.buffer(), len }) != 0
            })
    }
}

/// Lets the selected stub make a write before it does anything else. Returns false if it cannot.
///
/// # Safety
/// The destination must be writable and private, and the write must be allowed.
pub unsafe fn write_later(to: usize, from: usize, len: usize) -> bool {
    // SAFETY: it is the kernel's turn.
    mailbox().is_some_and(|mailbox| unsafe { (*mailbox.letter.get()).stores.add_bytes(to, from, len) })
}

/// Changes code in the selected memory, as [`patches::apply`] does.
///
/// # Safety
/// The memory must belong to the guest.
pub unsafe fn patch(all: &[Patch], access: c_int) -> Result<(), Error> {
    // SAFETY: the caller vouches for the memory, and it is the kernel's turn.
    unsafe {
        let Some(mailbox) = mailbox() else { return real::result(patches::apply(all, access)).map(drop) };
        if let [patch] = all
            && (*mailbox.letter.get()).stores.add_patch(*patch, access)
        {
            return Ok(());
        }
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
    let mailbox = mailbox().expect("the caller has asked");
    // SAFETY: it is the kernel's turn before and after `ask`, and the stub has changed only registers.
    unsafe {
        (*mailbox.letter.get()).guest.write(guest.clone());
        mailbox.ask(Order::Run);
        let letter = &*mailbox.letter.get();
        let Guest { registers, vectors, fs, gs, .. } = letter.guest.assume_init_ref();
        (guest.registers, guest.vectors.0, guest.fs, guest.gs) = (*registers, vectors.0, *fs, *gs);
        letter.info
    }
}

/// Tries a copy without the two context switches of an order. A container may forbid the call, so a failure decides nothing.
///
/// # Safety
/// The write must be allowed.
unsafe fn copy_directly(mailbox: &Mailbox, call: c_long, here: usize, there: usize, len: usize) -> bool {
    let (pid, local, remote) = (mailbox.pid.load(Ordering::Relaxed) as usize, [here, len], [there, len]);
    // SAFETY: it is the kernel's turn, each array is an `iovec`, and the caller vouches for the write.
    unsafe {
        !(*mailbox.letter.get()).stores.touch(there..there.saturating_add(len))
            && real::call(call, [pid, local.as_ptr() as usize, 1, remote.as_ptr() as usize, 1, 0]) as usize == len
    }
}
