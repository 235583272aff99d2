//! The names under which a case and an outcome of `squall test` hold its tests and its delays.

/// The hash of the test that a case is about. No other test decides its verdict.
pub const TEST_KNOB: &str = "sim.learned.test";

/// The hash of the command that has found a case.
pub const COMMAND_KNOB: &str = "sim.learned.command";

/// Begins the name of a knob that lists a delay.
pub const DELAY_PREFIX: &str = "sim.learned.delay.";

/// The label that counts the passed tests of a run. With the hash of a test behind it, it tells that this one has passed.
pub const PASSED_LABEL: &str = "sim.tests.passed";

/// The label that counts the delays of a run.
pub const DELAYS_LABEL: &str = "sim.tests.delays";
