use proptest::collection::vec;
use proptest::prelude::*;
use proptest::test_runner::RngSeed;

use crate::resp::Header;
use crate::{Malformed, postgres, resp};

type Take<'a, T> = fn(&mut &'a [u8]) -> Result<Option<T>, Malformed>;

/// Returns what a reader takes if the bytes arrive in pieces of this length.
fn in_pieces<'a, T>(bytes: &'a [u8], piece_len: usize, take: Take<'a, T>) -> Vec<T> {
    let (mut all, mut start) = (Vec::new(), 0);
    for end in (0..bytes.len()).step_by(piece_len).chain([bytes.len()]) {
        let mut rest = &bytes[start..end];
        all.extend(std::iter::from_fn(|| take(&mut rest).unwrap()));
        start = end - rest.len();
    }
    assert_eq!(start, bytes.len());
    all
}

#[test]
fn each_type_of_resp_has_its_header() {
    for (line, expected) in [
        ("+OK", Header::Simple(b"OK")),
        ("-ERR no", Header::Error(b"ERR no")),
        (":-1", Header::Integer(b"-1")),
        ("$-1", Header::Nil),
        ("*-1", Header::Nil),
        ("_", Header::Nil),
        ("$0", Header::Bulk(0)),
        ("*12", Header::Array(12)),
        (",1.5", Header::Scalar(b"1.5")),
        ("!3", Header::Blob(3)),
        (">2", Header::Aggregate(2)),
        ("%2", Header::Aggregate(4)),
    ] {
        assert_eq!(Header::parse(line.as_bytes()), Ok(expected), "{line}");
    }
    for line in ["", "?", "$", "$-2", "*x", "~-1", "$99999999999999999999", &format!("%{}", usize::MAX)] {
        assert_eq!(Header::parse(line.as_bytes()), Err(Malformed), "{line}");
    }
}

#[test]
fn requests_have_the_bytes_of_their_protocols() {
    assert_eq!(resp::command(&["GET", "é", ""]), "*3\r\n$3\r\nGET\r\n$2\r\né\r\n$0\r\n\r\n".as_bytes());
    assert_eq!(postgres::message(b'Q', b"END\0"), b"Q\0\0\0\x08END\0");
}

#[test]
fn huge_length_waits_and_one_below_its_own_size_is_malformed() {
    assert_eq!(resp::take(&mut format!("${}\r\nab\r\n", usize::MAX).as_bytes()), Ok(None));
    assert_eq!(postgres::take(&mut &b"D\xff\xff\xff\xffab"[..]), Ok(None));
    assert_eq!(postgres::take(&mut &b"Z\0\0\0\x03"[..]), Err(Malformed));
}

#[test]
fn field_of_an_error_is_found_by_its_first_byte() {
    let fields = b"SMV".map(|code| postgres::field(b"SERROR\0Mno View\0\0", code));
    assert_eq!(fields, [Some(&b"ERROR"[..]), Some(b"no View"), None]);
}

/// Most of its bytes have a meaning in a frame.
fn word() -> impl Strategy<Value = Vec<u8>> {
    vec(prop::sample::select(&b"\r\n\0$*1a\xff"[..]), 0..12)
}

proptest! {
    #![proptest_config(ProptestConfig { rng_seed: RngSeed::Fixed(1), failure_persistence: None, ..ProptestConfig::with_cases(64) })]

    #[test]
    fn command_keeps_its_words_in_each_split(words in vec(word(), 0..5), piece_len in 1..20usize) {
        let strings = words.iter().map(|word| (Header::Bulk(word.len()), &word[..]));
        let expected = Vec::from_iter([(Header::Array(words.len()), &[][..])].into_iter().chain(strings));
        let bytes = resp::command(&words);
        prop_assert_eq!(in_pieces(&bytes, piece_len, resp::take), expected);
    }

    #[test]
    fn messages_keep_their_bodies_in_each_split(messages in vec((any::<u8>(), word()), 0..5), piece_len in 1..20usize) {
        let expected = Vec::from_iter(messages.iter().map(|(kind, body)| (*kind, &body[..])));
        let bytes = Vec::from_iter(expected.iter().flat_map(|(kind, body)| postgres::message(*kind, body)));
        prop_assert_eq!(in_pieces(&bytes, piece_len, postgres::take), expected);
    }
}
