//! Names the other test on which a failure without delays depends.

/// A line names at most so many tests.
const NAMED_MAX: usize = 3;

/// Runs some tests, and returns whether the last one fails.
type Trial<'a> = dyn Fn(&[String]) -> bool + 'a;

/// Takes the tests before this one in its run, and those in the usual order. Returns none if the order is not the cause.
pub(super) fn cause(own: &str, earlier: &[String], usual: &[String], fails: &Trial<'_>) -> Option<String> {
    let after = |earlier: &[String]| fails(&[earlier, &[own.to_owned()]].concat());
    if earlier.is_empty() || after(&[]) {
        let needed = fewest(usual, &|tests| !after(tests))?;
        Some(format!("no delay is needed: the test fails alone, and passes after {}", listed(needed)))
    } else {
        let harmful = fewest(earlier, &after)?;
        Some(format!("no delay is needed: the test passes alone, and fails after {}", listed(harmful)))
    }
}

/// Halves some tests while one half has their effect.
fn fewest<'a>(mut tests: &'a [String], has_effect: &Trial<'_>) -> Option<&'a [String]> {
    if tests.is_empty() || !has_effect(tests) {
        return None;
    }
    while tests.len() > 1 {
        let (first, second) = tests.split_at(tests.len() / 2);
        let Some(half) = [second, first].into_iter().find(|half| has_effect(half)) else { break };
        tests = half;
    }
    Some(tests)
}

pub(super) fn listed(tests: &[String]) -> String {
    match tests {
        [first, .., last] if tests.len() > NAMED_MAX => format!("the {} tests from `{first}` to `{last}`", tests.len()),
        _ => Vec::from_iter(tests.iter().map(|name| format!("`{name}`"))).join(" and "),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn test_is_reported_with_the_one_that_it_needs_or_that_breaks_it() {
        let others = Vec::from_iter((0..100).map(|number| number.to_string()));
        let has = |tests: &[String]| tests.iter().any(|it| it == "17");
        let ending = |fails: &Trial<'_>, earlier| cause("own", earlier, &others, fails).map(|it| it[29..].to_owned());
        assert_eq!(ending(&|it| !has(it), &others[50..]).as_deref(), Some("fails alone, and passes after `17`"));
        assert_eq!(ending(&has, &others).as_deref(), Some("passes alone, and fails after `17`"));
        assert_eq!(ending(&|_| true, &others), None);
    }
}
