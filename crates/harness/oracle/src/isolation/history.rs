//! The transactions so far, judged with each answer.

use std::collections::BTreeMap;
use std::iter;

use super::anomaly::{Anomaly, Misuse, Names};
use super::dependencies::Dependencies;
use super::explanation::Writer;
use super::ledger::{Action, At, Fate, Flaw, Found, Ledger, Txn};
use super::level::Level;
use super::lists::List;
use super::registers::{Left, Register};
use super::transaction::{Access, Reads, Transaction};
use crate::linearizability::Answer;

/// The transactions of all clients. Give it their invocations and answers in the order of real time.
///
/// A transaction without an answer counts as committed once a read has found one of its values. Its own reads stay unknown.
#[derive(Clone, Debug)]
pub struct History {
    ledger: Ledger,
    dependencies: Dependencies,
    /// Both by the index of the key.
    lists: Vec<List>,
    registers: Vec<Register>,
    open: BTreeMap<u64, Txn>,
    /// Under strict serializability: the versions that others had left when a transaction began, for its first access to each register.
    left_before: BTreeMap<Txn, Vec<(At, Left)>>,
    state: State,
}

/// The judgement about a history.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
#[non_exhaustive]
pub enum Verdict {
    /// The answers so far show no anomaly.
    Holds,
    /// The last answer completes an [anomaly](History::anomaly).
    Violated,
    /// There are too many dependencies, or an anomaly or a misuse came before.
    Unjudged,
}

#[derive(Clone, Debug)]
enum State {
    Judging,
    /// This answer showed the flaw, or else closed a cycle.
    Violated {
        txn: Txn,
        reads: Reads,
        flaw: Option<Flaw>,
    },
    Unjudged,
}

impl History {
    /// Creates an empty history that must have this level.
    pub fn new(level: Level) -> History {
        History {
            ledger: Ledger::default(),
            dependencies: Dependencies::new(level),
            lists: Vec::new(),
            registers: Vec::new(),
            open: BTreeMap::new(),
            left_before: BTreeMap::new(),
            state: State::Judging,
        }
    }

    /// Begins a transaction. No two transactions have the same `id`.
    ///
    /// # Errors
    /// If it repeats a value, or uses a key as another datatype. The history then remains unjudged.
    ///
    /// # Panics
    /// If a transaction with this `id` is open.
    pub fn invoke(&mut self, id: u64, transaction: &Transaction) -> Result<(), Misuse> {
        if !matches!(self.state, State::Judging) {
            self.look_for_source(id, transaction);
            return Ok(());
        }
        let txn = self.ledger.add(id, transaction).inspect_err(|_| self.state = State::Unjudged)?;
        assert!(self.open.insert(id, txn).is_none(), "transaction {id} is open already");
        self.dependencies.begin();
        self.lists.resize_with(self.ledger.key_count(), List::default);
        self.registers.resize_with(self.ledger.key_count(), Register::default);
        for at in self.ledger.accesses(txn) {
            let slot = &self.ledger[at];
            let left = self.registers[slot.key as usize].left();
            if !left.is_empty() && slot.own_read.or(slot.own_write).is_none() {
                self.left_before.entry(txn).or_default().extend(left.iter().map(|left| (at, *left)));
            }
        }
        Ok(())
    }

    /// Ends a transaction, and judges the history so far. An `id` that is not open changes nothing.
    ///
    /// # Errors
    /// If the results do not fit the reads. The history then remains unjudged.
    pub fn answer(&mut self, id: u64, answer: Answer<Reads>) -> Result<Verdict, Misuse> {
        if !matches!(self.state, State::Judging) {
            if let State::Violated { flaw: Some(flaw), .. } = &mut self.state
                && let (Flaw::Premature { read, write }, Answer::Rejected) = (*flaw, answer)
                && self.ledger[self.ledger[write].txn].id == id
            {
                *flaw = Flaw::Aborted { read, write };
            }
            return Ok(Verdict::Unjudged);
        }
        let Some(txn) = self.open.remove(&id) else { return Ok(Verdict::Holds) };
        let (flaw, reads) = match answer {
            Answer::Returned(reads) => {
                self.check_results(txn, &reads).inspect_err(|_| self.state = State::Unjudged)?;
                (self.returned(txn, &reads).err(), reads)
            }
            Answer::Rejected => (self.abort(txn), Reads::new()),
            Answer::Unknown => return Ok(Verdict::Holds),
        };
        Ok(if flaw.is_some() || !self.dependencies.closing().is_empty() {
            self.state = State::Violated { txn, reads, flaw };
            Verdict::Violated
        } else if self.dependencies.is_full() {
            self.state = State::Unjudged;
            Verdict::Unjudged
        } else {
            Verdict::Holds
        })
    }

    /// Explains the first anomaly, if there is one.
    ///
    /// If its answer closed several cycles, this is the kind that the weakest level forbids, with its shortest cycle.
    /// Under strict serializability, a garbage read becomes a cycle once a later transaction writes its value.
    pub fn anomaly(&self, names: &dyn Names) -> Option<Anomaly> {
        let History { ledger, dependencies, lists, state: State::Violated { txn, reads, flaw }, .. } = self else {
            return None;
        };
        let writer = Writer { ledger, lists, dependencies, names, last: (*txn, reads), named: Vec::new() };
        Some(match flaw {
            Some(flaw) => writer.flaw(*flaw),
            None => writer.cycle(),
        })
    }

    /// Corrects a garbage read if this later transaction writes its value.
    fn look_for_source(&mut self, id: u64, transaction: &Transaction) {
        let State::Violated { flaw: Some(flaw), .. } = &mut self.state else { return };
        let Flaw::Garbage { read, value } = *flaw else { return };
        let key = self.ledger.key_name(read);
        let is_source = |access| [Access::Append { key, value }, Access::Write { key, value }].contains(access);
        if self.dependencies.level() == Level::StrictSerializable
            && transaction.accesses.iter().any(is_source)
            && self.ledger.add(id, transaction).is_ok()
            && let Ok(write) = self.ledger.source(read, value)
        {
            *flaw = Flaw::Premature { read, write };
        }
    }

    fn check_results(&self, txn: Txn, results: &Reads) -> Result<(), Misuse> {
        let reads = || self.ledger.accesses(txn).filter(|at| self.ledger.is_read(*at));
        let (expected, received) = (reads().count(), results.len());
        if expected != received {
            return Err(Misuse::Results { expected, received });
        }
        match reads().zip(results).find(|(read, values)| values.len() > 1 && self.ledger.is_register(*read)) {
            Some((read, _)) => Err(Misuse::MixedDatatypes { key: self.ledger.key_name(read) }),
            None => Ok(()),
        }
    }

    fn abort(&mut self, txn: Txn) -> Option<Flaw> {
        self.ledger[txn].fate = Fate::Aborted;
        self.left_before.remove(&txn);
        let mut writes = self.ledger.accesses(txn).filter(|at| !self.ledger.is_read(*at));
        writes.find_map(|write| Some(Flaw::Aborted { read: self.ledger.write(write).seen_by?, write }))
    }

    fn returned(&mut self, txn: Txn, results: &Reads) -> Result<(), Flaw> {
        self.ledger[txn].later = Some(self.ledger.next_txn());
        let mut results = results.iter();
        for at in self.ledger.accesses(txn) {
            if self.ledger.is_read(at) {
                self.read(at, results.next().expect("each read has a result"))?;
            } else if self.dependencies.level().has_snapshots() {
                self.update(at)?;
            }
        }
        self.commit(txn);
        if self.dependencies.level() == Level::StrictSerializable {
            self.follow_left(txn);
            self.left_before.remove(&txn);
            self.leave(txn);
        }
        self.dependencies.end(txn);
        Ok(())
    }

    fn read(&mut self, read: At, values: &[u64]) -> Result<(), Flaw> {
        let History { ledger, dependencies, .. } = self;
        let (key, own_write, own_read) = (ledger[read].key as usize, ledger[read].own_write, ledger[read].own_read);
        let mut seen = Vec::new();
        let found = if ledger.is_register(read) && (own_write.is_some() || !values.is_empty()) {
            let write = self.registers[key].read(read, values.first().copied(), ledger, dependencies)?;
            seen.push(ledger[write].txn);
            Found::Value(write)
        } else {
            self.lists[key].read(read, values, ledger, dependencies, &mut seen)?
        };
        ledger[read].action = Action::Read(Some(found));
        if let Some(earlier) = own_read.filter(|_| dependencies.level().has_snapshots()) {
            let is_repeated = match (ledger.found(earlier), found) {
                (Some(Found::Prefix { foreign: before, .. }), Found::Prefix { foreign, .. }) => before == foreign,
                (before, _) => own_write.is_some() || before == Some(found),
            };
            if !is_repeated {
                return Err(Flaw::Unrepeatable { read, earlier });
            }
        }
        seen.into_iter().for_each(|txn| self.commit(txn));
        Ok(())
    }

    /// Takes a write of a transaction that has returned. If it had read the key, no other one may replace the same version.
    fn update(&mut self, write: At) -> Result<(), Flaw> {
        let slot = &self.ledger[write];
        let (key, Some(read), None) = (slot.key as usize, slot.own_read, slot.own_write) else { return Ok(()) };
        let updater = match self.ledger.found(read).expect("the read came first") {
            Found::Prefix { len, .. } => self.lists[key].updater(len),
            Found::Value(old) => {
                let new = self.last_write(write);
                self.registers[key].order([old, new], None, &self.ledger, &mut self.dependencies);
                self.registers[key].updater(old)
            }
        };
        updater.replace(write).map_or(Ok(()), |other| Err(Flaw::LostUpdate([other, write])))
    }

    /// Takes note that the writes of a transaction took effect.
    fn commit(&mut self, txn: Txn) {
        if std::mem::replace(&mut self.ledger[txn].fate, Fate::Committed) == Fate::Committed {
            return;
        }
        for at in self.ledger.accesses(txn) {
            let Action::Write(write) = self.ledger[at].action else { continue };
            let is_placed = if self.ledger.is_register(at) { write.next.is_some() } else { write.seen_by.is_some() };
            if !is_placed {
                self.lists[self.ledger[at].key as usize].add_later(at, &self.ledger, &mut self.dependencies);
            }
        }
        self.follow_left(txn);
    }

    /// Orders the versions that a committed transaction found or wrote after those that others had left before it began.
    fn follow_left(&mut self, txn: Txn) {
        let Some(left_before) = self.left_before.get(&txn) else { return };
        for (at, left) in left_before {
            if let Some(version) = self.version(*at) {
                let register = &mut self.registers[self.ledger[*at].key as usize];
                register.follow(*left, txn, version, &self.ledger, &mut self.dependencies);
            }
        }
    }

    /// Takes note of the version that a transaction found or wrote last, in each register.
    fn leave(&mut self, txn: Txn) {
        for at in self.ledger.accesses(txn).filter(|at| self.ledger[*at].own_write.is_none()) {
            if let Some(version) = self.version(at) {
                self.registers[self.ledger[at].key as usize].leave(txn, version, &self.ledger);
            }
        }
    }

    /// The version of a register that an access found, or that its transaction made. No write of its own came before it.
    fn version(&self, at: At) -> Option<At> {
        match self.ledger[at].action {
            Action::Read(Some(Found::Value(write))) => Some(write),
            Action::Write(_) if self.ledger.is_register(at) => Some(self.last_write(at)),
            _ => None,
        }
    }

    /// The last write of the same transaction to the same key.
    fn last_write(&self, write: At) -> At {
        iter::successors(Some(write), |write| self.ledger.write(*write).next).last().unwrap_or(write)
    }
}
