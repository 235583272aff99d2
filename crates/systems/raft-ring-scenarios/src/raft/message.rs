//! The messages of the Raft core in the simulated network.

use std::sync::Arc;

use raft::{Body, Entry, Index, Position, QuestionId, Term};
use sim::content_hash;

use crate::replicated::{Damage, HEADER, Origin, Peer};

impl Peer for raft::Message {
    /// Returns a hash of the kind and the identifying fields, such as "append, term 3, previous 41". Entries and commit
    /// indices do not count.
    fn tag(&self) -> u64 {
        let term = &self.term;
        match &self.body {
            Body::PreVoteRequest { .. } => content_hash(&("pre-vote request", term)),
            Body::PreVoteReply { granted } => content_hash(&("pre-vote reply", term, granted)),
            Body::VoteRequest { .. } => content_hash(&("vote request", term)),
            Body::VoteReply { granted } => content_hash(&("vote reply", term, granted)),
            Body::Append { previous, .. } => content_hash(&("append", term, previous.index)),
            Body::AppendAccepted { matched } => content_hash(&("accepted", term, matched)),
            Body::AppendRejected { previous, .. } => content_hash(&("rejected", term, previous)),
            Body::SnapshotPart(part) => content_hash(&("part", term, part.last.index, part.offset)),
            Body::PartWanted { last, offset } => content_hash(&("part wanted", term, last.index, offset)),
            Body::Confirm { round } => content_hash(&("confirm", term, round)),
            Body::Confirmed { round } => content_hash(&("confirmed", term, round)),
            Body::ReadIndexRequest { question } => content_hash(&("index wanted", term, question)),
            Body::ReadIndexReply { question, .. } => content_hash(&("read index", term, question)),
            Body::TimeoutNow { .. } => content_hash(&("timeout now", term)),
        }
    }

    fn size(&self) -> usize {
        match &self.body {
            Body::Append { entries, .. } => entries.iter().map(|entry| HEADER + command_len(&entry.payload)).sum(),
            Body::SnapshotPart(part) => part.bytes.len(),
            _ => 0,
        }
    }

    fn damaged(self, damage: Damage) -> raft::Message {
        let raft::Message { term, body } = self;
        match damage.field(4) {
            0 => raft::Message { term: Term(damage.flipped(term.0)), body },
            _ => raft::Message { term, body: damaged_body(body, damage) },
        }
    }

    fn counted_from(mut self, origin: Origin) -> raft::Message {
        let term = |term: &mut Term| term.0 = origin.stated_term(*term);
        let index = |index: &mut Index| index.0 = origin.stated(*index);
        let position = |position: &mut Position| {
            term(&mut position.term);
            index(&mut position.index);
        };
        term(&mut self.term);
        match &mut self.body {
            Body::PreVoteRequest { last }
            | Body::VoteRequest { last, .. }
            | Body::PartWanted { last, .. }
            | Body::TimeoutNow { last } => position(last),
            Body::SnapshotPart(part) => position(&mut part.last),
            Body::Append { previous, entries, commit } => {
                position(previous);
                index(commit);
                for entry in Arc::make_mut(entries) {
                    term(&mut entry.term);
                    index(&mut entry.index);
                }
            }
            Body::AppendRejected { previous, hint } => {
                index(previous);
                position(hint);
            }
            Body::AppendAccepted { matched: at } | Body::ReadIndexReply { index: at, .. } => index(at),
            Body::PreVoteReply { .. }
            | Body::VoteReply { .. }
            | Body::Confirm { .. }
            | Body::Confirmed { .. }
            | Body::ReadIndexRequest { .. } => {}
        }
        self
    }
}

fn command_len(payload: &raft::Payload) -> usize {
    match payload {
        raft::Payload::Noop | raft::Payload::Members(_) => 0,
        raft::Payload::Command(command) => command.len(),
    }
}

impl Damage {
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
    use sim::Payload;

    use super::super::Packet;
    use super::*;
    use crate::replicated::{Answer, Command, Message};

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
            let packet: Packet = message.clone().into();
            assert_eq!(packet.clone().open().map(|opened| content_hash(&opened)), Some(content_hash(&message)));
            for draw in 0..1 << 17 {
                let arrived = packet.corrupted(draw).expect("damaged packets are delivered");
                assert!(arrived.open().is_none(), "{message:?} with damage {draw}");
            }
        }
    }
}
