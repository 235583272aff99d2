//! Ends a variant as soon as its fault can show nothing more.
//!
//! A wrong guess here costs time or a finding. It never causes an incident, because only a failed test and its control runs do.

use std::collections::BTreeSet;

use programs::host::transcript::Call;
use sim::{NodeId, Time};

use super::baseline::Baseline;
use super::call_kind::CallKind;
use super::evidence::succeeds_later;
use super::exchange::Exchange;
use super::log::{EarlyEnd, Strike, SuiteLog, is_restart};
use super::pass::{SuitePass, Test};
use super::traffic::Course;
use super::verdict::Loss;
use crate::runners::result::TestResult;

/// After this many calls that could be a retry as well as the next test, the variant waits for its results.
const AMBIGUOUS_MAX: usize = 64;

/// Watches the first pass of a variant after its last fault.
#[derive(Default)]
pub(super) struct VariantWatch {
    works_again: bool,
    /// Whether the program has noticed the fault, or has only waited for it. Otherwise it may have hidden the fault.
    has_noticed: Option<bool>,
    /// The numbers of requests and of tests with a result at the last look.
    seen: (usize, usize),
    /// Whether the tests that the fault has reached have their results, and whether any test has failed since the fault.
    has_results: bool,
    has_failure: bool,
}

/// A variant after its last fault.
pub(super) struct Aftermath<'a> {
    pub(super) log: &'a SuiteLog,
    pub(super) strike: &'a Strike,
    /// The requests of all programs.
    pub(super) calls: &'a [Call],
    /// The suite's requests with a result.
    pub(super) exchanges: &'a [Exchange],
    pub(super) baseline: &'a Baseline,
    pub(super) suite: NodeId,
    pub(super) has_own_code: bool,
}

impl VariantWatch {
    /// Returns the reason for an end, once there is one.
    pub(super) fn look(&mut self, run: &Aftermath<'_>) -> Option<EarlyEnd> {
        let seen = (run.exchanges.len(), run.pass().tests.len());
        let before = std::mem::replace(&mut self.seen, seen);
        if before == seen {
            return None;
        } else if before.1 < seen.1 {
            let is_failure = |test: &Test| test.error().is_some() && !run.baseline.is_flaky(test);
            self.has_failure |= run.pass().tests[before.1.max(run.strike.tests)..].iter().any(is_failure);
            self.has_results = self.has_results || run.last_reached_test().is_some_and(|last| seen.1 > last);
        }
        match run.idle_failures() {
            // The runner repeats the error of a shared fixture for each later test.
            Some(tests) if !run.has_own_code && tests.iter().all(is_of_fixture) => return Some(EarlyEnd::Judged),
            Some(_) if run.log.is_brief => return Some(EarlyEnd::Doubtful),
            _ => {}
        }
        self.works_again = self.works_again || run.works_again();
        if !self.works_again {
            return None;
        }
        self.has_noticed = self.has_noticed.or_else(|| run.has_noticed());
        match (self.has_noticed == Some(true), self.has_results) {
            (true, false) => Some(EarlyEnd::Noticed),
            // Until a test has failed, a later one may still miss a write that a service has acknowledged.
            (false, true) if run.has_own_code && run.may_have_struck_write() && !self.has_failure => None,
            (_, has_results) => has_results.then_some(EarlyEnd::Judged),
        }
    }

    /// Returns the reason for an end with the pass.
    pub(super) fn at_end_of_pass(&self, run: &Aftermath<'_>) -> EarlyEnd {
        // After a fault in the last request, the service has had no chance to show that it works.
        let had_chance = run.struck().is_none_or(|call| run.baseline.traffic.uses_route_again(call, run.suite));
        let is_killed = run.pass().end.as_ref().is_some_and(|end| end.is_killed);
        match run.has_own_code && (is_killed || (had_chance && !self.works_again && !run.works_again())) {
            true => EarlyEnd::Doubtful,
            false => EarlyEnd::Judged,
        }
    }
}

impl Aftermath<'_> {
    fn pass(&self) -> &SuitePass {
        &self.log.passes[0]
    }

    /// Returns the call at whose request or response the fault has struck.
    fn struck(&self) -> Option<&Call> {
        self.strike.call.map(|position| &self.calls[position])
    }

    fn time_of(&self, exchange: &Exchange) -> Time {
        self.pass().began + exchange.ended
    }

    /// Returns the last two tests, if both have failed since the fault without sending the requests that they usually send.
    fn idle_failures(&self) -> Option<&[Test; 2]> {
        let needs_server = |test| self.baseline.usual(test).is_some_and(|usual| !usual.exchanges.is_empty());
        let last = self.pass().tests[self.strike.tests..].last_chunk()?;
        last.iter()
            .all(|test| test.error().is_some() && test.exchanges.is_empty() && needs_server(test))
            .then_some(last)
    }

    /// Whether a new request of the suite has got its response since the end of the fault, and so has one on the disturbed route.
    fn works_again(&self) -> bool {
        let Some(last) = self.exchanges.last().filter(|it| it.has_response()) else { return false };
        let later = self.calls[self.strike.calls..].iter().rev();
        let mut answered = later.filter(|call| call.is_answered() && self.baseline.traffic.counts(call));
        let route = self.struck().map(|call| (call.caller, call.callee));
        self.log.is_quiet_since(self.time_of(last))
            && answered.clone().any(|call| call.caller == self.suite && call.time + last.took <= self.time_of(last))
            && route.is_none_or(|route| answered.any(|call| (call.caller, call.callee) == route))
    }

    /// Returns none while the traffic does not tell.
    fn has_noticed(&self) -> Option<bool> {
        let (Aftermath { log, strike, baseline, calls, exchanges, .. }, traffic) = (self, &self.baseline.traffic);
        let Some(call) = self.struck() else { return Some(false) };
        let broken = baseline.broken_requests(exchanges);
        let error = (0..broken.len()).find(|at| broken[*at] && self.time_of(&exchanges[*at]) >= strike.time);
        if let Some(error) = error.filter(|at| baseline.is_http(&exchanges[*at])) {
            return Some(!exchanges[error].is_write || !succeeds_later(exchanges, error));
        }
        // A program that sends nothing during a delay has only waited. A timeout would have let it go on, or try again.
        let is_delay = strike.item.lasts_ns.is_some() && !is_restart(&strike.item);
        let next = calls[strike.calls..].iter().find(|call| traffic.counts(call));
        if is_delay && error.is_none() && next.is_some_and(|call| log.is_quiet_since(call.time)) {
            return Some(true);
        }
        // A prompt result costs no more than the rest of one test, and it also shows an error that the code has swallowed.
        if log.strike_at_suite().is_none() || self.last_reached_test() == Some(strike.tests) {
            return Some(false);
        }
        let mut since = calls[strike.calls..].iter().filter(|call| call.ordinal.is_some());
        let at_limit = since.nth(AMBIGUOUS_MAX).map(|_| Course::Unknown);
        Some(match traffic.course(calls, call, strike.calls).or(at_limit)? {
            // A server that gets a read twice, or a write once, has suffered nothing.
            Course::Repeats => CallKind::of(call) == CallKind::Read || (!is_delay && strike.loss == Loss::Request),
            Course::GoesOn => false,
            Course::SkipsAhead => true,
            // A test that has timed out still sends its requests, between those of the next one.
            Course::Unknown => is_delay,
        })
    }

    /// Returns the position of the last test to which the disturbed request may belong, if the runner names its tests as they end.
    fn last_reached_test(&self) -> Option<usize> {
        let calm = &self.baseline.first;
        calm.tests.get(self.strike.tests)?.name.as_ref().map(|_| calm.last_overlapping(self.strike.tests))
    }

    fn may_have_struck_write(&self) -> bool {
        self.struck().is_none_or(|call| CallKind::of(call) == CallKind::Write)
    }
}

/// Whether the tests since the last fault of a variant have shown that it has done no lasting harm.
///
/// One test shows that for the suite's own process. A service needs them all: its pool may keep a dead connection to one database,
/// which only a later test uses.
pub(super) fn has_shown_recovery(log: &SuiteLog, baseline: &Baseline, has_own_code: bool) -> bool {
    let tests = log.passes.iter().flat_map(|pass| pass.tests.iter().map(|it| (pass.began + it.time.start, it)));
    let since = tests.rev().take_while(|(start, test)| log.is_quiet_since(*start) && test.error().is_none());
    let mut since = since.map(|(_, test)| test);
    let is_proof = |test: &&Test| test.result == TestResult::Passed && !test.exchanges.is_empty();
    // Until a test has failed, a later one may still miss a write that the service has acknowledged.
    let has_shown_fault =
        || log.passes.iter().flat_map(SuitePass::failed_tests).any(|(_, test)| !baseline.is_flaky(test));
    if !log.is_past_faults() || log.strikes.is_empty() {
        return false;
    } else if !has_own_code || (log.is_brief && has_shown_fault()) {
        return since.any(|test| is_proof(&test));
    }
    // The set below would cost each test of a long suite as much as all tests before it.
    let last_needed = baseline.first.tests.iter().rfind(is_proof).map(|test| test.name.as_deref());
    if last_needed.is_some_and(|name| log.passes.iter().all(|pass| pass.test_named(name).is_none())) {
        return false;
    }
    let passed = BTreeSet::from_iter(since.filter(is_proof).map(|test| &test.name));
    !passed.is_empty() && baseline.first.tests.iter().filter(is_proof).all(|test| passed.contains(&test.name))
}

fn is_of_fixture(test: &Test) -> bool {
    test.error().is_some_and(|error| error.is_of_fixture)
}

#[cfg(test)]
mod tests {
    use programs::host::transcript::Protocol;
    use sim::sweep::Purpose;
    use sim::{Fault, Item, Target};

    use super::*;
    use crate::suite::pass::tests::pass;
    use crate::suite::traffic::tests::call;

    fn calls(pass: &SuitePass) -> Vec<Call> {
        let of_exchange = |(at, exchange): (usize, &Exchange)| Call {
            protocol: Protocol::Database,
            purpose: if exchange.is_write { Purpose::Write } else { Purpose::Other },
            tests: pass.tests.iter().filter(|test| test.exchanges.end <= at).count(),
            ..call(at, &exchange.name)
        };
        pass.exchanges.iter().enumerate().map(of_exchange).collect()
    }

    /// In a brief variant, the first request with the result `reset` has lost its response.
    fn end(calm: &str, variant: &str, has_own_code: bool) -> Option<EarlyEnd> {
        let (calm, variant) = (pass(calm), pass(variant));
        let baseline = &Baseline::new(calm.clone(), &calls(&calm), None);
        let (calls, struck) = (&calls(&variant), variant.exchanges.iter().position(|it| !it.has_response()).unwrap());
        let strike = Strike {
            item: Item::at(Time::ZERO, Fault::SessionReset, Target::All),
            nodes: Vec::new(),
            time: Time::ZERO,
            call: Some(struck),
            is_at_client: true,
            loss: Loss::Response,
            calls: struck + 1,
            tests: calls[struck].tests,
        };
        let (passes, strikes, quiet_from) = (vec![variant], vec![strike], Some(Time::ZERO));
        let log = &SuiteLog { passes, strikes, is_swept: true, is_brief: true, quiet_from, ..SuiteLog::default() };
        let (strike, exchanges, suite) = (&log.strikes[0], &log.passes[0].exchanges[..], NodeId::client(1));
        VariantWatch::default().look(&Aftermath { log, strike, calls, exchanges, baseline, suite, has_own_code })
    }

    #[test]
    fn variant_ends_once_its_program_works_again_and_has_hidden_nothing() {
        const HTTP: &str = "POST/a=200 GET/a=200 ok PUT/b=200 ok";
        const PROMPT: &str = "INCR=done GET=done ok DEL=done ok GET=done ok";
        const LATE: &str = "INCR=done GET=done DEL=done TTL=done ok &ok";
        let [noticed, judged, doubtful] = [EarlyEnd::Noticed, EarlyEnd::Judged, EarlyEnd::Doubtful].map(Some);
        for (calm, variant, expected) in [
            (HTTP, "POST/a=reset", None),
            (HTTP, "POST/a=reset GET/a=503", None),
            (HTTP, "POST/a=reset GET/a=404", noticed),
            (HTTP, "POST/a=reset POST/a=200 GET/a=200", None),
            (HTTP, "POST/a=reset POST/a=200 GET/a=200 ok", None),
            (HTTP, "POST/a=reset POST/a=200 GET/a=200 FAIL", judged),
            (PROMPT, "INCR=reset FAIL", None),
            (PROMPT, "INCR=reset DEL=done", None),
            (PROMPT, "INCR=reset FAIL DEL=done", judged),
            (PROMPT, "INCR=reset INCR=done GET=done ok", judged),
            (PROMPT, "INCR=reset FAIL FAIL FAIL", doubtful),
            (LATE, "INCR=reset DEL=done", noticed),
            (LATE, "INCR=reset GET=done DEL=done", None),
            (LATE, "INCR=reset INCR=done GET=done DEL=done TTL=done FAIL", None),
            (LATE, "INCR=reset INCR=done GET=done DEL=done TTL=done FAIL &ok", judged),
            (LATE, "INCR=done GET=reset GET=done", noticed),
        ] {
            assert_eq!(end(calm, variant, calm == HTTP), expected, "{variant}");
        }
    }
}
