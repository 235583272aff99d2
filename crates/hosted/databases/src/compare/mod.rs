//! Compares what two runs have done to the same data.
//!
//! Two runs seldom leave equal rows: they have other times, other random values, and gaps in their ids. Nothing here knows a column by its
//! name. Reference runs show what varies anyway, and the keys of new rows show which ids correspond.
//!
//! | module | holds |
//! |---|---|
//! | here | the differences between two runs |
//! | `changes` | what one run has done |
//! | `pairs` | which rows of two runs are the same one |
//! | `values` | what two values of one column have to do with each other |
//! | `noise` | the differences that need no fault |

mod changes;
mod noise;
mod pairs;
#[cfg(test)]
mod tests;
mod values;

use std::collections::BTreeSet;

pub use self::changes::{Changes, Fields, REDIS_KEY, Record, Table};
pub use self::noise::{Evidence, Noise};
use self::pairs::{CANDIDATES_MAX, Pairing, Version, closest};
use self::values::{Renaming, is_repetition};

/// What a run has done otherwise than the usual one, to a row or to one of its columns.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Difference {
    pub kind: DifferenceKind,
    /// The row after the usual run and after the other one. At least one has it.
    pub usual: Option<Record>,
    pub found: Option<Record>,
    /// None if only one has the row.
    pub column: Option<String>,
    /// For a further row: the most similar one that the usual run adds.
    pub original: Option<Record>,
}

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub enum DifferenceKind {
    /// A usual change has happened more often: a copy of a row, a further removal, or a multiple of a step.
    Repeated,
    /// A further row has most of the values of a usual one.
    Similar,
    /// A usual change has not happened.
    Missing,
    /// The usual run makes no such change.
    Unusual,
    /// Both have written the column, with values that have nothing to do with each other.
    OtherValue,
}

enum Likeness {
    Equal,
    Similar,
}

/// So many rows of one table differ that their comparison would take seconds.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct TooManyDifferences;

/// Returns the differences between two runs that begin with the same data, apart from the noise.
pub fn compare(usual: &Changes, found: &Changes, noise: &Noise) -> Result<Vec<Difference>, TooManyDifferences> {
    let Pairing { pairs, only_usual, only_found } = Pairing::new(usual, found)?;
    let renaming = Renaming::new(&pairs);
    let mut all = Vec::new();
    for [own, other] in &pairs {
        all.extend(of_columns(own, other, &renaming));
    }
    for Version { row, before } in only_usual {
        let kind = match before {
            None => DifferenceKind::Missing,
            Some(_) if usual.removes_from(&row.table) => DifferenceKind::Repeated,
            Some(_) => DifferenceKind::Unusual,
        };
        all.push(Difference { kind, usual: Some(row.clone()), found: None, column: None, original: None });
    }
    if only_found.len() * usual.added.len() > CANDIDATES_MAX {
        return Err(TooManyDifferences);
    }
    for Version { row, before } in only_found {
        let original = closest(row, usual.inserted(&row.table)).filter(|_| before.is_none());
        let kind = match original.and_then(|original| likeness(row, original, noise)) {
            _ if before.is_some() => DifferenceKind::Missing,
            Some(Likeness::Equal) => DifferenceKind::Repeated,
            Some(Likeness::Similar) => DifferenceKind::Similar,
            None => DifferenceKind::Unusual,
        };
        all.push(Difference { kind, usual: None, found: Some(row.clone()), column: None, original: original.cloned() });
    }
    all.retain(|difference| !noise.covers(difference));
    all.sort_by_key(|difference| (difference.kind, difference.column.is_some()));
    Ok(all)
}

fn of_columns(usual: &Version<'_>, found: &Version<'_>, renaming: &Renaming) -> Vec<Difference> {
    let before = usual.before.or(found.before);
    let of_column = |column: &str| {
        let (before, own, other) = (before.and_then(|it| it.get(column)), usual.row.get(column), found.row.get(column));
        let kind = match own.zip(other) {
            _ if own == other => return None,
            _ if other == before => DifferenceKind::Missing,
            Some((own, other)) if renaming.explains(own, other) => {
                let is_in_doubt = usual.row.is_counter() && renaming.has_several_counters(own, other);
                is_in_doubt.then_some(DifferenceKind::OtherValue)?
            }
            // A count that has taken its step twice looks the same, since counts and ids both begin at 1.
            Some((own, other)) if renaming.precedes(before, own, other) => DifferenceKind::OtherValue,
            _ if own == before => DifferenceKind::Unusual,
            Some((own, other)) if is_repetition(before, own, other) => DifferenceKind::Repeated,
            _ => DifferenceKind::OtherValue,
        };
        let (usual, found, column) = (Some(usual.row.clone()), Some(found.row.clone()), Some(column.to_owned()));
        Some(Difference { kind, usual, found, column, original: None })
    };
    BTreeSet::from_iter(usual.row.columns().chain(found.row.columns())).into_iter().filter_map(of_column).collect()
}

/// Returns whether a row equals another one in all columns that do not vary, unless it does so in at most half of them.
///
/// A copy has its own id, and may lack a later update.
fn likeness(row: &Record, original: &Record, noise: &Noise) -> Option<Likeness> {
    let columns = BTreeSet::from_iter(row.values.keys().chain(original.values.keys()));
    // All elements of a list have its name.
    let counts = |column: &&String| !noise.varies(original, column) && (*column != REDIS_KEY || !row.is_of_redis());
    let (equal, other): (Vec<_>, Vec<_>) =
        columns.into_iter().filter(counts).partition(|column| row.get(column) == original.get(column));
    match other.len() {
        _ if row.values.get(REDIS_KEY) != original.values.get(REDIS_KEY) && row.is_of_redis() => None,
        0 => Some(Likeness::Equal),
        count => (count < equal.len()).then_some(Likeness::Similar),
    }
}

impl Difference {
    /// Returns the row, as the usual run has it if it has.
    pub fn row(&self) -> &Record {
        self.usual.as_ref().or(self.found.as_ref()).expect("one run has the row")
    }

    /// Whether it ends by itself, because its key expires.
    pub fn expires(&self) -> bool {
        self.usual.iter().chain(&self.found).all(|row| row.expires)
    }
}
