//! What makes two errors of servers the same, in two runs and in a stored case.

use serde::{Deserialize, Serialize};

/// The key of an error or an incident. Once an incident fails a run, its [id](Self::id) is the symptom in the key of that failure.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct ErrorKey {
    /// The same in each run and on each node of the service. It has 32 bits, and is not 0.
    #[serde(rename = "key")]
    pub id: u64,
    /// The ids of its shorter forms. In another run, a crash can come between two lines of its traceback. And an older case names a
    /// finding without its route or test.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub heads: Vec<u64>,
    /// The ids of the statements that may have caused a finding in the data. A stored case may have accepted it by one of these.
    #[serde(skip)]
    pub aliases: Vec<u64>,
    /// For an exit that is an incident: what it has in common with the same exit after any other line.
    #[serde(rename = "exit_key", default, skip_serializing_if = "Option::is_none")]
    pub exit: Option<u64>,
}

impl ErrorKey {
    /// Creates the key of an error with only one form.
    pub fn new(id: u64) -> ErrorKey {
        ErrorKey { id, heads: Vec::new(), aliases: Vec::new(), exit: None }
    }

    /// Whether a case that waits for this id ends at the error.
    pub fn matches(&self, id: u64) -> bool {
        self.is_accepted_by(id) || self.heads.contains(&id)
    }

    /// Whether the acceptance of this id covers the error. A shorter form could be that of another bug.
    pub(crate) fn is_accepted_by(&self, id: u64) -> bool {
        self.id == id || self.aliases.contains(&id)
    }

    /// Whether the error is the beginning of the traceback of another one.
    pub(crate) fn is_head_of(&self, other: &ErrorKey) -> bool {
        self.id != other.id && other.heads.contains(&self.id)
    }

    /// Returns the ids by which a run without faults shows that the error needs none.
    pub(super) fn usual_forms(&self) -> impl Iterator<Item = u64> {
        [self.id].into_iter().chain(self.exit)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn shorter_form_ends_a_case_but_accepts_nothing() {
        let key = ErrorKey { heads: vec![2], aliases: vec![3], exit: Some(4), ..ErrorKey::new(1) };
        assert_eq!([1, 2, 3, 4].map(|id| key.matches(id)), [true, true, true, false]);
        assert_eq!([1, 2, 3, 4].map(|id| key.is_accepted_by(id)), [true, false, true, false]);
    }
}
