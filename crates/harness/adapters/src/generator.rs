//! Random operations for the models of `oracle::linearizability`.

use oracle::linearizability::model::{Model, counter, lock, map, queue, register, set};
use oracle::linearizability::{Counter, Lock, Map, Queue, Register, Set};
use sim::{Io, OperationId, Protocol, mix, sample};

/// The keys of maps. Clients contend for them.
pub const KEYS: [&str; 3] = ["x", "y", "z"];

/// A model with a workload.
///
/// While faults strike, clients write and read. After the heal they only read, or empty a queue, so that a lost write
/// cannot stay unseen.
pub trait Generator: Model {
    /// Returns an operation. It depends only on the seed, on `id`, and on whether the faults have ended.
    fn operation<P: Protocol>(id: OperationId, io: &Io<'_, P>) -> Self::Operation;
}

/// The number of values that clients write more than once. Only such values can be swapped by chance.
const COMMON: u64 = 3;

/// The random numbers of one operation.
pub struct Dice<'a, 'io, P: Protocol> {
    id: OperationId,
    round: u64,
    io: &'a Io<'io, P>,
}

impl<'a, 'io, P: Protocol> Dice<'a, 'io, P> {
    /// Round 0 gives the operation of the [`Generator`]. Each further round gives another one with the same id.
    pub fn new(id: OperationId, round: u64, io: &'a Io<'io, P>) -> Dice<'a, 'io, P> {
        Dice { id, round, io }
    }

    fn below(&self, end: u64, label: &'static str) -> u64 {
        let word = self.io.operation_draw(self.id, label);
        sample::below(if self.round == 0 { word } else { mix(word, self.round) }, end)
    }

    /// Returns an operation of a register.
    pub fn register(&self) -> register::Operation<u64> {
        let common = |label| self.below(COMMON, label);
        match self.below(8, "action") {
            _ if self.io.is_healed() => register::Operation::Read,
            0 => register::Operation::Write(self.id.number()),
            1 | 2 => register::Operation::Write(common("value")),
            3 | 4 => register::Operation::Swap { from: common("from"), to: common("value") },
            _ => register::Operation::Read,
        }
    }

    /// Returns an operation of a map.
    pub fn map(&self) -> map::Operation {
        let Dice { id, io, .. } = *self;
        let common = |label| ["a", "b", "c"][self.below(COMMON, label) as usize].to_owned();
        // Half of the operations use the first key.
        let drawn = (self.below(2 * KEYS.len() as u64, "key") as usize).saturating_sub(KEYS.len());
        let only_reads = Dice::new(OperationId { ordinal: 0, ..id }, 0, io).below(4, "only reads") == 0;
        let (key, action) = match self.below(16, "action") {
            _ if io.is_healed() => (id.ordinal as usize % KEYS.len(), map::Action::Get),
            _ if only_reads => (drawn, map::Action::Get),
            0..=2 => (drawn, map::Action::Put(common("value"))),
            3..=6 => (drawn, map::Action::Append(format!("({}.{})", id.client.number(), id.ordinal))),
            7..=9 => (drawn, map::Action::Swap { from: common("from"), to: common("value") }),
            10 => (drawn, map::Action::Delete),
            _ => (drawn, map::Action::Get),
        };
        map::Operation { key: KEYS[key].into(), action }
    }

    /// Returns an operation of a counter.
    pub fn counter(&self) -> counter::Operation {
        match self.below(4, "action") {
            _ if self.io.is_healed() => counter::Operation::Read,
            0 => counter::Operation::Add(1),
            1 => counter::Operation::AddAndRead(1),
            _ => counter::Operation::Read,
        }
    }

    /// Returns an operation of a set.
    pub fn set(&self) -> set::Operation<u64> {
        let element = self.below(2 * COMMON, "element");
        match self.below(6, "action") {
            _ if self.io.is_healed() => set::Operation::Read,
            0 | 1 => set::Operation::Add(element),
            2 => set::Operation::Remove(element),
            3 => set::Operation::Has(element),
            _ => set::Operation::Read,
        }
    }
}

impl Generator for Register<u64> {
    fn operation<P: Protocol>(id: OperationId, io: &Io<'_, P>) -> register::Operation<u64> {
        Dice::new(id, 0, io).register()
    }
}

impl Generator for Map {
    /// One client in four only reads. A writer soon leaves a leader without a quorum, because its writes get no answer.
    /// A reader stays, and sees old values if the leader still answers.
    ///
    /// After the heal, a client reads all keys in turn.
    fn operation<P: Protocol>(id: OperationId, io: &Io<'_, P>) -> map::Operation {
        Dice::new(id, 0, io).map()
    }
}

impl Generator for Counter {
    fn operation<P: Protocol>(id: OperationId, io: &Io<'_, P>) -> counter::Operation {
        Dice::new(id, 0, io).counter()
    }
}

impl Generator for Set<u64> {
    fn operation<P: Protocol>(id: OperationId, io: &Io<'_, P>) -> set::Operation<u64> {
        Dice::new(id, 0, io).set()
    }
}

impl Generator for Queue<u64> {
    /// After the heal, clients empty the queue.
    fn operation<P: Protocol>(id: OperationId, io: &Io<'_, P>) -> queue::Operation<u64> {
        match Dice::new(id, 0, io).below(2, "action") {
            0 if !io.is_healed() => queue::Operation::Push(id.number()),
            _ => queue::Operation::Pop,
        }
    }
}

impl Generator for Lock<u64> {
    /// Each client acquires the lock and releases it, in turns.
    fn operation<P: Protocol>(id: OperationId, _: &Io<'_, P>) -> lock::Operation<u64> {
        let owner = id.client.number().into();
        if id.ordinal.is_multiple_of(2) { lock::Operation::Acquire(owner) } else { lock::Operation::Release(owner) }
    }
}
