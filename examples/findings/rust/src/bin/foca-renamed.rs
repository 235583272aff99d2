//! foca 2.0.0: a member with a new identity probes nobody until it receives a message.

use std::{collections::BTreeMap, num::NonZeroU32, time::Duration};

use foca::{AccumulatingRuntime, Config, Foca, Identity, NoCustomBroadcast, PostcardCodec, Timer};
use rand::{SeedableRng, rngs::SmallRng};

fn main() {
    let mut cluster = Cluster::new(2);
    cluster.nodes[0].announce(id(1), &mut cluster.runtimes[0]).unwrap();
    cluster.run(5_000, |_, _| true);
    assert!(cluster.nodes.iter().all(|node| node.num_members() == 1));

    // Node 0 leaves. Then node 1 leaves too and ends, with nobody left to tell.
    cluster.nodes[0].leave_cluster(&mut cluster.runtimes[0]).unwrap();
    cluster.run(1_000, |_, _| true);
    cluster.nodes[1].leave_cluster(&mut cluster.runtimes[1]).unwrap();
    let link = |_, to| to != 1;

    cluster.nodes[0].change_identity(id(0).renew().unwrap(), &mut cluster.runtimes[0]).unwrap();
    cluster.sent = 0;
    cluster.run(3_600_000, link);

    let active = cluster.nodes[0].num_members();
    println!("an hour later: {} packet, {active} active member", cluster.sent);
    assert!(active == 0, "a member that is gone is declared down");
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, serde::Serialize, serde::Deserialize)]
struct Id {
    addr: usize,
    generation: u32,
}

fn id(addr: usize) -> Id {
    Id { addr, generation: 0 }
}

impl Identity for Id {
    type Addr = usize;
    fn renew(&self) -> Option<Self> {
        Some(Id { generation: self.generation + 1, ..*self })
    }
    fn addr(&self) -> usize {
        self.addr
    }
    fn win_addr_conflict(&self, other: &Self) -> bool {
        self.generation > other.generation
    }
}

enum Event {
    Packet { from: usize, data: Vec<u8> },
    Timer(Timer<Id>),
}

/// Instances on virtual time. A packet takes 1 ms.
#[derive(Default)]
struct Cluster {
    nodes: Vec<Foca<Id, PostcardCodec, SmallRng, NoCustomBroadcast>>,
    runtimes: Vec<AccumulatingRuntime<Id>>,
    events: BTreeMap<Duration, Vec<(usize, Event)>>,
    now: Duration,
    sent: usize,
}

impl Cluster {
    fn new(size: usize) -> Self {
        let config = Config::new_lan(NonZeroU32::new(size as u32).unwrap());
        let node = |n| Foca::new(id(n), config.clone(), SmallRng::seed_from_u64(n as u64), PostcardCodec);
        let runtimes = (0..size).map(|_| AccumulatingRuntime::new()).collect();
        Cluster { nodes: (0..size).map(node).collect(), runtimes, ..Default::default() }
    }

    /// Fires all timers of the next milliseconds, and delivers the packets for which `link(from, to)` holds.
    fn run(&mut self, millis: u64, link: impl Fn(usize, usize) -> bool) {
        let end = self.now + Duration::from_millis(millis);
        loop {
            for (n, runtime) in self.runtimes.iter_mut().enumerate() {
                let mut add = |after, to, event| self.events.entry(self.now + after).or_default().push((to, event));
                while let Some((after, timer)) = runtime.to_schedule() {
                    add(after, n, Event::Timer(timer));
                }
                while let Some((to, data)) = runtime.to_send() {
                    add(Duration::from_millis(1), to.addr, Event::Packet { from: n, data: data.to_vec() });
                    self.sent += 1;
                }
            }
            let Some(next) = self.events.first_entry().filter(|next| *next.key() <= end) else { break };
            self.now = *next.key();
            for (n, event) in next.remove() {
                let (node, runtime) = (&mut self.nodes[n], &mut self.runtimes[n]);
                match event {
                    Event::Timer(timer) => node.handle_timer(timer, runtime).unwrap(),
                    Event::Packet { from, data } if link(from, n) => node.handle_data(&data, runtime).unwrap(),
                    Event::Packet { .. } => {}
                }
            }
        }
        self.now = end;
    }
}
