//! One concrete run, as data. A seed expands to a case. The case is run, stored, shrunk and replayed.
//!
//! A case has two forms. Files and programs have the *stored* one, whose types are released and cannot grow. The engine, the expansion
//! and the shrinker work on the *model*, which can.
//!
//! | module | holds |
//! |---|---|
//! | `variant` | the case of an earlier run with one more fault, at a point |
//! | `swarm` | the expansion of a seed |
//! | `fit` | whether a case fits its scenario |
//! | `spec`, `protocol`, `style`, `boot_seed` | what a scenario says about its seeds |
//! | `operator`, `template`, `upgrades` | what it says about commands, members and versions |
//! | `stored` | the stored form, its conversion from and to the model, and all reserved ids, labels and knobs |
//! | `point` | the moments at which a sweep strikes |
//! | `shape` | what tells binary messages apart |
//! | `model` | a case in types, without any encoding |
//! | `parts` | the released values that are the same in both forms |
//! | `stream` | random words for the expansion |

pub(crate) mod boot_seed;
pub(crate) mod fit;
pub(crate) mod model;
pub(crate) mod operator;
pub(crate) mod parts;
pub(crate) mod point;
pub(crate) mod protocol;
pub(crate) mod shape;
pub(crate) mod spec;
pub(crate) mod stored;
pub(crate) mod stream;
pub(crate) mod style;
pub(crate) mod swarm;
pub(crate) mod template;
pub(crate) mod upgrades;
pub(crate) mod variant;
