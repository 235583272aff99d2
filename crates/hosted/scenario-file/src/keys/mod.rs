//! The keys that a TOML file and `x-squall` share, and the model that they resolve to.
//!
//! A key is one field of a table. That field gives it a kind of value, a default, a row in the manual and an entry in the schema.
//!
//! | module | holds |
//! |---|---|
//! | here | the top level |
//! | `server`, `clients`, `faults`, `known`, `operator`, `limits`, `suite` | the other tables |
//! | `machine`, `image`, `splitting` | how words become a command |
//! | `order` | the start order |
//! | `table`, `values` | the declaration of a table, and the kinds of value |
//! | `released` | undocumented spellings of earlier releases |
//! | `tree` | the values of a file, with their positions |
//! | `shape` | what the manual and the schema say about a table |

mod clients;
pub(super) mod faults;
pub(super) mod image;
mod known;
pub(super) mod limits;
pub(super) mod machine;
mod operator;
pub(super) mod order;
mod released;
pub(super) mod server;
#[cfg(test)]
pub(super) mod shape;
pub(super) mod splitting;
pub(super) mod suite;
pub(super) mod table;
pub(super) mod tree;
pub(super) mod values;

use std::collections::BTreeMap;
use std::ops::RangeInclusive;
use std::time::Duration;

use campaign::{IncidentKind, resolve_date};
use programs::host::choices;
use programs::launch::layout::ClusterLayout;
use programs::supervision::startup::RECOVER_WITHIN;
use regex_lite::Regex;
use sim::knobs::{BULK_BYTES, BULK_BYTES_MAX, KEY_SUFFIX, MAP_KEYS, MAP_KEYS_MAX, OPERATION_MIX};
use sim::{NodeId, PlanStyle, TestCommand};

use self::clients::ClientKeys;
use self::faults::FaultKeys;
use self::known::KnownKeys;
use self::machine::{MachineKeys, MachineSettings, PlaceholderScope};
use self::operator::ActionKeys;
use self::server::ServerKeys;
use self::suite::SuiteValue;
use self::table::{KeyTable, Located, ValueParser, tables};
use self::tree::SyntaxNode;
use self::values::{
    BoundedInteger, CommandLine, Date, Keyword, KeywordEnum, LabelMap, Map, ValueOrRange, is_plain, words,
};
use super::inputs::InputFiles;
use super::mistake::{KeyPosition, Mistake, Problem};
use super::model::clients::OPERATIONS_MAX;
use super::model::nodes::NodeGroup;
use super::model::patterns::GoalPatterns;
use super::model::template::SCRIPT_INTERVAL_MS;
use super::model::{FaultSettings, ProcessorLevel, ScenarioDescription, TestCommandRules};
use super::{INTERVAL_MS, KEY_SET_INTERVALS};

/// A chance of 1, or a millisecond of timer slack.
const CHOICE_MAX: u64 = 1_000_000;

/// The limit for `longest_timeout` without a `duration`. A run lasts for up to 30 such timeouts.
const TIMEOUT_MAX: Duration = Duration::from_secs(600);

tables! {
    struct TopLevelKeys {
        // A server needs seconds to start, so the default is longer than that of other scenarios.
        /// The time with faults, before the heal. Without this key, [long faults](plans.md#long-faults) get the time that they need.
        duration: ValueOrRange<Duration> = ["5s", "20s"],
        /// The server's longest timeout, which most long faults then outlast: at most half of `duration`, or else `"10m"`. By default each
        /// seed makes a guess.
        longest_timeout: Option<Duration>,
        /// The time after the heal in which [a run must end](scenario-files.md#the-course-of-a-run). The default is 60 s, plus twice
        /// `longest_timeout`, plus each service's `start_period` and `delay`, which count for at most an hour.
        recover_within: Option<Duration>,
        /// With `false`, each seed draws its own counts and knobs, and starts without [a snapshot](../concepts/search.md#snapshots). The default is `true` with
        /// clients or faults.
        share_boots: Option<bool>,
        /// The level of [the virtual processor](linux.md#the-processor). The default is `"x86-64-v3"`.
        processor: Option<Keyword<ProcessorLevel>>,
        /// [The wall clock at the start](scenario-files.md#the-date) of each fresh seed: `2026-03-01`, `2026-03-01T12:00:00Z`, or `"today"`.
        /// With `copy = ["."]` the default is `"today"`. Otherwise it is an hour after the creation of the newest image, or 14 November 2023.
        date: Option<Date>,
        /// Further files and directories beside this file, such as the modules that a script imports. With `"."`, the nodes
        /// [work in this directory](scenario-files.md#in-the-directory-of-the-scenario).
        copy: Vec<String>,
        /// A line of output that a campaign [must see](scenario-files.md#coverage-goals).
        goals: LabelMap<Regex>,
        /// The numbers for `{knob.NAME}`, for a [choice of Linux](linux.md#choices) such as `sim.os.sigterm_ppm`, for
        /// [`sim.writeback`](crash-models.md#writeback), for [the variety of workloads](scenario-files.md#the-variety-of-workloads), or for [`sim.schedule`](../guides/rust/threads.md#policies). In TOML, a name with
        /// dots needs quotes.
        knobs: Map<ValueOrRange<BoundedInteger<u64, 0, { i64::MAX }>>>,
        /// Further [kinds of incident](../guides/failures/incidents.md) that are failures. The first seven always are, except for a wait on a silent connection, and a race with intact data or with a second copy of its server.
        fail_on_incidents: Vec<Keyword<IncidentKind>>,
        /// The faults of fresh seeds.
        faults: FaultKeys,
        /// Each client has a machine of its own, which never crashes. `setup` and `check` run there too.
        clients: Option<(ClientKeys, MachineKeys)>,
        /// [The project's own tests](../guides/servers/suites.md) or [a HAR file](../guides/servers/recordings.md) as the workload, in place of `clients`. The suite has a machine of its own.
        suite: Option<SuiteValue>,
        /// A command that prepares the service before the clients start.
        setup: Option<SetupKeys>,
        /// A command that judges the service after the heal.
        check: Option<CheckKeys>,
        /// [What an operator does](../guides/servers/operations.md#actions) at random times, such as a compaction.
        actions: LabelMap<ActionKeys>,
        /// [A failure that a campaign accepts](../guides/failures/accepting.md#accept-by-a-pattern).
        known: LabelMap<KnownKeys>,
    }

    struct SetupKeys {
        /// The command, which starts again until it exits with 0.
        command: CommandLine,
        // Its connection to a node that has crashed would hang for minutes.
        /// The time for one try.
        timeout: Duration = "10s",
    }

    struct CheckKeys {
        /// An exit code other than 0 violates the property `check`.
        command: CommandLine,
        /// A group or a service, to run the check [inside each healed node](scenario-files.md#a-check-inside-the-nodes); or `"clients"`, for
        /// the machine of each client.
        on: String = "clients",
    }
}

words! {
    ProcessorLevel { "host" = Host, "x86-64" = V1, "x86-64-v1" = V1, "x86-64-v2" = V2, "x86-64-v3" = V3, "x86-64-v4" = V4 }
}

impl KeywordEnum for IncidentKind {
    fn words() -> Vec<(&'static str, IncidentKind)> {
        IncidentKind::ALL.map(|kind| (kind.name(), kind)).into()
    }
}

/// What a reader has made of its groups or services.
pub(super) struct ParsedCluster<'a> {
    pub(super) at: &'a KeyPosition,
    pub(super) layout: ClusterLayout,
    pub(super) groups: Vec<ParsedGroup<'a>>,
    /// The default of `faults.at_answers`.
    pub(super) at_answers: bool,
    /// The reason why the faults of each seed must wait for the warm-up, and keep each disk.
    pub(super) calm_start: Option<&'static str>,
    /// The time that its nodes may need to start, beyond the usual recovery.
    pub(super) start_time: Duration,
    pub(super) tests: BTreeMap<String, TestCommand>,
    pub(super) turn_rules: TestCommandRules,
    /// In a Compose file with a suite, the container in which that runs.
    pub(super) of_suite: Option<suite::SuiteContainer>,
}

pub(super) struct ParsedGroup<'a> {
    pub(super) nodes: NodeGroup,
    pub(super) keys: &'a ServerKeys,
    pub(super) machine: MachineSettings,
}

impl TopLevelKeys {
    pub(super) fn scope<'a>(&'a self, groups: Vec<&'a str>, inputs: &'a mut InputFiles) -> PlaceholderScope<'a> {
        let own = self.knobs.keys().map(String::as_str).filter(|name| is_plain(name));
        let has_interval = self.clients.as_ref().is_some_and(|(it, _)| it.script.is_given && it.interval.is_given);
        self.allow_databases(inputs);
        PlaceholderScope {
            groups,
            knobs: own.chain(has_interval.then_some(SCRIPT_INTERVAL_MS)).collect(),
            copy: &self.copy,
            is_in_project: inputs.stands_for_project(&table::values(&self.copy)),
            inputs,
        }
    }

    /// Lets the nodes see the databases that the key `copy` names.
    pub(super) fn allow_databases(&self, inputs: &mut InputFiles) {
        inputs.allow_databases(table::values(&self.copy));
    }

    /// The number of machines for clients. The commands `setup` and `check` need one, and a suite needs one more.
    pub(super) fn client_machines(&self) -> RangeInclusive<u16> {
        let needed =
            u16::from(self.setup.is_given || self.check_of_clients().is_some()) + u16::from(self.suite.is_given);
        self.clients.as_ref().map_or(needed..=needed, |(clients, _)| clients.count.value.clone())
    }

    pub(super) fn resolve(
        &self,
        mut cluster: ParsedCluster<'_>,
        scope: &mut PlaceholderScope<'_>,
    ) -> Result<ScenarioDescription, Mistake> {
        let clients = self.clients.as_ref();
        // Their writes would fail its tests.
        self.suite.only_if(
            clients.is_none() && cluster.tests.is_empty(),
            "no `clients` and no test commands beside a suite",
        )?;
        cluster.calm_start =
            cluster.calm_start.or(self.suite.is_given.then_some("a suite needs a service that has started"));
        let suits_heavy_seeds = clients.is_some_and(|(clients, _)| clients.suit_heavy_seeds(self.duration.is_given));
        let faults = self.faults.resolve(&cluster, suits_heavy_seeds)?;
        self.check_faults(&faults, &cluster)?;
        self.check_load()?;
        let machine = match clients {
            Some((clients, keys)) => keys.machine(&clients.limits)?,
            // The image of a server mostly has its client too.
            None => MachineSettings {
                image: cluster.groups.iter().find_map(|it| it.machine.image.clone()),
                ..MachineSettings::default()
            },
        };
        // This leaves room for two timeouts, such as those of a split vote.
        let recovery = RECOVER_WITHIN + 2 * self.longest_timeout.unwrap_or_default() + cluster.start_time;
        let last_client = NodeId::client((*self.client_machines().end()).max(1));
        let of_suite =
            |keys| suite::resolve(&self.suite.at, keys, cluster.of_suite.take(), &machine, last_client, scope);
        let (suite, suite_machine) = self.suite.as_ref().map(of_suite).transpose()?.unzip();
        let setup = |keys: &SetupKeys, scope: &mut PlaceholderScope<'_>| match &suite_machine {
            Some(own) => suite::setup(&keys.command, own, &machine, scope),
            None => scope.exec(&machine, &keys.command),
        };
        let description = ScenarioDescription {
            suite,
            test_runner: None,
            notes: Vec::new(),
            date_s: None,
            duration: self.duration.value.clone(),
            is_open_ended: !self.duration.is_given,
            longest_timeout: *self.longest_timeout,
            recover_within: self.recover_within.unwrap_or(recovery),
            shares_boots: *self.share_boots,
            processor: *self.processor,
            goals: GoalPatterns::new(server::patterns(&self.goals)),
            knobs: self.knobs.iter().map(|(name, values)| knob(name, values)).collect::<Result<_, _>>()?,
            known: self.known.iter().map(|(name, keys)| known::resolve(name, keys)).collect::<Result<_, _>>()?,
            fail_on_incidents: table::values(&self.fail_on_incidents),
            faults,
            client_machines: self.client_machines(),
            traffic: None,
            clients: clients
                .map(|(it, keys)| it.resolve(&self.clients.at, keys, &machine, &cluster.layout, scope))
                .transpose()?,
            setup: self.setup.as_ref().map(|it| Ok((setup(it, scope)?, *it.timeout))).transpose()?,
            check: self.check_of_clients().map(|it| scope.exec(&machine, &it.command)).transpose()?,
            node_check: self.check.as_ref().map_or(Ok(None), |it| operator::node_check(it, &cluster, scope))?,
            actions: operator::actions(&self.actions, &cluster, clients.and(Some(&machine)), scope)?,
            layout: cluster.layout,
            nodes: cluster.groups.into_iter().map(|group| group.nodes).collect(),
            tests: cluster.tests,
            turn_rules: cluster.turn_rules,
        };
        // Only now are the images of the clients open too.
        Ok(ScenarioDescription { date_s: self.date_s(scope)?, ..description })
    }

    /// The files of a project keep their real times, and must not be from the future: PHP would compile each one for each request.
    fn date_s(&self, scope: &PlaceholderScope<'_>) -> Result<Option<u64>, Mistake> {
        if self.date.is_given || !scope.is_in_project {
            return Ok(self.date.or_else(|| scope.inputs.date_of_images()));
        }
        resolve_date("today").map(Some).map_err(|error| self.date.at.refuse(Problem::Refused(error.to_string())))
    }

    fn check_of_clients(&self) -> Option<&CheckKeys> {
        self.check.as_ref().filter(|check| *check.on == operator::CLIENTS)
    }

    fn check_faults(&self, faults: &FaultSettings, cluster: &ParsedCluster<'_>) -> Result<(), Mistake> {
        let mut spared = cluster.groups.iter().map(|group| &group.keys.faults);
        spared.find(|key| !key.value).map_or(cluster.at, |key| &key.at).require(
            cluster.groups.iter().any(|group| !group.nodes.is_spared),
            "a group without `faults = false`; `faults.only = []` turns all faults off",
        )?;
        let is_heavy = faults.has_any(&[PlanStyle::Heavy]);
        self.faults.styles.at.require(!is_heavy || self.clients.is_given, "a table [clients] for heavy seeds")?;

        let Located { at, value: Some(timeout), .. } = &self.longest_timeout else { return Ok(()) };
        let has_long_faults = faults.has_any(&[PlanStyle::Long, PlanStyle::Heavy]);
        at.require(has_long_faults, "a weight for `long`, because these `faults.styles` have no long faults")?;
        match self.duration.is_given {
            true => at.require(
                *self.duration.end() >= 2 * *timeout,
                format_args!("no `duration`, or one of at least {:?}, so that a fault can outlast it", 2 * *timeout),
            ),
            false => at.require(*timeout <= TIMEOUT_MAX, format_args!("at most {TIMEOUT_MAX:?}, or else a `duration`")),
        }
    }

    fn check_load(&self) -> Result<(), Mistake> {
        let Some((clients, _)) = self.clients.as_ref().filter(|(it, _)| it.model().is_some()) else { return Ok(()) };
        let operations = self.duration.end().as_millis() / clients.interval.start().as_millis();
        if operations > OPERATIONS_MAX.into() {
            let at = if clients.interval.is_given { &clients.interval.at } else { &self.duration.at };
            let expected = format!("at most {OPERATIONS_MAX} operations in `duration`, with one for each `interval`");
            return Err(at.unexpected(operations, expected));
        }
        Ok(())
    }
}

fn knob(name: &str, values: &Located<RangeInclusive<u64>>) -> Result<(String, RangeInclusive<u64>), Mistake> {
    let highest = match name {
        _ if choices::knobs().any(|(choice, _)| choice == name) => CHOICE_MAX,
        sim::THREAD_SCHEDULE => *choices::SCHEDULES.end(),
        sim::WRITEBACK => 1,
        BULK_BYTES => BULK_BYTES_MAX,
        MAP_KEYS => MAP_KEYS_MAX,
        OPERATION_MIX | KEY_SUFFIX => u64::MAX,
        _ if is_plain(name) && ![INTERVAL_MS, KEY_SET_INTERVALS].contains(&name) => u64::MAX,
        _ if name.contains('.') => {
            return Err(values.at.expected("a knob of Squall that a file can set, such as `sim.os.sigterm_ppm`"));
        }
        _ => return Err(values.at.expected("a new name of letters, digits, `_` and `-`")),
    };
    values.at.require(*values.end() <= highest, format_args!("at most {highest}"))?;
    Ok((name.to_owned(), values.value.clone()))
}
