//! Reads a Compose file into the description that a scenario file has. Each service becomes a group.
//!
//! | module | holds |
//! |---|---|
//! | here | the translation |
//! | `files` | the image of each service, with its mounts |
//! | `antithesis` | test templates, and the conventions around them |
//! | `settings` | `x-squall` |
//! | `project` | the whole file, and the rules between its services |
//! | `definition`, `mounts`, `network` | the keys of a service |
//! | `yaml`, `variables`, `words` | the syntax |
//! | `tests` | the comparison with Docker's reader |

mod antithesis;
mod definition;
mod files;
mod mounts;
mod network;
mod project;
mod settings;
#[cfg(test)]
mod tests;
mod variables;
mod words;
mod yaml;

use std::collections::BTreeSet;
use std::time::Duration;

use os::message::Runtime;
use sim::{NodeId, TestCommand};

use self::definition::{Condition, Definition, Restart};
use self::files::FileSystem;
use self::project::Project;
use crate::image::Image;
use crate::launch::layout::Layout;
use crate::scenario_file::model::inputs::Inputs;
use crate::scenario_file::model::readiness::{Pace, Ready};
use crate::scenario_file::model::service::{Life, Service};
use crate::scenario_file::model::template::Template;
use crate::scenario_file::toml::format::{Description, Nodes};
use crate::scenario_file::toml::values::{Between, Line, Span, Words};

/// The keys of `x-squall` at the top, and in a service.
const TOP_KEYS: [&str; 16] = [
    "actions",
    "check",
    "clients",
    "copy",
    "duration",
    "faults",
    "goals",
    "knobs",
    "known",
    "longest_timeout",
    "processor",
    "recover_within",
    "setup",
    "setup_complete",
    "share_boots",
    "templates",
];
const SERVICE_KEYS: [&str; 9] =
    ["completes", "fail_on", "faults", "ignore", "limits", "ready", "restart_codes", "roles", "sigterm_code"];
/// No restart policy excuses these exit codes: a panic of Go or Rust, and the fatal signals that a shell passes on.
const CRASHES: [u8; 8] = [2, 101, 132, 133, 134, 135, 136, 139];
/// With Docker's default of 30 s, a chain of three services would not start within the warm-up.
const INTERVAL_MAX: Duration = Duration::from_secs(5);
const START_PERIODS_MAX: Duration = Duration::from_secs(3_600);
const HEALTH_DEFAULT: Duration = Duration::from_secs(30);

pub(super) fn read(stem: &str, text: &str, inputs: &mut Inputs) -> Result<(Description, Layout), String> {
    if let Some(name) =
        ["yaml", "yml"].map(|end| format!("{stem}.override.{end}")).into_iter().find(|name| inputs.has_file(name))
    {
        inputs.warn(format!("{name} is not read; `docker compose config` merges both files"));
    }
    let project = Project::read(text, inputs)?;
    project.refuse_shared_mounts()?;
    let mut keys = project.settings.clone().keys()?;
    let (templates, awaits_setup) = (keys.take("templates"), keys.take("setup_complete").flag()?);
    let no_nodes = toml::Table::from_iter([("nodes".to_owned(), toml::Table::new().into())]);
    let mut description: Description = settings::read(&keys.rest(), &TOP_KEYS, no_nodes)?;
    for (name, service) in &project.services {
        description.nodes.insert(name.clone(), settings::read(&service.settings, &SERVICE_KEYS, toml::Table::new())?);
    }
    let start_periods = project
        .services
        .values()
        .filter_map(|service| Some(Duration::from_nanos(service.health.as_ref()?.start_period)));
    let recover_within = description.recover_within() + start_periods.sum::<Duration>().min(START_PERIODS_MAX);
    description.recover_within.get_or_insert(Span(recover_within));
    description.faults.at_answers.get_or_insert(true);
    let layout = layout(&project, *description.clients().end())?;

    let systems = files::of(&project, inputs)?;
    let groups = || project.services.iter().zip(&systems).enumerate();
    let lasting = groups().filter(|(_, ((name, _), _))| !project.awaits(name, Condition::Completed));
    let tests = antithesis::commands(
        lasting.map(|(group, ((_, service), files))| (group, service, &files.image)),
        &templates,
        &layout,
    )?;
    let mut drivers = Vec::new();
    for ((group, ((name, service), files)), nodes) in groups().zip(description.nodes.values_mut()) {
        let own =
            Vec::from_iter(tests.values().filter(|test| layout.members(group).any(|id| test.nodes.contains(&id))));
        describe(name, &project, files, !own.is_empty(), nodes)?;
        drivers.extend(only_drives(name, &project, &own).then_some(name));
        // A case warns if a variable has changed one of these.
        let program =
            postcard::to_allocvec(&(&service.command, &service.entrypoint, &service.environment, &service.user));
        inputs.copies.insert(format!("services.{name}"), program.expect("it is plain data"));
    }
    // A driver seldom syncs its notes, so its crash would look like a bug of the others.
    if description.nodes.iter().any(|(name, nodes)| !nodes.is_spared() && !drivers.contains(&name)) {
        description
            .nodes
            .iter_mut()
            .filter(|(name, _)| drivers.contains(name))
            .for_each(|(_, nodes)| _ = nodes.faults.get_or_insert(false));
    }
    (description.turn_rules.awaits_setup, description.tests) = (awaits_setup.unwrap_or(!tests.is_empty()), tests);
    Ok((description.checked().map_err(|mistake| in_own_terms(&mistake))?, layout))
}

/// Rewrites the key at the start of a mistake in the description.
pub(super) fn in_own_terms(mistake: &str) -> String {
    mistake.strip_prefix("nodes.").map_or_else(|| format!("x-squall: {mistake}"), |rest| format!("services.{rest}"))
}

fn layout(project: &Project, clients: u16) -> Result<Layout, String> {
    let mut layout = Layout::with_any_names(
        project.services.iter().map(|(name, it)| (name.clone(), it.replicas..=it.replicas)).collect(),
    )
    .map_err(|error| error.to_string())?;
    project
        .networks
        .connect(&Vec::from_iter(project.services.values().map(|service| &service.attachment)), &mut layout)?;
    let mut taken = BTreeSet::from_iter((1..=clients).map(|number| NodeId::client(number).to_string()));
    for (group, service) in project.services.values().enumerate() {
        if let Some(name) =
            layout.members(group).map(|id| layout.host_name(id)).find(|name| !taken.insert(name.clone()))
        {
            return Err(service.at.refuse(format!("a replica or a client has the name {name} too")));
        }
    }
    Ok(layout)
}

/// Whether a service has drivers, and serves nobody.
fn only_drives(name: &str, project: &Project, tests: &[&TestCommand]) -> bool {
    tests.iter().any(|test| test.prefix.is_driver())
        && !project.services[name].has_ports
        && project.services.values().all(|other| !other.dependencies.contains_key(name))
}

/// Adds a service to the group that its `x-squall` has begun.
fn describe(
    name: &str,
    project: &Project,
    files: &FileSystem,
    has_tests: bool,
    nodes: &mut Nodes,
) -> Result<(), String> {
    let (service, is_awaited) = (&project.services[name], project.awaits(name, Condition::Healthy));
    let ready = nodes.ready.take().or_else(|| health_check(service, &files.image, is_awaited));
    if is_awaited && ready.is_none() {
        return Err(service.at.refuse("another service waits until it is healthy: expected a `healthcheck`"));
    }
    // A migration often has the image of its database, with another command.
    let has_ports = service.has_ports
        || (files.image.defaults.exposed_ports.is_some() && service.command.is_none() && service.entrypoint.is_none());
    let life = match project.awaits(name, Condition::Completed) {
        true => Life::OneShot,
        false if service.completes => Life::MustComplete,
        false if ready.is_some() || has_tests || has_ports || service.restart == Restart::Always => Life::Server,
        false => Life::MayComplete,
    };
    nodes.ready = Some(if life == Life::OneShot { Ready::Completion } else { ready.unwrap_or(Ready::Uptime) });
    nodes.faults = if life == Life::OneShot {
        Some(false)
    } else {
        nodes.faults.or(antithesis::is_excluded(service).then_some(false))
    };
    // A second try would hide a failed test.
    if service.restart != Restart::Never && life != Life::MustComplete {
        let lowest = u8::from(service.restart == Restart::OnFailure);
        nodes.restart_codes.extend((lowest..=u8::MAX).filter(|code| life == Life::OneShot || !CRASHES.contains(code)));
    }
    nodes.count = Between(service.replicas, service.replicas);
    nodes.image = Some(files.key.clone());
    nodes.command = service.command.as_deref().map(|words| Line(literal(words)));
    nodes.entrypoint = service.entrypoint.as_deref().map(literal);
    nodes.env = service
        .environment
        .iter()
        .filter_map(|(name, value)| Some((name.clone(), Template::literal(value.as_ref()?))))
        .collect();
    antithesis::add_variables(&files.image, &mut nodes.env);
    nodes.limits.follow(service.memory_bytes, service.open_files);
    let started;
    (started, nodes.after) =
        service.dependencies.keys().cloned().partition(|other| service.awaits(other, Condition::Started));
    let runtime = Runtime {
        groups: service.groups.clone(),
        has_init: service.has_init,
        mounts: files.mount_points(service.is_read_only),
    };
    nodes.service =
        Some(Service { life, started, has_input: service.has_input, runtime, volumes: files.volumes() }.into());
    Ok(())
}

/// A worker often has the image of a web server, whose check it never passes. So that check counts only if the file refers to it.
fn health_check(service: &Definition, image: &Image, is_awaited: bool) -> Option<Ready> {
    let inherited = image.defaults.healthcheck.as_ref().filter(|_| is_awaited || service.health.is_some());
    let checks = || service.health.iter().chain(inherited);
    let words = match checks().find_map(|check| check.test.split_first())? {
        (kind, words) if kind == "CMD" => words.to_vec(),
        (kind, words) if kind == "CMD-SHELL" => [&["/bin/sh".into(), "-c".into()], words].concat(),
        _ => return None,
    };
    let time = |nanos: Option<u64>| nanos.map_or(HEALTH_DEFAULT, Duration::from_nanos);
    let interval = time(checks().map(|check| check.interval).find(|nanos| *nanos > 0)).min(INTERVAL_MAX);
    let timeout = time(checks().map(|check| check.timeout).find(|nanos| *nanos > 0)).min(HEALTH_DEFAULT);
    Some(Ready::Command(Words::try_from(Line(literal(&words))).ok()?, Pace::of_health_check(interval, timeout)))
}

fn literal(words: &[String]) -> Vec<Template> {
    words.iter().map(|word| Template::literal(word)).collect()
}
