//! Client sessions for replicated state machines (dissertation of Diego Ongaro, §6.3).
//!
//! A client that gets no answer repeats its command, so a replicated log can contain the command twice. [`Sessions`] is a part of
//! the state machine. It stores the outputs of commands, and answers a repeated command without carrying it out again.
//!
//! ```
//! use sessions::{Header, Refusal, Sessions};
//!
//! let mut sessions = Sessions::new(1_000);
//! let mut balance = 0;
//!
//! // Entry 7 of the log opens a session for a client. `1` is the client's name for this request.
//! let session = sessions.open(7, 1);
//!
//! // Entries 8 and 9 contain the same command.
//! let header = Header { session, number: 1, answered_below: 1 };
//! for index in [8, 9] {
//!     let output = sessions.execute(index, header, || {
//!         balance += 10;
//!         balance
//!     });
//!     assert_eq!(output, Ok(10));
//! }
//!
//! // The client begins its next command, and tells that it has the answer to the first one.
//! let next = Header { session, number: 2, answered_below: 2 };
//! assert_eq!(sessions.execute(10, next, || balance), Ok(10));
//! assert_eq!(sessions.execute(11, header, || unreachable!()), Err(Refusal::Answered));
//! ```
//!
//! # Duties of the host
//!
//! - **All replicas do the same.** Pass each entry with its index, in the order of the log, with the same limit on all replicas.
//! - **Snapshots contain the sessions.** With the feature `serde`, they implement its traits.
//! - **Each `request` to [`Sessions::open`] is unique** among all clients and their restarts. Otherwise two clients share a session, and
//!   get each other's outputs.
//! - **A client keeps `session` and `number`** when it repeats a command. After [`Refusal::Expired`], it cannot know whether the
//!   command took effect.

use std::collections::BTreeMap;
use std::error::Error;
use std::fmt;

/// The open sessions, and the outputs of their commands.
///
/// There are at most as many as the limit. Another one replaces the session that has been idle for the most entries.
#[derive(Clone, Debug, PartialEq, Eq)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize))]
pub struct Sessions<O> {
    limit: usize,
    open: BTreeMap<SessionId, Session<O>>,
}

/// The name of a session: the index of the entry that opened it.
///
/// A client cannot choose it. Otherwise, a late copy of an old command could take effect again: the client opens a session, its
/// session expires, and it opens one with the same name.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize))]
pub struct SessionId(pub u64);

/// The data that a client sends with each command.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize))]
pub struct Header {
    /// The client's session.
    pub session: SessionId,
    /// The number of the command in its session. The client may have several commands under way, and they can arrive in any order.
    pub number: u64,
    /// The lowest number for which the client still waits. The outputs of lower numbers are forgotten.
    pub answered_below: u64,
}

/// The reason for not carrying out a command.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum Refusal {
    /// The session has expired. The command may have taken effect before.
    Expired,
    /// The client no longer waits for this command. This is a late copy, and needs no answer.
    Answered,
}

#[derive(Clone, Debug, PartialEq, Eq)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize))]
struct Session<O> {
    /// The request that opened the session.
    request: u64,
    /// The last entry that used the session.
    last_used: u64,
    answered_below: u64,
    outputs: BTreeMap<u64, O>,
}

impl<O: Clone> Sessions<O> {
    /// Creates an empty table for up to `limit` sessions, at least one.
    #[must_use]
    pub fn new(limit: usize) -> Self {
        Self { limit: limit.max(1), open: BTreeMap::new() }
    }

    /// Opens a session for a client, at the entry with this index.
    ///
    /// A repeated `request` returns the same session as before, unless it has expired. Otherwise, a client that repeats its request
    /// too early could replace the sessions of others.
    pub fn open(&mut self, index: u64, request: u64) -> SessionId {
        if let Some((id, session)) = self.open.iter_mut().find(|(_, session)| session.request == request) {
            session.last_used = index;
            return *id;
        }
        if self.open.len() >= self.limit {
            let idlest = self.open.iter().min_by_key(|(_, session)| session.last_used).map(|(id, _)| *id);
            idlest.map(|id| self.open.remove(&id));
        }
        let id = SessionId(index);
        self.open.insert(id, Session { request, last_used: index, answered_below: 0, outputs: BTreeMap::new() });
        id
    }

    /// Carries out a command at the entry with this index, or returns the output of its first execution.
    ///
    /// # Errors
    ///
    /// The command is refused if its session has expired, or if the client no longer waits for it.
    pub fn execute(&mut self, index: u64, header: Header, command: impl FnOnce() -> O) -> Result<O, Refusal> {
        let session = self.open.get_mut(&header.session).ok_or(Refusal::Expired)?;
        session.last_used = index;
        if header.answered_below > session.answered_below {
            session.answered_below = header.answered_below;
            session.outputs = session.outputs.split_off(&header.answered_below);
        }
        if header.number < session.answered_below {
            return Err(Refusal::Answered);
        }
        Ok(session.outputs.entry(header.number).or_insert_with(command).clone())
    }

    /// Returns the number of open sessions.
    #[must_use]
    pub fn len(&self) -> usize {
        self.open.len()
    }

    /// Whether there is no open session.
    #[must_use]
    pub fn is_empty(&self) -> bool {
        self.open.is_empty()
    }
}

impl fmt::Display for Refusal {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::Expired => "the session has expired, and the command may have taken effect before",
            Self::Answered => "the client no longer waits for this command",
        })
    }
}

impl Error for Refusal {}

#[cfg(test)]
mod tests {
    use proptest::collection::vec;
    use proptest::prelude::*;

    use super::*;

    fn header(session: SessionId, number: u64, answered_below: u64) -> Header {
        Header { session, number, answered_below }
    }

    #[test]
    fn idlest_session_expires_first() {
        let mut sessions = Sessions::new(2);
        let (first, second) = (sessions.open(1, 10), sessions.open(2, 20));
        assert_eq!(sessions.execute(3, header(first, 1, 1), || 'a'), Ok('a'));
        let third = sessions.open(4, 30);
        assert_eq!(sessions.execute(5, header(second, 1, 1), || 'b'), Err(Refusal::Expired));
        assert_eq!(sessions.execute(6, header(first, 1, 1), || 'c'), Ok('a'));
        assert_eq!(sessions.execute(7, header(third, 1, 1), || 'd'), Ok('d'));
        assert_eq!(sessions.open(8, 10), first);
        assert_eq!(sessions.len(), 2);
    }

    #[test]
    fn outputs_are_stored_until_the_client_has_them() {
        let mut sessions = Sessions::new(1);
        let session = sessions.open(1, 1);
        for number in 1..=100 {
            assert_eq!(sessions.execute(1 + number, header(session, number, number.max(5) - 4), || number), Ok(number));
            assert!(sessions.open[&session].outputs.len() <= 5);
        }
    }

    proptest! {
        /// Commands arrive in any order and repeatedly, while sessions expire.
        #[test]
        fn each_command_takes_effect_at_most_once(
            entries in vec((0..4_usize, 1..20_u64, 0..20_u64, 0..10), 1..200),
            limit in 1..4_usize,
        ) {
            let mut sessions = Sessions::new(limit);
            let mut ids = [SessionId(0); 4];
            let mut effects = BTreeMap::new();
            for (index, (client, number, answered_below, opens)) in (1..).zip(entries) {
                if opens == 0 {
                    ids[client] = sessions.open(index, number % 8);
                    continue;
                }
                let key = (ids[client], number);
                let output = sessions.execute(index, header(key.0, number, answered_below.min(number)), || {
                    *effects.entry(key).or_insert(0) += 1;
                    index
                });
                prop_assert!(output.is_err() || effects[&key] == 1);
            }
            prop_assert!(effects.values().all(|count| *count == 1));
        }
    }
}
