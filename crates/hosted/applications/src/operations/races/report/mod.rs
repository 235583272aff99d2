//! The key and the sentence of a finding. Users' patterns match these sentences.

mod columns;
mod remedy;

use std::time::Duration;

use campaign::figure::{Figure, Figures};
use campaign::{IncidentKind, ServerError};
use databases::compare::Difference;
use fault_sweep::tally::PairResult;
use programs::host::experiment::Hold;
use programs::host::transcript::Call;
use sim::{Time, content_hash};

use super::interleaving::Interleaving;
use super::moments::{self, Moment};
use super::stage::Schedule;
use super::verdict::{Bug, BugKind, Judge, is_server_error};
use super::work::{Routine, Work, end_of, writes};
use crate::Application;
use crate::incident::KeyMark;
use crate::operations::incident::ARRIVAL;
use crate::operations::rows;
use crate::operations::side_by_side::response;
use crate::operations::writes::tables;

/// The case of a hang ends this long after its hold. PostgreSQL would have ended a deadlock by then.
const AFTER_HANG: Duration = Duration::from_secs(2);

pub(super) struct Finding {
    pub(super) incident: ServerError,
    /// That of the run that shows it.
    pub(super) schedule: Schedule,
    /// Whether its data are intact.
    pub(super) is_harmless: bool,
}

pub(super) struct Reporter<'a> {
    pub(super) application: &'a Application,
    pub(super) routine: &'a Routine,
    /// Whether the second request has gone to a copy that the scenario lacks.
    pub(super) needs_copy: bool,
}

/// One run with a bug.
struct Story<'a> {
    bug: &'a Bug,
    hold: Hold,
    held: &'a Call,
    steps: Interleaving<'a>,
    /// The side that has acted on old data, and its work if it comes after the other one.
    late: usize,
    in_turn: Option<Work>,
    /// Whether it would then take another way.
    has_check: bool,
    /// The position of its read that became stale.
    stale: Option<usize>,
}

impl Reporter<'_> {
    pub(super) fn finding(&self, judge: &Judge<'_>, moment: Moment<'_>, bug: Bug) -> (PairResult, Finding) {
        let story = Story::new(judge, moment, &bug, self.routine);
        let (kind, mark, result) = match bug.kind {
            BugKind::Error => (IncidentKind::Race, KeyMark::Conflict, PairResult::Incident),
            BugKind::Hang => (IncidentKind::Hang, KeyMark::Race, PairResult::Hang),
            BugKind::Data | BugKind::BothSucceed | BugKind::Job => {
                (IncidentKind::Race, KeyMark::Race, PairResult::Race)
            }
        };
        let (node, result) = (moment.call.caller, if self.needs_copy { PairResult::Incident } else { result });
        let key = mark.key(content_hash(&(kind.name(), self.application.service_name(node), story.cause())));
        let copy = self.needs_copy.then(|| format!(", with a second copy of {}", self.application.service_name(node)));
        let mut comparison = story.columns(self.application);
        comparison.extend(story.serial_result().map(Figure::Text));
        let reference = if bug.kind == BugKind::Job { "of the usual order" } else { "of the closest serial order" };
        comparison.extend(rows::figures(reference, story.differences()));
        comparison.push(Figure::Text(format!("the usual remedy: {}", story.remedy())));
        let incident = ServerError {
            is_minor: result == PairResult::Incident,
            comparison: Figures(comparison),
            differing: bug.differences.iter().map(tables).collect(),
            ..self.application.incident(kind, key, node, story.end(), story.sentence() + &copy.unwrap_or_default())
        };
        (result, Finding { incident, is_harmless: bug.kind == BugKind::Error, schedule: bug.schedule.clone() })
    }
}

impl<'a> Story<'a> {
    fn new(judge: &'a Judge<'_>, moment: Moment<'a>, bug: &'a Bug, routine: &'a Routine) -> Story<'a> {
        let (hold, served) = (bug.schedule.hold.expect("a bug needs a hold"), &bug.trial.served);
        let all = moments::all_of(&judge.alone[judge.held], routine);
        let rest = all.iter().filter(|it| it.position >= moment.position && it.job.is_some() == moment.job.is_some());
        let rival_end =
            served.get(1).map_or(hold.until, |it| it.request.end.as_ref().map_or(Time::MAX, |end| end.time));
        let steps =
            Interleaving::new(&bug.trial.accesses, hold, &Vec::from_iter(rest.map(|it| it.call)), rival_end, routine);
        let failed = served.iter().position(|it| is_server_error(&it.request));
        let late = match (bug.kind, failed) {
            (BugKind::Job, _) => 1,
            (BugKind::Error, Some(side)) => side,
            _ => steps.late_side(),
        };
        let request = [judge.held, 1 - judge.held][late];
        let in_turn = judge.second(request).ok().filter(|_| bug.kind != BugKind::Job);
        let usual = Vec::from_iter(judge.alone[request].calls().map(|call| &call.name));
        let common =
            in_turn.iter().flat_map(Work::calls).zip(&usual).take_while(|(own, usual)| own.name == ***usual).count();
        let has_check = in_turn.is_some() && common < usual.len() && moment.job.is_none();
        let changed = tables(bug.differences.iter().take(1).flatten());
        let rank = |position: &usize| {
            let call = steps.0[*position].call;
            // A check is the last read before the two ways part.
            if has_check { usual[..common].contains(&&call.name) } else { changed.iter().any(|it| names(call, it)) }
        };
        // The moment before the last such read of the held request has shown no race.
        let order = |at: &usize| (steps.0[*at].call.time < hold.until, late == 0 || rank(at));
        let stale = steps.stale_reads(late).into_iter().max_by_key(order);
        Story { bug, hold, held: moment.call, steps, late, in_turn, has_check, stale }
    }

    fn request(&self, side: usize) -> &Call {
        &self.bug.trial.served[side.min(self.bug.trial.served.len() - 1)].request
    }

    fn differences(&self) -> &[Difference] {
        self.bug.differences.first().map_or(&[], Vec::as_slice)
    }

    fn stale_read(&self) -> Option<&Call> {
        self.stale.map(|position| self.steps.0[position].call)
    }

    fn failed_call(&self) -> Option<&Call> {
        self.steps.0.iter().map(|it| it.call).find(|call| !call.has_succeeded())
    }

    fn end(&self) -> Time {
        let ends = self.bug.trial.served.iter().map(|it| end_of(&it.request)).chain([self.hold.until]);
        let last = ends.chain(self.steps.0.iter().filter(|it| writes(it.call)).map(|it| end_of(it.call))).max();
        if self.bug.kind == BugKind::Hang {
            self.hold.until + AFTER_HANG
        } else {
            last.unwrap_or(self.hold.until) + ARRIVAL
        }
    }

    /// Returns what all pairs with the same mistake have in common. One check can guard many routes, and one query can serve many checks.
    fn cause(&self) -> Vec<String> {
        let places = self.differences().iter().map(|it| format!("{} {:?}", it.row().table.name, it.column));
        let mut places = Vec::from_iter(places);
        places.sort();
        places.dedup();
        match (self.bug.kind, self.stale_read(), self.failed_call()) {
            (BugKind::Error | BugKind::Hang, _, Some(call)) => vec![call.name.clone()],
            (_, Some(read), _) if self.has_check => [vec![read.name.clone()], tables(self.differences())].concat(),
            (_, Some(read), _) => [vec![read.name.clone()], places].concat(),
            _ if places.is_empty() => vec![self.request(self.late).name.clone()],
            _ => places,
        }
    }

    fn sentence(&self) -> String {
        let [held, rival] = [0, 1].map(|side| self.request(side));
        let both = match held.bytes == rival.bytes {
            true => format!("two `{}` at once", held.text),
            false => format!("`{}` and `{}` at once", held.text, rival.text),
        };
        let changed = tables(self.differences()).join(", ");
        let status = |call: &Call| call.status().map_or("no response".to_owned(), |it| it.to_string());
        match self.bug.kind {
            BugKind::Data => format!("has a race: {both} left data in {changed} that no serial order gives"),
            BugKind::BothSucceed => {
                let refusal = self.in_turn.as_ref().map(|it| status(&it.request)).unwrap_or_default();
                format!(
                    "has a race: {both} both succeeded and wrote, although one after the other the second is refused with {refusal}"
                )
            }
            BugKind::Job => {
                format!(
                    "has a race: a job of `{}` ran before its `{}`, and left other data in {changed}",
                    held.text, self.held.text
                )
            }
            BugKind::Hang => format!("hung: {both} did not end within 5 minutes"),
            BugKind::Error => {
                let error =
                    [held, rival].into_iter().find(|it| is_server_error(it)).map_or("a deadlock".to_owned(), status);
                // A listed incident has only this sentence, and one route can serve many operations.
                let cause = self.failed_call().map(|it| format!(", after `{}` failed", it.name)).unwrap_or_default();
                format!("failed in a race: {both} gave {error}, with intact data{cause}")
            }
        }
    }

    fn serial_result(&self) -> Option<String> {
        let second = self.in_turn.as_ref().filter(|it| it.request.status() != self.request(self.late).status())?;
        Some(format!("one after the other, the second request gets {}", response(&second.request)))
    }
}

/// A table may have a schema, and a key begins with the prefix that stands for its table.
fn names(call: &Call, table: &str) -> bool {
    let table = decoders::masked(table.rsplit('.').next().unwrap_or(table).as_bytes());
    call.objects.iter().any(|it| it.eq_ignore_ascii_case(&table) || it.starts_with(&format!("{table}:")))
}
