//! Judges an operation by the data that it leaves. They must be those of a reference run.
//!
//! | the response is | the references are | otherwise it is |
//! |---|---|---|
//! | the usual success | the request | a lost or repeated write |
//! | anything else | no request; the request; after the same request again, the request once or twice | half done |

use databases::compare::DifferenceKind::{Missing, OtherValue, Repeated, Unusual};
use databases::compare::{Difference, Noise};
use fault_sweep::tally::{Doubt, Reaction};
use programs::host::transcript::{Call, Protocol, Transcript};

use super::comparison::Comparison;
use super::incident::{Finding, IncidentBuilder, OperationBug, Verdict};
use super::operation::{Damage, Operation};
use super::reads;
use super::response::Wording;
use super::trials::{Horizon, Reference, Sequel, Trials};
use super::writes::Writes;

pub(super) struct DataJudge<'a> {
    pub(super) trials: Trials<'a>,
    pub(super) position: usize,
    pub(super) builder: IncidentBuilder<'a>,
}

const SURVIVED: Verdict = Verdict::Cleared(Reaction::Survived);
const FAILED_CLEANLY: Verdict = Verdict::Cleared(Reaction::FailedCleanly);

impl DataJudge<'_> {
    pub(super) fn verdict(&self) -> Result<Verdict, Doubt> {
        let (usual, run) = (Operation::at(&self.trials.calm.calls, self.position), self.trials.experiments.run);
        // A stream stays open without faults too.
        let usual_status = usual.request.status().ok_or(Doubt::NoResponse)?;
        let cleared = |request: &Call| if request.status() == Some(usual_status) { SURVIVED } else { FAILED_CLEANLY };
        let seen = Operation::at(&run.transcript.calls, self.position);
        if seen.request.end.is_some() && usual.attempts().chain(seen.attempts()).next().is_none() {
            // A `SELECT` of a function may commit without a write to a file, as with `synchronous_commit = off`.
            if self.trials.needed.contains(&true) && self.leaves_traces()? {
                return Err(Doubt::UnknownEffect);
            }
            let is_usual = Wording::of(seen.request).distance(&Wording::of(usual.request)) == 0;
            return Ok(if is_usual { cleared(seen.request) } else { FAILED_CLEANLY });
        }

        let (transcript, found) = self.trials.disturbed(Horizon::Soon, Sequel::default())?;
        let request = &transcript.calls[self.position];
        if request.end.is_none() {
            // A long poll may wait for the load, which the experiment has stopped.
            let once = self.trials.reference(Reference::Once, Horizon::Soon)?;
            once.request.as_ref().and_then(Call::status).ok_or(Doubt::NoResponse)?;
            return Ok(self.finding(OperationBug::Hang, &transcript, &[], &[]));
        }
        let differs = || self.trials.comparison(Reference::Once, &found, Horizon::Soon).is_ok_and(|it| !it.is_empty());
        let has_promised =
            self.is_usual_success(request, usual.request) && !(differs() && self.trials.lands_on_error());
        if !has_promised && self.trials.comparison(Reference::NoRequest, &found, Horizon::Soon)?.is_empty() {
            return Ok(FAILED_CLEANLY);
        }
        let soon = self.trials.comparison(Reference::Once, &found, Horizon::Soon)?;
        if soon.is_empty() && !(has_promised && self.may_retry_later(&transcript)) {
            return if has_promised { self.survival(&usual, &transcript) } else { Ok(cleared(request)) };
        } else if usual.is_overlapped && !soon.is_empty() {
            return Err(Doubt::Overlap);
        }
        if has_promised || soon.lasting.iter().any(|it| it.kind == Repeated) {
            let (transcript, found) = self.trials.disturbed(Horizon::Late, Sequel::default())?;
            let late = self.trials.comparison(Reference::Once, &found, Horizon::Late)?;
            if let Some(verdict) = self.repetition(&usual, &transcript, &late) {
                return Ok(verdict);
            } else if has_promised {
                return self.loss(&usual, &transcript, &late);
            }
        }
        self.half_done(&usual, &soon)
    }

    fn is_usual_success(&self, request: &Call, usual: &Call) -> bool {
        if request.status() != usual.status() || request.status().is_none_or(|status| status >= 400) {
            return false;
        }
        // Only a 200 and a redirect can carry an error.
        if matches!(request.status(), Some(201..300)) {
            return true;
        }
        let distance = |call: &Call| Wording::of(call).distance(&Wording::of(usual));
        let by_chance = || {
            let later = self.trials.reference(Reference::Later, Horizon::Soon).ok()?;
            later.request.as_ref().filter(|it| it.status() == usual.status()).map(distance)
        };
        distance(request) == 0 || by_chance().is_some_and(|by_chance| distance(request) <= by_chance)
    }

    /// Whether the service may take a write for failed, although it has taken effect.
    fn may_retry_later(&self, transcript: &Transcript) -> bool {
        let run = self.trials.experiments.run;
        let is_unanswered = matches!(run.fault.damage, Damage::LostResponse | Damage::Silence);
        is_unanswered && run.struck().may_commit() && !run.is_made_up(&Operation::at(&transcript.calls, self.position))
    }

    /// Takes a run with the usual data. They prove nothing about a job that leaves no trace.
    fn survival(&self, usual: &Operation<'_>, transcript: &Transcript) -> Result<Verdict, Doubt> {
        let (usual, own) = (Writes::of(&usual.calls), self.writes_in(transcript, self.position));
        if usual.beyond(&own).is_empty() && own.beyond(&usual).is_empty() {
            return Ok(SURVIVED);
        }
        if self.leaves_traces()? { Ok(SURVIVED) } else { Err(Doubt::UnknownEffect) }
    }

    /// Whether the request changes any data without the fault.
    fn leaves_traces(&self) -> Result<bool, Doubt> {
        let once = self.trials.reference(Reference::Once, Horizon::Soon)?;
        Ok(!self.trials.differences(Reference::NoRequest, &once, Horizon::Soon, &Noise::default())?.is_empty())
    }

    fn repetition(&self, usual: &Operation<'_>, transcript: &Transcript, late: &Comparison) -> Option<Verdict> {
        let repeated = Vec::from_iter(late.lasting.iter().filter(|it| it.kind == Repeated));
        let usual = Writes::of(&usual.calls);
        // A number of a sequence can look like a doubled counter.
        let further = self.writes_in(transcript, self.position).beyond(&usual).retain(|it| usual.has(it));
        let later = || {
            Writes::of(&self.later_calls(transcript))
                .retain(|it| it.call.name == self.trials.experiments.run.struck().name)
        };
        let culprit = if further.is_empty() && self.may_retry_later(transcript) { later() } else { further };
        let culprit = culprit.behind(&repeated).filter(|_| !repeated.is_empty())?;
        Some(self.finding(OperationBug::Repeated(culprit), transcript, &late.lasting, &[]))
    }

    /// Returns the requests of the struck service after the fault.
    fn later_calls<'t>(&self, transcript: &'t Transcript) -> Vec<(usize, &'t Call)> {
        let caller = self.trials.experiments.run.struck().caller;
        transcript.calls.iter().enumerate().skip(self.fault() + 1).filter(|(_, call)| call.caller == caller).collect()
    }

    fn loss(&self, usual: &Operation<'_>, transcript: &Transcript, late: &Comparison) -> Result<Verdict, Doubt> {
        let (usual_writes, writes) = (Writes::of(&usual.calls), self.writes_in(transcript, self.position));
        let missing = usual_writes.beyond(&writes);
        // A program that has only skipped writes has drawn no other random values.
        let has_only_skipped = !missing.is_empty() && writes.beyond(&usual_writes).is_empty();
        let is_lost = |it: &&Difference| it.kind == Missing || (it.kind == OtherValue && has_only_skipped);
        let lost = Vec::from_iter(late.lasting.iter().filter(is_lost));
        // A redirect may have left its error in the session.
        let is_redirect = matches!(usual.request.status(), Some(300..));
        if is_redirect && !lost.is_empty() && late.has_passing_news {
            return Err(Doubt::OtherWrite);
        }
        let lost = self.unrepaired(lost, late, transcript, false)?;
        if lost.is_empty() {
            return self.survival(usual, transcript);
        }
        let culprit = missing.behind(&lost).ok_or(Doubt::OtherValues)?;
        Ok(self.finding(OperationBug::Lost(culprit), transcript, &late.lasting, &[]))
    }

    /// `soon` has the data that the failed request has left.
    fn half_done(&self, usual: &Operation<'_>, soon: &Comparison) -> Result<Verdict, Doubt> {
        let (transcript, found) = self.trials.disturbed(Horizon::Late, Sequel { retries: true, reads: Vec::new() })?;
        let mut once = self.trials.comparison(Reference::Once, &found, Horizon::Late)?;
        // A rate limiter rightly counts both requests.
        once.lasting.retain(|it| !it.expires());
        if once.is_empty() {
            return Ok(FAILED_CLEANLY);
        }
        let twice = self.trials.beside_twice(&found, &once.noise)?;
        if twice.is_empty() {
            return Ok(FAILED_CLEANLY);
        }
        // A token may be valid only once, and a proxy knows nothing about the data.
        let retry = *transcript.sent.last().ok_or(Doubt::RetryRefused)?;
        if matches!(transcript.calls[retry].status(), None | Some(401 | 403 | 408 | 429 | 502..=504)) {
            return Err(Doubt::RetryRefused);
        }
        let is_left_over = |it: &Difference| {
            let value = |it: &Difference| Some(it.found.as_ref()?.get(it.column.as_ref()?)?.to_owned());
            soon.lasting.iter().any(|other| is_same_place(it, other) && value(it) == value(other))
        };
        let is_damage =
            |it: &&Difference| matches!(it.kind, Missing | Repeated) || (it.kind == OtherValue && is_left_over(it));
        let damage = self.unrepaired(once.lasting.iter().filter(is_damage).collect(), &once, &transcript, true)?;

        // After a kill, the writes of the next boot look like those of the request.
        let is_killed = self.trials.experiments.run.fault.damage == Damage::Kill;
        let failed = self.writes_in(&transcript, self.position).retain(|it| !is_killed || it.position < self.fault());
        let skipped = Writes::of(&usual.calls).beyond(&failed);
        let (repeated, missing): (Vec<_>, Vec<_>) = damage.iter().partition(|it| it.kind == Repeated);
        let bug = if damage.is_empty() {
            return Ok(FAILED_CLEANLY);
        } else if !missing.is_empty() {
            OperationBug::HalfDone { missing: skipped.behind(&missing).ok_or(Doubt::OtherValues)?, repeated: None }
        } else {
            // A further entry in a ledger may take the first one back.
            let after_fault = failed.retain(|it| it.position > self.fault());
            if repeated.iter().any(|it| after_fault.names_table_of(it)) {
                return Err(Doubt::OtherWrite);
            }
            let lacking = Vec::from_iter(soon.lasting.iter().filter(|it| it.kind == Missing));
            let missing = skipped.behind(&lacking).ok_or(Doubt::OtherValues)?;
            OperationBug::HalfDone { missing, repeated: self.writes_in(&transcript, retry).behind(&repeated) }
        };
        Ok(self.finding(bug, &transcript, &once.lasting, &twice))
    }

    /// Returns the damage that no later read repairs. Without any, each other difference must be explained too.
    fn unrepaired<'d>(
        &self,
        mut damage: Vec<&'d Difference>,
        all: &Comparison,
        transcript: &Transcript,
        retries: bool,
    ) -> Result<Vec<&'d Difference>, Doubt> {
        let is_unread = |(_, call): (usize, &Call)| {
            call.protocol == Protocol::Database && !self.trials.stores.keys().any(|store| store.serves(call))
        };
        // A further write may leave the work to somebody else, as an outbox does.
        let has_unread = Operation::at(&transcript.calls, self.position).attempts().any(is_unread);
        if all.lasting.iter().any(|it| it.kind == Unusual) || has_unread || all.doubt == Some(Doubt::OtherWrite) {
            return Err(Doubt::OtherWrite);
        }
        let has_other = damage.len() < all.lasting.len();
        let mut reads = reads::of_load(&self.trials.calm.calls, self.position);
        if damage.iter().any(|it| it.kind != Repeated) {
            // Some servers ignore the method.
            reads.extend(reads::of_target(&transcript.calls[self.position]).filter(|it| self.trials.only_reads(it)));
            let redirect = reads::of_redirect(&self.trials.calm.calls[self.position]);
            reads.extend(redirect.filter(|it| !self.trials.repeats_operation(it)));
            if !reads.is_empty() {
                let (_, found) = self.trials.disturbed(Horizon::Late, Sequel { retries, reads })?;
                let after = self.trials.differences(Reference::Once, &found, Horizon::Late, &all.noise)?;
                let stays = |it: &Difference| after.iter().any(|other| is_same_place(it, other));
                damage.retain(|it| it.kind == Repeated || stays(it));
            }
        }
        match all.doubt.or(has_other.then_some(Doubt::OtherValues)) {
            Some(doubt) if damage.is_empty() => Err(doubt),
            _ => Ok(damage),
        }
    }

    fn writes_in<'t>(&self, transcript: &'t Transcript, request: usize) -> Writes<'t> {
        Writes::of(&Operation::at(&transcript.calls, request).calls)
    }

    fn fault(&self) -> usize {
        self.trials.experiments.run.fault.call
    }

    fn finding(
        &self,
        bug: OperationBug<'_>,
        disturbed: &Transcript,
        differences: &[Difference],
        beside_twice: &[Difference],
    ) -> Verdict {
        self.builder.verdict(Finding { bug, calm: self.trials.calm, disturbed, differences, beside_twice })
    }
}

fn is_same_place(one: &Difference, other: &Difference) -> bool {
    (one.kind, &one.row().table, &one.row().key, &one.column)
        == (other.kind, &other.row().table, &other.row().key, &other.column)
}
