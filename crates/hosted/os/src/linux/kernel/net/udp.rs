//! The UDP sockets of a machine.

use std::collections::{BTreeMap, VecDeque};
use std::ffi::c_int;
use std::iter::repeat_n;
use std::net::{IpAddr, Ipv4Addr, SocketAddr};

use libc::{AF_INET, AF_UNSPEC, IPPROTO_IP, IPPROTO_IPV6, SOL_SOCKET};

use super::address::{self, Host};
use super::endpoint::{Endpoint, Ports, receiver};
use super::errors::{self, Cause};
use super::table::Row;
use crate::linux::kernel::base::events::{BAND, BROKEN, READABLE, WRITABLE, when};
use crate::linux::kernel::base::{Base, Buffer, Id, Random, SECOND_NS};
use crate::linux::kernel::error::{
    EACCES, EADDRINUSE, EADDRNOTAVAIL, EAFNOSUPPORT, EAGAIN, ECONNREFUSED, EDESTADDRREQ, EINVAL, EMSGSIZE, ENETUNREACH,
    EPIPE, Error,
};
use crate::linux::kernel::options::{self, Options, number_at};
use crate::linux::kernel::socket::{Control, ESTABLISHED, Incoming, Outgoing, Received, UNCONNECTED};
use crate::message::Output;
use crate::packet::{Datagram, HOPS, Packet, Payload, is_broadcast};
use crate::zone::SERVER;

/// The memory that Linux charges for a datagram beside its bytes.
const OVERHEAD: usize = 832;

/// The fields of the IP header that a receiver can ask for.
#[derive(Clone, Copy)]
struct Header {
    class: u8,
    hops: u8,
    /// Whether a multicast travels on `lo`.
    is_confined: bool,
}

struct Arrived {
    datagram: Datagram,
    header: Header,
    wall_ns: u64,
    /// Linux notes the interface of an IPv4 datagram only if the socket asks for it at that time.
    has_route: bool,
}

/// A datagram that has not left yet.
struct Draft {
    from: SocketAddr,
    to: SocketAddr,
    header: Header,
    bytes: Vec<u8>,
}

/// A multicast group on an interface: true for `lo`.
pub type Group = (IpAddr, bool);

pub struct Udp {
    pub endpoint: Endpoint,
    queue: VecDeque<Arrived>,
    /// Each entry looks like a datagram from the address that was not reached.
    errors: VecDeque<(Cause, Arrived)>,
    /// The parts that `MSG_MORE` holds back.
    unfinished: Option<Draft>,
    /// The memory of both queues.
    charged: usize,
    groups: Vec<Group>,
    /// The last peer. After a disconnection, Linux still takes datagrams of IPv6 only from there.
    last_peer: Option<IpAddr>,
    /// The address of `IP_MULTICAST_IF`.
    pub interface: Ipv4Addr,
}

pub struct Datagrams {
    host: Host,
    has_resolver: bool,
    secret: u64,
    sockets: BTreeMap<Id, Udp>,
    ports: Ports,
}

fn memory(datagram: &Datagram) -> usize {
    OVERHEAD + if let Payload::Bytes(bytes) = &datagram.payload { bytes.len() } else { 0 }
}

impl Udp {
    /// For a blocking socket Linux checks the sums first, or its reader would hang after `poll`.
    pub fn readiness(&self, is_blocking: bool) -> u32 {
        let is_readable = self.queue.iter().any(|it| !is_blocking || it.datagram.payload != Payload::Damaged);
        let events = when(is_readable, READABLE) | when(!self.errors.is_empty(), BROKEN);
        self.endpoint.socket.readiness() | events | WRITABLE | BAND
    }

    /// The length of the next datagram.
    pub fn next_len(&self) -> usize {
        let intact = self.queue.iter().find(|arrived| arrived.datagram.payload != Payload::Damaged);
        intact.map_or(0, |arrived| memory(&arrived.datagram) - OVERHEAD)
    }

    pub fn receive(&mut self, message: &mut Incoming<'_>) -> Result<Received, Error> {
        self.endpoint.socket.take_error()?;
        // Linux checks the sum while it copies. So a damaged datagram wakes a reader, who then finds nothing.
        while self.queue.pop_front_if(|arrived| arrived.datagram.payload == Payload::Damaged).is_some() {
            self.charged -= OVERHEAD;
        }
        let Some(arrived @ Arrived { datagram: Datagram { from, payload: Payload::Bytes(bytes), .. }, .. }) =
            self.queue.front()
        else {
            let has_ended = self.endpoint.socket.shut.reads && !message.has(libc::MSG_DONTWAIT);
            return if has_ended { Ok(Received::default()) } else { Err(EAGAIN) };
        };
        let from = address::write(self.endpoint.domain(), *from);
        let controls = controls(&self.endpoint.socket.options, arrived, false);
        let received = message.put_datagram(bytes).map(|received| Received { from, controls, ..received });
        if !message.has(libc::MSG_PEEK) {
            self.charged -= memory(&arrived.datagram);
            self.queue.pop_front();
        }
        received
    }

    /// Takes the next entry of the error queue, even with `MSG_PEEK`.
    pub fn receive_error(&mut self, id: Id, into: &mut dyn Buffer, base: &mut Base) -> Result<Received, Error> {
        let (cause, arrived) = self.errors.pop_front().ok_or(EAGAIN)?;
        self.charged -= memory(&arrived.datagram);
        // `SO_ERROR` follows the refusals in the queue.
        let next = self.errors.front().map(|(cause, _)| *cause);
        if next == Some(Cause::Refused) || cause == Cause::Refused {
            self.endpoint.socket.error = next.filter(|next| *next == Cause::Refused).map(Cause::error);
        }
        if next.is_some() {
            base.wake(id, BROKEN);
        }
        let (domain, to) = (self.endpoint.domain(), arrived.datagram.from);
        let mut controls = controls(&self.endpoint.socket.options, &arrived, true);
        controls.retain(|control| cause == Cause::Refused || control.level == SOL_SOCKET);
        controls.push(cause.control(domain, to.ip()));
        let quote = if let Payload::Bytes(bytes) = &arrived.datagram.payload { &bytes[..] } else { &[] };
        let received = Incoming { into, flags: 0, done: 0, sender: None }.put_datagram(quote)?;
        Ok(Received { from: address::write(domain, to), controls, is_error: true, ..received })
    }

    pub fn forget_errors(&mut self) {
        self.errors.drain(..).for_each(|(_, arrived)| self.charged -= memory(&arrived.datagram));
    }

    fn buffer(&self) -> usize {
        self.endpoint.socket.options.number(options::RECEIVE_BUFFER) as usize
    }

    /// Adds an entry to the error queue, if the program has asked for it. Returns whether it has asked.
    fn report(&mut self, id: Id, cause: Cause, datagram: Datagram, header: Header, base: &mut Base) -> bool {
        let asks = self.endpoint.socket.options.is_on(errors::option(datagram.from.ip()));
        if asks && self.charged + memory(&datagram) < self.buffer() {
            self.charged += memory(&datagram);
            self.errors.push_back((cause, Arrived { datagram, header, wall_ns: base.time.wall_ns, has_route: true }));
            base.wake(id, BROKEN);
        }
        asks
    }

    /// Joins or leaves a multicast group.
    pub fn change_group(&mut self, group: Group, joins: bool) -> Result<(), Error> {
        match (joins, self.groups.contains(&group)) {
            (true, _) if !group.0.is_multicast() => return Err(EINVAL),
            (true, true) => return Err(EADDRINUSE),
            (false, false) => return Err(EADDRNOTAVAIL),
            (true, false) => self.groups.push(group),
            (false, true) => self.groups.retain(|known| *known != group),
        }
        Ok(())
    }

    /// Reads the address of `connect` or `sendto`. A socket of IPv6 takes those of IPv4 too.
    fn read_peer(&self, given: &[u8]) -> Result<SocketAddr, Error> {
        let domain = if address::family(given)? == AF_INET { AF_INET } else { self.endpoint.domain() };
        address::read(domain, given)
    }

    fn route(&self, host: Host, source: IpAddr, to: SocketAddr) -> Result<(IpAddr, SocketAddr), Error> {
        if to.is_ipv4() && self.endpoint.is_v6_only() {
            return Err(ENETUNREACH);
        }
        let (from, ip) = host.route(source, to.ip())?;
        if is_broadcast(ip) && !self.endpoint.socket.options.is_on(options::BROADCAST) {
            return Err(EACCES);
        }
        Ok((from, SocketAddr::new(ip, to.port())))
    }

    /// Returns the source address and the header of a datagram, by the options and the control messages.
    fn header(&self, to: IpAddr, controls: &[Control]) -> Result<(IpAddr, Header), Error> {
        let (class, hops) = match (to.is_ipv4(), to.is_multicast()) {
            (true, false) => (options::TOS, options::TTL),
            (true, true) => (options::TOS, options::MULTICAST_TTL),
            (false, false) => (options::V6_CLASS, options::V6_HOPS),
            (false, true) => (options::V6_CLASS, options::V6_MULTICAST_HOPS),
        };
        let [class, hops] = [class, hops].map(|name| self.endpoint.socket.options.number(name) as u8);
        let (mut source, mut header) = (self.endpoint.local.ip(), Header { class, hops, is_confined: false });
        let level = if to.is_ipv4() { IPPROTO_IP } else { IPPROTO_IPV6 };
        for Control { level, kind, bytes } in
            controls.iter().filter(|it| it.level == level || it.kind == libc::IPV6_PKTINFO)
        {
            let byte =
                || if let [byte] = bytes[..] { Ok(byte) } else { u8::try_from(number_at(bytes, 0)?).or(Err(EINVAL)) };
            let mut named = source;
            match (*level, *kind) {
                (IPPROTO_IP, libc::IP_TOS) | (IPPROTO_IPV6, libc::IPV6_TCLASS) => header.class = byte()?,
                (IPPROTO_IP, libc::IP_TTL) | (IPPROTO_IPV6, libc::IPV6_HOPLIMIT) => header.hops = byte()?,
                (IPPROTO_IP, libc::IP_PKTINFO) => named = address::v4_at(bytes, 4)?.into(),
                (IPPROTO_IPV6, libc::IPV6_PKTINFO) => named = address::v6_at(bytes, 0)?.to_canonical(),
                _ => return Err(EINVAL),
            }
            source = if named.is_unspecified() { source } else { named };
        }
        Ok((source, header))
    }

    /// Returns an empty datagram with the addresses and the header for a message.
    fn draft(&self, host: Host, message: &Outgoing<'_>) -> Result<Draft, Error> {
        let is_v4 = self.endpoint.domain() == AF_INET;
        let named = match message.to.map(|given| address::family(given).map(|family| (given, family))).transpose()? {
            Some((given, AF_UNSPEC)) if is_v4 => Some(address::read_as(AF_INET, given)?),
            // A socket of IPv6 passes an IPv4 peer on as if the program had named it, unless the program has named nothing.
            None => self.endpoint.peer.filter(|peer| peer.is_ipv4() && !is_v4),
            Some((_, AF_UNSPEC)) if self.endpoint.peer.is_some_and(|peer| peer.is_ipv4()) => {
                return Err(ENETUNREACH);
            }
            Some((_, AF_UNSPEC)) => None,
            Some((_, AF_INET)) if self.endpoint.is_v6_only() => return Err(ENETUNREACH),
            Some((given, _)) => Some(self.read_peer(given).map_err(|error| if is_v4 { error } else { EINVAL })?),
        };
        if named.is_some_and(|to| to.port() == 0 && !(to.is_ipv4() && self.endpoint.is_v6_only())) {
            return Err(EINVAL);
        }
        let to = named.or(self.endpoint.peer).ok_or(EDESTADDRREQ)?;
        // The wildcard of IPv6 leads to IPv4, if the socket has such an address.
        let ip = if self.endpoint.local.is_ipv4() && to.is_ipv6() { Ipv4Addr::LOCALHOST.into() } else { to.ip() };
        let (source, header) = self.header(ip, message.controls)?;
        let (from, to) = self.route(host, source, to)?;
        let from = SocketAddr::new(from, self.endpoint.local.port());
        Ok(Draft { from, to, header, bytes: Vec::new() })
    }

    /// The MTU of the path to this address, unless `IPV6_MTU` is lower.
    fn mtu(&self, host: Host, to: IpAddr) -> u32 {
        match self.endpoint.socket.options.number(options::V6_MTU) as u32 {
            chosen @ 1.. if to.is_ipv6() => chosen.min(host.mtu(to)),
            _ => host.mtu(to),
        }
    }

    /// The most bytes in a datagram to this address.
    fn len_max(&self, host: Host, to: IpAddr) -> usize {
        let options = &self.endpoint.socket.options;
        let discovery = options.number(if to.is_ipv4() { options::MTU_DISCOVERY } else { options::V6_MTU_DISCOVERY });
        let stays_whole = (libc::IP_PMTUDISC_DO..=libc::IP_PMTUDISC_INTERFACE).contains(&discovery)
            || (to.is_ipv6() && options.is_on(options::V6_DONT_FRAGMENT));
        let mtu = self.mtu(host, to) as usize;
        match (stays_whole && mtu < usize::from(u16::MAX), to.is_ipv4()) {
            (true, true) => mtu - 28,
            (true, false) => mtu - 48,
            (false, true) => 65_507,
            (false, false) => 65_527,
        }
    }
}

/// The control messages that the options of a receiver ask for, in the order of Linux.
fn controls(
    options: &Options,
    Arrived { datagram, header, wall_ns, has_route }: &Arrived,
    is_error: bool,
) -> Vec<Control> {
    let mut controls = Vec::new();
    let mut add = |option, level, kind, parts: &[&[u8]]| {
        if options.is_on(option) {
            controls.push(Control { level, kind, bytes: parts.concat() });
        }
    };
    let (seconds, nanos) = ((wall_ns / SECOND_NS).to_ne_bytes(), wall_ns % SECOND_NS);
    add(options::TIMESTAMP, SOL_SOCKET, libc::SCM_TIMESTAMP, &[&seconds, &(nanos / 1_000).to_ne_bytes()]);
    add(options::TIMESTAMP_NS, SOL_SOCKET, libc::SCM_TIMESTAMPNS, &[&seconds, &nanos.to_ne_bytes()]);
    let to = datagram.to.ip();
    let interface = if *has_route { Host::interface(to) } else { 0 };
    let [interface, class, hops] = [interface, header.class.into(), header.hops.into()].map(i32::to_ne_bytes);
    add(options::V6_PACKET_INFO, IPPROTO_IPV6, libc::IPV6_PKTINFO, &[&address::mapped(to).octets(), &interface]);
    if let IpAddr::V4(to) = to {
        // The first address is the one from which to answer.
        let own = if address::is_group(to.into()) || !has_route || is_error { Ipv4Addr::UNSPECIFIED } else { to };
        add(options::PACKET_INFO, IPPROTO_IP, libc::IP_PKTINFO, &[&interface, &own.octets(), &to.octets()]);
        add(options::RECEIVE_TTL, IPPROTO_IP, libc::IP_TTL, &[&hops]);
        add(options::RECEIVE_TOS, IPPROTO_IP, libc::IP_TOS, &[&[header.class]]);
    } else {
        add(options::V6_RECEIVE_HOPS, IPPROTO_IPV6, libc::IPV6_HOPLIMIT, &[&hops]);
        add(options::V6_RECEIVE_CLASS, IPPROTO_IPV6, libc::IPV6_TCLASS, &[&class]);
    }
    controls
}

impl Datagrams {
    pub fn new(host: Host, has_resolver: bool, random: &mut Random) -> Datagrams {
        let mut ports = Ports::default();
        ports.start_at(random.draw());
        Datagrams { host, has_resolver, secret: random.draw(), sockets: BTreeMap::new(), ports }
    }

    pub fn open(&mut self, id: Id, domain: c_int) {
        let (endpoint, interface) = (Endpoint::new(domain, libc::SOCK_DGRAM), Ipv4Addr::UNSPECIFIED);
        let (queue, errors, unfinished, groups) = Default::default();
        self.sockets
            .insert(id, Udp { endpoint, queue, errors, unfinished, charged: 0, groups, last_peer: None, interface });
    }

    pub fn get(&self, id: Id) -> &Udp {
        self.sockets.get(&id).expect("an open socket is known")
    }

    pub fn get_mut(&mut self, id: Id) -> &mut Udp {
        self.sockets.get_mut(&id).expect("an open socket is known")
    }

    pub fn served_ports(&self) -> impl Iterator<Item = u16> {
        self.sockets.values().filter_map(|udp| udp.endpoint.served_port(false))
    }

    /// The sockets that have a port.
    pub fn rows(&self) -> impl Iterator<Item = Row<'_>> {
        self.sockets.iter().filter(|(_, udp)| udp.endpoint.has_port).map(|(id, udp)| {
            let state = if udp.endpoint.peer.is_some() { ESTABLISHED } else { UNCONNECTED };
            udp.endpoint.row(*id, state, [udp.charged, 0])
        })
    }

    pub fn close(&mut self, id: Id) {
        let mut udp = self.sockets.remove(&id).expect("a socket is closed once");
        self.ports.release(id, &mut udp.endpoint);
    }

    pub fn bind(&mut self, id: Id, given: &[u8]) -> Result<(), Error> {
        let mut endpoint = self.get(id).endpoint.clone();
        let given = endpoint.check_bind(self.host, given, endpoint.peer.is_none())?;
        endpoint.bind(given);
        let port = if given.port() == 0 { self.ports.choose(|_| false) } else { Some(given.port()) };
        let is_free = |port: &u16| !self.ports.users(*port).any(|id| endpoint.collides(&self.get(id).endpoint, false));
        let port = port.filter(is_free).ok_or(EADDRINUSE)?;
        self.ports.take(id, &mut endpoint, port);
        self.get_mut(id).endpoint = endpoint;
        Ok(())
    }

    /// Gives a socket a port, unless it has one.
    fn bind_anywhere(&mut self, id: Id) -> Result<&mut Udp, Error> {
        let udp = self.sockets.get_mut(&id).expect("an open socket is known");
        if !udp.endpoint.has_port {
            let port = self.ports.choose(|_| false).ok_or(EAGAIN)?;
            self.ports.take(id, &mut udp.endpoint, port);
        }
        Ok(udp)
    }

    pub fn connect(&mut self, id: Id, given: &[u8]) -> Result<(), Error> {
        if address::family(given)? == AF_UNSPEC {
            let endpoint = &mut self.sockets.get_mut(&id).expect("an open socket is known").endpoint;
            endpoint.disconnect();
            if !endpoint.keeps_port {
                self.ports.release(id, endpoint);
                endpoint.local.set_port(0);
            }
            return Ok(());
        }
        let host = self.host;
        let udp = self.bind_anywhere(id)?;
        if address::family(given)? == AF_INET && udp.endpoint.is_v6_only() {
            return Err(EAFNOSUPPORT);
        }
        let (from, to) = udp.route(host, udp.endpoint.local.ip(), udp.read_peer(given)?)?;
        (udp.endpoint.peer, udp.last_peer) = (Some(to), Some(to.ip()));
        if udp.endpoint.local.ip().is_unspecified() {
            udp.endpoint.local.set_ip(from);
        }
        Ok(())
    }

    pub fn send(&mut self, id: Id, message: &mut Outgoing<'_>, base: &mut Base) -> Result<usize, Error> {
        let (host, len) = (self.host, message.bytes.left());
        let udp = self.bind_anywhere(id)?;
        if udp.endpoint.domain() == AF_INET && len > usize::from(u16::MAX) {
            return Err(EMSGSIZE);
        }
        // Only the first part of a datagram decides where it goes.
        let Draft { from, to, header, mut bytes } =
            udp.unfinished.take().map_or_else(|| udp.draft(host, message), Ok)?;
        if bytes.len() + len > udp.len_max(host, to.ip()) {
            // For IPv4, Linux names the port of `connect`.
            let port = if to.is_ipv4() { udp.endpoint.peer.map_or(0, |peer| peer.port()) } else { to.port() };
            let entry = Datagram { from: (to.ip(), port).into(), to: from, hops: HOPS, payload: Payload::Refusal };
            // IPv4 refuses what no header can describe before it looks at the route.
            if to.is_ipv6() || len <= usize::from(u16::MAX) {
                udp.report(id, Cause::TooLong(udp.mtu(host, to.ip())), entry, header, base);
            }
            return Err(EMSGSIZE);
        }
        udp.endpoint.socket.take_error()?;
        if udp.endpoint.socket.shut.writes {
            return Err(EPIPE);
        }
        let part = message.bytes.take(len)?;
        bytes = if bytes.is_empty() { part } else { [bytes, part].concat() };
        if message.flags & libc::MSG_MORE != 0 {
            udp.unfinished = Some(Draft { from, to, header, bytes });
            return Ok(len);
        }
        let datagram = Datagram { from, to, hops: header.hops, payload: Payload::Bytes(bytes) };

        // The memory of the datagram is free again at once, which is an edge for epoll.
        base.wake(id, WRITABLE | BAND);

        let (options, ip) = (&udp.endpoint.socket.options, to.ip());
        let (loops, is_confined) = match ip {
            IpAddr::V4(_) => (options.is_on(options::MULTICAST_LOOP), udp.interface.is_loopback()),
            IpAddr::V6(_) => {
                (options.is_on(options::V6_MULTICAST_LOOP), options.number(options::V6_MULTICAST_INTERFACE) == 1)
            }
        };
        let is_confined = from.ip().is_loopback() || (ip.is_multicast() && is_confined);
        let leaves = !(host.owns(ip) || is_confined || (ip.is_multicast() && header.hops == 0));
        let is_query = self.has_resolver && to == SERVER;
        let stays = is_query || host.owns(ip) || is_broadcast(ip) || (ip.is_multicast() && loops);
        let mut copies = repeat_n(datagram, usize::from(leaves) + usize::from(stays));
        if leaves {
            base.outputs.extend(copies.next().map(Packet::Datagram).map(Output::Packet));
        }
        match copies.next() {
            Some(datagram) if is_query => base.looped.push_back(Packet::Datagram(datagram)),
            Some(datagram) => self.deliver(datagram, Header { is_confined, ..header }, base),
            None => {}
        }
        Ok(len)
    }

    /// Takes a datagram from the network.
    pub fn take(&mut self, datagram: Datagram, base: &mut Base) {
        // The network clears the traffic class, as many real ones do.
        let header = Header { class: 0, hops: datagram.hops, is_confined: false };
        self.deliver(datagram, header, base);
    }

    /// The sockets that get a datagram.
    fn receivers(&self, Datagram { from, to, .. }: &Datagram, header: Header) -> Vec<Id> {
        let is_sender = |peer: SocketAddr| peer.ip() == from.ip() && [0, from.port()].contains(&peer.port());
        let is_expected = |id: &Id| to.is_ipv4() || self.get(*id).last_peer.is_none_or(|peer| peer == from.ip());
        let users = self.ports.users(to.port()).filter(is_expected).map(|id| (id, &self.get(id).endpoint));
        let candidates = users.filter(|(_, it)| it.covers(to.ip()) && it.peer.is_none_or(is_sender));
        if address::is_group(to.ip()) {
            candidates.map(|(id, _)| id).filter(|id| self.hears(*id, (to.ip(), header.is_confined))).collect()
        } else {
            let hash =
                Random(self.secret ^ (address::mapped(from.ip()).to_bits() as u64) << 16 ^ u64::from(from.port()))
                    .draw();
            receiver(candidates, hash).into_iter().collect()
        }
    }

    fn deliver(&mut self, datagram: Datagram, header: Header, base: &mut Base) {
        let (Datagram { from, to, .. }, receivers) = (&datagram, self.receivers(&datagram, header));
        match &datagram.payload {
            Payload::Refusal => return self.take_refusal(datagram, header, base),
            Payload::Bytes(bytes) if receivers.is_empty() && !address::is_group(to.ip()) => {
                let refusal = Datagram { from: *to, to: *from, hops: HOPS, payload: Payload::Refusal };
                // Between hosts it quotes no bytes, as RFC 792 allows. Stored cases depend on the length of this packet.
                if !self.host.owns(from.ip()) {
                    return self.host.send(Packet::Datagram(refusal), base);
                }
                let payload = Payload::Bytes(errors::quote(to.ip(), bytes));
                // ICMP of IPv4 has the precedence "internetwork control".
                let class = if to.is_ipv4() { header.class & 0x1e | 0xc0 } else { 0 };
                self.take_refusal(Datagram { payload, ..refusal }, Header { class, hops: HOPS, ..header }, base);
            }
            Payload::Bytes(_) | Payload::Damaged => {}
        }
        for (datagram, id) in repeat_n(datagram, receivers.len()).zip(receivers) {
            let udp = self.get_mut(id);
            if udp.charged <= udp.buffer() {
                udp.charged += memory(&datagram);
                let asks = |option| udp.endpoint.socket.options.is_on(option);
                let has_route = datagram.to.is_ipv6() || asks(options::PACKET_INFO) || asks(options::V6_PACKET_INFO);
                let wall_ns = base.time.wall_ns;
                udp.queue.push_back(Arrived { datagram, header, wall_ns, has_route });
                base.wake(id, READABLE);
            }
        }
    }

    /// Takes an answer of ICMP, with the bytes that it quotes. A socket without a peer learns of it only if it has asked.
    fn take_refusal(&mut self, refusal: Datagram, header: Header, base: &mut Base) {
        for id in self.receivers(&refusal, header) {
            let udp = self.get_mut(id);
            if udp.report(id, Cause::Refused, refusal.clone(), header, base) || udp.endpoint.peer.is_some() {
                udp.endpoint.socket.error = Some(ECONNREFUSED);
                base.wake(id, BROKEN);
            }
        }
    }

    /// By default a socket hears each multicast group that any socket of its host has joined.
    fn hears(&self, id: Id, joined @ (group, _): Group) -> bool {
        let all = if group.is_ipv4() { options::MULTICAST_ALL } else { options::V6_MULTICAST_ALL };
        let has_joined = |udp: &Udp| udp.groups.contains(&joined);
        let is_automatic = matches!(group, IpAddr::V4(group) if group == Ipv4Addr::new(224, 0, 0, 1))
            || matches!(group, IpAddr::V6(group) if group.to_bits() == 0xff02 << 112 | 1);
        is_broadcast(group)
            || has_joined(self.get(id))
            || (self.get(id).endpoint.socket.options.is_on(all)
                && (is_automatic || self.sockets.values().any(has_joined)))
    }
}
