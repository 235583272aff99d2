//! The wall clock at the start of a run.

use serde_json::{Value, json};

use crate::archives::image_of;
use crate::compose::{project, squall};
use crate::folder::Folder;

/// It prints the date, to the minute, and fails if its clock is ever before the variable `ISSUED`.
const NODE: &str = r#"nodes.db.command = ["bash", "-c", """
printf 'date %(%F %R)T\\n'
while :; do [ $EPOCHSECONDS -ge ${ISSUED:-0} ] || { echo certificate is not yet valid; exit 1; }; sleep 0.5; done"""]"#;

fn folder(keys: &str) -> Folder {
    Folder::with(format!("duration = '2s'\n{keys}\n{NODE}"))
}

#[test]
fn key_takes_a_date_in_each_spelling() {
    for (key, shown) in [
        ("", "2023-11-14 22:13"),
        ("date = 2031-03-01", "2031-03-01 00:00"),
        ("date = '1999-12-31 23:59'", "1999-12-31 23:59"),
        ("date = 2031-03-01T12:00:00+02:00", "2031-03-01 10:00"),
    ] {
        folder(key).run("squall run s.toml").shows(0, &format!("| date {shown}\n"));
    }
    for key in ["date = 2031", "date = 12:00:00", "date = '1/2/2031'", "date = 'tomorrow'", "date = 1960-01-01"] {
        assert_eq!(folder(key).run("squall run s.toml").shows(64, "line 2: date: expected").text.lines().count(), 1);
    }
}

#[test]
fn files_of_a_checkout_are_not_from_the_future() {
    let command = "nodes.a.command = ['sh', '-c', ': > new; test new -nt s.toml && echo in the past; sleep 99']";
    Folder::with(format!("duration = '1s'\ncopy = ['.']\n{command}"))
        .run("squall run s.toml")
        .shows(0, "| in the past");
}

#[test]
fn default_follows_the_newest_image_that_knows_its_age() {
    let date = |created: [Value; 2], keys: &str| {
        let service =
            |name| format!("{name}: {{image: ./{name}.tar, command: [sh, -c, ': > f; stat -c %y f; sleep 99']}}");
        let folder = project(&format!("services: {{ {}, {} }}\nx-squall: {{ {keys} }}", service("a"), service("b")));
        ["a.tar", "b.tar"].into_iter().zip(created).for_each(|(name, time)| folder.write(name, image_of(time)));
        squall(&folder, "run").shows(0, "").text.split_once(" | ").unwrap().1[.."2023-11-14 22:13".len()].to_owned()
    };
    let (old, new) = (|| json!("2021-05-06T07:08:09Z"), || json!("2027-05-06T07:08:09.123456789+02:00"));
    assert_eq!(date([old(), new()], ""), "2027-05-06 06:08");
    assert_eq!(date([json!("1970-01-01T00:00:00Z"), new()], ""), "2027-05-06 06:08");
    assert_eq!(date([old(), json!(null)], ""), "2023-11-14 22:13");
    assert_eq!(date([json!("0001-01-01T00:00:00Z"), json!(0)], ""), "2023-11-14 22:13");
    assert_eq!(date([old(), new()], "date: 2031-03-01"), "2031-03-01 00:00");
}

#[test]
fn what_was_just_issued_is_valid_today_through_all_jumps_of_the_clock() {
    let fuzz = |key: &str| {
        let folder = folder(&format!("{key}\nfaults.only = ['wall_jump']"));
        folder.run("printf '\\nnodes.db.env.ISSUED = %s' $(date +%s) >> s.toml").shows(0, "");
        folder.fuzz(20)
    };
    fuzz("date = 'today'").shows(0, "no failure");
    fuzz("").shows(1, "the run begins at 2023-11-14T22:13:20Z: set the key `date`");
}

#[test]
fn cases_commands_shards_and_bundles_keep_their_today() {
    let folder = folder("date = 'today'\nfaults.only = []\ncheck.command = ['sh', '-c', 'date +%F; exit 1']");
    let on = |day: u32, line: &str| folder.run(&format!("export SIM_SHRINK=0 SIM_TODAY=2031-03-0{day}; {line}"));
    let first_day = "after the line \"2031-03-01\"";

    let replayed = on(1, "squall replay s.toml --seed 1");
    assert!(replayed.shows(1, first_day).after("replay:").starts_with("env SIM_TODAY=2031-03-01T00:00:00Z squall "));
    on(1, "squall fuzz s.toml --base 1 --seeds 1 --out found").shows(1, first_day);
    on(2, "squall replay s.toml found/s/*.json").shows(1, first_day);

    on(1, "squall fuzz s.toml --base 1 --seeds 2 --shard 1/1 --json 1.json").shows(1, first_day);
    on(2, "squall merge s.toml 1.json --out merged").shows(1, first_day);

    on(1, "squall campaign scripts s.toml --seeds 1 --shards 1 --no-shrink --dir bundle").shows(0, "");
    folder.run("bundle/shard 7 1").shows(0, first_day);
    folder.run("export SIM_TODAY=soon; squall run s.toml").shows(64, "SIM_TODAY: expected a date");
}

#[test]
fn command_of_a_campaign_has_its_date_and_a_merge_warns_of_two() {
    let folder = Folder::with("date = 'today'\nduration = '50ms'\nfaults.only = []\nnodes.a.command = ['sleep', '99']");
    let on = |day: u32, line: &str| folder.run(&format!("export SIM_TODAY=2031-03-0{day}; squall {line}"));
    let command = |file: &str| folder.run(&format!("grep '\"command\"' {file}"));
    for (day, shard, file) in [(1, 1, "a"), (1, 2, "b"), (2, 2, "c")] {
        on(day, &format!("fuzz s.toml --base 1 --seeds 2 --shard {shard}/2 --json {file}")).shows(0, "");
    }
    assert!(!on(3, "merge s.toml a b --json ab").shows(0, "").text.contains("different dates"));
    for file in ["a", "ab"] {
        command(file).shows(0, "env SIM_TODAY=2031-03-01T00:00:00Z squall ");
    }
    on(3, "merge s.toml a c --json ac").shows(0, "different dates, 2031-03-01T00:00:00Z, 2031-03-02T00:00:00Z");
    assert_eq!(command("ac").text, "");
}
