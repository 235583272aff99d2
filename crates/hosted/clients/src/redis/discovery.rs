//! The servers that a Sentinel or a node of a cluster names.

use std::net::{IpAddr, SocketAddr, ToSocketAddrs};

use super::Settings;
use super::connection::Connection;
use super::errors;
use super::resp::Reply;
use crate::failure::quoted;
use crate::link::Link;
use crate::{Failure, Server};

/// Asks a Sentinel for the primary with this name. `known` has the names of some nodes.
pub(super) fn primary(link: Link, name: &str, settings: &Settings, known: &[Server]) -> Result<Server, Failure> {
    let (sentinel, mut connection) = (link.server().clone(), Connection::new(link));
    let question = ["SENTINEL", "get-master-addr-by-name", name];
    let mut reply = connection.ask(&question)?;
    // A Sentinel without a password refuses `AUTH`.
    if matches!(&reply, Reply::Error(error) if errors::code(error) == "NOAUTH") {
        connection.log_in(settings)?;
        reply = connection.ask(&question)?;
    }
    match &reply {
        Reply::Nil => Err(Failure::Denied(format!("{sentinel} monitors no primary with the name {name:?}"))),
        Reply::Error(error) if errors::is_generic(error) => {
            Err(Failure::Denied(format!("{}: expected a Sentinel", errors::answered(&sentinel, error))))
        }
        Reply::Array(items) => match Vec::from_iter(items.iter().map(Reply::text))[..] {
            [Some(host), Some(port)] => server(&format!("{host}:{port}"), &sentinel, known),
            _ => Err(connection.unexpected(&reply, "a host and a port")),
        },
        _ => Err(connection.unexpected(&reply, "a host and a port")),
    }
}

/// Returns the server at the `HOST:PORT` that `source` has named.
pub(super) fn server(endpoint: &str, source: &Server, known: &[Server]) -> Result<Server, Failure> {
    let named = format!("{source} named the server {}", quoted(endpoint.as_bytes()));
    let Some((host, Ok(port))) = endpoint.rsplit_once(':').map(|(host, port)| (host, port.parse::<u16>())) else {
        return Err(Failure::Garbage(format!("{named}: expected a host and a port")));
    };
    // A cluster leaves the host out if it is that of the request.
    let ip = if host.is_empty() { Some(source.address.ip()) } else { resolve(host) };
    let ip = ip.ok_or_else(|| Failure::Rejected(format!("{named}, whose name does not resolve")))?;
    let name = known.iter().chain([source]).find(|server| server.address.ip() == ip).map_or(host, |it| &it.name);
    Ok(Server { name: name.to_owned(), address: SocketAddr::new(ip, port) })
}

fn resolve(host: &str) -> Option<IpAddr> {
    (host, 0).to_socket_addrs().ok()?.next().map(|address| address.ip())
}
