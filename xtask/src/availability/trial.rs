//! One run with one fault: six nodes in three zones, and 20 operations a second.

use std::time::Duration;

use all_scenarios::store::zone;
use campaign::Scenario;
use sim::knobs::{SERVICE_NS, SYNC_NS, UNSYNCED_KEPT_PPM};
use sim::{
    Case, ClientLoad, Disks, Event, Expansion, Fault, Hex, Item, Network, NodeId, OperationId, Plan, Record,
    RunOptions, Target, Time, When,
};

use super::trouble::Trouble;

/// A case without faults, and a node that leads at the time of the strike.
pub(super) struct Trial<'a> {
    scenario: &'a Scenario,
    calm: Case,
    victim: NodeId,
}

/// The service during a fault.
#[derive(Default)]
pub(super) struct Service {
    /// The time of each operation, from its planned start. So a blocked client cannot hide an outage by asking less.
    pub(super) waits: Vec<Duration>,
    /// The time from the strike to the last change of replicas, unless changes continue until the heal.
    pub(super) repair: Option<Duration>,
}

const STRIKE: Time = Time::from_nanos(4_000_000_000);
const HEAL: Time = Time::from_nanos(14_000_000_000);
const ZONES: u64 = 3;
const CLIENTS: u16 = 20;

const KNOBS: [(&str, u64); 16] = [
    ("zones", ZONES),
    ("founders", 6),
    ("five_replicas", 0),
    ("ranges", 3),
    ("leaver", 0),
    ("tick_ms", 100),
    ("silence_ticks", 50),
    ("range_bytes", 128),
    ("log_bytes", 65_536),
    ("client_window", 4),
    ("think_ms", 5),
    ("restart_reads", 0),
    ("patience_ms", 20_000),
    (SERVICE_NS, 20_000),
    (SYNC_NS, 1_000_000),
    (UNSYNCED_KEPT_PPM, 500_000),
];

impl<'a> Trial<'a> {
    pub(super) fn new(scenario: &'a Scenario, seed: u64) -> Result<Trial<'a>, String> {
        let mut calm = scenario.spec().expand(Hex(seed), &Expansion::default());
        calm.knobs.extend(KNOBS.map(|(name, value)| (name.to_owned(), value)));
        calm.nodes = (1..=6).map(NodeId::node).collect();
        calm.network = Network::calm(200_000..=1_000_000);
        calm.disks = Disks { torn_ppm: 500_000, ..Disks::default() };
        calm.workload.clients = (1..=CLIENTS).map(NodeId::client).map(load).collect();
        calm.plan = Plan::new(HEAL);
        // Only leaders complete operations, so the victim is the last node to complete one before the strike.
        let (mut sender, mut victim) = (None, None);
        watch(scenario, &calm, |record| match record.what {
            Event::Arrived { from, .. } if record.node.is_some_and(NodeId::is_client) => sender = Some(from),
            Event::Responded { .. } if record.time < STRIKE => victim = sender,
            _ => {}
        })?;
        Ok(Trial { scenario, calm, victim: victim.ok_or("no operation was answered without faults")? })
    }

    pub(super) fn run(&self, trouble: Trouble) -> Result<Service, String> {
        let mut service = Service::default();
        watch(self.scenario, &self.case(trouble), |record| match &record.what {
            Event::Responded { id, .. } if start(*id) >= STRIKE => service.waits.push(record.time - start(*id)),
            Event::Fact(fact) if fact.label == "reconfigured" && (STRIKE..HEAL).contains(&record.time) => {
                service.repair = (record.time + Duration::from_secs(2) < HEAL).then(|| record.time - STRIKE);
            }
            _ => {}
        })?;
        Ok(service)
    }

    fn case(&self, trouble: Trouble) -> Case {
        let mut case = self.calm.clone();
        let (victim, home) = (Target::Node(self.victim), zone(self.victim, ZONES));
        let nodes_in = |number| self.calm.nodes.iter().copied().filter(|node| zone(*node, ZONES) == number).collect();
        let mut strike = |fault, target, lasts_ns| {
            let (id, when) = (case.plan.items.len() as u32, When::at(STRIKE));
            case.plan.items.push(Item::new(when, fault, target).lasting_ns(lasts_ns).with_id(id));
        };
        match trouble {
            Trouble::Node(fault) => strike(fault, victim, None),
            Trouble::Zone(fault) => strike(fault, Target::Nodes(nodes_in(home)), None),
            Trouble::Links => {
                let groups = Target::Between { one: vec![self.victim], other: nodes_in((home + 1) % ZONES) };
                strike(Fault::PartialPartition, groups, None);
            }
            Trouble::Restart(before) => {
                before.into_iter().for_each(|fault| strike(fault, victim.clone(), None));
                strike(Fault::Crash, victim, Some(1));
            }
            Trouble::Rate(change) => change(&mut case),
        }
        case
    }
}

/// Each client begins one operation a second, until the heal.
fn load(client: NodeId) -> ClientLoad {
    let count = HEAL.as_duration().as_secs() as u32;
    let starts_ns = (0..count).map(|ordinal| (ordinal, start(OperationId { client, ordinal }))).collect();
    ClientLoad { starts_ns, ..ClientLoad::new(client, count) }
}

fn start(OperationId { client, ordinal }: OperationId) -> Time {
    let phase = Duration::from_secs((client.number() - 1).into()) / CLIENTS.into();
    Time::from_duration(Duration::from_secs(ordinal.into()) + phase)
}

fn watch(scenario: &Scenario, case: &Case, mut trace: impl FnMut(&Record)) -> Result<(), String> {
    let outcome = scenario.run(case, &mut RunOptions { trace: Some(&mut trace), ..RunOptions::default() });
    match outcome.expect("the case fits the scenario").violation() {
        Some(violation) => Err(format!("{}: {}", violation.signature, violation.message())),
        None => Ok(()),
    }
}
