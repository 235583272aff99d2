//! A group of nodes. A service of a Compose file is one too.

use std::collections::BTreeSet;
use std::ops::RangeInclusive;
use std::time::Duration;

use os::disk::Owner;
use os::message::Port;
use programs::stock::{DiskAssumption, Durability, StockDatabase};
use programs::supervision::policy::NodePolicy;
use programs::supervision::restarts::RestartLimits;
use regex_lite::Regex;
use sim::Rollback;

use super::command::Command;
use super::patterns::RolePatterns;
use super::readiness::ReadinessCheck;

pub(crate) struct NodeGroup {
    pub(crate) name: String,
    /// It includes the spare nodes.
    pub(crate) count: RangeInclusive<u16>,
    /// One for each version, or the only one.
    pub(crate) programs: Vec<Command>,
    pub(crate) init: Option<Command>,
    /// The groups that must be ready before it.
    pub(crate) after: Vec<String>,
    /// Whether no fault strikes it.
    pub(crate) is_spared: bool,
    /// None if it is ready at its boot.
    pub(crate) ready: Option<ReadinessCheck>,
    pub(crate) fail_on: Option<Regex>,
    /// The time from its stop signal to the kill, unless it is the default.
    pub(crate) grace: Option<Duration>,
    pub(crate) sigterm_code: u8,
    pub(crate) restart_codes: Vec<u8>,
    pub(crate) survival: SurvivalBudget,
    pub(crate) versions: Vec<String>,
    pub(crate) rollback: Rollback,
    pub(crate) roles: RolePatterns,
    pub(crate) members: Option<MembershipCommands>,
    pub(crate) service: Option<ComposeService>,
    /// The database that it runs as its makers ship it. Any other group has code of the project.
    pub(crate) stock: Option<&'static StockDatabase>,
}

#[derive(Clone, Copy)]
pub(crate) enum SurvivalBudget {
    Majority,
    DurableMajority,
    MajorityReturns,
    AllReturn,
}

/// How nodes join and leave a group.
pub(crate) struct MembershipCommands {
    pub(crate) spares: u16,
    /// A node that joins runs these and `init`, in place of those of its group.
    pub(crate) programs: Vec<Command>,
    pub(crate) init: Option<Command>,
    pub(crate) join: Option<Command>,
    pub(crate) leave: Command,
    pub(crate) timeout: Duration,
}

/// What only a service has.
pub(crate) struct ComposeService {
    pub(crate) life: ExitExpectation,
    /// The groups that must have started before it. They need not be ready.
    pub(crate) started: Vec<String>,
    /// Whether its stdin stays open.
    pub(crate) has_input: bool,
    pub(crate) restart_limits: Option<RestartLimits>,
    /// The ports that it declares. None if ports tell nothing about it: it has its own sign of readiness, or must complete.
    pub(crate) ports: Option<BTreeSet<Port>>,
    /// The ports of the host in its key `ports`, each with its own port behind it.
    pub(crate) published: Vec<(u16, u16)>,
    /// Whether it has ports by its file, or by the command of its image.
    pub(crate) has_ports: bool,
    /// Whether the services that wait for its completion also start after its failure.
    pub(crate) may_fail: bool,
    /// Whether it runs test commands, and serves nobody.
    pub(crate) only_drives: bool,
    pub(crate) volumes: Vec<SharedMount>,
    /// What its disk promises beyond those of the other nodes, if it runs a stock database.
    pub(crate) disk: Option<DiskAssumption>,
}

/// What it means if the program exits with 0, without a fault.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum ExitExpectation {
    /// It is a failure, unless the program may restart.
    Server,
    /// It has done its work, and stays down.
    MayComplete,
    /// The same, and the run waits for that.
    MustComplete,
    /// The same, and others wait for that.
    OneShot,
}

/// A mount that other services can have too.
pub(crate) struct SharedMount {
    /// The real path of a bind mount, or the name of a volume.
    pub(crate) source: String,
    pub(crate) target: String,
    /// The targets of the other mounts within it.
    pub(crate) inner: Vec<String>,
    /// A bind mount belongs to the user of each service, unless a program has chosen another owner.
    pub(crate) owner: Option<Owner>,
}

impl NodeGroup {
    pub(crate) fn has_own_code(&self) -> bool {
        self.stock.is_none() && self.life() != ExitExpectation::MustComplete
    }

    /// Reads the settings of a stock database from its arguments and its files.
    pub(crate) fn durability(&self, stock: &StockDatabase) -> Durability {
        let texts = self.programs.iter().flat_map(|program| {
            let templates = program.arguments.iter().chain(program.files.values()).filter_map(|it| it.plain());
            templates.chain(program.copies.values().filter_map(|content| str::from_utf8(content.as_slice()).ok()))
        });
        let lines = texts.flat_map(str::lines).filter(|line| !line.trim_start().starts_with('#'));
        let words = lines.flat_map(|line| line.split([' ', '\t', '='])).map(|it| it.trim_matches(['-', '"', '\'']));
        (stock.durability)(&Vec::from_iter(words.filter(|word| !word.is_empty())))
    }

    pub(crate) fn policy(&self, recover_within: Duration) -> NodePolicy {
        NodePolicy {
            ready: self.ready.as_ref().map(ReadinessCheck::readiness),
            ports: self.ports().cloned(),
            has_ports: self.service.as_ref().is_some_and(|service| service.has_ports),
            restart_codes: self.restart_codes.clone(),
            restart_limits: self.service.as_ref().and_then(|service| service.restart_limits),
            has_probation: self.service.is_some(),
            recover_within,
        }
    }

    pub(crate) fn ports(&self) -> Option<&BTreeSet<Port>> {
        self.service.as_ref()?.ports.as_ref()
    }

    /// Whether its first readiness waits for its ports.
    pub(crate) fn awaits_ports(&self) -> bool {
        matches!(self.ready, Some(ReadinessCheck::Uptime)) && self.ports().is_some_and(|ports| !ports.is_empty())
    }

    pub(crate) fn life(&self) -> ExitExpectation {
        self.service.as_ref().map_or(ExitExpectation::Server, |service| service.life)
    }
}
