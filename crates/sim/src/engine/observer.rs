//! The observer receives every event of a run once. It feeds digest, counters and trace, and keeps the violation.

use std::collections::BTreeSet;
use std::fmt::Debug;
use std::hash::Hash;
use std::mem;
use std::sync::Arc;

use crate::engine::captions::Captions;
use crate::engine::disk::{Blow, File};
use crate::engine::process::HostState;
use crate::engine::tally::Tally;
use crate::event::{Caption, Causes, Event, FileNames, PlanEvent, Record, TracedEvent};
use crate::judge::claim::Claim;
use crate::judge::finding::{Class, Finding};
use crate::judge::property::BrokenProperty;
use crate::vocabulary::{Digest, Fact, NodeId, Payload, SegmentKind, Time};

/// Observes a run.
#[derive(Clone)]
pub(crate) struct Observer {
    pub(crate) step: Step,
    pub(crate) digest: Digest,
    pub(crate) tally: Tally,
    pub(crate) violation: Option<Box<Finding>>,
    trace: Option<Trace>,
    /// The properties that the current event has broken.
    pub(crate) broken: Vec<BrokenProperty>,
    /// Whether the run has passed the moment of its [`Halt`](crate::Halt).
    pub(crate) is_halted: bool,
    family: Arc<str>,
    /// The signatures of the ignored properties.
    ignored: Arc<BTreeSet<String>>,
}

/// The records not taken yet.
#[derive(Clone, Default)]
struct Trace {
    records: Vec<Record>,
    /// The last step with a record.
    recorded: u64,
    /// The names of files, as a reader of the records knows them.
    names: FileNames,
    captions: Box<Captions>,
}

/// One step of a run: a scheduled event with all its immediate consequences.
#[derive(Clone, Copy, Default)]
pub(crate) struct Step {
    pub(crate) time: Time,
    /// Its number, counted from 1.
    pub(crate) number: u64,
    /// The step that scheduled it.
    pub(crate) scheduled: u64,
}

impl Observer {
    pub(crate) fn new(family: &str, ignored: BTreeSet<String>) -> Observer {
        Observer {
            step: Step::default(),
            digest: Digest::START,
            tally: Tally::default(),
            violation: None,
            trace: None,
            broken: Vec::new(),
            is_halted: false,
            family: family.into(),
            ignored: Arc::new(ignored),
        }
    }

    /// Takes an event of a process into digest, counters and trace.
    #[inline(always)]
    pub(crate) fn note<M, F, O, R>(&mut self, host: &HostState, event: &Event<&M, &F, &O, &R>)
    where
        M: Payload,
        F: Fact,
        O: Debug + Hash,
        R: Debug + Hash,
    {
        if let Some(fingerprint) = event.fingerprint() {
            self.digest.roll(fingerprint ^ self.step.time.as_nanos().rotate_left(24) ^ host.id.key() << 8);
        }
        self.tally.count(event);
        if self.trace.is_some() {
            self.record(host, event);
        }
    }

    /// Adds the effect of a death on each file to the trace, right after its record.
    pub(crate) fn note_losses(&mut self, host: &HostState, blow: Blow<'_>) {
        let Some(trace) = &mut self.trace else { return };
        let (Step { time, number: event, .. }, digest) = (self.step, self.digest);
        for loss in host.disk.losses(trace.names.named(host.id), blow) {
            let what = Event::FileStruck(Box::new(loss));
            trace.keep(Record { event, time, node: None, causes: None, what, digest, segment: None });
        }
    }

    /// Adds the files that a call has installed to the trace, right after its record.
    pub(crate) fn note_installed(&mut self, host: &HostState, files: &[File]) {
        let Some(trace) = &mut self.trace else { return };
        let (Step { time, number: event, .. }, digest) = (self.step, self.digest);
        for what in host.disk.installations(files) {
            trace.keep(Record { event, time, node: None, causes: None, what, digest, segment: None });
        }
    }

    /// Keeps a caption for the next segment in the trace.
    pub(crate) fn caption(&mut self, caption: Caption) {
        if let Some(trace) = &mut self.trace {
            trace.captions.push(caption);
        }
    }

    /// Starts to record all events.
    pub(crate) fn start_trace(&mut self) {
        self.trace = Some(Trace::default());
    }

    pub(crate) fn is_tracing(&self) -> bool {
        self.trace.is_some()
    }

    pub(crate) fn take_records(&mut self) -> Vec<Record> {
        self.trace.as_mut().map(|trace| mem::take(&mut trace.records)).unwrap_or_default()
    }

    /// Fails the run. The first violation stands: later ones may be its consequences.
    pub(crate) fn fail(&mut self, violation: Finding) {
        self.violation.get_or_insert_with(|| Box::new(violation));
    }

    /// Creates a finding in the current step.
    pub(crate) fn finding(&self, class: Class, signature: &str, claim: Claim) -> Finding {
        Finding::new(class, signature, claim, self.step.time, self.step.number)
    }

    /// Creates the finding of one of the scenario's own properties.
    pub(crate) fn finding_of(&self, class: Class, broken: BrokenProperty) -> Finding {
        let BrokenProperty { property, claim, witnesses } = broken;
        Finding { witnesses, ..self.finding(class, &self.signature(property), claim) }
    }

    /// Whether the run ignores violations of this property.
    pub(crate) fn ignores(&self, property: &str) -> bool {
        self.is_halted || !self.ignored.is_empty() && self.ignored.contains(&self.signature(property))
    }

    fn signature(&self, property: &str) -> String {
        format!("{}::{property}", self.family)
    }

    #[cold]
    pub(crate) fn fail_by_properties(&mut self, node: NodeId) {
        let broken = mem::take(&mut self.broken);
        if let Some(first) = broken.into_iter().find(|it| !self.ignores(it.property)) {
            self.fail(Finding { node: Some(node), ..self.finding_of(Class::Safety, first) });
        }
    }

    #[cold]
    #[inline(never)]
    fn record<M, F, O, R>(&mut self, host: &HostState, event: &Event<&M, &F, &O, &R>)
    where
        M: Payload,
        F: Fact,
        O: Debug + Hash,
        R: Debug + Hash,
    {
        if let Some(trace) = &mut self.trace {
            trace.push(self.step, self.digest, host, event.to_text(), event.segment());
        }
    }
}

impl Trace {
    fn push(&mut self, step: Step, digest: Digest, host: &HostState, mut what: TracedEvent, kind: Option<SegmentKind>) {
        let segment = self.captions.apply(host.id, &mut what, kind);
        let Step { time, number, scheduled } = step;
        let node = match &what {
            Event::Plan(PlanEvent::Struck { nodes, .. }) if let [node] = nodes[..] => Some(node),
            Event::Plan(_) | Event::WarmedUp => None,
            _ => Some(host.id),
        };
        let has_previous = node.is_some() && host.last_step > 0 && host.last_step != scheduled;
        let causes = Causes { scheduled, previous: has_previous.then_some(host.last_step) };
        let causes = (self.recorded != number).then_some(causes);
        self.recorded = number;
        self.keep(Record { event: number, time, node, causes, what, digest, segment });
    }

    fn keep(&mut self, record: Record) {
        self.names.follow(&record);
        self.records.push(record);
    }
}
