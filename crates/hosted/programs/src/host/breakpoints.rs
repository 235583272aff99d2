//! The breakpoints that a case gives to its executables, and the spin loops that it learns.

use std::sync::{LazyLock, Once};

use os::code::{Breakpoints, Location, Suspect};
use os::message::Behaviour;
use os::schedule::Policy;
use sim::{Io, PROCESSOR_LEVEL, Protocol, SpinLoop};

use crate::inspector::{self, stored_identity};

/// Each one repeats the run.
const LOOPS_MAX: usize = 32;

pub(super) fn of_case<P: Protocol>(behaviour: &Behaviour, io: &Io<'_, P>) -> Breakpoints {
    let is_node = !io.id().is_client();
    Breakpoints {
        level: runnable_level(io.find_knob(PROCESSOR_LEVEL).unwrap_or(0) as u8),
        preemption_ppm: behaviour.preemption_ppm,
        is_warming_up: io.follows_boot_seed() || behaviour.schedule.is_some_and(|it| it.policy == Policy::RoundRobin),
        // A client that stalls would blame the nodes for its timeout.
        may_stall: is_node,
        seed: behaviour.seed,
        loops: loops(io),
        covers: is_node && inspector::covers(),
    }
}

fn runnable_level(wanted: u8) -> u8 {
    static HOST: LazyLock<u8> = LazyLock::new(os::host_level);
    static WARNING: Once = Once::new();
    if wanted > *HOST {
        WARNING.call_once(|| {
            eprintln!("sim: this machine lacks x86-64-v{wanted}, so executables see v{}, and runs can differ", *HOST)
        });
    }
    wanted.min(*HOST)
}

fn loops<P: Protocol>(io: &Io<'_, P>) -> Vec<Location> {
    io.case().learned.spin_loops.iter().map(|spin| Location { file: spin.file_hash, offset: spin.offset }).collect()
}

/// Repeats the run so that a loop gives way. If that cannot help, returns the reason of the failure.
pub(super) fn learn<P: Protocol>(Suspect { head, body, is_alone, .. }: Suspect, io: &Io<'_, P>) -> String {
    const DOUBT: &str =
        "; it cannot be preempted, so if it waits for another thread or for the clock, this is a limit of the harness";
    let (known, doubt) = (loops(io), if is_alone { "" } else { DOUBT });
    let Some(head) = head else { return format!("a thread spins without end in generated code{doubt}") };
    let head = inspector::cheapest_site(head, body);
    let stored = Location { file: stored_identity(head.file), ..head };
    if !is_alone && !known.contains(&stored) && known.len() < LOOPS_MAX {
        let spin = SpinLoop { file_hash: stored.file, address: inspector::address(head), offset: head.offset };
        sim::repeat_with_loop(spin, &io.context().loop_request);
    }
    format!("a thread spins without end in {}{doubt}", inspector::place(head))
}
