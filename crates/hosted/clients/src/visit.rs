//! A request to one server of the URL, which shows whether that server works. It touches no data of the model.
//!
//! A client leaves a server after an error, so its operations could hide a server that never works again.

use std::fmt;

use super::failure::Failure;

/// The line by which a client closes its connections. It has no answer.
pub const LEAVE: &str = "leave";

/// The answer if the server has done its duty.
const SERVED: &str = "served";

/// A server may have only one of them, or none, as a standby does.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub enum Duty {
    Reads,
    Writes,
}

/// It prints as the line for the client.
pub struct Visit<'a> {
    pub duty: Duty,
    /// The name and the port, such as `db2:6379`.
    pub server: &'a str,
}

impl Duty {
    pub const ALL: [Duty; 2] = [Duty::Reads, Duty::Writes];

    pub fn name(self) -> &'static str {
        match self {
            Duty::Reads => "reads",
            Duty::Writes => "writes",
        }
    }
}

impl Visit<'_> {
    /// Reads the answer of the client. The error is a sentence that begins with the name of a server.
    pub fn result(line: &str) -> Result<(), &str> {
        if line == SERVED { Ok(()) } else { Err(line.strip_prefix("failed: ").unwrap_or(line)) }
    }

    pub(super) fn answer(result: Result<(), Failure>) -> String {
        result.map_or_else(|failure| format!("failed: {}", failure.printable()), |()| SERVED.into())
    }

    pub(super) fn parse(line: &str) -> Option<Visit<'_>> {
        let (server, name) = line.strip_prefix("visit ")?.split_once(" for ")?;
        Some(Visit { duty: Duty::ALL.into_iter().find(|duty| duty.name() == name)?, server })
    }
}

impl fmt::Display for Visit<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "visit {} for {}", self.server, self.duty.name())
    }
}
