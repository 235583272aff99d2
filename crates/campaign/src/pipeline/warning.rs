//! Judges whether the seeds of a scenario tested enough.

use std::fmt;

use sim::test_names::PASSED_LABEL;
use sim::{Gap, Hex, UNREAD};

use crate::promise::judges_data;
use crate::quantity::{counted, in_words};
use crate::report::gaps::{self, SEEDS_MIN};
use crate::report::{GoalState, GoalTotal, HEALTH_SEEDS, Report, Symptom};
use crate::run::errors::{IncidentKind, JudgedWrites};
use crate::run::flaky::{CalmFailure, CalmTests};
use crate::scenario::{HealthCheck, Scenario};
use crate::secrets::masked;
use crate::sorting::sort_by_key;

/// In a short campaign, the first few faults may be beyond judgement by chance.
const UNJUDGED_MIN: u64 = 16;

/// A sign that a campaign tested less than it seems to, or that an acceptance is out of date.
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
    AlwaysFails { test: String, sentence: String },
    /// That holds for all tests of this command.
    NoTestPassed(String),
    /// Such a test ends this command, before the later ones.
    TestsNotRun(String),
    /// A checker has given up in each of this many seeds.
    NeverJudged(u64),
    /// This many faults have disturbed requests that write, and the automatic checks could judge none of them.
    WritesNotJudged(u64),
    /// Faults have reached tests of a suite this many times, and each test was flaky or undecided.
    TestsNotJudged(u64),
    /// The scenario fails on these kinds of incident, and the campaign has not looked for them.
    CheckNotStarted(Vec<IncidentKind>),
    /// No run has shown the accepted finding of this file.
    FindingGone(String),
    /// The campaign lacks this accepted gap.
    GapGone(String),
}

impl Warning {
    pub(crate) const ALWAYS_FAILS: &str = "always_fails";
    pub(super) const WRITES_NOT_JUDGED: &str = "writes_not_judged";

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
        all.extend(report.is_never_judged().then_some(Warning::NeverJudged(seeds)));
        all.extend(Warning::of_sweep(report));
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
        if seeds < HEALTH_SEEDS && report.failures.iter().all(|failed| failed.failure.is_known()) {
            all.push(Warning::FewSeeds);
        }
        all
    }

    /// No fault strikes the scenario of `squall test`, so the usual health checks say nothing.
    fn of_tests(calm: &CalmTests, report: &Report) -> Vec<Warning> {
        let (mut failing, command) = (calm.lasting_failures(report), calm.command.clone());
        sort_by_key(&mut failing, |it| it.name.clone());
        let gap = match report.total(PASSED_LABEL) {
            _ if report.seeds == 0 || report.unaccepted().next().is_some() => None,
            0 if report.failures.is_empty() => Some(Warning::NoTestPassed(command)),
            _ => failing.iter().any(|failure| failure.ends_command).then_some(Warning::TestsNotRun(command)),
        };
        failing.into_iter().map(Warning::of_test).chain(gap).collect()
    }

    fn of_test(failure: &CalmFailure) -> Warning {
        Warning::AlwaysFails { test: failure.name.clone(), sentence: failure.sentence.clone() }
    }

    /// Returns the gaps that a campaign of these tests can have.
    pub(crate) fn possible_for(calm: &CalmTests) -> Vec<Warning> {
        let of_command = [Warning::NoTestPassed, Warning::TestsNotRun].map(|gap| gap(calm.command.clone()));
        calm.failures.values().map(Warning::of_test).chain(of_command).collect()
    }

    /// Tells whether the sweep's faults were in vain. A model or a `check` judges them in place of the automatic checks and the tests.
    fn of_sweep(report: &Report) -> Option<Warning> {
        let JudgedWrites { judged, pending, not_judged } = report.incidents.routes.writes();
        let has_checker = report.properties.iter().any(|(name, times)| *times > 0 && judges_data(name));
        let least = if report.swept.as_ref()?.has_finished_first_round() { 1 } else { UNJUDGED_MIN };
        match report.incidents.tests.all_in_vain() {
            _ if has_checker || judged + pending > 0 => None,
            _ if not_judged >= least => Some(Warning::WritesNotJudged(not_judged)),
            tests => tests.filter(|count| *count >= least).map(Warning::TestsNotJudged),
        }
    }

    /// Whether the campaign has left untested what the user takes as tested, so that it must not pass.
    pub(crate) fn is_gap(&self) -> bool {
        match self {
            Warning::Health(symptom) | Warning::Unanswered(symptom) => symptom.is_vacuous(),
            Warning::Gap(gap, _) => gaps::TOTAL.contains(gap),
            Warning::MostlyKnown { runs, seeds } => runs >= seeds && *seeds >= SEEDS_MIN,
            Warning::NoContact
            | Warning::AlwaysFails { .. }
            | Warning::NoTestPassed(_)
            | Warning::TestsNotRun(_)
            | Warning::NeverJudged(_)
            | Warning::WritesNotJudged(_)
            | Warning::TestsNotJudged(_)
            | Warning::CheckNotStarted(_) => true,
            _ => false,
        }
    }

    /// Returns the kinds that can be [gaps](Self::is_gap).
    pub(crate) fn kinds_of_gap() -> Vec<&'static str> {
        let health = HealthCheck::ALL.map(|check| Warning::Health(Symptom { check, seen: String::new() }));
        let of_runs = gaps::TOTAL.map(|gap| Warning::Gap(gap, String::new()));
        let others = [
            Warning::NoContact,
            Warning::AlwaysFails { test: String::new(), sentence: String::new() },
            Warning::MostlyKnown { runs: SEEDS_MIN, seeds: SEEDS_MIN },
            Warning::NoTestPassed(String::new()),
            Warning::TestsNotRun(String::new()),
            Warning::NeverJudged(0),
            Warning::WritesNotJudged(0),
            Warning::TestsNotJudged(0),
            Warning::CheckNotStarted(Vec::new()),
        ];
        health.iter().chain(&of_runs).chain(&others).filter(|it| it.is_gap()).map(Warning::kind).collect()
    }

    /// Returns the health check that a scenario in Rust can allow in its place.
    pub(crate) fn allowed_by(&self) -> Option<HealthCheck> {
        match self {
            Warning::Health(symptom) | Warning::Unanswered(symptom) => Some(symptom.check),
            Warning::Gap(gap, _) => Some(gaps::relative(*gap)),
            Warning::NeverJudged(_) => Some(HealthCheck::Unjudged),
            Warning::NoContact => Some(HealthCheck::AllOperationsFailed),
            _ => None,
        }
    }

    /// Returns the name by which the user accepts it. Each test and each command has its own, so that the next broken one is news.
    pub(crate) fn name(&self) -> String {
        match self {
            Warning::AlwaysFails { test: subject, .. }
            | Warning::NoTestPassed(subject)
            | Warning::TestsNotRun(subject) => masked(&format!("{}: {subject}", self.kind())),
            _ => self.kind().to_owned(),
        }
    }

    /// Returns the kind in a [name](Self::name), and its test or command.
    pub(crate) fn parts_of(name: &str) -> (&str, Option<&str>) {
        name.split_once(": ").map_or((name, None), |(kind, subject)| (kind, Some(subject)))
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

    /// Returns the name that similar warnings share.
    pub(crate) fn kind(&self) -> &'static str {
        match self {
            Warning::Goal(goal, _) if goal.state == GoalState::Missed => "missed_goal",
            Warning::Goal(..) => "outdated_exemption",
            Warning::NoContact => "no_contact",
            Warning::Health(symptom) | Warning::Unanswered(symptom) => symptom.check.name(),
            Warning::Gap(gap, _) => gaps::name(*gap),
            Warning::Ignored(_) => "ignored",
            Warning::Unrecoverable { .. } => "unrecoverable",
            Warning::UnreadWrites { .. } => "unread_writes",
            Warning::Unrepeated(_) => "unrepeated_failure",
            Warning::Nondeterministic(_) => "nondeterministic",
            Warning::MostlyKnown { .. } => "mostly_known",
            Warning::FewSeeds => "few_seeds",
            Warning::AlwaysFails { .. } => Warning::ALWAYS_FAILS,
            Warning::NoTestPassed(_) => "no_test_passed",
            Warning::TestsNotRun(_) => "tests_not_run",
            Warning::WritesNotJudged(_) => Warning::WRITES_NOT_JUDGED,
            Warning::NeverJudged(_) => "never_judged",
            Warning::TestsNotJudged(_) => "tests_not_judged",
            Warning::CheckNotStarted(_) => "check_not_started",
            Warning::FindingGone(_) => "finding_gone",
            Warning::GapGone(_) => "gap_gone",
        }
    }

    /// Returns the details, if there are any.
    pub(crate) fn seen(&self) -> String {
        match self {
            Warning::Goal(_, seen)
            | Warning::Gap(_, seen)
            | Warning::Ignored(seen)
            | Warning::AlwaysFails { sentence: seen, .. }
            | Warning::Nondeterministic(seen)
            | Warning::Unanswered(Symptom { seen, .. })
            | Warning::Health(Symptom { seen, .. }) => seen.clone(),
            Warning::NoContact => "no connection or datagram of a client got through to a node".to_owned(),
            Warning::MostlyKnown { runs, seeds } => format!("{runs} of {seeds} seeds ended at a known failure"),
            Warning::Unrecoverable { runs, seeds } => format!("{runs} of {seeds} seeds"),
            Warning::UnreadWrites { runs, seeds } => {
                format!("{runs} of {seeds} seeds ended with acknowledged writes that were never read again")
            }
            Warning::Unrepeated(seed) => format!("seed {seed} failed beside other runs, and not in the same way alone"),
            Warning::NoTestPassed(_) => "no test has passed in any seed".to_owned(),
            Warning::TestsNotRun(_) => {
                "a test that never passes ends the command, so later tests have not run".to_owned()
            }
            Warning::WritesNotJudged(faults) => {
                format!(
                    "Squall could judge no write, although it has disturbed {}",
                    counted(*faults, "writing request")
                )
            }
            Warning::NeverJudged(seeds) => format!("a checker gave up in each of {seeds} seeds"),
            Warning::TestsNotJudged(times) => {
                format!(
                    "faults have reached a test {}, and it was flaky or undecided each time",
                    counted(*times, "time")
                )
            }
            Warning::CheckNotStarted(kinds) => {
                let kinds = in_words(&Vec::from_iter(kinds.iter().map(|kind| format!("`{}`", kind.name()))));
                format!("`fail_on_incidents` has {kinds}, and no run has looked for that")
            }
            Warning::FindingGone(file) => format!("no run has shown the accepted finding of {file}"),
            Warning::GapGone(gap) => format!("the campaign no longer has the accepted gap {gap}"),
            Warning::FewSeeds => String::new(),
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
            Warning::Gap(gap, _) => gaps::advice(*gap),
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
            Warning::AlwaysFails { .. } | Warning::NoTestPassed(_) => {
                "fix or deselect a test that never passes; if it passes without Squall, it needs something that the simulation lacks"
            }
            Warning::TestsNotRun(_) => "deselect that test, or let the runner go on after a failure",
            Warning::WritesNotJudged(_) => {
                "Squall needs one request at a time, and HTTP, PostgreSQL or Redis without TLS or scripts; take long polls and parallel requests out of the load, or add a `check`"
            }
            Warning::NeverJudged(_) => Symptom { check: HealthCheck::Unjudged, seen: String::new() }.advice(),
            Warning::TestsNotJudged(_) => {
                "Squall needs tests that always pass without faults, and responses that it can decode; turn TLS off, or add a `check`"
            }
            Warning::CheckNotStarted(_) => "only the sweep finds these incidents, so leave it on",
            Warning::FindingGone(_) => {
                "if the bug is fixed, `replay CASE --save CASE` makes its case a regression test"
            }
            Warning::GapGone(_) => "delete it there, so that its return fails a campaign",
        }
    }
}

impl fmt::Display for Warning {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Warning::Goal(_, sentence) => f.write_str(sentence),
            Warning::Health(symptom) | Warning::Unanswered(symptom) => symptom.fmt(f),
            Warning::Ignored(sentence) => write!(f, "{}: {sentence}", self.kind()),
            Warning::Unrecoverable { .. } | Warning::FewSeeds => write!(f, "{}: {}", self.kind(), self.advice()),
            _ => write!(f, "{}: {}; {}", self.kind(), self.seen(), self.advice()),
        }
    }
}
