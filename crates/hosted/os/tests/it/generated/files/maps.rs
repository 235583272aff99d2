//! The pages that a sequence has mapped. No call reaches other memory, and no access faults.
//!
//! `m` and `n` are slots for maps, and `m+4096` is an address in one. `load ADDRESS buf:LEN` and `store ADDRESS data:LEN` copy.
//! `mremap ADDRESS LEN FLAGS` leaves out the old length, which is that of the whole map.

use std::ffi::CString;
use std::ops::Range;
use std::ptr;

use super::super::call::call;
use super::super::constants;
use super::inodes::Status;

const PAGE: i64 = 4_096;

#[derive(Clone, Copy)]
struct Page {
    protection: i64,
    /// A descriptor with `O_PATH`, which tells the size of the file. It holds no lock, and its end releases none.
    probe: i64,
    position: i64,
}

#[derive(Default)]
struct Map {
    start: i64,
    pages: Vec<Option<Page>>,
}

#[derive(Default)]
pub struct Maps {
    slots: [Map; 2],
    probes: Vec<i64>,
}

/// A slot, and an offset in its map.
#[derive(Clone, Copy)]
pub struct Place(usize, i64);

impl Place {
    pub fn parse(word: &str) -> Option<Place> {
        let (slot, offset) = word.split_once('+').unwrap_or((word, "0"));
        Some(Place(["m", "n"].iter().position(|name| *name == slot)?, offset.parse().ok()?))
    }

    fn pages(self, len: i64) -> Range<usize> {
        (self.1 / PAGE) as usize..((self.1 + len) as usize).div_ceil(PAGE as usize)
    }
}

impl Maps {
    pub fn address(&self, Place(slot, offset): Place) -> i64 {
        self.slots[slot].start + offset
    }

    /// The pages of a range, if all of them are mapped. An empty range needs the page at its start.
    fn pages(&self, place: Place, len: i64) -> Option<Vec<Page>> {
        self.slots[place.0].pages.get(place.pages(len.max(1)))?.iter().copied().collect()
    }

    /// Makes a call whose first word is an address. Returns none if that would not be safe, or could not be compared.
    pub fn call(&mut self, name: &str, place: Place, registers: &[i64]) -> Option<Result<i64, i64>> {
        let len = registers[1];
        match name {
            "load" | "store" => return self.copy(place, registers[1], registers[2], name == "store").map(Ok),
            "mremap" => return self.remap(place, registers),
            _ => {}
        }
        self.pages(place, len)?;
        let result = call(constants::value(name), registers);
        let pages = &mut self.slots[place.0].pages[place.pages(len)];
        match (name, result) {
            ("munmap", Ok(_)) => pages.fill(None),
            ("mprotect", Ok(_)) => pages.iter_mut().flatten().for_each(|page| page.protection = registers[2]),
            // The pages before the first refusal have changed, so only the rights in both states are safe.
            ("mprotect", Err(_)) => pages.iter_mut().flatten().for_each(|page| page.protection &= registers[2]),
            ("mmap", Ok(_)) => {
                let new = self.describe_pages(registers);
                self.slots[place.0].pages[place.pages(len)].copy_from_slice(&new);
            }
            _ => {}
        }
        Some(result)
    }

    /// Calls `mmap` without an address. The new map replaces that in the slot.
    pub fn map(&mut self, Place(slot, _): Place, registers: &[i64]) -> Result<i64, i64> {
        assert!(registers[0] == 0 && registers[3] & i64::from(libc::MAP_FIXED) == 0);
        let start = call(libc::SYS_mmap, registers)?;
        self.slots[slot] = Map { start, pages: self.describe_pages(registers) };
        Ok(start)
    }

    fn describe_pages(&mut self, registers: &[i64]) -> Vec<Option<Page>> {
        let &[_, len, protection, _, descriptor, position] = registers else { panic!("mmap has six arguments") };
        let path = CString::new(format!("/proc/self/fd/{descriptor}")).unwrap();
        let low = call(libc::SYS_open, &[path.as_ptr().expose_provenance() as i64, libc::O_PATH.into()]);
        let low = low.expect("the descriptor is open");
        let probe = call(libc::SYS_fcntl, &[low, libc::F_DUPFD.into(), low + 100]).expect("a descriptor is free");
        call(libc::SYS_close, &[low]).expect("the descriptor is open");
        self.probes.push(probe);
        let page = |offset| Some(Page { protection, probe, position: position + offset });
        (0..len).step_by(PAGE as usize).map(page).collect()
    }

    /// Changes the size of a whole map. Whether it can grow in place depends on its neighbours, so it must be free to move.
    fn remap(&mut self, place: Place, registers: &[i64]) -> Option<Result<i64, i64>> {
        let (old, new, flags) = (self.slots[place.0].pages.len() as i64 * PAGE, registers[1], registers[2]);
        let pages = self.pages(Place(place.0, 0), old)?;
        let first = pages[0];
        // Linux can join the pages of two calls of `mmap`, or not.
        let is_one = pages.iter().all(|page| page.probe == first.probe);
        if !is_one || place.1 >= PAGE || (new > old && flags == 0) {
            return None;
        }
        let result = call(libc::SYS_mremap, &[registers[0], old, new, flags]);
        if let Ok(start) = result {
            let added = |offset| Page { position: first.position + offset, ..first };
            let page = |offset| Some(pages.get((offset / PAGE) as usize).copied().unwrap_or_else(|| added(offset)));
            let map = &mut self.slots[place.0];
            (map.start, map.pages) = (start, (0..new).step_by(PAGE as usize).map(page).collect());
        }
        Some(result)
    }

    /// Copies the part of a range that is within the file, and returns its length.
    fn copy(&self, place: Place, buffer: i64, len: i64, stores: bool) -> Option<i64> {
        let right = i64::from(if stores { libc::PROT_WRITE } else { libc::PROT_READ });
        let mut done = 0;
        while done < len {
            let (at, offset) = (Place(place.0, place.1 + done), (place.1 + done) % PAGE);
            let Some(page) = self.pages(at, 1).map(|pages| pages[0]).filter(|page| page.protection & right != 0) else {
                break;
            };
            let in_file = Status::of_descriptor(page.probe)?.len as i64 - page.position - offset;
            let part = (len - done).min(PAGE - offset).min(in_file);
            if part <= 0 {
                break;
            }
            let [mapped, own] = [self.address(at), buffer + done]
                .map(|address| ptr::with_exposed_provenance_mut::<u8>(address as usize));
            let (from, to) = if stores { (own, mapped) } else { (mapped, own) };
            // SAFETY: the page is mapped with this right and lies within its file, and the buffer has the stated length.
            unsafe { ptr::copy_nonoverlapping(from, to, part as usize) };
            done += part;
        }
        (done > 0).then_some(done)
    }
}

impl Drop for Map {
    fn drop(&mut self) {
        let mut start = self.start;
        for pages in self.pages.chunk_by(|one, next| one.is_some() == next.is_some()) {
            let len = pages.len() as i64 * PAGE;
            if pages[0].is_some() {
                call(libc::SYS_munmap, &[start, len]).expect("the pages are mapped");
            }
            start += len;
        }
    }
}

impl Drop for Maps {
    fn drop(&mut self) {
        for probe in &self.probes {
            call(libc::SYS_close, &[*probe]).expect("the descriptor is open");
        }
    }
}
