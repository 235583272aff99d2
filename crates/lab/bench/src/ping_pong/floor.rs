//! The workload on a bare heap, the least that an engine needs.
//!
//! It has one `BinaryHeap` of events with their packets, and one stream of ChaCha8 for peers, losses and latencies. It
//! has no digest, no trace and no faults, and it cannot replay a part of a run.

use std::cmp::Ordering;
use std::collections::BinaryHeap;

use rand_chacha::ChaCha8Rng;
use rand_chacha::rand_core::{Rng, SeedableRng};

use super::workload::{
    Answer, Counts, Direction, HOSTS, Host, LATENCY_MAX_NS, LATENCY_MIN_NS, LOSS_PPM, Packet, Runs, SCAN_EVERY_NS,
    scans,
};

/// The workload on a bare heap.
pub(super) struct Floor {
    network: Network,
    hosts: Vec<Host>,
    now_ns: u64,
    counts: Counts,
}

impl Floor {
    /// Returns the workload with `queue` slots, before its first event.
    pub(super) fn new(queue: u32, seed: u64) -> Floor {
        let mut floor = Floor {
            network: Network { heap: BinaryHeap::new(), pushed: 0, random: ChaCha8Rng::seed_from_u64(seed) },
            hosts: vec![Host::new(queue / u32::from(HOSTS)); usize::from(HOSTS)],
            now_ns: 0,
            counts: Counts::default(),
        };
        for host in 0..HOSTS as u8 {
            for slot in 0..floor.hosts[usize::from(host)].slots() {
                floor.ping(host, slot);
            }
            floor.network.push_scan(SCAN_EVERY_NS, host);
        }
        floor
    }

    #[inline]
    fn ping(&mut self, host: u8, slot: u32) {
        let packet = self.hosts[usize::from(host)].ping(slot, self.now_ns);
        let ahead = 1 + ((u64::from(self.network.random.next_u32()) * u64::from(HOSTS - 1)) >> 32) as u8;
        let peer = (host + ahead) % HOSTS as u8;
        self.network.send(self.now_ns, host, peer, Direction::Ping, packet);
    }

    fn scan(&mut self, host: u8) {
        for slot in 0..self.hosts[usize::from(host)].slots() {
            if self.hosts[usize::from(host)].is_overdue(slot, self.now_ns) {
                self.ping(host, slot);
            }
        }
        self.counts += self.hosts[usize::from(host)].take_counts();
        self.network.push_scan(self.now_ns + SCAN_EVERY_NS, host);
    }
}

impl Runs for Floor {
    fn fire(&mut self, events: u64) -> u64 {
        let start_ns = self.now_ns;
        for _ in 0..events {
            let event = self.network.heap.pop().expect("the scans never end");
            self.now_ns = event.time_ns;
            let Kind::Deliver(direction) = event.kind else {
                self.scan(event.to);
                continue;
            };
            match self.hosts[usize::from(event.to)].receive(direction, &event.packet) {
                Answer::Pong => self.network.send(self.now_ns, event.to, event.from, Direction::Pong, event.packet),
                Answer::Ping => self.ping(event.to, event.packet.slot),
                Answer::Nothing => {}
            }
        }
        events - scans(HOSTS, start_ns..self.now_ns)
    }

    #[cfg(test)]
    fn now_ns(&self) -> u64 {
        self.now_ns
    }

    #[cfg(test)]
    fn counts(&self) -> Counts {
        self.counts
    }
}

struct Network {
    heap: BinaryHeap<Event>,
    pushed: u32,
    random: ChaCha8Rng,
}

impl Network {
    #[inline]
    fn send(&mut self, now_ns: u64, from: u8, to: u8, direction: Direction, packet: Packet) {
        const LOSS: u64 = (((LOSS_PPM as u128) << 64) / 1_000_000) as u64;
        if self.random.next_u64() < LOSS {
            return;
        }
        let width = LATENCY_MAX_NS - LATENCY_MIN_NS + 1;
        let latency_ns = LATENCY_MIN_NS + ((u128::from(self.random.next_u64()) * u128::from(width)) >> 64) as u64;
        self.push(now_ns + latency_ns, from, to, Kind::Deliver(direction), packet);
    }

    fn push_scan(&mut self, time_ns: u64, host: u8) {
        self.push(time_ns, host, host, Kind::Scan, Packet { slot: 0, sequence: 0, filler: [0; 56] });
    }

    #[inline]
    fn push(&mut self, time_ns: u64, from: u8, to: u8, kind: Kind, packet: Packet) {
        self.pushed = self.pushed.wrapping_add(1);
        self.heap.push(Event { time_ns, order: self.pushed, from, to, kind, packet });
    }
}

struct Event {
    time_ns: u64,
    order: u32,
    from: u8,
    to: u8,
    kind: Kind,
    packet: Packet,
}

#[derive(Clone, Copy)]
enum Kind {
    Deliver(Direction),
    Scan,
}

// The heap returns the greatest event first, so the earliest is the greatest.
impl Ord for Event {
    #[inline]
    fn cmp(&self, other: &Event) -> Ordering {
        (other.time_ns, other.order).cmp(&(self.time_ns, self.order))
    }
}

impl PartialOrd for Event {
    #[inline]
    fn partial_cmp(&self, other: &Event) -> Option<Ordering> {
        Some(self.cmp(other))
    }
}

impl PartialEq for Event {
    fn eq(&self, other: &Event) -> bool {
        self.cmp(other) == Ordering::Equal
    }
}

impl Eq for Event {}

#[cfg(test)]
mod tests {
    use super::*;

    /// Larger events would slow down the floor, and flatter our ratios.
    #[test]
    fn event_has_only_sixteen_bytes_besides_its_packet() {
        assert_eq!(size_of::<Event>(), 64 + 16);
    }
}
