use sim::DependencyFault;

use super::*;
use crate::mysql_wire::{Capabilities, PAYLOAD_MAX};

pub(super) const OLD: u64 = Capabilities::PROTOCOL_41;
pub(super) const NEW: u64 = OLD | Capabilities::DEPRECATE_EOF | Capabilities::QUERY_ATTRIBUTES;

/// `OK` with autocommit, within a transaction, and before a further result.
const DONE: &[u8] = b"\0\0\0\x02\0\0\0";
const OPEN: &[u8] = b"\0\x01\0\x03\0\0\0";
const MORE: &[u8] = b"\0\x01\0\x0a\0\0\0";

fn packets(side: Side, all: &[&[u8]]) -> (Side, Vec<u8>) {
    (side, all.iter().flat_map(|it| [&(it.len() as u32).to_le_bytes(), *it].concat()).collect())
}

fn login(version: &str, flags: u64) -> Turns {
    let greeting = [b"\x0a", version.as_bytes(), &[0; 14], b"\xff\xff\0\x02\0\xff\xff", &[0; 24]].concat();
    let answer = [&flags.to_le_bytes()[..], &[0; 24], b"me\0"].concat();
    let switch = [packets(Server, &[b"\xfeplugin\0"]), packets(Client, &[b"\x03proof"])];
    [[packets(Server, &[&greeting]), packets(Client, &[&answer])], switch]
        .concat()
        .into_iter()
        .chain([packets(Server, &[b"\x01\x03", DONE])])
        .collect()
}

fn query(sql: &str) -> (Side, Vec<u8>) {
    (Client, mysql_wire::query(sql, false))
}

pub(super) fn conversation(flags: u64) -> Turns {
    let is_new = flags == NEW;
    let query = |sql| (Client, mysql_wire::query(sql, is_new));
    let end: &[u8] = if is_new { b"\xfe\0\0\x02\0\0\0" } else { b"\xfe\0\0\x02\0" };
    let eof = &[end][..usize::from(!is_new)];
    let attribute: &[u8] = if is_new { b"\x03\x01\x01\0\x01\xfe\0\x01a\x02id" } else { b"\x03" };
    let rest = [
        packets(Client, &[&[attribute, b"DELETE a FROM `a`; SELECT 1 FROM b"].concat()]),
        packets(Server, &[&[MORE, b"\x01", b"\x03def"], eof, &[b"\0", b"\xfb", end]].concat()),
        query("BEGIN"),
        packets(Client, &[b"\x16REPLACE a VALUES (?)", b"\x18\xff\xff\xff\xff", b"\x17\xff\xff\xff\xff"]),
        packets(Server, &[&[OPEN, b"\0\x07\0\0\0\0\0\x01\0\0\0\0", b"\x03def"], eof, &[OPEN]].concat()),
        query("LOAD DATA LOCAL INFILE 'f' INTO TABLE c"),
        packets(Server, &[b"\xfbf"]),
        packets(Client, &[b"\x01,2", b""]),
        packets(Server, &[b"\xff\xff\xff\x01", OPEN]),
        packets(Client, &[b"\xfa\x07\0\0\0", b"\x19\x07\0\0\0"]),
        query("COMMIT"),
        packets(Server, &[b"\xff\x26\x04#23000twice", DONE, b"\xff\xbf\x0f#HY000idle"]),
    ];
    [login("8.0.40", flags), rest.to_vec()].concat()
}

#[test]
fn both_styles_of_results_give_the_same_messages() {
    let expected = "greeting of 8.0.40
        > login | login
        < login | ready
        > DELETE a SELECT b | DELETE a FROM 'a'; SELECT 1 FROM b
        < DELETE a SELECT b | OK, 1 row; 2 rows
        > BEGIN | BEGIN
        > prepare REPLACE a | prepare REPLACE a VALUES (?)
        a long value
        > REPLACE a | REPLACE a VALUES (?)
        < BEGIN | OK, 1 row
        < prepare REPLACE a | OK
        < REPLACE a | OK, 1 row
        > LOAD c | LOAD DATA LOCAL INFILE 'f' INTO TABLE c
        < LOAD c | OK, 1 row
        > REPLACE a | REPLACE a VALUES (?)
        closes a statement
        > COMMIT after REPLACE a, LOAD c | COMMIT
        < REPLACE a | ERROR 1062: twice
        < COMMIT after REPLACE a, LOAD c | OK
        ERROR 4031: idle";
    for turns in [OLD, NEW].map(conversation) {
        assert_eq!(lines(&turns), Vec::from_iter(expected.lines().map(str::trim)));
        assert_eq!(writes(&turns), "DELETE a, REPLACE a, LOAD c");
    }
}

#[test]
fn transaction_without_autocommit_ends_with_its_commit_or_a_deadlock() {
    let (idle, open): (&[u8], &[u8]) = (&[0; 7], b"\0\x01\0\x01\0\0\0");
    for (reply, commit, committed) in [
        (open, "> COMMIT after INSERT a, UPDATE b | COMMIT", "INSERT a, UPDATE b"),
        (b"\xff\xbd\x04#40001", "> COMMIT | COMMIT", ""),
    ] {
        let mut turns = login("8.0.40", OLD);
        for (sql, reply) in [("SET autocommit = 0", idle), ("INSERT IGNORE INTO a", open), ("UPDATE b", reply)] {
            turns.extend([query(sql), packets(Server, &[reply])]);
        }
        assert_eq!(after(&turns).is_in_transaction(), reply == open);
        turns.extend([query("COMMIT"), packets(Server, &[idle])]);
        assert_eq!((lines(&turns).iter().nth_back(1).unwrap().as_str(), &*writes(&turns)), (commit, committed));
    }
}

#[test]
fn name_of_a_statement_has_no_strings_or_comments() {
    let names = |sql: &str| {
        Vec::from_iter(sql::Statement::all(sql.as_bytes(), sql::Dialect::Mysql).into_iter().map(|it| it.name))
    };
    assert_eq!(names("UPDATE `t` SET a = 'it\\'s; \\\\', b = \"c\" # d; e"), names("update t set a = x'1f', b = 1--1"));
    assert!(names("SELECT REPLACE(a, 1, 2) FROM t FOR UPDATE")[0].starts_with("SELECT t "));
}

#[test]
fn row_of_16_mib_is_no_end_of_the_rows() {
    let long = vec![0xfe; PAYLOAD_MAX];
    let (end, mut turns) = (b"\xfe\0\0\x02\0", login("8.0.40", OLD));
    turns.extend([query("SELECT a"), packets(Server, &[b"\x01", b"\x03def", end, &long, end, end])]);
    assert_eq!(lines(&turns).last().unwrap(), "< SELECT a | 1 row");
}

#[test]
fn tls_and_compression_are_opaque_from_the_login_on() {
    for (flags, is_decoded) in [(OLD, true), (OLD | 1 << 11, false), (OLD | 1 << 5, false)] {
        let turns = login("8.0.40", flags);
        assert!(after(&[]).will_decode(Server, &turns[0].1));
        assert_eq!(after(&turns[..1]).will_decode(Client, &turns[1].1), is_decoded);
        assert_eq!(after(&turns[..4]).session(), None);
        assert_eq!(after(&turns).session().is_some(), is_decoded);
    }
}

#[test]
fn only_mariadb_deadlocks_within_a_transaction() {
    for (version, status, sql, is_possible) in [
        ("10.11.19-MariaDB", OPEN, "UPDATE t", true),
        ("10.11.19-MariaDB", OPEN, "INSERT t", false),
        ("8.0.40", OPEN, "UPDATE t", false),
        ("8.0.40", DONE, "UPDATE t", true),
    ] {
        let turns = [login(version, OLD), vec![query("DO 1"), packets(Server, &[status]), query(sql)]].concat();
        assert_eq!(after(&turns).faults.contains(DependencyFault::MysqlDeadlock), is_possible, "{version} {sql}");
    }
}

#[test]
fn query_can_be_interrupted_within_a_transaction_and_its_end_cannot() {
    for (sql, is_possible) in [("SELECT 1", true), ("INSERT t", true), ("COMMIT", false), ("SET a = 1", false)] {
        let turns = [login("8.0.40", OLD), vec![query("DO 1"), packets(Server, &[OPEN]), query(sql)]].concat();
        assert_eq!(after(&turns).faults.contains(DependencyFault::MysqlCancellation), is_possible, "{sql}");
    }
}
