//! A copy of the first instructions of a loop that can run elsewhere. A jump to a counter can then replace them.

use iced_x86::{ConstantOffsets, Decoder, DecoderOptions, Instruction as Decoded, Register};

use crate::elf::Elf;
use crate::instruction::{self, Flow, LOCK};
use crate::sites::Sites;

/// The opcode of `jmp rel32`.
const JUMP: u8 = 0xe9;
const JUMP_SIZE: usize = 5;
const SHORT_JUMP: u8 = 0xeb;

/// The search for a movable instruction ends after so many bytes.
const WINDOW_SIZE: u32 = 512;

/// Instructions, and their replacement.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Detour {
    /// The offset of the first instruction.
    pub start: u32,
    /// The bytes of the instructions. With fewer than 5, there is only one instruction, and no room for a jump.
    pub original: Vec<u8>,
    /// The instructions without short branches, and a jump to the end of the original. It is encoded as if it stood at `start`.
    pub code: Vec<u8>,
    /// The positions in `code` of the 32-bit distances that change if it moves.
    pub distances: Vec<u8>,
}

pub fn at(elf: &Elf, sites: &Sites, head: u32) -> Option<Detour> {
    let segment = elf.code().find(|segment| segment.contains(&head))?;
    let window = elf.bytes(head.into(), (segment.end - head).min(WINDOW_SIZE).into())?;
    let from = |offset: u64| &window[(offset - u64::from(head)) as usize..];
    let is_target = |offset: u64| sites.targets.binary_search(&(offset as u32)).is_ok();
    let is_movable = |decoded: &Decoded| match instruction::flow(decoded) {
        Flow::Call | Flow::Trap => false,
        Flow::Branch | Flow::Away => true,
        Flow::Next => {
            let is_optional_lock = |at: u64| is_target(at.wrapping_add(1)) && elf.bytes(at, 1) == Some(vec![LOCK]);
            !(instruction::is_pinned(decoded, from(decoded.next_ip()))
                || is_optional_lock(decoded.ip())
                || is_optional_lock(decoded.ip().wrapping_sub(1)))
        }
    };
    let mut decoder = Decoder::with_ip(64, &window, head.into(), DecoderOptions::NONE);
    let mut movable = std::iter::from_fn(|| {
        let decoded = decoder.decode();
        (instruction::flow(&decoded) != Flow::Trap).then(|| (decoded, decoder.get_constant_offsets(&decoded)))
    })
    .skip_while(|(decoded, _)| !is_movable(decoded))
    .take_while(|(decoded, _)| is_movable(decoded));

    let mut taken = vec![movable.next()?];
    let mut last = taken[0].0;
    let start = last.ip32();
    let function = sites.transparent.iter().find(|function| function.contains(&start));
    let is_inside = |offset| function.is_some_and(|function| function.contains(&offset));
    while ((last.next_ip32() - start) as usize) < JUMP_SIZE {
        let follows =
            |next: &Decoded| instruction::flow(&last) != Flow::Away && is_inside(next.ip32()) && !is_target(next.ip());
        let Some(next) = movable.next().filter(|(next, _)| follows(next)) else {
            taken.truncate(1);
            break;
        };
        last = next.0;
        taken.push(next);
    }

    let mut detour = Detour { start, original: Vec::new(), code: Vec::new(), distances: Vec::new() };
    for (decoded, constants) in taken {
        detour.copy(&decoded, &constants, &from(decoded.ip())[..decoded.len()])?;
    }
    detour.push(&[JUMP], u64::from(start) + detour.original.len() as u64, &[]);
    Some(detour)
}

impl Detour {
    fn copy(&mut self, decoded: &Decoded, constants: &ConstantOffsets, bytes: &[u8]) -> Option<()> {
        self.original.extend(bytes);
        if let Some(target) = instruction::target(decoded) {
            let opcode = &bytes[..constants.immediate_offset()];
            match (constants.immediate_size(), *opcode.last()?) {
                (4, _) => self.push(opcode, target, &[]),
                (1, SHORT_JUMP) => self.push(&[JUMP], target, &[]),
                (1, condition @ 0x70..=0x7f) => self.push(&[0x0f, condition + 0x10], target, &[]),
                // `loop` and `jrcxz` have no long form. So they branch to a long jump, which the other path skips.
                (1, _) => self.push(&[opcode, &[2, SHORT_JUMP, JUMP_SIZE as u8, JUMP]].concat(), target, &[]),
                _ => return None,
            }
        } else if matches!(decoded.memory_base(), Register::RIP | Register::EIP) {
            let (before, rest) = bytes.split_at(constants.displacement_offset());
            self.push(before, decoded.memory_displacement64(), &rest[4..]);
        } else {
            self.code.extend(bytes);
        }
        Some(())
    }

    /// Adds an instruction that has the distance from its end to `target` between its other bytes.
    fn push(&mut self, before: &[u8], target: u64, after: &[u8]) {
        self.code.extend(before);
        self.distances.push(self.code.len() as u8);
        let end = u64::from(self.start) + (self.code.len() + 4 + after.len()) as u64;
        self.code.extend((target.wrapping_sub(end) as u32).to_le_bytes());
        self.code.extend(after);
    }
}
