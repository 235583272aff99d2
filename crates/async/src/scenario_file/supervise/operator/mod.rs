//! What an operator does to the cluster. The engine decides when and where, and these modules run the commands.
//!
//! | module | holds |
//! |---|---|
//! | here | the commands of a file, and what the engine knows of them |
//! | `commands` | the test commands of one boot |
//! | `tasks` | its actions, joins and removals |
//! | `transcript` | the output of a job |

mod commands;
mod tasks;
mod transcript;

use std::time::Duration;

use sim::{NodeId, Operator, Pool, Site};

pub(crate) use self::commands::TestCommands;
#[cfg(feature = "cli")]
pub(crate) use self::tasks::FIRST_JOB;
pub(crate) use self::tasks::Tasks;
use crate::launch::layout::Layout;
use crate::record::interned;
use crate::scenario_file::model::command::Command;
use crate::scenario_file::model::goals::{Goals, Name};
use crate::scenario_file::toml::format::{Description, Program};
use crate::scenario_file::toml::operations::ActionSettings;
use crate::scenario_file::toml::values::Words;

/// Counts the test commands that the harness has killed.
pub(crate) const CANCELLED: &str = "command_cancelled";
/// The value of `on` for the machine of a client.
const CLIENTS: &str = "clients";

/// The commands of an operator.
pub(crate) struct Runbook {
    actions: Vec<Action>,
    /// One for each group.
    changes: Vec<Option<Changes>>,
    goals: Goals,
    /// The time that test commands get after the heal, if there are any.
    patience: Option<Duration>,
    pub(crate) operator: Operator,
}

struct Action {
    name: String,
    /// None for the machine of a client.
    group: Option<usize>,
    command: Command,
    timeout: Duration,
}

/// The commands with which a running server changes its group.
struct Changes {
    join: Option<Command>,
    leave: Command,
    timeout: Duration,
}

impl Runbook {
    /// `command` checks the program of a key.
    pub(crate) fn new(
        description: &Description,
        layout: &Layout,
        mut command: impl FnMut(&str, Program) -> Result<Command, String>,
    ) -> Result<Runbook, String> {
        let (mut operator, mut actions, mut changes) = (Operator::default(), Vec::new(), Vec::new());
        for (group, (name, nodes)) in description.nodes.iter().enumerate() {
            for role in nodes.roles.names() {
                if role == CLIENTS
                    || description.nodes.contains_key(role)
                    || operator.roles.iter().any(|(other, _)| other == role)
                {
                    return Err(format!(
                        "nodes.{name}.roles.{role}: expected a name that no group and no other role has"
                    ));
                }
                operator.roles.push((role.to_owned(), layout.members(group).collect()));
            }
            let Some(members) = &nodes.members else {
                changes.push(None);
                continue;
            };
            let mut of = |key: &str, words: &Words| {
                command(&format!("nodes.{name}.members.{key}"), nodes.program(words.clone()))
            };
            let join = members.join.as_ref().map(|words| of("join", words)).transpose()?;
            changes.push(Some(Changes { join, leave: of("leave", &members.leave)?, timeout: members.timeout.0 }));
            operator.pools.push(Pool::new(layout.members(group).collect(), members.spares.into()));
        }
        for (Name(name), ActionSettings { command: words, on, timeout }) in &description.actions {
            let (group, site) =
                site(on.as_deref(), description, layout).map_err(|mistake| format!("actions.{name}.on: {mistake}"))?;
            let nodes = group.and_then(|group| description.nodes.values().nth(group));
            let program = nodes.map_or_else(|| description.of_client(words), |nodes| nodes.program(words.clone()));
            actions.push(Action {
                name: name.clone(),
                group,
                command: command(&format!("actions.{name}"), program)?,
                timeout: timeout.0,
            });
            operator.commands.push((name.clone(), site));
        }
        operator.commands.extend(description.tests.iter().map(|(name, test)| (name.clone(), Site::Test(test.clone()))));
        let patience = (!description.tests.is_empty()).then(|| description.recover_within());
        Ok(Runbook { actions, patience, changes, goals: description.goals.clone(), operator })
    }

    /// Returns the commands for the machines of a group, or else for those of the clients.
    pub(crate) fn commands(&self, group: Option<usize>) -> impl Iterator<Item = &Command> {
        let actions = self.actions.iter().filter(move |action| action.group == group).map(|action| &action.command);
        actions
            .chain(self.changes_of(group).into_iter().flat_map(|changes| changes.join.iter().chain([&changes.leave])))
    }

    pub(crate) fn goals_of_actions(&self) -> impl Iterator<Item = &'static str> {
        self.actions.iter().map(Action::goal)
    }

    fn changes_of(&self, group: Option<usize>) -> Option<&Changes> {
        self.changes[group?].as_ref()
    }
}

impl Action {
    fn goal(&self) -> &'static str {
        interned(&format!("action:{}", self.name))
    }
}

/// Returns the coverage goal that a test command succeeds.
pub(crate) fn goal_of_test(name: &str) -> &'static str {
    interned(&format!("command:{name}"))
}

/// Resolves the key `on`. A file with one group can leave it out.
fn site(on: Option<&str>, description: &Description, layout: &Layout) -> Result<(Option<usize>, Site), String> {
    let mut sites = Vec::new();
    for (group, (name, nodes)) in description.nodes.iter().enumerate() {
        sites.push((name.as_str(), Some(group), Site::OneOf(layout.members(group).collect())));
        sites.extend(nodes.roles.names().map(|role| (role, Some(group), Site::Role(role.to_owned()))));
    }
    // On one machine, an action finds the files of an earlier one.
    sites.extend(description.clients.as_ref().map(|_| (CLIENTS, None, Site::OneOf(vec![NodeId::client(1)]))));
    let names: Vec<&str> = sites.iter().map(|(name, ..)| *name).collect();
    let found = sites.into_iter().find(|(name, ..)| on.map_or(description.nodes.len() == 1, |on| on == *name));
    found.map(|(_, group, site)| (group, site)).ok_or_else(|| {
        format!("expected one of {names:?}; received {}", on.map_or("none".into(), |on| format!("{on:?}")))
    })
}
