//! What the readers of all servers have in common.

use crate::contents::Contents;
use crate::error::ReadError;

pub enum Progress {
    Waiting,
    /// The server must get these bytes. It may respond before it has read all of them.
    Send(Vec<u8>),
    Done(Result<Contents, ReadError>),
}

/// The conversation with one server.
pub(crate) trait Exchange: Send + Sync {
    /// Takes whole messages, and leaves the beginning of the next one.
    fn hear(&mut self, bytes: &mut &[u8]) -> Result<Progress, ReadError>;
}

pub(crate) fn refused(message: &[u8]) -> ReadError {
    ReadError::Refused(String::from_utf8_lossy(message).into_owned())
}
