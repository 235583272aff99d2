//! The kinds of reserved label that a report treats differently.

use sim::labels::{GAP_PREFIX, SUSPECTED_MISTAKE, is_reserved};
use sim::{
    ABSENT_PREFIX, CHOICE_PREFIX, CLIENT_ATTEMPTS, CLIENT_CONTACTS, LEARNED_PREFIX, LIMIT_PREFIX, PROCESS_PREFIX,
    RESTARTS,
};

/// Whether a report adds up the values of a label.
pub(super) fn is_summed(label: &str) -> bool {
    !is_time(label)
        && ![PROCESS_PREFIX, LEARNED_PREFIX, GAP_PREFIX, SUSPECTED_MISTAKE]
            .iter()
            .any(|prefix| label.starts_with(prefix))
}

/// Whether the value of a label is a time of one run. A choice such as `sim.os.timer_slack_ns` is a count with the name of its knob.
fn is_time(label: &str) -> bool {
    is_reserved(label) && label.ends_with("_ns") && !is_of_system(label)
}

/// Whether a label tells how the tested program behaved. The knobs and the plan of a seed decide most of the others.
pub(super) fn is_behaviour(label: &str) -> bool {
    !is_of_system(label) && is_summed(label) && ![RESTARTS, CLIENT_ATTEMPTS, CLIENT_CONTACTS].contains(&label)
}

/// Whether a label counts what the simulated operating system did.
pub(crate) fn is_of_system(label: &str) -> bool {
    [CHOICE_PREFIX, ABSENT_PREFIX, LIMIT_PREFIX].iter().any(|prefix| label.starts_with(prefix))
}
