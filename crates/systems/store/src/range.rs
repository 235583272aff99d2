//! The keys of one range.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

use crate::id::{Span, position};
use crate::message::Read;
use crate::operation::{Batch, Operation, Output, Page};

/// The partitions with a position in one span.
#[derive(Debug, Serialize, Deserialize)]
pub(crate) struct Range {
    span: Span,
    /// No partition is empty.
    partitions: BTreeMap<PartitionId, Partition>,
    /// The sum of [`item_bytes`] over all keys.
    bytes: usize,
}

/// The name of a partition. Partitions sort by their position.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub(crate) struct PartitionId {
    pub(crate) position: u64,
    name: String,
}

type Partition = BTreeMap<String, String>;

impl PartitionId {
    pub(crate) fn new(name: String) -> Self {
        Self { position: position(&name), name }
    }
}

impl Range {
    pub(crate) fn new(span: Span) -> Self {
        Self { span, partitions: BTreeMap::new(), bytes: 0 }
    }

    pub(crate) fn span(&self) -> Span {
        self.span
    }

    pub(crate) fn bytes(&self) -> usize {
        self.bytes
    }

    pub(crate) fn owns(&self, id: &PartitionId) -> bool {
        self.span.contains(id.position)
    }

    pub(crate) fn read(&self, id: &PartitionId, read: Read) -> Output {
        match read {
            Read::Get(key) => Output::Value(self.get(id, &key).cloned()),
            Read::Scan { from, limit } => {
                Output::Page(self.partitions.get(id).map(|partition| scan(partition, from, limit)).unwrap_or_default())
            }
        }
    }

    pub(crate) fn write(&mut self, id: PartitionId, batch: Batch) -> Output {
        if batch.expect.iter().any(|(key, expected)| self.get(&id, key) != expected.as_ref()) {
            return Output::Conflict;
        }
        let mut partition = self.partitions.remove(&id).unwrap_or_default();
        for (key, value) in batch.set {
            self.bytes -= partition.remove(&key).map_or(0, |old| item_bytes(&id, &key, &old));
            if let Some(value) = value {
                self.bytes += item_bytes(&id, &key, &value);
                partition.insert(key, value);
            }
        }
        if !partition.is_empty() {
            self.partitions.insert(id, partition);
        }
        Output::Written
    }

    /// Returns the position that divides the bytes most evenly, or `None` if all keys have the same position.
    pub(crate) fn middle(&self) -> Option<u64> {
        let mut below = 0;
        let neighbours = self.partitions.iter().zip(self.partitions.keys().skip(1));
        let cuts = neighbours.filter_map(|((id, partition), next)| {
            below += partition_bytes(id, partition);
            (id.position < next.position).then_some((below.abs_diff(self.bytes / 2), next.position))
        });
        cuts.min().map(|(_, position)| position)
    }

    /// Gives away the positions from `at` on.
    pub(crate) fn split_off(&mut self, at: u64) -> Self {
        assert!(self.span.first < at && at <= self.span.last, "invariant: a split leaves two spans");
        let partitions = self.partitions.split_off(&PartitionId { position: at, name: String::new() });
        let bytes = partitions.iter().map(|(id, partition)| partition_bytes(id, partition)).sum();
        let span = Span { first: at, last: self.span.last };
        self.span.last = at - 1;
        self.bytes -= bytes;
        Self { span, partitions, bytes }
    }

    fn get(&self, id: &PartitionId, key: &str) -> Option<&String> {
        self.partitions.get(id)?.get(key)
    }
}

fn scan(partition: &Partition, from: String, limit: u32) -> Page {
    let (mut page, mut bytes) = (Page::default(), 0);
    for (key, value) in partition.range(from..) {
        if page.items.len() == limit as usize || bytes >= Operation::BYTES_MAX {
            page.next = Some(key.clone());
            break;
        }
        bytes += key.len() + value.len();
        page.items.push((key.clone(), value.clone()));
    }
    page
}

fn partition_bytes(id: &PartitionId, partition: &Partition) -> usize {
    partition.iter().map(|(key, value)| item_bytes(id, key, value)).sum()
}

fn item_bytes(id: &PartitionId, key: &str, value: &str) -> usize {
    id.name.len() + key.len() + value.len()
}
