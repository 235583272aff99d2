//! A built-in client is an ordinary blocking program. It runs on the simulated Linux of a client's machine, reads one operation a line from
//! stdin, and prints one answer for each, as the client of a user does.
//!
//! It never sends an operation again that may have taken effect. In doubt, its answer is unknown.
//!
//! | module | holds |
//! |---|---|
//! | here | the program |
//! | `redis`, `postgres`, `http` | one protocol each, with its rules for errors |
//! | `probe` | the protocol of an unknown port, for `squall init` |
//! | `poller` | the default traffic of a Compose file |
//! | `url` | the value of `clients.url` |
//! | `operation` | the operations of all models, and their results |
//! | `servers` | the choice of a server |
//! | `link` | a connection with a deadline and a limit for its answers |
//! | `failure` | why an operation has no result |
//! | `scripted` | a server for tests |

mod failure;
pub mod http;
mod link;
mod operation;
pub mod poller;
pub mod postgres;
mod probe;
pub mod redis;
#[cfg(test)]
mod scripted;
mod servers;
mod url;

use std::io::{self, BufRead, Write};
use std::thread;
use std::time::Duration;

use serde::{Deserialize, Serialize};

pub use self::failure::Failure;
use self::link::Deadline;
pub use self::link::Server;
pub use self::operation::Model;
use self::operation::{Operation, Output};
pub use self::probe::Dialect;
use self::servers::Servers;
pub use self::url::{Host, Scheme, Url, UrlError};

/// The time between two tries of the preparation.
const RETRY: Duration = Duration::from_millis(250);

/// What the machine of a client runs.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub enum Program {
    Client(Box<Job>),
    Poller(Vec<Server>),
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
}

impl Program {
    pub fn run(self) -> io::Result<()> {
        match self {
            Program::Client(job) => job.run(),
            Program::Poller(servers) => poller::run(&servers),
        }
    }
}

impl Job {
    /// Runs the program. The work ends only with stdin.
    pub fn run(self) -> io::Result<()> {
        let Job { task, protocol, model, servers, timeout } = self;
        let servers = Servers::new(servers);
        let mut client: Box<dyn Client> = match protocol {
            Protocol::Redis(settings) => Box::new(redis::Redis::new(settings, model, servers)),
            Protocol::Postgres(settings) => Box::new(postgres::Postgres::new(settings, model, servers)),
            Protocol::Http(settings) => Box::new(http::Http::new(settings, model, servers)),
            Protocol::Unknown => return probe::run(servers.all()),
        };
        // The harness restarts a client that is late, and its error would be lost.
        let patience = timeout - timeout / 10;
        match task {
            Task::Prepare => prepare(&mut *client, patience),
            Task::Work => work(&mut *client, model, patience),
        }
    }
}

fn prepare(client: &mut dyn Client, patience: Duration) -> io::Result<()> {
    while let Err(failure) = client.prepare(Deadline::after(patience)) {
        print(failure.to_string())?;
        pause(RETRY);
    }
    Ok(())
}

fn work(client: &mut dyn Client, model: Model, patience: Duration) -> io::Result<()> {
    for line in io::stdin().lock().lines() {
        let line = line?;
        let operation = Operation::parse(model, &line).expect("the harness writes operations of the model");
        let result = client.call(&operation, Deadline::after(patience)).and_then(|output| output.line(model));
        print(result.unwrap_or_else(|failure| failure.of_operation().to_string()))?;
    }
    Ok(())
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
