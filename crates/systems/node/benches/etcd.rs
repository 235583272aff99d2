//! Three nodes of this store beside three of etcd, which must be on the `PATH`: `cargo bench -p squall-node`.
//!
//! Both get the same requests from the same HTTP client, sync each write on a majority, and read linearizably. Both send a
//! heartbeat every 100 ms, and elect after 500 to 1000 ms. They take turns, so a busy machine slows both.

#[path = "../tests/it/processes.rs"]
#[expect(dead_code, reason = "the tests use more of it")]
mod processes;

use std::collections::BTreeMap;
use std::process::Command;
use std::time::Duration;

use node::{HttpClient, Overview};
use serde_json::{Value, json};
use tokio::task::JoinSet;
use tokio::time::{Instant, sleep};

use crate::processes::{Process, Site, eventually};

const ROUNDS: usize = 5;
const TURN: Duration = Duration::from_secs(2);
const KEYS: u32 = 1_000;
const VALUE_BYTES: usize = 96;

#[derive(Clone, Copy, Debug)]
enum System {
    Store,
    Etcd,
}

#[derive(Clone, Copy, Debug)]
enum Verb {
    Put,
    Get,
}

#[derive(Clone)]
struct Cluster {
    system: System,
    site: Site,
}

#[tokio::main(flavor = "current_thread")]
async fn main() {
    let clusters =
        [System::Store, System::Etcd].map(|system| Cluster { system, site: Site::new(&format!("{system:?}")) });
    let mut nodes =
        clusters.each_ref().map(|cluster| BTreeMap::from([1, 2, 3].map(|node| (node, cluster.start(node)))));
    for cluster in &clusters {
        let client = HttpClient::new(Duration::from_secs(10));
        for key in 0..KEYS {
            eventually("a first write", async || cluster.request(&client, 1, Verb::Put, key).await).await;
        }
    }
    println!("| work | clients | system | a second | median | 99th percentile |\n|---|--:|---|--:|--:|--:|");
    for (verb, client_count) in [(Verb::Put, 1), (Verb::Put, 64), (Verb::Get, 1), (Verb::Get, 64)] {
        for (system, times) in in_turns(&clusters, ROUNDS, async |at| clusters[at].load(verb, client_count).await).await
        {
            let rate = times.len() as u64 / (ROUNDS as u64 * TURN.as_secs());
            let [median, tail] = [50, 99].map(|percent| times[times.len() * percent / 100]);
            println!("| {verb:?} | {client_count} | {system:?} | {rate} | {median:.1?} | {tail:.1?} |");
        }
    }
    println!("\n| system | killed leaders | median time to the next write | worst |\n|---|--:|--:|--:|");
    for (system, times) in in_turns(&clusters, 9, async |at| vec![clusters[at].outage(&mut nodes[at]).await]).await {
        println!("| {system:?} | {} | {:.0?} | {:.0?} |", times.len(), times[times.len() / 2], times[times.len() - 1]);
    }
}

/// Returns the sorted times of each cluster.
async fn in_turns(
    clusters: &[Cluster; 2],
    rounds: usize,
    mut measure: impl AsyncFnMut(usize) -> Vec<Duration>,
) -> [(System, Vec<Duration>); 2] {
    let mut results = clusters.each_ref().map(|cluster| (cluster.system, Vec::new()));
    for at in (0..rounds).flat_map(|_| [0, 1]) {
        results[at].1.extend(measure(at).await);
    }
    results.iter_mut().for_each(|(_, times)| times.sort_unstable());
    results
}

impl Cluster {
    fn start(&self, node: u16) -> Process {
        let site = &self.site;
        if let System::Store = self.system {
            site.configure(node, 3, "");
            return site.serve(node);
        }
        let members = [1, 2, 3].map(|node| format!("n{node}=http://{}", site.peer(node))).join(",");
        let [http, peer] = [site.http(node), site.peer(node)].map(|address| format!("http://{address}"));
        let mut etcd = Command::new("etcd");
        etcd.args(["--name", &format!("n{node}"), "--initial-cluster", &members, "--data-dir"])
            .arg(site.file(node, ""));
        etcd.args(["--listen-client-urls", &http, "--advertise-client-urls", &http]);
        etcd.args(["--listen-peer-urls", &peer, "--initial-advertise-peer-urls", &peer]);
        etcd.args(["--heartbeat-interval=100", "--election-timeout=500", "--pre-vote"]);
        Process::start(&mut etcd, site.file(node, ".log"))
    }

    /// Returns the times of all requests in one turn. Each client asks the nodes in rotation.
    async fn load(&self, verb: Verb, client_count: u32) -> Vec<Duration> {
        let end = Instant::now() + TURN;
        let work = |cluster: Cluster, first: u32| async move {
            let (client, mut times) = (HttpClient::new(Duration::from_secs(10)), Vec::new());
            for count in (first..).take_while(|_| Instant::now() < end) {
                let start = Instant::now();
                cluster
                    .request(&client, 1 + (count % 3) as u16, verb, count % KEYS)
                    .await
                    .expect("a healthy cluster answers");
                times.push(start.elapsed());
            }
            times
        };
        let clients: JoinSet<_> = (0..client_count).map(|number| work(self.clone(), number * 17)).collect();
        clients.join_all().await.concat()
    }

    /// Kills the leader of key 0, and returns the time to the next write.
    async fn outage(&self, nodes: &mut BTreeMap<u16, Process>) -> Duration {
        sleep(Duration::from_secs(2)).await;
        let leader = eventually("a leader", async || self.leader().await).await;
        // etcd does not repeat a request that it has passed to a dead leader, so the client must.
        let client = HttpClient::new(Duration::from_millis(50));
        let start = Instant::now();
        nodes.remove(&leader);
        eventually("a write", async || self.request(&client, leader % 3 + 1, Verb::Put, 0).await).await;
        let outage = start.elapsed();
        nodes.insert(leader, self.start(leader));
        eventually("a restart", async || self.request(&client, leader, Verb::Get, 0).await).await;
        outage
    }

    async fn leader(&self) -> Option<u16> {
        if let System::Store = self.system {
            return Some(Overview::fetch(&self.site.http(1)).await.ok()?.leader_of("00000000")?.0);
        }
        for node in 1..=3 {
            let target = format!("{}/v3/maintenance/status", self.site.http(node));
            let status: Value =
                serde_json::from_str(&HttpClient::new(TURN).send("POST", &target, "{}").await.ok()?.1).ok()?;
            if *status.get("leader")? == status["header"]["member_id"] {
                return Some(node);
            }
        }
        None
    }

    async fn request(&self, client: &HttpClient, node: u16, verb: Verb, key: u32) -> Option<()> {
        // etcd expects Base64. Eight digits are valid there, and `eHh4` stands for `xxx`.
        let key = format!("{key:08}");
        let (method, path, body) = match (self.system, verb) {
            (System::Store, Verb::Put) => ("PUT", format!("kv/{key}/k"), "x".repeat(VALUE_BYTES)),
            (System::Store, Verb::Get) => ("GET", format!("kv/{key}/k"), String::new()),
            (System::Etcd, Verb::Put) => {
                ("POST", "v3/kv/put".into(), json!({"key": key, "value": "eHh4".repeat(VALUE_BYTES / 3)}).to_string())
            }
            (System::Etcd, Verb::Get) => ("POST", "v3/kv/range".into(), json!({"key": key}).to_string()),
        };
        let (status, _) = client.send(method, &format!("{}/{path}", self.site.http(node)), &body).await.ok()?;
        (status < 300).then_some(())
    }
}
