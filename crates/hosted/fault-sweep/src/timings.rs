//! When the applications of a run have made each of their requests. A background task can die silently, but its requests then stop.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use campaign::RunErrors;
use sim::{RequestId, Time, content_hash};

/// A program with more different requests sends random names.
const RHYTHMS_MAX: usize = 1_024;

/// Fewer requests have no rhythm.
const REQUESTS_MIN: u32 = 3;

/// With a single late request in the control run, the period may exceed the whole wait.
const LATE_MIN: u32 = 2;

/// A request of an application to a dependency.
pub struct DependencyRequest<'a> {
    /// The [object](sim::sweep::PointKey::object) of its point.
    pub object: &'a str,
    /// For example `request to db:6379 "ZPOPMIN due"`.
    pub words: &'a str,
    /// Its port and its name, which stay the same if another group takes over.
    pub kind: (u16, &'a str),
    /// Whether its sender is serving a request of another process.
    pub is_for_caller: bool,
}

/// The requests of one run.
#[derive(Clone, Default, Debug)]
pub struct RequestTimings {
    all: BTreeMap<RequestId, RequestTiming>,
    /// The time at which the run has ended.
    pub end: Time,
    /// In a run that waits for a request, the time from which only timers cause requests.
    pub late_from: Option<Time>,
    /// Whether such a run has lacked nothing else at its deadline.
    pub has_waited_in_vain: bool,
    /// Those of its control run.
    pub control: Option<Arc<RequestTimings>>,
}

#[derive(Clone, Debug)]
struct RequestTiming {
    words: String,
    kind: u64,
    first: Time,
    last: Time,
    gap_max: Duration,
    /// The numbers of the requests that no caller has caused, and of those after `late_from`.
    unprompted: u32,
    late: u32,
}

impl RequestTimings {
    /// Returns the requests so far of the run with these errors.
    pub fn of(errors: &mut RunErrors) -> &mut RequestTimings {
        errors.recording.edit()
    }

    /// Counts a request, and returns the number of the late ones with its id.
    pub fn add(&mut self, id: RequestId, request: &DependencyRequest<'_>, now: Time) -> u32 {
        if self.all.len() == RHYTHMS_MAX && !self.all.contains_key(&id) {
            return 0;
        }
        let rhythm = self.all.entry(id).or_insert_with(|| RequestTiming {
            words: request.words.to_owned(),
            kind: content_hash(&request.kind),
            first: now,
            last: now,
            gap_max: Duration::ZERO,
            unprompted: 0,
            late: 0,
        });
        (rhythm.gap_max, rhythm.last) = (rhythm.gap_max.max(now - rhythm.last), now);
        rhythm.unprompted += u32::from(!request.is_for_caller);
        rhythm.late += u32::from(self.late_from.is_some_and(|from| now >= from));
        rhythm.late
    }

    /// Returns the requests that have come regularly until the end of the run, each with its longest gap.
    pub fn regular(&self) -> impl Iterator<Item = (RequestId, Duration)> {
        let end = self.end;
        self.all.iter().filter_map(move |(id, rhythm)| {
            let gap = rhythm.gap_max.max(end - rhythm.last);
            (rhythm.unprompted >= REQUESTS_MIN && 2 * gap < end - rhythm.first).then_some((*id, gap))
        })
    }

    /// Returns the time at which a node has last made a request.
    pub fn last(&self, id: RequestId) -> Time {
        self.all.get(&id).map_or(Time::ZERO, |rhythm| rhythm.last)
    }

    /// Whether a request with such a gap has had the time to come late, and has not.
    pub fn lacks(&self, id: RequestId, gap: Duration) -> bool {
        gap < self.late_time() && self.all.get(&id).is_none_or(|rhythm| rhythm.late == 0)
    }

    fn late_time(&self) -> Duration {
        self.late_from.map_or(Duration::ZERO, |from| self.end.max(from) - from)
    }

    /// Returns the words of a request that this run has waited for in vain, if its control run goes on making it.
    ///
    /// If the other nodes have made up for half of it, a role has moved. A replica that only goes on at its usual pace has taken none.
    pub fn stopped<'a>(&self, id: RequestId, control: &'a RequestTimings) -> Option<&'a str> {
        let usual = control.all.get(&id).filter(|rhythm| rhythm.late >= LATE_MIN)?;
        let of_others = |run: &RequestTimings| {
            let others = run.all.iter().filter(|(other, rhythm)| **other != id && rhythm.kind == usual.kind);
            others.map(|(_, rhythm)| u128::from(rhythm.late)).sum::<u128>()
        };
        // Both are rates, multiplied by both times.
        let found = 2 * of_others(self) * control.late_time().as_millis();
        let moved = (2 * of_others(control) + u128::from(usual.late)) * self.late_time().as_millis();
        (found < moved).then_some(&usual.words)
    }
}

#[cfg(test)]
mod tests {
    use sim::NodeId;

    use super::*;

    fn id(node: u16) -> RequestId {
        RequestId::new(NodeId::node(node), "poll")
    }

    fn at(second: u64) -> Time {
        Time::from_duration(Duration::from_secs(second))
    }

    /// Each node polls at these seconds.
    fn run(nodes: &[&[u64]]) -> RequestTimings {
        let mut rhythms = RequestTimings { late_from: Some(at(30)), end: at(60), ..RequestTimings::default() };
        let request = DependencyRequest { object: "poll", words: "poll", kind: (1, "poll"), is_for_caller: false };
        for (node, seconds) in (1..).zip(nodes) {
            for second in *seconds {
                rhythms.add(id(node), &request, at(*second));
            }
        }
        rhythms
    }

    #[test]
    fn request_is_regular_if_it_comes_throughout_the_run() {
        let rhythms = run(&[&[5, 20, 35, 50], &[1, 2, 3, 4], &[20, 50], &[1, 2, 58, 59]]);
        assert_eq!(Vec::from_iter(rhythms.regular()), [(id(1), Duration::from_secs(15))]);
    }

    #[test]
    fn request_has_stopped_unless_its_control_lacks_it_or_its_role_has_moved() {
        const ALWAYS: &[u64] = &[10, 30, 40, 50, 60];
        for (control, faulty, has_stopped) in [
            ([ALWAYS, &[]], [&[10][..], &[]], true),
            ([ALWAYS, ALWAYS], [&[10], ALWAYS], true),
            ([&[10, 20, 40], &[]], [&[10], &[]], false),
            ([ALWAYS, &[]], [&[10], &[35, 45, 55]], false),
            ([&[30, 50], &[40, 60]], [&[10], ALWAYS], false),
        ] {
            assert_eq!(run(&faulty).stopped(id(1), &run(&control)).is_some(), has_stopped, "{control:?} {faulty:?}");
        }
    }
}
