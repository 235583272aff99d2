//! The process itself, and its host.

use std::ffi::{c_char, c_int};
use std::net::Ipv4Addr;

use crate::linux::kernel::{Errno, REAL};
use crate::linux::process::{self, refuse, with};
use crate::linux::real;

pub fn exit(code: c_int) -> ! {
    process::exit(format!("called exit({code})"))
}

/// Returns the id of the running thread. The real one differs from run to run.
pub fn thread_id() -> usize {
    with(|kernel| kernel.threads.running()) + 1
}

/// Sends a signal to the running thread, as libc does to abort.
pub fn signal(thread: usize, signal: usize) -> Result<usize, Errno> {
    if thread != thread_id() {
        refuse(&format!("tgkill(1, {thread}, {signal}) for another thread"), "wake the thread by a channel or a pipe");
    }
    // SAFETY: the arguments are numbers.
    unsafe {
        let thread = real::result(real::call(libc::SYS_gettid, [0; 6]))?;
        real::result(real::call(libc::SYS_tkill, [thread, signal, 0, 0, 0, 0]))
    }
}

/// Describes a machine that is the same everywhere.
pub fn describe_machine(machine: &mut libc::sysinfo) {
    // SAFETY: all zeros is a valid value.
    *machine = unsafe { std::mem::zeroed() };
    machine.uptime = with(|kernel| kernel.now()).monotonic_ns as i64 / 1_000_000_000;
    (machine.totalram, machine.freeram) = (16 << 30, 8 << 30);
    (machine.procs, machine.mem_unit) = (1, 1);
}

/// Returns the address of a host of the simulation.
pub fn find_host(name: &str) -> Option<Ipv4Addr> {
    let known = with(|kernel| kernel.hosts.iter().find(|(known, _)| known == name).map(|(_, address)| *address));
    known.or((name == "localhost").then_some(Ipv4Addr::LOCALHOST))
}

/// Describes the real system with the name of the simulated host.
pub fn name_system(system: &mut libc::utsname) -> Result<usize, Errno> {
    // SAFETY: the structure lives during the call.
    real::result(unsafe { real::call(libc::SYS_uname, [&raw mut *system as usize, 0, 0, 0, 0, 0]) })?;
    system.nodename.fill(0);
    let name = with(|kernel| kernel.hosts.first().map(|(name, _)| name.clone())).ok_or(REAL)?;
    let space = system.nodename.len() - 1;
    system.nodename[..space].iter_mut().zip(name.bytes()).for_each(|(into, byte)| *into = byte as c_char);
    Ok(0)
}
