//! Runs the dense variants of a state machine, after its seeds have passed.
//!
//! Each kind of variant is a further campaign, of which the report takes only the failures. So the seeds alone decide the digest, the coverage goals
//! and the health checks.

use std::time::Duration;

use sim::dense::{Attack, Cues, variant};
use sim::prescribes_faults;

use super::{Campaign, Control, Variants};
use crate::environment::DEFAULT_SEEDS;
use crate::report::{GoalState, Report};
use crate::scenario::Scenario;

/// The most events for each seed that the variants with dense faults get. Those with held messages get twice as many. So a slow test
/// gets little slower. A scenario can [replace it](crate::with_variant_events).
const EVENTS_PER_SEED_MAX: u64 = 2_500;

/// The most variants with dense faults for each seed, however few events they have.
const VARIANTS_PER_SEED_MAX: u64 = 2;

impl Campaign {
    /// Runs like [`run_with`](Self::run_with), and then the systematic search and the dense variants, if the scenario has them.
    pub(crate) fn run_with_dense(&self, scenario: &Scenario, control: Control<'_>) -> Report {
        let attacks = Attack::allowed(scenario.spec(), &self.expansion);
        if attacks.is_empty() || scenario.expected.must_fail.is_some() {
            return self.run_with(scenario, control);
        }
        // The seeds keep all of the time while they may still reach a goal.
        let ends_early = |report: &Report, elapsed: Duration| {
            self.time.is_some_and(|time| elapsed >= time / 3 * 2)
                && deserves_variants(report)
                && report
                    .demanded_goals()
                    .all(|goal| !matches!(goal.state, GoalState::Missed | GoalState::Undetermined))
        };
        let mut report = self.run_with(scenario, Control { ends_early: &ends_early, ..control });
        let events_max = report.seeds * scenario.variant_events.unwrap_or(EVENTS_PER_SEED_MAX);
        // No kind gets more events than all runs before it, so it at most doubles the time. Restarts make the events of the second kind dearer.
        let mut spent = report.events;
        // The properties of such a scenario may rely on its own faults, or on the absence of others.
        if deserves_variants(&report) && !prescribes_faults(scenario.spec()) {
            self.add_systematic_search(scenario, &mut report, events_max, control);
        }
        for (left, attack) in (1..=attacks.len() as u32).rev().zip(attacks) {
            let time = self.time.map(|time| time.saturating_sub(report.wall_time) / left);
            if !deserves_variants(&report) || time == Some(Duration::ZERO) {
                break;
            }
            let (seeds, events) = match attack {
                Attack::Faults => (report.seeds * VARIANTS_PER_SEED_MAX, spent.min(events_max)),
                Attack::Reordering => (report.seeds + report.dense.variants, (spent / 5 * 4).min(2 * events_max)),
            };
            let (seeds, events) = time.is_none().then_some((seeds, events)).unzip();
            let variants =
                Campaign { seeds, events, time, ..self.clone() }.run_dense(scenario, attack, &report, control);
            spent += variants.events;
            report.take_dense(variants);
        }
        report
    }

    fn run_dense(&self, scenario: &Scenario, attack: Attack, of_seeds: &Report, control: Control<'_>) -> Report {
        let cues = Cues { attack, ..of_seeds.dense.cues.clone() };
        let case = |index| variant(scenario.spec(), self.seed(scenario, index), &self.expansion, &cues);
        let done = |count| format!("{} dense variants", of_seeds.dense.variants + count);
        self.run_variants(scenario, Variants { case: &case, name: "its dense variant" }, of_seeds, &done, control)
    }
}

/// A user who asks for few seeds wants a quick result. After a failure, most failing variants would only repeat it.
fn deserves_variants(report: &Report) -> bool {
    report.seeds >= DEFAULT_SEEDS && report.failures.is_empty() && report.error.is_none()
}

#[cfg(test)]
mod tests {
    use std::num::NonZeroUsize;
    use std::sync::atomic::AtomicBool;

    use sim::{Case, Checker, FaultKind, Faults, Flaw, Idle, Judgement, Observed, RunOptions};

    use super::*;
    use crate::environment::{Base, STEP_LIMIT, Watchdog};
    use crate::scenario::silence::Silence;

    /// It fails if three nodes have each restarted ten times. Within a second, a seed does this to one node at most.
    #[derive(Clone, Default)]
    struct FewRestarts([u32; 5]);

    impl Checker<Silence> for FewRestarts {
        fn observe(&mut self, observed: &Observed<'_, Silence>) -> Judgement {
            self.0[usize::from(observed.node.number()) - 1] = observed.incarnation;
            if self.0.iter().filter(|boots| **boots > 10).count() < 3 {
                return Judgement::Holds;
            }
            Judgement::Violated(Box::new(Flaw { explanation: "many restarts".into(), witnesses: Vec::new() }))
        }
    }

    fn restarting(faults: Faults, arrange: fn(&mut Case)) -> Scenario {
        let second = Duration::from_secs(1);
        let builder = crate::scenario::<Idle<Silence>>("silence").safety(second..=second).faults(faults);
        builder.arrange(arrange).checker("few_restarts", FewRestarts::default()).build()
    }

    fn run(scenario: &Scenario, seeds: u64, jobs: usize) -> Report {
        let jobs = NonZeroUsize::new(jobs).expect("at least one job");
        let campaign = Campaign { jobs, ..Campaign::new(Base::parse("1").expect("a number"), seeds) };
        campaign.run_with_dense(scenario, Control::new(&Watchdog::new(STEP_LIMIT), &AtomicBool::new(false)))
    }

    #[test]
    fn variant_finds_what_all_seeds_miss_and_its_case_replays() {
        let scenario = restarting(Faults::swarm(), |_| {});
        let report = run(&scenario, DEFAULT_SEEDS, 1);
        let failed = &report.failures[0];
        assert_eq!((report.seeds, report.failed_seeds()), (DEFAULT_SEEDS, 0));
        assert_eq!(failed.origin("a seed".into()), "by the dense variant of a seed");
        let again = scenario.run(&failed.failure.stored.case, &mut RunOptions::default()).expect("the case fits");
        assert_eq!(again.digest, failed.failure.digest);
        assert_eq!(run(&scenario, DEFAULT_SEEDS, 3).failures[0].failure.digest, failed.failure.digest);
    }

    #[test]
    fn variants_obey_the_fault_kinds_and_arrange() {
        let excluded = restarting(Faults::none().with(FaultKind::Clog), |case| {
            assert!(case.fault_kinds().iter().all(|kind| *kind == FaultKind::Clog), "{case:?}");
        });
        for scenario in [excluded, restarting(Faults::swarm(), |case| case.plan.items.clear())] {
            let report = run(&scenario, DEFAULT_SEEDS, 1);
            assert!(report.runs() > report.seeds && report.failures.is_empty() && report.error.is_none());
        }
    }

    #[test]
    fn campaign_without_faults_or_with_few_seeds_has_no_variants() {
        assert_eq!(run(&restarting(Faults::none(), |_| {}), DEFAULT_SEEDS, 1).runs(), DEFAULT_SEEDS);
        assert_eq!(run(&restarting(Faults::swarm(), |_| {}), 20, 1).runs(), 20);
    }
}
