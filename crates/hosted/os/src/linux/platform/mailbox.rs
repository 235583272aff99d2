//! The memory that a [stub](super::stubs) shares with the kernel, and the stub's side of it. Both sides take turns.
//!
//! A stub is a child of the nursery, and a member of its node's process group. It has none of the node's descriptors, and opens them
//! through `/proc`. As a child of the node, or with its table of descriptors, a fork of the stub could not serve a fork of the node.

use std::cell::UnsafeCell;
use std::ffi::{c_int, c_long};
use std::io::Write;
use std::mem::MaybeUninit;
use std::ops::Range;
use std::ptr;
use std::sync::atomic::{AtomicPtr, AtomicU32, Ordering};

use super::coroutines::{self, Guest};
use super::patches::{self, Patch};
use crate::linux::host::pinning::stay_on;
use crate::linux::host::real::{self, Scope};
use crate::linux::kernel::mm::PAGE_LEN;

pub const BUFFER_LEN: usize = 64 << 10;
pub const PATCHES_MAX: usize = 2_048;
const WINDOW_LEN: usize = 512;
const STORES_MAX: usize = 32;
const STORED_LEN_MAX: usize = 16 << 10;

/// The values of [`Mailbox::turn`].
const KERNEL: u32 = 0;
const STUB: u32 = 1;

/// All zeros is a free one.
#[repr(C)]
pub struct Mailbox {
    turn: AtomicU32,
    /// The sides that sleep. One that the other has preempted needs no wake-up.
    sleepers: AtomicU32,
    /// The real id of the stub.
    pub pid: AtomicU32,
    pub letter: UnsafeCell<Letter>,
}

// SAFETY: the letter belongs to the side whose turn it is.
unsafe impl Sync for Mailbox {}

#[repr(C)]
pub struct Letter {
    order: MaybeUninit<Order>,
    result: isize,
    /// The `siginfo_t` of the last trap.
    pub info: [u64; 16],
    /// It has no due handlers, and so no memory on the heap.
    pub guest: MaybeUninit<Guest>,
    pub window: Window,
    pub stores: Stores,
    pub bytes: [u8; BUFFER_LEN],
    pub patches: [Patch; PATCHES_MAX],
}

#[derive(Clone, Copy)]
pub enum Order {
    Call(c_long, [usize; 6]),
    Map(Mapping),
    /// A mailbox has the same address on both sides.
    Copy {
        to: usize,
        from: usize,
        len: usize,
    },
    Fork(&'static Mailbox),
    /// Forks for a copy of the node, which has mailboxes of its own at the same addresses.
    Follow {
        node: u32,
        cpu: usize,
        mailboxes: Mapping,
    },
    /// The number of patches, and the protection of their memory.
    Patch(usize, c_int),
    Run,
    Exit,
}

/// A call of `mmap` with a descriptor of the node.
#[derive(Clone, Copy)]
pub struct Mapping {
    arguments: [usize; 6],
    /// The flags with which the node has opened it. A real file must stay read-only.
    flags: usize,
}

/// A copy of the memory that the kernel will probably read after a trap: the top of the stack, or the refused instruction.
#[repr(C)]
pub struct Window {
    start: usize,
    len: usize,
    bytes: [u8; WINDOW_LEN],
}

/// The changes of its memory that a stub makes before its next order. Each would otherwise cost a system call or a handover.
#[repr(C)]
pub struct Stores {
    count: usize,
    len: usize,
    all: [MaybeUninit<Store>; STORES_MAX],
    bytes: [u8; STORED_LEN_MAX],
}

#[derive(Clone, Copy)]
enum Store {
    Bytes { to: usize, from: usize, len: usize },
    Code(Patch, c_int),
}

/// In a stub, its mailbox and the id of its node.
static OWN: AtomicPtr<Mailbox> = AtomicPtr::new(ptr::null_mut());
static NODE: AtomicU32 = AtomicU32::new(0);

/// Whether this real process is a stub.
pub fn is_stub() -> bool {
    !OWN.load(Ordering::Relaxed).is_null()
}

/// In a stub, tells the kernel of a trap. `save` stores the registers.
pub fn report(info: [u64; 16], save: impl FnOnce(&mut Guest)) -> ! {
    // SAFETY: mailboxes are never unmapped. It is the stub's turn, and the kernel has written the guest.
    let mailbox = unsafe {
        let mailbox = OWN.load(Ordering::Relaxed).as_ref().expect("the caller has asked");
        let letter = &mut *mailbox.letter.get();
        save(letter.guest.assume_init_mut());
        letter.info = info;
        let registers = &letter.guest.assume_init_ref().registers;
        letter.window.open(registers[if info[0] as c_int == libc::SIGSYS { libc::REG_RSP } else { libc::REG_RIP }]);
        mailbox
    };
    mailbox.pass(KERNEL);
    mailbox.serve()
}

impl Mailbox {
    /// Starts its stub as a fork of this real process. Returns what the call does.
    pub fn start(&'static self) -> isize {
        let node = if is_stub() { NODE.load(Ordering::Relaxed) } else { real::own_id() };
        let pid = real::fork(&self.pid);
        if pid != 0 {
            return pid;
        }
        OWN.store(ptr::from_ref(self).cast_mut(), Ordering::Relaxed);
        belong_to(node);
        self.serve()
    }

    /// Returns the result of an order.
    ///
    /// # Safety
    /// The order must be valid in the stub.
    pub unsafe fn ask(&self, order: Order) -> isize {
        // SAFETY: it is the kernel's turn before and after the wait. If the stub dies, the nursery ends the node.
        unsafe {
            (*self.letter.get()).order.write(order);
            (*self.letter.get()).window.close();
            self.pass(STUB);
            self.wait(KERNEL);
            (*self.letter.get()).result
        }
    }

    pub fn buffer(&self) -> usize {
        self.letter.get() as usize + std::mem::offset_of!(Letter, bytes)
    }

    fn serve(&'static self) -> ! {
        loop {
            self.wait(STUB);
            let letter = self.letter.get();
            // SAFETY: it is the stub's turn, and the kernel has written stores and an order for which it vouches.
            unsafe {
                (*letter).stores.carry_out();
                (*letter).result = match (*letter).order.assume_init() {
                    Order::Call(number, arguments) => real::call(number, arguments),
                    Order::Map(mapping) => mapping.carry_out(),
                    Order::Copy { to, from, len } => real::copy(to, from, len).into(),
                    Order::Patch(count, access) => patches::apply(&(&(*letter).patches)[..count], access),
                    Order::Fork(other) => other.start(),
                    Order::Follow { node, cpu, mailboxes } => match real::fork(&AtomicU32::new(0)) {
                        0 => {
                            follow(node, cpu, mailboxes);
                            continue;
                        }
                        pid => pid,
                    },
                    Order::Run => coroutines::jump_to((*letter).guest.as_mut_ptr()),
                    Order::Exit => {
                        self.pass(KERNEL);
                        real::exit(0)
                    }
                };
            }
            self.pass(KERNEL);
        }
    }

    fn pass(&self, turn: u32) {
        self.turn.store(turn, Ordering::SeqCst);
        if self.sleepers.load(Ordering::SeqCst) > 0 {
            real::wake(&self.turn, Scope::Machine);
        }
    }

    fn wait(&self, own: u32) {
        while self.turn.load(Ordering::Acquire) != own {
            self.sleepers.fetch_add(1, Ordering::SeqCst);
            real::wait_on(&self.turn, own ^ 1, None, Scope::Machine);
            self.sleepers.fetch_sub(1, Ordering::Relaxed);
        }
    }
}

/// Prepares a new stub.
fn belong_to(node: u32) {
    NODE.store(node, Ordering::Relaxed);
    patches::after_fork();
    // SAFETY: the arguments are numbers, and a stub uses no descriptor that it has inherited.
    unsafe {
        real::call(libc::SYS_close_range, [3, u32::MAX as usize, 0, 0, 0, 0]);
        // Yama lets a process read only the memory of its descendants.
        real::call(libc::SYS_prctl, [libc::PR_SET_PTRACER as usize, node as usize, 0, 0, 0, 0]);
    }
}

/// Moves a fork of a stub to the copy of its node.
///
/// # Safety
/// The mapping must be that of the copy's mailboxes.
unsafe fn follow(node: u32, cpu: usize, mailboxes: Mapping) {
    // The copy has ended. Another exit code would end the group of the original too.
    if !real::join_group(node) {
        real::exit(0);
    }
    stay_on(cpu);
    belong_to(node);
    // SAFETY: the caller vouches for the mapping.
    if real::result(unsafe { mailboxes.carry_out() }).is_err() {
        real::exit(1);
    }
}

impl Mapping {
    /// The answer if the stub cannot open the file.
    pub const UNREACHABLE: isize = -(libc::EMFILE as isize);

    pub fn new(arguments @ [.., descriptor, _]: [usize; 6]) -> Mapping {
        // SAFETY: the arguments are numbers.
        let flags = unsafe { real::call(libc::SYS_fcntl, [descriptor, libc::F_GETFL as usize, 0, 0, 0, 0]) };
        Mapping { arguments, flags: real::result(flags).expect("the node holds the file") }
    }

    /// # Safety
    /// The arguments must be valid for `mmap`.
    unsafe fn carry_out(self) -> isize {
        let (mut path, [start, len, access, flags, descriptor, at]) = ([0; 32], self.arguments);
        write!(&mut path[..], "/proc/{}/fd/{descriptor}", NODE.load(Ordering::Relaxed))
            .expect("both numbers are short");
        // SAFETY: the path ends with a zero, and the caller vouches for the map.
        unsafe {
            let Ok(own) = real::result(real::call(libc::SYS_open, [path.as_ptr() as usize, self.flags, 0, 0, 0, 0]))
            else {
                return Mapping::UNREACHABLE;
            };
            let result = real::call(libc::SYS_mmap, [start, len, access, flags, own, at]);
            real::call(libc::SYS_close, [own, 0, 0, 0, 0, 0]);
            result
        }
    }
}

impl Window {
    /// The next page may not exist, and a fault costs more than the window saves.
    fn open(&mut self, start: usize) {
        let len = WINDOW_LEN.min(PAGE_LEN - start % PAGE_LEN);
        // SAFETY: the buffer has this length.
        let is_copied = unsafe { real::copy(self.bytes.as_mut_ptr() as usize, start, len) };
        (self.start, self.len) = (start, if is_copied { len } else { 0 });
    }

    /// Forgets the copy, because the memory can change.
    pub fn close(&mut self) {
        self.len = 0;
    }

    pub fn get(&self, start: usize, len: usize) -> Option<&[u8]> {
        self.bytes[..self.len].get(start.checked_sub(self.start)?..)?.get(..len)
    }
}

impl Stores {
    /// Returns false if there is no room.
    pub fn add_bytes(&mut self, to: usize, from: usize, len: usize) -> bool {
        let Some(room) = self.bytes[self.len..].get_mut(..len).map(|room| room.as_mut_ptr() as usize) else {
            return false;
        };
        self.len += len;
        // SAFETY: the room has this length.
        let is_copied = unsafe { real::copy(room, from, len) };
        is_copied && self.add(Store::Bytes { to, from: room, len })
    }

    /// Returns false if there is no room.
    pub fn add_patch(&mut self, patch: Patch, access: c_int) -> bool {
        self.add(Store::Code(patch, access))
    }

    /// Whether one of them changes a byte at these addresses.
    pub fn touch(&self, addresses: Range<usize>) -> bool {
        self.iter().any(|store| match store {
            Store::Bytes { to, len, .. } => to < addresses.end && addresses.start < to + len,
            Store::Code(patch, _) => addresses.contains(&patch.address),
        })
    }

    fn add(&mut self, store: Store) -> bool {
        let has_room = self.all.get_mut(self.count).map(|next| next.write(store)).is_some();
        self.count += usize::from(has_room);
        has_room
    }

    fn iter(&self) -> impl Iterator<Item = Store> {
        // SAFETY: `add` has written so many.
        self.all[..self.count].iter().map(|store| unsafe { store.assume_init() })
    }

    /// # Safety
    /// All addresses must belong to the guest.
    unsafe fn carry_out(&mut self) {
        for store in self.iter() {
            // SAFETY: the caller vouches for the addresses.
            unsafe {
                match store {
                    Store::Bytes { to, from, len } => _ = real::copy(to, from, len),
                    Store::Code(patch, access) => _ = patches::apply(&[patch], access),
                }
            }
        }
        (self.count, self.len) = (0, 0);
    }
}
