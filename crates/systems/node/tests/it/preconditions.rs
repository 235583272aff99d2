//! `If-Match` and `If-None-Match`, by RFC 9110.

use std::io::{Read, Write};
use std::net::TcpStream;
use std::thread;

use crate::operations::send;
use crate::processes::{Process, Site};

const APPLE: &str = "/kv/fruit/apple";

struct Server {
    address: String,
    _process: Process,
}

#[derive(Debug)]
struct Response {
    status: u16,
    tag: Option<String>,
    body: String,
}

impl Server {
    async fn start(name: &str) -> Server {
        let site = Site::new(name);
        site.configure(1, 1, "[tuning]\nreplicas = 1\nranges = 1\ntick_ms = 20\ntimeout_ms = 60_000");
        let server = Server { address: site.http(1), _process: site.serve(1) };
        assert_eq!(send("PUT", &server.address, APPLE, "red").await.0, 204);
        server
    }

    fn ask(&self, method: &str, path: &str, headers: &str, body: &str) -> Response {
        let mut stream = TcpStream::connect(&self.address).expect("the node listens");
        let (length, mut text) = (body.len(), String::new());
        let head =
            format!("{method} {path} HTTP/1.1\nHost: node\nConnection: close\nContent-Length: {length}\n{headers}");
        let request = format!("{}\r\n\r\n{body}", head.trim_end().replace('\n', "\r\n"));
        stream.write_all(request.as_bytes()).and_then(|()| stream.read_to_string(&mut text)).expect("the node answers");
        let (head, body) = text.split_once("\r\n\r\n").expect("a response has a head");
        let tag = head.lines().find_map(|line| line.strip_prefix("etag: ")).map(str::to_owned);
        Response { status: head[9..12].parse().expect("a status"), tag, body: body.to_owned() }
    }
}

#[tokio::test]
async fn write_takes_effect_only_if_its_preconditions_hold() {
    let server = Server::start("preconditions").await;
    let red = server.ask("GET", APPLE, "", "").tag.expect("a value has a tag");
    // The headers, and the status for a red apple and for a missing one.
    let table = [
        ("If-Match: *", 204, 412),
        ("If-Match: RED", 204, 412),
        ("If-Match: \"a,b\" , ,RED", 204, 412),
        ("If-Match: \"other\"\nIf-Match: RED", 204, 412),
        ("If-Match: W/RED", 412, 412),
        ("If-Match: \"red\"", 412, 412),
        ("If-None-Match: *", 412, 204),
        ("If-None-Match: RED", 412, 204),
        ("If-None-Match: W/RED", 412, 204),
        ("If-None-Match: \"other\"", 204, 204),
        ("If-Match: *\nIf-None-Match: RED", 412, 412),
        ("If-Match: red", 400, 400),
        ("If-Match:", 412, 412),
        ("If-None-Match:", 204, 204),
        ("If-None-Match: *, RED", 400, 400),
        ("If-None-Match: \"open", 400, 400),
        ("If-None-Match: \"one\" \"two\"", 400, 400),
    ];
    for (headers, if_red, if_missing) in table {
        for (method, new) in [("PUT", Some("green")), ("DELETE", None)] {
            for (old, status) in [(Some("red"), if_red), (None, if_missing)] {
                server.ask(if old.is_some() { "PUT" } else { "DELETE" }, APPLE, "", old.unwrap_or_default());
                let written = server.ask(method, APPLE, &headers.replace("RED", &red), new.unwrap_or_default());
                let read = server.ask("GET", APPLE, "", "");
                let value = (read.status == 200).then_some(&read.body[..]);
                let expected = (status, if status == 204 { new } else { old });
                assert_eq!((written.status, value), expected, "{method} of {old:?} with {headers}: {written:?}");
                assert_eq!(written.tag, read.tag.filter(|_| status == 204));
            }
        }
    }
}

#[tokio::test]
async fn reads_and_other_resources_obey_or_refuse_preconditions() {
    let server = Server::start("preconditions-of-reads").await;
    let red = server.ask("GET", APPLE, "", "").tag.expect("a value has a tag");
    for (method, path, headers, body, status) in [
        ("GET", APPLE, "If-None-Match: RED", "", 304),
        ("GET", APPLE, "If-None-Match: \"other\"", "", 200),
        ("GET", APPLE, "If-None-Match: malformed", "", 200),
        ("GET", APPLE, "If-Match: \"other\"", "", 412),
        ("GET", "/kv/fruit/pear", "If-Match: *", "", 404),
        ("GET", "/kv/fruit", "If-None-Match: RED", "", 200),
        ("GET", "/status", "If-Match: RED", "", 412),
        ("PUT", "/kv/fruit/apple?expect=green", "If-Match: RED", "blue", 409),
        ("POST", "/kv/fruit", "If-None-Match: *", r#"{"set": {"apple": "blue"}}"#, 400),
        ("DELETE", "/members/1", "If-Match: *", "", 400),
    ] {
        let response = server.ask(method, path, &headers.replace("RED", &red), body);
        assert_eq!(response.status, status, "{method} {path} with {headers}: {response:?}");
        assert!(status != 304 || (response.tag.as_ref() == Some(&red) && response.body.is_empty()), "{response:?}");
    }
    assert_eq!(server.ask("GET", APPLE, "", "").body, "red");
}

#[tokio::test]
async fn concurrent_increments_with_if_match_lose_no_update() {
    let server = Server::start("preconditions-of-rivals").await;
    server.ask("PUT", APPLE, "", "0");
    let increment = || loop {
        let Response { tag, body, .. } = server.ask("GET", APPLE, "", "");
        let (header, next) = (format!("If-Match: {}", tag.expect("a tag")), body.parse::<u32>().expect("a number") + 1);
        match server.ask("PUT", APPLE, &header, &next.to_string()).status {
            204 => break,
            status => assert_eq!(status, 412),
        }
    };
    thread::scope(|scope| (0..4).for_each(|_| _ = scope.spawn(|| (0..10).for_each(|_| increment()))));
    assert_eq!(server.ask("GET", APPLE, "", "").body, "40");
}
