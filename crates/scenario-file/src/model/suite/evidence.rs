//! Tells from one run whether a failed test was told of a fault. What stays open goes to the control runs.

use std::time::Duration;

use campaign::internal::Excuse;

use super::norm::Norm;
use super::pass::{Pass, Test, TestResult};
use super::{CONNECTION, Exchange, Status, UNDECODED};

/// A test that has waited this much longer than without faults, plus a quarter, has given up on something.
const WAIT_MARGIN: Duration = Duration::from_millis(500);

/// One later test can depend on the failed one.
const STUCK_MIN: usize = 2;

/// A failed test that nothing in its run excuses.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) struct Suspect {
    pub(crate) pass: usize,
    pub(crate) test: usize,
    /// The positions of the first and the last request that broke, if the code of the test has gone on after them.
    pub(crate) breakage: Option<(usize, usize)>,
    /// Whether an earlier test has failed or has ignored an error, and may have left data behind.
    pub(crate) is_spoiled: bool,
}

/// Reads the failure of the test at a position of a pass.
pub(crate) fn read(passes: &[Pass], at: usize, position: usize, norm: &Norm) -> Result<Suspect, Excuse> {
    let (pass, test) = (&passes[at], &passes[at].tests[position]);
    if norm.is_flaky(test) {
        return Err(Excuse::Flaky);
    }
    if at > 0 && norm.repeats_failure(&norm.second, pass, test) {
        return Err(Excuse::Leftovers);
    }
    let (signs, own) = (norm.signs(pass), test.exchanges.clone());
    let seen = &pass.exchanges[..own.end];
    let last = (0..own.end).rfind(|it| signs[*it]);
    // With no response after the last error, an outage from there on would be this very run.
    let ends_in_error =
        last.is_some_and(|last| own.contains(&last) && !seen[last..].iter().any(Exchange::has_response));
    let is_passed_on = |sign: usize| signs[sign] && is_http(&seen[sign], norm) && !is_retried(seen, sign);
    let has_given_up = test.abandoned > norm.usual(test).map_or(0, |usual| usual.abandoned);
    let is_killed = test.name.is_none() && pass.end.as_ref().is_some_and(|end| end.is_killed);
    if ends_in_error || own.clone().any(is_passed_on) || has_given_up || is_killed || has_waited(pass, test, last, norm)
    {
        return Err(Excuse::Told);
    }
    let earlier = || passes[..at].iter().flat_map(|pass| &pass.tests).chain(&pass.tests[..position]);
    if test.error().is_some_and(|it| it.is_of_fixture) && earlier().any(|it| is_same_error(it, test)) {
        return Err(Excuse::Told);
    }
    let has_sign = last.is_some_and(|last| own.contains(&last));
    if !has_sign && seen[own.clone()].iter().any(|it| it.name == UNDECODED) {
        return Err(Excuse::Undecoded);
    }
    let has_failure = earlier().any(|it| it.error().is_some());
    let first = own.clone().find(|it| signs[*it]).or(last);
    let breakage = first.zip(last).filter(|_| has_sign || !has_failure);
    let has_ignored = |pass: &Pass, end: usize| {
        let (signs, seen) = (norm.signs(pass), &pass.exchanges[..end]);
        (0..end).any(|sign| signs[sign] && is_http(&seen[sign], norm) && !is_retried(&pass.exchanges, sign))
    };
    let is_spoiled = has_failure
        || has_ignored(pass, own.start)
        || passes[..at].iter().any(|it| has_ignored(it, it.exchanges.len()));
    Ok(Suspect { pass: at, test: position, breakage, is_spoiled })
}

/// Returns the position of a broken request after which the process has never worked again, and the tests that have failed for that.
///
/// Those tests have not even tried, although the fault had ended: a test that is refused was told.
pub(crate) fn stuck_after(pass: &Pass, norm: &Norm) -> Option<(usize, Vec<usize>)> {
    let signs = norm.signs(pass);
    let last = signs
        .iter()
        .rposition(|is_sign| *is_sign)
        .filter(|_| pass.end.as_ref().is_some_and(|end| !end.is_cut_short))?;
    if is_http(&pass.exchanges[last], norm) || pass.exchanges[last..].iter().any(Exchange::has_response) {
        return None;
    }
    let needs_server =
        |test: &Test| norm.usual(test).is_some_and(|it| !it.exchanges.is_empty() && it.error().is_none());
    let is_later = |test: &Test| test.name.is_some() && test.exchanges.start > last && test.is_undisturbed;
    let later = pass.tests.iter().enumerate().filter(|(_, test)| is_later(test) && needs_server(test));
    let later = Vec::from_iter(later.filter(|(_, test)| !norm.is_flaky(test)));
    let stuck = later.iter().filter(|(_, test)| test.error().is_some_and(|error| !error.is_of_fixture));
    let stuck = Vec::from_iter(stuck.map(|(position, _)| *position));
    let keeps_failing = later.iter().all(|(_, test)| test.result != TestResult::Passed);
    (keeps_failing && stuck.len() >= STUCK_MIN).then_some((last, stuck))
}

/// A client of HTTP passes each error on to its test. The client of a database is code under test, and may hide one.
fn is_http(exchange: &Exchange, norm: &Norm) -> bool {
    norm.first.exchanges.iter().any(|it| it.port == exchange.port && matches!(it.status, Status::Http(_)))
}

fn is_retried(exchanges: &[Exchange], sign: usize) -> bool {
    let Exchange { name, text, body, port, .. } = &exchanges[sign];
    // Each request of GraphQL is `POST /graphql`.
    let is_same =
        |later: &Exchange| later.port == *port && (name == CONNECTION || (&later.text, later.body) == (text, *body));
    exchanges[sign + 1..].iter().any(|later| is_same(later) && later.is_success() && later.has_response())
}

/// Whether a test has run into its own timeout, as when it polls. The backoff of a retry does not count, and neither does a slow response.
fn has_waited(pass: &Pass, test: &Test, last_sign: Option<usize>, norm: &Norm) -> bool {
    let recovery =
        last_sign.and_then(|sign| pass.exchanges[sign..test.exchanges.end].iter().find(|it| it.has_response()));
    let since = recovery.map_or(test.time.start, |it| it.ended.max(test.time.start));
    let usual = norm.usual(test).map_or(norm.pace.duration, |usual| norm.first.idle_time(usual, usual.time.start));
    pass.idle_time(test, since) > usual + usual / 4 + WAIT_MARGIN
}

fn is_same_error(one: &Test, other: &Test) -> bool {
    one.error().zip(other.error()).is_some_and(|(one, other)| one.marks.iter().any(|it| other.marks.contains(it)))
}

#[cfg(test)]
mod tests {
    use super::super::Pace;
    use super::super::pass::tests::pass;
    use super::*;

    fn norm(text: &str) -> Norm {
        Norm { pace: Pace::default(), first: pass(text), second: pass(text), flaky: [].into(), is_cached: false }
    }

    #[test]
    fn only_a_test_that_was_told_of_the_fault_is_excused() {
        const HTTP: &str = "POST/a=200 GET/a=200 ok PUT/b=500 GET/b=200 ok";
        const REDIS: &str = "INCR=done GET=done ok INCR=done GET=done ok";
        let (told, hidden) = (Err(Excuse::Told), Ok((false, false)));
        let (recovered, spoiled) = (Ok((true, false)), Ok((false, true)));
        for (usual, text, expected) in [
            (HTTP, "POST/a=reset FAIL", told),
            (HTTP, "POST/a=503 GET/a=404 FAIL", told),
            (HTTP, "POST/a=429 GET/a=404 FAIL", told),
            (HTTP, "POST/a=errors GET/a=200 FAIL", told),
            (HTTP, "POST/a=200 GET/a=200 +3 GET/a=200 FAIL", told),
            (HTTP, "POST/a?one=503 POST/a?other=200 FAIL", told),
            (HTTP, "POST/a=200 GET/a=404 FAIL", hidden),
            (HTTP, "POST/a=200+12 GET/a=200 FAIL", hidden),
            (HTTP, "POST/a=200 GET/a=200 ok PUT/b=500 GET/b=200 FAIL", hidden),
            (HTTP, "POST/a=reset +2 POST/a=200 GET/a=200 FAIL", recovered),
            (HTTP, "POST/a=503 FAIL PUT/b=500 GET/b=404 FAIL", spoiled),
            (REDIS, "INCR=reset FAIL", told),
            (REDIS, "INCR=reset INCR=LOADING FAIL", told),
            (REDIS, "INCR=reset +2 INCR=done GET=done FAIL", recovered),
            (REDIS, "INCR=reset INCR=error FAIL", recovered),
            (REDIS, "INCR=reset INCR=done GET=done ok INCR=done GET=done FAIL", recovered),
            ("a_request=done ok", "a_request=done FAIL", Err(Excuse::Undecoded)),
            ("a_request=done ok", "a_request=reset a_request=done FAIL", recovered),
        ] {
            let passes = [pass(text)];
            let found = read(&passes, 0, passes[0].tests.len() - 1, &norm(usual));
            assert_eq!(found.map(|it| (it.breakage.is_some(), it.is_spoiled)), expected, "{text}");
        }
    }

    #[test]
    fn process_is_stuck_if_no_later_test_even_reaches_its_server() {
        let norm = norm("GET=done ok GET=done ok GET=done ok ok");
        for (text, is_stuck) in [
            ("GET=reset FAIL FAIL FAIL ok", true),
            ("GET=reset FAIL FAIL GET=done ok ok", false),
            ("GET=reset FAIL GET=reset FAIL GET=reset FAIL ok", false),
            ("GET=done ok GET=reset FAIL FAIL ok", false),
        ] {
            assert_eq!(stuck_after(&pass(text), &norm).is_some(), is_stuck, "{text}");
        }
    }
}
