//! Our verdicts beside those of `adya`. The search decides who is right.

use std::collections::BTreeMap;

use adya::Valid;
use adya::r#gen::Kind;
use oracle::isolation::{Level, Verdict};

use super::judges::Parsed;
use super::{samples, search};

const SEEDS: u64 = 300;

/// The search is exponential in the number of transactions.
const SEARCHED_MAX: u64 = 8;

/// The verdicts at one level.
#[derive(Default, Debug)]
struct Counts {
    both_accept: u64,
    both_refuse: u64,
    /// By the name of our anomaly.
    only_ours_refuses: BTreeMap<String, u64>,
    /// The short histories that both accept, and the search does not.
    both_miss: u64,
}

#[test]
fn with_lists_we_find_all_that_adya_finds_and_only_real_anomalies() {
    for (level, counts) in compare(Kind::ListAppend) {
        // Snapshot isolation needs a read of each append, and these histories have no final reads.
        assert!(counts.both_miss == 0 || level == Level::SnapshotIsolation.name(), "{level}: {counts:?}");
    }
}

#[test]
fn with_registers_we_find_all_that_adya_finds_and_only_real_anomalies() {
    compare(Kind::RwRegister);
}

fn compare(kind: Kind) -> BTreeMap<&'static str, Counts> {
    let mut all = BTreeMap::<_, Counts>::new();
    for seed in 0..SEEDS {
        let transactions = if seed % 5 == 4 { 10 + seed % 41 } else { 2 + seed % (SEARCHED_MAX - 1) };
        for text in samples::all(kind, transactions, seed) {
            let history = Parsed::new(kind, &text);
            for level in Level::ALL.iter().copied() {
                let is_valid = (transactions <= SEARCHED_MAX).then(|| search::is_valid(&history, level));
                let counted = all.entry(level.name()).or_default().add(&history, level, is_valid);
                assert_eq!(counted, Ok(()), "{level}:\n{text}");
            }
        }
    }
    for (level, counts) in &all {
        println!("{kind:?}, {level}: {counts:?}");
        assert!(counts.both_accept > 0 && counts.both_refuse > 0, "{level}: {counts:?}");
    }
    all
}

impl Counts {
    /// Counts the verdicts about a history, unless ours is wrong.
    fn add(&mut self, history: &Parsed, level: Level, is_valid: Option<bool>) -> Result<(), String> {
        let ((verdict, ours), theirs) = (history.ours(level), history.theirs(level));
        assert_ne!(verdict, Verdict::Unjudged);
        // `adya` says `Unknown` if a history has no dependency. That refuses nothing.
        match (ours.anomaly(&()), theirs.valid == Valid::False) {
            (Some(anomaly), _) if is_valid == Some(true) => return Err(format!("a false alarm: {anomaly:?}")),
            (None, true) => return Err(format!("only adya finds {:?}", theirs.anomaly_types)),
            (Some(_), true) => self.both_refuse += 1,
            (Some(anomaly), false) => *self.only_ours_refuses.entry(anomaly.name()).or_default() += 1,
            (None, false) => {
                self.both_accept += 1;
                self.both_miss += u64::from(is_valid == Some(false));
            }
        }
        Ok(())
    }
}
