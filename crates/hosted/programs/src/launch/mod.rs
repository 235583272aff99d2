//! The real process of a boot, and its inputs.
//!
//! | module | holds |
//! |---|---|
//! | `runner` | the process, or the recording in its place |
//! | `recording` | the beginnings that runs share, and their snapshots |
//! | `fingerprints` | the hashes of executables and libraries, as knobs |
//! | `inputs` | the real files that a case records, and their fingerprints |
//! | `local_data` | the developer's own databases, which no node sees |
//! | `nurseries` | the copies of this program in which the nodes run |
//! | `setup` | arguments, variables, the working folder and initial files |
//! | `container` | the user and the limits |
//! | `keys` | the keys of a scenario file behind a set-up |
//! | `layout` | the group and the name of each node |

pub mod container;
pub mod fingerprints;
pub(crate) mod inputs;
pub mod keys;
pub mod layout;
pub mod local_data;
pub mod nurseries;
mod recording;
pub(crate) mod runner;
pub mod setup;
