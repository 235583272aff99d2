//! Judges applications without a written check: by their own tests, and by their requests.
//!
//! A run only records what happens. A judge then repeats its case with one thing changed, and these *control runs* decide. So a verdict
//! depends on the case alone, and a replay reaches the same one. A control run without a result proves nothing.
//!
//! The judges share one record of the requests that all programs send, which `programs::host::transcript` writes.
//!
//! Each judge has a function `with_judge`, which wraps a scenario. **Use the program `squall`, not this crate.** It has no stable interface.
//!
//! # Map
//!
//! | module | holds |
//! |---|---|
//! | `suite` | a project's own tests as the load, and the verdict on each test that fails after a fault |
//! | `operations` | the automatic checks: repeated, lost and half-done writes, hangs, leaks and races |
//! | `periodic` | the verdict on a regular request that has stopped |
//! | `flaky` | `squall test`: a project's own tests under delays |
//! | `runners` | what differs between test runners, and the reader of their output |
//! | `control` | the runner of control runs, and the cache of what they have shown |
//! | `incident` | what the incidents of all judges have in common |
//! | `status` | the HTTP statuses of an outage |
//! | `application` | the services under test |

mod application;
mod control;
pub mod flaky;
mod incident;
pub mod operations;
pub mod periodic;
pub mod runners;
mod status;
pub mod suite;

pub use self::application::{Application, Service};
