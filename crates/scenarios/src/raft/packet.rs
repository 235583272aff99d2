//! Messages with a checksum, so that the receiver detects damage. The checksums of UDP and TCP have only 16 bits, and
//! devices compute them anew when they rewrite a packet. Raft has no protection of its own, and a damaged message can
//! break its guarantees.

use std::fmt;
use std::hash::{Hash, Hasher};
use std::sync::Arc;

use raft::{Body, Entry, Index, Position, QuestionId, Term};
use sim::{Payload, content_hash};

use super::{Command, Message, Output};

/// A message, and the checksum of its original content.
#[derive(Clone)]
pub struct Packet<O = u64> {
    message: Message<O>,
    /// The checksum computed by the sender. `None` while the message is unchanged: the receiver would compute the same
    /// one, and this takes time.
    checksum: Option<u64>,
}

impl<O> From<Message<O>> for Packet<O> {
    fn from(message: Message<O>) -> Packet<O> {
        Packet { message, checksum: None }
    }
}

impl<O: Output> Packet<O> {
    /// Returns the message if it is undamaged.
    pub fn open(self) -> Option<Message<O>> {
        self.is_whole().then_some(self.message)
    }

    fn is_whole(&self) -> bool {
        self.checksum.is_none_or(|checksum| checksum == content_hash(&self.message))
    }
}

/// An undamaged packet has the hash of its message.
impl<O: Output> Hash for Packet<O> {
    fn hash<H: Hasher>(&self, state: &mut H) {
        self.message.hash(state);
        if let Some(checksum) = self.checksum {
            checksum.hash(state);
        }
    }
}

impl<O: Output> fmt::Debug for Packet<O> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let damaged = if self.is_whole() { "" } else { " (damaged)" };
        write!(f, "{:?}{damaged}", self.message)
    }
}

impl<O: Output> Payload for Packet<O> {
    fn tag(&self) -> u64 {
        self.message.tag()
    }

    fn len(&self) -> u32 {
        self.message.len()
    }

    /// Changes one field of the message, and keeps the original checksum.
    fn corrupted(&self, draw: u64) -> Option<Packet<O>> {
        let checksum = Some(self.checksum.unwrap_or_else(|| content_hash(&self.message)));
        Some(Packet { message: damaged(&self.message, Damage(draw)), checksum })
    }
}

/// A random choice of damage.
#[derive(Clone, Copy)]
struct Damage(u64);

impl Damage {
    /// Chooses one of `of` fields.
    fn field(self, of: u64) -> u64 {
        self.0 % of
    }

    /// Flips one of the four lowest bits. Small numbers differ mostly in these.
    fn flipped(self, number: u64) -> u64 {
        number ^ 1 << (self.0 >> 8 & 3)
    }

    fn of_index(self, index: Index) -> Index {
        Index(self.flipped(index.0))
    }

    fn of_question(self, question: QuestionId) -> QuestionId {
        QuestionId { number: self.flipped(question.number), ..question }
    }

    fn of_position(self, Position { term, index }: Position) -> Position {
        match self.0 >> 16 & 1 {
            0 => Position { term: Term(self.flipped(term.0)), index },
            _ => Position { term, index: self.of_index(index) },
        }
    }

    fn of_command(self, command: &Command) -> Command {
        let mut bytes = command.to_vec();
        if let Some(byte) = bytes.get_mut(0) {
            *byte ^= 1 << (self.0 >> 8 & 7);
        }
        bytes.into()
    }

    fn of_entries(self, entries: &[Entry]) -> Arc<[Entry]> {
        let mut entries = entries.to_vec();
        if let Some(entry) = entries.last_mut() {
            match &mut entry.payload {
                raft::Payload::Command(command) => *command = self.of_command(command),
                raft::Payload::Noop | raft::Payload::Members(_) => entry.term = Term(self.flipped(entry.term.0)),
            }
        }
        entries.into()
    }
}

fn damaged<O: Output>(message: &Message<O>, damage: Damage) -> Message<O> {
    match message.clone() {
        Message::Peer(raft::Message { term, body }) if damage.field(4) == 0 => {
            Message::Peer(raft::Message { term: Term(damage.flipped(term.0)), body })
        }
        Message::Peer(raft::Message { term, body }) => {
            Message::Peer(raft::Message { term, body: damaged_body(body, damage) })
        }
        Message::Propose { ordinal, command } => Message::Propose { ordinal, command: damage.of_command(&command) },
        Message::Answer { ordinal, answer } => Message::Answer { ordinal: ordinal ^ 1, answer },
    }
}

fn damaged_body(body: Body, damage: Damage) -> Body {
    match body {
        Body::PreVoteRequest { last } => Body::PreVoteRequest { last: damage.of_position(last) },
        Body::PreVoteReply { granted } => Body::PreVoteReply { granted: !granted },
        Body::VoteRequest { last, is_transfer } => Body::VoteRequest { last: damage.of_position(last), is_transfer },
        Body::VoteReply { granted } => Body::VoteReply { granted: !granted },
        Body::Append { previous, entries, commit } => match damage.field(3) {
            0 => Body::Append { previous: damage.of_position(previous), entries, commit },
            1 if !entries.is_empty() => Body::Append { previous, entries: damage.of_entries(&entries), commit },
            _ => Body::Append { previous, entries, commit: damage.of_index(commit) },
        },
        Body::AppendAccepted { matched } => Body::AppendAccepted { matched: damage.of_index(matched) },
        Body::AppendRejected { previous, hint } => Body::AppendRejected { previous, hint: damage.of_position(hint) },
        Body::SnapshotPart(mut part) => {
            match damage.field(2) {
                0 if !part.bytes.is_empty() => part.bytes = damage.of_command(&part.bytes),
                _ => part.last = damage.of_position(part.last),
            }
            Body::SnapshotPart(part)
        }
        Body::PartWanted { last, offset } => match damage.field(2) {
            0 => Body::PartWanted { last: damage.of_position(last), offset },
            _ => Body::PartWanted { last, offset: damage.flipped(offset) },
        },
        Body::Confirm { round } => Body::Confirm { round: damage.flipped(round) },
        Body::Confirmed { round } => Body::Confirmed { round: damage.flipped(round) },
        Body::ReadIndexRequest { question } => Body::ReadIndexRequest { question: damage.of_question(question) },
        Body::ReadIndexReply { question, index } => match damage.field(2) {
            0 => Body::ReadIndexReply { question: damage.of_question(question), index },
            _ => Body::ReadIndexReply { question, index: damage.of_index(index) },
        },
        Body::TimeoutNow { last } => Body::TimeoutNow { last: damage.of_position(last) },
    }
}

#[cfg(test)]
mod tests {
    use raft::Part;

    use super::super::Answer;
    use super::*;

    /// Tries enough draws to cover each field and each bit, for a message of each kind.
    #[test]
    fn damaged_messages_are_detected() {
        let position = Position { term: Term(3), index: Index(7) };
        let entry = |payload| Entry { term: Term(3), index: Index(8), payload };
        let command: Command = vec![1, 2, 3].into();
        let append =
            |entries: Vec<Entry>| Body::Append { previous: position, entries: entries.into(), commit: Index(5) };
        let members = Arc::new(raft::Members::new(vec![raft::NodeId(1)], Vec::new()).expect("one voter"));
        let part = |offset, bytes: &[u8]| {
            let (members, bytes) = (Arc::clone(&members), bytes.into());
            Body::SnapshotPart(Part { last: position, members, total: 9, offset, bytes })
        };
        let question = QuestionId { incarnation: 1, number: 2 };
        let bodies = [
            Body::PreVoteRequest { last: position },
            Body::PreVoteReply { granted: true },
            Body::VoteRequest { last: position, is_transfer: true },
            Body::VoteReply { granted: false },
            append(Vec::new()),
            append(vec![entry(raft::Payload::Noop)]),
            append(vec![entry(raft::Payload::Members(Arc::clone(&members)))]),
            append(vec![entry(raft::Payload::Command(Arc::clone(&command)))]),
            Body::AppendAccepted { matched: Index(7) },
            Body::AppendRejected { previous: Index(7), hint: position },
            part(2, &[1, 2]),
            part(0, &[]),
            Body::PartWanted { last: position, offset: 2 },
            Body::Confirm { round: 3 },
            Body::Confirmed { round: 3 },
            Body::ReadIndexRequest { question },
            Body::ReadIndexReply { question, index: Index(7) },
            Body::TimeoutNow { last: position },
        ];
        let peers = bodies.into_iter().map(|body| Message::Peer(raft::Message { term: Term(4), body }));
        let others = [
            Message::Propose { ordinal: 2, command },
            Message::Answer { ordinal: 2, answer: Answer::Applied(9) },
            Message::Answer { ordinal: 2, answer: Answer::Superseded },
        ];
        for message in peers.chain(others) {
            let packet = Packet::from(message.clone());
            assert_eq!(packet.clone().open().map(|opened| content_hash(&opened)), Some(content_hash(&message)));
            for draw in 0..1 << 17 {
                let arrived = packet.corrupted(draw).expect("damaged packets are delivered");
                assert!(arrived.open().is_none(), "{message:?} with damage {draw}");
            }
        }
    }
}
