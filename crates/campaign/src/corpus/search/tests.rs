//! A bug that needs a restart within a short window. An unrelated edit moves the window, and the fix closes it.

use std::ops::Range;

use sim::{Checker, FaultKind, Faults, Flaw, Idle, Judgement, Observed, mix};

use super::*;
use crate::corpus::{CaseStatus, judge};
use crate::environment::{STEP_LIMIT, Watchdog};
use crate::run::Shrinking;
use crate::scenario::Scenario;
use crate::scenario::silence::Silence;

const WINDOW_MS: u64 = 100;

#[derive(Clone)]
struct NoRestartWithin {
    window_ms: Range<u64>,
    boots: [u32; 3],
}

impl Checker<Silence> for NoRestartWithin {
    fn observe(&mut self, observed: &Observed<'_, Silence>) -> Judgement {
        let boots = std::mem::replace(&mut self.boots[usize::from(observed.node.number()) - 1], observed.incarnation);
        let is_restart = boots > 0 && observed.incarnation > boots;
        let is_within = self.window_ms.contains(&(observed.time.as_nanos() / 1_000_000));
        Judgement::holds_if(!(is_restart && is_within), || Flaw {
            explanation: "a restart".into(),
            witnesses: Vec::new(),
        })
    }
}

fn scenario(window_ms: Range<u64>) -> Scenario {
    let length = Duration::from_secs(2);
    let builder = crate::scenario::<Idle<Silence>>("window").nodes(3..=3).safety(length..=length);
    let checker = NoRestartWithin { window_ms, boots: [0; 3] };
    builder.faults(Faults::none().with(FaultKind::Crash)).checker("no_restart", checker).build()
}

/// A project whose only stored case has a restart in the window at one second.
struct Project {
    place: Place,
    watchdog: Watchdog,
    stop: AtomicBool,
    stored: StoredCase,
}

impl Project {
    fn new(name: &str) -> Project {
        let root = std::env::temp_dir().join(format!("campaign-search-{name}-{}", std::process::id()));
        let place = Place { corpus: root.join("sim-seeds"), scratch: root.join("cases"), root };
        let (watchdog, stop, scenario) = (Watchdog::new(STEP_LIMIT), AtomicBool::new(false), scenario(1_000..1_100));
        let mut report = Campaign::new(Base::new(1), 200).run(&scenario, &watchdog, &stop, &|_| {});
        let (limits, runs) = (ShrinkLimits::from(Shrinking::new(NonZeroUsize::MIN)), Runs::new(&scenario, &watchdog));
        let (failure, _) = limits.shrink(&runs, report.failures.remove(0).failure, &stop);
        Project { place, stored: with_origin(&failure, "a test"), watchdog, stop }
    }

    fn search(&self) -> Search<'_> {
        let Project { place, stop, .. } = self;
        Search { place, jobs: NonZeroUsize::MIN, shrinking: None, seed_time: None, time: None, events: None, stop }
    }

    fn passed<'a>(&'a self, scenario: &'a Scenario) -> PassedCase<'a> {
        let (runs, mut stored) = (Runs::new(scenario, &self.watchdog), self.stored.clone());
        let (status, outcome) = judge(&runs, &mut stored);
        assert_eq!(status, CaseStatus::NoLongerFails);
        PassedCase { runs, path: "case.json".into(), stored, outcome: outcome.unwrap(), took: Duration::ZERO }
    }
}

impl Drop for Project {
    fn drop(&mut self) {
        _ = std::fs::remove_dir_all(&self.place.root);
    }
}

#[test]
fn moved_bug_is_found_wherever_it_is_and_its_new_case_fails() {
    let project = Project::new("moved");
    let starts_ms = (0..20).map(|number| 200 + mix(7, number) % 1_600);
    for start_ms in starts_ms.filter(|start_ms| start_ms.abs_diff(1_000) >= WINDOW_MS) {
        let edited = scenario(start_ms..start_ms + WINDOW_MS);
        let case = project.passed(&edited);
        let Verdict::Found(again) = project.search().run(&case) else { panic!("the bug at {start_ms} ms was missed") };
        assert!(!again.is_expected);
        assert!(matches!(judge(&case.runs, &mut again.case()).0, CaseStatus::Failed(_)), "{start_ms} ms");
    }
}

#[test]
fn fixed_bug_passes_and_only_the_first_campaign_searches() {
    let (project, fixed) = (Project::new("fixed"), scenario(0..0));
    let case = project.passed(&fixed);
    let hurried = Search { time: Some(Duration::ZERO), ..project.search() };
    assert!(matches!(hurried.finish(&case, None), Some(Verdict::NotFound(Tried { is_cut_short: true, .. }))));

    let Some(Verdict::NotFound(tried)) = project.search().finish(&case, None) else { panic!("the fix was refused") };
    assert!(tried.variations > 0 && tried.new_runs.is_some() && !tried.is_cut_short, "{tried}");
    assert!(project.search().finish(&case, None).is_none());
}
