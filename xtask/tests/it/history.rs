//! `cargo xtask history`: histories with known verdicts, and invalid ones.

#[path = "../../../crates/lab/bench/src/logs.rs"]
mod logs;

use std::path::Path;
use std::{env, fs};

use tests::program::Desk;

use self::logs::Log;
use crate::xtask;

#[test]
fn generated_and_recorded_histories_have_their_known_verdicts() {
    let desk = Desk::new("verdicts");
    let (generated, recorded) = (logs::generated(), logs::recorded().unwrap_or_else(|reason| panic!("{reason}")));
    for Log { name, text, is_linearizable, operations } in generated.iter().chain(&recorded) {
        desk.write("history.log", text);
        let ended = xtask(&desk, &["history", "--model", "register", "history.log"]);
        if *operations == 0 {
            assert!(ended.exit == Some(64) && ended.stderr.contains("expected an operation"), "{name}: {ended:?}");
            continue;
        }
        let (exit, verdict) = if *is_linearizable { (0, "linearizable") } else { (1, "not linearizable") };
        let expected = format!("history.log: {verdict} ({operations} operations, ");
        assert!(ended.exit == Some(exit) && ended.stdout.starts_with(&expected), "{name}: {ended:?}");
    }
    println!("{} generated and {} recorded histories", generated.len(), recorded.len());
}

#[test]
fn generated_histories_have_concurrency_and_timeouts_and_differ_only_in_forged_answers() {
    for pair in logs::generated().chunks(2) {
        let [honest, forged] = pair else { panic!("expected pairs") };
        assert!(honest.is_linearizable && !forged.is_linearizable);
        let lines: Vec<&str> = honest.text.lines().collect();
        assert!(lines.windows(2).any(|two| two.iter().all(|line| line.contains(":invoke"))), "{}", honest.name);
        assert!(honest.text.contains(":info"), "{}", honest.name);
        let changed = lines.iter().zip(forged.text.lines()).filter(|(one, other)| *one != other).count();
        assert!((1..=2).contains(&changed), "{}: {changed}", forged.name);
    }
}

#[test]
fn folder_without_histories_is_an_error() {
    let desk = Desk::new("folder");
    let refusal = || logs::read_folder(&desk.path).expect_err("the folder is not usable");
    assert!(refusal().contains("index.tsv: "), "{}", refusal());
    for (rows, expected) in [
        ("", "expected at least one history"),
        ("a.log\tperhaps\t0\n", "expected a file, a verdict and a number of operations"),
        ("a.log\tlinearizable\t0\n", "a.log: "),
    ] {
        desk.write("porcupine/index.tsv", &format!("file\tverdict\toperations\n{rows}"));
        assert!(refusal().contains(expected), "{}", refusal());
    }
    desk.write("porcupine/a.log", "");
    assert_eq!(logs::read_folder(&desk.path).map(|logs| logs.len()), Ok(1));
}

#[test]
fn invalid_line_is_reported_with_its_number() {
    let desk = Desk::new("invalid");
    let first = r#"{"client":1,"type":"invoke","operation":"read"}"#;
    for (second, error) in [
        (r#"{"client":1,"type":"o"#, "line 2: the line is cut short"),
        (r#"{"client":2,"type":"ok"}"#, "line 2: client 2 has no open operation"),
        (first, "line 2: client 1 has no response yet to its operation in line 1"),
        (
            r#"{"client":2,"type":"invoke","operation":"reed"}"#,
            "line 2: expected one of the operations read, write, cas, received `reed`",
        ),
    ] {
        desk.write("history", &format!("{first}\n{second}\n"));
        let ended = xtask(&desk, &["history", "--model", "register", "history"]);
        assert_eq!((ended.exit, ended.stdout.as_str()), (Some(64), ""), "{second}");
        assert_eq!(ended.stderr, format!("sim: history: {error}\n"));
    }
    let missing = xtask(&desk, &["history", "--model", "register", "nowhere"]);
    assert!(missing.exit == Some(64) && missing.stderr.starts_with("sim: nowhere: "), "{missing:?}");
}

#[test]
fn history_is_untested_until_a_read_has_a_response() {
    let desk = Desk::new("unread");
    for (response, exit) in [(":fail", 4), (":ok", 0)] {
        desk.write(
            "history",
            &format!("0 :invoke :write 1\n0 :ok :write 1\n0 :invoke :read nil\n0 {response} :read 1\n"),
        );
        let ended = xtask(&desk, &["history", "--model", "register", "history"]);
        assert_eq!((ended.exit, ended.stderr.contains("UNTESTED")), (Some(exit), exit == 4), "{ended:?}");
    }
}

/// The files of Jepsen, Knossos and Elle that `jepsen/index.tsv` lists, each with its model and the verdict of its author.
#[test]
#[ignore = "needs the files of other projects, in the folder SQUALL_HISTORIES"]
fn public_histories_have_the_verdicts_of_their_authors() {
    #[expect(clippy::disallowed_methods, reason = "the variable selects test data, and no run reads it")]
    let folder = Path::new(&env::var_os("SQUALL_HISTORIES").expect("SQUALL_HISTORIES names a folder")).join("jepsen");
    let (desk, index) = (Desk::new("public"), fs::read_to_string(folder.join("index.tsv")).expect("an index"));
    assert!(index.lines().count() > 1, "the index lists no file");
    for line in index.lines().skip(1) {
        let [file, model, verdict, ..] = line.split('\t').collect::<Vec<_>>()[..] else { panic!("{line}") };
        let path = folder.join(file);
        let mut arguments = vec!["history", "--model", model, path.to_str().expect("a path in UTF-8")];
        arguments.extend(
            ["--initial", "0", "--nil-is-unknown"].iter().filter(|_| file.starts_with("knossos/") && model != "mutex"),
        );
        // The author's tool overlooks a read of a value that nobody wrote.
        let is_valid = verdict == "valid" && !line.contains("DISPUTED");
        // These are valid only because no read of theirs has a response.
        let is_untested = ["elle-cli/counter.edn", "knossos/mongodb-v0-ack-rollback-9.edn"].contains(&file);
        let ended = xtask(&desk, &arguments);
        assert_eq!(ended.exit, Some(if is_untested { 4 } else { i32::from(!is_valid) }), "{file}: {ended:?}");
    }
}

#[test]
fn view_writes_a_page_beside_the_history_and_never_over_it() {
    let desk = Desk::new("view");
    let text = "0 :invoke :get [\"\u{1b}[2J\" nil]\n0 :ok :get \"a\"\n";
    desk.write("history.txt", text);
    let ended = xtask(&desk, &["history", "history.txt", "--view", "--no-open"]);
    assert!(ended.stdout.starts_with("history.txt: not linearizable (model map, 1 operations"), "{ended:?}");
    assert!(ended.exit == Some(1) && ended.stdout.ends_with("  view: history.txt.html\n"), "{ended:?}");
    assert!(ended.stdout.contains("get \\u{1b}[2J") && desk.read("history.txt.html").contains(" breaks\""));

    let ended = xtask(&desk, &["history", "history.txt", "--view", "--out", "./history.txt"]);
    assert_eq!((ended.exit, desk.read("history.txt").as_str()), (Some(64), text), "{ended:?}");
}
