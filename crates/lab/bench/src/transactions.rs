//! Our analysis of isolation beside that of `adya`.
//!
//! | module | holds |
//! |---|---|
//! | `second_opinion` | the test that compares the verdicts |
//! | `search` | its arbiter for short histories |
//! | `samples` | its histories |
//! | `judges` | a history in the form of each analysis |
//! | `database` | the source of long histories |

mod database;
mod judges;
#[cfg(test)]
mod samples;
#[cfg(test)]
mod search;
#[cfg(test)]
mod second_opinion;

use adya::Valid;
use adya::r#gen::Kind;
use oracle::isolation::{Level, Verdict};

use self::database::Shape;
use self::judges::Parsed;
use crate::heap;
use crate::row::{Other, Results, Row, Sample, Unit};
use crate::turns::{Effort, in_turns, unit_ns};

const LEVEL: Level = Level::StrictSerializable;

/// Measures both analyses on a history with one transaction for each event, and on one with a tenth of that.
pub(crate) fn measure(Effort { events, rounds }: Effort) -> Result<Results, String> {
    let sizes = [events / 10, events].map(|transactions| rows(transactions, rounds));
    Ok(sizes.into_iter().collect::<Result<Vec<_>, _>>()?.into_iter().flatten().collect())
}

fn rows(transactions: u64, rounds: u32) -> Result<[Row; 2], String> {
    let shape = Shape { kind: Kind::ListAppend, transactions, clients: 10, lag_max: 0, seed: 1 };
    let history = Parsed::new(shape.kind, &database::history(shape));
    // `adya` frees its graph before it returns, so our time includes that too.
    let (ours, theirs) = (|| history.ours(LEVEL).0, || history.theirs(LEVEL).valid);
    let ((our_verdict, our_heap), (their_verdict, their_heap)) = (heap::usage(ours), heap::usage(theirs));
    if (our_verdict, their_verdict) != (Verdict::Holds, Valid::True) {
        return Err(format!("expected that both accept the history, received {our_verdict:?} and {their_verdict:?}"));
    }
    let time = in_turns(format!("one of {transactions} transactions"), &["adya"], rounds, || {
        [unit_ns(transactions, ours), unit_ns(transactions, theirs)]
    });
    let [our_bytes, their_bytes] = [our_heap, their_heap].map(|heap| heap.peak_bytes as f64 / transactions as f64);
    let peer =
        Other { name: "adya".into(), cost: Sample::of([their_bytes]), ratio: Sample::of([our_bytes / their_bytes]) };
    Ok([time, Row { others: vec![peer], ..Row::exact("its share of the peak heap".into(), Unit::Bytes, our_bytes) }])
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn both_analyses_accept_the_measured_histories() {
        let results = measure(Effort { events: 1_000, rounds: 1 }).expect("the database is correct");
        assert_eq!(results.rows[2].name, "one of 1000 transactions");
    }

    #[test]
    fn lagging_reads_are_serializable_but_not_strictly() {
        for kind in [Kind::ListAppend, Kind::RwRegister] {
            let text = database::history(Shape { kind, transactions: 1_000, clients: 10, lag_max: 100, seed: 1 });
            let history = Parsed::new(kind, &text);
            assert_eq!(history.ours(Level::Serializable).0, Verdict::Holds);
            assert_eq!(history.ours(Level::StrictSerializable).0, Verdict::Violated);
        }
    }
}
