//! The memory that shows files of the node.
//!
//! A mapped file has a mirror in real memory, and each map is a real map of that. So the real kernel keeps all maps of a file coherent,
//! copies private pages, and raises `SIGBUS` beyond the end. Shared pages are write-protected. The first store to one notes it as dirty,
//! and the next call of the program turns its changes into a write.

use std::cell::RefCell;
use std::ffi::{c_int, c_long};
use std::ops::Range;
use std::rc::Rc;
use std::sync::atomic::{AtomicBool, Ordering};

use libc::PROT_WRITE;

use super::stubs;
use crate::linux::host::real;
use crate::linux::kernel::Kernel;
use crate::linux::kernel::error::Error;
use crate::linux::kernel::files::host::{Mirror, RealFile};
use crate::linux::kernel::mm::{Map, PAGE_LEN, Space};

/// An executable has the addresses below this one, and this program most others.
pub const GUEST_END: usize = 0x5480_0000_0000;
/// An executable may place data here too. Older versions of AddressSanitizer and of Go's race detector insist on it.
pub const GUEST_ANNEX: Range<usize> = 0x6000_0000_0000..0x6800_0000_0000;

/// The page from which all processes of an executable read their clocks. Its content matters only while one of them runs.
pub const CLOCKS: usize = 0x1100_0000_0000 - PAGE_LEN;

/// The space to which all copies and maps go. It is outside of the kernel, because a copy of the kernel to the program can be the first
/// store to a page.
static ACTIVE: Active = Active(RefCell::new(None));

struct Active(RefCell<Option<Rc<Space>>>);

// SAFETY: after the boot, one real thread runs all threads of the node.
unsafe impl Sync for Active {}

/// Each call asks.
static IS_DIRTY: AtomicBool = AtomicBool::new(false);

/// Whether an executable may use these addresses.
#[inline]
pub fn is_of_guest(start: usize, len: usize) -> bool {
    let end = start.saturating_add(len);
    end <= GUEST_END || (GUEST_ANNEX.start <= start && end <= GUEST_ANNEX.end)
}

/// Usually it is the space of the running process.
pub fn active() -> Rc<Space> {
    ACTIVE.0.borrow().clone().expect("the boot activates a space")
}

/// The space before must have no dirty pages.
pub fn set_active(space: Rc<Space>) {
    ACTIVE.0.replace(Some(space));
}

/// Changes the real protection of a part of a map.
pub fn protect(map: &Map, access: c_int) -> Result<(), Error> {
    // SAFETY: the memory belongs to the program, which gets a fault if it does more than it has asked for.
    unsafe { stubs::call(libc::SYS_mprotect, [map.start, map.len, access as usize, 0, 0, 0]) }.map(drop)
}

/// Handles a store that has faulted. Returns whether the program may repeat it.
pub fn allow_store(address: usize) -> bool {
    let space = active();
    let mut maps = space.maps();
    let page = maps.page(address - address % PAGE_LEN).filter(|page| page.access != page.clean_access());
    let Some(page) = page else { return false };
    maps.dirty.push(page.start);
    IS_DIRTY.store(true, Ordering::Relaxed);
    protect(&page, page.access).is_ok()
}

pub fn is_dirty() -> bool {
    IS_DIRTY.load(Ordering::Relaxed)
}

/// Whether so many pages are dirty that they should not wait for the next call. Each splits a map of the real kernel, which has a limit.
pub fn is_crowded() -> bool {
    active().maps().dirty.len() >= 4_096
}

/// Writes the stores since the last time to their files. It must precede each action that others can see: the page cache keeps a store
/// even if the process is killed right after its next answer.
pub fn take_stores(kernel: &mut Kernel) {
    if !IS_DIRTY.swap(false, Ordering::Relaxed) {
        return;
    }
    let space = active();
    let mut maps = space.maps();
    for address in std::mem::take(&mut maps.dirty) {
        let page = maps.page(address).expect("each change of a map takes the stores first");
        protect(&page, page.clean_access()).expect("this joins maps of the real kernel");
        kernel.machine.files.take_stores(page.file, page.at / PAGE_LEN as u64, &mut kernel.machine.base);
    }
}

/// Gives a fork of the node's process its own [`CLOCKS`].
pub fn unshare_clocks() {
    share(CLOCKS, PAGE_LEN, libc::PROT_READ | PROT_WRITE, libc::MAP_ANONYMOUS, -1, 0);
}

/// Gives a fork of the node's process mirrors of its own. All maps must be shared and clean.
pub fn unshare(kernel: &Kernel) {
    kernel.machine.files.refill_mirrors();
    for map in active().maps().all() {
        let mirror = kernel.machine.files.inode(map.file).mirror.as_ref().expect("a map holds its file");
        share(map.start, map.len, map.clean_access(), 0, mirror.descriptor(), map.at);
    }
}

fn share(start: usize, len: usize, access: c_int, flags: c_int, descriptor: c_int, at: u64) {
    let [access, flags, descriptor] =
        [access, flags | libc::MAP_SHARED | libc::MAP_FIXED, descriptor].map(|it| it as usize);
    // SAFETY: the new map has the same content, as far as that matters.
    let mapped = unsafe { real::call(libc::SYS_mmap, [start, len, access, flags, descriptor, at as usize]) };
    real::result(mapped).expect("the host has memory");
}

/// A `memfd` of the real kernel.
struct Memory(c_int);

pub fn mirror() -> Result<Box<dyn Mirror>, Error> {
    Ok(Box::new(Memory::new()?))
}

impl Memory {
    fn new() -> Result<Memory, Error> {
        // SAFETY: the name ends with a zero.
        let descriptor = unsafe {
            real::open(
                libc::SYS_memfd_create,
                [c"mirror".as_ptr() as usize, libc::MFD_ALLOW_SEALING as usize, 0, 0, 0, 0],
            )
        };
        Ok(Memory(descriptor?))
    }

    /// # Safety
    /// The arguments must be valid for this call.
    unsafe fn call(&self, number: c_long, [a, b, c]: [usize; 3]) -> usize {
        // SAFETY: the caller vouches for the arguments, and the descriptor is no file of the host.
        real::result(unsafe { real::call(number, [self.0 as usize, a, b, c, 0, 0]) }).expect("the host has memory")
    }
}

impl RealFile for Memory {
    fn descriptor(&self) -> c_int {
        self.0
    }

    fn read_at(&self, at: u64, into: &mut [u8]) -> Result<usize, Error> {
        // SAFETY: the buffer has this length.
        Ok(unsafe { self.call(libc::SYS_pread64, [into.as_mut_ptr() as usize, into.len(), at as usize]) })
    }
}

impl Mirror for Memory {
    fn replace(&self) {
        // SAFETY: this value owns the descriptor that the call replaces.
        unsafe { Memory::new().expect("the host has memory").call(libc::SYS_dup2, [self.0 as usize, 0, 0]) };
    }

    fn write_at(&self, at: u64, bytes: &[u8]) {
        // SAFETY: the buffer has this length.
        unsafe { self.call(libc::SYS_pwrite64, [bytes.as_ptr() as usize, bytes.len(), at as usize]) };
    }

    fn seal(&self, seals: c_int) -> Result<(), Error> {
        let arguments = [self.0 as usize, libc::F_ADD_SEALS as usize, seals as usize, 0, 0, 0];
        // SAFETY: the arguments are numbers.
        real::result(unsafe { real::call(libc::SYS_fcntl, arguments) }).map(drop)
    }

    fn resize(&self, len: u64) {
        // SAFETY: the argument is a number.
        unsafe { self.call(libc::SYS_ftruncate, [len as usize, 0, 0]) };
    }

    fn punch(&self, bytes: Range<u64>) {
        let mode = (libc::FALLOC_FL_PUNCH_HOLE | libc::FALLOC_FL_KEEP_SIZE) as usize;
        // SAFETY: the arguments are numbers.
        unsafe { self.call(libc::SYS_fallocate, [mode, bytes.start as usize, (bytes.end - bytes.start) as usize]) };
    }
}

impl Drop for Memory {
    fn drop(&mut self) {
        // SAFETY: this value owns the descriptor.
        unsafe { self.call(libc::SYS_close, [0; 3]) };
    }
}
