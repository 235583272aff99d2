//! The choices of the simulated Linux, as knobs of a case.

use std::ops::RangeInclusive;

use campaign::Builder;
use os::choice::Choice;
use os::message::Behaviour;
use sim::knobs::{
    DISK_ERROR_PPM, DISK_RECOVERY_PPM, FAILED_PAGES_PPM, LISTING_PPM, PREEMPTION_PPM, SHORT_WRITE_PPM, SPLIT_PPM,
    SPURIOUS_WAKE_PPM, TIMER_SLACK_NS, WAKE_ORDER_PPM,
};
use sim::{
    CHOICE_PREFIX, Checks, CrashModel, INSTRUMENTED, Io, KILL_CHILD_PPM, Knob, PROCESSOR_LEVEL, Process, Protocol,
    SIGCONT_PPM, SIGSTOP_PPM, SIGTERM_PPM, Survival, THREAD_SCHEDULE, ThreadSchedule, WRITEBACK,
};

use super::threads;

const ALWAYS: u64 = 1_000_000;

/// x86-64-v3, which has AVX2.
const DEFAULT_LEVEL: u64 = 3;

/// The schedules of fresh seeds.
pub const SCHEDULES: RangeInclusive<u64> = ThreadSchedule::RandomWalk.to_knob()..=ThreadSchedule::Starvation.to_knob();

/// Returns the name of the knob, and the largest value of a fresh seed.
fn knob(choice: Choice) -> (&'static str, u64) {
    match choice {
        Choice::Split => (SPLIT_PPM, ALWAYS / 2),
        Choice::ShortWrite => (SHORT_WRITE_PPM, ALWAYS / 4),
        Choice::SpuriousWake => (SPURIOUS_WAKE_PPM, ALWAYS / 4),
        Choice::WakeOrder => (WAKE_ORDER_PPM, ALWAYS),
        // Linux allows itself 50 µs, and then the thread has to get a processor.
        Choice::TimerSlack => (TIMER_SLACK_NS, 200_000),
        Choice::Listing => (LISTING_PPM, ALWAYS),
        Choice::DiskError => (DISK_ERROR_PPM, ALWAYS),
        Choice::DiskRecovery => (DISK_RECOVERY_PPM, ALWAYS),
    }
}

/// Returns all knobs, with those that the engine's process carries out.
pub fn knobs() -> impl Iterator<Item = (&'static str, u64)> {
    let others = [SIGTERM_PPM, SIGSTOP_PPM, SIGCONT_PPM, FAILED_PAGES_PPM, KILL_CHILD_PPM].map(|name| (name, ALWAYS));
    Choice::ALL.map(knob).into_iter().chain(others).chain([(PREEMPTION_PPM, ALWAYS / 2)])
}

/// Returns one line if a knob has the name of a choice that does not exist.
pub(crate) fn refusal(declared: &[Knob]) -> Option<String> {
    let known: Vec<&str> = knobs().map(|(name, _)| name).collect();
    let is_unknown = |name: &str| name.starts_with(CHOICE_PREFIX) && name != INSTRUMENTED && !known.contains(&name);
    let unknown = declared.iter().find(|knob| is_unknown(&knob.name))?;
    Some(format!("no choice is called `{}`: expected one of {}", unknown.name, known.join(", ")))
}

/// Adds the knobs that a scenario lacks.
pub(crate) fn declare<N, C, K, V>(builder: Builder<N, C, K, V>, has_executables: bool) -> Builder<N, C, K, V>
where
    N: Process,
    C: Process<Protocol = N::Protocol>,
    K: Checks<N::Protocol>,
    V: Survival<N::Protocol>,
{
    let has_breakpoints = has_executables && cfg!(feature = "breakpoints");
    let applies = |name: &str| has_breakpoints || ![PREEMPTION_PPM, PROCESSOR_LEVEL].contains(&name);
    let ranges = knobs().map(|(name, most)| (name, 0..=most)).chain([(PROCESSOR_LEVEL, DEFAULT_LEVEL..=DEFAULT_LEVEL)]);
    let builder =
        ranges.filter(|(name, _)| applies(name)).fold(builder, |builder, (name, all)| builder.default_knob(name, all));
    let builder = builder.default_knob(THREAD_SCHEDULE, SCHEDULES).default_knob(WRITEBACK, 1..=1);
    if os::is_instrumented() { builder.default_knob(INSTRUMENTED, 1..=1) } else { builder }
}

/// Draws the behaviour of a process from now on. A scenario that no `Program` has built may lack its knobs.
pub(crate) fn behaviour<P: Protocol>(io: &mut Io<'_, P>) -> Behaviour {
    let seed = io.draw("process");
    let value = |name| io.find_knob(name).filter(|_| !io.follows_boot_seed()).unwrap_or(0);
    Behaviour {
        seed,
        choices: Choice::ALL.map(|choice| value(knob(choice).0)),
        schedule: threads::schedule(io),
        preemption_ppm: value(PREEMPTION_PPM),
        is_ext4: io.case().settings.crash_model == Some(CrashModel::Ext4) && !io.follows_boot_seed(),
    }
}

/// Decides by [`FAILED_PAGES_PPM`] for this boot.
pub(crate) fn decide_failed_pages<P: Protocol>(io: &mut Io<'_, P>) {
    let keeps = io.draw(FAILED_PAGES_PPM) % ALWAYS < io.find_knob(FAILED_PAGES_PPM).unwrap_or(0);
    let has_struck = io.file_system().keep_failed_pages(keeps);
    io.count(FAILED_PAGES_PPM, has_struck.into());
}

/// Counts how often each choice has struck.
pub(crate) fn count<P: Protocol>(struck: [u32; Choice::ALL.len()], io: &mut Io<'_, P>) {
    Choice::ALL.into_iter().zip(struck).for_each(|(choice, times)| io.count(knob(choice).0, times.into()));
}
