//! The keys of requests and responses.
//!
//! A decoder names a request by its command. Any other request has its first words, or else its size. Binary ones look alike, so their
//! keys also say what the sender was doing.

use std::net::Ipv4Addr;
use std::sync::Arc;
use std::time::Duration;

use decoders::{MessageKind, ResponseStatus};
use fault_sweep::DependencyRequest;
use os::message::{Message as Write, Turn};
use os::packet::{Content, Datagram, Payload, Segment, host_of};
use sim::sweep::{Passage, PointKey, PointKind, Purpose, Shape, pass_point};
use sim::{DependencyFaults, Io, NodeId};

use super::words::{gist_of_text, is_binary, size_class};
use super::{CLIENT, InjectionPoints};
use crate::host::calls::CallerKind;
use crate::host::conversations::{ConnectionTracker, SegmentMessages};
use crate::host::transcript::{Envelope, Protocol};
use crate::vocabulary::Vocabulary;

/// The kernel chooses the ports from here on, so they differ between boots.
const EPHEMERAL_PORTS: u16 = 32_768;

/// A longer expiry is that of a cache or a session, and a pause beyond it would cost too much.
const EXPIRY_MAX: Duration = Duration::from_secs(5 * 60);

/// A message on a connection.
struct SentMessage<'a> {
    peer: NodeId,
    connection: u64,
    port: u16,
    turn: Turn,
    name: &'a str,
    /// Whether a decoder has found the protocol of a database.
    is_of_database: bool,
}

impl InjectionPoints {
    /// Takes a write that begins a message.
    pub(in crate::host) fn on_write(&mut self, write: &Write, all: &ConnectionTracker, io: &mut Io<'_, Vocabulary>) {
        let Some(peer) = self.addresses.owner(write.peer) else { return };
        let (connection, port, turn) = (write.connection.fingerprint(), write.connection.port, write.turn);
        let faults = DependencyFaults::of_any_message(turn == Turn::Request);
        let on_connection = |passage| Passage { peer: Some(peer), connection: Some(connection), faults, ..passage };
        pass_point(io, |_| on_connection(Passage::any_message()));
        if io.id().is_client() && all.is_first_request(write) {
            pass_point(io, |_| on_connection(Passage::first_request()));
        }
        let Some((head, len)) = all.undecoded(write) else { return };
        self.calls.lock().redis.on_undecoded(io.id(), &head);
        // A short record of TLS can look like text by chance.
        let is_encrypted = matches!(head[..], [0x14..=0x17, 3, 1..=4, ..]);
        let mut name = if is_encrypted { size_class(len as usize) } else { gist_of_text(&head, len as usize) };
        let (mut purpose, mut shape) = (Purpose::Other, None);
        if turn == Turn::Request {
            self.note_route(peer, port, &name);
        }
        if !self.is_within_cluster(peer, turn) {
            let mut calls = self.calls.lock();
            match turn {
                Turn::Request => calls.on_request(peer, connection, &format!("a request {name}"), Purpose::Other),
                Turn::Answer | Turn::Push => calls.on_response(io.id(), connection),
            }
            if is_binary(&head) {
                shape = Some(Shape::new(&head, len));
                if turn == Turn::Request {
                    calls.take_step(io.id(), connection);
                }
                if let Some(context) = calls.context(connection).filter(|_| turn != Turn::Push) {
                    (name, purpose) = (format!("{} {name}", context.words), context.purpose);
                }
            }
        } else {
            shape = type_of(&head);
        }
        let (sender, is_of_client, time) = (io.id(), turn == Turn::Request, io.run_time());
        let envelope =
            Envelope { sender, receiver: peer, connection, port, is_of_client, protocol: Protocol::Undecoded, time };
        self.record(io, |transcript| transcript.on_undecoded(envelope, &name));
        let sent = SentMessage { peer, connection, port, turn, name: &name, is_of_database: false };
        self.pass(&sent, |passage| Passage { purpose, shape, is_encrypted, faults, ..passage }, io);
    }

    /// Takes a segment before it is sent.
    pub(in crate::host) fn on_segment(
        &mut self,
        to: Ipv4Addr,
        segment: &Segment,
        SegmentMessages { messages, faults, place, is_http, is_in_transaction, session }: &SegmentMessages,
        io: &mut Io<'_, Vocabulary>,
    ) {
        let Some(peer) = self.addresses.owner(to) else { return };
        let (connection, port) = (segment.connection.fingerprint(), segment.connection.port);
        let server = if segment.from_opener { peer } else { io.id() };
        // A client can finish its side before the response.
        if segment.content == Content::Reset || (segment.content == Content::Finish && !segment.from_opener) {
            self.calls.lock().on_close(server, connection);
        } else if segment.content == Content::Finish {
            self.calls.lock().redis.on_end_of_sending(connection);
        }
        messages.iter().for_each(|it| self.calls.lock().redis.on_message(io.id(), peer, connection, it));
        let unreal_faults = self.calls.lock().redis.unreal_faults(peer, messages);
        let protocol = if *is_http { Protocol::Http } else { Protocol::Database };
        let (sender, is_of_client, time) = (io.id(), segment.from_opener, io.run_time());
        let envelope = Envelope { sender, receiver: peer, connection, port, is_of_client, protocol, time };
        if let Content::Open { .. } = segment.content {
            self.record(io, |transcript| transcript.on_open(envelope));
        }
        if let Content::Bytes(bytes) = &segment.content {
            self.record(io, |transcript| transcript.on_bytes(envelope, segment.number, bytes, *is_in_transaction));
        }
        for message in messages {
            self.record(io, |transcript| transcript.on_message(envelope, message));
            let (turn, name, purpose, is_query, is_of_database) = match &message.role {
                MessageKind::Request { name, purpose, is_query } => {
                    (Turn::Request, name, *purpose, *is_query, *is_query)
                }
                MessageKind::Response { name, purpose, status } => {
                    (Turn::Answer, name, *purpose, false, !matches!(status, ResponseStatus::Http(_)))
                }
                MessageKind::Fatal | MessageKind::Data => continue,
            };
            let name = format!("\"{name}\"");
            match turn {
                Turn::Request => self.note_route(peer, port, &name),
                _ if is_of_database => self.calls.lock().on_database(&self.own),
                _ => {}
            }
            match turn {
                Turn::Request if self.is_within_cluster(peer, turn) => {}
                Turn::Request => self.calls.lock().on_request(server, connection, &name, purpose),
                Turn::Answer | Turn::Push => self.calls.lock().on_response(server, connection),
            }
            if let Some(length) = message.expiry.filter(|length| *length <= EXPIRY_MAX) {
                self.expiry = Some((length, time + length));
            }
            let database = self.groups.get(&peer).filter(|_| is_query).cloned();
            let (faults, place) = (faults.union(DependencyFaults::of_any_message(turn == Turn::Request)), *place);
            let sent = SentMessage { peer, connection, port, turn, name: &name, is_of_database };
            self.pass(
                &sent,
                |passage| Passage { queried_group: database, purpose, faults, unreal_faults, place, ..passage },
                io,
            );
        }
        self.record(io, |transcript| match &segment.content {
            Content::Reset | Content::Finish => transcript.on_close(envelope, segment.content == Content::Reset),
            _ => session.iter().for_each(|session| transcript.on_session(envelope, session)),
        });
    }

    /// Takes the reset of a fault, which has no segment.
    pub(in crate::host) fn on_reset(&self, connection: u64, io: &Io<'_, Vocabulary>) {
        self.calls.lock().on_close(io.id(), connection);
        self.record(io, |transcript| transcript.on_reset(connection));
    }

    /// A datagram to a port of the kernel's choice goes back to a client.
    pub(in crate::host) fn on_datagram(
        &self,
        Datagram { from, to, payload, .. }: &Datagram,
        io: &mut Io<'_, Vocabulary>,
    ) {
        let peer = host_of(to.ip()).and_then(|host| self.addresses.owner(host));
        let (Some(peer), Payload::Bytes(bytes)) = (peer, payload) else { return };
        let (port, turn) =
            if to.port() < EPHEMERAL_PORTS { (to.port(), Turn::Request) } else { (from.port(), Turn::Push) };

        if let Some(passage) = self.passage(peer, port, turn, &gist_of_text(bytes, bytes.len())) {
            pass_point(io, |_| Passage { shape: type_of(bytes), ..passage });
        }
    }

    fn pass(&mut self, sent: &SentMessage<'_>, describe: impl FnOnce(Passage) -> Passage, io: &mut Io<'_, Vocabulary>) {
        let SentMessage { peer, connection, port, turn, name, is_of_database } = *sent;
        let Some(passage) = self.passage(peer, port, turn, name) else { return };
        let caller = self.calls.lock().caller(if turn == Turn::Request { io.id() } else { peer });
        let is_application = caller == CallerKind::Application || (caller == CallerKind::Suite && is_of_database);
        let is_of_dependency = is_application && !self.is_within_cluster(peer, turn);
        if let Some(periodic) = self.periodic.as_mut().filter(|_| is_of_dependency && turn == Turn::Request) {
            let PointKey { text, object, .. } = &passage.key;
            let words = &text[self.own.len() + "'s ".len()..];
            let is_for_caller = self.calls.lock().is_serving(io.id());
            periodic.record(&DependencyRequest { object, words, kind: (port, name), is_for_caller }, io);
        }
        let expiry =
            self.expiry.filter(|(_, end)| turn == Turn::Request && io.run_time() < *end).map(|(length, _)| length);
        let mut passage = describe(Passage { connection: Some(connection), is_of_dependency, expiry, ..passage });
        self.record(io, |transcript| {
            let call = transcript.on_point(&passage);
            passage.is_setup = call.zip(self.setup.as_ref()).is_some_and(|(call, setup)| setup.contains(call));
        });
        pass_point(io, |_| passage);
    }

    fn note_route(&self, peer: NodeId, port: u16, name: &str) {
        if let Some(other) = self.groups.get(&peer) {
            self.calls.lock().on_route(&self.own, other, port, name);
        }
    }

    fn is_within_cluster(&self, peer: NodeId, turn: Turn) -> bool {
        let Some(other) = self.groups.get(&peer) else { return false };
        let (from, to) = if turn == Turn::Request { (&self.own, other) } else { (other, &self.own) };
        self.calls.lock().is_cluster(from, to)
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
        let replicas = Some(Arc::clone(&self.replicas));
        Some(Passage { peer: Some(peer), is_between_services, replicas, ..Passage::new(kind, key) })
    }
}

fn type_of(head: &[u8]) -> Option<Shape> {
    is_binary(head).then(|| Shape::of_type(head))
}
