//! Judges one overlapped run. Its data must be those of a reference run.
//!
//! | the references are | because |
//! |---|---|
//! | both serial orders | |
//! | one request alone, or none | the other one was refused, or has failed |
//! | the same hold, and the other request afterwards | the wait alone may be the cause, as with a short timeout |
//! | the other request before the whole job | a job may start late |

use std::sync::Arc;

use databases::compare::{Difference, DifferenceKind, Evidence, Noise};
use decoders::ResponseStatus;
use fault_sweep::tally::Doubt;
use programs::host::experiment::Hold;
use programs::host::transcript::Call;

use super::stage::{Schedule, Stage, Trial};
use super::work::{Routine, Work, covers, end_of};
use crate::operations::comparison::is_excused;
use crate::operations::traffic::Certainty;
use crate::operations::trials::Horizon::{self, Late, Soon};

/// Two values that differ in this many characters have nothing to do with each other.
const RANDOM_MIN: usize = 6;

pub(super) struct Judge<'a> {
    pub(super) stage: &'a Stage<'a>,
    /// The work for each request of the stage, if it comes first.
    pub(super) alone: &'a [Work; 2],
    /// The position of the request that is held.
    pub(super) held: usize,
}

/// How far the other request has come during a hold.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub(super) enum Progress {
    /// It has waited for the end of the held one.
    None,
    /// It has waited within its server for the end of the hold, as for a mutex or a shared connection.
    Interleaved,
    /// It has waited for a lock in a store.
    UntilLock,
    Whole,
}

pub(super) struct Bug {
    pub(super) kind: BugKind,
    pub(super) schedule: Schedule,
    pub(super) trial: Arc<Trial>,
    /// How its data differ from each reference run, the most similar serial one first.
    pub(super) differences: Vec<Vec<Difference>>,
}

#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
pub(super) enum BugKind {
    /// No serial order gives its data.
    Data,
    /// Both requests have succeeded and written, although the second one of each serial order is refused.
    BothSucceed,
    /// A job has overtaken its own request, and has left other data.
    Job,
    Hang,
    /// A 5xx or a deadlock, with intact data.
    Error,
}

/// The differences from each reference run. There are none if the data equal those of one.
type Mismatch = Result<Vec<Vec<Difference>>, Doubt>;

impl Judge<'_> {
    pub(super) fn progress(&self, hold: Hold, routine: &Routine) -> Result<Progress, Doubt> {
        let trial = self.stage.run(&self.stage.overlapped(self.held, hold), Soon)?;
        let [own, rival] = [0, 1].map(|it| trial.served[it].request.end.as_ref().map(|end| end.time));
        let calls = || trial.accesses.iter().map(|(_, call)| call).filter(|call| !routine.has(call));
        let is_meanwhile = |call: &&Call| (trial.served[1].request.time..hold.until).contains(&call.time);
        let of_rival = Vec::from_iter(self.alone[1 - self.held].calls().map(|it| &it.name));
        let last = calls().filter(is_meanwhile).rfind(|it| of_rival.contains(&&it.name));
        let until_own = calls().filter(|call| own.is_none_or(|end| call.time <= end)).count();
        let usual = self.alone[self.held].calls().filter(|call| !routine.has(call)).count();
        Ok(match last {
            _ if rival.is_some_and(|end| end < hold.until) => Progress::Whole,
            Some(call) if call.end.is_none() || end_of(call) >= hold.until => Progress::UntilLock,
            Some(_) => Progress::Interleaved,
            None if own.is_none() || rival.is_none() || rival < own || until_own > usual => Progress::Interleaved,
            None => Progress::None,
        })
    }

    /// `whole_job` holds the first access of the job, if the hold is within one.
    pub(super) fn overlap(&self, hold: Hold, whole_job: Option<Hold>) -> Result<Option<Bug>, Doubt> {
        let (stage, order) = (self.stage, [self.held, 1 - self.held]);
        let schedule = stage.overlapped(self.held, hold);
        let (trial, waited) = (stage.run(&schedule, Soon)?, Schedule { is_serial: true, ..schedule.clone() });
        let bug = |kind, differences| {
            Ok(Some(Bug { kind, schedule: schedule.clone(), trial: Arc::clone(&trial), differences }))
        };
        let mut references = vec![stage.serial(&order), stage.serial(&[order[1], order[0]])];
        if !has_ended(&trial) {
            // A request may wait for data that the other one removes.
            for reference in references.iter().chain([&waited]) {
                if !has_ended(&*stage.run(reference, Soon)?) {
                    return Err(Doubt::NoResponse);
                }
            }
            return bug(BugKind::Hang, Vec::new());
        }
        let is_usual =
            [self.has_succeeded(order[0], &trial.served[0])?, self.has_succeeded(order[1], &trial.served[1])?];
        references.extend((!is_usual[1]).then(|| stage.serial(&order[..1])));
        references.extend((!is_usual[0]).then(|| stage.serial(&order[1..])));
        references.extend((is_usual == [false; 2]).then(|| stage.serial(&[])));
        references.push(waited.clone());
        references.extend(whole_job.map(|it| stage.overlapped(self.held, it)));
        let data = self.lasting_mismatch(&schedule, &references);
        match data {
            Ok(differences) if !differences.is_empty() => bug(BugKind::Data, differences),
            _ if whole_job.is_none() && self.have_both_succeeded(&trial)? => bug(BugKind::BothSucceed, Vec::new()),
            Ok(_) if has_failed(&trial) => {
                for reference in &references[..2] {
                    if has_failed(&*stage.run(reference, Soon)?) {
                        return Ok(None);
                    }
                }
                if has_failed(&*stage.run(&waited, Soon)?) {
                    Err(Doubt::NoReference)
                } else {
                    bug(BugKind::Error, Vec::new())
                }
            }
            _ => data.map(|_| None),
        }
    }

    /// Holds the request without any other, so that only its jobs can overtake it.
    pub(super) fn overtaken_by_job(&self, hold: Hold) -> Result<Option<Bug>, Doubt> {
        let (usual, work) = (self.stage.serial(&[self.held]), &self.alone[self.held]);
        let schedule = Schedule { hold: Some(hold), ..usual.clone() };
        let trial = self.stage.run(&schedule, Soon)?;
        // A request that gives up on its store has met a fault, and no job.
        let mut found = trial.served[0].calls();
        let has_all =
            work.calls().all(|usual| found.any(|it| it.name == usual.name && it.is_answered() == usual.is_answered()));
        drop(found);
        if !work.has_response_of(&trial.served[0].request) || !has_all {
            return Err(Doubt::NoReference);
        }
        let differences = self.lasting_mismatch(&schedule, &[usual])?;
        Ok((!differences.is_empty()).then_some(Bug { kind: BugKind::Job, schedule, trial, differences }))
    }

    /// Returns the work for a request that comes second.
    pub(super) fn second(&self, request: usize) -> Result<Work, Doubt> {
        Ok(self.stage.run(&self.stage.serial(&[1 - request, request]), Soon)?.served[1].clone())
    }

    /// A request may succeed in two ways: with 201 if it creates its row, and with 200 if it finds it.
    fn has_succeeded(&self, request: usize, Work { request: found, .. }: &Work) -> Result<bool, Doubt> {
        let second = self.second(request)?;
        let is_success = second.request.status().is_some_and(|status| status < 400) && second.has_committed();
        Ok(self.alone[request].has_response_of(found) || (is_success && second.has_response_of(found)))
    }

    fn have_both_succeeded(&self, trial: &Trial) -> Result<bool, Doubt> {
        for (request, served) in [self.held, 1 - self.held].into_iter().zip(&trial.served) {
            let (usual, second, found) = (&self.alone[request], self.second(request)?, &served.request);
            let class = |call: &Call| call.status().map(|status| status / 100);
            let is_refused = match usual.request.status() == second.request.status() {
                // A 200 with other words may only tell of a cache.
                true => class(found) == Some(3) && usual.distance_to(found) < second.distance_to(found),
                false => class(&usual.request) != class(&second.request),
            };
            // A `DELETE` promises only that its resource is gone (RFC 9110, 9.2.2).
            let has_succeeded = found.status() == usual.request.status()
                && class(found) < Some(4)
                && !found.name.starts_with("DELETE ");
            if !has_succeeded || !is_refused || covers(second.calls(), usual.calls()) {
                return Ok(false);
            }
        }
        Ok(covers(trial.accesses.iter().map(|(_, call)| call), self.alone.iter().flat_map(Work::calls)))
    }

    /// A worker or a timer may repair the data.
    fn lasting_mismatch(&self, schedule: &Schedule, references: &[Schedule]) -> Mismatch {
        match self.mismatch(schedule, references, Soon)? {
            none if none.is_empty() => Ok(none),
            _ => self.mismatch(schedule, references, Late),
        }
    }

    /// It makes the runs that show the noise only as long as anything differs.
    fn mismatch(&self, schedule: &Schedule, references: &[Schedule], horizon: Horizon) -> Mismatch {
        let (stage, found) = (self.stage, self.stage.run(schedule, horizon)?);
        let (mut noise, mut doubt, mut all) = (Noise::default(), None, Vec::new());
        for reference in references {
            let usual = stage.run(reference, horizon)?;
            let (mut lasting, mut own_doubt) =
                self.sort(stage.differences([&usual, &found], horizon, &noise)?, &found, &noise);
            if !lasting.is_empty() || own_doubt.is_some() {
                self.learn(&mut noise, reference, horizon)?;
                (lasting, own_doubt) = self.sort(stage.differences([&usual, &found], horizon, &noise)?, &found, &noise);
            }
            match (lasting.is_empty(), own_doubt) {
                (true, None) => return Ok(Vec::new()),
                (true, Some(own)) => doubt = doubt.or(Some(own)),
                (false, _) => all.push((reference.hold.is_some(), lasting)),
            }
        }
        all.sort_by_key(|(has_hold, lasting)| (*has_hold, lasting.len()));
        doubt.map_or_else(|| Ok(all.into_iter().map(|(_, lasting)| lasting).collect()), Err)
    }

    fn learn(&self, noise: &mut Noise, reference: &Schedule, horizon: Horizon) -> Result<(), Doubt> {
        let (stage, none) = (self.stage, Noise::default());
        if reference.hold.is_some() {
            return Ok(());
        }
        let (usual, later) =
            (stage.run(reference, horizon)?, stage.run(&Schedule { is_later: true, ..reference.clone() }, horizon)?);
        // A token may have expired before the later request.
        if usual.served.iter().zip(&later.served).all(|(one, other)| one.request.status() == other.request.status()) {
            noise.learn(&stage.differences([&usual, &later], horizon, &none)?, Evidence::Circumstances);
        }
        if horizon == Late {
            let [soon, late] = [Soon, Late].map(|it| stage.run(&stage.serial(&[]), it));
            noise.learn(&stage.differences([&*soon?, &*late?], Soon, &none)?, Evidence::Background);
        }
        Ok(())
    }

    /// Returns the differences that prove something, and the reason why any other one does not.
    fn sort(&self, all: Vec<Difference>, found: &Trial, noise: &Noise) -> (Vec<Difference>, Option<Doubt>) {
        // Within one second, a timestamp keeps its earlier value.
        let is_noise = |it: &Difference| it.column.as_ref().is_some_and(|column| noise.varies(it.row(), column));
        let (mut lasting, mut doubts) = (Vec::new(), Vec::new());
        for it in all.into_iter().filter(|it| !is_excused(it) && !is_noise(it)) {
            match self.stage.baseline(&found.snapshot).certainty(&it.row().table) {
                Some(Certainty::Unknown | Certainty::OfWorker) => doubts.push(Doubt::UnknownEffect),
                _ if it.column.is_none() && noise.is_busy(&it.row().table) => doubts.push(Doubt::Background),
                _ if may_be_random(&it) => doubts.push(Doubt::OtherValues),
                _ => lasting.push(it),
            }
        }
        (lasting, doubts.into_iter().min())
    }
}

/// A generator within a program gives its values in the order of the requests, whatever the kernel's random bytes are.
fn may_be_random(difference: &Difference) -> bool {
    let value =
        |row: &'_ Option<databases::compare::Record>| Some(row.as_ref()?.get(difference.column.as_ref()?)?.to_owned());
    let values = value(&difference.usual).zip(value(&difference.found));
    difference.kind == DifferenceKind::OtherValue && values.is_some_and(|(usual, found)| are_unrelated(&usual, &found))
}

pub(super) fn are_unrelated(one: &str, other: &str) -> bool {
    let start = one.bytes().zip(other.bytes()).take_while(|(own, other)| own == other).count();
    let [one, other] = [one, other].map(|text| &text.as_bytes()[start..]);
    let end = one.iter().rev().zip(other.iter().rev()).take_while(|(own, other)| own == other).count();
    one.len().min(other.len()) - end >= RANDOM_MIN
}

fn has_ended(trial: &Trial) -> bool {
    trial.served.iter().all(|work| work.request.end.is_some())
}

fn has_failed(trial: &Trial) -> bool {
    trial.served.iter().any(|work| is_server_error(&work.request))
        || trial.accesses.iter().any(|(_, call)| is_deadlock(call))
}

pub(super) fn is_server_error(request: &Call) -> bool {
    request.status().is_none_or(|status| status >= 500)
}

/// PostgreSQL says `deadlock detected`, and MySQL `Deadlock found`.
pub(super) fn is_deadlock(call: &Call) -> bool {
    call.end.as_ref().is_some_and(|end| {
        end.status == Some(ResponseStatus::Error) && end.text.to_ascii_lowercase().contains("deadlock")
    })
}
