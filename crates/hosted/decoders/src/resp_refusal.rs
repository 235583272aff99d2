//! The commands that Redis refuses while it loads, as a replica, and at its memory limit. The flags and the texts are those of Redis 7.0.

use sha1::{Digest, Sha1};
use sim::{DependencyFault, DependencyFaults};
use wire::resp::{self, Header};

pub(super) const REFUSALS: [DependencyFault; 3] =
    [DependencyFault::Loading, DependencyFault::ReadOnly, DependencyFault::OutOfMemory];

const LOADING: &str = "LOADING Redis is loading the dataset in memory";
const READ_ONLY: &str = "READONLY You can't write against a read only replica.";
const OUT_OF_MEMORY: &str = "OOM command not allowed when used memory > 'maxmemory'.";
const ABORTED: &str = "EXECABORT Transaction discarded because of previous errors.";

/// The commands that Redis serves while it loads, at least with some subcommand, and those of a sentinel, which never loads.
const SERVED_WHILE_LOADING: &str = "ACL AUTH CLIENT CLUSTER COMMAND CONFIG DEBUG DISCARD ECHO EXEC FUNCTION HELLO INFO LASTSAVE \
    LATENCY MEMORY MODULE MONITOR MULTI OBJECT PING PSUBSCRIBE PSYNC PUBLISH PUBSUB PUNSUBSCRIBE QUIT READONLY READWRITE REPLCONF RESET ROLE \
    SCRIPT SELECT SENTINEL SHUTDOWN SLOWLOG SPUBLISH SSUBSCRIBE SUBSCRIBE SUNSUBSCRIBE SYNC TIME UNSUBSCRIBE UNWATCH WATCH XGROUP XINFO";

/// The writes with the flag `denyoom`.
const GROWING_WRITES: &str = "APPEND BITFIELD BITOP BLMOVE BRPOPLPUSH COPY DECR DECRBY GEOADD GEORADIUS GEORADIUSBYMEMBER GEOSEARCHSTORE \
    GETSET HINCRBY HINCRBYFLOAT HMSET HSET HSETNX INCR INCRBY INCRBYFLOAT LINSERT LMOVE LPUSH LPUSHX LSET MSET MSETNX PFADD PFMERGE PSETEX \
    RESTORE RPOPLPUSH RPUSH RPUSHX SADD SDIFFSTORE SET SETBIT SETEX SETNX SETRANGE SINTERSTORE SORT SUNIONSTORE XADD XSETID ZADD \
    ZDIFFSTORE ZINCRBY ZINTERSTORE ZRANGESTORE ZUNIONSTORE";

/// A full server still carries these out.
const OTHER_WRITES: &str = "BLMPOP BLPOP BRPOP BZMPOP BZPOPMAX BZPOPMIN DEL EXPIRE EXPIREAT FLUSHALL FLUSHDB GETDEL GETEX HDEL LMPOP LPOP \
    LREM LTRIM MIGRATE MOVE PERSIST PEXPIRE PEXPIREAT RENAME RENAMENX RPOP SMOVE SPOP SREM SWAPDB UNLINK XACK XAUTOCLAIM XCLAIM XDEL \
    XGROUP XREADGROUP XTRIM ZMPOP ZPOPMAX ZPOPMIN ZREM ZREMRANGEBYLEX ZREMRANGEBYRANK ZREMRANGEBYSCORE";

/// A transaction does not queue these.
const UNQUEUED: &str = "DISCARD EXEC MULTI QUIT RESET WATCH";

/// A script of Lua in a request.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Script {
    /// The name by which `EVALSHA` runs it.
    pub digest: String,
    /// The errors that can end it, if the request has its text.
    pub errors: Option<DependencyFaults>,
}

impl Script {
    pub(super) fn of_digest(digest: &[u8]) -> Script {
        Script { digest: String::from_utf8_lossy(digest).to_ascii_lowercase(), errors: None }
    }

    /// Only its first write can fail, because Redis never leaves a script half done. `pcall` catches the error, and the flags after
    /// `#!` change these rules.
    pub(super) fn of_text(text: &[u8]) -> Script {
        let upper = String::from_utf8_lossy(text).to_ascii_uppercase();
        let calls = upper.match_indices("CALL(").filter(|(at, _)| !upper[..*at].ends_with('P'));
        let mut commands = calls.filter_map(|(at, call)| {
            upper[at + call.len()..].trim_start().strip_prefix(['"', '\''])?.split(['"', '\'']).next()
        });
        let write = commands.find(|command| is_write(command)).filter(|_| !text.starts_with(b"#!"));
        let errors = DependencyFaults::NONE
            .with_if(DependencyFault::ReadOnly, write.is_some())
            .with_if(DependencyFault::OutOfMemory, write.is_some_and(|it| has(GROWING_WRITES, it)));
        Script { digest: Sha1::digest(text).iter().map(|byte| format!("{byte:02x}")).collect(), errors: Some(errors) }
    }
}

/// Returns the replies to whole commands and transactions, unless the server would carry out any of them.
pub(super) fn replies(fault: DependencyFault, mut bytes: &[u8]) -> Option<String> {
    let (mut replies, mut transaction) = (String::new(), Transaction::None);
    while !bytes.is_empty() {
        let words = next_command(&mut bytes)?;
        let (command, arguments) = words.split_first()?;
        let command = String::from_utf8_lossy(command).to_ascii_uppercase();
        let error = || error(fault, &command, arguments, transaction != Transaction::None);
        let (reply, next) = match (command.as_str(), transaction) {
            ("MULTI", Transaction::None) => ("+OK".to_owned(), Transaction::Open),
            ("EXEC", Transaction::Failed) => (format!("-{ABORTED}"), Transaction::None),
            _ if has(UNQUEUED, &command) => return None,
            (_, Transaction::None) => (format!("-{}", error()?), Transaction::None),
            _ if let Some(error) = error() => (format!("-{error}"), Transaction::Failed),
            _ if fault == DependencyFault::ReadOnly => ("+QUEUED".to_owned(), transaction),
            _ => return None,
        };
        replies.extend([&reply, "\r\n"]);
        transaction = next;
    }
    (transaction == Transaction::None).then_some(replies)
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum Transaction {
    None,
    Open,
    /// The server has refused to queue a command.
    Failed,
}

fn error(fault: DependencyFault, command: &str, arguments: &[&[u8]], is_queued: bool) -> Option<String> {
    let (text, is_refused) = match fault {
        DependencyFault::Loading => return (!has(SERVED_WHILE_LOADING, command)).then(|| LOADING.to_owned()),
        DependencyFault::ReadOnly => (READ_ONLY, is_write(command)),
        // The queue of a transaction takes memory too.
        DependencyFault::OutOfMemory => (OUT_OF_MEMORY, is_queued || has(GROWING_WRITES, command)),
        _ => return None,
    };
    let script = match (command, arguments) {
        ("EVAL", [text, ..]) if !is_queued => Script::of_text(text),
        ("EVALSHA", [digest, ..]) if !is_queued => Script::of_digest(digest),
        _ => return is_refused.then(|| text.to_owned()),
    };
    Some(format!("{text} script: {}, on @user_script:1.", script.digest))
}

fn is_write(command: &str) -> bool {
    has(GROWING_WRITES, command) || has(OTHER_WRITES, command)
}

fn has(commands: &str, command: &str) -> bool {
    commands.split(' ').any(|it| it == command)
}

/// Takes an array of strings.
fn next_command<'a>(bytes: &mut &'a [u8]) -> Option<Vec<&'a [u8]>> {
    let Ok(Some((Header::Array(count), _))) = resp::take(bytes) else { return None };
    let word = |_| match resp::take(bytes) {
        Ok(Some((Header::Bulk(_), word))) => Some(word),
        _ => None,
    };
    (0..count).map(word).collect()
}
