//! The crash test passes correct engines, and names the property that each planted bug violates.

mod log;

use std::collections::BTreeMap;
use std::path::Path;
use std::sync::{Arc, Mutex};

use effort::effort;
use sim::{CrashModel, End, Expansion, FaultKind, Finding, Hex, Outcome, RunOptions};
use squall_async::Scenario;
use squall_async::storage::{self, AsyncKeyValue, Batch, CrashTest, KeyValue, Result};
use tokio::task::spawn_blocking;

use self::log::*;
use crate::planted;

fn with_little_data(test: CrashTest) -> Scenario {
    let small = test.scenario(|builder| builder.knob("value_bytes", 16..=2000).knob("batch_keys", 1..=4));
    small.scenario(|builder| builder.knob("batches_per_s", 16..=32)).build()
}

/// Runs the first seeds.
fn outcomes(test: CrashTest, seeds: u64) -> impl Iterator<Item = Outcome> {
    let scenario = with_little_data(test);
    (0..seeds).map(move |seed| {
        let case = scenario.spec().expand(Hex(seed), &Expansion::default());
        scenario.run(&case, &mut RunOptions::default()).expect("the case belongs to the scenario")
    })
}

/// Returns the counts of all labels.
#[track_caller]
fn assert_passes(test: CrashTest, seeds: u64) -> BTreeMap<&'static str, u64> {
    let mut counts = BTreeMap::new();
    for (seed, outcome) in outcomes(test, seeds).enumerate() {
        assert_eq!(outcome.end, End::Passed, "seed {seed}");
        outcome
            .reached
            .iter()
            .chain(&outcome.counts)
            .for_each(|(label, times)| *counts.entry(*label).or_default() += times);
    }
    counts
}

#[track_caller]
fn assert_fails(test: CrashTest, property: &str, parts: &[&str]) {
    let failure = |outcome: Outcome| if let End::Failed(violation) = outcome.end { Some(violation) } else { None };
    let finding: Box<Finding> = outcomes(test, 200).find_map(failure).expect("a seed fails");
    let (signature, explanation) = (&finding.signature, finding.message());
    assert_eq!(signature.split_once("::").map(|(_, property)| property), Some(property), "{explanation}");
    assert!(parts.iter().all(|part| explanation.contains(part)), "expected {parts:?}; received {explanation}");
}

/// Returns a test whose seeds all begin with a durable store.
fn settled<const BUG: u8>() -> CrashTest {
    storage::test::<Log<BUG>>(&format!("log-{BUG}")).without_first_start()
}

#[test]
fn a_correct_engine_passes_and_meets_the_faults() {
    let counts = assert_passes(storage::test::<Log<CORRECT>>("log"), 60);
    for label in ["acknowledged", "crash_in_commit", "recovery_checked", "failed", "scanned", "closes"] {
        assert!(counts.get(label) >= Some(&10), "{label}: {counts:?}");
    }
    assert_eq!(counts["finished"], 60);
}

#[test]
fn a_panic_after_a_failed_sync_is_a_report_of_the_error() {
    assert!(assert_passes(settled::<PANICS_AT_FAILED_SYNC>(), 20).contains_key("panicked"));
}

#[test]
fn a_missing_sync_violates_durability() {
    assert_fails(settled::<NO_SYNC>(), "durability", &["was acknowledged at", "after the crash at"]);
}

#[test]
fn a_missing_sync_is_found_and_replayed_and_its_fix_passes() {
    let tests = [storage::test::<Log<NO_SYNC>>("broken"), storage::test::<Log<CORRECT>>("fixed")];
    let [broken, fixed] = tests.map(|test| with_little_data(test.without_first_start()));
    planted::assert_fixed(&fixed, planted::find_and_replay(&broken, "broken::durability"));
}

#[test]
fn an_engine_without_syncs_can_be_tested_for_the_other_properties() {
    assert_passes(storage::test::<Log<NO_SYNC>>("no-sync").ignore_property("durability"), effort(10, 40));
}

#[test]
fn a_torn_batch_violates_atomicity() {
    assert_fails(settled::<RECORD_PER_WRITE>(), "atomicity", &["finds a part of batch"]);
}

#[test]
fn single_writes_cannot_be_torn() {
    let scenario = settled::<RECORD_PER_WRITE>().single_writes().build();
    let case = scenario.spec().expand(Hex(1), &Expansion::default());
    let mut commits = Vec::new();
    let mut keep =
        |record: &sim::Record| commits.extend(Some(record.to_string()).filter(|line| line.contains("commits batch")));
    let outcome = scenario.run(&case, &mut RunOptions { trace: Some(&mut keep), ..RunOptions::default() });
    assert_eq!(outcome.expect("the case belongs to the scenario").end, End::Passed);
    assert!(commits.len() > 10 && commits.iter().all(|line| line.matches("key").count() == 1), "{commits:#?}");
}

#[test]
fn a_deleted_key_that_returns_violates_durability() {
    // With faults, the bug can also tear a batch that is in doubt.
    let test = settled::<REPLAYS_NO_DELETE>().scenario(|builder| builder.faults(sim::Faults::none()));
    assert_fails(test, "durability", &["deleted `key", "bytes of batch"]);
}

#[test]
fn a_changed_value_violates_integrity() {
    assert_fails(settled::<CUTS_LONG_VALUES>(), "integrity", &["`get` finds 100 bytes that no batch put"]);
}

#[test]
fn a_scan_shows_a_key_that_nobody_wrote() {
    assert_fails(settled::<SCANS_ITS_HEADER>(), "integrity", &["`scan` finds", "`log 1\\n`", "no batch has this key"]);
}

#[test]
fn an_engine_must_open_after_a_torn_write() {
    assert_fails(settled::<REFUSES_TORN_TAIL>(), "opens", &["`open` fails", "the log is damaged"]);
}

#[test]
fn a_run_ends_if_its_scenario_ignores_that_the_engine_does_not_open() {
    assert_passes(settled::<REFUSES_TORN_TAIL>().scenario(|builder| builder.ignore_property("opens")), 20);
}

#[test]
fn an_ignored_error_of_a_sync_violates_durability() {
    assert_fails(settled::<IGNORES_FAILED_SYNC>(), "durability", &["was acknowledged at"]);
}

#[test]
fn an_ignored_error_of_a_write_violates_durability() {
    assert_fails(settled::<IGNORES_FAILED_WRITE>(), "durability", &["was acknowledged at"]);
}

#[test]
fn a_log_loses_the_batches_that_it_appends_to_failed_pages_in_the_cache() {
    let test = settled::<CORRECT>().scenario(|builder| builder.knob("sim.os.failed_pages_ppm", 0..=1_000_000));
    assert_fails(test, "durability", &["was acknowledged at"]);
}

#[test]
fn disk_errors_can_be_left_out() {
    let test = settled::<IGNORES_FAILED_SYNC>().without(FaultKind::IoError).without(FaultKind::NoSpace);
    assert!(!assert_passes(test, 20).contains_key("failed"));
}

#[test]
fn an_error_needs_a_failed_disk_call() {
    assert_fails(settled::<REFUSES_DELETES>(), "no_error", &["`commit` fails", "no deletes"]);
}

#[test]
fn a_panic_of_any_thread_needs_a_failed_disk_call() {
    assert_fails(settled::<PANICS_IN_THREAD>(), "no_panic", &["storage/log.rs:", "no compaction"]);
}

#[test]
fn a_hang_violates_progress() {
    assert_fails(settled::<HANGS_IN_CLOSE>(), "progress", &["`close` has not returned"]);
}

#[test]
fn a_bug_of_the_creation_has_its_own_signature() {
    assert_fails(storage::test::<Log<CREATES_IN_PLACE>>("in-place"), "first_start_opens", &["has no header"]);
}

#[test]
fn a_bug_of_the_creation_never_shows_in_a_durable_store() {
    assert_passes(settled::<CREATES_IN_PLACE>(), 20);
}

#[test]
fn a_missing_sync_of_the_folder_loses_the_first_batches() {
    let test = storage::test::<Log<NO_FOLDER_SYNC>>("no-folder-sync").only_first_start();
    assert_fails(test.crash_model(CrashModel::Posix), "first_start_durability", &["finds no value"]);
}

#[test]
fn ten_times_the_scale_gives_about_ten_times_the_batches() {
    // A copy of this program runs the test as far as its scenario, so both are built first.
    let tests = [1, 10].map(|scale| {
        let test = storage::test::<Log<CORRECT>>(&format!("scale-{scale}")).without_first_start().scale(scale);
        outcomes(test.scenario(|builder| builder.knob("idle_ms", 0..=0).faults(sim::Faults::none())), 3)
    });
    let [few, many] = tests.map(|outcomes| outcomes.map(|outcome| outcome.counts["acknowledged"]).sum::<u64>());
    assert!((7 * few..=12 * few).contains(&many), "{few} and {many}");
}

/// An async engine without a scan.
struct Shared<const BUG: u8>(Arc<Mutex<Log<BUG>>>);

impl<const BUG: u8> AsyncKeyValue for Shared<BUG> {
    async fn open(folder: &Path) -> Result<Self> {
        tokio::fs::metadata(folder).await?;
        Ok(Shared(Arc::new(Mutex::new(Log::open(folder)?))))
    }

    async fn commit(&self, batch: Batch) -> Result<()> {
        let log = self.0.clone();
        spawn_blocking(move || log.lock().expect("no commit panics").commit(batch)).await?
    }

    async fn get(&self, key: &[u8]) -> Result<Option<Vec<u8>>> {
        self.0.lock().expect("no commit panics").get(key)
    }
}

#[test]
fn a_correct_async_engine_passes_without_a_scan() {
    let counts = assert_passes(storage::test_async::<Shared<CORRECT>>("shared"), 20);
    assert!(counts.contains_key("recovery_checked") && !counts.contains_key("scanned"), "{counts:?}");
}

#[test]
fn an_async_engine_without_syncs_violates_durability() {
    assert_fails(storage::test_async::<Shared<NO_SYNC>>("shared-no-sync").without_first_start(), "durability", &[]);
}
