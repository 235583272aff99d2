//! Makes a fork of the node's process independent: it gets its own stubs, and a copy of all memory that they share.

use std::ops::Range;
use std::rc::Rc;

use libc::{MAP_PRIVATE, MAP_SHARED, PROT_READ, PROT_WRITE};

use super::mappings::{CLOCKS, active};
use super::{mirrors, patches, spaces, stubs};
use crate::linux::host::real;
use crate::linux::host::real_files::Host;
use crate::linux::kernel::Kernel;
use crate::linux::kernel::error::{EFAULT, Error};
use crate::linux::kernel::files::host::RealFiles;
use crate::linux::kernel::mm::{PAGE_LEN, Region, Space, View};

/// The bits of an entry in `/proc/PID/pagemap`.
pub(super) const PRESENT_OR_SWAPPED: u64 = 3 << 62;
pub(super) const OF_FILE: u64 = 1 << 61;
/// The pages of a private map that move at once.
const PIECE_PAGES: usize = 1_024;

/// For a linked program. All its maps of files must be shared. It allocates nothing, because the program has the same heap.
pub fn of_linked(kernel: &Kernel) -> Result<(), Error> {
    copy_mirrors(kernel)?;
    active().maps().all().try_for_each(|map| {
        let mirror = kernel.machine.files.inode(map.file).mirror.clone().expect("a map holds its file");
        let view = View { mirror, origin: map.start.wrapping_sub(map.at as usize) };
        spaces::show(&view, &(map.start..map.start + map.len), map.clean_access(), MAP_SHARED)
    })
}

/// For an executable, whose stubs will run on this processor.
pub fn of_loaded(kernel: &Kernel, cpu: usize) -> Result<(), Error> {
    patches::after_fork();
    copy_mirrors(kernel)?;
    stubs::unshare(cpu)?;
    let mut all: Vec<Rc<Space>> =
        kernel.processes().map(|process| Rc::clone(&process.space)).chain([active()]).collect();
    all.sort_by_key(Rc::as_ptr);
    all.dedup_by_key(|space| Rc::as_ptr(space));
    for space in all {
        spaces::select(&space);
        remap(&space, 0..usize::MAX)?;
    }
    // The kernel writes the clocks here, even if all processes have moved to stubs.
    stubs::select(None);
    remap(&active(), CLOCKS..CLOCKS + PAGE_LEN)?;
    spaces::select(&active());
    Ok(())
}

fn copy_mirrors(kernel: &Kernel) -> Result<(), Error> {
    mirrors::after_fork();
    let of_kernel = kernel.segments.mirrors().chain(kernel.aio.mirrors());
    kernel.machine.files.mirrors().chain(of_kernel).try_for_each(|mirror| mirror.unshare())
}

/// Lets the selected memory show the copies of a space's mirrors. No page may be dirty.
fn remap(space: &Space, addresses: Range<usize>) -> Result<(), Error> {
    for (own, region) in space.regions().within(addresses) {
        let Some(view) = &region.view else { continue };
        view.mirror.unshare()?;
        if region.is_shared {
            let access = space.maps().page(own.start).map_or(region.access, |page| page.clean_access());
            spaces::show(view, &own, access, MAP_SHARED)?;
        } else {
            remap_private(view, own, region)?;
        }
    }
    Ok(())
}

/// A page that the program has written keeps its content. All others must show later writes to the file.
fn remap_private(view: &View, addresses: Range<usize>, region: &Region) -> Result<(), Error> {
    let pagemap = Host.open(&format!("/proc/{}/pagemap", stubs::selected().unwrap_or_else(real::own_id)))?;
    // SAFETY: the region belongs to the guest, and gets its protection back.
    let protect = |access: i32| unsafe {
        stubs::call(libc::SYS_mprotect, [addresses.start, addresses.len(), access as usize, 0, 0, 0])
    };
    protect(PROT_READ)?;
    for start in addresses.clone().step_by(PIECE_PAGES * PAGE_LEN) {
        let piece = start..addresses.end.min(start + PIECE_PAGES * PAGE_LEN);
        let mut entries = vec![[0; 8]; piece.len() / PAGE_LEN];
        pagemap.read_at((start / PAGE_LEN * 8) as u64, entries.as_flattened_mut())?;
        let pages = piece.clone().step_by(PAGE_LEN).zip(entries.into_iter().map(u64::from_ne_bytes));
        let written = pages.filter(|(_, entry)| entry & PRESENT_OR_SWAPPED != 0 && entry & OF_FILE == 0);
        let mut written: Vec<_> = written.map(|(page, _)| (page, [0_u8; PAGE_LEN])).collect();
        // SAFETY: each buffer has the length of a page, and goes back to its own.
        unsafe {
            let are_read =
                written.iter_mut().all(|(page, bytes)| stubs::read(bytes.as_mut_ptr() as usize, *page, PAGE_LEN));
            spaces::show(view, &piece, PROT_READ | PROT_WRITE, MAP_PRIVATE)?;
            if !are_read || !written.iter().all(|(page, bytes)| stubs::write(*page, bytes.as_ptr() as usize, PAGE_LEN))
            {
                return Err(EFAULT);
            }
        }
    }
    protect(region.access).map(drop)
}
