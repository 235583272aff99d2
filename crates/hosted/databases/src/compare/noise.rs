//! The differences that reference runs have among each other, so that they prove nothing about a fault.

use std::collections::{BTreeMap, BTreeSet};

use super::DifferenceKind::{self, Missing, OtherValue, Repeated, Similar, Unusual};
use super::{Difference, Fields, Record, Table};

/// What two reference runs differ in.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Evidence {
    /// Their clocks and the random bytes of their kernels, or a restart.
    Circumstances,
    /// The second one has the request twice. Its further rows show the random values that a program makes by itself, and its sequences.
    SecondRequest,
    /// Neither has the request, and the second one has lasted longer. It shows heartbeats and schedulers.
    Background,
    /// The same, but the first one has read at once. It shows the work that is under way, such as the start of a worker.
    /// A fault shifts that work. But its tables may be those of the request, so it excuses only cells that the request leaves alone.
    WorkUnderWay,
}

/// A kind of difference in a column, or in whole rows.
type Place = (Table, Option<String>, DifferenceKind);

#[derive(Clone, Default, Debug)]
pub struct Noise {
    /// The rows in which each one occurs, or none for all. In a table of settings, one timestamp must not hide the other rows.
    rows: BTreeMap<Place, BTreeSet<Option<Fields>>>,
    busy: BTreeSet<Table>,
}

impl Noise {
    /// Takes the differences between two reference runs.
    pub fn learn(&mut self, differences: &[Difference], evidence: Evidence) {
        for it in differences {
            let (row, column) = (it.row(), it.column.as_deref());
            match (evidence, column) {
                (Evidence::Circumstances, Some(_)) => {
                    self.add(row, column, true, &[it.kind, Repeated, Unusual, OtherValue])
                }
                (Evidence::Circumstances, None) if it.kind == Missing => self.add(row, None, true, &[Missing]),
                (Evidence::Circumstances, None) => self.add(row, None, false, &[Repeated, Similar, Unusual]),
                (Evidence::Background, Some(_)) => {
                    self.add(row, column, !row.key.is_empty(), &[Missing, Repeated, Unusual, OtherValue]);
                }
                (Evidence::Background, None) => {
                    row.columns().for_each(|column| self.add(row, Some(column), false, &[OtherValue]));
                    self.busy.insert(row.table.clone());
                }
                (Evidence::WorkUnderWay, _) => {
                    let columns = row.columns().filter(|name| column.is_none_or(|own| own == *name));
                    columns.for_each(|name| self.add(row, Some(name), !row.key.is_empty(), &[Unusual]));
                }
                // A second request rightly moves a date or a state further.
                (Evidence::SecondRequest, Some(_)) => {}
                (Evidence::SecondRequest, None) => {
                    let Some(original) = &it.original else { continue };
                    for name in original.columns().filter(|name| original.get(name) != row.get(name)) {
                        self.add(original, Some(name), true, &[OtherValue]);
                    }
                }
            }
        }
    }

    /// Returns the noise for a comparison with a run that has the request twice, whose further rows vary like the first ones.
    #[must_use]
    pub fn for_further_rows(&self, twice: &[Difference]) -> Noise {
        let mut noise = self.clone();
        for (row, original) in twice.iter().filter_map(|it| it.found.as_ref().zip(it.original.as_ref())) {
            for name in original.columns().filter(|name| self.varies(original, name)) {
                noise.add(row, Some(name), true, &[OtherValue, Repeated]);
            }
        }
        noise
    }

    /// Whether a table gets or loses rows without any request.
    pub fn is_busy(&self, table: &Table) -> bool {
        self.busy.contains(table)
    }

    pub(super) fn covers(&self, difference: &Difference) -> bool {
        self.has(difference.row(), difference.column.as_deref(), difference.kind)
    }

    /// Whether reference runs give a cell different values.
    pub fn varies(&self, row: &Record, column: &str) -> bool {
        self.has(row, Some(column), OtherValue)
    }

    fn add(&mut self, row: &Record, column: Option<&str>, is_of_row: bool, kinds: &[DifferenceKind]) {
        for kind in kinds {
            let rows = self.rows.entry((row.table.clone(), column.map(str::to_owned), *kind)).or_default();
            rows.insert(is_of_row.then(|| row.identity().clone()));
        }
    }

    fn has(&self, row: &Record, column: Option<&str>, kind: DifferenceKind) -> bool {
        let rows = self.rows.get(&(row.table.clone(), column.map(str::to_owned), kind));
        rows.is_some_and(|rows| rows.contains(&None) || rows.contains(&Some(row.identity().clone())))
    }
}
