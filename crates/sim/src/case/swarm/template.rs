//! The test commands of a fresh seed. Their times are wishes: a driver waits for its turn.

use std::ops::RangeInclusive;

use super::{Draw, MILLISECOND, OFF_PPM, SECOND};
use crate::case::model::{Item, Plan};
use crate::case::stream::Stream;
use crate::case::template::Prefix;
use crate::vocabulary::{PPM, Time};

/// The moments at which commands start. Each command costs a process, which is often an interpreter.
const MOMENTS: RangeInclusive<u64> = 4..=31;
/// The commands of one moment. They overlap, however short they are.
const AT_ONCE: RangeInclusive<u64> = 1..=3;

impl Draw<'_> {
    /// Draws the items, which have no ids yet.
    pub(super) fn test_commands(&self, faults: &Plan) -> Vec<Item> {
        let (operator, mut stream) = (&self.spec.faults.operator, self.stream("template", "commands"));
        let selected = operator.select_tests(self.seed);
        let (mut repeated, once): (Vec<_>, Vec<_>) = selected
            .into_iter()
            .partition(|(_, prefix)| matches!(prefix, Prefix::Parallel | Prefix::Serial | Prefix::Anytime));
        // A driver that always runs can repair what another one has broken. At least one stays.
        let kept = stream.weighted(&repeated, |(_, prefix)| prefix.is_driver().into()).or(repeated.first().copied());
        repeated.retain(|command| Some(*command) == kept || !stream.chance(OFF_PPM));

        let heal_ns = faults.heal.at_ns.as_nanos();
        let edges_ns = faults.outages().flat_map(|outage| [outage.start, outage.end]).map(Time::as_nanos);
        let edges_ns = Vec::from_iter(edges_ns.filter(|edge_ns| *edge_ns < heal_ns));
        let mut runs = Vec::new();
        for (command, prefix) in once {
            let at_ns = match prefix {
                Prefix::First => 0,
                // A long one then meets all faults, and a short one the first.
                Prefix::Singleton => shortly_before(edges_ns.iter().copied().min().unwrap_or(0), &mut stream),
                _ => heal_ns.saturating_sub(1),
            };
            runs.push((at_ns, prefix, command));
        }
        for _ in 0..stream.octaves(&MOMENTS) {
            let at_ns = match stream.one_of(&edges_ns).filter(|_| stream.chance(PPM / 2)) {
                Some(edge_ns) => shortly_before(edge_ns, &mut stream),
                None => stream.below(heal_ns),
            };
            for _ in 0..stream.octaves(&AT_ONCE) {
                runs.extend(stream.one_of(&repeated).map(|(command, prefix)| (at_ns, prefix, command)));
            }
        }
        runs.sort_unstable();
        let item = |(at_ns, _, command): (u64, Prefix, usize)| {
            let (name, site) = &operator.commands[command];
            site.item(name, Time::from_nanos(at_ns), |ids| stream.one_of(ids).expect("a node has the command"))
        };
        runs.into_iter().map(item).collect()
    }
}

fn shortly_before(edge_ns: u64, stream: &mut Stream) -> u64 {
    edge_ns.saturating_sub(stream.octaves(&(MILLISECOND..=SECOND)))
}
