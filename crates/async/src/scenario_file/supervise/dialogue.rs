//! The operations and answers of one client program.

use std::time::Duration;

use sim::{Io, OperationId, Time};

use super::progress::{self, of_client, with_course};
use crate::diagnostics::ending::give_up;
use crate::host::supervisor::Order;
use crate::record::Recorded;
use crate::scenario_file::model::clients::Workload;
use crate::scenario_file::workload::agenda::Next;
use crate::scenario_file::workload::{Request, Rest, goal_of};
use crate::vocabulary::Vocabulary;

/// The ordinals after the heal begin here, times the number of final reads.
const FIRST_FINAL: u32 = 1_000_000;

/// The time between a final read without an answer and the next one.
const RETRY: Duration = Duration::from_millis(250);

/// Only a pause delays a deadline by more.
const LATENESS_MAX: Duration = Duration::from_millis(10);

const SHOWN_CHARACTERS_MAX: usize = 200;

pub(crate) struct Dialogue {
    workload: Workload,
    open: Option<(OperationId, Request)>,
    /// The timeout of the open operation, or else the earliest time of the next one.
    pub(crate) deadline: Time,
}

impl Dialogue {
    pub(crate) fn new(workload: Workload) -> Dialogue {
        Dialogue { workload, open: None, deadline: Time::ZERO }
    }

    /// Whether the client has read all data after the heal.
    pub(crate) fn is_over(&self, io: &Io<'_, Vocabulary>) -> bool {
        io.is_healed()
            && self.open.is_none()
            && of_client(io, |machine| machine.final_reads)
                == with_course(io, |course| self.workload.model.final_reads(course, io))
    }

    /// Takes a line from the program's stdout.
    pub(crate) fn hear(&mut self, line: &str, io: &mut Io<'_, Vocabulary>) {
        let shown: String = line.chars().take(SHOWN_CHARACTERS_MAX).collect();
        let Some((id, request)) = self.open.take() else {
            give_up(
                &format!("printed {shown:?} without an operation"),
                "print only answers to stdout, and logs to stderr",
                "",
            );
        };
        let Some(reply) = request.reply(line) else {
            let Request { line: asked, example, .. } = request;
            let way_out = format!("print a line such as `{example}`, `rejected` or `unknown`, and logs to stderr");
            give_up(&format!("printed {shown:?}, which is no answer to `{asked}`"), &way_out, "");
        };
        if reply.is_returned() {
            progress::with(io, |progress| progress.has_answer = true);
            io.count(goal_of(request.verb()), (id.ordinal < FIRST_FINAL && !io.is_warming_up()).into());
        }
        self.answer(id, reply, &format!("printed {shown:?}"), io);
    }

    fn answer(&mut self, id: OperationId, reply: Recorded, what: &str, io: &mut Io<'_, Vocabulary>) {
        let rest = (id.ordinal >= FIRST_FINAL)
            .then(|| with_course(io, |course| self.workload.model.rest(id, &reply, course, io)));
        let backoff = of_client(io, |machine| {
            machine.final_reads += u32::from(rest == Some(Rest::Nothing));
            machine.setback = (!reply.is_returned()).then(|| what.to_owned());
            machine.agenda.note_result(reply.is_returned());
            machine.agenda.backoff()
        });
        self.deadline = io.now() + if rest == Some(Rest::Pending) { RETRY } else { backoff.min(io.until_heal()) };
        io.respond(id, reply);
    }

    pub(crate) fn act(&mut self, io: &mut Io<'_, Vocabulary>) -> Option<Order> {
        if io.now() < self.deadline {
            return None;
        }
        // The answer may wait in the socket of a paused client. A restart would hide what the client does with it.
        let was_paused = io.now() > self.deadline + LATENESS_MAX && progress::with(io, |progress| progress.has_warm_up);
        if was_paused && self.open.is_some() {
            self.deadline = io.now() + self.workload.timeout;
            return None;
        }
        if let Some((id, request)) = self.open.take() {
            // A late answer would count for the next operation.
            let what = format!("printed no answer within {:?}, or did not flush it", self.workload.timeout);
            self.answer(id, request.unknown(), &what, io);
            return Some(Order::Restart(what));
        }
        let (id, request) = self.next(io)?;
        let line = format!("{}\n", request.line);
        io.invoke(id, request.operation.clone());
        (self.open, self.deadline) = (Some((id, request)), io.now() + self.workload.timeout);
        Some(Order::Write(line))
    }

    /// Returns the operation that is due, or else sets the deadline.
    fn next(&mut self, io: &Io<'_, Vocabulary>) -> Option<(OperationId, Request)> {
        let (Workload { model, skip, .. }, client) = (&self.workload, io.id());
        let draw = |id| with_course(io, |course| model.draw(id, course, io));
        if io.is_healed() {
            let parts = with_course(io, |course| model.final_reads(course, io));
            let ordinal = of_client(io, |machine| {
                machine.final_tries += 1;
                (FIRST_FINAL + machine.final_tries) * parts + machine.final_reads
            });
            let id = OperationId { client, ordinal };
            return Some((id, draw(id).expect("a client without final reads is over")));
        }
        let wait = loop {
            match progress::next_operation(io) {
                Next::Due(ordinal) => {
                    let id = OperationId { client, ordinal };
                    let Some(request) = draw(id) else { continue };
                    // Many servers answer a read of nothing long before they accept a write.
                    let proves_nothing = io.is_warming_up() && request.is_read();
                    if !proves_nothing && !skip.iter().any(|verb| verb == request.verb()) {
                        return Some((id, request));
                    }
                }
                Next::In(wait) => break wait,
                Next::Nothing => break Duration::MAX,
            }
        };
        self.deadline = io.now() + wait.min(progress::until_next_phase(io));
        None
    }
}
