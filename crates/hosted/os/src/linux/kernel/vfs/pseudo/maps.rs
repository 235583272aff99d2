//! The files about the memory of an executable.

use std::ops::Range;

use super::Entry;
use crate::linux::kernel::files::devices::MEMORY;
use crate::linux::kernel::files::encoding::path_bytes;
use crate::linux::kernel::identity::RESIDENT_BYTES;
use crate::linux::kernel::mm::{Backing, Region, Space};

/// The column at which the name of a region begins.
const NAME_AT: usize = 73;

fn line((Range { start, end }, region): (Range<usize>, &Region)) -> String {
    let letters = [(libc::PROT_READ, 'r'), (libc::PROT_WRITE, 'w'), (libc::PROT_EXEC, 'x')];
    let access = String::from_iter(letters.map(|(flag, letter)| if region.access & flag != 0 { letter } else { '-' }));
    let (name, at, device, inode) = match &region.backing {
        Backing::File { path, device, inode, origin } => (&**path, start.wrapping_sub(*origin), *device, *inode),
        Backing::Anonymous if region.is_shared => ("/dev/zero (deleted)", 0, MEMORY, 0),
        Backing::Anonymous => ("", 0, 0, 0),
        Backing::Heap => ("[heap]", 0, 0, 0),
        Backing::Stack => ("[stack]", 0, 0, 0),
        Backing::Vdso => ("[vdso]", 0, 0, 0),
    };
    let (sharing, width) = (if region.is_shared { 's' } else { 'p' }, if name.is_empty() { 0 } else { NAME_AT });
    let (major, minor) = (libc::major(device), libc::minor(device));
    let fields = format!("{start:08x}-{end:08x} {access}{sharing} {at:08x} {major:02x}:{minor:02x} {inode} ");
    format!("{fields:width$}{}\n", name.replace('\n', "\\012"))
}

pub fn list(space: &Space) -> Entry {
    Entry::file(path_bytes(&space.regions().from(0).map(line).collect::<String>()))
}

/// The text of `smaps_rollup`. The real resident size depends on the host, so it is a constant.
pub fn rollup(space: &Space) -> Entry {
    let regions = space.regions();
    let (start, end) =
        (regions.from(0).next().map_or(0, |it| it.0.start), regions.from(0).last().map_or(0, |it| it.0.end));
    let sizes = [
        ("Rss Pss", RESIDENT_BYTES),
        ("Shared_Clean Shared_Dirty Private_Clean", 0),
        ("Private_Dirty Referenced Anonymous", RESIDENT_BYTES),
        ("Swap SwapPss Locked", 0),
    ];
    Entry::file(format!("{start:08x}-{end:08x} ---p 00000000 00:00 0 [rollup]\n{}", super::machine::sizes(&sizes)))
}
