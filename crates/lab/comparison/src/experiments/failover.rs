//! The leader of a busy cluster crashes.

use std::collections::BTreeSet;
use std::time::Duration;

use campaign::Base;
use raft_ring_scenarios::replicated;
use sim::{Fault, NodeId, OperationId, Seed, Target};

use super::seeds;
use crate::contender::{Contender, Detector, Protocol, Rule};
use crate::lab::{LOAD, PROBE, Seen, Timeline, payload};
use crate::report::{Draft, Figure, Rows, percentile};
use crate::trial::{TIMEOUT, Trial, ms};

const SEEDS: u64 = 101;

/// The probes repeat their commands after 20 ms. So one of them asks in nearly every millisecond.
const PROBES: u32 = 16;

/// The state of the followers at the crash.
#[derive(Clone, Copy)]
enum Logs {
    Equal,
    /// Two followers have missed the last 30 ms.
    Lagging,
}

/// One run, from the crash to the first commit of a new command.
struct Run {
    time: Duration,
    /// The old entries that the new leader received.
    fetched: u64,
    /// The old entries that the other nodes received.
    spread: u64,
    messages: u64,
    /// Whether the new leader took a command before it had applied all older ones.
    is_early: bool,
}

struct Summary {
    median: Figure,
    p90: Figure,
    fetched: Figure,
    spread: Figure,
    messages: Figure,
    early_percent: Figure,
}

pub(super) fn measure(base: Base, draft: &mut Draft) {
    let [equal, lagging] = [Logs::Equal, Logs::Lagging].map(|logs| {
        Rows::measure(|contender| {
            Summary::new(&seeds(base, SEEDS).map(|seed| run(contender, logs, seed)).collect::<Vec<_>>())
        })
    });
    let headings = ["median, ms", "p90, ms", "entries to the leader", "entries to others", "messages"];
    draft.fill("failover_equal", equal.table(&headings, Summary::cells));
    draft.fill("failover_lagging", lagging.table(&headings, Summary::cells));
    let [equal_times, lagging_times] = [&equal, &lagging].map(|rows| rows.map(|summary| summary.median));
    let panels = [equal_times.panel("equal logs"), lagging_times.panel("two followers lag")];
    draft.draw(
        "failover",
        "Median time from the leader's crash to the next commit, in ms. Each dot is a setting.",
        &panels,
    );
    let early = lagging.map(|summary| summary.early_percent);
    draft.fill(
        "early",
        Protocol::ALL.map(|protocol| format!("{} {} %", protocol.name(), early.range(protocol))).join(", "),
    );
    draft.fill("fetched_raft", lagging.map(|summary| summary.fetched).range(Protocol::Raft));
    draft.fill("fetched_paxos", equal.map(|summary| summary.fetched).range(Protocol::Paxos));
    draft.fill("spread_raft", lagging.map(|summary| summary.spread).range(Protocol::Raft));
    [equal, lagging].iter().for_each(|rows| check_claims(rows, draft));
}

fn check_claims(rows: &Rows<Summary>, draft: &mut Draft) {
    draft.claim(
        "The time of a failover shows no difference.",
        rows.map(|summary| summary.median).are_alike(&Protocol::OURS),
    );
    let medians = || rows.results().map(|summary| summary.median);
    draft.claim(
        "omnipaxos fails over slowest or fastest, depending on its rounds.",
        rows.all(|contender, summary| match contender.detector {
            Detector::Ble => medians().max() == Some(summary.median),
            Detector::FastBle => medians().min() == Some(summary.median),
            _ => true,
        }),
    );
    draft.claim(
        "A new leader of Multi-Paxos fetches entries. With the longest-log rule, those of Raft and Zab fetch none.",
        rows.all(|contender, summary| match (contender.protocol, contender.rule) {
            (Protocol::Paxos, _) => summary.fetched.0 > 0,
            (_, Rule::LongestLog) => summary.fetched.0 == 0,
            (_, Rule::AnyNode) => true,
        }),
    );
    draft.claim(
        "Only the leader of Zab never takes a command early.",
        rows.all(|contender, summary| (summary.early_percent.0 == 0) == (contender.protocol == Protocol::Zab)),
    );
}

impl Summary {
    fn new(runs: &[Run]) -> Summary {
        let time = |percent| Figure::millis(percentile(runs.iter().map(|run| run.time), percent));
        let mean = |count: fn(&Run) -> u64| Figure::ratio(runs.iter().map(count).sum(), SEEDS);
        Summary {
            median: time(50),
            p90: time(90),
            fetched: mean(|run| run.fetched),
            spread: mean(|run| run.spread),
            messages: mean(|run| run.messages),
            early_percent: mean(|run| 100 * u64::from(run.is_early)),
        }
    }

    fn cells(&self) -> Vec<String> {
        [self.median, self.p90, self.fetched, self.spread, self.messages].map(|figure| figure.to_string()).to_vec()
    }
}

fn run(contender: Contender, logs: Logs, seed: Seed) -> Run {
    let mut trial = Trial::new(contender, 5, seed);
    let crash = trial.settled();
    let (leader, followers) = trial.roles(crash - ms(100));
    trial.add_busy_client(crash - ms(50), 1_000);
    trial.add_client(PROBE, (0..PROBES).map(|ordinal| crash + ms(20) * ordinal / PROBES));
    if let Logs::Lagging = logs {
        trial.cut(&[leader], &followers[..2], crash - ms(30), None);
    }
    trial.strike(Fault::Crash, Target::Node(leader), crash, None);
    trial.strike(Fault::Partition, Target::Node(LOAD), crash, None);
    // Most runs are over after three timeouts, and the probes make each further one expensive.
    let mut runs =
        [3, 12, 48].into_iter().filter_map(|timeouts| Run::new(&trial.run(crash + timeouts * TIMEOUT), leader, crash));
    runs.next().unwrap_or_else(|| trial.fail("no commit after the crash"))
}

impl Run {
    /// Returns `None` if the run ended before the commit.
    fn new(timeline: &Timeline, crashed: NodeId, crash: Duration) -> Option<Run> {
        let probes: BTreeSet<u64> =
            (0..PROBES).map(|ordinal| payload(OperationId { client: PROBE, ordinal })).collect();
        let log = timeline.log();
        let first_new = log.iter().position(|(.., entry)| probes.contains(&entry.payload))?;
        let (commit, leader, _) = log[first_new];
        let last_old = log[..first_new].iter().rfind(|(.., entry)| entry.payload != replicated::payload(None))?.2.index;
        let mut run = Run { time: commit - crash, fetched: 0, spread: 0, messages: 0, is_early: false };
        let mut applied = 0;
        for (time, node, seen) in timeline.during(..=commit) {
            match seen {
                Seen::Received { from, entries, .. } if time >= crash && from != crashed => {
                    *(if node == leader { &mut run.fetched } else { &mut run.spread }) += entries;
                    run.messages += 1;
                }
                Seen::Applied(entry) if node == leader => applied = entry.index,
                Seen::Proposed { payload } if node == leader && probes.contains(&payload) => {
                    run.is_early |= applied < last_old
                }
                _ => {}
            }
        }
        Some(run)
    }
}
