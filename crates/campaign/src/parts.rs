//! Runs that consist of independent parts, such as the tests of a command. One run can fail in several parts.
//!
//! A campaign gives each failed part its own case and report. Some parts fail even in the *baseline*, the run that nothing disturbs. Such a
//! failure counts only if some seed passes that part.

use sim::labels::PASSED_LABEL;
use sim::{Annex, Case, End, Finding, Outcome};

use crate::figure::Figures;
use crate::stored::StoredCase;

/// What a campaign must know about the parts of a scenario's runs.
pub trait Parts {
    /// Returns what the baseline has shown of a part.
    fn baseline(&self, part: PartId) -> Baseline;

    /// Returns why it proves nothing that the run of a stored case has ended without a failure, for example because its part is gone.
    fn objection(&self, stored: &StoredCase, end: &End) -> Option<&'static str>;

    /// Returns a case that disturbs its part in other ways. Each number from 1 on gives another one.
    fn vary(&self, case: Case, number: u64) -> Case;

    /// Ranks the case of a failure: the lower its rank, the more often that failure happens without Squall.
    fn rarity(&self, case: &Case, failed: Option<PartId>) -> u64;

    /// Makes the case of a failed part small, from the [trail](FailedParts::trail) of its run. Returns `None` if the part fails only
    /// because another one has.
    fn shrink(&self, case: &Case, part: PartId, trail: &Annex, trial: &mut Trial<'_>) -> Option<SmallCase>;
}

/// Runs a case, and returns its [trail](FailedParts::trail) if the part fails as before. No case fails once the time is over.
pub type Trial<'a> = dyn FnMut(&Case) -> Option<Annex> + 'a;

/// Stands for a part in a case.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub struct PartId(u64);

/// One part in the baseline.
pub struct Baseline {
    /// Whether the baseline names all of its parts, and not this one.
    pub is_unlisted: bool,
    /// The signature with which it fails there.
    pub failure: Option<&'static str>,
}

/// The failures of a run whose outcome is that of a part.
#[derive(Clone, Debug)]
pub struct FailedParts {
    /// The failures besides that of the outcome.
    pub further: Vec<(PartId, Finding)>,
    /// What has led to the failures. With it, the search for a small case need not repeat this run.
    pub trail: Annex,
    /// The cause and the output of the outcome's failure. Only a run for a report has them.
    pub story: Figures,
}

/// The result of [`Parts::shrink`].
pub struct SmallCase {
    /// The case, which the campaign still has to confirm.
    pub case: Case,
    /// The number of disturbances before the search.
    pub faults_before: usize,
    /// The number of those that the case has.
    pub faults: usize,
}

impl PartId {
    /// Stands for a failure that belongs to no single part, such as a crash of the program that runs them.
    pub const WHOLE: PartId = PartId(1);

    /// JavaScript and `jq` round numbers of more than 53 bits.
    pub fn of_name(name: &str) -> PartId {
        PartId(sim::content_hash(name) >> 16 & !1)
    }

    /// Returns the part that a case is about. A fresh seed has none.
    pub fn of_case(case: &Case) -> Option<PartId> {
        case.learned.part.map(PartId)
    }

    /// Returns its number.
    pub fn number(self) -> u64 {
        self.0
    }

    /// Lets a run fail by this part.
    pub fn fail(self, violation: Finding, outcome: &mut Outcome) {
        outcome.end = End::Failed(Box::new(violation));
        outcome.learned.part = Some(self.0);
    }

    /// Returns the label that a run reaches if this part passes, although it fails in the baseline.
    pub fn recovery_label(self) -> String {
        format!("{PASSED_LABEL}.{:x}", self.0)
    }
}
