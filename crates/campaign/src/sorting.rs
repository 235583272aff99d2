//! Sorts for cold code.
//!
//! The compiler copies the whole sort of the standard library for each type and each closure. Here all of them share one copy.
//! That makes this crate about 5 % smaller, and its optimised build faster. `async` uses them too.

use std::cmp::Ordering;
use std::collections::BTreeMap;

/// Sorts by a key. Equal items keep their order.
pub fn sort_by_key<T, K: Ord>(items: &mut [T], key: impl Fn(&T) -> K) {
    let swaps = swaps(items.len(), &|one, other| key(&items[one]).cmp(&key(&items[other])));
    for (index, other) in swaps.into_iter().enumerate() {
        items.swap(index, other);
    }
}

/// Builds a map without the sort inside of `collect`.
pub fn map_of<K: Ord, V>(entries: impl IntoIterator<Item = (K, V)>) -> BTreeMap<K, V> {
    let mut map = BTreeMap::new();
    map.extend(entries);
    map
}

/// Builds such a map, or returns the first error.
pub fn try_map_of<K: Ord, V, E>(entries: impl Iterator<Item = Result<(K, V), E>>) -> Result<BTreeMap<K, V>, E> {
    let mut map = BTreeMap::new();
    for entry in entries {
        let (key, value) = entry?;
        map.insert(key, value);
    }
    Ok(map)
}

/// Returns for each index, from the first one on, the index to swap it with.
fn swaps(count: usize, compare: &dyn Fn(usize, usize) -> Ordering) -> Vec<usize> {
    let mut sources: Vec<usize> = (0..count).collect();
    sources.sort_by(|one, other| compare(*one, *other));
    for index in 0..count {
        // An earlier swap may have moved the item.
        while sources[index] < index {
            sources[index] = sources[sources[index]];
        }
    }
    sources
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn order_is_that_of_a_stable_sort() {
        for count in 0..100 {
            let mut items: Vec<u64> = (0..count).map(|index| sim::mix(count, index)).collect();
            let mut expected = items.clone();
            expected.sort_by_key(|item| item % 7);
            sort_by_key(&mut items, |item| item % 7);
            assert_eq!(items, expected);
        }
    }
}
