//! Takes the steps of an experiment.

use std::net::{Ipv4Addr, SocketAddr};
use std::sync::Arc;
use std::time::Duration;

use os::packet::{Connection, Content, Segment};
use sim::{Io, Time};

use super::{CUE_TO_READ, Experiment, FIRST_CONNECTION, FIRST_PORT, Step, WINDOW};
use crate::host::alarm::Alarm;
use crate::host::conversations::ConnectionTracker;
use crate::host::transcript::{Call, Reading, SharedTranscript, Transcript};
use crate::vocabulary::Vocabulary;
use crate::vocabulary::addresses::AddressOverrides;

/// The wait for a response or for the data of a store, and that for the rest of a body.
const RESPONSE_MAX: Duration = Duration::from_secs(30);
const LINGER: Duration = Duration::from_millis(100);

const POLL_MIN: Duration = Duration::from_millis(10);

pub(super) struct Driver {
    experiment: Arc<Experiment>,
    transcript: Arc<SharedTranscript>,
    pub(super) alarm: Option<Alarm>,
    /// The number of its step, that step once it has begun, and the time of that.
    number: usize,
    step: Option<Step>,
    since: Time,
    sending: Option<Sending>,
    /// The requests of earlier steps whose connections are still open.
    started: Vec<Sending>,
    /// The last time at which it has told the stores to read.
    cued: Option<Time>,
}

/// The connection for a request. An experiment has no loss of packets, so it retransmits nothing.
struct Sending {
    request: Arc<Call>,
    peer: Ipv4Addr,
    connection: Connection,
    acceptor: u32,
    position: Option<usize>,
    /// The stores that awaited a login before it.
    awaited_logins: usize,
}

impl Driver {
    pub(super) fn new(experiment: Arc<Experiment>, transcript: Arc<SharedTranscript>) -> Driver {
        let since = experiment.start;
        let (sending, started) = (None, Vec::new());
        Driver { experiment, transcript, alarm: None, number: 0, step: None, since, sending, started, cued: None }
    }

    /// Takes a segment on one of its own connections, and returns the reply.
    pub(super) fn on_receive(&mut self, segment: &Segment) -> Option<Segment> {
        let is_open = self.sending.iter().chain(&self.started).any(|it| it.connection == segment.connection);
        if !is_open && matches!(segment.content, Content::Bytes(_) | Content::Finish) {
            return Some(Segment { from_opener: true, number: 0, expects: 0, content: Content::Reset, ..*segment });
        }
        let sending =
            self.sending.as_mut().filter(|it| it.connection == segment.connection && it.position.is_none())?;
        let Content::Accept { .. } = segment.content else { return None };
        let mut transcript = self.transcript.lock();
        let position = transcript.calls.len();
        if transcript.read_at.is_none() {
            transcript.sent.push(position);
        }
        (sending.acceptor, sending.position) = (segment.acceptor, Some(position));
        Some(sending.segment(2, Content::Bytes(sending.request.bytes.clone())))
    }

    /// Takes the steps that are due, until one has segments to send.
    pub(super) fn act(
        &mut self,
        connections: &ConnectionTracker,
        addresses: &AddressOverrides,
        io: &Io<'_, Vocabulary>,
    ) -> Vec<(Ipv4Addr, Segment)> {
        let (now, experiment, shared) = (io.run_time(), Arc::clone(&self.experiment), Arc::clone(&self.transcript));
        self.alarm = Alarm::at(experiment.start, io);
        if self.alarm.is_some() {
            return Vec::new();
        }
        let mut transcript = shared.lock();
        // A server with one thread would wait for a further request on such a connection, and many log a reset.
        let hang_up_at = |it: &Sending| Some(transcript.end_of(it.position?)? + LINGER);
        let served = self.started.extract_if(.., |it| hang_up_at(it).is_some_and(|time| time <= now));
        let farewells = Vec::from_iter(served.map(|it| (it.peer, it.segment(3, Content::Finish))));
        if !farewells.is_empty() {
            return farewells;
        }
        let next_hang_up = self.started.iter().filter_map(hang_up_at).min().unwrap_or(Time::MAX);
        let poll = |since: Time, limit: Duration| (since + limit).min(now + POLL_MIN.max((now - since) / 8));
        loop {
            self.step = self.step.take().or_else(|| (experiment.script)(&transcript, self.number));
            let Some(step) = self.step.clone() else {
                transcript.is_complete = !transcript.is_full();
                drop(transcript);
                sim::halt();
            };
            let until = match (step, &self.sending) {
                (Step::AwaitEnd(position, _), _) if transcript.end_of(position).is_some() => now,
                (Step::AwaitSign(_), _) if transcript.has_gone_on(experiment.driver, experiment.start) => now,
                (Step::AwaitEnd(_, limit) | Step::AwaitSign(limit), _) => poll(self.since, limit),
                (Step::Wait(time), _) => self.since + time,
                (Step::WaitUntil(time), _) => time,
                (Step::Count, _) => {
                    experiment.counted.into_iter().for_each(|node| transcript.take_sample(node, now));
                    now
                }
                (Step::Send(request) | Step::Start(request), None) => {
                    // A server with one thread would wait for the stopped load.
                    let mut segments = connections.hang_up(addresses.of(io.id()));
                    segments.push(self.connect(request, &transcript, addresses, io));
                    return segments;
                }
                (Step::Send(_), Some(sending)) => match sending.position.and_then(|it| transcript.end_of(it)) {
                    _ if count(&transcript, Reading::AwaitsLogin) < sending.awaited_logins => now,
                    Some(end) => end + LINGER,
                    None => poll(self.since, RESPONSE_MAX),
                },
                (Step::Start(_), Some(Sending { position: None, .. })) => poll(self.since, RESPONSE_MAX),
                (Step::Start(_), Some(_)) => {
                    self.started.extend(self.sending.take());
                    now
                }
                (Step::Read, _) => {
                    let cues = self.cues(&mut transcript, addresses, io);
                    if !cues.is_empty() {
                        return cues;
                    }
                    let is_busy = count(&transcript, Reading::Due) + count(&transcript, Reading::UnderWay) > 0;
                    if is_busy { poll(self.since, RESPONSE_MAX) } else { now }
                }
            };
            self.alarm = Alarm::at(until.min(next_hang_up), io);
            if self.alarm.is_some() {
                return Vec::new();
            }
            (self.number, self.step, self.since) = (self.number + 1, None, now);
            if let Some(sending) = self.sending.take() {
                return vec![(sending.peer, sending.segment(0, Content::Reset))];
            }
        }
    }

    /// Returns the segments that tell machines to read their stores. One that is down misses its cue, and gets it again.
    fn cues(
        &mut self,
        transcript: &mut Transcript,
        addresses: &AddressOverrides,
        io: &Io<'_, Vocabulary>,
    ) -> Vec<(Ipv4Addr, Segment)> {
        let now = io.run_time();
        if transcript.read_at.is_none() {
            transcript.read_at = Some((now, transcript.calls.len()));
            let stores = self.experiment.reader.iter().flat_map(|reader| reader.stores().keys());
            transcript.readings = stores.map(|store| (store.clone(), Reading::Due)).collect();
        }
        if self.cued.is_some_and(|time| now < time + LINGER) {
            return Vec::new();
        }
        self.cued = Some(now);
        let connection = Connection { opener: addresses.of(io.id()), boot: 0, number: CUE_TO_READ, port: 0 };
        let cue =
            Segment { connection, from_opener: true, number: 0, expects: 0, acceptor: 0, content: Content::Nothing };
        let due = transcript.readings.iter().filter(|(_, reading)| **reading == Reading::Due);
        due.map(|(store, _)| (addresses.of(store.node()), cue.clone())).collect()
    }

    fn connect(
        &mut self,
        request: Arc<Call>,
        transcript: &Transcript,
        addresses: &AddressOverrides,
        io: &Io<'_, Vocabulary>,
    ) -> (Ipv4Addr, Segment) {
        if request.bytes.is_empty() {
            sim::halt();
        }
        let (opener, peer) = (addresses.of(io.id()), addresses.of(request.callee));
        let number = FIRST_CONNECTION + self.number as u64;
        let connection = Connection { opener, boot: io.incarnation(), number, port: request.port };
        let from = SocketAddr::from((opener, FIRST_PORT + self.number as u16));
        let awaited_logins = count(transcript, Reading::AwaitsLogin);
        let sending = Sending { request, peer, connection, acceptor: 0, position: None, awaited_logins };
        (peer, self.sending.insert(sending).segment(1, Content::Open { from, to: peer.into(), window: WINDOW }))
    }
}

impl Sending {
    /// It acknowledges only the handshake.
    fn segment(&self, number: u32, content: Content) -> Segment {
        let Sending { connection, acceptor, .. } = *self;
        Segment { connection, from_opener: true, number, expects: number.min(2), acceptor, content }
    }
}

fn count(transcript: &Transcript, reading: Reading) -> usize {
    transcript.readings.values().filter(|it| **it == reading).count()
}
