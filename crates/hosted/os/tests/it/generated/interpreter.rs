//! Runs the calls of one sequence. Both sides use this code, so they skip the same calls.

use std::collections::BTreeMap;
use std::ffi::c_int;
use std::path::PathBuf;
use std::time::Duration;
use std::{fs, thread};

use super::addresses::Names;
use super::arguments::Arguments;
use super::call::{Line, Outcome, call, describe, errno, limit_descriptors, make_room};
use super::constants;
use super::objects::{self, Kind, Object, WRITES, is_closed, port};
use super::versions::Versions;
use super::words::Words;
use super::{records, signals};

/// What only the real side needs.
pub trait Machine {
    /// Finishes the work that a call on a network has started. It receives the TCP sockets.
    fn settle(&self, streams: &[c_int]);

    /// Waits until the peers of these TCP sockets have acknowledged their FINs.
    fn await_acknowledgements(&self, streams: &[c_int]);

    /// Prepares a TCP socket for the end of its sequence.
    fn discard(&self, stream: c_int);
}

/// The other calls that wait, unless the descriptor or a flag forbids it.
const WAITS: [&str; 8] = ["read", "readv", "recvfrom", "recvmsg", "recvmmsg", "accept", "accept4", "connect"];

/// The options whose default is a sysctl of the network.
const TUNED: [&str; 10] = [
    "TCP_KEEPIDLE",
    "TCP_KEEPINTVL",
    "TCP_KEEPCNT",
    "TCP_LINGER2",
    "TCP_SYNCNT",
    "IP_MTU_DISCOVER",
    "IP_TTL",
    "IPV6_AUTOFLOWLABEL",
    "IPV6_UNICAST_HOPS",
    "IPV6_V6ONLY",
];

/// The state of a sequence. Its drop restores that of the process.
pub struct Interpreter<'a> {
    machine: &'a dyn Machine,
    words: Words,
    open: BTreeMap<c_int, Object>,
    calls: usize,
    has_succeeded: bool,
    has_network: bool,
    has_edges: bool,
    /// The messages and bytes that sockets have taken.
    sent: (usize, usize),
    sharers_of_ports: usize,
    /// The only TCP socket that may connect from a chosen port.
    chosen_client: Option<usize>,
    /// Whether each TCP socket has first tried to listen, or to connect.
    listens: BTreeMap<usize, bool>,
    paths: Vec<String>,
    /// The objects that a message may hold, by their names.
    passed: BTreeMap<PathBuf, Object>,
    timers: Vec<i64>,
    semaphores: Vec<i64>,
    /// The memory to which a pipe can refer after `vmsplice`.
    lent: Vec<Arguments>,
    versions: Versions,
}

impl<'a> Interpreter<'a> {
    pub fn new(names: Names, machine: &'a dyn Machine) -> Interpreter<'a> {
        signals::reset();
        Interpreter {
            machine,
            words: Words::new(names, make_room()),
            open: BTreeMap::new(),
            calls: 0,
            has_succeeded: true,
            has_network: false,
            has_edges: false,
            sent: (0, 0),
            sharers_of_ports: 0,
            chosen_client: None,
            listens: BTreeMap::new(),
            paths: Vec::new(),
            passed: BTreeMap::new(),
            timers: Vec::new(),
            semaphores: Vec::new(),
            lent: Vec::new(),
            versions: Versions::default(),
        }
    }

    /// Makes one call, and describes all that it has returned.
    pub fn call(&mut self, line: &str) -> String {
        self.calls += 1;
        let line = Line::parse(line, self.has_succeeded);
        let outcome = line.and_then(|line| self.attempt(line.target.and_then(Words::slot), line.name, &line.words));
        self.has_succeeded = matches!(outcome, Some(Ok(_)));
        describe(outcome) + &signals::handled()
    }

    fn attempt(&mut self, slot: Option<usize>, name: &str, words: &[&str]) -> Outcome {
        let mut arguments = Arguments::aligned(if name == "vmsplice" { 4_096 } else { 1 });
        for word in words {
            arguments.push(word, &mut self.words)?;
        }
        let registers = &arguments.registers;
        if name == "sigaction" {
            return Some(
                signals::act(registers[0] as c_int, registers[1] as usize, registers[2] as c_int).ok_or_else(errno),
            );
        }
        let descriptor = words.first().and_then(|word| Words::slot(word)).map(|slot| self.words.slots[slot]);
        let object = descriptor.and_then(|descriptor| self.open.get(&descriptor).copied());
        if !self.versions.agree(name, words, registers, object) || !self.is_comparable(name, words, &arguments, object)
        {
            return None;
        }
        let result = call(constants::value(name), registers);
        if let Some((descriptor, object)) = descriptor.zip(object) {
            self.versions.record(name, words, descriptor, object, result.is_ok());
        }
        if let Ok(result) = result {
            self.record(slot, name, words, &arguments, object, result);
        }
        if let (Some(descriptor), Some(Kind::Tcp | Kind::Udp)) = (descriptor, object.map(|object| object.kind)) {
            self.words.names.seen.extend(port(descriptor));
        }
        if self.has_network && !name.contains("poll") && !name.starts_with("get") {
            self.machine.settle(&self.streams());
        }
        // The late ACK of a FIN wakes the socket, which only an edge-triggered epoll shows.
        self.has_edges |= name == "epoll_ctl" && words[3].contains("EPOLLET");
        if self.has_edges && (name == "epoll_ctl" || name == "shutdown") {
            self.machine.await_acknowledgements(&self.streams());
        }
        if name.ends_with("_settime") {
            // Even a time in the past expires by an interrupt. That of this sleep comes after it.
            thread::sleep(Duration::from_micros(1));
        }
        let outcome = result.map(|result| {
            let value = match (name, words) {
                _ if slot.is_some() => self.words.descriptor(result),
                ("semget", _) => "id".into(),
                (_, [.., "F_GETOWN" | "GETPID"]) => records::identity(&[result], &self.words),
                _ => result.to_string(),
            };
            value + &arguments.describe(result as usize, &self.words)
        });
        self.lent.extend((name == "vmsplice").then_some(arguments));
        Some(outcome)
    }

    /// Whether a call returns at once, with a result that Linux always gives. The module `generated` has the reasons.
    fn is_comparable(&mut self, name: &str, words: &[&str], arguments: &Arguments, object: Option<Object>) -> bool {
        let network = self.words.names.network;
        // Without a namespace, another program can get the id of a removed set.
        let is_shared = match words {
            ["s", ..] => !self.semaphores.contains(&arguments.registers[0]),
            _ => name == "ioctl" && words[1].starts_with("SIOCGIF"),
        };
        if is_shared && !network.is_private {
            return false;
        }
        let Some(Object { kind, id }) = object else { return network.has_ipv6 || words.first() != Some(&"AF_INET6") };
        let (descriptor, writes) = (arguments.registers[0] as c_int, WRITES.contains(&name));
        if (writes || WAITS.contains(&name))
            && objects::flags(descriptor) & libc::O_NONBLOCK == 0
            && !words.iter().any(|word| word.contains("MSG_DONTWAIT"))
        {
            return false;
        }
        if kind == Kind::Tcp && (name == "listen" || (name == "connect" && !words[1].contains("unspec"))) {
            let has_listened = *self.listens.entry(id).or_insert(name == "listen");
            if has_listened != (name == "listen") && is_closed(descriptor) {
                return false;
            }
        }
        let (messages, bytes) = self.sent;
        match (name, kind) {
            _ if !kind.is_socket() => true,
            (_, Kind::Udp) if writes => {
                self.sharers_of_ports < 2 && messages < 20 && bytes + arguments.data_len < 80_000
            }
            (_, Kind::UnixDatagrams) if writes => messages < 9 && arguments.data_len < 1_000,
            _ if writes => messages < 14 && arguments.data_len < 1_000,
            ("connect", Kind::Tcp) => {
                let is_chosen = port(descriptor).is_some_and(|port| self.words.names.is_chosen(port));
                self.sharers_of_ports < 2 && (!is_chosen || *self.chosen_client.get_or_insert(id) == id)
            }
            ("setsockopt", Kind::UnixDatagrams | Kind::UnixPackets | Kind::UnixStream) => {
                !["SO_REUSEPORT", "SO_RCVLOWAT"].contains(&words[2])
            }
            ("setsockopt", Kind::Tcp) => words[2] != "SO_RCVLOWAT" || !words[3].starts_with("ints:-"),
            ("getsockopt", Kind::Tcp) if words[2] == "IP_MULTICAST_TTL" => false,
            ("getsockopt", _) => network.is_private || !TUNED.contains(&words[2]),
            _ => true,
        }
    }

    /// Keeps track of a call that has succeeded.
    fn record(
        &mut self,
        slot: Option<usize>,
        name: &str,
        words: &[&str],
        arguments: &Arguments,
        object: Option<Object>,
        result: i64,
    ) {
        let registers = &arguments.registers;
        let kind = Kind::created(name, words).or(object.map(|object| object.kind));
        self.has_network |= matches!(kind, Some(Kind::Tcp | Kind::Udp));
        let id = object.filter(|_| !name.starts_with("accept")).map_or(self.calls, |object| object.id);
        for (slot, descriptor) in arguments.pair().into_iter().chain(slot.map(|slot| (slot, result as c_int))) {
            self.words.slots[slot] = descriptor;
            self.open.insert(descriptor, Object { kind: kind.expect("a new descriptor has a kind"), id });
        }
        if words.iter().any(|word| word.contains("SCM_RIGHTS")) {
            self.passed.extend(self.open.iter().map(|(descriptor, object)| (objects::name(*descriptor), *object)));
        }
        for (descriptor, slot) in
            arguments.rights().into_iter().zip(["g", "h"].into_iter().filter_map(Words::slot).cycle())
        {
            self.words.slots[slot] = descriptor as c_int;
            self.open.insert(descriptor as c_int, self.passed[&objects::name(descriptor as c_int)]);
        }
        match name {
            "semget" => {
                self.words.ids.insert("s".into(), result);
                self.semaphores.push(result);
            }
            "semctl" if words[2] == "IPC_RMID" => self.semaphores.retain(|id| *id != registers[0]),
            "timer_create" => {
                self.words.ids.extend(arguments.id().map(|id| (words[2].replace("id:", ""), id)));
                self.timers.extend(arguments.id());
            }
            "timer_settime" => drop(self.versions.started.insert(registers[0])),
            "accept" | "accept4" => drop(self.listens.insert(id, false)),
            "close" => drop(self.open.remove(&(registers[0] as c_int))),
            "close_range" if registers[2] == 0 => {
                self.open.retain(|open, _| !(registers[0]..=registers[1]).contains(&i64::from(*open)));
            }
            "setsockopt" if words[2] == "SO_REUSEPORT" => self.sharers_of_ports += 1,
            "bind" if words[1].starts_with("at:/") => {
                self.paths.extend(words[1][3..].split('~').next().map(|name| self.words.names.path(name)));
            }
            _ if WRITES.contains(&name) && kind.is_some_and(Kind::is_socket) => {
                let messages = if name == "sendmmsg" { result as usize } else { 1 };
                self.sent = (self.sent.0 + messages, self.sent.1 + arguments.data_len);
            }
            _ => {}
        }
    }

    fn streams(&self) -> Vec<c_int> {
        self.open.iter().filter(|(_, object)| object.kind == Kind::Tcp).map(|(descriptor, _)| *descriptor).collect()
    }
}

impl Drop for Interpreter<'_> {
    fn drop(&mut self) {
        self.semaphores.iter().for_each(|id| _ = call(libc::SYS_semctl, &[*id, 0, libc::IPC_RMID.into()]));
        self.timers.iter().for_each(|id| _ = call(libc::SYS_timer_delete, &[*id]));
        self.streams().into_iter().for_each(|stream| self.machine.discard(stream));
        // Errors here follow from a difference that the sequence has already shown.
        for descriptor in self.open.keys() {
            let _ = call(libc::SYS_close, &[(*descriptor).into()]);
        }
        for path in &self.paths {
            let _ = fs::remove_file(path);
        }
        limit_descriptors(self.words.base as u64 + 200);
    }
}
