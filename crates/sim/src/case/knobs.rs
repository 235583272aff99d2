//! The knobs of the harness. Their names begin with `sim.`, and a case may lack them.
//!
//! A missing one has the value that turns its fault or choice off. So a new knob leaves each stored case as it was. A name keys the
//! random draw of its knob, so it never changes. A test compares the table with `docs/reference/knobs.md`.

use super::labels::is_reserved;
use crate::case::parts::{CrashModel, ThreadSchedule};
use crate::vocabulary::PPM;

/// The description of one knob.
#[derive(Clone, Copy, Debug)]
pub struct Row {
    /// The name.
    pub name: &'static str,
    /// The text of its doc comment, in Markdown. Each line begins with a space.
    pub meaning: &'static str,
    /// Which cases have it.
    pub scope: Scope,
    /// Its value in a case without it.
    pub off: u64,
    /// The highest value of any case. Without it, the range of the scenario applies.
    pub(crate) max: Option<u64>,
    /// Whether the shrinker tries simpler values. Most knobs select a behaviour, and no behaviour is simpler than another.
    pub(crate) is_shrunk: bool,
    /// Whether the boot seed draws it, because a running cluster cannot change it.
    pub(crate) is_of_boot: bool,
    /// What a case with a value above 0 needs, if its scenario lacks the knob.
    pub(crate) needs: Option<&'static str>,
}

/// The cases that have a knob.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Scope {
    /// Each fresh case has it.
    Every,
    /// Any case may have it, although its scenario does not declare it.
    Free,
    /// Only the cases of a scenario that declares it.
    Declared,
}

const DEFAULT: Row = Row {
    name: "",
    meaning: "",
    scope: Scope::Declared,
    off: 0,
    max: None,
    is_shrunk: false,
    is_of_boot: false,
    needs: None,
};

/// Declares a constant and a [`Row`] for each knob. The braces have the fields that differ from `DEFAULT`.
macro_rules! knobs {
    ($($(#[doc = $doc:literal])+ $constant:ident = $name:literal { $($field:ident: $value:expr),* })*) => {
        $($(#[doc = $doc])+ pub const $constant: &str = $name;)*

        /// All knobs of the harness.
        pub static TABLE: &[Row] = &[$(Row { name: $name, meaning: concat!($($doc),+), $($field: $value,)* ..DEFAULT }),*];
    };
}

const MINUTE_NS: u64 = 60_000_000_000;
const ALWAYS: u64 = PPM as u64;

/// The wall clock at the start of a run without [`DATE_S`]. It is far from 0, so code that confuses both clocks fails.
pub const DATE_DEFAULT_S: u64 = 1_700_000_000;

/// The end of the year 2199. Many programs count nanoseconds in 63 bits, which last until 2262.
pub const DATE_MAX_S: u64 = 7_258_118_399;

/// The most that a wall clock is behind in a run with [`DATE_S`]. So what was issued this long before the date is always valid.
pub const DATE_LAG_MAX_S: u64 = 3_600;

/// The highest value of [`MAP_KEYS`]. Each client reads each key after the heal.
pub const MAP_KEYS_MAX: u64 = 32;

/// The highest value of [`BULK_BYTES`].
pub const BULK_BYTES_MAX: u64 = 1 << 20;

knobs! {
    /// The time for which each call keeps a process busy.
    SERVICE_NS = "sim.service_ns" { scope: Scope::Every, max: Some(MINUTE_NS), is_shrunk: true }
    /// The duration of a sync.
    SYNC_NS = "sim.sync_ns" { scope: Scope::Every, max: Some(MINUTE_NS), is_shrunk: true }
    /// The chance that an unsynced write survives a crash.
    UNSYNCED_KEPT_PPM = "sim.unsynced_kept_ppm" { scope: Scope::Every, off: ALWAYS, max: Some(ALWAYS), is_shrunk: true }
    /// Selects `settings.crash_model`: 1 is ext4, and 2 is POSIX. At 0, changes of names survive in order, a sync of any directory syncs all names, and
    /// a sync of a file does not sync its name.
    CRASH_MODEL = "sim.crash_model" { max: Some(CrashModel::Posix.to_knob()) }
    /// At 1, names are durable after 5 s without a sync, and data after 35 s. The crash model of POSIX ignores it.
    WRITEBACK = "sim.writeback" { scope: Scope::Free, max: Some(1) }
    /// At 1, a commit of the journal of ext4 saves no append: neither one to the last block of a file, nor one to a truncated file that
    /// is still open.
    DELAYED_APPENDS = "sim.delayed_appends" { scope: Scope::Free, max: Some(1) }
    /// The wall clock at the start of the run, in seconds since 1970. No jump then puts a clock more than an hour behind. At 0 the run
    /// begins on 14 November 2023.
    DATE_S = "sim.date_s" { scope: Scope::Free, max: Some(DATE_MAX_S), is_of_boot: true }
    /// At 1, the heal ends the stalls of disks only in its core. The system must then replace a leader that is alive and cannot write.
    LASTING_STALLS = "sim.lasting_stalls" { is_shrunk: true }
    /// The time from `SIGTERM` to the kill. At 0 it is 2 s.
    GRACE_NS = "sim.grace_ns" {}
    /// The time after the heal in which clients may finish their work. A case keeps its value when its scenario gets another one.
    FINISH_NS = "sim.finish_ns" { max: Some(u64::MAX) }
    /// The version in which the nodes begin, counted back from the newest one.
    VERSIONS_BEHIND = "sim.versions_behind" { is_of_boot: true }
    /// In a heavy seed, the time between two operations of a client.
    HEAVY_INTERVAL_MS = "sim.heavy_interval_ms" { scope: Scope::Free }
    /// In a heavy seed, the size of the values.
    VALUE_BYTES = "sim.value_bytes" { scope: Scope::Free, is_shrunk: true }
    /// Selects the mix of operations for clients with a model. At 0, no kind of operation is rarer than usual or left out.
    OPERATION_MIX = "sim.operation_mix" { max: Some(u64::MAX) }
    /// The number of keys that the clients of a map use. At 0 there are three.
    MAP_KEYS = "sim.map_keys" { max: Some(MAP_KEYS_MAX) }
    /// The size of the bulk data that a built-in client adds to some of its writes.
    BULK_BYTES = "sim.bulk_bytes" { max: Some(BULK_BYTES_MAX), is_shrunk: true }
    /// In a Redis Cluster, the built-in client adds this number to its keys, which moves them to other shards. At 0 it adds none.
    KEY_SUFFIX = "sim.key_suffix" { max: Some(u64::MAX), is_of_boot: true }
    /// The time that a test suite took without faults when the case was drawn. Only the cases of a scenario with a suite have it.
    FIXED_LOAD_MS = "sim.suite_ms" {
        max: Some(u64::MAX),
        needs: Some("the suite with which it was found: give the key `suite` or --suite")
    }
    /// The limit for the delays that a fresh seed of `squall test` adds between two results of tests.
    MAX_STALL_NS = "sim.max_stall_ns" { max: Some(u64::MAX) }
    /// At 1, these delays include what Linux hardly ever does: split writes on loopback, and spurious wake-ups.
    RARE_DELAYS = "sim.rare_delays" { max: Some(1) }
    /// At 1, the sweep injects no error responses.
    WITHOUT_ERROR_RESPONSE = "sim.without.error_response" { max: Some(1), is_of_boot: true }
    /// At 1, the sweep truncates no response.
    WITHOUT_TRUNCATED_RESPONSE = "sim.without.truncated_response" { max: Some(1), is_of_boot: true }
    /// At 1, the sweep drops no connection silently.
    WITHOUT_SILENT_CONNECTION = "sim.without.silent_connection" { max: Some(1), is_of_boot: true }
    /// At 1, no client vanishes, in seeds or in the sweep.
    WITHOUT_VANISHING_CLIENT = "sim.without.vanishing_client" { max: Some(1), is_of_boot: true }
    /// At 1, the sweep does not repeat a fault within a run.
    WITHOUT_REPETITION = "sim.without.repetition" { max: Some(1), is_of_boot: true }
    /// At 1, the sweep has no delay or pause of a second.
    WITHOUT_SHORT_DELAY = "sim.without.short_delay" { max: Some(1), is_of_boot: true }
    /// At 1, the sweep has no delay or pause of a minute.
    WITHOUT_LONG_DELAY = "sim.without.long_delay" { max: Some(1), is_of_boot: true }
    /// At 1, the sweep does not step all wall clocks together.
    WITHOUT_CLOCK_STEP = "sim.without.clock_step" { max: Some(1), is_of_boot: true }
    /// Selects `settings.thread_schedule`: 1 is a random walk, 2 and 3 are PCT with that depth, and 4 is starvation. At 0, a
    /// thread gives way at one of eight system calls, and no switch is recorded.
    THREAD_SCHEDULE = "sim.schedule" { max: Some(ThreadSchedule::Starvation.to_knob()) }
    /// The virtual processor of executables: 3 is x86-64-v3. At 0 they see the real one.
    PROCESSOR_LEVEL = "sim.processor_level" { max: Some(4), is_of_boot: true }

    /// The chance that a stop of a running process begins with `SIGTERM`.
    SIGTERM_PPM = "sim.os.sigterm_ppm" {}
    /// The chance that a stop kills only one child, if the process has children.
    KILL_CHILD_PPM = "sim.os.kill_child_ppm" {}
    /// The chance that a pause suspends only the process, and not its whole machine.
    SIGSTOP_PPM = "sim.os.sigstop_ppm" {}
    /// The chance that a pause ends with `SIGCONT`.
    SIGCONT_PPM = "sim.os.sigcont_ppm" {}
    /// The chance that bytes for another host arrive in several segments.
    SPLIT_PPM = "sim.os.split_ppm" {}
    /// The chance that a non-blocking write to another host accepts only a part.
    SHORT_WRITE_PPM = "sim.os.short_write_ppm" {}
    /// The chance that a futex wait returns without a wake-up.
    SPURIOUS_WAKE_PPM = "sim.os.spurious_wake_ppm" {}
    /// The chance that a futex wakes another thread than the oldest waiter.
    WAKE_ORDER_PPM = "sim.os.wake_order_ppm" {}
    /// The chance that a thread of an executable is preempted at an armed breakpoint.
    PREEMPTION_PPM = "sim.os.preemption_ppm" {}
    /// The longest time by which a timeout ends late.
    TIMER_SLACK_NS = "sim.os.timer_slack_ns" {}
    /// The chance that the names in a directory come in a random order.
    LISTING_PPM = "sim.os.listing_ppm" {}
    /// The chance that a call fails or is short during `io_error` or `no_space`.
    DISK_ERROR_PPM = "sim.os.disk_error_ppm" {}
    /// The chance that `io_error` or `no_space` ends right after a call has failed.
    DISK_RECOVERY_PPM = "sim.os.disk_recovery_ppm" {}
    /// The chance that a process finds the pages in the cache that its predecessor could not write back.
    FAILED_PAGES_PPM = "sim.os.failed_pages_ppm" {}
    /// At 1, threads also switch within the code of a program. Only an instrumented build can run such a case.
    INSTRUMENTED = "sim.os.instrumented" { scope: Scope::Free, needs: Some("the build of `cargo squall --instrument`") }
}

/// Begins the name of a knob that removes some faults from the sweep. The rest of the name is their word in `faults.without`.
pub const WITHOUT_PREFIX: &str = "sim.without.";

/// Begins the name of a choice: a knob for a behaviour that the operating system may have or not. 0 turns it off.
///
/// If its range begins at 0, it is off in a third of the seeds. The shrinker turns it off unless the failure needs it. Reports show
/// the [count](crate::Io::count) under its name.
pub const CHOICE_PREFIX: &str = "sim.os.";

/// Real supervisors wait for 10 to 90 s between SIGTERM and SIGKILL, but few runs are that long.
pub const DEFAULT_GRACE_NS: u64 = 2_000_000_000;

/// Returns the knobs that a case may have although its scenario does not declare them.
pub fn free_knobs() -> impl Iterator<Item = &'static str> {
    with_scope(Scope::Free).map(|row| row.name)
}

pub(crate) fn with_scope(scope: Scope) -> impl Iterator<Item = &'static Row> {
    TABLE.iter().filter(move |row| row.scope == scope)
}

/// Returns the row of a knob, unless it belongs to the tested system.
pub(crate) fn row(name: &str) -> Option<&'static Row> {
    if is_reserved(name) { TABLE.iter().find(|row| row.name == name) } else { None }
}

/// Returns the highest value that any case may give to a knob, if the harness decides it. The range of a choice limits only fresh
/// seeds: a scenario that turns one off must still run its stored cases.
pub(crate) fn max(name: &str) -> Option<u64> {
    match is_choice(name) {
        true => Some(if name.ends_with("_ppm") { ALWAYS } else { u64::MAX }),
        false => row(name)?.max,
    }
}

/// Whether the shrinker tries simpler values of a knob.
pub fn is_shrunk(name: &str) -> bool {
    !is_choice(name) && row(name).is_none_or(|row| row.is_shrunk)
}

/// Whether a knob is a [choice](CHOICE_PREFIX).
pub fn is_choice(name: &str) -> bool {
    name.starts_with(CHOICE_PREFIX)
}
