use super::*;
use crate::scripted::{Scripted, off};

/// Notes the target and the host of each request.
fn web() -> Scripted {
    Scripted::start("web", |peer| {
        let target = peer.take_line()?.split(' ').nth(1)?.to_owned();
        let headers = Vec::from_iter(std::iter::from_fn(|| peer.take_line().filter(|line| !line.is_empty())));
        peer.note(format!("{}{target}", headers[0].strip_prefix("Host: ")?));
        let redirect = |to: &str| format!("302 Found\r\nLocation: {to}\r\nContent-Length: 0\r\n\r\n");
        let response = match &*target {
            "/broken" => "500 Error\r\nContent-Length: 6\r\n\r\nno\ndb\n".into(),
            "/cut" => "200 OK\r\nContent-Length: 99999999\r\n\r\nsome".into(),
            "/chunk" => "200 OK\r\nTransfer-Encoding: chunked\r\n\r\n1\r\na\r\n".into(),
            "/events" => "200 OK\r\nContent-Type: text/event-stream\r\n\r\n".into(),
            "/endless" => "200 OK\r\n\r\n".into(),
            "/later" => "429 Wait\r\nRetry-After: 7\r\n\r\n".into(),
            "/loop" => redirect("loop"),
            "/cookie" if headers.contains(&"Cookie: a=1".into()) => "204 Fine\r\n\r\n".into(),
            "/cookie" => redirect("cookie\r\nSet-Cookie: a=1; Path=/"),
            _ => redirect(target.strip_prefix("/to?")?),
        };
        peer.send(format!("HTTP/1.1 {response}"))?;
        while target == "/endless" && peer.send([0; 4096]).is_some() {}
        if target == "/events" { peer.hang() } else { None }
    })
}

fn get(path: &str, sites: &[(&Server, u16)]) -> String {
    let site = |(server, port): &(&Server, u16)| Site {
        server: (*server).clone(),
        addresses: vec![("localhost".into(), *port)],
        health_path: None,
    };
    let poller = Poller { sites: sites.iter().map(site).collect() };
    let poll = Poll { server: "web", path: Some(path), timeout: Duration::from_secs(600) };
    let answer = poll.carry_out(&poller.sites[0], &poller);
    assert_eq!(Answer::parse(&format!("web {}", answer.line())), Some(("web", answer.clone())));
    answer.to_string()
}

#[test]
fn a_page_must_come_whole_unless_it_is_a_stream() {
    let web = web();
    for (path, expected) in [
        ("/cut", "broke off a body with the status 200"),
        ("/chunk", "broke off a body with the status 200"),
        ("/events", "answered 200"),
        ("/endless", "answered 200"),
        ("/later", "answered 429, and asked to wait 7s"),
    ] {
        assert_eq!(get(path, &[(&web.server, 80)]), expected, "{path}");
        assert_eq!(web.notes(), [format!("localhost{path}")]);
    }
}

#[test]
fn redirects_lead_to_each_published_port_and_nowhere_else() {
    let (web, other, (dead, _port)) = (web(), web(), off("dead"));
    let sites = [(&web.server, 8080), (&other.server, 8081), (&dead, 8082)];
    for (path, expected, requests) in [
        ("/to?http://localhost:8080/broken", r#"answered 500 "no\ndb""#, 2),
        ("/to?//app.localhost:8081/broken", r#"answered 500 "no\ndb""#, 1),
        ("/to?//127.0.0.1:8082/", "redirected, and dead:", 1),
        ("/to?//localhost/", r#"answered 302, but led to "localhost", where no page is published"#, 1),
        ("/to?http://login.example/", r#"answered 302, but led to "http://login.example/", outside of the project"#, 1),
        (
            "/to?https://localhost:8080/",
            r#"answered 302, but led to "https://localhost:8080/", outside of the project"#,
            1,
        ),
        ("/cookie", "answered 204", 2),
        ("/loop", "redirected more than 20 times", 1 + browser::REDIRECTS_MAX),
    ] {
        let answer = get(path, &sites);
        assert!(answer == expected || (expected.ends_with(':') && answer.starts_with(expected)), "{path}: {answer}");
        assert_eq!(web.notes().len(), requests, "{path}");
    }
    assert_eq!(other.notes(), ["app.localhost:8081/broken"]);
}
