//! The ids of a run: nodes, disk requests, operations and seeds.

use std::fmt;
use std::hash::{Hash, Hasher};
use std::str::FromStr;

use serde::{Deserialize, Deserializer, Serialize, Serializer, de};

/// The id of a process: `n1`, `n2`, … for nodes, `c1`, `c2`, … for clients.
///
/// An id is a name and not a position. If the shrinker removes `n2`, the other nodes are still `n1` and `n3`. So their
/// random decisions stay the same.
///
/// The cores, such as `raft` and `ring`, know no simulator, and each has a `NodeId` of its own. An adapter converts by
/// [`number`](Self::number) and [`node`](Self::node).
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct NodeId(u16);

const CLIENT_BIT: u16 = 1 << 15;

impl NodeId {
    /// The highest number of a node or client.
    pub const NUMBER_MAX: u16 = 4095;

    /// Node `n{number}`.
    ///
    /// # Panics
    /// If `number` is 0 or above [`NUMBER_MAX`](Self::NUMBER_MAX).
    pub const fn node(number: u16) -> NodeId {
        assert!(number >= 1 && number <= Self::NUMBER_MAX, "a node's number is 1 to 4095");
        NodeId(number)
    }

    /// Client `c{number}`.
    ///
    /// # Panics
    /// If `number` is 0 or above [`NUMBER_MAX`](Self::NUMBER_MAX).
    pub const fn client(number: u16) -> NodeId {
        assert!(number >= 1 && number <= Self::NUMBER_MAX, "a client's number is 1 to 4095");
        NodeId(number | CLIENT_BIT)
    }

    /// Whether this is a client.
    pub const fn is_client(self) -> bool {
        self.0 & CLIENT_BIT != 0
    }

    /// The number in the name: 3 for `n3` and for `c3`.
    pub const fn number(self) -> u16 {
        self.0 & !CLIENT_BIT
    }

    /// The id as an integer, for the keys of random decisions. Nodes and clients never share a key.
    pub(crate) const fn key(self) -> u64 {
        self.0 as u64
    }
}

impl fmt::Display for NodeId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}{}", if self.is_client() { 'c' } else { 'n' }, self.number())
    }
}

impl fmt::Debug for NodeId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        fmt::Display::fmt(self, f)
    }
}

impl FromStr for NodeId {
    type Err = String;

    fn from_str(text: &str) -> Result<NodeId, String> {
        let refused = || format!("`{text}` is not a node: expected n1, n2, … or c1, c2, …");
        let (make, digits): (fn(u16) -> NodeId, &str) = match text.split_at_checked(1) {
            Some(("n", digits)) => (NodeId::node, digits),
            Some(("c", digits)) => (NodeId::client, digits),
            _ => return Err(refused()),
        };
        let number: u16 = digits.parse().map_err(|_| refused())?;
        if number == 0 || number > NodeId::NUMBER_MAX || digits.starts_with(['0', '+']) {
            return Err(refused());
        }
        Ok(make(number))
    }
}

impl Serialize for NodeId {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.collect_str(self)
    }
}

impl<'de> Deserialize<'de> for NodeId {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<NodeId, D::Error> {
        String::deserialize(deserializer)?.parse().map_err(de::Error::custom)
    }
}

/// A 64-bit value, written to files as `0x` and 16 hex digits. JSON numbers lose precision above 2^53.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Default)]
pub struct Hex(pub u64);

impl fmt::Display for Hex {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "0x{:016x}", self.0)
    }
}

impl fmt::Debug for Hex {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        fmt::Display::fmt(self, f)
    }
}

impl Serialize for Hex {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.collect_str(self)
    }
}

impl<'de> Deserialize<'de> for Hex {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Hex, D::Error> {
        let text = String::deserialize(deserializer)?;
        text.strip_prefix("0x")
            .filter(|digits| digits.len() == 16 && digits.bytes().all(|b| b.is_ascii_hexdigit()))
            .and_then(|digits| u64::from_str_radix(digits, 16).ok())
            .map(Hex)
            .ok_or_else(|| de::Error::custom(format!("`{text}` is not 0x and 16 hex digits")))
    }
}

/// A seed. Together with the scenario it determines the whole run.
pub type Seed = Hex;

/// The id of a disk request. Ids are never reused, not even by later incarnations of the node.
///
/// Later requests of a node have higher ids.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub struct Request {
    pub(crate) incarnation: u32,
    pub(crate) number: u32,
    /// The number of its file.
    pub file: u16,
}

impl Request {
    /// Names a request by the boot of its node, its number within that boot, and the number of its file.
    #[doc(hidden)] // Only the engine issues requests. The tests of other crates need some for their traces.
    pub const fn new(incarnation: u32, number: u32, file: u16) -> Request {
        Request { incarnation, number, file }
    }

    /// The file number of the directory itself.
    pub(crate) const DIRECTORY: u16 = u16::MAX;

    /// The file number for a sync of the whole disk.
    pub(crate) const DISK: u16 = u16::MAX - 1;

    /// Whether an earlier request is durable once this sync has completed.
    pub fn settles(self, earlier: Request) -> bool {
        self.file().is_none_or(|file| file == earlier.file) && earlier <= self
    }

    /// Returns the number of its file. A sync of the whole disk has none.
    pub fn file(self) -> Option<u16> {
        (self.file != Request::DISK).then_some(self.file)
    }
}

/// Hashes a single word, because the digest covers every request.
impl Hash for Request {
    fn hash<H: Hasher>(&self, state: &mut H) {
        state.write_u64(u64::from(self.number) | u64::from(self.file) << 32 | u64::from(self.incarnation) << 48);
    }
}

impl fmt::Display for Request {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}.{}", self.incarnation, self.number)
    }
}

impl fmt::Debug for Request {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        fmt::Display::fmt(self, f)
    }
}

impl Serialize for Request {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.collect_str(self)
    }
}

/// The id of a client operation: the client and an ordinal, counted from 0.
///
/// An operation keeps its ordinal if others are removed from the case.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct OperationId {
    /// The client.
    pub client: NodeId,
    /// The ordinal among the client's operations.
    pub ordinal: u32,
}

impl OperationId {
    /// Returns a number that no other operation of the run has. Its lower half is the ordinal.
    pub fn number(self) -> u64 {
        u64::from(self.client.number()) << 32 | u64::from(self.ordinal)
    }
}

impl fmt::Display for OperationId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}#{}", self.client, self.ordinal)
    }
}

impl fmt::Debug for OperationId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        fmt::Display::fmt(self, f)
    }
}

impl Serialize for OperationId {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.collect_str(self)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn valid_names_are_parsed_and_others_are_rejected() {
        for id in [NodeId::node(1), NodeId::node(4095), NodeId::client(7)] {
            assert_eq!(id.to_string().parse(), Ok(id));
        }
        for wrong in ["", "n", "n0", "n01", "n4096", "x1", "n-1", "n+1", "1", "é1"] {
            assert!(wrong.parse::<NodeId>().is_err(), "{wrong}");
        }
    }
}
