//! `wal`: the write-ahead log alone, on a disk that loses, tears and damages writes.
//!
//! One node appends records of random sizes, syncs them, and removes old segments. The scenario `raft` tests less of the log: its
//! records are short, and it never removes a segment.

use std::collections::BTreeMap;
use std::fmt;
use std::time::Duration;

use adapters::{Found, Tail};
use campaign::{Builder, HealthCheck};
use sim::{
    AllReturn, Case, Checker, Checks, DiskError, Event, Fact, Fault, FaultClass, FaultKind, Faults, Flaw, Idle, Io,
    Judgement, Liveness, NodeId, Observed, Payload, PlanEvent, Process, Protocol, Refusal, Request, Status, Time,
    Witness, content_hash, mix, sample,
};
use wal::{Config, Sequence};

use raft_ring_scenarios::segments::Segments;

/// The vocabulary of the log.
pub struct Records;

impl Protocol for Records {
    type Message = NoMessage;
    type Fact = WalFact;
    type Operation = ();
    type Reply = ();
}

/// The only node receives no messages.
#[derive(Clone, Debug, Hash)]
pub enum NoMessage {}

impl Payload for NoMessage {}

/// A fact about the log. Records are numbered from 1.
#[derive(Clone, Hash)]
pub enum WalFact {
    /// The node appended a record.
    Appended {
        /// Its number.
        record: u64,
        /// The hash of its content.
        content: u64,
    },
    /// The log reports all records through this one as durable.
    Synced(u64),
    /// The node no longer needs the records before this one.
    Released(u64),
    /// A restart found this record.
    Recovered {
        /// Its number.
        record: u64,
        /// The hash of its content.
        content: u64,
    },
    /// A restart found these records, and no others.
    Restarted {
        /// The number of the first one.
        first: u64,
        /// The number of the last one; `first - 1` if there are none.
        last: u64,
    },
}

impl Fact for WalFact {
    fn label(&self) -> &'static str {
        match self {
            WalFact::Appended { .. } => "appended",
            WalFact::Synced(_) => "synced",
            WalFact::Released(_) => "released",
            WalFact::Recovered { .. } => "recovered",
            WalFact::Restarted { .. } => "restarted",
        }
    }

    fn subject(&self) -> u64 {
        match self {
            WalFact::Appended { record, .. } | WalFact::Recovered { record, .. } => *record,
            WalFact::Synced(record) | WalFact::Released(record) => *record,
            WalFact::Restarted { last, .. } => *last,
        }
    }
}

/// Formats the fact for traces.
impl fmt::Debug for WalFact {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            WalFact::Appended { record, .. } => write!(f, "appended record {record}"),
            WalFact::Synced(record) => write!(f, "synced all records through {record}"),
            WalFact::Released(record) => write!(f, "released the records before {record}"),
            WalFact::Recovered { record, .. } => write!(f, "recovered record {record}"),
            WalFact::Restarted { first, last } => write!(f, "restarted with records {first} to {last}"),
        }
    }
}

/// The node. It uses its log at random.
#[derive(Clone)]
pub struct Writer {
    segments: Segments,
    synced: Sequence,
    /// The content of the last record; reused for each.
    content: Vec<u8>,
    next: Time,
}

impl Process for Writer {
    type Protocol = Records;

    fn boot(io: &mut Io<'_, Records>) -> Result<Writer, Refusal> {
        let config = Config { segment_bytes: io.knob("segment_bytes") };
        let recovered = |record: Sequence, content: &[u8]| {
            Some(WalFact::Recovered { record: record.0, content: content_hash(content) })
        };
        let (segments, Found { records, tail }) = Segments::open(config, recovered, io)?;
        if tail == Tail::Torn {
            io.reached("torn_tail");
        }
        let last = segments.last().0;
        let first = last + 1 - records.len() as u64;
        if first > 1 {
            io.reached("removed");
        }
        records.into_iter().for_each(|record| io.fact(record));
        io.fact(WalFact::Restarted { first, last });
        let mut writer = Writer { segments, synced: Sequence(0), content: Vec::new(), next: io.now() };
        writer.state_synced(io);
        Ok(writer)
    }

    fn on_message(&mut self, _: NodeId, message: NoMessage, _: &mut Io<'_, Records>) {
        match message {}
    }

    fn on_deadline(&mut self, io: &mut Io<'_, Records>) {
        match sample::below(io.draw("action"), 10) {
            0..6 if self.segments.last().0 - self.synced.0 < UNSYNCED_MAX => self.append(io),
            0..9 => self.segments.sync(io),
            _ => self.release(io),
        }
        self.next = io.now() + Duration::from_micros(sample::below(io.draw("pause"), 2 * io.knob("pause_us")));
    }

    fn next_deadline(&self) -> Option<Time> {
        Some(self.next)
    }

    fn on_disk(&mut self, request: Request, result: Result<(), DiskError>, io: &mut Io<'_, Records>) {
        if let Err(error) = result {
            // Only a boot can find out what is on the disk.
            return io.stop(format_args!("the log: {error}"));
        }
        self.segments.synced(request, io);
        self.state_synced(io);
    }

    fn status(&self) -> Option<Status> {
        let text = format!("{} records, {} synced", self.segments.last().0, self.synced.0);
        Some(Status { text, epoch: None })
    }
}

/// The number of unsynced records at which a node stops appending. Otherwise it could append small segments faster than the
/// disk syncs them.
const UNSYNCED_MAX: u64 = 100;

impl Writer {
    /// Reports newly durable records.
    fn state_synced(&mut self, io: &mut Io<'_, Records>) {
        let synced = self.segments.durable_through();
        if synced > self.synced {
            self.synced = synced;
            io.fact(WalFact::Synced(synced.0));
        }
    }

    /// Appends a record. Half of the records end in zeros, because these are hard to distinguish from a lost write.
    fn append(&mut self, io: &mut Io<'_, Records>) {
        let len = sample::octaves(io.draw("length"), &(1..=io.knob("record_bytes"))) - 1;
        let zeros_from = sample::below(io.draw("zeros"), 2 * len + 1);
        let seed = io.draw("content");
        self.content.clear();
        self.content.extend((0..len).map(|at| if at < zeros_from { mix(seed, at) as u8 } else { 0 }));
        self.segments.append(&self.content, io);
        io.fact(WalFact::Appended { record: self.segments.last().0, content: content_hash(&self.content[..]) });
    }

    /// Removes the segments before a random record.
    fn release(&mut self, io: &mut Io<'_, Records>) {
        let before = 1 + sample::below(io.draw("release"), self.segments.last().0 + 1);
        io.fact(WalFact::Released(before));
        self.segments.remove_before(Sequence(before), io);
    }
}

/// A restart finds all synced records, except for released ones.
#[derive(Clone, Default)]
pub struct SyncedSurvives {
    /// The last record that was ever reported as durable.
    synced: Option<Witness>,
    /// The first record without a release.
    needed: u64,
}

impl Checker<Records> for SyncedSurvives {
    fn observe(&mut self, observed: &Observed<'_, Records>) -> Judgement {
        match observed.fact() {
            Some(WalFact::Synced(record)) if self.synced.is_none_or(|synced| synced.subject < *record) => {
                self.synced = Some(observed.witness(*record));
                Judgement::Irrelevant
            }
            Some(WalFact::Released(before)) => {
                self.needed = self.needed.max(*before);
                Judgement::Irrelevant
            }
            Some(WalFact::Restarted { first, last }) => {
                let (synced, needed) = (self.synced.map_or(0, |synced| synced.subject), self.needed.max(1));
                // The next record with a lost number is a new one.
                self.needed = needed.min(last + 1);
                Judgement::holds_if(*last >= synced && *first <= needed, || Flaw {
                    explanation: format!(
                        "{} restarted with records {first} to {last}, expected at least records {needed} to {synced}",
                        observed.node
                    ),
                    witnesses: self.synced.into_iter().chain([observed.witness(*last)]).collect(),
                })
            }
            _ => Judgement::Irrelevant,
        }
    }
}

/// A restart finds each record with the content that was appended last under its number.
#[derive(Clone, Default)]
pub struct ContentSurvives {
    appended: BTreeMap<u64, (u64, Witness)>,
}

impl Checker<Records> for ContentSurvives {
    fn observe(&mut self, observed: &Observed<'_, Records>) -> Judgement {
        match observed.fact() {
            Some(WalFact::Appended { record, content }) => {
                self.appended.insert(*record, (*content, observed.witness(*record)));
                Judgement::Irrelevant
            }
            Some(WalFact::Recovered { record, content }) => {
                let appended = self.appended.get(record);
                let is_same = appended.is_some_and(|(appended, _)| appended == content);
                Judgement::holds_if(is_same, || Flaw {
                    explanation: format!("{} recovered record {record} with different content", observed.node),
                    witnesses: appended
                        .map(|(_, appended)| *appended)
                        .into_iter()
                        .chain([observed.witness(*record)])
                        .collect(),
                })
            }
            _ => Judgement::Irrelevant,
        }
    }
}

/// After the heal, the log syncs a new record.
#[derive(Clone, Default)]
pub struct Progress {
    healed: bool,
    /// The first record since the heal.
    record: Option<u64>,
    is_synced: bool,
}

impl Liveness<Records> for Progress {
    fn observe(&mut self, observed: &Observed<'_, Records>) {
        match (observed.what, observed.fact()) {
            (Event::Plan(PlanEvent::Healed { .. }), _) => self.healed = true,
            (_, Some(WalFact::Appended { record, .. })) if self.healed => _ = self.record.get_or_insert(*record),
            (_, Some(WalFact::Synced(through))) => {
                self.is_synced |= self.record.is_some_and(|record| record <= *through)
            }
            _ => {}
        }
    }

    fn met(&self) -> bool {
        self.is_synced
    }

    fn missing(&self) -> String {
        "no new record was synced".into()
    }
}

/// Returns the scenario `wal`.
pub fn scenario() -> Builder<Writer, Idle<Records>, impl Checks<Records>, AllReturn> {
    named("wal").arrange(spare_the_disk).goals(&["torn_tail", "removed"])
}

/// Returns the scenario `wal/rot`. In the long logs of `wal`, a flipped bit seldom hits a length near the end, which can look like a torn tail.
pub fn rot() -> Builder<Writer, Idle<Records>, impl Checks<Records>, AllReturn> {
    named("wal/rot")
        .about("wal with a few short records, in which bits flip")
        .knob("segment_bytes", 65_536..=65_536)
        .knob_octaves("record_bytes", 1..=128)
        .knob("pause_us", 50_000..=200_000)
        .safety(Duration::from_secs(1)..=Duration::from_secs(2))
        .faults(Faults::none().with(FaultKind::Stop).classed(FaultKind::BitRot, FaultClass::Detected))
        // The only node rightly refuses a damaged log.
        .allow(HealthCheck::BeyondHelp)
}

fn named(name: &str) -> Builder<Writer, Idle<Records>, impl Checks<Records> + use<>, AllReturn> {
    use FaultKind::{Crash, DiskDelay, DiskStall, IoError, NoSpace, Stop, TornWrite, UnsyncedLoss};
    let tolerated = [Crash, Stop, UnsyncedLoss, TornWrite, DiskDelay, DiskStall, IoError, NoSpace];
    campaign::scenario::<Writer>(name)
        .about("a write-ahead log: appends, syncs, removals, restarts")
        .nodes(1..=1)
        .survival(AllReturn)
        // A segment holds one record or many.
        .knob_octaves("segment_bytes", 1..=65_536)
        .knob_octaves("record_bytes", 1..=4_096)
        .knob_octaves("pause_us", 100..=100_000)
        .faults(
            tolerated.into_iter().fold(Faults::none(), Faults::with).classed(FaultKind::BitRot, FaultClass::Detected),
        )
        .triggers(&["appended", "synced", "released", "restarted"])
        .checker("synced_survives", SyncedSurvives::default())
        .checker("content_survives", ContentSurvives::default())
        .liveness("liveness", Duration::from_secs(30), Progress::default())
}

/// Removes the bit rot from three seeds in four. After it, the only node mostly refuses to start, and nothing is judged any more.
fn spare_the_disk(case: &mut Case) {
    if sample::below(mix(case.seed.0, content_hash("bit rot")), 4) > 0 {
        case.plan.items.retain(|item| item.fault() != Some(Fault::BitRot));
    }
}

#[cfg(test)]
mod tests {
    use sim::LiveEvent;

    use super::WalFact::{Appended, Recovered, Released, Restarted, Synced};
    use super::*;

    /// Returns the explanation of the first violation.
    fn judge(mut checker: impl Checker<Records>, facts: &[WalFact]) -> Option<String> {
        facts.iter().find_map(|fact| {
            let event: LiveEvent<'_, Records> = Event::Fact(fact);
            match checker.observe(&Observed::new(Time::ZERO, 1, NodeId::node(1), 1, &event)) {
                Judgement::Violated(flaw) => Some(flaw.explanation),
                Judgement::Irrelevant | Judgement::Holds => None,
            }
        })
    }

    #[test]
    fn restart_needs_all_synced_records_that_were_not_released() {
        let judge = |first, last| {
            judge(
                SyncedSurvives::default(),
                &[Synced(3), Synced(7), Released(5), Released(2), Restarted { first, last }],
            )
        };
        assert_eq!([judge(1, 7), judge(5, 7), judge(4, 9)], [const { None }; 3]);
        let refused = |found: &str| Some(format!("n1 restarted with {found}, expected at least records 5 to 7"));
        assert_eq!(judge(1, 6), refused("records 1 to 6"));
        assert_eq!(judge(6, 7), refused("records 6 to 7"));
    }

    #[test]
    fn restart_finds_the_record_that_was_appended_last_under_a_number() {
        let judge = |record, content| {
            let appended = [Appended { record: 1, content: 8 }, Appended { record: 1, content: 9 }];
            let recovered = [Recovered { record, content }];
            judge(ContentSurvives::default(), &[&appended[..], &recovered].concat())
        };
        assert_eq!(judge(1, 9), None);
        assert_eq!(judge(1, 8), Some("n1 recovered record 1 with different content".into()));
        assert_eq!(judge(2, 9), Some("n1 recovered record 2 with different content".into()));
    }

    #[test]
    fn progress_is_a_synced_record_from_after_the_heal() {
        let mut progress = Progress::default();
        let mut observe = |event: LiveEvent<'_, Records>| {
            progress.observe(&Observed::new(Time::ZERO, 1, NodeId::node(1), 1, &event));
            progress.met()
        };
        let appended = |record| Appended { record, content: 0 };
        assert!(!observe(Event::Fact(&appended(1))));
        assert!(!observe(Event::Plan(PlanEvent::Healed { core: vec![NodeId::node(1)] })));
        assert!(!observe(Event::Fact(&appended(2))));
        assert!(!observe(Event::Fact(&Synced(1))));
        assert!(observe(Event::Fact(&Synced(2))));
    }
}
