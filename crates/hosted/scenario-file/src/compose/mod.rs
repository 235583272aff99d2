//! Reads a Compose file into the model. Each service becomes a group.
//!
//! | module | holds |
//! |---|---|
//! | here | the whole file as a cluster |
//! | `service` | one service as a group |
//! | `files` | the image of each service, with its mounts |
//! | `sharing` | the volumes that services share while they run |
//! | `antithesis` | test templates, and the conventions around them |
//! | `traffic` | the ports and paths that get requests by default |
//! | `suite` | the service or the command of a suite |
//! | `stock` | the assumptions for a stock database |
//! | `extension` | the keys that only `x-squall` has |
//! | `project` | the whole file, and the rules between its services |
//! | `overrides`, `merge` | the override files, and the rules by which they apply |
//! | `refusals` | the list of all refused keys |
//! | `definition`, `hardening`, `restart`, `mounts`, `network`, `ports` | the keys of a service |
//! | `zone` | the names of containers in DNS |
//! | `yaml`, `mapping`, `variables` | the syntax |
//! | `tests` | the comparison with Docker's reader |

mod antithesis;
mod definition;
pub(super) mod extension;
mod files;
mod hardening;
mod mapping;
mod merge;
mod mounts;
mod network;
mod overrides;
mod ports;
mod project;
mod refusals;
mod restart;
mod service;
mod sharing;
mod stock;
mod suite;
#[cfg(test)]
mod tests;
mod traffic;
mod variables;
mod yaml;
mod zone;

use std::collections::BTreeSet;
use std::time::Duration;

use programs::launch::layout::ClusterLayout;
use programs::stock::StockDatabase;
use sim::knobs::GRACE_NS;
use sim::{NodeId, TestCommand};

use self::definition::DependsOnCondition;
use self::extension::{ProjectKeys, ServiceKeys};
use self::project::Project;
use self::service::ServiceParts;
pub(super) use self::variables::Variables;
use super::keys::server::ServerKeys;
use super::keys::suite::SuiteContainer;
use super::keys::table::{Located, ValueParser};
use super::keys::{ParsedCluster, TopLevelKeys};
use super::mistake::{Mistake, Problem};
use super::model::{ScenarioDescription, TestCommandRules};

const START_PERIODS_MAX: Duration = Duration::from_secs(3_600);
/// The default of `stop_grace_period`.
const GRACE_DEFAULT_NS: u64 = 10_000_000_000;

pub(super) fn read(file_name: &str, text: &str, mut variables: Variables<'_>) -> Result<ScenarioDescription, Mistake> {
    let project = Project::read(file_name, text, &mut variables)?;
    let (inputs, services) = (variables.inputs, &project.services);
    let (top, own) = <(TopLevelKeys, ProjectKeys)>::read(&project.settings)?;
    let keys = project.all().map(|(_, service)| Ok(<(ServerKeys, ServiceKeys)>::read(&service.settings)?.0));
    let keys = keys.collect::<Result<Vec<_>, Mistake>>()?;
    let awaits_setup = own.setup_complete.flag()?;
    let layout = layout(&project, *top.client_machines().end())?;

    top.allow_databases(inputs);
    let systems = files::of(&project, inputs)?;
    let groups = || services.iter().zip(&systems).enumerate();
    let lasting = groups().filter(|(_, ((name, _), _))| !project.awaits(name, DependsOnCondition::Completed));
    let lasting = lasting.map(|(group, ((_, service), files))| (group, service, &files.image));
    let tests = antithesis::commands(lasting, &own.templates, &layout)?;
    let parts = groups().map(|(group, ((name, _), files))| {
        let is_own = |test: &&TestCommand| layout.members(group).any(|id| test.nodes.contains(&id));
        ServiceParts {
            name,
            project: &project,
            keys: &keys[group],
            files,
            tests: tests.values().filter(is_own).collect(),
        }
    });
    let parts = Vec::from_iter(parts);
    let stocks = Vec::from_iter(groups().map(|(_, ((_, service), files))| stock::of(service, &files.image)));
    let of_suite = top.suite.as_ref().map(|(suite, _)| {
        let (position, name) = lender(&project, &stocks, &suite.service)?;
        let parts = ServiceParts {
            name,
            project: &project,
            keys: &keys[position],
            files: &systems[position],
            tests: Vec::new(),
        };
        Ok::<_, Mistake>(SuiteContainer {
            is_stock: stocks.get(position).is_some_and(Option::is_some),
            ..parts.container()?
        })
    });
    for (name, service) in project.all() {
        // A case warns if a variable has changed one of these.
        let program = (&*service.command, &*service.entrypoint, &service.environment, &*service.user);
        inputs.copies.insert(format!("services.{name}"), postcard::to_allocvec(&program).expect("it is plain data"));
    }
    let containers = Vec::from_iter(layout.hosts.iter().flat_map(|hosts| hosts.of_clients.zone.names.values()));
    inputs.copies.insert("names of containers".into(), postcard::to_allocvec(&containers).expect("it is plain data"));

    // A driver seldom syncs its notes, so its crash would look like a bug of the others.
    let spares_drivers = parts.iter().any(|it| !it.is_spared(false) && !it.only_drives());
    let mut scope = top.scope(services.keys().map(String::as_str).collect(), inputs);
    let start_periods = services.values().filter_map(|service| Some(service.health.as_ref()?.start_period));
    let delays = services.values().filter_map(|service| Some(service.restart.limits?.delay));
    let start_time = start_periods.map(Duration::from_nanos).chain(delays).sum::<Duration>();
    let cluster = ParsedCluster {
        at: &project.at,
        groups: parts.iter().map(|it| it.group(spares_drivers, &mut scope)).collect::<Result<_, _>>()?,
        layout,
        at_answers: true,
        // An entrypoint runs `initdb` itself, and nobody can tell when that ends.
        calm_start: Some("services start without faults"),
        start_time: start_time.min(START_PERIODS_MAX),
        turn_rules: TestCommandRules { awaits_setup: awaits_setup.unwrap_or(!tests.is_empty()), is_rehearsal: false },
        tests: tests.clone(),
        of_suite: of_suite.transpose()?,
    };
    let mut description = top.resolve(cluster, &mut scope)?;
    for (group, stock) in stocks.into_iter().enumerate().filter_map(|(group, stock)| Some((group, stock?))) {
        stock::apply(stock, group, &top.faults, &mut description);
    }
    description.knobs.extend([(GRACE_NS.to_owned(), GRACE_DEFAULT_NS..=GRACE_DEFAULT_NS)]);
    traffic::add(&project, &mut description, inputs)?;
    Ok(description)
}

/// Returns the service in whose container a suite runs, with its position. An image that the project builds mostly has its test runner.
fn lender<'a>(
    project: &'a Project,
    stocks: &[Option<&StockDatabase>],
    named: &Located<Option<String>>,
) -> Result<(usize, &'a str), Mistake> {
    let mut all = project.all().enumerate();
    let found = match &**named {
        Some(wanted) => all.find(|(_, (name, _))| *name == wanted),
        None => {
            all.min_by_key(|(position, (_, service))| (stocks[*position].is_some(), service.build_context.is_none()))
        }
    };
    let expected = || named.at.expected(format_args!("one of the active services {:?}", project.services.keys()));
    found.map(|(position, (name, _))| (position, name.as_str())).ok_or_else(expected)
}

fn layout(project: &Project, clients: u16) -> Result<ClusterLayout, Mistake> {
    let mut layout = ClusterLayout::with_any_names(
        project.services.iter().map(|(name, it)| (name.clone(), it.replicas..=it.replicas)).collect(),
    )
    .map_err(|error| project.at.refuse(error))?;
    project
        .networks
        .connect(&Vec::from_iter(project.services.values().map(|service| &service.attachment)), &mut layout)?;
    let mut taken = BTreeSet::from_iter((1..=clients).map(|number| NodeId::client(number).to_string()));
    for (group, service) in project.services.values().enumerate() {
        if let Some(name) =
            layout.members(group).map(|id| layout.host_name(id)).find(|name| !taken.insert(name.clone()))
        {
            return Err(service.at.refuse(Problem::TakenName(name)));
        }
    }
    Ok(layout)
}
