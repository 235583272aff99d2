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

use os::disk::DiskOutput;
use os::message::{Message, Turn};
use os::packet::{Datagram, Payload, host_of};
use sim::internal::sweep::{Passage, PointKind, START_OF, pass_point, watches_points};
use sim::{Io, NodeId};

pub(crate) use self::files::Files;
use self::words::gist;
use crate::launch::layout::Layout;
use crate::vocabulary::Vocabulary;
use crate::vocabulary::addresses::Addresses;

/// The kernel chooses the ports from here on, so they differ between boots.
const EPHEMERAL_PORTS: u16 = 32_768;

/// A longer template of a line mostly goes on with data.
#[cfg(feature = "toml")]
const LINE_WORDS_MAX: usize = 16;

/// The points of one boot.
pub(crate) struct Points {
    /// The name of the group of each process.
    groups: BTreeMap<NodeId, String>,
    own: String,
    addresses: Addresses,
    pub(super) files: Files,
}

impl Points {
    /// Returns none in a run that has no use for points.
    pub(super) fn new(layout: &Layout, io: &Io<'_, Vocabulary>) -> Option<Points> {
        watches_points(io).then(|| {
            let name = |id: &NodeId| match layout.group_of(*id).and_then(|group| layout.names().nth(group)) {
                _ if id.is_client() => "a client",
                name => name.unwrap_or("a node"),
            };
            let groups = io.nodes().iter().chain(io.clients()).map(|id| (*id, name(id).to_owned())).collect();
            let (own, addresses) = (name(&io.id()).to_owned(), layout.addresses.clone());
            Points { groups, own, addresses, files: Files::default() }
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

    pub(super) fn on_message(&self, message: &Message, io: &mut Io<'_, Vocabulary>) {
        let Message { peer, connection, turn, head, len } = message;
        let Some(peer) = self.addresses.owner(*peer) else { return };
        self.pass_message(
            peer,
            Some(connection.fingerprint()),
            connection.port,
            *turn,
            || gist(head, *len as usize),
            io,
        );
    }

    /// A datagram to a port of the kernel's choice goes back to a client.
    pub(super) fn on_datagram(&self, Datagram { from, to, payload, .. }: &Datagram, io: &mut Io<'_, Vocabulary>) {
        let peer = host_of(to.ip()).and_then(|host| self.addresses.owner(host));
        let (Some(peer), Payload::Bytes(bytes)) = (peer, payload) else { return };
        let (port, turn) =
            if to.port() < EPHEMERAL_PORTS { (to.port(), Turn::Request) } else { (from.port(), Turn::Push) };
        self.pass_message(peer, None, port, turn, || gist(bytes, bytes.len()), io);
    }

    pub(super) fn on_work(&self, work: &str, io: &mut Io<'_, Vocabulary>) {
        if !io.id().is_client() {
            pass_point(io, |_| Passage::new(PointKind::Work, format!("{}{START_OF}{work}", self.own)));
        }
    }

    fn pass_message(
        &self,
        peer: NodeId,
        connection: Option<u64>,
        port: u16,
        turn: Turn,
        gist: impl FnOnce() -> String,
        io: &mut Io<'_, Vocabulary>,
    ) {
        let (own, Some(other)) = (&self.own, self.groups.get(&peer)) else { return };
        pass_point(io, |_| {
            let (port, gist) = (if port < EPHEMERAL_PORTS { format!(":{port}") } else { String::new() }, gist());
            let (kind, key) = match turn {
                Turn::Request => (PointKind::Request, format!("{own}'s request to {other}{port} {gist}")),
                Turn::Answer => (PointKind::Answer, format!("{own}{port}'s answer to {other}'s request {gist}")),
                Turn::Push => (PointKind::Answer, format!("{own}{port}'s message to {other} {gist}")),
            };
            Passage { kind, key, peer: Some(peer), connection }
        });
    }
}

/// Passes the point of a line that a node of this group has printed.
#[cfg(feature = "toml")]
pub(crate) fn pass_line(group: &str, line: &str, io: &mut Io<'_, Vocabulary>) {
    if line.trim().is_empty() {
        return;
    }
    pass_point(io, |_| {
        let template = campaign::line_template(line);
        let words: Vec<&str> = template.split(' ').take(LINE_WORDS_MAX).map(words::clipped).collect();
        Passage::new(PointKind::Line, format!("{group}'s line \"{}\"", words.join(" ")))
    });
}
