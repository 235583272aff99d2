//! Takes a request to a server: the connection that stays open, and redirections.

use super::location::Location;
use super::settings::Settings;
use super::wire::{Head, Request};
use crate::failure::{Failure, quoted};
use crate::link::{Deadline, Link};
use crate::{Server, Servers};

/// Two servers can each take the other one for the leader.
const REDIRECTIONS_MAX: usize = 5;

/// A server may close a connection after any response, without notice (RFC 9112, section 9.5). If that has cost a request, this many get
/// a connection of their own. They suffice for the trial of a template.
const SINGLE_USES: u32 = 16;

/// Without `Accept-Encoding`, a server may choose any content coding (RFC 9110, section 12.5.3).
const USUAL_HEADERS: [(&str, &str); 2] = [("User-Agent", "squall"), ("Accept-Encoding", "identity")];

pub(super) struct Transport {
    settings: Settings,
    servers: Servers,
    /// The server of the last response. Without one, the next server has its turn.
    current: Option<Server>,
    idle: Option<Link>,
    /// The number of further responses after which the client closes the connection.
    single_uses: u32,
}

pub(super) struct Response {
    pub(super) server: Server,
    pub(super) head: Head,
    pub(super) body: Vec<u8>,
}

impl Transport {
    pub(super) fn new(settings: Settings, servers: Servers) -> Transport {
        Transport { settings, servers, current: None, idle: None, single_uses: 0 }
    }

    /// Lets the next request go to the next server.
    pub(super) fn move_on(&mut self) {
        (self.current, self.idle) = (None, None);
    }

    /// Sends a request to any server, or only to the `replica`. `may_move` says whether it may be repeated after this status.
    pub(super) fn send(
        &mut self,
        request: &Request<'_>,
        replica: Option<&str>,
        may_move: impl Fn(u16) -> bool,
        deadline: Deadline,
    ) -> Result<Response, Failure> {
        let mut link = match (replica, self.current.clone()) {
            (Some(name), _) => self.link_to(&self.servers.named(name).clone(), deadline)?,
            (None, Some(server)) => self.link_to(&server, deadline).or_else(|_| self.servers.find(deadline, Ok))?,
            (None, None) => self.servers.find(deadline, Ok)?,
        };
        let (mut url, mut redirections) = (self.url_of(request, link.server()), 0);
        loop {
            let mut head = self.ask(request, &url, &mut link)?;
            let body = if request.method == "HEAD" { Vec::new() } else { head.body(&mut link)? };
            let server = link.server().clone();
            // A read of one replica must not draw all writers to it.
            if replica.is_none() {
                let stays_open = head.keeps_alive && self.single_uses == 0;
                (self.current, self.idle) = (Some(server.clone()), stays_open.then_some(link));
                self.single_uses = self.single_uses.saturating_sub(1);
            }
            let location = head.header("location");
            let next = location.and_then(|location| url.resolve(location));
            // Only 307 and 308 ask for the same request again. The others may follow a write that has taken effect, or lead to an error page.
            let is_redirection = match head.status {
                307 | 308 => true,
                301 => may_move(301),
                302 | 303 => may_move(head.status) && next.as_ref().is_some_and(|next| next.target == url.target),
                _ => false,
            };
            if !is_redirection {
                return Ok(Response { server, head, body });
            }
            redirections += 1;
            let refusal =
                |why| format!("{server} redirected to {}, {why}", quoted(location.unwrap_or_default().as_bytes()));
            let Some((receiver, next)) = next.and_then(|next| Some((self.locate(&next, &url, &server)?, next))) else {
                return Err(Failure::Denied(refusal("which is no server of the URL")));
            };
            if replica.is_some() && receiver != server {
                return Err(Failure::Rejected(refusal("and did not read its own data")));
            }
            if redirections > REDIRECTIONS_MAX {
                return Err(Failure::Rejected(refusal("after too many other redirections")));
            }
            (link, url) = (self.link_to(&receiver, deadline)?, next);
        }
    }

    fn url_of(&self, request: &Request<'_>, server: &Server) -> Location {
        let (host, target) = (self.settings.host_of(server).to_owned(), request.target.to_owned());
        let stated = request.header("host").and_then(|authority| Location::new(authority, request.target));
        stated.unwrap_or(Location { host, port: server.address.port(), target })
    }

    fn ask(&mut self, request: &Request<'_>, url: &Location, link: &mut Link) -> Result<Head, Failure> {
        let authority = url.authority();
        let usual = [("Host", &*authority)].into_iter().chain(USUAL_HEADERS);
        let usual = usual.filter(|(name, _)| request.header(name).is_none());
        let mut headers = Vec::from_iter(usual.map(|(name, value)| (name.to_owned(), value.to_owned())));
        headers.extend_from_slice(request.headers);
        let result = Request { target: &url.target, headers: &headers, ..*request }.send(link);
        // Only a connection that has had an earlier response fails as `Unknown` without a byte of this one.
        if matches!(&result, Err(it @ Failure::Unknown(_)) if it.is_hang_up() && link.unread().is_empty()) {
            self.single_uses = SINGLE_USES;
        }
        result
    }

    fn link_to(&mut self, server: &Server, deadline: Deadline) -> Result<Link, Failure> {
        let idle = self.idle.take_if(|link| link.server() == server).and_then(|link| link.begin(deadline));
        idle.map_or_else(|| Link::open(server, deadline), Ok)
    }

    /// Returns the server of a redirection from `url`. The password must not go to any other server than those of the URL.
    fn locate(&self, next: &Location, url: &Location, sender: &Server) -> Option<Server> {
        if next.is_at(&url.host, url.port) {
            return Some(sender.clone());
        }
        let is_named = |server: &&Server| {
            let names = [&*server.name, &server.address.ip().to_string(), self.settings.host_of(server)];
            names.iter().any(|name| next.is_at(name, server.address.port()))
        };
        [sender].into_iter().chain(self.servers.all()).find(is_named).cloned()
    }
}
