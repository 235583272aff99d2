//! foca 2.0.0: a member announces itself to its own address, and reports an error.

use std::num::NonZeroU32;

use foca::{AccumulatingRuntime, Config, Foca, Identity, Member, NoCustomBroadcast, PostcardCodec, State, Timer};
use rand::{SeedableRng, rngs::SmallRng};

fn main() {
    let mut nodes = [0, 1, 2].map(Node::new);

    // Node 0 takes a new identity. All packets that tell node 2 are lost.
    nodes[0].foca.change_identity(id(0).renew().unwrap(), &mut nodes[0].runtime).unwrap();
    deliver(&mut nodes, |_, to| to != 2);
    while nodes[1].foca.updates_backlog() > 0 {
        nodes[1].foca.gossip(&mut nodes[1].runtime).unwrap();
        deliver(&mut nodes, |_, to| to != 2);
    }

    // Node 2 probes the old identity in vain, and suspects it.
    while !nodes[2].foca.iter_members().any(|member| member.state() == State::Suspect) {
        probe(&mut nodes, 2, |_, _| true);
    }

    // A ping from node 1 to node 0 is lost. The indirect ping through node 2 carries the suspicion.
    while !nodes[0].foca.iter_membership_state().any(|member| *member.id() == id(0)) {
        probe(&mut nodes, 1, |from, to| (from, to) != (1, 0));
    }

    nodes[0].fire(|timer| matches!(timer, Timer::PeriodicAnnounceDown(_)));
    let Node { foca, runtime, .. } = &mut nodes[0];
    while let Some((to, data)) = runtime.to_send() {
        println!("{:?} announces itself to {to:?}", foca.identity());
        foca.handle_data(&data, &mut *runtime).expect("only wrong or crafted packets are errors");
    }
}

struct Node {
    foca: Foca<Id, PostcardCodec, SmallRng, NoCustomBroadcast>,
    runtime: AccumulatingRuntime<Id>,
    timers: Vec<Timer<Id>>,
}

impl Node {
    /// Starts a node that knows the two others.
    fn new(n: usize) -> Self {
        let config = Config::new_lan(NonZeroU32::new(3).unwrap());
        let mut foca = Foca::new(id(n), config, SmallRng::seed_from_u64(n as u64), PostcardCodec);
        let mut runtime = AccumulatingRuntime::new();
        foca.apply_many((0..3).map(id).map(Member::alive), false, &mut runtime).unwrap();
        Node { foca, runtime, timers: Vec::new() }
    }

    /// Fires the latest timer of a kind.
    fn fire(&mut self, kind: fn(&Timer<Id>) -> bool) {
        while let Some((_, timer)) = self.runtime.to_schedule() {
            self.timers.push(timer);
        }
        let timer = self.timers.remove(self.timers.iter().rposition(kind).unwrap());
        self.foca.handle_timer(timer, &mut self.runtime).unwrap();
    }
}

/// Runs one probe period of a node.
fn probe(nodes: &mut [Node], n: usize, link: fn(usize, usize) -> bool) {
    nodes[n].fire(|timer| matches!(timer, Timer::ProbeRandomMember(_)));
    deliver(nodes, link);
    nodes[n].fire(|timer| matches!(timer, Timer::SendIndirectProbe { .. }));
    deliver(nodes, link);
}

/// Delivers packets until none is left. Those for which `link(from, to)` is false are lost.
fn deliver(nodes: &mut [Node], link: fn(usize, usize) -> bool) {
    while let Some((from, (to, data))) = (0..3).find_map(|n| Some((n, nodes[n].runtime.to_send()?))) {
        if link(from, to.addr) {
            let node = &mut nodes[to.addr];
            node.foca.handle_data(&data, &mut node.runtime).unwrap();
        }
    }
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
