//! The keys of a Compose file that harden or tune a container.

use crate::compose::{project, squall};
use crate::folder::Ended;

fn run(keys: &str, script: &str) -> Ended {
    let text =
        format!("services:\n  a:\n    image: db\n    {keys}\n    command:\n      - |\n        {script}; exec sleep 99");
    let folder = project(&text);
    folder.write("raw.env", "# A comment.\n  RAW=\"$A\" # a long comment \nKEPT\n");
    squall(&folder, "run")
}

#[test]
fn capabilities_follow_the_rules_of_docker() {
    let script = "while read key value; do case $$key in CapEff:|CapBnd:|NoNew*) set -- $$* $$value; esac; done < /proc/1/status; \
        echo $$*; mkdir /srv/new";
    for (keys, [effective, bounding], is_denied) in [
        ("cap_drop: [ALL]", [0_u64, 0], true),
        ("cap_drop: [all]\n    cap_add: [cap_dac_override, IPC_LOCK]", [0x4002, 0x4002], false),
        ("cap_drop: [DAC_OVERRIDE]\n    cap_add: [ALL]", [0x1ff_ffff_fffd, 0x1ff_ffff_fffd], true),
        ("cap_drop: [ALL]\n    cap_add: [KILL]\n    user: app", [0, 0x20], false),
    ] {
        let ended = run(keys, script);
        ended.shows(0, &format!("| {effective:016x} {bounding:016x} 0\n"));
        assert_eq!(ended.text.contains("Permission denied"), is_denied, "{keys}: {}", ended.text);
    }
    run("security_opt: [no-new-privileges]", script).shows(0, " 1\n");
    run("security_opt: ['no-new-privileges:false', label=disable]", script).shows(0, " 0\n");
}

#[test]
fn limits_reach_the_program() {
    let keys = "ulimits: { nofile: { soft: 50, hard: 99 }, core: -1, stack: 1048576, memlock: { soft: 0, hard: 2048 } }
    sysctls: [net.core.somaxconn=7]
    env_file: [{ path: raw.env, format: raw }]
    pids_limit: 3";
    let script = "read backlog < /proc/sys/net/core/somaxconn; read tasks < /sys/fs/cgroup/pids.max; \
        echo $(ulimit -n) $(ulimit -Hn) $(ulimit -c) $(ulimit -s) $(ulimit -Hl) $$backlog $$tasks \"$$RAW$$KEPT\"; \
        (sleep 1 & echo third; sleep 1 & echo fourth)";
    let ended = run(keys, script);
    ended
        .shows(0, "| 50 99 unlimited 1024 2 7 3 \"$A\" # a long comment 1\n")
        .shows(0, "| third")
        .shows(0, "Cannot fork");
    assert!(!ended.text.contains("| fourth"));
}

#[test]
fn somaxconn_limits_the_backlog() {
    let folder = project(
        r#"
services:
  a: &a { image: db, volumes: ["./backlog:/backlog:ro"], command: [/backlog; sleep 99] }
  b: { <<: *a, sysctls: { net.core.somaxconn: 7 } }"#,
    );
    folder.compile("backlog", &[]);
    // Linux admits one more than the backlog.
    squall(&folder, "run").shows(0, "a   | 101 wait").shows(0, "b   | 8 wait");
}

#[test]
fn volume_may_be_external_or_a_tmpfs() {
    let text = r#"
services: { a: { image: db, volumes: [outer:/srv, memory:/m], command: ["echo /srv/* $(stat -c %a /m); sleep 99"] } }
volumes: { outer: { external: true }, memory: { driver_opts: { type: tmpfs, device: tmpfs, o: mode=750 } } }"#;
    let folder = project(text);
    squall(&folder, "run").shows(0, "volume outer begins without").shows(0, "| /srv/gone /srv/kept 750\n");
}

#[test]
fn key_that_is_not_honoured_gets_a_warning_or_a_refusal() {
    for (keys, code, part) in [
        ("cap_add: [NET_ADMIN]", 0, "line 4: services.a.cap_add: the simulated Linux grants these, but"),
        ("sysctls: { net.ipv4.tcp_retries2: 5 }", 0, "keeps its own value of net.ipv4.tcp_retries2"),
        ("security_opt: ['seccomp:own.json']", 0, "the profile of seccomp has no effect"),
        ("extra_hosts: { six: '::1' }", 0, "six does not get its IPv6 address"),
        ("dns: 10.0.0.2", 0, "line 4: services.a.dns: no query is forwarded"),
        (
            "deploy: { resources: { reservations: { devices: [{ capabilities: [gpu] }] } } }",
            0,
            "does not get these devices",
        ),
        ("ulimits: { cpu: }", 0, "all properties hold"),
        ("ulimits: { stack: { sfot: 1, hard: 2 } }", 64, "services.a.ulimits.stack.sfot: this key is unknown"),
        ("pull_policy: nevr", 64, "services.a.pull_policy: expected a policy"),
        ("cap_add: [FLY]", 64, "line 4: services.a.cap_add: expected a capability"),
        ("ulimits: { core: { soft: 2, hard: 1 } }", 64, "services.a.ulimits.core.soft: expected a soft limit"),
        ("ulimits: { sky: 1 }", 64, "services.a.ulimits.sky: this key is unknown"),
        ("ipc: host", 64, "services.a.ipc: this key is unknown"),
    ] {
        run(keys, ":").shows(code, part);
    }
}
