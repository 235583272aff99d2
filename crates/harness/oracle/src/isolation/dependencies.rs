//! The graph that a level demands to be acyclic.
//!
//! | level | vertices | edges |
//! |---|---|---|
//! | read committed | transactions | ww, wr |
//! | snapshot isolation | the start and the commit of each transaction | ww and wr from a commit to a start; rw from a start to a commit |
//! | serializable | transactions | ww, wr, rw |
//! | strict serializable | transactions, and moments | these, and real time |
//!
//! With two vertices, no path has two adjacent anti-dependencies. Snapshot isolation allows exactly the cycles that have such a pair
//! (Cerone and Gotsman 2016).

use super::anomaly::Dependency;
use super::ledger::{At, Ledger, Txn, narrow};
use super::level::Level;
use super::order::{Order, Vertex};

/// The most dependencies of a history, and the additional ones for each access.
const LINKS_MAX: usize = 4_000_000;
const LINKS_PER_ACCESS_MAX: usize = 32;

/// The most cycles of one answer among which the shortest one is searched.
const CLOSING_MAX: usize = 32;

/// A dependency between the transactions of two accesses to one key.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) struct Link {
    pub(super) from: At,
    pub(super) to: At,
}

/// The first transaction had ended when the second began. That can show which of two values of a register is newer.
pub(super) type Timing = [Txn; 2];

#[derive(Clone, Debug)]
pub(super) struct Dependencies {
    level: Level,
    order: Order,
    /// The first vertex of each transaction.
    starts: Vec<Vertex>,
    /// The latest moment. All transactions that have returned lead to it, and it leads to those that begin. With an edge for each pair,
    /// the graph would be quadratic.
    moment: Option<Vertex>,
    /// Whether a transaction began at this moment.
    is_moment_past: bool,
    links: Vec<Link>,
    /// The indices of the links that follow from real time, in their order.
    timings: Vec<(u32, Timing)>,
    /// The indices of the links that close a cycle.
    closing: Vec<u32>,
    is_full: bool,
}

impl Link {
    pub(super) fn dependency(self, ledger: &Ledger) -> Dependency {
        match [self.from, self.to].map(|at| ledger.is_read(at)) {
            [true, _] => Dependency::ReadWrite,
            [_, true] => Dependency::WriteRead,
            _ => Dependency::WriteWrite,
        }
    }
}

impl Dependencies {
    pub(super) fn new(level: Level) -> Dependencies {
        Dependencies {
            level,
            order: Order::default(),
            starts: Vec::new(),
            moment: None,
            is_moment_past: true,
            links: Vec::new(),
            timings: Vec::new(),
            closing: Vec::new(),
            is_full: false,
        }
    }

    pub(super) fn level(&self) -> Level {
        self.level
    }

    /// Adds the next transaction.
    pub(super) fn begin(&mut self) {
        let start = self.order.add_vertex();
        self.starts.push(start);
        if self.level == Level::SnapshotIsolation {
            let commit = self.order.add_vertex();
            self.order.add_edge(start, commit);
        }
        self.moment.into_iter().for_each(|moment| _ = self.order.add_edge(moment, start));
        self.is_moment_past = true;
    }

    /// Takes note that a transaction has returned.
    pub(super) fn end(&mut self, txn: Txn) {
        if self.level != Level::StrictSerializable {
            return;
        }
        let moment = self.moment.filter(|_| !self.is_moment_past).unwrap_or_else(|| {
            let next = self.order.add_vertex();
            self.moment.into_iter().for_each(|past| _ = self.order.add_edge(past, next));
            next
        });
        (self.moment, self.is_moment_past) = (Some(moment), false);
        // No edge leaves this moment yet, so this one closes no cycle.
        self.order.add_edge(self.starts[txn.0 as usize], moment);
    }

    /// Adds the dependency between two accesses, unless they belong to one transaction.
    pub(super) fn add(&mut self, ledger: &Ledger, from: At, to: At) {
        self.add_timed(ledger, Link { from, to }, None);
    }

    pub(super) fn add_timed(&mut self, ledger: &Ledger, link: Link, timing: Option<Timing>) {
        let (from, to, is_anti) = (ledger[link.from].txn, ledger[link.to].txn, ledger.is_read(link.from));
        self.is_full |= self.links.len() >= LINKS_MAX + LINKS_PER_ACCESS_MAX * ledger.access_count();
        if from == to || self.is_full || is_anti && !self.level.has_snapshots() {
            return;
        }
        let index = narrow(self.links.len());
        self.links.push(link);
        self.timings.extend(timing.map(|timing| (index, timing)));
        let vertex = |txn: Txn, is_commit: bool| {
            self.starts[txn.0 as usize] + u32::from(is_commit && self.level == Level::SnapshotIsolation)
        };
        let (tail, head) = (vertex(from, !is_anti), vertex(to, is_anti));
        if self.closing.len() < CLOSING_MAX && !self.order.add_edge(tail, head) {
            self.closing.push(index);
        }
    }

    /// Whether dependencies were left out, because there are too many.
    pub(super) fn is_full(&self) -> bool {
        self.is_full
    }

    pub(super) fn links(&self) -> &[Link] {
        &self.links
    }

    /// The indices of some links. Each forbidden cycle has one of them.
    pub(super) fn closing(&self) -> &[u32] {
        &self.closing
    }

    pub(super) fn timing(&self, index: u32) -> Option<Timing> {
        self.timings.binary_search_by_key(&index, |(index, _)| *index).ok().map(|at| self.timings[at].1)
    }
}
