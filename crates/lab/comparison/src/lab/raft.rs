//! The Raft core, with the knobs of Paxos and Zab.

use std::mem;
use std::time::Duration;

use oracle::consensus::LogFact;
use raft::{Config, Effect, Effects, Entry, Message, Outcome, Payload, Record, Recovered, RequestId, Role, WriteId};
use raft_ring_scenarios::replicated::{Command, Core, Host, Input, Service, node, number, payload};
use sim::{Epoch, Io, NodeId, Protocol, Refusal};

pub(crate) struct Raft {
    raft: raft::Raft,
    effects: Effects,
}

impl Core for Raft {
    type Message = Message;
    type Record = Record;
    type Write = WriteId;

    fn boot(
        records: Vec<Record>,
        host: &mut Host<'_, '_, impl Service<Peer = Message>, WriteId>,
    ) -> Result<Raft, Refusal> {
        let mut recovered = Recovered::default();
        records
            .into_iter()
            .try_for_each(|record| recovered.replay(record))
            .map_err(|error| Refusal(error.to_string()))?;
        let raft = raft::Raft::new(Duration::ZERO, config(host.io), recovered);
        Ok(Raft { raft: raft.map_err(|error| Refusal(error.to_string()))?, effects: Effects::new() })
    }

    fn step(&mut self, input: Input<Raft>, host: &mut Host<'_, '_, impl Service<Peer = Message>, WriteId>) {
        let input = match input {
            Input::Message(from, message) => raft::Input::Message { from: id(from), message },
            Input::Deadline => raft::Input::Deadline,
            Input::Propose(command) => raft::Input::Propose { request: RequestId(0), command },
            Input::Persisted(write) => raft::Input::Persisted { write },
            Input::Compact(_) | Input::Link(..) => return,
        };
        let mut effects = mem::take(&mut self.effects);
        self.raft.step(host.now(), input, &mut effects);
        let (persist, list) = effects.drain();
        let term = self.raft.term().0;
        host.enter(if self.raft.role() == Role::Leader { Epoch::Leads(term) } else { Epoch::Follows(term) });
        if let Some(persist) = persist {
            host.persist(persist.write, persist.records, |_, _, _| {});
        }
        for effect in list {
            match effect {
                Effect::Send { to, message, after } => host.send(node(to.0), message, after),
                Effect::Apply(entry) => host.apply(entry.term.0, command(&entry)),
                Effect::RoleChanged { role: Role::Leader, .. } => {
                    host.io.fact(LogFact::Proposed { payload: payload(None) }.into());
                }
                Effect::Reply { outcome: Outcome::Overloaded { .. }, .. } => host.refuse(),
                _ => {}
            }
        }
        self.effects = effects;
    }

    fn next_deadline(&self) -> Option<Duration> {
        self.raft.next_deadline()
    }

    fn leader(&self) -> Option<NodeId> {
        self.raft.leader().map(|leader| node(leader.0))
    }
}

pub(super) fn command(entry: &Entry) -> Option<&Command> {
    if let Payload::Command(command) = &entry.payload { Some(command) } else { None }
}

fn id(node: NodeId) -> raft::NodeId {
    raft::NodeId(number(node))
}

fn config(io: &Io<'_, impl Protocol>) -> Config {
    let timeout = io.knob_ms("election_timeout_ms");
    Config {
        id: id(io.id()),
        incarnation: io.incarnation().into(),
        founders: io.nodes().iter().copied().map(id).collect(),
        election_timeout_min: timeout,
        election_timeout_max: timeout + io.knob_ms("election_spread_ms"),
        election_delay: Duration::ZERO,
        heartbeat_interval: timeout / io.knob("heartbeats_per_timeout") as u32,
        max_entries_per_append: io.knob("max_batch") as usize,
        max_entries_in_flight: io.knob("window") as usize,
        max_message_bytes: usize::MAX,
        max_bytes_in_flight: usize::MAX,
        max_uncommitted_bytes: usize::MAX,
        trailing_entries: 0,
        pre_vote: io.knob("pre_vote") > 0,
        check_quorum: io.knob("check_quorum") > 0,
        lease_drift_ppm: None,
        seed: io.seed(),
    }
}
