//! The visits of a built-in client to each server of its URL. Its operations move on after an error, so they would hide a broken server.
//!
//! The warm-up learns which servers read and write. After the final operations they must do so again, unless they have traded roles.

use std::time::Duration;

use clients::{Duty, Server, Visit};
use sim::NodeId;

use super::roles;

/// The rounds of the warm-up. The first one gives a server time to find its role, and the others must agree.
const ROUNDS: u32 = 3;

/// The time between two rounds. After the heal it doubles.
const PAUSE: Duration = Duration::from_millis(250);

/// A server that has served nothing may still be starting. So the last two rounds repeat after this time.
const LATE_START: Duration = Duration::from_secs(5);

#[derive(Clone)]
pub(crate) struct DutyChecks {
    stops: Vec<DutyCheck>,
    /// The stop of the open or the last visit in this round.
    last: Option<usize>,
    /// The finished rounds of the warm-up, and later those since the heal.
    rounds: u32,
    pause_max: Duration,
}

/// One duty of one server.
#[derive(Clone)]
struct DutyCheck {
    node: NodeId,
    /// Such as `db2:6379`.
    server: String,
    duty: Duty,
    /// Its last successes in a row without faults.
    streak: u32,
    /// Whether it has had a success after the heal.
    serves: bool,
    failures: u32,
    last_failure: String,
}

pub(crate) enum NextDutyCheck {
    /// With the line for the client.
    Visit(String),
    Pause(Duration),
    End,
}

/// Returns the time that the warm-up may need for this many servers, if none answers.
pub(crate) fn time_to_learn(servers: usize, timeout: Duration) -> Duration {
    LATE_START + (2 * ROUNDS - 1) * (PAUSE + timeout * (servers * Duty::ALL.len()) as u32)
}

impl DutyChecks {
    pub(crate) fn new(servers: impl Iterator<Item = (NodeId, Server)>, pause_max: Duration) -> DutyChecks {
        let stops = servers.flat_map(|(node, server)| {
            Duty::ALL.map(|duty| {
                let (server, last_failure) = (server.to_string(), String::new());
                DutyCheck { node, server, duty, streak: 0, serves: false, failures: 0, last_failure }
            })
        });
        DutyChecks { stops: stops.collect(), last: None, rounds: 0, pause_max: pause_max.max(PAUSE) }
    }

    /// Takes the next turn of the warm-up.
    pub(crate) fn learn(&mut self, is_member: impl Fn(NodeId) -> bool) -> NextDutyCheck {
        let line = self.take(|_, stop| is_member(stop.node));
        let is_idle = |stops: &[DutyCheck]| is_member(stops[0].node) && !stops.iter().any(DutyCheck::has_served);
        match line {
            Some(line) => NextDutyCheck::Visit(line),
            None if self.rounds == ROUNDS && self.stops.chunks(Duty::ALL.len()).any(is_idle) => {
                NextDutyCheck::Pause(LATE_START)
            }
            None if self.rounds == ROUNDS || self.rounds == 2 * ROUNDS - 1 => NextDutyCheck::End,
            None => NextDutyCheck::Pause(PAUSE),
        }
    }

    /// Returns each server with the duties that it has served.
    pub(crate) fn end_learning(&mut self) -> Vec<(String, Vec<&'static str>)> {
        (self.last, self.rounds) = (None, 0);
        let duties =
            |stops: &[DutyCheck]| stops.iter().filter(|stop| stop.has_served()).map(|stop| stop.duty.name()).collect();
        self.stops.chunks(Duty::ALL.len()).map(|stops| (stops[0].server.clone(), duties(stops))).collect()
    }

    /// Takes the next turn after the heal. It looks for heirs only once a server has failed.
    pub(crate) fn judge(&mut self, healed: &[NodeId]) -> NextDutyCheck {
        let is_due = |visits: &DutyChecks, stop: &DutyCheck| {
            let is_open = healed.contains(&stop.node) && !stop.serves && !visits.is_done(stop.duty, healed);
            is_open && (stop.has_served() || visits.rounds > 0)
        };
        match self.take(is_due) {
            Some(line) => NextDutyCheck::Visit(line),
            None => {
                NextDutyCheck::Pause(PAUSE.saturating_mul(2u32.saturating_pow(self.rounds - 1)).min(self.pause_max))
            }
        }
    }

    /// Takes the result of the open visit.
    pub(crate) fn hear(&mut self, result: Result<(), &str>, is_healed: bool) {
        let Some(stop) = self.last.map(|last| &mut self.stops[last]) else { return };
        match (result, is_healed) {
            (Ok(()), false) => stop.streak += 1,
            (Err(_), false) => stop.streak = 0,
            (Ok(()), true) => stop.serves = true,
            (Err(text), true) => (stop.failures, stop.last_failure) = (stop.failures + 1, text.to_owned()),
        }
    }

    pub(crate) fn are_over(&self, healed: &[NodeId]) -> bool {
        Duty::ALL.into_iter().all(|duty| self.is_done(duty, healed))
    }

    /// Names the server that the run waits for, once it has failed.
    pub(crate) fn missing(&self, healed: &[NodeId]) -> Option<String> {
        let open = Duty::ALL.into_iter().rev().filter(|duty| !self.is_done(*duty, healed));
        let lacking = open.flat_map(|duty| self.lacking(duty, healed)).filter(|stop| stop.failures > 0);
        let DutyCheck { node, server, duty, failures, last_failure, .. } = lacking.max_by_key(|stop| stop.failures)?;
        let duty = duty.name();
        Some(format!(
            "{server} ({node}) served {duty} before the faults, but failed all {failures} tries (at last, {last_failure})"
        ))
    }

    /// Returns the line for the next stop of this round, or else ends the round.
    fn take(&mut self, is_due: impl Fn(&DutyChecks, &DutyCheck) -> bool) -> Option<String> {
        let first = self.last.map_or(0, |last| last + 1);
        self.last = (first..self.stops.len()).find(|index| is_due(self, &self.stops[*index]));
        self.rounds += u32::from(self.last.is_none());
        let DutyCheck { server, duty, .. } = &self.stops[self.last?];
        Some(Visit { duty: *duty, server }.to_string())
    }

    fn is_done(&self, duty: Duty, healed: &[NodeId]) -> bool {
        let heirs = self.stops.iter().filter(|stop| stop.duty == duty && !stop.has_served() && stop.serves);
        roles::are_filled(self.lacking(duty, healed).map(|stop| stop.node), heirs.map(|stop| stop.node))
    }

    fn lacking(&self, duty: Duty, healed: &[NodeId]) -> impl Iterator<Item = &DutyCheck> {
        let stops = self.stops.iter().filter(move |stop| stop.duty == duty && healed.contains(&stop.node));
        stops.filter(|stop| stop.has_served() && !stop.serves)
    }
}

impl DutyCheck {
    fn has_served(&self) -> bool {
        self.streak >= ROUNDS - 1
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_warm_up_waits_once_for_a_server_that_starts_late() {
        for (start_s, expected) in [(0, vec!["reads", "writes"]), (2, vec!["reads", "writes"]), (9, vec![])] {
            let server = Server { name: "db".into(), address: ([10, 0, 0, 1], 80).into() };
            let (mut visits, mut now) =
                (DutyChecks::new([(NodeId::node(1), server)].into_iter(), PAUSE), Duration::ZERO);
            loop {
                match visits.learn(|_| true) {
                    NextDutyCheck::Visit(_) => {
                        visits.hear(if now.as_secs() < start_s { Err("refused") } else { Ok(()) }, false)
                    }
                    NextDutyCheck::Pause(pause) => now += pause,
                    NextDutyCheck::End => break,
                }
            }
            assert_eq!(visits.end_learning(), [("db:80".to_owned(), expected)]);
        }
    }
}
