//! The linearizability of a register whose writes all have different values, without a search (Gibbons and Korach 1997).
//!
//! Each read then names its write. A write and its reads must follow each other in the order, so only these groups remain to be ordered.

use std::collections::BTreeMap;

use oracle::linearizability::model::register::Operation;
use oracle::linearizability::{Output, Register};

use super::call::Call;
use crate::place::Place;

/// The times of a write and its reads.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
struct Group {
    first_answer: Place,
    last_invocation: Place,
}

/// Whether the values are unique, and an order explains all answers. The search judges all other histories, and explains their violations.
pub(super) fn are_linearizable(calls: &[Call<Register<String>>]) -> bool {
    let Some(groups) = groups(calls) else { return false };
    // A long group needs the register from its first answer to its last invocation. A short one needs any moment between the two.
    let (mut long, short): (Vec<Group>, Vec<Group>) =
        groups.into_iter().partition(|it| it.first_answer < it.last_invocation);
    long.sort_unstable();
    let has_a_moment = |short: &Group| {
        let earlier = &long[..long.partition_point(|long| long.first_answer < short.last_invocation)];
        earlier.last().is_none_or(|long| long.last_invocation < short.first_answer)
    };
    long.windows(2).all(|pair| pair[0].last_invocation < pair[1].first_answer) && short.iter().all(has_a_moment)
}

/// Returns none after a swap, a repeated value, or a read that no earlier or concurrent write explains.
fn groups(calls: &[Call<Register<String>>]) -> Option<Vec<Group>> {
    let mut writes = BTreeMap::new();
    for call in calls.iter().filter(|call| !call.is_rejected()) {
        let value = match &call.operation {
            Operation::Write(value) => value,
            Operation::Read => continue,
            Operation::Swap { .. } => return None,
        };
        let first_answer = call.returned(Place::END).map_or(Place::END, |(place, _)| place);
        if writes.insert(value, (call.invoked, Group { first_answer, last_invocation: call.invoked })).is_some() {
            return None;
        }
    }
    for call in calls {
        if let Some((answer, Output::Found(value))) = call.returned(Place::END) {
            let (_, group) = writes.get_mut(value.as_ref()?).filter(|(invoked, _)| *invoked < answer)?;
            group.first_answer = group.first_answer.min(answer);
            group.last_invocation = group.last_invocation.max(call.invoked);
        }
    }
    Some(writes.into_values().map(|(_, group)| group).collect())
}
