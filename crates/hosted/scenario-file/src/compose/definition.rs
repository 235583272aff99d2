//! The keys of one service.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use os::message::{Confinement, Port};

use super::extension::ServiceKeys;
use super::mapping::UnreadKeys;
use super::mounts::{Mount, Mounts, TopLevelDeclarations};
use super::network::{NetworkAttachment, Networks};
use super::restart::RestartSettings;
use super::variables::{PROJECT, VariableValues, Variables};
use super::{hardening, ports};
use crate::image::{HealthCheck, PullPolicy};
use crate::keys::image::signal_of;
use crate::keys::limits::bytes_of;
use crate::keys::splitting;
use crate::keys::table::{KeyTable, Located};
use crate::keys::tree::{SyntaxNode, SyntaxValue};
use crate::mistake::{KeyPosition, Mistake, Problem};
use crate::model::COUNT_MAX;

/// These keys are about the real machine, its share for a container, or the tools of Docker.
const MEANINGLESS: &str = "attach blkio_config cgroup cgroup_parent cpu_count cpu_percent cpu_period cpu_quota cpu_rt_period \
    cpu_rt_runtime cpu_shares cpus cpuset develop device_cgroup_rules isolation label_file logging mem_reservation \
    mem_swappiness memswap_limit oom_kill_disable oom_score_adj pull_refresh_after storage_opt";
/// These values ask for what each service has anyway.
const USUAL: [(&str, &str); 4] =
    [("ipc", "private"), ("ipc", "shareable"), ("runtime", "runc"), ("userns_mode", "host")];

/// A service as its file describes it. Its image has the defaults.
pub(super) struct ServiceDefinition {
    pub(super) at: KeyPosition,
    /// Its position is that of `build` if the file has no name for it.
    pub(super) image: Located<String>,
    /// The context of its `build`, relative to the file.
    pub(super) build_context: Option<String>,
    pub(super) pull: PullPolicy,
    pub(super) replicas: u16,
    pub(super) command: Located<Option<Vec<String>>>,
    pub(super) entrypoint: Located<Option<Vec<String>>>,
    /// A variable without a value removes that of the image.
    pub(super) environment: BTreeMap<String, Option<String>>,
    pub(super) user: Located<Option<String>>,
    pub(super) groups: Located<Vec<String>>,
    pub(super) working_dir: Located<Option<String>>,
    pub(super) stop_signal: Option<String>,
    pub(super) grace: Option<Duration>,
    pub(super) has_init: bool,
    pub(super) has_input: bool,
    pub(super) has_ports: bool,
    /// Those of the container, from `ports` and `expose`.
    pub(super) ports: BTreeSet<Port>,
    /// Those from `ports`.
    pub(super) published: ports::PublishedPorts,
    pub(super) paths: Located<Vec<String>>,
    pub(super) is_read_only: bool,
    pub(super) memory_bytes: Located<Option<u64>>,
    pub(super) confinement: Confinement,
    pub(super) restart: RestartSettings,
    pub(super) health: Located<Option<HealthCheck>>,
    pub(super) dependencies: BTreeMap<String, Dependency>,
    pub(super) mounts: Vec<Mount>,
    pub(super) shared_memory_size: Option<u64>,
    pub(super) attachment: NetworkAttachment,
    /// The names of its labels and annotations that have a value.
    pub(super) labels: Vec<String>,
    /// Whether a run waits for its exit.
    pub(super) completes: bool,
    /// Its `x-squall`.
    pub(super) settings: SyntaxNode,
}

pub(super) struct Dependency {
    pub(super) at: KeyPosition,
    pub(super) condition: DependsOnCondition,
    pub(super) is_required: bool,
}

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) enum DependsOnCondition {
    Started,
    Healthy,
    Completed,
}

impl ServiceDefinition {
    /// Returns none for a service outside of the active profiles.
    pub(super) fn read(
        name: &str,
        node: SyntaxNode,
        declarations: &TopLevelDeclarations,
        networks: &Networks,
        variables: &mut Variables<'_>,
    ) -> Result<Option<ServiceDefinition>, Mistake> {
        let (at, mut keys) = (node.at.clone(), node.keys()?);
        let settings = keys.take("x-squall").keys()?.rest();
        let ServiceKeys { ignore, completes, paths } = ServiceKeys::take(&settings)?;
        ignore.value.texts()?.iter().for_each(|key| _ = keys.take(key));
        let mut deploy = keys.take("deploy").keys()?;
        let count = |node: SyntaxNode| {
            node.read(&format!("0 to {COUNT_MAX}"), |text| text.parse().ok().filter(|count| *count <= COUNT_MAX))
        };
        let replicas = count(keys.take("scale"))?.or(count(deploy.take("replicas"))?).unwrap_or(1);
        if !is_active(&keys.take("profiles").texts()?, variables) {
            return Ok(None);
        }
        refuse_other_files(&keys.take("extends"))?;
        let is_ours = |name: &str| name == "linux" || name.contains("amd64") || name.contains("x86_64");
        keys.take("platform").unless_empty().support("linux/amd64", is_ours)?;
        USUAL.iter().for_each(|(key, value)| keys.skip_if(key, value));
        let (image, build) = (keys.take("image").unless_empty(), keys.take("build"));
        let context = || build.clone().keys_or("context")?.take("context").optional_text();
        let build_context = if build.is_null() { None } else { Some(context()?.unwrap_or_else(|| ".".into())) };
        let built = build_context.is_some().then(|| format!("{}-{name}", variables.get(PROJECT).unwrap_or_default()));
        let attachment = networks.attach(name, &mut keys, variables.inputs)?;
        let labels = [keys.take("labels").pairs(&['='])?, keys.take("annotations").pairs(&['='])?].concat();
        let policy = keys.take("pull_policy").unless_empty().read("a policy such as missing, never or build", pull)?;
        let pull = if image.is_null() { PullPolicy::Never } else { policy.unwrap_or(PullPolicy::IfMissing) };
        let mut resources = deploy.take("resources").keys()?;
        let mut limits = resources.take("limits").keys()?;
        for (node, effect) in [
            (keys.take("dns"), "no query is forwarded to these servers"),
            (resources.take("reservations").keys()?.take("devices"), "the service does not get these devices"),
        ] {
            if !node.is_null() && !node.is_off() {
                variables.inputs.warn(format!("{}: {effect}", node.at));
            }
        }
        let image = match (image.optional_text()?, built) {
            (Some(name), _) => Located::new(&image.at, name),
            (None, Some(name)) => Located::new(&build.at, name),
            (None, None) => return Err(at.expected("an `image` or a `build`")),
        };
        let published = keys.take("ports").one_or_more();
        let ports = [published.clone(), keys.take("expose").one_or_more()].concat();
        let Mounts { own: mounts, shared_memory_size } = declarations.mounts_of(&mut keys, variables)?;
        let definition = ServiceDefinition {
            image,
            build_context,
            pull,
            replicas,
            command: keys.take("command").located(command)?,
            entrypoint: keys.take("entrypoint").located(command)?,
            environment: environment(&mut keys, variables)?,
            user: keys.take("user").located(user)?,
            groups: keys.take("group_add").located(|node| node.texts())?,
            working_dir: keys.take("working_dir").located(|node| node.unless_empty().optional_text())?,
            stop_signal: keys
                .take("stop_signal")
                .unless_empty()
                .read("a signal such as SIGINT", |name| signal_of(name).map(|_| name.to_owned()))?,
            grace: keys.take("stop_grace_period").duration()?,
            has_init: keys.take("init").is_on()?,
            has_input: keys.take("stdin_open").is_on()? | keys.take("tty").is_on()?,
            has_ports: !ports.is_empty(),
            ports: ports::read(&ports),
            published: ports::PublishedPorts::read(&published),
            paths: ports::paths(paths.value)?,
            is_read_only: keys.take("read_only").is_on()?,
            memory_bytes: memory(keys.take("mem_limit"), limits.take("memory"))?,
            confinement: hardening::read(&mut keys, limits.take("pids"), variables.inputs)?,
            restart: RestartSettings::read(&keys.take("restart"), deploy.take("restart_policy"))?,
            health: health(keys.take("healthcheck"))?,
            dependencies: dependencies(keys.take("depends_on"), &attachment)?,
            mounts,
            shared_memory_size,
            attachment,
            labels: labels
                .into_iter()
                .filter(|(_, value)| value.text().is_ok_and(|text| !text.is_empty()))
                .map(|(name, _)| name)
                .collect(),
            completes: completes.is_on()?,
            settings,
            at,
        };
        deploy.finish("endpoint_mode labels mode placement rollback_config update_config")?;
        keys.finish(MEANINGLESS).map_err(|mistake| mistake.at.refuse(Problem::UnsupportedKeyOfService))?;
        Ok(Some(definition))
    }

    pub(super) fn awaits(&self, name: &str, condition: DependsOnCondition) -> bool {
        self.dependencies.get(name).is_some_and(|dependency| dependency.condition == condition)
    }
}

pub(super) fn refuse_other_files(node: &SyntaxNode) -> Result<(), Mistake> {
    if node.is_null() { Ok(()) } else { Err(node.at.refuse(Problem::SeveralFiles)) }
}

/// A run must repeat, so no policy replaces a local image.
fn pull(policy: &str) -> Option<PullPolicy> {
    match policy {
        "never" | "build" => Some(PullPolicy::Never),
        "missing" | "if_not_present" | "always" | "refresh" | "daily" | "weekly" => Some(PullPolicy::IfMissing),
        _ => policy.starts_with("every_").then_some(PullPolicy::IfMissing),
    }
}

fn is_active(profiles: &[String], variables: &mut Variables<'_>) -> bool {
    let is_own = |active: &str| active == "*" || profiles.iter().any(|own| own == active.trim());
    profiles.is_empty() || variables.get("COMPOSE_PROFILES").is_some_and(|active| active.split(',').any(is_own))
}

fn command(node: SyntaxNode) -> Result<Option<Vec<String>>, Mistake> {
    if let SyntaxValue::List(_) = node.value {
        node.texts().map(Some)
    } else {
        node.read("quotes and parentheses in pairs", splitting::split)
    }
}

fn environment(
    keys: &mut UnreadKeys,
    variables: &mut Variables<'_>,
) -> Result<BTreeMap<String, Option<String>>, Mistake> {
    let mut own = BTreeMap::new();
    for (name, node) in keys.take("environment").pairs(&['='])? {
        if name.is_empty() || name.contains(['=', '\0']) {
            return Err(node.at.expected("the name of a variable"));
        }
        own.insert(name.clone(), node.optional_text()?.or_else(|| variables.get(&name)));
    }
    // A file can refer to these, even if it sets them too.
    let mut values = VariableValues::new();
    let known = BTreeMap::from_iter(own.clone().into_iter().filter_map(|(name, value)| Some((name, value?))));
    let outer = variables.defaults.clone();
    variables.defaults = BTreeMap::from_iter(known.into_iter().chain(outer.clone()));
    let read =
        keys.take("env_file").one_or_more().into_iter().try_for_each(|node| env_file(node, &mut values, variables));
    variables.defaults = outer;
    values.iter().for_each(|(name, value)| campaign::note_private(name, value));
    read.map(|()| BTreeMap::from_iter(values.into_iter().map(|(name, value)| (name, Some(value))).chain(own)))
}

fn env_file(node: SyntaxNode, values: &mut VariableValues, variables: &mut Variables<'_>) -> Result<(), Mistake> {
    let (at, mut keys) = (node.at.clone(), node.keys_or("path")?);
    let (path, is_required) = (keys.take("path").text()?, keys.take("required").flag()? != Some(false));
    let is_raw = keys.take("format").unless_empty().read("raw", |text| (text == "raw").then_some(()))?.is_some();
    keys.finish("")?;
    let exists = if is_raw { variables.read_raw_file(&path, values) } else { variables.read_file(&path, values) };
    if exists.map_err(|problem| at.refuse(problem))? || !is_required {
        Ok(())
    } else {
        Err(at.refuse(Problem::NoFile(path)))
    }
}

fn user(node: SyntaxNode) -> Result<Option<String>, Mistake> {
    Ok(node.optional_text()?.map(|user| user.trim_end_matches(':').to_owned()).filter(|user| !user.is_empty()))
}

fn memory(own: SyntaxNode, of_deploy: SyntaxNode) -> Result<Located<Option<u64>>, Mistake> {
    // For Docker, each unit is binary, and 0 is no limit.
    let bytes = |text: &str| bytes_of(text.to_lowercase().trim_end_matches('b'));
    let size = |node: SyntaxNode| Ok(node.read("a size such as 512m", bytes)?.filter(|bytes| *bytes > 0));
    let (own, of_deploy) = (own.located(size)?, of_deploy.located(size)?);
    Ok(if own.is_some() { own } else { of_deploy })
}

/// Its position is that of its test, which can be in another file than its other keys.
fn health(node: SyntaxNode) -> Result<Located<Option<HealthCheck>>, Mistake> {
    if node.is_null() {
        return node.located(|_| Ok(None));
    }
    let (at, mut keys) = (node.at.clone(), node.keys()?);
    let (is_off, node) = (keys.take("disable").is_on()?, keys.take("test"));
    let test = match node.text() {
        _ if is_off => vec!["NONE".into()],
        Ok(line) => vec!["CMD-SHELL".into(), line],
        Err(_) => node.clone().texts()?,
    };
    if !matches!(Vec::from_iter(test.iter().map(String::as_str))[..], [] | ["NONE", ..] | ["CMD" | "CMD-SHELL", _, ..])
    {
        return Err(node.at.expected("NONE, or CMD or CMD-SHELL and a command"));
    }
    let mut nanos = |key| keys.take(key).duration().map(|time| time.map_or(0, |time| time.as_nanos() as u64));
    let check = HealthCheck {
        test,
        interval: nanos("interval")?,
        timeout: nanos("timeout")?,
        start_period: nanos("start_period")?,
    };
    let at = if is_off || node.is_null() { at } else { node.at };
    keys.finish("retries start_interval").and(Ok(Located::new(&at, Some(check))))
}

fn dependencies(node: SyntaxNode, attachment: &NetworkAttachment) -> Result<BTreeMap<String, Dependency>, Mistake> {
    let links = attachment
        .links
        .iter()
        .map(|(_, other)| (other.value.clone(), SyntaxNode { at: other.at.clone(), value: SyntaxValue::Null }));
    let read = |(name, node): (String, SyntaxNode)| {
        let (at, mut keys) = (node.at.clone(), node.keys()?);
        let condition = keys
            .take("condition")
            .read("service_started, service_healthy or service_completed_successfully", condition)?;
        let is_required = keys.take("required").flag()? != Some(false);
        keys.finish("restart").and(Ok((
            name,
            Dependency { at, condition: condition.unwrap_or(DependsOnCondition::Started), is_required },
        )))
    };
    links.chain(node.pairs(&[])?).map(read).collect()
}

pub(super) fn condition(text: &str) -> Option<DependsOnCondition> {
    match text {
        "service_started" => Some(DependsOnCondition::Started),
        "service_healthy" => Some(DependsOnCondition::Healthy),
        "service_completed_successfully" => Some(DependsOnCondition::Completed),
        _ => None,
    }
}
