//! What a scenario allows a sweep to do, and which parts of a case come from one.

use std::time::Duration;

use super::ids;
use super::model::{Action, Case, Item};
use super::operator::Operator;
use super::spec::Spec;
use super::swarm::dense::is_dense;

/// A node learns of the heal this long before it. With an earlier heal, the run could part from its base before the point.
pub const HEAL_HORIZON_NS: u64 = 3_000_000_000;

/// The settings of a scenario to which each variant must keep.
#[derive(Clone, Copy)]
pub struct SweepRules<'a> {
    /// The commands, the members and the versions.
    pub operator: &'a Operator,
    /// The most restarts in one run.
    pub restarts_max: Option<u32>,
    /// The longest timeout of the system, if the scenario names it.
    pub longest_timeout: Option<Duration>,
    /// Whether a run may be longer than the longest seed.
    pub is_open_ended: bool,
    /// Whether faults may wait for a printed line.
    pub strikes_at_lines: bool,
    /// Whether a variant may heal at another time than its seed.
    pub moves_heal: bool,
}

impl SweepRules<'_> {
    /// Returns those of a scenario. Only hosted programs have any.
    pub fn of(spec: &Spec) -> Option<SweepRules<'_>> {
        spec.faults.plans.map(|plans| SweepRules {
            operator: &spec.faults.operator,
            restarts_max: plans.restarts_max,
            longest_timeout: plans.longest_timeout,
            is_open_ended: plans.is_open_ended,
            strikes_at_lines: plans.strikes_at_lines,
            moves_heal: plans.moves_heal,
        })
    }
}

/// Whether a campaign of a scenario sweeps.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Sweeps {
    /// State machines have no points, and classic seeds no sweep.
    Never,
    /// Only `--sweep` turns it on.
    OnRequest,
    /// It sweeps if the campaign has no number of seeds or events.
    WithinTime,
    /// The scenario has [asked for it](crate::Plans::sweep).
    Always,
}

impl Sweeps {
    /// Returns the rule of a scenario.
    pub fn of(spec: &Spec) -> Sweeps {
        match spec.faults.plans.filter(|plans| !plans.is_classic()) {
            None => Sweeps::Never,
            Some(plans) if plans.sweeps => Sweeps::Always,
            Some(plans) if plans.is_supervised() => Sweeps::WithinTime,
            Some(_) => Sweeps::OnRequest,
        }
    }
}

/// Whether a case is a dense variant, comes from the systematic search, or has a fault that the sweep has added, so that its seed does not expand to it.
pub fn is_variant(case: &Case) -> bool {
    is_dense(case)
        || case.mode.is_systematic
        || case.mode.is_calm
        || case.mode.awaited_request.is_some()
        || case.plan.items.iter().any(|item| is_swept(item) || ids::SEQUELS.contains(&item.id))
}

/// Whether an item disturbs the system. A reseed does not, and a test command is the load.
pub fn is_disturbance(spec: &Spec, item: &Item) -> bool {
    let is_test = item.action.command().is_some_and(|command| spec.faults.operator.test_named(command).is_some());
    !is_test && !matches!(item.action, Action::Reseed { .. })
}

/// Whether the sweep has added an item to its case.
pub fn is_swept(item: &Item) -> bool {
    ids::SWEPT.contains(&item.id)
}

/// Returns the points at which the sweep has added faults to a case.
pub fn struck_points(case: &Case) -> Vec<String> {
    let added = case.plan.items.iter().filter(|item| is_swept(item));
    let point = |item: &Item| match &item.action {
        Action::Hold(work) => Some(format!("the start of {work}")),
        Action::FailCreation(name) => Some(format!("the creation of `{name}`")),
        _ => item.point().map(str::to_owned),
    };
    added.filter_map(point).collect()
}

/// Returns the mean time of a sync.
pub fn sync_ns(case: &Case) -> u64 {
    case.speed().sync_ns
}
