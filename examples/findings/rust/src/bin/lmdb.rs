//! LMDB of lmdb-master-sys 0.2.6, on Linux with pages of 4 KiB: failures after a crash. The argument selects one.

use std::ffi::{CStr, c_int, c_void};
use std::sync::atomic::{AtomicBool, Ordering::Relaxed};
use std::{env, fs, path::PathBuf, ptr::null_mut, slice};

use lmdb_master_sys::*;

const PAGE: usize = 4096;

static FAIL_NEXT_SYNC: AtomicBool = AtomicBool::new(false);
/// By fsync(2), Linux reports a failed write-back once to each descriptor that was open at the time.
static SECOND_DESCRIPTOR_HAS_ERROR: AtomicBool = AtomicBool::new(false);
static KILL_AT_SYNC: AtomicBool = AtomicBool::new(false);
static FILE_IS_SYNCED: AtomicBool = AtomicBool::new(false);
static DIRECTORY_IS_SYNCED: AtomicBool = AtomicBool::new(false);

fn main() {
    let temporary = env::temp_dir().join(format!("lmdb-{}", std::process::id()));
    fs::create_dir(&temporary).unwrap();
    env::set_current_dir(temporary).unwrap();
    match env::args().nth(1).as_deref() {
        Some("failed-sync") => failed_sync(),
        Some("half-created") => half_created(),
        Some("directory") => directory(),
        _ => eprintln!("name one of: failed-sync, half-created, directory"),
    }
}

fn failed_sync() {
    process(|| {
        let store = open().unwrap();
        println!("commit a: {:?}", commit(store, b'a'));
        FAIL_NEXT_SYNC.store(true, Relaxed);
        println!("commit b: {:?}", commit(store, b'b'));
        println!("commit c: {:?}", commit(store, b'c'));
        kill();
    });
    process(|| {
        let store = open().unwrap();
        KILL_AT_SYNC.store(true, Relaxed);
        commit(store, b'd').unwrap();
    });

    // The crash. Of the unsynced pages, the kernel has written only one from the value of commit d.
    let (cache, mut disk) = (fs::read("data.mdb").unwrap(), fs::read("disk").unwrap());
    let page = cache.chunks(PAGE).position(|page| page == [b'd'; PAGE]).unwrap();
    disk[page * PAGE..][..PAGE].fill(b'd');
    fs::write("data.mdb", disk).unwrap();

    let mut letters = get(open().unwrap()).unwrap();
    letters.dedup();
    println!("after the crash, the value has runs of: {}", letters.escape_ascii());
    assert!(letters.len() == 1, "a value is that of one commit");
}

fn half_created() {
    process(|| {
        open().unwrap();
        // The crash. Of an unsynced append, ext4 can keep the first page alone.
        if !FILE_IS_SYNCED.load(Relaxed) {
            fs::File::options().write(true).open("data.mdb").unwrap().set_len(PAGE as u64).unwrap();
        }
        kill();
    });
    open().expect("a store opens after a crash");
}

fn directory() {
    process(|| {
        commit(open().unwrap(), b'a').unwrap();
        // The crash. By fsync(2), only a sync of the directory makes the name of a file durable.
        if !DIRECTORY_IS_SYNCED.load(Relaxed) {
            fs::remove_file("data.mdb").unwrap();
        }
        kill();
    });
    get(open().unwrap()).expect("a commit is durable");
}

fn open() -> Result<*mut MDB_env, String> {
    let mut store = null_mut();
    // SAFETY: here and below, the pointers are valid, and the calls are in the order that lmdb.h demands.
    unsafe {
        check(mdb_env_create(&mut store))?;
        check(mdb_env_open(store, c".".as_ptr(), 0, 0o644))?;
    }
    Ok(store)
}

/// Sets the one key to three pages of this letter.
fn commit(store: *mut MDB_env, letter: u8) -> Result<(), String> {
    let (mut transaction, mut database, value) = (null_mut(), 0, [letter; 3 * PAGE]);
    unsafe {
        check(mdb_txn_begin(store, null_mut(), 0, &mut transaction))?;
        check(mdb_dbi_open(transaction, null_mut(), 0, &mut database))?;
        check(mdb_put(transaction, database, &mut val(b"key"), &mut val(&value), 0))?;
        check(mdb_txn_commit(transaction))
    }
}

fn get(store: *mut MDB_env) -> Result<Vec<u8>, String> {
    let (mut transaction, mut database, mut value) = (null_mut(), 0, val(b""));
    unsafe {
        check(mdb_txn_begin(store, null_mut(), MDB_RDONLY, &mut transaction))?;
        check(mdb_dbi_open(transaction, null_mut(), 0, &mut database))?;
        check(mdb_get(transaction, database, &mut val(b"key"), &mut value))?;
        Ok(slice::from_raw_parts(value.mv_data.cast(), value.mv_size).to_vec())
    }
}

fn val(bytes: &[u8]) -> MDB_val {
    MDB_val { mv_size: bytes.len(), mv_data: bytes.as_ptr().cast_mut().cast() }
}

fn check(code: c_int) -> Result<(), String> {
    if code == 0 { Ok(()) } else { Err(unsafe { CStr::from_ptr(mdb_strerror(code)) }.to_string_lossy().into()) }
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

fn eio() -> c_int {
    // SAFETY: each thread has an `errno`.
    unsafe { *libc::__errno_location() = libc::EIO };
    -1
}

// These functions replace those of the C library.

#[unsafe(no_mangle)]
extern "C" fn fsync(fd: c_int) -> c_int {
    if KILL_AT_SYNC.load(Relaxed) {
        kill();
    }
    if FAIL_NEXT_SYNC.swap(false, Relaxed) {
        SECOND_DESCRIPTOR_HAS_ERROR.store(true, Relaxed);
        return eio();
    }
    if path_of(fd).is_dir() { &DIRECTORY_IS_SYNCED } else { &FILE_IS_SYNCED }.store(true, Relaxed);
    // SAFETY: the call takes no pointer.
    unsafe { libc::syscall(libc::SYS_fsync, fd) as c_int }
}

#[unsafe(no_mangle)]
extern "C" fn fdatasync(fd: c_int) -> c_int {
    fsync(fd)
}

#[unsafe(no_mangle)]
unsafe extern "C" fn pwrite(fd: c_int, data: *const c_void, length: usize, offset: i64) -> isize {
    // SAFETY: the arguments are those of the caller.
    let (written, flags) =
        unsafe { (libc::syscall(libc::SYS_pwrite64, fd, data, length, offset), libc::fcntl(fd, libc::F_GETFL)) };
    if flags & libc::O_DSYNC != 0 {
        // This is a meta page, after a sync of the pages of its commit. So all of them are on the disk.
        fs::copy("data.mdb", "disk").unwrap();
        if SECOND_DESCRIPTOR_HAS_ERROR.swap(false, Relaxed) {
            return eio() as isize;
        }
    }
    written as isize
}
