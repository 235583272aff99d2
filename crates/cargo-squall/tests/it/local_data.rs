//! The databases that a developer's own runs have left in a project reach no node.

use crate::compose::{project, squall};
use crate::folder::Folder;

/// Creates files that have the header and the size of a SQLite database.
fn add_databases(folder: &Folder, names: &str) {
    let script = r"mkdir -p $(dirname $it); printf 'SQLite format 3\0' > $it; truncate -s 512 $it";
    folder.run(&format!("for it in {names}; do {script}; done")).shows(0, "");
}

fn checkout() -> Folder {
    let folder = Folder::with("");
    add_databases(&folder, "d/fixture d/changed d/ignored d/untracked d/named d/node_modules/package");
    folder.write(".gitignore", "ignored\n.env\nnode_modules\n");
    folder.run("git init -q && git add d/fixture d/changed && truncate -s 1024 d/changed").shows(0, "");
    folder.run("cd d; mkdir pg; touch .env fixture-wal ignored-journal dump.rdb pg/PG_VERSION pg/table").shows(0, "");
    folder
}

#[test]
fn node_sees_only_the_databases_that_git_has_or_the_scenario_names() {
    let folder = checkout();
    let run = |copied: &str| {
        let script = "cat d/ignored; echo $(find d -type f | sort).; exec sleep 9";
        folder
            .write("s.toml", format!("duration = '1s'\ncopy = [{copied}]\nnodes.a.command = ['sh', '-c', '{script}']"));
        folder.run("squall run s.toml")
    };
    for copied in ["'.', 'd/named'", "'d', 'd/named'"] {
        let ended = run(copied);
        ended.shows(0, "| d/.env d/fixture d/named d/node_modules/package.\n").shows(0, "d/ignored: No such file");
        assert_eq!(ended.text.matches("the database \"d/ignored\" is hidden").count(), 1, "{}", ended.text);
    }
    folder.run("rm -rf .git").shows(0, "");
    run("'.', 'd/pg'").shows(0, "| d/.env d/node_modules/package d/pg/PG_VERSION d/pg/table.\n");
}

#[test]
fn case_does_not_depend_on_a_hidden_database() {
    let folder = checkout();
    folder.calmly("copy = ['.']\nnodes.a.command = ['sh', '-c', 'ls d; cat d/ignored; exec sleep 9']").shows(0, "");
    let replayed =
        folder.run("squall replay s.toml --seed 1 --save c.json; rm d/ignored*; squall replay s.toml c.json");
    assert!(!replayed.shows(0, "all properties hold").text.contains("real files"), "{}", replayed.text);
}

#[test]
fn flaky_test_sees_only_the_databases_that_git_has_or_its_command_names() {
    let test = "squall test --seeds 1 -- DB=d/named sh -c 'echo $(find d -type f | sort).; exit 2'";
    checkout().run(test).shows(4, "\"d/.env d/fixture d/named d/node_modules/package.\"");
}

#[test]
fn bind_mount_begins_without_local_data() {
    let folder = project(
        r#"
services:
  app:
    image: db
    volumes: ["./d:/d", "./pg:/pg", "./own:/own", "./d/input:/input:ro"]
    healthcheck: { disable: true }
    command: ["echo /d/* /pg/* $(stat -c %s /own /input); sleep 999"]
x-squall: { duration: 1s, copy: [d/named] }"#,
    );
    add_databases(&folder, "d/local d/named d/input own");
    folder.run("mkdir pg; touch pg/PG_VERSION d/local-wal").shows(0, "");
    squall(&folder, "run").shows(0, "| /d/input /d/named /pg/* 0 512\n").shows(0, "the database \"pg\" is hidden");
}

#[test]
fn init_copies_no_local_database() {
    let folder = Folder::with("");
    add_databases(&folder, "dev.db");
    folder.run("squall init new.toml -- sh -c 'cat dev.db'").shows(64, "the database \"dev.db\" is hidden");
}
