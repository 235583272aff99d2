//! The start of nodes, and known failures. A [`Program`](crate::Program) and a scenario file both build on it.
//!
//! Each project compiles this module, so it has nothing that only a file can ask for.
//!
//! | module | holds |
//! |---|---|
//! | `stages` | the boots of a node before its server: the wait for other groups, and `init` |
//! | `startup` | how far the nodes have come |
//! | `sign` | the line or the port that shows that a node is ready |
//! | `reported` | the properties that supervisors judge |
//! | `known` | the failures that a scenario accepts |
//! | `pattern` | what a line must contain |

pub(crate) mod known;
pub(crate) mod pattern;
pub(crate) mod reported;
pub(crate) mod sign;
pub(crate) mod stages;
pub(crate) mod startup;
