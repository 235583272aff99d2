//! The real files that the run of a case has read, as knobs of that case.
//!
//! Only the run that confirms or saves a case lists them, so other runs pay nothing.

use std::cell::RefCell;
use std::collections::BTreeSet;

use sim::{Case, FINGERPRINT_PREFIX, INPUT_PREFIX, Outcome};

use super::{Runs, StoredCase};

/// The most files that a warning names.
const NAMED_MAX: usize = 5;

/// The low bits of a fingerprint also depend on the modification time. The releases have no [`CONTENT_MARK`], and only such bits.
pub const TIMED_BITS: u32 = 24;

/// Marks a fingerprint whose bits above [`TIMED_BITS`] depend on the content alone.
pub const CONTENT_MARK: u64 = 1 << 48;

thread_local! {
    /// The paths so far, if the run of this thread lists them.
    static READ: RefCell<Option<BTreeSet<String>>> = const { RefCell::new(None) };
}

/// The [constant](crate::Scenario::with_constant) of a scenario whose runs read real files.
pub struct RealInputs {
    select: Box<Select>,
    fingerprint: Box<Fingerprint>,
}

type Select = dyn Fn(BTreeSet<String>) -> Vec<String> + Send + Sync;
type Fingerprint = dyn Fn(&str) -> u64 + Send + Sync;

impl RealInputs {
    /// `select` turns the paths of a run into the names for its case. `fingerprint` takes such a name, and returns 0 for a missing file.
    pub fn new(
        select: impl Fn(BTreeSet<String>) -> Vec<String> + Send + Sync + 'static,
        fingerprint: impl Fn(&str) -> u64 + Send + Sync + 'static,
    ) -> RealInputs {
        RealInputs { select: Box::new(select), fingerprint: Box::new(fingerprint) }
    }

    /// Whether the run of this thread lists the files that it reads.
    pub fn are_listed() -> bool {
        READ.with_borrow(Option::is_some)
    }

    /// Adds a path to that list.
    pub fn add(path: String) {
        READ.with_borrow_mut(|read| read.as_mut().map(|read| read.insert(path)));
    }
}

impl Runs<'_> {
    /// Makes a run of a case, and replaces the inputs that the case has recorded.
    pub(crate) fn recording_inputs<T>(&self, case: &mut Case, run: impl FnOnce(&Case) -> T) -> T {
        let Some(inputs) = self.scenario.constant::<RealInputs>() else { return run(case) };
        READ.set(Some(BTreeSet::new()));
        let outcome = run(case);
        case.knobs.retain(|name, _| !name.starts_with(INPUT_PREFIX) && !name.starts_with(FINGERPRINT_PREFIX));
        let fingerprints = self.scenario.spec().knobs.iter().filter(|knob| knob.name.starts_with(FINGERPRINT_PREFIX));
        case.knobs.extend(fingerprints.map(|knob| (knob.name.clone(), *knob.values.start())));
        for name in (inputs.select)(READ.take().unwrap_or_default()) {
            case.knobs.insert(format!("{INPUT_PREFIX}{name}"), (inputs.fingerprint)(&name));
        }
        outcome
    }

    /// Describes each real file that has changed since a case was stored. A checkout touches each file, so the modification times
    /// count only if nothing else has changed.
    pub(crate) fn changed_inputs(&self, case: &Case) -> Vec<String> {
        let Some(inputs) = self.scenario.constant::<RealInputs>() else { return Vec::new() };
        let (mut changed, mut touched) = (Vec::new(), Vec::new());
        for (name, then) in case.knobs.iter().filter_map(|(knob, then)| Some((knob.strip_prefix(INPUT_PREFIX)?, *then)))
        {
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
        let mut changes = self.changed_inputs(&stored.case);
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
