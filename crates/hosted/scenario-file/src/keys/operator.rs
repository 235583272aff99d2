//! The tables `actions.NAME`, and the places where they and the check run.

use std::collections::BTreeMap;
use std::time::Duration;

use sim::{NodeId, Site};

use super::machine::{MachineSettings, PlaceholderScope};
use super::table::{KeyTable, Located, ValueParser, tables};
use super::tree::SyntaxNode;
use super::values::CommandLine;
use super::{CheckKeys, ParsedCluster, ParsedGroup};
use crate::mistake::Mistake;
use crate::model::OperatorAction;
use crate::model::command::Command;
use crate::model::nodes::ExitExpectation;

/// A plan has ids for all runs of this many actions.
const ACTIONS_MAX: usize = 64;
/// The value of `on` for the machine of a client.
pub(super) const CLIENTS: &str = "clients";

tables! {
    struct ActionKeys {
        /// The command, which runs beside the program of its machine, with the same user, variables and files, as with `docker exec`.
        command: CommandLine,
        /// A group, for any of its members; a [role](../guides/servers/operations.md#roles); or `"clients"`, for the machine of the first
        /// client. A file with one group can omit this key.
        on: Option<String>,
        /// The time after which the command is killed, with its children.
        timeout: Duration = "30s",
    }
}

/// A value of `on`.
struct ActionTarget<'a> {
    name: &'a str,
    group: Option<usize>,
    site: Site,
    machine: &'a MachineSettings,
}

/// `of_clients` is the machine of the table `clients`.
pub(super) fn actions(
    tables: &Located<BTreeMap<String, Located<ActionKeys>>>,
    cluster: &ParsedCluster<'_>,
    of_clients: Option<&MachineSettings>,
    scope: &mut PlaceholderScope<'_>,
) -> Result<Vec<OperatorAction>, Mistake> {
    tables.at.require(tables.len() <= ACTIONS_MAX, format_args!("at most {ACTIONS_MAX} actions"))?;
    let mut targets = targets(cluster)?;
    // On one machine, an action finds the files of an earlier one.
    let site = Site::OneOf(vec![NodeId::client(1)]);
    targets.extend(of_clients.map(|machine| ActionTarget { name: CLIENTS, group: None, site, machine }));
    let action = |(name, keys): (&String, &Located<ActionKeys>)| {
        let is_meant = |it: &&ActionTarget<'_>| keys.on.as_ref().map_or(cluster.groups.len() == 1, |on| on == it.name);
        let Some(ActionTarget { group, site, machine, .. }) = targets.iter().find(is_meant) else {
            let expected = format!("one of {:?}", Vec::from_iter(targets.iter().map(|target| target.name)));
            return Err(keys
                .on
                .as_ref()
                .map_or(keys.on.at.expected(&expected), |on| keys.on.at.unexpected(on, &expected)));
        };
        let command = scope.exec(machine, &keys.command)?;
        Ok(OperatorAction { name: name.clone(), group: *group, site: site.clone(), command, timeout: *keys.timeout })
    };
    tables.iter().map(action).collect()
}

/// Returns the check and the position of its group, unless it runs on the machines of the clients.
pub(super) fn node_check(
    CheckKeys { command, on }: &CheckKeys,
    cluster: &ParsedCluster<'_>,
    scope: &mut PlaceholderScope<'_>,
) -> Result<Option<(usize, Command)>, Mistake> {
    if **on == CLIENTS {
        return Ok(None);
    }
    let names = Vec::from_iter(cluster.groups.iter().map(|group| group.nodes.name.as_str()).chain([CLIENTS]));
    let Some(position) = names.iter().position(|name| *name == on.as_str()) else {
        return Err(on.at.unexpected(&on.value, format_args!("one of {names:?}")));
    };
    let ParsedGroup { nodes, machine, .. } = &cluster.groups[position];
    on.at.require(
        !matches!(nodes.life(), ExitExpectation::OneShot | ExitExpectation::MustComplete),
        "a service that still runs at the end",
    )?;
    Ok(Some((position, scope.exec(machine, command)?)))
}

/// Returns the groups and their roles.
fn targets<'a>(cluster: &'a ParsedCluster<'_>) -> Result<Vec<ActionTarget<'a>>, Mistake> {
    let mut targets = Vec::new();
    for (position, ParsedGroup { nodes, keys, machine }) in cluster.groups.iter().enumerate() {
        let (group, members) = (Some(position), cluster.layout.members(position).collect());
        targets.push(ActionTarget { name: &nodes.name, group, site: Site::OneOf(members), machine });
        for (role, pattern) in keys.roles.iter() {
            let is_taken = role == CLIENTS
                || cluster.groups.iter().any(|group| group.nodes.name == *role)
                || targets.iter().any(|target| target.name == role);
            pattern.at.require(!is_taken, "a name that no group and no other role has")?;
            targets.push(ActionTarget { name: role, group, site: Site::Role(role.clone()), machine });
        }
    }
    Ok(targets)
}
