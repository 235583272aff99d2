//! Why a read has no result.

/// The most rows of one store.
pub const ROWS_MAX: usize = 1_000_000;

/// The most bytes of one store, both by its own account and as rows of text.
pub const SIZE_MAX: usize = 256 << 20;

#[derive(Clone, PartialEq, Eq, Debug, thiserror::Error)]
pub enum ReadError {
    #[error("the store has more than {ROWS_MAX} rows or {} MiB", SIZE_MAX >> 20)]
    TooLarge,
    /// It has the message of the server.
    #[error("the server has refused the read: {0}")]
    Refused(String),
    #[error("the data do not have the expected format")]
    Malformed,
}

impl From<wire::Malformed> for ReadError {
    fn from(_: wire::Malformed) -> ReadError {
        ReadError::Malformed
    }
}

pub(crate) fn check_limits(row_count: usize, size: usize) -> Result<(), ReadError> {
    if row_count > ROWS_MAX || size > SIZE_MAX { Err(ReadError::TooLarge) } else { Ok(()) }
}
