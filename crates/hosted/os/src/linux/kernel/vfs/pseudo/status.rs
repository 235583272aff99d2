//! The state of a process or thread, as `ps` reads it.

use std::borrow::Cow;

use super::{TICK_NS, View};
use crate::linux::kernel::credentials::{Credentials, Ids};
use crate::linux::kernel::family::Zombie;
use crate::linux::kernel::files::encoding::path_text;
use crate::linux::kernel::identity::{PROCESS_ID, RESIDENT_BYTES, UPTIME_NS};
use crate::linux::kernel::mm::{FirstStack, PAGE_LEN, Region};
use crate::linux::kernel::process::signals::{SIGNAL_MAX, bit};
use crate::linux::kernel::process::threads::{Awaited, Thread, ThreadId};
use crate::linux::kernel::process::{Command, Process, Ties};

const VIRTUAL_BYTES: u64 = 4 * RESIDENT_BYTES;
const NAME_LEN_MAX: usize = 15;
/// The name and the unit, by the number of the resource.
const LIMITS: [(&str, &str); 16] = [
    ("cpu time", "seconds"),
    ("file size", "bytes"),
    ("data size", "bytes"),
    ("stack size", "bytes"),
    ("core file size", "bytes"),
    ("resident set", "bytes"),
    ("processes", "processes"),
    ("open files", "files"),
    ("locked memory", "bytes"),
    ("address space", "bytes"),
    ("file locks", "locks"),
    ("pending signals", "signals"),
    ("msgqueue size", "bytes"),
    ("nice priority", ""),
    ("realtime priority", ""),
    ("realtime timeout", "us"),
];

/// A thread, or a process by its first thread.
pub struct Task<'a> {
    pub view: View<'a>,
    pub process: &'a Process,
    pub thread: ThreadId,
}

impl Task<'_> {
    pub fn command(&self) -> Cow<'_, Command> {
        self.process
            .command
            .as_ref()
            .map_or_else(|| Cow::Owned((self.view.kernel.hooks.linked_command)()), Cow::Borrowed)
    }

    /// None for a zombie. If the first thread has ended, the next one stands for the process.
    fn own(&self) -> Option<&Thread> {
        self.process.threads.alive.range(self.thread..).next().map(|(_, thread)| thread)
    }

    fn zombie(&self) -> Option<&Zombie> {
        self.view.kernel.zombies.iter().find(|zombie| zombie.process.ties.id == self.thread)
    }

    pub fn name(&self) -> String {
        if self.thread == PROCESS_ID && self.process.command.is_none() {
            let command = self.command();
            let name = command.executable.rsplit('/').next().unwrap_or_default();
            return name[..name.floor_char_boundary(NAME_LEN_MAX)].to_owned();
        }
        let name = self.own().map(Thread::comm).or(self.zombie().map(|zombie| zombie.name)).unwrap_or_default();
        path_text(&name).trim_end_matches('\0').into()
    }

    fn state(&self) -> &'static str {
        match self.process.threads.wait_of(self.thread).map(|wait| wait.on) {
            _ if !self.process.threads.alive.contains_key(&self.thread) => "Z (zombie)",
            None | Some(Awaited::Turn | Awaited::Slice | Awaited::Input) => "R (running)",
            Some(Awaited::Sync(_) | Awaited::Memory(_)) => "D (disk sleep)",
            Some(_) => "S (sleeping)",
        }
    }

    /// The bytes of these regions. The model does not know those of a linked program.
    fn bytes(&self, counts: fn(&Region) -> bool) -> Option<u64> {
        let regions = self.process.space.regions();
        let sum = regions.from(0).filter(|(_, region)| counts(region)).map(|(own, _)| own.len() as u64).sum();
        (self.process.command.is_some() || !self.process.is_alive()).then_some(sum)
    }

    /// The virtual size, the resident size, and that of the data.
    fn sizes(&self) -> [u64; 3] {
        let all = self.bytes(|_| true).unwrap_or(VIRTUAL_BYTES);
        [all, all.min(RESIDENT_BYTES), self.bytes(Region::is_data).unwrap_or(RESIDENT_BYTES)]
    }

    /// The signals that are pending for the thread and for the process, and those that are blocked, ignored and caught.
    fn signals(&self) -> [u64; 5] {
        let signals = &self.process.signals;
        let pending =
            |thread| signals.queued().iter().filter(|it| it.thread == thread).fold(0, |set, it| set | bit(it.number));
        let with = |is_meant: fn(usize) -> bool| {
            (1..=SIGNAL_MAX).filter(|it| is_meant(signals.action(*it).handler)).map(bit).sum()
        };
        let blocked = self.own().map_or(0, |thread| thread.mask);
        [
            pending(Some(self.thread)),
            pending(None),
            blocked,
            with(|it| it == libc::SIG_IGN),
            with(|it| it > libc::SIG_IGN),
        ]
    }
}

fn pages(bytes: u64) -> u64 {
    bytes / PAGE_LEN as u64
}

pub fn statm(task: &Task<'_>) -> String {
    let [all, resident, data] = task.sizes().map(pages);
    format!("{all} {resident} 0 0 0 {data} 0\n")
}

pub fn limits(Task { process, .. }: &Task<'_>) -> String {
    let line = |name: &str, soft: &str, hard: &str, unit: &str| {
        let width = if unit.is_empty() { 0 } else { 10 };
        format!("{name:<25} {soft:<20} {hard:<20} {unit:<width$}\n")
    };
    let lines = LIMITS.iter().zip(process.limits).map(|((name, unit), limits)| {
        let [soft, hard] = limits.map(|limit| if limit == u64::MAX { "unlimited".into() } else { limit.to_string() });
        line(&format!("Max {name}"), &soft, &hard, unit)
    });
    line("Limit", "Soft Limit", "Hard Limit", "Units") + &lines.collect::<String>()
}

/// The 52 fields of `proc_pid_stat(5)`. The first thread shows the processor time of all.
pub fn stat(task @ &Task { process, thread, .. }: &Task<'_>) -> String {
    let (name, state, threads) = (task.name(), &task.state()[..1], process.threads.alive.len().max(1));
    let (own_ns, nice, policy) = task.own().map_or((0, 0, 0), |own| (own.busy_ns, own.nice, own.policy & 0xff));
    let busy_ns = if thread == process.ties.id { process.busy_ns } else { own_ns };
    let [busy, of_children, started] =
        [busy_ns, process.children_ns, UPTIME_NS + process.started_ns].map(|ns| ns / TICK_NS);
    let (Ties { parent, group, session, .. }, [size, resident, _]) = (process.ties, task.sizes());
    let (priority, resident, resident_max) = (20 + nice, pages(resident), process.limit(libc::RLIMIT_RSS));
    let [pending, _, blocked, ignored, caught] = task.signals().map(|set| set & 0x7fff_ffff);
    let FirstStack { pointer, texts: [arguments, variables, end], .. } = process.space.usage().first_stack;
    let (exit_signal, status) = (process.exit_signal, task.zombie().map_or(0, Zombie::status));
    format!(
        "{thread} ({name}) {state} {parent} {group} {session} 0 -1 4194304 0 0 0 0 {busy} 0 {of_children} 0 \
         {priority} {nice} {threads} 0 {started} {size} {resident} {resident_max} 0 0 {pointer} 0 0 \
         {pending} {blocked} {ignored} {caught} 0 0 0 {exit_signal} 0 0 {policy} 0 0 0 0 0 0 \
         {arguments} {variables} {variables} {end} {status}\n"
    )
}

pub fn status(task @ &Task { process, thread, .. }: &Task<'_>) -> String {
    let size = |bytes: u64| format!("{:>8} kB", bytes >> 10);
    let slots = process.descriptors().map(|(number, _)| number.unsigned_abs() + 1).fold(64, u32::max);
    let [signals_max, _] = process.limits[libc::RLIMIT_SIGPENDING as usize];
    let Credentials { user, group, groups, capabilities, .. } = &process.credentials;
    let ids = |Ids { real, effective, saved, files }: &Ids| format!("{real}\t{effective}\t{saved}\t{files}");
    let ([all, resident, data], set) = (task.sizes(), |set: u64| format!("{set:016x}"));
    let [pending, shared, blocked, ignored, caught] = task.signals().map(set);
    let fields = [
        ("Name", task.name()),
        ("Umask", format!("{:04o}", process.umask)),
        ("State", task.state().into()),
        ("Tgid", process.ties.id.to_string()),
        ("Ngid", "0".into()),
        ("Pid", thread.to_string()),
        ("PPid", process.ties.parent.to_string()),
        ("TracerPid", "0".into()),
        ("Uid", ids(user)),
        ("Gid", ids(group)),
        ("FDSize", slots.next_power_of_two().to_string()),
        ("Groups", groups.iter().map(u32::to_string).collect::<Vec<_>>().join(" ") + " "),
        ("NStgid", process.ties.id.to_string()),
        ("NSpid", thread.to_string()),
        ("NSpgid", process.ties.group.to_string()),
        ("NSsid", process.ties.session.to_string()),
        ("VmPeak VmSize", size(all)),
        ("VmLck VmPin", size(0)),
        ("VmHWM VmRSS RssAnon", size(resident)),
        ("RssFile RssShmem", size(0)),
        ("VmData", size(data)),
        ("VmStk VmExe VmLib VmPTE VmSwap HugetlbPages", size(0)),
        ("Threads", process.threads.alive.len().max(1).to_string()),
        ("SigQ", format!("{}/{signals_max}", process.signals.queued().len())),
        ("SigPnd", pending),
        ("ShdPnd", shared),
        ("SigBlk", blocked),
        ("SigIgn", ignored),
        ("SigCgt", caught),
        ("CapInh", set(capabilities.inheritable)),
        ("CapPrm", set(capabilities.permitted)),
        ("CapEff", set(capabilities.effective)),
        ("CapBnd", set(capabilities.bounding)),
        ("CapAmb", set(capabilities.ambient)),
        ("NoNewPrivs", u8::from(task.own().is_some_and(|own| own.has_no_new_privileges)).to_string()),
        ("Seccomp", "0".into()),
        ("Cpus_allowed", "1".into()),
        ("Cpus_allowed_list", "0".into()),
        ("Mems_allowed", "1".into()),
        ("Mems_allowed_list voluntary_ctxt_switches nonvoluntary_ctxt_switches", "0".into()),
    ];
    fields.iter().flat_map(|(names, value)| names.split(' ').map(move |name| format!("{name}:\t{value}\n"))).collect()
}
