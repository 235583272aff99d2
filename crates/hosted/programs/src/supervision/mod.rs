//! The start and the recovery of nodes, and known failures. A [`Program`](crate::builder::program::Program) and a scenario file both build on it.
//!
//! Each project compiles this module, so probes, templates and regular expressions stay with the files.
//!
//! | module | holds |
//! |---|---|
//! | `policy` | what a test expects of a server |
//! | `health` | the rules for readiness, restarts and recovery, as a state machine without I/O |
//! | `moment` | the time and the phase of an event |
//! | `ports` | the ports that a server has opened, and must open again |
//! | `children` | the crash loop of a worker inside a wrapper script |
//! | `restarts` | the count and the delay of a service's restarts |
//! | `server` | the driver of that state machine |
//! | `recovery` | the nodes' part of the property `recovery` |
//! | `stages` | the boots of a node before its server: the wait for other groups, and `init` |
//! | `startup` | how far the nodes have come |
//! | `sign` | the line or the port that shows that a node is ready |
//! | `reported` | the properties that supervisors judge |
//! | `known` | the failures that a scenario accepts |
//! | `pattern` | what a line must contain |

mod children;
pub mod health;
pub mod known;
mod moment;
pub mod pattern;
pub mod policy;
mod ports;
pub mod recovery;
pub mod reported;
pub mod restarts;
pub mod server;
pub mod sign;
pub mod stages;
pub mod startup;
