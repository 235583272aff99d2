//! Ends a variant as soon as its fault can show nothing more.
//!
//! A wrong guess here costs time or a finding. It never causes an incident, because only a failed test and its control runs do.

use sim::{NodeId, Time};

use super::controls::is_restart;
use super::log::{EarlyEnd, Log, Strike};
use crate::model::suite::Exchange;
use crate::model::suite::baseline::Baseline;
use crate::model::suite::evidence::succeeds_later;
use crate::model::suite::pass::{Pass, Test};
use crate::model::suite::traffic::CallKind;

/// Watches the first pass of a variant after its last fault.
#[derive(Default)]
pub(super) struct VariantWatch {
    works_again: bool,
    /// Whether the program has noticed the fault, or has only waited for it. Otherwise it may have hidden the fault.
    has_noticed: Option<bool>,
    /// The numbers of requests and of tests with a result at the last look.
    seen: (usize, usize),
}

/// A variant after its last fault.
pub(super) struct Aftermath<'a> {
    pub(super) log: &'a Log,
    pub(super) strike: &'a Strike,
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
        if std::mem::replace(&mut self.seen, seen) == seen {
            return None;
        } else if !run.has_own_code && run.has_lost_fixture() {
            return Some(EarlyEnd::Judged);
        }
        self.works_again = self.works_again || run.works_again();
        if !self.works_again {
            return None;
        }
        self.has_noticed = self.has_noticed.or_else(|| run.has_noticed());
        match (self.has_noticed == Some(true), run.has_results()) {
            (true, false) => Some(EarlyEnd::Noticed),
            (false, true) if run.may_show_later() => None,
            (_, has_results) => has_results.then_some(EarlyEnd::Judged),
        }
    }

    /// Returns the reason for an end with the pass.
    pub(super) fn at_end_of_pass(&self, run: &Aftermath<'_>) -> EarlyEnd {
        // After a fault in the last request, the service has had no chance to show that it works.
        let had_chance = run.strike.call.is_none_or(|call| run.baseline.traffic.uses_route_again(call, run.suite));
        let is_killed = run.pass().end.as_ref().is_some_and(|end| end.is_killed);
        match run.has_own_code && (is_killed || (had_chance && !self.works_again && !run.works_again())) {
            true => EarlyEnd::NeedsFinalPass,
            false => EarlyEnd::Judged,
        }
    }
}

impl Aftermath<'_> {
    fn pass(&self) -> &Pass {
        &self.log.passes[0]
    }

    fn time_of(&self, exchange: &Exchange) -> Time {
        self.pass().began + exchange.ended
    }

    /// The runner repeats the error of a shared fixture for each later test.
    fn has_lost_fixture(&self) -> bool {
        let is_lost = |test: &Test| test.exchanges.is_empty() && test.error().is_some_and(|it| it.is_of_fixture);
        self.pass().tests[self.strike.tests..].last_chunk::<2>().is_some_and(|last| last.iter().all(is_lost))
    }

    /// Whether a new request of the suite has got its response since the end of the fault, and so has one on the disturbed route.
    fn works_again(&self) -> bool {
        let Some(last) = self.exchanges.last().filter(|it| it.has_response()) else { return false };
        let later = self.log.calls[self.strike.calls..].iter().rev();
        let mut answered = later.filter(|call| call.is_answered && self.baseline.traffic.counts(call));
        let route = self.strike.call.map(|call| &self.log.calls[call]).map(|call| (call.caller, call.callee));
        self.log.is_quiet_since(self.time_of(last))
            && answered.clone().any(|call| call.caller == self.suite && call.time + last.took <= self.time_of(last))
            && route.is_none_or(|route| answered.any(|call| (call.caller, call.callee) == route))
    }

    /// Returns none while the traffic does not tell.
    fn has_noticed(&self) -> Option<bool> {
        let (Some(call), [_]) = (self.strike.call, &self.log.strikes[..]) else { return Some(false) };
        let (broken, traffic) = (self.baseline.broken_requests(self.exchanges), &self.baseline.traffic);
        let is_new =
            |position: &usize| broken[*position] && self.time_of(&self.exchanges[*position]) >= self.strike.time;
        match (0..broken.len()).find(is_new) {
            Some(first) if self.baseline.is_http(&self.exchanges[first]) => {
                Some(!succeeds_later(self.exchanges, first))
            }
            // The result costs no more than the rest of one test, and it also shows an error that the code has swallowed.
            Some(_) if self.last_reached_test() == Some(self.strike.tests) => Some(false),
            Some(_) => traffic.has_skipped_ahead(&self.log.calls, call, self.strike.calls),
            // A program that sends nothing during a delay has only waited. A timeout would have let it go on, or try again.
            None => {
                let is_delay = self.strike.item.lasts_ns.is_some() && !is_restart(&self.strike.item);
                let next = self.log.calls[self.strike.calls..].iter().find(|call| traffic.counts(call));
                Some(is_delay && next.is_some_and(|call| self.log.is_quiet_since(call.time)))
            }
        }
    }

    /// Returns the position of the last test to which the disturbed request may belong, if the runner names its tests as they end.
    fn last_reached_test(&self) -> Option<usize> {
        let calm = &self.baseline.first;
        calm.tests.get(self.strike.tests)?.name.as_ref().map(|_| calm.last_overlapping(self.strike.tests))
    }

    fn has_results(&self) -> bool {
        self.last_reached_test().is_some_and(|last| self.pass().tests.len() > last)
    }

    /// Until a test has failed, a later one may still miss a write that a service has acknowledged.
    fn may_show_later(&self) -> bool {
        let may_be_write = self.strike.call.is_none_or(|call| self.log.calls[call].kind == CallKind::Write);
        let is_failure = |test: &Test| test.error().is_some() && !self.baseline.is_flaky(test);
        self.has_own_code && may_be_write && !self.pass().tests[self.strike.tests..].iter().any(is_failure)
    }
}
