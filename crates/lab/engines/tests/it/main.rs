//! The crash test of each engine. `docs/results/findings` has a page for each engine with known bugs.
//!
//! The test with the name of an engine avoids its known bugs, so that fresh seeds test the rest. A frequent bug has a test
//! that must fail. A rare one has only a stored case, in a scenario whose fresh seeds lack its fault.

mod scale;

use engines::{fjall::Fjall, lmdb::Lmdb, redb::Redb, sled::Sled, sqlite::Sqlite, wal::Wal};
use squall_async::CrashModel::{Ext4, Posix};
use squall_async::FaultKind::{self, IoError, NoSpace, TornWrite, UnsyncedLoss};
use squall_async::storage::{CrashTest, test};

const OFF: u8 = 0;
const NORMAL: u8 = 1;
const FULL: u8 = 2;
const EXTRA: u8 = 3;

const PROPERTIES: [&str; 7] = ["opens", "no_error", "no_panic", "durability", "atomicity", "integrity", "progress"];

fn without(test: CrashTest, kinds: &[FaultKind]) -> CrashTest {
    kinds.iter().copied().fold(test, CrashTest::without)
}

/// Demands a failure with this signature. Another bug must not come first, so all other properties are ignored.
fn shows(test: CrashTest, signature: &'static str) {
    let names = PROPERTIES.into_iter().flat_map(|name| [name.to_owned(), format!("first_start_{name}")]);
    let others = names.filter(|name| signature != format!("engines::{name}"));
    let test = test.scenario(|builder| others.fold(builder, |builder, name| builder.ignore_property(&name)));
    test.must_fail(signature).check();
}

#[test]
fn redb() {
    test::<Redb>("engines/redb").without_first_start().check();
}

#[test]
fn redb_refuses_a_half_created_file() {
    shows(test::<Redb>("engines/redb/creation").only_first_start(), "engines::first_start_opens");
}

#[test]
fn redb_does_not_sync_its_folder() {
    shows(test::<Redb>("engines/redb/folder").only_first_start().crash_model(Posix), "engines::first_start_durability");
}

#[test]
fn fjall() {
    test::<Fjall>("engines/fjall").without_first_start().ignore_property("opens").check();
}

/// A journal that fjall has recovered grows by appends, and ext4 keeps a prefix of them.
#[test]
fn fjall_opens_on_ext4_without_disk_errors() {
    without(test::<Fjall>("engines/fjall/ext4"), &[IoError, NoSpace]).without_first_start().crash_model(Ext4).check();
}

#[test]
fn fjall_refuses_a_gap_in_its_last_batch() {
    shows(test::<Fjall>("engines/fjall/journal").without_first_start(), "engines::opens");
}

#[test]
fn fjall_refuses_a_half_created_store() {
    shows(test::<Fjall>("engines/fjall/creation").only_first_start(), "engines::first_start_opens");
}

#[test]
fn fjall_does_not_sync_the_folder_of_its_keyspaces() {
    let test = test::<Fjall>("engines/fjall/folder");
    shows(test.only_first_start().crash_model(Posix), "engines::first_start_durability");
}

/// sled loses data in many ways if a crash loses anything or the disk fails.
#[test]
fn sled() {
    let test = without(test::<Sled<false>>("engines/sled"), &[UnsyncedLoss, TornWrite, IoError, NoSpace]);
    test.without_first_start().ignore_property("opens").check();
}

#[test]
fn sled_reads_a_half_written_snapshot() {
    let test = without(test::<Sled<false>>("engines/sled/snapshot"), &[UnsyncedLoss, TornWrite, IoError, NoSpace]);
    shows(test.without_first_start(), "engines::opens");
}

#[test]
fn sled_loses_flushed_batches() {
    let test = without(test::<Sled<false>>("engines/sled/flush"), &[IoError, NoSpace]);
    shows(test.without_first_start().crash_model(Ext4), "engines::durability");
}

/// The stored case shows the damage after a failed sync.
#[test]
fn lmdb() {
    without(test::<Lmdb>("engines/lmdb"), &[IoError, NoSpace]).without_first_start().check();
}

#[test]
fn lmdb_refuses_a_half_created_file() {
    let test = without(test::<Lmdb>("engines/lmdb/creation"), &[IoError, NoSpace]);
    shows(test.only_first_start().crash_model(Posix), "engines::first_start_opens");
}

#[test]
fn lmdb_does_not_sync_its_folder() {
    let test = without(test::<Lmdb>("engines/lmdb/folder"), &[IoError, NoSpace]);
    shows(test.only_first_start().crash_model(Posix), "engines::first_start_durability");
}

/// Under POSIX, lost bytes can read as garbage. The disk model of `wal` excludes this, so it refuses such files as damaged.
#[test]
fn wal() {
    test::<Wal>("engines/wal").ignore_property("opens").check();
}

#[test]
fn wal_opens_on_ext4() {
    test::<Wal>("engines/wal/ext4").crash_model(Ext4).check();
}

/// The stored cases show the known failures, which need a disk error or a kill.
#[test]
fn sqlite_with_a_rollback_journal() {
    test::<Sqlite<false, EXTRA>>("engines/sqlite-journal").check();
}

#[test]
fn sqlite_with_a_rollback_journal_survives_crashes() {
    let test = test::<Sqlite<false, EXTRA>>("engines/sqlite-journal-crashes");
    without(test, &[IoError, NoSpace, FaultKind::Stop]).check();
}

/// The stored cases show the known failures, which need a disk error.
#[test]
fn sqlite_in_wal_mode() {
    test::<Sqlite<true, FULL>>("engines/sqlite-wal").check();
}

#[test]
fn sqlite_in_wal_mode_survives_crashes() {
    without(test::<Sqlite<true, FULL>>("engines/sqlite-wal-crashes"), &[IoError, NoSpace]).check();
}

/// The stored cases show the loss after a failed sync, and that of a delete after a kill.
#[test]
fn sqlite_in_wal_mode_without_a_checkpoint() {
    without(test::<Sqlite<true, FULL, false>>("engines/sqlite-wal-plain"), &[IoError, NoSpace]).check();
}

/// Without EXTRA, nothing syncs the removal of the journal. If it comes back, it undoes the last commit.
#[test]
fn sqlite_with_a_rollback_journal_and_full_loses_commits() {
    shows(test::<Sqlite<false, FULL>>("engines/sqlite-journal-full").without_first_start(), "engines::durability");
}

#[test]
fn sqlite_with_a_rollback_journal_and_full_stays_consistent() {
    test::<Sqlite<false, FULL>>("engines/sqlite-journal-full/all")
        .without_first_start()
        .ignore_property("durability")
        .check();
}

/// It syncs only at a checkpoint.
#[test]
fn sqlite_in_wal_mode_with_normal_loses_commits() {
    shows(test::<Sqlite<true, NORMAL>>("engines/sqlite-wal-normal").without_first_start(), "engines::durability");
}

/// The stored case shows the damage after a failed sync.
#[test]
fn sqlite_in_wal_mode_with_normal_stays_consistent() {
    let test = test::<Sqlite<true, NORMAL>>("engines/sqlite-wal-normal/consistent");
    without(test, &[IoError, NoSpace]).ignore_property("durability").check();
}

/// The damage shows in many ways. This test waits for an error such as "database disk image is malformed".
#[test]
fn sqlite_without_syncs_damages_its_file() {
    shows(test::<Sqlite<false, OFF>>("engines/sqlite-off").without_first_start(), "engines::no_error");
}

#[test]
fn sqlite_without_syncs_is_safe_while_the_page_cache_lasts() {
    without(test::<Sqlite<false, OFF>>("engines/sqlite-off/cached"), &[UnsyncedLoss, TornWrite, IoError, NoSpace])
        .check();
}

/// The default crash test of the engines with known bugs, for `cargo squall fuzz`.
mod all {
    use super::*;

    #[test]
    #[ignore = "fails by docs/results/findings/redb.md"]
    fn redb() {
        test::<Redb>("engines/redb/all").check();
    }

    #[test]
    #[ignore = "fails by docs/results/findings/fjall.md"]
    fn fjall() {
        test::<Fjall>("engines/fjall/all").check();
    }

    #[test]
    #[ignore = "fails by docs/results/findings/sled.md"]
    fn sled() {
        test::<Sled>("engines/sled/all").check();
    }

    #[test]
    #[ignore = "fails by docs/results/findings/lmdb.md"]
    fn lmdb() {
        test::<Lmdb>("engines/lmdb/all").check();
    }

    #[test]
    #[ignore = "fails under POSIX"]
    fn wal() {
        test::<Wal>("engines/wal/all").check();
    }

    #[test]
    #[ignore = "fails by docs/results/findings/sqlite.md"]
    fn sqlite() {
        test::<Sqlite<true, FULL, false>>("engines/sqlite-wal-plain/all").check();
    }

    #[test]
    #[ignore = "fails by docs/results/findings/sqlite.md"]
    fn sqlite_with_normal() {
        let test = test::<Sqlite<true, NORMAL>>("engines/sqlite-wal-normal/all");
        test.without_first_start().ignore_property("durability").check();
    }
}
