//! The styles of plans, and a scenario's choice among them.

use std::fmt;
use std::ops::RangeInclusive;
use std::time::Duration;

use serde::{Deserialize, Serialize};

use crate::case::stream::Stream;

/// The kind of plan that a seed has drawn.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Hash, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
#[non_exhaustive]
pub enum PlanStyle {
    /// Many short faults, from the first boot on.
    Cold,
    /// Many short faults, always with crashes. They follow the warm-up, if the scenario has one.
    Storm,
    /// A few long faults, with time to recover between them. They follow the warm-up, if the scenario has one.
    Long,
    /// Thousands of operations while one node is away. Only a scenario file has it: a program in Rust gets `Long` in its place.
    Heavy,
}

/// The load of [heavy](PlanStyle::Heavy) seeds.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct HeavyLoad {
    pub(super) clients: u16,
    /// The fewest and the most, of all clients together.
    pub(super) operations: (u32, u32),
    pub(super) value_bytes_max: u64,
}

impl HeavyLoad {
    /// Describes the load. Each seed draws the number of its operations, and the size of its values.
    pub fn new(clients: u16, operations: RangeInclusive<u32>, value_bytes_max: u64) -> HeavyLoad {
        HeavyLoad { clients, operations: operations.into_inner(), value_bytes_max }
    }
}

impl PlanStyle {
    const ALL: [PlanStyle; 4] = [PlanStyle::Cold, PlanStyle::Storm, PlanStyle::Long, PlanStyle::Heavy];
}

/// Its name in a scenario file.
impl fmt::Display for PlanStyle {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.pad(match self {
            PlanStyle::Cold => "cold",
            PlanStyle::Storm => "storm",
            PlanStyle::Long => "long",
            PlanStyle::Heavy => "heavy",
        })
    }
}

/// The plans of a hosted program's fresh seeds. By default the styles `Cold` and `Long` have the weights 3 and 1. In a
/// program with a warm-up, these stand for `Long` and `Storm` with 2 and 1.
///
/// ```
/// # use sim::{PlanStyle, Plans};
/// let mostly_long = Plans::weighted([(PlanStyle::Long, 4), (PlanStyle::Cold, 1)]).max_restarts(10);
/// ```
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
#[must_use]
pub struct Plans {
    weights: [u32; PlanStyle::ALL.len()],
    pub(super) restarts_max: Option<u32>,
    pub(super) longest_timeout: Option<Duration>,
    pub(crate) warm_up: Option<Duration>,
    /// None without boot seeds.
    pub(super) load_knobs: Option<&'static [&'static str]>,
    pub(crate) pauses_clients: bool,
    pub(super) is_open_ended: bool,
    pub(super) strikes_at_lines: bool,
    pub(super) strikes_at_answers: bool,
    pub(super) heavy: Option<HeavyLoad>,
    pub(super) sweeps: bool,
    /// Whether a variant may heal earlier than its seed. A client in Rust learns that time at its boot, and paces itself by it.
    pub(super) moves_heal: bool,
    /// The time between the end of the faults and the heal, if the scenario has [only graceful stops](with_graceful_stops).
    pub(super) heal_delay: Option<Duration>,
    /// Whether the heal repairs all nodes, and not only a core.
    pub(crate) heals_all: bool,
    /// Whether the restarts of a crash loop slow down.
    pub(super) backs_off: bool,
}

impl Default for Plans {
    fn default() -> Plans {
        Plans::weighted([(PlanStyle::Cold, 3), (PlanStyle::Long, 1)])
    }
}

impl Plans {
    /// Each seed has many short faults, from the first boot on. There is no warm-up and no sweep.
    pub fn classic() -> Plans {
        Plans {
            weights: [0; PlanStyle::ALL.len()],
            restarts_max: None,
            longest_timeout: None,
            warm_up: None,
            load_knobs: None,
            pauses_clients: false,
            is_open_ended: false,
            strikes_at_lines: false,
            strikes_at_answers: false,
            heavy: None,
            sweeps: false,
            moves_heal: false,
            heal_delay: None,
            heals_all: false,
            backs_off: true,
        }
    }

    /// Each seed draws one of these styles, in proportion to their weights.
    ///
    /// # Panics
    /// Panics unless some weight is above 0.
    #[track_caller]
    pub fn weighted(styles: impl IntoIterator<Item = (PlanStyle, u32)>) -> Plans {
        let mut plans = Plans::classic();
        styles.into_iter().for_each(|(style, weight)| plans.weights[style as usize] = weight);
        assert!(!plans.is_classic(), "expected a style with a weight above 0");
        plans
    }

    /// Limits the planned crashes and stops of a seed, counted for each node that they strike. Upgrades do not count.
    pub fn max_restarts(self, count: u32) -> Plans {
        Plans { restarts_max: Some(count), ..self }
    }

    /// Names the longest timeout of the system, so that most long faults exceed it. Without it, each seed makes a guess.
    pub fn longest_timeout(self, timeout: Duration) -> Plans {
        Plans { longest_timeout: Some(timeout), ..self }
    }

    /// Turns the sweep on: beside its fresh seeds, a campaign then strikes each distinct sync, request or answer of these seeds, the
    /// requests and answers first. That about doubles its work. Fresh seeds also reset single connections, and hold background threads.
    ///
    /// [Classic](Self::classic) seeds have no sweep.
    pub fn sweep(self) -> Plans {
        Plans { sweeps: true, ..self }
    }

    /// Lets the faults wait for [`Checks::readiness`](crate::Checks::readiness), within this bound.
    #[doc(hidden)] // Only the clients of a scenario file can follow a heal that moves.
    pub fn with_warm_up(self, bound: Duration) -> Plans {
        Plans { warm_up: Some(bound), moves_heal: true, ..self }
    }

    /// Gives each warm-up a [boot seed](crate::Case::boot_seed). It draws the scenario's knobs, except these, which matter only later.
    #[doc(hidden)] // Scenario files set it.
    pub fn with_boot_seeds(self, load_knobs: &'static [&'static str]) -> Plans {
        Plans { load_knobs: Some(load_knobs), ..self }
    }

    /// Sets whether long pauses also strike clients.
    #[doc(hidden)] // Scenario files set it.
    pub fn with_client_pauses(self, pauses_clients: bool) -> Plans {
        Plans { pauses_clients, ..self }
    }

    /// Sets whether long faults get the time that they need, in place of the scenario's safety phase.
    #[doc(hidden)] // Scenario files set it.
    pub fn with_open_end(self, is_open_ended: bool) -> Plans {
        Plans { is_open_ended, ..self }
    }

    /// Sets whether some faults wait for a rare [line](crate::Io::printed) of output.
    #[doc(hidden)] // Scenario files set it.
    pub fn with_faults_at_lines(self, strikes_at_lines: bool) -> Plans {
        Plans { strikes_at_lines, ..self }
    }

    /// Sets whether some faults strike just before an [answer](crate::Io::answers).
    #[doc(hidden)] // Scenario files set it.
    pub fn with_faults_at_answers(self, strikes_at_answers: bool) -> Plans {
        Plans { strikes_at_answers, ..self }
    }

    /// Sets the load of heavy seeds.
    #[doc(hidden)] // Scenario files set it.
    pub fn with_heavy_load(self, heavy: Option<HeavyLoad>) -> Plans {
        Plans { heavy, ..self }
    }

    /// The weight of a style.
    pub fn weight(&self, style: PlanStyle) -> u32 {
        self.weights[style as usize]
    }

    /// Whether the seeds are [classic](Self::classic).
    pub fn is_classic(&self) -> bool {
        self.weights.iter().all(|weight| *weight == 0)
    }

    /// Whether supervisors watch the nodes, as in a scenario file. Only such a scenario has a warm-up.
    pub(super) fn is_supervised(&self) -> bool {
        self.warm_up.is_some()
    }

    pub(super) fn may_warm_up(&self) -> bool {
        self.warm_up.is_some() && [PlanStyle::Storm, PlanStyle::Long].into_iter().any(|style| self.weight(style) > 0)
    }

    /// Draws the style of a seed. A classic seed has none.
    pub(super) fn style(&self, stream: &mut Stream) -> Option<PlanStyle> {
        let style = stream.weighted(&PlanStyle::ALL, |style| self.weight(style).into())?;
        Some(if style == PlanStyle::Heavy && self.heavy.is_none() { PlanStyle::Long } else { style })
    }
}

/// Gives the plans of a program in Rust a warm-up.
///
/// The default weights are then those of a scenario file without cold starts. Each of these would pay for `init`, and its short safety
/// phase would end before the clients begin.
pub fn after_warm_up(plans: Plans, bound: Duration) -> Plans {
    let warm = Plans::weighted([(PlanStyle::Long, 2), (PlanStyle::Storm, 1)]);
    let weights = if plans.weights == Plans::default().weights { warm.weights } else { plans.weights };
    Plans { weights, warm_up: Some(bound), ..plans }
}

/// Declares that each stop gets SIGTERM and its grace period. A server that saves its data only at SIGTERM would be blamed for a kill.
///
/// The heal kills a process that still shuts down. So the faults end at `plan.heal.at_ns`, and the heal comes `heal_delay` later.
/// The plan does not contain that delay, because the sweep, the shrinker and `why` each move that time close to a fault.
pub fn with_graceful_stops(plans: Plans, heal_delay: Duration) -> Plans {
    Plans { heal_delay: Some(heal_delay), ..plans }
}

/// Lets the heal repair all nodes, for a property that cannot tell a node outside of the core from a broken one.
pub fn healing_all(plans: Plans) -> Plans {
    Plans { heals_all: true, ..plans }
}

/// Restarts each process that exits after the usual delay, however often it does so.
pub fn without_back_off(plans: Plans) -> Plans {
    Plans { backs_off: false, ..plans }
}
