//! Tells for which request each access of an overlapped run was made, and which read became stale.

use std::collections::BTreeSet;

use programs::host::experiment::Hold;
use programs::host::transcript::Call;
use sim::Time;
use sim::sweep::Purpose;

use super::work::{Objects, Placed, Routine, end_of, writes};

/// The accesses of both requests, in the order in which their stores have got them.
pub(super) struct Interleaving<'a>(pub(super) Vec<Step<'a>>);

#[derive(Clone, Copy)]
pub(super) struct Step<'a> {
    /// 0 for the held request, and 1 for its rival.
    pub(super) side: usize,
    pub(super) call: &'a Call,
}

impl<'a> Interleaving<'a> {
    /// `expected` has the calls that the held request usually makes from its hold on, and `rival_end` the end of the other one.
    pub(super) fn new(
        accesses: &'a [Placed],
        hold: Hold,
        expected: &[&Call],
        rival_end: Time,
        routine: &Routine,
    ) -> Interleaving<'a> {
        let calls = || accesses.iter().map(|(_, call)| call);
        // A poll has statements such as `COMMIT` in common with a request.
        let busy = BTreeSet::from_iter(calls().filter(|call| !routine.has(call)).map(|call| call.connection));
        let meanwhile = |call: &Call| hold.from < call.time && call.time < hold.until;
        let of_rival = BTreeSet::from_iter(calls().filter(|call| meanwhile(call)).map(|call| call.connection));
        let held = expected.first().map(|call| call.connection);
        let mut expected = expected.iter().peekable();
        let step = |call: &'a Call| {
            let is_rival_open = call.time <= rival_end;
            let is_rival_s = is_rival_open && of_rival.contains(&call.connection) && held != Some(call.connection);
            let side = match call {
                _ if call.time <= hold.from => 0,
                _ if meanwhile(call) || is_rival_s => 1,
                _ if expected.next_if(|next| next.name == call.name).is_some() => 0,
                // The rival may have waited for the same connection.
                _ if held == Some(call.connection) && !of_rival.is_empty() => 0,
                _ => usize::from(is_rival_open),
            };
            Step { side, call }
        };
        Interleaving(calls().filter(|call| busy.contains(&call.connection)).map(step).collect())
    }

    pub(super) fn of_side(&self, side: usize) -> impl Iterator<Item = &'a Call> + Clone {
        self.0.iter().filter(move |it| it.side == side).map(|it| it.call)
    }

    /// Returns the side that has written last. It has acted on what it had read before the other one wrote.
    pub(super) fn late_side(&self) -> usize {
        self.0.iter().filter(|it| writes(it.call)).max_by_key(|it| end_of(it.call)).map_or(0, |it| it.side)
    }

    /// Returns the positions of the reads of one side whose data the other side has changed afterwards.
    pub(super) fn stale_reads(&self, side: usize) -> Vec<usize> {
        let is_stale = |position: &usize| {
            let Step { side: own, call } = self.0[*position];
            let later = self.0[*position..].iter().filter(|it| it.side != side).map(|it| it.call);
            own == side && call.purpose != Purpose::Write && Objects::written_by(later).meet(&Objects::used_by([call]))
        };
        (0..self.0.len()).filter(is_stale).collect()
    }
}
