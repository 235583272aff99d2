//! The client for HTTP, with a template for each request.
//!
//! | module | holds |
//! |---|---|
//! | `settings`, `template` | the templates of a scenario, and their checks |
//! | `verb` | the placeholders of each kind of operation, and the meaning of a status |
//! | `trial` | the try of each template before the first operation |
//! | `operations` | the requests that each operation takes |
//! | `exchange`, `answer`, `pointer` | one request, and the result in its response |
//! | `transport`, `location`, `wire` | connections, redirections and HTTP/1.1 |

mod answer;
mod exchange;
pub(super) mod location;
mod operations;
mod pointer;
mod settings;
mod template;
#[cfg(test)]
mod tests;
mod transport;
mod trial;
mod verb;
pub(super) mod wire;

use std::time::Duration;

use self::exchange::{Exchange, Trial};
pub use self::settings::{Draft, DraftError, Field, Settings};
use self::transport::Transport;
pub use self::verb::Meaning;
use super::link::Deadline;
use super::operation::{Operation, Output};
use super::{Client, Duty, Failure, Model, RETRY, Servers};

/// The longest time between two requests of the trial.
const PAUSE_MAX: Duration = Duration::from_secs(2);

pub(super) struct Http {
    settings: Settings,
    model: Model,
    transport: Transport,
    /// The number of requests that have passed their trial.
    tried: usize,
    /// The time between two requests of the trial.
    pause: Duration,
}

impl Http {
    pub(super) fn new(settings: Settings, model: Model, servers: Servers) -> Http {
        Http { transport: Transport::new(settings.clone(), servers), settings, model, tried: 0, pause: Duration::ZERO }
    }
}

impl Client for Http {
    fn prepare(&mut self, deadline: Deadline) -> Result<(), Failure> {
        let Http { settings, model, transport, tried, pause } = self;
        let patience = deadline.left().unwrap_or_default();
        for request in &settings.requests[*tried..] {
            let trial = Some(Trial { patience, pause: *pause, responses: 0, last: String::new() });
            let mut exchange = Exchange { settings, transport, deadline, replica: None, trial };
            if let Err(setback) = exchange.try_out(request.verb).and_then(|()| exchange.try_start(request.verb, *model))
            {
                // A rate limit lets the first request of each try pass, and would refuse a later one for ever.
                let is_limited =
                    exchange.trial.is_some_and(|it| it.responses > 1) && matches!(setback.status, Some(429 | 503));
                if is_limited {
                    *pause = (2 * *pause).clamp(RETRY, PAUSE_MAX);
                }
                transport.move_on();
                return Err(setback.of_trial);
            }
            *tried += 1;
        }
        Ok(())
    }

    fn call(&mut self, operation: &Operation<'_>, deadline: Deadline) -> Result<Output, Failure> {
        let Http { settings, transport, .. } = self;
        let replica = if let Operation::ElementsAt(name) = operation { Some(*name) } else { None };
        let result = Exchange { settings, transport, deadline, replica, trial: None }.carry_out(operation);
        if result.is_err() && replica.is_none() {
            transport.move_on();
        }
        match result.map_err(|setback| setback.of_work)? {
            Output::Numbers(elements) => {
                Ok(Output::Numbers(elements.into_iter().filter(|it| !trial::is_own(*it)).collect()))
            }
            output => Ok(output),
        }
    }

    fn visit(&mut self, duty: Duty, deadline: Deadline) -> Result<(), Failure> {
        let Http { settings, transport, .. } = self;
        Exchange { settings, transport, deadline, replica: None, trial: None }.visit(duty).map_err(|it| it.of_work)
    }
}
