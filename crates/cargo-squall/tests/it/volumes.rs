//! The volumes and bind mounts that services share while they run, and the owners of all mounts.

use std::fs;
use std::sync::LazyLock;

use effort::effort;
use serde_json::{Value, json};
use tar::EntryType::{Directory, Regular};

use crate::archives::{SQUALL, archive, image, layer_with};
use crate::compose::squall;
use crate::folder::Folder;

static IMAGE: LazyLock<Vec<u8>> = LazyLock::new(|| {
    let tools = ["/bin/cat", "/bin/chmod", "/bin/chown", "/bin/ln", "/bin/mkdir", "/bin/mv", "/bin/rm", "/bin/sync"];
    let files = archive(4321, [("srv", Directory, ""), ("srv/first", Regular, "image\n")]);
    image(json!({"Entrypoint": ["sh", "-c"]}), &[&layer_with(&tools), &files])
});

/// Returns a folder with this file, the image `db`, and a real folder `real`.
fn project(text: &str) -> Folder {
    let folder = Folder::with("");
    folder.run("umask 022; mkdir -p images real/d; echo one > real/old; echo two > real/d/old").shows(0, "");
    folder.write("images/db.tar", &*IMAGE);
    folder.write("c.yaml", text);
    folder
}

#[test]
fn calls_of_several_services_have_the_results_of_linux() {
    let folder = project(
        r#"
x-service: &service { image: db, volumes: [./turns:/turns:ro, ./real:/v, ./real:/again] }
services:
  a: { <<: *service, command: [exec /turns $SEED 0 /v] }
  b: { <<: *service, command: [exec /turns $SEED 1 /again] }
  c: { <<: *service, command: [exec /turns $SEED 2 /v /again] }
  late: { <<: *service, restart: always, command: ["mkdir /once 2>&- && exec sleep 5; exec /turns 0 9 /v"] }
x-squall: { duration: 6s }"#,
    );
    folder.compile("turns", &[]);
    for seed in 0..effort(2, 40) {
        let native = folder.run(&format!("rm -rf copy; cp -a real copy; ./turns {seed} -1 \"$PWD/copy\""));
        let simulated = folder.run(&format!("SEED={seed} {SQUALL} run c.yaml"));
        let lines = simulated.shows(0, "step last").text.lines().filter_map(|line| Some(line.split_once("| ")?.1));
        let mut lines = Vec::from_iter(lines);
        lines.sort_unstable();
        for (index, expected) in native.shows(0, "step last").text.lines().enumerate() {
            assert_eq!(lines[index].trim_end(), expected.trim_end(), "seed {seed}");
        }
    }
}

#[test]
fn mounts_show_parts_of_one_tree_and_keep_their_own_rules() {
    let folder = project(
        r#"
services:
  whole:
    image: db
    volumes: [./real:/v, /v/deep/private]
    command:
      - |
        cd /v; echo new > new; mv new d; echo more >> old; : > deep/private/secret; sleep 2
        echo replaced > next; mv next old; mv d e; : > e/later; rm -r deep/private
        cd -P deep/private/..; echo whole $$PWD /v/* /v/missing/* /.squall-*; sleep 99
  part:
    image: db
    volumes: ["./real/d:/part:ro", ./real/old:/file, ./real/missing:/missing, "./real/deep:/deep:ro"]
    command:
      - |
        : > /missing/made; sleep 1; echo part /part/* /part/../par* /deep/* /deep/*/* $(cat /part/new /file)
        sleep 2; echo part /part/* $(cat /file); mkdir /part/no; ln /file /missing/link; sleep 99"#,
    );
    let ended = squall(&folder, "run");
    for part in [
        "| part /part/new /part/old /part/../part /deep/private /deep/*/* new one more\n",
        "| whole /v/deep /v/deep /v/e /v/missing /v/old /v/missing/made /.squall-*\n",
        // A mount keeps its file or folder, whatever happens to the name.
        "| part /part/later /part/new /part/old one more\n",
        "Device or resource busy",
        "Read-only file system",
        "Invalid cross-device link",
    ] {
        ended.shows(0, part);
    }
}

#[test]
fn shared_mount_covers_neither_a_text_nor_the_working_folder() {
    let folder = project(
        r#"
services:
  a:
    image: db
    user: app
    working_dir: /v/work
    volumes: [v:/v, ./real:/real, /dev/null:/real/old]
    configs: [{ source: text, target: /v/etc/text }]
    command: ["echo found $(cat /v/etc/text /real/old /real/d/old) in $$PWD; sleep 99"]
  b: { image: db, volumes: [v:/v, ./real:/real], command: ["sleep 1; echo other $(cat /real/old) /v/*; sleep 99"] }
volumes: { v: }
configs: { text: { content: "given " } }"#,
    );
    squall(&folder, "run").shows(0, "| found given two in /v/work\n").shows(0, "| other one /v/etc /v/work\n");
}

#[test]
fn subpath_shows_a_part_of_a_volume_whether_or_not_that_is_shared() {
    let folder = project(
        r#"
services:
  init: { image: db, volumes: [v:/srv], command: ["mkdir /srv/made && echo early > /srv/made/f"] }
  a:
    image: db
    depends_on: &after { init: { condition: service_completed_successfully } }
    volumes:
      - { type: volume, source: v, target: /part, volume: { subpath: "$PART" } }
      - { type: volume, source: v, target: /file, volume: { subpath: first } }
    command: ["sleep 1; echo found $(cat /file /part/*); sleep 99"]
  b: { image: db, depends_on: *after, volumes: ["$OTHER:/v"], command: ["echo late > /v/made/g; sleep 99"] }
volumes: { v: , w: }"#,
    );
    let run = |part, other| folder.run(&format!("PART={part} OTHER={other} {SQUALL} run c.yaml"));
    run("./made/", "v").shows(0, "| found image early late\n");
    run("made", "w").shows(0, "| found image early\n");
    run("../w", "w").shows(64, "line 8: services.a.volumes.volume.subpath: expected a relative path");
}

#[test]
fn replicas_jobs_and_one_shot_services_use_the_same_volume() {
    let folder = project(
        r#"
services:
  first: { image: db, volumes: [v:/srv], command: [echo migrated >> /srv/first] }
  web:
    image: db
    scale: 3
    volumes: [v:/v, memory:/m]
    depends_on: { first: { condition: service_completed_successfully } }
    healthcheck: { test: "echo probed > /v/probe", interval: 1s }
    command: ["mkdir /m/lock 2>&- && echo won >> /v/first; for i in 1 2 3; do echo x >> /m/log; done; sleep 99"]
  last:
    image: db
    volumes: ["v:/v:ro", "memory:/m:ro"]
    depends_on: { web: { condition: service_healthy } }
    command: ["sleep 1; echo $(cat /v/first /v/probe /m/log)"]
volumes: { v: , memory: { driver_opts: { type: tmpfs } } }"#,
    );
    squall(&folder, "run").shows(0, "| image migrated won probed x x x x x x x x x\n");
}

#[test]
fn reader_that_takes_the_disk_faults_from_a_volume_gets_a_warning() {
    let folder = project(
        r#"
services:
  db: { image: db, volumes: [v:/data], command: [sleep 99] }
  backup: { image: db, volumes: ["v:/v:$MODE"], command: [sleep 99] }
volumes: { v: }"#,
    );
    for (mode, warns) in [("ro", true), ("rw", false)] {
        let ended = folder.run(&format!("MODE={mode} {SQUALL} run c.yaml"));
        assert_eq!(ended.shows(0, "").text.contains("another service reads \"/data\" of db, so no crash"), warns);
    }
}

#[test]
fn database_whose_syncs_a_reader_makes_pointless_is_untested() {
    let folder = project(
        r#"
services:
  db: { image: db, volumes: [v:/data], command: ["echo row > /data/log; sync $SYNCED; exec sleep 9999"] }
  backup: { image: db, volumes: ["v:/v:ro"], command: ["sync /v; exec sleep 9999"] }
volumes: { v: }"#,
    );
    for (synced, is_gap) in [("/data/log", true), ("/srv/first", false)] {
        let ended = folder.run(&format!("SYNCED={synced} {SQUALL} fuzz c.yaml --seeds 1 --allow nothing_happened"));
        ended.shows(4 * i32::from(is_gap), if is_gap { "syncs_not_tested" } else { "PASS" });
    }
}

#[test]
fn watcher_wakes_for_the_write_of_another_service_and_for_its_kill() {
    let folder = project(
        r#"
services:
  a: { image: db, volumes: [v:/v], command: ["sleep 2; echo > /v/whole; exec 3> /v/open; exec sleep 999"] }
  b:
    image: db
    volumes: [v:/v, ./holder:/holder]
    command: ["/holder watch /v 0; sleep 0.1; mv /v/open /v/half; /holder watch /v 999"]
volumes: { v: }"#,
    );
    folder.compile("holder", &[]);
    let ended = squall(&folder, "run");
    let line = ended.shows(0, "closed whole").text.lines().find(|line| line.contains("closed whole")).unwrap();
    assert!(line.trim_start().starts_with("2.0") && !ended.text.contains("closed half"), "{}", ended.text);
    let keys =
        "\nx-squall: { duration: 5s, faults: { only: [stop], max_restarts: 0 }, knobs: { sim.os.sigterm_ppm: 0 } }";
    folder.write("c.yaml", fs::read_to_string(folder.0.join("c.yaml")).unwrap() + keys);
    squall(&folder, "replay --seed 1 --with 'at 3s stop n1 for 9s' --trace text").shows(0, "closed half");
}

#[test]
fn watch_of_a_file_ends_as_on_linux_when_another_service_removes_or_replaces_it() {
    let change = "sleep 0.3; rm old; sleep 0.3; : > new; mv new d/old";
    let folder = project(&format!(
        r#"
x-service: &service {{ image: db, volumes: [./holder:/holder:ro, ./real:/v], working_dir: /v }}
services:
  a: {{ <<: *service, command: ["{change}; sleep 99"] }}
  b: {{ <<: *service, command: ["/holder follow old $MASK; /holder follow d/old $MASK; sleep 99"] }}"#
    ));
    folder.compile("holder", &[]);
    // `IN_MODIFY` alone, and `IN_ATTRIB` with `IN_DELETE_SELF`.
    for (mask, events) in [(0x2, "8000"), (0x404, "4 400 8000")] {
        let ended = folder.run(&format!("MASK={mask} {SQUALL} run c.yaml"));
        ended.shows(0, &format!("| {events} old\n")).shows(0, &format!("| {events} d/old\n"));
    }
}

#[test]
fn use_between_two_services_is_a_limit_and_any_other_one_works() {
    let folder = project(
        r#"
x-service: &service { image: db, volumes: [./holder:/holder:ro, ./real:/v, ./real:/again], working_dir: /v }
services:
  a: { <<: *service, command: ["$FIRST; exec sleep 99"] }
  b: { <<: *service, command: ["sleep 1; $SECOND; exec sleep 99"] }"#,
    );
    folder.compile("holder", &[]);
    let run = |first: &str, second: &str| folder.run(&format!("FIRST='{first}' SECOND='{second}' {SQUALL} run c.yaml"));
    for (first, second, path, limit) in [
        ("flock", "flock-shared", "old", "a file lock"),
        ("fcntl", "getlk", "old", "a file lock"),
        ("map-write", "map", "old", "a shared mapping"),
        ("map", "map-write", "old", "a shared mapping"),
        ("fifo", "fifo", "new", "a named pipe"),
        ("bind", "connect", "new", "a Unix socket"),
    ] {
        let second = format!("/holder {second} {path} 0; echo done");
        let limit = format!("needs {limit} between b and a, at \"/v/{path}\"");
        run(&format!("/holder {first} {path} 9"), &second).shows(70, &limit);
        run(&format!("/holder {first} {path} 0"), &second).shows(0, "| done");
    }
    run("/holder flock-shared old 9", "/holder flock-shared old 0; /holder flock d/old 0; echo done")
        .shows(0, "| done");
    let in_turn = "for use in flock map-write; do /holder $use old 0; /holder $use /again/old 0; done; echo done";
    run(&format!("echo >> old; {in_turn}"), ":").shows(0, "| done");
    run("/holder flock old 9 & sleep 1; /holder flock /again/old 0", ":").shows(70, "between two mounts of a");
    run("/holder map-write old 9", "cat old").shows(0, "| Mne");
    run("echo >> old; /holder map old 2", "echo W 1<> old").shows(0, "mapped W");
    run("/holder map old 2", "echo W 1<> old").shows(70, "a shared mapping between b and a");
}

/// Each service creates a file, and then names it in another one. No fault may lose the first and keep the second.
#[test]
fn volume_outlives_each_fault_and_runs_repeat() {
    let folder = project(
        r#"
x-service: &service
  image: db
  volumes: [v:/v]
  command:
    - |
      trap 'exit 0' TERM
      while :; do
        for own in /v/*.last; do test -s $$own && read last < $$own && ! test -e /v/$$last && echo "LOST $$last"; done
        n=$$((n + 1)); : > /v/$$HOSTNAME$$n; echo $$HOSTNAME$$n > /v/$$HOSTNAME.new; mv /v/$$HOSTNAME.new /v/$$HOSTNAME.last
        sleep 0.5
      done
  x-squall: { fail_on: LOST }
services: { a: *service, b: *service }
volumes: { v: }
x-squall: { duration: 3s, faults: { max_restarts: 3 } }"#,
    );
    squall(&folder, &format!("fuzz --base 1 --seeds {} --allow nothing_happened", effort(8, 200))).shows(0, "");
    squall(&folder, &format!("twin --base 1 --seeds {}", effort(2, 50))).shows(0, "");
}

#[test]
fn kill_at_a_write_leaves_half_a_file_and_all_earlier_writes_to_the_disk() {
    let folder = project(
        r#"
services:
  a:
    image: db
    volumes: [v:/v]
    command: ["test -e /v/f && echo found $(cat /note /v/f) || { sleep 2; echo note > /note; { echo 1; echo 2; } > /v/f; }; sleep 999"]
  b: { image: db, volumes: [v:/v], command: [sleep 999] }
volumes: { v: }
x-squall: { duration: 5s, faults: { only: [stop], max_restarts: 0 }, knobs: { sim.os.sigterm_ppm: 0, sim.os.kill_child_ppm: 0 } }"#,
    );
    squall(&folder, "replay --seed 1 --with 'at 1s stop n1 for 1s' --save case.json").shows(0, "");
    let mut stored: Value = serde_json::from_slice(&fs::read(folder.0.join("case.json")).unwrap()).unwrap();
    for (nth, found) in [(1, "found note\n"), (2, "found note 1\n")] {
        let item = stored["plan"]["items"].as_array_mut().unwrap().last_mut().unwrap();
        item["when"] =
            json!({"on": {"event": {"moment": "write"}, "node": "n1", "nth": nth, "strikes": {"after_effects": 1}}});
        folder.write("case.json", stored.to_string());
        squall(&folder, "replay case.json --trace text").shows(0, found);
    }
}

#[test]
fn full_disk_leaves_a_shared_volume_its_room() {
    let folder = project(
        r#"
x-service: &service { image: db, volumes: [v:/v], command: ["sleep 3; echo > /v/f && echo free $(stat -f -c %a /v /); sleep 999"] }
services: { a: *service, b: *service }
volumes: { v: }
x-squall: { duration: 5s, faults: { only: [no_space], max_restarts: 0 } }"#,
    );
    squall(&folder, "replay --seed 1 --with 'at 1s fill the disk of n1 for 3s' --trace text")
        .shows(0, "free 8388608 0");
}

#[test]
fn sweep_strikes_a_write_to_the_file_of_another_service() {
    let folder = project(
        r#"
services:
  a: { image: db, volumes: [v:/v], command: [": >> /v/log; sleep 999"] }
  b: { image: db, volumes: [v:/v], command: ["while sleep 0.5; do test -e /v/log && echo >> /v/log; done"] }
volumes: { v: }
x-squall: { duration: 4s, faults: { only: [crash], styles: { long: 1 } } }"#,
    );
    squall(&folder, "fuzz --base 1 --seeds 4 --sweep --verbose").shows(0, "b's write to `log`: crash ");
}

#[test]
fn export_has_the_shared_files_that_a_crash_has_not_touched() {
    let folder = project(
        r#"
services:
  a: { image: db, volumes: [./real:/v], command: ["sleep 2; cd /v/d; echo more >> old; echo 1 > new; mv new moved; sleep 999"] }
  b: { image: db, volumes: [./real/d:/part], command: [sleep 999] }
x-squall: { duration: 5s, faults: { only: [crash], max_restarts: 0 } }"#,
    );
    let replay = "replay --seed 1 --with 'at 2s crash n1 for 1s' --export-disk";
    squall(&folder, &format!("{replay} found")).shows(0, "boot 2 of n1");
    squall(&folder, &format!("{replay} then --at 2500ms")).shows(0, "");
    for path in ["found/n1/v/d", "then/n2/part"] {
        assert_eq!(folder.run(&format!("cd {path}; echo *; cat *")).text, "moved old\n1\ntwo\nmore\n");
    }
}

#[test]
fn file_in_place_of_a_mounted_folder_is_a_limit() {
    let folder = project(
        r#"
services:
  a: { image: db, volumes: [./real:/v], command: ["sleep 0.2; rm -r /v/d; : > /v/d; sleep 99"] }
  b: { image: db, volumes: [./real/d/sub:/sub], restart: always, command: ["mkdir /once && sleep 0.5 || sleep 99"] }"#,
    );
    squall(&folder, "run").shows(70, "cannot mount \"/sub\"");
}

#[test]
fn owners_and_modes_are_those_of_docker() {
    let folder = project(
        r#"
services:
  a:
    image: db
    user: app
    tmpfs: [/srv, /new]
    volumes: [./none:/none, ./real:/real, filled:/filled, empty:/empty, ./gone:/gone]
    command: ["sleep 1; : > /real/of-a; echo $(stat -c %n:%u:%a /srv /new /none /gone /real /filled /filled/first /empty); sleep 99"]
  b:
    image: db
    volumes: [./real:/real, filled:/srv, empty:/empty, ./gone:/gone]
    command: ["chown 7 /real/old; sleep 2; echo $(stat -c %n:%u /real/*); sleep 99"]
volumes: { filled: , empty: }"#,
    );
    let modes = "/srv:0:700 /new:0:1777 /none:0:755 /gone:0:755 /real:4321:755 /filled:4321:700 /filled/first:4321:700 /empty:0:755";
    squall(&folder, "run").shows(0, modes).shows(0, "| /real/d:4321 /real/of-a:4321 /real/old:7\n");
}

#[test]
fn volumes_and_data_folders_are_on_a_second_device() {
    let show = "echo $(stat -c %d / /data /data/new); cat /proc/self/mounts; sleep 99";
    let folder =
        project(&format!("services: {{ a: {{ image: db, volumes: [/data], command: [': > /data/new; {show}'] }} }}"));
    // A scenario may rename a file into its folder, which `mv` would hide by a copy.
    let script = format!("new=$(mktemp); ln $new /data/new && {show}");
    folder.write("s.toml", format!("nodes.db = {{ command = ['sh', '-c', '{script}'], folders = ['/data'] }}"));
    for ended in [squall(&folder, "run"), folder.run("squall run s.toml")] {
        ended.shows(0, "| 65024 65040 65040\n").shows(0, "| /dev/vdb /data ext4 rw,relatime 0 0\n");
    }
}

/// The cache counts too: it has the copy of the folder that later runs begin with.
#[test]
fn no_service_changes_a_real_file_through_a_shared_mount() {
    let folder = project(
        r#"
x-service: &service { image: db, volumes: [./holder:/holder:ro, ./real:/v, ./real/old:/file, ./real/none:/none, /v/point], working_dir: /v }
services:
  a:
    <<: *service
    command:
      - |
        echo begins with $(cat old d/old) *
        echo x >> /file; /holder map-write d/old 0; chmod 0 old; chown 7 d; ln old hard; ln -s old soft; /holder fifo fifo 0
        /holder bind socket 0; echo x > absolute; echo x > relative; echo x > ../outside; : > /none/new; mv d/old moved; rm -r d; : > old
        echo has tried; sleep 99
  b: { <<: *service, command: ["sleep 1; cat moved; rm -r old moved; sleep 99"] }"#,
    );
    folder.compile("holder", &[]);
    folder.run("echo out > outside; ln -s \"$PWD/outside\" real/absolute; ln -s ../outside real/relative").shows(0, "");
    let state = || folder.run("find real outside -printf '%p %y %m %U %s %n %T@ %C@\\n' -type f -exec cat {} +").text;
    let before = state();
    for _ in 0..2 {
        squall(&folder, "run").shows(0, "begins with one two absolute d").shows(0, "has tried").shows(0, "| Mwo");
        assert_eq!(state(), before);
    }
}

#[test]
fn report_shows_the_read_of_a_half_written_file() {
    let folder = project(
        r#"
services:
  web: { image: db, volumes: [v:/v], command: ["sleep 1; exec 3> /v/upload; sleep 2; echo whole >&3; exec 3>&-; sleep 99"] }
  worker: { image: db, volumes: [v:/v], command: ["sleep $DELAY; read -r line < /v/upload && sleep 99"] }
volumes: { v: }
x-squall: { duration: 6s, faults: { only: [] } }"#,
    );
    let run = |delay| folder.run(&format!("DELAY={delay} {SQUALL} fuzz c.yaml --base 1 --seeds 1 --no-shrink"));
    run(4).shows(0, "PASS");
    run(2).shows(1, "creates /v/upload").shows(1, "opens /v/upload, which web has not finished writing");
}
