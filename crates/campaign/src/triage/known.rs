//! The failures that an accepted case covers.
//!
//! Only what the file records counts, and not its run today. An edit can shift the timing so that the case passes, while other seeds
//! still find its bug.

use crate::diagnosis::Diagnosis;

/// A finding that the user has accepted.
pub(crate) struct KnownFinding {
    /// The name of its file.
    pub(crate) name: String,
    pub(crate) reason: String,
    pub(crate) recorded: Diagnosis,
}

impl KnownFinding {
    /// Whether a failure is this finding.
    ///
    /// A test, an incident, a panic or an error tells the bug by itself. A lost write does not: the same message after a partition
    /// is another bug than after a crash.
    pub(crate) fn covers(&self, today: &Diagnosis) -> bool {
        let own = &self.recorded;
        let has_own_error = own.causes.symptom.is_some_and(|it| it.error.is_some() && Some(it) == own.causes.likeliest);
        today.shows(&own.signature, &own.identity)
            && today.symptom_and_message() == own.kept_message.or_else(|| own.symptom_and_message())
            && (!own.identity.is_empty() || has_own_error || own.suspects.may_explain(&today.suspects))
    }

    /// Returns its name and its reason, as those of a pattern are printed.
    pub(crate) fn line(&self) -> String {
        format!("{}: {}", self.name, Vec::from_iter(self.reason.split_whitespace()).join(" "))
    }
}
