//! Takes over a run after its fault: it stops the load, waits, sends one request again, and counts what a node holds.
//!
//! So an experiment works alike with a suite, a script and any other load.

use std::collections::BTreeMap;
use std::net::{Ipv4Addr, SocketAddr};
use std::sync::Arc;
use std::time::Duration;

use os::packet::{Connection, Content, Segment, WINDOW};
use sim::{Io, NodeId, Time};

use super::alarm::Alarm;
use super::transcript::{SharedTranscript, Transcript};
use crate::vocabulary::Vocabulary;
use crate::vocabulary::addresses::AddressOverrides;

/// A request that fits into the first window needs no flow control.
const REQUEST_MAX: usize = WINDOW as usize / 2;

/// No kernel reaches these numbers of connections, or chooses these ports.
const FIRST_CONNECTION: u64 = 1 << 48;
const FIRST_PORT: u16 = 61_000;

/// The wait for the response to a request that is sent again, and that for the rest of its body.
const RESPONSE_MAX: Duration = Duration::from_secs(30);
const LINGER: Duration = Duration::from_millis(100);

const POLL_MIN: Duration = Duration::from_millis(10);

/// A silent connection acts as after the heal from this time of an experiment on.
const SILENCE: Duration = Duration::from_secs(10);

/// A constant that makes a run an experiment. The run halts after its last step.
pub struct Experiment {
    pub start: Time,
    /// The caller of the request. It takes the steps.
    pub driver: NodeId,
    /// The position of an HTTP request in the transcript. Without one, the load goes on.
    pub request: Option<usize>,
    /// The node whose sockets, threads and transactions it counts.
    pub counted: NodeId,
    pub script: Box<Script>,
}

/// Returns the step with a number, from 0 on. It is asked once for each step.
pub type Script = dyn Fn(&Transcript, usize) -> Option<Step> + Send + Sync;

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Step {
    /// Waits at most this long for the end of the request. Without a request, waits for any sign of life of the driver's program.
    AwaitEnd(Duration),
    Wait(Duration),
    /// Sends the request again, on a new connection, and waits for its response.
    Resend,
    /// Adds a sample to the transcript.
    Count,
}

/// The part of one boot in an experiment.
pub(super) struct Participant {
    experiment: Arc<Experiment>,
    transcript: Arc<SharedTranscript>,
    is_load: bool,
    /// Only the driver has one.
    pub(super) alarm: Option<Alarm>,
    /// The number of its step, that step once it has begun, and the time of that.
    number: usize,
    step: Option<Step>,
    since: Time,
    /// The client's segments of each connection, until the request is complete.
    segments: BTreeMap<(Connection, u32), Vec<u8>>,
    request: Option<Vec<u8>>,
    resend: Option<Resend>,
}

/// The connection for a request that is sent again. An experiment has no loss of packets, so it retransmits nothing.
struct Resend {
    peer: Ipv4Addr,
    connection: Connection,
    acceptor: u32,
    position: Option<usize>,
}

impl Participant {
    pub(super) fn new(is_load: bool, io: &Io<'_, Vocabulary>) -> Option<Participant> {
        let experiment = io.context().get::<Experiment>()?;
        Some(Participant {
            transcript: io.context().get()?,
            is_load: is_load || experiment.driver == io.id(),
            alarm: None,
            number: 0,
            step: None,
            since: experiment.start,
            segments: BTreeMap::new(),
            request: None,
            resend: None,
            experiment,
        })
    }

    /// Whether its program must not run. A client would give up, or send further requests.
    pub(super) fn is_stopped(&self, io: &Io<'_, Vocabulary>) -> bool {
        self.is_load && self.experiment.request.is_some() && io.run_time() >= self.experiment.start
    }

    pub(super) fn is_counted(&self, io: &Io<'_, Vocabulary>) -> bool {
        self.experiment.counted == io.id() && io.run_time() >= self.experiment.start
    }

    pub(super) fn has_ended_silence(&self, io: &Io<'_, Vocabulary>) -> bool {
        io.run_time() >= self.experiment.start + SILENCE
    }

    /// Takes a segment that the transcript has seen. `first` is the number of the first segment of a request that it completes.
    pub(super) fn on_send(&mut self, segment: &Segment, first: u32, io: &Io<'_, Vocabulary>) {
        let Segment { connection, from_opener: true, number, content: Content::Bytes(bytes), .. } = segment else {
            return;
        };
        let is_due = self.experiment.driver == io.id() && self.request.is_none() && !io.is_warming_up();
        let Some(position) = self.experiment.request.filter(|_| is_due) else { return };
        self.segments.insert((*connection, *number), bytes.clone());
        if self.transcript.lock().calls.len() > position {
            let own = self.segments.range((*connection, first)..=(*connection, u32::MAX));
            self.request = Some(own.flat_map(|(_, bytes)| bytes).copied().collect());
            self.segments.clear();
        }
    }

    /// Returns none if a segment is for the kernel, and else what the driver replies.
    pub(super) fn on_receive(&mut self, segment: &Segment) -> Option<Option<Segment>> {
        if segment.from_opener || segment.connection.number < FIRST_CONNECTION {
            return None;
        }
        let resend = self.resend.as_mut().filter(|it| it.connection == segment.connection && it.position.is_none());
        let (Some(resend), Some(request), Content::Accept { .. }) = (resend, &self.request, &segment.content) else {
            return Some(None);
        };
        let mut transcript = self.transcript.lock();
        let position = transcript.calls.len();
        transcript.resent.push(position);
        (resend.acceptor, resend.position) = (segment.acceptor, Some(position));
        Some(Some(resend.segment(2, Content::Bytes(request.clone()))))
    }

    /// Takes the steps that are due, until one has a segment to send.
    pub(super) fn act(&mut self, addresses: &AddressOverrides, io: &Io<'_, Vocabulary>) -> Option<(Ipv4Addr, Segment)> {
        let (now, Experiment { start, driver, request, counted, script }) =
            (io.run_time(), &*Arc::clone(&self.experiment));
        self.alarm = Alarm::at(*start, io).filter(|_| *driver == io.id());
        if *driver != io.id() || now < *start {
            return None;
        }
        let shared = Arc::clone(&self.transcript);
        let mut transcript = shared.lock();
        let end_of =
            |transcript: &Transcript, position: usize| Some(transcript.calls.get(position)?.end.as_ref()?.time);
        let poll = |since: Time, limit: Duration| (since + limit).min(now + POLL_MIN.max((now - since) / 8));
        loop {
            self.step = self.step.or_else(|| script(&transcript, self.number));
            let Some(step) = self.step else {
                transcript.is_complete = !transcript.is_full();
                drop(transcript);
                sim::halt();
            };
            let until = match (step, &self.resend) {
                (Step::AwaitEnd(limit), _) => match request {
                    Some(position) if end_of(&transcript, *position).is_some() => now,
                    None if has_gone_on(&transcript, *driver, *start) => now,
                    _ => poll(self.since, limit),
                },
                (Step::Wait(time), _) => self.since + time,
                (Step::Count, _) => {
                    transcript.take_sample(*counted, now);
                    now
                }
                (Step::Resend, None) => return Some(self.connect(&transcript, addresses, io)),
                (Step::Resend, Some(resend)) => match resend.position.and_then(|it| end_of(&transcript, it)) {
                    Some(end) => end + LINGER,
                    None => poll(self.since, RESPONSE_MAX),
                },
            };
            self.alarm = Alarm::at(until, io);
            if self.alarm.is_some() {
                return None;
            }
            (self.number, self.step, self.since) = (self.number + 1, None, now);
            if let Some(resend) = self.resend.take() {
                return Some((resend.peer, resend.segment(0, Content::Reset)));
            }
        }
    }

    fn connect(
        &mut self,
        transcript: &Transcript,
        addresses: &AddressOverrides,
        io: &Io<'_, Vocabulary>,
    ) -> (Ipv4Addr, Segment) {
        let is_sendable = self.request.as_ref().is_some_and(|bytes| bytes.len() <= REQUEST_MAX);
        let call = self.experiment.request.filter(|_| is_sendable).and_then(|position| transcript.calls.get(position));
        let call = call.unwrap_or_else(|| sim::halt());
        let (opener, peer) = (addresses.of(io.id()), addresses.of(call.callee));
        let number = FIRST_CONNECTION + self.number as u64;
        let connection = Connection { opener, boot: io.incarnation(), number, port: call.port };
        let from = SocketAddr::from((opener, FIRST_PORT + self.number as u16));
        let resend = self.resend.insert(Resend { peer, connection, acceptor: 0, position: None });
        (peer, resend.segment(1, Content::Open { from, to: peer.into(), window: WINDOW }))
    }
}

impl Resend {
    fn segment(&self, number: u32, content: Content) -> Segment {
        Segment {
            connection: self.connection,
            from_opener: true,
            number,
            expects: number,
            acceptor: self.acceptor,
            content,
        }
    }
}

/// Whether the program of a client has sent a request after this time, or has printed something or exited since.
pub fn has_gone_on(transcript: &Transcript, client: NodeId, since: Time) -> bool {
    let mut later = transcript.calls.iter().rev().take_while(|call| call.time > since);
    later.any(|call| call.caller == client) || transcript.last_signs.get(&client).is_some_and(|time| *time >= since)
}
