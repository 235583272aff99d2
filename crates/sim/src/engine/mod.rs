//! A run: processes, network, disks and clocks on virtual time.

mod by_name;
mod captions;
pub(crate) mod clock;
pub(crate) mod closures;
pub(crate) mod disk;
pub(crate) mod flight;
pub(crate) mod halt;
pub(crate) mod learning;
pub(crate) mod network;
pub(crate) mod notes;
pub(crate) mod observer;
pub(crate) mod outcome;
pub(crate) mod panics;
pub(crate) mod point_log;
pub(crate) mod probe;
pub(crate) mod process;
pub(crate) mod queue;
pub(crate) mod relay;
pub(crate) mod run;
pub(crate) mod script;
pub(crate) mod state_log;
pub(crate) mod system;
pub(crate) mod tally;
pub(crate) mod tickets;
pub(crate) mod timers;
pub(crate) mod world;
