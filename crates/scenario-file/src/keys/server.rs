//! The keys that a group of a TOML file and the `x-squall` of a service share.

use std::collections::BTreeMap;
use std::ops::RangeInclusive;

use programs::internal::supervision::pattern::Pattern;
use programs::internal::supervision::sign;
use regex_lite::Regex;
use sim::Rollback;

use super::limits::LimitKeys;
use super::machine::{Machine, Scope};
use super::table::{Kind, Located, Table, tables, values};
use super::tree::{Node, Value};
use super::values::{Exec, Named, Within, Word};
use crate::mistake::Mistake;
use crate::model::command::Command;
use crate::model::nodes::{Budget, Nodes};
use crate::model::patterns::Roles;
use crate::model::readiness::{Pace, Ready};

type ExitCode = Within<u8, 0, 255>;
use programs::internal::stock::Stock;

tables! {
    struct ServerKeys {
        /// The node is ready from a line that matches this pattern, until its process ends. By default a node is ready at its boot, and a
        /// service [follows its health check](../guides/servers/compose.md#starts-and-exits).
        ready: Option<Sign>,
        /// With `false`, these nodes [get no faults](scenario-files.md#groups-without-faults).
        /// [Some services](../guides/servers/test-commands.md#settings) have that default.
        faults: bool = true,
        /// A matching line violates the property `output`. The pattern applies to [all programs of a node](scenario-files.md#judged-output)
        /// except probes.
        fail_on: Option<Regex>,
        /// A further exit code of an orderly shutdown, besides 0 and 143.
        sigterm_code: ExitCode = 0,
        /// Exit codes that are not failures, such as that for a lost lease. The node restarts.
        restart_codes: Vec<ExitCode>,
        /// A matching line gives a node [this role](../guides/servers/operations.md#roles).
        roles: Named<Regex>,
        /// The [limits](scenario-files.md#limits) of each node.
        limits: LimitKeys,
    }

    struct SignKeys {
        /// Or else the node is ready once it listens on this port with TCP, or binds it with UDP. Loopback does not count.
        port: Option<Within<u16, 1, 65_535>>,
        /// Or else the node is ready once this command exits with 0 inside the node.
        command: Option<Exec>,
    }
}

impl ServerKeys {
    /// Returns a group with these keys. Each reader adds what only its format has, and decides on `ready`.
    pub(crate) fn nodes(&self, name: &str, count: RangeInclusive<u16>, programs: Vec<Command>) -> Nodes {
        Nodes {
            stock: programs.first().and_then(|program| Stock::of_program(&program.executable)),
            name: name.to_owned(),
            count,
            programs,
            is_spared: !*self.faults,
            fail_on: self.fail_on.value.clone(),
            sigterm_code: *self.sigterm_code,
            restart_codes: values(&self.restart_codes),
            roles: Roles::new(patterns(&self.roles)),
            ready: None,
            init: None,
            after: Vec::new(),
            survival: Budget::AllReturn,
            versions: Vec::new(),
            rollback: Rollback::Never,
            members: None,
            service: None,
        }
    }

    pub(crate) fn ready(&self, machine: &Machine, scope: &mut Scope<'_>) -> Result<Option<Ready>, Mistake> {
        Ok(match &*self.ready {
            None => None,
            Some(Sign::Line(pattern)) => Some(Ready::Sign(sign::Sign::Line(Pattern::Regex(pattern.clone())))),
            Some(Sign::Port(port)) => Some(Ready::Sign(sign::Sign::Port(*port))),
            Some(Sign::Command(words)) => Some(Ready::Command(scope.probe(machine, words)?, Pace::USUAL)),
        })
    }
}

pub(super) fn patterns(table: &BTreeMap<String, Located<Regex>>) -> impl Iterator<Item = (&str, Regex)> {
    table.iter().map(|(name, pattern)| (name.as_str(), pattern.value.clone()))
}

/// The value of `ready`.
pub(crate) enum Sign {
    Line(Regex),
    Port(u16),
    Command(Vec<Word>),
}

impl Kind for Sign {
    type Value = Sign;

    fn read(node: &Node) -> Result<Sign, Mistake> {
        let keys = matches!(node.value, Value::Map(_)).then(|| SignKeys::read(node)).transpose()?;
        match keys.map(|keys| (keys.port.value, keys.command.value)) {
            None if node.string().is_some() => Regex::read(node).map(Sign::Line),
            Some((Some(port), None)) => Ok(Sign::Port(port)),
            Some((None, Some(words))) => Ok(Sign::Command(words)),
            _ => Err(node.at.expected("a pattern, or else one of `ready.port` and `ready.command`")),
        }
    }
}
