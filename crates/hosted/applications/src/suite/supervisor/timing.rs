//! Decides when a pass starts, and when it has had its time.

use std::time::Duration;

use programs::host::supervisor::SupervisorAction;
use programs::supervision::stages::POLL;
use programs::vocabulary::Vocabulary;
use sim::Io;
use sim::sweep::end_variant;

use super::SuiteSupervisor;
use crate::suite::early_end::Aftermath;
use crate::suite::exchange::describe;
use crate::suite::log::EarlyEnd;
use crate::suite::pass::{PassEnd, SuitePass};
use crate::suite::trial::{self, TrialStep};

/// Counts the passes that begin before the heal.
const STARTED: &str = "suite_started";

/// The pause after the first failed pass since the heal. It grows, because each pass costs much CPU time.
const RETRY: Duration = Duration::from_secs(1);

/// A client that still retries after this many refusals will not tell its test of an outage.
const REFUSALS_MAX: usize = 200;

/// The pause after a failed pass without faults. After whole seconds, each pass could lose the same race with a periodic job.
const PAUSE: Duration = Duration::from_millis(1_300);

impl SuiteSupervisor {
    /// Starts the next pass, once it is due.
    pub(super) fn wait(&mut self, io: &mut Io<'_, Vocabulary>) -> Option<SupervisorAction> {
        if io.is_warming_up() {
            return self.sleep(POLL, io);
        } else if self.is_trial() {
            let failures = self.log.lock().passes.iter().filter(|pass| pass.has_failed()).count();
            let left = (PAUSE * failures as u32).saturating_sub(io.now().as_duration());
            return if left.is_zero() { self.start(io) } else { self.sleep(left, io) };
        } else if self.is_back_to_back() {
            return self.start(io);
        } else if io.is_healed() {
            return self.wait_for_final(io);
        }
        // A pass that a fault has slowed down delays the next one, which may then meet a jump of a clock.
        let start = self.control.as_ref().and_then(|it| it.starts.get(self.log.lock().passes.len()).copied());
        if let Some(start) = start.filter(|start| *start > io.run_time()) {
            return self.sleep(start - io.run_time(), io);
        }
        // A repeated fault plans a pass for each of its strikes, but one pass can take them all.
        let is_needless = self.log.lock().is_past_faults();
        let is_spent = (is_needless || !self.baseline().can_repeat()) && !self.log.lock().passes.is_empty();
        match self.surroundings.next_pass(io) {
            Some(Duration::ZERO) if !is_spent => self.start(io),
            Some(Duration::ZERO) | None => self.sleep(until_heal(io), io),
            Some(time) => self.sleep(time.min(until_heal(io)), io),
        }
    }

    fn wait_for_final(&mut self, io: &mut Io<'_, Vocabulary>) -> Option<SupervisorAction> {
        let (baseline, log) = (self.baseline(), self.log.lock());
        // The application of an in-process client is new in each pass.
        let is_needless = !self.application.has_own_code() || !log.needs_final_pass();
        if is_needless && !log.passes.is_empty() {
            drop(log);
            self.surroundings.finish(io);
            return None;
        }
        let pause = log.final_passes().next_back().map_or(Duration::ZERO, |(_, last)| {
            let (earlier, has_errors) =
                (log.final_passes().count() as u32 - 1, baseline.broken_requests(&last.exchanges).contains(&true));
            let pause = PAUSE * if has_errors { 2_u32 } else { 8 }.pow(earlier.min(6));
            // One try comes shortly before the end.
            let ended = (io.run_time() - log.healed_at.unwrap_or_default()).saturating_sub(io.now().as_duration());
            let left = self.application.recover_within.saturating_sub(ended);
            if left.is_zero() && earlier > 0 { Duration::MAX } else { pause.min(left.max(RETRY)) }
        });
        drop(log);
        let is_ready = self.surroundings.are_servers_ready(io);
        match pause.saturating_sub(io.now().as_duration()) {
            _ if pause == Duration::MAX => None,
            Duration::ZERO if is_ready => self.start(io),
            left => self.sleep(left.max(POLL), io),
        }
    }

    /// Restarts the machine for a pass.
    fn start(&mut self, io: &mut Io<'_, Vocabulary>) -> Option<SupervisorAction> {
        let baseline = (!self.is_trial()).then(|| self.baseline());
        let mut log = self.log.lock();
        let needs_new_disk = match (baseline, log.passes.last()) {
            (_, None) => false,
            (Some(baseline), Some(last)) => baseline.is_cached() || baseline.skips_most_requests(last),
            (None, Some(_)) => matches!(trial::step(&log.passes, false), TrialStep::RepeatOnNewDisk),
        };
        if needs_new_disk {
            sim::renew_disk(io);
        }
        log.passes.push(SuitePass { is_final: io.is_healed() && !self.is_back_to_back(), ..SuitePass::default() });
        io.count(STARTED, (!io.is_healed()).into());
        // The usual delay of a restart is longer than most suites, so the pass would miss its fault.
        sim::delay_restart(io, Duration::ZERO);
        Some(SupervisorAction::Restart("the suite starts".into()))
    }

    /// Kills a pass that has had its time.
    pub(super) fn watch(&mut self, io: &mut Io<'_, Vocabulary>) -> Option<SupervisorAction> {
        if self.interceptor.as_ref().is_some_and(|interceptor| interceptor.refusals > REFUSALS_MAX) {
            sim::halt();
        } else if self.end_early(false, io) {
            return None;
        } else if self.has_verdict {
            return self.leave("has passed its tests after the last fault, and needs to go no further", io);
        }
        let healed_at = self.log.lock().healed_at;
        let (left, failure) = match healed_at {
            _ if self.is_trial() => {
                let timeout = self.suite.timeout;
                (timeout.saturating_sub(io.now().as_duration()), format!("ran for its whole `timeout` of {timeout:?}"))
            }
            None => return self.sleep(until_heal(io), io),
            Some(healed_at) => {
                let (pace, since_heal) = (self.baseline().pace, io.run_time() - healed_at);
                // The network of a seed can be a hundred times slower than that of the trial.
                let time = self.application.recover_within * 3 / 4 + pace.time_after_heal();
                if since_heal >= time && !self.is_broken() && !self.is_back_to_back() {
                    let Some(outage) = self.connections.exchanges.last().filter(|it| it.is_unavailable()) else {
                        return self.leave("had no time to end after the heal, so it does not judge the recovery", io);
                    };
                    let text = format!("{}the suite on {} did not end", describe(outage), io.id());
                    self.surroundings.set_missing(text, io);
                    self.log.lock().is_suite_missing = false;
                }
                let silence = (io.now() - self.connections.heard).min(since_heal);
                (pace.patience().saturating_sub(silence), "got no answer, and was killed".to_owned())
            }
        };
        if !left.is_zero() {
            return self.sleep(left.min(RETRY), io);
        }
        self.end(Some(failure.clone()), true, io);
        Some(SupervisorAction::Restart(format!("the suite {failure}")))
    }

    /// Ends a variant whose fault can show nothing more, and returns whether it has.
    pub(super) fn end_early(&mut self, has_pass_ended: bool, io: &mut Io<'_, Vocabulary>) -> bool {
        let (suite, mut log) = (self.suite.machine, self.log.lock());
        let (Some(watch), Some(strike), Some(baseline)) = (&mut self.watch, log.strikes.last(), self.baseline.passed())
        else {
            return false;
        };
        // The runner is within the report of a failed test.
        if !log.is_past_faults() || self.reason_until.is_some() {
            return false;
        }
        let (exchanges, has_own_code) = (&self.connections.exchanges, self.application.has_own_code());
        let transcript = self.transcript.lock();
        let run = Aftermath {
            log: &log,
            strike,
            calls: &transcript.calls,
            exchanges,
            baseline: &baseline,
            suite,
            has_own_code,
        };
        log.early_end = if has_pass_ended { Some(watch.at_end_of_pass(&run)) } else { watch.look(&run) };
        let reason = match log.early_end {
            None => return false,
            Some(EarlyEnd::Noticed) => "has got over the fault, and needs to go no further",
            Some(EarlyEnd::Judged) => "has the results of the tests that the fault has reached",
            Some(EarlyEnd::Doubtful) => "has not worked again, which only a whole run can judge",
        };
        drop((log, transcript));
        self.finish(reason, io);
        end_variant(io);
        true
    }

    /// Whether a pass since the heal was killed, or two have failed. A single failure can come from a stale connection pool.
    fn is_broken(&self) -> bool {
        let log = self.log.lock();
        let is_killed = |pass: &SuitePass| pass.end.as_ref().is_some_and(|end| end.is_killed);
        log.final_passes().count() > 1 || log.final_passes().any(|(_, pass)| is_killed(pass))
    }

    fn leave(&mut self, reason: &str, io: &mut Io<'_, Vocabulary>) -> Option<SupervisorAction> {
        let end = PassEnd { is_cut_short: true, ..self.ending(None, false, io) };
        self.with_pass(|pass| pass.end = Some(end));
        self.log.lock().is_suite_missing = false;
        (self.at, self.reason_until) = (None, None);
        self.finish(reason, io);
        Some(SupervisorAction::Restart(format!("the suite {reason}")))
    }
}

/// A sleep of no time would stop the clock.
fn until_heal(io: &Io<'_, Vocabulary>) -> Duration {
    io.until_heal().max(Duration::from_nanos(1))
}
