//! Chooses the process that lives in the node's own real process. Its calls are many times cheaper than those of a stub.
//!
//! A command mostly starts the program that does the work, as `npm`, `go test` and wrapper scripts do. So a process
//! [moves in](crate::linux::platform::moves) once its stub has cost about as much as the move will. No guest should notice a move. In case
//! one does, the model decides the moment. So the runs of a case differ only if the engine refuses a move in one of them.

use std::cell::Cell;

use libc::PROT_WRITE;

use crate::code::Question;
use crate::linux::kernel::mm::PAGE_LEN;
use crate::linux::node::{questions, with};
use crate::linux::platform::mappings::active;
use crate::linux::platform::moves::Move;
use crate::linux::platform::stubs;

/// The cost of a move without any pages, in round trips to a stub.
const COST_MIN: usize = 2_000;

/// This many writable pages cost one more. The copy of a page takes half a round trip, and only some are written.
const PAGES_PER_CALL: usize = 4;

/// A process with more pages stays in its stub. A higher lead would also keep the next process waiting.
const LEAD_MAX: usize = 1 << 17;

/// A majority vote, in which each system call counts for its process.
#[derive(Clone, Copy)]
struct Vote {
    /// None stands for the one that needs no stub.
    process: Option<u32>,
    /// Its calls, less those of all others.
    lead: usize,
    /// The lead at which a move may be worth its cost.
    needed: usize,
}

thread_local! {
    static VOTE: Cell<Vote> = const { Cell::new(Vote::new(None)) };
}

impl Vote {
    const fn new(process: Option<u32>) -> Vote {
        Vote { process, lead: 0, needed: COST_MIN }
    }
}

/// Counts a system call of the running guest, which may have moved afterwards.
pub fn count_call() {
    let (mut vote, process) = (VOTE.get(), stubs::selected().map(|_| with(|kernel| kernel.process.ties.id)));
    if process.is_some() && process == vote.process {
        vote.lead = LEAD_MAX.min(vote.lead + 1);
    } else if vote.lead > 0 {
        vote.lead -= 1;
    } else {
        vote = Vote::new(process);
    }
    VOTE.set(if vote.lead < vote.needed { vote } else { consider_move(vote) });
}

#[cold]
fn consider_move(vote: Vote) -> Vote {
    let cost = COST_MIN + writable_pages() / PAGES_PER_CALL;
    if vote.lead < cost {
        return Vote { needed: cost, ..vote };
    }
    let planned = Move::plan().filter(|it| questions::ask(&Question::MayMove(it.len_max() as u64)));
    if planned.is_some_and(|it| it.carry_out().is_ok()) { Vote::new(None) } else { Vote { needed: usize::MAX, ..vote } }
}

fn writable_pages() -> usize {
    let space = active();
    let regions = space.regions();
    let own = regions.from(0).filter(|(_, region)| !region.is_shared && region.access & PROT_WRITE != 0);
    own.map(|(addresses, _)| addresses.len() / PAGE_LEN).sum()
}
