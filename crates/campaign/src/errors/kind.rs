//! The kinds of incident, by their names in stored cases and reports, and what each means for a campaign.

use serde::{Deserialize, Serialize};
use sim::{Claim, Finding};

/// A kind of damage that a system survives. The most serious one comes first.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum IncidentKind {
    /// A test of a suite has failed, and no control run excuses it.
    Suite,
    /// A write has taken effect twice.
    RepeatedWrite,
    /// A request has got its usual success, but one of its writes never happens.
    LostWrite,
    /// A request has failed after some of its writes, and the same request again does not repair that.
    HalfDone,
    /// Two overlapping requests have a result that no serial order gives.
    Race,
    /// An operation does not end, long after its fault.
    Hang,
    /// Sockets, threads, open transactions or used connections of a pool grow with the repetitions of a fault.
    Leak,
    /// A ready program has exited by itself, with an accepted code.
    Exit,
    /// A thread has died of an uncaught error.
    Thread,
    /// A node no longer makes a request that it makes regularly without faults.
    Periodic,
    /// A child process has exited by itself, or has crashed.
    Child,
    /// A line has the level fatal or critical.
    Fatal,
    /// A thread loops without system calls, and the harness cannot preempt it. It may hang, or only wait for another thread.
    Spin,
    /// One of these only reports the injected fault.
    Outage,
}

/// What a finding or an incident means for its campaign.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Severity {
    /// The summary lists it, and the exit code stays.
    Listed,
    /// It fails the campaign, unless the user has accepted it.
    Failure,
}

impl IncidentKind {
    /// All kinds.
    pub const ALL: [IncidentKind; 14] = [
        IncidentKind::Suite,
        IncidentKind::RepeatedWrite,
        IncidentKind::LostWrite,
        IncidentKind::HalfDone,
        IncidentKind::Race,
        IncidentKind::Hang,
        IncidentKind::Leak,
        IncidentKind::Exit,
        IncidentKind::Thread,
        IncidentKind::Periodic,
        IncidentKind::Child,
        IncidentKind::Fatal,
        IncidentKind::Spin,
        IncidentKind::Outage,
    ];

    /// The headline of such an incident, if it is a failure.
    pub(crate) fn broken_promise(self) -> &'static str {
        match self {
            IncidentKind::Suite => "after a fault, a test got wrong data and no error",
            IncidentKind::RepeatedWrite => "a write took effect twice",
            IncidentKind::LostWrite => "a service reported success for a write that never took effect",
            IncidentKind::HalfDone => "a request was left half done",
            IncidentKind::Race => "requests have a race",
            IncidentKind::Hang => "a request hung",
            IncidentKind::Leak => "a service leaked sockets, threads or transactions",
            IncidentKind::Exit | IncidentKind::Outage => "a program exited or reported an error",
            IncidentKind::Thread => "a thread died of an uncaught error",
            IncidentKind::Periodic => "a periodic task stopped",
            IncidentKind::Child => "a child process crashed",
            IncidentKind::Fatal => "a program logged a fatal error",
            IncidentKind::Spin => "a thread is in an endless loop",
        }
    }

    /// The signature with which the case of such an incident ends: `sim::race` if it fails, and `sim::incident::race` if it is only listed.
    pub fn signature(self, severity: Severity) -> &'static str {
        let prefix = match severity {
            Severity::Listed => "sim::incident",
            Severity::Failure => "sim",
        };
        sim::interned(&format!("{prefix}::{}", self.name()))
    }

    /// Returns the kind of the incident at which a run has ended with this finding.
    pub fn of(finding: &Finding) -> Option<IncidentKind> {
        if let Claim::Incident { kind, .. } = finding.claim { IncidentKind::named(kind) } else { None }
    }

    /// Whether the comparison of an operation with its reference runs shows it.
    pub(super) fn is_of_operation(self) -> bool {
        (IncidentKind::RepeatedWrite..=IncidentKind::Leak).contains(&self)
    }

    /// Whether control runs prove that it is a bug. A service may well exit or log an error on purpose.
    pub(crate) fn is_proven(self) -> bool {
        self == IncidentKind::Suite || self.is_of_operation()
    }

    /// Whether only a run of the sweep can show it.
    pub(crate) fn needs_sweep(self) -> bool {
        self == IncidentKind::Periodic || self.is_of_operation()
    }

    /// Returns the kind with this name.
    pub fn named(name: &str) -> Option<IncidentKind> {
        IncidentKind::ALL.into_iter().find(|kind| kind.name() == name)
    }

    /// Its name in scenario files and reports.
    pub fn name(self) -> &'static str {
        match self {
            IncidentKind::Suite => "suite",
            IncidentKind::RepeatedWrite => "repeated_write",
            IncidentKind::LostWrite => "lost_write",
            IncidentKind::HalfDone => "half_done",
            IncidentKind::Race => "race",
            IncidentKind::Hang => "hang",
            IncidentKind::Leak => "leak",
            IncidentKind::Exit => "exit",
            IncidentKind::Thread => "thread",
            IncidentKind::Periodic => "periodic",
            IncidentKind::Child => "child",
            IncidentKind::Fatal => "fatal",
            IncidentKind::Spin => "spin",
            IncidentKind::Outage => "outage",
        }
    }
}

impl Severity {
    /// Returns the severity of the finding of a run. Only the case of an incident can end at something that is no failure.
    pub fn of(finding: &Finding) -> Severity {
        let is_listed = IncidentKind::of(finding).is_some_and(|it| it.signature(Severity::Listed) == finding.signature);
        if is_listed { Severity::Listed } else { Severity::Failure }
    }
}
