//! The table of health checks.

use std::fmt;

/// What a check looks at.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Basis {
    /// The totals of a campaign with enough seeds. `--allow` takes these checks.
    Totals,
    /// The [gaps](sim::Gap) of single runs, and the possible kinds of fault.
    Runs,
    /// Anything else.
    Other,
}

/// What a warning means for its campaign.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Weight {
    /// It has left untested what the user takes as tested, so it must not pass.
    Gap,
    /// It can miss one kind of bug.
    Notice,
}

macro_rules! health_checks {
    ($($(#[$doc:meta])+ $check:ident = $name:literal, $basis:ident, $weight:ident, $advice:literal;)+) => {
        /// A check for campaigns that test nothing, or less than they seem to.
        #[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
        #[non_exhaustive]
        pub enum HealthCheck {
            $($(#[$doc])+ $check,)+
        }

        impl HealthCheck {
            /// All checks.
            pub const ALL: &[HealthCheck] = &[$(HealthCheck::$check),+];

            /// Returns the name for reports and the command line.
            pub const fn name(self) -> &'static str {
                match self { $(HealthCheck::$check => $name,)+ }
            }

            /// Returns the advice for all its warnings.
            pub const fn advice(self) -> &'static str {
                match self { $(HealthCheck::$check => $advice,)+ }
            }

            pub(crate) const fn basis(self) -> Basis {
                match self { $(HealthCheck::$check => Basis::$basis,)+ }
            }

            const fn weight(self) -> Weight {
                match self { $(HealthCheck::$check => Weight::$weight,)+ }
            }
        }
    };
}

health_checks! {
    /// Most runs ended after a few events, or processes sent no messages.
    NothingHappened = "nothing_happened", Totals, Gap,
        "let clients invoke operations, or nodes send messages, during the whole safety phase";
    /// No fault struck in any run, although some kinds were possible.
    NoFaultFired = "no_fault_fired", Totals, Gap,
        "lengthen the safety phase, or define a `Survival` that allows more faults";
    /// Clients invoked operations, and all of them were rejected or had no answer.
    AllOperationsFailed = "all_operations_failed", Totals, Gap,
        "view one seed: the nodes may start too slowly or reject everything, or the client never records an answer";
    /// Operations of different clients never overlapped. Such a history does not test concurrency.
    NoOperationOverlapped = "no_operation_overlapped", Totals, Notice,
        "use more clients, more operations, or shorter pauses between operations";
    /// A checker considered every event irrelevant.
    PropertyNeverEvaluated = "property_never_evaluated", Totals, Gap,
        "let the checker return `Holds` for relevant events, and let processes report the facts that it needs";
    /// All runs were unrecoverable or undecided.
    AllStuck = "all_stuck", Totals, Gap,
        "let `Survival` withhold fatal faults, or let `recoverable` answer `Yes` if progress is still possible";
    /// The survival budget withheld many due faults. Kinds that [strike at a boot](sim::FaultKind::strikes_at_boot) do
    /// not count.
    TooMuchWithheld = "too_much_withheld", Totals, Notice,
        "use more nodes, or define a `Survival` that allows all faults that the system survives";
    /// Some runs were unrecoverable, although the survival budget withheld faults. Or more than a quarter of the runs were.
    BeyondHelp = "beyond_help", Totals, Notice,
        "let `allows` forbid faults that make `recoverable` answer `No`; omit nodes from `core` that may refuse";
    /// A checker gave up in more than 1 % of the runs, or of the runs in which operations timed out.
    Unjudged = "unjudged", Totals, Notice,
        "report the order of effects by `Modelled::effect`, use more objects, or let fewer operations time out";
    /// The scripts exited early in the time with faults.
    ShortScript = "short_script", Runs, Gap,
        "let it repeat its requests until the heal kills it";
    /// No machine sent data to another one during the faults.
    NoTraffic = "no_traffic", Runs, Gap,
        "these seeds tested only restarts, so add clients or test commands; in a Compose file, a published port of HTTP is enough if it answers `/` or a page in `x-squall.paths`";
    /// The command `check` had nothing to judge.
    CheckWithoutData = "check_without_data", Runs, Gap,
        "let the clients write data and note each acknowledgement in a file, and let the check ask the nodes for it";
    /// Each answer was that of an empty service.
    NoDataRead = "no_data_read", Runs, Gap,
        "view one seed: the writes may all fail, or the clients may never read what they write";
    /// The scripts made the nodes write, and the command `check` did not.
    CheckWithoutWrite = "check_without_write", Runs, Notice,
        "a server that refuses each write after a restart would pass, so let the check write a value too";
    /// Crashes kept all writes.
    NoUnsyncedLoss = "no_unsynced_loss", Runs, Notice,
        "add the kind of fault `unsynced_loss`";
    /// The only kinds of fault need a crash.
    NoCrash = "no_crash", Runs, Gap,
        "add the kind of fault `crash`";
    /// The suite needs no server.
    SuiteWithoutRequests = "suite_without_requests", Runs, Gap,
        "a server that the tests start or mock by themselves gets no faults, so let them use the servers of the scenario";
    /// Clients tried to reach the nodes, and nothing got through.
    NoContact = "no_contact", Other, Gap,
        "check the address and the port, and that the server does not listen on loopback only";
    /// A test of `squall test` failed without delays and in every seed.
    AlwaysFails = "always_fails", Other, Gap,
        "fix or deselect a test that never passes; if it passes without Squall, it needs something that the simulation lacks";
    /// Most seeds ended early, with a failure that the scenario accepts. It is a gap only if all did.
    MostlyKnown = "mostly_known", Other, Gap,
        "a known failure ends its run; if that skips later checks, exclude the kind of fault that causes it";
    /// All tests of a command always failed.
    NoTestPassed = "no_test_passed", Other, Gap,
        "fix or deselect a test that never passes; if it passes without Squall, it needs something that the simulation lacks";
    /// A test that always fails ended its command, before the later tests.
    TestsNotRun = "tests_not_run", Other, Gap,
        "deselect that test, or let the runner go on after a failure";
    /// A checker gave up in most seeds.
    NeverJudged = "never_judged", Other, Gap,
        "report the order of effects by `Modelled::effect`, use more objects, or let fewer operations time out";
    /// The only writer of a shared volume relies on syncs, which have no effect there.
    SyncsNotTested = "syncs_not_tested", Other, Gap,
        "remove the mounts of the readers in an override file, with `volumes: !reset []`";
    /// Faults disturbed requests that write, and the automatic checks could judge none of them.
    WritesNotJudged = "writes_not_judged", Other, Gap,
        "Squall needs one request at a time, and HTTP, PostgreSQL, MySQL, SQLite or Redis without TLS; take long polls and parallel requests out of the load, or add a `check`";
    /// The round of `--quick` had no write to disturb.
    NoWriteSeen = "no_write_seen", Other, Gap,
        "let the load change data in PostgreSQL, MySQL, Redis, SQLite or a service of HTTP, or use --time in place of --quick";
    /// Faults reached tests of a suite, and each of these was flaky or undecided.
    TestsNotJudged = "tests_not_judged", Other, Gap,
        "Squall needs tests that always pass without faults, and responses that it can decode; turn TLS off, or add a `check`";
    /// The scenario fails on some kinds of incident, and the campaign did not look for them.
    CheckNotStarted = "check_not_started", Other, Gap,
        "only the sweep finds these incidents, so leave it on";
    /// No seed reached a coverage goal. It is a gap only if the scenario declares that goal.
    MissedGoal = "missed_goal", Other, Gap,
        "make it more likely, or mark it as rare";
    /// A seed reached an exempt goal.
    OutdatedExemption = "outdated_exemption", Other, Notice,
        "remove the exemption";
    /// A part of the test had no effect.
    Ignored = "ignored", Other, Notice,
        "a part of the test has no effect";
    /// No progress was possible in more runs than the scenario expects, so they did not test liveness.
    Unrecoverable = "unrecoverable", Other, Notice,
        "no progress was possible in these seeds, so they tested only safety";
    /// In most seeds, an acknowledged write was not read again, or not after the last restart of a node.
    UnreadWrites = "unread_writes", Other, Notice,
        "let clients read all data after the heal: see `final_call` or `Io::is_healed`, or give callers enough `final_calls`";
    /// A seed failed while idle cores helped, and not alone.
    UnrepeatedFailure = "unrepeated_failure", Other, Notice,
        "look for a static or a thread-local in a checker, and run `cargo squall twin`";
    /// Two runs of a passing seed differed.
    Nondeterministic = "nondeterministic", Other, Notice,
        "a failure may not replay; `twin` compares more seeds";
    /// The seeds were too few for the checks of the totals.
    FewSeeds = "few_seeds", Other, Notice,
        "too few seeds ran to tell whether the faults and the clients test enough: raise --time or --seeds";
    /// No run showed an accepted finding.
    FindingGone = "finding_gone", Other, Notice,
        "if the bug is fixed, `replay CASE --save CASE` makes its case a regression test";
    /// The campaign lacked an accepted gap.
    GapGone = "gap_gone", Other, Notice,
        "delete it there, so that its return fails a campaign";
}

impl HealthCheck {
    /// Returns the checks of the [totals](Basis::Totals).
    pub(crate) fn of_totals() -> impl Iterator<Item = HealthCheck> {
        HealthCheck::ALL.iter().copied().filter(|check| check.basis() == Basis::Totals)
    }

    /// Whether its warning can be a gap, which fails the campaign.
    pub(crate) fn is_gap(self) -> bool {
        self.weight() == Weight::Gap
    }

    /// Returns the check of the totals whose allowance covers this one.
    pub(crate) fn allowed_by(self) -> Option<HealthCheck> {
        match self {
            Self::ShortScript | Self::NoTraffic | Self::SuiteWithoutRequests => Some(Self::NothingHappened),
            Self::CheckWithoutData | Self::NoDataRead | Self::CheckWithoutWrite => Some(Self::PropertyNeverEvaluated),
            Self::NoUnsyncedLoss | Self::NoCrash => Some(Self::NoFaultFired),
            Self::NeverJudged => Some(Self::Unjudged),
            Self::NoContact => Some(Self::AllOperationsFailed),
            _ => (self.basis() == Basis::Totals).then_some(self),
        }
    }
}

impl fmt::Display for HealthCheck {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.pad(self.name())
    }
}
