//! The real memory behind address spaces. That of one process is in this real process, and each other one in a stub.

use std::ffi::c_int;
use std::ops::Range;
use std::rc::Rc;

use super::mappings::{active, set_active, take_stores};
use super::stubs::{self, Stub};
use crate::linux::kernel::Kernel;
use crate::linux::kernel::error::Error;
use crate::linux::kernel::mm::{Backing, PAGE_LEN, RealMemory, Region, Space, View};

impl RealMemory for Stub {
    fn select(&self) {
        stubs::select(Some(self));
    }
}

/// Directs all copies and maps to a space.
pub fn activate(space: Rc<Space>, kernel: &mut Kernel) {
    if !Rc::ptr_eq(&space, &active()) {
        take_stores(kernel);
        select(&space);
        set_active(space);
    }
}

pub(super) fn select(space: &Space) {
    space.memory.borrow().as_deref().map_or_else(|| stubs::select(None), RealMemory::select);
}

/// Reads from any space. Returns no bytes if some are not readable.
pub fn peek(space: &Space, addresses: Range<usize>) -> Vec<u8> {
    let mut bytes = vec![0; addresses.len()];
    select(space);
    // SAFETY: the buffer has this length.
    let is_read = unsafe { stubs::read(bytes.as_mut_ptr() as usize, addresses.start, bytes.len()) };
    select(&active());
    if is_read { bytes } else { Vec::new() }
}

/// The protection of code.
pub const CODE: c_int = libc::PROT_READ | libc::PROT_EXEC;

/// Adds a page for code of the loader to the active space, unless its address is taken.
pub fn map_code(page: usize) -> Result<(), Error> {
    let flags = libc::MAP_PRIVATE | libc::MAP_ANONYMOUS | libc::MAP_FIXED_NOREPLACE;
    // SAFETY: the call replaces no memory.
    unsafe { stubs::call(libc::SYS_mmap, [page, PAGE_LEN, CODE as usize, flags as usize, usize::MAX, 0]) }?;
    active().regions().insert(page..page + PAGE_LEN, Region::new(CODE, Backing::Anonymous));
    Ok(())
}

/// Returns a copy of the active space.
pub fn copy(kernel: &mut Kernel) -> Result<Rc<Space>, Error> {
    take_stores(kernel);
    let space = active().fork(Box::new(Stub::fork()?), kernel);
    select(&space);
    let followed = follow_advice(&space, kernel);
    select(&active());
    followed.and(Ok(Rc::new(space)))
}

/// Removes or wipes the regions that a child does not inherit. Its space is selected.
fn follow_advice(space: &Space, kernel: &mut Kernel) -> Result<(), Error> {
    let zeros = (libc::MAP_PRIVATE | libc::MAP_ANONYMOUS | libc::MAP_FIXED | libc::MAP_NORESERVE) as usize;
    for (own, region) in active().regions().from(0) {
        if region.is_lost_at_fork {
            space.regions().remove(&own);
            space.maps().forget(&own, kernel);
            // SAFETY: the addresses belong to the guest.
            unsafe { stubs::call(libc::SYS_munmap, [own.start, own.len(), 0, 0, 0, 0]) }?;
        } else if region.is_wiped_at_fork {
            // SAFETY: as above.
            unsafe {
                stubs::call(libc::SYS_mmap, [own.start, own.len(), region.access as usize, zeros, usize::MAX, 0])
            }?;
        }
    }
    Ok(())
}

/// Replaces the real map of a region in the selected space.
pub fn show(view: &View, addresses: &Range<usize>, access: c_int, sharing: c_int) -> Result<(), Error> {
    let [access, flags, descriptor] =
        [access, sharing | libc::MAP_FIXED | libc::MAP_NORESERVE, view.mirror.descriptor()].map(|it| it as usize);
    let at = addresses.start.wrapping_sub(view.origin);
    // SAFETY: each region belongs to the program.
    unsafe { stubs::call(libc::SYS_mmap, [addresses.start, addresses.len(), access, flags, descriptor, at]) }.map(drop)
}

/// Makes sure that the running process has its space to itself, and forgets all that is in it. The caller unmaps the memory.
pub fn renew(kernel: &mut Kernel) -> Result<(), Error> {
    if is_shared(kernel) {
        kernel.process.space = copy(kernel)?;
        activate(Rc::clone(&kernel.process.space), kernel);
    }
    clear(kernel);
    Ok(())
}

/// Takes its space from the running process. A stub ends once another space is active.
pub fn leave(kernel: &mut Kernel) {
    if !is_shared(kernel) {
        clear(kernel);
    }
    kernel.process.space = Rc::default();
}

fn is_shared(kernel: &Kernel) -> bool {
    kernel.others.iter().any(|other| Rc::ptr_eq(&other.space, &kernel.process.space))
}

fn clear(kernel: &mut Kernel) {
    take_stores(kernel);
    active().clear(kernel);
}
