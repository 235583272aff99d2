//! The workload on `turmoil`, with UDP.
//!
//! Its latencies are whole milliseconds and not uniform. The hosts drop messages themselves, because a loss in `turmoil` cuts a link.

use std::cell::Cell;
use std::net::SocketAddr;
use std::rc::Rc;
use std::time::Duration;

use rand_chacha::ChaCha8Rng;
use rand_chacha::rand_core::{Rng, SeedableRng};
use turmoil::net::UdpSocket;

use super::workload::{
    Answer, Counts, Direction, HOSTS, Host, LATENCY_MAX_NS, LATENCY_MIN_NS, LOSS_PPM, Packet, Runs, SCAN_EVERY_NS,
};

const PORT: u16 = 9000;

pub(super) struct Turmoil {
    sim: turmoil::Sim<'static>,
    counts: Rc<Cell<Counts>>,
}

impl Turmoil {
    /// Returns the workload with `queue` slots, before its first event.
    pub(super) fn new(queue: u32, seed: u64) -> Turmoil {
        let mut sim = turmoil::Builder::new()
            .simulation_duration(Duration::MAX)
            .min_message_latency(Duration::from_nanos(LATENCY_MIN_NS))
            .max_message_latency(Duration::from_nanos(LATENCY_MAX_NS + 1))
            .udp_capacity(2 * queue as usize)
            .rng_seed(seed)
            .build();
        sim.set_message_latency_curve(1.0);
        let counts = Rc::<Cell<Counts>>::default();
        for number in 0..HOSTS {
            let counts = Rc::clone(&counts);
            sim.host(name(number), move || serve(number, queue / u32::from(HOSTS), Rc::clone(&counts)));
        }
        Turmoil { sim, counts }
    }
}

impl Runs for Turmoil {
    fn fire(&mut self, events: u64) -> u64 {
        let before = self.counts.get().delivered;
        while self.counts.get().delivered < before + events {
            self.sim.step().expect("no host fails");
        }
        self.counts.get().delivered - before
    }

    #[cfg(test)]
    fn now_ns(&self) -> u64 {
        self.sim.elapsed().as_nanos() as u64
    }

    #[cfg(test)]
    fn counts(&self) -> Counts {
        self.counts.get()
    }
}

fn name(number: u16) -> String {
    format!("host{number}")
}

async fn serve(number: u16, slots: u32, total: Rc<Cell<Counts>>) -> turmoil::Result {
    let peers = (0..HOSTS).filter(|other| *other != number).map(|other| (turmoil::lookup(name(other)), PORT).into());
    let socket = UdpSocket::bind(("0.0.0.0", PORT)).await?;
    let random = ChaCha8Rng::seed_from_u64(number.into());
    let mut node = Node { host: Host::new(slots), peers: peers.collect(), socket, random };
    let mut scans = tokio::time::interval(Duration::from_nanos(SCAN_EVERY_NS));
    let mut bytes = [0; 64];
    loop {
        tokio::select! {
            biased;
            _ = scans.tick() => node.scan().await?,
            received = node.socket.recv_from(&mut bytes) => node.receive(received?.1, &bytes).await?,
        }
        let mut counts = total.get();
        counts += node.host.take_counts();
        total.set(counts);
    }
}

struct Node {
    host: Host,
    peers: Vec<SocketAddr>,
    socket: UdpSocket,
    random: ChaCha8Rng,
}

impl Node {
    async fn scan(&mut self) -> turmoil::Result {
        let now_ns = now_ns();
        for slot in 0..self.host.slots() {
            if self.host.is_overdue(slot, now_ns) {
                self.ping(slot).await?;
            }
        }
        Ok(())
    }

    async fn receive(&mut self, from: SocketAddr, bytes: &[u8; 64]) -> turmoil::Result {
        let ([slot, sequence, ..], _) = bytes.as_chunks() else { unreachable!("64 bytes are 16 words") };
        let packet =
            Packet { slot: u32::from_le_bytes(*slot), sequence: u32::from_le_bytes(*sequence), filler: [0; 56] };
        let direction = if bytes[8] == Direction::Ping as u8 { Direction::Ping } else { Direction::Pong };
        match self.host.receive(direction, &packet) {
            Answer::Pong => self.send(from, Direction::Pong, packet).await,
            Answer::Ping => self.ping(packet.slot).await,
            Answer::Nothing => Ok(()),
        }
    }

    async fn ping(&mut self, slot: u32) -> turmoil::Result {
        let packet = self.host.ping(slot, now_ns());
        let peer = self.peers[self.random.next_u32() as usize % self.peers.len()];
        self.send(peer, Direction::Ping, packet).await
    }

    async fn send(&mut self, to: SocketAddr, direction: Direction, packet: Packet) -> turmoil::Result {
        let mut bytes = [direction as u8; 64];
        bytes[..8].copy_from_slice([packet.slot, packet.sequence].map(u32::to_le_bytes).as_flattened());
        if self.random.next_u32() % 1_000_000 >= LOSS_PPM {
            self.socket.send_to(&bytes, to).await?;
        }
        Ok(())
    }
}

fn now_ns() -> u64 {
    turmoil::elapsed().as_nanos() as u64
}
