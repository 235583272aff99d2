//! Gives the actions of a program their keys, as points at which a sweep can strike.
//!
//! A key must be the same wherever the program does the same, and differ where a fault would have another effect.
//!
//! | module | holds |
//! |---|---|
//! | here | the keys of messages, background work and lines |
//! | `files` | the keys of operations on files |
//! | `words` | what all messages of one kind have in common |

mod files;
mod words;

use std::collections::BTreeMap;
use std::net::Ipv4Addr;

use os::disk::DiskOutput;
#[cfg(feature = "toml")]
use os::message::Stream;
use os::message::{Message as Write, Turn};
use os::packet::{Connection, Datagram, Payload, host_of};
use sim::internal::revision;
use sim::internal::sweep::{Passage, PointKey, PointKind, pass_point, watches_points};
use sim::{Io, NodeId};

pub(crate) use self::files::Files;
use self::words::gist;
use super::conversations::Conversations;
use crate::decode::{Message, Role};
#[cfg(feature = "toml")]
use crate::diagnostics::errors::{Formats, Heard, Reader};
use crate::launch::layout::Layout;
use crate::vocabulary::Vocabulary;
use crate::vocabulary::addresses::Addresses;

/// The kernel chooses the ports from here on, so they differ between boots.
const EPHEMERAL_PORTS: u16 = 32_768;

/// The group of all clients in a key.
const CLIENT: &str = "a client";

/// A longer template of a line mostly goes on with data.
#[cfg(feature = "toml")]
const LINE_WORDS_MAX: usize = 16;

/// The points of one boot.
pub(crate) struct Points {
    /// The name of the group of each process.
    groups: BTreeMap<NodeId, String>,
    own: String,
    addresses: Addresses,
    /// Whether the case is one of commit b6068290, whose items wait for the keys of that release.
    has_released_keys: bool,
    pub(super) files: Files,
}

impl Points {
    /// Returns none in a run that has no use for points.
    pub(super) fn new(layout: &Layout, io: &Io<'_, Vocabulary>) -> Option<Points> {
        watches_points(io).then(|| {
            let name = |id: &NodeId| match layout.group_of(*id).and_then(|group| layout.names().nth(group)) {
                _ if id.is_client() => CLIENT,
                name => name.unwrap_or("a node"),
            };
            let groups = io.nodes().iter().chain(io.clients()).map(|id| (*id, name(id).to_owned())).collect();
            let (own, addresses) = (name(&io.id()).to_owned(), layout.addresses.clone());
            let has_released_keys = !revision(io).refines_points();
            Points { groups, own, addresses, has_released_keys, files: Files::new(has_released_keys) }
        })
    }

    pub(super) fn on_disk(&mut self, output: &DiskOutput, io: &mut Io<'_, Vocabulary>) {
        // No fault strikes the disk of a client.
        if !io.id().is_client() {
            self.files.take(output, &self.own, io);
        }
    }

    /// Another service or an earlier boot may have given the file its name.
    pub(super) fn on_shared(&mut self, path: &str, change: &DiskOutput, io: &mut Io<'_, Vocabulary>) {
        if let DiskOutput::Write(file, ..) | DiskOutput::Resize(file, _) = change
            && let Some((_, name)) = path.rsplit_once('/').filter(|_| !path.ends_with(" (deleted)"))
        {
            self.files.names.insert(*file, name.to_owned());
        }
        self.on_disk(change, io);
    }

    /// Takes a write that begins a message.
    pub(super) fn on_write(&self, write: &Write, conversations: &Conversations, io: &mut Io<'_, Vocabulary>) {
        let Some(peer) = self.addresses.owner(write.peer) else { return };
        let connection = Some(write.connection.fingerprint());
        pass_point(io, |_| Passage { peer: Some(peer), connection, ..Passage::any_message() });
        let named = match self.has_released_keys {
            true => Some((write.head.clone(), write.len)),
            false => conversations.undecoded(write),
        };
        if let Some((head, len)) = named {
            let passage = self.passage(peer, write.connection.port, write.turn, &gist(&head, len as usize));
            passage.into_iter().for_each(|passage| pass_point(io, |_| Passage { connection, ..passage }));
        }
    }

    /// Takes a message before the segment that completes it.
    pub(super) fn on_decoded(&self, message: &Message, to: Ipv4Addr, on: &Connection, io: &mut Io<'_, Vocabulary>) {
        let (turn, name, purpose, is_query) = match &message.role {
            Role::Request { name, purpose, is_query } => (Turn::Request, name, *purpose, *is_query),
            Role::Response { name, purpose, .. } => (Turn::Answer, name, *purpose, false),
            Role::Data => return,
        };
        let Some(peer) = self.addresses.owner(to).filter(|_| !self.has_released_keys) else { return };
        if let Some(passage) = self.passage(peer, on.port, turn, &format!("\"{name}\"")) {
            let database = self.groups.get(&peer).filter(|_| is_query).cloned();
            pass_point(io, |_| Passage { connection: Some(on.fingerprint()), database, purpose, ..passage });
        }
    }

    /// A datagram to a port of the kernel's choice goes back to a client.
    pub(super) fn on_datagram(&self, Datagram { from, to, payload, .. }: &Datagram, io: &mut Io<'_, Vocabulary>) {
        let peer = host_of(to.ip()).and_then(|host| self.addresses.owner(host));
        let (Some(peer), Payload::Bytes(bytes)) = (peer, payload) else { return };
        let (port, turn) =
            if to.port() < EPHEMERAL_PORTS { (to.port(), Turn::Request) } else { (from.port(), Turn::Push) };
        let passage = self.passage(peer, port, turn, &gist(bytes, bytes.len()));
        passage.into_iter().for_each(|passage| pass_point(io, |_| passage));
    }

    pub(super) fn on_work(&self, work: &str, io: &mut Io<'_, Vocabulary>) {
        if !io.id().is_client() {
            pass_point(io, |_| passage_of(&self.own, PointKind::Work, &format!("start of {work}"), work));
        }
    }

    fn passage(&self, peer: NodeId, port: u16, turn: Turn, name: &str) -> Option<Passage> {
        let (own, other) = (&self.own, self.groups.get(&peer)?);
        let port = if port < EPHEMERAL_PORTS { format!(":{port}") } else { String::new() };
        let (kind, text) = match turn {
            Turn::Request => (PointKind::Request, format!("{own}'s request to {other}{port} {name}")),
            Turn::Answer => (PointKind::Answer, format!("{own}{port}'s answer to {other}'s request {name}")),
            Turn::Push => (PointKind::Answer, format!("{own}{port}'s message to {other} {name}")),
        };
        let (caller, callee) = if matches!(turn, Turn::Request) { (own, other) } else { (other, own) };
        let key = PointKey { text, group: own.clone(), object: format!("{caller} {callee}{port} {name}") };
        let is_between_services = own != other && own != CLIENT && other != CLIENT;
        Some(Passage { peer: Some(peer), is_between_services, ..Passage::new(kind, key) })
    }
}

/// Describes the point at which a group does something with an object.
fn passage_of(group: &str, kind: PointKind, action: &str, object: &str) -> Passage {
    Passage::new(kind, PointKey { text: format!("{group}'s {action}"), group: group.into(), object: object.into() })
}

/// The points in the output of one boot.
#[cfg(feature = "toml")]
pub(crate) struct LinePoints(Reader);

/// The items of stored cases count these points, so the reader must group lines as it always has.
#[cfg(feature = "toml")]
impl Default for LinePoints {
    fn default() -> LinePoints {
        LinePoints(Reader::new(Formats::Plain))
    }
}

#[cfg(feature = "toml")]
impl LinePoints {
    /// Takes a line that a node of this group has printed. Of a traceback, only the first line is a point.
    pub(crate) fn pass(&mut self, group: &str, line: &str, io: &mut Io<'_, Vocabulary>) {
        if !watches_points(io) {
            return;
        }
        let is_within_error = self.0.hear(Stream::Stderr, line, io.run_time()) != Heard::Begins && self.0.is_open();
        if line.trim().is_empty() || (is_within_error && revision(io).refines_points()) {
            return;
        }
        pass_point(io, |_| {
            let template = campaign::line_template(line);
            let words: Vec<&str> = template.split(' ').take(LINE_WORDS_MAX).map(words::clipped).collect();
            let words = words.join(" ");
            passage_of(group, PointKind::Line, &format!("line \"{words}\""), &words)
        });
    }
}
