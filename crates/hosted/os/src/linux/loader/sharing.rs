//! The calls for the shared memory of System V.

use std::ffi::{c_int, c_long};

use libc::{SHM_RDONLY, SHM_RND};

use super::space::{self, END, PAGE_LEN, pointer};
use crate::linux::kernel::credentials::{READ, WRITE};
use crate::linux::kernel::error::{EINVAL, Error};
use crate::linux::kernel::files::devices::MEMORY;
use crate::linux::kernel::mm::{ADDRESSES, Backing, Region, View};
use crate::linux::node::{Prelude, begin_call, lack, with};
use crate::linux::platform::mappings::active;
use crate::linux::platform::mirrors::mirror;
use crate::linux::platform::stubs;

pub fn call(number: c_long, [first, second, third, ..]: [usize; 6]) -> Result<usize, Error> {
    begin_call(number, Prelude::All);
    let id = first as c_int;
    match (number, second as c_int) {
        (libc::SYS_shmget, _) => with(|kernel| {
            kernel.segments.get(
                (id, second, third as c_int),
                (kernel.process.ties.id, &kernel.process.credentials),
                mirror,
            )
        })
        .map(|id| id as usize),
        (libc::SYS_shmat, _) => attach(id, second, third as c_int),
        (libc::SYS_shmdt, _) => {
            let len = active().attached().get(&first).ok_or(EINVAL)?.mapped_len();
            space::change(libc::SYS_munmap, [first, len, 0, 0, 0, 0])
        }
        (_, libc::IPC_RMID) => with(|kernel| kernel.segments.remove(id, &kernel.process.credentials)).and(Ok(0)),
        (_, libc::IPC_STAT) => {
            pointer(third).write(with(|kernel| kernel.segments.describe(id, &kernel.process.credentials))?).and(Ok(0))
        }
        (_, libc::IPC_SET) => with(|kernel| {
            let (words, permissions) = (pointer(third).read()?, &kernel.segments.find(id)?.permissions);
            permissions.set(permissions.get().changed(&kernel.process.credentials, words)?);
            Ok(0)
        }),
        (_, command) => Err(lack(&format!("shmctl_{command}"), EINVAL)),
    }
}

fn attach(id: c_int, wanted: usize, flags: c_int) -> Result<usize, Error> {
    if flags & !(SHM_RDONLY | SHM_RND) != 0 {
        return Err(lack(&format!("shmat_{flags}"), EINVAL));
    }
    let (segment, only_reads) = (with(|kernel| kernel.segments.find(id))?, flags & SHM_RDONLY != 0);
    with(|kernel| {
        segment.permissions.get().permit(&kernel.process.credentials, if only_reads { READ } else { READ | WRITE })
    })?;
    let len = segment.mapped_len();
    let start = match wanted {
        0 => space::reserve(len, PAGE_LEN)?,
        _ if flags & SHM_RND != 0 => wanted - wanted % PAGE_LEN,
        _ => wanted,
    };
    if start.saturating_add(len) > END || (start < ADDRESSES.end && start + len > ADDRESSES.start) {
        return Err(EINVAL);
    }
    let access = if only_reads { libc::PROT_READ } else { space::WRITABLE } as usize;
    let (sharing, memory) =
        ((libc::MAP_SHARED | libc::MAP_FIXED_NOREPLACE) as usize, segment.memory.descriptor() as usize);
    // SAFETY: the addresses belong to the guest, and the call replaces no map.
    unsafe { stubs::call(libc::SYS_mmap, [start, len, access, sharing, memory, 0]) }.or(Err(EINVAL))?;
    let backing = Backing::File { path: "/SYSV (deleted)".into(), device: MEMORY, inode: id as u64, origin: start };
    let view = Some(View { mirror: segment.memory.clone(), origin: start });
    active()
        .regions()
        .insert(start..start + len, Region { is_shared: true, view, ..Region::new(access as c_int, backing) });
    active().attached().insert(start, segment);
    Ok(start)
}
