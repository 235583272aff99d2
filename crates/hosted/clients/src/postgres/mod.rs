//! The client for PostgreSQL.
//!
//! Each operation is a transaction whose `COMMIT` travels alone. So each failure before it is definite, even a timeout.
//!
//! | module | holds |
//! |---|---|
//! | here | the settings, and the choice of a connection |
//! | `tables` | the SQL of the models |
//! | `transaction` | the begin and the end of a transaction |
//! | `session` | the messages of a connection |
//! | `login` | the start of a connection |
//! | `report` | errors and warnings, and their meaning |

mod login;
mod report;
mod session;
mod tables;
#[cfg(test)]
mod tests;
mod transaction;

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

use self::login::Login;
use self::report::Error;
use self::session::Session;
use self::tables::Table;
use self::transaction::Transaction;
use super::link::{Deadline, Link};
use super::operation::{Operation, Output};
use super::{Bulk, Client, Duty, Failure, Model, Servers, Url, UrlError};

#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct Settings {
    login: Login,
    /// None leaves it to the server.
    isolation: Option<Isolation>,
}

/// The levels of SQL.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub enum Isolation {
    ReadCommitted,
    RepeatableRead,
    Serializable,
}

impl Settings {
    pub fn new(url: &Url, isolation: Option<Isolation>) -> Result<Settings, UrlError> {
        let user = url.user.clone().unwrap_or_else(|| "postgres".into());
        let database = match &url.path[..] {
            [] => user.clone(),
            [database] => database.clone(),
            _ => return Err(UrlError::Expected("only the name of a database behind the hosts")),
        };
        Ok(Settings { login: Login { user, password: url.password.clone(), database }, isolation })
    }
}

pub(super) struct Postgres {
    settings: Settings,
    model: Model,
    servers: Servers,
    /// An idle connection to a server that accepts writes.
    primary: Option<Session>,
    /// Idle connections for the reads of one replica, by its name.
    replicas: BTreeMap<String, Session>,
}

impl Postgres {
    pub(super) fn new(settings: Settings, model: Model, servers: Servers) -> Postgres {
        Postgres { settings, model, servers, primary: None, replicas: BTreeMap::new() }
    }

    fn transact<T>(
        &mut self,
        deadline: Deadline,
        statements: impl FnOnce(&mut Transaction<'_>) -> Result<T, Error>,
    ) -> Result<T, Error> {
        let mut session = match self.primary.take().and_then(|session| session.resume(deadline)) {
            Some(session) => session,
            None => self.find_primary(deadline)?,
        };
        let result = Transaction::run(&mut session, self.settings.isolation, deadline, statements);
        let result = result.map_err(|error| session.excuse(error));
        // After an error other than a conflict, the next server may be the better one.
        if result.as_ref().err().is_none_or(Error::is_conflict) && session.make_idle() {
            self.primary = Some(session);
        }
        result
    }

    fn find_primary(&mut self, deadline: Deadline) -> Result<Session, Failure> {
        let login = &self.settings.login;
        let greet = |link| {
            let mut session = login.open(link)?;
            transaction::demand_writable(&mut session)?;
            Ok(session)
        };
        self.servers.find(deadline, |link| greet(link).map_err(Error::into_failure))
    }

    fn read_replica(&mut self, name: &str, deadline: Deadline) -> Result<Output, Error> {
        let mut session = match self.replicas.remove(name).and_then(|session| session.resume(deadline)) {
            Some(session) => session,
            None => self.settings.login.open(Link::open(self.servers.named(name), deadline)?)?,
        };
        let elements = tables::read_replica(&mut session).map_err(|error| session.excuse(error))?;
        if session.make_idle() {
            self.replicas.insert(name.to_owned(), session);
        }
        Ok(elements)
    }
}

impl Client for Postgres {
    fn prepare(&mut self, deadline: Deadline) -> Result<(), Failure> {
        let table = Table::of(self.model);
        // Some relatives of PostgreSQL cannot change a schema and its data in one transaction.
        for table in [Table::BULK, table] {
            self.transact(deadline, |transaction| table.create(transaction)).map_err(Error::of_preparation)?;
        }
        self.transact(deadline, |transaction| table.reset(transaction)).map_err(Error::of_preparation)
    }

    fn visit(&mut self, duty: Duty, deadline: Deadline) -> Result<(), Failure> {
        let verb = if duty == Duty::Reads { "SELECT id" } else { "DELETE" };
        let sql = format!("{verb} FROM {} WHERE false", Table::of(self.model).name);
        self.transact(deadline, |transaction| transaction.execute(&sql, &[]).map(drop)).map_err(Error::into_failure)
    }

    fn call(&mut self, operation: &Operation<'_>, deadline: Deadline) -> Result<Output, Failure> {
        let result = match operation {
            Operation::ElementsAt(name) => self.read_replica(name, deadline),
            _ => self.transact(deadline, |transaction| tables::carry_out(operation, transaction)),
        };
        result.map_err(|error| error.of_operation(Table::of(self.model).name))
    }

    fn call_with(&mut self, bulk: Bulk, operation: &Operation<'_>, deadline: Deadline) -> Result<Output, Failure> {
        let mut table = Table::of(self.model).name;
        let result = self.transact(deadline, |transaction| {
            let output = tables::carry_out(operation, transaction)?;
            table = Table::BULK.name;
            tables::store_bulk(bulk, transaction).map(|()| output)
        });
        result.map_err(|error| error.of_operation(table))
    }
}
