//! Expectations of campaigns: coverage goals, exemptions, health checks and expected failures.

use std::fmt;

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

/// A check for campaigns that test nothing, or less than they seem to.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub enum HealthCheck {
    /// Most runs ended after a few events, or processes sent no messages.
    NothingHappened,
    /// No fault struck in any run, although some kinds were possible.
    NoFaultFired,
    /// Clients invoked operations, and all of them were rejected or had no answer.
    AllOperationsFailed,
    /// Operations of different clients never overlapped. Such a history does not test concurrency.
    NoOperationOverlapped,
    /// A checker considered every event irrelevant.
    PropertyNeverEvaluated,
    /// All runs were unrecoverable or undecided.
    AllStuck,
    /// The survival budget withheld many due faults. Kinds that [strike at a boot](sim::FaultKind::strikes_at_boot) do
    /// not count.
    TooMuchWithheld,
    /// Some runs were unrecoverable, although the survival budget withheld faults. Or more than a quarter of the runs were.
    BeyondHelp,
    /// A checker gave up in more than 1 % of the runs, or of the runs in which operations timed out.
    Unjudged,
}

impl HealthCheck {
    /// All checks.
    pub const ALL: [HealthCheck; 9] = [
        HealthCheck::NothingHappened,
        HealthCheck::NoFaultFired,
        HealthCheck::AllOperationsFailed,
        HealthCheck::NoOperationOverlapped,
        HealthCheck::PropertyNeverEvaluated,
        HealthCheck::AllStuck,
        HealthCheck::TooMuchWithheld,
        HealthCheck::BeyondHelp,
        HealthCheck::Unjudged,
    ];

    /// Returns the name for reports and the command line.
    pub const fn name(self) -> &'static str {
        match self {
            HealthCheck::NothingHappened => "nothing_happened",
            HealthCheck::NoFaultFired => "no_fault_fired",
            HealthCheck::AllOperationsFailed => "all_operations_failed",
            HealthCheck::NoOperationOverlapped => "no_operation_overlapped",
            HealthCheck::PropertyNeverEvaluated => "property_never_evaluated",
            HealthCheck::AllStuck => "all_stuck",
            HealthCheck::TooMuchWithheld => "too_much_withheld",
            HealthCheck::BeyondHelp => "beyond_help",
            HealthCheck::Unjudged => "unjudged",
        }
    }
}

impl fmt::Display for HealthCheck {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.pad(self.name())
    }
}
