//! `prctl` and `personality`.

use std::ffi::c_int;

use super::memory::{Argument, raw};
use super::row::{Support, Value};
use super::threads::note_name;
use super::users;
use crate::linux::kernel::error::{EINVAL, EPERM, Error};
use crate::linux::kernel::process::signals::SIGNAL_MAX;
use crate::linux::kernel::process::threads::Thread;
use crate::linux::node::{Prelude, is_executable, lack, with};
use crate::linux::platform::stubs;

/// The operations of `prctl` that concern only the memory of the process.
pub const PASSED_CONTROLS: [c_int; 3] = [libc::PR_SET_VMA, libc::PR_SET_THP_DISABLE, libc::PR_GET_THP_DISABLE];

pub fn control_support(operation: c_int) -> Support {
    match operation {
        _ if PASSED_CONTROLS.contains(&operation) => Support::Passed,
        libc::PR_SET_NAME => Support::Immediate(|arguments| {
            // SAFETY: the call only reads the name.
            unsafe { stubs::call(libc::SYS_prctl, raw(arguments)) }.inspect(|_| note_name(arguments[1]))
        }),
        libc::PR_GET_NAME => {
            Support::Immediate(|[_, out, ..]| out.write(with(|kernel| kernel.process.threads.own().comm())).and(Ok(0)))
        }
        _ => Support::Simulated(Prelude::All, |[a, b, c, ..]| Ok(control(a.int(), b, c)?.register())),
    }
}

/// Carries out the operations of `prctl` that do not reach the real kernel.
fn control(operation: c_int, argument: Argument, detail: Argument) -> Result<c_int, Error> {
    // These settings can be read back. Those for debuggers, core files and timers have no other effect.
    let setting =
        |name: c_int, default: c_int| with(|kernel| kernel.process.settings.get(&name).copied().unwrap_or(default));
    match operation {
        libc::PR_SET_NO_NEW_PRIVS if argument.number() != 1 => Err(EINVAL),
        libc::PR_SET_PDEATHSIG if argument.number() > SIGNAL_MAX as usize => Err(EINVAL),
        libc::PR_SET_NO_NEW_PRIVS => set_own(|thread| thread.has_no_new_privileges = true),
        libc::PR_SET_PDEATHSIG => set_own(|thread| thread.parent_death_signal = argument.int()),
        libc::PR_SET_TIMERSLACK => set_own(|thread| thread.timer_slack_ns = argument.int()),
        libc::PR_SET_CHILD_SUBREAPER | libc::PR_SET_PTRACER | libc::PR_SET_DUMPABLE => {
            with(|kernel| kernel.process.settings.insert(operation, argument.int()));
            Ok(0)
        }
        libc::PR_GET_PDEATHSIG => argument.write(own(|thread| thread.parent_death_signal)).and(Ok(0)),
        libc::PR_GET_CHILD_SUBREAPER => argument.write(setting(libc::PR_SET_CHILD_SUBREAPER, 0)).and(Ok(0)),
        libc::PR_GET_DUMPABLE => Ok(setting(libc::PR_SET_DUMPABLE, 1)),
        libc::PR_GET_NO_NEW_PRIVS => Ok(own(|thread| thread.has_no_new_privileges).into()),
        libc::PR_GET_TIMERSLACK => Ok(Some(own(|thread| thread.timer_slack_ns)).filter(|ns| *ns > 0).unwrap_or(50_000)),
        libc::PR_GET_SECCOMP => Ok(0),
        libc::PR_SET_SECCOMP if is_executable() => Err(lack("seccomp", EINVAL)),
        // `PR_GET_AUXV`, whose callers then read `/proc/self/auxv` or ask libc.
        0x4155_5856 => Err(lack("PR_GET_AUXV", EINVAL)),
        _ => with(|kernel| {
            kernel.process.change_credentials(|own| users::control(own, operation, argument.number(), detail.number()))
        }),
    }
}

fn own<T>(action: impl FnOnce(&mut Thread) -> T) -> T {
    with(|kernel| action(kernel.process.threads.own()))
}

fn set_own(change: impl FnOnce(&mut Thread)) -> Result<c_int, Error> {
    own(change);
    Ok(0)
}

/// Returns the old personality. Addresses are never random here, so that flag is the only one that can be granted.
pub fn change_personality(new: c_int) -> Result<c_int, Error> {
    with(|kernel| match new {
        -1 => Ok(kernel.process.threads.own().personality),
        0 | libc::ADDR_NO_RANDOMIZE => Ok(std::mem::replace(&mut kernel.process.threads.own().personality, new)),
        _ => Err(kernel.machine.base.lack("personality", EPERM)),
    })
}
