//! The DNS server of a container. Docker redirects packets to its own server, so this one takes no port from the programs either.

use super::address::Host;
use super::dns::{self, Carrier};
use super::tcp::{State, Tcp};
use crate::linux::kernel::base::{Base, Collected, Random};
use crate::linux::kernel::socket::{Enclosures, Incoming, Outgoing};
use crate::packet::{Datagram, HOPS, Packet, Payload, WINDOW};
use crate::zone::{SERVER, Zone};

/// A longer query could wait for ever for the window to move.
const QUERY_LEN_MAX: usize = WINDOW as usize / 4;

pub struct Resolver {
    pub zone: Zone,
    /// For the order of addresses.
    pub random: Random,
}

impl Resolver {
    /// Notes a query that this server cannot answer. Without a server, queries go to a closed port on loopback.
    pub fn note_outside_name(own: Option<&Resolver>, query: &Datagram, base: &mut Base) {
        if let Payload::Bytes(bytes) = &query.payload
            && let Some(name) = dns::outside_name(own.map(|own| &own.zone), bytes)
        {
            base.miss_host(name);
        }
    }

    pub fn answer(&mut self, host: Host, query: Datagram, base: &mut Base) {
        Resolver::note_outside_name(Some(self), &query, base);
        if let Payload::Bytes(bytes) = query.payload
            && let Some(answer) = dns::answer(&self.zone, &bytes, Carrier::Datagram, &mut self.random)
        {
            let answer = Datagram { from: SERVER, to: query.from, hops: HOPS, payload: Payload::Bytes(answer) };
            host.send(Packet::Datagram(answer), base);
        }
    }

    /// Answers the complete queries on a connection, as long as the client reads. Each message follows its length.
    pub fn serve(&mut self, tcp: &mut Tcp, base: &mut Base) {
        while matches!(tcp.state, State::Established | State::CloseWait) && tcp.queued() == 0 {
            let len = tcp.received.make_contiguous().first_chunk().map(|len| usize::from(u16::from_be_bytes(*len)));
            let mut query = match len {
                Some(len) if len > QUERY_LEN_MAX => return tcp.abort(base),
                Some(len) if 2 + len <= tcp.received.len() => Collected { bytes: Vec::new(), len: 2 + len },
                _ if tcp.is_finished => return tcp.finish(base),
                _ => return,
            };
            let mut message = Incoming { into: &mut query, flags: 0, done: 0, sender: None };
            tcp.receive(&mut message, base).expect("the query has arrived");
            dns::outside_name(Some(&self.zone), &query.bytes[2..]).into_iter().for_each(|name| base.miss_host(name));
            if let Some(answer) = dns::answer(&self.zone, &query.bytes[2..], Carrier::Stream, &mut self.random) {
                let framed = [&(answer.len() as u16).to_be_bytes()[..], &answer].concat();
                let (bytes, enclosures) = (&mut &framed[..], &Enclosures::default());
                let mut message = Outgoing { bytes, to: None, controls: &[], enclosures, flags: 0 };
                tcp.send(&mut message, base).expect("the connection is open, and its buffer is empty");
            }
        }
    }
}
