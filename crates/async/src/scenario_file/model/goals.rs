//! Coverage goals that are patterns of output, such as the line of a new leader.

use std::collections::BTreeMap;
use std::sync::Arc;

use serde::Deserialize;
use sim::Io;

use crate::record::interned;
use crate::scenario_file::toml::values::Pattern;
use crate::vocabulary::Vocabulary;

const NAME_BYTES_MAX: usize = 40;

/// The label and the pattern of each goal.
#[derive(Clone, Default, Deserialize)]
#[serde(from = "BTreeMap<Name, Pattern>")]
pub(crate) struct Goals(Arc<[(&'static str, Pattern)]>);

#[derive(PartialEq, Eq, PartialOrd, Ord, Deserialize)]
#[serde(try_from = "String")]
pub(crate) struct Name(pub(crate) String);

impl Goals {
    pub(crate) fn labels(&self) -> impl Iterator<Item = &'static str> {
        self.0.iter().map(|(label, _)| *label)
    }

    /// Counts the goals that a line reaches. That is no event, so a new goal changes no run.
    pub(crate) fn hear(&self, line: &str, io: &mut Io<'_, Vocabulary>) {
        self.0.iter().for_each(|(label, pattern)| io.count(label, pattern.0.is_match(line).into()));
    }
}

impl From<BTreeMap<Name, Pattern>> for Goals {
    /// Without the prefix, a fact of the harness would reach a goal such as `ready`.
    fn from(table: BTreeMap<Name, Pattern>) -> Goals {
        Goals(table.into_iter().map(|(Name(name), pattern)| (interned(&format!("output:{name}")), pattern)).collect())
    }
}

impl TryFrom<String> for Name {
    type Error = String;

    fn try_from(name: String) -> Result<Name, String> {
        let is_plain = name.bytes().all(|byte| byte.is_ascii_alphanumeric() || b"_-".contains(&byte));
        match is_plain && (1..=NAME_BYTES_MAX).contains(&name.len()) {
            true => Ok(Name(name)),
            false => Err(format!("expected a name of 1 to {NAME_BYTES_MAX} letters, digits, `_` and `-`")),
        }
    }
}
