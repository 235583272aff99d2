//! Transactions of state machines: a database with snapshot isolation, under each level and workload.

use std::collections::{BTreeMap, VecDeque};
use std::time::Duration;

use adapters::{Client, Next, Pending, Workload};
use campaign::Scenario;
use oracle::Draw;
use oracle::isolation::{Access, Level, Reads, Transaction, Transactional};
use oracle::linearizability::Answer;
use shrink::Shrinker;
use sim::{
    Case, Expansion, Hex, Io, NoFact, NodeId, OperationId, Outcome, Payload, Process, Protocol, Refusal, RunOptions,
    Time, UNREAD,
};

struct Sql;

impl Protocol for Sql {
    type Message = Message;
    type Fact = NoFact;
    type Operation = Transaction;
    type Reply = Answer<Reads>;
}

impl Transactional for Sql {
    fn transaction(operation: &Transaction) -> Option<Transaction> {
        Some(operation.clone())
    }

    fn answer(reply: &Answer<Reads>) -> Answer<Reads> {
        reply.clone()
    }
}

/// Each with the ordinal of the transaction.
#[derive(Clone, Debug, Hash)]
enum Message {
    Run(u32, Transaction),
    Ran(u32, Answer<Reads>),
}

impl Payload for Message {}

type Data = BTreeMap<u64, Vec<u64>>;

/// A transaction reads the data of its beginning, and commits 5 ms later unless another one has written one of its keys.
#[derive(Default)]
struct Database {
    data: Data,
    running: VecDeque<(Time, OperationId, Transaction, Data)>,
    /// The next ordinal of each client. The network can repeat a request.
    next: BTreeMap<NodeId, u32>,
}

impl Process for Database {
    type Protocol = Sql;

    fn boot(_: &mut Io<'_, Sql>) -> Result<Database, Refusal> {
        Ok(Database::default())
    }

    fn on_message(&mut self, client: NodeId, message: Message, io: &mut Io<'_, Sql>) {
        let (Message::Run(ordinal, transaction), next) = (message, self.next.entry(client).or_default()) else {
            return;
        };
        if ordinal >= *next {
            *next = ordinal + 1;
            let commit = io.now() + Duration::from_millis(5);
            self.running.push_back((commit, OperationId { client, ordinal }, transaction, self.data.clone()));
        }
    }

    fn on_deadline(&mut self, io: &mut Io<'_, Sql>) {
        let Some((_, id, transaction, mut snapshot)) = self.running.pop_front() else { return };
        let mut writes = transaction.accesses.iter().filter(|access| !matches!(access, Access::Read { .. }));
        let answer = if writes.any(|write| snapshot.get(&write.key()) != self.data.get(&write.key())) {
            Answer::Rejected
        } else {
            transaction.apply(&mut self.data);
            Answer::Returned(transaction.apply(&mut snapshot))
        };
        io.send(id.client, Message::Ran(id.ordinal, answer));
    }

    fn next_deadline(&self) -> Option<Time> {
        self.running.front().map(|(commit, ..)| *commit)
    }
}

#[derive(Default)]
struct Transactions;

impl Workload for Transactions {
    type Protocol = Sql;

    fn operation(id: OperationId, io: &Io<'_, Sql>) -> Transaction {
        let draw = Draw::of(id, io);
        match io.knob("workload") {
            0 => Transaction::list_append(draw),
            1 => Transaction::registers(draw),
            _ => Transaction::new([Access::Append { key: 0, value: 7 }]),
        }
    }

    fn request(&mut self, id: OperationId, transaction: &Transaction) -> Message {
        Message::Run(id.ordinal, transaction.clone())
    }

    fn read(
        &mut self,
        _: NodeId,
        message: Message,
        _: Pending<'_, Transaction>,
        _: &mut Io<'_, Sql>,
    ) -> Option<(u32, Next<Answer<Reads>>)> {
        if let Message::Ran(ordinal, answer) = message { Some((ordinal, Next::Done(answer))) } else { None }
    }

    fn give_up(&mut self, _: OperationId, _: u32, _: &mut Io<'_, Sql>) -> Option<Answer<Reads>> {
        Some(Answer::Unknown)
    }
}

fn database(level: Level, workload: u64) -> Scenario {
    campaign::scenario::<Database>("database")
        .nodes(1..=1)
        .without_restarts()
        .clients::<Client<Transactions>>(3..=4)
        .operations(150..=150)
        .safety(Duration::from_secs(1)..=Duration::from_secs(2))
        .knob("workload", workload..=workload)
        .knob("think_ms", 1..=10)
        .knob("client_timeout_ms", 50..=50)
        .isolation(level)
        .build()
}

fn run(scenario: &Scenario, case: &Case) -> Outcome {
    scenario.run(case, &mut RunOptions { fates: true, ..RunOptions::default() }).expect("the case fits")
}

fn runs(scenario: &Scenario) -> impl Iterator<Item = (Case, Outcome)> {
    (0..50).map(|seed| scenario.spec().expand(Hex(seed), &Expansion::default())).map(|case| {
        let outcome = run(scenario, &case);
        (case, outcome)
    })
}

#[test]
fn the_database_has_its_level_with_timeouts_and_final_reads() {
    for workload in [0, 1] {
        let outcomes: Vec<Outcome> =
            runs(&database(Level::SnapshotIsolation, workload)).map(|(_, outcome)| outcome).collect();
        assert_eq!(outcomes.iter().find_map(Outcome::violation), None);
        let properties = || outcomes.iter().flat_map(|outcome| &outcome.properties);
        assert!(properties().map(|property| property.times).sum::<u64>() > 5_000);
        assert!(
            properties().any(|property| property.extent.timeouts)
                && properties().all(|property| !property.extent.unjudged)
        );
        assert!(outcomes.iter().filter(|outcome| outcome.reached.contains_key(UNREAD)).count() < 25);
    }
}

#[test]
fn write_skew_is_found_and_shrinks_to_a_few_transactions() {
    for workload in [0, 1] {
        let scenario = database(Level::Serializable, workload);
        let (case, outcome) =
            runs(&scenario).find(|(_, outcome)| outcome.violation().is_some()).expect("a failing seed");
        let violation = outcome.violation().expect("it fails");
        assert!(
            violation.signature == "database::isolation" && violation.message().starts_with("G2-item"),
            "{violation:?}"
        );
        let mut shrinker = Shrinker::new(scenario.spec(), &case, &violation.signature, "", campaign::SHRINK_EVENTS_MAX);
        while let Some(candidate) = shrinker.next_candidate() {
            shrinker.report(&candidate, Ok(run(&scenario, &candidate.case)));
        }
        let shrunk = shrinker.shrunk().expect("it failed again");
        assert!(shrunk.to.operations <= 4, "{:?}", shrunk.to);
    }
}

#[test]
fn a_workload_that_repeats_a_value_fails_and_says_so() {
    let (_, outcome) = runs(&database(Level::ReadCommitted, 2)).next().expect("a seed");
    let explanation = &outcome.violation().expect("nothing can be judged").message();
    assert!(
        explanation.ends_with("expected a new value in each write, received 7 for k0 a second time"),
        "{explanation}"
    );
}
