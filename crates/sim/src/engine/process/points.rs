//! The interface of a hosted program to [points](crate::case::point), and to the faults within its machine.

use std::time::Duration;

use super::effects::{Effect, Rare};
use super::host::Interference;
use super::io::Io;
use crate::case::point::Passage;
use crate::vocabulary::Protocol;

/// Whether the run records its points, or has a plan item that waits for one. It holds for the whole run.
pub fn watches_points<P: Protocol>(io: &Io<'_, P>) -> bool {
    io.cluster.watches_points
}

/// Reports that the next action of this process is at a point. Most runs never ask for its description, which gets the role of the
/// process, and the time for which it has had it.
pub fn pass_point<P: Protocol>(io: &mut Io<'_, P>, passage: impl FnOnce(Option<(&str, Duration)>) -> Passage) {
    if io.cluster.watches_points && !io.healed && !io.is_warming_up() {
        let passage = passage(io.host.role.map(|(role, since)| (role, io.run_time() - since)));
        if !io.is_spared() || passage.peer.is_some() {
            io.effects.list.push(Effect::Rare(Box::new(Rare::Point(passage))));
        }
    }
}

/// Lets a variant pass after this event, because the rest of it could show nothing new. No property of the recovery is checked.
pub fn end_variant<P: Protocol>(io: &mut Io<'_, P>) {
    io.effects.list.push(Effect::Rare(Box::new(Rare::EndRun)));
}

/// Adds to the work of the run: a count that grows as its CPU time does, but is the same on each machine.
pub fn add_work<P: Protocol>(io: &mut Io<'_, P>, work: u64) {
    if let Some(log) = &io.cluster.context.point_log {
        log.add_work(work, io.follows_boot_seed());
        let (incarnation, before) = io.host.work;
        let is_kept = incarnation == io.host.incarnation && !io.follows_boot_seed();
        io.host.work = (io.host.incarnation, if is_kept { before + work } else { work });
    }
}

/// Returns the fault of a [`Signal::Task`](crate::Signal::Task), if that is no task of the operator.
pub fn take_interference<P: Protocol>(io: &mut Io<'_, P>) -> Option<Interference> {
    io.host.interference.take()
}
