//! A parsed command as words again, for a test.

use std::collections::BTreeMap;
use std::ffi::{OsStr, OsString};
use std::path::Path;

use clap::ArgMatches;
use clap::parser::ValueSource;

/// A command with the arguments that the user has typed. It has no defaults, because clap would take those for typed values, and refuse
/// the ones that conflict.
#[derive(Clone, Default)]
pub struct Words {
    names: Vec<String>,
    /// The values of each option. A flag has none.
    options: BTreeMap<String, Vec<OsString>>,
    operands: Vec<OsString>,
}

impl Words {
    /// Returns a command without arguments.
    #[cfg(test)]
    pub fn new(name: &str) -> Words {
        Words { names: vec![name.to_owned()], ..Words::default() }
    }

    /// Returns the innermost command of a line. The options of the program itself are not part of it.
    pub fn of(mut command: &clap::Command, mut matches: &ArgMatches) -> Words {
        let mut words = Words::default();
        while let Some((name, inner)) = matches.subcommand() {
            words.names.push(name.to_owned());
            (command, matches) = (command.find_subcommand(name).expect("the tree has parsed it"), inner);
        }
        for argument in command.get_arguments() {
            let id = argument.get_id().as_str();
            if matches.value_source(id) != Some(ValueSource::CommandLine) {
                continue;
            }
            let values = matches.get_raw(id).filter(|_| argument.get_action().takes_values());
            let values = values.into_iter().flatten().map(OsStr::to_owned);
            match argument.get_long() {
                Some(name) => drop(words.options.insert(name.to_owned(), values.collect())),
                None => words.operands.extend(values),
            }
        }
        words
    }

    /// Whether the line has this option, named without its dashes.
    pub fn has(&self, option: &str) -> bool {
        self.options.contains_key(option)
    }

    /// Returns the value of an option.
    pub fn value(&self, option: &str) -> Option<&Path> {
        self.options.get(option)?.last().map(Path::new)
    }

    /// Sets an option.
    pub fn with(mut self, option: &str, value: impl Into<OsString>) -> Words {
        self.options.insert(option.to_owned(), vec![value.into()]);
        self
    }

    /// Sets a flag.
    pub fn with_flag(mut self, flag: &str) -> Words {
        self.options.insert(flag.to_owned(), Vec::new());
        self
    }

    /// Removes these options and flags.
    pub fn without(mut self, options: &[&str]) -> Words {
        self.options.retain(|name, _| !options.contains(&name.as_str()));
        self
    }

    /// Whether [`to_vec`](Self::to_vec) keeps all values. A test receives its command as JSON.
    pub fn is_utf8(&self) -> bool {
        self.options.values().flatten().chain(&self.operands).all(|word| word.to_str().is_some())
    }

    pub fn to_vec(&self) -> Vec<String> {
        let mut words = self.names.clone();
        for (name, values) in &self.options {
            words.extend(values.is_empty().then(|| format!("--{name}")));
            words.extend(values.iter().map(|value| format!("--{name}={}", value.display())));
        }
        words.extend((!self.operands.is_empty()).then(|| "--".to_owned()));
        words.extend(self.operands.iter().map(|operand| operand.display().to_string()));
        words
    }
}
