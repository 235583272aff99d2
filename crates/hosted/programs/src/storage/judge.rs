//! The properties of the crash test. The judge lives in the engine's process, so no crash takes its memory.

use std::collections::BTreeMap;
use std::time::Duration;

use sim::{
    BrokenProperty, Case, Checks, Death, Evaluated, Event, Extent, Flaw, Observed, ProcessEvent, Shared, Time, Witness,
    interned,
};

use super::history::{Anomaly, BatchHistory};
use super::plan::is_first_start;
use super::step::{Checksum, KeyChecksum, Method, Step, WorkloadProgress};
use crate::host::context::HostContext;
use crate::run_state::RunState;
use crate::vocabulary::Vocabulary;

const OPENS: &str = "opens";
const NO_ERROR: &str = "no_error";
const NO_PANIC: &str = "no_panic";
const DURABILITY: &str = "durability";
const ATOMICITY: &str = "atomicity";
const INTEGRITY: &str = "integrity";
const PROGRESS: &str = "progress";
pub(super) const PROPERTIES: [&str; 7] = [OPENS, NO_ERROR, NO_PANIC, DURABILITY, ATOMICITY, INTEGRITY, PROGRESS];

/// The name of a property in a seed that begins with an empty folder.
pub(super) fn at_first_start(property: &str) -> &'static str {
    interned(&format!("first_start_{property}"))
}

/// Coverage goals: the machine crashed during a commit, and all keys were read after a crash.
pub(super) const CRASH_IN_COMMIT: &str = "crash_in_commit";
pub(super) const RECOVERY_CHECKED: &str = "recovery_checked";

const BOUND: Duration = Duration::from_secs(60);

/// All properties. They share one history.
#[derive(Clone, Default)]
pub(super) struct StorageChecker {
    /// The set-up passes it to each process.
    progress: RunState<WorkloadProgress>,
    is_first_start: bool,
    history: BatchHistory,
    /// The start of each batch, and its acknowledgement.
    batches: BTreeMap<u64, Vec<Witness>>,
    /// The method that was called last, unless it has returned. Reads are not announced.
    pending: Option<Method>,
    is_down: bool,
    /// The end of the last process.
    ended: Option<(Death, Time)>,
    /// The last crash. A later stop seldom explains a loss.
    crashed: Option<Time>,
    is_finished: bool,
    /// Whether the engine cannot be tested further, after a violation that the scenario ignores.
    is_broken: bool,
    evaluated: BTreeMap<&'static str, u64>,
    goals: BTreeMap<&'static str, u64>,
}

impl Checks<Vocabulary> for StorageChecker {
    fn begin(&mut self, case: &Case) {
        self.is_first_start = is_first_start(case);
        *self.progress.lock() = WorkloadProgress { seed: case.seed.0, batches: 0, needs_store: !self.is_first_start };
    }

    fn share_state(&self, shared: &mut Shared) {
        HostContext::edit(shared).states.share_progress(&self.progress);
    }

    fn observe(&mut self, observed: &Observed<'_, Vocabulary>, found: &mut Vec<BrokenProperty>) {
        match observed.what {
            Event::Process(ProcessEvent::Booted { .. }) => self.is_down = false,
            Event::Process(ProcessEvent::Died(death)) => self.died(*death, observed.time),
            // A program runs on until it waits. If an item that waits for a fact has struck before, the later facts arrive, and the writes do not.
            Event::Fact(fact) if !self.is_down => {
                let findings = fact.read().map(|step| self.take(step, observed)).unwrap_or_default();
                found.extend(findings.into_iter().map(|finding| self.named(finding)));
            }
            _ => {}
        }
    }

    fn met(&self) -> bool {
        self.is_finished || self.is_broken
    }

    fn bounds(&self, bounds: &mut Vec<Duration>) {
        bounds.push(BOUND);
    }

    fn overdue(&self, since_heal: Duration, found: &mut Vec<BrokenProperty>) {
        if since_heal >= BOUND && !self.met() {
            let what = self.pending.map_or("a read".to_owned(), |method| method.to_string());
            let explanation = format!("{what} has not returned within {BOUND:?} of the end of the faults");
            found.push(self.named(broken(PROGRESS, explanation, Vec::new())));
        }
    }

    fn properties(&self, properties: &mut Vec<Evaluated>) {
        for property in PROPERTIES {
            let (liveness, times) = (property == PROGRESS, self.evaluated.get(property).copied().unwrap_or(0));
            let names = [(property, times), (at_first_start(property), if self.is_first_start { times } else { 0 })];
            properties.extend(names.map(|(property, times)| Evaluated {
                property,
                liveness,
                times,
                extent: Extent::default(),
            }));
        }
    }

    fn reached(&self, goals: &mut BTreeMap<&'static str, u64>) {
        self.goals.iter().for_each(|(goal, times)| *goals.entry(goal).or_default() += times);
    }
}

impl StorageChecker {
    fn died(&mut self, death: Death, time: Time) {
        if death != Death::Process && self.pending == Some(Method::Commit) {
            *self.goals.entry(CRASH_IN_COMMIT).or_default() += 1;
        }
        self.crashed = (death != Death::Process).then_some(time).or(self.crashed);
        if self.progress.lock().needs_store {
            // The next process empties the folder.
            (self.history, self.progress.lock().batches) = (BatchHistory::default(), 0);
        }
        (self.is_down, self.is_finished, self.pending, self.ended) = (true, false, None, Some((death, time)));
    }

    fn take(&mut self, step: Step, observed: &Observed<'_, Vocabulary>) -> Vec<BrokenProperty> {
        let here = observed.witness(sim::Fact::subject(&step));
        match step {
            Step::Opens => self.pending = Some(Method::Open),
            Step::Closes => self.pending = Some(Method::Close),
            Step::Opened => {
                self.pending = None;
                self.count(&[OPENS, NO_PANIC]);
            }
            Step::Created => self.progress.lock().needs_store = false,
            Step::Commits { batch, writes } => {
                (self.pending, self.progress.lock().batches) = (Some(Method::Commit), batch);
                self.history.begin(batch, writes);
                self.batches.insert(batch, vec![here]);
            }
            Step::Acknowledged { batch } => {
                self.pending = None;
                self.count(&[NO_ERROR]);
                self.history.acknowledge(batch);
                self.batches.entry(batch).or_default().push(here);
            }
            Step::Got(entry) => return self.read(Method::Get, &by_key(&[entry]), here),
            Step::GotAll(entries) => {
                self.count(&[ATOMICITY]);
                if matches!(self.ended, Some((Death::Machine { .. }, _))) && !entries.is_empty() {
                    *self.goals.entry(RECOVERY_CHECKED).or_default() += 1;
                }
                return self.read(Method::Get, &by_key(&entries), here);
            }
            Step::Scanned(entries) => return self.scanned(&entries, here),
            Step::Failed { is_excused: true, .. } => self.pending = None,
            Step::Failed { method, error, .. } => {
                self.is_broken = true;
                let property = if method == Method::Open { OPENS } else { NO_ERROR };
                let text =
                    format!("{}{method} fails, although no disk call of this process has failed: {error}", self.when());
                return vec![broken(property, text, vec![here])];
            }
            Step::Panicked { is_excused: true, .. } => {}
            Step::Panicked { text, .. } => {
                let text = format!("{}the engine panics {text}; no disk call of this process has failed", self.when());
                return vec![broken(NO_PANIC, text, vec![here])];
            }
            Step::Finished => {
                self.is_finished = true;
                self.count(&[PROGRESS]);
            }
        }
        Vec::new()
    }

    fn scanned(&mut self, entries: &[KeyChecksum], here: Witness) -> Vec<BrokenProperty> {
        let keys: Vec<String> = self.history.keys().map(str::to_owned).collect();
        let mut found: BTreeMap<&str, _> = keys.iter().map(|key| (key.as_str(), None)).collect();
        match entries.iter().find(|(key, value)| found.insert(key, *value).flatten().is_some()) {
            Some((key, _)) => {
                vec![broken(INTEGRITY, format!("{}`scan` finds `{key}` twice", self.when()), vec![here])]
            }
            None => self.read(Method::Scan, &found, here),
        }
    }

    fn read(&mut self, method: Method, found: &BTreeMap<&str, Option<Checksum>>, here: Witness) -> Vec<BrokenProperty> {
        self.count(&[DURABILITY, INTEGRITY]);
        let mut findings = Vec::new();
        while let Some(anomaly) = self.history.judge(found) {
            findings.push(self.explained(&anomaly, method, found, here));
            if !matches!(anomaly, Anomaly::Lost { .. } | Anomaly::TornOrLost { .. }) {
                break;
            }
            // An engine without syncs can ignore `durability`, and must still keep its batches whole.
            self.history.forget_acknowledgements();
        }
        findings
    }

    fn explained(
        &self,
        anomaly: &Anomaly<'_>,
        method: Method,
        found: &BTreeMap<&str, Option<Checksum>>,
        here: Witness,
    ) -> BrokenProperty {
        let (when, finds) = (self.when(), |key| self.described(key, found[key]));
        let witnesses = |batch| self.batches[&batch].iter().copied().chain([here]).collect();
        match *anomaly {
            Anomaly::Garbage { key } => {
                let last = self.history.writes(key).last().map(|(batch, _)| *batch);
                let expected = last.map_or("no batch has this key".to_owned(), |batch| {
                    format!("batch {batch} {}", self.written(batch, key))
                });
                let text = format!("{when}{method} finds {} at `{key}`; {expected}", finds(key));
                broken(INTEGRITY, text, last.map_or(vec![here], witnesses))
            }
            Anomaly::Lost { batch, key } => {
                let (written, acknowledged) = (self.written(batch, key), self.batches[&batch][1].time);
                let crashed = self.crashed.filter(|crashed| *crashed >= acknowledged);
                let when = crashed.map_or(when, |time| format!("after the crash at {time}, "));
                let text = format!(
                    "batch {batch} {written} and was acknowledged at {acknowledged}, but {when}{method} finds {}",
                    finds(key)
                );
                broken(DURABILITY, text, witnesses(batch))
            }
            Anomaly::Torn { batch, present, absent } | Anomaly::TornOrLost { batch, present, absent } => {
                let (one, other) = (self.written(batch, present), self.written(batch, absent));
                let text = format!(
                    "{when}{method} finds a part of batch {batch}: it {one}, which shows, and {other}, which has {}",
                    finds(absent)
                );
                match anomaly {
                    Anomaly::Torn { .. } => broken(ATOMICITY, text, witnesses(batch)),
                    _ => broken(DURABILITY, format!("{text}; or else an acknowledged batch is lost"), witnesses(batch)),
                }
            }
        }
    }

    fn written(&self, batch: u64, key: &str) -> String {
        match self.history.writes(key).iter().find(|(writer, _)| *writer == batch).and_then(|(_, value)| *value) {
            Some(value) => format!("put {} bytes at `{key}`", value.len),
            None => format!("deleted `{key}`"),
        }
    }

    fn described(&self, key: &str, value: Option<Checksum>) -> String {
        match (value, self.history.writer(key, value)) {
            (None, _) => "no value".to_owned(),
            (Some(value), Some(batch)) => format!("the {} bytes of batch {batch}", value.len),
            (Some(value), None) => format!("{} bytes that no batch put", value.len),
        }
    }

    /// Begins a sentence about the current process.
    fn when(&self) -> String {
        match self.ended {
            None => String::new(),
            Some((Death::Machine { .. }, time)) => format!("after the crash at {time}, "),
            Some((_, time)) => format!("after the end of the process at {time}, "),
        }
    }

    fn named(&self, found: BrokenProperty) -> BrokenProperty {
        if self.is_first_start { BrokenProperty { property: at_first_start(found.property), ..found } } else { found }
    }

    fn count(&mut self, properties: &[&'static str]) {
        properties.iter().for_each(|property| *self.evaluated.entry(property).or_default() += 1);
    }
}

fn by_key(entries: &[KeyChecksum]) -> BTreeMap<&str, Option<Checksum>> {
    entries.iter().map(|(key, value)| (key.as_str(), *value)).collect()
}

fn broken(property: &'static str, explanation: String, witnesses: Vec<Witness>) -> BrokenProperty {
    BrokenProperty::new(property, Flaw { explanation, witnesses })
}
