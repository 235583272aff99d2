//! A recorded history of clients.

use std::fs;
use std::path::Path;
use std::process::{Command, Output};

fn judged(history: &str) -> Output {
    let directory = Path::new(env!("CARGO_TARGET_TMPDIR"));
    fs::write(directory.join("stale.json"), history).expect("the target directory is writable");
    let arguments = ["history", "--model", "map", "stale.json"];
    Command::new(crate::PROGRAM).current_dir(directory).args(arguments).output().expect("the program starts")
}

#[test]
fn stale_read_is_reported_with_the_write_before_it() {
    let lines = [
        r#"{"client":1,"type":"invoke","operation":"put","key":"x","value":"3"}"#,
        r#"{"client":1,"type":"ok"}"#,
        r#"{"client":1,"type":"invoke","operation":"put","key":"x","value":"4"}"#,
        r#"{"client":1,"type":"ok"}"#,
        r#"{"client":2,"type":"invoke","operation":"get","key":"x"}"#,
        r#"{"client":2,"type":"ok","value":"3"}"#,
    ];
    let ended = judged(&lines.join("\n"));
    let expected = "\
stale.json: not linearizable (3 operations, 0 without a response):
  lines 3 to 4: client 1 got ok for put x 4
  lines 5 to 6: client 2 got 3 for get x, but only 4 was possible
";
    assert_eq!((ended.status.code(), &*String::from_utf8_lossy(&ended.stdout)), (Some(1), expected));
    assert_eq!(
        judged(&lines.join("\n").replace("\"ok\",\"value\":\"3\"", "\"ok\",\"value\":\"4\"")).status.code(),
        Some(0)
    );
}
