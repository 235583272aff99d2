//! The points at which another thread can run: calls, probes and waits.

use std::ffi::c_long;
use std::rc::Rc;

use super::failure::fail;
use super::handover::{describe_threads, exchange, pause_for_ever};
use super::state::{is_inside, with};
use crate::linux::kernel::process::threads::{Ending, ThreadId, Wait};
use crate::linux::kernel::{Kernel, Spin, scheduler};
use crate::linux::platform::{mappings, platform, probes, spaces, turns};
use crate::schedule::Point;

/// What may happen before a call.
#[derive(Clone, Copy, PartialEq, Eq)]
pub enum Prelude {
    /// Only its time passes. The caller may hold a lock of libc.
    Time,
    /// Another thread may run first: otherwise no seed would show a race between two calls. The caller may be an allocator in the
    /// middle of its work, so the kernel puts off all that needs memory.
    Threads,
    /// Also, timers expire and the engine catches up.
    All,
}

/// Lets the time of a call pass.
pub fn begin_call(number: c_long, prelude: Prelude) {
    let (is_ahead, turn) = with(|kernel| {
        if probes::refill() {
            kernel.process.threads.own().loops = 0;
        }
        let is_ahead = kernel.charge(prelude != Prelude::All);
        match prelude {
            Prelude::Time => (false, scheduler::Turn::Continues),
            _ => (is_ahead, kernel.preempt(Point::Call(number), prelude == Prelude::All, is_ahead)),
        }
    });
    go_on(is_ahead, turn);
    if prelude == Prelude::All {
        go_on(false, with(|kernel| kernel.begin_work(number)));
    }
    if prelude == Prelude::All && mappings::is_dirty() {
        with(mappings::take_stores);
    }
}

/// The blocks without a call after which a loop counts as endless. Each takes a nanosecond.
const BLOCKS_MAX: u32 = 1_000_000_000;

/// Lets threads switch within the code of an instrumented program.
pub extern "C" fn on_probe(index: usize) {
    let point = probes::POINTS[index];
    let is_loop = point == Point::Loop && probes::refill();
    // Most programs have one thread, and millions of atomic operations.
    if !(is_loop || turns::has_several()) || !is_inside() || probes::Unprobed::is_active() {
        return;
    }
    let _unprobed = probes::Unprobed::begin();
    let (is_ahead, turn) = with(|kernel| {
        if is_loop {
            kernel.spend(probes::SLICE_BLOCKS.into());
            kernel.end_starvation();
            kernel.process.threads.own().loops += 1;
            if kernel.process.threads.own().loops == BLOCKS_MAX / probes::SLICE_BLOCKS {
                return None;
            }
        }
        let is_ahead = is_loop && kernel.is_ahead();
        let turn = kernel.preempt(point, true, is_ahead);
        if let (scheduler::Turn::Ends, Some(scheduler)) = (turn, &mut kernel.scheduler) {
            scheduler.locate(probes::frames());
        }
        Some((is_ahead, turn))
    })
    .unwrap_or_else(|| fail("a thread has run a billion basic blocks without a system call"));
    // SAFETY: the address belongs to this thread. The program may be about to read the error of its last call.
    unsafe {
        let errno = *libc::__errno_location();
        go_on(is_ahead, turn);
        *libc::__errno_location() = errno;
    }
}

/// Lets the engine catch up, and other threads run, as the kernel has decided.
pub fn go_on(is_ahead: bool, turn: scheduler::Turn) {
    if is_ahead && !exchange(true) {
        pause_for_ever();
    }
    if turn == scheduler::Turn::Ends {
        switch();
    }
}

/// Lets the running thread wait.
pub fn wait(wait: Wait) -> Ending {
    if let Some(ending) = with(|kernel| kernel.wait(wait)) {
        spin();
        return ending;
    }
    switch();
    with(|kernel| kernel.process.threads.own().ending)
}

/// Notes a call that has neither waited nor found anything. Returns 0, as most of them do.
pub fn spin() -> usize {
    match with(Kernel::spin) {
        Spin::Continues => {}
        Spin::Rests(wait) => rest(wait),
        Spin::Hangs => fail("the program has polled or yielded a million times without waiting"),
    }
    0
}

/// Lets a thread wait that has not asked for it.
pub fn rest(wait: Wait) {
    if with(|kernel| kernel.wait(wait)).is_none() {
        switch();
    }
}

/// Lets the other threads run before this one continues.
pub fn give_way() {
    spin();
    with(Kernel::give_way);
    switch();
}

/// Hands over to the next thread that can run, or to the engine if all wait. Returns when this thread can run again.
fn switch() {
    let (me, next) = (with(|kernel| kernel.process.threads.running()), next_thread());
    if next != me {
        platform().switch_to(next);
        if with(|kernel| kernel.is_asked) {
            describe_threads(Some(me));
        }
    }
}

/// Returns the next thread that can run. The engine runs until there is one.
pub fn next_thread() -> ThreadId {
    loop {
        if let Some(next) = with(Kernel::next_thread) {
            with(|kernel| spaces::activate(Rc::clone(&kernel.process.space), kernel));
            return next;
        }
        with(|kernel| kernel.deadlock().map(|verdict| kernel.output(verdict)));
        if !with(|kernel| platform().nap(kernel)) && !exchange(false) {
            pause_for_ever();
        }
    }
}
