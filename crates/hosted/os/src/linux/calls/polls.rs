//! Waiting for descriptors: `epoll`, `poll` and `select`.

use std::ffi::c_int;

use libc::{epoll_event, pollfd};

use super::descriptors::check_flags;
use super::memory::{Argument, Pointer, duration};
use super::waiting::{self, holding, masked, object};
use crate::linux::kernel::Kernel;
use crate::linux::kernel::base::events::{BAND, BROKEN, CLOSED, READABLE, WRITABLE};
use crate::linux::kernel::base::{Id, MILLISECOND_NS};
use crate::linux::kernel::error::{EBADF, EINVAL, Error};
use crate::linux::kernel::machine::Kind;
use crate::linux::kernel::machine::epoll::Epoll;
use crate::linux::kernel::process::threads::{Awaited, Breaks};
use crate::linux::node::with;

/// The events that `select` reports in each of its three sets.
const SELECTED: [u32; 3] = [READABLE | CLOSED | BROKEN, WRITABLE | BAND | BROKEN, libc::EPOLLPRI as u32];

/// A timeout in milliseconds; a negative one never ends.
pub fn millis(timeout: Argument) -> Option<u64> {
    u64::try_from(timeout.int()).ok().map(|ms| ms * MILLISECOND_NS)
}

pub fn open_epoll(flags: c_int) -> Result<c_int, Error> {
    check_flags(flags, libc::O_CLOEXEC)?;
    with(|kernel| kernel.open(Kind::Epoll(Epoll::default()), libc::O_RDWR | flags))
}

pub fn change_interest(epoll: c_int, operation: c_int, watched: c_int, event: Pointer) -> Result<(), Error> {
    let event = (operation != libc::EPOLL_CTL_DEL).then(|| event.read::<epoll_event>()).transpose()?;
    let event = event.map_or((0, 0), |event| (event.events, event.u64));
    with(|kernel| {
        let (epoll, key) = (object(kernel, epoll)?, (watched, object(kernel, watched)?));
        kernel.machine.change_interest(epoll, operation, key, event)
    })
}

pub fn wait_for_events(epoll: c_int, out: Pointer, count: c_int, timeout_ns: Option<u64>) -> Result<usize, Error> {
    holding(epoll, |epoll| {
        let size = size_of::<epoll_event>();
        let count = usize::try_from(count)
            .ok()
            .filter(|count| (1..=c_int::MAX as usize / size).contains(count))
            .ok_or(EINVAL)?;
        let deliver = |index: usize, (events, data)| out.at(index * size).write(epoll_event { events, u64: data });
        let look = |kernel: &mut Kernel| kernel.machine.take_events(epoll, count, deliver);
        waiting::poll(Awaited::Object(epoll), timeout_ns, Breaks::ForStops, look)
    })
}

/// The events of a descriptor, or none if it is not open, or has `O_PATH`.
fn readiness(kernel: &mut Kernel, descriptor: c_int) -> Option<u32> {
    let object = kernel.object(descriptor).ok().filter(|object| !kernel.machine.object(*object).is_path());
    object.map(|object| kernel.machine.readiness(object))
}

/// Waits for descriptors. Their objects stay open meanwhile, so a `close` by another thread wakes nobody.
fn watch(
    descriptors: impl Iterator<Item = c_int>,
    timeout_ns: Option<u64>,
    look: impl FnMut(&mut Kernel) -> Result<usize, Error>,
) -> Result<usize, Error> {
    let polled = with(|kernel| {
        let open = descriptors.map(|descriptor| object(kernel, descriptor)).filter(|found| *found != Err(EBADF));
        let polled: Vec<Id> = open.collect::<Result<_, _>>()?;
        polled.iter().for_each(|object| kernel.hold(*object));
        kernel.process.threads.own().polled.clone_from(&polled);
        Ok::<_, Error>(polled)
    })?;
    let result = waiting::poll(Awaited::Objects, timeout_ns, Breaks::ForHandlers, look);
    with(|kernel| polled.into_iter().rev().for_each(|object| kernel.release(object)));
    result
}

pub fn poll(entries: Pointer, count: u32, timeout_ns: Option<u64>) -> Result<usize, Error> {
    if count as usize > with(|kernel| kernel.process.descriptors_end()) {
        return Err(EINVAL);
    }
    let places = (0..count as usize).map(|index| entries.at(index * size_of::<pollfd>()));
    let mut all = places.clone().map(Pointer::read::<pollfd>).collect::<Result<Vec<_>, _>>()?;
    let descriptors: Vec<c_int> = all.iter().map(|entry| entry.fd).collect();
    let result = watch(descriptors.into_iter(), timeout_ns, |kernel| {
        for entry in &mut all {
            let wanted = u32::from(entry.events as u16) | BROKEN | CLOSED;
            let found = readiness(kernel, entry.fd).map_or(libc::POLLNVAL, |events| (events & wanted) as i16);
            entry.revents = if entry.fd < 0 { 0 } else { found };
        }
        Ok(all.iter().filter(|entry| entry.revents != 0).count())
    });
    places.zip(all).try_for_each(|(place, entry)| place.at(6).write(entry.revents)).and(result)
}

/// Runs a call with the timeout at an address, and writes back the rest of it.
fn timed(
    timeout: Pointer,
    unit_ns: u64,
    call: impl FnOnce(Option<u64>) -> Result<usize, Error>,
) -> Result<usize, Error> {
    let timeout_ns = match timeout.read_optional::<[i64; 2]>()? {
        // `select` allows more than a second of microseconds.
        Some([seconds, micros]) if unit_ns > 1 && seconds >= 0 && micros >= 0 => {
            Some((seconds as u64).saturating_mul(1_000_000).saturating_add(micros as u64).saturating_mul(unit_ns))
        }
        Some(_) => Some(timeout.duration_ns(unit_ns)?),
        None => None,
    };
    let until = timeout_ns.filter(|ns| *ns > 0).map(|timeout_ns| with(|kernel| kernel.machine.base.after(timeout_ns)));
    let result = call(timeout_ns);
    if let Some(until) = until {
        // Linux ignores a constant timeout too.
        let _ = timeout.write(duration(with(|kernel| kernel.machine.base.until(until)), unit_ns));
    }
    result
}

pub fn poll_masked(
    entries: Pointer,
    count: u32,
    timeout: Pointer,
    mask: Pointer,
    mask_len: usize,
) -> Result<usize, Error> {
    timed(timeout, 1, |timeout_ns| masked(mask, mask_len, || poll(entries, count, timeout_ns)))
}

/// Carries out `select`, or `pselect6` with the address of its mask and length.
pub fn select(end: c_int, sets: [Pointer; 3], timeout: Pointer, mask: Option<Pointer>) -> Result<usize, Error> {
    let (signals, len) = waiting::follow_mask(mask)?;
    let unit_ns = if mask.is_some() { 1 } else { 1_000 };
    timed(timeout, unit_ns, |timeout_ns| masked(signals, len, || select_from(end, sets, timeout_ns)))
}

fn select_from(end: c_int, sets: [Pointer; 3], timeout_ns: Option<u64>) -> Result<usize, Error> {
    // Linux ignores the descriptors beyond its table, which grows by doubling.
    let highest = with(|kernel| kernel.process.descriptors().last().map_or(0, |(number, _)| number as usize));
    let end =
        usize::try_from(end).or(Err(EINVAL))?.min(if highest < 64 { 64 } else { (highest + 1).next_power_of_two() });
    let len = end.div_ceil(64) * 8;
    let mut asked = Vec::new();
    for (index, set) in sets.into_iter().enumerate().filter(|(_, set)| !set.is_null()) {
        let bits = set.bytes(len)?;
        asked.extend((0..end).filter(|number| bits[number / 8] & 1 << (number % 8) != 0).map(|number| (index, number)));
    }
    with(|kernel| asked.iter().try_for_each(|(_, number)| kernel.object(*number as c_int).map(drop)))?;
    let mut found = [(); 3].map(|()| vec![0; len]);
    let count = watch(asked.iter().map(|(_, number)| *number as c_int), timeout_ns, |kernel| {
        let is_ready = |(index, number): &&(usize, usize)| {
            readiness(kernel, *number as c_int).is_none_or(|it| it & SELECTED[*index] != 0)
        };
        Ok(asked
            .iter()
            .filter(is_ready)
            .inspect(|(index, number)| found[*index][number / 8] |= 1u8 << (number % 8))
            .count())
    })?;
    sets.into_iter()
        .zip(found)
        .filter(|(set, _)| !set.is_null())
        .try_for_each(|(set, bits)| set.write_bytes(&bits))
        .and(Ok(count))
}
