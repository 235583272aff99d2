//! Turns one service into a group. Its `x-squall` comes first, then its keys of Compose, and then its image.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use os::message::{Port, Runtime};
use programs::launch::container::{ContainerSettings, MEMORY_DEFAULT_BYTES};
use programs::launch::keys::SettingLocations;
use sim::TestCommand;

use super::definition::{DependsOnCondition, ServiceDefinition};
use super::files::ContainerFileSystem;
use super::project::Project;
use super::restart::RestartPolicy;
use super::{antithesis, ports};
use crate::keys::limits::checked;
use crate::keys::machine::{MachineSettings, PlaceholderScope};
use crate::keys::server::ServerKeys;
use crate::keys::table::Located;
use crate::keys::values::{CommandWord, literal};
use crate::keys::{ParsedGroup, suite};
use crate::mistake::Mistake;
use crate::model::nodes::{ComposeService, ExitExpectation, NodeGroup};
use crate::model::readiness::{ProbeTiming, ReadinessCheck};
use crate::model::template::Template;
use programs::host::exit::CRASH_CODES;

/// With Docker's default of 30 s, a chain of three services would not start within the warm-up.
const INTERVAL_MAX: Duration = Duration::from_secs(5);
const HEALTH_DEFAULT: Duration = Duration::from_secs(30);
const RLIMIT_NOFILE: u32 = 7;

/// All that describes one service.
pub(super) struct ServiceParts<'a> {
    pub(super) name: &'a str,
    pub(super) project: &'a Project,
    pub(super) keys: &'a ServerKeys,
    pub(super) files: &'a ContainerFileSystem,
    pub(super) tests: Vec<&'a TestCommand>,
}

impl<'a> ServiceParts<'a> {
    pub(super) fn group(
        &self,
        spares_drivers: bool,
        scope: &mut PlaceholderScope<'_>,
    ) -> Result<ParsedGroup<'a>, Mistake> {
        let (service, suite::SuiteContainer { machine, entrypoint, command, .. }) =
            (self.definition(), self.container()?);
        let health_check = self.health_check();
        let has_sign = self.keys.ready.is_given || health_check.is_some();
        let expected = "a `healthcheck`, because another service waits until it is healthy";
        service.health.at.require(has_sign || !self.is_awaited(DependsOnCondition::Healthy), expected)?;
        let life = self.life(has_sign);
        let ready = match health_check {
            _ if life == ExitExpectation::OneShot => ReadinessCheck::Completion,
            Some((words, pace)) if !self.keys.ready.is_given => {
                ReadinessCheck::Command(scope.probe(&machine, &literal(&words, &service.health.at))?, pace)
            }
            _ => self.keys.ready(&machine, scope)?.unwrap_or(ReadinessCheck::Uptime),
        };

        let entrypoint = entrypoint.or_else(|| self.entrypoint_alone(scope));
        let program = scope.main(&machine, entrypoint.as_deref(), command.as_deref(), &service.command.at)?;
        let own = self.keys.nodes(self.name, service.replicas..=service.replicas, vec![program]);
        let (started, after) =
            service.dependencies.keys().cloned().partition(|other| service.awaits(other, DependsOnCondition::Started));
        let nodes = NodeGroup {
            ready: Some(ready),
            is_spared: self.is_spared(spares_drivers),
            restart_codes: own
                .restart_codes
                .iter()
                .copied()
                .chain(restart_codes(service.restart.policy, life))
                .collect(),
            after,
            grace: service.grace,
            service: Some(ComposeService {
                life,
                started,
                has_input: service.has_input,
                restart_limits: service.restart.limits,
                ports: self.ports(life),
                published: service.published.pairs(),
                has_ports: self.has_ports(),
                may_fail: life == ExitExpectation::OneShot && !self.project.requires_completion(self.name),
                only_drives: self.only_drives(),
                volumes: self.files.volumes(),
                disk: None,
            }),
            ..own
        };
        Ok(ParsedGroup { nodes, keys: self.keys, machine })
    }

    pub(super) fn container(&self) -> Result<suite::SuiteContainer, Mistake> {
        let ServiceDefinition { entrypoint, command, .. } = self.definition();
        let [entrypoint, command] = [entrypoint, command].map(|it| Some(literal(it.as_ref()?, &it.at)));
        Ok(suite::SuiteContainer {
            service: self.name.to_owned(),
            is_stock: false,
            machine: self.machine()?,
            entrypoint,
            command,
        })
    }

    pub(super) fn is_spared(&self, spares_drivers: bool) -> bool {
        match self.keys.faults.is_given {
            _ if self.is_awaited(DependsOnCondition::Completed) => true,
            true => !*self.keys.faults,
            false => antithesis::is_excluded(self.definition()) || (spares_drivers && self.only_drives()),
        }
    }

    /// Whether it has drivers, and serves nobody.
    pub(super) fn only_drives(&self) -> bool {
        self.tests.iter().any(|test| test.prefix.is_driver())
            && !self.definition().has_ports
            && self.project.services.values().all(|other| !other.dependencies.contains_key(self.name))
    }

    fn definition(&self) -> &'a ServiceDefinition {
        self.project.definition(self.name)
    }

    fn is_awaited(&self, condition: DependsOnCondition) -> bool {
        self.project.awaits(self.name, condition)
    }

    /// Returns the entrypoint of the image, if an empty `command` removes its arguments. Without one, nothing would be left to run.
    fn entrypoint_alone(&self, scope: &mut PlaceholderScope<'_>) -> Option<Vec<CommandWord>> {
        let (service, defaults) = (self.definition(), &self.files.image.defaults);
        let is_empty = service.command.as_ref().is_some_and(Vec::is_empty);
        let has_words = |words: &&Vec<String>| words.iter().any(|word| !word.is_empty());
        defaults.cmd.as_ref().filter(has_words).filter(|_| is_empty)?;
        let words = defaults.entrypoint.as_ref().filter(has_words)?;
        let at = &service.command.at;
        scope.inputs.warn(format!("{at}: by the specification it removes the image's CMD, which Docker would keep"));
        Some(literal(words, &service.image.at))
    }

    fn has_ports(&self) -> bool {
        let service = self.definition();
        // A migration often has the image of its database, with another command.
        let runs_image = service.command.is_none() && service.entrypoint.is_none();
        service.has_ports || (runs_image && self.files.image.defaults.exposed_ports.is_some())
    }

    fn life(&self, has_sign: bool) -> ExitExpectation {
        let (service, has_ports) = (self.definition(), self.has_ports());
        match self.is_awaited(DependsOnCondition::Completed) {
            true => ExitExpectation::OneShot,
            false if service.completes => ExitExpectation::MustComplete,
            false
                if has_sign
                    || has_ports
                    || !self.tests.is_empty()
                    || service.restart.policy == RestartPolicy::Always =>
            {
                ExitExpectation::Server
            }
            false => ExitExpectation::MayComplete,
        }
    }

    /// An image often exposes more ports than a project uses, so those of the file come first.
    fn ports(&self, life: ExitExpectation) -> Option<BTreeSet<Port>> {
        if self.keys.ready.is_given || matches!(life, ExitExpectation::OneShot | ExitExpectation::MustComplete) {
            return None;
        }
        let exposed = self.files.image.defaults.exposed_ports.iter().flatten().flat_map(|(text, _)| ports::parse(text));
        let own = &self.definition().ports;
        Some(if own.is_empty() { exposed.collect() } else { own.clone() })
    }

    fn machine(&self) -> Result<MachineSettings, Mistake> {
        let (service, own) = (self.definition(), self.keys.limits.container()?);
        // Our limit includes the simulated disk, so Docker's can only raise it.
        let memory_bytes = own.memory_bytes.or(service.memory_bytes.filter(|bytes| *bytes > MEMORY_DEFAULT_BYTES));
        let mut confinement = service.confinement.clone();
        confinement.limits.retain(|resource, _| *resource != RLIMIT_NOFILE || own.open_files.is_none());
        let container = checked(ContainerSettings { memory_bytes, ..own }, &service.memory_bytes.at)?;
        let container = checked(ContainerSettings { user: service.user.value.clone(), ..container }, &service.user.at)?;
        let mounts = self.files.mount_points(service.is_read_only);
        let runtime = Runtime {
            groups: service.groups.value.clone(),
            has_init: service.has_init,
            mounts,
            working_folder: self.files.shared_working_folder(),
            confinement,
            ..Runtime::default()
        };

        let set = service.environment.iter().filter_map(|(name, value)| Some((name.clone(), value.clone()?)));
        let mut env = BTreeMap::from_iter(set);
        antithesis::add_variables(&self.files.image, &mut env);
        Ok(MachineSettings {
            image: Some(Located::new(&service.image.at, self.files.key.clone())),
            env: BTreeMap::from_iter(
                env.into_iter().map(|(name, text)| (name, Located::new(&service.at, Template::literal(&text)))),
            ),
            container: ContainerSettings { runtime, ..container },
            keys: SettingLocations {
                user: service.user.as_ref().map(|_| service.user.at.to_string()),
                groups: Some(service.groups.at.to_string()),
                folder: service.working_dir.as_ref().map(|_| service.working_dir.at.to_string()),
                ..SettingLocations::default()
            },
            is_service: true,
            ..MachineSettings::default()
        })
    }

    /// A worker often has the image of a web server, whose check it never passes. So that check counts only if the file refers to it.
    fn health_check(&self) -> Option<(Vec<String>, ProbeTiming)> {
        let own = &self.definition().health;
        let inherited = self.files.image.defaults.healthcheck.as_ref();
        let checks =
            || own.iter().chain(inherited.filter(|_| own.is_given || self.is_awaited(DependsOnCondition::Healthy)));
        let words = match checks().find_map(|check| check.test.split_first())? {
            (kind, words) if kind == "CMD" => words.to_vec(),
            (kind, words) if kind == "CMD-SHELL" => [&["/bin/sh".into(), "-c".into()], words].concat(),
            _ => return None,
        };
        let time = |nanos: Option<u64>| nanos.map_or(HEALTH_DEFAULT, Duration::from_nanos);
        let interval = time(checks().map(|check| check.interval).find(|nanos| *nanos > 0)).min(INTERVAL_MAX);
        let timeout = time(checks().map(|check| check.timeout).find(|nanos| *nanos > 0)).min(HEALTH_DEFAULT);
        (!words.first()?.is_empty()).then(|| (words, ProbeTiming::of_health_check(interval, timeout)))
    }
}

/// Returns the exit codes that a restart policy excuses.
fn restart_codes(policy: RestartPolicy, life: ExitExpectation) -> impl Iterator<Item = u8> {
    // A second try would hide a failed test.
    let restarts = policy != RestartPolicy::Never && life != ExitExpectation::MustComplete;
    let codes = u8::from(policy == RestartPolicy::OnFailure)..=u8::MAX;
    codes.filter(move |code| restarts && (life == ExitExpectation::OneShot || !CRASH_CODES.contains(code)))
}
