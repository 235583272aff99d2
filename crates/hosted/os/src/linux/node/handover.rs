//! The exchange with the engine.

use std::sync::{Mutex, PoisonError};

use super::state::{Role, move_to, place, role, set_role, with};
use super::{captures, forks, questions, stacks};
use crate::linux::host::memory::Turn;
use crate::linux::kernel::Kernel;
use crate::linux::kernel::process::threads::ThreadId;
use crate::linux::platform::{mappings, platform, turns};
use crate::message::{Answer, Output, Step, encode};
use crate::schedule::Waiter;

/// Gives the engine the actions of this process, and continues with its answer. Returns false once the process has ended.
///
/// All of it happens within the kernel, so that the calls of an allocator cannot start a second exchange.
pub fn exchange(is_busy: bool) -> bool {
    static BUFFERS: Mutex<[Vec<u8>; 2]> = Mutex::new([Vec::new(), Vec::new()]);
    let (is_alive, is_asked) = with(|kernel| {
        loop {
            mappings::take_stores(kernel);
            if kernel.breakpoints.covers {
                questions::tell_entered();
            }
            if platform().shares_runtime() && captures::has_changed() {
                // It comes first, because a panic in the same step can be its consequence.
                kernel.machine.base.outputs.insert(0, Output::ChangedCapture);
            }
            let answer = Answer { pause: kernel.pause(is_busy), monotonic_ns: kernel.machine.base.now() };
            let [sent, step] = &mut *BUFFERS.lock().unwrap_or_else(PoisonError::into_inner);
            encode(&answer, sent);
            place().send(Turn::Node, sent, || None).expect("only the engine ends this process");
            move_to(forks::serve(place(), kernel));
            place().receive(Turn::Node, step, || None).expect("only the engine ends this process");
            let is_alive = kernel.step(postcard::from_bytes::<Step>(step).expect("the engine sends steps"));
            stacks::show_threads(kernel);
            if !kernel.is_suspended {
                break (is_alive, kernel.is_asked);
            }
        }
    });
    if is_asked && is_alive {
        describe_threads((role() == Role::Member).then(|| with(|kernel| kernel.process.threads.running())));
    }
    is_alive
}

/// Lets the engine see the last outputs. This thread then serves the machine, until the engine ends the real process.
pub fn pause_for_ever() -> ! {
    set_role(Role::Former);
    with(Kernel::end_process);
    loop {
        exchange(false);
    }
}

/// Lets the engine watch the processor time of a stub, while a function runs.
pub fn watched<T>(stub: u32, function: impl FnOnce() -> T) -> T {
    place().delegate(stub);
    let result = function();
    place().delegate(0);
    result
}

/// Tells the engine what each thread waits for. A thread can capture only its own backtrace, so they take turns. `own` is the caller.
pub fn describe_threads(own: Option<ThreadId>) -> ! {
    static BACKTRACES: Mutex<Vec<(ThreadId, String)>> = Mutex::new(Vec::new());
    // The backtrace reads real files.
    set_role(Role::Former);
    let waits = with(|kernel| kernel.waits());
    let has_backtraces = platform().shares_runtime() && waits.len() > 1;
    let mut backtraces = BACKTRACES.lock().unwrap_or_else(PoisonError::into_inner);
    backtraces.extend(own.filter(|_| has_backtraces).map(|own| (own, platform().backtrace())));
    let backtrace = |thread: ThreadId| backtraces.iter().find(|(known, _)| *known == thread).map(|(_, it)| it.clone());
    if let Some((next, ..)) = waits.iter().find(|(it, waits, _)| has_backtraces && *waits && backtrace(*it).is_none()) {
        drop(backtraces);
        turns::pass_for_ever(*next);
    }
    let waiters = waits.into_iter().map(|(it, _, wait)| Waiter { wait, backtrace: backtrace(it).unwrap_or_default() });
    let waiters = waiters.collect();
    with(|kernel| {
        kernel.is_asked = false;
        kernel.output(Output::Threads(waiters));
    });
    pause_for_ever()
}
