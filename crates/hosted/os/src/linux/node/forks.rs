//! Copies of a node's process between two steps, for [snapshots](crate::Snapshot).
//!
//! All threads of a node share one real thread, so a real fork has them all. Nothing here allocates in a linked program: its heap must stay
//! that of a process which has never forked.

use std::fs;
use std::os::unix::fs::MetadataExt;

use crate::linux::host::memory::{Place, is_own_map};
use crate::linux::host::pinning::stay_on;
use crate::linux::host::real;
use crate::linux::kernel::Kernel;
use crate::linux::kernel::mm::ADDRESSES;
use crate::linux::platform::mappings::CLOCKS;
use crate::linux::platform::platform;

/// The name of a mirror in `/proc`.
const MIRROR: &str = "/memfd:mirror";

/// Forks on request, until the engine sends a message. Returns the place of the process that gets it.
pub fn serve(mut place: &'static Place, kernel: &Kernel) -> &'static Place {
    while let Some((other, cpu)) = place.next_fork() {
        // The nursery ends and reaps all processes of nodes.
        if platform().can_unshare(kernel) && real::fork(other.own_pid()) == 0 {
            real::join_group(real::own_id());
            stay_on(cpu);
            place = other;
            // A snapshot too, or it would keep the mirrors of its parent, which go on growing.
            platform().unshare(kernel, cpu).unwrap_or_else(|_| real::exit(1));
        }
        place.end_fork();
    }
    place
}

/// Returns the bytes of a process and of its mirrors, if its maps let a fork be an independent and exact copy.
pub fn size(pid: u32) -> Option<u64> {
    let maps = fs::read_to_string(format!("/proc/{pid}/smaps")).ok().filter(|maps| are_all_copied(maps))?;
    let kibibytes = |line: &str| line.strip_prefix("Anonymous:")?.strip_suffix("kB")?.trim().parse::<u64>().ok();
    Some(1_024 * maps.lines().filter_map(kibibytes).sum::<u64>() + mirrored_bytes(pid)?)
}

/// The bytes in the mirrors of a process, mapped or not.
pub fn mirrored_bytes(pid: u32) -> Option<u64> {
    let descriptors = fs::read_dir(format!("/proc/{pid}/fd")).ok()?.flatten().map(|entry| entry.path());
    let mirrors =
        descriptors.filter(|path| fs::read_link(path).is_ok_and(|name| name.to_string_lossy().starts_with(MIRROR)));
    let blocks: u64 = mirrors.filter_map(|path| Some(fs::metadata(path).ok()?.blocks())).sum();
    Some(512 * blocks)
}

/// Each map begins with its line of `/proc/PID/maps`, and ends with its flags.
fn are_all_copied(maps: &str) -> bool {
    let clocks = format!("{CLOCKS:x}-");
    let (mut lines, is_executable) = (maps.lines(), maps.lines().any(|line| line.starts_with(&clocks)));
    while let Some(map) = lines.next() {
        let flags = lines.find_map(|line| line.strip_prefix("VmFlags:"));
        if !flags.is_some_and(|flags| is_copied(map, flags, is_executable)) {
            return false;
        }
    }
    !maps.is_empty()
}

fn is_copied(map: &str, flags: &str, is_executable: bool) -> bool {
    let has = |flag: &str| flags.split(' ').any(|known| known == flag);
    let start = map.split_once('-').and_then(|(start, _)| usize::from_str_radix(start, 16).ok());
    let is_mirror = map.contains(MIRROR);
    match start {
        // `MADV_DONTFORK` and `MADV_WIPEONFORK`. Libraries of TLS use the second one to notice a fork.
        _ if has("dc") || has("wf") => false,
        // The model knows all its maps.
        _ if is_executable => true,
        // A private map of a file could not move to another mirror without losing its stores.
        Some(start) if ADDRESSES.contains(&start) => is_mirror && has("sh"),

        _ => !is_mirror && (!has("sh") || is_own_map(map)),
    }
}

#[cfg(test)]
mod tests {
    use std::env;
    use std::hint::black_box;
    use std::process::Command;

    use super::*;
    use crate::linux::platform::mirrors;

    #[test]
    fn executable_whose_processes_are_all_in_stubs_is_copied() {
        let clocks = format!("{CLOCKS:x}-{:x} rw-s 00000000 00:01 7 {MIRROR} (deleted)", CLOCKS + 4_096);
        assert!(are_all_copied(&format!("{clocks}\nVmFlags: rd wr sh\n")));
    }

    #[test]
    fn size_has_the_used_pages_of_the_heap_and_of_mirrors() {
        // Other tests would allocate in this process too, so the test runs again in one of its own.
        let alone = ["size_has_the_used_pages", "--test-threads=1"];
        if env::args().skip(1).ne(alone) {
            let output = Command::new(env::current_exe().unwrap()).args(alone).output().unwrap();
            return assert!(String::from_utf8_lossy(&output.stdout).contains("ok. 1 passed"), "{output:?}");
        }
        let mebibytes = || size(std::process::id()).unwrap() >> 20;
        let (before, bytes) = (mebibytes(), black_box(vec![1; 32 << 20]));
        let mirror = mirrors::mirror().unwrap();
        mirror.resize(1 << 30);
        mirror.write_at(1 << 20, &bytes);
        assert!((63..=68).contains(&(mebibytes() - before)), "{before} MiB, then {}", mebibytes());
    }
}
