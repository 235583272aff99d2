//! Scenarios of executables from a TOML file or a Compose file, as the program `squall` runs them.
//!
//! ```no_run
//! use squall_async::scenario_file::ScenarioFile;
//!
//! // In a project, put this into a `#[test]`.
//! ScenarioFile::read("tests/etcd.toml")?.build().check();
//! # Ok::<(), squall_async::scenario_file::Error>(())
//! ```
//!
//! The reference `docs/reference/scenario-files.md` has the format.
//!
//! # Map
//!
//! | module | holds |
//! |---|---|
//! | here | the file, and the scenario that it describes |
//! | `commands` | `squall init` and `squall run` |
//! | `toml`, `compose` | the two readers |
//! | `supervise` | the supervisors of nodes and clients, and the state of a run |
//! | `workload` | the operations of clients with a model |
//! | `model` | what both readers produce |

#[cfg(feature = "cli")]
mod commands;
mod compose;
mod model;
mod supervise;
mod toml;
mod workload;

use std::fmt;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use campaign::Scenario;
use serde::{Deserialize, Serialize};
use sim::{AllReturn, DurableMajority, Io, LivenessProperty, MajorityReturns, StaticMajority};

use self::model::command::Command;
use self::model::inputs::{self, Inputs};
use self::model::template::SCRIPT_INTERVAL_MS;
use self::supervise::client::Clients;
use self::supervise::node::Servers;
use self::supervise::operator::{self, Runbook};
use self::supervise::progress::{RECOVERY, Recovered};
use self::supervise::properties;
use self::toml::format::{Budget, ClientSettings, Description};
use self::workload::load;
use crate::builder::group::{Group, cluster_in};
use crate::builder::program::Main;
use crate::builder::version::Version;
use crate::host::Hosted;
use crate::host::supervisor::Supervised;
use crate::launch::layout::Layout;
use crate::place::Place;
use crate::vocabulary::Vocabulary;

/// The knob with the time between two operations of a client.
const INTERVAL_MS: &str = "client_interval_ms";

/// The knob with the number of such intervals for which transactions use one set of keys.
const KEY_SET_INTERVALS: &str = "operations_per_key_set";

/// The seeds within which a campaign must reach the goals of its clients and its output.
const GOAL_SEEDS: u64 = 50;

/// A valid scenario file, with the files that it names.
pub struct ScenarioFile {
    source: Source,
    description: Description,
    layout: Layout,
    nodes: Vec<Servers>,
    clients: Clients,
    runbook: Arc<Runbook>,
}

/// All that a scenario needs from the machine, apart from installed files.
#[derive(Serialize, Deserialize)]
struct Source {
    name: String,
    file_name: String,
    text: String,
    inputs: Inputs,
}

/// The reason why a file describes no scenario. It is one line.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Error(String);

impl fmt::Display for Error {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.0)
    }
}

impl std::error::Error for Error {}

impl ScenarioFile {
    /// Reads a file. Its name, without the ending, is that of the scenario. With `.yaml` or `.yml` it is a Compose file.
    ///
    /// # Errors
    /// Returns the first mistake in the file, such as an unknown key or a missing executable.
    pub fn read(path: impl AsRef<Path>) -> Result<ScenarioFile, Error> {
        ScenarioFile::of_text(path.as_ref(), inputs::read_text(path.as_ref()))
    }

    fn of_text(path: &Path, text: Result<String, String>) -> Result<ScenarioFile, Error> {
        let read = || {
            let text = text?;
            let path = std::path::absolute(path).map_err(|error| error.to_string())?;
            let name = path.file_stem().and_then(|stem| stem.to_str()).unwrap_or_default().to_owned();
            let is_plain = |letter: char| letter.is_alphanumeric() || "-_. ".contains(letter);
            if !name.starts_with(char::is_alphanumeric) || !name.chars().all(is_plain) {
                return Err("expected a file name of letters, digits, and inner `-`, `_`, `.` and spaces".into());
            }
            let inputs = Inputs::in_folder(path.parent().map(PathBuf::from).unwrap_or_default());
            let file_name = path.file_name().unwrap_or_default().to_string_lossy().into_owned();
            ScenarioFile::parse(Source { name, file_name, text, inputs })
        };
        read().map_err(|mistake: String| Error(format!("{}: {mistake}", path.display()).replace(char::is_control, " ")))
    }

    /// The name of the scenario.
    pub fn name(&self) -> &str {
        &self.source.name
    }

    /// The name of its file.
    #[doc(hidden)]
    pub fn file_name(&self) -> &str {
        &self.source.file_name
    }

    /// Whether a path has the ending of a Compose file.
    #[doc(hidden)]
    pub fn is_compose(path: &Path) -> bool {
        path.extension().is_some_and(|end| end.eq_ignore_ascii_case("yaml") || end.eq_ignore_ascii_case("yml"))
    }

    /// Returns the file with all that it copies to the nodes, for another process of this same build.
    #[doc(hidden)]
    pub fn pack(&self) -> Vec<u8> {
        postcard::to_allocvec(&self.source).expect("a source is plain data")
    }

    /// Opens the result of [`pack`](Self::pack).
    #[doc(hidden)]
    pub fn unpack(packed: &[u8]) -> Result<ScenarioFile, Error> {
        ScenarioFile::unpack_in(packed, None)
    }

    /// Copies the executables that lie beside the file into the folder `bin` of a bundle.
    #[doc(hidden)]
    pub fn copy_executables(&self, bin: &Path) -> std::io::Result<()> {
        self.source.inputs.copy_to(bin)
    }

    /// Like [`unpack`](Self::unpack), with the folder of the [copied executables](Self::copy_executables).
    #[doc(hidden)]
    pub fn unpack_in(packed: &[u8], bin: Option<&Path>) -> Result<ScenarioFile, Error> {
        let mut source: Source =
            postcard::from_bytes(packed).or(Err(Error("the packed scenario is damaged".into())))?;
        bin.into_iter().try_for_each(|bin| source.inputs.prefer(bin)).map_err(Error)?;
        ScenarioFile::parse(source).map_err(Error)
    }

    fn parse(mut source: Source) -> Result<ScenarioFile, String> {
        if ScenarioFile::is_compose(source.file_name.as_ref()) {
            let (description, layout) = compose::read(&source.name, &source.text, &mut source.inputs)?;
            return ScenarioFile::assemble(source, description, layout)
                .map_err(|mistake| compose::in_own_terms(&mistake));
        }
        let description = Description::parse(&source.text)?;
        let layout =
            Layout::new(description.nodes.iter().map(|(name, group)| (name.clone(), group.machines())).collect())
                .map_err(|error| error.to_string())?;
        ScenarioFile::assemble(source, description, layout)
    }

    fn assemble(mut source: Source, description: Description, layout: Layout) -> Result<ScenarioFile, String> {
        let mut command = |key: &str, program| {
            Command::new(program, &description, &mut source.inputs).map_err(|mistake| format!("{key}: {mistake}"))
        };
        let runbook = Arc::new(Runbook::new(&description, &layout, &mut command)?);
        let nodes = description.nodes.iter().map(|(name, group)| {
            Servers::new(group, &description, &layout, &runbook, |key, program| {
                command(&format!("nodes.{name}{key}"), program)
            })
        });
        let nodes = nodes.collect::<Result<_, _>>()?;
        let clients = Clients::new(&description, &runbook, command)?;
        Ok(ScenarioFile { source, description, layout, nodes, clients, runbook })
    }

    /// Returns the scenario. As with [`Program::build`](crate::Program::build), a copy of this program never returns from this call.
    pub fn build(self) -> Scenario {
        let ScenarioFile { source, description, layout, nodes, clients, runbook } = self;
        let groups = description.nodes.iter().map(|(name, nodes)| {
            let versions: Vec<_> =
                nodes.version_names().into_iter().map(|name| Version { name, main: Main::Idle }).collect();
            let group = match versions.is_empty() {
                true => Group::with_main(name, nodes.machines(), Main::Idle),
                false => Group::with_versions(name, nodes.machines(), versions).rollback(nodes.rollback()),
            };
            match nodes.survival {
                _ if nodes.is_spared() => group.survival(AllReturn),
                Budget::Majority => group.survival(StaticMajority),
                Budget::DurableMajority => group.survival(DurableMajority),
                Budget::MajorityReturns => group.survival(MajorityReturns),
                Budget::AllReturn => group.survival(AllReturn),
            }
        });
        let spared = description.nodes.values().enumerate().filter(|(_, nodes)| nodes.is_spared());
        let spared = spared.flat_map(|(group, _)| layout.members(group)).collect();
        let recovered = Recovered::new(
            description.nodes.len(),
            description.setup.is_some(),
            description.turn_rules,
            description.ledger(),
            runbook.operator.clone(),
        );
        let recovery =
            LivenessProperty::new(RECOVERY, description.recover_within() + description.time_for_operator(), recovered);
        let mut program =
            cluster_in(layout, &source.name, groups.collect()).plans(description.plans()).scenario(|mut builder| {
                for (name, values) in &description.knobs {
                    builder = builder.knob(name, values.range());
                }
                if let Some(level) = description.processor {
                    builder = builder.knob(sim::PROCESSOR_LEVEL, level as u64..=level as u64);
                }
                if let Some(interval_ms) = description.interval_ms() {
                    builder = builder.knob_octaves(INTERVAL_MS, interval_ms);
                }
                if let Some(interval_ms) = description.script_interval_ms() {
                    builder = builder.knob_octaves(SCRIPT_INTERVAL_MS, interval_ms);
                }
                if description.clients.as_ref().is_some_and(|clients| clients.isolation.is_some()) {
                    builder = builder.knob_octaves(KEY_SET_INTERVALS, 1..=255);
                }
                let of_operator =
                    description.nodes.values().flat_map(|nodes| nodes.roles.goals()).chain(runbook.goals_of_actions());
                for goal in description
                    .clients
                    .iter()
                    .flat_map(ClientSettings::goals)
                    .chain(description.goals.labels())
                    .chain(of_operator)
                {
                    builder = builder.rare_goal(goal, GOAL_SEEDS);
                }
                // A seed has one template, and one of its first and last commands.
                for name in description.tests.keys() {
                    builder = builder.rare_goal(
                        operator::goal_of_test(name),
                        GOAL_SEEDS * description.tests.len().div_ceil(4) as u64,
                    );
                }
                // Only half of the seeds try a change, and faults prevent many.
                for goal in sim::MEMBER_GOALS.into_iter().filter(|_| !runbook.operator.pools.is_empty()) {
                    builder = builder.rare_goal(goal, 4 * GOAL_SEEDS);
                }
                if let Some(model) = description.faults.crash_model() {
                    builder = builder.crash_model(model);
                }
                builder
                    .clients::<Hosted>(description.clients())
                    .operations(1..=1)
                    .arrange(load::plan)
                    .safety(description.duration())
                    .faults(description.faults.kinds().with_spared(spared).with_operator(runbook.operator.clone()))
                    .checks(properties::of(&description))
                    .checks(description.known.listener())
                    .checks(recovery.extended_by(description.time_for_check()))
            });
        let executables = nodes
            .iter()
            .enumerate()
            .flat_map(|(group, servers)| servers.commands(group))
            .chain(clients.commands())
            .filter_map(Command::executable)
            .collect();

        let clients = Arc::new(clients);
        let start = move |place: &Place, io: &Io<'_, Vocabulary>| match place.group {
            Some(group) => nodes[group].boot(group, place, io),
            None => clients.boot(place, io),
        };
        program.setups.supervised = Some(Supervised {
            start: Box::new(start),
            executables,
            copies: source.inputs.fingerprints(),
            folders: source.inputs.local_files.folders,
        });
        program
            .build()
            .accepting(move |outcome| description.known.find(outcome))
            .with_code_coverage(crate::code::report::measure)
    }
}
