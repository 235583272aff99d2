//! Random words for the expansion of a seed, from ChaCha8. Each domain and entity has its own stream.
//!
//! So a new draw does not change the others. For example, a new disk knob leaves the network of every seed as it was.

use std::ops::RangeInclusive;

use rand_chacha::ChaCha8Rng;
use rand_chacha::rand_core::{Rng, SeedableRng};

use crate::vocabulary::{Chance, Seed, sample};

/// One stream of random words.
pub struct Stream(ChaCha8Rng);

impl Stream {
    /// Creates the stream of an entity in a domain, such as "election_timeout_ms" in "knob".
    pub fn new(seed: Seed, domain: &str, entity: &str) -> Stream {
        let mut key = [0; 32];
        key[..8].copy_from_slice(&seed.0.to_le_bytes());
        key[8..16].copy_from_slice(&crate::vocabulary::content_hash(domain).to_le_bytes());
        key[16..24].copy_from_slice(&crate::vocabulary::content_hash(entity).to_le_bytes());
        Stream(ChaCha8Rng::from_seed(key))
    }

    /// Draws any number.
    pub fn word(&mut self) -> u64 {
        self.0.next_u64()
    }

    /// Draws a number below a bound.
    pub fn below(&mut self, bound: u64) -> u64 {
        sample::below(self.word(), bound)
    }

    /// Draws a number from a range, uniformly.
    pub fn between(&mut self, range: &RangeInclusive<u64>) -> u64 {
        sample::between(self.word(), range)
    }

    /// Draws a number from a range, so that each power of two is equally likely.
    pub fn octaves(&mut self, range: &RangeInclusive<u64>) -> u64 {
        sample::octaves(self.word(), range)
    }

    /// Returns `true` with a probability in parts per million.
    pub fn chance(&mut self, ppm: u32) -> bool {
        Chance::from_ppm(ppm).hits(self.word())
    }

    /// Draws an element, unless there is none.
    pub(crate) fn one_of<T: Copy>(&mut self, from: &[T]) -> Option<T> {
        from.get(self.below(from.len() as u64) as usize).copied()
    }

    /// Draws an element in proportion to its weight, unless all weights are 0.
    pub(crate) fn weighted<T: Copy>(&mut self, from: &[T], weight: impl Fn(T) -> u64) -> Option<T> {
        let (drawn, mut sum) = (self.below(from.iter().map(|element| weight(*element)).sum()), 0);
        from.iter().copied().find(|element| {
            sum += weight(*element);
            drawn < sum
        })
    }

    /// Moves `count` random elements to the front.
    pub fn choose<T>(&mut self, from: &mut [T], count: usize) {
        for index in 0..count.min(from.len()) {
            let other = index + self.below((from.len() - index) as u64) as usize;
            from.swap(index, other);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::vocabulary::Hex;

    #[test]
    fn golden_values() {
        let mut stream = Stream::new(Hex(42), "knob", "timeout");
        assert_eq!([stream.word(), stream.word()], GOLDEN);
    }

    const GOLDEN: [u64; 2] = [3130724085868986961, 11941009856231605205];

    #[test]
    fn each_domain_and_entity_has_its_own_stream() {
        let first = |domain, entity| Stream::new(Hex(42), domain, entity).word();
        assert_ne!(first("knob", "timeout"), first("knob", "batch"));
        assert_ne!(first("knob", "timeout"), first("plan", "timeout"));
    }
}
