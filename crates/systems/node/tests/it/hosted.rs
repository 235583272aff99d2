//! The unmodified node under the simulator, with the operations, faults and properties of the scenario `store`.

mod translated;

use std::time::Duration;

use all_scenarios::store::{Losses, Noticed, PARTITIONS, checks, final_read, operation, plan_losses};
use campaign::{DEFAULT_SEEDS, default_seeds};
use effort::effort;
use node::{Contact, Founder, HttpClient, Node, Settings, Tuning};
use oracle::linearizability::Answer;
use sim::{Case, Event, FaultKind, Faults, Liveness, Observed};
use squall_async::{Host, ProgramContext, Vocabulary, fact, program};
use store::NodeId;
use tokio::signal::unix::{SignalKind, signal};
use tokio::time::sleep;

use self::translated::Translated;
use crate::operations::run;

const ZONES: u16 = 3;
const FOUNDERS: usize = 3;
const HTTP_PORT: u16 = 7401;
const PEER_PORT: u16 = 7402;

#[test]
fn simulated_nodes_keep_the_properties_of_the_store() {
    program("store/node", serve)
        .nodes(3..=5)
        .clients(2..=3, use_partitions)
        .operations(10..=40)
        .survival(Translated(Losses::default()))
        .liveness("final_reads", Duration::from_secs(240), AllEnded::default())
        .scenario(|scenario| {
            default_seeds(scenario, effort(10, DEFAULT_SEEDS))
                .safety(Duration::from_secs(3)..=Duration::from_secs(10))
                .knob("zones", ZONES.into()..=ZONES.into())
                .faults(Faults::swarm().with(FaultKind::IoError).with(FaultKind::NoSpace))
                .arrange(plan_losses)
                .triggers(&["placed", "elected", "loaded", "reconfigured", "split", "executed"])
                .goals(&["split"])
                .goals(effort(&[], &["released", "dropped", "leader_crashed_in_move", "node_replaced_for_good"]))
                .checks(Translated(checks()))
        })
        .check();
}

async fn serve(place: ProgramContext) -> Result<(), node::Error> {
    let Founder { id, zone, peer_address } = founder(place.host());
    let founders: Vec<Founder> = place.nodes()[..FOUNDERS].iter().map(founder).collect();
    let settings = Settings {
        id,
        zone,
        data: "/data/store".into(),
        http_address: place.host().at(HTTP_PORT).to_string(),
        peer_address,
        peer_listen: None,
        contacts: founders
            .iter()
            .cloned()
            .map(|Founder { id, peer_address, .. }| Contact { id, peer_address })
            .collect(),
        founders: if founders.iter().any(|founder| founder.id == id) { founders } else { Vec::new() },
        tuning: Tuning {
            ranges: 1,
            silence_ms: 1_500,
            range_bytes: 12,
            log_bytes: 256,
            segment_bytes: 2_048,
            ..Tuning::default()
        },
    };
    let mut terminate = signal(SignalKind::terminate()).expect("a process may handle this signal");
    let stop = async move { _ = terminate.recv().await };
    Node::start(settings).await?.run(|notice| fact(&Noticed(notice.clone())), stop).await
}

fn founder(host: &Host) -> Founder {
    let number = host.name.parse::<sim::NodeId>().expect("hosts have the names of the engine").number();
    Founder { id: NodeId(number), zone: (number % ZONES).to_string(), peer_address: host.at(PEER_PORT).to_string() }
}

/// Stays with a node while it answers. After the heal it reads all partitions, and never gives up.
async fn use_partitions(place: ProgramContext) {
    let client = HttpClient::new(Duration::from_secs(2));
    let mut turn = place.calls().first().map_or(0, |first| first.below(60, "node") as usize);
    let mut ask = async |operation: &_| {
        let answer =
            run(&client, &place.nodes()[turn % place.nodes().len()].at(HTTP_PORT).to_string(), operation).await;
        turn += usize::from(!matches!(answer, Answer::Returned(_)));
        answer
    };
    for call in place.calls() {
        sleep(Duration::from_millis(call.below(400, "think"))).await;
        if call.below(16, "monitor") == 0 {
            monitor(&client, &place.nodes()[call.below(place.nodes().len() as u64, "watched") as usize]).await;
        }
        let operation = operation(|end, label| call.below(end, label));
        call.record(operation.clone(), ask(&operation)).await;
    }
    for read in (0..PARTITIONS).map(final_read) {
        let answer = async {
            loop {
                if let answer @ Answer::Returned(_) = ask(&read).await {
                    return answer;
                }
                sleep(Duration::from_millis(100)).await;
            }
        };
        place.final_call().await.record(read.clone(), answer).await;
    }
}

/// Reads the pages for operators. They must also work during moves and elections.
async fn monitor(client: &HttpClient, node: &Host) {
    for page in ["status", "metrics"] {
        let Ok((status, body)) = client.send("GET", &format!("{}/{page}", node.at(HTTP_PORT)), "").await else {
            return;
        };
        assert!([200, 503].contains(&status), "/{page}: {status} {body}");
    }
}

/// All operations end.
#[derive(Clone, Default)]
struct AllEnded {
    left: u32,
}

impl Liveness<Vocabulary> for AllEnded {
    fn begin(&mut self, case: &Case) {
        self.left = case.workload.clients.iter().map(|client| client.count() + PARTITIONS as u32).sum();
    }

    fn observe(&mut self, observed: &Observed<'_, Vocabulary>) {
        self.left -= u32::from(matches!(observed.what, Event::Responded { .. }));
    }

    fn met(&self) -> bool {
        self.left == 0
    }

    fn missing(&self) -> String {
        format!("{} operations did not end", self.left)
    }
}
