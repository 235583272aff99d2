//! Two processes compute the same digests. Runs must not depend on addresses, environment variables, or the order of a
//! `HashMap`, because these differ between processes.

use effort::effort;

use crate::program::{Ended, command};

#[test]
fn two_processes_compute_the_same_digests() {
    let [first, second] = [digests("first"), digests("second")];
    for (one, other) in first.lines().zip(second.lines()) {
        assert_eq!(one, other);
    }
    let scenarios = all_scenarios::registry();
    let expected = scenarios.iter().filter(|scenario| !scenario.expected.must_diverge()).count() * effort(5, 50);
    assert_eq!((first.lines().count(), second.lines().count()), (expected, expected));
}

/// Runs the program `digests` with this environment variable, and returns its output. Another environment also moves
/// the stack of the program.
fn digests(variable: &str) -> String {
    let output = command("digests").env("DIFFERENT", variable).output();
    let ended = Ended::from(output.expect("the program starts"));
    assert_eq!(ended.exit, Some(0), "{}", ended.stderr);
    ended.stdout
}
