//! Checks that the help of idle cores has changed no result. A checker may read a thread-local of its test, or share a static with another run.

use sim::{Digest, Evaluated, Learned};

use crate::report::Run;
use crate::run::RunError;

/// What a run on an idle core has tested. The thread of the test must see the same.
pub(super) struct Witness {
    index: u64,
    learned: Learned,
    seen: Option<(Digest, Vec<Evaluated>)>,
}

impl Witness {
    pub(super) fn of(index: u64, run: &Result<Run, RunError>) -> Witness {
        let learned = run.as_ref().map(|run| run.outcome.learned.clone()).unwrap_or_default();
        Witness {
            index,
            learned,
            seen: run.as_ref().ok().map(|run| (run.outcome.digest, run.outcome.properties.clone())),
        }
    }

    /// Whether the seed tests the same when `run` repeats it, with its index and what it has learned.
    pub(super) fn repeats(&self, run: impl FnOnce(u64, &Learned) -> Result<Run, RunError>) -> bool {
        self.seen == Witness::of(self.index, &run(self.index, &self.learned)).seen
    }
}

#[cfg(test)]
mod tests {
    use std::cell::Cell;
    use std::sync::OnceLock;
    use std::sync::atomic::{AtomicBool, Ordering};
    use std::time::Duration;

    use super::super::{Campaign, Control};
    use crate::environment::cores::Cores;
    use crate::environment::{Base, STEP_LIMIT, Watchdog};
    use crate::report::Report;
    use crate::scenario::silence::Silence;

    thread_local! {
        static IS_TEST: Cell<bool> = const { Cell::new(false) };
    }

    /// It judges only on the thread of its test. On another one it calls a function.
    #[derive(Clone)]
    struct NeedsItsThread(fn());

    impl sim::Checker<Silence> for NeedsItsThread {
        fn observe(&mut self, _: &sim::Observed<'_, Silence>) -> sim::Judgement {
            if IS_TEST.get() {
                return sim::Judgement::Holds;
            }
            self.0();
            sim::Judgement::Irrelevant
        }
    }

    /// Returns the reports of the same seeds with idle cores and without. They end only after an idle core has run one.
    fn with_help(elsewhere: fn()) -> (Report, Report) {
        IS_TEST.set(true);
        let scenario =
            crate::scenario::<sim::Idle<Silence>>("silence").checker("thread", NeedsItsThread(elsewhere)).build();
        let (cores, watchdog) = (Cores::new(4, Duration::ZERO), Watchdog::new(STEP_LIMIT));
        let campaign = Campaign::new(Base::parse("1").expect("a number"), u64::MAX);
        let (stop, helped_at) = (AtomicBool::new(false), OnceLock::new());
        let watch = |report: &Report| _ = (!IS_TEST.get()).then(|| helped_at.set(report.seeds));
        let is_enough = |report: &Report| helped_at.get().is_some_and(|seeds| report.seeds >= seeds + 50);
        let control = Control { progress: &watch, is_enough: &is_enough, ..Control::new(&watchdog, &stop) };
        let run = |cores| campaign.run_with(&scenario, Control { cores, ..control });
        (run(Some(&cores)), run(None))
    }

    #[test]
    fn failure_that_needs_another_thread_is_only_a_warning() {
        let (helped, alone) = with_help(|| panic!("on another thread"));
        assert_eq!((helped.digest, helped.failures.len(), helped.error), (alone.digest, 0, None));
        assert_eq!((helped.unrepeated.is_some(), alone.unrepeated), (true, None));
    }

    #[test]
    fn checker_that_is_blind_on_another_thread_still_sees_all_seeds() {
        let (helped, alone) = with_help(|| ());
        assert_eq!(helped.properties, alone.properties);
    }

    #[test]
    fn idle_cores_are_used_and_change_no_result() {
        let scenario = crate::scenario::<sim::Idle<Silence>>("silence").build();
        let run = |count: usize| {
            let (cores, were_all_used) = (Cores::new(count, Duration::ZERO), AtomicBool::new(false));
            let _own = cores.take();
            let watch =
                |_: &Report| _ = were_all_used.fetch_or(cores.take_idle(Duration::ZERO).is_none(), Ordering::Relaxed);
            let (watchdog, stop) = (Watchdog::new(STEP_LIMIT), AtomicBool::new(false));
            let campaign = Campaign::new(Base::parse("1").expect("a number"), 100);
            let control = Control { progress: &watch, cores: Some(&cores), ..Control::new(&watchdog, &stop) };
            let report = campaign.run_with(&scenario, Control { is_enough: &|it| it.seeds >= 60, ..control });
            (report.seeds, report.events, report.digest, were_all_used.into_inner())
        };
        let alone = run(1);
        assert_eq!((alone.0, alone.3), (60, true));
        assert_eq!(run(2), alone);
    }
}
