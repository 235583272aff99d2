//! Labels that only a run knows.

use std::collections::BTreeSet;
use std::sync::{Mutex, PoisonError};

/// Returns a copy of the text that lives for ever. A program has only a few labels.
pub fn interned(text: &str) -> &'static str {
    static TEXTS: Mutex<BTreeSet<&'static str>> = Mutex::new(BTreeSet::new());
    let mut texts = TEXTS.lock().unwrap_or_else(PoisonError::into_inner);
    texts.get(text).copied().unwrap_or_else(|| {
        let text: &'static str = Box::leak(text.into());
        texts.insert(text);
        text
    })
}
