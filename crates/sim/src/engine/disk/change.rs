//! One change to the bytes of a file.

use std::ops::Range;

use super::content::Content;

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub(super) enum Change {
    Resize {
        len: u64,
        from: u64,
    },
    Write {
        at: u64,
        len: u64,
    },
    Punch {
        at: u64,
        len: u64,
    },
    /// ext4 writes the earlier data before it commits anything that follows this request.
    Flush,
}

impl Change {
    /// The range of a write. It is empty for other changes.
    pub(super) fn written(self) -> Range<u64> {
        if let Change::Write { at, len } = self { at..at + len } else { 0..0 }
    }

    /// The offset of the first byte that this change removes, if it removes any.
    pub(super) fn removes_from(self) -> Option<u64> {
        match self {
            Change::Resize { len, from } if len < from => Some(len),
            Change::Punch { at, .. } => Some(at),
            _ => None,
        }
    }

    /// The length of a file after this change.
    pub(super) fn length_after(self, before: u64) -> u64 {
        match self {
            Change::Resize { len, .. } => len,
            Change::Write { at, len } if len > 0 => before.max(at + len),
            _ => before,
        }
    }

    /// Applies the change. `bytes` are those of a write.
    pub(super) fn apply(self, content: &mut Content, bytes: &[u8]) {
        match self {
            Change::Resize { len, .. } => content.resize(len),
            Change::Write { at, .. } => content.write(at, bytes),
            Change::Punch { at, len } => content.punch(at..at + len),
            Change::Flush => {}
        }
    }
}
