//! The virtual processor: one core with the features of a level of the x86-64 psABI.
//!
//! It calls itself an AMD, because glibc asks an Intel for its caches a hundred times at each start. It does not offer `rdrand`, so
//! even code without breakpoints takes its random numbers from the kernel.

/// The registers that `cpuid` writes, in the order of its result.
const B: usize = 1;
const C: usize = 2;
const D: usize = 3;
const EXTENDED: u32 = 0x8000_0000;
pub const VENDOR: &str = "AuthenticAMD";
const BRAND: &str = "Simulated processor";
/// A host with AVX-512 saves that state too, because glibc asks `xsave` for it whatever the features are.
const SAVED_LEN: u32 = 2_816;

/// The features in one register of one leaf, from a level on. Each has its bit, and its name in `/proc/cpuinfo`.
struct Features(u8, u32, usize, &'static [(u32, &'static str)]);

/// AES and `pclmulqdq` belong to no level, but servers rely on them, and processors without them are long gone.
const FEATURES: [Features; 10] = [
    Features(1, 1, D, &[(0, "fpu"), (4, "tsc"), (8, "cx8"), (15, "cmov"), (19, "clflush"), (23, "mmx")]),
    Features(1, 1, D, &[(24, "fxsr"), (25, "sse"), (26, "sse2")]),
    Features(1, EXTENDED + 1, D, &[(11, "syscall"), (20, "nx"), (29, "lm")]),
    Features(2, 1, C, &[(0, "pni"), (1, "pclmulqdq"), (9, "ssse3"), (13, "cx16"), (19, "sse4_1"), (20, "sse4_2")]),
    Features(2, 1, C, &[(23, "popcnt"), (25, "aes")]),
    Features(2, EXTENDED + 1, C, &[(0, "lahf_lm")]),
    Features(3, 1, C, &[(12, "fma"), (22, "movbe"), (26, "xsave"), (27, "osxsave"), (28, "avx"), (29, "f16c")]),
    Features(3, EXTENDED + 1, C, &[(5, "abm")]),
    Features(3, 7, B, &[(3, "bmi1"), (5, "avx2"), (8, "bmi2")]),
    Features(4, 7, B, &[(16, "avx512f"), (17, "avx512dq"), (28, "avx512cd"), (30, "avx512bw"), (31, "avx512vl")]),
];

fn features(level: u8) -> impl Iterator<Item = &'static Features> {
    FEATURES.iter().filter(move |Features(from, ..)| *from <= level)
}

pub fn flags(level: u8) -> String {
    features(level).flat_map(|Features(.., bits)| *bits).map(|(_, name)| *name).collect::<Vec<_>>().join(" ")
}

/// The highest level of a processor, by its answers to `cpuid`.
pub fn level_of(cpuid: impl Fn(u32) -> [u32; 4]) -> u8 {
    let has = |Features(_, leaf, register, bits): &Features| {
        cpuid(leaf & EXTENDED)[0] >= *leaf && bits.iter().all(|(bit, _)| cpuid(*leaf)[*register] >> bit & 1 == 1)
    };
    FEATURES.iter().find(|features| !has(features)).map_or(4, |Features(level, ..)| level - 1).max(1)
}

/// `XCR0`: the registers that the kernel saves.
pub fn saved_state(level: u8) -> u32 {
    match level {
        ..=2 => 0x3,
        3 => 0x7,
        _ => 0xe7,
    }
}

/// Returns EAX, EBX, ECX and EDX.
pub fn cpuid(level: u8, leaf: u32, subleaf: u32) -> [u32; 4] {
    let word = |text: &str, index: u32| {
        u32::from_le_bytes(std::array::from_fn(|at| text.as_bytes().get(4 * index as usize + at).copied().unwrap_or(0)))
    };
    let vendor = |last_leaf| [last_leaf, word(VENDOR, 0), word(VENDOR, 2), word(VENDOR, 1)];
    let mut answer = match (leaf, subleaf) {
        (0, _) => vendor(13),
        // Family 25, model 1, stepping 1; one thread, and lines of 64 bytes.
        (1, _) => [0x00a0_0f11, 0x0001_0800, 0, 0],
        (7, 1..) => return [0; 4],
        (13, 0) if level >= 3 => [saved_state(level), SAVED_LEN, SAVED_LEN, 0],
        // The length and the position of the upper halves of the AVX registers.
        (13, 2) if level >= 3 => [256, 576, 0, 0],
        (EXTENDED, _) => vendor(EXTENDED + 8),
        (0x8000_0002..=0x8000_0004, _) => [0, 1, 2, 3].map(|index| word(BRAND, 4 * (leaf - EXTENDED - 2) + index)),
        // Two caches of 32 KiB; then 512 KiB and 16 MiB.
        (0x8000_0005, _) => [0, 0, 0x2008_0140, 0x2008_0140],
        (0x8000_0006, _) => [0, 0, 0x0200_6140, 0x0080_8140],
        // Addresses of 46 and of 48 bits.
        (0x8000_0008, _) => [0x302e, 0, 0, 0],
        _ => [0; 4],
    };
    for Features(_, _, register, bits) in features(level).filter(|Features(_, own, ..)| *own == leaf) {
        bits.iter().for_each(|(bit, _)| answer[*register] |= 1 << bit);
    }
    answer
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_host_without_one_feature_has_the_level_below() {
        assert_eq!([1, 2, 3, 4].map(|level| level_of(|leaf| cpuid(level, leaf, 0))), [1, 2, 3, 4]);
        let without_avx2 = |leaf| cpuid(4, leaf, 0).map(|word| if leaf == 7 { word & !(1 << 5) } else { word });
        assert_eq!(level_of(without_avx2), 2);
    }
}
