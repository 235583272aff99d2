//! Control runs: the further runs by which a judge reaches its verdict. Whoever has asked for the judged run does not see them.

use std::collections::BTreeMap;
use std::hash::Hash;
use std::sync::Arc;

use campaign::{JudgedRun, Memo, Reruns};
use parking_lot::{Mutex, MutexGuard};
use programs::host::context::HostContext;
use programs::host::transcript::{SharedTranscript, Transcript};
use sim::sweep::PointLog;
use sim::{Case, CaseError, Outcome, RunContext, Time, content_hash};

/// A case, with the changes to its context that make its run answer one question.
pub(crate) struct ControlRun<'a> {
    case: &'a Case,
    edits: Vec<Box<Edit<'a>>>,
}

type Edit<'a> = dyn Fn(&mut RunContext) + 'a;

/// A value that a run writes, and that its judge reads afterwards.
#[derive(Default)]
pub(crate) struct Record<T>(Mutex<T>);

/// What a judge has found out about the last cases. A report runs its case many times, and a shrinker many cases with one control run.
pub(crate) struct CaseCache<T> {
    by_hash: Record<BTreeMap<u64, T>>,
    len_max: usize,
}

impl<'a> ControlRun<'a> {
    pub(crate) fn new(case: &'a Case) -> ControlRun<'a> {
        ControlRun { case, edits: Vec::new() }
    }

    pub(crate) fn with(mut self, edit: impl Fn(&mut RunContext) + 'a) -> ControlRun<'a> {
        self.edits.push(Box::new(edit));
        self
    }

    /// Changes what the hosted programs get.
    pub(crate) fn with_hosts(self, edit: impl Fn(&mut HostContext) + 'a) -> ControlRun<'a> {
        self.with(move |context| edit(HostContext::edit(&mut context.shared)))
    }

    pub(crate) fn with_requests(self) -> ControlRun<'a> {
        let case = self.case;
        self.with(|context| decode_requests(case, context))
    }

    /// Makes the run. Fails if the case does not fit the scenario.
    pub(crate) fn run(self, reruns: &Reruns<'_>) -> Result<Outcome, CaseError> {
        reruns.run(self.case, &|context| self.edits.iter().for_each(|edit| edit(context)))
    }

    /// Makes the run, and also returns its transcript.
    pub(crate) fn transcribe(self, reruns: &Reruns<'_>) -> Result<(Outcome, Transcript), CaseError> {
        transcribe(&mut |edit| {
            reruns.run(self.case, &|context| {
                self.edits.iter().for_each(|edit| edit(context));
                edit(context);
            })
        })
    }
}

/// Only a run that watches its points decodes its requests.
pub(crate) fn decode_requests(case: &Case, context: &mut RunContext) {
    context.point_log = Some(Arc::new(PointLog::new(case.seed, Time::MAX)));
}

/// Makes a run, and also returns its transcript.
pub(crate) fn transcribe(run: &mut JudgedRun<'_>) -> Result<(Outcome, Transcript), CaseError> {
    let transcript = Arc::<SharedTranscript>::default();
    let outcome =
        run(&|context| HostContext::edit(&mut context.shared).recording.transcript = Some(Arc::clone(&transcript)))?;
    Ok((outcome, transcript.take()))
}

impl<T: Default> Record<T> {
    pub(crate) fn lock(&self) -> MutexGuard<'_, T> {
        self.0.lock()
    }

    pub(crate) fn take(&self) -> T {
        std::mem::take(&mut *self.lock())
    }
}

impl<T: Clone> CaseCache<T> {
    pub(crate) fn new(len_max: usize) -> CaseCache<T> {
        CaseCache { by_hash: Record::default(), len_max }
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
