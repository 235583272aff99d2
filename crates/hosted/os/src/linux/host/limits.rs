//! The resource limits of the real machine. A program must never be blamed for one.

use super::real;

/// Each resource with its option of `ulimit`, the bytes of one unit there, and the value from which it is no obstacle.
const LIMITS: [(u32, char, u64, u64); 6] = [
    (libc::RLIMIT_AS, 'v', 1_024, u64::MAX),
    (libc::RLIMIT_DATA, 'd', 1_024, u64::MAX),
    (libc::RLIMIT_FSIZE, 'f', 1_024, u64::MAX),
    (libc::RLIMIT_CPU, 't', 1, u64::MAX),
    (libc::RLIMIT_NPROC, 'u', 1, 8_192),
    (libc::RLIMIT_NOFILE, 'n', 1, 1_024),
];

/// The exit code of a real process to which the machine has refused a process or a thread: `EX_OSERR`.
pub const REFUSED: u8 = 71;

/// Returns the limits of this process that are low enough to matter, such as `ulimit -v 64000000`.
pub fn host_limits() -> Vec<String> {
    let low = LIMITS.into_iter().filter(|(resource, .., ample)| soft(*resource) < *ample);
    low.map(|(resource, option, unit, _)| format!("ulimit -{option} {}", soft(resource) / unit)).collect()
}

/// The soft limit of this real process.
pub fn soft(resource: u32) -> u64 {
    let mut limit = [u64::MAX; 2];
    // SAFETY: the limit lives during the call.
    unsafe { real::call(libc::SYS_getrlimit, [resource as usize, limit.as_mut_ptr() as usize, 0, 0, 0, 0]) };
    limit[0]
}

/// Whether a limit can be the reason why the real kernel refuses a map.
pub fn limits_memory() -> bool {
    [libc::RLIMIT_AS, libc::RLIMIT_DATA].into_iter().any(|resource| soft(resource) < u64::MAX)
}
