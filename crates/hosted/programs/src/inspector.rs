//! Answers the questions of nodes about their machine code. Without the feature `breakpoints`, it knows no file.

use std::fs::File;
use std::time::Duration;

use os::code::{Breakpoints, Inspector, Location, SiteList, Sites};

#[cfg(feature = "breakpoints")]
use crate::code::{coverage, library, sites};

pub(crate) struct BinaryInspector;

#[cfg(feature = "breakpoints")]
impl Inspector for BinaryInspector {
    fn sites(&self, path: &str, file: File, wanted: &Breakpoints) -> Option<Sites> {
        let known = library::open(path, file)?;
        Some(sites::select(&known, wanted, detours(&known, wanted)))
    }

    fn switches(&self, file: u64, wanted: &Breakpoints) -> SiteList {
        let known = library::find(file).expect("the library forgets no file");
        sites::switches(&known, wanted, &detours(&known, wanted))
    }

    fn show_progress(&self) {
        campaign::show_progress();
    }

    fn on_this_machine(&self, limit: Duration) -> Duration {
        campaign::on_this_machine(limit)
    }

    fn keep_waiting(&self) {
        campaign::halt_if_abandoned();
    }

    fn entered(&self, mut blocks: Vec<Location>) {
        blocks.sort_unstable();
        for blocks in blocks.chunk_by(|one, other| one.file == other.file) {
            let offsets: Vec<u32> = blocks.iter().map(|block| block.offset).collect();
            library::find(blocks[0].file).iter().for_each(|known| coverage::entered(known, &offsets));
        }
    }
}

#[cfg(feature = "breakpoints")]
fn detours(known: &library::AnalysedBinary, wanted: &Breakpoints) -> Vec<os::code::Detour> {
    let file = known.binary.identity();
    let heads = wanted.loops.iter().filter(|head| head.file == stored_identity(file));
    sites::detours(known, heads.map(|head| (head.offset, place(Location { file, ..*head }))))
}

#[cfg(not(feature = "breakpoints"))]
impl Inspector for BinaryInspector {
    fn sites(&self, _: &str, _: File, _: &Breakpoints) -> Option<Sites> {
        None
    }

    fn switches(&self, _: u64, _: &Breakpoints) -> SiteList {
        SiteList::default()
    }

    fn show_progress(&self) {
        campaign::show_progress();
    }

    fn on_this_machine(&self, limit: Duration) -> Duration {
        campaign::on_this_machine(limit)
    }

    fn keep_waiting(&self) {
        campaign::halt_if_abandoned();
    }

    fn entered(&self, _: Vec<Location>) {}
}

/// Whether the campaign measures the coverage of executables.
pub(crate) fn covers() -> bool {
    #[cfg(feature = "breakpoints")]
    return coverage::is_on();
    #[cfg(not(feature = "breakpoints"))]
    false
}

/// The identity of a file as a case has it. JavaScript and `jq` round larger numbers.
pub(crate) fn stored_identity(identity: u64) -> u64 {
    identity >> 16
}

/// Returns the first instruction in the [body](os::code::Suspect::body) of a loop at which its rounds can be counted without a trap.
pub(crate) fn cheapest_site(head: Location, body: u32) -> Location {
    let sites = (0..u32::BITS).filter(|distance| body >> distance & 1 == 1);
    sites.map(|distance| Location { offset: head.offset + distance, ..head }).find(has_room_for_jump).unwrap_or(head)
}

#[cfg(feature = "breakpoints")]
fn has_room_for_jump(site: &Location) -> bool {
    library::find(site.file)
        .and_then(|known| known.binary.detour(site.offset))
        .is_some_and(|detour| detour.original.len() >= 5)
}

#[cfg(not(feature = "breakpoints"))]
fn has_room_for_jump(_: &Location) -> bool {
    false
}

/// Returns a text such as `libc.so.6+0x8f2a0`.
pub(crate) fn address(location: Location) -> String {
    #[cfg(feature = "breakpoints")]
    if let Some(known) = library::find(location.file) {
        return format!("{}+{:#x}", known.name.rsplit('/').next().unwrap_or_default(), location.offset);
    }
    format!("{:#x}", location.offset)
}

/// The same with the function, if the file has its name.
pub(crate) fn place(location: Location) -> String {
    #[cfg(feature = "breakpoints")]
    if let Some(function) = library::find(location.file).and_then(|known| known.binary.function_at(location.offset)) {
        return format!("`{function}` ({})", address(location));
    }
    address(location)
}
