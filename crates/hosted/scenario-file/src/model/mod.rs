//! The scenario that both readers produce. It is valid, its defaults are applied, and it knows no syntax.
//!
//! | module | holds |
//! |---|---|
//! | here | the whole scenario, its faults and actions |
//! | `nodes`, `readiness` | a group or a service |
//! | `clients` | the clients, and their operations |
//! | `traffic` | the default requests of HTTP |
//! | `command`, `template` | an executable with its arguments and files, and texts with placeholders |
//! | `patterns` | the goals and roles that lines of output give |

pub(super) mod clients;
pub(super) mod command;
pub(super) mod nodes;
pub(super) mod patterns;
pub(super) mod readiness;
pub(super) mod template;
pub(super) mod traffic;

use std::collections::BTreeMap;
use std::ops::RangeInclusive;
use std::sync::Arc;
use std::time::Duration;

use applications::flaky::TestRunner;
use applications::suite::Suite;
use applications::{Application, Service};
use campaign::IncidentKind;
use programs::launch::layout::ClusterLayout;
use programs::supervision::known::KnownFailureRule;
use sim::knobs::{DEFAULT_GRACE_NS, GRACE_NS, SIGTERM_PPM};
use sim::{Case, CrashModel, NodeId, PlanStyle, Plans, Site, TestCommand, Time, Wording, interned};

use self::clients::{BuiltInClient, ClientProgram, Clients, Workload};
use self::command::Command;
use self::nodes::{ExitExpectation, NodeGroup};
use self::patterns::GoalPatterns;
use self::traffic::DefaultTraffic;

/// The limit for the nodes of a group, and that for the clients. Each one is a process.
pub(crate) const COUNT_MAX: u16 = 100;

/// The folder of a container with its test templates.
pub(crate) const TEMPLATES: &str = "/opt/antithesis/test/v1";

pub(crate) struct ScenarioDescription {
    /// The time with faults.
    pub(crate) duration: RangeInclusive<Duration>,
    /// Whether long faults may exceed the duration.
    pub(crate) is_open_ended: bool,
    pub(crate) longest_timeout: Option<Duration>,
    pub(crate) recover_within: Duration,
    /// None leaves it to the faults of a run, which `squall run` turns off.
    pub(crate) shares_boots: Option<bool>,
    /// None leaves it to the host, like each knob that the file does not name.
    pub(crate) processor: Option<ProcessorLevel>,
    /// The wall clock at the start, in seconds since 1970, unless it is the default one.
    pub(crate) date_s: Option<u64>,
    pub(crate) knobs: BTreeMap<String, RangeInclusive<u64>>,
    pub(crate) goals: GoalPatterns,
    /// In the order of their names.
    pub(crate) known: Arc<[KnownFailureRule]>,
    pub(crate) fail_on_incidents: Vec<IncidentKind>,
    pub(crate) faults: FaultSettings,
    pub(crate) layout: ClusterLayout,
    /// The groups, in the order of the layout.
    pub(crate) nodes: Vec<NodeGroup>,
    /// `setup` and `check` need a machine even without clients.
    pub(crate) client_machines: RangeInclusive<u16>,
    pub(crate) clients: Option<Clients>,
    pub(crate) traffic: Option<DefaultTraffic>,
    pub(crate) suite: Option<(Suite, Command)>,
    /// The command of `squall test`, with its machine.
    pub(crate) test_runner: Option<(NodeId, Arc<TestRunner>)>,
    /// The command, and the time for one try.
    pub(crate) setup: Option<(Command, Duration)>,
    /// The check on the machine of each client.
    pub(crate) check: Option<Command>,
    /// Or else the check inside each node of the group at this position.
    pub(crate) node_check: Option<(usize, Command)>,
    pub(crate) actions: Vec<OperatorAction>,
    /// The test commands of a Compose file, by their names.
    pub(crate) tests: BTreeMap<String, TestCommand>,
    pub(crate) turn_rules: TestCommandRules,
    /// What each summary says about the settings that the scenario has got by default.
    pub(crate) notes: Vec<String>,
}

/// Each has its value of the knob.
#[derive(Clone, Copy)]
pub(crate) enum ProcessorLevel {
    Host,
    V1,
    V2,
    V3,
    V4,
}

pub(crate) struct FaultSettings {
    pub(crate) kinds: sim::Faults,
    /// The knobs that remove faults from the sweep.
    pub(crate) switches: Vec<&'static str>,
    /// Whether the file has asked for no kind.
    pub(crate) are_off: bool,
    /// The weights of the styles, and no other setting.
    pub(crate) styles: Plans,
    pub(crate) at_lines: bool,
    pub(crate) at_answers: bool,
    pub(crate) restarts_max: Option<u32>,
    pub(crate) crash_model: Option<CrashModel>,
}

pub(crate) struct OperatorAction {
    pub(crate) name: String,
    /// None for the machine of a client.
    pub(crate) group: Option<usize>,
    pub(crate) site: Site,
    pub(crate) command: Command,
    pub(crate) timeout: Duration,
}

#[derive(Clone, Copy, Default)]
pub(crate) struct TestCommandRules {
    /// Whether the commands and the faults wait for `setup_complete`.
    pub(crate) awaits_setup: bool,
    /// Whether each command gets its turn and its time, as `squall run` promises.
    pub(crate) is_rehearsal: bool,
}

impl ScenarioDescription {
    pub(crate) fn workload(&self) -> Option<&Workload> {
        self.clients.as_ref()?.workload.as_ref()
    }

    pub(crate) fn has_check(&self) -> bool {
        self.check.is_some() || self.node_check.is_some()
    }

    pub(crate) fn built_in(&self) -> Option<&BuiltInClient> {
        if let ClientProgram::BuiltIn(client) = &self.clients.as_ref()?.program { Some(client) } else { None }
    }

    /// Returns the nodes of the groups with these names.
    pub(crate) fn members_of(&self, names: &[String]) -> impl Iterator<Item = NodeId> {
        let groups = self.nodes.iter().enumerate().filter(|(_, nodes)| names.contains(&nodes.name));
        groups.flat_map(|(group, _)| self.layout.members(group))
    }

    /// Returns the host names of all nodes.
    pub(crate) fn wording(&self) -> Wording {
        let nodes = (0..self.nodes.len()).flat_map(|group| self.layout.members(group));
        Wording::new(&nodes.map(|id| (id, self.layout.host_name(id))).collect(), Time::ZERO)
    }

    /// Returns the actions for the machines of a group, or else for those of the clients.
    pub(crate) fn actions_on(&self, group: Option<usize>) -> impl Iterator<Item = &Command> {
        self.actions.iter().filter(move |action| action.group == group).map(|action| &action.command)
    }

    /// The time that the operator may need after the heal: for an action, or for the three commands of a replacement.
    pub(crate) fn time_for_operator(&self) -> Duration {
        let changes = self.nodes.iter().filter_map(|nodes| Some(3 * nodes.members.as_ref()?.timeout));
        // The last test command waits for the recovery, and for the others.
        let tests = (!self.tests.is_empty()).then_some(self.recover_within);
        self.actions.iter().map(|action| action.timeout).chain(changes).chain(tests).max().unwrap_or_default()
    }

    /// The time that a suite may need after the heal.
    pub(crate) fn time_for_suite(&self) -> Duration {
        match &self.suite {
            Some((suite, _)) if self.turn_rules.is_rehearsal => suite.time_for_trial(),
            Some((suite, _)) => suite.time_after_heal(),
            None => Duration::ZERO,
        }
    }

    /// Returns the delay of the heal, if the file asks that each stop begins with SIGTERM.
    pub(crate) fn heal_delay(&self) -> Option<Duration> {
        let least = |knob| self.knobs.get(knob).map(|values| *values.start());
        if least(SIGTERM_PPM) < Some(1_000_000) || self.turn_rules.is_rehearsal {
            return None;
        }
        let usual = Duration::from_nanos(least(GRACE_NS).unwrap_or(DEFAULT_GRACE_NS));
        let periods = self.nodes.iter().map(|nodes| nodes.grace.unwrap_or(usual));
        // A grace period of an hour would make each seed that long.
        periods.max().map(|longest| longest.min(Duration::from_secs(60)))
    }

    /// Returns the time from the start of the faults to the heal, including [its delay](Self::heal_delay).
    pub(crate) fn time_to_heal(&self, case: &Case) -> Duration {
        case.plan.heal.at_ns.as_duration() + self.heal_delay().unwrap_or_default()
    }

    /// Returns what the judges must know.
    pub(crate) fn application(&self) -> Application {
        let service = |(group, nodes): (usize, &NodeGroup)| Service {
            name: nodes.name.clone(),
            has_own_code: nodes.has_own_code(),
            stock: nodes.stock.map(|stock| (stock, nodes.durability(stock))),
            depth: self.depth_of(group),
        };
        Application {
            layout: self.layout.clone(),
            services: self.nodes.iter().enumerate().map(service).collect(),
            recover_within: self.recover_within,
            fail_on_incidents: self.fail_on_incidents.clone(),
            has_check: self.has_check(),
            has_http_load: self.has_http_load(),
            is_rehearsal: self.turn_rules.is_rehearsal,
        }
    }

    /// Returns the length of the longest chain of groups that must start before this one.
    fn depth_of(&self, group: usize) -> u32 {
        let earlier = (0..self.nodes.len()).filter(|other| self.nodes[group].after.contains(&self.nodes[*other].name));
        earlier.map(|other| self.depth_of(other) + 1).max().unwrap_or(0)
    }

    /// Whether the scenario sends requests of its own, in place of the default traffic.
    pub(crate) fn has_requests(&self) -> bool {
        let completes = |nodes: &NodeGroup| nodes.life() == ExitExpectation::MustComplete;
        self.clients.is_some() || self.suite.is_some() || !self.tests.is_empty() || self.nodes.iter().any(completes)
    }

    /// Whether a server of the project may get HTTP requests. A workload with a model has a better judge of their overlaps.
    pub(crate) fn has_http_load(&self) -> bool {
        let has_load = self.traffic.is_some() || (self.has_requests() && self.workload().is_none());
        has_load && self.nodes.iter().any(NodeGroup::has_own_code)
    }

    /// Gives these sites the default traffic, from a further client's machine.
    pub(crate) fn add_traffic(&mut self, sites: Vec<traffic::PublishedPort>) {
        if !sites.is_empty() {
            let count = self.client_machines.end() + 1;
            (self.client_machines, self.traffic) =
                (count..=count, Some(DefaultTraffic { machine: NodeId::client(count), sites }));
        }
    }

    /// Turns it into a short run with a warm-up and without faults, in which the operator does everything once.
    pub(crate) fn rehearse(&mut self) {
        let shortest = *self.duration.start();
        (self.duration, self.is_open_ended) = (shortest..=shortest, false);
        self.turn_rules.is_rehearsal = true;
        self.faults = FaultSettings::none();
    }
}

impl OperatorAction {
    pub(crate) fn goal(&self) -> &'static str {
        interned(&format!("action:{}", self.name))
    }
}

impl FaultSettings {
    /// Each seed has a warm-up, and nothing else.
    pub(crate) fn none() -> FaultSettings {
        FaultSettings {
            kinds: sim::Faults::none(),
            switches: Vec::new(),
            are_off: true,
            styles: Plans::weighted([(PlanStyle::Storm, 1)]),
            at_lines: true,
            at_answers: false,
            restarts_max: None,
            crash_model: None,
        }
    }

    /// Whether some seeds have one of these styles.
    pub(crate) fn has_any(&self, styles: &[PlanStyle]) -> bool {
        styles.iter().any(|style| self.styles.weight(*style) > 0)
    }
}
