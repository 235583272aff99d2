//! The properties of a run, the state that they share with processes, its survival budget, and the finding of a failed run.

pub(crate) mod boxed;
pub(crate) mod calls;
pub(crate) mod caveats;
pub(crate) mod check;
pub(crate) mod claim;
pub(crate) mod finding;
pub(crate) mod property;
pub(crate) mod shared;
pub(crate) mod steady;
pub(crate) mod survival;
