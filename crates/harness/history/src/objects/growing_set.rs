//! The linearizability of a set without removals, as in Jepsen's tests, without a search.
//!
//! A search would try each subset of the additions that timed out. But the reads of such a set contain each other, so their sizes give
//! their order. Each element lies between the last read without it and the first one with it. Only the times remain to be checked.

use std::collections::{BTreeMap, BTreeSet};

use oracle::linearizability::model::set::Operation;
use oracle::linearizability::{Answer, Output, Set};

use super::call::{Call, Refutation};
use crate::place::Place;

type Calls = [Call<Set<String>>];

/// The points at which calls take effect. Each call comes after those of all earlier layers.
struct Schedule<'a> {
    calls: &'a Calls,
    now: Place,
    points: Vec<(Place, usize)>,
    /// The latest invocation in the finished layers, its call, and the read that shows its layer.
    floor: Option<(Place, [usize; 2])>,
}

pub(super) fn only_grows(calls: &Calls) -> bool {
    calls.iter().all(|call| matches!(call.operation, Operation::Add(_) | Operation::Read))
}

/// Returns an order that explains all answers before `now`, or the calls that allow none.
pub(super) fn order(calls: &Calls, now: Place) -> Result<Vec<usize>, Vec<usize>> {
    let (mut reads, mut unread) = (Vec::new(), BTreeMap::<&String, Vec<usize>>::new());
    for (at, call) in calls.iter().enumerate().take_while(|(_, call)| call.invoked < now) {
        match (&call.operation, call.returned(now)) {
            (Operation::Add(element), _) if !call.is_rejected() => unread.entry(element).or_default().push(at),
            (_, Some((_, Output::Found(Some(found))))) => reads.push((at, found)),
            _ => {}
        }
    }
    reads.sort_by_key(|(_, found)| found.len());
    let mut schedule = Schedule { calls, now, points: Vec::new(), floor: None };
    let mut before = (None, &BTreeSet::new());
    for equal in reads.chunk_by(|(_, one), (_, other)| one == other) {
        let (read, found) = equal[0];
        if !before.1.is_subset(found) {
            return Err(before.0.into_iter().chain([read]).collect());
        }
        let additions = found.difference(before.1).map(|element| unread.remove(element).ok_or_else(|| vec![read]));
        let additions = additions.collect::<Result<Vec<_>, _>>()?;
        // Only the first addition of an element must precede the read.
        schedule.place(
            additions.iter().flat_map(|all| &all[1..]).copied().filter(|at| calls[*at].returned(now).is_some()),
        )?;
        schedule.layer(additions.iter().map(|all| [all[0], read]))?;
        schedule.layer(equal.iter().map(|(at, _)| [*at; 2]))?;
        before = (Some(read), found);
    }
    schedule.place(unread.into_values().flatten().filter(|at| calls[*at].returned(now).is_some()))?;
    schedule.points.sort_by_key(|(point, _)| *point);
    Ok(schedule.points.into_iter().map(|(_, at)| at).collect())
}

/// Returns the first answer that no order explains, if there is one before `before`.
pub(super) fn refute(calls: &Calls, before: Place) -> Option<Refutation> {
    order(calls, before).err()?;
    let mut answers: Vec<(Place, usize)> =
        (0..calls.len()).filter_map(|at| Some((calls[at].returned(before)?.0, at))).collect();
    answers.sort_unstable();
    let after = |place: Place| Place { number: place.number + 1, ..Place::default() };
    let first = answers.partition_point(|(place, _)| order(calls, after(*place)).is_ok());
    let (place, last) = answers[first];
    let mut evidence = order(calls, after(place)).err()?;
    evidence.retain(|at| *at != last);
    evidence.sort_unstable();
    evidence.dedup();
    Some(Refutation { place, last, others: evidence, reason: reason(calls, last) })
}

/// Names the lost elements of a read, or else those that nobody added.
fn reason(calls: &Calls, read: usize) -> Option<String> {
    let Some((end, Answer::Returned(Output::Found(Some(found))))) = &calls[read].end else { return None };
    let added = |is_counted: &dyn Fn(&Call<Set<String>>) -> bool| -> BTreeSet<&String> {
        let counted = calls.iter().filter(|call| is_counted(call));
        counted
            .filter_map(|call| if let Operation::Add(element) = &call.operation { Some(element) } else { None })
            .collect()
    };
    let certain = added(&|call| call.returned(calls[read].invoked).is_some());
    let possible = added(&|call| call.invoked < *end && !call.is_rejected());
    let lost: BTreeSet<_> = certain.into_iter().filter(|element| !found.contains(*element)).collect();
    let alien: BTreeSet<_> = found.iter().filter(|element| !possible.contains(element)).collect();
    match (lost.len(), alien.len()) {
        (0, 0) => None,
        (0, _) => Some(format!("nobody had added {alien:?}")),
        (count, _) => Some(format!("it lacks {count} of the acknowledged elements: {lost:?}")),
    }
}

impl Schedule<'_> {
    /// Lets calls take effect as early as the finished layers allow.
    fn place(&mut self, calls: impl Iterator<Item = usize>) -> Result<(), Vec<usize>> {
        for at in calls {
            let (call, (floor, [earlier, read])) = (&self.calls[at], self.floor.unwrap_or_default());
            if call.returned(self.now).is_some_and(|(end, _)| end < floor) {
                return Err(vec![at, earlier, read]);
            }
            self.points.push((floor.max(call.invoked), at));
        }
        Ok(())
    }

    /// Places calls, and all later ones after them. Each has the read that shows its layer.
    fn layer(&mut self, calls: impl Iterator<Item = [usize; 2]> + Clone) -> Result<(), Vec<usize>> {
        self.place(calls.clone().map(|[at, _]| at))?;
        self.floor = self.floor.max(calls.map(|both| (self.calls[both[0]].invoked, both)).max());
        Ok(())
    }
}
