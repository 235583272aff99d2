//! Takes over a run that is thrown away afterwards: it stops the load, waits, sends requests, counts what a node holds, and reads the data.
//!
//! So an experiment works alike with a suite, a script and any other load.
//!
//! | module | holds |
//! |---|---|
//! | here | an experiment, and the part of each process in it |
//! | `driver` | the machine that takes the steps |
//! | `hold` | the machine of a service, while one of its requests to a store waits |
//! | `reading` | the machine of a store, while its data are read |

mod driver;
mod hold;
mod reading;

use std::collections::BTreeMap;
use std::net::Ipv4Addr;
use std::sync::Arc;
use std::time::Duration;

use decoders::Session;
use os::message::{Behaviour, DatabaseFiles, Input};
use os::packet::Segment;
use sim::{Io, NodeId, Time};

use self::driver::Driver;
use self::hold::Holder;
pub use self::hold::{Access, Hold};
use self::reading::Readings;
use super::alarm::Alarm;
use super::choices;
use super::conversations::ConnectionTracker;
use super::transcript::{Call, SharedTranscript, Store, Transcript};
use crate::vocabulary::Vocabulary;
use crate::vocabulary::addresses::AddressOverrides;

/// No kernel reaches these numbers of connections, or chooses these ports.
const FIRST_CONNECTION: u64 = 1 << 48;
const FIRST_PORT: u16 = 61_000;

/// The number of the connection on which the driver tells a machine to read its stores.
const CUE_TO_READ: u64 = FIRST_CONNECTION - 1;

/// The connections of an experiment need no flow control.
const WINDOW: u32 = 1 << 30;

/// A silent connection acts as after the heal from this time of an experiment on.
const SILENCE: Duration = Duration::from_secs(10);

/// The steps that follow a moment of a run. The run halts after the last one.
pub struct Experiment {
    pub start: Time,
    /// The machine that takes the steps. Its program is a part of the load.
    pub driver: NodeId,
    /// Whether the programs of the load stop at the start.
    pub stops_load: bool,
    /// Whether each kernel gives other random bytes from the start on.
    pub reseeds: bool,
    /// The node whose sockets, threads and transactions it counts.
    pub counted: Option<NodeId>,
    pub hold: Option<Hold>,
    pub reader: Option<Arc<dyn StoreReader>>,
    pub script: Box<Script>,
}

/// Returns the step with a number, from 0 on. It is asked once for each step.
pub type Script = dyn Fn(&Transcript, usize) -> Option<Step> + Send + Sync;

#[derive(Clone, Debug)]
pub enum Step {
    /// Waits at most this long for the end of the request at a position of the transcript.
    AwaitEnd(usize, Duration),
    /// Waits at most this long for any sign of life of the driver's program.
    AwaitSign(Duration),
    Wait(Duration),
    WaitUntil(Time),
    /// Sends the bytes of an HTTP request on a new connection. Waits for its response, or for the login that a store awaits.
    Send(Arc<Call>),
    /// The same, but it goes on once the request is sent.
    Start(Arc<Call>),
    /// Adds a sample to the transcript.
    Count,
    /// Begins to read each store, unless an earlier step has. Waits until each one is read, or [awaits a login](super::transcript::Reading::AwaitsLogin).
    Read,
}

/// Knows the languages of the stores, and keeps what they have said.
pub trait StoreReader: Send + Sync {
    /// Returns the stores to read. Each server has the session of one of its clients.
    fn stores(&self) -> &BTreeMap<Store, Option<Session>>;

    /// Begins anew on a connection to a server, and returns the first bytes to send.
    fn begin(&self, store: &Store, session: &Session) -> Vec<u8>;

    /// Takes the next bytes of that server. Returns the bytes to send, which may be none, unless the reading has ended.
    fn hear(&self, store: &Store, bytes: &[u8]) -> Option<Vec<u8>>;

    /// Takes the files of a database of SQLite, unless they are too large.
    fn take_files(&self, store: &Store, files: Option<[&[u8]; 3]>);
}

/// The part of one boot in an experiment.
pub(super) struct Participant {
    experiment: Arc<Experiment>,
    is_load: bool,
    must_reseed: bool,
    driver: Option<Driver>,
    holder: Option<Holder>,
    readings: Readings,
}

/// What becomes of a segment from the network.
pub(super) enum Arrival {
    ForKernel,
    /// The experiment has taken it, and may reply.
    Taken(Option<Segment>),
}

impl Participant {
    pub(super) fn new(
        experiment: Arc<Experiment>,
        transcript: Arc<SharedTranscript>,
        is_load: bool,
        io: &Io<'_, Vocabulary>,
    ) -> Participant {
        let is_driver = experiment.driver == io.id();
        Participant {
            is_load: is_load || is_driver,
            must_reseed: experiment.reseeds,
            driver: is_driver.then(|| Driver::new(Arc::clone(&experiment), Arc::clone(&transcript))),
            holder: experiment.hold.filter(|it| it.node == io.id()).map(|it| Holder::new(it, Arc::clone(&transcript))),
            readings: Readings::new(experiment.reader.clone(), transcript),
            experiment,
        }
    }

    /// Whether its program must not run. A client would give up, or send further requests.
    pub(super) fn is_stopped(&self, io: &Io<'_, Vocabulary>) -> bool {
        self.is_load && self.experiment.stops_load && io.run_time() >= self.experiment.start
    }

    pub(super) fn has_ended_silence(&self, io: &Io<'_, Vocabulary>) -> bool {
        io.run_time() >= self.experiment.start + SILENCE
    }

    pub(super) fn alarms(&self) -> impl Iterator<Item = Alarm> {
        self.driver.iter().filter_map(|it| it.alarm).chain(self.holder.iter().filter_map(|it| it.alarm))
    }

    /// Returns what the kernel must learn with its next step.
    pub(super) fn news(&mut self, io: &mut Io<'_, Vocabulary>) -> [Option<Input>; 3] {
        if io.run_time() < self.experiment.start {
            return [None, None, None];
        }
        let reseed = std::mem::take(&mut self.must_reseed).then(|| {
            let behaviour = choices::behaviour(io);
            Input::EndWarmUp(Box::new(Behaviour { seed: !behaviour.seed, ..behaviour }))
        });
        let count = (self.experiment.counted == Some(io.id())).then_some(Input::Count);
        [reseed, count, self.holder.as_mut().and_then(|it| it.news.take())]
    }

    /// `is_running` says whether the machine has a program.
    pub(super) fn on_receive(
        &mut self,
        peer: Ipv4Addr,
        segment: &Segment,
        is_running: bool,
        io: &Io<'_, Vocabulary>,
    ) -> Arrival {
        match (segment.connection.number, segment.from_opener) {
            (CUE_TO_READ, _) if is_running => {
                self.readings.begin(io.id(), peer);
                Arrival::Taken(None)
            }
            (CUE_TO_READ, _) => Arrival::Taken(None),
            (FIRST_CONNECTION.., false) => Arrival::Taken(self.driver.as_mut().and_then(|it| it.on_receive(segment))),
            _ if self.readings.shuts_out(segment) => Arrival::Taken(None),
            _ => Arrival::ForKernel,
        }
    }

    /// Whether it takes a segment of its kernel off the wire.
    pub(super) fn intercepts(&mut self, peer: Ipv4Addr, segment: &Segment, io: &Io<'_, Vocabulary>) -> bool {
        self.readings.intercepts(segment) || self.holder.as_mut().is_some_and(|it| it.takes_segment(peer, segment, io))
    }

    /// Whether the transaction of SQLite that its program has just asked for must wait.
    pub(super) fn holds_transaction(&mut self) -> bool {
        self.holder.as_mut().is_some_and(Holder::takes_transaction)
    }

    pub(super) fn on_database(&self, files: &DatabaseFiles, io: &Io<'_, Vocabulary>) {
        self.readings.on_database(files, io.id());
    }

    /// Returns the next input of a reading, for its own kernel.
    pub(super) fn next_input(&mut self, connections: &ConnectionTracker, own: Ipv4Addr) -> Option<Input> {
        self.readings.next_input(connections, own)
    }

    /// Takes the steps that are due, until one has segments to send.
    pub(super) fn act(
        &mut self,
        connections: &ConnectionTracker,
        addresses: &AddressOverrides,
        io: &Io<'_, Vocabulary>,
    ) -> Vec<(Ipv4Addr, Segment)> {
        let mut segments = self.holder.as_mut().map_or_else(Vec::new, |it| it.release(io));
        segments.extend(self.driver.iter_mut().flat_map(|driver| driver.act(connections, addresses, io)));
        segments
    }
}
