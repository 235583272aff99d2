//! The headers of an executable (System V ABI, chapters 4 and 5).

use std::fs::File;
use std::io;
use std::os::unix::fs::FileExt;
use std::path::{Path, PathBuf};

use super::space::{END, PAGE_LEN};

const HEADER_LEN: usize = 64;
pub const SEGMENT_LEN: usize = 56;

pub struct Elf {
    pub file: File,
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

fn invalid(expected: &str) -> io::Error {
    io::Error::other(format!("expected {expected}"))
}

/// Reads a field of so many bytes.
fn field(bytes: &[u8], at: usize, len: usize) -> usize {
    bytes[at..at + len].iter().rev().fold(0, |number, byte| number << 8 | usize::from(*byte))
}

impl Elf {
    pub fn open(path: &Path) -> io::Result<Elf> {
        let file = File::open(path)?;
        let file_len = file.metadata()?.len() as usize;
        let read = |at: usize, len: usize, what: &str| {
            let mut bytes = vec![0; len];
            let is_within = at.checked_add(len).is_some_and(|end| end <= file_len);
            if is_within { file.read_exact_at(&mut bytes, at as u64).and(Ok(bytes)) } else { Err(invalid(what)) }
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
        let elf = Elf { file, is_movable: kind == libc::ET_DYN, entry: field(&header, 24, 8), table, segments };
        if ![libc::ET_DYN, libc::ET_EXEC].contains(&kind) || elf.entry == 0 || elf.loaded().next().is_none() {
            return Err(invalid("a program, received another kind of ELF file"));
        }
        if elf.entry >= END || !elf.loaded().all(|segment| segment.is_valid(file_len)) {
            return Err(invalid("segments within the file and within the memory"));
        }
        Ok(elf)
    }

    pub fn loaded(&self) -> impl Iterator<Item = &Segment> {
        self.segments.iter().filter(|segment| segment.kind == libc::PT_LOAD)
    }

    /// Returns the path of the dynamic linker. A static program has none.
    pub fn linker(&self) -> io::Result<Option<PathBuf>> {
        let Some(segment) = self.segments.iter().find(|segment| segment.kind == libc::PT_INTERP) else {
            return Ok(None);
        };
        let mut path = vec![0; segment.file_len.min(libc::PATH_MAX as usize)];
        self.file.read_exact_at(&mut path, segment.at as u64)?;
        Ok(Some(String::from_utf8_lossy(&path).trim_end_matches('\0').into()))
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

    fn is_valid(&self, file_len: usize) -> bool {
        let ends_before = |start: usize, len: usize, end: usize| start.checked_add(len).is_some_and(|sum| sum <= end);
        ends_before(self.address, self.len, END)
            && (self.file_len == 0 || ends_before(self.at, self.file_len, file_len))
            && self.file_len <= self.len
            && self.at % PAGE_LEN == self.address % PAGE_LEN
    }
}
