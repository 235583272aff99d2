use decoders::ResponseStatus;
use programs::host::transcript::{Call, CallEnd, Protocol};
use sim::sweep::Purpose;
use sim::{NodeId, Time};

use super::disturbed::is_past;
use super::operation::{Damage, Disturbance, IDLE_AFTER, Operation, attribute};
use super::response::Wording;
use super::retry::Retry;
use super::{reads, traffic};

const API: NodeId = NodeId::node(1);

pub(super) fn call(name: &str, position: usize) -> Call {
    let time = Time::from_nanos(position as u64);
    Call {
        caller: API,
        callee: NodeId::node(2),
        connection: 0,
        port: 80,
        name: name.to_owned(),
        text: name.to_owned(),
        objects: Default::default(),
        protocol: Protocol::Http,
        purpose: if name.starts_with("GET") { Purpose::Other } else { Purpose::Write },
        connected: None,
        began: time,
        time,
        bytes: Vec::new(),
        tests: 0,
        is_of_dependency: true,
        ordinal: None,
        points: [None, None],
        is_last: false,
        end: None,
    }
}

/// Takes the further lines of a request, and a response without its `HTTP/1.1`.
fn exchange(name: &str, request: &str, response: &str) -> Call {
    let status = Some(ResponseStatus::Http(response[..3].parse().unwrap()));
    let end = Some(CallEnd { status, bytes: format!("HTTP/1.1 {response}").into(), ..CallEnd::default() });
    let named = Call { name: decoders::masked(name.replace(' ', "_").as_bytes()).replace('_', " "), ..call(name, 0) };
    Call { bytes: format!("{name} HTTP/1.1\r\n{request}").into(), end, ..named }
}

/// Reads the requests of a run. `POST` and `GET` begin an operation, `=` ends the latest one, and `|` a test. Any other word is a write,
/// which loses its response if it ends with `!`.
fn run(text: &str) -> (Vec<Call>, Disturbance) {
    let (mut calls, mut tests) = (Vec::<Call>::new(), 0);
    let mut fault = Disturbance { call: usize::MAX, time: Time::MAX, damage: Damage::LostResponse };
    for word in text.split_whitespace() {
        let (position, own) = (calls.len(), call(word.trim_end_matches('!'), calls.len()));
        let end =
            |status| Some(CallEnd { time: own.time, calls: position, status: Some(status), ..CallEnd::default() });
        match word {
            "|" => tests += 1,
            "=" => calls.iter_mut().rfind(|it| it.end.is_none()).unwrap().end = end(ResponseStatus::Http(200)),
            "GET" | "POST" => calls.push(Call { caller: NodeId::client(1), callee: API, ..own }),
            _ => {
                let (connection, end) = (u64::from(fault.call < position), end(ResponseStatus::Done));
                if word.ends_with('!') {
                    fault = Disturbance { call: position, time: own.time, ..fault };
                }
                calls.push(Call { protocol: Protocol::Database, connection, tests, end, ..own });
            }
        }
    }
    (calls, fault)
}

#[test]
fn call_belongs_to_the_request_that_its_service_works_for() {
    for (text, expected) in [
        ("GET = POST a!", Some((1, false))),
        ("POST a! =", Some((0, false))),
        ("POST = a!", None),
        ("GET POST a! =", Some((1, false))),
        ("POST GET a!", Some((0, false))),
        ("POST POST a! = =", Some((1, true))),
        ("POST a! GET = =", Some((0, true))),
    ] {
        let (calls, fault) = run(text);
        let found = attribute(&calls, fault.call).map(|it| (it, Operation::at(&calls, it).is_overlapped));
        assert_eq!(found, expected, "{text}");
    }
    let (mut calls, _) = run("POST POST POST a");
    (calls[1].time, calls[2].caller, calls[2].callee) = (Time::ZERO + IDLE_AFTER, API, NodeId::node(3));
    calls[3].caller = NodeId::node(3);
    assert_eq!(attribute(&calls, 3), Some(1), "a long poll, and a call to a further service");
}

#[test]
fn request_is_past_once_the_load_has_gone_on() {
    for (text, expected) in [("GET a", false), ("GET a =", false), ("GET a = b", false), ("GET a = POST", true)] {
        assert_eq!(is_past(&run(text).0, 0, Time::MAX), expected, "{text}");
    }
    assert!(!is_past(&run("GET a = POST").0, 0, Time::from_nanos(2)));
}

#[test]
fn write_without_an_operation_is_suspected_if_the_same_one_follows() {
    for (text, is_suspected) in [("a! a", true), ("a a!", false), ("a! b a", false), ("a! | a", false)] {
        let (calls, fault) = run(text);
        assert_eq!(Retry::find(&calls, fault).is_some(), is_suspected, "{text}");
        assert!(Retry::find(&calls, Disturbance { damage: Damage::LostRequest, ..fault }).is_none());
    }
}

#[test]
fn response_is_an_error_if_it_has_new_words() {
    const PAGE: &str = "200 OK\r\n\r\n<p>Your reply is saved</p> <p>Ann wrote at 2027-01-05T10:30</p>";
    for (usual, found, is_usual) in [
        (PAGE, PAGE.replace("10:30", "10:31"), true),
        (PAGE, PAGE.replace("Ann", ""), true),
        (PAGE, PAGE.replace("is saved", "has failed"), false),
        (PAGE, "200 OK\r\n\r\n".to_owned(), false),
        ("200 OK\r\n\r\n[false, true]", "200 OK\r\n\r\n[false, false]".to_owned(), false),
        ("303 \r\nLocation: /a\r\n\r\n", "303 \r\nDate: now\r\nLocation: /a\r\n\r\n".to_owned(), true),
        ("303 \r\nLocation: /a\r\n\r\n", "303 \r\nLocation: /error\r\n\r\n".to_owned(), false),
        ("303 \r\nSet-Cookie: s=x1\r\n\r\n", "303 \r\nSet-Cookie: s=x1y2z3\r\n\r\n".to_owned(), false),
    ] {
        let [own, other] = [&*found, usual].map(|response| Wording::of(&exchange("POST /", "", response)));
        assert_eq!(own.distance(&other) == 0, is_usual, "{found}");
    }
}

#[test]
fn page_has_news_by_its_prose_and_not_by_its_tokens() {
    let page = |text: &str| Wording::of(&exchange("GET /", "", &format!("200 OK\r\n\r\n{text}")));
    let others = [page("Labels: urgent"), page("Labels: nothing")];
    for (text, is_new) in
        [("Labels: nothing aBcdeF+xy/Qk7 12", false), ("Sorry! Labels: nothing", true), ("失败", true)]
    {
        assert_eq!(page(text).has_news(&others), is_new, "{text}");
    }
}

#[test]
fn traffic_proves_a_second_resource_only_by_its_name_or_its_key() {
    let post = |key: &str, response: &str| {
        exchange(
            "POST /a",
            &if key.is_empty() { String::new() } else { format!("Idempotency-Key: {key}\r\n") },
            response,
        )
    };
    let created = |body: &str| post("", &format!("201 \r\n\r\n{body}"));
    let at = |path: &str| post("", &format!("201 \r\nLocation: {path}\r\n\r\n"));
    // The numbers of the named, the unnamed and the unknown ones.
    for (calls, expected) in [
        ([created(r#"{"id":1,"at":7}"#), created(r#"{"id":1,"at":8}"#)], [1, 0, 0]),
        ([created(r#"{"of":{"id":7},"id":1}"#), created(r#"{"of":{"id":7},"id":2}"#)], [2, 0, 0]),
        ([created(r#"{"token":"a"}"#), created(r#"{"token":"b"}"#)], [0, 2, 0]),
        ([created("17\n"), created("18\n")], [2, 0, 0]),
        ([created("Created"), created("Created")], [0, 2, 0]),
        ([at("/a/1"), at("/a/2")], [2, 0, 0]),
        ([at("/a/1"), exchange("DELETE /a/1", "", "204 \r\n\r\n")], [0, 0, 0]),
        ([post("k", "201 \r\n\r\n1"), post("k", "200 \r\n\r\n2")], [1, 0, 0]),
        ([post("k", "200 \r\n\r\n"), post("l", "200 \r\n\r\n")], [2, 0, 0]),
        ([post("", "200 \r\n\r\n1"), post("", "500 \r\n\r\n")], [0, 0, 1]),
        ([exchange("PUT /a/1", "", "200 \r\n\r\n"), exchange("PUT /a/1", "", "200 \r\n\r\n")], [1, 0, 0]),
    ] {
        let rows = traffic::rows(&calls.each_ref().map(|call| (call, true)), &[]);
        assert_eq!(rows.map(|it| it.len())[..3], expected, "{calls:?}");
    }
}

#[test]
fn read_of_a_target_keeps_the_credentials_and_has_no_body() {
    let request = exchange("POST /a?b", "Cookie: c\r\nContent-Length: 4\r\n\r\nbody", "200 ");
    assert_eq!(reads::of_target(&request).unwrap().bytes, b"GET /a?b HTTP/1.1\r\nCookie: c\r\n\r\n");
    assert!(reads::of_target(&exchange("GET /a", "\r\n", "200 ")).is_none());
    for location in ["/a/7?b", "http://api1:80/a/7?b#c"] {
        let request = exchange("POST /a", "Cookie: c\r\n\r\n", &format!("302 \r\nLocation: {location}\r\n\r\n"));
        assert_eq!(reads::of_redirect(&request).unwrap().bytes, b"GET /a/7?b HTTP/1.1\r\nCookie: c\r\n\r\n");
    }
    assert!(reads::of_redirect(&request).is_none());
}
