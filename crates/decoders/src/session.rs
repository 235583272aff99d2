//! What a reader of a store must know about a client that has logged in.

use std::fmt;

use super::mysql_wire::Capabilities;

/// A reader takes over a connection of SQL, and opens its own one to Redis.
#[derive(Clone, PartialEq, Eq)]
pub enum Session {
    Postgres {
        database: String,
    },
    Mysql {
        capabilities: Capabilities,
    },
    Redis {
        /// The command that authenticates a new connection, and leaves it in RESP2. It is empty if the client has needed none.
        login: Vec<u8>,
    },
}

impl fmt::Debug for Session {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Session::Postgres { database } => out.debug_struct("Postgres").field("database", database).finish(),
            Session::Mysql { capabilities } => out.debug_struct("Mysql").field("capabilities", capabilities).finish(),
            // The login has a password.
            Session::Redis { .. } => out.debug_struct("Redis").finish_non_exhaustive(),
        }
    }
}
