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

use self::commands::Consumer;
use self::connection::Connection;
use self::errors::Setback;
use self::resp::Reply;
use super::link::{Deadline, Link};
use super::operation::{Operation, Output, REGISTER};
use super::{Client, Failure, Model, Scheme, Server, Servers, Url, UrlError};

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
        Redis { settings, model, servers, consumer, home: None, moved: BTreeMap::new() }
    }

    /// Each new connection asks a Sentinel again, and checks the role, as the guidelines for clients of Sentinel demand.
    fn find_primary(&mut self, key: &str, deadline: Deadline) -> Result<Connection, Failure> {
        let (settings, known) = (&self.settings, self.servers.all().to_vec());
        self.servers.find(deadline, |mut link| {
            if let Some(name) = &settings.monitored {
                link = Link::open(&discovery::primary(link, name, settings, &known)?, deadline)?;
            }
            Connection::open(link, settings)?.expect_primary(key, known.len() > 1 || settings.monitored.is_some())
        })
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
        let read = match self.model {
            Model::Counter => Operation::Count,
            Model::Set | Model::Replicated => Operation::Elements,
            _ => Operation::Get { key: REGISTER },
        };
        let mut connection = self.find_primary(&commands::key_of(&read), deadline)?;
        if self.model == Model::Replicated && !matches!(connection.ask(&["CLUSTER", "INFO"])?, Reply::Error(_)) {
            return Err(Failure::Denied(format!(
                "{} is part of a cluster, where only some nodes have a key: expected a model other than `replicated`",
                connection.link().server()
            )));
        }
        self.home = Some(connection);
        self.call(&read, deadline).map(drop)
    }

    fn call(&mut self, operation: &Operation<'_>, deadline: Deadline) -> Result<Output, Failure> {
        let key = commands::key_of(operation);
        let (mut connection, mut place) = self.route(operation, &key, deadline).map_err(Failure::before_sending)?;
        for _ in 0..TRIES_MAX {
            match commands::carry_out(operation, &key, &mut self.consumer, &mut connection) {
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
