//! The faults of a seed: those of the engine's swarm, fitted to one machine that nobody waits for.

use sim::knobs::{SERVICE_NS, SYNC_NS};
use sim::{Case, Cue, Fault, FaultKind, Faults, Item, Moment, Point, Time, Trigger, When};

use super::step::OPENS;
use super::workload::{SCALE, SplittableRandom};

/// The knob that is 1 if a seed begins with an empty folder, and 0 if it begins with a durable store.
pub(super) const EMPTY_FOLDER: &str = "empty_folder";

/// One seed in this many tests the first start.
const SEEDS_PER_FIRST_START: u64 = 5;

const MILLISECOND: u64 = 1_000_000;

/// The faults wait for the creation of a durable store, and for the restart after it. If one still strikes the creation, it begins again.
const CREATION_SYNCS: u64 = 32;
const RESTART_NS: u64 = 100 * MILLISECOND;

/// The faults of a first start end after this time. So few bugs of later commits appear under its name.
const FIRST_START_NS: u64 = 300 * MILLISECOND;

/// The most crashes that aim at a resize.
const RESIZES_MAX: u64 = 8;

/// A machine that is down tests nothing, and neither does a disk that fails for seconds.
const DOWN_NS: u64 = 10 * MILLISECOND;
const DISK_FAULT_NS: u64 = 200 * MILLISECOND;

/// The kinds that leave durable data alone. A pause would let an acknowledgement overtake the writes before it.
pub(super) fn faults() -> Faults {
    use FaultKind::{Crash, DiskDelay, DiskStall, IoError, NoSpace, Stop, TornWrite, UnsyncedLoss};
    let kinds = [Crash, Stop, UnsyncedLoss, TornWrite, DiskDelay, DiskStall, IoError, NoSpace];
    kinds.into_iter().fold(Faults::none(), Faults::with)
}

pub(super) fn is_first_start(case: &Case) -> bool {
    case.knobs.get(EMPTY_FOLDER) == Some(&1)
}

pub(super) fn with_some_first_starts(case: &mut Case) {
    arrange(case, SplittableRandom(case.seed.0).of(EMPTY_FOLDER, 0).below(SEEDS_PER_FIRST_START) == 0);
}

pub(super) fn without_first_start(case: &mut Case) {
    arrange(case, false);
}

pub(super) fn with_first_start(case: &mut Case) {
    arrange(case, true);
}

fn arrange(case: &mut Case, is_first_start: bool) {
    let dice = SplittableRandom(case.seed.0).of("plan", 0);
    case.knobs.insert(EMPTY_FOLDER.to_owned(), is_first_start.into());
    for item in &mut case.plan.items {
        let longest = if matches!(item.fault(), Some(Fault::Crash | Fault::Stop)) { DOWN_NS } else { DISK_FAULT_NS };
        item.lasts_ns = item.lasts_ns.map(|lasts_ns| lasts_ns.min(longest));
    }
    if is_first_start {
        let heal = Time::from_nanos(FIRST_START_NS);
        case.plan.heal.at_ns = heal;
        case.plan.items.retain(|item| item.when.time < heal);
        strike_first_open(case, dice);
    } else {
        // More data comes from more time with the same faults. Each boot reads all data, so more boots would cost their square.
        let (scale, created_ns) = (case.knobs[SCALE], CREATION_SYNCS * sync_ns(case) + RESTART_NS);
        for time in case.plan.items.iter_mut().map(|item| &mut item.when.time).chain([&mut case.plan.heal.at_ns]) {
            *time = Time::from_nanos(created_ns + time.as_nanos() * scale);
        }
        strike_resizes(case, dice);
    }
    // A last crash shows each loss that is still hidden in the page cache. But it would also end a call that hangs.
    if dice.of("last crash", 0).below(4) > 0 {
        let when = When::at(Time::from_nanos(case.plan.heal.at_ns.as_nanos() - 1));
        add(case, when, Fault::Crash, None);
    }
}

/// Adds a fault within the first calls of the engine. Few faults of the swarm come that early.
fn strike_first_open(case: &mut Case, dice: SplittableRandom) {
    let faults = [Fault::Crash, Fault::Crash, Fault::Crash, Fault::Stop, Fault::IoError, Fault::NoSpace];
    let fault = faults[dice.of("fault", 0).below(faults.len() as u64) as usize];
    let point = match dice.of("point", 0).below(4) {
        0 => Point::Effects(dice.of("effects", 0).size(16) as u32),
        _ => Point::AfterNs(dice.of("delay", 0).size(16 * sync_ns(case))),
    };
    let trigger = Trigger { cue: Cue::Fact(OPENS.to_owned()), node: None, nth: 1, point };
    add(case, When::on(trigger, Time::ZERO), fault, Some(DOWN_NS));
}

/// Adds crashes in the first sync after a file has grown or shrunk, in half of the seeds. Like a rename, that is a rare change of
/// metadata: a file that doubles its length does so ten times in its life, and a crash in a random sync nearly never meets one.
fn strike_resizes(case: &mut Case, dice: SplittableRandom) {
    let mut nth = 0;
    for index in 0..dice.of("resizes", 0).below(2 * RESIZES_MAX).saturating_sub(RESIZES_MAX - 1) {
        nth += 1 + dice.of("resize", index).size(3) as u32;
        let trigger = Trigger { cue: Cue::Moment(Moment::Resize), node: None, nth, point: Point::AfterNs(0) };
        add(case, When::on(trigger, Time::from_nanos(RESTART_NS)), Fault::Crash, Some(DOWN_NS));
    }
}

/// The mean time from the start of a sync to that of the next one.
fn sync_ns(case: &Case) -> u64 {
    case.knobs[SYNC_NS] + case.knobs[SERVICE_NS]
}

fn add(case: &mut Case, when: When, fault: Fault, lasts_ns: Option<u64>) {
    case.plan.add(Item::new(when, fault, case.nodes[0]).lasting_ns(lasts_ns));
}
