//! Tries each socket option on each kind of socket: its default, values, lengths, and what `accept` inherits.
//!
//! The sizes of buffers, timeouts and lingering need values of their own, which `subjects/sockets.txt` draws.

use super::constants::{FIXED_OPTIONS, OPTIONS};
use super::difference::Comparison;
use super::search::BATCH;
use super::simulated::{self, Simulated};
use super::{network, real, versions};

/// The values on both sides of each bound. 2 is missing, because only the simulation has an interface with that index.
const VALUES: [i32; 21] =
    [1, 0, 3, 5, 6, 7, 87, 88, 120, 127, 128, 255, 256, 1_279, 1_280, 5_000, 32_767, 32_768, i32::MAX, -1, -2];

const TCP: &str = "a = socket AF_INET SOCK_STREAM 0";
const TCP6: &str = "a = socket AF_INET6 SOCK_STREAM 0";
const UDP: &str = "a = socket AF_INET SOCK_DGRAM 0";
const UDP6: &str = "a = socket AF_INET6 SOCK_DGRAM 0";
const UNIX: &str = "a = socket AF_UNIX SOCK_STREAM 0";

#[test]
fn each_option_acts_as_on_linux() {
    let mut sequences = Vec::new();
    for (option, _) in OPTIONS {
        for socket in [TCP, TCP6, UDP, UDP6, UNIX].into_iter().filter(|socket| is_for(option, socket)) {
            sequences.push(format!("{socket}\n{}", trials(option)));
        }
        if is_for(option, TCP) && is_for_connections(option) {
            sequences.push(format!("{}\n{}", accepted("AF_INET", "127.0.0.1", ""), trials(option)));
            for (domain, host) in [("AF_INET", "127.0.0.1"), ("AF_INET6", "[::ffff:127.0.0.1]")] {
                let inherited = |value| accepted(domain, host, &set("c", option, value, 4)) + "\n" + &get(option, 4);
                sequences.extend([0, 1, 40].map(inherited));
            }
        }
    }
    assert_agree(&compare("options", sequences));
}

#[test]
fn options_change_each_other_as_on_linux() {
    let pairs = [("SO_TIMESTAMP", "SO_TIMESTAMPNS"), ("IP_FREEBIND", "IPV6_FREEBIND"), ("IP_TOS", "SO_PRIORITY")];
    let sequences = pairs.into_iter().flat_map(|(one, other)| [(one, other), (other, one)]).map(|(one, other)| {
        let trial = |value| [set("a", other, 1, 4), set("a", one, value, 4), get(other, 4)].join("\n");
        format!("{UDP6}\n{}", [0, 1, 8, 8, 16, 24, 0].map(trial).join("\n"))
    });
    assert_agree(&compare("pairs", sequences.collect()));
}

#[test]
fn option_without_its_effect_takes_only_its_default() {
    let sequences = FIXED_OPTIONS.iter().map(|(option, _)| {
        let socket = [UDP6, UNIX].into_iter().find(|socket| is_for(option, socket)).expect("one of them fits");
        let socket = if option.starts_with("TCP_") { TCP } else { socket };
        [socket.to_owned(), get(option, 4), set("a", option, 0, 4), set("a", option, 1, 4)].join("\n")
    });
    for comparison in compare("fixed", sequences.collect()) {
        let is_refused = comparison.kind().is_some_and(|kind| kind.contains("a rare socket option"));
        assert!(comparison.len() == 3 && is_refused, "expected a refusal of only the last call:\n{comparison}");
    }
}

/// Whether an option of this socket is simulated, and the same in Linux 6.12 and in later versions.
fn is_for(option: &str, socket: &str) -> bool {
    match option {
        "SO_PASSCRED" | "SO_PASSPIDFD" | "SO_PASSSEC" => socket == UNIX,
        "SO_TIMESTAMP" | "SO_TIMESTAMPNS" => socket.contains("SOCK_DGRAM"),
        _ => true,
    }
}

/// The sizes depend on the buffers of the machine. Linux keeps fields of the SYN in the others, which TCP does not need.
fn is_for_connections(option: &str) -> bool {
    !["TCP_MAXSEG", "TCP_WINDOW_CLAMP", "IPV6_MULTICAST_HOPS", "IPV6_MULTICAST_IF"].contains(&option)
}

/// Accepts a connection into the slot `a`, after a call on its listener `c`. The byte ends the wait of `TCP_DEFER_ACCEPT`.
fn accepted(domain: &str, host: &str, call: &str) -> String {
    let socket = format!("socket {domain} SOCK_STREAM|SOCK_NONBLOCK 0");
    let calls = format!(
        "c = {socket}; {call}; bind c at:{host}:P; listen c 8; b = {socket}; connect b to:{host}:P; write b data:1; \
         a = accept4 c NULL NULL SOCK_NONBLOCK"
    );
    Vec::from_iter(calls.split("; ").filter(|call| !call.is_empty())).join("\n")
}

fn trials(option: &str) -> String {
    let values = VALUES.map(|value| [set("a", option, value, 4), get(option, 4)]);
    let lengths = [0, 1, 3, 8].map(|len| [set("a", option, 1, len), get(option, len)]);
    [&[get(option, 4)], values.as_flattened(), lengths.as_flattened()].concat().join("\n")
}

fn get(option: &str, len: usize) -> String {
    format!("getsockopt a {} {option} option:{len}", level(option))
}

fn set(slot: &str, option: &str, value: i32, len: usize) -> String {
    format!("setsockopt {slot} {} {option} ints:{value},0 {len}", level(option))
}

fn level(option: &str) -> String {
    match option.split_once('_').expect("an option begins with its level").0 {
        "SO" => "SOL_SOCKET".to_owned(),
        protocol => format!("IPPROTO_{protocol}"),
    }
}

/// Nobody has looked yet for the corners in which older kernels differ, so they compare nothing.
fn compare(name: &str, mut sequences: Vec<String>) -> Vec<Comparison> {
    let (simulated, network) = (Simulated::new(name, simulated::descriptors), network());
    sequences.retain(|calls| versions::is_recent() && (network.has_ipv6 || !calls.contains("AF_INET6")));
    let real = |batch: &[String]| real::run(batch, network, simulated.folder());
    let other = |batch: &[String]| simulated.run(batch, &network.encode());
    sequences.chunks(BATCH).flat_map(|batch| Comparison::all(batch, &real, &other)).collect()
}

#[track_caller]
fn assert_agree(comparisons: &[Comparison]) {
    let differing = Vec::from_iter(comparisons.iter().filter(|it| it.kind().is_some()).map(Comparison::to_string));
    assert!(differing.is_empty(), "\n{}", differing.join("\n"));
    println!("{} calls agree", comparisons.iter().map(Comparison::len).sum::<usize>());
}
