//! The supervisor of a suite in a stored case of commit 2b1b3309, which guesses from the requests of a pass why it has failed.

mod trial;

use std::net::Ipv4Addr;
use std::sync::Arc;
use std::time::Duration;

use os::message::{Exit, Stream};
use os::packet::Segment;
use programs::host::errors::report_hidden_fault;
use programs::host::exit::ExitVerdict;
use programs::host::supervisor::{Supervisor, SupervisorAction};
use programs::supervision::known;
use programs::supervision::reported::state;
use programs::supervision::stages::POLL;
use programs::vocabulary::Vocabulary;
use sim::{Io, Time};

use self::trial::Rehearsal;
use super::requests::Requests;
use super::results::Output;
use super::{RETRY, SUITE_FACT, describe, finish, result_of};
use crate::model::ScenarioDescription;
use crate::model::suite::released::{Baseline, Rerun};
use crate::model::suite::{Exchange, Exchanges, Suite};
use crate::runtime::progress::{self, ClientStage, PollingStage, of_client, with_course};
use crate::workload::agenda::NextOperation;

/// What outlasts the boots of the suite's machine.
#[derive(Clone, Default)]
pub(super) struct Passes {
    /// Whether the present boot is a pass, and whether it has begun after the heal.
    is_running: bool,
    is_final: bool,
    ended: u32,
    /// Whether a pass has failed, and may have left data behind.
    has_leftovers: bool,
    /// The failed passes that have begun after the heal.
    final_failures: u32,
    /// Whether one of these passes was killed, or two have failed. A single failure can come from a stale connection pool.
    is_broken: bool,
    /// The first unusual result of the latest such pass that had no leftovers in its way.
    symptom: Option<Exchange>,
    /// The time of the run at the heal.
    healed_at: Option<Time>,
    rehearsal: Rehearsal,
}

/// A pass that has ended.
struct Pass {
    /// A sentence without its subject.
    failure: Option<String>,
    is_killed: bool,
    exchanges: Exchanges,
    output: Output,
    took: Duration,
    silence: Duration,
}

/// The supervisor for one boot.
struct Runner {
    description: Arc<ScenarioDescription>,
    requests: Requests,
    output: Output,
    deadline: Option<Time>,
}

/// Returns the supervisor for one boot, and whether that boot is a pass.
pub(super) fn boot(description: &Arc<ScenarioDescription>, io: &Io<'_, Vocabulary>) -> (Box<dyn Supervisor>, bool) {
    let (description, requests) = (Arc::clone(description), Requests::with_released_rules());
    let runner = Runner { description, requests, output: Output::default(), deadline: None };
    (Box::new(runner), passes(io, |it| it.is_running))
}

fn passes<T>(io: &Io<'_, Vocabulary>, action: impl FnOnce(&mut Passes) -> T) -> T {
    action(&mut io.context().lock::<Passes>().expect("a scenario with a suite shares its passes"))
}

impl Runner {
    fn suite(&self) -> &Suite {
        self.description.suite.as_ref().expect("only a suite has this supervisor")
    }

    fn is_rehearsal(&self) -> bool {
        self.description.turn_rules.is_rehearsal
    }

    fn baseline(&self) -> Arc<Baseline> {
        result_of(self.suite(), &self.suite().trial.released)
    }

    fn sleep(&mut self, time: Duration, io: &Io<'_, Vocabulary>) -> Option<SupervisorAction> {
        self.deadline = Some(io.now() + time);
        None
    }

    /// Starts the next pass, once it is due.
    fn wait(&mut self, io: &mut Io<'_, Vocabulary>) -> Option<SupervisorAction> {
        let (ended, failures) = passes(io, |it| (it.ended, it.final_failures));
        if io.is_warming_up() {
            return self.sleep(POLL, io);
        } else if self.is_rehearsal() {
            return start(io);
        }
        if io.is_healed() {
            let pause = failures.checked_sub(1).map_or(Duration::ZERO, |doublings| RETRY * (1 << doublings.min(6)));
            let is_ready = progress::with(io, |progress| progress.are_nodes_ready() && progress.operating.is_empty());
            let left = pause.saturating_sub(io.now().as_duration());
            return if is_ready && left.is_zero() { start(io) } else { self.sleep(left.max(POLL), io) };
        }
        let (now, next_phase) = (with_course(io, |course| course.elapsed(io)), progress::until_next_phase(io));
        let is_spent = self.baseline().rerun == Rerun::Never && ended > 0;
        match of_client(io, |machine| machine.agenda.next(now, io)) {
            NextOperation::Due(_) if !is_spent => start(io),
            NextOperation::In(time) => self.sleep(time.min(next_phase), io),
            NextOperation::Due(_) | NextOperation::Nothing => self.sleep(next_phase, io),
        }
    }

    /// Kills a pass that has had its time.
    fn watch(&mut self, io: &mut Io<'_, Vocabulary>) -> Option<SupervisorAction> {
        let (healed_at, interruption) = passes(io, |it| (it.healed_at, it.rehearsal.interruption()));
        let (left, failure) = match healed_at {
            _ if self.is_rehearsal()
                && interruption.is_some_and(|count| self.requests.exchanges.all.len() >= count) =>
            {
                (Duration::ZERO, "was interrupted on purpose".to_owned())
            }
            _ if self.is_rehearsal() => {
                let timeout = self.suite().timeout;
                (timeout.saturating_sub(io.now().as_duration()), format!("ran for its whole `timeout` of {timeout:?}"))
            }
            None => return self.sleep(progress::until_next_phase(io), io),
            Some(healed_at) => {
                let (baseline, since_heal) = (self.baseline(), io.run_time() - healed_at);
                // The network of a seed can be a hundred times slower than that of the trial.
                let time = self.description.recover_within * 3 / 4 + baseline.pace.time_after_heal();
                if since_heal >= time && !passes(io, |it| it.is_broken) {
                    let Some(outage) = self.requests.exchanges.all.last().filter(|it| it.is_outage()) else {
                        return self.leave("had no time to end after the heal, so it does not judge the recovery", io);
                    };
                    let text = format!("{}the suite on {} did not end", describe(outage), io.id());
                    of_client(io, |machine| machine.polling = Some(PollingStage::Missing(text)));
                }
                let silence = (io.now() - self.requests.heard).min(since_heal);
                (baseline.pace.patience().saturating_sub(silence), "got no answer, and was killed".to_owned())
            }
        };
        if !left.is_zero() {
            return self.sleep(left.min(RETRY), io);
        }
        self.end(Some(failure.clone()), true, io);
        Some(SupervisorAction::Restart(format!("the suite {failure}")))
    }

    fn leave(&mut self, reason: &str, io: &mut Io<'_, Vocabulary>) -> Option<SupervisorAction> {
        passes(io, |it| it.is_running = false);
        finish(reason, io);
        Some(SupervisorAction::Restart(format!("the suite {reason}")))
    }

    fn end(&mut self, failure: Option<String>, is_killed: bool, io: &mut Io<'_, Vocabulary>) {
        let (exchanges, output) = (self.requests.finish(io.now()), std::mem::take(&mut self.output));
        let pass = Pass {
            failure,
            is_killed,
            exchanges,
            output,
            took: io.now().as_duration(),
            silence: self.requests.silence,
        };
        passes(io, |it| it.is_running = false);
        if !self.is_rehearsal() {
            return judge(&pass, &self.baseline(), io);
        }
        let baseline = passes(io, |it| it.rehearsal.take(pass, self.suite()));
        if baseline.is_some() {
            of_client(io, |machine| machine.stage = ClientStage::Done);
        }
    }
}

fn start(io: &mut Io<'_, Vocabulary>) -> Option<SupervisorAction> {
    passes(io, |it| (it.is_running, it.is_final) = (true, io.is_healed()));
    super::start(io)
}

fn judge(pass: &Pass, baseline: &Baseline, io: &mut Io<'_, Vocabulary>) {
    let (is_first, is_final, has_leftovers) = passes(io, |it| {
        let before = (it.ended == 0, it.is_final, it.has_leftovers);
        (it.ended, it.has_leftovers) = (it.ended + 1, it.has_leftovers || pass.failure.is_some());
        before
    });
    let Some(failure) = &pass.failure else {
        return if is_final {
            finish("passed after the heal", io)
        } else {
            state(SUITE_FACT, 0, format_args!("passed the suite"), io)
        };
    };
    let is_spoiled = match baseline.rerun {
        Rerun::Always => false,
        Rerun::AfterSuccess => has_leftovers,
        Rerun::Never => !is_first,
    };
    let usual = if is_first { &baseline.of_first } else { &baseline.of_any };
    // A request of an earlier pass that got no answer can still take effect.
    if !has_leftovers && !is_spoiled && !pass.is_killed && usual.describes(&pass.exchanges) {
        report_hidden_fault(&pass.output.quote(), pass.output.failure(), io);
    }
    let (symptom, earlier) = (usual.symptom(&pass.exchanges), passes(io, |it| it.symptom.clone()));
    let is_service_at_fault = !is_spoiled
        || (pass.is_killed && pass.exchanges.has_unknown)
        || symptom.is_some_and(|it| it.is_outage() || earlier.is_some_and(|earlier| it.fails_like(&earlier)));
    if !is_final {
        state(SUITE_FACT, 0, format_args!("ran the suite, which {failure}"), io);
    } else if !is_service_at_fault {
        finish("failed, perhaps because of its own leftovers; the service has answered its requests", io);
    } else {
        let tries = passes(io, |it| {
            it.final_failures += 1;
            it.is_broken |= pass.is_killed || it.final_failures > 1;
            it.symptom = symptom.filter(|_| !is_spoiled).cloned().or(it.symptom.take());
            it.final_failures
        });
        let result = symptom.or(usual.unusual(&pass.exchanges).next()).map(describe).unwrap_or_default();
        let text = format!(
            "the suite on {} passed without faults, but failed {tries} times ({result}it last {failure})",
            io.id()
        );
        of_client(io, |machine| machine.polling = Some(PollingStage::Missing(text)));
    }
}

impl Supervisor for Runner {
    fn on_segment(&mut self, peer: Ipv4Addr, segment: &Segment, is_own: bool, io: &Io<'_, Vocabulary>) {
        if is_own {
            self.requests.on_send(peer, segment, io.now())
        } else {
            self.requests.on_receive(segment, io.now())
        }
    }

    fn on_report(&self, lines: &[String], io: &Io<'_, Vocabulary>) {
        lines.iter().for_each(|line| known::hear(line, io));
    }

    fn on_line(&mut self, _: Stream, line: &str, io: &mut Io<'_, Vocabulary>) {
        self.description.goals.hear(line, io);
        self.output.hear(line);
    }

    fn on_exit(&mut self, exit: &Exit, io: &mut Io<'_, Vocabulary>) -> ExitVerdict {
        let failure = (exit.code != 0).then(|| format!("{}{}", exit.reason, self.output.quote()));
        self.end(failure, false, io);
        ExitVerdict::Planned
    }

    fn act(&mut self, io: &mut Io<'_, Vocabulary>) -> Option<SupervisorAction> {
        // The property `recovery` lets the run wait.
        io.set_finished(true);
        self.deadline = None;
        let is_running = passes(io, |it| {
            it.healed_at = it.healed_at.or(io.is_healed().then(|| io.run_time()));
            it.is_running
        });
        match of_client(io, |machine| machine.stage) {
            ClientStage::Done => None,
            _ if is_running => self.watch(io),
            _ => self.wait(io),
        }
    }

    fn deadline(&self) -> Option<Time> {
        self.deadline
    }
}
