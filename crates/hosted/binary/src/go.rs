//! Go's `pclntab`. The runtime needs it for its stack traces, so a stripped program keeps it.
//!
//! The package `debug/gosym` of Go's standard library defines the formats.

use std::ops::Range;

use gimli::{EndianSlice, LittleEndian, Reader};

use crate::elf::{Elf, string};

// The indices of fields in the record of a function.
const FILES_FIELD: u64 = 4;
const LINES_FIELD: u64 = 5;
const UNIT_FIELD: u64 = 7;

pub struct Table {
    bytes: Vec<u8>,
    layout: Layout,
}

pub struct Function<'a> {
    pub addresses: Range<u64>,
    pub name: &'a [u8],
    /// The position of the 32-bit fields of its record.
    fields: u64,
}

/// The first version of Go with a format. That of 1.20 differs from 1.18 only in fields that are not read here.
#[derive(Clone, Copy, PartialEq)]
enum Format {
    Go2,
    Go16,
    Go18,
}

/// The header, with the positions of the parts of the table.
struct Layout {
    format: Format,
    count: u64,
    /// The address from which those of functions count.
    text: u64,
    names: u64,
    /// For each number of a file, the position of its path in `paths`.
    files: u64,
    paths: u64,
    /// The tables that map addresses to values.
    values: u64,
    /// For each function, its address and the position of its record.
    index: u64,
    records: u64,
}

impl Table {
    pub fn find(elf: &Elf) -> Option<Self> {
        let own = elf.section(".gopclntab").or_else(|| elf.section(".data.rel.ro.gopclntab"));
        // An external linker merges the table of a position-independent file with other data.
        let section = own.or_else(|| elf.section(".noptrdata").and(elf.section(".data.rel.ro")))?;
        let mut bytes = elf.relocated(section)?;
        let (start, mut layout) =
            (0..bytes.len()).step_by(8).find_map(|at| Some((at, Layout::parse(&bytes[at..])?)))?;
        bytes.drain(..start);
        if layout.format == Format::Go18 && layout.text == 0 {
            // Since Go 1.26, only `moduledata` has the address. Its field `minpc` confirms that the fields have not moved.
            let module = elf.relocated(elf.section(".go.module")?)?;
            let first = number(&bytes, layout.index, 4)?;
            layout.text =
                number(&module, 22 * 8, 8).filter(|text| text.checked_add(first) == number(&module, 20 * 8, 8))?;
        }
        Some(Self { bytes, layout })
    }

    pub fn functions(&self) -> impl Iterator<Item = Function<'_>> {
        (0..self.layout.count).map_while(|index| self.layout.function(&self.bytes, index))
    }

    /// Visits the addresses, the file and the line of each piece of a function. It stops at damaged data.
    pub fn lines(&self, function: &Function<'_>, visit: &mut impl FnMut(Range<u64>, &str, u32)) -> Option<()> {
        let Self { bytes, layout } = self;
        let field = |index: u64| number(bytes, function.fields + 4 * index, 4);
        let first_file = if layout.format == Format::Go2 { 0 } else { field(UNIT_FIELD)? };
        let mut start = function.addresses.start;
        let mut lines = self.values(field(LINES_FIELD)?, start)?.peekable();
        for (file_end, file) in self.values(field(FILES_FIELD)?, start)? {
            let path = number(bytes, layout.files + 4 * (first_file + u64::from(file)), 4)?;
            let path = String::from_utf8_lossy(string(bytes, layout.paths + path));
            while start < file_end {
                let (line_end, line) = *lines.peek()?;
                let end = line_end.min(file_end);
                if line.cast_signed() > 0 {
                    visit(start..end, &path, line);
                }
                lines.next_if(|_| end == line_end);
                start = end;
            }
        }
        Some(())
    }

    /// Decodes a table into the end and the value of each range of addresses. It stores differences, those of values in zigzag form.
    fn values(&self, table: u64, start: u64) -> Option<impl Iterator<Item = (u64, u32)>> {
        let bytes = self.bytes.get((self.layout.values + table) as usize..).filter(|_| table != 0)?;
        let (mut reader, mut end, mut value) = (EndianSlice::new(bytes, LittleEndian), start, u32::MAX);
        Some(std::iter::from_fn(move || {
            let change = reader.read_uleb128_u32().ok().filter(|change| *change != 0 || end == start)?;
            value = value.wrapping_add((change >> 1) ^ (change & 1).wrapping_neg());
            end = end.checked_add(reader.read_uleb128().ok()?)?;
            Some((end, value))
        }))
    }
}

impl Layout {
    fn parse(bytes: &[u8]) -> Option<Self> {
        let [magic, 0xff, 0xff, 0xff, 0, 0, 1, 8, ..] = bytes else { return None };
        let word = |index: u64| number(bytes, 8 + 8 * index, 8).filter(|word| *word < bytes.len() as u64);
        let count = word(0)?;
        let split = |format, text, first| {
            let index = word(first + 4)?;
            let (files, paths, values) = (word(first + 1)?, word(first + 2)?, word(first + 3)?);
            Some(Self { format, count, text, names: word(first)?, files, paths, values, index, records: index })
        };
        let layout = match magic {
            0xfb => {
                let files = number(bytes, 16 + (2 * count + 1) * 8, 4)?;
                Self {
                    format: Format::Go2,
                    count,
                    text: 0,
                    names: 0,
                    files,
                    paths: 0,
                    values: 0,
                    index: 16,
                    records: 0,
                }
            }
            0xfa => split(Format::Go16, 0, 2)?,
            0xf0 | 0xf1 => split(Format::Go18, number(bytes, 24, 8)?, 3)?,
            _ => return None,
        };
        layout.function(bytes, 0).map(|_| layout)
    }

    fn function<'a>(&self, bytes: &'a [u8], index: u64) -> Option<Function<'a>> {
        let size = if self.format == Format::Go18 { 4 } else { 8 };
        let entry = |part: u64| number(bytes, self.index + (2 * index + part) * size, size);
        let (start, record, end) = (entry(0)?, self.records.checked_add(entry(1)?)?, entry(2)?);
        // Each record repeats its address, which tells a table from other data.
        if number(bytes, record, size)? != start {
            return None;
        }
        let fields = record + size;
        let name = string(bytes, self.names + number(bytes, fields, 4)?);
        Some(Function { addresses: self.text.checked_add(start)?..self.text.checked_add(end)?, name, fields })
    }
}

fn number(bytes: &[u8], at: u64, size: u64) -> Option<u64> {
    let bytes = bytes.get(at as usize..)?.get(..size as usize)?;
    Some(bytes.iter().rev().fold(0, |number, byte| number << 8 | u64::from(*byte)))
}
