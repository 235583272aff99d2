//! The Rust blocks of the manual that are no whole files, each within the code that it assumes. They are compiled, and never run.

mod state_machines {
    use std::time::Duration;

    use squall::oracle::consensus::{self, LogFact};
    use squall::oracle::linearizability::model::map;
    use squall::oracle::linearizability::{Answer, Map, Modelled, Output};
    use squall::oracle::messages::{Delivery, Messages, Messaging};
    use squall::oracle::versions::{BoundedStaleness, ReadYourWrites, Versioned};
    use squall::{AllReturn, Damage, Io, Limits, NodeId, Process, Protocol, Recoverable, Steady};
    use squall::{Fault, Item, Target, Time};

    #[derive(Clone, Debug, Hash)]
    enum Fact {
        Stored,
    }
    impl squall::Fact for Fact {}

    #[derive(Clone, Debug, Hash)]
    enum Message {
        Stored,
    }
    impl squall::Payload for Message {}

    struct Store;
    impl Protocol for Store {
        type Message = Message;
        type Fact = Fact;
        type Operation = map::Operation;
        type Reply = Output<String>;
    }

    fn disk(io: &mut Io<'_, Store>, record: Vec<u8>, peer: NodeId) {
        let file = io.open("log");
        io.sync_directory();                              // otherwise a crash may leave no file "log"
        io.write(file, 0, &record);
        let synced = io.sync(file);
        io.when_durable(synced, Fact::Stored);            // the engine states the fact once the bytes are durable
        io.send_after(synced, peer, Message::Stored);     // leaves once the sync has succeeded; `send` would be too early

        let synced = io.sync(file);
        io.when_durable(synced, Fact::Stored); // the checker gets this fact once the bytes are on the disk
    }

    fn logs() {
        squall::hosting::logs::install_log();
    }

    fn liveness<Node: Process>() {
        squall::scenario::<Node>("store")
            .finish_within(Duration::from_secs(30))
            .survival(AllReturn)
            .knob("sim.lasting_stalls", 1..=1)
            .arrange(|case| {
                let side = Target::Nodes(vec![NodeId::node(1)]);
                case.plan.add(Item::at(Time::ZERO, Fault::Partition, side).outlasting_heal());
            })
            .liveness("steady_elections", Duration::from_secs(60), Steady::new("elected", 0, |_| Duration::from_secs(5)))
            .limits(Limits { messages_in_flight: 10_000, ..Limits::default() });
    }

    #[derive(Clone)]
    struct Partial {
        voters: Vec<NodeId>,
    }
    impl Partial {
        fn is_electable(&self, _: &NodeId, _: &Damage) -> bool {
            todo!()
        }
    }
    impl<P: Protocol> squall::Survival<P> for Partial {
        fn allows(&self, _: &Damage, _: &squall::Strike<'_>) -> squall::Permission {
            todo!()
        }

        fn core(&self, _: &Damage, _: u64) -> Vec<NodeId> {
            todo!()
        }

        fn recoverable(&self, damage: &Damage) -> Recoverable {
            match self.voters.iter().any(|voter| self.is_electable(voter, damage)) {
                true => Recoverable::Yes,
                false => Recoverable::No("no node hears a majority with logs no longer than its own"),
            }
        }
    }

    fn linearizability<Node: Process<Protocol = Store>, Client: Process<Protocol = Store>>() {
        use squall::oracle::linearizability::model::map::Operation;
        use squall::oracle::linearizability::{Answer, Linearizability, Map, Modelled, Output};

        impl Modelled for Store {
            type Model = Map;

            fn operation(operation: &Operation) -> Option<Operation> {
                Some(operation.clone())
            }

            fn answer(reply: &Output<String>) -> Option<Answer<Output<String>>> {
                Some(Answer::Returned(reply.clone()))
            }
        }

        squall::scenario::<Node>("store")
            .clients::<Client>(2..=5)
            .checker("linearizability", Linearizability::default());
    }

    struct Log;
    impl Protocol for Log {
        type Message = Message;
        type Fact = LogFact;
        type Operation = ();
        type Reply = ();
    }
    impl Modelled for Log {
        type Model = Map;

        fn operation(_: &()) -> Option<map::Operation> {
            todo!()
        }

        fn answer(_: &()) -> Option<Answer<Output<String>>> {
            todo!()
        }

        fn effect(fact: &LogFact) -> Option<u64> {
            if let LogFact::Executed { operation } = fact { Some(*operation) } else { None }
        }
    }

    fn versions<Node: Process<Protocol: Versioned>>() {
        squall::scenario::<Node>("store")
            .checker("read_your_writes", ReadYourWrites::default())
            .checker("staleness", BoundedStaleness::new(Duration::from_secs(5)));
    }

    fn messages<Node: Process<Protocol: Messaging>>() {
        squall::scenario::<Node>("broker")
            .checker("messages", Messages::new(Delivery::AtLeastOnce).ordered());
        Messages::new(Delivery::AtLeastOnce).redelivers_within(Duration::from_secs(5));
    }

    fn raft<Node: Process<Protocol: consensus::Replicated>>() {
        squall::scenario::<Node>("raft")
            .checks(consensus::checks(Duration::from_secs(60)))
            .ignore_property("raft::progress_sanity");
    }
}

mod actors {
    use squall::{Actor, ActorIo, Caller, Fact, NodeId, PlainProtocol, Process};

    #[derive(Clone, Debug, Hash, PartialEq)]
    struct Elected;
    impl Fact for Elected {}

    struct Node;
    impl Actor for Node {
        type Message = ();
        type Fact = Elected;

        fn boot(_: &mut ActorIo<'_, Self>) -> Node {
            Node
        }

        fn on_message(&mut self, _: NodeId, _: (), _: &mut ActorIo<'_, Self>) {}
    }

    fn kinds<Writer: Caller<Message = (), Fact = Elected>, Reader: Caller<Message = (), Fact = Elected>>() {
        squall::scenario::<Node>("register")
            .add_callers::<Writer>(1..=2) // c1 and c2
            .add_callers::<Reader>(1..=2) // c3 and c4
            ;
    }

    fn election(nodes: u16) -> squall::Scenario {
        squall::scenario::<Node>("election")
            .nodes(nodes..=nodes)
            .each_fact("one_leader", |new, earlier| earlier.iter().all(|old| old.fact != new.fact || old.node == new.node))
            .build()
    }

    proptest::proptest! {
        #[test]
        fn any_size_works(nodes in 1..8u16, seed: u64) {
            election(nodes).try_check([seed])?;
        }
    }

    #[test]
    fn trace_of_one_seed() {
        insta::assert_snapshot!(election(3).run_seed(7).trace());
    }
}

mod programs {
    use std::collections::BTreeSet;
    use std::sync::Mutex;
    use std::time::Duration;

    use serde::{Deserialize, Serialize};
    use squall_async::oracle::linearizability::{Answer, Counter};
    use squall_async::{AllReturn, EachGroup, Fact, FaultKind, Group, Host, KnownFailure, Program, ProgramContext};
    use squall_async::{Setup, ThreadSchedule, cluster, program};

    use self::{db as api, db as db_1_4, db as proxy, serve as client, serve as node, serve as server};

    async fn serve(_: ProgramContext) {}

    mod db {
        pub fn main() {}
        pub async fn run() {}
    }

    fn shop() -> Program<(), EachGroup> {
        let db = Group::blocking("db", 3..=5, |_| db::main()).setup(|node| {
            Setup::new()
                .args(["--name", &node.host().name, "--config", "/etc/db.toml"])
                .env("RUST_LOG", "info")
                .file("/etc/db.toml", format!("cache = {}", node.knob("cache")))
        });
        let proxy = Group::new("proxy", 2..=2, |_| proxy::run())
            .setup(|node| Setup::new().args(node.members("db").iter().map(|db| format!("{}:5432", db.name))))
            .survival(AllReturn);
        cluster("shop", [db, proxy])
            .clients(1..=2, client)
            .client_setup(|_| Setup::new().env("SHOP", "proxy:80"))
            .scenario(|builder| builder.knob("cache", 1..=64))
    }

    fn agreement() {
        #[derive(Clone, Debug, Hash, PartialEq, Serialize, Deserialize)]
        struct Members(BTreeSet<String>);
        impl Fact for Members {}

        // The node calls `fact(&Members(…))` whenever its view changes.
        program("gossip", node)
            .nodes(3..=5)
            .eventually("converged", Duration::from_secs(60), |views: &[&Members]| views.iter().all(|it| it.0.len() == views.len()))
            .check();
    }

    fn observations() {
        #[derive(Clone, Debug, Hash, PartialEq, Serialize, Deserialize)]
        struct Leads(u64);
        impl Fact for Leads {}

        // The node calls `fact(&Leads(term))` when it wins an election.
        program("election", node)
            .scenario(|builder| {
                builder.each_fact("one_leader", |new, earlier| {
                    let Some(leads) = new.fact.read::<Leads>() else { return true };
                    earlier.iter().all(|old| old.node == new.node || old.fact.read().as_ref() != Some(&leads))
                })
            })
            .check();
    }

    fn start() {
        let db = Group::executable("db", 1..=1, "/opt/db/bin/db")
            .setup(|_| Setup::new().args(["serve", "/data"]))
            .init(["/opt/db/bin/db", "create", "/data"])
            .ready("accepts connections");
        let api = Group::new("api", 2..=2, |_| api::run()).after("db").ready_port(80).restart_codes([1]);
        cluster("shop", [db, api]).clients(1..=2, client).check();
        let db = Group::postgres("db").setup(|_| Setup::new().args(["-c", "max_connections=5"]));
        let torn_log = KnownFailure::new("stopped", "The server relies on atomic writes of sectors.")
            .output("log: checksum mismatch")
            .fault(FaultKind::TornWrite);
        shop().known("torn_log", torn_log).check();
    }

    fn executables() {
        use squall_async::{Setup, executable};

        executable("counter", "/usr/local/bin/counter")
            .nodes(1..=1)
            .setup(|node| Setup::new().args(["--listen", &node.host().at(7000).to_string()]).current_dir("/data"))
            .clients(2..=4, client)
            .linearizable(Counter::default())
            .check();
    }

    fn upgrades() {
        use squall_async::{Group, Rollback, Version, cluster};

        let versions = [Version::new("1.4", |_| db_1_4::run()), Version::new("next", |_| db::run())];
        cluster("db", [Group::with_versions("db", 3..=3, versions).rollback(Rollback::WhileMixed)]).check();
    }

    fn panics() {
        program("parser", serve).allow_caught_panics("invalid page").check();
    }

    fn threads() {
        program("race", serve)
            .thread_schedule(ThreadSchedule::Pct3);
    }

    static LOCKED: Mutex<u64> = Mutex::new(0);

    fn two_locks() -> u64 {
        *LOCKED.lock().unwrap() += 1;
        *LOCKED.lock().unwrap()
    }

    async fn final_read(client: ProgramContext, node: &Host) {
        use squall_async::oracle::linearizability::Output;
        use squall_async::oracle::linearizability::model::counter::Operation;

        async fn ask(_: &Host, _: Operation) -> Answer<Output<i64>> {
            todo!()
        }
        let read = Operation::Read;
        client.final_call().await.invoke(read, ask(node, read)).await; // `ask` is your own code
    }

    fn replicas() {
        async fn ask(_: &Host, _: Operation) -> Answer<squall_async::oracle::replicated::Output> {
            todo!()
        }

        use squall_async::oracle::replicated::{Operation, Replicas, element};

        async fn client(client: ProgramContext) {
            for call in client.calls() {
                let add = Operation::Add(element(call.draw()));
                call.invoke(add, ask(&client.nodes()[0], add)).await;
            }
            // Repeat this until all replicas return the same elements, with each acknowledged write of this client.
            for node in client.nodes() {
                let read = Operation::Read(node.id());
                client.final_call().await.invoke(read, ask(node, read)).await;
            }
        }

        program("store", serve)
            .clients(2..=2, client)
            .survival(AllReturn)
            .checker("replicated", Replicas::converge_within(Duration::from_secs(5)))
            .check();
    }

    fn transactions() {
        use squall_async::oracle::isolation::{Access, Level, Reads, Transaction};
        use squall_async::oracle::linearizability::Answer;

        program("database", server).clients(2..=4, client).isolation(Level::StrictSerializable).check();

        async fn client(client: ProgramContext) {
            for call in client.calls() {
                let transaction = Transaction::list_append(call.draw());
                call.invoke(transaction.clone(), run(&client, &transaction)).await;
            }
            // After the faults, the draw is a read of all keys. The nodes may still be starting.
            loop {
                let call = client.final_call().await;
                let transaction = Transaction::list_append(call.draw());
                if let Answer::Returned(_) = call.invoke(transaction.clone(), run(&client, &transaction)).await {
                    break;
                }
                tokio::time::sleep(Duration::from_millis(100)).await;
            }
        }

        /// Carries out `transaction.accesses` in one transaction: `Access::Read { key }` and `Access::Append { key, value }`.
        async fn run(client: &ProgramContext, transaction: &Transaction) -> Answer<Reads> {
            todo!()
        }
    }

    fn bank() {
        use squall_async::oracle::bank::{Bank, Operation, Reply};

        const BANK: Bank = Bank::new(5, 20); // the database begins with `BANK.initial()`

        program("bank", server).clients(2..=4, client).bank(BANK).check();
        // In the client: let operation = BANK.operation(call.draw());
    }
}
