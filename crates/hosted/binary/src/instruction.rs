//! The kinds of instructions.

use iced_x86::{Instruction as Decoded, Mnemonic, OpKind, Register};
use serde::{Deserialize, Serialize};

/// The prefix `lock`. Older versions of glibc jump over it while a program has one thread.
pub const LOCK: u8 = 0xf0;

const SYSCALL: [u8; 2] = [0x0f, 0x05];

/// An instruction whose result depends on the processor.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Instruction {
    /// `cpuid`.
    Cpuid,
    /// `xgetbv`.
    Xgetbv,
    /// `rdrand` or `rdseed`.
    Random {
        /// The hardware's number of the destination: 0 is `rax`, and 1 is `rcx`.
        register: u8,
        /// The size of the destination: 2, 4 or 8.
        bytes: u8,
    },
    /// `rdpid`.
    ProcessorId {
        /// The hardware's number of the destination.
        register: u8,
    },
}

/// Where execution continues after an instruction.
#[derive(Clone, Copy, PartialEq)]
pub enum Flow {
    Next,
    Call,
    /// A conditional jump.
    Branch,
    /// An unconditional jump or a return.
    Away,
    Trap,
}

#[inline]
pub fn flow(decoded: &Decoded) -> Flow {
    match decoded.mnemonic() {
        Mnemonic::Call => Flow::Call,
        Mnemonic::Jmp | Mnemonic::Ret | Mnemonic::Retf => Flow::Away,
        Mnemonic::Int | Mnemonic::Int1 | Mnemonic::Int3 | Mnemonic::Hlt => Flow::Trap,
        Mnemonic::Ud0 | Mnemonic::Ud1 | Mnemonic::Ud2 | Mnemonic::INVALID => Flow::Trap,
        _ if target(decoded).is_some() => Flow::Branch,
        _ => Flow::Next,
    }
}

/// The target of a direct jump or call.
#[inline]
pub fn target(decoded: &Decoded) -> Option<u64> {
    (decoded.op0_kind() == OpKind::NearBranch64).then(|| decoded.near_branch64())
}

/// Whether it may jump to any instruction of its function, as a `switch` does. A jump through one variable is a tail call.
#[inline]
pub fn is_computed_jump(decoded: &Decoded) -> bool {
    decoded.mnemonic() == Mnemonic::Jmp && target(decoded).is_none() && decoded.memory_base() != Register::RIP
}

#[inline]
pub fn is_atomic(decoded: &Decoded) -> bool {
    decoded.has_lock_prefix() || decoded.mnemonic() == Mnemonic::Xchg && decoded.op0_kind() == OpKind::Memory
}

/// Whether it must keep its bytes and its address: the loader rewrites or emulates it, or the processor checks it.
#[inline]
pub fn is_pinned(decoded: &Decoded, following: &[u8]) -> bool {
    matches!(decoded.mnemonic(), Mnemonic::Syscall | Mnemonic::Rdtsc | Mnemonic::Rdtscp | Mnemonic::Endbr64)
        || following.starts_with(&SYSCALL)
        || emulated(decoded).is_some()
}

#[inline]
pub fn emulated(decoded: &Decoded) -> Option<Instruction> {
    let destination = || {
        [(Register::RAX, 8), (Register::EAX, 4), (Register::AX, 2)].into_iter().find_map(|(first, bytes)| {
            Some(((decoded.op0_register() as u8).checked_sub(first as u8).filter(|number| *number < 16)?, bytes))
        })
    };
    match decoded.mnemonic() {
        Mnemonic::Cpuid => Some(Instruction::Cpuid),
        Mnemonic::Xgetbv => Some(Instruction::Xgetbv),
        Mnemonic::Rdrand | Mnemonic::Rdseed => {
            destination().map(|(register, bytes)| Instruction::Random { register, bytes })
        }
        Mnemonic::Rdpid => destination().map(|(register, _)| Instruction::ProcessorId { register }),
        _ => None,
    }
}
