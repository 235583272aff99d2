//! Tells from one run whether a failed test was told of a fault. What stays open goes to the control runs.

use std::ops::Range;
use std::time::Duration;

use fault_sweep::tally::Excuse;

use super::baseline::Baseline;
use super::exchange::{CONNECTION, Exchange, Status, UNDECODED};
use super::pass::{SuitePass, Test};
use crate::runners::result::TestResult;

/// A test that has waited this much longer than without faults, plus a quarter, has given up on something.
const WAIT_MARGIN: Duration = Duration::from_millis(500);

/// One later test can depend on the failed one.
const STUCK_MIN: usize = 2;

/// The requests of a pass that have broken, if the code has gone on after them.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) struct Breakage {
    /// The positions of the first and the last one.
    pub(crate) first: usize,
    pub(crate) last: usize,
    /// Whether they may belong to the failed test. Otherwise they belong to an earlier one, which has passed.
    pub(crate) is_own: bool,
    pub(crate) may_write: bool,
    /// Whether the test has sent one of them again, and has got a response.
    pub(crate) is_retried: bool,
}

/// A failed test that nothing in its run excuses.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) struct Suspect {
    pub(crate) pass: usize,
    pub(crate) test: usize,
    pub(crate) breakage: Option<Breakage>,
    /// Whether an earlier test has failed or has ignored an error, and may have left data behind.
    pub(crate) has_leftovers: bool,
}

/// One pass of a run, with what all its tests need.
pub(crate) struct Evidence<'a> {
    passes: &'a [SuitePass],
    at: usize,
    baseline: &'a Baseline,
    /// The positions of its broken requests, and of those among them that are errors of HTTP without a retry.
    broken: Vec<usize>,
    passed_on: Vec<usize>,
    /// Whether an earlier pass has such an error or a failed test.
    is_spoiled: bool,
    /// The positions of its failed tests.
    failures: Vec<usize>,
}

impl<'a> Evidence<'a> {
    pub(crate) fn new(passes: &'a [SuitePass], at: usize, baseline: &'a Baseline) -> Evidence<'a> {
        let errors = |SuitePass { exchanges, .. }: &SuitePass| {
            let broken = baseline.broken_requests(exchanges);
            let broken = Vec::from_iter((0..exchanges.len()).filter(|it| broken[*it]));
            let is_passed_on = |it: &usize| baseline.is_http(&exchanges[*it]) && !succeeds_later(exchanges, *it);
            let passed_on = Vec::from_iter(broken.iter().copied().filter(is_passed_on));
            (broken, passed_on)
        };
        let is_spoiled = passes[..at].iter().any(|it| it.failed_tests().next().is_some() || !errors(it).1.is_empty());
        let failures = passes[at].failed_tests().map(|(position, _)| position).collect();
        let (broken, passed_on) = errors(&passes[at]);
        Evidence { passes, at, baseline, broken, passed_on, is_spoiled, failures }
    }

    /// Whether a request since the result before this test has broken, or the test has waited for a fault to end.
    pub(crate) fn is_disturbed(&self, test: &Test) -> bool {
        let took = |test: &Test| test.time.end - test.time.start;
        let is_slow = self.baseline.usual(test).is_some_and(|usual| took(test) > took(usual) + WAIT_MARGIN);
        !within(&self.broken, &test.exchanges).is_empty() || (is_slow && !test.is_undisturbed)
    }

    /// Reads the failure of the test at a position.
    pub(crate) fn read(&self, position: usize) -> Result<Suspect, Excuse> {
        let Evidence { passes, at, baseline, .. } = *self;
        let (pass, test) = (&passes[at], &passes[at].tests[position]);
        if baseline.is_flaky(test) {
            return Err(Excuse::Flaky);
        }
        if at > 0 && baseline.repeats_failure(baseline.second(), pass, test) {
            return Err(Excuse::Leftovers);
        }
        let own = pass.requests_of(test);
        let (seen, broken) = (&pass.exchanges[..own.end], within(&self.broken, &own));
        let last = within(&self.broken, &(0..own.end)).last();
        let ends_in_error = broken.last().is_some_and(|last| !seen[*last..].iter().any(Exchange::has_response));
        // A runner without names may note a 500 and go on, or send the request again to confirm it, as Schemathesis does.
        let is_noted = |it: usize| test.name.is_none() && seen[it].status == Status::Http(500);
        let is_passed_on = |it: &usize| baseline.is_http(&seen[*it]) && (is_noted(*it) || !succeeds_later(seen, *it));
        let has_given_up = test.abandoned > baseline.usual(test).map_or(0, |usual| usual.abandoned);
        let is_killed = test.name.is_none() && pass.end.as_ref().is_some_and(|end| end.is_killed);
        if ends_in_error || broken.iter().any(is_passed_on) || has_given_up || is_killed {
            return Err(Excuse::Told);
        }
        let mut earlier = pass.tests[..position].iter().rev().chain(passes[..at].iter().flat_map(|pass| &pass.tests));
        let repeats_fixture =
            test.error().is_some_and(|it| it.is_of_fixture) && earlier.any(|it| is_same_error(it, test));
        if repeats_fixture || has_waited(pass, test, last.copied(), baseline) {
            return Err(Excuse::Told);
        }
        if broken.is_empty() && seen[own.clone()].iter().any(|it| it.name == UNDECODED) {
            return Err(Excuse::Undecoded);
        }
        let has_leftovers = self.is_spoiled
            || self.failures[0] < if broken.is_empty() { position } else { test.first_overlapping }
            || self.passed_on.first().is_some_and(|first| *first < own.start);
        let breakage = match (broken, last) {
            ([], Some(last)) if !has_leftovers => self.breakage(std::slice::from_ref(last), test, false),
            _ => self.breakage(broken, test, true),
        };
        Ok(Suspect { pass: at, test: position, breakage, has_leftovers })
    }

    fn breakage(&self, broken: &[usize], test: &Test, is_own: bool) -> Option<Breakage> {
        let (pass, first, last) = (&self.passes[self.at], *broken.first()?, *broken.last()?);
        let later = pass.exchanges[last + 1..test.exchanges.end].iter();
        let later = later.filter(|it| !it.is_handshake && it.name != CONNECTION);
        // Among shared requests, a later one with the same text probably belongs to the next test.
        let group = test.first_overlapping..pass.last_overlapping(pass.positions[&test.name]) + 1;
        let is_shared = test.name.is_none() || group.len() > 1;
        let is_sent_twice = self
            .baseline
            .first
            .exchanges
            .get(last..last + 2)
            .is_some_and(|usual| usual.iter().all(|it| it.name == pass.exchanges[last].name));
        // Beside another failed test, the retry may be that test's, and this one may only have met its leftovers.
        let is_alone = within(&self.failures, &group).len() == 1;
        let later = later.take(if is_shared { usize::from(is_alone && !is_sent_twice) } else { usize::MAX });
        let mut requests = broken.iter().map(|it| &pass.exchanges[*it]);
        Some(Breakage {
            first,
            last,
            is_own,
            may_write: requests.clone().any(|it| it.may_write()),
            is_retried: requests.any(|one| one.name != CONNECTION && later.clone().any(|it| one.is_repeated_by(it))),
        })
    }

    /// Returns the position of a broken request after which the process has never worked again, and the tests that have failed for that.
    ///
    /// Those tests have not even tried, although the fault had ended: a test that is refused was told.
    pub(crate) fn stuck_after(&self) -> Option<(usize, Vec<usize>)> {
        let (pass, baseline) = (&self.passes[self.at], self.baseline);
        let last = *self.broken.last().filter(|_| pass.end.as_ref().is_some_and(|end| !end.is_cut_short))?;
        if baseline.is_http(&pass.exchanges[last]) || pass.exchanges[last..].iter().any(Exchange::has_response) {
            return None;
        }
        let needs_server =
            |test: &Test| baseline.usual(test).is_some_and(|it| !it.exchanges.is_empty() && it.error().is_none());
        let is_later = |test: &Test| test.name.is_some() && test.exchanges.start > last && test.is_undisturbed;
        let later = pass.tests.iter().enumerate().filter(|(_, test)| is_later(test) && needs_server(test));
        let later = Vec::from_iter(later.filter(|(_, test)| !baseline.is_flaky(test)));
        let stuck = later.iter().filter(|(_, test)| test.error().is_some_and(|error| !error.is_of_fixture));
        let stuck = Vec::from_iter(stuck.map(|(position, _)| *position));
        let keeps_failing = later.iter().all(|(_, test)| test.result != TestResult::Passed);
        (keeps_failing && stuck.len() >= STUCK_MIN).then_some((last, stuck))
    }
}

/// Returns the part of some sorted positions that lies in a range.
fn within<'a>(positions: &'a [usize], range: &Range<usize>) -> &'a [usize] {
    let [start, end] = [range.start, range.end].map(|bound| positions.partition_point(|it| *it < bound));
    &positions[start..end]
}

/// Whether the suite has sent the request at a position again, with success.
pub(crate) fn succeeds_later(exchanges: &[Exchange], position: usize) -> bool {
    exchanges[position + 1..].iter().any(|later| exchanges[position].is_repeated_by(later) && later.is_success())
}

/// Whether a test has run into its own timeout, as when it polls. The backoff of a retry does not count, and neither does a slow response.
fn has_waited(pass: &SuitePass, test: &Test, last_broken: Option<usize>, baseline: &Baseline) -> bool {
    let recovery =
        last_broken.and_then(|last| pass.exchanges[last..test.exchanges.end].iter().find(|it| it.has_response()));
    let since = recovery.map_or(test.time.start, |it| it.ended.max(test.time.start));
    let usual =
        baseline.usual(test).map_or(baseline.pace.duration, |usual| baseline.first.idle_time(usual, usual.time.start));
    pass.idle_time(test, since) > usual + usual / 4 + WAIT_MARGIN
}

fn is_same_error(one: &Test, other: &Test) -> bool {
    one.error().zip(other.error()).is_some_and(|(one, other)| one.marks.iter().any(|it| other.marks.contains(it)))
}

#[cfg(test)]
mod tests {
    use super::super::pass::tests::pass;
    use super::*;

    fn baseline(text: &str) -> Baseline {
        Baseline::new(pass(text), &[], None)
    }

    #[test]
    fn only_a_test_that_was_told_of_the_fault_is_excused() {
        const HTTP: &str = "POST/a=200 GET/a=200 ok PUT/b=500 GET/b=200 ok";
        const REDIS: &str = "INCR=done GET=done ok INCR=done GET=done ok";
        let told = "Told";
        for (usual, text, expected) in [
            (HTTP, "POST/a=reset FAIL", told),
            (HTTP, "POST/a=503 GET/a=404 FAIL", told),
            (HTTP, "POST/a=429 GET/a=404 FAIL", told),
            (HTTP, "POST/a=errors GET/a=200 FAIL", told),
            (HTTP, "POST/a=200 GET/a=200 +3 GET/a=200 FAIL", told),
            (HTTP, "POST/a?one=503 POST/a?other=200 FAIL", told),
            (HTTP, "POST/a=503 PUT/b=503 FAIL &FAIL", told),
            (HTTP, "POST/a=200 GET/a=404 FAIL", "suspect"),
            (HTTP, "POST/a=200+12 GET/a=200 FAIL", "suspect"),
            (HTTP, "POST/a=200 GET/a=200 ok PUT/b=500 GET/b=200 FAIL", "suspect"),
            (HTTP, "POST/a=reset +2 POST/a=200 GET/a=200 FAIL", "suspect, own write, retried"),
            (HTTP, "POST/a=503 FAIL PUT/b=500 GET/b=404 FAIL", "suspect, leftovers"),
            (HTTP, "POST/a=200 GET/a=404 FAIL &FAIL", "suspect, leftovers"),
            (REDIS, "INCR=reset FAIL", told),
            (REDIS, "INCR=reset INCR=done GET=done ok &FAIL", "suspect, own write, retried"),
            (REDIS, "INCR=reset INCR=done GET=done FAIL &FAIL", "suspect, own write"),
            (REDIS, "INCR=reset INCR=LOADING FAIL", told),
            (REDIS, "INCR=reset +2 INCR=done GET=done FAIL", "suspect, own write, retried"),
            (REDIS, "INCR=reset INCR=error FAIL", "suspect, own write, retried"),
            (REDIS, "INCR=done GET=reset DEL=done FAIL", "suspect, own read"),
            (REDIS, "INCR=done GET=reset INCR=done GET=done FAIL", "suspect, own read, retried"),
            (REDIS, "INCR=done GET=reset INCR=done GET=done ok &FAIL", "suspect, own read"),
            (REDIS, "INCR=reset INCR=done GET=done ok INCR=done GET=done FAIL", "suspect, earlier write, retried"),
            ("a_request=done ok", "a_request=done FAIL", "Undecoded"),
            ("a_request=done ok", "a_request=reset a_request=done FAIL", "suspect, own write, retried"),
        ] {
            let describe = |Suspect { breakage, has_leftovers, .. }| {
                let broken = breakage.map(|Breakage { is_own, may_write, is_retried, .. }| {
                    let (whose, kind) =
                        (if is_own { "own" } else { "earlier" }, if may_write { "write" } else { "read" });
                    format!(", {whose} {kind}{}", if is_retried { ", retried" } else { "" })
                });
                format!("suspect{}{}", broken.unwrap_or_default(), if has_leftovers { ", leftovers" } else { "" })
            };
            let passes = [pass(text)];
            let found = Evidence::new(&passes, 0, &baseline(usual)).read(passes[0].tests.len() - 1);
            assert_eq!(found.map_or_else(|excuse| format!("{excuse:?}"), describe), expected, "{text}");
        }
    }

    #[test]
    fn runner_without_names_is_told_by_a_500_also_if_it_sends_the_request_again() {
        for (status, has_name, is_told) in [("500", false, true), ("500", true, false), ("reset", false, false)] {
            let mut passes = [pass(&format!("POST/a={status} POST/a=200 GET/a=200 FAIL"))];
            passes[0].tests[0].name.take_if(|_| !has_name);
            passes[0].positions.insert(None, 0);
            let found = Evidence::new(&passes, 0, &baseline("POST/a=200 GET/a=200 ok")).read(0);
            assert_eq!(matches!(found, Err(Excuse::Told)), is_told, "{status}");
        }
    }

    #[test]
    fn status_is_compared_with_that_in_the_same_test() {
        let (baseline, pass) =
            (baseline("GET/a=404 ok PUT/a=201 GET/a=200 ok"), pass("GET/a=404 ok PUT/a=201 GET/a=404 FAIL"));
        let changed = pass.tests.iter().map(|test| baseline.first_changed(&pass, test).map(|it| it.name.as_str()));
        assert_eq!(Vec::from_iter(changed), [None, Some("GET/a")]);
    }

    #[test]
    fn process_is_stuck_if_no_later_test_even_reaches_its_server() {
        let baseline = baseline("GET=done ok GET=done ok GET=done ok ok");
        for (text, is_stuck) in [
            ("GET=reset FAIL FAIL FAIL ok", true),
            ("GET=reset FAIL FAIL GET=done ok ok", false),
            ("GET=reset FAIL GET=reset FAIL GET=reset FAIL ok", false),
            ("GET=done ok GET=reset FAIL FAIL ok", false),
        ] {
            assert_eq!(Evidence::new(&[pass(text)], 0, &baseline).stuck_after().is_some(), is_stuck, "{text}");
        }
    }
}
