//! What generated sequences cannot show about files: waits, signals, boots, and a disk in trouble.

use std::ffi::c_int;
use std::fs::{self, File, FileTimes, Permissions};
use std::io::{self, Write};
use std::os::fd::AsRawFd;
use std::os::unix::fs::{FileExt, MetadataExt, OpenOptionsExt, PermissionsExt, symlink};
use std::time::{Duration, Instant, UNIX_EPOCH};
use std::{env, mem, process, ptr, thread};

use sim::{Cue, Point, Trigger};
use squall_async::{CrashModel, Fault, Item, ON_SYNC, Time, When};

use super::run::{FAULT_AT, Run, checked, on_both};

const ALWAYS: u64 = 1_000_000;
const SOON: Option<Duration> = Some(Duration::from_millis(10));

fn open(path: &str) -> File {
    File::options().read(true).write(true).create(true).truncate(false).open(path).unwrap()
}

/// Returns a file twice, and removes its name.
fn twice(name: &str) -> [File; 2] {
    let path = format!("{}/squall-{name}-{}", env::temp_dir().display(), process::id());
    let files = [open(&path), open(&path)];
    fs::remove_file(path).unwrap();
    files
}

fn map(file: &File, len: usize) -> *mut u8 {
    let access = libc::PROT_READ | libc::PROT_WRITE;
    let start = unsafe { libc::mmap(ptr::null_mut(), len, access, libc::MAP_SHARED, file.as_raw_fd(), 0) };
    assert_ne!(start, libc::MAP_FAILED);
    start.cast()
}

fn error<T>(result: io::Result<T>) -> Option<c_int> {
    result.err().and_then(|error| error.raw_os_error())
}

fn sleep_until(after_fault: Duration, start: Instant) {
    thread::sleep((FAULT_AT + after_fault).saturating_sub(start.elapsed()));
}

/// Runs `first` in the first boot, and `second` after the fault. The sync of a mark tells them apart.
fn across(name: &str, fault: Fault, first: fn(), second: fn()) -> Run {
    let mut run = Run::new(name, move || {
        if fs::exists("/mark").unwrap() {
            return second();
        }
        fs::write("/mark", "").unwrap();
        unsafe { libc::sync() };
        first();
        loop {
            thread::park();
        }
    });
    run.with_fault(fault, SOON).case.settings.crash_model = Some(CrashModel::Posix);
    run.with_knob("sim.unsynced_kept_ppm", 0).with_knob("sim.os.sigterm_ppm", 0);
    run
}

#[test]
fn lock_waits_for_its_owner() {
    on_both("lock_waits", || {
        let [one, other] = twice("lock");
        let lock = |file: &File, kind: c_int, command| {
            let bytes = libc::flock { l_type: kind as i16, l_whence: 0, l_start: 4, l_len: 4, l_pid: 0 };
            checked(unsafe { libc::fcntl(file.as_raw_fd(), command, &bytes) })
        };
        assert_eq!(lock(&one, libc::F_WRLCK, libc::F_SETLK), Ok(0));
        one.lock().unwrap();
        thread::scope(|scope| {
            let by_range = scope.spawn(|| lock(&other, libc::F_RDLCK, libc::F_OFD_SETLKW));
            let as_whole = scope.spawn(|| other.lock_shared());
            thread::sleep(Duration::from_millis(20));
            assert!(!by_range.is_finished() && !as_whole.is_finished());
            drop(one);
            assert_eq!(by_range.join().unwrap(), Ok(0));
            as_whole.join().unwrap().unwrap();
        });
    });
}

#[test]
fn robust_mutex_in_a_file_has_the_id_of_its_thread_and_outlives_it() {
    on_both("robust_mutex", || unsafe {
        let [file, _] = twice("mutex");
        file.set_len(4_096).unwrap();
        let (mutex, mut attributes) = (map(&file, 4_096) as usize, mem::zeroed());
        libc::pthread_mutexattr_init(&mut attributes);
        libc::pthread_mutexattr_setpshared(&mut attributes, libc::PTHREAD_PROCESS_SHARED);
        libc::pthread_mutexattr_setrobust(&mut attributes, libc::PTHREAD_MUTEX_ROBUST);
        libc::pthread_mutex_init(mutex as _, &attributes);
        let owner = thread::spawn(move || {
            assert_eq!(libc::pthread_mutex_lock(mutex as _), 0);
            let mut word = [0; 4];
            file.read_exact_at(&mut word, 0).unwrap();
            assert_eq!(i32::from_ne_bytes(word), libc::gettid());
        });
        owner.join().unwrap();
        assert_eq!(libc::pthread_mutex_lock(mutex as _), libc::EOWNERDEAD);
    });
}

#[test]
fn call_can_fill_a_shared_map() {
    on_both("call_fills_map", || {
        let ([source, _], [target, _]) = (twice("source"), twice("target"));
        source.write_all_at(&[7; 5_000], 0).unwrap();
        target.set_len(8_192).unwrap();
        assert_eq!(unsafe { libc::pread(source.as_raw_fd(), map(&target, 8_192).add(100).cast(), 5_000, 0) }, 5_000);
        let mut bytes = [1; 5_200];
        target.read_exact_at(&mut bytes, 0).unwrap();
        assert_eq!(bytes[..], [&[0; 100][..], &[7; 5_000], &[0; 100]].concat());
    });
}

#[test]
fn store_beyond_the_end_of_a_mapped_file_is_a_bus_error() {
    let run = Run::new("bus_error", || {
        let file = open("/short");
        file.set_len(10).unwrap();
        unsafe { map(&file, 8_192).add(4_096).write_volatile(1) };
    });
    assert!(run.to_failure().0.contains("SIGBUS"));
}

#[test]
fn many_dirty_pages_between_two_calls_all_arrive() {
    const PAGES: usize = 10_000;
    let run = Run::new("many_pages", || {
        let file = open("/map");
        file.set_len(PAGES as u64 * 8_192).unwrap();
        let start = map(&file, PAGES * 8_192);
        (0..PAGES).for_each(|page| unsafe { start.add(page * 8_192).write_volatile(1) });
        assert_eq!(file.metadata().unwrap().blocks(), PAGES as u64 * 8);
    });
    run.to_end();
}

fn store_twice() {
    let file = open("/map");
    file.set_len(8_192).unwrap();
    unsafe { libc::sync() };
    let start = map(&file, 8_192);
    unsafe {
        start.write_volatile(1);
        start.add(4_096).write_volatile(2);
        assert_eq!(libc::msync(start.cast(), 4_096, libc::MS_SYNC), 0);
        start.add(4_097).write_volatile(3);
    }
}

fn print_stores() {
    let bytes = fs::read("/map").unwrap();
    println!("{:?}", [bytes[0], bytes[4_096], bytes[4_097]]);
}

#[test]
fn stores_to_a_map_are_writes() {
    assert_eq!(across("map_stop", Fault::Stop, store_twice, print_stores).to_end(), ["[1, 2, 3]"]);
    let mut crash = across("map_crash", Fault::Crash, store_twice, print_stores);
    assert_eq!(crash.to_end(), ["[1, 0, 0]"]);
    assert_eq!(crash.with_knob("sim.unsynced_kept_ppm", ALWAYS).to_end(), ["[1, 2, 3]"]);
}

#[test]
fn only_a_sync_makes_bytes_durable() {
    let first = || {
        let files = ["/range", "/direct", "/dsync"].map(open);
        unsafe { libc::sync() };
        files[0].write_all_at(b"lost", 0).unwrap();
        assert_eq!(unsafe { libc::sync_file_range(files[0].as_raw_fd(), 0, 0, 7) }, 0);
        assert_eq!(unsafe { libc::fcntl(files[1].as_raw_fd(), libc::F_SETFL, libc::O_DIRECT) }, 0);
        let bytes = [1; 1_024];
        files[1].write_all_at(&bytes[bytes.as_ptr().align_offset(512)..][..512], 0).unwrap();
        let vector = libc::iovec { iov_base: c"kept".as_ptr().cast_mut().cast(), iov_len: 4 };
        assert_eq!(unsafe { libc::pwritev2(files[2].as_raw_fd(), &vector, 1, 0, libc::RWF_DSYNC) }, 4);
    };
    let second = || println!("{:?}", ["/range", "/direct", "/dsync"].map(|path| fs::read_to_string(path).unwrap()));
    assert_eq!(across("weak_syncs", Fault::Crash, first, second).to_end(), [r#"["", "", "kept"]"#]);
}

#[test]
fn devices_pipes_and_files_of_proc_refuse_direct_io() {
    on_both("not_direct", || {
        let (reader, _writer) = io::pipe().unwrap();
        for path in ["/dev/null", "/proc/self/stat", &format!("/proc/self/fd/{}", reader.as_raw_fd())] {
            let opened = File::options().read(true).custom_flags(libc::O_DIRECT).open(path);
            assert_eq!(opened.unwrap_err().raw_os_error(), Some(libc::EINVAL), "{path}");
        }
    });
}

/// The real file can be on a file system without direct I/O, so only the simulation runs this.
#[test]
fn generated_files_of_etc_allow_direct_io() {
    let main = || {
        let file = File::options().read(true).custom_flags(libc::O_DIRECT).open("/etc/passwd").unwrap();
        assert_eq!(checked(unsafe { libc::fcntl(file.as_raw_fd(), libc::F_SETFL, libc::O_DIRECT) }), Ok(0));
    };
    Run::new("etc_direct", main).to_end();
}

fn print_tree() {
    for path in ["/new", "/new/file", "/hard", "/soft"] {
        let it = fs::symlink_metadata(path).unwrap();
        let (inode, mode, links, len, blocks) = (it.ino(), it.mode(), it.nlink(), it.len(), it.blocks());
        println!(
            "{path} {inode} {mode:o} {links} {len} {blocks} {:?} {:?}",
            it.modified(),
            (it.ctime(), it.ctime_nsec())
        );
    }
    let mut end = [0; 3];
    File::open("/hard").unwrap().read_exact_at(&mut end, 1 << 40).unwrap();
    println!("{end:?} {:?} {}", fs::read_link("/soft"), fs::exists("/old").unwrap());
}

#[test]
fn names_and_attributes_survive_a_crash() {
    let first = || {
        fs::create_dir("/old").unwrap();
        let file = open("/old/file");
        file.write_all_at(b"end", 1 << 40).unwrap();
        assert_eq!(unsafe { libc::fallocate(file.as_raw_fd(), 0, 0, 1 << 20) }, 0);
        fs::hard_link("/old/file", "/hard").unwrap();
        symlink("new/file", "/soft").unwrap();
        fs::rename("/old", "/new").unwrap();
        file.set_permissions(Permissions::from_mode(0o400)).unwrap();
        file.set_times(FileTimes::new().set_modified(UNIX_EPOCH + Duration::new(5, 6))).unwrap();
        unsafe { libc::sync() };
        print_tree();
    };
    let lines = across("tree_survives", Fault::Crash, first, print_tree).to_end();
    assert_eq!(lines[..5], lines[5..]);
    assert!(
        lines[2].contains(" 100400 2 1099511627779 2056 ") && lines[2].contains("tv_sec: 5, tv_nsec: 6"),
        "{lines:#?}"
    );
}

#[test]
fn changes_of_real_files_survive_a_boot() {
    const TESTS: &str = env!("CARGO_MANIFEST_DIR");
    let first = || {
        fs::remove_file(format!("{TESTS}/it/main.rs")).unwrap();
        fs::rename(format!("{TESTS}/it"), format!("{TESTS}/moved")).unwrap();
    };
    let second = || {
        let exists = |name| fs::exists(format!("{TESTS}/{name}")).unwrap();
        assert_eq!(["it", "moved/main.rs", "moved/programs/files.rs"].map(exists), [false, false, true]);
    };
    across("overlay_survives", Fault::Stop, first, second).to_end();
}

#[test]
fn a_real_file_is_copied_at_its_first_write_and_not_before() {
    const FILES: [&str; 3] = [
        concat!(env!("CARGO_MANIFEST_DIR"), "/Cargo.toml"),
        concat!(env!("CARGO_MANIFEST_DIR"), "/it/main.rs"),
        concat!(env!("CARGO_MANIFEST_DIR"), "/it/node.rs"),
    ];
    let first = || {
        let [written, mapped, untouched] = FILES.map(open);
        let start = Instant::now();
        untouched.sync_all().unwrap();
        assert!(start.elapsed() < Duration::from_micros(1), "the disk has nothing to sync");
        let reader = File::open(FILES[0]).unwrap();
        let shown = unsafe { libc::mmap(ptr::null_mut(), 2, libc::PROT_READ, libc::MAP_SHARED, reader.as_raw_fd(), 0) };
        written.write_all_at(b"?", 1).unwrap();
        assert_eq!(unsafe { shown.cast::<[u8; 2]>().read() }, *b"#?");
        unsafe { map(&mapped, 2).add(1).write(b'?') };
    };
    let second = || assert_eq!(FILES.map(|path| fs::read(path).unwrap()[..3].to_vec()), [b"#?A", b"/?!", b"//!"]);
    across("copy_up", Fault::Stop, first, second).to_end();
}

#[test]
fn shared_memory_outlasts_a_process_but_not_its_machine() {
    const FOLDER: &str = "/dev/shm/folder";
    let first = || {
        fs::create_dir(FOLDER).unwrap();
        fs::write("/dev/shm/folder/file", "shared").unwrap();
        unsafe { libc::sync() };
    };
    let second = || println!("{}", fs::exists(FOLDER).unwrap());
    let mut runs = [("shm_stop", Fault::Stop), ("shm_crash", Fault::Crash)]
        .map(|(name, fault)| across(name, fault, first, second));
    assert_eq!(runs.each_mut().map(|run| run.to_end()), [["true"], ["false"]]);
}

#[test]
fn shared_memory_is_another_device_than_the_disk() {
    let main = || {
        let device = |path| fs::metadata(path).unwrap().dev();
        let [shared, stored] = ["/dev/shm/file", "/file"].map(|path| File::create(path).unwrap());
        fs::remove_file("/dev/shm/file").unwrap();
        assert_ne!(device("/dev/shm"), device("/"));
        assert_eq!([shared, stored].map(|file| file.metadata().unwrap().dev()), ["/dev/shm", "/"].map(device));
    };
    Run::new("shm_device", main).to_end();
}

#[test]
fn seed_chooses_the_order_of_a_listing() {
    let mut run = Run::new("listing", || {
        fs::create_dir("/data").unwrap();
        ('a'..='l').for_each(|name| fs::write(format!("/data/{name}"), "").unwrap());
        let names = fs::read_dir("/data").unwrap().map(|entry| entry.unwrap().file_name().into_string().unwrap());
        println!("{}", names.collect::<String>());
    });
    assert_eq!(run.with_knob("sim.os.listing_ppm", 0).to_end(), ["abcdefghijkl"]);
    let mut shuffled = run.with_knob("sim.os.listing_ppm", ALWAYS).to_end().remove(0).into_bytes();
    assert!(!shuffled.is_sorted());
    shuffled.sort_unstable();
    assert_eq!(shuffled, b"abcdefghijkl");
}

/// Runs a function on `/file`, which has four bytes, while a fault lasts. The knobs are those for errors and for a recovery.
fn in_trouble(name: &str, fault: Fault, [error_ppm, recovery_ppm]: [u64; 2], act: fn(File)) -> Run {
    let mut run = Run::new(name, move || {
        let (start, mut file) = (Instant::now(), open("/file"));
        file.write_all(b"some").unwrap();
        unsafe { libc::sync() };
        sleep_until(Duration::from_millis(1), start);
        act(file);
    });
    run.with_fault(fault, Some(Duration::from_secs(1))).with_knob("sim.unsynced_kept_ppm", 0);
    run.with_knob("sim.os.disk_error_ppm", error_ppm).with_knob("sim.os.disk_recovery_ppm", recovery_ppm);
    run
}

#[test]
fn each_kind_of_call_fails_on_a_failing_disk() {
    let act = |mut file: File| {
        let errors = [
            error(File::open("/file")),
            error(file.read_at(&mut [0], 0)),
            error(file.write(b"x")),
            error(file.set_len(0)),
            error(fs::rename("/file", "/other")),
            error(fs::remove_file("/file")),
            error(fs::create_dir("/folder")),
            error(file.sync_all()),
        ];
        assert_eq!(errors, [Some(libc::EIO); 8]);
        fs::read(concat!(env!("CARGO_MANIFEST_DIR"), "/Cargo.toml")).expect("real files are on another disk");
    };
    in_trouble("failing_calls", Fault::IoError, [ALWAYS, 0], act).to_end();
}

#[test]
fn full_ext4_takes_only_what_fits_into_its_blocks() {
    let act = |mut file: File| {
        assert_eq!(file.write(&[1; 5_000]).unwrap(), 4_092);
        assert_eq!([error(file.write(b"x")), error(File::create("/other"))], [Some(libc::ENOSPC); 2]);
        file.write_all_at(b"overwritten", 0).and(file.sync_all()).and(fs::remove_file("/file")).unwrap();
    };
    let mut run = in_trouble("full_ext4", Fault::NoSpace, [ALWAYS, 0], act);
    run.case.settings.crash_model = Some(CrashModel::Ext4);
    run.to_end();
}

#[test]
fn without_the_choice_a_full_disk_fails_the_sync() {
    let act = |mut file: File| {
        file.write_all(b"more").unwrap();
        assert_eq!(error(file.sync_all()), Some(libc::ENOSPC));
    };
    in_trouble("thin_volume", Fault::NoSpace, [0, 0], act).to_end();
}

#[test]
fn trouble_can_end_with_its_first_error() {
    let act = |mut file: File| {
        assert_eq!(error(file.write(b"x")), Some(libc::EIO));
        file.write_all(b"x").and(file.sync_all()).unwrap();
    };
    in_trouble("one_error", Fault::IoError, [ALWAYS, ALWAYS], act).to_end();
}

#[test]
fn failed_sync_leaves_clean_pages_that_the_disk_lacks() {
    let mut run = Run::new("failed_sync", || {
        let start = Instant::now();
        if let Ok(text) = fs::read_to_string("/file") {
            return println!("{text:?}");
        }
        let [one, other] = ["/file"; 2].map(open);
        one.write_all_at(b"old", 0).unwrap();
        unsafe { libc::sync() };
        sleep_until(Duration::from_millis(1), start);
        one.write_all_at(b"newer", 0).unwrap();
        let errors = [&one, &one, &other, &other].map(|file| error(file.sync_all()));
        assert_eq!(errors, [Some(libc::EIO), None, Some(libc::EIO), None]);
        open("/file").sync_all().expect("the error came before this descriptor");
        assert_eq!(fs::read("/file").unwrap(), b"newer");
        process::exit(1);
    });
    run.with_fault(Fault::IoError, SOON).with_knob("sim.unsynced_kept_ppm", 0);
    run.with_knob("sim.os.disk_error_ppm", 0).with_knob("sim.os.disk_recovery_ppm", ALWAYS);
    assert_eq!(run.with_knob("sim.os.failed_pages_ppm", 0).to_end(), [r#""old\0\0""#]);
    assert_eq!(run.with_knob("sim.os.failed_pages_ppm", ALWAYS).to_end(), [r#""newer""#]);
}

#[test]
fn equal_store_after_a_failed_sync_gets_the_page_written() {
    let mut run = Run::new("failed_msync", || {
        let start = Instant::now();
        if let Ok(bytes) = fs::read("/file") {
            return println!("{bytes:?}");
        }
        let file = open("/file");
        file.write_all_at(&[1, 1], 0).unwrap();
        unsafe { libc::sync() };
        let page = map(&file, 4_096);
        let store = || unsafe {
            page.add(1).write_volatile(2);
            checked(libc::msync(page.cast(), 4_096, libc::MS_SYNC))
        };
        sleep_until(Duration::from_millis(1), start);
        assert_eq!([store(), store()], [Err(libc::EIO), Ok(0)]);
        file.sync_all().expect("this descriptor has reported the error");
        process::exit(1);
    });
    run.with_fault(Fault::IoError, SOON).with_knob("sim.unsynced_kept_ppm", 0).with_knob("sim.os.failed_pages_ppm", 0);
    assert_eq!(run.with_knob("sim.os.disk_recovery_ppm", ALWAYS).to_end(), ["[1, 2]"]);
}

#[test]
fn addresses_of_maps_are_used_again() {
    let main = || {
        let file = open("/map");
        (0..100).for_each(|_| assert_eq!(unsafe { libc::munmap(map(&file, 1 << 40).cast(), 1 << 40) }, 0));
    };
    Run::new("many_maps", main).to_end();
}

#[test]
fn replacement_of_a_real_file_by_a_real_one_is_atomic() {
    const MANIFEST: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/Cargo.toml");
    const SOURCE: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/it/main.rs");
    let first = || fs::rename(MANIFEST, SOURCE).unwrap();
    let second = || {
        let has_moved = fs::read_to_string(SOURCE).unwrap().contains("[package]");
        assert_eq!(fs::exists(MANIFEST).unwrap(), !has_moved);
        println!("{has_moved}");
    };
    let mut run = across("real_rename", Fault::Crash, first, second);
    let mut outcomes: Vec<String> =
        (0..=10).flat_map(|tenth| run.with_knob("sim.unsynced_kept_ppm", tenth * ALWAYS / 10).to_end()).collect();
    outcomes.dedup();
    assert_eq!(outcomes, ["false", "true"]);
}

#[test]
fn look_at_a_full_disk_excuses_an_exit() {
    let mut run = Run::new("no_free_block", || {
        if !fs::exists("/file").unwrap() {
            let (file, mut status) = (open("/file"), unsafe { mem::zeroed::<libc::statfs>() });
            thread::sleep(FAULT_AT + Duration::from_millis(1));
            assert_eq!((unsafe { libc::fstatfs(file.as_raw_fd(), &mut status) }, status.f_bavail), (0, 0));
            process::exit(1);
        }
    });
    run.with_fault(Fault::NoSpace, SOON).to_end();
}

#[test]
fn temporary_files_need_no_sync_to_be_freed() {
    let main = || (0..70_000).for_each(|_| fs::write("/temporary", "").and(fs::remove_file("/temporary")).unwrap());
    Run::new("temporary_files", main).to_end();
}

#[test]
fn stop_does_not_part_a_write_from_its_sync() {
    let first = || {
        let file = open("/file");
        unsafe { libc::sync() };
        let vector = libc::iovec { iov_base: c"kept".as_ptr().cast_mut().cast(), iov_len: 4 };
        unsafe { libc::pwritev2(file.as_raw_fd(), &vector, 1, 0, libc::RWF_DSYNC) };
        unreachable!("the stop strikes in the third sync");
    };
    let mut run = across("dsync_stop", Fault::Crash, first, || println!("{:?}", fs::read_to_string("/file").unwrap()));
    let crash = run.case.plan.items[0].clone();
    for effects in [0, 1] {
        let when = When::on(
            Trigger { cue: Cue::labelled(ON_SYNC), node: None, nth: 3, point: Point::Effects(effects) },
            Time::ZERO,
        );
        let stop = Item::new(when, Fault::Stop, crash.target.clone()).lasting_ns(crash.lasts_ns).with_id(2);
        run.case.plan.items = vec![crash.clone(), stop];
        let (_, lines) = run.outcome();
        assert_eq!(lines, [r#""kept""#, "ends"].repeat(2));
    }
}

#[test]
fn failed_sync_loses_nothing_that_the_drive_has() {
    let mut run = Run::new("written_back", || {
        if let Ok(text) = fs::read_to_string("/file") {
            return println!("{text:?}");
        }
        let (start, file) = (Instant::now(), open("/file"));
        file.write_all_at(b"kept", 0).unwrap();
        assert_eq!(unsafe { libc::sync_file_range(file.as_raw_fd(), 0, 0, 7) }, 0);
        file.write_all_at(b"lost", 4).unwrap();
        sleep_until(Duration::from_millis(1), start);
        assert_eq!(error(file.sync_all()), Some(libc::EIO));
        process::exit(1);
    });
    run.with_fault(Fault::IoError, SOON).with_knob("sim.unsynced_kept_ppm", 0).with_knob("sim.os.failed_pages_ppm", 0);
    assert_eq!(run.to_end(), [r#""kept\0\0\0\0""#]);
}
