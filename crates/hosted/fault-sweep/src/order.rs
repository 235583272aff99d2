//! The order of the cheap faults in a suite's calm run. A short campaign gets through only a part of them.

use sim::Time;

/// The most tests in which the round loses the response to one write. If a third of them check the write, 12 tries miss it once in 130.
pub(super) const TRIES_MAX: usize = 12;

/// Who has sent a request, and why. A fault at an earlier one tells more.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Sender {
    /// The code under test.
    Application,
    /// A test that loses its own HTTP request mostly just fails with that error.
    Test,
    /// A migration, a shared fixture or a handshake.
    Setup,
}

/// What a fault is to its point.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Attempt {
    /// The first loss of the response to a write, or of a service's write itself.
    FirstOfWrite,
    /// The first loss of any other request of a service. So each handler sees one error before any sees a second kind.
    FirstError,
    /// The first try of any other fault.
    First,
    /// The loss of the response at another occurrence.
    Again,
}

/// One fault, with all that decides its place.
pub(super) struct RankedFault<T> {
    pub(super) sender: Sender,
    pub(super) attempt: Attempt,
    pub(super) time: Time,
    pub(super) fault: T,
}

/// Returns the application's writes, its other faults and the further tries, and then those of the other senders.
///
/// Each of these parts is in the order of time. A variant then resumes from the snapshots of the one before, and a part costs one pass
/// beyond its variants. So the other senders have only one part each.
pub(super) fn order<T>(mut faults: Vec<RankedFault<T>>) -> Vec<T> {
    faults.sort_by_key(|it| (it.sender, (it.sender == Sender::Application).then_some(it.attempt), it.time));
    faults.into_iter().map(|it| it.fault).collect()
}

/// Returns the occurrences of a point in the order in which to try them. Each one lies far from those before, since neighbouring tests are alike.
pub(super) fn spread(count: usize, random: u64) -> Vec<usize> {
    let mut all = Vec::from_iter(0..count);
    all.sort_by_key(|at| at.reverse_bits());
    all.into_iter().take(TRIES_MAX).map(|at| (at + (random % count as u64) as usize) % count).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn writes_of_the_application_come_first_and_migrations_last() {
        let expected = [
            ("early write", Sender::Application, Attempt::FirstOfWrite, 4),
            ("late write", Sender::Application, Attempt::FirstOfWrite, 8),
            ("lost read", Sender::Application, Attempt::FirstError, 9),
            ("read", Sender::Application, Attempt::First, 3),
            ("lost write", Sender::Application, Attempt::First, 4),
            ("write again", Sender::Application, Attempt::Again, 2),
            ("the test's GET", Sender::Test, Attempt::First, 1),
            ("the test's POST", Sender::Test, Attempt::FirstOfWrite, 2),
            ("login", Sender::Setup, Attempt::First, 0),
            ("migration", Sender::Setup, Attempt::FirstOfWrite, 1),
        ];
        let faults = expected.into_iter().rev().map(|(fault, sender, attempt, time_ns)| RankedFault {
            sender,
            attempt,
            time: Time::from_nanos(time_ns),
            fault,
        });
        assert_eq!(order(faults.collect()), expected.map(|(name, ..)| name));
    }

    #[test]
    fn tries_of_a_write_differ_and_halve_the_gaps() {
        assert_eq!(spread(8, 1), [1, 5, 3, 7, 2, 6, 4, 0]);
        assert_eq!(spread(64, 0), [0, 32, 16, 48, 8, 40, 24, 56, 4, 36, 20, 52]);
        assert_eq!([spread(0, 7), spread(1, 7)], [vec![], vec![0]]);
    }
}
