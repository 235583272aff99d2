//! Reads a TOML file into the model.
//!
//! | module | holds |
//! |---|---|
//! | here | the whole file, and the rules between its groups |
//! | `group` | the keys of one group |
//! | `recorded` | the placeholders for the values of a recording |
//! | `server` | the keys that a well-known server stands for |
//! | `syntax` | the text as a tree |

mod group;
pub(super) mod recorded;
pub(super) mod server;
mod syntax;

use std::collections::BTreeMap;
use std::ops::Deref;
use std::time::Duration;

use clients::poller::is_path;
use programs::launch::layout::{ClusterLayout, LayoutError};
use sim::PlanStyle;

pub(super) use self::group::GroupKeys;
use super::inputs::InputFiles;
use super::keys::machine::MachineKeys;
use super::keys::server::{ReadyValue, ServerKeys};
use super::keys::table::{KeyTable, Located, ValueParser, tables, values};
use super::keys::tree::SyntaxNode;
use super::keys::values::Map;
use super::keys::{ParsedCluster, TopLevelKeys, order, suite};
use super::mistake::Mistake;
use super::model::traffic::{PATHS_MAX, PublishedPort};
use super::model::{ScenarioDescription, TestCommandRules};

/// All keys of a table `[nodes.NAME]`.
type NodeTableKeys = (GroupKeys, (MachineKeys, ServerKeys));

tables! {
    struct FileKeys {
        /// A group of nodes.
        nodes: Map<NodeTableKeys>,
    }
}

pub(super) fn read(text: &str, inputs: &mut InputFiles) -> Result<ScenarioDescription, Mistake> {
    let mut tree = syntax::parse(text)?;
    recorded::fill(&mut tree, inputs)?;
    if let Some(option) = suite::apply_option(&mut tree, inputs) {
        option.value = suite::split(option, option.scalar().unwrap_or_default())?;
    }
    server::expand(&mut tree, inputs)?;
    let (top, FileKeys { nodes }) = <(TopLevelKeys, FileKeys)>::read(&tree)?;
    nodes.at.require(!nodes.is_empty(), "at least one table [nodes.NAME]")?;
    let (layout, all) = (layout(&nodes)?, || nodes.values().map(|group| &group.value.0));
    check_order(&nodes)?;
    let mut scope = top.scope(nodes.keys().map(String::as_str).collect(), inputs);
    let groups = nodes.iter().map(|(name, group)| {
        let (own, (machine, server)) = &group.value;
        own.resolve(name, machine, server, &mut scope)
    });
    // The crash of a primary would fail the `pg_basebackup` of its replica.
    let calm_start = all().any(|group| group.init.is_given && !group.after.is_empty());
    let calm_start = calm_start.then_some("the `init` of a group with `after` must end before all faults");
    let cluster = ParsedCluster {
        at: &nodes.at,
        layout,
        groups: groups.collect::<Result<_, _>>()?,
        at_answers: false,
        calm_start,
        start_time: Duration::ZERO,
        tests: BTreeMap::new(),
        turn_rules: TestCommandRules::default(),
        of_suite: None,
    };
    let mut description = top.resolve(cluster, &mut scope)?;
    let has_warm_ups = description.faults.has_any(&[PlanStyle::Long, PlanStyle::Storm, PlanStyle::Heavy]);
    let expected = "`faults.styles` with `long`, `storm` or `heavy`, because members change only after a warm-up";
    all().try_for_each(|group| group.members.only_if(has_warm_ups, expected))?;
    add_traffic(&nodes, &mut description, inputs)?;
    Ok(description)
}

fn add_traffic(
    groups: &BTreeMap<String, Located<NodeTableKeys>>,
    description: &mut ScenarioDescription,
    inputs: &mut InputFiles,
) -> Result<(), Mistake> {
    let mut sites = Vec::new();
    for (position, (GroupKeys { paths, .. }, (_, server))) in groups.values().map(Deref::deref).enumerate() {
        if paths.is_empty() {
            continue;
        }
        let Some(ReadyValue::Port(port)) = *server.ready else {
            return Err(paths.at.expected("`ready.port` beside it"));
        };
        paths.at.require(paths.len() <= PATHS_MAX, format_args!("at most {PATHS_MAX} paths"))?;
        if let Some(path) = paths.iter().find(|path| !is_path(path)) {
            return Err(path.at.unexpected(&path.value, "a path such as /items?limit=5, without spaces"));
        } else if description.has_requests() {
            if inputs.suite.is_none() {
                inputs.warn(format!(
                    "{}: nobody requests these, because the file has its own clients or tests",
                    paths.at
                ));
            }
            continue;
        }
        let site = |node| PublishedPort {
            paths: values(paths),
            key: Some(paths.at.to_string()),
            ..PublishedPort::plain(node, port)
        };
        sites.extend(description.layout.members(position).map(site));
    }
    description.add_traffic(sites);
    Ok(())
}

fn layout(groups: &Located<BTreeMap<String, Located<NodeTableKeys>>>) -> Result<ClusterLayout, Mistake> {
    let sizes = groups.iter().map(|(name, group)| Ok((name.clone(), group.value.0.machines()?)));
    ClusterLayout::new(sizes.collect::<Result<_, Mistake>>()?).map_err(|error| match &error {
        LayoutError::Group { name, .. } => groups[name].at.refuse(error),
        LayoutError::Size(_) => groups.at.refuse(error),
    })
}

fn check_order(groups: &BTreeMap<String, Located<NodeTableKeys>>) -> Result<(), Mistake> {
    let mut waits = BTreeMap::new();
    for (name, group) in groups {
        let after = &group.value.0.after;
        if let Some(unknown) = after.iter().find(|other| !groups.contains_key(&other.value)) {
            return Err(unknown.at.unexpected(&unknown.value, format_args!("some of the groups {:?}", groups.keys())));
        }
        waits.insert(name.as_str(), after.iter().map(|other| Located::new(&other.at, other.as_str())).collect());
    }
    order::of(waits).map(drop)
}
