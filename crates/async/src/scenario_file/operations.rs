//! The keys `actions`, `members` and `roles`.

use std::collections::BTreeMap;
use std::sync::Arc;

use serde::Deserialize;
use sim::Io;

use super::goals::Name;
use super::template::Template;
use super::values::{Pattern, Span, Words, seconds};
use crate::record::interned;
use crate::vocabulary::Vocabulary;

/// A plan has ids for all runs of this many actions.
pub(super) const ACTIONS_MAX: usize = 64;

#[derive(Deserialize)]
#[serde(deny_unknown_fields, expecting = "a table with a `command`")]
pub(super) struct ActionSettings {
    pub(super) command: Words,
    pub(super) on: Option<String>,
    #[serde(default = "seconds::<30>")]
    pub(super) timeout: Span,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields, expecting = "a table with `spares` and `leave`")]
pub(super) struct MemberSettings {
    #[serde(default)]
    pub(super) spares: u16,
    pub(super) init: Option<Words>,
    #[serde(default)]
    pub(super) env: BTreeMap<String, Template>,
    pub(super) join: Option<Words>,
    pub(super) leave: Words,
    #[serde(default = "seconds::<30>")]
    pub(super) timeout: Span,
}

/// The name and the pattern of each role of a group.
#[derive(Clone, Default, Deserialize)]
#[serde(from = "BTreeMap<Name, Pattern>")]
pub(super) struct Roles(Arc<[(&'static str, Pattern)]>);

impl Roles {
    pub(super) fn names(&self) -> impl Iterator<Item = &'static str> {
        self.0.iter().map(|(name, _)| *name)
    }

    pub(super) fn goals(&self) -> impl Iterator<Item = &'static str> {
        self.names().map(goal_of)
    }

    /// Takes a line of the server.
    pub(super) fn hear(&self, line: &str, io: &mut Io<'_, Vocabulary>) {
        if let Some((role, _)) = self.0.iter().find(|(_, pattern)| pattern.0.is_match(line)) {
            io.set_role(role);
            io.count(goal_of(role), 1);
        }
    }
}

impl From<BTreeMap<Name, Pattern>> for Roles {
    fn from(table: BTreeMap<Name, Pattern>) -> Roles {
        Roles(table.into_iter().map(|(Name(name), pattern)| (interned(&name), pattern)).collect())
    }
}

fn goal_of(role: &str) -> &'static str {
    interned(&format!("role:{role}"))
}
