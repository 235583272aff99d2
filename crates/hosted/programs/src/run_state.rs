//! State that outlives the boots of one run, and that the checks of the run share with its processes.

use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

/// State that a check owns, and [shares](sim::Checks::share_state) with the processes of its run.
///
/// A clone is a deep copy. Each world clones its checks, so no two runs have the same state.
#[derive(Default)]
pub struct RunState<T>(Arc<Mutex<T>>);

/// The place for a [`RunState`] in the context of a run. It is empty if the scenario has no use for this state. Clones share the state.
pub struct StateSlot<T>(Option<Arc<Mutex<T>>>);

impl<T> RunState<T> {
    /// Locks the state. The lock is not reentrant.
    pub fn lock(&self) -> MutexGuard<'_, T> {
        lock(&self.0)
    }

    pub fn share(&self) -> StateSlot<T> {
        StateSlot(Some(Arc::clone(&self.0)))
    }
}

impl<T: Clone> Clone for RunState<T> {
    fn clone(&self) -> RunState<T> {
        RunState(Arc::new(Mutex::new(self.lock().clone())))
    }
}

impl<T> StateSlot<T> {
    /// Creates a state that no check reads, if the scenario needs it.
    pub(crate) fn fresh(is_needed: bool) -> StateSlot<T>
    where
        T: Default,
    {
        StateSlot(is_needed.then(Arc::default))
    }

    /// [Locks](RunState::lock) the state, if there is one.
    pub fn lock(&self) -> Option<MutexGuard<'_, T>> {
        self.0.as_deref().map(lock)
    }

    /// Returns the state for a process that keeps it. This is no copy.
    pub(crate) fn state(&self) -> Option<RunState<T>> {
        self.0.clone().map(RunState)
    }
}

impl<T> Clone for StateSlot<T> {
    fn clone(&self) -> StateSlot<T> {
        StateSlot(self.0.clone())
    }
}

impl<T> Default for StateSlot<T> {
    fn default() -> StateSlot<T> {
        StateSlot(None)
    }
}

/// Ignores poisoning, because the checks still report after the panic of a process.
fn lock<T>(state: &Mutex<T>) -> MutexGuard<'_, T> {
    state.lock().unwrap_or_else(PoisonError::into_inner)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn slots_share_a_state_and_a_cloned_check_has_its_own() {
        let state = RunState::<u64>::default();
        let (slot, copy) = (state.share().clone(), state.clone());
        *slot.lock().unwrap() += 1;
        assert_eq!((*state.lock(), *copy.lock()), (1, 0));
    }
}
