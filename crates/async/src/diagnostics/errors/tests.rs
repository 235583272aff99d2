use super::*;

/// Returns the errors of an output. Its lines come at one moment.
fn errors(output: &str) -> Vec<Logged> {
    let (mut reader, mut all) = (Reader::default(), Vec::new());
    for line in output.lines() {
        match reader.hear(Stream::Stderr, line, Time::ZERO) {
            Heard::Nothing => {}
            Heard::Begins => all.push(reader.last.clone()),
            Heard::Continues => *all.last_mut().unwrap() = reader.last.clone(),
        }
    }
    all
}

#[track_caller]
fn only(output: &str) -> (Severity, String) {
    let [logged] = &errors(output)[..] else { panic!("expected one error: {:?}", errors(output)) };
    (logged.severity, logged.describe())
}

const PYTHON: &str = r#"Exception in thread Thread-1 (serve):
Traceback (most recent call last):
  File "/app/client.py", line 3, in read
    raise OSError(104)
OSError: 104

During handling of the above exception, another exception occurred:

Traceback (most recent call last):
  File "/usr/lib/python3.11/threading.py", line 1038, in _bootstrap_inner
    self.run()
  File "/app/server.py", line 9, in serve
    log.critical("FATAL")
  File "/app/server.py", line 5, in apply
    raise Gone("the index went back")
store.Gone: the index went back
alive"#;

#[test]
fn dead_thread_of_each_language_has_its_error() {
    let java = "Exception in thread \"pool-1\" java.lang.IllegalStateException: no log
\tat org.example.Log.open(Log.java:7)\n\tat org.example.Main.run(Main.java:3)\n\tat java.base/java.lang.Thread.run(Thread.java:840)
Caused by: java.io.EOFException\n\tat org.example.Log.read(Log.java:9)\n\t... 3 more";
    for (output, expected) in [
        (PYTHON, r#""store.Gone: the index went back" in serve > apply"#),
        (java, r#""java.lang.IllegalStateException: no log, caused by java.io.EOFException" in Main.run > Log.open"#),
        (
            "thread 'main' (7) panicked at src/main.rs:2:5:\nno entry\nnote: run with",
            r#""panicked at src/main.rs:2:5: no entry""#,
        ),
        ("thread 'io' panicked at 'no entry', src/main.rs:2:5", r#""panicked at 'no entry', src/main.rs:2:5""#),
        ("panic: nil map\n\ngoroutine 7 [running]:\nmain.put()\n\t/app/main.go:7", r#""panic: nil map""#),
        ("2023/11/14 22:13:20 http: panic serving 10.1.0.1:7: nil map", r#""http: panic serving 10.1.0.1:7: nil map""#),
        ("Uncaught exception: TypeError: no job", r#""Uncaught exception: TypeError: no job""#),
        (
            &format!("Exception in callback ack()\nhandle: <Handle ack()>\n{PYTHON_START}\nKeyError: 7"),
            r#""KeyError: 7""#,
        ),
        (
            &format!("Exception in thread a:\n  + Exception Group {PYTHON_START}\n  | ExceptionGroup: two"),
            r#""ExceptionGroup: two""#,
        ),
        ("(node:1) UnhandledPromiseRejectionWarning: Error: no", r#""UnhandledPromiseRejectionWarning: Error: no""#),
    ] {
        assert_eq!(only(output), (Severity::Uncaught, expected.to_owned()));
    }
}

#[test]
fn error_of_node_has_its_named_frames() {
    let output = "Error: read ECONNRESET\n    at /app/pool.js:45:11
    at process.processTicksAndRejections (node:internal/process/task_queues:95:5)
    at async schedule (/app/cron.js:82:5)\n    at async loop (/app/cron.js:331:21) {\n  errno: -104\n}";
    assert_eq!(only(output), (Severity::Error, r#""Error: read ECONNRESET" in loop > schedule"#.to_owned()));
}

#[test]
fn traceback_survives_a_logger_with_a_prefix_or_with_a_line_for_each_write() {
    let prefixed = PYTHON.lines().map(|line| format!("[22:13:20,151: WARNING/Worker-1] {line}\n"));
    assert_eq!(only(&prefixed.collect::<String>()), only(PYTHON));
    let torn = "Exception in thread \nThread-5\n:\n\nTraceback (most recent call last):\n  File \"a.py\", line 1, in run\n    \n\
                self.ack(message)\n^\nredis.exceptions\n.\nConnectionError\n: \nreset by peer";
    assert_eq!(only(torn).1, r#""ConnectionError: reset by peer" in run"#);
}

#[test]
fn later_line_with_a_level_ends_an_error() {
    let all = errors(&format!("CRITICAL no job\nINFO connected\n{PYTHON_START}\nKeyError: 7\nERROR a\nERROR b"));
    let expected = [r#""CRITICAL no job""#, r#""KeyError: 7""#, r#""ERROR a""#, r#""ERROR b""#];
    assert_eq!(Vec::from_iter(all.iter().map(Logged::describe)), expected);
}

#[test]
fn data_and_the_wording_of_an_outage_do_not_change_a_key() {
    let key = |output: &str| errors(output)[0].key();
    assert_eq!(key("1:2 ERROR no job 7 in 'mail': {a: b}"), key("3:4 ERROR no job 12 in 'sms': {c: d}"));
    assert_ne!(key("ERROR can't find a job"), key("ERROR can't find a queue"));
    assert_eq!(key(r#"ERROR queue "a" has no owner"#), key(r#"ERROR queue "b" has no owner"#));
    assert_ne!(key(r#"level=error msg="no job""#), key(r#"level=error msg="no queue""#));
    assert_ne!(key("ERROR {main} no job"), key("ERROR {main} no queue"));
    let assertion =
        |source| key(&format!("{PYTHON_START}\n  File \"a.py\", line 1, in <module>\n    {source}\nAssertionError"));
    assert_ne!(assertion("assert jobs"), assertion("assert queues"));
    let lost = |function: &str, error: &str| key(&format!("Error: {error}\n    at {function} (a.js:1:1)"));
    assert_eq!(lost("cron", "read ECONNRESET"), lost("cron", "connect ETIMEDOUT"));
    assert_ne!(lost("cron", "read ECONNRESET"), lost("complete", "read ECONNRESET"));
}

#[test]
fn only_a_line_without_damage_is_an_outage() {
    let is_outage = |output: &str| errors(output)[0].is_outage();
    assert!(is_outage("FATAL:  the database system is starting up") && is_outage("CRITICAL ConnectionError('x')"));
    assert!(!is_outage("CRITICAL dropped 3 jobs after a timeout"));
    assert!(!is_outage("CRITICAL could not restore a job\nConnectionError: reset"));
}

#[test]
fn outage_is_a_phrase_of_whole_words() {
    let outages = "connect ETIMEDOUT|java.net.SocketTimeoutException|TCPTimeout|ERR_CONNECTION_REFUSED|{error,connection_refused}\
        |cannot connect to db1|can't connect|getaddrinfo ENOTFOUND db|write EPIPE|i/o timeout|EOFError";
    outages.split('|').for_each(|text| assert!(is_outage(text), "{text}"));
    let others = "timeout_queue is empty|file not found|the pipeline has stalled|connection pool_x reset twice";
    others.split('|').for_each(|text| assert!(!is_outage(text), "{text}"));
}

#[test]
fn traceback_without_end_is_bounded() {
    let frames = "  File \"a.py\", line 1, in recurse\n".repeat(10_000);
    assert!(only(&format!("{PYTHON_START}\n{frames}RecursionError: {}", "ä".repeat(9_000))).1.len() < 400);
}

#[test]
fn traceback_outlasts_the_starvation_of_its_thread_and_the_lines_of_others() {
    let mut reader = Reader::default();
    for (second, line) in (0..).zip(PYTHON.lines()) {
        let now = Time::from_nanos(second * 1_000_000_000);
        reader.hear(Stream::Stderr, line, now);
        if second < 3 {
            reader.hear(Stream::Stderr, "INFO another thread", now);
            assert!(reader.awaits_exception());
        } else if second == 4 {
            assert_eq!(
                (reader.last.severity, reader.last.describe().as_str()),
                (Severity::Uncaught, r#""OSError: 104" in read"#)
            );
        }
    }
}

#[test]
fn remark_about_errors_is_none() {
    assert!(errors("INFO installed a handler for UnhandledPromiseRejection\nreceived ALERT from a peer").is_empty());
}
