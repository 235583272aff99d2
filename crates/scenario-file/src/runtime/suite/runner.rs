//! The supervisor of a suite. It starts the passes, and writes their tests into the log.
//!
//! A pass may fail during the faults. After the heal, the property `recovery` waits for one that succeeds.

use std::net::Ipv4Addr;
use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Duration;

use os::disk::FileId;
use os::message::{Exit, Stream};
use os::packet::{Connection, Content, Segment};
use programs::internal::host::SnapshotRequests;
use programs::internal::host::exit::ExitVerdict;
use programs::internal::host::supervisor::{Supervisor, SupervisorAction};
use programs::internal::supervision::known;
use programs::internal::supervision::reported::state;
use programs::internal::supervision::stages::POLL;
use programs::internal::vocabulary::Vocabulary;
use sim::internal::sweep::end_variant;
use sim::internal::{Revision, revision};
use sim::{Io, Time};

use super::controls::ControlSettings;
use super::early_end::{Aftermath, VariantWatch};
use super::incident::Incident;
use super::interceptor::Interceptor;
use super::log::{BaselineOfRun, EarlyEnd, SharedLog};
use super::requests::{PATIENCE_MIN, Requests};
use super::results::{Results, Timing};
use super::trial::{self, Step, TrialRun};
use super::{RETRY, SUITE_FACT, describe, finish, refuse, result_of};
use crate::model::ScenarioDescription;
use crate::model::suite::baseline::Baseline;
use crate::model::suite::pass::{Pass, PassEnd, Test, TestResult};
use crate::model::suite::{SharedTrial, Suite, Trial, Turn};
use crate::runtime::progress::{self, ClientStage, PollingStage, of_client, with_course};
use crate::workload::agenda::NextOperation;

/// A client that still retries after this many refusals will not tell its test of an outage.
const REFUSALS_MAX: usize = 200;

/// The pause after a failed pass without faults. After whole seconds, each pass could lose the same race with a periodic job.
const PAUSE: Duration = Duration::from_millis(1_300);

/// A runner prints the reason of a failure right after its name.
const REASON_WITHIN: Duration = Duration::from_millis(10);

/// A trial goes on for this time after its last pass, so that each server takes a step, and leaves its snapshot.
const AFTER_TRIAL: Duration = Duration::from_secs(2);

/// The supervisor for one boot.
struct Runner {
    description: Arc<ScenarioDescription>,
    log: Arc<SharedLog>,
    control: Option<Arc<ControlSettings>>,
    revision: Revision,
    trial: Option<Arc<TrialRun>>,
    /// A trial has none.
    baseline: SharedTrial<Baseline>,
    /// Only the first pass of a variant that may end early has one.
    watch: Option<VariantWatch>,
    /// The position of its pass, while that runs.
    at: Option<usize>,
    requests: Requests,
    results: Results,
    interceptor: Option<Interceptor>,
    /// The incident at which the run ends, once its test has failed.
    due: Option<Arc<Incident>>,
    /// The end of the wait for further lines about a failed test.
    reason_until: Option<Time>,
    /// Whether the rest of the pass can tell nothing new.
    has_verdict: bool,
    deadline: Option<Time>,
}

/// Returns the supervisor for one boot, and whether that boot is a pass.
pub(super) fn boot(description: &Arc<ScenarioDescription>, io: &Io<'_, Vocabulary>) -> (Box<dyn Supervisor>, bool) {
    let (log, control) = (SharedLog::of(io), io.context().get::<ControlSettings>());
    let at = {
        let mut log = log.lock();
        let is_pass = log.running().map(|pass| pass.began = io.run_time()).is_some();
        is_pass.then(|| log.passes.len() - 1)
    };
    let interceptor = control.as_ref().zip(at).map(|(control, at)| {
        let outage = control.outage.filter(|(pass, _)| *pass == at).map(|(_, since)| since);
        Interceptor::new(control.scripts.get(&at).cloned().unwrap_or_default(), outage)
    });
    let rehearsal = description.suite.as_ref().filter(|_| description.turn_rules.is_rehearsal);
    let rehearsal = rehearsal.map(|suite| {
        Arc::new(TrialRun { result: suite.trial.of_rehearsal(revision(io)).clone(), ..TrialRun::default() })
    });
    // A `check` runs only after the heal, and the recovery of a stock database is not the user's concern.
    let may_end_early = revision(io).ends_variants_by_traffic()
        && !description.has_check()
        && log.lock().has_point
        && (log.lock().is_brief || !description.has_any_own_code());
    let runner = Runner {
        revision: revision(io),
        trial: io.context().get().or(rehearsal),
        baseline: io.context().get::<BaselineOfRun>().map(|it| it.0.clone()).unwrap_or_default(),
        watch: (may_end_early && at == Some(0) && control.is_none()).then(VariantWatch::default),
        description: Arc::clone(description),
        log,
        control,
        at,
        requests: Requests::default(),
        results: Results::new(revision(io)),
        interceptor,
        due: None,
        reason_until: None,
        has_verdict: false,
        deadline: None,
    };
    (Box::new(runner), at.is_some())
}

impl Runner {
    fn suite(&self) -> &Suite {
        self.description.suite.as_ref().expect("only a suite has this supervisor")
    }

    fn is_trial(&self) -> bool {
        self.trial.is_some()
    }

    fn is_back_to_back(&self) -> bool {
        self.is_trial() || self.control.as_ref().is_some_and(|control| control.is_back_to_back)
    }

    fn baseline(&self) -> Arc<Baseline> {
        result_of(self.suite(), &self.baseline)
    }

    fn sleep(&mut self, time: Duration, io: &Io<'_, Vocabulary>) -> Option<SupervisorAction> {
        self.deadline = Some(io.now() + time);
        None
    }

    /// Starts the next pass, once it is due.
    fn wait(&mut self, io: &mut Io<'_, Vocabulary>) -> Option<SupervisorAction> {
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
        let (now, next_phase) = (with_course(io, |course| course.elapsed(io)), progress::until_next_phase(io));
        // A repeated fault plans a pass for each of its strikes, but one pass can take them all.
        let is_needless = self.revision.ends_variants_by_traffic() && self.log.lock().is_past_faults();
        let is_spent = (is_needless || !self.baseline().can_repeat()) && !self.log.lock().passes.is_empty();
        match of_client(io, |machine| machine.agenda.next(now, io)) {
            NextOperation::Due(_) if !is_spent => self.start(io),
            NextOperation::In(time) => self.sleep(time.min(next_phase), io),
            NextOperation::Due(_) | NextOperation::Nothing => self.sleep(next_phase, io),
        }
    }

    fn wait_for_final(&mut self, io: &mut Io<'_, Vocabulary>) -> Option<SupervisorAction> {
        let (baseline, log) = (self.baseline(), self.log.lock());
        // The application of an in-process client is new in each pass.
        let is_needless = !self.description.has_any_own_code() || !log.needs_final_pass();
        if is_needless && !log.passes.is_empty() {
            drop(log);
            of_client(io, |machine| machine.stage = ClientStage::Done);
            return None;
        }
        let pause = log.final_passes().next_back().map_or(Duration::ZERO, |(_, last)| {
            let (earlier, has_errors) =
                (log.final_passes().count() as u32 - 1, baseline.broken_requests(&last.exchanges).contains(&true));
            let pause = PAUSE * if has_errors { 2_u32 } else { 8 }.pow(earlier.min(6));
            // One try comes shortly before the end.
            let ended = (io.run_time() - log.healed_at.unwrap_or_default()).saturating_sub(io.now().as_duration());
            let left = self.description.recover_within.saturating_sub(ended);
            if left.is_zero() && earlier > 0 { Duration::MAX } else { pause.min(left.max(RETRY)) }
        });
        drop(log);
        let is_ready = progress::with(io, |progress| progress.are_nodes_ready() && progress.operating.is_empty());
        match pause.saturating_sub(io.now().as_duration()) {
            _ if pause == Duration::MAX => None,
            Duration::ZERO if is_ready => self.start(io),
            left => self.sleep(left.max(POLL), io),
        }
    }

    fn start(&mut self, io: &mut Io<'_, Vocabulary>) -> Option<SupervisorAction> {
        let baseline = (!self.is_trial()).then(|| self.baseline());
        let mut log = self.log.lock();
        let needs_new_disk = match (baseline, log.passes.last()) {
            (_, None) => false,
            (Some(baseline), Some(last)) => baseline.is_cached() || baseline.skips_most_requests(last),
            (None, Some(_)) => matches!(trial::step(&log.passes, false), Step::RepeatOnNewDisk),
        };
        if needs_new_disk {
            sim::internal::renew_disk(io);
        }
        log.passes.push(Pass { is_final: io.is_healed() && !self.is_back_to_back(), ..Pass::default() });
        super::start(io)
    }

    /// Kills a pass that has had its time.
    fn watch(&mut self, io: &mut Io<'_, Vocabulary>) -> Option<SupervisorAction> {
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
                let timeout = self.suite().timeout;
                (timeout.saturating_sub(io.now().as_duration()), format!("ran for its whole `timeout` of {timeout:?}"))
            }
            None => return self.sleep(progress::until_next_phase(io), io),
            Some(healed_at) => {
                let (pace, since_heal) = (self.baseline().pace, io.run_time() - healed_at);
                // The network of a seed can be a hundred times slower than that of the trial.
                let time = self.description.recover_within * 3 / 4 + pace.time_after_heal();
                if since_heal >= time && !self.is_broken() && !self.is_back_to_back() {
                    let Some(outage) = self.requests.exchanges.all.last().filter(|it| it.is_outage()) else {
                        return self.leave("had no time to end after the heal, so it does not judge the recovery", io);
                    };
                    let text = format!("{}the suite on {} did not end", describe(outage), io.id());
                    of_client(io, |machine| machine.polling = Some(PollingStage::Missing(text)));
                    self.log.lock().is_suite_missing = false;
                }
                let silence = (io.now() - self.requests.heard).min(since_heal);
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
    fn end_early(&mut self, has_pass_ended: bool, io: &mut Io<'_, Vocabulary>) -> bool {
        let (suite, mut log) = (self.suite().machine, self.log.lock());
        let (Some(watch), Some(strike), Some(baseline)) = (&mut self.watch, log.strikes.last(), self.baseline.passed())
        else {
            return false;
        };
        // The runner is within the report of a failed test.
        if !log.is_past_faults() || self.reason_until.is_some() {
            return false;
        }
        let (exchanges, has_own_code) = (&self.requests.exchanges.all, self.description.has_any_own_code());
        let run = Aftermath { log: &log, strike, exchanges, baseline: &baseline, suite, has_own_code };
        log.early_end = if has_pass_ended { Some(watch.at_end_of_pass(&run)) } else { watch.look(&run) };
        let reason = match log.early_end {
            None => return false,
            Some(EarlyEnd::Noticed) => "has got over the fault, and needs to go no further",
            Some(EarlyEnd::Judged) => "has the results of the tests that the fault has reached",
            Some(EarlyEnd::Doubtful) => "has not worked again, which only a whole run can judge",
        };
        drop(log);
        finish(reason, io);
        end_variant(io);
        true
    }

    /// Lets each program of the calm run leave a snapshot, from which its variants resume.
    fn request_snapshots(io: &Io<'_, Vocabulary>) {
        io.context().get::<SnapshotRequests>().iter().for_each(|requests| requests.request());
    }

    /// Whether a pass since the heal was killed, or two have failed. A single failure can come from a stale connection pool.
    fn is_broken(&self) -> bool {
        let log = self.log.lock();
        let is_killed = |pass: &Pass| pass.end.as_ref().is_some_and(|end| end.is_killed);
        log.final_passes().count() > 1 || log.final_passes().any(|(_, pass)| is_killed(pass))
    }

    fn leave(&mut self, reason: &str, io: &mut Io<'_, Vocabulary>) -> Option<SupervisorAction> {
        let end = PassEnd { is_cut_short: true, ..self.ending(None, false, io) };
        self.with_pass(|pass| pass.end = Some(end));
        self.log.lock().is_suite_missing = false;
        (self.at, self.reason_until) = (None, None);
        finish(reason, io);
        Some(SupervisorAction::Restart(format!("the suite {reason}")))
    }

    fn with_pass<T>(&self, action: impl FnOnce(&mut Pass) -> T) -> T {
        action(&mut self.log.lock().passes[self.at.expect("a pass runs")])
    }

    fn ending(&self, failure: Option<String>, is_killed: bool, io: &Io<'_, Vocabulary>) -> PassEnd {
        let (took, silence, last_lines) =
            (io.now().as_duration(), self.requests.silence, self.results.output.last_lines());
        PassEnd { failure, is_killed, is_cut_short: false, took, silence, last_lines }
    }

    /// Takes the tests whose results the runner has printed.
    fn take_tests(&mut self, io: &Io<'_, Vocabulary>) {
        for (name, result) in self.results.take() {
            self.add_test(Some(name), result, Timing::AtOnce, io);
        }
        self.reason_until = self.results.awaits_reason().then(|| io.now() + REASON_WITHIN);
        self.report_due(io);
    }

    /// Ends the wait for the reason of a failed test.
    fn flush_tests(&mut self, io: &Io<'_, Vocabulary>) {
        if self.reason_until.is_some() {
            self.results.flush();
            self.take_tests(io);
        }
    }

    /// Takes a test that has just ended.
    fn add_test(&mut self, name: Option<String>, result: TestResult, timing: Timing, io: &Io<'_, Vocabulary>) {
        let is_late = timing == Timing::Late;
        let (at, baseline, open) = (self.at.expect("a pass runs"), self.baseline.passed(), self.requests.open_since());
        let mut log = self.log.lock();
        let pass = &mut log.passes[at];
        pass.exchanges.extend_from_slice(self.requests.exchanges.all.get(pass.exchanges.len()..).unwrap_or_default());
        let (position, before) = (pass.tests.len(), pass.tests.last());
        let (first, start) =
            before.filter(|_| !is_late).map_or((0, Duration::ZERO), |it| (it.exchanges.end, it.time.end));
        let (exchanges, began) = (first..pass.exchanges.len(), pass.began);
        // A test without requests has no need of the server, or its runner prints several results at once. A stuck one is neither.
        let usual = baseline.as_ref().and_then(|it| Some((&it.first, *it.first.positions.get(&name)?)));
        let overlaps = usual.map_or(exchanges.is_empty(), |(calm, at)| calm.tests[at].first_overlapping < at);
        let overlapping = before.filter(|before| is_late || overlaps || before.leaves_request_open);
        let is_last = self.control.as_ref().is_some_and(|it| name.is_some() && it.until == Some((at, name.clone())));
        let test = Test {
            name,
            result,
            exchanges,
            time: start..io.now().as_duration(),
            first_overlapping: overlapping.map_or(position, |before| before.first_overlapping),
            leaves_request_open: open.iter().any(|since| since.as_duration() > start),
            abandoned: open.iter().filter(|since| io.now() - **since >= PATIENCE_MIN).count(),
            is_undisturbed: log.is_quiet_since(began + start),
        };
        log.passes[at].add(test);
        self.trial.iter().for_each(|trial| _ = trial.tests.fetch_add(1, Ordering::Relaxed));
        // The migrations are over.
        if (at, position) == (0, 0) {
            Runner::request_snapshots(io);
        }
        let has_own_code = self.description.has_any_own_code();
        let may_leave = !is_late && self.control.is_none() && self.watch.is_none();
        self.has_verdict |= may_leave && baseline.is_some_and(|it| log.has_verdict(&it, has_own_code));
        drop(log);
        self.requests.turn = Turn { tests: position + 1, earlier: 0 };
        let incident = io.context().get::<Incident>().filter(|it| (it.pass, it.test) == (at, position));
        self.due = self.due.take().or(incident);
        if is_last {
            sim::halt();
        }
    }

    /// `failure` is a sentence without its subject.
    fn end(&mut self, failure: Option<String>, is_killed: bool, io: &mut Io<'_, Vocabulary>) {
        self.requests.exchanges = self.requests.finish(io.now());
        let (tests, timing) = self.results.finish();
        for (name, result) in tests {
            self.add_test(Some(name), result, timing, io);
        }
        self.reason_until = None;
        let (is_empty, failed) =
            self.with_pass(|it| (it.tests.is_empty(), it.failed_tests().next().map(|it| it.1.clone())));
        let quote = match (&failure, failed.as_ref().and_then(Test::error)) {
            (Some(_), Some(error)) if !is_killed => error.quote(),
            (Some(failure), _) => {
                let error = self.results.error_of_pass(failure);
                let quote = if is_killed { String::new() } else { error.quote() };
                self.add_test(None, TestResult::Failed(error), Timing::AtOnce, io);
                quote
            }
            (None, _) if is_empty => {
                self.add_test(None, TestResult::Passed, Timing::Late, io);
                String::new()
            }
            (None, _) => String::new(),
        };
        let (end, marks) =
            (self.ending(failure.map(|it| it + &quote), is_killed, io), std::mem::take(&mut self.results.marks));
        let unreadable = self.results.unreadable.take();
        self.with_pass(|pass| (pass.end, pass.marks, pass.unreadable) = (Some(end), marks, unreadable));
        let at = self.at.take().expect("a pass runs");
        if self.control.as_ref().and_then(|control| control.until.as_ref()).is_some_and(|(last, _)| *last <= at) {
            sim::halt();
        }
        match &self.trial {
            Some(trial) => self.conclude_trial(trial, io),
            None => {
                self.conclude(at, io);
                self.end_early(true, io);
            }
        }
    }

    fn conclude_trial(&self, trial: &TrialRun, io: &mut Io<'_, Vocabulary>) {
        Runner::request_snapshots(io);
        let log = self.log.lock();
        let baseline = match trial::step(&log.passes, trial.is_short) {
            Step::Repeat | Step::RepeatOnNewDisk => return,
            Step::Accept(repetition) => Baseline::new(log.passes[0].clone(), &log.calls, repetition.map(|it| *it)),
            Step::Refuse => {
                let end = log.passes[0].end.clone().expect("the pass has ended");
                drop(log);
                refuse(self.suite(), &trial.result, &end.failure.unwrap_or_default(), end.last_lines)
            }
        };
        drop(log);
        for line in trial::describe(&baseline) {
            state(SUITE_FACT, 0, format_args!("{line}"), io);
        }
        trial.result.set(Trial::Passed(baseline.into()));
        of_client(io, |machine| machine.stage = ClientStage::Done);
    }

    fn conclude(&self, at: usize, io: &mut Io<'_, Vocabulary>) {
        let (baseline, mut log) = (self.baseline(), self.log.lock());
        let (pass, tries) = (&log.passes[at], log.final_passes().count());
        let failure = pass.end.as_ref().and_then(|end| end.failure.clone());
        if !pass.is_final {
            let words = failure.map_or("passed the suite".to_owned(), |it| format!("ran the suite, which {it}"));
            drop(log);
            return state(SUITE_FACT, 0, format_args!("{words}"), io);
        }
        let regression = baseline.regressions(pass).first().copied();
        let problem = match regression {
            None if !baseline.skips_most_requests(pass) => None,
            None => Some("it last skipped most of its requests".to_owned()),
            Some(test) => {
                let unusual = baseline.first_unusual(pass, test).map(describe).unwrap_or_default();
                let own = match (&test.name, test.error()) {
                    (Some(name), None) => format!("skipped {name:?}"),
                    (Some(_), Some(error)) => format!("failed{}", error.quote()),
                    (None, _) => failure.clone().unwrap_or_default(),
                };
                Some(format!("{unusual}it last {own}"))
            }
        };
        log.is_suite_missing = problem.is_some();
        drop(log);
        match problem {
            None if failure.is_some() => finish("failed only as it does without faults", io),
            None => finish("passed after the heal", io),
            Some(problem) => {
                let text =
                    format!("the suite on {} passed without faults, but failed {tries} times ({problem})", io.id());
                of_client(io, |machine| machine.polling = Some(PollingStage::Missing(text)));
            }
        }
    }

    /// Lets the host end the run at the incident that its case waits for.
    fn report_due(&mut self, io: &Io<'_, Vocabulary>) {
        if let Some(incident) = self.due.take() {
            programs::internal::host::errors::report_of_suite(incident.error.clone(), io);
        }
    }
}

impl Supervisor for Runner {
    fn needs_lines_at_once(&self) -> bool {
        self.revision.ends_variants_by_traffic()
    }

    fn intercepts(&mut self, peer: Ipv4Addr, segment: &Segment, is_own: bool, io: &Io<'_, Vocabulary>) -> bool {
        // This request belongs to the next test.
        if is_own && matches!(segment.content, Content::Open { .. } | Content::Bytes(_)) {
            self.flush_tests(io);
        }
        let Some(interceptor) = &mut self.interceptor else { return false };
        if !is_own {
            return interceptor.takes_other(peer, segment, io.now());
        }
        let is_taken = interceptor.takes_own(peer, segment, &self.requests, io.now());
        if is_taken {
            self.requests.on_send(peer, segment, io.now());
        }
        is_taken
    }

    fn on_segment(&mut self, peer: Ipv4Addr, segment: &Segment, is_own: bool, io: &Io<'_, Vocabulary>) {
        // The runner has started.
        if is_own && self.at == Some(0) && self.requests.is_empty() {
            Runner::request_snapshots(io);
        }
        if is_own {
            self.requests.on_send(peer, segment, io.now())
        } else {
            self.requests.on_receive(segment, io.now())
        }
        self.trial.iter().for_each(|trial| trial.requests.store(self.requests.exchanges.all.len(), Ordering::Relaxed));
    }

    fn on_reset(&mut self, peer: Ipv4Addr, fingerprint: Option<u64>, io: &Io<'_, Vocabulary>) {
        let is_hit = |connection: &Connection| fingerprint.is_none_or(|it| it == connection.fingerprint());
        self.requests.on_reset(peer, is_hit, io.now());
    }

    fn on_data(&mut self, _: &Io<'_, Vocabulary>) {
        if self.at.is_some() {
            self.with_pass(|pass| pass.has_data = true);
        }
    }

    fn on_write(&mut self, file: FileId, at: u64, bytes: &[u8]) {
        self.results.on_write(file, at, bytes);
    }

    fn on_report(&self, lines: &[String], io: &Io<'_, Vocabulary>) {
        for line in lines {
            known::hear(line, io);
        }
    }

    fn on_line(&mut self, _: Stream, line: &str, io: &mut Io<'_, Vocabulary>) {
        self.description.goals.hear(line, io);
        self.results.hear(line);
        self.take_tests(io);
    }

    fn on_exit(&mut self, exit: &Exit, io: &mut Io<'_, Vocabulary>) -> ExitVerdict {
        if self.at.is_some() {
            self.end((exit.code != 0).then(|| exit.reason.clone()), false, io);
            self.report_due(io);
        }
        ExitVerdict::Planned
    }

    fn act(&mut self, io: &mut Io<'_, Vocabulary>) -> Option<SupervisorAction> {
        // The property `recovery` lets the run wait.
        io.set_finished(true);
        self.deadline = None;
        if self.reason_until.is_some_and(|time| time <= io.now()) {
            self.flush_tests(io);
        }
        if let Some(order) = self.interceptor.as_mut().and_then(|interceptor| interceptor.take_due(io.now())) {
            return Some(order);
        }
        match of_client(io, |machine| machine.stage) {
            ClientStage::Done if self.is_trial() && !self.description.turn_rules.is_rehearsal => {
                match AFTER_TRIAL.saturating_sub(io.now().as_duration()) {
                    Duration::ZERO => sim::halt(),
                    left => self.sleep(left, io),
                }
            }
            ClientStage::Done => None,
            _ if self.at.is_some() => self.watch(io),
            _ => self.wait(io),
        }
    }

    fn deadline(&self) -> Option<Time> {
        [self.deadline, self.reason_until, self.interceptor.as_ref().and_then(Interceptor::deadline)]
            .into_iter()
            .flatten()
            .min()
    }
}
