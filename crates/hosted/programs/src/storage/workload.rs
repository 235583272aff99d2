//! The batches of a seed. Each is a function of the seed, the knobs and its number, so no fault changes it.

use std::collections::BTreeSet;
use std::ops::RangeInclusive;
use std::time::Duration;

use sim::{content_hash, mix, sample};

use super::engine::Batch;
use crate::context::ProgramContext;

pub(super) const BATCH_KEYS: &str = "batch_keys";
pub(super) const SCALE: &str = "scale";

/// The knobs whose octaves are equally likely. For each, a smaller value gives a simpler run.
pub(super) const KNOBS: [(&str, RangeInclusive<u64>); 11] = [
    ("keys", 1..=4096),
    ("key_bytes", 8..=KEY_BYTES_MAX),
    ("value_bytes", 16..=512 << 10),
    (BATCH_KEYS, 1..=128),
    ("batches_per_s", 16..=256),
    ("bytes_per_s", 256 << 10..=4 << 20),
    ("delete_percent", 0..=50),
    ("phase_batches", 4..=256),
    ("idle_ms", 0..=1024),
    ("closes_per_1000", 0..=64),
    ("errors_per_boot", 0..=16),
];

const KEY_BYTES_MAX: u64 = 128;

/// A batch ends with the value that reaches this size.
const BATCH_BYTES: usize = 1 << 20;

/// The batches for each idle time, on average.
const BATCHES_PER_IDLE: u64 = 64;

/// A random number, and the source of others.
#[derive(Clone, Copy)]
pub(super) struct SplittableRandom(pub(super) u64);

impl SplittableRandom {
    pub(super) fn of(self, label: &str, index: u64) -> SplittableRandom {
        SplittableRandom(mix(mix(self.0, content_hash(label)), index))
    }

    pub(super) fn below(self, end: u64) -> u64 {
        sample::below(self.0, end)
    }

    /// Returns a number from 0 to `most`. Half of them are uniform, and the others have a uniform order of magnitude.
    pub(super) fn size(self, most: u64) -> u64 {
        let octaves = u64::from(u64::BITS - most.leading_zeros());
        let shift = self.of("octave", 0).below(2 * octaves + 1).saturating_sub(octaves);
        self.below((most >> shift) + 1)
    }
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum WorkloadPhase {
    /// Puts neighbouring keys.
    Growth,
    /// Puts and deletes any keys.
    Churn,
    /// Deletes the keys of the phase before.
    Decay,
}

/// The workload of one seed.
pub(super) struct Workload {
    dice: SplittableRandom,
    keys: u64,
    key_bytes: u64,
    value_bytes: u64,
    batch_keys: u64,
    batches_per_s: u64,
    bytes_per_s: u64,
    delete_percent: u64,
    phase_batches: u64,
    idle_ms: u64,
    closes_per_1000: u64,
    /// The errors after which a process goes on.
    pub(super) errors_per_boot: u64,
}

impl Workload {
    pub(super) fn new(seed: u64, place: &ProgramContext) -> Workload {
        Workload {
            dice: SplittableRandom(seed).of("workload", 0),
            keys: (place.knob("keys") * place.knob(SCALE)).max(1),
            key_bytes: place.knob("key_bytes").min(KEY_BYTES_MAX),
            value_bytes: place.knob("value_bytes"),
            batch_keys: place.knob(BATCH_KEYS).max(1),
            batches_per_s: place.knob("batches_per_s").max(1),
            bytes_per_s: place.knob("bytes_per_s").max(1),
            delete_percent: place.knob("delete_percent"),
            phase_batches: place.knob("phase_batches").max(1),
            idle_ms: place.knob("idle_ms"),
            closes_per_1000: place.knob("closes_per_1000"),
            errors_per_boot: place.knob("errors_per_boot"),
        }
    }

    pub(super) fn batch(&self, number: u64) -> Batch {
        let write = |(key, len): (u64, Option<usize>)| (self.key(key), len.map(|len| self.value(number, key, len)));
        Batch(self.writes(number).into_iter().map(write).collect())
    }

    /// Returns the keys of the first batches.
    pub(super) fn keys_through(&self, last: u64) -> impl Iterator<Item = Vec<u8>> {
        let keys: BTreeSet<u64> = (1..=last).flat_map(|number| self.writes(number)).map(|(key, _)| key).collect();
        keys.into_iter().map(|key| self.key(key))
    }

    /// Returns the keys to read after a batch: one of its own, and one that may be old or unused.
    pub(super) fn keys_after(&self, number: u64) -> [Vec<u8>; 2] {
        let (dice, writes) = (self.dice.of("read", number), self.writes(number));
        [writes[dice.below(writes.len() as u64) as usize].0, dice.of("any", 0).below(self.keys)]
            .map(|key| self.key(key))
    }

    /// Returns the time between a batch and the next one. A large batch has a long pause, which bounds the data of a run.
    pub(super) fn pause_after(&self, number: u64) -> Duration {
        let dice = self.dice.of("pause", number);
        let bytes: usize = self.writes(number).iter().filter_map(|(_, len)| *len).sum();
        let mean_us = (1_000_000 / self.batches_per_s).max(bytes as u64 * 1_000_000 / self.bytes_per_s);
        let idle_us = if dice.of("idle", 0).below(BATCHES_PER_IDLE) == 0 { self.idle_ms * 1000 } else { 0 };
        // Without a pause, a commit meets the background work of the one before.
        Duration::from_micros(idle_us + dice.below(2) * 2 * mean_us)
    }

    pub(super) fn closes_after(&self, number: u64) -> bool {
        self.dice.of("close", number).below(1000) < self.closes_per_1000
    }

    /// Whether a process that gives up after this batch closes the store first.
    pub(super) fn closes_after_error(&self, number: u64) -> bool {
        self.dice.of("give up", number).below(2) == 0
    }

    fn phase(&self, number: u64) -> WorkloadPhase {
        let phase = number / self.phase_batches;
        match self.dice.of("phase", phase).below(5) {
            0 | 1 => WorkloadPhase::Growth,
            2 if phase > 0 && self.delete_percent > 0 => WorkloadPhase::Decay,
            _ => WorkloadPhase::Churn,
        }
    }

    /// Returns the keys of a batch, each with the length of its value.
    fn writes(&self, number: u64) -> Vec<(u64, Option<usize>)> {
        let phase = self.phase(number);
        let source = if phase == WorkloadPhase::Decay { number - self.phase_batches } else { number };
        let (dice, is_growth) = (self.dice.of("batch", source), self.phase(source) == WorkloadPhase::Growth);
        let (mut writes, mut seen, mut bytes) = (Vec::new(), BTreeSet::new(), 0);
        for index in 0..=dice.size(self.batch_keys - 1) {
            let dice = dice.of("write", index);
            let key = if is_growth { (source * self.batch_keys + index) % self.keys } else { dice.below(self.keys) };
            let deletes = match phase {
                WorkloadPhase::Growth => false,
                WorkloadPhase::Churn => dice.of("delete", 0).below(100) < self.delete_percent,
                WorkloadPhase::Decay => true,
            };
            let len = (!deletes).then(|| dice.of("len", 0).size(self.value_bytes) as usize);
            if bytes < BATCH_BYTES && seen.insert(key) {
                bytes += len.unwrap_or(0);
                writes.push((key, len));
            }
        }
        writes
    }

    fn key(&self, key: u64) -> Vec<u8> {
        let mut bytes = format!("key{key:05}").into_bytes();
        let spare = self.key_bytes.saturating_sub(bytes.len() as u64);
        bytes.resize(bytes.len() + self.dice.of("key", key).size(spare) as usize, b'-');
        bytes
    }

    /// A value begins with its origin, for a reader of the files. The rest is noise, or repeats, or is zero like a hole.
    fn value(&self, number: u64, key: u64, len: usize) -> Vec<u8> {
        let dice = self.dice.of("value", number).of("key", key);
        let mut bytes = format!("{number}:{key} ").into_bytes();
        match dice.below(8) {
            0 => bytes.resize(len, 0),
            1 | 2 => bytes = bytes.repeat(len / bytes.len() + 1),
            _ => (0..len.div_ceil(8)).for_each(|at| bytes.extend_from_slice(&mix(dice.0, at as u64).to_le_bytes())),
        }
        bytes.truncate(len);
        bytes
    }
}
