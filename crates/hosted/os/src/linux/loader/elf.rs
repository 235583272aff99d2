//! The headers of an executable (System V ABI, chapters 4 and 5).

use super::space::{END, PAGE_LEN};
use crate::linux::kernel::error::{ENOEXEC, Error};
use crate::linux::kernel::files::encoding::path_text;

const HEADER_LEN: usize = 64;
const SEGMENT_LEN: usize = 56;

/// A larger alignment would only waste addresses.
const ALIGNMENT_MAX: usize = 1 << 30;

pub struct Elf {
    /// The path of the dynamic linker. A static program has none.
    pub linker: Option<String>,
    /// Whether it can run at any address.
    pub is_movable: bool,
    pub entry: usize,
    /// The position of the table of segments in the file.
    pub table: usize,
    pub segments: Vec<Segment>,
}

pub struct Segment {
    pub kind: u32,
    pub flags: u32,
    pub at: usize,
    pub address: usize,
    pub file_len: usize,
    pub len: usize,
    pub alignment: usize,
}

/// Why a program cannot start: the error of `execve`, and a text for the user.
#[derive(Debug)]
pub struct Refusal {
    pub error: Error,
    pub text: String,
}

impl From<Error> for Refusal {
    fn from(error: Error) -> Refusal {
        Refusal { error, text: error.to_string() }
    }
}

fn invalid(expected: &str) -> Refusal {
    Refusal { error: ENOEXEC, text: format!("expected {expected}") }
}

/// Reads a field of so many bytes.
fn field(bytes: &[u8], at: usize, len: usize) -> usize {
    bytes[at..at + len].iter().rev().fold(0, |number, byte| number << 8 | usize::from(*byte))
}

impl Elf {
    /// Reads the headers of a file with this length. `read` gets a position and a length within it.
    pub fn read(file_len: usize, read: impl Fn(usize, usize) -> Result<Vec<u8>, Error>) -> Result<Elf, Refusal> {
        let read = |at: usize, len: usize, what: &str| {
            let is_within = at.checked_add(len).is_some_and(|end| end <= file_len);
            if is_within { Ok(read(at, len)?) } else { Err(invalid(what)) }
        };
        let header = read(0, HEADER_LEN, "an ELF file or a script")?;
        let (kind, machine) = (field(&header, 16, 2) as u16, field(&header, 18, 2) as u16);
        if !header.starts_with(b"\x7fELF") {
            return Err(invalid("an ELF file or a script"));
        }
        if machine != libc::EM_X86_64 || header[libc::EI_CLASS] != libc::ELFCLASS64 {
            return Err(invalid(&format!("a program for x86-64, received one for the ELF machine {machine}")));
        }
        let table = field(&header, 32, 8);
        let segments = read(table, field(&header, 56, 2) * SEGMENT_LEN, "a whole table of segments")?;
        let segments: Vec<Segment> = segments.chunks(SEGMENT_LEN).map(Segment::read).collect();
        let mut elf =
            Elf { linker: None, is_movable: kind == libc::ET_DYN, entry: field(&header, 24, 8), table, segments };
        if ![libc::ET_DYN, libc::ET_EXEC].contains(&kind) || elf.entry == 0 || elf.loaded().next().is_none() {
            return Err(invalid("a program, received another kind of ELF file"));
        }
        if elf.entry >= END || !elf.loaded().all(|segment| segment.is_valid(file_len)) {
            return Err(invalid("segments within the file and within the memory"));
        }
        if let Some(segment) = elf.segments.iter().find(|segment| segment.kind == libc::PT_INTERP) {
            let path = read(segment.at, segment.file_len.min(libc::PATH_MAX as usize), "the path of a dynamic linker")?;
            elf.linker = Some(path_text(&path).trim_end_matches('\0').into());
        }
        Ok(elf)
    }

    pub fn loaded(&self) -> impl Iterator<Item = &Segment> {
        self.segments.iter().filter(|segment| segment.kind == libc::PT_LOAD)
    }

    /// The end of its last segment, and the alignment of its start.
    pub fn extent(&self) -> (usize, usize) {
        let end = self.loaded().map(|segment| segment.address + segment.len).max().unwrap_or_default();
        let alignment = self.loaded().map(|segment| segment.alignment).filter(|it| it.is_power_of_two()).max();
        (end, alignment.unwrap_or(1).clamp(PAGE_LEN, ALIGNMENT_MAX))
    }

    /// Returns what the auxiliary vector tells about it, once its addresses have grown by `base`.
    pub fn facts(&self, base: usize) -> [(u64, usize); 4] {
        let has_table = |segment: &&Segment| (segment.at..segment.at + segment.file_len).contains(&self.table);
        let table = self.loaded().find(has_table).map_or(0, |it| base + it.address + self.table - it.at);
        let count = self.segments.len();
        [
            (libc::AT_PHDR, table),
            (libc::AT_PHENT, SEGMENT_LEN),
            (libc::AT_PHNUM, count),
            (libc::AT_ENTRY, base + self.entry),
        ]
    }
}

impl Segment {
    fn read(bytes: &[u8]) -> Segment {
        let [at, address, file_len, len, alignment] = [8, 16, 32, 40, 48].map(|at| field(bytes, at, 8));
        Segment {
            kind: field(bytes, 0, 4) as u32,
            flags: field(bytes, 4, 4) as u32,
            at,
            address,
            file_len,
            len,
            alignment,
        }
    }

    /// Its protection for `mmap`.
    pub fn access(&self) -> i32 {
        let accesses = [(libc::PF_R, libc::PROT_READ), (libc::PF_W, libc::PROT_WRITE), (libc::PF_X, libc::PROT_EXEC)];
        accesses.into_iter().filter(|(flag, _)| self.flags & flag != 0).fold(0, |all, (_, access)| all | access)
    }

    fn is_valid(&self, file_len: usize) -> bool {
        let ends_before = |start: usize, len: usize, end: usize| start.checked_add(len).is_some_and(|sum| sum <= end);
        ends_before(self.address, self.len, END)
            && (self.file_len == 0 || ends_before(self.at, self.file_len, file_len))
            && self.file_len <= self.len
            && self.at % PAGE_LEN == self.address % PAGE_LEN
    }
}
