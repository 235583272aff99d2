//! What the engine needs to boot the processes of a scenario.

use std::any::Any;
use std::collections::BTreeMap;
use std::net::Ipv4Addr;
use std::panic::{self, AssertUnwindSafe};
use std::path::PathBuf;
use std::sync::{Arc, Mutex, PoisonError};

use campaign::{RunRequest, refuse_mistake};
use os::inputs::{hosts_file, resolver_file};
use os::zone::Zone;
use serde::{Deserialize, Serialize};
use sim::{Io, NodeId, OperationId, Shared};

use super::calls::CallGraph;
use super::contacts::ClientContactCounter;
use super::errors::ErrorWatch;
use super::points::{InjectionPoints, Recording};
use super::supervisor::Supervisor;
use super::{disk, redis};
use crate::context::{self, ClientCall, Host, ProgramContext, version_position};
use crate::launch::container::ContainerSettings;
use crate::launch::fingerprints::CopiedFiles;
use crate::launch::keys::SettingLocations;
use crate::launch::layout::ClusterLayout;
use crate::launch::nurseries::RelaunchCommand;
use crate::launch::runner::BootRunner;
use crate::launch::setup::{BootSettings, InitialFile, ProcessLaunch, Setup};
use crate::run_state::StateSlot;
use crate::vocabulary::Vocabulary;
use crate::vocabulary::addresses::AddressOverrides;

/// The ordinals of each boot of a client. A restarted one has no calls left, and must not reuse their ordinals for its final calls.
const ORDINALS_PER_BOOT: u32 = 1 << 20;

/// A client has all its calls in memory.
const CALLS_MAX: usize = 10_000_000;

const NO_BYTECODE: (&str, &str) = ("PYTHONDONTWRITEBYTECODE", "1");

/// Returns the set-up of a process.
pub(crate) type SetupFn = Box<dyn Fn(&ProgramContext, &Shared) -> Setup + Send + Sync>;

/// The set-ups of a scenario.
#[derive(Default)]
pub struct Setups {
    pub(crate) of_groups: Vec<Option<SetupFn>>,
    /// The names of the versions of each group.
    pub(crate) versions: Vec<Vec<String>>,
    pub(crate) of_other_nodes: Option<SetupFn>,
    pub(crate) of_clients: Option<SetupFn>,
    /// If there are supervisors, they choose the set-up of each boot.
    pub(crate) supervised: Option<SupervisedProcesses>,
}

/// The processes of a scenario with supervisors.
pub struct SupervisedProcesses {
    pub start: Box<BootFn>,
    /// All executables that a set-up can name.
    pub executables: Vec<PathBuf>,
    /// Those of them that were found in the user's `PATH`.
    pub from_path: Vec<PathBuf>,
    pub copies: CopiedFiles,
    /// Only a scenario file has them. See [`os::inputs::RealSettings::folders`].
    pub folders: Option<Vec<String>>,
    /// See [`os::inputs::RealSettings::local_data`].
    pub local_data: Vec<String>,
}

/// Returns the set-up and the supervisor for the next boot of a process. A client has no calls, unless this [takes them](take_calls).
type BootFn =
    dyn Fn(&mut ProgramContext, &Setups, &mut Io<'_, Vocabulary>) -> (Setup, Option<Box<dyn Supervisor>>) + Send + Sync;

/// The description of a scenario's processes.
pub(crate) struct ProcessBlueprint {
    pub(crate) layout: ClusterLayout,
    pub(crate) setups: Setups,
    /// The names of the scenario's own knobs.
    pub(crate) knobs: Vec<String>,
    pub(crate) has_executables: bool,
    /// For each version of each group, whether it is an executable.
    pub(crate) are_executables: Vec<Vec<bool>>,
    pub(crate) route: RelaunchCommand,
}

/// The first blueprint of each name. A scenario of `Hosted` processes that no `Program` has built uses it.
static FIRST: Mutex<BTreeMap<String, Arc<ProcessBlueprint>>> = Mutex::new(BTreeMap::new());

/// The message of the engine to a program that starts.
#[derive(Serialize, Deserialize)]
pub(crate) struct BootArguments {
    /// Only a process that runs the main function or the executable of its `Program` has one.
    pub(crate) place: Option<ProgramContext>,
    pub(crate) launch: ProcessLaunch,
}

/// A process that waits for its boot.
pub(crate) struct PreparedProcess {
    pub(crate) process: BootRunner,
    /// Each name with each of its addresses. The first one is the name of this host.
    pub(crate) hosts: Vec<(String, Ipv4Addr)>,
    pub(crate) zone: Option<Zone>,
    pub(crate) addresses: AddressOverrides,
    pub(crate) boot_arguments: BootArguments,
    pub(crate) container: ContainerSettings,
    pub(crate) keys: SettingLocations,
    pub(crate) data_folders: Vec<String>,
    pub(crate) is_executable: bool,
    pub(crate) supervisor: Option<Box<dyn Supervisor>>,
    pub(crate) contacts: Option<ClientContactCounter>,
    pub(crate) points: Option<InjectionPoints>,
    pub(super) errors: Option<ErrorWatch>,
}

/// Starts a process, and puts the initial files on a new disk. A mistake in the set-up ends the run.
pub(super) fn prepare(
    blueprint: Option<Arc<ProcessBlueprint>>,
    recording: &Recording,
    calls: &StateSlot<CallGraph>,
    io: &mut Io<'_, Vocabulary>,
) -> PreparedProcess {
    let blueprint = blueprint.or_else(|| ProcessBlueprint::first_named(io.scenario())).unwrap_or_else(|| {
        let line = format!("has no program: expected a call of `Program::build` for the name `{}`", io.scenario());
        sim::not_simulated(&line, "")
    });
    let layout = &blueprint.layout;
    if let Some(misfit) = layout.misfit(io.nodes()) {
        sim::not_simulated(&misfit, "");
    }
    let mut place = blueprint.place(io);
    if place.group().is_some() {
        sim::remark(sim::Remark::HostName { node: io.id(), name: place.host().name.clone() });
        io.context().probe.as_ref().inspect(|probe| probe.name(io.id(), &place.host().name));
    }
    let (mut setup, supervisor) = if let Some(supervised) = &blueprint.setups.supervised {
        (supervised.start)(&mut place, &blueprint.setups, io)
    } else {
        take_calls(&mut place, io);
        (blueprint.setups.of(&place, io.shared()), None)
    };
    let program = &place.group().unwrap_or(io.scenario()).to_owned();
    let runs_main = supervisor.as_ref().is_none_or(|supervisor| supervisor.runs_main());
    let boot = BootSettings::of(&mut setup);
    let is_executable = boot.executable.is_some() || (runs_main && blueprint.is_executable(&place));
    let (mut hosts, zone) = blueprint.hosts(&place, io);
    let keys = std::mem::take(&mut boot.keys);
    let data_folders = Vec::from_iter(std::mem::take(&mut boot.data_folders));
    // Python renames a `.pyc` without a sync, and fails to import one that a crash has torn.
    let may_crash = !place.is_client && supervisor.as_ref().is_none_or(|it| !it.is_spared());
    let defaults = (is_executable && may_crash).then_some(NO_BYTECODE);
    let setup = setup.split(program, &hosts[0].0, is_executable, defaults.as_slice());
    let (launch, mut files, container) = setup.unwrap_or_else(|mistake| match &keys.program {
        Some(key) => refuse_mistake(&format!("{key}: its machine has {mistake}")),
        None => sim::not_simulated(&format!("has a set-up with {mistake}"), ""),
    });
    if let Some(InitialFile::File(text)) = files.get("/etc/hosts")
        && container.image.is_none()
    {
        add_hosts(&String::from_utf8_lossy(text), &mut hosts);
    }
    if io.has_new_disk() {
        if container.has_own_hosts() {
            files.insert("/etc/hosts".into(), InitialFile::File(hosts_file(&hosts).into()));
        }
        if container.image.is_some() {
            for (path, text) in
                [("/etc/hosts", hosts_file(&hosts)), ("/etc/resolv.conf", resolver_file(zone.as_ref()).into())]
            {
                files.entry(path.into()).or_insert(InitialFile::File(text.into()));
            }
        }
        disk::install(&files, io);
    }
    supervisor.iter().for_each(|supervisor| supervisor.on_mount(io));
    let counts_contacts = blueprint.has_executables && supervisor.as_ref().is_none_or(|it| it.counts_contacts());
    // The harness knows too little of a linked program without a supervisor. It may be a storage engine.
    let is_server = supervisor.as_ref().map_or(is_executable, |it| it.is_server() && !it.is_workload());
    let errors =
        (is_server && !place.is_client).then(|| ErrorWatch::new(program.clone(), place.host().name.clone(), io));
    let is_of_harness = supervisor.as_ref().is_some_and(|it| it.is_workload() || (it.is_spared() && !it.is_server()));
    let points = InjectionPoints::new(layout, is_of_harness, recording, calls, io);
    points.iter().for_each(|points| points.on_boot(redis::has_memory_limit(&launch, &files), io));
    PreparedProcess {
        errors: errors.flatten(),
        process: BootRunner::new(
            blueprint.route.nursery(),
            container.memory_limit(is_executable),
            RunRequest::of(io.shared()).memo.clone().map(Arc::new),
            io.follows_boot_seed() || supervisor.as_ref().is_some_and(|it| it.seed_of_tests().is_some()),
        ),
        hosts,
        zone,
        addresses: layout.addresses.clone(),
        boot_arguments: BootArguments { place: runs_main.then_some(place), launch },
        container,
        keys,
        data_folders,
        is_executable,
        supervisor,
        contacts: counts_contacts.then(ClientContactCounter::default),
        points,
    }
}

/// Adds the lines of IPv4 from an initial `/etc/hosts`, which the generated file would hide. They replace all names but the node's own.
fn add_hosts(text: &str, hosts: &mut Vec<(String, Ipv4Addr)>) {
    let mut given = Vec::new();
    for line in text.lines() {
        let mut words = line.split('#').next().unwrap_or_default().split_whitespace();
        if let Some(Ok(address)) = words.next().map(str::parse::<Ipv4Addr>) {
            given.extend(words.filter(|name| *name != "localhost").map(|name| (name.to_owned(), address)));
        }
    }
    hosts.extract_if(1.., |(name, _)| given.iter().any(|(own, _)| own == name)).for_each(drop);
    hosts.extend(given);
}

/// Gives a client all operations that it has left.
pub fn take_calls(place: &mut ProgramContext, io: &mut Io<'_, Vocabulary>) {
    while let Some(id) = io.next_operation() {
        if place.calls.len() == CALLS_MAX {
            let line = format!("has too many operations for a hosted program: expected at most {CALLS_MAX}");
            sim::not_simulated(&line, "");
        }
        let (client, random) = (io.id().number(), io.operation_draw(id, "call"));
        place.calls.push(ClientCall { client, ordinal: id.ordinal, random, is_final: false });
        place.first_final_call.ordinal = id.ordinal + 1;
    }
}

impl ProcessBlueprint {
    /// Keeps the first blueprint of each name. A run gets its own from its context, because two scenarios can have the same name.
    pub(crate) fn register(self, name: &str) -> Arc<ProcessBlueprint> {
        let blueprint = Arc::new(self);
        let mut first = FIRST.lock().unwrap_or_else(PoisonError::into_inner);
        first.entry(name.to_owned()).or_insert_with(|| Arc::clone(&blueprint));
        blueprint
    }

    fn first_named(name: &str) -> Option<Arc<ProcessBlueprint>> {
        FIRST.lock().unwrap_or_else(PoisonError::into_inner).get(name).cloned()
    }

    fn hosts(&self, place: &ProgramContext, io: &Io<'_, Vocabulary>) -> (Vec<(String, Ipv4Addr)>, Option<Zone>) {
        let by_id = |id: &NodeId| (id.to_string(), self.layout.addresses.of(*id));
        let Some(hosts) = &self.layout.hosts else {
            let ids = io.nodes().iter().filter(|_| self.layout.has_groups()).map(by_id);
            return (place.names().map(|(name, host)| (name.to_owned(), host.address)).chain(ids).collect(), None);
        };
        let (own, names) = match hosts.of_nodes.get(&io.id()) {
            Some(names) => (None, names),
            None => (Some(by_id(&io.id())), &hosts.of_clients),
        };
        (own.into_iter().chain(names.local.iter().cloned()).collect(), Some(names.zone.clone()))
    }

    fn is_executable(&self, place: &ProgramContext) -> bool {
        !place.is_client && self.are_executables[place.group.unwrap_or(0)][version_position(place)]
    }

    /// Describes the cluster to a program.
    fn place(&self, io: &Io<'_, Vocabulary>) -> ProgramContext {
        let first_final_call = ClientCall {
            client: io.id().number(),
            ordinal: (io.incarnation() - 1).wrapping_mul(ORDINALS_PER_BOOT),
            random: io.operation_draw(OperationId { client: io.id(), ordinal: 0 }, "final call"),
            is_final: true,
        };
        let host = |id: &NodeId| Host { name: self.layout.host_name(*id), address: self.layout.addresses.of(*id) };
        let members =
            |group| io.nodes().iter().filter(|id| self.layout.group_of(**id) == Some(group)).map(host).collect();
        let group = self.layout.group_of(io.id());
        let version = group.and_then(|group| self.setups.versions.get(group)?.get(io.version()));
        ProgramContext {
            version: version.map(|name| (io.version(), name.clone())),
            own: host(&io.id()),
            nodes: io.nodes().iter().map(host).collect(),
            clients: io.clients().iter().map(host).collect(),
            groups: self.layout.names().enumerate().map(|(group, name)| (name.to_owned(), members(group))).collect(),
            group,
            knobs: self.knobs.iter().filter_map(|name| Some((name.clone(), io.find_knob(name)?))).collect(),
            boot: io.incarnation(),
            is_client: io.id().is_client(),
            calls: Vec::new(),
            first_final_call,
            heal_after: if io.is_warming_up() || io.is_scripted() { context::UNKNOWN } else { io.until_heal() },
        }
    }
}

impl Setups {
    /// Returns the set-up that a `Program` has for a process.
    pub(crate) fn of(&self, place: &ProgramContext, shared: &Shared) -> Setup {
        let Setups { of_groups, of_other_nodes, of_clients, .. } = self;
        let of_group = place.group.and_then(|group| of_groups[group].as_ref());
        let setup = if place.is_client { of_clients.as_ref() } else { of_group.or(of_other_nodes.as_ref()) };
        // The engine would blame the program for the panic, and shrink and store the case.
        let setup =
            panic::catch_unwind(AssertUnwindSafe(|| setup.map(|setup| setup(place, shared)).unwrap_or_default()));
        setup.unwrap_or_else(|payload| {
            sim::not_simulated(&format!("has a set-up that panicked: {}", message(&*payload)), "")
        })
    }
}

fn message(payload: &(dyn Any + Send)) -> String {
    let text = payload.downcast_ref::<&str>().copied().or(payload.downcast_ref::<String>().map(String::as_str));
    text.unwrap_or("no message").lines().map(str::trim).collect::<Vec<_>>().join(" ")
}
