use serde_json::{Value, json};

use super::replay::Session;
use super::unsaved::hidden_value;
use super::{HarError, Recording};

/// Splits `FIRST LINE\nname: value\n\nBODY`.
fn parts(message: &str) -> (&str, Vec<(&str, &str)>, &str) {
    let (head, body) = message.split_once("\n\n").unwrap_or((message, ""));
    let mut lines = head.lines();
    (lines.next().unwrap(), lines.map(|line| line.split_once(": ").unwrap()).collect(), body)
}

fn entry(request: &str, response: &str) -> Value {
    let ((line, sent, body), (status, received, text)) = (parts(request), parts(response));
    let (method, url) = line.split_once(' ').unwrap();
    let url = if url.starts_with('/') { format!("http://localhost:8000{url}") } else { url.to_owned() };
    let pairs = |all: Vec<(&str, &str)>| Vec::from_iter(all.iter().map(|it| json!({ "name": it.0, "value": it.1 })));
    let content = json!({ "text": text, "mimeType": received.iter().find(|it| it.0 == "type").map(|it| it.1) });
    json!({
        "startedDateTime": "2026-01-01T00:00:00Z",
        "request": { "method": method, "url": url, "headers": pairs(sent), "postData": { "text": body } },
        "response": { "status": status.parse::<i32>().unwrap(), "headers": pairs(received), "content": content },
    })
}

fn read(exchanges: &[(&str, &str)]) -> Result<Recording, HarError> {
    let entries = Vec::from_iter(exchanges.iter().map(|(request, response)| entry(request, response)));
    Recording::of_har(&json!({ "log": { "entries": entries } }).to_string())
}

/// Returns the second request, after another response to the first one than that of the recording.
fn second(first: &str, [recorded, live]: [&str; 2], request: &str) -> Result<String, String> {
    let recording = read(&[(first, recorded), (request, "200")]).unwrap();
    let (mut session, (_, headers, body)) = (Session::new(&recording), parts(live));
    session.hear(headers.into_iter(), body)?;
    let filled = session.fill(&recording.steps[1]);
    let headers = filled.headers.iter().filter(|(name, _)| name != "host" && name != "content-type");
    let words = [filled.target].into_iter().chain(headers.map(|it| it.1.clone())).chain([filled.body]);
    Ok(Vec::from_iter(words).join(" ").trim().to_owned())
}

const FORM: &str = "POST /a\ncontent-type: application/x-www-form-urlencoded\n\n";

#[test]
fn each_kind_of_token_gets_its_new_value() {
    let part = |boundary: &str, value: &str| {
        format!("--{boundary}\r\nContent-Disposition: form-data; name=\"k\"\r\n\r\n{value}\r\n--{boundary}--")
    };
    let multipart = format!("POST /a\ncontent-type: multipart/form-data; boundary=XyZ\n\n{}", part("XyZ", "OLD"));
    for (response, request, expected) in [
        ("200\n\n<input name=\"k\" value=\"OLD\">", &*format!("{FORM}k=OLD&text=hi"), "/a k=NEW&text=hi"),
        ("200\n\n<meta name=\"m\" content=\"OLD\">", "POST /a\nX-Key: OLD", "/a NEW"),
        ("200\n\n{\"user\":{\"jwt\":\"OLD\"}}", "GET /a\nAuthorization: Bearer OLD", "/a Bearer NEW"),
        (
            "200\n\n{\"objectId\":\"OLD\"}",
            "PUT /a/OLD\n\n{\"of\":[\"OLD\"],\"n\":1}",
            "/a/NEW {\"of\":[\"NEW\"],\"n\":1}",
        ),
        ("200\n\n{\"id\":\"OLD\"}", "POST /a\n\n{\"of\":\"runs:/OLD/m\"}", "/a {\"of\":\"runs:/NEW/m\"}"),
        ("200\n\n{\"id\":\"OLD\"}", "GET /a?next=/runs/OLD/edit", "/a?next=/runs/NEW/edit"),
        ("200\nset-cookie: k=OLD; Path=/", "POST /a\nCookie: k=OLD\nX-Key: OLD", "/a NEW k=NEW"),
        ("302\nlocation: /reset/7/OLD?x", "GET /reset/7/OLD?x", "/reset/7/NEW?x"),
        ("200\netag: \"OLD\"", "PUT /a\nIf-Match: \"OLD\"", "/a \"NEW\""),
        ("200\n\n<input name=\"k\" value=\"OLD\">", &multipart, &format!("/a {}", part("squall-boundary", "NEW"))),
    ] {
        let [recorded, live] = ["a1b2c3d4", "z9y8x7"].map(|token| response.replace("OLD", token));
        let found = second("GET /", [&recorded, &live], &request.replace("OLD", "a1b2c3d4"));
        assert_eq!(found, Ok(expected.replace("NEW", "z9y8x7")), "{response}");
    }
}

#[test]
fn token_of_an_unsaved_page_comes_from_the_link_that_is_most_alike() {
    let links = "<a href=\"/p?do=edit&#038;n=11aa22\"> <a href=\"/p?do=trash&#038;n=33bb44\">";
    for (page, request, expected) in [
        (links, "GET /p?do=trash&n=55cc66", "/p?do=trash&n=33bb44"),
        ("/t/z111-zzz /u/a000-aaa /t/b111-bbb /t/c222-ccc", "GET /t/f999-fff/edit", "/t/b111-bbb/edit"),
        ("http://0123456789abcdef@host/1", "GET /in?key=fedcba9876543210", "/in?key=0123456789abcdef"),
        // The user has typed it.
        (links, "GET /search?q=55cc66", "/search?q=55cc66"),
        ("</section> </button> /api/profile", "POST /api/addTodo", "/api/addTodo"),
        ("</section> </button>", "GET /oauth2", "/oauth2"),
        // It is the same in each session.
        ("/t/b111-bbb /t/f999-fff", "GET /t/f999-fff", "/t/f999-fff"),
    ] {
        assert_eq!(second("GET /", ["200", &format!("200\n\n{page}")], request).as_deref(), Ok(expected));
    }
    let saved = ["200\n\nno link", "200\n\n/t/b111-bbb"];
    assert_eq!(second("GET /", saved, "GET /t/f999-fff").unwrap(), "/t/f999-fff");
}

#[test]
fn id_before_a_title_gets_its_new_value() {
    let redirects = ["302\nlocation: /topic/2-first-steps", "302\nlocation: /topic/3-first-steps"];
    assert_eq!(second("POST /new", redirects, "GET /topic/2-first-steps").unwrap(), "/topic/3-first-steps");
}

#[test]
fn fixed_token_is_sent_as_it_was_recorded_and_is_secret() {
    let cookie = "200\nset-cookie: csrftoken=Zz99887766";
    assert_eq!(
        second("GET /", [cookie; 2], &format!("{FORM}api_token=Seed01")).unwrap(),
        "/a csrftoken=Zz99887766 api_token=Seed01"
    );
    let recording = read(&[("POST /invite/9f8e7d6c5b4a39281706Zq", "200")]).unwrap();
    assert!(recording.fields().any(|it| it == ("token", "9f8e7d6c5b4a39281706Zq")));
}

#[test]
fn words_of_a_url_are_no_secret() {
    for url in [
        "/auth/reset-password",
        "/wiki/Special:UserLogin",
        "/a?fields=description,gmt_offset,name",
        "/a?u=http://b:8000/page.html",
    ] {
        let recording = read(&[(&format!("GET {url}"), "200")]).unwrap();
        assert!(recording.fields().all(|(name, _)| name != "token" && name != "auth"), "{url}");
    }
}

#[test]
fn token_keeps_its_meaning_through_each_escape() {
    let pages = ["200\n\nname=\"k\" value=\"a1&#43;b\\/c=\"", "200\n\nname=\"k\" value=\"z9&#43;y\\/x=\""];
    assert_eq!(second("GET /", pages, &format!("{FORM}k=a1%2Bb%2Fc%3D")).unwrap(), "/a k=z9%2By%2Fx%3D");
}

#[test]
fn id_follows_its_row_and_another_number_stays() {
    for (first, responses, request, expected) in [
        (
            "POST /tasks",
            ["201\n\n{\"by\":{\"id\":3},\"id\":57}", "201\n\n{\"by\":{\"id\":3},\"id\":1}"],
            "PUT /tasks/57.json",
            "/tasks/1.json",
        ),
        (
            "POST /tasks",
            ["201\n\n{\"id\":5}", "201\n\n{\"id\":1}"],
            "POST /a\n\n{\"task_id\":5,\"rank\":5}",
            "/a {\"task_id\":1,\"rank\":5}",
        ),
        (
            "POST /a",
            ["302\nlocation: /p/3/tasks/57", "302\nlocation: /p/1/tasks/2"],
            "GET /p/3/tasks/57?n=57",
            "/p/1/tasks/2?n=57",
        ),
        ("GET /", ["200\n\n/tasks/57 /tasks/9 /tasks/8", "200\n\n/tasks/9 /tasks/10"], "GET /tasks/57", "/tasks/10"),
        ("GET /", ["200\n\n/tasks/57 /tasks/9 /tasks/8", "200\n\n/tasks/10 /tasks/9"], "GET /tasks/9", "/tasks/9"),
        ("GET /", ["200\n\n?task_id=5", "200\n\nno tasks"], "GET /?task_id=5", "/?task_id=5"),
    ] {
        assert_eq!(second(first, responses, request).unwrap(), expected, "{request}");
    }
}

#[test]
fn constant_stays_although_it_looks_like_a_token() {
    let pages = ["200\n\n?to=TaskView ?to=UserList", "200\n\n?to=UserList ?to=TaskView"];
    assert_eq!(second("GET /", pages, "GET /?to=TaskView").unwrap(), "/?to=TaskView");
    let echoes = ["200\n\ntitle: Plan2027", "200\n\ntitle: Other2028"];
    assert_eq!(second("GET /?q=Plan2027", echoes, "GET /?q=Plan2027").unwrap(), "/?q=Plan2027");
}

#[test]
fn token_against_csrf_needs_no_recorded_response() {
    let form = format!("{FORM}csrf_token=a1b2c3d4");
    let page = "200\n\n<input value=\"z9y8x7\" name=\"csrf_token\">";
    assert_eq!(second("GET /", ["200", page], &form).unwrap(), "/a csrf_token=z9y8x7");
    let found = second("GET /", ["200", "200\nset-cookie: csrftoken=z9y8x7"], "POST /a\nX-CSRFToken: a1b2c3d4");
    assert_eq!(found.unwrap(), "/a z9y8x7 csrftoken=z9y8x7");
}

#[test]
fn hidden_field_is_found_in_each_spelling_of_html() {
    for (page, expected) in [
        ("<meta content=\"a+b\" name=\"csrf\"/>", Some("a+b")),
        ("<input name='csrf' value='a&#x2b;b'>", Some("a+b")),
        ("<INPUT NAME=csrf\n\tVALUE=a+b>", Some("a+b")),
        ("<input name=\"csrf\" title=\"<é>\"value=\"a+b\">", Some("a+b")),
        ("<p data-name=\"csrf\" value=\"no\"><input name=\"csrf\" value=\"a+b\">", Some("a+b")),
        ("<script>if (a<b) add('<input name=\"csrf\" value=\"a+b\">')</script>", Some("a+b")),
        ("<input name=\"csrf_old\" value=\"no\">", None),
        ("<input name=\"csrf\"><input value=\"no\">", None),
        ("< csrf <input name=\"csrf\" value=\"cut", None),
    ] {
        assert_eq!(hidden_value(page, "csrf").as_deref(), expected, "{page}");
    }
}

#[test]
fn missing_token_is_named_and_the_recorded_one_is_never_sent() {
    let found = second("GET /", ["200\n\nkey=\"a1b2c3d4\"", "200\n\nSorry"], "GET /?key=a1b2c3d4");
    assert_eq!(found.unwrap_err(), "the response lacks the value for `key` of a later request");
}

#[test]
fn only_the_application_s_own_requests_count() {
    let recording = read(&[
        ("GET https://fonts.example.com/a", "200"),
        ("GET http://example.com:8000/a", "200"),
        ("GET /app.css?v=3", "200"),
        ("GET /avatar/1", "200\ntype: image/png"),
        ("GET /favicon.ico", "404"),
        ("GET /socket", "101"),
        ("GET /aborted", "0"),
        ("OPTIONS /a", "204"),
        ("GET /a/7/x9f3k2m1?key=1#top\nIf-None-Match: 1", "304"),
    ]);
    let steps = Vec::from_iter(recording.unwrap().steps.into_iter().map(|it| (it.route, it.status, it.headers.len())));
    assert_eq!(steps, [("GET /a/:id/:id".to_owned(), 200, 1)]);
    assert_eq!(read(&[("GET https://localhost/", "200")]), Err(HarError::Empty));
}

#[test]
fn headers_of_the_browser_change_nothing() {
    let of = |headers: &str| read(&[(&format!("GET /\n{headers}"), "200")]).unwrap();
    let chromium = of("Accept: text/html,image/apng\nsec-ch-ua: 1\nUser-Agent: Chrome\nX-Mine: 1");
    assert_eq!(chromium, of("x-mine: 1\nAccept: text/html,*/*\nCookie: a=1\nPriority: u=0\nUser-Agent: Firefox"));
}

#[test]
fn no_damage_to_a_request_or_a_response_panics() {
    let texts =
        ["POST /é/1/a1b2c3?é=%ff&k=a1b2c3\nx-k: é \"\n\n{\"é\\\"\":[1.5,\"a1b2c3\",2", "200\n\né/1/é\"a1b2c3é %ff 2"];
    let cuts = |text: &'static str, least| (least..=text.len()).filter_map(move |end| text.get(..end));
    for request in cuts(texts[0], 6).filter(|it| it.lines().skip(1).take(1).all(|line| line.contains(": "))) {
        for response in cuts(texts[1], 3) {
            _ = second("GET /", [texts[1], response], request);
            _ = second("GET /", [response, texts[1]], request);
        }
    }
}
