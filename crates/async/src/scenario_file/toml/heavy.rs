//! The table `clients.heavy`.

use serde::Deserialize;
use sim::HeavyLoad;

use super::limits::Size;
use super::values::{Between, COUNT_MAX};
use crate::scenario_file::workload::load::OPERATIONS_MAX;

/// An operation has up to two values, and must fit into a line.
pub(crate) const VALUE_BYTES_MAX: u64 = 256 << 10;

/// A client may rely on its `count`, or on short values. So only the file can raise them.
#[derive(Clone, Copy, Deserialize)]
#[serde(default, deny_unknown_fields, expecting = "a table with `count`, `operations` or `value_size`")]
pub(crate) struct HeavySettings {
    count: Option<u16>,
    operations: Between<u32>,
    value_size: Size,
}

impl Default for HeavySettings {
    fn default() -> HeavySettings {
        HeavySettings { count: None, operations: Between(2_000, 16_000), value_size: Size(1) }
    }
}

impl HeavySettings {
    /// `usual` is the highest number of clients in other seeds.
    pub(crate) fn load(&self, usual: u16) -> HeavyLoad {
        HeavyLoad::new(self.count.unwrap_or(usual), self.operations.range(), self.value_size.0)
    }

    pub(crate) fn refusal(&self, usual: u16) -> Option<String> {
        let problem = if self.count.is_some_and(|count| !(usual..=COUNT_MAX).contains(&count)) {
            format!("count: expected {usual} to {COUNT_MAX}")
        } else if self.operations.0 == 0 || self.operations.1 > OPERATIONS_MAX {
            format!("operations: expected 1 to {OPERATIONS_MAX}")
        } else if !(1..=VALUE_BYTES_MAX).contains(&self.value_size.0) {
            format!("value_size: expected 1 byte to {} KiB", VALUE_BYTES_MAX >> 10)
        } else {
            return None;
        };
        Some(format!("clients.heavy.{problem}"))
    }
}
