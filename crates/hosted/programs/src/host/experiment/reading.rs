//! Reads the stores of one machine, by giving its kernel segments that no network has carried.
//!
//! A login to PostgreSQL or MySQL cannot be replayed, and Squall knows no password. So it takes over a connection on which a service has
//! logged in. That service then waits for ever, which harms nobody, because the run ends.

use std::collections::VecDeque;
use std::net::{Ipv4Addr, SocketAddr};
use std::sync::Arc;

use decoders::Session;
use os::message::{DatabaseFiles, Input};
use os::packet::{Connection, Content, Packet, Segment};
use sim::NodeId;

use super::{FIRST_CONNECTION, FIRST_PORT, StoreReader, WINDOW};
use crate::host::conversations::{ConnectionTracker, IdleConnection};
use crate::host::transcript::{Reading, SharedTranscript, Store};

pub(super) struct Readings {
    reader: Option<Arc<dyn StoreReader>>,
    transcript: Arc<SharedTranscript>,
    /// The stores whose reading has no connection yet, each with the address of the driver.
    waiting: Vec<(Store, Ipv4Addr)>,
    dialogues: Vec<Dialogue>,
    inputs: VecDeque<Input>,
}

/// The client's side of a connection to a server.
struct Dialogue {
    store: Store,
    connection: Connection,
    acceptor: u32,
    /// The numbers of the last segments of this side, and of the server.
    sent: u32,
    received: u32,
    /// The bytes to send next. Without any, it still owes an acknowledgement.
    due: Option<Vec<u8>>,
    has_ended: bool,
}

impl Readings {
    pub(super) fn new(reader: Option<Arc<dyn StoreReader>>, transcript: Arc<SharedTranscript>) -> Readings {
        Readings { reader, transcript, waiting: Vec::new(), dialogues: Vec::new(), inputs: VecDeque::new() }
    }

    pub(super) fn begin(&mut self, own: NodeId, driver: Ipv4Addr) {
        for (store, reading) in &mut self.transcript.lock().readings {
            if store.node() == own && *reading == Reading::Due {
                *reading = Reading::UnderWay;
                match store {
                    Store::File { path, .. } => self.inputs.push_back(Input::ReadDatabase(path.clone())),
                    Store::Server { .. } => self.waiting.push((store.clone(), driver)),
                }
            }
        }
    }

    /// Whether a segment from the network must not reach the kernel. Nobody may change the data during a reading.
    pub(super) fn shuts_out(&self, Segment { connection, from_opener, .. }: &Segment) -> bool {
        let keeps_out = |it: &Dialogue| !it.has_ended && *from_opener && it.connection.port == connection.port;
        self.dialogues.iter().any(|it| it.connection == *connection || keeps_out(it))
    }

    /// Takes a segment of the kernel, if it belongs to a reading.
    pub(super) fn intercepts(&mut self, segment: &Segment) -> bool {
        let dialogue = self.dialogues.iter_mut().find(|it| it.connection == segment.connection);
        let (Some(dialogue), Some(reader)) = (dialogue, &self.reader) else { return false };
        let is_next = segment.number == dialogue.received + 1;
        match &segment.content {
            _ if dialogue.has_ended => return true,
            Content::Accept { .. } if is_next => (dialogue.acceptor, dialogue.received) = (segment.acceptor, 1),
            Content::Bytes(bytes) if is_next => {
                dialogue.received += 1;
                match reader.hear(&dialogue.store, bytes) {
                    Some(reply) => dialogue.due.get_or_insert_default().extend(reply),
                    None => dialogue.has_ended = true,
                }
            }
            Content::Reset | Content::Finish => {
                dialogue.has_ended = true;
                // A fault may have reset the connection without a segment.
                if dialogue.connection.number < FIRST_CONNECTION {
                    self.waiting.push((dialogue.store.clone(), dialogue.connection.opener));
                    return true;
                }
            }
            _ => {}
        }
        if dialogue.has_ended {
            self.transcript.lock().readings.insert(dialogue.store.clone(), Reading::Ended);
        }
        true
    }

    pub(super) fn on_database(&self, DatabaseFiles { path, contents }: &DatabaseFiles, node: NodeId) {
        let store = Store::File { node, path: path.clone() };
        let files = contents.as_ref().map(|files| files.each_ref().map(|file| &file[..]));
        self.reader.iter().for_each(|reader| reader.take_files(&store, files));
        self.transcript.lock().readings.insert(store, Reading::Ended);
    }

    pub(super) fn next_input(&mut self, connections: &ConnectionTracker, own: Ipv4Addr) -> Option<Input> {
        for (store, driver) in std::mem::take(&mut self.waiting) {
            let is_connected = self.connect(&store, [driver, own], connections).is_some();
            let reading = if is_connected { Reading::UnderWay } else { Reading::AwaitsLogin };
            self.waiting.extend((!is_connected).then(|| (store.clone(), driver)));
            self.transcript.lock().readings.insert(store, reading);
        }
        self.inputs.pop_front().or_else(|| self.dialogues.iter_mut().find_map(Dialogue::next_input))
    }

    fn connect(&mut self, store: &Store, [driver, own]: [Ipv4Addr; 2], connections: &ConnectionTracker) -> Option<()> {
        let (reader, &Store::Server { node, port, .. }) = (self.reader.as_ref()?, store) else { return None };
        let (idle, first) = match reader.stores().get(store)?.as_ref()? {
            // Its login has no challenge, and a service that connects for each request can then go on to its next store.
            session @ Session::Redis { .. } => {
                let count = self.dialogues.len() as u16;
                let connection =
                    Connection { opener: driver, boot: 0, number: FIRST_CONNECTION + u64::from(count), port };
                let from = SocketAddr::from((driver, FIRST_PORT - 1 - count));
                let idle =
                    IdleConnection { connection, acceptor: 0, last: [1, 0], served: 0, session: session.clone() };
                (idle, (1, Content::Open { from, to: own.into(), window: WINDOW }))
            }
            _ => {
                let idle = connections.take_over(own, port, |session| Store::of(node, port, session) == *store)?;
                let window = Content::Consumed(idle.served.wrapping_add(WINDOW));
                (idle, (0, window))
            }
        };
        let IdleConnection { connection, acceptor, last: [sent, received], session, .. } = idle;
        let due = Some(reader.begin(store, &session));
        let dialogue = Dialogue { store: store.clone(), connection, acceptor, sent, received, due, has_ended: false };
        self.inputs.push_back(dialogue.input(first.0, first.1));
        self.dialogues.push(dialogue);
        Some(())
    }
}

impl Dialogue {
    fn next_input(&mut self) -> Option<Input> {
        let bytes = self.due.take_if(|_| self.received > 0 && !self.has_ended)?;
        if bytes.is_empty() {
            return Some(self.input(0, Content::Nothing));
        }
        self.sent += 1;
        Some(self.input(self.sent, Content::Bytes(bytes)))
    }

    fn input(&self, number: u32, content: Content) -> Input {
        let Dialogue { connection, acceptor, received, .. } = *self;
        let segment = Segment { connection, from_opener: true, number, expects: received + 1, acceptor, content };
        Input::Packet(Packet::Segment(connection.opener, segment))
    }
}
