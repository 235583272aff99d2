//! sled 0.34.7, on Linux: two failures after a kill or a crash. The argument selects one.

use std::ffi::{c_int, c_void};
use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering::Relaxed};
use std::{env, fs, path::PathBuf};

static KILL_IN_SNAPSHOT: AtomicBool = AtomicBool::new(false);
static SYNCS: AtomicUsize = AtomicUsize::new(0);

fn main() {
    let temporary = env::temp_dir().join(format!("sled-{}", std::process::id()));
    fs::create_dir(&temporary).unwrap();
    env::set_current_dir(temporary).unwrap();
    match env::args().nth(1).as_deref() {
        Some("snapshot") => snapshot(),
        Some("flush") => flush(),
        _ => eprintln!("name one of: snapshot, flush"),
    }
}

/// The second `open` is killed after its first write to the snapshot. Nothing else touches the files.
fn snapshot() {
    process(|| {
        let store = sled::open("store").unwrap();
        store.insert("key", "value").unwrap();
        store.flush().unwrap();
        kill();
    });
    process(|| {
        KILL_IN_SNAPSHOT.store(true, Relaxed);
        sled::open("store").unwrap();
    });
    sled::open("store").expect("a store opens after a kill");
}

/// Counts the calls of `fsync` and `fdatasync`. Without the background thread, each one would come from `flush`.
fn flush() {
    let store = sled::Config::new().path("store").flush_every_ms(None).open().unwrap();
    println!("syncs in open: {}", SYNCS.swap(0, Relaxed));
    for (key, length) in [("small", 10), ("large", 1 << 20)] {
        store.insert(key, vec![1; length]).unwrap();
        store.flush().unwrap();
    }
    let (syncs, blobs) = (SYNCS.load(Relaxed), fs::read_dir("store/blobs").unwrap().count());
    println!("syncs in two inserts and flushes: {syncs}; new files in blobs: {blobs}");
    assert!(syncs > 0, "`flush` calls fsync");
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
    SYNCS.fetch_add(1, Relaxed);
    // SAFETY: the call takes no pointer.
    unsafe { libc::syscall(libc::SYS_fsync, fd) as c_int }
}

#[unsafe(no_mangle)]
extern "C" fn fdatasync(fd: c_int) -> c_int {
    fsync(fd)
}

#[unsafe(no_mangle)]
unsafe extern "C" fn write(fd: c_int, data: *const c_void, length: usize) -> isize {
    // SAFETY: the arguments are those of the caller.
    let written = unsafe { libc::syscall(libc::SYS_write, fd, data, length) };
    if KILL_IN_SNAPSHOT.load(Relaxed) && path_of(fd).extension().is_some_and(|it| it == "generating") {
        kill();
    }
    written as isize
}
