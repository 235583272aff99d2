//! What a reader of a store must know about a client that has logged in.

use std::fmt;

use super::mysql_wire::Capabilities;

/// A reader takes over a connection of SQL, and opens its own one to Redis.
#[derive(Clone, PartialEq, Eq)]
pub enum Session {
    Postgres {
        user: String,
        database: String,
    },
    Mysql {
        user: String,
        capabilities: Capabilities,
    },
    Redis {
        /// The command that authenticates a new connection, and leaves it in RESP2. It is empty if the client has needed none.
        login: Vec<u8>,
    },
}

impl Session {
    /// Returns a number that is the same for the sessions of one server that see the same data.
    pub fn account(&self) -> u64 {
        match self {
            Session::Postgres { user, database } => sim::content_hash(&(user, database)),
            Session::Mysql { user, .. } => sim::content_hash(user),
            Session::Redis { .. } => 0,
        }
    }

    pub fn is_of_sql(&self) -> bool {
        !matches!(self, Session::Redis { .. })
    }
}

impl fmt::Debug for Session {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Session::Postgres { user, database } => write!(out, "Postgres({user}, {database})"),
            Session::Mysql { user, capabilities } => write!(out, "Mysql({user}, {capabilities:?})"),
            // The login has a password.
            Session::Redis { .. } => out.debug_struct("Redis").finish_non_exhaustive(),
        }
    }
}
