//! What the engine's process knows about the machine code of executables.

pub mod backtrace;
pub(crate) mod coverage;
pub(crate) mod library;
mod origin;
pub mod report;
pub(crate) mod sites;

use std::sync::{Mutex, MutexGuard, PoisonError};

/// A run that panics leaves the data of this module valid, and other runs go on.
fn lock<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}
