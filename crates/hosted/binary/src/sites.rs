//! The places where a breakpoint is useful and safe. Stored cases depend on the rules for switches.
//!
//! A first pass decodes all functions, and marks bytes. A second one chooses the sites, because the cold part of a function
//! counts as another function, and jumps into the middle of the hot one.

use std::ops::Range;

use iced_x86::{Decoder, DecoderOptions, Mnemonic, Register};
use serde::{Deserialize, Serialize};

use crate::functions::Function;
use crate::instruction::{self, Flow, Instruction, LOCK};

/// An offset in little endian, and the original byte there.
pub type Site = [u8; 5];

/// Returns the offset of a site.
pub fn offset_of(&[a, b, c, d, _]: &Site) -> u32 {
    u32::from_le_bytes([a, b, c, d])
}

/// The place of an instruction whose result depends on the processor.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Emulated {
    /// Its offset.
    pub offset: u32,
    /// Its first byte.
    pub byte: u8,
    /// Its size in bytes.
    pub len: u8,
    /// What it does.
    pub instruction: Instruction,
}

/// Each list is sorted.
#[derive(Default, Serialize, Deserialize)]
pub struct Sites {
    pub emulated: Vec<Emulated>,
    pub switches: Vec<Site>,
    pub blocks: Vec<Site>,
    /// The size of each block, from its site on.
    block_sizes: Vec<u16>,
    /// The targets of direct jumps and calls.
    pub targets: Vec<u32>,
    /// The functions without computed jumps, whose targets are all known.
    pub transparent: Vec<Range<u32>>,
}

/// A direct jump or call leads to the byte.
const TARGET: u8 = 1;
/// An operand has the address of the byte.
const REFERENCED: u8 = 2;

/// What the second pass needs to know of an instruction.
#[derive(Clone, Copy)]
struct Step {
    size: u8,
    flow: Flow,
    kind: Kind,
}

#[derive(Clone, Copy, PartialEq)]
enum Kind {
    Plain,
    Nop,
    Atomic,
    Pinned,
}

/// A function that decodes to its end.
struct Body {
    start: usize,
    steps: Box<[Step]>,
    emulated: Vec<Emulated>,
    has_computed_jump: bool,
    is_preemptible: bool,
}

/// An executable segment. Positions count from its start.
struct Segment<'a> {
    offset: u32,
    code: &'a [u8],
    marks: Vec<u8>,
}

impl Sites {
    /// Each segment has its offset and its code.
    pub fn find(segments: &[(u32, Vec<u8>)], functions: &[Function]) -> Sites {
        let mut sites = Sites::default();
        for (offset, code) in segments {
            let mut segment = Segment { offset: *offset, code, marks: vec![0; code.len()] };
            let offsets = *offset..offset + code.len() as u32;
            let inside = functions.iter().filter(|function| offsets.contains(&function.offsets.start));
            let bodies: Vec<Body> = inside.filter_map(|function| segment.decode(function)).collect();
            for body in bodies {
                if let Some(end) = segment.end_of_code(&body) {
                    sites.add_function(&segment, &body, end);
                }
            }
        }
        sites
    }

    /// The indices of the blocks that have any of these bytes.
    pub fn blocks_in(&self, offsets: &Range<u32>) -> Range<usize> {
        let [start, end] =
            [offsets.start, offsets.end].map(|at| self.blocks.partition_point(|site| offset_of(site) < at));
        let reaches_in =
            |index: &usize| offset_of(&self.blocks[*index]) + u32::from(self.block_sizes[*index]) > offsets.start;
        start.checked_sub(1).filter(reaches_in).unwrap_or(start)..end
    }

    fn add_function(&mut self, segment: &Segment<'_>, body: &Body, end: usize) {
        let offset = |at: usize| segment.offset + at as u32;
        self.emulated.extend(body.emulated.iter().filter(|emulated| emulated.offset < offset(end)));
        if !body.has_computed_jump {
            self.transparent.push(offset(body.start)..offset(end));
        }
        // Where no breakpoint may be, the site moves on to the next instruction.
        let (mut needs_block, mut needs_switch, mut is_padding) = (true, false, false);
        for (at, step) in body.steps().take_while(|(at, _)| *at < end) {
            if segment.is_target(at) {
                self.targets.push(offset(at));
                (needs_block, is_padding) = (true, false);
            }
            let has_optional_lock = segment.has_optional_lock(at);
            if has_optional_lock {
                self.targets.push(offset(at + 1));
            }
            is_padding &= step.kind == Kind::Nop;
            if !(is_padding || has_optional_lock || step.kind == Kind::Pinned || step.flow == Flow::Trap) {
                let [a, b, c, d] = offset(at).to_le_bytes();
                let site = [a, b, c, d, segment.code[at]];
                if needs_block {
                    self.blocks.push(site);
                    self.block_sizes.push(0);
                }
                if body.is_preemptible && (needs_switch || step.kind == Kind::Atomic) {
                    self.switches.push(site);
                }
                (needs_block, needs_switch) = (false, false);
            }
            if !needs_block && let Some(size) = self.block_sizes.last_mut() {
                *size = size.saturating_add(step.size.into());
            }
            if step.flow != Flow::Next {
                (needs_block, needs_switch) = (true, step.flow == Flow::Call);
                is_padding = matches!(step.flow, Flow::Away | Flow::Trap);
            }
        }
    }
}

impl Body {
    /// The instructions with their positions.
    fn steps(&self) -> impl Iterator<Item = (usize, Step)> {
        self.steps
            .iter()
            .scan(self.start, |at, step| Some((std::mem::replace(at, *at + usize::from(step.size)), *step)))
    }
}

impl Segment<'_> {
    fn decode(&mut self, function: &Function) -> Option<Body> {
        let start = (function.offsets.start - self.offset) as usize;
        let code = &self.code[start..][..function.offsets.len()];
        let mut decoder = Decoder::with_ip(64, code, start as u64, DecoderOptions::NONE);
        let (mut steps, mut marks) = (Vec::with_capacity(code.len() / 3), Vec::with_capacity(code.len() / 8));
        let (mut decoded, mut emulated, mut has_computed_jump) = (Default::default(), Vec::new(), false);
        while decoder.can_decode() {
            let at = decoder.ip() as usize;
            decoder.decode_out(&mut decoded);
            if decoded.is_invalid() {
                return None;
            }
            let size = decoded.len() as u8;
            if let Some(target) = instruction::target(&decoded) {
                marks.push((target, TARGET));
            } else if decoded.memory_base() == Register::RIP {
                marks.push((decoded.memory_displacement64(), REFERENCED));
            }
            if let Some(instruction) = instruction::emulated(&decoded) {
                emulated.push(Emulated {
                    offset: self.offset + at as u32,
                    byte: self.code[at],
                    len: size,
                    instruction,
                });
            }
            has_computed_jump |= instruction::is_computed_jump(&decoded);
            let kind = match decoded.mnemonic() {
                _ if instruction::is_pinned(&decoded, &self.code[at + decoded.len()..]) => Kind::Pinned,
                _ if instruction::is_atomic(&decoded) => Kind::Atomic,
                Mnemonic::Nop => Kind::Nop,
                _ => Kind::Plain,
            };
            steps.push(Step { size, flow: instruction::flow(&decoded), kind });
        }
        for (at, mark) in marks {
            if let Some(marks) = self.marks.get_mut(at as usize) {
                *marks |= mark;
            }
        }
        Some(Body { start, steps: steps.into(), emulated, has_computed_jump, is_preemptible: function.is_preemptible })
    }

    /// Returns where a function ends or its constants begin, or `None` if a jump leads into one of its instructions.
    fn end_of_code(&self, body: &Body) -> Option<usize> {
        let (mut end, mut unreached_from) = (body.start, None);
        for (at, step) in body.steps() {
            end = at + usize::from(step.size);
            if self.is_target(at) {
                unreached_from = None;
            }
            let inner = at + 1 + usize::from(self.has_optional_lock(at));
            let inner = self.marks[inner..end].iter().fold(0, |all, marks| all | marks);
            // Constants may decode by chance. But no jump leads to them, and some instruction takes their address.
            if unreached_from.is_some() && (self.marks[at] | inner) & REFERENCED != 0 && !body.has_computed_jump {
                return unreached_from;
            }
            if inner & TARGET != 0 {
                return None;
            }
            if matches!(step.flow, Flow::Away | Flow::Trap) {
                unreached_from.get_or_insert(end);
            }
        }
        Some(end)
    }

    fn is_target(&self, at: usize) -> bool {
        self.marks[at] & TARGET != 0
    }

    fn has_optional_lock(&self, at: usize) -> bool {
        self.code[at] == LOCK && self.is_target(at + 1)
    }
}
