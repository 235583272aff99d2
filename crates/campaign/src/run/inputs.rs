//! The real files that the run of a case has read.
//!
//! Only the run that confirms or saves a case lists them, so other runs pay nothing.

use std::collections::BTreeMap;
use std::sync::{Arc, PoisonError};

use sim::{Case, Outcome};

use super::Runs;
use crate::memo::Confirmations;
use crate::real_inputs::{CONTENT_MARK, ReadFiles, TIMED_BITS};
use crate::scenario::Scenario;
use crate::stored::{RealFiles, StoredCase};

/// The most files that a warning names.
const NAMED_MAX: usize = 5;

impl RealFiles {
    /// Returns those that each run of a scenario uses.
    pub(crate) fn of(scenario: &Scenario) -> RealFiles {
        let versions = scenario.real_inputs.as_ref().map(|real| real.versions.clone());
        RealFiles { versions: versions.unwrap_or_default(), inputs: BTreeMap::new() }
    }
}

impl Runs<'_> {
    /// Makes a run, and also returns the real files that it has used.
    pub(crate) fn recording_files<T>(&self, run: impl FnOnce(&Runs<'_>) -> T) -> (T, RealFiles) {
        self.with_fingerprints(&mut BTreeMap::new(), run)
    }

    /// Does the same for a run that shares its warm-up with the [earlier confirmations](Confirmations).
    pub(crate) fn recording_shared_files<T>(&self, mut run: impl FnMut(&Runs<'_>) -> T) -> (T, RealFiles) {
        let Confirmations { memo, fingerprints } = &*self.scenario.confirmations;
        let known = &mut fingerprints.lock().unwrap_or_else(PoisonError::into_inner);
        self.with_memo(memo, |runs| runs.with_fingerprints(known, &mut run))
    }

    fn with_fingerprints<T>(
        &self,
        known: &mut BTreeMap<String, u64>,
        run: impl FnOnce(&Runs<'_>) -> T,
    ) -> (T, RealFiles) {
        let Some(real) = &self.scenario.real_inputs else { return (run(self), RealFiles::default()) };
        let files = Arc::<ReadFiles>::default();
        let outcome = run(&Runs { read_files: Some(&files), ..*self });
        let names = (real.select)(files.take());
        let input = |name: String| (name.clone(), *known.entry(name).or_insert_with_key(|it| (real.fingerprint)(it)));
        (outcome, RealFiles { inputs: names.into_iter().map(input).collect(), ..RealFiles::of(self.scenario) })
    }

    /// Prints a line if a case was stored with other executables, libraries or copied files.
    pub(crate) fn warn_of_versions(&self, StoredCase { case, files, .. }: &StoredCase) {
        let Some(real) = &self.scenario.real_inputs else { return };
        let changed = files.versions.iter().filter(|(name, hash)| real.versions.get(*name) != Some(hash));
        let others = Vec::from_iter(changed.map(|(name, _)| name));
        let Case { scenario, seed, .. } = case;
        let line = format!(
            "{scenario}  seed {seed}: the case was recorded with other versions of {others:?}, so its run can differ"
        );
        if !others.is_empty() && real.warned.lock().is_ok_and(|mut warned| warned.insert(line.clone())) {
            self.watchdog.progress().print(&line);
        }
    }

    /// Describes each real file that has changed since a case was stored. A checkout touches each file, so the modification times
    /// count only if nothing else has changed.
    pub(crate) fn changed_inputs(&self, files: &RealFiles) -> Vec<String> {
        let Some(inputs) = &self.scenario.real_inputs else { return Vec::new() };
        let (mut changed, mut touched) = (Vec::new(), Vec::new());
        for (name, &then) in &files.inputs {
            let (now, has_content) = ((inputs.fingerprint)(name), then & CONTENT_MARK != 0);
            let has_same_time = (then ^ now).trailing_zeros() >= TIMED_BITS;
            match (then, now) {
                _ if then == now => {}
                (0, _) => changed.push(format!("{name:?} is new")),
                (_, 0) => changed.push(format!("{name:?} is gone")),
                _ if !has_content && has_same_time => {}
                _ if has_content && then >> TIMED_BITS == now >> TIMED_BITS => {
                    touched.push(format!("{name:?} has another modification time"));
                }
                _ => changed.push(format!("{name:?} has changed")),
            }
        }
        if changed.is_empty() { touched } else { changed }
    }

    /// Prints a line if real files have changed since a case was stored. `outcome` is that of its present run.
    pub(crate) fn warn_of_inputs(&self, stored: &StoredCase, outcome: &Outcome) {
        let Case { scenario, seed, .. } = &stored.case;
        if stored.found.as_ref().is_some_and(|found| found.digest == outcome.digest.to_string()) {
            return;
        }
        let mut changes = self.changed_inputs(&stored.files);
        if changes.is_empty() {
            return;
        }
        if let more @ 1.. = changes.len().saturating_sub(NAMED_MAX) {
            changes.splice(NAMED_MAX.., [format!("and {more} more")]);
        }
        let news = match (&stored.found, outcome.violation()) {
            (Some(_), None) => "the stored failure passes with other real files, so its run can differ without a fix",
            _ => "the case was recorded with other real files, so its run can differ",
        };
        self.watchdog.progress().print(&format!("{scenario}  seed {seed}: {news}: {}", changes.join(", ")));
    }
}
