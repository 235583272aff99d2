//! Violations in the histories of clients. Each operation changes the times of the later ones, so the shrinker cannot
//! remove them as freely as faults.

use std::collections::BTreeMap;
use std::time::Duration;

use adapters::{Next, Pending, Workload};
use campaign::Scenario;
use shrink::{Shrinker, Shrunk};
use sim::{
    AllReturn, Case, Checker, Event, Expansion, FaultKind, Faults, File, Flaw, Hex, Io, Judgement, NoFact, NodeId,
    Observed, OperationId, Outcome, Payload, Process, Protocol, Refusal, RunOptions, Time, Witness, mix, sample,
};

/// Counters on one server.
struct Counters;

impl Protocol for Counters {
    type Message = Message;
    type Fact = NoFact;
    type Operation = Operation;
    type Reply = u64;
}

#[derive(Clone, Copy, Debug, Hash)]
enum Operation {
    /// Adds one to a counter.
    Add { counter: u64 },
    /// Reads a counter.
    Get { counter: u64 },
}

#[derive(Clone, Debug, Hash)]
enum Message {
    Ask(u32, Operation),
    Answer(u32, u64),
}

impl Payload for Message {}

/// The server. The bug: it answers before the new count is durable, so a crash can take it back.
struct Server {
    disk: File,
    counts: BTreeMap<u64, u64>,
}

impl Process for Server {
    type Protocol = Counters;

    fn boot(io: &mut Io<'_, Counters>) -> Result<Server, Refusal> {
        let (counts, []) = io.surviving("counts").as_chunks() else { return Err(Refusal("half a count".into())) };
        let counts = (0..).zip(counts.iter().map(|count| u64::from_le_bytes(*count))).collect();
        let disk = io.open("counts");
        io.sync_directory();
        Ok(Server { disk, counts })
    }

    fn on_message(&mut self, from: NodeId, message: Message, io: &mut Io<'_, Counters>) {
        let Message::Ask(ordinal, operation) = message else { return };
        let (Operation::Add { counter } | Operation::Get { counter }) = operation;
        let count = self.counts.entry(counter).or_default();
        if let Operation::Add { .. } = operation {
            *count += 1;
            io.write(self.disk, counter * 8, &count.to_le_bytes());
            io.sync(self.disk);
        }
        io.send(from, Message::Answer(ordinal, *count));
    }

    fn on_deadline(&mut self, _: &mut Io<'_, Counters>) {}

    fn next_deadline(&self) -> Option<Time> {
        None
    }
}

#[derive(Default)]
struct Counting;

impl Workload for Counting {
    type Protocol = Counters;

    fn operation(id: OperationId, io: &Io<'_, Counters>) -> Operation {
        let counter = sample::below(io.operation_draw(id, "counter"), io.knob("counters"));
        match sample::below(io.operation_draw(id, "kind"), 2) {
            0 => Operation::Add { counter },
            _ => Operation::Get { counter },
        }
    }

    fn request(&mut self, id: OperationId, operation: &Operation) -> Message {
        Message::Ask(id.ordinal, *operation)
    }

    fn read(
        &mut self,
        _: NodeId,
        message: Message,
        _: Pending<'_, Operation>,
        _: &mut Io<'_, Counters>,
    ) -> Option<(u32, Next<u64>)> {
        let Message::Answer(ordinal, count) = message else { return None };
        Some((ordinal, Next::Done(count)))
    }
}

/// A read returns at least the highest count that was answered before it began.
#[derive(Clone, Default)]
struct NoStaleReads {
    /// The highest count in an answer, and the answer.
    answered: BTreeMap<u64, (u64, Witness)>,
    /// The open operations. Reads have the highest count at their beginning.
    open: BTreeMap<OperationId, (u64, Option<(u64, Witness)>)>,
}

impl Checker<Counters> for NoStaleReads {
    fn observe(&mut self, observed: &Observed<'_, Counters>) -> Judgement {
        match observed.what {
            Event::Invoked { id, operation: Operation::Add { counter } } => _ = self.open.insert(*id, (*counter, None)),
            Event::Invoked { id, operation: Operation::Get { counter } } => {
                self.open.insert(*id, (*counter, self.answered.get(counter).copied()));
            }
            Event::Responded { id, reply: count } => {
                let here = observed.witness(0);
                let (counter, before) = self.open.remove(id).expect("it was invoked");
                let highest = self.answered.entry(counter).or_insert((**count, here));
                if highest.0 < **count {
                    *highest = (**count, here);
                }
                let Some((known, there)) = before else { return Judgement::Irrelevant };
                return Judgement::holds_if(**count >= known, || Flaw {
                    explanation: format!(
                        "{} read {count}, but {} had got {known} at {}",
                        here.node, there.node, there.time
                    ),
                    witnesses: vec![there, here],
                });
            }
            _ => {}
        }
        Judgement::Irrelevant
    }
}

fn counters() -> Scenario {
    let faults = [FaultKind::Crash, FaultKind::UnsyncedLoss, FaultKind::Loss, FaultKind::Delay, FaultKind::Pause];
    campaign::scenario::<Server>("counters")
        .nodes(1..=1)
        .clients::<adapters::Client<Counting>>(4..=4)
        .operations(500..=500)
        .safety(Duration::from_secs(4)..=Duration::from_secs(8))
        .knob("counters", 2..=8)
        .knob("think_ms", 1..=10)
        .knob("client_timeout_ms", 50..=50)
        .faults(faults.into_iter().fold(Faults::none(), Faults::with))
        .survival(AllReturn)
        .checker("no_stale_reads", NoStaleReads::default())
        .build()
}

fn run(scenario: &Scenario, case: &Case) -> Outcome {
    scenario.run(case, &mut RunOptions { fates: true, ..RunOptions::default() }).expect("the case fits")
}

/// Shrinks a failing case, and returns the result.
fn shrink(scenario: &Scenario, case: &Case, first: &Outcome) -> Shrunk {
    let violation = first.violation().expect("the case fails");
    let mut shrinker = Shrinker::new(
        scenario.spec(),
        case,
        &violation.signature,
        violation.identity().as_str(),
        campaign::SHRINK_EVENTS_MAX,
    );
    while let Some(candidate) = shrinker.next_candidate() {
        let outcome = run(scenario, &candidate.case);
        shrinker.report(&candidate, Ok(outcome));
    }
    shrinker.shrunk().expect("it failed again")
}

#[test]
fn stale_read_late_in_a_long_history_shrinks_to_a_few_operations() {
    let scenario = counters();
    let is_late = |outcome: &Outcome| outcome.time > Time::from_duration(Duration::from_secs(2));
    let cases = (0..1000).map(|index| scenario.spec().expand(Hex(mix(1, index)), &Expansion::default()));
    let failing = cases.filter_map(|case| {
        let outcome = run(&scenario, &case);
        (outcome.violation().is_some() && is_late(&outcome)).then_some((case, outcome))
    });
    let mut operations: Vec<u32> =
        failing.take(5).map(|(case, outcome)| shrink(&scenario, &case, &outcome).to.operations).collect();
    operations.sort_unstable();
    assert!(operations.len() == 5 && operations[2] <= 10, "{operations:?}");
}
