//! The commands that set up signal-driven I/O.

use std::ffi::c_int;

use super::memory::Argument;
use crate::linux::kernel::Kernel;
use crate::linux::kernel::base::Id;
use crate::linux::kernel::error::{EINVAL, Error};
use crate::linux::kernel::machine::notices::{Notice, Receiver};
use crate::linux::kernel::process::signals::SIGNAL_MAX;

const F_SETSIG: c_int = 10;
const F_GETSIG: c_int = 11;
const F_SETOWN_EX: c_int = 15;
const F_GETOWN_EX: c_int = 16;
/// The kinds of owner.
const THREAD: u32 = 0;
const PROCESS: u32 = 1;
const GROUP: u32 = 2;

/// Carries out such a command of `fcntl`, and fails for any other.
pub fn control(kernel: &mut Kernel, object: Id, command: c_int, argument: Argument) -> Result<c_int, Error> {
    match command {
        libc::F_SETOWN => set_owner(kernel, object, argument.int())?,
        libc::F_GETOWN => return Ok(owner(kernel, object)),
        F_SETOWN_EX => set_receiver(kernel, object, argument.read()?)?,
        F_GETOWN_EX => argument.write(receiver(kernel, object))?,
        F_SETSIG if (0..=SIGNAL_MAX).contains(&argument.int()) => kernel.machine.notice(object).signal = argument.int(),
        F_GETSIG => return Ok(kernel.machine.notices.get(&object).map_or(0, |notice| notice.signal)),
        _ => return Err(EINVAL),
    }
    Ok(0)
}

/// A negative id is that of a group.
pub fn set_owner(kernel: &mut Kernel, object: Id, id: c_int) -> Result<(), Error> {
    set_receiver(kernel, object, [if id < 0 { GROUP } else { PROCESS }, id.checked_abs().ok_or(EINVAL)? as u32])
}

pub fn owner(kernel: &Kernel, object: Id) -> c_int {
    match receiver(kernel, object) {
        [GROUP, id] => -(id as c_int),
        [_, id] => id as c_int,
    }
}

fn set_receiver(kernel: &mut Kernel, object: Id, [kind, id]: [u32; 2]) -> Result<(), Error> {
    let receiver = match kind {
        THREAD => Receiver::Thread(id),
        PROCESS => Receiver::Process(id),
        GROUP => Receiver::Group(id),
        _ => return Err(EINVAL),
    };
    if !kernel.relatives().any(|process| process.is(receiver)) {
        kernel.relative(id as c_int)?;
    }
    kernel.machine.notice(object).receiver = receiver;
    Ok(())
}

/// Returns an `f_owner_ex`. An owner that has ended shows as 0.
fn receiver(kernel: &Kernel, object: Id) -> [u32; 2] {
    let Some(Notice { receiver, .. }) = kernel.machine.notices.get(&object).copied() else { return [THREAD, 0] };
    let (kind, id) = match receiver {
        Receiver::Thread(id) => (THREAD, id),
        Receiver::Process(id) => (PROCESS, id),
        Receiver::Group(id) => (GROUP, id),
    };
    [kind, if kernel.relatives().any(|process| process.is(receiver)) { id } else { 0 }]
}
