//! Control runs: the further runs by which a judge reaches its verdict. Whoever has asked for the judged run does not see them.

use std::collections::BTreeMap;
use std::hash::Hash;
use std::sync::Arc;

use campaign::{Memo, Reruns};
use parking_lot::{Mutex, MutexGuard};
use sim::sweep::PointLog;
use sim::{Case, CaseError, Outcome, RunContext, Time, content_hash};

/// A case, with the constants that make its run answer one question.
pub(crate) struct ControlRun<'a> {
    case: &'a Case,
    constants: Vec<Box<AddConstant>>,
}

type AddConstant = dyn Fn(&mut RunContext);

/// A constant that a run writes, and that its judge reads afterwards.
#[derive(Default)]
pub(crate) struct Shared<T>(Mutex<T>);

/// What a judge has found out about the last cases. A report runs its case many times, and a shrinker many cases with one control run.
pub(crate) struct CaseCache<T> {
    by_hash: Shared<BTreeMap<u64, T>>,
    len_max: usize,
}

impl<'a> ControlRun<'a> {
    pub(crate) fn new(case: &'a Case) -> ControlRun<'a> {
        ControlRun { case, constants: Vec::new() }
    }

    /// Adds a constant, in place of any other of its type.
    pub(crate) fn with<T: Send + Sync + 'static>(mut self, constant: Arc<T>) -> ControlRun<'a> {
        self.constants.push(Box::new(move |context| context.insert(Arc::clone(&constant))));
        self
    }

    /// Only a run that watches its points decodes its requests.
    pub(crate) fn with_requests(self) -> ControlRun<'a> {
        let points = PointLog::new(self.case.seed, Time::MAX);
        self.with(Arc::new(points))
    }

    /// Makes the run. Fails if the case does not fit the scenario.
    pub(crate) fn run(self, reruns: &Reruns<'_>) -> Result<Outcome, CaseError> {
        reruns.run(self.case, &|context| self.constants.iter().for_each(|add| add(context)))
    }

    /// Makes the run with an empty record, and returns that too.
    pub(crate) fn record<R>(self, reruns: &Reruns<'_>) -> Result<(Outcome, Arc<R>), CaseError>
    where
        R: Default + Send + Sync + 'static,
    {
        let record = Arc::<R>::default();
        Ok((self.with(Arc::clone(&record)).run(reruns)?, record))
    }
}

impl<T: Default> Shared<T> {
    pub(crate) fn lock(&self) -> MutexGuard<'_, T> {
        self.0.lock()
    }

    pub(crate) fn take(&self) -> T {
        std::mem::take(&mut *self.lock())
    }
}

impl<T: Clone> CaseCache<T> {
    pub(crate) fn new(len_max: usize) -> CaseCache<T> {
        CaseCache { by_hash: Shared::default(), len_max }
    }

    pub(crate) fn get(&self, case: &impl Hash) -> Option<T> {
        self.by_hash.lock().get(&content_hash(case)).cloned()
    }

    /// Keeps a value, unless the runs with this memo that have found it are void.
    pub(crate) fn insert(&self, case: &impl Hash, value: T, memo: Option<&Memo>) {
        if Memo::is_run_void(memo) {
            return;
        }
        let mut by_hash = self.by_hash.lock();
        if by_hash.len() == self.len_max {
            by_hash.clear();
        }
        by_hash.insert(content_hash(case), value);
    }

    /// `find` runs without the lock, because a job that waited for the control run of another one would look like a hang.
    pub(crate) fn get_or_find(
        &self,
        case: &Case,
        reruns: &Reruns<'_>,
        find: impl FnOnce() -> Result<T, CaseError>,
    ) -> Result<T, CaseError> {
        if let Some(known) = self.get(case) {
            return Ok(known);
        }
        find().inspect(|found| self.insert(case, found.clone(), reruns.memo()))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn cache_forgets_what_a_run_with_a_spoilt_memo_has_found() {
        let (cache, mut tries) = (CaseCache::new(1), 0);
        Memo::with_budget(1).run(|memo| {
            memo.into_iter().for_each(Memo::spoil);
            tries += 1;
            if cache.get(&"case").is_none() {
                cache.insert(&"case", tries, memo);
            }
        });
        assert_eq!(cache.get(&"case"), Some(2));
    }
}
