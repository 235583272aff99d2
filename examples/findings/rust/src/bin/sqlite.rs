//! SQLite 3.55.0, on Linux: failures after a disk error, a kill or a crash. The argument selects one.
//!
//! SQLite works on real files in the directory `cache`, which stands for the page cache. A sync of a file copies its
//! dirty pages to `synced`, and a sync of the directory links these copies into `disk`. A crash replaces `cache` with
//! `disk`. A failed sync of a file marks its pages as clean without a copy, as Linux does.

use std::ffi::{CStr, c_char, c_int, c_void};
use std::os::unix::fs::FileExt;
use std::{env, fs, io::Write, mem::transmute, path::PathBuf, sync::Mutex};

use rusqlite::{Connection, ffi};

use Outcome::{Fail, Kill, Pass};

const PAGE: usize = 4096;
const WAL_FULL: &str = "PRAGMA synchronous = FULL; PRAGMA journal_mode = WAL";
const WAL_NORMAL: &str = "PRAGMA synchronous = NORMAL; PRAGMA journal_mode = WAL";
const JOURNAL_FULL: &str = "PRAGMA synchronous = FULL";
const JOURNAL_EXTRA: &str = "PRAGMA synchronous = EXTRA";
const CREATE: &str = "CREATE TABLE t (key INTEGER PRIMARY KEY, value); INSERT INTO t VALUES (1, 0)";
const DELETE: &str = "DELETE FROM t WHERE key = 1";

fn main() {
    let temporary = env::temp_dir().join(format!("sqlite-{}", std::process::id()));
    fs::create_dir(&temporary).unwrap();
    env::set_current_dir(temporary).unwrap();
    ["cache", "dirty", "synced", "disk"].into_iter().for_each(|name| fs::create_dir(name).unwrap());
    replace_system_calls();
    match env::args().nth(1).as_deref() {
        Some("lost-commit") => lost_commit(),
        Some("lost-delete") => lost_delete(),
        Some("checkpoint") => checkpoint(),
        Some("wal-name") => wal_name(),
        Some("old-journal") => old_journal(),
        Some("failed-open") => failed_open(),
        Some("journal-returns") => journal_returns(),
        Some("journal-delete") => journal_delete(),
        Some("lost-rollback") => lost_rollback(),
        Some("failed-commit") => failed_commit(),
        _ => eprintln!(
            "name one of: lost-commit, lost-delete, checkpoint, wal-name, old-journal, failed-open, journal-returns, journal-delete, lost-rollback, failed-commit"
        ),
    }
}

fn lost_commit() {
    create(WAL_FULL);
    session(WAL_FULL, |db| {
        insert(db, 2).unwrap();
        plan("sync", "db-wal", &[Kill]);
        insert(db, 3).unwrap();
    });
    session(WAL_FULL, |db| {
        plan("sync", "db-wal", &[Fail]);
        insert(db, 4).unwrap_err();
        insert(db, 5).unwrap();
    });
    crash();
    assert!(keys().contains(&5), "an acknowledged commit is durable");
}

fn lost_delete() {
    create(WAL_FULL);
    session(WAL_FULL, |db| {
        insert(db, 2).unwrap();
        plan("sync", "db-wal", &[Kill]);
        db.execute_batch(DELETE).unwrap();
    });
    session(WAL_FULL, |db| db.execute_batch(DELETE).unwrap());
    crash();
    assert!(!keys().contains(&1), "an acknowledged delete is durable");
}

fn checkpoint() {
    create(WAL_NORMAL);
    process(|| {
        let db = connect(WAL_NORMAL);
        (2..10).for_each(|key| insert(&db, key).unwrap());
        plan("sync", "db-wal", &[Fail]);
        db.execute_batch("PRAGMA wal_checkpoint").unwrap_err();
        plan("write", "db", &[Pass, Pass, Kill]);
        db.close().unwrap();
    });
    write_back("db"); // the kernel may do so at any time
    crash();
    assert!(keys().contains(&1), "WAL mode is safe from corruption");
}

fn wal_name() {
    create(WAL_FULL);
    session(WAL_FULL, |db| {
        plan("sync", "cache", &[Fail]);
        insert(db, 2).unwrap();
    });
    crash();
    assert!(keys().contains(&2), "an acknowledged commit is durable");
}

fn old_journal() {
    create(JOURNAL_FULL);
    session(JOURNAL_FULL, |db| {
        db.execute_batch("CREATE TABLE other (value)").unwrap();
        plan("sync", "cache", &[Fail]);
        insert(db, 2).unwrap();
    });
    crash();
    assert!(keys().contains(&1), "a rollback journal with FULL is safe from corruption");
}

fn failed_open() {
    create(WAL_FULL);
    session(WAL_FULL, |db| insert(db, 2).unwrap());
    process(|| {
        plan("open", "db-shm", &[Fail; 3]);
        let db = Connection::open("cache/db").unwrap();
        println!("first statement: {}", db.execute_batch(WAL_FULL).unwrap_err());
        db.close().unwrap();
        println!("the WAL exists: {}", fs::exists("cache/db-wal").unwrap());
        kill();
    });
    assert!(keys().contains(&2), "an acknowledged commit is durable");
}

fn journal_returns() {
    create(JOURNAL_EXTRA);
    session(JOURNAL_EXTRA, |db| {
        plan("open", "cache", &[Pass, Fail]); // after the creation of the journal, and after its removal
        insert(db, 2).unwrap();
    });
    crash();
    assert!(keys().contains(&2), "an acknowledged commit is durable");
}

fn journal_delete() {
    create(JOURNAL_EXTRA);
    session(JOURNAL_EXTRA, |db| {
        plan("sync", "cache", &[Pass, Kill]);
        db.execute_batch(DELETE).unwrap();
    });
    session(JOURNAL_EXTRA, |db| db.execute_batch(DELETE).unwrap());
    crash();
    assert!(!keys().contains(&1), "an acknowledged delete is durable");
}

fn lost_rollback() {
    session(JOURNAL_EXTRA, |db| {
        plan("sync", "db", &[Kill]);
        db.execute_batch(CREATE).unwrap();
    });
    // The first crash keeps all unsynced sectors of the database but the first.
    write_back("db");
    fs::File::options().write(true).open("synced/db").unwrap().write_all_at(&[0; 512], 0).unwrap();
    crash();

    process(|| {
        plan("sync", "db", &[Kill]);
        connect(JOURNAL_EXTRA); // rolls back
    });
    session(JOURNAL_EXTRA, |_| {}); // removes the journal
    write_back_names(); // the kernel may do so at any time
    crash();
    Connection::open("cache/db").unwrap().execute_batch(CREATE).expect("a database opens after a crash");
}

fn failed_commit() {
    create(WAL_FULL);
    session(WAL_FULL, |db| {
        insert(db, 2).unwrap();
        plan("sync", "db-wal", &[Fail]);
        insert(db, 3).unwrap_err();
        db.execute_batch("DELETE FROM t WHERE key = 3").unwrap();
    });
    assert!(!keys().contains(&3), "an acknowledged delete is durable");
}

/// Creates a durable database with the key 1.
fn create(settings: &str) {
    connect(settings).execute_batch(CREATE).unwrap();
    write_back_names();
}

fn connect(settings: &str) -> Connection {
    let db = Connection::open("cache/db").unwrap();
    db.execute_batch(settings).unwrap();
    db
}

fn insert(db: &Connection, key: i64) -> rusqlite::Result<()> {
    db.execute("INSERT INTO t VALUES (?, zeroblob(10000))", [key]).map(drop)
}

fn keys() -> Vec<i64> {
    let read = |db: Connection| db.prepare("SELECT * FROM t")?.query_map((), |row| row.get(0))?.collect();
    let keys: rusqlite::Result<Vec<i64>> = Connection::open("cache/db").and_then(read);
    let keys = keys.unwrap_or_else(|error| panic!("{error}"));
    println!("keys: {keys:?}");
    keys
}

/// Runs a process that ends without closing its connection.
fn session(settings: &str, work: impl FnOnce(&Connection)) {
    process(|| {
        let db = connect(settings);
        work(&db);
        kill();
    });
}

/// Runs `work` in a process of its own, which must end by `kill`.
fn process(work: impl FnOnce()) {
    let mut status = 0;
    // SAFETY: this process has one thread.
    unsafe {
        if libc::fork() == 0 {
            work();
            libc::_exit(0);
        }
        libc::wait(&mut status);
    }
    assert_eq!(libc::WTERMSIG(status), libc::SIGKILL);
}

fn kill() {
    // SAFETY: the call has no preconditions.
    unsafe { libc::raise(libc::SIGKILL) };
}

// The faults.

#[derive(Clone, Copy, PartialEq)]
enum Outcome {
    Pass,
    /// The call returns `EIO`.
    Fail,
    /// The process is killed before the call.
    Kill,
}

static PLAN: Mutex<Vec<(&str, &str, Outcome)>> = Mutex::new(Vec::new());

/// Sets the outcomes of the next calls of this kind on this file.
fn plan(call: &'static str, file: &'static str, outcomes: &[Outcome]) {
    PLAN.lock().unwrap().extend(outcomes.iter().map(|&outcome| (call, file, outcome)));
}

fn fails(call: &str, file: &str) -> bool {
    let mut plan = PLAN.lock().unwrap();
    let outcome = plan.iter().position(|it| (it.0, it.1) == (call, file)).map_or(Pass, |index| plan.remove(index).2);
    if outcome == Kill {
        kill();
    }
    outcome == Fail
}

fn eio() -> c_int {
    // SAFETY: each thread has an `errno`.
    unsafe { *libc::__errno_location() = libc::EIO };
    -1
}

// The disk. `dirty/NAME` lists the dirty pages of a file, so that they outlive a process.

fn write_back(name: &str) {
    let (cache, synced) = (fs::read(format!("cache/{name}")).unwrap(), append_to("synced", name));
    synced.set_len(cache.len() as u64).unwrap();
    let synced = fs::File::options().write(true).open(format!("synced/{name}")).unwrap();
    for page in fs::read_to_string(format!("dirty/{name}")).unwrap_or_default().lines() {
        let page: usize = page.parse().unwrap();
        synced.write_all_at(cache.chunks(PAGE).nth(page).unwrap_or_default(), (page * PAGE) as u64).unwrap();
    }
    mark_clean(name);
}

fn mark_clean(name: &str) {
    fs::write(format!("dirty/{name}"), "").unwrap();
}

fn write_back_names() {
    clear("disk");
    for name in names("cache") {
        append_to("synced", &name);
        fs::hard_link(format!("synced/{name}"), format!("disk/{name}")).unwrap();
    }
}

fn crash() {
    ["cache", "dirty", "synced"].into_iter().for_each(clear);
    for name in names("disk") {
        fs::copy(format!("disk/{name}"), format!("cache/{name}")).unwrap();
        fs::hard_link(format!("disk/{name}"), format!("synced/{name}")).unwrap();
    }
}

/// Opens a file, and creates it if it is missing.
fn append_to(directory: &str, name: &str) -> fs::File {
    fs::File::options().append(true).create(true).open(format!("{directory}/{name}")).unwrap()
}

fn names(directory: &str) -> Vec<String> {
    fs::read_dir(directory).unwrap().map(|entry| name_of(entry.unwrap().path())).collect()
}

fn clear(directory: &str) {
    names(directory).iter().for_each(|name| fs::remove_file(format!("{directory}/{name}")).unwrap());
}

fn name_of(path: PathBuf) -> String {
    path.file_name().unwrap().to_str().unwrap().into()
}

fn path_of(fd: c_int) -> PathBuf {
    fs::read_link(format!("/proc/self/fd/{fd}")).unwrap()
}

// The system calls. SAFETY: each one passes on the arguments of SQLite, and has the type that SQLite expects.

fn replace_system_calls() {
    let calls =
        [(c"open", open as *const ()), (c"pwrite", pwrite as _), (c"pwrite64", pwrite as _), (c"unlink", unlink as _)];
    for (name, call) in calls {
        unsafe {
            let (vfs, call) =
                (ffi::sqlite3_vfs_find(std::ptr::null()), transmute::<*const (), unsafe extern "C" fn()>(call));
            assert_eq!((*vfs).xSetSystemCall.unwrap()(vfs, name.as_ptr(), Some(call)), ffi::SQLITE_OK);
        }
    }
}

unsafe extern "C" fn open(path: *const c_char, flags: c_int, mode: c_int) -> c_int {
    let name = name_of(unsafe { CStr::from_ptr(path) }.to_str().unwrap().into());
    if fails("open", &name) { eio() } else { unsafe { libc::open(path, flags, mode) } }
}

unsafe extern "C" fn pwrite(fd: c_int, data: *const c_void, length: usize, offset: i64) -> isize {
    let name = name_of(path_of(fd));
    if fails("write", &name) {
        return eio() as isize;
    }
    for page in offset as usize / PAGE..(offset as usize + length).div_ceil(PAGE) {
        writeln!(append_to("dirty", &name), "{page}").unwrap();
    }
    unsafe { libc::pwrite(fd, data, length, offset) }
}

unsafe extern "C" fn unlink(path: *const c_char) -> c_int {
    // `disk` keeps its link to the old file until the next sync of the directory.
    let name = name_of(unsafe { CStr::from_ptr(path) }.to_str().unwrap().into());
    _ = fs::remove_file(format!("synced/{name}"));
    mark_clean(&name);
    unsafe { libc::unlink(path) }
}

/// Replaces the function of the C library, because `xSetSystemCall` does not know it.
#[unsafe(no_mangle)]
extern "C" fn fsync(fd: c_int) -> c_int {
    let name = name_of(path_of(fd));
    if fails("sync", &name) {
        mark_clean(&name);
        return eio();
    }
    if name == "cache" {
        write_back_names()
    } else {
        write_back(&name)
    }
    0
}

#[unsafe(no_mangle)]
extern "C" fn fdatasync(fd: c_int) -> c_int {
    fsync(fd)
}
