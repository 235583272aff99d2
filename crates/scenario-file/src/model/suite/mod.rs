//! A project's own tests as the workload.
//!
//! | module | holds |
//! |---|---|
//! | here | the suite, and its requests |
//! | `pass` | one run of the suite, with the result of each test |
//! | `baseline` | what the suite does without faults |
//! | `traffic` | the requests of all programs: which ones only prepare tests, and what a program does after a fault |
//! | `evidence` | what one run tells about a failed test |
//! | `verdict` | the verdict on a failed test, from that evidence and from control runs |

pub(crate) mod baseline;
pub(crate) mod evidence;
pub(crate) mod pass;
pub(crate) mod traffic;
pub(crate) mod verdict;

use std::sync::{Arc, Mutex, PoisonError};
use std::time::Duration;

use sim::NodeId;
use sim::sweep::Purpose;

use self::baseline::Baseline;
use self::traffic::CallKind;
use super::command::Command;

/// The most passes that a seed begins before the heal.
pub(crate) const PLANNED_MAX: usize = 3;

/// The name for what happens to a connection without a request.
pub(crate) const CONNECTION: &str = "a connection";

/// The name of each request on a connection that Squall cannot decode.
pub(crate) const UNDECODED: &str = "a request";

/// A silent pass gets this much longer than twice its longest silence without faults. Most HTTP libraries have no timeout.
const SILENCE_MAX: Duration = Duration::from_secs(15);

pub(crate) struct Suite {
    /// The position of the key `suite` in the file, for error messages.
    pub(crate) key: String,
    /// The suite runs on the machine of the last client.
    pub(crate) machine: NodeId,
    pub(crate) command: Command,
    /// The limit for a pass without faults.
    pub(crate) timeout: Duration,
    /// The runs without faults write these results, and all other runs read them.
    pub(crate) trial: Trials,
}

/// Each one stays open until a run needs it.
#[derive(Clone, Default)]
pub(crate) struct Trials {
    /// The pass of the calm run. It has further passes only if a test has failed in it.
    pub(crate) calm: SharedTrial,
    /// The same pass, and those after it. A scenario without a calm run has the passes of `squall run` in both.
    pub(crate) repeated: SharedTrial,
}

#[derive(Clone, Default)]
pub(crate) struct SharedTrial(Arc<Mutex<Trial>>);

/// The result of a run without faults.
#[derive(Clone, Default)]
pub(crate) enum Trial {
    #[default]
    Open,
    /// The end of a sentence about the suite, and the last lines of its output.
    Failed(String, Vec<String>),
    Passed(Arc<Baseline>),
}

/// The time of the first pass without faults, and its longest time without data from a server.
#[derive(Clone, Copy)]
pub(crate) struct Pace {
    pub(crate) duration: Duration,
    pub(crate) silence: Duration,
}

/// A request of the suite, with its result.
#[derive(Clone, Debug)]
pub(crate) struct Exchange {
    /// Such as `POST /accounts/#`.
    pub(crate) name: String,
    /// Such as `POST /accounts/17`. An undecoded request has its first words or its size.
    pub(crate) text: String,
    /// The hash of the beginning of its body.
    pub(crate) body: u64,
    pub(crate) is_write: bool,
    pub(crate) is_handshake: bool,
    pub(crate) status: Status,
    /// Whether the response reports an outage in its content, as GraphQL's `errors` and Redis's `LOADING` do.
    pub(crate) reports_outage: bool,
    pub(crate) port: u16,
    pub(crate) turn: Turn,
    /// The time of the result since the start of the pass, and the wait for it.
    pub(crate) ended: Duration,
    pub(crate) took: Duration,
}

/// The place of a request in its pass. It stays the same if an earlier test sends fewer requests.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Default, Debug)]
pub(crate) struct Turn {
    /// The number of tests that had ended.
    pub(crate) tests: usize,
    /// The number of times since then that the suite had begun to send on a connection.
    pub(crate) earlier: usize,
}

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub(crate) enum Status {
    Http(u16),
    /// The response of a database, or any bytes after an undecoded request.
    Done,
    Error,
    /// The connection has failed, or has stayed silent.
    Missing,
    /// The suite has closed its connection before the response, or a server has ended an idle one.
    Closed,
}

impl Suite {
    /// Returns the baseline that the build of the scenario has found.
    pub(crate) fn baseline(&self) -> Option<Arc<Baseline>> {
        self.trial.calm.passed()
    }

    /// The time for the three passes of a trial, with their pauses.
    pub(crate) fn time_for_trial(&self) -> Duration {
        4 * self.timeout + Duration::from_secs(60)
    }
}

impl SharedTrial {
    pub(crate) fn get(&self) -> Trial {
        self.0.lock().unwrap_or_else(PoisonError::into_inner).clone()
    }

    pub(crate) fn passed(&self) -> Option<Arc<Baseline>> {
        if let Trial::Passed(baseline) = self.get() { Some(baseline) } else { None }
    }

    pub(crate) fn is_open(&self) -> bool {
        matches!(self.get(), Trial::Open)
    }

    pub(crate) fn set(&self, trial: Trial) {
        *self.0.lock().unwrap_or_else(PoisonError::into_inner) = trial;
    }
}

impl Pace {
    /// The time without data after which a pass is killed, once the faults have ended.
    pub(crate) fn patience(self) -> Duration {
        2 * self.silence + SILENCE_MAX
    }

    /// The time after the heal for the rest of one pass, and for two more.
    pub(crate) fn time_after_heal(self) -> Duration {
        2 * self.patience() + 3 * self.duration
    }
}

impl Exchange {
    /// Describes a request that has no result yet.
    pub(crate) fn new(name: &str, text: &str) -> Exchange {
        Exchange {
            name: name.to_owned(),
            text: text.to_owned(),
            body: 0,
            is_write: false,
            is_handshake: false,
            status: Status::Missing,
            reports_outage: false,
            port: 0,
            turn: Turn::default(),
            ended: Duration::ZERO,
            took: Duration::ZERO,
        }
    }

    fn is_success(&self) -> bool {
        matches!(self.status, Status::Http(..400) | Status::Done)
    }

    /// Whether a later request with a response is the same one. Each request of GraphQL is `POST /graphql`, so the body counts.
    pub(crate) fn is_repeated_by(&self, later: &Exchange) -> bool {
        let is_same = self.name == CONNECTION || (&later.text, later.body) == (&self.text, self.body);
        later.port == self.port && is_same && later.has_response()
    }

    fn may_write(&self) -> bool {
        self.is_write || (self.name == UNDECODED && CallKind::of(&self.text, Purpose::Other, false) != CallKind::Read)
    }

    fn is_read(&self) -> bool {
        matches!(self.status, Status::Http(_))
            && ["GET ", "HEAD ", "OPTIONS "].iter().any(|it| self.name.starts_with(it))
    }

    /// Whether no data can be the reason for the status. A 500 for a write does not count, because a duplicate can cause that.
    pub(crate) fn is_outage(&self) -> bool {
        matches!(self.status, Status::Missing | Status::Http(502..=504))
            || (matches!(self.status, Status::Http(500..)) && self.is_read())
    }
}
