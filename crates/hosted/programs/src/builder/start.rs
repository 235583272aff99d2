//! What a test says about the start of its nodes, and its known failures.

use std::collections::BTreeMap;
use std::ffi::OsString;
use std::time::Duration;

use crate::supervision::known::KnownFailureRule;
use crate::supervision::pattern::TextPattern;
use crate::supervision::policy::{NodePolicy, Readiness};
use crate::supervision::sign::ReadySignal;
use crate::supervision::startup::RECOVER_WITHIN;

/// How the nodes of one group start.
#[derive(Clone, Default)]
pub(super) struct GroupStartup {
    /// The executable and its arguments, or nothing.
    pub(super) init: Vec<OsString>,
    pub(super) ready: Option<ReadySignal>,
    pub(super) after: Vec<String>,
    pub(super) restart_codes: Vec<u8>,
}

impl GroupStartup {
    #[track_caller]
    pub(super) fn set_init(&mut self, words: Vec<OsString>) {
        assert!(!words.is_empty(), "init: expected an executable and its arguments, received no word");
        self.init = words;
    }

    pub(super) fn policy(&self, recover_within: Duration) -> NodePolicy {
        NodePolicy {
            ready: self.ready.clone().map(Readiness::Sign),
            ports: None,
            has_ports: false,
            restart_codes: self.restart_codes.clone(),
            restart_limits: None,
            has_probation: false,
            recover_within,
        }
    }

    pub(super) fn set_ready_line(&mut self, text: &str) {
        self.ready = Some(ReadySignal::Line(TextPattern::AnyOf(vec![text.to_owned()])));
    }
}

/// What the builder has gathered.
pub(super) struct StartupSettings {
    /// A program without groups has one, with the defaults.
    pub(super) of_groups: Vec<GroupStartup>,
    /// Its `init` and its sign apply to each group without its own.
    pub(super) of_other_nodes: GroupStartup,
    pub(super) known: BTreeMap<String, KnownFailureRule>,
    pub(super) recover_within: Duration,
    pub(super) shares_boots: bool,
    pub(super) heals_all: bool,
}

impl Default for StartupSettings {
    fn default() -> StartupSettings {
        StartupSettings {
            of_groups: vec![GroupStartup::default()],
            of_other_nodes: GroupStartup::default(),
            known: BTreeMap::new(),
            recover_within: RECOVER_WITHIN,
            shares_boots: true,
            heals_all: false,
        }
    }
}

/// Returns why the groups with these names cannot start in their order.
pub(super) fn mistake_in_order(names: &[&str], starts: &[GroupStartup]) -> Option<String> {
    let mut left: Vec<(&str, &[String])> = names.iter().zip(starts).map(|(name, it)| (*name, &it.after[..])).collect();
    for (name, after) in &left {
        if let Some(unknown) = after.iter().find(|other| !names.contains(&other.as_str())) {
            return Some(format!("group {name:?} starts after {unknown:?}: expected one of {}", names.join(", ")));
        }
    }
    loop {
        let is_left = |name: &String| left.iter().any(|(other, _)| other == name);
        let Some(free) = left.iter().position(|(_, after)| !after.iter().any(is_left)) else { break };
        left.remove(free);
    }
    let left: Vec<&str> = left.iter().map(|(name, _)| *name).collect();
    (!left.is_empty()).then(|| format!("the groups {left:?} would wait for ever: expected no circle in `after`"))
}
