//! Sessions: each carries the streams between two processes, in order.

use super::LinkEnds;
use crate::vocabulary::Time;

/// All sessions of a run.
#[derive(Clone)]
pub(super) struct Sessions {
    processes: usize,
    /// By both ends: `[lower * processes + higher]`.
    sessions: Vec<Session>,
    /// The arrival of the last message over each link, `[from * processes + to]`. No later message arrives earlier.
    last_arrival: Vec<Time>,
    latency_max_ns: u64,
}

#[derive(Clone, Copy)]
struct Session {
    /// Counts beginnings and ends, so it is odd while the session is up.
    number: u32,
    /// The session does not begin before. An attempt from before the last session, say from a restart that a reset followed,
    /// would otherwise begin the next one before anybody has learned that the last one ended.
    not_before: Time,
}

impl Session {
    fn is_up(self) -> bool {
        self.number % 2 == 1
    }
}

impl Sessions {
    pub(super) fn new(processes: usize, latency_max_ns: u64) -> Sessions {
        let mut sessions = vec![Session { number: 0, not_before: Time::ZERO }; processes * processes];
        // Nothing ends the session of a process with itself.
        sessions.iter_mut().step_by(processes + 1).for_each(|own| own.number = 1);
        Sessions { processes, sessions, last_arrival: vec![Time::ZERO; processes * processes], latency_max_ns }
    }

    /// The time at which both processes learn of a change.
    pub(super) fn learned_at(&self, now: Time) -> Time {
        now.plus_nanos(self.latency_max_ns)
    }

    /// The time at which the next session begins if nothing is in its way from now on. Both ends learn of the last one's end before.
    pub(super) fn begins_at(&self, now: Time) -> Time {
        now.plus_nanos(self.latency_max_ns.saturating_mul(2))
    }

    /// The number of the session that messages of this link are sent in, if it is up.
    pub(super) fn current(&self, (from, to): LinkEnds) -> Option<u32> {
        let session = self.sessions[self.index(from, to)];
        session.is_up().then_some(session.number)
    }

    /// The latency of a message over this link that would take so long if none was before it.
    pub(super) fn in_order(&mut self, link: usize, now: Time, latency_ns: u64) -> u64 {
        // Nothing ends the session of a process with itself. So a late message of one life would delay those of the next.
        if link.is_multiple_of(self.processes + 1) {
            return latency_ns;
        }
        let last = &mut self.last_arrival[link];
        *last = now.plus_nanos(latency_ns).max(*last);
        last.as_nanos() - now.as_nanos()
    }

    /// Ends the session between two processes, if it is up. Returns the time at which both learn of that.
    pub(super) fn end(&mut self, now: Time, one: usize, other: usize) -> Option<Time> {
        let number = self.current((one, other)).filter(|_| one != other)? + 1;
        let (index, not_before) = (self.index(one, other), self.begins_at(now));
        self.sessions[index] = Session { number, not_before };
        Some(self.learned_at(now))
    }

    /// Begins a session between two processes, unless it is up or it is too early. Returns whether it begins.
    pub(super) fn begin(&mut self, now: Time, one: usize, other: usize) -> bool {
        let index = self.index(one, other);
        let session = &mut self.sessions[index];
        let begins = !session.is_up() && now >= session.not_before;
        if begins {
            session.number += 1;
            self.last_arrival[one * self.processes + other] = now;
            self.last_arrival[other * self.processes + one] = now;
        }
        begins
    }

    fn index(&self, one: usize, other: usize) -> usize {
        one.min(other) * self.processes + one.max(other)
    }
}
