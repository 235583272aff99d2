//! The fork server, which starts and ends the processes of nodes.
//!
//! | module | holds |
//! |---|---|
//! | `nursery` | the engine's side: its handles to processes and snapshots |
//! | `relaunch` | gives their memory the same addresses in each run |
//! | `watchdog` | the search for spin loops |
//! | `patience` | detects processes that never wait, or wait for the real kernel |
//! | `resident` | detects nodes that use too much memory |
//! | `server` | the nursery's side: it forks, kills and reaps |
//! | `groups` | the real processes of one node |

mod groups;
pub mod nursery;
pub mod patience;
pub mod relaunch;
mod resident;
pub mod server;
mod watchdog;
