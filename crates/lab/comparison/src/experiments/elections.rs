//! The election times of Raft, as in figure 16 of its paper.

use std::time::Duration;

use campaign::Base;
use rayon::prelude::*;
use sim::knobs::SYNC_NS;
use sim::{Disks, Fault, Network, NodeId, Seed, Target, mix};

use crate::contender::{Contender, Detector, Protocol, Rule};
use crate::lab::{LOAD, Seen};
use crate::report::{Draft, Figure, Line, Panel, percentile, table};
use crate::trial::{Trial, ms};

const TRIALS: u64 = 1_000;
const LATENCY: Duration = Duration::from_micros(250);

/// The ranges of timeouts, with the published p50 and p90. All are milliseconds, read from the vector source of the figure.
const PUBLISHED: [([u64; 2], [u64; 2]); 5] = [
    ([150, 155], [287, 610]),
    ([150, 175], [141, 291]),
    ([150, 200], [147, 194]),
    ([150, 300], [171, 244]),
    ([12, 24], [31, 54]),
];

/// A sync takes 5/7 of its mean time, and an exponentially distributed rest.
///
/// An election has two syncs in a row. With this mean it takes about 15 ms like the paper's broadcast, and at least 10.5 ms like its
/// fastest election.
const FIRST_SYNC: Duration = ms(7);

/// This mean is fitted to the published percentiles.
const FITTED_SYNC: Duration = Duration::from_micros(2_500);

pub(super) fn measure(base: Base, draft: &mut Draft) {
    let (mut rows, mut panels) = (Vec::new(), Vec::new());
    for (range @ [min, max], published) in PUBLISHED {
        let published = published.map(Figure::whole);
        let [first, fitted] = [FIRST_SYNC, FITTED_SYNC].map(|sync| percentiles(range, sync, base));
        let fits = |measured: [Figure; 2]| (0..2).all(|at| deviation(measured[at], published[at]).abs() <= 15);
        draft.claim("With 7 ms a sync, only 150–300 ms is within 15 %.", fits(first) == (range == [150, 300]));
        draft.claim("With 2.5 ms a sync, only 12–24 ms is beyond 15 %.", fits(fitted) == (min == 150));
        let cell = |measured: Figure, at: usize| format!("{measured} ({:+} %)", deviation(measured, published[at]));
        let cells = (0..2).flat_map(|at| [published[at].to_string(), cell(first[at], at), cell(fitted[at], at)]);
        rows.push([format!("{min}–{max}")].into_iter().chain(cells).collect());
        let lines =
            [("published", published), ("7 ms a sync", first), ("2.5 ms a sync", fitted)].into_iter().enumerate();
        let line = |(colour, (label, [p50, p90])): (usize, (&str, [Figure; 2]))| Line {
            label: label.into(),
            colour,
            dots: vec![p50, p90],
            text: format!("{p50}, {p90}"),
        };
        panels.push(Panel { heading: format!("timeouts of {min}–{max} ms"), lines: lines.map(line).collect() });
    }
    let headings =
        ["p50, published", "p50, 7 ms a sync", "p50, 2.5 ms", "p90, published", "p90, 7 ms a sync", "p90, 2.5 ms"];
    draft.fill("elections", table(&["timeouts, ms"], &headings, rows));
    draft.draw("elections", "Time from the crash to the new leader's first heartbeat: p50 and p90, in ms", &panels);
}

/// Returns p50 and p90.
fn percentiles(range: [u64; 2], sync: Duration, base: Base) -> [Figure; 2] {
    let times: Vec<Duration> =
        (0..TRIALS).into_par_iter().map(|index| election(range, sync, base.seed(index))).collect();
    [50, 90].map(|percent| Figure::millis(percentile(times.iter().copied(), percent)))
}

/// Returns the deviation in percent.
fn deviation(measured: Figure, published: Figure) -> i64 {
    ((200 * measured.0 + published.0) / (2 * published.0)) as i64 - 100
}

/// Returns the time from the crash of the leader to the arrival of its successor's first heartbeat.
fn election(range: [u64; 2], sync: Duration, seed: Seed) -> Duration {
    let (mut trial, timeout) = (cluster(range, sync, seed), ms(range[0]));
    let interval = timeout / 2;
    let [leader, behind @ .., ahead, also_ahead] = [1, 2, 3, 4, 5].map(NodeId::node);

    // The other clocks stand still until n1 leads. That saves many split votes before the experiment.
    let settled = 16 * timeout;
    trial.strike(
        Fault::ClockRate { error_ppm: -1_000_000 },
        Target::AllBut(vec![leader]),
        Duration::ZERO,
        Some(settled),
    );
    let elected = elections(&trial, Duration::ZERO, settled).pop().unwrap_or_else(|| trial.fail("no first leader")).0;
    let heartbeat = elected + 40 * interval;

    // The first operation finds the leader. Two followers miss the second one, and cannot ask for it at the last heartbeat.
    let (missed, crash) = (heartbeat + LATENCY, heartbeat + interval + LATENCY / 2 + trial.draw(interval - LATENCY));
    trial.add_client(LOAD, [settled, missed]);
    trial.strike(Fault::Partition, Target::Nodes(behind.to_vec()), missed, Some(2 * LATENCY));
    trial.strike(Fault::OneWayPartition, Target::Nodes(behind.to_vec()), missed, Some(crash + LATENCY - missed));
    trial.strike(Fault::Crash, Target::Node(leader), crash, None);
    trial.strike(Fault::Partition, Target::Node(LOAD), crash, None);

    // A sync can take longer than the shortest of these timeouts. The leader then steps down before the experiment.
    if trial.run(crash - LATENCY).leader() != Some(leader) {
        return election(range, sync, sim::Hex(mix(seed.0, 1)));
    }
    let first =
        [8, 200].into_iter().find_map(|count| elections(&trial, crash, crash + count * timeout).first().copied());
    match first {
        Some((time, winner)) if [ahead, also_ahead].contains(&winner) => time + LATENCY - crash,
        _ => trial.fail("expected a winner with the longer log"),
    }
}

fn cluster([min, max]: [u64; 2], sync: Duration, seed: Seed) -> Trial {
    let raft = Contender { protocol: Protocol::Raft, rule: Rule::LongestLog, detector: Detector::Timeout };
    let mut trial = Trial::new(raft, 5, seed);
    let [latency_ns, sync_ns] = [LATENCY, sync].map(|time| time.as_nanos() as u64);
    trial.case.network = Network::calm(latency_ns..=latency_ns);
    trial.case.disks = Disks { delay_ppm: 1_000_000, delay_mean_ns: sync_ns * 2 / 7, ..Disks::default() };
    trial.set(SYNC_NS, sync_ns * 5 / 7);
    trial.set("election_timeout_ms", min);
    trial.set("election_spread_ms", max - min);
    trial.set("heartbeats_per_timeout", 2);
    trial
}

/// Returns the times and winners of the elections between two times.
fn elections(trial: &Trial, start: Duration, end: Duration) -> Vec<(Duration, NodeId)> {
    let timeline = trial.run(end);
    let elected = timeline.during(start..).filter(|(.., seen)| matches!(seen, Seen::Elected { .. }));
    elected.map(|(time, winner, _)| (time, winner)).collect()
}
