//! The operations and answers of one client program.

use std::time::Duration;

use clients::Failure;
use programs::diagnostics::ending::give_up;
use programs::host::supervisor::SupervisorAction;
use programs::record::{Recorded, is_returned};
use programs::supervision::reported::state;
use programs::supervision::stages::POLL;
use programs::vocabulary::Vocabulary;
use sim::{Io, OperationId, Time};

use super::progress::{self, of_client, with_convergence, with_course};
use super::properties::PROTOCOL;
use super::visitor::{DutyCheckStep, DutyChecker};
use crate::model::clients::Workload;
use crate::workload::agenda::NextOperation;
use crate::workload::convergence::{ConvergenceStep, ReplicaConvergence};
use crate::workload::{PendingOperation, UnreadData, final_write, goal_of, mix, read_replica};

/// The ordinals after the heal begin here, times the number of final reads.
const FIRST_FINAL: u32 = 1_000_000;

/// The time between a final read without an answer and the next one.
const RETRY: Duration = Duration::from_millis(250);

/// The time between two final writes doubles this often. Each one without an answer may take effect later, and makes the check harder.
const RETRY_DOUBLINGS_MAX: u32 = 3;

/// Only a pause delays a deadline by more.
const LATENESS_MAX: Duration = Duration::from_millis(10);

const SHOWN_CHARACTERS_MAX: usize = 200;

/// Why a client carries out an operation.
#[derive(Clone, Copy, PartialEq, Eq)]
enum OperationPurpose {
    Load,
    FinalRead,
    FinalWrite,
    ReadBack,
    ReplicaRead,
}

struct OpenOperation {
    id: OperationId,
    request: PendingOperation,
    purpose: OperationPurpose,
}

pub(crate) struct ClientSession {
    workload: Workload,
    is_built_in: bool,
    open: Option<OpenOperation>,
    visitor: DutyChecker,
    /// The timeout of the open operation, or else the earliest time of the next one.
    pub(crate) deadline: Time,
}

impl ClientSession {
    pub(crate) fn new(workload: Workload, is_built_in: bool) -> ClientSession {
        ClientSession { workload, is_built_in, open: None, visitor: DutyChecker::default(), deadline: Time::ZERO }
    }

    /// Whether the client has done its work after the heal.
    pub(crate) fn is_over(&self, io: &Io<'_, Vocabulary>) -> bool {
        self.has_ended_operations(io) && !self.visitor.is_open && self.visitor.is_done(io)
    }

    fn has_ended_operations(&self, io: &Io<'_, Vocabulary>) -> bool {
        io.is_healed()
            && self.open.is_none()
            && convergence_step(io)
                .map_or_else(|| self.final_operation(io).is_none(), |step| step == ConvergenceStep::End)
    }

    /// Returns the next operation after the heal, without taking it. A client reads all data, and then writes until some client has succeeded.
    fn final_operation(&self, io: &Io<'_, Vocabulary>) -> Option<OpenOperation> {
        let (model, client) = (self.workload.model, io.id());
        let parts = with_course(io, |course| model.final_reads(course, io));
        let demands_write = !progress::with(io, |progress| progress.has_final_write);
        let (purpose, ordinal, free_ordinal) = of_client(io, |machine| {
            machine.has_read = machine.final_reads == parts;
            let (purpose, part) = match machine.has_read {
                false => (OperationPurpose::FinalRead, machine.final_reads),
                true if machine.must_read_back => (OperationPurpose::ReadBack, 0),
                true if demands_write && parts > 0 => (OperationPurpose::FinalWrite, 0),
                true => return None,
            };
            Some((purpose, (FIRST_FINAL + machine.final_tries + 1) * parts + part, machine.free_ordinal))
        })?;
        let (id, free) = (OperationId { client, ordinal }, OperationId { client, ordinal: free_ordinal });
        let (found, tries) = of_client(io, |machine| (machine.first_part.clone(), machine.final_writes));
        let found = found.as_ref().map(|found| (found, tries));
        let request = with_course(io, |course| match purpose {
            OperationPurpose::FinalWrite => final_write::draw(&self.workload, id, free, found, course, io),
            _ => model.draw(id, course, io),
        })?;
        Some(OpenOperation { id, request, purpose })
    }

    /// Takes a line from the program's stdout.
    pub(crate) fn hear(&mut self, line: &str, io: &mut Io<'_, Vocabulary>) {
        if self.visitor.is_open {
            self.deadline = io.now();
            return self.visitor.hear(line, io);
        }
        let shown: String = line.chars().take(SHOWN_CHARACTERS_MAX).collect();
        let Some(OpenOperation { id, request, purpose }) = self.open.take() else {
            give_up(
                &format!("printed {shown:?} without an operation"),
                "print only answers to stdout, and logs to stderr",
                "",
            );
        };
        let Some(reply) = request.reply(line) else {
            if self.is_built_in {
                // Without a failure, the line has a result outside of the model, such as a negative element.
                let what = Failure::parse(line).map_or(format!("the result was {shown:?}"), |it| it.text().to_owned());
                let asked = String::from_iter(request.line.chars().take(SHOWN_CHARACTERS_MAX));
                state(PROTOCOL.broken, 0, format_args!("asked `{asked}`, and {what}"), io);
                return self.answer(id, purpose, request.unknown(), &what, io);
            }
            let PendingOperation { line: asked, example, .. } = request;
            let way_out = format!("print a line such as `{example}`, `rejected` or `unknown`, and logs to stderr");
            give_up(&format!("printed {shown:?}, which is no answer to `{asked}`"), &way_out, "");
        };
        if is_returned(&reply) {
            progress::with(io, |progress| progress.has_answer = true);
            io.count(goal_of(request.verb()), (purpose == OperationPurpose::Load && !io.is_warming_up()).into());
        }
        self.answer(id, purpose, reply, &format!("printed {shown:?}"), io);
    }

    fn answer(
        &mut self,
        id: OperationId,
        purpose: OperationPurpose,
        reply: Recorded,
        what: &str,
        io: &mut Io<'_, Vocabulary>,
    ) {
        let rest = match purpose {
            OperationPurpose::Load | OperationPurpose::ReplicaRead => UnreadData::Ready,
            OperationPurpose::FinalWrite if final_write::has_succeeded(&reply) => UnreadData::Nothing,
            OperationPurpose::FinalWrite => UnreadData::Pending,
            _ => with_course(io, |course| self.workload.model.rest(id, &reply, course, io)),
        };
        if purpose == OperationPurpose::ReplicaRead {
            with_convergence(io, |convergence| convergence.end_read((!is_returned(&reply)).then_some(what)));
        }
        let is_done = rest == UnreadData::Nothing;
        progress::with(io, |progress| progress.has_final_write |= purpose == OperationPurpose::FinalWrite && is_done);
        let wait = of_client(io, |machine| {
            let mut doublings = 0;
            match purpose {
                OperationPurpose::Load | OperationPurpose::ReplicaRead => {}
                OperationPurpose::FinalRead if is_done => {
                    machine.first_part.get_or_insert_with(|| reply.clone());
                    machine.final_reads += 1;
                }
                OperationPurpose::FinalRead => {}
                OperationPurpose::FinalWrite => {
                    doublings = machine.final_writes.min(RETRY_DOUBLINGS_MAX);
                    machine.final_writes += 1;
                    machine.free_ordinal += 1;
                    machine.must_read_back = is_done;
                }
                OperationPurpose::ReadBack => machine.must_read_back = !is_done,
            }
            let has_failed = !is_returned(&reply) || (purpose == OperationPurpose::FinalWrite && !is_done);
            machine.setback = has_failed.then(|| what.to_owned());
            machine.agenda.note_result(is_returned(&reply));
            if rest == UnreadData::Pending {
                RETRY * (1 << doublings)
            } else {
                machine.agenda.backoff().min(io.until_heal())
            }
        });
        self.deadline = io.now() + wait;
        io.respond(id, reply);
    }

    pub(crate) fn act(&mut self, io: &mut Io<'_, Vocabulary>) -> Option<SupervisorAction> {
        if io.now() < self.deadline {
            return None;
        }
        // The answer may wait in the socket of a paused client. A restart would hide what the client does with it.
        let was_paused = io.now() > self.deadline + LATENESS_MAX && progress::with(io, |progress| progress.has_warm_up);
        if was_paused && self.open.is_some() {
            self.deadline = io.now() + self.workload.timeout;
            return None;
        }
        if let Some(OpenOperation { id, request, purpose }) = self.open.take() {
            // A late answer would count for the next operation.
            let what = format!("printed no answer within {:?}, or did not flush it", self.workload.timeout);
            self.answer(id, purpose, request.unknown(), &what, io);
            return Some(SupervisorAction::Restart(what));
        }
        if self.visitor.is_open {
            let what = format!("printed no answer within {:?}", self.workload.timeout);
            self.visitor.hear(&format!("{} {what}", io.id()), io);
            return Some(SupervisorAction::Restart(what));
        }
        let errand = if self.has_ended_operations(io) { self.visitor.judge(io) } else { self.visitor.learn(io) };
        if let Some(errand) = errand {
            let (wait, line) = match &errand {
                DutyCheckStep::Ask(line) => (self.workload.timeout, Some(line.as_str())),
                DutyCheckStep::Tell(line) => (LATENESS_MAX, Some(*line)),
                DutyCheckStep::Wait(time) => (*time, None),
            };
            self.deadline = io.now() + wait;
            return line.map(|line| SupervisorAction::Write(format!("{line}\n")));
        }
        let open = if io.is_healed() { self.next_final(io) } else { self.next(io) }?;
        let takes_bulk = self.is_built_in && open.purpose == OperationPurpose::Load && !open.request.is_read();
        let bulk = takes_bulk.then(|| progress::with(io, |progress| mix::bulk(open.id, &mut progress.bulk_bytes, io)));
        let line =
            format!("{}{}\n", bulk.flatten().map(|bulk| bulk.to_string()).unwrap_or_default(), open.request.line);
        io.invoke(open.id, open.request.operation.clone());
        (self.open, self.deadline) = (Some(open), io.now() + self.workload.timeout);
        Some(SupervisorAction::Write(line))
    }

    /// Takes the next operation after the heal, or else sets the deadline.
    fn next_final(&mut self, io: &Io<'_, Vocabulary>) -> Option<OpenOperation> {
        if let Some(step) = convergence_step(io) {
            return self.next_for_convergence(step, io);
        }
        let open = self.final_operation(io).expect("a client without a final operation is over");
        // A write could replace the wrong value that another client is about to read from its own replica.
        if open.purpose == OperationPurpose::FinalWrite && !progress::with(io, |progress| progress.has_final_reads()) {
            self.deadline = io.now() + POLL;
            return None;
        }
        of_client(io, |machine| machine.final_tries += 1);
        Some(open)
    }

    fn next_for_convergence(&mut self, step: ConvergenceStep, io: &Io<'_, Vocabulary>) -> Option<OpenOperation> {
        let (tries, free_ordinal) = of_client(io, |machine| (machine.final_tries, machine.free_ordinal));
        let [id, free] =
            [FIRST_FINAL + tries + 1, free_ordinal].map(|ordinal| OperationId { client: io.id(), ordinal });
        let (request, purpose) = match step {
            ConvergenceStep::Read(replica) => (
                with_convergence(io, |convergence| read_replica(replica, convergence.begin_read(replica)))?,
                OperationPurpose::ReplicaRead,
            ),
            ConvergenceStep::Write => {
                of_client(io, |machine| machine.has_read = true);
                let request = with_course(io, |course| final_write::draw(&self.workload, id, free, None, course, io));
                (request.expect("`add` cannot be skipped"), OperationPurpose::FinalWrite)
            }
            ConvergenceStep::Pause | ConvergenceStep::Wait | ConvergenceStep::End => {
                let wait = if step == ConvergenceStep::Pause {
                    with_convergence(io, ReplicaConvergence::end_round)?
                } else {
                    POLL
                };
                self.deadline = io.now() + wait;
                return None;
            }
        };
        of_client(io, |machine| machine.final_tries += 1);
        Some(OpenOperation { id, request, purpose })
    }

    /// Returns the operation that is due before the heal, or else sets the deadline.
    fn next(&mut self, io: &Io<'_, Vocabulary>) -> Option<OpenOperation> {
        let (workload, client) = (&self.workload, io.id());
        let draw = |id| with_course(io, |course| mix::draw(workload, id, course, io));
        let wait = loop {
            match progress::next_operation(io) {
                NextOperation::Due(ordinal) => {
                    let id = OperationId { client, ordinal };
                    let Some(request) = draw(id) else { continue };
                    // Many servers answer a read of nothing long before they accept a write.
                    let proves_nothing = io.is_warming_up() && request.is_read();
                    if !proves_nothing && !workload.skips(request.verb()) {
                        return Some(OpenOperation { id, request, purpose: OperationPurpose::Load });
                    }
                }
                NextOperation::In(wait) => break wait,
                NextOperation::Nothing => break Duration::MAX,
            }
        };
        self.deadline = io.now() + wait.min(progress::until_next_phase(io));
        None
    }
}

/// Returns what this client does next after the heal, if it has the model `replicated`.
fn convergence_step(io: &Io<'_, Vocabulary>) -> Option<ConvergenceStep> {
    let has_written = progress::with(io, |progress| progress.has_final_write);
    with_convergence(io, |convergence| convergence.step(has_written, io))
}
