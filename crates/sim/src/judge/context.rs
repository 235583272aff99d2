//! The values that processes get from their scenario and from its checks.
//!
//! A process boots without any value of its scenario. That suits a tested system, but a workload may have to know how far the run has come.

use std::any::{Any, TypeId};
use std::collections::BTreeMap;
use std::panic::AssertUnwindSafe;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

/// The values behind [`Io::context`](crate::Io::context), at most one of each type. They are no part of the digest.
#[derive(Default)]
pub struct RunContext {
    /// A `World` must stay `UnwindSafe`, and a value may hold closures. A panic ends the run that could have changed it.
    values: AssertUnwindSafe<BTreeMap<TypeId, Arc<dyn Any + Send + Sync>>>,
}

impl RunContext {
    /// Adds a constant, in place of any other of its type. All runs share it, so it must not change.
    pub fn insert<T: Any + Send + Sync>(&mut self, constant: Arc<T>) {
        self.values.insert(TypeId::of::<T>(), constant);
    }

    /// Returns the constant of this type.
    pub fn get<T: Any + Send + Sync>(&self) -> Option<Arc<T>> {
        Arc::clone(self.values.get(&TypeId::of::<T>())?).downcast().ok()
    }

    /// Returns the constant of this type, without a further owner.
    pub fn get_ref<T: Any>(&self) -> Option<&T> {
        self.values.get(&TypeId::of::<T>())?.downcast_ref()
    }

    /// Adds the state of a check, in place of any other of its type.
    pub fn share<T: Any + Send>(&mut self, state: &RunState<T>) {
        self.insert(Arc::clone(&state.0));
    }

    /// [Locks](RunState::lock) the state of this type.
    pub fn lock<T: Any + Send>(&self) -> Option<MutexGuard<'_, T>> {
        self.values.get(&TypeId::of::<Mutex<T>>())?.downcast_ref().map(lock)
    }

    pub(crate) fn is_empty(&self) -> bool {
        self.values.is_empty()
    }
}

impl Clone for RunContext {
    fn clone(&self) -> RunContext {
        RunContext { values: AssertUnwindSafe(self.values.0.clone()) }
    }
}

/// State that a check owns, and [shares](crate::Checks::share_state) with the processes of its run.
///
/// A clone is a deep copy. Each world clones its checks, so no two worlds have the same state.
#[derive(Default)]
pub struct RunState<T>(Arc<Mutex<T>>);

impl<T> RunState<T> {
    /// Locks the state. The lock is not reentrant.
    pub fn lock(&self) -> MutexGuard<'_, T> {
        lock(&self.0)
    }
}

impl<T: Clone> Clone for RunState<T> {
    fn clone(&self) -> RunState<T> {
        RunState(Arc::new(Mutex::new(self.lock().clone())))
    }
}

/// Ignores poisoning, because the checks still report after the panic of a process.
fn lock<T>(state: &Mutex<T>) -> MutexGuard<'_, T> {
    state.lock().unwrap_or_else(PoisonError::into_inner)
}
