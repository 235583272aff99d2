//! The properties of a run, and its survival budget.

pub(crate) mod check;
pub(crate) mod labels;
pub(crate) mod property;
pub(crate) mod steady;
pub(crate) mod survival;
