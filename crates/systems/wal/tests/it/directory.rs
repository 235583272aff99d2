//! The log on real files.

use std::fs;
use std::path::{Path, PathBuf};
use std::sync::mpsc;
use std::thread;

use wal::files::{FileError, FileLog, Operation};
use wal::{Config, Damage, Sequence, Tail};

/// An empty directory for one test. It is removed when the value is dropped.
struct TestDirectory(PathBuf);

impl TestDirectory {
    fn new(test: &str) -> TestDirectory {
        let path = Path::new(env!("CARGO_TARGET_TMPDIR")).join(format!("{test}-{}", std::process::id()));
        let _ = fs::remove_dir_all(&path);
        fs::create_dir_all(&path).expect("the target folder is writable");
        TestDirectory(path)
    }

    fn names(&self) -> Vec<String> {
        let entries = fs::read_dir(&self.0).expect("the file exists");
        let mut names: Vec<String> = entries
            .map(|entry| entry.expect("the entry is readable").file_name().to_string_lossy().into_owned())
            .collect();
        names.sort();
        names
    }
}

impl Drop for TestDirectory {
    fn drop(&mut self) {
        let _ = fs::remove_dir_all(&self.0);
    }
}

const SMALL: Config = Config { segment_bytes: 2000 };

#[test]
fn synced_records_are_there_after_reopening() {
    let directory = TestDirectory::new("again");
    let mut expected: Vec<Vec<u8>> = Vec::new();
    for round in 0..5_u8 {
        let mut opened = FileLog::open(&directory.0, SMALL).expect("the log opens");
        assert!(opened.records.iter().map(|(_, content)| content).eq(expected.iter().map(Vec::as_slice)));
        assert_eq!((opened.log.durable_through().0, opened.tail), (expected.len() as u64, Tail::Clean));
        for record in 0..20 {
            expected.push(vec![round; record * 30]);
            opened.log.append(&expected[expected.len() - 1]).expect("the append succeeds");
        }
        assert_eq!(opened.log.sync().expect("the sync succeeds").0, expected.len() as u64);
    }
    let mut log = FileLog::open(&directory.0, SMALL).expect("the log opens").log;
    let before = directory.names().len();
    let last = log.append(b"and now").expect("the append succeeds");
    log.sync().expect("the sync succeeds");
    log.append(b"and again").expect("the append succeeds");
    log.sync().expect("the sync succeeds");
    log.remove_before(last).expect("the removal succeeds");
    assert_eq!(directory.names().len(), 2, "expected only the lock and one segment to remain of {before} files");
    drop(log);
    assert_eq!(FileLog::open(&directory.0, SMALL).expect("the log opens").records.first(), last);
}

#[test]
fn a_torn_file_is_accepted_and_a_damaged_one_is_refused() {
    let directory = TestDirectory::new("torn");
    let mut log = FileLog::open(&directory.0, SMALL).expect("the log opens").log;
    log.append(b"one").expect("the append succeeds");
    log.append(b"two").expect("the append succeeds");
    log.sync().expect("the sync succeeds");
    drop(log);
    let path = directory.0.join("wal-00000001");
    let bytes = fs::read(&path).expect("the file exists");

    fs::write(&path, &bytes[..bytes.len() - 3]).expect("the file is writable");
    let opened = FileLog::open(&directory.0, SMALL).expect("the log opens");
    assert_eq!((opened.records.len(), opened.log.durable_through()), (1, Sequence(1)));
    assert!(matches!(opened.tail, Tail::Torn { bytes: 26, .. }), "{:?}", opened.tail);
    drop(opened);

    let mut damaged = bytes;
    damaged[100] ^= 1;
    fs::write(&path, &damaged).expect("the file is writable");
    let refused = FileLog::open(&directory.0, SMALL).expect_err("the file is damaged");
    assert!(matches!(&refused, FileError::Damage { damage: Damage::Bytes { .. }, .. }), "{refused}");
    assert!(refused.to_string().contains(&directory.0.display().to_string()), "{refused}");
    assert_eq!(fs::read(&path).expect("the file exists"), damaged, "the refused file is unchanged");
}

#[test]
fn a_log_cannot_be_opened_twice() {
    let directory = TestDirectory::new("once");
    let opened = FileLog::open(&directory.0, SMALL).expect("the log opens");
    let refused = FileLog::open(&directory.0, SMALL).expect_err("the log is open");
    assert!(matches!(refused, FileError::Locked { .. }), "{refused}");
    drop(opened);
    FileLog::open(&directory.0, SMALL).expect("the log opens");
}

#[test]
fn an_io_error_reports_its_path_and_stops_the_log() {
    let directory = TestDirectory::new("refused");
    let missing = directory.0.join("missing");
    let refused = FileLog::open(&missing, SMALL).expect_err("the directory is missing");
    assert!(refused.to_string().starts_with("cannot create "), "{refused}");

    let mut log = FileLog::open(&directory.0, SMALL).expect("the log opens").log;
    fs::write(directory.0.join("wal-00000001"), b"in the way").expect("the file is writable");
    log.append(b"one").expect("the append is buffered");
    let refused = log.sync().expect_err("the file already exists");
    assert!(matches!(refused, FileError::Io { operation: Operation::Create, .. }), "{refused}");
    assert!(matches!(log.append(b"two"), Err(FileError::Refused(_))));
    assert!(matches!(log.sync(), Err(FileError::Refused(_))));
    assert_eq!(log.durable_through(), Sequence(0));
}

#[test]
fn other_files_are_ignored() {
    let directory = TestDirectory::new("others");
    for name in ["wal-1", "wal-0000000x", "wal-00000001.bak", "notes"] {
        fs::write(directory.0.join(name), b"mine").expect("the file is writable");
    }
    let mut log = FileLog::open(&directory.0, SMALL).expect("the log opens").log;
    log.append(b"one").expect("the append succeeds");
    log.sync().expect("the sync succeeds");
    drop(log);
    assert_eq!(FileLog::open(&directory.0, SMALL).expect("the log opens").records.len(), 1);
    assert_eq!(fs::read(directory.0.join("notes")).expect("the file exists"), b"mine");
}

#[test]
fn many_threads_share_the_syncs_of_the_owner() {
    let directory = TestDirectory::new("threads");
    let mut log = FileLog::open(&directory.0, Config::default()).expect("the log opens").log;
    let (to_log, appends) = mpsc::channel::<(Vec<u8>, mpsc::Sender<Sequence>)>();
    let syncs = thread::scope(|scope| {
        for client in 0..8_u8 {
            let to_log = to_log.clone();
            scope.spawn(move || {
                for _ in 0..25 {
                    let (reply, durable) = mpsc::channel();
                    to_log.send((vec![client; 10], reply)).expect("the log's thread is running");
                    durable.recv().expect("the log's thread replies");
                }
            });
        }
        drop(to_log);
        let mut syncs = 0;
        while let Ok(first) = appends.recv() {
            let mut waiting = Vec::new();
            for (content, reply) in std::iter::once(first).chain(appends.try_iter()) {
                waiting.push((log.append(&content).expect("the append succeeds"), reply));
            }
            log.sync().expect("the sync succeeds");
            syncs += 1;
            for (sequence, reply) in waiting {
                reply.send(sequence).expect("the client is waiting");
            }
        }
        syncs
    });
    assert_eq!(log.durable_through(), Sequence(200));
    assert!(syncs <= 200);
    println!("200 records, {syncs} syncs");
    drop(log);
    assert_eq!(FileLog::open(&directory.0, Config::default()).expect("the log opens").records.len(), 200);
}
