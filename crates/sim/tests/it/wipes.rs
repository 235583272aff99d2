//! A wiped machine returns with a new identity. A process must store its identity on disk, and not use the name of its
//! node.
//!
//! The members store a register, and any majority of them suffices. One client writes and reads it. Each member draws a
//! random identity when its disk is empty, and the client knows the members by these identities. With node names as
//! identities, a wiped member would still count as the old one, and would report that nothing was written.

use std::collections::BTreeMap;
use std::time::Duration;

use effort::effort;
use sim::{
    Checker, DiskError, End, Event, Expansion, FaultKind, Faults, Flaw, Hex, Io, Judgement, Liveness, LivenessProperty,
    NodeId, Observed, Outcome, Payload, PlanEvent, Process, Property, Protocol, Refusal, Request, Spec, StaticMajority,
    System, Time, Types,
};

use crate::rig::run;

struct Register;

impl Protocol for Register {
    type Message = Message;
    type Fact = Seen;
    type Operation = ();
    type Reply = ();
}

type Identity = u64;

#[derive(Clone, Copy, Debug, Hash)]
enum Message {
    Identify,
    Store {
        round: u64,
        value: u64,
    },
    Load {
        round: u64,
    },
    /// The state of a member. The answer to round 0 is only about its identity.
    Holds {
        identity: Identity,
        round: u64,
        value: u64,
    },
}

impl Payload for Message {}

/// A fact from the client.
#[derive(Clone, Copy, Debug, Hash)]
enum Seen {
    /// The client knows the identities of all members.
    Grouped,
    /// A majority stores the value.
    Written(u64),
    /// The latest value of a majority.
    Read(u64),
}

impl sim::Fact for Seen {
    fn label(&self) -> &'static str {
        match self {
            Seen::Grouped => "grouped",
            Seen::Written(_) => "written",
            Seen::Read(_) => "read",
        }
    }
}

/// A member. Its disk holds its identity, followed by the value.
struct Member<const DRAWN: bool> {
    identity: Identity,
    value: u64,
    disk: sim::File,
    /// The last request that must be durable before the next answer.
    last: Option<Request>,
}

impl<const DRAWN: bool> Process for Member<DRAWN> {
    type Protocol = Register;

    fn boot(io: &mut Io<'_, Register>) -> Result<Self, Refusal> {
        let word = |at: usize| io.surviving("member").get(at..at + 8).map_or(0, word);
        let (found, value) = (word(0), word(8));
        io.sync_surviving();
        let disk = io.open("member");
        let mut member = Member { identity: found, value, disk, last: None };
        if found == 0 {
            // Each boot draws another identity. So an identity that was never stored belongs to no later boot.
            member.identity = if DRAWN { io.draw("identity") | 1 } else { u64::from(io.id().number()) };
            io.write(disk, 0, &member.identity.to_le_bytes());
            io.sync(disk);
            member.last = Some(io.sync_directory());
        }
        Ok(member)
    }

    fn on_message(&mut self, from: NodeId, message: Message, io: &mut Io<'_, Register>) {
        let round = match message {
            Message::Identify => 0,
            Message::Load { round } => round,
            Message::Store { round, value } => {
                if value > self.value {
                    self.value = value;
                    io.write(self.disk, 8, &value.to_le_bytes());
                    self.last = Some(io.sync(self.disk));
                }
                round
            }
            Message::Holds { .. } => return,
        };
        let holds = Message::Holds { identity: self.identity, round, value: self.value };
        io.send_after(self.last, from, holds);
    }

    fn on_deadline(&mut self, _: &mut Io<'_, Register>) {}

    fn next_deadline(&self) -> Option<Time> {
        None
    }

    fn on_disk(&mut self, _: Request, result: Result<(), DiskError>, _: &mut Io<'_, Register>) {
        result.expect("no request fails here");
    }
}

fn word(bytes: &[u8]) -> u64 {
    u64::from_le_bytes(bytes.try_into().expect("eight bytes"))
}

/// Learns the identity of each node first. These are the members from then on. Then writes 1, reads for a while, writes
/// 2, and so on. Does not send a value again after a majority has it. So a wipe matters as long as another member lacks
/// the value.
struct Client {
    members: BTreeMap<NodeId, Identity>,
    round: u64,
    answers: BTreeMap<Identity, u64>,
    asks_at: Time,
}

impl Client {
    fn ask(&self, io: &mut Io<'_, Register>) {
        let round = self.round;
        let message = match writes(round) {
            _ if round == 0 => Message::Identify,
            Some(value) => Message::Store { round, value },
            None => Message::Load { round },
        };
        for node in io.nodes().to_vec() {
            io.send(node, message);
        }
    }
}

/// Returns the value of a writing round. Most rounds read.
fn writes(round: u64) -> Option<u64> {
    (round % 16 == 1).then_some(round / 16 + 1)
}

impl Process for Client {
    type Protocol = Register;

    fn boot(io: &mut Io<'_, Register>) -> Result<Self, Refusal> {
        let client = Client { members: BTreeMap::new(), round: 0, answers: BTreeMap::new(), asks_at: io.now() };
        Ok(client)
    }

    fn on_message(&mut self, from: NodeId, message: Message, io: &mut Io<'_, Register>) {
        let Message::Holds { identity, round, value } = message else { return };
        if self.round == 0 {
            self.members.entry(from).or_insert(identity);
            if self.members.len() == io.nodes().len() {
                self.round = 1;
                io.fact(Seen::Grouped);
            }
            return;
        }
        if round != self.round || !self.members.values().any(|member| *member == identity) {
            return;
        }
        self.answers.insert(identity, value);
        if self.answers.len() > self.members.len() / 2 {
            let latest = self.answers.values().copied().max().expect("an answer");
            io.fact(writes(round).map_or(Seen::Read(latest), Seen::Written));
            self.answers.clear();
            self.round += 1;
        }
    }

    fn on_deadline(&mut self, io: &mut Io<'_, Register>) {
        self.ask(io);
        self.asks_at = io.now() + Duration::from_millis(20);
    }

    fn next_deadline(&self) -> Option<Time> {
        Some(self.asks_at)
    }
}

/// Fails if a read misses a written value.
#[derive(Clone, Default)]
struct Reads(u64);

impl Checker<Register> for Reads {
    fn observe(&mut self, observed: &Observed<'_, Register>) -> Judgement {
        match observed.fact() {
            Some(Seen::Written(value)) => self.0 = *value,
            Some(Seen::Read(value)) => {
                return Judgement::holds_if(*value >= self.0, || Flaw {
                    explanation: format!("{} was written, but {value} was read", self.0),
                    witnesses: vec![observed.witness(0)],
                });
            }
            Some(Seen::Grouped) | None => {}
        }
        Judgement::Irrelevant
    }
}

/// Requires a read after the heal, if the client knew all members by then. Otherwise a node outside the core may never
/// report its identity.
#[derive(Clone, Default)]
struct ReadAgain {
    is_grouped: bool,
    is_read: bool,
}

impl Liveness<Register> for ReadAgain {
    fn observe(&mut self, observed: &Observed<'_, Register>) {
        match observed.what {
            Event::Plan(PlanEvent::Healed { .. }) => self.is_read = !self.is_grouped,
            Event::Fact(Seen::Grouped) => self.is_grouped = true,
            Event::Fact(Seen::Read(_)) => self.is_read = true,
            _ => {}
        }
    }

    fn met(&self) -> bool {
        self.is_read
    }

    fn missing(&self) -> String {
        "nothing was read".into()
    }
}

type Checked = (Property<Reads>, LivenessProperty<ReadAgain>);

/// Returns a system of members with drawn identities, or with node numbers as identities.
fn members<const DRAWN: bool>() -> System<(Member<DRAWN>, Client, Checked, StaticMajority)> {
    // Eight bytes have no checksum, so a torn write would change the value.
    let faults = Faults::swarm().with(FaultKind::Wipe).without(FaultKind::TornWrite);
    let again = LivenessProperty::new("progress", Duration::from_secs(10), ReadAgain::default());
    System {
        spec: Spec { clients: 1..=1, faults, ..Spec::new("register") },
        checks: (Property::new("reads", Reads::default()), again),
        survival: StaticMajority,
    }
}

const SEEDS: u64 = 1_000;

fn outcomes(system: &System<impl Types>, seeds: u64) -> Vec<Outcome> {
    (0..seeds).map(|seed| run(system, &system.spec.expand(Hex(seed), &Expansion::default()))).collect()
}

#[test]
fn new_identity_after_a_wipe_costs_only_one_member() {
    let seeds = effort(200, SEEDS);
    let outcomes = outcomes(&members::<true>(), seeds);
    let wiped: u64 = outcomes.iter().map(|outcome| outcome.faults[&FaultKind::Wipe].fired).sum();
    let read: u64 = outcomes.iter().filter_map(|outcome| outcome.counts.get("read")).sum();
    for (seed, outcome) in outcomes.iter().enumerate() {
        assert_eq!(outcome.end, End::Passed, "seed {seed}: {:?}", outcome.violation());
    }
    assert!(wiped > seeds / 4 && read > 10 * seeds, "{wiped} wiped, {read} read");
}

#[test]
fn old_identity_after_a_wipe_loses_written_values() {
    let outcomes = outcomes(&members::<false>(), SEEDS);
    let shown: Vec<&str> =
        outcomes.iter().filter_map(|outcome| outcome.violation()).map(|it| it.signature.as_str()).collect();
    assert!(shown.iter().all(|signature| *signature == "register::reads"), "{shown:?}");
    assert!(shown.len() > 3, "{} of {SEEDS} seeds", shown.len());
}

#[test]
fn old_identity_is_harmless_without_wipes() {
    let system = members::<false>();
    let expansion = Expansion { without: vec![FaultKind::Wipe] };
    for seed in 0..effort(200, SEEDS) {
        let outcome = run(&system, &system.spec.expand(Hex(seed), &expansion));
        assert_eq!(outcome.end, End::Passed, "seed {seed}: {:?}", outcome.violation());
    }
}
