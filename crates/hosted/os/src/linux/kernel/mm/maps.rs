//! The regions of an address space that show files of the node.

use std::collections::BTreeMap;
use std::ffi::c_int;
use std::ops::Range;

use libc::PROT_WRITE;

use crate::disk::FileId;
use crate::linux::kernel::Kernel;
use crate::linux::kernel::base::Id;
use crate::linux::kernel::error::{ENOMEM, Error};

/// The addresses at which files are mapped, unless an executable chooses others. A filter recognises them by their highest bits.
pub const ADDRESSES: Range<usize> = 0x2000_0000_0000..0x4000_0000_0000;

pub const PAGE_LEN: usize = 4_096;

/// A range of addresses that shows a part of a file.
#[derive(Clone, Copy)]
pub struct Map {
    pub start: usize,
    pub len: usize,
    pub file: FileId,
    /// The open file. It keeps its locks until its last map is gone.
    pub object: Id,
    /// The position in the file.
    pub at: u64,
    /// The protection that the program has asked for.
    pub access: c_int,
    pub is_shared: bool,
    /// Whether the file was open for writing.
    pub is_writable: bool,
}

impl Map {
    /// The protection of a page that is not dirty.
    pub fn clean_access(&self) -> c_int {
        if self.is_shared && self.access & PROT_WRITE != 0 {
            self.access & !PROT_WRITE | libc::PROT_READ
        } else {
            self.access
        }
    }

    /// The file is held too, because a stop closes all objects.
    pub fn hold(&self, kernel: &mut Kernel) {
        kernel.machine.hold(self.object);
        kernel.machine.files.hold(self.file);
    }

    pub fn release(&self, kernel: &mut Kernel) {
        kernel.machine.release(self.object);
        kernel.machine.files.release(self.file, &mut kernel.machine.base);
    }

    /// The part of it within some addresses.
    fn within(&self, addresses: &Range<usize>) -> Option<Map> {
        let (start, end) = (self.start.max(addresses.start), (self.start + self.len).min(addresses.end));
        (start < end).then(|| Map { start, len: end - start, at: self.at + (start - self.start) as u64, ..*self })
    }
}

pub struct Maps {
    by_start: BTreeMap<usize, Map>,
    /// The addresses of the pages that are not protected.
    pub dirty: Vec<usize>,
    /// The first address that was never used.
    unused: usize,
}

impl Default for Maps {
    fn default() -> Maps {
        Maps { by_start: BTreeMap::new(), dirty: Vec::new(), unused: ADDRESSES.start }
    }
}

impl Maps {
    /// Returns those of a child. No page may be dirty.
    pub fn inherit(&self, kernel: &mut Kernel) -> Maps {
        self.by_start.values().for_each(|map| map.hold(kernel));
        Maps { by_start: self.by_start.clone(), dirty: Vec::new(), unused: self.unused }
    }

    /// Returns the address for a new map: one that was never used, or else the first gap.
    pub fn reserve(&self, len: usize) -> Result<usize, Error> {
        let ends = self.by_start.range(ADDRESSES).map(|(_, map)| map.start + map.len);
        let is_free = |start: &usize| {
            let end = start.checked_add(len).filter(|end| *end <= ADDRESSES.end);
            end.is_some_and(|end| self.by_start.range(*start..end).next().is_none())
        };
        [self.unused, ADDRESSES.start].into_iter().chain(ends).find(is_free).ok_or(ENOMEM)
    }

    /// The parts of maps within some addresses.
    pub fn within(&self, addresses: &Range<usize>) -> Vec<Map> {
        let before = self.by_start.range(..addresses.end).rev().map(|(_, map)| map);
        let mut parts: Vec<Map> = before.map_while(|map| map.within(addresses)).collect();
        parts.reverse();
        parts
    }

    /// Whether Linux would have a single map at these addresses.
    pub fn is_one(&self, addresses: &Range<usize>) -> bool {
        let parts = self.within(addresses);
        let traits = |it: &Map| (it.object, it.access, it.is_shared, it.at.wrapping_sub(it.start as u64));
        parts.iter().map(|part| part.len).sum::<usize>() == addresses.len()
            && parts.iter().all(|part| traits(part) == traits(&parts[0]))
    }

    /// Notes a map in place of all that was at its addresses.
    pub fn add(&mut self, map: Map, kernel: &mut Kernel) {
        map.hold(kernel);
        self.forget(&(map.start..map.start + map.len), kernel);
        if ADDRESSES.contains(&map.start) {
            self.unused = self.unused.max(map.start + map.len);
        }
        self.by_start.insert(map.start, map);
    }

    pub fn forget(&mut self, addresses: &Range<usize>, kernel: &mut Kernel) {
        for part in self.within(addresses) {
            let start = *self.by_start.range(..=part.start).next_back().expect("a part has a whole").0;
            let whole = self.by_start.remove(&start).expect("it was there a moment ago");
            for rest in [0..addresses.start, addresses.end..usize::MAX].iter().filter_map(|it| whole.within(it)) {
                rest.hold(kernel);
                self.by_start.insert(rest.start, rest);
            }
            whole.release(kernel);
        }
    }

    pub fn overlaps(&self, addresses: &Range<usize>) -> bool {
        self.by_start.range(..addresses.end).next_back().is_some_and(|(_, map)| map.within(addresses).is_some())
    }

    pub fn all(&self) -> impl Iterator<Item = &Map> {
        self.by_start.values()
    }

    pub fn page(&self, address: usize) -> Option<Map> {
        self.by_start.range(..=address).next_back()?.1.within(&(address..address + PAGE_LEN))
    }
}
