//! The connections that a program has opened, for the report of a failure. Only a run with a trace follows them.

use campaign::{OpenConnection, RunRequest};
use decoders::{DecodedMessage, MessageKind};
use sim::{Io, NodeId};

use crate::vocabulary::Vocabulary;
use crate::vocabulary::packet::{Bytes, Content, Packet, Segment};

/// The bytes of a request that a report quotes.
const QUOTED_MAX: usize = 60;

/// Takes a packet that this process sends to a peer, or receives from it, with the messages that a sent one completes.
pub(super) fn follow(peer: NodeId, packet: &Packet, decoded: &[DecodedMessage], io: &Io<'_, Vocabulary>) {
    let Packet::Segment(Segment { connection, from_opener, content, .. }) = packet else { return };
    if !sim::takes_notes() || connection.opener != io.id() {
        return;
    }
    let Some(log) = &RunRequest::of(io.shared()).errors else { return };
    let (all, key) = (&mut log.lock().connections, (io.id(), connection.boot, connection.number));
    match (content, all.get_mut(&key)) {
        (Content::Accept, None) => {
            all.insert(key, OpenConnection { peer, port: connection.port, heard: io.run_time(), request: None });
        }
        (Content::Finish | Content::Reset, _) => _ = all.remove(&key),
        (Content::Bytes(Bytes(bytes)), Some(open)) if *from_opener => {
            open.request.get_or_insert_with(|| format!("\"{}\"", bytes[..bytes.len().min(QUOTED_MAX)].escape_ascii()));
            let request = decoded.iter().rfind(|message| matches!(message.role, MessageKind::Request { .. }));
            request.into_iter().for_each(|message| open.request = Some(format!("\"{}\"", message.text)));
        }
        (Content::Bytes(_), Some(open)) => (open.heard, open.request) = (io.run_time(), None),
        _ => {}
    }
}
