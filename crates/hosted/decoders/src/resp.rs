//! RESP2 and RESP3, the protocols of Redis. A transaction is one request.

use std::collections::BTreeSet;
use std::time::Duration;

use sim::DependencyFaults;
use wire::resp::{self, END, Header};

use super::framer::{ExpectedFrame, KEPT_MAX};
use super::resp_refusal::{self, REFUSALS, Script};
use super::text::{TEXT_MAX, VALUE_MAX, masked, shown, tag, varies};
use super::{
    DecodedMessage, DecodedSegment, OBJECTS_MAX, PENDING_MAX, PendingRequests, ProtocolDecoder, Purpose,
    ResponseStatus, Session, Side, Write,
};

/// Any protocol of lines looks like inline commands, so they count only on this port.
const PORT: u16 = 6379;

const DEPTH_MAX: usize = 32;

/// The scalars of a value that are kept, and the commands that name a transaction.
const WORDS_MAX: usize = 12;
const COMMANDS_MAX: usize = 4;

/// One script often has several jobs, and an argument selects one.
const SCRIPT_WORDS_MAX: usize = 3;

const SCRIPTS: [&str; 6] = ["EVAL", "EVALSHA", "EVAL_RO", "EVALSHA_RO", "FCALL", "FCALL_RO"];

/// Their first argument is no key.
const UPKEEP: [&str; 9] = ["PING", "ECHO", "AUTH", "HELLO", "INFO", "ROLE", "REPLCONF", "SELECT", "QUIT"];

/// Beside those for upkeep, these commands prepare a connection.
const HANDSHAKES: [&str; 5] = ["CLIENT", "COMMAND", "CONFIG", "CLUSTER", "READONLY"];

/// The usual commands that change no data. Any other one may be a write, as a script or the command of a module is.
const READS: &str = "BITCOUNT BITPOS DBSIZE DISCARD DUMP EVALSHA_RO EVAL_RO EXEC EXISTS EXPIRETIME FCALL_RO GEODIST GEOPOS GEOSEARCH \
    GET GETBIT GETRANGE HEXISTS HGET HGETALL HKEYS HLEN HMGET HRANDFIELD HSCAN HSTRLEN HVALS KEYS LINDEX LLEN LPOS LRANGE MEMORY MGET \
    OBJECT PFCOUNT PSUBSCRIBE PSYNC PTTL PUBSUB PUNSUBSCRIBE RANDOMKEY SCAN SCARD SCRIPT SDIFF SINTER SISMEMBER SMEMBERS SMISMEMBER \
    SRANDMEMBER SSCAN STRLEN SUBSCRIBE SUNION TIME TTL TYPE UNSUBSCRIBE UNWATCH WAIT WATCH XINFO XLEN XPENDING XRANGE XREAD XREVRANGE \
    ZCARD ZCOUNT ZMSCORE ZRANGE ZRANGEBYLEX ZRANGEBYSCORE ZRANK ZREVRANGE ZREVRANGEBYSCORE ZREVRANK ZSCAN ZSCORE";

/// The writes that are named by their first key. Accepted findings depend on this list.
const KEYED: &str = "APPEND BLMOVE BLPOP BRPOP BRPOPLPUSH BZPOPMAX BZPOPMIN DECR DECRBY DEL EXPIRE EXPIREAT GEOADD GETDEL HDEL HINCRBY \
    HINCRBYFLOAT HMSET HSET HSETNX INCR INCRBY INCRBYFLOAT LINSERT LMOVE LPOP LPUSH LPUSHX LREM LSET LTRIM MSET PEXPIRE PEXPIREAT PFADD \
    PSETEX RPOP RPOPLPUSH RPUSH RPUSHX SADD SET SETBIT SETEX SETNX SETRANGE SPOP SREM UNLINK XADD XDEL XTRIM ZADD ZINCRBY ZPOPMAX \
    ZPOPMIN ZREM ZREMRANGEBYLEX ZREMRANGEBYRANK ZREMRANGEBYSCORE";

/// After these, the replies no longer match the commands.
const STREAMS: [&str; 3] = ["PSYNC", "SYNC", "MONITOR"];

#[derive(Default)]
struct RespDecoder {
    values: [PartialValue; 2],
    /// The commands within a transaction have none.
    pending: PendingRequests<Option<Request>>,
    /// The names and the texts of the first different commands after `MULTI`.
    transaction: Option<Vec<(String, String)>>,
    /// What each command of that transaction may write.
    queued: Vec<Option<Write>>,
    /// The keys of the present request, and its shortest expiry.
    keys: BTreeSet<String>,
    expiry: Option<Duration>,
    /// Whether any command of that transaction writes.
    has_written: bool,
    has_subscribed: bool,
    is_watching: bool,
    /// The last `AUTH` that the server has accepted.
    login: Vec<u8>,
}

struct Request {
    name: String,
    purpose: Purpose,
    /// One for each command, of which only a transaction has several.
    writes: Vec<Option<Write>>,
    is_transaction: bool,
    login: Option<Vec<u8>>,
}

/// The value that is under way.
#[derive(Default)]
struct PartialValue {
    /// The byte of its type.
    kind: Option<u8>,
    /// The elements that each open aggregate lacks, the outermost first.
    open: Vec<usize>,
    /// The length of the string that comes next, with its line end.
    string: Option<usize>,
    words: Vec<Vec<u8>>,
    count: usize,
    /// Whether the value itself is an error, and then each of its elements.
    errors: Vec<bool>,
}

pub(super) fn recognise(start: &[u8], port: u16) -> Option<Box<dyn ProtocolDecoder>> {
    let is_array = matches!(start, [b'*', b'1'..=b'9', ..]);
    (is_array || (port == PORT && start.first().is_some_and(u8::is_ascii_alphabetic)))
        .then(|| Box::<RespDecoder>::default() as _)
}

impl ProtocolDecoder for RespDecoder {
    fn expects(&self, side: Side) -> ExpectedFrame {
        self.values[side as usize].string.map_or(ExpectedFrame::Line, ExpectedFrame::Bytes)
    }

    fn take(&mut self, side: Side, part: &[u8], messages: &mut Vec<DecodedMessage>) -> Option<()> {
        let value = &mut self.values[side as usize];
        if side == Side::Client && value.kind.is_none() && !part.starts_with(b"*") {
            part.split(u8::is_ascii_whitespace).filter(|word| !word.is_empty()).for_each(|word| value.keep(word));
        } else if !value.take(part)? {
            return Some(());
        }
        let value = std::mem::take(value);
        match side {
            Side::Client if value.count == 0 => Some(()),
            Side::Client => self.command(&value, messages),
            Side::Server => {
                self.reply(&value, messages);
                Some(())
            }
        }
    }

    fn owes_response(&self) -> bool {
        !self.pending.0.is_empty()
    }

    /// A refused `EXEC` would end the `WATCH` of a server that has not seen it.
    fn is_idle(&self) -> bool {
        let has_state = self.transaction.is_some() || self.has_subscribed || self.is_watching;
        !has_state && self.pending.0.is_empty() && self.values.iter().all(|value| value.kind.is_none())
    }

    fn session(&self) -> Option<Session> {
        Some(Session::Redis { login: self.login.clone() })
    }

    fn faults(&self, heard: &DecodedSegment<'_>) -> DependencyFaults {
        let is_whole = heard.side == Side::Client && heard.is_whole;
        let is_possible = |fault| is_whole && resp_refusal::replies(fault, heard.bytes).is_some();
        REFUSALS.into_iter().fold(DependencyFaults::NONE, |all, fault| all.with_if(fault, is_possible(fault)))
    }
}

impl RespDecoder {
    fn command(&mut self, value: &PartialValue, messages: &mut Vec<DecodedMessage>) -> Option<()> {
        let (command, arguments) = value.words.split_first()?;
        let is_word = command.iter().all(|byte| byte.is_ascii_alphanumeric() || b"._".contains(byte));
        let command = is_word.then(|| shown(command, VALUE_MAX).to_ascii_uppercase())?;
        let (mut name, mut text) = (name_of(&command, arguments), value.text());
        let (mut purpose, mut is_transaction) = (purpose_of(&command), false);
        let mut writes = vec![(purpose == Purpose::Write).then(|| value.to_write(&command, &text))];
        let keys = keys_of(&command, arguments).iter().filter(|_| purpose != Purpose::Handshake);
        self.keys.extend(keys.take(OBJECTS_MAX - self.keys.len()).map(|key| masked(key)));
        self.expiry = self.expiry.into_iter().chain(expiry_of(&command, arguments)).min();
        match (command.as_str(), &mut self.transaction) {
            ("MULTI", transaction @ None) => {
                *transaction = Some(Vec::new());
                return self.pending.push(None);
            }
            ("EXEC" | "DISCARD", Some(commands)) => {
                let (names, texts): (Vec<String>, Vec<String>) = commands.drain(..).unzip();
                let whole = |parts: Vec<String>| [vec!["MULTI".to_owned()], parts, vec![command.clone()]].concat();
                (name, text, self.transaction) = (whole(names).join(" "), whole(texts).join("; "), None);
                (writes, is_transaction) = (std::mem::take(&mut self.queued), true);
                if std::mem::take(&mut self.has_written) && command == "EXEC" {
                    purpose = Purpose::Write;
                }
            }
            (_, Some(commands)) => {
                let is_new = commands.len() < COMMANDS_MAX && commands.iter().all(|(other, _)| *other != name);
                commands.extend(is_new.then_some((name, text)));
                self.has_written |= purpose == Purpose::Write;
                self.queued.extend(writes.pop().filter(|_| self.queued.len() < PENDING_MAX));
                return self.pending.push(None);
            }
            (_, None) => {}
        }
        let is_stream = STREAMS.contains(&command.as_str()) || name.eq_ignore_ascii_case("CLIENT REPLY");
        let request = DecodedMessage::request(&name, purpose, !is_stream && !UPKEEP.contains(&command.as_str()), text);
        let (objects, script) = (std::mem::take(&mut self.keys), script_of(&command, arguments));
        messages.push(DecodedMessage { objects, script, expiry: self.expiry.take(), ..request });
        self.is_watching = match command.as_str() {
            "WATCH" => true,
            "EXEC" | "DISCARD" | "UNWATCH" => false,
            _ => self.is_watching,
        };
        self.has_subscribed |= command.ends_with("SUBSCRIBE");
        let login = login_of(&command, arguments);
        self.pending.push(Some(Request { name, purpose, writes, is_transaction, login })).filter(|()| !is_stream)
    }

    fn reply(&mut self, value: &PartialValue, messages: &mut Vec<DecodedMessage>) {
        let begins_with = |end: &[u8]| value.words.first().is_some_and(|word| word.ends_with(end));
        let is_push = value.kind == Some(b'>') || (self.has_subscribed && value.kind == Some(b'*'));
        let is_due = match self.pending.0.front() {
            // Each channel of one command has a confirmation of its own.
            Some(Some(Request { name, .. })) if is_push && begins_with(b"subscribe") => name.contains("SUBSCRIBE"),
            _ => value.kind != Some(b'>') && !(is_push && (begins_with(b"message") || begins_with(b"subscribe"))),
        };
        match self.pending.0.pop_front_if(|_| is_due) {
            Some(Some(Request { name, purpose, writes, is_transaction, login })) => {
                let status =
                    if matches!(value.kind, Some(b'-' | b'!')) { ResponseStatus::Error } else { ResponseStatus::Done };
                if let Some(login) = login.filter(|_| status == ResponseStatus::Done) {
                    self.login = login;
                }
                // A transaction that has not run has no elements.
                let errors = value.errors.iter().skip(usize::from(is_transaction));
                let writes = writes
                    .into_iter()
                    .zip(errors)
                    .filter_map(|(write, is_error)| write.filter(|_| !is_error))
                    .collect();
                messages
                    .push(DecodedMessage { writes, ..DecodedMessage::response(name, purpose, status, value.text()) });
            }
            Some(None) if value.kind == Some(b'+') => {}
            Some(None) | None => messages.push(DecodedMessage::data(value.text())),
        }
    }
}

impl PartialValue {
    /// Takes a line or a string, and returns whether the value is complete.
    fn take(&mut self, part: &[u8]) -> Option<bool> {
        if let Some(len) = self.string.take() {
            self.keep(&part[..part.len().min(len - END.len())]);
        } else {
            let kind = part.first()?;
            self.kind.get_or_insert(*kind);
            if self.open.len() <= 1 && self.errors.len() <= PENDING_MAX {
                self.errors.push(matches!(kind, b'-' | b'!'));
            }
            match Header::parse(part).ok()? {
                Header::Simple(word) | Header::Error(word) | Header::Integer(word) | Header::Scalar(word) => {
                    self.keep(word)
                }
                Header::Nil => self.keep(b"nil"),
                Header::Bulk(len) | Header::Blob(len) => {
                    self.string = Some(len.checked_add(END.len())?);
                    return Some(false);
                }
                Header::Array(0) | Header::Aggregate(0) => {}
                Header::Array(count) | Header::Aggregate(count) => {
                    self.open.push(count);
                    return (self.open.len() <= DEPTH_MAX).then_some(false);
                }
            }
        }
        while let Some(left) = self.open.last_mut() {
            *left -= 1;
            if *left > 0 {
                return Some(false);
            }
            self.open.pop();
        }
        Some(true)
    }

    fn keep(&mut self, word: &[u8]) {
        self.words.extend((self.count < WORDS_MAX).then(|| word.to_vec()));
        self.count += 1;
    }

    /// Returns its name as this command, which has an object only if it changes one key.
    fn to_write(&self, command: &str, text: &str) -> Write {
        let has_one_key = match command {
            "DEL" | "UNLINK" => self.count <= 2,
            "MSET" => self.count <= 3,
            _ => KEYED.split(' ').any(|keyed| keyed == command),
        };
        let object = self.words.get(1).filter(|_| has_one_key).map(|key| masked(key)).unwrap_or_default();
        Write { verb: command.to_owned(), object, text: text.to_owned() }
    }

    fn text(&self) -> String {
        let len_max = if self.count == 1 { TEXT_MAX } else { VALUE_MAX };
        let mut words = Vec::from_iter(self.words.iter().map(|word| shown(word, len_max)));
        words.extend((self.count > WORDS_MAX).then(|| "...".to_owned()));
        if self.count == 0 { "(empty)".to_owned() } else { shown(words.join(" ").as_bytes(), TEXT_MAX) }
    }
}

/// Returns the `AUTH` with the credentials of a command, if it has any.
fn login_of(command: &str, arguments: &[Vec<u8>]) -> Option<Vec<u8>> {
    let credentials = match command {
        "AUTH" => arguments,
        "HELLO" => &arguments.windows(3).find(|it| it[0].eq_ignore_ascii_case(b"AUTH"))?[1..],
        _ => return None,
    };
    Some(resp::command(&[&[b"AUTH".to_vec()], credentials].concat()))
}

/// Returns the script that a command runs or loads, unless its text is too long to keep.
fn script_of(command: &str, arguments: &[Vec<u8>]) -> Option<Script> {
    let text = match (command, arguments) {
        ("EVALSHA", [digest, ..]) => return Some(Script::of_digest(digest)),
        ("EVAL", [text, ..]) => text,
        ("SCRIPT", [verb, text]) if verb.eq_ignore_ascii_case(b"LOAD") => text,
        _ => return None,
    };
    (text.len() < KEPT_MAX).then(|| Script::of_text(text))
}

/// Returns the time to live that a command gives its key.
fn expiry_of(command: &str, arguments: &[Vec<u8>]) -> Option<Duration> {
    let (unit_ms, count) = match (command, arguments) {
        ("EXPIRE" | "SETEX", [_, count, ..]) => (1_000, count),
        ("PEXPIRE" | "PSETEX", [_, count, ..]) => (1, count),
        ("SET", [_, _, options @ ..]) | ("GETEX", [_, options @ ..]) => {
            options.windows(2).find_map(|pair| match &pair[0].to_ascii_uppercase()[..] {
                b"EX" => Some((1_000, &pair[1])),
                b"PX" => Some((1, &pair[1])),
                _ => None,
            })?
        }
        _ => return None,
    };
    let count = str::from_utf8(count).ok()?.parse::<u64>().ok().filter(|count| *count > 0)?;
    Some(Duration::from_millis(count.saturating_mul(unit_ms)))
}

/// Most commands have one key, which comes first.
fn keys_of<'a>(command: &str, arguments: &'a [Vec<u8>]) -> &'a [Vec<u8>] {
    let count = |word: &[u8]| str::from_utf8(word).ok().and_then(|it| it.parse::<usize>().ok()).unwrap_or(0);
    match arguments {
        [_, number, rest @ ..] if SCRIPTS.contains(&command) => &rest[..rest.len().min(count(number))],
        _ if ["DEL", "UNLINK", "EXISTS", "MGET", "WATCH"].contains(&command) => arguments,
        _ => &arguments[..arguments.len().min(1)],
    }
}

fn purpose_of(command: &str) -> Purpose {
    if UPKEEP.contains(&command) || HANDSHAKES.contains(&command) {
        Purpose::Handshake
    } else if READS.split(' ').any(|read| read == command) {
        Purpose::Other
    } else {
        Purpose::Write
    }
}

/// Returns a command with its first key, or a script with its first plain arguments.
fn name_of(command: &str, arguments: &[Vec<u8>]) -> String {
    let Some((first, rest)) = arguments.split_first().filter(|_| !UPKEEP.contains(&command)) else {
        return command.to_owned();
    };
    if !SCRIPTS.contains(&command) {
        return format!("{command} {}", masked(first)).trim_end().to_owned();
    }
    let is_plain = |word: &&Vec<u8>| word.len() <= VALUE_MAX && str::from_utf8(word).is_ok_and(|it| !varies(it));
    let words = rest.iter().filter(is_plain).map(|word| masked(word)).filter(|word| word.len() > 1);
    let words = [command.to_owned(), tag(first)].into_iter().chain(words.take(SCRIPT_WORDS_MAX));
    Vec::from_iter(words).join(" ")
}
