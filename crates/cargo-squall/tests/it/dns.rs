//! The DNS server that the services of a Compose file have at 127.0.0.11.

use std::io::ErrorKind;
use std::net::{TcpListener, UdpSocket};

use crate::archives::SQUALL;
use crate::compose::{project, squall};
use crate::folder::{Ended, Folder};

/// In the file, `LOOKUP` stands for the keys of a service that runs the guest `lookup`. Its `command` has the arguments.
fn with_lookup(text: &str) -> Folder {
    let folder = project(&text.replace("LOOKUP", "image: db, entrypoint: /lookup, volumes: ['./lookup:/lookup:ro']"));
    folder.compile("lookup", &[]);
    folder
}

/// Returns the arguments that lead to these lines.
fn questions(lines: &[&str]) -> String {
    Vec::from_iter(lines.iter().map(|line| line.split(' ').next().unwrap())).join(" ")
}

#[track_caller]
fn assert_prints(ended: &Ended, host: &str, lines: &[&str]) {
    let all = ended.shows(0, "").text.lines().filter_map(|line| line.split_once(" | "));
    let own = all.filter(|(start, _)| start.trim_end().ends_with(&format!(" {host}"))).map(|(_, line)| line);
    assert_eq!(Vec::from_iter(own), lines, "{}", ended.text);
}

#[test]
fn each_name_of_docker_resolves_over_udp_and_tcp() {
    let lines = [
        "b = 10.0.0.2",
        "BOX = 10.0.0.2",
        "b.example = 10.0.0.2",
        "alias = 10.0.0.2",
        "link = 10.0.0.2",
        "b-1 = 10.0.0.2",
        "alias.shop_front = 10.0.0.2",
        "b.example.shop_front. = 10.0.0.2",
        "web = 10.0.0.5 10.0.0.6",
        "web2 = 10.0.0.6",
        "shop-web-2 = 10.0.0.6",
        "shop-web-1.shop_front = 10.0.0.5",
        "first:web = 2",
        "dual.wide = 10.0.0.4 fd00::a00:4",
        "outside = 192.0.2.1",
        "10.0.0.2 = box.shop_front",
        "10.0.0.6 = shop-web-2.shop_front",
        "fd00::a00:4 = shop-dual-1.wide",
        // These are on a network that it is not on, or nowhere.
        "c = unknown",
        "hidden = unknown",
        "b.shop_default = unknown",
        "shop-b-1 = unknown",
        "example.com = unknown",
        "10.0.0.3 = unknown",
    ];
    let folder = with_lookup(&format!(
        r#"
name: shop
services:
  a: {{ LOOKUP, command: "{}", environment: [RES_OPTIONS], networks: [front, six], links: ["b:link"], extra_hosts: ["outside:192.0.2.1"] }}
  b: {{ image: db, container_name: box, hostname: b.example, networks: {{ front: {{ aliases: [alias] }}, default: {{ aliases: [hidden] }} }} }}
  c: {{ image: db }}
  dual: {{ image: db, networks: [six] }}
  web: {{ image: db, scale: 2, networks: [front] }}
networks: {{ front: , six: {{ name: wide, enable_ipv6: true }} }}
x-squall: {{ duration: 1s }}"#,
        questions(&lines)
    ));
    assert_prints(&squall(&folder, "run"), "a", &lines);
    folder.write(".env", "RES_OPTIONS=use-vc");
    assert_prints(&squall(&folder, "run"), "a", &lines);
}

#[test]
fn container_has_no_name_before_its_start_and_after_its_end() {
    let lines = ["gone = unknown", "10.0.0.2 = unknown", "late = unknown", "running = 10.0.0.4"];
    let folder = with_lookup(&format!(
        r#"
services:
  a: {{ LOOKUP, command: "{}", depends_on: {{ gone: {{ condition: service_completed_successfully }} }} }}
  gone: {{ image: db, command: [":"] }}
  late: {{ image: db, depends_on: [a] }}
  running: {{ image: db }}
x-squall: {{ duration: 1s, faults: {{ only: [] }} }}"#,
        questions(&lines)
    ));
    assert_prints(&squall(&folder, "run"), "a", &lines);
}

/// `watcher` prints each change of the answer. `proxy` resolves once and then listens, as nginx does.
fn with_faults(fault: &str) -> Ended {
    let folder = project(&format!(
        r#"
services:
  proxy: {{ image: db, entrypoint: /upstream, command: web once, volumes: &v ["./upstream:/upstream:ro"] }}
  watcher: {{ image: db, entrypoint: /upstream, command: web, volumes: *v, x-squall: {{ faults: false }} }}
  web: {{ image: db, scale: 2 }}
x-squall: {{ duration: 8s, faults: {{ only: [{fault}], styles: {{ storm: 1 }} }} }}"#
    ));
    folder.compile("upstream", &[]);
    squall(&folder, "fuzz --base 1 --jobs 1 --seeds 6 --no-shrink --allow nothing_happened").shows(0, "PASS");
    squall(&folder, "replay --seed 1 --trace text")
}

#[test]
fn faults_take_replicas_out_of_the_answer_and_fail_no_start() {
    for fault in ["stop", "crash"] {
        let ended = with_faults(fault);
        let mut counts = ended.shows(0, "").text.lines().filter_map(|line| Some(line.split_once("| addresses: ")?.1));
        assert!(counts.any(|count| count != "2") && counts.next_back() == Some("2"), "{}", ended.text);
    }
}

#[test]
fn case_replays_in_a_folder_with_another_name() {
    let lines = ["10.0.0.2 = project-b-1.project_default", "project-b-1.project_default = 10.0.0.2"];
    let file = |lines: &[&str]| {
        let services = format!("a: {{ LOOKUP, command: {} }}, b: {{ image: db }}", questions(lines));
        format!("services: {{ {services} }}\nx-squall: {{ duration: 1s, faults: {{ only: [] }} }}")
    };
    let folder = with_lookup(&file(&lines));
    squall(&folder, "replay --seed 1 --save case.json").shows(0, "");
    folder.run("mkdir shop && cp -a c.yaml images lookup shop").shows(0, "");
    let replay = |start: &str| folder.run(&format!("{start} {SQUALL} replay shop/c.yaml case.json --trace text"));
    assert!(!replay("").shows(0, lines[0]).shows(0, lines[1]).text.contains("other"));
    replay("COMPOSE_PROJECT_NAME=shop")
        .shows(0, "10.0.0.2 = shop-b-1.shop_default")
        .shows(0, "other versions of [\"names of containers\"]");
    replay("sed -i s/project/shop/g shop/c.yaml;").shows(0, "shop-b-1.shop_default = 10.0.0.2");
}

#[test]
fn service_has_its_own_port_53_and_others_reach_it_in_any_subnet() {
    let (own, other) = (["serve:53 = 0", "pipeline:53 = 74 35", "b = 172.20.0.3"], ["reach:a = 0"]);
    let folder = with_lookup(&format!(
        r#"
services:
  a: {{ LOOKUP, command: "{}" }}
  b: {{ LOOKUP, command: "{}", depends_on: [a] }}
networks: {{ default: {{ ipam: {{ config: [{{ subnet: 172.20.0.0/24 }}] }} }} }}
x-squall: {{ duration: 1s }}"#,
        questions(&own),
        questions(&other)
    ));
    let ended = squall(&folder, "run");
    assert_prints(&ended, "a", &own);
    assert_prints(&ended, "b", &other);
}

#[test]
fn files_are_those_of_docker() {
    let folder = project(
        r#"
services:
  a: &a { image: db, command: ["for f in hosts resolv.conf; do while read line; do echo -n $$line,; done < /etc/$$f; done; echo; sleep 99"] }
  b: { <<: *a, hostname: box.test, dns_search: [one.test, two.test], dns_opt: ["ndots:2"] }
x-squall: { duration: 1s }"#,
    );
    squall(&folder, "run").shows(0, "loopback,10.0.0.1 a,nameserver 127.0.0.11,options ndots:0,\n").shows(
        0,
        "loopback,10.0.0.2 box.test,10.0.0.2 box,nameserver 127.0.0.11,search one.test two.test,options ndots:2,\n",
    );
}

#[test]
fn no_query_leaves_the_simulation() {
    let bind =
        |port| Some((UdpSocket::bind(("127.0.0.11", port)).ok()?, TcpListener::bind(("127.0.0.11", port)).ok()?));
    let free = (20_053..21_000).find_map(bind).expect("a free port");
    let port = free.0.local_addr().unwrap().port();
    // Port 53 needs a privilege.
    let listeners = Vec::from_iter([Some(free), bind(53)].into_iter().flatten());
    let lines =
        ["example.com = unknown", "192.0.2.1 = unknown", "pipeline:53 = 42 19", &format!("pipeline:{port} = -1 -1")];
    let folder = with_lookup(&format!("services: {{ a: {{ LOOKUP, command: '{}' }} }}", questions(&lines)));
    assert_prints(&squall(&folder, "run"), "a", &lines);
    for (udp, tcp) in &listeners {
        udp.set_nonblocking(true).and(tcp.set_nonblocking(true)).unwrap();
        assert_eq!(udp.recv(&mut [0; 512]).map_err(|error| error.kind()), Err(ErrorKind::WouldBlock));
        assert_eq!(tcp.accept().map(drop).map_err(|error| error.kind()), Err(ErrorKind::WouldBlock));
    }

    // Outside of the simulation the same guest reaches the listeners, which would otherwise prove nothing.
    let mut guest = folder.command("./lookup").arg(format!("pipeline:{port}")).spawn().unwrap();
    let accepted = listeners[0].1.set_nonblocking(false).and_then(|()| listeners[0].1.accept());
    guest.kill().and(guest.wait()).and(accepted).unwrap();
}
