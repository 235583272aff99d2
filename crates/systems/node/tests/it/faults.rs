//! Five real nodes under kills, pauses and cut links. Each fault strikes once, or repeatedly for `FAULT_SECONDS`.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex};
use std::time::Duration;

use all_scenarios::store::{PARTITIONS, Partition, final_read, operation};
use node::{HttpClient, Overview};
use oracle::linearizability::{Answer, History, Verdict};
use sim::{content_hash, mix, sample};
use store::{Action, Operation, Output, Page};
use tokio::sync::watch;
use tokio::task::JoinSet;
use tokio::time::{Instant, sleep};

use crate::operations::{run, send};
use crate::processes::{Process, Site, eventually};
use crate::proxy::{self, Cuts};

const NODES: u16 = 5;
/// The faults repeat after this many rounds.
const CYCLE: u32 = 6;

/// The default times, except that a fault can outlast the silence. Small sizes cause splits, snapshots and removed files.
const TUNING: &str =
    "[tuning]\nranges = 2\nsilence_ms = 2000\nrange_bytes = 16\nlog_bytes = 8192\nsegment_bytes = 65536";

#[tokio::test]
async fn clients_of_real_nodes_see_a_linearizable_store_under_faults() {
    #[expect(clippy::disallowed_methods, reason = "real processes are not deterministic anyway")]
    let seconds = std::env::var("FAULT_SECONDS").map_or(0, |text| text.parse().expect("FAULT_SECONDS is a number"));
    let mut cluster = Cluster::start();
    let (site, recorder) = (cluster.site.clone(), Arc::new(Recorder::default()));
    let (start, is_over) = (Instant::now(), watch::Sender::new(false));
    let clients: JoinSet<_> =
        (0..4).map(|_| use_partitions(site.clone(), Arc::clone(&recorder), is_over.subscribe())).collect();
    let ledger = tokio::spawn(fill_ledger(site.clone(), is_over.subscribe()));

    let mut rounds = 0;
    while rounds < CYCLE || start.elapsed().as_secs() < seconds {
        cluster.strike(rounds).await;
        rounds += 1;
    }
    is_over.send_replace(true);
    let seconds = start.elapsed().as_secs();
    clients.join_all().await;
    let acknowledged = ledger.await.expect("the client does not panic");
    (1..=NODES).for_each(|node| cluster.kill(node));
    cluster.restart();

    let client = HttpClient::new(Duration::from_secs(10));
    for generation in 0..=recorder.generation() {
        for turn in 0..PARTITIONS {
            let read = in_generation(generation, final_read(turn));
            eventually("a final read", async || recorder.run(&client, &site.http(1), read.clone()).await.then_some(()))
                .await;
        }
    }
    assert_ledger_has(&site, &acknowledged).await;
    let (answered, unknown) = recorder.judge();
    let logs: String = cluster.nodes.values().map(Process::output).collect();
    assert!(logs.contains("split range") && logs.contains("dropped range"), "no range has split and moved");
    let Cluster { kills, mut outages, .. } = cluster;
    outages.sort_unstable();
    println!(
        "{seconds} s, {rounds} faults, {kills} kills: {answered} answers and {unknown} unknown outcomes are linearizable"
    );
    println!("all {} acknowledged keys of the ledger exist", acknowledged.len());
    println!(
        "no service after {} lost leaders: median {:.2?}, worst {:.2?}",
        outages.len(),
        outages[outages.len() / 2],
        outages[outages.len() - 1]
    );
    assert!(answered > 100 && !acknowledged.is_empty(), "the clients got too few answers for a verdict");
}

struct Cluster {
    site: Site,
    nodes: BTreeMap<u16, Process>,
    cuts: watch::Sender<Cuts>,
    kills: usize,
    /// The times from the kill of a leader to the next write in its range.
    outages: Vec<Duration>,
}

impl Cluster {
    fn start() -> Cluster {
        let (site, cuts) = (Site::new("faults"), watch::Sender::default());
        for node in 1..=NODES {
            site.configure(node, NODES, &format!("peer_listen = '{}'\n{TUNING}", site.behind_proxy(node)));
            tokio::spawn(proxy::forward(site.clone(), node, cuts.subscribe()));
        }
        let mut cluster = Cluster { site, nodes: BTreeMap::new(), cuts, kills: 0, outages: Vec::new() };
        cluster.restart();
        cluster
    }

    /// Causes one fault, and ends it after up to 4 s.
    async fn strike(&mut self, round: u32) {
        let victim = any_node();
        match round % CYCLE {
            0 | 3 => self.kill_leader().await,
            1 => self.nodes[&victim].signal("STOP"),
            2 => _ = self.cuts.send_replace((1..=NODES).flat_map(|other| [(victim, other), (other, victim)]).collect()),
            4 => _ = self.cuts.send_replace((0..8).map(|_| (any_node(), any_node())).collect()),
            _ => (1..=NODES).filter(|node| node % 3 == victim % 3).for_each(|node| self.kill(node)),
        }
        sleep(Duration::from_millis(random() % 4_000)).await;
        self.nodes.values().for_each(|node| node.signal("CONT"));
        self.cuts.send_replace(Vec::new());
        self.restart();
    }

    async fn kill_leader(&mut self) {
        // The time of this outage must not include the end of the last fault. A cut link returns within 2 s.
        sleep(Duration::from_millis(2_500)).await;
        let leader =
            eventually("a leader", async || Overview::fetch(&self.site.http(1)).await.ok()?.leader_of("probe")).await.0;
        let start = Instant::now();
        self.kill(leader);
        assert_eq!(send("PUT", &self.site.http(leader % NODES + 1), "/kv/probe/key", "").await.0, 204);
        self.outages.push(start.elapsed());
    }

    fn kill(&mut self, node: u16) {
        let mut process = self.nodes.remove(&node).expect("each fault ends before the next");
        assert!(process.is_running(), "n{node} has ended by itself:\n{}", process.output());
        self.kills += 1;
    }

    fn restart(&mut self) {
        for node in 1..=NODES {
            self.nodes.entry(node).or_insert_with(|| self.site.serve(node));
        }
    }
}

/// The invocations and answers of all clients, in their order.
#[derive(Default)]
struct Recorder(Mutex<Vec<Event>>);

/// An operation with its id. An invocation has no answer.
type Event = (u64, Operation, Option<Answer<Output>>);

impl Recorder {
    /// Clients turn to new partitions now and then. A write with an unknown outcome may take effect at any later time, and dozens of
    /// them in one partition exceed the budget of the search.
    fn generation(&self) -> usize {
        self.0.lock().expect("no client has panicked").len() / 6_000
    }

    /// Returns whether the operation returned an output.
    async fn run(&self, client: &HttpClient, address: &str, operation: Operation) -> bool {
        let id = random();
        let record = |answer| self.0.lock().expect("no client has panicked").push((id, operation.clone(), answer));
        record(None);
        let answer = run(client, address, &operation).await;
        record(Some(answer.clone()));
        matches!(answer, Answer::Returned(_))
    }

    /// Returns the numbers of answered operations and of those with an unknown outcome.
    fn judge(&self) -> (usize, usize) {
        let mut histories = BTreeMap::<String, History<Partition, usize>>::new();
        let (mut answered, mut unknown) = (0, 0);
        for (at, (id, operation, answer)) in self.0.lock().expect("no client has panicked").drain(..).enumerate() {
            let history = histories.entry(operation.partition.clone()).or_default();
            let Some(answer) = answer else {
                history.invoke(id, operation, at);
                continue;
            };
            answered += usize::from(matches!(answer, Answer::Returned(_)));
            unknown += usize::from(answer == Answer::Unknown);
            let verdict = history.answer(id, answer, at);
            assert!(matches!(verdict, Verdict::Linearizable), "event {at}, {operation:?}: {verdict:?}");
        }
        (answered, unknown)
    }
}

async fn use_partitions(site: Site, recorder: Arc<Recorder>, is_over: watch::Receiver<bool>) {
    let client = HttpClient::new(Duration::from_secs(2));
    while !*is_over.borrow() {
        let seed = random();
        let operation = operation(|end, label| sample::below(mix(seed, content_hash(label)), end));
        recorder.run(&client, &site.http(any_node()), in_generation(recorder.generation(), operation)).await;
        sleep(Duration::from_millis(5)).await;
    }
}

/// Writes each key once, and returns the acknowledged ones. In the other partitions, a later write can hide a lost one.
async fn fill_ledger(site: Site, is_over: watch::Receiver<bool>) -> Vec<String> {
    let (client, mut acknowledged) = (HttpClient::new(Duration::from_secs(2)), Vec::new());
    for key in (0..).map(|number: u32| number.to_string()).take_while(|_| !*is_over.borrow()) {
        let put = Operation { partition: "ledger".into(), action: Action::put(&key, "") };
        if run(&client, &site.http(any_node()), &put).await == Answer::Returned(Output::Written) {
            acknowledged.push(key);
        }
        sleep(Duration::from_millis(10)).await;
    }
    acknowledged
}

async fn assert_ledger_has(site: &Site, acknowledged: &[String]) {
    let (mut ledger, mut next) = (BTreeMap::new(), Some(String::new()));
    while let Some(from) = next {
        let (_, body) = send("GET", &site.http(1), &format!("/kv/ledger?from={from}&limit=100"), "").await;
        let page: Page = serde_json::from_str(&body).expect("a page is JSON");
        ledger.extend(page.items);
        next = page.next;
    }
    assert_eq!(acknowledged.iter().find(|key| !ledger.contains_key(*key)), None, "an acknowledged key is lost");
}

fn in_generation(generation: usize, Operation { partition, action }: Operation) -> Operation {
    Operation { partition: format!("{partition}-{generation}"), action }
}

fn any_node() -> u16 {
    1 + random() as u16 % NODES
}

fn random() -> u64 {
    getrandom::u64().expect("the operating system has random numbers")
}
