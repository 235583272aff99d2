use std::sync::Arc;

use decoders::Session;
use decoders::mysql_wire::Capabilities;

use super::*;

/// A database, its log and its journal. `fixtures/make.py` writes them.
const WITH_WAL: [&[u8]; 3] = [include_bytes!("../fixtures/wal.db"), include_bytes!("../fixtures/wal.db-wal"), &[]];
const WITH_JOURNAL: [&[u8]; 3] =
    [include_bytes!("../fixtures/delete.db"), &[], include_bytes!("../fixtures/delete.db-journal")];

fn lines(rows: &[Row]) -> Vec<String> {
    let cell = |Cell { column, value }: &Cell| format!(" {column}={}", value.as_deref().unwrap_or("NULL"));
    let cells = |cells: &[Cell]| String::from_iter(cells.iter().map(cell));
    let line = |row: &Row| {
        format!("{}{} |{}{}", row.table, cells(&row.key), cells(&row.values), if row.expires { " expires" } else { "" })
    };
    rows.iter().map(line).collect()
}

fn all(contents: &Contents) -> Vec<String> {
    lines(&contents.without(&Contents::default()))
}

fn sqlite([database, wal, journal]: [&[u8]; 3], cache: &Cache) -> Result<Vec<String>, ReadError> {
    read_sqlite(database, wal, journal, cache).map(|contents| all(&contents))
}

#[test]
fn sqlite_has_only_its_committed_rows() {
    let rows = sqlite(WITH_WAL, &Cache::default()).unwrap();
    let first = [
        "a \"b id=-7 | t=é r=1.5 later=it's",
        "a \"b id=300 | t=\\x00ff r=NULL later=it's",
        "log | line=same",
        "log | line=same",
        &format!("log | line={}", "x".repeat(1200)),
        "pairs a=1 b=-1 | v=value of a pair",
    ];
    assert_eq!(rows[..6], first);
    assert_eq!(rows.len(), 45);
    assert_eq!(sqlite(WITH_JOURNAL, &Cache::default()), Ok(rows.clone()));
    assert_ne!(sqlite([WITH_JOURNAL[0], &[], &[]], &Cache::default()), Ok(rows));
    assert_eq!(sqlite([&[]; 3], &Cache::default()), Ok(Vec::new()));
    assert_eq!(sqlite([b"no database", &[], &[]], &Cache::default()), Err(ReadError::Malformed));
}

#[test]
fn damaged_file_of_sqlite_has_the_same_result_with_any_cache() {
    let shared = Cache::default();
    for (files, index) in [(WITH_JOURNAL, 0), (WITH_JOURNAL, 2), (WITH_WAL, 1)] {
        for at in (0..files[index].len()).filter(|at| *at < 32 || at % 512 < 12 || at % 23 == 0) {
            let (mut damaged, mut files) = (files[index].to_vec(), files);
            damaged[at] ^= [0x01, 0x80, 0xff][at % 3];
            files[index] = &damaged[..if at % 5 == 0 { at } else { damaged.len() }];
            assert_eq!(sqlite(files, &shared), sqlite(files, &Cache::default()), "{index} {at}");
        }
    }
}

/// Feeds the responses byte by byte. Returns the result if there is one, and the number of requests.
fn read(session: &Session, cache: &Arc<Cache>, responses: &[u8]) -> (Option<Result<Contents, ReadError>>, usize) {
    let (mut reader, mut count) = (Reader::start(session, cache.clone()).0, 1);
    for byte in responses {
        match reader.hear(&[*byte]) {
            Progress::Waiting => {}
            Progress::Send(_) => count += 1,
            Progress::Done(result) => return (Some(result), count),
        }
    }
    (None, count)
}

fn servers_of_sql() -> [Session; 2] {
    [
        Session::Postgres { user: String::new(), database: String::new() },
        Session::Mysql { user: String::new(), capabilities: Capabilities::default() },
    ]
}

/// Returns the responses to the preparation, and then results. Commas part their rows, spaces their fields, and `-` is `NULL`.
fn responses(session: &Session, results: &[&str]) -> Vec<u8> {
    let is_mysql = matches!(session, Session::Mysql { .. });
    let frame = |kind: u8, body: &[u8]| match is_mysql {
        true => [&(body.len() as u32).to_le_bytes(), body].concat(),
        false => [&[kind][..], &(body.len() as u32 + 4).to_be_bytes(), body].concat(),
    };
    let field = |text: &str| match (is_mysql, text) {
        (true, "-") => vec![0xfb],
        (true, _) => [&[text.len() as u8], text.as_bytes()].concat(),
        (false, "-") => vec![0xff; 4],
        (false, _) => [&(text.len() as u32).to_be_bytes(), text.as_bytes()].concat(),
    };
    let (mut bytes, end) = (frame(b'Z', &[0; 7]).repeat(if is_mysql { 4 } else { 2 }), frame(b'Z', b"\xfe\0\0\0\0"));
    for result in results {
        if is_mysql {
            bytes.extend([frame(0, b"\x01"), frame(0, b"\x03def"), end.clone()].concat());
        }
        for row in result.split(", ") {
            let count = if is_mysql { Vec::new() } else { vec![0, row.split(' ').count() as u8] };
            bytes.extend(frame(b'D', &Vec::from_iter(count.into_iter().chain(row.split(' ').flat_map(field)))));
        }
        bytes.extend(&end);
    }
    bytes
}

const TABLES: &str = "app t 1 0 3 16384, other log 0 0 0 0";
const COLUMNS: &str = "app t v text 0 0, app view v text 0 0, other log line text 0 0, app t id int 1 0";

#[test]
fn server_of_sql_sends_only_the_buckets_that_the_cache_lacks() {
    for session in servers_of_sql() {
        let cache = Arc::default();
        let read = |rest: &[&str]| {
            let (result, count) = read(&session, &cache, &responses(&session, &[&[TABLES, COLUMNS], rest].concat()));
            (result.unwrap().unwrap(), count)
        };
        let (first, _) = read(&["0 0 2 77, 1 0 1 5", "0 a 1, 0 - 2", "0 x"]);
        assert_eq!(all(&first), ["other.log | line=x", "t id=1 | v=a", "t id=2 | v=NULL"]);
        let (same, count) = read(&["0 0 2 77, 1 0 1 5"]);
        assert_eq!((all(&same), count), (all(&first), 2));
        let (later, _) = read(&["0 0 2 77, 1 0 3 15", "0 x, 0 x, 0 x"]);
        assert_eq!(lines(&later.without(&first)), ["other.log | line=x"; 2]);
        assert_eq!(first.without(&later), []);
    }
}

#[test]
fn server_of_sql_gives_no_part_of_its_data() {
    for session in servers_of_sql() {
        let error = |bytes: &[u8]| read(&session, &Arc::default(), bytes).0.and_then(Result::err);
        for (results, expected) in [
            (&["app t 1 0 0 300000000"][..], ReadError::TooLarge),
            (&[TABLES, COLUMNS, "0 0 1000001 7"], ReadError::TooLarge),
            (&[TABLES, COLUMNS, "1 0 2 7", "0 x"], ReadError::Malformed),
        ] {
            assert_eq!(error(&responses(&session, results)), Some(expected));
        }
        let refusal: &[u8] = match session {
            Session::Mysql { .. } => b"\x0b\0\0\x01\xff\x76\x04#42000no",
            _ => b"E\0\0\0\x09Mno\0\0",
        };
        assert_eq!(error(refusal), Some(ReadError::Refused("no".to_owned())));
    }
}

fn packed(strings: &[&[u8]]) -> Vec<u8> {
    let string = |it: &&[u8]| [&[0xd9, it.len() as u8], *it].concat();
    [0xdc, 0, strings.len() as u8].into_iter().chain(strings.iter().flat_map(string)).collect()
}

fn reply_of_redis(content: &[u8]) -> Vec<u8> {
    [format!("+OK\r\n*2\r\n$40\r\n{}\r\n${}\r\n", "1f".repeat(20), content.len()).as_bytes(), content, b"\r\n"].concat()
}

fn chunk_of_redis() -> Vec<u8> {
    let entry = packed(&[b"a", b"1"]);
    let rows: [[&[u8]; 4]; 4] = [
        [b"0 expires string", b"user:7:name", b"", b"\xff"],
        [b"2 keeps zset", b"rank:all", b"me", b"1.5"],
        [b"0 keeps list", b"jobs", b"", b"a"],
        [b"0 keeps stream", b"log", b"", &entry],
    ];
    packed(rows.as_flattened())
}

#[test]
fn redis_has_a_row_for_each_element_and_need_not_send_it_twice() {
    let (session, cache) = (Session::Redis { login: b"AUTH a\r\n".to_vec() }, Arc::default());
    let expected = [
        "jobs | key=jobs value=a",
        "log | key=log a=1",
        "rank key=db2:rank:all member=me | score=1.5",
        "user:#:name key=user:7:name | value=\\xff expires",
    ];
    for content in [chunk_of_redis(), Vec::new()] {
        assert_eq!(all(&read(&session, &cache, &reply_of_redis(&content)).0.unwrap().unwrap()), expected);
    }
    assert!(Reader::start(&session, cache).1.ends_with(b"1f1f\r\n"));
}

#[test]
fn damaged_response_gives_no_further_rows() {
    let results = [TABLES, COLUMNS, "0 0 2 77, 1 0 2 5", "0 a 1, 0 - 2", "0 x, 0 y"];
    let of_sql = servers_of_sql().map(|session| (responses(&session, &results), session));
    let of_redis = (reply_of_redis(&chunk_of_redis()), Session::Redis { login: b"AUTH a\r\n".to_vec() });
    for (bytes, session) in of_sql.into_iter().chain([of_redis]) {
        for (at, mask) in (0..bytes.len()).flat_map(|at| [(at, 0x01), (at, 0xff)]) {
            let mut damaged = bytes.clone();
            damaged[at] ^= mask;
            let contents = read(&session, &Arc::default(), &damaged).0.and_then(Result::ok).unwrap_or_default();
            assert!(all(&contents).len() <= 4, "{session:?} {at}");
        }
    }
}
