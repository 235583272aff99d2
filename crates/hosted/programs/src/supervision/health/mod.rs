//! The rules by which a server gets ready, restarts and recovers, as a state machine without I/O.
//!
//! A server in a crash loop is ready for a moment after each start. So readiness alone is no recovery. A *try* lasts while the server
//! runs and listens. If one ends without a fault, the next one must last twice as long as the longest such try.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

use os::message::{Child, Port};
use sim::Time;
use sim::{NodeCondition, RecoveryGap};

use super::children::ChildProcesses;
use super::moment::{EventContext, UPTIME};
use super::policy::{NodePolicy, Readiness};
use super::ports::ListeningPorts;
use super::restarts::RestartCount;
use super::sign::ReadySignal;
use crate::host::event::{ReadinessResult, ServerEvent};

/// A wrapper script may sleep before it starts its worker again. This share of `recover_within`, 10 s by default, must pass without a crash.
const RESPAWN_SHARE: u32 = 6;

/// What follows from an event.
#[derive(Default, Debug, PartialEq)]
pub struct HealthReaction {
    /// Sentences without their subject.
    pub(super) facts: Vec<String>,
    pub became_ready: bool,
    /// The new reason for which the server is not ready.
    pub(super) missing: Option<String>,
    /// The probe has passed too early, and must run again at this time.
    pub probe_at: Option<Time>,
    /// Whether the server starts again after this exit.
    pub restarts: bool,
    /// The wait for that restart, unless it is the usual one.
    pub(super) restart_delay: Option<Duration>,
}

/// What outlasts the boots of a server. Each text is a sentence without its subject.
#[derive(Clone, Default)]
pub(crate) struct HealthHistory {
    has_been_ready: bool,
    /// The ports on which the server has served.
    ports: BTreeSet<Port>,
    /// The next boot gets `last_exit` and `restarts` only if the server has exited by itself.
    last_exit: Option<String>,
    restarts: RestartCount,
    /// A server that has failed is not ready before this uptime.
    probation: Duration,
    /// The time that a try must last to end a crash loop.
    minimum_uptime: Duration,
    /// The end of the last try, until a later one has lasted long enough.
    crash_loop: Option<Instability>,
    /// The time of the run at which the server has last exited by itself, until it has recovered from that.
    pub(super) exited_at: Option<Time>,
    /// Why the server has not recovered for good.
    pub(super) unstable: Option<Instability>,
    /// What this boot has opened in place of the port of `ready`.
    wrong_port: Option<String>,
    /// The place of a spin loop. The run goes on until the loop has ended, or proves endless.
    pub(super) spins_in: Option<String>,
    children: ChildProcesses,
    /// Whether the heal has left another node down.
    pub(super) lacks_peer: bool,
    /// Whether a periodic job has done its work, and waits for its next run.
    is_between_runs: bool,
}

/// A reason why a server that may be ready has not recovered.
#[derive(Clone)]
pub(super) enum Instability {
    /// The server has served on these ports, and does not now.
    ClosedPorts(String),
    /// A try has ended in this way.
    EndedTry(String),
}

impl HealthHistory {
    /// Says what the next boot must show to be ready.
    pub(super) fn missing_at_boot(&self, policy: &NodePolicy) -> Option<String> {
        policy.missing(self.last_exit.as_deref())
    }

    /// Takes the end of a boot, for any reason. Returns whether the node still counts as ready: a periodic job is down between its runs.
    pub(super) fn end_boot(&mut self, run_time: Time) -> bool {
        self.spins_in = None;
        self.children.end_all(run_time);
        self.is_between_runs
    }

    /// Whether the server has ended by itself since it last stayed up.
    pub(super) fn has_exited(&self) -> bool {
        self.crash_loop.is_some() || self.exited_at.is_some() || self.last_exit.is_some() || !self.probation.is_zero()
    }

    /// Says why the server has not recovered for good. At each moment of a crash loop something else is missing.
    pub(super) fn condition(&self) -> Option<NodeCondition> {
        let wrong_port = self.wrong_port.clone();
        Some(match self.unstable.as_ref().or(self.crash_loop.as_ref())?.clone() {
            Instability::ClosedPorts(ports) => NodeCondition::ClosedPorts { ports, wrong_port },
            Instability::EndedTry(ending) => NodeCondition::CrashLoop { ending, wrong_port },
        })
    }

    /// Returns what a server lacks that has not recovered. A crash loop has closed ports at some moments, and is the same at all.
    pub(super) fn gap(&self) -> RecoveryGap {
        match self.crash_loop.as_ref().or(self.unstable.as_ref()) {
            Some(Instability::EndedTry(_)) => RecoveryGap::Uptime,
            Some(Instability::ClosedPorts(_)) => RecoveryGap::Port,
            None => RecoveryGap::Readiness,
        }
    }
}

/// The state of one boot.
pub(super) struct BootHealth {
    policy: Arc<NodePolicy>,
    pub(super) is_ready: bool,
    /// Whether a fault may be the cause of an exit or a closed port.
    pub(super) is_signalled: bool,
    has_disk_excuse: bool,
    restarts: RestartCount,
    probation: Duration,
    ports: ListeningPorts,
    /// The time from which its ports let a service be ready.
    ready_from: Option<Time>,
    /// The start of the present try.
    try_since: Option<Time>,
    /// The time at which this try has lasted long enough, until it has.
    stable_at: Option<Time>,
    /// If a child has crashed before the server listens: the time until which each later try must last, and how the child ended.
    /// Otherwise a slow server would count as recovered between two crashes of its worker.
    early_crash: Option<(Time, String)>,
}

impl BootHealth {
    pub(super) fn boot(policy: Arc<NodePolicy>, history: &mut HealthHistory, at: EventContext) -> BootHealth {
        (history.is_between_runs, history.wrong_port, history.last_exit) = (false, None, None);
        let mut health = BootHealth {
            policy,
            is_ready: false,
            is_signalled: false,
            has_disk_excuse: false,
            restarts: std::mem::take(&mut history.restarts),
            probation: history.probation,
            ports: ListeningPorts::default(),
            ready_from: Some(Time::ZERO),
            try_since: None,
            stable_at: None,
            early_crash: None,
        };
        health.follow_ports(history, at);
        health
    }

    pub(super) fn on(
        &mut self,
        event: ServerEvent<'_>,
        history: &mut HealthHistory,
        at: EventContext,
    ) -> HealthReaction {
        let mut reaction = HealthReaction::default();
        match event {
            ServerEvent::Line(line) => reaction.became_ready = self.is_sign(line),
            ServerEvent::Port(address) => {
                if let Some(verdict) = self.sign().and_then(|sign| sign.judge_port(address)) {
                    history.wrong_port = match &verdict {
                        ReadinessResult::Failed(setback) => Some(setback.clone()),
                        ReadinessResult::Passed => None,
                    };
                    self.take_verdict(verdict, &mut reaction);
                }
            }
            ServerEvent::Probe(ReadinessResult::Passed) if at.now.as_duration() < self.probation => {
                reaction.probe_at = Some(Time::from_duration(self.probation));
            }
            ServerEvent::Probe(verdict) => self.take_verdict(verdict, &mut reaction),
            ServerEvent::OpenPorts(open) => self.on_open_ports(open, history, at, &mut reaction),
            ServerEvent::Child(child) => self.on_child(child, history, at),
            ServerEvent::Spin(place) => history.spins_in = place,
            ServerEvent::Signal => self.is_signalled = true,
            ServerEvent::DiskExcuse => self.has_disk_excuse = true,
            ServerEvent::Exit { code, ending } => self.on_exit(code, ending, history, at, &mut reaction),
            ServerEvent::Deadline => self.on_deadline(history, at, &mut reaction),
        }
        if reaction.became_ready {
            self.become_ready(history, &mut reaction);
        }
        reaction
    }

    pub(super) fn deadline(&self) -> Option<Time> {
        self.ready_at().into_iter().chain(self.stable_at).min()
    }

    /// Returns the line or the port that the server has yet to show.
    fn sign(&self) -> Option<&ReadySignal> {
        if let (Some(Readiness::Sign(sign)), false) = (&self.policy.ready, self.is_ready) { Some(sign) } else { None }
    }

    fn is_sign(&self, line: &str) -> bool {
        self.sign().is_some_and(|sign| sign.is_line(line))
    }

    /// Returns the time at which a server without a sign or a probe gets ready.
    fn ready_at(&self) -> Option<Time> {
        match self.policy.ready {
            _ if self.is_ready => None,
            None => Some(Time::ZERO),
            Some(Readiness::Uptime) => Some(Time::from_duration(self.probation.max(UPTIME)).max(self.ready_from?)),
            Some(_) => None,
        }
    }

    fn take_verdict(&self, verdict: ReadinessResult, reaction: &mut HealthReaction) {
        match verdict {
            ReadinessResult::Passed => reaction.became_ready = true,
            ReadinessResult::Failed(setback) => reaction.missing = self.policy.missing(Some(&setback)),
        }
    }

    fn become_ready(&mut self, history: &mut HealthHistory, reaction: &mut HealthReaction) {
        (self.is_ready, history.probation) = (true, Duration::ZERO);
        history.exited_at.take_if(|_| history.crash_loop.is_none());
        let is_first_time = !std::mem::replace(&mut history.has_been_ready, true);
        if is_first_time
            && self.policy.is_ready_by_uptime()
            && let Some(unused) = ListeningPorts::unused(&self.policy, &history.ports)
        {
            reaction.facts.push(format!("has not opened {unused}, so the run goes on without it"));
        }
    }

    fn on_deadline(&mut self, history: &mut HealthHistory, at: EventContext, reaction: &mut HealthReaction) {
        if self.stable_at.take_if(|time| *time <= at.now).is_some() {
            (history.crash_loop, history.exited_at) = (None, None);
            // The engine evaluates a liveness property only at an event, so this fact lets the run end.
            if history.unstable.take().is_some() && at.is_healed {
                reaction.facts.push("has recovered".into());
            }
        }
        reaction.became_ready = self.ready_at().is_some_and(|time| time <= at.now);
    }

    fn on_open_ports(
        &mut self,
        open: Vec<Port>,
        history: &mut HealthHistory,
        at: EventContext,
        reaction: &mut HealthReaction,
    ) {
        let open = ListeningPorts::of_server(open, at.has_command, &self.policy, &history.ports);
        self.ports.update(open, self.is_signalled, &self.policy, &mut history.ports, at.now);
        if let Some(closed) = self.ports.closed(&self.policy, &history.ports).filter(|_| self.try_since.is_some()) {
            reaction.facts.push(format!("no longer listens on {closed}"));
            if !self.is_signalled {
                self.end_try(&format!("closed {closed}"), history, at);
            }
        }
        self.follow_ports(history, at);
    }

    /// Begins or ends a try, as the ports demand.
    fn follow_ports(&mut self, history: &mut HealthHistory, at: EventContext) {
        let closed = self.ports.closed(&self.policy, &history.ports);
        self.ready_from = match history.has_been_ready {
            _ if closed.is_some() && self.policy.ports.is_some() => None,
            true => Some(Time::ZERO),
            false => Some(self.ports.awaited_until(&self.policy, at)),
        };
        if let Some(closed) = closed {
            (self.try_since, self.stable_at) = (None, None);
            history.unstable = Some(Instability::ClosedPorts(closed.to_string()));
        } else if self.try_since.is_none() {
            history.unstable = history.crash_loop.clone().or(history.unstable.take());
            let uptime = if history.crash_loop.is_some() { history.minimum_uptime } else { Duration::ZERO };
            (self.try_since, self.stable_at) = (Some(at.now), Some(at.now + uptime));
            if let Some((until, ending)) = self.early_crash.as_ref().filter(|(until, _)| *until > at.now + uptime) {
                (self.stable_at, history.unstable) = (Some(*until), Some(Instability::EndedTry(ending.clone())));
            }
        }
    }

    fn on_exit(
        &mut self,
        code: u8,
        ending: &str,
        history: &mut HealthHistory,
        at: EventContext,
        reaction: &mut HealthReaction,
    ) {
        if !self.policy.restart_codes.contains(&code) {
            return;
        }
        if let Some(limits) = self.policy.restart_limits.filter(|_| !self.is_signalled && !self.has_disk_excuse) {
            let Some(restarts) = self.restarts.next(limits, code, at) else {
                return reaction.facts.push("has used up the restarts that its policy allows".into());
            };
            (history.restarts, reaction.restart_delay) = (restarts, Some(restarts.delay(limits)));
        }
        reaction.restarts = true;
        match self.is_periodic_job(history) && code == 0 {
            _ if self.is_signalled => {}
            false => {
                history.exited_at = Some(at.run_time);
                self.end_try(ending, history, at);
            }
            true => self.end_periodic_run(history, at, reaction),
        }
        if self.policy.has_probation {
            // A program can try for some seconds before it gives up.
            if code != 0 && !self.is_signalled {
                history.probation = (2 * at.now.as_duration()).min(self.policy.recover_within / 2);
            }
            history.last_exit = Some(ending.to_owned());
            reaction.missing = self.policy.missing(Some(ending));
        }
    }

    /// With `restart: always`, a job that sleeps and exits with 0 is the usual way to repeat it.
    fn is_periodic_job(&self, history: &HealthHistory) -> bool {
        let has_ports = !history.ports.is_empty() || self.policy.has_ports;
        self.policy.is_ready_by_uptime() && !has_ports
    }

    /// One successful run shows that a periodic job works, even if a failed run has lasted as long. A job that exits at once is in
    /// a crash loop, unless its restart policy has the pause.
    fn end_periodic_run(&self, history: &mut HealthHistory, at: EventContext, reaction: &mut HealthReaction) {
        let pause = self.policy.restart_limits.map_or(Duration::ZERO, |limits| limits.delay);
        if at.now.as_duration().max(pause) >= UPTIME {
            (history.crash_loop, history.unstable, history.is_between_runs) = (None, None, true);
            history.exited_at = None;
            reaction.became_ready = !self.is_ready;
        }
    }

    fn on_child(&mut self, child: Child, history: &mut HealthHistory, at: EventContext) {
        let Some(ending) = history.children.on(child, !history.lacks_peer, at).filter(|_| !self.is_signalled) else {
            return;
        };
        let respawn = self.policy.recover_within / RESPAWN_SHARE;
        if self.try_since.is_none() {
            self.early_crash = Some((at.now + respawn, ending));
            return;
        }
        self.end_try(&ending, history, at);
        history.minimum_uptime = history.minimum_uptime.max(respawn);
        self.follow_ports(history, at);
    }

    /// Takes an end of the present try that no fault has caused.
    fn end_try(&mut self, ending: &str, history: &mut HealthHistory, at: EventContext) {
        let Some(since) = self.try_since.take() else { return };
        // After a longer try, the run would have no time for one twice as long.
        let (lasted, longest) = (at.now - since, self.policy.recover_within / 2);
        history.crash_loop = (lasted < longest).then(|| Instability::EndedTry(ending.to_owned()));
        if history.crash_loop.is_some() {
            history.minimum_uptime = history.minimum_uptime.max(2 * lasted).max(UPTIME).min(longest);
        }
    }
}

#[cfg(test)]
mod tests;
