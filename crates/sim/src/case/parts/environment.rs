//! The settings of the network and the disks, with their faults by chance.

use std::ops::RangeInclusive;

use serde::{Deserialize, Serialize};

use super::fault::FaultKind;
use crate::vocabulary::PPM;

/// The settings of the network. Each fault is decided independently for each message. Loss, duplication, reordering,
/// corruption and full queues affect only datagrams.
#[derive(Clone, PartialEq, Eq, Debug, Hash, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Network {
    /// The shortest latency.
    pub latency_min_ns: u64,
    /// The longest latency without a fault. Latencies are uniform between both.
    pub latency_max_ns: u64,
    /// The share of lost messages, in parts per million.
    pub loss_ppm: u32,
    /// The share of messages with a long delay.
    pub delay_ppm: u32,
    /// The mean additional time of a delay, exponentially distributed.
    pub delay_mean_ns: u64,
    /// The share of duplicated messages.
    pub duplication_ppm: u32,
    /// The longest time between both arrivals.
    pub duplication_gap_ns: u64,
    /// The share of reordered messages. They are held back, and later ones overtake them.
    pub reordering_ppm: u32,
    /// The longest time to hold a message back.
    pub reordering_hold_ns: u64,
    /// The share of damaged messages.
    #[serde(default, skip_serializing_if = "is_zero")]
    pub corruption_ppm: u32,
    /// The bandwidth of a link. It carries one message after the other. 0 means no limit.
    #[serde(default, skip_serializing_if = "is_zero")]
    pub bandwidth_bytes_per_s: u64,
    /// The size of a link's queue. A message is dropped if more bytes already wait there. 0 means no limit.
    #[serde(default, skip_serializing_if = "is_zero")]
    pub queue_max_bytes: u64,
}

/// Whether a stored case omits this number.
fn is_zero<N: Default + PartialEq>(number: &N) -> bool {
    *number == N::default()
}

impl Network {
    /// Creates a network without faults.
    pub fn calm(latency_ns: RangeInclusive<u64>) -> Network {
        Network {
            latency_min_ns: *latency_ns.start(),
            latency_max_ns: *latency_ns.end(),
            loss_ppm: 0,
            delay_ppm: 0,
            delay_mean_ns: 0,
            duplication_ppm: 0,
            duplication_gap_ns: 0,
            reordering_ppm: 0,
            reordering_hold_ns: 0,
            corruption_ppm: 0,
            bandwidth_bytes_per_s: 0,
            queue_max_bytes: 0,
        }
    }

    /// Returns the rate of each kind that strikes messages by chance, in parts per million.
    pub fn rates(&self) -> [(FaultKind, u32); 5] {
        [
            (FaultKind::Loss, self.loss_ppm),
            (FaultKind::Delay, self.delay_ppm),
            (FaultKind::Duplication, self.duplication_ppm),
            (FaultKind::Reordering, self.reordering_ppm),
            (FaultKind::Corruption, self.corruption_ppm),
        ]
    }

    /// Returns the possible fault kinds of this network.
    pub fn kinds(&self) -> impl Iterator<Item = FaultKind> + use<> {
        let limits =
            [(FaultKind::Bandwidth, self.bandwidth_bytes_per_s), (FaultKind::QueueOverflow, self.queue_max_bytes)];
        let rates = self.rates().map(|(kind, ppm)| (kind, u64::from(ppm)));
        rates.into_iter().chain(limits).filter(|(_, size)| *size > 0).map(|(kind, _)| kind)
    }

    pub(crate) fn refusal(&self) -> Option<String> {
        if let Some((kind, ppm)) = self.rates().into_iter().find(|(_, ppm)| *ppm > PPM) {
            return Some(format!("network.{kind}_ppm is {ppm}: expected at most {PPM}"));
        }
        if self.latency_min_ns > self.latency_max_ns {
            return Some("network.latency_min_ns is above latency_max_ns".into());
        }
        if self.queue_max_bytes > 0 && self.bandwidth_bytes_per_s == 0 {
            let max = self.queue_max_bytes;
            return Some(format!("network.queue_max_bytes is {max}: expected 0 without bandwidth_bytes_per_s"));
        }
        None
    }
}

/// The settings of the disks. Two more are knobs: `sim.unsynced_kept_ppm`, the chance of an unsynced write to survive a
/// crash, and `sim.sync_ns`, the duration of a sync.
#[derive(Clone, PartialEq, Eq, Debug, Hash, Default, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Disks {
    /// The share of torn sectors among those lost in a crash.
    pub torn_ppm: u32,
    /// The share of syncs with a long delay.
    pub delay_ppm: u32,
    /// The mean additional time of a delay, exponentially distributed.
    pub delay_mean_ns: u64,
}

impl Disks {
    pub(crate) fn refusal(&self) -> Option<String> {
        let chances = [("torn_ppm", self.torn_ppm), ("delay_ppm", self.delay_ppm)];
        let beyond = chances.into_iter().find(|(_, ppm)| *ppm > PPM);
        beyond.map(|(name, ppm)| format!("disks.{name} is {ppm}: expected at most {PPM}"))
    }
}
