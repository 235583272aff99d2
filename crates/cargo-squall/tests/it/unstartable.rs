//! Mistakes in a file that only a node can notice.

use crate::compose::{project, squall};
use crate::folder::{Ended, Folder};

#[track_caller]
fn assert_refused(ended: &Ended, part: &str) {
    let lines = ended.shows(64, part).text.lines().filter(|line| !line.contains("unpacking"));
    assert_eq!(lines.count(), 1, "{}", ended.text);
}

#[test]
fn what_an_image_lacks_is_a_mistake_at_its_key() {
    for (key, cause) in [
        ("entrypoint: /nothing", "line 4: services.a.entrypoint: cannot run \"/nothing\""),
        ("entrypoint: /etc/passwd", "line 4: services.a.entrypoint: cannot run \"/etc/passwd\""),
        ("user: nobody-here", "line 4: services.a.user: cannot start as the user \"nobody-here\""),
        ("group_add: [wheel]", "line 4: services.a.group_add: cannot start in the groups [\"wheel\"]"),
        ("working_dir: /etc/passwd", "line 4: services.a.working_dir: "),
        ("working_dir: /srv\n    user: '77'", "line 4: services.a.working_dir: cannot enter"),
        ("healthcheck: { test: [CMD, curl] }", "line 4: services.a.healthcheck.test: cannot run \"curl\""),
        ("x-squall: { ready: { command: [/none] } }", "line 4: services.a.x-squall.ready.command: cannot run"),
        ("\nx-squall: { check: { command: [none] } }", "line 5: x-squall.check.command: cannot run \"none\""),
    ] {
        let folder = project(&format!("services:\n  a:\n    image: db\n    {key}"));
        assert_refused(&squall(&folder, "fuzz --base 1 --seeds 2 --jobs 1"), cause);
    }
}

#[test]
fn each_command_refuses_a_missing_user_in_one_line() {
    let folder = Folder::with("[nodes.db]\ncommand = ['sleep', '9']\nuser = 'nobody-here'");
    for command in
        ["run", "fuzz --seeds 9", "fuzz --seeds 2 --base 1 --shard 1/2", "replay --seed 1", "shrink --seed 1"]
    {
        assert_refused(&folder.run(&format!("squall s.toml {command}")), "line 3: nodes.db.user: cannot start as");
    }
}

#[test]
fn set_up_that_no_node_can_have_names_its_key() {
    let folder = Folder::with("");
    folder.write("start", "#!/no/shell\n");
    for (keys, cause) in [
        ("command = ['./start']", "line 4: nodes.db.command: cannot run \"/sim/start\""),
        ("command = ['true']\nenv.'A=B' = 1", "line 5: nodes.db.env.A=B: the variable"),
        ("command = ['true']\nfiles.'/proc/x' = ''", "line 5: nodes.db.files./proc/x: the path"),
        ("command = ['true']\nfolders = ['../up']", "line 5: nodes.db.folders: the path"),
        ("command = ['true']\nfiles = { a = '', 'a/b' = '' }", "expected a directory at \"/sim/a\""),
    ] {
        assert_refused(&folder.calmly(&format!("[nodes.db]\n{keys}")), cause);
    }
}

#[test]
fn entrypoint_may_write_the_script_of_its_health_check() {
    let folder = project(
        r#"services:
  a:
    image: db
    command: ["sleep 8; ln -s /usr/bin/stat /late; exec sleep 9999"]
    healthcheck: { test: [CMD, /late, /], interval: 1s }"#,
    );
    squall(&folder, "run").shows(0, "all properties hold");
}
