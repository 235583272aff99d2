//! What the operator of a cluster knows and does: roles, commands, and changes of members.

use crate::case::ids;
use crate::case::model::{Action, Item, MemberStep, Plan, When};
use crate::case::parts::Target;
use crate::case::stream::Stream;
use crate::case::template::{Prefix, TestCommand};
use crate::vocabulary::{NodeId, Seed, Time};

/// The operator of a scenario. The engine decides when and where it acts, and the processes carry that out as a [`Task`].
#[derive(Clone, PartialEq, Eq, Debug, Default)]
#[non_exhaustive]
pub struct Operator {
    /// The name of each command, and where it runs.
    pub commands: Vec<(String, Site)>,
    /// The name of each role, and the nodes that can have it.
    pub roles: Vec<(String, Vec<NodeId>)>,
    /// The groups whose members change.
    pub pools: Vec<Pool>,
}

/// Where a command runs.
#[derive(Clone, PartialEq, Eq, Debug)]
#[non_exhaustive]
pub enum Site {
    /// On one of these processes. Each case has the first one.
    OneOf(Vec<NodeId>),
    /// On the node with this role.
    Role(String),
    /// On a node that has this test command.
    Test(TestCommand),
}

/// A group with spare nodes.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Pool {
    /// All nodes that the group can have.
    pub(crate) nodes: Vec<NodeId>,
    spares: usize,
}

/// The relation of a node to its group.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
#[non_exhaustive]
pub enum Membership {
    /// It belongs to the group.
    #[default]
    Member,
    /// Its machine is off, and its disk empty.
    Spare,
    /// It has booted, and has not [joined](crate::Io::end_change) yet.
    Joining,
    /// Another member must [remove](Task::Remove) it.
    Leaving,
}

/// What a process does for the operator.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
#[non_exhaustive]
pub enum Task {
    /// It runs the command at this position.
    Run(usize),
    /// It removes this member. The members get this task in turn, until one [succeeds](crate::Io::end_change).
    Remove(NodeId),
}

impl Pool {
    /// Describes a group. Its last nodes in a case are the spare ones.
    pub fn new(nodes: Vec<NodeId>, spares: usize) -> Pool {
        Pool { nodes, spares }
    }

    /// Returns the first members and the spare nodes of a case with these nodes.
    pub(crate) fn split(&self, nodes: &[NodeId]) -> (Vec<NodeId>, Vec<NodeId>) {
        let mut members: Vec<NodeId> = self.nodes.iter().copied().filter(|id| nodes.contains(id)).collect();
        let spares = members.split_off(members.len().saturating_sub(self.spares).max(1).min(members.len()));
        (members, spares)
    }
}

impl Site {
    /// The test command, if this is the site of one.
    pub fn test(&self) -> Option<&TestCommand> {
        if let Site::Test(test) = self { Some(test) } else { None }
    }

    /// Returns the item that runs a command here. `choose` selects among processes.
    pub fn item(&self, command: &str, time: Time, choose: impl FnOnce(&[NodeId]) -> NodeId) -> Item {
        let target = match self {
            Site::OneOf(ids) | Site::Test(TestCommand { nodes: ids, .. }) => Target::Node(choose(ids)),
            Site::Role(role) => Target::Role(role.clone()),
        };
        Item::at(time, Action::Run(command.to_owned()), target)
    }
}

impl Plan {
    /// Adds a command or a change of members, unless the ids of its kind are used up.
    pub(super) fn add_of_operator(&mut self, item: Item) {
        let mut ids = match item.action {
            Action::ChangeMember(MemberStep::Add) => ids::ADDITIONS,
            Action::ChangeMember(MemberStep::Remove) => ids::REMOVALS,
            Action::ChangeMember(MemberStep::Replace) => ids::REPLACEMENTS,
            _ => ids::COMMANDS,
        };
        let id = ids.find(|id| self.items.iter().all(|item| item.id != *id));
        self.items.extend(id.map(|id| item.with_id(id)));
    }
}

impl Operator {
    /// Returns those of these nodes that begin as spare ones.
    pub fn spares(&self, nodes: &[NodeId]) -> Vec<NodeId> {
        self.pools.iter().flat_map(|pool| pool.split(nodes).1).collect()
    }

    /// Returns the test command that an item runs, with its position.
    pub fn test_of(&self, item: &Item) -> Option<(usize, &TestCommand)> {
        self.test_named(item.action.command()?)
    }

    /// Returns the test command with this name, and its position.
    pub fn test_named(&self, command: &str) -> Option<(usize, &TestCommand)> {
        let position = self.position_of(command)?;
        Some((position, self.commands[position].1.test()?))
    }

    /// Draws test commands that one run can have together, in the order of their prefixes.
    pub(super) fn select_tests(&self, seed: Seed) -> Vec<(usize, Prefix)> {
        let mut stream = Stream::new(seed, "template", "selection");
        let tests = self.commands.iter().enumerate().filter_map(|(position, (_, site))| Some((position, site.test()?)));
        // A template with more commands has more to explore.
        let Some((_, chosen)) = stream.one_of(&Vec::from_iter(tests.clone())) else { return Vec::new() };
        let mut own = Vec::from_iter(
            tests.filter(|(_, test)| test.template == chosen.template).map(|(at, test)| (at, test.prefix)),
        );
        let kinds: [fn(Prefix) -> bool; 3] = [|prefix| prefix == Prefix::First, Prefix::is_driver, Prefix::is_last];
        let drawn @ [_, driver, _] = kinds.map(|is_kind| stream.weighted(&own, |(_, prefix)| is_kind(prefix).into()));
        own.retain(|command| match command.1 {
            Prefix::Anytime => true,
            Prefix::Parallel | Prefix::Serial => !matches!(driver, Some((_, Prefix::Singleton))),
            _ => drawn.contains(&Some(*command)),
        });
        own.sort_by_key(|(_, prefix)| *prefix);
        own
    }

    /// Replaces the items of a plan: each command runs once, and then each group changes a member. The seed selects among test commands.
    pub fn rehearse(&self, plan: &mut Plan, nodes: &[NodeId], seed: Seed) {
        let tests = self.select_tests(seed).into_iter().map(|(position, _)| &self.commands[position]);
        let commands = Vec::from_iter(self.commands.iter().filter(|(_, site)| site.test().is_none()).chain(tests));
        let gap_ns = plan.heal.at_ns.as_nanos() / (commands.len() as u64 + 2);
        let time = |position: usize| Time::from_nanos((position as u64 + 1) * gap_ns);
        plan.items.clear();
        for (position, (command, site)) in commands.iter().enumerate() {
            plan.add_of_operator(site.item(command, time(position), |ids| ids[0]));
        }
        for (members, spares) in self.pools.iter().map(|pool| pool.split(nodes)) {
            // Two members cannot do without one.
            let (step, node) =
                members.get(2).map_or((MemberStep::Add, spares[0]), |third| (MemberStep::Replace, *third));
            let when = When::at(time(commands.len()));
            plan.add_of_operator(Item::new(when, Action::ChangeMember(step), Target::Node(node)));
        }
    }

    pub(super) fn spare_count(&self) -> usize {
        self.pools.iter().map(|pool| pool.spares).sum()
    }

    pub(crate) fn position_of(&self, command: &str) -> Option<usize> {
        self.commands.iter().position(|(name, _)| name == command)
    }

    pub(crate) fn pool_of(&self, id: NodeId) -> Option<&Pool> {
        self.pools.iter().find(|pool| pool.nodes.contains(&id))
    }

    /// Returns why an item does not fit. A stored case must not pass just because its command has a new name.
    pub(crate) fn refusal(&self, item: &Item) -> Option<String> {
        let (command, role) = (item.action.command(), item.role());
        let missing = if let Some(command) = command.filter(|command| self.position_of(command).is_none()) {
            format!("action {command:?}")
        } else if let Some(role) = role.filter(|role| self.roles.iter().all(|(name, _)| name != role)) {
            format!("role {role:?}")
        } else if self.pools.is_empty() && matches!(item.action, Action::ChangeMember(_)) {
            "spare nodes".into()
        } else {
            return None;
        };
        Some(format!("item {}: the scenario has no {missing}", item.id))
    }
}
