//! The data of all services at the end of an experiment.

use std::collections::BTreeMap;
use std::sync::Arc;

use databases::compare::{Changes, Difference, Noise, Table, compare};
use databases::{Cache, Contents, Progress, ReadError, Reader, Row};
use decoders::Session;
use fault_sweep::tally::Doubt;
use programs::host::experiment::StoreReader;
use programs::host::transcript::{Call, Store, Transcript};

use super::operation::Operation;
use super::traffic::{self, Certainty};
use crate::control::Record;

/// Reads the stores in one experiment.
pub(super) struct Readers {
    stores: BTreeMap<Store, Option<Session>>,
    cache: Arc<Cache>,
    under_way: Record<BTreeMap<Store, Reader>>,
    results: Record<BTreeMap<Store, Result<Contents, ReadError>>>,
}

pub(super) struct Snapshot {
    /// In the order of the stores.
    stores: Vec<Result<Contents, Doubt>>,
    resources: [Vec<Row>; 4],
    /// The last request of the load or of the experiment that is the operation's own.
    pub(super) request: Option<Call>,
}

/// The data without an operation. All changes count from here.
#[derive(Clone, Copy)]
pub(super) struct Baseline<'a> {
    pub(super) snapshot: &'a Snapshot,
    /// For each store, whether the operation writes to it. Any other one counts only if it can be read.
    pub(super) needed: &'a [bool],
}

impl Readers {
    pub(super) fn new(stores: BTreeMap<Store, Option<Session>>, cache: Arc<Cache>) -> Readers {
        Readers { stores, cache, under_way: Record::default(), results: Record::default() }
    }

    /// Takes what an experiment has read. `requests` are the positions of the operation's own requests, and `first` is where it begins.
    pub(super) fn snapshot(
        &self,
        transcript: &Transcript,
        first: usize,
        requests: &[usize],
        calm: &[Call],
    ) -> Snapshot {
        let mut results = self.results.take();
        let contents = |store| match results.remove(store) {
            Some(Ok(contents)) => Ok(contents),
            Some(Err(ReadError::TooLarge)) => Err(Doubt::TooLarge),
            Some(Err(_)) | None => Err(Doubt::Unreadable),
        };
        let all = &transcript.calls[..transcript.read_at.map_or(transcript.calls.len(), |(_, calls)| calls)];
        let own = requests.iter().flat_map(|position| Operation::at(&transcript.calls, *position).calls);
        let own = Vec::from_iter(own.map(|(position, _)| position));
        let calls = Vec::from_iter(all.iter().zip(0..).skip(first).map(|(call, at)| (call, own.contains(&at))));
        Snapshot {
            stores: self.stores.keys().map(contents).collect(),
            resources: traffic::rows(&calls, calm),
            request: requests.last().map(|position| transcript.calls[*position].clone()),
        }
    }
}

impl StoreReader for Readers {
    fn stores(&self) -> &BTreeMap<Store, Option<Session>> {
        &self.stores
    }

    fn begin(&self, store: &Store, session: &Session) -> Vec<u8> {
        let (reader, first) = Reader::start(session, Arc::clone(&self.cache));
        self.under_way.lock().insert(store.clone(), reader);
        first
    }

    fn hear(&self, store: &Store, bytes: &[u8]) -> Option<Vec<u8>> {
        match self.under_way.lock().get_mut(store)?.hear(bytes) {
            Progress::Waiting => Some(Vec::new()),
            Progress::Send(bytes) => Some(bytes),
            Progress::Done(result) => {
                self.results.lock().insert(store.clone(), result);
                None
            }
        }
    }

    fn take_files(&self, store: &Store, files: Option<[&[u8]; 3]>) {
        let read = |[database, log, journal]: [&[u8]; 3]| databases::read_sqlite(database, log, journal, &self.cache);
        self.results.lock().insert(store.clone(), files.map_or(Err(ReadError::TooLarge), read));
    }
}

impl Baseline<'_> {
    /// Returns what one run has done otherwise than a reference run.
    pub(super) fn compare(self, usual: &Snapshot, found: &Snapshot, noise: &Noise) -> Result<Vec<Difference>, Doubt> {
        let mut changes = [Changes::default(), Changes::default()];
        for (store, is_needed) in self.needed.iter().enumerate() {
            match [self.snapshot, usual, found].map(|snapshot| snapshot.stores[store].as_ref()) {
                [Ok(before), Ok(usual), Ok(found)] => {
                    for (changes, after) in changes.iter_mut().zip([usual, found]) {
                        changes.extend(store, after.without(before), before.without(after));
                    }
                }
                [Err(doubt), ..] | [_, Err(doubt), _] | [.., Err(doubt)] if *is_needed => return Err(*doubt),
                _ => {}
            }
        }
        for (changes, snapshot) in changes.iter_mut().zip([usual, found]) {
            for (store, rows) in (self.needed.len()..).zip(&snapshot.resources) {
                changes.extend(store, rows.clone(), Vec::new());
            }
        }
        compare(&changes[0], &changes[1], noise).or(Err(Doubt::TooLarge))
    }

    /// Returns how certain a table is that only the traffic shows.
    pub(super) fn certainty(self, table: &Table) -> Option<Certainty> {
        table.store.checked_sub(self.needed.len()).map(|position| Certainty::ALL[position])
    }
}
