//! The choice of the breakpoints for one boot.

use os::code::{Breakpoints, Detour, Emulated, Instruction, SiteList, Sites};

use super::coverage;
use super::library::AnalysedBinary;

/// A boot arms about so many of a file's sites for preemption, but at least one in [`SHARE_MAX`].
const ARMED_SITES: usize = 16_384;
const SHARE_MAX: usize = 16;

/// Returns the detours of spin loops. `heads` are their offsets, each with its text for messages.
pub(crate) fn detours(known: &AnalysedBinary, heads: impl Iterator<Item = (u32, String)>) -> Vec<Detour> {
    let mut detours = Vec::new();
    for (detour, place) in heads.filter_map(|(head, place)| Some((known.binary.detour(head)?, place))) {
        let binary::Detour { start, original, code, distances, .. } = detour;
        if !(start..start + original.len() as u32).any(|offset| is_moved(offset, &detours)) {
            detours.push(Detour { start, original, code, distances, place });
        }
    }
    detours
}

/// Only the delays of tests use these sites without a chance of preemption. They leave out the C library, whose locks spin while a
/// thread stands between two of their atomic instructions. Each such loop would repeat the run.
pub(crate) fn switches(known: &AnalysedBinary, wanted: &Breakpoints, detours: &[Detour]) -> SiteList {
    let is_left_out = wanted.preemption_ppm == 0 && known.name.ends_with("/libc.so.6");
    let (all, seed) = (if is_left_out { &[] } else { known.binary.switches() }, wanted.seed);
    let highest = u64::MAX / (all.len() / ARMED_SITES + 1).min(SHARE_MAX) as u64;
    let is_armed = |offset: u32| (u64::from(offset) ^ seed).wrapping_mul(0x9e37_79b9_7f4a_7c15) <= highest;
    list(all, |offset| is_armed(offset) && !is_moved(offset, detours))
}

pub(crate) fn select(known: &AnalysedBinary, wanted: &Breakpoints, detours: Vec<Detour>) -> Sites {
    let binary = &known.binary;
    let blocks = if wanted.covers { coverage::wanted(known) } else { Vec::new() };
    Sites {
        identity: binary.identity(),
        is_go: binary.is_go(),
        emulated: binary.emulated().iter().filter(|_| wanted.level > 0).map(emulated).collect(),

        blocks: if detours.is_empty() {
            SiteList(blocks)
        } else {
            list(blocks.as_chunks().0, |it| !is_moved(it, &detours))
        },
        detours,
    }
}

fn is_moved(offset: u32, detours: &[Detour]) -> bool {
    detours.iter().any(|detour| (detour.start..detour.start + detour.original.len() as u32).contains(&offset))
}

fn list(sites: &[binary::Site], is_wanted: impl Fn(u32) -> bool) -> SiteList {
    SiteList(
        sites.iter().copied().filter(|site| is_wanted(SiteList::split(site).0)).collect::<Vec<_>>().into_flattened(),
    )
}

fn emulated(site: &binary::Emulated) -> Emulated {
    let instruction = match site.instruction {
        binary::Instruction::Cpuid => Instruction::Cpuid,
        binary::Instruction::Xgetbv => Instruction::Xgetbv,
        binary::Instruction::Random { register, bytes } => Instruction::Random(register, bytes),
        binary::Instruction::ProcessorId { register } => Instruction::ProcessorId(register),
    };
    Emulated { offset: site.offset, byte: site.byte, len: site.len, instruction }
}
