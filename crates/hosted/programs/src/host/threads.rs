//! The schedule of a program's threads, and what reports say about them.

use std::time::Duration;

use os::schedule::{Point, Policy, Schedule, Successor, Switch, Waiter};
use sim::STARVATION_MIN;
use sim::labels::STARVATIONS;
use sim::{INSTRUMENTED, Io, Protocol, Remark, SWITCHES, ThreadSchedule};

use crate::diagnostics::ending::innermost_function;
use crate::diagnostics::lines::line_of;
use crate::inspector;

/// Returns the schedule of this process in this case.
pub(crate) fn schedule<P: Protocol>(io: &Io<'_, P>) -> Option<Schedule> {
    let policy = match io.case().settings.thread_schedule? {
        _ if io.follows_boot_seed() => Policy::RandomWalk,
        ThreadSchedule::Pct2 => Policy::Pct { depth: 2 },
        ThreadSchedule::Pct3 => Policy::Pct { depth: 3 },
        // A client that starves would blame the nodes for its timeout.
        ThreadSchedule::Starvation if !io.id().is_client() => Policy::Starvation,
        _ => Policy::RandomWalk,
    };
    let dropped = if io.follows_boot_seed() { [0; 6] } else { io.case().settings.dropped_switches.bytes() };
    Some(Schedule { policy, uses_probes: io.find_knob(INSTRUMENTED).is_some_and(|value| value > 0), dropped })
}

/// Counts the switches of a step, and the long starvations among the recorded ones.
pub(crate) fn count<P: Protocol>(switch_count: u64, recorded: &[Switch], io: &mut Io<'_, P>) {
    let is_long = |it: &&Switch| matches!(it.to, Successor::Time(ns) if Duration::from_nanos(ns) >= STARVATION_MIN);
    io.count(SWITCHES, switch_count);
    io.count(STARVATIONS, recorded.iter().filter(is_long).count() as u64);
}

/// Returns the remark about a switch.
pub(crate) fn remark(Switch { from, to, point, frames, .. }: &Switch) -> Remark {
    let place = match (point, frames.as_ref().and_then(line_of)) {
        (Point::Call(number), _) => format!("before {}()", os::call_name(*number)),
        (Point::Site(site), _) => format!("in {}", inspector::place(*site)),
        (Point::Loop, Some(line)) => format!("in a loop at {line}"),
        (Point::Loop, None) => "in a loop".to_owned(),
        (_, Some(line)) => format!("at {line}"),
        (Point::Atomic, None) => "before an atomic operation".to_owned(),
        (Point::Block, None) => "between two basic blocks".to_owned(),
    };
    let thread = from.to_string();
    match to {
        Successor::Thread(to) => Remark::ThreadSwitch { thread, successor: to.to_string(), place },
        Successor::Time(length_ns) => Remark::Starvation { thread, length_ns: *length_ns, place },
    }
}

/// Returns a line for each thread. A single one waits for its next event, and that explains nothing.
pub(crate) fn describe(waiters: Vec<Waiter>) -> Vec<String> {
    let line = |Waiter { wait, backtrace }| match innermost_function(&backtrace) {
        Some(function) => format!("{wait}, in {function}"),
        None => wait,
    };
    if waiters.len() > 1 { waiters.into_iter().map(line).collect() } else { Vec::new() }
}
