//! The host of a node in the simulator: the counterpart of `kv::udp::serve`.

use std::collections::VecDeque;
use std::fmt;

use kv::{Message, Node, Output};
use squall::{DiskError, Io, NodeId, Plain, Process, Refusal, Request, Time};
use wal::{Effect, Effects, Log, SegmentNumber, SyncId};

use crate::client::Kv;

const RUNS: &str = "the server stops at the first error of its disk";

pub struct Server {
    pub node: Node<NodeId>,
    log: Log,
    effects: Effects,
    /// The syncs under way. The disk completes them in order.
    syncs: VecDeque<SyncId>,
}

impl Process for Server {
    type Protocol = Kv;

    fn boot(io: &mut Io<'_, Kv>) -> Result<Server, Refusal> {
        let mut effects = Effects::new();
        let segments = io.file_names().filter_map(|name| Some((SegmentNumber::named(name)?, io.surviving(name))));
        let recovered = wal::recover(wal::Config::default(), segments, &mut effects).map_err(refusal)?;
        let node = Node::start(io.id(), io.nodes(), &recovered.records).map_err(refusal)?;
        let mut server = Server { node, log: recovered.log, effects, syncs: VecDeque::new() };
        server.carry_out(io);
        Ok(server)
    }

    fn on_message(&mut self, from: NodeId, Plain(message): Plain<Message<NodeId>>, io: &mut Io<'_, Kv>) {
        self.node.on_message(io.now().as_duration(), from, message);
        self.carry_out(io);
    }

    fn on_deadline(&mut self, io: &mut Io<'_, Kv>) {
        self.node.on_deadline(io.now().as_duration());
        self.carry_out(io);
    }

    fn on_disk(&mut self, _: Request, result: Result<(), DiskError>, io: &mut Io<'_, Kv>) {
        if let Err(error) = result {
            return io.stop(error);
        }
        let sync = self.syncs.pop_front().expect("a sync is under way");
        self.log.synced(sync, &mut self.effects).expect(RUNS);
        self.node.on_durable(io.now().as_duration(), self.log.durable_through());
        self.carry_out(io);
    }

    fn next_deadline(&self) -> Option<Time> {
        self.node.next_deadline().map(Time::from_duration)
    }
}

impl Server {
    fn carry_out(&mut self, io: &mut Io<'_, Kv>) {
        let Output { messages, records } = self.node.take_output();
        for (to, message) in messages {
            io.send(to, Plain(message));
        }
        if !records.is_empty() {
            for record in records {
                self.log.append(&record, &mut self.effects).expect(RUNS);
            }
            self.log.sync(&mut self.effects).expect(RUNS);
        }
        for effect in self.effects.drain() {
            match effect {
                Effect::Create(segment) => _ = io.open(&segment.to_string()),
                Effect::Remove(segment) => _ = io.remove(&segment.to_string()),
                Effect::Write { segment, offset, bytes } => {
                    let file = io.open(&segment.to_string());
                    io.write(file, offset, bytes);
                }
                Effect::SyncFile { sync, segment } => {
                    let file = io.open(&segment.to_string());
                    io.sync(file);
                    self.syncs.push_back(sync);
                }
                Effect::SyncDirectory { sync } => {
                    io.sync_directory();
                    self.syncs.push_back(sync);
                }
            }
        }
    }
}

impl fmt::Debug for Server {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.node.fmt(f)
    }
}

fn refusal(error: impl ToString) -> Refusal {
    Refusal(error.to_string())
}
