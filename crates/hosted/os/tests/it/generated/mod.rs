//! Draws sequences of system calls, runs each on the real Linux and in the simulation, and compares all results.
//!
//! A sequence is text, with one call on each line. The letters `a` to `h` are slots for descriptors, `s` is one for
//! semaphores, and `t` to `v` are for timers. A line that begins with `&&` runs only if the call before it has succeeded,
//! and the shrinker keeps both together.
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
//! | `CALLS_THEME` | draws only this theme, such as `tcp` or `locks` |
//! | `CALLS_DIFFERENCES` | goes on after a difference, and shows this many kinds of them, the most frequent first |
//! | `CALLS_FILE` | runs the sequence in this file, and shows it. A pasted report works too |
//! | `CALLS_EXT4` | 0 compares files as on another file system |
//! | `CALLS_NAMESPACE` | 0 does without a network namespace, as a machine that forbids them must |
//!
//! | module | holds |
//! |---|---|
//! | `grammar` | draws sequences from the rules in `subjects/` |
//! | `interpreter` | runs a sequence, and skips the calls that cannot be compared |
//! | `call`, `arguments`, `addresses`, `records`, `constants` | a call and its words |
//! | `objects` | the kinds of descriptors |
//! | `versions` | recognises the calls that differ between versions of Linux |
//! | `signals` | the handlers and their counts |
//! | `real`, `simulated` | the two sides |
//! | `files` | the tests of file calls, and their interpreter |
//! | `options` | the tests that try each socket option, without a draw |
//! | `search`, `difference` | finds, shrinks and shows differences |
//!
//! A new subject needs a file in `subjects/`, a line in `grammar`, and its names in `constants`. A new structure needs an arm in
//! `arguments`.
//!
//! # What is not compared
//!
//! | subject | reason |
//! |---|---|
//! | calls that wait, and lingering for a time | a sequence has one thread, and real time must not matter |
//! | Nagle's algorithm, corking and `MSG_MORE`, delayed ACKs | they depend on real time, so the real side flushes or awaits them |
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
//! | `MSG_OOB`, `O_DIRECT`, `TFD_TIMER_CANCEL_ON_SET`, other processes | the simulation refuses most of their uses |
//! | before Linux 7.3: the subjects `enclosures`, `errors`, `notices`, `process` and `splices`, and the tests in `options` | their corners are known only for that version |
//! | a socket that is passed into its own queue; the limit on passed descriptors | a collector frees it at some later time; all processes of the user count |
//! | a source that changes after `splice`, `vmsplice` or `sendfile`; a pipe that a socket has filled | Linux passes references to pages, and the simulation copies |
//! | `SIGIO` without news: repeats, reads of a pipe that has room, the socket's own `shutdown`, `SHUT_RD` of its peer | a program must bear needless signals, and cannot rely on them |
//! | a stopped timer with `SIGEV_NONE` | Linux still shows its old time, against POSIX |
//! | raw, netlink and packet sockets | they depend on privileges and on the interfaces of the machine |
//! | without a namespace: traffic over `::1` and wildcards, defaults of sysctls, interfaces, removed semaphores | other programs share them |
//!
//! | on files | reason |
//! |---|---|
//! | the values of the clock, of inodes and of `st_blocks` | they differ between runs. A time is one that was set, or `now`; a file is `large` or not |
//! | times, once a sequence has a map | page faults set them, and these depend on the cache |
//! | `SEEK_DATA` and `SEEK_HOLE` after a map, or after `fallocate` has reserved blocks | such blocks count as data while they are in the cache |
//! | holes and blocks after a write with `O_DIRECT` has failed | it reserves or frees blocks, depending on the write-back so far |
//! | reads with `O_DIRECT` that are not aligned | they succeed in holes, and fail on data |
//! | writes with `O_DIRECT` of more than a sector that end within one | they fail, but can write their first extents |
//! | the order of a listing, positions in a folder, and changes during a listing | a hash with a secret orders it |
//! | accesses to a map beyond the end of its file; growth of a map in place | they fault; it depends on the neighbours |
//! | `RWF_NOWAIT`, full disks, locks that wait | they depend on the cache, on the machine, or on a second thread |
//! | `sendfile` within one file; copies with `O_DIRECT` | Linux passes references to pages. The simulation copies, and needs no alignment |
//! | a copy of a whole file of more than 4 MiB | Linux writes gigabytes, and the simulation ends at its limit for a file |
//! | set-id bits under a watch | a change that clears them lacks its `IN_ATTRIB` in the simulation |
//! | a memfd: holes, huge sizes, maps of a descriptor for reading | the simulation reports no holes, has the limit of ext4, and treats each shared map as one that may become writable |
//! | except on ext4 with Linux 7.3 or later: times, holes, `fallocate`, `O_DIRECT`, `O_TMPFILE`, huge files, sizes and links of folders, set-id bits, locks after a map, copies, inotify, memfd, `RLIMIT_FSIZE`, recent flags, some errors | they depend on the file system, or on the version |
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
//! | `timer_settime` or `timer_delete` while the signal of the timer is pending | it stays | it is dropped | not run |
//! | a read or write of a named pipe, for a watch of its folder | an event | none | not run |
//! | `copy_file_range` without an offset at the end of a file, with a length that overflows | `EOVERFLOW` | 0 | not run |

mod addresses;
mod arguments;
mod call;
mod constants;
mod difference;
mod files;
mod grammar;
mod interpreter;
mod objects;
mod options;
mod real;
mod records;
mod search;
mod signals;
mod simulated;
mod versions;
mod words;

use self::addresses::Network;
use self::difference::Comparison;
use self::grammar::DESCRIPTORS;
use self::search::{BATCH, Folder, assert_reached, search, variable};
use self::simulated::Simulated;

#[test]
fn simulation_acts_as_linux() {
    let simulated = Simulated::new("calls", simulated::descriptors);
    let (network, folder) = (network(), simulated.folder());
    search(&DESCRIPTORS, &|batch| real::run(batch, network, folder), &|batch| simulated.run(batch, &network.encode()));
}

/// Otherwise the comparison with the simulation would fail now and then.
#[test]
fn linux_acts_as_linux() {
    let (network, folder) = (network(), Folder::new("twice"));
    let side = |batch: &[String]| real::run(batch, network, &folder.0);
    search(&DESCRIPTORS, &side, &side);
}

#[test]
fn difference_is_found_and_shrunk() {
    let simulated = Simulated::new("shrunk", simulated::descriptors);
    let network = network();
    let real = |batch: &[String]| real::run(batch, network, simulated.folder());
    // This side writes one byte too few.
    let wrong = |batch: &[String]| {
        simulated
            .run(&batch.iter().map(|calls| calls.replace("data:5", "data:4")).collect::<Vec<_>>(), &network.encode())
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
    let sequences = DESCRIPTORS.sequences(1, None).filter(|calls| network.has_ipv6 || !calls.contains("AF_INET6"));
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
    let goals = [
        ("SCM_RIGHTS", "recvmsg", "rights fd+"),
        ("SO_PASSCRED", "recvmsg", "sender own"),
        ("memfd_create", "sendfile", "+"),
        ("memfd_create", "splice a", "+"),
        ("memfd_create", "splice b", "+"),
        ("memfd_create", "splice c", "+"),
        ("tee", "tee", "+"),
        ("vmsplice", "vmsplice", "+"),
        ("timer_create", "timer_settime", "handled"),
        ("timer_create", "", "overruns"),
        ("rt_sigqueueinfo", "rt_sigqueueinfo", "handled"),
        ("pidfd_open", "pidfd_send_signal", "handled"),
        ("pidfd_open", "", "code -1"),
        ("semget", "semop", "0"),
        ("semget", "GETVAL", "+"),
        ("F_SETSIG", "", "band"),
        ("F_SETSIG", "", "SIGIO"),
        ("capget", "capget", "[0, 0, 0"),
        ("SIOCGIF", "interface:lo", if network.is_private { "0 [" } else { "skipped" }),
    ];
    if versions::is_recent() {
        assert_reached(&goals, &sequences, &observed);
    }
}

fn network() -> Network {
    real::network(variable::<u8>("CALLS_NAMESPACE") != Some(0))
}
