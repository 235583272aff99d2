//! The client for Redis and its relatives: alone, with replicas, behind Sentinels, or as a cluster.
//!
//! | module | holds |
//! |---|---|
//! | here | the settings, and the way of an operation to its server |
//! | `commands` | the commands for each operation |
//! | `connection` | the login, the check of the role, and transactions |
//! | `discovery` | the servers that a Sentinel or a redirection names |
//! | `errors` | which errors leave no effect |
//! | `resp` | the wire format |

mod commands;
mod connection;
mod discovery;
mod errors;
mod resp;
#[cfg(test)]
mod tests;

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

use self::commands::{Consumer, OWN_NUMBER};
use self::connection::{Connection, Proof};
use self::errors::Setback;
use self::resp::Reply;
use super::link::{Deadline, Link};
use super::operation::{Operation, Output, REGISTER};
use super::{Bulk, Client, Duty, Failure, Model, Scheme, Server, Servers, Url, UrlError};

/// The limit for the redirections and conflicts of one operation. Two nodes of a cluster can name each other for a while.
const TRIES_MAX: usize = 6;

#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct Settings {
    user: Option<String>,
    password: Option<String>,
    database: u32,
    /// The name of the primary, if the servers of the URL are Sentinels.
    monitored: Option<String>,
    /// Whether a message should rather get lost than arrive twice.
    pub delivers_at_most_once: bool,
    /// Unless it is 0, each key ends with this number. A preparation uses it only in a cluster, so that seeds reach all shards.
    pub key_suffix: u64,
}

impl Settings {
    pub fn new(url: &Url) -> Result<Settings, UrlError> {
        let (monitored, rest, expected) = match (url.scheme, &url.path[..]) {
            (Scheme::Sentinel, [name, rest @ ..]) => {
                (Some(name.clone()), rest, "at most the number of a database behind the name of the primary")
            }
            (Scheme::Sentinel, []) => {
                return Err(UrlError::Expected("the name of the primary, as in \"redis+sentinel://db/main\""));
            }
            (_, path) => (None, path, "at most the number of a database behind the hosts, as in \"redis://db/1\""),
        };
        let database = match rest {
            [] => Some(0),
            [number] => number.parse().ok(),
            _ => None,
        };
        Ok(Settings {
            user: url.user.clone(),
            password: url.password.clone(),
            database: database.ok_or(UrlError::Expected(expected))?,
            monitored,
            delivers_at_most_once: false,
            key_suffix: 0,
        })
    }
}

pub(super) struct Redis {
    settings: Settings,
    model: Model,
    servers: Servers,
    consumer: Consumer,
    /// The connection to a server of the URL, or to the primary that a Sentinel has named.
    home: Option<Connection>,
    /// The connection for each key that a cluster has redirected. A model has few keys, so the client needs no map of the slots.
    moved: BTreeMap<String, Connection>,
    /// The suffix that the keys have now.
    key_suffix: u64,
}

/// Where a connection belongs after its operation.
enum Place {
    Home,
    Moved,
    Nowhere,
}

impl Redis {
    pub(super) fn new(settings: Settings, model: Model, servers: Servers) -> Redis {
        let consumer =
            if settings.delivers_at_most_once { Consumer::AtMostOnce } else { Consumer::AtLeastOnce(BTreeMap::new()) };
        Redis {
            key_suffix: settings.key_suffix,
            settings,
            model,
            servers,
            consumer,
            home: None,
            moved: BTreeMap::new(),
        }
    }

    /// Each new connection asks a Sentinel again, and checks the role, as the guidelines for clients of Sentinel demand.
    fn find_primary(&mut self, key: &str, deadline: Deadline) -> Result<Connection, Failure> {
        let (settings, known) = (&self.settings, self.servers.all().to_vec());
        self.servers.find(deadline, |mut link| {
            if let Some(name) = &settings.monitored {
                link = Link::open(&discovery::primary(link, name, settings, &known)?, deadline)?;
            }
            let (server, has_peers) = (link.server().clone(), known.len() > 1 || settings.monitored.is_some());
            match Connection::open(link, settings)?.expect_primary(key, has_peers) {
                Err(failure) if failure.is_hang_up() => {
                    Connection::open(Link::open(&server, deadline)?, settings)?.expect_writable()
                }
                result => result,
            }
        })
    }

    fn key_of(&self, operation: &Operation<'_>) -> String {
        let key = commands::key_of(operation);
        if self.key_suffix == 0 { key } else { format!("{key}:{}", self.key_suffix) }
    }

    fn first_read(&self) -> Operation<'static> {
        match self.model {
            Model::Counter => Operation::Count,
            Model::Set | Model::Replicated => Operation::Elements,
            Model::Map => Operation::Get { key: self.model.keys()[0] },
            _ => Operation::Get { key: REGISTER },
        }
    }

    /// The checker would take data from before the first operation for an invention of the service.
    fn expect_nothing(&mut self, read: &Operation<'_>, deadline: Deadline) -> Result<(), Failure> {
        let is_empty = match self.call(read, deadline) {
            Ok(Output::Numbers(elements)) => elements.is_empty(),
            Ok(output) => matches!(output, Output::Text(None) | Output::Number(0)),
            Err(Failure::Garbage(text)) if text.contains("WRONGTYPE") || text.ends_with(OWN_NUMBER) => false,
            Err(failure) => return Err(failure),
        };
        let key = self.key_of(read);
        let text = format!("the service has data at the key `{key}`: expected none before the first operation");
        if is_empty { Ok(()) } else { Err(Failure::Denied(text)) }
    }

    /// A user who may only read would fail the recovery of a correct server. The write goes to a key that no operation has.
    fn expect_permission(&self, connection: &mut Connection) -> Result<(), Failure> {
        let command = match self.model {
            Model::Counter => "INCRBY",
            Model::Set | Model::Replicated => "SADD",
            Model::Messages => "RPUSH",
            _ => "SET",
        };
        match connection.ask(&[command, "squall:trial", "0"])? {
            Reply::Error(error) if errors::code(&error) == "NOPERM" => {
                Err(errors::failure(connection.link().server(), &error))
            }
            _ => Ok(()),
        }
    }

    fn connect(&self, server: &Server, deadline: Deadline) -> Result<Connection, Failure> {
        Connection::open(Link::open(server, deadline)?, &self.settings)
    }

    /// Returns the connection for the first try of an operation.
    fn route(
        &mut self,
        operation: &Operation<'_>,
        key: &str,
        deadline: Deadline,
    ) -> Result<(Connection, Place), Failure> {
        if let Operation::ElementsAt(name) = operation {
            return Ok((self.connect(self.servers.named(name), deadline)?, Place::Nowhere));
        }
        if let Some(connection) = self.moved.remove(key).and_then(|it| it.begin(deadline)) {
            return Ok((connection, Place::Moved));
        }
        let home = self.home.take().and_then(|it| it.begin(deadline));
        Ok((home.map_or_else(|| self.find_primary(key, deadline), Ok)?, Place::Home))
    }

    /// A node of a cluster redirects what it must not answer, so its role does not matter.
    fn follow(&self, endpoint: &str, source: &Server, deadline: Deadline) -> Result<Connection, Failure> {
        let server = discovery::server(endpoint, source, self.servers.all())?;
        self.connect(&server, deadline).map_err(Failure::before_sending)
    }
}

impl Client for Redis {
    fn prepare(&mut self, deadline: Deadline) -> Result<(), Failure> {
        // A server that takes one connection at a time would let this try wait for that of the last one.
        self.home = None;
        let read = self.first_read();
        let mut connection = self.find_primary(&self.key_of(&read), deadline)?;
        let may_be_cluster = match self.model {
            Model::Replicated => connection.proof != Proof::Write,
            _ => connection.proof == Proof::Role && self.settings.key_suffix > 0,
        };
        let is_cluster = may_be_cluster && !matches!(connection.ask(&["CLUSTER", "INFO"])?, Reply::Error(_));
        self.key_suffix = if is_cluster { self.settings.key_suffix } else { 0 };
        if is_cluster && self.model == Model::Replicated {
            return Err(Failure::Denied(format!(
                "{} is part of a cluster, where only some nodes have a key: expected a model other than `replicated`",
                connection.link().server()
            )));
        }
        if self.settings.user.is_some() {
            self.expect_permission(&mut connection)?;
        }
        self.home = Some(connection);
        match self.model {
            Model::Messages => self.call(&read, deadline).map(drop),
            Model::Map => {
                self.model.keys().iter().try_for_each(|key| self.expect_nothing(&Operation::Get { key }, deadline))
            }
            _ => self.expect_nothing(&read, deadline),
        }
    }

    fn visit(&mut self, duty: Duty, deadline: Deadline) -> Result<(), Failure> {
        let read = self.first_read();
        // No client creates this key. The braces give it the shard of the model's data.
        let key = format!("squall:visit{{{}}}", self.key_of(&read));
        match duty {
            Duty::Reads => self.call(&read, deadline).map(drop),
            _ => self.carry_out(&Operation::Delete { key: &key }, key.clone(), None, deadline).map(drop),
        }
    }

    fn call(&mut self, operation: &Operation<'_>, deadline: Deadline) -> Result<Output, Failure> {
        self.carry_out(operation, self.key_of(operation), None, deadline)
    }

    fn call_with(&mut self, bulk: Bulk, operation: &Operation<'_>, deadline: Deadline) -> Result<Output, Failure> {
        self.carry_out(operation, self.key_of(operation), Some(bulk), deadline)
    }

    fn is_sharded(&self) -> bool {
        self.key_suffix > 0
    }
}

impl Redis {
    fn carry_out(
        &mut self,
        operation: &Operation<'_>,
        key: String,
        bulk: Option<Bulk>,
        deadline: Deadline,
    ) -> Result<Output, Failure> {
        let (mut connection, mut place) = self.route(operation, &key, deadline).map_err(Failure::before_sending)?;
        for _ in 0..TRIES_MAX {
            let stored = bulk.map_or(Ok(()), |bulk| commands::store_bulk(bulk, &key, &mut connection));
            match stored.and_then(|()| commands::carry_out(operation, &key, &mut self.consumer, &mut connection)) {
                Ok(output) => {
                    match place {
                        Place::Home => self.home = Some(connection),
                        Place::Moved => drop(self.moved.insert(key, connection)),
                        Place::Nowhere => {}
                    }
                    return Ok(output);
                }
                Err(Setback::Failed(failure)) => return Err(failure),
                Err(Setback::Conflict) => {}
                Err(Setback::Moved(endpoint) | Setback::Ask(endpoint))
                    if matches!(operation, Operation::ElementsAt(_)) =>
                {
                    return Err(Failure::Rejected(format!("{} redirected to {endpoint}", connection.link().server())));
                }
                Err(Setback::Moved(endpoint)) => {
                    (connection, place) = (self.follow(&endpoint, connection.link().server(), deadline)?, Place::Moved);
                }
                Err(Setback::Ask(endpoint)) => {
                    (connection, place) =
                        (self.follow(&endpoint, connection.link().server(), deadline)?, Place::Nowhere);
                    connection.is_asking = true;
                }
            }
        }
        let server = connection.link().server();
        Err(Failure::Rejected(format!("{server} was the last stop of {TRIES_MAX} redirections or conflicts")))
    }
}
