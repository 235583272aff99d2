//! A counter on disk. It must never count a number twice.

use std::collections::BTreeMap;
use std::time::Duration;

use squall::{
    AllReturn, Checker, Fact, FaultKind, File, Flaw, HealthCheck, Io, Judgement, NodeId, Observed, Payload, Process,
    Protocol, Refusal, Time,
};

struct Counting;

impl Protocol for Counting {
    type Message = Nothing;
    type Fact = Counted;
    type Operation = ();
    type Reply = ();
}

#[derive(Clone, Debug, Hash)]
struct Nothing;

impl Payload for Nothing {}

#[derive(Clone, Debug, Hash)]
struct Counted(u64);

impl Fact for Counted {
    fn label(&self) -> &'static str {
        "counted"
    }
}

struct Counter {
    file: File,
    count: u64,
    next: Time,
}

impl Process for Counter {
    type Protocol = Counting;

    fn boot(io: &mut Io<'_, Counting>) -> Result<Counter, Refusal> {
        io.sync_surviving();
        let count = io.surviving("count").try_into().map_or(0, u64::from_le_bytes);
        let file = io.open("count");
        io.sync_directory();
        Ok(Counter { file, count, next: io.now() })
    }

    fn on_message(&mut self, _: NodeId, _: Nothing, _: &mut Io<'_, Counting>) {}

    fn on_deadline(&mut self, io: &mut Io<'_, Counting>) {
        self.count += 1;
        self.next = io.now() + Duration::from_millis(10);
        io.write(self.file, 0, &self.count.to_le_bytes());
        let saved = io.sync(self.file);
        io.when_durable(saved, Counted(self.count));
    }

    fn next_deadline(&self) -> Option<Time> {
        Some(self.next)
    }
}

#[derive(Clone, Default)]
struct NeverTwice(BTreeMap<NodeId, u64>);

impl Checker<Counting> for NeverTwice {
    fn observe(&mut self, observed: &Observed<'_, Counting>) -> Judgement {
        let Some(Counted(count)) = observed.fact() else { return Judgement::Irrelevant };
        let last = self.0.insert(observed.node, *count).unwrap_or(0);
        Judgement::holds_if(last < *count, || Flaw {
            explanation: format!("{} counted {count} after {last}", observed.node),
            witnesses: vec![observed.witness(0)],
        })
    }
}

#[test]
fn counts_no_number_twice() {
    squall::scenario::<Counter>("counter")
        .nodes(1..=3)
        .without(FaultKind::TornWrite)
        .survival(AllReturn)
        .allow(HealthCheck::NothingHappened) // no messages
        .checker("never_twice", NeverTwice::default())
        .check();
}
