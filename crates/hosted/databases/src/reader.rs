//! Reads the data of a server, over a connection that its caller owns.

use std::sync::Arc;

use decoders::Session;

use crate::cache::Cache;
use crate::error::{ReadError, check_limits};
use crate::exchange::{Exchange, Progress};
use crate::mysql::Mysql;
use crate::postgres::Postgres;
use crate::redis::RedisExchange;
use crate::sql::SqlExchange;

/// For SQL it takes over the connection of the session, and leaves it unfit for its application. For Redis it needs a new one.
pub struct Reader {
    /// None after the result.
    exchange: Option<Box<dyn Exchange>>,
    /// The beginning of the next message.
    unread: Vec<u8>,
}

impl Reader {
    /// Also returns the first bytes for the server.
    pub fn start(session: &Session, cache: Arc<Cache>) -> (Reader, Vec<u8>) {
        fn boxed((exchange, request): (impl Exchange + 'static, Vec<u8>)) -> (Reader, Vec<u8>) {
            (Reader { exchange: Some(Box::new(exchange)), unread: Vec::new() }, request)
        }
        match session {
            Session::Postgres { .. } => boxed(SqlExchange::start(Box::new(Postgres), cache)),
            Session::Mysql { capabilities, .. } => {
                boxed(SqlExchange::start(Box::new(Mysql::new(*capabilities)), cache))
            }
            Session::Redis { login } => boxed(RedisExchange::start(login, cache)),
        }
    }

    /// Takes the next bytes of the server. After [`Progress::Done`] it ignores them.
    pub fn hear(&mut self, bytes: &[u8]) -> Progress {
        let progress = self.advance(bytes).unwrap_or_else(|error| Progress::Done(Err(error)));
        if let Progress::Done(_) = progress {
            (self.exchange, self.unread) = (None, Vec::new());
        }
        progress
    }

    fn advance(&mut self, bytes: &[u8]) -> Result<Progress, ReadError> {
        let Some(exchange) = &mut self.exchange else { return Ok(Progress::Waiting) };
        self.unread.extend_from_slice(bytes);
        let mut rest = &self.unread[..];
        let progress = exchange.hear(&mut rest)?;
        self.unread.drain(..self.unread.len() - rest.len());
        check_limits(0, self.unread.len()).map(|()| progress)
    }
}
