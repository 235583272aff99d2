//! The instructions that would show the real processor.

use libc::{REG_EFL, REG_RAX, REG_RBP, REG_RBX, REG_RCX, REG_RDI, REG_RDX, REG_RIP, REG_RSI, REG_RSP};

use crate::code::{Emulated, Instruction};
use crate::linux::kernel::processor;
use crate::linux::node::with;
use crate::linux::platform::coroutines::Registers;

/// The first eight registers, by their numbers in an instruction. R8 to R15 are the first ones in a context.
const NUMBERED: [i32; 8] = [REG_RAX, REG_RCX, REG_RDX, REG_RBX, REG_RSP, REG_RBP, REG_RSI, REG_RDI];
const CARRY: usize = 1;
const ARITHMETIC_FLAGS: usize = 0x8d5;

/// The highest level of the virtual processor that this machine can run, from 1 to 4.
pub fn host_level() -> u8 {
    let real = |leaf| {
        let answer = std::arch::x86_64::__cpuid_count(leaf, 0);
        [answer.eax, answer.ebx, answer.ecx, answer.edx]
    };
    // The kernel must save the registers too.
    let saved = 2 + u8::from(is_x86_feature_detected!("avx")) + u8::from(is_x86_feature_detected!("avx512f"));
    processor::level_of(real).min(saved)
}

pub fn carry_out(Emulated { instruction, len, .. }: Emulated, registers: &mut Registers) {
    let level = with(|kernel| kernel.breakpoints.level);
    let numbered = |number: u8| NUMBERED.get(usize::from(number)).copied().unwrap_or(i32::from(number) - 8);
    match instruction {
        Instruction::Cpuid => {
            let (leaf, subleaf) = (registers[REG_RAX] as u32, registers[REG_RCX] as u32);
            let mut answer = processor::cpuid(level, leaf, subleaf);
            if (leaf, subleaf) == (13, 0) && level >= 3 {
                // `xsave` is the real one, and on a host with AMX it needs more room.
                answer[1] = answer[1].max(std::arch::x86_64::__cpuid_count(leaf, 0).ebx);
            }
            [registers[REG_RAX], registers[REG_RBX], registers[REG_RCX], registers[REG_RDX]] =
                answer.map(|word| word as usize);
        }
        Instruction::Xgetbv => (registers[REG_RAX], registers[REG_RDX]) = (processor::saved_state(level) as usize, 0),
        Instruction::Random(register, bytes) => {
            let (random, register) =
                (with(|kernel| kernel.machine.base.entropy.draw()) as usize, &mut registers[numbered(register)]);
            // Only a write of 16 bits keeps the rest of a register.
            *register = random >> (64 - 8 * bytes) | if bytes == 2 { *register & !0xffff } else { 0 };
            registers[REG_EFL] = registers[REG_EFL] & !ARITHMETIC_FLAGS | CARRY;
        }
        Instruction::ProcessorId(register) => registers[numbered(register)] = 0,
    }
    registers[REG_RIP] += usize::from(len);
}
