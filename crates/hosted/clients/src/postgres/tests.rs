use std::time::Duration;

use super::*;
use crate::Server;
use crate::scripted::{Peer, Scripted, off, patient};

const SHOW: &str = "SHOW transaction_read_only";

#[test]
fn values_travel_as_parameters_and_commit_travels_alone() {
    let db = database("db1", |_| None);
    assert_eq!(call(&mut client(Model::Map, &[&db]), "put x ');--"), "ok");
    let notes = db.notes();
    assert!(notes[1].starts_with("BEGIN | ") && notes[1].ends_with("= excluded.value <x> <');-->"), "{notes:?}");
    assert_eq!(notes[2..], ["COMMIT"]);
}

#[test]
fn each_error_before_commit_is_rejected_and_commits_nothing() {
    for answer in [error("ERROR", "40003"), error("ERROR", "58030"), error("FATAL", "57P01"), Vec::new()] {
        let db = database("db1", move |sql| sql.starts_with("INSERT").then(|| answer.clone()));
        let line = call(&mut client(Model::Register, &[&db]), "write 1");
        assert!(line.starts_with("rejected db1:"), "{line}");
        assert!(!db.notes().contains(&"COMMIT".into()));
    }
}

#[test]
fn only_a_conflict_or_a_rollback_rejects_a_commit() {
    let notice = |severity, code| [report(b'N', severity, code), complete("COMMIT")].concat();
    let mut answers = vec![
        (notice("NOTICE", "00000"), "ok"),
        (error("ERROR", "40001"), "rejected"),
        (error("ERROR", "40P01"), "rejected"),
        (complete("ROLLBACK"), "rejected"),
        (notice("WARNING", "01000"), "unknown"),
        (error("FATAL", "40001"), "unknown"),
        (error("FATAL", "57P01"), "unknown"),
        (error("PANIC", "58030"), "unknown"),
        (Vec::new(), "unknown"),
        (complete("SELECT 0"), "garbage"),
    ];
    answers.extend(
        ["40003", "57014", "08006", "53100", "58030", "25006", "42P01"].map(|code| (error("ERROR", code), "unknown")),
    );
    for (answer, expected) in answers {
        let db = database("db1", move |sql| (sql == "COMMIT").then(|| answer.clone()));
        let line = call(&mut client(Model::Register, &[&db]), "write 1");
        assert!(line.starts_with(expected), "expected {expected}; received {line}");
        assert_eq!(db.notes().iter().filter(|batch| batch.contains("INSERT")).count(), 1);
    }
}

#[test]
fn a_conflict_is_rolled_back_and_keeps_the_connection() {
    let db = database("db1", |sql| sql.starts_with("INSERT").then(|| error("ERROR", "40001")));
    let mut client = client(Model::Register, &[&db]);
    assert!(call(&mut client, "write 1").starts_with("rejected"));
    assert_eq!(db.notes().last().unwrap(), "ROLLBACK");
    assert_eq!(call(&mut client, "read"), "ok null");
    assert!(db.notes()[0].starts_with("BEGIN"));
}

#[test]
fn operations_go_only_to_a_writable_server() {
    let standby = database("db1", |sql| (sql == SHOW).then(|| rows(&["on"])));
    let (primary, (down, _port)) = (database("db2", |_| None), off("db3"));
    for _ in 0..8 {
        let servers = vec![standby.server.clone(), primary.server.clone(), down.clone()];
        assert_eq!(call(&mut client_at("postgres://db", Model::Register, servers), "read"), "ok null");
    }
    assert!(standby.notes().iter().all(|batch| batch == SHOW));
    assert!(call(&mut client(Model::Register, &[&standby]), "read").ends_with("is read-only"));
}

#[test]
fn a_connection_that_a_pooler_moves_to_a_standby_returns_no_stale_read_and_no_lost_table() {
    for answer in [rows(&["1"]), error("ERROR", "42P01")] {
        let pooler = Scripted::start("pool1", move |peer| {
            accept(peer)?;
            batch(peer)?;
            peer.send([rows(&["off"]), message(b'Z', "I")].concat())?;
            serve(peer, |sql| {
                if sql == SHOW { Some(rows(&["on"])) } else { sql.starts_with("SELECT").then(|| answer.clone()) }
            })
        });
        let line = call(&mut client(Model::Register, &[&pooler]), "read");
        assert!(line.starts_with("rejected") && line.ends_with("is read-only"), "{line}");
    }
}

#[test]
fn a_replica_is_read_by_its_name_and_is_empty_without_the_table() {
    let standby = |name, answer: Vec<u8>| {
        database(name, move |sql| {
            if sql == SHOW { Some(rows(&["on"])) } else { sql.starts_with("SELECT").then(|| answer.clone()) }
        })
    };
    let (current, late) = (standby("db1", rows(&["1", "2"])), standby("db2", error("ERROR", "42P01")));
    let mut client = client(Model::Replicated, &[&current, &late]);
    assert_eq!([call(&mut client, "read db1"), call(&mut client, "read db2")], ["ok [1,2]", "ok []"]);
}

#[test]
fn lost_and_damaged_data_is_garbage() {
    for (model, operation, answer, expected) in [
        (Model::Register, "read", error("ERROR", "42P01"), "has lost the table squall_values"),
        (Model::Register, "read", rows(&["1", "2"]), "returned 2 rows for one primary key"),
        (Model::Bank, "read", rows(&["250", "250"]), "found 2 rows where the preparation had committed 5"),
        (Model::Set, "read", rows(&["x"]), "expected a number"),
        (Model::ListAppend, "read 0", rows(&["{1,NULL}"]), "expected an array of numbers"),
    ] {
        let db = database("db1", move |sql| sql.starts_with("SELECT").then(|| answer.clone()));
        let line = call(&mut client(model, &[&db]), operation);
        assert!(line.starts_with("garbage db1:") && line.contains(expected), "{line}");
        assert!(!db.notes().concat().contains("CREATE"));
    }
}

#[test]
fn a_table_that_gets_lost_during_the_preparation_is_no_mistake_in_the_url() {
    for (code, expected) in [("42P01", "rejected"), ("42501", "denied")] {
        let db = database("db1", move |sql| sql.starts_with("INSERT").then(|| error("ERROR", code)));
        let line = client(Model::Register, &[&db]).prepare(patient()).unwrap_err().to_string();
        assert!(line.starts_with(expected), "{line}");
    }
}

#[test]
fn a_transaction_has_its_level_and_a_list_for_each_read() {
    let db = database("db1", |sql| sql.ends_with("id = $1 <1>").then(|| rows(&["{7,8}"])));
    let mut client = client(Model::ListAppend, &[&db]);
    client.settings.isolation = Some(Isolation::RepeatableRead);
    assert_eq!(call(&mut client, "read 0; append 1 8; read 1"), "ok [[],[7,8]]");
    assert!(db.notes()[1].starts_with("BEGIN ISOLATION LEVEL REPEATABLE READ | "));
}

#[test]
fn a_transfer_deposits_only_what_it_has_withdrawn() {
    for (tag, expected, deposits) in [("UPDATE 0", "ok false", false), ("UPDATE 1", "ok true", true)] {
        let db = database("db1", move |sql| match sql {
            _ if sql.contains("balance - $2") => Some(complete(tag)),
            _ => sql.contains("balance + $2").then(|| rows(&["105"])),
        });
        assert_eq!(call(&mut client(Model::Bank, &[&db]), "transfer 0 1 5"), expected);
        assert_eq!(db.notes().concat().contains("RETURNING balance <1> <5>"), deposits);
    }
}

#[test]
fn a_login_sends_the_defaults_of_libpq_and_the_password_in_the_requested_form() {
    for (request, expected) in [("\0\0\0\x03", "secret\0"), ("\0\0\0\x05salt", "md57f097e06031b34893c20e25a0e68242c\0")]
    {
        let db = Scripted::start("db1", move |peer| {
            let startup = body(peer)?;
            peer.send(message(b'R', request))?;
            let (_, password) = receive(peer)?;
            peer.note(startup);
            peer.note(password);
            peer.send([message(b'R', [0; 4]), message(b'Z', "I")].concat())?;
            serve(peer, |_| None)
        });
        let mut client = client_at("postgres://app:secret@db", Model::Bank, vec![db.server.clone()]);
        assert_eq!(client.prepare(patient()), Ok(()));
        let notes = db.notes();
        assert!(notes[0].contains("user\0app\0database\0app\0"), "{notes:?}");
        assert_eq!(notes[1], expected);
    }
    let settings = |url: &str| Settings::new(&url.parse().unwrap(), None).map(|settings| settings.login.database);
    assert_eq!(settings("postgres://db").unwrap(), "postgres");
    assert!(settings("postgres://db/a/b").is_err());
}

#[test]
fn scram_refuses_endless_rounds_and_a_false_proof() {
    for (rounds, expected) in [(u32::MAX, "denied"), (1, "garbage")] {
        let db = Scripted::start("db1", move |peer| {
            body(peer)?;
            peer.send(message(b'R', "\0\0\0\x0aSCRAM-SHA-256\0\0"))?;
            let (_, first) = receive(peer)?;
            peer.send(message(b'R', format!("\0\0\0\x0br={}x,s=c2FsdA==,i={rounds}", first.split_once(",r=")?.1)))?;
            receive(peer)?;
            peer.send(message(b'R', "\0\0\0\x0cv=AAAA"))
        });
        let mut client = client_at("postgres://:secret@db", Model::Register, vec![db.server]);
        let line = client.prepare(patient()).unwrap_err().to_string();
        assert!(line.starts_with(expected), "{line}");
    }
}

#[test]
fn the_first_answer_tells_a_wrong_url_from_a_server_that_is_not_ready() {
    for (answer, expected) in [
        (error("FATAL", "28P01"), "denied"),
        (error("FATAL", "3D000"), "denied"),
        (message(b'E', "SFATAL\0C08P01\0Mno such database: shop\0\0"), "denied"),
        (message(b'E', "SFATAL\0C08P01\0Mdatabase \"shop\" does not exist\0\0"), "denied"),
        (message(b'R', [0, 0, 0, 3]), "denied"),
        (message(b'R', [0, 0, 0, 7]), "denied"),
        (error("FATAL", "57P03"), "rejected"),
        (error("FATAL", "53300"), "rejected"),
        (error("FATAL", "08P01"), "rejected"),
        (b"Ecould not fork new process for connection: Cannot allocate memory\n\0".into(), "rejected"),
        (b"HTTP/1.1 400 Bad Request\r\n\r\n".into(), "foreign"),
        (b"SSH-2.0-OpenSSH_9.2\r\n".into(), "foreign"),
        (b"ERROR\r\n".into(), "foreign"),
    ] {
        let db = Scripted::start("db1", move |peer| {
            body(peer)?;
            peer.send(&answer)?;
            peer.hang()
        });
        let line = client(Model::Register, &[&db]).prepare(patient()).unwrap_err().to_string();
        assert!(line.starts_with(expected), "expected {expected}; received {line}");
    }
}

#[test]
fn malformed_and_endless_answers_are_garbage() {
    for answer in [
        b"D\xff\xff\xff\xff".into(),
        b"D\0\0\0\0".into(),
        message(b'D', b"\0\x01\x7f\xff\xff\xff"),
        message(b'D', b"\0\x01\xff\xff\xff\xff"),
        message(b'E', "SERROR"),
        message(b'Z', "T"),
        message(b'G', [0; 3]),
        message(b'D', b"\0\x01\0\0\0\x01\xff"),
    ] {
        let db = database("db1", move |sql| sql.starts_with("SELECT").then(|| answer.clone()));
        let line = call(&mut client(Model::Register, &[&db]), "read");
        assert!(line.starts_with("garbage db1:"), "{line}");
    }
    let db = Scripted::start("db1", |peer| {
        accept(peer)?;
        let row = rows(&[&"x".repeat(1 << 20)]);
        loop {
            peer.send(&row)?;
        }
    });
    assert!(call(&mut client(Model::Register, &[&db]), "read").ends_with("more than 16 MiB"));
}

#[test]
fn an_error_of_a_pooler_behind_half_a_message_is_a_lost_connection() {
    for (verb, answer, expected) in
        [("SELECT", message(b'D', "\0\x01\0\0\0\x06123456"), "rejected"), ("COMMIT", complete("COMMIT"), "unknown")]
    {
        for missing in 1..6 {
            let cut = answer.len() - missing;
            let answer = [&answer[..cut], &error("FATAL", "08P01")].concat();
            let pooler = database("pool1", move |sql| sql.starts_with(verb).then(|| answer.clone()));
            let line = call(&mut client(Model::Register, &[&pooler]), "read");
            assert!(line.starts_with(expected), "{verb} {missing}: {line}");
        }
    }
}

#[test]
fn a_timeout_before_commit_is_rejected() {
    let db = Scripted::start("db1", |peer| accept(peer).and_then(|()| peer.hang()));
    let operation = Operation::Put { key: "x", value: "1" };
    let result = client(Model::Map, &[&db]).call(&operation, Deadline::after(Duration::from_millis(20)));
    assert!(matches!(&result, Err(Failure::Rejected(text)) if text.ends_with("in time")), "{result:?}");
}

fn client(model: Model, servers: &[&Scripted]) -> Postgres {
    client_at("postgres://db", model, servers.iter().map(|scripted| scripted.server.clone()).collect())
}

fn client_at(url: &str, model: Model, servers: Vec<Server>) -> Postgres {
    Postgres::new(Settings::new(&url.parse().unwrap(), None).unwrap(), model, Servers::new(servers))
}

/// Returns the line for the harness.
fn call(client: &mut Postgres, line: &str) -> String {
    let model = client.model;
    let result = client.call(&Operation::parse(model, line).unwrap(), patient());
    result.and_then(|output| output.line(model)).unwrap_or_else(|failure| failure.of_operation().to_string())
}

/// Starts a server that trusts each user.
fn database(name: &str, answer: impl Fn(&str) -> Option<Vec<u8>> + Send + Sync + 'static) -> Scripted {
    Scripted::start(name, move |peer| accept(peer).and_then(|()| serve(peer, &answer)))
}

fn accept(peer: &mut Peer) -> Option<()> {
    body(peer)?;
    peer.send([message(b'R', [0; 4]), message(b'S', "a\0b\0"), message(b'K', [0; 8]), message(b'Z', "I")].concat())
}

/// Notes each batch. A statement without an `answer` succeeds on a writable server, and an empty answer closes the connection.
fn serve(peer: &mut Peer, answer: impl Fn(&str) -> Option<Vec<u8>>) -> Option<()> {
    let mut status = "I";
    loop {
        let statements = batch(peer)?;
        peer.note(statements.join(" | "));
        for sql in &statements {
            let bytes = answer(sql).unwrap_or_else(|| if sql == SHOW { rows(&["off"]) } else { complete(sql) });
            peer.send(&bytes)?;
            let has_failed = *bytes.first()? == b'E';
            status = match sql.as_str() {
                "COMMIT" | "ROLLBACK" => "I",
                _ if has_failed => "E",
                _ if sql.starts_with("BEGIN") => "T",
                _ => status,
            };
            if has_failed {
                break;
            }
        }
        peer.send(message(b'Z', status))?;
    }
}

/// Returns the statements up to a `Sync`, each with its parameters in angle brackets.
fn batch(peer: &mut Peer) -> Option<Vec<String>> {
    let mut statements = Vec::<String>::new();
    loop {
        match receive(peer)? {
            (b'P', body) => statements.push(body.trim_matches('\0').into()),
            (b'B', body) => {
                let values = body.split(char::is_control).filter(|value| !value.is_empty());
                statements.last_mut()?.extend(values.map(|value| format!(" <{value}>")));
            }
            (b'S', _) => return Some(statements),
            _ => {}
        }
    }
}

fn receive(peer: &mut Peer) -> Option<(u8, String)> {
    Some((peer.take(1)?[0], body(peer)?))
}

fn body(peer: &mut Peer) -> Option<String> {
    let length = u32::from_be_bytes(peer.take(4)?.try_into().ok()?);
    String::from_utf8(peer.take(length as usize - 4)?).ok()
}

fn message(kind: u8, body: impl AsRef<[u8]>) -> Vec<u8> {
    [&[kind][..], &(body.as_ref().len() as u32 + 4).to_be_bytes(), body.as_ref()].concat()
}

fn complete(tag: &str) -> Vec<u8> {
    message(b'C', format!("{tag}\0"))
}

fn rows(values: &[&str]) -> Vec<u8> {
    let row =
        |value: &&str| message(b'D', [&[0, 1][..], &(value.len() as u32).to_be_bytes(), value.as_bytes()].concat());
    [Vec::from_iter(values.iter().map(row)).concat(), complete("SELECT")].concat()
}

fn error(severity: &str, code: &str) -> Vec<u8> {
    report(b'E', severity, code)
}

fn report(kind: u8, severity: &str, code: &str) -> Vec<u8> {
    message(kind, format!("Stranslated\0V{severity}\0C{code}\0Mtext\0\0"))
}
