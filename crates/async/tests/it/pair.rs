//! Runs a server on `n1` and a client on `n2`, with exactly the faults that a test names.

use std::fmt::Debug;
use std::io::{self, Read};
use std::net::{SocketAddr, TcpListener, TcpStream};
use std::thread;
use std::time::{Duration, Instant};

use sim::{AllReturn, CHOICE_PREFIX, Case, Fate, Fault, Hex, Item, Network, NodeId, Target, Time, When};
use socket2::{Domain, Socket, Type};
use squall_async::{ProgramContext, Scenario, blocking_program};

use crate::run::{self, Run};

pub const SERVER: NodeId = NodeId::node(1);
pub const CLIENT: NodeId = NodeId::node(2);

/// The kinds of packets, as their tags number them.
#[derive(Clone, Copy)]
pub enum Kind {
    Datagram = 0,
    Open = 1,
    Accept = 2,
    Consumed = 4,
    Finish = 5,
    Nothing = 6,
    Reset = 7,
}

/// The fact that a program has read a message.
#[derive(Clone, Debug, Hash, serde::Serialize)]
pub struct Received;

impl sim::Fact for Received {
    fn label(&self) -> &'static str {
        "received"
    }
}

/// A case of one hour. Packets take 1 ms, and no choice of the operating system is on.
#[derive(Clone)]
pub struct Pair {
    pub scenario: std::rc::Rc<Scenario>,
    pub case: Case,
}

/// The client starts after 100 ms, and gets the address of port 80 of the server. A node idles once its function has returned.
pub fn pair(
    name: &str,
    server: fn(ProgramContext) -> io::Result<()>,
    client: fn(SocketAddr) -> io::Result<()>,
) -> Pair {
    let main = move |place: ProgramContext| -> io::Result<()> {
        if place.host().name == "n1" {
            server(place)?;
        } else {
            sleep(100);
            client(place.nodes()[0].at(80))?;
        }
        loop {
            thread::park();
        }
    };
    let scenario = blocking_program(name, main).nodes(2..=2).survival(AllReturn).build();
    let mut case = run::calm_case(&scenario);
    (case.unbounded, case.network) = (true, Network::calm(1_000_000..=1_000_000));
    case.knobs.retain(|name, _| !name.starts_with(CHOICE_PREFIX) && name != "sim.service_ns");
    case.plan.heal.at_ns = at(3_600_000);
    Pair { scenario: scenario.into(), case }
}

fn at(millis: u64) -> Time {
    Time::from_nanos(millis * 1_000_000)
}

impl Pair {
    /// Adds an item to the plan.
    pub fn with(mut self, when: When, target: Target, fault: Fault, lasts_ms: Option<u64>) -> Pair {
        let (id, lasts_ns) = (self.case.plan.items.len() as u32, lasts_ms.map(|millis| at(millis).as_nanos()));
        self.case.plan.items.push(Item::new(when, fault, target).lasting_ns(lasts_ns).with_id(id));
        self
    }

    /// Strikes the server.
    pub fn strike(self, fault: Fault, at_ms: u64, lasts_ms: Option<u64>) -> Pair {
        self.with(When::at(at(at_ms)), Target::Node(SERVER), fault, lasts_ms)
    }

    /// Decides about one packet of port 80.
    pub fn fate(self, from: NodeId, kind: Kind, occurrence: u32, fate: Fate) -> Pair {
        let to = if from == SERVER { CLIENT } else { SERVER };
        let tag = Hex((kind as u64) << 32 | 80 << 1 | u64::from(from == CLIENT));
        self.with(When::at(at(0)), Target::Message { from, to, tag, occurrence }, Fault::Message(fate), None)
    }

    /// Loses the first packet of a kind.
    pub fn lose(self, from: NodeId, kind: Kind) -> Pair {
        self.fate(from, kind, 0, Fate::Lose)
    }

    pub fn knob(mut self, name: &str, value: u64) -> Pair {
        self.case.knobs.insert(name.into(), value);
        self
    }

    #[track_caller]
    pub fn run(&self) -> Run {
        let run = run::case(&self.scenario, &self.case);
        run.assert_passed();
        run
    }

    #[track_caller]
    pub fn prints(&self, expected: &[&str]) {
        assert_eq!(self.run().lines, expected);
    }
}

pub fn sleep(millis: u64) {
    thread::sleep(Duration::from_millis(millis));
}

/// Prints the result of a call, and its time in whole seconds.
pub fn show<T: Debug>(what: &str, call: impl FnOnce() -> io::Result<T>) {
    let start = Instant::now();
    let result = call().map_err(|error| error.kind());
    // A timer of the kernel may have started just before the call.
    println!("{what}: {result:?} after {} s", (start.elapsed() + Duration::from_millis(10)).as_secs());
}

pub fn socket() -> io::Result<Socket> {
    Socket::new(Domain::IPV4, Type::STREAM, None)
}

pub fn listen() -> io::Result<TcpListener> {
    TcpListener::bind("0.0.0.0:80")
}

pub fn accept() -> io::Result<TcpStream> {
    Ok(listen()?.accept()?.0)
}

/// Accepts all connections, and neither reads nor closes them.
pub fn hold(_: ProgramContext) -> io::Result<()> {
    listen()?.incoming().collect::<io::Result<Vec<_>>>().map(drop)
}

/// Returns the number of bytes before the end.
pub fn drain(mut stream: impl Read) -> io::Result<usize> {
    stream.read_to_end(&mut Vec::new())
}
