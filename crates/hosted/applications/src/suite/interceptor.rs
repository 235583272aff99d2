//! Stands between a suite and the network in a control run. The servers get no fault, so only the suite's view changes.

use std::collections::{BTreeMap, VecDeque};
use std::net::Ipv4Addr;
use std::time::Duration;

use os::packet::{Connection, Content, Segment};
use programs::host::supervisor::SupervisorAction;
use sim::Time;

use super::connections::Connections;
use super::exchange::Turn;

/// A refusal takes this long. A client that retries at once would otherwise stop the clock.
const LATENCY: Duration = Duration::from_millis(1);

/// What happens to a request.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) enum Interception {
    /// Its connection is refused.
    Refusal,
    /// Its connection is reset before it arrives, or in place of its response.
    LostRequest,
    LostResponse,
    /// It leaves no sooner than at this time of its pass.
    HeldUntil(Duration),
}

#[derive(Default)]
pub(super) struct Interceptor {
    /// The interceptions of this pass, in order.
    script: VecDeque<(Turn, Interception)>,
    /// The time of the pass from which no server is reachable.
    outage: Option<Duration>,
    pub(super) refusals: usize,
    connections: BTreeMap<Connection, State>,
    /// The orders that are not yet due.
    orders: BTreeMap<(Time, usize), SupervisorAction>,
    ordered: usize,
}

#[derive(Clone, Copy)]
enum State {
    AwaitsResponse,
    Broken,
    HeldUntil(Time),
}

impl Interceptor {
    pub(super) fn new(script: Vec<(Turn, Interception)>, outage: Option<Duration>) -> Interceptor {
        Interceptor { script: script.into(), outage, ..Interceptor::default() }
    }

    /// Whether it keeps a segment of the suite from the network. `followed` has not seen that segment.
    pub(super) fn takes_own(&mut self, peer: Ipv4Addr, segment: &Segment, followed: &Connections, now: Time) -> bool {
        let is_open = matches!(segment.content, Content::Open { .. });
        match self.connections.get(&segment.connection).copied() {
            Some(State::Broken) => return true,
            Some(State::HeldUntil(time)) if now < time => {
                self.order(time, SupervisorAction::Send(peer, segment.clone()));
                return true;
            }
            _ if !segment.from_opener || !(is_open || followed.begins_turn(segment)) => return false,
            _ => {}
        }
        let is_out = self.outage.is_some_and(|since| now.as_duration() >= since);
        match if is_out { Some(Interception::LostRequest) } else { self.next(followed.turn, is_open) } {
            None => return false,
            Some(Interception::Refusal | Interception::LostRequest) => self.reset(peer, segment, now),
            Some(Interception::LostResponse) => {
                self.connections.insert(segment.connection, State::AwaitsResponse);
                return false;
            }
            Some(Interception::HeldUntil(time)) if time <= now.as_duration() => return false,
            Some(Interception::HeldUntil(time)) => {
                self.connections.insert(segment.connection, State::HeldUntil(Time::from_duration(time)));
                self.order(Time::from_duration(time), SupervisorAction::Send(peer, segment.clone()));
            }
        }
        true
    }

    /// Whether it keeps a segment of a server from the suite.
    pub(super) fn takes_other(&mut self, peer: Ipv4Addr, segment: &Segment, now: Time) -> bool {
        match (self.connections.get(&segment.connection), &segment.content) {
            (Some(State::AwaitsResponse), Content::Bytes(_)) => self.reset(peer, segment, now),
            (Some(State::Broken), _) => {}
            _ => return false,
        }
        true
    }

    /// Takes the interception for this turn. A test that has sent fewer requests leaves some of its own behind.
    fn next(&mut self, turn: Turn, is_open: bool) -> Option<Interception> {
        while self.script.pop_front_if(|(at, _)| at.tests < turn.tests).is_some() {}
        // A pool that has a connection opens none.
        while self.script.pop_front_if(|(at, it)| *it == Interception::Refusal && *at < turn).is_some() {}
        let is_due = |(at, it): &mut (Turn, Interception)| *at <= turn && (*it == Interception::Refusal || !is_open);
        self.script.pop_front_if(is_due).map(|(_, interception)| interception)
    }

    /// The server gets a reset too, or a transaction would keep its locks.
    fn reset(&mut self, peer: Ipv4Addr, &Segment { connection, acceptor, .. }: &Segment, now: Time) {
        self.refusals += 1;
        self.connections.insert(connection, State::Broken);
        let reset =
            |from_opener| Segment { connection, from_opener, number: 0, expects: 0, acceptor, content: Content::Reset };
        self.order(now + LATENCY, SupervisorAction::Send(peer, reset(true)));
        self.order(now + LATENCY, SupervisorAction::Deliver(peer, reset(false)));
    }

    fn order(&mut self, time: Time, order: SupervisorAction) {
        self.ordered += 1;
        self.orders.insert((time, self.ordered), order);
    }

    pub(super) fn take_due(&mut self, now: Time) -> Option<SupervisorAction> {
        self.orders.first_entry().filter(|first| first.key().0 <= now).map(|first| first.remove())
    }

    pub(super) fn deadline(&self) -> Option<Time> {
        self.orders.keys().next().map(|(time, _)| *time)
    }
}
