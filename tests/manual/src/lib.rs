//! The manual as a test. Each Rust block and each command is checked, or says why not.
//!
//! | in a page | check |
//! |---|---|
//! | a Rust block below a file name | The package in `rust` compiles it against the public crates. |
//! | any other Rust block | It is an excerpt of such a file, or of `rust/excerpts.rs`. |
//! | a command of `squall`, `cargo squall` or `cargo xtask` | A test of that program parses it, by [`assert_commands_parse`]. |
//! | any other command | A slow test [follows](followed) the page, or `<!-- not run: REASON -->` stands above the block. |
//!
//! # Map
//!
//! | module | content |
//! |---|---|
//! | `rule` | the test of the table above |
//! | `project` | the Rust files that the pages create |
//! | `step` | the blocks of a page as the steps of a reader |
//! | `command` | the commands in a block |
//! | `followed` | the pages whose steps a slow test follows |
//! | `page` | the pages, and their code blocks |

mod command;
pub mod followed;
mod page;
mod project;
#[cfg(test)]
mod rule;
mod step;

pub use command::assert_commands_parse;
pub use page::{Page, root};
pub use project::{Project, projects};
pub use step::{Step, files_after, replaced, steps};
