//! The number of found mutants.

use std::fmt;

use serde::Serialize;

use super::measure::Row;

/// The number of found mutants among the measured ones.
#[derive(Clone, Copy, PartialEq, Eq, Default, Debug, Serialize)]
pub(super) struct Score {
    found: usize,
    of: usize,
}

impl Score {
    /// Returns the scores of the held-out mutants and of the other ones.
    pub(super) fn held_out_and_others(rows: &[Row<'_>]) -> [Score; 2] {
        [true, false].map(|is_held_out| Score::of(rows.iter().filter(|row| row.mutant.is_held_out() == is_held_out)))
    }

    fn of<'a>(rows: impl Iterator<Item = &'a Row<'a>>) -> Score {
        rows.filter_map(|row| Some(row.measured.as_ref()?.is_found(row.mutant))).collect()
    }
}

/// Counts mutants. Each item tells whether one was found.
impl FromIterator<bool> for Score {
    fn from_iter<I: IntoIterator<Item = bool>>(mutants: I) -> Score {
        let add = |Score { found, of }, is_found| Score { found: found + usize::from(is_found), of: of + 1 };
        mutants.into_iter().fold(Score::default(), add)
    }
}

/// For example `38 of 40`.
impl fmt::Display for Score {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} of {}", self.found, self.of)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::mutants::Mutant;
    use crate::mutants::measure::tests::measured;
    use crate::mutants::mutant::tests::mutant;

    #[test]
    fn held_out_mutants_have_their_own_score() {
        let named: Vec<Mutant> = (0..30).map(|id| Mutant { id: format!("P{id}"), ..mutant() }).collect();
        let found = |signature: Option<&str>| Some(measured([signature; 5]));
        let row = |mutant| Row { mutant, measured: found(Some("raft::log_matching")) };
        let mut rows: Vec<Row<'_>> = named.iter().map(row).collect();
        let held_out = named.iter().position(Mutant::is_held_out).expect("a third of them is held out");
        rows[held_out].measured = found(None);
        rows.push(Row { mutant: &named[held_out], measured: None });
        let [kept, others] = Score::held_out_and_others(&rows);
        assert_eq!((kept.of + others.of, kept.of - kept.found, others.of - others.found), (30, 1, 0));
        assert!((5..=15).contains(&kept.of), "{kept:?}");
    }
}
