//! The run of figure 1 in the Zab paper: a leader has several proposals in flight, and two other leaders follow it.

use campaign::Base;
use sim::{Fault, OperationId, Seed, Target};

use super::seeds;
use crate::contender::{Contender, Protocol};
use crate::lab::{LOAD, PROBE, payload};
use crate::report::{Draft, Figure, Rows, percentile, table};
use crate::trial::{TIMEOUT, Trial, ms};

const SEEDS: u64 = 5;
const BURST: u32 = 16;

pub(super) fn measure(base: Base, draft: &mut Draft) {
    let [one, many] = [1, BURST].map(|in_flight| {
        Rows::measure(|contender| {
            Figure::whole(percentile(seeds(base, SEEDS).map(|seed| orphans(contender, in_flight, seed)), 100))
        })
    });
    // omnipaxos has no window.
    let narrow = |protocol| if protocol == Protocol::Omnipaxos { "–".into() } else { one.range(protocol) };
    let row = |protocol: Protocol| vec![protocol.name().into(), many.range(protocol), narrow(protocol)];
    draft.fill("orphans", many.range(Protocol::Paxos));
    draft.fill("order", table(&["protocol"], &["a window of 16 entries", "a window of 1"], Protocol::ALL.map(row)));
    draft.claim(
        "Only Multi-Paxos delivers orphans.",
        many.all(|contender, orphans| (orphans.0 > 0) == (contender.protocol == Protocol::Paxos)),
    );
    draft.claim("One proposal at a time prevents orphans.", one.all(|_, orphans| orphans.0 == 0));
}

/// Returns the number of the first leader's commands that are delivered without their predecessor.
fn orphans(contender: Contender, in_flight: u32, seed: Seed) -> u64 {
    let mut trial = Trial::new(contender, 3, seed);
    trial.set("window", in_flight.into());
    let first_change = trial.settled();
    let second_change = first_change + 10 * TIMEOUT;
    let burst = (0..BURST).map(|_| first_change + ms(1));
    trial.add_client(LOAD, [first_change - ms(50)].into_iter().chain(burst));
    trial.add_client(PROBE, [first_change, second_change].map(|change| change + 6 * TIMEOUT));

    // Only the first leader gets the burst. Its client leaves before it could repeat it.
    let (first, others) = trial.roles(first_change);
    trial.cut(&[first], &others, first_change, Some(second_change - first_change));
    trial.strike(Fault::Partition, Target::Node(LOAD), first_change + ms(5), None);
    // The second leader commits one command. It crashes when the first one returns.
    let (second, _) = trial.roles(second_change - ms(1));
    trial.strike(Fault::Crash, Target::Node(second), second_change, None);

    let timeline = trial.run(second_change + 20 * TIMEOUT);
    if second == first || timeline.answers().filter(|(_, id)| id.client == PROBE).count() < 2 {
        trial.fail("expected a commit by each of three leaders");
    }
    let log = timeline.log();
    let is_delivered = |ordinal: &u32| {
        log.iter().any(|(.., entry)| entry.payload == payload(OperationId { client: LOAD, ordinal: *ordinal }))
    };
    (1..=BURST).skip_while(is_delivered).filter(is_delivered).count() as u64
}
