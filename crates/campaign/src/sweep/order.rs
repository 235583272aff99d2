//! The order of a suite's first round. A short campaign gets through only a part of it.

use sim::Time;
use sim::internal::sweep::Purpose;

use crate::sorting::sort_by_key;

/// The most tests in which the round loses the response to one write. If a third of them check the write, 12 tries miss it once in 130.
pub(super) const TRIES_MAX: usize = 12;

/// One fault of the round, with all that decides its place.
pub(super) struct FirstRoundFault<T> {
    pub(super) step: FaultCategory,
    pub(super) purpose: Purpose,
    /// Whether the code under test has sent the request. A test that loses its own HTTP request mostly just fails with that error.
    pub(super) is_of_application: bool,
    pub(super) time: Time,
    pub(super) fault: T,
}

#[derive(Clone, Copy)]
pub(super) enum FaultCategory {
    Restart,
    /// The loss of the response to a write, with the number of this try from 0 on, and the number of the write's occurrences.
    Write {
        number: u64,
        of: u64,
    },
    /// Any other fault, with the [rank](sim::internal::sweep::Strike::first_round) of its strike.
    Other {
        rank: u8,
    },
}

/// Returns the restarts, and then each write of the application once. Further tries of the writes then take turns with the other faults.
///
/// Equal faults come in the order of their times, so that each variant finds the snapshots of the one before.
pub(super) fn order<T>(entries: Vec<FirstRoundFault<T>>) -> Vec<T> {
    let (mut first, mut again, mut others) = (Vec::new(), Vec::new(), Vec::new());
    for FirstRoundFault { step, purpose, is_of_application, time, fault } in entries {
        let other = |rank| (purpose == Purpose::Handshake, !is_of_application, purpose, rank, time);
        match step {
            FaultCategory::Restart => first.push(((0, time), fault)),
            FaultCategory::Write { number: 0, .. } if is_of_application => first.push(((1, time), fault)),
            FaultCategory::Write { number: 0, .. } => others.push((other(0), fault)),
            // A write gets its further tries in proportion to its frequency.
            FaultCategory::Write { number, of } => again.push(((!is_of_application, (number << 16) / of, time), fault)),
            FaultCategory::Other { rank } => others.push((other(rank), fault)),
        }
    }
    sort_by_key(&mut first, |(rank, _)| *rank);
    sort_by_key(&mut again, |(rank, _)| *rank);
    sort_by_key(&mut others, |(rank, _)| *rank);

    let mut round = Vec::from_iter(first.into_iter().map(|(_, fault)| fault));
    let mut again = again.into_iter().map(|(_, fault)| fault);
    for ((is_handshake, ..), fault) in others {
        round.extend(again.by_ref().take(if is_handshake { usize::MAX } else { 1 }));
        round.push(fault);
    }
    round.extend(again);
    round
}

/// Returns the occurrences of a point in the order in which to try them. Each one lies far from those before, since neighbouring tests are alike.
pub(super) fn spread(count: usize, random: u64) -> Vec<usize> {
    let mut all = Vec::from_iter(0..count);
    sort_by_key(&mut all, |at| at.reverse_bits());
    all.into_iter().take(TRIES_MAX).map(|at| (at + (random % count as u64) as usize) % count).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn restarts_and_writes_come_first_and_handshakes_last() {
        let (write, other) = (|number, of| FaultCategory::Write { number, of }, |rank| FaultCategory::Other { rank });
        let expected = [
            ("restart", FaultCategory::Restart, Purpose::Handshake, false, 5),
            ("rare write", write(0, 2), Purpose::Write, true, 3),
            ("frequent write", write(0, 9), Purpose::Write, true, 4),
            ("frequent write again", write(1, 9), Purpose::Write, true, 8),
            ("lost write", other(1), Purpose::Write, true, 3),
            ("frequent write a third time", write(2, 9), Purpose::Write, true, 6),
            ("read", other(0), Purpose::Other, true, 2),
            ("rare write again", write(1, 2), Purpose::Write, true, 1),
            ("the test's POST", write(0, 9), Purpose::Write, false, 1),
            ("the test's POST again", write(1, 9), Purpose::Write, false, 2),
            ("the test's GET", other(0), Purpose::Other, false, 0),
            ("the test's POST a third time", write(2, 9), Purpose::Write, false, 3),
            ("the test's POST a fourth time", write(3, 9), Purpose::Write, false, 4),
            ("login", other(0), Purpose::Handshake, true, 0),
        ];
        let entries = expected.into_iter().rev().map(|(fault, step, purpose, is_of_application, time_ns)| {
            FirstRoundFault { step, purpose, is_of_application, time: Time::from_nanos(time_ns), fault }
        });
        assert_eq!(order(entries.collect()), expected.map(|(name, ..)| name));
    }

    #[test]
    fn tries_of_a_write_differ_and_halve_the_gaps() {
        assert_eq!(spread(8, 1), [1, 5, 3, 7, 2, 6, 4, 0]);
        assert_eq!(spread(64, 0), [0, 32, 16, 48, 8, 40, 24, 56, 4, 36, 20, 52]);
        assert_eq!([spread(0, 7), spread(1, 7)], [vec![], vec![0]]);
    }
}
