//! Reads Redis 5 and later, or Valkey, with one script. Keys can expire at any time, so a second round could see other data.

use std::collections::BTreeMap;
use std::sync::Arc;

use decoders::masked;
use wire::resp::{self, Header};

use crate::cache::Cache;
use crate::chunk::{Chunk, ChunkId};
use crate::contents::ContentsBuilder;
use crate::error::{ROWS_MAX, ReadError, SIZE_MAX};
use crate::exchange::{Exchange, Progress, refused};
use crate::row::{Cell, Row, hex, lossless};

const SCRIPT: &str = include_str!("redis.lua");

/// The error of the script at a limit.
const TOO_LARGE: &[u8] = b"TOOLARGE";

pub(crate) struct RedisExchange {
    cache: Arc<Cache>,
    /// The chunks that the server need not send. The cache may drop them meanwhile.
    offered: BTreeMap<ChunkId, Arc<Chunk>>,
    stage: Stage,
    contents: ContentsBuilder,
}

/// What comes next. Each has the number of chunks that the reply still lacks.
#[derive(Clone, Copy)]
enum Stage {
    Login,
    Count,
    Id { left: usize },
    Content { left: usize, id: ChunkId },
}

impl RedisExchange {
    pub(crate) fn start(login: &[u8], cache: Arc<Cache>) -> (RedisExchange, Vec<u8>) {
        let offered = cache.offer_to_redis();
        let ids = String::from_iter(offered.keys().map(|id| hex(id)));
        let words = ["EVAL", SCRIPT, "0", &ROWS_MAX.to_string(), &SIZE_MAX.to_string(), &ids];
        let request = [login, &resp::command(&words)].concat();
        let stage = if login.is_empty() { Stage::Count } else { Stage::Login };
        (RedisExchange { cache, offered, stage, contents: ContentsBuilder::default() }, request)
    }

    fn chunk(&self, id: ChunkId, content: &[u8]) -> Result<Arc<Chunk>, ReadError> {
        if let Some(chunk) = self.cache.get(&id).or_else(|| self.offered.get(&id).cloned()) {
            return Ok(chunk);
        }
        let mut chunk = Chunk::new(id);
        for parts in strings(content).ok_or(ReadError::Malformed)?.chunks(4) {
            chunk.push(&row(parts).ok_or(ReadError::Malformed)?)?;
        }
        Ok(self.cache.insert(chunk))
    }
}

impl Exchange for RedisExchange {
    fn hear(&mut self, bytes: &mut &[u8]) -> Result<Progress, ReadError> {
        while let Some((header, string)) = resp::take(bytes)? {
            self.stage = match (self.stage, header) {
                (_, Header::Error(message)) => return Err(error(message)),
                (Stage::Login, Header::Simple(_)) => Stage::Count,
                (Stage::Count, Header::Array(len)) if len <= 2 * ROWS_MAX => Stage::Id { left: len / 2 },
                (Stage::Id { left }, Header::Bulk(_)) => {
                    Stage::Content { left, id: parse_id(string).ok_or(ReadError::Malformed)? }
                }
                (Stage::Content { left, id }, Header::Bulk(_)) => {
                    self.contents.add(self.chunk(id, string)?)?;
                    Stage::Id { left: left - 1 }
                }
                _ => return Err(ReadError::Malformed),
            };
            if let Stage::Id { left: 0 } = self.stage {
                let contents = self.contents.finish();
                self.cache.note_read_of_redis(&contents);
                return Ok(Progress::Done(Ok(contents)));
            }
        }
        Ok(Progress::Waiting)
    }
}

/// The server puts words of its own around the error of a script.
fn error(message: &[u8]) -> ReadError {
    if message.windows(TOO_LARGE.len()).any(|it| it == TOO_LARGE) { ReadError::TooLarge } else { refused(message) }
}

fn parse_id(digits: &[u8]) -> Option<ChunkId> {
    let bytes = digits.chunks(2).map(|pair| u8::from_str_radix(str::from_utf8(pair).ok()?, 16).ok());
    bytes.collect::<Option<Vec<u8>>>()?.try_into().ok()
}

/// Takes an array of strings in MessagePack.
fn strings(mut packed: &[u8]) -> Option<Vec<&[u8]>> {
    let rest = &mut packed;
    let number =
        |rest: &mut &[u8], len| Some(rest.split_off(..len)?.iter().fold(0, |all, byte| all << 8 | usize::from(*byte)));
    let count = match *rest.split_off_first()? {
        short @ 0x90..=0x9f => usize::from(short - 0x90),
        0xdc => number(rest, 2)?,
        0xdd => number(rest, 4)?,
        _ => return None,
    };
    let string = |_| {
        let len = match *rest.split_off_first()? {
            short @ 0xa0..=0xbf => usize::from(short - 0xa0),
            long @ 0xd9..=0xdb => number(rest, 1 << (long - 0xd9))?,
            _ => return None,
        };
        rest.split_off(..len)
    };
    (0..count).map(string).collect()
}

fn row(parts: &[&[u8]]) -> Option<Row> {
    let &[head, key, name, value] = parts else { return None };
    let mut head = str::from_utf8(head).ok()?.split(' ');
    let (database, expires, kind) = (head.next()?, head.next()? == "expires", head.next()?);
    let cell = |column: &str, bytes| Cell { column: column.to_owned(), value: Some(lossless(bytes)) };
    let prefix = if database == "0" { String::new() } else { format!("db{database}:") };
    let own = Cell { column: "key".to_owned(), value: Some(prefix + &lossless(key)) };
    let (key_cells, values) = match kind {
        "hash" => (vec![own, cell("field", name)], vec![cell("value", value)]),
        "zset" => (vec![own, cell("member", name)], vec![cell("score", value)]),
        "list" | "set" => (Vec::new(), vec![own, cell("value", value)]),
        "stream" => {
            let fields = strings(value)?;
            let fields = fields.chunks_exact(2).map(|pair| cell(&lossless(pair[0]), pair[1]));
            (Vec::new(), [own].into_iter().chain(fields).collect())
        }
        _ => (vec![own], vec![cell("value", value)]),
    };
    Some(Row { table: table(key), key: key_cells, values, expires })
}

/// Returns what a key has in common with similar ones.
fn table(key: &[u8]) -> String {
    let name = masked(key);
    if name.contains('#') {
        return name;
    }
    lossless(&key[..key.iter().rposition(|byte| *byte == b':').unwrap_or(key.len())])
}
