//! The limit on the resident memory of a node.
//!
//! The engine polls it. A cgroup needs privileges, and a resource limit would count reservations and show the host to the program.

use std::fs;
use std::sync::atomic::Ordering;

use super::groups::stubs_of;
use crate::linux::host::memory::{Ended, Place};
use crate::linux::host::real::Original;
use crate::linux::node::forks::mirrored_bytes;

/// The real time between two measurements. A program fills about 2 MiB in a millisecond.
const INTERVAL_MIN_MS: u64 = 100;
const INTERVAL_MAX_MS: u64 = 1_000;

/// Watches the real process of a node and its stubs.
pub struct MemoryLimit {
    bytes: u64,
    due_ms: u64,
}

impl MemoryLimit {
    pub fn new(bytes: u64) -> MemoryLimit {
        MemoryLimit { bytes, due_ms: now_ms() + INTERVAL_MIN_MS }
    }

    /// Whether the node stays far below the limit with a copy of so many bytes. The guest must not fail for memory of Squall.
    pub fn has_room(&self, place: &Place, bytes: u64) -> bool {
        !exceeds(place.own_pid().load(Ordering::Acquire), 0, (self.bytes / 4).saturating_sub(bytes))
    }

    /// Returns the end of the node, if a measurement is due and finds too much. Snapshots can share `shared_bytes` with the node.
    pub fn check(&mut self, place: &Place, shared_bytes: u64) -> Option<Ended> {
        let start_ms = now_ms();
        if start_ms < self.due_ms {
            return None;
        }
        let is_exceeded = exceeds(place.own_pid().load(Ordering::Acquire), shared_bytes, self.bytes);
        // Many processes with a large shared map need the slow measurement each time, and it must not dominate their run.
        let end_ms = now_ms();
        self.due_ms = end_ms + (10 * (end_ms - start_ms)).clamp(INTERVAL_MIN_MS, INTERVAL_MAX_MS);
        is_exceeded.then_some(Ended::Memory(self.bytes))
    }
}

/// The pages of real files do not count, because the host can drop them. Page tables do: mere reads of a reservation fill them.
fn exceeds(node: u32, shared_bytes: u64, limit: u64) -> bool {
    let (pids, mirrored) = ([stubs_of(node), vec![node]].concat(), mirrored_bytes(node).unwrap_or(0));
    let sum = |file: &str, fields: &[&str]| pids.iter().filter_map(|pid| bytes(*pid, file, fields)).sum::<u64>();
    // A `memfd` or a segment has its pages even if no process maps them. Forks share pages, and only a slow walk over the page
    // tables tells the share of each. That omits the share of snapshots, which `shared_bytes` covers.
    sum("status", &["RssAnon:", "RssShmem:", "VmSwap:", "VmPTE:"]) + mirrored > limit
        && sum("status", &["VmPTE:"])
            + private_bytes(&pids)
            + shared_bytes
            + sum("smaps_rollup", &["Pss_Shmem:"]).max(mirrored)
            > limit
}

/// The private memory of a node's stubs, with their page tables.
pub fn bytes_of_stubs(node: u32) -> u64 {
    let stubs = stubs_of(node);
    private_bytes(&stubs) + stubs.iter().filter_map(|pid| bytes(*pid, "status", &["VmPTE:"])).sum::<u64>()
}

/// The sum of the proportional set sizes omits the share of a snapshot. So the largest resident set is a second lower bound.
fn private_bytes(pids: &[u32]) -> u64 {
    let shares = pids.iter().filter_map(|pid| bytes(*pid, "smaps_rollup", &["Pss_Anon:", "SwapPss:"])).sum();
    pids.iter().filter_map(|pid| bytes(*pid, "status", &["RssAnon:", "VmSwap:"])).fold(shares, u64::max)
}

/// Adds up fields of a file in `/proc`. None if one is missing, as after the end of the process.
fn bytes(pid: u32, file: &str, fields: &[&str]) -> Option<u64> {
    let content = fs::read(format!("/proc/{pid}/{file}")).ok()?;
    // The name of a process can end within a character.
    let text = String::from_utf8_lossy(&content);
    let field = |name: &&str| {
        let kibibytes = text.lines().find_map(|line| line.strip_prefix(name)?.strip_suffix("kB"))?;
        Some(1_024 * kibibytes.trim().parse::<u64>().ok()?)
    };
    fields.iter().map(field).sum()
}

/// Each exchange reads the clock. A system call would cost it 5 %, and our own `clock_gettime` would undo the
/// [tuning](crate::linux::host::tuning) of this thread. The coarse clock of the vDSO needs neither a call nor `rdtsc`.
fn now_ms() -> u64 {
    static CLOCK_GETTIME: Original = Original::new(c"clock_gettime");
    let mut time = libc::timespec { tv_sec: 0, tv_nsec: 0 };
    // SAFETY: the function has this type, and the time lives during the call.
    unsafe {
        let read: unsafe extern "C" fn(libc::clockid_t, *mut libc::timespec) -> libc::c_int =
            std::mem::transmute(CLOCK_GETTIME.address());
        read(libc::CLOCK_MONOTONIC_COARSE, &mut time);
    }
    time.tv_sec as u64 * 1_000 + time.tv_nsec as u64 / 1_000_000
}
