//! Test commands in the form of Antithesis: each belongs to a template, and the prefix of its name says when it may run.

use crate::vocabulary::NodeId;

/// The kind of a test command, in the order of a run.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
#[non_exhaustive]
pub enum Prefix {
    /// One of these runs before the faults.
    First,
    /// A driver of which several run at once.
    Parallel,
    /// A driver that runs beside no other one.
    Serial,
    /// The only driver of its run.
    Singleton,
    /// It runs beside all drivers.
    Anytime,
    /// It kills all commands, and runs after the heal.
    Eventually,
    /// It runs after the heal, if all commands have ended by themselves.
    Finally,
}

/// The place of a test command among the others.
#[derive(Clone, PartialEq, Eq, Debug)]
#[non_exhaustive]
pub struct TestCommand {
    /// A run has only the commands of one template.
    pub template: String,
    /// Its kind.
    pub prefix: Prefix,
    /// The nodes that have it. They are in each case.
    pub nodes: Vec<NodeId>,
}

impl Prefix {
    const ALL: [(&str, Prefix); 7] = [
        ("first_", Prefix::First),
        ("parallel_driver_", Prefix::Parallel),
        ("serial_driver_", Prefix::Serial),
        ("singleton_driver_", Prefix::Singleton),
        ("anytime_", Prefix::Anytime),
        ("eventually_", Prefix::Eventually),
        ("finally_", Prefix::Finally),
    ];

    /// Returns the prefix of a file name.
    pub fn of(name: &str) -> Option<Prefix> {
        Prefix::ALL.into_iter().find_map(|(text, prefix)| name.starts_with(text).then_some(prefix))
    }

    /// Whether it is one of the three kinds of driver.
    pub fn is_driver(self) -> bool {
        matches!(self, Prefix::Parallel | Prefix::Serial | Prefix::Singleton)
    }

    /// Whether it ends a run.
    pub fn is_last(self) -> bool {
        matches!(self, Prefix::Eventually | Prefix::Finally)
    }
}

impl TestCommand {
    /// Describes a command that no node has yet.
    pub fn new(template: String, prefix: Prefix) -> TestCommand {
        TestCommand { template, prefix, nodes: Vec::new() }
    }
}
