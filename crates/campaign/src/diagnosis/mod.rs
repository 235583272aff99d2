//! The knobs by which a case awaits an incident, or has an accepted fix.

pub(crate) mod stored;

pub use self::stored::AwaitedIncident;
