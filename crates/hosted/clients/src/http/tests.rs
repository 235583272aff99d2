use std::collections::BTreeMap;
use std::sync::Mutex;

use super::*;
use crate::scripted::{Peer, Scripted, off, patient};

const GET: Operation<'_> = Operation::Get { key: "x" };
const PUT: Operation<'_> = Operation::Put { key: "x", value: "a" };
const APPEND: Operation<'_> = Operation::Append { key: "x", value: "b" };
const SWAP: Operation<'_> = Operation::Swap { key: "x", from: "a", to: "b" };

fn at(path: &str) -> Draft {
    Draft { path: path.into(), ..Draft::default() }
}

impl Draft {
    fn body(self, body: &str) -> Draft {
        Draft { body: Some(body.into()), ..self }
    }

    fn answer(self, pointer: &str) -> Draft {
        Draft { answer: Some(pointer.into()), ..self }
    }

    fn header(self, name: &str, value: &str) -> Draft {
        Draft { headers: vec![(name.into(), value.into())], ..self }
    }

    fn status(self, status: u16, meaning: Meaning) -> Draft {
        Draft { statuses: [(status, meaning)].into(), ..self }
    }
}

/// The templates that suit [`store`].
fn map() -> Vec<(&'static str, Draft)> {
    let conditional =
        |body| Draft { method: Some("PUT".into()), ..at("/{key}").header("If-Match", "{version}").body(body) };
    vec![
        ("get", Draft { version: Some("ETag".into()), ..at("/{key}") }),
        ("put", at("/{key}").body("{value}")),
        ("append", conditional("{value}")),
        ("swap", conditional("{to}")),
        ("delete", at("/{key}")),
    ]
}

fn map_with(verb: &str, draft: Draft) -> Vec<(&'static str, Draft)> {
    map().into_iter().map(|(name, usual)| (name, if name == verb { draft.clone() } else { usual })).collect()
}

fn settings(url: &str, model: Model, drafts: &[(&str, Draft)]) -> Result<Settings, DraftError> {
    let mut settings = Settings::new(&url.parse().unwrap());
    drafts.iter().try_for_each(|(verb, draft)| settings.add(model, verb, draft)).map(|()| settings)
}

fn client(model: Model, drafts: &[(&str, Draft)], servers: &[&Scripted]) -> Http {
    let servers = Servers::new(servers.iter().map(|it| it.server.clone()).collect());
    Http::new(settings("http://web", model, drafts).unwrap(), model, servers)
}

/// Returns the line for the harness, or only the first word of a failure.
fn call(client: &mut Http, operation: &Operation<'_>) -> String {
    let line = client.call(operation, patient()).and_then(|output| output.line(Model::Map));
    line.unwrap_or_else(|failure| failure.of_operation().to_string().split(' ').next().unwrap().into())
}

/// Returns the lines of a request, without the headers of each request and the empty one. The last one is the body.
fn receive(peer: &mut Peer) -> Option<Vec<String>> {
    let (mut lines, mut length) = (vec![peer.take_line()?.replace(" HTTP/1.1", "")], 0);
    while let Some((name, value)) = peer.take_line()?.split_once(": ") {
        match name {
            "Content-Length" => length = value.parse().ok()?,
            "Host" | "User-Agent" | "Accept-Encoding" => {}
            _ => lines.push(format!("{name}: {value}")),
        }
    }
    lines.push(String::from_utf8(peer.take(length)?).ok()?);
    peer.note(lines.join("|"));
    Some(lines)
}

/// The status can have headers behind it.
fn response(status: &str, body: &str) -> String {
    format!("HTTP/1.1 {status}\r\nContent-Length: {}\r\n\r\n{body}", body.len())
}

fn serve(name: &str, respond: impl Fn(&[String]) -> String + Send + Sync + 'static) -> Scripted {
    Scripted::start(name, move |peer| {
        loop {
            let request = receive(peer)?;
            peer.send(respond(&request))?;
        }
    })
}

/// Answers one request on each connection with these bytes.
fn once(bytes: &str) -> Scripted {
    let bytes = bytes.to_owned();
    Scripted::start("web1", move |peer| receive(peer).and_then(|_| peer.send(&bytes)))
}

/// A correct store with entity tags. The path `/` lists its keys.
fn store() -> Scripted {
    let entries = Mutex::new(BTreeMap::<String, String>::new());
    serve("web1", move |request| {
        let (mut entries, (method, key)) = (entries.lock().unwrap(), request[0].split_once(" /").unwrap());
        let tag = entries.get(key).map(|value| format!("\"{value}\""));
        let is_refused = |line: &String| match line.split_once(": ") {
            Some(("If-Match", wanted)) => tag.as_deref() != Some(wanted),
            Some(("If-None-Match", "*")) => tag.is_some(),
            _ => false,
        };
        match (method, &tag) {
            _ if key.contains('/') => response("404", ""),
            // RFC 9110, section 13.1.1, allows this in spite of a false condition.
            ("PUT", Some(_)) if entries.get(key) == request.last() => response("200", ""),
            _ if request.iter().any(is_refused) => response("412", ""),
            ("GET", _) if key.is_empty() => response("200", &format!("{:?}", Vec::from_iter(entries.keys()))),
            ("PUT" | "POST", _) => {
                entries.insert(key.into(), request.last().unwrap().clone());
                response("201", "")
            }
            (_, None) => response("404", ""),
            ("GET", Some(tag)) => response(&format!("200 OK\r\nETag: {tag}"), &entries[key]),
            _ => response("200", &entries.remove(key).unwrap()),
        }
    })
}

#[test]
fn map_with_versions_passes_its_trial_and_works() {
    let server = store();
    let mut client = client(Model::Map, &map(), &[&server]);
    assert_eq!(client.prepare(patient()), Ok(()));
    let delete = Operation::Delete { key: "x" };
    let operations = [GET, SWAP, APPEND, APPEND, GET, SWAP, PUT, SWAP, GET, delete.clone(), delete, GET];
    let answers = operations.map(|operation| call(&mut client, &operation)).join(", ");
    assert_eq!(answers, r#"ok null, ok false, ok, ok, ok "bb", ok false, ok, ok true, ok "b", ok, ok, ok null"#);
    assert!(server.notes().contains(&"PUT /x|If-None-Match: *|Content-Type: text/plain|b".into()));
}

#[test]
fn key_with_the_version_0_is_not_missing() {
    let server = serve("web1", |_| response("200 OK\r\nETag: 0", "a"));
    assert_eq!(call(&mut client(Model::Map, &map(), &[&server]), &SWAP), "ok true");
    assert_eq!(server.notes(), ["GET /x|", "PUT /x|If-Match: 0|Content-Type: text/plain|b"]);
}

#[test]
fn set_hides_the_elements_of_its_trial() {
    let drafts =
        [("read", at("/")), ("has", at("/{element}")), ("add", at("/{element}")), ("remove", at("/{element}"))];
    let mut client = client(Model::Set, &drafts, &[&store()]);
    assert_eq!(client.prepare(patient()), Ok(()));
    let operations =
        [Operation::Elements, Operation::Add(0), Operation::Has(0), Operation::Has(1), Operation::Elements];
    assert_eq!(operations.map(|it| call(&mut client, &it)), ["ok []", "ok", "ok true", "ok false", "ok [0]"]);
}

#[test]
fn trial_refuses_an_answer_that_would_be_false_for_the_element_0() {
    let drafts = [("read", at("/")), ("has", at("/{element}").answer("")), ("add", at("/{element}").body("{element}"))];
    let result = client(Model::Set, &drafts, &[&store()]).prepare(patient());
    assert!(matches!(&result, Err(Failure::Unfit(text)) if text.contains("the element itself")), "{result:?}");
}

#[test]
fn trial_names_the_wrong_template() {
    let versioned = |path| Draft { version: Some("ETag".into()), ..at(path) };
    for (verb, draft, expected) in [
        ("get", versioned("/wrong/{key}"), "get: expected the value 41, which `put` had written; web1"),
        ("get", versioned("/{key}").answer("/wrong"), "get: expected the value 41"),
        ("get", Draft { is_base64: true, ..versioned("/{key}") }, "get: expected Base64"),
        ("get", Draft { version: Some("Wrong".into()), ..at("/{key}") }, "get: expected the `version`"),
        ("put", at("/wrong/{key}").body("{value}"), "put: expected a status that means `ok`"),
        ("swap", at("/{key}").header("Wrong", "{from}").body("{to}"), "swap: expected a no for another value"),
        ("swap", at("/{key}").header("Wrong", "{version}").body("{to}"), "swap: expected a no for an old {version}"),
        ("swap", at("/wrong/{key}/{from}/{to}"), "swap: expected a yes"),
        ("delete", at("/wrong/{key}"), "delete: expected that it removes the key"),
    ] {
        let result = client(Model::Map, &map_with(verb, draft), &[&store()]).prepare(patient());
        let expected = format!("clients.requests.{expected}");
        assert!(matches!(&result, Err(Failure::Unfit(text)) if text.starts_with(&expected)), "{expected}: {result:?}");
    }
}

#[test]
fn read_that_cannot_be_tried_must_find_its_answer() {
    for model in [Model::Counter, Model::Register] {
        let prepare = |draft, status, body| {
            client(model, &[("read", draft)], &[&once(&response(status, body))]).prepare(patient())
        };
        assert!(matches!(prepare(at("/"), "404", ""), Err(Failure::Unfit(_))));
        assert!(matches!(prepare(at("/").answer("/wrong"), "200", r#"{"n": 0}"#), Err(Failure::Unfit(_))));
        assert!(matches!(prepare(at("/"), "200", "7"), Err(Failure::Unfit(_))));
        assert_eq!(prepare(at("/").status(404, Meaning::No), "404", ""), Ok(()));
    }
}

#[test]
fn trial_tells_a_wrong_url_from_a_service_that_is_not_ready() {
    let prepare = |bytes: &str| client(Model::Map, &map(), &[&once(bytes)]).prepare(patient());
    assert!(matches!(prepare(&response("401", "")), Err(Failure::Denied(_))));
    assert!(matches!(prepare(&response("503", "")), Err(Failure::Unknown(_))));
    assert!(matches!(prepare("-ERR\r\n"), Err(Failure::Foreign(_))));
    assert!(matches!(prepare(""), Err(Failure::Silent(_))));
}

#[test]
fn only_a_definite_status_rejects_a_write() {
    let server = serve("web1", |request| response(request.last().unwrap(), ""));
    let put = at("/{key}").body("{value}").status(507, Meaning::Rejected);
    let mut client = client(Model::Map, &map_with("put", put), &[&server]);
    for (statuses, answer) in
        [("200 201 204", "ok"), ("401 404 412 413 507", "rejected"), ("202 302 303 400 408 409 429 500 503", "unknown")]
    {
        for value in statuses.split(' ') {
            assert_eq!(call(&mut client, &Operation::Put { key: "x", value }), answer, "{value}");
            assert_eq!(server.notes().len(), 1, "{value}");
        }
    }
}

#[test]
fn swap_is_false_only_if_the_service_has_compared_the_value() {
    let by_value = || at("/{key}/{from}/{to}");
    for (draft, status, body, answer) in [
        (by_value(), "412", "", "ok false"),
        (by_value(), "409", "", "unknown"),
        (by_value().status(409, Meaning::No), "409", "", "ok false"),
        (by_value().answer("/succeeded"), "200", "{}", "ok false"),
        (by_value().answer("/succeeded"), "200", r#"{"succeeded": true}"#, "ok true"),
        (by_value().answer(""), "200", "false", "ok false"),
        (by_value().answer("/rows"), "200", r#"{"rows": 0}"#, "ok false"),
        (at("/{key}/{version}/{to}"), "412", "", "rejected"),
    ] {
        let server = serve("web1", move |request| match request[0].as_str() {
            "GET /x" => response("200 OK\r\nETag: 1", "a"),
            _ => response(status, body),
        });
        assert_eq!(
            call(&mut client(Model::Map, &map_with("swap", draft), &[&server]), &SWAP),
            answer,
            "{status} {body}"
        );
    }
}

#[test]
fn write_without_its_confirmation_is_unknown() {
    let drafts = map_with("put", at("/{key}/{value}").answer("/ok"));
    let put = |body| call(&mut client(Model::Map, &drafts, &[&once(&response("200", body))]), &PUT);
    assert_eq!([r#"{"ok": true}"#, r#"{"error": "timeout"}"#, "<html>"].map(put), ["ok", "unknown", "garbage"]);
}

#[test]
fn elements_come_from_lists_fields_and_lines() {
    for (draft, body, answer) in [
        (at("/"), "1\n2\n", "ok [1,2]"),
        (at("/").answer("/rows/*/id"), r#"{"rows": [{"id": "1"}, {"id": 2}]}"#, "ok [1,2]"),
        (Draft { is_base64: true, ..at("/").answer("/*") }, r#"["MQ=="]"#, "ok [1]"),
        (at("/").answer("/rows"), "{}", "ok []"),
        (at("/").answer("/rows/*/id"), r#"{"rows": [{}]}"#, "garbage"),
        (at("/"), r#"{"rows": []}"#, "garbage"),
    ] {
        let mut client = client(Model::Set, &[("read", draft)], &[&once(&response("200", body))]);
        assert_eq!(call(&mut client, &Operation::Elements), answer, "{body}");
    }
}

#[test]
fn keys_and_values_stay_data() {
    let server = serve("web1", |_| response("200", ""));
    for (body, expected) in [
        (r#"{"a": {"b": "{value}"}}"#, r#"application/json|Authorization: Basic dTpw|{"a": {"b": "\"&>?\\"}}"#),
        (
            "v={value}&b={value.base64}",
            "application/x-www-form-urlencoded|Authorization: Basic dTpw|v=%22%26%3E%3F%5C&b=IiY%2BP1w%3D",
        ),
        ("{value} {{key}}", r#"text/plain|Authorization: Basic dTpw|"&>?\ {key}"#),
    ] {
        let settings = settings("http://u:p@web/my%20api", Model::Map, &[("put", at("/{key}?k={key}").body(body))]);
        let mut client = Http::new(settings.unwrap(), Model::Map, Servers::new(vec![server.server.clone()]));
        assert_eq!(call(&mut client, &Operation::Put { key: "a/b", value: r#""&>?\"# }), "ok");
        assert_eq!(server.notes(), [format!("PUT /my%20api/a%2Fb?k=a%2Fb|Content-Type: {expected}")]);
    }
}

#[test]
fn version_with_a_line_break_never_reaches_a_header() {
    let server = serve("web1", |_| response("200", r#"{"value": "a", "rev": "1\r\nOther: 2"}"#));
    let get = Draft { version: Some("/rev".into()), ..at("/{key}").answer("/value") };
    assert_eq!(call(&mut client(Model::Map, &map_with("get", get), &[&server]), &SWAP), "garbage");
    assert_eq!(server.notes(), ["GET /x|"]);
}

#[test]
fn mistakes_name_their_field() {
    let put = || at("/{key}").body("{value}");
    for (draft, field, expected) in [
        (at("/{key}"), Field::Whole, "{value} in its"),
        (at("/{key}/{from}"), Field::Path, "{key}, {value}, {version}, or double braces"),
        (at("/{key}\r\n{value}"), Field::Path, "a path that begins"),
        (put().header("A", "b\nC: d"), Field::Header("A".into()), "a value without a line break"),
        (put().header("A\n", "b"), Field::Whole, "names of letters"),
        (put().header("Content-Length", "1"), Field::Header("Content-Length".into()), "another header"),
        (put().body(r#"{"v": {value}}"#), Field::Body, "JSON, with quotes"),
        (put().answer("value"), Field::Answer, "a JSON Pointer"),
        (put().answer("/*"), Field::Answer, "`*` only"),
        (put().status(409, Meaning::No), Field::Status(409), "`ok`, `rejected` or"),
        (put().body("{value}{version}"), Field::Whole, "a `version` in the request `get`"),
        (Draft { method: Some("put".into()), ..put() }, Field::Method, "a method in capitals"),
    ] {
        let error = settings("http://web", Model::Map, &[("get", at("/{key}")), ("put", draft)]).unwrap_err();
        assert!(error.field == field && error.expected.starts_with(expected), "{expected}: {error:?}");
    }
}

#[test]
fn each_framing_of_a_body_is_read_and_a_broken_one_is_no_value() {
    for (rest, answer) in [
        ("100 Continue\r\n\r\nHTTP/1.1 200 OK\r\nContent-Length: 2\r\n\r\na\n", r#"ok "a""#),
        ("200 OK\r\nTransfer-Encoding: chunked\r\n\r\n1;x=y\r\na\r\n1\r\nb\r\n0\r\nTrailer: c\r\n\r\n", r#"ok "ab""#),
        ("200 OK\r\n\r\na", r#"ok "a""#),
        ("103 Hints\r\nLink: </a>\r\n\r\n\r\nHTTP/1.0 200\nContent-Length: 1\n\na", r#"ok "a""#),
        (
            "200 OK\r\nFolded: b,\r\n c\r\nSpaced : d\r\nContent-Length: 1, 1\r\nContent-Length: 01\r\n\r\nab",
            r#"ok "a""#,
        ),
        (
            "200 OK\r\nContent-Length: 9\r\nTransfer-Encoding: ,Chunked\r\n\r\n1 ;x=\"y\"\r\na\r\n000\r\n\r\n",
            r#"ok "a""#,
        ),
        (&format!("200 OK\r\n{}\r\na", "Name: b\r\n".repeat(500)), r#"ok "a""#),
        ("200 OK\r\nContent-Length: 1, 2\r\n\r\nab", "garbage"),
        ("200 OK\r\nContent-Length: 0\r\n\r\n", r#"ok """#),
        ("200 OK\r\n\r\n", "unknown"),
        ("200 OK\r\nContent-Le", "unknown"),
        ("200 OK\r\nContent-Length: 2\r\n\r\na", "unknown"),
        ("200 OK\r\nTransfer-Encoding: chunked\r\n\r\n1\r\na\r\n", "unknown"),
        ("200 OK\r\nTransfer-Encoding: chunked\r\n\r\nz\r\n", "garbage"),
        ("200 OK\r\nTransfer-Encoding: chunked\r\n\r\nffffffffffffffff\r\n", "garbage"),
        ("200 OK\r\nContent-Length: -1\r\n\r\n", "garbage"),
        ("OK\r\n\r\n", "garbage"),
    ] {
        assert_eq!(
            call(&mut client(Model::Map, &map(), &[&once(&format!("HTTP/1.1 {rest}"))]), &GET),
            answer,
            "{rest}"
        );
    }
}

#[test]
fn endless_response_is_garbage() {
    for start in ["HTTP/1.1 200 OK\r\n\r\n", "HTTP/1.1 200 OK\r\nName: "] {
        let server = Scripted::start("web1", move |peer| {
            receive(peer).and_then(|_| peer.send(start))?;
            loop {
                peer.send([b'a'; 1 << 16])?;
            }
        });
        assert_eq!(call(&mut client(Model::Map, &map(), &[&server]), &GET), "garbage");
    }
}

#[test]
fn connection_stays_open_and_a_lost_write_is_not_repeated() {
    let server = Scripted::start("web1", |peer| {
        receive(peer).and_then(|_| peer.send(response("200", "")))?;
        receive(peer).map(drop)
    });
    let mut client = client(Model::Map, &map(), &[&server]);
    assert_eq!([PUT, PUT, PUT].map(|put| call(&mut client, &put)), ["ok", "unknown", "ok"]);
    assert_eq!(server.notes().len(), 3);

    let (server, _port) = off("web1");
    let mut client = Http::new(client.settings, Model::Map, Servers::new(vec![server]));
    assert_eq!(call(&mut client, &PUT), "rejected");
}

#[test]
fn redirection_leads_only_to_servers_of_the_url() {
    let leader = serve("web1", |_| response("200", "[]"));
    let redirect = |to: String| serve("web2", move |_| response(&format!("307 Moved\r\nLocation: {to}"), ""));
    let follower = redirect(format!("http://web1:{}/new", leader.server.address.port()));
    let drafts = [("read", at("/")), ("add", at("/").body("{element}"))];

    let mut both = client(Model::Replicated, &drafts, &[&leader, &follower]);
    assert_eq!(call(&mut both, &Operation::ElementsAt("web2")), "rejected");
    assert_eq!(call(&mut both, &Operation::ElementsAt("web1")), "ok []");
    for _ in [&leader, &follower] {
        assert_eq!(call(&mut both, &Operation::Add(1)), "ok");
        both.transport.move_on();
    }
    let mut notes = leader.notes();
    notes.sort();
    assert_eq!(notes, ["GET /|", "POST /new|Content-Type: text/plain|1", "POST /|Content-Type: text/plain|1"]);

    for server in [&follower, &redirect("/again".into())] {
        assert_eq!(call(&mut client(Model::Replicated, &drafts, &[server]), &Operation::Add(1)), "rejected");
    }
    assert!(leader.notes().is_empty());
}

#[test]
fn request_names_the_host_of_the_url_and_follows_redirections_to_it() {
    let server = Scripted::start("web1", |peer| {
        let lines = Vec::from_iter(std::iter::from_fn(|| peer.take_line().filter(|line| !line.is_empty())));
        peer.note(lines.join("|"));
        let status = match lines[0].split(' ').nth(1)? {
            "/x" => format!("301 Moved\r\nLocation: HTTP://{}/a/b", lines[1].strip_prefix("Host: ")?),
            "/a/b" => "307 Moved\r\nLocation: ../c".into(),
            "/y" => "302 Found\r\nLocation: /maintenance".into(),
            _ => "200 OK".into(),
        };
        peer.send(response(&format!("{status}\r\nConnection: a\r\nConnection: close"), "a"))
    });
    let (port, mut settings) = (server.server.address.port(), settings("http://web", Model::Map, &map()).unwrap());
    settings.add_node(&crate::Host { name: "web".into(), port }, "web1".into());
    let mut client = Http::new(settings, Model::Map, Servers::new(vec![server.server.clone()]));
    assert_eq!(call(&mut client, &GET), r#"ok "a""#);
    assert_eq!(
        server.notes()[2],
        format!("GET /c HTTP/1.1|Host: web:{port}|User-Agent: squall|Accept-Encoding: identity")
    );
    assert_eq!(call(&mut client, &Operation::Get { key: "y" }), "unknown");
}

#[test]
fn server_that_closes_each_connection_without_notice_costs_few_requests() {
    // It closes only when the next request comes, so the client cannot see that in time.
    let server = Scripted::start("web1", |peer| {
        receive(peer).and_then(|_| peer.send(response("200", "")))?;
        peer.take(1).map(drop)
    });
    let mut client = client(Model::Map, &map(), &[&server]);
    assert_eq!([PUT; 6].map(|put| call(&mut client, &put)), ["ok", "unknown", "ok", "ok", "ok", "ok"]);
}

#[test]
fn trial_refuses_data_from_before_the_run_and_a_redirection_to_a_stranger() {
    let (server, set) = (store(), [("read", at("/")), ("add", at("/{element}"))]);
    call(&mut client(Model::Map, &map(), &[&server]), &Operation::Put { key: "z", value: "a" });
    let result = client(Model::Map, &map(), &[&server]).prepare(patient());
    assert!(matches!(&result, Err(Failure::Unfit(text)) if text.contains("no value for the key `z`")), "{result:?}");

    let mut client_of_set = client(Model::Set, &set, &[&store()]);
    assert_eq!(client_of_set.visit(Duty::Writes, patient()), Ok(()));
    assert_eq!(call(&mut client_of_set, &Operation::Elements), "ok []");
    call(&mut client_of_set, &Operation::Add(7));
    let result = client_of_set.prepare(patient());
    assert!(matches!(&result, Err(Failure::Unfit(text)) if text.contains("expected no elements")), "{result:?}");

    let server = serve("web1", |_| response("308 Moved\r\nLocation: https://web1/", ""));
    assert!(matches!(client(Model::Set, &set, &[&server]).prepare(patient()), Err(Failure::Denied(_))));
}
