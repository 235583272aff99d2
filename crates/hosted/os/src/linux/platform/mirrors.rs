//! The memory that maps can share: the mapped files of the node, segments, and anonymous shared maps. Each is a `memfd` of the real kernel.

use std::cell::Cell;
use std::ffi::{c_int, c_long};
use std::ops::Range;
use std::rc::Rc;
use std::sync::atomic::{AtomicBool, AtomicU32, AtomicU64, Ordering};

use crate::linux::host::real;
use crate::linux::kernel::error::Error;
use crate::linux::kernel::files::host::{Mirror, RealFile};
use crate::linux::kernel::mm::PAGE_LEN;

/// The number of forks between the boot and this real process.
static GENERATION: AtomicU32 = AtomicU32::new(0);
static CAN_COPY: AtomicBool = AtomicBool::new(true);
static NEXT_NUMBER: AtomicU64 = AtomicU64::new(0);

struct Memory {
    number: u64,
    descriptor: c_int,
    /// The generation that owns the content.
    generation: Cell<u32>,
}

/// Notes that all mirrors still belong to the parent of this process.
pub fn after_fork() {
    GENERATION.fetch_add(1, Ordering::Relaxed);
}

/// Notes that copies of the mirrors would not give an exact snapshot.
pub fn forbid_copies() {
    CAN_COPY.store(false, Ordering::Relaxed);
}

pub fn can_copy() -> bool {
    CAN_COPY.load(Ordering::Relaxed)
}

pub fn mirror() -> Result<Rc<dyn Mirror>, Error> {
    Ok(Rc::new(Memory::new()?))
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
        let number = NEXT_NUMBER.fetch_add(1, Ordering::Relaxed);
        Ok(Memory { number, descriptor: descriptor?, generation: GENERATION.load(Ordering::Relaxed).into() })
    }

    fn seek(&self, at: usize, whence: c_int) -> Result<usize, Error> {
        // SAFETY: the arguments are numbers.
        real::result(unsafe { real::call(libc::SYS_lseek, [self.descriptor as usize, at, whence as usize, 0, 0, 0]) })
    }

    /// Returns new memory with the same content and the same holes.
    fn copy(&self) -> Result<Memory, Error> {
        let (copy, len, mut at) = (Memory::new()?, self.seek(0, libc::SEEK_END)?, 0);
        copy.resize(len as u64);
        while let Ok(start) = self.seek(at, libc::SEEK_DATA) {
            at = copy.seek(start, libc::SEEK_SET)?;
            let count = self.seek(start, libc::SEEK_HOLE)? - start;
            // SAFETY: the position lives during the call.
            real::result(unsafe {
                real::call(
                    libc::SYS_sendfile,
                    [copy.descriptor as usize, self.descriptor as usize, &raw mut at as usize, count, 0, 0],
                )
            })?;
        }
        if at == len && !len.is_multiple_of(PAGE_LEN) {
            self.copy_page(len - len % PAGE_LEN, &copy)?;
        }
        Ok(copy)
    }

    /// A map can store bytes behind the end of a file, and only a map can read them.
    fn copy_page(&self, at: usize, to: &Memory) -> Result<(), Error> {
        let (access, flags) = ((libc::PROT_READ | libc::PROT_WRITE) as usize, libc::MAP_SHARED as usize);
        // SAFETY: the kernel chooses free addresses, and nobody else knows them.
        unsafe {
            let map = |it: &Memory| {
                real::result(real::call(libc::SYS_mmap, [0, PAGE_LEN, access, flags, it.descriptor as usize, at]))
            };
            let pages @ [from, to] = [map(self)?, map(to)?];
            real::copy(to, from, PAGE_LEN);
            pages.into_iter().for_each(|page| _ = real::call(libc::SYS_munmap, [page, PAGE_LEN, 0, 0, 0, 0]));
        }
        Ok(())
    }

    /// # Safety
    /// The arguments must be valid for this call.
    unsafe fn call(&self, number: c_long, [a, b, c]: [usize; 3]) -> usize {
        // SAFETY: the caller vouches for the arguments, and the descriptor is no file of the host.
        real::result(unsafe { real::call(number, [self.descriptor as usize, a, b, c, 0, 0]) })
            .expect("the host has memory")
    }
}

impl RealFile for Memory {
    fn descriptor(&self) -> c_int {
        self.descriptor
    }

    fn read_at(&self, at: u64, into: &mut [u8]) -> Result<usize, Error> {
        // SAFETY: the buffer has this length.
        Ok(unsafe { self.call(libc::SYS_pread64, [into.as_mut_ptr() as usize, into.len(), at as usize]) })
    }
}

impl Mirror for Memory {
    fn number(&self) -> u64 {
        self.number
    }

    fn unshare(&self) -> Result<(), Error> {
        let own = GENERATION.load(Ordering::Relaxed);
        if self.generation.replace(own) != own {
            // SAFETY: this value owns the descriptor that the call replaces.
            unsafe { self.copy()?.call(libc::SYS_dup2, [self.descriptor as usize, 0, 0]) };
        }
        Ok(())
    }

    fn write_at(&self, at: u64, bytes: &[u8]) {
        // SAFETY: the buffer has this length.
        unsafe { self.call(libc::SYS_pwrite64, [bytes.as_ptr() as usize, bytes.len(), at as usize]) };
    }

    fn seal(&self, seals: c_int) -> Result<(), Error> {
        // The rights of a map then depend on its age.
        if seals != 0 {
            forbid_copies();
        }
        let arguments = [self.descriptor as usize, libc::F_ADD_SEALS as usize, seals as usize, 0, 0, 0];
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
