//! Each way to test state machines finds a planted bug, replays it, and passes the fix. Plain `cargo test` runs these tests.
//!
//! | module | way to test |
//! |---|---|
//! | `actors` | actors, with closures as properties |
//! | `callers` | actors as clients with operations |
//! | `scripts` | scripted tests |
//! | `defaults` | the faults that a test gets without asking, and those that it arranges |

mod actors;
mod callers;
mod defaults;
mod planted;
mod scripts;
