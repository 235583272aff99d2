//! The bytes by which a dependency fails a request. Each decoder says at which segments the real server could send them.

use sim::DependencyFault;
use wire::postgres;

use super::mysql_wire::{self, COM_QUERY};
use super::resp_refusal::{self, REFUSALS};

/// What PostgreSQL 15 sends to each session in a fast shutdown, and after `pg_terminate_backend`.
const SHUTDOWN: &[u8] = b"SFATAL\0VFATAL\0C57P01\0Mterminating connection due to administrator command\0\0";

/// The server itself raises the error, so it also aborts the transaction, frees its locks, and reports its true status.
const DEADLOCK: &[u8] = b"DO $$BEGIN RAISE 'deadlock detected' USING ERRCODE = 'deadlock_detected'; END$$\0";

/// What a statement gets after `pg_cancel_backend`. Its code is also that of `statement_timeout`.
const CANCELLATION: &[u8] =
    b"DO $$BEGIN RAISE 'canceling statement due to user request' USING ERRCODE = 'query_canceled'; END$$\0";

/// The name of the prepared statement that raises an error.
const STATEMENT: &[u8] = b"squall\0";

/// A real deadlock rolls the whole transaction back. Only MariaDB runs these comments, so MySQL gets it only outside of a transaction.
const MYSQL_DEADLOCK: &str = "/*M! BEGIN NOT ATOMIC ROLLBACK AND NO CHAIN NO RELEASE; */ SIGNAL SQLSTATE '40001' SET MYSQL_ERRNO = 1213, \
    MESSAGE_TEXT = 'Deadlock found when trying to get lock; try restarting transaction' /*M! ; END */";

/// What a statement gets after `KILL QUERY`.
const MYSQL_CANCELLATION: &str =
    "SIGNAL SQLSTATE '70100' SET MYSQL_ERRNO = 1317, MESSAGE_TEXT = 'Query execution was interrupted'";

/// What takes the place of one segment.
#[derive(PartialEq, Eq, Debug)]
pub struct InjectedBytes {
    /// The bytes for its receiver, and those for its sender.
    pub forward: Vec<u8>,
    pub reply: Vec<u8>,
    /// The beginning of the receiver's response that the sender must not get.
    pub muted: Vec<u8>,
    /// Whether the connection ends after them.
    pub ends: bool,
}

impl InjectedBytes {
    /// Returns none if the fault replaces no segment, or does not fit this one.
    pub fn of(fault: DependencyFault, segment: &[u8], is_of_head: bool) -> Option<InjectedBytes> {
        let response = |status, headers| response(status, headers, is_of_head);
        let reply = |reply, ends| InjectedBytes { forward: Vec::new(), reply, muted: Vec::new(), ends };
        let forward = |forward, ends| InjectedBytes { forward, reply: Vec::new(), muted: Vec::new(), ends };
        let of_mysql = |sql| mysql_wire::query(sql, matches!(segment, [_, _, _, _, COM_QUERY, 0, 1, ..]));
        Some(match fault {
            DependencyFault::Unavailable => reply(response("503 Service Unavailable", ""), true),
            DependencyFault::TooManyRequests => reply(response("429 Too Many Requests", "Retry-After: 1\r\n"), true),
            DependencyFault::GatewayTimeout => forward(response("504 Gateway Timeout", ""), true),
            DependencyFault::Truncation => {
                forward(segment[..head_len(segment)?.midpoint(segment.len())].to_vec(), true)
            }
            DependencyFault::Shutdown => reply(postgres::message(b'E', SHUTDOWN), true),
            DependencyFault::Deadlock => raised_by_postgres(DEADLOCK, segment),
            DependencyFault::Cancellation => raised_by_postgres(CANCELLATION, segment),
            DependencyFault::MysqlDeadlock => forward(of_mysql(MYSQL_DEADLOCK), false),
            DependencyFault::MysqlCancellation => forward(of_mysql(MYSQL_CANCELLATION), false),
            _ if REFUSALS.contains(&fault) => reply(resp_refusal::replies(fault, segment)?.into_bytes(), false),
            _ => return None,
        })
    }
}

/// A proxy does not know the format of its service, so the body is plain text. `HEAD` gets only its length (RFC 9110, 9.3.2).
fn response(status: &str, headers: &str, is_of_head: bool) -> Vec<u8> {
    let body = format!("{status}\n");
    let (len, body) = (body.len(), if is_of_head { "" } else { &body });
    let headers = format!("{headers}Content-Type: text/plain\r\nContent-Length: {len}\r\nConnection: close\r\n");
    format!("HTTP/1.1 {status}\r\n{headers}\r\n{body}").into_bytes()
}

/// Returns the length of the head with which a message of HTTP begins.
pub(super) fn head_len(bytes: &[u8]) -> Option<usize> {
    bytes.windows(4).position(|it| it == b"\r\n\r\n").map(|at| at + 4)
}

/// Runs a statement that fails, in place of a request.
///
/// A simple query destroys the unnamed prepared statement, so it replaces only a request that does so too. Otherwise a named statement
/// runs. It is closed before that, because the server skips all that follows an error.
fn raised_by_postgres(sql: &[u8], segment: &[u8]) -> InjectedBytes {
    let (forward, muted) = match segment {
        [b'Q', ..] | [b'P', _, _, _, _, 0, ..] => (postgres::message(b'Q', sql), Vec::new()),
        _ => {
            let messages = [
                postgres::message(b'P', &[STATEMENT, sql, &[0; 2]].concat()),
                postgres::message(b'B', &[b"\0", STATEMENT, &[0; 6]].concat()),
                postgres::message(b'C', &[b"S", STATEMENT].concat()),
                postgres::message(b'E', &[0; 5]),
                postgres::message(b'S', &[]),
            ];
            // These confirm the first three.
            (messages.concat(), b"123".map(|kind| postgres::message(kind, &[])).concat())
        }
    };
    InjectedBytes { forward, reply: Vec::new(), muted, ends: false }
}
