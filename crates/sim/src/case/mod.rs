//! One concrete run, as data. A seed expands to a case. The case is run, stored, shrunk and replayed.
//!
//! | module | holds |
//! |---|---|
//! | `sweep` | what a scenario allows a sweep to do, and which parts of a case come from one |
//! | `swarm` | the expansion of a seed |
//! | `fit` | whether a case fits its scenario |
//! | `spec`, `style`, `boot_seed` | what a scenario says about its seeds |
//! | `operator`, `template`, `upgrades` | what it says about commands, members and versions |
//! | `size` | the largest case |
//! | `point` | the moments at which a sweep strikes |
//! | `shape` | what tells binary messages apart |
//! | `model` | a case: its settings, its mode, what its runs have learned, and the items of its plan |
//! | `knobs`, `labels`, `ids` | the names that the harness owns, and the numbers of drawn items |
//! | `parts` | the faults, the network, the disks and the workload of a case |
//! | `stream` | random words for the expansion |

pub(crate) mod boot_seed;
pub(crate) mod fit;
pub(crate) mod ids;
pub mod knobs;
pub mod labels;
pub(crate) mod model;
pub(crate) mod operator;
pub(crate) mod parts;
pub(crate) mod point;
pub(crate) mod shape;
mod size;
pub(crate) mod spec;
pub(crate) mod stream;
pub(crate) mod style;
pub(crate) mod swarm;
pub(crate) mod sweep;
pub(crate) mod template;
pub(crate) mod upgrades;
