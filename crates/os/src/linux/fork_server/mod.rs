//! The fork server, which starts and ends the processes of nodes.
//!
//! | module | holds |
//! |---|---|
//! | `nursery` | starts and ends the processes of nodes |
//! | `relaunch` | gives their memory the same addresses in each run |
//! | `watchdog` | the search for spin loops |
//! | `patience` | detects processes that never wait, or wait for the real kernel |
//! | `resident` | detects nodes that use too much memory |
//! | `server` | the process that forks |
//! | `groups` | the real processes of one node |

mod groups;
pub mod nursery;
pub mod patience;
pub mod relaunch;
mod resident;
pub mod server;
mod watchdog;
