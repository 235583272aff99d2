//! Judges a suite that has kept failing after the heal.

use fault_sweep::tally::Excuse;

use super::controls::{Controls, Original};
use super::exchange::Status;
use super::pass::{SuitePass, Test};
use super::verdict::LOSSES;

/// What the control runs say about the failure `recovery`.
#[derive(Clone, Copy, PartialEq, Eq, Default)]
pub(super) enum Recovery {
    #[default]
    Stands,
    NeedsRestart,
    Excused(Excuse),
    /// The test at this position of the last pass is an incident in its place.
    Unexplained {
        test: usize,
    },
}

pub(super) fn decide(original: &Original<'_>, controls: &mut Controls<'_>) -> Recovery {
    let Original { log, baseline, .. } = *original;
    let finals = Vec::from_iter(log.final_passes().map(|(at, _)| at));
    let (Some(&first), Some(&last)) = (finals.first(), finals.last()) else { return Recovery::Stands };
    let (pass, mut failed) = (&log.passes[last], baseline.regressions(&log.passes[last]));
    // Returns none if no pass after the heal has come to its end.
    let is_cured = |passes: &[SuitePass], failed: &[&Test]| {
        let is_clean =
            |pass| baseline.regressions(pass).iter().all(|it| failed.iter().all(|test| test.name != it.name));
        let has_ended = |pass: &&SuitePass| pass.end.as_ref().is_some_and(|end| !end.is_killed && !end.is_cut_short);
        let whole = passes.iter().filter(|it| it.is_final && !baseline.skips_most_requests(it)).filter(has_ended);
        whole.map(is_clean).max()
    };
    if !original.lossy_databases().is_empty()
        && is_cured(&controls.run(original.kept_data(None)), &failed) == Some(true)
    {
        return Recovery::Excused(Excuse::Loss);
    }
    let unusual = |test: &&Test| baseline.first_unusual(pass, test);
    let is_killed = pass.end.as_ref().is_some_and(|end| end.is_killed);
    if is_killed
        || baseline.skips_most_requests(pass)
        || failed.iter().filter_map(unusual).any(|it| it.is_unavailable())
    {
        return Recovery::Stands;
    }

    // The first pass after the heal can meet a stale connection. All later ones have the same start.
    let repeated = Vec::from_iter((0..first).chain((first < last).then_some(first)).chain([last]));
    let mut has_same_leftovers = false;
    for loss in LOSSES {
        let copies = controls.run(original.breaks(&repeated, 0, None, loss));
        has_same_leftovers |= original.has_same_failures(&repeated, 0, &copies);
        let copy = copies.get(repeated.len() - 1);
        failed.retain(|test| !copy.is_some_and(|copy| baseline.repeats_failure(copy, pass, test)));
        if failed.is_empty() {
            return Recovery::Excused(Excuse::Leftovers);
        }
    }
    let restart_helps = is_cured(&controls.run(original.restart(&log.passes[first])), &failed);
    let has_server_error = failed.iter().filter_map(unusual).any(|it| matches!(it.status, Status::Http(500..)));
    let is_disturbed = |it: &SuitePass| it.has_failed() || baseline.broken_requests(&it.exchanges).contains(&true);
    match (has_same_leftovers, restart_helps) {
        // A restart also clears the leftovers in a server's memory, so these must be ruled out.
        (true, Some(true)) => Recovery::NeedsRestart,
        _ if !log.passes[..first].iter().any(is_disturbed) => Recovery::Stands,
        (true, _) if has_server_error => Recovery::Stands,
        (true, Some(false)) => Recovery::Unexplained { test: pass.positions[&failed[0].name] },
        _ => Recovery::Excused(Excuse::Unproven),
    }
}
