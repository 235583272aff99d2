//! The client for Redis.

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

pub(super) struct Redis {
    servers: Servers,
}

impl Redis {
    pub(super) fn new(_: Settings, _: Model, servers: Servers) -> Redis {
        Redis { servers }
    }
}

impl Client for Redis {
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
