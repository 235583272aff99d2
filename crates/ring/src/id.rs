//! The names of nodes, and the errors that contain them.

use std::fmt;
use std::sync::Arc;

/// The name of a node: 1 to [`NodeId::LONGEST`] arbitrary bytes. Names are equal only if all bytes are. Cloning shares
/// the bytes.
///
/// Names are ordered by their bytes, like with `memcmp`, and a prefix comes before a longer name. This order decides
/// between tokens at the same position, so it is part of the scheme.
///
/// This is not `squall::NodeId`, which names a process of a simulation. An adapter converts between the two. `raft::NodeId` is a third
/// type, which names a member of a group.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct NodeId(Arc<[u8]>);

impl NodeId {
    /// The maximum length in bytes. It is the highest value of the 16-bit length in a token's preimage.
    pub const LONGEST: usize = u16::MAX as usize;

    /// Creates a name from these bytes.
    ///
    /// # Errors
    ///
    /// [`Error::EmptyId`] without any byte, [`Error::IdTooLong`] with more than [`NodeId::LONGEST`].
    pub fn new(bytes: impl AsRef<[u8]>) -> Result<Self, Error> {
        let bytes = bytes.as_ref();
        match bytes.len() {
            0 => Err(Error::EmptyId),
            1..=Self::LONGEST => Ok(Self(bytes.into())),
            received => Err(Error::IdTooLong { longest: Self::LONGEST, received }),
        }
    }

    /// Returns the bytes of the name.
    #[must_use]
    pub fn as_bytes(&self) -> &[u8] {
        &self.0
    }

    /// Returns the name as text, or `None` if it is not UTF-8.
    #[must_use]
    pub fn as_str(&self) -> Option<&str> {
        str::from_utf8(&self.0).ok()
    }

    /// Returns the length as encoded by the scheme.
    pub(crate) fn len_u16(&self) -> u16 {
        u16::try_from(self.0.len()).expect("invariant: a name is at most LONGEST bytes long")
    }
}

/// Prints ASCII characters, and escapes other bytes, quotes and backslashes.
impl fmt::Display for NodeId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.0.escape_ascii().fmt(f)
    }
}

impl fmt::Debug for NodeId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "\"{self}\"")
    }
}

/// The reason why a name or a ring was refused. Existing rings are unchanged.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Error {
    /// The node would be a member twice.
    DuplicateNode {
        /// The node.
        node: NodeId,
    },
    /// The node is not a member.
    UnknownNode {
        /// The node.
        node: NodeId,
    },
    /// A node's name has no bytes.
    EmptyId,
    /// The node's name is too long.
    IdTooLong {
        /// The maximum length, in bytes.
        longest: usize,
        /// The length received, in bytes.
        received: usize,
    },
    /// The member has no virtual nodes. It would own no keys, and no walk would reach it.
    ZeroVnodes {
        /// The node.
        node: NodeId,
    },
    /// The members have too many virtual nodes in total. Nothing was hashed.
    TooManyTokens {
        /// The maximum: [`MAX_TOKENS`](crate::MAX_TOKENS).
        limit: u32,
        /// The number received.
        received: u64,
    },
}

impl fmt::Display for Error {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::DuplicateNode { node } => write!(f, "expected each node once, received {node} twice"),
            Self::UnknownNode { node } => write!(f, "expected a member, received {node}, which is not one"),
            Self::EmptyId => f.write_str("expected a node id of at least 1 byte, received an empty one"),
            Self::IdTooLong { longest, received } => {
                write!(f, "expected a node id of at most {longest} bytes, received one of {received}")
            }
            Self::ZeroVnodes { node } => write!(f, "expected at least 1 virtual node for {node}, received 0"),
            Self::TooManyTokens { limit, received } => {
                write!(f, "expected at most {limit} virtual nodes in total, received {received}")
            }
        }
    }
}

impl std::error::Error for Error {}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_names_of_1_to_65535_bytes_are_accepted() {
        let name = |len: usize| NodeId::new(vec![b'n'; len]);
        assert_eq!(name(0), Err(Error::EmptyId));
        assert_eq!(name(1).map(|id| id.len_u16()), Ok(1));
        assert_eq!(name(65_535).map(|id| id.len_u16()), Ok(65_535));
        assert_eq!(name(65_536), Err(Error::IdTooLong { longest: 65_535, received: 65_536 }));
    }

    #[test]
    fn names_are_ordered_by_their_bytes_and_shown_as_ascii() {
        let id = |bytes: &[u8]| NodeId::new(bytes).expect("a name");
        let ascending = [id(b"\0"), id(b"a"), id(b"a\0"), id(b"aa"), id(b"b"), id(b"\xff")];
        assert!(ascending.is_sorted());
        assert_eq!(format!("{} {:?}", id(b"n\xff1"), id(b"n\"")), r#"n\xff1 "n\"""#);
    }
}
