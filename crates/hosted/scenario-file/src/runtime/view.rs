//! The cluster as the placeholders of a command describe it.
//!
//! A list in the configuration of a cluster must have only its members. But a client or a proxy that runs for the whole seed must know
//! the spare nodes too, because they may replace all others.

use programs::context::{Host, ProgramContext, group_position, knobs_mut, retain_members};
use programs::vocabulary::Vocabulary;
use programs::vocabulary::packet::address_of;
use sim::{HEAVY_INTERVAL_MS, Io, Membership, VALUE_BYTES};

use crate::model::template::SCRIPT_INTERVAL_MS;
use crate::workload::value_bytes;

/// For a server or a client: only its own group lacks the spare nodes.
pub(crate) fn of_program(place: &ProgramContext, io: &Io<'_, Vocabulary>) -> ProgramContext {
    of(place, |group| group_position(place) == Some(group), io)
}

/// For a short command: no group has them.
pub(crate) fn of_operator(place: &ProgramContext, io: &Io<'_, Vocabulary>) -> ProgramContext {
    of(place, |_| true, io)
}

fn of(place: &ProgramContext, hides_spares: impl Fn(usize) -> bool, io: &Io<'_, Vocabulary>) -> ProgramContext {
    let is_spare = |host: &Host| {
        io.nodes().iter().any(|id| address_of(*id) == host.address && io.membership(*id) == Membership::Spare)
    };
    let mut place = place.clone();
    retain_members(&mut place, &|group, host| !hides_spares(group) || !is_spare(host));
    let knobs = knobs_mut(&mut place);
    for (_, interval_ms) in knobs.iter_mut().filter(|(name, _)| name == SCRIPT_INTERVAL_MS) {
        *interval_ms = io.find_knob(HEAVY_INTERVAL_MS).unwrap_or(*interval_ms);
    }
    knobs.push((VALUE_BYTES.to_owned(), value_bytes(io)));
    place
}
