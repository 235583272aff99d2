//! Each model accepts one history and refuses a near one.

use super::{in_turns, judged, said};
use crate::options::Model;

/// The options, the operations, and the right and a wrong text for their `?`.
pub(super) const MODELS: [(Model, &str, &[&str], [&str; 2]); 27] = [
    (Model::Register, "", &["cas [nil 1]", "write nil", "read nil -> ?"], ["nil", "1"]),
    (Model::Register, "", &["write [1 2]", "write [3 4]", "read nil -> ?"], ["[3 4]", "[1 2]"]),
    (Model::Register, "", &["write [:a 1]", "write [:b 2]", "read [:a nil] -> [:a ?]"], ["1", "2"]),
    (Model::Register, "--initial 0", &["cas [0 1]", "read nil -> ?"], ["1", "nil"]),
    (Model::Register, "--initial 0 --nil-is-unknown", &["read nil -> ?"], ["nil", "1"]),
    (
        Model::MultiRegister,
        "--initial 0",
        &["txn [[:write :x 1]]", "txn [[:read :x nil] [:read :y nil]] -> [[:read :x 1] [:read :y ?]]"],
        ["0", "1"],
    ),
    (
        Model::MultiRegister,
        r#"--initial {"x":5} --nil-is-unknown"#,
        &["txn [[:read :x nil] [:read :x nil]] -> [[:read :x 5] [:read :x ?]]"],
        ["nil", "0"],
    ),
    (
        Model::MultiRegister,
        "",
        &["txn [1 [[:write 0 1]]]", "txn [2 [[:read 0 nil]]] -> [2 [[:read 0 ?]]]"],
        ["nil", "1"],
    ),
    (
        Model::Map,
        "",
        &["get [:k nil] -> [:k \"\"]", "append [:k \"a\"]", "append [:k \"b\"]", "get [:k nil] -> [:k ?]"],
        ["\"ab\"", "\"b\""],
    ),
    (Model::Counter, "--initial -5", &["add 1", "add 1", "read nil -> ?"], ["-3", "2"]),
    (Model::Counter, "", &["add [:a 1]", "add [:b 1]", "read [:a nil] -> [:a ?]"], ["1", "2"]),
    (Model::Set, "", &["add 3", "add 4", "read nil -> ?"], ["[4 3]", "#{3}"]),
    (Model::Set, "--initial [1]", &["add 3", "remove 1", "read nil -> ?"], ["#{3}", "#{1 3}"]),
    (Model::Queue, "--initial [1]", &["enqueue 2", "dequeue nil -> ?"], ["1", "2"]),
    (Model::Mutex, "", &["acquire nil", "? nil"], ["release", "acquire"]),
    (Model::ListAppend, "", &["txn [[:append :x \"a\"]]", "txn [[:r :x nil]] -> [[:r :x ?]]"], ["[\"a\"]", "nil"]),
    (
        Model::ListAppend,
        "--level serializable",
        &["txn [[:r 1 nil]] -> [[:r 1 [?]]]", "txn [[:append 1 -7]]"],
        ["-7", "7"],
    ),
    (Model::RwRegister, "", &["txn [[:w :x 1]]", "txn [[:w :x 2]]", "txn [[:r :x nil]] -> [[:r :x ?]]"], ["2", "1"]),
    (Model::RwRegister, "--initial 0", &["txn [[:r :x nil] [:w :x 1]] -> [[:r :x ?] [:w :x 1]]"], ["0", "nil"]),
    (
        Model::Bank,
        "",
        &["read nil -> {0 9, 1 1}", "transfer {:from 0, :to 1, :amount 1}", "read nil -> {0 8, 1 ?}"],
        ["2", "1"],
    ),
    (Model::Bank, "", &["transfer nil", "read nil -> ?"], ["{0 10, 1 0}", "nil"]),
    (Model::Bank, "", &["read nil -> {0 10, 1 ?}"], ["0", "nil"]),
    (Model::Register, "", &["cas [nil {:a 1}]", "read nil -> {:a ?}"], ["1", "2"]),
    (
        Model::ListAppend,
        "",
        &["txn [1 [[:append 0 5]]]", "txn [2 [[:append 0 5]]]", "txn [1 [[:r 0 nil]]] -> [1 [[:r 0 ?]]]"],
        ["[5]", "[]"],
    ),
    (
        Model::RwRegister,
        "",
        &["write [[:w 0 1]]", "read [[:r 0 nil] [:r 1 nil]] -> [[:r 0 ?] [:r 1 nil]]"],
        ["1", "nil"],
    ),
    (
        Model::RwRegister,
        r#"--initial {"x":0}"#,
        &["txn [[:r :x nil] [:r :y nil]] -> [[:r :x ?] [:r :y nil]]", "txn [[:w :x 1]]"],
        ["0", "2"],
    ),
    (Model::Bank, "--initial 10", &["transfer nil", "read nil -> ?"], ["[10 0]", "[11 -1]"]),
];

#[test]
fn each_model_is_recognised_and_refuses_the_wrong_answer() {
    for (model, options, operations, [right, wrong]) in MODELS {
        let [right, wrong] = [right, wrong].map(|value| in_turns(operations).replace('?', value));
        let (found, report) = judged(right.as_str(), options).unwrap_or_else(|error| panic!("{right}{error}"));
        assert!(found == model && report.verdict("").starts_with(report.promise), "{right}{found}: {report:?}");
        assert!(said(wrong.as_str(), options)[0].starts_with("not "), "{wrong}");
    }
}

#[test]
fn a_failed_swap_says_something_only_in_our_format_and_without_a_reason() {
    let history = |client: &str, error: &str| {
        let events = [
            r#""invoke","f":"write","value":1"#,
            r#""ok""#,
            r#""invoke","f":"cas","value":[1,2]"#,
            &format!(r#""fail"{error}"#),
        ];
        said(events.map(|event| format!("{{\"{client}\":1,\"type\":{event}}}\n")).concat(), "")
    };
    assert_eq!(history("client", "")[2], "lines 3 to 4: client 1 got no for swap 1 for 2, but only yes was possible");
    assert!(history("client", r#","error":"no leader""#)[0].starts_with("linearizable"));
    assert!(history("process", "")[0].starts_with("linearizable"));
}

#[test]
fn a_rejected_write_must_not_be_read() {
    let history = "1 :invoke :write 1\n2 :invoke :read nil\n2 :ok :read 1\n1 :fail :write 1";
    let explanation =
        ["the initial value is nothing", "lines 2 to 3: client 2 got 1 for read, but only nothing was possible"];
    assert_eq!(said(history, "")[1..], explanation);
    assert!(said(history.replace(":fail", ":info"), "")[0].starts_with("linearizable"));
}

#[test]
fn a_read_without_a_result_is_an_error_in_our_format() {
    let history = "{\"client\":1,\"type\":\"invoke\",\"operation\":\"read\"}\n{\"client\":1,\"type\":\"ok\"}";
    assert_eq!(
        said(history, ""),
        ["line 2: expected the result as a field `value`; it is `null` if there was nothing"]
    );
}

#[test]
fn a_lock_has_an_owner_and_a_mutex_has_none() {
    let history = "1 :invoke :acquire nil\n1 :ok :acquire nil\n2 :invoke :release nil\n2 :ok :release nil";
    assert!(said(history, "")[0].starts_with("linearizable"));
    assert!(said(history, "--model lock")[0].starts_with("not linearizable"));
    let refused =
        "{\"client\":1,\"type\":\"invoke\",\"operation\":\"acquire\"}\n{\"client\":1,\"type\":\"ok\",\"value\":false}";
    assert!(said(refused, "")[0].starts_with("not linearizable"));
}

#[test]
fn the_first_contradiction_of_all_keys_counts() {
    let history = in_turns(&["write [1 1]", "write [2 1]", "read [2 nil] -> [2 5]", "read [1 nil] -> [1 6]"]);
    assert_eq!(said(history, "")[2], "lines 5 to 6: client 0 got 5 for read on key 2, but only 1 was possible");
}

#[test]
fn a_set_with_many_timeouts_names_its_lost_elements() {
    let add = |element: u32| {
        format!(
            "{element} :invoke :add {element}\n{element} {} :add {element}\n",
            [":ok", ":info"][element as usize % 2]
        )
    };
    let additions: String = (0..5_000).map(add).collect();
    let history = |lost: u32| {
        let found: Vec<String> = (0..5_000)
            .filter(|element| element % 4 != 1 && *element != lost)
            .map(|element| element.to_string())
            .collect();
        said(format!("{additions}0 :invoke :read nil\n0 :ok :read #{{{}}}", found.join(" ")), "")
    };
    assert_eq!(history(3), ["linearizable (5001 operations, 2500 without a response)"]);
    assert!(
        history(1_234).last().is_some_and(|line| line.ends_with("but it lacks 1 of the acknowledged elements: {1234}"))
    );
}

#[test]
fn a_cycle_has_one_sentence_for_each_edge() {
    let skew = in_turns(&["txn [[:r :x nil] [:append :y 1]]", "txn [[:r :y nil] [:append :x 1]]"]);
    let expected = [
        "not serializable (2 operations, 0 without a response)",
        "G2-item: transactions missed each other's writes",
        "  T1 -rw-> T2: T1 read [] from x, without the 1 that T2 appended",
        "  T2 -rw-> T1: T2 read [] from y, without the 1 that T1 appended",
        "T1 (lines 1 to 2, client 0): read [] from x, append 1 to y",
        "T2 (lines 3 to 4, client 0): read [] from y, append 1 to x",
    ];
    assert_eq!(said(skew.as_str(), "--level serializable"), expected);
    assert_eq!(said(skew, "--level Snapshot-Isolation"), ["snapshot isolated (2 operations, 0 without a response)"]);
}

#[test]
fn transactions_without_invocations_have_no_real_time() {
    let answers = |last: &str| {
        format!(
            "{{:process 0, :type :ok, :value [[:append :x 1] [:append :y 1]]}}\n{{:process 0, :type :ok, :value {last}}}"
        )
    };
    assert_eq!(said(answers("[[:r :x nil]]"), ""), ["serializable (2 operations, 0 without a response)"]);
    assert!(
        said(answers("[[:r :x nil]]"), "--level strict-serializable")[0].starts_with("--level: expected invocations")
    );
    assert!(said(answers("[[:r :x nil] [:r :y [1]]]"), "")[1].starts_with("G-single: "));
}

#[test]
fn a_history_without_a_result_of_a_read_is_marked() {
    for (write, read) in
        [("transfer nil", "read nil -> [1]"), ("add 1", "read nil -> [1]"), ("txn [[:w 1 1]]", "txn [[:r 1 1]]")]
    {
        let has_read = |text: String| judged(text, "").unwrap().1.has_read;
        assert!(has_read(in_turns(&[write, read])), "{read}");
        assert!(!has_read(in_turns(&[write]) + &in_turns(&[read]).replace(":ok", ":fail")), "{read}");
    }
}

#[test]
fn only_invocations_and_the_option_decide_about_independent_keys() {
    let keyed = format!(
        ":killer :info :kill nil\n{}",
        in_turns(&["read nil", "write [1 5]", "write [2 6]", "read [1 nil] -> [1 5]"])
    );
    assert!(said(keyed, "")[0].starts_with("linearizable (3 keys, "));
    let pairs = in_turns(&["write [1 2]", "cas [[1 2] [3 4]]"]);
    assert!(said(pairs.as_str(), "")[0].starts_with("not linearizable (2 keys, "));
    assert!(said(pairs, "--independent false")[0].starts_with("linearizable (2 operations"));
}

#[test]
fn operations_and_options_that_do_not_fit_are_errors() {
    for (operations, options, error) in [
        (
            &["txn [[:append 1 2]]", "txn [[:append 1 2]]"][..],
            "",
            "line 3: expected a new value in each write, received 2 for key 1 a second time",
        ),
        (
            &["txn [[:append 1 2]] -> [[:append 1 3]]"],
            "",
            "line 2: expected the accesses of the invocation, received `[[\"append\",1,3]]`",
        ),
        (
            &["txn [[:append 1 2] [:w 1 3]]"],
            "",
            "line 1: expected [:r KEY VALUE] or [:append KEY VALUE], received `[\"w\",1,3]`",
        ),
        (
            &["txn [[:r 1 nil]] -> [[:r 1 2]]"],
            "--model list-append",
            "line 2: expected a list as the result of a read, received `2`",
        ),
        (&["write 1"], "--level serializable", "the model register has no option --level"),
        (&["add 1"], "--model counter --initial :a", "line 1: --initial: expected an integer, received `\"a\"`"),
        (&["frobnicate 1"], "", "line 1: expected one of the operations read, write, cas, received `frobnicate`"),
    ] {
        assert_eq!(said(in_turns(operations), options), [error]);
    }
}

#[test]
fn read_of_a_later_write_is_no_garbage() {
    for (found, write) in [("[7]", ":append"), ("7", ":w")] {
        let (read, source) = (format!("txn [[:r 1 nil]] -> [[:r 1 {found}]]"), format!("[[{write} 1 7]]"));
        let before = in_turns(&[&read, &format!("txn [[{write} 2 7] [{write} 1 8]]")]);
        assert!(said(before.as_str(), "")[1].starts_with("garbage read"));
        let ending = |end: &str| format!("{before}1 :invoke :txn {source}\n1 {end} :txn {source}\n");
        for end in [":ok", ":info"] {
            let lines = said(ending(end), "");
            assert!(lines[1].starts_with("G1c-realtime") && lines[3].contains("T3 -wr-> T1"), "{lines:?}");
        }
        assert!(said(ending(":fail"), "")[1].starts_with("G1a"));
        assert_eq!(said(ending(":ok"), "--level serializable").len(), 1);
    }
}
