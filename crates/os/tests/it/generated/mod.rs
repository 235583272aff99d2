//! Draws sequences of system calls, runs each on the real Linux and in the simulation, and compares all results.
//!
//! A sequence is text, with one call on each line. The letters `a` to `h` are slots for descriptors. A line that begins with
//! `&&` runs only if the call before it has succeeded, and the shrinker keeps both together.
//!
//! ```text
//! a = socket AF_INET SOCK_DGRAM|SOCK_NONBLOCK 0      fd+0
//! connect a to:127.0.0.1:P                           0
//! write a data:5                                     5
//! read a buf:100                                     ECONNREFUSED
//! ```
//!
//! | variable | meaning |
//! |---|---|
//! | `CALLS_SEQUENCES` | the number of sequences, 400 by default |
//! | `CALLS_SEED` | the seed; 1 by default, so that a rare corner of an unknown kernel does not fail `cargo test` now and then |
//! | `CALLS_THEME` | draws only this theme, such as `tcp` |
//! | `CALLS_DIFFERENCES` | goes on after a difference, and shows this many kinds of them, the most frequent first |
//! | `CALLS_FILE` | runs the sequence in this file, and shows it. A pasted report works too |
//! | `CALLS_NAMESPACE` | 0 does without a network namespace, as a machine that forbids them must |
//!
//! | module | holds |
//! |---|---|
//! | `grammar` | draws sequences from the rules in `subjects/` |
//! | `interpreter` | runs a sequence, and skips the calls that cannot be compared |
//! | `arguments`, `addresses`, `constants` | the words of a call |
//! | `objects` | the kinds of descriptors |
//! | `versions` | recognises the calls that differ between versions of Linux |
//! | `signals` | the handlers and their counts |
//! | `real`, `simulated` | the two sides |
//! | `difference` | finds, shrinks and shows differences |
//!
//! A new subject needs a file in `subjects/`, a line in `grammar`, and its names in `constants`. A new structure needs an arm in
//! `arguments`.
//!
//! # What is not compared
//!
//! | subject | reason |
//! |---|---|
//! | calls that wait, and lingering for a time | a sequence has one thread, and real time must not matter |
//! | Nagle's algorithm, corking, delayed ACKs | they depend on real time, so the real side flushes or awaits them |
//! | repeated segments, keepalive, timers that expire later | they take real time. A sequence that a busy machine holds up for as long is counted, and not compared |
//! | a sequence that loses the processor during `sendmmsg` | the refusal of one message can come after the next one. It counts as held up |
//! | the numbers of ephemeral ports and automatic names | they are random. A port must only be one that the sequence has had |
//! | a second TCP socket that connects from a chosen port | the reuse of `TIME_WAIT` depends on the clock |
//! | traffic once two sockets have `SO_REUSEPORT` | a hash with a secret selects the receiver |
//! | full sockets; default and smallest buffer sizes | they depend on sysctls and on the kernel's accounting of memory |
//! | more than 10 Unix datagrams | the length of the queue is a sysctl |
//! | timeouts of sockets in odd fractions of a second | the kernel rounds them to its tick |
//! | the order of the events of epoll, and of signal handlers | Linux promises none |
//! | `SO_REUSEPORT` and `SO_RCVLOWAT` on Unix sockets, unknown options, SCTP | they depend on the version or configuration of the kernel |
//! | a TCP socket that listens after a connection, or connects after listening | new kernels forbid it, and the simulation allows it as 6.12 does |
//! | the largest `SO_RCVLOWAT` | it is a sysctl |
//! | `IP_MULTICAST_TTL` of TCP | it has no effect, and Linux keeps the TTL of the SYN there |
//! | ports below 1024, hard limits | they depend on privileges |
//! | other hosts, broadcast, multicast | the real side sends only to loopback addresses |
//! | wild pointers other than null | the two sides have different memory |
//! | `MSG_OOB`, `MSG_ERRQUEUE`, `MSG_MORE`, passed descriptors and credentials, `O_ASYNC`, `O_DIRECT`, `TFD_TIMER_CANCEL_ON_SET`, other processes | the simulation refuses most of their uses |
//! | raw, netlink and packet sockets | they depend on privileges and on the interfaces of the machine |
//! | without a namespace: traffic over `::1` and wildcards, defaults of sysctls | other programs share them |
//!
//! These calls differ between versions of Linux. The comparison needs 5.15 or later.
//!
//! | call | older kernels | newer kernels | last seen in |
//! |---|---|---|---|
//! | `lseek` on eventfd, timerfd, signalfd and epoll | `ESPIPE` | 0 | 5.10 |
//! | closing descriptors after an empty `SOCK_SEQPACKET` message | if it is unread, the peer gets `ECONNRESET` | no error | 5.10 |
//! | a write of more than 8 bytes to an eventfd | takes 8 | `EINVAL` | 6.1 |
//! | `readv` of timerfd and signalfd, with a first buffer that is too short | `EINVAL` | fills several | 6.1 |
//! | `readv` and `writev` of null, on a descriptor without that direction | `EFAULT` | `EBADF` or `EINVAL` | 6.1 |
//! | `FIONREAD` on epoll | `ENOTTY` | `EINVAL` | 6.1 |
//! | `setsockopt` with a negative length, without a socket | `EINVAL` | the error of the descriptor | 6.1 |
//! | TCP sockets on both `::ffff:0.0.0.0` and another mapped address | can share a port | `EADDRINUSE` | 6.1 |
//! | `epoll_wait` for no events, on a closed descriptor | `EINVAL` | `EBADF` | 6.12 |
//! | a write of null to a pipe | leaves it readable | leaves it empty | 6.12 |
//! | a Unix datagram without a destination, after `shutdown` or from null | `ENOTCONN` | `EPIPE` or `EFAULT` | 6.12 |
//! | `bind` with `SO_REUSEPORT`, after sockets both with and without it | can overlook the one without | `EADDRINUSE` | 6.12 |
//! | another `bind` or `listen` of TCP, once a bound socket has set `SO_REUSEADDR` or `SO_REUSEPORT` | may go by the earlier value | may too, in other cases | 6.12 |
//! | a TCP socket that connects over IPv6 after it has tried IPv4 | can get no answer | works | 6.12 |

mod addresses;
mod arguments;
mod constants;
mod difference;
mod grammar;
mod interpreter;
mod objects;
mod real;
mod signals;
mod simulated;
mod versions;

use std::collections::BTreeMap;
use std::fmt::Write;
use std::path::Path;
use std::str::FromStr;
use std::{env, fs};

use self::addresses::Network;
use self::difference::{Comparison, Side};
use self::simulated::Simulated;
use crate::node;

/// The sequences for one boot and one namespace. Each has ports of its own there, so `TIME_WAIT` does not reach the next one.
const BATCH: usize = 500;

#[test]
fn simulation_acts_as_linux() {
    let simulated = Simulated::new("calls");
    let (network, folder) = (network(), simulated.folder());
    search(&|batch| real::run(batch, network, folder), &|batch| simulated.run(batch, network));
}

/// Otherwise the comparison with the simulation would fail now and then.
#[test]
fn linux_acts_as_linux() {
    let (network, folder) = (network(), Folder::new("twice"));
    let side = |batch: &[String]| real::run(batch, network, &folder.0);
    search(&side, &side);
}

#[test]
fn difference_is_found_and_shrunk() {
    let simulated = Simulated::new("shrunk");
    let network = network();
    let real = |batch: &[String]| real::run(batch, network, simulated.folder());
    // This side writes one byte too few.
    let wrong = |batch: &[String]| {
        simulated.run(&batch.iter().map(|calls| calls.replace("data:5", "data:4")).collect::<Vec<_>>(), network)
    };
    let same = "pipe2 pair:a,b O_NONBLOCK\nwrite b data:3\nread a buf:9\nread a buf:9";
    let differs = format!("c = eventfd2 0 EFD_NONBLOCK\n{same}\nclose c\nwrite b data:5\nclose a");
    let comparisons = Comparison::all(&[same.to_owned(), differs], &real, &wrong);
    assert_eq!(comparisons[0].kind(), None, "{}", comparisons[0]);
    let shrunk = comparisons[1].clone().shrunk(&real, &wrong).to_string();
    let words: Vec<&str> = shrunk.split_whitespace().collect();
    assert_eq!(words.join(" "), "pipe2 pair:a,b O_NONBLOCK # 0 fd+0 fd+1 write b data:5 # Linux: 5 # simulated: 4");
}

/// A grammar whose calls all fail at once would find no difference either.
#[test]
fn sequences_reach_deep_states() {
    let (network, folder) = (network(), Folder::new("deep"));
    let sequences = grammar::sequences(1, None).filter(|calls| network.has_ipv6 || !calls.contains("AF_INET6"));
    let sequences: Vec<String> = sequences.take(4 * BATCH).collect();
    let observed = real::run(&sequences, network, &folder.0);
    let lines = sequences.iter().zip(&observed).flat_map(|(calls, lines)| calls.lines().zip(lines.iter().flatten()));
    let lines: Vec<String> = lines.map(|(call, result)| format!("{call} # {result}")).collect();
    let goals = [
        ("recv", "ECONNRESET"),
        ("recv", "MSG_TRUNC"),
        ("send", "ECONNREFUSED"),
        ("write", "EPIPE handled SIGPIPE"),
        ("write", "# EAGAIN"),
        ("accept4", "# fd+"),
        ("bind", "EADDRINUSE"),
        ("epoll_wait", "EPOLLHUP"),
        ("poll", "POLLRDHUP|"),
        ("rt_sigtimedwait", "signal"),
    ];
    for (call, result) in goals {
        assert!(lines.iter().any(|line| line.contains(call) && line.contains(result)), "no {call} with {result}");
    }
    let idle = lines.iter().filter(|line| line.ends_with("# EBADF") || line.ends_with("# skipped")).count();
    assert!(idle * 5 < lines.len(), "{idle} of {} calls do nothing", lines.len());
}

/// Compares two sides on the sequences that the variables select.
fn search(real: Side<'_>, other: Side<'_>) {
    if let Some(file) = variable::<String>("CALLS_FILE") {
        let text = fs::read_to_string(&file).unwrap_or_else(|error| panic!("CALLS_FILE: {file}: {error}"));
        let calls = text.lines().map(|line| line.split('#').next().unwrap_or_default().trim());
        let calls = calls.filter(|call| !call.is_empty()).collect::<Vec<_>>().join("\n");
        let comparison = Comparison::all(&[calls], real, other).remove(0);
        println!("{comparison}");
        return assert_eq!(comparison.kind(), None);
    }
    let seed = variable("CALLS_SEED").unwrap_or(1);
    let (theme, shown) = (variable::<String>("CALLS_THEME"), variable::<usize>("CALLS_DIFFERENCES"));
    let mut sequences = grammar::sequences(seed, theme.as_deref()).take(variable("CALLS_SEQUENCES").unwrap_or(400));
    let mut kinds: BTreeMap<String, Vec<Comparison>> = BTreeMap::new();
    let (mut count, mut calls, mut late) = (0, 0, 0);
    while kinds.is_empty() || shown.is_some() {
        let batch: Vec<String> = sequences.by_ref().take(BATCH).collect();
        if batch.is_empty() {
            break;
        }
        let comparisons = Comparison::all(&batch, real, other);
        (count, late) = (count + comparisons.len(), late + batch.len() - comparisons.len());
        for comparison in comparisons {
            calls += comparison.len();
            if let Some(kind) = comparison.kind() {
                kinds.entry(kind).or_default().push(comparison);
            }
        }
    }
    let differing: usize = kinds.values().map(Vec::len).sum();
    let theme = theme.map(|theme| format!(" CALLS_THEME={theme}")).unwrap_or_default();
    let summary = format!(
        "CALLS_SEED={seed}{theme}: {differing} of {count} sequences differ, in {} ways; {calls} calls agree; {late} sequences were held up",
        kinds.len()
    );
    let mut kinds: Vec<(String, Vec<Comparison>)> = kinds.into_iter().collect();
    kinds.sort_by_key(|(_, examples)| std::cmp::Reverse(examples.len()));
    kinds.truncate(shown.unwrap_or(1));
    kinds.sort_by(|one, other| one.0.cmp(&other.0));
    let mut report = String::new();
    for (kind, examples) in kinds {
        let times = examples.len();
        let shortest = examples.into_iter().min_by_key(Comparison::len).expect("a kind has an example");
        writeln!(report, "# {kind} ({times} times)\n{}", shortest.shrunk(real, other)).unwrap();
    }
    assert!(differing == 0, "\n{report}{summary}");
    assert!(count > late, "{summary}");
    println!("{summary}");
}

fn network() -> Network {
    real::network(variable::<u8>("CALLS_NAMESPACE") != Some(0))
}

fn variable<T: FromStr>(name: &str) -> Option<T> {
    let text = env::var(name).ok()?;
    Some(text.parse().unwrap_or_else(|_| panic!("{name}: expected a whole number; received `{text}`")))
}

/// The folder of a test without a node.
struct Folder(Box<Path>);

impl Folder {
    fn new(name: &str) -> Folder {
        let path = node::folder(name);
        fs::create_dir_all(&path).unwrap();
        Folder(path.into())
    }
}

impl Drop for Folder {
    fn drop(&mut self) {
        let _ = fs::remove_dir_all(&self.0);
    }
}
