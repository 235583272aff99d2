//! Copies of a node's process between two steps, for [snapshots](crate::Snapshot).
//!
//! All threads of a node share one real thread, so a real fork has them all. Nothing here allocates in the node: its heap must stay
//! that of a process which has never forked.

use std::fs;

use crate::linux::kernel::Kernel;
use crate::linux::mappings::{self, ADDRESSES, CLOCKS};
use crate::linux::memory::{Place, is_own_map};
use crate::linux::pinning::stay_on;
use crate::linux::{real, segments};

/// Forks on request, until the engine sends a message. Returns the place of the process that gets it.
pub fn serve(own: &'static Place, kernel: &Kernel) -> &'static Place {
    let mut place = own;
    while let Some((other, cpu)) = place.next_fork() {
        // The nursery ends and reaps all processes of nodes.
        if !segments::were_used() && real::fork(libc::CLONE_PARENT, other.own_pid()) == 0 {
            stay_on(cpu);
            place = other;
        } else {
            place.end_fork();
        }
    }
    if !std::ptr::eq(place, own) {
        mappings::unshare(kernel);
    }
    place
}

/// Whether a fork of this process would be an independent and exact copy.
pub fn is_possible(pid: u32) -> bool {
    fs::read_to_string(format!("/proc/{pid}/smaps")).is_ok_and(|maps| are_all_copied(&maps))
}

/// Each map begins with its line of `/proc/PID/maps`, and ends with its flags.
fn are_all_copied(maps: &str) -> bool {
    let mut lines = maps.lines();
    while let Some(map) = lines.next() {
        let flags = lines.find_map(|line| line.strip_prefix("VmFlags:"));
        if !flags.is_some_and(|flags| is_copied(map, flags)) {
            return false;
        }
    }
    !maps.is_empty()
}

fn is_copied(map: &str, flags: &str) -> bool {
    let has = |flag: &str| flags.split(' ').any(|known| known == flag);
    let start = map.split_once('-').and_then(|(start, _)| usize::from_str_radix(start, 16).ok());
    let is_mirror = map.contains("/memfd:mirror");
    match start {
        // `MADV_DONTFORK` and `MADV_WIPEONFORK`. Libraries of TLS use the second one to notice a fork.
        _ if has("dc") || has("wf") => false,
        Some(CLOCKS) => has("sh"),
        // A private map of a file could not move to another mirror without losing its stores.
        Some(start) if ADDRESSES.contains(&start) => is_mirror && has("sh"),
        // The stubs of further processes share a map too.
        _ => !is_mirror && (!has("sh") || is_own_map(map)),
    }
}
