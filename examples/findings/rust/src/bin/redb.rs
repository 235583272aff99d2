//! redb 5.0.1, on Linux: two failures of a new database. The argument selects one.

use std::sync::atomic::{AtomicBool, Ordering::Relaxed};
use std::{env, ffi::c_int, fs, path::PathBuf};

use redb::{Database, ReadableDatabase, TableDefinition};

const TABLE: TableDefinition<u8, u8> = TableDefinition::new("values");

static KILL_AT_SYNC: AtomicBool = AtomicBool::new(false);
static DIRECTORY_IS_SYNCED: AtomicBool = AtomicBool::new(false);

fn main() {
    let temporary = env::temp_dir().join(format!("redb-{}", std::process::id()));
    fs::create_dir(&temporary).unwrap();
    env::set_current_dir(temporary).unwrap();
    match env::args().nth(1).as_deref() {
        Some("half-created") => half_created(),
        Some("directory") => directory(),
        _ => eprintln!("name one of: half-created, directory"),
    }
}

/// The first `create` is killed at its first sync. Nothing else touches the file.
fn half_created() {
    process(|| {
        KILL_AT_SYNC.store(true, Relaxed);
        Database::create("data.redb").unwrap();
    });
    Database::create("data.redb").expect("redb is crash-safe");
}

fn directory() {
    process(|| {
        let database = Database::create("data.redb").unwrap();
        let transaction = database.begin_write().unwrap();
        transaction.open_table(TABLE).unwrap().insert(1, 1).unwrap();
        transaction.commit().unwrap();

        // The crash. By fsync(2), only a sync of the directory makes the name of a file durable.
        if !DIRECTORY_IS_SYNCED.load(Relaxed) {
            fs::remove_file("data.redb").unwrap();
        }
        kill();
    });
    Database::create("data.redb").unwrap().begin_read().unwrap().open_table(TABLE).expect("a commit is durable");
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

fn path_of(fd: c_int) -> PathBuf {
    fs::read_link(format!("/proc/self/fd/{fd}")).unwrap()
}

// These functions replace those of the C library.

#[unsafe(no_mangle)]
extern "C" fn fsync(fd: c_int) -> c_int {
    if KILL_AT_SYNC.load(Relaxed) {
        kill();
    }
    DIRECTORY_IS_SYNCED.fetch_or(path_of(fd).is_dir(), Relaxed);
    // SAFETY: the call takes no pointer.
    unsafe { libc::syscall(libc::SYS_fsync, fd) as c_int }
}

#[unsafe(no_mangle)]
extern "C" fn fdatasync(fd: c_int) -> c_int {
    fsync(fd)
}
