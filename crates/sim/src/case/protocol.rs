//! The settings of a protocol test that a released `Spec` has no field for.

use std::ops::RangeInclusive;

/// The script, the kinds of client, and the limits of clocks.
#[derive(Clone, Eq, Debug, Default)]
pub struct ProtocolSpec {
    /// Whether a script drives each run, and decides the time of its heal.
    pub is_scripted: bool,
    /// The number of clients of each kind.
    pub client_kinds: Vec<RangeInclusive<u16>>,
    /// Whether seeds draw clock faults for clients.
    pub has_client_clock_faults: bool,
    /// The highest error of a clock's rate.
    pub drift_max_ppm: Option<u32>,
}

/// Users compare the `Faults` that hold this, and a scenario with clients still has the faults of one without.
impl PartialEq for ProtocolSpec {
    fn eq(&self, other: &ProtocolSpec) -> bool {
        let settings = |it: &ProtocolSpec| (it.is_scripted, it.has_client_clock_faults, it.drift_max_ppm);
        settings(self) == settings(other)
    }
}

impl ProtocolSpec {
    /// Returns each kind's count, with the numbers of the clients that it owns. These depend on no seed, so a client keeps its type when
    /// the shrinker removes others.
    pub fn kinds(&self) -> impl Iterator<Item = (&RangeInclusive<u16>, RangeInclusive<u16>)> {
        self.client_kinds.iter().scan(0u16, |taken, count| {
            let first = taken.saturating_add(1);
            *taken = taken.saturating_add(*count.end());
            Some((count, first..=*taken))
        })
    }
}
