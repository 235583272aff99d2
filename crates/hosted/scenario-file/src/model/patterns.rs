//! Patterns of output that reach a coverage goal or give a role, such as the line of a new leader.

use programs::checks::assertions::pass_goal;
use programs::vocabulary::Vocabulary;
use regex_lite::Regex;
use sim::{Io, interned};

/// The label and the pattern of each goal.
pub(crate) struct GoalPatterns(Vec<(&'static str, Regex)>);

/// The name and the pattern of each role of a group.
pub(crate) struct RolePatterns(Vec<(&'static str, Regex)>);

impl GoalPatterns {
    /// Without the prefix, a fact of the harness would reach a goal such as `ready`.
    pub(crate) fn new<'a>(goals: impl Iterator<Item = (&'a str, Regex)>) -> GoalPatterns {
        GoalPatterns(goals.map(|(name, pattern)| (interned(&format!("output:{name}")), pattern)).collect())
    }

    pub(crate) fn labels(&self) -> impl Iterator<Item = &'static str> {
        self.0.iter().map(|(label, _)| *label)
    }

    /// Counts the goals that a line reaches. That is no event, so a new goal changes no run.
    pub(crate) fn hear(&self, line: &str, io: &mut Io<'_, Vocabulary>) {
        for (label, _) in self.0.iter().filter(|(_, pattern)| pattern.is_match(line)) {
            io.count(label, 1);
            pass_goal(label, io);
        }
    }
}

impl RolePatterns {
    pub(crate) fn new<'a>(roles: impl Iterator<Item = (&'a str, Regex)>) -> RolePatterns {
        RolePatterns(roles.map(|(name, pattern)| (interned(name), pattern)).collect())
    }

    pub(crate) fn names(&self) -> impl Iterator<Item = &'static str> {
        self.0.iter().map(|(name, _)| *name)
    }

    pub(crate) fn goals(&self) -> impl Iterator<Item = &'static str> {
        self.names().map(goal_of)
    }

    /// Takes a line of the server.
    pub(crate) fn hear(&self, line: &str, io: &mut Io<'_, Vocabulary>) {
        if let Some((role, _)) = self.0.iter().find(|(_, pattern)| pattern.is_match(line)) {
            io.set_role(role);
            io.count(goal_of(role), 1);
        }
    }
}

fn goal_of(role: &str) -> &'static str {
    interned(&format!("role:{role}"))
}
