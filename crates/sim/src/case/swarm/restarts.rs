//! The limit for the restarts of a seed.

use crate::case::model::{Aim, Item};
use crate::case::parts::FaultKind;
use crate::case::stream::Stream;

/// Keeps a random part of the restarts. The first ones would all be of one kind, and none of them aimed.
pub(super) fn limit_restarts(items: &mut Vec<Item>, most: u32, stream: &mut Stream) {
    let (count, mut left) = (items.len(), most as usize);
    stream.choose(items, count);
    items.retain(|item| left.checked_sub(restarts(item)).inspect(|rest| left = *rest).is_some());
    items.sort_by_key(|item| item.id);
}

/// The number of restarts that a drawn item can cause.
pub fn restarts(item: &Item) -> usize {
    match item.aim() {
        _ if !item.kind().is_some_and(FaultKind::ends_process) => 0,
        Aim::Processes(ids) => ids.len(),
        _ => 1,
    }
}
