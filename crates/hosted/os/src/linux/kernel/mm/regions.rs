//! All regions of an executable's address space, as `/proc/PID/maps` lists them.

use std::collections::BTreeMap;
use std::ffi::c_int;
use std::ops::Range;
use std::rc::Rc;

use crate::linux::kernel::files::host::Mirror;

#[derive(Clone, PartialEq, Eq)]
pub enum Backing {
    Anonymous,
    Heap,
    Stack,
    Vdso,
    File {
        path: Rc<str>,
        device: u64,
        inode: u64,
        /// The address that the first byte of the file would have. So the parts of a split region stay equal.
        origin: usize,
    },
}

#[derive(Clone, PartialEq, Eq)]
pub struct Region {
    pub access: c_int,
    pub is_shared: bool,
    pub backing: Backing,
    pub view: Option<View>,
    /// `MADV_DONTFORK` and `MADV_WIPEONFORK`. The real kernel must not know them, because a snapshot is a real fork.
    pub is_lost_at_fork: bool,
    pub is_wiped_at_fork: bool,
}

/// The mirror that a region shows. It keeps the descriptor open, so that a snapshot can copy the memory.
#[derive(Clone)]
pub struct View {
    pub mirror: Rc<dyn Mirror>,
    /// The address that its first byte would have.
    pub origin: usize,
}

impl PartialEq for View {
    fn eq(&self, other: &View) -> bool {
        Rc::ptr_eq(&self.mirror, &other.mirror) && self.origin == other.origin
    }
}

impl Eq for View {}

impl Region {
    /// Returns a private one.
    pub fn new(access: c_int, backing: Backing) -> Region {
        Region { access, is_shared: false, backing, view: None, is_lost_at_fork: false, is_wiped_at_fork: false }
    }

    /// Whether it can have breakpoints.
    pub fn is_code(&self) -> bool {
        self.access & libc::PROT_EXEC != 0 && !self.is_shared
    }

    /// Whether processes can race for it.
    pub fn is_contested(&self) -> bool {
        self.access & libc::PROT_WRITE != 0 && self.is_shared
    }

    /// Whether it counts for `RLIMIT_DATA`.
    pub fn is_data(&self) -> bool {
        self.access & libc::PROT_WRITE != 0 && !self.is_shared && self.backing != Backing::Stack
    }
}

/// The start and the properties of each region, by its end. Equal neighbours are one region.
#[derive(Clone, Default)]
pub struct Regions(BTreeMap<usize, (usize, Region)>);

impl Regions {
    /// The regions that end after an address.
    pub fn from(&self, address: usize) -> impl Iterator<Item = (Range<usize>, &Region)> {
        self.0.range(address.saturating_add(1)..).map(|(end, (start, region))| (*start..*end, region))
    }

    /// The parts of regions within some addresses.
    pub fn within(&self, Range { start, end }: Range<usize>) -> impl Iterator<Item = (Range<usize>, &Region)> {
        let parts = self.from(start).map(move |(own, region)| (own.start.max(start)..own.end.min(end), region));
        parts.take_while(|(part, _)| !part.is_empty())
    }

    pub fn is_free(&self, addresses: Range<usize>) -> bool {
        self.within(addresses).next().is_none()
    }

    /// Whether some bytes lie in one writable region that shows no file and is not shared.
    pub(super) fn is_private_memory(&self, start: usize, len: usize) -> bool {
        self.from(start).next().is_some_and(|(own, region)| {
            let is_plain = !region.is_shared && !matches!(region.backing, Backing::File { .. });
            is_plain && region.access & libc::PROT_WRITE != 0 && own.start <= start && len <= own.end - start
        })
    }

    /// The first free addresses of a length within an area.
    pub fn gap(&self, area: Range<usize>, len: usize, alignment: usize) -> Option<usize> {
        let mut start = area.start.next_multiple_of(alignment);
        for (taken, _) in self.within(area.clone()) {
            if taken.start.saturating_sub(start) >= len {
                break;
            }
            start = taken.end.next_multiple_of(alignment);
        }
        (start.checked_add(len)? <= area.end).then_some(start)
    }

    pub fn remove(&mut self, addresses: &Range<usize>) {
        for cut in [addresses.start, addresses.end] {
            if let Some((_, (start, region))) =
                self.0.range_mut(cut + 1..).next().filter(|(_, (start, _))| *start < cut)
            {
                let lower = (std::mem::replace(start, cut), region.clone());
                self.0.insert(cut, lower);
            }
        }
        self.0.extract_if(addresses.start + 1..addresses.end + 1, |_, _| true).for_each(drop);
    }

    /// Puts a region in place of all that was at its addresses.
    pub fn insert(&mut self, addresses: Range<usize>, region: Region) {
        self.remove(&addresses);
        let lower = self.0.extract_if(addresses.start..=addresses.start, |_, (_, other)| *other == region).next();
        let upper =
            self.from(addresses.end).next().filter(|(own, other)| own.start == addresses.end && **other == region);
        let (start, end) =
            (lower.map_or(addresses.start, |(_, (start, _))| start), upper.map_or(addresses.end, |(own, _)| own.end));
        self.0.insert(end, (start, region));
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    proptest! {
        #[test]
        fn regions_agree_with_a_list_of_pages(changes in prop::collection::vec((0..24usize, 1..9usize, 0..3), 0..20)) {
            let (mut regions, mut pages) = (Regions::default(), [0; 32]);
            for (start, len, access) in changes {
                pages[start..start + len].fill(access);
                match access {
                    0 => regions.remove(&(start..start + len)),
                    _ => regions.insert(start..start + len, Region::new(access, Backing::Heap)),
                }
                let listed = Vec::from_iter(regions.from(0).map(|(own, region)| vec![region.access; own.len()]));
                prop_assert_eq!(listed, Vec::from_iter(pages.chunk_by(|a, b| a == b).filter(|run| run[0] != 0)));
                let gap = (4..=32 - len).step_by(2).find(|at| pages[*at..at + len].iter().all(|page| *page == 0));
                prop_assert_eq!(regions.gap(3..32, len, 2), gap);
            }
        }
    }
}
