//! The share of timely answers during each kind of fault.

use std::time::Duration;

use campaign::Base;
use sim::{Case, Fault, Seed, Target};

use super::seeds;
use crate::contender::{Contender, Protocol};
use crate::report::{Draft, Figure, Rows, table};
use crate::trial::{PERIOD, TIMEOUT, Trial, ms};

use self::Trouble::{Datagrams, Disks, Leader, Links, Rack, Restart, Session};

const SEEDS: u64 = 15;
const WINDOW: Duration = TIMEOUT.saturating_mul(20);

/// The number of faults in one table of all settings.
const COLUMNS: usize = 6;

/// An answer is on time within this.
const OBJECTIVE: Duration = ms(50);

#[derive(Clone, Copy)]
enum Trouble {
    /// The fault strikes the leader, and lasts.
    Leader(Fault),
    /// The leader and one follower lose power.
    Rack,
    /// The leader loses its links to two followers.
    Links,
    /// The fault strikes the leader, which then crashes and restarts at once.
    Restart(Option<Fault>),
    /// The session between the leader and a follower ends. Only streams have one.
    Session,
    /// A rate of faults of datagrams, in the whole run.
    Datagrams(fn(&mut Case)),
    /// A rate of faults of all disks, in the whole run.
    Disks(fn(&mut Case)),
}

const MILLISECOND: u64 = 1_000_000;
const FIVE_PERCENT: u32 = 50_000;

/// The kind, the details and the cause of each row.
const TROUBLES: [(&str, &str, Trouble); 24] = [
    ("crash", "the leader", Leader(Fault::Crash)),
    ("stop", "the leader", Leader(Fault::Stop)),
    ("pause", "the leader", Leader(Fault::Pause)),
    ("power_loss", "the leader and a follower", Rack),
    ("slow", "the leader needs 10 ms for each input", Leader(Fault::Slow { service_ns: 10 * MILLISECOND })),
    ("clock_rate", "the leader's clock stands still", Leader(Fault::ClockRate { error_ppm: -1_000_000 })),
    ("wall_jump", "the leader, by an hour", Leader(Fault::WallJump { by_ns: 3_600_000 * MILLISECOND as i64 })),
    ("partition", "the leader", Leader(Fault::Partition)),
    ("one_way_partition", "nobody hears the leader", Leader(Fault::OneWayPartition)),
    ("partial_partition", "the leader and two followers", Links),
    ("clog", "the leader", Leader(Fault::Clog)),
    ("session_reset", "the leader and a follower", Session),
    ("loss", "5 % of messages", Datagrams(|case| case.network.loss_ppm = FIVE_PERCENT)),
    ("corruption", "5 % of messages", Datagrams(|case| case.network.corruption_ppm = FIVE_PERCENT)),
    ("duplication", "5 % of messages", Datagrams(|case| case.network.duplication_ppm = FIVE_PERCENT)),
    (
        "reordering",
        "5 % of messages, 10 ms",
        Datagrams(|case| {
            (case.network.reordering_ppm, case.network.reordering_hold_ns) = (FIVE_PERCENT, 10 * MILLISECOND)
        }),
    ),
    (
        "delay",
        "5 % of messages, 100 ms",
        Datagrams(|case| (case.network.delay_ppm, case.network.delay_mean_ns) = (FIVE_PERCENT, 100 * MILLISECOND)),
    ),
    (
        "bandwidth",
        "20 kB/s; `queue_overflow` at 1 kB",
        Datagrams(|case| (case.network.bandwidth_bytes_per_s, case.network.queue_max_bytes) = (20_000, 1_000)),
    ),
    ("unsynced_loss", "the leader restarts at once; `torn_write`", Restart(None)),
    ("bit_rot", "the leader, before a restart", Restart(Some(Fault::BitRot))),
    (
        "disk_delay",
        "5 % of syncs, 100 ms",
        Disks(|case| (case.disks.delay_ppm, case.disks.delay_mean_ns) = (FIVE_PERCENT, 100 * MILLISECOND)),
    ),
    ("disk_stall", "the leader", Leader(Fault::DiskStall)),
    ("io_error", "the leader", Leader(Fault::IoError)),
    ("no_space", "the leader", Leader(Fault::NoSpace)),
];

pub(super) fn measure(base: Base, draft: &mut Draft) {
    let rows = Rows::measure(|contender| TROUBLES.map(|(.., trouble)| share(contender, trouble, base)));
    let summary = TROUBLES.iter().enumerate().map(|(place, (kind, details, trouble))| {
        let shares = rows.map(|shares| shares[place].unwrap_or_default());
        let cells =
            Protocol::ALL.map(|protocol| if trouble.strikes(protocol) { shares.range(protocol) } else { "–".into() });
        [format!("`{kind}`"), (*details).into()].into_iter().chain(cells).collect()
    });
    draft.fill("availability", table(&["fault", "details"], &Protocol::ALL.map(Protocol::name), summary));
    let cell = |share: &Option<Figure>| share.map_or("–".into(), |share| share.to_string());
    let part = |first: usize| {
        let places = first..TROUBLES.len().min(first + COLUMNS);
        let headings: Vec<&str> = TROUBLES[places.clone()].iter().map(|(kind, ..)| *kind).collect();
        rows.table(&headings, |shares| shares[places.clone()].iter().map(cell).collect())
    };
    draft
        .fill("availability_by_setting", (0..TROUBLES.len()).step_by(COLUMNS).map(part).collect::<Vec<_>>().join("\n"));
    check_claims(&rows.map(|shares| shares.map(Option::unwrap_or_default)), draft);
}

fn check_claims(rows: &Rows<[Figure; TROUBLES.len()]>, draft: &mut Draft) {
    let column = |place: usize| rows.map(|shares| shares[place]);
    let are_alike = (0..TROUBLES.len()).all(|place| column(place).are_alike(&Protocol::OURS));
    draft.claim("Raft, Multi-Paxos and Zab are equally available.", are_alike);
    let of = |name: &str| column(TROUBLES.iter().position(|(kind, ..)| *kind == name).expect("a kind of the table"));
    let is_replaced = Protocol::OURS.iter().all(|ours| of("slow").is_lower(*ours, Protocol::Omnipaxos));
    draft.claim("Only omnipaxos replaces a slow leader.", is_replaced);
    // The window has 20 election timeouts.
    let is_soon = of("disk_stall").all(|_, share| *share >= Figure::ratio(100 * (20 - 3), 20));
    draft.claim("A stalled disk of the leader costs at most three election timeouts.", is_soon);
}

/// Returns the timely answers in percent, unless the fault cannot strike this contender.
fn share(contender: Contender, trouble: Trouble, base: Base) -> Option<Figure> {
    let timely = || seeds(base, SEEDS).map(|seed| timely(contender, trouble, seed)).sum::<u64>();
    let operations = SEEDS * (WINDOW.as_nanos() / PERIOD.as_nanos()) as u64;
    trouble.strikes(contender.protocol).then(|| Figure::ratio(100 * timely(), operations))
}

/// Times count from the planned start of an operation. So a blocked client cannot hide an outage by asking less.
fn timely(contender: Contender, trouble: Trouble, seed: Seed) -> u64 {
    const WARM_UP: u32 = 5;
    let mut trial = Trial::new(contender, 5, seed);
    let at = trial.settled();
    let start = at - PERIOD * WARM_UP;
    trial.add_steady_client(start, at + WINDOW);
    trouble.arrange(&mut trial, at);
    let timeline = trial.run(at + WINDOW + OBJECTIVE);
    timeline
        .answers()
        .filter(|(time, id)| id.ordinal >= WARM_UP && *time <= start + PERIOD * id.ordinal + OBJECTIVE)
        .count() as u64
}

impl Trouble {
    fn strikes(self, protocol: Protocol) -> bool {
        match self {
            Session => protocol == Protocol::Omnipaxos,
            Datagrams(_) => protocol != Protocol::Omnipaxos,
            _ => true,
        }
    }

    fn arrange(self, trial: &mut Trial, at: Duration) {
        let (leader, followers) = trial.roles(at);
        match self {
            Leader(fault) => trial.strike(fault, Target::Node(leader), at, None),
            Rack => trial.strike(Fault::PowerLoss, Target::Nodes(vec![leader, followers[0]]), at, None),
            Links => trial.cut(&[leader], &followers[..2], at, None),
            Restart(before) => {
                before.into_iter().for_each(|fault| trial.strike(fault, Target::Node(leader), at, None));
                trial.strike(Fault::Crash, Target::Node(leader), at, Some(Duration::from_nanos(1)));
            }
            Session => trial.strike(Fault::SessionReset, Target::Link { from: leader, to: followers[0] }, at, None),
            Datagrams(change) | Disks(change) => change(&mut trial.case),
        }
    }
}
