//! The rules of the client, against scripted servers.

use std::sync::atomic::{AtomicUsize, Ordering};

use super::*;
use crate::scripted::{Peer, Scripted, off, patient};

const PRIMARY: &str = "*3\r\n$6\r\nmaster\r\n:0\r\n*0";
const REPLICA: &str = "*5\r\n$5\r\nslave\r\n$2\r\ndb\r\n:6379\r\n$9\r\nconnected\r\n:0";
/// In place of a reply, the server closes the connection.
const CLOSE: &str = "";

const GET: Operation<'_> = Operation::Get { key: "x" };
const PUT: Operation<'_> = Operation::Put { key: "x", value: "a" };
const SWAP: Operation<'_> = Operation::Swap { key: "x", from: "a", to: "b" };

/// Starts a server that notes each command. A rule has the start of a command, and its replies in turn, of which the last one repeats.
/// Without a rule, the server is a primary that answers `OK`.
fn server(rules: &[(&str, &[&str])]) -> Scripted {
    let defaults = [("ROLE", &[PRIMARY][..]), ("", &["+OK"])];
    let rules = Vec::from_iter(rules.iter().chain(&defaults).map(|(start, replies)| {
        (start.to_string(), Vec::from_iter(replies.iter().map(|it| it.to_string())), AtomicUsize::new(0))
    }));
    Scripted::start("db1", move |peer| {
        loop {
            let command = command(peer)?;
            let (_, replies, uses) = rules.iter().find(|(start, ..)| command.starts_with(start))?;
            peer.note(command);
            let reply = &replies[uses.fetch_add(1, Ordering::Relaxed).min(replies.len() - 1)];
            (reply != CLOSE).then(|| peer.send(reply.replace("SELF", &peer.address.to_string()) + "\r\n"))??;
        }
    })
}

fn command(peer: &mut Peer) -> Option<String> {
    let count = |peer: &mut Peer| peer.take_line()?[1..].parse::<usize>().ok();
    let words = (0..count(peer)?).map(|_| {
        let size = count(peer)?;
        String::from_utf8(peer.take(size + 2)?[..size].to_vec()).ok()
    });
    Some(words.collect::<Option<Vec<_>>>()?.join(" "))
}

fn client(url: &str, servers: &[&Server]) -> Redis {
    let servers = Servers::new(servers.iter().copied().cloned().collect());
    Redis::new(Settings::new(&url.parse().unwrap()).unwrap(), Model::Map, servers)
}

fn plain(server: &Scripted) -> Redis {
    client("redis://db", &[&server.server])
}

/// Returns the line for the harness.
fn answer(client: &mut Redis, operation: &Operation<'_>) -> String {
    let line = client.call(operation, patient()).and_then(|output| output.line(Model::Map));
    line.unwrap_or_else(|failure| failure.of_operation().to_string())
}

#[track_caller]
fn assert_answers(client: &mut Redis, operation: &Operation<'_>, start: &str) {
    let answer = answer(client, operation);
    assert!(answer.starts_with(start), "{operation:?}: expected {start:?}; received {answer:?}");
}

/// Takes the commands that a server has received, except the checks of its role.
fn heard(server: &Scripted) -> String {
    Vec::from_iter(server.notes().into_iter().filter(|command| command != "ROLE")).join("; ")
}

#[track_caller]
fn assert_denies(mut client: Redis, part: &str) {
    let result = client.prepare(patient());
    assert!(matches!(&result, Err(Failure::Denied(text)) if text.contains(part)), "{part}: {result:?}");
}

#[test]
fn each_operation_is_one_command() {
    for (operation, command, reply, expected) in [
        (GET, "GET squall:x", "$3\r\na\r\n", r#"ok "a\r\n""#),
        (GET, "GET squall:x", "$-1", "ok null"),
        (Operation::Put { key: "x", value: "é\r\nDEL y" }, "SET squall:x é\r\nDEL y", "+OK", "ok"),
        (Operation::Append { key: "x", value: "a" }, "APPEND squall:x a", ":1", "ok"),
        (Operation::Delete { key: "x" }, "DEL squall:x", ":0", "ok"),
        (Operation::Count, "GET squall:counter", "$-1", "ok 0"),
        (Operation::Count, "GET squall:counter", "$2\r\n-3", "ok -3"),
        (Operation::Increase(-2), "INCRBY squall:counter -2", ":5", "ok"),
        (Operation::IncreaseAndCount(2), "INCRBY squall:counter 2", ":5", "ok 5"),
        (Operation::Elements, "SMEMBERS squall:set", "*2\r\n$2\r\n10\r\n$1\r\n9", "ok [9,10]"),
        (Operation::Has(4), "SISMEMBER squall:set 4", ":0", "ok false"),
        (Operation::Add(4), "SADD squall:set 4", ":1", "ok"),
        (Operation::Remove(4), "SREM squall:set 4", ":0", "ok"),
        (Operation::Send { key: 1, message: 7 }, "RPUSH squall:messages:1 7", ":1", "ok"),
    ] {
        let db = server(&[(command, &[reply])]);
        assert_eq!((answer(&mut plain(&db), &operation), heard(&db)), (expected.into(), command.into()));
    }
}

#[test]
fn only_a_refusal_rejects_a_write_and_no_write_is_repeated() {
    let refusals = "BUSY CLUSTERDOWN LOADING MASTERDOWN MISCONF NOAUTH NOPERM NOREPLICAS OOM READONLY TRYAGAIN";
    let refusals = refusals.split(' ').map(|code| (format!("-{code} for a reason"), "rejected"));
    let doubts = ["-ERR disk", "-TIMEOUT", "-BUSYKEY x", "-OOMPH", "-MOVED", CLOSE].map(|it| (it.into(), "unknown"));
    for (reply, expected) in refusals.chain(doubts) {
        let db = server(&[("SET", &[&reply])]);
        assert_answers(&mut plain(&db), &PUT, expected);
        assert_eq!(heard(&db), "SET squall:x a");
    }
    assert_answers(&mut plain(&server(&[("ROLE", &[CLOSE]), ("DEL", &[CLOSE])])), &PUT, "rejected");
}

#[test]
fn a_reply_outside_of_the_protocol_or_its_limits_is_garbage() {
    let deep = "*1\r\n".repeat(10_000);
    let wide = "*1000000\r\n*1000000";
    for reply in ["?", "\r\n", ":x", ":1", "$-2", "$1\r\nabc", "$99999999999", "*-2", &deep, wide, "-WRONGTYPE a"] {
        assert_answers(&mut plain(&server(&[("GET", &[reply])])), &GET, "garbage db1:");
    }
    assert_answers(&mut plain(&server(&[("GET", &["+ten"])])), &Operation::Count, "garbage");
    assert_answers(&mut plain(&server(&[("SET", &["+QUEUED"])])), &PUT, "garbage");
}

#[test]
fn a_swap_sets_only_within_a_transaction() {
    let (start, set) = ("WATCH squall:x; GET squall:x; MULTI", "SET squall:x b; EXEC");
    let (once, done, abort) = (format!("{start}; {set}"), "*1\r\n+OK", "-EXECABORT Transaction discarded");
    for (values, multi, queued, results, expected, commands) in [
        (&["+a"][..], "+OK", "+QUEUED", &[done][..], "ok true", once.clone()),
        (&["$-1"], "+OK", "", &[""], "ok false", format!("{start}; DISCARD")),
        // A conflict does not show that the value has changed.
        (&["+a"], "+OK", "+QUEUED", &["*-1", done], "ok true", format!("{once}; {once}")),
        (&["+a", "+c"], "+OK", "+QUEUED", &["*-1"], "ok false", format!("{once}; {start}; DISCARD")),
        (&["+a"], "+OK", "+QUEUED", &["*-1"], "rejected", [once.as_str(); TRIES_MAX].join("; ")),
        (&["+a"], "-ERR unknown command", "", &[""], "rejected", start.into()),
        (&["+a"], "+OK", "-ERR anything", &[abort], "rejected", once.clone()),
        (&["+a"], "+OK", "+QUEUED", &["*1\r\n-ERR anything"], "unknown", once.clone()),
        (&["+a"], "+OK", "+QUEUED", &[CLOSE], "unknown", once.clone()),
    ] {
        let db = server(&[("GET", values), ("MULTI", &[multi]), ("SET", &[queued]), ("EXEC", results)]);
        assert_answers(&mut plain(&db), &SWAP, expected);
        assert_eq!(heard(&db), commands);
    }
}

#[test]
fn a_replica_answers_only_a_read_that_names_it() {
    let (mut old, (spare, _port)) = (server(&[("ROLE", &[REPLICA]), ("GET", &["+old"]), ("SM", &["*0"])]), off("db3"));
    old.server.name = "db2".into();
    let new = server(&[("GET", &["+new"])]);
    for first in 0..3 {
        let mut client = client("redis://db", &[&old.server, &spare, &new.server]);
        (0..first).for_each(|_| drop(client.servers.find(patient(), Ok)));
        assert_answers(&mut client, &GET, r#"ok "new""#);
        assert_answers(&mut client, &Operation::ElementsAt("db2"), "ok []");
    }
    assert!(!heard(&new).contains("SMEMBERS"));

    let demoted = server(&[("ROLE", &[PRIMARY, PRIMARY, REPLICA]), ("GET", &["+old"])]);
    let mut client = plain(&demoted);
    assert_answers(&mut client, &GET, "ok");
    for operation in [GET, SWAP, PUT] {
        assert!(answer(&mut client, &operation).ends_with("is a replica"));
    }
}

#[test]
fn a_user_needs_the_role_only_to_choose_among_servers() {
    let db = server(&[("ROLE", &["-NOPERM this user has no permissions to run the 'role' command"])]);
    assert_answers(&mut plain(&db), &GET, "ok");
    assert_denies(client("redis://db", &[&db.server, &db.server]), "'role'");
    let proxy = server(&[("ROLE", &["-ERR unknown command 'ROLE'"])]);
    assert_answers(&mut client("redis://db", &[&proxy.server, &proxy.server]), &GET, "ok");
}

#[test]
fn moved_lasts_and_ask_does_not() {
    let owner = server(&[]);
    let port = owner.server.address.port();
    // The only node of the URL is a replica, which leaves the host out.
    let entry = server(&[("ROLE", &[REPLICA]), ("", &[&format!("-MOVED 7 :{port}")])]);
    let mut client = plain(&entry);
    (0..2).for_each(|_| assert_answers(&mut client, &PUT, "ok"));
    assert_eq!(heard(&entry), "GET squall:x; SET squall:x a");
    assert_eq!(heard(&owner), "SET squall:x a; SET squall:x a");

    let source = server(&[("SET", &[&format!("-ASK 7 {}", owner.server.address), "+OK"])]);
    let mut client = plain(&source);
    (0..2).for_each(|_| assert_answers(&mut client, &PUT, "ok"));
    assert_eq!(heard(&owner), "ASKING; SET squall:x a");

    assert_answers(&mut plain(&server(&[("SET", &["-MOVED 7 SELF"])])), &PUT, "rejected");
    assert_answers(&mut plain(&server(&[("SET", &["-MOVED 7 nowhere"])])), &PUT, "garbage");
}

#[test]
fn each_new_connection_asks_a_sentinel_which_may_demand_the_password() {
    let (old, new) = (server(&[("SET", &["+OK", "-READONLY"])]), server(&[]));
    let [first, second] = [&old, &new].map(|db| format!("*2\r\n+127.0.0.1\r\n+{}", db.server.address.port()));
    let sentinel = server(&[("SENTINEL", &[&first, "-NOAUTH Authentication required.", &second])]);
    let mut client = client("redis+sentinel://app:secret@db/main/2", &[&sentinel.server]);
    ["ok", "rejected", "ok"].into_iter().for_each(|expected| assert_answers(&mut client, &PUT, expected));
    let question = "SENTINEL get-master-addr-by-name main";
    assert_eq!(heard(&sentinel), format!("{question}; {question}; AUTH app secret; {question}"));
    assert_eq!(new.notes(), ["AUTH app secret", "SELECT 2", "ROLE", "SET squall:x a"]);
}

#[test]
fn a_message_leaves_its_list_only_after_its_delivery() {
    let receive = Operation::Receive { key: 0 };
    let db =
        server(&[("LRANGE", &["*1\r\n+7", CLOSE, "*0"]), ("LREM", &[":1"]), ("LPOP", &["*1\r\n+7", "*-1", CLOSE])]);
    let (read, remove) = ("LRANGE squall:messages:0 0 99", "LREM squall:messages:0 1 7");
    let (mut client, both) = (plain(&db), format!("{remove}; {read}"));
    for (expected, commands) in [("ok [7]", read), ("rejected", &both), ("ok []", &both), ("ok []", read)] {
        assert_answers(&mut client, &receive, expected);
        assert_eq!(heard(&db), commands);
    }

    let settings = Settings { delivers_at_most_once: true, ..client.settings };
    let mut client = Redis::new(settings, Model::Messages, client.servers);
    for expected in ["ok [7]", "ok []", "unknown"] {
        assert_answers(&mut client, &receive, expected);
        assert_eq!(heard(&db), "LPOP squall:messages:0 100");
    }
}

#[test]
fn a_server_that_contradicts_the_url_denies_the_preparation() {
    for (url, command, reply, part) in [
        ("redis://db", "ROLE", "-NOAUTH Authentication required.", "demands a password"),
        ("redis://db", "ROLE", "-DENIED Redis is running in protected mode", "--protected-mode no"),
        ("redis://:a@db", "AUTH", "-WRONGPASS invalid username-password pair", "WRONGPASS"),
        ("redis://:a@db", "AUTH", "-ERR AUTH <password> called without any password", "without any password"),
        ("redis://db/99", "SELECT", "-ERR DB index is out of range", "out of range"),
        ("redis://db", "GET", "-NOPERM no permissions to access one of the keys", "keys"),
        ("redis://db", "ROLE", "*2\r\n+sentinel\r\n*0", "redis+sentinel://"),
        ("redis+sentinel://db/main", "SENTINEL", "*-1", "no primary with the name \"main\""),
        ("redis+sentinel://db/main", "SENTINEL", "-ERR unknown command", "expected a Sentinel"),
    ] {
        assert_denies(client(url, &[&server(&[(command, &[reply])]).server]), part);
    }
    let node = server(&[("CLUSTER INFO", &["+cluster_state:ok"])]);
    assert_denies(Redis { model: Model::Replicated, ..plain(&node) }, "part of a cluster");

    let full = server(&[("AUTH", &["-ERR max number of clients reached"])]);
    assert!(matches!(client("redis://:a@db", &[&full.server]).prepare(patient()), Err(Failure::Rejected(_))));
}

#[test]
fn a_user_who_may_not_write_is_denied() {
    let prepare = |reply| {
        let db = server(&[("SET", &[reply]), ("GET", &["$-1"])]);
        client("redis://app:a@db", &[&db.server]).prepare(patient())
    };
    assert!(matches!(prepare("-NOPERM no permissions to run the 'set' command"), Err(Failure::Denied(_))));
    assert_eq!([prepare("+OK"), prepare("-MOVED 1 db2:6379")], [Ok(()), Ok(())]);
}

#[test]
fn a_path_has_only_a_name_and_a_database() {
    for url in ["redis://db/shop", "redis://db/1/2", "redis://db/-1", "redis+sentinel://db", "redis+sentinel://db/a/b"]
    {
        assert!(Settings::new(&url.parse().unwrap()).is_err(), "{url}");
    }
}

#[test]
fn server_that_hangs_up_at_role_must_take_a_write() {
    let proxy = server(&[("ROLE", &[CLOSE]), ("DEL", &[":0", ":0", "-READONLY now"]), ("GET", &["$-1"])]);
    let mut client = plain(&proxy);
    assert_answers(&mut client, &GET, "ok null");
    for _ in ["the old connection", "a new one"] {
        assert!(answer(&mut client, &GET).ends_with("is a replica"));
    }
}

#[test]
fn data_from_before_the_run_is_a_mistake() {
    for reply in ["+a", "-WRONGTYPE a list"] {
        assert_denies(
            plain(&server(&[("GET squall:z", &[reply]), ("GET", &["$-1"])])),
            "has data at the key `squall:z`",
        );
    }
}
