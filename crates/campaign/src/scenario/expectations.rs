//! Expectations of campaigns: coverage goals, exemptions and expected failures.

use crate::health_check::HealthCheck;

/// The requirements of a scenario for its campaigns. They do not change any run.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct Expectations {
    /// The coverage goals, in addition to one for each [possible fault kind](sim::Spec::fault_kinds).
    pub goals: Vec<CoverageGoal>,
    /// Goals that cannot be reached.
    pub exempt: Vec<Exemption>,
    /// Health checks with accepted findings.
    pub allow: Vec<HealthCheck>,
    /// The expected failure of a scenario with a deliberate bug. Only a [comparison of two runs](Self::must_diverge)
    /// finds [`DIVERGENCE`].
    pub must_fail: Option<&'static str>,
}

/// The signature of nondeterministic code: two runs of one seed differ.
pub const DIVERGENCE: &str = "sim::divergence";

impl Expectations {
    /// Whether the expected failure is a difference between two runs. A normal campaign cannot find it, because each
    /// run alone passes.
    pub fn must_diverge(&self) -> bool {
        self.must_fail == Some(DIVERGENCE)
    }
}

/// An event that at least one seed of a campaign must reach.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct CoverageGoal {
    /// The label of a fact or of [`Io::reached`](sim::Io::reached), or a fault kind such as `fault:torn_write`.
    pub label: &'static str,
    /// The number of seeds after which an unreached goal is missed. If this is 20 divided by the rate of the event,
    /// chance alone misses the goal once in 480 million campaigns.
    pub needs_seeds: u64,
}

impl CoverageGoal {
    /// The default number of seeds, enough for events in 2 % of the seeds.
    pub const NEEDS_SEEDS: u64 = 1_000;
}

/// Creates a goal with the default number of seeds.
impl From<&'static str> for CoverageGoal {
    fn from(label: &'static str) -> CoverageGoal {
        CoverageGoal { label, needs_seeds: CoverageGoal::NEEDS_SEEDS }
    }
}

/// A goal that cannot be reached. Reaching it makes the exemption outdated, and the check fails.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Exemption {
    /// The [label](CoverageGoal::label) of the goal. The scenario need not list it as a goal.
    pub label: &'static str,
    /// The reason why it cannot be reached.
    pub reason: &'static str,
}
