//! The knobs that store the [`Revision`] of a case.

use super::Case;
use super::knobs::{RECOVERY_RULES, RULES, VERDICT_RULES};
use crate::case::model::Revision;

/// Each revision after the first, in order, with a knob and the value that this knob must reach. Neighbours can share a knob.
const STEPS: &[(Revision, &str, u64)] = &[
    (Revision::Verdicts, VERDICT_RULES, 1),
    (Revision::Recovery, RECOVERY_RULES, 1),
    (Revision::Controls, RULES, 1),
    (Revision::Traffic, RULES, 2),
];

impl Revision {
    /// Returns the revision of a case. The first knob that is too low decides, so a scenario that turns off one revision also turns
    /// off those of later releases.
    pub fn of(case: &Case) -> Revision {
        Revision::by_knobs(|name| case.knobs.get(name).copied())
    }

    pub(crate) fn by_knobs(value: impl Fn(&str) -> Option<u64>) -> Revision {
        let reached = STEPS.iter().take_while(|(_, knob, least)| value(knob).is_some_and(|it| it >= *least));
        reached.last().map_or(Revision::First, |(revision, ..)| *revision)
    }

    /// Returns the knobs that select the latest revision, with their values.
    pub fn latest_knobs() -> impl Iterator<Item = (&'static str, u64)> {
        let of_each_knob = STEPS.chunk_by(|(_, knob, _), (_, next, _)| knob == next);
        of_each_knob.filter_map(<[_]>::last).map(|(_, knob, value)| (*knob, *value))
    }
}
