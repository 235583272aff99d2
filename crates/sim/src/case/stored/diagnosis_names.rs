//! The names under which a case and an outcome hold the diagnosis of a run. One file of `campaign` reads and writes them.
//!
//! Only [`INCIDENT_KNOB`] changes a run. The values of the labels are not counts, as for all labels that begin with
//! [`PROCESS_PREFIX`](super::labels::PROCESS_PREFIX).

/// The hash of a failure's likeliest cause, a set of bits for the other errors of its run, and the hash of its symptom.
pub const CAUSE_KNOBS: [&str; 3] = ["sim.learned.cause", "sim.learned.errors", "sim.learned.symptom"];

/// The same three values in an outcome.
pub const CAUSE_LABELS: [&str; 3] = ["sim.on.cause", "sim.on.errors", "sim.on.symptom"];

/// The numbers of a node that has not recovered, and of another one that may only wait for it.
pub const UNRECOVERED_LABELS: [&str; 2] = ["sim.on.unrecovered", "sim.on.waiting"];

/// In a failing variant: the hash of its point's object, or 0 if the case also fails without the fault at that point.
pub const TRIGGER_KNOB: &str = "sim.learned.trigger";

/// The hash of the symptom and the message that a case must keep while it is shrunk.
pub const MESSAGE_KNOB: &str = "sim.learned.message";

/// The key of the incident at which a run ends.
pub const INCIDENT_KNOB: &str = "sim.learned.incident";

/// The digest of a passing run that the user has accepted as a fix.
pub const PASSED_KNOB: &str = "sim.learned.passed";
