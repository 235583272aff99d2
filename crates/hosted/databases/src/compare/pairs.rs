//! Finds the rows of two runs that are the same one.
//!
//! A row that both have found has its key. A new one may have got another id in each run, so it goes with the most similar new one.

use std::cmp::Reverse;
use std::collections::BTreeMap;

use super::changes::of_table;
use super::{Changes, Record, Table, TooManyDifferences};

/// The pairs of rows that are tried in one table.
pub(super) const CANDIDATES_MAX: usize = 250_000;

/// A row that only one run has in this form.
#[derive(Clone, Copy)]
pub(super) struct Version<'a> {
    pub(super) row: &'a Record,
    /// The same row before both runs. None for a new one.
    pub(super) before: Option<&'a Record>,
}

#[derive(Default)]
pub(super) struct Pairing<'a> {
    /// The usual version comes first.
    pub(super) pairs: Vec<[Version<'a>; 2]>,
    pub(super) only_usual: Vec<Version<'a>>,
    pub(super) only_found: Vec<Version<'a>>,
}

impl<'a> Pairing<'a> {
    pub(super) fn new(usual: &'a Changes, found: &'a Changes) -> Result<Pairing<'a>, TooManyDifferences> {
        let mut tables = BTreeMap::<&Table, [Vec<Version<'a>>; 2]>::new();
        for (side, [own, other]) in [[usual, found], [found, usual]].into_iter().enumerate() {
            let written = without(&own.added, &other.added).map(|row| Version { row, before: own.before(row) });
            let left = without(&other.removed, &own.removed).map(|row| Version { row, before: Some(row) });
            written.chain(left).for_each(|it| tables.entry(&it.row.table).or_default()[side].push(it));
        }
        let mut pairing = Pairing::default();
        for (table, sides) in tables {
            pairing.add(sides, of_table(table, &usual.removed))?;
        }
        Ok(pairing)
    }

    fn add(&mut self, sides: [Vec<Version<'a>>; 2], removed: &'a [Record]) -> Result<(), TooManyDifferences> {
        let [usual, found] = &sides;
        if usual.len() * found.len().max(removed.len()) > CANDIDATES_MAX {
            return Err(TooManyDifferences);
        }
        let all = (0..usual.len()).flat_map(|own| (0..found.len()).map(move |other| (own, other)));
        let ranked = all.filter_map(|(own, other)| Some((Reverse(fit(&usual[own], &found[other])?), own, other)));
        let mut ranked = Vec::from_iter(ranked);
        ranked.sort_unstable();
        let [mut usual, mut found] = sides.map(|side| Vec::from_iter(side.into_iter().map(Some)));
        for (_, own, other) in ranked {
            if let (Some(mut version), Some(counterpart)) = (usual[own], found[other]) {
                (usual[own], found[other]) = (None, None);
                // Without a key, an update looks like a removal and a new row.
                if version.row.key.is_empty() && version.before.or(counterpart.before).is_none() {
                    version.before = closest(version.row, removed).filter(|it| is_alike(it, version.row));
                }
                self.pairs.push([version, counterpart]);
            }
        }
        self.only_usual.extend(usual.into_iter().flatten());
        self.only_found.extend(found.into_iter().flatten());
        Ok(())
    }
}

/// Returns how well two versions of a table fit, unless they are different rows. Two new ones come before a new and an old one.
fn fit(own: &Version<'_>, other: &Version<'_>) -> Option<(bool, usize)> {
    let has_key = !own.row.key.is_empty() || !other.row.key.is_empty();
    let may_be_same = match (own.before, other.before) {
        (None, None) => true,
        (Some(_), Some(_)) => has_key && own.row.key == other.row.key,
        _ => !has_key && is_alike(own.row, other.row),
    };
    may_be_same.then(|| (own.before.or(other.before).is_none(), similarity(own.row, other.row)))
}

pub(super) fn closest<'a>(row: &Record, others: impl IntoIterator<Item = &'a Record>) -> Option<&'a Record> {
    others.into_iter().max_by_key(|other| similarity(row, other))
}

/// After a gap in the ids, the same id belongs to another row. So the key only breaks a tie.
fn similarity(own: &Record, other: &Record) -> usize {
    2 * equal_values(own, other) + usize::from(own.key == other.key)
}

fn is_alike(own: &Record, other: &Record) -> bool {
    2 * equal_values(own, other) >= own.values.len().max(other.values.len())
}

fn equal_values(own: &Record, other: &Record) -> usize {
    own.values.iter().filter(|(column, value)| other.values.get(*column) == Some(value)).count()
}

/// Returns the rows that another list lacks, as often as it lacks them. Both are sorted.
fn without<'a>(own: &'a [Record], other: &'a [Record]) -> impl Iterator<Item = &'a Record> {
    let mut other = other.iter().peekable();
    own.iter().filter(move |row| {
        while other.next_if(|it| it < row).is_some() {}
        other.next_if(|it| it == row).is_none()
    })
}
