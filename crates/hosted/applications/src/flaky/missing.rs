//! The tests that have no result although their command has succeeded, as after `exit(0)` in the code under test.

use campaign::parts::PartId;

use super::record::{Ending, TestRecord};
use crate::runners::selection::Obedience;
use crate::runners::{aborts_group, first_name, go};

/// Returns the tests that a successful command has left without a result. `usual` is a run of the same tests without delays.
///
/// The list is empty if tests are missing whose names the runner does not print.
pub(super) fn missing_tests(record: &TestRecord, usual: &TestRecord) -> Option<Vec<String>> {
    if record.ending != Some(Ending::Succeeded) {
        return None;
    }
    let mut missing = Vec::from_iter(unreached(record, usual));
    if let Some(name) = interrupted(record).filter(|name| !missing.contains(name)) {
        missing.insert(0, name);
    }
    (!missing.is_empty() || lacks_summary(record, usual)).then(|| missing.into_iter().cloned().collect())
}

/// Returns the last test that has begun and not ended. Only our plugins and listeners are certain to report each end.
pub(super) fn interrupted(record: &TestRecord) -> Option<&String> {
    let is_open = |name: &&String| !record.ended.contains(&PartId::of_name(name));
    match record.obedience {
        Obedience::Plugin => record.running.as_ref().filter(is_open),
        // `node --test` goes on with the next file after the process of one file has exited.
        Obedience::Listener => record.started.iter().rfind(is_open),
        Obedience::None | Obedience::Go => None,
    }
}

fn unreached<'a>(record: &'a TestRecord, usual: &'a TestRecord) -> impl Iterator<Item = &'a String> {
    // A name can contain a random value, and the output of a test can garble a result. The totals do not change then.
    let has_fewer = record.ended.len() < usual.ended.len() && (usual.counted == 0 || record.counted < usual.counted);
    // The tests of a group have no results if its fixture skips them.
    let skips_group = !record.skipped.is_subset(&usual.ended) || aborted_groups(record) > aborted_groups(usual);
    // The number of subtests, and of assertions with one name, can depend on the timing.
    let is_missing = |name: &&String| {
        let unit = record.unit_of(first_name(name));
        !record.ended.contains(&PartId::of_name(unit)) && !record.lines.iter().any(|line| go::is_result_of(line, unit))
    };
    usual.unended_in(record).filter(move |_| has_fewer && !skips_group).filter(is_missing)
}

fn aborted_groups(record: &TestRecord) -> usize {
    record.lines.iter().filter(|line| aborts_group(line)).count()
}

/// A runner that names no test still prints a summary, unless its process ends early.
fn lacks_summary(record: &TestRecord, usual: &TestRecord) -> bool {
    !usual.names_passes && usual.failed.is_empty() && record.summaries < usual.summaries
}
