//! Why an operation has no result.

use std::fmt;

/// A server's text can have any length.
const TEXT_CHARACTERS_MAX: usize = 300;

/// The ends of the sentences whose cause matters to a caller. A client prints them, and facts and the messages of failures
/// quote its lines.
pub(super) const LATE: &str = "did not answer in time";
pub(super) const REFUSED: &str = "refused the connection";
pub(super) const RESET: &str = "reset the connection";
pub(super) const CLOSED: &str = "closed the connection";
pub(super) const REPLICA: &str = "is a replica";
pub(super) const READ_ONLY: &str = "is read-only";

/// Each text is a sentence that begins with the name of the server. A failure prints as one line.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum Failure {
    /// The operation had no effect, and never will.
    Rejected(String),
    /// It may take effect at any later time, or never.
    Unknown(String),
    /// The server has accepted a connection, and has sent nothing on it. It may wait for the rest of a message of another protocol.
    Silent(String),
    /// The server refuses what the URL names, such as the password or the database.
    Denied(String),
    /// A response does not fit its template. The text begins with the key of the template.
    Unfit(String),
    /// The first answer on a connection is not one of the protocol.
    Foreign(String),
    /// The server has broken the protocol, or has returned data that no client wrote.
    Garbage(String),
}

impl Failure {
    /// For a step before the operation was sent, such as a login.
    pub(super) fn before_sending(self) -> Failure {
        match self {
            Failure::Unknown(text) | Failure::Silent(text) => Failure::Rejected(text),
            other => other,
        }
    }

    /// Leaves only the kinds that can answer an operation.
    pub(super) fn of_operation(self) -> Failure {
        match self {
            Failure::Silent(text) => Failure::Unknown(text),
            Failure::Denied(text) => Failure::Rejected(text),
            Failure::Foreign(text) => Failure::Garbage(text),
            other => other,
        }
    }

    /// Reads a line that a client has printed.
    pub fn parse(line: &str) -> Option<Failure> {
        let (word, text) = line.split_once(' ')?;
        let kinds = [
            Failure::Rejected,
            Failure::Unknown,
            Failure::Silent,
            Failure::Denied,
            Failure::Unfit,
            Failure::Foreign,
            Failure::Garbage,
        ];
        kinds.into_iter().find(|kind| kind(String::new()).parts().0 == word).map(|kind| kind(text.to_owned()))
    }

    pub fn text(&self) -> &str {
        self.parts().1
    }

    /// Whether nothing listens on the port.
    pub fn is_closed_port(&self) -> bool {
        self.text().ends_with(REFUSED)
    }

    /// Whether the server takes no writes in its present role.
    pub fn is_standby(&self) -> bool {
        [REPLICA, READ_ONLY].iter().any(|end| self.text().ends_with(end))
    }

    pub(super) fn is_timeout(&self) -> bool {
        self.text().ends_with(LATE)
    }

    pub(super) fn is_hang_up(&self) -> bool {
        [RESET, CLOSED].iter().any(|end| self.text().ends_with(end))
    }

    /// The text, as far as it fits into a line.
    pub(super) fn printable(&self) -> String {
        String::from_iter(self.text().chars().take(TEXT_CHARACTERS_MAX)).replace(char::is_control, " ")
    }

    fn parts(&self) -> (&'static str, &str) {
        match self {
            Failure::Rejected(text) => ("rejected", text),
            Failure::Unknown(text) => ("unknown", text),
            Failure::Silent(text) => ("silent", text),
            Failure::Denied(text) => ("denied", text),
            Failure::Unfit(text) => ("unfit", text),
            Failure::Foreign(text) => ("foreign", text),
            Failure::Garbage(text) => ("garbage", text),
        }
    }
}

impl fmt::Display for Failure {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} {}", self.parts().0, self.printable())
    }
}

/// Returns the beginning of some bytes of a server, in quotes.
pub(super) fn quoted(bytes: &[u8]) -> String {
    const SHOWN: usize = 60;
    let rest = if bytes.len() > SHOWN { "…" } else { "" };
    format!("\"{}{rest}\"", bytes[..bytes.len().min(SHOWN)].escape_ascii())
}
