//! The state of each Redis in a run. The sweep injects only the errors that this state can lead to.

use std::collections::{BTreeMap, BTreeSet};

use decoders::{DecodedMessage, MessageKind, Script};
use sim::sweep::Purpose;
use sim::{DependencyFault, DependencyFaults, NodeId};

use crate::launch::setup::{InitialFile, InitialFiles, ProcessLaunch};

/// A program with more scripts has put its data into them.
const SCRIPTS_MAX: usize = 4_096;

/// Each message on the bus of Redis Cluster begins with these bytes.
const CLUSTER_BUS: &[u8] = b"RCmb";

#[derive(Default)]
pub(super) struct RedisServers {
    /// The primary of each replica, and the connection on which it follows that.
    replications: BTreeMap<NodeId, (NodeId, u64)>,
    with_memory_limit: BTreeSet<NodeId>,
    in_cluster: BTreeSet<NodeId>,
    /// The errors that can end each script, by its digest.
    scripts: BTreeMap<String, DependencyFaults>,
}

impl RedisServers {
    pub(super) fn on_boot(&mut self, node: NodeId, has_memory_limit: bool) {
        self.replications.remove(&node);
        self.with_memory_limit.remove(&node);
        self.with_memory_limit.extend(has_memory_limit.then_some(node));
    }

    pub(super) fn on_message(&mut self, sender: NodeId, receiver: NodeId, connection: u64, message: &DecodedMessage) {
        if let MessageKind::Request { name, .. } = &message.role
            && matches!(name.split(' ').next(), Some("PSYNC" | "SYNC"))
        {
            self.replications.insert(sender, (receiver, connection));
        }
        if let Some(Script { digest, errors: Some(errors) }) = &message.script
            && self.scripts.len() < SCRIPTS_MAX
        {
            self.scripts.insert(digest.clone(), *errors);
        }
    }

    /// Takes the beginning of a message that no decoder knows.
    pub(super) fn on_undecoded(&mut self, sender: NodeId, head: &[u8]) {
        self.in_cluster.extend(head.starts_with(CLUSTER_BUS).then_some(sender));
    }

    /// A promoted replica closes its connection.
    pub(super) fn on_end_of_sending(&mut self, connection: u64) {
        self.replications.retain(|_, (_, own)| *own != connection);
    }

    /// Returns the errors that a server could not send to these requests.
    pub(super) fn unreal_faults(&self, server: NodeId, messages: &[DecodedMessage]) -> DependencyFaults {
        let writes = messages.iter().any(|it| matches!(it.role, MessageKind::Request { purpose: Purpose::Write, .. }));
        // A script whose text is unknown counts as a write, as it does everywhere else.
        let scripts = || messages.iter().filter_map(|it| self.scripts.get(&it.script.as_ref()?.digest));
        let can_fail = |fault| writes && scripts().all(|errors| errors.contains(fault));
        // A Redis that has served a connection loads data again only as a replica. That one says `READONLY` to a write, also while it loads.
        let may_load = !writes && self.replications.contains_key(&server);
        // After a failover, a member of a cluster redirects its clients instead.
        let may_step_down =
            self.replications.values().any(|(primary, _)| *primary == server) && !self.in_cluster.contains(&server);
        let may_fill = self.with_memory_limit.contains(&server);
        DependencyFaults::NONE
            .with_if(DependencyFault::Loading, !may_load)
            .with_if(DependencyFault::ReadOnly, !(may_step_down && can_fail(DependencyFault::ReadOnly)))
            .with_if(DependencyFault::OutOfMemory, !(may_fill && can_fail(DependencyFault::OutOfMemory)))
    }
}

/// Whether a command, or an initial file that it names, gives Redis a limit at which it refuses writes.
pub(super) fn has_memory_limit(launch: &ProcessLaunch, files: &InitialFiles) -> bool {
    let command = Vec::from_iter(launch.arguments.iter().map(|it| it.to_string_lossy())).join(" ");
    let is_named =
        |path: &str| path.ends_with(".conf") && path.rsplit('/').next().is_some_and(|it| command.contains(it));
    let texts = files.iter().filter_map(|(path, file)| match file {
        InitialFile::File(bytes) if is_named(path) => str::from_utf8(bytes).ok(),
        _ => None,
    });
    sets_memory_limit(&Vec::from_iter(texts.chain([command.as_str()])).join("\n"))
}

/// A later setting replaces an earlier one. A server that may evict any key always finds room.
fn sets_memory_limit(settings: &str) -> bool {
    let words = settings.lines().filter(|line| !line.trim_start().starts_with('#')).flat_map(str::split_whitespace);
    let words = Vec::from_iter(words.map(|word| word.trim_matches(['-', '"', '\''])));
    let value = |name| words.windows(2).rfind(|pair| pair[0] == name).map(|pair| pair[1]);
    value("maxmemory").is_some_and(|size| !size.starts_with('0'))
        && value("maxmemory-policy").is_none_or(|policy| !policy.starts_with("allkeys"))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn last_limit_counts_unless_any_key_may_go() {
        for (settings, expected) in [
            ("redis-server --maxmemory 64mb", true),
            ("maxmemory 1gb\nmaxmemory-policy volatile-lru\nredis-server a.conf", true),
            ("redis-server --maxmemory-policy noeviction", false),
            ("# maxmemory <bytes>\nredis-server a.conf", false),
            ("maxmemory 1gb\nredis-server a.conf --maxmemory 0", false),
            ("redis-server --maxmemory 64mb --maxmemory-policy 'allkeys-lru'", false),
        ] {
            assert_eq!(sets_memory_limit(settings), expected, "{settings}");
        }
    }
}
