//! Reads a TOML file into the model.
//!
//! | module | holds |
//! |---|---|
//! | here | the whole file, and the rules between its groups |
//! | `group` | the keys of one group |
//! | `syntax` | the text as a tree |

mod group;
mod syntax;

use std::collections::BTreeMap;
use std::time::Duration;

use sim::PlanStyle;

pub(super) use self::group::GroupKeys;
use super::inputs::Inputs;
use super::keys::machine::MachineKeys;
use super::keys::server::ServerKeys;
use super::keys::table::{Kind, Located, Table, tables};
use super::keys::tree::Node;
use super::keys::values::Map;
use super::keys::{Cluster, TopKeys, order};
use super::mistake::Mistake;
use super::model::{Description, TurnRules};
use crate::launch::layout::{Layout, LayoutError};

/// All keys of a table `[nodes.NAME]`.
type Group = (GroupKeys, (MachineKeys, ServerKeys));

tables! {
    struct FileKeys {
        /// A group of nodes.
        nodes: Map<Group>,
    }
}

pub(super) fn read(text: &str, inputs: &mut Inputs) -> Result<Description, Mistake> {
    let (top, FileKeys { nodes }) = <(TopKeys, FileKeys)>::read(&syntax::parse(text)?)?;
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
    let cluster = Cluster {
        at: &nodes.at,
        layout,
        groups: groups.collect::<Result<_, _>>()?,
        at_answers: false,
        calm_start,
        start_time: Duration::ZERO,
        tests: BTreeMap::new(),
        turn_rules: TurnRules::default(),
    };
    let description = top.resolve(cluster, scope)?;
    let has_warm_ups = description.faults.has_any(&[PlanStyle::Long, PlanStyle::Storm, PlanStyle::Heavy]);
    let expected = "`faults.styles` with `long`, `storm` or `heavy`, because members change only after a warm-up";
    all().try_for_each(|group| group.members.only_if(has_warm_ups, expected))?;
    Ok(description)
}

fn layout(groups: &Located<BTreeMap<String, Located<Group>>>) -> Result<Layout, Mistake> {
    let sizes = groups.iter().map(|(name, group)| Ok((name.clone(), group.value.0.machines()?)));
    Layout::new(sizes.collect::<Result<_, Mistake>>()?).map_err(|error| match &error {
        LayoutError::Group { name, .. } => groups[name].at.refuse(error),
        LayoutError::Size(_) => groups.at.refuse(error),
    })
}

fn check_order(groups: &BTreeMap<String, Located<Group>>) -> Result<(), Mistake> {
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
