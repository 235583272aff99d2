//! What the knobs of the harness say about a case.

use std::time::Duration;

use super::Case;
use super::knobs::{
    BOOT_SEED, CRASH_MODEL, DATE_S, DEFAULT_GRACE_NS, DELAYED_APPENDS, FAULTS_BEFORE_BOOT, FINISH_NS, GRACE_NS,
    LAST_ARRANGED_ID, LASTING_STALLS, PLAN_STYLE, SERVICE_NS, SYNC_NS, THREAD_SCHEDULE, UNSYNCED_KEPT_PPM,
    VERSIONS_BEHIND, WARM_UP_NS, WRITEBACK, is_choice,
};
use crate::case::model::{Settings, Speed};
use crate::case::parts::{CrashModel, ThreadSchedule};
use crate::case::style::PlanStyle;
use crate::vocabulary::{Hex, PPM, Seed};

impl Case {
    /// Returns the model that the knob [`CRASH_MODEL`] selects, if it selects one.
    pub fn crash_model(&self) -> Option<CrashModel> {
        self.if_on(CRASH_MODEL).and_then(CrashModel::from_knob)
    }

    /// Returns the policy that the knob [`THREAD_SCHEDULE`] selects, if it selects one.
    pub fn thread_schedule(&self) -> Option<ThreadSchedule> {
        self.if_on(THREAD_SCHEDULE).and_then(ThreadSchedule::from_knob)
    }

    /// Returns the style of the plan. A state machine has none, nor has a [classic](crate::Plans::classic) seed.
    pub fn plan_style(&self) -> Option<PlanStyle> {
        self.if_on(PLAN_STYLE).and_then(PlanStyle::from_knob)
    }

    /// Returns the time within which the cluster must get ready, if the faults wait for that. The times of the plan then count from
    /// [that moment](crate::Outcome::plan_origin).
    pub fn warm_up(&self) -> Option<Duration> {
        self.if_on(WARM_UP_NS).map(Duration::from_nanos)
    }

    /// Returns the seed of the [warm-up](Self::warm_up), if that has one of its own.
    pub fn boot_seed(&self) -> Option<Seed> {
        self.warm_up().and_then(|_| self.if_on(BOOT_SEED)).map(Hex)
    }

    /// Returns the [choices](crate::CHOICE_PREFIX) that are on, with their values.
    pub fn choices(&self) -> impl Iterator<Item = (&str, u64)> {
        self.knobs
            .iter()
            .map(|(name, value)| (name.as_str(), *value))
            .filter(|(name, value)| is_choice(name) && *value > 0)
    }

    pub(crate) fn with_later_boot_seed(mut self, distance: u32) -> Case {
        if let Some(seed) = self.boot_seed() {
            self.knobs.insert(BOOT_SEED.into(), seed.0.saturating_add(distance.into()));
        }
        self
    }

    pub(in crate::case) fn settings(&self) -> Settings {
        let number = |name| self.if_on(name).unwrap_or(0);
        Settings {
            speed: Speed { service_ns: number(SERVICE_NS), sync_ns: number(SYNC_NS) },
            unsynced_kept_ppm: self.unsynced_kept_ppm(),
            crash_model: self.crash_model(),
            has_writeback: number(WRITEBACK) > 0,
            delays_appends: number(DELAYED_APPENDS) > 0,
            date_s: self.if_on(DATE_S),
            has_lasting_stalls: number(LASTING_STALLS) > 0,
            has_faults_before_boot: number(FAULTS_BEFORE_BOOT) > 0,
            last_arranged_id: number(LAST_ARRANGED_ID),
            grace_ns: self.if_on(GRACE_NS).unwrap_or(DEFAULT_GRACE_NS),
            versions_behind: number(VERSIONS_BEHIND),
            warm_up: self.warm_up(),
            boot_seed: self.boot_seed(),
            finish_ns: self.if_on(FINISH_NS),
        }
    }

    pub(super) fn unsynced_kept_ppm(&self) -> u64 {
        self.knobs.get(UNSYNCED_KEPT_PPM).copied().unwrap_or(PPM.into())
    }

    fn if_on(&self, knob: &str) -> Option<u64> {
        self.knobs.get(knob).copied().filter(|value| *value > 0)
    }
}
