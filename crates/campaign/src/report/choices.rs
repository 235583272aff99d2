//! What the simulated operating system did: the choices that struck, the calls that it lacks, and the limits that it enforced.

use sim::{ABSENT_PREFIX, CHOICE_PREFIX, LIMIT_PREFIX};

use super::Report;
use crate::quantity::Quantity;

/// The headings of the lines.
pub(crate) const CHOICES: &str = "choices";
pub(crate) const ABSENT_CALLS: &str = "absent calls";
pub(crate) const REACHED_LIMITS: &str = "reached limits";

impl Report {
    /// Returns the name of each [choice](CHOICE_PREFIX) that struck, and how often it did.
    pub fn choices(&self) -> impl Iterator<Item = (&'static str, u64)> {
        let choices = self.counts.iter().filter(|(label, _)| label.starts_with(CHOICE_PREFIX));
        choices.map(|(label, count)| (*label, count.total))
    }

    /// Returns the system calls that a program tried, and that the simulated kernel [lacks](ABSENT_PREFIX).
    pub fn absent_calls(&self) -> impl Iterator<Item = &'static str> {
        self.counts.keys().filter_map(|label| label.strip_prefix(ABSENT_PREFIX))
    }

    /// Describes each limit at which a call has failed.
    pub(crate) fn reached_limits(&self) -> impl Iterator<Item = &'static str> {
        self.counts.keys().filter_map(|label| label.strip_prefix(LIMIT_PREFIX))
    }

    /// Returns one line each for the choices, the absent calls and the reached limits. Empty ones are left out.
    pub(crate) fn system_lines(&self) -> Vec<String> {
        line(CHOICES, &list_choices(self.choices())).into_iter().chain(self.obstacle_lines()).collect()
    }

    /// Returns those of the lines that can explain why a program has done little.
    pub(crate) fn obstacle_lines(&self) -> Vec<String> {
        let absent = self.absent_calls().collect::<Vec<_>>().join(", ");
        let limits = self.reached_limits().collect::<Vec<_>>().join(", ");
        line(ABSENT_CALLS, &absent).into_iter().chain(line(REACHED_LIMITS, &limits)).collect()
    }
}

fn line(heading: &str, list: &str) -> Option<String> {
    (!list.is_empty()).then(|| format!("{heading}: {list}"))
}

/// For example `sigterm 31, split 12.4 k`.
fn list_choices<'a>(counts: impl Iterator<Item = (&'a str, u64)>) -> String {
    counts.map(|(name, total)| format!("{} {}", short_name(name), Quantity(total))).collect::<Vec<_>>().join(", ")
}

/// Returns the name of a choice without its prefix. The unit of a knob would seem to be that of its count, so it is left out too.
pub(crate) fn short_name(name: &str) -> &str {
    let name = name.strip_prefix(CHOICE_PREFIX).unwrap_or(name);
    ["_ppm", "_ns"].into_iter().find_map(|unit| name.strip_suffix(unit)).unwrap_or(name)
}
