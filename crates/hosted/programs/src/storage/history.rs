//! The states that the batches so far permit.
//!
//! A state is legal if it results from all acknowledged batches and any of the others, in their order. A batch without an
//! acknowledgement stays in doubt for ever: one boot may find it in the page cache, and the next one not on the disk, or the other
//! way round.

use std::collections::{BTreeMap, BTreeSet};

use super::step::{Checksum, KeyChecksum};

/// A batch, and the value that it gives to a key.
type Write = (u64, Option<Checksum>);

/// All batches of a run.
#[derive(Clone, Default)]
pub(super) struct BatchHistory {
    writes: BTreeMap<String, Vec<Write>>,
    /// The batches that must be there.
    acknowledged: BTreeSet<u64>,
}

/// The reason why a state is not legal.
#[derive(PartialEq, Eq, Debug)]
pub(super) enum Anomaly<'a> {
    /// No batch has written this value to the key.
    Garbage { key: &'a str },
    /// The key has a state from before an acknowledged batch.
    Lost { batch: u64, key: &'a str },
    /// Like `Torn`, but the loss of an acknowledged batch explains it too: the key that seems deleted may never have been stored.
    TornOrLost { batch: u64, present: &'a str, absent: &'a str },
    /// One key shows a batch, and another one contradicts it.
    Torn { batch: u64, present: &'a str, absent: &'a str },
}

impl BatchHistory {
    pub(super) fn begin(&mut self, batch: u64, writes: Vec<KeyChecksum>) {
        writes.into_iter().for_each(|(key, value)| self.writes.entry(key).or_default().push((batch, value)));
    }

    pub(super) fn acknowledge(&mut self, batch: u64) {
        self.acknowledged.insert(batch);
    }

    /// Puts all batches in doubt.
    pub(super) fn forget_acknowledgements(&mut self) {
        self.acknowledged.clear();
    }

    pub(super) fn keys(&self) -> impl Iterator<Item = &str> {
        self.writes.keys().map(String::as_str)
    }

    /// The writes to a key, oldest first.
    pub(super) fn writes(&self, key: &str) -> &[Write] {
        self.writes.get(key).map_or(&[], Vec::as_slice)
    }

    /// Returns the last batch that gave this value to the key.
    pub(super) fn writer(&self, key: &str, value: Option<Checksum>) -> Option<u64> {
        self.writes(key).iter().rfind(|(_, written)| *written == value).map(|(batch, _)| *batch)
    }

    /// Judges some keys that were read with no commit in between. Returns the gravest anomaly.
    pub(super) fn judge<'a>(&self, found: &BTreeMap<&'a str, Option<Checksum>>) -> Option<Anomaly<'a>> {
        if let Some((key, _)) = found.iter().find(|(key, value)| value.is_some() && self.writer(key, **value).is_none())
        {
            return Some(Anomaly::Garbage { key });
        }
        found.iter().find_map(|(key, value)| self.lost(key, *value)).or_else(|| match self.torn(found)? {
            Anomaly::Torn { batch, present, absent } if self.in_doubt().torn(found).is_none() => {
                Some(Anomaly::TornOrLost { batch, present, absent })
            }
            torn => Some(torn),
        })
    }

    fn in_doubt(&self) -> BatchHistory {
        BatchHistory { writes: self.writes.clone(), acknowledged: BTreeSet::new() }
    }

    /// The writes that can decide the value of a key: the last acknowledged one, and all after it.
    fn candidates(&self, key: &str) -> &[Write] {
        let writes = self.writes(key);
        &writes[writes.iter().rposition(|(batch, _)| self.acknowledged.contains(batch)).unwrap_or(0)..]
    }

    fn lost<'a>(&self, key: &'a str, value: Option<Checksum>) -> Option<Anomaly<'a>> {
        let candidates = self.candidates(key);
        let (batch, _) = *candidates.first().filter(|(batch, _)| self.acknowledged.contains(batch))?;
        candidates.iter().all(|(_, written)| *written != value).then_some(Anomaly::Lost { batch, key })
    }

    /// Goes back from the last batch, and takes each one that agrees with all keys that no later one has explained. To take a batch
    /// only removes demands from the earlier ones, so this finds an explanation if there is any.
    fn torn<'a>(&self, found: &BTreeMap<&'a str, Option<Checksum>>) -> Option<Anomaly<'a>> {
        let mut batches: BTreeMap<u64, Vec<(&str, bool)>> = BTreeMap::new();
        for (key, value) in found {
            for (batch, written) in self.candidates(key) {
                batches.entry(*batch).or_default().push((key, written == value));
            }
        }
        let mut explained = BTreeSet::new();
        // For a key, the last batch that would have explained it, and the key that contradicts this batch.
        let mut suspects = BTreeMap::new();
        for (batch, writes) in batches.iter().rev() {
            let open = writes.iter().filter(|(key, _)| !explained.contains(key));
            let (agreeing, others): (Vec<_>, Vec<_>) = open.copied().partition(|(_, agrees)| *agrees);
            let agreeing = agreeing.into_iter().map(|(key, _)| key);
            match others.first() {
                None => explained.extend(agreeing),
                Some((key, _)) if self.acknowledged.contains(batch) => return suspects.remove(key),
                Some((absent, _)) => agreeing.for_each(|present| {
                    suspects.entry(present).or_insert(Anomaly::Torn { batch: *batch, present, absent });
                }),
            }
        }
        let (key, _) = found.iter().find(|(key, value)| value.is_some() && !explained.contains(*key))?;
        suspects.remove(key)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const KEYS: [&str; 2] = ["a", "b"];
    const BATCHES: u32 = 3;

    fn value(digit: u32) -> Option<Checksum> {
        (digit > 0).then(|| Checksum::of(&[digit as u8]))
    }

    #[test]
    fn a_lost_key_is_no_proof_of_a_torn_delete() {
        let mut history = BatchHistory::default();
        history.begin(1, vec![("a".into(), value(1))]);
        history.acknowledge(1);
        history.begin(2, vec![("a".into(), None), ("b".into(), value(2))]);
        let anomaly = |a, b| history.judge(&[("a", value(a)), ("b", value(b))].into());
        assert_eq!(anomaly(0, 0), Some(Anomaly::TornOrLost { batch: 2, present: "a", absent: "b" }));
        assert_eq!(anomaly(1, 2), Some(Anomaly::Torn { batch: 2, present: "b", absent: "a" }));
    }

    /// A batch deletes each key, puts one of two values, or leaves it alone. So equal values of different batches occur.
    #[test]
    fn a_state_is_legal_exactly_if_some_batches_in_doubt_explain_it() {
        for (code, acknowledged) in (0..16_u32.pow(BATCHES)).flat_map(|code| (0..8).map(move |set| (code, set))) {
            let write =
                |batch: u32, key: usize| Some(code >> (4 * batch + 2 * key as u32) & 3).filter(|digit| *digit < 3);
            let mut history = BatchHistory::default();
            for batch in 0..BATCHES {
                let writes = (0..2).filter_map(|key| Some((KEYS[key].to_owned(), value(write(batch, key)?))));
                history.begin(batch.into(), writes.collect());
                if acknowledged >> batch & 1 == 1 {
                    history.acknowledge(batch.into());
                }
            }
            let state = |taken: u32| {
                let taken = (0..BATCHES).rev().filter(move |batch| taken >> batch & 1 == 1);
                [0, 1].map(|key| taken.clone().find_map(|batch| write(batch, key)).unwrap_or(0))
            };
            let legal: BTreeSet<[u32; 2]> = (0..8).map(|taken| state(taken | acknowledged)).collect();
            for digits in (0..9).map(|both| [both / 3, both % 3]) {
                let found = KEYS.into_iter().zip(digits.map(value)).collect();
                let anomaly = history.judge(&found);
                assert_eq!(
                    anomaly.is_none(),
                    legal.contains(&digits),
                    "{code:x} {acknowledged:b} {digits:?} {anomaly:?}"
                );
            }
        }
    }
}
