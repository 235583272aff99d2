//! The dependencies that reads and writes of registers show.
//!
//! A write destroys the past, so the order of versions is known only in part:
//!
//! - The empty register comes first. `lists` handles that.
//! - A transaction that reads a value and then writes replaces this value.
//! - Under strict serializability, a value that one transaction left is not newer than one that a later transaction found or wrote.

use std::collections::BTreeMap;

use super::dependencies::{Dependencies, Link, Timing};
use super::ledger::{At, Flaw, Ledger, Txn};

/// The versions of one register, by the last write of their transaction.
#[derive(Clone, Debug, Default)]
pub(super) struct Register {
    versions: BTreeMap<At, Version>,
    /// The versions that returned transactions left, unless a transaction that began later has returned too.
    left: Vec<Left>,
}

#[derive(Clone, Debug, Default)]
struct Version {
    readers: Vec<At>,
    /// Versions that are known to be newer.
    newer: Vec<(At, Option<Timing>)>,
    /// The write of a transaction that had read this version.
    updater: Option<At>,
}

/// The version that a transaction had read or written last when it returned.
#[derive(Clone, Copy, Debug)]
pub(super) struct Left {
    txn: Txn,
    version: At,
}

impl Register {
    /// Takes the result of a read that found a value, or follows a write of its own transaction. Returns the write.
    pub(super) fn read(
        &mut self,
        read: At,
        value: Option<u64>,
        ledger: &mut Ledger,
        dependencies: &mut Dependencies,
    ) -> Result<At, Flaw> {
        if let Some(write) = ledger[read].own_write {
            let is_found = value == Some(ledger.write(write).value);
            return if is_found { Ok(write) } else { Err(Flaw::Forgotten { read, write }) };
        }
        let write = ledger.source(read, value.expect("an empty register is an empty list"))?;
        if ledger[write].txn == ledger[read].txn {
            return Err(Flaw::Future { read, write });
        }
        if ledger.write(write).next.is_some() {
            return Err(Flaw::Intermediate { read, write });
        }
        ledger.see(read, write);
        dependencies.add(ledger, write, read);
        if dependencies.level().has_snapshots() {
            let version = self.versions.entry(write).or_default();
            version
                .newer
                .iter()
                .for_each(|(to, timing)| dependencies.add_timed(ledger, Link { from: read, to: *to }, *timing));
            version.readers.push(read);
        }
        Ok(write)
    }

    /// The write of the transaction that read this version, and then changed the key.
    pub(super) fn updater(&mut self, version: At) -> &mut Option<At> {
        &mut self.versions.entry(version).or_default().updater
    }

    /// Takes note that one version is older than another one.
    pub(super) fn order(
        &mut self,
        [old, new]: [At; 2],
        timing: Option<Timing>,
        ledger: &Ledger,
        dependencies: &mut Dependencies,
    ) {
        let version = self.versions.entry(old).or_default();
        // A reason without real time shows the violation of a weaker level, so it is worth a second edge.
        if old == new || timing.is_some() && version.newer.iter().any(|(known, _)| *known == new) {
            return;
        }
        version.newer.push((new, timing));
        // Without a timing, the second writer has read the first one, and that edge exists.
        for from in version.readers.iter().copied().chain(timing.map(|_| old)) {
            dependencies.add_timed(ledger, Link { from, to: new }, timing);
        }
    }

    /// The versions that a transaction must see or replace if it begins now.
    pub(super) fn left(&self) -> &[Left] {
        &self.left
    }

    /// Takes note that a transaction found or wrote this version, after another one had left its own.
    pub(super) fn follow(
        &mut self,
        left: Left,
        txn: Txn,
        version: At,
        ledger: &Ledger,
        dependencies: &mut Dependencies,
    ) {
        self.order([left.version, version], Some([left.txn, txn]), ledger, dependencies);
    }

    /// Takes note that a transaction returns with this version.
    pub(super) fn leave(&mut self, txn: Txn, version: At, ledger: &Ledger) {
        self.left.retain(|left| left.txn != txn && ledger[left.txn].later.is_none_or(|later| later > txn));
        self.left.push(Left { txn, version });
    }
}
