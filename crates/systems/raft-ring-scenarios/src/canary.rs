//! `canary`: an election with a deliberate bug. Every campaign must find it.
//!
//! At the end of a term, a node asks the others for their votes in the next one. With a majority it is elected. Each
//! node has one vote in a term, and writes it to disk to remember it after a crash. The bug: it replies before the vote
//! is durable.
//!
//! ```text
//! io.write(self.disk, 0, &vote);
//! io.send(candidate, grant);                  // bug: the vote is perhaps only in the page cache
//!
//! io.write(self.disk, 0, &vote);
//! let synced = io.sync(self.disk);
//! io.send_after(synced, candidate, grant);    // correct: the vote is durable
//! ```
//!
//! A crashed voter may have forgotten its vote. If another candidate of the same term then asks, the node votes again,
//! and the term can have two leaders. Runs without a crash are correct.
//!
//! This file is also the smallest example of a complete scenario: vocabulary, process, checker, builder.

use std::collections::BTreeMap;
use std::fmt;
use std::time::Duration;

use campaign::Builder;
use sim::{
    Checker, Checks, Epoch, Fact, FaultKind, Faults, File, Flaw, Idle, Io, Judgement, NodeId, Observed, Payload,
    Process, Protocol, Refusal, Status, Time, Timers, Witness,
};

/// The vocabulary of the election.
pub struct Election;

impl Protocol for Election {
    type Message = Message;
    type Fact = Observation;
    type Operation = ();
    type Reply = ();
}

/// A message between nodes, with its term.
#[derive(Clone, Hash)]
pub enum Message {
    /// A candidate's request for a vote.
    Ask(u64),
    /// A granted vote.
    Grant(u64),
}

impl Payload for Message {}

/// Formats the message for traces.
impl fmt::Debug for Message {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Message::Ask(term) => write!(f, "asks for a vote, term {term}"),
            Message::Grant(term) => write!(f, "vote granted, term {term}"),
        }
    }
}

/// A fact about the reporting node, with its term.
#[derive(Clone, Hash)]
pub enum Observation {
    /// The node voted for this candidate.
    Voted(u64, NodeId),
    /// The node has a majority of the votes.
    Elected(u64),
}

impl Fact for Observation {
    fn label(&self) -> &'static str {
        match self {
            Observation::Voted(..) => "voted",
            Observation::Elected(_) => "elected",
        }
    }

    fn subject(&self) -> u64 {
        let (Observation::Voted(term, _) | Observation::Elected(term)) = self;
        *term
    }
}

/// Formats the fact for traces.
impl fmt::Debug for Observation {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Observation::Voted(term, candidate) => write!(f, "voted for {candidate} in term {term}"),
            Observation::Elected(term) => write!(f, "elected in term {term}"),
        }
    }
}

/// A node. It votes, and sometimes stands for election.
#[derive(Clone)]
pub struct Voter {
    disk: File,
    term: u64,
    voted_for: Option<NodeId>,
    /// The nodes with a vote for this one in this term, itself included. Empty if it is no candidate.
    votes: Vec<NodeId>,
    /// The votes that a candidate needs.
    majority: usize,
    timers: Timers<Timer>,
}

/// The purpose of a timer.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
enum Timer {
    /// Stand for election in the next term.
    Office,
    /// Ask again for the missing votes.
    Retry,
}

impl Process for Voter {
    type Protocol = Election;

    fn boot(io: &mut Io<'_, Election>) -> Result<Voter, Refusal> {
        let (term, voted_for) = decode(io.surviving("vote"))?;
        let disk = io.open("vote");
        io.sync_directory();
        let majority = io.nodes().len() / 2 + 1;
        let mut voter = Voter { disk, term, voted_for, votes: Vec::new(), majority, timers: Timers::default() };
        voter.await_office(io);
        Ok(voter)
    }

    fn on_message(&mut self, from: NodeId, message: Message, io: &mut Io<'_, Election>) {
        match message {
            Message::Ask(term) => {
                if term > self.term {
                    self.enter(term, io);
                }
                if term == self.term && self.voted_for.is_none_or(|candidate| candidate == from) {
                    self.vote(from, io);
                    // The bug: the vote is written, but it may not be durable yet.
                    io.send(from, Message::Grant(term));
                }
            }
            Message::Grant(term) if term == self.term && !self.votes.is_empty() => self.count(from, io),
            Message::Grant(_) => {}
        }
    }

    fn on_deadline(&mut self, io: &mut Io<'_, Election>) {
        while let Some(timer) = self.timers.pop_due(io.now()) {
            if timer == Timer::Office {
                self.enter(self.term + 1, io);
                self.votes.push(io.id());
                self.vote(io.id(), io);
            }
            self.ask(io);
        }
    }

    fn next_deadline(&self) -> Option<Time> {
        self.timers.next_deadline()
    }

    fn status(&self) -> Option<Status> {
        let text = self.voted_for.map_or("has not voted".into(), |candidate| format!("voted for {candidate}"));
        let leads = self.votes.len() >= self.majority;
        let epoch = if leads { Epoch::Leads(self.term) } else { Epoch::Follows(self.term) };
        Some(Status { text, epoch: Some(epoch) })
    }
}

impl Voter {
    fn count(&mut self, from: NodeId, io: &mut Io<'_, Election>) {
        if self.votes.contains(&from) {
            return;
        }
        self.votes.push(from);
        if self.votes.len() == self.majority {
            self.timers.cancel(&Timer::Retry);
            io.fact(Observation::Elected(self.term));
        }
    }

    /// Asks for the missing votes. A timer repeats this, because messages can be lost.
    fn ask(&mut self, io: &mut Io<'_, Election>) {
        for index in 0..io.nodes().len() {
            let peer = io.nodes()[index];
            if !self.votes.contains(&peer) {
                io.send(peer, Message::Ask(self.term));
            }
        }
        self.timers.set(Timer::Retry, io.now() + io.knob_ms("retry_ms"));
    }

    fn enter(&mut self, term: u64, io: &mut Io<'_, Election>) {
        self.term = term;
        self.voted_for = None;
        self.votes.clear();
        self.timers.cancel(&Timer::Retry);
        self.await_office(io);
    }

    fn vote(&mut self, candidate: NodeId, io: &mut Io<'_, Election>) {
        self.voted_for = Some(candidate);
        io.write(self.disk, 0, &encode(self.term, candidate));
        io.fact(Observation::Voted(self.term, candidate));
    }

    /// Sets the timer for the next election. The random delay lets one node start before the others in most terms.
    fn await_office(&mut self, io: &mut Io<'_, Election>) {
        let spread_us = sim::sample::below(io.draw("spread"), 1_000 * io.knob("spread_ms"));
        self.timers.set(Timer::Office, io.now() + io.knob_ms("office_ms") + Duration::from_micros(spread_us));
    }
}

/// Returns a vote as written to disk: the term and the candidate's number.
fn encode(term: u64, candidate: NodeId) -> [u8; 16] {
    (u128::from(term) << 64 | u128::from(candidate.number())).to_le_bytes()
}

fn decode(bytes: &[u8]) -> Result<(u64, Option<NodeId>), Refusal> {
    if bytes.is_empty() {
        return Ok((0, None));
    }
    let vote = bytes.try_into().map(u128::from_le_bytes);
    let vote = vote.map_err(|_| Refusal(format!("expected a vote of 16 bytes on disk, found {}", bytes.len())))?;
    Ok(((vote >> 64) as u64, Some(NodeId::node(vote as u16))))
}

/// A term has at most one elected node.
#[derive(Clone, Default)]
pub struct ElectionSafety {
    terms: BTreeMap<u64, Term>,
}

/// The facts about one term.
#[derive(Clone, Default)]
struct Term {
    elected: Option<Witness>,
    votes: Vec<(Witness, NodeId)>,
}

impl Checker<Election> for ElectionSafety {
    fn observe(&mut self, observed: &Observed<'_, Election>) -> Judgement {
        let Some(fact) = observed.fact() else { return Judgement::Irrelevant };
        let witness = observed.witness(fact.subject());
        let term = self.terms.entry(fact.subject()).or_default();
        match fact {
            Observation::Voted(_, candidate) => {
                term.votes.push((witness, *candidate));
                Judgement::Irrelevant
            }
            Observation::Elected(_) => {
                let first = *term.elected.get_or_insert(witness);
                Judgement::holds_if(first.node == witness.node, || term.flaw(first, witness))
            }
        }
    }
}

impl Term {
    fn flaw(&self, first: Witness, second: Witness) -> Flaw {
        let mut explanation = format!("{} and {} both lead term {}", first.node, second.node, first.subject);
        let mut witnesses = vec![first, second];
        let pairs = self.votes.iter().enumerate().flat_map(|(i, one)| self.votes[..i].iter().map(move |o| (o, one)));
        let mut given_twice = pairs.filter(|((once, one), (again, other))| once.node == again.node && one != other);
        if let Some(((once, one), (again, other))) = given_twice.next() {
            let (at, later) = (once.time, again.time);
            explanation += &format!(": {} voted for {one} at {at} and for {other} at {later}", once.node);
            witnesses.extend([*once, *again]);
        }
        Flaw { explanation, witnesses }
    }
}

/// The fault kinds of this scenario. New fault kinds of the engine are not added here. So results for the canary, such
/// as the number of seeds until a violation, stay comparable from commit to commit. A torn write would also damage the
/// vote itself, because it is overwritten in place and has no checksum.
const FAULTS: [FaultKind; 13] = [
    FaultKind::Loss,
    FaultKind::Delay,
    FaultKind::Duplication,
    FaultKind::Reordering,
    FaultKind::Partition,
    FaultKind::Crash,
    FaultKind::UnsyncedLoss,
    FaultKind::Pause,
    FaultKind::OneWayPartition,
    FaultKind::PartialPartition,
    FaultKind::ClockRate,
    FaultKind::WallJump,
    FaultKind::SessionReset,
];

/// Returns the scenario `canary`.
pub fn scenario() -> Builder<Voter, Idle<Election>, impl Checks<Election>> {
    scenario_on::<Voter>()
}

/// Returns `canary` with other nodes, such as a variation of [`Voter`].
pub fn scenario_on<N: Process<Protocol = Election>>() -> Builder<N, Idle<Election>, impl Checks<Election>> {
    campaign::scenario::<N>("canary")
        .about("an election whose voters answer before their vote is durable")
        .knob_octaves("office_ms", 50..=500)
        .knob_octaves("spread_ms", 2..=50)
        .knob_octaves("retry_ms", 10..=50)
        .faults(FAULTS.into_iter().fold(Faults::none(), Faults::with))
        .triggers(&["voted", "elected"])
        .goals(&["elected"])
        .checker("election_safety", ElectionSafety::default())
        .must_fail("canary::election_safety")
}

#[cfg(test)]
mod tests {
    use campaign::Scenario;
    use sim::{End, Expansion, FaultKind, Hex, Outcome, RunOptions, mix};

    use super::*;

    fn run(canary: &Scenario, seed: u64, expansion: &Expansion) -> Outcome {
        let case = canary.spec().expand(Hex(seed), expansion);
        canary.run(&case, &mut RunOptions::default()).expect("an expanded case fits its scenario")
    }

    #[test]
    fn every_base_finds_two_leaders_of_one_term_within_200_seeds() {
        let canary = scenario().build();
        for base in 1..=20 {
            let mut runs = (0..200).map(|index| run(&canary, mix(base, index), &Expansion::default()));
            let violation = runs.find_map(|outcome| outcome.violation().cloned());
            let violation = violation.unwrap_or_else(|| panic!("base {base}: no violation in 200 seeds"));
            assert_eq!(Some(&*violation.signature), canary.expected.must_fail);
            assert!(violation.message().contains(" voted for "), "{}", violation.message());
        }
    }

    #[test]
    fn runs_without_crashes_pass() {
        let calm = Expansion { without: vec![FaultKind::Crash] };
        let canary = scenario().build();
        for index in 0..1_000 {
            let outcome = run(&canary, mix(7, index), &calm);
            assert_eq!(outcome.end, End::Passed, "seed {index}");
        }
    }

    #[test]
    fn decode_accepts_an_encoded_vote_and_refuses_half_of_it() {
        let vote = encode(7, NodeId::node(3));
        assert_eq!(decode(&vote), Ok((7, Some(NodeId::node(3)))));
        assert_eq!(decode(&[]), Ok((0, None)));
        assert!(decode(&vote[..8]).is_err());
    }
}
