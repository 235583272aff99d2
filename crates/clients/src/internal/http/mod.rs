//! The client for HTTP, with a template for each request.
//!
//! | module | holds |
//! |---|---|
//! | `settings`, `template` | the templates of a scenario, and their checks |
//! | `verb` | the placeholders of each kind of operation, and the meaning of a status |
//! | `trial` | the try of each template before the first operation |
//! | `operations` | the requests that each operation takes |
//! | `exchange`, `answer`, `pointer` | one request, and the result in its response |
//! | `transport`, `wire` | connections, redirections and HTTP/1.1 |

mod answer;
mod exchange;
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

use self::exchange::{Exchange, Trial};
pub use self::settings::{Draft, DraftError, Field, Settings};
use self::transport::Transport;
pub use self::verb::Meaning;
use super::link::Deadline;
use super::operation::{Operation, Output};
use super::{Client, Failure, Model, Servers};

pub(super) struct Http {
    settings: Settings,
    transport: Transport,
    /// The number of requests that have passed their trial.
    tried: usize,
}

impl Http {
    pub(super) fn new(settings: Settings, _: Model, servers: Servers) -> Http {
        Http { settings, transport: Transport::new(servers), tried: 0 }
    }
}

impl Client for Http {
    fn prepare(&mut self, deadline: Deadline) -> Result<(), Failure> {
        let Http { settings, transport, tried } = self;
        let trial = Some(Trial { patience: deadline.left().unwrap_or_default(), last: String::new() });
        let mut exchange = Exchange { settings, transport, deadline, replica: None, trial };
        for request in &settings.requests[*tried..] {
            exchange.try_out(request.verb).map_err(|it| it.of_trial).inspect_err(|_| exchange.transport.move_on())?;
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
}
