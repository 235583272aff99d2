//! The bytes specified in `FORMAT.md`, computed by an independent program. If these tests fail, existing logs become
//! unreadable: such a change requires a new version.

use wal::Config;

use crate::host::{Host, contents, segment};

fn hex(bytes: &[u8]) -> String {
    bytes.iter().map(|byte| format!("{byte:02x}")).collect()
}

#[test]
fn header_and_two_whole_records() {
    let mut host = Host::new(Config::default());
    host.append(b"ahoy");
    host.sync();
    host.append(b"");
    host.sync();
    let bytes = &host.files[&segment(1)];
    assert_eq!(
        hex(&bytes[..54]),
        "8957414c0d0a1a0a0100feff0100000000000000000000000000000001000000000000000000000000000000000000000fe38f57a55a"
    );
    assert_eq!(hex(&bytes[54..84]), "1e10e9630000000001000000000000000100000061686f7991de0c62a55a");
    assert_eq!(hex(&bytes[84..]), "1a10ee6391de0c62020000000000000001000000766bd5c6a55a");
}

#[test]
fn record_of_three_fragments_in_a_second_segment() {
    let mut host = Host::new(Config { segment_bytes: 1 });
    host.append(b"first");
    host.sync();
    let content: Vec<u8> = (0..=255).cycle().take(1000).collect();
    host.append(&content);
    host.sync();
    let bytes = &host.files[&segment(2)];
    assert_eq!(bytes.len(), 54 + 1000 + 3 * 26);
    assert_eq!(
        hex(&bytes[..54]),
        "8957414c0d0a1a0a0100feff0200000000000000010000000000000002000000000000000100000000000000e47d7da5609ae921a55a"
    );
    let fragment = |from: usize, to: usize| {
        let (front, seal) = (hex(&bytes[from..from + 20]), hex(&bytes[to - 6..to]));
        (front, bytes[from + 20..to - 6].to_vec(), seal)
    };
    let expected = |front: &str, content: &[u8], seal: &str| (front.to_owned(), content.to_vec(), seal.to_owned());
    let first = expected("ca21a246e47d7da5020000000000000001000000", &content[..432], "eb6a3f25a55a");
    let middle = expected("00327fd8eb6a3f25020000000000000001000000", &content[432..918], "e08a24dfa55a");
    let last = expected("6c40be8fe08a24df020000000000000001000000", &content[918..], "1507fd5fa55a");
    assert_eq!([fragment(54, 512), fragment(512, 1024), fragment(1024, 1132)], [first, middle, last]);
    assert_eq!(contents(&host.files), Ok(vec![b"first".to_vec(), content]));
}
