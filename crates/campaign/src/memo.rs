//! What the runs of one search, or the seeds of one boot, remember for each other.

use std::any::Any;
use std::collections::BTreeMap;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex, OnceLock};

use crate::environment::{Settings, is_abandoned};

/// A place in which hosted programs keep the beginnings of their runs. The default one serves a search through similar cases.
///
/// A run that confirms a result does not use that of the search, so it still notices a program that is not deterministic.
#[derive(Clone)]
pub struct Memo {
    shared: Arc<Shared>,
    /// Whether a run adds the messages that no earlier one has had.
    records: bool,
    is_spoilt: Arc<AtomicBool>,
}

struct Shared {
    bytes_max: u64,
    /// Whether whole runs are recorded, and not only their warm-ups.
    is_search: bool,
    content: OnceLock<Arc<dyn Any + Send + Sync>>,
}

/// What the runs share that confirm the findings in an application. The first one boots anew, and the others resume from its warm-up.
pub(crate) struct Confirmations {
    pub(crate) memo: Memo,
    /// A snapshot has the files as they were at its boot.
    pub(crate) fingerprints: Mutex<BTreeMap<String, u64>>,
}

impl Default for Confirmations {
    fn default() -> Confirmations {
        Confirmations { memo: Memo::shared_by(2, false), fingerprints: Mutex::default() }
    }
}

impl Default for Memo {
    fn default() -> Memo {
        Memo::with_budget(Settings::from_env_or_default().snapshot_bytes())
    }
}

impl Memo {
    /// Returns one for a search, with at most this much memory.
    pub fn with_budget(bytes_max: u64) -> Memo {
        Memo::new(bytes_max, true)
    }

    /// Returns a memo for the seeds of one boot. `count` such memos share the budget. Only a search records more than warm-ups.
    pub(crate) fn shared_by(count: u64, is_search: bool) -> Memo {
        Memo::new(Settings::from_env_or_default().snapshot_bytes() / count, is_search)
    }

    fn new(bytes_max: u64, is_search: bool) -> Memo {
        let shared = Arc::new(Shared { bytes_max, is_search, content: OnceLock::new() });
        Memo { shared, records: true, is_spoilt: Arc::new(AtomicBool::new(bytes_max == 0)) }
    }

    fn is_spoilt(&self) -> bool {
        self.is_spoilt.load(Ordering::Relaxed)
    }

    /// Returns the same memo for a run outside of its search. A stored case that crashes must not spoil it for that search.
    pub(crate) fn lent(&self) -> Memo {
        Memo { is_spoilt: Arc::new(AtomicBool::new(self.is_spoilt())), ..self.without_recording() }
    }

    /// Returns the same memo for runs that only resume from it. Thousands of variants would fill it with ends that no run shares.
    pub(crate) fn without_recording(&self) -> Memo {
        Memo { records: false, ..self.clone() }
    }

    /// Returns the memo for some control runs: that of the `judged` run if it serves a search, or else the `other` one or a new one.
    /// `records` says whether later runs resume from them.
    pub(crate) fn for_control_runs(judged: Option<&Memo>, other: Option<&Memo>, records: bool) -> Memo {
        let own = judged.filter(|memo| memo.is_search()).cloned();
        let other = || other.filter(|memo| !memo.is_spoilt()).map(Memo::lent);
        Memo { records, ..own.or_else(other).unwrap_or_default() }
    }

    /// Makes a run with this memo. If that is [spoilt](Self::spoil) by the end of the run, makes it again without.
    pub fn run<T>(&self, mut run: impl FnMut(Option<&Memo>) -> T) -> T {
        let with_memo = (!self.is_spoilt()).then(|| run(Some(self)));
        with_memo.filter(|_| !self.is_spoilt()).unwrap_or_else(|| run(None))
    }

    /// Returns its content. The first caller chooses the type, and creates it from the number of bytes that it may have.
    pub fn content<T: Send + Sync + 'static>(&self, new: impl FnOnce(u64) -> T) -> Option<Arc<T>> {
        Arc::clone(self.shared.content.get_or_init(|| Arc::new(new(self.shared.bytes_max)))).downcast().ok()
    }

    /// Whether other runs can share more than the warm-up of a run.
    pub fn is_search(&self) -> bool {
        self.shared.is_search
    }

    /// Whether a run adds its new messages.
    pub fn records(&self) -> bool {
        self.records
    }

    /// Declares that its content is wrong.
    pub fn spoil(&self) {
        self.is_spoilt.store(true, Ordering::Relaxed);
    }

    /// Whether the real machine has cut a run with this memo short: it is abandoned, or will repeat without its spoilt memo. Nothing that it
    /// has found out may outlast it.
    pub fn is_run_void(memo: Option<&Memo>) -> bool {
        is_abandoned() || memo.is_some_and(Memo::is_spoilt)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn budget(memo: Option<&Memo>) -> u64 {
        memo.map_or(0, |memo| memo.shared.bytes_max)
    }

    #[test]
    fn control_runs_resume_from_their_search_and_never_from_a_confirmation() {
        let [search, baseline, confirmation] = [(1, true), (2, true), (3, false)].map(|(size, it)| Memo::new(size, it));
        let of_controls = |judged| Memo::for_control_runs(judged, Some(&baseline), false).run(budget);
        assert_eq!([Some(&search), Some(&confirmation), None].map(of_controls), [1, 2, 2]);
        baseline.spoil();
        assert_eq!(of_controls(None), Memo::default().shared.bytes_max);
    }

    #[test]
    fn stored_case_spoils_only_its_own_use_of_a_memo() {
        let (baseline, mut budgets) = (Memo::with_budget(1), Vec::new());
        baseline.lent().run(|memo| {
            budgets.push(budget(memo));
            memo.into_iter().for_each(Memo::spoil);
        });
        assert_eq!((budgets, baseline.run(budget)), (vec![1, 0], 1));
    }
}
