//! Go's `pclntab`. The runtime needs it for its stack traces, so a stripped program keeps it.
//!
//! The package `debug/gosym` of Go's standard library defines the formats.

use std::ops::Range;

use crate::elf::{Elf, string};

pub struct Table {
    bytes: Vec<u8>,
    layout: Layout,
}

pub struct Function<'a> {
    pub addresses: Range<u64>,
    pub name: &'a [u8],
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
}

impl Layout {
    fn parse(bytes: &[u8]) -> Option<Self> {
        let [magic, 0xff, 0xff, 0xff, 0, 0, 1, 8, ..] = bytes else { return None };
        let word = |index: u64| number(bytes, 8 + 8 * index, 8).filter(|word| *word < bytes.len() as u64);
        let count = word(0)?;
        let split = |format, text, first| {
            let index = word(first + 4)?;
            Some(Self { format, count, text, names: word(first)?, index, records: index })
        };
        let layout = match magic {
            0xfb => Self { format: Format::Go2, count, text: 0, names: 0, index: 16, records: 0 },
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
        Some(Function { addresses: self.text.checked_add(start)?..self.text.checked_add(end)?, name })
    }
}

fn number(bytes: &[u8], at: u64, size: u64) -> Option<u64> {
    let bytes = bytes.get(at as usize..)?.get(..size as usize)?;
    Some(bytes.iter().rev().fold(0, |number, byte| number << 8 | u64::from(*byte)))
}
