//! The dependencies that reads and appends of lists show.
//!
//! A list only grows. So all its reads are prefixes of the longest one, and each committed append that this one lacks comes after it.

use super::dependencies::Dependencies;
use super::ledger::{At, Fate, Flaw, Found, Ledger, Txn, narrow};

/// The known part of a list. For a register it stays empty, and stands for the time before the first write.
#[derive(Clone, Debug, Default)]
pub(super) struct List {
    /// The longest read.
    elements: Vec<Element>,
    /// The reads of all these elements.
    readers: Vec<At>,
    /// Committed writes that come after all these elements, in an unknown order.
    later: Vec<At>,
    /// The write of a transaction that had found the list empty.
    updater: Option<At>,
}

#[derive(Clone, Debug)]
struct Element {
    value: u64,
    write: At,
    txn: Txn,
    /// The write of a transaction that had read the list as far as this element.
    updater: Option<At>,
}

impl List {
    pub(super) fn values(&self, len: u32) -> impl Iterator<Item = u64> {
        self.elements[..len as usize].iter().map(|element| element.value)
    }

    /// Takes the result of a read. Adds the transactions whose values nobody had read before to `seen`.
    pub(super) fn read(
        &mut self,
        read: At,
        values: &[u64],
        ledger: &mut Ledger,
        dependencies: &mut Dependencies,
        seen: &mut Vec<Txn>,
    ) -> Result<Found, Flaw> {
        let known = self.elements.len();
        self.extend(read, values, ledger)?;
        let foreign = self.foreign(read, values, ledger)?;
        if self.elements.len() > known {
            self.link_new(known, ledger, dependencies);
            seen.extend(self.elements[known..].iter().map(|element| element.txn));
        }
        if let Some(last) = self.elements[..foreign].last() {
            if ledger.write(last.write).next.is_some() {
                return Err(Flaw::Intermediate { read, write: last.write });
            }
            dependencies.add(ledger, last.write, read);
        }
        match self.elements.get(foreign) {
            _ if !dependencies.level().has_snapshots() => {}
            Some(next) => dependencies.add(ledger, read, next.write),
            None => {
                self.later.iter().for_each(|write| dependencies.add(ledger, read, *write));
                self.readers.push(read);
            }
        }
        Ok(Found::Prefix { len: narrow(values.len()), foreign: narrow(foreign) })
    }

    /// Takes a committed write that no read of the list has found.
    pub(super) fn add_later(&mut self, write: At, ledger: &Ledger, dependencies: &mut Dependencies) {
        let last = self.elements.last().map(|last| last.write);
        last.iter().chain(&self.readers).for_each(|earlier| dependencies.add(ledger, *earlier, write));
        self.later.push(write);
    }

    /// The write of the transaction that read so many elements, and then changed the key.
    pub(super) fn updater(&mut self, len: u32) -> &mut Option<At> {
        self.elements[..len as usize].last_mut().map_or(&mut self.updater, |last| &mut last.updater)
    }

    /// Compares a read with the known elements, and adds its further ones.
    fn extend(&mut self, read: At, values: &[u64], ledger: &mut Ledger) -> Result<(), Flaw> {
        let common = self.elements.iter().zip(values).take_while(|(known, value)| known.value == **value).count();
        for (index, value) in values.iter().copied().enumerate().skip(common) {
            let write = ledger.source(read, value)?;
            if self.has_before(write, index, ledger) {
                return Err(Flaw::Duplicate { read, write });
            }
            if let Some(known) = self.elements.get(index) {
                let other = ledger.write(known.write).seen_by.expect("a read found each element");
                return Err(Flaw::Diverged { read, other, index });
            }
            if ledger[write].own_write.is_some_and(|earlier| ledger.write(earlier).seen_by.is_none()) {
                return Err(Flaw::Gap { read, write });
            }
            ledger.see(read, write);
            self.elements.push(Element { value, write, txn: ledger[write].txn, updater: None });
        }
        Ok(())
    }

    /// Whether one of the first elements is this write.
    fn has_before(&self, write: At, len: usize, ledger: &Ledger) -> bool {
        ledger.write(write).seen_by.is_some() && self.elements[..len].iter().any(|element| element.write == write)
    }

    /// Returns the number of values before the reader's own appends. These must end the list.
    fn foreign(&self, read: At, values: &[u64], ledger: &Ledger) -> Result<usize, Flaw> {
        let elements = &self.elements[..values.len()];
        let own_future = |element: &&Element| element.txn == ledger[read].txn && element.write > read;
        if let Some(element) = elements.iter().find(own_future) {
            return Err(Flaw::Future { read, write: element.write });
        }
        let mut foreign = elements;
        for write in std::iter::successors(ledger[read].own_write, |write| ledger[*write].own_write) {
            match foreign.split_last() {
                Some((last, rest)) if last.write == write => foreign = rest,
                _ => return Err(Flaw::Forgotten { read, write }),
            }
        }
        Ok(foreign.len())
    }

    /// Adds the dependencies of the elements from this index on.
    fn link_new(&mut self, known: usize, ledger: &Ledger, dependencies: &mut Dependencies) {
        let first = &self.elements[known];
        // The write of a committed transaction was in `later`, so it already follows the known elements and their readers.
        let is_linked = ledger[first.txn].fate == Fate::Committed;
        self.readers.drain(..).filter(|_| !is_linked).for_each(|read| dependencies.add(ledger, read, first.write));
        for pair in self.elements[if is_linked { known } else { known.saturating_sub(1) }..].windows(2) {
            dependencies.add(ledger, pair[0].write, pair[1].write);
        }
        let last = self.elements[self.elements.len() - 1].write;
        self.later.retain(|write| ledger.write(*write).seen_by.is_none());
        self.later.iter().for_each(|write| dependencies.add(ledger, last, *write));
    }
}
