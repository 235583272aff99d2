//! The login, and the three ways to send commands: a read, a write and a swap.

use wire::resp;

use super::Settings;
use super::errors::{self, Setback};
use super::resp::Reply;
use crate::Failure;
use crate::failure::REPLICA;
use crate::link::{Deadline, Link};

/// A write without an effect, since no client creates this key.
const EMPTY_WRITE: &[&str] = &["DEL", "squall:role"];

/// How a connection shows that its server is a primary.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Proof {
    /// A proxy lacks `ROLE`, and a user may lack the permission.
    None,
    Role,
    /// Twemproxy closes the connection at a command that it lacks. So does a replica that crashes, but that refuses [`EMPTY_WRITE`].
    Write,
}

/// After a setback other than a conflict, it may have unread replies or an open transaction. So its owner must drop it.
pub(super) struct Connection {
    link: Link,
    pub(super) proof: Proof,
    /// Whether it follows an `ASK`.
    pub(super) is_asking: bool,
}

impl Connection {
    pub(super) fn new(link: Link) -> Connection {
        Connection { link, proof: Proof::None, is_asking: false }
    }

    /// Logs in, and selects the database.
    pub(super) fn open(link: Link, settings: &Settings) -> Result<Connection, Failure> {
        let mut connection = Connection::new(link);
        connection.log_in(settings)?;
        if settings.database != 0 {
            connection.demand(&["SELECT", &settings.database.to_string()])?;
        }
        Ok(connection)
    }

    pub(super) fn log_in(&mut self, settings: &Settings) -> Result<(), Failure> {
        match (settings.user.as_deref(), settings.password.as_deref()) {
            (None, None) => Ok(()),
            (None, Some(password)) => self.demand(&["AUTH", password]),
            (Some(user), password) => self.demand(&["AUTH", user, password.unwrap_or("")]),
        }
    }

    /// Accepts a primary, and a replica that redirects this key. If the server has no peers, it may hide its role.
    pub(super) fn expect_primary(mut self, key: &str, has_peers: bool) -> Result<Connection, Failure> {
        match self.ask(&["ROLE"])? {
            Reply::Error(error) if errors::is_generic(&error) => return Ok(self),
            Reply::Error(error) if errors::code(&error) == "NOPERM" && !has_peers => return Ok(self),
            role if self.is_primary(&role)? => {}
            _ => match self.ask(&["GET", key])? {
                Reply::Error(error) if errors::code(&error) == "MOVED" => {}
                _ => return Err(self.replica()),
            },
        }
        Ok(Connection { proof: Proof::Role, ..self })
    }

    /// Accepts a server that takes a write. The error of a proxy for the shard of that key says nothing about the others.
    pub(super) fn expect_writable(mut self) -> Result<Connection, Failure> {
        match self.ask(EMPTY_WRITE)? {
            Reply::Integer(_) => {}
            Reply::Error(error) if errors::is_generic(&error) => {}
            Reply::Error(error) if errors::code(&error) == "READONLY" => return Err(self.replica()),
            reply => return Err(self.unexpected(&reply, "an integer")),
        }
        Ok(Connection { proof: Proof::Write, ..self })
    }

    /// Begins the next operation. Returns none if the server has closed the connection.
    pub(super) fn begin(self, deadline: Deadline) -> Option<Connection> {
        Some(Connection { link: self.link.begin(deadline)?, ..self })
    }

    /// Returns the reply to a command without a key, even if it is an error.
    pub(super) fn ask(&mut self, command: &[&str]) -> Result<Reply, Failure> {
        self.link.send(&resp::command(command))?;
        Reply::read(&mut self.link)
    }

    /// Returns the replies to commands whose effect, if any, is not that of the operation.
    ///
    /// The proof of the role goes first, in the same request. A connection outlives `REPLICAOF`, and a replica would answer with old data.
    pub(super) fn read(&mut self, commands: &[&[&str]]) -> Result<Vec<Reply>, Setback> {
        let mut read = || {
            let proof: &[&[&str]] = match self.proof {
                Proof::None => &[],
                Proof::Role => &[&["ROLE"]],
                Proof::Write => &[EMPTY_WRITE],
            };
            self.send(&[proof, commands].concat())?;
            if self.proof == Proof::Write
                && let Reply::Error(error) = Reply::read(&mut self.link)?
                && errors::code(&error) == "READONLY"
            {
                return Err(self.replica().into());
            }
            let role = (self.proof == Proof::Role).then(|| self.receive()).transpose()?;
            // A replica of a cluster names its primary here.
            let replies = commands.iter().map(|_| self.receive()).collect::<Result<_, _>>()?;
            match role {
                Some(role) if !self.is_primary(&role)? => Err(self.replica().into()),
                _ => Ok(replies),
            }
        };
        read().map_err(Setback::without_effect)
    }

    pub(super) fn write(&mut self, command: &[&str]) -> Result<Reply, Setback> {
        self.send(&[command])?;
        self.receive()
    }

    /// Sets a key if it has this value. Unlike a script, a transaction works where Lua is off.
    ///
    /// `SET` waits for the reply to `MULTI`. If the server refused that, it would carry out `SET` without a condition.
    pub(super) fn swap(&mut self, key: &str, from: &str, to: &str) -> Result<bool, Setback> {
        let replies = self.read(&[&["WATCH", key], &["GET", key], &["MULTI"]])?;
        self.expect_ok(&replies[0]).and_then(|()| self.expect_ok(&replies[2]))?;
        if self.text(&replies[1])?.as_deref() != Some(from) {
            // An open transaction would swallow the next operation.
            let reply = self.ask(&["DISCARD"]).map_err(Failure::before_sending)?;
            return Ok(self.expect_ok(&reply).map(|()| false).map_err(Failure::before_sending)?);
        }
        // The `ASKING` before `MULTI` lasts for the whole transaction.
        self.link.send(&[resp::command(&["SET", key, to]), resp::command(&["EXEC"])].concat())?;
        match (Reply::read(&mut self.link)?, Reply::read(&mut self.link)?) {
            (Reply::Error(cause), Reply::Error(error)) if errors::code(&error) == "EXECABORT" => {
                Err(Setback::of_error(self.link.server(), &cause).without_effect())
            }
            (_, Reply::Error(error)) => Err(Setback::of_error(self.link.server(), &error)),
            (_, Reply::Nil) => Err(Setback::Conflict),
            (_, Reply::Array(results)) if results.len() == 1 => Ok(self.expect_ok(&results[0]).map(|()| true)?),
            (_, other) => Err(self.unexpected(&other, "the result of one command").into()),
        }
    }

    pub(super) fn expect_ok(&self, reply: &Reply) -> Result<(), Failure> {
        if reply.text() == Some("OK") { Ok(()) } else { Err(self.unexpected(reply, "OK")) }
    }

    pub(super) fn text(&self, reply: &Reply) -> Result<Option<String>, Failure> {
        match (reply, reply.text()) {
            (Reply::Nil, _) => Ok(None),
            (_, Some(text)) => Ok(Some(text.into())),
            _ => Err(self.unexpected(reply, "a text that a client has written")),
        }
    }

    /// Returns the failure for an error, or for a reply that the command cannot have.
    pub(super) fn unexpected(&self, reply: &Reply, expected: &str) -> Failure {
        match reply {
            Reply::Error(error) => errors::failure(self.link.server(), error),
            _ => Failure::Garbage(format!("{} answered {reply}: expected {expected}", self.link.server())),
        }
    }

    pub(super) fn link(&self) -> &Link {
        &self.link
    }

    /// Sends a command whose arguments come from the URL.
    fn demand(&mut self, command: &[&str]) -> Result<(), Failure> {
        match self.ask(command)? {
            Reply::Error(error) if errors::is_generic(&error) => {
                Err(Failure::Denied(errors::answered(self.link.server(), &error)))
            }
            reply => self.expect_ok(&reply),
        }
    }

    /// `ASKING` lasts for one command.
    fn send(&mut self, commands: &[&[&str]]) -> Result<(), Failure> {
        let mut bytes = Vec::new();
        for command in commands {
            if self.is_asking {
                bytes.extend(resp::command(&["ASKING"]));
            }
            bytes.extend(resp::command(command));
        }
        self.link.send(&bytes)
    }

    fn receive(&mut self) -> Result<Reply, Setback> {
        // An error for `ASKING` does not tell what becomes of the command behind it.
        if self.is_asking {
            Reply::read(&mut self.link)?;
        }
        match Reply::read(&mut self.link)? {
            Reply::Error(error) => Err(Setback::of_error(self.link.server(), &error)),
            reply => Ok(reply),
        }
    }

    fn is_primary(&self, role: &Reply) -> Result<bool, Failure> {
        let word = if let Reply::Array(items) = role { items.first().and_then(Reply::text) } else { None };
        match word {
            // Each active replica of KeyDB takes writes.
            Some("master" | "primary" | "active-replica") => Ok(true),
            Some("slave" | "replica") => Ok(false),
            Some("sentinel") => Err(Failure::Denied(format!(
                "{} is a Sentinel: expected a URL such as \"redis+sentinel://HOST/NAME\"",
                self.link.server()
            ))),
            _ => Err(self.unexpected(role, "a role")),
        }
    }

    fn replica(&self) -> Failure {
        Failure::Rejected(format!("{} {REPLICA}", self.link.server()))
    }
}
