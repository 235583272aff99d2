//! The faults of the table.

use sim::{Case, Fault};

/// The cause of one row. The victim leads a range.
#[derive(Clone, Copy)]
pub(super) enum Trouble {
    /// The fault strikes the victim, and lasts.
    Node(Fault),
    /// The fault strikes the victim's zone, and lasts.
    Zone(Fault),
    /// The victim loses its links to one other zone.
    Links,
    /// The fault strikes the victim, which then crashes and restarts at once.
    Restart(Option<Fault>),
    /// A change to the rates of the whole run.
    Rate(fn(&mut Case)),
}

use Trouble::{Links, Node, Rate, Restart, Zone};

const MILLISECOND: u64 = 1_000_000;
const FIVE_PERCENT: u32 = 50_000;

/// The kinds, the details and the cause of each row.
pub(super) const TROUBLES: [(&str, &str, Trouble); 25] = [
    ("none", "", Rate(|_| {})),
    ("`crash`", "a leader", Node(Fault::Crash)),
    ("`unsynced_loss`, `torn_write`", "a leader restarts at once", Restart(None)),
    ("`stop`", "a leader", Node(Fault::Stop)),
    ("`pause`", "a leader", Node(Fault::Pause)),
    ("`slow`", "a leader needs 10 ms for each call", Node(Fault::Slow { service_ns: 10 * MILLISECOND })),
    ("`power_loss`", "a zone", Zone(Fault::PowerLoss)),
    ("`partition`", "a leader", Node(Fault::Partition)),
    ("`partition`", "a zone", Zone(Fault::Partition)),
    ("`one_way_partition`", "nobody hears a leader", Node(Fault::OneWayPartition)),
    ("`partial_partition`", "a leader and another zone", Links),
    ("`clog`", "a leader", Node(Fault::Clog)),
    ("`clock_rate`", "a leader's clock stands still", Node(Fault::ClockRate { error_ppm: -1_000_000 })),
    ("`wall_jump`", "a leader, by an hour", Node(Fault::WallJump { by_ns: 3_600_000_000_000 })),
    ("`disk_stall`", "a leader", Node(Fault::DiskStall)),
    ("`io_error`", "a leader", Node(Fault::IoError)),
    ("`no_space`", "a leader", Node(Fault::NoSpace)),
    ("`bit_rot`", "a leader, before a restart", Restart(Some(Fault::BitRot))),
    (
        "`disk_delay`",
        "5 % of syncs, 100 ms",
        Rate(|case| (case.disks.delay_ppm, case.disks.delay_mean_ns) = (FIVE_PERCENT, 100 * MILLISECOND)),
    ),
    ("`loss`", "5 % of messages", Rate(|case| case.network.loss_ppm = FIVE_PERCENT)),
    ("`corruption`", "5 % of messages", Rate(|case| case.network.corruption_ppm = FIVE_PERCENT)),
    ("`duplication`", "5 % of messages", Rate(|case| case.network.duplication_ppm = FIVE_PERCENT)),
    (
        "`delay`",
        "5 % of messages, 100 ms",
        Rate(|case| (case.network.delay_ppm, case.network.delay_mean_ns) = (FIVE_PERCENT, 100 * MILLISECOND)),
    ),
    (
        "`reordering`",
        "5 % of messages, 10 ms",
        Rate(|case| (case.network.reordering_ppm, case.network.reordering_hold_ns) = (FIVE_PERCENT, 10 * MILLISECOND)),
    ),
    (
        "`bandwidth`, `queue_overflow`",
        "10 kB/s, a queue of 1 kB",
        Rate(|case| (case.network.bandwidth_bytes_per_s, case.network.queue_max_bytes) = (10_000, 1_000)),
    ),
];
