//! What qualifies the verdict of a run. None of it is an event, so the digest does not depend on it.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;

use crate::case::labels::{ABSENT_PREFIX, LIMIT_PREFIX};
use crate::vocabulary::{NodeId, interned};

/// What a reader of a verdict should also know. Processes add to it by [`Io::caveats`](crate::Io::caveats), and checkers by
/// [`Checker::add_caveats`](crate::Checker::add_caveats).
#[derive(Clone, PartialEq, Eq, Debug, Default)]
#[non_exhaustive]
pub struct Caveats {
    /// The warnings about the test.
    pub warnings: BTreeSet<String>,
    /// The warnings about a part of the test that are due only if no run uses this part, each with whether this run has.
    pub if_unused: BTreeMap<String, bool>,
    /// Whether the run has each gap. A gap that it cannot judge is absent.
    pub gaps: BTreeMap<Gap, bool>,
    /// What each process has met. It may be the cause of a failure, but most obstacles are harmless.
    pub obstacles: BTreeSet<(NodeId, Obstacle)>,
    /// The nodes whose crash has lost the data of a fact that they had stated as durable.
    pub false_facts: BTreeSet<NodeId>,
    /// The names of the known failures whose output a process has printed since its last boot.
    pub known_output: BTreeSet<(NodeId, String)>,
    /// The refusal of the first malformed record of an assertion.
    pub malformed_record: Option<String>,
    /// Whether a client has prepared a service during faults. If that never succeeds, the scenario file may have a mistake.
    pub suspects_mistake: bool,
    /// Whether a brief variant has ended before its programs worked again. Only the whole run tells whether they ever do.
    pub needs_whole_run: bool,
}

/// A way in which a run can test nothing.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
#[non_exhaustive]
pub enum Gap {
    /// The scripts exited early in the time with faults.
    ShortScript,
    /// No machine sent data to another one during the faults.
    NoTraffic,
    /// The command `check` had nothing to judge.
    CheckWithoutData,
    /// Each answer was that of an empty service.
    NoDataRead,
    /// The scripts made the nodes write, and the command `check` did not.
    CheckWithoutWrite,
    /// The suite needs no server.
    SuiteWithoutRequests,
}

/// Something that a program has asked of the simulation in vain.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Debug)]
#[non_exhaustive]
pub enum Obstacle {
    /// A system call or a feature that the simulated kernel lacks.
    Absent(String),
    /// A limit at which a call has failed.
    Limit {
        /// The limit, such as `1024 open files`.
        amount: String,
        /// The key that raises it. Without one, a failure of the run is none of the program.
        key: Option<&'static str>,
    },
    /// A host name that does not exist in the simulation.
    OutsideName(String),
}

impl Caveats {
    /// Adds a warning about the test.
    pub fn warn(&mut self, text: impl Into<String>) {
        self.warnings.insert(text.into());
    }

    /// Warns of a part of the test, unless some run of the campaign uses it.
    pub(crate) fn warn_if_unused(&mut self, is_used: bool, text: impl Into<String>) {
        *self.if_unused.entry(text.into()).or_default() |= is_used;
    }

    pub(crate) fn merge(&mut self, other: Caveats) {
        let Caveats {
            warnings,
            if_unused,
            gaps,
            obstacles,
            false_facts,
            known_output,
            malformed_record,
            suspects_mistake,
            needs_whole_run,
        } = other;
        self.warnings.extend(warnings);
        if_unused.into_iter().for_each(|(text, is_used)| self.warn_if_unused(is_used, text));
        self.gaps.extend(gaps);
        self.obstacles.extend(obstacles);
        self.false_facts.extend(false_facts);
        self.known_output.extend(known_output);
        self.malformed_record = self.malformed_record.take().or(malformed_record);
        self.suspects_mistake |= suspects_mistake;
        self.needs_whole_run |= needs_whole_run;
    }
}

impl Obstacle {
    /// The name of its counter in reports, if they count it.
    pub(crate) fn counter(&self) -> Option<&'static str> {
        let prefix = match self {
            Obstacle::Absent(_) => ABSENT_PREFIX,
            Obstacle::Limit { .. } => LIMIT_PREFIX,
            Obstacle::OutsideName(_) => return None,
        };
        Some(interned(&format!("{prefix}{self}")))
    }
}

impl fmt::Display for Obstacle {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Obstacle::Absent(name) | Obstacle::OutsideName(name) => f.write_str(name),
            Obstacle::Limit { amount, key } => write!(f, "{amount} ({})", key.unwrap_or("fixed by the harness")),
        }
    }
}
