//! The one driver of `BootHealth`: it passes on the events of a server, and carries out the reactions.

use std::marker::PhantomData;
use std::sync::Arc;

use sim::{Io, OPERATOR_FACT, Time};

use super::health::{BootHealth, HealthReaction};
use super::moment::EventContext;
use super::policy::NodePolicy;
use super::reported::state;
use super::stages::GroupMember;
use crate::host::event::ServerEvent;
use crate::vocabulary::Vocabulary;

/// The watch over one boot of a server. `M` knows where its form of test keeps the state of a run.
pub struct ServerMonitor<M> {
    health: BootHealth,
    member: PhantomData<M>,
}

impl<M: GroupMember> ServerMonitor<M> {
    pub fn boot(policy: Arc<NodePolicy>, io: &Io<'_, Vocabulary>) -> ServerMonitor<M> {
        let at = Self::moment(io);
        let health = M::start(io, |node| {
            node.begin(node.history.missing_at_boot(&policy));
            BootHealth::boot(policy, &mut node.history, at)
        });
        ServerMonitor { health, member: PhantomData }
    }

    fn moment(io: &Io<'_, Vocabulary>) -> EventContext {
        EventContext {
            now: io.now(),
            run_time: io.run_time(),
            is_warming_up: io.is_warming_up(),
            is_healed: io.is_healed(),
            has_command: M::has_command(io),
        }
    }

    /// The caller states that the node is ready, because a new member must join its group first.
    #[must_use]
    pub fn on(&mut self, event: ServerEvent<'_>, io: &mut Io<'_, Vocabulary>) -> HealthReaction {
        let at = Self::moment(io);
        let reaction = M::start(io, |node| {
            let mut reaction = self.health.on(event, &mut node.history, at);
            node.missing = reaction.missing.take().or(node.missing.take());
            reaction
        });
        reaction.facts.iter().for_each(|fact| state(OPERATOR_FACT, 0, format_args!("{fact}"), io));
        reaction.restart_delay.into_iter().for_each(|delay| sim::delay_restart(io, delay));
        reaction
    }

    #[must_use]
    pub fn act(&mut self, io: &mut Io<'_, Vocabulary>) -> HealthReaction {
        if self.deadline().is_some_and(|time| time <= io.now()) {
            self.on(ServerEvent::Deadline, io)
        } else {
            HealthReaction::default()
        }
    }

    pub fn deadline(&self) -> Option<Time> {
        self.health.deadline()
    }

    pub fn is_ready(&self) -> bool {
        self.health.is_ready
    }

    /// Whether a fault has asked the server to stop, or has killed one of its processes.
    pub fn is_signalled(&self) -> bool {
        self.health.is_signalled
    }
}
