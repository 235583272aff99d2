//! A record of a read.

use std::sync::atomic::{AtomicBool, Ordering};

/// A flag that a method with `&self` can set. With a `Cell`, a `World` would not be `Sync`.
#[derive(Default)]
pub(crate) struct Flag(AtomicBool);

impl Flag {
    pub(crate) fn set(&self) {
        self.0.store(true, Ordering::Relaxed);
    }

    pub(crate) fn is_set(&self) -> bool {
        self.0.load(Ordering::Relaxed)
    }
}

impl Clone for Flag {
    fn clone(&self) -> Flag {
        Flag(self.is_set().into())
    }
}
