//! The timers and rules of one node.

use std::collections::BTreeSet;
use std::time::Duration;

use crate::config::{Config, ConfigError};
use crate::message::{Message, Rank};

/// The leader oracle of one node. `now` is a monotonic time, and the host chooses the numbers of other nodes.
#[derive(Clone, Debug)]
pub struct Elector {
    config: Config,
    /// The timeout of the current epoch.
    timeout: Duration,
    /// The time of the next election, or of a leader's next heartbeat.
    deadline: Duration,
    /// Until this time, a leader counts as alive.
    leader_alive_until: Duration,
    state: State,
}

#[derive(Clone, Debug)]
enum State {
    /// The node follows a leader, or waits for the result of an election.
    Waiting,
    /// The node asks for pre-votes.
    Polling { supporters: BTreeSet<u64> },
    /// The node leads. At `check_at`, it counts the followers that have answered since the last check.
    Leading { answered: BTreeSet<u64>, check_at: Duration, stall: Option<Stall> },
}

/// A write that holds back the leader.
#[derive(Clone, Copy, Debug)]
struct Stall {
    write: u64,
    /// When the leader resigns, unless the write is durable.
    deadline: Duration,
}

/// An action for the host.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Advice {
    /// The core should stand for election.
    Campaign,
    /// The core should send its heartbeats.
    Heartbeat,
    /// The core should end its leadership.
    Resign,
    /// Send this message to the electors of all other nodes.
    Broadcast(Message),
    /// Send this message to the sender of the last one.
    Reply(Message),
}

impl Elector {
    /// Creates the elector of a node that does not lead.
    ///
    /// # Errors
    /// The times of `config` are not in order.
    pub fn new(now: Duration, config: Config) -> Result<Elector, ConfigError> {
        let timeout = config.check()?.timeout(0);
        Ok(Elector {
            config,
            timeout,
            deadline: now + timeout,
            leader_alive_until: Duration::ZERO,
            state: State::Waiting,
        })
    }

    /// Returns the time of the next call to [`on_deadline`](Self::on_deadline). Ask again after every other call.
    #[must_use]
    pub fn next_deadline(&self) -> Duration {
        match self.state {
            State::Leading { check_at, .. } => self.deadline.min(check_at),
            State::Waiting | State::Polling { .. } => self.deadline,
        }
    }

    /// Handles the deadline. `rank` is that of this node.
    #[must_use]
    pub fn on_deadline(&mut self, now: Duration, rank: Rank) -> Option<Advice> {
        if now < self.next_deadline() {
            return None;
        }
        if let State::Leading { .. } = self.state {
            return self.on_leader_deadline(now);
        }
        self.wait(now);
        if !self.config.pre_vote || self.config.is_quorum(0) {
            return Some(Advice::Campaign);
        }
        self.state = State::Polling { supporters: BTreeSet::new() };
        Some(Advice::Broadcast(Message::Poll(rank)))
    }

    /// Handles a message of another elector. `rank` is that of this node.
    #[must_use]
    pub fn on_message(&mut self, now: Duration, from: u64, message: Message, rank: Rank) -> Option<Advice> {
        match message {
            Message::Poll(theirs) => {
                (theirs >= rank && self.admits_candidates(now)).then_some(Advice::Reply(Message::Support))
            }
            Message::Support => {
                let State::Polling { supporters } = &mut self.state else { return None };
                supporters.insert(from);
                self.config.is_quorum(supporters.len()).then(|| {
                    self.wait(now);
                    Advice::Campaign
                })
            }
        }
    }

    /// Whether the core may see the request of a candidate. Otherwise the host drops it.
    #[must_use]
    pub fn admits_candidates(&self, now: Duration) -> bool {
        let knows_leader = matches!(self.state, State::Leading { .. }) || now < self.leader_alive_until;
        !(self.config.check_quorum && knows_leader)
    }

    /// Notes that the core leads.
    pub fn lead(&mut self, now: Duration) {
        if !matches!(self.state, State::Leading { .. }) {
            let check_at = now + self.config.timeout_min;
            self.state = State::Leading { answered: BTreeSet::new(), check_at, stall: None };
            self.deadline = now + self.config.heartbeat_interval;
        }
    }

    /// Notes that the core is a follower or a candidate in this ballot or epoch.
    ///
    /// Only a deposed leader gets a new deadline. Otherwise a candidate that cannot win would delay all others, epoch after epoch.
    pub fn follow(&mut self, now: Duration, epoch: u64) {
        self.timeout = self.config.timeout(epoch);
        match self.state {
            State::Leading { .. } => self.wait(now),
            State::Waiting | State::Polling { .. } => self.state = State::Waiting,
        }
    }

    /// Notes that the core has voted for a candidate, which may be the core itself. The candidate gets one timeout to win.
    pub fn voted(&mut self, now: Duration) {
        self.wait(now);
    }

    /// Notes that the core has heard its leader.
    pub fn heard_leader(&mut self, now: Duration) {
        self.leader_alive_until = now + self.config.timeout_min;
        self.wait(now);
    }

    /// Notes that the core has heard one of its followers.
    pub fn heard_follower(&mut self, follower: u64) {
        if let State::Leading { answered, .. } = &mut self.state {
            answered.insert(follower);
        }
    }

    /// Notes the write for which the core's committed entries wait, if there is one. Call it before each [`on_deadline`](Self::on_deadline).
    ///
    /// A leader resigns if one write holds it back for the shortest timeout. Its heartbeats would prevent an election, and it can answer
    /// no client.
    pub fn awaits_write(&mut self, now: Duration, write: Option<u64>) {
        if let State::Leading { stall, .. } = &mut self.state
            && stall.map(|stall| stall.write) != write
        {
            let deadline = now + self.config.timeout_min;
            *stall = write.map(|write| Stall { write, deadline });
        }
    }

    fn on_leader_deadline(&mut self, now: Duration) -> Option<Advice> {
        if matches!(self.state, State::Leading { stall: Some(stall), .. } if now >= stall.deadline) {
            self.wait(now);
            return Some(Advice::Resign);
        }
        if let State::Leading { answered, check_at, .. } = &mut self.state
            && now >= *check_at
        {
            if self.config.check_quorum && !self.config.is_quorum(answered.len()) {
                self.wait(now);
                return Some(Advice::Resign);
            }
            answered.clear();
            *check_at = now + self.config.timeout_min;
        }
        (now >= self.deadline).then(|| {
            self.deadline = now + self.config.heartbeat_interval;
            Advice::Heartbeat
        })
    }

    fn wait(&mut self, now: Duration) {
        self.state = State::Waiting;
        self.deadline = now + self.timeout;
    }
}
