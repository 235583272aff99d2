//! Finds a write that a worker has sent again right after its fault. Without a request, nothing tells what else it should have done.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use databases::compare::{Difference, DifferenceKind, Noise};
use fault_sweep::tally::Doubt;
use programs::host::experiment::{Experiment, Step};
use programs::host::transcript::Transcript;
use sim::{Case, Time};

use super::experiments::Experiments;
use super::retry::{Retry, commits};
use super::snapshot::{Baseline, Snapshot};
use super::writes::{Culprit, Writes};

/// The time for a server to carry out the last request of a stopped program.
const SETTLE: Duration = Duration::from_millis(500);

const MOMENT: Duration = Duration::from_nanos(1);

impl<'a> Retry<'a> {
    /// Returns the second write and the differences in the data, if it has taken effect twice.
    pub(super) fn prove(
        &self,
        experiments: Experiments<'_>,
        calm: &Transcript,
    ) -> Result<Option<(Culprit<'a>, Vec<Difference>)>, Doubt> {
        let (first, (position, last), (_, retry)) =
            (self.lost[0].1, self.lost[self.lost.len() - 1], self.again[self.again.len() - 1]);
        let read = |case: &Case, start: Time| -> Result<Snapshot, Doubt> {
            let stores = calm.stores.iter().filter(|(store, _)| store.serves(first));
            let readers = experiments.readers(stores.map(|(store, it)| (store.clone(), it.clone())).collect());
            let plan = experiments.plan(start, |_| vec![Step::Wait(SETTLE), Step::Read]);
            let experiment = Experiment { reader: Some(Arc::clone(&readers) as _), ..plan };
            let (_, transcript) = experiments.carry_out(case, experiment, &BTreeMap::new())?;
            Ok(readers.snapshot(&transcript, usize::MAX, &[], &[]))
        };
        let calm_case = experiments.calm_case();
        let (before, once) = (read(&calm_case, first.began)?, read(&calm_case, last.time + MOMENT)?);
        let found = read(&experiments.run.case, retry.time + MOMENT)?;
        let needed = vec![true; calm.stores.keys().filter(|store| store.serves(first)).count()];
        let baseline = Baseline { snapshot: &before, needed: &needed };
        let mut repeated = baseline.compare(&once, &found, &Noise::default())?;
        // No reference run shows the noise, so a copy may differ in its times.
        repeated.retain(|it| matches!(it.kind, DifferenceKind::Repeated | DifferenceKind::Similar));
        let culprit = Writes::of(&self.again).behind(&Vec::from_iter(&repeated));
        let Some(write) = culprit.filter(|_| !repeated.is_empty()) else { return Ok(None) };

        // The program may have gone on to its next write of that kind.
        let mut later = commits(&calm.calls, position + 1, first);
        let next =
            self.again.iter().map(|(_, own)| later.find(|(_, it)| it.name == own.name)).collect::<Option<Vec<_>>>();
        if let Some((_, next)) = next.and_then(|all| all.last().copied()) {
            let further = baseline.compare(&read(&calm_case, next.time + MOMENT)?, &found, &Noise::default())?;
            let mut further = further.iter().filter(|it| repeated.iter().any(|own| own.row().table == it.row().table));
            // A loop that trims its list makes the next write at about the same time.
            let is_due = next.time <= retry.time + (retry.time - last.time);
            let is_proof = |it: &Difference| match &it.column {
                Some(column) if it.kind == DifferenceKind::OtherValue => {
                    let value = it.found.as_ref().and_then(|row| row.get(column));
                    repeated.iter().filter_map(|own| own.original.as_ref()).any(|row| row.get(column) == value)
                }
                _ => !is_due,
            };
            if !further.any(is_proof) {
                return Ok(None);
            }
        }
        Ok(Some((write, repeated)))
    }
}
