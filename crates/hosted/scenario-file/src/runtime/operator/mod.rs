//! What an operator does to the cluster. The engine decides when and where, and these modules run the commands.
//!
//! | module | holds |
//! |---|---|
//! | here | what the engine knows of the commands |
//! | `check` | the command `check` inside a node |
//! | `commands` | the test commands of one boot |
//! | `tasks` | its actions, joins and removals |
//! | `transcript` | the output of a job |

mod check;
mod commands;
mod tasks;
mod transcript;

use sim::{Operator, Pool, Site, interned};

pub(crate) use self::check::NodeCheck;
pub(crate) use self::commands::TestCommands;
pub(crate) use self::tasks::{FIRST_JOB, OperatorTasks};
use crate::model::ScenarioDescription;

/// Counts the test commands that the harness has killed.
pub(crate) const CANCELLED: &str = "command_cancelled";

/// Returns the roles, the spare nodes and the commands. The actions come before the test commands.
pub(crate) fn of(description: &ScenarioDescription) -> Operator {
    let ScenarioDescription { layout, nodes, actions, tests, .. } = description;
    let mut operator = Operator::default();
    for (group, nodes) in nodes.iter().enumerate() {
        let all = || layout.members(group).collect();
        operator.roles.extend(nodes.roles.names().map(|role| (role.to_owned(), all())));
        operator.pools.extend(nodes.members.iter().map(|members| Pool::new(all(), members.spares.into())));
    }
    operator.commands.extend(actions.iter().map(|action| (action.name.clone(), action.site.clone())));
    operator.commands.extend(tests.iter().map(|(name, test)| (name.clone(), Site::Test(test.clone()))));
    operator
}

/// Returns the coverage goal that a test command succeeds.
pub(crate) fn goal_of_test(name: &str) -> &'static str {
    interned(&format!("command:{name}"))
}
