//! Compose files. Their image has a few programs of this machine.

use std::sync::LazyLock;

use serde_json::json;
use tar::EntryType::{Directory, Regular};

use crate::archives::{SQUALL, archive, image, layer_with};
use crate::folder::{Ended, Folder};

static IMAGE: LazyLock<Vec<u8>> = LazyLock::new(|| {
    let config = json!({
    "Entrypoint": ["sh", "-c"],
    "Cmd": ["exec sleep 9999"],
    "Env": ["KEPT=1", "REMOVED=1"],
    "Healthcheck": {"Test": ["CMD", "stat", "/healthy"], "Interval": 1_000_000_000},
    });
    let files = archive(4321, [("srv", Directory, ""), ("srv/gone", Regular, ""), ("srv/kept", Regular, "")]);
    image(config, &[&layer_with(&["/bin/ln", "/bin/mkdir", "/bin/rm", "/bin/sync"]), &files])
});

/// Returns a folder with this file, and the image `db`.
pub fn project(text: &str) -> Folder {
    let folder = Folder::with("");
    folder.run("mkdir images").shows(0, "");
    folder.write("images/db.tar", &*IMAGE);
    folder.write("c.yaml", text);
    folder
}

pub fn squall(folder: &Folder, arguments: &str) -> Ended {
    folder.run(&format!("{SQUALL} c.yaml {arguments}"))
}

/// Returns the time at which `squall run` has shown a line, in seconds.
fn time_of(ended: &Ended, end: &str) -> u64 {
    let line = ended.shows(0, end).text.lines().find(|line| line.ends_with(end)).unwrap();
    line.trim().split('.').next().unwrap().parse().unwrap()
}

#[test]
fn keys_and_variables_reach_the_program() {
    let folder = project(
        r#"
services:
  Web_1:
    image: db
    hostname: web.example
    user: app
    group_add: [7]
    working_dir: /new
    environment: [REMOVED, A=$A, B=$B]
    ulimits: { nofile: 99 }
    stdin_open: true
    configs: [{ source: text, gid: 7, mode: 0040 }]
    command: ["read text < /text; echo {name} $$HOSTNAME $$HOME $$PWD $$KEPT$$REMOVED $$A $$B $$text $(ulimit -n); read _"]
configs: { text: { content: inline } }"#,
    );
    folder.write(".env", "# Old line ends.\rA=file\rB=file\r");
    folder
        .run(&format!("B=shell {SQUALL} run c.yaml"))
        .shows(0, "Web_1 | {name} web.example /srv /new 1 file shell inline 99\n");
    squall(&folder, "exec --seed 1 --at 500ms --node Web_1 -- sh -c 'echo in $PWD'").shows(0, "in /new");
}

#[test]
fn image_is_refused_once_a_source_that_it_has_copied_changes() {
    let folder = project("services:\n  app: { image: db, build: app, volumes: ['./app/mounted.py:/srv/mounted.py'] }");
    let build = |code| {
        let files = [("srv/code.py", code), ("srv/patched.py", "new"), ("srv/mounted.py", "1"), ("srv/run.log", "1")];
        let files = archive(0, files.map(|(name, content)| (name, Regular, content)));
        let config = json!({"Entrypoint": ["sleep", "9999"], "WorkingDir": "/srv"});
        folder.write("images/db.tar", image(config, &[&layer_with(&[]), &files]));
    };
    build("1");
    folder
        .run("mkdir app; cd app; for name in code.py patched.py mounted.py run.log; do printf 1 > $name; done")
        .shows(0, "");
    squall(&folder, "run").shows(0, "");
    ["patched.py", "mounted.py", "run.log"].into_iter().for_each(|name| folder.write(&format!("app/{name}"), "2"));
    squall(&folder, "run").shows(0, "");
    folder.write("app/code.py", "2");
    squall(&folder, "run").shows(64, "\"code.py\" has changed since the image was built; Squall builds no image");
    build("2");
    squall(&folder, "run").shows(0, "");
}

#[test]
fn services_wait_for_their_conditions() {
    let folder = project(
        r#"
services:
  slow: { image: db, command: ["sleep 2.5; : > /healthy; sleep 999"] }
  early: { image: db, command: [echo started], depends_on: [slow] }
  job:
    image: db
    restart: on-failure
    command: ["test -e /tried || { : > /tried; exit 2; }; echo healthy; sleep 2"]
    depends_on: { slow: { condition: service_healthy } }
  late: { image: db, command: [echo completed], depends_on: { job: { condition: service_completed_successfully } } }"#,
    );
    let ended = squall(&folder, "run");
    assert_eq!(
        ["| started", "| healthy", "| completed"].map(|line| time_of(&ended, line)),
        [0, 3, 5],
        "{}",
        ended.text
    );
    assert_eq!(ended.text.matches("| completed").count(), 1);
}

#[test]
fn exit_fails_unless_the_file_expects_it() {
    let folder = project("");
    let waits = "b: { image: db, depends_on: { a: { condition: service_completed_successfully } } }";
    for (keys, other, code, part) in [
        ("command: [exit 0]", "", 2, "all services have exited"),
        ("command: [exit 0], ports: [80]", "b: { image: db }", 1, "sim::stopped"),
        ("command: [sleep 2; exit 1]", "", 1, "sim::stopped"),
        ("command: [mkdir /once && exit 1; sleep 99], deploy: { restart_policy: {} }", "", 0, "all properties hold"),
        ("command: [sleep 2; exit 1], restart: always", "", 2, "did not stay up"),
        ("command: [sleep 9; exit 1], restart: always, x-squall: { completes: true }", "", 1, "sim::stopped"),
        ("command: [exit 0], x-squall: { completes: true }", "b: { image: db }", 2, "before the faults began"),
        ("command: [': > /healthy; sleep 2; exit 1'], restart: always, healthcheck: {}", "", 2, "c::recovery"),
        ("x-squall: { completes: true }", "", 2, "n1 did not complete"),
        ("command: [mkdir /healthy; sleep 3; rm -r /healthy; sleep 99], healthcheck: {}", "", 2, "c::recovery"),
        ("command: [sleep 2; exit 101], restart: always", "", 1, "sim::stopped"),
        ("command: [echo no config; exit 1], restart: always", "", 2, "did not stay up (it last called exit(1)"),
        ("command: [exit 3]", waits, 1, "c::init"),
        ("healthcheck: { test: exit 1 }", "", 2, "did not pass its `healthcheck`"),
    ] {
        folder.write(
            "c.yaml",
            format!("x-squall: {{ recover_within: 8s }}\nservices:\n  a: {{ image: db, {keys} }}\n  {other}"),
        );
        squall(&folder, "run").shows(code, part);
    }
}

#[test]
fn one_shot_services_hand_on_volumes_and_bind_mounts() {
    let folder = project(
        r#"
services:
  first:
    image: db
    volumes: [data:/srv, ./real:/real]
    command: ["cd /srv; rm -r gone /real/old; mkdir sub; echo 1 > sub/new; ln -s sub/new link; : > temporary; echo changed > /real/part/file"]
  second:
    image: db
    volumes: [data:/data]
    command: ["rm /data/temporary; echo 2 >> /data/link"]
    depends_on: { first: { condition: service_completed_successfully } }
  server:
    image: db
    working_dir: /v
    user: app
    volumes: ["data:/v:ro", ./real/part:/part, ./real/old/sub:/old, ./c.yaml:/v/sub/inner]
    command: ["read text < /part/file; echo * sub/* $(stat -Lc '%U %s' . link) $$text /part/* /old/*; mkdir /part/own && rm sub/new; sleep 999"]
    depends_on: { second: { condition: service_completed_successfully } }
volumes: { data: }"#,
    );
    folder.run("mkdir -p real/part real/old/sub/stale; echo real | tee real/part/file real/part/other").shows(0, "");
    squall(&folder, "run")
        .shows(0, "| kept link sub sub/inner sub/new app 4096 root 4 changed /part/file /part/other /old/*\n")
        .shows(0, "'sub/new': Read-only file system");
    assert_eq!(folder.run("cat real/part/file").text, "real\n");
}

#[test]
fn mounts_have_boundaries_and_a_restart_empties_a_tmpfs() {
    let folder = project(
        r#"
services:
  a:
    image: db
    read_only: true
    restart: always
    init: true
    tmpfs: /t:mode=750,uid=7
    volumes: [/v, /t/in/kept]
    command:
      - |
        test -e /v/f && { (sleep 1 &); sleep 2; echo /t/* /t/in/*/* /proc/[0-9]*; stat -c %a:%u /t; sleep 999; }
        test -w /bin || mkdir /new; rm -r /t/in; : > /v/f > /t/f > /t/in/kept/f; ln /v/f /t/link"#,
    );
    let ended = squall(&folder, "run");
    for part in [
        "Read-only file system",
        "Device or resource busy",
        "Invalid cross-device link",
        "750:7",
        "| /t/in /t/in/kept/f /proc/1\n",
    ] {
        ended.shows(0, part);
    }
}

#[test]
fn clients_reach_a_service_at_its_fixed_address() {
    // The first client has this address otherwise.
    let folder = project(
        r#"
services:
  db:
    image: ./rust.tar
    command: /service serve register sound
    volumes: [./service:/service]
    networks: { default: { ipv4_address: 10.1.0.1 } }
x-squall:
  duration: 1s
  clients: { command: [./service, forward, 10.1.0.1], model: register, interval: 100ms }"#,
    );
    folder.run("ldd service | grep -o '/[^ ]*' | xargs tar chf layer.tar").shows(0, "");
    folder.write("rust.tar", image(json!({}), &[&std::fs::read(folder.0.join("layer.tar")).unwrap()]));
    squall(&folder, "run").shows(0, "0 rejected, 0 unknown");
}

#[test]
fn graceful_stop_sends_the_stop_signal_and_spares_excluded_services() {
    let folder = project(
        r#"
services:
  a: { image: db, stop_signal: SIGUSR1, command: ["test -e /stopped && echo back; trap ': > /stopped; exit 0' USR1; sleep 999 & wait"] }
  b: { image: db, command: [mkdir /once && sleep 999], labels: [com.antithesis.exclude_from_faults=stop] }
x-squall:
  goals: { back: ^back }
  faults: { only: [stop], max_restarts: 3 }
  knobs: { sim.os.sigterm_ppm: 1000000, sim.os.kill_child_ppm: 0 }"#,
    );
    squall(&folder, "replay --seed 1 --trace text").shows(0, "back");
    squall(&folder, "fuzz --base 1 --seeds 4 --jobs 1 --allow nothing_happened").shows(0, "");
}

#[test]
fn bundle_carries_mounts_and_variables_and_a_case_records_them() {
    let folder = project(
        "services: { a: { image: db, command: [\"sh /m/${NAME:?}\"], volumes: [./m:/m] } }\nx-squall: { faults: { max_restarts: 2 } }",
    );
    folder.run("mkdir m; echo 'echo 1 >> /m/log; sleep 9999' > m/start; echo NAME=start > .env").shows(0, "");
    for arguments in [
        "campaign scripts --seeds 4 --shards 2 --dir b",
        "fuzz --seeds 4 --night 7 --json one.json",
        "replay --seed 1 --save case.json",
    ] {
        squall(&folder, arguments).shows(0, "");
    }
    let replay = |before: &str| folder.run(&format!("{before} {SQUALL} replay c.yaml case.json"));
    assert!(!replay("touch m/start; chmod g+w m/start; mkdir m/.git;").shows(0, "").text.contains("other versions"));
    replay("NAME=./start").shows(0, "other versions of [\"services.a\"]");
    replay("echo >> m/start;").shows(0, "other versions of [\"mounts of a\"]");
    folder.run("stat --format '%n %a' b .cache/squall/images-2").shows(0, "b 700\n.cache/squall/images-2 700\n");
    folder.run("rm -r .cache .env images m c.yaml; mv b c; c/shard 7 1 && c/shard 7 2 && c/merge 7").shows(0, "");
    let digests = |file: &str| folder.run(&format!("grep -h '\"digest\"' {file}")).shows(0, "digest").text.clone();
    assert_eq!(digests("c/nights/7/report.json"), digests("one.json"));
}

#[test]
fn mistake_gets_one_line_with_its_key() {
    let folder = project("services: { a: { image: db, privileged: true, x-squall: { ignore: [privileged] } } }");
    squall(&folder, "list").shows(0, "");
    let aliases: String = (0..30).map(|n| format!("\nx-{n}: &a{} [*a{n}, *a{n}]", n + 1)).collect();
    for (rest, message) in [
        ("privileged: true", "line 4: services.a.privileged: this key is unknown or not supported"),
        ("image: x", "line 4: services.a.image: this key appears twice"),
        ("user: ${U:?who}", "line 4: services.a.user: expected a value for the variable U: who"),
        ("user: ${U", "expected a `}`"),
        ("command: a 'b", "line 4: services.a.command: expected quotes"),
        ("platform: linux/arm64", "expected linux/amd64"),
        ("extends: b", "use the output of `docker compose config`"),
        ("depends_on: [a]", "line 4: services.a.depends_on: the start order is circular"),
        ("depends_on: [b]", "expected one of the active services"),
        ("env_file: none", "there is no file"),
        ("volumes: [v:/v]", "does not declare \"v\""),
        ("secrets: [s]\nsecrets: { s: { external: true } }", "line 5: secrets.s.external"),
        ("volumes: [{ type: bind, source: none, target: /v }]", "No such file"),
        ("volumes: [./own.sock:/s]", "a run cannot use"),
        ("networks: { default: { ipv4_address: 10.9.0.1 } }\n    scale: 2", "two containers have the address"),
        ("x-squall: { count: 2 }", "line 4: services.a.x-squall.count: unknown key"),
        ("\nx-squall:\n  faults:\n    only: [rain]", "line 7: x-squall.faults.only: "),
        ("\nx-squall: { faults: { with: [wipe] } }", "expected no fault `wipe`"),
        ("\n  b: { build: . }", "run `docker compose build` first"),
        ("\n---\nservices: {}", "expected one document"),
        ("command: [test, !, x]", "line 4: services.a.command: the tag `!`"),
        ("command: [!!str, x]", "expected a value behind the tag"),
        ("user: [", "line 5: "),
        ("user: &a [*a]", "expected a whole anchor `a`"),
        (&format!("user: {}{}", "[".repeat(99), "]".repeat(99)), "at most 32 levels"),
        (&format!("user: &a0 x{aliases}"), "at most 8 MiB"),
        (&"#".repeat(1 << 20), "at most 1 MiB"),
    ] {
        folder.write("c.yaml", format!("services:\n  a:\n    image: db\n    {rest}\n"));
        assert_eq!(squall(&folder, "list").shows(64, message).text.lines().count(), 1);
    }
}

#[test]
fn mistake_names_its_own_key_and_line() {
    let folder = project("");
    // Each file begins with three lines, and `#!` marks the line of its mistake.
    for (rest, start) in [
        // These show only beside an image, a real file or another service.
        ("  b:\n    image: ./none.tar #!", "services.b.image: image"),
        ("  b:\n    build: . #!", "services.b.build: image"),
        ("    user: 'a b' #!", "services.a.user: expected USER"),
        ("    mem_limit: 99t #!", "services.a.mem_limit: expected 16 MiB"),
        (
            "    deploy:\n      resources:\n        limits: { memory: 99t } #!",
            "services.a.deploy.resources.limits.memory: ",
        ),
        ("    ulimits:\n      nofile:\n        hard: 1 #!", "services.a.ulimits.nofile.hard: expected 16 to"),
        ("    entrypoint: []\n    command: [] #!", "services.a.command: expected a `command`"),
        ("    entrypoint: ['', x] #!\n    command: [y]", "services.a.entrypoint: expected an executable"),
        ("    links:\n      - b #!", "services.a.links: expected one of the active services"),
        ("    depends_on:\n      b: {} #!", "services.a.depends_on.b: expected one of the active services"),
        (
            "    healthcheck: { disable: true } #!\n  b: { image: db, depends_on: { a: { condition: service_healthy } } }",
            "services.a.healthcheck: expected a `healthcheck`",
        ),
        ("    volumes:\n      - /v\n      - ./d:v #!", "services.a.volumes: expected an absolute target"),
        ("    volumes:\n      - type: tmpfs\n        target: /proc #!", "services.a.volumes.target: a mount at"),
        (
            "    volumes:\n      - type: bind\n        source: none #!\n        target: /v",
            "services.a.volumes.source: ",
        ),
        ("    secrets: [s]\nsecrets:\n  s:\n    file: none #!", "secrets.s.file: "),
        ("    healthcheck:\n      interval: soon #!", "services.a.healthcheck.interval: expected a time"),
        ("    user: \u{1} #!", "control characters"),
        // The `x-squall` of a service.
        ("    x-squall:\n      faults: false #!", "services.a.x-squall.faults: expected a group without"),
        ("    x-squall:\n      completes: maybe #!", "services.a.x-squall.completes: expected true or false"),
        ("    x-squall:\n      limits:\n        watches: 0 #!", "services.a.x-squall.limits.watches: expected 1 to"),
        ("    x-squall:\n      roles:\n        a: x #!", "services.a.x-squall.roles.a: expected a name"),
        ("    x-squall:\n      ready:\n        command: [x, '{b.names}'] #!", "services.a.x-squall.ready.command: "),
        ("    x-squall:\n      restart_codes:\n        - 1\n        - 256 #!", "services.a.x-squall.restart_codes: "),
        // That of the file.
        ("x-squall:\n  duration: 5 #!", "x-squall.duration: expected a time"),
        ("x-squall:\n  duration: #!", "x-squall.duration: expected a time"),
        ("x-squall:\n  nodes: {} #!", "x-squall.nodes: unknown key"),
        ("x-squall:\n  longest_timeout: 1h #!", "x-squall.longest_timeout: expected at most"),
        ("x-squall:\n  templates: [none] #!", "x-squall.templates: no service has"),
        ("x-squall:\n  knobs:\n    sim.os.splat: 1 #!", "x-squall.knobs.sim.os.splat: expected a knob"),
        ("x-squall:\n  faults:\n    with:\n      - crash\n      - wipe #!", "x-squall.faults.with: expected no fault"),
        ("x-squall:\n  faults:\n    styles: classic #!", "x-squall.faults.styles: expected weights"),
        ("x-squall:\n  setup: #!\n    timeout: 1s", "x-squall.setup.command: this key is missing"),
        ("x-squall:\n  actions:\n    x:\n      command: [x]\n      on: b #!", "x-squall.actions.x.on: expected one of"),
        ("x-squall:\n  clients:\n    script: [x]\n    image: ./none.tar #!", "x-squall.clients.image: image"),
        ("x-squall:\n  clients:\n    script: [./none] #!", "x-squall.clients.script: cannot run"),
        ("x-squall:\n  check: { command: [x] }\n  copy:\n    - none #!", "x-squall.copy: expected a file"),
        ("x-squall:\n  known:\n    k:\n      reason: r\n      property: p #!", "x-squall.known.k.property: "),
        // A value has the line of its text, and the key under which it takes effect.
        ("    x-a: &a\n      user: 'a b' #!\n  b: { <<: *a, image: db }", "services.b.user: expected USER"),
        ("    x-a: &a { user: 'a b' }\n  b:\n    <<: *a\n    image: db\n    user: 'c d' #!", "services.b.user: "),
        ("    x-a: &a\n      port: 0 #!\n    x-squall: { ready: *a }", "services.a.x-squall.ready.port: expected 1 to"),
        ("    x-a: &a\n      - rain #!\nx-squall:\n  faults: { only: *a }", "x-squall.faults.only: unknown value"),
        ("    x-a: &a { duration: 0s } #!\nx-squall:\n  <<: [*a]", "x-squall.duration: expected a time"),
    ] {
        let text = format!("services:\n  a:\n    image: db\n{rest}\n");
        let line = text.lines().position(|line| line.ends_with("#!")).unwrap() + 1;
        folder.write("c.yaml", text);
        squall(&folder, "list").shows(64, &format!("c.yaml: line {line}: {start}"));
    }
}

#[test]
fn harmless_values_are_accepted_and_a_start_period_counts() {
    let folder = project(
        r#"
services:
  a:
    image: db
    privileged: false
    hostname: $UNSET
    extra_hosts: ["host.docker.internal:host-gateway"]
    volumes: [/dev/null:/srv/kept]
    depends_on: [b]
    command: [sleep 80; mkdir /healthy; sleep 99]
    healthcheck: { start_period: 2m, interval: 5s }
  b: { image: db, scale: 0 }"#,
    );
    folder.write("c.override.yml", "");
    squall(&folder, "run").shows(0, "c.override.yml is not read").shows(0, "the variable UNSET is not set");
}

#[test]
fn workload_that_has_lost_a_child_starts_again() {
    let folder = project(
        r#"
services: { a: { image: db, command: [sleep 5; sleep 5; exit 0], x-squall: { completes: true } } }
x-squall: { faults: { only: [stop], max_restarts: 0 }, knobs: { sim.os.kill_child_ppm: 1000000 } }"#,
    );
    let ended = squall(&folder, "replay --seed 1 --with 'at 1s stop n1 for 1s' --trace text");
    assert_eq!(ended.shows(0, "has completed").text.matches("called exit(0)").count(), 2, "{}", ended.text);
}
