//! fjall 3.1.13, on Linux: failures after a kill or a crash. The argument selects one.

use std::{env, ffi::c_int, fs, os::unix::fs::FileExt, path::PathBuf, sync::Mutex};

use fjall::{Database, Keyspace, KeyspaceCreateOptions, PersistMode};

/// The process is killed before the next sync of the file with this name.
static KILL_AT_SYNC: Mutex<Option<&str>> = Mutex::new(None);
/// The entries of `keyspaces` at its last sync.
static SYNCED_KEYSPACES: Mutex<Vec<PathBuf>> = Mutex::new(Vec::new());

fn main() {
    let temporary = env::temp_dir().join(format!("fjall-{}", std::process::id()));
    fs::create_dir(&temporary).unwrap();
    env::set_current_dir(temporary).unwrap();
    match env::args().nth(1).as_deref() {
        Some("gap") => gap(),
        Some("no-version") => no_version(),
        Some("empty-version") => empty_version(),
        Some("directory") => directory(),
        _ => eprintln!("name one of: gap, no-version, empty-version, directory"),
    }
}

fn gap() {
    process(|| {
        let store = open().unwrap();
        commit(&store, "acknowledged", b"value");
        // 16 KiB that do not compress.
        let random = (1..=2048_u64).flat_map(|n| n.wrapping_mul(0x9e37_79b9_7f4a_7c15).to_le_bytes());
        *KILL_AT_SYNC.lock().unwrap() = Some("0.jnl");
        commit(&store, "unacknowledged", &Vec::from_iter(random));
    });
    // The crash. The kernel writes unsynced pages in any order, and the second one is still a hole.
    fs::File::options().write(true).open("store/0.jnl").unwrap().write_all_at(&[0; 4096], 4096).unwrap();
    open().map(drop).expect("a torn last batch is discarded");
}

/// The first `open` is killed at the sync of the journal. Nothing else touches the files.
fn no_version() {
    process(|| {
        *KILL_AT_SYNC.lock().unwrap() = Some("0.jnl");
        open().unwrap();
    });
    open().map(drop).expect("a store opens after a kill");
}

fn empty_version() {
    process(|| {
        *KILL_AT_SYNC.lock().unwrap() = Some("version");
        open().unwrap();
    });
    // The crash keeps the name of the file, and loses its unsynced content.
    fs::write("store/version", "").unwrap();
    open().map(drop).expect("a store opens after a crash");
}

fn directory() {
    process(|| {
        let store = open().unwrap();
        commit(&store, "acknowledged", b"value");

        // The crash. By fsync(2), only a sync of a directory makes its entries durable. Here it keeps the first one.
        let keyspace = env::current_dir().unwrap().join("store/keyspaces/1");
        if !SYNCED_KEYSPACES.lock().unwrap().contains(&keyspace) {
            fs::remove_dir_all(keyspace).unwrap();
        }
        kill();
    });
    let (_database, keyspace) = open().unwrap();
    assert!(keyspace.contains_key("acknowledged").unwrap(), "a batch with `SyncAll` is durable");
}

fn open() -> fjall::Result<(Database, Keyspace)> {
    let database = Database::builder("store").open()?;
    let keyspace = database.keyspace("values", KeyspaceCreateOptions::default)?;
    Ok((database, keyspace))
}

fn commit((database, keyspace): &(Database, Keyspace), key: &str, value: &[u8]) {
    let mut batch = database.batch().durability(Some(PersistMode::SyncAll));
    batch.insert(keyspace, key, value);
    batch.commit().unwrap();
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
    let path = path_of(fd);
    if KILL_AT_SYNC.lock().unwrap().is_some_and(|name| path.ends_with(name)) {
        kill();
    }
    if path.ends_with("keyspaces") {
        *SYNCED_KEYSPACES.lock().unwrap() = fs::read_dir(path).unwrap().map(|entry| entry.unwrap().path()).collect();
    }
    // SAFETY: the call takes no pointer.
    unsafe { libc::syscall(libc::SYS_fsync, fd) as c_int }
}

#[unsafe(no_mangle)]
extern "C" fn fdatasync(fd: c_int) -> c_int {
    fsync(fd)
}
