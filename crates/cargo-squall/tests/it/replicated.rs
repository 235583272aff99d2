//! The model `replicated`.

use std::path::Path;

use effort::effort;

use crate::folder::{Ended, Folder, SQUALL};

fn store(quality: &str) -> String {
    format!(
        r#"duration = "1s"
        recover_within = "3s"
        nodes.db = {{ count = 2, command = ["./service", "replicate", "{{db.addresses}}", "{quality}"], ready.port = 7000 }}
        [clients]
        count = 2
        command = ["./service", "spread", "{{db.addresses}}"]
        interval = "400ms"
        model = "replicated"
        "#
    )
}

fn replay(file: &str, fault: &str) -> Ended {
    Folder::with(format!("faults = {{ only = [], styles.cold = 1 }}\n{file}"))
        .run(&format!("squall replay s.toml --seed 1 --with '{fault}' > out 2>&1; tr -s ' \\n' ' ' < out"))
}

#[test]
fn replicas_that_catch_up_pass() {
    let ended = Folder::with(format!("faults.max_restarts = 1\n{}", store("sound"))).fuzz(effort(1, 20));
    ended.shows(0, "ok_add").shows(0, "2 of 2 properties were evaluated");
    assert!(!ended.text.contains("ok_read"), "{}", ended.text);
}

#[test]
fn replica_that_stays_behind_is_named_with_the_write_and_the_fault() {
    let crash = "at 700ms crash n2 for 10ms";
    replay(&store("lazy"), crash)
        .shows(0, "s::replicated")
        .shows(0, "was acknowledged to c")
        .shows(0, "it is missing on n2 and present on n1")
        .shows(0, "db2 crashes");
    if effort(false, true) {
        // Without earlier writes, only the final one shows that it copies no more.
        replay(&store("lazy").replace("400ms", "10s"), crash).shows(0, "it is missing on n2");
        replay(&(store("lazy") + "replicas = ['db1']"), crash).shows(0, "all properties hold");
    }
}

#[test]
fn replica_that_never_answers_is_named() {
    let file = store("sound").replace(r#""spread", "{db.addresses}""#, r#""spread", "10.0.0.1,10.0.0.9""#);
    Folder::with(file).run("squall run s.toml").shows(2, "n2 did not answer `read db2` (c1 last printed \"rejected\")");
}

#[test]
fn replicas_must_be_nodes_and_belong_to_the_model() {
    let two_groups = store("sound").replace("[clients]", "nodes.web.command = ['./service']\n[clients]");
    let url = two_groups.replace(r#"command = ["./service", "spread", "{db.addresses}"]"#, "url = 'redis://db'");
    for (file, expected) in [
        (two_groups, r#"clients.replicas: expected some of the groups ["db", "web"]"#),
        (store("sound") + "replicas = ['db4']", r#"or of their nodes; received "db4""#),
        (store("sound") + "replicas = []", "clients.replicas: expected some of the groups"),
        (store("sound").replace("\"replicated\"", "'set'") + "replicas = ['db']", "the model replicated beside it"),
        (url.replace("redis://db", "redis+sentinel://db/main"), "clients.url: expected `redis://`"),
        (url + "replicas = ['web']", "expected a host of `url`"),
    ] {
        Folder::with(file).run("squall list s.toml").shows(64, expected);
    }
}

#[test]
fn element_that_is_listed_twice_fails_a_built_in_client_and_warns_another_one() {
    let counter = Path::new(SQUALL).with_file_name("examples").join("counter");
    let folder = Folder::with(format!(
        "duration = '1s'
        faults = {{ only = [], styles.storm = 1 }}
        nodes.db = {{ command = [{counter:?}, 'serve-redis', 'repeats'], ready.port = 7000 }}
        clients = {{ url = 'redis://db:7000', model = 'replicated', interval = '100ms' }}"
    ));
    let ended = folder.run("squall replay s.toml --seed 1 --with 'at 700ms stop n1 for 10ms'");
    ended.shows(1, "s::replicated").shows(1, "twice, which c1 has added once");

    folder.write(
        "s.toml",
        "duration = '1s'
        faults.only = []
        nodes.db.command = ['sleep', '999']
        clients = { command = ['sh', 'client.sh'], model = 'replicated', interval = '200ms' }",
    );
    let client =
        "while read verb it; do case $verb in add) all=$all$it,$it,; echo ok;; *) echo ok [${all%,}];; esac; done";
    folder.write("client.sh", client);
    folder.fuzz(1).shows(0, "a replica listed an element twice");
}
