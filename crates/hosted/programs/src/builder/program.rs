//! The builder for a hosted program.

use std::ffi::OsStr;
use std::mem::{self, ManuallyDrop};
use std::ops::RangeInclusive;
use std::panic::Location;
use std::path::PathBuf;
use std::process::Termination;
use std::sync::Arc;
use std::thread;
use std::time::Duration;

use campaign::{
    Builder, Scenario, boxed, refusing_given_seeds, resolve_date, settled_by, skip_test, with_real_inputs, with_search,
};
use fault_sweep::SweepSearch;
use oracle::bank::{Balanced, Bank};
use oracle::isolation::{Isolation, Level};
use oracle::linearizability::Model;
use os::message::{Exit, Subject};
use serde::Serialize;
use serde::de::DeserializeOwned;
use sim::knobs::DATE_S;
use sim::labels::is_reserved;
use sim::scripting::wait_for_clients_at;
use sim::{
    BoxedChecks, BoxedSurvival, CRASH_MODEL, Checker, Checks, CrashModel, Fact, FaultKind, Liveness, LivenessProperty,
    Plans, Property, Script, StaticMajority, Survival, THREAD_SCHEDULE, ThreadSchedule,
};

use super::eventually::Eventually;
use super::start::StartupSettings;
use super::supervised::ClusterStartup;
use crate::checks::answers::AnswerCounter;
use crate::checks::assertions::{self, AssertionChecker};
use crate::checks::linearizability::Linearizable;
use crate::checks::malformed;
use crate::context::{ProgramContext, version_position};
use crate::diagnostics::ending::failure_of;
use crate::host::blueprint::{BootArguments, ProcessBlueprint, SetupFn, Setups, SupervisedProcesses};
use crate::host::context::{FreshContext, HostContext, exported_files, is_stranded};
use crate::host::{Hosted, choices, real_files};
use crate::launch::fingerprints;
use crate::launch::inputs::RealFileTree;
use crate::launch::layout::ClusterLayout;
use crate::launch::nurseries::{self, RelaunchCommand};
use crate::launch::setup::Setup;
use crate::record;
use crate::run_state::RunState;
use crate::supervision::known::KnownFailure;
use crate::supervision::sign::ReadySignal;
use crate::vocabulary::Vocabulary;

const OUTDATED_CAPTURES: &str = "this test builds the program again, but its nodes keep the values that the closures captured the \
                                 first time: pass these by a `Setup` or a knob, or build the program once";

/// The virtual time for a client's script. It lets a `connect` give up, which takes Linux 127 s.
const CLIENT_SCRIPT_MAX: Duration = Duration::from_secs(300);

const ONE_CLIENT: &str =
    "expected either `clients` or `client_script`: for several clients, use `clients` and `script`";

type LinkedFn = dyn Fn(ProgramContext) -> Exit + Send + Sync;

/// What a process runs.
pub(crate) enum EntryPoint {
    /// A function, which returns why it has ended.
    Linked(Box<LinkedFn>),
    Executable(PathBuf),
    /// Nothing, unless its set-up names an executable.
    Idle,
}

/// Builds a scenario from an async program; [`program`], [`blocking_program`], [`executable`] or [`cluster`](crate::builder::group::cluster) creates it.
pub struct Program<K = (), V = StaticMajority>
where
    K: Checks<Vocabulary>,
    V: Survival<Vocabulary>,
{
    builder: Builder<Hosted, Hosted, K, V>,
    layout: ClusterLayout,
    pub(crate) setups: Setups,
    mains: EntryPoints,
    plans: Plans,
    pub(super) start: StartupSettings,
    driver: Driver,
}

/// What decides the faults of a run. A second one would silently replace the first, with all its assertions.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Driver {
    Seed,
    Script,
    Client,
}

/// The code that runs in the processes of a scenario.
struct EntryPoints {
    /// The versions of each group, or the one program of all nodes.
    nodes: Vec<Vec<EntryPoint>>,
    client: EntryPoint,
    /// Parts of the messages of the panics that the program may catch.
    allowed_panics: Vec<String>,
}

/// Starts a scenario whose nodes run an async function, each in a runtime of tokio with one thread.
///
/// A node must not end by itself: the run fails if its function returns. There are two exceptions. After `SIGTERM` it may return `Ok`,
/// or exit with the code 0 or 143. After a failed disk request it may also end with an error.
pub fn program<F>(name: &str, main: impl Fn(ProgramContext) -> F + Send + Sync + 'static) -> Program
where
    F: Future<Output: Termination>,
{
    blocking_program(name, move |place| block_on(main(place)))
}

/// Starts a scenario whose nodes run an ordinary function. It may create runtimes and threads of its own.
pub fn blocking_program<T: Termination>(
    name: &str,
    main: impl Fn(ProgramContext) -> T + Send + Sync + 'static,
) -> Program {
    Program::new(name, ClusterLayout::default(), vec![vec![main_of_node(main)]], Vec::new())
}

/// Starts a scenario whose nodes run an executable as it is, in any language. A name without a slash is searched in the `PATH` of the node.
///
/// The [set-up](Program::setup) gives it its arguments. It must be built for x86-64. The guide `docs/guides/servers/executables.md` has the
/// details.
pub fn executable(name: &str, path: impl Into<PathBuf>) -> Program {
    Program::new(name, ClusterLayout::default(), vec![vec![EntryPoint::Executable(path.into())]], Vec::new())
}

/// Lets supervisors choose what each boot runs.
pub fn with_supervisors<K, V>(mut program: Program<K, V>, supervised: SupervisedProcesses) -> Program<K, V>
where
    K: Checks<Vocabulary>,
    V: Survival<Vocabulary>,
{
    program.setups.supervised = Some(supervised);
    program
}

pub(crate) fn main_of_node<T: Termination>(main: impl Fn(ProgramContext) -> T + Send + Sync + 'static) -> EntryPoint {
    let returned = || Exit::new("returned from its main function".into(), 0);
    EntryPoint::Linked(Box::new(move |place| failure_of(main(place)).unwrap_or_else(returned)))
}

pub(crate) fn block_on<F: Future>(future: F) -> F::Output {
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build();
    // The drop of a runtime waits for its blocking tasks. One without an end would hide the panic or error that ends the future.
    let runtime = ManuallyDrop::new(runtime.expect("a simulated operating system refuses no runtime"));
    let output = runtime.block_on(future);
    ManuallyDrop::into_inner(runtime).shutdown_timeout(Duration::from_secs(1));
    output
}

impl Program {
    pub(crate) fn new(
        name: &str,
        layout: ClusterLayout,
        nodes: Vec<Vec<EntryPoint>>,
        of_groups: Vec<Option<SetupFn>>,
    ) -> Program {
        // Calls of real processes take longer than those of simulated ones, so there are fewer.
        let builder = campaign::scenario::<Hosted>(name).clients::<Hosted>(0..=0).operations(1..=100).bursts(true);
        let mains = EntryPoints { nodes, client: EntryPoint::Idle, allowed_panics: Vec::new() };
        let setups = Setups { of_groups, ..Setups::default() };
        Program {
            builder,
            layout,
            setups,
            mains,
            plans: Plans::default(),
            start: StartupSettings::default(),
            driver: Driver::Seed,
        }
    }
}

impl<K, V> Program<K, V>
where
    K: Checks<Vocabulary>,
    V: Survival<Vocabulary>,
{
    /// Sets the number of nodes. Each seed selects one from the range. In a [`cluster`](crate::builder::group::cluster), each group has its own.
    #[must_use]
    pub fn nodes(self, count: RangeInclusive<u16>) -> Self {
        self.scenario(|builder| builder.nodes(count))
    }

    /// Sets the arguments, variables, working folder and initial files of each node. A group can have [its own](crate::builder::group::Group::setup)
    /// in place of this one.
    ///
    /// The function runs before each boot, outside of the simulation. So it can read real files and the variables of the host. It
    /// must return the same for the same context, or a seed cannot be replayed.
    #[must_use]
    pub fn setup(mut self, setup: impl Fn(&ProgramContext) -> Setup + Send + Sync + 'static) -> Self {
        self.setups.of_other_nodes = Some(Box::new(move |place, _| setup(place)));
        self
    }

    /// Sets the [set-up](Self::setup) of each client.
    #[must_use]
    pub fn client_setup(mut self, setup: impl Fn(&ProgramContext) -> Setup + Send + Sync + 'static) -> Self {
        self.setups.of_clients = Some(Box::new(move |place, _| setup(place)));
        self
    }

    /// Sets an executable and its arguments that prepare a new disk, as `initdb` does. A group can have [its own](crate::builder::group::Group::init).
    ///
    /// The command runs before the first start of a node, and again after a wipe. It has the [set-up](Self::setup) of the node, apart
    /// from the arguments. No fault strikes that machine meanwhile, and its files are durable afterwards. An exit code other than 0
    /// violates the property `init`. The scenario gets a [warm-up](Self::ready).
    ///
    /// # Panics
    /// Panics without a word.
    #[must_use]
    #[track_caller]
    pub fn init(mut self, command: impl IntoIterator<Item: AsRef<OsStr>>) -> Self {
        self.start.of_other_nodes.set_init(command.into_iter().map(|word| word.as_ref().to_owned()).collect());
        self
    }

    /// Lets a node be ready from a line that contains this text, until its process ends. By default it is ready at its boot. A group can
    /// have [its own sign](crate::builder::group::Group::ready).
    ///
    /// The scenario gets a *warm-up*: the faults and the clients begin when all nodes are ready, and many seeds
    /// [share that boot](Self::share_boots). After the heal, the nodes must [get ready again](Self::recover_within).
    #[must_use]
    pub fn ready(mut self, text: &str) -> Self {
        self.start.of_other_nodes.set_ready_line(text);
        self
    }

    /// Lets a node be [ready](Self::ready) once it listens on this port with TCP, or binds it with UDP. Loopback does not count.
    #[must_use]
    pub fn ready_port(mut self, port: u16) -> Self {
        self.start.of_other_nodes.ready = Some(ReadySignal::Port(port));
        self
    }

    /// Sets the time in which the nodes must get [ready](Self::ready), 60 s by default. It applies to the warm-up, and to the property
    /// `recovery` after the heal.
    #[must_use]
    pub fn recover_within(mut self, bound: Duration) -> Self {
        self.start.recover_within = bound;
        self
    }

    /// Sets whether seeds share their [warm-up](Self::ready), as they do by default. Such seeds start from a snapshot, and have the same
    /// knobs and numbers of nodes and clients. A campaign of *n* seeds has about √*n* boots.
    #[must_use]
    pub fn share_boots(mut self, shares_boots: bool) -> Self {
        self.start.shares_boots = shares_boots;
        self
    }

    /// Accepts a failure that you cannot fix now. The check counts its seeds and goes on, and neither shrinks nor stores it. This changes no
    /// run, so the failure still ends its own.
    #[must_use]
    pub fn known(mut self, name: &str, failure: KnownFailure) -> Self {
        self.start.known.insert(name.to_owned(), failure.0);
        self
    }

    /// Adds clients that run an async function. If it returns an error, the run fails.
    ///
    /// After the heal, a client must return, or keep getting responses to its [calls](ProgramContext::calls). Otherwise it violates
    /// the property `recovery`. So let a loop without such calls run only until [`is_healed`](ProgramContext::is_healed).
    ///
    /// # Panics
    /// Panics after [`client_script`](Self::client_script).
    #[must_use]
    #[track_caller]
    pub fn clients<F>(
        mut self,
        count: RangeInclusive<u16>,
        main: impl Fn(ProgramContext) -> F + Send + Sync + 'static,
    ) -> Self
    where
        F: Future<Output: Termination>,
    {
        assert!(self.driver != Driver::Client, "{ONE_CLIENT}");
        self.mains.client = EntryPoint::Linked(Box::new(move |place| {
            block_on(async { failure_of(main(place).await).map(os::exit) });
            record::finished();
            idle()
        }));
        self.scenario(|builder| builder.clients::<Hosted>(count))
    }

    /// Lets a function drive the run of each seed from outside: inject a fault, let time pass, wait for a node, and repair. Its panic
    /// violates the property `script`. With a [warm-up](Self::ready), it begins when the nodes are ready.
    ///
    /// Seeds then draw no faults, unless [`Builder::faults`] asks for some. The clients can [inject](ProgramContext::inject) faults too,
    /// until the function returns.
    ///
    /// # Panics
    /// Panics if the test has a script already.
    #[must_use]
    #[track_caller]
    pub fn script(self, steps: impl Fn(&mut Script<'_, Hosted>) + Send + Sync + 'static) -> Self {
        assert!(self.driver == Driver::Seed, "expected one call of `script` or `client_script`, received two");
        Program { driver: Driver::Script, ..self }.scenario(|builder| builder.script(steps))
    }

    /// Lets one client drive the run of each seed: it [injects](ProgramContext::inject) faults between its own requests. The run fails
    /// unless the client returns without an error within five minutes of virtual time.
    ///
    /// This is short for one of the [`clients`](Self::clients), and a [`script`](Self::script) that only
    /// [waits for it](Script::wait_for_clients).
    ///
    /// # Panics
    /// Panics if the test has clients or a script already.
    #[must_use]
    #[track_caller]
    pub fn client_script<F>(self, main: impl Fn(ProgramContext) -> F + Send + Sync + 'static) -> Self
    where
        F: Future<Output: Termination>,
    {
        let caller = Location::caller();
        assert!(matches!(self.mains.client, EntryPoint::Idle), "{ONE_CLIENT}");
        let program = self.clients(1..=1, main).script(move |sim| wait_for_clients_at(sim, CLIENT_SCRIPT_MAX, caller));
        Program { driver: Driver::Client, ..program }
    }

    /// Sets the number of [calls](ProgramContext::calls) for each client, 1 to 100 by default.
    #[must_use]
    pub fn operations(self, count: RangeInclusive<u32>) -> Self {
        self.scenario(|builder| builder.operations(count))
    }

    /// Excludes one fault kind, so no seed uses it.
    #[must_use]
    pub fn without(self, kind: FaultKind) -> Self {
        self.scenario(|builder| builder.without(kind))
    }

    /// Excludes each fault that ends a process: `crash`, `power_loss`, `stop` and `wipe`. This suits a system without durable state.
    #[must_use]
    pub fn without_restarts(self) -> Self {
        self.scenario(Builder::without_restarts)
    }

    /// Lets [`check`](Self::check) run fresh seeds for this real [time](Builder::time), in place of a fixed number.
    #[must_use]
    pub fn time(self, time: Duration) -> Self {
        self.scenario(|builder| builder.time(time))
    }

    /// Sets the styles of the fault plans.
    #[must_use]
    pub fn plans(self, plans: Plans) -> Self {
        Program { plans, ..self }
    }

    /// Sets the states that a crash can leave on a disk, in fresh seeds. A stored case keeps its own model.
    #[must_use]
    pub fn crash_model(self, model: CrashModel) -> Self {
        self.scenario(|builder| builder.crash_model(model))
    }

    /// Sets the wall clock at the start of fresh seeds: `"2026-03-01"`, `"2026-03-01T12:00:00Z"`, or `"today"`. By default it shows
    /// 14 November 2023. A stored case keeps its own date.
    ///
    /// With `"today"`, a certificate that was issued before the test is valid. Printed commands then fix the date by `SIM_TODAY`.
    ///
    /// # Panics
    /// Panics if the text is no such date from 1971 to 2199.
    #[must_use]
    #[track_caller]
    pub fn date(self, date: &str) -> Self {
        match resolve_date(date) {
            Ok(date_s) => self.scenario(|builder| builder.knob(DATE_S, date_s..=date_s)),
            Err(problem) => panic!("date: {problem}"),
        }
    }

    /// Turns all [choices](sim::CHOICE_PREFIX) of the simulated Linux off in fresh seeds, also `SIGTERM` and `SIGCONT`. A later
    /// [knob](Builder::knob) turns one on again.
    #[must_use]
    pub fn without_choices(self) -> Self {
        self.scenario(|builder| choices::knobs().fold(builder, |builder, (name, _)| builder.knob(name, 0..=0)))
    }

    /// Lets all fresh seeds switch threads by one policy. By default each seed draws one.
    #[must_use]
    pub fn thread_schedule(self, schedule: ThreadSchedule) -> Self {
        self.scenario(|builder| builder.knob(THREAD_SCHEDULE, schedule.to_knob()..=schedule.to_knob()))
    }

    /// Lets nodes and clients catch the panics whose message contains `text`. Each call adds a text, and `""` matches all panics.
    ///
    /// By default each panic fails the run, because a task of tokio or a thread would hide it. An allowed panic unwinds as on a
    /// real machine, and is a line of the output. It still fails the run if it ends the main function of a node or a client.
    ///
    /// If the program replaces the panic hook and does not call the one before, messages are unknown, and only `""` matches.
    #[must_use]
    pub fn allow_caught_panics(mut self, text: &str) -> Self {
        self.mains.allowed_panics.push(text.to_owned());
        self
    }

    /// Adds a safety property, checked at every step. [`check`](Self::check) runs the test.
    #[must_use]
    pub fn checker<H: Checker<Vocabulary>>(self, name: &'static str, checker: H) -> Program<(K, Property<H>), V> {
        self.scenario(|builder| builder.checker(name, checker))
    }

    /// Adds progress that the cluster must make within `bound` after the faults.
    #[must_use]
    pub fn liveness<L: Liveness<Vocabulary>>(
        self,
        name: &'static str,
        bound: Duration,
        liveness: L,
    ) -> Program<(K, LivenessProperty<L>), V> {
        self.scenario(|builder| builder.liveness(name, bound, liveness))
    }

    /// Adds a [liveness property](Self::liveness) over what the nodes know. The closure gets the latest [fact](crate::record::fact) of the
    /// type `F` from each node, in the order of the nodes. It must hold at some moment within `bound` of virtual time after the heal.
    ///
    /// The heal of such a scenario repairs all nodes, and not only a majority. A restart forgets the fact of its node, and the closure waits
    /// until each node has one. In a [`cluster`](crate::builder::group::cluster), a group that never states such a fact does not count.
    #[must_use]
    pub fn eventually<F>(
        mut self,
        name: &'static str,
        bound: Duration,
        holds: impl Fn(&[&F]) -> bool + Send + Sync + 'static,
    ) -> Program<impl Checks<Vocabulary>, V>
    where
        F: Fact + DeserializeOwned + Send + Sync + 'static,
    {
        self.start.heals_all = true;
        let eventually = Eventually::new(self.layout.clone(), holds);
        self.liveness(name, bound, eventually)
    }

    /// Demands that the recorded operations of the clients are linearizable, by a model such as
    /// [`Map`](oracle::linearizability::Map).
    #[must_use]
    pub fn linearizable<M>(self, _: M) -> Program<(K, Property<Linearizable<M>>), V>
    where
        M: Model<Operation: Serialize + DeserializeOwned, Output: Serialize + DeserializeOwned>,
    {
        self.checker("linearizability", Linearizable::default())
    }

    /// Demands this level of [isolation](oracle::isolation). Each operation that a client records is a
    /// [`Transaction`](oracle::isolation::Transaction), and its output the [`Reads`](oracle::isolation::Reads).
    #[must_use]
    pub fn isolation(self, level: Level) -> Program<(K, Property<Isolation>), V> {
        self.scenario(|builder| builder.isolation(level))
    }

    /// Demands that each read of a [bank](oracle::bank) shows its total, and no negative balance. Each answer that a client records is a
    /// [`Reply`](oracle::bank::Reply).
    #[must_use]
    pub fn bank(self, bank: Bank) -> Program<(K, Property<Balanced>), V> {
        self.scenario(|builder| builder.bank(bank))
    }

    /// Sets the faults that the cluster must survive. By default a majority of the nodes stays up; of one or two nodes, one at a
    /// time goes down.
    ///
    /// In a [`cluster`](crate::builder::group::cluster), this one budget sees all nodes, and replaces [those of the groups](crate::builder::group::Group::survival).
    #[must_use]
    pub fn survival<W: Survival<Vocabulary>>(self, survival: W) -> Program<K, W> {
        self.scenario(|builder| builder.survival(survival))
    }

    /// Changes the scenario by any method of its [`Builder`].
    #[must_use]
    pub fn scenario<L, W>(
        self,
        change: impl FnOnce(Builder<Hosted, Hosted, K, V>) -> Builder<Hosted, Hosted, L, W>,
    ) -> Program<L, W>
    where
        L: Checks<Vocabulary>,
        W: Survival<Vocabulary>,
    {
        let Program { builder, layout, setups, mains, plans, start, driver } = self;
        Program { builder: change(builder), layout, setups, mains, plans, start, driver }
    }

    /// Returns the finished scenario.
    ///
    /// Nodes run in copies of this program. A copy runs the same code as far as this call, and never returns from it.
    ///
    /// # Panics
    /// Panics if the number of [nodes](Self::nodes) is not that of the groups, or if an
    /// [ignored property](Builder::ignore_property) or a [choice](sim::CHOICE_PREFIX) does not exist. Also panics for a mistake in a
    /// [known failure](Self::known).
    #[track_caller]
    pub fn build(self) -> Scenario {
        self.scenario(boxed).build_boxed()
    }

    /// Builds the scenario and [checks](Scenario::check) it. On other platforms than Linux on x86-64, it prints that it skips the
    /// test, or fails if the variable `CI` is set.
    ///
    /// This runs the test. [`checker`](Self::checker) only adds a property to it.
    ///
    /// # Panics
    /// Panics if the check fails.
    #[track_caller]
    pub fn check(self) {
        self.scenario(boxed).check_boxed();
    }
}

// Nothing here is generic, so the engine is compiled in this crate and not in each test.
impl Program<BoxedChecks<Vocabulary>, BoxedSurvival<Vocabulary>> {
    #[track_caller]
    fn build_boxed(self) -> Scenario {
        let Program { builder, layout, mut setups, mains, plans, start, .. } = self;
        let plans = if start.heals_all { sim::healing_all(plans) } else { plans };
        let starts = ClusterStartup::new(start, &layout);
        let (builder, plans) = (starts.add_checks(builder), starts.plans(plans));
        setups.supervised = setups.supervised.or_else(|| starts.supervised());
        let supervised = setups.supervised.iter().flat_map(|supervised| &supervised.executables);
        let folders = setups.supervised.as_ref().and_then(|supervised| supervised.folders.clone());
        let has_executables = folders.is_some() || mains.executables().chain(supervised.clone()).next().is_some();
        let is_executable = |main: &EntryPoint| matches!(main, EntryPoint::Executable(_));
        let are_executables = mains.nodes.iter().map(|versions| versions.iter().map(is_executable).collect()).collect();
        // With this knob, the report of a failure tells whether it also happens on ext4.
        let builder = builder.default_knob(CRASH_MODEL, 0..=0).plans(plans);
        let copies = setups.supervised.as_ref().map(|supervised| supervised.copies.clone()).unwrap_or_default();
        let versions = fingerprints::versions(mains.executables().chain(supervised), &copies);
        let builder = choices::declare(builder, has_executables).with_executables(has_executables);
        let has_linked_clients = matches!(mains.client, EntryPoint::Linked(_));
        // A warm-up brings its own property `recovery`.
        let answers = AnswerCounter::new(has_linked_clients && !starts.has_warm_up());
        let can_have_init = has_executables && layout.hosts.is_none();
        let fresh = FreshContext { can_have_init, has_linked_clients, malformed_records: RunState::default() };
        let scenario = builder.checks((answers, AssertionChecker, fresh)).build();
        let is_scripted = scenario.spec().is_scripted;
        let scenario = scenario.with_context(|context| {
            context.awaited_clients = has_linked_clients.then_some(is_stranded);
            context.shared_files = Some(exported_files);
            if is_scripted {
                context.wording = Arc::new(layout.wording());
            }
        });
        let scenario = match starts.accept(scenario) {
            Ok(scenario) => with_search(settled_by(scenario, malformed::settle), SweepSearch::default()),
            // Not in a closure: the panic would report its location in place of the caller's.
            Err(mistake) => panic!("{mistake}"),
        };
        let (from_path, local_data) =
            setups.supervised.as_ref().map(|it| (it.from_path.clone(), it.local_data.clone())).unwrap_or_default();
        let scenario = if has_executables {
            let (inputs, watch) = real_files::watch(
                versions,
                RealFileTree { folders: folders.unwrap_or_default(), local_data, from_path },
            );
            with_real_inputs(scenario, inputs)
                .with_context(|it| HostContext::edit(&mut it.shared).real_files = Some(watch))
        } else {
            scenario
        };
        let (name, spec) = (scenario.name(), scenario.spec());
        if let Some(refusal) = choices::refusal(&spec.knobs) {
            panic!("scenario `{name}`: {refusal}");
        }
        assert!(
            !layout.has_groups() || spec.nodes == layout.nodes(),
            "scenario `{name}`: its groups have {:?} nodes, so it cannot have {:?}: set the number in each group",
            layout.nodes(),
            spec.nodes
        );
        let has_captures = mains.capture_values();
        if nurseries::program_of_copy().is_some_and(|program| program == name) {
            mains.serve();
        }
        let knobs = spec.knobs.iter().map(|knob| knob.name.clone()).filter(|knob| !is_reserved(knob)).collect();
        let route = RelaunchCommand::here(name);
        let is_outdated = route.is_taken_again() && has_captures;
        let blueprint =
            ProcessBlueprint { layout, setups, knobs, has_executables, are_executables, route }.register(name);
        let scenario = scenario.with_context(|it| HostContext::edit(&mut it.shared).blueprint = Some(blueprint));
        if is_outdated { refusing_given_seeds(scenario, OUTDATED_CAPTURES) } else { scenario }
    }

    #[track_caller]
    fn check_boxed(self) {
        let layout = self.layout.clone();
        let scenario = self.build_boxed();
        if !os::IS_SUPPORTED {
            skip_test(scenario.name(), &format!("only Linux on x86-64 can run it; {}", os::OTHER_MACHINES));
        } else if nurseries::program_of_copy().is_none() {
            if layout.has_groups() {
                // Reports name nodes by their ids. A test runner shows this line above that of a failure.
                println!("sim: the nodes of {} are {layout}", scenario.name());
            }
            scenario.check();
        }
    }
}

impl EntryPoints {
    fn all(&self) -> impl Iterator<Item = &EntryPoint> {
        self.nodes.iter().flatten().chain([&self.client])
    }

    fn executables(&self) -> impl Iterator<Item = &PathBuf> {
        self.all().filter_map(|main| if let EntryPoint::Executable(path) = main { Some(path) } else { None })
    }

    fn closures(&self) -> impl Iterator<Item = &LinkedFn> {
        self.all().filter_map(|main| if let EntryPoint::Linked(function) = main { Some(&**function) } else { None })
    }

    fn capture_values(&self) -> bool {
        self.closures().any(|closure| size_of_val(closure) > 0)
    }

    fn serve(self) {
        os::watch_captures(self.closures());
        let is_sdk_silent = self.closures().next().is_some() && os::has_open(assertions::DECOY);
        // A drop would change the captured values, which looks like the work of the program.
        let mut entry_points = ManuallyDrop::new(self);
        os::serve(Box::new(move |boot_arguments| {
            if is_sdk_silent {
                return assertions::USED_EARLY.to_owned();
            }
            entry_points.run(postcard::from_bytes(&boot_arguments).expect("the engine sends `BootArguments`"))
        }));
    }

    /// Runs the program of this process to its end. Returns only if it cannot start, with the reason.
    fn run(&mut self, BootArguments { place, mut launch }: BootArguments) -> String {
        os::watch_panics(mem::take(&mut self.allowed_panics), || {
            let of_node =
                |place: &ProgramContext| self.nodes.get(place.group.unwrap_or(0))?.get(version_position(place));
            let main = match &place {
                Some(place) if place.is_client => Some(&self.client),
                Some(place) => of_node(place),
                None => Some(&EntryPoint::Idle),
            };
            // A scenario file can have further groups with the suite of a stored case. Each of its groups is idle.
            let is_idle = || self.nodes.iter().flatten().all(|main| matches!(main, EntryPoint::Idle));
            let main = main.or_else(|| is_idle().then_some(&EntryPoint::Idle));
            let main = main.expect("two different scenarios of one test need different names");
            let replaced = launch.executable.take().map(|path| EntryPoint::Executable(path.into()));
            #[cfg(feature = "scenario-file")]
            let client = launch.client.take();
            match launch.carry_out() {
                Ok(()) => {}
                // Only a supervised process replaces its program.
                Err(error) if replaced.is_some() && !os::has_disk_error() => {
                    os::cannot_start(Subject::Folder, error.to_string(), "choose a folder that its user may enter")
                }
                Err(error) => return error.to_string(),
            }
            #[cfg(feature = "scenario-file")]
            if let Some(client) = client {
                os::exit(failure_of(client.run()).unwrap_or(Exit::new("has prepared the service".into(), 0)));
            }
            os::exit(match replaced.as_ref().unwrap_or(main) {
                EntryPoint::Linked(function) => function(place.expect("a process without a place is idle")),
                EntryPoint::Executable(path) => os::exec(path),
                EntryPoint::Idle => idle(),
            })
        })
    }
}

fn idle() -> ! {
    loop {
        thread::park();
    }
}
