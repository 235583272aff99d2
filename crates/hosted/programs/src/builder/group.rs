//! Groups of nodes that run different programs.

use std::ffi::OsStr;
use std::ops::RangeInclusive;
use std::path::PathBuf;
use std::process::Termination;

use sim::{AllReturn, FaultKind, Rollback, StaticMajority, Survival, Versions, interned};

use super::budgets::{EachGroup, GroupSurvivalBudget};
use super::program::{EntryPoint, Program, block_on, main_of_node};
use super::start::{self, GroupStartup};
use super::version::{self, Version};
use crate::context::ProgramContext;
use crate::host::blueprint::SetupFn;
use crate::launch::layout::ClusterLayout;
use crate::launch::setup::Setup;
use crate::supervision::known::{KnownFailure, KnownFailureRule};
use crate::supervision::sign::ReadySignal;
use crate::vocabulary::Vocabulary;

/// Nodes of a [`cluster`] that run one program, under one name.
///
/// The name of a group `db` resolves to all its nodes, and `db1`, `db2`, … to one each.
#[must_use]
pub struct Group {
    name: String,
    count: RangeInclusive<u16>,
    /// One for each version, or the only one.
    mains: Vec<EntryPoint>,
    versions: Vec<String>,
    rollback: Rollback,
    setup: Option<SetupFn>,
    budget: GroupSurvivalBudget,
    start: GroupStartup,
    pub(super) preset: Preset,
}

/// What a ready-made group has beyond the settings of any other.
#[derive(Default)]
pub(super) struct Preset {
    /// The set-up of the group adds to it.
    pub(super) base: Setup,
    pub(super) without: Vec<FaultKind>,
    pub(super) known: Vec<(&'static str, KnownFailureRule)>,
}

impl Group {
    /// Creates a group whose nodes run an async function, as those of a [`program`](crate::builder::program::program()) do. Each seed selects their
    /// number from the range.
    pub fn new<F>(
        name: &str,
        count: RangeInclusive<u16>,
        main: impl Fn(ProgramContext) -> F + Send + Sync + 'static,
    ) -> Group
    where
        F: Future<Output: Termination>,
    {
        Group::blocking(name, count, move |place| block_on(main(place)))
    }

    /// Creates a group whose nodes run an ordinary function, as those of a [`blocking_program`](crate::builder::program::blocking_program) do.
    pub fn blocking<T: Termination>(
        name: &str,
        count: RangeInclusive<u16>,
        main: impl Fn(ProgramContext) -> T + Send + Sync + 'static,
    ) -> Group {
        Group::with_main(name, count, main_of_node(main))
    }

    /// Creates a group whose nodes run an [`executable`](crate::builder::program::executable).
    pub fn executable(name: &str, count: RangeInclusive<u16>, path: impl Into<PathBuf>) -> Group {
        Group::with_main(name, count, EntryPoint::Executable(path.into()))
    }

    /// Creates a group whose nodes get upgrades, one after another, and keep their disks. The oldest
    /// version comes first.
    ///
    /// ```no_run
    /// # use squall_async::{Group, Rollback, Version, cluster};
    /// let versions = [Version::executable("1.4", "/opt/db-1.4/db"), Version::executable("next", "target/debug/db")];
    /// cluster("db", [Group::with_versions("db", 3..=3, versions).rollback(Rollback::WhileMixed)]).check();
    /// ```
    ///
    /// If the group can have fewer than three nodes, its default [budget](Self::survival) is [`AllReturn`]. The guide
    /// `docs/guides/servers/upgrades.md` has the details.
    ///
    /// # Panics
    /// Panics without a version, or unless their names are distinct, and have 1 to 40 letters, digits, `.`, `_`, `+` and `-`.
    #[track_caller]
    pub fn with_versions(name: &str, count: RangeInclusive<u16>, versions: impl IntoIterator<Item = Version>) -> Group {
        let (versions, mains): (Vec<_>, _) = versions.into_iter().map(|Version { name, main }| (name, main)).unzip();
        assert!(!versions.is_empty(), "group {name:?}: expected at least one version");
        for (position, version) in versions.iter().enumerate() {
            if let Err(error) = version::check_next(version, &versions[..position]) {
                panic!("group {name:?}: {error}");
            }
        }
        let has_no_spare = *count.start() < 3;
        let group = Group { mains, versions, ..Group::with_main(name, count, EntryPoint::Idle) };
        // The default budget would withhold an upgrade while the other node has any fault.
        if has_no_spare { group.survival(AllReturn) } else { group }
    }

    pub(crate) fn with_main(name: &str, count: RangeInclusive<u16>, main: EntryPoint) -> Group {
        let (mains, budget) = (vec![main], GroupSurvivalBudget::new(StaticMajority));
        Group {
            name: name.to_owned(),
            count,
            mains,
            versions: Vec::new(),
            rollback: Rollback::Never,
            setup: None,
            budget,
            start: GroupStartup::default(),
            preset: Preset::default(),
        }
    }

    /// Sets when a node may return to [the version](Self::with_versions) before. By default it never does.
    pub fn rollback(self, rollback: Rollback) -> Group {
        Group { rollback, ..self }
    }

    /// Sets the [set-up](Program::setup) of this group's nodes.
    pub fn setup(self, setup: impl Fn(&ProgramContext) -> Setup + Send + Sync + 'static) -> Group {
        let base = self.preset.base.clone();
        Group { setup: Some(Box::new(move |place, _| setup(place).on_top_of(&base))), ..self }
    }

    /// Sets the [command that prepares a new disk](Program::init) of this group's nodes.
    ///
    /// # Panics
    /// Panics without a word.
    #[track_caller]
    pub fn init(mut self, command: impl IntoIterator<Item: AsRef<OsStr>>) -> Group {
        self.start.set_init(command.into_iter().map(|word| word.as_ref().to_owned()).collect());
        self
    }

    /// Lets a node of this group be [ready](Program::ready) from a line that contains this text.
    pub fn ready(mut self, text: &str) -> Group {
        self.start.set_ready_line(text);
        self
    }

    /// Lets a node of this group be [ready](Program::ready_port) once it has opened this port.
    pub fn ready_port(mut self, port: u16) -> Group {
        self.start.ready = Some(ReadySignal::Port(port));
        self
    }

    /// Starts this group only after each node of another one has been [ready](Self::ready), and gives the scenario a
    /// [warm-up](Program::ready). Each call adds a group. A restart does not wait again.
    pub fn after(mut self, group: &str) -> Group {
        self.start.after.push(group.to_owned());
        self
    }

    /// Adds exit codes that are not failures: the node restarts. A main function that returns an error exits with 1. This suits a
    /// service that gives up while its database is down, and relies on its supervisor. The scenario gets a [warm-up](Program::ready),
    /// and a node that keeps exiting after the heal violates `recovery`.
    pub fn restart_codes(mut self, codes: impl IntoIterator<Item = u8>) -> Group {
        self.start.restart_codes.extend(codes);
        self
    }

    /// Sets the faults that this group must survive. The budget sees only the nodes of this group.
    ///
    /// By default a majority of them stays up; of one or two nodes, one at a time goes down. With [`AllReturn`], all
    /// may crash at once. That suits a proxy without state.
    pub fn survival(self, survival: impl Survival<Vocabulary>) -> Group {
        Group { budget: GroupSurvivalBudget::new(survival), ..self }
    }
}

/// Starts a scenario whose groups of nodes run different programs.
///
/// ```no_run
/// # use squall_async::{AllReturn, Group, cluster};
/// # mod db { pub fn main() {} }
/// # mod proxy { pub async fn run() {} }
/// let db = Group::blocking("db", 3..=5, |_| db::main());
/// let proxy = Group::new("proxy", 2..=2, |_| proxy::run()).survival(AllReturn);
/// cluster("shop", [db, proxy]).check();
/// ```
///
/// Plans and reports name nodes by their ids. The fewest nodes of each group come first, and the groups then take turns. So here `db`
/// has `n1` to `n3` and in some seeds `n6` and `n7`, and `proxy` has `n4` and `n5`. The guide `docs/guides/rust/services.md` has the details.
///
/// # Panics
/// Panics without a group, if a group can be empty, or if its name is no host name or clashes with another one. Also panics
/// if a group starts [after](Group::after) an unknown one, or after itself.
#[track_caller]
pub fn cluster(name: &str, groups: impl IntoIterator<Item = Group>) -> Program<(), EachGroup> {
    let groups = Vec::from_iter(groups);
    match ClusterLayout::new(groups.iter().map(|group| (group.name.clone(), group.count.clone())).collect()) {
        Ok(layout) => cluster_in(layout, name, groups),
        // Not in a closure: the panic would report its location in place of the caller's.
        Err(problem) => panic!("scenario `{name}`: {problem}"),
    }
}

/// Creates a group without a program of its own. Its supervisors name an executable for each boot.
pub fn idle_group(name: &str, count: RangeInclusive<u16>) -> Group {
    Group::with_main(name, count, EntryPoint::Idle)
}

/// Starts a scenario with the groups of a layout.
#[track_caller]
pub fn cluster_in(layout: ClusterLayout, name: &str, groups: Vec<Group>) -> Program<(), EachGroup> {
    let (mut mains, mut setups, mut budgets) = (Vec::new(), Vec::new(), Vec::new());
    let (mut releases, mut starts, mut presets) = (Vec::new(), Vec::new(), Vec::new());
    for Group { mains: own, versions, rollback, setup, budget, start, preset, .. } in groups {
        starts.push(start);
        presets.push(preset);
        mains.push(own);
        releases.push((versions, rollback));
        setups.push(setup);
        budgets.push(budget);
    }
    if let Some(mistake) = start::mistake_in_order(&Vec::from_iter(layout.names()), &starts) {
        panic!("scenario `{name}`: {mistake}");
    }
    let (nodes, survival) = (layout.nodes(), EachGroup::new(layout.clone(), budgets));
    let versions = releases.iter().enumerate().filter(|(_, (names, _))| !names.is_empty());
    let versions = versions.map(|(group, (names, rollback))| {
        let names = names.iter().map(|name| interned(name));
        Versions::new(layout.members(group).collect(), names.collect(), *rollback)
    });
    let versions = versions.collect();
    let mut program = Program::new(name, layout, mains, setups);
    program.setups.versions = releases.into_iter().map(|(names, _)| names).collect();
    program.start.of_groups = starts;
    for Preset { without, known, .. } in presets {
        program = without.into_iter().fold(program, Program::without);
        program =
            known.into_iter().fold(program, |program, (name, failure)| program.known(name, KnownFailure(failure)));
    }
    program.nodes(nodes).survival(survival).scenario(|builder| builder.versions(versions))
}
