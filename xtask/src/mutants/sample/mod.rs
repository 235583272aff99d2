//! A random sample of small changes to the cores, listed by `cargo mutants`. Campaigns judge each change once.
//!
//! | module | content |
//! |---|---|
//! | `list` | the listed changes as mutants, and the choice of the sample |
//! | `outcome` | the result of one change |
//! | `review` | the reviews of the survivors |
//! | `document` | the results as `tests/mutants/SAMPLE.md` |

mod document;
mod list;
mod outcome;
mod review;

pub(super) use self::document::{PATH, render, totals, update};
pub(super) use self::list::draw;
pub(super) use self::outcome::{Outcome, Tried};
pub(super) use self::review::Reviews;
