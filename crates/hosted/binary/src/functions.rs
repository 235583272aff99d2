//! The parts of a file that are known to be code. A sweep over `.text` would also hit constants, such as those of OpenSSL.

use std::collections::BTreeSet;
use std::ops::Range;

use gimli::{BaseAddresses, CieOrFde, EhFrame, EhFrameHdr, LittleEndian, UnwindSection};
use serde::Serialize;

use crate::elf::Elf;
use crate::go;

/// Go never preempts a goroutine in these packages.
const GO_RUNTIME: [&[u8]; 3] = [b"runtime.", b"runtime/", b"internal/runtime"];

/// V8 copies these functions to another address, where a breakpoint would be unknown.
const V8_BUILTINS: &[u8] = b"Builtins_";

#[derive(Serialize)]
pub struct Function {
    pub offsets: Range<u32>,
    pub is_preemptible: bool,
}

/// Returns the functions, sorted and disjoint.
pub fn find(elf: &Elf, go: Option<go::Table>) -> Vec<Function> {
    let mut all = unwound(elf).unwrap_or_default();
    let (mut copied, mut of_runtime) = (BTreeSet::new(), BTreeSet::new());
    elf.symbols(|addresses, name| {
        if name.starts_with(V8_BUILTINS) {
            copied.insert(addresses.start);
        }
        all.push(addresses);
    });
    for function in go.iter().flat_map(go::Table::functions) {
        if GO_RUNTIME.iter().any(|prefix| function.name.starts_with(prefix)) {
            of_runtime.insert(function.addresses.start);
        }
        all.push(function.addresses);
    }
    all.retain(|addresses| !copied.contains(&addresses.start));
    let function = |addresses: Range<u64>| {
        Some(Function { is_preemptible: !of_runtime.contains(&addresses.start), offsets: elf.offsets(addresses)? })
    };
    let mut functions: Vec<Function> = all.into_iter().filter_map(function).collect();
    // The shortest extent wins, because the symbol of a function in assembly may include its constants.
    functions.sort_by_key(|function| (function.offsets.start, function.offsets.end));
    functions.dedup_by(|next, kept| next.offsets.start < kept.offsets.end);
    functions
}

/// The addresses of the functions in `.eh_frame`.
fn unwound(elf: &Elf) -> Option<Vec<Range<u64>>> {
    let (address, bytes) = unwind_table(elf)?;
    let (table, bases) = (EhFrame::new(&bytes, LittleEndian), BaseAddresses::default().set_eh_frame(address));
    let (mut entries, mut functions) = (table.entries(&bases), Vec::new());
    while let Ok(Some(entry)) = entries.next() {
        // The entry of a signal restorer begins a byte early, and unwinders know it by its bytes.
        if let CieOrFde::Fde(entry) = entry
            && let Ok(entry) = entry.parse(EhFrame::cie_from_offset)
            && !entry.is_signal_trampoline()
        {
            functions.push(entry.initial_address()..entry.end_address());
        }
    }
    Some(functions)
}

pub fn unwind_table(elf: &Elf) -> Option<(u64, Vec<u8>)> {
    if let Some(section) = elf.section(".eh_frame") {
        return Some((section.sh_addr.get(object::LittleEndian), elf.data(section)?));
    }
    let header = elf.unwind_header()?;
    let (bytes, bases) = (elf.loaded_from(header)?, BaseAddresses::default().set_eh_frame_hdr(header));
    let address = EhFrameHdr::new(&bytes, LittleEndian).parse(&bases, 8).ok()?.eh_frame_ptr().direct().ok()?;
    Some((address, elf.loaded_from(address)?))
}
