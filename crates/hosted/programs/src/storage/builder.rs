//! The settings of a crash test, and its scenario.

use std::time::Duration;

use campaign::{Builder, Scenario, default_arrange};
use sim::knobs::FAILED_PAGES_PPM;
use sim::{AllReturn, CRASH_MODEL, Checks, CrashModel, FaultKind, Plans, SIGTERM_PPM, Shared};

use super::driver::{AsyncEngine, BlockingEngine, FOLDER, OpenFn, drive};
use super::engine::{AsyncKeyValue, KeyValue};
use super::judge::{CRASH_IN_COMMIT, PROPERTIES, RECOVERY_CHECKED, StorageChecker, at_first_start};
use super::plan::{self, EMPTY_FOLDER};
use super::step::{ACKNOWLEDGED, COMMITS, OPENS, WorkloadProgress};
use super::workload::{BATCH_KEYS, KNOBS, SCALE};
use crate::builder::program::{Program, blocking_program};
use crate::host::Hosted;
use crate::host::context::HostContext;
use crate::launch::setup::Setup;
use crate::run_state::StateSlot;
use crate::vocabulary::Vocabulary;

/// Starts the crash test of an engine. `sim-seeds/NAME` contains its stored cases.
pub fn test<E: KeyValue + 'static>(name: &str) -> CrashTest {
    CrashTest::new(name, BlockingEngine::<E>::open)
}

/// Starts the crash test of an async engine. `sim-seeds/NAME` contains its stored cases.
pub fn test_async<E: AsyncKeyValue + 'static>(name: &str) -> CrashTest {
    CrashTest::new(name, AsyncEngine::<E>::open)
}

/// Builds a crash test; [`test`](test()) or [`test_async`] creates it. `K` are the checks that [`scenario`](Self::scenario) has added.
#[must_use = "call `check` to run the test"]
pub struct CrashTest<K: Checks<Vocabulary> = ()>(Program<K, AllReturn>);

impl CrashTest {
    fn new(name: &str, open: OpenFn) -> CrashTest {
        let mut program = blocking_program::<()>(name, move |place| drive(open, &place))
            .nodes(1..=1)
            .allow_caught_panics("")
            // The workload reopens its store all the time. That is no crash loop, and a back-off would leave it no time to write.
            .plans(sim::without_back_off(Plans::classic()))
            .survival(AllReturn);
        program.setups.of_other_nodes = Some(Box::new(|_, shared| setup(shared)));
        CrashTest(program).scale(1).scenario(|builder| {
            let builder = default_arrange(builder, plan::with_some_first_starts);
            KNOBS
                .into_iter()
                .fold(builder, |builder, (name, values)| builder.knob_octaves(name, values))
                .about("A storage engine keeps its acknowledged batches through crashes and disk errors.")
                .knob(EMPTY_FOLDER, 0..=1)
                .knob(CRASH_MODEL, CrashModel::Ext4.to_knob()..=CrashModel::Posix.to_knob())
                // A writeback would hide a missing sync.
                .knob(sim::WRITEBACK, 0..=0)
                // The node has no handler. The signal would only keep a stop from striking between two writes.
                .knob(SIGTERM_PPM, 0..=0)
                // Hardly any engine without direct I/O survives this, so it would hide all other failures.
                .knob(FAILED_PAGES_PPM, 0..=0)
                .safety(Duration::from_secs(1)..=Duration::from_secs(2))
                .faults(plan::faults())
                .triggers(&[OPENS, COMMITS, ACKNOWLEDGED])
                .goals(&[ACKNOWLEDGED, CRASH_IN_COMMIT, RECOVERY_CHECKED])
                // A bug of the first start is quickly found, and must not hide the others.
                .keep_going(true)
        })
    }
}

impl<K: Checks<Vocabulary>> CrashTest<K> {
    /// Uses one model of a crash in all fresh seeds. By default each seed draws one.
    pub fn crash_model(self, model: CrashModel) -> Self {
        CrashTest(self.0.crash_model(model))
    }

    /// Multiplies the batches and the keys of each seed, and keeps its number of faults. An engine with large buffers needs this to
    /// flush or compact at all.
    ///
    /// # Panics
    /// If the factor is not between 1 and 1000.
    #[track_caller]
    pub fn scale(self, factor: u32) -> Self {
        assert!((1..=1000).contains(&factor), "expected a scale of 1 to 1000; received {factor}");
        self.scenario(|builder| builder.knob(SCALE, factor.into()..=factor.into()))
    }

    /// Gives each batch one write, for an engine without atomic batches.
    pub fn single_writes(self) -> Self {
        self.scenario(|builder| builder.knob(BATCH_KEYS, 1..=1))
    }

    /// Excludes one fault kind, such as [`FaultKind::NoSpace`], so no seed uses it.
    pub fn without(self, kind: FaultKind) -> Self {
        CrashTest(self.0.without(kind))
    }

    /// Begins all fresh seeds with a durable store, and ignores the properties `first_start_*`. Use it while the creation of a store has a
    /// known bug.
    pub fn without_first_start(self) -> Self {
        self.scenario(|builder| {
            let builder = default_arrange(builder, plan::without_first_start);
            PROPERTIES.into_iter().fold(builder, |builder, name| builder.ignore_property(at_first_start(name)))
        })
    }

    /// Begins all fresh seeds with an empty folder. With [`must_fail`](Self::must_fail), it tells you when a known bug of the first
    /// start is gone.
    pub fn only_first_start(self) -> Self {
        self.scenario(|builder| default_arrange(builder, plan::with_first_start))
    }

    /// Ignores a property, such as `durability` for an engine that does not sync each commit. Its name at a first start is ignored too.
    /// The module `storage` lists the properties.
    pub fn ignore_property(self, name: &str) -> Self {
        let twin = PROPERTIES.contains(&name).then(|| at_first_start(name));
        self.scenario(|builder| twin.into_iter().chain([name]).fold(builder, Builder::ignore_property))
    }

    /// Expects a failure with this signature, such as `orders::first_start_opens`.
    pub fn must_fail(self, signature: &'static str) -> Self {
        self.scenario(|builder| builder.must_fail(signature))
    }

    /// Changes the scenario by any method of its [`Builder`], for example to set a knob of the workload.
    ///
    /// The test needs one node, no clients and no pauses. [`Builder::arrange`] replaces its own changes to the plan.
    pub fn scenario<L: Checks<Vocabulary>>(
        self,
        change: impl FnOnce(Builder<Hosted, Hosted, K, AllReturn>) -> Builder<Hosted, Hosted, L, AllReturn>,
    ) -> CrashTest<L> {
        CrashTest(self.0.scenario(change))
    }

    /// Returns the finished scenario, as [`Program::build`] does.
    ///
    /// # Panics
    /// Panics if an ignored property does not exist.
    #[track_caller]
    pub fn build(self) -> Scenario {
        self.judged().build()
    }

    /// Builds the scenario and [checks](Scenario::check) it. On other platforms than Linux on x86-64, it prints that it skips the
    /// test, or fails if the variable `CI` is set.
    ///
    /// # Panics
    /// Panics if the check fails.
    #[track_caller]
    pub fn check(self) {
        self.judged().check();
    }

    fn judged(self) -> Program<(K, StorageChecker), AllReturn> {
        self.0.scenario(|builder| builder.checks(StorageChecker::default()))
    }
}

/// Tells a process where the last one has ended.
fn setup(shared: &Shared) -> Setup {
    let progress = HostContext::of(shared).states.progress::<WorkloadProgress>().and_then(StateSlot::lock);
    let progress = progress.map(|progress| *progress).unwrap_or_default();
    Setup::new().dir(FOLDER).args(progress.to_arguments())
}
