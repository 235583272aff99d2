//! Coverage goals: the events and fault kinds that a campaign must see.

use std::collections::BTreeMap;
use std::fmt;

use serde::{Deserialize, Serialize};
use sim::{ASSERTION_PREFIX, Expansion, FaultKind, Outcome, Spec};

use crate::scenario::{CoverageGoal, Exemption, Expectations};

/// A coverage goal and its current state.
#[derive(Clone, PartialEq, Eq, Debug)]
#[non_exhaustive]
pub struct GoalTotal {
    /// The event or fault kind.
    pub sought: Sought,
    /// The number of occurrences.
    pub hits: u64,
    /// The number of seeds with at least one occurrence.
    pub seeds: u64,
    /// The number of seeds after which an unreached goal is missed.
    pub needs_seeds: u64,
    /// The reason of an exemption.
    pub exempt: Option<&'static str>,
    /// The state.
    pub state: GoalState,
}

/// The subject of a goal.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
#[non_exhaustive]
pub enum Sought {
    /// A fact, or a label of `Io::reached`.
    Label(&'static str),
    /// A fault kind.
    Fault(FaultKind),
}

/// The state of a goal.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
#[non_exhaustive]
pub enum GoalState {
    /// Reached.
    Hit,
    /// Not reached, with enough seeds.
    Missed,
    /// Not reached, with too few seeds for a decision.
    Undetermined,
    /// Not reached, as documented by an exemption.
    Exempt,
    /// Reached in spite of an exemption.
    ExemptHit,
}

/// The prefix of fault kinds in the label of a goal.
pub(crate) const FAULT: &str = "fault:";

/// The goals of a campaign: those of the scenario first, then the fault kinds, then the assertions of its programs.
#[derive(Clone, Debug)]
pub(crate) struct Coverage {
    goals: Vec<GoalTotal>,
    /// The position of the first goal that only a run has declared.
    assertions_from: usize,
    uses_disks: bool,
    /// The kinds whose goals nobody has declared, and which need a certain traffic: no queue overflows with a few small messages.
    by_traffic: Vec<FaultKind>,
}

/// The coverage of one shard.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(super) struct Reached {
    /// The hits and seeds of each goal.
    goals: BTreeMap<String, (u64, u64)>,
    uses_disks: bool,
}

impl Coverage {
    pub(crate) fn new(spec: &Spec, expected: &Expectations, expansion: &Expansion) -> Coverage {
        let kinds = spec.fault_kinds(expansion);
        let stated = expected.goals.iter().map(|goal| GoalTotal::new(Sought::of(goal.label), goal.needs_seeds));
        let exempt = expected.exempt.iter().map(|exemption| Sought::of(exemption.label));
        let faults = kinds.iter().copied().map(Sought::Fault);
        let upgrades = spec.upgrade_goals(expansion).into_iter().map(Sought::Label);
        let unstated =
            exempt.chain(upgrades).chain(faults).map(|sought| GoalTotal::new(sought, CoverageGoal::NEEDS_SEEDS));
        let mut goals: Vec<GoalTotal> = Vec::new();
        for goal in stated.chain(unstated) {
            // Skip goals for impossible fault kinds.
            let is_possible = goal.sought.fault().is_none_or(|kind| kinds.contains(&kind));
            if is_possible && goals.iter().all(|known| known.sought != goal.sought) {
                goals.push(goal);
            }
        }
        for &Exemption { label, reason } in &expected.exempt {
            if let Some(goal) = goals.iter_mut().find(|goal| goal.sought == Sought::of(label)) {
                (goal.exempt, goal.state) = (Some(reason), GoalState::Exempt);
            }
        }
        let is_declared = |kind| expected.goals.iter().any(|goal| Sought::of(goal.label) == Sought::Fault(kind));
        let by_traffic = kinds.into_iter().filter(|kind| kind.is_by_chance() && !is_declared(*kind)).collect();
        Coverage { assertions_from: goals.len(), goals, uses_disks: false, by_traffic }
    }

    /// Returns the goals. Disk faults are left out if no process used a disk.
    pub(crate) fn goals(&self) -> impl Iterator<Item = &GoalTotal> {
        let strikes_nothing = |kind: FaultKind| !self.uses_disks && kind.is_of_disks();
        self.goals.iter().filter(move |goal| !goal.sought.fault().is_some_and(strikes_nothing))
    }

    /// Whether a campaign may miss this goal. A campaign that has injected no fault at all may miss none.
    pub(crate) fn is_optional(&self, goal: &GoalTotal) -> bool {
        goal.exempt.is_none()
            && goal.sought.fault().is_some_and(|kind| self.by_traffic.contains(&kind))
            && self.goals.iter().any(|other| other.sought.fault().is_some() && other.hits > 0)
    }

    /// Whether more seeds may reach a label of the scenario. Assertions do not count: a test program also declares those of its other tests.
    pub(crate) fn has_open_label(&self) -> bool {
        self.goals[..self.assertions_from].iter().any(GoalTotal::is_open_label)
    }

    /// Adds a run. `seeds` is the number of runs so far, including this one.
    pub(crate) fn take(&mut self, outcome: &Outcome, seeds: u64) {
        self.uses_disks |= outcome.activity.disk_requests > 0;
        self.discover(outcome.reached.keys().copied());
        self.goals.iter_mut().for_each(|goal| goal.take(outcome, seeds));
    }

    /// Adds the new assertions among these labels. They are sorted, so that the order of shards does not matter.
    fn discover<'a>(&mut self, labels: impl Iterator<Item = &'a str>) {
        for label in labels.filter(|label| label.starts_with(ASSERTION_PREFIX)) {
            if !self.goals.iter().any(|goal| matches!(goal.sought, Sought::Label(known) if known == label)) {
                let sought = Sought::Label(label.to_owned().leak());
                let at = self.goals[self.assertions_from..].partition_point(|goal| goal.sought < sought);
                self.goals.insert(self.assertions_from + at, GoalTotal::new(sought, CoverageGoal::NEEDS_SEEDS));
            }
        }
    }

    pub(super) fn reached(&self) -> Reached {
        let goals = self.goals.iter().map(|goal| (goal.sought.to_string(), (goal.hits, goal.seeds)));
        Reached { goals: BTreeMap::from_iter(goals), uses_disks: self.uses_disks }
    }

    /// Adds a shard. `seeds` is the number of runs so far, including those of the shard.
    pub(super) fn merge(&mut self, reached: &Reached, seeds: u64) {
        self.uses_disks |= reached.uses_disks;
        self.discover(reached.goals.keys().map(String::as_str));
        for goal in &mut self.goals {
            goal.add(reached.goals.get(&goal.sought.to_string()).copied().unwrap_or_default(), seeds);
        }
    }
}

impl GoalTotal {
    fn new(sought: Sought, needs_seeds: u64) -> GoalTotal {
        GoalTotal { sought, hits: 0, seeds: 0, needs_seeds, exempt: None, state: GoalState::Undetermined }
    }

    fn take(&mut self, outcome: &Outcome, seeds: u64) {
        let hits = match self.sought {
            Sought::Label(label) => {
                [&outcome.reached, &outcome.counts].into_iter().filter_map(|seen| seen.get(label)).sum()
            }
            Sought::Fault(kind) => outcome.faults.get(&kind).map_or(0, |count| count.fired),
        };
        self.add((hits, u64::from(hits > 0)), seeds);
    }

    fn add(&mut self, (hits, in_seeds): (u64, u64), seeds: u64) {
        self.hits += hits;
        self.seeds += in_seeds;
        self.state = match (self.exempt, self.hits) {
            (None, 1..) => GoalState::Hit,
            (None, 0) if seeds >= self.needs_seeds => GoalState::Missed,
            (None, 0) => GoalState::Undetermined,
            (Some(_), 0) => GoalState::Exempt,
            (Some(_), 1..) => GoalState::ExemptHit,
        };
    }

    /// Whether it is a label of [`goals`](crate::Builder::goals) that no seed has reached.
    pub(crate) fn is_open_label(&self) -> bool {
        let is_ordinary = self.sought.fault().is_none() && self.needs_seeds == CoverageGoal::NEEDS_SEEDS;
        is_ordinary && matches!(self.state, GoalState::Undetermined | GoalState::Missed)
    }

    /// Suggests a higher `needs_seeds` for a rare goal: 20 divided by its rate. For example, every third campaign of
    /// 1000 seeds misses an event with a rate of 1 in 1000. The rate is unreliable below `needs_seeds` seeds, so the
    /// result is `None` then.
    pub fn suggested_seeds(&self, seeds: u64) -> Option<u64> {
        let rather = 20_u64.saturating_mul(seeds).checked_div(self.seeds)?;
        (self.state == GoalState::Hit && seeds >= self.needs_seeds && rather > self.needs_seeds).then_some(rather)
    }
}

impl GoalState {
    /// Returns the name for reports.
    pub const fn name(self) -> &'static str {
        match self {
            GoalState::Hit => "hit",
            GoalState::Missed => "missed",
            GoalState::Undetermined => "undetermined",
            GoalState::Exempt => "exempt",
            GoalState::ExemptHit => "exempt_hit",
        }
    }

    /// Whether this state fails `check()` and `fuzz --deny-miss`, for the goals that [count](crate::Report::misses). A declared
    /// goal that is missed fails each campaign.
    pub const fn is_miss(self) -> bool {
        match self {
            GoalState::Missed | GoalState::ExemptHit => true,
            GoalState::Hit | GoalState::Undetermined | GoalState::Exempt => false,
        }
    }
}

/// Describes the state in a sentence.
impl fmt::Display for GoalTotal {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let GoalTotal { sought, hits, needs_seeds, state, exempt, .. } = self;
        let reason = exempt.unwrap_or_default();
        match state {
            GoalState::Hit => write!(f, "goal `{sought}` was reached"),
            GoalState::Missed => write!(f, "goal `{sought}` was missed after {needs_seeds} or more seeds"),
            GoalState::Undetermined => {
                write!(f, "goal `{sought}` was not reached; a decision needs {needs_seeds} seeds")
            }
            GoalState::Exempt => write!(f, "goal `{sought}` is exempt: {reason}"),
            GoalState::ExemptHit => {
                write!(f, "goal `{sought}` was reached {hits} times although it is exempt: {reason}")
            }
        }
    }
}

impl Sought {
    fn of(label: &'static str) -> Sought {
        let named = |name| FaultKind::ALL.into_iter().find(|kind| kind.name() == name);
        label.strip_prefix(FAULT).and_then(named).map_or(Sought::Label(label), Sought::Fault)
    }

    pub(crate) fn fault(self) -> Option<FaultKind> {
        match self {
            Sought::Label(_) => None,
            Sought::Fault(kind) => Some(kind),
        }
    }
}

/// The label, or a form such as `fault:crash`.
impl fmt::Display for Sought {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Sought::Label(label) => f.pad(label),
            Sought::Fault(kind) => f.pad(&format!("{FAULT}{kind}")),
        }
    }
}

#[cfg(test)]
mod tests {
    use sim::{Channel, FaultClass, Faults};

    use super::*;

    fn labels(coverage: &Coverage) -> Vec<String> {
        coverage.goals().map(|goal| goal.sought.to_string()).collect()
    }

    fn total(seeds: u64, needs_seeds: u64, state: GoalState) -> GoalTotal {
        GoalTotal { seeds, hits: seeds, state, ..GoalTotal::new(Sought::Label("elected"), needs_seeds) }
    }

    #[test]
    fn each_possible_fault_kind_is_one_goal() {
        let faults = Faults::none()
            .with(FaultKind::Crash)
            .with(FaultKind::Loss)
            .with(FaultKind::Pause)
            .with(FaultKind::PartialPartition)
            .with(FaultKind::SessionReset)
            .classed(FaultKind::Stop, FaultClass::Detected);
        let crash = CoverageGoal { label: "fault:crash", needs_seeds: 5_000 };
        let expected = Expectations { goals: vec!["elected".into(), crash, "fault:wipe".into()], ..Default::default() };
        let spec = Spec { faults, nodes: 1..=3, ..Spec::new("raft") };
        let expansion = Expansion { without: vec![FaultKind::Pause] };
        let coverage = Coverage::new(&spec, &expected, &expansion);
        assert_eq!(
            labels(&coverage),
            ["elected", "fault:crash", "fault:loss", "fault:partial_partition", "fault:stop"]
        );
        let needs: Vec<u64> = coverage.goals().map(|goal| goal.needs_seeds).collect();
        assert_eq!(needs, [1_000, 5_000, 1_000, 1_000, 1_000]);

        let spec = Spec { channels: &[Channel::Stream], nodes: 1..=2, ..spec };
        let labels = labels(&Coverage::new(&spec, &expected, &expansion));
        assert_eq!(labels, ["elected", "fault:crash", "fault:session_reset", "fault:stop"]);
    }

    #[test]
    fn disk_faults_are_goals_only_if_a_disk_is_used() {
        let of_disks: Vec<FaultKind> = FaultKind::ALL.into_iter().filter(|kind| kind.is_of_disks()).collect();
        let faults = of_disks.iter().copied().fold(Faults::none().with(FaultKind::Crash), Faults::with);
        let spec = Spec { faults, ..Spec::new("raft") };
        let mut coverage = Coverage::new(&spec, &Expectations::default(), &Expansion::default());
        assert_eq!(labels(&coverage), ["fault:crash"]);
        coverage.uses_disks = true;
        assert_eq!(labels(&coverage).len(), 1 + of_disks.len());
    }

    #[test]
    fn exemptions_of_impossible_fault_kinds_are_ignored() {
        let exempt = ["fault:pause", "fault:wipe", "never"].map(|label| Exemption { label, reason: "documented" });
        let faults = Faults::none().with(FaultKind::Pause);
        let expected = Expectations { exempt: exempt.to_vec(), ..Expectations::default() };
        let spec = Spec { faults, ..Spec::new("raft") };
        let coverage = Coverage::new(&spec, &expected, &Expansion::default());
        assert_eq!(labels(&coverage), ["fault:pause", "never"]);
        assert!(coverage.goals().all(|goal| goal.state == GoalState::Exempt && goal.exempt == Some("documented")));
    }

    #[test]
    fn only_an_undeclared_kind_that_needs_traffic_is_optional_and_only_after_some_fault() {
        let kinds = [FaultKind::Crash, FaultKind::Loss, FaultKind::Duplication, FaultKind::Delay];
        let spec = Spec { faults: kinds.into_iter().fold(Faults::none(), Faults::with), ..Spec::new("raft") };
        let exempt = vec![Exemption { label: "fault:delay", reason: "documented" }];
        let expected =
            Expectations { goals: vec!["elected".into(), "fault:loss".into()], exempt, ..Default::default() };
        let mut coverage = Coverage::new(&spec, &expected, &Expansion::default());
        let mut optional_after = |label: &str| {
            coverage.merge(&Reached { goals: [(label.to_owned(), (1, 1))].into(), uses_disks: false }, 1_000);
            Vec::from_iter(coverage.goals().filter(|goal| coverage.is_optional(goal)).map(|goal| goal.sought))
        };
        assert_eq!(optional_after("elected"), []);
        assert_eq!(optional_after("fault:crash"), [Sought::Fault(FaultKind::Duplication)]);
    }

    #[test]
    fn rare_goals_suggest_more_seeds() {
        assert_eq!(total(10, 1_000, GoalState::Hit).suggested_seeds(1_000), Some(2_000));
        assert_eq!(total(20, 1_000, GoalState::Hit).suggested_seeds(1_000), None);
        assert_eq!(
            total(9, 2_000, GoalState::Hit).suggested_seeds(1_000),
            None,
            "the rate is unknown before the goal has enough seeds"
        );
        assert_eq!(total(0, 1_000, GoalState::Missed).suggested_seeds(1_000), None);
    }
}
