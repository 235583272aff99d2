//! The parts of a signature, such as `raft::election_safety`.

/// The signature of a process that has ended by itself, without an excuse.
pub const STOPPED: &str = "sim::stopped";

/// Returns the name of the property: all that follows the last `::`.
pub fn property_of(signature: &str) -> &str {
    signature.rsplit_once("::").map_or(signature, |(_, property)| property)
}

/// Whether the engine judges this property in each scenario, as it does `sim::panic`. The node of such a violation has failed by
/// itself, whereas that of a checker's violation has only revealed it.
pub fn is_of_engine(signature: &str) -> bool {
    signature.starts_with("sim::")
}
