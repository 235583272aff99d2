//! Faults of clocks.

use std::fmt;

use crate::case::parts::{Fault, FaultKind};
use crate::engine::world::{Slot, State};
use crate::event::{ClockEvent, Event};
use crate::vocabulary::Span;

const NOT_A_CLOCK_FAULT: &str = "not a clock fault";

pub(super) fn write(fault: Fault, f: &mut fmt::Formatter<'_>, target: &dyn fmt::Display) -> fmt::Result {
    match fault {
        Fault::ClockRate { error_ppm: -1_000_000 } => write!(f, "stop the clock of {target}"),
        Fault::ClockRate { error_ppm } => write!(f, "run the clock of {target} {error_ppm:+} ppm wrong"),
        Fault::WallJump { by_ns } => {
            let sign = if by_ns < 0 { '-' } else { '+' };
            write!(f, "set the wall clock of {target} by {sign}{}", Span(by_ns.unsigned_abs()))
        }
        _ => unreachable!("{NOT_A_CLOCK_FAULT}: {fault:?}"),
    }
}

pub(super) fn size(fault: Fault) -> Option<u64> {
    match fault {
        Fault::ClockRate { error_ppm } => Some(u64::from(error_ppm.unsigned_abs())),
        Fault::WallJump { by_ns } => Some(by_ns.unsigned_abs()),
        _ => None,
    }
}

pub(super) fn resized(fault: Fault, size: u64) -> Fault {
    match fault {
        Fault::ClockRate { error_ppm } => {
            let size = i32::try_from(size).unwrap_or(error_ppm.wrapping_abs());
            Fault::ClockRate { error_ppm: error_ppm.signum() * size }
        }
        Fault::WallJump { by_ns } => {
            let size = i64::try_from(size).unwrap_or(by_ns.wrapping_abs());
            Fault::WallJump { by_ns: by_ns.signum() * size }
        }
        other => other,
    }
}

impl State {
    pub(super) fn can_strike_clock(&self, kind: FaultKind, slot: Slot) -> bool {
        kind != FaultKind::ClockRate || self.hosts[slot].clock.rate_error_ppm() == 0
    }

    pub(super) fn strike_clock(&mut self, fault: Fault, slot: Slot) {
        match fault {
            Fault::ClockRate { error_ppm } => self.set_clock_rate(slot, error_ppm),
            Fault::WallJump { by_ns } => {
                let by_ns = self.hosts[slot].clock.jump_wall(by_ns);
                self.note(slot, &Event::Clock(ClockEvent::Jump { by_ns }));
            }
            _ => unreachable!("{NOT_A_CLOCK_FAULT}: {fault:?}"),
        }
    }

    /// Sets each wall clock to the latest one. A jump back would be a further fault, under which a timer can stall for hours.
    pub(in crate::engine::world) fn align_wall_clocks(&mut self) {
        let wall_ns = |state: &State, slot: Slot| state.hosts[slot].clock.wall(state.now()).as_nanos();
        let latest_ns = (0..self.hosts.len()).map(|slot| wall_ns(self, slot)).max().unwrap_or(0);
        for slot in 0..self.hosts.len() {
            if let Ok(by_ns @ 1..) = i64::try_from(latest_ns - wall_ns(self, slot)) {
                self.strike_clock(Fault::WallJump { by_ns }, slot);
            }
        }
    }

    /// A clock belongs to the machine, so it is corrected even without its process.
    pub(super) fn end_clock_fault(&mut self, slot: Slot) {
        self.set_clock_rate(slot, 0);
    }

    /// The process's deadline is a time of its own clock, so a new rate moves it in the world's time.
    pub(in crate::engine::world) fn set_clock_rate(&mut self, slot: Slot, error_ppm: i32) {
        self.hosts[slot].clock.set_rate(self.observer.step.time, error_ppm);
        self.note(slot, &Event::Clock(ClockEvent::Rate { error_ppm }));
        self.renew_deadline(slot);
    }
}
