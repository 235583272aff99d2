//! What the runs of one search, or the seeds of one boot, remember for each other.

use std::any::Any;
use std::cell::RefCell;
use std::collections::BTreeMap;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex, OnceLock};

use crate::environment::{Settings, is_abandoned, show_progress};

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

thread_local! {
    static CURRENT: RefCell<Option<Memo>> = const { RefCell::new(None) };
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

    /// Makes some runs with the memo of this thread's search, or else with the `other` one or a new one. `records` says whether later runs
    /// resume from them.
    pub(crate) fn share<T>(other: Option<&Memo>, records: bool, runs: impl FnMut() -> T) -> T {
        let own = CURRENT.with_borrow(Clone::clone).filter(|memo| memo.shared.is_search);
        let other = || other.filter(|memo| !memo.is_spoilt()).map(Memo::lent);
        Memo { records, ..own.or_else(other).unwrap_or_default() }.run(runs)
    }

    /// Makes a run with this memo. If that is [spoilt](Self::spoil) by the end of the run, makes it again without.
    pub fn run<T>(&self, mut run: impl FnMut() -> T) -> T {
        struct Restore(Option<Memo>);
        impl Drop for Restore {
            fn drop(&mut self) {
                CURRENT.set(self.0.take());
            }
        }
        let with_memo = (!self.is_spoilt()).then(|| {
            let _outer = Restore(CURRENT.replace(Some(self.clone())));
            run()
        });
        with_memo.filter(|_| !self.is_spoilt()).unwrap_or_else(run)
    }

    /// Returns the content of the memo of this thread's run, if it has one. The first caller chooses the type.
    pub fn current<T: Default + Send + Sync + 'static>() -> Option<Arc<T>> {
        let Memo { shared, .. } = CURRENT.with_borrow(Clone::clone)?;
        Arc::clone(shared.content.get_or_init(|| Arc::new(T::default()))).downcast().ok()
    }

    /// The bytes that this content may have.
    pub fn budget() -> u64 {
        CURRENT.with_borrow(|memo| memo.as_ref().map_or(0, |memo| memo.shared.bytes_max))
    }

    /// Whether other runs can share more than the warm-up of this thread's run.
    pub fn is_search() -> bool {
        CURRENT.with_borrow(|memo| memo.as_ref().is_some_and(|memo| memo.shared.is_search))
    }

    /// Whether this thread's run adds its new messages.
    pub fn records() -> bool {
        CURRENT.with_borrow(|memo| memo.as_ref().is_some_and(|memo| memo.records))
    }

    /// Declares that this content is wrong.
    pub fn spoil() {
        CURRENT.with_borrow(|memo| memo.iter().for_each(|memo| memo.is_spoilt.store(true, Ordering::Relaxed)));
    }

    /// Whether the real machine has cut this thread's run short: it is abandoned, or will repeat without its spoilt memo. Nothing that it
    /// has found out may outlast it.
    pub fn is_run_void() -> bool {
        is_abandoned() || CURRENT.with_borrow(|memo| memo.as_ref().is_some_and(Memo::is_spoilt))
    }

    /// Tells the watchdog that a call makes progress. One call can replay all that a program has done in an earlier run.
    pub fn show_progress() {
        show_progress();
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn control_runs_resume_from_their_search_and_never_from_a_confirmation() {
        let [search, suite, confirmation] = [(1, true), (2, true), (3, false)].map(|(size, it)| Memo::new(size, it));
        let budget = || Memo::share(Some(&suite), false, Memo::budget);
        assert_eq!([search.run(budget), confirmation.run(budget), budget()], [1, 2, 2]);
        suite.run(Memo::spoil);
        assert_eq!(budget(), Memo::default().shared.bytes_max);
    }

    #[test]
    fn stored_case_spoils_only_its_own_use_of_a_memo() {
        let (suite, mut budgets) = (Memo::with_budget(1), Vec::new());
        suite.lent().run(|| {
            budgets.push(Memo::budget());
            Memo::spoil();
        });
        assert_eq!((budgets, suite.run(Memo::budget)), (vec![1, 0], 1));
    }
}
