//! raft 0.7.0: an election panics while a snapshot is on its way to the disk.

use raft::eraftpb::{ConfState, Message, MessageType};
use raft::{Config, RawNode, StateRole, storage::MemStorage};

fn main() {
    let voters = ConfState::from((vec![1, 2, 3], vec![]));
    let storage = MemStorage::new_with_conf_state(voters.clone());
    let config = Config::new(1);
    let mut node = RawNode::new(&config, storage, &slog::Logger::root(slog::Discard, slog::o!())).unwrap();

    // The leader sends a snapshot through entry 3.
    let mut message = Message { msg_type: MessageType::MsgSnapshot, from: 2, to: 1, term: 1, ..Default::default() };
    let metadata = message.mut_snapshot().mut_metadata();
    (metadata.index, metadata.term) = (3, 1);
    metadata.set_conf_state(voters);
    node.step(message).unwrap();

    // The snapshot is readable through `Storage`. The disk stalls, so `on_persist_ready` has to wait.
    let ready = node.ready();
    node.store().wl().apply_snapshot(ready.snapshot().clone()).unwrap();
    node.store().wl().set_hardstate(ready.hs().unwrap().clone());
    node.advance_append_async(ready);

    // The leader is silent for an election timeout. One of these calls panics.
    for _ in 0..config.max_election_tick() {
        node.tick();
    }
    assert!(node.raft.state != StateRole::Leader, "the node runs on, as a follower or a candidate");
}
