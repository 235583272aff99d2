//! No written key is lost, and no client gets an outdated version.

use std::collections::BTreeMap;

use sim::{Checker, Event, Flaw, Judgement, NodeId, Observed, OperationId, ProcessEvent, Witness};

use super::fact::{Access, Answered, Item, Partitioned, RingFact, ring_fact, subject};
use super::holdings::{CIRCLE, Holdings};
use super::range::Range;
use crate::by_node::ByNode;

/// Each write raises a key's version by one. At any time, some disk has the last version, even after releases and restarts. An
/// answer contains at least the last version already answered when its operation began.
#[derive(Clone, Debug, Default)]
pub struct NoKeyLost {
    keys: BTreeMap<u64, Key>,
    holdings: Holdings,
    /// The keys received by each node since it last accepted a range.
    received: ByNode<Vec<Item>>,
    /// The number of keys read by each node during its last boot.
    found: ByNode<usize>,
    /// For each open operation, the last version answered to any client when it began.
    begun: BTreeMap<OperationId, u64>,
}

#[derive(Clone, Debug)]
struct Key {
    /// The last version, and its write.
    written: (u64, Witness),
    /// The version on each node.
    holders: Vec<(NodeId, u64)>,
    /// The last version in an answer.
    answered: u64,
}

impl<P: Partitioned> Checker<P> for NoKeyLost {
    fn observe(&mut self, observed: &Observed<'_, P>) -> Judgement {
        let node = observed.node;
        match observed.what {
            Event::Process(ProcessEvent::Booted { .. }) => *self.found.get_mut(node) = 0,
            Event::Invoked { id, operation } => {
                let answered = self.keys.get(&P::asked(operation)).map_or(0, |key| key.answered);
                self.begun.insert(*id, answered);
            }
            Event::Responded { id, reply } => {
                let answered = P::answered(reply);
                return self.answer(*id, answered, observed.witness(subject(answered.key)));
            }
            _ => {}
        }
        match ring_fact(observed) {
            Some(RingFact::Written { item, .. }) => self.write(item, observed.witness(subject(item.key))),
            Some(RingFact::Received { item, .. }) => {
                self.received.get_mut(node).push(*item);
                Judgement::Irrelevant
            }
            Some(RingFact::Accepted(_)) => {
                let received = std::mem::take(self.received.get_mut(node));
                received.iter().for_each(|item| self.hold(node, item));
                Judgement::Irrelevant
            }
            Some(RingFact::Released(movement)) => self.release(movement.range, observed.witness(movement.epoch)),
            Some(RingFact::Found(item)) => self.find(item, observed.witness(subject(item.key))),
            Some(RingFact::Recovered { epoch, .. }) => self.recover(observed.witness(*epoch)),
            _ => Judgement::Irrelevant,
        }
    }
}

impl NoKeyLost {
    fn hold(&mut self, node: NodeId, item: &Item) {
        self.holdings.put(node, item);
        if let Some(key) = self.keys.get_mut(&item.key) {
            key.holders.retain(|(holder, _)| *holder != node);
            key.holders.push((node, item.version));
        }
    }

    fn write(&mut self, item: &Item, here: Witness) -> Judgement {
        let new = || Key { written: (0, here), holders: Vec::new(), answered: 0 };
        let key = self.keys.entry(item.key).or_insert_with(new);
        let (last, there) = std::mem::replace(&mut key.written, (item.version, here));
        self.hold(here.node, item);
        Judgement::holds_if(item.version.checked_sub(1) == Some(last), || Flaw {
            explanation: match last {
                0 => format!("{} wrote {item}, expected version 1 for the first write", here.node),
                _ => format!(
                    "{} wrote {item}, but {} had written version {last} at {}",
                    here.node, there.node, there.time
                ),
            },
            witnesses: vec![there, here],
        })
    }

    fn release(&mut self, range: Range, here: Witness) -> Judgement {
        let node = here.node;
        let mut lost = None;
        for item in self.holdings.take(node, range) {
            let Some(key) = self.keys.get_mut(&item.key) else { continue };
            key.holders.retain(|(holder, _)| *holder != node);
            let (last, there) = key.written;
            if !key.holders.iter().any(|(_, version)| *version == last) {
                lost = lost.or(Some((item, there)));
            }
        }
        let Some((item, there)) = lost else { return Judgement::Holds };
        let explanation =
            format!("{node} released {item}, but no other node has the last version, written at {}", there.time);
        Judgement::Violated(Box::new(Flaw { explanation, witnesses: vec![there, here] }))
    }

    fn find(&mut self, item: &Item, here: Witness) -> Judgement {
        *self.found.get_mut(here.node) += 1;
        let held = self.holdings.version(here.node, item);
        let written = self.keys.get(&item.key).map(|key| key.written.1);
        Judgement::holds_if(held == Some(item.version), || Flaw {
            explanation: format!(
                "{} restarted with {item}, but {}",
                here.node,
                held.map_or("did not have this key before".to_owned(), |version| format!(
                    "had version {version} before"
                ))
            ),
            witnesses: written.into_iter().chain([here]).collect(),
        })
    }

    fn recover(&mut self, here: Witness) -> Judgement {
        let found = *self.found.get_mut(here.node);
        let held = self.holdings.within(here.node, CIRCLE).count();
        Judgement::holds_if(found == held, || Flaw {
            explanation: format!("{} restarted with {found} of its {held} keys", here.node),
            witnesses: vec![here],
        })
    }

    fn answer(&mut self, id: OperationId, answered: Answered, here: Witness) -> Judgement {
        let begun = self.begun.remove(&id).unwrap_or_default();
        let Answered { access, key: name, version } = answered;
        let known = self.keys.get_mut(&name);
        let (written, there) = known.as_ref().map_or((0, here), |key| key.written);
        if let Some(key) = known {
            key.answered = key.answered.max(version);
        }
        let least = begun.saturating_add(u64::from(access == Access::Write));
        Judgement::holds_if((least..=written).contains(&version), || Flaw {
            explanation: format!(
                "{} {} key {name} at version {version}, but {}",
                here.node,
                if access == Access::Write { "wrote" } else { "read" },
                match version > written {
                    true => format!("the last written version is {written}"),
                    false => format!("version {begun} had been answered before the operation began"),
                }
            ),
            witnesses: vec![there, here],
        })
    }
}

#[cfg(test)]
mod tests {
    use super::super::story::{accepts, refuses};
    use super::*;

    const WRITTEN: &str = "n2 writes 1 7@15=1\nn2 writes 1 7@15=2\nn2 writes 1 8@20=1\n";

    #[track_caller]
    fn refuses_once_written(history: &str, explanation: &str) {
        refuses(NoKeyLost::default(), &format!("{WRITTEN}{history}"), explanation);
    }

    #[test]
    fn a_key_may_move_and_be_written_again() {
        let history = "c1 asks 7
            c1 wrote 7 2
            c1 asks 7
            n3 received 2 7@15=2
            n3 accepts 2 10..19 n2>n3
            n2 releases 2 10..19 n2>n3
            n2 crashes
            n2 boots
            n2 found 8@20=1
            n2 recovered 2 b
            n3 writes 2 7@15=3
            c1 read 7 2
            c1 asks 7
            c1 read 7 3
            c2 asks 9
            c2 read 9 0";
        accepts(NoKeyLost::default(), &format!("{WRITTEN}{history}"));
    }

    #[test]
    fn a_release_of_the_only_last_version_is_refused() {
        let alone = "n2 released key 7 at version 2, but no other node has the last version, written at 0.002s";
        refuses_once_written("n2 releases 2 10..19 n2>n3", alone);
        refuses_once_written("n3 received 2 7@15=2\nn2 releases 2 10..19 n2>n3", alone);
        let stale = "n3 received 2 7@15=1\nn3 accepts 2 10..19 n2>n3\nn2 releases 2 10..19 n2>n3";
        refuses_once_written(stale, alone);
    }

    #[test]
    fn a_write_with_another_than_the_next_version_is_refused() {
        let again = "n3 wrote key 7 at version 1, but n2 had written version 2 at 0.002s";
        refuses_once_written("n3 writes 2 7@15=1", again);
        refuses_once_written(
            "n3 writes 2 9@15=2",
            "n3 wrote key 9 at version 2, expected version 1 for the first write",
        );
    }

    #[test]
    fn a_restart_without_a_key_or_with_another_version_is_refused() {
        let fewer = "n2 restarted with 1 of its 2 keys";
        refuses_once_written("n2 boots\nn2 found 7@15=2\nn2 recovered 1 a", fewer);
        let older = "n2 restarted with key 7 at version 1, but had version 2 before";
        refuses_once_written("n2 boots\nn2 found 7@15=1", older);
        let unknown = "n3 restarted with key 7 at version 1, but did not have this key before";
        refuses_once_written("n3 boots\nn3 found 7@15=1", unknown);
    }

    #[test]
    fn an_answer_with_an_outdated_or_unwritten_version_is_refused() {
        let behind = "c2 read key 7 at version 1, but version 2 had been answered before the operation began";
        refuses_once_written("c1 asks 7\nc1 wrote 7 2\nc2 asks 7\nc2 read 7 1", behind);
        let ahead = "c1 wrote key 7 at version 3, but the last written version is 2";
        refuses_once_written("c1 asks 7\nc1 wrote 7 3", ahead);
        let repeated = "c1 wrote key 7 at version 2, but version 2 had been answered before the operation began";
        refuses_once_written("c1 asks 7\nc1 wrote 7 2\nc1 asks 7\nc1 wrote 7 2", repeated);
    }
}
