//! Chooses the process that lives in the node's own real process. Its calls are many times cheaper than those of a stub.
//!
//! A command mostly starts the program that does the work, as `npm`, `go test` and wrapper scripts do. So a process
//! [moves in](crate::linux::platform::moves) once its stub has cost more than the move will. The moment depends on the real machine, and no
//! guest can notice it.

use std::cell::Cell;

use crate::code::Question;
use crate::linux::node::questions;
use crate::linux::platform::moves::Move;

/// The cost of a move without any pages, in round trips to a stub. The copy of a page counts as one more, and takes half as long.
const COST_MIN: usize = 2_000;

/// A process with more pages stays in its stub. A higher lead would also keep the next process waiting.
const LEAD_MAX: usize = 1 << 17;

/// A majority vote, in which each return to a guest counts for its real process.
#[derive(Clone, Copy)]
struct Vote {
    stub: Option<u32>,
    /// Its returns, less those of all others.
    lead: usize,
    /// The lead at which a move may be worth its cost.
    needed: usize,
}

thread_local! {
    static VOTE: Cell<Vote> = const { Cell::new(Vote::new(None)) };
}

impl Vote {
    const fn new(stub: Option<u32>) -> Vote {
        Vote { stub, lead: 0, needed: COST_MIN }
    }
}

/// Counts a return to the running guest, which is in this stub or in none. The guest may have moved afterwards.
pub fn count(stub: Option<u32>) {
    let mut vote = VOTE.get();
    if stub.is_some() && stub == vote.stub {
        vote.lead = LEAD_MAX.min(vote.lead + 1);
    } else if vote.lead > 0 {
        vote.lead -= 1;
    } else {
        vote = Vote::new(stub);
    }
    VOTE.set(if vote.lead < vote.needed { vote } else { consider_move(vote) });
}

#[cold]
fn consider_move(vote: Vote) -> Vote {
    let refused = Vote { needed: usize::MAX, ..vote };
    let Some(planned) = Move::plan() else { return refused };
    let cost = COST_MIN + planned.cost();
    if vote.lead < cost {
        // Each plan walks all pages, and the process may go on growing.
        return Vote { needed: cost + cost / 4, ..vote };
    }
    let is_allowed = questions::ask(&Question::MayMove(planned.len() as u64));
    if is_allowed && planned.carry_out().is_ok() { Vote::new(None) } else { refused }
}
