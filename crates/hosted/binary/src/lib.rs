//! Finds the functions, basic blocks and breakpoint sites of an x86-64 ELF file, also of a stripped one.
//!
//! This crate is a part of `squall-async`, and its interface may change in any version. All offsets are offsets in the file.
//!
//! ```no_run
//! let file = std::fs::File::open("/usr/bin/etcd").expect("etcd is installed");
//! let binary = binary::Binary::read(file, None).expect("an x86-64 ELF file");
//! for site in binary.emulated() {
//!     println!("{:?} in {:?}", site.instruction, binary.function_at(site.offset));
//! }
//! ```
//!
//! # Map
//!
//! Each module uses only those below it.
//!
//! | module | holds |
//! |---|---|
//! | `source_map` | the functions and source lines that blocks belong to |
//! | `frames` | the frames of a stack, and their source lines |
//! | `detour` | a copy of the first instructions of a loop that can run elsewhere |
//! | `cache` | the sites of files that an earlier process has analysed |
//! | `sites` | the places where a breakpoint is useful and safe |
//! | `instruction` | the kinds of instructions |
//! | `functions` | the parts of a file that are known to be code |
//! | `names` | the names of functions |
//! | `dwarf` | the line tables of DWARF |
//! | `go` | Go's table of functions and lines |
//! | `elf` | segments, sections and symbols |

mod cache;
mod detour;
mod dwarf;
mod elf;
mod frames;
mod functions;
mod go;
mod instruction;
mod names;
mod sites;
mod source_map;

use std::fs::File;
use std::ops::Range;
use std::path::Path;
use std::sync::OnceLock;

pub use detour::Detour;
use elf::{Content, Elf};
pub use frames::{Frame, Registers};
pub use instruction::Instruction;
use names::Names;
use sites::Sites;
pub use sites::{Emulated, Site, offset_of};
pub use source_map::{Function, Line, SourceMap};

/// An analysed executable or shared library.
pub struct Binary {
    elf: Elf,
    identity: u64,
    is_go: bool,
    sites: Sites,
    names: OnceLock<Names>,
}

impl Binary {
    /// Analyses a file, or returns `None` if it is no x86-64 ELF file. The file stays open, and keeps its position.
    ///
    /// `cache` is a folder for the analyses of all processes. It never changes the result.
    pub fn read(file: File, cache: Option<&Path>) -> Option<Self> {
        Self::analyse(Elf::parse(Content::File(file))?, cache)
    }

    /// Analyses the content of a file that may change later.
    pub fn parse(bytes: Vec<u8>, cache: Option<&Path>) -> Option<Self> {
        Self::analyse(Elf::parse(Content::Memory(bytes))?, cache)
    }

    /// A hash of the executable segments. Stored cases depend on it.
    pub fn identity(&self) -> u64 {
        self.identity
    }

    /// Whether the file has Go's runtime.
    pub fn is_go(&self) -> bool {
        self.is_go
    }

    /// The instructions whose results depend on the processor, sorted. None of them is also a switch or a block.
    pub fn emulated(&self) -> &[Emulated] {
        &self.sites.emulated
    }

    /// The return sites and atomic instructions outside of Go's runtime, sorted by offset.
    pub fn switches(&self) -> &[Site] {
        &self.sites.switches
    }

    /// The starts of basic blocks, sorted by offset. A call ends a block, because it may never return.
    pub fn blocks(&self) -> &[Site] {
        &self.sites.blocks
    }

    /// Copies the first movable instructions from `head` on, which must be the offset of an instruction.
    pub fn detour(&self, head: u32) -> Option<Detour> {
        detour::at(&self.elf, &self.sites, head)
    }

    /// The demangled name of the function around an offset, without its parameters.
    pub fn function_at(&self, offset: u32) -> Option<String> {
        self.names().at(offset)
    }

    /// Returns the registers of the function that has called the one at an offset. `read` returns a word of the stack.
    pub fn caller(&self, offset: u32, own: Registers, read: &dyn Fn(u64) -> Option<u64>) -> Option<Registers> {
        frames::caller(&self.elf, offset, own, read)
    }

    /// Returns the functions that run at each offset, with their lines. Inlined ones come first.
    pub fn frames_at(&self, offsets: &[u32]) -> Vec<Vec<Frame>> {
        let mut all = frames::at(&self.elf, offsets);
        for (frames, offset) in all.iter_mut().zip(offsets).filter(|(frames, _)| frames.is_empty()) {
            frames.push(Frame { function: self.function_at(*offset), line: None });
        }
        all
    }

    /// Whether any function has a name or lines, here or in a separate debug file.
    pub fn is_described(&self) -> bool {
        self.is_go
            || self.elf.section(".debug_line").is_some()
            || !self.names().is_empty()
            || self.elf.debug_file().is_some()
    }

    /// Reads the names and line tables, also those of a separate debug file.
    pub fn source_map(&self) -> SourceMap {
        source_map::read(&self.elf, &self.sites)
    }

    /// These names reach the messages of failures, so they must not depend on installed debug files.
    fn names(&self) -> &Names {
        self.names.get_or_init(|| Names::read(&self.elf, None))
    }

    fn analyse(elf: Elf, cache: Option<&Path>) -> Option<Self> {
        let go = go::Table::find(&elf);
        let is_go = go.is_some();
        let functions = functions::find(&elf, go);
        let read = |segment: Range<u32>| Some((segment.start, elf.bytes(segment.start.into(), segment.len() as u64)?));
        let segments: Vec<(u32, Vec<u8>)> = elf.code().map(read).collect::<Option<_>>()?;
        let identity = segments.iter().fold(0, |hash, (_, code)| twox_hash::XxHash64::oneshot(hash, code));
        let find = || Sites::find(&segments, &functions);
        let sites = match cache {
            // A hash of the whole file would also read its gigabytes of debug information.
            Some(folder) => {
                let starts = Vec::from_iter(segments.iter().map(|(start, _)| start));
                cache::sites(folder, &(identity, starts, &functions), find)
            }
            None => find(),
        };
        Some(Self { elf, identity, is_go, sites, names: OnceLock::new() })
    }
}

/// Returns the content of a file and its hash. The file keeps its position.
pub fn content_of(file: File) -> Option<(Vec<u8>, u64)> {
    let content = Content::File(file);
    let bytes = content.bytes(0, content.size()?)?;
    let hash = twox_hash::XxHash64::oneshot(0, &bytes);
    Some((bytes, hash))
}
