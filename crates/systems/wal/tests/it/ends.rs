//! The end of a log, cut and damaged at every byte.

use wal::{Config, Damage, Effects, Flaw, Tail};

use crate::host::{Files, Host, contents, read, segment};

/// Returns a log of synced records. The last record spans three sectors.
fn whole() -> (Files, Vec<Vec<u8>>) {
    let mut host = Host::new(Config::default());
    let records = vec![b"first".to_vec(), Vec::new(), vec![0; 40], b"fourth".to_vec(), vec![7; 700]];
    for record in &records {
        host.append(record);
    }
    host.sync();
    (host.files, records)
}

fn with(files: &Files, change: impl FnOnce(&mut Vec<u8>)) -> Files {
    let mut files = files.clone();
    change(files.get_mut(&segment(1)).expect("the file exists"));
    files
}

#[test]
fn a_file_cut_at_any_byte_gives_a_prefix_of_the_records() {
    let (files, records) = whole();
    let len = files[&segment(1)].len();
    let mut kept_before = 0;
    for cut in 0..=len {
        for zeros in [0, 1, 2000] {
            let truncated = with(&files, |bytes| {
                bytes.truncate(cut);
                bytes.resize(cut + zeros, 0);
            });
            let kept = contents(&truncated).unwrap_or_else(|damage| panic!("cut at {cut}: {damage}"));
            assert_eq!(kept, records[..kept.len()], "cut at {cut}");
            assert!(kept.len() >= kept_before, "cut at {cut}");
            kept_before = kept.len();
        }
    }
    assert_eq!(kept_before, records.len());
}

#[test]
fn any_set_of_surviving_sectors_gives_a_prefix_of_the_records() {
    let (files, records) = whole();
    let sectors = files[&segment(1)].len().div_ceil(512);
    for kept in 0..1_usize << sectors {
        for torn in [0, 1, 70, 300, 511] {
            let survived = with(&files, |bytes| {
                for (index, sector) in bytes.chunks_mut(512).enumerate().filter(|(index, _)| kept & 1 << index == 0) {
                    let from = if index == 1 { torn.min(sector.len()) } else { 0 };
                    sector[from..].fill(0);
                }
            });
            let read = contents(&survived).unwrap_or_else(|damage| panic!("kept {kept:b}, torn {torn}: {damage}"));
            assert_eq!(read, records[..read.len()]);
        }
    }
}

#[test]
fn a_change_of_any_synced_byte_is_refused_or_harmless() {
    let (files, records) = whole();
    let len = files[&segment(1)].len();
    let (mut refused, mut harmless) = (0, 0);
    for at in 0..len {
        for value in 0..=u8::MAX {
            let changed = with(&files, |bytes| bytes[at] = value);
            match contents(&changed) {
                Err(_) => refused += 1,
                Ok(read) => {
                    assert_eq!(read, records, "byte {at} is {value:02x}");
                    harmless += 1;
                }
            }
        }
    }
    // Harmless are: each byte's own value, a zeroed last byte of a sector's last fragment, and little else.
    assert!(refused > 0 && harmless < len + 2000, "{refused} refused, {harmless} harmless");
}

#[test]
fn a_flipped_bit_after_the_end_is_refused_or_harmless() {
    let (files, records) = whole();
    let files = with(&files, |bytes| bytes.resize(bytes.len().next_multiple_of(512) + 512, 0));
    let len = files[&segment(1)].len();
    for at in 0..len {
        for bit in 0..8 {
            if let Ok(read) = contents(&with(&files, |bytes| bytes[at] ^= 1 << bit)) {
                assert_eq!(read, records, "bit {bit} of byte {at}");
            }
        }
    }
}

#[test]
fn two_flipped_bits_are_refused_or_harmless() {
    let mut host = Host::new(Config::default());
    host.append(b"x");
    host.sync();
    let bit_count = host.files[&segment(1)].len() * 8;
    for (first, second) in (0..bit_count).flat_map(|first| (0..first).map(move |second| (first, second))) {
        let flipped =
            with(&host.files, |bytes| [first, second].iter().for_each(|bit| bytes[bit / 8] ^= 1 << (bit % 8)));
        if let Ok(read) = contents(&flipped) {
            assert_eq!(read, [b"x"], "bits {first} and {second}");
        }
    }
}

#[test]
fn a_fragment_without_its_last_byte_is_protected_against_flipped_bits() {
    // Once in 32 times, the last byte of a checksum is a power of two. A single flipped bit would then zero it.
    for content in 0..=255_u8 {
        let mut host = Host::new(Config::default());
        host.append(&[content]);
        host.sync();
        let files = with(&host.files, |bytes| bytes.truncate(bytes.len() - 1));
        assert_eq!(contents(&files), Ok(vec![vec![content]]));
        for at in 0..files[&segment(1)].len() {
            for bit in 0..8 {
                let read = contents(&with(&files, |bytes| bytes[at] ^= 1 << bit));
                assert!(read.is_err(), "bit {bit} of byte {at} of {content}");
            }
        }
    }
}

#[test]
fn a_partial_checksum_must_match() {
    let (files, _) = whole();
    let len = files[&segment(1)].len();
    // Two bytes of the checksum are left, and the content is changed.
    let changed = with(&files, |bytes| {
        bytes.truncate(len - 4);
        bytes[len - 10] ^= 1;
    });
    let refused = contents(&changed);
    let flaw = matches!(refused, Err(Damage::Bytes { flaw: Flaw::Checksum { .. }, .. }));
    assert!(flaw, "{refused:?}");
}

#[test]
fn a_damaged_end_mark_is_refused_despite_a_correct_checksum() {
    let (files, _) = whole();
    let len = files[&segment(1)].len();
    for (at, expected) in [(len - 2, 0xa5), (len - 1, 0x5a)] {
        let Err(Damage::Bytes { flaw, .. }) = contents(&with(&files, |bytes| bytes[at] ^= 1)) else {
            panic!("expected damage")
        };
        assert_eq!(flaw, Flaw::EndMark { expected, received: expected ^ 1 });
    }
}

#[test]
fn recovery_reports_the_torn_tail() {
    let (files, _) = whole();
    let tail = |files: &Files| read(Config::default(), files, &mut Effects::new()).expect("no damage").tail;
    assert_eq!(tail(&files), Tail::Clean);
    let bytes = &files[&segment(1)];
    let last_begins = (54 + 26 + 5 + 26 + 26 + 40 + 26 + 6) as u64;
    let cut = with(&files, |bytes| bytes.truncate(600));
    assert_eq!(tail(&cut), Tail::Torn { segment: segment(1), offset: last_begins, bytes: 600 - last_begins });
    assert!(bytes.len() > 600);
    // The zeros of a grown file do not count as torn.
    assert_eq!(tail(&with(&files, |bytes| bytes.resize(5000, 0))), Tail::Clean);
}
