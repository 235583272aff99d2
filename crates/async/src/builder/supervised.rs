//! Gives a program the stages, the state and the properties of [`crate::supervision`], as a scenario file has them.
//!
//! A client in Rust paces itself, and learns its calls and the time of the heal at its boot. So it waits for the end of the warm-up, and
//! the seeds that share a boot still differ in their calls.

use std::collections::BTreeMap;
use std::ffi::OsString;
use std::net::SocketAddr;
use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;

use campaign::Scenario;
use campaign::internal::{BoxedBuilder, boxed};
use os::message::{Exit, Stream};
use sim::internal::labels::RECOVERY;
use sim::internal::{BoxedChecks, after_warm_up};
use sim::{
    Case, Io, Liveness, LivenessProperty, NodeId, OPERATOR_FACT, Observed, Plans, Property, RunContext, RunState, Time,
    WarmUp,
};

use super::start::{Settings, Start};
use crate::host::Hosted;
use crate::host::blueprint::{Setups, Supervised, take_calls};
use crate::host::exit::Ending;
use crate::host::supervisor::{Order, Supervisor};
use crate::launch::fingerprints::Copies;
use crate::launch::layout::Layout;
use crate::launch::setup::Setup;
use crate::place::ProgramContext;
use crate::supervision::known::{self, KnownFailure};
use crate::supervision::reported::{INIT, state};
use crate::supervision::sign::{Sign, Verdict};
use crate::supervision::stages::Member;
use crate::supervision::startup::{NodeStart, Startup, next_trial, state_ready};
use crate::vocabulary::Vocabulary;

/// The settings of a finished program.
pub(super) struct Starts {
    layout: Layout,
    groups: Vec<Start>,
    known: Arc<[KnownFailure]>,
    recover_within: Duration,
    shares_boots: bool,
}

impl Starts {
    pub(super) fn new(settings: Settings, layout: &Layout) -> Arc<Starts> {
        let Settings { of_groups, of_other_nodes, known, recover_within, shares_boots } = settings;
        let complete = |own: Start| Start {
            init: if own.init.is_empty() { of_other_nodes.init.clone() } else { own.init },
            ready: own.ready.or_else(|| of_other_nodes.ready.clone()),
            ..own
        };
        let groups = of_groups.into_iter().map(complete).collect();
        let known = known.into_iter().map(|(name, failure)| KnownFailure { name, ..failure }).collect();
        Arc::new(Starts { layout: layout.clone(), groups, known, recover_within, shares_boots })
    }

    /// Whether the test has told how its nodes get ready. Otherwise its runs have no further events.
    pub(super) fn has_warm_up(&self) -> bool {
        self.groups.iter().any(|Start { init, ready, after, restart_codes, .. }| {
            !init.is_empty() || ready.is_some() || !after.is_empty() || !restart_codes.is_empty()
        })
    }

    pub(super) fn plans(&self, plans: Plans) -> Plans {
        if !self.has_warm_up() {
            return plans;
        }
        let plans = after_warm_up(plans, self.recover_within).with_faults_at_answers(true);
        if self.shares_boots { plans.with_boot_seeds(&[]) } else { plans }
    }

    pub(super) fn add_checks(&self, mut builder: BoxedBuilder<Hosted, Hosted>) -> BoxedBuilder<Hosted, Hosted> {
        let has_init = self.executables().next().is_some();
        let recovered = Recovered { groups: self.groups.len(), run: RunState::default() };
        let all = [
            has_init.then(|| BoxedChecks::new(Property::new(INIT.name, INIT))),
            (!self.known.is_empty()).then(|| BoxedChecks::new(known::listener(&self.known))),
            self.has_warm_up()
                .then(|| BoxedChecks::new(LivenessProperty::new(RECOVERY, self.recover_within, recovered))),
        ];
        for checks in all.into_iter().flatten() {
            builder = boxed(builder.checks(checks));
        }
        builder
    }

    /// Lets a scenario accept the known failures. An error is one line.
    pub(super) fn accept(&self, scenario: Scenario) -> Result<Scenario, String> {
        for failure in self.known.iter() {
            if let Some(mistake) = failure.mistake(scenario.signatures()) {
                return Err(format!("scenario `{}`: known failure {:?}: {mistake}", scenario.name(), failure.name));
            }
        }
        let known = Arc::clone(&self.known);
        Ok(if known.is_empty() { scenario } else { scenario.accepting(move |outcome| known::find(&known, outcome)) })
    }

    /// Returns the supervisors, unless they would have nothing to do.
    pub(super) fn supervised(self: &Arc<Starts>) -> Option<Supervised> {
        let starts = Arc::clone(self);
        let start = move |place: &mut ProgramContext, setups: &Setups, io: &mut Io<'_, Vocabulary>| {
            let group = (!place.is_client).then(|| place.group.unwrap_or(0));
            Machine { starts: Arc::clone(&starts), group }.boot(place, setups, io)
        };
        (self.has_warm_up() || !self.known.is_empty()).then(|| Supervised {
            start: Box::new(start),
            executables: self.executables().map(PathBuf::from).collect(),
            copies: Copies::new(),
            folders: None,
        })
    }

    fn executables(&self) -> impl Iterator<Item = &OsString> {
        self.groups.iter().filter_map(|group| group.init.first())
    }
}

/// What the supervisors of a run share.
#[derive(Clone, Default)]
struct Run {
    startup: Startup,
    has_warm_up: bool,
    /// The boots in which a machine has waited, or has run `init`.
    preparations: BTreeMap<NodeId, u32>,
    /// The nodes that have exited with a declared code, and have not stayed up since. One in a crash loop is ready after each start.
    relapses: BTreeMap<NodeId, Relapse>,
}

#[derive(Clone)]
struct Relapse {
    /// The time for which the next start must last.
    trial: Duration,
    /// A sentence without its subject.
    ending: String,
}

fn with_run<T>(io: &Io<'_, Vocabulary>, action: impl FnOnce(&mut Run) -> T) -> T {
    match io.context().lock() {
        Some(mut run) => action(&mut run),
        // A program without a warm-up has nothing to wait for.
        None => action(&mut Run::default()),
    }
}

/// A node of the group with this position, or else a client.
struct Machine {
    starts: Arc<Starts>,
    group: Option<usize>,
}

impl Machine {
    fn boot(
        self,
        place: &mut ProgramContext,
        setups: &Setups,
        io: &mut Io<'_, Vocabulary>,
    ) -> (Setup, Option<Box<dyn Supervisor>>) {
        let (is_initialised, must_wait) = (Machine::is_initialised(io), self.must_wait(io));
        let init = self.group.filter(|_| !is_initialised).map_or(&[][..], |group| &self.starts.groups[group].init);
        // A program counts only its own starts.
        place.boot -= with_run(io, |run| {
            let count = run.preparations.entry(io.id()).or_default();
            std::mem::replace(count, *count + u32::from(must_wait || !init.is_empty()))
        });
        if must_wait {
            (setups.of(place, io.context()).running(&[]), Some(self.wait(io)))
        } else if !init.is_empty() {
            (setups.of(place, io.context()).running(init), Some(self.initialise(io)))
        } else {
            take_calls(place, io);
            (setups.of(place, io.context()), self.group.map(|group| Server::watch(self.starts, group, io)))
        }
    }
}

impl Member for Machine {
    fn start<T>(io: &Io<'_, Vocabulary>, action: impl FnOnce(&mut NodeStart) -> T) -> T {
        with_run(io, |run| action(run.startup.node(io.id())))
    }

    fn must_wait(&self, io: &Io<'_, Vocabulary>) -> bool {
        let Starts { layout, groups, .. } = &*self.starts;
        with_run(io, |run| match self.group {
            Some(group) => {
                let before =
                    layout.names().enumerate().filter(|(_, name)| groups[group].after.iter().any(|it| it == name));
                before.flat_map(|(other, _)| layout.members(other)).any(|id| run.startup.is_starting(id))
            }
            None if run.has_warm_up => io.is_warming_up(),
            None => !run.startup.has_started(),
        })
    }

    fn judge(&self, line: &str, io: &mut Io<'_, Vocabulary>) {
        known::hear(line, io);
    }
}

/// The supervisor of a node's own program.
struct Server {
    starts: Arc<Starts>,
    group: usize,
    /// Whether the run waits for its sign.
    is_awaited: bool,
    /// The time at which it has recovered from a relapse, until it has.
    stable_at: Option<Time>,
}

impl Server {
    fn watch(starts: Arc<Starts>, group: usize, io: &Io<'_, Vocabulary>) -> Box<dyn Supervisor> {
        let stable_at = with_run(io, |run| run.relapses.get(&io.id()).map(|relapse| io.now() + relapse.trial));
        let server = Server { is_awaited: starts.has_warm_up(), starts, group, stable_at };
        Machine::start(io, |node| node.begin(server.sign().map(Sign::missing)));
        Box::new(server)
    }

    fn sign(&self) -> Option<&Sign> {
        self.starts.groups[self.group].ready.as_ref().filter(|_| self.is_awaited)
    }

    fn become_ready(&mut self, io: &mut Io<'_, Vocabulary>) {
        self.is_awaited = false;
        state_ready(self.group, io);
    }
}

impl Supervisor for Server {
    fn runs_main(&self) -> bool {
        true
    }

    fn on_report(&self, lines: &[String], io: &Io<'_, Vocabulary>) {
        lines.iter().for_each(|line| known::hear(line, io));
    }

    fn on_line(&mut self, _: Stream, line: &str, io: &mut Io<'_, Vocabulary>) {
        known::hear(line, io);
        if self.sign().is_some_and(|sign| sign.is_line(line)) {
            self.become_ready(io);
        }
    }

    fn on_port(&mut self, address: SocketAddr, io: &mut Io<'_, Vocabulary>) {
        match self.sign().and_then(|sign| sign.judge_port(address)) {
            Some(Verdict::Passed) => self.become_ready(io),
            Some(Verdict::Failed(setback)) => {
                let missing = self.sign().map(|sign| format!("{} (it last {setback})", sign.missing()));
                Machine::start(io, |node| node.missing = missing);
            }
            None => {}
        }
    }

    fn on_exit(&mut self, exit: &Exit, io: &mut Io<'_, Vocabulary>) -> Ending {
        if !self.starts.groups[self.group].restart_codes.contains(&exit.code) {
            return Ending::of(exit);
        }
        with_run(io, |run| {
            let earlier = run.relapses.remove(&io.id()).map_or(Duration::ZERO, |relapse| relapse.trial);
            let trial = next_trial(earlier, io.now().as_duration(), self.starts.recover_within);
            run.relapses.extend(trial.map(|trial| (io.id(), Relapse { trial, ending: exit.reason.clone() })));
        });
        Ending::Planned
    }

    fn act(&mut self, io: &mut Io<'_, Vocabulary>) -> Option<Order> {
        if self.is_awaited && self.sign().is_none() {
            self.become_ready(io);
        }
        if self.stable_at.take_if(|stable_at| *stable_at <= io.now()).is_some() {
            with_run(io, |run| run.relapses.remove(&io.id()));
            // The engine evaluates a liveness property only at an event, so this fact lets the run end.
            state(OPERATOR_FACT, 0, format_args!("has recovered"), io);
        }
        None
    }

    fn deadline(&self) -> Option<Time> {
        self.stable_at
    }
}

/// Lets the faults wait for all nodes, and demands that the healed ones get ready again.
#[derive(Clone)]
struct Recovered {
    groups: usize,
    run: RunState<Run>,
}

impl Liveness<Vocabulary> for Recovered {
    fn begin(&mut self, case: &Case) {
        let startup = Startup::new(case, self.groups, &[]);
        *self.run.lock() = Run { startup, has_warm_up: case.warm_up().is_some(), ..Run::default() };
    }

    fn share_state(&self, context: &mut RunContext) {
        context.share(&self.run);
    }

    fn readiness(&self) -> WarmUp {
        let startup = &self.run.lock().startup;
        startup.excuse(startup.awaited().map_or(WarmUp::Complete, |id| WarmUp::Starting(id, startup.missing(id))))
    }

    fn observe(&mut self, observed: &Observed<'_, Vocabulary>) {
        self.run.lock().startup.observe(observed);
    }

    fn met(&self) -> bool {
        let Run { startup, relapses, .. } = &*self.run.lock();
        let is_stable = |id| !relapses.contains_key(id);
        startup.core.as_ref().is_some_and(|core| startup.unready(core.iter()).is_none() && core.iter().all(is_stable))
    }

    fn missing(&self) -> String {
        let Run { startup, relapses, .. } = &*self.run.lock();
        let healed = || startup.core.iter().flatten();
        let looping =
            healed().find_map(|id| Some(format!("{id} did not stay up (it last {})", relapses.get(id)?.ending)));
        looping.or_else(|| startup.unready(healed()).map(|id| startup.missing(id))).unwrap_or_default()
    }
}
