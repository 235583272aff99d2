//! The frames of a stack: the way from each one to its caller, and their source lines.

use std::convert::Infallible;

use gimli::{
    BaseAddresses, CfaRule, DwarfSections, EhFrame, EndianSlice, LittleEndian, RegisterRule, SectionId, UnwindContext,
    UnwindSection, X86_64,
};

use crate::elf::Elf;
use crate::{functions, go, names};

/// The registers that lead to the caller of a function.
#[derive(Clone, Copy)]
pub struct Registers {
    /// `rip`.
    pub instruction: u64,
    /// `rsp`.
    pub stack: u64,
    /// `rbp`.
    pub frame: u64,
}

/// A function that runs, with its present line.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Frame {
    /// The demangled name.
    pub function: Option<String>,
    /// The path as the compiler saw it, and the number.
    pub line: Option<(String, u32)>,
}

impl Registers {
    /// Returns those of the caller by the frame pointer, which Go and V8 keep. `read` returns a word of the stack.
    pub fn caller_by_frame_pointer(self, read: &dyn Fn(u64) -> Option<u64>) -> Option<Registers> {
        let stack = self.frame.checked_add(16)?;
        Some(Registers { instruction: read(stack - 8)?, stack, frame: read(self.frame)? })
    }
}

/// Returns the registers of the caller by `.eh_frame`.
pub fn caller(elf: &Elf, offset: u32, own: Registers, read: &dyn Fn(u64) -> Option<u64>) -> Option<Registers> {
    let (start, bytes) = functions::unwind_table(elf)?;
    let (table, bases) = (EhFrame::new(&bytes, LittleEndian), BaseAddresses::default().set_eh_frame(start));
    let mut context = UnwindContext::new();
    let row = table.unwind_info_for_address(&bases, &mut context, elf.address(offset)?, EhFrame::cie_from_offset);
    let Ok(row) = row else { return own.caller_by_frame_pointer(read) };
    let stack = match *row.cfa() {
        CfaRule::RegisterAndOffset { register: X86_64::RSP, offset } => own.stack.checked_add_signed(offset)?,
        CfaRule::RegisterAndOffset { register: X86_64::RBP, offset } => own.frame.checked_add_signed(offset)?,
        _ => return None,
    };
    let saved = |register| match row.register(register) {
        Some(RegisterRule::Offset(offset)) => read(stack.checked_add_signed(offset)?),
        _ => None,
    };
    Some(Registers { instruction: saved(X86_64::RA)?, stack, frame: saved(X86_64::RBP).unwrap_or(own.frame) })
}

/// Returns the frames at each offset, those of inlined functions first. An offset without debug information has none.
pub fn at(elf: &Elf, offsets: &[u32]) -> Vec<Vec<Frame>> {
    let addresses = offsets.iter().map(|offset| elf.address(*offset).unwrap_or_default());
    if let Some(table) = go::Table::find(elf) {
        return addresses.map(|address| Vec::from_iter(of_go(&table, address))).collect();
    }
    let load = |id: SectionId| elf.decompressed(elf.section(id.name())?);
    let Ok(sections) = DwarfSections::load(|id| Ok::<_, Infallible>(load(id).unwrap_or_default()));
    let dwarf = addr2line::Context::from_dwarf(sections.borrow(|bytes| EndianSlice::new(bytes, LittleEndian))).ok();
    let frames = |address| {
        let (mut frames, mut all) = (dwarf.as_ref()?.find_frames(address).skip_all_loads().ok()?, Vec::new());
        while let Ok(Some(addr2line::Frame { function, location, .. })) = frames.next() {
            all.push(Frame {
                function: function.and_then(|it| Some(names::demangled(&it.raw_name().ok()?))),
                line: location.and_then(|it| Some((it.file?.to_owned(), it.line?))),
            });
        }
        Some(all)
    };
    addresses.map(|address| frames(address).unwrap_or_default()).collect()
}

fn of_go(table: &go::Table, address: u64) -> Option<Frame> {
    let (function, mut line) = (table.functions().find(|function| function.addresses.contains(&address))?, None);
    table.lines(&function, &mut |addresses, file, number| {
        if addresses.contains(&address) {
            line = Some((file.to_owned(), number));
        }
    });
    Some(Frame { function: Some(String::from_utf8_lossy(function.name).into_owned()), line })
}
