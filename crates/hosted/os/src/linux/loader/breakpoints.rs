//! The breakpoints in the code of a guest. Each replaces the first byte of an instruction by `hlt`, whose fault a debugger ignores.
//!
//! | site | a hit |
//! |---|---|
//! | `cpuid`, `rdrand` and their relatives | is [emulated](super::emulation) |
//! | a basic block | is noted, and removes the breakpoint for good |
//! | a return site or an atomic instruction | may preempt the thread, and removes the breakpoint for a while |
//! | a spin loop | is [counted](super::counters) |
//!
//! Coverage must not change a run. So a hit that does not reach the scheduler takes no time and delivers no signal.

use std::ffi::c_int;
use std::ops::Range;

use libc::{REG_RIP, REG_RSP};

use super::stepping::{self, Loop};
use super::{counters, delays, emulation};
use crate::code::{Question, SiteList, Sites, Suspect};
use crate::delay::DelayPlace;
use crate::linux::entry::traps;
use crate::linux::kernel::mm::Module;
use crate::linux::kernel::scheduler::Turn;
use crate::linux::kernel::{Kernel, Spin};
use crate::linux::node::{fail, give_up, go_on, questions, rest, with};
use crate::linux::platform::coroutines::{self, Registers};
use crate::linux::platform::mappings::active;
use crate::linux::platform::mirrors::mirror;
use crate::linux::platform::patches::{HALT, Patch};
use crate::linux::platform::{spaces, stubs};

/// The bytes on each side of the stack pointer that belong to the state of a loop.
const FRAME_LEN: usize = 128;

/// Sets those of a file that the guest has just mapped.
pub fn load(path: &str, descriptor: c_int, addresses: Range<usize>, origin: usize) {
    let question = with(|kernel| {
        let file =
            kernel.machine.file(kernel.process.object(descriptor)?).filter(|_| kernel.breakpoints.are_wanted())?;
        Some(Question::Sites(path.into(), kernel.machine.files.backing(file, mirror).ok()?, kernel.breakpoints.clone()))
    });
    let Some(question) = question else { return };
    questions::tell_entered();
    active().code().forget(&addresses);
    let Some(sites) = questions::ask::<Option<Sites>>(&question) else { return };
    let module = Module { addresses, origin, sites: sites.into(), switches: None };
    arm(&module, module.sites.emulated.iter().map(|site| (site.offset, site.byte)));
    arm(&module, module.sites.blocks.iter());

    for detour in &module.sites.detours {
        module.address(detour.start).into_iter().for_each(|head| patch(&counters::add(head, detour)));
    }
    active().code().modules.push(module);
    arm_switches();
}

/// Arms the sites for preemption, because another thread or process can reach the memory from now on.
pub fn allow_preemption() {
    active().code().is_preemptible = true;
    arm_switches();
}

/// Arms the sites for preemption in the modules that have none yet. These are the last ones in the list.
fn arm_switches() {
    let space = active();
    let mut code = space.code();
    if !code.is_preemptible || with(|kernel| kernel.site_clock()).is_none() {
        return;
    }
    let armed = code.modules.iter().rposition(|module| module.switches.is_some()).map_or(0, |last| last + 1);
    for module in &mut code.modules[armed..] {
        let wanted = with(|kernel| kernel.breakpoints.clone());
        let switches: SiteList = questions::ask(&Question::Switches(module.sites.identity, wanted));
        arm(module, switches.iter());
        module.switches = Some(switches.into());
    }
}

/// Arms the sites whose rest is over, and all of them after a warm-up.
pub fn rearm() {
    let Some(now) = with(|kernel| kernel.site_clock()) else { return };
    arm_switches();
    let space = active();
    let resting = &mut space.code().resting;
    while let Some((_, address, old)) = resting.first().copied().filter(|(due, ..)| *due <= now) {
        resting.pop_first();
        patch(&[Patch { address, old, new: HALT }]);
    }
}

fn arm(module: &Module, sites: impl Iterator<Item = (u32, u8)>) {
    let patches = sites.filter_map(|(offset, old)| Some(Patch { address: module.address(offset)?, old, new: HALT }));
    patch(&patches.collect::<Vec<_>>());
}

/// Applies sorted patches, as far as their addresses still hold code.
fn patch(patches: &[Patch]) {
    let (Some(first), Some(last), space) = (patches.first(), patches.last(), active()) else { return };
    for (part, region) in space.regions().within(first.address..last.address + 1) {
        let [start, end] =
            [part.start, part.end].map(|address| patches.partition_point(|patch| patch.address < address));
        // SAFETY: each region belongs to the guest.
        if region.is_code() && unsafe { stubs::patch(&patches[start..end], region.access) }.is_err() {
            give_up(
                "needs breakpoints in its code, which this machine refuses".into(),
                "allow writable code, as for a JIT compiler",
            );
        }
    }
}

/// Returns the module of a breakpoint. The instruction that it has replaced can cause the same fault.
fn find(address: usize) -> Option<Module> {
    let module = active().code().module(address).cloned();
    module.filter(|_| spaces::peek(&active(), address..address + 1) == [HALT])
}

/// The byte at a site for preemption.
fn switch_at(module: &Module, address: usize) -> Option<u8> {
    module.switches.as_ref()?.find(module.location(address).offset)
}

/// Handles the part of a hit that the scheduler must not notice. Returns whether the guest can go on.
pub fn serve(registers: &mut Registers) -> bool {
    let address = registers[REG_RIP];
    let Some(module) = find(address) else { return false };
    let location = module.location(address);
    let block = module.sites.blocks.find(location.offset).inspect(|_| questions::note_entered(location));
    if let Some(site) = module.sites.emulated.iter().find(|site| site.offset == location.offset) {
        emulation::carry_out(*site, registers);
    } else if let Some(new) = block.filter(|_| switch_at(&module, address).is_none()) {
        patch(&[Patch { address, old: HALT, new }]);
    } else {
        return counters::enter(registers);
    }
    true
}

/// Lets other threads run at a hit that [`serve`] has left. Returns false if the fault is the guest's own.
pub fn give_way() -> bool {
    let (place, registers) = coroutines::own(|guest| (counters::leave(&mut guest.registers), guest.registers));
    let address = registers[REG_RIP];
    if let Some(place) = place.or_else(|| traps::counter_read_len(address).map(|_| "a loop on `rdtsc`".into())) {
        let stack =
            spaces::peek(&active(), registers[REG_RSP].saturating_sub(FRAME_LEN)..registers[REG_RSP] + FRAME_LEN);
        match with(|kernel| kernel.end_slice(&place, stepping::hash(&registers, &stack))) {
            // Otherwise the next packet would find its clock up to a second ahead.
            Spin::Continues => go_on(with(Kernel::is_ahead), Turn::Continues),
            Spin::Rests(wait) => rest(wait),
            Spin::Hangs => fail(&format!("a thread spins without end in {place}")),
        }
        return true;
    }

    let Some((byte, module)) = find(address).and_then(|module| Some((switch_at(&module, address)?, module))) else {
        return false;
    };
    patch(&[Patch { address, old: HALT, new: byte }]);
    if with(|kernel| kernel.delays.is_some()) {
        let site = module.location(address);
        let (due, is_wanted) = with(|kernel| (kernel.rest_site(site), kernel.site_clock().is_some()));
        active().code().resting.insert((due, address, byte));
        if is_wanted {
            delays::pass(DelayPlace::Site(site));
        }
        return true;
    }
    let hits = *active().code().hits.entry(address).and_modify(|hits| *hits += 1).or_insert(0);
    let (turn, armed_at_ns) = with(|kernel| kernel.preempt_at(module.location(address), hits, module.sites.is_go));
    active().code().resting.insert((armed_at_ns, address, byte));
    go_on(false, turn);
    true
}

/// Tells the watchdog of the loop in which it has found the running thread. A loop that `is_measuring` may end by itself, as the time passes.
pub fn report_loop(Loop { head, body, is_periodic }: Loop, is_measuring: bool) {
    let head = active().code().module(head).map(|module| module.location(head));
    let (is_alone, now_ns) = with(|kernel| (kernel.is_alone() && !is_measuring, kernel.machine.base.now()));
    questions::ask::<()>(&Question::Suspect(Suspect { head, body, is_periodic, is_alone, now_ns }));
}
