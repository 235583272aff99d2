//! Explains a failing run: its story, and the smallest case with the same failure.
//!
//! This code runs only after a failure. It is no part of `sim`, so that a build need not optimise it.
//!
//! # Map
//!
//! | module | holds |
//! |---|---|
//! | `story` | the causal trace of a failure |
//! | `shrink` | the search for a smaller case |

/// Returns a value with other fields. The types of `sim` can grow, so a test cannot write them as literals.
#[cfg(test)]
macro_rules! with {
    ($base:expr, $($field:ident = $value:expr),+ $(,)?) => {{
        let mut changed = $base;
        $(changed.$field = $value;)+
        changed
    }};
}

mod shrink;
mod story;

pub use shrink::premise::Premise;
pub use shrink::{Candidate, Shrinker, Shrunk, Size, with_patience};
pub use story::starvation::Starvations;
pub use story::{
    NodeNames, Part, Phrase, STORY_LINES_MAX, Story, StoryLine, StoryTeller, hear_state, inferring_changes,
    with_inputs, wording,
};
