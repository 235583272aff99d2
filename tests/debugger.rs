//! Hang detection under gdb.

#![cfg(target_os = "linux")]

use tests::program::{Ended, command};

#[test]
fn watchdog_rests_while_a_debugger_is_attached() {
    let mut gdb = command("gdb");
    let gdb = gdb.args(["-batch", "-ex", "run", "--args", "hangs", "for_a_while"]).output();
    let ended = Ended::from(gdb.expect("this test needs gdb: sudo apt-get install gdb"));
    assert!(ended.stdout.contains("the watchdog did not end the process"), "{ended:?}");
}
