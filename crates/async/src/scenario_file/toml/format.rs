//! The keys of a scenario file.

use std::collections::BTreeMap;
use std::ops::RangeInclusive;
use std::sync::Arc;
use std::time::Duration;

use oracle::isolation::Level;
use oracle::messages::{Delivery, Messages};
use serde::Deserialize;
use sim::{Case, PlanStyle, Plans, Rollback, TestCommand};

use super::faults::FaultSettings;
use super::heavy::HeavySettings;
use super::limits::{Limits, User};
use super::operations::{ACTIONS_MAX, ActionSettings, MemberSettings, Roles};
use super::order;
use super::values::{Between, COUNT_MAX, Line, Pattern, Span, Words, one, seconds};
use crate::builder::version;
use crate::host::choices;
use crate::launch::container::Container;
use crate::scenario_file::INTERVAL_MS;
use crate::scenario_file::KEY_SET_INTERVALS;
use crate::scenario_file::model::goals::{Goals, Name};
use crate::scenario_file::model::known::KnownFaults;
use crate::scenario_file::model::readiness::Ready;
use crate::scenario_file::model::service::{Life, Service};
use crate::scenario_file::model::template::Template;
use crate::scenario_file::supervise::progress::Ledger;
use crate::scenario_file::supervise::turns::TurnRules;
use crate::scenario_file::workload::load::OPERATIONS_MAX;
use crate::scenario_file::workload::{Model, SCRIPT_STARTED, goal_of};

/// A chance of 1, or a millisecond of timer slack.
const CHOICE_MAX: u64 = 1_000_000;

/// The time with short faults. A server needs seconds to start, so it is longer than that of other scenarios.
const DURATION: RangeInclusive<Duration> = Duration::from_secs(5)..=Duration::from_secs(20);

const RECOVER_WITHIN: Duration = Duration::from_secs(60);

/// The limit for `longest_timeout` without a `duration`. A run lasts for up to 30 such timeouts.
const TIMEOUT_MAX: Duration = Duration::from_secs(600);

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct Description {
    pub(crate) duration: Option<Between<Span>>,
    longest_timeout: Option<Span>,
    pub(crate) recover_within: Option<Span>,
    share_boots: Option<bool>,
    pub(crate) processor: Option<Processor>,
    pub(crate) setup: Option<SetupSettings>,
    pub(crate) check: Option<CheckSettings>,
    #[serde(default)]
    pub(crate) copy: Vec<String>,
    #[serde(default)]
    pub(crate) faults: FaultSettings,
    #[serde(default)]
    pub(crate) goals: Goals,
    #[serde(default)]
    pub(crate) known: KnownFaults,
    #[serde(default)]
    pub(crate) knobs: BTreeMap<String, Between<u64>>,
    pub(crate) nodes: BTreeMap<String, Nodes>,
    pub(crate) clients: Option<ClientSettings>,
    #[serde(default)]
    pub(crate) actions: BTreeMap<Name, ActionSettings>,
    /// The test commands of a Compose file, by their names.
    #[serde(skip)]
    pub(crate) tests: BTreeMap<String, TestCommand>,
    #[serde(skip)]
    pub(crate) turn_rules: TurnRules,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct Nodes {
    #[serde(default = "one")]
    pub(crate) count: Between<u16>,
    pub(crate) command: Option<Line>,
    pub(crate) image: Option<String>,
    pub(crate) entrypoint: Option<Vec<Template>>,
    #[serde(default)]
    pub(crate) env: Texts,
    #[serde(default)]
    files: Texts,
    #[serde(default)]
    folders: Vec<Template>,
    user: Option<User>,
    #[serde(default)]
    pub(crate) limits: Limits,
    pub(crate) init: Option<Words>,
    #[serde(default)]
    pub(crate) after: Vec<String>,
    pub(crate) faults: Option<bool>,
    pub(crate) ready: Option<Ready>,
    pub(crate) fail_on: Option<Pattern>,
    #[serde(default)]
    pub(crate) sigterm_code: u8,
    #[serde(default)]
    pub(crate) restart_codes: Vec<u8>,
    #[serde(default)]
    pub(crate) survival: Budget,
    #[serde(default)]
    versions: Vec<Release>,
    rollback: Option<Return>,
    #[serde(default)]
    pub(crate) roles: Roles,
    pub(crate) members: Option<MemberSettings>,
    #[serde(skip)]
    pub(crate) service: Option<Arc<Service>>,
}

/// Each has its value of the knob.
#[derive(Clone, Copy, Deserialize)]
pub(crate) enum Processor {
    #[serde(rename = "host")]
    Host,
    #[serde(rename = "x86-64-v1", alias = "x86-64")]
    V1,
    #[serde(rename = "x86-64-v2")]
    V2,
    #[serde(rename = "x86-64-v3")]
    V3,
    #[serde(rename = "x86-64-v4")]
    V4,
}

/// One version of a group. It differs from the group by its executable, or by its whole command.
#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct Release {
    name: String,
    executable: Option<String>,
    command: Option<Line>,
}

#[derive(Clone, Copy, Deserialize)]
#[serde(rename_all = "kebab-case")]
enum Return {
    Never,
    WhileMixed,
    Always,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct ClientSettings {
    #[serde(default = "one")]
    count: Between<u16>,
    command: Option<Line>,
    /// It has a key of its own: a client that has only lost its `model` would read no operation, exit, and pass.
    script: Option<Line>,
    image: Option<String>,
    entrypoint: Option<Vec<Template>>,
    #[serde(default)]
    env: Texts,
    #[serde(default)]
    files: Texts,
    user: Option<User>,
    #[serde(default)]
    limits: Limits,
    pub(crate) model: Option<Model>,
    pub(crate) isolation: Option<Isolation>,
    delivery: Option<Delivery>,
    ordered: Option<bool>,
    #[serde(default)]
    pub(crate) skip: Vec<String>,
    interval: Option<Between<Span>>,
    pub(crate) timeout: Option<Span>,
    pause: Option<bool>,
    heavy: Option<HeavySettings>,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct SetupSettings {
    pub(crate) command: Words,
    /// The longest try. Its connection to a node that has crashed would hang for minutes.
    #[serde(default = "seconds::<10>")]
    pub(crate) timeout: Span,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct CheckSettings {
    pub(crate) command: Words,
}

/// Only the default suits each service: the others can leave the one node down that a client needs.
#[derive(Clone, Copy, Default, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub(crate) enum Budget {
    Majority,
    DurableMajority,
    MajorityReturns,
    #[default]
    AllReturn,
}

#[derive(Clone, Copy, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub(crate) enum Isolation {
    ReadCommitted,
    #[serde(rename = "snapshot-isolation")]
    Snapshot,
    Serializable,
    StrictSerializable,
}

pub(crate) type Texts = BTreeMap<String, Template>;

/// What a process runs, and what it finds.
pub(crate) struct Program {
    /// None for that of the image.
    pub(crate) command: Option<Line>,
    pub(crate) image: Option<String>,
    /// None for that of the image. Only a server or a client has one: other commands run as with `docker exec`.
    pub(crate) entrypoint: Option<Vec<Template>>,
    pub(crate) env: Texts,
    pub(crate) files: Texts,
    pub(crate) folders: Vec<Template>,
    pub(crate) container: Container,
    /// Whether it gets copies of the files beside the scenario. A service has its mounts instead.
    pub(crate) gets_copies: bool,
}

impl Description {
    /// Returns the first mistake, with its line if it lies in one value.
    pub(crate) fn parse(text: &str) -> Result<Description, String> {
        let description: Description = toml::from_str(text).map_err(|error| {
            let before = error.span().and_then(|span| text.get(..span.start)).unwrap_or_default();
            format!("line {}: {}", before.matches('\n').count() + 1, error.message().trim())
        })?;
        description.checked()
    }

    /// Sets the defaults that depend on other keys, and returns the first mistake between keys.
    pub(crate) fn checked(mut self) -> Result<Description, String> {
        // A `duration` is a bound on the cost of a seed too.
        let is_heavy = |clients: &ClientSettings| {
            clients.heavy.is_some() || (self.duration.is_none() && clients.accepts_any_pace())
        };
        if self.clients.as_ref().is_some_and(is_heavy) {
            self.faults.add_heavy_seeds();
        }
        // The crash of a primary would fail the `pg_basebackup` of its replica.
        if let Some((name, _)) = self.nodes.iter().find(|(_, it)| it.init.is_some() && !it.after.is_empty()) {
            let refuse = |expected| {
                format!("nodes.{name}: with `after`, its `init` must end before all faults: expected {expected}")
            };
            self.faults.spare_the_start().map_err(refuse)?;
        }
        // An entrypoint runs `initdb` itself, and nobody can tell when that ends.
        if self.nodes.values().any(|nodes| nodes.service.is_some()) {
            self.faults
                .spare_the_start()
                .map_err(|expected| format!("services start without faults: expected {expected}"))?;
        }
        self.refusal().map_or(Ok(self), Err)
    }

    fn refusal(&self) -> Option<String> {
        let groups = self.nodes.iter().map(|(name, nodes)| (format!("nodes.{name}"), nodes.count));
        let mut counts = groups.chain(self.clients.iter().map(|clients| ("clients".into(), clients.count)));
        let operations = self.interval_ms().map_or(0, |ms| self.duration().end().as_millis() / u128::from(*ms.start()));
        if self.nodes.is_empty() {
            Some("expected at least one table [nodes.NAME]".into())
        } else if let Some((key, _)) = counts.find(|(_, count)| count.0 == 0 || count.1 > COUNT_MAX) {
            Some(format!("{key}.count: expected 1 to {COUNT_MAX}"))
        } else if let Some(refusal) = self.knobs.iter().find_map(|(name, values)| refusal_of_knob(name, values.1)) {
            Some(refusal)
        } else if let Some((name, refusal)) = self.nodes.iter().find_map(|(name, it)| Some((name, it.refusal()?))) {
            Some(format!("nodes.{name}: {refusal}"))
        } else if self.nodes.values().all(Nodes::is_spared) {
            Some("expected a group without `faults = false`; `faults.only = []` turns all faults off".into())
        } else if let Some(refusal) =
            order::refusal(self.nodes.iter().map(|(name, it)| (name.as_str(), &it.after[..])).collect())
        {
            Some(refusal)
        } else if self.actions.len() > ACTIONS_MAX {
            Some(format!("expected at most {ACTIONS_MAX} actions"))
        } else if self.nodes.values().any(|nodes| nodes.members.is_some()) && !self.faults.has_warm_ups() {
            Some("members change only after a warm-up: expected `faults.styles` with `long`, `storm` or `heavy`".into())
        } else if self.faults.plans().weight(PlanStyle::Heavy) > 0 && self.clients.is_none() {
            Some("faults.styles.heavy: expected a table [clients]".into())
        } else if operations > OPERATIONS_MAX.into() {
            Some(format!(
                "clients.interval: expected at most {OPERATIONS_MAX} operations in `duration`; received {operations}"
            ))
        } else {
            self.clients.as_ref().and_then(ClientSettings::refusal).or_else(|| self.refusal_of_timeout())
        }
    }

    fn refusal_of_timeout(&self) -> Option<String> {
        let Span(timeout) = self.longest_timeout?;
        let problem = match self.duration {
            _ if [PlanStyle::Long, PlanStyle::Heavy].map(|style| self.faults.plans().weight(style)) == [0, 0] => {
                "these `faults.styles` have no long faults: expected a weight for `long`".into()
            }
            Some(Between(_, Span(longest))) if longest < 2 * timeout => {
                format!("expected no `duration`, or one of at least {:?}, so that a fault can outlast it", 2 * timeout)
            }
            None if timeout > TIMEOUT_MAX => format!("expected at most {TIMEOUT_MAX:?}, or else a `duration`"),
            _ => return None,
        };
        Some(format!("longest_timeout: {problem}"))
    }

    pub(crate) fn duration(&self) -> RangeInclusive<Duration> {
        self.duration.map_or(DURATION, |Between(shortest, longest)| shortest.0..=longest.0)
    }

    /// The time for the recovery. By default it leaves room for two timeouts, such as those of a split vote.
    pub(crate) fn recover_within(&self) -> Duration {
        let timeouts = self.longest_timeout.map_or(Duration::ZERO, |timeout| 2 * timeout.0);
        self.recover_within.map_or(RECOVER_WITHIN + timeouts, |bound| bound.0)
    }

    /// The time that the operator may need after the heal: for an action, or for the three commands of a replacement.
    pub(crate) fn time_for_operator(&self) -> Duration {
        let changes = self.nodes.values().filter_map(|nodes| Some(3 * nodes.members.as_ref()?.timeout.0));
        // The last test command waits for the recovery, and for the others.
        let tests = (!self.tests.is_empty()).then(|| self.recover_within());
        self.actions.values().map(|action| action.timeout.0).chain(changes).chain(tests).max().unwrap_or_default()
    }

    /// Returns the further time for the check. It has more to read if long faults have made the run longer than the user expects.
    pub(crate) fn time_for_check(&self) -> fn(&Case) -> Duration {
        match (&self.check, self.duration) {
            (Some(_), None) => |case| {
                let beyond = case.plan.heal.at_ns.as_duration().saturating_sub(*DURATION.end());
                case.warm_up().map_or(Duration::ZERO, |_| Duration::from_secs(beyond.as_secs()))
            },
            _ => |_| Duration::ZERO,
        }
    }

    pub(crate) fn plans(&self) -> Plans {
        let plans = self.longest_timeout.iter().fold(self.faults.plans(), |plans, span| plans.longest_timeout(span.0));
        // Without clients and faults, the boot is the whole test.
        let shares = self.share_boots.unwrap_or(self.clients.is_some() || !self.faults.are_off());
        let plans = if shares { plans.with_boot_seeds(&[INTERVAL_MS, KEY_SET_INTERVALS]) } else { plans };
        // A cold start must be ready by the end of its recovery, so a warm-up gets the same time.
        plans
            .with_warm_up(*self.duration().end() + self.recover_within())
            .with_open_end(self.duration.is_none())
            .with_heavy_load(self.clients.as_ref().map(|it| it.heavy.unwrap_or_default().load(it.count.1)))
            .with_client_pauses(self.clients.as_ref().is_some_and(|clients| clients.pause != Some(false)))
    }

    /// The number of machines for clients. The commands `setup` and `check` need one.
    pub(crate) fn clients(&self) -> RangeInclusive<u16> {
        let needed = u16::from(self.setup.is_some() || self.check.is_some());
        self.clients.as_ref().map_or(needed..=needed, |clients| clients.count.range())
    }

    /// The time between two operations, if the clients have a model.
    pub(crate) fn interval_ms(&self) -> Option<RangeInclusive<u64>> {
        let clients = self.clients.as_ref().filter(|clients| clients.model.is_some())?;
        Some(clients.interval_ms().unwrap_or(50..=1_000))
    }

    /// The time between two requests of a script, if the file lets the seeds draw it.
    pub(crate) fn script_interval_ms(&self) -> Option<RangeInclusive<u64>> {
        self.clients.as_ref().filter(|clients| clients.script.is_some())?.interval_ms()
    }

    /// The checker of the model `messages`. It decides before the bound of the recovery, whose failure would explain less.
    pub(crate) fn ledger(&self) -> Option<Ledger> {
        let clients = self.clients.as_ref()?;
        let (messages, is_ordered) = (
            Messages::new(clients.delivery?).redelivers_within(self.recover_within() * 3 / 4),
            clients.ordered == Some(true),
        );
        Some(Ledger { messages: if is_ordered { messages.ordered() } else { messages }, is_ordered })
    }

    /// Returns a command on the machine of a client.
    pub(crate) fn of_client(&self, command: &(impl Into<Line> + Clone)) -> Program {
        let (env, files) = self.clients.as_ref().map(|it| (it.env.clone(), it.files.clone())).unwrap_or_default();
        let container = self.clients.as_ref().map(ClientSettings::container).unwrap_or_default();
        // The image of a server mostly has its client too.
        let of_nodes = || self.nodes.values().find_map(|nodes| nodes.image.clone());
        let image = self.clients.as_ref().map_or_else(of_nodes, |clients| clients.image.clone());
        Program {
            command: Some(command.clone().into()),
            image,
            entrypoint: Some(Vec::new()),
            env,
            files,
            folders: Vec::new(),
            container,
            gets_copies: true,
        }
    }

    /// Returns the program of the clients.
    pub(crate) fn client(&self) -> Option<Program> {
        let clients = self.clients.as_ref()?;
        Some(Program { entrypoint: clients.entrypoint.clone(), ..self.of_client(clients.words()?) })
    }
}

fn refusal_of_knob(name: &str, highest: u64) -> Option<String> {
    let is_plain = name.bytes().all(|byte| byte.is_ascii_alphanumeric() || b"_-".contains(&byte));
    match choices::knobs().find(|(choice, _)| *choice == name) {
        Some(_) => (highest > CHOICE_MAX).then(|| format!("knob {name:?}: expected at most {CHOICE_MAX}")),
        None if name == sim::THREAD_SCHEDULE => (highest > *choices::SCHEDULES.end())
            .then(|| format!("knob {name:?}: expected at most {}", choices::SCHEDULES.end())),
        None if name == sim::WRITEBACK => (highest > 1).then(|| format!("knob {name:?}: expected 0 or 1")),
        None if is_plain && ![INTERVAL_MS, KEY_SET_INTERVALS].contains(&name) => None,
        None => {
            Some(format!("knob {name:?}: expected a choice of Linux, or a new name of letters, digits, `_` and `-`"))
        }
    }
}

impl Nodes {
    /// The number of its nodes, with the spare ones.
    pub(crate) fn machines(&self) -> RangeInclusive<u16> {
        let spares = self.members.as_ref().map_or(0, |members| members.spares);
        self.count.0 + spares..=self.count.1 + spares
    }

    /// Returns the program of each version, or the only one.
    pub(crate) fn programs(&self) -> Vec<Program> {
        let Nodes { command, versions, .. } = self;
        let of_version = |release: &Release| {
            let arguments = command.iter().flat_map(|line| &line.0).skip(1).cloned();
            let renamed = release
                .executable
                .as_ref()
                .map(|name| Line([Template::literal(name)].into_iter().chain(arguments).collect()));
            release.command.clone().or(renamed).or_else(|| command.clone())
        };
        let commands = versions.iter().map(of_version).chain(versions.is_empty().then(|| command.clone()));
        commands
            .map(|command| Program { command, entrypoint: self.entrypoint.clone(), ..self.program(Line::default()) })
            .collect()
    }

    /// Returns a command on the machine of a node.
    pub(crate) fn program(&self, command: impl Into<Line>) -> Program {
        let (env, files, folders) = (self.env.clone(), self.files.clone(), self.folders.clone());
        Program {
            command: Some(command.into()),
            image: self.image.clone(),
            entrypoint: Some(Vec::new()),
            env,
            files,
            folders,
            container: self.container(),
            gets_copies: self.service.is_none(),
        }
    }

    pub(crate) fn is_spared(&self) -> bool {
        self.faults == Some(false)
    }

    pub(crate) fn life(&self) -> Life {
        self.service.as_ref().map_or(Life::Server, |service| service.life)
    }

    fn container(&self) -> Container {
        let runtime = self.service.as_ref().map(|service| service.runtime.clone()).unwrap_or_default();
        Container { runtime, ..self.limits.container(self.user.as_ref()) }
    }

    pub(crate) fn version_names(&self) -> Vec<String> {
        self.versions.iter().map(|release| release.name.clone()).collect()
    }

    pub(crate) fn rollback(&self) -> Rollback {
        match self.rollback {
            None | Some(Return::Never) => Rollback::Never,
            Some(Return::WhileMixed) => Rollback::WhileMixed,
            Some(Return::Always) => Rollback::Always,
        }
    }

    fn refusal(&self) -> Option<String> {
        if self.rollback.is_some() && self.versions.len() < 2 {
            Some("expected two or more `versions` beside `rollback`".into())
        } else if self.members.as_ref().is_some_and(|members| members.spares == 0) {
            Some("a join needs a spare node: expected `members.spares` of at least 1".into())
        } else if self.members.as_ref().is_some_and(|members| members.spares > COUNT_MAX - self.count.1) {
            Some(format!("expected at most {COUNT_MAX} nodes in `count` and `members.spares` together"))
        } else if self.is_spared() && self.members.is_some() {
            Some("expected no `members` beside `faults = false`, because a removal stops a node".into())
        } else if self.is_spared() && self.versions.len() > 1 {
            Some("expected no `versions` beside `faults = false`, because an upgrade stops a node".into())
        } else if let Some(Release { name, .. }) =
            self.versions.iter().find(|it| it.executable.is_some() && it.command.is_some())
        {
            Some(format!("version {name:?}: expected an `executable` or a `command`, but not both"))
        } else {
            version::refusal(&self.version_names()).or_else(|| self.container().refusal())
        }
    }
}

impl ClientSettings {
    /// A file may have slowed the clients of a model for a quota. A script gets an `interval` only to follow its seed.
    fn accepts_any_pace(&self) -> bool {
        self.model.is_some() != self.interval.is_some()
    }

    fn interval_ms(&self) -> Option<RangeInclusive<u64>> {
        let ms = |span: Span| span.0.as_millis() as u64;
        self.interval.map(|Between(shortest, longest)| ms(shortest)..=ms(longest))
    }

    pub(crate) fn words(&self) -> Option<&Line> {
        self.command.as_ref().or(self.script.as_ref())
    }

    fn container(&self) -> Container {
        self.limits.container(self.user.as_ref())
    }

    /// The coverage goals that show work before the heal.
    pub(crate) fn goals(&self) -> Vec<&'static str> {
        let Some(model) = self.model else { return vec![SCRIPT_STARTED] };
        model
            .verbs()
            .iter()
            .filter(|verb| !self.skip.iter().any(|skipped| skipped == *verb))
            .map(|verb| goal_of(verb))
            .collect()
    }

    fn refusal(&self) -> Option<String> {
        if self.command.is_some() != self.model.is_some() || self.command.is_some() == self.script.is_some() {
            return Some("clients: expected a `command` with a `model`, or else a `script`".into());
        }
        if let Some(refusal) = self.container().refusal() {
            return Some(format!("clients: {refusal}"));
        }
        if let Some(refusal) = self.heavy.and_then(|heavy| heavy.refusal(self.count.1)) {
            return Some(refusal);
        }
        if (self.model == Some(Model::Messages)) != self.delivery.is_some()
            || (self.ordered.is_some() && self.delivery.is_none())
        {
            return Some(
                "clients: expected `delivery` with the model messages, and neither it nor `ordered` with another"
                    .into(),
            );
        }
        let Some(model) = self.model else {
            let mut texts =
                self.script.iter().flat_map(|line| &line.0).chain(self.env.values()).chain(self.files.values());
            if self.interval.is_some() && !texts.any(Template::has_interval) {
                return Some(
                    "clients: expected a `model` beside `interval`, or a script that takes {interval_ms}".into(),
                );
            }
            let is_set = self.isolation.is_some() || self.timeout.is_some();
            return (is_set || !self.skip.is_empty())
                .then(|| "clients: expected a `model` beside `isolation`, `skip` or `timeout`".into());
        };
        let optional = model.optional_verbs();
        if let Some(verb) = self.skip.iter().find(|verb| !optional.contains(&verb.as_str())) {
            return Some(format!("clients.skip: expected some of {optional:?}; received {verb:?}"));
        }
        (model.has_transactions() != self.isolation.is_some()).then(|| {
            "clients: expected `isolation` with the models list-append and registers, and with no other".into()
        })
    }
}

impl Isolation {
    pub(crate) fn level(self) -> Level {
        match self {
            Isolation::ReadCommitted => Level::ReadCommitted,
            Isolation::Snapshot => Level::SnapshotIsolation,
            Isolation::Serializable => Level::Serializable,
            Isolation::StrictSerializable => Level::StrictSerializable,
        }
    }
}
