//! Judges whether the seeds of a scenario tested enough.

use std::fmt;

use sim::internal::test_names::PASSED_LABEL;
use sim::{Hex, UNREAD};

use crate::report::gaps::{Gap, SEEDS_MIN};
use crate::report::{GoalState, GoalTotal, HEALTH_SEEDS, Report, Symptom};
use crate::run::flaky::CalmTests;
use crate::scenario::{HealthCheck, Scenario};

/// A sign that a campaign tested less than it seems to.
#[derive(Clone)]
pub(crate) enum Warning {
    /// A missed goal or an outdated exemption, with a sentence about it.
    Goal(GoalTotal, String),
    /// Clients tried to reach the nodes, and nothing got through.
    NoContact,
    /// A failed health check.
    Health(Symptom),
    /// No operation had an answer, in fewer seeds than the health check needs.
    Unanswered(Symptom),
    /// A way in which the seeds tested nothing, with a sentence about it.
    Gap(Gap, String),
    /// A part of the test without effect. The sentence has its own advice.
    Ignored(String),
    /// No progress was possible in more `runs` than the scenario expects, so they did not test liveness.
    Unrecoverable { runs: u64, seeds: u64 },
    /// In most of the seeds, an acknowledged write was not read again, or not after the last restart of a node.
    UnreadWrites { runs: u64, seeds: u64 },
    /// Most of the seeds ended early, with a failure that the scenario accepts.
    MostlyKnown { runs: u64, seeds: u64 },
    /// This seed failed while idle cores helped, and not alone.
    Unrepeated(Hex),
    /// Two runs of a passing seed differ, with a sentence about the place.
    Nondeterministic(String),
    /// The seeds were too few for the health checks.
    FewSeeds,
    /// A test of `squall test` has failed without delays and in every seed, with a sentence about it.
    AlwaysFails(String),
    /// That holds for all tests.
    NoTestPassed,
    /// Such a test ends the command, before the later ones.
    TestsNotRun,
}

impl Warning {
    pub(super) fn all(scenario: &Scenario, report: &Report) -> Vec<Warning> {
        if let Some(calm) = scenario.constant::<CalmTests>() {
            return Warning::of_tests(&calm, report);
        }
        let seeds = report.seeds;
        let mut all: Vec<Warning> =
            report.misses().map(|goal| Warning::Goal(goal.clone(), report.describe(goal))).collect();
        // It explains missing answers, and a test shows only the first reason.
        all.extend(report.lacks_contact().then_some(Warning::NoContact));
        all.extend(report.symptoms().map(Warning::Health));
        // Clients that reach no node leave most gaps.
        if !report.lacks_contact() {
            all.extend(report.unanswered_so_far().map(Warning::Unanswered));
            all.extend(report.gaps().map(|(gap, seen)| Warning::Gap(gap, seen)));
        }
        let ignored = &report.health_data.ignored;
        let never_used = ignored.never_used(&scenario.spec().triggers).filter(|_| seeds >= HEALTH_SEEDS);
        all.extend(scenario.ignored_settings().chain(ignored.certain()).chain(never_used).map(Warning::Ignored));
        all.extend(report.unexpectedly_unrecoverable().map(|stuck| Warning::Unrecoverable { runs: stuck.runs, seeds }));
        all.extend(report.unrepeated.map(Warning::Unrepeated));
        // A run that failed had no time for its final reads.
        let runs = report.counts.get(UNREAD).map_or(0, |count| count.seeds).saturating_sub(report.failed_seeds());
        if runs * 2 > seeds {
            all.push(Warning::UnreadWrites { runs, seeds });
        }
        let runs: u64 = report.accepted().map(|(_, failed)| failed.hits).sum();
        let runs = runs.saturating_sub(report.swept.as_ref().map_or(0, |swept| swept.known));
        if runs * 2 > seeds {
            all.push(Warning::MostlyKnown { runs, seeds });
        }
        // A campaign that has found a bug has done its job.
        if seeds < HEALTH_SEEDS && report.failures.iter().all(|failed| failed.failure.finding().is_some()) {
            all.push(Warning::FewSeeds);
        }
        all
    }

    /// No fault strikes the scenario of `squall test`, so the usual health checks say nothing.
    fn of_tests(calm: &CalmTests, report: &Report) -> Vec<Warning> {
        let failing = calm.lasting_failures(report);
        let gap = match report.total(PASSED_LABEL) {
            _ if report.seeds == 0 || !report.failures.is_empty() => None,
            0 => Some(Warning::NoTestPassed),
            _ => failing.iter().any(|failure| failure.ends_command).then_some(Warning::TestsNotRun),
        };
        failing.iter().map(|failure| Warning::AlwaysFails(failure.sentence.clone())).chain(gap).collect()
    }

    /// Whether the seeds tested nothing if they have a warning of this kind. A report has only the name of the kind.
    pub(crate) fn means_untested(kind: &str) -> bool {
        let is_vacuous = |check: &HealthCheck| Symptom { check: *check, seen: String::new() }.is_vacuous();
        let checks = HealthCheck::ALL.into_iter().filter(is_vacuous).map(HealthCheck::name);
        checks
            .chain(Gap::TOTAL.map(Gap::name))
            .chain([Warning::NoContact.kind(), Warning::NoTestPassed.kind()])
            .any(|name| name == kind)
    }

    /// Whether so few seeds of this report show it that they may have been unlucky.
    pub(super) fn may_be_chance(&self, report: &Report) -> bool {
        let seeds = match self {
            Warning::NoContact | Warning::Unanswered(_) => Some(report.seeds),
            Warning::Gap(gap, _) => report.seeds_with(*gap),
            _ => None,
        };
        report.has_passed() && seeds.is_some_and(|seeds| seeds < SEEDS_MIN)
    }

    /// Whether `check()` fails, because the seeds tested nothing.
    pub(super) fn is_vacuous(&self) -> bool {
        match self {
            Warning::NoContact => true,
            Warning::Health(symptom) => symptom.is_vacuous(),
            _ => false,
        }
    }

    /// Whether no client was served, or no test has passed.
    pub(super) fn is_unserved(&self) -> bool {
        matches!(
            self,
            Warning::NoContact
                | Warning::NoTestPassed
                | Warning::TestsNotRun
                | Warning::Health(Symptom { check: HealthCheck::AllOperationsFailed, .. })
        )
    }

    /// Returns the name that similar warnings share.
    pub(crate) fn kind(&self) -> &'static str {
        match self {
            Warning::Goal(goal, _) if goal.state == GoalState::Missed => "missed_goal",
            Warning::Goal(..) => "outdated_exemption",
            Warning::NoContact => "no_contact",
            Warning::Health(symptom) | Warning::Unanswered(symptom) => symptom.check.name(),
            Warning::Gap(gap, _) => gap.name(),
            Warning::Ignored(_) => "ignored",
            Warning::Unrecoverable { .. } => "unrecoverable",
            Warning::UnreadWrites { .. } => "unread_writes",
            Warning::Unrepeated(_) => "unrepeated_failure",
            Warning::Nondeterministic(_) => "nondeterministic",
            Warning::MostlyKnown { .. } => "mostly_known",
            Warning::FewSeeds => "few_seeds",
            Warning::AlwaysFails(_) => "always_fails",
            Warning::NoTestPassed => "no_test_passed",
            Warning::TestsNotRun => "tests_not_run",
        }
    }

    /// Returns the details, if there are any.
    pub(crate) fn seen(&self) -> String {
        match self {
            Warning::Goal(_, seen)
            | Warning::Gap(_, seen)
            | Warning::Ignored(seen)
            | Warning::AlwaysFails(seen)
            | Warning::Nondeterministic(seen)
            | Warning::Unanswered(Symptom { seen, .. })
            | Warning::Health(Symptom { seen, .. }) => seen.clone(),
            Warning::NoContact => "no connection or datagram of a client got through to a node".to_owned(),
            Warning::MostlyKnown { runs, seeds } | Warning::Unrecoverable { runs, seeds } => {
                format!("{runs} of {seeds} seeds")
            }
            Warning::UnreadWrites { runs, seeds } => {
                format!("{runs} of {seeds} seeds ended with acknowledged writes that were never read again")
            }
            Warning::Unrepeated(seed) => format!("seed {seed} failed beside other runs, and not in the same way alone"),
            Warning::FewSeeds | Warning::NoTestPassed | Warning::TestsNotRun => String::new(),
        }
    }

    /// Returns the advice for all warnings of this kind.
    pub(crate) fn advice(&self) -> &'static str {
        match self {
            Warning::Goal(goal, _) if goal.state == GoalState::Missed => "make it more likely, or mark it as rare",
            Warning::Goal(..) => "remove the exemption",
            Warning::NoContact => {
                "check the address and the port, and that the server does not listen on loopback only"
            }
            Warning::Health(symptom) | Warning::Unanswered(symptom) => symptom.advice(),
            Warning::Gap(gap, _) => gap.advice(),
            Warning::Ignored(_) => "a part of the test has no effect",
            Warning::Unrecoverable { .. } => "no progress was possible in these seeds, so they tested only safety",
            Warning::UnreadWrites { .. } => {
                "let clients read all data after the heal: see `final_call` or `Io::is_healed`, or give callers enough `final_calls`"
            }
            Warning::Unrepeated(_) => "look for a static or a thread-local in a checker, and run `cargo squall twin`",
            Warning::Nondeterministic(_) => "a failure may not replay; `twin` compares more seeds",
            Warning::MostlyKnown { .. } => {
                "a known failure ends its run; if that skips later checks, exclude the kind of fault that causes it"
            }
            Warning::FewSeeds => {
                "too few seeds ran to tell whether the faults and the clients test enough: raise --time or --seeds"
            }
            Warning::AlwaysFails(_) => {
                "it never passed, so it is not flaky; if it passes without Squall, it needs something that the simulation lacks"
            }
            Warning::NoTestPassed => "each test has failed in each seed, so the delays have tested nothing",
            Warning::TestsNotRun => {
                "a test that never passes ends the command, so later tests have not run; deselect it"
            }
        }
    }
}

/// Returns words such as `tested nothing (no_traffic)`, if one of these kinds of warning means that.
pub(crate) fn untested<'a>(kinds: impl IntoIterator<Item = &'a str>) -> Option<String> {
    let kinds: Vec<&str> = kinds.into_iter().filter(|kind| Warning::means_untested(kind)).collect();
    (!kinds.is_empty()).then(|| format!("tested nothing ({})", kinds.join(", ")))
}

impl fmt::Display for Warning {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Warning::Goal(_, sentence) => f.write_str(sentence),
            Warning::Health(symptom) | Warning::Unanswered(symptom) => symptom.fmt(f),
            Warning::Ignored(sentence) => write!(f, "{}: {sentence}", self.kind()),
            Warning::NoContact
            | Warning::Gap(..)
            | Warning::UnreadWrites { .. }
            | Warning::MostlyKnown { .. }
            | Warning::Unrepeated(_)
            | Warning::AlwaysFails(_)
            | Warning::Nondeterministic(_) => {
                write!(f, "{}: {}; {}", self.kind(), self.seen(), self.advice())
            }
            Warning::Unrecoverable { .. } | Warning::FewSeeds | Warning::NoTestPassed | Warning::TestsNotRun => {
                write!(f, "{}: {}", self.kind(), self.advice())
            }
        }
    }
}
