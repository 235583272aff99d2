//! The fate of bytes, names and facts after syncs, failures and crashes.

use super::*;

/// A disk in its first incarnation.
struct Bench {
    disk: Disk<u64>,
    facts: Vec<u64>,
}

const KEPT: fn(Place) -> SectorFate = |_| SectorFate::Kept;
const OLD: fn(Place) -> SectorFate = |_| SectorFate::Old(0);

impl Bench {
    /// Creates a disk with a file `log`. Its name is durable.
    fn with_log() -> (Bench, File) {
        let mut bench = Bench { disk: Disk::new(None), facts: Vec::new() };
        let file = bench.create("log");
        bench.sync(File(DIRECTORY));
        (bench, file)
    }

    fn create(&mut self, name: &str) -> File {
        let file = self.disk.new_file();
        self.change(NameChange::Create { name: name.into(), file: file.0 });
        file
    }

    fn change(&mut self, change: NameChange) -> Request {
        let request = self.disk.next_request(1, File(DIRECTORY));
        let edit = self.disk.see(&change);
        self.disk.change_names(request, edit).expect("a disk without failures");
        request
    }

    /// Writes bytes with this fact.
    fn write(&mut self, file: File, at: u64, bytes: &[u8], fact: u64) -> Request {
        let request = self.disk.next_request(1, file);
        self.disk.write(request, at, bytes).expect("a disk with room");
        self.disk.state_when_durable(request, fact);
        request
    }

    fn sync(&mut self, file: File) -> Request {
        let request = self.disk.next_request(1, file);
        self.disk.synced(request, &mut self.facts, KEPT).expect("a sound disk");
        request
    }
}

#[test]
fn a_sync_makes_only_earlier_writes_durable() {
    let (mut bench, log) = Bench::with_log();
    bench.write(log, 0, b"one", 1);
    bench.write(log, 3, b"two", 2);
    let sync = bench.disk.next_request(1, log);
    let later = bench.write(log, 6, b"three", 3);
    bench.disk.synced(sync, &mut bench.facts, KEPT).expect("a sound disk");
    assert_eq!(bench.disk.read("log"), b"onetwo");
    assert_eq!(bench.facts, [1, 2]);
    assert!(bench.disk.is_durable(sync) && !bench.disk.is_durable(later));
}

#[test]
fn a_crash_leaves_one_of_the_versions_of_a_sector() {
    let mut found = std::collections::BTreeSet::new();
    for draw in 0..64 {
        let (mut bench, log) = Bench::with_log();
        ["one", "two", "six"]
            .into_iter()
            .zip([0, 3, 6])
            .for_each(|(word, at)| _ = bench.write(log, at, word.as_bytes(), at));
        let losses = bench.disk.crash(0, |place| SectorFate::Old(mix(draw, place.sector)));
        let text = String::from_utf8(bench.disk.read("log").to_vec()).expect("only text was written");
        assert_eq!(losses.facts, [0, 3, 6][..text.len() / 3], "{text}");
        assert_eq!(losses.kept + losses.dropped, 3);
        found.insert(text);
    }
    assert_eq!(found.into_iter().collect::<Vec<_>>(), ["", "one", "onetwo"]);
}

#[test]
fn an_append_of_zeros_can_be_lost() {
    for (fate, len, facts) in [(OLD, 0, &[][..]), (KEPT, 8, &[1][..])] {
        let (mut bench, log) = Bench::with_log();
        bench.write(log, 0, &[0; 8], 1);
        assert_eq!(bench.disk.crash(0, fate).facts, facts);
        assert_eq!(bench.disk.read("log").len(), len);
    }
}

#[test]
fn sectors_have_separate_fates_and_facts_need_all_earlier_writes() {
    let (mut bench, log) = Bench::with_log();
    for (fact, byte) in [(0, b'a'), (1, b'b'), (2, b'c')] {
        bench.write(log, fact * 512, &[byte; 512], fact);
    }
    let losses = bench.disk.crash(0, |place| if place.sector == 1 { SectorFate::Old(0) } else { SectorFate::Kept });
    let bytes = bench.disk.read("log");
    assert_eq!((bytes.len(), bytes[511], bytes[512], bytes[1024]), (1536, b'a', 0, b'c'));
    assert_eq!((losses.kept, losses.dropped), (2, 1));
    assert_eq!(losses.facts, [0], "a reader cannot use data after a gap");
}

#[test]
fn a_torn_sector_starts_with_a_later_version() {
    for draw in 0..200 {
        let (mut bench, log) = Bench::with_log();
        bench.write(log, 0, &[b'a'; 300], 1);
        bench.sync(log);
        bench.facts.clear();
        bench.write(log, 0, &[b'b'; 300], 2);
        bench.write(log, 300, &[b'c'; 100], 3);
        let losses = bench.disk.crash(0, |_| SectorFate::Torn(draw));
        let bytes = bench.disk.read("log");
        let of = |letter: u8| bytes.iter().filter(|byte| **byte == letter).count();
        // Either a part of the first change survives, or all of it and a part of the second.
        assert!(
            of(b'b') > 0 && (of(b'c') == 0 || of(b'b') == 300) && of(b'c') < 100,
            "{draw}: {}, {}",
            of(b'b'),
            of(b'c')
        );
        assert_eq!(losses.facts, [2][..usize::from(of(b'b') == 300)]);
        assert_eq!(losses.torn, 1);
    }
}

/// A process writes its vote, with a fact on the sync. The machine dies before the sync completes, but the bytes are
/// durable. The next incarnation reads the vote, so the fact is true. Without it a checker would report a false
/// violation.
#[test]
fn a_fact_on_a_sync_is_true_if_a_crash_keeps_all_writes() {
    let (mut bench, log) = Bench::with_log();
    bench.write(log, 0, b"one", 0);
    let sync = bench.disk.next_request(1, log);
    bench.disk.state_when_durable(sync, 7);
    assert_eq!(bench.disk.clone().crash(0, KEPT).facts, [0, 7]);
    assert_eq!(bench.disk.crash(0, OLD).facts, [] as [u64; 0]);
}

#[test]
fn a_truncation_is_kept_or_lost_as_a_whole() {
    let cut = |fate: fn(Place) -> SectorFate| {
        let (mut bench, log) = Bench::with_log();
        bench.write(log, 0, b"onetwo", 0);
        bench.sync(log);
        let request = bench.disk.next_request(1, log);
        bench.disk.truncate(request, 3).expect("a sound disk");
        bench.write(log, 3, b"!", 1);
        bench.disk.crash(0, fate);
        String::from_utf8(bench.disk.read("log").to_vec()).expect("only text was written")
    };
    assert_eq!(cut(KEPT), "one!");
    assert_eq!(cut(OLD), "onetwo");
    let kept_cut = |place: Place| if place.sector == u64::MAX { SectorFate::Kept } else { SectorFate::Old(0) };
    assert_eq!(cut(kept_cut), "one");
}

#[test]
fn a_crash_loses_a_synced_file_without_a_durable_name() {
    let mut bench = Bench { disk: Disk::new(None), facts: Vec::new() };
    let file = bench.create("log");
    bench.write(file, 0, b"one", 1);
    let sync = bench.sync(file);
    assert!(bench.disk.is_acknowledged(sync) && !bench.disk.is_durable(sync));
    assert_eq!(bench.facts, [] as [u64; 0]);
    let mut named = bench.disk.clone();
    assert_eq!(bench.disk.crash(0, OLD).facts, [] as [u64; 0]);
    assert_eq!((bench.disk.read("log"), bench.disk.file("log")), (b"".as_slice(), None));
    // The file is durable if the crash keeps its name, or after a sync of the directory.
    assert_eq!(named.clone().crash(0, KEPT).facts, [1]);
    let sync = named.next_request(1, File(DIRECTORY));
    let mut facts = Vec::new();
    named.synced(sync, &mut facts, KEPT).expect("a sound disk");
    assert_eq!(facts, [1]);
}

#[test]
fn a_crash_keeps_the_first_few_changes_of_names() {
    let (mut bench, log) = Bench::with_log();
    bench.write(log, 0, b"old", 0);
    bench.sync(log);
    let new = bench.create("new");
    bench.write(new, 0, b"new", 1);
    bench.sync(new);
    bench.change(NameChange::Rename { from: "new".into(), to: "log".into() });
    bench.change(NameChange::Remove { name: "log".into() });
    let mut numbers = Vec::new();
    bench.disk.clone().crash(0, |place| {
        numbers.push(place.request);
        SectorFate::Kept
    });
    let found = [0, 1, 2, 3].map(|kept| {
        let mut disk = bench.disk.clone();
        disk.crash(
            0,
            |place| if numbers[..kept].contains(&place.request) { SectorFate::Kept } else { SectorFate::Old(0) },
        );
        let names: Vec<String> = disk.names().map(str::to_owned).collect();
        (names.join(" "), String::from_utf8(disk.read("log").to_vec()).expect("a word"))
    });
    let expected = [("log", "old"), ("log new", "old"), ("log", "new"), ("", "")];
    assert_eq!(found.each_ref().map(|(names, log)| (names.as_str(), log.as_str())), expected);
}

#[test]
fn no_later_sync_repeats_the_writes_of_a_failed_one() {
    let (mut bench, log) = Bench::with_log();
    bench.write(log, 0, b"one", 1);
    bench.disk.set_condition(Condition::Failing);
    let sync = bench.disk.next_request(1, log);
    assert_eq!(bench.disk.synced(sync, &mut bench.facts, OLD), Err(DiskError::Io));
    bench.disk.set_condition(Condition::Sound);
    bench.disk.tell_of_failure(sync);
    bench.write(log, 3, b"two", 2);
    let again = bench.sync(log);
    assert!(bench.disk.is_acknowledged(again) && !bench.disk.is_durable(again));
    assert_eq!(bench.disk.read("log"), b"\0\0\0two");
    assert!(bench.disk.failure_of(sync).is_some() && bench.disk.failure_of(again).is_none());
    assert_eq!(bench.facts, [] as [u64; 0], "no later fact about this file is true in this incarnation");
    bench.disk.crash(0, OLD);
    bench.write(log, 0, b"one", 3);
    bench.sync(log);
    assert_eq!(bench.facts, [3]);
}

/// A log continues in a second file. A crash keeps the second file, but loses the end of the first. No reader reaches
/// the second file then.
#[test]
fn crash_with_a_gap_drops_the_facts_behind_it_in_all_files() {
    let (mut bench, first) = Bench::with_log();
    let second = bench.create("log.2");
    bench.sync(File(DIRECTORY));
    bench.write(first, 0, b"one", 1);
    bench.write(second, 0, b"two", 2);
    bench.write(first, 3, b"three", 3);
    let lost_in =
        |file: File| move |place: Place| if place.file == file.0 { SectorFate::Old(0) } else { SectorFate::Kept };
    assert_eq!(bench.disk.clone().crash(0, lost_in(first)).facts, [] as [u64; 0]);
    assert_eq!(bench.disk.clone().crash(0, lost_in(second)).facts, [1]);
    assert_eq!(bench.disk.crash(0, KEPT).facts, [1, 2, 3]);
}

/// A record has zeros up to the end of a sector, and continues in the next one. The crash loses the first sector and
/// keeps the second. Nothing is missing, so the record is durable.
#[test]
fn a_lost_write_of_zeros_over_zeros_is_durable() {
    let (mut bench, log) = Bench::with_log();
    bench.write(log, 0, &[b'a'; 500], 1);
    bench.sync(log);
    bench.facts.clear();
    bench.write(log, 500, &[[0; 12].as_slice(), &[b'b'; 20]].concat(), 2);
    let losses = bench.disk.crash(0, |place| if place.sector == 0 { SectorFate::Old(0) } else { SectorFate::Kept });
    assert_eq!((losses.dropped, losses.facts.as_slice()), (0, [2].as_slice()));
    assert_eq!(bench.disk.read("log").len(), 532);
}

/// A sync fails, but all its bytes are durable. The process receives the report, appends once more, and dies. The next
/// incarnation reads both writes.
#[test]
fn writes_after_a_failed_sync_without_losses_are_durable() {
    let (mut bench, log) = Bench::with_log();
    bench.write(log, 0, b"one", 1);
    bench.disk.set_condition(Condition::Failing);
    let sync = bench.disk.next_request(1, log);
    assert_eq!(bench.disk.synced(sync, &mut bench.facts, KEPT), Err(DiskError::Io));
    assert_eq!(bench.facts, [1]);
    bench.disk.tell_of_failure(sync);
    bench.write(log, 3, b"two", 2);
    assert_eq!(bench.disk.crash(0, KEPT).facts, [2]);
}

/// A process syncs a file before its name. The sync fails, but all bytes are durable. The machine crashes, and
/// keeps the name.
#[test]
fn a_failed_sync_without_losses_is_durable_once_the_name_is() {
    let mut bench = Bench { disk: Disk::new(None), facts: Vec::new() };
    let log = bench.create("log");
    bench.write(log, 0, b"one", 1);
    bench.disk.set_condition(Condition::Failing);
    let sync = bench.disk.next_request(1, log);
    assert_eq!(bench.disk.synced(sync, &mut bench.facts, KEPT), Err(DiskError::Io));
    assert_eq!(bench.facts, [] as [u64; 0]);
    assert_eq!(bench.disk.clone().crash(0, OLD).facts, [] as [u64; 0], "the file has no durable name");
    assert_eq!((bench.disk.crash(0, KEPT).facts, bench.disk.read("log")), (vec![1], b"one".as_slice()));
}

/// A sync of the directory fails and loses the first of two names. The process creates the second file before it
/// receives the report, and stops.
#[test]
fn no_file_is_created_between_a_failed_sync_and_its_report() {
    let mut bench = Bench { disk: Disk::new(None), facts: Vec::new() };
    bench.create("first");
    bench.disk.set_condition(Condition::Failing);
    let sync = bench.disk.next_request(1, File(DIRECTORY));
    assert_eq!(bench.disk.synced(sync, &mut bench.facts, OLD), Err(DiskError::Io));
    let file = bench.disk.new_file();
    let request = bench.disk.next_request(1, File(DIRECTORY));
    let edit = bench.disk.see(&NameChange::Create { name: "second".into(), file: file.0 });
    let made = bench.disk.change_names(request, edit);
    assert_eq!(made, Err(DiskError::Io));
    let crashed = |mut disk: Disk<u64>| {
        disk.crash(0, KEPT);
        disk.names().map(str::to_owned).collect::<Vec<String>>()
    };
    assert_eq!(crashed(bench.disk.clone()), [] as [&str; 0]);
    bench.disk.tell_of_failure(sync);
    bench.create("third");
    assert_eq!(crashed(bench.disk), ["third"]);
}

#[test]
fn a_lying_sync_deceives_only_the_process() {
    let (mut bench, log) = Bench::with_log();
    bench.write(log, 0, b"one", 1);
    bench.disk.set_condition(Condition::Lying);
    let sync = bench.sync(log);
    assert!(bench.disk.is_acknowledged(sync) && !bench.disk.is_durable(sync));
    assert_eq!(bench.facts, [] as [u64; 0]);
    assert_eq!(bench.disk.clone().crash(0, OLD).dropped, 1);
    bench.disk.set_condition(Condition::Sound);
    bench.sync(log);
    assert_eq!(bench.facts, [1], "a later sync makes the data durable");
}

#[test]
fn a_full_disk_allows_only_overwrites() {
    let (mut bench, log) = Bench::with_log();
    bench.write(log, 0, b"one", 1);
    bench.disk.set_condition(Condition::Full);
    bench.write(log, 0, b"six", 2);
    bench.sync(log);
    assert_eq!((bench.disk.read("log"), bench.facts.as_slice()), (b"six".as_slice(), [1, 2].as_slice()));
    let request = bench.disk.next_request(1, log);
    assert_eq!(bench.disk.write(request, 3, b"!"), Err(DiskError::NoSpace));
}

/// A write fails on a full disk. The disk has space again, and the process writes and syncs once more before it
/// receives the report. The second write lies after a gap, so the sync must not report it as durable.
#[test]
fn all_requests_after_a_failure_fail_until_its_report() {
    let (mut bench, log) = Bench::with_log();
    bench.disk.set_condition(Condition::Full);
    let first = bench.disk.next_request(1, log);
    assert_eq!(bench.disk.write(first, 0, b"one"), Err(DiskError::NoSpace));
    bench.disk.set_condition(Condition::Sound);
    let second = bench.disk.next_request(1, log);
    assert_eq!(bench.disk.write(second, 3, b"two"), Err(DiskError::NoSpace));
    let sync = bench.disk.next_request(1, log);
    bench.disk.tell_of_failure(first);
    assert_eq!(bench.disk.synced(sync, &mut bench.facts, KEPT), Err(DiskError::NoSpace));
    let third = bench.write(log, 0, b"one", 3);
    let last = bench.sync(log);
    assert_eq!((bench.disk.failure_of(second), bench.disk.failure_of(third)), (Some(DiskError::NoSpace), None));
    assert!(bench.disk.is_acknowledged(last));
    assert_eq!((bench.disk.read("log"), bench.facts.len()), (b"one".as_slice(), 0));
}

#[test]
fn a_lost_or_misdirected_write_keeps_the_old_sector() {
    let found = |trap: WriteTrap| {
        let (mut bench, log) = Bench::with_log();
        bench.write(log, 0, &[[b'a'; 512], [b'.'; 512], [b'c'; 512]].concat(), 0);
        bench.sync(log);
        bench.write(log, 512, &[b'b'; 512], 1);
        bench.disk.set_write_trap(trap);
        let sync = bench.sync(log);
        assert_eq!(bench.facts, [0], "{trap:?}: a lost write is not durable");
        assert!(bench.disk.is_acknowledged(sync));
        let bytes = bench.disk.read("log");
        [0, 512, 1024].map(|at| char::from(bytes[at])).into_iter().collect::<String>()
    };
    assert_eq!(found(WriteTrap::Lost(7)), "a.c");
    let misdirected: std::collections::BTreeSet<String> =
        (0..32).map(|draw| found(WriteTrap::Misdirected(draw))).collect();
    // If the sector is misdirected to its own place, the write is lost.
    assert_eq!(misdirected.iter().map(String::as_str).collect::<Vec<_>>(), ["a.b", "a.c", "b.c"]);
}

/// A misdirected sector can overwrite another sector of the same sync. This write and all later ones are not durable
/// then.
#[test]
fn a_misdirected_write_destroys_the_write_it_hits() {
    let durable = |draw| {
        let (mut bench, log) = Bench::with_log();
        (0..3).for_each(|number| _ = bench.write(log, number * 512, &[b'a' + number as u8; 512], number));
        bench.disk.set_write_trap(WriteTrap::Misdirected(draw));
        bench.sync(log);
        let whole = (0..3).take_while(|number| bench.disk.read("log")[*number as usize * 512] == b'a' + *number as u8);
        assert_eq!(bench.facts, whole.collect::<Vec<u64>>(), "{draw}");
        bench.facts.len()
    };
    assert_eq!((0..64).map(|draw| durable(draw << 58)).collect::<std::collections::BTreeSet<_>>(), [0, 1, 2].into());
}

/// A sync writes the same bytes again, so a loss would have no effect. The trap waits for the next sync.
#[test]
fn write_faults_wait_for_a_sync_with_a_change() {
    for trap in [WriteTrap::Lost(7), WriteTrap::Misdirected(7)] {
        let (mut bench, log) = Bench::with_log();
        bench.write(log, 0, &[b'a'; 512], 1);
        bench.sync(log);
        bench.disk.set_write_trap(trap);
        bench.write(log, 0, &[b'a'; 512], 2);
        bench.sync(log);
        assert_eq!((bench.facts.as_slice(), bench.disk.has_write_trap()), ([1, 2].as_slice(), true), "{trap:?}");
        bench.write(log, 0, &[b'b'; 512], 3);
        bench.sync(log);
        assert_eq!((bench.facts.as_slice(), bench.disk.has_write_trap()), ([1, 2].as_slice(), false), "{trap:?}");
    }
}

#[test]
fn bit_rot_flips_one_durable_bit() {
    let (mut bench, log) = Bench::with_log();
    assert_eq!(bench.disk.rot(7), None);
    bench.write(log, 0, &[0; 64], 0);
    bench.sync(log);
    let (name, at) = bench.disk.rot(7).expect("there are bytes");
    let bytes = bench.disk.read(&name);
    let changed: Vec<u32> = bytes.iter().map(|byte| byte.count_ones()).collect();
    assert_eq!((changed.iter().sum::<u32>(), changed[at as usize]), (1, 1));
}

#[test]
fn request_numbers_are_not_reused_after_a_crash() {
    let (mut bench, log) = Bench::with_log();
    let request = bench.write(log, 0, b"one", 0);
    bench.disk.crash(0, OLD);
    let next = bench.disk.next_request(2, log);
    assert!(next > request && next.number != request.number);
    bench.disk.wipe();
    assert!(bench.disk.next_request(3, log).number > next.number);
}
