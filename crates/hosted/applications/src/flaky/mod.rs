//! Runs the command of `squall test` once, under the delays of its case.
//!
//! The results of its tests divide a run into *periods*. Each has delays of its own, which bear the name of the test that ends it without
//! delays. So a case still holds after the user has added another test, or has selected only this one.
//!
//! | module | holds |
//! |---|---|
//! | `command` | the command, with what it gets from the shell |
//! | `supervisor` | starts the command and each period, and notices a hang |
//! | `context` | what the judge gives to the supervisor |
//! | `schedule` | the delays of each period, from a seed or from the mode of a case |
//! | `mode` | the tests and the delays that a case lists |
//! | `record` | what a run has done |
//! | `failures` | the failures that this proves |
//! | `missing` | the tests that a successful command has left without a result |
//! | `suspects` | the tests that CI already suspects |
//! | `calm`, `baseline` | the run without delays, and what it has shown |
//! | `search` | the interface to a campaign |
//! | `choice` | the tests of each fresh seed |
//! | `summary` | the lines and the gaps of a campaign's report |
//! | `trail`, `fewest_tests`, `fewest_delays` | what has led to a failure, and the search for its smallest case |
//! | `judge` | the verdict on each other run |
//! | `order` | the other test on which a failure depends |
//! | `explanation` | the delays of a failure, with the place of each thread |
//! | `places` | those places, from the stacks of an executable or from the output of Python |

mod baseline;
mod calm;
mod choice;
mod command;
mod context;
mod explanation;
mod failures;
mod fewest_delays;
mod fewest_tests;
mod judge;
mod missing;
mod mode;
mod order;
mod places;
mod record;
mod schedule;
mod search;
mod summary;
mod supervisor;
mod suspects;
mod trail;

use std::time::Duration;

use sim::knobs::{SERVICE_NS, SYNC_NS};
use sim::{Case, Time};

pub use self::calm::CalmRunError;
pub use self::command::{CommandError, MAX_STALL, TestRunner};
pub use self::judge::with_judge;
pub use self::supervisor::boot;
pub use self::suspects::Suspects;
pub use crate::runners::JunitError;

/// The run ends with its command, long before the heal.
const HEAL: Duration = Duration::from_secs(7 * 86_400);

/// The times of a sync on an SSD, and of a packet between two containers.
const SYNC: Duration = Duration::from_micros(500);
const LATENCY: Duration = Duration::from_micros(50);

/// Makes the machines fast and even. A slow one would be a delay that no case lists.
pub fn arrange(case: &mut Case) {
    case.plan.heal.at_ns = Time::from_duration(HEAL);
    case.knobs.extend([(SERVICE_NS.to_owned(), 0), (SYNC_NS.to_owned(), SYNC.as_nanos() as u64)]);
    case.network.latency_min_ns = LATENCY.as_nanos() as u64;
    case.network.latency_max_ns = LATENCY.as_nanos() as u64;
}
