//! An anomaly in sentences.

use std::collections::BTreeSet;

use super::anomaly::{Anomaly, Dependency, Edge, Involved, Kind, Names};
use super::cycle::{self, Cycle};
use super::dependencies::{Dependencies, Link, Timing};
use super::ledger::{Action, At, Flaw, Found, Ledger, Txn};
use super::lists::List;
use super::transaction::Reads;

/// The most values of a list that a sentence shows.
const SHOWN_MAX: usize = 8;

const G1C: &str = "a transaction saw the effect of one that comes after it";

/// The author of one explanation.
pub(super) struct Writer<'a> {
    pub(super) ledger: &'a Ledger,
    pub(super) lists: &'a [List],
    pub(super) dependencies: &'a Dependencies,
    pub(super) names: &'a dyn Names,
    /// The last answer. The ledger cannot hold reads that contradict it.
    pub(super) last: (Txn, &'a Reads),
    /// The transactions that have been named.
    pub(super) named: Vec<Txn>,
}

impl Writer<'_> {
    pub(super) fn cycle(mut self) -> Anomaly {
        let Cycle { kind, needs_real_time, hops } = cycle::shortest(self.ledger, self.dependencies);
        self.named.extend(hops.iter().map(|hop| hop.from));
        let edge = |(hop, next): (&cycle::Hop, &cycle::Hop)| match hop.link {
            Some(link) => self.edge(self.dependencies.links()[link as usize], self.dependencies.timing(link)),
            None => Edge { dependency: Dependency::RealTime, sentence: self.timing([hop.from, next.from]) },
        };
        let cycle = hops.iter().zip(hops.iter().cycle().skip(1)).map(edge).collect();
        let summary = match kind {
            Kind::G0 if needs_real_time => "writes took effect against the order of real time",
            Kind::G0 => "the writes of transactions interleave",
            Kind::G1c => G1C,
            Kind::GSingle => "a transaction missed a write of one that comes before it",
            Kind::GNonadjacent => "transactions saw writes in different orders",
            _ => "transactions missed each other's writes",
        };
        self.finish(kind, needs_real_time, summary.to_owned(), cycle)
    }

    pub(super) fn flaw(mut self, flaw: Flaw) -> Anomaly {
        let (kind, read, rest) = match flaw {
            Flaw::LostUpdate(writes) => return self.lost_update(writes),
            Flaw::Premature { read, write } => return self.premature(read, write),
            Flaw::Garbage { read, value } => {
                (Kind::GarbageRead, read, format!("but no transaction had written {}", self.names.value(value)))
            }
            Flaw::Duplicate { read, write } => {
                (Kind::DuplicateElement, read, format!("with {} twice", self.the(write)))
            }
            Flaw::Diverged { read, other, index } => {
                let [own, others] = [read, other].map(|read| {
                    let write = self.ledger.source(read, self.values(read)[index]).expect("the analysis found it");
                    self.the(write)
                });
                let other = self.read(other);
                (Kind::IncompatibleOrder, read, format!("and {other}, so {own} and {others} have the same place"))
            }
            Flaw::Gap { read, write } => {
                let earlier = self.value(self.ledger[write].own_write.expect("it is missing"));
                (Kind::IncompatibleOrder, read, format!("where {} does not follow its {earlier}", self.the(write)))
            }
            Flaw::Forgotten { read, write } => {
                (Kind::Internal, read, format!("right after it {} {}", self.verb(write), self.value(write)))
            }
            Flaw::Future { read, write } => {
                (Kind::Internal, read, format!("before it {} {}", self.verb(write), self.value(write)))
            }
            Flaw::Unrepeatable { read, earlier } => {
                (Kind::Internal, read, format!("but it had read {} before", self.result(earlier)))
            }
            Flaw::Aborted { read, write } => {
                (Kind::G1a, read, format!("with {}, but {} aborted", self.the(write), self.name_of(write)))
            }
            Flaw::Intermediate { read, write } => {
                let next = self.value(self.ledger.write(write).next.expect("it is not the last one"));
                (Kind::G1b, read, format!("with {}, but without its later {next}", self.the(write)))
            }
        };
        let summary = format!("{}, {rest}", self.read(read));
        self.named.sort_unstable();
        self.finish(kind, false, summary, Vec::new())
    }

    fn premature(mut self, read: At, write: At) -> Anomaly {
        let sentence = self.timing([read, write].map(|at| self.ledger[at].txn));
        let cycle =
            vec![Edge { dependency: Dependency::RealTime, sentence }, self.edge(Link { from: write, to: read }, None)];
        self.finish(Kind::G1c, true, G1C.to_owned(), cycle)
    }

    fn lost_update(mut self, mut writes: [At; 2]) -> Anomaly {
        writes.sort_unstable();
        let [first, second] = writes.map(|write| self.name_of(write));
        let summary =
            format!("{first} and {second} read the same version of {}, and both changed it", self.key(writes[0]));
        let edge = |[own, to]: [At; 2]| self.edge(Link { from: self.ledger[own].own_read.expect("it read"), to }, None);
        let cycle = [writes, [writes[1], writes[0]]].map(edge).into();
        self.finish(Kind::LostUpdate, false, summary, cycle)
    }

    fn finish(self, kind: Kind, needs_real_time: bool, summary: String, cycle: Vec<Edge>) -> Anomaly {
        let mut known = BTreeSet::new();
        let involved = |txn: &Txn| Involved {
            id: self.ledger[*txn].id,
            accesses: self.ledger.accesses(*txn).map(|at| self.access(at)).collect(),
        };
        let transactions = self.named.iter().filter(|txn| known.insert(**txn)).map(involved).collect();
        Anomaly { kind, needs_real_time, summary, transactions, cycle }
    }

    fn edge(&mut self, link: Link, timing: Option<Timing>) -> Edge {
        let (Link { from, to }, dependency) = (link, link.dependency(self.ledger));
        let mut sentence = match dependency {
            Dependency::WriteRead => format!("{}, with {}", self.read(to), self.the(from)),
            Dependency::ReadWrite if matches!(self.ledger.found(from), Some(Found::Value(_))) => {
                format!("{}, which is older than {}", self.read(from), self.the(to))
            }
            Dependency::ReadWrite => format!("{}, without {}", self.read(from), self.the(to)),
            _ => {
                let (writer, verb, value, key) = (self.name_of(to), self.verb(to), self.value(to), self.key(to));
                let sentence = format!("{writer} {verb} {value} to {key} after {}", self.the(from));
                // The read of the first value shows the order too: it lacks the second one, or has it later.
                let witness = self.ledger.write(to).seen_by.or(self.ledger.write(from).seen_by);
                match witness.filter(|_| timing.is_none()) {
                    Some(read) => format!("{sentence}, because {} read {}", self.name_of(read), self.result(read)),
                    None => sentence,
                }
            }
        };
        if let Some(timing) = timing {
            sentence = format!("{sentence}, because {}", self.timing(timing));
        }
        Edge { dependency, sentence }
    }

    fn timing(&mut self, [earlier, later]: Timing) -> String {
        format!("{} had ended when {} began", self.name(earlier), self.name(later))
    }

    /// For example `T1 read [1 2] from k0`.
    fn read(&mut self, read: At) -> String {
        format!("{} {}", self.name_of(read), self.access(read))
    }

    /// For example `the 2 that T1 appended`.
    fn the(&mut self, write: At) -> String {
        format!("the {} that {} {}", self.value(write), self.name_of(write), self.verb(write))
    }

    fn access(&self, at: At) -> String {
        let key = self.key(at);
        match self.ledger[at].action {
            Action::Read(None) if self.ledger[at].txn != self.last.0 || self.last.1.is_empty() => format!("read {key}"),
            Action::Read(_) => format!("read {} from {key}", self.result(at)),
            Action::Write(_) if self.ledger.is_register(at) => format!("write {} to {key}", self.value(at)),
            Action::Write(_) => format!("append {} to {key}", self.value(at)),
        }
    }

    fn result(&self, read: At) -> String {
        let values = self.values(read);
        let hidden = values.len().saturating_sub(SHOWN_MAX);
        let shown: Vec<String> = values[hidden..].iter().map(|value| self.names.value(*value)).collect();
        match &shown[..] {
            [] if self.ledger.is_register(read) => "nothing".to_owned(),
            [value] if self.ledger.is_register(read) => value.clone(),
            _ => format!("[{}{}]", if hidden > 0 { "… " } else { "" }, shown.join(" ")),
        }
    }

    fn values(&self, read: At) -> Vec<u64> {
        match self.ledger.found(read) {
            Some(Found::Prefix { len, .. }) => self.lists[self.ledger[read].key as usize].values(len).collect(),
            Some(Found::Value(write)) => vec![self.ledger.write(write).value],
            None => {
                let before = self.ledger.accesses(self.last.0).take_while(|at| *at < read);
                self.last.1[before.filter(|at| self.ledger.is_read(*at)).count()].clone()
            }
        }
    }

    fn verb(&self, write: At) -> &'static str {
        if self.ledger.is_register(write) { "wrote" } else { "appended" }
    }

    fn value(&self, write: At) -> String {
        self.names.value(self.ledger.write(write).value)
    }

    fn key(&self, at: At) -> String {
        self.names.key(self.ledger.key_name(at))
    }

    fn name_of(&mut self, at: At) -> String {
        self.name(self.ledger[at].txn)
    }

    fn name(&mut self, txn: Txn) -> String {
        self.named.push(txn);
        self.names.transaction(self.ledger[txn].id)
    }
}
