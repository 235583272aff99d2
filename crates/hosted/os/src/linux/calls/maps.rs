//! The calls for maps. The real kernel carries them out, and `mappings` follows those that concern files of the node.

use std::ffi::{c_int, c_long};
use std::ops::Range;

use libc::{MAP_FIXED, MAP_FIXED_NOREPLACE, MREMAP_FIXED, MREMAP_MAYMOVE, PROT_WRITE};

use super::files::{regular, sync_object};
use super::memory::{Argument, Pointer, raw};
use super::waiting::object;
use crate::disk::Scope;
use crate::linux::kernel::Kernel;
use crate::linux::kernel::device::Device;
use crate::linux::kernel::error::{EACCES, EFAULT, EINVAL, ENODEV, ENOMEM, EOPNOTSUPP, EOVERFLOW, Error};
use crate::linux::kernel::files::LEN_MAX;
use crate::linux::kernel::machine::Kind;
use crate::linux::kernel::mm::{ADDRESSES, Map, PAGE_LEN};
use crate::linux::kernel::unsupported::Limit;
use crate::linux::node::with;
use crate::linux::platform::mappings::{GUEST_END, active, follow, is_followed, protect, take_stores};
use crate::linux::platform::mirrors::mirror;
use crate::linux::platform::{platform, stubs};
use crate::shared::Use;

/// The calls that change a map. Those of a linked program reach the kernel only at the [addresses](ADDRESSES) of files.
pub const CHANGES: [c_long; 4] = [libc::SYS_madvise, libc::SYS_mprotect, libc::SYS_mremap, libc::SYS_munmap];

/// The flags that `MAP_SHARED_VALIDATE` accepts, apart from those for huge pages (`LEGACY_MAP_MASK` in Linux).
const VALID_FLAGS: c_int = libc::MAP_TYPE
    | MAP_FIXED
    | libc::MAP_32BIT
    | libc::MAP_DENYWRITE
    | libc::MAP_EXECUTABLE
    | libc::MAP_GROWSDOWN
    | libc::MAP_LOCKED
    | libc::MAP_NONBLOCK
    | libc::MAP_NORESERVE
    | libc::MAP_POPULATE
    | libc::MAP_STACK;

/// The flags of a `mremap` to a given address.
const MOVE_TO: c_int = MREMAP_MAYMOVE | MREMAP_FIXED;

/// A call of the program for its memory.
pub struct Call([usize; 6]);

fn pages(start: usize, len: usize) -> Range<usize> {
    start..start.saturating_add(len.checked_next_multiple_of(PAGE_LEN).unwrap_or(usize::MAX))
}

/// Whether the kernel sees each later change of a map at this address.
fn can_follow(start: usize) -> bool {
    ADDRESSES.contains(&start) || (start < GUEST_END && !platform().shares_runtime())
}

/// Fails for a map that the kernel must follow, and cannot.
fn check_place(start: usize, kernel: &mut Kernel) -> Result<(), Error> {
    match can_follow(start) {
        true => Ok(()),
        false if platform().shares_runtime() => Err(Limit::FixedMap.into()),
        false => Err(kernel.machine.base.lack("MAP_FIXED", EINVAL)),
    }
}

impl Call {
    pub fn new(arguments: [Argument; 6]) -> Call {
        Call(raw(arguments))
    }

    /// Makes the real call, with arguments that do no more to the memory than the program has asked for.
    fn real(&self, number: c_long, arguments: [usize; 6]) -> Result<usize, Error> {
        // SAFETY: the program has offered the arguments. A real file is open for reading, so no map can change it.
        unsafe { stubs::call(number, arguments) }
    }

    pub fn map(self) -> Result<usize, Error> {
        let [start, len, access, flags, descriptor, at] = self.0;
        let anonymous = libc::MAP_ANONYMOUS as usize;
        if flags & anonymous != 0 && !is_followed(start, len) {
            return self.real(libc::SYS_mmap, self.0);
        }
        with(|kernel| {
            take_stores(kernel);
            if flags & anonymous == 0 {
                let object =
                    if at.is_multiple_of(PAGE_LEN) { object(kernel, descriptor as c_int) } else { Err(EINVAL) }?;
                if !matches!(kernel.machine.object(object).kind, Kind::Device(Device::Zero)) {
                    return self.map_file(kernel, object);
                }
            }
            let start = self.real(libc::SYS_mmap, [start, len, access, flags | anonymous, usize::MAX, 0])?;
            active().maps().forget(&pages(start, len), kernel);
            Ok(start)
        })
    }

    fn map_file(&self, kernel: &mut Kernel, object: u64) -> Result<usize, Error> {
        let [start, len, access, flags, _, at] = self.0;
        let (len, access, flags) = (pages(0, len).end, access as c_int, flags as c_int);
        let open = kernel.machine.object(object);
        let (is_shared, is_writable) = (flags & libc::MAP_SHARED != 0, open.check_writable().is_ok());
        let end_max = if regular(kernel, object).is_some() { i64::MAX as usize } else { usize::MAX };
        match flags & libc::MAP_TYPE {
            _ if len == 0 => Err(EINVAL),
            _ if len >= ADDRESSES.len() => Err(ENOMEM),
            _ if at > end_max - len => Err(EOVERFLOW),
            0 | 4.. => Err(EINVAL),
            libc::MAP_SHARED_VALIDATE if flags & !VALID_FLAGS != 0 => Err(EOPNOTSUPP),
            _ if is_shared && access & PROT_WRITE != 0 && !is_writable => Err(EACCES),
            _ => open.check_readable().or(Err(EACCES)),
        }?;
        let file = regular(kernel, object).ok_or(ENODEV)?;
        if kernel.machine.files.inode(file).may_change {
            kernel.machine.files.store(file, &mut kernel.machine.base)?;
        }
        let is_real = !kernel.machine.files.inode(file).is_stored;
        if is_shared {
            let used = if is_real {
                Use::ImageMap
            } else if is_writable {
                Use::WriteMap
            } else {
                Use::ReadMap
            };
            kernel.begin_use(file, used);
        }
        let backing = kernel.machine.files.backing(file, mirror)? as usize;
        kernel.machine.files.note_access(file, &kernel.machine.base);
        // The real kernel would refuse the flag that places the map.
        let flags = if is_shared { flags & !libc::MAP_PRIVATE } else { flags };
        // The loader has found these addresses free. The real kernel could decline them as a hint, to make room for huge pages.
        let flags = if is_real && kernel.process.command.is_some() { flags | MAP_FIXED } else { flags };
        let is_placed = flags & (MAP_FIXED | MAP_FIXED_NOREPLACE) != 0;
        let (start, flags) = if is_placed || is_real {
            (start, flags)
        } else {
            (active().place_file(len)?, flags | MAP_FIXED_NOREPLACE)
        };
        let map = Map { start, len, file, object, at: at as u64, access, is_shared, is_writable };
        if kernel.machine.files.inode(file).seals.is_some() {
            let start = self.real(libc::SYS_mmap, [start, len, access as usize, flags as usize, backing, at])?;
            active().maps().forget(&pages(start, len), kernel);
            return Ok(start);
        }
        if is_shared && is_writable {
            check_place(start, kernel)?;
        }
        let start =
            self.real(libc::SYS_mmap, [start, len, map.clean_access() as usize, flags as usize, backing, at])?;
        // A mirror is open for writing, so only the model can keep `mprotect` from opening a read-only file for stores.
        if ADDRESSES.contains(&start) || (is_shared && !is_real && can_follow(start)) {
            follow(Map { start, ..map }, kernel);
            return Ok(start);
        }
        active().maps().forget(&pages(start, len), kernel);
        if !is_real {
            // Nobody will see the end of this map, and it needs the mirror.
            kernel.machine.files.hold(file);
        }
        Ok(start)
    }

    /// Carries out one of the [`CHANGES`].
    pub fn change(self, number: c_long) -> Result<usize, Error> {
        let [start, len, third, flags, target, _] = self.0;
        let moves = number == libc::SYS_mremap && flags as c_int & MREMAP_FIXED != 0;
        // With a length of 0, `mremap` copies the map at this address.
        if !(is_followed(start, len.max(1)) || (moves && is_followed(target, third))) {
            return self.real(number, self.0);
        }
        with(|kernel| {
            take_stores(kernel);
            let addresses = pages(start, len);
            match number {
                libc::SYS_munmap => self.real(number, self.0).inspect(|_| active().maps().forget(&addresses, kernel)),
                libc::SYS_mprotect => self.protect(kernel, addresses, third as c_int),
                libc::SYS_madvise => self.advise(kernel, addresses, third as c_int),
                _ => self.remap(kernel),
            }
        })
    }

    fn protect(&self, kernel: &mut Kernel, addresses: Range<usize>, access: c_int) -> Result<usize, Error> {
        let parts = active().maps().within(&addresses);
        if access & PROT_WRITE != 0 && parts.iter().any(|part| part.is_shared && !part.is_writable) {
            return Err(if addresses.start.is_multiple_of(PAGE_LEN) { EACCES } else { EINVAL });
        }
        let result = self.real(libc::SYS_mprotect, self.0);
        // At a gap, the real kernel has changed all pages before it.
        let mut next = addresses.start;
        for part in parts.into_iter().filter(|_| result != Err(EINVAL)).map(|part| Map { access, ..part }) {
            if result.is_err() && std::mem::replace(&mut next, part.start + part.len) != part.start {
                break;
            }
            protect(&part, part.clean_access())?;
            active().maps().add(part, kernel);
        }
        result
    }

    fn advise(&self, kernel: &mut Kernel, addresses: Range<usize>, advice: c_int) -> Result<usize, Error> {
        let [start, len, ..] = self.0;
        let instead = |advice: c_int| self.real(libc::SYS_madvise, [start, len, advice as usize, 0, 0, 0]);
        match advice {
            libc::MADV_POPULATE_WRITE => instead(libc::MADV_POPULATE_READ),
            libc::MADV_REMOVE => {
                instead(libc::MADV_NORMAL)?;
                let parts = active().maps().within(&addresses);
                for Map { file, at, len, is_shared, is_writable, .. } in parts {
                    let (mode, bytes) =
                        (libc::FALLOC_FL_PUNCH_HOLE | libc::FALLOC_FL_KEEP_SIZE, at..LEN_MAX.min(at + len as u64));
                    if is_shared && is_writable { Ok(()) } else { Err(EACCES) }?;
                    kernel.machine.files.allocate(
                        file,
                        mode,
                        bytes,
                        kernel.process.writer(),
                        &mut kernel.machine.base,
                    )?;
                }
                Ok(0)
            }
            _ => instead(advice),
        }
    }

    /// A map grows only by moving, because the addresses behind it may belong to a later one.
    fn remap(&self, kernel: &mut Kernel) -> Result<usize, Error> {
        let [start, old_len, len, flags, target, _] = self.0;
        let (old, len, flags) = (pages(start, old_len), pages(0, len).end, flags as c_int);
        let dropped = old.end.min(start.saturating_add(len))..old.end;
        let Some(map) = active().maps().within(&pages(start, 1)).pop() else {
            let moved = self.real(libc::SYS_mremap, self.0)?;
            active().maps().forget(&dropped, kernel);
            if moved != start {
                active().maps().forget(&pages(moved, len), kernel);
            }
            return Ok(moved);
        };
        // Only the model knows which maps Linux would join. The real ones have other protections, and other open files.
        let is_one = active().maps().is_one(&old);
        let (flags, target) = match flags {
            0 | MREMAP_MAYMOVE | MOVE_TO if len > old.len() && !is_one && start.is_multiple_of(PAGE_LEN) => {
                return Err(EFAULT);
            }
            0 if len > old.len() => return Err(ENOMEM),
            MREMAP_MAYMOVE if len > old.len() => (flags | MREMAP_FIXED, active().place_file(len)?),
            _ if flags & MREMAP_FIXED != 0 => check_place(target, kernel).and(Ok((flags, target)))?,
            _ => (flags, target),
        };
        let call = |arguments| self.real(libc::SYS_mremap, arguments);
        let moved = match is_one && flags & MREMAP_FIXED != 0 && len >= old.len() {
            true => move_in_parts(old.clone(), len, flags, target, call),
            false => call([start, old_len, len, flags as usize, target, 0]),
        }?;
        map.hold(kernel);
        if moved == start {
            active().maps().forget(&dropped, kernel);
        } else {
            active().maps().forget(&old, kernel);
            follow(Map { start: moved, len, ..map }, kernel);
        }
        map.release(kernel);
        Ok(moved)
    }
}

/// Moves one map of the model, which can be several of the host. For example, Linux does not join a map from before a snapshot with a later
/// neighbour.
pub fn move_in_parts(
    old: Range<usize>,
    len: usize,
    flags: c_int,
    target: usize,
    mremap: impl Fn([usize; 6]) -> Result<usize, Error> + Copy,
) -> Result<usize, Error> {
    match mremap([old.start, old.len(), len, flags as usize, target, 0]) {
        Err(EFAULT) if old.len() > PAGE_LEN => {
            let half = (old.len() / 2).next_multiple_of(PAGE_LEN);
            move_in_parts(old.start + half..old.end, len - half, flags, target + half, mremap)?;
            move_in_parts(old.start..old.start + half, half, flags, target, mremap)
        }
        result => result,
    }
}

/// Carries out `msync`. Only `MS_SYNC` has an effect on Linux.
pub fn sync(start: usize, len: usize, flags: c_int) -> Result<(), Error> {
    // SAFETY: the call changes no memory, and all real files are open for reading.
    let checked = unsafe { stubs::call(libc::SYS_msync, [start, len, flags as usize, 0, 0, 0]) };
    if checked != Err(EINVAL) && flags & libc::MS_SYNC != 0 {
        let parts = with(|kernel| {
            let mut parts = active().maps().within(&pages(start, len));
            parts.retain(|part| part.is_shared && part.is_writable);
            parts.iter().for_each(|part| kernel.hold(part.object));
            parts
        });
        let result = parts.iter().try_for_each(|it| sync_object(it.object, Scope::Range(it.at..it.at + it.len as u64)));
        with(|kernel| parts.iter().for_each(|part| kernel.release(part.object)));
        result?;
    }
    checked.map(drop)
}

/// Carries out `mincore`. The real residence of a page depends on the host, so each accessible one counts as resident, as in `pagemap`.
pub fn residence(start: usize, len: usize, out: Pointer) -> Result<(), Error> {
    if !start.is_multiple_of(PAGE_LEN) {
        return Err(EINVAL);
    }
    let end = start.checked_add(len).and_then(|end| end.checked_next_multiple_of(PAGE_LEN)).ok_or(ENOMEM)?;
    let parts = Vec::from_iter(active().regions().within(start..end).map(|(own, region)| (own, region.access)));
    let mut next = start;
    // Linux describes the pages before a gap.
    for (own, access) in parts {
        if own.start != next {
            break;
        }
        let answers = [u8::from(access != libc::PROT_NONE); PAGE_LEN];
        for first in own.clone().step_by(answers.len() * PAGE_LEN) {
            let count = answers.len().min((own.end - first) / PAGE_LEN);
            out.at((first - start) / PAGE_LEN).write_bytes(&answers[..count])?;
        }
        next = own.end;
    }
    if next == end { Ok(()) } else { Err(ENOMEM) }
}
