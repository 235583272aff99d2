//! Events and states as text, one per line. Each line begins with the node. Positions are written as term/index.

use std::collections::BTreeMap;
use std::fmt::{Display, Write as _};

use raft::{
    Body, Effect, Entry, FollowerStatus, HardState, Index, Members, Message, Mode, NodeId, Outcome, Part, Payload,
    Raft, Record, Role, WriteId,
};

use crate::cluster::{Cluster, Envelope, Event, Tear};

/// The names of the message kinds in commands and output.
pub const KINDS: [&str; 14] = [
    "pre-vote",
    "pre-vote-reply",
    "vote",
    "vote-reply",
    "append",
    "accepted",
    "rejected",
    "part",
    "part-wanted",
    "confirm",
    "confirmed",
    "index-wanted",
    "read-index",
    "timeout-now",
];

pub fn kind(body: &Body) -> &'static str {
    let [
        pre_vote,
        pre_vote_reply,
        vote,
        vote_reply,
        append,
        accepted,
        rejected,
        part,
        part_wanted,
        confirm,
        confirmed,
        index_wanted,
        read_index,
        timeout_now,
    ] = KINDS;
    match body {
        Body::PreVoteRequest { .. } => pre_vote,
        Body::PreVoteReply { .. } => pre_vote_reply,
        Body::VoteRequest { .. } => vote,
        Body::VoteReply { .. } => vote_reply,
        Body::Append { .. } => append,
        Body::AppendAccepted { .. } => accepted,
        Body::AppendRejected { .. } => rejected,
        Body::SnapshotPart(_) => part,
        Body::PartWanted { .. } => part_wanted,
        Body::Confirm { .. } => confirm,
        Body::Confirmed { .. } => confirmed,
        Body::ReadIndexRequest { .. } => index_wanted,
        Body::ReadIndexReply { .. } => read_index,
        Body::TimeoutNow { .. } => timeout_now,
    }
}

/// Returns all events. One line covers the same message to several nodes.
pub fn events(events: &[Event], is_reachable: impl Fn(NodeId, NodeId) -> bool) -> Vec<String> {
    let mut lines = Vec::new();
    let mut rest = events;
    while let Some(event) = rest.first() {
        let count = rest.iter().take_while(|other| is_same_send(event, other)).count().max(1);
        let (now, later) = rest.split_at(count);
        lines.extend(line(now, &is_reachable));
        rest = later;
    }
    lines
}

/// Summarises a long run: role changes, answers, ignored messages, truncations, and the range of applied entries of
/// each node.
pub fn summary(all: &[Event]) -> Vec<String> {
    let is_notable = |event: &Event| match event {
        Event::Asked { effect, .. } => !matches!(effect, Effect::Send { .. } | Effect::Apply(_)),
        Event::Wrote { records, .. } => records.iter().any(|record| matches!(record, Record::Truncate { .. })),
        Event::Received { .. } | Event::Durable { .. } => false,
    };
    let notable: Vec<Event> = all.iter().filter(|event| is_notable(event)).cloned().collect();
    let mut lines = events(&notable, |_, _| true);

    let mut applied: BTreeMap<NodeId, (Index, Index)> = BTreeMap::new();
    for event in all {
        if let Event::Asked { node, effect: Effect::Apply(Entry { index, .. }) } = event {
            applied.entry(*node).or_insert((*index, *index)).1 = *index;
        }
    }
    if !applied.is_empty() {
        let applied = applied.iter().map(|(node, (first, last))| format!(" {node}={first}..={last}"));
        lines.push(format!("applied{}", applied.collect::<String>()));
    }
    let message_count = all.iter().filter(|event| matches!(event, Event::Received { .. })).count();
    lines.push(format!("messages {message_count}"));
    lines
}

pub fn state(cluster: &Cluster) -> Vec<String> {
    cluster.ids().into_iter().map(|id| node_state(cluster.raft(id), cluster.is_up(id))).collect()
}

pub fn progress(leader: &Raft) -> Vec<String> {
    let line = |FollowerStatus { id, progress, .. }: FollowerStatus| {
        let mode = match progress.mode() {
            Mode::Probe => "probe",
            Mode::ProbeSent => "probe-sent",
            Mode::Replicate => "replicate",
            Mode::Snapshot => "snapshot",
        };
        format!("{id} {mode} matched={} next={}", progress.matched(), progress.next())
    };
    leader.followers().map(line).collect()
}

pub fn network(cluster: &Cluster, held: &[Envelope]) -> Vec<String> {
    let under_way = cluster.network.iter().map(envelope);
    let held = held.iter().map(|one| format!("{} held", envelope(one)));
    let withheld = cluster.withheld().map(|(write, one)| format!("{} after {write}", envelope(one)));
    under_way.chain(held).chain(withheld).collect()
}

pub fn envelope(Envelope { from, to, message }: &Envelope) -> String {
    format!("{from}->{to} {}", self::message(message))
}

pub fn tear(node: u64, Tear { kept, lost }: &Tear) -> Vec<String> {
    let line = |(what, records): (&str, &[Record])| {
        (!records.is_empty()).then(|| format!("n{node} {what} {}", self::records(records)))
    };
    [("keeps", kept.as_slice()), ("loses", lost)].into_iter().filter_map(line).collect()
}

/// Joins lines for an error message.
pub fn block(lines: &[String]) -> String {
    match lines {
        [] => "  (nothing)\n".to_owned(),
        lines => lines.iter().map(|line| format!("  {line}\n")).collect(),
    }
}

fn is_same_send(a: &Event, b: &Event) -> bool {
    match (a, b) {
        (
            Event::Asked { node, effect: Effect::Send { message, after, .. } },
            Event::Asked { node: other, effect: Effect::Send { message: same, after: write, .. } },
        ) => (node, message, after) == (other, same, write),
        _ => false,
    }
}

/// Renders one event, or one message to several nodes.
fn line(events: &[Event], is_reachable: &impl Fn(NodeId, NodeId) -> bool) -> Option<String> {
    Some(match events.first()? {
        Event::Received { node, from, message } => format!("{node} <- {from} {}", self::message(message)),
        Event::Durable { node, write } => format!("{node} has {write}"),
        Event::Wrote { node, write, records } => format!("{node} writes {write}: {}", self::records(records)),
        Event::Asked { node, effect: Effect::Send { message, after, .. } } => {
            let to = events.iter().filter_map(|event| receiver(event, is_reachable));
            let to = to.collect::<Vec<_>>().join(" ");
            format!("{node} -> {to}: {}{}", self::message(message), waiting(*after))
        }
        Event::Asked { node, effect } => format!("{node} {}", self::effect(effect)),
    })
}

/// Returns the receiver of a message, in parentheses if the message cannot reach it.
fn receiver(event: &Event, is_reachable: &impl Fn(NodeId, NodeId) -> bool) -> Option<String> {
    match event {
        Event::Asked { node, effect: Effect::Send { to, .. } } if is_reachable(*node, *to) => Some(to.to_string()),
        Event::Asked { effect: Effect::Send { to, .. }, .. } => Some(format!("({to})")),
        _ => None,
    }
}

fn waiting(after: Option<WriteId>) -> String {
    after.map_or(String::new(), |write| format!(" after {write}"))
}

fn effect(effect: &Effect) -> String {
    match effect {
        Effect::Send { .. } => unreachable!("handled by `line`"),
        Effect::Apply(entry) => format!("applies {}", applied(entry)),
        Effect::Restore(snapshot) => format!("restores the snapshot at {}", snapshot.last),
        Effect::RoleChanged { role, term, leader } => match leader {
            Some(leader) if *role == Role::Follower => format!("is follower t{term} of {leader}"),
            _ => format!("is {} t{term}", self::role(*role)),
        },
        Effect::Reply { outcome, .. } => match outcome {
            Outcome::Appended { index, term } => format!("answers: at {term}/{index}"),
            Outcome::NotLeader { leader: None } => "answers: not leader".to_owned(),
            Outcome::NotLeader { leader: Some(leader) } => format!("answers: not leader, ask {leader}"),
            Outcome::Transferring { to } => format!("answers: transferring to {to}"),
            Outcome::InvalidTarget => "answers: not a peer".to_owned(),
            Outcome::Overloaded { bytes } => format!("answers: not yet, {bytes} bytes are uncommitted"),
            Outcome::Unsettled => "answers: not yet".to_owned(),
            Outcome::Lagging { node } => format!("answers: {node} is not ready"),
            Outcome::Compacted => "answers: compacted".to_owned(),
            Outcome::NotCompacted { after, through } => format!("answers: no snapshot between {after} and {through}"),
        },
        Effect::Read { request } => format!("allows read {}", request.0),
        Effect::Ignored { from, reason } => format!("ignores {from}: {reason}"),
    }
}

fn applied(entry: &Entry) -> String {
    match &entry.payload {
        Payload::Noop => format!("{} noop", entry.position()),
        Payload::Members(members) => format!("{} {}", entry.position(), self::members(members)),
        Payload::Command(command) => format!("{} {:?}", entry.position(), String::from_utf8_lossy(command)),
    }
}

/// Returns the members, in the syntax of `change`.
fn members(members: &Members) -> String {
    let lists = [("voters", members.voters()), ("outgoing", members.outgoing()), ("learners", members.learners())];
    let list = |nodes: &[NodeId]| nodes.iter().map(|node| node.0.to_string()).collect::<Vec<_>>().join(",");
    let lists = lists.iter().filter(|(_, nodes)| !nodes.is_empty());
    lists.map(|(name, nodes)| format!("{name}={}", list(nodes))).collect::<Vec<_>>().join(" ")
}

fn role(role: Role) -> &'static str {
    match role {
        Role::Follower => "follower",
        Role::PreCandidate => "pre-candidate",
        Role::Candidate => "candidate",
        Role::Leader => "leader",
    }
}

fn message(Message { term, body }: &Message) -> String {
    let answer = |granted: bool| if granted { "yes" } else { "no" };
    let rest = match body {
        Body::PreVoteRequest { last } | Body::VoteRequest { last, is_transfer: false } | Body::TimeoutNow { last } => {
            format!("last={last}")
        }
        Body::VoteRequest { last, is_transfer: true } => format!("last={last} transfer"),
        Body::Confirm { round } | Body::Confirmed { round } => format!("round={round}"),
        Body::ReadIndexRequest { question } => format!("question={}.{}", question.incarnation, question.number),
        Body::ReadIndexReply { question, index } => {
            format!("question={}.{} index={index}", question.incarnation, question.number)
        }
        Body::PreVoteReply { granted } | Body::VoteReply { granted } => answer(*granted).to_owned(),
        Body::Append { previous, entries, commit } if entries.is_empty() => format!("prev={previous} commit={commit}"),
        Body::Append { previous, entries, commit } => {
            format!("prev={previous} log={} commit={commit}", terms(entries.iter()))
        }
        Body::AppendAccepted { matched } => format!("matched={matched}"),
        Body::AppendRejected { previous, hint } => format!("prev={previous} hint={hint}"),
        Body::SnapshotPart(Part { last, total, offset, bytes, .. }) => {
            format!("last={last} bytes={offset}..{} of {total}", offset + bytes.len() as u64)
        }
        Body::PartWanted { last, offset } => format!("last={last} bytes={offset}.."),
    };
    format!("{} t{term} {rest}", kind(body))
}

fn records(records: &[Record]) -> String {
    let record = |record: &Record| match record {
        Record::HardState(HardState { term, voted_for: None }) => format!("term={term}"),
        Record::HardState(HardState { term, voted_for: Some(vote) }) => format!("term={term} vote={vote}"),
        Record::Truncate { from } => format!("truncate={from}"),
        Record::Append(Entry { payload: Payload::Members(members), term, index }) => {
            format!("append={term}/{index} {}", self::members(members))
        }
        Record::Append(entry) => format!("append={}", entry.position()),
        Record::Snapshot { snapshot, entries, .. } if entries.is_empty() => format!("snapshot={}", snapshot.last),
        Record::Snapshot { snapshot, entries, .. } => {
            format!("snapshot={} log={}", snapshot.last, terms(entries.iter()))
        }
    };
    records.iter().map(record).collect::<Vec<_>>().join(" ")
}

/// Returns the terms of a log, in the syntax of `recovered`.
fn terms<'a>(entries: impl Iterator<Item = &'a Entry>) -> String {
    entries.map(|entry| entry.term.to_string()).collect::<Vec<_>>().join(",")
}

fn node_state(raft: &Raft, is_up: bool) -> String {
    let role = if is_up { role(raft.role()) } else { "down" };
    let mut line = format!("{} {role} t{}", raft.id(), raft.term());
    let mut add = |word: &str, value: &dyn Display| write!(line, " {word}={value}").expect("a string accepts any text");
    if let Some(vote) = raft.voted_for() {
        add("vote", &vote);
    }
    if let Some(leader) = raft.leader().filter(|leader| *leader != raft.id()) {
        add("leader", &leader);
    }
    add("commit", &raft.commit_index());
    add("applied", &raft.applied_index());
    if raft.durable_index() < raft.last_position().index {
        add("durable", &raft.durable_index());
    }
    if let Some(snapshot) = raft.snapshot() {
        add("snapshot", &snapshot.last);
    }
    if !raft.entries().is_empty() {
        add("log", &terms(raft.entries().iter()));
    }
    let founders = Members::new(raft.config().founders.clone(), Vec::new()).expect("valid voters");
    if *raft.members() != founders {
        line = format!("{line} {}", members(raft.members()));
    }
    line
}
