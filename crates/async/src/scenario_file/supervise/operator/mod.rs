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

use sim::{Operator, Pool, Site};

pub(crate) use self::commands::TestCommands;
#[cfg(feature = "cli")]
pub(crate) use self::tasks::FIRST_JOB;
pub(crate) use self::tasks::Tasks;
use crate::record::interned;
use crate::scenario_file::model::command::Command;
use crate::scenario_file::model::nodes::Members;
use crate::scenario_file::model::patterns::Goals;
use crate::scenario_file::model::{Action, Description};

/// Counts the test commands that the harness has killed.
pub(crate) const CANCELLED: &str = "command_cancelled";

/// The commands of an operator.
pub(crate) struct Runbook {
    actions: Vec<Action>,
    /// One for each group.
    changes: Vec<Option<Members>>,
    goals: Goals,
    /// The time that test commands get after the heal, if there are any.
    patience: Option<Duration>,
    pub(crate) operator: Operator,
}

impl Runbook {
    pub(crate) fn new(description: &Description) -> Runbook {
        let Description { layout, nodes, actions, tests, .. } = description;
        let mut operator = Operator::default();
        for (group, nodes) in nodes.iter().enumerate() {
            let all = || layout.members(group).collect();
            operator.roles.extend(nodes.roles.names().map(|role| (role.to_owned(), all())));
            operator.pools.extend(nodes.members.iter().map(|members| Pool::new(all(), members.spares.into())));
        }
        operator.commands.extend(actions.iter().map(|action| (action.name.clone(), action.site.clone())));
        operator.commands.extend(tests.iter().map(|(name, test)| (name.clone(), Site::Test(test.clone()))));
        Runbook {
            actions: actions.clone(),
            changes: nodes.iter().map(|nodes| nodes.members.clone()).collect(),
            goals: description.goals.clone(),
            patience: (!tests.is_empty()).then_some(description.recover_within),
            operator,
        }
    }

    /// Returns the commands for the machines of a group, or else for those of the clients.
    pub(crate) fn commands(&self, group: Option<usize>) -> impl Iterator<Item = &Command> {
        let actions = self.actions.iter().filter(move |action| action.group == group).map(|action| &action.command);
        actions
            .chain(self.changes_of(group).into_iter().flat_map(|changes| changes.join.iter().chain([&changes.leave])))
    }

    fn changes_of(&self, group: Option<usize>) -> Option<&Members> {
        self.changes[group?].as_ref()
    }
}

/// Returns the coverage goal that a test command succeeds.
pub(crate) fn goal_of_test(name: &str) -> &'static str {
    interned(&format!("command:{name}"))
}
