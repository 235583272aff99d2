//! The bytes by which a dependency fails a request. Each decoder says at which segments the real server could send them.

use sim::DependencyFault;

use super::mysql_wire::{self, COM_QUERY};

/// What PostgreSQL 15 sends to each session in a fast shutdown, and after `pg_terminate_backend`.
const SHUTDOWN: &[u8] = b"SFATAL\0VFATAL\0C57P01\0Mterminating connection due to administrator command\0\0";

/// The server itself raises the error, so it also aborts the transaction, frees its locks, and reports its true status.
const DEADLOCK: &[u8] = b"DO $$BEGIN RAISE 'deadlock detected' USING ERRCODE = 'deadlock_detected'; END$$\0";

/// A real deadlock rolls the whole transaction back. Only MariaDB runs these comments, so MySQL gets it only outside of a transaction.
const MYSQL_DEADLOCK: &str = "/*M! BEGIN NOT ATOMIC ROLLBACK AND NO CHAIN NO RELEASE; */ SIGNAL SQLSTATE '40001' SET MYSQL_ERRNO = 1213, \
    MESSAGE_TEXT = 'Deadlock found when trying to get lock; try restarting transaction' /*M! ; END */";

const LOADING: &str = "-LOADING Redis is loading the dataset in memory\r\n";
const ABORTED: &str = "-EXECABORT Transaction discarded because of previous errors.\r\n";

/// The commands that Redis serves while it loads, at least with some subcommand, and those of a sentinel, which never loads.
const SERVED_WHILE_LOADING: &str = "ACL AUTH CLIENT CLUSTER COMMAND CONFIG DEBUG DISCARD ECHO EXEC FUNCTION HELLO INFO LASTSAVE \
    LATENCY MEMORY MODULE MONITOR MULTI OBJECT PING PSUBSCRIBE PSYNC PUBLISH PUBSUB PUNSUBSCRIBE QUIT READONLY READWRITE REPLCONF RESET ROLE \
    SCRIPT SELECT SENTINEL SHUTDOWN SLOWLOG SPUBLISH SSUBSCRIBE SUBSCRIBE SUNSUBSCRIBE SYNC TIME UNSUBSCRIBE UNWATCH WATCH XGROUP XINFO";

/// What takes the place of one segment.
#[derive(PartialEq, Eq, Debug)]
pub struct InjectedBytes {
    /// The bytes for its receiver, and those for its sender.
    pub forward: Vec<u8>,
    pub reply: Vec<u8>,
    /// Whether the connection ends after them.
    pub ends: bool,
}

impl InjectedBytes {
    /// Returns none if the fault replaces no segment, or does not fit this one.
    pub fn of(fault: DependencyFault, segment: &[u8], is_of_head: bool) -> Option<InjectedBytes> {
        let response = |status, headers| response(status, headers, is_of_head);
        let reply = |reply, ends| InjectedBytes { forward: Vec::new(), reply, ends };
        let forward = |forward, ends| InjectedBytes { forward, reply: Vec::new(), ends };
        Some(match fault {
            DependencyFault::Unavailable => reply(response("503 Service Unavailable", ""), true),
            DependencyFault::TooManyRequests => reply(response("429 Too Many Requests", "Retry-After: 1\r\n"), true),
            DependencyFault::GatewayTimeout => forward(response("504 Gateway Timeout", ""), true),
            DependencyFault::Truncation => {
                forward(segment[..head_len(segment)?.midpoint(segment.len())].to_vec(), true)
            }
            DependencyFault::Shutdown => reply(of_postgres(b'E', SHUTDOWN), true),
            DependencyFault::Deadlock => forward(of_postgres(b'Q', DEADLOCK), false),
            DependencyFault::MysqlDeadlock => {
                let has_attributes = matches!(segment, [_, _, _, _, COM_QUERY, 0, 1, ..]);
                forward(mysql_wire::query(MYSQL_DEADLOCK, has_attributes), false)
            }
            DependencyFault::Loading => reply(replies_while_loading(segment)?.into_bytes(), false),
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

fn of_postgres(kind: u8, body: &[u8]) -> Vec<u8> {
    [&[kind][..], &(body.len() as u32 + 4).to_be_bytes(), body].concat()
}

/// Returns the replies to whole commands and transactions, unless the server would carry out any of them.
pub(super) fn replies_while_loading(mut bytes: &[u8]) -> Option<String> {
    // The number of commands in the open transaction.
    let (mut replies, mut queued) = (String::new(), None);
    while !bytes.is_empty() {
        let command = next_command(&mut bytes)?.to_ascii_uppercase();
        let (reply, next) = match (&command[..], queued) {
            (b"MULTI", None) => ("+OK\r\n", Some(0)),
            (b"EXEC", Some(1..)) => (ABORTED, None),
            _ if SERVED_WHILE_LOADING.split(' ').any(|served| served.as_bytes() == command) => return None,
            _ => (LOADING, queued.map(|count: usize| count + 1)),
        };
        replies += reply;
        queued = next;
    }
    queued.is_none().then_some(replies)
}

/// Takes an array of strings, and returns the first one.
fn next_command<'a>(bytes: &mut &'a [u8]) -> Option<&'a [u8]> {
    let number = |bytes: &mut &[u8], kind: u8| {
        let line = bytes.split_off(..bytes.iter().position(|byte| *byte == b'\n')? + 1)?;
        str::from_utf8(line.strip_prefix(&[kind])?).ok()?.trim_end().parse::<usize>().ok()
    };
    let mut first = None;
    for _ in 0..number(bytes, b'*')? {
        let len = number(bytes, b'$')?;
        first = first.or(Some(&bytes.split_off(..len.checked_add(2)?)?[..len]));
    }
    first
}
