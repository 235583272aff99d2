//! The methods of a script for single messages.

use std::fmt;
use std::panic::Location;
use std::time::Duration;

use super::{Script, driver};
use crate::engine::process::{MessageOf, Process};
use crate::engine::world::Envelope;
use crate::event::Handling;
use crate::vocabulary::NodeId;

/// A copy of a message that was sent and has not arrived. A change of its fields has no effect on the run.
#[derive(Clone)]
pub struct InFlight<M> {
    /// The sender.
    pub from: NodeId,
    /// The receiver.
    pub to: NodeId,
    /// The message. That of an actor has the wrapper [`Plain`](crate::Plain).
    pub message: M,
    envelope: Envelope,
}

/// For example `n1 -> n2 Vote(3)`.
impl<M: fmt::Debug> fmt::Debug for InFlight<M> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} -> {} {:?}", self.from, self.to, self.message)
    }
}

impl<N: Process> Script<'_, N> {
    /// The messages in flight, in the order of their arrival. Those behind a clog follow, and then the held ones.
    ///
    /// A message that waits for a sync of its sender is not in flight yet.
    pub fn in_flight(&self) -> Vec<InFlight<MessageOf<N>>> {
        let copies = self.boot().in_flight().into_iter().map(|(envelope, message)| InFlight {
            from: envelope.from,
            to: envelope.to,
            message: message.downcast_ref().cloned().expect("the builder ties the types"),
            envelope,
        });
        copies.collect()
    }

    /// Runs until the closure accepts a message [in flight](Self::in_flight) that is not held, and returns the first such message.
    /// The run fails if `bound` passes first.
    #[track_caller]
    pub fn wait_for_message(
        &mut self,
        bound: Duration,
        mut accepts: impl FnMut(&InFlight<MessageOf<N>>) -> bool,
    ) -> InFlight<MessageOf<N>> {
        self.wait(bound, "no such message was sent", |script| {
            script.in_flight().into_iter().find(|it| !script.is_held(it) && accepts(it))
        })
    }

    /// Keeps a message from arriving until [`deliver`](Self::deliver) or the heal. It outlasts restarts and [`repair`](Self::repair).
    ///
    /// # Panics
    /// If the message is no longer in flight, if it belongs to a stream, or after the heal. That is a mistake in the test.
    #[track_caller]
    pub fn hold(&mut self, message: &InFlight<MessageOf<N>>) {
        self.handle(message, Handling::Hold);
    }

    /// Whether the script [holds](Self::hold) a message.
    pub fn is_held(&self, message: &InFlight<MessageOf<N>>) -> bool {
        self.boot().world().is_held(message.envelope)
    }

    /// Loses a message.
    ///
    /// # Panics
    /// As [`hold`](Self::hold) does.
    #[track_caller]
    pub fn drop(&mut self, message: &InFlight<MessageOf<N>>) {
        self.handle(message, Handling::Drop);
    }

    /// Lets a message arrive now, also across a partition, and runs until its receiver has handled it. A receiver that is down
    /// loses the message, and one that is paused or waits for a stalled disk handles it later.
    ///
    /// If the receiver is busy, time passes and other messages can arrive. To choose the order of several messages, hold them all first.
    ///
    /// # Panics
    /// If the message is no longer in flight, or belongs to a stream. That is a mistake in the test.
    #[track_caller]
    pub fn deliver(&mut self, message: &InFlight<MessageOf<N>>) {
        self.handle(message, Handling::Deliver);
        self.booted().step_while(|state| state.is_about_to_take(message.envelope));
    }

    #[track_caller]
    fn handle(&mut self, message: &InFlight<MessageOf<N>>, handling: Handling) {
        let (driver, text) = (self.booted(), format!("{message:?}"));
        let handled = match driver.in_flight().iter().any(|(envelope, _)| *envelope == message.envelope) {
            true => driver.act(|world| world.handle(message.envelope, &text, handling)),
            false => Err("it is no longer in flight; `hold` keeps a message while time passes".into()),
        };
        if let Err(reason) = handled {
            driver::refuse(Location::caller(), &format!("cannot {} `{text}`: {reason}", handling.verb()));
        }
    }
}
