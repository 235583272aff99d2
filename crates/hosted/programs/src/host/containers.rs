//! Which containers of a Compose project run. Docker's DNS server knows only those.
//!
//! A container that starts is the exception, and still finds those that are about to restart:
//!
//! 1. Faults stop nginx and its upstream, and nginx restarts first.
//! 2. nginx resolves its upstreams once, and exits with `host not found`.
//! 3. An operator would have started the two in order, so the failure would blame nginx for the order of the faults.

use std::collections::{BTreeMap, BTreeSet};
use std::net::Ipv4Addr;
use std::sync::MutexGuard;
use std::time::Duration;

use os::message::Input;
use os::zone::Zone;
use sim::Io;

use crate::run_state::{RunState, StateSlot};
use crate::vocabulary::Vocabulary;

/// Each start takes this time. That of a container with a port lasts until it listens again.
const START: Duration = Duration::from_secs(1);

/// A container counts as running until its first boot, because those of one moment start together.
#[derive(Default)]
pub(super) struct ContainerStates {
    absent: BTreeMap<Ipv4Addr, DownReason>,
    /// Those that have ever opened a port.
    servers: BTreeSet<Ipv4Addr>,
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum DownReason {
    /// It waits for its dependencies, or has completed.
    Idle,
    /// It has ended, and its machine has not booted again.
    Stopped,
}

/// The entry of one boot. The container stops when it is dropped.
pub(super) struct RunningContainerGuard {
    own: Ipv4Addr,
    states: RunState<ContainerStates>,
    awaits_port: bool,
    /// The absent containers, as its kernel knows them.
    known: Vec<Ipv4Addr>,
}

impl RunningContainerGuard {
    /// Clients and workloads do not enter. They keep all names, so that their errors are those of the service.
    pub(super) fn enter(
        states: &StateSlot<ContainerStates>,
        own: Ipv4Addr,
        runs: bool,
        zone: &mut Zone,
        io: &Io<'_, Vocabulary>,
    ) -> Option<RunningContainerGuard> {
        let states = states.state()?;
        let mut presence = RunningContainerGuard { own, states, awaits_port: false, known: Vec::new() };
        presence.awaits_port = {
            let mut states = presence.lock();
            _ = if runs { states.absent.remove(&own) } else { states.absent.insert(own, DownReason::Idle) };
            states.servers.contains(&own)
        };
        presence.known = presence.absent(io);
        zone.absent.clone_from(&presence.known);
        Some(presence)
    }

    pub(super) fn on_port(&mut self) {
        self.awaits_port = false;
        self.lock().servers.insert(self.own);
    }

    /// Returns the absent containers, if they have changed since the last step. Only a step can bring a query.
    pub(super) fn news(&mut self, io: &Io<'_, Vocabulary>) -> Option<Input> {
        let absent = Some(self.absent(io)).filter(|absent| *absent != self.known)?;
        self.known.clone_from(&absent);
        Some(Input::Absent(absent))
    }

    fn absent(&self, io: &Io<'_, Vocabulary>) -> Vec<Ipv4Addr> {
        let is_starting = self.awaits_port || io.now().as_duration() < START;
        let states = self.lock();
        let hidden = states.absent.iter().filter(|(_, absence)| **absence == DownReason::Idle || !is_starting);
        hidden.map(|(address, _)| *address).collect()
    }

    fn lock(&self) -> MutexGuard<'_, ContainerStates> {
        self.states.lock()
    }
}

impl Drop for RunningContainerGuard {
    fn drop(&mut self) {
        self.lock().absent.insert(self.own, DownReason::Stopped);
    }
}
