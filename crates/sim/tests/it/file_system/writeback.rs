//! The writeback clock.

use sim::file_system::Scope;
use sim::{Case, CrashModel, Fault, Item, WRITEBACK};

use super::{Step, case, left_by, strike};
use crate::rig::ms;

const EXT4: Option<CrashModel> = Some(CrashModel::Ext4);

/// Returns a case with the clock, whose crash loses all that it can.
fn crash_at(millis: u64, model: Option<CrashModel>, before: Option<Item>) -> Case {
    let mut case = case(model, 1, 0, before.into_iter().chain([strike(millis, Fault::Crash, 1)]));
    case.knobs.insert(WRITEBACK.into(), 1);
    case.plan.heal.at_ns = ms(600_000);
    case
}

/// Writes a new file without a sync, and goes on with more steps. Returns what is left of the file.
fn left(more: &[Step], case: &Case) -> Option<Vec<u8>> {
    let script = [&[Step::Create("f"), Step::Write("f", 0, vec![1])], more].concat();
    left_by(&script, case).get("f").map(|found| found.bytes())
}

#[test]
fn name_is_durable_after_5_s_and_data_after_35_s() {
    for model in [None, EXT4] {
        let found = [4_999, 5_000, 34_999, 35_000].map(|millis| left(&[], &crash_at(millis, model, None)));
        assert_eq!(found, [None, Some(vec![]), Some(vec![]), Some(vec![1])], "{model:?}");
    }
}

#[test]
fn young_write_to_an_old_file_is_still_lost() {
    let overwrite = [Step::Until(100_000), Step::Write("f", 0, vec![2])];
    for model in [None, EXT4] {
        assert_eq!(left(&overwrite, &crash_at(120_000, model, None)), Some(vec![1]), "{model:?}");
    }
}

#[test]
fn posix_and_cases_without_the_knob_have_no_clock() {
    assert_eq!(left(&[], &crash_at(120_000, Some(CrashModel::Posix), None)), None);
    let mut stored = crash_at(120_000, EXT4, None);
    stored.knobs.remove(WRITEBACK);
    assert_eq!(left(&[], &stored), None);
}

#[test]
fn writeback_waits_for_a_broken_disk_or_a_paused_machine() {
    for fault in [Fault::DiskStall, Fault::IoError, Fault::LyingSync, Fault::Pause] {
        let with = |at_ms, lasts_ms| left(&[], &crash_at(120_000, EXT4, Some(strike(at_ms, fault, lasts_ms))));
        assert_eq!(with(1_000, 200_000), None, "{fault:?} all the time");
        assert_eq!(with(60_000, 200_000), Some(vec![1]), "{fault:?} after the writeback");
        assert_eq!(with(1_000, 110_000), Some(vec![1]), "{fault:?} that has ended");
    }
}

#[test]
fn writeback_goes_on_without_the_process() {
    assert_eq!(left(&[], &crash_at(120_000, EXT4, Some(strike(1_000, Fault::Stop, 118_000)))), Some(vec![1]));
}

#[test]
fn failed_sync_loses_no_old_write() {
    let fail = [Step::Until(60_000), Step::FailedSync("f", Scope::All)];
    assert_eq!(left(&fail, &crash_at(120_000, EXT4, None)), Some(vec![1]));
}
