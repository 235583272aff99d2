//! One history in each format.

use super::said;

/// A write of 1, a failed swap, and a read of the value `?`. The number is that of the skipped lines.
pub(super) const FORMATS: [(&str, u64); 11] = [
    (
        "{:index 0, :type :invoke, :process 0, :f :write, :value 1}
{:index 1, :type :ok, :process 0, :f :write, :value 1}
{:type :info, :process :nemesis, :f :start, :value [:isolated {\"n1\" #{\"n2\"}}]}
{:type :invoke, :process 1, :f :cas, :value [1 2]}
{:type :fail, :process 1, :f :cas, :value [1 2], :exception {:trace [[a.b$c invoke \"b.clj\" 7]], :rate ##NaN}}
{:type :invoke, :process 1, :f :read}
{:type :ok, :process 1, :f :read, :value ?}
",
        1,
    ),
    (
        "; A list.
({:type :invoke :process 0 :f :write :value 1} {:type :ok :process 0 :f :write :value 1}
 {:type :invoke :process 1 :f :cas :value (1 2)} ; It fails.
 {:type :fail :process 1 :f :cas}
 {:type :invoke :process 1 :f :read :value nil}
 {:type :ok
  :process 1
  :f :read
  :value ?})",
        1,
    ),
    (
        "[#jepsen.history.Op{:type :invoke, :process 0, :f :write, :value 1},
 #jepsen.history.Op{:type :ok, :process 0, :f :write, :value 1},
 #jepsen.history.Op{:type :invoke, :process 1, :f :cas, :value [1 2]},
 #jepsen.history.Op{:type :fail, :process 1, :f :cas, :value [1 2]},
 #jepsen.history.Op{:type :invoke, :process 1, :f :read, :value nil},
 #jepsen.history.Op{:type :ok, :process 1, :f :read, :value ?}]",
        0,
    ),
    (
        r#"[{"process":0,"type":"invoke","f":"write","value":1},{"process":0,"type":"ok","f":"write","value":1},{"process":"nemesis","type":"info"},{"process":1,"type":"invoke","f":"cas","value":[1,2]},{"process":1,"type":"fail","f":"cas"},{"process":1,"type":"invoke","f":"read"},{"process":1,"type":"ok","f":"read","value":?}]"#,
        1,
    ),
    (
        r#"{"format": 1}
{"client": 0, "type": "invoke", "operation": "write", "value": 1, "time": 0.5}
{"client": 0, "type": "ok"}
// The reason makes it say nothing about the value.
{"client": 1, "type": "invoke", "operation": "cas", "value": [1, 2]}
{"client": 1, "type": "fail", "error": "no leader"}

{"client": 1, "type": "invoke", "operation": "read"}
{
  "client": 1,
  "type": "ok",
  "value": ?
}"#,
        1,
    ),
    (
        "0\t:invoke\t:write\t1
0\t:ok\t:write\t1
:nemesis\t:info\t:kill\tnil
1\t:invoke\t:cas\t[1 2]
1\t:fail\t:cas\t[1 2]\tindeterminate: an error
  of two lines
1\t:invoke\t:read\tnil
1\t:ok\t:read\t?
",
        2,
    ),
    (
        "INFO  jepsen.core - Worker 0 starting
INFO  jepsen.util - 0   :invoke :write  1
INFO  jepsen.util - 0   :ok     :write  1
INFO  jepsen.util - :nemesis :info :start \"Cut off {:n1 #{:n2}}\"
INFO  jepsen.util - 1   :invoke :cas    [1 2]
INFO  jepsen.util - 1   :fail   :cas    :timed-out
INFO  jepsen.util - 1   :invoke :read   nil
INFO  jepsen.util - 1   :ok     :read   ?
Linearizable prefix was:
0 :invoke :write 1
",
        4,
    ),
    (
        "2026-08-01 10:00:00,000{GMT}\tINFO\t[jepsen test runner] jepsen.core: Running test:
{:concurrency 5
 :nodes [\"n1\"]}
2026-08-01 10:00:00,001{GMT}\tINFO\t[jepsen test runner] jepsen.util: Relative time begins now
2026-08-01 10:00:01,000{GMT}\tINFO\t[jepsen worker 0] jepsen.print: 0\t:invoke\t:write\t1
2026-08-01 10:00:01,010{GMT}\tINFO\t[jepsen worker 0] jepsen.print: 0\t:ok\t:write\t1
2026-08-01 10:00:01,020{GMT}\tINFO\t[jepsen worker 1] jepsen.print: 1\t:invoke\t:cas\t[1 2]
2026-08-01 10:00:01,025{GMT}\tWARN\t[jepsen worker 1] jepsen.generator.interpreter: Process 1 crashed
\tat jepsen.util$real_pmap.invoke(util.clj:70)
2026-08-01 10:00:01,030{GMT}\tINFO\t[jepsen worker 1] jepsen.print: 1\t:fail\t:cas\t[1 2]
2026-08-01 10:00:01,040{GMT}\tINFO\t[jepsen worker 1] jepsen.print: 1\t:invoke\t:read\tnil
2026-08-01 10:00:01,050{GMT}\tINFO\t[jepsen worker 1] jepsen.print: 1\t:ok\t:read\t?
{:valid? true, :op {:process 1, :type :ok, :f :read, :value 1}}
",
        7,
    ),
    (
        "[main] INFO jepsen.util - 0\t:invoke\t:write\t[7 1]
[main] INFO jepsen.util - 0\t:ok\t:write\t[7 1]
[main] INFO jepsen.util - 1\t:invoke\t:cas\t[7 [1 2]]
[main] INFO jepsen.util - 1\t:fail\t:cas\t[7 [1 2]]\t[:precondition-failed \"expected 1, but had [2\"]
[main] INFO jepsen.util - 1\t:invoke\t:read\t[7 nil]
[main] INFO jepsen.util - 1\t:ok\t:read\t[7 ?]
",
        0,
    ),
    (
        r#"{"client":0,"type":"invoke","operation":"write","value":1}
INFO  jepsen.util - 0 :ok :write 1
INFO  jepsen.core - Format 1 lets the two kinds of line alternate.
INFO  jepsen.util - 1 :invoke :cas [1 2]
INFO  jepsen.util - 1 :fail :cas [1 2] :no-leader
{"client":1,"type":"invoke","operation":"read"}
{"client":1,"type":"ok","value":?}
"#,
        1,
    ),
    (
        r#"INFO  jepsen.util - 0 :invoke :write 1
{"client":0,"type":"ok"}
INFO  jepsen.util - 1 :invoke :cas [1 2]
INFO  jepsen.util - 1 :fail :cas [1 2] :no-leader
{"client":1,"type":"invoke","operation":"read"}
{"client":1,"type":"ok","value":?}
"#,
        0,
    ),
];

/// Returns a text as editors and shells save it.
fn saved(text: &str) -> Vec<Vec<u8>> {
    let utf16 =
        |unit: fn(u16) -> [u8; 2]| "\u{feff}".encode_utf16().chain(text.encode_utf16()).flat_map(unit).collect();
    let texts = [text.to_owned(), format!("\u{feff}{text}"), text.replace('\n', "\r\n"), text.replace('\n', "\r")];
    let others = [text.to_uppercase().into(), utf16(u16::to_le_bytes), utf16(u16::to_be_bytes)];
    texts.into_iter().map(Vec::from).chain(others).collect()
}

#[test]
fn each_format_gives_the_same_verdicts_however_it_is_saved() {
    for (format, skipped) in FORMATS {
        let skipped = ["".to_owned(), ", 1 line skipped".to_owned()]
            .get(skipped as usize)
            .cloned()
            .unwrap_or(format!(", {skipped} lines skipped"));
        let size = format!("(3 operations, 0 without a response{skipped})");
        let valid = format.replace("valid?", "valid");
        for (right, wrong) in saved(&valid.replace('?', "1")).into_iter().zip(saved(&valid.replace('?', "2"))) {
            assert_eq!(said(right, ""), [format!("linearizable {size}")], "{format}");
            let lines = said(wrong, "");
            assert_eq!(lines[0], format!("not linearizable {size}"), "{format}");
            assert!(
                lines[2].contains(": client 1 got 2 for read") && lines[2].ends_with(", but only 1 was possible"),
                "{lines:?}"
            );
        }
    }
}

#[test]
fn events_that_share_a_line_are_named_by_their_numbers() {
    let text = FORMATS[3].0.replace('?', "2");
    assert_eq!(said(text.as_str(), "")[2], "events 5 to 6: client 1 got 2 for read, but only 1 was possible");
    let error = "line 1, column 54: expected the type invoke, ok, fail or info, received `okay`";
    assert_eq!(said(text.replacen("\"ok\"", "\"okay\"", 1), ""), [error]);
}

#[test]
fn bytes_outside_of_utf8_stay_different_values() {
    let history = |read: u8| {
        [b"0 :invoke :write \"\xe9\"\n0 :ok :write nil\n0 :invoke :read nil\n0 :ok :read \"", &[read][..], b"\""]
            .concat()
    };
    assert!(said(history(0xe9), "")[0].starts_with("linearizable"));
    assert!(said(history(0xe8), "")[0].starts_with("not linearizable"));
}

#[test]
fn a_file_without_an_operation_of_a_client_is_an_error() {
    for (text, skipped) in
        [("", 0), ("[]", 0), ("{\"format\": 1}", 0), ("hello\nworld", 2), ("{:process :nemesis :type :info}", 1)]
    {
        assert_eq!(
            said(text, ""),
            [format!("expected an operation of a client, received none ({skipped} lines skipped)")]
        );
    }
}

#[test]
fn a_malformed_file_gets_the_place_and_the_cause() {
    let first = "{:process 0, :type :invoke, :f :read}\n";
    for (second, cause) in [
        ("{:process 0, :type :ok, :value [1", "the line is cut short"),
        ("{:process 0, :type :ok, :val\n{:process 1, :type :invoke}", "the line is cut short"),
        ("{\"process\": 0, \"type\": \"o\n{\"process\": 1}", "the line is cut short"),
        ("{:process 0,\n :type :ok", "the event is cut short"),
        ("[{:process 0, :type :ok}", "the file is cut short: this list has no end"),
        ("{:process 0, :type :ok, :value [1}", "expected a value, received `}`"),
        ("{\"process\": 0 \"type\": \"ok\"}", "invalid JSON: expected `,` or `}`"),
        ("{:process 0, :value 1, :value 2}", "expected each field once, received a second value after `1`"),
        ("{:process 0}", "expected a field `type`"),
        ("#jepsen.history.O", "the line is cut short"),
        ("{\"format\": 2}", "format 2 is too new: expected at most 1"),
        ("hello", "expected an event as a map of EDN or an object of JSON, received `hello`"),
        (":node \"jepsen\"}", "expected an event as a map of EDN or an object of JSON, received `:node \"jepsen\"}`"),
        ("{:process 0, :type :ok, :f :write}", "expected the response to `read`, received one to `write`"),
    ] {
        assert_eq!(said(format!("{first}{second}"), ""), [format!("line 2: {cause}")], "{second}");
    }
}

#[test]
fn a_damaged_line_of_a_table_or_a_log_gets_the_place_and_the_cause() {
    for (second, cause) in [
        ("0 :ok", "the line is cut short: expected an operation"),
        ("0 :ok :read [1", "the line is cut short: expected a whole value"),
        ("0 :ok :read ni", "expected a value, received `ni`"),
        ("0 :o", "expected the type invoke, ok, fail or info, received `:o`"),
        ("0 :ok :read [2 3]", "expected the key `1` of the invocation, received `2`"),
    ] {
        for logger in ["", "[[main]] jepsen.util -- "] {
            assert_eq!(
                said(format!("{logger}0 :invoke :read [1 nil]\n{logger}{second}"), ""),
                [format!("line 2: {cause}")]
            );
        }
    }
    for second in ["0 okay read 2", "{:process 0, :type :ok}"] {
        let error = format!("line 2: expected CLIENT :TYPE :OPERATION VALUE, received `{second}`");
        assert_eq!(said(format!("0 :invoke :read nil\n{second}"), ""), [error]);
    }
}

#[test]
fn rare_forms_keep_their_meaning() {
    let read = r#"{"client":0,"type":"invoke","operation":"read","f":null}"#;
    for (text, verdict) in [
        (format!("INFO jepsen.core - start\n{read}\n{}", r#"{"client":0,"type":"ok","value":4}"#), "not linearizable"),
        (
            format!(
                "jepsen.util - 1 :invoke :read nil\n{read}\n{}",
                r#"{"client":0,"type":"ok","value":"jepsen.util"}"#
            ),
            "not linearizable",
        ),
        ("{:type :invoke, :f :read}\n#_{:type :ok, :f :read, :value 2}\n{:type :ok}".to_owned(), "linearizable"),
    ] {
        assert!(said(text.as_str(), "")[0].starts_with(verdict), "{text}");
    }
}

#[test]
fn input_past_a_limit_is_refused() {
    let forms = [
        "{:process 0, :type :invoke, :f :write, :value ?}",
        r#"{"client":0,"type":"invoke","f":"write","value":?}"#,
        "0 :invoke :write ?",
    ];
    for form in forms {
        let nested = |depth: usize| said(form.replace('?', &format!("{}{}", "[".repeat(depth), "]".repeat(depth))), "");
        assert_eq!(nested(126), ["linearizable (1 operations, 1 without a response)"]);
        assert_eq!(nested(127), ["line 1: expected at most 127 levels of brackets"]);
        assert_eq!(nested(1_000_000), nested(127));
    }
    let large = forms[1].replace('?', &format!("\"{}\"", "a".repeat(64 << 20)));
    assert_eq!(said(large, "--model register"), ["line 1: expected an event of at most 64 MiB"]);
}
