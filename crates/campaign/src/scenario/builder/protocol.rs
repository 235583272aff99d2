//! The script, the configuration and the clocks of a protocol test, and its settings without effect.

use std::fmt::Debug;

use sim::labels::{RECOVERY, SCRIPT, is_reserved};
use sim::protocol::{Configs, Explicit, ScriptFn};
use sim::with_random_arrangement;
use sim::{
    CHOICE_PREFIX, Checks, Describer, Expansion, FaultClass, FaultKind, Faults, Process, RunContext, Script, Spec,
    Survival, has_crash_models, is_hosted, knobs,
};

use super::Builder;
use super::clients::Clients;

/// A script that waits for the work of clients must not find them idle.
const SCRIPT_OPERATIONS: u32 = 100_000;

/// The kinds that only say what a crash does.
const CRASH_EFFECTS: [FaultKind; 2] = [FaultKind::UnsyncedLoss, FaultKind::TornWrite];

/// The settings that reach the `Spec` and the context last, so that the order of the builder's methods does not matter.
#[derive(Default)]
pub(super) struct ProtocolTest {
    pub(super) clients: Clients,
    /// The calls of the methods that can be without effect, or that replace a default of scripts.
    pub(super) calls: Vec<Method>,
    script: Option<ScriptFn>,
    describer: Option<Describer>,
    configs: Configs,
    has_client_clock_faults: Option<bool>,
    drift_max_ppm: Option<u32>,
}

/// A method of the builder.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Method {
    Arrange,
    Bursts,
    Faults,
    FinishWithin,
    Operations,
    Safety,
    Script,
    Without(FaultKind),
}

impl<N, C, K, V> Builder<N, C, K, V>
where
    N: Process,
    C: Process<Protocol = N::Protocol>,
    K: Checks<N::Protocol>,
    V: Survival<N::Protocol>,
{
    /// Lets a function drive the run of each seed: inject a fault, let time pass, assert on the nodes, heal, and assert again. Its panic
    /// violates the property `script`.
    ///
    /// Seeds then draw no faults, unless [`faults`](Self::faults) asks for some. Each client has 100,000
    /// [operations](Self::operations) by default.
    #[must_use]
    pub fn script(mut self, steps: impl Fn(&mut Script<'_, N>) + Send + Sync + 'static) -> Self
    where
        N: Debug,
    {
        self.test.script = Some(ScriptFn::new(steps));
        self.called(Method::Script).show_states()
    }

    /// Shows the `Debug` text of the nodes in reports and in the page of a run, with the inputs that have changed it. Each method that
    /// needs `Debug` for the nodes does this too. A [status](Process::status) takes precedence. Traces and digests stay the same.
    #[must_use]
    pub fn show_states(mut self) -> Self
    where
        N: Debug,
    {
        self.test.describer = Some(Describer::of::<N>());
        self
    }

    /// Gives the processes a value, which they read with [`Io::config`](sim::Io::config). It replaces an earlier value of the same type.
    ///
    /// All runs share the value, so it must not change. A stored case does not contain it. Use a [knob](Self::knob) for a number that
    /// seeds should vary.
    #[must_use]
    pub fn config<T: Send + Sync + 'static>(mut self, value: T) -> Self {
        self.test.configs.insert(value);
        self
    }

    /// Sets whether the clocks of clients drift and jump like those of nodes. By default they are right, and a test warns if a client
    /// reads one.
    #[must_use]
    pub fn client_clock_faults(mut self, has_faults: bool) -> Self {
        self.test.has_client_clock_faults = Some(has_faults);
        self
    }

    /// Sets how far the rate of a clock can be wrong in either direction, in parts per million: 50,000 is 5 %. Most drifts are exactly
    /// at this bound. Without it, clocks drift by up to 10 %, and also stop.
    ///
    /// # Panics
    /// If the bound is above 1,000,000, because a clock cannot run backwards.
    #[must_use]
    #[track_caller]
    pub fn clock_drift_max_ppm(mut self, bound: u32) -> Self {
        assert!(bound <= 1_000_000, "clock_drift_max_ppm: expected at most 1000000; received {bound}");
        self.test.drift_max_ppm = Some(bound);
        self
    }

    pub(super) fn called(mut self, method: Method) -> Self {
        self.test.calls.push(method);
        self
    }
}

impl ProtocolTest {
    /// Replaces the defaults that would keep a script or an `arrange` from testing what it says.
    pub(super) fn apply_defaults(&self, spec: &mut Spec) {
        // Random faults and idle clients would break the assertions of a script by chance.
        if self.script.is_some() && !self.has(Method::Operations) {
            spec.operations = SCRIPT_OPERATIONS..=SCRIPT_OPERATIONS;
        }
        if self.script.is_some() && !self.has(Method::Faults) {
            // `Faults::none()` would also drop the warm-up of a hosted program.
            spec.faults = FaultKind::ALL.into_iter().fold(spec.faults.clone(), Faults::without);
        }
        if spec.arrange.is_some() && !self.has(Method::Arrange) {
            spec.faults = with_random_arrangement(spec.faults.clone());
        }
        if !self.prescribes_faults() {
            return;
        }
        // A scenario without crashes has said nothing about their effects, and a prescribed crash must not keep all writes.
        if [FaultKind::Crash, FaultKind::UnsyncedLoss].map(|kind| spec.faults.class(kind)) == [FaultClass::Excluded; 2]
        {
            let effects = CRASH_EFFECTS.into_iter().filter(|kind| !self.has(Method::Without(*kind)));
            spec.faults = effects.fold(spec.faults.clone(), Faults::with);
        }
    }

    /// Returns a sentence for each setting without effect.
    pub(super) fn ignored(&self, spec: &Spec) -> Vec<String> {
        // The builders of hosted programs call these methods too, and the user cannot change that.
        if is_hosted(spec) {
            return Vec::new();
        }
        let kinds = spec.fault_kinds(&Expansion::default());
        let has_kind = |kind| kinds.contains(&kind);
        let (has_clients, has_plan) = (*spec.clients.end() > 0, kinds.iter().any(|kind| !kind.is_by_chance()));
        let has_clock_faults = has_kind(FaultKind::ClockRate) || has_kind(FaultKind::WallJump);
        let (client_clocks, is_scripted) = (self.has_client_clock_faults == Some(true), self.script.is_some());
        let is_repeated = |method| self.calls.iter().filter(|call| **call == method).count() > 1;
        let rules = [
            (self.has(Method::Operations) && !has_clients, "`operations` has no effect without clients"),
            (self.has(Method::FinishWithin) && !has_clients, "`finish_within` has no effect without clients"),
            (
                self.has(Method::Bursts) && !(has_clients && has_plan),
                "`bursts` has no effect without both clients and faults",
            ),
            (client_clocks && !has_clients, "`client_clock_faults` has no effect without clients"),
            (client_clocks && !has_clock_faults, "`client_clock_faults` has no effect: seeds draw no clock faults"),
            (
                self.drift_max_ppm.is_some() && !has_kind(FaultKind::ClockRate),
                "`clock_drift_max_ppm` has no effect: seeds draw no `clock_rate`",
            ),
            (
                !spec.triggers.is_empty() && !has_plan,
                "`triggers` has no effect: seeds draw no faults that could wait for a fact",
            ),
            (
                has_crash_models(spec) && !has_kind(FaultKind::UnsyncedLoss) && !self.prescribes_faults(),
                "`crash_model` has no effect: no crash loses unsynced writes",
            ),
            (
                self.has(Method::Safety) && is_scripted && !has_plan,
                "`safety` has no effect: the script decides the time of the heal",
            ),
            (is_repeated(Method::Arrange), "only the last call of `arrange` has an effect"),
            (is_repeated(Method::Script), "only the last call of `script` has an effect"),
        ];
        let mut ignored = self.clients.ignored();
        ignored.extend(rules.into_iter().filter(|(applies, _)| *applies).map(|(_, text)| text.to_owned()));
        let restored = kinds.iter().filter(|kind| self.has(Method::Without(**kind)));
        ignored.extend(restored.map(|kind| format!("a later call of `faults` has undone the exclusion of `{kind}`")));
        let unknown = spec.knobs.iter().map(|knob| &knob.name).filter(|name| is_unknown_knob(name));
        ignored.extend(unknown.map(|name| format!("the harness has no knob `{name}`")));
        ignored
    }

    /// Adds the settings to the `Spec` and the context. Returns the names of the properties that they bring, and the script.
    pub(super) fn install(self, spec: &mut Spec, context: &mut RunContext) -> (Vec<&'static str>, Option<ScriptFn>) {
        spec.is_scripted = self.script.is_some();
        spec.client_kinds = self.clients.counts();
        spec.has_client_clock_faults = self.has_client_clock_faults == Some(true);
        spec.drift_max_ppm = self.drift_max_ppm;
        if !is_hosted(spec) {
            context.explicit = Some(Explicit {
                operations: self.has(Method::Operations),
                finish_within: self.has(Method::FinishWithin),
                client_clocks: self.has_client_clock_faults.is_some(),
            });
        }
        context.configs = self.configs;
        // The state of a hosted program is in another process.
        context.describer = self.describer.filter(|_| !is_hosted(spec));
        let mut names: Vec<_> = self.clients.install(spec, context).iter().map(|it| it.property).collect();
        if spec.is_scripted {
            names.push(SCRIPT);
        } else if !is_hosted(spec) && spec.knobs.iter().any(|it| it.name == knobs::FINISH_NS && *it.values.end() > 0) {
            context.awaited_clients = Some(|_, _| false);
            names.push(RECOVERY);
        }
        (names, self.script)
    }

    fn prescribes_faults(&self) -> bool {
        self.script.is_some() || self.has(Method::Arrange)
    }

    pub(super) fn has(&self, method: Method) -> bool {
        self.calls.contains(&method)
    }
}

/// An adapter may declare choices of its own.
fn is_unknown_knob(name: &str) -> bool {
    is_reserved(name) && !name.starts_with(CHOICE_PREFIX) && knobs::TABLE.iter().all(|row| row.name != name)
}
