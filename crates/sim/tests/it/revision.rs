//! The revision of the rules that the knobs of a case select.

use sim::Revision;
use sim::knobs::{RECOVERY_RULES, RULES, VERDICT_RULES};

use super::rig::calm;

fn revision_of(knobs: impl IntoIterator<Item = (&'static str, u64)>) -> Revision {
    let mut case = calm(1);
    case.knobs.extend(knobs.into_iter().map(|(name, value)| (name.to_owned(), value)));
    Revision::of(&case)
}

#[test]
fn revision_counts_only_on_top_of_the_earlier_ones() {
    for (knobs, expected) in [
        (vec![], Revision::First),
        (vec![(VERDICT_RULES, 0), (RECOVERY_RULES, 0)], Revision::First),
        (vec![(RECOVERY_RULES, 1)], Revision::First),
        (vec![(VERDICT_RULES, 0), (RECOVERY_RULES, 1)], Revision::First),
        (vec![(VERDICT_RULES, 1)], Revision::Verdicts),
        (vec![(VERDICT_RULES, 1), (RECOVERY_RULES, 0)], Revision::Verdicts),
        (vec![(VERDICT_RULES, 1), (RECOVERY_RULES, 1)], Revision::Recovery),
        (vec![(VERDICT_RULES, 1), (RECOVERY_RULES, 1), (RULES, 1)], Revision::Controls),
        (vec![(VERDICT_RULES, 1), (RECOVERY_RULES, 1), (RULES, 2)], Revision::Traffic),
    ] {
        assert_eq!(revision_of(knobs.clone()), expected, "{knobs:?}");
    }
}

#[test]
fn rule_holds_from_its_revision_on() {
    let revisions = [Revision::First, Revision::Verdicts, Revision::Recovery, revision_of(Revision::latest_knobs())];
    assert_eq!(revisions.map(Revision::restarts_parents), [false, true, true, true]);
    assert_eq!(revisions.map(Revision::limits_tmpfs), [false, false, true, true]);
}
