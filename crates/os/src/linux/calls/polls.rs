//! Waiting for descriptors: `epoll`, `poll` and `eventfd`.

use std::ffi::c_int;

use libc::{epoll_event, pollfd};

use crate::linux::kernel::object::{Epoll, FIRST_DESCRIPTOR, Kind, Readiness};
use crate::linux::kernel::threads::Wait;
use crate::linux::kernel::{Errno, Kernel, REAL};
use crate::linux::process::{fail, refuse, retry, with};

pub fn create_epoll() -> c_int {
    with(|kernel| kernel.open(Kind::Epoll(Epoll::default()), true))
}

pub fn create_event(count: u64, flags: c_int) -> usize {
    with(|kernel| kernel.open(Kind::Event(count), flags & libc::EFD_NONBLOCK == 0)) as usize
}

/// Changes the interests of an epoll instance.
///
/// # Safety
/// The pointer must lead to an event, or be null.
pub unsafe fn change(epoll: c_int, operation: c_int, watched: c_int, event: *const epoll_event) -> Result<(), Errno> {
    // SAFETY: the caller vouches for the pointer. Only `EPOLL_CTL_DEL` allows a null pointer.
    let (events, data) = unsafe { event.as_ref() }.map_or((0, 0), |event| (event.events, event.u64));
    with(|kernel| match operation {
        libc::EPOLL_CTL_DEL => kernel.unwatch(epoll, watched),
        _ => kernel.watch(epoll, watched, operation == libc::EPOLL_CTL_ADD, events, data),
    })
}

/// Waits for events, and returns their number.
///
/// # Safety
/// The pointer must have space for `count` events.
pub unsafe fn wait(epoll: c_int, events: *mut epoll_event, count: usize, timeout_ms: c_int) -> Result<usize, Errno> {
    let found = events_of(epoll, count, timeout_ms)?;
    for (index, (ready, data)) in found.iter().enumerate() {
        // SAFETY: the caller vouches for the space.
        unsafe { events.add(index).write(epoll_event { events: *ready, u64: *data }) };
    }
    Ok(found.len())
}

/// Waits for events. No event means that the time is over.
fn events_of(epoll: c_int, count: usize, timeout_ms: c_int) -> Result<Vec<Readiness>, Errno> {
    let until = u64::try_from(timeout_ms).ok().map(|ms| with(|kernel| deadline(kernel, ms)));
    let take = |kernel: &mut Kernel| match kernel.take_events(epoll, count) {
        Ok(events) if events.is_empty() => Err(libc::EAGAIN),
        result => result,
    };
    let waits_on = |kernel: &mut Kernel| {
        if timeout_ms == 0 && !kernel.lose_patience() {
            return None;
        }
        kernel.descriptor(epoll).ok().filter(|_| timeout_ms != 0).map(|epoll| Wait::Object(epoll.object))
    };
    let result = retry(until, take, waits_on);
    if timeout_ms == 0 && !with(|kernel| kernel.is_patient()) {
        fail("the program has called epoll_wait a million times without waiting");
    }
    match result {
        Err(libc::EAGAIN) => Ok(Vec::new()),
        result => result,
    }
}

/// The end of a time-out. Runtimes count milliseconds from their start, and ask for whole ones. So a timer that starts within a
/// millisecond ends at the exact time if the time-out counts from the beginning of this millisecond.
fn deadline(kernel: &Kernel, timeout_ms: u64) -> u64 {
    (kernel.monotonic_ns() / 1_000_000 + timeout_ms) * 1_000_000
}

/// Waits for descriptors, and returns the number of those that are ready.
pub fn poll(all: &mut [pollfd], timeout_ms: c_int) -> Result<usize, Errno> {
    // Without descriptors, the call only waits.
    if !all.is_empty() && all.iter().all(|polled| (0..FIRST_DESCRIPTOR).contains(&polled.fd)) {
        return Err(REAL);
    }
    // A temporary epoll instance waits for all of them.
    let epoll = create_epoll();
    all.iter_mut().for_each(|polled| polled.revents = 0);
    for (index, polled) in all.iter().enumerate().filter(|(_, polled)| polled.fd >= 0) {
        if with(|kernel| kernel.watch(epoll, polled.fd, true, polled.events as u32, index as u64)).is_err() {
            let call = format!("poll for events {:#x} of descriptor {}", polled.events, polled.fd);
            refuse(&call, "poll only open sockets, pipes and event descriptors of the program itself");
        }
    }
    let found = events_of(epoll, all.len().max(1), timeout_ms);
    let _ = with(|kernel| kernel.close(epoll));
    let found = found?;
    found.iter().for_each(|(ready, index)| all[*index as usize].revents = *ready as i16);
    Ok(found.len())
}
