//! `/proc/PID/pagemap`, which is too long to be generated when it is opened.

use super::owner;
use crate::linux::kernel::Kernel;
use crate::linux::kernel::base::{Buffer, Id};
use crate::linux::kernel::error::{EINVAL, Error};
use crate::linux::kernel::files::{Content, OpenFile};
use crate::linux::kernel::machine::Kind;
use crate::linux::kernel::mm::{Backing, PAGE_LEN, Space};

const ENTRY_LEN: usize = 8;
const PRESENT: u64 = 1 << 63;
const OF_FILE_OR_SHARED: u64 = 1 << 61;
/// The pages that a process can have, and the most that one read describes.
const PAGES: usize = (1 << 47) / PAGE_LEN - 1;
const READ_PAGES_MAX: usize = 1 << 20;

/// Reads from an object, if it is such a file.
pub fn read_page_map(
    kernel: &mut Kernel,
    id: Id,
    at: Option<u64>,
    into: &mut dyn Buffer,
) -> Option<Result<usize, Error>> {
    let Kind::File(OpenFile { content: Content::Pseudo(path, _), position, .. }) = &kernel.machine.object(id).kind
    else {
        return None;
    };
    let (process, _) = owner(kernel, path.strip_suffix("/pagemap")?)?;
    let read = entries(&process.space, at.unwrap_or(*position) as usize, into.left());
    let read = read.and_then(|bytes| into.put(&bytes).and(Ok(bytes.len())));
    if let (Kind::File(open), Ok(len), None) = (kernel.machine.parts(id).0, read, at) {
        open.position += len as u64;
    }
    Some(read)
}

/// The real residence of a page depends on the host, so each accessible one counts as present. Only root would see its frame.
fn entries(space: &Space, start: usize, len: usize) -> Result<Vec<u8>, Error> {
    if !(start | len).is_multiple_of(ENTRY_LEN) {
        return Err(EINVAL);
    }
    let first = PAGES.min(start / ENTRY_LEN);
    let mut entries = vec![0; (len / ENTRY_LEN).min(READ_PAGES_MAX).min(PAGES - first)];
    let (addresses, regions) = (first * PAGE_LEN..(first + entries.len()) * PAGE_LEN, space.regions());
    for (own, region) in regions.within(addresses).filter(|(_, region)| region.access != libc::PROT_NONE) {
        // A private page that can be written may be a copy.
        let shows_file = matches!(region.backing, Backing::File { .. }) && !region.is_data();
        let entry = if region.is_shared || shows_file { PRESENT | OF_FILE_OR_SHARED } else { PRESENT };
        entries[own.start / PAGE_LEN - first..own.end / PAGE_LEN - first].fill(entry);
    }
    Ok(entries.into_iter().flat_map(u64::to_ne_bytes).collect())
}
