//! The protocols with their settings.

use std::fmt;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Protocol {
    Raft,
    Paxos,
    Zab,
    Omnipaxos,
}

/// The rule that decides when a node stands for election.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Detector {
    Timeout,
    PreVote,
    CheckQuorum,
    Both,
    /// Ballot Leader Election, which is built into omnipaxos. A round lasts for one election timeout.
    Ble,
    /// The same with three rounds in one timeout.
    FastBle,
}

/// The nodes that may win.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Rule {
    LongestLog,
    AnyNode,
}

/// One row of the tables.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Contender {
    pub(crate) protocol: Protocol,
    pub(crate) rule: Rule,
    pub(crate) detector: Detector,
}

impl Protocol {
    pub(crate) const ALL: [Protocol; 4] = [Protocol::Raft, Protocol::Paxos, Protocol::Zab, Protocol::Omnipaxos];

    /// The cores of this repository.
    pub(crate) const OURS: [Protocol; 3] = [Protocol::Raft, Protocol::Paxos, Protocol::Zab];

    pub(crate) fn name(self) -> &'static str {
        match self {
            Protocol::Raft => "Raft",
            Protocol::Paxos => "Multi-Paxos",
            Protocol::Zab => "Zab",
            Protocol::Omnipaxos => "omnipaxos",
        }
    }

    /// Returns all possible settings. Raft is safe only with the longest log.
    fn settings(self) -> (&'static [Rule], &'static [Detector]) {
        const SHARED: &[Detector] = &[Detector::Timeout, Detector::PreVote, Detector::CheckQuorum, Detector::Both];
        match self {
            Protocol::Raft => (&[Rule::LongestLog], SHARED),
            Protocol::Paxos | Protocol::Zab => (&[Rule::LongestLog, Rule::AnyNode], SHARED),
            Protocol::Omnipaxos => (&[Rule::AnyNode], &[Detector::Ble, Detector::FastBle]),
        }
    }
}

impl Detector {
    pub(crate) fn has_pre_vote(self) -> bool {
        matches!(self, Detector::PreVote | Detector::Both)
    }

    pub(crate) fn has_check_quorum(self) -> bool {
        matches!(self, Detector::CheckQuorum | Detector::Both)
    }
}

impl Contender {
    /// The headings of [`cells`](Self::cells).
    pub(crate) const HEADINGS: [&str; 3] = ["protocol", "may lead", "detector"];

    pub(crate) fn all() -> Vec<Contender> {
        let mut all = Vec::new();
        for protocol in Protocol::ALL {
            let (rules, detectors) = protocol.settings();
            for &rule in rules {
                all.extend(detectors.iter().map(|&detector| Contender { protocol, rule, detector }));
            }
        }
        all
    }

    pub(crate) fn cells(self) -> [&'static str; 3] {
        let rule = match self.rule {
            Rule::LongestLog => "longest log",
            Rule::AnyNode => "any node",
        };
        let detector = match self.detector {
            Detector::Timeout => "timeout",
            Detector::PreVote => "PreVote",
            Detector::CheckQuorum => "CheckQuorum",
            Detector::Both => "both",
            Detector::Ble => "BLE",
            Detector::FastBle => "fast BLE",
        };
        [self.protocol.name(), rule, detector]
    }
}

impl fmt::Display for Contender {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.cells().join(", "))
    }
}
