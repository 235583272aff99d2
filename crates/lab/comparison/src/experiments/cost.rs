//! Messages, bytes and syncs of a cluster without faults.

use std::ops::Range;
use std::time::Duration;

use campaign::Base;

use crate::contender::Protocol;
use crate::lab::{Seen, Timeline};
use crate::report::{Draft, Figure, Rows, table};
use crate::trial::{Trial, ms};

const SIZES: [u16; 3] = [3, 5, 7];

/// A multiple of all timers, so their phase does not matter.
const REST: Duration = ms(3_000);

const OPERATIONS: u32 = 640;

/// The nodes outside of the quorum finish within this time after the last answer.
const STRAGGLERS: Duration = ms(3);

/// The cost of one operation, or of one second at rest.
struct Cost {
    messages: Figure,
    bytes: Figure,
    syncs: Figure,
    per_second: Figure,
}

type Column = (&'static str, fn(&Cost) -> Figure);

const MESSAGES: Column = ("messages", |cost| cost.messages);
const BYTES: Column = ("bytes", |cost| cost.bytes);
const SYNCS: Column = ("syncs", |cost| cost.syncs);
const THROUGHPUT: Column = ("operations a second", |cost| cost.per_second);

/// The rows for each of the [`SIZES`].
type BySize = [Rows<Cost>; 3];

pub(super) fn measure(base: Base, draft: &mut Draft) {
    let trial = |contender, nodes| Trial::new(contender, nodes, base.seed(0));
    let rest = SIZES.map(|nodes| Rows::measure(|contender| at_rest(&trial(contender, nodes))));
    let [one, many] = [1, 64]
        .map(|in_flight| SIZES.map(|nodes| Rows::measure(|contender| under_load(trial(contender, nodes), in_flight))));
    draft.fill("cost_rest", summary(&rest, &[MESSAGES, BYTES, SYNCS]));
    draft.fill("cost_one", summary(&one, &[MESSAGES, BYTES, SYNCS, THROUGHPUT]));
    draft.fill("cost_many", summary(&many, &[MESSAGES, BYTES, SYNCS, THROUGHPUT]));
    let [single, loaded] = [&one, &many].map(|[_, five_nodes, _]| five_nodes.map(|cost| cost.messages));
    let panels = [single.panel("1 operation in flight"), loaded.panel("64 operations in flight")];
    draft.draw("cost", "Messages between five nodes for each operation", &panels);
    draft.fill("raft_messages", loaded.range(Protocol::Raft));
    draft.fill("omnipaxos_messages", loaded.range(Protocol::Omnipaxos));

    let are_alike = |rows: &Rows<Cost>| {
        [MESSAGES, SYNCS, THROUGHPUT].iter().all(|(_, figure)| rows.map(figure).are_alike(&Protocol::OURS))
    };
    draft.claim(
        "Raft, Multi-Paxos and Zab have the same messages, syncs and throughput.",
        one.iter().chain(&many).all(are_alike),
    );
    let needs_more = |rows: &Rows<Cost>| {
        [MESSAGES, SYNCS].iter().all(|(_, figure)| rows.map(figure).is_lower(Protocol::Raft, Protocol::Omnipaxos))
    };
    draft.claim("omnipaxos needs more messages and syncs under load.", many.iter().all(needs_more));
}

fn summary(sizes: &BySize, columns: &[Column]) -> String {
    let row = |protocol: Protocol| {
        let cell = |(_, figure): &Column| sizes.each_ref().map(|rows| rows.map(figure).range(protocol)).join(" / ");
        [protocol.name().to_owned()].into_iter().chain(columns.iter().map(cell)).collect()
    };
    let headings: Vec<&str> = columns.iter().map(|(heading, _)| *heading).collect();
    table(&["protocol"], &headings, Protocol::ALL.map(row))
}

fn at_rest(trial: &Trial) -> Cost {
    let start = trial.settled();
    Cost::new(&trial.run(start + REST), start..start + REST, REST.as_secs())
}

fn under_load(mut trial: Trial, in_flight: u32) -> Cost {
    let start = trial.settled();
    trial.set("client_window", in_flight.into());
    trial.add_busy_client(start, OPERATIONS);
    let timeline = trial.run(start + ms(10) * OPERATIONS / in_flight);
    let (end, _) = timeline.answers().nth(OPERATIONS as usize).unwrap_or_else(|| trial.fail("expected all answers"));
    Cost::new(&trial.run(end + STRAGGLERS), start..end, OPERATIONS.into())
}

impl Cost {
    /// Shares all work since the start of `times` among `count` operations or seconds.
    fn new(timeline: &Timeline, times: Range<Duration>, count: u64) -> Cost {
        let per_second = Figure::ratio(1_000_000 * count, (times.end - times.start).as_micros() as u64);
        let [mut messages, mut bytes, mut syncs] = [0; 3];
        for (.., seen) in timeline.during(times.start..) {
            match seen {
                Seen::Received { bytes: size, .. } => (messages, bytes) = (messages + 1, bytes + size),
                Seen::Synced => syncs += 1,
                _ => {}
            }
        }
        let [messages, bytes, syncs] = [messages, bytes, syncs].map(|total| Figure::ratio(total, count));
        Cost { messages, bytes, syncs, per_second }
    }
}
