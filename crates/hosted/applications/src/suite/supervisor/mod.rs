//! The supervisor of a suite. It starts the passes, and writes their tests into the log.
//!
//! A pass may fail during the faults. After the heal, the property `recovery` waits for one that succeeds.

mod recording;
mod timing;

use std::collections::BTreeSet;
use std::net::Ipv4Addr;
use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Duration;

use campaign::RunRequest;
use campaign::refuse_mistake;
use os::disk::FileId;
use os::message::{Exit, Stream};
use os::packet::{Connection, Content, Segment};
use programs::host::context::HostContext;
use programs::host::exit::ExitVerdict;
use programs::host::supervisor::{Supervisor, SupervisorAction};
use programs::host::transcript::SharedTranscript;
use programs::supervision::known;
use programs::supervision::reported::state;
use programs::vocabulary::Vocabulary;
use sim::{Io, Time};

use super::SuiteContext;
use super::baseline::Baseline;
use super::connections::Connections;
use super::controls::ControlSettings;
use super::early_end::VariantWatch;
use super::incident::SuiteIncident;
use super::interceptor::Interceptor;
use super::log::SharedLog;
use super::pass::SuitePass;
use super::trial::{SharedTrial, Trial, TrialRun};
use super::{SUITE_FACT, Suite};
use crate::Application;
use crate::runners::OutputReader;
use crate::runners::result::mark;

/// A trial goes on for this time after its last pass, so that each server takes a step, and leaves its snapshot.
const AFTER_TRIAL: Duration = Duration::from_secs(2);

/// The different lines of a pass that are remembered.
const MARKS_MAX: usize = 20_000;

/// The rest of a run, of which the suite is one client.
pub trait Surroundings: Send + Sync {
    /// Returns the time until the next pass that the case plans. At zero, it takes that pass off the plan.
    fn next_pass(&self, io: &Io<'_, Vocabulary>) -> Option<Duration>;

    /// Whether the healed servers are ready, and no operator is at work on them.
    fn are_servers_ready(&self, io: &Io<'_, Vocabulary>) -> bool;

    /// Takes the sentence with which the property `recovery` fails, unless the suite still finishes.
    fn set_missing(&self, sentence: String, io: &Io<'_, Vocabulary>);

    /// Lets the run end without a further pass.
    fn finish(&self, io: &Io<'_, Vocabulary>);

    /// Whether an earlier call of [`finish`](Self::finish) has done that, perhaps in another boot.
    fn has_finished(&self, io: &Io<'_, Vocabulary>) -> bool;

    /// Takes a line that the suite has printed.
    fn on_line(&self, line: &str, io: &mut Io<'_, Vocabulary>);
}

/// The supervisor for one boot.
struct SuiteSupervisor {
    application: Arc<Application>,
    suite: Suite,
    surroundings: Box<dyn Surroundings>,
    log: Arc<SharedLog>,
    transcript: Arc<SharedTranscript>,
    control: Option<Arc<ControlSettings>>,
    trial: Option<Arc<TrialRun>>,
    /// A trial has none.
    baseline: SharedTrial,
    /// Only the first pass of a variant that may end early has one.
    watch: Option<VariantWatch>,
    /// The position of its pass, while that runs.
    at: Option<usize>,
    connections: Connections,
    reader: OutputReader,
    /// The [marks](SuitePass::marks) so far.
    marks: BTreeSet<u64>,
    interceptor: Option<Interceptor>,
    /// The incident at which the run ends, once its test has failed.
    due: Option<Arc<SuiteIncident>>,
    /// The end of the wait for further lines about a failed test.
    reason_until: Option<Time>,
    /// Whether the rest of the pass can tell nothing new.
    has_verdict: bool,
    deadline: Option<Time>,
}

/// Returns the supervisor for one boot, and whether that boot is a pass.
pub fn boot(
    application: &Arc<Application>,
    suite: &Suite,
    surroundings: Box<dyn Surroundings>,
    io: &Io<'_, Vocabulary>,
) -> (Box<dyn Supervisor>, bool) {
    let (context, hosts) = (SuiteContext::of(io.shared()), HostContext::of(io.shared()));
    let log = context.log.clone().expect("a scenario with a suite has a log");
    let control = context.control.clone();
    let at = {
        let mut log = log.lock();
        let is_pass = log.running().map(|pass| pass.began = io.run_time()).is_some();
        is_pass.then(|| log.passes.len() - 1)
    };
    let interceptor = control.as_ref().zip(at).map(|(control, at)| {
        let outage = control.outage.filter(|(pass, _)| *pass == at).map(|(_, since)| since);
        Interceptor::new(control.scripts.get(&at).cloned().unwrap_or_default(), outage)
    });
    let rehearsal = application
        .is_rehearsal
        .then(|| Arc::new(TrialRun { result: suite.trial.repeated.clone(), ..TrialRun::default() }));
    // A `check` runs only after the heal, and the recovery of a stock database is not the user's concern.
    let may_end_early =
        !application.has_check && log.lock().has_point && (log.lock().is_brief || !application.has_own_code());
    let supervisor = SuiteSupervisor {
        trial: context.trial.clone().or(rehearsal),
        baseline: context.baseline.clone(),
        watch: (may_end_early && at == Some(0) && control.is_none()).then(VariantWatch::default),
        application: Arc::clone(application),
        suite: suite.clone(),
        surroundings,
        log,
        transcript: hosts.recording.transcript.clone().expect("a scenario with a suite has a transcript"),
        control,
        at,
        connections: Connections::default(),
        reader: OutputReader::default(),
        marks: BTreeSet::new(),
        interceptor,
        due: None,
        reason_until: None,
        has_verdict: false,
        deadline: None,
    };
    (Box::new(supervisor), at.is_some())
}

impl SuiteSupervisor {
    fn is_trial(&self) -> bool {
        self.trial.is_some()
    }

    fn is_back_to_back(&self) -> bool {
        self.is_trial() || self.control.as_ref().is_some_and(|control| control.is_back_to_back)
    }

    /// Returns what the suite does without faults, or ends the run if it fails then.
    fn baseline(&self) -> Arc<Baseline> {
        match self.baseline.get() {
            Trial::Passed(baseline) => baseline,
            Trial::Failed(failure, output) => refuse(&self.suite, &self.baseline, &failure, output),
            Trial::Open => unreachable!("the trial of a suite comes before its first run"),
        }
    }

    /// Lets the run end without a further pass.
    fn finish(&self, reason: &str, io: &mut Io<'_, Vocabulary>) {
        state(SUITE_FACT, 0, format_args!("ran the suite, which {reason}"), io);
        self.surroundings.finish(io);
    }

    fn sleep(&mut self, time: Duration, io: &Io<'_, Vocabulary>) -> Option<SupervisorAction> {
        self.deadline = Some(io.now() + time);
        None
    }

    /// Lets each program of the calm run leave a snapshot, from which its variants resume.
    fn request_snapshots(io: &Io<'_, Vocabulary>) {
        HostContext::of(io.shared()).snapshot_requests.iter().for_each(|requests| requests.request());
    }

    fn with_pass<T>(&self, action: impl FnOnce(&mut SuitePass) -> T) -> T {
        action(&mut self.log.lock().passes[self.at.expect("a pass runs")])
    }
}

/// Ends a run whose suite does not pass without faults.
fn refuse(suite: &Suite, trial: &SharedTrial, failure: &str, output: Vec<String>) -> ! {
    let is_local = output.iter().any(|line| line.contains("localhost") || line.contains("127.0.0.1"));
    let hint = if is_local {
        "; on localhost, the suite finds only the ports that a service publishes, or on which a node listens for other machines"
    } else {
        ""
    };
    trial.set(Trial::Failed(failure.to_owned(), output));
    refuse_mistake(&format!("{}: expected a suite that passes without faults, but it {failure}{hint}", suite.key))
}

impl Supervisor for SuiteSupervisor {
    fn needs_lines_at_once(&self) -> bool {
        true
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
        let is_taken = interceptor.takes_own(peer, segment, &self.connections, io.now());
        if is_taken {
            self.connections.on_send(peer, segment, io.now());
        }
        is_taken
    }

    fn on_segment(&mut self, peer: Ipv4Addr, segment: &Segment, is_own: bool, io: &Io<'_, Vocabulary>) {
        // The runner has started.
        if is_own && self.at == Some(0) && self.connections.is_empty() {
            SuiteSupervisor::request_snapshots(io);
        }
        if is_own {
            self.connections.on_send(peer, segment, io.now())
        } else {
            self.connections.on_receive(segment, io.now())
        }
        self.trial.iter().for_each(|trial| trial.requests.store(self.connections.exchanges.len(), Ordering::Relaxed));
    }

    fn on_reset(&mut self, peer: Ipv4Addr, fingerprint: Option<u64>, io: &Io<'_, Vocabulary>) {
        let is_hit = |connection: &Connection| fingerprint.is_none_or(|it| it == connection.fingerprint());
        self.connections.on_reset(peer, is_hit, io.now());
    }

    fn on_data(&mut self, _: &Io<'_, Vocabulary>) {
        if self.at.is_some() {
            self.with_pass(|pass| pass.has_data = true);
        }
    }

    fn on_write(&mut self, file: FileId, at: u64, bytes: &[u8]) {
        self.reader.on_write(file, at, bytes);
    }

    fn on_report(&self, lines: &[String], io: &Io<'_, Vocabulary>) {
        for line in lines {
            known::hear(line, io);
        }
    }

    fn on_line(&mut self, _: Stream, line: &str, io: &mut Io<'_, Vocabulary>) {
        self.surroundings.on_line(line, io);
        RunRequest::of(io.shared()).last_lines.iter().for_each(|last| last.push(line));
        let line = campaign::plain(line);
        // Control runs must compare failures, so only whole results count.
        _ = self.reader.read(&line);
        if self.marks.len() < MARKS_MAX {
            self.marks.insert(mark(&line));
        }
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
        match self.surroundings.has_finished(io) {
            true if self.is_trial() && !self.application.is_rehearsal => {
                match AFTER_TRIAL.saturating_sub(io.now().as_duration()) {
                    Duration::ZERO => sim::halt(),
                    left => self.sleep(left, io),
                }
            }
            true => None,
            false if self.at.is_some() => self.watch(io),
            false => self.wait(io),
        }
    }

    fn deadline(&self) -> Option<Time> {
        [self.deadline, self.reason_until, self.interceptor.as_ref().and_then(Interceptor::deadline)]
            .into_iter()
            .flatten()
            .min()
    }
}
