//! Cuts one direction of a connection into lines and counted bytes, with bounded memory.

use super::{DecodedMessage, ProtocolDecoder, Side};

/// A protocol gets only this much of counted bytes.
pub(super) const KEPT_MAX: usize = 4 << 10;

const LINE_MAX: usize = 16 << 10;

/// A larger length is more likely garbage than a message.
const COUNT_MAX: usize = 256 << 20;

/// What comes next in a stream.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum ExpectedFrame {
    /// The protocol gets a line without its end, which is `\n` or `\r\n`.
    Line,
    Bytes(usize),
}

#[derive(Default)]
pub(super) struct Framer {
    /// The beginning of the next part, and the number of all its bytes so far.
    kept: Vec<u8>,
    len: usize,
}

impl Framer {
    /// Gives a protocol each part that these bytes complete. Returns none if it gives up, or if a part is too long.
    pub(super) fn feed(
        &mut self,
        mut bytes: &[u8],
        side: Side,
        protocol: &mut dyn ProtocolDecoder,
        messages: &mut Vec<DecodedMessage>,
    ) -> Option<()> {
        loop {
            let is_complete = match protocol.expects(side) {
                ExpectedFrame::Line => self.add_to_line(&mut bytes)?,
                ExpectedFrame::Bytes(count) => self.add_counted(&mut bytes, count)?,
            };
            if !is_complete {
                return Some(());
            }
            protocol.take(side, &self.kept, messages)?;
            self.kept.clear();
            self.len = 0;
        }
    }

    /// Whether no part has begun.
    pub(super) fn is_empty(&self) -> bool {
        self.len == 0 && self.kept.is_empty()
    }

    fn add_to_line(&mut self, bytes: &mut &[u8]) -> Option<bool> {
        let end = bytes.iter().position(|byte| *byte == b'\n');
        let more = bytes.split_off(..end.unwrap_or(bytes.len()))?;
        (self.kept.len() + more.len() <= LINE_MAX).then(|| self.kept.extend_from_slice(more))?;
        if end.is_some() {
            bytes.split_off_first();
            self.kept.pop_if(|byte| *byte == b'\r');
        }
        Some(end.is_some())
    }

    fn add_counted(&mut self, bytes: &mut &[u8], count: usize) -> Option<bool> {
        let left = count.checked_sub(self.len).filter(|_| count <= COUNT_MAX)?;
        let more = bytes.split_off(..left.min(bytes.len()))?;
        self.kept.extend_from_slice(&more[..more.len().min(KEPT_MAX - self.kept.len())]);
        self.len += more.len();
        Some(self.len == count)
    }
}
