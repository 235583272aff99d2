//! The observer receives every event of a run once. It feeds digest, counters, trace, survival and checkers.

use std::collections::BTreeSet;
use std::marker::PhantomData;
use std::mem;
use std::sync::Arc;

use crate::engine::features::{Feature, Features};
use crate::engine::process::HostState;
use crate::engine::tally::Tally;
use crate::event::{Causes, Event, LiveEvent, PlanEvent, Record};
use crate::judge::check::{Class, Observed, Violation};
use crate::judge::property::{Checks, Finding};
use crate::judge::survival::Survival;
use crate::vocabulary::{Digest, NodeId, Protocol, Time};

/// Observes a run, and judges it.
pub(crate) struct Observer<P, K, V> {
    pub(crate) step: Step,
    pub(crate) digest: Digest,
    pub(crate) tally: Tally,
    pub(crate) checks: K,
    pub(crate) survival: V,
    pub(crate) violation: Option<Box<Violation>>,
    recording: Option<Recording>,
    findings: Vec<Finding>,
    suite: Arc<str>,
    /// The signatures of the ignored properties.
    ignored: Arc<BTreeSet<String>>,
    protocol: PhantomData<fn() -> P>,
}

/// The optional record of a run.
#[derive(Clone)]
enum Recording {
    Trace(Trace),
    Features(Box<Features>),
}

/// The records not taken yet.
#[derive(Clone, Default)]
struct Trace {
    records: Vec<Record>,
    /// The last step with a record.
    recorded: u64,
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

impl<P: Protocol, K: Checks<P>, V: Survival<P>> Observer<P, K, V> {
    pub(crate) fn new(suite: &str, checks: K, survival: V, ignored: BTreeSet<String>) -> Observer<P, K, V> {
        Observer {
            step: Step::default(),
            digest: Digest::START,
            tally: Tally::default(),
            checks,
            survival,
            violation: None,
            recording: None,
            findings: Vec::new(),
            suite: suite.into(),
            ignored: Arc::new(ignored),
            protocol: PhantomData,
        }
    }

    /// Takes an event of a process into digest, counters and trace.
    #[inline(always)]
    pub(crate) fn note(&mut self, host: &HostState<P>, event: &LiveEvent<'_, P>) {
        if let Some(fingerprint) = event.fingerprint() {
            self.digest.roll(fingerprint ^ self.step.time.as_nanos().rotate_left(24) ^ host.id.key() << 8);
        }
        self.tally.count(event);
        if self.recording.is_some() {
            self.record(host, event);
        }
    }

    /// Shows an event of a process to survival and checkers.
    #[inline(never)]
    pub(crate) fn judge(&mut self, host: &HostState<P>, event: &LiveEvent<'_, P>) {
        let Step { time, number, .. } = self.step;
        let observed = Observed::new(time, number, host.id, host.incarnation, event);
        self.survival.observe(&observed);
        self.checks.observe(&observed, &mut self.findings);
        if !self.findings.is_empty() {
            self.fail_by_findings(host.id);
        }
    }

    /// Starts to record all events.
    pub(crate) fn start_trace(&mut self) {
        self.recording = Some(Recording::Trace(Trace::default()));
    }

    /// Starts to collect features instead of records.
    pub(crate) fn start_features(&mut self) {
        self.recording = Some(Recording::Features(Box::new(Features::new())));
    }

    pub(crate) fn is_tracing(&self) -> bool {
        matches!(self.recording, Some(Recording::Trace(_)))
    }

    pub(crate) fn take_records(&mut self) -> Vec<Record> {
        match &mut self.recording {
            Some(Recording::Trace(trace)) => mem::take(&mut trace.records),
            _ => Vec::new(),
        }
    }

    pub(crate) fn take_features(&mut self) -> Vec<Feature> {
        match &mut self.recording {
            Some(Recording::Features(features)) => features.take(),
            _ => Vec::new(),
        }
    }

    /// Fails the run. The first violation stands: later ones may be its consequences.
    pub(crate) fn fail(&mut self, violation: Violation) {
        self.violation.get_or_insert_with(|| Box::new(violation));
    }

    /// Creates a violation in the current step.
    pub(crate) fn violation(&self, class: Class, signature: &str, explanation: String) -> Violation {
        let Step { time, number: event, .. } = self.step;
        let (signature, identity, witnesses) = (signature.to_owned(), String::new(), Vec::new());
        Violation { class, signature, identity, node: None, time, event, explanation, witnesses }
    }

    /// Creates a violation of one of the scenario's own properties.
    pub(crate) fn violation_of(&self, class: Class, finding: Finding) -> Violation {
        let Finding { property, flaw } = finding;
        let signature = self.signature(property);
        Violation { witnesses: flaw.witnesses, ..self.violation(class, &signature, flaw.explanation) }
    }

    /// Whether the run ignores violations of this property.
    pub(crate) fn ignores(&self, property: &str) -> bool {
        !self.ignored.is_empty() && self.ignored.contains(&self.signature(property))
    }

    fn signature(&self, property: &str) -> String {
        format!("{}::{property}", self.suite)
    }

    #[cold]
    fn fail_by_findings(&mut self, node: NodeId) {
        let findings = mem::take(&mut self.findings);
        if let Some(first) = findings.into_iter().find(|finding| !self.ignores(finding.property)) {
            self.fail(Violation { node: Some(node), ..self.violation_of(Class::Safety, first) });
        }
    }

    #[cold]
    #[inline(never)]
    fn record(&mut self, host: &HostState<P>, event: &LiveEvent<'_, P>) {
        let Step { time, number, scheduled } = self.step;
        let trace = match &mut self.recording {
            Some(Recording::Trace(trace)) => trace,
            Some(Recording::Features(features)) => return features.observe(time, host.id, event),
            None => return,
        };
        let node = match event {
            Event::Plan(PlanEvent::Struck { nodes, .. }) if let [node] = nodes[..] => Some(node),
            Event::Plan(_) => None,
            _ => Some(host.id),
        };
        let has_previous = node.is_some() && host.last_step > 0 && host.last_step != scheduled;
        let causes = Causes { scheduled, previous: has_previous.then_some(host.last_step) };
        let causes = (trace.recorded != number).then_some(causes);
        trace.recorded = number;
        trace.records.push(Record { event: number, time, node, causes, what: event.to_text(), digest: self.digest });
    }
}

// A derived implementation would require `P: Clone`.
impl<P, K: Clone, V: Clone> Clone for Observer<P, K, V> {
    fn clone(&self) -> Self {
        Observer {
            step: self.step,
            digest: self.digest,
            tally: self.tally.clone(),
            checks: self.checks.clone(),
            survival: self.survival.clone(),
            violation: self.violation.clone(),
            recording: self.recording.clone(),
            findings: self.findings.clone(),
            suite: Arc::clone(&self.suite),
            ignored: Arc::clone(&self.ignored),
            protocol: PhantomData,
        }
    }
}
