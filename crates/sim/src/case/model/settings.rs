//! The rules under which a case runs.

use serde::{Deserialize, Serialize};

use super::is_default;
use crate::case::knobs::{CRASH_MODEL, THREAD_SCHEDULE};
use crate::case::parts::{CrashModel, SwitchBuckets, ThreadSchedule};
use crate::case::style::PlanStyle;
use crate::vocabulary::Seed;

/// The rules under which a case runs.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Hash, Default, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
#[non_exhaustive]
pub struct Settings {
    /// The style of the plan. A state machine has none, nor has a [classic](crate::Plans::classic) seed.
    #[serde(skip_serializing_if = "is_default")]
    pub style: Option<PlanStyle>,
    /// The faults wait until the cluster is ready, for at most this time. The times of the plan then count from that moment.
    #[serde(skip_serializing_if = "is_default")]
    pub warm_up_ns: Option<u64>,
    /// The seed of the warm-up. Without it, the seed and the knobs of the case also decide the warm-up.
    #[serde(skip_serializing_if = "is_default")]
    pub boot_seed: Option<Seed>,
    /// Without a model, changes of names survive in order, a sync of any directory syncs all names, and a sync of a file does not sync
    /// its name.
    #[serde(skip_serializing_if = "is_default")]
    pub crash_model: Option<CrashModel>,
    /// Without a policy, a thread gives way at one of eight system calls, and no switch is recorded.
    #[serde(skip_serializing_if = "is_default")]
    pub thread_schedule: Option<ThreadSchedule>,
    /// The switches between threads that the shrinker has removed.
    #[serde(skip_serializing_if = "is_default")]
    pub dropped_switches: SwitchBuckets,
    /// Whether the faults of links, clocks and disks at time 0 precede the first boots. Such an item of `arrange` or `--with` sets it.
    #[serde(skip_serializing_if = "is_default")]
    pub faults_before_boot: bool,
    /// The highest id of the items that the test's `arrange` has added. The survival budget withholds these only while a drawn fault
    /// harms a node.
    #[serde(skip_serializing_if = "is_default")]
    pub last_arranged_id: Option<u32>,
}

impl Settings {
    /// The knobs by which a scenario lets its seeds choose a setting. A case has the setting in place of the knob.
    pub(crate) const KNOBS: [&str; 2] = [CRASH_MODEL, THREAD_SCHEDULE];

    /// Takes the value that a seed has drawn, and returns whether it has selected a setting.
    pub(crate) fn select(&mut self, knob: &str, value: u64) -> bool {
        match knob {
            CRASH_MODEL => {
                self.crash_model = CrashModel::from_knob(value);
                value == 0 || self.crash_model.is_some()
            }
            THREAD_SCHEDULE => {
                self.thread_schedule = ThreadSchedule::from_knob(value);
                value == 0 || self.thread_schedule.is_some()
            }
            _ => false,
        }
    }

    /// Replaces starvation by the random walk that it contains.
    pub fn forbid_starvation(&mut self) {
        if self.thread_schedule == Some(ThreadSchedule::Starvation) {
            self.thread_schedule = Some(ThreadSchedule::RandomWalk);
        }
    }
}
