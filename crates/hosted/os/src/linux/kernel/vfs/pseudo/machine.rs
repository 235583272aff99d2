//! The files about the processor and the memory.

use super::{TICK_NS, View};
use crate::linux::kernel::identity::{FREE_BYTES, MEMORY_BYTES, RESIDENT_BYTES};
use crate::linux::kernel::processor;

pub fn cpuinfo(view: View<'_>) -> String {
    let (vendor, [family, model, stepping], flags) = match view.kernel.breakpoints.level {
        // The program sees the real processor, which has at least these flags.
        0 => ("GenuineIntel", [6, 6, 3], "fpu cx8 cmov clflush mmx fxsr sse sse2 syscall nx lm".into()),
        level => (processor::VENDOR, [25, 1, 1], processor::flags(level)),
    };
    format!(
        "processor\t: 0\nvendor_id\t: {vendor}\ncpu family\t: {family}\nmodel\t\t: {model}\n\
         model name\t: Simulated processor\nstepping\t: {stepping}\nmicrocode\t: 0x1\ncpu MHz\t\t: 1000.000\n\
         cache size\t: 16384 KB\nphysical id\t: 0\nsiblings\t: 1\ncore id\t\t: 0\ncpu cores\t: 1\napicid\t\t: 0\n\
         initial apicid\t: 0\nfpu\t\t: yes\nfpu_exception\t: yes\ncpuid level\t: 13\nwp\t\t: yes\nflags\t\t: {flags}\n\
         bugs\t\t:\nbogomips\t: 2000.00\nclflush size\t: 64\ncache_alignment\t: 64\n\
         address sizes\t: 46 bits physical, 48 bits virtual\npower management:\n\n"
    )
}

pub fn processors(view: View<'_>) -> String {
    if view.kernel.processor_mask() == 1 { "0\n" } else { "0-1\n" }.into()
}

pub fn meminfo(_: View<'_>) -> String {
    let used = MEMORY_BYTES - FREE_BYTES;
    let sizes = [
        ("MemTotal", MEMORY_BYTES),
        ("MemFree MemAvailable", FREE_BYTES),
        ("Buffers Cached SwapCached", 0),
        ("Active", used),
        ("Inactive", 0),
        ("Active(anon)", used),
        ("Inactive(anon) Active(file) Inactive(file) Unevictable Mlocked SwapTotal SwapFree Dirty Writeback", 0),
        ("AnonPages", used),
        ("Mapped Shmem KReclaimable Slab SReclaimable SUnreclaim KernelStack PageTables", 0),
        ("CommitLimit", MEMORY_BYTES / 2),
        ("Committed_AS", RESIDENT_BYTES),
        ("VmallocTotal", (32 << 40) - 1),
        ("VmallocUsed VmallocChunk AnonHugePages", 0),
    ];
    let sizes = self::sizes(&sizes);
    let huge = ["Total:", "Free:", "Rsvd:", "Surp:"].map(|name| format!("HugePages_{name:<13}0\n")).concat();
    format!("{sizes}{huge}Hugepagesize:       2048 kB\nHugetlb:               0 kB\n")
}

/// Returns a line for each name. The names with the same number of bytes stand together.
pub fn sizes(sizes: &[(&str, u64)]) -> String {
    let sizes = sizes.iter().flat_map(|(names, bytes)| names.split(' ').map(move |name| (name, bytes >> 10)));
    sizes.map(|(name, size)| format!("{:<16}{size:>8} kB\n", format!("{name}:"))).collect()
}

pub fn stat(view: View<'_>) -> String {
    let times = format!("{} 0 0 {} 0 0 0 0 0 0", view.busy_ns() / TICK_NS, idle_ns(view) / TICK_NS);
    let boot = view.kernel.machine.base.time.wall_ns.saturating_sub(view.uptime_ns()) / 1_000_000_000;
    format!(
        "cpu  {times}\ncpu0 {times}\nintr 0\nctxt 0\nbtime {boot}\nprocesses {}\nprocs_running 1\nprocs_blocked 0\n\
         softirq 0 0 0 0 0 0 0 0 0 0 0\n",
        view.kernel.last_thread
    )
}

pub fn uptime(view: View<'_>) -> String {
    let seconds = |ns: u64| format!("{}.{:02}", ns / TICK_NS / 100, ns / TICK_NS % 100);
    format!("{} {}\n", seconds(view.uptime_ns()), seconds(idle_ns(view)))
}

pub fn loadavg(view: View<'_>) -> String {
    format!("0.00 0.00 0.00 1/{} {}\n", view.threads(), view.kernel.last_thread)
}

/// Hierarchy 0 tells that a controller belongs to version 2.
pub fn cgroups(_: View<'_>) -> String {
    let lines = ["cpuset", "cpu", "cpuacct", "blkio", "memory", "pids"].map(|name| format!("{name}\t0\t1\t1\n"));
    format!("#subsys_name\thierarchy\tnum_cgroups\tenabled\n{}", lines.concat())
}

pub fn cgroup_cpu(view: View<'_>) -> String {
    let busy = view.busy_ns() / 1000;
    format!("usage_usec {busy}\nuser_usec {busy}\nsystem_usec 0\nnr_periods 0\nnr_throttled 0\nthrottled_usec 0\n")
}

/// Writes a UUID of version 4, which fixes six of the bits.
pub fn uuid(bits: u128) -> String {
    let hex = format!("{:032x}", bits & !(0xf << 76 | 0b11 << 62) | 4 << 76 | 0b10 << 62);
    format!("{}-{}-{}-{}-{}\n", &hex[..8], &hex[8..12], &hex[12..16], &hex[16..20], &hex[20..])
}

fn idle_ns(view: View<'_>) -> u64 {
    view.uptime_ns().saturating_sub(view.busy_ns())
}

#[cfg(test)]
mod tests {
    #[test]
    fn uuid_has_the_bits_of_version_4() {
        assert_eq!(super::uuid(u128::MAX), "ffffffff-ffff-4fff-bfff-ffffffffffff\n");
        assert_eq!(super::uuid(0), "00000000-0000-4000-8000-000000000000\n");
    }
}
