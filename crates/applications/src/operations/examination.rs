//! Decides what a fault has done to its operation. A further run without a result proves nothing, so the operation is then not judged.

use std::time::Duration;

use campaign::{Reaction, ServerError};
use programs::host::experiment::has_gone_on;
use programs::host::transcript::Transcript;

use super::bookkeeping::Bookkeeping;
use super::experiments::{Experiments, HANG, SETTLE};
use super::incident::{IncidentBuilder, OperationBug};
use super::leaks::{Samples, grows_anyway, leaked};
use super::operation::{Attribution, Committed, Operation, committed};
use super::writes::{Comparison, Sequel, compare, is_caught_up, names, repetition_in_background, sequel};
use crate::Application;
use sim::Examination;

/// An incident, or else what the operation has done.
type IncidentOrReaction = Result<ServerError, Reaction>;

const OPEN: Reaction = Reaction::NotJudged;

struct Examiner<'a> {
    experiments: &'a Experiments<'a>,
    builder: IncidentBuilder<'a>,
    calm: &'a Transcript,
}

pub(super) fn examine(
    experiments: &Experiments<'_>,
    examination: Examination,
    application: &Application,
) -> IncidentOrReaction {
    let run = experiments.run;
    let builder = IncidentBuilder { application, run };
    if examination == Examination::Leak {
        return leak(experiments, builder);
    }
    let calm = &experiments.calm().ok_or(OPEN)?;
    let examiner = Examiner { experiments, builder, calm };
    match run.attribution {
        Attribution::Operation(request) if run.transcript.calls[request].end.is_none() => examiner.hang(request),
        Attribution::Operation(request) => examiner.writes(request, &run.transcript),
        Attribution::Background => examiner.background(),
        Attribution::Ambiguous(_) => Err(OPEN),
    }
}

fn leak(experiments: &Experiments<'_>, builder: IncidentBuilder<'_>) -> IncidentOrReaction {
    let (repeated, faults) = experiments.repeated().ok_or(OPEN)?;
    let samples = Samples::try_from(&repeated.samples[..]).map_err(|_| OPEN)?;
    let mut suspects = leaked(&samples, &faults).peekable();
    let calm = suspects.peek().and_then(|_| experiments.repeated_calmly()).ok_or(OPEN)?;
    let resource = suspects.find(|it| !grows_anyway(*it, &calm.samples)).ok_or(OPEN)?;
    Ok(builder.incident(OperationBug::Leak { resource, faults: faults.len() }, &calm, &repeated))
}

impl Examiner<'_> {
    fn background(&self) -> IncidentOrReaction {
        let run = self.experiments.run;
        if let Some(again) = repetition_in_background(&run.transcript.calls, run.fault, Some(&self.calm.calls)) {
            return Ok(self.builder.incident(OperationBug::Repeated(again), self.calm, &run.transcript));
        }
        let has_stalled = |transcript: &Transcript| !has_gone_on(transcript, run.struck().caller, run.fault.time);
        let waited = (run.has_stalled() && !has_stalled(self.calm)).then(|| self.experiments.long_wait()).flatten();
        Ok(self.builder.incident(OperationBug::Hang, self.calm, &waited.filter(has_stalled).ok_or(OPEN)?))
    }

    fn hang(&self, request: usize) -> IncidentOrReaction {
        // A stream stays open without faults too.
        self.calm.calls[request].status().ok_or(OPEN)?;
        let waited = self.experiments.long_wait().ok_or(OPEN)?;
        if waited.calls[request].end.is_some() {
            return self.writes(request, &waited);
        }
        // A long poll may wait for the load, which the experiment has stopped.
        self.experiments.nudged(Duration::ZERO).and_then(|it| it.calls[request].status()).ok_or(OPEN)?;
        Ok(self.builder.incident(OperationBug::Hang, self.calm, &waited))
    }

    fn writes(&self, request: usize, transcript: &Transcript) -> IncidentOrReaction {
        let (usual, disturbed) = (Operation::at(&self.calm.calls, request), Operation::at(&transcript.calls, request));
        let bookkeeping = Bookkeeping::new(&self.calm.calls);
        match compare(&usual, &disturbed, self.experiments.run.fault, &bookkeeping) {
            Comparison::Survived => Err(Reaction::Survived),
            Comparison::FailedCleanly => Err(Reaction::FailedCleanly),
            Comparison::NotJudged => Err(OPEN),
            Comparison::Repeated(again) => {
                Ok(self.builder.incident(OperationBug::Repeated(again), self.calm, transcript))
            }
            Comparison::Missing(missing) => {
                let after =
                    |time, lazy: &[usize]| self.missing(request, disturbed.has_succeeded(), &bookkeeping, time, lazy);
                after(SETTLE, &[])?;
                after(HANG, &self.lazy(request, &missing))
            }
        }
    }

    /// Returns the positions of the last missing writes, as far as any later request would make them.
    fn lazy(&self, request: usize, missing: &[Committed<'_>]) -> Vec<usize> {
        let whole = self.experiments.whole();
        let is_lazy = |it: &&Committed<'_>| {
            let shows = |without: &Transcript| is_caught_up(it, request, &self.calm.calls, &without.calls);
            whole.as_ref().is_some_and(shows)
                || self.experiments.without_request(self.calm, it.position).as_ref().is_some_and(shows)
        };
        missing.iter().rev().take_while(is_lazy).map(|it| it.position).collect()
    }

    /// Gives the service this time for its missing writes, and after an error the same request again. The `lazy` ones may stay missing.
    fn missing(
        &self,
        request: usize,
        has_succeeded: bool,
        bookkeeping: &Bookkeeping<'_>,
        time: Duration,
        lazy: &[usize],
    ) -> IncidentOrReaction {
        let Examiner { experiments, calm, .. } = *self;
        let tried = &(if has_succeeded { experiments.settled(time) } else { experiments.retried(time) }).ok_or(OPEN)?;
        let (usual, disturbed) = (&Operation::at(&calm.calls, request), &Operation::at(&tried.calls, request));
        let completed = if has_succeeded { Reaction::Survived } else { Reaction::FailedCleanly };
        let Comparison::Missing(mut missing) = compare(usual, disturbed, experiments.run.fault, bookkeeping) else {
            return Err(OPEN);
        };
        missing.retain(|it| !lazy.contains(&it.position));
        let last_missing = *missing.last().ok_or(completed)?;
        let retries = Vec::from_iter(tried.resent.iter().map(|position| Operation::at(&tried.calls, *position)));
        if disturbed.has_succeeded() != has_succeeded || retries.is_empty() != has_succeeded {
            return Err(OPEN);
        }
        let mut later = committed(&tried.calls, disturbed.end..tried.calls.len());
        let is_of_retry = |it: &Committed<'_>| {
            tried.resent.iter().zip(&retries).any(|(start, retry)| (*start..retry.end).contains(&it.position))
        };
        later.retain(|it| !is_of_retry(it));
        if matches!(sequel([usual, disturbed], &missing, &retries, &later, bookkeeping), Sequel::Completed) {
            return Err(completed);
        }

        // A write that depends on the time is no part of the operation, and one that also follows without the fault repairs nothing.
        let nudged = experiments.nudged(time).ok_or(OPEN)?;
        let again = Operation::at(&nudged.calls, request);
        if again.request.status() != usual.request.status() || names(&again.writes) != names(&usual.writes) {
            return Err(OPEN);
        }
        let background = names(&committed(&nudged.calls, again.end..nudged.calls.len()));
        later.retain(|it| !background.contains(&it.name()) || missing.iter().any(|other| it.touches(other)));
        let bug = match sequel([usual, disturbed], &missing, &retries, &later, bookkeeping) {
            Sequel::Completed => return Err(completed),
            Sequel::NotJudged => return Err(OPEN),
            Sequel::StillMissing(write) if has_succeeded => OperationBug::Lost(write),
            Sequel::StillMissing(missing) => OperationBug::HalfDone { missing, repeated: None },
            Sequel::Repeated(write) => OperationBug::HalfDone { missing: last_missing, repeated: Some(write) },
        };
        Ok(self.builder.incident(bug, calm, tried))
    }
}
