//! The configurations in the log. A new one counts as soon as it is in the log, and a truncation restores the one
//! before it (dissertation §4.1).

use std::sync::Arc;

use crate::entry::{Entry, Payload};
use crate::id::Index;
use crate::members::Members;

/// The configuration as of the snapshot, or the initial one, and all later ones. The list is never empty.
#[derive(Clone, Debug)]
pub(crate) struct Configurations(Vec<Configuration>);

#[derive(Clone, Debug)]
pub(crate) struct Configuration {
    /// The entry with these members, or the last entry of the snapshot, or 0.
    pub(crate) index: Index,
    pub(crate) members: Arc<Members>,
}

impl Configurations {
    /// Starts with the members as of `index`.
    pub(crate) fn new(index: Index, members: Arc<Members>) -> Self {
        Self(vec![Configuration { index, members }])
    }

    /// Returns the configuration in force.
    pub(crate) fn latest(&self) -> &Configuration {
        self.0.last().expect("invariant: there is a configuration")
    }

    /// Returns the configuration as of `index`, and all later ones.
    pub(crate) fn since(&self, index: Index) -> &[Configuration] {
        // This is mostly the last one.
        &self.0[self.0.iter().rposition(|configuration| configuration.index <= index).unwrap_or(0)..]
    }

    pub(crate) fn append(&mut self, entry: &Entry) {
        if let Payload::Members(members) = &entry.payload {
            self.0.push(Configuration { index: entry.index, members: Arc::clone(members) });
        }
    }

    /// Forgets the configurations from `from` on.
    pub(crate) fn truncate(&mut self, from: Index) {
        self.0.truncate(self.0.partition_point(|configuration| configuration.index < from));
    }

    /// Forgets all configurations that were replaced before or at `index`.
    pub(crate) fn compact(&mut self, index: Index) {
        self.0 = self.since(index).to_vec();
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::id::{NodeId, Term};

    fn members(voter: u64) -> Arc<Members> {
        Arc::new(Members::new(vec![NodeId(voter)], Vec::new()).expect("one voter"))
    }

    fn voters(configurations: &[Configuration]) -> Vec<u64> {
        configurations.iter().map(|configuration| configuration.members.voters()[0].0).collect()
    }

    #[test]
    fn truncation_restores_the_previous_members() {
        let mut configurations = Configurations::new(Index::ZERO, members(1));
        for (index, voter) in [(3, 2), (5, 3)] {
            let payload = Payload::Members(members(voter));
            configurations.append(&Entry { term: Term(1), index: Index(index), payload });
        }
        configurations.append(&Entry { term: Term(1), index: Index(6), payload: Payload::Noop });
        assert_eq!(voters(configurations.since(Index(0))), [1, 2, 3]);
        assert_eq!(voters(configurations.since(Index(4))), [2, 3]);
        assert_eq!(voters(configurations.since(Index(9))), [3]);

        configurations.compact(Index(3));
        assert_eq!(voters(configurations.since(Index(0))), [2, 3]);
        configurations.truncate(Index(6));
        assert_eq!(configurations.latest().index, Index(5));
        configurations.truncate(Index(5));
        assert_eq!(voters(configurations.since(Index(9))), [2]);
    }
}
