//! The begin and the end of a transaction.

use std::time::Duration;

use super::Isolation;
use super::report::Error;
use super::session::{Reply, Session, State, Statement};
use crate::failure::READ_ONLY;
use crate::link::Deadline;
use crate::{Failure, pause, random_below};

const IS_READ_ONLY: Statement<'_> = ("SHOW transaction_read_only", &[]);

/// Without it, a correct server could fail to recover:
///
/// 1. A transaction locks a row, and a partition begins.
/// 2. The client closes the connection, and its kernel gives up on the `FIN`.
/// 3. The server keeps the lock until its first keep-alive, two hours later.
const LIMIT_IDLE_TIME: Statement<'_> = ("SET LOCAL idle_in_transaction_session_timeout = '5s'", &[]);

/// An application computes between its statements, so short transactions overtake long ones.
const PAUSES: [Duration; 4] = [Duration::ZERO, Duration::ZERO, Duration::from_millis(10), Duration::from_millis(100)];

pub(super) struct Transaction<'a> {
    session: &'a mut Session,
    /// It travels with the first statement.
    begin: Option<&'static str>,
    deadline: Deadline,
    /// The time after each statement.
    pause: Duration,
}

impl Transaction<'_> {
    /// Commits if the statements succeed. Otherwise the transaction may stay open.
    pub(super) fn run<T>(
        session: &mut Session,
        isolation: Option<Isolation>,
        deadline: Deadline,
        statements: impl FnOnce(&mut Transaction<'_>) -> Result<T, Error>,
    ) -> Result<T, Error> {
        let begin = Some(match isolation {
            None => "BEGIN",
            Some(Isolation::ReadCommitted) => "BEGIN ISOLATION LEVEL READ COMMITTED",
            Some(Isolation::RepeatableRead) => "BEGIN ISOLATION LEVEL REPEATABLE READ",
            Some(Isolation::Serializable) => "BEGIN ISOLATION LEVEL SERIALIZABLE",
        });
        let result = statements(&mut Transaction { session, begin, deadline, pause: Duration::ZERO })?;
        commit(session).map(|()| result)
    }

    /// Draws a pause for each of the next statements. Together they take at most a quarter of the remaining time.
    pub(super) fn spread(&mut self, statements: usize) {
        let share = self.deadline.left().unwrap_or_default() / 4 / statements.max(1) as u32;
        self.pause = PAUSES[random_below(PAUSES.len())].min(share);
    }

    pub(super) fn execute(&mut self, sql: &str, values: &[&str]) -> Result<Reply, Error> {
        let reply = if let Some(begin) = self.begin.take() {
            let mut replies = Vec::new();
            let statements = [(begin, &[][..]), LIMIT_IDLE_TIME, IS_READ_ONLY, (sql, values)];
            let result = self.session.execute_all(&statements, &mut replies);
            // A pooler can move a connection to a standby. That explains an error too, such as a missing table.
            if let Some(is_read_only) = replies.get(2) {
                judge_writable(is_read_only, self.session)?;
            }
            result.map(|()| replies.remove(3))?
        } else {
            self.session.execute((sql, values))?
        };
        if self.session.state() != State::InTransaction {
            return Err(self.session.unexpected("the status of an open transaction").into());
        }
        if !self.pause.is_zero() {
            pause(self.pause);
        }
        Ok(reply)
    }

    pub(super) fn session(&self) -> &Session {
        self.session
    }
}

/// A standby may lag, so even a read must not go there.
pub(super) fn demand_writable(session: &mut Session) -> Result<(), Error> {
    let is_read_only = session.execute(IS_READ_ONLY)?;
    Ok(judge_writable(&is_read_only, session)?)
}

fn judge_writable(is_read_only: &Reply, session: &Session) -> Result<(), Failure> {
    match &*is_read_only.rows.join(" ") {
        "off" => Ok(()),
        "on" => Err(Failure::Rejected(format!("{} {READ_ONLY}", session.server()))),
        other => Err(session.wrong(other, "`on` or `off` for `transaction_read_only`")),
    }
}

fn commit(session: &mut Session) -> Result<(), Error> {
    let reply = session.execute(("COMMIT", &[])).map_err(Error::at_commit)?;
    match (&*reply.tag, session.warning()) {
        ("COMMIT", None) => Ok(()),
        // After a cancelled wait for a synchronous standby, only a warning says that a failover may lose the commit.
        ("COMMIT", Some(warning)) => Err(Error::InDoubt(Failure::Unknown(warning.to_string()))),
        ("ROLLBACK", _) => Err(Failure::Rejected(format!("{} answered COMMIT with ROLLBACK", session.server())).into()),
        (tag, _) => Err(session.wrong(tag, "the tag `COMMIT` or `ROLLBACK`").into()),
    }
}
