//! Wrong settings, wrong folders, failing disks and garbage from clients.

use std::fs;
use std::io::{Read, Write};
use std::net::{TcpListener, TcpStream};
use std::process::Command;

use crate::operations::send;
use crate::processes::{PROGRAM, Process, Site, eventually};

const ALONE: &str = "[tuning]\nreplicas = 1\nranges = 1\ntick_ms = 20";

/// Returns the site of one stopped node with one key.
async fn with_data(name: &str) -> Site {
    let site = Site::new(name);
    site.configure(1, 1, ALONE);
    let _node = site.serve(1);
    assert_eq!(send("PUT", &site.http(1), "/kv/fruit/apple", "red").await.0, 204);
    site
}

async fn assert_data_survived(site: &Site) {
    let _node = site.serve(1);
    assert_eq!(send("GET", &site.http(1), "/kv/fruit/apple", "").await.1, "red");
}

async fn assert_refuses(site: &Site, node: u16, exit_code: i32, words: &str) {
    _ = fs::remove_file(site.file(node, ".log"));
    assert_ends(site.serve(node), exit_code, words).await;
}

async fn assert_ends(mut process: Process, exit_code: i32, words: &str) {
    let (received, output) = (process.exit_code().await, process.output());
    let lines: Vec<_> = output.lines().filter(|line| !line.contains(" INFO ") && !line.contains(" WARN ")).collect();
    assert!(received == Some(exit_code) && lines.len() == 1 && lines[0].contains(words), "{received:?}: {output}");
}

#[tokio::test]
async fn wrong_settings_and_taken_port_are_refused_before_any_write() {
    let site = Site::new("settings");
    assert_refuses(&site, 1, 78, "cannot read").await;
    for (more, words) in [
        ("zoen = 'east'", "n1.toml:7: unknown field `zoen`, expected one of `id`, `zone`"),
        ("peer_listen = 'host'", "expected an address as host:port, received `host`"),
        ("", "expected at least 3 founders, one for each replica, received 1"),
        ("[tuning]\nreplicas = 2", "expected 1, 3 or 5 replicas, received 2"),
        ("[tuning]\ntick_ms = 0", "tick_ms: expected at least 1, received 0"),
    ] {
        site.configure(1, 1, more);
        assert_refuses(&site, 1, 78, words).await;
    }
    site.configure(1, 1, ALONE);
    let _taken = TcpListener::bind(site.peer(1)).expect("the port is free");
    assert_refuses(&site, 1, 69, &format!("cannot listen on {}: Address already in use", site.peer(1))).await;
    assert!(!site.file(1, "").exists());
    let status = Process::start(Command::new(PROGRAM).args(["status", &site.http(1)]), site.file(1, ".status"));
    assert_ends(status, 69, "Connection refused").await;
}

#[tokio::test]
async fn folder_of_another_node_is_refused() {
    let site = with_data("other").await;
    site.configure(2, 1, ALONE);
    std::os::unix::fs::symlink(site.file(1, ""), site.file(2, "")).expect("the folder is writable");
    assert_refuses(&site, 2, 78, "expected the data of n2, received that of n1").await;
    assert_data_survived(&site).await;
}

#[tokio::test]
async fn corrupt_journal_is_refused_and_left_alone() {
    let site = with_data("corrupt").await;
    let flip = || {
        let path = site.file(1, "/wal-00000001");
        let mut bytes = fs::read(&path).expect("the journal exists");
        bytes[100] ^= 1;
        fs::write(path, bytes).expect("the folder is writable");
    };
    flip();
    assert_refuses(&site, 1, 65, "wal-00000001 is damaged at byte").await;
    flip();
    assert_data_survived(&site).await;
}

/// A limit on the size of files stands in for a full disk, which would need privileges.
#[tokio::test]
async fn failed_write_stops_the_node_without_an_acknowledgement() {
    let site = with_data("full").await;
    let mut limited = Command::new("sh");
    limited
        .args(["-c", "trap '' XFSZ; ulimit -f 32; exec \"$0\" serve --config \"$1\"", PROGRAM])
        .arg(site.file(1, ".toml"));
    let node = Process::start(&mut limited, site.file(1, ".limited"));
    send("GET", &site.http(1), "/kv/fruit", "").await;
    let client = node::HttpClient::new(std::time::Duration::from_secs(10));
    let answer = client.send("PUT", &format!("{}/kv/fruit/apple", site.http(1)), &"x".repeat(100_000)).await;
    assert!(matches!(answer, Err(_) | Ok((503, _))), "{answer:?}");
    assert_ends(node, 74, "cannot write to").await;
    assert_data_survived(&site).await;
}

#[tokio::test]
async fn duplicate_of_a_founder_does_no_harm_and_a_wiped_founder_stops() {
    let site = Site::new("wiped");
    let [first, second, third] = [1, 2, 3].map(|node| {
        site.configure(node, 3, "[tuning]\ntick_ms = 50");
        site.serve(node)
    });
    for node in [1, 2] {
        let knows = async || send("GET", &site.http(node), "/status", "").await.1.contains(&site.http(3)).then_some(());
        eventually("the admission of n3", knows).await;
    }

    site.configure(4, 3, "");
    let copy = fs::read_to_string(site.file(4, ".toml")).expect("it is written").replace("id = 4", "id = 3");
    fs::write(site.file(4, ".toml"), copy).expect("the folder is writable");
    let duplicate = site.serve(4);
    eventually("a warning", async || first.output().contains("ignores n3").then_some(())).await;
    drop((duplicate, second));
    assert_eq!(send("PUT", &site.http(3), "/kv/fruit/apple", "red").await.0, 204);

    drop(third);
    fs::remove_dir_all(site.file(3, "")).expect("the folder exists");
    assert_refuses(&site, 3, 65, "the cluster knows n3 with other data").await;
}

#[tokio::test]
async fn garbage_and_large_values_are_refused_and_others_are_served() {
    let site = with_data("garbage").await;
    let node = site.serve(1);
    for (method, path, body, status, words) in [
        (
            "PUT",
            "/kv/fruit/apple",
            &*"x".repeat(300_000),
            413,
            "at most 262144 bytes of keys and values, received 300010",
        ),
        ("PUT", "/kv/fruit/apple?expetc=a", "b", 400, "unknown field `expetc`"),
        ("PUT", "/kv/fruit/apple?expect=a", "b", 409, "nothing was written"),
        ("POST", "/kv/fruit", "{\"put\": 1}", 400, "unknown field `put`, expected `expect` or `set`"),
        ("GET", "/kv/fruit?limit=0", "", 400, "limit"),
        ("POST", "/kv/fruit?expect=a", "{}", 400, "unknown field `expect`"),
        ("POST", "/kv/fruit/apple", "b", 405, "received POST"),
        ("GET", "/fruit", "", 404, "expected /kv/PARTITION/KEY"),
    ] {
        let (received, text) = send(method, &site.http(1), path, body).await;
        assert!(received == status && text.contains(words) && text.lines().count() == 1, "{path}: {received} {text}");
    }
    let _idle = [site.http(1), site.peer(1)].map(TcpStream::connect);
    for (address, garbage) in
        [(site.http(1), "\x01garbage\r\n\r\n"), (site.peer(1), "GET / HTTP"), (site.peer(1), "squall/1\0\0\0\x01sum!?")]
    {
        let mut stream = TcpStream::connect(address).expect("the node listens");
        stream.write_all(garbage.as_bytes()).expect("the node reads");
        _ = stream.read_to_end(&mut Vec::new());
    }
    assert_eq!(send("GET", &site.http(1), "/kv/fruit/apple", "").await.1, "red");
    for warning in ["expected `squall/1`, received `GET / HT`", "expected checksum"] {
        eventually(warning, async || node.output().contains(warning).then_some(())).await;
    }
}
