//! The built-in clients of scenario files.
//!
//! **Use the key `clients.url` of a scenario file, not this crate.** It has no stable interface.
//!
//! A built-in client is an ordinary blocking program. It runs on the simulated Linux of a client's machine, reads one operation a line from
//! stdin, and prints one answer for each, as the client of a user does.
//!
//! It never sends an operation again that may have taken effect. In doubt, its answer is unknown.
//!
//! # Map
//!
//! | module | holds |
//! |---|---|
//! | here | the program |
//! | `redis`, `postgres`, `http` | one protocol each, with its rules for errors |
//! | `probe` | the protocol of an unknown port, for `squall init` |
//! | `poller` | the default traffic of a Compose file |
//! | `recording` | the replay of a HAR file |
//! | `cookies` | the cookies of those two |
//! | `url` | the value of `clients.url` |
//! | `operation` | the operations of all models, and their results |
//! | `bulk` | the large values and bulk transactions beside an operation |
//! | `visit` | the request that shows whether one server works |
//! | `servers` | the choice of a server |
//! | `link` | a connection with a deadline and a limit for its answers |
//! | `failure` | why an operation has no result |
//! | `scripted` | a server for tests |

#![expect(missing_docs, reason = "only other crates of Squall use these names")]

mod bulk;
mod cookies;
mod failure;
pub mod http;
mod link;
mod operation;
pub mod poller;
pub mod postgres;
mod probe;
pub mod recording;
pub mod redis;
#[cfg(test)]
mod scripted;
mod servers;
mod url;
mod visit;

use std::io::{self, BufRead, Write};
use std::thread;
use std::time::Duration;

use serde::{Deserialize, Serialize};

pub use self::bulk::Bulk;
pub use self::failure::Failure;
use self::link::Deadline;
pub use self::link::Server;
pub use self::operation::{MAP_KEYS, Model};
use self::operation::{Operation, Output};
pub use self::probe::Dialect;
use self::servers::Servers;
pub use self::url::{Host, Scheme, Url, UrlError};
pub use self::visit::{Duty, LEAVE, Visit};

/// The time between two tries of the preparation.
const RETRY: Duration = Duration::from_millis(250);

/// A preparation prints this line if it has used [`redis::Settings::key_suffix`].
pub const SHARDED: &str = "the service is a cluster with shards";

/// What the machine of a client runs.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub enum Program {
    Client(Box<Job>),
    Poller(poller::Poller),
    Replay(recording::Recording),
}

/// What one client needs to know.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct Job {
    pub task: Task,
    pub protocol: Protocol,
    pub model: Model,
    /// At least one.
    pub servers: Vec<Server>,
    /// The harness waits this long for an answer.
    pub timeout: Duration,
}

#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub enum Task {
    /// Tries to prepare the service until it succeeds, and prints the [`Failure`] of each try.
    Prepare,
    /// Carries out the operations on stdin.
    Work,
}

#[derive(Clone, Debug, Serialize, Deserialize)]
pub enum Protocol {
    Redis(redis::Settings),
    Postgres(postgres::Settings),
    Http(http::Settings),
    /// The client only prints the [`Dialect`] of each server.
    Unknown,
}

/// The client of one protocol. It connects when it needs to, and gives up a connection whose state it does not know.
trait Client {
    /// Shows that a server speaks the protocol and accepts the credentials, and creates what the model needs. It must be idempotent.
    fn prepare(&mut self, deadline: Deadline) -> Result<(), Failure>;

    fn call(&mut self, operation: &Operation<'_>, deadline: Deadline) -> Result<Output, Failure>;

    /// Carries out a write, and stores bulk data too. HTTP has only the templates of its user.
    fn call_with(&mut self, _: Bulk, operation: &Operation<'_>, deadline: Deadline) -> Result<Output, Failure> {
        self.call(operation, deadline)
    }

    /// Whether the preparation has found shards.
    fn is_sharded(&self) -> bool {
        false
    }

    /// Reads or writes as an operation would, but leaves the data of the model as they are.
    fn visit(&mut self, duty: Duty, deadline: Deadline) -> Result<(), Failure>;
}

impl Program {
    pub fn run(self) -> io::Result<()> {
        match self {
            Program::Client(job) => job.run(),
            Program::Poller(poller) => poller.run(),
            Program::Replay(recording) => recording.replay(),
        }
    }
}

impl Job {
    /// Runs the program. The work ends only with stdin.
    pub fn run(self) -> io::Result<()> {
        let servers = Servers::new(self.servers.clone());
        // The harness restarts a client that is late, and its error would be lost.
        let patience = self.timeout - self.timeout / 10;
        match (&self.protocol, self.task) {
            (Protocol::Unknown, _) => probe::run(servers.all()),
            (_, Task::Prepare) => prepare(&mut *self.client(servers), patience),
            (_, Task::Work) => self.work(servers, patience),
        }
    }

    fn client(&self, servers: Servers) -> Box<dyn Client> {
        match self.protocol.clone() {
            Protocol::Redis(settings) => Box::new(redis::Redis::new(settings, self.model, servers)),
            Protocol::Postgres(settings) => Box::new(postgres::Postgres::new(settings, self.model, servers)),
            Protocol::Http(settings) => Box::new(http::Http::new(settings, self.model, servers)),
            Protocol::Unknown => unreachable!("the probe is no client"),
        }
    }

    fn work(&self, servers: Servers, patience: Duration) -> io::Result<()> {
        let mut client = self.client(servers);
        for line in io::stdin().lock().lines() {
            let line = line?;
            let visit = Visit::parse(&line);
            // A server that takes one connection at a time would let a visit wait for an idle one.
            if visit.is_some() || line == LEAVE {
                client = self.client(Servers::new(self.servers.clone()));
            }
            if let Some(Visit { duty, server }) = visit {
                let mut visitor = self.client(Servers::pinned(self.servers.clone(), server));
                print(Visit::answer(visitor.visit(duty, Deadline::after(patience))))?;
            } else if line != LEAVE {
                let ((bulk, line), deadline) = (Bulk::split(&line), Deadline::after(patience));
                let operation = Operation::parse(self.model, line).expect("the harness writes operations of the model");
                let result = match bulk {
                    Some(bulk) => client.call_with(bulk, &operation, deadline),
                    None => client.call(&operation, deadline),
                };
                let result = result.and_then(|it| it.line(self.model));
                print(result.unwrap_or_else(|failure| failure.of_operation().to_string()))?;
            }
        }
        Ok(())
    }
}

fn prepare(client: &mut dyn Client, patience: Duration) -> io::Result<()> {
    while let Err(failure) = client.prepare(Deadline::after(patience)) {
        print(failure.to_string())?;
        pause(RETRY);
    }
    if client.is_sharded() { print(SHARDED.into()) } else { Ok(()) }
}

fn print(line: String) -> io::Result<()> {
    io::stdout().write_all((line + "\n").as_bytes())
}

#[expect(clippy::disallowed_methods, reason = "the simulated Linux answers")]
fn pause(time: Duration) {
    thread::sleep(time);
}

/// Returns a number below `end`. A generator in this process would repeat itself in all seeds that share a boot.
fn random_below(end: usize) -> usize {
    getrandom::u32().expect("Linux has random numbers") as usize % end
}
