//! The configuration of the crate, and the bounds that follow from it.

use std::num::{NonZeroU8, NonZeroUsize};
use std::time::Duration;

use adapters::Workload;
use foca::{Config, PeriodicParams};
use sim::{Case, Io};

use super::client::Leaves;
use super::message::Protocol;
use super::usage::{Down, Usage};

/// Returns a configuration like `Config::new_lan`, with every extension, and with the values of the knobs.
pub fn config(usage: &Usage, io: &Io<'_, Protocol>) -> Config {
    let settings = Settings::of(|name| io.knob(name));
    let every = |frequency, num_members| Some(PeriodicParams { frequency, num_members });
    let (one, three) = (NonZeroUsize::MIN, NonZeroUsize::new(3).expect("3"));
    let count = |name| NonZeroUsize::new(io.knob(name) as usize).expect("1 or more");
    Config {
        probe_period: settings.period,
        probe_rtt: io.knob_ms("rtt_ms"),
        num_indirect_probes: count("indirect_probes"),
        max_transmissions: NonZeroU8::new(io.knob("transmissions") as u8).expect("5 or more"),
        suspect_to_down_after: settings.suspicion,
        // "It's recommended to use `None` or using a high value here."
        remove_down_after: None,
        max_packet_size: NonZeroUsize::new(1_400).expect("1400"),
        notify_down_members: usage.down == Down::IsTold,
        periodic_announce: every(settings.announce, one),
        periodic_announce_to_down_members: every(settings.announce_to_down, count("announce_to")),
        periodic_gossip: every(settings.period * io.knob("gossip_tenths") as u32 / 10, three),
    }
}

/// Returns the interval over which a group can be at rest: two rounds of probes in the largest group.
pub fn interval(io: &Io<'_, Protocol>) -> Duration {
    Settings::of(|name| io.knob(name)).period * INTERVAL_PERIODS
}

const INTERVAL_PERIODS: u32 = 14;

/// The bounds for a case. Times without a start count from the heal.
#[derive(Clone, Copy, Debug)]
pub struct Demands {
    /// The shortest time for which a member is suspected before it is declared down.
    pub suspicion_min: Duration,
    /// The time until members know who is gone.
    pub detection: Duration,
    /// The time until all members know each other.
    pub agreement: Duration,
    /// The time until the group is at rest.
    pub rest: Duration,
    /// The most messages that a member sends in an interval, on average.
    pub sent_max: u64,
}

/// Returns the bounds for a case.
///
/// Each member probes every other at least once in two rounds of the group (SWIM, section 4.3: once in 2n-1 periods).
/// It suspects a silent member at the end of that period, and declares it down after the suspicion. The crate says that
/// it implements this, but gives no figure. Detection takes up to twice as long if a name became known late.
///
/// Two members that take each other for down meet again when one announces itself to the other. It chooses the receiver
/// by chance. With a chance of one in six each time, 40 announcements all miss once in a thousand, and both sides try.
pub fn demands(case: &Case) -> Demands {
    let settings = Settings::of(|name| case.knobs[name]);
    let nodes = case.nodes.len() as u32;
    let asked = Leaves::END.as_duration() + Duration::from_secs(5);
    let join = Duration::from_millis(10 * case.knobs["announce_ms"]);
    let detected = settings.period * (2 * nodes + 1) + settings.suspicion;
    let detection = asked + join + 2 * detected;
    let agreement = detection + settings.announce_to_down * 40 + 2 * detected;
    let rest = agreement + settings.period * INTERVAL_PERIODS * 4;
    // A ping and an ack each period. From time to time an announcement and its answer, and one to a member that is
    // down.
    let times = |every: Duration| (settings.period * INTERVAL_PERIODS).as_nanos().div_ceil(every.as_nanos()) as u64 + 1;
    let announcements = 2 * times(settings.announce) + case.knobs["announce_to"] * times(settings.announce_to_down);
    let sent_max = 2 * u64::from(INTERVAL_PERIODS) + announcements;
    Demands {
        // Clocks are fast by a tenth at most. Such a clock shows the whole time after ten elevenths of it.
        suspicion_min: settings.suspicion * 10 / 11,
        detection,
        agreement,
        rest,
        // An interval of one member overlaps with two of another, so it may hold the answers to both.
        sent_max: 2 * sent_max,
    }
}

struct Settings {
    period: Duration,
    suspicion: Duration,
    announce: Duration,
    announce_to_down: Duration,
}

impl Settings {
    fn of(knob: impl Fn(&str) -> u64) -> Settings {
        let period = Duration::from_millis(knob("rtt_ms") * knob("period_rtts"));
        let periods = |name| period * knob(name) as u32;
        Settings {
            period,
            suspicion: periods("suspicion_periods"),
            announce: periods("announce_periods"),
            announce_to_down: periods("announce_to_down_periods"),
        }
    }
}
