//! The kinds of reserved label that a report treats differently.

use sim::{ABSENT_PREFIX, CHOICE_PREFIX, CLIENT_ATTEMPTS, CLIENT_CONTACTS, LIMIT_PREFIX, RESTARTS};

/// Whether a label tells how the tested program behaved. The knobs and the plan of a seed decide most of the others.
pub(super) fn is_behaviour(label: &str) -> bool {
    !is_of_system(label) && ![RESTARTS, CLIENT_ATTEMPTS, CLIENT_CONTACTS].contains(&label)
}

/// Whether a label counts what the simulated operating system did.
pub(crate) fn is_of_system(label: &str) -> bool {
    [CHOICE_PREFIX, ABSENT_PREFIX, LIMIT_PREFIX].iter().any(|prefix| label.starts_with(prefix))
}
