//! The values that a test gives to its processes.

use std::any::{Any, type_name};
use std::panic::AssertUnwindSafe;
use std::sync::Arc;

use super::flag::Flag;

/// The configurations of a scenario, at most one of each type. Each run has a copy in its context.
#[derive(Clone, Default)]
pub struct Configs(Vec<Config>);

#[derive(Clone)]
struct Config {
    type_name: &'static str,
    /// A `World` must stay `UnwindSafe`, and no process can change the value.
    value: Arc<AssertUnwindSafe<Box<dyn Any + Send + Sync>>>,
    was_read: Flag,
}

impl Configs {
    /// Adds a value, in place of any other of its type.
    pub fn insert<T: Any + Send + Sync>(&mut self, value: T) {
        self.0.retain(|config| !config.value.is::<T>());
        self.0.push(Config {
            type_name: type_name::<T>(),
            value: Arc::new(AssertUnwindSafe(Box::new(value))),
            was_read: Flag::default(),
        });
    }

    /// Returns the value of a type, and notes that a process has read it.
    pub(crate) fn read<T: Any>(&self) -> Option<&T> {
        let (value, config) = self.0.iter().find_map(|config| Some((config.value.downcast_ref()?, config)))?;
        config.was_read.set();
        Some(value)
    }

    /// Returns the name of each type, and whether a process has read its value.
    pub(crate) fn reads(&self) -> impl Iterator<Item = (&'static str, bool)> {
        self.0.iter().map(|config| (config.type_name, config.was_read.is_set()))
    }
}
