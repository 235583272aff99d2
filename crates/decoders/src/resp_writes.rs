//! What the commands of Redis do to their keys.

use super::write::Effect;

const COUNTS: &str = "DECR DECRBY HINCRBY HINCRBYFLOAT INCR INCRBY INCRBYFLOAT ZINCRBY";
const ADDS: &str = "APPEND LINSERT LPUSH LPUSHX RPUSH RPUSHX XADD";
const TAKES: &str = "BLMOVE BLPOP BRPOP BRPOPLPUSH BZPOPMAX BZPOPMIN LMOVE LPOP RPOP RPOPLPUSH SPOP ZPOPMAX ZPOPMIN";
const CLEARS: &str = "DEL FLUSHALL FLUSHDB GETDEL HDEL LREM LTRIM MSET RENAME SET SREM UNLINK XDEL XTRIM ZREM ZREMRANGEBYLEX \
    ZREMRANGEBYRANK ZREMRANGEBYSCORE";
const EXPIRES: &str = "EXPIRE EXPIREAT PEXPIRE PEXPIREAT PSETEX SETEX";

/// The reply 0 says that these have changed nothing.
const SETS_IF_NEW: &str = "HSETNX PFADD SADD SETNX";

/// These reply with 0 also if they have changed a value.
const SETS: &str = "GEOADD HMSET HSET LSET SETBIT SETRANGE ZADD";

/// These store nothing.
const MESSAGES: &str = "PUBLISH SPUBLISH";

/// What the reply to a command tells about its effect.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) enum Reply {
    /// An error, nil, or an empty list.
    Nothing,
    /// The integer 0, or a lower one.
    Zero,
    Other,
}

/// Returns what a command does if it does anything, and whether it can do that although it replies with 0.
pub(super) fn effect_of(command: &str, arguments: &[Vec<u8>]) -> Option<(Effect, bool)> {
    let is_in = |commands: &str| commands.split(' ').any(|it| it == command);
    let is_expiry =
        |word: &Vec<u8>| ["EX", "PX", "EXAT", "PXAT"].iter().any(|it| word.eq_ignore_ascii_case(it.as_bytes()));
    let amount = arguments.get(if command.starts_with('H') { 2 } else { 1 });
    Some(match command {
        _ if is_in(MESSAGES) || (is_in(COUNTS) && amount.is_some_and(|it| it == b"0")) => return None,
        _ if is_in(EXPIRES) || (command == "SET" && arguments.iter().skip(2).any(is_expiry)) => (Effect::Expires, true),
        _ if is_in(COUNTS) => (Effect::Adds, true),
        _ if is_in(ADDS) => (Effect::Adds, false),
        _ if is_in(TAKES) => (Effect::Takes, false),
        _ if is_in(CLEARS) => (Effect::Clears, false),
        _ if is_in(SETS_IF_NEW) => (Effect::Sets, false),
        _ if is_in(SETS) => (Effect::Sets, true),
        _ => (Effect::Unknown, true),
    })
}

/// Returns the only key that a command changes, if there is one.
pub(super) fn key_of<'a>(command: &str, effect: Effect, arguments: &'a [Vec<u8>]) -> Option<&'a [u8]> {
    let has_several = match command {
        "DEL" | "UNLINK" => arguments.len() > 1,
        "MSET" => arguments.len() > 2,
        "FLUSHALL" | "FLUSHDB" | "RENAME" => true,
        _ => effect == Effect::Unknown,
    };
    arguments.first().filter(|_| !has_several).map(Vec::as_slice)
}
