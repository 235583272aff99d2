//! What a maintainer gets for a failure after a crash: the answer about ext4, and the files.

use std::fs::{self, File};
use std::os::unix::fs::{FileExt, MetadataExt, symlink};
use std::os::unix::net::UnixListener;
use std::path::Path;
use std::{io, thread};

use squall_async::{AllReturn, CrashModel, FaultKind, Program, ProgramContext, blocking_program};

use crate::report;

const TIB: u64 = 1 << 40;

fn crashing(
    name: &str,
    main: impl Fn(ProgramContext) -> io::Result<()> + Send + Sync + 'static,
) -> Program<(), AllReturn> {
    let others = FaultKind::ALL.into_iter().filter(|kind| ![FaultKind::Crash, FaultKind::UnsyncedLoss].contains(kind));
    let program = blocking_program(name, main).nodes(1..=1).survival(AllReturn);
    others.fold(program, |program, kind| program.without(kind))
}

fn sync(path: &str) -> io::Result<()> {
    File::open(path)?.sync_all()
}

/// Makes everything before it known to later boots.
fn promise() -> io::Result<()> {
    File::create("/promise")?.sync_all()?;
    sync("/")?;
    loop {
        thread::park();
    }
}

/// Stores a record, and syncs only this path.
fn keeper(synced: &str) -> io::Result<()> {
    if Path::new("/promise").exists() {
        assert!(fs::read("/data/record").is_ok_and(|record| record == b"paid"), "the record is lost");
    } else {
        fs::create_dir_all("/data")?;
        fs::write("/data/record", "paid")?;
        sync(synced)?;
    }
    promise()
}

#[test]
fn report_tells_whether_ext4_loses_the_record() {
    let unsynced_record = crashing("unsynced_record", |_| keeper("/data"));
    let unsynced_name = crashing("unsynced_name", |_| keeper("/data/record")).crash_model(CrashModel::Posix);
    for (program, line) in [
        (unsynced_record, "\n  crash:  also on ext4; this case has the ext4 model\n"),
        (unsynced_name, " variations; this case has the POSIX model\n"),
    ] {
        let Some((text, _)) = report::of_check(&program.build()) else { continue };
        assert!(text.contains(line) && text.contains("\n  files:  replay with "), "{text}");
    }
}

/// Leaves a file of each kind. The next boot removes them all, and fails.
fn collector(_: ProgramContext) -> io::Result<()> {
    if Path::new("/promise").exists() {
        fs::remove_dir_all("/data")?;
        panic!("the recovery has failed");
    }
    let _ = fs::remove_dir_all("/data");
    fs::create_dir_all("/data/empty/deep")?;
    fs::write("/data/table", "rows")?;
    fs::hard_link("/data/table", "/data/empty/same")?;
    symlink("table", "/data/current")?;
    symlink("../../../beside", "/data/up")?;
    let _socket = UnixListener::bind("/data/socket")?;
    let journal = File::create("/data/journal")?;
    journal.set_len(TIB)?;
    journal.write_all_at(b"entry", TIB / 2 - 2)?;
    rustix::fs::sync();
    promise()
}

#[test]
fn export_keeps_folders_links_and_holes() {
    let scenario = crashing("collector", collector).crash_model(CrashModel::Posix).build();
    let Some((text, _)) = report::of_check(&scenario) else { return };
    assert!(text.contains("the recovery has failed"), "{text}");
    let corpus = report::corpus(&scenario);
    let mut stored = fs::read_dir(corpus.join("collector")).unwrap().map(|entry| entry.unwrap().path());
    let case = stored.find(|path| path.extension().is_some_and(|extension| extension == "json")).unwrap();
    let mut replay = report::second_process(&scenario);
    let output = replay.env("SIM_CASE", case).env("SIM_EXPORT_DISK", corpus.join("out")).output().unwrap();
    let (lines, data) = (String::from_utf8_lossy(&output.stderr), corpus.join("out/n1/data"));
    for line in [
        "/out/n1 has the files that boot 2 of n1 found after the crash at ",
        "\n  \"data/socket\" is left out, because it is a special file\n",
        "\n  \"data/up\" is a link to \"../../../beside\" in the simulation, and to \"../beside\" here\n",
    ] {
        assert!(lines.contains(line) && lines.lines().count() == 3, "{lines}");
    }

    let [table, same, journal] = ["table", "empty/same", "journal"].map(|name| fs::metadata(data.join(name)).unwrap());
    assert_eq!((table.ino(), table.nlink()), (same.ino(), 2));
    assert_eq!(fs::read_link(data.join("current")).unwrap(), Path::new("table"));
    assert_eq!(fs::read(data.join("current")).unwrap(), b"rows");
    assert!(data.join("empty/deep").is_dir() && !data.join("socket").exists() && data.join("up").is_symlink());
    let mut entry = [1; 7];
    File::open(data.join("journal")).unwrap().read_exact_at(&mut entry, TIB / 2 - 3).unwrap();
    // A tool that copies the target folder may not know holes.
    fs::remove_file(data.join("journal")).unwrap();
    assert_eq!((&entry, journal.len()), (b"\0entry\0", TIB));
    assert!(journal.blocks() * 512 < 1 << 20, "{journal:?}");
}
