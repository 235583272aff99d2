//! Moves the memory of a process from its stub to the node's own real process. The former resident gets a stub.
//!
//! Linux cannot pass a mapping to another process. So the node repeats each mapping of the stub, and copies the pages that the guest has
//! written.

use std::cell::RefCell;
use std::ffi::{c_int, c_long};
use std::ops::Range;
use std::rc::{Rc, Weak};

use libc::{MAP_ANONYMOUS, MAP_FIXED, MAP_NORESERVE, MAP_PRIVATE, MAP_SHARED, PROT_EXEC, PROT_READ, PROT_WRITE};

use super::mappings::{CLOCKS, GUEST_ANNEX, GUEST_END, active};
use super::stubs::{self, Stub};
use super::unsharing::{OF_FILE, PRESENT_OR_SWAPPED};
use super::{mirrors, spaces};
use crate::linux::host::real;
use crate::linux::host::real_files::Host;
use crate::linux::kernel::error::{EFAULT, Error};
use crate::linux::kernel::files::encoding::path_text;
use crate::linux::kernel::files::host::{Mirror, RealFile, RealFiles};
use crate::linux::kernel::mm::{PAGE_LEN, RealMemory, Space};

/// The addresses that move. All real processes share the page of the clocks.
const MOVED: [Range<usize>; 2] = [0..CLOCKS, CLOCKS + PAGE_LEN..GUEST_END];

/// One read of `/proc/PID/pagemap` covers this many pages.
const SCANNED_PAGES: usize = 4_096;

thread_local! {
    /// The space whose memory is in the node's process.
    static RESIDENT: RefCell<Weak<Space>> = const { RefCell::new(Weak::new()) };
}

/// Memory that has moved in. Like that of a stub, it ends with this value.
struct Resident;

impl RealMemory for Resident {
    fn select(&self) {
        stubs::select(None);
    }
}

impl Drop for Resident {
    fn drop(&mut self) {
        vacate();
    }
}

/// The mappings of the active space, as the real kernel lists them. The model lacks the real paths, and the protection of clean pages.
pub struct Move {
    stub: u32,
    mappings: Vec<Mapping>,
}

struct Mapping {
    addresses: Range<usize>,
    access: c_int,
    sharing: c_int,
    source: Source,
    /// The position in the source.
    at: usize,
    has_written_pages: bool,
}

enum Source {
    Zeros,
    File(String),
    Mirror(Rc<dyn Mirror>),
}

/// Notes that the active space is in the node's process.
pub fn note_resident() {
    RESIDENT.set(Rc::downgrade(&active()));
}

impl Move {
    /// Returns none if the result would differ in anything that a guest can see.
    pub fn plan() -> Option<Move> {
        let (stub, space) = (stubs::selected()?, active());
        let uses_annex = |space: &Space| !space.regions().is_free(GUEST_ANNEX);
        let is_unusual = space.usage().has_unlisted_guards || !mirrors::can_copy() || uses_annex(&space);
        if is_unusual || RESIDENT.with_borrow(Weak::upgrade).is_some_and(|it| uses_annex(&it)) {
            return None;
        }
        // SAFETY: the call has no arguments. Before any order, the stub makes the stores that wait for it.
        unsafe { stubs::call(libc::SYS_getpid, [0; 6]) }.ok()?;
        let text = path_text(&read_all(&format!("/proc/{stub}/smaps")).ok()?);
        let (mut lines, mut mappings) = (text.lines(), Vec::new());
        while let Some(head) = lines.next() {
            let (start, _) = head.split_once('-')?;
            match usize::from_str_radix(start, 16).ok()? {
                GUEST_END.. => return Some(Move { stub, mappings }),
                CLOCKS => _ = lines.find(|line| line.starts_with("VmFlags:")),
                _ => mappings.push(Mapping::parse(head, &mut lines, &space)?),
            }
        }
        None
    }

    /// The most bytes that it copies. They include the pages that the guest has only read, which `pagemap` cannot tell from written ones.
    pub fn len_max(&self) -> usize {
        self.mappings.iter().filter(|it| it.has_written_pages).map(|it| it.addresses.len()).sum()
    }

    /// After an error, the active space is still in its stub.
    pub fn carry_out(self) -> Result<(), Error> {
        let (space, pagemap) = (active(), Host.open(&format!("/proc/{}/pagemap", self.stub))?);
        if let Some(resident) = RESIDENT.with_borrow(Weak::upgrade) {
            stubs::select(None);
            let stub = Stub::fork();
            spaces::select(&space);
            resident.memory.replace(Some(Box::new(stub?)));
            RESIDENT.take();
        }
        vacate();
        let memory = Box::new(Resident);
        // SAFETY: the arguments are numbers. No other setting of a real process is visible to its guest.
        unsafe {
            let is_off = stubs::call(libc::SYS_prctl, [libc::PR_GET_THP_DISABLE as usize, 0, 0, 0, 0, 0])?;
            call_here(libc::SYS_prctl, [libc::PR_SET_THP_DISABLE as usize, is_off & 1, is_off & !1, 0, 0, 0])?;
        }
        self.mappings.iter().try_for_each(|mapping| mapping.repeat(&*pagemap))?;
        memory.select();
        space.memory.replace(Some(memory));
        note_resident();
        Ok(())
    }
}

impl Mapping {
    /// Reads an entry of `/proc/PID/smaps`, which ends with its flags.
    fn parse<'a>(head: &str, lines: &mut impl Iterator<Item = &'a str>, space: &Space) -> Option<Mapping> {
        let hex = |text: &str| usize::from_str_radix(text, 16).ok();
        let [addresses, rights, at, _, inode, name] = Vec::from_iter(head.splitn(6, ' '))[..] else { return None };
        let (start, end) = addresses.split_once('-')?;
        let (addresses, name) = (hex(start)?..hex(end)?, name.trim_start());
        let source = match name {
            _ if inode == "0" => Source::Zeros,
            "/memfd:mirror (deleted)" => {
                Source::Mirror(space.regions().within(addresses.clone()).next()?.1.view.clone()?.mirror)
            }
            _ if name.ends_with(" (deleted)") => return None,
            _ => Source::File(name.to_owned()),
        };
        let mut has_written_pages = false;
        let flags = loop {
            match lines.next()?.split_once(':')? {
                ("Anonymous" | "Swap", size) => has_written_pages |= size.trim() != "0 kB",
                ("VmFlags", flags) => break flags,
                _ => {}
            }
        };
        // `MAP_GROWSDOWN` and `MAP_LOCKED`.
        if flags.split(' ').any(|flag| matches!(flag, "gd" | "lo")) {
            return None;
        }
        let right = |letter: char, flag: c_int| if rights.contains(letter) { flag } else { 0 };
        let is_shared = rights.ends_with('s');
        Some(Mapping {
            addresses,
            access: right('r', PROT_READ) | right('w', PROT_WRITE) | right('x', PROT_EXEC),
            sharing: if is_shared { MAP_SHARED } else { MAP_PRIVATE },
            at: if matches!(source, Source::Zeros) { 0 } else { hex(at)? },
            source,
            has_written_pages: has_written_pages && !is_shared,
        })
    }

    /// Gives this process the mapping of the selected stub.
    fn repeat(&self, pagemap: &dyn RealFile) -> Result<(), Error> {
        let file;
        let (descriptor, kind) = match &self.source {
            Source::Zeros => (-1, MAP_ANONYMOUS),
            Source::Mirror(mirror) => (mirror.descriptor(), 0),
            Source::File(path) => {
                file = Host.open(path)?;
                (file.descriptor(), 0)
            }
        };
        let (start, len) = (self.addresses.start, self.addresses.len());
        let flags = (kind | self.sharing | MAP_FIXED | MAP_NORESERVE) as usize;
        let map = |access: c_int| [start, len, access as usize, flags, descriptor as usize, self.at];
        let protection = |access: c_int| [start, len, access as usize, 0, 0, 0];
        // SAFETY: the addresses belong to the guest, and both processes end with the protection that it has asked for.
        unsafe {
            if !self.has_written_pages {
                return call_here(libc::SYS_mmap, map(self.access));
            }
            call_here(libc::SYS_mmap, map(PROT_READ | PROT_WRITE))?;
            if self.access & PROT_READ != 0 {
                self.copy_written(pagemap)?;
            } else {
                stubs::call(libc::SYS_mprotect, protection(PROT_READ))?;
                let copied = self.copy_written(pagemap);
                stubs::call(libc::SYS_mprotect, protection(self.access)).expect("it has had this protection");
                copied?;
            }
            call_here(libc::SYS_mprotect, protection(self.access))
        }
    }

    /// # Safety
    /// The addresses must be writable in this process, and belong to the guest.
    unsafe fn copy_written(&self, pagemap: &dyn RealFile) -> Result<(), Error> {
        let is_written = |entry: &[u8; 8]| {
            let entry = u64::from_ne_bytes(*entry);
            entry & PRESENT_OR_SWAPPED != 0 && entry & OF_FILE == 0
        };
        let (mut address, mut entries) = (self.addresses.start, Vec::new());
        while address < self.addresses.end {
            entries.resize(SCANNED_PAGES.min((self.addresses.end - address) / PAGE_LEN), [0; 8]);
            if pagemap.read_at((address / PAGE_LEN * 8) as u64, entries.as_flattened_mut())? != 8 * entries.len() {
                return Err(EFAULT);
            }
            for run in entries.chunk_by(|one, next| is_written(one) == is_written(next)) {
                let len = run.len() * PAGE_LEN;
                // SAFETY: the caller vouches for the addresses.
                unsafe {
                    if is_written(&run[0]) {
                        // One call is faster than the faults of the copy.
                        _ = call_here(libc::SYS_madvise, [address, len, libc::MADV_POPULATE_WRITE as usize, 0, 0, 0]);
                        stubs::read(address, address, len).then_some(()).ok_or(EFAULT)?;
                    }
                }
                address += len;
            }
        }
        Ok(())
    }
}

/// Removes the memory of a guest from this process.
fn vacate() {
    for addresses in MOVED {
        // SAFETY: no space has its memory here any more.
        unsafe { call_here(libc::SYS_munmap, [addresses.start, addresses.len(), 0, 0, 0, 0]) }
            .expect("no mapping is split");
    }
}

/// # Safety
/// The arguments must be valid for this call.
unsafe fn call_here(number: c_long, arguments: [usize; 6]) -> Result<(), Error> {
    // SAFETY: the caller vouches for the arguments.
    real::result(unsafe { real::call(number, arguments) }).map(drop)
}

fn read_all(path: &str) -> Result<Vec<u8>, Error> {
    let (file, mut bytes, mut piece) = (Host.open(path)?, Vec::new(), vec![0; 16 << 10]);
    while let len @ 1.. = file.read_at(bytes.len() as u64, &mut piece)? {
        bytes.extend_from_slice(&piece[..len]);
    }
    Ok(bytes)
}
