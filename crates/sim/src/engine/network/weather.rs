//! What the network does to messages by chance.

use super::passage::Passage;
use crate::case::parts;
use crate::case::parts::{Fate, FaultKind, FaultKinds};
use crate::vocabulary::{Address, Chance, Channel, Domain, Mixer, below, exponential, mix};

/// The network's settings, prepared for one comparison each.
#[derive(Clone)]
pub(super) struct Weather {
    latency_min_ns: u64,
    latency_width_ns: u64,
    loss: Chance,
    delay: Chance,
    delay_mean_ns: u64,
    duplication: Chance,
    duplication_gap_ns: u64,
    reordering: Chance,
    reordering_hold_ns: u64,
    corruption: Chance,
    /// Whether messages may meet more than a loss.
    is_stormy: bool,
}

impl Weather {
    pub(super) fn new(network: &parts::Network) -> Weather {
        let storms = [network.delay_ppm, network.duplication_ppm, network.reordering_ppm, network.corruption_ppm];
        Weather {
            latency_min_ns: network.latency_min_ns,
            // Of the whole range of u64 the last value is never drawn: its width is no u64.
            latency_width_ns: (network.latency_max_ns - network.latency_min_ns).saturating_add(1),
            loss: Chance::from_ppm(network.loss_ppm),
            delay: Chance::from_ppm(network.delay_ppm),
            delay_mean_ns: network.delay_mean_ns,
            duplication: Chance::from_ppm(network.duplication_ppm),
            duplication_gap_ns: network.duplication_gap_ns,
            reordering: Chance::from_ppm(network.reordering_ppm),
            reordering_hold_ns: network.reordering_hold_ns,
            corruption: Chance::from_ppm(network.corruption_ppm),
            is_stormy: storms.into_iter().any(|ppm| ppm > 0),
        }
    }

    /// From here on messages only take their time.
    pub(super) fn calm(&mut self) {
        self.loss = Chance::from_ppm(0);
        self.is_stormy = false;
    }

    /// Decides on a message with this address.
    #[inline(always)]
    pub(super) fn decide(&self, mixer: &Mixer, address: Address, channel: Channel) -> Passage {
        let may_be_lost = channel == Channel::Datagram && !self.loss.is_zero();
        if may_be_lost && self.loss.hits(mixer.decide(Domain::Loss, address)) {
            return Passage::stopped_by(FaultKind::Loss);
        }
        let latency_ns = self.latency_min_ns + below(mixer.decide(Domain::Latency, address), self.latency_width_ns);
        if !self.is_stormy {
            return Passage::after(latency_ns);
        }
        self.storm(mixer, address, channel, latency_ns)
    }

    /// Decides on everything but the loss of a message.
    #[inline(never)]
    fn storm(&self, mixer: &Mixer, address: Address, channel: Channel, mut latency_ns: u64) -> Passage {
        let mut passage = Passage::default();
        if let Some(word) = mixer.drawn(Domain::Delay, self.delay, address) {
            passage.struck.insert(FaultKind::Delay);
            latency_ns = latency_ns.saturating_add(exponential(word, self.delay_mean_ns));
        }
        if channel == Channel::Datagram {
            if let Some(word) = mixer.drawn(Domain::Reordering, self.reordering, address) {
                passage.struck.insert(FaultKind::Reordering);
                latency_ns = latency_ns.saturating_add(below(word, self.reordering_hold_ns));
            }
            passage.damage = mixer.drawn(Domain::Corruption, self.corruption, address);
            if passage.damage.is_some() {
                passage.struck.insert(FaultKind::Corruption);
            // A damaged message arrives once.
            } else if let Some(word) = mixer.drawn(Domain::Duplication, self.duplication, address) {
                passage.struck.insert(FaultKind::Duplication);
                passage.again_after_ns = Some(below(word, self.duplication_gap_ns));
            }
        }
        Passage { latency_ns: Some(latency_ns), ..passage }
    }

    /// The decision that a plan item states for the message with this address. A stream repeats and damages nothing.
    pub(super) fn state(&self, mixer: &Mixer, address: Address, channel: Channel, fate: Fate) -> Passage {
        let struck = |kind| FaultKinds::NONE.with(kind);
        match fate {
            Fate::Lose => Passage::stopped_by(FaultKind::Loss),
            Fate::Duplicate { latency_ns, gap_ns } if channel == Channel::Datagram => Passage {
                again_after_ns: Some(gap_ns),
                struck: struck(FaultKind::Duplication),
                ..Passage::after(latency_ns)
            },
            Fate::Corrupt { latency_ns } if channel == Channel::Datagram => Passage {
                damage: Some(mix(mixer.decide(Domain::Corruption, address), 1)),
                struck: struck(FaultKind::Corruption),
                ..Passage::after(latency_ns)
            },
            Fate::Deliver { latency_ns } | Fate::Duplicate { latency_ns, .. } | Fate::Corrupt { latency_ns } => {
                // A message is delayed if it takes longer than any message may in calm weather.
                let is_late = latency_ns > self.latency_min_ns + (self.latency_width_ns - 1);
                let struck = if is_late { struck(FaultKind::Delay) } else { FaultKinds::NONE };
                Passage { struck, ..Passage::after(latency_ns) }
            }
        }
    }
}
