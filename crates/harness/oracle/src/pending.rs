//! The open operations of a client, and the reason for its missing progress.

use sim::{NodeId, Time};

/// The operations of one client without an answer.
///
/// An operation stays open after its client gave up on it, because it may still take effect. Answers are searched from the
/// newest operation backwards, so abandoned operations cost no time.
#[derive(Clone, Debug, Default)]
pub(crate) struct Pending {
    /// In order of invocation.
    open: Vec<Open>,
    /// The time of the last answer to an open operation.
    answered_at: Option<Time>,
}

#[derive(Clone, Copy, Debug)]
struct Open {
    ordinal: u32,
    since: Time,
}

/// The reason for a client's missing progress.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum Stall {
    /// An operation has no answer.
    NoAnswer { ordinal: u32, since: Time },
    /// No answer acknowledged an entry.
    NoAcknowledgement { answers: u32, last_at: Time },
    /// All operations are answered, and the client invokes no more.
    Idle { answered_at: Option<Time> },
}

impl Pending {
    pub(crate) fn invoke(&mut self, ordinal: u32, now: Time) {
        self.open.push(Open { ordinal, since: now });
    }

    /// Closes an operation. A repeated answer has no effect.
    pub(crate) fn answer(&mut self, answered: u32, now: Time) {
        if let Some(at) = self.open.iter().rposition(|open| open.ordinal == answered) {
            self.open.remove(at);
            self.answered_at = Some(now);
        }
    }

    pub(crate) fn is_empty(&self) -> bool {
        self.open.is_empty()
    }

    /// Returns the oldest open operation as the reason, if there is one.
    pub(crate) fn stall(&self) -> Stall {
        match self.open.first() {
            Some(Open { ordinal, since }) => Stall::NoAnswer { ordinal: *ordinal, since: *since },
            None => Stall::Idle { answered_at: self.answered_at },
        }
    }
}

impl Stall {
    /// Describes the stall of `client`. The words do not depend on the numbers, because failures are grouped by their
    /// explanations without numbers.
    fn explain(self, client: NodeId) -> String {
        match self {
            Stall::NoAnswer { ordinal, since } => {
                format!("{client} got no answer to operation {ordinal} (invoked at {since})")
            }
            Stall::NoAcknowledgement { answers, last_at } => {
                format!("{client} got no entry acknowledged (other answers: {answers} until {last_at})")
            }
            Stall::Idle { answered_at: Some(at) } => {
                format!("{client} invoked no further operation (last answer at {at})")
            }
            Stall::Idle { answered_at: None } => format!("{client} invoked no operation"),
        }
    }
}

/// Returns a sentence for each client.
///
/// Clients with the same kind of stall come one after the other. Without that order, "c1 is idle, c2 got no answer" and "c1
/// got no answer, c2 is idle" would count as two different failures.
pub(crate) fn explain_stalls(clients: impl Iterator<Item = (NodeId, Stall)>) -> Vec<String> {
    explain_all(clients.collect())
}

/// A sort is much code, so it is compiled once, and not for each iterator.
fn explain_all(mut clients: Vec<(NodeId, Stall)>) -> Vec<String> {
    clients.sort_by_key(|(_, stall)| match stall {
        Stall::NoAnswer { .. } => 0,
        Stall::NoAcknowledgement { .. } => 1,
        Stall::Idle { answered_at: Some(_) } => 2,
        Stall::Idle { answered_at: None } => 3,
    });
    clients.into_iter().map(|(client, stall)| stall.explain(client)).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn at(millis: u64) -> Time {
        Time::from_nanos(millis * 1_000_000)
    }

    #[test]
    fn the_oldest_open_operation_is_the_reason() {
        let mut pending = Pending::default();
        assert_eq!(pending.stall(), Stall::Idle { answered_at: None });
        pending.invoke(3, at(1));
        pending.invoke(4, at(2));
        pending.invoke(5, at(3));
        pending.answer(4, at(5));
        assert_eq!(pending.stall(), Stall::NoAnswer { ordinal: 3, since: at(1) });
        pending.answer(3, at(6));
        assert_eq!(pending.stall(), Stall::NoAnswer { ordinal: 5, since: at(3) });
        pending.answer(5, at(7));
        pending.answer(5, at(8));
        assert_eq!(pending.stall(), Stall::Idle { answered_at: Some(at(7)) });
    }

    #[test]
    fn clients_with_the_same_stall_are_listed_together() {
        let clients = [
            (1, Stall::Idle { answered_at: Some(at(9)) }),
            (2, Stall::NoAnswer { ordinal: 7, since: at(3) }),
            (3, Stall::NoAcknowledgement { answers: 2, last_at: at(4) }),
            (4, Stall::NoAnswer { ordinal: 2, since: at(1) }),
            (5, Stall::Idle { answered_at: None }),
        ];
        let explained = explain_stalls(clients.into_iter().map(|(number, stall)| (NodeId::client(number), stall)));
        let expected = [
            "c2 got no answer to operation 7 (invoked at 0.003s)",
            "c4 got no answer to operation 2 (invoked at 0.001s)",
            "c3 got no entry acknowledged (other answers: 2 until 0.004s)",
            "c1 invoked no further operation (last answer at 0.009s)",
            "c5 invoked no operation",
        ];
        assert_eq!(explained, expected);
    }
}
