use decoders::{Effect, ResponseStatus, Write};
use programs::host::transcript::{Call, CallEnd, Protocol, Sample};
use sim::sweep::Purpose;
use sim::{NodeId, Time};

use super::bookkeeping::Bookkeeping;
use super::leaks::{Resource, leaked};
use super::operation::*;
use super::writes::{Comparison, Sequel, compare, is_caught_up, repetition_in_background, repetitions, sequel};

const API: NodeId = NodeId::node(1);

/// Reads the requests of a run.
///
/// - `POST` and `GET` begin an operation, and `=200` ends the latest one. `=200e` has other words. `|` ends a test.
/// - `+a` adds to `a`, `<a` takes from it, `-a` clears it, `~a` sets it, `^a` gives it an expiry, and `?` is a script.
/// - A write that ends with `'` has other values, one with `!` loses its response, one with `x` its request, and one with `.` stays open.
fn run(text: &str) -> (Vec<Call>, Disturbance) {
    let (mut calls, mut tests) = (Vec::<Call>::new(), 0);
    let mut fault = Disturbance { call: usize::MAX, time: Time::MAX, damage: Damage::LostResponse };
    for word in text.split_whitespace() {
        let (position, time) = (calls.len(), Time::from_nanos(calls.len() as u64));
        let mut call = Call {
            caller: API,
            callee: NodeId::node(2),
            connection: u64::from(fault.call < position),
            port: 6379,
            name: word.to_owned(),
            text: word.to_owned(),
            protocol: Protocol::Database,
            purpose: if word == "GET" { Purpose::Other } else { Purpose::Write },
            time,
            tests,
            is_of_dependency: true,
            ordinal: None,
            points: [None, None],
            is_last: false,
            end: None,
        };
        let end = |status| CallEnd { time, calls: position, status: Some(status), ..CallEnd::default() };
        let effect = match word.split_at(1) {
            ("|", _) => {
                tests += 1;
                continue;
            }
            ("=", status) => {
                let open = calls.iter_mut().rfind(|it| it.protocol == Protocol::Http && it.end.is_none()).unwrap();
                let (bytes, len) = (status[3..].into(), status.len() - 3);
                open.end = Some(CallEnd { bytes, len, ..end(ResponseStatus::Http(status[..3].parse().unwrap())) });
                continue;
            }
            ("P" | "G", _) => {
                calls.push(Call { caller: NodeId::client(1), callee: API, port: 80, protocol: Protocol::Http, ..call });
                continue;
            }
            ("+", _) => Effect::Adds,
            ("<", _) => Effect::Takes,
            ("-", _) => Effect::Clears,
            ("~", _) => Effect::Sets,
            ("^", _) => Effect::Expires,
            _ => Effect::Unknown,
        };
        let (verb, object) = (word[..1].to_owned(), word[1..].trim_end_matches(['\'', '!', 'x', '.']).to_owned());
        let content = sim::content_hash(&(&verb, &object, word.contains('\'')));
        let write = Write { text: format!("{verb}{object}"), verb, object, content, effect, rows: 1 };
        call.end = (!word.ends_with(['x', '.'])).then(|| CallEnd { writes: vec![write], ..end(ResponseStatus::Done) });
        if word.ends_with(['!', 'x']) {
            let damage = if word.ends_with('x') { Damage::LostRequest } else { Damage::LostResponse };
            fault = Disturbance { call: position, time, damage };
        }
        calls.push(call);
    }
    (calls, fault)
}

/// Returns the verdict on the first operation. Further ones of the disturbed run are the same request again.
fn verdict(calm: &str, disturbed: &str) -> String {
    let ((calm, _), (calls, fault)) = (run(calm), run(disturbed));
    let (usual, disturbed, bookkeeping) = (Operation::at(&calm, 0), Operation::at(&calls, 0), Bookkeeping::new(&calm));
    let missing = match compare(&usual, &disturbed, fault, &bookkeeping) {
        Comparison::Missing(missing) => missing,
        Comparison::Repeated(again) => return format!("repeats {}", again.write.text),
        other => return format!("{other:?}"),
    };
    let requests = (1..calls.len()).filter(|at| calls[*at].protocol == Protocol::Http);
    let retries = Vec::from_iter(requests.map(|at| Operation::at(&calls, at)));
    let later = committed(&calls, retries.last().unwrap_or(&disturbed).end..calls.len());
    match sequel([&usual, &disturbed], &missing, &retries, &later, &bookkeeping) {
        Sequel::StillMissing(it) => format!("lacks {}", it.write.text),
        Sequel::Repeated(it) => format!("retry repeats {}", it.write.text),
        other => format!("{other:?}"),
    }
}

#[test]
fn write_is_repeated_only_if_it_changes_the_data_twice() {
    for (calm, disturbed, expected) in [
        ("POST +a =200", "POST +a! +a =200", "repeats +a"),
        ("POST <a =200", "POST <a! <a =500", "repeats <a"),
        ("POST +a =200", "POST +a! +a' =200", "repeats +a"),
        ("POST +a +b =200", "POST +a +bx +a +b =200", "repeats +a"),
        ("POST +a ^a =200", "POST +a! +a ^a =200", "repeats +a"),
        ("POST +a =200", "POST +ax +a =200", "Survived"),
        ("POST +tries ~b =200", "POST +tries ~bx +tries ~b =200", "Survived"),
        ("POST +a +a =200", "POST +a! +a =200", "Survived"),
        ("POST ~a =200", "POST ~a! ~a =200", "Survived"),
        ("POST -a +a =200", "POST -a +a! -a +a =200", "Survived"),
        ("POST +audit +b =200", "POST +audit +bx +audit +b =200", "Survived"),
        ("POST +a =200", "POST +a! +a' =500", "FailedCleanly"),
        ("POST +a =200 +a", "POST +a! +a =200", "Survived"),
        ("POST ? =200", "POST ?! ? =200", "NotJudged"),
        ("POST +a =200", "POST +a! POST +a =200 =200", "NotJudged"),
    ] {
        assert_eq!(verdict(calm, disturbed), expected, "{disturbed}");
    }
}

#[test]
fn write_is_lost_only_if_a_success_has_promised_it() {
    for (calm, disturbed, expected) in [
        ("POST +a ~b =200", "POST +a ~bx =200", "lacks ~b"),
        ("POST +a +a =200", "POST +a +ax =200", "lacks +a"),
        ("POST +a =200", "POST +ax =200 +log", "lacks +a"),
        ("POST +a =200", "POST +a! =200", "Survived"),
        ("POST +a =200", "POST +ax =200 +a", "Completed"),
        ("POST +a =200", "POST +ax =200 +b", "NotJudged"),
        ("POST +a =200", "POST +ax +queue =200", "NotJudged"),
        ("POST +a =200", "POST +ax =200e", "NotJudged"),
        ("POST +a +b =200", "POST +a! +b. =200", "NotJudged"),
        ("POST +a =303", "POST +ax =303", "NotJudged"),
        ("POST +a =200", "POST +ax =503", "FailedCleanly"),
        ("POST +a ^b =200", "POST +a ^bx =200", "Survived"),
        ("POST +a -b =200 ^b", "POST +a -bx =200", "Survived"),
        ("POST +a ~page_cache =200", "POST +a ~page_cachex =200", "Survived"),
        ("POST +a ~seen =200 GET ~seen =200", "POST +a ~seenx =200", "Survived"),
        ("POST +job <job =200 +job", "POST +jobx =200", "Survived"),
        ("GET +views =200", "GET +viewsx =200", "Survived"),
    ] {
        assert_eq!(verdict(calm, disturbed), expected, "{disturbed}");
    }
}

#[test]
fn write_is_lazy_only_if_another_route_makes_it_up() {
    for (calm, without, is_lazy) in [
        ("POST ~a =200 GET =200", "POST ~ax =200 GET ~a =200", true),
        ("POST ~a =200 GET =200", "POST ~ax =200 GET =200", false),
        ("POST ~a =200 POST =200", "POST ~ax =200 POST ~a =200", false),
        ("POST ~a =200 GET =200", "POST ~ax =500 GET ~a =200", false),
    ] {
        let ((calm, _), (calls, _)) = (run(calm), run(without));
        assert_eq!(is_caught_up(&Operation::at(&calm, 0).writes[0], 0, &calm, &calls), is_lazy, "{without}");
    }
}

#[test]
fn request_is_half_done_only_if_the_same_request_does_not_repair_it() {
    for (calm, disturbed, expected) in [
        ("POST +a +b =200", "POST +a +bx =500 POST =409", "lacks +b"),
        ("POST +a +b =200", "POST +a +bx =500 POST +a +b =200", "retry repeats +a"),
        ("POST +a +b =200", "POST +a +bx =500 POST ~a +b =200", "Completed"),
        ("POST ~a +b =200", "POST ~a +bx =500 POST ~a +b =200", "Completed"),
        ("POST +a +b =200", "POST +a +bx =500 POST -a +a +b =200", "Completed"),
        ("POST +a +b =200", "POST +a +bx =500 POST =409 +b", "Completed"),
        ("POST +a +b =200", "POST +a +bx =500 POST =409 -a", "NotJudged"),
        ("POST +a +b =200", "POST +a +bx =500 POST =401", "NotJudged"),
        ("POST +a +b =200", "POST +a +bx -a =500", "FailedCleanly"),
        ("POST +a +b =200", "POST +a +bx +a' =500", "FailedCleanly"),
        ("POST ~a ~b =200", "POST ~a ~bx =500 POST ~c =200", "NotJudged"),
        ("POST +a +b =200", "POST +a +b! =500", "FailedCleanly"),
        ("POST +n ^n +b =200", "POST +n ^n +bx =500", "FailedCleanly"),
        ("POST +n +b =200 POST +n =400", "POST +n +bx =500", "FailedCleanly"),
    ] {
        assert_eq!(verdict(calm, disturbed), expected, "{disturbed}");
    }
}

#[test]
fn write_without_an_operation_is_repeated_only_if_nothing_else_explains_it() {
    for (calm, disturbed, is_repeated) in [
        ("+a ~b", "+a! +a ~b", true),
        ("+a ~b | - +a", "+a! +a", true),
        ("+a -a +a", "+a! +a", false),
        ("+a +a", "+a! +a", false),
        ("+a ~b +a", "+a! +a", false),
        ("+a +a'", "+a! +a'", false),
        ("+a", "+a! | +a", false),
        ("+a", "+ax +a", false),
        ("~a", "~a! ~a", false),
    ] {
        let ((calm, _), (calls, fault)) = (run(calm), run(disturbed));
        assert_eq!(repetition_in_background(&calls, fault, Some(&calm)).is_some(), is_repeated, "{disturbed}");
    }
}

#[test]
fn call_belongs_to_the_only_request_that_its_service_is_serving() {
    for (text, expected) in [
        ("GET =200 POST +a!", Attribution::Operation(1)),
        ("POST +a! =200", Attribution::Operation(0)),
        ("POST =200 +a!", Attribution::Background),
        ("GET POST +a!", Attribution::Ambiguous(1)),
    ] {
        let (calls, fault) = run(text);
        assert_eq!(attribute(&calls, fault.call), expected, "{text}");
    }
    let (mut calls, _) = run("GET POST POST +a");
    (calls[1].time, calls[2].caller, calls[2].callee) = (Time::ZERO + IDLE_AFTER, API, NodeId::node(3));
    calls[3].caller = NodeId::node(3);
    assert_eq!(attribute(&calls, 3), Attribution::Operation(1), "a stream, and a call to a further service");
}

#[test]
fn pool_that_grows_to_its_limit_is_no_leak_unless_it_holds_transactions() {
    let faults = Vec::from_iter((0..48).map(Time::from_nanos));
    for (counts, is_leak) in
        [([3, 7, 42, 50], true), ([3, 7, 42, 44], false), ([3, 7, 10, 10], false), ([3, 7, 42, 3], false)]
    {
        let samples = [0, 1, 2, 3].map(|at| {
            let time = Time::from_nanos([1, 5, 40, 99][at]);
            Sample { time, sockets: counts[at], threads: counts[at], transactions: counts[at] }
        });
        let found = Vec::from_iter(leaked(&samples, &faults));
        let expected =
            Resource::ALL.into_iter().filter(|it| is_leak || (*it == Resource::Transactions && counts[3] > 3));
        assert_eq!(found, Vec::from_iter(expected), "{counts:?}");
    }
}

#[test]
fn counter_that_gives_an_id_is_no_data() {
    let (mut calm, _) = run("POST +next ~user:7 =200");
    for (result, is_bookkeeping) in [("7", true), ("8", false)] {
        let end = calm[1].end.as_mut().unwrap();
        (end.text, end.writes[0].verb) = (result.to_owned(), "INCR".to_owned());
        assert_eq!(Bookkeeping::new(&calm).has(&Operation::at(&calm, 0).writes[0]), is_bookkeeping);
    }
}

#[test]
fn post_is_repeated_only_if_it_creates_another_resource() {
    for (bodies, is_repeated) in
        [([r#"{"id":1,"trace":7}"#, r#"{"id":1,"trace":8}"#], false), ([r#"{"id":1}"#, r#"{"id":2}"#], true)]
    {
        let (mut calls, fault) = run("+a! +a");
        for (call, body) in calls.iter_mut().zip(bodies) {
            let end = call.end.as_mut().unwrap();
            (call.protocol, end.bytes, end.len) = (Protocol::Http, body.into(), body.len());
        }
        assert_eq!(repetitions(&committed(&calls, 0..2), fault).next().is_some(), is_repeated);
    }
}
