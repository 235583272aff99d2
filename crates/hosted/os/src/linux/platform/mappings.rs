//! The memory that shows files of the node.
//!
//! A mapped file has a mirror in real memory, and each map is a real map of that. So the real kernel keeps all maps of a file coherent,
//! copies private pages, and raises `SIGBUS` beyond the end. Shared pages are write-protected. The first store to one notes it as dirty,
//! and the next call of the program turns its changes into a write.

use std::cell::RefCell;
use std::ffi::c_int;
use std::ops::Range;
use std::rc::Rc;
use std::sync::atomic::{AtomicBool, Ordering};

use super::stubs;

use crate::linux::kernel::Kernel;
use crate::linux::kernel::error::Error;

use crate::linux::kernel::mm::{ADDRESSES, Map, PAGE_LEN, Space};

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

/// Whether any process has had a map outside of [`ADDRESSES`]. Few programs have one, and each change of memory asks.
static HAS_PLACED_MAPS: AtomicBool = AtomicBool::new(false);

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

/// Notes a map of the active space, in place of all that was at its addresses.
pub fn follow(map: Map, kernel: &mut Kernel) {
    HAS_PLACED_MAPS.fetch_or(!ADDRESSES.contains(&map.start), Ordering::Relaxed);
    active().maps().add(map, kernel);
}

/// Whether some addresses of the active space may show a file, so that the model must see each change of them.
#[inline]
pub fn is_followed(start: usize, len: usize) -> bool {
    ADDRESSES.contains(&start)
        || (HAS_PLACED_MAPS.load(Ordering::Relaxed) && active().maps().overlaps(&(start..start.saturating_add(len))))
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
    // A copy to a stub comes here for each of its pages, and each entry becomes a write.
    if !maps.dirty.contains(&page.start) {
        maps.dirty.push(page.start);
    }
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
