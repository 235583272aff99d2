//! Hand-made crashes of several segments and instances.

use wal::{Config, Damage, Effect, Effects, Flaw, SegmentNumber, Sequence, Tail};

use crate::host::{Files, Host, contents, read, segment};

const ONE_RECORD_EACH: Config = Config { segment_bytes: 1 };

fn names(range: std::ops::RangeInclusive<u8>) -> Vec<Vec<u8>> {
    range.map(|name| vec![name]).collect()
}

/// Returns a log of the records 1, 2, …, synced after each.
fn synced(last: u8, config: Config) -> Host {
    let mut host = Host::new(config);
    for name in 1..=last {
        host.append(&[name]);
        host.sync();
    }
    host
}

#[test]
fn a_new_segment_cut_at_any_byte_keeps_all_earlier_records() {
    let before = synced(3, Config::default()).files;
    let mut second = Host::on(before.clone(), Config::default());
    second.append(&[4]);
    second.settle();
    let whole = second.files[&segment(2)].clone();
    for len in 0..=whole.len() {
        let mut left = before.clone();
        left.insert(segment(2), whole[..len].to_vec());
        let kept = contents(&left).unwrap_or_else(|damage| panic!("{len} bytes: {damage}"));
        assert!(kept == names(1..=3) || (kept == names(1..=4) && len + 1 >= whole.len()), "{len} bytes: {kept:?}");
        let mut third = Host::on(left, Config::default());
        third.append(&[9]);
        third.sync();
        assert!(third.files.contains_key(&segment(3)), "each instance writes its own files");
        assert_eq!(contents(&third.files), Ok([kept, names(9..=9)].concat()), "{len} bytes");
    }
    // The file's name was lost, so the number is used again.
    let mut third = Host::on(before, Config::default());
    third.append(&[9]);
    third.sync();
    assert_eq!(contents(&third.files), Ok([names(1..=3), names(9..=9)].concat()));
}

/// 1. The first instance writes records 1 and 2. A crash drops 1 and keeps 2.
/// 2. The second instance finds no record, and writes another record 1.
/// 3. Without the chain, the third instance would read the new record 1 and the old record 2.
#[test]
fn a_surviving_record_of_an_earlier_instance_is_not_read_after_a_new_one() {
    let mut first = Host::new(Config::default());
    first.append(&[1; 450]);
    first.append(&[2]);
    first.carry_out();
    let mut files = first.files;
    // The second record has its own sector, so it survives alone.
    files.get_mut(&segment(1)).expect("the file exists")[54..512].fill(0);
    let mut second = Host::on(files, Config::default());
    second.append(&[9]);
    second.sync();
    assert_eq!(contents(&second.files), Ok(names(9..=9)));
}

/// 1. An instance fills segment 1 and continues in segment 2, without a sync.
/// 2. A crash destroys the end of segment 1, but segment 2 survives.
/// 3. The next instance continues the rest of segment 1 in segment 3.
#[test]
fn a_segment_after_a_lost_end_stays_void() {
    let mut first = Host::new(Config { segment_bytes: 100 });
    for name in 1..=4 {
        first.append(&[name]);
    }
    first.carry_out();
    let mut left = first.files;
    assert_eq!(left.keys().map(|name| name.get()).collect::<Vec<u64>>(), [1, 2]);
    left.get_mut(&segment(1)).expect("the file exists").truncate(102);
    let found = read(Config::default(), &left, &mut Effects::new()).expect("no damage");
    let bytes = (102 - 81) + left[&segment(2)].len() as u64;
    assert_eq!(found.tail, Tail::Torn { segment: segment(1), offset: 81, bytes });
    assert_eq!(found.log.void_segments(), [segment(2)]);

    let mut second = Host::on(left, Config { segment_bytes: 100 });
    for name in 8..=14 {
        second.append(&[name]);
    }
    second.sync();
    assert_eq!(contents(&second.files), Ok([names(1..=1), names(8..=14)].concat()));
    let found = read(Config::default(), &second.files, &mut Effects::new()).expect("no damage");
    assert_eq!((found.tail, found.log.void_segments()), (Tail::Clean, &[segment(2)][..]));
}

/// 1. A process creates segment 1 with a record, and dies. The machine keeps running.
/// 2. The next instance reads the record from the cache, and begins segment 2 after it.
/// 3. The machine crashes. Segment 1 loses the record, but segment 2 survives.
#[test]
fn a_segment_after_a_record_lost_from_the_cache_is_void() {
    let mut first = Host::new(Config::default());
    first.append(&[1]);
    first.carry_out();
    let mut second = Host::on(first.files, Config::default());
    second.append(&[2]);
    second.carry_out();
    assert_eq!(second.log.durable_through(), Sequence(0));
    let mut left = second.files;
    left.get_mut(&segment(1)).expect("the file exists").truncate(54);
    assert_eq!(contents(&left), Ok(vec![]));
    // Without the header too, segment 2 follows a void segment.
    left.get_mut(&segment(1)).expect("the file exists").clear();
    assert_eq!(contents(&left), Ok(vec![]));
    let mut third = Host::on(left, Config::default());
    third.append(&[9]);
    third.sync();
    assert_eq!(contents(&third.files), Ok(names(9..=9)));
}

#[test]
fn a_hole_is_a_torn_tail_unless_a_later_fragment_states_it_was_synced() {
    let mut host = Host::new(Config::default());
    host.append(&[1]);
    host.sync();
    for _ in 0..4 {
        host.append(&[2; 600]);
    }
    host.carry_out();
    let hole = |files: &Files| {
        let mut files = files.clone();
        files.get_mut(&segment(1)).expect("the file exists")[512..1024].fill(0);
        files
    };
    assert_eq!(contents(&hole(&host.files)), Ok(names(1..=1)), "the lost records were not synced");

    host.sync();
    host.append(&[3]);
    host.carry_out();
    let Err(Damage::Middle { segment: file, offset: 81, received: Sequence(1), expected: Sequence(5), witness }) =
        contents(&hole(&host.files))
    else {
        panic!("expected damage")
    };
    assert_eq!((file, witness.0), (segment(1), segment(1)));
    assert!(witness.1 > 1024, "{witness:?}");
}

#[test]
fn a_lost_synced_header_is_detected() {
    let mut host = synced(3, ONE_RECORD_EACH);
    host.append(&[4]);
    host.carry_out();
    host.files.get_mut(&segment(2)).expect("the file exists")[..81].fill(0);
    assert!(matches!(contents(&host.files), Err(Damage::Middle { received: Sequence(1), .. })));
}

#[test]
fn a_missing_segment_is_reported() {
    let host = synced(4, ONE_RECORD_EACH);
    let mut files = host.files.clone();
    files.remove(&segment(3));
    let missing = Damage::MissingSegment { segment: segment(3), witness: segment(4) };
    assert_eq!(contents(&files), Err(missing.clone()));
    assert_eq!(missing.to_string(), "wal-00000003 is missing: wal-00000004 follows it");
    // The oldest segment may have been removed. The host can compare the number of the first record.
    let mut files = host.files;
    files.remove(&segment(1));
    let found = read(Config::default(), &files, &mut Effects::new()).expect("no damage");
    assert_eq!((found.records.first(), found.records.len()), (Sequence(2), 3));
}

/// When the second record was written, the first was not synced yet. So it does not state that.
#[test]
fn a_log_without_its_oldest_segment_is_refused_unless_that_was_synced() {
    let mut host = Host::new(ONE_RECORD_EACH);
    host.append(&[1]);
    host.append(&[2]);
    host.sync();
    host.files.remove(&segment(1));
    assert_eq!(contents(&host.files), Err(Damage::MissingSegment { segment: segment(1), witness: segment(2) }));
}

#[test]
fn a_file_without_its_own_segment_header_is_refused() {
    let files = synced(2, ONE_RECORD_EACH).files;
    let changed = |number: u64, at: usize, bytes: &[u8]| {
        let mut files = files.clone();
        files.get_mut(&segment(number)).expect("the file exists")[at..at + bytes.len()].copy_from_slice(bytes);
        contents(&files).expect_err("the files are refused")
    };
    let magic = *b"\x89WAL\r\n\x1a\n";
    let other = *b"#!/bin/s";
    assert_eq!(changed(1, 0, &other), Damage::NotAWal { segment: segment(1), expected: magic, received: other });
    assert_eq!(
        changed(2, 8, &[7, 0, 0xf8, 0xff]),
        Damage::NewerFormat { segment: segment(2), expected: 1, received: 7 }
    );
    let flaw = Flaw::Shape { received: 7, check: 0xfffe };
    assert_eq!(changed(2, 8, &[7]), Damage::Bytes { segment: segment(2), offset: 0, flaw });

    let mut renamed = files.clone();
    let bytes = renamed.remove(&segment(2)).expect("the file exists");
    renamed.insert(segment(3), bytes);
    assert_eq!(contents(&renamed), Err(Damage::Misnamed { segment: segment(3), received: 2 }));

    let twice = [(segment(1), &[][..]), (segment(1), &[][..])];
    let refused = wal::recover(Config::default(), twice, &mut Effects::new()).map(|_| ());
    assert_eq!(refused, Err(Damage::Twice { segment: segment(1) }));
    let last = [(segment(u64::MAX), &[][..])];
    let refused = wal::recover(Config::default(), last, &mut Effects::new()).map(|_| ());
    assert_eq!(refused, Err(Damage::NumbersExhausted { segment: segment(u64::MAX) }));
}

#[test]
fn a_segment_of_another_log_is_refused() {
    let ours = synced(2, ONE_RECORD_EACH).files;
    let mut theirs = Host::new(ONE_RECORD_EACH);
    for name in [7, 8, 9] {
        theirs.append(&[name]);
        theirs.sync();
    }
    let mut mixed = ours;
    mixed.insert(segment(3), theirs.files[&segment(3)].clone());
    let refused = contents(&mixed);
    assert!(matches!(refused, Err(Damage::Fork { segment: file, .. }) if file == segment(3)), "{refused:?}");
}

#[test]
fn a_fragment_of_another_segment_is_refused() {
    // A misdirected write would leave this: the bytes at the same position of the previous segment.
    let mut host = synced(2, ONE_RECORD_EACH);
    let astray = host.files[&segment(1)][54..].to_vec();
    host.files.get_mut(&segment(2)).expect("the file exists")[54..].copy_from_slice(&astray);
    let refused = contents(&host.files);
    assert!(matches!(refused, Err(Damage::Bytes { flaw: Flaw::Checksum { .. }, offset: 54, .. })), "{refused:?}");
}

/// Returns a log with segments 1 to 7, of which 3 and 4 are void. Segment 4 follows segment 3, and segment 3 follows a
/// lost end.
fn with_void_segments() -> Host {
    let mut first = Host::new(Config { segment_bytes: 100 });
    (1..=3).for_each(|name| {
        first.append(&[name]);
        first.sync();
    });
    for name in 4..=8 {
        first.append(&[name]);
    }
    first.carry_out();
    let mut left = first.files;
    assert_eq!(left.len(), 4);
    left.get_mut(&segment(2)).expect("the file exists").truncate(54 + 27 + 10);
    let mut second = Host::on(left, Config { segment_bytes: 100 });
    second.settle();
    (14..=18).for_each(|name| {
        second.append(&[name]);
        second.sync();
    });
    assert_eq!(second.log.void_segments(), [segment(3), segment(4)]);
    assert_eq!(second.files.len(), 6 + 1);
    second
}

#[test]
fn an_interrupted_removal_keeps_all_needed_records() {
    let mut host = with_void_segments();
    let whole = contents(&host.files).expect("no damage");
    let needed = host.log.last();
    host.log.remove_before(needed, &mut host.effects).expect("the log is running");
    let removals: Vec<SegmentNumber> = host
        .effects
        .drain()
        .map(|effect| match effect {
            Effect::Remove(segment) => segment,
            other => panic!("{other:?}"),
        })
        .collect();
    assert_eq!(removals.iter().map(|name| name.get()).collect::<Vec<u64>>()[..4], [4, 3, 1, 2]);
    let mut files = host.files;
    for removed in removals {
        files.remove(&removed);
        let found = read(Config::default(), &files, &mut Effects::new());
        let found = found.unwrap_or_else(|damage| panic!("after {removed}: {damage}"));
        assert!(found.records.first() <= needed);
        for (sequence, content) in found.records.iter() {
            assert_eq!(content, whole[usize::try_from(sequence.0).expect("a small number") - 1]);
        }
        assert_eq!(found.records.last().0, whole.len() as u64);
    }
}

#[test]
fn each_segment_has_only_one_name() {
    for number in [1, 99_999_999, 100_000_000, u64::MAX] {
        assert_eq!(wal::SegmentNumber::named(&segment(number).to_string()), Some(segment(number)));
    }
    for name in ["wal-1", "wal-+0000001", "wal-000000001", "wal-+100000000", "wal-00000000", "wal-0000000x"] {
        assert_eq!(wal::SegmentNumber::named(name), None, "{name}");
    }
}
