//! The keys that a group of a TOML file and the `x-squall` of a service share.

use std::collections::BTreeMap;
use std::ops::RangeInclusive;

use programs::supervision::pattern::TextPattern;
use programs::supervision::sign;
use regex_lite::Regex;
use sim::Rollback;

use super::limits::LimitKeys;
use super::machine::{MachineSettings, PlaceholderScope};
use super::table::{KeyTable, Located, ValueParser, tables, values};
use super::tree::{SyntaxNode, SyntaxValue};
use super::values::{BoundedInteger, CommandLine, CommandWord, LabelMap};
use crate::mistake::Mistake;
use crate::model::command::Command;
use crate::model::nodes::{NodeGroup, SurvivalBudget};
use crate::model::patterns::RolePatterns;
use crate::model::readiness::{ProbeTiming, ReadinessCheck};

type ExitCode = BoundedInteger<u8, 0, 255>;
use programs::stock::StockDatabase;

tables! {
    struct ServerKeys {
        /// The node is ready from a line that matches this pattern, until its process ends. By default a node is ready at its boot, and a
        /// service [follows its health check](../guides/servers/starts-and-exits.md).
        ready: Option<ReadyValue>,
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
        roles: LabelMap<Regex>,
        /// The [limits](scenario-files.md#limits) of each node.
        limits: LimitKeys,
    }

    struct ReadyKeys {
        /// Or else the node is ready once it listens on this port with TCP, or binds it with UDP. Loopback does not count.
        port: Option<BoundedInteger<u16, 1, 65_535>>,
        /// Or else the node is ready once this command exits with 0 inside the node.
        command: Option<CommandLine>,
    }
}

impl ServerKeys {
    /// Returns a group with these keys. Each reader adds what only its format has, and decides on `ready`.
    pub(crate) fn nodes(&self, name: &str, count: RangeInclusive<u16>, programs: Vec<Command>) -> NodeGroup {
        NodeGroup {
            stock: programs.first().and_then(|program| StockDatabase::of_program(&program.executable)),
            name: name.to_owned(),
            count,
            programs,
            is_spared: !*self.faults,
            fail_on: self.fail_on.value.clone(),
            sigterm_code: *self.sigterm_code,
            restart_codes: values(&self.restart_codes),
            roles: RolePatterns::new(patterns(&self.roles)),
            grace: None,
            ready: None,
            init: None,
            after: Vec::new(),
            survival: SurvivalBudget::AllReturn,
            versions: Vec::new(),
            rollback: Rollback::Never,
            members: None,
            service: None,
        }
    }

    pub(crate) fn ready(
        &self,
        machine: &MachineSettings,
        scope: &mut PlaceholderScope<'_>,
    ) -> Result<Option<ReadinessCheck>, Mistake> {
        Ok(match &*self.ready {
            None => None,
            Some(ReadyValue::Line(pattern)) => {
                Some(ReadinessCheck::Sign(sign::ReadySignal::Line(TextPattern::Regex(pattern.clone()))))
            }
            Some(ReadyValue::Port(port)) => Some(ReadinessCheck::Sign(sign::ReadySignal::Port(*port))),
            Some(ReadyValue::Command(words)) => {
                Some(ReadinessCheck::Command(scope.probe(machine, words)?, ProbeTiming::USUAL))
            }
        })
    }
}

pub(super) fn patterns(table: &BTreeMap<String, Located<Regex>>) -> impl Iterator<Item = (&str, Regex)> {
    table.iter().map(|(name, pattern)| (name.as_str(), pattern.value.clone()))
}

/// The value of `ready`.
pub(crate) enum ReadyValue {
    Line(Regex),
    Port(u16),
    Command(Vec<CommandWord>),
}

impl ValueParser for ReadyValue {
    type Value = ReadyValue;

    fn read(node: &SyntaxNode) -> Result<ReadyValue, Mistake> {
        let keys = matches!(node.value, SyntaxValue::Map(_)).then(|| ReadyKeys::read(node)).transpose()?;
        match keys.map(|keys| (keys.port.value, keys.command.value)) {
            None if node.string().is_some() => Regex::read(node).map(ReadyValue::Line),
            Some((Some(port), None)) => Ok(ReadyValue::Port(port)),
            Some((None, Some(words))) => Ok(ReadyValue::Command(words)),
            _ => Err(node.at.expected("a pattern, or else one of `ready.port` and `ready.command`")),
        }
    }
}
