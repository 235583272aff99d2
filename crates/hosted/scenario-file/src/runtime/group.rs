//! One group of nodes, as its supervisors see it.

use std::sync::Arc;

use programs::supervision::policy::NodePolicy;

use crate::model::ScenarioDescription;
use crate::model::command::Command;
use crate::model::nodes::NodeGroup;

/// One group of a description. Its supervisors share it.
#[derive(Clone)]
pub(crate) struct ServerGroup {
    pub(crate) description: Arc<ScenarioDescription>,
    pub(crate) group: usize,
    pub(super) policy: Arc<NodePolicy>,
}

impl ServerGroup {
    pub(crate) fn new(description: &Arc<ScenarioDescription>, group: usize) -> ServerGroup {
        let policy = Arc::new(description.nodes[group].policy(description.recover_within));
        ServerGroup { description: Arc::clone(description), group, policy }
    }

    pub(super) fn nodes(&self) -> &NodeGroup {
        &self.description.nodes[self.group]
    }

    /// The check, if it runs inside its nodes.
    pub(super) fn check(&self) -> Option<&Command> {
        self.description.node_check.as_ref().filter(|(group, _)| *group == self.group).map(|(_, command)| command)
    }

    /// Returns all that runs on its machines.
    pub(crate) fn commands(&self) -> impl Iterator<Item = &Command> {
        let NodeGroup { programs, init, ready, members, .. } = self.nodes();
        let probe = ready.iter().filter_map(|ready| Some(ready.probe()?.0));
        let own = programs.iter().chain(init).chain(probe).chain(members.iter().flat_map(|members| &members.init));
        let changes = members.iter().flat_map(|members| members.join.iter().chain([&members.leave]));
        own.chain(self.description.actions_on(Some(self.group))).chain(changes).chain(self.check())
    }
}
