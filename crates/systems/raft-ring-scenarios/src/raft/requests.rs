//! Scenario `raft/requests`: in a healthy cluster, each kind of request succeeds at its first try.
//!
//! In the other scenarios, clients retry and nobody waits for a transfer, so a core could lose requests unnoticed. Here the only fault is
//! a duplicated message, which excuses nothing. No node crashes, so writes are durable at once.

use std::time::Duration;

use campaign::Scenario;
use raft::{Body, Config, Effect, Effects, Index, Input, Members, Outcome, Raft, Recovered, RequestId};
use sim::{
    Actor, ActorIo, CallReply, Caller, Checker, Event, Fact, FaultKind, Faults, Flaw, Judgement, NoFact, NodeId,
    Observed, OperationId, Plain, Protocol, Statement, sample,
};

use super::settings::{raft_id, sim_id};

const HEARTBEAT: Duration = Duration::from_millis(100);
/// Time for ten elections. One fails only if two timeouts are within a round trip.
const FIRST_ELECTION: Duration = Duration::from_secs(5);
/// The number of reads that overlap.
const READS: u32 = 3;
/// No node has this id.
const STRANGER: raft::NodeId = raft::NodeId(1_000);

/// Returns the scenario `raft/requests`.
pub fn scenario() -> Scenario {
    campaign::scenario::<Node>("raft/requests")
        .about(
            "a healthy Raft cluster: proposals, reads, transfers, changes and compactions succeed at their first try",
        )
        .nodes(2..=4)
        .add_callers::<Operator>(1..=1)
        .operations(20..=20)
        .latency(Duration::from_micros(100)..=Duration::from_millis(1))
        .safety(2 * FIRST_ELECTION..=2 * FIRST_ELECTION)
        .faults(Faults::none().with(FaultKind::Duplication))
        .goals(&["proposed", "read", "transferred", "changed", "stranger_refused", "compacted"])
        .call_checker::<Operator>("first_try", FirstTry)
        .each_fact("committed_prefix_matches", committed_prefix_matches)
        .each_fact("timeouts_differ", timeouts_differ)
        .build()
}

/// A request of the operator. The numbers choose among the nodes that fit.
#[derive(Clone, Copy, Debug, Hash)]
enum Request {
    Propose,
    Read,
    Transfer(u8),
    /// Makes a voter a learner, or a learner a voter.
    Change(u8),
    /// The leader must refuse a voter that has never answered.
    AddStranger,
    Compact,
}

#[derive(Clone, Copy, Debug, Hash, PartialEq)]
enum Reply {
    Done,
    Unexpected(Outcome),
    TimedOut,
}

impl CallReply for Reply {
    fn is_answer(&self) -> bool {
        *self == Reply::Done
    }
}

#[derive(Clone, Debug)]
enum Message {
    Peer(raft::Message),
    Request(OperationId, Request),
    Reply(OperationId, Reply),
}

#[derive(Clone, Debug, Hash, PartialEq)]
enum Seen {
    FirstTimeout(Duration),
    /// The node has rejected an append of its present term.
    Rejected {
        previous: Index,
        commit: Index,
    },
}

impl Fact for Seen {}

/// The leader has each committed entry, even one that the follower has compacted.
fn committed_prefix_matches(new: &Statement<Seen>, _: &[Statement<Seen>]) -> bool {
    !matches!(new.fact, Seen::Rejected { previous, commit } if previous <= commit)
}

/// Nodes with equal timeouts split their votes. Two can draw the same nanosecond in a long campaign, but three cannot.
fn timeouts_differ(new: &Statement<Seen>, earlier: &[Statement<Seen>]) -> bool {
    !matches!(new.fact, Seen::FirstTimeout(_)) || earlier.iter().filter(|old| old.fact == new.fact).count() < 2
}

#[derive(Clone)]
struct FirstTry;

impl Checker<Operator> for FirstTry {
    fn observe(&mut self, observed: &Observed<'_, Operator>) -> Judgement {
        let Event::Responded { id, reply } = observed.what else { return Judgement::Irrelevant };
        Judgement::holds_if(reply.is_answer(), || Flaw {
            explanation: format!("request {id} failed in a healthy cluster: {reply:?}"),
            witnesses: vec![observed.witness(id.number())],
        })
    }
}

/// What the present request waits for.
#[derive(Clone, Copy)]
enum Awaited {
    Outcome,
    Reads(u32),
    Applied(Index),
    Leader(raft::NodeId),
    Nothing,
}

struct Node {
    raft: Raft,
    /// The ordinal of the last request. The network duplicates requests too.
    seen: Option<u32>,
    open: Option<(OperationId, Request)>,
    awaited: Awaited,
}

impl Actor for Node {
    type Message = Message;
    type Fact = Seen;

    fn boot(io: &mut ActorIo<'_, Self>) -> Node {
        let config = Config {
            election_timeout_min: 2 * HEARTBEAT,
            election_timeout_max: 5 * HEARTBEAT,
            heartbeat_interval: HEARTBEAT,
            trailing_entries: 0,
            seed: io.as_ref().seed(),
            ..Config::new(raft_id(io.id()), 1, io.nodes().iter().copied().map(raft_id))
        };
        let raft = Raft::new(Duration::ZERO, config, Recovered::default()).expect("the settings are valid");
        let timeout = raft.next_deadline().expect("a voter waits for an election");
        io.fact(Seen::FirstTimeout(timeout));
        io.set_timer(timeout);
        Node { raft, seen: None, open: None, awaited: Awaited::Nothing }
    }

    fn on_message(&mut self, from: NodeId, message: Message, io: &mut ActorIo<'_, Self>) {
        match message {
            Message::Peer(message) => self.step(Input::Message { from: raft_id(from), message }, io),
            Message::Request(id, request) if self.seen < Some(id.ordinal) => {
                self.seen = Some(id.ordinal);
                let needs_leader = !matches!(request, Request::Read | Request::Compact);
                match self.raft.leader().filter(|leader| needs_leader && *leader != self.raft.id()) {
                    Some(leader) => io.send(sim_id(leader), message),
                    None => self.begin(id, request, io),
                }
            }
            Message::Request(..) | Message::Reply(..) => {}
        }
    }

    fn on_timer(&mut self, io: &mut ActorIo<'_, Self>) {
        self.step(Input::Deadline, io);
    }
}

impl Node {
    fn begin(&mut self, id: OperationId, request: Request, io: &mut ActorIo<'_, Self>) {
        let Some(input) = self.input(request) else { return io.send(id.client, Message::Reply(id, Reply::Done)) };
        let (awaited, count) =
            if let Request::Read = request { (Awaited::Reads(READS), READS) } else { (Awaited::Outcome, 1) };
        (self.open, self.awaited) = (Some((id, request)), awaited);
        for _ in 0..count {
            self.step(input.clone(), io);
        }
    }

    /// Returns nothing if there is no other voter to take over, or no entry to compact.
    fn input(&self, asked: Request) -> Option<Input> {
        let (request, voters, learners) = (RequestId(0), self.raft.members().voters(), self.raft.members().learners());
        let other = |nodes: &[raft::NodeId], choice: u8| {
            nodes.iter().copied().filter(|node| *node != self.raft.id()).cycle().nth(choice.into())
        };
        let change = |voters, learners| Input::Change {
            request,
            members: Members::new(voters, learners).expect("the leader stays a voter"),
        };
        Some(match asked {
            Request::Propose => Input::Propose { request, command: [].into() },
            Request::Read => Input::Read { request },
            Request::Transfer(choice) => Input::Transfer { request, to: other(voters, choice)? },
            Request::Change(choice) => {
                let all = [voters, learners].concat();
                let changed = other(&all, choice)?;
                let (voters, learners) = all.into_iter().partition(|node| voters.contains(node) != (*node == changed));
                change(voters, learners)
            }
            Request::AddStranger => change([voters, &[STRANGER]].concat(), learners.to_vec()),
            Request::Compact => {
                let (index, compacted) = (self.raft.applied_index(), self.raft.snapshot().map(|it| it.last.index));
                (compacted != Some(index)).then(|| Input::Compact { request, index, state: [].into() })?
            }
        })
    }

    fn step(&mut self, input: Input, io: &mut ActorIo<'_, Self>) {
        let is_of_term = matches!(&input, Input::Message { message, .. } if message.term == self.raft.term());
        let (now, mut effects, mut next) = (io.now().as_duration(), Effects::new(), Some(input));
        while let Some(input) = next {
            self.raft.step(now, input, &mut effects);
            let (persist, others) = effects.drain();
            next = persist.map(|persist| Input::Persisted { write: persist.write });
            for effect in others {
                match (effect, &mut self.awaited) {
                    (Effect::Send { to, message, .. }, _) => {
                        if let (Body::AppendRejected { previous, .. }, true) = (&message.body, is_of_term) {
                            io.fact(Seen::Rejected { previous: *previous, commit: self.raft.commit_index() });
                        }
                        io.send(sim_id(to), Message::Peer(message));
                    }
                    (Effect::Read { .. }, Awaited::Reads(left)) => *left -= 1,
                    (Effect::Reply { outcome, .. }, _) => self.take_outcome(outcome, io),
                    _ => {}
                }
            }
        }
        self.reply_if_done(io);
        match self.raft.next_deadline() {
            Some(deadline) => io.set_timer(deadline.saturating_sub(now)),
            None => io.cancel_timer(),
        }
    }

    fn take_outcome(&mut self, outcome: Outcome, io: &mut ActorIo<'_, Self>) {
        let Some((id, request)) = self.open else { return };
        self.awaited = match (request, outcome) {
            (Request::Propose | Request::Change(_), Outcome::Appended { index, .. }) => Awaited::Applied(index),
            (Request::Transfer(_), Outcome::Transferring { to }) => Awaited::Leader(to),
            (Request::AddStranger, Outcome::Lagging { node: STRANGER }) | (Request::Compact, Outcome::Compacted) => {
                Awaited::Nothing
            }
            _ => {
                self.open = None;
                return io.send(id.client, Message::Reply(id, Reply::Unexpected(outcome)));
            }
        };
    }

    fn reply_if_done(&mut self, io: &mut ActorIo<'_, Self>) {
        let is_done = match self.awaited {
            Awaited::Outcome => false,
            Awaited::Reads(left) => left == 0,
            Awaited::Applied(index) => self.raft.applied_index() >= index,
            Awaited::Leader(target) => self.raft.leader() == Some(target),
            Awaited::Nothing => true,
        };
        let Some((id, request)) = self.open.take_if(|_| is_done) else { return };
        io.reached(match request {
            Request::Propose => "proposed",
            Request::Read => "read",
            Request::Transfer(_) => "transferred",
            Request::Change(_) => "changed",
            Request::AddStranger => "stranger_refused",
            Request::Compact => "compacted",
        });
        io.send(id.client, Message::Reply(id, Reply::Done));
    }
}

/// Makes one request at a time, and repeats none.
struct Operator(Option<OperationId>);

impl Protocol for Operator {
    type Message = Plain<()>;
    type Fact = NoFact;
    type Operation = Request;
    type Reply = Reply;
}

impl Actor for Operator {
    type Message = Message;
    type Fact = Seen;

    fn boot(_: &mut ActorIo<'_, Self>) -> Operator {
        Operator(None)
    }

    fn on_message(&mut self, _: NodeId, message: Message, io: &mut ActorIo<'_, Self>) {
        if let Message::Reply(id, reply) = message {
            io.respond(id, reply);
        }
    }

    fn on_timer(&mut self, io: &mut ActorIo<'_, Self>) {
        io.respond(self.0.expect("a call has set the timer"), Reply::TimedOut);
    }
}

impl Caller for Operator {
    type Calls = Operator;

    fn on_call(&mut self, id: OperationId, io: &mut ActorIo<'_, Self>) -> Request {
        use Request::{AddStranger, Change, Compact, Propose, Read, Transfer};
        let choice = sample::below(io.draw("choice"), 6) as u8;
        let requests = [Propose, Read, Transfer(choice), Change(choice), AddStranger, Compact];
        let request = requests[sample::below(io.draw("request"), requests.len() as u64) as usize];
        let node = adapters::any_node(io.draw("node"), io.as_ref());
        io.send(node, Message::Request(id, request));
        io.set_timer(2 * HEARTBEAT);
        self.0 = Some(id);
        request
    }

    /// Within two heartbeats, each node learns of the last request.
    fn pause(&mut self, _: &mut ActorIo<'_, Self>) -> Duration {
        if self.0.is_none() { FIRST_ELECTION } else { 2 * HEARTBEAT }
    }
}
