//! Random decisions during a run. Each is a pure function of seed, salt, domain and address.
//!
//! There is no random sequence, so a decision does not depend on the number of earlier ones. Remove one message, and
//! all other messages keep their fate. Switch off one domain, and the others stay the same.

use std::collections::BTreeMap;
use std::fmt;

use serde::{Deserialize, Serialize};

use super::hash::{K2, K3, K4};
use crate::vocabulary::{Chance, Hex, Seed, content_hash, fold, mix};

/// A kind of decision. Each has its own key, and its own salt in the case.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Domain {
    /// Whether a message is lost.
    Loss,
    /// The latency of a message.
    Latency,
    /// Whether a message gets a long delay, and its length.
    Delay,
    /// Whether a message arrives twice, and the time between both arrivals.
    Duplication,
    /// Whether a message is held back, so later ones overtake it.
    Reordering,
    /// Whether a message is damaged, and the kind of damage.
    Corruption,
    /// The duration of a sync.
    Disk,
    /// Whether an unsynced sector survives a crash.
    Unsynced,
    /// Whether a lost sector is torn, and the position of the tear.
    Torn,
    /// Whether a sync gets a long delay, and its length.
    DiskDelay,
    /// The bytes struck by a disk fault.
    Damage,
    /// The random numbers of a process, such as [`Io::draw`](crate::Io::draw).
    Draw,
    /// The content of a client operation.
    Workload,
    /// The choice of nodes to heal.
    Heal,
}

impl Domain {
    /// Every domain.
    pub const ALL: [Domain; 14] = [
        Domain::Loss,
        Domain::Latency,
        Domain::Delay,
        Domain::Duplication,
        Domain::Reordering,
        Domain::Corruption,
        Domain::Disk,
        Domain::Unsynced,
        Domain::Torn,
        Domain::DiskDelay,
        Domain::Damage,
        Domain::Draw,
        Domain::Workload,
        Domain::Heal,
    ];

    /// The name of the domain in cases and in its key. It does not depend on the order of the variants.
    pub const fn name(self) -> &'static str {
        match self {
            Domain::Loss => "loss",
            Domain::Latency => "latency",
            Domain::Delay => "delay",
            Domain::Duplication => "duplication",
            Domain::Reordering => "reordering",
            Domain::Corruption => "corruption",
            Domain::Disk => "disk",
            Domain::Unsynced => "unsynced",
            Domain::Torn => "torn",
            Domain::DiskDelay => "disk_delay",
            Domain::Damage => "damage",
            Domain::Draw => "draw",
            Domain::Workload => "workload",
            Domain::Heal => "heal",
        }
    }
}

impl fmt::Display for Domain {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.name())
    }
}

/// The salts of a case. A missing domain has salt 0.
///
/// A new salt changes the decisions of its domain only. The shrinker and [`Action::Reseed`](crate::Action::Reseed) use
/// this.
pub type Salts = BTreeMap<Domain, Hex>;

/// The address of a decision: an entity such as a node or a directed link, a tag, and an occurrence.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) struct Address(u64);

impl Address {
    #[inline(always)]
    pub(crate) const fn new(entity: u64, tag: u64, occurrence: u64) -> Address {
        Address(fold(fold(entity ^ K2, tag ^ K3) ^ occurrence, K4))
    }
}

/// The keyed mixer of one run.
#[derive(Clone)]
pub(crate) struct Mixer {
    keys: [u64; Domain::ALL.len()],
}

impl Mixer {
    pub(crate) fn new(seed: Seed, salts: &Salts) -> Mixer {
        Mixer { keys: Domain::ALL.map(|domain| Mixer::key(seed, domain, salts.get(&domain).map_or(0, |salt| salt.0))) }
    }

    /// Changes the salt of a domain for all later decisions.
    pub(crate) fn reseed(&mut self, seed: Seed, domain: Domain, salt: u64) {
        self.keys[domain as usize] = Mixer::key(seed, domain, salt);
    }

    fn key(seed: Seed, domain: Domain, salt: u64) -> u64 {
        content_hash(&(seed.0, salt, domain.name()))
    }

    /// Returns 64 random bits. They depend only on seed, salt, domain and address.
    #[inline(always)]
    pub(crate) const fn decide(&self, domain: Domain, address: Address) -> u64 {
        fold(fold(address.0 ^ self.keys[domain as usize], K2) ^ K3, K4)
    }

    /// Decides whether a fault strikes. If it does, returns a random word for its size.
    #[inline]
    pub(crate) fn drawn(&self, domain: Domain, chance: Chance, address: Address) -> Option<u64> {
        if chance.is_zero() {
            return None;
        }
        let word = self.decide(domain, address);
        chance.hits(word).then(|| mix(word, 1))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn mixer(seed: u64) -> Mixer {
        Mixer::new(Hex(seed), &Salts::new())
    }

    /// Stored cases depend on these values.
    #[test]
    fn golden_values() {
        let mixer = mixer(42);
        let decided = [
            mixer.decide(Domain::Loss, Address::new(1, 2, 3)),
            mixer.decide(Domain::Latency, Address::new(1, 2, 3)),
            mixer.decide(Domain::Loss, Address::new(1, 2, 4)),
            mix(7, 0),
            mix(7, 1),
        ];
        assert_eq!(decided, GOLDEN);
    }

    const GOLDEN: [u64; 5] =
        [589563669260486012, 12021264474003827898, 4472903352803715203, 11839178675679016165, 1688468194288101623];

    #[test]
    fn all_lists_the_domains_in_the_order_of_the_enum() {
        for (index, domain) in Domain::ALL.into_iter().enumerate() {
            assert_eq!(domain as usize, index);
        }
    }

    #[test]
    fn a_salt_changes_only_its_own_domain() {
        let salted = Mixer::new(Hex(42), &Salts::from([(Domain::Loss, Hex(1))]));
        let address = Address::new(1, 2, 3);
        for domain in Domain::ALL {
            let same = salted.decide(domain, address) == mixer(42).decide(domain, address);
            assert_eq!(same, domain != Domain::Loss, "{domain}");
        }
    }

    /// Consecutive tags, occurrences, links and seeds must give unrelated values. For each of these inputs, every
    /// output bit must be 1 in about half of 2^14 decisions.
    #[test]
    fn output_bits_are_fair_for_consecutive_inputs() {
        const COUNT: u64 = 1 << 14;
        type Varied = fn(u64) -> u64;
        let inputs: [Varied; 4] = [
            |i| mixer(1).decide(Domain::Loss, Address::new(i, 0, 0)),
            |i| mixer(1).decide(Domain::Loss, Address::new(0, i, 0)),
            |i| mixer(1).decide(Domain::Loss, Address::new(0, 0, i)),
            |i| mixer(i).decide(Domain::Loss, Address::new(0, 0, 0)),
        ];
        for (input, decide) in inputs.into_iter().enumerate() {
            let outputs = Vec::from_iter((0..COUNT).map(decide));
            for bit in 0..64 {
                let ones = outputs.iter().filter(|output| *output >> bit & 1 == 1).count() as u64;
                // A fair coin has a standard deviation of sqrt(2^14) / 2 = 64 in 2^14 throws.
                assert!(ones.abs_diff(COUNT / 2) < 5 * 64, "input {input}, bit {bit}: {ones} of {COUNT}");
            }
        }
    }
}
