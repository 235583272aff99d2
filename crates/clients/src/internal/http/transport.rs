//! Takes a request to a server: the connection that stays open, and redirections.

use super::wire::{Head, Request};
use crate::internal::failure::{Failure, quoted};
use crate::internal::link::{Deadline, Link};
use crate::internal::{Server, Servers};

/// Two servers can each take the other one for the leader.
const REDIRECTIONS_MAX: usize = 5;

pub(super) struct Transport {
    servers: Servers,
    /// The server of the last response. Without one, the next server has its turn.
    current: Option<Server>,
    idle: Option<Link>,
}

pub(super) struct Response {
    pub(super) server: Server,
    pub(super) head: Head,
    pub(super) body: Vec<u8>,
}

impl Transport {
    pub(super) fn new(servers: Servers) -> Transport {
        Transport { servers, current: None, idle: None }
    }

    /// Lets the next request go to the next server.
    pub(super) fn move_on(&mut self) {
        (self.current, self.idle) = (None, None);
    }

    /// Sends a request to any server, or only to the `replica`.
    pub(super) fn send(
        &mut self,
        request: &Request<'_>,
        replica: Option<&str>,
        deadline: Deadline,
    ) -> Result<Response, Failure> {
        let mut link = match (replica, self.current.clone()) {
            (Some(name), _) => self.link_to(&self.servers.named(name).clone(), deadline)?,
            (None, Some(server)) => self.link_to(&server, deadline).or_else(|_| self.servers.find(deadline, Ok))?,
            (None, None) => self.servers.find(deadline, Ok)?,
        };
        let (mut target, mut redirections) = (request.target.to_owned(), 0);
        loop {
            let mut head = Request { target: &target, ..*request }.send(&mut link)?;
            let body = if request.method == "HEAD" { Vec::new() } else { head.body(&mut link)? };
            let server = link.server().clone();
            // A read of one replica must not draw all writers to it.
            if replica.is_none() {
                (self.current, self.idle) = (Some(server.clone()), head.keeps_alive.then_some(link));
            }
            // Only these ask for the same request again. The others may follow a write that has taken effect.
            if ![307, 308].contains(&head.status) {
                return Ok(Response { server, head, body });
            }
            redirections += 1;
            let location = head.header("location").unwrap_or_default();
            let refuse =
                |why| Failure::Rejected(format!("{server} redirected to {}, {why}", quoted(location.as_bytes())));
            let (next, path) = self.locate(location, &server).ok_or_else(|| refuse("which is no server of the URL"))?;
            if replica.is_some() && next != server {
                return Err(refuse("and did not read its own data"));
            }
            if redirections > REDIRECTIONS_MAX {
                return Err(refuse("after too many other redirections"));
            }
            (link, target) = (self.link_to(&next, deadline)?, path);
        }
    }

    fn link_to(&mut self, server: &Server, deadline: Deadline) -> Result<Link, Failure> {
        let idle = self.idle.take_if(|link| link.server() == server).and_then(|link| link.begin(deadline));
        idle.map_or_else(|| Link::open(server, deadline), Ok)
    }

    /// Returns the server and the target of a `Location`. The password must not go to any other server than those of the URL.
    fn locate(&self, location: &str, sender: &Server) -> Option<(Server, String)> {
        let location = location.split('#').next().filter(|it| it.bytes().all(|byte| byte.is_ascii_graphic()))?;
        let Some(rest) = location.strip_prefix("http:").unwrap_or(location).strip_prefix("//") else {
            return location.starts_with('/').then(|| (sender.clone(), location.to_owned()));
        };
        let (authority, path) = rest.split_once('/').unwrap_or((rest, ""));
        let (host, port) = authority.split_once(':').unwrap_or((authority, "80"));
        let is_named = |server: &&Server| {
            let Server { name, address } = server;
            port.parse() == Ok(address.port()) && (name.eq_ignore_ascii_case(host) || host.parse() == Ok(address.ip()))
        };
        Some((self.servers.all().iter().find(is_named)?.clone(), format!("/{path}")))
    }
}
