//! The shortest cycle of the most severe kind.

use std::collections::VecDeque;

use super::anomaly::{Dependency, Kind};
use super::dependencies::Dependencies;
use super::ledger::{Ledger, Txn};

/// The kinds of cycle. Each one includes those before it, and is forbidden by fewer levels.
const KINDS: [Kind; 5] = [Kind::G0, Kind::G1c, Kind::GSingle, Kind::GNonadjacent, Kind::G2Item];

pub(super) struct Cycle {
    pub(super) kind: Kind,
    pub(super) needs_real_time: bool,
    /// The first one leaves the transaction that began first.
    pub(super) hops: Vec<Hop>,
}

/// The way from a transaction to the next one.
#[derive(Clone, Copy)]
pub(super) struct Hop {
    pub(super) from: Txn,
    /// The index of the link, or none for real time.
    pub(super) link: Option<u32>,
}

/// The part that real time has in a cycle. Below strict serializability, the first one suffices.
#[derive(Clone, Copy, PartialEq, Eq)]
enum RealTime {
    Unused,
    /// It orders no writes of a register. Otherwise a stale read would look like writes in the wrong order: 1 and then 2 are
    /// written, and a later read of 1 makes 1 the newer value.
    ForReads,
    Used,
}

/// A transaction, and whether the path to it may take no anti-dependency next.
type State = (Txn, bool);

struct Search<'a> {
    ledger: &'a Ledger,
    dependencies: &'a Dependencies,
    /// The indices of all links, sorted by the transaction that they leave.
    sorted: Vec<u32>,
}

/// Returns a cycle of a graph that has one.
pub(super) fn shortest(ledger: &Ledger, dependencies: &Dependencies) -> Cycle {
    let mut sorted: Vec<u32> = (0..).take(dependencies.links().len()).collect();
    sorted.sort_by_key(|link| ledger[dependencies.links()[*link as usize].from].txn);
    let search = Search { ledger, dependencies, sorted };
    let mut kinds = [RealTime::Unused, RealTime::ForReads, RealTime::Used]
        .into_iter()
        .flat_map(|time| KINDS.map(|kind| (kind, time)));
    let cycle = kinds.find_map(|(kind, time)| {
        let through = |link: &u32| search.through(*link, kind, time);
        let mut hops = dependencies.closing().iter().filter_map(through).min_by_key(Vec::len)?;
        let first = (0..hops.len()).min_by_key(|at| hops[*at].from)?;
        hops.rotate_left(first);
        Some(Cycle { kind, needs_real_time: time != RealTime::Unused, hops })
    });
    cycle.expect("the order refused a link")
}

impl Search<'_> {
    /// Searches breadth first for a cycle of this kind through a link.
    fn through(&self, closing: u32, kind: Kind, time: RealTime) -> Option<Vec<Hop>> {
        let follow = |link: u32, is_barred: bool| {
            let dependency = self.dependencies.links()[link as usize].dependency(self.ledger);
            let is_usable = time == RealTime::Used
                || time == RealTime::ForReads && dependency == Dependency::ReadWrite
                || self.dependencies.timing(link).is_none();
            Some((self.ends(link)[1], step(kind, dependency, is_barred).filter(|_| is_usable)?))
        };
        let (goal, start) = (self.ends(closing)[0], follow(closing, false)?);
        let end = self.ledger.next_txn();
        let mut came_from: Vec<[Option<(Hop, bool)>; 2]> = vec![[None; 2]; end.0 as usize];
        let mut queue = VecDeque::from([start]);
        // Real time has reached all transactions from these on.
        let mut reached_from = [end; 2];
        while let Some((from, is_barred)) = queue.pop_front() {
            // The closing link is in the count of a single anti-dependency already.
            if from == goal && (kind != Kind::GNonadjacent || follow(closing, is_barred).is_some()) {
                let before = |(txn, is_barred): State| came_from[txn.0 as usize][usize::from(is_barred)];
                let first = (Hop { from, link: Some(closing) }, is_barred);
                let hops = std::iter::successors(Some(first), |(hop, is_barred)| before((hop.from, *is_barred)));
                let mut hops: Vec<Hop> = hops.map(|(hop, _)| hop).collect();
                hops.reverse();
                return Some(hops);
            }
            let mut visit = |state: State, link: Option<u32>| {
                let known = &mut came_from[state.0.0 as usize][usize::from(state.1)];
                if state != start && known.is_none() {
                    *known = Some((Hop { from, link }, is_barred));
                    queue.push_back(state);
                }
            };
            for link in self.leaving(from) {
                follow(link, is_barred).into_iter().for_each(|state| visit(state, Some(link)));
            }
            if let Some(later) = self.ledger[from].later.filter(|_| time != RealTime::Unused)
                && let Some(is_barred) = step(kind, Dependency::RealTime, is_barred)
            {
                let reached = &mut reached_from[usize::from(is_barred)];
                (later.0..reached.0).for_each(|txn| visit((Txn(txn), is_barred), None));
                *reached = later.min(*reached);
            }
        }
        None
    }

    fn leaving(&self, txn: Txn) -> impl Iterator<Item = u32> {
        let first = self.sorted.partition_point(|link| self.ends(*link)[0] < txn);
        self.sorted[first..].iter().copied().take_while(move |link| self.ends(*link)[0] == txn)
    }

    fn ends(&self, link: u32) -> [Txn; 2] {
        let link = self.dependencies.links()[link as usize];
        [link.from, link.to].map(|at| self.ledger[at].txn)
    }
}

/// Returns whether anti-dependencies are barred after this edge, or `None` if a cycle of this kind cannot take it.
fn step(kind: Kind, dependency: Dependency, is_barred: bool) -> Option<bool> {
    match (kind, dependency) {
        (Kind::G0, Dependency::WriteRead) | (Kind::G0 | Kind::G1c, Dependency::ReadWrite) => None,
        (Kind::GSingle | Kind::GNonadjacent, Dependency::ReadWrite) => (!is_barred).then_some(true),
        (Kind::GSingle, _) => Some(is_barred),
        _ => Some(false),
    }
}
