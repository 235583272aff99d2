//! The client for Http.

pub(super) mod wire;

use serde::{Deserialize, Serialize};

use super::link::Deadline;
use super::operation::{Operation, Output};
use super::{Client, Failure, Model, Servers, Url, UrlError};

#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct Settings {}

impl Settings {
    pub fn new(_: &Url) -> Result<Settings, UrlError> {
        Ok(Settings {})
    }
}

pub(super) struct Http {
    servers: Servers,
}

impl Http {
    pub(super) fn new(_: Settings, _: Model, servers: Servers) -> Http {
        Http { servers }
    }
}

impl Client for Http {
    fn prepare(&mut self, deadline: Deadline) -> Result<(), Failure> {
        self.servers.find(deadline, |mut link| {
            link.send(b"PING\r\n")?;
            link.take_line().map(drop)
        })
    }

    fn call(&mut self, _: &Operation<'_>, _: Deadline) -> Result<Output, Failure> {
        Err(Failure::Rejected("this client has no operations".into()))
    }
}
