//! The arguments of a call, and the memory of the program behind them.
//!
//! The kernel never holds a reference to that memory: it may be constant, overlap with another argument, or not exist. Each access
//! is a copy, and fails with `EFAULT` as on Linux.

use std::ffi::c_int;
use std::mem::MaybeUninit;

use crate::linux::kernel::base::{Buffer, SECOND_NS};
use crate::linux::kernel::error::{EFAULT, EINVAL, ENAMETOOLONG, Error};
use crate::linux::kernel::files::encoding::path_text;
use crate::linux::kernel::mm;
use crate::linux::kernel::vfs::Path;
use crate::linux::platform::{mappings, platform, stubs};

/// `PATH_MAX`, `UIO_MAXIOV`, and the most bytes that one call moves.
const PATH_MAX: usize = 4_096;
pub const VECTORS_MAX: usize = 1_024;
pub const TRANSFER_MAX: usize = 0x7fff_f000;

/// A type for which each pattern of bits is a value.
///
/// # Safety
/// The type must contain only numbers and raw pointers.
pub unsafe trait Plain: Copy {
    fn zero() -> Self {
        // SAFETY: the trait promises it.
        unsafe { MaybeUninit::zeroed().assume_init() }
    }
}

macro_rules! plain {
    ($($type:ty),*) => {$(
        // SAFETY: it contains only numbers.
        unsafe impl Plain for $type {}
    )*};
}

plain!(u8, i16, i32, u32, i64, u64, usize, libc::epoll_event, libc::pollfd, libc::rusage);
plain!(libc::flock, libc::stat64, libc::statfs64, libc::statx, libc::sysinfo);

// SAFETY: an array has nothing but its elements.
unsafe impl<T: Plain, const N: usize> Plain for [T; N] {}

/// An argument of a call: a number, or an address that the program offers for this call.
#[derive(Clone, Copy)]
pub struct Argument(usize);

/// An argument that is an address.
pub type Pointer = Argument;

pub fn raw(arguments: [Argument; 6]) -> [usize; 6] {
    arguments.map(Argument::number)
}

impl Argument {
    pub const NULL: Pointer = Argument(0);

    /// # Safety
    /// If the call maps or writes to this address or to one that it finds there, the program must allow that.
    pub unsafe fn new(value: usize) -> Argument {
        Argument(value)
    }

    /// # Safety
    /// As for [`new`](Self::new).
    pub unsafe fn all([a, b, c, d, e, f]: [usize; 6]) -> [Argument; 6] {
        [Argument(a), Argument(b), Argument(c), Argument(d), Argument(e), Argument(f)]
    }

    pub fn number(self) -> usize {
        self.0
    }

    /// The upper half of the register can contain anything.
    pub fn int(self) -> c_int {
        self.0 as c_int
    }

    /// The id of a user or group, or none for -1.
    pub fn id(self) -> Option<u32> {
        Some(self.0 as u32).filter(|id| *id != u32::MAX)
    }

    pub fn is_null(self) -> bool {
        self.0 == 0
    }

    /// The address of a field or an element.
    pub fn at(self, offset: usize) -> Pointer {
        Argument(self.0.wrapping_add(offset))
    }

    /// Reads an address that the program has stored here.
    pub fn follow(self) -> Result<Pointer, Error> {
        self.read().map(Argument)
    }

    pub fn read<T: Plain>(self) -> Result<T, Error> {
        let mut value = T::zero();
        // SAFETY: the value has this size, and stays valid with any bits.
        unsafe { self.copy_to(&raw mut value as usize, size_of::<T>()) }.and(Ok(value))
    }

    /// Reads a value, or none for a null pointer.
    pub fn read_optional<T: Plain>(self) -> Result<Option<T>, Error> {
        (!self.is_null()).then(|| self.read()).transpose()
    }

    pub fn write<T: Plain>(self, value: T) -> Result<(), Error> {
        self.copy_from(&raw const value as usize, size_of::<T>())
    }

    pub fn write_optional<T: Plain>(self, value: T) -> Result<(), Error> {
        if self.is_null() { Ok(()) } else { self.write(value) }
    }

    pub fn read_all<T: Plain>(self, count: usize) -> Result<Vec<T>, Error> {
        let mut values = vec![T::zero(); count];
        // SAFETY: the values have this size, and stay valid with any bits.
        unsafe { self.copy_to(values.as_mut_ptr() as usize, size_of_val(&values[..])) }.and(Ok(values))
    }

    pub fn write_all<T: Plain>(self, values: &[T]) -> Result<(), Error> {
        self.copy_from(values.as_ptr() as usize, size_of_val(values))
    }

    pub fn bytes(self, len: usize) -> Result<Vec<u8>, Error> {
        let mut bytes = vec![0; len];
        self.read_into(&mut bytes).and(Ok(bytes))
    }

    fn read_into(self, bytes: &mut [u8]) -> Result<(), Error> {
        // SAFETY: the slice has this length.
        unsafe { self.copy_to(bytes.as_mut_ptr() as usize, bytes.len()) }
    }

    pub fn write_bytes(self, bytes: &[u8]) -> Result<(), Error> {
        self.copy_from(bytes.as_ptr() as usize, bytes.len())
    }

    /// Reads a path that starts at a descriptor, unless it is absolute.
    pub fn path_at(self, start: c_int) -> Result<Path, Error> {
        Ok(Path(start, path_text(&self.raw_text()?)))
    }

    pub fn path(self) -> Result<Path, Error> {
        self.path_at(libc::AT_FDCWD)
    }

    /// The memory of the kernel does not exist for an executable.
    fn is_reachable(self, len: usize) -> bool {
        platform().owns(self.0, len) || len == 0
    }

    /// # Safety
    /// The destination must be writable, and stay valid with any bits.
    unsafe fn copy_to(self, to: usize, len: usize) -> Result<(), Error> {
        // SAFETY: the caller vouches for the destination.
        (self.is_reachable(len) && unsafe { stubs::read(to, self.0, len) }).then_some(()).ok_or(EFAULT)
    }

    fn copy_from(self, from: usize, len: usize) -> Result<(), Error> {
        if stubs::selected().is_some() && mappings::active().takes_private_store(self.0, len) {
            // SAFETY: `new` allows the write.
            if unsafe { stubs::write_later(self.0, from, len) } {
                return Ok(());
            }
        }
        // A stub cannot ask the kernel at a fault.
        if stubs::selected().is_some() && mappings::is_followed(self.0, len) {
            let pages = (self.0 - self.0 % mm::PAGE_LEN..self.0 + len).step_by(mm::PAGE_LEN);
            pages.for_each(|page| _ = mappings::allow_store(page));
        }
        // SAFETY: `new` allows the write.
        (self.is_reachable(len) && unsafe { stubs::write(self.0, from, len) }).then_some(()).ok_or(EFAULT)
    }

    /// Reads a text that ends with a zero.
    pub fn text(self) -> Result<String, Error> {
        Ok(String::from_utf8_lossy(&self.raw_text()?).into_owned())
    }

    pub fn raw_text(self) -> Result<Vec<u8>, Error> {
        self.text_below(PATH_MAX)?.ok_or(ENAMETOOLONG)
    }

    /// Reads a text, or none if it has this length or more.
    pub fn text_below(self, len: usize) -> Result<Option<Vec<u8>>, Error> {
        let mut bytes = Vec::new();
        while bytes.len() < len {
            // An aligned piece lies within one page, and the next page may not exist.
            let at = self.at(bytes.len());
            // Each copy from a stub is a system call.
            let piece_len = if stubs::selected().is_some() { 512 } else { 64 };
            let piece = at.bytes(piece_len - at.0 % piece_len)?;
            let end = piece.iter().position(|byte| *byte == 0);
            bytes.extend(&piece[..end.unwrap_or(piece.len())]);
            if end.is_some() && bytes.len() < len {
                return Ok(Some(bytes));
            }
        }
        Ok(None)
    }

    /// Reads a `timespec`, or a `timeval` if a unit of its fraction has 1000 ns.
    pub fn duration_ns(self, unit_ns: u64) -> Result<u64, Error> {
        let [seconds, fraction] = self.read::<[i64; 2]>()?.map(|number| u64::try_from(number).or(Err(EINVAL)));
        let fraction_ns = Some(fraction?.saturating_mul(unit_ns)).filter(|ns| *ns < SECOND_NS).ok_or(EINVAL)?;
        Ok(seconds?.saturating_mul(SECOND_NS).saturating_add(fraction_ns))
    }

    /// Reads a `timespec`, or none for a null pointer.
    pub fn timeout_ns(self) -> Result<Option<u64>, Error> {
        (!self.is_null()).then(|| self.duration_ns(1)).transpose()
    }
}

/// Returns a `timespec`, or a `timeval` if a unit of its fraction has 1000 ns.
pub fn duration(ns: u64, unit_ns: u64) -> [u64; 2] {
    [ns / SECOND_NS, ns % SECOND_NS / unit_ns]
}

/// The buffers of a call, of which the first bytes may be used already.
#[derive(Clone)]
pub struct Buffers {
    current: (Pointer, usize),
    /// The others, the last one first.
    later: Vec<(Pointer, usize)>,
    left: usize,
}

impl Buffers {
    pub fn one(start: Pointer, len: Argument) -> Buffers {
        let left = len.0.min(TRANSFER_MAX);
        Buffers { current: (start, left), later: Vec::new(), left }
    }

    /// Reads an array of `iovec`.
    pub fn many(vectors: Pointer, count: usize) -> Result<Buffers, Error> {
        if count > VECTORS_MAX {
            return Err(EINVAL);
        }
        let (mut later, mut left) = (Vec::with_capacity(count), 0usize);
        for index in (0..count).rev() {
            let [start, len] = vectors.at(index * 16).read::<[usize; 2]>()?;
            isize::try_from(len).or(Err(EINVAL))?;
            later.push((Argument(start), len));
            left = (left + len).min(TRANSFER_MAX);
        }
        Ok(Buffers { current: (Argument::NULL, 0), later, left })
    }

    /// Each buffer of [`many`](Self::many) alone. Linux skips the empty ones, except for the first.
    pub fn parts(self) -> impl Iterator<Item = Buffers> {
        let parts = self.later.into_iter().rev().enumerate().filter(|(index, (_, len))| *index == 0 || *len > 0);
        parts.map(|(_, (start, len))| Buffers::one(start, Argument(len)))
    }

    /// Whether the address and the length of each buffer are multiples of this unit.
    pub fn is_aligned(&self, unit: usize) -> bool {
        self.later.iter().chain([&self.current]).all(|(start, len)| *len == 0 || (start.0 | len).is_multiple_of(unit))
    }

    /// Uses the next bytes, piece by piece: the address of each, and its range among these bytes.
    fn advance(
        &mut self,
        len: usize,
        mut act: impl FnMut(Pointer, std::ops::Range<usize>) -> Result<(), Error>,
    ) -> Result<(), Error> {
        assert!(len <= self.left, "the kernel asks for the length first");
        let mut done = 0;
        while done < len {
            while self.current.1 == 0 {
                self.current = self.later.pop().expect("the buffers have the bytes that are left");
            }
            let (start, piece) = (self.current.0, self.current.1.min(len - done));
            act(start, done..done + piece)?;
            (self.current, self.left, done) =
                ((start.at(piece), self.current.1 - piece), self.left - piece, done + piece);
        }
        Ok(())
    }
}

impl Buffer for Buffers {
    fn left(&self) -> usize {
        self.left
    }

    fn take(&mut self, len: usize) -> Result<Vec<u8>, Error> {
        let mut bytes = vec![0; len];
        self.advance(len, |start, range| start.read_into(&mut bytes[range])).and(Ok(bytes))
    }

    fn put(&mut self, bytes: &[u8]) -> Result<(), Error> {
        self.advance(bytes.len(), |start, range| start.write_bytes(&bytes[range]))
    }

    fn skip(&mut self, len: usize) {
        self.advance(len, |_, _| Ok(())).expect("nothing can fail");
    }
}
