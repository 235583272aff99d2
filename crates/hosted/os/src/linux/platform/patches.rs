//! Changes of single bytes in the code of an executable.

use std::ffi::c_int;
use std::sync::atomic::{AtomicI32, Ordering};

use crate::linux::host::real;
use crate::linux::kernel::mm::PAGE_LEN;

/// The instruction `hlt`. It causes a general protection fault.
pub const HALT: u8 = 0xf4;

/// The descriptor of `/proc/self/mem`, or the negated error of its opening.
static MEMORY: AtomicI32 = AtomicI32::new(UNOPENED);
const UNOPENED: c_int = c_int::MIN;

/// It has no effect if the program has changed the byte itself.
#[derive(Clone, Copy)]
pub struct Patch {
    pub address: usize,
    pub old: u8,
    pub new: u8,
}

/// Applies sorted patches to private memory of this real process, which has this protection. Returns the answer of `mprotect`.
///
/// # Safety
/// The memory from the first address to the last one must belong to the guest.
pub unsafe fn apply(patches: &[Patch], access: c_int) -> isize {
    let (Some(first), Some(last)) = (patches.first(), patches.last()) else { return 0 };
    let (start, end) = (first.address - first.address % PAGE_LEN, last.address + 1);
    // SAFETY: the caller vouches for the memory, and it is writable in between.
    unsafe {
        if patches.len() == 1 && access & libc::PROT_READ != 0 && poke(first) {
            return 0;
        }
        let protect = |access: c_int| real::call(libc::SYS_mprotect, [start, end - start, access as usize, 0, 0, 0]);
        let answer = protect(access | libc::PROT_READ | libc::PROT_WRITE);
        if answer != 0 {
            return answer;
        }
        if patches.len() > 2 * (end - start).div_ceil(PAGE_LEN) && end - start > PAGE_LEN {
            // Nearly each page changes, and one call copies them faster than their faults would.
            real::call(libc::SYS_madvise, [start, end - start, libc::MADV_POPULATE_WRITE as usize, 0, 0, 0]);
        }
        for Patch { address, old, new } in patches {
            if (*address as *const u8).read() == *old {
                (*address as *mut u8).write(*new);
            }
        }
        protect(access)
    }
}

/// Applies a patch through `/proc/self/mem`, which saves two calls of `mprotect`. Returns false if the host forbids that.
///
/// # Safety
/// The byte must be readable, and belong to the guest.
unsafe fn poke(Patch { address, old, new }: &Patch) -> bool {
    // SAFETY: the path ends with a zero, and the caller vouches for the byte.
    unsafe {
        if MEMORY.load(Ordering::Relaxed) == UNOPENED {
            let arguments = [c"/proc/self/mem".as_ptr() as usize, libc::O_WRONLY as usize, 0, 0, 0, 0];
            MEMORY.store(real::call(libc::SYS_open, arguments) as c_int, Ordering::Relaxed);
        }
        let arguments = [MEMORY.load(Ordering::Relaxed) as usize, std::ptr::from_ref(new) as usize, 1, *address, 0, 0];
        (*address as *const u8).read() != *old || real::call(libc::SYS_pwrite64, arguments) == 1
    }
}

/// Keeps a new real process from patching its parent.
pub fn after_fork() {
    if let Ok(descriptor) = usize::try_from(MEMORY.swap(UNOPENED, Ordering::Relaxed)) {
        // SAFETY: this module owns the descriptor.
        unsafe { real::call(libc::SYS_close, [descriptor, 0, 0, 0, 0, 0]) };
    }
}
