//! One side of a TCP connection on the wire: lost segments are repeated, and all arrive once and in order.
//!
//! The times are the defaults of Linux 6.12. The congestion window is fixed, and there is no estimate of the round trip.

use std::collections::{BTreeMap, VecDeque};
use std::net::Ipv4Addr;

use serde::{Deserialize, Serialize};

use super::address::Host;
use super::table::Timer;
use crate::choice::Choice;
use crate::linux::kernel::base::{Base, MILLISECOND_NS, Random, SECOND_NS};
use crate::linux::kernel::options::{self, Options};
use crate::packet::{Connection, Content, Packet, Segment};

const RETRY_NS: u64 = 200 * MILLISECOND_NS;
const RETRY_MAX_NS: u64 = 120 * SECOND_NS;

/// The repetitions of a SYN that come after a second each, before the time doubles: `tcp_syn_linear_timeouts`.
const LINEAR_SYNS: u32 = 4;

/// The repetitions after which a connection ends: `tcp_synack_retries`, `tcp_retries2`, and those of a closed socket.
const ACCEPT_RETRIES: u32 = 5;
const RETRIES: u32 = 15;
const ORPHAN_RETRIES: u32 = 8;

/// A closed socket probes a closed window until the pause has reached its limit, even if the peer answers.
const ORPHAN_PROBES: u32 = 10;

/// The segments without an acknowledgement, from which on new bytes wait and merge. Else many small writes would flood the network.
const CONGESTION_WINDOW: usize = 32;

/// The bytes in one frame of Ethernet.
const FRAME: usize = 1_448;

/// One side of a connection: true for the one that opened it.
pub type Side = (Connection, bool);

/// The peer has not answered in time.
pub struct TimedOut;

#[derive(Serialize, Deserialize)]
pub struct Transport {
    pub side: Side,
    own: Ipv4Addr,
    pub peer: Ipv4Addr,
    /// The boot of the process that accepted the connection; 0 while it is unknown.
    pub acceptor: u32,

    /// The bytes that wait for room in the peer's window.
    pub unsent: VecDeque<u8>,
    /// Whether a FIN follows them.
    pub finishes: bool,
    /// The time until which a part of a frame waits for more bytes.
    pub corked_until: Option<u64>,
    /// The segments without an acknowledgement.
    sent: VecDeque<(u32, Content)>,
    last_number: u32,
    /// The bytes so far, the peer's first window, and how far it has moved. All count modulo 2³².
    sent_bytes: u32,
    peer_window: u32,
    peer_consumed: u32,

    /// The number of the next segment for the socket.
    expected: u32,
    /// The segments that have overtaken others.
    early: BTreeMap<u32, Content>,
    /// How far the own window has moved, and what the peer was told.
    consumed: u32,
    announced: u32,
    pub window: u32,
    pub owes_acknowledgement: bool,

    /// The time from which the peer has made no progress, and that of the next attempt.
    stalled: Option<(u64, u64)>,
    attempts: u32,
    /// The probes without an answer, the time of the last one, and that of the last segment from the peer.
    probes: u32,
    probed_at: u64,
    heard_at: u64,
}

impl Transport {
    pub fn new(side: Side, own: Host, peer: Ipv4Addr, window: u32, now: u64) -> Transport {
        Transport {
            side,
            own: own.0,
            peer,
            acceptor: 0,
            unsent: VecDeque::new(),
            finishes: false,
            corked_until: None,
            sent: VecDeque::new(),
            last_number: 0,
            sent_bytes: 0,
            peer_window: 0,
            peer_consumed: 0,
            expected: 1,
            early: BTreeMap::new(),
            consumed: 0,
            announced: 0,
            window,
            owes_acknowledgement: false,
            stalled: None,
            attempts: 0,
            probes: 0,
            probed_at: 0,
            heard_at: now,
        }
    }

    /// The time since the last segment from the peer.
    pub fn silence_ns(&self, now: u64) -> u64 {
        now.saturating_sub(self.heard_at)
    }

    pub fn is_local(&self) -> bool {
        self.own == self.peer
    }

    /// The bytes that the peer has not acknowledged.
    pub fn queued(&self) -> usize {
        let len = |(_, content): &(u32, Content)| if let Content::Bytes(bytes) = content { bytes.len() } else { 0 };
        self.unsent.len() + self.sent.iter().map(len).sum::<usize>()
    }

    /// Whether the peer has acknowledged everything.
    pub fn is_idle(&self) -> bool {
        self.sent.is_empty() && self.unsent.is_empty() && !self.finishes
    }

    /// Whether segments wait for their first acknowledgement, and nothing waits behind them.
    pub fn is_only_unacknowledged(&self) -> bool {
        !self.sent.is_empty() && self.attempts == 0 && self.unsent.is_empty() && !self.finishes
    }

    /// Whether a segment belongs to this connection, and not to one that another boot of the peer has accepted or refused.
    pub fn owns(&self, segment: &Segment) -> bool {
        self.acceptor == 0 || segment.acceptor == self.acceptor || matches!(segment.content, Content::Open { .. })
    }

    /// Whether a reset counts now. One that has overtaken other segments waits for them, or for the answer to a challenge.
    /// But none waits for a SYN-ACK: it would acknowledge the SYN, and leave `connect` without a timer.
    pub fn is_reset_by(&self, segment: &Segment) -> bool {
        segment.content == Content::Reset && (segment.number <= self.expected || self.expected == 1)
    }

    /// Takes a segment from the network. [`next`](Self::next) returns what is then in order.
    pub fn take(&mut self, segment: Segment, base: &mut Base) {
        (self.heard_at, self.probes) = (base.now(), 0);
        self.acceptor = self.acceptor.max(segment.acceptor);
        let mut has_progressed = false;
        while self.sent.pop_front_if(|(number, _)| *number < segment.expects).is_some() {
            has_progressed = true;
        }
        match segment.content {
            Content::Consumed(count) if (count.wrapping_sub(self.peer_consumed) as i32) > 0 => {
                self.peer_consumed = count;
                has_progressed |= self.sent.is_empty();
            }
            // The peer may wait for a window update that got lost.
            Content::Nothing if segment.number > 0 => self.announce(base),
            Content::Consumed(_) | Content::Nothing => {}
            // Its SYN-ACK got lost.
            Content::Open { .. } if self.expected > 1 && self.is_opening() => self.repeat(base),
            content => {
                self.owes_acknowledgement = true;
                if segment.number >= self.expected {
                    self.early.insert(segment.number, content);
                }
            }
        }
        if has_progressed {
            (self.stalled, self.attempts) = (None, 0);
        }
    }

    /// The number of the segment that [`next`](Self::next) has returned last.
    pub fn last_taken(&self) -> u32 {
        self.expected - 1
    }

    /// Returns the next content for the socket.
    pub fn next(&mut self) -> Option<Content> {
        let content = self.early.remove(&self.expected)?;
        self.expected += 1;
        if let Content::Open { window, .. } | Content::Accept { window } = content {
            self.peer_window = window;
        }
        Some(content)
    }

    /// Moves the window, because the program has read bytes or has raised its buffer.
    pub fn consume(&mut self, len: u32, base: &mut Base) {
        self.consumed = self.consumed.wrapping_add(len);
        if self.consumed.wrapping_sub(self.announced) as i32 >= (self.window / 2) as i32 {
            self.announce(base);
        }
    }

    /// Changes the size of the window. What the peer was promised stays valid.
    pub fn resize(&mut self, window: u32, base: &mut Base) {
        let before = std::mem::replace(&mut self.window, window);
        self.consume(window.wrapping_sub(before), base);
    }

    fn announce(&mut self, base: &mut Base) {
        if self.consumed.wrapping_sub(self.announced) as i32 > 0 {
            self.announced = self.consumed;
        }
        self.emit(0, Content::Consumed(self.announced), base);
    }

    /// Acknowledges received segments, unless an answer of the program has done so.
    pub fn acknowledge(&mut self, base: &mut Base) {
        if self.owes_acknowledgement {
            self.emit(0, Content::Nothing, base);
        }
    }

    /// Sends as much as the windows allow.
    pub fn flush(&mut self, base: &mut Base) {
        let room = self.peer_window.wrapping_add(self.peer_consumed).wrapping_sub(self.sent_bytes) as usize;
        let held = if self.corked_until.is_some() && !self.finishes { self.unsent.len() % FRAME } else { 0 };
        let mut len = if self.sent.len() < CONGESTION_WINDOW { room.min(self.unsent.len() - held) } else { 0 };
        let mut cuts = match len > 1 && (!self.is_local() || base.splits_loopback) {
            true => base.choices.strikes(Choice::Split).map_or(Vec::new(), |random| cuts(len, random)),
            false => Vec::new(),
        };
        while len > 0 {
            let piece = cuts.pop().unwrap_or(len).min(len);
            self.sent_bytes = self.sent_bytes.wrapping_add(piece as u32);
            let bytes = self.unsent.drain(..piece).collect();
            self.send(Content::Bytes(bytes), base);
            len -= piece;
        }
        if self.unsent.is_empty() {
            self.corked_until = None;
            if std::mem::take(&mut self.finishes) {
                self.send(Content::Finish, base);
            }
        }
        if self.sent.is_empty() && self.unsent.len() == held {
            (self.stalled, self.attempts) = (None, 0);
        } else if self.stalled.is_none() {
            self.stalled = Some((base.now(), base.now() + self.pause_ns()));
        }
    }

    /// Sends the next segment, and keeps it until it is acknowledged.
    pub fn send(&mut self, content: Content, base: &mut Base) {
        self.last_number += 1;
        self.sent.push_back((self.last_number, content.clone()));
        self.emit(self.last_number, content, base);
    }

    /// Resets the connection. Nobody repeats this segment.
    pub fn reset(&mut self, base: &mut Base) {
        self.emit(self.last_number + 1, Content::Reset, base);
    }

    /// Resets the connection as a host that does not know it.
    pub fn disown(&mut self, base: &mut Base) {
        self.emit(0, Content::Reset, base);
    }

    fn emit(&mut self, number: u32, content: Content, base: &mut Base) {
        self.owes_acknowledgement = false;
        let (connection, from_opener) = self.side;
        let segment =
            Segment { connection, from_opener, number, expects: self.expected, acceptor: self.acceptor, content };
        Host(self.own).send(Packet::Segment(self.peer, segment), base);
    }

    fn repeat(&mut self, base: &mut Base) {
        self.sent.clone().into_iter().for_each(|(number, content)| self.emit(number, content, base));
    }

    fn probe(&mut self, base: &mut Base) {
        (self.probes, self.probed_at) = (self.probes + 1, base.now());
        self.emit(1, Content::Nothing, base);
    }

    /// Whether the peer has not acknowledged the first segment yet.
    pub fn is_opening(&self) -> bool {
        self.sent.front().is_some_and(|(number, _)| *number == 1)
    }

    /// The time between the last attempt and the next one.
    fn pause_ns(&self) -> u64 {
        let (first_ns, doublings) = match (self.is_opening(), self.side.1) {
            (true, true) => (SECOND_NS, self.attempts.saturating_sub(LINEAR_SYNS)),
            (true, false) => (SECOND_NS, self.attempts),
            (false, _) => (RETRY_NS, self.attempts),
        };
        (first_ns << doublings.min(10)).min(RETRY_MAX_NS)
    }

    /// The time of the next call of [`expire`](Self::expire).
    pub fn deadline(&self, options: &Options, is_orphan: bool) -> Option<u64> {
        let seconds = |name| options.number(name) as u64 * SECOND_NS;
        let due = match self.stalled {
            Some((since, next)) => {
                Some(self.user_timeout_ns(options).map_or(next, |timeout_ns| next.min(since + timeout_ns)))
            }
            None if is_orphan || !options.is_on(options::KEEP_ALIVE) => None,
            None if self.probes == 0 => Some(self.heard_at + seconds(options::KEEP_IDLE_S)),
            None => Some(self.probed_at + seconds(options::KEEP_INTERVAL_S)),
        };
        due.into_iter().chain(self.corked_until).min()
    }

    /// Describes the timer that ends at this time.
    pub fn timer(&self, due_ns: u64) -> Timer {
        let (kind, attempts) = match (self.sent.is_empty(), self.unsent.is_empty()) {
            (false, _) => (1, self.attempts),
            (true, false) => (4, self.probes),
            (true, true) => (2, self.probes),
        };
        Timer { kind, due_ns, attempts: attempts as u8 }
    }

    /// Repeats segments, probes a closed window, or checks an idle peer.
    pub fn expire(&mut self, options: &Options, is_orphan: bool, base: &mut Base) -> Result<(), TimedOut> {
        let now = base.now();
        if self.corked_until.take_if(|until| *until <= now).is_some() {
            self.flush(base);
            return Ok(());
        }
        let timeout_ns = self.user_timeout_ns(options);
        let has_waited = |since: u64| timeout_ns.map(|timeout_ns| now >= since + timeout_ns);
        let Some((since, _)) = self.stalled else {
            let is_silent =
                has_waited(self.heard_at).unwrap_or(self.probes >= options.number(options::KEEP_COUNT) as u32);
            if is_silent && self.probes > 0 {
                self.reset(base);
                return Err(TimedOut);
            }
            self.probe(base);
            return Ok(());
        };
        let syns = options.number(options::SYN_COUNT) as u32;
        let retries = match (self.is_opening(), self.side.1) {
            // Linux also gives up after the time that so many SYNs would take if each pause doubled.
            (true, true)
                if timeout_ns.is_none() && now.saturating_sub(since) / SECOND_NS >= (2 << syns.min(32)) - 1 =>
            {
                0
            }
            (true, true) => syns + LINEAR_SYNS,
            (true, false) => ACCEPT_RETRIES,
            (false, _) if is_orphan && self.sent.is_empty() => ORPHAN_PROBES,
            (false, _) if is_orphan => ORPHAN_RETRIES,
            (false, _) => RETRIES,
        };
        // A peer that answers the probes of its closed window may keep it closed for ever, unless nobody waits for that.
        let failed = if self.sent.is_empty() && !is_orphan { self.probes } else { self.attempts };
        let is_over = match has_waited(since) {
            Some(has_waited) => has_waited || (self.is_opening() && failed >= retries),
            None => failed >= retries,
        };
        if is_over {
            return Err(TimedOut);
        }
        self.attempts += 1;
        self.stalled = Some((since, now + self.pause_ns()));
        if self.sent.is_empty() {
            self.probe(base)
        } else {
            self.repeat(base)
        }
        Ok(())
    }

    /// That of a listener counts only after the handshake.
    fn user_timeout_ns(&self, options: &Options) -> Option<u64> {
        let timeout_ns = options.number(options::USER_TIMEOUT_MS) as u64 * MILLISECOND_NS;
        (timeout_ns > 0 && (self.side.1 || !self.is_opening())).then_some(timeout_ns)
    }
}

/// Returns the lengths of the first pieces of `len` bytes. They are few, so that a large transfer stays cheap.
///
/// A sender cuts where its frame, the window or the memory ends. Parsers break most often within a header or before the last byte.
fn cuts(len: usize, random: &mut Random) -> Vec<usize> {
    let mut cut = |_| match random.below(4) {
        0 => 1 + random.below((len - 1).min(8)),
        1 => len - 1,
        2 if len > FRAME => FRAME * (1 + random.below((len - 1) / FRAME)),
        _ => 1 + random.below(len - 1),
    };
    let mut cuts: Vec<usize> = (0..3).map(&mut cut).collect();
    cuts.truncate(1 + random.below(3));
    cuts
}
