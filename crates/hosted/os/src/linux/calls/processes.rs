//! The process itself, and the machine on which it runs.

use std::ffi::c_int;

use super::children;
use super::descriptors::check_flags;
use super::memory::{Buffers, Plain, Pointer, duration};
use crate::linux::kernel::Kernel;
use crate::linux::kernel::base::{Buffer, SECOND_NS};
use crate::linux::kernel::error::{EINVAL, Error};
use crate::linux::kernel::identity::{FREE_BYTES, MEMORY_BYTES, RELEASE, RESIDENT_BYTES, UPTIME_NS, VERSION};
use crate::linux::node::with;

/// The unit of `times`.
const TICK_NS: u64 = SECOND_NS / 100;

/// Returns the id of the running thread. The real one differs from run to run.
pub fn thread_id() -> u32 {
    with(|kernel| kernel.process.threads.running())
}

/// Succeeds for 0, and for the id of a thread.
pub fn check_thread(id: c_int) -> Result<(), Error> {
    children::ties(id).map(drop)
}

pub fn randomise(mut into: Buffers, flags: c_int) -> Result<usize, Error> {
    check_flags(flags, (libc::GRND_NONBLOCK | libc::GRND_RANDOM | libc::GRND_INSECURE) as c_int)?;
    let len = into.left();
    // An allocator asks for these before it can serve a thread, so this needs no memory.
    with(|kernel| {
        while into.left() > 0 {
            into.put(&kernel.machine.base.entropy.draw().to_le_bytes()[..into.left().min(8)])?;
        }
        Ok(len)
    })
}

pub fn describe_machine(out: Pointer) -> Result<(), Error> {
    let mut machine = libc::sysinfo::zero();
    machine.uptime = ((UPTIME_NS + with(Kernel::now).monotonic_ns) / SECOND_NS) as i64;
    (machine.totalram, machine.freeram) = (MEMORY_BYTES, FREE_BYTES);
    (machine.procs, machine.mem_unit) = (1, 1);
    out.write(machine)
}

pub fn name_system(out: Pointer) -> Result<(), Error> {
    let host = with(|kernel| kernel.machine.hosts[0].0.clone());
    out.write(["Linux", &host, RELEASE, VERSION, "x86_64", "(none)"].map(|text| {
        let mut field = [0; 65];
        field[..64].iter_mut().zip(text.bytes()).for_each(|(into, byte)| *into = byte);
        field
    }))
}

/// All processor time of a program is the time of its calls.
pub fn usage(who: c_int, out: Pointer) -> Result<(), Error> {
    let (busy_ns, resident) = match who {
        libc::RUSAGE_SELF => (with(|kernel| kernel.process.busy_ns), RESIDENT_BYTES),
        libc::RUSAGE_THREAD => (with(|kernel| kernel.process.threads.own().busy_ns), RESIDENT_BYTES),
        libc::RUSAGE_CHILDREN => (with(|kernel| kernel.process.children_ns), 0),
        _ => return Err(EINVAL),
    };
    let mut usage = libc::rusage::zero();
    [usage.ru_utime.tv_sec, usage.ru_utime.tv_usec] = duration(busy_ns, 1_000).map(|number| number as i64);
    usage.ru_maxrss = (resident / 1_024) as i64;
    out.write(usage)
}

pub fn times(out: Pointer) -> Result<usize, Error> {
    let (busy_ns, children_ns, now) = with(|kernel| (kernel.process.busy_ns, kernel.process.children_ns, kernel.now()));
    out.write_optional([busy_ns / TICK_NS, 0, children_ns / TICK_NS, 0])
        .and(Ok(((UPTIME_NS + now.monotonic_ns) / TICK_NS) as usize))
}

pub fn affinity(thread: c_int, len: usize, out: Pointer) -> Result<usize, Error> {
    if len == 0 || !len.is_multiple_of(8) {
        return Err(EINVAL);
    }
    check_thread(thread).and_then(|()| out.write(with(|kernel| kernel.processor_mask()))).and(Ok(8))
}

pub fn set_affinity(thread: c_int, len: usize, set: Pointer) -> Result<(), Error> {
    let has_any = len > 0 && u64::from(set.read::<u8>()?) & with(|kernel| kernel.processor_mask()) != 0;
    check_thread(thread).and(if has_any { Ok(()) } else { Err(EINVAL) })
}
