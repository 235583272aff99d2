//! The knobs for the incident that a case awaits, and for its accepted fix.

/// The key of the incident at which a run ends.
pub const INCIDENT_KNOB: &str = "sim.learned.incident";

/// The digest of a passing run that the user has accepted as a fix.
pub const PASSED_KNOB: &str = "sim.learned.passed";
