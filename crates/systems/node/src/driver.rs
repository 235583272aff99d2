//! One task owns the store. It also owns a client of the store, so each node can take requests for any key.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use store::{
    Caller, Client, ClientEffect, ClientId, Effect, Input, NodeId, Notice, Operation, Output, SessionExpired, Status,
    Store, TooLarge,
};
use tokio::sync::{mpsc, oneshot};
use tokio::time::{self, MissedTickBehavior};
use tracing::{debug, info, trace, warn};

use crate::disk::Disk;
use crate::error::Error;
use crate::frame::Frame;
use crate::metrics::Metrics;
use crate::network::{Arrival, Network};

/// A request of the API.
pub(crate) enum Command {
    /// Dropping the receiver abandons the operation.
    Run(Operation, oneshot::Sender<Result<Output, Failure>>),
    Status(oneshot::Sender<Status>),
    Remove(NodeId),
}

pub(crate) enum Failure {
    TooLarge(TooLarge),
    Expired(SessionExpired),
}

pub(crate) struct Driver {
    id: NodeId,
    store: Store,
    client: Client,
    /// The operations under way, by their numbers.
    waiting: BTreeMap<u64, oneshot::Sender<Result<Output, Failure>>>,
    operation_count: u64,
    /// The nodes that the log has warned about.
    strangers: BTreeSet<NodeId>,
    disk: Disk,
    network: Network,
    metrics: Arc<Metrics>,
}

/// The most inputs that share their packets and their sync.
const BATCH_LEN: usize = 256;

impl Driver {
    pub(crate) fn new(store: Store, client: ClientId, disk: Disk, network: Network, metrics: Arc<Metrics>) -> Self {
        let id = store.status().id;
        let client = Client::new(client, vec![id]);
        Self {
            id,
            store,
            client,
            waiting: BTreeMap::new(),
            operation_count: 0,
            strangers: BTreeSet::new(),
            disk,
            network,
            metrics,
        }
    }

    /// Runs until the disk fails, or until `stop` has completed and other nodes have the leaderships.
    pub(crate) async fn run(
        mut self,
        tick: Duration,
        mut arrivals: mpsc::Receiver<Arrival>,
        mut commands: mpsc::Receiver<Command>,
        observe: impl Fn(&Notice),
        stop: impl Future,
    ) -> Result<(), Error> {
        let mut ticks = time::interval(tick);
        // After a pause, a burst of ticks would begin elections before the waiting heartbeats are read.
        ticks.set_missed_tick_behavior(MissedTickBehavior::Delay);
        let (mut arrived, mut commanded) = (Vec::new(), Vec::new());
        tokio::pin!(stop);
        let mut is_stopping = false;
        loop {
            self.carry_out(&observe)?;
            if is_stopping && !self.store.is_preparing_stop() {
                break;
            }
            tokio::select! {
                _ = ticks.tick() => self.on_tick(),
                synced = self.disk.synced() => match synced {
                    Some(through) => self.store.step(Input::Synced { through }),
                    None => break,
                },
                1.. = arrivals.recv_many(&mut arrived, BATCH_LEN) => {}
                1.. = commands.recv_many(&mut commanded, BATCH_LEN) => {}
                _ = &mut stop, if !is_stopping => {
                    is_stopping = true;
                    self.store.prepare_stop();
                }
            }
            arrived.drain(..).for_each(|arrival| self.on_arrival(arrival));
            commanded.drain(..).for_each(|command| self.on_command(command));
        }
        self.disk.close().await
    }

    fn on_tick(&mut self) {
        self.store.step(Input::Tick);
        for (number, _) in self.waiting.extract_if(.., |_, reply| reply.is_closed()) {
            self.client.abandon(number);
        }
        self.client.tick();
    }

    fn on_arrival(&mut self, (greeting, frame): Arrival) {
        // A stranger with the name of a member must not get that member's packets.
        if matches!(&frame, Frame::Packet(packet) if !self.store.is_stranger(greeting.from, packet)) {
            self.network.meet(&greeting);
        }
        self.on_frame(greeting.from, frame);
    }

    fn on_frame(&mut self, from: NodeId, frame: Frame) {
        match frame {
            Frame::Packet(packet) => self.store.step(Input::Packet { from, packet }),
            Frame::Request(request) => self.store.step(Input::Request { from: Caller(from.0), request }),
            Frame::Response(response) => self.client.receive(from, response),
        }
    }

    fn on_command(&mut self, command: Command) {
        match command {
            Command::Run(operation, reply) => {
                self.operation_count += 1;
                match self.client.begin(self.operation_count, operation) {
                    Ok(()) => _ = self.waiting.insert(self.operation_count, reply),
                    Err(error) => _ = reply.send(Err(Failure::TooLarge(error))),
                }
            }
            Command::Status(reply) => _ = reply.send(self.store.status()),
            Command::Remove(node) => self.store.step(Input::Remove(node)),
        }
    }

    /// Carries out effects until none are left. An effect of the client can cause effects of the store, and vice versa.
    fn carry_out(&mut self, observe: impl Fn(&Notice)) -> Result<(), Error> {
        self.client.learn(self.store.placement());
        loop {
            for effect in self.client.effects().collect::<Vec<_>>() {
                self.carry_out_for_client(effect);
            }
            let effects: Vec<_> = self.store.effects().collect();
            if effects.is_empty() {
                return Ok(());
            }
            effects.into_iter().try_for_each(|effect| self.carry_out_for_store(effect, &observe))?;
        }
    }

    fn carry_out_for_client(&mut self, effect: ClientEffect) {
        match effect {
            ClientEffect::Send { to, request } => self.send(to, Frame::Request(request)),
            ClientEffect::Done { number, result } => {
                if let Some(reply) = self.waiting.remove(&number) {
                    _ = reply.send(result.map_err(Failure::Expired));
                }
            }
        }
    }

    fn carry_out_for_store(&mut self, effect: Effect, observe: impl Fn(&Notice)) -> Result<(), Error> {
        match effect {
            Effect::Append(record) => self.disk.append(record),
            Effect::Sync { .. } => self.disk.sync(),
            Effect::Trim { before } => self.disk.trim(before),
            Effect::Send { to, packet } => self.send(to, Frame::Packet(packet)),
            Effect::Respond { to, response } => self.send(NodeId(to.0), Frame::Response(response)),
            Effect::Notice(notice) => {
                self.log(&notice);
                observe(&notice);
            }
            Effect::DataLost => return Err(Error::DataLost(self.id)),
        }
        Ok(())
    }

    fn send(&mut self, to: NodeId, frame: Frame) {
        if to == self.id {
            self.on_frame(to, frame);
        } else {
            self.network.send(to, &frame, self.store.placement());
        }
    }

    fn log(&mut self, notice: &Notice) {
        self.metrics.count_notice(notice);
        match notice {
            Notice::Stranger(node) if !self.strangers.contains(node) => {
                self.strangers.insert(*node);
                warn!("{notice}");
            }
            Notice::Stalled => warn!("{notice}"),
            Notice::Placed(_) | Notice::Elected { .. } | Notice::Split { .. } | Notice::Dropped(..) => {
                info!("{notice}")
            }
            Notice::Loaded(..) | Notice::Reconfigured(..) | Notice::Released(_) | Notice::Stranger(_) => {
                debug!("{notice}")
            }
            Notice::Routed { .. } | Notice::Executed { .. } => trace!("{notice}"),
        }
    }
}
