//! Each point that a campaign prints means the same in `--with`, and each value of a small knob gets a first round.

use crate::dependencies::shop;
use crate::folder::Folder;
use crate::sweep::{FUZZ, keys, points, report};

/// It has points of each class: with random text, with shapes, and with quotes and the words of a plan in their names.
fn talkative() -> Folder {
    let script = r#"letters() { printf -v word %x $SRANDOM $SRANDOM; word=x${word//[0-9]/q}z; }
        for ((round = 0; ; round++)); do
            letters; echo user $word logged in; letters; ask "GET /$word"
            ((round % 20)) && sleep 0.01 && continue
            echo 'waits for 5s on db1, "the 2nd time" from 3s'; ask 'POST /pay'
            echo $round > new; sync new; mv new state
            for first in @ p; do (exec 3<>/dev/tcp/binary1/7000 && printf $first'\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0' >&3 && cat <&3 > /dev/null); done
        done"#;
    let keys = "duration = '6s'\nnodes.binary = { command = ['./relay', 'store'], ready.port = 7000, faults = false }";
    let folder = shop(&format!("{keys}\nfaults.only = ['session_reset', 'partition', 'pause', 'disk_stall']"), script);
    folder.compile("relay", &[]);
    folder
}

#[test]
fn each_printed_point_fires_when_it_is_pasted() {
    let folder = talkative();
    let report = report(&folder, "--seeds 1 --sweep");
    let all = keys(&report);
    for part in ["line \"user …\"", "\"GET …\"", "(byte 1 is 0x70)", "sync of", "# time from"] {
        assert!(all.iter().any(|point| point.contains(part)), "{part} in {all:?}");
    }
    // A rare point may need a fault. A reset changes nothing at most points, so one run can try them all.
    let usual = Vec::from_iter(points(&report).filter(|point| point["seen"].as_u64() > Some(3)));
    let item = |point: &&serde_json::Value| {
        format!("before {}, slow it by 1us a call for 1ms", point["point"].as_str().unwrap())
    };
    let mut replay = folder.command(crate::PROGRAM);
    replay.args("replay s.toml --seed 1 --without session_reset,partition,pause,disk_stall".split(' '));
    let output = replay.args(usual.iter().map(item).flat_map(|item| ["--with".into(), item])).output().unwrap();
    let text = String::from_utf8_lossy(&output.stderr);
    assert!(usual.len() >= 10 && output.status.success() && !text.contains("did not come"), "{text}");
}

#[test]
fn each_printed_plan_fires_when_it_is_pasted() {
    let script = "while sleep 0.2; do ask 'GET /menu' || { echo lost it; ((++lost < 3)) || echo BUG; }; done";
    let folder = shop("duration = '6s'\nfaults.only = ['session_reset', 'clog']", script);
    let found = folder.run(&format!("{FUZZ} --seeds 2 --sweep -v"));
    let plan = found.shows(1, "reset its connection, 3 times").after("plan:");
    let mut replay = folder.command(crate::PROGRAM);
    replay.args("replay s.toml --seed 1 --without session_reset,clog".split(' '));
    let output =
        replay.args(["--with", &format!("at 0.1s clog db1->app1 for 1ms · {plan} · 2 not injected")]).output().unwrap();
    let text = String::from_utf8_lossy(&output.stderr);
    assert!(output.status.code() == Some(1) && !text.contains("never fired"), "{plan}\n{text}");
}

#[test]
fn name_can_end_with_dots_within_a_word() {
    let folder = shop(
        "duration = '2s'\nfaults.only = []",
        "while sleep 0.2; do echo cache is warm; : > state.new; sync state.new; done",
    );
    let fires = |name: &str| {
        let mut replay = folder.command(crate::PROGRAM);
        replay.args(["replay", "s.toml", "--seed", "1", "--with", &format!("before app's {name}, pause it for 1ms")]);
        let output = replay.output().unwrap();
        assert!(output.status.success(), "{output:?}");
        !String::from_utf8_lossy(&output.stderr).contains("never fired")
    };
    for name in ["line \"cache …\"", "line \"cach…\"", "line \"cache is warm…\"", "sync of `sta…`"] {
        assert!(fires(name), "{name}");
    }
    assert!(!fires("line \"cash…\""));
}

#[test]
fn point_with_a_mask_is_refused_with_the_reason() {
    let ended = shop("duration = '2s'", "")
        .run(r#"squall replay s.toml --seed 1 --with "before app's line \"key ***\", crash it""#);
    ended.shows(0, "never fired: write the secret in place of `***`");
}

#[test]
fn letters_within_numbers_make_no_points() {
    let script = r#"for ((round = 0; ; round++)); do
        printf -v word %x $SRANDOM; ((round == 3)) && word=abcd
        (exec 3<>/dev/tcp/app1/7000 && printf "\x0$((round % 2 + 1))\0\0\0\0\0\0\0\0\0\0%.4s\0" ${word//[0-9]/q} >&3 && cat <&3 > /dev/null)
        sleep 0.05; done"#;
    let folder = Folder::with(
        "duration = '2s'\nfaults = { only = ['session_reset'], styles.long = 1 }\ncopy = ['relay']
        nodes.app = { count = 2, command = ['bash', 'app.sh'], ready.port = 7000 }",
    );
    folder.write("app.sh", format!("[ $HOSTNAME = app2 ] && {{ sleep 0.5; {script} }} & exec ./relay store"));
    folder.compile("relay", &[]);
    let report = report(&folder, "--seeds 1 --sweep");
    let requests = keys(&report).into_iter().filter_map(|key| key.strip_prefix("app's request to app:7000 "));
    let typed = ["of up to 16 bytes (byte 1 is 0x01)", "of up to 16 bytes (byte 1 is 0x02)"];
    assert_eq!(Vec::from_iter(requests.filter(|name| *name != "of up to 16 bytes")), typed);
}

#[test]
fn each_value_of_a_small_knob_gets_a_first_round() {
    let with_bug_at = |value: u32| {
        let keys = "duration = '3s'\nfaults.only = ['session_reset']\nknobs.option = [0, 3]\nnodes.app.env.OPTION = '{knob.option}'";
        shop(keys, &format!("while sleep 1; do ask 'GET /menu' || [ $OPTION != {value} ] || echo BUG; done"))
    };
    for value in 0..4 {
        with_bug_at(value).run(&format!("{FUZZ} --seeds 1 --sweep --no-shrink")).shows(1, "printed \"BUG\"");
    }
    let ended = with_bug_at(9).run(&format!("{FUZZ} --seeds 2 --sweep --verbose"));
    assert!(!ended.shows(0, "the first round is complete").text.contains("no fault has been tried"), "{}", ended.text);
}

#[test]
fn summary_names_the_values_that_no_fault_has_met() {
    // Without a reset or a delay, no first round tries the values.
    let folder =
        shop("duration = '3s'\nfaults.only = ['pause']\nknobs.option = [0, 3]", "while sleep 1; do ask 'GET /'; done");
    let ended = folder.run(&format!("{FUZZ} --seeds 1 --sweep"));
    assert!(ended.shows(0, "PASS").after("left").contains("any fault with option = "), "{}", ended.text);
}
