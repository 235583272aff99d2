//! What the checks of a run share with its processes.
//!
//! A process boots without any value of its scenario. That suits a tested system, but a workload may have to know how far the run has come.

use std::any::{Any, TypeId};
use std::collections::{BTreeMap, BTreeSet};
use std::panic::AssertUnwindSafe;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use crate::case::model::Item;
use crate::vocabulary::{Annex, NodeId, Time};

/// The values that both checks and processes can reach. They are no part of the digest.
#[derive(Default)]
pub struct Shared {
    /// The [`RunState`] of each check. A `World` must stay `UnwindSafe`, and a panic ends the run that could have changed a state.
    states: AssertUnwindSafe<BTreeMap<TypeId, Arc<dyn Any + Send + Sync>>>,
    /// The labels that the [`Steady`](crate::Steady) properties count. With a misspelt one, the property would always hold.
    pub(crate) counted_labels: BTreeSet<&'static str>,
    /// Hears of each due item of the plan, which checkers do not.
    pub on_strike: Option<OnStrike>,
    /// What the caller of the run passes to its own checks and processes.
    pub annex: Annex,
}

/// Receives an item, its processes unless it was withheld, and the time.
type OnStrike = fn(&Shared, &Item, Option<&[NodeId]>, Time);

impl Shared {
    /// Adds the state of a check. Each check has a type of its own for that.
    pub fn add<T: Any + Send>(&mut self, state: &RunState<T>) {
        self.states.insert(TypeId::of::<T>(), Arc::clone(&state.0) as _);
    }

    /// [Locks](RunState::lock) the state of a check.
    pub fn lock<T: Any + Send>(&self) -> Option<MutexGuard<'_, T>> {
        self.states.get(&TypeId::of::<T>())?.downcast_ref().map(lock)
    }

    /// Returns the state of a check for a process that keeps it. This is no copy.
    pub fn state<T: Any + Send>(&self) -> Option<RunState<T>> {
        Arc::clone(self.states.get(&TypeId::of::<T>())?).downcast().ok().map(RunState)
    }

    pub(crate) fn has_states(&self) -> bool {
        !self.states.is_empty()
    }
}

impl Clone for Shared {
    fn clone(&self) -> Shared {
        Shared {
            states: AssertUnwindSafe(self.states.clone()),
            counted_labels: self.counted_labels.clone(),
            on_strike: self.on_strike,
            annex: self.annex.clone(),
        }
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
