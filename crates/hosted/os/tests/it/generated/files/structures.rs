//! The words that only file calls have.
//!
//! | word | registers |
//! |---|---|
//! | `file:PATH` | a path, as `scratch` describes it |
//! | `text:SIZE` | room for a path, and its size |
//! | `out:stat`, `out:statx` | room for a status |
//! | `lock:TYPE,WHENCE,START,LEN`, and perhaps `,PID` | a `struct flock` |
//! | `changes:SIZE` | room for events of inotify, and its size |

use super::super::arguments::{Arguments, Block};
use super::super::constants::{self, CHANGES, LOCKS};
use super::super::records;
use super::super::words::Words;
use super::inodes::{Inodes, Status};
use super::scratch::Scratch;

/// Something that a call writes.
pub enum Output {
    Text(Block),
    Changes(Block),
    Stat(Block),
    Statx(Block),
    Lock(Block),
}

/// Adds a word, and returns what the call will write there, unless `arguments` knows that.
pub fn push(word: &str, arguments: &mut Arguments, words: &mut Words, scratch: &mut Scratch) -> Option<Output> {
    let (block, output): (_, fn(Block) -> Output) = match word.split_once(':').unwrap_or((word, "")) {
        ("file", text) => {
            let block = arguments.block([scratch.path(text, words), vec![0]].concat());
            arguments.pass(block);
            return None;
        }
        (kind @ ("text" | "changes"), size) => {
            let size = words.number(size);
            let block = arguments.space(size.max(0) as usize);
            arguments.pass_with(block, size as usize);
            return Some(if kind == "text" { Output::Text(block) } else { Output::Changes(block) });
        }
        ("out", "stat") => (arguments.space(size_of::<libc::stat>()), Output::Stat),
        ("out", "statx") => (arguments.space(size_of::<libc::statx>()), Output::Statx),
        ("lock", fields) => {
            let fields = words.numbers(fields);
            let process = fields.get(4).copied().unwrap_or(0);
            (arguments.longs(&[fields[0] | fields[1] << 16, fields[2], fields[3], process]), Output::Lock)
        }
        _ => {
            arguments.push(word, words).expect("only addresses of sockets are skipped");
            return None;
        }
    };
    arguments.pass(block);
    Some(output(block))
}

impl Output {
    pub fn describe(&self, result: usize, arguments: &Arguments, scratch: &Scratch, inodes: &mut Inodes) -> String {
        match *self {
            Output::Text(block) => scratch.describe(&arguments.bytes(block)[..result]),
            Output::Changes(block) => changes(&arguments.bytes(block)[..result], scratch),
            Output::Stat(block) => inodes.describe(&Status::of_stat(arguments.bytes(block))),
            Output::Statx(block) => inodes.describe(&Status::of_statx(arguments.bytes(block))),
            Output::Lock(block) => {
                let (kind, whence) = (arguments.int(block, 0) & 0xffff, arguments.int(block, 0) >> 16);
                let (start, len) = (arguments.long(block, 8), arguments.long(block, 16));
                let process = match arguments.int(block, 24) {
                    process if process == i64::from(std::process::id()) => "pid".into(),
                    other => other.to_string(),
                };
                format!("{},{whence},{start},{len},{process}", constants::name(LOCKS, kind))
            }
        }
    }
}

/// A cookie shows only as the same as that of the last move, or as another one.
fn changes(mut bytes: &[u8], scratch: &Scratch) -> String {
    let (mut events, mut last) = (Vec::new(), 0);
    while let [watch, mask, cookie, len] = records::ints(bytes.get(..16).unwrap_or_default())[..] {
        let name;
        (name, bytes) = bytes[16..].split_at(len as usize);
        let name = scratch.describe(name.split(|byte| *byte == 0).next().unwrap_or_default());
        let pairing = match cookie {
            0 => "",
            _ if std::mem::replace(&mut last, cookie) == cookie => " same move",
            _ => " new move",
        };
        events.push(format!("[{watch} {} {name}{pairing}]", constants::flags(CHANGES, mask)));
    }
    events.join(" ")
}
