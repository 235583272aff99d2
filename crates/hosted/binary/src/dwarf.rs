//! The line tables of DWARF.

use std::collections::BTreeMap;
use std::convert::Infallible;
use std::ops::Range;
use std::path::{Component, PathBuf};

use gimli::{DwarfSections, EndianSlice, LineProgramHeader, LineRow, LittleEndian, SectionId, UnitRef};

use crate::elf::Elf;

type Reader<'a> = EndianSlice<'a, LittleEndian>;

/// The line tables, and the units with their folders. Other sections are large, and need not be decompressed.
const NEEDED: [SectionId; 7] = [
    SectionId::DebugAbbrev,
    SectionId::DebugAddr,
    SectionId::DebugInfo,
    SectionId::DebugLine,
    SectionId::DebugLineStr,
    SectionId::DebugStr,
    SectionId::DebugStrOffsets,
];

/// Visits the addresses, the file and the line of each row.
pub fn lines(elf: &Elf, visit: &mut impl FnMut(Range<u64>, &str, u32)) {
    let load = |id: SectionId| elf.decompressed(elf.section(id.name()).filter(|_| NEEDED.contains(&id))?);
    let Ok(sections) = DwarfSections::load(|id| Ok::<_, Infallible>(load(id).unwrap_or_default()));
    let dwarf = sections.borrow(|bytes| EndianSlice::new(bytes, LittleEndian));
    let mut headers = dwarf.units();
    while let Ok(Some(header)) = headers.next() {
        if let Ok(unit) = dwarf.unit(header) {
            lines_of(unit.unit_ref(&dwarf), visit);
        }
    }
}

fn lines_of(unit: UnitRef<'_, Reader<'_>>, visit: &mut impl FnMut(Range<u64>, &str, u32)) {
    let Some(program) = unit.line_program.clone() else { return };
    let (mut rows, mut paths, mut last, mut is_discarded) = (program.rows(), BTreeMap::new(), None::<LineRow>, false);
    while let Ok(Some((header, row))) = rows.next_row() {
        if let Some(last) = last {
            let path = paths.entry(last.file_index()).or_insert_with(|| path(unit, header, &last));
            // The optimiser leaves several statements at one address. They run with the instruction there.
            let end = row.address().max(last.address().saturating_add((!row.end_sequence()).into()));
            if let (Some(path), Some(line), false) = (path, last.line(), is_discarded) {
                visit(last.address()..end, path, line.get() as u32);
            }
        } else {
            // The rows of a function that the linker has dropped count from 0, and may overlap real code.
            is_discarded = row.address() == 0;
        }
        last = (!row.end_sequence()).then_some(*row);
    }
}

fn path<'a>(unit: UnitRef<'_, Reader<'a>>, header: &LineProgramHeader<Reader<'a>>, row: &LineRow) -> Option<String> {
    let file = row.file(header)?;
    let folders = [header.directory(0), file.directory(header).filter(|_| file.directory_index() != 0)];
    let folders = folders.into_iter().filter_map(|folder| unit.attr_string(folder?).ok());
    let parts = folders.chain([unit.attr_string(file.path_name()).ok()?]);
    let joined: PathBuf = parts.map(|part| part.to_string_lossy().into_owned()).collect();
    // Units in different folders must agree on the path of a header.
    let mut path = PathBuf::new();
    for component in joined.components() {
        match component {
            Component::CurDir => {}
            Component::ParentDir if path.file_name().is_some() => _ = path.pop(),
            _ => path.push(component),
        }
    }
    Some(path.to_string_lossy().into_owned())
}
