//! All TCP sockets of a machine: their ports, handshakes and timers. Connections outlive their process here.

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::ffi::c_int;
use std::net::{IpAddr, Ipv4Addr, Ipv6Addr, SocketAddr, SocketAddrV4};

use serde::{Deserialize, Serialize};

use super::address::{self, Host};
use super::endpoint::{Endpoint, Ports, receiver};
use super::table::{Row, Timer};
use super::tcp::{self, State, Tcp, Told};
use super::transport::{Side, Transport};
use crate::linux::kernel::base::events::{ANY, BROKEN, READABLE};
use crate::linux::kernel::base::{Base, Id, Random, SECOND_NS};
use crate::linux::kernel::error::{
    EADDRINUSE, EADDRNOTAVAIL, EAGAIN, EALREADY, ECONNABORTED, ECONNRESET, EINPROGRESS, EINVAL, EISCONN, ENETUNREACH,
    ENOTCONN, ETIMEDOUT, Error,
};
use crate::linux::kernel::options::{BIND_NO_PORT, DEFER_ACCEPT_S, FIN_WAIT_S};
use crate::linux::kernel::socket::{Shut, queue_max};
use crate::message::{Boot, StandIn};
use crate::packet::{Connection, Content, Packet, Segment, host_of};
use crate::zone::SERVER;

const TIME_WAIT_NS: u64 = 60 * SECOND_NS;

/// `TCP_DEFER_ACCEPT` ends before the last repetition of a SYN-ACK.
const DEFER_MAX_S: i32 = 30;

#[derive(Serialize, Deserialize)]
pub struct Connections {
    address: Ipv4Addr,
    /// The hosts outside of 10.0.0.0/8.
    neighbours: Vec<Ipv4Addr>,
    has_resolver: bool,
    /// See [`Runtime::published`](crate::message::Runtime::published).
    published: BTreeMap<u16, SocketAddrV4>,
    /// See [`Runtime::exposes_loopback`](crate::message::Runtime::exposes_loopback).
    pub exposes_loopback: bool,
    boot: u32,
    /// The secret of the hash for `SO_REUSEPORT`.
    secret: u64,
    opened: u64,
    sockets: BTreeMap<Id, Tcp>,
    ports: Ports,
    /// The sockets among those of each port that listen.
    listeners: BTreeSet<(u16, Id)>,
    sides: BTreeMap<Side, Id>,
    /// The connections from other hosts whose handshake has ended in this boot. TCP tells late duplicates by their sequence numbers;
    /// here they would open the connection again, and deliver its bytes twice.
    accepted: BTreeSet<Connection>,
    timers: BTreeSet<(u64, Id)>,
    /// The closed sockets that only wait, in the order of their ends. These need not wake the node.
    lingering: VecDeque<(u64, Id)>,
    /// The sockets that may owe an acknowledgement.
    owing: Vec<Id>,
    /// The sockets that may be [patient](Tcp::is_patient).
    patient: Vec<Id>,
}

impl Connections {
    pub fn new(host: Host) -> Connections {
        Connections {
            address: host.0,
            neighbours: Vec::new(),
            has_resolver: false,
            published: BTreeMap::new(),
            exposes_loopback: false,
            boot: 0,
            secret: 0,
            opened: 0,
            sockets: BTreeMap::new(),
            ports: Ports::default(),
            listeners: BTreeSet::new(),
            sides: BTreeMap::new(),
            accepted: BTreeSet::new(),
            timers: BTreeSet::new(),
            lingering: VecDeque::new(),
            owing: Vec::new(),
            patient: Vec::new(),
        }
    }

    /// Prepares for a new process.
    pub fn start(&mut self, boot: &Boot<'_>, random: &mut Random) {
        (self.boot, self.secret, self.opened) = (boot.number, random.draw(), 0);
        (self.neighbours, self.has_resolver) = (boot.neighbours.clone(), boot.zone.is_some());
        self.published.clone_from(&boot.runtime.published);
        self.exposes_loopback = boot.runtime.exposes_loopback;
        self.ports.start_at(random.draw());
        self.accepted.clear();
    }

    fn host(&self) -> Host {
        Host(self.address)
    }

    pub fn open(&mut self, id: Id, domain: c_int) {
        self.sockets.insert(id, Tcp::new(id, Endpoint::new(domain, libc::SOCK_STREAM)));
    }

    pub fn get(&self, id: Id) -> &Tcp {
        self.sockets.get(&id).expect("an open socket is known")
    }

    /// For changes that leave the connection and its timers as they are.
    pub fn get_mut(&mut self, id: Id) -> &mut Tcp {
        self.sockets.get_mut(&id).expect("an open socket is known")
    }

    /// Whether the peer of a closed socket has yet to acknowledge something.
    pub fn is_closing(&self, id: Id) -> bool {
        self.sockets.get(&id).is_some_and(|tcp| matches!(tcp.state, State::FinWait1 | State::Closing | State::LastAck))
    }

    /// Changes a socket, and then the tables that depend on its state.
    pub fn change<R>(&mut self, id: Id, base: &mut Base, change: impl FnOnce(&mut Tcp, &mut Base) -> R) -> R {
        let tcp = self.get_mut(id);
        let was_waiting = tcp.is_orphan && tcp.state == State::FinWait2;
        let result = change(tcp, base);
        tcp.wake_writer(base);
        if tcp.is_orphan && tcp.state == State::FinWait2 && !was_waiting {
            match u64::try_from(tcp.endpoint.socket.options.number(FIN_WAIT_S)) {
                Ok(wait_s) => self.linger(id, base.now() + wait_s * SECOND_NS),
                Err(_) => tcp.abort(base),
            }
        }
        self.enter_time_wait(id, base);
        let tcp = self.sockets.get_mut(&id).expect("the socket was just changed");
        if tcp.state == State::Closed
            && let Some(transport) = tcp.transport.take()
        {
            let (connection, is_opener) = transport.side;
            for side in [transport.side, (connection, !is_opener)] {
                self.sides.extract_if(side..=side, |_, known| *known == id).for_each(drop);
            }
            if !tcp.endpoint.keeps_port {
                self.ports.release(id, &mut tcp.endpoint);
            }
        }
        let due = tcp.transport.as_ref().and_then(|it| it.deadline(&tcp.endpoint.socket.options, tcp.is_orphan));
        if due != tcp.due {
            std::mem::replace(&mut tcp.due, due).into_iter().for_each(|before| _ = self.timers.remove(&(before, id)));
            self.timers.extend(due.map(|due| (due, id)));
        }
        if tcp.is_patient() && !self.patient.contains(&id) {
            self.patient.push(id);
        }
        if tcp.state == State::Closed && tcp.is_orphan {
            self.ports.release(id, &mut tcp.endpoint);
            self.sockets.remove(&id);
        }
        result
    }

    /// Moves a finished connection to a socket of its own, which keeps the port. The program may connect its socket again.
    fn enter_time_wait(&mut self, id: Id, base: &mut Base) {
        let tcp = self.sockets.get_mut(&id).expect("the socket was just changed");
        // The socket that only waits has never received a FIN itself.
        if tcp.state != State::TimeWait || !tcp.is_finished {
            return;
        }
        let mut rest = Tcp::new(base.new_id(), tcp.endpoint.clone());
        let mut transport = tcp.transport.take().expect("a connection has a transport");
        transport.acknowledge(base);
        tcp.end(None, base);
        if !tcp.endpoint.keeps_port {
            self.ports.release(id, &mut tcp.endpoint);
        }
        let (connection, is_opener) = transport.side;
        for side in [transport.side, (connection, !is_opener)] {
            self.sides.get_mut(&side).into_iter().filter(|known| **known == id).for_each(|known| *known = rest.id);
        }
        (rest.state, rest.is_orphan, rest.transport) = (State::TimeWait, true, Some(transport));
        let port = rest.endpoint.local.port();
        self.ports.take(rest.id, &mut rest.endpoint, port);
        self.linger(rest.id, base.now() + TIME_WAIT_NS);
        self.sockets.insert(rest.id, rest);
    }

    /// Lets a closed socket end at this time.
    fn linger(&mut self, id: Id, due: u64) {
        self.lingering.insert(self.lingering.partition_point(|(other, _)| *other <= due), (due, id));
    }

    fn is_taken(&self, id: Id, endpoint: &Endpoint, port: u16) -> bool {
        let mut others = self.ports.users(port).filter(|other| *other != id).map(|other| self.get(other));
        others.any(|other| endpoint.collides(&other.endpoint, other.state == State::Listen))
    }

    pub fn bind(&mut self, id: Id, given: &[u8]) -> Result<(), Error> {
        let tcp = self.get(id);
        let given = tcp.endpoint.check_bind(self.host(), given, tcp.state == State::Closed)?;
        let mut endpoint = tcp.endpoint.clone();
        endpoint.bind(given);
        match given.port() {
            0 if endpoint.socket.options.is_on(BIND_NO_PORT) => {}
            0 => {
                let port = self.ports.choose(|_| false).ok_or(EADDRINUSE)?;
                self.ports.take(id, &mut endpoint, port);
            }
            port if self.is_taken(id, &endpoint, port) => {
                self.get_mut(id).endpoint.local.set_ip(address::wildcard(endpoint.domain()));
                return Err(EADDRINUSE);
            }
            port => self.ports.take(id, &mut endpoint, port),
        }
        self.get_mut(id).endpoint = endpoint;
        Ok(())
    }

    pub fn listen(&mut self, id: Id, backlog: c_int) -> Result<(), Error> {
        let tcp = self.get(id);
        if tcp.told != Told::Unconnected || !matches!(tcp.state, State::Closed | State::Listen) {
            return Err(EINVAL);
        }
        let port = match tcp.endpoint.local.port() {
            port if tcp.state == State::Listen => port,
            port if tcp.endpoint.has_port => {
                Some(port).filter(|_| !self.is_taken(id, &tcp.endpoint, port)).ok_or(EADDRINUSE)?
            }
            _ => self.ports.choose(|_| false).ok_or(EADDRINUSE)?,
        };
        let tcp = self.sockets.get_mut(&id).expect("an open socket is known");
        self.ports.take(id, &mut tcp.endpoint, port);
        self.listeners.insert((port, id));
        (tcp.state, tcp.queue_max) = (State::Listen, queue_max(backlog));
        Ok(())
    }

    /// The sockets that no program has closed.
    pub fn open_count(&self) -> u32 {
        self.sockets.values().filter(|tcp| !tcp.is_orphan).count() as u32
    }

    pub fn served_ports(&self) -> impl Iterator<Item = u16> {
        self.listeners.iter().filter_map(|(_, id)| self.get(*id).endpoint.served_port(self.exposes_loopback))
    }

    /// The listeners, and then the connections.
    pub fn rows(&self, now: u64) -> Vec<Row<'_>> {
        let ends: BTreeMap<Id, u64> = self.lingering.iter().map(|(due, id)| (*id, *due)).collect();
        let listeners = self.listeners.iter().map(|(_, id)| {
            let tcp = self.get(*id);
            tcp.endpoint.row(*id, tcp.state as u8, [tcp.queue.len(), tcp.queue_max - 1])
        });
        let connections = self.sockets.values().filter_map(|tcp| {
            let mut row = tcp.endpoint.row(tcp.id, tcp.state as u8, [tcp.received.len(), tcp.queued()]);
            let transport = tcp.transport.as_ref()?;
            row.addresses.timer = match ends.get(&tcp.id) {
                // The end of such a socket wakes no node, so it can be over.
                Some(due_ns) => Some(Timer { kind: 3, due_ns: *due_ns, attempts: 0 }).filter(|_| *due_ns > now)?,
                None => tcp.due.map(|due_ns| transport.timer(due_ns)).unwrap_or_default(),
            };
            Some(if tcp.is_orphan || tcp.listener.is_some() { Row { inode: 0, ..row } } else { row })
        });
        listeners.chain(connections).collect()
    }

    pub fn accept(&mut self, id: Id) -> Result<Id, Error> {
        let listener = self.get_mut(id);
        if listener.state != State::Listen {
            return Err(EINVAL);
        }
        let accepted = listener.queue.pop_front().ok_or(EAGAIN)?;
        self.get_mut(accepted).listener = None;
        Ok(accepted)
    }

    /// Starts a connection, or returns the result of the attempt that is under way.
    pub fn connect(&mut self, id: Id, given: &[u8], base: &mut Base) -> Result<(), Error> {
        if address::family(given)? == libc::AF_UNSPEC {
            self.disconnect(id, base);
            return Ok(());
        }
        let tcp = self.get_mut(id);
        match (tcp.told, tcp.state) {
            (Told::Disconnecting, _) => Err(EINVAL),
            (Told::Unconnected, State::Closed) => self.start_connection(id, given, base).and(Err(EINPROGRESS)),
            (Told::Unconnected | Told::Connected, _) => Err(EISCONN),
            (Told::Connecting, State::SynSent | State::SynReceived) => Err(EALREADY),
            (Told::Connecting, State::Closed) => {
                let error = tcp.endpoint.socket.take_error().and(Err(ECONNABORTED));
                self.disconnect(id, base);
                error
            }
            (Told::Connecting, _) => {
                tcp.told = Told::Connected;
                Ok(())
            }
        }
    }

    fn start_connection(&mut self, id: Id, given: &[u8], base: &mut Base) -> Result<(), Error> {
        let (host, endpoint) = (self.host(), &self.get(id).endpoint);
        let given = address::read(endpoint.domain(), given)?;
        if address::is_group(given.ip()) || (given.is_ipv4() && endpoint.is_v6_only()) {
            return Err(ENETUNREACH);
        }
        let (from, to) = host.route(endpoint.local.ip(), given.ip())?;
        let to = SocketAddr::new(to, given.port());
        let port = self.port_for(id, SocketAddr::new(from, endpoint.local.port()), to, base)?;
        let from = SocketAddr::new(from, port);

        // Only the program sees loopback. The network carries the same segments as for a connection by name.
        let (source, target) =
            self.published_at(to).map_or((from, to), |server| ((host.0, port).into(), server.into()));

        self.opened += 1;
        let connection = Connection { opener: host.0, boot: self.boot, number: self.opened, port: target.port() };
        // A router refuses what lies outside of the cluster's network.
        let is_inside = |peer: &Ipv4Addr| peer.octets()[0] == 10 || self.neighbours.contains(peer);
        let peer = if host.owns(target.ip()) { Some(host.0) } else { host_of(target.ip()).filter(is_inside) };
        self.sides.insert((connection, true), id);
        if source == target {
            self.sides.insert((connection, false), id);
        }
        let tcp = self.sockets.get_mut(&id).expect("an open socket is known");
        self.ports.take(id, &mut tcp.endpoint, port);
        self.change(id, base, |tcp, base| {
            (tcp.endpoint.local, tcp.endpoint.peer, tcp.endpoint.socket.error) = (from, Some(to), None);
            (tcp.state, tcp.told, tcp.is_finished) = (State::SynSent, Told::Connecting, false);
            let window = tcp::window(&tcp.endpoint.socket.options);
            let transport = Transport::new((connection, true), host, peer.unwrap_or(host.0), window, base.now());
            let transport = tcp.transport.insert(transport);
            transport.send(Content::Open { from: source, to: target.ip(), window }, base);
            transport.flush(base);
        });
        Ok(())
    }

    /// Returns the server of another host that stands behind an address of `localhost`.
    fn published_at(&self, to: SocketAddr) -> Option<SocketAddrV4> {
        let server = *self.published.get(&to.port())?;
        // A client that tries `::1` first must go on to its own server on 127.0.0.1.
        let has_own = self.listeners.range((to.port(), 0)..=(to.port(), Id::MAX)).next().is_some();
        (!has_own && (to.ip() == Ipv4Addr::LOCALHOST || to.ip() == Ipv6Addr::LOCALHOST)).then_some(server)
    }

    /// Returns the port of a new connection. No other one may have the same four numbers.
    fn port_for(&mut self, id: Id, from: SocketAddr, to: SocketAddr, base: &mut Base) -> Result<u16, Error> {
        let sockets = &self.sockets;
        let is_twin = |other: Id| sockets[&other].transport.is_some() && sockets[&other].endpoint.peer == Some(to);
        if !sockets[&id].endpoint.has_port {
            let shares = |other: Id| sockets[&other].transport.as_ref().is_some_and(|it| it.side.1) && !is_twin(other);
            return self.ports.choose(shares).ok_or(EADDRNOTAVAIL);
        }
        let twin = self.ports.users(from.port()).find(|other| is_twin(*other) && sockets[other].endpoint.local == from);
        match twin {
            // Timestamps tell the old segments from the new ones.
            Some(twin) if sockets[&twin].state == State::TimeWait => self.change(twin, base, Tcp::abort),
            Some(_) => return Err(EADDRNOTAVAIL),
            None => {}
        }
        Ok(from.port())
    }

    /// Makes a socket unconnected again.
    fn disconnect(&mut self, id: Id, base: &mut Base) {
        self.stop_listening(id, base);
        self.change(id, base, |tcp, base| {
            if tcp.transport.is_some() && (tcp.queued() > 0 || !matches!(tcp.state, State::Closing | State::LastAck)) {
                tcp.endpoint.socket.error = Some(ECONNRESET);
            }
            tcp.abort(base);
            tcp.received.clear();
            tcp.endpoint.disconnect();
            (tcp.told, tcp.is_finished, tcp.endpoint.socket.shut) = (Told::Unconnected, false, Shut::default());
            base.wake(id, BROKEN);
        });
    }

    /// Resets the connections that nobody has accepted.
    fn stop_listening(&mut self, id: Id, base: &mut Base) {
        let tcp = self.sockets.get_mut(&id).expect("an open socket is known");
        if tcp.state != State::Listen {
            return;
        }
        tcp.state = State::Closed;
        // One that its peer has reset is only in the queue, and one within its handshake only has the port.
        let mut children: BTreeSet<Id> = tcp.queue.drain(..).collect();
        let port = tcp.endpoint.local.port();
        self.listeners.remove(&(port, id));
        if !tcp.endpoint.keeps_port {
            self.ports.release(id, &mut tcp.endpoint);
        }
        children.extend(self.ports.users(port).filter(|child| self.get(*child).listener == Some(id)));
        for child in children {
            self.change(child, base, |child, base| {
                child.is_orphan = true;
                child.abort(base);
            });
        }
    }

    pub fn shut_down(&mut self, id: Id, how: Shut, base: &mut Base) -> Result<(), Error> {
        base.wake(id, ANY);
        let tcp = self.get_mut(id);
        if tcp.told == Told::Connecting {
            let is_open = !matches!(tcp.state, State::SynSent | State::Closed);
            tcp.told = if is_open { Told::Connected } else { Told::Disconnecting };
        }
        match tcp.state {
            State::Listen if !how.reads => {}
            State::Listen | State::SynSent => self.disconnect(id, base),
            state => {
                tcp.endpoint.socket.shut.add(how);
                if state == State::Closed {
                    return Err(ENOTCONN);
                }
                if how.writes {
                    self.change(id, base, Tcp::finish);
                }
            }
        }
        Ok(())
    }

    /// Takes the last descriptor from a socket.
    pub fn close(&mut self, id: Id, base: &mut Base) {
        self.stop_listening(id, base);
        self.change(id, base, |tcp, base| {
            (tcp.is_orphan, tcp.endpoint.socket.shut) = (true, Shut::BOTH);
            let loses_bytes = !std::mem::take(&mut tcp.received).is_empty();
            if loses_bytes || tcp.state == State::SynSent || tcp.endpoint.socket.options.linger_ns() == Some(0) {
                tcp.abort(base);
            } else {
                tcp.finish(base);
            }
        });
    }

    /// Resets all connections, as if the machine had started anew.
    pub fn reset_all(&mut self, base: &mut Base) {
        for id in self.sides.values().copied().collect::<BTreeSet<Id>>() {
            // A reset with a number would wait for the segments before it.
            self.change(id, base, |tcp, base| {
                tcp.transport.iter_mut().for_each(|transport| transport.disown(base));
                tcp.state = State::Closed;
            });
        }
    }

    /// Resets one connection with a host, or all of them, as a firewall between the two does. Handshakes are left alone.
    pub fn reset(&mut self, peer: Ipv4Addr, fingerprint: Option<u64>, base: &mut Base) {
        let sides = self.sides.iter().filter(|((it, _), _)| fingerprint.is_none_or(|own| own == it.fingerprint()));
        let is_struck = |tcp: &Tcp| {
            tcp.transport.as_ref().is_some_and(|transport| transport.peer == peer)
                && !matches!(tcp.state, State::SynSent | State::TimeWait)
        };
        for id in sides.map(|(_, id)| *id).filter(|id| is_struck(self.get(*id))).collect::<Vec<Id>>() {
            self.change(id, base, |tcp, base| tcp.take_content(Content::Reset, base));
        }
    }

    /// Lets a socket replace a segment that it has not taken yet.
    pub fn expect(&mut self, stand_in: StandIn) {
        if let Some(id) = self.sides.get(&stand_in.side).copied() {
            self.get_mut(id).stand_ins.push(stand_in);
        }
    }

    /// Takes a segment from a host.
    pub fn take(&mut self, from: Ipv4Addr, segment: Segment, base: &mut Base) {
        let side = (segment.connection, !segment.from_opener);
        let owns = |id: &Id| self.get(*id).transport.as_ref().is_some_and(|transport| transport.owns(&segment));
        let Some(id) = self.sides.get(&side).copied().filter(owns) else {
            return self.take_unknown(from, segment, base);
        };
        let tcp = self.get(id);
        let listener = tcp.listener.filter(|_| tcp.state == State::SynReceived);
        let is_full = |listener: Id| self.get(listener).queue.len() >= self.get(listener).queue_max;
        // The handshake stays open, so the peer acknowledges each repeated SYN-ACK.
        let defer_s = listener.map_or(0, |listener| self.get(listener).endpoint.socket.options.number(DEFER_ACCEPT_S));
        let defer_ns = defer_s.min(DEFER_MAX_S) as u64 * SECOND_NS;
        let is_deferred = segment.content == Content::Nothing
            && tcp.transport.as_ref().is_some_and(|transport| transport.silence_ns(base.now()) < defer_ns);
        if listener.is_some_and(|listener| is_deferred || is_full(listener)) && segment.content != Content::Reset {
            return;
        }
        let is_waiting = tcp.state == State::TimeWait;
        let is_open = self.change(id, base, |tcp, base| {
            tcp.take(segment, base);
            let is_open = listener.is_some() && !matches!(tcp.state, State::SynReceived | State::Closed);
            tcp.is_orphan &= !is_open;
            if let Some(transport) = tcp.transport.as_mut().filter(|transport| transport.is_local() || is_waiting) {
                transport.acknowledge(base);
            }
            is_open
        });
        self.owing.push(id);
        if let Some(listener) = listener.filter(|_| is_open) {
            self.accepted.extend((from != self.address).then_some(side.0));
            self.get_mut(listener).queue.push_back(id);
            base.wake(listener, READABLE);
        }
    }

    /// The socket that the DNS server has for a connection.
    pub fn of_resolver(&self, connection: Connection) -> Option<Id> {
        // Each segment asks, so the port spares nearly all of them the search.
        let side = (connection.port == SERVER.port()).then_some((connection, false))?;
        self.sides.get(&side).copied().filter(|id| self.get(*id).is_of_resolver)
    }

    /// Takes a segment of a connection that this machine does not have.
    fn take_unknown(&mut self, host: Ipv4Addr, segment: Segment, base: &mut Base) {
        let Segment { connection, from_opener, acceptor, .. } = segment;
        match segment.content {
            Content::Reset => return,
            Content::Open { .. } if self.accepted.contains(&connection) => return,
            Content::Open { from, to, .. } if self.has_resolver && SocketAddr::new(to, connection.port) == SERVER => {
                let endpoint =
                    Endpoint { local: SERVER, peer: Some(from), ..Endpoint::new(libc::AF_INET, libc::SOCK_STREAM) };
                let mut tcp = Tcp::new(base.new_id(), endpoint);
                tcp.is_of_resolver = true;
                return self.begin_handshake(tcp, host, segment, base);
            }
            Content::Open { from, to, .. } => {
                let hash = Random(self.secret ^ u64::from(host.to_bits()) << 16 ^ u64::from(from.port())).draw();
                let listener_at = |(from, to): (SocketAddr, IpAddr)| {
                    let users = self.listeners.range((connection.port, 0)..=(connection.port, Id::MAX));
                    let listeners = users.map(|(_, id)| self.get(*id)).filter(|tcp| tcp.endpoint.covers(to));
                    let listener = receiver(listeners.map(|tcp| (tcp.id, &tcp.endpoint)), hash)?;
                    Some((listener, (from, SocketAddr::new(to, connection.port))))
                };
                let loopbacks = [IpAddr::from(Ipv4Addr::LOCALHOST), Ipv6Addr::LOCALHOST.into()].into_iter();
                let exposed = loopbacks.filter(|_| self.exposes_loopback && !to.is_loopback());
                let ends = [(from, to)].into_iter().chain(exposed.map(|ip| (SocketAddr::new(ip, from.port()), ip)));
                if let Some((listener, ends)) = ends.filter(|_| self.host().owns(to)).find_map(listener_at) {
                    return self.answer(listener, host, ends, segment, base);
                }
            }
            _ => {}
        }
        let reset =
            Segment { connection, from_opener: !from_opener, number: 0, expects: 0, acceptor, content: Content::Reset };
        self.host().send(Packet::Segment(host, reset), base);
    }

    /// Answers a SYN with a new socket, which inherits the options of the listener. A full listener ignores it.
    fn answer(
        &mut self,
        listener: Id,
        host: Ipv4Addr,
        (from, to): (SocketAddr, SocketAddr),
        open: Segment,
        base: &mut Base,
    ) {
        let Tcp { endpoint, queue, queue_max, .. } = self.get(listener);
        if queue.len() >= *queue_max {
            return;
        }
        let id = base.new_id();
        let mut tcp = Tcp::new(id, Endpoint { local: to, peer: Some(from), keeps_port: false, ..endpoint.clone() });
        (tcp.endpoint.socket.error, tcp.listener) = (None, Some(listener));
        tcp.endpoint.socket.options.leave_listener();
        self.ports.take(id, &mut tcp.endpoint, to.port());
        self.begin_handshake(tcp, host, open, base);
    }

    fn begin_handshake(&mut self, mut tcp: Tcp, host: Ipv4Addr, open: Segment, base: &mut Base) {
        // Until the handshake ends, nobody misses it.
        (tcp.state, tcp.told, tcp.is_orphan) = (State::SynReceived, Told::Connected, true);
        let (id, side, window) = (tcp.id, (open.connection, false), tcp::window(&tcp.endpoint.socket.options));
        let transport = tcp.transport.insert(Transport::new(side, self.host(), host, window, base.now()));
        transport.take(open, base);
        transport.next();
        transport.acceptor = self.boot;
        transport.send(Content::Accept { window }, base);
        transport.flush(base);
        self.sides.insert(side, id);
        self.sockets.insert(id, tcp);
        self.change(id, base, |_, _| ());
    }

    /// Sends the acknowledgements that no answer of the program has carried.
    pub fn acknowledge(&mut self, base: &mut Base) {
        for id in self.owing.drain(..) {
            self.sockets
                .get_mut(&id)
                .and_then(|tcp| tcp.transport.as_mut())
                .into_iter()
                .for_each(|it| it.acknowledge(base));
        }
    }

    /// Returns the connections whose acknowledgements can wait, because they would not even change the deadline of the node.
    pub fn patient(&mut self, deadline: Option<u64>) -> Vec<Side> {
        let mut sides = Vec::new();
        self.patient.retain(|id| {
            let Some(tcp) = self.sockets.get(id).filter(|tcp| tcp.is_patient()) else { return false };
            sides.extend(tcp.transport.as_ref().filter(|_| tcp.due > deadline).map(|transport| transport.side));
            true
        });
        sides
    }

    pub fn deadline(&self) -> Option<u64> {
        self.timers.first().map(|(due, _)| *due)
    }

    /// Handles the timers that are due.
    pub fn expire(&mut self, base: &mut Base) {
        while let Some((_, id)) = self.lingering.pop_front_if(|(due, _)| *due <= base.now()) {
            if self.sockets.contains_key(&id) {
                self.change(id, base, |tcp, _| tcp.state = State::Closed);
            }
        }
        while let Some(&(_, id)) = self.timers.first().filter(|(due, _)| *due <= base.now()) {
            self.change(id, base, |tcp, base| {
                let transport = tcp.transport.as_mut().expect("only a connection has a timer");
                if transport.expire(&tcp.endpoint.socket.options, tcp.is_orphan, base).is_err() {
                    tcp.end(Some(ETIMEDOUT), base);
                }
            });
        }
    }
}
