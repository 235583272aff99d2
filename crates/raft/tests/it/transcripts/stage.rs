//! A cluster that carries out commands.

use raft::Config;

use super::command::{Command, Filter, Settings};
use super::render;
use crate::cluster::{Cluster, Envelope};

#[derive(Default)]
pub struct Stage {
    cluster: Option<Cluster>,
    held: Vec<Envelope>,
}

impl Stage {
    /// Carries out one command, and returns its output.
    ///
    /// # Errors
    ///
    /// A missing cluster, write or message, as expected and received.
    pub fn perform(&mut self, command: Command) -> Result<Vec<String>, String> {
        if let Command::Cluster { size, settings } = command {
            self.cluster = Some(cluster(size, settings));
            return Ok(Vec::new());
        }
        let cluster = self.cluster.as_mut().ok_or("expected a cluster, received none")?;
        // Discard events from before this command.
        drop(cluster.take_events());
        match command {
            Command::Settle => {
                cluster.settle(&cluster.ids_up());
                Ok(render::summary(&cluster.take_events()))
            }
            Command::Run { time } => {
                run_until(cluster, cluster.now + time);
                Ok(render::summary(&cluster.take_events()))
            }
            Command::Crash { node, records_kept } => Ok(render::tear(node, &cluster.crash(node, records_kept))),
            Command::State => Ok(render::state(cluster)),
            Command::Progress { node } => Ok(render::progress(cluster.raft(node))),
            Command::Network => Ok(render::network(cluster, &self.held)),
            other => {
                act(cluster, &mut self.held, other)?;
                let events = cluster.take_events();
                Ok(render::events(&events, |from, to| cluster.is_reachable(from, to)))
            }
        }
    }
}

/// Carries out a command whose output is the list of events.
fn act(cluster: &mut Cluster, held: &mut Vec<Envelope>, command: Command) -> Result<(), String> {
    match command {
        Command::Recovered { node, disk } => cluster.recover(node, disk),
        Command::Tick { node } => cluster.fire(node),
        Command::Wait { time } => cluster.now += time,
        // The reply is among the events.
        Command::Propose { node, command } => drop(cluster.propose(node, &command)),
        Command::Read { node, request } => cluster.read(node, request),
        Command::Transfer { node, to } => cluster.transfer(node, to),
        // The reply is among the events.
        Command::Change { node, members } => drop(cluster.change(node, members)),
        Command::Compact { node } => cluster.compact(node),
        Command::Flush { node: Some(node) } if cluster.has_writes(node) => cluster.flush_one(node),
        Command::Flush { node: Some(node) } => return Err(format!("expected a write of n{node}, received none")),
        Command::Flush { node: None } => cluster.ids().into_iter().for_each(|id| cluster.flush(id)),
        Command::Deliver(filter) => {
            let due = take(&filter, &mut cluster.network)?;
            due.into_iter().for_each(|envelope| cluster.deliver(envelope));
        }
        Command::Drop(filter) => drop(take(&filter, &mut cluster.network)?),
        Command::Duplicate(filter) => {
            // Take from a copy, so that the originals keep their order.
            let copies = take(&filter, &mut cluster.network.clone())?;
            cluster.network.extend(copies);
        }
        Command::Hold(filter) => held.extend(take(&filter, &mut cluster.network)?),
        Command::Release(filter) => cluster.network.extend(take(&filter, held)?),
        Command::Restart { node } => cluster.start(node),
        Command::Cut { node, other: Some(other) } => cluster.cut(node, other),
        Command::Cut { node, other: None } => cluster.ids().into_iter().for_each(|other| cluster.cut(node, other)),
        Command::Mend => cluster.mend(),
        Command::Cluster { .. }
        | Command::Settle
        | Command::Run { .. }
        | Command::Crash { .. }
        | Command::State
        | Command::Progress { .. }
        | Command::Network => unreachable!("performed above"),
    }
    Ok(())
}

/// Takes the matching messages. Finding none is an error, because it means a mistake in the transcript.
fn take(filter: &Filter, messages: &mut Vec<Envelope>) -> Result<Vec<Envelope>, String> {
    let taken = filter.take(messages);
    if taken.is_empty() {
        let all: Vec<String> = messages.iter().map(render::envelope).collect();
        return Err(format!("expected a message that matches, received {all:?}"));
    }
    Ok(taken)
}

fn run_until(cluster: &mut Cluster, end: std::time::Duration) {
    loop {
        let next = cluster.next_to_fire();
        if cluster.raft(next).next_deadline().is_none_or(|deadline| deadline > end) {
            break;
        }
        cluster.fire(next);
        cluster.settle(&cluster.ids_up());
    }
    cluster.now = end;
}

fn cluster(size: u64, settings: Settings) -> Cluster {
    let Settings { pre_vote, check_quorum, window, per_append, bytes, bytes_in_flight, uncommitted, trailing, voters } =
        settings;
    Cluster::configured(size, |config| Config {
        founders: config.founders[..voters.unwrap_or(config.founders.len())].to_vec(),
        pre_vote,
        check_quorum,
        max_entries_in_flight: window.unwrap_or(config.max_entries_in_flight),
        max_entries_per_append: per_append.unwrap_or(config.max_entries_per_append),
        max_message_bytes: bytes.unwrap_or(config.max_message_bytes),
        max_bytes_in_flight: bytes_in_flight.unwrap_or(config.max_bytes_in_flight),
        max_uncommitted_bytes: uncommitted.unwrap_or(config.max_uncommitted_bytes),
        trailing_entries: trailing.unwrap_or(config.trailing_entries),
        ..config
    })
}
