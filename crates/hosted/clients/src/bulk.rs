//! The bulk data that accompany some writes. They lie outside of the model, and push a server over its thresholds: a new segment of the
//! log, a rewrite, or a checkpoint.

use std::fmt;

use super::random_below;

/// PostgreSQL stores a shorter row as it is, without compression.
const ROW_BYTES: usize = 1_000;

/// A larger value could outlast the timeout of its operation on a slow network.
const VALUE_BYTES_MAX: usize = 256 << 10;

/// The size of such data. It prints as the beginning of the line of an operation.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Bulk(pub usize);

impl Bulk {
    /// Splits a line of the harness into its bulk data, if any, and its operation.
    pub(super) fn split(line: &str) -> (Option<Bulk>, &str) {
        let parse = || {
            let (bytes, rest) = line.strip_prefix("with ")?.split_once(" bytes of bulk data: ")?;
            Some((Some(Bulk(bytes.parse().ok()?)), rest))
        };
        parse().unwrap_or((None, line))
    }

    /// Returns a number of rows and their value: a few large ones, or many small ones.
    pub(super) fn rows(self) -> (usize, String) {
        let bytes = self.0.clamp(1, [ROW_BYTES, VALUE_BYTES_MAX][random_below(2)]);
        // A server would compress a regular text to nearly nothing.
        let mut value = vec![0; bytes];
        getrandom::fill(&mut value).expect("Linux has random numbers");
        (self.0.div_ceil(bytes), value.into_iter().map(|byte| char::from(b'0' + byte % 64)).collect())
    }
}

impl fmt::Display for Bulk {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "with {} bytes of bulk data: ", self.0)
    }
}
