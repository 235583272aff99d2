//! The operations of clients that save texts.

use squall_async::Call;
use squall_async::oracle::linearizability::model::map::{Action, Operation};

/// Selects a read or a write of one of two keys.
pub fn random(call: &Call) -> Operation {
    let text = format!("({})", call.below(1 << 20, "text"));
    let action = match call.below(8, "action") {
        0..4 => Action::Get,
        4..6 => Action::Append(text),
        6 => Action::Put(text),
        _ => Action::Delete,
    };
    Operation { key: format!("k{}", call.below(2, "key")), action }
}
