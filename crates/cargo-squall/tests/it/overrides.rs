//! The override files of a Compose file, and the list of its refused keys.

use crate::archives::SQUALL;
use crate::compose::project;
use crate::folder::Folder;

const BASE: &str = "services: { a: { image: db, environment: [WHO=base], command: ['echo from $$WHO; sleep 9999'] } }";

fn says(who: &str) -> String {
    format!("services: {{ a: {{ environment: {{ WHO: {who} }} }} }}")
}

fn with_override(text: &str) -> Folder {
    let folder = project(BASE);
    folder.write("compose.yaml", BASE);
    folder.write("compose.override.yaml", text);
    folder
}

#[test]
fn override_applies_to_the_file_that_compose_would_take() {
    let folder = project(BASE);
    let run = |name: &str| folder.run(&format!("{SQUALL} run {name}"));
    folder.write("docker-compose.yml", BASE);
    // Each name comes before those that exist already.
    for name in
        ["docker-compose.override.yaml", "docker-compose.override.yml", "compose.override.yaml", "compose.override.yml"]
    {
        folder.write(name, says(name));
        run("docker-compose.yml").shows(0, &format!("merging {name}")).shows(0, &format!("| from {name}\n"));
    }
    run("c.yaml").shows(0, "| from base");
    folder.write("compose.yaml", BASE);
    run("docker-compose.yml").shows(0, "| from base");

    folder.write("test.yaml", says("test"));
    folder.write(".env", "COMPOSE_FILE=./c.yaml:compose.override.yml:test.yaml");
    run("c.yaml").shows(0, "| from test");
    run("compose.yaml").shows(0, "| from base").shows(0, "COMPOSE_FILE does not apply");
    folder.write(".env", "COMPOSE_FILE=c.yaml:none.yaml");
    run("c.yaml").shows(64, "none.yaml: line 1: expected this file");
}

#[test]
fn mistake_in_an_override_names_that_file_and_its_line() {
    let folder = with_override("");
    for (rest, start) in [
        ("    user: [ #!", "did not find"),
        ("\tuser: a #!", "found character that cannot start any token while scanning for the next token; indent with"),
        (
            "    user:\u{a0}a: b: c #!",
            "mapping values are not allowed in this context in YAML; the file has a no-break space",
        ),
        ("\u{a0} \u{a0} user: a #!", "expected spaces before this key, not no-break spaces"),
        ("    user: ${U:?who} #!", "services.a.user: expected a value"),
        ("    user: 'a b' #!", "services.a.user: expected USER"),
        ("    image: ./none.tar #!", "services.a.image: image"),
        ("    privileged: true #!", "services.a.privileged: this key is unknown"),
        ("    environment:\n      WHO: [] #!", "services.a.environment.WHO: expected a text"),
        ("    environment: 1 #!", "services.a.environment: expected a mapping"),
        ("    volumes: !override\n      - v:/v #!", "services.a.volumes: the top level does not declare"),
        ("    ports: [!reset, 80] #!", "services.a.ports: expected a value behind the tag"),
        ("  b: #!\n    user: x", "services.b: expected an `image`"),
        ("x-squall:\n  duration: 0s #!", "x-squall.duration: expected a time"),
    ] {
        let text = format!("services:\n  a:\n{rest}\n");
        // An open bracket shows at the end of the file.
        let line = text.lines().position(|line| line.ends_with("#!")).unwrap() + 1 + usize::from(rest.contains("[ #"));
        folder.write("compose.override.yaml", text);
        let ended = folder.run(&format!("{SQUALL} list compose.yaml"));
        ended.shows(64, &format!("sim: compose.override.yaml: line {line}: {start}"));
    }
}

#[test]
fn mistake_in_a_key_of_both_files_names_the_one_that_has_made_it() {
    let folder = project("");
    let file = |keys: &str, settings: &str| format!("services: {{ a: {{ {keys} }} }}\nx-squall: {{ {settings} }}");
    let (base, check) =
        ("image: db, group_add: [7], healthcheck: { test: [CMD, sh] }", "healthcheck: { interval: 1s }");
    for (keys, [other, settings], message) in [
        (base, ["group_add: [none]", ""], " compose.override.yaml: line 1: services.a.group_add: "),
        (
            base,
            ["healthcheck: { test: [CMD, none] }", ""],
            " compose.override.yaml: line 1: services.a.healthcheck.test: ",
        ),
        (base, ["", "duration: [3s, 4s]"], "/compose.override.yaml: line 2: x-squall.duration: "),
        (
            "image: db, healthcheck: { test: [CMD, none] }",
            [check, ""],
            " compose.yaml: line 1: services.a.healthcheck.test: ",
        ),
        ("image: db, uts: host", ["pid: host", ""], "also refused: compose.yaml: line 1: services.a.uts"),
    ] {
        folder.write("compose.yaml", file(keys, "duration: [1s, 2s]"));
        folder.write("compose.override.yaml", file(other, settings));
        folder.run(&format!("{SQUALL} run ./compose.yaml")).shows(64, message);
    }
}

#[test]
fn case_records_the_override_and_a_bundle_carries_it() {
    let folder = with_override("x-squall: { duration: 3s, faults: { max_restarts: 2 } }");
    for arguments in [
        "campaign scripts --seeds 4 --allow nothing_happened --shards 1 --dir b",
        "fuzz --seeds 4 --night 7 --allow nothing_happened --json one.json",
        "replay --seed 1 --save case.json",
    ] {
        folder.run(&format!("{SQUALL} compose.yaml {arguments}")).shows(0, "");
    }
    let replay = |before: &str| folder.run(&format!("{before}; {SQUALL} replay compose.yaml case.json"));
    assert!(!replay(":").shows(0, "").text.contains("other versions"));
    replay("echo >> compose.override.yaml").shows(0, "other versions of [\"text of compose.override.yaml\"]");
    replay("rm compose.override.yaml").shows(0, "other versions of");
    folder.run("rm -r images compose.yaml; b/shard 7 1 && b/merge 7").shows(0, "");
    let digests = |file: &str| folder.run(&format!("grep -h '\"digest\"' {file}")).shows(0, "digest").text.clone();
    assert_eq!(digests("b/nights/7/report.json"), digests("one.json"));
}

#[test]
fn one_message_lists_all_refused_keys() {
    let folder = with_override("services:\n  b: { pid: host }");
    folder.write(
        "compose.yaml",
        r"services:
  a:
    image: db
    privileged: true
    network_mode: host
    volumes: [/kept, ./own.sock:/s]
  b:
    image: db
    platform: linux/arm64
    env_file: none
    secrets: [s]
    volumes: [far:/far, { type: image, source: db, target: /db }]
secrets: { s: { external: true } }
volumes: { far: { driver: nfs } }
networks: { lan: { driver: macvlan } }",
    );
    let ended = folder.run(&format!("{SQUALL} list compose.yaml"));
    let message = ended.shows(64, "also refused").text.lines().last().unwrap();
    for key in [
        "line 4: services.a.privileged",
        "line 5: services.a.network_mode",
        "line 6: services.a.volumes (a run cannot use",
        "line 9: services.b.platform (expected linux/amd64",
        "line 12: services.b.volumes.type",
        "line 13: secrets.s.external",
        "line 14: volumes.far.driver",
        "line 15: networks.lan.driver: expected bridge or overlay",
        "compose.override.yaml: line 2: services.b.pid",
    ] {
        assert!(message.contains(key), "{key}: {message}");
    }
    assert_eq!(message.matches("line ").count(), 9, "{message}");
}
