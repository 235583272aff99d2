use serde_json::json;

use super::*;

/// Returns the errors of an output. Its lines come at one moment.
fn errors(output: &str) -> Vec<LoggedError> {
    let (mut reader, mut all) = (ErrorLogParser::new(LogFormats::PlainAndJson), Vec::new());
    for line in output.lines() {
        match reader.hear(Stream::Stderr, line, Time::ZERO) {
            LineOutcome::Nothing => {}
            LineOutcome::Begins => all.push(reader.last.clone()),
            LineOutcome::Continues => *all.last_mut().unwrap() = reader.last.clone(),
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
    assert_eq!(Vec::from_iter(all.iter().map(LoggedError::describe)), expected);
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
    let mut reader = ErrorLogParser::new(LogFormats::PlainAndJson);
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

#[test]
fn line_of_json_gives_the_error_of_its_plain_lines() {
    let python = format!("{PYTHON_START}\n  File \"a.py\", line 5, in consume\n    jobs[7]\nKeyError: 7");
    let node = "TypeError: no job\n    at ack (a.js:1:22)\n    at run (a.js:2:20)";
    let java = "java.lang.IllegalStateException: no log\n\tat org.example.Log.open(Log.java:7)";
    let task = "Task exception was never retrieved\nfuture: <Task finished name='Task-2'>";
    let frames = json!([{"filename": "a.py", "lineno": 5, "name": "consume"}]);
    let steps = json!([{"className": "org.example.Log", "methodName": "open"}]);
    let throwable = json!({"className": "java.lang.IllegalStateException", "message": "no log", "stepArray": steps});
    let (dead, in_python) = (Severity::Uncaught, r#""no job" with "KeyError: 7" in consume"#);
    let in_java = r#""no job" with "java.lang.IllegalStateException: no log" in Log.open"#;
    for (record, severity, expected) in [
        // python-json-logger, which has no level by default
        (json!({"levelname": "ERROR", "message": task, "exc_info": python}), dead, r#""KeyError: 7" in consume"#),
        (json!({"message": task, "exc_info": python}), dead, r#""KeyError: 7" in consume"#),
        (json!({"message": format!("{task}\n{python}")}), dead, r#""KeyError: 7" in consume"#),
        (json!({"levelname": "WARNING", "message": python}), Severity::Error, r#""KeyError: 7" in consume"#),
        // structlog
        (json!({"event": "no job", "level": "error", "exception": python}), Severity::Error, in_python),
        (
            json!({"event": "no job", "level": "critical", "exception": [{"exc_type": "KeyError", "exc_value": "7", "frames": frames}]}),
            Severity::Fatal,
            in_python,
        ),
        // pino and Bunyan
        (
            json!({"level": 60, "msg": "gone", "err": {"message": "no job", "stack": node}}),
            Severity::Fatal,
            r#""gone: no job" with "TypeError: no job" in run > ack"#,
        ),
        (
            json!({"level": 40, "msg": "uncaughtException", "err": {"stack": node}}),
            dead,
            r#""uncaughtException" with "TypeError: no job" in run > ack"#,
        ),
        // winston
        (
            json!({"exception": true, "level": "error", "message": format!("unhandledRejection: no job\n{node}"), "stack": node}),
            dead,
            r#""unhandledRejection: no job" with "TypeError: no job" in run > ack"#,
        ),
        // zap, logrus and slog
        (
            json!({"level": "fatal", "msg": "gone", "error": "no log", "stacktrace": "main.put\n\t/app/main.go:7"}),
            Severity::Fatal,
            r#""gone: no log""#,
        ),
        (
            json!({"level": "ERROR", "msg": "http: panic serving 10.1.0.1:7: nil map\ngoroutine 7 [running]:"}),
            dead,
            r#""http: panic serving 10.1.0.1:7: nil map""#,
        ),
        // logback, with Logstash's encoder and with its own
        (json!({"level": "ERROR", "message": "no job", "stack_trace": java}), Severity::Error, in_java),
        (json!({"level": "ERROR", "formattedMessage": "no job", "throwable": throwable}), Severity::Error, in_java),
        (json!({"data": "x".repeat(9_000), "level": "fatal", "msg": "gone"}), Severity::Fatal, r#""gone""#),
    ] {
        assert_eq!(only(&record.to_string()), (severity, expected.to_owned()), "{record}");
    }
    let key = |output: &str| errors(output)[0].key();
    assert_eq!(key(&json!({"message": task, "exc_info": python}).to_string()), key(&format!("{task}\n{python}")));
}

#[test]
fn data_in_a_line_of_json_is_no_error() {
    for record in [
        json!({"level": 30, "msg": "installed a handler for uncaughtException"}),
        json!({"alert": {"level": "fatal"}, "level": "info", "msg": "stored"}),
        json!({"body": "Exception in thread a: KeyError", "level": "warn", "msg": "slow request"}),
        json!({"level": "warn", "msg": "slow", "stacktrace": "main.put\n\t/app/main.go:7"}),
        json!({"exception": [7], "stack": {"className": 7}, "throwable": null}),
    ] {
        assert!(errors(&record.to_string()).is_empty(), "{record}");
    }
}

#[test]
fn dead_task_in_a_line_of_json_awaits_no_further_line_if_the_reader_knows_json() {
    let line = json!({"levelname": "ERROR", "message": "Task exception was never retrieved"}).to_string();
    for (formats, awaits) in [(LogFormats::PlainAndJson, false), (LogFormats::Plain, true)] {
        let mut reader = ErrorLogParser::new(formats);
        assert_eq!(reader.hear(Stream::Stderr, &line, Time::ZERO), LineOutcome::Begins);
        assert_eq!(reader.awaits_exception(), awaits);
    }
}

#[test]
fn only_a_line_without_other_news_tells_of_a_phase() {
    let phases = "the database system is starting up|57P03: the database system is shutting down\
        |the database system is in recovery mode|the database system is not yet accepting connections\
        |the database system is not accepting connections|Server shutdown in progress|node is recovering\
        |LOADING Redis is loading the dataset in memory|The server is in quiesce mode and will shut down";
    let others = "no quorum, shutting down|the server is not starting|the database is down|error in recovery\
        |the server is shutting down unexpectedly|could not restore a job: the database system is starting up";
    for (messages, expected) in [(phases, true), (others, false)] {
        for message in messages.split('|') {
            let line = format!("2023-11-14 22:13:20.151 UTC [7] FATAL:  {message}");
            assert_eq!(errors(&line)[0].tells_of_a_phase(), expected, "{message}");
        }
    }
}

#[test]
fn error_of_one_request_in_tornado_ends_no_thread() {
    for (line, expected) in [
        ("[E 2023-11-14 22:13:20.612 JupyterHub web:1992] Uncaught exception POST /hub/api/users (10.1.0.1)", true),
        ("Uncaught exception in /srv/worker.js", false),
    ] {
        assert_eq!(LoggedError { line: line.to_owned(), ..LoggedError::default() }.is_caught_by_tornado(), expected);
    }
}
