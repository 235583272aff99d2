//! The knobs of the harness. Their names begin with `sim.`, and a case may lack them.
//!
//! A missing one has the value that turns its fault or choice off. So a new knob leaves each stored case as it was.

use std::collections::BTreeMap;
use std::ops::RangeInclusive;

use crate::case::crash_model::{CRASH_MODEL, CrashModel, WRITEBACK};
use crate::case::schedule::{DROPPED_SWITCHES, INSTRUMENTED, THREAD_SCHEDULE, ThreadSchedule};
use crate::case::spec::{FINISH_NS, Knob, Spec};
use crate::case::style::{BOOT_SEED, HEAVY_INTERVAL_MS, PLAN_STYLE, PlanStyle, VALUE_BYTES, WARM_UP_NS};
use crate::vocabulary::PPM;

pub(super) const PREFIX: &str = "sim.";

/// Begins the name of a choice: a knob for a behaviour that the operating system may have or not. 0 turns it off.
///
/// If its range begins at 0, it is off in a third of the seeds. The shrinker turns it off unless the failure needs it. Reports show
/// the [count](crate::Io::count) under its name.
pub const CHOICE_PREFIX: &str = "sim.os.";

/// Begins the [counted](crate::Io::count) label of a system call that a program tried, and that the simulated kernel lacks.
pub const ABSENT_PREFIX: &str = "sim.absent.";

/// Begins the counted label of a limit at which a call of a program has failed. The rest describes the limit.
pub const LIMIT_PREFIX: &str = "sim.limit.";

/// Begins a counted label that tells which process has counted another one, such as `sim.on.n1.sim.absent.ptrace`.
pub const PROCESS_PREFIX: &str = "sim.on.";

/// The choice with the chance that a stop of a running process begins with [`Signal::Terminate`](crate::Signal::Terminate).
pub const SIGTERM_PPM: &str = "sim.os.sigterm_ppm";

/// The choice with the chance that a pause only [suspends](crate::Io::is_suspended) the process, and not its whole machine.
pub const SIGSTOP_PPM: &str = "sim.os.sigstop_ppm";

/// The choice with the chance that a pause ends with [`Signal::Continue`](crate::Signal::Continue).
pub const SIGCONT_PPM: &str = "sim.os.sigcont_ppm";

/// The choice with the chance that a stop is only a [`Signal::KillChild`](crate::Signal::KillChild), if the process has children.
pub const KILL_CHILD_PPM: &str = "sim.os.kill_child_ppm";

/// The knob with the virtual processor of executables: 3 is x86-64-v3. Without it, or at 0, they see the real one.
pub const PROCESSOR_LEVEL: &str = "sim.processor_level";

/// The knob with the time from SIGTERM to the kill, in nanoseconds. Without it, or at 0, the time is 2 s.
pub const GRACE_NS: &str = "sim.grace_ns";

/// The knob with which the heal ends the stalls of disks only in its core, if it is 1. The system must then replace a leader that is
/// alive and cannot write.
pub const LASTING_STALLS: &str = "sim.lasting_stalls";

/// The prefix of knobs that only record a hash of an input, such as an executable. A case may have any of them, with any value.
pub const FINGERPRINT_PREFIX: &str = "sim.fingerprint.";

/// The prefix of knobs that a run has [learned](crate::repeat_with_knob). A case may have any of them, with any value.
pub const LEARNED_PREFIX: &str = "sim.learned.";

/// The prefix of knobs with the hash of a real file that the run has read, or 0 if it was missing. They do not change a run.
pub const INPUT_PREFIX: &str = "sim.input.";

/// The knob with which nodes see the folder of their scenario file at a fixed path, if it is 1.
pub const FIXED_FOLDER: &str = "sim.fixed_folder";

/// The knob with which the vDSO of executables also serves `gettimeofday`, `time` and the coarse, raw and boot clocks, if it is 1.
pub const FULL_VDSO: &str = "sim.full_vdso";

/// Begins the name of an assertion of a program. It is a property or a coverage goal that only a run declares.
pub const ASSERTION_PREFIX: &str = "assert.";

const MINUTE_NS: u64 = 60_000_000_000;

/// The chance of an unsynced write to survive a crash.
pub(crate) const UNSYNCED_KEPT_PPM: &str = "sim.unsynced_kept_ppm";

/// The engine's own knobs. Expansion draws from far narrower ranges.
pub(crate) const ENGINE_KNOBS: [Declared<'static>; 3] = [
    Declared { name: "sim.service_ns", values: 0..=MINUTE_NS, off: Some(0) },
    Declared { name: "sim.sync_ns", values: 0..=MINUTE_NS, off: Some(0) },
    Declared { name: UNSYNCED_KEPT_PPM, values: 0..=PPM as u64, off: Some(PPM as u64) },
];

/// Any case may have this knob. Only a scenario that declares it gives it to its fresh cases.
const CRASH_MODELS: Declared<'static> =
    Declared { name: CRASH_MODEL, values: 0..=CrashModel::Posix.to_knob(), off: Some(0) };

const PLAN_STYLES: Declared<'static> =
    Declared { name: PLAN_STYLE, values: 0..=PlanStyle::Heavy.to_knob(), off: Some(0) };

/// Some of the [`free_knobs`]. Its length is a part of its released type.
pub const FREE_KNOBS: [&str; 3] = [CRASH_MODEL, DROPPED_SWITCHES, INSTRUMENTED];

/// Returns the knobs that a case may have although its scenario does not declare them.
pub fn free_knobs() -> impl Iterator<Item = &'static str> {
    FREE_KNOBS.into_iter().chain([PLAN_STYLE, WARM_UP_NS, BOOT_SEED, WRITEBACK, HEAVY_INTERVAL_MS, VALUE_BYTES])
}

/// A knob that the cases of a scenario have.
pub(crate) struct Declared<'a> {
    pub(crate) name: &'a str,
    pub(crate) values: RangeInclusive<u64>,
    /// Its value in a case without it. A knob of the tested system has none.
    pub(crate) off: Option<u64>,
}

impl Declared<'_> {
    fn allows(&self, value: u64) -> bool {
        self.values.contains(&value) || self.off == Some(value)
    }
}

/// Whether a knob is a [choice](CHOICE_PREFIX).
pub(crate) fn is_choice(name: &str) -> bool {
    name.starts_with(CHOICE_PREFIX)
}

/// Whether a knob is a [fingerprint](FINGERPRINT_PREFIX).
fn is_fingerprint(name: &str) -> bool {
    name.starts_with(FINGERPRINT_PREFIX)
}

/// Whether a run has [learned](LEARNED_PREFIX) a knob.
pub(crate) fn is_learned(name: &str) -> bool {
    name.starts_with(LEARNED_PREFIX)
}

/// Whether a knob has its value from a file or from a run, and not from the seed.
pub(crate) fn is_recorded(name: &str) -> bool {
    is_fingerprint(name) || is_learned(name) || name.starts_with(INPUT_PREFIX)
}

impl Spec {
    /// Whether the scenario runs executables.
    #[doc(hidden)]
    pub fn has_executables(&self) -> bool {
        self.knobs.iter().any(|knob| is_fingerprint(&knob.name))
    }
}

/// Returns the values that a case may give to a knob. The range of a choice limits only fresh seeds: a scenario that turns one off
/// must still run its stored cases.
fn allowed(knob: &Knob) -> RangeInclusive<u64> {
    match knob.name.as_str() {
        FINISH_NS => 0..=u64::MAX,
        CRASH_MODEL => CRASH_MODELS.values,
        WRITEBACK | FIXED_FOLDER | FULL_VDSO => 0..=1,
        PROCESSOR_LEVEL => 0..=4,
        THREAD_SCHEDULE => 0..=ThreadSchedule::Starvation.to_knob(),
        name if is_choice(name) && name.ends_with("_ppm") => 0..=u64::from(PPM),
        name if is_choice(name) => 0..=u64::MAX,
        _ => knob.values.clone(),
    }
}

/// The knobs of one scenario.
pub(crate) struct Knobs<'a>(Vec<Declared<'a>>);

impl<'a> Knobs<'a> {
    /// Layers above the engine declare their knobs in the `Spec`. 0 turns each of them off.
    pub(crate) fn of(spec: &'a Spec) -> Knobs<'a> {
        let own = spec.knobs.iter().filter(|knob| !is_fingerprint(&knob.name)).map(|knob| Declared {
            name: &knob.name,
            values: allowed(knob),
            off: knob.name.starts_with(PREFIX).then_some(0),
        });
        Knobs(own.chain(ENGINE_KNOBS).collect())
    }

    /// Returns the reason why these values do not fit.
    pub(crate) fn refusal(&self, values: &BTreeMap<String, u64>) -> Option<String> {
        let mut absent = self.absent(values).peekable();
        // The search is slow, and shrinking validates thousands of short runs.
        let is_suspect = absent.peek().is_some() || values.len() > self.0.len();
        let is_free = |name: &str| free_knobs().any(|free| free == name) || is_recorded(name);
        let unknown =
            values.keys().find(|name| is_suspect && !is_free(name) && self.0.iter().all(|knob| knob.name != *name));
        let outside = |knob @ Declared { name, values: range, .. }: &Declared<'_>| {
            let value = values.get(*name).filter(|value| !knob.allows(**value))?;
            Some(format!("knob `{name}` is {value}: expected {} to {}", range.start(), range.end()))
        };
        let lacks_build = is_suspect
            && values.get(INSTRUMENTED).is_some_and(|value| *value > 0)
            && self.0.iter().all(|knob| knob.name != INSTRUMENTED);
        unknown
            .map(|name| format!("unknown knob `{name}`"))
            .or_else(|| lacks_build.then(|| "the case needs the build of `cargo squall --instrument`".to_owned()))
            .or_else(|| absent.find(|knob| knob.off.is_none()).map(|knob| format!("knob `{}` is missing", knob.name)))
            .or_else(|| self.0.iter().find_map(outside))
            .or_else(|| [CRASH_MODELS, PLAN_STYLES].iter().find_map(outside))
    }

    /// Adds the missing knobs to values that fit.
    pub(crate) fn complete(&self, values: &mut BTreeMap<String, u64>) {
        let recorded = values.keys().filter(|name| is_recorded(name)).count();
        let free = free_knobs().filter(|name| values.contains_key(*name)).count();
        if values.len() < self.0.len() + free + recorded {
            for knob in &self.0 {
                knob.off.into_iter().for_each(|off| _ = values.entry(knob.name.to_owned()).or_insert(off));
            }
        }
    }

    /// Whether a case may give this value to a knob.
    pub(crate) fn allows(&self, name: &str, value: u64) -> bool {
        self.0.iter().filter(|knob| knob.name == name).all(|knob| knob.allows(value))
    }

    fn absent(&self, values: &BTreeMap<String, u64>) -> impl Iterator<Item = &Declared<'a>> {
        self.0.iter().filter(|knob| !values.contains_key(knob.name))
    }
}
