//! The values that a test gives to its processes.

use std::any::{Any, type_name};
use std::sync::Arc;

use super::Io;
use super::flag::Flag;
use crate::engine::panics::refuse;
use crate::judge::claim::Mistake;
use crate::vocabulary::Protocol;

/// The configurations of a scenario, at most one of each type. Each run has a copy in its context.
#[derive(Clone, Default)]
pub struct Configs(Vec<Config>);

#[derive(Clone)]
struct Config {
    type_name: &'static str,
    value: Arc<dyn Any + Send + Sync>,
    was_read: Flag,
}

impl Configs {
    /// Adds a value, in place of any other of its type.
    pub fn insert<T: Any + Send + Sync>(&mut self, value: T) {
        self.0.retain(|config| !config.value.is::<T>());
        self.0.push(Config { type_name: type_name::<T>(), value: Arc::new(value), was_read: Flag::default() });
    }

    /// Returns the name of each type, and whether a process has read its value.
    pub(crate) fn reads(&self) -> impl Iterator<Item = (&'static str, bool)> {
        self.0.iter().map(|config| (config.type_name, config.was_read.is_set()))
    }
}

impl<'a, P: Protocol> Io<'a, P> {
    /// Returns the value of this type that the test has passed to the method `config` of its scenario.
    ///
    /// # Panics
    /// If there is none. That is a mistake in the test, and stores no case.
    pub fn config<T: Any>(&self) -> &'a T {
        let mut configs = self.cluster.context.get_ref::<Configs>().into_iter().flat_map(|configs| &configs.0);
        let Some((value, config)) = configs.find_map(|config| Some((config.value.downcast_ref()?, config))) else {
            refuse(Mistake::InTest(format!(
                "{} reads a `{}`, and the scenario has no such `config`",
                self.id(),
                type_name::<T>()
            )))
        };
        config.was_read.set();
        value
    }
}
