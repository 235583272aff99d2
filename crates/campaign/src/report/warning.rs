//! A failed health check.

use std::fmt;

use super::GoalTotal;
use crate::health_check::HealthCheck;
use crate::secrets::masked_for_key;
use crate::tally::Gap;
use crate::triage::words::{concealed, is_same};

/// A sign that a campaign tested less than it seems to, or that an acceptance is out of date.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct Warning {
    /// The check.
    pub check: HealthCheck,
    /// What it has seen.
    pub seen: String,
    /// Whether the campaign has left untested what the user takes as tested, so that it must not pass.
    pub is_gap: bool,
    /// The test, the command or the goal that it is about.
    pub(crate) subject: Option<String>,
    /// The coverage goal that it is about.
    pub(crate) goal: Option<GoalTotal>,
}

impl Warning {
    pub(crate) fn new(check: HealthCheck, seen: impl Into<String>) -> Warning {
        Warning { check, seen: seen.into(), is_gap: check.is_gap(), subject: None, goal: None }
    }

    /// Returns the name by which the user accepts it. Each test, command and goal has its own, so that the next broken one is news.
    #[cfg_attr(not(feature = "cli"), expect(dead_code, reason = "only commands write an acceptance"))]
    pub(crate) fn name(&self) -> String {
        match &self.subject {
            Some(subject) => concealed(&masked_for_key(&format!("{}: {subject}", self.check))),
            None => self.check.name().to_owned(),
        }
    }

    /// Whether an accepted name is its own, in this shell or in another one.
    pub(crate) fn has_name(&self, name: &str) -> bool {
        let key = self.subject.as_ref().map(|subject| masked_for_key(&format!("{}: {subject}", self.check)));
        is_same(key.as_deref().unwrap_or(self.check.name()), name)
    }

    /// Returns the name of the check in an accepted [name](Self::name), and its subject.
    pub(crate) fn parts_of(name: &str) -> (&str, Option<&str>) {
        name.split_once(": ").map_or((name, None), |(check, subject)| (check, Some(subject)))
    }
}

impl From<Gap> for Warning {
    fn from(Gap { check, subject, seen }: Gap) -> Warning {
        Warning { subject, ..Warning::new(check, seen) }
    }
}

/// For example `all_stuck: finding; advice`.
impl fmt::Display for Warning {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Warning { check, seen, .. } = self;
        match check {
            HealthCheck::MissedGoal | HealthCheck::OutdatedExemption => f.write_str(seen),
            // The sentence has its own advice.
            HealthCheck::Ignored => write!(f, "{check}: {seen}"),
            HealthCheck::Unrecoverable | HealthCheck::FewSeeds => write!(f, "{check}: {}", check.advice()),
            _ => write!(f, "{check}: {seen}; {}", check.advice()),
        }
    }
}
