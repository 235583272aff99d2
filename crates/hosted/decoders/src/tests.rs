use proptest::collection::vec;
use proptest::prelude::*;
use proptest::test_runner::RngSeed;

use super::Side::{Client, Server};
use super::*;

mod mysql;

type Turns = Vec<(Side, Vec<u8>)>;

const PORT: u16 = 7000;

/// Returns the messages of a conversation whose turns come in pieces of these lengths, and whether it is still decoded.
fn decoded(turns: &Turns, lens: &[usize]) -> (Vec<DecodedMessage>, bool) {
    let (mut conversation, mut messages, mut lens) = (ConnectionDecoder::new(PORT), Vec::new(), lens.iter().cycle());
    for (side, bytes) in turns {
        let mut rest = &bytes[..];
        while !rest.is_empty() {
            let piece = rest.split_off(..lens.next().map_or(rest.len(), |len| rest.len().min(*len))).unwrap();
            messages.extend(conversation.hear(*side, piece));
        }
    }
    (messages, conversation.is_decoded())
}

/// Returns a line for each message, without the tags of its name.
fn lines(turns: &Turns) -> Vec<String> {
    let untagged = |name: &str| Vec::from_iter(name.split(' ').filter(|word| !word.starts_with('['))).join(" ");
    let line = |DecodedMessage { role, text, .. }| match role {
        MessageKind::Request { name, .. } => format!("> {} | {text}", untagged(&name)),
        MessageKind::Response { name, .. } => format!("< {} | {text}", untagged(&name)),
        MessageKind::Fatal | MessageKind::Data => text,
    };
    decoded(turns, &[]).0.into_iter().map(line).collect()
}

/// The client has the first turn.
fn turns(texts: &[&str]) -> Turns {
    [Client, Server].into_iter().cycle().zip(texts.iter().map(|text| text.as_bytes().to_vec())).collect()
}

fn http() -> Turns {
    turns(&[
        "POST /v1/accounts/17/deposits?id=4 HTTP/1.1\r\nExpect: 100-continue\r\nContent-Length: 2\r\n\r\n",
        "HTTP/1.1 100 Continue\r\n\r\n",
        "50HEAD /a HTTP/1.1\r\n\r\nGET /jobs/job-1f4-abcd HTTP/1.1\r\n\r\nDELETE /a HTTP/1.1\r\n\r\n",
        "HTTP/1.1 201 Created\r\ncontent-length: 2\r\n\r\nokHTTP/1.1 200 OK\r\nContent-Length: 9\r\n\r\n\
         HTTP/1.1 200 OK\r\nTransfer-Encoding: gzip, chunked\r\n\r\n3\r\none\r\n0\r\nA: b\r\n\r\nHTTP/1.1 204\r\n\r\n",
    ])
}

fn command(words: &str) -> String {
    let strings: String = words.split(' ').map(|word| format!("${}\r\n{word}\r\n", word.len())).collect();
    format!("*{}\r\n{strings}", words.split(' ').count())
}

fn resp() -> Turns {
    turns(&[
        &["MULTI", "ZREM index job-7", "HDEL unacked job-7", "exec", "GET user:17:name"].map(command).concat(),
        "+OK\r\n+QUEUED\r\n+QUEUED\r\n*2\r\n:1\r\n*1\r\n:0\r\n>2\r\n+invalidate\r\n_\r\n$-1\r\n",
        &[&command("EVALSHA 1f 1 jobs ack 17"), "\r\nLPUSH q a\r\n", &command("SUBSCRIBE a b"), "PING\r\n"].concat(),
        &[
            "%1\r\n+a\r\n*0\r\n-ERR no\r\n",
            &["subscribe a", "subscribe b", "message a hi", "pong"].map(command).concat(),
        ]
        .concat(),
    ])
}

fn frames(all: &[(&str, &str)]) -> Vec<u8> {
    let frame = |(kind, body): &(&str, &str)| {
        [kind.as_bytes(), &(body.len() as u32 + 4).to_be_bytes(), body.as_bytes()].concat()
    };
    all.iter().flat_map(frame).collect()
}

fn postgres() -> Turns {
    let (ready, run) = (("Z", "I"), [("B", "\0s1\0"), ("E", "\0"), ("S", "")]);
    let insert = ("P", "s1\0INSERT INTO \"entries\" VALUES ($1, 'a;b')\0");
    let bytes = [
        vec![0, 0, 0, 8, 4, 210, 22, 47],
        b"N".to_vec(),
        frames(&[("", "\0\x03\0\0user\0me\0\0")]),
        frames(&[("R", "\0\0\0\0"), ready]),
        frames(&[("Q", "BEGIN; select * from entries for update\0"), ("Q", "COMMIT\0"), insert, ("S", "")]),
        frames(&[("C", "BEGIN\0"), ("D", "7"), ("C", "SELECT 1\0"), ready, ("C", "COMMIT\0"), ready, ("1", ""), ready]),
        frames(&[("Q", "BEGIN\0"), run[0], run[1], run[2], ("Q", "COMMIT\0")]),
        frames(&[ready, ("E", "SERROR\0Mno such table\0\0"), ready, ("E", "SFATAL\0Mshutting down\0\0")]),
    ];
    [Client, Server].into_iter().cycle().zip(bytes).collect()
}

#[test]
fn each_request_and_its_response_have_a_purpose() {
    let letters = |turns: &Turns| {
        let (mut requests, mut responses) = (String::new(), String::new());
        for DecodedMessage { role, .. } in decoded(turns, &[]).0 {
            match role {
                MessageKind::Request { purpose, .. } => requests.push_str(&format!("{purpose:?}")[..1]),
                MessageKind::Response { purpose, .. } => responses.push_str(&format!("{purpose:?}")[..1]),
                MessageKind::Fatal | MessageKind::Data => {}
            }
        }
        assert!(requests.starts_with(&responses), "{requests} {responses}");
        requests
    };
    let commands = |all: &str| turns(&[&String::from_iter(all.split(", ").map(command))]);
    let queries = |all: &str| {
        let queries = all.split(", ").map(|query| frames(&[("Q", &format!("{query}\0"))]));
        vec![postgres()[2].clone(), (Client, queries.flatten().collect())]
    };
    for (turns, expected) in [
        (http(), "WOOW"),
        (resp(), "WOWWOH"),
        (postgres(), "HOOHOWW"),
        (commands("HELLO 3, CLIENT SETINFO a b, lpop q, LLEN q, JSON.SET a b"), "HHWOW"),
        (
            commands("MULTI, SET a b, DISCARD, MULTI, GET a, EXEC, MULTI, GET a, GET b, GET c, GET d, DEL a, EXEC"),
            "OOW",
        ),
        (queries("SET a = 1, SET a = 1; DELETE FROM t, SELECT 1, BEGIN, UPDATE t SET a = 1, ROLLBACK"), "HHWOOWO"),
    ] {
        assert_eq!(letters(&turns), expected);
    }
}

#[test]
fn http_follows_pipelines_and_each_kind_of_body() {
    let expected = "100 Continue
        > POST /v1/accounts/#/deposits | POST /v1/accounts/17/deposits?id=4
        50
        > HEAD /a | HEAD /a
        > GET /jobs/job-# | GET /jobs/job-1f4-abcd
        > DELETE /a | DELETE /a
        < POST /v1/accounts/#/deposits | 201 Created
        ok
        < HEAD /a | 200 OK
        < GET /jobs/job-# | 200 OK
        one
        < DELETE /a | 204";
    assert_eq!(lines(&http()), Vec::from_iter(expected.lines().map(str::trim)));
}

#[test]
fn resp_follows_transactions_scripts_and_subscriptions() {
    let expected = "> MULTI ZREM index HDEL unacked EXEC | MULTI; ZREM index job-7; HDEL unacked job-7; EXEC
        > GET user:#:name | GET user:17:name
        < MULTI ZREM index HDEL unacked EXEC | 1 0
        invalidate nil
        < GET user:#:name | nil
        > EVALSHA jobs ack | EVALSHA 1f 1 jobs ack 17
        > LPUSH q | LPUSH q a
        > SUBSCRIBE a | SUBSCRIBE a b
        > PING | PING
        < EVALSHA jobs ack | a
        < LPUSH q | ERR no
        < SUBSCRIBE a | subscribe a
        subscribe b
        message a hi
        < PING | pong";
    assert_eq!(lines(&resp()), Vec::from_iter(expected.lines().map(str::trim)));
}

#[test]
fn postgres_tells_the_commit_of_a_write_from_that_of_a_read() {
    let expected = r#"asks for encryption
        no encryption
        > login | login
        < login | ready
        > BEGIN; SELECT entries | BEGIN; select * from entries for update
        > COMMIT | COMMIT
        > prepare INSERT entries | prepare INSERT INTO "entries" VALUES ($1, 'a;b')
        < BEGIN; SELECT entries | BEGIN; SELECT 1
        < COMMIT | COMMIT
        < prepare INSERT entries | ready
        > BEGIN | BEGIN
        > INSERT entries | INSERT INTO "entries" VALUES ($1, 'a;b')
        > COMMIT after INSERT entries | COMMIT
        < BEGIN | ready
        < INSERT entries | ERROR: no such table
        FATAL: shutting down"#;
    assert_eq!(lines(&postgres()), Vec::from_iter(expected.lines().map(str::trim)));
}

#[test]
fn flush_of_postgres_is_a_request() {
    let mut turns = postgres()[..4].to_vec();
    turns.push((Client, frames(&[("P", "s1\0SELECT now()\0"), ("D", "Ss1\0"), ("H", "")])));
    assert_eq!(lines(&turns).last().unwrap(), "> prepare SELECT now | prepare SELECT now()");
}

#[test]
fn name_of_a_statement_has_no_values() {
    let name = |sql: &str| sql::Statement::all(sql.as_bytes(), sql::Dialect::Postgres).remove(0).name;
    let same = ["UPDATE t SET a = 'x y' WHERE id IN (1)", "/* b */ update t set a = NULL where id in (2, 3) -- c"];
    assert_eq!(name(same[0]), name(same[1]));
    assert_ne!(name(same[0]), name("UPDATE t SET b = 1 WHERE id IN (1)"));
}

#[test]
fn tls_upgrades_other_protocols_and_huge_messages_are_opaque() {
    let upgrade = "HTTP/1.1 101 Switching Protocols\r\n\r\n";
    for texts in [
        &["\x16\x03\x01\x02\x00\x01\x00\x01\x7c\x03\x03random bytes"][..],
        &["", "220 the server speaks first\r\n", "GET / HTTP/1.1\r\n\r\n"],
        &["GET /key\n"],
        &["GET / HTTP/1.1\r\nUpgrade: websocket\r\n\r\n", upgrade],
        &["PUT / HTTP/1.1\r\nContent-Length: 1073741824\r\n\r\n"],
        &["*1\r\n$1073741824\r\n"],
        &[&command("PSYNC ? -1")],
        &[&command("PING").repeat(PENDING_MAX + 1)],
        &[&format!("GET /{}", "a".repeat(20_000))],
    ] {
        assert!(!decoded(&turns(texts), &[]).1, "{texts:?}");
    }
    assert!(!decoded(&vec![postgres().remove(0), (Server, b"S".to_vec())], &[]).1);
    assert_eq!([PORT, 6379].map(|port| ConnectionDecoder::new(port).will_decode(Client, b"PING\r\n")), [false, true]);
}

#[test]
fn long_body_is_skipped() {
    let request =
        format!("PUT / HTTP/1.1\r\nContent-Length: 100000\r\n\r\n{}GET / HTTP/1.1\r\n\r\n", "a".repeat(100_000));
    assert_eq!(lines(&turns(&[&request]))[1..], [format!("{}...", "a".repeat(100)), "> GET / | GET /".to_owned()]);
}

/// Replaces, removes and repeats bytes of a valid conversation.
fn damaged(valid: Turns) -> impl Strategy<Value = Turns> {
    let byte = prop_oneof![any::<u8>(), prop::sample::select(&b"\0\x01\xfb\xfe\xff\r\n*$-019;'`\\"[..])];
    vec((any::<prop::sample::Index>(), any::<prop::sample::Index>(), 0..3_usize, byte), 0..effort::effort(4, 12))
        .prop_map(move |edits| {
            let mut turns = valid.clone();
            for (turn, at, kind, byte) in edits {
                let bytes = &mut turn.get_mut(&mut turns).1;
                let at = at.index(bytes.len() + 1);
                let new = if kind == 2 { bytes[at..].to_vec() } else { vec![byte; kind] };
                bytes.splice(at..bytes.len().min(at + 1), new);
            }
            turns
        })
}

fn has_one_result(turns: &Turns, lens: &[usize]) -> Result<(), TestCaseError> {
    let whole = decoded(turns, &[]);
    prop_assert_eq!(&decoded(turns, lens), &whole);
    for DecodedMessage { role, text, writes, .. } in whole.0 {
        prop_assert!(text.len() < 1_000 && writes.len() <= PENDING_MAX, "{text}");
        let name = if let MessageKind::Request { name, .. } | MessageKind::Response { name, .. } = role {
            name
        } else {
            String::new()
        };
        prop_assert!(!name.contains(['"', '`']) && !text.contains('`'), "{name} {text}");
        prop_assert!(name.bytes().chain(text.bytes()).all(|byte| (b' '..=b'~').contains(&byte)), "{name} {text}");
    }
    Ok(())
}

/// `PROPTEST_CASES` and `PROPTEST_RNG_SEED` make the tests a fuzzer.
fn config() -> ProptestConfig {
    let default = ProptestConfig::default();
    let rng_seed = if default.rng_seed == RngSeed::Random { RngSeed::Fixed(1) } else { default.rng_seed };
    ProptestConfig {
        cases: default.cases.max(effort::effort(1, 20_000)),
        rng_seed,
        failure_persistence: None,
        ..default
    }
}

proptest! {
    #![proptest_config(config())]

    #[test]
    fn each_split_of_mysql_gives_the_same_messages(
        turns in prop_oneof![damaged(mysql::conversation(mysql::OLD)), damaged(mysql::conversation(mysql::NEW))],
        lens in vec(1..40_usize, 1..8),
    ) {
        has_one_result(&turns, &lens)?;
    }

    #[test]
    fn each_split_of_http_gives_the_same_messages(turns in damaged(http()), lens in vec(1..40_usize, 1..8)) {
        has_one_result(&turns, &lens)?;
    }

    #[test]
    fn each_split_of_resp_gives_the_same_messages(turns in damaged(resp()), lens in vec(1..40_usize, 1..8)) {
        has_one_result(&turns, &lens)?;
    }

    #[test]
    fn each_split_of_postgres_gives_the_same_messages(turns in damaged(postgres()), lens in vec(1..40_usize, 1..8)) {
        has_one_result(&turns, &lens)?;
    }
}

/// Returns the faults that are possible at the last of some segments.
fn possible(segments: &[(Side, &[u8])]) -> String {
    let mut conversation = ConnectionDecoder::new(PORT);
    for (side, bytes) in segments {
        conversation.hear(*side, bytes);
    }
    let faults = conversation.faults.iter();
    Vec::from_iter(faults.map(|fault| format!("{fault:?}"))).join(" ")
}

#[test]
fn http_fails_only_a_message_that_is_alone_on_its_connection() {
    let get: (Side, &[u8]) = (Client, b"GET /a HTTP/1.1\r\n\r\n");
    let response = |bytes: &'static str| (Server, bytes.as_bytes());
    for (segments, expected) in [
        (vec![get], "Unavailable TooManyRequests"),
        (vec![get, get], ""),
        (vec![get, response("HTTP/1.1 200 OK\r\nContent-Length: 2\r\n\r\nok")], "GatewayTimeout Truncation"),
        (vec![get, response("HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n")], "GatewayTimeout Truncation"),
        (vec![get, response("HTTP/1.1 200 OK\r\nContent-Length: 0\r\n\r\n")], "GatewayTimeout"),
        (vec![get, response("HTTP/1.0 200 OK\r\n\r\nuntil the end")], "GatewayTimeout"),
        (vec![get, response("HTTP/1.1 200 OK\r\n"), response("Content-Length: 2\r\n\r\nok")], ""),
    ] {
        assert_eq!(possible(&segments), expected, "{segments:?}");
    }
}

#[test]
fn redis_refuses_only_whole_commands_that_need_its_data() {
    for (texts, is_refused) in [
        (&["GET a, SET b c"][..], true),
        (&["MULTI, INCR a, EXEC"], true),
        (&["GET a", "+x\r\n", "GET b"], true),
        (&["GET a", "", "GET b"], false),
        (&["GET a, PUBLISH b c"], false),
        (&["PING"], false),
        (&["MULTI, INCR a", "+OK\r\n+QUEUED\r\n", "EXEC"], false),
        (&["WATCH a", "+OK\r\n", "MULTI, INCR a, EXEC"], false),
    ] {
        let bytes = |(at, text): (usize, &&str)| match at % 2 {
            0 => (Client, String::from_iter(text.split(", ").map(command))),
            _ => (Server, (*text).to_owned()),
        };
        let turns = Vec::from_iter(texts.iter().enumerate().map(bytes));
        let segments = Vec::from_iter(turns.iter().map(|(side, text)| (*side, text.as_bytes())));
        assert_eq!(possible(&segments).contains("Loading"), is_refused, "{texts:?}");
    }
}

#[test]
fn replica_and_full_redis_refuse_only_what_the_real_ones_do() {
    // The first word of each reply.
    let replies = |fault, commands: &str| {
        let segment = String::from_iter(commands.split(", ").map(command));
        let reply = InjectedBytes::of(fault, segment.as_bytes(), false).map(|it| it.reply).unwrap_or_default();
        Vec::from_iter(str::from_utf8(&reply).unwrap().lines().filter_map(|it| it.split(' ').next())).join(" ")
    };
    for (commands, of_replica, of_full) in [
        ("set a 1", "-READONLY", "-OOM"),
        ("EVALSHA 1f 0", "-READONLY", "-OOM"),
        ("LPOP a", "-READONLY", ""),
        ("INCR a, EXPIRE a 9", "-READONLY -READONLY", ""),
        ("GET a", "", ""),
        ("SET a 1, PUBLISH b c", "", ""),
        ("MULTI, GET a, DEL a, EXEC", "+OK +QUEUED -READONLY -EXECABORT", "+OK -OOM -OOM -EXECABORT"),
        ("MULTI, EVALSHA 1f 0, EXEC", "", "+OK -OOM -EXECABORT"),
        ("MULTI, EXEC", "", ""),
        ("MULTI, SET a 1", "", ""),
    ] {
        let both = [sim::DependencyFault::ReadOnly, sim::DependencyFault::OutOfMemory];
        assert_eq!(both.map(|fault| replies(fault, commands)), [of_replica, of_full], "{commands}");
    }
}

#[test]
fn request_to_redis_has_its_shortest_expiry() {
    for (commands, expected_ms) in [
        ("set lock me nx px 1500", Some(1_500)),
        ("SETEX a 30 b", Some(30_000)),
        ("GETEX a EX 2", Some(2_000)),
        ("MULTI, EXPIRE a 9, PEXPIRE b 20, INCR c, EXEC", Some(20)),
        ("SET EX 5", None),
        ("EXPIRE a 0", None),
    ] {
        let (messages, _) = decoded(&turns(&[&String::from_iter(commands.split(", ").map(command))]), &[]);
        assert_eq!(messages[0].expiry, expected_ms.map(Duration::from_millis), "{commands}");
    }
}

#[test]
fn script_can_fail_only_at_its_first_write() {
    for (text, expected) in [
        ("redis.call('get', 'a') return rcall( \"SET\", 'a', 1)", "[ReadOnly, OutOfMemory]"),
        ("redis.call('del', 'a') redis.call('set', 'a', 1)", "[ReadOnly]"),
        ("return redis.call('get', 'set')", "[]"),
        ("redis.pcall('set', 'a', 1)", "[]"),
    ] {
        let errors = Script::of_text(text.as_bytes()).errors.unwrap();
        assert_eq!(format!("{:?}", Vec::from_iter(errors.iter())), expected, "{text}");
    }
    assert_eq!(Script::of_text(b"return 1").digest, "e0e1f9fabfc9d4800c877a703b823ac0578ff8db");
}

#[test]
fn postgres_cancels_any_first_query_and_deadlocks_only_a_write_on_a_primary() {
    let (primary, update) = ("in_hot_standby\0off\0", ("Q", "UPDATE t SET a = 1\0"));
    let extended = [("P", "\0DELETE FROM t\0"), ("B", "\0\0"), ("E", "\0"), ("S", "")];
    for (status, request, expected) in [
        (primary, &[update][..], "Shutdown Deadlock Cancellation"),
        (primary, &extended, "Shutdown Deadlock Cancellation"),
        (primary, &[("Q", "SELECT 1\0")], "Shutdown Cancellation"),
        (primary, &[("Q", "COMMIT\0")], "Shutdown"),
        (primary, &[("Q", "BEGIN; UPDATE t SET a = 1\0")], "Shutdown"),
        (primary, &[("Q", "INSERT INTO t VALUES (1)\0")], "Shutdown Cancellation"),
        (primary, &[update, update], ""),
        ("in_hot_standby\0on\0", &[("Q", "SELECT 1\0")], "Shutdown Cancellation"),
        ("in_hot_standby\0on\0", &[update], "Shutdown Cancellation"),
        ("crdb_version\0v1\0", &[update], "Shutdown"),
    ] {
        let (login, welcome) = (frames(&[("", "\0\x03\0\0user\0me\0\0")]), frames(&[("S", status), ("Z", "I")]));
        assert_eq!(possible(&[(Client, &login)]), "");
        assert_eq!(
            possible(&[(Client, &login), (Server, &welcome), (Client, &frames(request))]),
            expected,
            "{request:?}"
        );
    }
    let (login, ready) = (frames(&[("", "\0\x03\0\0user\0me\0\0")]), frames(&[("S", primary), ("Z", "I")]));
    for (before, expected) in
        [("BEGIN\0", "Shutdown Cancellation"), ("BEGIN; DELETE FROM t\0", "Shutdown Deadlock Cancellation")]
    {
        let [before, insert] = [before, "INSERT INTO t VALUES (1)\0"].map(|sql| frames(&[("Q", sql)]));
        let turns = [&login, &ready, &before, &ready, &insert].map(Vec::as_slice);
        assert_eq!(possible(&Vec::from_iter([Client, Server].into_iter().cycle().zip(turns))), expected);
    }
}

/// Returns the committed writes of a conversation.
fn writes(turns: &Turns) -> String {
    let all = decoded(turns, &[]).0.into_iter().flat_map(|message| message.writes);
    Vec::from_iter(all.map(|it| format!("{} {}", it.verb, it.object))).join(", ")
}

#[test]
fn write_of_redis_counts_unless_it_fails() {
    for (commands, replies, expected) in [
        ("RPUSH jobs:7 a;GET n", ":1;$-1", "RPUSH jobs:#"),
        ("DEL a;DEL a b;RENAME a b", ":0;:1;+OK", "DEL a, DEL , RENAME "),
        ("RPUSH q a;EVAL s 0", "-LOADING;$-1", "EVAL "),
        ("MULTI;LRANGE q 0 9;LPOP q;INCR n;EXEC", "+OK;+QUEUED;+QUEUED;+QUEUED;*3;*2;:0;:0;-WRONGTYPE;:1", "INCR n"),
        ("MULTI;INCR n;EXEC", "+OK;+QUEUED;*-1", ""),
        ("MULTI;INCR n;DISCARD", "+OK;+QUEUED;+OK", ""),
    ] {
        let (commands, replies) =
            (String::from_iter(commands.split(';').map(command)), replies.replace(';', "\r\n") + "\r\n");
        assert_eq!(writes(&turns(&[&commands, &replies])), expected, "{commands:?}");
    }
}

#[test]
fn write_of_postgres_counts_with_its_commit() {
    const INSERT: (&str, &str, &str) = ("INSERT INTO public.a VALUES (1), (2)", "INSERT 0 2", "T");
    const BEGIN: (&str, &str, &str) = ("BEGIN", "BEGIN", "T");
    const COMMIT: (&str, &str, &str) = ("COMMIT", "COMMIT", "I");
    let back = [("SAVEPOINT s", "SAVEPOINT", "T"), INSERT, ("ROLLBACK TO SAVEPOINT s", "ROLLBACK", "T")];
    for (queries, expected) in [
        (&[BEGIN, INSERT][..], ""),
        (&[BEGIN, INSERT, COMMIT], "INSERT a"),
        (&[BEGIN, INSERT, ("SELECT 1/0", "", "E"), ("COMMIT", "ROLLBACK", "I")], ""),
        (&[BEGIN, INSERT, back[0], back[1], back[2], COMMIT], "INSERT a"),
        (&[BEGIN, INSERT, ("COMMIT", "", "I")], ""),
        (&[("INSERT INTO a VALUES (1) ON CONFLICT (k) DO UPDATE SET v = 1", "INSERT 0 1", "I")], "INSERT a"),
        (&[("DELETE FROM \"a\" WHERE k IN (SELECT k FROM a LIMIT 1 FOR UPDATE)", "DELETE 1", "I")], "DELETE a"),
        (&[("WITH x AS (INSERT INTO a VALUES (1)) DELETE FROM b WHERE k", "DELETE 4", "I")], "INSERT a, DELETE b"),
    ] {
        let mut turns = postgres()[2..4].to_vec();
        for (sql, tag, status) in queries {
            let result = if tag.is_empty() { ("E", "SERROR\0Mno\0\0") } else { ("C", &*format!("{tag}\0")) };
            turns.extend([(Client, frames(&[("Q", &format!("{sql}\0"))])), (Server, frames(&[result, ("Z", status)]))]);
        }
        assert_eq!(writes(&turns), expected, "{queries:?}");
    }
}

#[test]
fn suspended_portal_has_written_once() {
    let mut turns = postgres()[2..4].to_vec();
    let execute =
        [("P", "\0INSERT INTO a VALUES ($1) RETURNING k\0"), ("B", "\0\0"), ("E", "\0"), ("E", "\0"), ("S", "")];
    turns.extend([
        (Client, frames(&execute)),
        (Server, frames(&[("D", "7"), ("s", ""), ("C", "INSERT 0 1\0"), ("Z", "I")])),
    ]);
    assert_eq!(writes(&turns), "INSERT a");
}

#[test]
fn recorded_message_of_http_has_its_headers_and_the_beginning_of_its_body() {
    let message = b"HTTP/1.1 200 OK\r\nA: 1\r\nTransfer-Encoding: chunked\r\na:2 \r\n\r\n4\r\nA: 3\r\n9\r\ncut";
    assert_eq!(Vec::from_iter(header(message, "a")), [b"1", b"2"]);
    assert_eq!(&*body(message), b"A: 3cut");
    assert_eq!(&*body(b"POST / HTTP/1.1\r\n\r\nplain"), b"plain");
    assert_eq!(&*body(b"POST / HTTP/1.1\r\nA"), b"");
}

fn after(turns: &[(Side, Vec<u8>)]) -> ConnectionDecoder {
    let mut conversation = ConnectionDecoder::new(PORT);
    turns.iter().for_each(|(side, bytes)| _ = conversation.hear(*side, bytes));
    conversation
}

#[test]
fn session_of_postgres_exists_only_between_requests() {
    let ready = &postgres()[2..4];
    assert_eq!(after(&ready[..1]).session(), None);
    assert_eq!(after(ready).session(), Some(Session::Postgres { user: "me".to_owned(), database: "me".to_owned() }));
    for bytes in [b"Q".to_vec(), frames(&[("Q", "END\0")]), frames(&[("P", "\0END\0")]), frames(&[("X", "")])] {
        assert_eq!(after(&[ready, &[(Client, bytes)]].concat()).session(), None);
    }
}

#[test]
fn session_of_redis_has_the_accepted_login_and_does_not_print_it() {
    for (sent, reply, login) in [
        ("AUTH secret", "+OK\r\n", command("AUTH secret")),
        ("HELLO 3 auth me secret SETNAME a", "%0\r\n", command("AUTH me secret")),
        ("AUTH secret", "-ERR no password is set\r\n", String::new()),
    ] {
        let session = after(&turns(&[&command(sent), reply])).session().unwrap();
        assert_eq!(format!("{session:?}"), "Redis { .. }");
        assert!(session == Session::Redis { login: login.into_bytes() }, "{sent}");
    }
}

#[test]
fn wording_of_a_body_has_its_codes_but_no_ids_or_times() {
    for (one, other, is_same) in [
        (r#"{"id":"a81f","at":"2024-01-02T10:30:05"}"#, r#"{"id":"9b2c","at":"2024-01-02T10:31:07"}"#, true),
        (r#"{"done":1,"failed":0}"#, r#"{"done":0,"failed":1}"#, false),
        (r#"{"message":"成功"}"#, r#"{"message":"失败"}"#, false),
    ] {
        assert_eq!(wording(one.as_bytes()).eq(wording(other.as_bytes())), is_same, "{one}");
    }
}

#[test]
fn request_names_its_tables_or_its_keys() {
    let objects = |port, parts: &[&[u8]]| {
        let mut decoder = ConnectionDecoder::new(port);
        let last = parts.iter().flat_map(|bytes| decoder.hear(Side::Client, bytes)).last().unwrap();
        Vec::from_iter(last.objects).join(" ")
    };
    let sql = b"SELECT 1 FROM app.\"Notes\" n JOIN folders ON true WHERE id IN (SELECT id FROM pins)\0";
    let query = [b"Q", &(sql.len() as u32 + 4).to_be_bytes()[..], sql].concat();
    assert_eq!(objects(5432, &[b"\0\0\0\x10\0\x03\0\0user\0a\0\0", &query]), "folders notes pins");
    assert_eq!(objects(6379, &[b"GET a\r\nMULTI\r\nINCR b:7\r\nDEL c d\r\nEXEC\r\n"]), "b:# c d");
    assert_eq!(objects(6379, &[b"EVAL script 1 key argument\r\n"]), "key");
}
