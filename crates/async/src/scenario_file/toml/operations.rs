//! The keys `actions`, `members` and `roles`.

use std::collections::BTreeMap;
use std::sync::Arc;

use serde::Deserialize;
use sim::Io;

use super::values::{Pattern, Span, Words, seconds};
use crate::record::interned;
use crate::scenario_file::model::goals::Name;
use crate::scenario_file::model::template::Template;
use crate::vocabulary::Vocabulary;

/// A plan has ids for all runs of this many actions.
pub(crate) const ACTIONS_MAX: usize = 64;

#[derive(Deserialize)]
#[serde(deny_unknown_fields, expecting = "a table with a `command`")]
pub(crate) struct ActionSettings {
    pub(crate) command: Words,
    pub(crate) on: Option<String>,
    #[serde(default = "seconds::<30>")]
    pub(crate) timeout: Span,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields, expecting = "a table with `spares` and `leave`")]
pub(crate) struct MemberSettings {
    #[serde(default)]
    pub(crate) spares: u16,
    pub(crate) init: Option<Words>,
    #[serde(default)]
    pub(crate) env: BTreeMap<String, Template>,
    pub(crate) join: Option<Words>,
    pub(crate) leave: Words,
    #[serde(default = "seconds::<30>")]
    pub(crate) timeout: Span,
}

/// The name and the pattern of each role of a group.
#[derive(Clone, Default, Deserialize)]
#[serde(from = "BTreeMap<Name, Pattern>")]
pub(crate) struct Roles(Arc<[(&'static str, Pattern)]>);

impl Roles {
    pub(crate) fn names(&self) -> impl Iterator<Item = &'static str> {
        self.0.iter().map(|(name, _)| *name)
    }

    pub(crate) fn goals(&self) -> impl Iterator<Item = &'static str> {
        self.names().map(goal_of)
    }

    /// Takes a line of the server.
    pub(crate) fn hear(&self, line: &str, io: &mut Io<'_, Vocabulary>) {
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
