//! A value that a crate carries for a crate above it, and never reads.

use std::any::Any;
use std::fmt;
use std::panic::AssertUnwindSafe;
use std::sync::Arc;

/// At most one value, of a type that only its owner knows. Clones share it, and only they are equal.
#[derive(Default)]
pub struct Annex(
    /// A `World` must stay `UnwindSafe`, and a value may hold closures. A panic ends the run that could have changed it.
    AssertUnwindSafe<Option<Arc<dyn Any + Send + Sync>>>,
);

impl Annex {
    /// Holds a value.
    pub fn new(value: impl Any + Send + Sync) -> Annex {
        Annex(AssertUnwindSafe(Some(Arc::new(value))))
    }

    /// Returns the value, if there is one.
    ///
    /// # Panics
    /// Panics if it has another type.
    pub fn get<T: Any>(&self) -> Option<&T> {
        let value: &dyn Any = self.0.as_deref()?;
        Some(value.downcast_ref().expect("the writer and the reader of an annex agree on its type"))
    }

    /// Returns the value for a change that no clone sees. An empty annex gets the default first.
    ///
    /// # Panics
    /// Panics if the value has another type.
    pub fn edit<T: Any + Clone + Default + Send + Sync>(&mut self) -> &mut T {
        if self.0.as_mut().and_then(Arc::get_mut).is_none() {
            *self = Annex::new(self.get::<T>().cloned().unwrap_or_default());
        }
        let value: &mut dyn Any = self.0.as_mut().and_then(Arc::get_mut).expect("no clone shares the value");
        value.downcast_mut().expect("the writers of an annex agree on its type")
    }
}

impl Clone for Annex {
    fn clone(&self) -> Annex {
        Annex(AssertUnwindSafe(self.0.clone()))
    }
}

impl PartialEq for Annex {
    fn eq(&self, other: &Annex) -> bool {
        match (&*self.0, &*other.0) {
            (Some(own), Some(other)) => Arc::ptr_eq(own, other),
            (own, other) => own.is_none() && other.is_none(),
        }
    }
}

impl Eq for Annex {}

impl fmt::Debug for Annex {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Annex").finish_non_exhaustive()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn edit_begins_with_the_default_and_leaves_clones_alone() {
        let mut annex = Annex::default();
        *annex.edit::<u64>() += 1;
        let earlier = annex.clone();
        *annex.edit::<u64>() += 1;
        assert_eq!([earlier.get::<u64>(), annex.get::<u64>()], [Some(&1), Some(&2)]);
    }
}
