//! A TCP socket: its states, and what the calls of a program return in each.

use std::collections::VecDeque;

use serde::{Deserialize, Serialize};

use super::dialogue::Dialogue;
use super::endpoint::Endpoint;
use super::transport::Transport;
use crate::choice::Choice;
use crate::linux::kernel::base::events::{ANY, CLOSED, READABLE, WRITABLE, when};
use crate::linux::kernel::base::{Base, Id, MILLISECOND_NS};
use crate::linux::kernel::error::{EAGAIN, ECONNREFUSED, ECONNRESET, ENOTCONN, EPIPE, Error};
use crate::linux::kernel::options::{
    CORK, LOW_WATER, Options, RECEIVE_BUFFER, SEGMENT_MAX, SEND_BUFFER, UNSENT_MAX, WINDOW_MAX,
};
use crate::linux::kernel::socket::{Incoming, Outgoing, Shut};
use crate::message::StandIn;
use crate::packet::{Content, Segment};

/// The bytes that a send queue takes under any memory pressure: `tcp_wmem[0]`, less the overhead of one `sk_buff`. Linux guarantees them in
/// `tcp_wmem_schedule`, and PgBouncer relies on that for its login.
const GUARANTEED_LEN: usize = 4_096 - 1_280;

/// The longest time for which `TCP_CORK` and `MSG_MORE` hold back bytes.
const CORK_NS: u64 = 200 * MILLISECOND_NS;

/// The send buffers that Linux gives to a new connection over loopback, and over Ethernet.
const LOCAL_SEND_BUFFER: i32 = 2_626_560;
const SEND_BUFFER_BYTES: i32 = 87_040;

/// The segment sizes that Linux reports: without a connection, over loopback, and over Ethernet for IPv4 and for IPv6.
const DEFAULT_SEGMENT_LEN: i32 = 536;
const LOCAL_SEGMENT_LEN: i32 = 32_741;
const SEGMENT_LENS: [i32; 2] = [1_448, 1_428];

/// The bytes that the timestamps take from each segment.
const TIMESTAMPS_LEN: i32 = 12;

/// The states of RFC 9293, with the numbers of Linux.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub enum State {
    Established = 1,
    SynSent,
    SynReceived,
    FinWait1,
    FinWait2,
    TimeWait,
    Closed,
    CloseWait,
    LastAck,
    Listen,
    Closing,
}

/// What `connect` has told the program so far.
#[derive(Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub enum Told {
    Unconnected,
    Connecting,
    Connected,
    /// A `shutdown` has come between the attempt and its failure.
    Disconnecting,
}

#[derive(Serialize, Deserialize)]
pub struct Tcp {
    pub id: Id,
    pub endpoint: Endpoint,
    pub state: State,
    pub told: Told,
    /// Whether the program has closed the socket. The kernel keeps it until its connection ends.
    pub is_orphan: bool,
    /// Whether the DNS server of the kernel has accepted it. Then it is an orphan too.
    pub is_of_resolver: bool,
    pub transport: Option<Transport>,
    pub received: VecDeque<u8>,
    /// Whether a FIN has arrived.
    pub is_finished: bool,
    /// For a listener: its connections that wait for `accept`, and their limit.
    pub queue: VecDeque<Id>,
    pub queue_max: usize,
    /// For a connection that nobody has accepted yet: its listener.
    pub listener: Option<Id>,
    /// The entry of this socket in the list of timers.
    pub due: Option<u64>,
    /// Whether a writer may wait for room.
    was_full: bool,
    /// The segment size that the handshake has fixed. Only `TCP_MAXSEG` shows it.
    agreed_segment_len: Option<i32>,
    dialogue: Dialogue,
    pub stand_ins: Vec<StandIn>,
    /// The rest of [`StandIn::muted`].
    muted: Vec<u8>,
}

/// The bytes that a peer may be ahead of the reader. Linux reserves the other half of the buffer for its own structures.
pub fn window(options: &Options) -> u32 {
    options.number(RECEIVE_BUFFER) as u32 / 2
}

/// Removes the common beginning of both. The first byte that differs ends the muting.
fn mute(bytes: &mut Vec<u8>, muted: &mut Vec<u8>) {
    let len = bytes.iter().zip(&*muted).take_while(|(byte, expected)| byte == expected).count();
    bytes.drain(..len);
    muted.drain(..if bytes.is_empty() { len } else { muted.len() });
}

impl Tcp {
    pub fn new(id: Id, endpoint: Endpoint) -> Tcp {
        Tcp {
            id,
            endpoint,
            state: State::Closed,
            told: Told::Unconnected,
            is_orphan: false,
            is_of_resolver: false,
            transport: None,
            received: VecDeque::new(),
            is_finished: false,
            queue: VecDeque::new(),
            queue_max: 0,
            listener: None,
            due: None,
            was_full: false,
            agreed_segment_len: None,
            dialogue: Dialogue::default(),
            stand_ins: Vec::new(),
            muted: Vec::new(),
        }
    }

    fn options(&self) -> &Options {
        &self.endpoint.socket.options
    }

    fn chosen_segment_len(&self) -> Option<i32> {
        Some(self.options().number(SEGMENT_MAX)).filter(|len| *len > 0)
    }

    /// The value of `TCP_MAXSEG`.
    pub fn segment_len(&self) -> i32 {
        self.agreed_segment_len.or_else(|| self.chosen_segment_len()).unwrap_or(DEFAULT_SEGMENT_LEN)
    }

    /// The value of `TCP_WINDOW_CLAMP`. Each connection has one, even if the program has set none.
    pub fn window_max(&self) -> i32 {
        match self.options().number(WINDOW_MAX) {
            0 if self.transport.is_some() => window(self.options()) as i32,
            chosen => chosen,
        }
    }

    pub fn queued(&self) -> usize {
        self.transport.as_ref().filter(|_| self.state != State::Closed).map_or(0, Transport::queued)
    }

    pub fn unsent(&self) -> usize {
        self.transport.as_ref().filter(|_| self.state != State::Closed).map_or(0, |transport| transport.unsent.len())
    }

    /// The bytes that `send` accepts now.
    fn room(&self) -> usize {
        let unsent = self.transport.as_ref().map_or(0, |transport| transport.unsent.len());
        let is_ahead = self.options().is_on(UNSENT_MAX) && unsent >= self.options().number(UNSENT_MAX) as u32 as usize;
        if is_ahead { 0 } else { (self.options().number(SEND_BUFFER) as usize).saturating_sub(self.queued()) }
    }

    /// Linux wakes a writer only once a third of the buffer is free.
    fn is_writable(&self) -> bool {
        self.room() > 0 && self.room() >= self.queued() / 2
    }

    /// Wakes the writers, if a segment, a timer or an option has made room.
    pub fn wake_writer(&mut self, base: &mut Base) {
        let is_full = !self.is_writable();
        if std::mem::replace(&mut self.was_full, is_full) && !is_full {
            base.wake(self.id, WRITABLE);
        }
    }

    /// Whether an acknowledgement is due that would wake nobody, and send nothing.
    pub fn is_patient(&self) -> bool {
        let is_open = matches!(self.state, State::Established | State::CloseWait);
        is_open && !self.was_full && self.transport.as_ref().is_some_and(Transport::is_only_unacknowledged)
    }

    /// A full window counts, even if `SO_RCVLOWAT` asks for more.
    pub fn is_readable(&self) -> bool {
        self.received.len() >= (self.options().number(LOW_WATER) as usize).min(window(self.options()) as usize / 2)
    }

    pub fn readiness(&self) -> u32 {
        let socket = &self.endpoint.socket;
        match self.state {
            State::Listen => when(!self.queue.is_empty(), READABLE),
            State::SynSent | State::SynReceived => socket.readiness(),
            state => {
                socket.readiness()
                    | when(state == State::Closed, CLOSED)
                    | when(self.is_readable(), READABLE)
                    | when(socket.shut.writes || self.is_writable(), WRITABLE)
            }
        }
    }

    /// Accepts bytes for sending, and returns their number.
    pub fn send(&mut self, message: &mut Outgoing<'_>, base: &mut Base) -> Result<usize, Error> {
        let len_min = GUARANTEED_LEN.saturating_sub(self.queued()).max(1);
        let (room, is_corked) = (self.room(), self.options().is_on(CORK) || message.flags & libc::MSG_MORE != 0);
        self.endpoint.socket.take_error()?;
        let transport = match (self.state, &mut self.transport) {
            (State::SynSent, _) => return Err(EAGAIN),
            (State::Established | State::CloseWait, Some(transport)) if !self.endpoint.socket.shut.writes => transport,
            _ => return Err(EPIPE),
        };
        let mut len = message.bytes.left().min(room);
        if len == 0 && message.bytes.left() > 0 {
            return Err(EAGAIN);
        }
        if len > len_min
            && !transport.is_local()
            && message.flags & libc::MSG_DONTWAIT != 0
            && let Some(random) = base.choices.strikes(Choice::ShortWrite)
        {
            len = len_min + random.below(len - len_min);
            // An edge-triggered writer waits after a short write.
            base.wake(self.id, WRITABLE);
        }
        let mut bytes = message.bytes.take(len)?;
        mute(&mut bytes, &mut self.muted);
        self.dialogue.say(&bytes, message.bytes.left(), transport, base);
        transport.unsent.extend(bytes);
        transport.corked_until = is_corked.then(|| transport.corked_until.unwrap_or(base.now() + CORK_NS));
        transport.flush(base);
        Ok(len)
    }

    /// Receives bytes, and returns their number; 0 at the end.
    pub fn receive(&mut self, message: &mut Incoming<'_>, base: &mut Base) -> Result<usize, Error> {
        if self.state == State::Listen {
            return Err(ENOTCONN);
        }
        let start = message.peeks_at().unwrap_or(0);
        if self.received.len() <= start {
            let socket = &mut self.endpoint.socket;
            // An error waits for the next call, if this one has bytes.
            if self.is_finished || (message.done > 0 && socket.error.is_some()) {
                return Ok(0);
            }
            socket.take_error()?;
            return match self.state {
                _ if socket.shut.reads => Ok(0),
                State::Closed => Err(ENOTCONN),
                _ => Err(EAGAIN),
            };
        }
        let len = (self.received.len() - start).min(message.into.left());
        if message.has(libc::MSG_TRUNC) {
            message.into.skip(len);
        } else {
            message.into.put(&self.received.make_contiguous()[start..][..len])?;
        }
        if !message.has(libc::MSG_PEEK) {
            self.received.drain(..len);
            self.transport
                .iter_mut()
                .filter(|_| !self.is_finished)
                .for_each(|transport| transport.consume(len as u32, base));
        }
        Ok(len)
    }

    /// Carries out what follows from changed options.
    pub fn adjust(&mut self, base: &mut Base) {
        let (window, is_corked) = (window(self.options()), self.options().is_on(CORK));
        if let Some(transport) = self.transport.as_mut().filter(|transport| !transport.is_opening()) {
            transport.resize(window, base);
            transport.corked_until.take_if(|_| !is_corked);
            transport.flush(base);
        }
    }

    /// Sends a FIN after all bytes.
    pub fn finish(&mut self, base: &mut Base) {
        self.state = match self.state {
            State::Established => State::FinWait1,
            State::CloseWait => State::LastAck,
            _ => return,
        };
        let transport = self.transport.as_mut().expect("a connection has a transport");
        transport.finishes = true;
        transport.flush(base);
    }

    /// Ends the connection at once, and tells the peer if it may still send or wait for bytes.
    pub fn abort(&mut self, base: &mut Base) {
        let is_awaited = match self.state {
            State::Closed | State::Listen | State::SynSent | State::TimeWait => false,
            State::Closing | State::LastAck => self.queued() > 0,
            _ => true,
        };
        if let Some(transport) = self.transport.as_mut().filter(|_| is_awaited) {
            transport.reset(base);
        }
        self.state = State::Closed;
    }

    /// Ends the connection, with an error or in order.
    pub fn end(&mut self, error: Option<Error>, base: &mut Base) {
        self.state = State::Closed;
        self.endpoint.socket.shut = Shut::BOTH;
        if error.is_some() {
            self.endpoint.socket.error = error;
        }
        base.wake(self.id, ANY);
    }

    /// Takes a segment of this connection.
    pub fn take(&mut self, segment: Segment, base: &mut Base) {
        let transport = self.transport.as_mut().expect("a segment has found the socket by its transport");
        if transport.is_reset_by(&segment) {
            return self.take_content(Content::Reset, base);
        }
        transport.take(segment, base);
        self.take_acknowledgement(base);
        while self.state != State::Closed
            && let Some(content) = self.transport.as_mut().and_then(Transport::next)
        {
            let number = self.transport.as_ref().map(Transport::last_taken);
            let stand_in = self.stand_ins.extract_if(.., |it| Some(it.segment) == number).next();
            match (stand_in, content) {
                (Some(stand_in), Content::Bytes(bytes)) => self.stand_in(stand_in, bytes.len(), base),
                // Only a stand-in ends a stream before its last segment.
                (_, Content::Bytes(_) | Content::Finish) if self.is_finished => {}
                (_, content) => self.take_content(content, base),
            }
        }
        if let Some(transport) = self.transport.as_mut().filter(|_| self.state != State::Closed) {
            transport.flush(base);
        }
    }

    /// Takes the place of a segment with this length.
    fn stand_in(&mut self, StandIn { forward, reply, muted, ends, .. }: StandIn, len: usize, base: &mut Base) {
        self.muted = muted;
        let transport = self.transport.as_mut().expect("a segment has found the socket by its transport");
        // The window of the sender counts the bytes that it has sent, and the program will consume others.
        transport.consume((len as u32).wrapping_sub(forward.len() as u32), base);
        let replies = !reply.is_empty() && self.state == State::Established;
        transport.unsent.extend(reply.into_iter().filter(|_| replies));
        if !forward.is_empty() {
            self.take_content(Content::Bytes(forward), base);
        }
        if ends && self.state != State::Closed {
            self.take_content(Content::Finish, base);
            if replies {
                self.endpoint.socket.shut.writes = true;
                self.finish(base);
            }
        }
    }

    fn take_acknowledgement(&mut self, base: &mut Base) {
        if !self.transport.as_ref().is_some_and(Transport::is_idle) {
            return;
        }
        match self.state {
            State::SynReceived => {
                self.establish(base);
                // A `shutdown` before the connection has failed, but has left its mark.
                if self.endpoint.socket.shut.writes {
                    self.finish(base);
                }
            }
            State::FinWait1 => {
                self.state = State::FinWait2;
                base.wake(self.id, ANY);
            }
            State::Closing => self.state = State::TimeWait,
            State::LastAck => self.end(None, base),
            _ => {}
        }
    }

    fn establish(&mut self, base: &mut Base) {
        self.state = State::Established;
        let is_local = self.transport.as_ref().is_some_and(Transport::is_local);
        self.endpoint.socket.options.send_buffer = if is_local { LOCAL_SEND_BUFFER } else { SEND_BUFFER_BYTES };
        let is_v6 = self.endpoint.peer.is_some_and(|peer| peer.is_ipv6());
        let of_path = if is_local { LOCAL_SEGMENT_LEN } else { SEGMENT_LENS[usize::from(is_v6)] };
        self.agreed_segment_len =
            Some(self.chosen_segment_len().map_or(of_path, |len| of_path.min(len - TIMESTAMPS_LEN)));
        base.wake(self.id, ANY);
    }

    pub fn take_content(&mut self, content: Content, base: &mut Base) {
        match (content, self.state) {
            (Content::Reset, State::SynSent) => self.end(Some(ECONNREFUSED), base),
            (Content::Reset, State::CloseWait) => self.end(Some(EPIPE), base),
            (Content::Reset, _) => self.end(Some(ECONNRESET), base),
            (Content::Accept { .. }, State::SynSent) => self.establish(base),
            // A socket that connects to its own port.
            (Content::Open { .. }, State::SynSent) => self.state = State::SynReceived,
            // Nobody will read these bytes.
            (Content::Bytes(_), State::FinWait1 | State::FinWait2) if self.endpoint.socket.shut.reads => {
                self.abort(base);
                self.end(Some(ECONNRESET), base);
            }
            (Content::Bytes(bytes), _) => {
                self.dialogue.hear(&bytes);
                self.received.extend(bytes);
                if self.is_readable() {
                    base.wake(self.id, READABLE);
                }
            }
            (Content::Finish, state) => {
                (self.is_finished, self.endpoint.socket.shut.reads) = (true, true);
                self.state = match state {
                    State::FinWait1 => State::Closing,
                    State::FinWait2 => State::TimeWait,
                    _ => State::CloseWait,
                };
                base.wake(self.id, ANY);
            }
            (Content::Open { .. } | Content::Accept { .. } | Content::Consumed(_) | Content::Nothing, _) => {}
        }
    }
}
