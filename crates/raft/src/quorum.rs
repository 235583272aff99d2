//! Majorities, as pure arithmetic.
//!
//! Each function judges one group of voters. [`Members`](crate::Members) calls it for each of its groups.

use std::collections::BTreeSet;

use crate::id::{Index, NodeId};

/// Returns the highest index reached by a majority. `matched` has one index per voter, in any order.
pub(crate) fn committed_index(matched: impl ExactSizeIterator<Item = Index>) -> Index {
    // Clusters of the usual sizes need no allocation.
    match [Index::ZERO; 9].get_mut(..matched.len()) {
        Some(few) => {
            few.iter_mut().zip(matched).for_each(|(place, index)| *place = index);
            reached_by_majority(few)
        }
        None => reached_by_majority(&mut matched.collect::<Vec<_>>()),
    }
}

/// Whether `votes` contains a majority of `voters`. It is a set, so a repeated vote counts once.
pub(crate) fn is_elected(voters: &[NodeId], votes: &BTreeSet<NodeId>) -> bool {
    let vote_count = voters.iter().filter(|voter| votes.contains(voter)).count();
    vote_count >= majority(voters.len())
}

fn reached_by_majority(matched: &mut [Index]) -> Index {
    matched.sort_unstable_by(|one, other| other.cmp(one));
    matched.get(majority(matched.len()) - 1).copied().unwrap_or(Index::ZERO)
}

/// The smallest size at which any two sets of voters must overlap.
const fn majority(voter_count: usize) -> usize {
    voter_count / 2 + 1
}

#[cfg(test)]
mod tests {
    use proptest::collection::{btree_set, vec};
    use proptest::prelude::*;

    use super::*;

    fn committed(matched: &[u64]) -> u64 {
        committed_index(matched.iter().copied().map(Index)).0
    }

    #[test]
    fn committed_index_of_large_clusters() {
        for count in 8..=12_u32 {
            assert_eq!(committed_index((0..count).map(|index| Index(index.into()))), Index(u64::from(count - 1) / 2));
        }
    }

    #[test]
    fn committed_index_of_known_assignments() {
        let table: [(&[u64], u64); 9] = [
            (&[], 0),
            (&[7], 7),
            (&[7, 0], 0),
            (&[7, 5], 5),
            (&[7, 5, 0], 5),
            (&[0, 0, 9], 0),
            (&[3, 9, 3, 9], 3),
            (&[1, 2, 3, 4, 5], 3),
            (&[5, 5, 5, 0, 0], 5),
        ];
        for (matched, expected) in table {
            assert_eq!(committed(matched), expected, "{matched:?}");
        }
    }

    #[test]
    fn committed_index_matches_its_definition_for_up_to_five_voters() {
        for voter_count in 1..=5_usize {
            let assignments = 4_u64.pow(u32::try_from(voter_count).expect("small"));
            for code in 0..assignments {
                let matched: Vec<u64> = (0..voter_count).map(|digit| code >> (2 * digit) & 3).collect();
                let mut descending = matched.clone();
                descending.sort_unstable_by(|a, b| b.cmp(a));
                assert_eq!(committed(&matched), descending[voter_count / 2], "{matched:?}");
            }
        }
    }

    proptest! {
        #![proptest_config(ProptestConfig { cases: 500, failure_persistence: None, ..ProptestConfig::default() })]

        /// By definition, the committed index is the middle one of the sorted indices, or the lower of the two middle
        /// ones.
        #[test]
        fn committed_index_matches_its_definition_for_random_indices(matched in vec(any::<u64>(), 1..12)) {
            let mut descending = matched.clone();
            descending.sort_unstable_by(|a, b| b.cmp(a));
            prop_assert_eq!(committed(&matched), descending[matched.len() / 2]);
        }

        /// By definition, a node is elected if more voters voted for it than did not.
        #[test]
        fn a_candidate_is_elected_by_more_than_half_of_the_voters(
            voters in btree_set(0..12_u64, 1..12),
            votes in btree_set(0..24_u64, 0..24),
        ) {
            let (granting, others) = voters.iter().partition::<Vec<u64>, _>(|voter| votes.contains(voter));
            let voters: Vec<NodeId> = voters.iter().copied().map(NodeId).collect();
            let votes: BTreeSet<NodeId> = votes.iter().copied().map(NodeId).collect();
            prop_assert_eq!(is_elected(&voters, &votes), granting.len() > others.len());
        }
    }

    #[test]
    fn any_two_electing_sets_of_voters_intersect() {
        for voter_count in 1..=5_u64 {
            let voters: Vec<NodeId> = (0..voter_count).map(NodeId).collect();
            let subset = |bits: u64| -> BTreeSet<NodeId> {
                voters.iter().copied().filter(|voter| bits >> voter.0 & 1 == 1).collect()
            };
            let elects = |bits: &u64| is_elected(&voters, &subset(*bits));
            let electing: Vec<u64> = (0..1 << voter_count).filter(elects).collect();
            assert!(electing.contains(&((1 << voter_count) - 1)), "all of {voter_count} elect");
            for (a, b) in electing.iter().flat_map(|a| electing.iter().map(move |b| (a, b))) {
                assert_ne!(a & b, 0, "{voter_count} voters, sets {a:b} and {b:b}");
            }
        }
    }

    #[test]
    fn votes_of_non_voters_do_not_count() {
        let voters = [NodeId(1), NodeId(2), NodeId(3)];
        assert!(!is_elected(&voters, &BTreeSet::from([NodeId(1), NodeId(8), NodeId(9)])));
        assert!(is_elected(&voters, &BTreeSet::from([NodeId(1), NodeId(3)])));
    }
}
