//! Gives the actions of a program their keys, as points at which a sweep can strike.
//!
//! A key must be the same wherever the program does the same, and differ where a fault would have another effect.
//!
//! | module | holds |
//! |---|---|
//! | here | the keys of background work and lines |
//! | `messages` | the keys of requests and responses |
//! | `transactions` | the keys of SQLite's transactions |
//! | `files` | the keys of operations on files |
//! | `words` | what all messages of one kind have in common |

mod files;
mod messages;
mod transactions;
mod words;

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use os::disk::DiskOutput;
use os::message::Stream;
use sim::knobs::FIXED_LOAD_MS;
use sim::sweep::{Passage, PointKey, PointKind, pass_point, watches_points};
use sim::{Io, NodeId, Time};

pub(crate) use self::files::FilePoints;
pub use self::words::gist;
use super::calls::{CallGraph, CallerKind};
use super::periodic::RequestRecorder;
use super::transcript::{SetupRequests, SharedTranscript, Transcript};
use crate::diagnostics::errors::{ErrorLogParser, LineOutcome, LogFormats};
use crate::launch::layout::ClusterLayout;
use crate::run_state::{RunState, StateSlot};
use crate::vocabulary::Vocabulary;
use crate::vocabulary::addresses::AddressOverrides;

/// The group of all clients in a key.
const CLIENT: &str = "a client";

/// A longer template of a line mostly goes on with data.
const LINE_WORDS_MAX: usize = 16;

/// What a judge wants to know about the requests of a run.
#[derive(Clone, Default)]
pub struct Recording {
    pub transcript: Option<Arc<SharedTranscript>>,
    pub setup: Option<Arc<SetupRequests>>,
    /// Whether the run waits for several late periodic requests, as the control run for such a request does.
    pub measures_pace: bool,
}

/// The points of one boot.
pub(crate) struct InjectionPoints {
    /// The name of the group of each process.
    groups: BTreeMap<NodeId, String>,
    own: String,
    replicas: Arc<[NodeId]>,
    addresses: AddressOverrides,
    calls: RunState<CallGraph>,
    periodic: Option<RequestRecorder>,
    setup: Option<Arc<SetupRequests>>,
    transcript: Option<Arc<SharedTranscript>>,
    /// The last expiry that the program has set: its length, and its end in the time of the run.
    expiry: Option<(Duration, Time)>,
    pub(super) files: FilePoints,
}

impl InjectionPoints {
    /// Returns none in a run that has no use for points. `is_of_harness` says whether a node is a [`CallerKind::Harness`].
    pub(super) fn new(
        layout: &ClusterLayout,
        is_of_harness: bool,
        recording: &Recording,
        calls: &StateSlot<CallGraph>,
        io: &Io<'_, Vocabulary>,
    ) -> Option<InjectionPoints> {
        if !watches_points(io) {
            return None;
        }
        let name = |id: &NodeId| match layout.group_of(*id).and_then(|group| layout.names().nth(group)) {
            _ if id.is_client() => CLIENT,
            name => name.unwrap_or("a node"),
        };
        let (id, calls) = (io.id(), calls.state().unwrap_or_default());
        let caller = match id.is_client() {
            true if io.find_knob(FIXED_LOAD_MS).is_some() && io.clients().last() == Some(&id) => CallerKind::Suite,
            false if !is_of_harness => CallerKind::Application,
            _ => CallerKind::Harness,
        };
        calls.lock().on_boot(id, caller);
        Some(InjectionPoints {
            groups: io.nodes().iter().chain(io.clients()).map(|id| (*id, name(id).to_owned())).collect(),
            own: name(&id).to_owned(),
            replicas: io.nodes().iter().copied().filter(|other| name(other) == name(&id)).collect(),
            addresses: layout.addresses.clone(),
            calls,
            periodic: RequestRecorder::new(recording.measures_pace, io).filter(|_| caller == CallerKind::Application),
            setup: recording.setup.clone(),
            transcript: recording.transcript.clone(),
            expiry: None,
            files: FilePoints::new(),
        })
    }

    /// Takes whether the settings of the program give a Redis a memory limit.
    pub(super) fn on_boot(&self, has_memory_limit: bool, io: &Io<'_, Vocabulary>) {
        self.calls.lock().redis.on_boot(io.id(), has_memory_limit);
    }

    fn record(&self, io: &Io<'_, Vocabulary>, action: impl FnOnce(&mut Transcript)) {
        if let Some(transcript) = self.transcript.as_ref().filter(|_| !io.is_warming_up()) {
            action(&mut transcript.lock());
        }
    }

    pub(super) fn on_sign_of_life(&self, io: &Io<'_, Vocabulary>) {
        self.record(io, |transcript| _ = transcript.last_signs.insert(io.id(), io.run_time()));
    }

    pub(super) fn on_counts(&self, sockets: u32, threads: u32) {
        self.transcript.iter().for_each(|transcript| transcript.lock().counts = (sockets, threads));
    }

    pub(super) fn on_disk(&mut self, output: &DiskOutput, io: &mut Io<'_, Vocabulary>) {
        if let DiskOutput::Write(..) = output {
            self.record(io, |transcript| transcript.on_disk_write(io.id(), io.run_time()));
        }
        // No fault strikes the disk of a client.
        if !io.id().is_client() {
            self.files.take(output, &self.own, io);
        }
    }

    /// Another service or an earlier boot may have given the file its name.
    pub(super) fn on_shared(&mut self, path: &str, change: &DiskOutput, io: &mut Io<'_, Vocabulary>) {
        if let DiskOutput::Write(file, ..) | DiskOutput::Resize(file, _) = change
            && let Some((_, name)) = path.rsplit_once('/').filter(|_| !path.ends_with(" (deleted)"))
        {
            self.files.names.insert(*file, name.to_owned());
        }
        self.on_disk(change, io);
    }

    pub(super) fn on_work(&self, work: &str, io: &mut Io<'_, Vocabulary>) {
        if !io.id().is_client() {
            pass_point(io, |_| passage_of(&self.own, PointKind::Work, &format!("start of {work}"), work));
        }
    }
}

/// Describes the point at which a group does something with an object.
fn passage_of(group: &str, kind: PointKind, action: &str, object: &str) -> Passage {
    Passage::new(kind, PointKey { text: format!("{group}'s {action}"), group: group.into(), object: object.into() })
}

/// The points in the output of one boot.
pub struct LogLinePoints(ErrorLogParser);

/// The items of stored cases count these points, so another grouping of lines would move their faults.
impl Default for LogLinePoints {
    fn default() -> LogLinePoints {
        LogLinePoints(ErrorLogParser::new(LogFormats::Plain))
    }
}

impl LogLinePoints {
    /// Takes a line that a node of this group has printed. Of a traceback, only the first line is a point.
    pub fn pass(&mut self, group: &str, line: &str, io: &mut Io<'_, Vocabulary>) {
        if !watches_points(io) {
            return;
        }
        let is_within_error =
            self.0.hear(Stream::Stderr, line, io.run_time()) != LineOutcome::Begins && self.0.is_open();
        if line.trim().is_empty() || is_within_error {
            return;
        }
        pass_point(io, |_| {
            let template = campaign::line_template(line);
            let words: Vec<&str> = template.split(' ').take(LINE_WORDS_MAX).map(words::clipped).collect();
            let words = words.join(" ");
            passage_of(group, PointKind::Line, &format!("line \"{words}\""), &words)
        });
    }
}
