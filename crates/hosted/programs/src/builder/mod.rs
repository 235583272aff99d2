//! Builds a scenario from programs.
//!
//! | module | holds |
//! |---|---|
//! | `postgres` | a ready-made group |
//! | `group` | groups of nodes |
//! | `budgets` | their survival budgets |
//! | `version` | the versions of a group's program |
//! | `program` | the builder, and the main function of each process |
//! | `supervised` | the supervisors, the warm-up and the properties that follow from `start` |
//! | `start` | the settings for `init`, readiness and known failures |

pub mod budgets;
mod eventually;
pub mod group;
mod postgres;
pub mod program;
mod start;
mod supervised;
pub mod version;
