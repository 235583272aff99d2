//! The sweep tells binary requests apart without a decoder, and says where it cannot.

use crate::folder::Folder;
use crate::sweep::{FUZZ, keys, read};

const STORE: &str = "nodes.db = { command = ['./relay', 'store'], ready.port = 7000, fail_on = 'twice' }";

fn with_client(nodes: &str, script: &str) -> Folder {
    let faults = "faults = { only = ['session_reset'], styles.long = 1 }";
    let folder = Folder::with(format!("duration = '4s'\n{faults}\nclients.script = ['bash', 'client.sh']\n{nodes}"));
    folder.write("client.sh", script);
    folder.compile("relay", &[]);
    folder
}

#[test]
fn one_write_among_many_reads_is_known_by_the_request_that_it_serves() {
    let api = "nodes.api = { command = ['./relay', 'api'], after = ['db'], ready.port = 8000 }";
    let ask = r#"ask() { (exec 3<>/dev/tcp/api1/8000 && printf "$1 HTTP/1.1\r\n\r\n" >&3 && read <&3); }"#;
    let pages = "for n in {1..40}; do ask 'GET /page'; [ $n != 23 ] || ask 'POST /pay'; sleep 0.05; done; sleep 99";
    let found = with_client(&format!("{STORE}\n{api}"), &format!("{ask}\n{pages}"))
        .run(&format!("{FUZZ} --seeds 1 --sweep --no-shrink"));
    found.shows(1, r#"answer to api's request (step 1 of "POST /pay") of up to 16 bytes, reset its connection"#);
}

/// Returns the names of the points of the responses, and the output. The client sends requests that begin with these bytes in turns.
fn responses(first_bytes: &str) -> (Vec<String>, String) {
    let request =
        r"printf -v bytes '\\%o\\%o' $first $((SRANDOM % 99 + 128)); printf $bytes'\0\0\0\0\0\0\0\0\0\0\0\0\0\0'";
    let ask = format!("(exec 3<>/dev/tcp/db1/7000 && {{ {request}; }} >&3 && cat <&3 > /dev/null)");
    let folder =
        with_client(STORE, &format!("while :; do for first in {first_bytes}; do {ask}; sleep 0.1; done; done"));
    let ended = folder.run(&format!("{FUZZ} --seeds 2 --sweep -v --json r.json"));
    let report = read(&folder, "r.json").unwrap();
    let names = keys(&report).into_iter().filter_map(|key| key.strip_prefix("db:7000's answer to a client's request "));
    (names.map(str::to_owned).collect(), ended.shows(0, "").text.clone())
}

#[test]
fn stable_bytes_make_points_and_random_ones_make_none() {
    let (typed, _) = responses("64 112");
    for name in ["of up to 16 bytes (byte 1 is 0x40)", "of up to 16 bytes (byte 1 is 0x70)"] {
        assert!(typed.len() <= 3 && typed.iter().any(|it| it == name), "{typed:?}");
    }
    let (random, summary) = responses("$((SRANDOM % 99 + 128))");
    assert_eq!(random, ["of up to 16 bytes"]);
    let tried = summary.split_once("cannot tell apart the requests at 1 point, and has tried ").expect(&summary).1;
    assert!(!summary.contains("is complete") && !tried.starts_with("1 "), "{summary}");
}

#[test]
fn pasted_name_with_a_shape_strikes_only_that_shape() {
    let ask =
        r"(exec 3<>/dev/tcp/db1/7000 && printf $first'\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0' >&3 && cat <&3 > /dev/null)";
    let folder = with_client(
        STORE,
        &format!("for first in @ @ @ @ @ p @; do sleep 0.3; {ask} || echo lost $first; done; sleep 99"),
    );
    let point = "db:7000's answer to a client's request of up to 16 bytes (byte 1 is 0x70)";
    let item = format!("--with \"before {point}, reset its connection\"");
    let ended = folder.run(&format!("squall replay s.toml --seed 1 --without session_reset --trace text {item}"));
    assert!(!ended.shows(0, "lost p").text.contains("lost @"), "{}", ended.text);
}
