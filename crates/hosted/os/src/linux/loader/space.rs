//! The addresses of the guest. The loader chooses each one, so they are the same in each run.
//!
//! | addresses | content |
//! |---|---|
//! | below [`VDSO`] | an executable with fixed addresses, and the maps that a guest places itself, such as the shadow of a sanitizer |
//! | from [`BREAK`] | the heap of `brk` |
//! | [`TRAMPOLINES`] | one page in each of these two ranges |
//! | [`MAPS`] | all other memory; no address is used twice until all were used |
//! | [`ADDRESSES`] | the files of the node |
//! | [`SPARE`] | huge reservations |
//! | below [`STACK_END`] | the first stack |
//! | up to [`END`], and [`GUEST_ANNEX`] | the heap of a sanitizer |

use std::ffi::{c_int, c_long};
use std::ops::Range;

use libc::{
    MADV_DOFORK, MADV_DONTFORK, MADV_KEEPONFORK, MADV_WIPEONFORK, MAP_ANONYMOUS, MAP_FIXED, MAP_FIXED_NOREPLACE,
    MAP_NORESERVE, MAP_PRIVATE, MREMAP_DONTUNMAP, MREMAP_FIXED, MREMAP_MAYMOVE,
};

use super::breakpoints;
use crate::linux::calls::{Pointer, move_in_parts, simulate};
use crate::linux::kernel::Kernel;
use crate::linux::kernel::error::{EACCES, EEXIST, EFAULT, EINVAL, ENOMEM, Error};
pub use crate::linux::kernel::mm::PAGE_LEN;
use crate::linux::kernel::mm::{ADDRESSES, Backing, Region, View};
use crate::linux::node::{lack, with};
pub use crate::linux::platform::mappings::GUEST_END as END;
use crate::linux::platform::mappings::{CLOCKS, GUEST_ANNEX, active, is_of_guest};
use crate::linux::platform::mirrors::{self, mirror};
use crate::linux::platform::{spaces, stubs};

pub const BREAK: usize = CLOCKS + PAGE_LEN;
const MAPS: Range<usize> = 0x1200_0000_0000..ADDRESSES.start;
/// The two pages of the vDSO.
pub const VDSO: usize = CLOCKS - PAGE_LEN;
/// The pages for rewritten calls. A jump reaches them from an executable with fixed addresses, and from the first maps.
pub const TRAMPOLINES: [usize; 2] = [1 << 20, MAPS.start - PAGE_LEN];
pub const STACK_END: usize = 0x5000_0000_0000;
/// The length of the first stack without a limit.
const STACK_LEN_MAX: usize = 1 << 30;
/// A few maps of this length would use up [`MAPS`].
const HUGE_LEN: usize = 1 << 40;
const SPARE: [Range<usize>; 2] = [ADDRESSES.end..STACK_END - 2 * STACK_LEN_MAX, HUGE_LEN..VDSO];
/// `MAP_32BIT` uses the second GiB.
const LOW: Range<usize> = 1 << 30..2 << 30;
/// `mmap_min_addr`.
const HINT_MIN: usize = 64 << 10;
/// Linux has these since 6.11 and 6.13.
const MAP_DROPPABLE: c_int = 8;
const MADV_GUARD_INSTALL: c_int = 102;
/// Each anonymous shared map with a mirror takes a descriptor of the host.
const MIRRORED_MAX: usize = 256;

pub const WRITABLE: c_int = libc::PROT_READ | libc::PROT_WRITE;
const ACCESS: c_int = WRITABLE | libc::PROT_EXEC;

/// Makes a call for addresses of the guest.
fn call(number: c_long, arguments: [usize; 6]) -> Result<usize, Error> {
    // SAFETY: each caller has checked that the call replaces no memory of this program.
    unsafe { simulate(number, arguments) }
}

/// Returns the pages with these bytes, if they belong to the guest.
fn pages(start: usize, len: usize, error: Error) -> Result<Range<usize>, Error> {
    is_of_guest(start, len).then(|| start..(start + len).next_multiple_of(PAGE_LEN)).ok_or(error)
}

/// Returns free addresses. `alignment` is a power of two, and at least a page.
pub fn reserve(len: usize, alignment: usize) -> Result<usize, Error> {
    let fresh = (len < HUGE_LEN).then(|| take(&mut active().usage().maps, MAPS, len, alignment)).flatten();
    fresh
        .or_else(|| SPARE.into_iter().chain([MAPS]).find_map(|area| active().regions().gap(area, len, alignment)))
        .ok_or(ENOMEM)
}

/// Returns the next free addresses of an area. At its end, the search begins anew.
fn take(used: &mut usize, area: Range<usize>, len: usize, alignment: usize) -> Option<usize> {
    let start =
        [*used, 0].into_iter().find_map(|used| active().regions().gap(area.start + used..area.end, len, alignment))?;
    *used = start + len - area.start;
    Some(start)
}

/// Fails if a region of this length would exceed `RLIMIT_AS` or `RLIMIT_DATA`, in place of what is at some addresses.
fn check_limits(len: usize, new: &Region, replaced: Range<usize>) -> Result<(), Error> {
    // The filter would take the calls of such code for those of this program.
    if replaced.start >= END && new.access & libc::PROT_EXEC != 0 {
        return Err(lack("PROT_EXEC", EACCES));
    }
    let exceeds = |resource: u32, counts: fn(&Region) -> bool| {
        let limit = with(|kernel| kernel.process.limit(resource)) as usize;
        let sum = |area| {
            active().regions().within(area).filter(|(_, it)| counts(it)).map(|(own, _)| own.len()).sum::<usize>()
        };
        limit != usize::MAX && counts(new) && {
            let added = len.saturating_sub(sum(replaced.clone()));
            added > 0 && added > limit.saturating_sub(sum(0..usize::MAX))
        }
    };
    if exceeds(libc::RLIMIT_AS, |_| true) || exceeds(libc::RLIMIT_DATA, Region::is_data) { Err(ENOMEM) } else { Ok(()) }
}

/// Removes all but the vDSO.
pub fn unmap_all() -> Result<(), Error> {
    let annex = (!active().regions().is_free(GUEST_ANNEX)).then_some(GUEST_ANNEX);
    [0..VDSO, BREAK..END].into_iter().chain(annex).try_for_each(unmap)
}

fn unmap(addresses @ Range { start, end }: Range<usize>) -> Result<(), Error> {
    if GUEST_ANNEX.contains(&start) {
        // The real kernel would put the next map of this program into the hole.
        let flags = (MAP_PRIVATE | MAP_ANONYMOUS | MAP_FIXED | MAP_NORESERVE) as usize;
        // SAFETY: the addresses belong to the guest.
        unsafe { stubs::call(libc::SYS_mmap, [start, end - start, 0, flags, usize::MAX, 0]) }?;
    } else {
        call(libc::SYS_munmap, [start, end - start, 0, 0, 0, 0])?;
    }
    active().regions().remove(&addresses);
    active().attached().retain(|at, segment| *at < start || at + segment.mapped_len() > end);
    Ok(())
}

/// Maps zeros.
pub fn clear(addresses: Range<usize>, access: c_int, backing: Backing) -> Result<(), Error> {
    let flags = MAP_PRIVATE | MAP_ANONYMOUS | MAP_FIXED;
    let arguments = [addresses.start, addresses.len(), access as usize, flags as usize, usize::MAX, 0];
    if addresses.is_empty() { Ok(()) } else { map_as(arguments, backing).map(drop) }
}

/// The addresses that the first stack may have, by `RLIMIT_STACK`.
pub fn stack() -> Range<usize> {
    let len = with(|kernel| kernel.process.limit(libc::RLIMIT_STACK)) as usize;
    STACK_END - len.min(STACK_LEN_MAX).next_multiple_of(PAGE_LEN)..STACK_END
}

/// Extends the first stack after a fault, if its limit allows that. Returns whether it has.
pub fn grow_stack(address: usize) -> bool {
    let (allowed, next) =
        (stack(), active().regions().from(address).next().map(|(own, region)| (own.start, region.clone())));
    let Some((end, Region { access, backing: Backing::Stack, .. })) = next else { return false };
    // A call that writes to an untouched part of a large frame causes no fault, so the stack doubles.
    let added = allowed.start.max((2 * (address - address % PAGE_LEN)).saturating_sub(STACK_END))..end;
    added.contains(&address)
        && active().regions().is_free(added.clone())
        && clear(added, access, Backing::Stack).is_ok()
}

/// Carries out `mmap`.
pub fn map(arguments @ [.., flags, descriptor, at]: [usize; 6]) -> Result<usize, Error> {
    let describe = |kernel: &mut Kernel| {
        let (files, open) =
            (&kernel.machine.files, kernel.machine.object(kernel.process.object(descriptor as c_int)?).open_file()?);
        let (path, inode) = (files.path_of(open.id()?, open).into(), files.inode(open.id()?).attributes.inode);
        Some(Backing::File { path, device: files.device(open.id()?), inode, origin: at.wrapping_neg() })
    };
    map_as(
        arguments,
        (flags as c_int & MAP_ANONYMOUS == 0).then(|| with(describe)).flatten().unwrap_or(Backing::Anonymous),
    )
}

/// `backing` is that for a map at the address 0.
fn map_as([hint, len, access, flags, descriptor, at]: [usize; 6], backing: Backing) -> Result<usize, Error> {
    // Otherwise the memory of the real machine would decide how much a guest can reserve.
    let (has, mut flags) = (|flag: c_int| flags as c_int & flag != 0, flags as c_int | MAP_NORESERVE);
    let is_free = |addresses: &Range<usize>| active().regions().is_free(addresses.clone());
    let start = if has(libc::MAP_HUGETLB) {
        // Whether there are huge pages depends on the real machine.
        return Err(ENOMEM);
    } else if has(MAP_FIXED | MAP_FIXED_NOREPLACE) {
        // An allocator that tries random addresses goes on after `EEXIST`.
        let wanted = pages(hint, len, ENOMEM)
            .map_err(|error| if has(MAP_FIXED_NOREPLACE) { EEXIST } else { lack("MAP_FIXED", error) })?;
        if has(MAP_FIXED_NOREPLACE) && !is_free(&wanted) {
            return Err(EEXIST);
        }
        flags = flags & !MAP_FIXED_NOREPLACE | MAP_FIXED;
        hint
    } else if has(libc::MAP_32BIT) {
        // The real kernel would choose a random address.
        flags |= MAP_FIXED;
        take(&mut active().usage().low_maps, LOW, len, PAGE_LEN).ok_or(ENOMEM)?
    } else {
        flags |= if backing == Backing::Anonymous { MAP_FIXED } else { 0 };
        let hinted =
            pages(hint - hint % PAGE_LEN, len, ENOMEM).ok().filter(|it| it.start >= HINT_MIN && it.end <= VDSO);
        hinted.filter(is_free).map_or_else(|| reserve(len, PAGE_LEN), |addresses| Ok(addresses.start))?
    };
    // The real kernel would wipe such a map in a snapshot, and whenever the host needs memory.
    let is_wiped_at_fork = flags & (libc::MAP_TYPE | MAP_ANONYMOUS) == MAP_DROPPABLE | MAP_ANONYMOUS;
    flags ^= if is_wiped_at_fork { MAP_DROPPABLE | MAP_PRIVATE } else { 0 };
    let region =
        Region { is_shared: has(libc::MAP_SHARED), is_wiped_at_fork, ..Region::new(access as c_int & ACCESS, backing) };
    check_limits(len, &region, pages(start, len, ENOMEM)?)?;

    let start = call(libc::SYS_mmap, [start, len, access, flags as usize, descriptor, at])?;

    let (addresses, mut region) = (pages(start, len, ENOMEM)?, moved(region, start));
    region.view = view(&region, &addresses, descriptor as c_int)?;
    active().regions().insert(addresses.clone(), region.clone());
    match &region.backing {
        Backing::File { path, origin, .. } if region.is_code() => {
            breakpoints::load(path, descriptor as c_int, addresses, *origin)
        }
        Backing::File { .. } if region.is_contested() && with(|kernel| !kernel.others.is_empty()) => {
            breakpoints::allow_preemption()
        }
        _ => {}
    }
    Ok(start)
}

/// Returns the mirror behind a new map. An anonymous shared one gets a mirror now: without a descriptor, a copy could not skip its holes.
fn view(region: &Region, addresses: &Range<usize>, descriptor: c_int) -> Result<Option<View>, Error> {
    let is_mirrored = |(_, it): &(_, &Region)| it.view.is_some() && it.backing == Backing::Anonymous;
    match region.backing {
        Backing::File { origin, .. } => Ok(with(|kernel| {
            let file = kernel.machine.file(kernel.process.object(descriptor)?)?;
            Some(View { mirror: kernel.machine.files.inode(file).mirror.clone()?, origin })
        })),
        _ if region.is_shared && active().regions().from(0).filter(is_mirrored).count() > MIRRORED_MAX => {
            mirrors::forbid_copies();
            Ok(None)
        }
        _ if region.is_shared => {
            let view = View { mirror: mirror()?, origin: addresses.start };
            view.mirror.resize(addresses.len() as u64);
            spaces::show(&view, addresses, region.access, libc::MAP_SHARED).and(Ok(Some(view)))
        }
        _ => Ok(None),
    }
}

fn moved(mut region: Region, distance: usize) -> Region {
    region.view.iter_mut().for_each(|view| view.origin = view.origin.wrapping_add(distance));
    if let Backing::File { origin, .. } = &mut region.backing {
        *origin = origin.wrapping_add(distance);
    }
    region
}

/// Carries out `munmap`, `mprotect`, `madvise` or `mremap`.
pub fn change(number: c_long, [start, len, third, flags, target, _]: [usize; 6]) -> Result<usize, Error> {
    if !start.is_multiple_of(PAGE_LEN) {
        return Err(EINVAL);
    }
    let addresses = pages(start, len, if number == libc::SYS_munmap { EINVAL } else { ENOMEM })?;
    match (number, third as c_int) {
        (libc::SYS_munmap, _) => unmap(addresses).and(Ok(0)),
        (libc::SYS_mprotect, access) => protect(addresses, access),
        (libc::SYS_mremap, _) => remap(addresses, third, flags as c_int, target),
        // Such pages would keep their content until the real machine needs memory.
        (_, libc::MADV_FREE) => call(number, [start, len, libc::MADV_DONTNEED as usize, 0, 0, 0]),
        (_, MADV_GUARD_INSTALL) => {
            active().usage().has_unlisted_guards = true;
            call(number, [start, len, third, 0, 0, 0])
        }
        (_, libc::MADV_DONTNEED) => discard(addresses),
        (_, advice @ (MADV_DONTFORK | MADV_DOFORK | MADV_WIPEONFORK | MADV_KEEPONFORK)) => {
            advise_forks(addresses, advice)
        }
        _ => call(number, [start, len, third, 0, 0, 0]),
    }
}

/// Notes what children inherit. The real kernel only checks the call.
fn advise_forks(addresses: Range<usize>, advice: c_int) -> Result<usize, Error> {
    let arguments = |advice: c_int| [addresses.start, addresses.len(), advice as usize, 0, 0, 0];
    let (result, concerns_loss) =
        (call(libc::SYS_madvise, arguments(advice)), matches!(advice, MADV_DONTFORK | MADV_DOFORK));
    // SAFETY: the call changes no content.
    _ = unsafe { stubs::call(libc::SYS_madvise, arguments(if concerns_loss { MADV_DOFORK } else { MADV_KEEPONFORK })) };
    // Linux reports a gap, and advises the maps around it.
    if matches!(result, Ok(_) | Err(ENOMEM)) {
        let parts: Vec<_> = active().regions().within(addresses).map(|(own, region)| (own, region.clone())).collect();
        for (own, mut region) in parts {
            let flag = if concerns_loss { &mut region.is_lost_at_fork } else { &mut region.is_wiped_at_fork };
            *flag = matches!(advice, MADV_DONTFORK | MADV_WIPEONFORK);
            active().regions().insert(own, region);
        }
    }
    result
}

/// Carries out `MADV_DONTNEED`, except for the code of files, which would lose its breakpoints.
fn discard(addresses: Range<usize>) -> Result<usize, Error> {
    let advise =
        |part: Range<usize>| call(libc::SYS_madvise, [part.start, part.len(), libc::MADV_DONTNEED as usize, 0, 0, 0]);
    let is_kept = |region: &Region| region.is_code() && matches!(region.backing, Backing::File { .. });
    let kept: Vec<_> =
        active().regions().within(addresses.clone()).filter(|(_, it)| is_kept(it)).map(|(own, _)| own).collect();
    let rest = kept.into_iter().try_fold(addresses.start, |start, kept| advise(start..kept.start).and(Ok(kept.end)))?;
    advise(rest..addresses.end)
}

fn protect(mut addresses: Range<usize>, mut access: c_int) -> Result<usize, Error> {
    // The dynamic linker makes the stack executable like this, for a library that asks for it.
    if let Some((own, Region { backing: Backing::Stack, .. })) = active().regions().from(addresses.start).next()
        && access & libc::PROT_GROWSDOWN != 0
    {
        (addresses.start, access) = (own.start, access & !libc::PROT_GROWSDOWN);
    }
    let change = |(own, region): (Range<usize>, &Region)| (own, Region { access: access & ACCESS, ..region.clone() });
    let parts: Vec<_> = active().regions().within(addresses.clone()).map(change).collect();
    if parts.iter().map(|(own, _)| own.len()).sum::<usize>() < addresses.len() && addresses.start >= END {
        return Err(ENOMEM);
    }
    parts.iter().try_for_each(|(own, region)| check_limits(own.len(), region, own.clone()))?;
    // At a gap, the real kernel has changed all pages before it.
    call(libc::SYS_mprotect, [addresses.start, addresses.len(), access as usize, 0, 0, 0])
        .inspect_err(|_| active().usage().has_unlisted_guards = true)?;
    parts.into_iter().for_each(|(own, region)| active().regions().insert(own, region));
    Ok(0)
}

fn remap(old: Range<usize>, len: usize, mut flags: c_int, mut target: usize) -> Result<usize, Error> {
    let region = active().regions().within(old.start..old.start + 1).next().ok_or(EFAULT)?.1.clone();
    if old.start >= END || (flags & MREMAP_FIXED != 0 && target >= END) {
        return Err(lack("mremap", ENOMEM));
    }
    check_limits(len, &region, old.clone())?;
    if flags & MREMAP_FIXED != 0 {
        pages(target, len, EINVAL)?;
    } else if active().maps().page(old.start).is_none() && (len > old.len() || flags & MREMAP_DONTUNMAP != 0) {
        // The addresses behind a map may belong to a later one.
        target = if flags & MREMAP_MAYMOVE == 0 { Err(ENOMEM) } else { reserve(len, PAGE_LEN) }?;
        flags |= MREMAP_FIXED;
    }
    let is_one_region = active().regions().within(old.clone()).next().is_some_and(|(part, _)| part == old);
    let mremap = |arguments| call(libc::SYS_mremap, arguments);
    let start = match is_one_region && flags & MREMAP_FIXED != 0 && len >= old.len() {
        true => move_in_parts(old.clone(), len, flags, target, mremap),
        false => mremap([old.start, old.len(), len, flags as usize, target, 0]),
    }?;
    // Such a call only unmaps the end, and the rest may have several regions.
    if start == old.start {
        let dropped = pages(start, len, ENOMEM)?.end..old.end;
        if !dropped.is_empty() {
            active().regions().remove(&dropped);
        }
        return Ok(start);
    }
    if flags & MREMAP_DONTUNMAP == 0 {
        active().regions().remove(&old);
        with(|kernel| kernel.move_context(old.start, start));
    }
    active().regions().insert(pages(start, len, ENOMEM)?, moved(region, start.wrapping_sub(old.start)));
    Ok(start)
}

/// Carries out `brk`. A failure leaves the end as it was.
pub fn move_break(end: usize) -> usize {
    let before = BREAK + active().usage().heap;
    if !(BREAK..TRAMPOLINES[1]).contains(&end) {
        return before;
    }
    let [old, new] = [before, end].map(|end| end.next_multiple_of(PAGE_LEN));
    let moved = if new < old { unmap(new..old) } else { clear(old..new, WRITABLE, Backing::Heap) };
    let end = moved.map_or(before, |()| end);
    active().usage().heap = end - BREAK;
    end
}

/// Returns an address of the guest for a copy.
pub fn pointer(address: usize) -> Pointer {
    // SAFETY: the guest allows each write to its own memory that a call makes on Linux.
    unsafe { Pointer::new(address) }
}

#[cfg(test)]
mod tests {
    #[test]
    fn script_for_gdb_knows_the_place_of_the_vdso() {
        assert!(include_str!("../host/debugger.py").contains(&format!("VDSO = \"{:x}-\"", super::VDSO)));
    }
}
