//! Finds the few tests that must run for one of them to fail. Mostly that is the test alone, so each further run is cheap.

use super::trail::{FailurePlace, ListedDelay, TestTrail};

/// The runs with new delays that a test gets alone. In a fresh process, its old delays may fall on other places.
const VARIATIONS: u64 = 48;

/// What a run has, besides the rest of its case.
#[derive(Clone, Copy)]
pub(super) enum Delays<'a> {
    Listed(&'a [ListedDelay]),
    Varied(u64),
}

/// Runs some tests. If the last one fails, returns the delays that have taken place.
pub(super) type Trial<'a> = dyn FnMut(&[String], Delays<'_>) -> Option<Vec<ListedDelay>> + 'a;

/// Returns the tests and the delays with which a test still fails. Earlier tests that have failed are left out, so a mere consequence
/// of their failures has no result.
pub(super) fn fewest(
    trail: &TestTrail,
    failed: FailurePlace,
    fails: &mut Trial<'_>,
) -> Option<(Vec<String>, Vec<ListedDelay>)> {
    let position = failed.position?;
    let (own, delays) = (&trail.tests[position], trail.delays_of(failed));
    let with = |earlier: &[String]| Vec::from_iter(earlier.iter().chain([own]).cloned());
    let variations = (1..=VARIATIONS).filter(|_| !delays.is_empty()).map(Delays::Varied);
    if let Some(delays) = [Delays::Listed(delays)].into_iter().chain(variations).find_map(|it| fails(&with(&[]), it)) {
        return Some((with(&[]), delays));
    }

    let has_failed = |at: usize| trail.failed.values().any(|it| it.position == Some(at) && it.is_new);
    let earlier = Vec::from_iter((0..position).filter(|at| !has_failed(*at)).map(|at| trail.tests[at].clone()));
    let mut after = |earlier: &[String]| fails(&with(earlier), Delays::Listed(delays));
    let mut found = (earlier.as_slice(), Some(&earlier).filter(|it| !it.is_empty()).and_then(|it| after(it))?);
    // One other test is the usual cause, and lies in one half.
    while found.0.len() > 1 {
        let (first, second) = found.0.split_at(found.0.len() / 2);
        let Some(half) = [second, first].into_iter().find_map(|half| Some((half, after(half)?))) else { break };
        found = half;
    }
    Some((with(found.0), found.1))
}

#[cfg(test)]
mod tests {
    use campaign::parts::PartId;

    use super::*;

    /// The last of 1,000 tests has failed, and perhaps the first one.
    fn search(has_first_failed: bool, needs: &[&str]) -> (Option<Vec<String>>, usize) {
        let failed = |position| FailurePlace { position: Some(position), period: position, is_new: true };
        let positions = [999].into_iter().chain(has_first_failed.then_some(0));
        let trail = TestTrail {
            tests: (0..1_000).map(|it| it.to_string()).collect(),
            delays: Vec::new(),
            failed: positions.map(|it| (PartId::of_name(&it.to_string()), failed(it))).collect(),
        };
        let mut cost = 0;
        let found = fewest(&trail, failed(999), &mut |tests, _| {
            cost += tests.len();
            needs.iter().all(|name| tests.iter().any(|it| it == name)).then(Vec::new)
        });
        (found.map(|(tests, _)| tests), cost)
    }

    #[test]
    fn test_runs_alone_or_with_the_one_that_breaks_it() {
        assert_eq!(search(true, &[]), (Some(vec!["999".to_owned()]), 1));
        let (tests, cost) = search(false, &["17"]);
        assert_eq!(tests.unwrap(), ["17", "999"]);
        assert!(cost < 3_100, "{cost}");
    }

    #[test]
    fn consequence_of_another_failure_is_no_failure_of_its_own() {
        assert_eq!(search(true, &["0"]).0, None);
        assert_eq!(search(true, &["1"]).0.unwrap(), ["1", "999"]);
    }
}
