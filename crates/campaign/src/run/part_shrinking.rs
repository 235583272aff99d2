//! Runs the cases with which the search of a scenario makes the failure of one [part](crate::parts) small.

use std::time::Duration;

use shrink::{Shrunk, Size};
use sim::{Annex, Case, Outcome, RunContext, RunOptions, Time};

use super::{Failure, Runs};
use crate::environment::{unless_slow, within};
use crate::memo::Memo;
use crate::parts::SmallCase;
use crate::request::RunRequest;
use crate::stored::StoredCase;

/// Returns the failure with the smallest case so far, once the search has ended or has no `time_left` after so many runs.
/// Returns none for the consequence of another failure.
pub(super) fn shrink(
    runs: &Runs<'_>,
    failure: Failure,
    time_left: &dyn Fn(u64) -> Option<Duration>,
) -> Option<Failure> {
    let (parts, part) = runs.scenario.search().parts().zip(failure.part())?;
    let (memo, phase) = (Memo::default(), failure.phase(runs, "shrinking"));
    let (mut count, mut events, mut is_cut_short) = (0, 0, false);
    let mut trial = |case: &Case| -> Option<Annex> {
        // The search cannot begin without the trail of a first run.
        let time = if count == 0 { Some(Duration::MAX) } else { time_left(count) };
        let add = |context: &mut RunContext| RunRequest::edit(&mut context.shared).ends_at_result = true;
        let run = || runs.with_memo(&memo, |runs| runs.run_watched(case, RunOptions::default(), None, &add));
        let ended = time.filter(|_| !is_cut_short).and_then(|time| within(move |age| age >= time, run).ok());
        is_cut_short = ended.is_none();
        let (outcome, errors) = ended?.ok()?;
        (count, events) = (count + 1, events + outcome.events);
        phase.update(|| format!("{}: shrinking a flaky test, {count} runs", case.scenario));
        errors.failed_parts.filter(|_| repeats(&failure, &outcome)).map(|failed| failed.trail)
    };
    let original = &failure.stored.case;
    let Some(trail) = failure.trail.clone().or_else(|| trial(original)) else { return Some(failure) };
    let SmallCase { case, faults_before, faults } = parts.shrink(original, part, &trail, &mut trial)?;

    // The trials have ended at the result of the part, and the rest of the run must still confirm the failure.
    let Some(Ok(outcome)) = unless_slow(|| runs.with_memo(&memo, |runs| runs.run(&case))) else { return Some(failure) };
    let size = |faults: usize, time: Time| Size {
        faults: faults as u32,
        nodes: 0,
        operations: 0,
        virtual_ns: time.as_nanos(),
    };
    let (from, to) = (
        size(faults_before, failure.finding.time),
        size(faults, outcome.violation().map_or(outcome.time, |it| it.time)),
    );
    let shrunk = Some(Shrunk { from, to, runs: count, events, minimal: !is_cut_short });
    let stored = StoredCase { case, shrunk, ..(*failure.stored).clone() };
    Some(Failure::of(runs.scenario, &stored, &outcome).filter(|_| repeats(&failure, &outcome)).unwrap_or(failure))
}

fn repeats(failure: &Failure, outcome: &Outcome) -> bool {
    outcome
        .violation()
        .is_some_and(|it| it.signature == failure.finding.signature && it.identity() == failure.finding.identity())
}
