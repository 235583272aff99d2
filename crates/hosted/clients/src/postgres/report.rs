//! Errors and warnings, and their meaning.

use std::fmt;

use fallible_iterator::FallibleIterator;
use postgres_protocol::message::backend::ErrorFields;

use crate::{Failure, Server};

const UNDEFINED_TABLE: &str = "42P01";

/// Why a transaction has no result.
pub(super) enum Error {
    /// The server has refused a statement, and the transaction has not committed.
    Refused(Report),
    /// The connection has failed, or an answer was wrong. No `COMMIT` has been sent.
    Failed(Failure),
    /// A `COMMIT` has been sent, and may take effect.
    InDoubt(Failure),
}

/// An `ErrorResponse` or a `NoticeResponse`.
pub(super) struct Report {
    server: String,
    /// In English.
    severity: String,
    /// The SQLSTATE.
    code: String,
    message: String,
}

impl Error {
    pub(super) fn is_conflict(&self) -> bool {
        matches!(self, Error::Refused(report) if report.is_conflict())
    }

    pub(super) fn is_missing_table(&self) -> bool {
        matches!(self, Error::Refused(report) if report.code == UNDEFINED_TABLE)
    }

    /// For an error of a statement that was `COMMIT`.
    pub(super) fn at_commit(self) -> Error {
        match self {
            Error::Refused(report) if report.is_conflict() => Error::Refused(report),
            Error::Refused(report) => Error::InDoubt(Failure::Unknown(report.to_string())),
            Error::Failed(failure) | Error::InDoubt(failure) => Error::InDoubt(failure),
        }
    }

    /// For a login or a preparation, which may be repeated whatever its outcome.
    pub(super) fn into_failure(self) -> Failure {
        match self {
            Error::Refused(report) if report.is_denial() => Failure::Denied(report.to_string()),
            Error::Refused(report) => Failure::Rejected(report.to_string()),
            Error::Failed(failure) | Error::InDoubt(failure) => failure,
        }
    }

    /// A table from before the run may have other types or constraints (the classes 22 and 23). A pooler may forbid transactions.
    pub(super) fn of_preparation(self) -> Failure {
        match self {
            Error::Refused(report)
                if ["22", "23"].iter().any(|class| report.code.starts_with(class))
                    || report.message.contains("statement pooling") =>
            {
                Failure::Denied(report.to_string())
            }
            error => error.into_failure(),
        }
    }

    pub(super) fn of_operation(self, table: &str) -> Failure {
        match self {
            Error::Refused(report) if report.code == UNDEFINED_TABLE => Failure::Garbage(format!(
                "{} has lost the table {table}, whose creation the service had acknowledged: {}",
                report.server, report.message
            )),
            Error::InDoubt(failure) => failure,
            error => error.into_failure().before_sending(),
        }
    }
}

impl From<Failure> for Error {
    fn from(failure: Failure) -> Error {
        Error::Failed(failure)
    }
}

impl Report {
    pub(super) fn parse(server: &Server, mut fields: ErrorFields<'_>) -> Option<Report> {
        let [mut severity, mut code, mut message] = [const { String::new() }; 3];
        while let Some(field) = fields.next().ok()? {
            let text = || String::from_utf8_lossy(field.value_bytes()).into_owned();
            match field.type_() {
                // `S` may be translated, and poolers send no `V`.
                b'S' if severity.is_empty() => severity = text(),
                b'V' => severity = text(),
                b'C' => code = text(),
                b'M' => message = text(),
                _ => {}
            }
        }
        Some(Report { server: server.to_string(), severity, code, message })
    }

    /// Whether the server goes on with the session after this error.
    pub(super) fn keeps_session(&self) -> bool {
        self.severity == "ERROR"
    }

    /// Whether a notice is more than information. The class 00 means success.
    pub(super) fn is_warning(&self) -> bool {
        self.severity == "WARNING" || !self.code.starts_with("00")
    }

    /// A serialization failure or a deadlock. The class 40 also has 40003, whose outcome is unknown.
    fn is_conflict(&self) -> bool {
        self.keeps_session() && matches!(&*self.code, "40001" | "40P01")
    }

    /// Whether another try with the same URL would fail too.
    fn is_denial(&self) -> bool {
        // The login, the database, the schema, a privilege or the syntax, and a missing feature.
        const CLASSES: [&str; 5] = ["28", "3D", "3F", "42", "0A"];
        // PgBouncer has one code for all its errors.
        const OF_POOLER: [&str; 4] = ["authentication failed", "no such database", "no such user", "does not exist"];
        // A crash or a failover can take the table that a try has just created. The next try creates it again.
        (CLASSES.iter().any(|class| self.code.starts_with(class)) && self.code != UNDEFINED_TABLE)
            || (self.code == "08P01" && OF_POOLER.iter().any(|text| self.message.contains(text)))
    }
}

impl fmt::Display for Report {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} answered {} {}: {}", self.server, self.severity, self.code, self.message)
    }
}
