//! The clients of the model `messages`: who receives from a key, and for how long after the heal.

use oracle::Draw;
use oracle::linearizability::Answer;
use oracle::messages::{KEYS, Operation, Output};
use programs::record::Recorded;
use programs::vocabulary::Vocabulary;
use sim::{Io, OperationId};

use super::{FinalReadTracker, SharedWorkloadState};

/// The keys from which this client receives. With an order each key has one receiver, as in a consumer group.
pub(crate) fn own_keys(course: &SharedWorkloadState<'_>, io: &Io<'_, Vocabulary>) -> Vec<u32> {
    let is_ordered = matches!(course.ledger, Some(FinalReadTracker::Messages { is_ordered: true, .. }));
    (0..KEYS)
        .zip(io.clients().iter().cycle())
        .filter(|(_, client)| !is_ordered || **client == io.id())
        .map(|(key, _)| key)
        .collect()
}

/// A client without a key leaves its receives out.
pub(crate) fn draw(id: OperationId, course: &SharedWorkloadState<'_>, io: &Io<'_, Vocabulary>) -> Option<Operation> {
    let keys = own_keys(course, io);
    let part = match Operation::drawn(Draw::of(id, io)) {
        _ if io.is_healed() => id.ordinal,
        Operation::Receive { key } => key,
        send => return Some(send),
    };
    Some(Operation::Receive { key: keys[(part as usize).checked_rem(keys.len())?] })
}

pub(crate) fn is_empty(reply: &Recorded) -> bool {
    reply.read() == Some(Answer::Returned(Output::Received(Vec::new())))
}

/// Whether the key of a final receive must deliver more.
pub(crate) fn is_awaited(id: OperationId, course: &SharedWorkloadState<'_>, io: &Io<'_, Vocabulary>) -> bool {
    let Some(Operation::Receive { key }) = draw(id, course, io) else { return false };
    matches!(course.ledger, Some(FinalReadTracker::Messages { checker, .. }) if checker.awaits(key))
}
