//! Turns the words of a call into registers and memory, and describes what the call has written there.
//!
//! A word is a number, a slot, `fd+N` for the sequence's descriptor N, constants joined by `|`, or `structure:parameters`.

use std::fmt::Write;

use super::constants::{self, EPOLLS, ERRORS, FILE_TYPES, MESSAGES, POLLS, SIGNALS};
use super::records::{self, Describe};
use super::words::Words;

/// Fills the memory that a call may write.
const UNTOUCHED: u8 = b'.';

pub const SECTOR: usize = 512;

/// A piece of the memory of a call.
#[derive(Clone, Copy)]
pub struct Block(usize);

/// A message that a call receives.
struct Inbox {
    buffers: Vec<Block>,
    name: Block,
    control: Block,
}

/// Something that a call writes.
enum Output {
    Bytes(Vec<Block>),
    Name { space: Block, len: Block },
    Option { space: Block, len: Block, is_error: bool },
    Int(Block),
    Pair(Block, Vec<usize>),
    Sent(Block),
    Received { headers: Block, inboxes: Vec<Inbox>, is_one: bool },
    Events(Block),
    Polls(Block),
    Descriptors(Block),
    Mask(Block),
    Record(Block, Describe),
    Id(Block),
    Signals(Block),
    Status(Block),
    Timer(Block),
    Limit(Block),
}

/// The size of `mmsghdr`, which begins with a `msghdr`.
const HEADER: usize = 64;

/// The arguments of one call.
#[derive(Default)]
pub struct Arguments {
    pub registers: Vec<i64>,
    /// The number of bytes that the call would write.
    pub data_len: usize,
    /// Each block is the end of its vector, from this index on.
    memory: Vec<(Vec<u8>, usize)>,
    /// Blocks begin at a multiple of this: `O_DIRECT` needs sectors, and `vmsplice` counts pages.
    alignment: usize,
    outputs: Vec<Output>,
}

impl Arguments {
    pub fn aligned(alignment: usize) -> Arguments {
        Arguments { alignment, ..Arguments::default() }
    }

    /// Adds a word. Returns none if the call must be skipped.
    pub fn push(&mut self, word: &str, words: &mut Words) -> Option<()> {
        let Some((structure, text)) = word.split_once(':') else {
            self.registers.push(words.number(word));
            return Some(());
        };
        let size = |words: &Words| words.number(text) as usize;
        match structure {
            // Each of these fills two registers: a pointer, and a length or the pointer to one.
            "data" => {
                let block = self.data(size(words), words);
                self.pass_with(block, size(words));
            }
            "buf" => {
                let block = self.space(size(words));
                self.pass_with(block, size(words));
                self.outputs.push(Output::Bytes(vec![block]));
            }
            "datas" | "bufs" => {
                let (vector, blocks) = self.vector(text, structure == "datas", words);
                self.pass_with(vector, blocks.len());
                self.outputs.extend((structure == "bufs").then_some(Output::Bytes(blocks)));
            }
            "at" | "to" => {
                let block = self.block(words.names.encode(text, structure == "to")?);
                self.pass_with(block, self.bytes(block).len());
            }
            "name" | "option" | "error" => {
                let (space, len) = (self.space(128), self.ints(&[words.number(text)]));
                let address = self.address(len);
                self.pass_with(space, address as usize);
                self.outputs.push(match structure {
                    "name" => Output::Name { space, len },
                    _ => Output::Option { space, len, is_error: structure == "error" },
                });
                // Only the stated part of the space belongs to the call.
                let (bytes, start) = &mut self.memory[space.0];
                bytes.truncate(start.saturating_add(size(words)));
            }
            // `a=POLLIN,b=POLLOUT`
            "polls" => {
                let fields = words.numbers(&text.replace('=', ","));
                let block = self.ints(&fields);
                self.pass_with(block, fields.len() / 2);
                self.outputs.push(Output::Polls(block));
            }
            "signals" => {
                let block = self.space(size(words));
                self.pass_with(block, size(words));
                self.outputs.push(Output::Signals(block));
            }
            // `SIZES&DESTINATION&CONTROLS` and `SIZES&NAME&CONTROL`. The plural takes several, joined by `+`, and adds their number.
            "message" | "messages" | "inbox" | "inboxes" => {
                let (is_sent, is_one) = (structure.starts_with('m'), !structure.ends_with('s'));
                let (headers, inboxes) = self.messages(text, is_sent, words)?;
                self.pass(headers);
                self.registers.extend((!is_one).then_some(inboxes.len() as i64));
                match (is_sent, is_one) {
                    (true, true) => {}
                    (true, false) => self.outputs.push(Output::Sent(headers)),
                    (false, _) => self.outputs.push(Output::Received { headers, inboxes, is_one }),
                }
            }
            _ => {
                let block = self.pointer(structure, text, words);
                self.pass(block);
            }
        }
        Some(())
    }

    /// The structures that fill one register.
    fn pointer(&mut self, structure: &str, text: &str, words: &Words) -> Block {
        let set = |first: i64| words.numbers(text).iter().fold(0, |set, member| set | 1 << (member - first).min(63));
        let mut output = |len, output: &dyn Fn(Block) -> Output| {
            let block = self.space(len);
            self.outputs.push(output(block));
            block
        };
        match (structure, text) {
            ("out", "int") => output(4, &Output::Int),
            ("out", "events") => output(12 * 64, &Output::Events),
            ("out", "mask") => output(8, &Output::Mask),
            ("out", "signal") => output(128, &|block| Output::Record(block, records::signal)),
            ("out", "owner") => output(8, &|block| Output::Record(block, records::owner)),
            ("out", "semaphores") => output(104, &|block| Output::Record(block, records::semaphores)),
            ("id", _) => output(4, &Output::Id),
            ("out", "stat") => output(size_of::<libc::stat>(), &Output::Status),
            ("out", "timer") => output(32, &Output::Timer),
            ("out", "limit") => output(16, &Output::Limit),
            ("out", "time") => self.space(16),
            ("pair", _) => output(8, &|block| Output::Pair(block, text.split(',').filter_map(Words::slot).collect())),
            ("ints", _) => self.ints(&words.numbers(text)),
            ("longs", _) => self.longs(&words.numbers(text)),
            ("shorts", _) => self.block(words.numbers(text).iter().flat_map(|it| (*it as i16).to_ne_bytes()).collect()),
            ("string", _) => self.block(format!("{text}\0").into_bytes()),
            // A call reads these three, and can change them.
            ("fields" | "place" | "interface", _) => {
                let block = match (structure, text.split_once(',')) {
                    ("place", _) => self.longs(&words.numbers(text)),
                    // The name and the index.
                    ("interface", Some((name, index))) => self.block(
                        [format!("{name:\0<16.16}").as_bytes(), &[words.number(index) as u8], &[0; 23]].concat(),
                    ),
                    _ => self.ints(&words.numbers(text)),
                };
                self.outputs.push(Output::Record(block, records::plain));
                block
            }
            ("interfaces", _) => {
                let list = self.space(words.number(text) as usize);
                let fields = [words.number(text), self.address(list)];
                let block = self.longs(&fields);
                self.outputs.extend([Output::Int(block), Output::Record(list, records::plain)]);
                block
            }
            ("mask", _) => self.longs(&[set(1)]),
            ("path", _) => self.block(format!("{}\0", words.names.path(text)).into_bytes()),
            // The events, and a number that identifies them.
            ("event", _) => self.ints(&[&words.numbers(text)[..], &[0]].concat()),
            // The soft limit. The hard one stays, because it could not be raised again.
            ("limit", _) => self.longs(&[words.number(text), descriptor_limit().rlim_max as i64]),
            ("fds", _) => {
                let block = self.longs(&[set(0)]);
                self.outputs.push(Output::Descriptors(block));
                block
            }
            _ => panic!("`{structure}:{text}` is no structure"),
        }
    }

    fn messages(&mut self, text: &str, is_sent: bool, words: &mut Words) -> Option<(Block, Vec<Inbox>)> {
        let (mut fields, mut inboxes) = (Vec::new(), Vec::new());
        for message in text.split('+') {
            let mut parts = message.split('&');
            let (vector, buffers) = self.vector(parts.next()?, is_sent, words);
            let name = match parts.next().filter(|part| !part.is_empty()) {
                Some(address) if is_sent => self.block(words.names.encode(address, true)?),
                len => self.space(len.map_or(0, |len| words.number(len) as usize)),
            };
            let control = match parts.next() {
                Some(list) if is_sent => self.enclosures(list, words),
                len => self.space(len.map_or(0, |len| words.number(len) as usize)),
            };
            let [name_fields, control_fields] = [name, control].map(|block| match self.bytes(block).len() {
                0 => [0, 0],
                len => [self.address(block), len as i64],
            });
            fields.extend([name_fields, [self.address(vector), buffers.len() as i64], control_fields, [0, 0]].concat());
            inboxes.push(Inbox { buffers, name, control });
        }
        Some((self.longs(&fields), inboxes))
    }

    /// Control messages of `SOL_SOCKET`, such as `SCM_RIGHTS=c,d/SCM_CREDENTIALS=pid,user,group`.
    fn enclosures(&mut self, list: &str, words: &Words) -> Block {
        let mut fields = Vec::new();
        for control in list.split('/') {
            let rest = words.numbers(&control.replace('=', ","));
            fields.extend([12 + 4 * rest.len() as i64, 0, libc::SOL_SOCKET.into()].into_iter().chain(rest));
            fields.resize(fields.len().next_multiple_of(2), 0);
        }
        self.ints(&fields)
    }

    fn vector(&mut self, sizes: &str, has_data: bool, words: &mut Words) -> (Block, Vec<Block>) {
        let (mut fields, mut blocks) = (Vec::new(), Vec::new());
        for len in words.numbers(sizes) {
            let block = if has_data { self.data(len as usize, words) } else { self.space(len as usize) };
            fields.extend([self.address(block), len]);
            blocks.push(block);
        }
        (self.longs(&fields), blocks)
    }

    fn data(&mut self, len: usize, words: &mut Words) -> Block {
        let mut letters = *b"abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0";
        letters.rotate_left(words.written * 7 % 53);
        words.written += 1;
        self.data_len += len;
        let mut bytes = letters.repeat(len.div_ceil(letters.len()));
        bytes.truncate(len);
        self.block(bytes)
    }

    pub fn space(&mut self, len: usize) -> Block {
        self.block(vec![UNTOUCHED; len])
    }

    fn ints(&mut self, values: &[i64]) -> Block {
        self.block(values.iter().flat_map(|value| (*value as i32).to_ne_bytes()).collect())
    }

    pub fn longs(&mut self, values: &[i64]) -> Block {
        self.block(values.iter().flat_map(|value| value.to_ne_bytes()).collect())
    }

    /// Even an empty block has an address, and room for any length that a rule states. The allocator aligns it.
    pub fn block(&mut self, content: Vec<u8>) -> Block {
        let alignment = self.alignment.max(1);
        let mut bytes = vec![0; alignment + content.len() + 128];
        let start = bytes.as_ptr().addr().wrapping_neg() % alignment;
        bytes.truncate(start);
        bytes.extend(content);
        self.memory.push((bytes, start));
        Block(self.memory.len() - 1)
    }

    fn address(&mut self, block: Block) -> i64 {
        let (bytes, start) = &mut self.memory[block.0];
        (bytes.as_mut_ptr().expose_provenance() + *start) as i64
    }

    pub fn pass(&mut self, block: Block) {
        let address = self.address(block);
        self.registers.push(address);
    }

    pub fn pass_with(&mut self, block: Block, second: usize) {
        self.pass(block);
        self.registers.push(second as i64);
    }

    pub fn bytes(&self, block: Block) -> &[u8] {
        let (bytes, start) = &self.memory[block.0];
        &bytes[*start..]
    }

    pub fn int(&self, block: Block, at: usize) -> i64 {
        i32::from_ne_bytes(self.bytes(block)[at..at + 4].try_into().unwrap()).into()
    }

    pub fn long(&self, block: Block, at: usize) -> i64 {
        i64::from_ne_bytes(self.bytes(block)[at..at + 8].try_into().unwrap())
    }

    /// The slots that a call has filled with a pair of descriptors.
    pub fn pair(&self) -> Vec<(usize, i32)> {
        let Some(Output::Pair(block, slots)) = self.outputs.first() else { return Vec::new() };
        slots.iter().zip([0, 4]).map(|(slot, at)| (*slot, self.int(*block, at) as i32)).collect()
    }

    /// The id that a call has written.
    pub fn id(&self) -> Option<i64> {
        if let Some(Output::Id(block)) = self.outputs.first() { Some(self.int(*block, 0)) } else { None }
    }

    /// The descriptors that a call has received.
    pub fn rights(&self) -> Vec<i64> {
        let Some(Output::Received { headers, inboxes, .. }) = self.outputs.first() else { return Vec::new() };
        let controls =
            inboxes.iter().enumerate().flat_map(|(index, inbox)| self.controls(inbox, (*headers, index * HEADER)));
        let rights = controls.filter(|control| matches!(control, (libc::SOL_SOCKET, libc::SCM_RIGHTS, _)));
        rights.flat_map(|(.., data)| records::ints(data)).collect()
    }

    /// Describes what a call has written that has succeeded with this result.
    pub fn describe(&self, result: usize, words: &Words) -> String {
        let parts = self.outputs.iter().flat_map(|output| self.output(output, result, words));
        parts.fold(String::new(), |text, part| text + " " + &part)
    }

    fn output(&self, output: &Output, result: usize, words: &Words) -> Vec<String> {
        let members = |block: Block| (0..64).filter(move |bit| self.long(block, 0) >> bit & 1 == 1);
        let one = match *output {
            Output::Bytes(ref blocks) => self.content(blocks, result),
            Output::Name { space, len } => words.names.decode(self.bytes(space), self.int(len, 0) as usize),
            Output::Option { space, len, is_error } => match self.int(len, 0) as usize {
                4 if is_error && self.bytes(space).len() >= 4 => constants::name(ERRORS, self.int(space, 0)),
                len @ (4 | 8 | 16) if len <= self.bytes(space).len() => {
                    format!("{:?}", (0..len / 4).map(|index| self.int(space, 4 * index)).collect::<Vec<_>>())
                }
                len => format!("{len} bytes {:?}", self.bytes(space).get(..len).unwrap_or_default()),
            },
            Output::Int(block) => format!("[{}]", self.int(block, 0)),
            Output::Pair(block, _) => return [0, 4].map(|at| words.descriptor(self.int(block, at))).into(),
            Output::Sent(headers) => {
                return (0..result).map(|index| format!("[{}]", self.int(headers, index * HEADER + 56))).collect();
            }
            Output::Received { headers, ref inboxes, is_one } => {
                let describe = |(index, inbox)| {
                    let len = if is_one { result } else { self.int(headers, index * HEADER + 56) as usize };
                    self.received(inbox, len, (headers, index * HEADER), words)
                };
                return inboxes.iter().take(if is_one { 1 } else { result }).enumerate().map(describe).collect();
            }
            Output::Events(block) => {
                let event =
                    |at| format!("{}={}", self.int(block, at + 4), constants::flags(EPOLLS, self.int(block, at)));
                let mut events: Vec<String> = (0..result).map(|index| event(12 * index)).collect();
                events.sort();
                return events;
            }
            Output::Polls(block) => {
                let events = |index: usize| constants::flags(POLLS, self.int(block, 8 * index + 4) >> 16);
                return (0..self.bytes(block).len() / 8).map(events).collect();
            }
            Output::Descriptors(block) => {
                format!("[{}]", members(block).map(|bit| words.descriptor(bit)).collect::<Vec<_>>().join(" "))
            }
            Output::Mask(block) => return members(block).map(|bit| constants::name(SIGNALS, bit + 1)).collect(),
            Output::Record(block, describe) => describe(&records::ints(self.bytes(block)), words),
            Output::Id(_) => "id".into(),
            Output::Signals(block) => {
                return records::ints(&self.bytes(block)[..result])
                    .chunks(32)
                    .map(|it| records::read_signal(it, words))
                    .collect();
            }
            Output::Status(block) => constants::name(FILE_TYPES, self.int(block, 24) & i64::from(libc::S_IFMT)),
            Output::Timer(block) => {
                let state = if self.long(block, 16) | self.long(block, 24) == 0 { "stopped" } else { "running" };
                format!("{state} every {}.{:09}", self.long(block, 0), self.long(block, 8))
            }
            Output::Limit(block) => words.descriptor(self.long(block, 0)),
        };
        vec![one]
    }

    fn received(&self, inbox: &Inbox, len: usize, (headers, at): (Block, usize), words: &Words) -> String {
        let mut text = format!("[{len} {}", self.content(&inbox.buffers, len));
        if !self.bytes(inbox.name).is_empty() {
            write!(text, " {}", words.names.decode(self.bytes(inbox.name), self.int(headers, at + 8) as usize))
                .unwrap();
        }
        for (level, kind, data) in self.controls(inbox, (headers, at)) {
            write!(text, " {}", records::control(level, kind, data, words)).unwrap();
        }
        let end = self.long(headers, at + 40);
        format!("{text} control~{end} flags {}]", constants::flags(MESSAGES, self.int(headers, at + 48)))
    }

    /// The level, the kind and the data of each control message.
    fn controls(&self, inbox: &Inbox, (headers, at): (Block, usize)) -> Vec<(i32, i32, &[u8])> {
        let (mut controls, mut next, end) = (Vec::new(), 0, self.long(headers, at + 40) as usize);
        // The padding between control messages is undefined.
        while next + 16 <= end.min(self.bytes(inbox.control).len()) {
            let len = (self.long(inbox.control, next) as usize).max(16);
            let (level, kind) = (self.int(inbox.control, next + 8), self.int(inbox.control, next + 12));
            let data = self.bytes(inbox.control).get(next + 16..next + len).unwrap_or_default();
            controls.push((level as i32, kind as i32, data));
            next += len.next_multiple_of(8);
        }
        controls
    }

    /// Describes the first bytes of several buffers.
    fn content(&self, blocks: &[Block], len: usize) -> String {
        let bytes = blocks.iter().map(|block| self.bytes(*block)).collect::<Vec<_>>().concat();
        let bytes = &bytes[..len.min(bytes.len())];
        if bytes.len() <= 16 {
            return format!("\"{}\"", bytes.escape_ascii());
        }
        let sum = bytes.chunks(8).fold(0_u64, |sum, chunk| {
            let word =
                chunk.try_into().map_or_else(|_| chunk.iter().map(|byte| u64::from(*byte)).sum(), u64::from_ne_bytes);
            (sum.rotate_left(5) ^ word).wrapping_mul(0x9e37_79b9_7f4a_7c15)
        });
        format!("\"{}\"..{:04x}", bytes[..8].escape_ascii(), sum >> 48)
    }
}

pub fn descriptor_limit() -> libc::rlimit {
    let mut limit = libc::rlimit { rlim_cur: 0, rlim_max: 0 };
    // SAFETY: the structure lives during the call.
    assert_eq!(unsafe { libc::getrlimit(libc::RLIMIT_NOFILE, &mut limit) }, 0);
    limit
}
