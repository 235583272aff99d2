//! Finds the protocol of a port by its answers. No request changes any data.

use std::io;
use std::time::Duration;

use super::Server;
use super::failure::Failure;
use super::link::{Deadline, Link};

/// A server may wait for the rest of a message of its own protocol.
const PATIENCE: Duration = Duration::from_secs(4);

const PING: &[u8] = b"*1\r\n$4\r\nPING\r\n";
const STARTUP: &[u8] = b"\0\0\0\x17\0\x03\0\0user\0postgres\0\0";
const GET: &[u8] = b"GET / HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\n\r\n";

/// Each answer that we know has this many bytes.
const START_BYTES: usize = 7;

/// What a port speaks.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Dialect {
    Redis,
    /// It serves only its own machine, because it has no password.
    ProtectedRedis,
    Postgres,
    Http,
}

impl Dialect {
    /// Reads a line that the probe has printed, with its port.
    pub fn parse(line: &str) -> Option<(u16, Dialect)> {
        let (port, name) = line.split_once(' ')?;
        let all = [Dialect::Redis, Dialect::ProtectedRedis, Dialect::Postgres, Dialect::Http];
        port.parse().ok().zip(all.into_iter().find(|dialect| format!("{dialect:?}") == name))
    }

    fn of(request: &[u8], answer: &[u8]) -> Option<Dialect> {
        match (request, answer) {
            (_, b"HTTP/1.") => Some(Dialect::Http),
            (PING, b"-DENIED") => Some(Dialect::ProtectedRedis),
            // POP3 and others say `-ERR` too.
            (PING, b"+PONG\r\n" | b"-NOAUTH" | b"-NOPERM" | b"-LOADIN" | b"-MASTER") => Some(Dialect::Redis),
            // A request for a login, or an error whose first field is its severity.
            (STARTUP, [b'R', 0, 0, 0, _, 0, 0] | [b'E', 0, 0, _, _, b'S', _]) => Some(Dialect::Postgres),
            _ => None,
        }
    }
}

/// Prints a line for each server with a known protocol.
pub(super) fn run(servers: &[Server]) -> io::Result<()> {
    for server in servers {
        if let Some(dialect) = [PING, STARTUP, GET].into_iter().find_map(|request| ask(server, request).ok()?) {
            super::print(format!("{} {dialect:?}", server.address.port()))?;
        }
    }
    Ok(())
}

fn ask(server: &Server, request: &[u8]) -> Result<Option<Dialect>, Failure> {
    let mut link = Link::open(server, Deadline::after(PATIENCE))?;
    link.send(request)?;
    Ok(Dialect::of(request, link.take(START_BYTES)?))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_answer_of_a_known_protocol_counts() {
        assert_eq!(usize::from(STARTUP[3]), STARTUP.len());
        for (request, answer, dialect) in [
            (PING, &b"-NOAUTH Authentication required."[..], Some(Dialect::Redis)),
            (PING, b"-DENIED Redis is running in protected mode", Some(Dialect::ProtectedRedis)),
            (PING, b"HTTP/1.1 400 Bad Request", Some(Dialect::Http)),
            (STARTUP, b"R\0\0\0\x08\0\0\0\0", Some(Dialect::Postgres)),
            (STARTUP, b"E\0\0\0\x96SFATAL\0", Some(Dialect::Postgres)),
            (PING, b"-ERR Unknown command.", None),
            (PING, b"INFO {\"server_id\":", None),
            (STARTUP, b"ERROR\r\n", None),
        ] {
            assert_eq!(Dialect::of(request, &answer[..START_BYTES]), dialect, "{}", answer.escape_ascii());
        }
        // A server that echoes its input speaks none of them.
        assert!([PING, STARTUP, GET].iter().all(|request| Dialect::of(request, &request[..START_BYTES]).is_none()));
    }
}
