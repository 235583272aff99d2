//! raft 0.7.0: a leader sends entries that are known to match.

use raft::{Config, RawNode, eraftpb::Message, storage::MemStorage};

type Node = RawNode<MemStorage>;

fn main() {
    let [mut leader, mut follower] = [1, 2].map(|id| {
        let storage = MemStorage::new_with_conf_state((vec![1, 2], vec![]));
        RawNode::new(&Config::new(id), storage, &slog::Logger::root(slog::Discard, slog::o!())).unwrap()
    });
    leader.campaign().unwrap();
    while leader.has_ready() {
        for message in process(&mut leader) {
            step(&mut follower, &message).into_iter().for_each(|answer| leader.step(answer).unwrap());
        }
    }

    // One message for each of the entries 2 to 5.
    (2..=5).for_each(|_| leader.propose(vec![], b"write".to_vec()).unwrap());
    let appends = process(&mut leader);

    // The network reorders the messages, and then the answers.
    let rejects_3 = step(&mut follower, &appends[1]).remove(0);
    let rejects_5 = step(&mut follower, &appends[3]).remove(0);
    let accepts_2 = step(&mut follower, &appends[0]).remove(0);
    step(&mut leader, &accepts_2);
    step(&mut leader, &rejects_5);
    let sent = step(&mut leader, &rejects_3);

    let progress = leader.raft.prs().get(2).unwrap();
    println!("matched {}, next {}, sent from {}", progress.matched, progress.next_idx, sent[0].entries[0].index);
    assert!(progress.next_idx > progress.matched, "the next index is above the match index");
}

fn step(node: &mut Node, message: &Message) -> Vec<Message> {
    node.step(message.clone()).unwrap();
    process(node)
}

/// Saves and applies all that is ready, and returns the messages to send.
fn process(node: &mut Node) -> Vec<Message> {
    let mut messages = Vec::new();
    while node.has_ready() {
        let mut ready = node.ready();
        node.store().wl().append(ready.entries()).unwrap();
        if let Some(state) = ready.hs() {
            node.store().wl().set_hardstate(state.clone());
        }
        messages.extend(ready.take_messages());
        messages.extend(ready.take_persisted_messages());
        messages.extend(node.advance_append(ready).take_messages());
        node.advance_apply();
    }
    messages
}
