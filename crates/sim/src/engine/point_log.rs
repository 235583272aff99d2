//! The [points](crate::case::point) of one run. Recording them changes no event.

use std::cmp::Reverse;
use std::collections::BTreeMap;
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Mutex, MutexGuard, PoisonError};

use crate::case::point::{Occurrence, Passage, PointKind, Purpose, Sighting};
use crate::case::shape::{Shapes, Tally};
use crate::vocabulary::{Seed, Time, below, content_hash, mix, set_of};

/// The keys of one kind in a run. A program with more of them prints or sends random text.
const KEYS_MAX: usize = 1_024;

/// The keys that a full log drops at once.
const EVICTED: usize = KEYS_MAX / 4;

/// The k-th occurrence of a key replaces the kept one with a chance of 1 in this many times k. An early one costs less to reach.
const EARLY_BIAS: u64 = 3;

/// The occurrences in a [spread](Sighting::spread). Beyond that, the log keeps every second one, then every fourth, and so on.
const SPREAD_MAX: u64 = 64;

/// Receives the points of one run.
#[derive(Debug)]
pub struct PointLog {
    /// It selects among the occurrences of a key.
    seed: Seed,
    /// The points before this time of the plan are those of another run.
    from: Time,
    keeps_spreads: bool,
    work: AtomicU64,
    boot_work: AtomicU64,
    keys: Mutex<[BTreeMap<String, Key>; PointKind::COUNT]>,
}

#[derive(Debug, Default)]
struct Key {
    /// The time of the last occurrence, and the number of those at this time.
    last: Time,
    nth: u32,
    /// The time since which there have been no others.
    from: Time,
    samples: Shapes<Sample>,
}

#[derive(Debug, Default)]
struct Sample {
    count: u64,
    kept: Option<Occurrence>,
    spread: Vec<Occurrence>,
}

impl Tally for Sample {
    fn count(&self) -> u64 {
        self.count
    }

    fn merge(&mut self, other: Sample) {
        self.count += other.count;
        self.kept = self.kept.take().or(other.kept);
        self.spread.extend(other.spread);
        self.spread.sort_by_key(|at| (at.time, at.nth));
    }
}

impl PointLog {
    /// Creates a log for the points from this time of the plan on.
    pub fn new(seed: Seed, from: Time) -> PointLog {
        let (work, boot_work, keys) = Default::default();
        PointLog { seed, from, keeps_spreads: false, work, boot_work, keys }
    }

    /// Lets the log also keep [many occurrences](Sighting::spread) of some points.
    #[must_use]
    pub fn keeping_spreads(self) -> PointLog {
        PointLog { keeps_spreads: true, ..self }
    }

    /// The [work](crate::sweep::add_work) of the run, without that of a shared warm-up.
    pub fn work(&self) -> u64 {
        self.work.load(Ordering::Relaxed)
    }

    /// The work of that warm-up.
    pub fn boot_work(&self) -> u64 {
        self.boot_work.load(Ordering::Relaxed)
    }

    /// Takes all points.
    pub fn take(&self) -> Vec<Sighting> {
        let keys = std::mem::take(&mut *self.keys()).into_iter().flat_map(BTreeMap::into_values);
        let sighting = |(shape, Sample { count, kept, spread }): (Option<String>, Sample)| {
            let at = kept?;
            let name = shape.map_or_else(|| at.key().to_owned(), |shape| format!("{} ({shape})", at.key()));
            Some(Sighting { name, count, at, spread })
        };
        keys.flat_map(|key| key.samples.finish()).filter_map(sighting).collect()
    }

    /// Forgets an earlier attempt at the run.
    pub(crate) fn clear(&self) {
        [&self.work, &self.boot_work].into_iter().for_each(|work| work.store(0, Ordering::Relaxed));
        *self.keys() = Default::default();
    }

    pub(crate) fn add_work(&self, work: u64, is_shared: bool) {
        if is_shared { &self.boot_work } else { &self.work }.fetch_add(work, Ordering::Relaxed);
    }

    /// Counts a passage. If the log keeps it, `describe` gets its [`Occurrence::from`] and [`Occurrence::nth`].
    pub(crate) fn add(&self, passage: &Passage, time: Time, describe: impl Fn(Time, u32) -> Occurrence) {
        let keys = &mut self.keys()[passage.kind as usize];
        if !keys.contains_key(&passage.key.text) {
            // An evicted key may return, and its trigger must not take an earlier occurrence.
            let from = if keys.len() >= KEYS_MAX - EVICTED { time } else { Time::ZERO };
            if keys.len() == KEYS_MAX {
                evict(keys, self.seed);
            }
            keys.insert(passage.key.text.clone(), Key { from, ..Key::default() });
        }
        let key = keys.get_mut(&passage.key.text).expect("it was inserted");
        if key.nth > 0 && key.last < time {
            (key.from, key.nth) = (key.last.plus_nanos(1), 0);
        }
        (key.last, key.nth) = (time, key.nth + 1);
        if time < self.from {
            return;
        }
        let sample = key.samples.tally(passage.shape.unwrap_or_default());
        sample.count += 1;
        let word = || mix(mix(self.seed.0, content_hash(&passage.key.text)), sample.count);
        // A request that a migration and a test both send should be disturbed in the test.
        let is_kept = match &sample.kept {
            None => true,
            Some(kept) if kept.passage.is_setup != passage.is_setup => kept.passage.is_setup,
            Some(_) => below(word(), EARLY_BIAS * sample.count) == 0,
        };
        if is_kept {
            sample.kept = Some(describe(key.from, key.nth));
        }
        let distance = sample.count.div_ceil(SPREAD_MAX).next_power_of_two();
        let needs_spread = passage.purpose == Purpose::Write || passage.shape.is_some();
        let is_due = passage.kind == PointKind::Answer && (sample.count - 1).is_multiple_of(distance);
        if self.keeps_spreads && needs_spread && is_due {
            if sample.spread.len() as u64 >= SPREAD_MAX {
                sample.spread = sample.spread.drain(..).step_by(2).collect();
            }
            sample.spread.push(describe(key.from, key.nth));
        }
    }

    fn keys(&self) -> MutexGuard<'_, [BTreeMap<String, Key>; PointKind::COUNT]> {
        self.keys.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

/// Drops the keys that look most like random text: many others have their number of words, and part from them at the same word.
fn evict(keys: &mut BTreeMap<String, Key>, seed: Seed) {
    let words: Vec<Vec<&str>> = keys.keys().map(|key| key.split(' ').collect()).collect();
    let crowd = |at: usize| {
        let shared = |other: &Vec<&str>| other.iter().zip(&words[at]).take_while(|(one, other)| one == other).count();
        let neighbours = [at.wrapping_sub(1), at + 1].into_iter().filter_map(|at| words.get(at));
        (&words[at][..neighbours.map(shared).max().unwrap_or(0)], words[at].len())
    };
    let mut sizes = BTreeMap::<_, usize>::new();
    (0..words.len()).for_each(|at| *sizes.entry(crowd(at)).or_default() += 1);
    let rank = |(at, key): (usize, &String)| (Reverse(sizes[&crowd(at)]), mix(seed.0, content_hash(key)), key.clone());
    let ranked = set_of(keys.keys().enumerate().map(rank));
    ranked.into_iter().take(EVICTED).for_each(|(.., key)| _ = keys.remove(&key));
}
