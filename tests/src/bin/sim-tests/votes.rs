//! The scenario `votes`, a two-phase commit whose coordinator counts a late vote for its current transaction.
//!
//! `CALM` is the number of transactions that come first and need no votes.

use std::collections::{BTreeMap, BTreeSet};
use std::env;
use std::process::ExitCode;
use std::time::Duration;

use sim::{Checker, Fact, Faults, Flaw, Io, Judgement, NodeId, Observed, Payload, Process, Protocol};
use sim::{Refusal, Time};

/// In many seeds a round trip takes longer.
const TIMEOUT: Duration = Duration::from_millis(4);

#[expect(clippy::disallowed_methods, reason = "the variable stands for a change of the code")]
pub(super) fn main() -> ExitCode {
    let calm = env::var("CALM").map_or(0, |count| count.parse().expect("a number"));
    let scenario = campaign::scenario::<Site>("votes").nodes(3..=3).knob("calm", calm..=calm);
    let scenario = scenario.faults(Faults::none()).checker("atomic", Atomic::default());
    campaign::cli::main("votes", &[scenario.build()], env::args_os().skip(1))
}

struct Commit;

impl Protocol for Commit {
    type Message = Message;
    type Fact = Decided;
    type Operation = ();
    type Reply = ();
}

#[derive(Clone, Debug, Hash)]
enum Message {
    Prepare(u64),
    Vote(u64, bool),
    Decision(u64, bool),
}

impl Payload for Message {}

#[derive(Clone, Debug, Hash)]
struct Decided(u64, bool);

impl Fact for Decided {
    fn label(&self) -> &'static str {
        "decided"
    }
}

struct Site {
    transaction: u64,
    votes: Option<BTreeSet<NodeId>>,
    /// Only the coordinator has one.
    deadline: Option<Time>,
}

impl Process for Site {
    type Protocol = Commit;

    fn boot(io: &mut Io<'_, Commit>) -> Result<Site, Refusal> {
        Ok(Site { transaction: 0, votes: None, deadline: (io.id() == io.nodes()[0]).then_some(Time::ZERO) })
    }

    fn on_deadline(&mut self, io: &mut Io<'_, Commit>) {
        (self.transaction, self.deadline) = (self.transaction + 1, Some(io.now() + TIMEOUT));
        if self.transaction <= io.knob("calm") {
            return broadcast(&Message::Decision(self.transaction, false), io);
        }
        self.votes = Some(BTreeSet::new());
        broadcast(&Message::Prepare(self.transaction), io);
    }

    fn on_message(&mut self, from: NodeId, message: Message, io: &mut Io<'_, Commit>) {
        match (message, &mut self.votes) {
            (Message::Prepare(transaction), _) => {
                let is_willing = transaction % 2 == 1 || io.id() != io.nodes()[2];
                if !is_willing {
                    io.fact(Decided(transaction, false));
                }
                io.send(from, Message::Vote(transaction, is_willing));
            }
            (Message::Vote(_, is_willing), Some(votes)) => {
                votes.insert(from);
                if !is_willing || votes.len() == 2 {
                    self.votes = None;
                    broadcast(&Message::Decision(self.transaction, is_willing), io);
                }
            }
            (Message::Vote(..), None) => {}
            (Message::Decision(transaction, commits), _) => io.fact(Decided(transaction, commits)),
        }
    }

    fn next_deadline(&self) -> Option<Time> {
        self.deadline
    }
}

fn broadcast(message: &Message, io: &mut Io<'_, Commit>) {
    (1..3).for_each(|index| io.send(io.nodes()[index], message.clone()));
}

/// Its evidence is only the last step, which is not one of the coordinator.
#[derive(Clone, Default)]
struct Atomic(BTreeMap<u64, bool>);

impl Checker<Commit> for Atomic {
    fn observe(&mut self, observed: &Observed<'_, Commit>) -> Judgement {
        let Some(&Decided(transaction, commits)) = observed.fact() else { return Judgement::Irrelevant };
        Judgement::holds_if(*self.0.entry(transaction).or_insert(commits) == commits, || Flaw {
            explanation: format!("transaction {transaction} is both committed and aborted"),
            witnesses: Vec::new(),
        })
    }
}
